#include "document.h"

#include <iconv.h>
#include <jansson.h>
#include <libxml/parserInternals.h>
#include <stdlib.h>
#include <string.h>

#define BOM    "\xEF\xBB\xBF"
#define BLANKS " \t\r\n"

static const struct {
    wchar_t c;
    const char *name;
} entities[] = {{'&', "&amp;"},  {'<', "&lt;"},    {'>', "&gt;"},
                {'"', "&quot;"}, {'\'', "&apos;"}, {0}};

static bool skip(const char **at, const char *word)
{
    bool is_there = strncmp(*at, word, strlen(word)) == 0;

    *at += is_there ? strlen(word) : 0;
    return is_there;
}

/* ---- Encodings --------------------------------------------------------------------------- */

/* Converts to a new buffer that ends with a NUL. After an error it has the text up to there. */
static bool convert(
    const char *to, const char *from, const char *in, size_t len, char **out, size_t *out_len)
{
    iconv_t converter = iconv_open(to, from);
    size_t room = 3 * len;
    char *source = (char *)in, *end = *out = calloc(room + 1, 1);
    bool ok = (intptr_t)converter != -1;

    if (ok) {
        ok = iconv(converter, &source, &len, &end, &room) == 0;
        iconv_close(converter);
    }
    *out_len = (size_t)(end - *out);
    return ok;
}

/* Returns true if the conversion of `text` gives exactly these bytes. */
static bool converts_to(
    const char *to, const char *from, const char *text, const char *bytes, size_t len)
{
    char *converted;
    size_t size;
    bool is_same = convert(to, from, text, strlen(text), &converted, &size) && size == len &&
                   memcmp(converted, bytes, len) == 0;

    free(converted);
    return is_same;
}

bool document_is_printable(const char *text)
{
    for (const char *c = text; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ') {
            return false;
        }
    }
    return converts_to("UTF-8", "UTF-8", text, text, strlen(text));
}

/* Takes the encoding from the byte order mark, or else from the XML declaration. Returns false if
 * the declaration names one that is unknown, or not compatible with its own ASCII. */
static bool detect_encoding(struct document *document, const char *bytes, size_t len)
{
    static const char ascii[] = "<\\+~";
    char head[256];
    const char *declared;

    snprintf(head, sizeof head, "%.*s", (int)len, bytes);
    head[strcspn(head, ">")] = '\0';
    declared = strstr(head, "encoding");
    strcpy(document->encoding, "UTF-8");
    if (strncmp(head, "\xFF\xFE", 2) == 0) {
        strcpy(document->encoding, "UTF-16LE");
    } else if (strncmp(head, "\xFE\xFF", 2) == 0) {
        strcpy(document->encoding, "UTF-16BE");
    } else if (strncmp(head, "<?xml", 5) == 0 && declared != NULL) {
        sscanf(declared, "encoding = %*[\"']%63[^\"'/]", document->encoding);
        return converts_to("UTF-8", document->encoding, ascii, ascii, strlen(ascii));
    }
    return true;
}

int document_find_line(const struct document *document, const char *at)
{
    int line = 1;

    for (const char *c = document->text; c < at; c++) {
        line += *c == '\n';
    }
    return line;
}

static enum baton_err decode(
    struct document *document, const char *bytes, size_t len, struct baton_error *error)
{
    const char *encoding = document->encoding;
    size_t size;
    bool is_decoded;

    if (!detect_encoding(document, bytes, len)) {
        return baton_fail(
            error, BATON_INVALID,
            "line 1: the file declares the encoding %s, but uses another, or it can't be kept",
            encoding);
    }
    is_decoded = convert("UTF-8", encoding, bytes, len, &document->text, &size);
    if (strlen(document->text) < size) {
        return baton_fail(
            error, BATON_INVALID,
            "line %d: a zero byte; the file is binary, or UTF-16 without a byte order mark",
            document_find_line(document, strchr(document->text, '\0')));
    }
    if (!is_decoded || !converts_to(encoding, "UTF-8", document->text, bytes, len)) {
        return baton_fail(
            error, BATON_INVALID, "line %d: a byte is not in the file's encoding, %s",
            document_find_line(document, document->text + size), encoding);
    }
    return BATON_OK;
}

/* ---- Validation -------------------------------------------------------------------------- */

static void on_xml_error(void *arg, xmlErrorPtr found)
{
    struct baton_error *error = ((xmlParserCtxt *)arg)->_private;
    const char *message = found->message != NULL ? found->message : "";

    if (found->level == XML_ERR_FATAL && error->code == BATON_OK) {
        baton_set_error(
            error, BATON_INVALID, "line %d: not well-formed: %.*s", found->line,
            (int)strcspn(message, "\n"), message);
    }
}

static void on_doctype(void *arg, const xmlChar *name, const xmlChar *id, const xmlChar *url)
{
    xmlParserCtxt *parser = arg;

    (void)name, (void)id, (void)url;
    baton_set_error(
        parser->_private, BATON_INVALID, "line %d: the file has a DOCTYPE, which is refused",
        parser->input->line);
    xmlStopParser(parser);
}

static enum baton_err check_xml(const char *text, struct baton_error *error)
{
    xmlParserCtxt *parser = xmlNewParserCtxt();

    *error = (struct baton_error){0};
    *parser->sax = (xmlSAXHandler){
        .initialized = XML_SAX2_MAGIC, .serror = on_xml_error, .internalSubset = on_doctype};
    parser->_private = error;
    xmlCtxtReadMemory(/* These handlers build no tree. */
                      parser, text, (int)strlen(text), NULL, "UTF-8",
                      XML_PARSE_NONET | XML_PARSE_IGNORE_ENC);
    if (error->code == BATON_OK && !parser->wellFormed) {
        baton_set_error(error, BATON_INVALID, "line 1: not well-formed");
    }
    xmlFreeParserCtxt(parser);
    return error->code;
}

static enum baton_err check_json(const char *text, struct baton_error *error)
{
    json_error_t failure;
    json_t *value =
        json_loads(text, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, &failure);

    if (value == NULL) { /* Jansson's message quotes the file, which may have passwords. */
        return baton_fail(
            error, BATON_INVALID, "line %d: not valid JSON: %s at column %d", failure.line,
            json_error_code(&failure) == json_error_premature_end_of_input ? "the file ends"
                                                                           : "syntax error",
            failure.column);
    }
    json_decref(value);
    return BATON_OK;
}

static enum baton_err validate(const struct document *document, struct baton_error *error)
{
    const char *body = document->text;

    skip(&body, BOM);
    return document->is_xml ? check_xml(body, error) : check_json(body, error);
}

enum baton_err document_read(
    struct document *document, const char *bytes, size_t len, enum rewrite_format format,
    struct baton_error *error)
{
    const char *first;

    *document = (struct document){0};
    if (decode(document, bytes, len, error) != BATON_OK) {
        return error->code;
    }
    first = document->text;
    skip(&first, BOM);
    first += strspn(first, BLANKS);
    if (*first == '\0') {
        return baton_fail(error, BATON_INVALID, "line 1: the file is empty");
    }
    document->is_xml = format == REWRITE_AUTO ? *first == '<' : format == REWRITE_XML;
    return validate(document, error);
}

enum baton_err document_write(
    const struct document *document, char **bytes, size_t *len, struct baton_error *error)
{
    const char *text = document->text;

    if (!convert(document->encoding, "UTF-8", text, strlen(text), bytes, len)) {
        free(*bytes);
        *bytes = NULL;
        return baton_fail(
            error, BATON_INVALID, "the new value can't be written in the file's encoding, %s",
            document->encoding);
    }
    return BATON_OK;
}

/* ---- Tokens ------------------------------------------------------------------------------ */

/* Returns the text up to `end` as a token, and moves behind `end`. */
static struct token read_until(const char **at, const char *end, enum token_kind kind)
{
    struct token token = {kind, *at, strstr(*at, end)};

    *at = token.end + strlen(end);
    return token;
}

static struct token read_tag(const char **at)
{
    struct token tag = {(*at)[1] == '/' ? TOKEN_END_TAG : TOKEN_TAG, *at, strpbrk(*at, "\"'>")};

    while (*tag.end != '>') {
        tag.end = strpbrk(strchr(tag.end + 1, *tag.end) + 1, "\"'>");
    }
    *at = ++tag.end;
    return tag;
}

static struct token read_xml_token(const char **at)
{
    const char *begin = *at;

    if (skip(at, "<!--")) {
        return read_until(at, "-->", TOKEN_COMMENT);
    }
    if (skip(at, "<?")) {
        return read_until(at, "?>", TOKEN_COMMENT);
    }
    if (skip(at, "<![CDATA[")) {
        return read_until(at, "]]>", TOKEN_CDATA);
    }
    if (**at == '<') {
        return read_tag(at);
    }
    *at = strchrnul(begin, '<');
    return (struct token){TOKEN_TEXT, begin, *at};
}

static struct token read_json_string(const char **at)
{
    struct token string = {TOKEN_STRING, *at + 1, *at + 1};

    while (*string.end != '"') {
        string.end += *string.end == '\\' ? 2 : 1;
    }
    *at = string.end + 1;
    return string;
}

bool token_next(const struct document *document, const char **at, struct token *token)
{
    if (!document->is_xml) {
        *at = strchrnul(*at, '"');
    }
    if (**at == '\0') {
        return false;
    }
    *token = document->is_xml ? read_xml_token(at) : read_json_string(at);
    return true;
}

bool token_next_attribute(const struct token *tag, const char **at, struct token *value)
{
    *at = strpbrk(*at, "\"'>");
    if (*at + 1 == tag->end) {
        return false;
    }
    *value = read_until(at, *(*at)++ == '"' ? "\"" : "'", TOKEN_TEXT);
    return true;
}

static wchar_t read_reference(const char **at)
{
    char *end;
    long c;
    int base;

    for (int i = 0; entities[i].c != 0; i++) {
        if (skip(at, entities[i].name)) {
            return entities[i].c;
        }
    }
    skip(at, "&#");
    base = skip(at, "x") ? 16 : 10;
    c = strtol(*at, &end, base);
    *at = end + 1;
    return (wchar_t)c;
}

/* Jansson has checked that surrogates come in pairs. */
static wchar_t read_json_escape(const char **at)
{
    static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    char digits[5] = "";
    wchar_t c;

    if (!skip(at, "\\u")) {
        *at += 2;
        return (wchar_t)meanings[strchr(letters, (*at)[-1]) - letters];
    }
    memcpy(digits, *at, 4);
    *at += 4;
    c = (wchar_t)strtol(digits, NULL, 16);
    if (c >= 0xD800 && c < 0xDC00) {
        return 0x10000 + ((c - 0xD800) << 10) + (read_json_escape(at) - 0xDC00);
    }
    return c;
}

wchar_t token_read_char(enum token_kind kind, const char **at)
{
    int len = 4;
    wchar_t c;

    if (kind == TOKEN_TEXT && **at == '&') {
        return read_reference(at);
    }
    if (kind == TOKEN_STRING && **at == '\\') {
        return read_json_escape(at);
    }
    c = xmlGetUTF8Char((const xmlChar *)*at, &len);
    *at += len;
    return c;
}

void token_write_char(enum token_kind kind, wchar_t c, FILE *out)
{
    xmlChar bytes[4];
    int len = xmlCopyCharMultiByte(bytes, c);

    for (int i = 0; kind == TOKEN_TEXT && entities[i].c != 0; i++) {
        if (entities[i].c == c) {
            fputs(entities[i].name, out);
            return;
        }
    }
    if (kind == TOKEN_STRING && (c == '\\' || c == '"')) {
        fputc('\\', out);
    }
    fwrite(bytes, 1, (size_t)len, out);
}
