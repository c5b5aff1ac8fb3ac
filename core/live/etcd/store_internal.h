/* What store.c, store_call.c, store_login.c and store_stream.c share. */
#ifndef BATON_LIVE_ETCD_STORE_INTERNAL_H
#define BATON_LIVE_ETCD_STORE_INTERNAL_H

#include "live/etcd/store.h"
#include "live/internal.h"

#include <event2/event_struct.h>

#define STORE_HOST_MAX 256

/* One POST or GET to one server, with what the store wants of all. */
struct store_transfer {
    struct curl_transfer transfer; /* first */
    struct curl_slist *headers;
    char *body;
    size_t len, size;
};

struct store_login {
    struct store_transfer transfer; /* first */
    struct store *store;
    int endpoint;
    bool runs;
    int64_t patience_ms;
    struct event timer;
    char refused[ETCD_DETAIL_MAX]; /* why, and for a moment nobody asks again; "" */
};

struct store_endpoint {
    char url[STORE_HOST_MAX + 32], host[STORE_HOST_MAX];
    int port;
    const char *gateway; /* "/v3"; NULL: not asked yet */
    char *known;         /* addresses of its name, as curl.h keeps them; NULL: none yet */
    bool anew;           /* the name is to be resolved next time, though there are some */
    struct store_login login;
};

struct store {
    struct live *live;
    int n_endpoints, good; /* the one that answered last */
    struct store_endpoint endpoint[STORE_ENDPOINTS_MAX];
    char token[ETCD_TOKEN_MAX]; /* "": none yet */
    unsigned n_tokens;          /* that there have been */
    int64_t unanswered_us;      /* when the first call began since the last answer; 0: none did */
    bool no_users;              /* the store wants none */
    struct store_call *calls;
};

/* `post` NULL: GET. False: it can't be sent, with the sentence. */
bool store_transfer_run(
    struct store *store, struct store_transfer *transfer, int endpoint, const char *path,
    const char *post, curl_done_fn *done, curl_write_callback on_data, void *arg, char *why,
    size_t why_size);
void store_transfer_fini(struct store_transfer *transfer);
/* CURLOPT_WRITEFUNCTION for answers that are kept whole, `arg` is the transfer. */
size_t store_transfer_keep(char *data, size_t one, size_t len, void *arg);

/* Log in at that server, unless that is under way. Whoever waits for it is told by the next two.
 * False, with the sentence: not now. */
bool store_login_ask(struct store_login *login, char *why, size_t why_size);
void store_login_init(struct store_login *login, struct store *store, int endpoint);
void store_login_fini(struct store_login *login);

void store_calls_let_in(struct store *store, int endpoint);
void store_calls_not_let_in(struct store *store, int endpoint, const char *why);

#endif
