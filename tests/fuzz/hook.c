/* Fuzzes the formatting of a child process's result. The first line is the exit code, and the rest
 * is its stderr. The resulting log entry must be a single line. */
#include "fuzz.h"
#include "live/exec/child.h"
#include "live/log.h"

#include <stdlib.h>
#include <string.h>

static void check_line(enum config_log_to to, const struct world_log *line)
{
    char text[LOG_LINE_MAX];
    size_t len = log_format_line(to, INT64_C(1764021600000), line, text, sizeof text);

    fuzz_assert(len == strlen(text) && len < sizeof text);
    for (size_t i = 0; i < len; i++) {
        fuzz_assert((unsigned char)text[i] >= ' ' && text[i] != 0x7f);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data, size}, first = {0};
    char *code, *errors, text[256];
    struct child_result result = {.out = ""};
    struct world_log line = {.level = WORLD_WARNING, .event = "hook", .text = text};

    fuzz_line(&rest, &first);
    code = fuzz_text(first.data, first.size);
    errors = fuzz_text(rest.data, rest.size);
    result.code = atoi(code);
    result.err = errors;
    result.err_len = rest.size;
    child_format_exit(&result, text, sizeof text);
    for (int to = CONFIG_LOG_STDERR; to <= CONFIG_LOG_JOURNALD; to++) {
        line.text = text;
        check_line((enum config_log_to)to, &line);
        line.text = errors;
        check_line((enum config_log_to)to, &line);
    }
    free(errors);
    free(code);
    return 0;
}
