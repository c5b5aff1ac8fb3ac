/* Connections: how many there are, how long each may take, how often an address may ask. */
#include "api/http/internal.h"

#include <event2/bufferevent_ssl.h>
#include <event2/listener.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <utlist.h>

struct api_visit {
    struct api *api; /* NULL: it has ended before */
    struct bufferevent *stream;
    int64_t
        until_ms; /* by then a whole request must have come; INT64_MAX: we are the ones to speak */
    int64_t quiet_ms; /* since then it has said nothing, and nothing was said to it */
    bool asked, known;
    long certificate; /* what is wrong with the client's */
    struct api_visit *prev, *next;
};

/* ---- A connection ----------------------------------------------------------------------- */

/* Nobody is let in while there are too many, and nobody who is in is sent home for it at once: a
 * crowd that says nothing must not push out who is about to. */
static void listen_while(struct api *api, bool room)
{
    struct evconnlistener *listener =
        api->bound != NULL ? evhttp_bound_socket_get_listener(api->bound) : NULL;

    if (listener != NULL && room) {
        evconnlistener_enable(listener);
    } else if (listener != NULL) {
        evconnlistener_disable(listener);
    }
}

/* The connection is freed: libevent frees the SSL last. `visit` is NULL for those of others. */
static void on_free(void *parent, void *visit, CRYPTO_EX_DATA *ad, int index, long argl, void *argp)
{
    struct api_visit *gone = visit;

    (void)parent;
    (void)ad;
    (void)index;
    (void)argl;
    (void)argp;
    if (gone != NULL && gone->api != NULL) {
        DL_DELETE(gone->api->visits, gone);
        if (gone->api->n_visits-- == API_VISITS_MAX) {
            listen_while(gone->api, true);
        }
    }
    free(gone);
}

static int visit_index(void)
{
    static int index = -1;

    if (index < 0) {
        index = SSL_get_ex_new_index(0, NULL, NULL, NULL, on_free);
    }
    return index;
}

static int64_t now_of(const struct api *api)
{
    return world_now_ms(api->control->setup.world);
}

/* evhttp sees the end of the connection then, and frees all that it has of it. Whoever was too slow
 * with the first request hears so, past evhttp, which has said nothing to them yet. */
static void send_home(struct api_visit *visit)
{
    static const char slow[] = "HTTP/1.1 408 Request Timeout\r\nContent-Type: "
                               "application/json\r\nConnection: close\r\n\r\n"
                               "{\"ok\":false,\"error\":{\"code\":\"timeout\",\"text\":\"the "
                               "request did not come in time\"}}";
    SSL *ssl = bufferevent_openssl_get_ssl(visit->stream);
    evutil_socket_t fd = bufferevent_getfd(visit->stream);

    if (fd >= 0 && !visit->asked && SSL_is_init_finished(ssl)) {
        SSL_write(ssl, slow, sizeof slow - 1);
        SSL_shutdown(ssl);
        ERR_clear_error();
    }
    if (fd >= 0) {
        shutdown(fd, SHUT_RDWR);
    }
    visit->until_ms = INT64_MAX;
}

void api_visit_begin(struct api *api, SSL *ssl, struct bufferevent *stream)
{
    struct api_visit *visit = calloc(1, sizeof *visit);

    SSL_set_ex_data(ssl, visit_index(), visit);
    visit->api = api;
    visit->stream = stream;
    visit->quiet_ms = now_of(api);
    visit->until_ms = visit->quiet_ms + API_PATIENCE_MS;
    DL_APPEND(api->visits, visit);
    if (++api->n_visits == API_VISITS_MAX) {
        listen_while(api, false);
    }
}

struct api_visit *api_visit_of(struct evhttp_request *request)
{
    struct evhttp_connection *connection = evhttp_request_get_connection(request);
    SSL *ssl = connection == NULL
                   ? NULL
                   : bufferevent_openssl_get_ssl(evhttp_connection_get_bufferevent(connection));

    return ssl == NULL ? NULL : SSL_get_ex_data(ssl, visit_index());
}

void api_visit_asked(struct api_visit *visit)
{
    if (visit != NULL) {
        visit->asked = true;
        visit->until_ms = INT64_MAX;
    }
}

void api_visit_known(struct api_visit *visit)
{
    if (visit != NULL) {
        visit->known = true;
    }
}

void api_visit_answered(struct api_visit *visit)
{
    visit->quiet_ms = now_of(visit->api);
    visit->until_ms = visit->quiet_ms + (visit->known ? API_IDLE_MS : API_PATIENCE_MS);
}

void api_visits_tick(struct api *api)
{
    int64_t now_ms = now_of(api);
    bool crowded = api->n_visits >= API_VISITS_MAX;
    struct api_visit *visit;

    listen_while(api, !crowded);
    DL_FOREACH(api->visits, visit)
    {
        if (visit->until_ms <= now_ms || (crowded && visit->until_ms != INT64_MAX &&
                                          visit->quiet_ms + API_CROWDED_MS <= now_ms)) {
            send_home(visit);
        }
    }
}

void api_visits_free(struct api *api)
{
    struct api_visit *visit;

    DL_FOREACH(api->visits, visit)
    {
        visit->api = NULL;
    }
    api->visits = NULL;
}

/* ---- Its certificate -------------------------------------------------------------------- */

/* A bad one is no reason to hang up: the answer can say what is wrong with it. */
int api_visit_verify(int good, X509_STORE_CTX *store)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct api_visit *visit = SSL_get_ex_data(ssl, visit_index());

    if (good != 1 && visit->certificate == X509_V_OK) {
        visit->certificate = X509_STORE_CTX_get_error(store);
    }
    return 1;
}

long api_visit_certificate(const struct api_visit *visit)
{
    return visit->certificate;
}

/* ---- How often -------------------------------------------------------------------------- */

/* What somebody may still spend; it comes back with time. Who is known has a token bucket of their
 * own, so that strangers at the same address take nothing from them. */
struct bucket {
    char of[API_RATE_KEY];
    double requests, failures; /* spent */
    int64_t seen_ms;
};

#define BUCKETS 1024
#define PLACES  8 /* where the token bucket of a name may be */

struct api_rate_limits {
    struct bucket bucket[BUCKETS];
};

struct api_rate_limits *api_rate_limits_new(void)
{
    return calloc(1, sizeof(struct api_rate_limits));
}

/* The one of that name; else the place that was seen longest ago is theirs now. */
static struct bucket *find_place(struct api_rate_limits *rate_limits, const char *name)
{
    unsigned hash = 2166136261U, i; /* FNV-1a */
    struct bucket *found;
    const char *at;

    for (at = name; *at != '\0'; at++) {
        hash = (hash ^ (unsigned char)*at) * 16777619U;
    }
    found = &rate_limits->bucket[hash % BUCKETS];
    for (i = 0; i < PLACES; i++) {
        struct bucket *bucket = &rate_limits->bucket[(hash + i) % BUCKETS];

        if (strcmp(bucket->of, name) == 0) {
            return bucket;
        }
        if (bucket->seen_ms < found->seen_ms) {
            found = bucket;
        }
    }
    memset(found, 0, sizeof *found);
    snprintf(found->of, sizeof found->of, "%s", name);
    return found;
}

static double less(double spent, double back)
{
    return spent > back ? spent - back : 0;
}

bool api_rate_allows(struct api *api, const char *name, bool failed)
{
    struct bucket *bucket = find_place(api->rate_limits, name);
    double *spent = failed ? &bucket->failures : &bucket->requests;
    int64_t now_ms = now_of(api);
    double seconds = (double)(now_ms - bucket->seen_ms) / 1000;

    bucket->requests = less(bucket->requests, seconds * API_RATE);
    bucket->failures = less(bucket->failures, seconds * API_FAILED_RATE);
    bucket->seen_ms = now_ms;
    if (*spent >= (failed ? API_FAILED_BURST : API_BURST)) {
        return false;
    }
    *spent += 1;
    return true;
}
