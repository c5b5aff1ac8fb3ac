/* A node's answer: what is kept of it is bounded, and does not depend on how it was split. */
#include "live/node/frame.h"
#include "fuzz.h"

#include <string.h>

#define KEPT_MAX 40

static void compare_output(const struct frame_output *a, const struct frame_output *b)
{
    fuzz_must(a->len <= KEPT_MAX && a->len == b->len);
    fuzz_must(a->len == 0 || memcmp(a->text, b->text, a->len + 1) == 0);
}

static void parse_in_pieces(
    struct frame_answer *answer, const char *data, size_t size, size_t piece)
{
    frame_expect(answer, 7, KEPT_MAX, KEPT_MAX);
    for (int stream = 0; stream < 2; stream++) {
        for (size_t at = 0; at < size; at += piece) {
            frame_parse(answer, stream, data + at, piece < size - at ? piece : size - at);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct frame_answer whole = {0}, split = {0};

    parse_in_pieces(&whole, (const char *)data, size, size);
    for (size_t piece = 1; piece < 100; piece = 3 * piece + 1) {
        parse_in_pieces(&split, (const char *)data, size, piece);
        compare_output(&whole.out, &split.out);
        compare_output(&whole.err, &split.err);
        fuzz_must(whole.stream[0].ended == split.stream[0].ended && whole.code == split.code);
        fuzz_must(whole.cut == split.cut && whole.noise_len == split.noise_len);
    }
    if (whole.stream[0].ended) {
        fuzz_must(whole.uptime_ms >= 0 && whole.uptime_ms <= FRAME_NUMBER_MAX);
        fuzz_must(whole.newest >= 0 && whole.newest <= FRAME_NUMBER_MAX);
    }
    frame_answer_fini(&whole);
    frame_answer_fini(&split);
    return 0;
}
