/* Declarations shared by xml.c, which parses markup, and xml_text.c, which parses values. */
#ifndef BATON_MIGRATE_REWRITE_XML_INTERNAL_H
#define BATON_MIGRATE_REWRITE_XML_INTERNAL_H

#include "internal.h"

enum xml_state {
    IN_TEXT = 0,
    AFTER_LESS,
    IN_DECLARATION, /* after "<!" */
    IN_COMMENT,
    IN_TARGET, /* after "<?" */
    IN_INSTRUCTION,
    IN_CDATA,
    IN_NAME,
    IN_TAG, /* in a start tag, after white space */
    IN_ATTRIBUTE,
    AFTER_ATTRIBUTE,
    WANT_QUOTE,
    IN_VALUE,
    AFTER_VALUE,
    AFTER_SLASH,
    IN_END_NAME,
    AFTER_END_NAME,
    IN_REFERENCE,
};

/* Element and attribute names are compared by their FNV-1a hash. */
#define XML_NAME_START UINT64_C(0xcbf29ce484222325)
#define XML_NAME_PRIME UINT64_C(0x100000001b3)

bool xml_allows_char(uint32_t c);
/* Sets a "not well-formed" error that names the character and its context. Returns false. */
bool xml_fail_unexpected(struct rewrite *rewrite, uint32_t c, const char *where);

/* These functions each parse one character of XML, in the parser state that their name
 * indicates. */
bool xml_parse_text(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len);
bool xml_parse_value(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len);
bool xml_parse_cdata(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len);
bool xml_parse_reference(struct rewrite *rewrite, uint32_t c, const uint8_t *raw, size_t len);

#endif
