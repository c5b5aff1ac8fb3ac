/* One call: to one server, then to more of them, until one has a good answer. */
#include "live/etcd/store_internal.h"

#include "live/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define TOKEN_SILENT_US INT64_C(10000000)

enum stage {
    STAGE_REST = 0, /* not asked in this round */
    STAGE_VERSION,
    STAGE_TOKEN, /* it waits for a login */
    STAGE_CALL,
    STAGE_FAILED, /* in this round */
};

struct attempt {
    struct store_transfer transfer; /* first */
    struct store_call *call;
    enum stage stage;
    unsigned token; /* which one it was sent with */
    bool had_token; /* a fresh one was taken for this attempt */
    int64_t asked_us;
};

struct store_call {
    struct store *store;
    const char *path;
    char *body;
    store_done_fn *done;
    void *arg;
    int asked; /* in this round, counted from `first` */
    int first;
    bool takes_no;
    bool doubtful; /* a server was asked, did not say what came of it, and may have done it */
    struct event timer;
    char why[ETCD_DETAIL_MAX];
    struct attempt attempt[STORE_ENDPOINTS_MAX];
    struct store_call *prev, *next;
};

static void advance(struct attempt *attempt);
static void ask_next(struct store_call *call);

static int endpoint_of(const struct attempt *attempt)
{
    return (int)(attempt - attempt->call->attempt);
}

/* etcd answers a keepalive and most questions about itself without checking the token. */
static bool needs_token(const struct store_call *call)
{
    return strncmp(call->path, "/kv/", strlen("/kv/")) == 0;
}

static void wait(struct store_call *call, int64_t ms)
{
    struct timeval pause = {ms / 1000, ms % 1000 * 1000};

    event_add(&call->timer, &pause);
}

/* Where it was is good while it answers: else a name server that is down would take the store away.
 * Where it does not, its name is resolved; and if that does not help, it is where it was again. */
static void look_elsewhere(const struct attempt *attempt)
{
    struct store_endpoint *endpoint = &attempt->call->store->endpoint[endpoint_of(attempt)];

    endpoint->anew = !endpoint->anew;
}

/* ---- How one ends ------------------------------------------------------------------------- */

static void store_call_end(struct attempt *attempt, enum etcd_meaning meaning, const char *text)
{
    struct store_call *call = attempt->call;

    call->store->good = endpoint_of(attempt);
    call->done(call->arg, meaning, text, call->store->endpoint[endpoint_of(attempt)].url);
}

/* Nobody left in this round: a moment later there is another one. */
static bool all_failed(const struct store_call *call)
{
    for (int i = 0; i < call->store->n_endpoints; i++) {
        if (call->attempt[i].stage != STAGE_FAILED) {
            return false;
        }
    }
    return true;
}

static void store_call_fail(struct attempt *attempt, const char *why)
{
    struct store_call *call = attempt->call;
    struct store *store = call->store;

    snprintf(
        call->why, sizeof call->why, "%s: %.400s", store->endpoint[endpoint_of(attempt)].url, why);
    store_transfer_fini(&attempt->transfer);
    attempt->stage = STAGE_FAILED;
    if (all_failed(call)) {
        for (int i = 0; i < store->n_endpoints; i++) {
            call->attempt[i].stage = STAGE_REST;
            call->attempt[i].had_token = false;
        }
        call->asked = 0;
        call->first = (call->first + 1) % store->n_endpoints;
        wait(call, STORE_AGAIN_MS);
    } else {
        ask_next(call);
    }
}

/* ---- The stages ---------------------------------------------------------------------------- */

static void hear_version(struct attempt *attempt, const char *body)
{
    struct store_endpoint *endpoint = &attempt->call->store->endpoint[endpoint_of(attempt)];
    char why[ETCD_DETAIL_MAX];

    endpoint->gateway = etcd_gateway(body, why, sizeof why);
    if (endpoint->gateway == NULL) {
        store_call_fail(attempt, why);
        return;
    }
    advance(attempt);
}

static bool is_refused(const struct attempt *attempt)
{
    const struct store_call *call = attempt->call;
    int asked = 0;

    for (int i = 0; i < call->store->n_endpoints; i++) {
        asked += call->attempt[i].stage == STAGE_CALL;
    }
    return call->takes_no && !call->doubtful && asked == 1;
}

static void hear_call(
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
        store_call_end(attempt, meaning, body);
        break;
    case ETCD_TOKEN:
        if (config_etcd(live_config(store->live))->user != NULL && !attempt->had_token) {
            attempt->had_token = true;
            store->no_users = false;
            if (attempt->token == store->n_tokens) { /* else there is another one by now */
                explicit_bzero(store->token, sizeof store->token);
            }
            advance(attempt);
            return;
        }
        store_call_fail(attempt, why);
        break;
    case ETCD_REFUSED:
        if (is_refused(attempt)) {
            store_call_end(attempt, meaning, why);
            return;
        }
        store_call_fail(attempt, why);
        break;
    default:
        attempt->call->doubtful = true;
        store_call_fail(attempt, why);
        break;
    }
}

static void on_store_call_done(struct curl_transfer *transfer, CURLcode code)
{
    struct attempt *attempt = (struct attempt *)transfer;
    struct store_transfer *ended = &attempt->transfer;
    char why[ETCD_DETAIL_MAX] = "", *body;
    enum etcd_meaning meaning;
    long status = 0;

    if (code != CURLE_OK) {
        attempt->call->doubtful = attempt->call->doubtful || attempt->stage == STAGE_CALL;
        curl_transfer_judge(transfer, code, why, sizeof why);
        look_elsewhere(attempt);
        store_call_fail(attempt, why);
        return;
    }
    attempt->call->store->endpoint[endpoint_of(attempt)].anew = false;
    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    body = ended->body != NULL ? ended->body : strdup("");
    ended->body = NULL;
    store_transfer_fini(ended);
    secret_blot(body, strlen(body), attempt->call->store->token); /* its errors go to the log */
    if (attempt->stage == STAGE_VERSION) {
        hear_version(attempt, body);
    } else {
        meaning = etcd_meaning((int)status, body, why, sizeof why);
        hear_call(attempt, meaning, body, why); /* may free the call */
    }
    free(body);
}

static void send_to(struct attempt *attempt, const char *path, const char *post)
{
    struct store *store = attempt->call->store;
    const char *gateway = store->endpoint[endpoint_of(attempt)].gateway;
    char full[96], why[ETCD_DETAIL_MAX];

    snprintf(full, sizeof full, "%s%s", post != NULL ? gateway : "", path);
    if (!store_transfer_run(
            store, &attempt->transfer, endpoint_of(attempt), full, post, on_store_call_done,
            store_transfer_keep, &attempt->transfer, why, sizeof why)) {
        look_elsewhere(attempt);
        store_call_fail(attempt, why);
    }
}

/* What this server has to be asked next. */
static void advance(struct attempt *attempt)
{
    struct store *store = attempt->call->store;
    char why[ETCD_DETAIL_MAX];

    store_transfer_fini(&attempt->transfer);
    attempt->asked_us = live_now_us();
    if (store->endpoint[endpoint_of(attempt)].gateway == NULL) {
        attempt->stage = STAGE_VERSION;
        send_to(attempt, "/version", NULL);
    } else if (store->token[0] == 0 && !store->no_users) {
        attempt->stage = STAGE_TOKEN;
        if (!store_login_ask(&store->endpoint[endpoint_of(attempt)].login, why, sizeof why)) {
            store_call_fail(attempt, why);
        }
    } else {
        attempt->stage = STAGE_CALL;
        attempt->token = store->n_tokens;
        send_to(attempt, attempt->call->path, attempt->call->body);
    }
}

/* ---- Who is asked -------------------------------------------------------------------------- */

/* To ask it anew is to give up what it is about to say. */
static bool is_given_time(const struct attempt *attempt)
{
    return attempt->stage != STAGE_FAILED &&
           live_now_us() - attempt->asked_us < STORE_PATIENCE_MS * INT64_C(1000);
}

/* All were asked and say nothing. Two of them may have passed the call on to a leader that is not
 * there any more, and know a better one by now: who was asked first is asked anew. */
static void ask_anew(struct store_call *call)
{
    struct attempt *oldest = NULL;

    for (int i = 0; i < call->store->n_endpoints; i++) {
        struct attempt *attempt = &call->attempt[i];

        if (attempt->stage != STAGE_REST && !is_given_time(attempt) &&
            (oldest == NULL || attempt->asked_us < oldest->asked_us)) {
            oldest = attempt;
        }
    }
    wait(call, STORE_HEDGE_MS);
    if (oldest != NULL) {
        call->doubtful = call->doubtful || oldest->stage == STAGE_CALL;
        if (oldest->stage != STAGE_FAILED) {
            look_elsewhere(oldest);
        }
        advance(oldest);
    }
}

static void ask_next(struct store_call *call)
{
    int n = call->store->n_endpoints;

    while (call->asked < n) {
        struct attempt *attempt = &call->attempt[(call->first + call->asked++) % n];

        if (attempt->stage == STAGE_REST) {
            wait(call, STORE_HEDGE_MS);
            advance(attempt);
            return;
        }
    }
}

/* Whoever was asked says nothing, or a round is over. */
static void on_store_call_timer(evutil_socket_t fd, short what, void *arg)
{
    struct store_call *call = arg;

    (void)fd;
    (void)what;
    if (call->asked < call->store->n_endpoints) {
        ask_next(call);
    } else {
        ask_anew(call);
    }
}

static bool waits_for_login(const struct store_call *call)
{
    int i = 0;

    while (i < call->store->n_endpoints && call->attempt[i].stage != STAGE_TOKEN) {
        i++;
    }
    return i < call->store->n_endpoints;
}

/* A new round, which begins with who has let us in. */
void store_calls_let_in(struct store *store, int endpoint)
{
    struct store_call *call;

    DL_FOREACH(store->calls, call)
    {
        if (!waits_for_login(call)) {
            continue;
        }
        for (int i = 0; i < store->n_endpoints; i++) {
            if (call->attempt[i].stage == STAGE_TOKEN) {
                call->attempt[i].stage = STAGE_REST;
            }
        }
        call->first = endpoint;
        call->asked = 0;
        ask_next(call);
    }
}

void store_calls_not_let_in(struct store *store, int endpoint, const char *why)
{
    struct store_call *call;

    DL_FOREACH(store->calls, call)
    {
        if (call->attempt[endpoint].stage == STAGE_TOKEN) {
            store_call_fail(&call->attempt[endpoint], why);
        }
    }
}

/* A token names a place in etcd's log. Restored from a backup, etcd waits until it gets there
 * again, and does not answer. So a token that has brought no answer for a while is given up. */
static void doubt_token(struct store *store)
{
    if (store->unanswered_us == 0) {
        store->unanswered_us = live_now_us();
    } else if (live_now_us() - store->unanswered_us > TOKEN_SILENT_US) {
        explicit_bzero(store->token, sizeof store->token);
        store->unanswered_us = 0;
    }
}

struct store_call *store_call_start(
    struct store *store, const char *path, char *body, store_done_fn *done, void *arg)
{
    struct store_call *call = calloc(1, sizeof *call);

    call->store = store;
    call->path = path;
    if (needs_token(call)) {
        doubt_token(store);
    }
    call->body = body;
    call->done = done;
    call->arg = arg;
    call->first = store->good;
    for (int i = 0; i < store->n_endpoints; i++) {
        call->attempt[i].call = call;
    }
    event_assign(&call->timer, live_base(store->live), -1, 0, on_store_call_timer, call);
    DL_APPEND(store->calls, call);
    wait(call, 0);
    return call;
}

void store_call_take_no(struct store_call *call)
{
    call->takes_no = true;
}

void store_call_stop(struct store_call *call)
{
    if (call == NULL) {
        return;
    }
    DL_DELETE(call->store->calls, call);
    for (int i = 0; i < call->store->n_endpoints; i++) {
        store_transfer_fini(&call->attempt[i].transfer);
    }
    event_del(&call->timer);
    free(call->body);
    free(call);
}

void store_say_silence(const struct store_call *call, int64_t timeout_ms, char *text, size_t size)
{
    const char *why = "";

    if (call != NULL && call->why[0] != 0) { /* also where it is tried again since */
        why = call->why;
    } else if (call != NULL && waits_for_login(call)) {
        why = "a login there is still under way";
    }

    snprintf(
        text, size, "no answer from the store within %.6g s%s%s", (double)timeout_ms / 1000,
        why[0] != 0 ? "; " : "", why);
}
