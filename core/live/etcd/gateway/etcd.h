/* etcd as the lease store: what is asked of it and what its answers mean.
 *
 * etcd speaks gRPC, and JSON over HTTP beside it ("gRPC gateway"): each call is a POST of a
 * JSON object whose keys, values and 64-bit numbers are strings, keys and values in base64.
 * See etcd's api reference (rpc.proto, 3.4) and "Why gRPC gateway" in its documentation.
 *
 * Here a call of engine/lease/kv.h becomes such a POST, and its answer is read. Sending it is
 * core/live's. Nothing is read but by linearizable reads. Pure: no I/O, no clock.
 */
#ifndef BATON_LIVE_ETCD_GATEWAY_ETCD_H
#define BATON_LIVE_ETCD_GATEWAY_ETCD_H

#include "engine/lease/kv.h"

#define ETCD_TOKEN_MAX  4096 /* a JSON web token is long */
#define ETCD_DETAIL_MAX 512

/* ---- One answer ------------------------------------------------------------------------ */

enum etcd_meaning {
    ETCD_GOOD = 0,
    ETCD_LATER,       /* no leader, too busy, starting: ask another one, or again */
    ETCD_TOKEN,       /* the token is invalid or too old: authenticate again */
    ETCD_NO_USERS,    /* authentication is not enabled: go on without a token */
    ETCD_REFUSED,     /* wrong password, no permission, no space: asking again is no use */
    ETCD_NO_LEASE,    /* the lease that a key is to be bound to is gone */
    ETCD_LEASE_THERE, /* a lease of that number has been granted already */
    ETCD_ODD,         /* not an answer of etcd's gateway */
};

/* What an answer with this HTTP status and body means. Where it isn't ETCD_GOOD, `text` gets
 * the sentence: etcd's own words and what to do about it. */
enum etcd_meaning etcd_meaning(int status, const char *body, char *text, size_t size);

/* The gateway's path, "/v3" or "/v3beta", by the answer to GET /version. NULL with the sentence
 * where the server is older than 3.3, or none of etcd's. */
const char *etcd_gateway(const char *body, char *text, size_t size);

/* The token in the answer to /auth/authenticate. */
bool etcd_token(const char *body, char token[ETCD_TOKEN_MAX]);

/* Body for /auth/authenticate. The caller frees it with free, and wipes it before. */
char *etcd_ask_token(const char *user, const char *password);

enum etcd_stream {
    ETCD_STREAM_QUIET = 0,
    ETCD_STREAM_NEWS, /* something changed, or what changed is forgotten: read all */
    ETCD_STREAM_OVER, /* cancelled by the server; the sentence says why */
};

/* One line of the answer to /watch, which never ends by itself. */
enum etcd_stream etcd_stream(const char *line, size_t len, char *text, size_t size);

/* ---- A call -------------------------------------------------------------------------------- */

/* Its path below the gateway's ("/kv/txn") and its body, to be freed with free. All keys are below
 * `prefix`. */
char *etcd_ask(const char *prefix, const struct kv_call *call, const char **path);

/* Read the answer to it, whose meaning is ETCD_GOOD, ETCD_NO_LEASE or ETCD_LEASE_THERE, into a
 * zeroed `answer`, which is to be ended by kv_answer_fini. False, with the sentence, if it is none.
 */
bool etcd_hear(
    const char *prefix, const struct kv_call *call, enum etcd_meaning meaning, const char *body,
    struct kv_answer *answer, char *why, size_t size);

#endif
