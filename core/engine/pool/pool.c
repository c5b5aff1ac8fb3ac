/* Renews this controller's lease, tracks the other controllers, and acquires and releases
 * groups. */
#include "internal.h"

#include "base/memory.h"
#include "base/text.h"

#include <stdio.h>
#include <string.h>

#define END_TIMEOUT_MS 1000
#define END_SAVE_MS    2000 /* at shutdown, maximum wait for the groups' state to be saved */
#define END_POLL_MS    20   /* at shutdown, how often to check whether the state is saved */

static void renew_lease(struct pool *pool);
static void acquire_assigned_groups(struct pool *pool);

uint64_t pool_send_request(
    struct pool *pool, enum world_pool_op op, const struct pool_group *group, const char *text,
    int64_t timeout_ms, world_done_fn *done, void *arg)
{
    struct world_request request = {.kind = WORLD_POOL, .timeout_ms = timeout_ms};

    request.group = group != NULL ? pool_group_site(group)->group : NULL;
    request.u.pool.op = op;
    request.u.pool.ttl_ms = pool->setup.ttl_ms;
    request.u.pool.seen = group != NULL ? group->revision : 0;
    request.u.pool.text = text;
    return world_start(pool_inner_world(pool), &request, done, arg);
}

uint64_t pool_start_timer(struct pool *pool, int64_t ms, world_done_fn *done, void *arg)
{
    struct world_request request = {.kind = WORLD_SLEEP, .timeout_ms = ms > 0 ? ms : 1};

    return world_start(pool_inner_world(pool), &request, done, arg);
}

void pool_log(
    struct pool *pool, enum world_level level, const struct pool_group *group, const char *text)
{
    struct world_log line = {
        .level = level,
        .group = group != NULL ? pool_group_site(group)->group : NULL,
        .event = "controllers",
        .text = text};

    pool_inner_world(pool)->ops->log(pool_inner_world(pool), &line);
}

static int64_t pool_now_ms(const struct pool *pool)
{
    return world_now_ms(pool_inner_world(pool));
}

/* Stops managing a group: a callback frees its controller, which writes its last records. */
static void drop_group(struct pool_group *group, enum pool_assignment has, const char *why)
{
    struct pool *pool = group->pool;

    group->has = has;
    group->again_ms = pool_now_ms(pool) + POOL_REFUSED_MS;
    pool->n_here--;
    pool->setup.lost(pool->setup.arg, group->index, why);
}

static void drop_all_groups(struct pool *pool, const char *why)
{
    for (int i = 0; i < pool->setup.n_groups; i++) {
        if (pool->group[i]->has == POOL_OURS) {
            drop_group(pool->group[i], POOL_OTHERS, why);
        }
        replicate_stop(pool->group[i]);
    }
}

/* Handles etcd's reply to the release of a group. Without a reply the release is retried later. */
static void on_release_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_group *group = arg;

    (void)request;
    group->request = 0;
    group->has = result->outcome == WORLD_UNKNOWN ? POOL_RELEASING : POOL_OTHERS;
    group->may_be_locked = result->outcome == WORLD_FAIL;
}

/* Releases the group, but only once the store has its complete state for the next controller. */
static void try_release(struct pool_group *group)
{
    struct pool *pool = group->pool;

    if (replicate_is_saved(group) && group->request == 0) {
        replicate_stop(group);
        group->request = pool_send_request(
            pool, WORLD_POOL_RELEASE, group, NULL, pool->setup.renew_ms, on_release_reply, group);
    }
}

void pool_resume_release(struct pool_group *group)
{
    if (group->has == POOL_RELEASING && group->pool->ended == NULL) {
        try_release(group);
    }
}

void pool_drop_group(struct pool_group *group, const char *why)
{
    char text[GROUP_TEXT_MAX + 64];

    group->may_be_locked = true;
    if (group->has == POOL_OURS) {
        snprintf(text, sizeof text, "this controller no longer manages the group: %s", why);
        pool_log(group->pool, WORLD_WARNING, group, text);
        drop_group(group, POOL_OTHERS, why);
        replicate_stop(group);
        return;
    }
    replicate_stop(group);
    group->has = POOL_OTHERS;
}

static void on_release_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_group *group = arg;

    (void)request;
    (void)result;
    group->request = 0;
    pool_resume_release(group);
}

/* Stops running a group. If its set `is_busy`, commands on the nodes get time to end before the
 * next member may acquire the group. */
static void begin_release(struct pool_group *group, bool is_busy)
{
    struct pool *pool = group->pool;
    char why[GROUP_TEXT_MAX];

    snprintf(why, sizeof why, "controller %s takes over the group", group->set->assigned);
    pool_log(pool, WORLD_INFO, group, why);
    if (is_busy) {
        group->request = pool_start_timer(pool, pool->setup.stop_ms, on_release_timer, group);
    }
    drop_group(group, POOL_RELEASING, why);
    try_release(group);
}

static bool is_set_busy(const struct pool *pool, const struct pool_set *set)
{
    for (const struct pool_group *group = set->first; group != NULL; group = group->next_in_set) {
        if (group->has == POOL_OURS && pool->setup.busy(pool->setup.arg, group->index)) {
            return true;
        }
    }
    return false;
}

/* Releases all groups of a set together, unless a move must end first. Returns their number. */
static int release_set(struct pool *pool, struct pool_set *set)
{
    bool is_busy = is_set_busy(pool, set);
    int released = 0;

    if (is_busy && !set->is_urgent) {
        return 0;
    }
    for (struct pool_group *group = set->first; group != NULL; group = group->next_in_set) {
        if (group->has == POOL_OURS) {
            begin_release(group, is_busy);
            released++;
        }
    }
    set->is_urgent = false;
    return released;
}

static void release_reassigned_groups(struct pool *pool)
{
    int most = (int)(POOL_RELEASES_MAX * pool->setup.renew_ms / 1000) + 1, released = 0;

    for (int i = 0; i < pool->setup.n_groups; i++) {
        pool_resume_release(pool->group[i]);
    }
    for (struct pool_set *set = pool->sets; set != NULL; set = set->next) {
        if (set->is_urgent || (released < most && !placement_is_ours(set->first))) {
            released += release_set(pool, set);
        }
    }
}

/* The lock of a set's first group stands for the set, so two members never run parts of one. */
static bool may_run(const struct pool_group *group)
{
    return group == group->set->first || group->set->first->has == POOL_OURS;
}

static void on_acquire_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->retry = 0;
    acquire_assigned_groups(pool);
}

static void on_acquire_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_group *group = arg;
    struct pool *pool = group->pool;

    (void)request;
    group->request = 0;
    group->has = POOL_OTHERS;
    group->again_ms = pool_now_ms(pool) + POOL_REFUSED_MS;
    group->may_be_locked = result->outcome == WORLD_UNKNOWN;
    pool->n_acquiring--;
    if (result->outcome == WORLD_OK && !may_run(group)) {
        group->has = POOL_RELEASING;
        group->revision = result->value;
    } else if (result->outcome == WORLD_OK && pool->proven) {
        group->has = POOL_OURS;
        pool->n_here++;
        replicate_start(group, result->out, result->value);
    }
    acquire_assigned_groups(pool);
}

static bool should_acquire(const struct pool_group *group, int64_t now)
{
    bool is_wanted = placement_is_ours(group) && may_run(group);

    return (is_wanted || group->may_be_locked) && group->has == POOL_OTHERS &&
           group->again_ms <= now;
}

static void acquire_assigned_groups(struct pool *pool)
{
    int64_t now = pool_now_ms(pool);
    bool later = false;

    for (int i = 0;
         i < pool->setup.n_groups && pool->n_acquiring < POOL_ACQUIRES_MAX && pool->proven; i++) {
        struct pool_group *group = pool->group[pool->next];

        pool->next = (pool->next + 1) % pool->setup.n_groups;
        if (should_acquire(group, now)) {
            group->has = POOL_ACQUIRING;
            pool->n_acquiring++;
            group->request = pool_send_request(
                pool, WORLD_POOL_ACQUIRE, group, NULL, pool->setup.renew_ms, on_acquire_reply,
                group);
        }
        later = later || should_acquire(group, INT64_MAX);
    }
    if (later && pool->retry == 0) {
        pool->retry = pool_start_timer(pool, POOL_REFUSED_MS, on_acquire_timer, pool);
    }
}

static int64_t lease_deadline_ms(const struct pool *pool, int64_t sent_ms)
{
    return sent_ms + pool->setup.ttl_ms - pool->setup.stop_ms;
}

/* Returns true if the lease ran out while the process was stalled, before its timer could fire. */
static bool is_lease_overdue(const struct pool *pool)
{
    return pool->proven && pool_now_ms(pool) >= lease_deadline_ms(pool, pool->good_ms);
}

static void ignore_result(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    (void)result;
}

/* Starts an I/O request, but silently drops a group's request once this controller's lease is
 * overdue. After a process stall, queued replies may be handled before the lease's timer fires, and
 * must not cause further commands. */
static uint64_t start_request(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct pool *pool = (struct pool *)world;

    return request->group != NULL && is_lease_overdue(pool)
               ? pool_start_timer(pool, request->timeout_ms, ignore_result, NULL)
               : world_start(pool_inner_world(pool), request, done, arg);
}

static void on_renewal_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->pause = 0;
    renew_lease(pool);
}

static void schedule_renewal(struct pool *pool)
{
    pool->pause = pool_start_timer(
        pool, pool->sent_ms + pool->setup.renew_ms - pool_now_ms(pool), on_renewal_timer, pool);
}

/* Renews the lease now, which publishes a new turn and releases the set. */
static void hasten_renewal(struct pool *pool)
{
    if (pool->renewal == 0) {
        world_cancel_pending(pool_inner_world(pool), &pool->pause);
        pool->pause = pool_start_timer(pool, 0, on_renewal_timer, pool);
    }
}

bool pool_hands_over(struct pool *pool, const char *name)
{
    struct pool_set *set = pool_find_group(pool, name)->set;

    if (pool->proven && placement_review(pool, set)) {
        hasten_renewal(pool);
    }
    return set->is_urgent;
}

static void on_revoke_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->renewal = 0;
    schedule_renewal(pool);
}

static void on_revoke_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->pause = 0;
    pool->renewal =
        pool_send_request(pool, WORLD_POOL_END, NULL, NULL, END_TIMEOUT_MS, on_revoke_reply, pool);
}

/* Gives up all groups when this controller's etcd lease could not be renewed in time. etcd may
 * still hold the lease, so it is replaced with a new one. The old lease is revoked after stop_ms,
 * when commands that were running on the nodes have ended. */
static void abandon_lease(struct pool *pool, const char *why)
{
    char text[GROUP_TEXT_MAX + 96];

    pool->has_flapped = pool->has_lost_lease && pool_get_age_ms(pool) < POOL_STEADY_MS;
    pool->has_lost_lease = true;
    pool->proven = false;
    world_cancel_pending(pool_inner_world(pool), &pool->end);
    world_cancel_pending(pool_inner_world(pool), &pool->pause);
    world_cancel_pending(pool_inner_world(pool), &pool->renewal);
    pool->pause = pool_start_timer(pool, pool->setup.stop_ms, on_revoke_timer, pool);
    snprintf(
        text, sizeof text,
        "this controller has given up its %d group(s), for others to take over: %s", pool->n_here,
        why);
    pool_log(pool, pool->n_here > 0 ? WORLD_ALERT : WORLD_WARNING, NULL, text);
    drop_all_groups(pool, why);
}

static void on_lease_deadline(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->end = 0;
    abandon_lease(pool, pool->why[0] != '\0' ? pool->why : "etcd does not answer");
}

static void handle_renewed(struct pool *pool, const char *names)
{
    char text[128];
    int before = pool->n_members;

    if (!pool->proven) {
        pool->joined_ms = pool_now_ms(pool);
    }
    pool->proven = true;
    pool->good_ms = pool->sent_ms;
    pool->why[0] = '\0';
    pool->silent = false;
    world_cancel_pending(pool_inner_world(pool), &pool->end);
    pool->end = pool_start_timer(
        pool, lease_deadline_ms(pool, pool->good_ms) - pool_now_ms(pool), on_lease_deadline, pool);
    placement_assign(pool, names);
    if (before != pool->n_members) {
        snprintf(
            text, sizeof text, "%d controller(s) share %d group(s)", pool->n_members,
            pool->setup.n_groups);
        pool_log(pool, WORLD_INFO, NULL, text);
    }
    for (struct pool_set *set = pool->sets; set != NULL; set = set->next) {
        if (placement_review(pool, set)) {
            hasten_renewal(pool);
        }
    }
    release_reassigned_groups(pool);
    acquire_assigned_groups(pool);
}

static void record_renewal_error(struct pool *pool, const char *why)
{
    char text[GROUP_TEXT_MAX + 32];

    snprintf(pool->why, sizeof pool->why, "%s", why);
    if (!pool->silent) {
        pool->silent = true;
        snprintf(text, sizeof text, "this controller's etcd lease is not renewed: %s", pool->why);
        pool_log(pool, WORLD_WARNING, NULL, text);
    }
}

static void on_renewal_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;
    /* The machine may have stalled since the renewal was sent. */
    bool in_time =
        pool_now_ms(pool) < lease_deadline_ms(pool, pool->sent_ms) && !is_lease_overdue(pool);

    (void)request;
    pool->renewal = 0;
    schedule_renewal(pool);
    if (result->outcome == WORLD_OK && in_time) {
        handle_renewed(pool, result->out);
        return;
    }
    record_renewal_error(
        pool, result->outcome == WORLD_OK ? "etcd's reply to the lease renewal came too late"
                                          : result->detail);
    if (result->outcome == WORLD_FAIL && pool->proven) {
        abandon_lease(pool, result->detail);
    }
}

static void renew_lease(struct pool *pool)
{
    char *registration = placement_format_registration(pool);

    pool->sent_ms = pool_now_ms(pool);
    pool->renewal = pool_send_request(
        pool, WORLD_POOL_RENEW, NULL, registration, pool->setup.renew_ms, on_renewal_reply, pool);
    memory_free(registration);
}

void pool_add_groups(struct pool *pool, const struct site *group, int n_groups)
{
    pool->group =
        memory_resize((void *)pool->group, ((size_t)n_groups + 1) * sizeof(struct pool_group *));
    for (int i = pool->setup.n_groups; i < n_groups; i++) {
        pool->group[i] = memory_calloc(1, sizeof(struct pool_group));
        pool->group[i]->pool = pool;
        pool->group[i]->index = i;
    }
    pool->setup.group = group;
    pool->setup.n_groups = n_groups;
    placement_build_sets(pool);
}

struct pool *pool_new(const struct pool_setup *setup)
{
    struct pool *pool = memory_calloc(1, sizeof *pool);

    pool->client = lease_client_new(setup->world, setup->self);
    world_proxy_init(&pool->front, lease_client_world(pool->client));
    pool->front.ops.start = start_request;
    pool->front.ops.record = replicate_write;
    pool->setup = *setup;
    snprintf(pool->self, sizeof pool->self, "%s", setup->self);
    pool->setup.n_groups = 0;
    pool_add_groups(pool, setup->group, setup->n_groups);
    renew_lease(pool);
    return pool;
}

static void cancel_requests(struct pool *pool)
{
    world_cancel_pending(pool_inner_world(pool), &pool->renewal);
    world_cancel_pending(pool_inner_world(pool), &pool->pause);
    world_cancel_pending(pool_inner_world(pool), &pool->end);
    world_cancel_pending(pool_inner_world(pool), &pool->retry);
    for (int i = 0; i < pool->setup.n_groups; i++) {
        world_cancel_pending(pool_inner_world(pool), &pool->group[i]->request);
    }
}

void pool_free(struct pool *pool)
{
    if (pool == NULL) {
        return;
    }
    cancel_requests(pool);
    for (int i = 0; i < pool->setup.n_groups; i++) {
        pool->group[i]->has = POOL_OTHERS;
        /* the journal is already flushed; this runs the callbacks of pending writes */
        replicate_stop(pool->group[i]);
    }
    lease_client_free(pool->client);
    placement_fini(pool);
    for (int i = 0; i < pool->setup.n_groups; i++) {
        memory_free(pool->group[i]);
    }
    memory_free((void *)pool->group);
    memory_free(pool);
}

static void on_shutdown_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->renewal = 0;
    pool->ended(pool->ended_arg);
}

static bool are_all_groups_saved(const struct pool *pool)
{
    int i = 0;

    while (i < pool->setup.n_groups && replicate_is_saved(pool->group[i])) {
        i++;
    }
    return i == pool->setup.n_groups;
}

/* Revokes the lease once the state of all groups is saved, or that wait has timed out. */
static void on_shutdown_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->pause = 0;
    if (!are_all_groups_saved(pool) && pool_now_ms(pool) < pool->end_at_ms) {
        pool->pause = pool_start_timer(pool, END_POLL_MS, on_shutdown_timer, pool);
        return;
    }
    pool->renewal = pool_send_request(
        pool, WORLD_POOL_END, NULL, NULL, END_TIMEOUT_MS, on_shutdown_reply, pool);
}

void pool_shut_down(struct pool *pool, void (*done)(void *arg), void *arg)
{
    bool busy = false; /* a command may still be running on a node */

    pool->proven = false;
    pool->ended = done;
    pool->ended_arg = arg;
    cancel_requests(pool);
    for (int i = 0; i < pool->setup.n_groups; i++) {
        if (pool->group[i]->has == POOL_OURS) {
            busy = busy || pool->setup.busy(pool->setup.arg, i);
            drop_group(pool->group[i], POOL_RELEASING, "this controller is shutting down");
        }
    }
    pool->end_at_ms = pool_now_ms(pool) + END_SAVE_MS;
    pool->pause = pool_start_timer(pool, busy ? pool->setup.stop_ms : 0, on_shutdown_timer, pool);
}

struct world *pool_world(struct pool *pool)
{
    return &pool->front.world;
}

void pool_get_state(const struct pool *pool, struct pool_state *state)
{
    *state =
        (struct pool_state){.n_controllers = pool->n_members,
                            .n_groups = pool->setup.n_groups,
                            .n_here = pool->n_here,
                            .proven_ms = pool->proven ? lease_deadline_ms(pool, pool->good_ms) : 0,
                            .other = pool->other,
                            .why = pool->why};
}

uint64_t pool_hash(const struct pool *pool, const struct lease_names *names, uint64_t hash)
{
    hash = hash_mix(hash, (uint64_t)pool->n_members << 2 | pool->has_flapped << 1 | pool->proven);
    hash = hash_mix(hash, pool->has_lost_lease);
    for (int i = 0; i < pool->setup.n_groups; i++) {
        const struct pool_group *group = pool->group[i];
        int64_t rest_ms = group->again_ms - pool_now_ms(pool);

        hash = hash_mix(
            hash,
            (uint64_t)group->has << 2 | placement_is_ours(group) << 1 | replicate_is_saved(group));
        hash = hash_mix(hash, (uint64_t)group->set->is_urgent << 1 | group->may_be_locked);
        hash = hash_mix(hash, (uint64_t)(rest_ms > 0 ? rest_ms : 0));
        hash = hash_mix(hash, names->revision(names->arg, group->revision));
    }
    return lease_client_hash(pool->client, names, hash);
}

int64_t pool_get_age_ms(const struct pool *pool)
{
    return pool_now_ms(pool) - pool->joined_ms;
}

const char *pool_own_name(const struct pool *pool)
{
    return pool->self;
}

struct pool_group *pool_find_group(const struct pool *pool, const char *group)
{
    for (int i = 0; i < pool->setup.n_groups; i++) {
        if (strcmp(pool->setup.group[i].group, group) == 0) {
            return pool->group[i];
        }
    }
    return NULL;
}

const char *pool_assigned_controller(const struct pool *pool, const char *group)
{
    const struct pool_group *found = pool_find_group(pool, group);

    return found != NULL ? found->set->assigned : NULL;
}
