#include "live/windows/wsman/wsman.h"
#include "names.h"

#include "base/base64.h"

#include <libxml/xmlwriter.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const action_uris[] = {
    [WSMAN_CREATE] = TRANSFER "Create",  [WSMAN_COMMAND] = NS_SHELL "/Command",
    [WSMAN_SEND] = NS_SHELL "/Send",     [WSMAN_RECEIVE] = NS_SHELL "/Receive",
    [WSMAN_SIGNAL] = NS_SHELL "/Signal", [WSMAN_DELETE] = TRANSFER "Delete",
};

/* ---- XML helpers; libxml2 escapes all text ---- */

static void open_element(xmlTextWriter *w, const char *name)
{
    xmlTextWriterStartElement(w, BAD_CAST name);
}

static void write_attribute(xmlTextWriter *w, const char *name, const char *value)
{
    xmlTextWriterWriteAttribute(w, BAD_CAST name, BAD_CAST value);
}

static void close_element(xmlTextWriter *w)
{
    xmlTextWriterEndElement(w);
}

static void write_element(xmlTextWriter *w, const char *name, const char *text)
{
    xmlTextWriterWriteElement(w, BAD_CAST name, BAD_CAST text);
}

static void write_attributed_element(
    xmlTextWriter *w, const char *name, const char *attribute, const char *value, const char *text)
{
    open_element(w, name);
    write_attribute(w, attribute, value);
    xmlTextWriterWriteString(w, BAD_CAST text);
    close_element(w);
}

/* Writes a header that the host must understand, or else reject the message (DSP0226, 5.2). */
static void write_required_header(xmlTextWriter *w, const char *name, const char *text)
{
    write_attributed_element(w, name, "s:mustUnderstand", "true", text);
}

static void write_locale(xmlTextWriter *w, const char *name)
{
    open_element(w, name);
    write_attribute(w, "s:mustUnderstand", "false");
    write_attribute(w, "xml:lang", "en-US"); /* request fault messages in English */
    close_element(w);
}

/* Formats milliseconds as an xs:duration (XML Schema part 2, 3.2.6). */
static const char *format_xs_duration(int64_t ms, char *text, size_t size)
{
    snprintf(text, size, "PT%lld.%03dS", (long long)(ms / 1000), (int)(ms % 1000));
    return text;
}

static void write_options(xmlTextWriter *w, const struct wsman_message *message)
{
    enum wsman_action action = message->action;

    if (action != WSMAN_CREATE && action != WSMAN_COMMAND && action != WSMAN_RECEIVE) {
        return;
    }
    open_element(w, "w:OptionSet");
    write_attribute(w, "s:mustUnderstand", "true");
    if (action == WSMAN_CREATE) {
        write_attributed_element(w, "w:Option", "Name", "WINRS_CODEPAGE", "65001"); /* UTF-8 */
    } else if (action == WSMAN_COMMAND) {
        write_attributed_element(w, "w:Option", "Name", "WINRS_CONSOLEMODE_STDIN", "FALSE");
        write_attributed_element(w, "w:Option", "Name", "WINRS_SKIP_CMD_SHELL", "FALSE");
    } else {
        write_attributed_element(w, "w:Option", "Name", "WSMAN_CMDSHELL_OPTION_KEEPALIVE", "TRUE");
    }
    close_element(w);
}

static void write_soap_header(xmlTextWriter *w, const struct wsman_message *message)
{
    char text[64], size[16];

    snprintf(size, sizeof size, "%d", WSMAN_ENVELOPE_MAX);
    open_element(w, "s:Header");
    write_required_header(w, "a:Action", action_uris[message->action]);
    write_locale(w, "p:DataLocale");
    write_locale(w, "w:Locale");
    write_required_header(w, "w:MaxEnvelopeSize", size);
    write_element(w, "a:MessageID", message->message_id);
    write_element(
        w, "w:OperationTimeout", format_xs_duration(message->timeout_ms, text, sizeof text));
    open_element(w, "a:ReplyTo");
    write_required_header(w, "a:Address", ANONYMOUS);
    close_element(w);
    write_required_header(w, "w:ResourceURI", RESOURCE_CMD);
    write_element(w, "a:To", message->to);
    write_options(w, message);
    if (message->shell != NULL) {
        open_element(w, "w:SelectorSet");
        write_attributed_element(w, "w:Selector", "Name", "ShellId", message->shell);
        close_element(w);
    }
    close_element(w);
}

static void write_stdin(xmlTextWriter *w, const struct wsman_message *message)
{
    char *data = base64_encode(message->input != NULL ? message->input : "", message->input_len);

    open_element(w, "r:Send");
    open_element(w, "r:Stream");
    write_attribute(w, "Name", "stdin");
    write_attribute(w, "CommandId", message->command);
    xmlTextWriterWriteString(w, BAD_CAST data);
    close_element(w);
    close_element(w);
    free(data);
}

static void write_soap_body(xmlTextWriter *w, const struct wsman_message *message)
{
    char text[64];

    switch (message->action) {
    case WSMAN_CREATE:
        open_element(w, "r:Shell");
        write_element(w, "r:IdleTimeOut", format_xs_duration(message->idle_ms, text, sizeof text));
        write_element(w, "r:InputStreams", "stdin");
        write_element(w, "r:OutputStreams", "stdout stderr");
        close_element(w);
        break;
    case WSMAN_COMMAND:
        open_element(w, "r:CommandLine");
        write_element(w, "r:Command", message->line);
        close_element(w);
        break;
    case WSMAN_SEND:
        write_stdin(w, message);
        break;
    case WSMAN_RECEIVE:
        open_element(w, "r:Receive");
        write_attributed_element(
            w, "r:DesiredStream", "CommandId", message->command, "stdout stderr");
        close_element(w);
        break;
    case WSMAN_SIGNAL:
        open_element(w, "r:Signal");
        write_attribute(w, "CommandId", message->command);
        write_element(w, "r:Code", TERMINATE);
        close_element(w);
        break;
    case WSMAN_DELETE:
        break;
    }
}

char *wsman_format_envelope(const struct wsman_message *message, size_t *len)
{
    xmlBuffer *buffer = xmlBufferCreate();
    xmlTextWriter *w = xmlNewTextWriterMemory(buffer, 0);
    char *text;

    open_element(w, "s:Envelope");
    write_attribute(w, "xmlns:s", NS_SOAP);
    write_attribute(w, "xmlns:a", NS_ADDR);
    write_attribute(w, "xmlns:w", NS_WSMAN);
    write_attribute(w, "xmlns:p", NS_WSMV);
    write_attribute(w, "xmlns:r", NS_SHELL);
    write_soap_header(w, message);
    open_element(w, "s:Body");
    write_soap_body(w, message);
    close_element(w);
    close_element(w);
    xmlFreeTextWriter(w); /* flushes the writer into the buffer */
    *len = (size_t)xmlBufferLength(buffer);
    text = strdup((const char *)xmlBufferContent(buffer));
    xmlBufferFree(buffer);
    return text;
}
