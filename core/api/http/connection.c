/* Limits the TLS connections: their number, their timeouts, and the request rate per caller. */
#include "api/http/internal.h"

#include "base/text.h"

#include <event2/bufferevent_ssl.h>
#include <event2/listener.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <utlist.h>

struct api_conn {
    struct api *api; /* NULL if the API was freed before the connection */
    struct bufferevent *stream;
    int64_t until_ms; /* deadline for the next request; INT64_MAX while a response is pending */
    int64_t idle_since_ms; /* when the connection was opened or last got a response */
    bool has_request, authenticated;
    long certificate; /* X509_V_OK, or the client certificate's verification error */
    struct api_conn *prev, *next;
};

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
        DL_DELETE(gone->api->connections, gone);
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

/* Shuts down a timed-out connection; evhttp then sees EOF and frees it. A client that has not
 * completed its first request gets a 408, written directly because evhttp has sent nothing yet. */
static void expire_connection(struct api_conn *conn)
{
    static const char slow[] = "HTTP/1.1 408 Request Timeout\r\nContent-Type: "
                               "application/json\r\nConnection: close\r\n\r\n"
                               "{\"ok\":false,\"error\":{\"code\":\"timeout\",\"text\":\"the "
                               "request did not come in time\"}}";
    SSL *ssl = bufferevent_openssl_get_ssl(conn->stream);
    evutil_socket_t fd = bufferevent_getfd(conn->stream);

    if (fd >= 0 && !conn->has_request && SSL_is_init_finished(ssl)) {
        SSL_write(ssl, slow, sizeof slow - 1);
        SSL_shutdown(ssl);
        ERR_clear_error();
    }
    if (fd >= 0) {
        shutdown(fd, SHUT_RDWR);
    }
    conn->until_ms = INT64_MAX;
}

void api_conn_register(struct api *api, SSL *ssl, struct bufferevent *stream)
{
    struct api_conn *conn = calloc(1, sizeof *conn);

    SSL_set_ex_data(ssl, ssl_data_index(), conn);
    conn->api = api;
    conn->stream = stream;
    conn->idle_since_ms = get_now_ms(api);
    conn->until_ms = conn->idle_since_ms + API_REQUEST_MS;
    DL_APPEND(api->connections, conn);
    if (++api->n_connections == API_CONNECTIONS_MAX) {
        set_listener_enabled(api, false);
    }
}

/* Returns the TLS connection of a request; NULL if it is closed, or for the UNIX socket. */
static struct api_conn *find_connection(struct evhttp_request *request)
{
    struct evhttp_connection *connection = evhttp_request_get_connection(request);
    SSL *ssl = connection == NULL
                   ? NULL
                   : bufferevent_openssl_get_ssl(evhttp_connection_get_bufferevent(connection));

    return ssl == NULL ? NULL : SSL_get_ex_data(ssl, ssl_data_index());
}

void api_conn_clear_deadline(struct evhttp_request *request)
{
    struct api_conn *conn = find_connection(request);

    if (conn != NULL) {
        conn->has_request = true;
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

    if (conn != NULL) {
        conn->idle_since_ms = get_now_ms(conn->api);
        conn->until_ms = conn->idle_since_ms + (conn->authenticated ? API_IDLE_MS : API_REQUEST_MS);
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
        if (conn->until_ms <= now_ms || (crowded && conn->until_ms != INT64_MAX &&
                                         conn->idle_since_ms + API_CROWDED_MS <= now_ms)) {
            expire_connection(conn);
        }
    }
}

void api_detach_connections(struct api *api)
{
    struct api_conn *conn;

    DL_FOREACH(api->connections, conn)
    {
        conn->api = NULL;
    }
    api->connections = NULL;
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
