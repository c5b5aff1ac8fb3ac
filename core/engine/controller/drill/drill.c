/* A drill: a planned move to the best standby and back, which proves that moves work and measures
 * both outages (outage_probe.c). It first observes the service, and stops at a finding
 * (drill_observe.c). The moves are ordinary operator moves: the group may refuse them,
 * hooks may veto them, and nothing is forced. A drill that can't continue leaves the service on the
 * node where it runs. */
#include "base/date.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

#define DRILL_STAY_MS   3000   /* minimum time on the standby, for the probes to run */
#define DRILL_BACK_MS   180000 /* maximum wait for the original node to be healthy */
#define DRILL_BOOT_MS   900000 /* maximum wait for a fenced node, which has to boot */
#define DRILL_ANSWER_MS 3000   /* maximum wait after a move until clients get a reply */

void drill_set_timer(struct controller *c, int64_t delay_ms)
{
    controller_restart_timer(c, &c->drill.timer, delay_ms, c->on->drill_timer);
}

void drill_report(
    struct controller *c, enum group_drill what, int node, const int64_t *value, const char *text)
{
    struct group_event event = controller_make_event(c, GROUP_EV_DRILL);
    struct controller_drill *state = &c->drill.state;

    if (what < GROUP_DRILL_DONE) { /* the end of a drill is logged as a notification */
        controller_log(c, WORLD_INFO, node, "drill", "%s: %s", group_drill_phase_name(what), text);
    }
    event.u.drill.value[0] = value != NULL ? value[0] : -1;
    event.u.drill.value[1] = value != NULL ? value[1] : -1;
    group_apply_drill_record(
        &state->kept, what, event.u.drill.value, text, c->world->ops->wall_ms(c->world));
    event.u.drill.what = what;
    event.u.drill.node = node;
    event.u.drill.text = text;
    dispatch_fact(c, &event);
}

static void end_drill(struct controller *c, enum group_drill what, const char *text)
{
    int node = c->drill.state.away;

    c->drill.state.phase = CONTROLLER_DRILL_NONE;
    drill_stop(c);
    drill_report(c, what, node, what == GROUP_DRILL_DONE ? c->drill.state.outage_ms : NULL, text);
}

void drill_abort(struct controller *c, const char *why)
{
    char text[GROUP_TEXT_MAX];

    snprintf(text, sizeof text, "drill not started: %.*s", GROUP_TEXT_MAX - 20, why);
    c->drill.state.only_observes = false; /* A scheduled drill has not replaced the last one. */
    end_drill(c, GROUP_DRILL_FAILED, text);
}

static const char *explain_unknown_outage(const struct controller *c)
{
    if (policy_client_endpoint(c->policy) == NULL) {
        return "no probe of the policy connects to the floating address";
    }
    return "the controller can't reach the floating address";
}

static void add_interruptions(const struct controller *c, struct text_buffer *out)
{
    const struct controller_drill *state = &c->drill.state;
    bool is_measured = state->outage_ms[0] >= 0 && state->outage_ms[1] >= 0;
    char restart[DATE_SIZE], away[DATE_SIZE], back[DATE_SIZE];

    if (c->drill.restart_outage_ms > 0) {
        text_append(
            out, "; clients had no answer for %s in the restart",
            controller_format_outage(
                c->drill.restart_outage_ms, OUTAGE_PLAIN, restart, sizeof restart));
    }
    if (is_measured) {
        text_append(
            out, "%s %s on the way out and %s on the way back",
            c->drill.restart_outage_ms > 0 ? "," : "; clients had no answer for",
            date_format_duration(state->outage_ms[0], away, sizeof away),
            date_format_duration(state->outage_ms[1], back, sizeof back));
    } else if (!state->only_observes) {
        text_append(
            out, "; the moves took %s and %s; the outage is unknown: %s",
            date_format_duration(state->took_ms[0], away, sizeof away),
            date_format_duration(state->took_ms[1], back, sizeof back), explain_unknown_outage(c));
    }
}

static void pass_drill(struct controller *c)
{
    const struct drill *d = &c->drill;
    char text[GROUP_TEXT_MAX];
    struct text_buffer out = {text, sizeof text, 0};

    if (d->state.fences) {
        text_append(
            &out, "%.40s %s; ", group_node_name(c->group, d->state.home), drill_fence_describe(c));
    }
    if (d->state.only_observes) {
        text_append(&out, "nothing was moved");
    } else {
        text_append(&out, "moved to %.40s and back", group_node_name(c->group, d->state.away));
    }
    add_interruptions(c, &out);
    /* The observation has its own record, so it may be left out. */
    if (d->seen[0] != '\0' && out.len + strlen("; ") + strlen(d->seen) < sizeof text) {
        text_append(&out, "; %s", d->seen);
    }
    end_drill(c, GROUP_DRILL_DONE, text);
}

static void finish_drill(struct controller *c)
{
    if (c->drill.failure[0] != '\0') {
        end_drill(c, GROUP_DRILL_FAILED, c->drill.failure);
    } else {
        pass_drill(c);
    }
}

/* Fails a drill that could not move the service back to the original node. */
static void fail_move_back(struct controller *c, const char *why)
{
    const struct group *g = c->group;
    const struct controller_drill *state = &c->drill.state;
    char text[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "the service is on %.40s, and was not moved back to %.40s: %.150s",
        group_node_name(g, g->owner), group_node_name(g, state->home), why);
    end_drill(c, GROUP_DRILL_FAILED, text);
}

static void fail_move_away(struct controller *c)
{
    const struct group *g = c->group;
    char text[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "the move to %.40s did not succeed",
        group_node_name(g, c->drill.state.away));
    end_drill(c, GROUP_DRILL_FAILED, c->drill.move_error[0] != '\0' ? c->drill.move_error : text);
}

/* Starts a status check of the target, which must respond before anything is stopped. A node that
 * has just died still counts as healthy until its probes have failed often enough. */
static void start_target_check(struct controller *c, int target)
{
    c->drill.target_check_ms = world_now_ms(c->world);
    schedule_status_check(c, target);
}

/* Returns GROUP_YES if the drill's target node has responded, GROUP_NO if not, or GROUP_UNSURE. */
static enum group_answer poll_target_check(struct controller *c, int target)
{
    const struct group_node *n = &c->group->node[target];
    int64_t now = world_now_ms(c->world);
    int64_t until = c->drill.target_check_ms + c->group->rules.status_deadline_ms + DRILL_POLL_MS;

    if (n->status.seen_ms > c->drill.target_check_ms && n->status.running != GROUP_UNSURE) {
        return GROUP_YES;
    }
    if (n->status.seen_ms > c->drill.target_check_ms || now >= until) {
        return GROUP_NO;
    }
    drill_set_timer(c, until - now);
    return GROUP_UNSURE;
}

static enum baton_err start_move(struct controller *c, int node, struct baton_error *error)
{
    struct group_event event = controller_make_event(c, GROUP_EV_OPERATOR);
    struct drill *d = &c->drill;
    enum baton_err err;

    event.u.operator.command = d->state.fences && node == d->state.away ? GROUP_CMD_FENCE_DRILL
                                                                        : GROUP_CMD_FAILOVER;
    event.u.operator.node = node;
    event.u.operator.by = d->by;
    event.u.operator.reason = d->reason;
    d->move_error[0] = '\0';
    d->target_check_ms = 0;
    outage_probe_start(c); /* start measuring before anything is stopped */
    err = dispatch_event(c, &event, error);
    if (err != BATON_OK) {
        outage_probe_stop(c);
        return err;
    }
    d->move_id = c->group->move_id;
    d->began_ms = world_now_ms(c->world);
    d->ended_ms = 0;
    return BATON_OK;
}

/* Returns true once the current move has ended, and clients get replies or that wait timed out. */
static bool is_move_finished(struct controller *c)
{
    const struct group_move *move = &c->group->move;
    struct drill *d = &c->drill;
    int half = d->state.phase == CONTROLLER_DRILL_BACK;
    int64_t now = world_now_ms(c->world);

    if (d->ended_ms == 0) {
        if (move->kind != GROUP_MOVE_NONE && move->id == d->move_id) {
            return false;
        }
        d->ended_ms = now;
        d->state.took_ms[half] = now - d->began_ms;
    }
    if (d->outage_probe.on && d->outage_probe.good_began_ms < d->ended_ms &&
        now < d->ended_ms + DRILL_ANSWER_MS) {
        drill_set_timer(c, d->ended_ms + DRILL_ANSWER_MS - now);
        return false;
    }
    outage_probe_stop(c);
    d->state.outage_ms[half] = d->outage_probe.answered ? d->outage_probe.longest_ms : -1;
    return true;
}

static bool is_active_node(const struct group *g, int node)
{
    return g->owner == node && g->node[node].fsm.state == FSM_ACTIVE;
}

/* Writes the reason why a drill can't move the service back to its original node, or "". */
static void describe_obstacle(const struct group *g, int home, char *why, size_t size)
{
    const struct group_node *n = &g->node[home];

    why[0] = '\0';
    if (n->health.ok != GROUP_YES) {
        snprintf(
            why, size, "that node is %s: %s",
            n->health.ok == GROUP_NO ? "not healthy" : "of unknown health", n->health.why);
    } else if (n->fsm.state != FSM_STANDBY) {
        snprintf(why, size, "that node is not in Standby: %s", n->status.why);
    }
}

/* Returns an optional resource that is down on the active node, or -1. */
static int find_failed_optional(const struct group *g)
{
    for (int i = group_count_essential(&g->rules); i < g->rules.n_resources; i++) {
        const struct group_resource *r = &g->node[g->owner].status.resource[i];

        if (r->condition.value != CONDITION_WORKING && r->condition.value != CONDITION_PENDING) {
            return i;
        }
    }
    return -1;
}

/* An optional resource fails no move, but a drill is to show what a failover would lose. */
static void judge_optional(struct controller *c)
{
    const struct group *g = c->group;
    struct drill *d = &c->drill;
    int failed = find_failed_optional(g);
    char reason[GROUP_TEXT_MAX];

    if (failed < 0 || d->had_optional_failure || d->failure[0] != '\0') {
        return;
    }

    const char *why = g->node[g->owner].status.resource[failed].optional.why;

    condition_format_reason(g, g->owner, failed, reason, sizeof reason);
    snprintf(
        d->failure, sizeof d->failure, "the optional resource %.50s did not work on %.40s: %.120s",
        g->rules.resource[failed].name, g->node[g->owner].name, why[0] != '\0' ? why : reason);
    text_repair_utf8(d->failure);
}

/* Starts the move back if the original node responds. Returns true if the move has begun. */
static bool try_move_back(struct controller *c, char *why, size_t size)
{
    struct drill *d = &c->drill;
    struct baton_error error = {0};

    if (d->target_check_ms == 0) {
        start_target_check(c, d->state.home);
    }
    switch (poll_target_check(c, d->state.home)) {
    case GROUP_UNSURE:
        return false;
    case GROUP_NO:
        d->target_check_ms = 0; /* repeat the status check on the next call */
        snprintf(
            why, size, "that node does not answer: %s", c->group->node[d->state.home].status.why);
        return false;
    case GROUP_YES:
        break;
    }
    judge_optional(c);
    d->state.phase = CONTROLLER_DRILL_BACK;
    if (start_move(c, d->state.home, &error) == BATON_OK) {
        drill_observe_judge(c, false);
        return true;
    }
    d->state.phase = CONTROLLER_DRILL_WAITING;
    snprintf(why, size, "%s", error.text);
    return false;
}

/* Waits on the standby until the service can move back, or fails the drill. */
static void await_move_back(struct controller *c)
{
    const struct group *g = c->group;
    struct drill *d = &c->drill;
    int64_t stayed_ms = world_now_ms(c->world) - d->ended_ms;
    enum group_answer proven = d->state.fences ? drill_fence_result(c) : GROUP_YES;
    char why[GROUP_TEXT_MAX * 2];

    if (g->move.from == d->state.away && g->move.kind != GROUP_MOVE_NONE) {
        fail_move_back(c, "another move is in progress");
        return;
    }
    if (g->owner != d->state.away) {
        fail_move_back(c, "another move has changed the active node");
        return;
    }
    if (g->wanted != GROUP_WANT_RUNNING) {
        fail_move_back(c, "the group was paused or stopped");
        return;
    }
    if (g->blocked != GROUP_BLOCKED_NONE) {
        fail_move_back(c, g->blocked_why);
        return;
    }
    if (proven == GROUP_NO) {
        fail_move_back(c, "the fence did not reset that node: its boot ID is unchanged");
        return;
    }
    describe_obstacle(g, d->state.home, why, sizeof why);
    if (proven == GROUP_UNSURE) {
        snprintf(why, sizeof why, "that node has not reported a new boot ID; is it switched on?");
    }
    if (drill_observe_is_busy(c) && stayed_ms < DRILL_BACK_MS) {
        return;
    }

    bool awaits_optional = group_is_starting_optional(g) && stayed_ms < DRILL_BACK_MS / 2;

    if (stayed_ms >= DRILL_STAY_MS && !awaits_optional && why[0] == '\0' &&
        is_active_node(g, d->state.away) && try_move_back(c, why, sizeof why)) {
        return;
    }
    if (stayed_ms >= (d->state.fences ? DRILL_BOOT_MS : DRILL_BACK_MS)) {
        fail_move_back(c, why[0] != '\0' ? why : "an operation is still running on that node");
        return;
    }
    if (d->timer == 0) {
        drill_set_timer(c, DRILL_POLL_MS);
    }
}

static void end_observation(struct controller *c)
{
    struct drill *d = &c->drill;
    char text[GROUP_TEXT_MAX];

    drill_observe_judge(c, true);
    d->restart_outage_ms = controller_sum_outages(c) - d->earlier_outage_ms;
    if (d->failure[0] == '\0' && !is_active_node(c->group, d->state.home)) {
        snprintf(d->failure, sizeof d->failure, "the service has failed, or was moved");
    }
    if (d->failure[0] != '\0') {
        snprintf(
            text, sizeof text, "%s: %.*s",
            d->state.only_observes ? "drill failed" : "drill stopped before the move",
            GROUP_TEXT_MAX - 32, d->failure);
        end_drill(c, GROUP_DRILL_FAILED, text);
        return;
    }
    if (d->state.only_observes) {
        pass_drill(c);
        return;
    }
    d->state.phase = CONTROLLER_DRILL_CHECKING;
    start_target_check(c, d->state.away);
}

/* Starts the first move once the standby has responded. */
static void start_move_away(struct controller *c)
{
    struct drill *d = &c->drill;
    struct baton_error error = {0};
    enum group_answer answer = poll_target_check(c, d->state.away);

    if (answer == GROUP_UNSURE) {
        return;
    }
    if (answer == GROUP_NO) {
        snprintf(
            error.text, sizeof error.text, "%s does not answer: %s",
            group_node_name(c->group, d->state.away), c->group->node[d->state.away].status.why);
    } else if (
        (!d->state.fences || drill_fence_check(c, d->state.home, &error) == BATON_OK) &&
        start_move(c, d->state.away, &error) == BATON_OK) {
        world_cancel_pending(c->world, &c->drill.timer);
        d->state.phase = CONTROLLER_DRILL_OUTBOUND;
        return;
    }
    drill_abort(c, error.text);
}

/* A drill does not pass if the service fails between its moves, even if a repair has helped. */
static void note_failure(struct controller *c)
{
    const struct group *g = c->group;
    struct drill *d = &c->drill;
    bool is_down = controller_last_outage(c)->is_open && c->outage.opened_ms > d->ended_ms;

    if (d->failure[0] == '\0' && (is_down || !is_active_node(g, d->state.away))) {
        snprintf(
            d->failure, sizeof d->failure, "the service failed on %.40s, after its move there",
            group_node_name(g, d->state.away));
    }
}

void drill_advance(struct controller *c)
{
    const struct group *g = c->group;
    struct drill *d = &c->drill;

    if (d->state.phase == CONTROLLER_DRILL_OBSERVING && !drill_observe_is_busy(c)) {
        end_observation(c);
    }
    if (d->state.phase == CONTROLLER_DRILL_CHECKING) {
        start_move_away(c);
    }
    if (d->state.phase == CONTROLLER_DRILL_OUTBOUND && is_move_finished(c)) {
        if (!is_active_node(g, d->state.away)) {
            fail_move_away(c);
            return;
        }
        d->state.phase = CONTROLLER_DRILL_WAITING;
        world_cancel_pending(c->world, &c->drill.timer);
        drill_observe_start(c, POLICY_DRILL_VERIFY);
    }
    if (d->state.phase == CONTROLLER_DRILL_BACK && is_move_finished(c)) {
        if (is_active_node(g, d->state.home)) {
            finish_drill(c);
        } else {
            fail_move_back(c, d->move_error);
        }
    }
    if (d->state.phase == CONTROLLER_DRILL_WAITING) {
        note_failure(c);
        await_move_back(c);
    }
}

/* Refuses a drill in shadow mode, and for a group with only one node. */
enum baton_err drill_check_supported(const struct controller *c, struct baton_error *error)
{
    const struct group *g = c->group;

    if (g->shadow) {
        return baton_fail(
            error, BATON_REFUSED,
            "this batond runs in shadow mode and takes no action: move %s with your current "
            "failover tool",
            g->name);
    }
    if (g->n_nodes < 2) {
        return baton_fail(error, BATON_REFUSED, "%s has no second node to move to", g->name);
    }
    return BATON_OK;
}

/* Describes a readiness check that has failed. The built-in checks (fence configured, policy
 * simulated, recent drill) are ignored: they don't affect a move between two healthy nodes. */
static const char *find_failed_check(const struct controller *c, char *text, size_t size)
{
    const struct readiness *checks = c->ready.checks;

    for (int i = 0; checks != NULL && i < readiness_count(checks); i++) {
        const struct readiness_item *item = readiness_get_item(checks, i);
        bool is_judged_anew = strcmp(item->name, READINESS_DRILL_FINDINGS) == 0;
        bool is_optional = strstr(item->name, READINESS_OPTIONAL) == item->name;

        if (item->asked && item->outcome == GROUP_FAIL && !readiness_is_builtin(item) &&
            !is_judged_anew && !is_optional) {
            snprintf(
                text, size,
                "not ready for a move: %s%s%s (check %s). See `baton preflight %s`; `baton "
                "failover --force` moves anyway",
                item->node != GROUP_NOBODY ? group_node_name(c->group, item->node) : "",
                item->node != GROUP_NOBODY ? ": " : "", item->detail, item->name, c->group->name);
            return text;
        }
    }
    return nullptr;
}

/* Returns the best standby for a drill, or else any. */
static int choose_standby(const struct group *g)
{
    int standby = g->owner == 0;

    for (int i = 0; i < g->n_nodes; i++) {
        if (group_is_fit_for_drill(g, i)) {
            standby = i;
            if (!group_is_unrepaired(g, i)) {
                break;
            }
        }
    }
    return standby;
}

static enum baton_err check_active_node(const struct controller *c, struct baton_error *error)
{
    enum baton_err err = drill_check_supported(c, error);

    if (err != BATON_OK) {
        return err;
    }
    if (c->drill.state.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(
            error, BATON_REFUSED, "a drill of %s is under way already", c->group->name);
    }
    return holds_check(
        c->group, &(struct hold_request){.kind = HOLD_DRILL, .node = GROUP_NOBODY}, error);
}

/* A drill is never urgent, so its conditions are stricter than those of an ordinary move. */
enum baton_err drill_check_preconditions(
    const struct controller *c, bool is_scheduled, int *standby, struct baton_error *error)
{
    enum baton_err err = check_active_node(c, error);
    char check[2 * GROUP_TEXT_MAX];
    struct hold_request request = {
        .kind = HOLD_DRILL,
        .node = choose_standby(c->group),
        .is_scheduled = is_scheduled,
        .failed_check = find_failed_check(c, check, sizeof check)};

    *standby = request.node;
    return err == BATON_OK ? holds_check(c->group, &request, error) : err;
}

/* An observation needs no standby. It is judged by the checks of one, if possible a healthy one. */
static enum baton_err check_observation(
    const struct controller *c, int *standby, struct baton_error *error)
{
    if (check_active_node(c, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (readiness_find(c->ready.checks, READINESS_DRILL_FINDINGS) < 0) {
        return baton_fail(
            error, BATON_REFUSED, "an observation needs the periodic checks, which are off");
    }
    *standby = choose_standby(c->group);
    return BATON_OK;
}

static void report_beginning(struct controller *c, const char *reason)
{
    const struct drill *d = &c->drill;
    const char *home = group_node_name(c->group, d->state.home);
    char route[GROUP_TEXT_MAX / 2], text[GROUP_TEXT_MAX];

    if (d->state.only_observes) {
        snprintf(route, sizeof route, "on %.40s, without a move", home);
    } else {
        snprintf(
            route, sizeof route, "from %.40s%s to %.40s and back", home,
            d->state.fences ? ", which is fenced," : "", group_node_name(c->group, d->state.away));
    }
    snprintf(
        text, sizeof text, "%s, by %.60s%s%.60s", route, d->by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_report(c, GROUP_DRILL_BEGAN, d->state.away, NULL, text);
}

enum baton_err drill_begin(
    struct controller *c, enum group_command kind, const char *by, const char *reason,
    struct baton_error *error)
{
    struct drill *d = &c->drill;
    int standby = GROUP_NOBODY, home = c->group->owner;
    enum baton_err err = kind == GROUP_CMD_OBSERVE
                             ? check_observation(c, &standby, error)
                             : drill_check_preconditions(c, false, &standby, error);

    if (err != BATON_OK) {
        return err;
    }
    snprintf(d->by, sizeof d->by, "%s", by);
    snprintf(
        d->reason, sizeof d->reason, "a drill%s%.200s", reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    d->state.fences = kind == GROUP_CMD_FENCE_DRILL;
    d->state.only_observes = kind == GROUP_CMD_OBSERVE;
    d->boot = c->group->node[home].status.known_boot;
    d->state.home = home;
    d->state.away = standby;
    d->state.outage_ms[0] = d->state.outage_ms[1] = d->state.took_ms[0] = d->state.took_ms[1] = -1;
    world_cancel_pending(c->world, &c->drill.timer);
    d->seen[0] = d->failure[0] = '\0';
    d->had_optional_failure = find_failed_optional(c->group) >= 0;
    d->earlier_outage_ms = controller_sum_outages(c);
    d->state.phase = CONTROLLER_DRILL_OBSERVING;
    drill_observe_start(c, POLICY_DRILL_OBSERVE);
    report_beginning(c, reason);
    return BATON_OK;
}

/* Fails a drill that a batond restart interrupted; the service is not moved back. */
static void fail_interrupted_drill(struct controller *c)
{
    char text[GROUP_TEXT_MAX];

    if (c->group->phase == GROUP_SETTLING || c->group->move.kind != GROUP_MOVE_NONE) {
        drill_set_timer(c, DRILL_POLL_MS);
        return;
    }
    snprintf(
        text, sizeof text, "batond ended during the drill; the active node is %s",
        group_node_name(c->group, c->group->owner));
    drill_report(c, GROUP_DRILL_FAILED, c->group->owner, NULL, text);
}

void drill_handle_timer(struct controller *c)
{
    c->drill.timer = 0;
    if (c->drill.state.phase != CONTROLLER_DRILL_NONE) {
        c->is_unsettled = true;
    } else if (c->drill.state.kept.open) {
        fail_interrupted_drill(c);
    } else if (c->drill.state.kept.at_ms != 0) {
        drill_schedule_poll(c);
    }
}

const struct controller_drill *controller_drill_state(const struct controller *controller)
{
    return &controller->drill.state;
}

void drill_init(struct controller *c, const struct group_drills *kept)
{
    c->drill.state.kept = *kept;
    c->drill.state.home = c->drill.state.away = GROUP_NOBODY;
    if (drill_check_supported(c, NULL) == BATON_OK && (kept->at_ms != 0 || kept->open)) {
        drill_set_timer(c, DRILL_POLL_MS);
    }
}

void drill_stop(struct controller *c)
{
    drill_observe_cancel(c);
    world_cancel_pending(c->world, &c->drill.timer);
    outage_probe_stop(c);
}
