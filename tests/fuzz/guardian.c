/* Fuzzes the messages between batond and the guardian. A message that passes validation must be
 * readable to its end. */
#include "fuzz.h"
#include "system/guardian/protocol.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    guardian_validate_answer(data, size);
    if (guardian_validate_request(data, size) == NULL && size > sizeof(struct guardian_request)) {
        const char *script = stop_list_script((const char *)data + sizeof(struct guardian_request));

        fuzz_assert(size <= sizeof(struct guardian_message));
        fuzz_assert(script + strlen(script) + 1 == (const char *)data + size);
    }
    return 0;
}
