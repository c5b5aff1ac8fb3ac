/* All keys of a group, read at one revision. */
#include "base/text.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void leave_out(struct lease_view *view, const char *key, const char *why)
{
    size_t used = strlen(view->snapshot.left_out);

    snprintf(
        view->snapshot.left_out + used, sizeof view->snapshot.left_out - used, "%s%.80s: %.160s",
        used > 0 ? "; " : "", key, why);
}

/* Its value; NULL if that can't be read, which is noted. */
static const void *value_of(
    struct lease_view *view, const char *key, const struct kv_pair *pair, enum kv_kind kind)
{
    const char *why = kv_as(pair->value, KV_UNREADABLE);
    const void *value = kv_as(pair->value, kind);

    if (value == NULL) {
        leave_out(view, key, why != NULL ? why : "it has no value");
    }
    return value;
}

static void read_baton(
    const struct lease_site *site, struct lease_view *view, const struct kv_pair *pair)
{
    const struct kv_baton *baton = value_of(view, "baton", pair, KV_BATON);
    struct store_snapshot *snapshot = &view->snapshot;
    char why[GROUP_TEXT_MAX];

    view->baton_lease = pair->lease;
    snapshot->owner = GROUP_STRANGER;
    if (baton == NULL) {
        return;
    }
    memcpy(view->owner, baton->owner, sizeof view->owner);
    snapshot->owner = names_find(NODES_OF(site), baton->owner);
    if (snapshot->owner == GROUP_NOBODY) {
        snapshot->owner = GROUP_STRANGER;
        snprintf(why, sizeof why, "%.64s is not a node of the configuration", baton->owner);
        leave_out(view, "baton", why);
    }
    snapshot->how = baton->how;
    snapshot->passed = baton->passed;
    memcpy(snapshot->why, baton->why, sizeof snapshot->why);
    if (baton->epoch > snapshot->epoch) {
        snapshot->epoch = baton->epoch;
    }
}

/* An epoch that can't be read: nobody can tell who comes next, so nobody does. The baton has been
 * read before, as keys come in the order of their names. */
static void read_epoch(struct lease_view *view, const struct kv_pair *pair)
{
    const char *text = kv_as(pair->value, KV_TEXT);
    char *end = NULL;
    int64_t epoch = text != NULL ? strtoll(text, &end, 10) : 0;

    view->snapshot.granted_at = pair->revision;
    if (epoch < 1 || *end != 0 || epoch > GROUP_NUMBER_MAX) {
        leave_out(view, "epoch", "it is not an epoch");
        view->snapshot.owner = GROUP_STRANGER;
    } else if (epoch > view->snapshot.epoch) {
        view->snapshot.epoch = epoch;
    }
}

static void read_member(
    const struct lease_site *site, struct lease_view *view, const char *key,
    const struct kv_pair *pair)
{
    int node = names_find(NODES_OF(site), kv_below(key, "member/"));

    if (node == GROUP_NOBODY) {
        leave_out(view, key, "not a node of the configuration");
        return;
    }
    view->member_revision[node] = pair->revision;
    view->member_lease[node] = pair->lease;
    if (pair->lease == 0) {
        leave_out(view, key, "it is bound to no lease");
    } else {
        view->snapshot.member[node] = value_of(view, key, pair, KV_MEMBER);
    }
}

static void read_pause(struct lease_view *view, const struct kv_pair *pair)
{
    const struct kv_pause *pause = value_of(view, "pause", pair, KV_PAUSE);

    view->pause_revision = pair->revision;
    view->snapshot.paused = pause == NULL || pause->paused;
    text_copy(
        view->snapshot.paused_why, sizeof view->snapshot.paused_why,
        pause != NULL ? pause->why : "a pause that can't be read");
}

static void read_command(
    const struct lease_site *site, struct lease_view *view, const struct kv_pair *pair)
{
    const struct kv_command *wanted = value_of(view, "wish", pair, KV_COMMAND);
    int node = wanted != NULL ? names_find(NODES_OF(site), wanted->node) : GROUP_NOBODY;

    view->forwarded_revision = pair->revision;
    if (wanted != NULL && wanted->node[0] != '\0' && node == GROUP_NOBODY) {
        leave_out(view, "wish", "it names a node that is not in the configuration");
    } else if (wanted != NULL) {
        view->snapshot.forwarded = wanted->command;
        view->snapshot.forwarded.id = pair->revision;
        view->snapshot.forwarded.node = node;
        view->forwarded_nonce = wanted->nonce;
    }
}

static void read_answer(struct lease_view *view, const struct kv_pair *pair)
{
    const struct lease_answer *answer = value_of(view, "answer", pair, KV_ANSWER);

    view->answer_revision = pair->revision;
    if (answer != NULL) {
        view->snapshot.answer = *answer;
    }
}

static void read_group_key(
    const struct lease_site *site, struct lease_view *view, const char *key,
    const struct kv_pair *pair)
{
    if (strcmp(key, "baton") == 0) {
        read_baton(site, view, pair);
    } else if (strcmp(key, "epoch") == 0) {
        read_epoch(view, pair);
    } else if (kv_below(key, "member/") != NULL) {
        read_member(site, view, key, pair);
    } else if (strcmp(key, "pause") == 0) {
        read_pause(view, pair);
    } else if (strcmp(key, "wish") == 0) {
        read_command(site, view, pair);
    } else if (strcmp(key, "answer") == 0) {
        read_answer(view, pair);
    }
}

void lease_view_read(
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
        const char *key = kv_below(pair->key, site->keys);

        if (key != NULL) {
            view->keys_hash += hash_mix(text_hash(TEXT_HASH, key), (uint64_t)pair->revision);
        }
        if (key != NULL && values) {
            read_group_key(site, view, key, pair);
        }
    }
    if (view->snapshot.owner == GROUP_NOBODY) {
        view->snapshot.granted_at = 0; /* the epoch's alone */
    }
}
