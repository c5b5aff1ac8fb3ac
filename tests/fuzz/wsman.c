/* What a Windows host answers, or somebody in its place. */
#include "live/windows/wsman/wsman.h"
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *copy = memcpy(malloc(size + 1), data, size);
    struct wsman_sealed sealed;
    struct wsman_answer answer;
    struct baton_error error;

    for (int action = WSMAN_CREATE; action <= WSMAN_DELETE; action++) {
        const struct wsman_ask ask = {
            .action = (enum wsman_action)action,
            .message_id = "uuid:1",
            .shell = "S-1",
            .command = "C-1"};

        wsman_read(&ask, (const char *)data, size, &answer, &error);
        wsman_answer_fini(&answer);
    }
    free(wsman_clixml_text(copy, size));
    if (wsman_sealed_read(copy, size, &sealed)) {
        memset(sealed.signature, 0, sealed.signature_len + sealed.data_len);
    }
    free(copy);
    return 0;
}
