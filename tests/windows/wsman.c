/* The server side of WS-Management (MS-WSMV, DSP0226). */
#include "lab.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <lauxlib.h>
#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <libxml/xpathInternals.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>
#include <time.h>
#include <utlist.h>

#define S            "http://www.w3.org/2003/05/soap-envelope"
#define A            "http://schemas.xmlsoap.org/ws/2004/08/addressing"
#define W            "http://schemas.dmtf.org/wbem/wsman/1/wsman.xsd"
#define R            "http://schemas.microsoft.com/wbem/wsman/1/windows/shell"
#define CMD          R "/cmd"
#define XFER         "http://schemas.xmlsoap.org/ws/2004/09/transfer/"
#define FAULT        "http://schemas.dmtf.org/wbem/wsman/1/wsman/fault"

#define SHELLS_MAX   5    /* MaxShellsPerUser of older hosts */
#define COMMANDS_MAX 1    /* concurrent commands per shell; stricter than most hosts */
#define LINE_MAX_CMD 8191 /* of cmd.exe */
#define PIECE_MAX    (32 << 10)

struct command {
    struct shell *shell;
    char id[40];
    struct process *process;
    struct receive *receive; /* the pending Receive, or NULL */
    struct command *prev, *next;
};

struct shell {
    struct host *host;
    char id[40];
    double idle_s; /* its IdleTimeOut; 0: none */
    time_t used;
    struct command *commands;
    struct shell *prev, *next;
};

struct message { /* a parsed request */
    struct evhttp_request *request;
    struct host *host;
    char action[160], message_id[128], resource[160], shell[64], command[64], to[256];
    const char *login;
    double timeout_s;
    xmlDoc *doc;
    xmlXPathContext *xpath;
};

struct receive {
    struct message *message;
    struct command *command;
    struct event *timer;
};

/* ---- Reading --------------------------------------------------------------------------------- */

static char *xpath_string(const struct message *message, const char *path)
{
    xmlXPathObject *found = xmlXPathEvalExpression(BAD_CAST path, message->xpath);
    char *text = found != NULL ? (char *)xmlXPathCastToString(found) : NULL;

    xmlXPathFreeObject(found);
    return text != NULL ? text : strdup("");
}

static void copy_xpath(const struct message *message, const char *path, char *out, size_t size)
{
    char *text = xpath_string(message, path);

    snprintf(out, size, "%s", text);
    free(text);
}

static double parse_duration(const char *text)
{
    double seconds = 60;

    return sscanf(text, "PT%lfS", &seconds) == 1 ? seconds : 60;
}

static void message_free(struct message *message)
{
    xmlXPathFreeContext(message->xpath);
    xmlFreeDoc(message->doc);
    free(message);
}

static struct message *message_parse(struct host *host, struct evhttp_request *request)
{
    struct evbuffer *body = evhttp_request_get_input_buffer(request);
    size_t len = evbuffer_get_length(body);
    struct message *message = calloc(1, sizeof *message);
    char text[64];

    message->host = host;
    message->request = request;
    message->doc = xmlReadMemory(
        (const char *)evbuffer_pullup(body, -1), (int)len, NULL, NULL,
        XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
    message->xpath = message->doc != NULL ? xmlXPathNewContext(message->doc) : NULL;
    if (message->xpath == NULL) {
        message_free(message);
        return NULL;
    }
    xmlXPathRegisterNs(message->xpath, BAD_CAST "s", BAD_CAST S);
    xmlXPathRegisterNs(message->xpath, BAD_CAST "a", BAD_CAST A);
    xmlXPathRegisterNs(message->xpath, BAD_CAST "w", BAD_CAST W);
    xmlXPathRegisterNs(message->xpath, BAD_CAST "r", BAD_CAST R);
    copy_xpath(message, "/s:Envelope/s:Header/a:Action", message->action, sizeof message->action);
    copy_xpath(
        message, "/s:Envelope/s:Header/a:MessageID", message->message_id,
        sizeof message->message_id);
    copy_xpath(message, "/s:Envelope/s:Header/a:To", message->to, sizeof message->to);
    copy_xpath(
        message, "/s:Envelope/s:Header/w:ResourceURI", message->resource, sizeof message->resource);
    copy_xpath(
        message, "/s:Envelope/s:Header/w:SelectorSet/w:Selector[@Name='ShellId']", message->shell,
        sizeof message->shell);
    copy_xpath(message, "//@CommandId", message->command, sizeof message->command);
    copy_xpath(message, "/s:Envelope/s:Header/w:OperationTimeout", text, sizeof text);
    message->timeout_s = parse_duration(text);
    return message;
}

/* ---- Answering ------------------------------------------------------------------------------- */

static void make_uuid(char out[40])
{
    unsigned char r[16];

    (void)!getrandom(r, sizeof r, 0);
    snprintf(
        out, 40, "%02X%02X%02X%02X-%02X%02X-%02X%02X-%02X%02X-%02X%02X%02X%02X%02X%02X", r[0], r[1],
        r[2], r[3], r[4], r[5], r[6], r[7], r[8], r[9], r[10], r[11], r[12], r[13], r[14], r[15]);
}

/* Sends a response. The fault `clear` sends it unencrypted, `cut` truncates it to so many bytes,
 * and `flip` changes a byte. */
static void send_text(const struct message *message, int status, struct evbuffer *body)
{
    struct evkeyvalq *headers = evhttp_request_get_output_headers(message->request);
    char text[32];
    const char *type = wsman_has_fault(message->host, "clear", text, sizeof text)
                           ? NULL
                           : negotiate_seal(message->request, body);
    size_t len = evbuffer_get_length(body);

    if (wsman_has_fault(message->host, "flip", text, sizeof text)) {
        evbuffer_pullup(body, -1)[len / 2] ^= 1;
    }
    if (wsman_has_fault(message->host, "cut", text, sizeof text)) {
        struct evbuffer *part = evbuffer_new();

        evbuffer_remove_buffer(body, part, strtoul(text, NULL, 10) % len);
        evbuffer_free(body);
        body = part;
    }
    evhttp_add_header(
        headers, "Content-Type", type != NULL ? type : "application/soap+xml;charset=UTF-8");
    evhttp_add_header(headers, "Server", "Microsoft-HTTPAPI/2.0");
    evhttp_send_reply(message->request, status, status == 200 ? "" : "Internal Server Error", body);
    evbuffer_free(body);
}

bool wsman_has_fault(struct host *host, const char *name, char *text, size_t size)
{
    lua_State *L = host->lab->L;
    bool is;

    lua_pushstring(L, host->name);
    lua_pushstring(L, name);
    if (!lab_call(L, "misbehaves", 2, 1)) {
        fprintf(stderr, "windows_lab: %s\n", lua_tostring(L, -1));
        abort();
    }
    is = lua_toboolean(L, -1);
    snprintf(text, size, "%s", is ? luaL_tolstring(L, -1, NULL) : "");
    lua_settop(L, 0);
    return is;
}

static struct evbuffer *begin_response(const struct message *message, const char *action)
{
    struct evbuffer *out = evbuffer_new();
    char id[40], text[8];
    bool wrong = wsman_has_fault(message->host, "relates", text, sizeof text);

    make_uuid(id);
    evbuffer_add_printf(
        out,
        "<s:Envelope xml:lang=\"en-US\" xmlns:s=\"" S "\" xmlns:a=\"" A "\" xmlns:x=\"" XFER
        "\" xmlns:w=\"" W "\" xmlns:rsp=\"" R "\"><s:Header><a:Action>%s</a:Action><a:MessageID>"
        "uuid:%s</a:MessageID><a:To>" A "/role/anonymous</a:To><a:RelatesTo>%s</a:RelatesTo>"
        "</s:Header><s:Body>",
        action, id, wrong ? "uuid:00000000-0000-0000-0000-000000000000" : message->message_id);
    return out;
}

static void finish_response(struct message *message, struct evbuffer *out)
{
    char text[64];

    evbuffer_add_printf(out, "</s:Body></s:Envelope>");
    if (wsman_has_fault(message->host, "garbage", text, sizeof text)) {
        evbuffer_drain(out, evbuffer_get_length(out) / 2);
    }
    send_text(message, 200, out);
    message_free(message);
}

/* Sends a SOAP fault (SOAP 1.2, 5.4) with a WSManFault in its Detail. */
static void send_fault(
    struct message *message, const char *subcode, unsigned code, const char *words)
{
    struct evbuffer *out = begin_response(message, FAULT);

    evbuffer_add_printf(
        out,
        "<s:Fault><s:Code><s:Value>s:Receiver</s:Value><s:Subcode><s:Value>%s</s:Value>"
        "</s:Subcode></s:Code><s:Reason><s:Text xml:lang=\"en-US\">%s</s:Text></s:Reason>"
        "<s:Detail><f:WSManFault xmlns:f=\"http://schemas.microsoft.com/wbem/wsman/1/wsmanfault\" "
        "Code=\"%u\" Machine=\"%s\"><f:Message>%s</f:Message></f:WSManFault></s:Detail></s:Fault>"
        "</s:Body></s:Envelope>",
        subcode, words, code, message->host->name, words);
    send_text(message, 500, out);
    message_free(message);
}

/* ---- Shells and commands --------------------------------------------------------------------- */

static struct shell *find_shell(const struct message *message)
{
    struct shell *shell;

    DL_FOREACH(message->host->shells, shell)
    {
        if (strcasecmp(shell->id, message->shell) == 0) {
            return shell;
        }
    }
    return NULL;
}

static struct command *find_command(struct shell *shell, const char *id)
{
    struct command *command;

    DL_FOREACH(shell->commands, command)
    {
        if (strcasecmp(command->id, id) == 0) {
            return command;
        }
    }
    return NULL;
}

static void receive_free(struct receive *receive)
{
    receive->command->receive = NULL;
    event_free(receive->timer);
    free(receive);
}

static void command_free(struct command *command)
{
    if (command->receive != NULL) {
        struct message *message = command->receive->message;

        receive_free(command->receive);
        send_fault(message, "w:InternalError", 995, "The I/O operation has been aborted.");
    }
    process_stop(command->process);
    DL_DELETE(command->shell->commands, command);
    free(command);
}

static void shell_free(struct shell *shell)
{
    while (shell->commands != NULL) {
        command_free(shell->commands);
    }
    DL_DELETE(shell->host->shells, shell);
    shell->host->n_shells--;
    free(shell);
}

/* Deletes the shells that have had no request for their IdleTimeOut. */
static void expire_shells(struct host *host)
{
    struct shell *shell, *next;

    DL_FOREACH_SAFE(host->shells, shell, next)
    {
        if (shell->idle_s > 0 && difftime(time(NULL), shell->used) > shell->idle_s) {
            shell_free(shell);
        }
    }
}

static void on_create(struct message *message)
{
    struct evbuffer *out;
    struct shell *shell;
    char idle[32];

    expire_shells(message->host);
    if (message->host->n_shells >= SHELLS_MAX &&
        !wsman_has_fault(message->host, "no_shell_quota", idle, sizeof idle)) {
        send_fault(
            message, "w:QuotaLimit", 2150859173u,
            "The maximum number of concurrent shells for this user has been exceeded.");
        return;
    }
    shell = calloc(1, sizeof *shell);
    shell->host = message->host;
    make_uuid(shell->id);
    copy_xpath(message, "//*[local-name()='IdleTimeOut']", idle, sizeof idle);
    shell->idle_s = idle[0] != '\0' ? parse_duration(idle) : 0;
    shell->used = time(NULL);
    DL_APPEND(message->host->shells, shell);
    message->host->n_shells++;
    out = begin_response(message, XFER "CreateResponse");
    evbuffer_add_printf(
        out,
        "<x:ResourceCreated><a:Address>%s</a:Address><a:ReferenceParameters><w:ResourceURI>" CMD
        "</w:ResourceURI><w:SelectorSet><w:Selector Name=\"ShellId\">%s</w:Selector>"
        "</w:SelectorSet></a:ReferenceParameters></x:ResourceCreated><rsp:Shell><rsp:ShellId>%s"
        "</rsp:ShellId><rsp:InputStreams>stdin</rsp:InputStreams><rsp:OutputStreams>stdout stderr"
        "</rsp:OutputStreams></rsp:Shell>",
        message->to, shell->id, shell->id);
    finish_response(message, out);
}

static void answer_receive(struct receive *receive);

static void on_process_event(void *arg)
{
    struct command *command = arg;
    long long code;

    if (command->receive != NULL &&
        (process_has_output(command->process) || process_ended(command->process, &code))) {
        answer_receive(command->receive);
    }
}

static char *get_command_line(const struct message *message)
{
    xmlXPathObject *found =
        xmlXPathEvalExpression(BAD_CAST "//r:CommandLine/r:Arguments", message->xpath);
    char *line = xpath_string(message, "//r:CommandLine/r:Command");
    int count = found != NULL && found->nodesetval != NULL ? found->nodesetval->nodeNr : 0;

    for (int i = 0; i < count; i++) {
        char *word = (char *)xmlNodeGetContent(found->nodesetval->nodeTab[i]);
        size_t size = strlen(line) + strlen(word) + 2;
        char *longer = malloc(size);

        snprintf(longer, size, "%s %s", line, word);
        free(line);
        free(word);
        line = longer;
    }
    xmlXPathFreeObject(found);
    return line;
}

static void on_command(struct message *message, struct shell *shell)
{
    char *line = get_command_line(message), skip[8];
    struct command *command, *other;
    struct evbuffer *out;
    int count = 0;

    copy_xpath(message, "//w:Option[@Name='WINRS_SKIP_CMD_SHELL']", skip, sizeof skip);
    DL_COUNT(shell->commands, other, count);
    if (strcasecmp(skip, "true") != 0 && strlen(line) > LINE_MAX_CMD) {
        free(line);
        send_fault(
            message, "w:InternalError", 2147942606u, "The filename or extension is too long.");
        return;
    }
    if (count >= COMMANDS_MAX) {
        free(line);
        send_fault(
            message, "w:QuotaLimit", 2150859174u,
            "The maximum number of concurrent operations for this user has been exceeded.");
        return;
    }
    command = calloc(1, sizeof *command);
    command->shell = shell;
    make_uuid(command->id);
    DL_APPEND(shell->commands, command);
    command->process =
        process_start(message->host, line, message->login, on_process_event, command);
    free(line);
    out = begin_response(message, R "/CommandResponse");
    evbuffer_add_printf(
        out, "<rsp:CommandResponse><rsp:CommandId>%s</rsp:CommandId></rsp:CommandResponse>",
        command->id);
    finish_response(message, out);
}

static void on_send(struct message *message, struct command *command)
{
    char *data = xpath_string(message, "//r:Send/r:Stream"), end[8];
    size_t len = strlen(data);
    unsigned char *bytes = malloc(len + 1);
    int used = 0, got = 0;
    EVP_ENCODE_CTX *decoder = EVP_ENCODE_CTX_new();
    struct evbuffer *out;
    long long code;

    copy_xpath(message, "//r:Send/r:Stream/@End", end, sizeof end);
    EVP_DecodeInit(decoder);
    EVP_DecodeUpdate(decoder, bytes, &used, (unsigned char *)data, (int)len);
    EVP_DecodeFinal(decoder, bytes + used, &got);
    EVP_ENCODE_CTX_free(decoder);
    if (process_ended(command->process, &code)) {
        send_fault(message, "w:InternalError", 232, "The pipe is being closed.");
    } else {
        out = begin_response(message, R "/SendResponse");
        evbuffer_add_printf(out, "<rsp:SendResponse/>");
        finish_response(message, out);
        process_input(
            command->process, (char *)bytes, (size_t)used + (size_t)got,
            strcasecmp(end, "true") == 0);
    }
    free(bytes);
    free(data);
}

/* ---- Receive --------------------------------------------------------------------------------- */

static void add_stream(struct evbuffer *out, struct command *command, int stream, size_t max)
{
    static const char *const names[] = {"stdout", "stderr"};
    size_t len;
    char *text;

    while ((text = process_read_output(command->process, stream, max, &len)) != NULL) {
        unsigned char *coded = malloc(len * 2 + 16);

        EVP_EncodeBlock(coded, (unsigned char *)text, (int)len);
        evbuffer_add_printf(
            out, "<rsp:Stream Name=\"%s\" CommandId=\"%s\">%s</rsp:Stream>", names[stream],
            command->id, (char *)coded);
        free(coded);
        free(text);
        if (max < PIECE_MAX || evbuffer_get_length(out) > 2 * PIECE_MAX) {
            return; /* the rest with the next Receive: MaxEnvelopeSize */
        }
    }
}

static void answer_receive(struct receive *receive)
{
    struct command *command = receive->command;
    struct message *message = receive->message;
    struct evbuffer *out = begin_response(message, R "/ReceiveResponse");
    char text[16];
    size_t max = wsman_has_fault(message->host, "tiny", text, sizeof text) ? 3 : PIECE_MAX;
    long long code;
    bool ended = process_ended(command->process, &code);

    receive_free(receive);
    evbuffer_add_printf(out, "<rsp:ReceiveResponse>");
    add_stream(out, command, 0, max);
    add_stream(out, command, 1, max);
    if (ended && !process_has_output(command->process)) {
        evbuffer_add_printf(
            out,
            "<rsp:Stream Name=\"stdout\" CommandId=\"%s\" End=\"true\"></rsp:Stream>"
            "<rsp:Stream Name=\"stderr\" CommandId=\"%s\" End=\"true\"></rsp:Stream>"
            "<rsp:CommandState CommandId=\"%s\" State=\"" R "/CommandState/Done\"><rsp:ExitCode>"
            "%lld</rsp:ExitCode></rsp:CommandState>",
            command->id, command->id, command->id, code);
    } else {
        evbuffer_add_printf(
            out, "<rsp:CommandState CommandId=\"%s\" State=\"" R "/CommandState/Running\"/>",
            command->id);
    }
    evbuffer_add_printf(out, "</rsp:ReceiveResponse>");
    finish_response(message, out);
}

static void on_receive_timeout(evutil_socket_t fd, short what, void *arg)
{
    struct receive *receive = arg;
    struct message *message = receive->message;

    (void)fd;
    (void)what;
    receive_free(receive);
    send_fault(
        message, "w:TimedOut", 2150858793u,
        "The WS-Management service cannot complete the operation within the time specified in "
        "OperationTimeout.");
}

/* Drops the login and the pending Receive of a closed connection. */
static void on_connection_closed(struct evhttp_connection *connection, void *arg)
{
    struct host *host = arg;
    struct shell *shell;
    struct command *command;

    negotiate_forget_login(connection);
    DL_FOREACH(host->shells, shell)
    {
        DL_FOREACH(shell->commands, command)
        {
            if (command->receive != NULL &&
                evhttp_request_get_connection(command->receive->message->request) == connection) {
                message_free(command->receive->message);
                receive_free(command->receive);
            }
        }
    }
}

static void on_receive(struct message *message, struct command *command)
{
    struct receive *receive = calloc(1, sizeof *receive);
    long long code;
    struct timeval wait = {
        (time_t)message->timeout_s,
        (suseconds_t)((message->timeout_s - (double)(time_t)message->timeout_s) * 1e6)};

    receive->message = message;
    receive->command = command;
    receive->timer = event_new(message->host->lab->base, -1, 0, on_receive_timeout, receive);
    command->receive = receive;
    if (process_has_output(command->process) || process_ended(command->process, &code)) {
        answer_receive(receive);
        return;
    }
    evhttp_connection_set_closecb(
        evhttp_request_get_connection(message->request), on_connection_closed, message->host);
    event_add(receive->timer, &wait);
}

/* ---- Dispatch -------------------------------------------------------------------------------- */

static void on_signal(struct message *message, struct command *command)
{
    struct evbuffer *out = begin_response(message, R "/SignalResponse");

    evbuffer_add_printf(out, "<rsp:SignalResponse/>");
    finish_response(message, out);
    command_free(command);
}

static void on_delete(struct message *message, struct shell *shell)
{
    shell_free(shell);
    finish_response(message, begin_response(message, XFER "DeleteResponse"));
}

static void dispatch_in_shell(struct message *message)
{
    expire_shells(message->host);

    struct shell *shell = find_shell(message);
    struct command *command;
    char text[16];

    if (shell != NULL && wsman_has_fault(message->host, "forgets_shells", text, sizeof text)) {
        shell_free(shell);
        shell = NULL;
    }
    if (shell == NULL) {
        send_fault(
            message, "w:InvalidSelectors", 2150858843u,
            "The request for the Windows Remote Shell failed because the shell was not found.");
        return;
    }
    shell->used = time(NULL);
    if (strcmp(message->action, XFER "Delete") == 0) {
        on_delete(message, shell);
        return;
    }
    if (strcmp(message->action, R "/Command") == 0) {
        on_command(message, shell);
        return;
    }
    command = find_command(shell, message->command);
    if (command == NULL) {
        send_fault(message, "w:InvalidParameter", 2150858843u, "The command was not found.");
    } else if (strcmp(message->action, R "/Send") == 0) {
        on_send(message, command);
    } else if (strcmp(message->action, R "/Receive") == 0) {
        on_receive(message, command);
    } else if (strcmp(message->action, R "/Signal") == 0) {
        on_signal(message, command);
    } else {
        send_fault(message, "a:ActionNotSupported", 2150858778u, "The action is not supported.");
    }
}

void wsman_close_all(struct host *host)
{
    struct command *command;

    while (host->shells != NULL) {
        DL_FOREACH(host->shells->commands, command)
        {
            if (command->receive != NULL) {
                struct evhttp_connection *connection =
                    evhttp_request_get_connection(command->receive->message->request);

                message_free(command->receive->message);
                receive_free(command->receive);
                negotiate_forget_login(connection);
                evhttp_connection_set_closecb(connection, NULL, NULL);
                evhttp_connection_free(connection);
            }
        }
        shell_free(host->shells);
    }
}

/* Returns the kind of login, or NULL if it is refused. Basic is accepted only over https;
 * Enable-PSRemoting leaves it off. */
static const char *authenticate(struct host *host, struct evhttp_request *request, bool tls)
{
    const char *header =
        evhttp_find_header(evhttp_request_get_input_headers(request), "Authorization");
    char plain[256], wanted[512] = "Basic ";

    snprintf(plain, sizeof plain, "%s:%s", host->lab->user, host->lab->password);
    EVP_EncodeBlock((unsigned char *)wanted + 6, (unsigned char *)plain, (int)strlen(plain));
    if (tls && header != NULL && strcmp(header, wanted) == 0) {
        return "Basic";
    }
    if (header != NULL && strncmp(header, "Basic ", 6) == 0) {
        lab_notify(host, "refused", "Basic");
    }
    evhttp_connection_set_closecb(
        evhttp_request_get_connection(request), on_connection_closed, host);
    return negotiate_login(host, request);
}

/* Sends a 401. Only a domain member offers Kerberos; here that is a host with a keytab. */
static void send_unauthorized(struct host *host, struct evhttp_request *request, bool tls)
{
    struct evkeyvalq *headers = evhttp_request_get_output_headers(request);
    char text[64];

    if (evhttp_find_header(headers, "WWW-Authenticate") == NULL) {
        evhttp_add_header(headers, "Connection", "close"); /* as http.sys does without a token */
        evhttp_add_header(headers, "WWW-Authenticate", "Negotiate");
        if (getenv("KRB5_KTNAME") != NULL &&
            !wsman_has_fault(host, "only_negotiate", text, sizeof text)) {
            evhttp_add_header(headers, "WWW-Authenticate", "Kerberos");
        }
        if (tls) {
            evhttp_add_header(headers, "WWW-Authenticate", "Basic realm=\"WSMAN\"");
        }
    }
    if (wsman_has_fault(host, "skewed", text, sizeof text)) {
        time_t then = time(NULL) + atoi(text);
        struct tm date;

        evutil_date_rfc1123(text, sizeof text, gmtime_r(&then, &date));
        evhttp_add_header(headers, "Date", text);
    }
    evhttp_send_reply(request, 401, "Unauthorized", NULL);
}

/* Applies a transport fault: drops the connection or sends a proxy's response. Returns true if it
 * did. */
static bool apply_transport_fault(struct host *host, struct evhttp_request *request)
{
    struct evbuffer *page;
    char text[64];

    if (wsman_has_fault(host, "down", text, sizeof text)) {
        struct evhttp_connection *connection = evhttp_request_get_connection(request);

        wsman_close_all(host);
        evhttp_connection_free(connection);
    } else if (wsman_has_fault(host, "status", text, sizeof text)) {
        evhttp_send_reply(request, atoi(text), "Trouble", NULL);
    } else if (wsman_has_fault(host, "page", text, sizeof text)) {
        page = evbuffer_new();
        evbuffer_add_printf(
            page, "<!DOCTYPE html><HTML><body><h1>Access blocked</h1></body></HTML>");
        evhttp_send_reply(request, atoi(text), "Proxy", page);
        evbuffer_free(page);
    } else {
        return false;
    }
    return true;
}

void wsman_request(struct evhttp_request *request, void *arg)
{
    struct host *host = arg;
    bool tls = bufferevent_openssl_get_ssl(evhttp_connection_get_bufferevent(
                   evhttp_request_get_connection(request))) != NULL;
    const char *login;
    struct message *message;
    char text[64];

    if (apply_transport_fault(host, request)) {
        return;
    }
    if (wsman_has_fault(host, "forgets_logins", text, sizeof text)) {
        negotiate_forget_login(evhttp_request_get_connection(request));
    }
    login = wsman_has_fault(host, "denied", text, sizeof text) ? NULL
                                                               : authenticate(host, request, tls);
    if (login == NULL) {
        send_unauthorized(host, request, tls);
        return;
    }
    if (evbuffer_get_length(evhttp_request_get_input_buffer(request)) == 0) {
        evhttp_send_reply(request, 200, "", NULL);
        return;
    }
    if (!negotiate_unseal(request) && !tls) { /* AllowUnencrypted is false */
        lab_notify(host, "refused", "in clear");
        evhttp_send_reply(request, 500, "", NULL);
        return;
    }
    message = message_parse(host, request);
    if (message == NULL) {
        evhttp_send_reply(request, 400, "Bad Request", NULL);
        return;
    }
    message->login = login;
    if (message->message_id[0] == '\0' || strcmp(message->resource, CMD) != 0 ||
        message->to[0] == '\0') {
        send_fault(
            message, "w:InvalidResourceURI", 2150858778u, "The request is not as it must be.");
    } else if (wsman_has_fault(host, "fault", text, sizeof text)) {
        send_fault(
            message, "w:InternalError", (unsigned)strtoul(text, NULL, 10), "It is told to fail.");
    } else if (strcmp(message->action, XFER "Create") == 0) {
        on_create(message);
    } else {
        dispatch_in_shell(message);
    }
}

void wsman_push_counts(lua_State *L, const struct host *host)
{
    struct shell *shell;
    struct command *command;
    int commands = 0;

    DL_FOREACH(host->shells, shell)
    {
        DL_FOREACH(shell->commands, command)
        {
            commands++;
        }
    }
    lua_createtable(L, 0, 2);
    lua_pushinteger(L, host->n_shells + ssh_count(host));
    lua_setfield(L, -2, "shells");
    lua_pushinteger(L, commands + ssh_count(host));
    lua_setfield(L, -2, "commands");
}
