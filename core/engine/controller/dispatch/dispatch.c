/* Passes an event to the group's state machine, and has its effects executed. */
#include "engine/controller/internal.h"

#include <assert.h>

static void report_queue(struct controller *c)
{
    group_record_queue(
        c->group, (struct group_queue){c->step.queued_seq, schedule_delayed_checks(c)});
}

static enum baton_err process_event(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    struct group_answers answers[GROUP_NODES_MAX];
    struct group_event with_answers = *event;
    struct group_effects effects;
    enum baton_err err;

    assert(!c->stepping); /* I/O must never complete synchronously */
    c->stepping = true;
    effects.count = 0;
    for (int node = 0; node < c->group->n_nodes; node++) {
        membership_gather_answers(c, node, &answers[node]);
    }
    with_answers.answers = answers;
    report_queue(c);
    err = group_process_event(c->group, &with_answers, &effects, error);
    membership_publish_answers(c);
    executor_run_effects(c, &effects);
    report_queue(c);
    c->stepping = false;
    return err;
}

void dispatch_start_record(struct controller *c, int64_t now_ms)
{
    bool are_values_due = c->start_record.has_new_values && now_ms >= c->values_due_ms;

    if (are_values_due) {
        c->start_record.has_new_values = false;
        c->values_due_ms = now_ms + CONTROLLER_KEPT_MS;
    }
    if (c->start_record.changed || are_values_due) {
        struct group_event event = controller_make_event(c, GROUP_EV_START_RECORD);

        event.now_ms = now_ms;
        c->start_record.changed = false;
        /* placeholder until record_queue_add assigns the real journal sequence number */
        c->start_record.seq = INT64_MAX;
        (void)process_event(c, &event, NULL);
    }
}

/* Tells the group if this process was suspended, stopped or starved of CPU time. Whichever event
 * comes first afterwards must not meet the knowledge from before. */
static void report_stall(struct controller *c, int64_t now_ms)
{
    int64_t stalled_ms = schedule_measure_stall(c, now_ms);

    if (stalled_ms >= CONTROLLER_STALL_MS) {
        struct group_event event = controller_make_event(c, GROUP_EV_AWOKE);

        event.now_ms = c->awoke_ms = now_ms;
        event.u.awoke.stalled_ms = stalled_ms;
        (void)process_event(c, &event, NULL);
    }
}

/* If the saved start commands of the resources have changed, they are queued for the journal first,
 * because adopting a running service relies on them. */
enum baton_err dispatch_event(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    c->is_unsettled = true;
    report_stall(c, event->now_ms);
    dispatch_start_record(c, event->now_ms);
    return process_event(c, event, error);
}
