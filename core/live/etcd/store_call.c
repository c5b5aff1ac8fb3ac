/* Sends a call to one etcd server, then to further ones, until one returns a good response. */
#include "live/etcd/store_internal.h"

#include "live/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define TOKEN_TIMEOUT_US INT64_C(10000000)

enum stage {
    STAGE_IDLE = 0, /* this etcd server is untried in this round of retries */
    STAGE_VERSION,
    STAGE_TOKEN, /* waiting for the etcd login to return an auth token */
    STAGE_CALL,
    STAGE_FAILED, /* this etcd server has failed in this round of retries */
};

struct attempt {
    struct curl_transfer transfer; /* must be first: the libcurl callback casts it */
    struct store_call *call;
    enum stage stage;
    unsigned token;     /* which login's auth token was sent (store.n_tokens) */
    bool token_renewed; /* the request was already retried with a new auth token */
    int64_t sent_us;
};

struct store_call {
    struct store *store;
    const char *path;
    char *body;
    store_done_fn *done;
    void *arg;
    int n_tried; /* etcd servers tried in this round of retries, from index `first` */
    int first;
    bool refusal_is_final;
    bool maybe_executed; /* an attempt had no clear result, so etcd may have executed the call */
    struct event timer;
    char why[ETCD_DETAIL_MAX];
    struct attempt attempt[STORE_ENDPOINTS_MAX];
    struct store_call *prev, *next;
};

static void advance_attempt(struct attempt *attempt);
static void try_next_server(struct store_call *call);

static int get_endpoint_index(const struct attempt *attempt)
{
    return (int)(attempt - attempt->call->attempt);
}

/* Returns true for etcd's key-value calls. etcd checks no auth token for lease renewals and most
 * status queries. */
static bool needs_token(const struct store_call *call)
{
    return strncmp(call->path, "/kv/", strlen("/kv/")) == 0;
}

/* Switches an unresponsive endpoint between its cached addresses and a new DNS lookup. A working
 * endpoint keeps using the cache, so that a DNS outage does not make etcd unreachable. */
static void toggle_dns_cache(const struct attempt *attempt)
{
    struct store_endpoint *endpoint = &attempt->call->store->endpoint[get_endpoint_index(attempt)];

    endpoint->resolve_again = !endpoint->resolve_again;
}

/* ---- Ending an attempt ---- */

static void finish_call(struct attempt *attempt, enum etcd_meaning meaning, const char *text)
{
    struct store_call *call = attempt->call;

    call->store->last_good = get_endpoint_index(attempt);
    call->done(call->arg, meaning, text, call->store->endpoint[get_endpoint_index(attempt)].url);
}

/* Returns true if the call has failed on every etcd server in this round of retries. */
static bool have_all_failed(const struct store_call *call)
{
    for (int i = 0; i < call->store->n_endpoints; i++) {
        if (call->attempt[i].stage != STAGE_FAILED) {
            return false;
        }
    }
    return true;
}

static void fail_attempt(struct attempt *attempt, const char *why)
{
    struct store_call *call = attempt->call;
    struct store *store = call->store;

    snprintf(
        call->why, sizeof call->why, "%s: %.400s", store->endpoint[get_endpoint_index(attempt)].url,
        why);
    curl_transfer_fini(&attempt->transfer);
    attempt->stage = STAGE_FAILED;
    if (have_all_failed(call)) {
        for (int i = 0; i < store->n_endpoints; i++) {
            call->attempt[i].stage = STAGE_IDLE;
            call->attempt[i].token_renewed = false;
        }
        call->n_tried = 0;
        call->first = (call->first + 1) % store->n_endpoints;
        util_set_timer_ms(&call->timer, STORE_RETRY_MS);
    } else {
        try_next_server(call);
    }
}

/* ---- Stages of an attempt ---- */

static void handle_version(struct attempt *attempt, const char *body)
{
    struct store_endpoint *endpoint = &attempt->call->store->endpoint[get_endpoint_index(attempt)];
    char why[ETCD_DETAIL_MAX];

    endpoint->gateway = etcd_choose_api(body, why, sizeof why);
    if (endpoint->gateway == NULL) {
        fail_attempt(attempt, why);
        return;
    }
    advance_attempt(attempt);
}

static bool is_final_error(const struct attempt *attempt)
{
    const struct store_call *call = attempt->call;
    int n_running = 0;

    for (int i = 0; i < call->store->n_endpoints; i++) {
        n_running += call->attempt[i].stage == STAGE_CALL;
    }
    return call->refusal_is_final && !call->maybe_executed && n_running == 1;
}

static void handle_response(
    struct attempt *attempt, enum etcd_meaning meaning, const char *body, const char *why)
{
    struct store *store = attempt->call->store;

    if (needs_token(attempt->call)) {
        store->unanswered_us = 0;
    }
    switch (meaning) {
    case ETCD_GOOD:
    case ETCD_NO_LEASE:
    case ETCD_LEASE_THERE:
        finish_call(attempt, meaning, body);
        break;
    case ETCD_TOKEN:
        if (config_etcd(store->live->config)->user != NULL && !attempt->token_renewed) {
            attempt->token_renewed = true;
            store->auth_disabled = false;
            if (attempt->token == store->n_tokens) { /* no newer auth token has arrived */
                explicit_bzero(store->token, sizeof store->token);
            }
            advance_attempt(attempt);
            return;
        }
        fail_attempt(attempt, why);
        break;
    case ETCD_REFUSED:
        if (is_final_error(attempt)) {
            finish_call(attempt, meaning, why);
            return;
        }
        fail_attempt(attempt, why);
        break;
    default:
        attempt->call->maybe_executed = true;
        fail_attempt(attempt, why);
        break;
    }
}

static void on_transfer_done(struct curl_transfer *transfer, CURLcode code)
{
    struct attempt *attempt = (struct attempt *)transfer;
    char why[ETCD_DETAIL_MAX] = "", *body;
    enum etcd_meaning meaning;
    long status = 0;

    if (code != CURLE_OK) {
        attempt->call->maybe_executed =
            attempt->call->maybe_executed || attempt->stage == STAGE_CALL;
        curl_transfer_classify(transfer, code, why, sizeof why);
        toggle_dns_cache(attempt);
        fail_attempt(attempt, why);
        return;
    }
    attempt->call->store->endpoint[get_endpoint_index(attempt)].resolve_again = false;
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    body = transfer->body != NULL ? transfer->body : strdup("");
    transfer->body = NULL;
    curl_transfer_fini(transfer);
    secret_redact(body, strlen(body), attempt->call->store->token); /* error responses are logged */
    if (attempt->stage == STAGE_VERSION) {
        handle_version(attempt, body);
    } else {
        meaning = etcd_classify_response((int)status, body, why, sizeof why);
        /* may free the etcd call and `attempt` */
        handle_response(attempt, meaning, body, why);
    }
    free(body);
}

static void send_request(struct attempt *attempt, const char *path, const char *post)
{
    struct store *store = attempt->call->store;
    const char *gateway = store->endpoint[get_endpoint_index(attempt)].gateway;
    char full[96], why[ETCD_DETAIL_MAX];

    snprintf(full, sizeof full, "%s%s", post != NULL ? gateway : "", path);
    if (!store_start_transfer(
            store, &attempt->transfer, get_endpoint_index(attempt), full, post, on_transfer_done,
            why, sizeof why)) {
        toggle_dns_cache(attempt);
        fail_attempt(attempt, why);
    }
}

/* Sends the next request to one etcd server: the version query, a login, or the call itself. */
static void advance_attempt(struct attempt *attempt)
{
    struct store *store = attempt->call->store;
    char why[ETCD_DETAIL_MAX];

    curl_transfer_fini(&attempt->transfer);
    attempt->sent_us = live_uptime_us();
    if (store->endpoint[get_endpoint_index(attempt)].gateway == NULL) {
        attempt->stage = STAGE_VERSION;
        send_request(attempt, "/version", NULL);
    } else if (store->token[0] == 0 && !store->auth_disabled) {
        attempt->stage = STAGE_TOKEN;
        if (!store_login_start(
                &store->endpoint[get_endpoint_index(attempt)].login, why, sizeof why)) {
            fail_attempt(attempt, why);
        }
    } else {
        attempt->stage = STAGE_CALL;
        attempt->token = store->n_tokens;
        send_request(attempt, attempt->call->path, attempt->call->body);
    }
}

/* ---- Server selection ---- */

/* Returns true if the request to an etcd server is too recent to resend, which would discard its
 * response. */
static bool is_recent(const struct attempt *attempt)
{
    return attempt->stage != STAGE_FAILED &&
           live_uptime_us() - attempt->sent_us < STORE_ATTEMPT_MS * INT64_C(1000);
}

/* Restarts the oldest attempt when all servers have been tried and none has responded. A server may
 * have forwarded the call to a leader that has failed, and may know the new leader by now. */
static void resend_oldest(struct store_call *call)
{
    struct attempt *oldest = NULL;

    for (int i = 0; i < call->store->n_endpoints; i++) {
        struct attempt *attempt = &call->attempt[i];

        if (attempt->stage != STAGE_IDLE && !is_recent(attempt) &&
            (oldest == NULL || attempt->sent_us < oldest->sent_us)) {
            oldest = attempt;
        }
    }
    util_set_timer_ms(&call->timer, STORE_HEDGE_MS);
    if (oldest != NULL) {
        call->maybe_executed = call->maybe_executed || oldest->stage == STAGE_CALL;
        if (oldest->stage != STAGE_FAILED) {
            toggle_dns_cache(oldest);
        }
        advance_attempt(oldest);
    }
}

static void try_next_server(struct store_call *call)
{
    int n = call->store->n_endpoints;

    while (call->n_tried < n) {
        struct attempt *attempt = &call->attempt[(call->first + call->n_tried++) % n];

        if (attempt->stage == STAGE_IDLE) {
            util_set_timer_ms(&call->timer, STORE_HEDGE_MS);
            advance_attempt(attempt);
            return;
        }
    }
}

/* Tries the next etcd server if the current one is slow, or retries all servers after a delay. */
static void on_retry(evutil_socket_t fd, short what, void *arg)
{
    struct store_call *call = arg;

    (void)fd;
    (void)what;
    if (call->n_tried < call->store->n_endpoints) {
        try_next_server(call);
    } else {
        resend_oldest(call);
    }
}

static bool awaits_login(const struct store_call *call)
{
    int i = 0;

    while (i < call->store->n_endpoints && call->attempt[i].stage != STAGE_TOKEN) {
        i++;
    }
    return i < call->store->n_endpoints;
}

/* Retries all etcd calls that waited for an auth token, beginning at the server that issued it. */
void store_call_on_login(struct store *store, int endpoint)
{
    struct store_call *call;

    DL_FOREACH(store->calls, call)
    {
        if (!awaits_login(call)) {
            continue;
        }
        for (int i = 0; i < store->n_endpoints; i++) {
            if (call->attempt[i].stage == STAGE_TOKEN) {
                call->attempt[i].stage = STAGE_IDLE;
            }
        }
        call->first = endpoint;
        call->n_tried = 0;
        try_next_server(call);
    }
}

void store_call_on_login_error(struct store *store, int endpoint, const char *why)
{
    struct store_call *call;

    DL_FOREACH(store->calls, call)
    {
        if (call->attempt[endpoint].stage == STAGE_TOKEN) {
            fail_attempt(&call->attempt[endpoint], why);
        }
    }
}

/* Discards the auth token if calls that use it have had no response for a while. A token contains a
 * position in etcd's log, and an etcd restored from a backup blocks until it reaches it again. */
static void drop_stale_token(struct store *store)
{
    if (store->unanswered_us == 0) {
        store->unanswered_us = live_uptime_us();
    } else if (live_uptime_us() - store->unanswered_us > TOKEN_TIMEOUT_US) {
        explicit_bzero(store->token, sizeof store->token);
        store->unanswered_us = 0;
    }
}

struct store_call *store_call_start(
    struct store *store, const char *path, char *body, bool refusal_is_final, store_done_fn *done,
    void *arg)
{
    struct store_call *call = calloc(1, sizeof *call);

    call->store = store;
    call->path = path;
    if (needs_token(call)) {
        drop_stale_token(store);
    }
    call->body = body;
    call->refusal_is_final = refusal_is_final;
    call->done = done;
    call->arg = arg;
    call->first = store->last_good;
    for (int i = 0; i < store->n_endpoints; i++) {
        call->attempt[i].call = call;
    }
    event_assign(&call->timer, store->live->base, -1, 0, on_retry, call);
    DL_APPEND(store->calls, call);
    util_set_timer_ms(&call->timer, 0);
    return call;
}

void store_call_cancel(struct store_call *call)
{
    if (call == NULL) {
        return;
    }
    DL_DELETE(call->store->calls, call);
    for (int i = 0; i < call->store->n_endpoints; i++) {
        curl_transfer_fini(&call->attempt[i].transfer);
    }
    event_del(&call->timer);
    free(call->body);
    free(call);
}

void store_call_format_timeout(
    const struct store_call *call, int64_t timeout_ms, char *text, size_t size)
{
    const char *why = "";

    if (call != NULL && call->why[0] != 0) { /* report the last error even if a retry is running */
        why = call->why;
    } else if (call != NULL && awaits_login(call)) {
        why = "the login to etcd is still in progress";
    }

    snprintf(
        text, size, "no answer from etcd within %.6g s%s%s", (double)timeout_ms / 1000,
        why[0] != 0 ? "; " : "", why);
}
