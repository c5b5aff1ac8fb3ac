/* Writes a failing fault sequence as a scenario with which `baton simulate` reproduces it. */
#include "base/memory.h"
#include "internal.h"

#include <stdlib.h>
#include <string.h>

#define TAIL_MS 5000 /* run time after the failure, so that the replay detects it */

/* Writes `text` as a Lua string, between `before` and `after`. */
static void write_lua_string(FILE *out, const char *before, const char *text, const char *after)
{
    fprintf(out, "%s\"", before);
    for (size_t i = 0; text[i] != '\0'; i++) {
        if (text[i] == '"' || text[i] == '\\') {
            fputc('\\', out);
        }
        if ((unsigned char)text[i] < ' ') {
            fprintf(out, "\\%03d", (unsigned char)text[i]);
        } else {
            fputc(text[i], out);
        }
    }
    fprintf(out, "\"%s", after);
}

/* Writes the rest of a Lua comment line, with control characters replaced by spaces. */
static void write_comment_line(FILE *out, const char *text)
{
    for (; *text != '\0'; text++) {
        fputc((unsigned char)*text < ' ' ? ' ' : *text, out);
    }
    fputc('\n', out);
}

static void write_operator_command(
    FILE *out, const struct sim *sim, const struct scenario_action *action)
{
    const char *node = action->node != GROUP_NOBODY ? sim->node[action->node].name : "";
    char time[SCENARIO_TIME_MAX];

    switch (action->command) {
    case GROUP_CMD_CONFIRM_STOPPED:
        write_lua_string(out, "confirm_stopped ", node, "");
        break;
    case GROUP_CMD_MAINTENANCE:
        if (action->ends_ms < 0) {
            write_lua_string(out, "maintenance ", node, "");
        } else {
            write_lua_string(out, "maintenance(", node, ", ");
            fprintf(out, "{ ends = %s })", scenario_format_seconds(action->ends_ms, time));
        }
        break;
    case GROUP_CMD_MAINTAINED:
        write_lua_string(out, "end_maintenance ", node, "");
        break;
    case GROUP_CMD_FAILOVER:
        write_lua_string(out, "failover { to = ", node, " }");
        break;
    default:
        fprintf(out, "%s()", group_command_name(action->command));
    }
}

const char *scenario_writer_daemon_name(const struct sim *sim, int at)
{
    return sim_host_name(sim, SIM_CONTROLLER + at);
}

static void write_action(FILE *out, const struct sim *sim, const struct scenario_action *action)
{
    char text[GROUP_TEXT_MAX];

    fputs(action->second ? "second_group(" : "", out);
    switch (action->kind) {
    case SCENARIO_FAULT:
        sim_fault_format(sim, &action->fault, text, sizeof text);
        fputs(text, out);
        break;
    case SCENARIO_KILL:
        if (action->at != GROUP_NOBODY) {
            write_lua_string(
                out, "kill_daemon(", scenario_writer_daemon_name(sim, action->at), ", { ");
        } else {
            fputs("kill_daemon { ", out);
        }
        if (action->edit != SCENARIO_EDIT_NONE) {
            fprintf(out, "edit = \"%s\", ", scenario_edit[action->edit]);
        }
        fprintf(
            out, "restart = %s, records = \"%s\" }%s",
            scenario_format_seconds(action->restart_ms, text),
            action->keep_records ? "kept" : "lost", action->at != GROUP_NOBODY ? ")" : "");
        break;
    case SCENARIO_COMMAND:
        write_operator_command(out, sim, action);
        break;
    case SCENARIO_START:
    case SCENARIO_ASSUME:
    case SCENARIO_KEEP:
    case SCENARIO_ALERT: /* the explorer never injects these actions */
        break;
    case SCENARIO_RELOAD:
        fprintf(out, "reload { edit = \"%s\" }", scenario_edit[action->edit]);
        break;
    case SCENARIO_STUB:
        fprintf(
            out, "%s_%s", action->down ? "fail" : "pass",
            strcmp(action->name, FAULT_LIST_CHECK) == 0 ? "check" : "probe");
        write_lua_string(out, "(", sim->node[action->node].name, ", ");
        write_lua_string(out, "", action->name, ")");
        break;
    case SCENARIO_JOIN:
        write_lua_string(out, "", sim_host_name(sim, action->fault.place), "");
        break;
    }
    fputs(action->second ? ")" : "", out);
}

static void write_initial_state(FILE *out, const struct sim *sim, enum sequence_start start)
{
    if (start == SEQUENCE_NONE) {
        fputs("  running {},\n", out);
    } else if (start == SEQUENCE_TWO) {
        write_lua_string(out, "  running { ", sim->node[0].name, ", ");
        write_lua_string(out, "", sim->node[1].name, " },\n");
    }
}

/* Returns true if a manual start may have caused a split brain, for which Baton is not to blame. */
static bool has_manual_start(const struct sequence *sequence)
{
    for (int i = 0; i < sequence->n; i++) {
        if (sequence->step[i].action.kind == SCENARIO_FAULT &&
            sequence->step[i].action.fault.kind == SIM_BRING_UP) {
            return true;
        }
    }
    return sequence->start == SEQUENCE_TWO;
}

static int count_allowed_moves(const struct sequence *sequence)
{
    int most = EXPLORE_MOVES_SPARE + (sequence->start != SEQUENCE_ONE ? 2 : 0);

    for (int i = 0; i < sequence->n; i++) {
        most += sequence->step[i].repair ? 0 : invariants_allowed_moves(&sequence->step[i].action);
    }
    return most;
}

static void write_expectation(
    FILE *out, const struct player *player, const struct sequence *sequence,
    const struct verdict *verdict, const char *command_text)
{
    char time[3][SCENARIO_TIME_MAX];
    bool is_broken_story = verdict->kind == EXPLORE_BROKEN && sequence->lasts == SEQUENCE_STORY;

    /* The limit of events applies only to a run with this expectation. */
    if (verdict->clause != NULL || is_broken_story) {
        fputs("  expect.never \"a broken promise\",\n", out);
        return;
    }
    switch (verdict->kind) {
    case EXPLORE_SPLIT_BRAIN:
        if (!has_manual_start(sequence)) {
            fputs("  expect.never \"two nodes serve\",\n", out);
        }
        break;
    case EXPLORE_UNSAFE_START: /* needs no expectation: every scenario checks for this */
        break;
    case EXPLORE_NOT_SERVED:
        fprintf(
            out, "  expect.outage { at_most = %s, from = %s, to = %s },\n",
            scenario_format_seconds(player->bound_ms, time[0]),
            scenario_format_seconds(
                sequence->repaired_ms >= 0 ? sequence->repaired_ms : 0, time[1]),
            scenario_format_seconds(sequence->end_ms + TAIL_MS, time[2]));
        break;
    case EXPLORE_LIVELOCK:
        fprintf(
            out, "  expect.moves { at_most = %d },\n",
            sequence->lasts != SEQUENCE_REPAIRED ? lasting_allowed_moves(player, sequence)
                                                 : count_allowed_moves(sequence));
        break;
    case EXPLORE_LOST_DATA:
        if (command_text != NULL) {
            scenario_format_seconds(sequence->end_ms, time[0]);
            write_lua_string(out, "  expect.not_logged(", command_text, ", ");
            fprintf(out, "{ from = %s, to = %s }),\n", time[0], time[0]);
        }
        break;
    case EXPLORE_BLOCKED:
        fputs("  expect.blocked(\"none\"),\n", out);
        break;
    case EXPLORE_FAILED_MOVE:
        fputs("  expect.never \"a failed move\",\n", out);
        break;
    default:
        fputs("  -- No expectation is needed: this error fails any simulation.\n", out);
        break;
    }
}

static char *format_scenario(
    const struct player *player, const struct sequence *sequence, const struct verdict *verdict,
    uint64_t seed, const char *command_text)
{
    const struct sim *sim = run_get_sim(player->run);
    const struct controller *controller = run_get_controller(player->run);
    char *text = NULL, time[SCENARIO_TIME_MAX];
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    fputs("-- Found by `baton explore`: ", out);
    write_comment_line(out, verdict->text);
    if (controller != NULL) {
        fputs("-- Policy: ", out);
        write_comment_line(out, policy_file(controller_policy(controller)));
    }
    if (seed != 0) {
        fprintf(
            out, "-- To repeat: baton explore … --faults 0 --seeds 1 --seed %llu\n",
            (unsigned long long)seed);
    }
    fprintf(out, "return scenario \"explored: %s\" {\n", explore_failure_name(verdict->kind));
    write_initial_state(out, sim, sequence->start);
    for (int i = 0; i < sequence->n; i++) {
        if (sequence->step[i].repair && (i == 0 || !sequence->step[i - 1].repair)) {
            fputs("  -- Repaired:\n", out);
        }
        fprintf(out, "  at(%s, ", scenario_format_seconds(sequence->step[i].at_ms, time));
        write_action(out, sim, &sequence->step[i].action);
        fputs("),\n", out);
    }
    write_expectation(out, player, sequence, verdict, command_text);
    fprintf(out, "  ends(%s),\n}\n", scenario_format_seconds(sequence->end_ms + TAIL_MS, time));
    fclose(out);
    return text;
}

/* Runs a scenario to `end_ms`. Unlike run_scenario, stops at the search's time limit. */
static enum baton_err run_with_time_limit(
    const struct player *player, struct run *run, int64_t end_ms, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    bool more = true;

    while (err == BATON_OK && more) {
        if (time_limit_must_abort(player->limit, player->began_ms)) {
            return baton_fail(
                error, BATON_TIMEOUT, "the time limit was reached while the scenario was replayed");
        }
        err = run_next_event(run, end_ms, &more, error);
    }
    return err;
}

/* Parses and runs the scenario `text` from start to end. */
static enum baton_err run_scenario_text(
    struct player *player, const char *text, bool quiet, struct scenario **scenario,
    struct run **run, struct baton_error *error)
{
    struct run_setup setup = player->setup->run;
    enum baton_err err;

    memory_select_arena(NULL, 0);
    err = scenario_read("explored.lua", text, strlen(text), setup.site, scenario, error);
    if (err != BATON_OK) {
        return err;
    }
    setup.scenario = *scenario;
    setup.seed = 1;
    setup.quiet = quiet;
    memory_select_arena(player->region, REGION_SIZE);
    err = run_new(&setup, run, error);
    if (err == BATON_OK) {
        err = run_with_time_limit(player, *run, (*scenario)->end_ms, error);
    }
    return err == BATON_OK ? run_scenario(*run, error) : err;
}

/* Replays a scenario. Returns the timeline text of the command sent at `at_ms`, or NULL. */
static char *find_misdirected_stop(struct player *player, const char *text, int64_t at_ms)
{
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    const struct run_entry *entry;
    struct baton_error error;
    char *command_text = NULL;
    int n;

    (void)run_scenario_text(player, text, false, &scenario, &run, &error);
    n = run == NULL ? 0 : run_get_entries(run, &entry);
    for (int i = 0; i < n && command_text == NULL; i++) {
        if (entry[i].at_ms == at_ms &&
            (entry[i].kind == RUN_COMMAND || entry[i].kind == RUN_HOOK)) {
            command_text = strndup(entry[i].text, 60);
        }
    }
    memory_select_arena(NULL, 0);
    scenario_free(scenario);
    player_reset(player, SEQUENCE_ONE);
    return command_text;
}

char *scenario_writer_format(
    struct player *player, const struct sequence *sequence, const struct verdict *verdict,
    uint64_t seed)
{
    char *text, *command_text;

    player_reset(player, SEQUENCE_ONE);
    text = format_scenario(player, sequence, verdict, seed, NULL);
    if (verdict->kind == EXPLORE_LOST_DATA) {
        command_text = find_misdirected_stop(player, text, sequence->end_ms);
        free(text);
        text = format_scenario(player, sequence, verdict, seed, command_text);
        free(command_text);
    }
    return text;
}

static bool is_blocked_by(const struct run *run, enum group_blocked blocked)
{
    const struct group *group = run_get_group(run);

    return group != NULL && group->blocked == blocked;
}

bool scenario_writer_verify(
    struct player *player, const char *text, const struct verdict *verdict,
    struct baton_error *error)
{
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    enum baton_err err = run_scenario_text(player, text, true, &scenario, &run, error);
    bool same = run != NULL && err == BATON_REFUSED;

    switch (verdict->kind) {
    case EXPLORE_SPLIT_BRAIN:
        same =
            same && (verdict->clause != NULL || run_get_sim(run)->count.split_brain_blamed_ms > 0);
        break;
    case EXPLORE_UNSAFE_START:
        same = same && run_get_sim(run)->unsafe.at_ms >= 0;
        break;
    case EXPLORE_FROZEN:
        same = same && is_blocked_by(run, GROUP_BLOCKED_FROZEN);
        break;
    case EXPLORE_BROKEN:
        same = err == BATON_LIMIT || (same && run_policy_error(run) != NULL);
        break;
    default:
        break;
    }
    memory_select_arena(NULL, 0);
    scenario_free(scenario);
    return same;
}
