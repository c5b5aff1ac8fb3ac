/* Answers, and the client of control that waits for one. */
#include "control/api/internal.h"
#include "control/page/page.h"

#include <event2/buffer.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

/* ---- Answers ---------------------------------------------------------------------------- */

/* What all answers have at their top; the next request may take its time. */
static void call_begin(struct evhttp_request *request, const char *type)
{
    struct evkeyvalq *headers = evhttp_request_get_output_headers(request);
    struct api_visit *visit = api_visit_of(request);

    evhttp_add_header(headers, "Content-Type", type);
    evhttp_add_header(headers, "X-Content-Type-Options", "nosniff");
    if (evhttp_find_header(headers, "Cache-Control") == NULL) {
        evhttp_add_header(headers, "Cache-Control", "no-store");
    }
    if (visit != NULL) {
        api_visit_answered(visit);
    }
}

/* To HEAD without the body, which evhttp would send. */
static void call_end(
    struct evhttp_request *request, int status, const char *type, struct evbuffer *body)
{
    bool wanted = evhttp_request_get_command(request) != EVHTTP_REQ_HEAD;

    call_begin(request, type);
    evhttp_send_reply(request, status, NULL, wanted ? body : NULL);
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

/* The words of the socket's errors in the numbers of RFC 9110. */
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

    api_answer_bytes(
        request, status != 0 ? status : status_of(answer), "application/json", text, strlen(text));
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
    struct evkeyvalq *in = evhttp_request_get_input_headers(request);
    struct evkeyvalq *out = evhttp_request_get_output_headers(request);
    const char *known = evhttp_find_header(in, "If-None-Match");
    const char *accepts = evhttp_find_header(in, "Accept-Encoding");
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

struct api_call {
    struct control_client client; /* first, so that one is the other */
    struct api *api;
    struct evhttp_request *request;
    json_t *answer;     /* the last line that was said */
    struct event *over; /* from the loop: the client is in use where it ends */
    struct api_call *prev, *next;
};

/* Steps on the way are for GET /v1/events; here only the end counts. */
static void on_line(struct control_client *client, json_t *line)
{
    struct api_call *call = (struct api_call *)client;

    if (json_object_get(line, "ok") == NULL) {
        json_decref(line);
        return;
    }
    json_decref(call->answer);
    call->answer = line;
}

static void on_next(struct control_client *client)
{
    event_active(((struct api_call *)client)->over, EV_TIMEOUT, 0);
}

static void call_free(struct api_call *call)
{
    DL_DELETE(call->api->calls, call);
    control_client_fini(&call->client);
    event_free(call->over);
    json_decref(call->answer);
    free(call);
}

/* One that was waited for has begun. */
static bool was_refused(const json_t *answer)
{
    int status = status_of(answer);

    return status >= 400 && status < 500 && json_object_get(answer, "took_ms") == NULL;
}

static void on_over(evutil_socket_t fd, short what, void *arg)
{
    struct api_call *call = arg;

    (void)fd;
    (void)what;
    if (was_refused(call->answer)) {
        api_key_forget(call->api, call->request);
    }
    api_answer(call->request, 0, json_incref(call->answer));
    call_free(call);
}

void api_call(
    struct api *api, struct evhttp_request *request, const struct api_person *person,
    json_t *wanted)
{
    static const struct control_client_ops ops = {on_line, on_next};
    struct api_call *call = calloc(1, sizeof *call);

    call->over = event_new(api->control->setup.base, -1, 0, on_over, call);
    call->api = api;
    call->request = request;
    call->client.may_act = person->may_act;
    snprintf(call->client.who, sizeof call->client.who, "%s", person->name);
    snprintf(call->client.via, sizeof call->client.via, "API from %.64s", api_from(request));
    control_client_init(&call->client, api->control, &ops);
    DL_APPEND(api->calls, call);
    control_request(&call->client, wanted);
    json_decref(wanted);
    if (!control_busy(&call->client)) {
        on_next(&call->client);
    }
}

void api_calls_free(struct api *api)
{
    struct api_call *call, *next;

    DL_FOREACH_SAFE(api->calls, call, next)
    {
        api_refuse(
            call->request, 503, "refused", "batond ends; what has begun goes on when it is back");
        call_free(call);
    }
}
