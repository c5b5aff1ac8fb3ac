/* The controller's news: steps, notices, probes whose status changed. */
#include "internal.h"

#include <stdio.h>
#include <string.h>

static void news_status(struct run *run, const struct group_record *news, const char *words)
{
    struct run_entry entry = {.kind = RUN_PROBE, .node = news->node, .level = WORLD_INFO};

    if (run->speaker != GROUP_NOBODY && run->speaker != news->node) {
        return; /* its own Baton has said it */
    }
    trace_point(run, RUN_PROBE, news->node, false, words);
    entry.outcome = (enum group_outcome)news->to;
    entry.name = news->name;
    trace_line(run, &entry, "%s %s", run_node_name(run, news->node), words);
}

static void news_step(
    struct run *run, const struct group *g, const struct group_record *news, const char *words)
{
    bool begins = news->kind == GROUP_REC_STEP_RUNS;
    struct run_entry entry = {
        .kind = RUN_STEP,
        .node = news->node,
        .begins = begins,
        .level = controller_level(news),
        .epoch = news->epoch,
        .outcome = (enum group_outcome)news->outcome,
        .name = begins ? news->text : news->name};

    trace_point(run, RUN_STEP, news->node, begins, entry.name);
    inject_step(run, entry.name, news->node, begins);
    if (begins && news->move_kind == GROUP_MOVE_REMEDIATION && news->step == 0 &&
        news->attempt <= 1) {
        livelock_remediation(run, g, &g->move);
        if (news->step_kind != GROUP_STEP_REMEDIATION) { /* A restart is known by its name too. */
            inject_step(
                run, g->rules.remediation[g->move.remediation].action.name, news->node, true);
        }
    }
    if (begins && news->step_kind == GROUP_STEP_FENCE) {
        trace_first(run, SCENARIO_NEVER_FENCE);
    }
    if (begins && news->attempt > 1) {
        trace_line(run, &entry, "%s begins, attempt %d", words, news->attempt);
    } else {
        trace_line(run, &entry, "%s%s", words, begins ? " begins" : "");
    }
}

/* A node's state changes, and the notice that comes with it gives the same reason: once is
 * enough. */
static void say_once(struct run *run, const struct group_record *news)
{
    struct run_entry *state;

    if (run->state_line < 0) {
        return;
    }
    state = &run->timeline.entry[run->state_line];
    if (state->at_ms == run->sim->now_ms && state->node == news->node &&
        (news->notice == GROUP_NOTICE_COMPLETED || strstr(news->text, run->state_why) != NULL)) {
        char text[GROUP_TEXT_MAX];

        snprintf(
            text, sizeof text, "%s %s → %s", run_node_name(run, state->node),
            fsm_state_name(state->from), fsm_state_name(state->to));
        timeline_retell(&run->timeline, run->state_line, text);
    }
    run->state_line = -1;
}

static void news_transition(struct run *run, const struct group_record *news, const char *words)
{
    struct run_entry entry = {.kind = RUN_STATE, .node = news->node, .level = WORLD_INFO};

    entry.from = (enum fsm_state)news->from;
    entry.to = (enum fsm_state)news->to;
    run->state_line = trace_line(run, &entry, "%s", words);
    snprintf(run->state_why, sizeof run->state_why, "%s", news->text);
}

static void news_notice(struct run *run, const struct group_record *news)
{
    struct run_entry entry = {
        .kind = RUN_NOTICE, .node = news->node, .level = controller_level(news)};

    if (news->notice == GROUP_NOTICE_DOWN || news->notice == GROUP_NOTICE_UP) {
        return; /* the timeline has the outage as the simulated client saw it */
    }
    if (news->notice == GROUP_NOTICE_FAILOVER && news->move_kind != (int)GROUP_MOVE_MANUAL) {
        trace_first(run, SCENARIO_NEVER_FAILOVER);
    } else if (news->notice == GROUP_NOTICE_FAILOVER || news->notice == GROUP_NOTICE_FAILBACK) {
        trace_first(run, SCENARIO_NEVER_FAILBACK);
    } else if (news->notice == GROUP_NOTICE_FAILED) {
        trace_first(run, SCENARIO_NEVER_FAILED);
    }
    trace_point(run, RUN_NOTICE, news->node, true, news->text);
    say_once(run, news);
    entry.name = group_notice_name(news->notice);
    trace_line(run, &entry, "%s", news->text);
}

/* What came of a command that another node's Baton carried out. */
static void news_answer(struct run *run, const struct group_record *news)
{
    bool refused = news->outcome == GROUP_FAIL;
    struct run_entry entry = {
        .kind = RUN_OPERATOR,
        .node = news->node,
        .baton = run->speaker,
        .level = refused ? WORLD_WARNING : WORLD_INFO,
        .outcome = (enum group_outcome)news->outcome};

    trace_line(run, &entry, "answer to the operator: %s%s", refused ? "refused: " : "", news->text);
}

void controller_trace(
    void *arg, const struct controller *controller, const struct group_record *news)
{
    const struct run_instance *instance = arg;
    const struct group *g = controller_group(controller);
    struct run *run = instance->run;
    char text[CONTROLLER_WORDS_MAX];
    const char *words =
        run->texts || news->kind == GROUP_REC_PROBE ? controller_words(g, news, text) : "";

    run->speaker = instance->node;
    switch (news->kind) {
    case GROUP_REC_OBSERVED:
        run->figures.probes++;
        break;
    case GROUP_REC_PROBE:
        news_status(run, news, words);
        break;
    case GROUP_REC_STEP_RUNS:
    case GROUP_REC_STEP_END:
        news_step(run, g, news, words);
        break;
    case GROUP_REC_GRANT: /* The grant of an adoption is no step: nothing is under way then. */
        if (!run_among_peers(run) && g->move.kind != GROUP_MOVE_NONE) {
            inject_step(run, group_step_name(GROUP_STEP_GRANT), news->node, true);
        }
        break;
    case GROUP_REC_TRANSITION:
        news_transition(run, news, words);
        break;
    case GROUP_REC_NOTICE:
        news_notice(run, news);
        break;
    case GROUP_REC_ANSWER:
        news_answer(run, news);
        break;
    default:
        break;
    }
    run->speaker = GROUP_NOBODY;
    if (run->setup.news != NULL) {
        run->setup.news(run->setup.news_arg, controller, news);
    }
}
