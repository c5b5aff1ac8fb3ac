/* What comes to the peers' door, as it comes: a request that is whole was not so one byte before.
 */
#include "live/peers/peer.h"
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct peer_request request;
    size_t len = size < PEER_BYTES_MAX ? size : PEER_BYTES_MAX;
    int status = peer_parse((const char *)data, len, &request);

    if (status == 200) {
        fuzz_must(request.epoch >= 0 && request.consent_ms > 0);
        fuzz_must(strlen(request.group) > 0 && strlen(request.owner) < GROUP_NAME_MAX);
    }
    fuzz_must(status != 0 || len < PEER_BYTES_MAX);
    return 0;
}
