/* Runs the readiness checks in rotation, to find out whether a move would work. The results go to
 * the group for its journal and hooks; they hold back planned moves, but no failover.
 *
 * A changed result is accepted only after a second run confirms it, to ignore network glitches. No
 * checks run during a move, and the rotation runs one at a time on a node, so that they don't load
 * the nodes.
 *
 * A built-in check of the whole group needs no confirmation, and is repeated every 15 s until it
 * passes. So is any other failed check, once its node has recovered, and otherwise every 30 s. The
 * etcd checks are always repeated at that rate, since all groups share one query. A check of the
 * group that has a question is repeated as soon as a second look can turn that into knowledge. */
#include "base/memory.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

#define QUESTION_AGAIN_MS 125000 /* just over LASTING_AFTER in open_files.lua */

void readiness_loop_init(struct controller *c, const struct controller_setup *setup)
{
    c->ready.every_ms = setup->ready_every_ms;
    c->ready.drilled_ms = setup->drilled_ms;
    c->ready.fact = setup->fact;
    c->ready.fact_arg = setup->fact_arg;
    c->ready.certificates = setup->certificates;
    c->ready.etcd = setup->etcd;
}

const struct readiness *controller_readiness(const struct controller *controller)
{
    return controller->ready.checks;
}

static void arm_timer(struct controller *c, int64_t delay_ms)
{
    controller_restart_timer(c, &c->ready.timer, delay_ms, readiness_loop_continue);
}

static int count_passed_checks(const struct controller *c, int count)
{
    int ok = 0;

    for (int i = 0; i < count; i++) {
        ok += c->ready.confirmed[i] == GROUP_OK;
    }
    return ok;
}

static void send_event(struct controller *c, bool ready, int node, const char *why)
{
    struct group_event event = controller_make_event(c, GROUP_EV_READINESS);

    event.u.readiness.ready = ready;
    event.u.readiness.node = node;
    event.u.readiness.why = why;
    settle_fact(c, &event);
}

static void report_result(
    struct controller *c, const struct readiness_item *item, int ok, int count)
{
    char why[GROUP_TEXT_MAX * 2];

    if (item->outcome == GROUP_OK && ok == count) {
        snprintf(why, sizeof why, "all %d checks passed", count);
        send_event(c, true, item->node, why);
    } else if (item->outcome == GROUP_OK) {
        controller_log(
            c, WORLD_INFO, item->node, "readiness", "check %s %s: %s; %d of %d passed", item->name,
            item->skipped ? "is skipped" : "passes again", item->detail, ok, count);
    } else {
        snprintf(
            why, sizeof why, "check %s %s: %s; %d of %d passed", item->name,
            item->outcome == GROUP_FAIL ? "failed" : "has no result", item->detail, ok, count);
        send_event(c, false, item->node, why);
    }
}

static void check_certificates(struct controller *c)
{
    if (c->ready.certificates) {
        readiness_run_check(c->ready.checks, readiness_count(c->ready.checks) - 1);
    }
}

/* Reports the overall result once every check has run for the first time. */
static void report_first_round(struct controller *c, int count)
{
    struct readiness_summary sum = readiness_summary(c->ready.checks);

    c->ready.reported = true;
    if (sum.first < 0) {
        controller_log(
            c, WORLD_INFO, GROUP_NOBODY, "readiness", "ready: all %d checks passed", count);
        return;
    }
    report_result(c, readiness_get_item(c->ready.checks, sum.first), sum.ok, count);
}

static int find_check(const struct readiness *checks, const struct readiness_item *item)
{
    int i = 0;

    while (readiness_get_item(checks, i) != item) {
        i++;
    }
    return i;
}

/* A drill's finding may have ended because the data has moved, which outdates the observation. */
static void recheck_observation(struct readiness *checks, const struct readiness_item *passed)
{
    int observed = readiness_find(checks, READINESS_OBSERVED);

    if (observed >= 0 && strcmp(passed->name, READINESS_DRILL_FINDINGS) == 0) {
        readiness_run_check(checks, observed);
    }
}

/* The data may have moved by a link that only the owner has. */
static void recheck_links(const struct controller *c, const struct readiness_item *passed)
{
    int first = readiness_find(c->ready.checks, READINESS_LINKS);

    if (first >= 0 && readiness_is_about_data(passed->name) &&
        strcmp(passed->name, READINESS_LINKS) != 0) {
        for (int node = 0; node < c->group->n_nodes; node++) {
            readiness_run_check(c->ready.checks, first + node);
        }
    }
}

/* A server that has returned may be the reference of the owner again; see reference.lua. */
static void recheck_owner(const struct controller *c, const struct readiness_item *passed)
{
    int owner = c->group->owner;

    if (owner != GROUP_NOBODY && passed->node != GROUP_NOBODY && passed->node != owner &&
        strstr(passed->name, "same-") == passed->name) {
        readiness_run_check(c->ready.checks, readiness_find(c->ready.checks, passed->name) + owner);
    }
}

/* Reports a changed result once it is confirmed. */
static void on_check_result(
    void *arg, const struct readiness_item *item, const struct readiness_item *before)
{
    struct controller *c = arg;
    struct ready *ready = &c->ready;
    int count = readiness_count(ready->checks), index = find_check(ready->checks, item);
    bool is_repeated = ready->unconfirmed == index || before->outcome == item->outcome;
    bool sure = is_repeated || readiness_is_builtin(item) || before->at_ms <= ready->requested_ms;

    if (before->outcome != GROUP_OK && item->outcome == GROUP_OK) {
        recheck_observation(ready->checks, item);
    }
    if (before->asked && before->outcome != GROUP_OK && item->outcome == GROUP_OK) {
        recheck_owner(c, item);
        recheck_links(c, item);
    }
    ready->unconfirmed = ready->unconfirmed == index ? -1 : ready->unconfirmed;
    if (!before->asked) {
        ready->confirmed[index] = item->outcome;
        if (readiness_summary(ready->checks).asked == count) {
            report_first_round(c, count);
            check_certificates(c); /* The first run has only begun to fetch those of servers. */
        } else {
            arm_timer(c, 0); /* No standby is called ready until the first round has ended. */
        }
    } else if (ready->confirmed[index] != item->outcome && !sure) {
        ready->unconfirmed = index;
        arm_timer(c, ready->every_ms / 4 < READY_AGAIN_MS ? ready->every_ms / 4 : READY_AGAIN_MS);
    } else if (ready->confirmed[index] != item->outcome) {
        ready->confirmed[index] = item->outcome;
        if (ready->reported) {
            report_result(c, item, count_passed_checks(c, count), count);
        }
    }
}

static void run_builtin_check(
    void *arg, enum readiness_fact fact, struct readiness_fact_result *fact_result)
{
    struct controller *c = arg;

    if (fact == READINESS_DRILL) {
        readiness_check_drill(
            c->group->name, c->ready.drilled_ms, c->world->ops->wall_ms(c->world), fact_result);
    } else if (c->ready.fact != NULL) {
        c->ready.fact(c->ready.fact_arg, fact, fact_result);
    }
}

static bool is_group_busy(const struct controller *c)
{
    bool awaits_boot = c->drill.state.fences && c->drill.state.phase == CONTROLLER_DRILL_WAITING;

    return group_is_busy(c->group) || c->group->phase == GROUP_SETTLING || awaits_boot ||
           policy_has_busy_server(c->policy);
}

static int64_t check_interval_ms(const struct controller *c)
{
    int64_t pause = c->ready.every_ms / readiness_count(c->ready.checks);

    if (!c->ready.reported || c->ready.hurried > 0) {
        return pause < READY_FIRST_MS ? pause : READY_FIRST_MS;
    }
    return pause > READY_LEAST_MS ? pause : READY_LEAST_MS;
}

/* Returns true while the check that precedes `index` on the same node runs. The rotation waits for
 * no other, because repeated checks may keep a node busy for good. */
static bool is_previous_running(const struct readiness *checks, int index)
{
    int count = readiness_count(checks), previous = index;

    do {
        previous = (previous + count - 1) % count;
    } while (readiness_get_item(checks, previous)->node != readiness_get_item(checks, index)->node);
    return readiness_get_item(checks, previous)->busy;
}

/* Starts the next check on each node that runs none. */
static void continue_first_round(struct readiness *checks)
{
    for (int i = 0; i < readiness_count(checks); i++) {
        const struct readiness_item *item = readiness_get_item(checks, i);

        if (!item->asked && readiness_count_running(checks, item->node) == 0) {
            readiness_run_check(checks, i);
        }
    }
}

void readiness_loop_continue(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct ready *ready = &c->ready;

    (void)request;
    (void)result;
    ready->timer = 0;
    if (is_group_busy(c)) {
        arm_timer(c, READY_WAIT_MS);
        return;
    }
    arm_timer(c, check_interval_ms(c));
    if (ready->unconfirmed >= 0) {
        readiness_run_check(ready->checks, ready->unconfirmed);
    } else if (!ready->reported) {
        continue_first_round(ready->checks);
    } else if (!is_previous_running(ready->checks, ready->next)) {
        readiness_run_check(ready->checks, ready->next);
        ready->next = (ready->next + 1) % readiness_count(ready->checks);
        if (ready->hurried > 0) {
            ready->hurried--;
        }
    }
}

/* Repeated checks must not keep a slow node too busy for those that have never run. */
static bool is_retry_due(const struct controller *c, const struct readiness_item *item)
{
    bool is_stale = item->outcome == GROUP_FAIL && c->group->now_ms - item->at_ms > READY_FACT_MS;

    if (item->outcome == GROUP_OK) {
        return item->is_question && item->node == GROUP_NOBODY &&
               c->group->now_ms - item->at_ms > QUESTION_AGAIN_MS;
    }
    if (readiness_is_builtin(item)) {
        return true;
    }
    return c->ready.reported && (is_stale || readiness_state_has_recovered(c, item));
}

static void on_retry_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->ready.fact_timer = controller_start_timer(c, READY_FACT_MS, on_retry_timer, c);
    readiness_state_follow_findings(c);
    for (int i = 0; i < readiness_count(c->ready.checks) && !is_group_busy(c); i++) {
        const struct readiness_item *item = readiness_get_item(c->ready.checks, i);
        bool of_etcd = c->ready.etcd && i < READINESS_ETCD_ACCESS;

        if (item->asked && (of_etcd || is_retry_due(c, item))) {
            readiness_run_check(c->ready.checks, i);
        }
    }
}

void readiness_loop_start(struct controller *c)
{
    struct readiness_setup setup = {
        .policy = c->policy,
        .world = c->world,
        .n_nodes = c->group->n_nodes,
        .fencing_tokens = c->group->fencing_tokens,
        .certificates = c->ready.certificates,
        .etcd = c->ready.etcd,
        .fact = run_builtin_check,
        .on_change = on_check_result,
        .arg = c,
    };

    if (c->ready.every_ms == 0) {
        return;
    }
    c->ready.checks = readiness_new(&setup);
    c->ready.confirmed =
        memory_calloc((size_t)readiness_count(c->ready.checks), sizeof c->ready.confirmed[0]);
    c->ready.next = 0;
    c->ready.unconfirmed = -1;
    c->ready.reported = false;
    arm_timer(c, READY_START_MS < c->ready.every_ms ? READY_START_MS : c->ready.every_ms);
    c->ready.fact_timer = controller_start_timer(c, READY_FACT_MS, on_retry_timer, c);
    /* Check certificates now: an expired one may be why the group never finishes starting up. */
    check_certificates(c);
}

void readiness_loop_stop(struct controller *c)
{
    world_cancel_pending(c->world, &c->ready.timer);
    world_cancel_pending(c->world, &c->ready.fact_timer);
    readiness_free(c->ready.checks);
    memory_free(c->ready.confirmed);
    c->ready.checks = NULL;
    c->ready.confirmed = NULL;
}

void controller_check_readiness(struct controller *controller)
{
    if (controller->ready.checks != NULL && !group_is_busy(controller->group)) {
        controller->ready.requested_ms = world_now_ms(controller->world);
        readiness_run_all(controller->ready.checks, 2);
    }
}

void controller_set_readiness_period(struct controller *controller, int64_t ready_every_ms)
{
    if (controller->ready.every_ms == ready_every_ms) {
        return;
    }
    readiness_loop_stop(controller);
    controller->ready.every_ms = ready_every_ms;
    readiness_loop_start(controller);
}
