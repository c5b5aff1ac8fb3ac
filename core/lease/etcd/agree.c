/* The configuration that all Batons of a group must share: its name, address, servers, the times of
 * its lease, and what its policy controls.
 *
 * Batons that differ in these don't know of each other. A renamed group has a baton of its own, and
 * failsafe does not ask a server that only one list has. So the store keeps the agreed
 * configuration, and a grant compares it in the same transaction. It is kept under each *claim* of
 * the group: its name, and its address or else its service on each server. A group that changes one
 * of them still finds its old configuration under the other.
 *
 * A new configuration is agreed when every server of the old one has it, or was struck out by a
 * person. A server that is merely silent may serve under failsafe. */
#include "base/text.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGREED     ".agreed" /* no name of a group begins with a dot */
#define OFFERED    ".offered"
#define STRUCK_OUT "struck out"

struct key_name {
    char text[ETCD_PREFIX_MAX + ETCD_CLAIM_MAX + 32];
};

static struct key_name claim_name(const struct etcd_site *site, const char *claim)
{
    struct key_name name;

    snprintf(name.text, sizeof name.text, "%s/" AGREED "/%s", site->prefix, claim);
    return name;
}

static struct key_name offer_name(const struct etcd_site *site, const char *node)
{
    struct key_name name;

    snprintf(name.text, sizeof name.text, "%s/" OFFERED "/%s/%s", site->prefix, site->group, node);
    return name;
}

static json_t *key_of(struct key_name name)
{
    return call_bytes(name.text, strlen(name.text));
}

static const char *text_in(const json_t *object, const char *field)
{
    const char *text = json_string_value(json_object_get(object, field));

    return text != NULL ? text : "";
}

/* The claims of a configuration, as the keys of a new object. */
static json_t *claims_of(const char *configuration)
{
    json_t *fields = json_loads(configuration, 0, NULL), *claims = json_object(), *address;
    const char *ip = text_in(fields, "address"), *service = text_in(fields, "service"), *server;
    char claim[ETCD_CLAIM_MAX];
    uint64_t hash = text_hash(TEXT_HASH, service);

    snprintf(claim, sizeof claim, "group/%s", text_in(fields, "group"));
    json_object_set_new(claims, claim, json_true());
    if (ip[0] != '\0') {
        snprintf(claim, sizeof claim, "address/%.*s", (int)strcspn(ip, "/"), ip);
        json_object_set_new(claims, claim, json_true());
    } else if (service[0] != '\0') {
        json_object_foreach(json_object_get(fields, "servers"), server, address)
        {
            snprintf(claim, sizeof claim, "service/%016llx/%s", (unsigned long long)hash, server);
            json_object_set_new(claims, claim, json_true());
        }
    }
    json_decref(fields);
    return claims;
}

/* ---- Transactions ---- */

static void add_to(json_t *txn, const char *list, json_t *item)
{
    json_array_append_new(json_object_get(txn, list), item);
}

static json_t *is_unchanged(json_t *key, int64_t revision)
{
    json_t *compare = call_is(key, "MOD", "mod_revision", revision + 1);

    json_object_set_new(compare, "result", json_string("LESS"));
    return compare;
}

static json_t *is_absent(
    const struct etcd_site *site, const char *group, const char *what, const char *node)
{
    struct key_name name;

    snprintf(name.text, sizeof name.text, "%s/%s/%s%s", site->prefix, group, what, node);
    return call_is(key_of(name), "CREATE", "create_revision", 0);
}

void agree_offer(const struct etcd_op *op, json_t *txn)
{
    const struct etcd_site *site = op->site;
    struct key_name first = offer_name(site, ""), end = first;
    json_t *claims = claims_of(site->shared), *unused;
    const char *claim;

    end.text[strlen(end.text) - 1]++;
    add_to(txn, "success", call_put(key_of(offer_name(site, site->self)), site->shared, op->lease));
    add_to(
        txn, "success",
        json_pack(
            "{s:{s:o, s:o}}", "request_range", "key", key_of(first), "range_end", key_of(end)));
    json_object_foreach(claims, claim, unused)
    {
        add_to(
            txn, "success",
            json_pack("{s:{s:o}}", "request_range", "key", key_of(claim_name(site, claim))));
    }
    json_decref(claims);
}

/* The baton of a group's old name must be gone, unless its service is taken up where it runs. */
static void drop_old_claims(const struct etcd_op *op, json_t *txn)
{
    const struct etcd_agreement *found = &op->agreement;
    bool takes_up = op->op == WORLD_LEASE_ACQUIRE && op->how == GROUP_PLAN_RESTORE;

    for (int i = 0; i < found->n_old; i++) {
        struct key_name name = claim_name(op->site, found->old_claim[i]);

        add_to(txn, "compare", is_unchanged(key_of(name), found->revision));
        add_to(txn, "success", call_delete(key_of(name)));
        if (!takes_up && strncmp(found->old_claim[i], "group/", strlen("group/")) == 0) {
            add_to(
                txn, "compare",
                is_absent(op->site, found->old_claim[i] + strlen("group/"), "baton", ""));
        }
    }
}

void agree_require(const struct etcd_op *op, json_t *txn)
{
    const struct etcd_site *site = op->site;
    json_t *claims = claims_of(site->shared), *unused;
    bool changes = op->agreement.state == ETCD_AGREEABLE;
    const char *claim;

    json_object_foreach(claims, claim, unused)
    {
        struct key_name name = claim_name(site, claim);

        if (changes) {
            add_to(txn, "compare", is_unchanged(key_of(name), op->agreement.revision));
            add_to(txn, "success", call_put(key_of(name), site->shared, 0));
        } else {
            add_to(txn, "compare", call_is_text(key_of(name), site->shared));
        }
    }
    json_decref(claims);
    if (changes) {
        drop_old_claims(op, txn);
    }
}

void agree_require_of_target(const struct etcd_op *op, json_t *txn)
{
    const struct etcd_site *site = op->site;
    const struct etcd_agreement *found = &op->agreement;
    json_t *offer = key_of(offer_name(site, op->target));

    if (found->state == ETCD_UNREAD || found->target_offer[0] != '\0') {
        const char *agreed = found->state == ETCD_DIFFERENT ? found->target_offer : site->shared;
        char claim[ETCD_CLAIM_MAX];

        snprintf(claim, sizeof claim, "group/%s", site->group);
        add_to(txn, "compare", call_is_text(offer, agreed));
        if (found->state == ETCD_DIFFERENT) {
            add_to(txn, "compare", call_is_text(key_of(claim_name(site, claim)), agreed));
        } else {
            agree_require(op, txn);
        }
    } else { /* an older version offers nothing */
        add_to(txn, "compare", call_is(offer, "CREATE", "create_revision", 0));
    }
}

void agree_strike_out(const struct etcd_op *op, json_t *txn)
{
    const struct etcd_site *site = op->site;

    add_to(txn, "compare", is_absent(site, site->group, "member/", op->target));
    add_to(txn, "success", call_put(key_of(offer_name(site, op->target)), STRUCK_OUT, 0));
}

/* ---- What the store has ---- */

/* All keys that a transaction has read, with their values. */
static json_t *pairs_of(const char *body)
{
    json_t *answer = json_loads(body, 0, NULL), *pairs = json_object(), *response, *kv;
    size_t i, j;

    json_array_foreach(json_object_get(answer, "responses"), i, response)
    {
        json_array_foreach(
            json_object_get(json_object_get(response, "response_range"), "kvs"), j, kv)
        {
            char *key = call_text(kv, "key"), *value = call_text(kv, "value");

            json_object_set_new(pairs, key, json_string(value));
            free(key);
            free(value);
        }
    }
    json_decref(answer);
    return pairs;
}

/* The first field in which two objects differ; NULL if they don't. */
static const char *first_difference(json_t *ours, json_t *theirs)
{
    const char *field;
    json_t *value;

    for (int side = 0; side < 2; side++) {
        json_t *one = side == 0 ? ours : theirs, *other = side == 0 ? theirs : ours;

        json_object_foreach(one, field, value)
        {
            if (!json_equal(value, json_object_get(other, field))) {
                return field;
            }
        }
    }
    return NULL;
}

static void say_difference(struct etcd_op *op, json_t *agreed, const char *server, bool silent)
{
    json_t *ours = json_loads(op->site->shared, 0, NULL), *here = ours, *there = agreed;
    const char *field = first_difference(here, there), *a, *b;
    char *text = op->agreement.difference;
    size_t size = sizeof op->agreement.difference, same = 0, len;

    if (json_is_object(json_object_get(here, field))) {
        here = json_object_get(here, field);
        there = json_object_get(there, field);
        field = first_difference(here, there);
    }
    a = text_in(here, field);
    b = text_in(there, field);
    for (size_t i = 0; a[i] != '\0' && a[i] == b[i]; i++) {
        same = a[i] == ' ' ? i + 1 : same;
    }
    len = (size_t)snprintf(
        text, size, "its configuration differs from %s's: %s is %.40s here, %.40s there", server,
        field != NULL ? field : "something", a[same] != '\0' ? a + same : "not set",
        b[same] != '\0' ? b + same : "not set");
    if (silent && len < size) {
        snprintf(
            text + len, size - len,
            ". If %s is gone for good: baton confirm-out %s %s --reason gone", server,
            op->site->group, server);
    }
    json_decref(ours);
}

/* Does each server of another agreed configuration have ours by now? */
static void judge_agreed(struct etcd_op *op, const json_t *pairs, const char *configuration)
{
    struct etcd_agreement *found = &op->agreement;
    json_t *agreed = json_loads(configuration, 0, NULL), *address;
    const char *server;

    json_object_foreach(json_object_get(agreed, "servers"), server, address)
    {
        struct key_name name = offer_name(op->site, server);
        const char *offer = text_in(pairs, name.text);

        found->target_listed = found->target_listed || strcmp(server, op->target) == 0;
        if (strcmp(configuration, op->site->shared) != 0 && found->state != ETCD_DIFFERENT &&
            strcmp(offer, op->site->shared) != 0 && strcmp(offer, STRUCK_OUT) != 0) {
            found->state = ETCD_DIFFERENT;
            say_difference(
                op, agreed, server,
                offer[0] == '\0' && strcmp(text_in(agreed, "group"), op->site->group) == 0);
        }
    }
    json_decref(agreed);
}

void agree_read(struct etcd_op *op, const char *body)
{
    const struct etcd_site *site = op->site;
    struct etcd_agreement *found = &op->agreement;
    json_t *pairs = pairs_of(body), *claims = claims_of(site->shared), *old = json_object(),
           *unused;
    struct key_name name = offer_name(site, op->target);
    const char *claim;

    *found = (struct etcd_agreement){.state = ETCD_AGREED, .revision = op->view.snapshot.revision};
    snprintf(found->target_offer, sizeof found->target_offer, "%s", text_in(pairs, name.text));
    json_object_foreach(claims, claim, unused)
    {
        const char *agreed;

        name = claim_name(site, claim);
        agreed = text_in(pairs, name.text);
        if (strcmp(agreed, site->shared) != 0 && found->state == ETCD_AGREED) {
            found->state = ETCD_AGREEABLE;
        }
        if (agreed[0] != '\0') {
            judge_agreed(op, pairs, agreed);
            json_object_update_new(old, claims_of(agreed));
        }
    }
    json_object_foreach(old, claim, unused)
    {
        if (json_object_get(claims, claim) == NULL && found->n_old < ETCD_CLAIMS_MAX) {
            snprintf(found->old_claim[found->n_old++], ETCD_CLAIM_MAX, "%s", claim);
        }
    }
    json_decref(old);
    json_decref(claims);
    json_decref(pairs);
}
