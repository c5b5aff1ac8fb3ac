/* The web page, inside the program: its files by their paths, plain and compressed.
 *
 * It serves nothing itself; who does sends page_policy with them. All scripts are files of the
 * list, the one style in the page is known by its hash, and nothing is asked for anywhere else.
 */
#ifndef BATON_API_PAGE_PAGE_H
#define BATON_API_PAGE_PAGE_H

#include <stddef.h>

struct page_asset {
    const char *path; /* "/", "/app.css" */
    const char *type; /* for Content-Type */
    const void *plain, *gzip;
    size_t plain_len, gzip_len;
    /* For ETag, with its quotes. A weak one: it is the same for the compressed bytes. */
    const char *etag;
};

/* The file of that path, without a query; NULL: there is none. What it points to is static. */
const struct page_asset *page_find(const char *path);

/* The Content-Security-Policy of all of them. */
const char *page_policy(void);

/* All of them, for tests. */
const struct page_asset *page_assets(size_t *count);

#endif
