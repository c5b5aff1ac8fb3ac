/* Hashes all state that determines the future of a run. Times are relative to now, and epochs and
 * sequence numbers are omitted, so that runs with different histories can have the same hash. */
#include "base/text.h"
#include "internal.h"

#include <string.h>

#define AGE_STEP_MS 100
#define AGE_MAX_MS  60000 /* all elapsed times above this limit get the same hash */

static uint64_t hash_elapsed_time(uint64_t hash, int64_t now_ms, int64_t then_ms)
{
    int64_t age_ms = now_ms - then_ms;

    if (age_ms < 0) {
        age_ms = 0;
    } else if (age_ms > AGE_MAX_MS) {
        age_ms = AGE_MAX_MS;
    }
    return hash_mix(hash, (uint64_t)(age_ms / AGE_STEP_MS));
}

/* Hashes the time that remains until `until_ms`, or 0 if that time has passed. */
static uint64_t hash_time_left(uint64_t hash, int64_t now_ms, int64_t until_ms)
{
    return hash_mix(hash, until_ms > now_ms ? (uint64_t)(until_ms - now_ms) : 0);
}

static int min_int(int a, int b)
{
    return a < b ? a : b;
}

static uint64_t hash_probes(uint64_t hash, const struct group *g, int node, int64_t now_ms)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *h = &g->node[node].health.probe[i];
        const struct group_probe_rules *rules = &g->rules.probe[i];
        int enough = rules->rise > rules->fall ? rules->rise : rules->fall;

        hash = hash_mix(hash, (uint64_t)h->status << 4 | (uint64_t)h->last << 2 | h->resting);
        hash = hash_mix(hash, (uint64_t)min_int(h->run, enough) << 1 | (h->seen_ms > 0));
        hash = hash_elapsed_time(hash, now_ms, h->since_ms);
        if (group_is_warming_up(g, node, i)) {
            hash = hash_elapsed_time(hash, now_ms, g->node[node].start.ended_ms);
        }
    }
    return hash;
}

static uint64_t hash_failure(uint64_t hash, const struct group_failure *failure, int64_t epoch)
{
    return hash_mix(
        hash, (uint64_t)failure->check << 3 | (uint64_t)failure->unrepaired << 2 |
                  (uint64_t)failure->retried << 1 | (failure->passed_epoch == epoch));
}

static uint64_t hash_node(uint64_t hash, const struct group *g, int node, int64_t now_ms)
{
    const struct group_node *n = &g->node[node];

    hash = hash_mix(
        hash,
        (uint64_t)n->fsm.state << 8 | (uint64_t)n->health.verdict << 4 | (uint64_t)n->health.ok);
    hash = hash_elapsed_time(hash, now_ms, n->fsm.since_ms);
    hash = hash_elapsed_time(hash, now_ms, n->health.since_ms);
    hash = hash_mix(hash, (uint64_t)n->status.running << 8 | (n->status.seen_ms > 0));
    hash = hash_mix(hash, (uint64_t)min_int(n->status.run, g->rules.status_fall + 1));
    hash = hash_mix(
        hash, (uint64_t)n->status.belief | (uint64_t)n->failures.instance_reported << 2 |
                  (uint64_t)n->failures.abandoned << 3 |
                  (uint64_t)(n->contact.ping.count > 0) << 4 |
                  (uint64_t)n->contact.drops_pings << 5 | (uint64_t)n->status.met << 6 |
                  (uint64_t)n->failures.proven << 7 | (uint64_t)n->failures.given_up << 8 |
                  (uint64_t)n->status.shutting_down << 9 | (uint64_t)n->status.whole << 10 |
                  (uint64_t)(n->status.listener[0] != '\0') << 11 |
                  (uint64_t)n->identity.stranger << 12 | (uint64_t)n->identity.forgetful << 13 |
                  (uint64_t)(n->status.belief_scope == n->status.boot) << 14 |
                  (uint64_t)(n->status.unseen_resource[0] != '\0') << 15 |
                  (uint64_t)n->failures.stops << 16 | (uint64_t)n->failures.start_timeouts << 32);
    hash = n->status.failing_ms != 0 ? hash_elapsed_time(hash, now_ms, n->status.failing_ms) : hash;
    hash =
        n->failures.stops > 0 ? hash_elapsed_time(hash, now_ms, n->failures.stop_failed_ms) : hash;
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        const struct group_resource *r = &n->status.resource[i];

        hash = hash_mix(hash, (uint64_t)r->status.state << 8 | (uint64_t)r->condition.value);
        hash = hash_mix(hash, (uint64_t)r->history.down_reports << 1 | r->history.taken_down);
        if (g->rules.resource[i].optional) {
            hash = hash_mix(hash, (uint64_t)r->optional.tries << 1 | r->optional.has_run);
            hash = hash_time_left(hash, now_ms, r->optional.next_ms);
        }
        if (r->condition.due_ms != GROUP_NEVER_MS) {
            hash = hash_time_left(hash, now_ms, r->condition.due_ms);
        }
    }
    hash = hash_mix(hash, (uint64_t)n->failures.starts);
    hash = hash_failure(hash_mix(hash, n->standing.suspected), &n->standing.kept, g->epoch);
    hash = hash_time_left(hash, now_ms, n->failures.start_backoff_ms);
    hash = hash_elapsed_time(hash, now_ms, n->status.evidence_ms);
    hash = hash_elapsed_time(hash, now_ms, n->status.shutdown_evidence_ms);
    for (int i = 0; i < g->rules.n_remediations; i++) {
        hash = hash_mix(hash, (uint64_t)n->failures.repairs[i]);
        hash = hash_mix(hash, (uint64_t)n->failures.vain_repairs[i] << 32 | n->failures.left_for);
        if (n->failures.repairs[i] > 0) {
            hash = hash_elapsed_time(hash, now_ms, n->failures.first_repair_ms[i]);
        }
    }
    hash = hash_mix(hash, (uint64_t)n->contact.silent << 1 | group_is_witnessed(g, node));
    if (n->contact.status.count > 0 && !group_is_silent(g, node)) {
        hash = hash_elapsed_time(hash, now_ms, n->contact.status.first_ms);
    }
    return hash_probes(hash, g, node, now_ms);
}

static uint64_t hash_operation(uint64_t hash, const struct group_operation *op)
{
    if (op->row == NULL) {
        return hash;
    }
    hash = hash_mix(
        hash, (uint64_t)op->row->id << 32 | (uint64_t)op->count << 16 | (uint64_t)op->cursor);
    hash = hash_mix(hash, (uint64_t)op->recheck.awaited << 1 | op->recheck.awaits_status);
    return hash_mix(
        hash, (uint64_t)op->step.kind | (uint64_t)op->step.status << 4 | (uint64_t)op->node << 8 |
                  (uint64_t)op->step.action << 16 | (uint64_t)op->step.attempt << 32);
}

static uint64_t hash_beliefs(uint64_t hash, const enum group_belief belief[GROUP_NODES_MAX])
{
    uint64_t all = 0;

    for (int i = 0; i < GROUP_NODES_MAX; i++) {
        all = all << 2 | belief[i];
    }
    return hash_mix(hash, all);
}

static uint64_t hash_group(uint64_t hash, const struct group *g, int64_t now_ms)
{
    hash = hash_mix(hash, (uint64_t)g->phase << 8 | (uint64_t)(g->owner + 1));
    hash = hash_mix(
        hash, (uint64_t)g->fence_fails << 10 | (uint64_t)g->wanted << 8 | (uint64_t)g->blocked);
    hash = hash_mix(hash, (uint64_t)g->blocked_node + 1);
    hash = hash_mix(hash, (uint64_t)(g->seq - g->recorded_seq));
    hash = hash_mix(hash, (uint64_t)(g->forced + 1) << 32 | g->forced_failed);
    hash = hash_mix(hash, (uint64_t)g->local_data << 32 | g->forced_unprobed);
    hash = hash_time_left(hash, now_ms, g->recovery_ms);
    hash = hash_mix(
        hash,
        (uint64_t)g->intent.kind << 16 | (uint64_t)g->intent.target << 1 | g->intent.by_operator);
    hash = hash_time_left(hash, now_ms, g->failback_after_ms);
    hash = hash_time_left(hash, now_ms, g->planned.after_ms);
    hash = hash_time_left(hash, now_ms, g->brake.next_ms);
    hash = hash_mix(hash, (uint64_t)g->brake.restarts << 32 | g->brake.tried);
    if (g->phase == GROUP_SETTLING) {
        hash = hash_elapsed_time(hash, now_ms, g->born_ms);
    }
    for (int i = 0; i < g->n_moves; i++) {
        hash = hash_time_left(hash, now_ms, g->move_ms[i] + GROUP_DAY_MS);
    }
    for (int i = 0; i < g->n_nodes; i++) {
        hash = hash_node(hash, g, i, now_ms);
    }
    return hash_operation(hash, &g->operation);
}

/* Hashes the state that a restarted daemon would read from its journal. */
static uint64_t hash_journal(uint64_t hash, const struct group_memory *memory)
{
    hash = hash_mix(hash, (uint64_t)(memory->owner + 1) << 8 | memory->wanted);
    hash = hash_beliefs(hash, memory->belief);
    for (int i = 0; i < GROUP_NODES_MAX; i++) {
        hash = hash_mix(
            hash, (uint64_t)memory->tries.has_had[i] << 1 | (memory->work_wall_ms[i] != 0));
    }
    return hash_mix(
        hash, (uint64_t)memory->open.kind << 16 | (uint64_t)(memory->open.target + 1) << 8 |
                  memory->open.by_operator);
}

static uint64_t hash_daemon(uint64_t hash, const struct run *run, int index)
{
    const struct run_instance *instance = &run->instance[index];
    int64_t now_ms = world_now_ms(sim_daemon_world(run->sim, instance->place));
    struct lease_names names = {sim_canonical_lease, sim_canonical_revision, run->sim};

    hash = hash_mix(hash, (uint64_t)(instance->controller != NULL) << 1 | instance->home_down);
    hash = hash_journal(hash, &instance->memory);
    if (run->site.edits > 0) { /* the journal's resource lists differ only after a config edit */
        hash =
            hash_mix(hash, (uint64_t)instance->site.edits << 16 | (uint64_t)instance->site.renames);
        hash = hash_mix(
            hash,
            instance->memory.start_record != NULL ? strlen(instance->memory.start_record) : 0);
    }
    hash = instance->pool != NULL ? pool_hash(instance->pool, &names, hash) : hash;
    if (instance->controller != NULL) {
        const struct group *g = controller_group(instance->controller);

        hash = hash_group(hash, g, now_ms);
    }
    return hash;
}

uint64_t run_hash_state(const struct run *run)
{
    uint64_t hash = sim_hash_state(run->sim);

    for (int i = 0; i < run->n_instances; i++) {
        hash = hash_daemon(hash, run, i);
    }
    hash = hash_mix(hash, (uint64_t)run->next_at);
    hash = hash_mix(hash, (uint64_t)run->site.edits << 16 | (uint64_t)run->site.renames);
    hash = run->second.run != NULL ? hash_mix(hash, run_hash_state(run->second.run)) : hash;
    for (int i = 0; i < run->n_pending; i++) {
        hash = hash_mix(hash, (uint64_t)run->pending[i].event);
        hash = hash_time_left(hash, run->sim->now_ms, run->pending[i].at_ms);
    }
    return hash;
}
