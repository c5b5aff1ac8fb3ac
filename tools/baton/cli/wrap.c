/* Text that fits a terminal: long lines go on below, at a blank: a little further in, or under the
 * second column where they have one. */
#include "baton.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#define INDENT 4 /* of what goes on, beyond the line's own */

void print_size(int *rows, int *columns)
{
    struct winsize size;
    bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;

    *rows = known && size.ws_row > 0 ? size.ws_row : 24;
    *columns = known && size.ws_col > 0 ? size.ws_col : 80;
}

/* The next character: how many bytes, and how wide it is. Escape sequences have no width. */
static size_t next_character(const char *at, int *width)
{
    wchar_t wide;
    size_t len;

    *width = 0;
    if (at[0] == '\033' && at[1] == '[') {
        len = 2 + strcspn(at + 2, "mKHJ");
        return at[len] == '\0' ? len : len + 1;
    }
    len = mbrtowc(&wide, at, MB_CUR_MAX, &(mbstate_t){0});
    if (len == 0 || len > MB_CUR_MAX) { /* no character of this place: one byte of it */
        *width = 1;
        return 1;
    }
    *width = wcwidth(wide) < 0 ? 0 : wcwidth(wide);
    return len;
}

/* How many bytes of the line fit: up to a blank, where there is one, else all that do. */
static size_t fitting(const char *line, size_t len, int columns)
{
    size_t at = strspn(line, " "), blank = 0;
    int used = (int)at, width;

    while (at < len) {
        size_t bytes = next_character(line + at, &width);

        if (line[at] == ' ') {
            blank = at;
        }
        if (used + width > columns) {
            return blank > 0 ? blank : at > 0 ? at : bytes;
        }
        used += width;
        at += bytes;
    }
    return len;
}

/* Where the text behind the first two blanks begins; else a little further in than the line. */
static int second_column(const char *line, const char *end, int columns)
{
    const char *at = line + strspn(line, " ");
    int indent = (int)(at - line), used = indent, width;

    while (at < end && strncmp(at, "  ", 2) != 0) {
        at += next_character(at, &width);
        used += width;
    }
    while (at < end && (*at == ' ' || *at == '\033')) {
        at += next_character(at, &width);
        used += width;
    }
    return at < end && used <= columns / 2 ? used : indent + INDENT;
}

static void fold_line(FILE *out, const char *line, const char *end, int columns)
{
    int indent = second_column(line, end, columns);
    size_t fits = fitting(line, (size_t)(end - line), columns);

    indent = indent > columns / 2 ? 0 : indent;
    fwrite(line, 1, fits, out);
    line += fits;
    while (line + strspn(line, " ") < end) {
        line += strspn(line, " ");
        fits = fitting(line, (size_t)(end - line), columns - indent);
        fprintf(out, "\n%*s", indent, "");
        fwrite(line, 1, fits, out);
        line += fits;
    }
}

void wrap_text(FILE *out, const char *text, int columns)
{
    while (*text != '\0') {
        const char *end = text + strcspn(text, "\n");

        fold_line(out, text, end, columns);
        if (*end == '\n') {
            fputc('\n', out);
            end++;
        }
        text = end;
    }
}

void wrap_cut(FILE *out, const char *text, int columns)
{
    const char *at = text, *fits = text;
    int used = 0, width;

    while (*at != '\0') {
        at += next_character(at, &width);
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
    fold->memory = print_terminal() ? open_memstream(&fold->text, &fold->size) : NULL;
    return fold->memory != NULL ? fold->memory : stdout;
}

void wrap_close(struct wrap *fold)
{
    int rows, columns;

    if (fold->memory != NULL) {
        fclose(fold->memory);
        print_size(&rows, &columns);
        wrap_text(stdout, fold->text, columns);
        free(fold->text);
    }
}
