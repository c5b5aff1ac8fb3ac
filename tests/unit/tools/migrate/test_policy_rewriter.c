/* Tests the Lua functions rewriter, failover_settings and failover_config. */
#include "fixtures/simulated/policy_fake.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char head[] =
    "init = { step { name = 'a', plan = function() return {} end, run = function()\n";

/* Runs a Lua chunk as a step of a new policy, and returns the step's result. */
static struct fake_end run_chunk(const char *chunk)
{
    char text[4096];

    fake_stop();
    fake_start();
    snprintf(text, sizeof text, "%s%s\nend } }", head, chunk);
    fake_load(fake_make_policy(text));
    return fake_run_task(POLICY_STEP_RUN, POLICY_STEP_INDEX(POLICY_INIT, 0), 0, 3600000);
}

static void assert_returns(const char *chunk, const char *wanted)
{
    struct fake_end end = run_chunk(chunk);

    ck_assert_msg(strcmp(end.detail, wanted) == 0, "%s", end.detail);
    ck_assert_int_eq(end.result.outcome, GROUP_OK);
}

static void assert_raises(const char *chunk, const char *wanted)
{
    struct fake_end end = run_chunk(chunk);

    ck_assert_msg(strstr(end.detail, wanted) != NULL, "%s", end.detail);
    ck_assert(end.result.broken);
}

FIXTURE(.set_up = fake_start, .tear_down = fake_stop)

TEST(rewriter_accepts_input_in_chunks)
{
    assert_returns(
        "local r = rewriter { rules = { { from = 'C:\\\\Mail', to = '/srv/mail' } } }\n"
        "local out = r:feed '<d>C:\\\\Ma' .. r:feed 'il\\\\a</' .. r:feed 'd>'\n"
        "local rest, counts = r:finish()\n"
        "return true, ('%s %d %d %d %s'):format(out .. rest, counts.replaced, counts.bytes_in, "
        "counts.bytes_out, counts.sha256_out:sub(1, 6))",
        "<d>/srv/mail/a</d> 1 16 18 8a2b8a");
}

TEST(drive_letter_paths_are_listed_on_request)
{
    assert_returns(
        "local r = rewriter { drives = 'windows', rules = { { from = 'C:\\\\Mail', to = "
        "'/srv/mail' } } "
        "}\n"
        "r:feed '<d a=\"C:\\\\Mail\\\\a\" b=\"D:\\\\b\">D:\\\\b|E:\\\\c</d>'\n"
        "local rest, counts = r:finish()\n"
        "return true, table.concat(counts.drives, ' ')",
        "D:\\b E:\\c");
    assert_returns(
        "local r = rewriter { rules = {} } r:feed '[\"D:/b\"]'\n"
        "local rest, counts = r:finish()\n"
        "return true, tostring(#counts.drives)",
        "0");
}

TEST(errors_name_their_line)
{
    assert_returns(
        "local r = rewriter { rules = {}, format = 'json' }\n"
        "r:feed '[\\n}    ' local out, why = r:finish()\n"
        "return out == nil, why",
        "line 2: not valid JSON: syntax error at column 1");
}

#define FEED_PIECES(count)                                                                         \
    "local r = rewriter { rules = { { from = 'C:\\\\Mail', to = '/srv/mail' } } }\n"               \
    "local piece = ('<p>C:\\\\Mail\\\\x</p>\\n'):rep(12000)\n"                                     \
    "r:feed '<d>'\n"                                                                               \
    "for i = 1, " #count " do\n"                                                                   \
    "    local out, why = r:feed(piece)\n"                                                         \
    "    if not out then return true, why end\n"                                                   \
    "    sleep(0.01)\n"                                                                            \
    "end\n"                                                                                        \
    "r:feed '</d>'\n"

/* The file is larger than a Lua string may be. */
TEST(long_file_is_returned_in_pieces)
{
    assert_returns(
        FEED_PIECES(25) "local bytes, out, counts = 0\n"
                        "repeat out, counts = r:finish(200000) bytes = bytes + #out until counts\n"
                        "return bytes == counts.bytes_out, tostring(counts.replaced)",
        "300000");
}

TEST(very_large_file_is_refused)
{
    assert_returns(FEED_PIECES(100), "the file is larger than 16 MiB; change its paths by hand");
}

TEST(misuse_raises_an_error)
{
    assert_raises("return rewriter { rules = 5 }", "rewriter() needs the option rules = {");
    assert_raises(
        "return rewriter { rules = { { from = 'x' } } }",
        "each rule passed to rewriter() must have to = ");
    assert_raises(
        "return rewriter { rules = { { from = '', to = 'x' } } }", "a path to rewrite is empty");
    assert_raises("return rewriter { rules = {}, format = 'ini' }", "there are: auto, xml, json");
    assert_raises(
        "local r = rewriter { rules = {} } r:feed '[]' r:finish() return r:feed 'x'",
        "this rewriter is finished");
    assert_raises("local r = rewriter { rules = {} } return r.feed('x')", "called with a colon");
    assert_raises("local r = rewriter { rules = {} } return getmetatable(r).__gc(r)", "");
}

TEST(base64_is_encoded_and_decoded)
{
    assert_returns(
        "return true, to_base64 '' .. '|' .. to_base64 'a' .. '|' .. to_base64 'ab' .. '|' .. "
        "to_base64 'a\\255\\0c'",
        "|YQ==|YWI=|Yf8AYw==");
    assert_returns(
        "local all = {} for i = 0, 255 do all[i + 1] = string.char(i) end\n"
        "all = table.concat(all):rep(1000)\n"
        "for cut = 0, 3 do local some = all:sub(1, -1 - cut)\n"
        "    if from_base64(to_base64(some)) ~= some then return false, cut end\n"
        "end return true, #from_base64(to_base64(all))",
        "256000");
    assert_returns(
        "local b, why = from_base64 'YQ=' return b == nil, why", "the text is not base64");
    assert_returns(
        "local b, why = from_base64 'Y Q=' return b == nil, why", "the text is not base64");
    assert_returns(
        "local b, why = from_base64 'a\\0==' return b == nil, why", "the text is not base64");
    assert_returns("return true, #from_base64 ''", "0");
    assert_returns(
        "local b, why = from_base64 '====' return b == nil, why", "the text is not base64");
    assert_raises("return from_base64 {}", "string expected");
    assert_raises(
        "local s = ('x'):rep(300000) for i = 1, 1000 do to_base64(s) end", "used up its budget");
}

TEST(failover_settings_are_read_and_written)
{
    assert_returns(
        "local s = failover_settings '<c><IsEnabled>False</IsEnabled><FailoverIPAddress>1"
        "</FailoverIPAddress></c>'\n"
        "return s.IsEnabled == false and s.SharedSystemFilesPath == nil, s.FailoverIPAddress",
        "1");
    assert_returns(
        "return true, (failover_config('<c><IsEnabled>False</IsEnabled></c>', { IsEnabled = true, "
        "SharedSystemFilesPath = '\\\\\\\\NAS01' }))",
        "<c><IsEnabled>True</IsEnabled>  <SharedSystemFilesPath>\\\\NAS01</SharedSystemFilesPath> "
        "</c>");
    assert_returns(
        "local s, why = failover_settings '<c>' return s == nil, why",
        "line 1: not well-formed: Premature end of data in tag c line 1");
    assert_returns(
        "local s, why = failover_config('<c><IsEnabled/><IsEnabled/></c>', {}) return s == nil, "
        "why",
        "line 1: <IsEnabled> appears twice, also in line 1");
    assert_raises("return failover_config('', { IsEnabled = 1 })", "IsEnabled wants true or false");
    assert_raises("return failover_config('', { FailoverIPAddress = {} })", "wants a text");
}
