/* Limits the connections: their number, input and timeouts, and the request rate per caller. */
#include "api/http/internal.h"

#include "base/text.h"

#include <assert.h>
#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <event2/listener.h>
#include <openssl/err.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>
#include <utlist.h>

struct api_conn {
    struct api *api; /* NULL if the API was freed before the connection */
    struct bufferevent *stream;
    int64_t until_ms; /* deadline for the next request; INT64_MAX while a response is pending */
    int64_t idle_since_ms; /* when it was opened or, if authenticated, last got a response */
    int n_pieces;          /* of the request that is being parsed; see API_PIECES_MAX */
    bool local;            /* connected through the UNIX socket */
    bool has_request, authenticated, closing;
    long certificate; /* X509_V_OK, or the client certificate's verification error */
    struct api_conn *prev, *next;
    UT_hash_handle hh;
};

/* All connections by their bufferevent, because an evhttp connection has no user data. */
static struct api_conn *by_stream;

/* ---- Connections ------------------------------------------------------------------------- */

/* Enables or disables the listener. At the connection limit, accepting stops instead of evicting a
 * connection, so that a flood of idle connections can't push out a client that is about to send. */
static void set_listener_enabled(struct api *api, bool room)
{
    struct evconnlistener *listener =
        api->bound != NULL ? evhttp_bound_socket_get_listener(api->bound) : NULL;

    if (listener != NULL && room) {
        evconnlistener_enable(listener);
    } else if (listener != NULL) {
        evconnlistener_disable(listener);
    }
}

static void remove_connection(struct api_conn *conn)
{
    DL_DELETE(conn->api->connections, conn);
    assert(by_stream != NULL); /* it has every connection of the list */
    HASH_DEL(by_stream, conn);
}

/* Frees a connection's state when libevent frees its SSL object, which it does last. `conn` is NULL
 * for SSL objects that do not belong to the API. */
static void on_ssl_free(
    void *parent, void *conn, CRYPTO_EX_DATA *ad, int index, long argl, void *argp)
{
    struct api_conn *gone = conn;

    (void)parent;
    (void)ad;
    (void)index;
    (void)argl;
    (void)argp;
    if (gone != NULL && gone->api != NULL) {
        remove_connection(gone);
        if (gone->api->n_connections-- == API_CONNECTIONS_MAX) {
            set_listener_enabled(gone->api, true);
        }
    }
    free(gone);
}

static int ssl_data_index(void)
{
    static int index = -1;

    if (index < 0) {
        index = SSL_get_ex_new_index(0, NULL, NULL, NULL, on_ssl_free);
    }
    return index;
}

static int64_t get_now_ms(const struct api *api)
{
    return world_now_ms(api->control->setup.world);
}

/* Makes evhttp free the connection, after the current callback has returned. */
static void close_connection(struct api_conn *conn)
{
    conn->closing = true;
    conn->until_ms = INT64_MAX;
    bufferevent_trigger_event(
        conn->stream, BEV_EVENT_READING | BEV_EVENT_ERROR, BEV_TRIG_DEFER_CALLBACKS);
}

/* Closes a timed-out connection. A TLS client that has not completed its first request gets a 408,
 * written directly because evhttp has sent nothing yet. */
static void expire_connection(struct api_conn *conn)
{
    static const char slow[] = "HTTP/1.1 408 Request Timeout\r\nContent-Type: "
                               "application/json\r\nConnection: close\r\n\r\n"
                               "{\"ok\":false,\"error\":{\"code\":\"timeout\",\"text\":\"the "
                               "request did not come in time\"}}";
    SSL *ssl = bufferevent_openssl_get_ssl(conn->stream);

    if (!conn->local && !conn->has_request && SSL_is_init_finished(ssl)) {
        SSL_write(ssl, slow, sizeof slow - 1);
        SSL_shutdown(ssl);
        ERR_clear_error();
    }
    close_connection(conn);
}

/* Enforces the input limits. evhttp's own limits cover neither a chunk header nor what arrives
 * during a response. A read watermark is no alternative: libevent 2.1 spins on a full buffer. */
static void on_input_change(
    struct evbuffer *input, const struct evbuffer_cb_info *change, void *arg)
{
    struct api_conn *conn = arg;
    size_t len = evbuffer_get_length(input);

    if (change->n_deleted > 0) {
        conn->n_pieces++;
    }
    if (conn->closing || len > API_INPUT_MAX || conn->n_pieces > API_PIECES_MAX) {
        close_connection(conn);
        evbuffer_drain(input, len);
    }
}

static struct api_conn *add_connection(struct api *api, struct bufferevent *stream, int timeout_ms)
{
    struct api_conn *conn = calloc(1, sizeof *conn);

    conn->api = api;
    conn->stream = stream;
    conn->idle_since_ms = get_now_ms(api);
    conn->until_ms = conn->idle_since_ms + timeout_ms;
    evbuffer_add_cb(bufferevent_get_input(stream), on_input_change, conn);
    DL_APPEND(api->connections, conn);
    HASH_ADD_PTR(by_stream, stream, conn);
    return conn;
}

void api_conn_register(struct api *api, SSL *ssl, struct bufferevent *stream)
{
    SSL_set_ex_data(ssl, ssl_data_index(), add_connection(api, stream, API_REQUEST_MS));
    if (++api->n_connections == API_CONNECTIONS_MAX) {
        set_listener_enabled(api, false);
    }
}

static void on_local_close(struct evhttp_connection *connection, void *arg)
{
    struct api_conn *conn = arg;

    (void)connection;
    evbuffer_remove_cb(bufferevent_get_input(conn->stream), on_input_change, conn);
    remove_connection(conn);
    free(conn);
}

void api_conn_register_local(struct api *api, struct evhttp_connection *connection)
{
    struct api_conn *conn =
        add_connection(api, evhttp_connection_get_bufferevent(connection), API_IDLE_MS);

    conn->local = true;
    conn->authenticated = true;
    evhttp_connection_set_closecb(connection, on_local_close, conn);
}

static bool is_abandoned(const struct api_conn *conn)
{
    struct pollfd hung_up = {.fd = bufferevent_getfd(conn->stream)};

    return poll(&hung_up, 1, 0) > 0;
}

int api_conn_count_local(const struct api *api, bool with_abandoned)
{
    const struct api_conn *conn;
    int count = 0;

    DL_FOREACH(api->connections, conn)
    {
        if (conn->local) {
            count += with_abandoned || !is_abandoned(conn);
        }
    }
    return count;
}

/* Returns the connection of a request, or NULL if it is closed. */
static struct api_conn *find_connection(struct evhttp_request *request)
{
    struct evhttp_connection *connection = evhttp_request_get_connection(request);
    struct api_conn *conn = NULL;

    if (connection != NULL) {
        const struct bufferevent *wanted = evhttp_connection_get_bufferevent(connection);

        HASH_FIND_PTR(by_stream, &wanted, conn);
    }
    return conn;
}

void api_conn_clear_deadline(struct evhttp_request *request)
{
    struct api_conn *conn = find_connection(request);

    if (conn != NULL) {
        conn->has_request = true;
        conn->n_pieces = 0;
        conn->until_ms = INT64_MAX;
    }
}

void api_conn_set_authenticated(struct evhttp_request *request)
{
    struct api_conn *conn = find_connection(request);

    if (conn != NULL) {
        conn->authenticated = true;
    }
}

void api_conn_reset_deadline(struct evhttp_request *request)
{
    struct api_conn *conn = find_connection(request);

    if (conn == NULL) {
        return;
    }
    if (conn->authenticated) {
        conn->idle_since_ms = get_now_ms(conn->api);
        conn->until_ms = conn->idle_since_ms + API_IDLE_MS;
    } else {
        /* Anonymous requests do not protect a connection from eviction at the connection limit. */
        conn->until_ms = get_now_ms(conn->api) + API_REQUEST_MS;
    }
}

void api_expire_connections(struct api *api)
{
    int64_t now_ms = get_now_ms(api);
    bool crowded = api->n_connections >= API_CONNECTIONS_MAX;
    struct api_conn *conn;

    set_listener_enabled(api, !crowded);
    DL_FOREACH(api->connections, conn)
    {
        bool is_idle =
            conn->until_ms != INT64_MAX && conn->idle_since_ms + API_CROWDED_MS <= now_ms;
        bool is_evicted = crowded && is_idle && !conn->local;

        if (conn->until_ms <= now_ms || is_evicted) {
            expire_connection(conn);
        }
    }
}

void api_detach_connections(struct api *api)
{
    struct api_conn *conn, *next;

    DL_FOREACH_SAFE(api->connections, conn, next)
    {
        remove_connection(conn);
        conn->api = NULL;
    }
}

/* ---- Client certificates ----------------------------------------------------------------- */

/* Records a client certificate's error but lets the TLS handshake succeed, to explain it in
 * HTTP. */
int api_conn_on_verify(int good, X509_STORE_CTX *store)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct api_conn *conn = SSL_get_ex_data(ssl, ssl_data_index());

    if (good != 1 && conn->certificate == X509_V_OK) {
        conn->certificate = X509_STORE_CTX_get_error(store);
    }
    return 1;
}

long api_conn_verify_error(struct evhttp_request *request)
{
    return find_connection(request)->certificate;
}

/* ---- Rate limits ------------------------------------------------------------------------- */

#define PROBED_SLOTS 8 /* length of the linear probing in the rate limit hash table */

/* Returns the rate limit bucket of the caller `name`. If there is none, reuses the least recently
 * used of the hash table slots that were searched. */
static struct api_bucket *find_bucket(struct api *api, const char *name)
{
    uint64_t hash = text_hash(TEXT_HASH, name);
    struct api_bucket *found = &api->bucket[hash % API_BUCKETS];

    for (unsigned i = 0; i < PROBED_SLOTS; i++) {
        struct api_bucket *bucket = &api->bucket[(hash + i) % API_BUCKETS];

        if (strcmp(bucket->key, name) == 0) {
            return bucket;
        }
        if (bucket->seen_ms < found->seen_ms) {
            found = bucket;
        }
    }
    memset(found, 0, sizeof *found);
    snprintf(found->key, sizeof found->key, "%s", name);
    return found;
}

static double subtract_clamped(double spent, double refill)
{
    return spent > refill ? spent - refill : 0;
}

bool api_check_rate_limit(struct api *api, const char *name, bool failed)
{
    struct api_bucket *bucket = find_bucket(api, name);
    double *spent = failed ? &bucket->failures : &bucket->requests;
    int64_t now_ms = get_now_ms(api);
    double seconds = (double)(now_ms - bucket->seen_ms) / 1000;

    bucket->requests = subtract_clamped(bucket->requests, seconds * API_RATE);
    bucket->failures = subtract_clamped(bucket->failures, seconds * API_FAILED_RATE);
    bucket->seen_ms = now_ms;
    if (*spent >= (failed ? API_FAILED_BURST : API_BURST)) {
        return false;
    }
    *spent += 1;
    return true;
}
