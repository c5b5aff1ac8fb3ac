#include "base/memory.h"
#include "engine/policy/host.h"

#include <assert.h>
#include <string.h>

#define REASON_CACHE_MS 1000 /* how long a result with a text like "healthy for 12 s" is cached */

/* Baton's own functions return the time at which their answer changes, or compare only recent
 * results. So an old age, or a long run of equal results, changes little more than their text. */
#define OLD_MS       60000
#define OLD_CACHE_MS 5000

/* ---- Current values of fields; an age is represented by its start time ------------------- */

static uint64_t double_to_bits(double number)
{
    uint64_t bits;

    memcpy(&bits, &number, sizeof bits);
    return bits;
}

static uint64_t hash_move_times(const struct group *group)
{
    uint64_t hash = (uint64_t)group->n_moves;

    for (int i = 0; i < group->n_moves; i++) {
        hash = (hash ^ (uint64_t)group->move_ms[i]) * 0x100000001b3u;
    }
    return hash;
}

static bool has_long_run(const struct policy *policy, const struct host_read *read)
{
    int run = policy->group->node[read->node].health.probe[read->probe].run;

    return run * policy->table.probe[read->probe].every_ms >= OLD_MS;
}

static uint64_t probe_field_value(const struct policy *policy, const struct host_read *read)
{
    const struct group_health *health = &policy->group->node[read->node].health.probe[read->probe];

    switch ((enum host_read_kind)read->what) {
    case READ_STATUS:
        return (uint64_t)health->status << 1 | health->resting;
    case READ_LATENCY:
        return (uint64_t)health->latency_us;
    case READ_VALUE:
        return health->measured_ms != 0 ? double_to_bits(health->value)
                                        : UINT64_MAX - health->resting;
    case READ_DETAIL:
        return text_hash(TEXT_HASH, health->detail);
    case READ_RUN:
        return (uint64_t)health->run;
    case READ_LONG_RUN:
        return has_long_run(policy, read) ? health->last : UINT64_MAX;
    case READ_SINCE_AGE:
        return (uint64_t)health->since_ms;
    case READ_SEEN_AGE:
        return (uint64_t)health->seen_ms;
    case READ_LAST:
        return health->last;
    case READ_REPLY:
        return (uint64_t)health->reply << 2 | health->last;
    default:
        assert(!"unknown field of a probe result");
        return 0;
    }
}

static uint64_t field_value(const struct policy *policy, const struct host_read *read)
{
    const struct group *group = policy->group;
    const struct group_node *node = &group->node[read->node];

    switch ((enum host_read_kind)read->what) {
    case READ_OWNER:
        return (uint64_t)group->owner;
    case READ_EPOCH:
        return (uint64_t)group->epoch;
    case READ_WANTED:
        return group->wanted;
    case READ_MOVES:
        return hash_move_times(group);
    case READ_PLANNED_MOVES:
        return (uint64_t)group->epoch * (GROUP_MOVES_MAX + 1) + (uint64_t)group->n_planned;
    case READ_SHUTTING_DOWN:
        return node->status.shutting_down;
    case READ_HOME:
        return (uint64_t)group->home;
    case READ_DOWN_AGE:
        return (uint64_t)group->down_since_ms;
    case READ_STATE:
        return node->fsm.state;
    case READ_STATE_WHY:
        return text_hash(TEXT_HASH, node->fsm.why);
    case READ_STATE_AGE:
        return (uint64_t)node->fsm.since_ms;
    case READ_HEALTHY:
        return node->health.ok;
    case READ_HEALTH_WHY:
        return text_hash(TEXT_HASH, node->health.why);
    case READ_HEALTH_AGE:
        return (uint64_t)node->health.since_ms;
    case READ_RUNNING:
        return node->status.running;
    case READ_STATUS_WHY:
        return text_hash(TEXT_HASH, node->status.why);
    case READ_SILENT:
        return node->contact.silent;
    case READ_WITNESSED_AGE:
        return group_is_witnessed(group, read->node) ? (uint64_t)node->contact.since_ms + 1 : 0;
    case READ_CLEAR:
        return group_node_is_clear(node);
    case READ_REQUESTED_MOVE: /* hashes the reason for the move, which changes with every alarm */
        return group_alert_requests_move(group, read->node, FSM_PROMOTE) ||
                       group_alert_requests_move(group, read->node, FSM_RECLAIM)
                   ? text_hash(TEXT_HASH, group->alerts.why)
                   : 0;
    case READ_WALL_SECOND:
        return (uint64_t)policy->world->ops->wall_ms(policy->world) / 1000;
    case READ_WALL_MINUTE:
        return (uint64_t)policy->world->ops->wall_ms(policy->world) / 60000;
    case READ_OPERATION:
        return (uint64_t)(uintptr_t)group->operation.row * GROUP_NODES_MAX +
               (uint64_t)group->operation.node;
    case READ_HOLDS:
        return group->lifted_holds;
    case READ_SWITCHED_ON:
        return evidence_is_switched_on_by_others(policy, read->node);
    case READ_CONDITIONS:
        return node->status.version;
    case READ_FAILED:
        return group_failed_probes(group, read->node);
    default:
        return probe_field_value(policy, read);
    }
}

/* ---- Recording the reads of the running verdict ------------------------------------------- */

static bool is_time_dependent(const struct policy *policy, enum host_read_kind what)
{
    if (what == READ_WITNESSED_AGE) {
        return policy->group->owner != GROUP_NOBODY &&
               group_is_witnessed(policy->group, policy->group->owner);
    }
    return what == READ_STATE_AGE || what == READ_HEALTH_AGE || what == READ_SINCE_AGE ||
           what == READ_SEEN_AGE || (what == READ_MOVES && policy->group->n_moves > 0) ||
           (what == READ_PLANNED_MOVES && policy->group->n_planned > 0) ||
           (what == READ_DOWN_AGE && policy->group->down_since_ms != GROUP_NEVER_MS);
}

static bool is_old_age(const struct policy *policy, const struct host_read *read)
{
    switch ((enum host_read_kind)read->what) {
    case READ_DOWN_AGE:
    case READ_STATE_AGE:
    case READ_HEALTH_AGE:
    case READ_SINCE_AGE:
        return (int64_t)field_value(policy, read) <= policy->group->now_ms - OLD_MS;
    default:
        return false;
    }
}

void memo_record_read(struct policy *policy, enum host_read_kind what, int node, int probe)
{
    struct host_read_log *read_log = &policy->read_log;
    struct host_read read = {.what = (uint8_t)what, .node = (uint8_t)node, .probe = (uint8_t)probe};

    if (!read_log->open || what == READ_CONSTANT) {
        return;
    }
    if (read_log->is_builtin && what == READ_RUN && has_long_run(policy, &read)) {
        read.what = READ_LONG_RUN;
        read_log->read_old = true;
    } else if (read_log->is_builtin && is_old_age(policy, &read)) {
        read_log->read_old = true;
    } else if (is_time_dependent(policy, what)) {
        read_log->read_age = true;
    }
    for (int i = 0; i < read_log->count; i++) {
        const struct host_read *old = &read_log->read[i];

        if (old->what == read.what && old->node == read.node && old->probe == read.probe) {
            return;
        }
    }
    if (read_log->count == HOST_READS_MAX) {
        read_log->cacheable = false;
        return;
    }
    read.value = field_value(policy, &read);
    read_log->read[read_log->count++] = read;
}

void memo_mark_uncacheable(struct policy *policy)
{
    policy->read_log.cacheable = false;
}

/* ---- Cache entries ------------------------------------------------------------------------ */

static int count_verdicts(const struct policy *policy)
{
    const struct policy_table *table = &policy->table;

    return 1 + 3 * table->rules.n_transitions + 2 * table->rules.n_remediations +
           __builtin_popcountll(table->replaced_holds);
}

void memo_init(struct policy *policy)
{
    int verdicts = count_verdicts(policy);

    policy->memo =
        memory_calloc((size_t)verdicts * (size_t)policy->site->n_nodes, sizeof policy->memo[0]);
    policy->report = memory_calloc((size_t)policy->site->n_nodes, sizeof policy->report[0]);
}

void memo_fini(struct policy *policy)
{
    int verdicts = count_verdicts(policy);

    for (int i = 0; policy->memo != NULL && i < verdicts * policy->site->n_nodes; i++) {
        memory_free(policy->memo[i].read);
    }
    for (int i = 0; policy->report != NULL && i < policy->site->n_nodes; i++) {
        memory_free(policy->report[i].parsed);
        memory_free(policy->report[i].event_words);
        memory_free(policy->report[i].housekeeping.read);
    }
    memory_free(policy->report);
    memory_free(policy->memo);
}

struct host_memo *memo_find(struct policy *policy, enum host_verdict verdict, int index, int node)
{
    int row = 0;

    switch (verdict) {
    case HOST_HEALTH_VERDICT:
        break;
    case HOST_GUARD_VERDICT:
        row = 1 + index;
        break;
    case HOST_MOVE_VERDICT:
        row = 1 + policy->table.rules.n_transitions + index;
        break;
    case HOST_REASON_VERDICT:
        row = 1 + 2 * policy->table.rules.n_transitions + index;
        break;
    case HOST_WHEN_VERDICT:
        row = 1 + 3 * policy->table.rules.n_transitions + index;
        break;
    case HOST_REPAIR_VERDICT:
        row =
            1 + 3 * policy->table.rules.n_transitions + policy->table.rules.n_remediations + index;
        break;
    case HOST_RELEASE_VERDICT:
        row = count_verdicts(policy) - __builtin_popcountll(policy->table.replaced_holds >> index);
        break;
    }
    return &policy->memo[row * policy->site->n_nodes + node];
}

static bool is_valid(const struct policy *policy, const struct host_memo *memo)
{
    if (!memo->valid || memo->generation != policy->memo_generation ||
        policy->group->now_ms >= memo->until_ms) {
        return false;
    }
    for (int i = 0; i < memo->count; i++) {
        if (field_value(policy, &memo->read[i]) != memo->read[i].value) {
            return false;
        }
    }
    return true;
}

bool policy_is_housekeeping_due(const struct policy *policy, int node)
{
    return !is_valid(policy, &policy->report[node].housekeeping);
}

bool memo_get_verdict(
    const struct policy *policy, const struct host_memo *memo, struct policy_verdict *verdict)
{
    if (!is_valid(policy, memo)) {
        return false;
    }
    /* This is the hot path, so copy only the used part of the `why` buffer. */
    verdict->answer = memo->verdict.answer;
    verdict->again_ms = memo->verdict.again_ms;
    verdict->hold = memo->verdict.hold;
    memcpy(verdict->why, memo->verdict.why, strlen(memo->verdict.why) + 1);
    return true;
}

void memo_begin_recording(struct policy *policy, bool is_builtin)
{
    policy->read_log.open = policy->read_log.cacheable = true;
    policy->read_log.is_builtin = is_builtin;
    policy->read_log.read_age = policy->read_log.read_old = false;
    policy->read_log.count = 0;
}

/* Returns when a cached policy result expires; in 1 ms if it read an age and set no wake time. */
static int64_t compute_expiry_ms(const struct policy *policy, const struct policy_verdict *verdict)
{
    int64_t now_ms = policy->group->now_ms;

    if (verdict->again_ms == GROUP_NEVER_MS && policy->read_log.read_age) {
        return now_ms + 1;
    }
    if (verdict->again_ms == GROUP_NEVER_MS) {
        return policy->read_log.read_old ? now_ms + OLD_CACHE_MS : GROUP_NEVER_MS;
    }
    return verdict->again_ms < now_ms + REASON_CACHE_MS ? verdict->again_ms
                                                        : now_ms + REASON_CACHE_MS;
}

void memo_store_verdict(
    struct policy *policy, struct host_memo *memo, const struct policy_verdict *verdict)
{
    struct host_read_log *read_log = &policy->read_log;
    size_t size = (size_t)read_log->count * sizeof read_log->read[0];

    read_log->open = false;
    memo->valid = false;
    if (!read_log->cacheable) {
        return;
    }
    if (read_log->count > memo->size) {
        memo->read = memory_resize(memo->read, size);
        memo->size = read_log->count;
    }
    if (size > 0) {
        memcpy(memo->read, read_log->read, size);
    }
    memo->count = read_log->count;
    memo->generation = policy->memo_generation;
    memo->until_ms = compute_expiry_ms(policy, verdict);
    memo->verdict = *verdict;
    memo->valid = true;
}
