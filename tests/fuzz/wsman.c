/* Fuzzes the parsers of WS-Management responses from a Windows host. */
#include "live/windows/wsman/wsman.h"
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *copy = memcpy(malloc(size + 1), data, size);
    struct wsman_sealed sealed;
    struct wsman_response answer;
    struct baton_error error;

    for (int action = WSMAN_CREATE; action <= WSMAN_DELETE; action++) {
        const struct wsman_message request = {
            .action = (enum wsman_action)action,
            .message_id = "uuid:1",
            .shell = "S-1",
            .command = "C-1"};

        wsman_parse_response(&request, (const char *)data, size, &answer, &error);
        wsman_response_fini(&answer);
    }
    free(wsman_clixml_to_text(copy, size));
    if (wsman_parse_encrypted(copy, size, &sealed)) {
        memset(sealed.signature, 0, sealed.signature_len + sealed.data_len);
    }
    free(copy);
    return 0;
}
