/* Fuzzes the parser of a node's response. The stored output must be bounded, and must not depend on
 * how the input is split. */
#include "live/node/frame.h"
#include "fuzz.h"

#include <string.h>

#define KEPT_MAX 40

static void compare_output(const struct frame_output *a, const struct frame_output *b)
{
    fuzz_assert(a->len <= KEPT_MAX && a->len == b->len);
    fuzz_assert(a->len == 0 || memcmp(a->text, b->text, a->len + 1) == 0);
}

static void parse_in_pieces(
    struct frame_response *answer, const char *data, size_t size, size_t piece)
{
    frame_response_reset(answer, 7, KEPT_MAX, KEPT_MAX);
    for (int stream = 0; stream < 2; stream++) {
        for (size_t at = 0; at < size; at += piece) {
            frame_parse_response(answer, stream, data + at, piece < size - at ? piece : size - at);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct frame_response whole = {0}, split = {0};

    parse_in_pieces(&whole, (const char *)data, size, size);
    for (size_t piece = 1; piece < 100; piece = 3 * piece + 1) {
        parse_in_pieces(&split, (const char *)data, size, piece);
        compare_output(&whole.out, &split.out);
        compare_output(&whole.err, &split.err);
        fuzz_assert(whole.stream[0].ended == split.stream[0].ended && whole.code == split.code);
        fuzz_assert(whole.truncated == split.truncated && whole.noise_len == split.noise_len);
    }
    if (whole.stream[0].ended) {
        fuzz_assert(whole.uptime_ms >= 0 && whole.uptime_ms <= FRAME_NUMBER_MAX);
        fuzz_assert(whole.newest >= 0 && whole.newest <= FRAME_NUMBER_MAX);
    }
    frame_response_fini(&whole);
    frame_response_fini(&split);
    return 0;
}
