/* The calls of group.h: set-up, one step, questions. */
#include "base/memory.h"
#include "engine/group/memory.h"
#include "internal.h"

#include <string.h>

/* ---- Set-up ---- */

static enum baton_err check_setup(const struct group_setup *setup, struct baton_error *error)
{
    int i, j;

    if (setup->site->n_nodes < 1 || setup->site->n_nodes > GROUP_NODES_MAX) {
        return baton_fail(
            error, BATON_INVALID, "group %s: 1 to %d nodes, not %d", setup->site->group,
            GROUP_NODES_MAX, setup->site->n_nodes);
    }
    for (i = 0; i < setup->site->n_nodes; i++) {
        for (j = 0; j < i; j++) {
            if (strcmp(setup->site->node[i].name, setup->site->node[j].name) == 0) {
                return baton_fail(
                    error, BATON_INVALID, "group %s: two nodes are named %s", setup->site->group,
                    setup->site->node[i].name);
            }
        }
        if (i > 0 && setup->site->node[i].priority < setup->site->node[i - 1].priority) {
            return baton_fail(
                error, BATON_INVALID, "group %s: nodes must come in order of priority",
                setup->site->group);
        }
    }
    return group_check_rules(setup->rules, error);
}

static void make_nodes(struct group *g, const struct group_setup *setup)
{
    int i;

    g->node = memory_zeroed((size_t)setup->site->n_nodes, sizeof g->node[0]);
    g->n_nodes = setup->site->n_nodes;
    for (i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        SET_TEXT(n->name, setup->site->node[i].name);
        n->priority = setup->site->node[i].priority;
        group_set_way(g, i, setup->site);
        n->state_since_ms = n->fit_since_ms = setup->now_ms;
        FORMAT_TEXT(n->fit_why, "not judged yet");
        FORMAT_TEXT(n->verdict_why, "not judged yet");
        n->health = memory_zeroed((size_t)g->rules.n_probes + 1, sizeof n->health[0]);
        n->resource = memory_zeroed((size_t)g->rules.n_resources + 1, sizeof n->resource[0]);
    }
}

/* The moment `wall_ms` of the memory by the group's clock. It is in the past, also if the wall
 * clock was set back since. */
int64_t group_recalled_ms(const struct group_setup *setup, int64_t wall_ms)
{
    return setup->now_ms - (setup->wall_ms > wall_ms ? setup->wall_ms - wall_ms : 1);
}

/* A command that a node was given goes on when we are gone, up to its deadline. */
static void recall_starts(struct group *g, const struct group_setup *setup)
{
    const struct group_list_rules *start = &g->rules.list[GROUP_LIST_START];
    int64_t longest_ms = 0;
    int i;

    for (i = 0; i < start->count + g->rules.n_remedies; i++) {
        int64_t ms = i < start->count ? start->action[i].deadline_ms
                                      : g->rules.remedy[i - start->count].action.deadline_ms;

        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    for (i = 0; i < g->n_nodes; i++) {
        if (setup->memory.start_wall_ms[i] > 0) {
            node_may_start(
                g, i, group_recalled_ms(setup, setup->memory.start_wall_ms[i]) + longest_ms);
        }
    }
}

static void recall(struct group *g, const struct group_setup *setup)
{
    const struct group_memory *memory = &setup->memory;
    bool known = memory->seq_max > 0;
    int i;

    g->recorded.known = known;
    g->recorded.holder = known ? memory->holder : GROUP_NOBODY;
    g->recorded.epoch = memory->epoch;
    g->recorded.open = memory->open;
    g->epoch = g->checked_epoch = g->nodes_epoch = memory->epoch;
    g->token = memory->token;
    g->paused = memory->paused;
    g->moved_to = g->recorded.holder;
    g->home = memory->released ? memory->released_node : g->recorded.holder;
    g->moved_ms =
        memory->granted_wall_ms > 0 ? group_recalled_ms(setup, memory->granted_wall_ms) : INT64_MIN;
    SET_TEXT(
        g->paused_why, memory->paused && memory->paused_why[0] == '\0' ? "before the restart"
                                                                       : memory->paused_why);
    g->plan_id = memory->plan_id_max;
    g->seq = g->recorded_seq = memory->seq_max;
    /* What a shadow would have done moved nothing. */
    for (i = 0; i < memory->n_moves && !g->shadow; i++) {
        if (setup->wall_ms - memory->move_wall_ms[i] < GROUP_DAY_MS) {
            g->move_ms[g->n_moves++] = group_recalled_ms(setup, memory->move_wall_ms[i]);
        }
    }
    for (i = 0; i < g->n_nodes; i++) {
        maintenance_recall(g, memory, i);
        g->node[i].must_stop = memory->must_stop[i];
        g->recorded.out[i] = memory->out[i];
        g->node[i].may_serve = memory->out[i] == GROUP_NO && i != memory->holder && !setup->peers;
        fencing_token_recall(g, memory, i);
    }
    alert_recall(g, setup);
}

enum baton_err group_new(
    const struct group_setup *setup, struct group **out, struct baton_error *error)
{
    struct group *g;

    *out = NULL;
    if (check_setup(setup, error) != BATON_OK) {
        return BATON_INVALID;
    }
    g = memory_zeroed(1, sizeof *g);
    SET_TEXT(g->name, setup->site->group);
    g->rules = *setup->rules;
    g->now_ms = g->born_ms = setup->now_ms;
    g->wall_ms = setup->wall_ms;
    g->holder = g->hold_node = g->forced = g->stuck = GROUP_NOBODY;
    g->shadow = setup->shadow;
    g->fencing_tokens = setup->fencing_tokens && !setup->shadow && !setup->peers;
    g->own_token = setup->token;
    if (g->shadow) {
        shadow_begin(g);
    }
    make_nodes(g, setup);
    recall(g, setup);
    rules_make_steps(g);
    if (setup->peers) {
        enum baton_err err = peer_begin(g, setup, error);

        if (err != BATON_OK) {
            group_free(g);
            return err;
        }
    }
    recall_starts(g, setup);
    override_recall(g, &setup->memory);
    rules_rest_probes(g);
    *out = g;
    return BATON_OK;
}

void group_free(struct group *group)
{
    int i;

    if (group == NULL) {
        return;
    }
    for (i = 0; i < group->n_nodes; i++) {
        memory_free(group->node[i].health);
        memory_free(group->node[i].resource);
    }
    for (i = 0; i < GROUP_PLANS; i++) {
        memory_free(group->plan[i].steps);
    }
    memory_free(group->node);
    memory_free(group->would);
    memory_free(group->alerts.alert);
    memory_free(group->peers);
    memory_free(group);
}

/* ---- One step ---- */

/* A grant is not taken back: its record waits with the others and is durable some time. */
static void unrecorded(struct group *g, struct group_effects *fx, const char *why)
{
    struct group_plan *plan = &g->plan[0];

    hold_begin(
        g, fx, GROUP_HOLD_JOURNAL, GROUP_NOBODY,
        "the journal can't be written, so nothing is moved: %s", why);
    if (plan_is_handover(plan->kind) && !plan->granted && plan->step == 0 &&
        plan->steps[0].kind != GROUP_STEP_GRANT && plan->steps[0].status == GROUP_STEP_RECORDING &&
        plan->steps[0].attempt == 1) {
        plan_cancelled(g, fx, plan, "the journal can't be written; nothing was touched");
    }
}

static void recorded(struct group *g, struct group_effects *fx, int64_t seq)
{
    g->recorded_seq = seq > g->recorded_seq ? seq : g->recorded_seq;
    if (g->hold == GROUP_HOLD_JOURNAL) {
        hold_end(g, fx, "the journal can be written again");
    }
}

static void take_verdict(struct group *g, const struct group_event *ev)
{
    struct group_node *n = &g->node[ev->u.verdict.node];

    n->verdict = ev->u.verdict.fit;
    SET_TEXT(n->verdict_why, ev->u.verdict.why);
    node_judge(g, ev->u.verdict.node);
}

static void awoke(struct group *g, struct group_effects *fx, int64_t stalled_ms)
{
    char why[GROUP_TEXT_MAX];
    int i;

    FORMAT_TEXT(
        why,
        "this machine stood still for %lld s: what it knew is out of date, so all servers are "
        "probed again",
        (long long)((stalled_ms + 500) / 1000));
    for (i = 0; i < g->n_nodes; i++) {
        if (peer_is_self(g, i)) {
            node_forget(g, fx, i, why);
        }
    }
    effects_notice(fx, GROUP_NOTICE_STALE, GROUP_NOBODY, "%s", why);
}

/* For people: nothing is decided by it. */
static void note_readiness(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    effects_note(g, fx, ev->u.readiness.node, "readiness", ev->u.readiness.why);
    effects_notice(
        fx, ev->u.readiness.ready ? GROUP_NOTICE_READY : GROUP_NOTICE_UNREADY, ev->u.readiness.node,
        "%s", ev->u.readiness.why);
}

static enum baton_err take_event(
    struct group *g, const struct group_event *ev, struct group_effects *fx,
    struct baton_error *error)
{
    switch (ev->kind) {
    case GROUP_EV_TICK:
        break;
    case GROUP_EV_AWOKE:
        awoke(g, fx, ev->u.awoke.stalled_ms);
        break;
    case GROUP_EV_OBSERVED:
        if (peer_is_self(g, ev->u.observed.node)) { /* of the others their own Batons tell */
            node_observed(g, ev);
        }
        break;
    case GROUP_EV_LOOKED:
        if (peer_is_self(g, ev->u.looked.node) && node_looked(
                                                      g, ev->u.looked.node, ev->u.looked.serving,
                                                      ev->u.looked.began_ms, ev->u.looked.detail)) {
            node_counted(g, ev->u.looked.node, ev->u.looked.whole);
            node_set_resources(g, ev->u.looked.node, ev->u.looked.status);
        }
        break;
    case GROUP_EV_VERDICT:
        if (peer_is_self(g, ev->u.verdict.node)) {
            take_verdict(g, ev);
        }
        break;
    case GROUP_EV_PROPOSE:
        return commands_propose(g, fx, ev, error);
    case GROUP_EV_REMEDY:
        return commands_remedy(g, fx, ev, error);
    case GROUP_EV_RECORDED:
        recorded(g, fx, ev->u.recorded.seq);
        break;
    case GROUP_EV_UNRECORDED:
        unrecorded(g, fx, ev->u.recorded.why);
        break;
    case GROUP_EV_STEP_ENDED:
        step_ended(g, fx, ev);
        break;
    case GROUP_EV_POLICY_BROKEN:
        hold_begin(g, fx, GROUP_HOLD_POLICY, GROUP_NOBODY, "%s", ev->u.policy_broken.why);
        break;
    case GROUP_EV_OPERATOR:
        return commands_operator(g, fx, ev, error);
    case GROUP_EV_FENCING_TOKEN:
        fencing_token_take(g, fx, ev);
        break;
    case GROUP_EV_ALERT:
        alert_take(g, fx, ev);
        break;
    case GROUP_EV_READINESS:
        note_readiness(g, fx, ev);
        break;
    case GROUP_EV_DRILL:
        drill_note(g, fx, ev);
        break;
    case GROUP_EV_START_RECORD:
        effects_note(g, fx, GROUP_NOBODY, GROUP_NOTE_START_RECORD, "");
        break;
    case GROUP_EV_STORE:
    case GROUP_EV_PROVEN:
    case GROUP_EV_MEMBER:
    case GROUP_EV_CONSENT:
    case GROUP_EV_PREPARE:
        if (g->peers == NULL) {
            return baton_fail(error, BATON_REFUSED, "there is no lease store");
        }
        return peer_take(g, ev, fx, error);
    }
    return BATON_OK;
}

/* What follows by itself from what the group now is; safe to do twice. */
static void follow_plans(struct group *g, struct group_effects *fx)
{
    int i;

    if (g->hold == GROUP_HOLD_FROZEN) {
        if (g->peers != NULL) { /* who may not serve any more is stopped all the same */
            peer_follow(g, fx);
            decide(g, fx);
            plan_advance(g, fx, &g->plan[1]);
        }
        return;
    }
    shadow_review(g);
    override_review(g, fx);
    alert_review(g, fx);
    maintenance_follow_clock(g, fx);
    if (g->peers != NULL) {
        peer_follow(g, fx);
    }
    for (i = 0; i < g->n_nodes; i++) {
        node_follow(g, fx, i);
    }
    if (g->shadow && g->phase == GROUP_RUNNING) {
        shadow_follow(g, fx);
    }
    decide(g, fx);
    for (i = 0; i < GROUP_PLANS; i++) {
        plan_advance(g, fx, &g->plan[i]);
    }
    for (i = 0; i < g->n_nodes; i++) {
        maintenance_review(g, fx, i);
        node_follow(g, fx, i); /* a plan that ended frees its nodes */
    }
}

enum baton_err group_step(
    struct group *group, const struct group_event *event, struct group_effects *effects,
    struct baton_error *error)
{
    int first = effects->count;
    int holder = group->holder;
    enum baton_err err;

    if (event->now_ms > group->now_ms) {
        group->now_ms = event->now_ms;
    }
    if (event->wall_ms != 0) {
        group->wall_ms = event->wall_ms;
    }
    if (group->rules_new) {
        group->rules_new = false;
        hold_end(group, effects, "another policy was loaded");
    }
    if (group->served_ms == 0 || group_serves(group) == GROUP_YES) {
        group->served_ms = group->now_ms;
    }
    err = take_event(group, event, effects, error);
    follow_plans(group, effects);
    if (group->holder != holder) {
        rules_rest_probes(group);
        alert_moved(group);
    }
    if (group->holder != GROUP_NOBODY &&
        (group->home == GROUP_NOBODY || group->node[group->holder].state == FSM_ACTIVE)) {
        group->home = group->holder;
    }
    out_record(group, effects, first);
    check_invariants(group, effects, first);
    return err;
}

/* ---- Questions ---- */

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

int64_t group_wake_ms(const struct group *group)
{
    int64_t at = settle_wake_ms(group);
    int i;

    if (group->hold == GROUP_HOLD_FROZEN && group->peers == NULL) {
        return GROUP_NEVER_MS;
    }
    if (group->peers != NULL) {
        at = peer_wake_ms(group);
    }
    for (i = 0; i < GROUP_PLANS; i++) {
        at = earlier(at, step_wake_ms(group, &group->plan[i]));
    }
    for (i = 0; i < group->n_nodes; i++) {
        const struct group_node *n = &group->node[i];

        at = sooner_ms(group, at, n->start_fails > 0 ? n->start_rest_ms : 0);
    }
    at = sooner_ms(group, at, group_kept_ms(group));
    at = earlier(at, maintenance_wake_ms(group));
    return earlier(at, earlier(decide_wake_ms(group), alert_wake_ms(group)));
}

const struct group_action_rules *group_step_action(
    const struct group *group, enum group_step_kind kind, int action)
{
    switch (kind) {
    case GROUP_STEP_STOP:
        return &group->rules.list[GROUP_LIST_STOP].action[action];
    case GROUP_STEP_START:
    case GROUP_STEP_UNDO:
        return &group->rules.list[GROUP_LIST_START].action[action];
    case GROUP_STEP_STATUS:
    case GROUP_STEP_FENCE:
        return &group->rules.list[GROUP_LIST_FENCE].action[action];
    case GROUP_STEP_VERIFY:
        return &group->rules.list[GROUP_LIST_VERIFY].action[action];
    case GROUP_STEP_REMEDY:
        return &group->rules.remedy[action].action;
    case GROUP_STEP_ASK:
    case GROUP_STEP_LOOK:
    case GROUP_STEP_GRANT:
    case GROUP_STEP_RELEASE:
    case GROUP_STEP_PREPARE:
        break;
    }
    return NULL;
}

int group_find_node(const struct group *group, const char *name)
{
    return names_find(NODES_OF(group), name);
}
