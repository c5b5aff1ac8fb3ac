/* Chooses the member that runs each group.
 *
 * Groups that share a server form a set, and have one member: two could switch each other off. For
 * each set, the members stand in a queue, which all compute from the same registrations:
 *
 *   1. the lowest turn, which is 0 until the member hands the set over, and the highest possible
 *      while the member's link to etcd is unsteady,
 *   2. a machine that is no node of the set,
 *   3. rendezvous hashing, so that a member that joins or leaves moves nothing between the others.
 *
 * Only the member that runs a set knows whether it is well placed. If it is not, it publishes a
 * turn above all others. Members with different configurations have separate queues, so that each
 * configured group has a candidate; the group's lock in etcd decides between those. */
#include "internal.h"

#include "base/memory.h"
#include "base/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>
#include <utlist.h>

/* If no member is well placed, as when all nodes are down, the set goes round ever more slowly. */
#define BACKOFF_MS_MIN 30000
#define BACKOFF_MS_MAX 480000

/* A member on an owner hands over at most this often, except before a fence. If the set comes back,
 * the others may reach no node, while this member can at least repair the service. The time exceeds
 * their back-off, so they return the set at once after the next attempt. */
#define OWNER_STAY_MS 1200000

#define TURN_UNSTEADY INT32_MAX
#define TURN_TEXT_MAX 96 /* " KEY=TURN", where the key is an IP address */

static unsigned hash_pair(const char *first, const char *second)
{
    char both[2 * GROUP_NAME_MAX];
    unsigned len = (unsigned)snprintf(both, sizeof both, "%s/%s", first, second), hash;

    HASH_JEN(both, len, hash);
    return hash;
}

/* ---- The queue ---- */

/* If only etcd's replies are lost, a member stays registered, and yet can run no group. */
static int64_t get_own_turn(const struct pool *pool, const struct pool_set *set)
{
    bool is_failing = !pool->proven && pool->silent;
    bool is_recovering = !pool->proven || pool_get_age_ms(pool) < POOL_STEADY_MS;

    return is_failing || (pool->has_flapped && is_recovering) ? TURN_UNSTEADY : set->turn;
}

static int64_t read_turn(
    const struct pool *pool, const struct pool_set *set, const struct pool_member *member)
{
    char prefix[TURN_TEXT_MAX];
    const char *found;

    if (strcmp(member->name, pool->self) == 0) {
        return get_own_turn(pool, set);
    }
    snprintf(prefix, sizeof prefix, " %s=", set->key);
    found = strstr(member->turns, prefix);
    return found != NULL ? (int32_t)strtol(found + strlen(prefix), NULL, 10) : 0;
}

static bool is_on(const struct site *site, int node, const char *member)
{
    return site->member[node] != NULL && strcmp(site->member[node], member) == 0;
}

static bool is_on_node(const struct pool_set *set, const char *member)
{
    for (const struct pool_group *group = set->first; group != NULL; group = group->next_in_set) {
        const struct site *site = pool_group_site(group);

        for (int i = 0; i < site->n_nodes; i++) {
            if (is_on(site, i, member)) {
                return true;
            }
        }
    }
    return false;
}

struct rank {
    int64_t turn;
    bool is_on_node;
    unsigned weight;
};

static struct rank rank_member(
    const struct pool *pool, const struct pool_set *set, const struct pool_member *member)
{
    bool is_first = pool->setup.first != NULL && strcmp(member->name, pool->setup.first) == 0;

    return (struct rank){
        .turn = read_turn(pool, set, member),
        .is_on_node = is_on_node(set, member->name),
        .weight = is_first ? UINT32_MAX : hash_pair(set->key, member->name),
    };
}

static bool is_ahead(struct rank a, struct rank b)
{
    if (a.turn != b.turn) {
        return a.turn < b.turn;
    }
    if (a.is_on_node != b.is_on_node) {
        return b.is_on_node;
    }
    return a.weight > b.weight;
}

static void assign_set(const struct pool *pool, struct pool_set *set)
{
    struct rank best = {.turn = INT64_MAX};

    set->assigned = "";
    for (int i = 0; i < pool->n_members; i++) {
        struct rank rank = rank_member(pool, set, &pool->member[i]);

        if (pool->member[i].is_alike && is_ahead(rank, best)) {
            best = rank;
            set->assigned = pool->member[i].name;
        }
    }
}

bool placement_is_ours(const struct pool_group *group)
{
    return strcmp(group->set->assigned, group->pool->self) == 0;
}

/* ---- Registrations ---- */

char *placement_format_registration(const struct pool *pool)
{
    size_t size = sizeof pool->groups + (size_t)pool->setup.n_groups * TURN_TEXT_MAX;
    char *text = memory_calloc(size, 1);
    size_t used = (size_t)snprintf(text, size, "%s", pool->groups);

    for (const struct pool_set *set = pool->sets; set != NULL; set = set->next) {
        int64_t turn = get_own_turn(pool, set);

        if (turn != 0) {
            used += (size_t)snprintf(text + used, size - used, " %s=%" PRId64, set->key, turn);
        }
    }
    return text;
}

/* Ends the string at its first `separator`, and returns the rest. */
static char *split_at(char *text, char separator)
{
    char *end = strchr(text, separator);

    if (end == NULL) {
        return text + strlen(text);
    }
    *end = '\0';
    return end + 1;
}

static struct pool_member parse_member(const struct pool *pool, char *line)
{
    const char *hash = split_at(line, ' ');
    bool has_same_hash = strncmp(hash, pool->groups, strlen(pool->groups)) == 0;

    if (strlen(line) >= GROUP_NAME_MAX) {
        line[GROUP_NAME_MAX - 1] = '\0';
    }
    /* This member's own hash is outdated after a reload during the renewal. */
    return (struct pool_member){.name = line,
                                .turns = hash + strcspn(hash, " "),
                                .is_alike = has_same_hash || strcmp(line, pool->self) == 0};
}

static void report_difference(struct pool *pool)
{
    const char *other = "";
    char text[GROUP_NAME_MAX + 160];

    for (int i = 0; i < pool->n_members; i++) {
        if (!pool->member[i].is_alike) {
            other = pool->member[i].name;
        }
    }
    if (other[0] != '\0' && strcmp(pool->other, other) != 0) {
        snprintf(
            text, sizeof text,
            "%s has other groups or nodes in its configuration: handovers are unreliable "
            "until all controllers have the same files",
            other);
        pool_log(pool, WORLD_ALERT, NULL, text);
    }
    text_copy(pool->other, sizeof pool->other, other);
}

void placement_assign(struct pool *pool, const char *registrations)
{
    char *rest;

    memory_replace_string(&pool->registrations, registrations);
    rest = pool->registrations;
    pool->n_members = 0;
    while (*rest != '\0' && pool->n_members < POOL_MEMBERS_MAX) {
        char *line = rest;

        rest = split_at(line, '\n');
        pool->member[pool->n_members++] = parse_member(pool, line);
    }
    report_difference(pool);
    for (struct pool_set *set = pool->sets; set != NULL; set = set->next) {
        assign_set(pool, set);
    }
}

/* ---- Handing over ---- */

static bool is_on_owner(const struct pool_set *set, const char *member)
{
    for (const struct pool_group *group = set->first; group != NULL; group = group->next_in_set) {
        const struct site *site = pool_group_site(group);
        int owner = group->has == POOL_OURS ? group->memory->owner : GROUP_NOBODY;
        bool is_self = strcmp(member, group->pool->self) == 0;

        if (owner != GROUP_NOBODY && is_self && site->is_local[owner]) {
            return true;
        }
        if (owner != GROUP_NOBODY && is_on(site, owner, member)) {
            return true;
        }
    }
    return false;
}

static bool is_fence_due(enum controller_obstacle obstacle)
{
    return obstacle == CONTROLLER_BLIND_FENCE || obstacle == CONTROLLER_OWN_FENCE;
}

/* One group's fence counts for the set. The set is cut off only if all its groups are. */
static enum controller_obstacle find_obstacle(const struct pool *pool, const struct pool_set *set)
{
    enum controller_obstacle result = CONTROLLER_CUT_OFF;

    for (const struct pool_group *group = set->first; group != NULL; group = group->next_in_set) {
        enum controller_obstacle obstacle = CONTROLLER_NO_OBSTACLE;

        if (group->has == POOL_OURS) {
            obstacle = pool->setup.obstacle(pool->setup.arg, group->index);
        }
        if (obstacle == CONTROLLER_OWN_FENCE) {
            return obstacle;
        }
        if (obstacle != CONTROLLER_CUT_OFF && result != CONTROLLER_BLIND_FENCE) {
            result = obstacle;
        }
    }
    return result;
}

/* In an emergency any other member will do. Otherwise its machine must own none of the groups. */
static bool has_successor(const struct pool *pool, const struct pool_set *set, bool is_urgent)
{
    for (int i = 0; i < pool->n_members; i++) {
        const struct pool_member *member = &pool->member[i];
        bool is_other = member->is_alike && strcmp(member->name, pool->self) != 0;
        bool is_steady = read_turn(pool, set, member) != TURN_UNSTEADY;

        if (is_other && is_steady && (is_urgent || !is_on_owner(set, member->name))) {
            return true;
        }
    }
    return false;
}

static void go_to_back(struct pool *pool, struct pool_set *set, int64_t now_ms)
{
    bool is_repeated = now_ms < set->handover_ms + 2 * set->backoff_ms;
    int64_t last = 0;

    for (int i = 0; i < pool->n_members; i++) {
        int64_t turn = read_turn(pool, set, &pool->member[i]);

        last = turn > last && turn != TURN_UNSTEADY ? turn : last;
    }
    set->turn = last + 1;
    set->handover_ms = now_ms;
    if (!is_repeated) {
        set->backoff_ms = BACKOFF_MS_MIN;
    } else if (set->backoff_ms < BACKOFF_MS_MAX) {
        set->backoff_ms *= 2;
    }
    assign_set(pool, set);
}

bool placement_review(struct pool *pool, struct pool_set *set)
{
    static const char *const reasons[] = {
        [CONTROLLER_NO_OBSTACLE] = "handing over: this controller's machine is an active node",
        [CONTROLLER_CUT_OFF] = "handing over: this controller reaches no other node",
        [CONTROLLER_BLIND_FENCE] = "handing over a fence: this controller reaches no other node",
        [CONTROLLER_OWN_FENCE] = "handing over: this controller's own machine must be fenced",
    };
    int64_t now_ms = world_now_ms(pool_inner_world(pool));
    enum controller_obstacle obstacle = find_obstacle(pool, set);
    bool is_urgent = obstacle != CONTROLLER_NO_OBSTACLE;
    bool is_ours = placement_is_ours(set->first);
    bool is_owner = is_on_owner(set, pool->self);
    bool is_misplaced = is_urgent || (is_ours && is_owner);
    bool stays = is_ours && is_owner && !is_fence_due(obstacle) && now_ms < set->stay_until_ms;
    bool is_too_soon = is_ours && now_ms < set->handover_ms + set->backoff_ms;

    if (set->first->has == POOL_OURS && !is_misplaced && !is_owner) {
        set->stay_until_ms = 0;
    }
    if (set->is_urgent || !is_misplaced || !has_successor(pool, set, is_urgent)) {
        return false;
    }
    if (stays || (is_too_soon && obstacle != CONTROLLER_OWN_FENCE)) {
        return false;
    }
    pool_log(pool, is_urgent ? WORLD_WARNING : WORLD_INFO, set->first, reasons[obstacle]);
    set->is_urgent = is_urgent;
    set->stay_until_ms = is_owner ? now_ms + OWNER_STAY_MS : 0;
    go_to_back(pool, set, now_ms);
    return true;
}

/* ---- Sets ---- */

static bool share_server(const struct site *a, const struct site *b)
{
    for (int i = 0; i < a->n_nodes; i++) {
        for (int j = 0; j < b->n_nodes; j++) {
            if (strcmp(a->node[i].address, b->node[j].address) == 0) {
                return true;
            }
        }
    }
    return false;
}

static void add_to_set(struct pool_set *set, struct pool_group *group)
{
    const struct site *site = pool_group_site(group);

    group->set = set;
    LL_APPEND2(set->first, group, next_in_set);
    for (int i = 0; i < site->n_nodes; i++) {
        if (set->key == NULL || strcmp(site->node[i].address, set->key) < 0) {
            memory_replace_string(&set->key, site->node[i].address);
        }
    }
}

static int compare_names(const struct pool_group *a, const struct pool_group *b)
{
    return strcmp(pool_group_site(a)->group, pool_group_site(b)->group);
}

/* Returns a new set with `seed` and all groups that are connected to it. */
static struct pool_set *collect_set(struct pool *pool, struct pool_group *seed)
{
    struct pool_set *set = memory_calloc(1, sizeof *set);

    set->assigned = "";
    add_to_set(set, seed);
    for (const struct pool_group *group = seed; group != NULL; group = group->next_in_set) {
        for (int i = 0; i < pool->setup.n_groups; i++) {
            struct pool_group *other = pool->group[i];

            if (other->set == NULL &&
                share_server(pool_group_site(group), pool_group_site(other))) {
                add_to_set(set, other);
            }
        }
    }
    LL_SORT2(set->first, compare_names, next_in_set);
    return set;
}

/* Hashes all that the queues depend on, independently of the order in the configuration. */
static void hash_groups(struct pool *pool)
{
    unsigned sum = 0;

    for (int i = 0; i < pool->setup.n_groups; i++) {
        const struct site *site = &pool->setup.group[i];

        for (int j = 0; j < site->n_nodes; j++) {
            const struct site_node *node = &site->node[j];

            sum += hash_pair(site->group, node->name) + hash_pair(site->group, node->address);
            sum += hash_pair(node->name, site->member[j] != NULL ? site->member[j] : "");
        }
    }
    snprintf(pool->groups, sizeof pool->groups, "%08x", sum);
}

static void free_sets(struct pool_set *sets)
{
    while (sets != NULL) {
        struct pool_set *next = sets->next;

        memory_free(sets->key);
        memory_free(sets);
        sets = next;
    }
}

static void inherit_turn(struct pool_set *set, const struct pool_set *old_sets)
{
    for (const struct pool_set *old = old_sets; old != NULL; old = old->next) {
        if (strcmp(old->key, set->key) == 0) {
            set->turn = old->turn;
            set->assigned = old->assigned;
        }
    }
}

void placement_build_sets(struct pool *pool)
{
    struct pool_set *old_sets = pool->sets;

    pool->sets = NULL;
    for (int i = 0; i < pool->setup.n_groups; i++) {
        pool->group[i]->set = NULL;
    }
    for (int i = 0; i < pool->setup.n_groups; i++) {
        if (pool->group[i]->set == NULL) {
            struct pool_set *set = collect_set(pool, pool->group[i]);

            inherit_turn(set, old_sets);
            LL_APPEND(pool->sets, set);
        }
    }
    free_sets(old_sets);
    hash_groups(pool);
}

void placement_fini(struct pool *pool)
{
    free_sets(pool->sets);
    memory_free(pool->registrations);
}
