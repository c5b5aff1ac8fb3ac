/* Words looked for in a row: a function of SQL, as SQLite's own LIKE knows the case of ASCII only
 * and takes % and _ for more than they are. */
#include "live/journal/store.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <wctype.h>

#define FIELD_MAX (2 * GROUP_TEXT_MAX) /* a letter may be longer in the other case */

struct search {
    locale_t locale; /* (locale_t)0: ASCII only */
    size_t len;
    char words[];
};

/* How many bytes the character at `text` has, 1 where it isn't UTF-8. */
static size_t decode(const char *text, wint_t *c)
{
    unsigned char lead = (unsigned char)text[0];
    size_t len = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : lead >= 0xC0 ? 2 : 1, i;

    *c = len == 1 ? lead : lead & (0x7FU >> len);
    for (i = 1; i < len; i++) {
        if (((unsigned char)text[i] & 0xC0) != 0x80) {
            return 1; /* the zero at the end, too */
        }
        *c = *c << 6 | ((unsigned char)text[i] & 0x3F);
    }
    return len;
}

static size_t encode(wint_t c, char *out)
{
    static const unsigned char lead[] = {0, 0, 0xC0, 0xE0, 0xF0};
    size_t len = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4, i;

    for (i = len - 1; i > 0; i--) {
        out[i] = (char)(0x80 | (c & 0x3F));
        c >>= 6;
    }
    out[0] = (char)(lead[len == 1 ? 0 : len] | c);
    return len;
}

/* In small letters; cut where `size` is too small. Returns the length; no zero behind it. */
static size_t fold(locale_t locale, const char *text, char *out, size_t size)
{
    size_t used = 0;

    while (*text != '\0' && used + 4 <= size) {
        size_t len;
        wint_t c;

        if ((unsigned char)*text < 0x80 || locale == (locale_t)0) {
            out[used++] = (char)(*text >= 'A' && *text <= 'Z' ? *text + 0x20 : *text);
            text++;
            continue;
        }
        len = decode(text, &c);
        if (len == 1) {
            out[used++] = *text;
        } else {
            used += encode(towlower_l(c, locale), out + used);
        }
        text += len;
    }
    return used;
}

/* found(FIELD, …): are the words in one of them? */
static void found(sqlite3_context *context, int n, sqlite3_value **field)
{
    const struct search *search = sqlite3_user_data(context);
    char text[FIELD_MAX];
    int i;

    for (i = 0; i < n; i++) {
        const char *value = (const char *)sqlite3_value_text(field[i]);

        if (value != NULL && memmem(
                                 text, fold(search->locale, value, text, sizeof text),
                                 search->words, search->len) != NULL) {
            sqlite3_result_int(context, 1);
            return;
        }
    }
    sqlite3_result_int(context, 0);
}

static void search_free(void *arg)
{
    struct search *search = arg;

    if (search->locale != (locale_t)0) {
        freelocale(search->locale);
    }
    free(search);
}

enum baton_err store_search(struct store *store, const char *words, struct baton_error *error)
{
    size_t size = 2 * strlen(words) + 4;
    struct search *search = malloc(sizeof *search + size);

    search->locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    search->len = fold(search->locale, words, search->words, size);
    /* It frees `search`, also where it fails. */
    if (sqlite3_create_function_v2(
            store->db, "found", -1, SQLITE_UTF8 | SQLITE_DIRECTONLY, search, found, NULL, NULL,
            search_free) != SQLITE_OK) {
        return store_fail(store, "search", error);
    }
    return BATON_OK;
}
