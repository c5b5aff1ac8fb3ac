/* What the world and the controller say, and what is made of it: counts, points for the
 * explorer, lines for people. A thing that is said twice, as the controller's log and its
 * news, is one line. Nothing is done here: whoever is told changes nothing. */
#include "base/memory.h"
#include "internal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* ---- Lines -------------------------------------------------------------------------------- */

static int add_trace_line(struct run *run, const struct run_entry *entry, const char *text)
{
    struct run_entry made = *entry;

    made.at_ms = run->sim->now_ms;
    made.text = text;
    made.baton = entry->kind == RUN_OPERATOR ? entry->baton : run->speaker;
    made.name = entry->name != NULL ? entry->name : "";
    made.command = entry->command != NULL ? entry->command : "";
    expectation_said(run, text);
    return timeline_add(&run->timeline, &made);
}

int trace_line(struct run *run, const struct run_entry *entry, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX];
    va_list args;

    if (!run->texts) {
        return -1;
    }
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return add_trace_line(run, entry, text);
}

void trace_more(struct run *run, int line, enum group_outcome outcome, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX];
    va_list args;

    if (!run->texts) {
        return;
    }
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    expectation_said(run, text);
    if (line >= 0) {
        timeline_retell(&run->timeline, line, text);
        run->timeline.entry[line].outcome = outcome;
    }
}

/* ---- Points ------------------------------------------------------------------------------- */

void trace_point(struct run *run, enum run_kind kind, int node, bool begins, const char *text)
{
    struct run_point *point = run->point;

    run->points++;
    point->kind = kind;
    point->node = node;
    point->begins = begins;
    point->copy[0] = '\0';
    if (text != NULL) {
        size_t len = strlen(text);

        len = len < sizeof point->copy ? len : sizeof point->copy - 1;
        memcpy(point->copy, text, len);
        point->copy[len] = '\0';
    }
}

const char *run_point(const struct run *run)
{
    struct run_point *point = run->point;
    const char *node = run_node_name(run, point->node);

    if (run->points == 0) {
        return "nothing yet";
    }
    switch (point->kind) {
    case RUN_PROBE:
        snprintf(point->words, sizeof point->words, "%s %s", node, point->copy);
        break;
    case RUN_STATE:
        snprintf(point->words, sizeof point->words, "%s is judged anew", node);
        break;
    case RUN_STEP:
        snprintf(
            point->words, sizeof point->words, "step %s on %s %s", point->copy, node,
            point->begins ? "begins" : "ends");
        break;
    case RUN_GRANT:
        snprintf(point->words, sizeof point->words, "a record is durable");
        break;
    default:
        snprintf(point->words, sizeof point->words, "%s", point->copy);
        break;
    }
    return point->words;
}

/* ---- The group and the truth, before and after an event ------------------------------------- */

void trace_first(struct run *run, enum scenario_never what)
{
    if (run->first_ms[what] < 0) {
        run->first_ms[what] = run->sim->now_ms;
    }
}

static bool two(unsigned serves)
{
    return (serves & (serves - 1)) != 0;
}

static void tell_two(struct run *run, const struct moment *now)
{
    struct run_entry entry = {
        .kind = RUN_OUTAGE,
        .node = GROUP_NOBODY,
        .begins = true,
        .level = WORLD_ALERT,
        .name = "two serve"};
    char names[GROUP_TEXT_MAX] = "";
    size_t used = 0;
    int i;

    if (two(now->serves)) {
        trace_first(run, SCENARIO_NEVER_TWO_SERVE);
    }
    if (!run->texts ||
        (two(now->serves) ? now->serves == run->moment.serves : !two(run->moment.serves))) {
        return;
    }
    for (i = 0; i < now->n_nodes && used < sizeof names; i++) {
        if (now->serves & 1u << i) {
            used += (size_t)snprintf(
                names + used, sizeof names - used, "%s%s", used > 0 ? " and " : "",
                run_node_name(run, i));
        }
    }
    if (two(now->serves)) {
        trace_line(run, &entry, "%s serve at once", names);
    } else {
        entry.begins = false;
        entry.level = WORLD_WARNING;
        trace_line(
            run, &entry, "two serve no longer, %s does", names[0] != '\0' ? names : "nobody");
    }
}

static void tell_outage(struct run *run, const struct moment *now)
{
    struct run_entry entry = {.kind = RUN_OUTAGE, .node = GROUP_NOBODY, .level = WORLD_WARNING};
    char text[SCENARIO_TIME_MAX];

    if (now->client && !run->served_once) {
        if (run->sim->now_ms > 0) {
            sim_account_from(run->sim); /* nobody expected service before */
            trace_line(run, &entry, "the client is served");
        }
    } else if (now->client && !run->moment.client) {
        trace_line(
            run, &entry, "the client is served again, after %s",
            scenario_time(run->sim->now_ms - run->outage_from_ms, text));
    } else if (!now->client && run->moment.client) {
        entry.begins = true;
        run->outage_from_ms = run->sim->now_ms;
        trace_line(run, &entry, "the client is not served any more");
    }
    run->served_once |= now->client;
}

static void moved_to(struct run *run, int node)
{
    if (run->last_owner != GROUP_NOBODY && run->last_owner != node) {
        run->figures.moves++;
        trace_first(run, SCENARIO_NEVER_MOVE);
        expectation_moved(run);
    }
    run->last_owner = node;
}

/* Among peers the store's word is what counts, not what each Baton makes of it. */
static void tell_store(struct run *run, const struct moment *now)
{
    struct run_entry entry = {
        .kind = RUN_GRANT, .node = now->owner, .level = WORLD_INFO, .epoch = now->epoch};

    if (now->owner == run->moment.owner && now->epoch == run->moment.epoch) {
        return;
    }
    trace_point(run, RUN_GRANT, now->owner, false, NULL);
    if (now->epoch > run->moment.epoch) {
        run->figures.grants++;
    }
    if (now->epoch < run->moment.epoch && run->fallen_ms < 0 &&
        run->effect_ms != run->sim->now_ms) {
        run->fallen_ms = run->sim->now_ms;
    }
    if (now->owner == GROUP_NOBODY) {
        trace_line(run, &entry, "nobody owns the group any more, by the store");
        return;
    }
    moved_to(run, now->owner);
    trace_line(
        run, &entry, "%s is granted the baton by the store, epoch %" PRId64,
        run_node_name(run, now->owner), now->epoch);
}

void trace_moment(struct run *run, const struct moment *now)
{
    int i;

    for (i = 0; i < now->n_nodes; i++) {
        if (now->healthy[i] != run->moment.healthy[i]) {
            trace_point(run, RUN_STATE, i, false, NULL);
        }
    }
    if (now->blocked != run->moment.blocked && now->blocked != GROUP_BLOCKED_NONE) {
        trace_first(run, SCENARIO_NEVER_BLOCKED);
    }
    if (now->serves == 0 && run->served_once) {
        trace_first(run, SCENARIO_NEVER_NOBODY);
    }
    if (now->blocked != GROUP_BLOCKED_NONE && now->blocked != run->moment.blocked) {
        const char *why =
            controller_group(run->instance[now->hold_instance].controller)->blocked_why;

        if (now->blocked == GROUP_BLOCKED_FROZEN && run->frozen_ms < 0) {
            run->frozen_ms = run->sim->now_ms;
            snprintf(run->frozen, sizeof run->frozen, "%s", why);
        } else if (now->blocked == GROUP_BLOCKED_POLICY && run->broken_ms < 0) {
            run->broken_ms = run->sim->now_ms;
            snprintf(run->broken, sizeof run->broken, "%s", why);
        }
    }
    if (run_among_peers(run)) {
        tell_store(run, now);
    }
    tell_two(run, now);
    tell_outage(run, now);
}

/* ---- Records --------------------------------------------------------------------------------- */

static void granted(struct run *run, const struct group_record *record)
{
    struct run_entry entry = {
        .kind = RUN_GRANT, .node = record->node, .level = WORLD_INFO, .epoch = record->epoch};

    if (run->setup.pool != NULL) {
        sim_back_up_store(run->sim); /* the journal has the grant before the store has */
    }
    run->figures.grants++;
    moved_to(run, record->node);
    trace_line(
        run, &entry, "%s is granted the baton, epoch %" PRId64, run_node_name(run, record->node),
        record->epoch);
    if (record->move_id != 0) {
        inject_step(run, group_step_name(GROUP_STEP_GRANT), record->node, false);
    }
}

/* Among peers each Baton writes down what it learns of the others too; the store's word is told
 * instead. */
static void recorded(struct run *run, const struct sim_trace *trace)
{
    struct run_instance *instance = &run->instance[instance_at(run, trace->place)];
    struct world *world = sim_instance_world(run->sim, trace->place);
    int64_t wall_ms = world->ops->wall_ms(world);
    int i;

    trace_point(run, RUN_GRANT, GROUP_NOBODY, false, NULL);
    for (i = 0; i < trace->n_records; i++) {
        const struct group_record *record = &trace->record[i];

        group_memory_take(&instance->memory, record, wall_ms);
        memory_set_text(&instance->memory.start_record, record->start_record);
        if (run_among_peers(run) || instance != &run->instance[run->monitor]) {
            continue;
        }
        if (record->kind == GROUP_REC_GRANT) {
            granted(run, record);
        } else if (record->kind == GROUP_REC_RELEASE) {
            trace_line(
                run,
                &(struct run_entry){.kind = RUN_GRANT,
                                    .node = GROUP_NOBODY,
                                    .level = WORLD_INFO,
                                    .epoch = record->epoch},
                "nobody owns the group");
        }
    }
}

/* ---- The log --------------------------------------------------------------------------------- */

/* What comes as news too, or as a record, is told there. */
static bool comes_twice(const struct world_log *log)
{
    int i;

    if (strcmp(log->event, "step") == 0 || strcmp(log->event, "alert") == 0 ||
        strcmp(log->event, "grant") == 0 ||
        (strcmp(log->event, "probe") == 0 && log->level == WORLD_INFO)) {
        return true;
    }
    for (i = 0; i < GROUP_NOTICES; i++) {
        if (strcmp(log->event, group_notice_name((enum group_notice)i)) == 0) {
            return true;
        }
    }
    return false;
}

static void logged(struct run *run, const struct sim_trace *trace)
{
    const struct world_log *log = trace->log;
    struct run_entry entry = {.kind = RUN_LOG, .node = trace->node, .level = log->level};

    if (run->texts && !comes_twice(log)) {
        bool of_pool = strcmp(log->event, "controllers") == 0;

        entry.name = log->event;
        trace_line(
            run, &entry, "%s%s%s: %s", of_pool ? scenario_place_name[trace->place] : log->event,
            log->node != NULL ? " on " : "", log->node != NULL ? log->node : "", log->text);
    }
}

/* ---- The world ------------------------------------------------------------------------------- */

static void changed(struct run *run, const struct sim_trace *trace)
{
    struct run_entry entry = {
        .kind = RUN_CHANGE, .node = trace->node, .name = trace->thing, .begins = trace->up};

    if (!run->texts) {
        return;
    }
    /* Where a command or a fault did it, that has a line already. */
    entry.level =
        run->effect_ms == run->sim->now_ms || request_trace_changing(run, trace->node, trace->thing)
            ? WORLD_DEBUG
            : WORLD_INFO;
    trace_line(
        run, &entry, "%s on %s is %s", trace->thing, run_node_name(run, trace->node),
        trace->up ? "up" : "down");
}

static void happened(struct run *run, const struct sim_trace *trace)
{
    struct run_entry entry = {.kind = RUN_FAULT, .node = trace->node, .level = WORLD_WARNING};
    char text[GROUP_TEXT_MAX];

    run->effect_ms = run->sim->now_ms;
    if (run->texts) {
        entry.name = sim_fault_row(trace->fault->kind)->name;
        entry.begins = !sim_fault_row(trace->fault->kind)->lifts;
        sim_fault_describe(run->sim, trace->fault, text, sizeof text);
        trace_line(run, &entry, "%s", text);
    }
}

/* The guardian is no Baton, but what it does decides. */
static void guarded(struct run *run, const struct sim_trace *trace)
{
    struct run_entry entry = {
        .kind = RUN_GUARDIAN, .node = trace->node, .begins = trace->up, .level = WORLD_WARNING};

    run->effect_ms = run->sim->now_ms;
    trace_point(
        run, RUN_GUARDIAN, trace->node, trace->up,
        trace->up ? "a guardian stops the service" : "a guardian is through");
    trace_line(
        run, &entry, "the guardian of %s %s", run_node_name(run, trace->node),
        trace->up                    ? "stops the service: the lease is not renewed"
        : trace->outcome == GROUP_OK ? "has stopped the service"
                                     : "could not stop the service");
}

/* Whose Baton does or hears this; what happens in the world is said by none. */
static int speaker_of(const struct run *run, const struct sim_trace *trace)
{
    return run_among_peers(run) && trace->place >= SIM_NODE ? trace->place - SIM_NODE
                                                            : GROUP_NOBODY;
}

void trace_world(void *arg, const struct sim_trace *trace)
{
    struct run *run = arg;

    run->speaker = speaker_of(run, trace);
    switch (trace->kind) {
    case SIM_TRACE_LOG:
        logged(run, trace);
        break;
    case SIM_TRACE_REQUEST:
        run->figures.requests++;
        if (request_trace_changes(trace->asked)) {
            trace_first(run, SCENARIO_NEVER_COMMAND);
        }
        if (run->texts) {
            request_trace_begins(run, trace);
        }
        break;
    case SIM_TRACE_ANSWER:
        run->effect_ms = trace->effect != NULL ? run->sim->now_ms : run->effect_ms;
        if (run->texts) {
            request_trace_ends(run, trace);
        }
        break;
    case SIM_TRACE_OBSERVED:
        break;
    case SIM_TRACE_RECORD:
        recorded(run, trace);
        break;
    case SIM_TRACE_FAULT:
        happened(run, trace);
        break;
    case SIM_TRACE_CHANGE:
        changed(run, trace);
        break;
    case SIM_TRACE_SERVED:
        run->served_stale = true;
        break;
    case SIM_TRACE_GUARD:
        guarded(run, trace);
        break;
    case SIM_TRACE_SELF_FENCED:
        trace_point(run, RUN_FAULT, trace->node, true, "the watcher resets a node");
        trace_line(
            run,
            &(struct run_entry){.kind = RUN_GUARDIAN, .node = trace->node, .level = WORLD_ALERT},
            "the watcher %s %s%s",
            run->sim->node[trace->node].system == SIM_WINDOWS ? "kills the resources of" : "resets",
            run_node_name(run, trace->node),
            trace->up ? ", too late: a real machine that resumes can write before that" : "");
        break;
    case SIM_TRACE_RESET:
        trace_point(run, RUN_FAULT, trace->node, true, "the watchdog resets a node");
        trace_line(
            run,
            &(struct run_entry){.kind = RUN_GUARDIAN, .node = trace->node, .level = WORLD_ALERT},
            "the watchdog switches %s off", run_node_name(run, trace->node));
        break;
    }
    run->speaker = GROUP_NOBODY;
}
