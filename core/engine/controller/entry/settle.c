/* Runs the follow-up work after events: reports steps that could not start, continues a drill,
 * evaluates the policy, and sets the wake-up timer. */
#include "engine/controller/internal.h"

void settle_group(struct controller *c)
{
    if (c->settling || !c->is_unsettled) {
        return;
    }
    c->settling = true;
    do {
        while (c->n_pending > 0) {
            struct group_event next = c->pending[--c->n_pending];

            dispatch_fact(c, &next);
        }
        drill_advance(c);
        evaluate_policy(c);
        fencing_token_schedule_checks(c);
        dispatch_start_record(c, world_now_ms(c->world));
    } while (c->n_pending > 0);
    availability_update(c);
    hold_find_report_guard(c);
    c->settling = c->is_unsettled = false;
    settle_arm_timer(c);
}

enum baton_err settle_event(
    struct controller *c, const struct group_event *event, struct baton_error *error)
{
    enum baton_err err = dispatch_event(c, event, error);

    settle_group(c);
    return err;
}

void settle_tick(struct controller *c)
{
    struct group_event event = controller_make_event(c, GROUP_EV_TICK);

    settle_fact(c, &event);
}

static void on_wakeup_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;

    (void)request;
    (void)result;
    c->wake = 0;
    c->wake_ms = GROUP_NEVER_MS;
    settle_tick(c);
}

void settle_arm_timer(struct controller *c)
{
    int64_t now = world_now_ms(c->world);
    int64_t at = group_next_wakeup_ms(c->group);

    at = c->again_ms < at ? c->again_ms : at;
    if (at == c->wake_ms && c->wake != 0) {
        return;
    }
    world_cancel_pending(c->world, &c->wake);
    c->wake_ms = at;
    if (at != GROUP_NEVER_MS) {
        c->wake = controller_start_timer(c, at > now ? at - now : 1, on_wakeup_timer, c);
    }
}
