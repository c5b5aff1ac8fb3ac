/* The lease of this controller, who else is there, and whose each group is. */
#include "internal.h"

#include "base/memory.h"
#include "base/text.h"

#include <stdio.h>
#include <string.h>
#include <uthash.h>

#define END_TIMEOUT_MS 1000
#define END_KEPT_MS    2000 /* at most, until the store has all that the next one is to know */
#define END_LOOK_MS    20   /* how often it is asked whether the store has all */

static void renew(struct pool *pool);
static void take_more(struct pool *pool);

/* ---- What its parts share ------------------------------------------------------------------ */

uint64_t pool_ask(
    struct pool *pool, enum world_pool_op op, const struct pool_member *member, const char *text,
    int64_t timeout_ms, world_done_fn *done, void *arg)
{
    struct world_request request = {.kind = WORLD_POOL, .timeout_ms = timeout_ms};

    request.group = member != NULL ? pool_group_of(member)->group : NULL;
    request.u.pool.op = op;
    request.u.pool.ttl_ms = pool->setup.ttl_ms;
    request.u.pool.seen = member != NULL ? member->revision : 0;
    request.u.pool.text = text;
    return world_start(pool_behind(pool), &request, done, arg);
}

uint64_t pool_sleep(struct pool *pool, int64_t ms, world_done_fn *done, void *arg)
{
    struct world_request request = {.kind = WORLD_SLEEP, .timeout_ms = ms > 0 ? ms : 1};

    return world_start(pool_behind(pool), &request, done, arg);
}

void pool_stop(struct pool *pool, uint64_t *request)
{
    if (*request != 0) {
        world_cancel(pool_behind(pool), *request);
        *request = 0;
    }
}

static void pool_say(
    struct pool *pool, enum world_level level, const struct pool_member *member, const char *text)
{
    struct world_log line = {
        .level = level,
        .group = member != NULL ? pool_group_of(member)->group : NULL,
        .event = "controllers",
        .text = text};

    pool_behind(pool)->ops->log(pool_behind(pool), &line);
}

static int64_t pool_now_ms(const struct pool *pool)
{
    return world_now_ms(pool_behind(pool));
}

/* ---- Whose is it? -------------------------------------------------------------------------- */

/* Highest weight wins: who comes takes only what is his, who goes leaves only what was his. */
static unsigned weigh(const char *controller, const char *group)
{
    char both[2 * GROUP_NAME_MAX];
    unsigned len = (unsigned)snprintf(both, sizeof both, "%s/%s", group, controller), weight;

    HASH_JEN(both, len, weight);
    return weight;
}

static const char *whose(const struct pool *pool, const char *group)
{
    const char *best = NULL;
    unsigned highest = 0;
    int i;

    for (i = 0; i < pool->n_names; i++) {
        unsigned weight = weigh(pool->name[i], group);

        if (pool->setup.first != NULL && strcmp(pool->name[i], pool->setup.first) == 0) {
            return pool->name[i];
        }
        if (best == NULL || weight > highest) {
            best = pool->name[i];
            highest = weight;
        }
    }
    return best;
}

/* Whatever their order, and that of their nodes. */
static void sum_groups(struct pool *pool)
{
    unsigned sum = 0;
    int i, j;

    for (i = 0; i < pool->setup.n_groups; i++) {
        const struct site *group = &pool->setup.group[i];

        sum += weigh("", group->group);
        for (j = 0; j < group->n_nodes; j++) {
            sum += weigh(group->node[j].name, group->group);
        }
    }
    snprintf(pool->groups, sizeof pool->groups, "%08x", sum);
}

/* A group that only some have in their configuration may be, by its name, one of the others', who
 * know nothing of it. */
static void compare(struct pool *pool, const char *other)
{
    char text[GROUP_NAME_MAX + 160];

    if (other[0] != '\0' && strcmp(pool->other, other) != 0) {
        snprintf(
            text, sizeof text,
            "%s has other groups or nodes in its configuration: some groups may be watched by "
            "nobody, until all have the same",
            other);
        pool_say(pool, WORLD_ALERT, NULL, text);
    }
    snprintf(pool->other, sizeof pool->other, "%s", other);
}

static void read_names(struct pool *pool, const char *names)
{
    char other[GROUP_NAME_MAX] = "";
    int i;

    pool->n_names = 0;
    while (*names != '\0' && pool->n_names < POOL_NAMES_MAX) {
        int len = (int)strcspn(names, " \n"), all = (int)strcspn(names, "\n");
        char *name = pool->name[pool->n_names++];

        snprintf(name, GROUP_NAME_MAX, "%.*s", len, names);
        /* Our own sum may be an old one, if a reload came during this renewal. */
        if (strcmp(name, pool->self) != 0 && all > len + 1 &&
            strncmp(names + len + 1, pool->groups, (size_t)(all - len - 1)) != 0) {
            snprintf(other, sizeof other, "%s", name);
        }
        names += all + (names[all] == '\n');
    }
    compare(pool, other);
    for (i = 0; i < pool->setup.n_groups; i++) {
        const char *owner = whose(pool, pool->setup.group[i].group);

        pool->member[i]->wanted = owner != NULL && strcmp(owner, pool->self) == 0;
    }
}

/* ---- Lost ---------------------------------------------------------------------------------- */

/* Its controller ends, and its last records come. */
static void pool_let_go(struct pool_member *member, enum pool_has has, const char *why)
{
    struct pool *pool = member->pool;

    member->has = has;
    member->again_ms = pool_now_ms(pool) + POOL_REFUSED_MS;
    pool->n_here--;
    pool->setup.lost(pool->setup.arg, member->index, why);
}

void pool_lose(struct pool_member *member, const char *why)
{
    char text[GROUP_TEXT_MAX + 64];

    snprintf(text, sizeof text, "not watched here any more: %s", why);
    pool_say(member->pool, WORLD_WARNING, member, text);
    pool_let_go(member, POOL_OTHERS, why);
    replicate_end(member);
}

static void lose_all(struct pool *pool, const char *why)
{
    int i;

    for (i = 0; i < pool->setup.n_groups; i++) {
        if (pool->member[i]->has == POOL_OURS) {
            pool_let_go(pool->member[i], POOL_OTHERS, why);
        }
        replicate_end(pool->member[i]);
    }
}

/* ---- Given --------------------------------------------------------------------------------- */

/* Without an answer it is asked again: nobody could take the group while our name stands there. */
static void given(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;

    (void)request;
    member->request = 0;
    member->has = result->outcome == WORLD_UNKNOWN ? POOL_GIVING : POOL_OTHERS;
}

/* Not before the store has all that the next one is to know. */
static void ask_to_give(struct pool_member *member)
{
    struct pool *pool = member->pool;

    if (replicate_is_done(member) && member->request == 0) {
        replicate_end(member);
        member->request =
            pool_ask(pool, WORLD_POOL_GIVE, member, NULL, pool->setup.renew_ms, given, member);
    }
}

void pool_kept(struct pool_member *member)
{
    if (member->has == POOL_GIVING && member->pool->ended == NULL) {
        ask_to_give(member);
    }
}

void pool_not_kept(struct pool_member *member, const char *why)
{
    if (member->has == POOL_OURS) {
        pool_lose(member, why);
        return;
    }
    replicate_end(member);
    member->has = POOL_OTHERS;
}

static void pool_give(struct pool_member *member)
{
    struct pool *pool = member->pool;
    char why[GROUP_TEXT_MAX];

    snprintf(why, sizeof why, "%s has it from now on", whose(pool, pool_group_of(member)->group));
    pool_say(pool, WORLD_INFO, member, why);
    pool->gives++;
    pool_let_go(member, POOL_GIVING, why);
    ask_to_give(member);
}

static void give_what_is_others(struct pool *pool)
{
    int most = (int)(POOL_GIVES_MAX * pool->setup.renew_ms / 1000) + 1, i;

    pool->gives = 0;
    for (i = 0; i < pool->setup.n_groups && pool->gives < most; i++) {
        struct pool_member *member = pool->member[i];

        if (member->has == POOL_GIVING) {
            ask_to_give(member);
        } else if (
            member->has == POOL_OURS && !member->wanted && replicate_is_done(member) &&
            !pool->setup.busy(pool->setup.arg, i)) {
            pool_give(member);
        }
    }
}

/* ---- Taken --------------------------------------------------------------------------------- */

static void on_retry(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->retry = 0;
    take_more(pool);
}

static void took(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool_member *member = arg;
    struct pool *pool = member->pool;

    (void)request;
    member->request = 0;
    member->has = POOL_OTHERS;
    member->again_ms = pool_now_ms(pool) + POOL_REFUSED_MS;
    pool->n_taking--;
    if (result->outcome == WORLD_OK && pool->proven) {
        member->has = POOL_OURS;
        pool->n_here++;
        replicate_begin(member, result->out, result->value);
    }
    take_more(pool);
}

static bool is_to_be_taken(const struct pool_member *member, int64_t now)
{
    return member->wanted && member->has == POOL_OTHERS && member->again_ms <= now;
}

static void take_more(struct pool *pool)
{
    int64_t now = pool_now_ms(pool);
    bool later = false;
    int i;

    for (i = 0; i < pool->setup.n_groups && pool->n_taking < POOL_TAKES_MAX && pool->proven; i++) {
        struct pool_member *member = pool->member[pool->next];

        pool->next = (pool->next + 1) % pool->setup.n_groups;
        if (is_to_be_taken(member, now)) {
            member->has = POOL_TAKING;
            pool->n_taking++;
            member->request =
                pool_ask(pool, WORLD_POOL_TAKE, member, NULL, pool->setup.renew_ms, took, member);
        }
        later = later || is_to_be_taken(member, INT64_MAX);
    }
    if (later && pool->retry == 0) {
        pool->retry = pool_sleep(pool, POOL_REFUSED_MS, on_retry, pool);
    }
}

/* ---- The lease ----------------------------------------------------------------------------- */

static int64_t stop_at_ms(const struct pool *pool, int64_t sent_ms)
{
    return sent_ms + pool->setup.ttl_ms - pool->setup.stop_ms;
}

/* The machine has stood still, and `on_lease_end` is due: others may have the groups by now. */
static bool is_overdue(const struct pool *pool)
{
    return pool->proven && pool_now_ms(pool) >= stop_at_ms(pool, pool->good_ms);
}

static void ignore_result(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    (void)result;
}

/* Answers that waited meanwhile may come before `on_lease_end`, and a step would go on by them.
 * What it asks for is not made, and its controller ends without an answer. */
static uint64_t start_unless_overdue(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct pool *pool = (struct pool *)world;

    return request->group != NULL && is_overdue(pool)
               ? pool_sleep(pool, request->timeout_ms, ignore_result, NULL)
               : world_start(pool_behind(pool), request, done, arg);
}

static void due(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->pause = 0;
    renew(pool);
}

static void renew_later(struct pool *pool)
{
    pool->pause =
        pool_sleep(pool, pool->sent_ms + pool->setup.renew_ms - pool_now_ms(pool), due, pool);
}

static void left(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->renewal = 0;
    renew_later(pool);
}

static void leave(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->pause = 0;
    pool->renewal = pool_ask(pool, WORLD_POOL_END, NULL, NULL, END_TIMEOUT_MS, left, pool);
}

/* The store may think that the lease lives, and that groups are ours which are another one's by
 * now: a new lease begins without any. The old one is ended once what was under way on the nodes
 * has had the time to end, too. */
static void not_proven(struct pool *pool, const char *why)
{
    char text[GROUP_TEXT_MAX + 96];

    pool->proven = false;
    pool_stop(pool, &pool->end);
    pool_stop(pool, &pool->pause);
    pool_stop(pool, &pool->renewal);
    pool->pause = pool_sleep(pool, pool->setup.stop_ms, leave, pool);
    snprintf(
        text, sizeof text, "%d group(s) not watched here any more, for others to take: %s",
        pool->n_here, why);
    pool_say(pool, pool->n_here > 0 ? WORLD_ALERT : WORLD_WARNING, NULL, text);
    lose_all(pool, why);
}

static void on_lease_end(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->end = 0;
    not_proven(pool, pool->why[0] != '\0' ? pool->why : "the store does not answer");
}

static void renewed_in_time(struct pool *pool, const char *names)
{
    char text[128];
    int before = pool->n_names;

    pool->proven = true;
    pool->good_ms = pool->sent_ms;
    pool->why[0] = '\0';
    pool->silent = false;
    pool_stop(pool, &pool->end);
    pool->end =
        pool_sleep(pool, stop_at_ms(pool, pool->good_ms) - pool_now_ms(pool), on_lease_end, pool);
    read_names(pool, names);
    if (before != pool->n_names) {
        snprintf(
            text, sizeof text, "%d controller(s) share %d group(s)", pool->n_names,
            pool->setup.n_groups);
        pool_say(pool, WORLD_INFO, NULL, text);
    }
    give_what_is_others(pool);
    take_more(pool);
}

static void not_renewed(struct pool *pool, const char *why)
{
    char text[GROUP_TEXT_MAX + 32];

    snprintf(pool->why, sizeof pool->why, "%s", why);
    if (!pool->silent) {
        pool->silent = true;
        snprintf(text, sizeof text, "the lease is not renewed: %s", pool->why);
        pool_say(pool, WORLD_WARNING, NULL, text);
    }
}

static void renewed(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;
    /* The machine may have stood still since it was sent. */
    bool in_time = pool_now_ms(pool) < stop_at_ms(pool, pool->sent_ms) && !is_overdue(pool);

    (void)request;
    pool->renewal = 0;
    renew_later(pool);
    if (result->outcome == WORLD_OK && in_time) {
        renewed_in_time(pool, result->out);
        return;
    }
    not_renewed(pool, result->outcome == WORLD_OK ? "it was renewed too late" : result->detail);
    if (result->outcome == WORLD_FAIL && pool->proven) {
        not_proven(pool, result->detail);
    }
}

static void renew(struct pool *pool)
{
    pool->sent_ms = pool_now_ms(pool);
    pool->renewal =
        pool_ask(pool, WORLD_POOL_RENEW, NULL, pool->groups, pool->setup.renew_ms, renewed, pool);
}

/* ---- Life ---------------------------------------------------------------------------------- */

void pool_grow(struct pool *pool, const struct site *group, int n_groups)
{
    pool->member =
        memory_resize((void *)pool->member, ((size_t)n_groups + 1) * sizeof(struct pool_member *));
    for (int i = pool->setup.n_groups; i < n_groups; i++) {
        pool->member[i] = memory_zeroed(1, sizeof(struct pool_member));
        pool->member[i]->pool = pool;
        pool->member[i]->index = i;
    }
    pool->setup.group = group;
    pool->setup.n_groups = n_groups;
    sum_groups(pool);
}

struct pool *pool_new(const struct pool_setup *setup)
{
    struct pool *pool = memory_zeroed(1, sizeof *pool);

    pool->client = lease_client_new(setup->world, setup->self, 0);
    world_proxy_init(&pool->front, lease_client_world(pool->client));
    pool->front.ops.start = start_unless_overdue;
    pool->front.ops.record = replicate_record;
    pool->setup = *setup;
    snprintf(pool->self, sizeof pool->self, "%s", setup->self);
    pool->setup.n_groups = 0;
    pool_grow(pool, setup->group, setup->n_groups);
    renew(pool);
    return pool;
}

static void stop_all(struct pool *pool)
{
    int i;

    pool_stop(pool, &pool->renewal);
    pool_stop(pool, &pool->pause);
    pool_stop(pool, &pool->end);
    pool_stop(pool, &pool->retry);
    for (i = 0; i < pool->setup.n_groups; i++) {
        pool_stop(pool, &pool->member[i]->request);
    }
}

void pool_free(struct pool *pool)
{
    int i;

    if (pool == NULL) {
        return;
    }
    stop_all(pool);
    for (i = 0; i < pool->setup.n_groups; i++) {
        pool->member[i]->has = POOL_OTHERS;
        replicate_end(pool->member[i]); /* the journal has written all, and whoever waits is told */
    }
    lease_client_free(pool->client);
    for (i = 0; i < pool->setup.n_groups; i++) {
        memory_free(pool->member[i]);
    }
    memory_free((void *)pool->member);
    memory_free(pool);
}

static void on_pool_ended(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->renewal = 0;
    pool->ended(pool->ended_arg);
}

static bool all_is_kept(const struct pool *pool)
{
    int i = 0;

    while (i < pool->setup.n_groups && replicate_is_done(pool->member[i])) {
        i++;
    }
    return i == pool->setup.n_groups;
}

static void on_pool_pause_over(void *arg, uint64_t request, const struct world_result *result)
{
    struct pool *pool = arg;

    (void)request;
    (void)result;
    pool->pause = 0;
    if (!all_is_kept(pool) && pool_now_ms(pool) < pool->end_at_ms) {
        pool->pause = pool_sleep(pool, END_LOOK_MS, on_pool_pause_over, pool);
        return;
    }
    pool->renewal = pool_ask(pool, WORLD_POOL_END, NULL, NULL, END_TIMEOUT_MS, on_pool_ended, pool);
}

void pool_end(struct pool *pool, void (*done)(void *arg), void *arg)
{
    bool busy = false; /* then a node may be at it still */
    int i;

    pool->proven = false;
    pool->ended = done;
    pool->ended_arg = arg;
    stop_all(pool);
    for (i = 0; i < pool->setup.n_groups; i++) {
        if (pool->member[i]->has == POOL_OURS) {
            busy = busy || pool->setup.busy(pool->setup.arg, i);
            pool_let_go(pool->member[i], POOL_GIVING, "this controller is shutting down");
        }
    }
    pool->end_at_ms = pool_now_ms(pool) + END_KEPT_MS;
    pool->pause = pool_sleep(pool, busy ? pool->setup.stop_ms : 0, on_pool_pause_over, pool);
}

/* ---- Questions ----------------------------------------------------------------------------- */

struct world *pool_world(struct pool *pool)
{
    return &pool->front.world;
}

void pool_look(const struct pool *pool, struct pool_state *state)
{
    *state = (struct pool_state){.n_controllers = pool->n_names,
                                 .n_groups = pool->setup.n_groups,
                                 .n_here = pool->n_here,
                                 .proven_ms = pool->proven ? stop_at_ms(pool, pool->good_ms) : 0,
                                 .other = pool->other,
                                 .why = pool->why};
}

uint64_t pool_digest(const struct pool *pool, const struct lease_names *names, uint64_t hash)
{
    hash = hash_mix(hash, (uint64_t)pool->n_names << 1 | pool->proven);
    for (int i = 0; i < pool->setup.n_groups; i++) {
        const struct pool_member *member = pool->member[i];
        int64_t rest_ms = member->again_ms - pool_now_ms(pool);

        hash = hash_mix(
            hash, (uint64_t)member->has << 2 | member->wanted << 1 | replicate_is_done(member));
        hash = hash_mix(hash, (uint64_t)(rest_ms > 0 ? rest_ms : 0));
        hash = hash_mix(hash, names->revision(names->arg, member->revision));
    }
    return lease_client_digest(pool->client, names, hash);
}

const char *pool_self(const struct pool *pool)
{
    return pool->self;
}

const char *pool_controller(const struct pool *pool, int i)
{
    return pool->name[i];
}

const char *pool_whose(const struct pool *pool, const char *group)
{
    int i;

    for (i = 0; i < pool->setup.n_groups; i++) {
        if (strcmp(pool->setup.group[i].group, group) == 0) {
            return pool->n_names > 0 ? whose(pool, group) : "";
        }
    }
    return NULL;
}
