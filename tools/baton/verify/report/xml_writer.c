/* Elements, attributes and text through libxml2's writer, which escapes. */
#include "report.h"

#include <stdarg.h>

#define X(text) ((const xmlChar *)(text))

void xml_writer_open(xmlTextWriter *out, const char *element)
{
    xmlTextWriterStartElement(out, X(element));
}

void xml_writer_close(xmlTextWriter *out)
{
    xmlTextWriterFullEndElement(out);
}

void xml_writer_set(xmlTextWriter *out, const char *name, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    xmlTextWriterWriteVFormatAttribute(out, X(name), format, list);
    va_end(list);
}

void xml_writer_text(xmlTextWriter *out, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    xmlTextWriterWriteVFormatString(out, format, list);
    va_end(list);
}

void xml_writer_leaf(
    xmlTextWriter *out, const char *element, const char *name, const char *format, ...)
{
    va_list list;

    xml_writer_open(out, element);
    if (name != NULL) {
        xml_writer_set(out, "class", "%s", name);
    }
    va_start(list, format);
    xmlTextWriterWriteVFormatString(out, format, list);
    va_end(list);
    xml_writer_close(out);
}

static void write_meta(xmlTextWriter *out, const char *key, const char *value, const char *content)
{
    xml_writer_open(out, "meta");
    xml_writer_set(out, key, "%s", value);
    xml_writer_set(out, "content", "%s", content);
    xmlTextWriterEndElement(out);
}

void xml_writer_page(
    xmlTextWriter *out, const char *generator, const char *title, const char *style)
{
    xmlTextWriterWriteRaw(out, X("<!DOCTYPE html>\n"));
    xml_writer_open(out, "html");
    xml_writer_set(out, "lang", "en");
    xml_writer_open(out, "head");
    xml_writer_open(out, "meta");
    xml_writer_set(out, "charset", "utf-8");
    xmlTextWriterEndElement(out);
    write_meta(
        out, "http-equiv", "Content-Security-Policy",
        "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'");
    write_meta(out, "name", "viewport", "width=device-width, initial-scale=1");
    write_meta(out, "name", "generator", generator);
    xml_writer_leaf(out, "title", NULL, "%s", title);
    xml_writer_open(out, "style");
    xmlTextWriterWriteRaw(out, X(style));
    xml_writer_close(out);
    xml_writer_close(out);
}
