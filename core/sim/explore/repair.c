/* Repairs all faults of a run: undoes each injected fault, corrects each clock, and boots each
 * node. */
#include "internal.h"

static void inject_repair(
    struct player *player, const struct scenario_action *action, struct verdict *verdict)
{
    uint64_t before = run_hash_state(player->run);

    player_inject_action(player, action, true, verdict);
    if (player->sequence != NULL && !verdict_ends_run(verdict) &&
        run_hash_state(player->run) != before) {
        sequence_add(player->sequence, run_now_ms(player->run), action, true);
    }
}

/* True if a later action already undoes this fault; undoing it twice could be a new fault. */
static bool is_undone(const struct sequence *sequence, int step, const struct scenario_action *undo)
{
    for (int i = step + 1; i < sequence->n; i++) {
        if (fault_list_is_same_action(&sequence->step[i].action, undo)) {
            return true;
        }
    }
    return false;
}

/* Undoes either the faults or the operator commands of the current fault sequence. */
static void undo_actions(struct player *player, bool commands, struct verdict *verdict)
{
    const struct sequence *sequence = player->sequence;
    struct scenario_action action;
    int n = sequence->n;

    for (int i = 0; i < n && !verdict_ends_run(verdict); i++) {
        if (!sequence->step[i].repair && fault_list_get_undo(&sequence->step[i].action, &action) &&
            commands == (action.kind == SCENARIO_COMMAND) && !is_undone(sequence, i, &action)) {
            inject_repair(player, &action, verdict);
        }
    }
}

/* Stops a clock's drift, and removes the offset that the clock has accumulated. */
static void reset_clock(
    struct player *player, int place, const int64_t *ahead_ms, const double *drift_ppm,
    struct verdict *verdict)
{
    struct scenario_action action;

    fault_list_init_action(&action, SCENARIO_FAULT);
    action.fault.place = place;
    if (*drift_ppm != 0 && !verdict_ends_run(verdict)) {
        action.fault.kind = SIM_DRIFT_CLOCK;
        inject_repair(player, &action, verdict);
    }
    if (*ahead_ms != 0 && !verdict_ends_run(verdict)) {
        action.fault.kind = SIM_JUMP_CLOCK;
        action.fault.ms = -*ahead_ms;
        inject_repair(player, &action, verdict);
    }
}

void player_repair_faults(struct player *player, struct verdict *verdict)
{
    const struct sim *sim = run_get_sim(player->run);
    struct scenario_action action;

    undo_actions(player, false, verdict);
    fault_list_init_action(&action, SCENARIO_FAULT);
    for (int i = 0; i < sim->n_nodes && !verdict_ends_run(verdict); i++) {
        action.fault.place = SIM_NODE + i;
        /* A node that was cut off from the file share or the network needs a reboot. */
        if (sim->node[i].on && sim->node[i].share_cut &&
            (sim->has_share || sim->node[i].traffic_cut)) {
            action.fault.kind = SIM_CRASH;
            inject_repair(player, &action, verdict);
        }
        if (sim->node[i].traffic_cut) { /* A second link lets Baton see the new boot. */
            action.fault.kind = SIM_PLUG_IN;
            inject_repair(player, &action, verdict);
        }
        if (!sim->node[i].on || sim->node[i].hung) { /* a fence may have switched the node off */
            action.fault.kind = SIM_RECOVER;
            inject_repair(player, &action, verdict);
        }
    }
    for (int i = 0; i < sim->n_nodes; i++) {
        reset_clock(player, SIM_NODE + i, &sim->node[i].clock_ms, &sim->node[i].drift_ppm, verdict);
    }
    if (sim->home == GROUP_NOBODY) {
        reset_clock(player, SIM_CONTROLLER, &sim->clock_ms, &sim->drift_ppm, verdict);
    }
    undo_actions(player, true, verdict); /* undo operator commands last, when no daemon hangs */
    player->history.repaired_ms = player->history.last_point_ms = run_now_ms(player->run);
}
