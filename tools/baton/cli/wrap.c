/* Wraps text to the terminal's width. Long lines break at a space; continuation lines are indented,
 * or aligned with the line's second column if it has one. */
#include "baton.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#define INDENT 4 /* extra indentation of continuation lines */

void wrap_terminal_size(int *rows, int *columns)
{
    struct winsize size;
    bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;

    *rows = known && size.ws_row > 0 ? size.ws_row : 24;
    *columns = known && size.ws_col > 0 ? size.ws_col : 80;
}

/* Returns the next character's length in bytes, and stores its width (0 for escape sequences). */
static size_t measure_char(const char *at, int *width)
{
    wchar_t wide;
    size_t len;

    *width = 0;
    if (at[0] == '\033' && at[1] == '[') {
        len = 2 + strcspn(at + 2, "mKHJ");
        return at[len] == '\0' ? len : len + 1;
    }
    len = mbrtowc(&wide, at, MB_CUR_MAX, &(mbstate_t){0});
    if (len == 0 || len > MB_CUR_MAX) { /* invalid in this locale: consume one byte */
        *width = 1;
        return 1;
    }
    *width = wcwidth(wide) < 0 ? 0 : wcwidth(wide);
    return len;
}

/* Returns how many bytes of the line fit in `columns`, breaking at a space if possible. */
static size_t find_line_break(const char *line, size_t len, int columns)
{
    size_t at = strspn(line, " "), blank = 0;
    int used = (int)at, width;

    while (at < len) {
        size_t bytes = measure_char(line + at, &width);

        if (line[at] == ' ') {
            blank = at;
        }
        if (used + width > columns) {
            if (blank > 0) {
                return blank;
            }
            return at > 0 ? at : bytes;
        }
        used += width;
        at += bytes;
    }
    return len;
}

/* Returns the indentation of continuation lines: the column of the text after the first double
 * space, or else the line's own indentation plus INDENT. */
static int compute_hanging_indent(const char *line, const char *end, int columns)
{
    const char *at = line + strspn(line, " ");
    int indent = (int)(at - line), used = indent, width;

    while (at < end && strncmp(at, "  ", 2) != 0) {
        at += measure_char(at, &width);
        used += width;
    }
    while (at < end && (*at == ' ' || *at == '\033')) {
        at += measure_char(at, &width);
        used += width;
    }
    return at < end && used <= columns / 2 ? used : indent + INDENT;
}

static void wrap_line(FILE *out, const char *line, const char *end, int columns)
{
    int indent = compute_hanging_indent(line, end, columns);
    size_t fits = find_line_break(line, (size_t)(end - line), columns);

    indent = indent > columns / 2 ? 0 : indent;
    fwrite(line, 1, fits, out);
    line += fits;
    while (line + strspn(line, " ") < end) {
        line += strspn(line, " ");
        fits = find_line_break(line, (size_t)(end - line), columns - indent);
        fprintf(out, "\n%*s", indent, "");
        fwrite(line, 1, fits, out);
        line += fits;
    }
}

void wrap_text(FILE *out, const char *text, int columns)
{
    while (*text != '\0') {
        const char *end = text + strcspn(text, "\n");

        wrap_line(out, text, end, columns);
        if (*end == '\n') {
            fputc('\n', out);
            end++;
        }
        text = end;
    }
}

void wrap_print_truncated(FILE *out, const char *text, int columns)
{
    const char *at = text, *fits = text;
    int used = 0, width;

    while (*at != '\0') {
        at += measure_char(at, &width);
        used += width;
        if (used < columns) {
            fits = at;
        }
    }
    fprintf(
        out, "%.*s%s", used <= columns ? (int)(at - text) : (int)(fits - text), text,
        used <= columns ? "" : "…");
}

FILE *wrap_open(struct wrap *fold)
{
    *fold = (struct wrap){0};
    fold->memory = stdout_is_tty() ? open_memstream(&fold->text, &fold->size) : NULL;
    return fold->memory != NULL ? fold->memory : stdout;
}

void wrap_close(struct wrap *fold)
{
    int rows, columns;

    if (fold->memory != NULL) {
        fclose(fold->memory);
        wrap_terminal_size(&rows, &columns);
        wrap_text(stdout, fold->text, columns);
        free(fold->text);
    }
}
