/* Tracks the probe results, the health and the state transitions of one node. */
#include "base/memory.h"
#include "internal.h"

#include <math.h>
#include <string.h>

void node_init(struct group *g, int node)
{
    struct group_node *n = &g->node[node];

    n->fsm.since_ms = n->health.since_ms = g->now_ms;
    SET_TEXT(n->health.why, "health not evaluated yet");
    SET_TEXT(n->health.verdict_why, n->health.why);
    n->health.probe = memory_calloc((size_t)g->rules.n_probes + 1, sizeof n->health.probe[0]);
}

uint32_t node_remap_probe_set(
    const struct group *g, const struct group_rules *rules, uint32_t probes)
{
    uint32_t remapped = 0;

    for (int to = 0; to < rules->n_probes; to++) {
        for (int from = 0; from < g->rules.n_probes; from++) {
            if (strcmp(rules->probe[to].name, g->rules.probe[from].name) == 0) {
                remapped |= (probes >> from & 1) << to;
            }
        }
    }
    return remapped;
}

void node_forget_mistaken_probes(struct group *g)
{
    for (int probe = 0; probe < g->rules.n_probes; probe++) {
        bool has_passed = group_has_probe_passed(g, probe);

        for (struct group_node *n = g->node; n < g->node + g->n_nodes; n++) {
            bool is_unproven = !has_passed || (n->status.unproven_probes >> probe & 1) != 0;

            if (is_unproven && n->health.probe[probe].last == GROUP_FAIL &&
                g->rules.probe[probe].role == GROUP_ROLE_NONE) {
                n->health.probe[probe] = (struct group_health){0};
            }
        }
    }
}

bool group_has_probe_passed(const struct group *group, int probe)
{
    bool has_passed = false;

    for (int i = 0; i < group->n_nodes; i++) {
        has_passed |= group->node[i].health.probe[probe].passed_ms != 0;
    }
    return has_passed;
}

void node_remap_probes(struct group *g, int node, const struct group_rules *rules)
{
    struct group_health *results = memory_calloc((size_t)rules->n_probes + 1, sizeof *results);

    for (int to = 0; to < rules->n_probes; to++) {
        for (int from = 0; from < g->rules.n_probes; from++) {
            if (strcmp(rules->probe[to].name, g->rules.probe[from].name) == 0) {
                results[to] = g->node[node].health.probe[from];
            }
        }
    }
    memory_free(g->node[node].health.probe);
    g->node[node].health.probe = results;
}

void node_mark_inactive_probes(struct group *g)
{
    for (int node = 0; node < g->n_nodes; node++) {
        for (int probe = 0; probe < g->rules.n_probes; probe++) {
            g->node[node].health.probe[probe].resting = group_is_probe_inactive(g, node, probe);
        }
    }
}

/* Returns true if the owner, which is another node than `node`, gives a reason for a failover. */
static bool needs_successor(const struct group *g, int node)
{
    const struct group_node *owner = &g->node[g->owner];
    bool is_healthy = owner->fsm.state == FSM_ACTIVE && owner->health.ok != GROUP_NO;
    bool is_seen = serving_is_seen(g, g->owner) && owner->status.listener[0] == '\0';

    return !is_healthy || !is_seen || !serving_runs_all(g, g->owner) ||
           group_alert_requests_move(g, node, FSM_PROMOTE);
}

unsigned node_conditions(const struct group *g, int node, const struct group_intent *intent)
{
    const struct group_node *n = &g->node[node];
    bool has_other_owner = g->owner != GROUP_NOBODY && g->owner != node;
    bool was_unrepaired = n->fsm.state == FSM_UNKNOWN && group_awaits_cure(g, node);
    unsigned facts = 0;

    facts |= g->owner == node ? FSM_OWNS_GROUP : 0;
    facts |= g->intent.kind == GROUP_MOVE_NONE || g->intent.target == node ? FSM_IDLE : 0;
    facts |= !has_other_owner || needs_successor(g, node) ? FSM_OWNER_GONE : 0;
    facts |= has_other_owner && n->priority < g->node[g->owner].priority ? FSM_PREFERRED : 0;
    facts |=
        has_other_owner && g->node[g->owner].status.running != GROUP_UNSURE ? FSM_REACHABLE : 0;
    facts |= group_node_is_clear(n) ? FSM_CLEAR : 0;
    facts |= serving_runs_all(g, node) && !was_unrepaired ? FSM_VERIFIED : 0;
    facts |= intent->by_operator || intent->kind == GROUP_MOVE_MANUAL ? FSM_FORCED : 0;
    facts |= intent->kind == GROUP_MOVE_FAILBACK ? FSM_PLANNED_BACK : 0;
    facts |= group_move_is_planned(intent->kind) ? FSM_PLANNED : 0;
    return facts;
}

/* Applies `event` to the node's state machine. An event that has no row, and is not listed as
 * ignored, breaks an invariant. */
void node_apply_transition(
    struct group *g, struct group_effects *fx, int node, enum fsm_event event, const char *why)
{
    struct group_node *n = &g->node[node];
    enum fsm_state from = n->fsm.state;
    const struct fsm_row *row = NULL;
    struct group_record *record;
    struct baton_error error;

    if (fsm_is_ignored(from, event)) {
        return;
    }
    if (fsm_find_transition(from, event, node_conditions(g, node, &g->intent), &row, &error) !=
        BATON_OK) {
        SET_TEXT(g->illegal_event, error.text);
        return;
    }
    n->fsm.state = row->to;
    n->fsm.since_ms = g->now_ms;
    SET_TEXT(n->fsm.why, why);
    record = effects_add_record(g, fx, GROUP_REC_TRANSITION, why);
    record->node = node;
    record->from = (int)from;
    record->to = (int)row->to;
    record->row = row->id;
    record->value[0] = event == FSM_UNHEALTHY && !group_is_node_reachable(g, node);
    SET_TEXT(record->name, fsm_event_name(event));
}

void node_date_state(struct group *g, int node)
{
    g->node[node].fsm.since_ms = g->now_ms;
}

void node_date_health(struct group *g, int node)
{
    struct group_node_health *health = &g->node[node].health;

    health->since_ms = g->now_ms;
    for (int i = 0; i < g->rules.n_probes; i++) {
        health->probe[i].since_ms = g->now_ms;
    }
}

bool group_is_probe_inactive(const struct group *group, int node, int probe)
{
    enum group_probe_on on = group->rules.probe[probe].on;

    return on != GROUP_ON_ALL && (group->owner == node) == (on == GROUP_ON_OTHERS);
}

uint32_t group_failed_probes(const struct group *group, int node)
{
    uint32_t failed = 0;

    for (int i = 0; i < group->rules.n_probes; i++) {
        const struct group_health *health = &group->node[node].health.probe[i];
        bool counts = !health->resting && !group->rules.probe[i].optional;

        failed |= (uint32_t)(health->status == GROUP_FAIL && counts) << i;
    }
    return failed;
}

int group_find_full_probe(const struct group *group, int node)
{
    for (int i = 0; i < group->rules.n_probes; i++) {
        if (group->node[node].health.probe[i].reply == GROUP_REPLY_CROWDED) {
            return i;
        }
    }
    return -1;
}

static void reset_probe(struct group *g, int node, int probe)
{
    struct group_health *health = &g->node[node].health.probe[probe];

    if (g->rules.probe[probe].on == GROUP_ON_ALL && group_probe_measures(&g->rules.probe[probe])) {
        *health = (struct group_health){.value = health->value, .measured_ms = health->measured_ms};
    } else {
        *health = (struct group_health){0};
    }
    health->since_ms = g->now_ms;
    health->resting = group_is_probe_inactive(g, node, probe);
}

static void reset_role_probes(struct group *g, int node)
{
    if (node == GROUP_NOBODY) {
        return;
    }
    failures_reset_role(g, node);
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].on != GROUP_ON_ALL) {
            reset_probe(g, node, i);
        }
    }
}

void node_handle_owner_change(struct group *g, struct group_effects *fx, int from, const char *why)
{
    reset_role_probes(g, from);
    reset_role_probes(g, g->owner);
    alert_track_owner(g);
    transition_set_guards(g, NULL);
    if (from != GROUP_NOBODY) {
        node_apply_transition(
            g, fx, from, group_node_is_clear(&g->node[from]) ? FSM_RELEASED : FSM_LOST, why);
        node_update_health(g, from);
    }
}

/* A probe counts only once it has passed, so the new owner's must not wait for their interval. */
static void run_seldom_probes(const struct group *g, struct group_effects *fx, int node)
{
    uint32_t probes = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];

        if (rules->custom && rules->seldom && rules->on == GROUP_ON_OWNER) {
            probes |= UINT32_C(1) << i;
        }
    }
    if (probes != 0) {
        effects_add_probes(fx, node, probes);
    }
}

void node_adopt(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    node_update_health(g, node);
    if (n->fsm.state == FSM_STANDBY) {
        node_apply_transition(g, fx, node, FSM_FORGOTTEN, why);
    }
    node_apply_transition(g, fx, node, FSM_ADOPTED, why);
    run_seldom_probes(g, fx, node);
    effects_add_notice(fx, GROUP_NOTICE_ADOPTED, node, "%s owns the group: %s", n->name, why);
}

/* An external alarm stays open until its all-clear, and is not repeated like a probe. */
static bool reset_failed_probe(struct group *g, int node, int probe)
{
    const struct group_health *health = &g->node[node].health.probe[probe];
    bool has_no_failure = health->status != GROUP_FAIL && health->last != GROUP_FAIL;

    if (has_no_failure || g->rules.probe[probe].role == GROUP_ROLE_ALERT) {
        return false;
    }
    reset_probe(g, node, probe);
    return true;
}

void node_reset_failed_probes(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        reset_failed_probe(g, node, i);
    }
}

/* Resets all probes of the node, except those that an external monitoring system reports. */
void node_reset_probes(struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].role != GROUP_ROLE_ALERT) {
            reset_probe(g, node, i);
        }
    }
}

void node_set_verdict(struct group *g, int node, enum group_answer verdict, const char *why)
{
    g->node[node].health.verdict = verdict;
    SET_TEXT(g->node[node].health.verdict_why, why);
    node_update_health(g, node);
}

/* Discards the node's probe results and health verdict, and requests a new status check. */
void node_reset_health(struct group *g, struct group_effects *fx, int node, const char *why)
{
    node_reset_probes(g, node);
    node_set_verdict(g, node, GROUP_UNSURE, why);
    effects_add_status_check(fx, node);
}

void node_restart_counts(struct group *g, int node, uint32_t probes)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        struct group_health *health = &g->node[node].health.probe[i];

        if ((probes >> i & 1) != 0 && health->status != GROUP_FAIL) {
            health->run = 0;
        }
    }
}

/* What has failed during a silence says nothing about the node once it responds again. Nor
 * does a pass of its storage, because it may have booted. */
void node_handle_return(struct group *g, struct group_effects *fx, int node)
{
    uint32_t storage = storage_list_probes(g, node);

    failures_mark_abandoned(g, node, false);
    node_reset_failed_probes(g, node);
    for (uint32_t left = storage; left != 0; left &= left - 1) {
        reset_probe(g, node, __builtin_ctz(left));
    }
    if (storage != 0) {
        effects_add_probes(fx, node, storage);
    }
    node_set_verdict(g, node, GROUP_UNSURE, "the node answers again");
    effects_add_status_check(fx, node);
}

void node_apply_probe(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    const struct group_probe_rules *rules = &g->rules.probe[ev->u.observed.probe];
    struct group_node *n = &g->node[ev->u.observed.node];
    struct group_health *h = &n->health.probe[ev->u.observed.probe];
    int64_t began_ms = g->now_ms - ev->u.observed.latency_us / 1000;
    bool predates_return = n->contact.returned_ms != 0 && began_ms < n->contact.returned_ms;
    enum group_outcome outcome;
    int needed;

    if (ev->u.observed.outcome != GROUP_OK && predates_return) {
        return;
    }
    outcome = silence_apply_probe(g, fx, ev);
    silence_update(g, fx, ev->u.observed.node);
    h->run = h->seen_ms > 0 && h->last == outcome ? h->run + 1 : 1;
    if (outcome == GROUP_FAIL && rules->response_timeout_ms > 0 && h->run < rules->fall &&
        ev->u.observed.latency_us >= rules->response_timeout_ms * 1000) {
        h->run = rules->fall;
    }
    if (outcome == GROUP_OK) {
        if (h->status == GROUP_FAIL &&
            (n->status.unproven_probes >> ev->u.observed.probe & 1) != 0) {
            h->status = GROUP_UNKNOWN; /* Its failures did not count, and must not begin to now. */
        }
        belief_mark_proven(g, ev->u.observed.probe);
    } else if (outcome == GROUP_FAIL && h->last != GROUP_FAIL) {
        condition_track_probe(g, fx, ev->u.observed.node, ev->u.observed.probe);
    }
    h->last = outcome;
    h->reply = ev->u.observed.reply;
    h->seen_ms = g->now_ms;
    h->latency_us = ev->u.observed.latency_us;
    if (!isnan(ev->u.observed.value)) {
        h->value = ev->u.observed.value;
        h->measured_ms = g->now_ms;
    }
    SET_TEXT(h->detail, ev->u.observed.detail);
    needed = h->last == GROUP_OK ? rules->rise : rules->fall;
    bool is_recheck = recheck_handle_probe(g, ev->u.observed.node, ev->u.observed.probe);

    if (outcome == GROUP_OK) {
        h->passed_ms = g->now_ms;
        h->passed_reply = h->reply;
        needed = is_recheck ? 1 : needed;
    }

    if (storage_apply_probe(g, ev->u.observed.node, ev->u.observed.probe)) {
        needed = 1;
    }

    bool is_excused =
        outcome == GROUP_FAIL && group_is_warming_up(g, ev->u.observed.node, ev->u.observed.probe);

    if (h->run >= needed && h->status != h->last && !is_excused) {
        h->status = h->last;
        h->since_ms = g->now_ms;
        if (rules->own && h->status == GROUP_FAIL && ev->u.observed.node == g->owner) {
            effects_add_status_check(fx, g->owner);
        }
    }
}

/* Returns since when the node has been unreachable (or, in general, has had its current status). */
int64_t node_unreachable_since_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return n->status.seen_ms > 0 ? n->status.since_ms : g->born_ms;
}

const char *node_unconfirmed_reason(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    bool has_leftover = n->status.listener[0] != '\0' || n->failures.stops > 0;

    if (n->status.running != GROUP_UNSURE && has_leftover) {
        return n->status.listener[0] != '\0' ? n->status.listener : n->failures.stop_error;
    }
    return n->status.why[0] != '\0' ? n->status.why : "no answer yet";
}

/* Handles a response to a status check. A minute of healthy service resets the node's count of
 * failed starts. */
void node_handle_response(struct group *g, int node)
{
    struct group_node *n = &g->node[node];

    if (n->status.running == GROUP_UNSURE || group_is_silent(g, node)) {
        return;
    }
    if (n->failures.abandoned && serving_runs_all(g, node)) {
        /* The probes failed only because the node was unreachable. */
        node_reset_failed_probes(g, node);
    }
    failures_mark_abandoned(g, node, false);
    if (g->owner == node && serving_works(g, node) &&
        g->now_ms - n->status.since_ms >= GROUP_KEEP_MS) {
        failures_mark_proven(g, node);
    }
}

/* Returns true if the active node is down without a failure that the condition table has seen
 * happen: after a stop, a shutdown or a failed start. */
static bool is_service_down(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    bool is_known = n->status.running != GROUP_UNSURE || n->failures.starts > 0;
    bool is_certain = n->status.failing_ms == 0 || g->now_ms < n->failures.start_backoff_ms;

    if (g->phase != GROUP_RUNNING || progress_moves_node(g, node) || progress_is_ordered(g)) {
        return false;
    }
    if (group_node_is_clear(n) || n->status.shutting_down) {
        return true;
    }
    return !n->status.whole && is_known && is_certain && condition_find_awaited(g, node) < 0;
}

/* Ends a wait. If the service is back without ever having counted as failed, what its probes and
 * the policy have found meanwhile only means "not started yet". */
static void end_excuse(struct group *g, int node)
{
    struct group_node_health *health = &g->node[node].health;
    bool is_back = health->ok != GROUP_NO && condition_find(g, node, CONDITION_FAILED) < 0 &&
                   condition_find(g, node, CONDITION_UNKNOWN) < 0;

    for (int i = 0; is_back && i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];
        bool tests_service = rules->role == GROUP_ROLE_NONE || rules->role == GROUP_ROLE_CLIENTS;

        if (tests_service && !rules->needed && health->probe[i].since_ms >= health->excused_ms) {
            reset_failed_probe(g, node, i);
        }
    }
    if (is_back && health->verdict == GROUP_NO) {
        health->verdict = GROUP_UNSURE;
    }
    health->excused_ms = 0;
}

/* Returns the first failed resource that counts against the node, or -1. The policy may overrule
 * the probes of a resource that runs, but never its report. */
static int find_failed_resource(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        const struct group_resource *r = &n->status.resource[i];
        bool is_overruled =
            n->health.verdict == GROUP_YES && r->condition.reported == CONDITION_ROW_PROBE;

        if (r->condition.value == CONDITION_FAILED && !is_overruled &&
            !g->rules.resource[i].optional) {
            return i;
        }
    }
    return -1;
}

/* Returns the policy's verdict, corrected by the conditions of the resources, and updates `why`.
 * While one is awaited or suspect, no failure begins or ends, unless the wait is needless. */
static enum group_answer apply_conditions(struct group *g, int node, char why[GROUP_TEXT_MAX])
{
    struct group_node_health *health = &g->node[node].health;
    int failed = find_failed_resource(g, node);
    int undecided = condition_find_awaited(g, node);
    bool is_moving = progress_moves_node(g, node) || progress_is_ordered(g);

    if (undecided < 0) {
        undecided = condition_find(g, node, CONDITION_SUSPECT);
    }
    if (health->excused_ms != 0 && undecided < 0) {
        end_excuse(g, node);
    }
    if (is_moving && health->ok != GROUP_NO) {
        return health->verdict;
    }
    if (failed >= 0) {
        if (health->verdict != GROUP_NO) {
            condition_format_reason(g, node, failed, why, GROUP_TEXT_MAX);
        }
        return GROUP_NO;
    }
    if (undecided < 0 || serving_find_lost_requirement(g, node) >= 0 ||
        serving_find_server_fault(g, node) >= 0) {
        return health->verdict;
    }
    if (health->ok != GROUP_NO || health->verdict != GROUP_NO) {
        condition_format_reason(g, node, undecided, why, GROUP_TEXT_MAX);
    }
    if (health->ok != GROUP_NO && health->excused_ms == 0) {
        health->excused_ms = g->now_ms;
    }

    bool is_overdue = node == g->owner && g->now_ms >= timeout_owner_wait_ms(g);

    return health->ok == GROUP_NO || is_overdue ? GROUP_NO : GROUP_UNSURE;
}

bool node_is_silent_owner(const struct group *g, int node)
{
    return node == g->owner && group_is_silent(g, node) && !group_is_spared(g, node);
}

bool group_lacks_data(const struct group *g, int node)
{
    bool is_move = g->home != GROUP_NOBODY && node != g->home && node != g->owner;

    return is_move && ((g->local_data >> g->home | g->local_data >> node) & 1) != 0;
}

/* Returns why the node may not serve whatever its probes say, or NULL. */
static const char *explain_barred(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (n->maintenance.why[0] != '\0') {
        return n->maintenance.why;
    }
    if (n->identity.stranger) {
        return fencing_token_missing_text;
    }
    if (n->status.has_other_data) {
        return "it does not see the data of the last active node on its share";
    }
    if (group_lacks_data(g, node)) {
        return "the service keeps data that does not move with it";
    }
    return n->status.shutting_down ? "it is shutting down" : NULL;
}

/* Computes the node's health from the policy's verdict. Whatever that is, an owner is unhealthy if
 * it is silent or does not serve, but not because its state is unknown. A node that is barred from
 * becoming the owner is unhealthy too. */
void node_update_health(struct group *g, int node)
{
    struct group_node *n = &g->node[node];
    enum group_answer healthy;
    const char *barred = explain_barred(g, node);
    char why[GROUP_TEXT_MAX];

    n->health.lacks_data = group_lacks_data(g, node);
    SET_TEXT(why, n->health.verdict_why);
    belief_update_conditions(g, node);
    healthy = apply_conditions(g, node, why);
    if (n->health.verdict != GROUP_NO && node_is_silent_owner(g, node)) {
        healthy = GROUP_NO;
        silence_explain(g, node, why);
    } else if (healthy == GROUP_NO && serving_is_only_unknown(g, node)) {
        healthy = GROUP_UNSURE;
    } else if (g->owner == node && healthy != GROUP_NO && is_service_down(g, node)) {
        healthy = GROUP_NO;
        FORMAT_TEXT(
            why, "the node owns the group but does not serve: %s",
            n->status.shutting_down ? "it is shutting down" : n->status.why);
    } else if (g->owner != node && barred != NULL) {
        healthy = GROUP_NO;
        SET_TEXT(why, barred);
    }
    if (healthy != n->health.ok) {
        n->health.ok = healthy;
        n->health.since_ms = g->now_ms;
    }
    SET_TEXT(n->health.why, why);
}

static void update_owner_state(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (n->fsm.state == FSM_UNKNOWN) {
        node_adopt(
            g, fx, node,
            serving_runs_all(g, node) ? "the node serves, and is the recorded owner"
                                      : "the journal names the node as the owner");
    }
    if (n->fsm.state == FSM_ACTIVE && n->health.ok == GROUP_NO) {
        node_apply_transition(g, fx, node, FSM_UNHEALTHY, n->health.why);
    } else if (
        n->fsm.state == FSM_DEGRADED && n->health.ok == GROUP_YES && serving_runs_all(g, node) &&
        !progress_is_on_node(g, node) && !group_awaits_cure(g, node)) {
        node_apply_transition(g, fx, node, FSM_RECOVERED, n->health.why);
    }
}

static void update_standby_state(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (n->fsm.state != FSM_STANDBY && n->health.ok == GROUP_YES && n->status.running == GROUP_NO) {
        const char *why = n->health.why;

        if (group_awaits_cure(g, node)) {
            why = "the server works, but the failure of its service stands";
        }
        node_apply_transition(g, fx, node, FSM_HEALTHY, why);
    } else if (n->fsm.state != FSM_DEGRADED && n->health.ok == GROUP_NO) {
        node_apply_transition(g, fx, node, FSM_UNHEALTHY, n->health.why);
    }
}

/* Updates the node's state from its health. During a move, the move sets the owner's state. */
void node_update_state(struct group *g, struct group_effects *fx, int node)
{
    if (g->phase != GROUP_RUNNING) {
        return;
    }

    bool is_moving = progress_moves_node(g, node) || progress_is_ordered(g);
    bool is_stopped = g->wanted == GROUP_WANT_STOPPED && group_node_is_clear(&g->node[node]);

    if (g->owner != node) {
        update_standby_state(g, fx, node);
    } else if (!is_moving && !is_stopped) {
        update_owner_state(g, fx, node);
    }
}
