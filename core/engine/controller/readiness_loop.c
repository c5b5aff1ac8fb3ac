/* The checks of readiness, one after another all the time: is all so that a move would need? They
 * are told to the group for its records and hooks; nothing is decided by them.
 *
 * One that says otherwise than before is asked once more before that is believed: a network
 * blinks. While a plan runs nothing is asked, so that the nodes have it for themselves.
 *
 * What no node is asked for is believed at once, and while it is not so it is looked up again soon:
 * whoever has just run `baton explore` waits to see it. So is a check that did not pass, once
 * its node has recovered. The facts of etcd are always looked up that often: all groups share one
 * survey. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

static void ready_beat(void *arg, uint64_t request, const struct world_result *result);
static void check_again(void *arg, uint64_t request, const struct world_result *result);

void readiness_loop_setup(struct controller *c, const struct controller_setup *setup)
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

static void ready_arm(struct controller *c, int64_t delay_ms)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = delay_ms};

    if (c->ready.timer != 0) {
        world_cancel(c->world, c->ready.timer);
    }
    c->ready.timer = world_start(c->world, &wait, ready_beat, c);
}

static void arm_facts(struct controller *c)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = READY_FACT_MS};

    c->ready.fact_timer = world_start(c->world, &wait, check_again, c);
}

/* ---- What is told ------------------------------------------------------------------------ */

static int count_believed(const struct controller *c, int count)
{
    int i, ok = 0;

    for (i = 0; i < count; i++) {
        ok += c->ready.believed[i] == GROUP_OK;
    }
    return ok;
}

static void ready_tell(struct controller *c, bool ready, int node, const char *why)
{
    struct group_event event = controller_event(c, GROUP_EV_READINESS);

    event.u.readiness.ready = ready;
    event.u.readiness.node = node;
    event.u.readiness.why = why;
    controller_feed(c, &event, NULL);
}

static void tell_item(struct controller *c, const struct readiness_item *item, int ok, int count)
{
    char why[GROUP_TEXT_MAX * 2];

    if (item->outcome == GROUP_OK && ok == count) {
        snprintf(why, sizeof why, "ready: all %d checks passed", count);
        ready_tell(c, true, item->node, why);
    } else if (item->outcome == GROUP_OK) {
        controller_log(
            c, WORLD_INFO, item->node, "readiness", "%s again: %s; %d of %d passed", item->title,
            item->detail, ok, count);
    } else {
        snprintf(
            why, sizeof why, "check \"%s\" %s: %.120s; %d of %d passed", item->title,
            item->outcome == GROUP_FAIL ? "failed" : "has no result", item->detail, ok, count);
        ready_tell(c, false, item->node, why);
    }
}

/* Each was made once since the start: the first word. */
static void tell_first(struct controller *c, int count)
{
    struct readiness_sum sum = readiness_sum(c->ready.checks);

    c->ready.reported = true;
    if (sum.first < 0) {
        controller_log(
            c, WORLD_INFO, GROUP_NOBODY, "readiness", "ready: all %d checks passed", count);
        return;
    }
    tell_item(c, readiness_item(c->ready.checks, sum.first), sum.ok, count);
}

/* ---- An answer --------------------------------------------------------------------------- */

static int index_of(const struct readiness *checks, const struct readiness_item *item)
{
    int i;

    for (i = 0; i < readiness_count(checks); i++) {
        if (readiness_item(checks, i) == item) {
            break;
        }
    }
    return i;
}

static void on_check_changed(
    void *arg, const struct readiness_item *item, const struct readiness_item *before)
{
    struct controller *c = arg;
    struct ready *ready = &c->ready;
    int count = readiness_count(ready->checks), index = index_of(ready->checks, item);
    bool sure = ready->doubt == index || readiness_is_fact(item);

    ready->doubt = ready->doubt == index ? -1 : ready->doubt;
    if (!before->asked) {
        ready->believed[index] = item->outcome;
        if (readiness_sum(ready->checks).asked == count) {
            tell_first(c, count);
        }
    } else if (ready->believed[index] != item->outcome && !sure) {
        ready->doubt = index;
        ready_arm(c, ready->every_ms / 4 < READY_AGAIN_MS ? ready->every_ms / 4 : READY_AGAIN_MS);
    } else if (ready->believed[index] != item->outcome) {
        ready->believed[index] = item->outcome;
        if (ready->reported) {
            tell_item(c, item, count_believed(c, count), count);
        }
    }
}

static void say_fact(void *arg, enum readiness_fact fact, struct readiness_word *word)
{
    struct controller *c = arg;

    if (fact == READINESS_DRILL) {
        readiness_drill(
            c->group->name, !controller_watches_all(c), c->ready.drilled_ms,
            c->world->ops->wall_ms(c->world), word);
    } else if (c->ready.fact != NULL) {
        c->ready.fact(c->ready.fact_arg, fact, word);
    }
}

/* ---- Asking ------------------------------------------------------------------------------ */

static bool is_busy(const struct controller *c)
{
    return group_is_busy(c->group) || c->group->phase == GROUP_SETTLING;
}

static int64_t pause_ms(const struct controller *c)
{
    int64_t pause = c->ready.every_ms / readiness_count(c->ready.checks);

    if (!c->ready.reported) {
        return pause < READY_FIRST_MS ? pause : READY_FIRST_MS;
    }
    return pause > READY_LEAST_MS ? pause : READY_LEAST_MS;
}

static void ready_beat(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct ready *ready = &c->ready;

    (void)request;
    (void)result;
    ready->timer = 0;
    if (is_busy(c)) {
        ready_arm(c, READY_WAIT_MS);
        return;
    }
    ready_arm(c, pause_ms(c));
    if (ready->doubt >= 0) {
        readiness_ask(ready->checks, ready->doubt);
        return;
    }
    readiness_ask(ready->checks, ready->next);
    ready->next = (ready->next + 1) % readiness_count(ready->checks);
}

/* Is its node well, and has recovered or come back into sight since the check was made? */
static bool is_outdated(const struct controller *c, const struct readiness_item *item)
{
    const struct group_node *node = item->node != GROUP_NOBODY ? &c->group->node[item->node] : NULL;

    return node != NULL && (node->state == FSM_STANDBY || node->state == FSM_ACTIVE) &&
           (node->state_since_ms > item->at_ms || node->status_since_ms > item->at_ms);
}

static void check_again(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    int i;

    (void)request;
    (void)result;
    arm_facts(c);
    for (i = 0; i < readiness_count(c->ready.checks) && !is_busy(c); i++) {
        const struct readiness_item *item = readiness_item(c->ready.checks, i);
        bool of_etcd = c->ready.etcd && i < READINESS_ETCD_FACTS;

        if (item->asked && (of_etcd || (item->outcome != GROUP_OK &&
                                        (readiness_is_fact(item) || is_outdated(c, item))))) {
            readiness_ask(c->ready.checks, i);
        }
    }
}

/* A drill has just ended well: no need to wait for its turn. */
void readiness_loop_recorded(struct controller *c, const struct group_record *record)
{
    int i;

    if (record->kind == GROUP_REC_MOVE_END && record->outcome == (int)GROUP_OK &&
        (record->move_kind == (int)GROUP_MOVE_FAILBACK ||
         record->move_kind == (int)GROUP_MOVE_MANUAL)) {
        c->ready.drilled_ms = c->world->ops->wall_ms(c->world);
        for (i = 0; c->ready.checks != NULL && i < readiness_count(c->ready.checks); i++) {
            if (strcmp(readiness_item(c->ready.checks, i)->name, "drill") == 0) {
                c->ready.next = i;
            }
        }
    }
}

/* ---- Life -------------------------------------------------------------------------------- */

void readiness_loop_start(struct controller *c)
{
    struct readiness_setup setup = {
        .policy = c->policy,
        .world = c->world,
        .n_nodes = c->group->n_nodes,
        .self = controller_watches_all(c) ? GROUP_NOBODY : c->first_node,
        .fencing_tokens = c->group->fencing_tokens,
        .certificates = c->ready.certificates,
        .etcd = c->ready.etcd,
        .fact = say_fact,
        .on_change = on_check_changed,
        .arg = c,
    };

    if (c->ready.every_ms == 0) {
        return;
    }
    c->ready.checks = readiness_new(&setup);
    c->ready.believed =
        memory_zeroed((size_t)readiness_count(c->ready.checks), sizeof c->ready.believed[0]);
    c->ready.next = 0;
    c->ready.doubt = -1;
    c->ready.reported = false;
    ready_arm(c, READY_START_MS < c->ready.every_ms ? READY_START_MS : c->ready.every_ms);
    arm_facts(c);
    /* At once: a certificate that has ended may be why the group never gets past settling. */
    if (c->ready.certificates) {
        readiness_ask(c->ready.checks, readiness_count(c->ready.checks) - 1);
    }
}

void readiness_loop_stop(struct controller *c)
{
    if (c->ready.timer != 0) {
        world_cancel(c->world, c->ready.timer);
        c->ready.timer = 0;
    }
    if (c->ready.fact_timer != 0) {
        world_cancel(c->world, c->ready.fact_timer);
        c->ready.fact_timer = 0;
    }
    readiness_free(c->ready.checks);
    memory_free(c->ready.believed);
    c->ready.checks = NULL;
    c->ready.believed = NULL;
}

void controller_ready_every(struct controller *controller, int64_t ready_every_ms)
{
    if (controller->ready.every_ms == ready_every_ms) {
        return;
    }
    readiness_loop_stop(controller);
    controller->ready.every_ms = ready_every_ms;
    readiness_loop_start(controller);
}
