#include "redact.h"

#include "base/text.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define DOMAIN_SID "S-1-5-21-"
#define CAPITALS   "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_ENDS  "|\\,;:'\"\r\n"

struct name {
    char *word, *stand_in;
    const char *kind;
    struct name *next;
};

struct redact {
    struct name *names;
};

/* Words of Windows itself, and endings of files. */
static const char common[] =
    " NT AUTHORITY BUILTIN SOFTWARE SYSTEM Windows Temp Program Files x86 Users HKLM WSMan "
    "localhost  SmarterTools SmarterMail Service MailService Domains Settings Spool Logs MRS "
    "domainlist  failoverConfig mailConfig baton mail xml json dat exe dll lua txt new lock "
    "0.0.0.0 ::  HTTP HTTPS SMTP IMAP POP3 NTLM JSON ";

struct redact *redact_new(void)
{
    return calloc(1, sizeof(struct redact));
}

void redact_free(struct redact *redact)
{
    struct name *name, *next;

    LL_FOREACH_SAFE(redact->names, name, next)
    {
        free(name->word);
        free(name->stand_in);
        free(name);
    }
    free(redact);
}

/* ---- Words ----------------------------------------------------------------------------------- */

static bool is_of_word(char c)
{
    return isalnum((unsigned char)c) != 0 || (c & 0x80) != 0 || c == '-' || c == '_';
}

/* With dots inside. */
static size_t word_len(const char *text)
{
    size_t len = 0;

    while (is_of_word(text[len]) || (len > 0 && text[len] == '.' && is_of_word(text[len + 1]))) {
        len++;
    }
    return len;
}

static bool is_word(const char *word, size_t len, const char *other)
{
    return strlen(other) == len && strncasecmp(word, other, len) == 0;
}

static bool is_common(const char *word, size_t len)
{
    char *spaced = text_format(" %.*s ", (int)len, word);
    bool found = strcasestr(common, spaced) != NULL;

    free(spaced);
    return found;
}

/* Its stand-in. With a `kind` it gets one if it has none; else NULL. */
static const char *stand_in(struct redact *redact, const char *word, size_t len, const char *kind)
{
    struct name *name;
    int number = 1;

    LL_FOREACH(redact->names, name)
    {
        if (is_word(word, len, name->word)) {
            return name->stand_in;
        }
        number += kind != NULL && strcmp(name->kind, kind) == 0;
    }
    if (kind == NULL || is_common(word, len)) {
        return NULL;
    }
    name = calloc(1, sizeof *name);
    *name = (struct name){strndup(word, len), text_format("%s%d", kind, number), kind, NULL};
    LL_APPEND(redact->names, name);
    return name->stand_in;
}

/* The length of the IP or MAC address that `text` begins with; 0: none. */
static size_t address_len(const char *text)
{
    size_t len = strspn(text, "0123456789abcdefABCDEF:."), four = strspn(text, "0123456789.");
    char copy[64], bytes[sizeof(struct in6_addr)];

    if (strspn(text, "0123456789abcdefABCDEF-") == 17 && text[2] == '-' && text[14] == '-') {
        return 17; /* a MAC as Windows writes it; that of NLB holds the cluster's address */
    }
    len -= len > 0 && text[len - 1] == '.';
    four -= four > 0 && text[four - 1] == '.';
    snprintf(copy, sizeof copy, "%.*s", (int)len, text);
    if (!is_of_word(text[len]) && len > 2 &&
        (inet_pton(AF_INET6, copy, bytes) == 1 ||
         (len == 17 && text[2] == ':' && text[14] == ':'))) {
        return len;
    }
    copy[four < sizeof copy ? four : 0] = '\0';
    return inet_pton(AF_INET, copy, bytes) == 1 ? four : 0;
}

/* ---- Names ----------------------------------------------------------------------------------- */

/* Of a name with dots the first part counts, too: Windows has both forms. */
static void name_words(struct redact *redact, const char *kind, const char *text, size_t len)
{
    for (size_t at = 0; at < len;) {
        size_t word = word_len(text + at), first = strcspn(text + at, ".");

        if (address_len(text + at) > 0) {
            word = address_len(text + at);
        } else if (word > 0) {
            stand_in(redact, text + at, first < word ? first : word, kind);
        }
        at += word > 0 ? word : 1;
    }
}

void redact_name(struct redact *redact, const char *kind, const char *text)
{
    name_words(redact, kind, text, text != NULL ? strlen(text) : 0);
}

/* In capitals, as NetBIOS has it, and no word of a language: ACMEMX7, but not MULTICAST. */
static bool looks_like_computer(const char *word, size_t len)
{
    return len > 3 && isupper((unsigned char)word[0]) != 0 && strncmp(word, "S-1-", 4) != 0 &&
           strspn(word, CAPITALS "0123456789-_.") >= len && strspn(word, CAPITALS) < len;
}

/* Scripts print the name of a server after this word, at the start of a line. */
static bool follows_label(const char *text, const char *at)
{
    static const char label[] = "computer ";
    size_t len = sizeof label - 1, before = (size_t)(at - text);

    return before >= len && strncmp(at - len, label, len) == 0 &&
           (before == len || text[before - len - 1] == '\n');
}

void redact_learn(struct redact *redact, const char *text)
{
    for (const char *at = text; *at != '\0';) {
        size_t len = word_len(at);
        const char *rest = at + len;
        bool in_path = at > text && at[-1] == '\\';

        if (len > 0 && in_path && at - text >= 2 && at[-2] == '\\') {
            name_words(redact, "host", at, len);
        } else if (len > 0 && *rest == '@') {
            name_words(redact, "account", at, len);
        } else if (len > 1 && *rest == '\\' && !in_path && !is_common(at, len)) {
            name_words(redact, "domain", at, len);
            name_words(redact, "account", rest + 1, strcspn(rest + 1, NAME_ENDS));
        } else if (len > 0 && in_path) {
            size_t part = strcspn(at, NAME_ENDS);

            name_words(redact, "folder", at, at[part] == '\\' ? part : len);
        } else if (looks_like_computer(at, len) || follows_label(text, at)) {
            name_words(redact, "host", at, len);
        }
        at += len > 0 ? len : 1;
    }
}

/* ---- The text -------------------------------------------------------------------------------- */

/* A name or an address may be a part of a word: mx1-old, host-10.9.0.8. */
static void write_parts(struct redact *redact, FILE *out, const char *word, size_t len)
{
    for (const char *end = word + len; word < end;) {
        size_t address = address_len(word), part = address > 0 ? address : strcspn(word, "-_");
        const char *known;

        part = part == 0 ? 1 : part < (size_t)(end - word) ? part : (size_t)(end - word);
        known = stand_in(redact, word, part, address > 0 ? "address" : NULL);
        fprintf(
            out, "%.*s", (int)(known != NULL ? strlen(known) : part), known != NULL ? known : word);
        word += part;
    }
}

static void write_word(struct redact *redact, FILE *out, const char *word, size_t len)
{
    const char *dot = memchr(word, '.', len),
               *ending = dot != NULL ? (char *)memrchr(word, '.', len) + 1 : NULL;
    size_t first = dot != NULL ? (size_t)(dot - word) : len;
    const char *known = stand_in(redact, word, first, NULL), *dash = memrchr(word, '-', len);
    bool is_domain = dot != NULL && isalpha((unsigned char)*ending) != 0 &&
                     !is_common(ending, (size_t)(word + len - ending));

    if (strncmp(word, DOMAIN_SID, strlen(DOMAIN_SID)) == 0) {
        fprintf(out, DOMAIN_SID "0-0-0%.*s", (int)(word + len - dash), dash);
    } else if (is_domain && known != NULL) {
        fprintf(out, "%s.%s.example", known, stand_in(redact, dot, len - first, "zone"));
    } else if (is_domain) {
        fprintf(out, "%s.example", stand_in(redact, word, len, "name"));
    } else if (known != NULL) {
        fprintf(out, "%s%.*s", known, (int)(len - first), word + first);
    } else {
        write_parts(redact, out, word, len);
    }
}

void redact_write(struct redact *redact, FILE *out, const char *text, bool script)
{
    bool quoted = false;

    while (*text != '\0') {
        size_t len = address_len(text);
        const char *address = len > 0 ? stand_in(redact, text, len, "address") : NULL;

        if (address != NULL) {
            fputs(address, out);
        } else if ((len = word_len(text)) > 0 && (quoted || !script)) {
            write_word(redact, out, text, len);
        } else if (len > 0) {
            fwrite(text, 1, len, out);
        } else {
            quoted = *text != '\n' && quoted != (*text == '\'');
            fputc(*text, out);
            len = 1;
        }
        text += len;
    }
}
