/* Tests the one reader of files with what editors save, and with files that are not text. */
#include "system/input/text_file.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define BYTES(text) text, sizeof(text) - 1

static struct text_file file;

static enum baton_err read_saved(const char *bytes, size_t len, struct text_file_options options)
{
    FILE *saved = tmpfile();
    enum baton_err err;

    ck_assert_int_eq(pwrite(fileno(saved), bytes, len, 0), len);
    text_file_wipe(&file);
    err = text_file_read_fd(fileno(saved), options, &file);
    fclose(saved);
    return err;
}

static const struct {
    const char *bytes;
    size_t len;
    const char *clean, *why;
} files[] = {
    {BYTES("ä\nb"), "ä\nb", ""},
    {BYTES("\xef\xbb\xbfä\r\nb\r\n"), "ä\nb\n", ""},
    {BYTES("\xef\xbb\xbf"), "", ""},
    {BYTES(""), "", ""},
    {BYTES("\xff\xfe-\0"), NULL, "is UTF-16, or not text; save it as UTF-8"},
    {BYTES("\0-\0-"), NULL, "is UTF-16, or not text; save it as UTF-8"},
    {BYTES("a\n\nf\xfcr\n"), NULL, "line 3 is not UTF-8; save the file as UTF-8"},
    {BYTES("a\n\xc3"), NULL, "line 2 is not UTF-8; save the file as UTF-8"},
};

TEST_EACH(a_file_gives_the_clean_text_or_the_cause, COUNT(files))
{
    struct text_file_options options = {.max = 100};
    enum baton_err expected = files[_i].clean != NULL ? BATON_OK : BATON_INVALID;

    ck_assert_int_eq(read_saved(files[_i].bytes, files[_i].len, options), expected);
    ck_assert_pstr_eq(file.text, files[_i].clean);
    ck_assert_uint_eq(file.len, file.text != NULL ? strlen(file.text) : 0);
    ck_assert_str_eq(file.why, files[_i].why);
    options.form = TEXT_FILE_VERBATIM;
    ck_assert_int_eq(read_saved(files[_i].bytes, files[_i].len, options), expected);
    ck_assert_pstr_eq(file.text, expected == BATON_OK ? files[_i].bytes : NULL);
    options.form = TEXT_FILE_BYTES;
    ck_assert_int_eq(read_saved(files[_i].bytes, files[_i].len, options), BATON_OK);
    ck_assert_mem_eq(file.text, files[_i].bytes, files[_i].len + 1);
}

TEST(a_long_text_is_checked_to_its_end)
{
    static char text[100000];
    struct text_file_options options = {.max = sizeof text};

    memset(text, '\n', sizeof text);
    ck_assert_int_eq(read_saved(text, sizeof text, options), BATON_OK);
    text[sizeof text - 1] = '\xe4';
    ck_assert_int_eq(read_saved(text, sizeof text, options), BATON_INVALID);
    ck_assert_str_eq(file.why, "line 100000 is not UTF-8; save the file as UTF-8");
    options.max--;
    ck_assert_int_eq(read_saved(text, sizeof text, options), BATON_LIMIT);
}

TEST(a_device_is_refused_or_read_only_up_to_the_limit)
{
    struct text_file_options options = {.max = 1 << 20};
    struct baton_error error;

    ck_assert_ptr_null(text_file_load("/dev/zero", options, &error));
    ck_assert_str_eq(error.text, "/dev/zero: is not a regular file");
    options.allows_pipe = true;
    ck_assert_ptr_null(text_file_load("/dev/zero", options, &error));
    ck_assert_str_eq(error.text, "/dev/zero: is larger than 1 MiB; is it the right file?");
    ck_assert_int_eq(text_file_read("/dev/none", options, &file), BATON_NOT_FOUND);
}
