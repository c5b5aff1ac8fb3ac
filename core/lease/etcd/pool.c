/* Controllers that share groups: an operation, call by call. Each can be sent twice, and arrive
 * late: a transaction names the revision of what it changes. */
#include "base/base64.h"
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_MAX (ETCD_PREFIX_MAX + GROUP_NAME_MAX + 32)

static enum etcd_next go(struct etcd_pool_op *op, enum etcd_pool_stage stage)
{
    op->stage = stage;
    return ETCD_ASK;
}

/* ---- Keys ---------------------------------------------------------------------------------- */

/* All controllers; all of a group; or one of these. `after` "0": the first key behind all that
 * begin so, as '0' follows '/'. */
static json_t *controllers(const struct etcd_pool_op *op, const char *after)
{
    char name[KEY_MAX];

    return call_bytes(
        name, (size_t)snprintf(name, sizeof name, "%s/pool/controller%s", op->prefix, after));
}

static json_t *of_group(const struct etcd_pool_op *op, const char *after)
{
    char name[KEY_MAX];

    return call_bytes(
        name,
        (size_t)snprintf(name, sizeof name, "%s/pool/group/%s%s", op->prefix, op->group, after));
}

static json_t *own_name(const struct etcd_pool_op *op)
{
    char after[GROUP_NAME_MAX + 1];

    snprintf(after, sizeof after, "/%s", op->self);
    return controllers(op, after);
}

static bool is_of_controllers(const struct etcd_pool_op *op)
{
    return op->op == WORLD_POOL_RENEW;
}

static json_t *range(const struct etcd_pool_op *op)
{
    bool all = is_of_controllers(op);

    return json_pack(
        "{s:o, s:o}", "key", all ? controllers(op, "/") : of_group(op, "/"), "range_end",
        all ? controllers(op, "0") : of_group(op, "0"));
}

/* ---- What is asked ------------------------------------------------------------------------- */

/* If all of `compare`, then `change`; else say what is there. */
static char *transaction(const struct etcd_pool_op *op, json_t *compare, json_t *change)
{
    return call_body(json_pack(
        "{s:o, s:[o], s:[{s:o}]}", "compare", compare, "success", change, "failure",
        "request_range", range(op)));
}

static char *ask_change(const struct etcd_pool_op *op)
{
    json_t *kept = call_is(of_group(op, "/kept"), "MOD", "mod_revision", op->seen);
    json_t *ours = op->op != WORLD_POOL_TAKE
                       ? call_is(of_group(op, "/has"), "LEASE", "lease", op->lease)
                       : call_is(of_group(op, "/has"), "CREATE", "create_revision", 0);
    json_t *change = op->op == WORLD_POOL_TAKE ? call_put(of_group(op, "/has"), op->self, op->lease)
                     : op->op == WORLD_POOL_KEEP ? call_put(of_group(op, "/kept"), op->text, 0)
                                                 : call_delete(of_group(op, "/has"));

    return transaction(op, json_pack("[o, o]", ours, kept), change);
}

char *etcd_pool_ask(const struct etcd_pool_op *op, const char **path)
{
    switch (op->stage) {
    case ETCD_POOL_LOOK:
    case ETCD_POOL_PROOF:
        *path = "/kv/range";
        return call_body(range(op));
    case ETCD_POOL_GRANT:
        *path = "/lease/grant";
        return ask_grant(op->lease, op->ttl_ms);
    case ETCD_POOL_ALIVE:
        *path = "/lease/keepalive";
        return ask_keep(op->lease);
    case ETCD_POOL_REVOKE:
        *path = "/lease/revoke";
        return ask_keep(op->lease);
    case ETCD_POOL_JOIN:
        *path = "/kv/txn";
        return transaction(
            op, json_pack("[o]", call_is(own_name(op), "CREATE", "create_revision", 0)),
            call_put(own_name(op), op->text != NULL ? op->text : "", op->lease));
    case ETCD_POOL_CHANGE:
        break;
    }
    *path = "/kv/txn";
    return ask_change(op);
}

/* ---- What is there ------------------------------------------------------------------------- */

struct there {
    int64_t term, revision;
    bool done;     /* of a transaction: its comparisons held. Then there is nothing else */
    char *names;   /* controllers, a line each; owned */
    char *has;     /* the name of who has the group; owned, NULL: nobody */
    char *kept;    /* owned, NULL: nothing */
    int64_t lease; /* of who has it, or of our own name among the controllers; 0: none */
    int64_t kept_revision;
};

static void there_fini(struct there *there)
{
    free(there->names);
    free(there->has);
    free(there->kept);
}

static char *decoded(const json_t *kv, const char *field)
{
    const char *text = json_string_value(json_object_get(kv, field));
    size_t len;

    return base64_decode(text != NULL ? text : "", &len);
}

static void add_name(struct there *there, const char *name, const char *text)
{
    size_t len = there->names != NULL ? strlen(there->names) : 0;
    size_t more = strlen(name) + strlen(text) + 3;

    there->names = realloc(there->names, len + more);
    snprintf(there->names + len, more, "%s %s\n", name, text);
}

static void read_pair(const struct etcd_pool_op *op, const json_t *kv, struct there *there)
{
    char *key = decoded(kv, "key"), *value = decoded(kv, "value");
    const char *last = key != NULL ? strrchr(key, '/') : NULL;
    int64_t lease = answer_number(kv, "lease");

    if (last != NULL && is_of_controllers(op)) {
        add_name(there, last + 1, value != NULL ? value : "");
        there->lease = strcmp(last + 1, op->self) == 0 ? lease : there->lease;
    } else if (last != NULL && strcmp(last, "/has") == 0) {
        there->lease = lease;
        there->has = value;
        value = NULL;
    } else if (last != NULL && strcmp(last, "/kept") == 0) {
        there->kept_revision = answer_number(kv, "mod_revision");
        there->kept = value;
        value = NULL;
    }
    free(key);
    free(value);
}

static bool there_read(const struct etcd_pool_op *op, const char *body, struct there *there)
{
    json_t *answer = json_loads(body, 0, NULL);
    const json_t *header = json_object_get(answer, "header"), *kv;
    const json_t *said = json_array_get(json_object_get(answer, "responses"), 0);
    const json_t *kvs =
        json_object_get(said != NULL ? json_object_get(said, "response_range") : answer, "kvs");
    size_t i;

    memset(there, 0, sizeof *there);
    there->revision = answer_number(header, "revision");
    there->term = answer_number(header, "raft_term");
    there->done = json_is_true(json_object_get(answer, "succeeded"));
    json_array_foreach(kvs, i, kv)
    {
        read_pair(op, kv, there);
    }
    json_decref(answer);
    return there->revision > 0;
}

/* ---- The lease, and who is there ----------------------------------------------------------- */

static enum etcd_next name_is_taken(struct etcd_pool_op *op)
{
    op->memory->lease = 0;
    return etcd_end(
        &op->end, WORLD_FAIL,
        "there is a controller %s already: this one's last run, for a moment; or another one, then "
        "say self=\"NAME\" in <controllers>",
        op->self);
}

static enum etcd_next lease_is_gone(struct etcd_pool_op *op)
{
    op->memory->lease = 0;
    return etcd_end(
        &op->end, WORLD_FAIL, "the lease of %s is gone, and with it its groups", op->self);
}

static enum etcd_next kept_alive(struct etcd_pool_op *op, const char *body)
{
    int64_t ttl_s = 0;
    char why[GROUP_TEXT_MAX];

    if (!answer_kept(body, &ttl_s, &op->term, why, sizeof why)) {
        return etcd_end(&op->end, WORLD_UNKNOWN, "%s", why);
    }
    return ttl_s > 0 ? go(op, ETCD_POOL_PROOF) : lease_is_gone(op);
}

/* Whoever renewed the lease was leading only if a majority says so now. */
static enum etcd_next proven(struct etcd_pool_op *op, struct there *there)
{
    if (there->term != op->term) {
        return ++op->tries < ETCD_TRIES_MAX
                   ? go(op, ETCD_POOL_ALIVE)
                   : etcd_end(&op->end, WORLD_UNKNOWN, "the store changes its leader all the time");
    }
    if (there->lease != op->lease) {
        return lease_is_gone(op);
    }
    op->out = there->names;
    there->names = NULL;
    return etcd_end(&op->end, WORLD_OK, "lease %" PRIx64 " renewed", (uint64_t)op->lease);
}

static enum etcd_next renew_heard(struct etcd_pool_op *op, struct there *there, const char *body)
{
    switch (op->stage) {
    case ETCD_POOL_LOOK:
        return there->lease != 0 ? name_is_taken(op) : go(op, ETCD_POOL_GRANT);
    case ETCD_POOL_GRANT:
        return go(op, ETCD_POOL_JOIN);
    case ETCD_POOL_JOIN:
        if (!there->done && there->lease != op->lease) {
            return name_is_taken(op);
        }
        op->memory->lease = op->lease;
        return go(op, ETCD_POOL_ALIVE);
    case ETCD_POOL_PROOF:
        return proven(op, there);
    default:
        return kept_alive(op, body);
    }
}

/* ---- A group ------------------------------------------------------------------------------- */

static enum etcd_next is_ours(struct etcd_pool_op *op, struct there *there)
{
    op->out = there->kept;
    there->kept = NULL;
    op->end.value = there->kept_revision;
    return etcd_end(&op->end, WORLD_OK, "taken");
}

static enum etcd_next take_heard(struct etcd_pool_op *op, struct there *there)
{
    if (there->done) {
        return etcd_end(
            &op->end, WORLD_OK, "taken"); /* `out` and `value` are what was seen before */
    }
    if (there->has != NULL && there->lease == op->lease) {
        return is_ours(op, there);
    }
    if (there->has != NULL) {
        free(op->out);
        op->out = there->has;
        there->has = NULL;
        return etcd_end(&op->end, WORLD_FAIL, "%s has it", op->out);
    }
    if (++op->tries > ETCD_TRIES_MAX) {
        return etcd_end(&op->end, WORLD_UNKNOWN, "overtaken by others %d times", ETCD_TRIES_MAX);
    }
    free(op->out);
    op->out = there->kept;
    there->kept = NULL;
    op->end.value = op->seen = there->kept_revision;
    return go(op, ETCD_POOL_CHANGE);
}

static enum etcd_next change_heard(struct etcd_pool_op *op, struct there *there)
{
    bool ours = there->has != NULL && there->lease == op->lease;

    if (there->done) {
        op->end.value = there->revision;
        return etcd_end(&op->end, WORLD_OK, "done");
    }
    if (op->op == WORLD_POOL_GIVE && !ours) {
        return etcd_end(&op->end, WORLD_OK, "it was given already");
    }
    if (ours && op->op == WORLD_POOL_KEEP && there->kept != NULL &&
        strcmp(there->kept, op->text) == 0) { /* a copy of this very call */
        op->end.value = there->kept_revision;
        return etcd_end(&op->end, WORLD_OK, "done");
    }
    return etcd_end(
        &op->end, WORLD_FAIL, "%s has the group now",
        ours                 ? "another run of this controller"
        : there->has != NULL ? there->has
                             : "nobody");
}

/* ---- The calls ----------------------------------------------------------------------------- */

enum etcd_next etcd_pool_begin(
    struct etcd_pool_op *op, struct etcd_pool_memory *memory, const char *prefix,
    const struct world_request *request, uint64_t random)
{
    memset(op, 0, sizeof *op);
    op->op = request->u.pool.op;
    op->memory = memory;
    snprintf(op->prefix, sizeof op->prefix, "%s", prefix);
    snprintf(op->self, sizeof op->self, "%s", request->u.pool.self);
    snprintf(op->group, sizeof op->group, "%s", request->group != NULL ? request->group : "");
    op->ttl_ms = request->u.pool.ttl_ms;
    op->seen = request->u.pool.seen;
    op->lease = memory->lease;
    op->text = request->u.pool.text != NULL ? strdup(request->u.pool.text) : NULL;
    if (op->op == WORLD_POOL_RENEW && op->lease == 0) {
        op->lease = (int64_t)(random >> 1) | 1; /* above 0 */
        return go(op, ETCD_POOL_LOOK);
    }
    if (op->op == WORLD_POOL_RENEW) {
        return go(op, ETCD_POOL_ALIVE);
    }
    if (op->lease == 0) {
        return etcd_end(
            &op->end, op->op == WORLD_POOL_END ? WORLD_OK : WORLD_FAIL, "%s has no lease",
            op->self);
    }
    if (op->op == WORLD_POOL_END) {
        memory->lease = 0;
        return go(op, ETCD_POOL_REVOKE);
    }
    return go(op, op->op == WORLD_POOL_TAKE ? ETCD_POOL_LOOK : ETCD_POOL_CHANGE);
}

enum etcd_next etcd_pool_hear(struct etcd_pool_op *op, enum etcd_meaning meaning, const char *body)
{
    struct there there;
    enum etcd_next next;

    if (op->op == WORLD_POOL_END) {
        return etcd_end(&op->end, WORLD_OK, "ended");
    }
    if (meaning == ETCD_NO_LEASE) {
        return lease_is_gone(op);
    }
    if (op->stage == ETCD_POOL_ALIVE) {
        return kept_alive(op, body);
    }
    if (op->stage == ETCD_POOL_GRANT) { /* also ETCD_LEASE_THERE: a copy was first */
        return go(op, ETCD_POOL_JOIN);
    }
    if (!there_read(op, body, &there)) {
        return etcd_end(&op->end, WORLD_UNKNOWN, "an answer that can't be read");
    }
    next = op->op == WORLD_POOL_RENEW  ? renew_heard(op, &there, body)
           : op->op == WORLD_POOL_TAKE ? take_heard(op, &there)
                                       : change_heard(op, &there);
    there_fini(&there);
    return next;
}

void etcd_pool_fini(struct etcd_pool_op *op)
{
    free(op->text);
    free(op->out);
    op->text = op->out = NULL;
}
