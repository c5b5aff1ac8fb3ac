/* Limits how often Baton interrupts a service that runs and listens. Such a service may have
 * clients, and its fault may be their number, which no restart and no move cures.
 *
 * A fault that returns within the window of the policy's restart is the same fault, on whichever
 * node. It gets that restart's attempts, and one try on each standby. Each further try waits for a
 * pause, which doubles up to the length of the window. The journal has the tries, so a new
 * controller goes on with them. */
#include "engine/group/knowledge/internal.h"
#include "engine/group/memory.h"

#define PROBE_BITS     61 /* of the journal's set of probes; a prime */

#define FIRST_PAUSE_MS 90000
#define WINDOW_MS      600000 /* of a policy without a restart */

bool brake_is_restart(const struct group *g, int remediation)
{
    const struct group_remediation_rules *rules = &g->rules.remediation[remediation];

    return rules->restarts || (rules->requirement && !rules->on_any);
}

static int64_t find_window_ms(const struct group *g)
{
    int64_t window_ms = 0;

    for (int i = 0; i < g->rules.n_remediations; i++) {
        if (brake_is_restart(g, i) && g->rules.remediation[i].within_ms > window_ms) {
            window_ms = g->rules.remediation[i].within_ms;
        }
    }
    return window_ms > 0 ? window_ms : WINDOW_MS;
}

/* Returns true if clients could connect to each resource of the owner, as far as Baton knows. */
static bool runs_and_listens(const struct group *g)
{
    const struct group_node *n = &g->node[g->owner];

    if (group_is_silent(g, g->owner) || n->status.running != GROUP_YES) {
        return false;
    }
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        const struct group_resource *r = &n->status.resource[i];

        if (!condition_is_in_place(g, r) && !r->history.outlasted_start &&
            !g->rules.resource[i].optional) {
            return false;
        }
    }
    for (uint32_t left = group_failed_probes(g, g->owner); left != 0; left &= left - 1) {
        int i = __builtin_ctz(left);
        const struct group_probe_rules *rules = &g->rules.probe[i];
        bool lacks_requirement = rules->needed && !rules->own;
        bool is_closed = n->health.probe[i].reply == GROUP_REPLY_CLOSED;

        if (lacks_requirement || (rules->own && is_closed)) {
            return false;
        }
    }
    return serving_find_server_fault(g, g->owner) < 0;
}

static bool has_fault(const struct group *g)
{
    return g->owner != GROUP_NOBODY && g->node[g->owner].health.ok == GROUP_NO &&
           runs_and_listens(g);
}

/* Returns true if the owner's fault is the one that has had tries. */
static bool is_same_fault(const struct group *g)
{
    uint32_t failed = group_failed_probes(g, g->owner);

    return g->brake.tried != 0 && (failed == 0 || (failed & g->brake.probes) != 0);
}

void brake_release(struct group *g, struct group_effects *fx)
{
    if (g->brake.tried != 0 && !g->shadow) {
        effects_add_note(
            g, fx, GROUP_NOBODY, GROUP_NOTE_TRIES_END, "earlier tries no longer count");
    }
    g->brake = (struct group_brake){0};
}

void brake_update(struct group *g, struct group_effects *fx)
{
    if (g->brake.tried == 0) {
        return;
    }
    if (g->owner != GROUP_NOBODY) {
        g->brake.tried |= 1u << g->owner;
    }
    if (g->now_ms - g->brake.seen_ms >= find_window_ms(g)) {
        brake_release(g, fx);
    } else if (has_fault(g) && is_same_fault(g)) {
        g->brake.seen_ms = g->now_ms;
    }
}

static bool is_move_free(const struct group *g, int target)
{
    return (g->brake.tried >> target & 1) == 0;
}

static bool is_restart_free(const struct group *g, int remediation)
{
    return g->brake.restarts < g->rules.remediation[remediation].attempts_max;
}

static bool is_pausing(const struct group *g)
{
    return g->now_ms < g->brake.next_ms && has_fault(g) && is_same_fault(g);
}

bool brake_holds_move(const struct group *g, int target)
{
    return is_pausing(g) && !is_move_free(g, target);
}

bool brake_holds_restart(const struct group *g, int remediation)
{
    return brake_is_restart(g, remediation) && is_pausing(g) && !is_restart_free(g, remediation);
}

/* The probes of an earlier fault stay in the set, so that two faults can't take turns. */
static void begin_try(struct group *g, struct group_effects *fx)
{
    uint32_t probes = g->brake.probes | group_failed_probes(g, g->owner);

    if (!is_same_fault(g)) {
        brake_release(g, fx);
    }
    g->brake.probes = probes;
    g->brake.tried |= 1u << g->owner;
    g->brake.seen_ms = g->now_ms;
}

static int64_t find_pause_ms(const struct group *g)
{
    return group_backoff_ms(FIRST_PAUSE_MS, 2, g->brake.pauses + 1, find_window_ms(g));
}

/* Returns the probe's bit in the journal. An index would not survive an edit. Two probes that share
 * a bit show the same fault to the next controller. */
static int64_t hash_probe(const struct group *g, int probe)
{
    return INT64_C(1) << text_hash(TEXT_HASH, g->rules.probe[probe].name) % PROBE_BITS;
}

static void begin_pause(struct group *g, struct group_effects *fx, const char *note, bool was_free)
{
    g->brake.pauses += !was_free;
    g->brake.next_ms = g->now_ms + find_pause_ms(g);
    if (g->shadow) {
        return;
    }

    struct group_record *record =
        effects_add_note(g, fx, g->owner, note, "Baton interrupts a service that runs and listens");

    for (uint32_t left = g->brake.probes; left != 0; left &= left - 1) {
        record->value[0] |= hash_probe(g, __builtin_ctz(left));
    }
    record->value[1] = g->brake.pauses;
}

void brake_count_move(struct group *g, struct group_effects *fx, int target)
{
    if (has_fault(g)) {
        begin_try(g, fx);
        begin_pause(g, fx, GROUP_NOTE_TRY_MOVE, is_move_free(g, target));
    }
}

void brake_count_repair(struct group *g, struct group_effects *fx, int node, int remediation)
{
    if (node == g->owner && brake_is_restart(g, remediation) && has_fault(g)) {
        begin_try(g, fx);
        begin_pause(g, fx, GROUP_NOTE_TRY_RESTART, is_restart_free(g, remediation));
        g->brake.restarts++;
    }
}

void brake_restore(struct group *g, const struct group_setup *setup)
{
    const struct group_tries *tries = &setup->memory.tries;

    if (tries->wall_ms == 0 || g->shadow) {
        return;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        g->brake.tried |= (unsigned)tries->has_had[i] << i;
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        g->brake.probes |= (uint32_t)((tries->probes & hash_probe(g, i)) != 0) << i;
    }
    g->brake.restarts = tries->restarts;
    g->brake.pauses = tries->pauses;
    g->brake.seen_ms = to_monotonic_ms(setup, tries->wall_ms);
    g->brake.next_ms = g->brake.seen_ms + find_pause_ms(g);
}

void brake_remap_probes(struct group *g, const struct group_rules *rules)
{
    g->brake.probes = node_remap_probe_set(g, rules, g->brake.probes);
}
