/* Parses XML values: text, CDATA, attribute values, and the references in them. */
#include "xml_internal.h"

#include <stdio.h>
#include <string.h>

/* Returns true if XML allows the character (XML 1.0, section 2.2). */
bool xml_allows_char(uint32_t c)
{
    return c >= 0x20 ? c != 0xFFFE && c != 0xFFFF && !(c >= 0xD800 && c < 0xE000) && c <= 0x10FFFF
                     : is_blank(c) && c != 0;
}

bool xml_fail_unexpected(struct rewrite *rewrite, uint32_t c, const char *where)
{
    char name[16];

    return rewrite_set_error(
        rewrite, "not well-formed: %s %s", rewrite_format_char(c, name), where);
}

/* Parses a character of CDATA. "]]" is buffered, because it may start the terminator "]]>". */
bool xml_parse_cdata(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    struct xml *xml = &rewrite->xml;
    struct unit *held = &xml->held;
    size_t one = xml->brackets > 0 ? held->len / (size_t)xml->brackets : 0;

    if (c == '>' && xml->brackets == 2) {
        xml->state = IN_TEXT;
        xml->brackets = 0;
        if (!prefix_end_value(rewrite) || !rewrite_write_raw(rewrite, held->raw, held->len)) {
            return false;
        }
        prefix_begin_value(rewrite, VALUE_XML);
        return rewrite_write_raw(rewrite, raw, len);
    }
    while (xml->brackets > (c == ']')) { /* in "]]]", the first bracket is text */
        if (!prefix_feed_char(rewrite, ']', held->raw, one)) {
            return false;
        }
        xml->brackets--;
    }
    if (c != ']') {
        held->len = 0;
        return prefix_feed_char(rewrite, c, raw, len);
    }
    held->len = (uint8_t)(one * (size_t)xml->brackets);
    memcpy(held->raw + held->len, raw, len);
    held->len = (uint8_t)(held->len + len);
    xml->brackets++;
    return true;
}

static bool begin_reference(struct rewrite *rewrite, const uint8_t *raw, size_t len)
{
    struct xml *xml = &rewrite->xml;

    xml->back = xml->state;
    xml->state = IN_REFERENCE;
    xml->n_reference = 0;
    memcpy(xml->held.raw, raw, len);
    xml->held.len = (uint8_t)len;
    return true;
}

bool xml_parse_text(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    struct xml *xml = &rewrite->xml;

    if (c == '<') {
        xml->state = AFTER_LESS;
        xml->tag_at = rewrite->offset;
        return prefix_end_value(rewrite) && rewrite_write_raw(rewrite, raw, len);
    }
    if (xml->depth == 0) {
        return is_blank(c)
                   ? rewrite_write_raw(rewrite, raw, len)
                   : xml_fail_unexpected(rewrite, c, "is not allowed outside the XML root element");
    }
    if (c == '&') {
        xml->brackets = 0;
        return begin_reference(rewrite, raw, len);
    }
    if (c == '>' && xml->brackets >= 2) {
        return rewrite_set_error(rewrite, "not well-formed: \"]]>\" in text");
    }
    xml->brackets = c == ']' ? xml->brackets + 1 : 0;
    return prefix_feed_char(rewrite, c, raw, len);
}

bool xml_parse_value(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    struct xml *xml = &rewrite->xml;

    if (c == xml->quote) {
        xml->state = AFTER_VALUE;
        return prefix_end_value(rewrite) && rewrite_write_raw(rewrite, raw, len);
    }
    if (c == '<') {
        return xml_fail_unexpected(rewrite, c, "in an attribute");
    }
    return c == '&' ? begin_reference(rewrite, raw, len) : prefix_feed_char(rewrite, c, raw, len);
}

uint32_t xml_decode_reference(const char *name)
{
    static const struct {
        const char *name;
        uint32_t c;
    } five[] = {{"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};
    bool hex = name[0] == '#' && name[1] == 'x';
    uint32_t c = 0;
    size_t i;

    for (i = 0; i < sizeof five / sizeof five[0]; i++) {
        if (strcmp(five[i].name, name) == 0) {
            return five[i].c;
        }
    }
    if (name[0] != '#') {
        return 0;
    }
    for (name += hex ? 2 : 1; *name != '\0' && c <= 0x10FFFF; name++) {
        char letter = (char)(*name | 0x20);

        if (*name >= '0' && *name <= '9') {
            c = c * (hex ? 16 : 10) + (uint32_t)(*name - '0');
        } else if (hex && letter >= 'a' && letter <= 'f') {
            c = c * 16 + (uint32_t)(letter - 'a' + 10);
        } else {
            return 0;
        }
    }
    return xml_allows_char(c) ? c : 0;
}

bool xml_parse_reference(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len)
{
    struct xml *xml = &rewrite->xml;
    uint32_t decoded;

    memcpy(xml->held.raw + xml->held.len, raw, len);
    xml->held.len = (uint8_t)(xml->held.len + len);
    if (c != ';') {
        if (c <= 0x20 || c >= 0x7F || xml->n_reference + 1 == (int)sizeof xml->reference) {
            return rewrite_set_error(rewrite, "not well-formed: a \"&\" that begins no reference");
        }
        xml->reference[xml->n_reference++] = (char)c;
        return true;
    }
    xml->reference[xml->n_reference] = '\0';
    decoded = xml_decode_reference(xml->reference);
    if (decoded == 0) {
        return rewrite_set_error(rewrite, "&%s; is not a known entity", xml->reference);
    }
    xml->state = xml->back;
    return prefix_feed_char(rewrite, decoded, xml->held.raw, xml->held.len);
}

/* Fast path: copies the ASCII characters of a name to the output, and updates the name's hash. */
static const uint8_t *copy_name(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end)
{
    const uint8_t *from = at;
    uint64_t name = rewrite->xml.name;

    while (at < end && (byte_kinds[*at] & BYTE_NAME) != 0) {
        name = (name ^ *at++) * XML_NAME_PRIME;
    }
    rewrite->xml.name = name;
    return at == from || rewrite_write_raw(rewrite, from, (size_t)(at - from)) ? at : NULL;
}

const uint8_t *xml_copy_plain(struct rewrite *rewrite, const uint8_t *at, const uint8_t *end)
{
    const struct xml *xml = &rewrite->xml;

    switch (xml->state) {
    case IN_TEXT:
        return xml->depth > 0 && xml->brackets == 0 ? prefix_copy_plain(rewrite, at, end, BYTE_XML)
                                                    : at;
    case IN_VALUE:
        return prefix_copy_plain(rewrite, at, end, BYTE_XML | BYTE_QUOTE);
    case IN_NAME:
    case IN_ATTRIBUTE:
        return xml->watch == NULL ? copy_name(rewrite, at, end) : at;
    case IN_END_NAME:
        return xml->watch == NULL && xml->n_tag >= 0 ? copy_name(rewrite, at, end) : at;
    default:
        return at;
    }
}
