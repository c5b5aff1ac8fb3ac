/* The inside of the API, in the order in which a request passes it:
 *
 *   socket.c       listens on the UNIX socket
 *   api.c          listens with TLS; certificate.c makes what is needed for that
 *   connection.c   connections by TLS: how many, how long, how often
 *   login.c        who is it, and in which role
 *   route.c        the table of all requests
 *   idempotency.c  which requests have come before
 *   response.c     carries it out, and answers
 *   events.c       streams of what happens
 *   monitoring.c   what monitoring systems read
 */
#ifndef BATON_API_HTTP_INTERNAL_H
#define BATON_API_HTTP_INTERNAL_H

#include "api/command.h"
#include "api/http/api.h"

#include <event2/event.h>
#include <event2/http.h>
#include <limits.h>
#include <openssl/ssl.h>

#define API_BODY_MAX     (64 * 1024)
#define API_HEADERS_MAX  (16 * 1024)
#define API_VISITS_MAX   512   /* connections at once */
#define API_STREAMS_MAX  256   /* of events */
#define API_PATIENCE_MS  10000 /* for a whole request to come */
#define API_CROWDED_MS   2000  /* for a whole request to come if there are too many clients */
#define API_IDLE_MS      60000 /* between two requests of one connection */
#define API_RATE         100   /* requests a second and person or address, on average */
#define API_BURST        300   /* requests at once of one person or address */
#define API_FAILED_RATE  1     /* the same of wrong tokens */
#define API_FAILED_BURST 20

struct api_visit;
struct api_socket;
struct api_streams;
struct api_scrape;
struct api_rate_limits;

struct api_keys;

#define API_KEY_MAX 64 /* characters of an Idempotency-Key */

struct api {
    struct control *control;
    const struct config_api *config;
    char *directory;
    char certificate[PATH_MAX], key[PATH_MAX]; /* what is used */
    char why[512];                             /* why nobody listens; "": somebody does */
    char tls_error[512]; /* why the last reload kept the old certificate; "": it did not */
    SSL_CTX *tls;
    struct evhttp *http;
    struct evhttp_bound_socket *bound;
    char bound_to[80];  /* "127.0.0.1 port 7443" */
    struct event *tick; /* each second */
    struct api_visit *visits;
    int n_visits;
    struct api_rate_limits *rate_limits;
    struct api_socket *socket;
    struct api_keys *keys;
    struct api_streams *streams;
    struct api_scrape *scrapes;
};

/* ---- api.c ------------------------------------------------------------------------------ */

/* An HTTP server that takes its requests to `api_route`, and listens nowhere yet. */
struct evhttp *api_server_new(struct api *api);
/* For evconnlistener_set_error_cb. If descriptors have run out the listening socket stays readable:
 * it rests until the next tick, so that the loop does not spin on it. */
void api_listener_rests(struct evconnlistener *listener, void *unused);

/* ---- socket.c --------------------------------------------------------------------------- */

/* Errors as of control_new. */
enum baton_err api_socket_open(struct api *api, const char *path, struct baton_error *error);
void api_socket_free(struct api_socket *socket); /* NULL is fine */
void api_socket_tick(struct api_socket *socket);
int api_socket_clients(const struct api_socket *socket);

/* ---- certificate.c ---------------------------------------------------------------------- */

/* See that both files are there; made for this machine and `address` where they are not. */
bool api_certificate(
    const char *certificate_file, const char *key_file, const char *address, char *why,
    size_t size);

/* ---- connection.c ---------------------------------------------------------------------------- */

/* A connection has come, and lives as long as `ssl`. */
void api_visit_begin(struct api *api, SSL *ssl, struct bufferevent *stream);
/* The connection of a request. NULL if it has gone, or is one of the UNIX socket. */
struct api_visit *api_visit_of(struct evhttp_request *request);
void api_visit_asked(struct api_visit *visit);    /* a request has come, whole */
void api_visit_known(struct api_visit *visit);    /* and we know of whom */
void api_visit_answered(struct api_visit *visit); /* the next one may take its time */
long api_visit_certificate(
    const struct api_visit *visit);                    /* what was wrong with it, or X509_V_OK */
int api_visit_verify(int good, X509_STORE_CTX *store); /* for SSL_CTX_set_verify */
/* Send home who was too slow. */
void api_visits_tick(struct api *api);
void api_visits_free(struct api *api);

#define API_RATE_KEY 72 /* "person NAME", or an address */

/* May they ask once more, now? `failed`: they have shown a wrong token. */
struct api_rate_limits *api_rate_limits_new(void);
bool api_rate_allows(struct api *api, const char *name, bool failed);

/* ---- login.c ---------------------------------------------------------------------------- */

struct api_person {
    char name[64];
    bool may_act;
    bool local; /* came by the UNIX socket */
};

enum api_login {
    API_STRANGER = 0, /* shows nothing */
    API_WRONG,        /* shows what does not count */
    API_KNOWN
};

/* Who asks? With the sentence for them, where nobody knows. */
enum api_login api_login(
    struct api *api, struct evhttp_request *request, struct api_person *person, char *why,
    size_t size);

/* Who is at the other end of the UNIX socket `fd`? The kernel says, not the client. */
bool api_login_local(int fd, struct api_person *person);

/* Is it another site's page that makes a browser ask? */
bool api_is_foreign(struct evhttp_request *request);

/* ---- route.c ---------------------------------------------------------------------------- */

void api_route(struct evhttp_request *request, void *api); /* for evhttp_set_gencb */

/* Answers with the description of the API, OpenAPI 3.1. */
command_fn api_description;

/* ---- idempotency.c -----------------------------------------------------------------------------
 */

struct api_keys *api_keys_new(const char *directory);
void api_keys_free(struct api_keys *keys);
/* Is it the first time that a request with its Idempotency-Key comes? One without is always. False:
 * that has been said. */
bool api_key_is_new(struct api *api, struct evhttp_request *request);
/* It was refused, so nothing was done, and may come again. */
void api_key_forget(struct api *api, struct evhttp_request *request);

/* ---- response.c ----------------------------------------------------------------------------- */

/* Where a request comes from: an address, never NULL. */
const char *api_from(struct evhttp_request *request);

/* A client that waits for its answer is not idle: the connection stays open until the whole answer
 * has been sent, unless the client stops reading for API_IDLE_MS. Call it first for each request.
 */
void api_suspend_idle_timeout(struct evhttp_request *request);

/* Answer at once. `answer` is taken. `status` 0: as the answer's "ok" and error say. */
void api_answer(struct evhttp_request *request, int status, json_t *answer);
void api_refuse(
    struct evhttp_request *request, int status, const char *code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void api_answer_bytes(
    struct evhttp_request *request, int status, const char *type, const void *bytes, size_t len);
/* 200, and the body follows in chunks, with pauses of any length between them. */
void api_answer_begin(struct evhttp_request *request, const char *type);

/* A part of the web page, where `path` names one. */
bool api_page(struct evhttp_request *request, const char *path);

/* Have `run` answer the request of this person. The client lives until it is answered. */
void api_call(
    struct api *api, struct evhttp_request *request, const struct api_person *person,
    command_fn *run, const struct command *command);
void api_calls_free(struct api *api);

/* ---- monitoring.c -------------------------------------------------------------------------- */

/* Answer with all metrics; with the verdict on a group. */
command_fn api_metrics, api_check;
/* Forget those who have gone. */
void api_scrapes_tick(struct api *api);
void api_scrapes_free(struct api *api);

/* ---- events.c --------------------------------------------------------------------------- */

struct api_streams *api_streams_new(struct api *api);
void api_streams_free(struct api_streams *streams);
/* Answers with events from now on, or from the one after Last-Event-ID. */
command_fn api_stream;
void api_streams_tick(struct api_streams *streams);
int api_streams_count(const struct api_streams *streams);

#endif
