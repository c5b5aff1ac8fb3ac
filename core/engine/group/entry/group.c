/* Creates and frees a group, and dispatches the events that are passed to group_process_event. */
#include "base/memory.h"
#include "engine/group/memory.h"
#include "internal.h"

static void create_nodes(struct group *g, const struct group_setup *setup)
{
    g->node = memory_calloc((size_t)setup->site->n_nodes, sizeof g->node[0]);
    g->n_nodes = setup->site->n_nodes;
    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        SET_TEXT(n->name, setup->site->node[i].name);
        n->priority = setup->site->node[i].priority;
        group_set_endpoint(g, i, setup->site);
        node_init(g, i);
    }
}

static void restore_from_journal(struct group *g, const struct group_setup *setup)
{
    const struct group_memory *memory = &setup->memory;

    g->checked_epoch = memory->epoch;
    g->wanted = memory->wanted;
    g->is_pause_imposed = memory->is_pause_imposed;
    g->moved_to = memory->seq_max > 0 ? memory->owner : GROUP_NOBODY;
    g->home = memory->released ? memory->released_node : g->moved_to;
    g->moved_ms =
        memory->granted_wall_ms > 0 ? to_monotonic_ms(setup, memory->granted_wall_ms) : INT64_MIN;
    SET_TEXT(
        g->wanted_why, memory->wanted != GROUP_WANT_RUNNING && memory->wanted_why[0] == '\0'
                           ? "before the restart"
                           : memory->wanted_why);
    g->move_id = memory->move_id_max;
    g->seq = g->recorded_seq = memory->seq_max;
    /* Restore the times of recent failovers, except in shadow mode, where they never happened. */
    for (int i = 0; i < memory->n_moves && !g->shadow; i++) {
        if (setup->wall_ms - memory->move_wall_ms[i] < GROUP_DAY_MS) {
            g->move_ms[g->n_moves++] = to_monotonic_ms(setup, memory->move_wall_ms[i]);
        }
    }
    for (int i = 0; i < memory->n_planned && !g->shadow; i++) {
        g->planned_ms[g->n_planned++] = to_monotonic_ms(setup, memory->planned_wall_ms[i]);
    }
    for (int i = 0; i < g->n_nodes; i++) {
        maintenance_restore(g, memory, i);
        standing_restore(g, memory, i);
        work_restore(g, setup, i);
    }
    brake_restore(g, setup);
    belief_restore(g, memory);
    intent_restore_move(g, &memory->open);
    override_restore(g, memory);
    alert_restore(g, setup);
}

struct group *group_new(const struct group_setup *setup)
{
    struct group *g = memory_calloc(1, sizeof *g);

    SET_TEXT(g->name, setup->site->group);
    g->rules = *setup->rules;
    g->now_ms = g->born_ms = setup->now_ms;
    g->waited_ms = setup->waited_ms;
    g->wall_ms = setup->wall_ms;
    g->blocked_node = g->forced = GROUP_NOBODY;
    g->down_since_ms = GROUP_NEVER_MS;
    g->shadow = setup->shadow;
    if (g->shadow) {
        shadow_init(g);
    }
    create_nodes(g, setup);
    rules_allocate_steps(g);
    owner_init(g, setup);
    restore_from_journal(g, setup);
    node_mark_inactive_probes(g);
    return g;
}

void group_free(struct group *group)
{
    if (group == NULL) {
        return;
    }
    for (int i = 0; i < group->n_nodes; i++) {
        memory_free(group->node[i].health.probe);
        memory_free(group->node[i].status.resource);
    }
    memory_free(group->move.steps);
    memory_free(group->node);
    memory_free(group->would);
    memory_free(group->alerts.alert);
    memory_free(group);
}

static void on_journal_written(struct group *g, struct group_effects *fx, int64_t seq)
{
    g->recorded_seq = seq > g->recorded_seq ? seq : g->recorded_seq;
    if (g->blocked == GROUP_BLOCKED_JOURNAL) {
        blocked_clear(g, fx, "the journal can be written again");
    }
}

/* Checks all nodes again after this machine was suspended. Anything may have happened meanwhile. */
static void handle_stall(struct group *g, struct group_effects *fx, int64_t stalled_ms)
{
    char why[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        why,
        "this machine was suspended for %s: its probe results are out of date, so all servers "
        "are probed again",
        DURATION((stalled_ms + 500) / 1000 * 1000));
    for (int i = 0; i < g->n_nodes; i++) {
        silence_handle_stall(g, i);
        belief_invalidate_status(g, i, "no answer yet");
        node_reset_health(g, fx, i, why);
    }
    effects_add_notice(fx, GROUP_NOTICE_STALE, GROUP_NOBODY, "%s", why);
}

/* Journals and announces that a readiness check failed or recovered. No decision depends on it. */
static void report_readiness(
    struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    effects_add_note(g, fx, ev->u.readiness.node, "readiness", ev->u.readiness.why);
    effects_add_notice(
        fx, ev->u.readiness.ready ? GROUP_NOTICE_READY : GROUP_NOTICE_UNREADY, ev->u.readiness.node,
        "%s", ev->u.readiness.why);
}

static void report_hook(
    struct group *g, struct group_effects *fx, const struct group_failed_hook *hook)
{
    struct group_record *record = effects_add_note(g, fx, hook->node, hook->name, hook->error);

    record->value[0] = hook->state;
    record->value[1] = hook->move_kind;
}

static void handle_status(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    int node = ev->u.status.node;
    const struct group_node_status *status = &g->node[node].status;
    bool was_clear = group_node_is_clear(&g->node[node]);
    uint32_t boot = status->known_boot;

    belief_apply_status(
        g, fx, node, ev->u.status.status, ev->u.status.began_ms, ev->u.status.detail);

    /* No resource starts at boot, so a person has started what the owner runs after one. */
    bool owner_is_rescued =
        node == g->owner && boot != 0 && status->known_boot != boot && status->whole;

    if (owner_is_rescued || (was_clear && status->running == GROUP_YES && serving_is_rescued(g))) {
        wanted_yield_to_rescue(g, fx);
    }
}

static enum baton_err dispatch_event(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error)
{
    switch (ev->kind) {
    case GROUP_EV_TICK:
        break;
    case GROUP_EV_AWOKE:
        handle_stall(g, fx, ev->u.awoke.stalled_ms);
        break;
    case GROUP_EV_OBSERVED:
        node_apply_probe(g, fx, ev);
        break;
    case GROUP_EV_STATUS:
        handle_status(g, fx, ev);
        break;
    case GROUP_EV_VERDICT:
        node_set_verdict(g, ev->u.verdict.node, ev->u.verdict.healthy, ev->u.verdict.why);
        break;
    case GROUP_EV_PROPOSE:
        return commands_propose_move(g, fx, ev, error);
    case GROUP_EV_GUARDS:
        transition_set_guards(g, ev->u.guards);
        break;
    case GROUP_EV_REMEDIATION:
        return commands_propose_repair(g, ev, error);
    case GROUP_EV_RECORDED:
        on_journal_written(g, fx, ev->u.recorded.seq);
        break;
    case GROUP_EV_UNRECORDED:
        blocked_set(
            g, fx, GROUP_BLOCKED_JOURNAL, GROUP_NOBODY,
            "the journal can't be written, so nothing is moved: %s", ev->u.recorded.why);
        break;
    case GROUP_EV_STEP_ENDED:
        step_handle_result(g, fx, ev);
        break;
    case GROUP_EV_FENCED:
        operation_note_fence(g, fx, ev);
        break;
    case GROUP_EV_OPERATOR:
        return commands_execute(g, fx, ev, error);
    case GROUP_EV_FENCING_TOKEN:
        owner_handle_token(g, fx, ev);
        break;
    case GROUP_EV_ALERT:
        alert_handle_event(g, fx, ev);
        break;
    case GROUP_EV_READINESS:
        report_readiness(g, fx, ev);
        break;
    case GROUP_EV_DRILL:
        group_report_drill(g, fx, ev);
        break;
    case GROUP_EV_HOOK:
        report_hook(g, fx, &ev->u.hook);
        break;
    case GROUP_EV_START_RECORD:
        effects_add_note(g, fx, GROUP_NOBODY, GROUP_NOTE_START_RECORD, "");
        break;
    case GROUP_EV_RELOAD:
        g->awaits_rules = true;
        break;
    }
    return BATON_OK;
}

static bool awaits_queued_status(const struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (step_awaits_status(g, i)) {
            return true;
        }
    }
    return false;
}

/* Returns true if a condition has changed. */
static bool update_conditions(struct group *g)
{
    bool has_changed = false;

    for (int i = 0; i < g->n_nodes; i++) {
        bool has_data_news = g->node[i].health.lacks_data != group_lacks_data(g, i);

        if (belief_update_conditions(g, i) || has_data_news) {
            node_update_health(g, i);
            has_changed = true;
        }
    }
    return has_changed;
}

/* Returns true if nothing is in progress, and the event has had no effect so far. */
static bool is_at_rest(const struct group *g, const struct group_effects *fx)
{
    return fx->count == 0 && g->phase == GROUP_RUNNING && !g->shadow && !group_is_busy(g);
}

/* Updates all derived state after an event, and runs the decision table. Idempotent. */
static void advance_group(struct group *g, struct group_effects *fx)
{
    bool was_at_rest;

    for (int i = 0; i < g->n_nodes; i++) {
        silence_update(g, fx, i);
    }
    was_at_rest = !update_conditions(g) && is_at_rest(g, fx);
    shadow_rearm_reports(g);
    override_update(g, fx);
    standing_update(g, fx);
    failures_update(g);
    brake_update(g, fx);
    alert_expire_move(g, fx);
    maintenance_advance(g, fx);
    if (g->phase == GROUP_SETTLING && g->blocked != GROUP_BLOCKED_EPOCH &&
        !awaits_queued_status(g) && owner_is_settled(g, fx)) {
        g->phase = GROUP_RUNNING;
        intent_resume_move(g, fx);
    }
    for (int i = 0; i < g->n_nodes; i++) {
        operation_apply_fence(g, fx, i);
        node_update_state(g, fx, i);
    }
    optional_update(g, fx);
    decide_run(g, fx);
    wanted_release_stopped(g, fx);
    if (!was_at_rest || !is_at_rest(g, fx)) {
        update_conditions(g);
    }
    for (int i = 0; i < g->n_nodes; i++) {
        maintenance_resolve_request(g, fx, i);
        node_update_state(g, fx, i);
        work_update(g, fx, i);
    }
    transition_track_outage(g);
}

static void track_home(struct group *g)
{
    if (g->owner == GROUP_NOBODY) {
        return;
    }
    if (g->home == GROUP_NOBODY || g->node[g->owner].fsm.state == FSM_ACTIVE) {
        g->home = g->owner;
    }
}

enum baton_err group_process_event(
    struct group *group, const struct group_event *event, struct group_effects *effects,
    struct baton_error *error)
{
    int first = effects->count;
    enum baton_err err;

    if (event->now_ms > group->now_ms) {
        group->now_ms = event->now_ms;
    }
    if (event->wall_ms != 0) {
        group->wall_ms = event->wall_ms;
    }
    group->move_ended = false;
    silence_track_all(group);
    group->sightings = event->sightings;
    group->lifted_holds = event->lifted_holds;
    group->local_data = event->local_data;
    group->local_mail = event->local_mail;
    if (event->recovery_ms > group->recovery_ms) {
        group->recovery_ms = event->recovery_ms;
    }
    for (int i = 0; event->answers != NULL && i < group->n_nodes; i++) {
        silence_apply_answers(group, i, &event->answers[i]);
    }
    err = dispatch_event(group, event, effects, error);
    if (event->shutdown_boot != NULL) {
        belief_apply_shutdown(group, effects, event->shutdown_node, event->shutdown_boot);
    }
    advance_group(group, effects);
    track_home(group);
    group_check_invariants(group, effects, first);
    return err;
}

static int64_t min_time_ms(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

int64_t group_next_wakeup_ms(const struct group *group)
{
    int64_t at = min_time_ms(owner_next_wakeup_ms(group), step_next_wakeup_ms(group));

    if (group->move_ended) {
        return group->now_ms;
    }
    at = earliest_future_ms(group, at, group_earliest_move_ms(group));
    at = earliest_future_ms(group, at, group->brake.next_ms);
    at = min_time_ms(at, condition_next_wakeup_ms(group));
    at = min_time_ms(at, optional_next_wakeup_ms(group));
    at = min_time_ms(at, maintenance_next_wakeup_ms(group));
    return min_time_ms(at, min_time_ms(facts_next_wakeup_ms(group), alert_next_wakeup_ms(group)));
}
