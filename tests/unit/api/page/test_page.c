/* Tests the embedded web page: all referenced assets exist, and they comply with a strict
 * Content-Security-Policy. tests/live/page/page.sh tests its appearance and behaviour. */
#include "api/page/page.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SENT_MAX 100000 /* maximum compressed size of all assets, in bytes */

static char *copy_asset_text(const struct page_asset *asset)
{
    char *text = calloc(1, asset->plain_len + 1);

    ck_assert_ptr_nonnull(text);
    memcpy(text, asset->plain, asset->plain_len);
    return text;
}

TEST(each_file_is_found_by_its_path)
{
    size_t count, i;
    const struct page_asset *assets = page_list_assets(&count);

    for (i = 0; i < count; i++) {
        ck_assert_ptr_eq(page_find_asset(assets[i].path), &assets[i]);
        ck_assert_int_gt((int)assets[i].plain_len, 0);
    }
    ck_assert_ptr_null(page_find_asset("/app"));
    ck_assert_ptr_null(page_find_asset("/../app.js"));
    ck_assert_ptr_null(page_find_asset(""));
}

TEST(gzip_trailer_matches_the_asset_size)
{
    size_t count, i;
    const struct page_asset *assets = page_list_assets(&count);

    for (i = 0; i < count; i++) {
        const unsigned char *gzip = assets[i].gzip, *end = gzip + assets[i].gzip_len;
        size_t len = end[-4] | (size_t)end[-3] << 8 | (size_t)end[-2] << 16;

        ck_assert_msg(gzip[0] == 0x1f && gzip[1] == 0x8b, "%s is not compressed", assets[i].path);
        ck_assert_uint_eq(len, assets[i].plain_len);
    }
}

TEST(etags_are_quoted_and_unique)
{
    size_t count, i, k;
    const struct page_asset *assets = page_list_assets(&count);

    for (i = 0; i < count; i++) {
        size_t len = strlen(assets[i].etag);

        ck_assert(strncmp(assets[i].etag, "W/\"", 3) == 0 && assets[i].etag[len - 1] == '"');
        for (k = 0; k < i; k++) {
            ck_assert_str_ne(assets[i].etag, assets[k].etag);
        }
    }
}

TEST(all_referenced_assets_exist)
{
    static const char *const before[] = {"src=\"/", "href=\"/", "src:\"/", "href:\"/", "from \"./"};
    size_t count, i, k, found = 0;
    const struct page_asset *assets = page_list_assets(&count);

    for (i = 0; i < count; i++) {
        char *text = copy_asset_text(&assets[i]);

        for (k = 0; k < sizeof before / sizeof before[0]; k++) {
            const char *at = text;

            while ((at = strstr(at, before[k])) != NULL) {
                char path[64];

                at += strlen(before[k]);
                snprintf(path, sizeof path, "/%.*s", (int)strcspn(at, "\""), at);
                ck_assert_msg(page_find_asset(path) != NULL, "%s names %s", assets[i].path, path);
                found++;
            }
        }
        free(text);
    }
    ck_assert_uint_gt(found, 4);
}

TEST(only_inline_style_has_a_hash_in_the_csp)
{
    char *text = copy_asset_text(page_find_asset("/")), *style = strstr(text, "<style>"), *hash;

    ck_assert_ptr_nonnull(style);
    ck_assert_ptr_null(strstr(style + 1, "<style"));
    ck_assert_ptr_nonnull(strstr(style, ".verdict")); /* all of app.css */
    hash = strstr(page_csp_header(), "style-src 'self' 'sha256-");
    ck_assert_ptr_nonnull(hash);
    ck_assert_uint_eq(strcspn(hash + strlen("style-src 'self' 'sha256-"), "'"), 44);
    ck_assert_ptr_null(strstr(page_csp_header(), "unsafe"));
    free(text);
}

TEST(no_script_is_inline_and_no_text_becomes_html)
{
    static const char *const forbidden[] = {
        "<script>",           " style=",        " onclick=", " onload=", "innerHTML", "outerHTML",
        "insertAdjacentHTML", "document.write", "eval(",     "http://",  "https://"};
    size_t count, i, k;
    const struct page_asset *assets = page_list_assets(&count);

    for (i = 0; i < count; i++) {
        char *text = copy_asset_text(&assets[i]), *at;

        /* The SVG namespace and uPlot's project URL are never fetched. */
        while ((at = strstr(text, "http://www.w3.org/")) != NULL ||
               (at = strstr(text, "https://github.com/leeoniya/uPlot")) != NULL) {
            memset(at, ' ', 8);
        }
        for (k = 0; k < sizeof forbidden / sizeof forbidden[0]; k++) {
            ck_assert_msg(
                strstr(text, forbidden[k]) == NULL, "%s has %s", assets[i].path, forbidden[k]);
        }
        free(text);
    }
}

TEST(compressed_page_is_below_the_size_limit)
{
    size_t count, i, sent = 0, plain = 0;
    const struct page_asset *assets = page_list_assets(&count);

    for (i = 0; i < count; i++) {
        sent += assets[i].gzip_len;
        plain += assets[i].plain_len;
    }
    printf("%zu files, %zu bytes, %zu compressed\n", count, plain, sent);
    ck_assert_uint_lt(sent, SENT_MAX);
}
