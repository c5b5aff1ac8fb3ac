/* A story as a scenario that `baton simulate` replays to the same failure. */
#include "base/memory.h"
#include "internal.h"

#include <stdlib.h>
#include <string.h>

#define TAIL_MS 5000 /* after the failure, so that it is seen */

static void put_time(FILE *out, int64_t ms)
{
    if (ms % 1000 == 0) {
        fprintf(out, "%lld", (long long)(ms / 1000));
    } else {
        char text[32];
        int n = snprintf(
            text, sizeof text, "%lld.%03lld", (long long)(ms / 1000), (long long)(ms % 1000));

        while (text[n - 1] == '0') {
            text[--n] = '\0';
        }
        fputs(text, out);
    }
}

static void put_lua_string(FILE *out, const char *text, size_t most)
{
    size_t i;

    fputc('"', out);
    for (i = 0; i < most && text[i] != '\0'; i++) {
        if (text[i] == '"' || text[i] == '\\') {
            fputc('\\', out);
        }
        if ((unsigned char)text[i] < ' ') {
            fprintf(out, "\\%03d", (unsigned char)text[i]);
        } else {
            fputc(text[i], out);
        }
    }
    fputc('"', out);
}

/* For a comment: one line. */
static void put_line(FILE *out, const char *text)
{
    for (; *text != '\0'; text++) {
        fputc((unsigned char)*text < ' ' ? ' ' : *text, out);
    }
    fputc('\n', out);
}

static void put_text_option(FILE *out, const char *key, const char *text, size_t most)
{
    fprintf(out, "%s = ", key);
    put_lua_string(out, text, most);
}

/* { to = …, force = true, at = …, reason = … } */
static void put_options(FILE *out, const struct sim *sim, const struct scenario_action *action)
{
    bool to = action->command == GROUP_CMD_FAILOVER && action->node != GROUP_NOBODY;

    fputs("{ ", out);
    if (to) {
        put_text_option(out, "to", sim->node[action->node].name, SIM_NAME_MAX);
        fputs(", ", out);
    }
    if (action->force) {
        fputs("force = true, ", out);
    }
    if (action->at != GROUP_NOBODY) {
        put_text_option(out, "at", sim->node[action->at].name, SIM_NAME_MAX);
        fputs(", ", out);
    }
    put_text_option(out, "reason", action->reason, GROUP_TEXT_MAX);
    fputs(" }", out);
}

static void put_command(FILE *out, const struct sim *sim, const struct scenario_action *action)
{
    static const char *const words[] = {
        [GROUP_CMD_FAILOVER] = "failover ", [GROUP_CMD_FAILBACK] = "failback ",
        [GROUP_CMD_PAUSE] = "pause ",       [GROUP_CMD_RESUME] = "resume ",
        [GROUP_CMD_DRILL] = "drill ",       [GROUP_CMD_FENCE_DRILL] = "fence_drill ",
    };

    if (action->command == GROUP_CMD_CONFIRM_STOPPED) {
        fputs("confirm_stopped(", out);
        put_lua_string(out, action->node < 0 ? "" : sim->node[action->node].name, SIM_NAME_MAX);
        fputs(", ", out);
        put_options(out, sim, action);
        fputs(")", out);
        return;
    }
    fputs(words[action->command], out);
    put_options(out, sim, action);
}

const char *scenario_writer_daemon_name(const struct sim *sim, int at)
{
    return sim_place_name(sim, (sim->peers ? SIM_NODE : SIM_CONTROLLER) + at);
}

static void put_action(FILE *out, const struct sim *sim, const struct scenario_action *action)
{
    char text[GROUP_TEXT_MAX];

    fputs(action->second ? "second_group(" : "", out);
    switch (action->kind) {
    case SCENARIO_FAULT:
        sim_fault_print(sim, &action->fault, text, sizeof text);
        fputs(text, out);
        break;
    case SCENARIO_KILL:
        if (action->at != GROUP_NOBODY) {
            fputs("kill_daemon(", out);
            put_lua_string(out, scenario_writer_daemon_name(sim, action->at), SIM_NAME_MAX);
            fputs(", { ", out);
        } else {
            fputs("kill_daemon { ", out);
        }
        if (action->edit != SCENARIO_EDIT_NONE) {
            fprintf(out, "edit = \"%s\", ", scenario_edit[action->edit]);
        }
        if (action->restart_ms >= 0) {
            fputs("restart = ", out);
            put_time(out, action->restart_ms);
            fputs(", ", out);
        }
        fprintf(
            out, "records = \"%s\" }%s", action->keep_records ? "kept" : "lost",
            action->at != GROUP_NOBODY ? ")" : "");
        break;
    case SCENARIO_START:
        if (action->at != GROUP_NOBODY) {
            fputs("start_daemon ", out);
            put_lua_string(out, scenario_writer_daemon_name(sim, action->at), SIM_NAME_MAX);
        } else {
            fputs("start_daemon()", out);
        }
        break;
    case SCENARIO_COMMAND:
        put_command(out, sim, action);
        break;
    case SCENARIO_ALERT: /* no explorer's menu has it */
        break;
    case SCENARIO_RELOAD:
        fprintf(out, "reload { edit = \"%s\" }", scenario_edit[action->edit]);
        break;
    case SCENARIO_JOIN:
        put_lua_string(out, sim_place_name(sim, action->fault.place), SIM_NAME_MAX);
        break;
    }
    fputs(action->second ? ")" : "", out);
}

static void put_start(FILE *out, const struct sim *sim, enum sequence_start start)
{
    if (start == SEQUENCE_NONE) {
        fputs("  running {},\n", out);
    } else if (start == SEQUENCE_TWO) {
        fputs("  running { ", out);
        put_lua_string(out, sim->node[0].name, SIM_NAME_MAX);
        fputs(", ", out);
        put_lua_string(out, sim->node[1].name, SIM_NAME_MAX);
        fputs(" },\n", out);
    }
}

/* A hand that brought something up may be the first to let two serve; that is no one's fault. */
static bool by_hand(const struct sequence *sequence)
{
    int i;

    for (i = 0; i < sequence->n; i++) {
        if (sequence->step[i].action.kind == SCENARIO_FAULT &&
            sequence->step[i].action.fault.kind == SIM_BRING_UP) {
            return true;
        }
    }
    return sequence->start == SEQUENCE_TWO;
}

static int moves_allowed(const struct sequence *sequence)
{
    int most = EXPLORE_MOVES_SPARE + (sequence->start != SEQUENCE_ONE ? 2 : 0);

    for (int i = 0; i < sequence->n; i++) {
        most += sequence->step[i].repair ? 0 : invariants_moves(&sequence->step[i].action);
    }
    return most;
}

static void put_expectation(
    FILE *out, const struct player *player, const struct sequence *sequence,
    const struct verdict *verdict, const char *said)
{
    switch (verdict->kind) {
    case EXPLORE_SPLIT_BRAIN:
        if (!by_hand(sequence)) {
            fputs("  expect.never \"two nodes serve\",\n", out);
        }
        break;
    case EXPLORE_UNSAFE_START: /* every run checks it */
        break;
    case EXPLORE_NOT_SERVED:
        fputs("  expect.outage { at_most = ", out);
        put_time(out, player->bound_ms);
        fputs(", from = ", out);
        put_time(out, sequence->repaired_ms >= 0 ? sequence->repaired_ms : 0);
        fputs(", to = ", out);
        put_time(out, sequence->end_ms + TAIL_MS);
        fputs(" },\n", out);
        break;
    case EXPLORE_LIVELOCK:
        fprintf(out, "  expect.moves { at_most = %d },\n", moves_allowed(sequence));
        break;
    case EXPLORE_LOST_DATA:
        if (said != NULL) {
            fputs("  expect.not_logged(", out);
            put_lua_string(out, said, 60);
            fputs(", { from = ", out);
            put_time(out, sequence->end_ms);
            fputs(", to = ", out);
            put_time(out, sequence->end_ms);
            fputs(" }),\n", out);
        }
        break;
    case EXPLORE_BLOCKED:
        fputs("  expect.blocked(\"none\"),\n", out);
        break;
    case EXPLORE_FAILED_MOVE:
        fputs("  expect.never \"a failed move\",\n", out);
        break;
    case EXPLORE_FROZEN:
    case EXPLORE_BROKEN:
        fputs("  -- This fails every run, whatever the scenario expects.\n", out);
        break;
    }
}

static char *write_text(
    const struct player *player, const struct sequence *sequence, const struct verdict *verdict,
    uint64_t seed, const char *said)
{
    const struct sim *sim = run_sim(player->run);
    const struct controller *controller = run_controller(player->run);
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    int i;

    fputs("-- Found by `baton explore`: ", out);
    put_line(out, verdict->text);
    if (controller != NULL) {
        fputs("-- Policy: ", out);
        put_line(out, policy_file(controller_policy(controller)));
    }
    if (seed != 0) {
        fprintf(out, "-- Again: baton explore … --seeds 1 --seed %llu\n", (unsigned long long)seed);
    }
    fprintf(out, "return scenario \"explored: %s\" {\n", explore_failure_name(verdict->kind));
    put_start(out, sim, sequence->start);
    for (i = 0; i < sequence->n; i++) {
        if (sequence->step[i].repair && (i == 0 || !sequence->step[i - 1].repair)) {
            fputs("  -- Repaired:\n", out);
        }
        fputs("  at(", out);
        put_time(out, sequence->step[i].at_ms);
        fputs(", ", out);
        put_action(out, sim, &sequence->step[i].action);
        fputs("),\n", out);
    }
    put_expectation(out, player, sequence, verdict, said);
    fputs("  ends(", out);
    put_time(out, sequence->end_ms + TAIL_MS);
    fputs("),\n}\n", out);
    fclose(out);
    return text;
}

/* run_scenario goes on from there; by itself it would not heed the limit. */
static enum baton_err go_to_end(
    const struct player *player, struct run *run, int64_t end_ms, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    bool more = true;

    while (err == BATON_OK && more) {
        if (time_limit_cuts(player->limit, player->began_ms)) {
            return baton_fail(
                error, BATON_TIMEOUT, "the time limit was reached while the scenario was replayed");
        }
        err = run_step(run, end_ms, &more, error);
    }
    return err;
}

/* A run of the text, from its beginning to its end. */
static enum baton_err play_text(
    struct player *player, const char *text, bool quiet, struct scenario **scenario,
    struct run **run, struct baton_error *error)
{
    struct run_setup setup = player->setup->run;
    enum baton_err err;

    memory_use(NULL, 0);
    err = scenario_read("explored.lua", text, strlen(text), setup.site, scenario, error);
    if (err != BATON_OK) {
        return err;
    }
    setup.scenario = *scenario;
    setup.seed = 1;
    setup.quiet = quiet;
    memory_use(player->region, player->region_size);
    err = run_new(&setup, run, error);
    if (err == BATON_OK) {
        err = go_to_end(player, *run, (*scenario)->end_ms, error);
    }
    return err == BATON_OK ? run_scenario(*run, error) : err;
}

/* The line of the timeline that says what was done to the wrong node. */
static char *line_said(struct player *player, const char *text, int64_t at_ms)
{
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    const struct run_entry *entry;
    struct baton_error error;
    char *said = NULL;
    int n, i;

    play_text(player, text, false, &scenario, &run, &error);
    n = run == NULL ? 0 : run_entries(run, &entry);
    for (i = 0; i < n && said == NULL; i++) {
        if (entry[i].at_ms == at_ms &&
            (entry[i].kind == RUN_COMMAND || entry[i].kind == RUN_HOOK)) {
            said = strdup(entry[i].text);
        }
    }
    memory_use(NULL, 0);
    scenario_free(scenario);
    player_begin(player, SEQUENCE_ONE);
    return said;
}

char *scenario_writer_write(
    struct player *player, const struct sequence *sequence, const struct verdict *verdict,
    uint64_t seed)
{
    char *text, *said;

    player_begin(player, SEQUENCE_ONE);
    text = write_text(player, sequence, verdict, seed, NULL);
    if (verdict->kind == EXPLORE_LOST_DATA) {
        said = line_said(player, text, sequence->end_ms);
        free(text);
        text = write_text(player, sequence, verdict, seed, said);
        free(said);
    }
    return text;
}

static bool holds(const struct run *run, enum group_blocked blocked)
{
    int i;

    for (i = 0; i < run_instances(run); i++) {
        const struct controller *controller = run_controller_at(run, i);

        if (controller != NULL && controller_group(controller)->blocked == blocked) {
            return true;
        }
    }
    return false;
}

bool scenario_writer_replays(
    struct player *player, const char *text, const struct verdict *verdict,
    struct baton_error *error)
{
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    enum baton_err err = play_text(player, text, true, &scenario, &run, error);
    bool same = run != NULL && err == BATON_REFUSED;

    switch (verdict->kind) {
    case EXPLORE_SPLIT_BRAIN:
        same = same && run_sim(run)->count.two_blamed_ms > 0;
        break;
    case EXPLORE_UNSAFE_START:
        same = same && run_sim(run)->unsafe.at_ms >= 0;
        break;
    case EXPLORE_FROZEN:
        same = same && (holds(run, GROUP_BLOCKED_FROZEN) || player->setup->run.peers != NULL);
        break;
    case EXPLORE_BROKEN:
        same = err == BATON_LIMIT || (same && holds(run, GROUP_BLOCKED_POLICY));
        break;
    default:
        break;
    }
    memory_use(NULL, 0);
    scenario_free(scenario);
    return same;
}
