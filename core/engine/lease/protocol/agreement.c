/* Ensures that all peers of a group have the same configuration: group name, addresses, servers,
 * lease times and resource names.
 *
 * Peers that differ in these can't exclude each other: a renamed group has its own owner key, and
 * failsafe mode does not contact a server that is missing from its list. So the store keeps the
 * agreed configuration, and every grant compares it in the same transaction. It is stored under
 * each *claim* of the group: its name, and each of its addresses or else its service on each
 * server. A group that changes one claim still finds its old configuration under the others.
 *
 * A new configuration becomes the agreed one when every server of the old one has it, or was
 * removed by an operator. A server that is merely unreachable may be serving in failsafe mode. */
#include "base/memory.h"
#include "base/text.h"
#include "base/text_json.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGREED  ".agreed/" /* etcd key prefix; can't collide, as no group name begins with a dot */
#define OFFERED ".offered/"
#define REMOVED "removed"

static const char *get_string_field(const json_t *object, const char *field)
{
    const char *text = json_string_value(json_object_get(object, field));

    return text != NULL ? text : "";
}

static bool has_claim(const struct lease_claims *claims, const char *name)
{
    return names_find(NAMES_OF(claims->claim, claims->count), name) >= 0;
}

/* Adds an etcd key name to the list `claims`, unless that or the list `unless` already has it. */
static void add_claim(
    struct lease_claims *claims, const struct lease_claims *unless, const char *name)
{
    if (!has_claim(claims, name) && (unless == NULL || !has_claim(unless, name))) {
        claims->claim =
            memory_resize(claims->claim, (size_t)(claims->count + 1) * sizeof claims->claim[0]);
        text_copy(claims->claim[claims->count++].name, LEASE_CLAIM_MAX, name);
    }
}

static void derive_claims(
    struct lease_claims *claims, const struct lease_claims *unless, json_t *configuration)
{
    const char *ip = get_string_field(configuration, "address"),
               *service = get_string_field(configuration, "service");
    const char *server;
    char claim[LEASE_CLAIM_MAX];
    json_t *address;

    snprintf(claim, sizeof claim, "group/%s", get_string_field(configuration, "group"));
    add_claim(claims, unless, claim);
    if (ip[0] != '\0') {
        for (; ip[0] != '\0'; ip += strcspn(ip, " "), ip += strspn(ip, " ")) {
            snprintf(claim, sizeof claim, "address/%.*s", (int)strcspn(ip, "/ "), ip);
            add_claim(claims, unless, claim);
        }
    } else if (service[0] != '\0') {
        json_object_foreach(json_object_get(configuration, "servers"), server, address)
        {
            snprintf(
                claim, sizeof claim, "service/%016llx/%s",
                (unsigned long long)text_hash(
                    text_hash(TEXT_HASH, service),
                    json_is_string(address) ? json_string_value(address) : ""),
                server);
            add_claim(claims, unless, claim);
        }
    }
}

void agreement_free_config(struct lease_site *ours)
{
    kv_value_unref(ours->shared);
    memory_free(ours->claims.claim);
    ours->claims = (struct lease_claims){0};
}

/* Serialises the shared configuration with sorted keys, because etcd compares it byte by byte. */
void agreement_set_config(
    struct lease_site *ours, const struct site *site, const struct lease_times *times,
    const char *service)
{
    json_t *servers = json_object(), *shared;
    char *text, addresses[SITE_ADDRESSES_TEXT_MAX];

    for (int i = 0; i < site->n_nodes; i++) {
        json_object_set_new(servers, site->node[i].name, text_to_json(site->node[i].address));
    }
    shared = json_pack(
        "{s:s, s:s*, s:o, s:o, s:o}", "group", site->group, "address",
        site->floating != NULL ? site_format_floating_ips(site, addresses) : NULL, "service",
        text_to_json(service), "servers", servers, "lease",
        json_sprintf(
            "ttl=%lldms stop=%lldms guardian=%lldms margin=%lldms", (long long)times->ttl_ms,
            (long long)times->stop_ms, (long long)times->guardian_ms, (long long)times->margin_ms));
    text = json_dumps(shared, JSON_COMPACT | JSON_SORT_KEYS);
    agreement_free_config(ours);
    ours->shared = kv_value_from_text(text);
    derive_claims(&ours->claims, NULL, shared);
    free(text);
    json_decref(shared);
}

static struct kv_value *ref_value(struct kv_value *value)
{
    value->refs++;
    return value;
}

static void add_config_reads(const struct lease_site *site, struct kv_call *call)
{
    kv_add(call, KV_GET_ALL, 0, NULL, OFFERED, site->keys);
    for (int i = 0; i < site->claims.count; i++) {
        kv_add(call, KV_GET, 0, NULL, AGREED, site->claims.claim[i].name);
    }
}

void agreement_propose(const struct lease_op *op, struct kv_call *call)
{
    const struct lease_site *site = op->site;

    kv_add(call, KV_PUT, op->lease, ref_value(site->shared), OFFERED, site->keys, site->self);
    add_config_reads(site, call);
}

void agreement_read_peers(const struct lease_op *op, struct kv_call *call)
{
    const struct lease_site *site = op->site;

    kv_add(call, KV_IF_TEXT, 0, ref_value(site->shared), OFFERED, site->keys, site->self);
    add_config_reads(site, call);
}

/* Deletes the etcd keys of the old configuration. A renamed group must have no owner under its old
 * name, unless this node adopts the service that is already running. */
static void delete_old_keys(const struct lease_op *op, struct kv_call *call)
{
    const struct lease_agreement *found = &op->agreement;
    bool takes_up = op->op == WORLD_LEASE_ACQUIRE && op->how == GROUP_MOVE_RESTORE;

    for (int i = 0; i < found->old.count; i++) {
        const char *claim = found->old.claim[i].name, *group = kv_strip_prefix(claim, "group/");

        kv_add(call, KV_IF_UNCHANGED, found->revision, NULL, AGREED, claim);
        kv_add(call, KV_DELETE, 0, NULL, AGREED, claim);
        if (!takes_up && group != NULL) {
            kv_add(call, KV_IF_ABSENT, 0, NULL, group, "/owner");
        }
    }
}

void agreement_require_config(const struct lease_op *op, struct kv_call *call)
{
    const struct lease_site *site = op->site;
    bool changes = op->agreement.state == LEASE_AGREEABLE;

    for (int i = 0; i < site->claims.count; i++) {
        const char *claim = site->claims.claim[i].name;

        if (changes) {
            kv_add(call, KV_IF_UNCHANGED, op->agreement.revision, NULL, AGREED, claim);
        }
        kv_add(call, changes ? KV_PUT : KV_IF_TEXT, 0, ref_value(site->shared), AGREED, claim);
    }
    if (changes) {
        delete_old_keys(op, call);
    }
}

void agreement_require_target(const struct lease_op *op, struct kv_call *call)
{
    const struct lease_site *site = op->site;
    const struct lease_agreement *found = &op->agreement;

    if (found->state == LEASE_DIFFERENT && found->target_offer != NULL) {
        kv_add(
            call, KV_IF_TEXT, 0, ref_value(found->target_offer), OFFERED, site->keys, op->target);
        kv_add(call, KV_IF_TEXT, 0, ref_value(found->target_offer), AGREED, "group/", site->group);
    } else {
        kv_add(call, KV_IF_TEXT, 0, ref_value(site->shared), OFFERED, site->keys, op->target);
        agreement_require_config(op, call);
    }
}

void agreement_remove_server(const struct lease_op *op, struct kv_call *call)
{
    kv_add(call, KV_IF_ABSENT, 0, NULL, op->site->keys, "member/", op->target);
    kv_add(call, KV_PUT, 0, kv_value_from_text(REMOVED), OFFERED, op->site->keys, op->target);
}

/* Returns the value of the key `first` + `second` + `third`; NULL if it is missing or empty. */
static struct kv_value *find_value(
    const struct kv_answer *answer, const char *first, const char *second, const char *third)
{
    for (int i = 0; i < answer->n_pairs; i++) {
        const char *rest = kv_strip_prefix(answer->pair[i]->key, first);
        const char *text = kv_value_get(answer->pair[i]->value, KV_TEXT);

        rest = rest != NULL ? kv_strip_prefix(rest, second) : NULL;
        if (rest != NULL && strcmp(rest, third) == 0 && text != NULL && text[0] != '\0') {
            return answer->pair[i]->value;
        }
    }
    return NULL;
}

static bool equals_local_config(const struct lease_op *op, const struct kv_value *configuration)
{
    return configuration != NULL && strcmp(configuration->bytes, op->site->shared->bytes) == 0;
}

/* Returns the first field in which two JSON objects differ, or NULL if they are equal. */
static const char *find_differing_field(json_t *ours, json_t *theirs)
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

static void describe_difference(
    struct lease_op *op, json_t *agreed, const char *server, bool silent)
{
    json_t *ours = json_loads(op->site->shared->bytes, 0, NULL), *here = ours, *there = agreed;
    const char *field = find_differing_field(here, there), *a, *b;
    char *text = op->agreement.difference;
    size_t size = sizeof op->agreement.difference, same = 0, len;

    if (json_is_object(json_object_get(here, field))) {
        here = json_object_get(here, field);
        there = json_object_get(there, field);
        field = find_differing_field(here, there);
    }
    a = get_string_field(here, field);
    b = get_string_field(there, field);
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
            ". If %s is permanently gone: baton confirm-stopped %s %s --reason gone", server,
            op->site->group, server);
    }
    json_decref(ours);
}

/* Checks whether every server of an older agreed configuration now has this node's version. */
static void check_servers(
    struct lease_op *op, const struct kv_answer *answer, const struct kv_value *configuration)
{
    struct lease_agreement *found = &op->agreement;
    json_t *agreed = json_loads(configuration->bytes, 0, NULL), *address;
    const char *server;

    json_object_foreach(json_object_get(agreed, "servers"), server, address)
    {
        const struct kv_value *offer = find_value(answer, OFFERED, op->site->keys, server);

        found->target_listed = found->target_listed || strcmp(server, op->target) == 0;
        if (found->state != LEASE_DIFFERENT && !equals_local_config(op, offer) &&
            (offer == NULL || strcmp(offer->bytes, REMOVED) != 0)) {
            found->state = LEASE_DIFFERENT;
            describe_difference(
                op, agreed, server,
                offer == NULL && strcmp(get_string_field(agreed, "group"), op->site->group) == 0);
        }
    }
    derive_claims(&found->old, &op->site->claims, agreed);
    json_decref(agreed);
}

void agreement_fini(struct lease_agreement *agreement)
{
    kv_value_unref(agreement->target_offer);
    memory_free(agreement->old.claim);
}

void agreement_compare(struct lease_op *op, const struct kv_answer *answer)
{
    const struct lease_site *site = op->site;
    struct lease_agreement *found = &op->agreement;
    struct kv_value *offer = find_value(answer, OFFERED, site->keys, op->target);

    agreement_fini(found);
    *found = (struct lease_agreement){.state = LEASE_AGREED,
                                      .revision = answer->revision,
                                      .target_offer = offer != NULL ? ref_value(offer) : NULL};
    for (int i = 0; i < site->claims.count; i++) {
        const struct kv_value *agreed = find_value(answer, AGREED, site->claims.claim[i].name, "");

        if (equals_local_config(op, agreed)) {
            found->target_listed = found->target_listed || op->to != GROUP_NOBODY;
            continue;
        }
        found->state = found->state == LEASE_AGREED ? LEASE_AGREEABLE : found->state;
        if (agreed != NULL) {
            check_servers(op, answer, agreed);
        }
    }
}
