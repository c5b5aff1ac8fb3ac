/* Quotes command lines for cmd.exe. */
#include "live/windows/wsman/wsman.h"

#include <stdlib.h>
#include <string.h>

/* Characters that are special to cmd.exe outside of quotes. */
static const char quoted[] = " \t&|<>()^!,;=@'`~+";

static bool has_unquotable_char(const char *argument)
{
    for (; *argument != '\0'; argument++) {
        if (*argument == '"' || *argument == '%' || (unsigned char)*argument < 32) {
            return true;
        }
    }
    return false;
}

/* Writes one argument. Trailing backslashes are doubled, or they would escape the closing quote. */
static size_t write_quoted_argument(char *to, const char *argument)
{
    size_t len = strlen(argument), at = 0, i = len;
    bool quote = len == 0 || strpbrk(argument, quoted) != NULL;

    if (quote) {
        to[at++] = '"';
    }
    memcpy(to + at, argument, len); /* NOLINT(bugprone-not-null-terminated-result) */
    at += len;
    for (; quote && i > 0 && argument[i - 1] == '\\'; i--) {
        to[at++] = '\\';
    }
    if (quote) {
        to[at++] = '"';
    }
    return at;
}

enum baton_err wsman_format_command(const char *const *argv, char **out, struct baton_error *error)
{
    size_t size = 1, at = 0;
    char *line;

    *out = NULL;
    for (int i = 0; argv[i] != NULL; i++) {
        if (has_unquotable_char(argv[i])) {
            return baton_fail(
                error, BATON_INVALID,
                "argument %d of the command has a \", %% or control character in it, which cmd.exe "
                "would change: send it as a PowerShell script, or on standard input",
                i + 1);
        }
        size += 2 * strlen(argv[i]) + 3;
    }
    line = malloc(size);
    for (int i = 0; argv[i] != NULL; i++) {
        if (i > 0) {
            line[at++] = ' ';
        }
        at += write_quoted_argument(line + at, argv[i]);
    }
    line[at] = '\0';
    if (at > WSMAN_LINE_MAX) {
        free(line);
        return baton_fail(
            error, BATON_LIMIT,
            "the command line has %zu bytes, but the limit on Windows is %d: send the script on "
            "standard input",
            at, WSMAN_LINE_MAX);
    }
    *out = line;
    return BATON_OK;
}
