/* The calls of group.h: set-up, one step, questions. */
#include "base/memory.h"
#include "engine/group/memory.h"
#include "internal.h"

/* ---- Set-up ---- */

static void make_nodes(struct group *g, const struct group_setup *setup)
{
    g->node = memory_zeroed((size_t)setup->site->n_nodes, sizeof g->node[0]);
    g->n_nodes = setup->site->n_nodes;
    for (int i = 0; i < g->n_nodes; i++) {
        struct group_node *n = &g->node[i];

        SET_TEXT(n->name, setup->site->node[i].name);
        n->priority = setup->site->node[i].priority;
        group_set_endpoint(g, i, setup->site);
        n->state_since_ms = n->health_since_ms = setup->now_ms;
        FORMAT_TEXT(n->health_why, "not judged yet");
        FORMAT_TEXT(n->verdict_why, "not judged yet");
        n->health = memory_zeroed((size_t)g->rules.n_probes + 1, sizeof n->health[0]);
    }
}

/* The moment `wall_ms` of the memory by the group's clock. It is in the past, also if the wall
 * clock was set back since. */
int64_t group_recalled_ms(const struct group_setup *setup, int64_t wall_ms)
{
    return setup->now_ms - (setup->wall_ms > wall_ms ? setup->wall_ms - wall_ms : 1);
}

static void recall(struct group *g, const struct group_setup *setup)
{
    const struct group_memory *memory = &setup->memory;

    g->checked_epoch = memory->epoch;
    g->paused = memory->paused;
    g->moved_to = memory->seq_max > 0 ? memory->owner : GROUP_NOBODY;
    g->home = memory->released ? memory->released_node : g->moved_to;
    g->moved_ms =
        memory->granted_wall_ms > 0 ? group_recalled_ms(setup, memory->granted_wall_ms) : INT64_MIN;
    SET_TEXT(
        g->paused_why, memory->paused && memory->paused_why[0] == '\0' ? "before the restart"
                                                                       : memory->paused_why);
    g->move_id = memory->move_id_max;
    g->seq = g->recorded_seq = memory->seq_max;
    /* What a shadow would have done moved nothing. */
    for (int i = 0; i < memory->n_moves && !g->shadow; i++) {
        if (setup->wall_ms - memory->move_wall_ms[i] < GROUP_DAY_MS) {
            g->move_ms[g->n_moves++] = group_recalled_ms(setup, memory->move_wall_ms[i]);
        }
    }
    for (int i = 0; i < g->n_nodes; i++) {
        maintenance_recall(g, memory, i);
    }
    belief_load(g, memory);
    intent_load(g, &memory->open);
    override_recall(g, memory);
    alert_recall(g, setup);
}

struct group *group_new(const struct group_setup *setup)
{
    struct group *g = memory_zeroed(1, sizeof *g);

    SET_TEXT(g->name, setup->site->group);
    g->rules = *setup->rules;
    g->now_ms = g->born_ms = setup->now_ms;
    g->wall_ms = setup->wall_ms;
    g->blocked_node = g->forced = GROUP_NOBODY;
    g->shadow = setup->shadow;
    if (g->shadow) {
        shadow_begin(g);
    }
    make_nodes(g, setup);
    rules_make_steps(g);
    owner_init(g, setup);
    recall(g, setup);
    rules_rest_probes(g);
    return g;
}

void group_free(struct group *group)
{
    if (group == NULL) {
        return;
    }
    for (int i = 0; i < group->n_nodes; i++) {
        memory_free(group->node[i].health);
        memory_free(group->node[i].resource);
    }
    memory_free(group->move.steps);
    memory_free(group->node);
    memory_free(group->would);
    memory_free(group->alerts.alert);
    owner_fini(group);
    memory_free(group);
}

/* ---- One step ---- */

static void recorded(struct group *g, struct group_effects *fx, int64_t seq)
{
    g->recorded_seq = seq > g->recorded_seq ? seq : g->recorded_seq;
    if (g->blocked == GROUP_BLOCKED_JOURNAL) {
        blocked_end(g, fx, "the journal can be written again");
    }
}

static void take_verdict(struct group *g, const struct group_event *ev)
{
    struct group_node *n = &g->node[ev->u.verdict.node];

    n->verdict = ev->u.verdict.healthy;
    SET_TEXT(n->verdict_why, ev->u.verdict.why);
    node_judge(g, ev->u.verdict.node);
}

static void awoke(struct group *g, struct group_effects *fx, int64_t stalled_ms)
{
    char why[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        why,
        "this machine stood still for %lld s: what it knew is out of date, so all servers are "
        "probed again",
        (long long)((stalled_ms + 500) / 1000));
    for (int i = 0; i < g->n_nodes; i++) {
        if (g->node[i].managed) {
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
        if (g->node[ev->u.observed.node].managed) { /* of the others their own Batons tell */
            node_observed(g, fx, ev);
        }
        break;
    case GROUP_EV_STATUS:
        if (g->node[ev->u.status.node].managed) {
            belief_read_status(
                g, fx, ev->u.status.node, ev->u.status.status, ev->u.status.began_ms,
                ev->u.status.detail);
        }
        break;
    case GROUP_EV_VERDICT:
        if (g->node[ev->u.verdict.node].managed) {
            take_verdict(g, ev);
        }
        break;
    case GROUP_EV_PROPOSE:
        return commands_propose(g, fx, ev, error);
    case GROUP_EV_REMEDIATION:
        return commands_remediation(g, ev, error);
    case GROUP_EV_RECORDED:
        recorded(g, fx, ev->u.recorded.seq);
        break;
    case GROUP_EV_UNRECORDED:
        blocked_begin(
            g, fx, GROUP_BLOCKED_JOURNAL, GROUP_NOBODY,
            "the journal can't be written, so nothing is moved: %s", ev->u.recorded.why);
        break;
    case GROUP_EV_STEP_ENDED:
        step_ended(g, fx, ev);
        break;
    case GROUP_EV_POLICY_BROKEN:
        blocked_begin(g, fx, GROUP_BLOCKED_POLICY, GROUP_NOBODY, "%s", ev->u.policy_broken.why);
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
        return g->ownership->read_event(g, ev, fx, error);
    }
    return BATON_OK;
}

/* An operator had control: all nodes are checked again, as after a start. */
void group_settle_again(struct group *g, struct group_effects *fx, const char *why)
{
    for (int i = 0; i < g->n_nodes; i++) {
        node_transit(g, fx, i, FSM_FORGOTTEN, FSM_IDLE, why);
        belief_end_pause(g, fx, i);
        effects_look(fx, i);
    }
    shadow_forget(g);
    g->phase = GROUP_SETTLING;
    g->born_ms = g->now_ms;
}

/* What follows from what the group now is. Safe to call twice. */
static void follow_state(struct group *g, struct group_effects *fx)
{
    shadow_review(g);
    override_review(g, fx);
    alert_review(g, fx);
    maintenance_follow_clock(g, fx);
    g->ownership->follow(g, fx);
    if (g->phase == GROUP_SETTLING && g->blocked != GROUP_BLOCKED_EPOCH &&
        g->ownership->is_settled(g, fx)) {
        g->phase = GROUP_RUNNING;
        intent_resume(g, fx);
    }
    for (int i = 0; i < g->n_nodes; i++) {
        node_follow(g, fx, i);
    }
    decide(g, fx);
    for (int i = 0; i < g->n_nodes; i++) {
        maintenance_review(g, fx, i);
        node_follow(g, fx, i);
    }
}

enum baton_err group_step(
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
    if (group->rules_new) {
        group->rules_new = false;
        blocked_end(group, effects, "another policy was loaded");
    }
    group->move_ended = false;
    err = take_event(group, event, effects, error);
    follow_state(group, effects);
    if (group->owner != GROUP_NOBODY &&
        (group->home == GROUP_NOBODY || group->node[group->owner].state == FSM_ACTIVE)) {
        group->home = group->owner;
    }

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
    int64_t at = earlier(group->ownership->wake_ms(group), step_wake_ms(group));

    if (group->move_ended) {
        return group->now_ms;
    }
    at = sooner_ms(group, at, group_kept_ms(group));
    at = earlier(at, maintenance_wake_ms(group));
    return earlier(at, earlier(facts_wake_ms(group), alert_wake_ms(group)));
}

bool group_is_busy(const struct group *group)
{
    return group->operation.row != NULL || group->intent.kind != GROUP_MOVE_NONE;
}

int group_find_node(const struct group *group, const char *name)
{
    return names_find(NODES_OF(group), name);
}
