/* Tests reading password files in the encodings that Windows editors use. */
#include "live/secret.h"
#include "unit.h"

#include <unistd.h>

#define BYTES(text) text, sizeof(text) - 1

static const struct {
    const char *bytes;
    size_t len;
    const char *secret;
} files[] = {
    {BYTES("pä\r\nmore"), "pä"},
    {BYTES("\xef\xbb\xbfpä\r\n"), "pä"},
    {BYTES("\xff\xfep\0\xe4\0\x3d\xd8\xe7\xdc\r\0\n\0"), "pä📧"},
    {BYTES("\xfe\xff\0p\0\xe4\0"), "pä"},
    {BYTES("\xef\xbb\xbf\r\n"), ""},
    {BYTES("\xff\xfe"), ""},
    {BYTES("\xff\xfe\x3d\xd8"), NULL}, /* unpaired surrogate */
    {BYTES(""), ""},
};

TEST_EACH(the_first_line_is_read_as_utf8, COUNT(files))
{
    char secret[SECRET_MAX + 1];
    int ends[2];
    bool has_text;

    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(write(ends[1], files[_i].bytes, files[_i].len), files[_i].len);
    close(ends[1]);
    has_text = secret_read_line(ends[0], secret);
    close(ends[0]);
    if (files[_i].secret != NULL) {
        ck_assert_str_eq(secret, files[_i].secret);
    }
    ck_assert(has_text == (secret[0] != '\0'));
}
