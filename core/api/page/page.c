#include "api/page/page.h"

#include <openssl/evp.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define HTML   "text/html; charset=utf-8"
#define CSS    "text/css; charset=utf-8"
#define SCRIPT "text/javascript; charset=utf-8"
#define TEXT   "text/plain; charset=utf-8"

/* clang-format off */
#define ASSETS(X)                                 \
    X(index,    "/",                 "index.html",    HTML)   \
    X(icon,     "/icon.svg",         "icon.svg",      "image/svg+xml") \
    X(app,      "/app.js",           "app.js",        SCRIPT) \
    X(uplot,    "/uplot.js",         "uplot.js",      SCRIPT) \
    X(uplots,   "/uplot.css",        "uplot.css",     CSS)    \
    X(licence,  "/uplot.LICENSE",    "uplot.LICENSE", TEXT)
/* clang-format on */

/* The files themselves, and what gzip made of them. */
#define EMBED(name, path, file, type)                                                              \
    __asm__(".section .rodata\n"                                                                   \
            "page_" #name "_plain:\n.incbin \"" BATON_PAGE "/" file "\"\n"                         \
            "page_" #name "_gzip:\n.incbin \"" BATON_PAGE "/" file ".gz\"\n"                       \
            "page_" #name "_end:\n.byte 0\n"                                                       \
            ".previous\n");                                                                        \
    extern const char page_##name##_plain[], page_##name##_gzip[], page_##name##_end[];
ASSETS(EMBED)

#define PLACE(name, path, file, type)                                                              \
    {path, type, page_##name##_plain, page_##name##_gzip, page_##name##_end},

static const struct place {
    const char *path, *type, *plain, *gzip, *end;
} places[] = {ASSETS(PLACE)};

#define N_ASSETS (sizeof places / sizeof places[0])

const struct page_asset *page_assets(size_t *count)
{
    static struct page_asset assets[N_ASSETS];
    static char etags[N_ASSETS][32];
    size_t i;

    *count = N_ASSETS;
    for (i = 0; i < N_ASSETS && assets[N_ASSETS - 1].etag == NULL; i++) {
        const struct place *from = &places[i];
        struct page_asset *asset = &assets[i];
        uint32_t sum, len;

        /* The compressed bytes end in a checksum of the plain ones and their length (RFC 1952). */
        memcpy(&sum, from->end - 8, sizeof sum);
        memcpy(&len, from->end - 4, sizeof len);
        snprintf(etags[i], sizeof etags[i], "W/\"%08x-%x\"", (unsigned)sum, (unsigned)len);
        asset->path = from->path;
        asset->type = from->type;
        asset->plain = from->plain;
        asset->gzip = from->gzip;
        asset->plain_len = (uintptr_t)from->gzip - (uintptr_t)from->plain;
        asset->gzip_len = (uintptr_t)from->end - (uintptr_t)from->gzip;
        asset->etag = etags[i];
    }
    return assets;
}

const struct page_asset *page_find(const char *path)
{
    size_t count, i;
    const struct page_asset *assets = page_assets(&count);

    for (i = 0; i < count; i++) {
        if (strcmp(assets[i].path, path) == 0) {
            return &assets[i];
        }
    }
    return NULL;
}

/* "sha256-…" of what is between <style> and </style>. */
static void hash_style(const struct page_asset *index, char *text, size_t size)
{
    static const char begin[] = "<style>", end[] = "</style>";
    const char *plain = index->plain,
               *style = memmem(plain, index->plain_len, begin, strlen(begin));
    const char *behind = memmem(plain, index->plain_len, end, strlen(end));
    unsigned char digest[EVP_MAX_MD_SIZE], base64[2 * EVP_MAX_MD_SIZE] = "";
    unsigned len = 0;

    style += strlen(begin);
    if (EVP_Digest(style, (size_t)(behind - style), digest, &len, EVP_sha256(), NULL) == 1) {
        EVP_EncodeBlock(base64, digest, (int)len);
    }
    snprintf(text, size, "sha256-%s", (const char *)base64);
}

const char *page_policy(void)
{
    static char policy[400];
    char style[2 * EVP_MAX_MD_SIZE];

    if (policy[0] == 0) {
        hash_style(page_find("/"), style, sizeof style);
        snprintf(
            policy, sizeof policy,
            "default-src 'none'; script-src 'self'; style-src 'self' '%s'; connect-src 'self'; "
            "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
            style);
    }
    return policy;
}
