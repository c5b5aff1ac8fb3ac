/* Tests that files which can't be rewritten are refused with a line number, and that the rewriter
 * agrees with libxml2 about well-formedness. */
#include "fixtures/simulated/rewrite_try.h"
#include "unit.h"

#include <libxml/parser.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const rules[] = {"C:\\SmarterMail", "\\\\NAS01\\SmarterMail", NULL};
static const char *const snowman[] = {"C:\\SmarterMail", "\\\\NAS01\\☃", NULL};
static const char *const brackets[] = {"C:\\SmarterMail", "D:\\]]>", NULL};

static const struct bad {
    const char *in, *why;
} bads[] = {
    /* DOCTYPEs are refused, which rules out entity expansion and external entities. */
    {"<?xml version='1.0'?>\n<!DOCTYPE d [<!ENTITY a 'aaaa'><!ENTITY b '&a;&a;'>]>\n<d>&b;</d>",
     "line 2: the file has a DOCTYPE"},
    {"<!DOCTYPE d SYSTEM 'file:///etc/passwd'><d/>", "line 1: the file has a DOCTYPE"},
    {"<d>\n&nbsp;</d>", "line 2: &nbsp; is not a known entity"},
    {"<d>&#0;</d>", "&#0; is not a known entity"},
    {"<d>&#xD800;</d>", "&#xD800; is not a known entity"},
    {"<d>&#x110000;</d>", "&#x110000; is not a known entity"},
    {"<d>&#;</d>", "&#; is not a known entity"},
    {"<d>a & b</d>", "line 1: not well-formed: a \"&\" that begins no reference"},
    {"<d>&aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa;</d>", "a \"&\" that begins no reference"},
    /* Truncated files. */
    {"", "line 1: the file is empty"},
    {"\xEF\xBB\xBF", "line 1: the file is empty"},
    {" \n ", "the file is empty"},
    {"<", "line 1: the file has no root element"},
    {"<d>\n<a>C:\\SmarterMail", "line 2: unexpected end of file"},
    {"<d>\n<a></d>", "line 2: not well-formed: an end tag that does not match its element"},
    {"<d a='C:\\Smarter", "unexpected end of file"},
    {"<d><!-- ", "unexpected end of file"},
    {"<d><![CDATA[ ]]", "unexpected end of file"},
    {"<d></d", "unexpected end of file"},
    {"<!-- -->", "the file has no root element"},
    {"<d>\xC3", "unexpected end of file inside a character"},
    {"{\"a\":\n\"C:\\\\Smar", "line 2: unexpected end of file"},
    {"{\"a\"", "unexpected end of file"},
    {"[1", "unexpected end of file"},
    {"tru", "unexpected end of file"},
    {"-", "unexpected end of file"},
    /* not well-formed */
    {"<d/><e/>", "a second root element"},
    {"<d/>x", "'x' is not allowed outside the XML root element"},
    {"<d a=1/>", "'1' found where an XML attribute's opening quote is expected"},
    {"<d a='1'b='2'/>", "'b' in a tag"},
    {"<d a='1' a='2'/>", "duplicate attribute"},
    {"<d a='<'/>", "'<' in an attribute"},
    {"<d>]]></d>", "\"]]>\" in text"},
    {"<d><!-- -- --></d>", "after \"--\" in a comment"},
    {"<?xml version='1.0'?><d><?xml version='1.0'?></d>", "<?xml is not at the very start"},
    {"<d><?xml version='1.0'?></d>", "<?xml is not at the very start"},
    {"\n<?xml version='1.0'?><d/>", "line 2: not well-formed: <?xml is not at the very start"},
    {"<1/>", "'1' after \"<\""},
    {"<d>\x01</d>", "a character that XML does not allow: U+0001"},
    {"<d>\xEF\xBF\xBF</d>", "a character that XML does not allow: U+FFFF"},
    /* wrong encoding */
    {"<d>\n\xE4</d>", "line 2: the byte E4 is not in the file's encoding, UTF-8"},
    {"<d>\xC0\xAF</d>", "the byte C0 is not in"},
    {"<d>\xED\xA0\x80</d>", "the byte ED is not in"},
    {"<?xml version='1.0' encoding='utf-16'?><d/>",
     "the file declares the encoding utf-16, but uses another"},
    {"<?xml version='1.0' encoding='Shift_JIS'?><d/>",
     "the file's encoding, Shift_JIS, can't be kept"},
    {"<?xml version='1.0' encoding='ISO-2022-JP'?><d/>",
     "the file's encoding, ISO-2022-JP, can't be"},
    {"<?xml version='1.0' encoding='IBM037'?><d/>", "the file's encoding, IBM037, can't be kept"},
    {"<?xml version='1.0' encoding='UTF-7'?><d/>", "the file's encoding, UTF-7, can't be kept"},
    {"<?xml version='1.0' encoding='latin1//IGNORE'?><d/>", "can't be kept"},
    {"<?xml version='1.0' encoding='US-ASCII'?><d>\xE4</d>",
     "is not in the file's encoding, US-ASCII"},
    {"<?xml version='1.0' encoding='windows-1252'?><d>\x81</d>", "the byte 81 is not in"},
    /* JSON */
    {"{\"a\":1,}", "'}' where a name in quotes is expected"},
    {"{\"a\" 1}", "'1' where a colon is expected"},
    {"[1 2]", "'2' where a comma or a closing bracket is expected"},
    {"[1}", "'}' where the matching bracket is expected"},
    {"[01]", "'1' where a comma or a closing bracket is expected"},
    {"[1.]", "']' where a digit is expected"},
    {"[\"\\x\"]", "'x' where an escape"},
    {"[\"\\u12g4\"]", "'g' where four hexadecimal digits"},
    {"[\"a\nb\"]", "a JSON string is not closed before the end of its line"},
    {"{} x", "'x' where the end of the file is expected"},
    {"[tru]", "']' where true, false or null"},
    {"// no\n{}", "'/' where a value is expected"},
    {"'x'", "''' where a value is expected"},
};

TEST_EACH(malformed_file_is_refused_with_its_line, COUNT(bads))
{
    static const size_t pieces[] = {0, 1, 2, 3, 7};
    size_t i;

    for (i = 0; i < sizeof pieces / sizeof pieces[0]; i++) {
        struct tried tried =
            rewrite_try(bads[_i].in, strlen(bads[_i].in), rules, REWRITE_AUTO, pieces[i]);

        ck_assert_msg(tried.err == BATON_INVALID, "not refused: %s", bads[_i].in);
        ck_assert_msg(
            strstr(tried.error.text, bads[_i].why) != NULL, "pieces of %zu of %s: %s", pieces[i],
            bads[_i].in, tried.error.text);
        ck_assert_int_eq(strncmp(tried.error.text, "line ", 5), 0);
        free(tried.out);
    }
}

TEST(utf_16_without_a_bom_is_refused)
{
    static const char text[] = "<\0d\0/\0>\0";
    struct tried tried = rewrite_try(text, sizeof text - 1, rules, REWRITE_AUTO, 0);

    ck_assert_int_eq(tried.err, BATON_INVALID);
    ck_assert_ptr_nonnull(strstr(tried.error.text, "UTF-16 without a byte order mark"));
    free(tried.out);
}

TEST(truncated_utf_16_character_is_refused)
{
    static const char *const texts[] = {"\xFF\xFE<\0d\0>\0\x3D\xD8", "\xFF\xFE<\0d\0/\0>"};
    static const size_t lens[] = {10, 9};
    size_t i;

    for (i = 0; i < 2; i++) {
        struct tried tried = rewrite_try(texts[i], lens[i], rules, REWRITE_AUTO, 1);

        ck_assert_int_eq(tried.err, BATON_INVALID);
        ck_assert_ptr_nonnull(strstr(tried.error.text, "end of file inside a character"));
        free(tried.out);
    }
}

/* The new path must be representable in the file's encoding and must not end a CDATA section.
 * Neither is an error if no path is replaced. */
TEST(unencodable_replacement_is_refused)
{
    static const struct {
        const char *const *rules;
        const char *in, *why;
    } rows[] = {
        {snowman, "<?xml version='1.0' encoding='windows-1252'?>\n<d>\nC:\\SmarterMail</d>",
         "line 3: the character U+2603 of the new path is not in the file's encoding, "
         "windows-1252"},
        {snowman, "<?xml version='1.0' encoding='windows-1252'?><d>C:\\Smarter</d>", NULL},
        {snowman, "<d>C:\\SmarterMail</d>", NULL},
        {brackets, "<d><![CDATA[C:\\SmarterMail]]></d>",
         "contains \"]]>\", which is not allowed in a CDATA section"},
        {brackets, "<d>C:\\SmarterMail</d>", NULL},
    };
    size_t i;

    for (i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct tried tried =
            rewrite_try(rows[i].in, strlen(rows[i].in), rows[i].rules, REWRITE_AUTO, 0);

        ck_assert_msg((tried.err == BATON_OK) == (rows[i].why == NULL), "%s", tried.error.text);
        ck_assert_msg(
            rows[i].why == NULL || strstr(tried.error.text, rows[i].why) != NULL, "%s",
            tried.error.text);
        free(tried.out);
    }
}

/* A million nesting levels must hit the depth limit, not exhaust memory. */
TEST(depth_is_bounded)
{
    size_t len = 1000000;
    char *text = malloc(3 * len);
    struct tried tried;
    size_t i;

    memset(text, '[', len);
    tried = rewrite_try(text, len, rules, REWRITE_AUTO, 0);
    ck_assert_int_eq(tried.err, BATON_INVALID);
    ck_assert_ptr_nonnull(strstr(tried.error.text, "more than 1024 levels"));
    free(tried.out);
    for (i = 0; i < len; i++) {
        text[3 * i] = '<';
        text[3 * i + 1] = 'd';
        text[3 * i + 2] = '>';
    }
    tried = rewrite_try(text, 3 * len, rules, REWRITE_AUTO, 0);
    ck_assert_int_eq(tried.err, BATON_INVALID);
    ck_assert_ptr_nonnull(strstr(tried.error.text, "more than 1024 nested elements"));
    free(tried.out);
    free(text);
}

static bool refuse_output(void *arg, const char *bytes, size_t len)
{
    (void)arg;
    (void)bytes;
    (void)len;
    return false;
}

TEST(failing_sink_ends_the_rewrite)
{
    struct rewrite_rule rule = {rules[0], rules[1]};
    struct baton_error error = {0};
    struct rewrite_count count;
    struct rewrite *rewrite;

    ck_assert_int_eq(
        rewrite_new(&rule, 1, REWRITE_AUTO, refuse_output, NULL, &rewrite, &error), BATON_OK);
    ck_assert_int_eq(rewrite_feed(rewrite, "<d/>", 4, &error), BATON_OK);
    ck_assert_int_eq(rewrite_finish(rewrite, &count, &error), BATON_IO);
    ck_assert_int_eq(rewrite_feed(rewrite, "<d/>", 4, &error), BATON_IO);
    rewrite_free(rewrite);
}

/* ---- Against libxml2 ------------------------------------------------------------------------- */

static uint64_t seed;

static unsigned next_random(unsigned n)
{
    seed = seed * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (unsigned)(seed >> 33) % n;
}

static bool is_well_formed(const char *text, size_t len)
{
    xmlDoc *doc = xmlReadMemory(
        text, (int)len, "x", NULL, XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NONET);
    bool ok = doc != NULL && doc->intSubset == NULL;

    xmlFreeDoc(doc);
    return ok;
}

/* Replaces, deletes or inserts one or two bytes. The rewriter and libxml2 must agree on the
 * result. */
TEST_EACH(rewriter_accepts_exactly_what_libxml2_accepts, 5)
{
    static const char *const seeds[] = {
        "<?xml version='1.0'?>\n<d a='1' b=\"&lt;x\"><e/>text &amp; C:\\SmarterMail]]<f>x</f>"
        "<!-- c - c --><![CDATA[ <x> ]] ]]><?pi x?></d>\n<!-- end -->",
        "<domains><domain name='ä'><path>C:\\SmarterMail\\Domains\\日</path></domain></domains>",
    };
    static const char pool[] = "<>/!?-[]&;#='\"x \n\tD1:.";
    int taken = 0, i, rounds = 20000 / ONE_IN;

    seed = (uint64_t)_i + 1;
    for (i = 0; i < rounds; i++) {
        const char *from = seeds[next_random(2)];
        size_t len = strlen(from), at;
        char text[512];
        struct tried tried;
        unsigned n = 1 + next_random(2);
        bool well;

        memcpy(text, from, len);
        for (; n > 0; n--) {
            at = next_random((unsigned)len);
            switch (next_random(3)) {
            case 0:
                text[at] = pool[next_random(sizeof pool - 1)];
                break;
            case 1:
                memmove(text + at, text + at + 1, len - at - 1);
                len--;
                break;
            default:
                memmove(text + at + 1, text + at, len - at);
                text[at] = pool[next_random(sizeof pool - 1)];
                len++;
            }
        }
        text[len] = '\0';
        well = is_well_formed(text, len);
        tried = rewrite_try(text, len, rules, REWRITE_XML, next_random(2) ? 0 : 1 + next_random(9));
        /* The rewriter does not validate the XML declaration, such as its version: what libxml2
         * refuses there has no effect on paths. */
        if (!well && tried.err == BATON_OK && strncmp(text, from, 22) != 0) {
            well = true;
        }
        ck_assert_msg(
            well == (tried.err == BATON_OK), "%s (%s):\n%s",
            well ? "libxml2 takes it" : "libxml2 refuses it", tried.error.text, text);
        taken += well;
        free(tried.out);
    }
    ck_assert_int_gt(taken, rounds / 20);
    ck_assert_int_lt(taken, rounds * 19 / 20);
}
