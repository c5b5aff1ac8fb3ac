/* Handles alarms from an external monitoring system: passes each to the group and to the policy's
 * alert probes, and describes the result for the sender. */
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

const char *controller_alert_result_name(enum controller_alert_result end)
{
    static const char *const names[] = {
        [CONTROLLER_ALERT_NOTED] = "noted",     [CONTROLLER_ALERT_OBSERVED] = "observed",
        [CONTROLLER_ALERT_NOTHING] = "nothing", [CONTROLLER_ALERT_REFUSED] = "refused",
        [CONTROLLER_ALERT_WAITS] = "waits",     [CONTROLLER_ALERT_MOVES] = "moves",
    };

    return names[end];
}

/* Returns true if an alarm or all-clear applies to `node`. An all-clear needs all alarms closed. */
static bool affects_node(
    const struct controller *c, const struct controller_alert *alert, int about, int node)
{
    if (alert->down) {
        return node == about;
    }
    return (about == GROUP_NOBODY || about == node) &&
           group_find_open_alert(c->group, node) == NULL;
}

/* Reports an external alarm to the probes that such alarms feed. Returns the number of probes. */
static int report_to_probes(struct controller *c, const struct controller_alert *alert, int about)
{
    const struct policy_table *table = policy_definition(c->policy);
    struct controller_observation result = {.outcome = alert->down ? GROUP_FAIL : GROUP_OK};
    char detail[GROUP_TEXT_MAX];
    int count = 0;

    snprintf(
        detail, sizeof detail, "%s, says %.40s%s%.*s%s%.60s", alert->down ? "down" : "all clear",
        alert->by, alert->name[0] != '\0' ? ": " : "", (int)strcspn(alert->name, "#"), alert->name,
        alert->text[0] != '\0' ? ": " : "", alert->text);
    result.detail = detail;
    result.reply = group_plain_reply(result.outcome);
    for (result.probe = 0; result.probe < table->rules.n_probes; result.probe++) {
        if (table->rules.probe[result.probe].role != GROUP_ROLE_ALERT) {
            continue;
        }
        count++;
        for (result.node = 0; result.node < c->group->n_nodes; result.node++) {
            if (affects_node(c, alert, about, result.node)) {
                controller_report_probe(c, &result);
                schedule_alert_expiry(c, result.node, result.probe);
            }
        }
    }
    return count;
}

/* Explains why the move that an alarm has requested has not begun. */
static void explain_pending_move(const struct controller *c, struct controller_alert_reply *answer)
{
    bool back = c->group->alerts.wants == GROUP_MOVE_FAILBACK;
    enum fsm_state to = back ? FSM_FAILING_BACK : FSM_FAILING_OVER;

    for (const struct group_verdict *why = c->why; why < c->why + c->n_why; why++) {
        const struct group_alert *other = back ? NULL : group_find_open_alert(c->group, why->node);

        if (why->to == to) {
            const char *obstacle = why->hold.name != HOLD_NONE ? why->hold.why : why->why;

            answer->end = CONTROLLER_ALERT_WAITS;
            snprintf(
                answer->text, sizeof answer->text,
                "a %s to %s is pending, for %d minutes at most: %s%s",
                back ? "failback" : "failover", group_node_name(c->group, why->node),
                (int)(GROUP_WANTED_MS / 60000),
                other != NULL ? "the node that would take over has an alarm too, from " : "",
                other != NULL ? other->by : obstacle);
            return;
        }
    }
    answer->end = CONTROLLER_ALERT_REFUSED;
    snprintf(
        answer->text, sizeof answer->text,
        "the policy has no transition to %s that could make this move", fsm_state_name(to));
}

static void build_reply(
    const struct controller *c, int64_t previous_move_id, int listeners,
    const struct group_alert_answer *result, struct controller_alert_reply *answer)
{
    const struct group_move *move = &c->group->move;

    snprintf(answer->text, sizeof answer->text, "%s", result->text);
    if (move->id > previous_move_id &&
        (move->kind == GROUP_MOVE_FAILOVER || move->kind == GROUP_MOVE_FAILBACK)) {
        answer->end = CONTROLLER_ALERT_MOVES;
        snprintf(
            answer->text, sizeof answer->text, "a %s from %s to %s begins%s",
            group_move_kind_name(move->kind), group_node_name(c->group, move->from),
            group_node_name(c->group, move->target),
            c->group->shadow ? ", but shadow mode only logs it" : "");
    } else if (result->end == GROUP_ALERT_WANTED) {
        explain_pending_move(c, answer);
    } else if (result->end == GROUP_ALERT_NOTED && listeners > 0) {
        answer->end = CONTROLLER_ALERT_OBSERVED;
        snprintf(
            answer->text, sizeof answer->text,
            "the alarm is recorded: the policy evaluates it together with its probes");
    } else if (result->end == GROUP_ALERT_NOTED) {
        answer->end = CONTROLLER_ALERT_NOTED;
        snprintf(
            answer->text, sizeof answer->text,
            "the alarm causes no move: %s. To let alarms act: <set name=\"alerts\" "
            "value=\"command\"/>; see baton-policy(7), ALARMS FROM OUTSIDE",
            result->text);
    } else {
        answer->end = result->end == GROUP_ALERT_REFUSED ? CONTROLLER_ALERT_REFUSED
                                                         : CONTROLLER_ALERT_NOTHING;
    }
}

void controller_handle_alert(
    struct controller *controller, const struct controller_alert *alert,
    struct controller_alert_reply *answer)
{
    struct controller *c = controller;
    struct group_event event = controller_make_event(c, GROUP_EV_ALERT);
    struct group_alert_answer result;
    int64_t previous_move_id = c->group->move_id;
    int listeners;

    event.u.alert.down = alert->down;
    event.u.alert.node = alert->node;
    event.u.alert.name = alert->name;
    event.u.alert.by = alert->by;
    event.u.alert.text = alert->text;
    event.u.alert.answer = &result;
    event.u.alert.since_ms =
        alert->since_ms == 0 ? INT64_MIN
                             : event.now_ms - (c->world->ops->wall_ms(c->world) - alert->since_ms);
    dispatch_fact(c, &event);
    listeners = report_to_probes(c, alert, result.about);
    settle_group(c);
    build_reply(c, previous_move_id, listeners, &result, answer);
    controller_log(
        c, WORLD_INFO, alert->node, "alert", "%s by %s%s%.*s: %s",
        alert->down ? "down" : "all clear", alert->by, alert->name[0] != '\0' ? ", " : "",
        (int)strcspn(alert->name, "#"), alert->name, answer->text);
}
