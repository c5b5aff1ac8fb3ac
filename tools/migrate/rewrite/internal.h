/* Internals of the path rewriter. rewrite.c decodes input chunks into characters and passes them to
 * xml.c or json.c. Those pass the characters of values to prefix.c, which replaces path prefixes.
 * All other input is copied to the output byte for byte. */
#ifndef BATON_MIGRATE_REWRITE_INTERNAL_H
#define BATON_MIGRATE_REWRITE_INTERNAL_H

#include "rewrite.h"
#include "sha256.h"

#define RULES_MAX      16
#define RULE_CHARS_MAX 1024  /* maximum length of a rule's `from` or `to` */
#define RAW_MAX        64    /* maximum bytes of one character, even as a reference or escape */
#define DEPTH_MAX      1024  /* maximum nesting of elements, or of arrays and objects */
#define ATTRIBUTES_MAX 256   /* maximum attributes per element */
#define OUT_MAX        65536 /* size of the output buffer in bytes */
#define HEAD_MAX       1024  /* the encoding must be declared within this many bytes */

/* ---- Encodings --------------------------------------------------------------------------- */

enum charset_kind {
    CHARSET_UTF8 = 0,
    CHARSET_UTF16LE,
    CHARSET_UTF16BE,
    CHARSET_TABLE, /* single-byte encoding: ASCII and 128 more characters */
};

struct charset {
    enum charset_kind kind;
    char name[64];
    uint16_t high[128]; /* CHARSET_TABLE: code points of bytes from 0x80; 0: unassigned */
};

extern const struct charset charset_utf8;

#define CHARSET_INVALID (-1)
/* Decodes one character. Returns its length in bytes, 0 if it is incomplete, or CHARSET_INVALID. */
int charset_decode(const struct charset *charset, const uint8_t *at, size_t left, uint32_t *c);
/* Encodes one character. Returns its length in bytes, or 0 if the encoding lacks it. */
int charset_encode(const struct charset *charset, uint32_t c, uint8_t out[4]);
/* Looks up an encoding by its XML name. Returns false if it can't be preserved byte for byte. */
bool charset_find(const char *name, struct charset *out);
/* Returns the number of line feeds in `len` bytes of encoded text. */
int64_t charset_count_newlines(const struct charset *charset, const uint8_t *at, size_t len);

/* Converts a character to upper case, for case-insensitive comparison. */
uint32_t fold_case(uint32_t c);

static inline bool is_blank(uint32_t c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* ---- Prefixes ---------------------------------------------------------------------------- */

enum value_kind { /* determines how replacement text is escaped */
    VALUE_XML = 0,
    VALUE_CDATA,
    VALUE_JSON,
};

struct rule {
    uint32_t from[RULE_CHARS_MAX]; /* path prefix to replace: case-folded, '/' as separator */
    int n;
    bool exact;     /* Linux path: `from` is case-sensitive and not folded */
    char *to;       /* replacement prefix in UTF-8; NULL: leave the match unchanged */
    uint32_t slash; /* '/' or '\\' to use after the replaced prefix; 0: keep the original */
};

struct unit { /* one character of a value, with its original bytes */
    uint32_t c;
    uint8_t len;
    uint8_t raw[RAW_MAX];
};

struct prefix {
    enum value_kind kind;
    uint32_t before;    /* character that precedes `queue`; 0 at the start of a value */
    uint32_t rest;      /* separator for the rest of a rewritten path; 0: unchanged */
    struct unit *queue; /* characters that may still be part of a match */
    int size, head, tail;
    bool matching;
    int at;                   /* number of queued characters compared with the prefixes so far */
    uint32_t alive;           /* bit mask of the path prefixes that still match */
    int best, best_len;       /* index (-1: none) and length of the longest matching prefix */
    uint8_t interesting[256]; /* true for each byte that may start a path prefix */
};

void prefix_init(struct rewrite *rewrite);
void prefix_fini(struct rewrite *rewrite);
void prefix_begin_value(struct rewrite *rewrite, enum value_kind kind);
bool prefix_feed_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len);
bool prefix_end_value(struct rewrite *rewrite);
/* Fast path for ASCII-compatible encodings: copies bytes of an XML or JSON value to the output, up
 * to the first that may start a path prefix, is not ASCII, or has a BYTE_ flag in `stop`. Returns
 * the position reached, or NULL on a write error. */
const uint8_t *prefix_copy_plain(
    struct rewrite *rewrite, const uint8_t *at, const uint8_t *end, uint8_t stop);
#define BYTE_XML   1  /* byte class: special in XML ('<', '&', ']', control characters) */
#define BYTE_QUOTE 2  /* single or double quote */
#define BYTE_JSON  4  /* byte class: special in JSON ('"', '\\', control characters) */
#define BYTE_END   8  /* character that ends a path */
#define BYTE_SLASH 16 /* slash or backslash */
#define BYTE_HIGH  32 /* not ASCII */
#define BYTE_NAME  64 /* character of an XML name */
extern const uint8_t byte_kinds[256];
/* Returns true if a path that starts with `first` may follow the character `before`. */
bool prefix_can_start(uint32_t before, uint32_t first);

/* ---- Detection of paths that are not replaced -------------------------------------------- */

struct drive {                 /* the absolute Windows or Linux path being read */
    rewrite_drive_fn *on_path; /* NULL if paths are not reported */
    void *arg;
    bool linux_paths;
    int64_t n; /* characters read so far */
    char path[REWRITE_DRIVE_MAX];
    size_t len;
};

/* Passes an unreplaced character to the detector of absolute paths. `before` is the previous
 * character, or 0 at a value's start. */
void drive_feed_char(struct rewrite *rewrite, uint32_t before, uint32_t c);
void drive_report_path(struct rewrite *rewrite); /* reports the path read so far */
void drive_discard_path(struct rewrite *rewrite);

/* ---- XML --------------------------------------------------------------------------------- */

/* Callbacks that report XML elements. Offsets are in bytes of the input. */
struct xml_watch {
    /* Called for a start tag. `name` includes its prefix, and `content` is the offset after the
     * tag. `slash` is the offset of the '/' of an empty element, else -1. */
    void (*open)(void *arg, const char *name, int64_t content, int64_t slash);
    /* Called for an end tag at offset `at`, and for an empty element with -1. */
    void (*close)(void *arg, int64_t at);
    void (*other)(void *arg); /* called for a comment, CDATA or processing instruction */
    void *arg;
};

struct xml {
    int state, back; /* parser state; state to resume after an "&…;" reference */
    int depth, dashes, brackets, word;
    uint32_t quote;
    bool rooted, declared;
    uint64_t name; /* hash of the name being read */
    uint64_t open[DEPTH_MAX];
    int n_attributes;
    uint64_t attribute[ATTRIBUTES_MAX];
    char reference[16];
    int n_reference;
    struct unit held; /* original bytes of the XML "&…;" reference being read */
    char target[4];   /* first characters of a processing instruction's target */
    int n_target;
    const struct xml_watch *watch;
    char tag[256]; /* current XML element's name; kept only for the callbacks in `watch` */
    int n_tag;
    int64_t tag_at, slash_at;
};

bool xml_parse_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len);
/* Fast path: copies input that needs no parsing to the output. Returns the position reached, or
 * NULL on a write error. */
const uint8_t *xml_copy_plain(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end);
bool xml_check_complete(struct rewrite *rewrite);
/* Returns the character of the reference "&name;", or 0 if the reference is invalid. */
uint32_t xml_decode_reference(const char *name);

/* ---- JSON -------------------------------------------------------------------------------- */

struct json {
    int state, depth, digits;
    const char *literal;
    bool key, object[DEPTH_MAX];
    uint32_t code;
    struct unit held; /* original bytes of the JSON backslash escape being read */
};

bool json_parse_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len);
const uint8_t *json_copy_plain(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end);
bool json_check_complete(struct rewrite *rewrite);

/* ---- Rewriter state ---------------------------------------------------------------------- */

struct rewrite {
    int n_rules;
    struct rule *rule;
    enum rewrite_format format;
    rewrite_sink_fn *sink;
    void *arg;
    struct charset charset;
    bool decided;
    uint8_t head[HEAD_MAX];
    size_t n_head;
    uint8_t carry[4]; /* incomplete character at the end of the last chunk */
    size_t n_carry;
    int64_t line;               /* line number at the start of the current chunk */
    const uint8_t *piece, *now; /* current chunk (NULL: none) and read position */
    int64_t offset;             /* input offset of the current character */
    struct baton_error *error;  /* error output of the current API call */
    enum baton_err failed;
    struct prefix prefix;
    struct drive drive;
    struct xml xml;
    struct json json;
    EVP_MD_CTX *sha_in, *sha_out;
    struct rewrite_count count;
    size_t n_out;
    uint8_t out[OUT_MAX];
};

/* Detects encoding and format from the first bytes. Returns false on error, or with `*more` set if
 * more input is needed. */
bool head_detect_format(struct rewrite *rewrite, bool ended, bool *more);

/* Sets the error, prefixed with the line number. Returns false, for `return rewrite_set_error(…)`.
 */
bool rewrite_set_error(struct rewrite *rewrite, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool rewrite_write_raw(struct rewrite *rewrite, const uint8_t *bytes, size_t len);
/* Writes `text` in the file's encoding, escaped for the XML or JSON context that `kind` names. */
bool rewrite_write_escaped(struct rewrite *rewrite, const char *text, enum value_kind kind);
/* Returns true if `text` is valid UTF-8 without control characters. */
bool rewrite_is_printable(const char *text);
/* Decodes one character of valid UTF-8, and advances `*at`. */
uint32_t rewrite_decode_utf8(const char **at);
/* Formats a character for an error message, e.g. "'x'" or "U+1F600". */
const char *rewrite_format_char(uint32_t c, char text[16]);

#endif
