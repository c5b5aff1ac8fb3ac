/* Tests UTF-8 repair, removal of control characters, date formatting and the JSON file size
 * limit. */
#include "base/date.h"
#include "base/text.h"
#include "system/json_file.h"
#include "unit.h"

#include <jansson.h>
#include <stdint.h>
#include <string.h>

TEST(invalid_utf8_is_replaced_and_a_truncated_character_dropped)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"Gebäude → Ж 🏃", "Gebäude → Ж 🏃"},
        {"caf\xe9 ole", "caf? ole"},
        {"cut \xe2\x86", "cut "},
        {"cut \xf0\x9f\x99", "cut "},
        {"a \xe2\x86 b", "a ?? b"},
        {"\xc0\xaf \xed\xa0\x80 \xf5\x80\x80\x80", "?? ??? ????"},
    };
    char text[64];
    size_t i;

    for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        strcpy(text, cases[i][0]);
        text_repair_utf8(text);
        ck_assert_str_eq(text, cases[i][1]);
    }
}

TEST(no_control_character_reaches_a_terminal)
{
    static const char *const cases[][2] = {
        {"Gebäude → Ж 🏃 …", "Gebäude → Ж 🏃 …"},
        {"two\nlines\tand \x1b[31mred\x7f", "two\nlines and  [31mred "},
        {"a\xc2\x9b"
         "31m",
         "a 31m"},
        {"off \xe2\x80\xae"
         "evres ton seod\xe2\x80\xac",
         "off  evres ton seod "}, /* U+202E */
        {"\xd8\x9c\xe2\x80\x8f\xe2\x81\xa6\xe2\x81\xa9\xe2\x81\xaa", "    \xe2\x81\xaa"},
    };
    char text[64];
    size_t i;

    for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        strcpy(text, cases[i][0]);
        text_replace_controls(text, "\n");
        ck_assert_str_eq(text, cases[i][1]);
    }
}

TEST(a_plain_word_means_only_itself)
{
    static const char *const plain[] = {"postgresql@15-main.service",
                                        "/var/lib/redis",
                                        "::1",
                                        "g++",
                                        "\\\\files\\mail",
                                        "C:\\Mail"};
    static const char *const others[] = {"",    "a b", "a\nb", "a,/", "a=b", "$(id)", "a;b",
                                         "a\"", "a'",  "<a",   "-rf", "@a",  "a\\",   "%PATH%",
                                         "/*",  "~",   "a`b",  "a&b", "a|b", "\033",  "\u2019"};

    for (size_t i = 0; i < sizeof plain / sizeof plain[0]; i++) {
        ck_assert_msg(text_is_plain(plain[i]), "%s", plain[i]);
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        ck_assert_msg(!text_is_plain(others[i]), "%s", others[i]);
    }
}

TEST(repaired_text_is_a_valid_json_string)
{
    static const unsigned char bytes[] = {0x41, 0x80, 0x8F, 0x90, 0x9F, 0xA0, 0xBF, 0xC1,
                                          0xC2, 0xDF, 0xE0, 0xED, 0xEF, 0xF0, 0xF4, 0xF5};
    uint32_t n;

    for (n = 0; n < 0x10000; n++) { /* every sequence of four of these bytes */
        char text[] = {
            (char)bytes[n >> 12], (char)bytes[n >> 8 & 15], (char)bytes[n >> 4 & 15],
            (char)bytes[n & 15], '\0'};
        json_t *before = json_string(text), *after;
        char same[sizeof text];

        memcpy(same, text, sizeof text);
        text_repair_utf8(text);
        after = json_string(text);
        ck_assert_ptr_nonnull(after);
        ck_assert_int_eq(before != NULL, strcmp(text, same) == 0);
        json_decref(before);
        json_decref(after);
    }
}

TEST(wall_time_is_formatted_in_utc)
{
    static const struct {
        int64_t wall_s;
        const char *text;
    } some[] = {
        {0, "1970-01-01T00:00:00Z"},          {951782399, "2000-02-28T23:59:59Z"},
        {951782400, "2000-02-29T00:00:00Z"},  {1709164800, "2024-02-29T00:00:00Z"},
        {1735689599, "2024-12-31T23:59:59Z"}, {4102444800, "2100-01-01T00:00:00Z"},
    };
    char text[DATE_SIZE];
    size_t i;

    for (i = 0; i < sizeof some / sizeof some[0]; i++) {
        ck_assert_str_eq(date_format(some[i].wall_s * 1000, false, text), some[i].text);
    }
    ck_assert_str_eq(date_format(951782400007, true, text), "2000-02-29T00:00:00.007Z");
}

TEST(a_file_that_is_too_long_is_not_read)
{
    json_error_t why;
    FILE *file = tmpfile();
    json_t *list;

    ck_assert_ptr_nonnull(file);
    fputs("[7]      ", file);
    fflush(file);
    ck_assert_int_eq(fseek(file, 0, SEEK_SET), 0);
    ck_assert_ptr_null(json_file_read(fileno(file), 8, &why));
    ck_assert_str_eq(why.text, "is larger than 8 bytes; is it the right file?");
    list = json_file_read(fileno(file), 9, &why);
    ck_assert_uint_eq(json_array_size(list), 1);
    json_decref(list);
    fclose(file);
}

TEST(parts_are_joined_and_truncated)
{
    char text[12] = "";

    text_join(text, sizeof text, ", ", "%d", 1);
    text_join(text, sizeof text, ", ", "%s", "two");
    ck_assert_str_eq(text, "1, two");
    text_join(text, sizeof text, ", ", "three");
    text_join(text, sizeof text, ", ", "four");
    ck_assert_str_eq(text, "1, two, thr");
}

TEST(a_missing_string_equals_nothing)
{
    ck_assert(text_equals("a", "a"));
    ck_assert(!text_equals("a", "ab"));
    ck_assert(!text_equals("", NULL));
    ck_assert(!text_equals(NULL, NULL));
}
