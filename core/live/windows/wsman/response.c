#include "live/windows/wsman/wsman.h"
#include "names.h"

#include "base/base64.h"
#include "live/util.h"

#include <errno.h>
#include <libxml/parser.h>
#include <libxml/tree.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_ADMINISTRATOR                                                                           \
    "access denied: the account is not an administrator. On the server: Add-LocalGroupMember "     \
    "-SID S-1-5-32-544 -Member ACCOUNT"

/* Fault codes of a Windows host, from winerror.h and wsmerror.h. */
static const struct {
    uint32_t code;
    enum wsman_fault kind;
    const char *message;
} faults[] = {
    {5, WSMAN_FAULT_DENIED, NO_ADMINISTRATOR},
    {2147942405u, WSMAN_FAULT_DENIED, NO_ADMINISTRATOR},
    {995, WSMAN_FAULT_OTHER, "the command was aborted before it finished"},
    {1115, WSMAN_FAULT_OTHER, "the host is shutting down"},
    {1726, WSMAN_FAULT_OTHER,
     "the remote procedure call failed: the host's WinRM service has stopped"},
    {2147943515u, WSMAN_FAULT_OTHER, "the host is shutting down"},
    {2147942606u, WSMAN_FAULT_OTHER,
     "the command line is too long: send the script on standard input"},
    {2150858793u, WSMAN_FAULT_AGAIN, "no output yet"},
    {232, WSMAN_FAULT_GONE, "PowerShell has exited on the host"},
    {2147942632u, WSMAN_FAULT_GONE, "PowerShell has exited on the host"},
    {2150858843u, WSMAN_FAULT_GONE, "the shell does not exist on the host"},
    {2150858816u, WSMAN_FAULT_GONE, "the WinRM resource does not exist on the host"},
    {2147943418u, WSMAN_FAULT_GONE, "the shell was deleted while the command ran"},
    {2150859173u, WSMAN_FAULT_FULL,
     "too many shells are open on the host: close some, or raise MaxShellsPerUser (winrm set "
     "winrm/config/winrs)"},
    {2150859174u, WSMAN_FAULT_OTHER,
     "too many commands are running on the host: raise MaxConcurrentOperationsPerUser (winrm set "
     "winrm/config/service)"},
    {2150859179u, WSMAN_FAULT_OTHER, "too many users have a shell open on the host"},
    {2150858770u, WSMAN_FAULT_OTHER, "the host can't be reached, or WinRM is not set up on it"},
    {2150858778u, WSMAN_FAULT_OTHER, "the host rejects the request as invalid"},
};

static bool is_element(const xmlNode *node, const char *ns, const char *name)
{
    return node->type == XML_ELEMENT_NODE && node->ns != NULL && node->ns->href != NULL &&
           strcmp((const char *)node->ns->href, ns) == 0 &&
           strcmp((const char *)node->name, name) == 0;
}

static xmlNode *find_child(const xmlNode *parent, const char *ns, const char *name)
{
    for (xmlNode *node = parent != NULL ? parent->children : NULL; node != NULL;
         node = node->next) {
        if (is_element(node, ns, name)) {
            return node;
        }
    }
    return NULL;
}

/* Returns the first descendant with the given name. libxml2's depth limit bounds the recursion. */
static xmlNode *find_descendant(xmlNode *node, const char *ns, const char *name)
{
    for (xmlNode *at = node != NULL ? node->children : NULL; at != NULL; at = at->next) {
        xmlNode *found = is_element(at, ns, name) ? at : find_descendant(at, ns, name);

        if (found != NULL) {
            return found;
        }
    }
    return NULL;
}

/* Copies the element's trimmed text. Returns false if it is empty or does not fit. */
static bool read_element_text(const xmlNode *node, char *out, size_t size)
{
    xmlChar *text = node != NULL ? xmlNodeGetContent(node) : NULL;
    const char *from = text != NULL ? (const char *)text : "";
    size_t len;

    from += strspn(from, " \t\r\n");
    len = strlen(from);
    while (len > 0 && strchr(" \t\r\n", from[len - 1]) != NULL) {
        len--;
    }
    snprintf(out, size, "%.*s", (int)(len < size ? len : size - 1), from);
    xmlFree(text);
    return len > 0 && len < size;
}

static bool copy_attribute(xmlNode *node, const char *name, char *out, size_t size)
{
    xmlChar *text = xmlGetNoNsProp(node, BAD_CAST name);
    bool fits = text != NULL && strlen((const char *)text) < size;

    snprintf(out, size, "%s", fits ? (const char *)text : "");
    xmlFree(text);
    return fits;
}

/* Reads a SOAP fault (SOAP 1.2 part 1, 5.4), whose Detail holds the WSManFault of MS-WSMV. */
static void parse_soap_fault(xmlNode *fault, struct wsman_response *answer)
{
    xmlNode *detail = find_descendant(fault, NS_FAULT, "WSManFault");
    char text[256], number[16];
    uint32_t code = 0;

    answer->faulty = true;
    if (detail != NULL && copy_attribute(detail, "Code", number, sizeof number)) {
        code = (uint32_t)strtoul(number, NULL, 10);
    }
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        if (faults[i].code == code) {
            answer->fault = faults[i].kind;
            snprintf(answer->why, sizeof answer->why, "%s", faults[i].message);
            return;
        }
    }
    if (!read_element_text(find_descendant(fault, NS_FAULT, "Message"), text, sizeof text)) {
        read_element_text(find_descendant(fault, NS_SOAP, "Text"), text, sizeof text);
    }
    for (char *at = text; *at != '\0'; at++) {
        if ((unsigned char)*at < 32) {
            *at = ' ';
        }
    }
    if (code != 0) {
        snprintf(
            answer->why, sizeof answer->why, "fault %u: %s", (unsigned)code,
            text[0] != '\0' ? text : "the host gives no reason");
    } else {
        snprintf(
            answer->why, sizeof answer->why, "%s",
            text[0] != '\0' ? text : "the host returned a fault and gives no reason");
    }
}

static enum baton_err append_output(
    struct wsman_stream *stream, xmlNode *node, struct baton_error *error)
{
    xmlChar *text = xmlNodeGetContent(node);
    size_t len = 0;
    char *data, *to = (char *)text;

    for (const char *from = to; *from != '\0'; from++) { /* base64 may contain white space */
        if (strchr(" \t\r\n", *from) == NULL) {
            *to++ = *from;
        }
    }
    *to = '\0';
    data = base64_decode((const char *)text, &len);
    xmlFree(text);
    if (data == NULL) {
        return baton_fail(error, BATON_INVALID, "an output stream in the response is not base64");
    }
    util_append_bytes(&stream->text, &stream->len, data, len);
    free(data);
    return BATON_OK;
}

/* Reads the Stream and CommandState elements of a ReceiveResponse (MS-WSMV). */
static enum baton_err parse_receive(
    const struct wsman_message *message, xmlNode *body, struct wsman_response *answer,
    struct baton_error *error)
{
    xmlNode *response = find_child(body, NS_SHELL, "ReceiveResponse");
    char text[128], *end;

    if (response == NULL) {
        return baton_fail(error, BATON_INVALID, "the response to Receive has no ReceiveResponse");
    }
    for (xmlNode *node = response->children; node != NULL; node = node->next) {
        enum baton_err err = BATON_OK;

        if (!is_element(node, NS_SHELL, "Stream") && !is_element(node, NS_SHELL, "CommandState")) {
            continue;
        }
        if (copy_attribute(node, "CommandId", text, sizeof text) &&
            strcasecmp(text, message->command) != 0) {
            return baton_fail(error, BATON_INVALID, "the response is for another command");
        }
        if (is_element(node, NS_SHELL, "Stream")) {
            copy_attribute(node, "Name", text, sizeof text);
            err = append_output(
                strcmp(text, "stderr") == 0 ? &answer->err : &answer->out, node, error);
        } else if (copy_attribute(node, "State", text, sizeof text)) {
            answer->done = strcmp(text, STATE_DONE) == 0;
            answer->has_exit =
                read_element_text(find_child(node, NS_SHELL, "ExitCode"), text, sizeof text);
            errno = 0;
            answer->exit_code = answer->has_exit ? strtoll(text, &end, 10) : 0;
            if (answer->has_exit && (errno != 0 || *end != '\0')) {
                return baton_fail(
                    error, BATON_INVALID, "the exit code \"%s\" is not a number", text);
            }
        }
        if (err != BATON_OK) {
            return err;
        }
    }
    return BATON_OK;
}

static enum baton_err parse_shell_id(
    xmlNode *body, struct wsman_response *answer, struct baton_error *error)
{
    xmlNode *id = find_descendant(body, NS_SHELL, "ShellId");
    char name[32];

    if (id == NULL) { /* some hosts send the ID only as a selector of ResourceCreated */
        id = find_descendant(body, NS_WSMAN, "Selector");
        if (id != NULL &&
            (!copy_attribute(id, "Name", name, sizeof name) || strcmp(name, "ShellId") != 0)) {
            id = NULL;
        }
    }
    return read_element_text(id, answer->shell, sizeof answer->shell)
               ? BATON_OK
               : baton_fail(error, BATON_INVALID, "the response to Create has no shell ID");
}

static enum baton_err parse_soap_body(
    const struct wsman_message *message, xmlNode *body, struct wsman_response *answer,
    struct baton_error *error)
{
    xmlNode *response;

    switch (message->action) {
    case WSMAN_CREATE:
        return parse_shell_id(body, answer, error);
    case WSMAN_COMMAND:
        response = find_child(body, NS_SHELL, "CommandResponse");
        if (!read_element_text(
                find_child(response, NS_SHELL, "CommandId"), answer->command,
                sizeof answer->command)) {
            return baton_fail(error, BATON_INVALID, "the response to Command has no command ID");
        }
        break;
    case WSMAN_RECEIVE:
        return parse_receive(message, body, answer, error);
    case WSMAN_SEND:
    case WSMAN_SIGNAL:
    case WSMAN_DELETE:
        break;
    }
    return BATON_OK;
}

static enum baton_err parse_soap_envelope(
    const struct wsman_message *message, const xmlDoc *doc, struct wsman_response *answer,
    struct baton_error *error)
{
    xmlNode *root = xmlDocGetRootElement(doc), *header, *body, *fault;
    char relates[WSMAN_ID_MAX * 2];

    if (doc->intSubset != NULL) {
        return baton_fail(
            error, BATON_INVALID,
            "the response has a document type declaration, which is not allowed");
    }
    if (root == NULL || !is_element(root, NS_SOAP, "Envelope")) {
        return baton_fail(error, BATON_INVALID, "the response is not a SOAP envelope");
    }
    header = find_child(root, NS_SOAP, "Header");
    body = find_child(root, NS_SOAP, "Body");
    if (body == NULL) {
        return baton_fail(error, BATON_INVALID, "the response has no SOAP body");
    }
    fault = find_child(body, NS_SOAP, "Fault");
    read_element_text(find_child(header, NS_ADDR, "RelatesTo"), relates, sizeof relates);
    /* If the host could not parse the request, its fault has no RelatesTo. */
    if (strcasecmp(relates, message->message_id) != 0 && (fault == NULL || relates[0] != '\0')) {
        return baton_fail(error, BATON_INVALID, "the response relates to another message");
    }
    if (fault != NULL) {
        parse_soap_fault(fault, answer);
        return BATON_OK;
    }
    return parse_soap_body(message, body, answer, error);
}

enum baton_err wsman_parse_response(
    const struct wsman_message *message, const char *text, size_t len,
    struct wsman_response *answer, struct baton_error *error)
{
    int flags = XML_PARSE_NONET | XML_PARSE_NOCDATA | XML_PARSE_NOERROR | XML_PARSE_NOWARNING;
    enum baton_err err;
    xmlDoc *doc;

    memset(answer, 0, sizeof *answer);
    if (len > WSMAN_RESPONSE_MAX) {
        return baton_fail(
            error, BATON_LIMIT, "the response is longer than %d bytes", WSMAN_RESPONSE_MAX);
    }
    doc = xmlReadMemory(text, (int)len, NULL, NULL, flags);
    if (doc == NULL) {
        return baton_fail(error, BATON_INVALID, "the response is not XML, or is cut off");
    }
    err = parse_soap_envelope(message, doc, answer, error);
    xmlFreeDoc(doc);
    return err;
}

void wsman_response_fini(struct wsman_response *answer)
{
    free(answer->out.text);
    free(answer->err.text);
    memset(answer, 0, sizeof *answer);
}
