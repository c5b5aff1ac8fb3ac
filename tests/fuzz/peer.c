/* Fuzzes the parser of requests to the peer listener. An accepted request must be valid, and a full
 * buffer must not count as incomplete. */
#include "live/peers/peer.h"
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct peer_request request;
    size_t len = size < PEER_BYTES_MAX ? size : PEER_BYTES_MAX;
    int status = peer_parse_request((const char *)data, len, &request);

    if (status == 200) {
        fuzz_assert(request.epoch >= 0 && request.consent_ms > 0);
        fuzz_assert(strlen(request.group) > 0 && strlen(request.owner) < GROUP_NAME_MAX);
    }
    fuzz_assert(status != 0 || len < PEER_BYTES_MAX);
    return 0;
}
