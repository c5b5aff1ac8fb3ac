/* Adds to the timeline why no failover happens during an outage, as `baton status --why` would
 * explain. */
#include "base/text.h"
#include "internal.h"

#include <string.h>

#define STALL_MS 10000 /* outage time before the timeline explains why no failover has begun */
#define WHY_MAX  16

/* Hashes a reason without its durations, so that "down for 12 s" and "down for 1 min 3 s" are
 * equal.
 */
static uint64_t hash_reason(const char *text)
{
    uint64_t hash = TEXT_HASH;

    while (*text != '\0') {
        size_t digits = strspn(text, "0123456789.");

        if (digits > 0) { /* and the letters of a unit */
            text += digits + strspn(text + digits, " ");
            text += strspn(text, "dhimns");
        } else if (*text++ != ' ') {
            hash = hash_mix(hash, (unsigned char)text[-1]);
        }
    }
    return hash;
}

static bool mark_reported(struct stall *stall, uint64_t reason)
{
    for (int i = 0; i < stall->n_reported; i++) {
        if (stall->reported[i] == reason) {
            return false;
        }
    }
    if (stall->n_reported == STALL_REPORTED_MAX) {
        return false;
    }
    stall->reported[stall->n_reported++] = reason;
    return true;
}

static void report_reason(struct run *run, const struct group_verdict *why)
{
    struct run_entry entry = {
        .kind = RUN_NOTICE, .node = why->node, .level = WORLD_WARNING, .name = "still"};
    bool is_held = why->hold.name != HOLD_NONE && why->answer == GROUP_YES;
    char hold[3 * GROUP_TEXT_MAX] = "";

    if (!mark_reported(&run->stall, hash_reason(is_held ? why->hold.why : why->why))) {
        return;
    }
    if (is_held) {
        snprintf(
            hold, sizeof hold, "; hold %s: %s", holds_get_row(why->hold.name)->name, why->hold.why);
    }
    trace_add_entry(
        run, &entry, "nothing moves: %s → %s: %s%s", run_node_name(run, why->node),
        fsm_state_name(why->to), why->why, hold);
}

static void report_reasons(struct run *run, const struct run_instance *instance)
{
    struct group_verdict why[WHY_MAX];
    int n = controller_get_verdicts(instance->controller, why, WHY_MAX);

    for (int i = 0; i < n && i < WHY_MAX; i++) {
        if (why[i].to == FSM_FAILING_OVER) {
            report_reason(run, &why[i]);
        }
    }
}

static bool is_any_daemon_busy(const struct run *run)
{
    for (int i = 0; i < run->n_instances; i++) {
        const struct controller *controller = run->instance[i].controller;

        if (controller != NULL && group_is_busy(controller_group(controller))) {
            return true;
        }
    }
    return false;
}

void stall_explain(struct run *run)
{
    if (!run->texts) {
        return;
    }
    if (run->snapshot.client) {
        run->stall.n_reported = 0;
    }
    if (run->snapshot.client || is_any_daemon_busy(run)) {
        run->stall.since_ms = run->sim->now_ms;
        return;
    }
    for (int i = 0; i < run->n_instances && run->sim->now_ms - run->stall.since_ms >= STALL_MS;
         i++) {
        if (run->instance[i].controller != NULL &&
            !sim_is_daemon_hung(run->sim, run->instance[i].place)) {
            report_reasons(run, &run->instance[i]);
        }
    }
}
