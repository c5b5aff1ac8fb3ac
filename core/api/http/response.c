/* Answers, and the client that waits for one. */
#include "api/http/internal.h"
#include "api/page/page.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

/* ---- Answers ---------------------------------------------------------------------------- */

static const struct timeval idle = {API_IDLE_MS / 1000, 0};

static void start_idle_time(struct evhttp_request *request)
{
    struct api_visit *visit = api_visit_of(request);

    if (visit != NULL) {
        api_visit_answered(visit);
    }
}

static void on_answer_sent(struct evhttp_request *request, void *unused)
{
    (void)unused;
    bufferevent_set_timeouts(
        evhttp_connection_get_bufferevent(evhttp_request_get_connection(request)), &idle, &idle);
    start_idle_time(request);
}

void api_suspend_idle_timeout(struct evhttp_request *request)
{
    bufferevent_set_timeouts(
        evhttp_connection_get_bufferevent(evhttp_request_get_connection(request)), NULL, &idle);
    evhttp_request_set_on_complete_cb(request, on_answer_sent, NULL);
    api_visit_asked(api_visit_of(request));
}

/* Adds the headers that all answers have. */
static void call_begin(struct evhttp_request *request, const char *type)
{
    struct evkeyvalq *headers = evhttp_request_get_output_headers(request);

    evhttp_add_header(headers, "Content-Type", type);
    evhttp_add_header(headers, "X-Content-Type-Options", "nosniff");
    if (evhttp_find_header(headers, "Cache-Control") == NULL) {
        evhttp_add_header(headers, "Cache-Control", "no-store");
    }
}

/* To HEAD without the body, which evhttp would send. */
static void call_end(
    struct evhttp_request *request, int status, const char *type, struct evbuffer *body)
{
    bool wanted = evhttp_request_get_command(request) != EVHTTP_REQ_HEAD;
    struct evhttp_connection *connection = evhttp_request_get_connection(request);

    call_begin(request, type);
    start_idle_time(request); /* also for a client that reads the answer byte by byte */
    evhttp_send_reply(request, status, NULL, wanted ? body : NULL);
    if (connection != NULL) { /* once more: evhttp does not notice if the kernel refuses */
        bufferevent_enable(evhttp_connection_get_bufferevent(connection), EV_WRITE);
    }
}

void api_answer_begin(struct evhttp_request *request, const char *type)
{
    call_begin(request, type);
    evhttp_send_reply_start(request, 200, NULL);
}

void api_answer_bytes(
    struct evhttp_request *request, int status, const char *type, const void *bytes, size_t len)
{
    struct evbuffer *body = evbuffer_new();

    evbuffer_add(body, bytes, len);
    call_end(request, status, type, body);
    evbuffer_free(body);
}

/* The words of our errors in the numbers of RFC 9110. */
static int status_of(const json_t *answer)
{
    static const struct {
        const char *code;
        int status;
    } known[] = {
        {"invalid", 400}, {"forbidden", 403}, {"not-found", 404}, {"refused", 409},
        {"timeout", 504}, {"limit", 429},     {"elsewhere", 404},
    };
    const char *code = json_string_value(json_object_get(json_object_get(answer, "error"), "code"));
    size_t i;

    if (json_is_true(json_object_get(answer, "ok"))) {
        return 200;
    }
    for (i = 0; code != NULL && i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(known[i].code, code) == 0) {
            return known[i].status;
        }
    }
    return 500;
}

void api_answer(struct evhttp_request *request, int status, json_t *answer)
{
    char *text = json_dumps(answer, JSON_COMPACT);
    size_t len = strlen(text);

    text[len++] = '\n'; /* in the place of its end */
    api_answer_bytes(
        request, status != 0 ? status : status_of(answer), "application/json", text, len);
    free(text);
    json_decref(answer);
}

void api_refuse(
    struct evhttp_request *request, int status, const char *code, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    api_answer(
        request, status,
        json_pack("{s:b,s:{s:s,s:o}}", "ok", 0, "error", "code", code, "text", text_json(text)));
}

const char *api_header(struct evhttp_request *request, const char *name)
{
    return evhttp_find_header(evhttp_request_get_input_headers(request), name);
}

const char *api_from(struct evhttp_request *request)
{
    struct evhttp_connection *connection = evhttp_request_get_connection(request);
    char *address = NULL;
    uint16_t port;

    if (connection != NULL) {
        evhttp_connection_get_peer(connection, &address, &port);
    }
    if (address == NULL) {
        return "somewhere";
    }
    /* Who comes by IPv4 to a socket for both is ::ffff:10.9.0.7 there (RFC 4291, 2.5.5.2). */
    return strncmp(address, "::ffff:", 7) == 0 ? address + 7 : address;
}

/* ---- The page --------------------------------------------------------------------------- */

bool api_page(struct evhttp_request *request, const char *path)
{
    const struct page_asset *asset = page_find(path);
    struct evkeyvalq *out = evhttp_request_get_output_headers(request);
    const char *known = api_header(request, "If-None-Match");
    const char *accepts = api_header(request, "Accept-Encoding");
    enum evhttp_cmd_type method = evhttp_request_get_command(request);

    if (asset == NULL || (method != EVHTTP_REQ_GET && method != EVHTTP_REQ_HEAD)) {
        return false;
    }
    evhttp_add_header(out, "Content-Security-Policy", page_policy());
    evhttp_add_header(out, "Referrer-Policy", "no-referrer");
    evhttp_add_header(out, "Cache-Control", "no-cache"); /* asked for again, by its ETag */
    evhttp_add_header(out, "ETag", asset->etag);
    evhttp_add_header(out, "Vary", "Accept-Encoding");
    if (known != NULL && strcmp(known, asset->etag) == 0) {
        call_end(request, 304, asset->type, NULL);
    } else if (asset->gzip != NULL && accepts != NULL && strstr(accepts, "gzip") != NULL) {
        evhttp_add_header(out, "Content-Encoding", "gzip");
        api_answer_bytes(request, 200, asset->type, asset->gzip, asset->gzip_len);
    } else {
        api_answer_bytes(request, 200, asset->type, asset->plain, asset->plain_len);
    }
    return true;
}

/* ---- Calls ------------------------------------------------------------------------------ */

#define JSON_LINES "application/x-ndjson"

static void call_free(struct control_client *client)
{
    control_wait_end(client);
    if (client->question != NULL) {
        client->question->client = NULL;
    }
    DL_DELETE(client->control->clients, client);
    event_free(client->answered);
    free(client);
}

static void on_answered(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    call_free(arg);
}

/* One that was waited for has begun. */
static bool was_refused(const json_t *answer)
{
    int status = status_of(answer);

    return status >= 400 && status < 500 && json_object_get(answer, "took_ms") == NULL;
}

static void send_line(struct control_client *client, const json_t *line)
{
    struct evbuffer *chunk = evbuffer_new();
    char *text = json_dumps(line, JSON_COMPACT);

    if (!client->streams) {
        api_answer_begin(client->request, JSON_LINES);
        client->streams = true;
    }
    evbuffer_add_printf(chunk, "%s\n", text);
    evhttp_send_reply_chunk(client->request, chunk);
    evbuffer_free(chunk);
    free(text);
}

void control_send(struct control_client *client, json_t *line)
{
    const char *accepts = api_header(client->request, "Accept");

    if (accepts != NULL && strstr(accepts, JSON_LINES) != NULL) {
        send_line(client, line);
    }
    json_decref(line);
}

void control_answer(struct control_client *client, json_t *answer)
{
    if (was_refused(answer)) {
        api_key_forget(client->control->api, client->request);
    }
    if (client->streams) {
        send_line(client, answer);
        evhttp_send_reply_end(client->request);
        json_decref(answer);
    } else {
        api_answer(client->request, 0, answer);
    }
    client->request = NULL;
    event_active(client->answered, EV_TIMEOUT, 0);
}

void api_call(
    struct api *api, struct evhttp_request *request, const struct api_person *person,
    command_fn *run, const struct command *command)
{
    struct control_client *client = calloc(1, sizeof *client);

    client->control = api->control;
    client->request = request;
    client->answered = event_new(api->control->setup.base, -1, 0, on_answered, client);
    client->may_act = person->may_act;
    snprintf(client->who, sizeof client->who, "%s", person->name);
    if (person->local) {
        snprintf(client->via, sizeof client->via, "socket");
    } else {
        snprintf(client->via, sizeof client->via, "API from %.64s", api_from(request));
    }
    DL_APPEND(api->control->clients, client);
    run(client, command);
    if (client->wait.controller == NULL && client->question == NULL) {
        call_free(client);
    }
}

void api_calls_free(struct api *api)
{
    struct control_client *client, *next;

    DL_FOREACH_SAFE(api->control->clients, client, next)
    {
        if (client->request != NULL && client->streams) {
            evhttp_send_reply_end(client->request);
        } else if (client->request != NULL) {
            api_refuse(
                client->request, 503, "refused",
                "batond is stopping; what has begun goes on when it is back");
        }
        call_free(client);
    }
}
