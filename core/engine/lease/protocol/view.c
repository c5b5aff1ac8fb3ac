/* Parses the keys of a group, as read from etcd at one revision. */
#include "base/text.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void record_unreadable_key(struct lease_view *view, const char *key, const char *why)
{
    size_t used = strlen(view->snapshot.left_out);

    snprintf(
        view->snapshot.left_out + used, sizeof view->snapshot.left_out - used, "%s%.80s: %.160s",
        used > 0 ? "; " : "", key, why);
}

/* Returns a key's value. If the value is unreadable, records the error and returns NULL. */
static const void *read_value(
    struct lease_view *view, const char *key, const struct kv_pair *pair, enum kv_kind kind)
{
    const char *why = kv_value_get(pair->value, KV_UNREADABLE);
    const void *value = kv_value_get(pair->value, kind);

    if (value == NULL) {
        record_unreadable_key(view, key, why != NULL ? why : "the etcd key has no value");
    }
    return value;
}

static void parse_owner(
    const struct lease_site *site, struct lease_view *view, const struct kv_pair *pair)
{
    const struct kv_owner *stored = read_value(view, "owner", pair, KV_OWNER);
    struct store_snapshot *snapshot = &view->snapshot;
    char why[GROUP_TEXT_MAX];

    view->owner_lease = pair->lease;
    snapshot->owner = GROUP_UNKNOWN_OWNER;
    if (stored == NULL) {
        return;
    }
    memcpy(view->owner, stored->owner, sizeof view->owner);
    snapshot->owner = names_find(NODES_OF(site), stored->owner);
    if (snapshot->owner == GROUP_NOBODY) {
        snapshot->owner = GROUP_UNKNOWN_OWNER;
        snprintf(why, sizeof why, "%.64s is not a node of the configuration", stored->owner);
        record_unreadable_key(view, "owner", why);
    }
    snapshot->how = stored->how;
    snapshot->passed = stored->passed;
    memcpy(snapshot->why, stored->why, sizeof snapshot->why);
    if (stored->epoch > snapshot->epoch) {
        snapshot->epoch = stored->epoch;
    }
}

/* Parses the etcd key with the group's epoch. If it is unreadable, the next epoch is unknown, so
 * the owner is set to unknown, which keeps all nodes from acquiring the group. */
static void parse_epoch(struct lease_view *view, const struct kv_pair *pair)
{
    const char *text = kv_value_get(pair->value, KV_TEXT);
    char *end = NULL;
    int64_t epoch = text != NULL ? strtoll(text, &end, 10) : 0;

    view->snapshot.granted_at = pair->revision;
    if (epoch < 1 || *end != 0 || epoch > GROUP_NUMBER_MAX) {
        record_unreadable_key(view, "epoch", "the value is not a valid epoch");
        view->snapshot.owner = GROUP_UNKNOWN_OWNER;
    } else if (epoch > view->snapshot.epoch) {
        view->snapshot.epoch = epoch;
    }
}

static void parse_node_state(
    const struct lease_site *site, struct lease_view *view, const char *key,
    const struct kv_pair *pair)
{
    int node = names_find(NODES_OF(site), kv_strip_prefix(key, "member/"));

    if (node == GROUP_NOBODY) {
        record_unreadable_key(
            view, key, "the etcd key names a node that is not in the configuration");
        return;
    }
    view->member_revision[node] = pair->revision;
    view->member_lease[node] = pair->lease;
    if (pair->lease == 0) {
        record_unreadable_key(view, key, "the etcd key is not bound to a lease");
    } else {
        view->snapshot.member[node] = read_value(view, key, pair, KV_MEMBER);
    }
}

static void parse_pause(struct lease_view *view, const struct kv_pair *pair)
{
    const struct kv_pause *pause = read_value(view, "pause", pair, KV_PAUSE);

    view->pause_revision = pair->revision;
    view->snapshot.paused = pause == NULL || pause->paused;
    view->snapshot.stopped = pause != NULL && pause->paused && pause->stopped;
    text_copy(
        view->snapshot.paused_why, sizeof view->snapshot.paused_why,
        pause != NULL ? pause->why : "the pause key in etcd can't be read");
}

static void parse_command(
    const struct lease_site *site, struct lease_view *view, const struct kv_pair *pair)
{
    const struct kv_command *wanted = read_value(view, "command", pair, KV_COMMAND);
    int node = wanted != NULL ? names_find(NODES_OF(site), wanted->node) : GROUP_NOBODY;

    view->forwarded_revision = pair->revision;
    if (wanted != NULL && wanted->node[0] != '\0' && node == GROUP_NOBODY) {
        record_unreadable_key(
            view, "command", "the command names a node that is not in the configuration");
    } else if (wanted != NULL) {
        view->snapshot.forwarded = wanted->command;
        view->snapshot.forwarded.id = pair->revision;
        view->snapshot.forwarded.node = node;
        view->forwarded_nonce = wanted->nonce;
    }
}

static void parse_command_result(struct lease_view *view, const struct kv_pair *pair)
{
    const struct lease_answer *answer = read_value(view, "answer", pair, KV_ANSWER);

    view->answer_revision = pair->revision;
    if (answer != NULL) {
        view->snapshot.answer = *answer;
    }
}

static void parse_key(
    const struct lease_site *site, struct lease_view *view, const char *key,
    const struct kv_pair *pair)
{
    if (strcmp(key, "owner") == 0) {
        parse_owner(site, view, pair);
    } else if (strcmp(key, "epoch") == 0) {
        parse_epoch(view, pair);
    } else if (kv_strip_prefix(key, "member/") != NULL) {
        parse_node_state(site, view, key, pair);
    } else if (strcmp(key, "pause") == 0) {
        parse_pause(view, pair);
    } else if (strcmp(key, "command") == 0) {
        parse_command(site, view, pair);
    } else if (strcmp(key, "answer") == 0) {
        parse_command_result(view, pair);
    }
}

void lease_view_parse(
    const struct lease_site *site, const struct kv_answer *answer, bool values,
    struct lease_view *view)
{
    memset(view, 0, sizeof *view);
    view->snapshot.owner = GROUP_NOBODY;
    view->snapshot.revision = answer->revision;
    view->term = answer->term;
    view->done = answer->done;
    for (int i = 0; i < answer->n_pairs; i++) {
        const struct kv_pair *pair = answer->pair[i];
        const char *key = kv_strip_prefix(pair->key, site->keys);

        if (key != NULL) {
            view->keys_hash += hash_mix(text_hash(TEXT_HASH, key), (uint64_t)pair->revision);
        }
        if (key != NULL && values) {
            parse_key(site, view, key, pair);
        }
    }
    if (view->snapshot.owner == GROUP_NOBODY) {
        /* The group has no owner, so there is no revision at which the owner got it. */
        view->snapshot.granted_at = 0;
    }
}
