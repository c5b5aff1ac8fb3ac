/* The bodies of the calls about a group. */
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_MAX (ETCD_PREFIX_MAX + 2 * GROUP_NAME_MAX + 16)

/* PREFIX/GROUP/WHAT */
static json_t *key(const struct etcd_site *site, const char *what)
{
    char name[KEY_MAX];
    int len = snprintf(name, sizeof name, "%s/%s/%s", site->prefix, site->group, what);

    return call_bytes(name, (size_t)len);
}

static json_t *member_key(const struct etcd_site *site, const char *node)
{
    char name[GROUP_NAME_MAX + 8];

    snprintf(name, sizeof name, "member/%s", node);
    return key(site, name);
}

/* The first key after all that begin with PREFIX/GROUP/: '0' follows '/'. */
static json_t *end_key(const struct etcd_site *site)
{
    char name[KEY_MAX];
    int len = snprintf(name, sizeof name, "%s/%s0", site->prefix, site->group);

    return call_bytes(name, (size_t)len);
}

/* ---- Parts of transactions --------------------------------------------------------------- */

/* The last grant was that of `epoch`; 0: there has been none. */
static json_t *is_epoch(const struct etcd_site *site, int64_t epoch)
{
    char text[24];

    if (epoch == 0) {
        return call_is(key(site, "epoch"), "CREATE", "create_revision", 0);
    }
    snprintf(text, sizeof text, "%" PRId64, epoch);
    return call_is_text(key(site, "epoch"), text);
}

/* `lease` 0: not bound to one. */
static json_t *etcd_put_operation(json_t *name, json_t *value, int64_t lease)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    json_t *change = call_put(name, text, lease);

    free(text);
    json_decref(value);
    return change;
}

/* If all of `compare`, then all of `success`; else read all keys of the group. */
static json_t *make_transaction(const struct etcd_site *site, json_t *compare, json_t *success)
{
    return json_pack(
        "{s:o, s:o, s:[{s:{s:o, s:o}}]}", "compare", compare, "success", success, "failure",
        "request_range", "key", key(site, ""), "range_end", end_key(site));
}

static char *transaction(const struct etcd_site *site, json_t *compare, json_t *success)
{
    return call_body(make_transaction(site, compare, success));
}

/* With what `fill`, a function of agree.c, adds. */
static char *agreed_transaction(
    const struct etcd_op *op, void (*fill)(const struct etcd_op *, json_t *), json_t *compare,
    json_t *success)
{
    json_t *txn = make_transaction(op->site, compare, success);

    if (op->site->shared[0] != '\0') {
        fill(op, txn);
    }
    return call_body(txn);
}

static json_t *put_baton(const struct etcd_op *op, const char *holder, bool passed, int64_t lease)
{
    struct etcd_baton baton = {.epoch = op->epoch, .how = op->how, .passed = passed};

    snprintf(baton.holder, sizeof baton.holder, "%s", holder);
    snprintf(baton.why, sizeof baton.why, "%s", op->why);
    return etcd_put_operation(key(op->site, "baton"), value_of_baton(&baton), lease);
}

static json_t *put_epoch(const struct etcd_op *op)
{
    return etcd_put_operation(key(op->site, "epoch"), json_integer((json_int_t)op->epoch), 0);
}

/* ---- The calls ----------------------------------------------------------------------------- */

char *etcd_ask_token(const char *user, const char *password)
{
    return call_body(
        json_pack("{s:o, s:o}", "name", text_json(user), "password", text_json(password)));
}

char *ask_grant(int64_t lease, int64_t ttl_ms)
{
    return call_body(json_pack(
        "{s:o, s:o}", "ID", call_number(lease), "TTL", call_number((ttl_ms + 999) / 1000)));
}

char *ask_keep(int64_t lease)
{
    return call_body(json_pack("{s:o}", "ID", call_number(lease)));
}

char *ask_all(const struct etcd_site *site, bool keys_only)
{
    return call_body(json_pack(
        "{s:o, s:o, s:b}", "key", key(site, ""), "range_end", end_key(site), "keys_only",
        (int)keys_only));
}

char *ask_proof(const struct etcd_site *site)
{
    return call_body(json_pack("{s:o, s:b}", "key", key(site, "epoch"), "keys_only", 1));
}

char *ask_watch(const struct etcd_site *site, int64_t from)
{
    return call_body(json_pack(
        "{s:{s:o, s:o, s:o}}", "create_request", "key", key(site, ""), "range_end", end_key(site),
        "start_revision", call_number(from)));
}

char *ask_acquire(const struct etcd_op *op)
{
    const struct etcd_site *site = op->site;

    return agreed_transaction(
        op, agree_require,
        json_pack(
            "[o, o]", call_is(key(site, "baton"), "CREATE", "create_revision", 0),
            is_epoch(site, op->epoch - 1)),
        json_pack("[o, o]", put_baton(op, site->self, false, op->lease), put_epoch(op)));
}

char *ask_pass(const struct etcd_op *op)
{
    const struct etcd_site *site = op->site;
    const char *to = site->node[op->to];

    return agreed_transaction(
        op, agree_require_of_target,
        json_pack(
            "[o, o, o]", call_is(key(site, "baton"), "LEASE", "lease", op->lease),
            is_epoch(site, op->epoch - 1),
            call_is(member_key(site, to), "LEASE", "lease", op->to_lease)),
        json_pack("[o, o]", put_baton(op, to, true, op->to_lease), put_epoch(op)));
}

char *ask_release(const struct etcd_op *op)
{
    const struct etcd_site *site = op->site;

    return transaction(
        site,
        json_pack(
            "[o, o]", call_is(key(site, "baton"), "LEASE", "lease", op->lease),
            is_epoch(site, op->epoch)),
        json_pack("[o]", call_delete(key(site, "baton"))));
}

char *ask_publish(const struct etcd_op *op)
{
    const struct etcd_site *site = op->site;
    json_t *success = json_pack(
        "[o]",
        etcd_put_operation(member_key(site, site->self), value_of_member(&op->member), op->lease));

    return agreed_transaction(
        op, agree_offer,
        json_pack(
            "[o]",
            call_is(
                member_key(site, site->self), "MOD", "mod_revision", op->memory->member_revision)),
        success);
}

char *ask_agreement(const struct etcd_op *op, void (*fill)(const struct etcd_op *, json_t *))
{
    return agreed_transaction(op, fill, json_array(), json_array());
}

char *ask_pause(const struct etcd_op *op)
{
    const struct etcd_site *site = op->site;
    json_t *compare = json_pack(
        "[o]", call_is(key(site, "pause"), "MOD", "mod_revision", op->view.pause_revision));
    json_t *success = json_pack(
        "[o]", etcd_put_operation(key(site, "pause"), value_of_pause(op->paused, op->why), 0));

    if (op->epoch > op->view.snapshot.epoch) {
        json_array_append_new(compare, is_epoch(site, op->view.snapshot.epoch));
        json_array_append_new(success, put_epoch(op));
    }
    return transaction(site, compare, success);
}

char *ask_forward(const struct etcd_op *op)
{
    const struct etcd_site *site = op->site;

    return transaction(
        site,
        json_pack(
            "[o, o]",
            call_is(key(site, "wish"), "MOD", "mod_revision", op->view.forwarded_revision),
            call_is(key(site, "answer"), "MOD", "mod_revision", op->answer_revision)),
        json_pack(
            "[o]",
            etcd_put_operation(
                key(site, "wish"), value_of_forwarded(site, &op->forwarded, op->random), 0)));
}

char *ask_answer(const struct etcd_op *op, bool forwarded_is_there)
{
    const struct etcd_site *site = op->site;
    json_t *compare =
        forwarded_is_there
            ? call_is(key(site, "wish"), "MOD", "mod_revision", op->answer.id)
            : call_is(key(site, "answer"), "MOD", "mod_revision", op->view.answer_revision);
    json_t *success =
        json_pack("[o]", etcd_put_operation(key(site, "answer"), value_of_answer(&op->answer), 0));

    if (forwarded_is_there) {
        json_array_append_new(success, call_delete(key(site, "wish")));
    }
    return transaction(site, json_pack("[o]", compare), success);
}

char *ask_rebind(const struct etcd_op *op, bool baton)
{
    const struct etcd_site *site = op->site;
    json_t *name = baton ? key(site, "baton") : member_key(site, site->self);

    return transaction(
        site, json_pack("[o]", call_is(json_incref(name), "LEASE", "lease", op->lease)),
        json_pack(
            "[{s:{s:o, s:b, s:o}}]", "request_put", "key", name, "ignore_value", 1, "lease",
            call_number((int64_t)op->random)));
}
