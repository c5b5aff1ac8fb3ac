/* A drill: a planned move to the best standby and back, so that it is known to work, and what each
 * of the two costs the clients (outage_probe.c). Both are an operator's moves like any other: the
 * group refuses them, hooks may veto them, nothing is forced. What can't be gone on with ends where
 * the service is safe: on the node that has it. */
#include "internal.h"

#include <stdio.h>
#include <string.h>

#define DRILL_STAY_MS   3000   /* there at least, for the probes to look at it */
#define DRILL_BACK_MS   180000 /* there at most, for the old owner to be healthy again */
#define DRILL_BOOT_MS   900000 /* likewise, if it was fenced and has to boot */
#define DRILL_ANSWER_MS 3000   /* after a move, for clients to be answered */

static void drill_beat(void *arg, uint64_t request, const struct world_result *result);

void drill_arm(struct controller *c, int64_t delay_ms)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = delay_ms};

    if (c->drill.timer != 0) {
        world_cancel(c->world, c->drill.timer);
    }
    c->drill.timer = world_start(c->world, &wait, drill_beat, c);
}

void drill_disarm(struct controller *c)
{
    if (c->drill.timer != 0) {
        world_cancel(c->world, c->drill.timer);
        c->drill.timer = 0;
    }
}

void drill_tell(
    struct controller *c, enum group_drill what, int node, const int64_t *value, const char *text)
{
    struct group_event event = controller_event(c, GROUP_EV_DRILL);
    struct controller_drill *says = &c->drill.says;

    if (what < GROUP_DRILL_DONE) { /* the others are notices, too */
        controller_log(c, WORLD_INFO, node, "drill", "%s: %s", group_drill_name(what), text);
    }
    event.u.drill.value[0] = value != NULL ? value[0] : -1;
    event.u.drill.value[1] = value != NULL ? value[1] : -1;
    group_drill_take(
        &says->kept, what, event.u.drill.value, text, c->world->ops->wall_ms(c->world));
    event.u.drill.what = what;
    event.u.drill.node = node;
    event.u.drill.text = text;
    controller_feed(c, &event, NULL);
}

/* ---- The end ------------------------------------------------------------------------------- */

static void drill_end(struct controller *c, enum group_drill what, const char *text)
{
    int node = c->drill.says.away;

    drill_disarm(c);
    outage_probe_end(c);
    c->drill.says.phase = CONTROLLER_DRILL_NONE;
    drill_tell(c, what, node, what == GROUP_DRILL_DONE ? c->drill.says.outage_ms : NULL, text);
}

static void done(struct controller *c)
{
    const struct controller_drill *says = &c->drill.says;
    bool measured = says->outage_ms[0] >= 0 && says->outage_ms[1] >= 0;
    char text[GROUP_TEXT_MAX], outage[GROUP_TEXT_MAX / 2] = "", proof[GROUP_TEXT_MAX / 2] = "";

    if (c->drill.fences) {
        snprintf(
            proof, sizeof proof, "%.40s %s; ", group_node_name(c->group, says->home),
            drill_fence_describe_proof(c));
    }
    if (measured) {
        snprintf(
            outage, sizeof outage, "clients had no answer for %lld ms there and %lld ms back; ",
            (long long)says->outage_ms[0], (long long)says->outage_ms[1]);
    }
    snprintf(
        text, sizeof text, "%s%.40s and back: %sthe moves took %lld and %lld ms%s", proof,
        group_node_name(c->group, says->away), outage, (long long)says->took_ms[0],
        (long long)says->took_ms[1],
        measured ? ""
        : policy_client_endpoint(c->policy) == NULL
            ? "; what clients saw is not known: no probe of the policy asks the floating address"
            : "; what clients saw is not known: the floating address does not answer from here");
    drill_end(c, GROUP_DRILL_DONE, text);
}

/* The old owner does not have it back. */
static void stays_there(struct controller *c, const char *why)
{
    const struct group *g = c->group;
    const struct controller_drill *says = &c->drill.says;
    char text[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "the service is on %.40s, and was not moved back to %.40s: %.150s",
        group_node_name(g, g->owner), group_node_name(g, says->home), why);
    drill_end(c, GROUP_DRILL_FAILED, text);
}

static void not_there(struct controller *c)
{
    const struct group *g = c->group;
    char text[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "the move to %.40s did not succeed",
        group_node_name(g, c->drill.says.away));
    drill_end(c, GROUP_DRILL_FAILED, c->drill.heard[0] != '\0' ? c->drill.heard : text);
}

/* ---- The moves ------------------------------------------------------------------------------- */

/* A node that died a moment ago is healthy until its probes have failed often enough. So nothing is
 * stopped before the one that takes over has answered. */
static void look_first(struct controller *c, int target)
{
    c->drill.looks_ms = world_now_ms(c->world);
    schedule_look_now(c, target);
}

/* GROUP_YES: it has answered; GROUP_NO: it does not. */
static enum group_answer answers(struct controller *c, int target)
{
    const struct group_node *n = &c->group->node[target];
    int64_t now = world_now_ms(c->world);
    int64_t until = c->drill.looks_ms + c->group->rules.status_deadline_ms + DRILL_LOOK_MS;

    if (n->running_seen_ms > c->drill.looks_ms && n->running != GROUP_UNSURE) {
        return GROUP_YES;
    }
    if (n->running_seen_ms > c->drill.looks_ms || now >= until) {
        return GROUP_NO;
    }
    drill_arm(c, until - now);
    return GROUP_UNSURE;
}

static enum baton_err order_move(struct controller *c, int node, struct baton_error *error)
{
    struct group_event event = controller_event(c, GROUP_EV_OPERATOR);
    struct drill *d = &c->drill;
    enum baton_err err;

    event.u.operator.command = d->fences && node == d->says.away ? GROUP_CMD_FENCE_DRILL
                                                                 : GROUP_CMD_FAILOVER;
    event.u.operator.node = node;
    event.u.operator.by = d->by;
    event.u.operator.reason = d->reason;
    d->heard[0] = '\0';
    d->looks_ms = 0;
    outage_probe_begin(c); /* so that it has asked before anything stops */
    err = controller_feed(c, &event, error);
    if (err != BATON_OK) {
        outage_probe_end(c);
        return err;
    }
    d->move_id = c->group->move_id;
    d->began_ms = world_now_ms(c->world);
    d->over_ms = 0;
    return BATON_OK;
}

/* The move of this half is over, and clients are answered again or won't be. */
static bool is_over(struct controller *c)
{
    const struct group_move *plan = &c->group->move;
    struct drill *d = &c->drill;
    int half = d->says.phase == CONTROLLER_DRILL_BACK;
    int64_t now = world_now_ms(c->world);

    if (d->over_ms == 0) {
        if (plan->kind != GROUP_MOVE_NONE && plan->id == d->move_id) {
            return false;
        }
        d->over_ms = now;
        d->says.took_ms[half] = now - d->began_ms;
    }
    if (d->outage_probe.on && d->outage_probe.good_began_ms < d->over_ms &&
        now < d->over_ms + DRILL_ANSWER_MS) {
        drill_arm(c, d->over_ms + DRILL_ANSWER_MS - now);
        return false;
    }
    outage_probe_end(c);
    d->says.outage_ms[half] = d->outage_probe.answered ? d->outage_probe.longest_ms : -1;
    return true;
}

static bool serves(const struct group *g, int node)
{
    return g->owner == node && g->node[node].state == FSM_ACTIVE;
}

/* What stands against the way back; "" where nothing does. */
static void against_back(const struct group *g, int home, char *why, size_t size)
{
    const struct group_node *n = &g->node[home];

    why[0] = '\0';
    if (n->healthy != GROUP_YES) {
        snprintf(
            why, size, "it is %s: %s",
            n->healthy == GROUP_NO ? "not healthy" : "not known to be healthy", n->health_why);
    } else if (n->state != FSM_STANDBY) {
        snprintf(why, size, "it is not seen standing by: %s", n->status_why);
    }
}

/* True: it does. */
static bool may_go_back(struct controller *c, char *why, size_t size)
{
    struct drill *d = &c->drill;
    struct baton_error error = {0};

    if (d->looks_ms == 0) {
        look_first(c, d->says.home);
    }
    switch (answers(c, d->says.home)) {
    case GROUP_UNSURE:
        return false;
    case GROUP_NO:
        d->looks_ms = 0; /* again */
        snprintf(why, size, "it does not answer: %s", c->group->node[d->says.home].status_why);
        return false;
    case GROUP_YES:
        break;
    }
    d->says.phase = CONTROLLER_DRILL_BACK;
    if (order_move(c, d->says.home, &error) == BATON_OK) {
        return true;
    }
    d->says.phase = CONTROLLER_DRILL_STAYS;
    snprintf(why, size, "%s", error.text);
    return false;
}

/* Between the moves. */
static void stay(struct controller *c)
{
    const struct group *g = c->group;
    struct drill *d = &c->drill;
    int64_t stayed_ms = world_now_ms(c->world) - d->over_ms;
    enum group_answer proven = d->fences ? drill_fence_is_proven(c) : GROUP_YES;
    char why[GROUP_TEXT_MAX * 2];

    if (g->move.from == d->says.away && g->move.kind != GROUP_MOVE_NONE) {
        stays_there(c, "something else moves it");
        return;
    }
    if (g->owner != d->says.away || g->paused || g->blocked != GROUP_BLOCKED_NONE) {
        snprintf(
            why, sizeof why, "%s",
            g->owner != d->says.away ? "something else moved it"
            : g->paused              ? "the group was paused"
                                     : g->blocked_why);
        stays_there(c, why);
        return;
    }
    if (proven == GROUP_NO) {
        stays_there(c, "the fence did not reset it: its boot ID is unchanged");
        return;
    }
    against_back(g, d->says.home, why, sizeof why);
    if (proven == GROUP_UNSURE) {
        snprintf(why, sizeof why, "it has not reported a new boot ID; is it switched on?");
    }
    if (stayed_ms >= DRILL_STAY_MS && why[0] == '\0' && serves(g, d->says.away) &&
        may_go_back(c, why, sizeof why)) {
        return;
    }
    if (stayed_ms >= (d->fences ? DRILL_BOOT_MS : DRILL_BACK_MS)) {
        stays_there(c, why[0] != '\0' ? why : "Baton is still busy on that server");
        return;
    }
    if (d->timer == 0) {
        drill_arm(c, DRILL_LOOK_MS);
    }
}

/* The first move, once the standby has answered. */
static void set_out(struct controller *c)
{
    struct drill *d = &c->drill;
    struct baton_error error = {0};
    char why[GROUP_TEXT_MAX];
    enum group_answer answer = answers(c, d->says.away);

    if (answer == GROUP_UNSURE) {
        return;
    }
    if (answer == GROUP_NO) {
        snprintf(
            error.text, sizeof error.text, "%s does not answer: %s",
            group_node_name(c->group, d->says.away), c->group->node[d->says.away].status_why);
    } else if (
        (!d->fences || drill_fence_admit(c, d->says.home, &error) == BATON_OK) &&
        order_move(c, d->says.away, &error) == BATON_OK) {
        drill_disarm(c);
        d->says.phase = CONTROLLER_DRILL_THERE;
        return;
    }
    snprintf(why, sizeof why, "not made: %.*s", GROUP_TEXT_MAX - 16, error.text);
    drill_end(c, GROUP_DRILL_FAILED, why);
}

void drill_review(struct controller *c)
{
    const struct group *g = c->group;
    struct drill *d = &c->drill;

    if (d->says.phase == CONTROLLER_DRILL_CHECKING) {
        set_out(c);
    }
    if (d->says.phase == CONTROLLER_DRILL_THERE && is_over(c)) {
        if (!serves(g, d->says.away)) {
            not_there(c);
            return;
        }
        d->says.phase = CONTROLLER_DRILL_STAYS;
        drill_disarm(c);
    }
    if (d->says.phase == CONTROLLER_DRILL_BACK && is_over(c)) {
        if (serves(g, d->says.home)) {
            done(c);
        } else {
            stays_there(c, d->heard);
        }
    }
    if (d->says.phase == CONTROLLER_DRILL_STAYS) {
        stay(c);
    }
}

void drill_answered(struct controller *c)
{
    if (c->drill.over_ms != 0) {
        controller_settle(c);
    }
}

void drill_heard(struct controller *c, enum group_notice notice, const char *text)
{
    if (notice == GROUP_NOTICE_CANCELLED || notice == GROUP_NOTICE_FAILED) {
        snprintf(c->drill.heard, sizeof c->drill.heard, "%.*s", GROUP_TEXT_MAX - 1, text);
    }
}

/* ---- The order ------------------------------------------------------------------------------- */

/* What can't be, whenever it is. */
enum baton_err drill_may_ever(const struct controller *c, struct baton_error *error)
{
    const struct group *g = c->group;

    if (!controller_watches_all(c)) {
        return baton_fail(
            error, BATON_REFUSED,
            "with a Baton on every node nobody sees both moves of a drill: make them yourself, "
            "`baton failover %s --wait` and then `baton failback %s --wait`",
            g->name, g->name);
    }
    if (g->shadow) {
        return baton_fail(
            error, BATON_REFUSED,
            "this batond runs in shadow and takes no action: move %s with what moves it now",
            g->name);
    }
    if (g->n_nodes < 2) {
        return baton_fail(error, BATON_REFUSED, "%s has no second node to move to", g->name);
    }
    return BATON_OK;
}

/* A check that says no is a reason to mend, not to move. The facts (a fence, an exploration, the
 * last drill) are no part of a move between two healthy nodes. */
static enum baton_err is_ready(const struct controller *c, struct baton_error *error)
{
    const struct readiness *checks = c->ready.checks;
    int i;

    for (i = 0; checks != NULL && i < readiness_count(checks); i++) {
        const struct readiness_item *item = readiness_item(checks, i);

        if (item->asked && item->outcome == GROUP_FAIL && !readiness_is_fact(item)) {
            return baton_fail(
                error, BATON_REFUSED,
                "not ready for a move: %s%s%s: %s. See `baton preflight %s`; `baton failover` "
                "moves all the same",
                item->node != GROUP_NOBODY ? group_node_name(c->group, item->node) : "",
                item->node != GROUP_NOBODY ? ": " : "", item->title, item->detail, c->group->name);
        }
    }
    return BATON_OK;
}

static enum baton_err find_standby(const struct group *g, int *standby, struct baton_error *error)
{
    const struct group_node *other;
    int i;

    for (i = 0; i < g->n_nodes; i++) {
        if (i != g->owner && g->node[i].healthy == GROUP_YES && g->node[i].state == FSM_STANDBY) {
            *standby = i;
            return BATON_OK;
        }
    }
    other = &g->node[g->owner == 0];
    return baton_fail(
        error, BATON_REFUSED, "no standby is healthy for a drill: %s is %s: %s", other->name,
        other->healthy == GROUP_YES ? "not seen standing by" : "not healthy",
        other->healthy == GROUP_YES ? other->status_why : other->health_why);
}

/* More than what the group itself says of a move: a drill has time. */
enum baton_err drill_may_now(const struct controller *c, int *standby, struct baton_error *error)
{
    const struct group *g = c->group;
    enum baton_err err = drill_may_ever(c, error);

    if (err != BATON_OK) {
        return err;
    }
    if (c->drill.says.phase != CONTROLLER_DRILL_NONE) {
        return baton_fail(error, BATON_REFUSED, "a drill of %s is under way already", g->name);
    }
    err = group_admit_move(g, false, error);
    if (err != BATON_OK) {
        return err;
    }
    if (g->owner == GROUP_NOBODY || !serves(g, g->owner) ||
        g->node[g->owner].running != GROUP_YES) {
        return baton_fail(
            error, BATON_REFUSED,
            "a drill needs an active node that serves and is healthy, and %s %s",
            group_node_name(g, g->owner), g->owner == GROUP_NOBODY ? "owns the group" : "is not");
    }
    err = find_standby(g, standby, error);
    return err == BATON_OK ? is_ready(c, error) : err;
}

enum baton_err drill_begin(
    struct controller *c, bool fences, const char *by, const char *reason,
    struct baton_error *error)
{
    struct drill *d = &c->drill;
    int standby = GROUP_NOBODY, home = c->group->owner;
    char text[GROUP_TEXT_MAX];
    enum baton_err err = drill_may_now(c, &standby, error);

    if (err != BATON_OK) {
        return err;
    }
    snprintf(d->by, sizeof d->by, "%s", by);
    snprintf(
        d->reason, sizeof d->reason, "a drill%s%.200s", reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    d->fences = fences;
    d->boot = c->group->node[home].known_boot;
    d->says.home = home;
    d->says.away = standby;
    d->says.outage_ms[0] = d->says.outage_ms[1] = d->says.took_ms[0] = d->says.took_ms[1] = -1;
    drill_disarm(c);
    d->says.phase = CONTROLLER_DRILL_CHECKING;
    look_first(c, standby);
    snprintf(
        text, sizeof text, "from %.40s%s to %.40s and back, by %.60s%s%.60s",
        group_node_name(c->group, home), fences ? ", which is fenced," : "",
        group_node_name(c->group, standby), by, reason != NULL ? ": " : "",
        reason != NULL ? reason : "");
    drill_tell(c, GROUP_DRILL_BEGAN, standby, NULL, text);
    return BATON_OK;
}

/* ---- Its timer --------------------------------------------------------------------------- */

/* batond ended while one was under way: the move was resumed or undone, the way back is not made.
 */
static void interrupted(struct controller *c)
{
    char text[GROUP_TEXT_MAX];

    if (c->group->phase == GROUP_SETTLING || c->group->move.kind != GROUP_MOVE_NONE) {
        drill_arm(c, DRILL_LOOK_MS);
        return;
    }
    snprintf(
        text, sizeof text, "batond ended while it was under way; %s has the baton",
        group_node_name(c->group, c->group->owner));
    drill_tell(c, GROUP_DRILL_FAILED, c->group->owner, NULL, text);
}

static void drill_beat(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->drill.timer = 0;
    if (c->drill.says.phase != CONTROLLER_DRILL_NONE) {
        controller_settle(c);
    } else if (c->drill.says.kept.open) {
        interrupted(c);
    } else if (c->drill.says.kept.at_ms != 0) {
        drill_schedule_keep(c);
    }
}

const struct controller_drill *controller_drill(const struct controller *controller)
{
    return &controller->drill.says;
}

/* ---- Life ------------------------------------------------------------------------------------ */

void drill_start(struct controller *c, const struct group_drills *kept)
{
    c->drill.says.kept = *kept;
    c->drill.says.home = c->drill.says.away = GROUP_NOBODY;
    if (drill_may_ever(c, NULL) == BATON_OK && (kept->at_ms != 0 || kept->open)) {
        drill_arm(c, DRILL_LOOK_MS);
    }
}

void drill_stop(struct controller *c)
{
    drill_disarm(c);
    outage_probe_end(c);
}
