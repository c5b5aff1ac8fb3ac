#include "migrate/progress.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

static struct progress p;
static char text[512];

static void feed_output(const char *out, int64_t now_ms)
{
    progress_feed(&p, out, strlen(out), now_ms);
}

static const char *format_progress(int64_t now_ms)
{
    progress_format_text(&p, now_ms, text, sizeof text);
    return text;
}

TEST(rsync_output_gives_bytes_percent_and_files)
{
    progress_init(&p, "rsync", 0);
    ck_assert_str_eq(format_progress(0), "0 B");
    feed_output("\r          32768   0%    0.00kB/s    0:00:00  \r", 100);
    ck_assert_int_eq(p.bytes, 32768);
    feed_output("     3000000000  25%    1.38GB/s    0:00:00 (xfr#1234, ir-chk=2/4)\r", 10000);
    ck_assert_int_eq(p.percent, 25);
    ck_assert_int_eq(p.files, 1234);
    /* 3 GB in about 10 s, 9 GB remaining */
    ck_assert_str_eq(format_progress(10000), "25 %, 3.0 GB, 1,234 files, 300 MB/s, 30 s left");
    feed_output("    12000000000 100%    1.38GB/s    0:00:00 (xfr#5000, to-chk=0/6000)\n", 40000);
    progress_format_totals(&p, 40000, text, sizeof text);
    ck_assert_str_eq(text, "12 GB in 5,000 files, 300 MB/s");
}

TEST(copies_one_after_the_other_add_up)
{
    progress_init(&p, "rsync", 0);
    feed_output("3000000 100% (xfr#1234\n", 1000);
    feed_output("\r  32768   0%    0.00kB/s    0:00:00 (xfr#1, to-chk=2/4)\r", 1100);
    feed_output("\r  65536 100%    0.00kB/s    0:00:00 (xfr#2, to-chk=2/4)\r", 1200);
    ck_assert_int_eq(p.bytes, 3065536);
    ck_assert_int_eq(p.files, 1236);
}

TEST(rsync_thousands_separators_are_parsed)
{
    progress_init(&p, "rsync", 0);
    feed_output("\r      1,234,567  45%   12.34MB/s    0:01:23 (xfr#12, ir-chk=1000/2000)\r", 1000);
    ck_assert_int_eq(p.bytes, 1234567);
    ck_assert_int_eq(p.percent, 45);
}

/* Feeding the output byte by byte gives the same result. */
TEST(chunk_size_does_not_matter)
{
    static const char output[] =
        "\r  32768   0%    0.00kB/s    0:00:00  \r  3000000  33%    1.38GB/s  "
        "  0:00:00 (xfr#1, to-chk=2/4)\rrsync warning: 12 34%\n";
    size_t i;

    progress_init(&p, "rsync", 0);
    for (i = 0; i < sizeof output - 1; i++) {
        progress_feed(&p, output + i, 1, (int64_t)i);
    }
    ck_assert_int_eq(p.bytes, 3000000);
    ck_assert_int_eq(p.percent, 33);
    ck_assert_int_eq(p.files, 1);
}

TEST(other_output_lines_are_ignored)
{
    static const char *const lines[] = {
        "sending incremental file list\n",
        "file name 100%\n",
        "99999999999999999999999 200%\n",
        "12\n",
        "%\n",
        "\n",
        "12 %\n",
        "-5 3%\n",
    };
    size_t i;

    progress_init(&p, "rsync", 0);
    for (i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        feed_output(lines[i], 10);
        ck_assert_msg(p.bytes == 0 && p.percent == -1 && p.files == 0, "%s", lines[i]);
    }
}

TEST(unterminated_line_uses_bounded_memory)
{
    char many[10000];
    int i;

    memset(many, '7', sizeof many);
    progress_init(&p, "rsync", 0);
    for (i = 0; i < 100; i++) {
        progress_feed(&p, many, sizeof many, i);
    }
    ck_assert_int_lt(p.used, PROGRESS_LINE_MAX);
    feed_output("\n", 100);
    ck_assert_int_eq(p.bytes, 0);
}

TEST(robocopy_output_gives_files_and_partial_progress)
{
    progress_init(&p, "robocopy", 0);
    feed_output("total 4 4000\r\n", 0);
    feed_output("\t\t\t\t     1000\tC:\\SmarterMail\\a 100%.eml\r\n", 10);
    ck_assert_int_eq(p.files, 0);
    ck_assert_int_eq(p.percent, 0);
    feed_output("  0.0%  \r 50.0%  \r", 20);
    ck_assert_int_eq(p.percent, 12);
    feed_output("100%  \r\n\t     2000\tC:\\SmarterMail\\b\r\n", 1000);
    ck_assert_int_eq(p.files, 1);
    ck_assert_int_eq(p.bytes, 1000);
    ck_assert_str_eq(format_progress(1000), "25 %, 1.0 kB, 1 file, 1.0 kB/s, 3 s left");
    feed_output("\t     1000\tC:\\SmarterMail\\c\r\n 100%\r\n", 2000);
    progress_format_totals(&p, 2000, text, sizeof text);
    ck_assert_str_eq(text, "4.0 kB in 3 files, 2.0 kB/s");
}

TEST(multithreaded_robocopy_names_a_file_after_its_percentage)
{
    progress_init(&p, "robocopy", 0);
    feed_output("total 2 4000\r\n100%  \t\t     1000\tC:\\SmarterMail\\5 a.eml\r\n", 500);
    ck_assert_int_eq(p.percent, 25);
    feed_output("100%  \t\t     3000\tC:\\SmarterMail\\b\r\n", 1000);
    ck_assert_int_eq(p.percent, 100);
    progress_format_totals(&p, 1000, text, sizeof text);
    ck_assert_str_eq(text, "4.0 kB in 2 files, 4.0 kB/s");
}

TEST(robocopy_without_a_total_has_no_percentage)
{
    progress_init(&p, "robocopy", 0);
    feed_output("\t     2000\tC:\\b\r\n  30%\r\n", 1000);
    ck_assert_str_eq(format_progress(1000), "600 B, 600 B/s");
    progress_init(&p, "robocopy", 0);
    feed_output("ERROR 5 (0x00000005) Copying File C:\\x\r\nAccess is denied.\r\n", 10);
    progress_format_totals(&p, 10, text, sizeof text);
    ck_assert_str_eq(text, "");
}

TEST(stalled_copy_is_reported)
{
    progress_init(&p, "rsync", 0);
    feed_output("\r  1000000  10%  1.00MB/s 0:00:00 (xfr#1, to-chk=2/4)\r", 1000);
    ck_assert_str_eq(format_progress(1500), "10 %, 1.0 MB, 1 file, 1.0 MB/s, 9 s left");
    ck_assert_str_eq(format_progress(13000), "10 %, 1.0 MB, 1 file, no progress for 12 s");
}

TEST(the_bar_keeps_to_its_columns)
{
    static const int columns[] = {200, 80, 60, 40, 10, 1, 0, -5};
    size_t i, wide;
    const char *c;

    progress_init(&p, "rsync", 0);
    feed_output("\r  1000000  50%  1.00MB/s 0:00:00 (xfr#1, to-chk=2/4)\r", 1000);
    for (i = 0; i < sizeof columns / sizeof columns[0]; i++) {
        progress_format_bar(&p, 1000, columns[i], text, sizeof text);
        for (wide = 0, c = text; *c != '\0'; c++) {
            wide += (*c & 0xC0) != 0x80;
        }
        ck_assert_int_le((int)wide, columns[i] > 0 ? columns[i] : 0);
    }
    progress_format_bar(&p, 1000, 200, text, sizeof text);
    ck_assert_msg(strncmp(text, "███████████████░░░░░░░░░░░░░░░ 50 %", 35) == 0, "%s", text);
}
