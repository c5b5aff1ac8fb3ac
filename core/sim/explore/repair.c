/* What ends the faults of a run: each thing that was broken is whole again, each clock right,
 * each node on. */
#include "internal.h"

#include <string.h>

static void repair_one(
    struct player *player, const struct scenario_action *action, struct verdict *verdict)
{
    uint64_t before = run_digest(player->run);

    player_do(player, action, true, verdict);
    if (player->sequence != NULL && !verdict_is_final(verdict) &&
        run_digest(player->run) != before) {
        sequence_add(player->sequence, run_now_ms(player->run), action, true);
    }
}

/* Was what this step began ended already? A clock that jumped back would jump again. */
static bool is_lifted(const struct sequence *sequence, int step, const struct scenario_action *lift)
{
    int i;

    for (i = step + 1; i < sequence->n; i++) {
        if (fault_list_same(&sequence->step[i].action, lift)) {
            return true;
        }
    }
    return false;
}

/* Of the story's actions those that are faults, or those that are commands. */
static void repair_actions(struct player *player, bool commands, struct verdict *verdict)
{
    const struct sequence *sequence = player->sequence;
    struct scenario_action action;
    int i, n = sequence->n;

    for (i = 0; i < n && !verdict_is_final(verdict); i++) {
        if (!sequence->step[i].repair && fault_list_lift(&sequence->step[i].action, &action) &&
            commands == (action.kind == SCENARIO_COMMAND) && !is_lifted(sequence, i, &action)) {
            repair_one(player, &action, verdict);
        }
    }
}

/* A clock that drifted is wrong also when it drifts no more. */
static void set_clock(
    struct player *player, int place, const int64_t *ahead_ms, const double *drift_ppm,
    struct verdict *verdict)
{
    struct scenario_action action;

    memset(&action, 0, sizeof action);
    action.at = action.node = GROUP_NOBODY;
    action.fault.place = place;
    action.fault.other = SIM_NOWHERE;
    if (*drift_ppm != 0 && !verdict_is_final(verdict)) {
        action.fault.kind = SIM_DRIFT_CLOCK;
        repair_one(player, &action, verdict);
    }
    if (*ahead_ms != 0 && !verdict_is_final(verdict)) { /* as of now, where it does not drift */
        action.fault.kind = SIM_JUMP_CLOCK;
        action.fault.ms = -*ahead_ms;
        repair_one(player, &action, verdict);
    }
}

void player_repair(struct player *player, struct verdict *verdict)
{
    const struct sim *sim = run_sim(player->run);
    struct scenario_action action;
    int i;

    repair_actions(player, false, verdict);
    memset(&action, 0, sizeof action);
    action.at = action.node = GROUP_NOBODY;
    for (i = 0; i < sim->n_nodes && !verdict_is_final(verdict); i++) {
        if (sim->node[i].on && sim->node[i].share_cut && sim->has_share) { /* it needs a reboot */
            action.fault.kind = SIM_CRASH;
            action.fault.place = SIM_NODE + i;
            action.fault.other = SIM_NOWHERE;
            repair_one(player, &action, verdict);
        }
        if (!sim->node[i].on || sim->node[i].hung) { /* a fence may have switched it off */
            action.fault.kind = SIM_RECOVER;
            action.fault.place = SIM_NODE + i;
            action.fault.other = SIM_NOWHERE;
            repair_one(player, &action, verdict);
        }
    }
    for (i = 0; i < sim->n_nodes; i++) {
        set_clock(player, SIM_NODE + i, &sim->node[i].clock_ms, &sim->node[i].drift_ppm, verdict);
    }
    if (sim->home == GROUP_NOBODY) {
        set_clock(player, SIM_CONTROLLER, &sim->clock_ms, &sim->drift_ppm, verdict);
    }
    repair_actions(player, true, verdict); /* a daemon that hung hears them now */
    player->course.repaired_ms = player->course.place_ms = run_now_ms(player->run);
}
