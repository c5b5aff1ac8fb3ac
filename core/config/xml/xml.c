#include "config/xml/xml.h"

#include "base/text.h"
#include "config/snapshot.h"
#include "system/input/text_file.h"

#include <libxml/parser.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* State for the parser's callbacks, stored in the parser context's `_private`. */
struct reading {
    const char *file;
    struct report *report;
    bool reported; /* an error was reported; follow-up errors are suppressed */
};

/* Rejects a DOCTYPE, and stops the parser before any of its declarations are processed. */
static void reject_doctype(
    void *arg, const xmlChar *name, const xmlChar *external_id, const xmlChar *system_id)
{
    xmlParserCtxt *parser = arg;
    struct reading *reading = parser->_private;

    (void)name;
    (void)external_id;
    (void)system_id;
    if (!reading->reported) {
        report_add_error(
            reading->report, BATON_INVALID, reading->file, xmlSAX2GetLineNumber(parser),
            "a DOCTYPE isn't allowed (it could pull in other files): remove it");
    }
    reading->reported = true;
    xmlStopParser(parser);
}

static const char *get_advice(int code)
{
    switch (code) {
    case XML_ERR_INVALID_CHAR:
    case XML_ERR_INVALID_ENCODING:
    case XML_ERR_UNSUPPORTED_ENCODING:
    case XML_ERR_UNKNOWN_ENCODING:
    case XML_I18N_CONV_FAILED:
        return "save the file as UTF-8, or name its encoding in the first line";
    case XML_ERR_DOCUMENT_EMPTY:
    case XML_ERR_DOCUMENT_END:
    case XML_ERR_TAG_NOT_FINISHED:
        return "is the file complete?";
    case XML_ERR_UNDECLARED_ENTITY:
    case XML_ERR_NAME_REQUIRED:
    case XML_ERR_ENTITYREF_SEMICOL_MISSING:
        return "write & as &amp; and < as &lt;";
    default:
        return "correct it; xmllint shows more";
    }
}

static void on_parse_error(void *arg, xmlErrorPtr found)
{
    xmlParserCtxt *parser = arg;
    struct reading *reading = parser->_private;
    size_t len = found->message != NULL ? strlen(found->message) : 0;

    if (reading->reported || found->level < XML_ERR_ERROR) {
        return;
    }
    reading->reported = true;
    while (len > 0 && strchr("\n !", found->message[len - 1]) != NULL) {
        len--;
    }
    report_add_error(
        reading->report, BATON_INVALID, reading->file, found->line, "not well-formed XML: %.*s; %s",
        (int)len, found->message, get_advice(found->code));
}

xmlDoc *xml_parse(const char *text, size_t len, const char *file, struct report *report)
{
    struct reading reading = {file, report, false};
    xmlParserCtxt *parser = xmlNewParserCtxt();
    xmlDoc *doc;

    parser->_private = &reading;
    parser->sax->serror = on_parse_error;
    parser->sax->internalSubset = reject_doctype;
    /* libxml2 reports encoding errors only to the global error handler, so set that too. */
    xmlSetStructuredErrorFunc(parser, on_parse_error);
    doc = xmlCtxtReadMemory(
        parser, text, (int)len, NULL, NULL, XML_PARSE_NONET | XML_PARSE_BIG_LINES);
    xmlSetStructuredErrorFunc(NULL, NULL);
    if (doc == NULL && !reading.reported) {
        report_add_error(report, BATON_INVALID, file, 0, "can't be read as XML");
    }
    if (reading.reported) {
        xmlFreeDoc(doc);
        doc = NULL;
    }
    xmlFreeParserCtxt(parser);
    return doc;
}

/* libxml2 decodes the file, as XML names its own encoding. */
xmlDoc *xml_parse_file(const char *file, struct report *report)
{
    struct text_file_options options = {.max = XML_SIZE_MAX, .form = TEXT_FILE_BYTES};
    struct text_file content;
    enum baton_err err = BATON_OK;
    xmlDoc *doc = NULL;

    snapshot_watch(report->snapshot, file);
    content.text = snapshot_find(report->snapshot, file, &content.len);
    if (content.text == NULL && snapshot_hides(report->snapshot, file)) {
        report_add_error(report, BATON_NOT_FOUND, file, 0, "is missing in the saved copy");
        return NULL;
    }
    if (content.text == NULL) {
        err = text_file_read(file, options, &content);
    }
    if (err != BATON_OK) {
        report_add_error(report, err, file, 0, "%s", content.why);
    } else if (content.len == 0) {
        report_add_error(
            report, BATON_INVALID, file, 0, "the file is empty; is it still being written?");
    } else {
        snapshot_add(report->snapshot, file, content.text, content.len);
        doc = xml_parse(content.text, content.len, file, report);
    }
    free(content.text);
    return doc;
}

char *xml_copy_attribute(const xmlNode *node, const char *name)
{
    xmlChar *value = xmlGetNoNsProp((xmlNode *)(uintptr_t)node, (const xmlChar *)name);
    char *copy = value != NULL ? strdup((char *)value) : NULL;

    xmlFree(value);
    return copy;
}

int xml_line(const xmlNode *node)
{
    return (int)xmlGetLineNo((xmlNode *)(uintptr_t)node);
}

bool xml_is_element(const xmlNode *node, const char *name)
{
    return node->type == XML_ELEMENT_NODE && strcmp((const char *)node->name, name) == 0;
}

const xmlNode *xml_next_child(const xmlNode *parent, const xmlNode *previous, const char *name)
{
    const xmlNode *node = previous != NULL ? previous->next : parent->children;

    while (node != NULL &&
           !(name != NULL ? xml_is_element(node, name) : node->type == XML_ELEMENT_NODE)) {
        node = node->next;
    }
    return node;
}

uint64_t xml_hash_element(uint64_t hash, const xmlNode *node)
{
    xmlBuffer *text = xmlBufferCreate();

    xmlNodeDump(text, node->doc, (xmlNode *)(uintptr_t)node, 0, 0);
    hash = text_hash(hash, (const char *)xmlBufferContent(text));
    xmlBufferFree(text);
    return hash;
}

uint64_t xml_hash_content(const xmlNode *node)
{
    uint64_t hash = text_hash(TEXT_HASH, (const char *)node->name);
    const xmlNode *child = NULL;

    for (const xmlAttr *item = node->properties; item != NULL; item = item->next) {
        xmlChar *value = xmlGetProp(node, item->name);
        uint64_t name_hash = text_hash(text_hash(TEXT_HASH, (const char *)item->name), "=");

        hash += hash_mix(0, text_hash(name_hash, (const char *)value));
        xmlFree(value);
    }
    while ((child = xml_next_child(node, child, NULL)) != NULL) {
        hash = hash_mix(hash, xml_hash_content(child));
    }
    return hash;
}
