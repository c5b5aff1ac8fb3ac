/* etcd as the lease store: what is asked of it and what its answers mean.
 *
 * etcd speaks gRPC, and JSON over HTTP beside it ("gRPC gateway"): each call is a POST of a
 * JSON object whose keys, values and 64-bit numbers are strings, keys and values in base64.
 * See etcd's api reference (rpc.proto, 3.4) and "Why gRPC gateway" in its documentation.
 *
 * An operation of the store (enum world_lease_op) is a short dialogue: `etcd_op_ask` gives the
 * next call, `etcd_op_hear` takes its answer, until it says ETCD_END. Whoever runs the
 * dialogue (core/world/live) sends the calls, where it likes to several servers and more than
 * once: each is made so that a second copy of it, or one that arrives late, does no harm and
 * finds out that the first was done.
 *
 * Keys, below PREFIX/GROUP/:
 *
 *   baton        who holds it, bound to the lease of the holder's Baton
 *   epoch        of the last grant; put in the same transaction as the baton, never deleted
 *   member/NAME  what the Baton of NAME publishes, bound to its lease
 *   pause        put, never deleted, so that its revision only rises
 *   wish         a command that was forwarded; its revision is its id
 *   answer       to the last forwarded command that was carried out or refused
 *
 * The configuration that all Batons must share (agree.c), below PREFIX/:
 *
 *   .agreed/CLAIM        as it was agreed last
 *   .offered/GROUP/NAME  as the Baton of NAME has it, bound to its lease; or "struck out"
 *
 * Nothing is read but by linearizable reads. Pure: no I/O, no clock.
 */
#ifndef BATON_LEASE_ETCD_ETCD_H
#define BATON_LEASE_ETCD_ETCD_H

#include "lease/lease.h"
#include "world/world.h"

#define ETCD_PREFIX_MAX 128
#define ETCD_TOKEN_MAX  4096 /* a JSON web token is long */
#define ETCD_DETAIL_MAX 512
#define ETCD_CLAIM_MAX  128
#define ETCD_CLAIMS_MAX (2 * GROUP_NODES_MAX + 2)
#define ETCD_SHARED_MAX 8192
#define ETCD_TRIES_MAX  6 /* a transaction that is overtaken by another one each time */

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

/* ---- A group ---------------------------------------------------------------------------- */

struct etcd_site {
    char prefix[ETCD_PREFIX_MAX], group[GROUP_NAME_MAX], self[GROUP_NAME_MAX];
    int n_nodes; /* in the order of the group */
    char node[GROUP_NODES_MAX][GROUP_NAME_MAX];
    char shared[ETCD_SHARED_MAX]; /* what all must have alike, as JSON with sorted keys: "group",
                                     "address", "service", "lease", "servers". "": nothing */
    uint32_t machine; /* differs from one machine to another, and with each boot; 0: not known */
};

/* What a Baton remembers of its group in the store for as long as the process lives. Zeroed
 * at first. */
struct etcd_memory {
    int64_t lease; /* 0: none, or it is gone */
    bool known;    /* looked up once: the lease of an earlier run is taken up once only */
    bool gone;     /* the lease of the earlier run is gone, and nobody has been told yet */
    int64_t member_revision, seen_revision;
    int seen_keys;
    int64_t seen_lease[GROUP_NODES_MAX]; /* of the Baton of each node; 0: none */
};

/* All keys of a group at one revision. */
struct etcd_view {
    int64_t term; /* of the server that answered, after it had asked the others */
    bool done;    /* of a transaction: its comparisons held. Then there are no keys */
    int n_keys;
    int64_t newest; /* highest revision of a key */
    int64_t baton_lease, forwarded_revision, answer_revision, pause_revision;
    uint64_t forwarded_nonce;
    char holder[GROUP_NAME_MAX]; /* the name in the baton */
    int64_t member_lease[GROUP_NODES_MAX], member_revision[GROUP_NODES_MAX];
    struct store_snapshot snapshot; /* all but `mine` */
};

/* Read the answer to a range or a transaction over the group's keys; without `values` only their
 * number, revisions and leases. False, with the sentence, where it isn't one. Something in a key
 * that can't be read never breaks the rest: a member is left out, a forwarded command or answer is
 * none, a baton has a stranger for its holder (nobody takes it then), a pause pauses. */
bool etcd_view_read(
    const struct etcd_site *site, const char *body, bool values, struct etcd_view *view, char *why,
    size_t size);

/* ---- An operation ------------------------------------------------------------------------ */

enum etcd_next {
    ETCD_ASK = 0, /* there is another call */
    ETCD_WAIT,    /* WATCH: nothing new; ask again in a while, or as soon as the stream has news */
    ETCD_END,
};

struct etcd_end { /* what came of an operation */
    enum world_outcome outcome;
    bool refused; /* FAIL: not for what was asked, but because etcd takes nothing now */
    int64_t value;
    char detail[ETCD_DETAIL_MAX];
};

enum etcd_stage {
    ETCD_STAGE_ALL = 0, /* all keys */
    ETCD_STAGE_CHECK,   /* WATCH: all keys, without their values, while nothing is new */
    ETCD_STAGE_KEEP,    /* RENEW: keep the lease alive */
    ETCD_STAGE_PROOF,   /* RENEW: have the leading server confirm the lease, see op.c */
    ETCD_STAGE_GRANT,
    ETCD_STAGE_BATON,  /* RENEW: bind the baton to the new lease */
    ETCD_STAGE_MEMBER, /* RENEW: bind the member to the new lease */
    ETCD_STAGE_CHANGE, /* the transaction */
    ETCD_STAGE_OFFER,  /* offer our configuration, and read the agreed one */
    ETCD_STAGE_AGREE,  /* PUBLISH: ours becomes the agreed one */
    ETCD_STAGE_LATE,   /* ANSWER to a forwarded command that isn't there any more */
};

/* How our configuration stands to the agreed one. */
struct etcd_agreement {
    enum {
        ETCD_UNREAD = 0,
        ETCD_AGREED,
        ETCD_AGREEABLE, /* no server is left that has the old one */
        ETCD_DIFFERENT,
    } state;
    int64_t revision; /* at which it was read */
    int n_old;
    char old_claim[ETCD_CLAIMS_MAX][ETCD_CLAIM_MAX]; /* of the agreed one, and not of ours */
    bool target_listed;                 /* the agreed one has the target of the operation */
    char target_offer[ETCD_SHARED_MAX]; /* "": none */
    char difference[GROUP_TEXT_MAX];    /* DIFFERENT: in words; else "" */
};

struct etcd_op {
    enum world_lease_op op;
    enum etcd_stage stage;
    const struct etcd_site *site; /* the caller's, as long as the operation */
    struct etcd_memory *memory;   /* likewise */
    int tries;
    int64_t ttl_ms, seen, epoch, lease, to_lease, term, answer_revision;
    uint64_t random;
    int to;
    char target[GROUP_NAME_MAX]; /* the name of `to`, which need not be in the configuration */
    struct etcd_agreement agreement;
    enum group_plan_kind how;
    bool paused, rebind;
    char why[GROUP_TEXT_MAX];
    struct group_member member;
    struct forwarded_command forwarded;
    struct lease_answer answer;
    struct etcd_view view;
    struct etcd_end end;
};

/* Begin what `request` (kind WORLD_LEASE) asks for, and copy of it what is needed; `random` is a
 * fresh number. ETCD_END where it can't be asked. An op is large; it needs no clean-up. */
enum etcd_next etcd_op_begin(
    struct etcd_op *op, const struct etcd_site *site, struct etcd_memory *memory,
    const struct world_request *request, uint64_t random);

/* The next call: its path below the gateway's ("/kv/txn") and its body, to be freed with free. */
char *etcd_op_ask(const struct etcd_op *op, const char **path);

/* Is a refusal of the next call its end? Else it is asked again, until its time is up. */
bool etcd_op_takes_no(const struct etcd_op *op);

/* Its answer: ETCD_GOOD, ETCD_NO_LEASE or ETCD_LEASE_THERE with the body, or ETCD_REFUSED with the
 * sentence. What it means is in `end` and `view.snapshot` when this says ETCD_END. */
enum etcd_next etcd_op_hear(struct etcd_op *op, enum etcd_meaning meaning, const char *body);

/* WATCH: the stream has news. The next call reads all, whatever was asked before. */
void etcd_op_news(struct etcd_op *op);

/* Time is up before the end: what is known all the same is in `end`, whose
 * `detail` is empty where there is nothing to say. */
void etcd_op_late(struct etcd_op *op);

/* Body for /watch: all keys of the group from the revision after `seen`. */
char *etcd_op_watch(const struct etcd_op *op);

/* "acquire", "renew" … */
const char *etcd_op_name(enum world_lease_op op);

/* ---- Controllers that share groups ---------------------------------------------------------
 *
 * Keys, below PREFIX/pool/:
 *
 *   controller/NAME   one that is there, bound to its lease; its value tells its groups from others
 *   group/GROUP/has   the name of the one that has the group, bound to its lease
 *   group/GROUP/kept  what that one keeps of it; never deleted, so that its revision only rises:
 *                     by it a change that arrives late is known, and not made
 */

/* Of one controller, for as long as the process lives. Zeroed at first. */
struct etcd_pool_memory {
    int64_t lease; /* 0: none */
};

enum etcd_pool_stage {
    ETCD_POOL_LOOK = 0, /* who is there, or has the group, and what is kept */
    ETCD_POOL_GRANT,    /* RENEW: get a lease */
    ETCD_POOL_JOIN,     /* RENEW: bind our name to the lease */
    ETCD_POOL_ALIVE,    /* RENEW: keep it alive */
    ETCD_POOL_PROOF,    /* RENEW: have the leading server confirm the lease (op.c), and list the
                           members */
    ETCD_POOL_CHANGE,   /* the transaction */
    ETCD_POOL_REVOKE,
};

struct etcd_pool_op {
    enum world_pool_op op;
    enum etcd_pool_stage stage;
    struct etcd_pool_memory *memory; /* the caller's, as long as the operation */
    char prefix[ETCD_PREFIX_MAX];
    char self[GROUP_NAME_MAX], group[GROUP_NAME_MAX];
    int tries;
    int64_t ttl_ms, seen, term, lease;
    char *text, *out; /* owned */
    struct etcd_end end;
};

/* The dialogue as above: begin, ask, hear. `random` is a fresh number. `etcd_pool_fini` frees what
 * the op has, also after ETCD_END. */
enum etcd_next etcd_pool_begin(
    struct etcd_pool_op *op, struct etcd_pool_memory *memory, const char *prefix,
    const struct world_request *request, uint64_t random);
char *etcd_pool_ask(const struct etcd_pool_op *op, const char **path);
enum etcd_next etcd_pool_hear(struct etcd_pool_op *op, enum etcd_meaning meaning, const char *body);
void etcd_pool_fini(struct etcd_pool_op *op);

#endif
