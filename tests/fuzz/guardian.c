/* Messages between daemon and guardian: what is taken for whole can be read to its end. */
#include "fuzz.h"
#include "system/guardian/protocol.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    guardian_answer_check(data, size);
    if (guardian_request_check(data, size) == NULL && size > sizeof(struct guardian_request)) {
        const char *script = stop_list_script((const char *)data + sizeof(struct guardian_request));

        fuzz_must(size <= sizeof(struct guardian_message));
        fuzz_must(script + strlen(script) + 1 == (const char *)data + size);
    }
    return 0;
}
