/* etcd over HTTP: which server is asked, with what token, and how long for.
 *
 * A call goes to the server that answered last. One that says nothing for STORE_HEDGE_MS is
 * not waited for: the same call goes to the next server too, and the first good answer counts
 * (core/engine/lease/protocol makes every call so that a second copy does no harm). One that
 * refuses or has no leader is followed by the next at once. Where all have failed, or all say
 * nothing, they are asked again, one after another; one that is slow has STORE_PATIENCE_MS before.
 * So a call never fails because one server of three does; it ends when there is an answer, or when
 * whoever made it stops it.
 *
 * Connections are kept open between calls. The gateway's path is asked of each server once.
 */
#ifndef BATON_LIVE_ETCD_STORE_H
#define BATON_LIVE_ETCD_STORE_H

#include "config/config.h"
#include "live/curl.h"
#include "live/etcd/gateway/etcd.h"

#define STORE_ENDPOINTS_MAX 8
#define STORE_HEDGE_MS      250
#define STORE_PATIENCE_MS   1000
#define STORE_AGAIN_MS      100
#define STORE_BODY_MAX      (4u << 20) /* of an answer */

struct live;
struct store;
struct store_call;
struct store_stream;

/* NULL with the sentence: the configuration has no store, or an URL that is none. */
struct store *store_new(struct live *live, char *why, size_t why_size);
/* All calls and streams have been stopped before. NULL is fine. */
void store_free(struct store *store);

/* `text`: the body where `meaning` is ETCD_GOOD, ETCD_NO_LEASE or ETCD_LEASE_THERE, else a
 * sentence that names the server. `endpoint`: who answered. May stop the call. */
typedef void store_done_fn(
    void *arg, enum etcd_meaning meaning, const char *text, const char *endpoint);

/* Takes `body` (freed by free). `path` is below the gateway's, and constant. `done` is never called
 * from within. */
struct store_call *store_call_start(
    struct store *store, const char *path, char *body, store_done_fn *done, void *arg);
/* A refusal is its end (ETCD_REFUSED, `text` says why), where no other server may have done it. */
void store_call_take_no(struct store_call *call);
void store_call_stop(struct store_call *call); /* NULL is fine */
/* What to say of a request that has waited `timeout_ms` in vain, with what went wrong last. `call`
 * NULL: none was under way. */
void store_say_silence(const struct store_call *call, int64_t timeout_ms, char *text, size_t size);

/* A watch on the server that answered last. `news` is called from the loop when the store has
 * something, or the stream has ended (`over`, with the sentence): then it is stopped by the
 * caller. */
typedef void store_news_fn(void *arg, bool over, const char *text);
struct store_stream *store_stream_start(
    struct store *store, char *body, store_news_fn *news, void *arg);
void store_stream_stop(struct store_stream *stream); /* NULL is fine */

#endif
