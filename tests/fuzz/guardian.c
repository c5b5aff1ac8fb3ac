/* Messages between daemon and guardian: what is taken for whole can be read to its end. */
#include "fuzz.h"
#include "system/guardian/protocol.h"

#include <string.h>

static void read_setup(const struct guardian_request *request)
{
    for (int i = 0; i < request->n_commands; i++) {
        const struct guardian_command *command = &request->command[i];
        size_t at = 0;

        for (int n = 0; n < command->n_words; n++) {
            at += strlen(command->text + at) + 1;
            fuzz_must(at <= sizeof command->text);
        }
    }
    for (int i = 0; i < GUARDIAN_FURTHER_MAX; i++) {
        fuzz_must(strlen(request->further[i].ip) < sizeof request->further[i].ip);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct guardian_request request;

    guardian_answer_check(data, size);
    if (guardian_request_check(data, size) == NULL) {
        fuzz_must(size <= sizeof request);
        memset(&request, 0, sizeof request);
        memcpy(&request, data, size);
        if (request.head.op == GUARDIAN_SETUP) {
            read_setup(&request);
        }
    }
    return 0;
}
