/* Receives the results of the requests and timers that the lower layers have started. Each callback
 * has that layer read the result, and passes the event to the group. */
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

/* A fence that fails sooner is tried by each group, because a hook may treat them differently. */
#define SLOW_FAILURE_US 1000000

static void on_records_written(void *arg, int64_t seq, const struct baton_error *failed)
{
    struct controller *c = record_queue_end_write(arg, failed);
    struct group_record report = {
        .kind = GROUP_REC_WRITTEN, .node = GROUP_NOBODY, .outcome = GROUP_OK};
    struct group_event event;

    if (c == NULL) {
        return;
    }
    event = controller_make_event(c, failed == NULL ? GROUP_EV_RECORDED : GROUP_EV_UNRECORDED);
    event.u.recorded.seq = seq;
    if (failed != NULL) {
        event.u.recorded.why = failed->text;
        report.outcome = GROUP_FAIL;
        text_copy(report.text, sizeof report.text, failed->text);
    }
    settle_fact(c, &event);
    record_queue_submit(c);
    emit_record(c, &report);
}

static void on_probe_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct schedule_slot *slot = arg;
    struct controller_observation seen;

    (void)request;
    (void)result;
    slot->timer = 0;
    if (!slot_is_external(slot)) {
        if (world_now_ms(slot->controller->world) - slot->expected_ms >= CONTROLLER_STALL_MS) {
            settle_tick(slot->controller); /* It reports the stall. */
        }
        schedule_run_due(slot);
    } else if (reply_refresh_external(slot, &seen)) {
        controller_report_probe(slot->controller, &seen);
    }
}

static void on_probe_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy_result seen;
    char mount[GROUP_TEXT_MAX];

    if (reply_read(arg, request, result, &seen, mount)) {
        observation_end_task(arg, &seen);
    }
}

static bool end_opinion(
    struct schedule_slot *slot, const struct policy_result *result,
    struct controller_observation *seen, char text[GROUP_TEXT_MAX])
{
    switch (slot->question) {
    case SLOT_ASKS_WITNESS:
        return witness_end(slot, result, seen) && sessions_review(slot, seen);
    case SLOT_ASKS_WRITE:
        return slow_write_end(slot, result);
    case SLOT_ASKS_MAIL:
        return refusal_end(slot, result, seen, text);
    }
    unreachable();
}

static void on_second_opinion(void *arg, const struct policy_result *result)
{
    struct schedule_slot *slot = arg;
    struct controller_observation seen = slot_observe(slot, result);
    char text[GROUP_TEXT_MAX];

    slot->witness = nullptr;
    if (end_opinion(slot, result, &seen, text)) {
        controller_report_probe(slot->controller, &seen);
    }
}

static void on_sessions_counted(void *arg, const struct policy_result *result)
{
    struct schedule_slot *slot = arg;
    struct controller_observation seen;

    if (sessions_end(slot, result, &seen)) {
        controller_report_probe(slot->controller, &seen);
    }
}

static void on_housekeeping_done(void *arg, const struct policy_result *result)
{
    struct housekeeping *work = arg;

    (void)result;
    housekeeping_end(work);
    settle_tick(work->controller); /* It carries any new evidence. */
}

static void on_hook_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct group_failed_hook change;

    (void)request;
    (void)result;
    c->hook_failures.timer = 0;
    while (hook_failures_pop_change(c, &change)) {
        struct group_event event = controller_make_event(c, GROUP_EV_HOOK);

        event.u.hook = change;
        settle_fact(c, &event);
    }
    hook_failures_poll(c);
}

/* Makes the group run its queued step again, if it still may. */
static void on_step_granted(void *arg)
{
    struct controller *c = arg;

    c->step.queued_seq = 0;
    settle_tick(c);
    if (!c->step.busy && !c->step.turn.waiting) {
        server_release(&c->step.turn);
    }
}

/* Only `before-stop` hooks can fail here; the other wait is a timer. */
static void on_step_wait_ended(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    if (result->outcome != WORLD_OK) {
        controller_log(
            c, WORLD_WARNING, c->group->owner, "hook", "before-stop hooks: %s", result->detail);
    }
    c->step.request = 0;
    c->step.queued_seq = 0;
    settle_tick(c);
}

/* Tells all groups on the node's server that it is off. Only `fenced` of the event is used. */
static void report_power_off(struct controller *c, int node, const struct group_event *fenced)
{
    const struct server_member alone = {.controller = c, .node = node};
    const struct server_member *m = c->member != NULL ? c->member[node].server->members : &alone;

    for (; m != NULL; m = m->next) {
        struct group_event event = controller_make_event(m->controller, GROUP_EV_FENCED);

        event.u.fenced = fenced->u.fenced;
        event.u.fenced.node = m->node;
        settle_fact(m->controller, &event);
    }
}

static void share_power_off(const struct server_turn *turn, const char *detail)
{
    char why[GROUP_TEXT_MAX];
    struct group_event event = {.u.fenced = {.began_ms = turn->granted_ms, .why = why}};

    snprintf(why, sizeof why, "fenced for the group %s: %s", turn->member->group->name, detail);
    text_repair_utf8(why);
    report_power_off(turn->member->controller, turn->member->node, &event);
}

static void on_power_answer(void *arg, const struct policy_result *result)
{
    struct ping_watch *w = arg;
    struct group_event event = {
        .u.fenced = {.began_ms = w->lost_ms, .why = result->detail, .is_silent = true}};

    if (ping_watch_end_question(w, result)) {
        report_power_off(w->controller, w->node, &event);
    }
}

/* Fails the same step of the groups that have waited for this one. Otherwise they would run into a
 * dead power switch one after the other, before they could try their next fence. */
static void share_failure(
    const struct server_turn *turn, enum group_step_kind kind, const char *detail)
{
    for (struct server_member *m = turn->member->server->members; m != NULL; m = m->next) {
        struct running_step *step = &m->controller->step;

        if (step->turn.waiting && step->turn.member == m && step->turn.key == turn->key &&
            step->kind == kind && m != turn->member) {
            server_release(&step->turn);
            step->failure = detail;
            on_step_granted(m->controller);
            step->failure = NULL;
        }
    }
}

/* Passes the result of a power fence to the other groups. `turn` is a copy of that step's. */
static void share_result(
    const struct server_turn *turn, enum group_step_kind kind, const struct policy_result *result)
{
    const struct server_member *member = turn->member;

    if (turn->class != SERVER_POWER || member == NULL || member->group->shadow) {
        return;
    }
    if (result->outcome == GROUP_OK && group_node_is_clear(&member->group->node[member->node])) {
        share_power_off(turn, result->detail);
    } else if (
        result->outcome != GROUP_OK &&
        (kind == GROUP_STEP_POWER || result->latency_us >= SLOW_FAILURE_US)) {
        share_failure(turn, kind, result->detail);
    }
}

static void on_step_done(void *arg, const struct policy_result *result)
{
    struct running_step *step = arg;
    struct controller *c = step->controller;
    struct group_event event = controller_make_event(c, GROUP_EV_STEP_ENDED);
    struct server_turn turn = step->turn;
    enum group_step_kind kind = step->kind;
    int node = c->group->operation.step.node;

    server_release(&step->turn);
    step->busy = false;
    step->task = NULL;
    step->request = 0;
    event.u.step_ended.ref = step->ref;
    event.u.step_ended.outcome = result->outcome;
    event.u.step_ended.shadowed = result->shadowed;
    event.u.step_ended.status = result->status;
    event.u.step_ended.detail = result->detail;
    settle_fact(c, &event);
    share_result(&turn, kind, result);
    if (result->status != NULL) {
        housekeeping_start(c, node);
    }
}

static void on_veto_hooks_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct policy_result ended = {
        .outcome = (enum group_outcome)result->outcome,
        .shadowed = result->shadowed,
        .detail = result->detail};

    (void)request;
    on_step_done(arg, &ended);
}

static void on_token_reply(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct group_event event = fencing_token_read_reply(c, request, result);
    bool write_due = c->fencing_tokens.write_due[event.u.fencing_token.node];

    dispatch_fact(c, &event);
    fencing_token_continue(c, event.u.fencing_token.node, write_due);
    settle_group(c);
}

static void report_line(struct controller *c, const char *line, size_t length)
{
    char text[GROUP_TEXT_MAX];

    snprintf(text, sizeof text, "%.*s", (int)length, line);
    text_repair_utf8(text);
    drill_report(c, GROUP_DRILL_OBSERVED, c->drill.state.away, NULL, text);
    settle_group(c);
}

/* While the fenced node boots, the other checks would only find that it does not answer. */
static void run_drill_checks(struct controller *c)
{
    const struct controller_drill *state = &c->drill.state;

    if (!state->fences || state->phase != CONTROLLER_DRILL_WAITING) {
        readiness_run_all(c->ready.checks, 2);
        return;
    }
    for (int i = 0; i < readiness_count(c->ready.checks); i++) {
        const struct readiness_item *item = readiness_get_item(c->ready.checks, i);

        if (item->node == state->away && strcmp(item->name, READINESS_DRILL_FINDINGS) == 0) {
            readiness_run_check(c->ready.checks, i);
        }
    }
}

static void on_drill_step_done(void *arg, const struct policy_result *result)
{
    struct controller *c = arg;
    struct drill *d = &c->drill;
    const char *line = result->more != NULL ? result->more : "";

    d->task = NULL;
    if (result->outcome != GROUP_OK || c->ready.checks == NULL) {
        text_copy(d->failure, sizeof d->failure, result->detail);
        c->is_unsettled = true;
        settle_group(c);
        return;
    }
    if (d->state.phase == CONTROLLER_DRILL_OBSERVING) {
        text_copy(d->seen, sizeof d->seen, result->detail);
    }
    c->ready.requested_ms = world_now_ms(c->world);
    run_drill_checks(c);
    report_line(c, result->detail, strlen(result->detail));
    while (*line != '\0' && d->state.phase != CONTROLLER_DRILL_NONE) {
        size_t length = strcspn(line, "\n");

        report_line(c, line, length);
        line += length + (line[length] == '\n');
    }
}

static void on_drill_timer(void *arg, uint64_t request, const struct world_result *result)
{
    (void)request;
    (void)result;
    drill_handle_timer(arg);
    settle_group(arg);
}

static void on_drill_connection(void *arg, uint64_t request, const struct world_result *result)
{
    struct outage_connection *connection = arg;

    (void)request;
    outage_probe_end_connection(connection, result);
    settle_group(connection->controller);
}

const struct controller_callbacks callbacks_table = {
    .records_written = on_records_written,
    .readiness_timer = readiness_loop_continue,
    .probe_timer = on_probe_timer,
    .probe_request = on_probe_reply,
    .probe_task = observation_end_task,
    .opinion = on_second_opinion,
    .sessions = on_sessions_counted,
    .housekeeping = on_housekeeping_done,
    .hook_timer = on_hook_timer,
    .step_turn = on_step_granted,
    .step_wait = on_step_wait_ended,
    .step_task = on_step_done,
    .step_request = on_veto_hooks_done,
    .power_answer = on_power_answer,
    .token_reply = on_token_reply,
    .drill_timer = on_drill_timer,
    .drill_step = on_drill_step_done,
    .drill_connection = on_drill_connection,
};
