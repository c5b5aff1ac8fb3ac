/* The lease store: keys, values, leases and a watch, as engine/lease/kv.h describes them. What the
 * keys mean it does not know. */
#include "base/memory.h"
#include "internal.h"

#include <stdlib.h>
#include <string.h>

/* ---- Keys ------------------------------------------------------------------------------------ */

/* Where `key` is, or would be. */
static int place_of_key(const struct store_content *content, const char *key)
{
    int low = 0, high = content->n_pairs;

    while (low < high) {
        int middle = (low + high) / 2;

        if (strcmp(content->pair[middle]->key, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* NULL: it is absent. */
static struct kv_pair *pair_at(const struct store_content *content, const char *key)
{
    int at = place_of_key(content, key);
    struct kv_pair *pair = at < content->n_pairs ? content->pair[at] : NULL;

    return pair != NULL && pair->value != NULL && strcmp(pair->key, key) == 0 ? pair : NULL;
}

/* A `value` of NULL deletes. */
static void set_key(
    struct store_content *content, const char *key, struct kv_value *value, int64_t lease,
    int64_t revision)
{
    struct kv_pair *pair = kv_pair_new(key, value, revision, lease);
    int at = place_of_key(content, key);

    if (value != NULL) {
        value->refs++;
    }
    if (at < content->n_pairs && strcmp(content->pair[at]->key, key) == 0) {
        kv_pair_drop(content->pair[at]);
    } else {
        size_t size = sizeof(struct kv_pair *);

        content->pair = memory_resize(content->pair, (size_t)++content->n_pairs * size);
        memmove(
            &content->pair[at + 1], &content->pair[at], (size_t)(content->n_pairs - 1 - at) * size);
    }
    content->pair[at] = pair;
    content->revision = revision;
}

static void content_empty(struct store_content *content)
{
    for (int i = 0; i < content->n_pairs; i++) {
        kv_pair_drop(content->pair[i]);
    }
    memory_free(content->pair);
    memory_free(content->lease);
    *content = (struct store_content){0};
}

/* The leases of the copy have no timers. */
static void content_copy(struct store_content *to, const struct store_content *from)
{
    content_empty(to);
    *to = *from;
    to->pair = memory_zeroed((size_t)from->n_pairs + 1, sizeof(struct kv_pair *));
    to->lease = memory_zeroed((size_t)from->n_leases + 1, sizeof from->lease[0]);
    for (int i = 0; i < from->n_pairs; i++) {
        to->pair[i] = from->pair[i];
        to->pair[i]->refs++;
    }
    for (int i = 0; i < from->n_leases; i++) {
        to->lease[i] = from->lease[i];
        to->lease[i].timer = 0;
    }
}

/* ---- Leases ---------------------------------------------------------------------------------- */

struct store_lease *sim_store_lease(const struct store_content *content, int64_t id)
{
    for (int i = 0; i < content->n_leases; i++) {
        if (content->lease[i].id == id) {
            return &content->lease[i];
        }
    }
    return NULL;
}

/* While the store is lost no lease runs out. Events may move. */
static void lease_lasts(struct sim *sim, struct store_lease *lease, int64_t until_ms)
{
    struct event *event;

    queue_stop_timer(sim, &lease->timer);
    lease->until_ms = until_ms;
    if (sim->store->lost) {
        return;
    }
    event = queue_new(sim);
    event->kind = EVENT_EXPIRE;
    event->phase = PHASE_ANSWERS;
    event->value = lease->id;
    event->deadline_ms = until_ms;
    lease->timer = event->number;
    queue_put(sim, event, until_ms);
}

static void lease_grant(struct sim *sim, const struct kv_call *call, int instance)
{
    struct store_content *now = &sim->store->now;
    struct store_lease *lease;

    now->lease = memory_resize(now->lease, (size_t)(now->n_leases + 1) * sizeof *lease);
    lease = &now->lease[now->n_leases++];
    *lease = (struct store_lease){.id = call->lease,
                                  .ttl_ms = (call->ttl_ms + 999) / 1000 * 1000,
                                  .instance = instance,
                                  .machine = sim_machine(sim, sim->instance[instance].place)};
    lease_lasts(sim, lease, sim->now_ms + lease->ttl_ms);
}

/* What is bound to it goes with it, at one revision. */
static void lease_remove(struct sim *sim, struct store_lease *lease)
{
    struct store_content *now = &sim->store->now;
    int64_t revision = now->revision + 1;

    for (int i = 0; i < now->n_pairs; i++) {
        if (now->pair[i]->lease == lease->id) {
            set_key(now, now->pair[i]->key, NULL, 0, revision);
        }
    }
    queue_stop_timer(sim, &lease->timer);
    *lease = now->lease[--now->n_leases];
}

/* ---- Calls ----------------------------------------------------------------------------------- */

static bool condition_holds(const struct store_content *now, const struct kv_step *step)
{
    const struct kv_pair *pair = pair_at(now, step->key);

    switch (step->op) {
    case KV_IF_ABSENT:
        return pair == NULL;
    case KV_IF_REVISION:
        return (pair != NULL ? pair->revision : 0) == step->number;
    case KV_IF_UNCHANGED:
        return pair == NULL || pair->revision <= step->number;
    case KV_IF_LEASE:
        return (pair != NULL ? pair->lease : 0) == step->number;
    default:
        return pair != NULL && pair->value->kind == KV_TEXT &&
               strcmp(pair->value->bytes, step->value->bytes) == 0;
    }
}

static void read_keys(
    const struct store_content *now, const struct kv_step *step, struct kv_answer *answer)
{
    for (int i = place_of_key(now, step->key); i < now->n_pairs; i++) {
        const char *rest = kv_below(now->pair[i]->key, step->key);

        if (rest == NULL || (step->op == KV_GET && rest[0] != '\0')) {
            return;
        }
        if (now->pair[i]->value != NULL) {
            now->pair[i]->refs++;
            kv_answer_add(answer, now->pair[i]);
        }
    }
}

static void take_step(
    struct store_content *now, const struct kv_step *step, int64_t revision,
    struct kv_answer *answer)
{
    const struct kv_pair *pair;

    if (step->op == KV_PUT) {
        set_key(now, step->key, step->value, step->number, revision);
    } else if (step->op >= KV_GET) {
        read_keys(now, step, answer);
    } else if ((pair = pair_at(now, step->key)) != NULL) {
        bool rebinds = step->op == KV_REBIND;

        set_key(now, step->key, rebinds ? pair->value : NULL, rebinds ? step->number : 0, revision);
    }
}

static void transact(struct sim_store *store, const struct kv_call *call, struct kv_answer *answer)
{
    const struct kv_step *end = call->step + call->n_steps, *step;
    int64_t revision = store->now.revision + 1;
    bool holds = true, no_lease = false, grants = false;

    for (step = call->step; step < end; step++) {
        if (step->op < KV_PUT) {
            holds = holds && condition_holds(&store->now, step);
        } else if (step->op <= KV_REBIND) {
            no_lease =
                no_lease || (step->number != 0 && !sim_store_lease(&store->now, step->number));
            grants = grants || kv_as(step->value, KV_BATON) != NULL;
        }
    }
    answer->no_lease = holds && no_lease;
    answer->done = holds && !no_lease;
    if (answer->done && grants) {
        content_copy(&store->backup, &store->now);
    }
    for (step = call->step; step < end && !answer->no_lease; step++) {
        if (step->op >= KV_PUT && (step->op != KV_ELSE_GET_ALL) == holds) {
            take_step(&store->now, step, revision, answer);
        }
    }
}

/* Events may move. */
static void answer_call(
    struct sim *sim, const struct kv_call *call, int instance, struct kv_answer *answer)
{
    struct sim_store *store = sim->store;
    struct store_lease *lease = sim_store_lease(&store->now, call->lease);

    if (call->kind == KV_READ) {
        read_keys(&store->now, &call->step[0], answer);
    } else if (call->kind == KV_TRANSACTION) {
        transact(store, call, answer);
    } else if (call->kind == KV_GRANT && lease == NULL) {
        lease_grant(sim, call, instance);
    } else if (call->kind == KV_KEEP_ALIVE && lease != NULL) {
        lease_lasts(sim, lease, sim->now_ms + lease->ttl_ms);
        answer->ttl_s = lease->ttl_ms / 1000;
    } else if (call->kind == KV_REVOKE && lease != NULL) {
        lease_remove(sim, lease);
    }
    answer->revision = store->now.revision;
    answer->term = store->term;
}

/* ---- There and back -------------------------------------------------------------------------- */

static bool has_news(const struct store_content *now, const struct kv_step *watched)
{
    for (int i = place_of_key(now, watched->key);
         i < now->n_pairs && kv_below(now->pair[i]->key, watched->key) != NULL; i++) {
        if (now->pair[i]->revision > watched->number) {
            return true;
        }
    }
    return false;
}

/* A call that is not answered is sent again as soon as that can work, until its time is up. */
static void call_waits(struct sim *sim, struct event *event)
{
    event->effect = false;
    if (event->u.done == NULL) {
        queue_free(sim, event);
        return;
    }
    event->phase = PHASE_WAITS;
    queue_put(sim, event, event->deadline_ms > sim->now_ms ? event->deadline_ms : sim->now_ms);
}

/* Send one that waits, or answer a watch, if that can be done now. Events may move. */
static void call_goes_on(struct sim *sim, struct event *event)
{
    const struct kv_call *call = event->more->call;
    int64_t way_ms = call->kind == KV_WATCH ? 0 : sim->probe_ms;

    if (sim_store_is_cut_off(sim, event->from)) {
        return;
    }
    if (call->kind != KV_WATCH) {
        if (!sim_instance_waits(sim_instance_of(sim, event)) &&
            model_passes(sim, event->from, SIM_STORE, &way_ms)) {
            event->effect = kv_writes(call);
            queue_take(sim, event);
            sim_response_set_out(sim, event, sim->now_ms + way_ms);
        }
    } else if (
        has_news(&sim->store->now, &call->step[0]) && model_open(sim, event->from, SIM_STORE) &&
        model_passes(sim, SIM_STORE, event->from, &way_ms) &&
        sim->now_ms + way_ms <= event->deadline_ms) {
        event->end = END_ANSWERED;
        event->phase = PHASE_ANSWERS;
        queue_take(sim, event);
        queue_put(sim, event, sim->now_ms + way_ms);
    }
}

void sim_store_wake(struct sim *sim)
{
    for (int i = 0; !sim->store->lost && i < sim->queue->n_events; i++) {
        struct event *event = &sim->queue->event[i];

        if (event->phase == PHASE_WAITS && event->kind == EVENT_STORE &&
            model_open(sim, event->from, SIM_STORE)) {
            call_goes_on(sim, event);
        }
    }
}

/* Only for who looks on: see sim_owner. */
static void store_changed(struct sim *sim)
{
    struct sim_store *store = sim->store;

    store->owner = GROUP_NOBODY;
    store->epoch = 0;
    for (int i = 0; i < store->now.n_pairs; i++) {
        const struct kv_pair *pair = store->now.pair[i];
        const struct kv_baton *baton = kv_as(pair->value, KV_BATON);
        const char *text = kv_as(pair->value, KV_TEXT), *name = strchr(pair->key, '/');

        if (baton != NULL) {
            store->owner = names_find(NODES_OF(sim), baton->owner);
        } else if (text != NULL && name != NULL && strcmp(name, "/epoch") == 0) {
            store->epoch = strtoll(text, NULL, 10);
        }
    }
    sim_store_wake(sim);
}

void sim_store_start(struct sim *sim, struct event *event, const struct world_request *request)
{
    event->kind = EVENT_STORE;
    event->op = (uint8_t)request->u.store.call->kind;
    event->from = (int8_t)sim_instance_place(sim_instance_of(sim, event));
    event->to = SIM_STORE;
    queue_more(event, "")->call = request->u.store.call;
    event->more->call->refs++;
    call_waits(sim, event);
    if (!sim->store->lost) {
        call_goes_on(sim, event);
    }
}

void sim_store_work(struct sim *sim, struct event *event)
{
    int64_t revision = sim->store->now.revision;
    uint64_t number = event->number;

    if (sim->store->lost) {
        call_waits(sim, event);
        return;
    }
    event->effect = false;
    event->end = END_ANSWERED;
    answer_call(sim, event->more->call, event->instance, &event->more->answer);
    if (sim->store->now.revision != revision) {
        store_changed(sim);
    }
    event = queue_find(sim, number);
    if (model_open(sim, event->from, SIM_STORE)) {
        sim_response_back(sim, event);
    } else {
        kv_answer_fini(&event->more->answer);
        call_waits(sim, event);
    }
}

void sim_store_expire(struct sim *sim, struct event *event)
{
    lease_remove(sim, sim_store_lease(&sim->store->now, event->value));
    store_changed(sim);
}

/* ---- Life and faults ------------------------------------------------------------------------- */

void sim_store_open(struct sim *sim)
{
    sim->store = memory_zeroed(1, sizeof *sim->store);
    sim->store->now.revision = sim->store->term = 1;
    sim->store->owner = GROUP_NOBODY;
}

void sim_store_close(struct sim *sim)
{
    content_empty(&sim->store->now);
    content_empty(&sim->store->backup);
    memory_free(sim->store);
}

void sim_place_store(struct sim *sim, int total, const int on_node[SIM_NODES_MAX])
{
    sim->store->n_members = total;
    memcpy(sim->store->on_node, on_node, sizeof sim->store->on_node);
}

/* Does a majority of the members run, and does `place` reach it? SIM_STORE reaches all. */
static bool has_majority(const struct sim *sim, int place)
{
    const struct sim_store *store = sim->store;
    int missing = 0;

    for (int i = 0; store->n_members > 0 && i < sim->n_nodes; i++) {
        if (model_is_silent(sim, SIM_NODE + i) ||
            (place != SIM_STORE && !model_open(sim, place, SIM_NODE + i))) {
            missing += store->on_node[i];
        }
    }
    return missing == 0 || 2 * missing < store->n_members;
}

bool sim_store_is_cut_off(const struct sim *sim, int place)
{
    return !has_majority(sim, place);
}

/* A new leader gives each lease its whole time again, unless `time_went_on`. */
static void begin_term(struct sim *sim, bool time_went_on)
{
    struct sim_store *store = sim->store;

    store->term++;
    for (int i = 0; i < store->now.n_leases; i++) {
        struct store_lease *lease = &store->now.lease[i];
        int64_t left_ms = lease->until_ms > sim->now_ms ? lease->until_ms - sim->now_ms : 0;

        lease_lasts(sim, lease, sim->now_ms + (time_went_on ? left_ms : lease->ttl_ms));
    }
    store_changed(sim);
}

static void update_lost(struct sim *sim, bool late)
{
    struct sim_store *store = sim->store;
    bool lost = store->struck || !has_majority(sim, SIM_STORE);

    if (lost != store->lost) {
        store->lost = lost;
        begin_term(sim, lost || late);
    }
}

void sim_store_follow_nodes(struct sim *sim)
{
    update_lost(sim, false);
}

void sim_store_strike(struct sim *sim, enum sim_fault_kind kind)
{
    struct sim_store *store = sim->store;

    if (kind != SIM_ROLL_BACK_STORE) {
        store->struck = kind == SIM_LOSE_STORE;
        update_lost(sim, kind == SIM_RESTORE_STORE_LATE);
        return;
    }
    for (int i = 0; i < store->now.n_leases; i++) {
        queue_stop_timer(sim, &store->now.lease[i].timer);
    }
    content_copy(&store->now, &store->backup);
    begin_term(sim, false);
}

void sim_back_up_store(struct sim *sim)
{
    content_copy(&sim->store->backup, &sim->store->now);
}

int64_t sim_store_revision(const struct sim *sim)
{
    return sim->store->now.revision;
}

bool sim_store_is_lost(const struct sim *sim)
{
    return sim->store->lost;
}

int sim_owner(const struct sim *sim, int64_t *epoch)
{
    if (epoch != NULL) {
        *epoch = sim->store->epoch;
    }
    return sim->store->owner;
}
