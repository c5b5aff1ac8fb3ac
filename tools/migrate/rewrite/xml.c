/* Streaming parser for XML 1.0. Checks well-formedness, and passes text, CDATA and attribute values
 * to prefix.c. A DOCTYPE is rejected, so only the five predefined entities exist. */
#include "xml_internal.h"

#include <string.h>

/* ---- Characters -------------------------------------------------------------------------- */

/* Tests for NameStartChar (XML 1.0, section 2.3), but accepts more non-ASCII characters. */
static bool is_name_start(uint32_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == ':' ||
           (c >= 0xC0 && c != 0xD7 && c != 0xF7);
}

static bool is_name_char(uint32_t c)
{
    return is_name_start(c) || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == 0xB7;
}

/* ---- Names ------------------------------------------------------------------------------- */

static void append_name_char(struct xml *xml, uint32_t c)
{
    uint8_t bytes[4];
    int len;

    xml->name = (xml->name ^ c) * XML_NAME_PRIME;
    if (xml->watch != NULL) {
        len = charset_encode(&charset_utf8, c, bytes);
        if (xml->n_tag + len < (int)sizeof xml->tag) {
            memcpy(xml->tag + xml->n_tag, bytes, (size_t)len);
            xml->n_tag += len;
        }
        xml->tag[xml->n_tag] = '\0';
    }
}

static void begin_element_name(struct xml *xml, uint32_t c)
{
    xml->name = XML_NAME_START;
    xml->n_tag = 0;
    append_name_char(xml, c);
}

/* ---- Elements ---------------------------------------------------------------------------- */

static bool finish_start_tag(struct rewrite *rewrite, bool empty, size_t len)
{
    struct xml *xml = &rewrite->xml;

    if (xml->watch != NULL) {
        xml->watch->open(
            xml->watch->arg, xml->tag, rewrite->offset + (int64_t)len, empty ? xml->slash_at : -1);
    }
    xml->state = IN_TEXT;
    if (empty) {
        if (xml->watch != NULL) {
            xml->watch->close(xml->watch->arg, -1);
        }
        xml->depth--;
    }
    xml->brackets = 0;
    prefix_begin_value(rewrite, VALUE_XML);
    return true;
}

/* Pushes an element on the stack once the name in its start tag is complete. */
static bool push_element(struct rewrite *rewrite)
{
    struct xml *xml = &rewrite->xml;

    if (xml->depth == DEPTH_MAX) {
        return rewrite_set_error(rewrite, "more than %d nested elements", DEPTH_MAX);
    }
    if (xml->watch != NULL && xml->n_tag + 4 >= (int)sizeof xml->tag) { /* name may be truncated */
        return rewrite_set_error(rewrite, "an element with a name of more than 250 bytes");
    }
    xml->open[xml->depth++] = xml->name;
    xml->rooted = true;
    xml->n_attributes = 0;
    return true;
}

static bool finish_end_tag(struct rewrite *rewrite)
{
    struct xml *xml = &rewrite->xml;

    if (xml->depth == 0 || xml->open[xml->depth - 1] != xml->name) {
        return rewrite_set_error(
            rewrite, "not well-formed: an end tag that does not match its element");
    }
    xml->depth--;
    if (xml->watch != NULL) {
        xml->watch->close(xml->watch->arg, xml->tag_at);
    }
    xml->state = IN_TEXT;
    xml->brackets = 0;
    prefix_begin_value(rewrite, VALUE_XML);
    return true;
}

static bool finish_attribute_name(struct rewrite *rewrite)
{
    struct xml *xml = &rewrite->xml;
    int i;

    for (i = 0; i < xml->n_attributes; i++) {
        if (xml->attribute[i] == xml->name) {
            return rewrite_set_error(rewrite, "not well-formed: duplicate attribute");
        }
    }
    if (xml->n_attributes == ATTRIBUTES_MAX) {
        return rewrite_set_error(
            rewrite, "an element with more than %d attributes", ATTRIBUTES_MAX);
    }
    xml->attribute[xml->n_attributes++] = xml->name;
    return true;
}

/* ---- Tags -------------------------------------------------------------------------------- */

static bool parse_start_tag(struct rewrite *rewrite, uint32_t c, size_t len)
{
    struct xml *xml = &rewrite->xml;

    if (is_blank(c)) {
        xml->state = IN_TAG;
        return true;
    }
    if (c == '/') {
        xml->state = AFTER_SLASH;
        xml->slash_at = rewrite->offset;
        return true;
    }
    if (c == '>') {
        return finish_start_tag(rewrite, false, len);
    }
    if (xml->state != IN_TAG || !is_name_start(c)) {
        return xml_fail_unexpected(rewrite, c, "in a tag");
    }
    xml->state = IN_ATTRIBUTE;
    xml->name = (XML_NAME_START ^ c) * XML_NAME_PRIME;
    return true;
}

static bool parse_element_name(struct rewrite *rewrite, uint32_t c, size_t len)
{
    struct xml *xml = &rewrite->xml;

    if (is_name_char(c)) {
        append_name_char(xml, c);
        return true;
    }
    if (!push_element(rewrite)) {
        return false;
    }
    xml->state = AFTER_VALUE; /* next: white space, "/>" or ">" */
    return parse_start_tag(rewrite, c, len);
}

static bool parse_attribute_name(struct rewrite *rewrite, uint32_t c)
{
    struct xml *xml = &rewrite->xml;

    if (xml->state == IN_ATTRIBUTE && is_name_char(c)) {
        xml->name = (xml->name ^ c) * XML_NAME_PRIME;
        return true;
    }
    if (xml->state == IN_ATTRIBUTE && !finish_attribute_name(rewrite)) {
        return false;
    }
    xml->state = c == '=' ? WANT_QUOTE : AFTER_ATTRIBUTE;
    return c == '=' || is_blank(c) ||
           xml_fail_unexpected(rewrite, c, "is unexpected after an XML attribute name");
}

static bool parse_opening_quote(struct rewrite *rewrite, uint32_t c)
{
    if (is_blank(c)) {
        return true;
    }
    if (c != '"' && c != '\'') {
        return xml_fail_unexpected(
            rewrite, c, "found where an XML attribute's opening quote is expected");
    }
    rewrite->xml.quote = c;
    rewrite->xml.state = IN_VALUE;
    prefix_begin_value(rewrite, VALUE_XML);
    return true;
}

static bool parse_end_tag(struct rewrite *rewrite, uint32_t c)
{
    struct xml *xml = &rewrite->xml;

    if (xml->state == IN_END_NAME && xml->n_tag < 0 && is_name_start(c)) {
        begin_element_name(xml, c);
        return true;
    }
    if (xml->state == IN_END_NAME && xml->n_tag >= 0 && is_name_char(c)) {
        append_name_char(xml, c);
        return true;
    }
    if (xml->n_tag >= 0 && is_blank(c)) {
        xml->state = AFTER_END_NAME;
        return true;
    }
    return c == '>' && xml->n_tag >= 0 ? finish_end_tag(rewrite)
                                       : xml_fail_unexpected(rewrite, c, "in an end tag");
}

/* ---- Markup that follows "<" ------------------------------------------------------------- */

static bool parse_markup_start(struct rewrite *rewrite, uint32_t c)
{
    struct xml *xml = &rewrite->xml;

    if (c == '!') {
        xml->state = IN_DECLARATION;
        xml->word = 0;
        return true;
    }
    if (c == '?') {
        xml->state = IN_TARGET;
        xml->n_target = 0;
        return true;
    }
    if (c == '/') {
        xml->state = IN_END_NAME;
        xml->n_tag = -1; /* the end tag's name has not begun yet */
        return true;
    }
    if (!is_name_start(c)) {
        return xml_fail_unexpected(rewrite, c, "after \"<\"");
    }
    if (xml->depth == 0 && xml->rooted) {
        return rewrite_set_error(rewrite, "not well-formed: a second root element");
    }
    xml->state = IN_NAME;
    begin_element_name(xml, c);
    return true;
}

static void notify_markup(struct xml *xml)
{
    if (xml->watch != NULL) {
        xml->watch->other(xml->watch->arg);
    }
}

/* Parses the text after "<!", which must begin a comment or a CDATA section. */
static bool parse_declaration_start(struct rewrite *rewrite, uint32_t c)
{
    static const char *const words[] = {"--", "[CDATA["};
    struct xml *xml = &rewrite->xml;
    const char *word;

    if (xml->word == 0 && c == 'D') {
        return rewrite_set_error(
            rewrite,
            "the file has a DOCTYPE, which is refused because it could define arbitrary entities");
    }
    if (xml->word == 0) {
        xml->word = c == '[' ? 100 : 0; /* 100 + n: n characters of "[CDATA[" were read */
    }
    word = words[xml->word >= 100] + xml->word % 100;
    if (c != (uint32_t)*word || (xml->word >= 100 && xml->depth == 0)) {
        return xml_fail_unexpected(rewrite, c, "after \"<!\"");
    }
    xml->word++;
    if (word[1] == '\0') {
        notify_markup(xml);
        xml->state = xml->word >= 100 ? IN_CDATA : IN_COMMENT;
        xml->dashes = xml->brackets = 0;
        prefix_begin_value(rewrite, VALUE_CDATA);
    }
    return true;
}

static bool parse_comment(struct rewrite *rewrite, uint32_t c)
{
    struct xml *xml = &rewrite->xml;

    if (xml->dashes == 2) {
        xml->state = IN_TEXT;
        xml->brackets = 0;
        prefix_begin_value(rewrite, VALUE_XML);
        return c == '>' || xml_fail_unexpected(rewrite, c, "after \"--\" in a comment");
    }
    xml->dashes = c == '-' ? xml->dashes + 1 : 0;
    return true;
}

static bool parse_instruction_name(struct rewrite *rewrite, uint32_t c)
{
    struct xml *xml = &rewrite->xml;

    if (xml->n_target == 0 ? is_name_start(c) : is_name_char(c)) {
        if (xml->n_target < 4) {
            xml->target[xml->n_target++] = (char)(c < 0x80 ? c : 'X');
        }
        return true;
    }
    if (xml->n_target == 0 || (!is_blank(c) && c != '?')) {
        return xml_fail_unexpected(rewrite, c, "after \"<?\"");
    }
    if (xml->n_target == 3 && strncasecmp(xml->target, "xml", 3) == 0 && !xml->declared) {
        return rewrite_set_error(rewrite, "not well-formed: <?xml is not at the very start");
    }
    xml->declared = false; /* only the first processing instruction can be the declaration */
    if (xml->n_target != 3 || strncasecmp(xml->target, "xml", 3) != 0) {
        notify_markup(xml);
    }
    xml->state = IN_INSTRUCTION;
    xml->dashes = xml->word = c == '?'; /* after "<?name?", only '>' may follow */
    return true;
}

static bool parse_instruction(struct rewrite *rewrite, uint32_t c)
{
    struct xml *xml = &rewrite->xml;

    if (xml->word > 0 && c != '>') {
        return xml_fail_unexpected(rewrite, c, "after \"?\"");
    }
    xml->word = 0;
    if (c == '>' && xml->dashes > 0) {
        xml->state = IN_TEXT;
        xml->brackets = 0;
        prefix_begin_value(rewrite, VALUE_XML);
    }
    xml->dashes = c == '?';
    return true;
}

/* ---- Entry points ------------------------------------------------------------------------ */

static bool parse_markup(struct rewrite *rewrite, uint32_t c, size_t len)
{
    struct xml *xml = &rewrite->xml;

    switch (xml->state) {
    case AFTER_LESS:
        return parse_markup_start(rewrite, c);
    case IN_DECLARATION:
        return parse_declaration_start(rewrite, c);
    case IN_COMMENT:
        return parse_comment(rewrite, c);
    case IN_TARGET:
        return parse_instruction_name(rewrite, c);
    case IN_INSTRUCTION:
        return parse_instruction(rewrite, c);
    case IN_NAME:
        return parse_element_name(rewrite, c, len);
    case IN_TAG:
    case AFTER_VALUE:
        return parse_start_tag(rewrite, c, len);
    case IN_ATTRIBUTE:
    case AFTER_ATTRIBUTE:
        return parse_attribute_name(rewrite, c);
    case WANT_QUOTE:
        return parse_opening_quote(rewrite, c);
    case AFTER_SLASH:
        return c == '>' ? finish_start_tag(rewrite, true, len)
                        : xml_fail_unexpected(rewrite, c, "after \"/\"");
    default:
        return parse_end_tag(rewrite, c);
    }
}

bool xml_parse_char(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    if (!xml_allows_char(c)) {
        return rewrite_set_error(
            rewrite, "a character that XML does not allow: U+%04X", (unsigned)c);
    }
    switch (rewrite->xml.state) {
    case IN_TEXT:
        return xml_parse_text(rewrite, c, raw, len);
    case IN_VALUE:
        return xml_parse_value(rewrite, c, raw, len);
    case IN_CDATA:
        return xml_parse_cdata(rewrite, c, raw, len);
    case IN_REFERENCE:
        return xml_parse_reference(rewrite, c, raw, len);
    default:
        return parse_markup(rewrite, c, len) && rewrite_write_raw(rewrite, raw, len);
    }
}

bool xml_check_complete(struct rewrite *rewrite)
{
    const struct xml *xml = &rewrite->xml;

    if (xml->state != IN_TEXT || xml->depth > 0 || !xml->rooted) {
        return rewrite_set_error(
            rewrite, "%s", xml->rooted ? "unexpected end of file" : "the file has no root element");
    }
    return true;
}
