/* A story that fails, in two sentences: what happens, and what comes of it. */
#include "base/text.h"
#include "internal.h"

#define SUMMARY_ACTIONS_MAX 6 /* The scenario has the rest. */

static void summary_command(
    struct text_buffer *out, const struct sim *sim, const struct scenario_action *action)
{
    static const char *const words[] = {
        [GROUP_CMD_FAILOVER] = "failover",
        [GROUP_CMD_FAILBACK] = "failback",
        [GROUP_CMD_PAUSE] = "pause",
        [GROUP_CMD_RESUME] = "resume",
        [GROUP_CMD_DRILL] = "drill",
        [GROUP_CMD_CONFIRM_STOPPED] = "confirm-stopped",
        [GROUP_CMD_FENCE_DRILL] = "drill --fence",
    };

    text_append(out, "an operator runs baton %s", words[action->command]);
    if (action->node >= 0 && action->command == GROUP_CMD_CONFIRM_STOPPED) {
        text_append(out, " for %s", sim->node[action->node].name);
    } else if (action->node >= 0 && action->command == GROUP_CMD_FAILOVER) {
        text_append(out, " --to %s", sim->node[action->node].name);
    }
    text_append(out, "%s", action->force ? " --force" : "");
}

static void summary_action(
    struct text_buffer *out, const struct sim *sim, const struct scenario_action *action)
{
    char text[GROUP_TEXT_MAX];

    if (action->edit != SCENARIO_EDIT_NONE) {
        text_append(out, "the %s of the resources are changed and ", scenario_edit[action->edit]);
    }
    if (action->kind == SCENARIO_JOIN) {
        text_append(out, "a second group runs on %s", sim_place_name(sim, action->fault.place));
    } else if (action->kind == SCENARIO_RELOAD) {
        text_append(out, "batond reloads");
    } else if (action->kind == SCENARIO_FAULT) {
        sim_fault_describe(sim, &action->fault, text, sizeof text);
        text_append(out, "%s%s", text, action->second ? " for a second group" : "");
    } else if (action->kind == SCENARIO_COMMAND) {
        summary_command(out, sim, action);
    } else {
        text_append(out, "batond");
        if (action->at != GROUP_NOBODY) {
            text_append(out, " on %s", scenario_writer_daemon_name(sim, action->at));
        }
        text_append(
            out, action->kind == SCENARIO_START ? " is started"
                 : action->restart_ms >= 0      ? " is killed and restarted"
                                                : " is killed");
    }
}

void summary_write(
    const struct sim *sim, const struct sequence *sequence, const struct verdict *verdict,
    char *text, size_t size)
{
    struct text_buffer out = {.text = text, .size = size};
    int shown = sequence->n < SUMMARY_ACTIONS_MAX ? sequence->n : SUMMARY_ACTIONS_MAX;

    if (sequence->start == SEQUENCE_NONE) {
        text_append(&out, "No node serves at the start");
    } else if (sequence->start == SEQUENCE_TWO) {
        text_append(
            &out, "Both %s and %s serve at the start", sim->node[0].name, sim->node[1].name);
    } else if (sequence->n == 0) {
        text_append(&out, "One node serves, and no fault happens");
    }
    for (int i = 0; i < shown; i++) {
        text_append(
            &out, "%s %.10g s ", out.len == 0 ? "At" : "; at",
            (double)sequence->step[i].at_ms / 1000);
        summary_action(&out, sim, &sequence->step[i].action);
    }
    if (shown < sequence->n) {
        text_append(&out, "; the scenario has %d more", sequence->n - shown);
    }
    text_append(
        &out, ".\nAs a result, %s%s.", verdict->kind == EXPLORE_BLOCKED ? "the group is " : "",
        verdict->text);
    text_mend(text);
}
