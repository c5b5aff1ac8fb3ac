/* Tests reading password files as Windows editors save them, from a pipe. */
#include "live/secret.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define BYTES(text) text, sizeof(text) - 1

static const struct {
    const char *bytes;
    size_t len;
    const char *secret, *cause;
} files[] = {
    {BYTES("pä\r\nmore"), "pä", NULL},
    {BYTES("\xef\xbb\xbfpä\r\n"), "pä", NULL},
    {BYTES("pä"), "pä", NULL},
    {BYTES("\xff\xfep\0\xe4\0\r\0\n\0"), NULL, "is UTF-16"},
    {BYTES("p\xe4\n"), NULL, "line 1 is not UTF-8"},
    {BYTES("\xef\xbb\xbf\r\n"), NULL, "has no text in its first line"},
    {BYTES(""), NULL, "has no text in its first line"},
};

static char secret[SECRET_MAX + 1];
static struct baton_error error;

static bool read_piped(const char *bytes, size_t len)
{
    char path[32];
    int ends[2];
    bool has_text;

    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(write(ends[1], bytes, len), len);
    close(ends[1]);
    snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
    has_text = secret_read_line(path, secret, &error);
    close(ends[0]);
    return has_text;
}

TEST_EACH(the_first_line_is_read_as_utf8, COUNT(files))
{
    ck_assert(read_piped(files[_i].bytes, files[_i].len) == (files[_i].secret != NULL));
    if (files[_i].secret != NULL) {
        ck_assert_str_eq(secret, files[_i].secret);
    } else {
        ck_assert_msg(strstr(error.text, files[_i].cause) != NULL, "%s", error.text);
    }
}

TEST(a_long_secret_is_refused_and_not_cut_off)
{
    char line[SECRET_MAX + 1];

    memset(line, 'x', sizeof line);
    ck_assert(read_piped(line, SECRET_MAX));
    ck_assert(!read_piped(line, SECRET_MAX + 1));
    ck_assert_int_eq(error.code, BATON_LIMIT);
}
