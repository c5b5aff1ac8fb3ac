/* What monitoring systems read: metrics, and a group's verdict. */
#include "api/http/internal.h"
#include "api/status/verdict.h"
#include "engine/pool/pool.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

/* ---- Metrics ---------------------------------------------------------------------------- */

#define METRICS_PIECE ((size_t)16 * 1024) /* takes some 0.1 ms */

/* One who is being told the metrics: the next piece when they have the one before. */
struct api_scrape {
    struct api *api;
    struct evhttp_request *request;
    int64_t at;
    bool begun;
    struct api_scrape *prev, *next;
};

static void scrape_free(struct api_scrape *scrape)
{
    DL_DELETE(scrape->api->scrapes, scrape);
    evhttp_send_reply_end(scrape->request); /* frees it, also where its connection has gone */
    free(scrape);
}

static void free_text(const void *text, size_t len, void *arg)
{
    (void)len;
    (void)arg;
    free((void *)(uintptr_t)text);
}

/* A piece of what Prometheus reads: see metrics_text. */
static char *next_piece(struct api *api, int64_t *at, size_t *len)
{
    const struct control_setup *setup = &api->control->setup;
    struct metrics_facts facts = {
        .version = BATON_VERSION,
        .socket_clients = api_socket_clients(api->socket),
        .api_clients = api->n_visits,
        .journal_errors = journal_errors(setup->journal),
        .shares = setup->pool != NULL};
    struct pool_state state;

    if (facts.shares) {
        pool_look(setup->pool, &state);
        facts.proven = state.proven_ms != 0;
    }
    return metrics_text(api->control->metrics, &facts, METRICS_PIECE, at, len);
}

static void on_sent(struct evhttp_connection *connection, void *arg);

static void monitor_go_on(struct api_scrape *scrape)
{
    struct evbuffer *piece;
    size_t len;
    char *text;

    if (scrape->begun && scrape->at == 0) {
        scrape_free(scrape);
        return;
    }
    scrape->begun = true;
    piece = evbuffer_new();
    text = next_piece(scrape->api, &scrape->at, &len);
    evbuffer_add_reference(piece, text, len, free_text, NULL);
    evhttp_send_reply_chunk_with_cb(scrape->request, piece, on_sent, scrape);
    evbuffer_free(piece);
}

/* It is also called late, for what was sent before the last piece. Who then says that this was the
 * end makes libevent 2.1 forget the rest. */
static void on_sent(struct evhttp_connection *connection, void *arg)
{
    struct bufferevent *stream = evhttp_connection_get_bufferevent(connection);

    if (evbuffer_get_length(bufferevent_get_output(stream)) == 0) {
        monitor_go_on(arg);
    }
}

void api_metrics(struct control_client *client, const struct command *command)
{
    static const char type[] = "text/plain; version=0.0.4";
    struct evhttp_request *request = client->request;
    struct api *api = client->control->api;
    struct api_scrape *scrape;

    (void)command;
    if (evhttp_request_get_command(request) == EVHTTP_REQ_HEAD) {
        api_answer_bytes(request, 200, type, "", 0);
        return;
    }
    scrape = calloc(1, sizeof *scrape);
    scrape->api = api;
    scrape->request = request;
    DL_APPEND(api->scrapes, scrape);
    api_answer_begin(request, type);
    monitor_go_on(scrape);
}

void api_scrapes_tick(struct api *api)
{
    struct api_scrape *scrape, *next;

    DL_FOREACH_SAFE(api->scrapes, scrape, next)
    {
        if (evhttp_request_get_connection(scrape->request) == NULL) {
            scrape_free(scrape);
        }
    }
}

void api_scrapes_free(struct api *api)
{
    struct api_scrape *scrape, *next;

    DL_FOREACH_SAFE(api->scrapes, scrape, next)
    {
        scrape_free(scrape);
    }
}

/* ---- Verdicts --------------------------------------------------------------------------- */

void api_check(struct control_client *client, const struct command *command)
{
    struct evhttp_request *request = client->request;
    struct baton_error error;
    const struct controller *controller = control_find(client->control, command->group, &error);
    enum verdict_format format = VERDICT_JSON;
    enum verdict_level level;
    json_t *groups = json_array();
    char *text;

    if (controller != NULL) {
        json_array_append_new(groups, control_json_group(controller, client->control->setup.world));
    }
    if (command->format != NULL && !verdict_format_of(command->format, &format)) {
        api_refuse(
            request, 400, "invalid", "format=%.64s: must be json, nagios or prtg", command->format);
    } else if (controller == NULL) {
        api_refuse(request, 404, baton_err_name(error.code), "%s", error.text);
    } else {
        text = verdict_text(groups, format, &level);
        api_answer_bytes(
            request, 200,
            format == VERDICT_NAGIOS ? "text/plain; charset=utf-8" : "application/json", text,
            strlen(text));
        free(text);
    }
    json_decref(groups);
}
