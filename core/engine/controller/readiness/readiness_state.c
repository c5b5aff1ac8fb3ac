/* What the readiness checks have found, and when they must run again. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

void readiness_state_hurry(struct controller *c)
{
    if (c->ready.checks == NULL) {
        return;
    }
    if (c->ready.reported && c->ready.hurried == 0 && c->ready.unconfirmed < 0) {
        controller_restart_timer(c, &c->ready.timer, READY_WAIT_MS, c->on->readiness_timer);
    }
    c->ready.hurried = readiness_count(c->ready.checks);
}

bool readiness_state_has_recovered(const struct controller *c, const struct readiness_item *item)
{
    for (int i = 0; i < c->group->n_nodes; i++) {
        const struct group_node *node = &c->group->node[i];

        if ((item->node == i || item->node == GROUP_NOBODY) &&
            (node->fsm.state == FSM_STANDBY || node->fsm.state == FSM_ACTIVE) &&
            (node->fsm.since_ms > item->at_ms || node->status.since_ms > item->at_ms)) {
            return true;
        }
    }
    return false;
}

/* Counts a planned move as a drill, and makes the check for a recent drill run next. */
static void count_drill(struct controller *c)
{
    int index = readiness_find(c->ready.checks, "drill");

    c->ready.drilled_ms = c->world->ops->wall_ms(c->world);
    if (index >= 0) {
        c->ready.next = index;
    }
}

/* The check "tested" must see the new owner serve, however short its turn is. */
static void check_new_owner(struct controller *c)
{
    int first = readiness_find(c->ready.checks, "tested");

    if (first >= 0 && c->group->owner != GROUP_NOBODY) {
        readiness_run_check(c->ready.checks, first + c->group->owner);
    }
}

static bool has_results(const struct controller *c)
{
    return c->ready.checks != NULL && readiness_summary(c->ready.checks).asked > 0;
}

/* Many checks look at the running service, or compare a standby with the owner. */
static void repeat_checks(struct controller *c)
{
    c->ready.requested_ms = world_now_ms(c->world);
    readiness_state_hurry(c);
}

bool controller_is_rechecking(const struct controller *controller)
{
    const struct ready *ready = &controller->ready;

    return ready->checks != nullptr && (!ready->reported || ready->hurried > 0);
}

static int count_findings(const struct controller *c)
{
    const struct group *g = c->group;
    int count = readiness_summary(c->ready.checks).fail;

    for (const struct group_node *node = g->node; node < g->node + g->n_nodes; node++) {
        for (int i = 0; i < g->rules.n_probes; i++) {
            count += group_probe_warns(&g->rules, &node->health.probe[i]);
        }
    }
    return count;
}

void readiness_state_follow_findings(struct controller *c)
{
    struct ready *ready = &c->ready;
    int64_t now_ms = world_now_ms(c->world);
    int count = count_findings(c);
    bool has_run = controller_is_rechecking(c) || now_ms - ready->requested_ms < 2 * READY_FACT_MS;
    /* A finding that flaps must not keep the nodes busy. */
    bool is_too_soon = ready->found_ms != 0 && now_ms - ready->found_ms < ready->every_ms / 2;

    if (count > ready->n_findings && !has_run && !is_too_soon) {
        ready->found_ms = now_ms;
        readiness_state_hurry(c);
    }
    ready->n_findings = count;
}

void readiness_state_handle_record(struct controller *c, const struct group_record *record)
{
    bool has_moved = record->kind == GROUP_REC_MOVE_END && record->outcome == (int)GROUP_OK;
    bool is_planned = record->move_kind == (int)GROUP_MOVE_FAILBACK ||
                      record->move_kind == (int)GROUP_MOVE_MANUAL;
    bool is_grant_or_resume = record->kind == GROUP_REC_GRANT || record->kind == GROUP_REC_RESUME;
    bool has_returned = record->kind == GROUP_REC_TRANSITION && record->from == (int)FSM_DEGRADED &&
                        record->to == (int)FSM_STANDBY;

    if (has_moved && is_planned) {
        count_drill(c);
    }
    if (has_moved) {
        check_new_owner(c);
    }
    if (has_moved ? has_results(c) : c->ready.reported && is_grant_or_resume) {
        repeat_checks(c);
    }
    if (has_returned && c->ready.reported) { /* Its last results are from before its fault. */
        readiness_state_hurry(c);
    }
}

static bool fails_on_owner(const struct controller *c, const char *name)
{
    for (int i = 0; i < readiness_count(c->ready.checks); i++) {
        const struct readiness_item *item = readiness_get_item(c->ready.checks, i);

        if (item->node == c->group->owner && strcmp(item->name, name) == 0) {
            return item->outcome == GROUP_FAIL;
        }
    }
    return false;
}

static bool is_finding(const struct controller *c, const struct readiness_item *item)
{
    return item->node != GROUP_NOBODY && item->outcome == GROUP_FAIL &&
           strstr(item->name, READINESS_OPTIONAL) != item->name && !fails_on_owner(c, item->name);
}

enum group_answer controller_is_observed(const struct controller *controller)
{
    int index = readiness_find(controller->ready.checks, READINESS_OBSERVED);
    const struct readiness_item *item =
        index >= 0 ? readiness_get_item(controller->ready.checks, index) : NULL;

    if (item == NULL || !item->asked) {
        return GROUP_UNSURE;
    }
    return item->outcome == GROUP_OK && !item->skipped ? GROUP_YES : GROUP_NO;
}

bool readiness_state_find_failure(const struct controller *c, int node, char why[GROUP_TEXT_MAX])
{
    if (controller_is_observed(c) == GROUP_NO) {
        snprintf(
            why, GROUP_TEXT_MAX,
            "Baton has not observed where the service keeps its data (to do that: baton drill %s "
            "--observe)",
            c->group->name);
        return true;
    }
    for (int i = 0; c->ready.checks != NULL && i < readiness_count(c->ready.checks); i++) {
        const struct readiness_item *item = readiness_get_item(c->ready.checks, i);

        if (item->node == node && is_finding(c, item)) {
            snprintf(
                why, GROUP_TEXT_MAX, "the check %s fails on %s: %s", item->name,
                c->group->node[node].name, item->detail);
            text_repair_utf8(why);
            return true;
        }
    }
    return false;
}

void readiness_state_list_findings(const struct controller *c, char finding[][GROUP_TEXT_MAX])
{
    memset(finding, 0, (size_t)c->group->n_nodes * GROUP_TEXT_MAX);
    for (int i = 0; c->ready.checks != NULL && i < readiness_count(c->ready.checks); i++) {
        const struct readiness_item *item = readiness_get_item(c->ready.checks, i);

        if (is_finding(c, item) && !readiness_state_has_recovered(c, item) &&
            finding[item->node][0] == '\0') {
            snprintf(
                finding[item->node], GROUP_TEXT_MAX, "the check %s fails on %s: %s", item->name,
                c->group->node[item->node].name, item->detail);
            text_repair_utf8(finding[item->node]);
        }
    }
}

bool readiness_state_is_starting(const struct controller *c)
{
    return c->ready.checks != NULL && !c->ready.reported;
}
