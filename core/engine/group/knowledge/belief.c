/* Tracks the state of each resource on each node, and whether the node is proven to run nothing
 * ("clear"). No other file writes these fields. A status counts as of the time it was requested,
 * and a missing response proves nothing. */
#include "base/memory.h"
#include "internal.h"

#include <assert.h>
#include <string.h>

#define CRASH_LOOP_MS   120000
#define LOOP_CURE_MS    5000 /* a run that is this much longer than the whole loop ends it */
#define NOTE_SILENCE_MS 5000

#define BIT(belief)     (1u << (unsigned)(belief))
#define ANY             (~0u)

static const struct {
    unsigned from;
    enum group_belief to;
    const char *why;
} rules[] = {
    /* clang-format off */
    [EVIDENCE_START]       = { ANY,                  GROUP_MAY_RUN,   "the service may be running: Baton sends a start or a remediation" },
    [EVIDENCE_SEEN]        = { ANY,                  GROUP_MAY_RUN,   "the service may be running: a status check shows a resource or a listener" },
    [EVIDENCE_NOT_SEEN]    = { ~BIT(GROUP_MAY_RUN),  GROUP_CLEAR,     "confirmed stopped: nothing was started or seen, and all resources are stopped" },
    [EVIDENCE_REBOOTED]    = { ANY,                  GROUP_CLEAR,     "confirmed stopped: nothing was started or seen since the node rebooted" },
    [EVIDENCE_STOPPED]     = { ANY,                  GROUP_CLEAR,     "confirmed stopped: Baton has stopped all resources" },
    [EVIDENCE_FENCED]      = { ANY,                  GROUP_CLEAR,     "confirmed stopped: by a fence or by an operator" },
    [EVIDENCE_SHUT_DOWN]   = { ANY,                  GROUP_CLEAR,     "confirmed stopped: the node has noted its clean shutdown on the share" },
    [EVIDENCE_PAUSE_ENDED] = { BIT(GROUP_CLEAR),     GROUP_UNCHECKED, "the service may be running: the group was under manual control" },
    [EVIDENCE_NOT_MOVED]   = { BIT(GROUP_UNCHECKED), GROUP_CLEAR,     "confirmed stopped: the service has not moved here from the active node" },
    /* clang-format on */
};

static uint32_t count_exclusive_resources(const struct group_rules *list)
{
    uint32_t count = 0;

    for (int i = 0; i < list->n_resources; i++) {
        count += list->resource[i].exclusive;
    }
    return count;
}

/* Withdraws the proof that the node is stopped, and returns true, if `list` has more exclusive
 * resources than were proven stopped: one added since then may be running. */
static bool withdraw_stop_proof(struct group_node *n, const struct group_rules *list)
{
    if (n->status.belief == GROUP_MAY_RUN || n->status.belief_scope == 0 ||
        n->status.belief_scope >= count_exclusive_resources(list)) {
        return false;
    }
    n->status.belief = GROUP_NO_RECORD;
    return true;
}

void belief_restore(struct group *g, const struct group_memory *memory)
{
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].status.resource =
            memory_calloc((size_t)group_count_judged(&g->rules), sizeof(struct group_resource));
        g->node[i].status.belief = memory->belief[i];
        g->node[i].status.belief_scope = memory->belief_scope[i];
        withdraw_stop_proof(&g->node[i], &g->rules);
    }
}

/* Updates whether the node may run the service. A start has no boot ID: a reboot may precede it. */
void belief_apply(struct group *g, struct group_effects *fx, int node, enum evidence evidence)
{
    struct group_node *n = &g->node[node];
    struct group_record *record;
    uint32_t scope;

    if ((rules[evidence].from & BIT(n->status.belief)) == 0) {
        return;
    }
    if (evidence == EVIDENCE_SEEN) {
        scope = n->status.boot;
    } else if (evidence == EVIDENCE_START || evidence == EVIDENCE_FENCED) {
        scope = 0;
    } else {
        scope = count_exclusive_resources(&g->rules);
    }
    if (n->status.belief == rules[evidence].to && n->status.belief_scope == scope) {
        return;
    }
    n->status.belief = rules[evidence].to;
    n->status.belief_scope = scope;
    record = effects_add_record(g, fx, GROUP_REC_BELIEF, rules[evidence].why);
    record->node = node;
    record->value[0] = n->status.belief;
    record->value[1] = scope;
    if (group_node_is_clear(n)) {
        n->status.listener[0] = '\0';
        n->status.unseen_resource[0] = '\0';
        n->status.only_listened = false;
        failures_reset_stops(g, node);
        n->status.failing_ms = 0;
        failures_mark_reported(g, node, false);
    }
}

int group_find_resource(const struct group *g, int node, enum group_resource_state state)
{
    for (int i = 0; i < group_count_essential(&g->rules); i++) {
        if (group_summarize_resource(g, node, i) == state) {
            return i;
        }
    }
    return -1;
}

static bool has_outlasted_loop(const struct group *g, const struct group_resource *r)
{
    int64_t first_ms = r->restart_ms[0], last_ms = r->restart_ms[GROUP_CRASH_LOOP - 1];

    return first_ms != 0 && r->status.state == GROUP_RESOURCE_RUNNING &&
           g->now_ms - last_ms >= last_ms - first_ms + LOOP_CURE_MS;
}

bool belief_is_crash_loop(const struct group *g, int node, int resource)
{
    const struct group_resource *r = &g->node[node].status.resource[resource];
    int64_t first_ms = r->restart_ms[0];

    return first_ms != 0 && g->now_ms - first_ms < CRASH_LOOP_MS && !has_outlasted_loop(g, r);
}

static void store_report(
    struct group *g, int node, int resource, const struct group_resource_status *report)
{
    struct group_node_status *status = &g->node[node].status;
    struct group_resource *r = &status->resource[resource];

    /* An upgrade has one deadline for the stop and the time after it. */
    if (r->status.state != report->state && r->condition.reported != CONDITION_ROW_UPGRADE) {
        r->condition.since_ms = g->now_ms;
    }
    if (r->status.state != report->state || r->status.unready != report->unready ||
        strcmp(r->status.detail, report->detail) != 0) {
        status->version++;
    }
    r->status = *report;
}

static void count_restarts(struct group *g, int node, int i, int restarts)
{
    struct group_resource *r = &g->node[node].status.resource[i];
    bool looped = belief_is_crash_loop(g, node, i);
    bool counts = r->status.state != GROUP_RESOURCE_UNKNOWN && !r->status.added;

    /* Otherwise one more crash would make a slow loop of it, which takes a minute to end. */
    if (has_outlasted_loop(g, r)) {
        memset(r->restart_ms, 0, sizeof r->restart_ms);
    }
    for (int k = 0; counts && k < restarts - r->status.restarts && k < GROUP_CRASH_LOOP; k++) {
        memmove(r->restart_ms, r->restart_ms + 1, sizeof r->restart_ms - sizeof r->restart_ms[0]);
        r->restart_ms[GROUP_CRASH_LOOP - 1] = g->now_ms;
    }
    if (i < group_count_essential(&g->rules) && !looped && belief_is_crash_loop(g, node, i)) {
        failures_exhaust_restarts(g, node);
        standing_suspect(g, node, GROUP_CRASH_LOOP_TEXT);
    }
}

static bool are_all_in_place(const struct group *g, const struct group_node *n, int count)
{
    for (int i = 0; i < count; i++) {
        if (!condition_is_in_place(g, &n->status.resource[i])) {
            return false;
        }
    }
    return true;
}

/* Gives the policy its time to react when a wait ends in a failure. What an upgrade or a restart
 * of dockerd has left stopped is no failure, and is started without a remediation. */
static void handle_wait_end(
    struct group *g, int node, const struct group_resource *r, enum condition_row_id awaited)
{
    struct group_node_status *status = &g->node[node].status;
    bool was_stopped = awaited == CONDITION_ROW_UPGRADE || r->history.was_stopped;
    bool is_left_stopped = was_stopped && r->status.stopped_by_job;

    if (is_left_stopped || status->shutting_down) {
        status->failing_ms = 0;
    } else if (status->failing_ms != 0 && r->condition.reported != awaited) {
        status->failing_ms = g->now_ms;
    }
}

bool belief_update_conditions(struct group *g, int node)
{
    struct group_node_status *status = &g->node[node].status;
    int essential = group_count_essential(&g->rules);
    bool has_changed = false;

    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        const struct group_resource *r = &status->resource[i];
        enum condition_row_id row = r->condition.reported;
        bool was_returning = i < essential && condition_is_returning(r);

        condition_update_history(g, node, i);
        has_changed |= condition_judge(g, node, i);
        if (was_returning && !condition_is_returning(r)) {
            handle_wait_end(g, node, r, row);
        }
    }
    if (status->seen_ms != 0 && status->whole != are_all_in_place(g, &g->node[node], essential)) {
        status->whole = !status->whole;
        status->run = 0;
        status->since_ms = g->now_ms;
        status->failing_ms = 0;
    }
    status->version += has_changed;
    return has_changed;
}

void belief_mark_proven(struct group *g, int probe)
{
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].status.unproven_probes &= ~(UINT32_C(1) << probe);
    }
}

static enum group_answer is_any_resource_running(const struct group *g, const struct group_node *n)
{
    enum group_answer runs = GROUP_NO;

    for (int i = 0; i < g->rules.n_resources; i++) {
        enum group_resource_state state = n->status.resource[i].status.state;

        if (g->rules.resource[i].exclusive && state != GROUP_RESOURCE_STOPPED) {
            if (state != GROUP_RESOURCE_UNKNOWN) {
                return GROUP_YES;
            }
            runs = GROUP_UNSURE;
        }
    }
    return runs;
}

static void set_running(struct group *g, int node, enum group_answer running, const char *why)
{
    struct group_node *n = &g->node[node];

    if (n->status.seen_ms == 0 || n->status.running != running) {
        n->status.run = 0;
        n->status.since_ms = g->now_ms;
    }
    n->status.running = running;
    n->status.seen_ms = g->now_ms;
    belief_update_conditions(g, node);
    n->status.run++;
    SET_TEXT(n->status.why, why);
}

void belief_set_resource_state(
    struct group *g, int node, int resource, enum group_resource_state state, const char *detail)
{
    struct group_node *n = &g->node[node];
    struct group_resource *r = &n->status.resource[resource];
    struct group_resource_status report = {
        .state = state,
        /* Only the next status shows whether a stop has also ended an instance outside the unit. */
        .outside = r->status.outside && state == GROUP_RESOURCE_STOPPED,
        .restarts = r->status.restarts,
        .start_timeout_ms = r->status.start_timeout_ms,
        .stop_timeout_ms = r->status.stop_timeout_ms,
    };

    SET_TEXT(report.detail, detail);
    condition_track_step(g, node, resource, state);
    store_report(g, node, resource, &report);
    if (state == GROUP_RESOURCE_STOPPED) {
        memset(r->restart_ms, 0, sizeof r->restart_ms);
    }
    n->status.evidence_ms = g->now_ms;
    n->status.is_current = true;
    set_running(g, node, is_any_resource_running(g, n), detail);
}

/* Returns the index of the resource in `list` that has the same name and kind, or -1. */
static int find_namesake(
    const struct group_rules *list, const struct group_resource_rules *resource)
{
    for (int i = 0; i < group_count_judged(list); i++) {
        if (strcmp(list->resource[i].name, resource->name) == 0 &&
            strcmp(list->resource[i].kind, resource->kind) == 0) {
            return i;
        }
    }
    return -1;
}

/* Returns true if the new resource `to` takes the place of the removed resource `from`. The next
 * report is then about the latter, so a wait for it must go on. */
static bool is_renamed(const struct group *g, int from, const struct group_rules *new_rules, int to)
{
    return from < g->rules.n_resources && to < new_rules->n_resources &&
           g->rules.resource[from].address == new_rules->resource[to].address &&
           find_namesake(new_rules, &g->rules.resource[from]) < 0;
}

void belief_remap_resources(struct group *g, int node, const struct group_rules *new_rules)
{
    struct group_node *n = &g->node[node];
    struct group_resource *list =
        memory_calloc((size_t)group_count_judged(new_rules), sizeof *list);

    for (int to = 0, next = 0; to < group_count_judged(new_rules); to++) {
        int from = find_namesake(&g->rules, &new_rules->resource[to]);

        if (from >= 0) {
            list[to] = n->status.resource[from];
            next = from + 1;
        } else if (is_renamed(g, next, new_rules, to)) {
            if (condition_is_returning(&n->status.resource[next])) {
                list[to] = n->status.resource[next];
            }
            next++;
        }
    }
    if (withdraw_stop_proof(n, new_rules)) {
        belief_invalidate_status(g, node, "no status since a resource was added");
    } else if (
        new_rules->n_resources < g->rules.n_resources && n->status.running == GROUP_YES &&
        !n->status.whole) {
        /* The resource that was down may have been removed. */
        belief_invalidate_status(g, node, "no answer yet");
    }
    memory_free(n->status.resource);
    n->status.resource = list;
    n->status.whole = are_all_in_place(g, n, group_count_essential(new_rules));
    n->status.unproven_probes = ~node_remap_probe_set(g, new_rules, ~n->status.unproven_probes);
}

void belief_set_failing(struct group *g, int node, bool failing)
{
    g->node[node].status.failing_ms = failing ? g->now_ms : 0;
}

void belief_invalidate_shutdown(struct group *g, int node)
{
    g->node[node].status.shutdown_evidence_ms = g->now_ms;
}

void belief_invalidate_status(struct group *g, int node, const char *why)
{
    g->node[node].status.evidence_ms = g->node[node].status.shutdown_evidence_ms = g->now_ms;
    g->node[node].status.is_current = false;
    set_running(g, node, GROUP_UNSURE, why);
}

void belief_invalidate_node(struct group *g, struct group_effects *fx, int node)
{
    if (g->node[node].maintenance.why[0] == '\0') { /* Nobody moves a service into maintenance. */
        belief_apply(g, fx, node, EVIDENCE_PAUSE_ENDED);
    }
    belief_invalidate_status(g, node, "no answer yet");
    g->node[node].status.met = false;
    g->node[node].status.failing_ms = 0;
}

/* Returns true if the operation in progress keeps the node's status from proving a stop. */
static bool awaits_operation(const struct group *g, int node)
{
    if (!progress_touches_node(g, node) || progress_has_operation(g, DECISION_FENCE)) {
        return false;
    }
    return !g->node[node].status.shutting_down || progress_step_starts(g);
}

void belief_check_stop_proof(struct group *g, struct group_effects *fx, int node)
{
    const struct group_node *n = &g->node[node];
    bool rebooted = n->status.belief == GROUP_MAY_RUN && n->status.belief_scope != 0 &&
                    n->status.boot != 0 && n->status.boot != n->status.belief_scope;
    bool is_stopped = n->status.running == GROUP_NO && n->status.listener[0] == '\0' &&
                      n->status.unseen_resource[0] == '\0';

    if (!is_stopped || fencing_token_is_unverified(g, node) || awaits_operation(g, node)) {
        return;
    }
    if (n->status.shutting_down) {
        belief_apply(g, fx, node, EVIDENCE_STOPPED);
    } else {
        belief_apply(g, fx, node, rebooted ? EVIDENCE_REBOOTED : EVIDENCE_NOT_SEEN);
    }
}

static uint32_t hash_boot(const char *boot)
{
    return boot[0] == '\0' ? 0 : (uint32_t)(text_hash(TEXT_HASH, boot) % UINT32_MAX) + 1;
}

bool group_is_last_boot(const struct group_node *node, const char *boot)
{
    uint32_t last = node->status.known_boot;

    if (last == 0 && node->status.belief == GROUP_MAY_RUN) { /* batond has restarted since. */
        last = node->status.belief_scope;
    }
    return last != 0 && last == hash_boot(boot);
}

void belief_apply_stop(
    struct group *g, struct group_effects *fx, int node, enum evidence evidence, const char *why)
{
    assert(evidence == EVIDENCE_FENCED || evidence == EVIDENCE_SHUT_DOWN);
    for (int i = 0; i < g->rules.n_resources; i++) {
        belief_set_resource_state(g, node, i, GROUP_RESOURCE_STOPPED, why);
    }
    belief_apply(g, fx, node, evidence);
    belief_invalidate_status(g, node, why);
    node_reset_probes(g, node);
}

static bool has_running_resource(const struct group *g, const struct group_node *n)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->rules.resource[i].exclusive &&
            n->status.resource[i].status.state == GROUP_RESOURCE_RUNNING) {
            return true;
        }
    }
    return false;
}

void belief_apply_shutdown(struct group *g, struct group_effects *fx, int node, const char *boot)
{
    const struct group_node *n = &g->node[node];
    int64_t heard_ms = n->contact.heard_ms > g->born_ms ? n->contact.heard_ms : g->born_ms;
    /* The note may be old, and the node may have booted since. Probes get time to show that. */
    bool is_gone = g->now_ms - heard_ms >= NOTE_SILENCE_MS && !group_is_node_reachable(g, node);
    bool has_missed_status = n->status.running == GROUP_UNSURE && n->status.seen_ms != 0;
    bool is_last_boot =
        n->status.belief == GROUP_MAY_RUN && n->status.belief_scope == hash_boot(boot);
    bool has_other_work =
        progress_touches_node(g, node) && !progress_has_operation(g, DECISION_FENCE);
    /* An address that was being added may have arrived after the node's own stop. */
    bool is_refuted = n->status.shutting_down && has_running_resource(g, n);

    if (g->wanted == GROUP_WANT_PAUSED || has_other_work || is_refuted) {
        return;
    }
    if (is_gone && has_missed_status && is_last_boot) {
        belief_apply_stop(g, fx, node, EVIDENCE_SHUT_DOWN, "shut down");
        node_update_health(g, node);
    }
}

/* The flag outlasts the listener, which may be gone only for a moment. */
static void update_only_listened(struct group *g, int node)
{
    struct group_node_status *status = &g->node[node].status;
    bool has_listener = status->listener[0] != '\0';
    bool has_resource = node == g->owner;

    for (int i = 0; i < g->rules.n_resources; i++) {
        const struct group_resource_status *one = &status->resource[i].status;

        if (one->outside) {
            has_listener = true;
        } else if (g->rules.resource[i].exclusive && one->state != GROUP_RESOURCE_STOPPED) {
            has_resource = true;
        }
    }
    status->only_listened = !has_resource && (has_listener || status->only_listened);
}

static bool has_crashed(const struct group *g, int node)
{
    int i = condition_find(g, node, CONDITION_FAILED);

    return i >= 0 && g->node[node].status.resource[i].condition.reported == CONDITION_ROW_CRASHED;
}

static bool is_owner_gone(const struct group *g)
{
    return g->owner != GROUP_NOBODY && !group_is_node_reachable(g, g->owner) &&
           !group_is_witnessed(g, g->owner);
}

static void apply_status_reply(
    struct group *g, int node, const struct group_status *status, const char *detail)
{
    struct group_node *n = &g->node[node];
    uint32_t boot = hash_boot(status->boot);
    bool has_booted = n->status.boot != 0 && boot != 0 && boot != n->status.boot;
    bool is_first = !n->status.met;
    bool was_up = n->status.met && n->status.whole &&
                  group_find_resource(g, node, GROUP_RESOURCE_UNKNOWN) < 0;

    if (is_first || n->status.belief != GROUP_MAY_RUN) {
        n->status.may_be_rescued = n->status.running == GROUP_UNSURE || is_owner_gone(g);
    }
    if (has_booted) {
        fencing_token_invalidate(g, node);
    }
    if (boot != 0) {
        SET_TEXT(n->status.boot_id, status->boot);
    }
    n->status.boot = boot;
    n->status.known_boot = boot != 0 ? boot : n->status.known_boot;
    n->status.shutting_down = status->stopped_at_shutdown;
    n->status.has_share = status->has_share;
    n->status.has_other_data = status->has_other_data;
    n->status.met = n->status.is_current = true;
    n->status.unproven_probes = status->unproven_probes;
    n->status.cached_ms = status->age_ms > 0 ? g->now_ms - status->age_ms : 0;
    SET_TEXT(n->status.listener, status->listener);
    SET_TEXT(n->status.unseen_resource, g->shadow ? "" : status->unseen_resource);
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        count_restarts(g, node, i, status->resource[i].restarts);
        condition_track_report(g, node, i, &status->resource[i], has_booted);
        store_report(g, node, i, &status->resource[i]);
    }
    set_running(g, node, is_any_resource_running(g, n), detail);
    update_only_listened(g, node);
    if (n->status.whole || was_up) {
        n->status.failing_ms = n->status.whole ? 0 : g->now_ms;
    } else if (is_first && node == g->owner && has_crashed(g, node)) {
        n->status.failing_ms =
            g->now_ms; /* A crash from before the start-up gets its repair too. */
    }
}

/* Counts the report against suspect resources, and makes a failure the summary of the status. */
static void count_report(struct group *g, struct group_effects *fx, int node)
{
    struct group_node_status *status = &g->node[node].status;
    bool wants_report = false;
    uint32_t probes = 0;
    int failed;

    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        wants_report |= condition_count_report(g, node, i);
        probes |= condition_list_due_probes(g, node, i);
    }
    if (probes != 0) {
        effects_add_probes(fx, node, probes);
    }
    if (wants_report) {
        effects_add_status_check(fx, node);
    }
    belief_update_conditions(g, node);
    failed = condition_find(g, node, CONDITION_FAILED);
    if (failed >= 0 && status->running == GROUP_YES) {
        condition_format_reason(g, node, failed, status->why, sizeof status->why);
    }
}

static bool proves_shutdown(const struct group *g, const struct group_status *status)
{
    if (status == NULL || !status->stopped_at_shutdown || status->listener[0] != '\0') {
        return false;
    }
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->rules.resource[i].exclusive && status->resource[i].state != GROUP_RESOURCE_STOPPED) {
            return false;
        }
    }
    return true;
}

/* Returns true if something happened on the node after the request that may contradict `status`. */
static bool is_status_stale(
    const struct group *g, const struct group_node *n, const struct group_status *status,
    int64_t requested_ms, bool is_starting)
{
    bool is_recent = requested_ms >= n->status.evidence_ms;

    if (status == NULL && requested_ms < n->contact.returned_ms) {
        return true;
    }
    if (!proves_shutdown(g, status)) {
        return !is_recent;
    }
    /* During a start, the report of a shutdown can't clear the node, and only ends that start. So
     * it is safe to accept one that overlaps a failed attempt. */
    return requested_ms < n->status.shutdown_evidence_ms && !(is_starting && is_recent);
}

/* A "stopped" long after the deadline counts as unknown: it predates a suspend of this machine. */
void belief_apply_status(
    struct group *g, struct group_effects *fx, int node, const struct group_status *status,
    int64_t requested_ms, const char *detail)
{
    struct group_node *n = &g->node[node];
    bool is_starting = progress_touches_node(g, node) && progress_step_starts(g);

    if (is_status_stale(g, n, status, requested_ms, is_starting)) {
        return;
    }
    if (status == NULL) {
        if ((g->sightings >> node & 1) != 0) { /* The check saw a resource before it failed. */
            belief_apply(g, fx, node, EVIDENCE_SEEN);
        }
        n->status.is_current = false;
        set_running(g, node, GROUP_UNSURE, detail);
        silence_miss_status(g, node, requested_ms);
        silence_update(g, fx, node);
        node_update_health(g, node);
        return;
    }
    if (requested_ms > n->status.shutdown_evidence_ms) {
        n->status.shutdown_evidence_ms = requested_ms;
    }
    if (requested_ms > n->status.evidence_ms) {
        n->status.evidence_ms = requested_ms;
    }
    silence_handle_status(g, fx, node);
    apply_status_reply(g, node, status, detail);
    count_report(g, fx, node);
    if (n->status.running == GROUP_YES || n->status.listener[0] != '\0') {
        belief_apply(g, fx, node, is_starting ? EVIDENCE_START : EVIDENCE_SEEN);
    } else if (n->identity.stranger) {
        set_running(g, node, GROUP_UNSURE, fencing_token_missing_text);
    } else if (g->now_ms - requested_ms > g->rules.status_deadline_ms + GROUP_LATE_MS) {
        set_running(g, node, GROUP_UNSURE, "the response to the status check came too late");
    }
    belief_check_stop_proof(g, fx, node);
    for (int i = 0; node == g->owner && serving_runs_all(g, node) && i < g->n_nodes; i++) {
        belief_apply(g, fx, i, EVIDENCE_NOT_MOVED);
    }
    silence_record_answer(g, node, requested_ms);
    silence_update(g, fx, node);
    node_handle_response(g, node);
    standing_handle_response(g, fx, node, requested_ms);
    recheck_handle_response(g, node, requested_ms);
    node_update_health(g, node);
}
