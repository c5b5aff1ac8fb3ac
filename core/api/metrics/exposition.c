/* Prometheus' text format 0.0.4: a growing text, written without a float or a locale. */
#include "api/metrics/metrics_internal.h"

#include <stdlib.h>
#include <string.h>

#define FIRST_SIZE (16 * 1024)
#define NUMBER_MAX 32

static void page_put(struct metrics_page *page, const char *text, size_t len)
{
    if (page->len + len > page->size) {
        page->size = page->size > 0 ? page->size * 2 : FIRST_SIZE;
        while (page->size < page->len + len) {
            page->size *= 2;
        }
        page->text = realloc(page->text, page->size);
    }
    memcpy(page->text + page->len, text, len);
    page->len += len;
}

static void put_text(struct metrics_page *page, const char *text)
{
    page_put(page, text, strlen(text));
}

/* `value` / `scale` in decimals, without zeros at its end. Returns its first byte in `text`. */
static const char *number(int64_t value, int64_t scale, char text[NUMBER_MAX])
{
    uint64_t rest = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
    char *at = &text[NUMBER_MAX - 1];
    bool shown = scale == 1;

    *at = '\0';
    for (; scale > 1; scale /= 10, rest /= 10) {
        shown = shown || rest % 10 != 0;
        if (shown) {
            *--at = (char)('0' + rest % 10);
        }
        if (scale == 10 && shown) {
            *--at = '.';
        }
    }
    do {
        *--at = (char)('0' + rest % 10);
        rest /= 10;
    } while (rest > 0);
    if (value < 0) {
        *--at = '-';
    }
    return at;
}

void exposition_head(
    struct metrics_page *page, const char *name, const char *type, const char *help)
{
    put_text(page, "# HELP ");
    put_text(page, name);
    put_text(page, " ");
    put_text(page, help);
    put_text(page, "\n# TYPE ");
    put_text(page, name);
    put_text(page, " ");
    put_text(page, type);
    put_text(page, "\n");
}

void exposition_label(struct metrics_labels *labels, const char *name, const char *value)
{
    char *text = labels->text;
    size_t len = labels->len, room = sizeof labels->text - 2, i;

    if (len > 0) {
        text[len++] = ',';
    }
    for (i = 0; name[i] != '\0'; i++) {
        text[len++] = name[i];
    }
    text[len++] = '=';
    text[len++] = '"';
    for (i = 0; i < GROUP_TEXT_MAX && len < room && value[i] != '\0'; i++) {
        char byte = value[i];

        if (byte == '\\' || byte == '"' || byte == '\n') {
            text[len++] = '\\';
        }
        if (byte == '\n') {
            byte = 'n';
        } else if ((unsigned char)byte >= 0x80) {
            byte = '?'; /* names are ASCII, and an error may be cut inside a character */
        }
        text[len++] = byte;
    }
    text[len++] = '"';
    labels->len = len;
}

static void put_line(
    struct metrics_page *page, const char *name, const char *suffix,
    const struct metrics_labels *labels, const char *value)
{
    put_text(page, name);
    put_text(page, suffix);
    if (labels != NULL && labels->len > 0) {
        page_put(page, "{", 1);
        page_put(page, labels->text, labels->len);
        page_put(page, "}", 1);
    }
    page_put(page, " ", 1);
    put_text(page, value);
    page_put(page, "\n", 1);
}

void exposition_value(
    struct metrics_page *page, const char *name, const struct metrics_labels *labels, int64_t value,
    int64_t scale)
{
    char text[NUMBER_MAX];

    put_line(page, name, "", labels, number(value, scale, text));
}

void exposition_one(
    struct metrics_page *page, const char *name, struct metrics_labels *labels, const char *label,
    const char *text, int64_t value)
{
    size_t len = labels->len;

    exposition_label(labels, label, text);
    exposition_value(page, name, labels, value, 1);
    labels->len = len;
}

void exposition_histogram(
    struct metrics_page *page, const char *name, struct metrics_labels *labels,
    const int64_t *bound, const int64_t *count, int n, int64_t sum, int64_t scale)
{
    char text[NUMBER_MAX];
    size_t len = labels->len;
    int64_t all = 0;
    int i;

    for (i = 0; i <= n; i++) {
        all += count[i];
        exposition_label(labels, "le", i < n ? number(bound[i], scale, text) : "+Inf");
        put_line(page, name, "_bucket", labels, number(all, 1, text));
        labels->len = len;
    }
    put_line(page, name, "_sum", labels, number(sum, scale, text));
    put_line(page, name, "_count", labels, number(all, 1, text));
}
