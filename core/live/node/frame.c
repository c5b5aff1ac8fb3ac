#include "live/node/frame.h"

#include "base/text.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MARKER_COST 4096 /* each "#baton:ID" line counts as this much discarded output */

void frame_free_string(char *text)
{
    if (text != NULL) {
        explicit_bzero(text, strlen(text));
        free(text);
    }
}

void frame_add_field(struct frame_request *request, const char *key, const char *value)
{
    const char *before = request->fields != NULL ? request->fields : "";
    char *fields = malloc(strlen(before) + strlen(key) + 2 * strlen(value) + sizeof " \n");
    char *at = stpcpy(stpcpy(stpcpy(fields, before), key), " ");

    for (; *value != '\0'; value++) {
        *at++ = *value;
        if (*value == '\n') {
            *at++ = '+';
        }
    }
    memcpy(at, "\n", sizeof "\n");
    frame_free_string(request->fields);
    request->fields = fields;
}

char *frame_serialize_request(const struct frame_request *request)
{
    const char *input = request->input != NULL ? request->input : "";
    char *rest = text_format_alloc(
        " %" PRId64 " %s %s %" PRId64 " %d %d %" PRId64 " %" PRId64 " %" PRId64 " %zu\n%send\n%s",
        request->id, request->verb, request->scope, request->operation, request->changes,
        request->starts, request->deadline_ms, request->timeout_ms, request->grace_ms,
        strlen(input), request->fields != NULL ? request->fields : "", input);
    char *text = text_format_alloc("%08zu%s", strlen(rest), rest);

    frame_free_string(rest);
    return text;
}

void frame_response_fini(struct frame_response *answer)
{
    free(answer->out.text);
    free(answer->err.text);
    memset(answer, 0, sizeof *answer);
}

void frame_response_reset(struct frame_response *answer, int64_t id, size_t out_max, size_t err_max)
{
    frame_response_fini(answer);
    answer->out.max = out_max;
    answer->err.max = err_max;
    answer->stream[0].target = id == 0 ? &answer->out : NULL;
    answer->stream[1].target = id == 0 ? &answer->err : NULL;
    snprintf(answer->prefix, sizeof answer->prefix, "#baton:%" PRId64 " ", id);
}

static void append_output(
    struct frame_response *answer, struct frame_output *output, const char *data, size_t len)
{
    size_t excess, dropped;

    if (output == NULL || len == 0) {
        answer->noise_len += len;
        return;
    }
    if (output == &answer->out && answer->on_stdout != NULL) {
        answer->on_stdout(answer->arg, data, len);
    }
    excess = output->len + len > output->max ? output->len + len - output->max : 0;
    answer->truncated = answer->truncated || excess > 0;
    output->text = realloc(output->text, output->len + len - excess + 1);
    if (output == &answer->err) {
        dropped = excess < output->len ? excess : output->len;
        output->len -= dropped;
        memmove(output->text, output->text + dropped, output->len);
        excess -= dropped;
        data += excess;
    }
    memcpy(output->text + output->len, data, len - excess);
    output->len += len - excess;
    output->text[output->len] = '\0';
}

static bool parse_integer(const char **text, int64_t min, int64_t max, int64_t *number)
{
    const char *begin = *text;
    char *end;

    *number = strtoll(begin, &end, 10);
    *text = end;
    return end != begin && *number >= min && *number <= max;
}

/* Parses the fields of the line that ends a node's response, such as "exited 0 84070 0\n". */
static bool parse_end_line(struct frame_response *answer, const char *text)
{
    static const char *const names[] = {
        [FRAME_EXITED] = "exited ",
        [FRAME_TIMEOUT] = "timeout ",
        [FRAME_LATE] = "late ",
        [FRAME_SUPERSEDED] = "superseded ",
        [FRAME_BLOCKED] = "blocked ",
        [FRAME_SHARE_DENIED] = "share-denied ",
        [FRAME_SHARE_REFUSED] = "share-refused ",
    };
    size_t status = 0;
    int64_t code;

    while (strncmp(text, names[status], strlen(names[status])) != 0) {
        if (++status == sizeof names / sizeof names[0]) {
            return false;
        }
    }
    text += strlen(names[status]);
    if (!parse_integer(&text, INT_MIN, INT_MAX, &code)) {
        return false;
    }
    answer->status = (enum frame_status)status;
    answer->code = (int)code;
    return parse_integer(&text, 0, FRAME_NUMBER_MAX, &answer->uptime_ms) &&
           parse_integer(&text, 0, FRAME_NUMBER_MAX, &answer->newest) && *text == '\n';
}

static void parse_marker_line(struct frame_response *answer, struct frame_stream *stream)
{
    const char *text = stream->marker + strlen(answer->prefix);

    stream->marker[stream->marker_len] = '\0';
    stream->marker_len = 0;
    if (strcmp(text, "out\n") == 0) {
        stream->target = &answer->out;
    } else if (strcmp(text, "err\n") == 0) {
        stream->target = &answer->err;
    } else {
        stream->target = NULL;
    }
    stream->ended = strncmp(text, "end ", 4) == 0 &&
                    (stream != &answer->stream[0] || parse_end_line(answer, text + 4));
    answer->begun = true;
    answer->noise_len += MARKER_COST;
}

/* Returns the number of bytes before the first complete or partial "#baton:ID" marker in `data`. */
static size_t find_marker(const char *prefix, const char *data, size_t len)
{
    const char *marker = memmem(data, len, prefix, strlen(prefix));
    size_t tail = len < strlen(prefix) ? len : strlen(prefix);

    marker = marker != NULL ? marker : memchr(data + len - tail, prefix[0], tail);
    return marker != NULL ? (size_t)(marker - data) : len;
}

void frame_parse_response(
    struct frame_response *answer, int stream_index, const char *data, size_t len)
{
    struct frame_stream *stream = &answer->stream[stream_index];
    size_t prefix_len = strlen(answer->prefix), at = 0;

    while (at < len && !stream->ended) {
        size_t plain =
            stream->marker_len == 0 ? find_marker(answer->prefix, data + at, len - at) : 0;

        if (plain > 0) {
            append_output(answer, stream->target, data + at, plain);
            at += plain;
        } else if (
            stream->marker_len < prefix_len ? data[at] != answer->prefix[stream->marker_len]
                                            : stream->marker_len + 1 >= sizeof stream->marker) {
            append_output(answer, stream->target, stream->marker, stream->marker_len);
            stream->marker_len = 0;
        } else if ((stream->marker[stream->marker_len++] = data[at++]) == '\n') {
            parse_marker_line(answer, stream);
        }
    }
    answer->noise_len += len - at;
}
