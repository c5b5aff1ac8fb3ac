/* Summarises a failing fault sequence in two sentences: the faults, and their result. */
#include "base/text.h"
#include "internal.h"

#define SUMMARY_ACTIONS_MAX 6 /* most faults that a failure's summary lists */

static void describe_command(
    struct text_buffer *out, const struct sim *sim, const struct scenario_action *action)
{
    if (action->command == GROUP_CMD_MAINTAINED) {
        text_append(out, "the maintenance of %s ends", sim->node[action->node].name);
        return;
    }
    text_append(out, "an operator runs baton %s", group_command_name(action->command));
    if (action->command == GROUP_CMD_CONFIRM_STOPPED || action->command == GROUP_CMD_MAINTENANCE) {
        text_append(out, " for %s", sim->node[action->node].name);
    } else if (action->command == GROUP_CMD_FAILOVER) {
        text_append(out, " --to %s", sim->node[action->node].name);
    }
}

static void describe_action(
    struct text_buffer *out, const struct sim *sim, const struct scenario_action *action)
{
    char text[GROUP_TEXT_MAX];

    if (action->edit == SCENARIO_EDIT_ADD) {
        text_append(out, "%s is added to the resources and ", SCENARIO_ADDED);
    } else if (action->edit != SCENARIO_EDIT_NONE) {
        text_append(out, "the %s of the resources are changed and ", scenario_edit[action->edit]);
    }
    if (action->kind == SCENARIO_JOIN) {
        text_append(
            out, "a second service group also runs on node %s",
            sim_host_name(sim, action->fault.place));
    } else if (action->kind == SCENARIO_STUB) {
        text_append(
            out, "\"%s\" %s on %s", action->name, action->down ? "fails" : "passes",
            sim->node[action->node].name);
    } else if (action->kind == SCENARIO_RELOAD) {
        text_append(out, "batond reloads");
    } else if (action->kind == SCENARIO_FAULT) {
        sim_fault_describe(sim, &action->fault, text, sizeof text);
        text_append(out, "%s%s", text, action->second ? " for a second group" : "");
    } else if (action->kind == SCENARIO_COMMAND) {
        describe_command(out, sim, action);
    } else {
        text_append(out, "batond");
        if (action->at != GROUP_NOBODY) {
            text_append(out, " on %s", scenario_writer_daemon_name(sim, action->at));
        }
        text_append(out, " is killed and restarted");
    }
}

void summary_describe_failure(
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
        describe_action(&out, sim, &sequence->step[i].action);
    }
    if (shown < sequence->n) {
        text_append(&out, "; the scenario has %d more", sequence->n - shown);
    }
    text_append(&out, ".\nAs a result, %s.", verdict->text);
    text_repair_utf8(text);
}
