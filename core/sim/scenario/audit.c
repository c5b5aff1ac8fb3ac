/* Feeds the checks of the promises (sim/promise). Of the engine, this file passes on only what
 * operators have ordered, what Baton does, the results of probes, and the answers of the policy. */
#include "base/memory.h"
#include "internal.h"
#include "sim/world/ability.h"

#define REPORT_MS 5000
#define QUIET_MS  130000 /* after this time without news, no message is about to be sent */

static bool expects_promises(const struct scenario *scenario)
{
    for (int i = 0; i < scenario->n_expects; i++) {
        const struct scenario_expect *expect = &scenario->expect[i];

        if (expect->kind == SCENARIO_EXPECT_NEVER && expect->never == SCENARIO_NEVER_PROMISE) {
            return true;
        }
    }
    return false;
}

void audit_init(struct run *run)
{
    bool is_expected = expects_promises(run->scenario);

    if (!run->setup.second && (is_expected || run->setup.audited)) {
        run->audit.promise = promise_new(run->sim, run->setup.site->ask);
        run_check_reports(run, is_expected);
    }
}

void audit_fini(struct run *run)
{
    run_check_reports(run, false);
    memory_free(run->audit.promise);
}

void run_check_reports(struct run *run, bool on)
{
    if (run->audit.reports != NULL) {
        run->setup.reporter->close(run->audit.reports);
    }
    run->audit.reports = on && run->setup.reporter != NULL ? run->setup.reporter->open() : NULL;
}

const struct promise *run_get_promise(const struct run *run)
{
    return run->audit.promise;
}

void audit_set_policy(struct run *run, const struct policy *policy)
{
    if (run->audit.promise != NULL) {
        promise_set_policy(run->audit.promise, policy_definition(policy));
    }
}

void audit_note_action(struct run *run, const struct scenario_action *action)
{
    run->audit.has_news = true;
    if (run->audit.promise != NULL && action->kind == SCENARIO_COMMAND && !action->second) {
        promise_note_command(run->audit.promise, action->command, action->force);
    }
}

void audit_note_maintenance(struct run *run, int node, bool begins, int64_t until_wall_ms)
{
    if (run->audit.promise != NULL) {
        promise_note_maintenance(run->audit.promise, node, begins, until_wall_ms);
    }
}

void audit_note_trace(struct run *run, const struct sim_trace *trace)
{
    if (run->audit.promise != NULL) {
        promise_note_trace(run->audit.promise, trace);
        run->audit.has_news |= trace->kind == SIM_TRACE_CHANGE || trace->kind == SIM_TRACE_SERVED;
    }
}

void audit_note_row(
    struct run *run, const struct controller *controller, const struct group_record *record)
{
    if (run->audit.reports != NULL && controller == run_get_controller(run)) {
        run->setup.reporter->add_row(run->audit.reports, controller_group(controller), record);
    }
}

static struct world *get_world(const struct run *run)
{
    return sim_daemon_world(run->sim, run->instance[run->current].place);
}

void audit_note_record(
    struct run *run, const struct controller *controller, const struct group_record *record)
{
    if (run->audit.promise == NULL || controller != run_get_controller(run)) {
        return;
    }
    if (record->kind == GROUP_REC_OBSERVED) {
        const struct group_health *result =
            &controller_group(controller)->node[record->node].health.probe[record->probe];

        promise_note_probe(
            run->audit.promise, record->node, record->probe, result->last,
            result->latency_us / 1000);
        return;
    }
    run->audit.has_news = true;
    if (run->audit.reports != NULL) {
        run->setup.reporter->add_record(run->audit.reports, controller, get_world(run), record);
    }
}

void audit_note_outage(void *instance, const struct controller *controller)
{
    struct run *run = ((const struct run_instance *)instance)->run;

    if (run->audit.reports != NULL && controller == run_get_controller(run)) {
        run->setup.reporter->note_outage(run->audit.reports, controller, get_world(run));
    }
}

/* A guard that only waits, as those of the shipped policies do, forbids nothing. */
static void read_guards(const struct controller *controller, struct promise_status *status)
{
    const struct group *g = controller_group(controller);
    struct group_verdict guard[GROUP_NODES_MAX * GROUP_TRANSITIONS_MAX];
    int count = controller_get_verdicts(controller, guard, GROUP_NODES_MAX * GROUP_TRANSITIONS_MAX);

    status->forbidden = ~0u;
    for (int i = 0; i < count; i++) {
        bool is_failover = guard[i].from == FSM_STANDBY && guard[i].to == FSM_FAILING_OVER;
        bool only_waits = g->rules.transition[guard[i].transition].only_waits;

        if (is_failover && (guard[i].answer == GROUP_YES || only_waits)) {
            status->forbidden &= ~(1u << guard[i].node);
        }
    }
}

static struct promise_status read_status(const struct run *run, const struct controller *controller)
{
    const struct group *g = controller_group(controller);
    const struct group_move *move = &g->move;
    const struct group_step_state *step = &g->operation.step;
    int64_t behind_ms = run->sim->now_ms - world_now_ms(get_world(run));
    bool is_running = g->operation.row != NULL && step->status == GROUP_STEP_RUNNING;
    struct promise_status status = {
        .has_controller = true,
        .wall_ms = get_world(run)->ops->wall_ms(get_world(run)),
        .wanted = g->wanted,
        .blocked = g->blocked,
        .owner = g->owner,
        .move =
            {move->id, move->began_ms + behind_ms, move->kind, move->from, move->target,
             move->remediation, move->by_operator},
        .step =
            {is_running ? step->record_seq : 0, step->began_ms + behind_ms, step->kind, step->node,
             step->action},
    };

    for (int i = 0; i < g->n_nodes; i++) {
        status.maintenance |= (unsigned)(g->node[i].maintenance.why[0] != '\0') << i;
    }
    if (g->owner != GROUP_NOBODY &&
        policy_definition(controller_policy(controller))->has_own_health) {
        status.own_health = g->node[g->owner].health.verdict;
    }
    if (!run->sim->count.client) {
        read_guards(controller, &status);
    }
    return status;
}

static bool has_pool_member(const struct run *run)
{
    for (int i = 0; i < run->n_instances; i++) {
        int place = run->instance[i].place;

        if (run->instance[i].pool != NULL && ability_can_lead(run->sim, place)) {
            return true;
        }
    }
    return false;
}

void audit_update(struct run *run)
{
    struct audit *audit = &run->audit;
    const struct controller *controller = run_get_controller(run);
    int64_t now_ms = run->sim->now_ms;

    if (audit->promise == NULL ||
        (!audit->has_news && now_ms < audit->observed_ms + PROMISE_TICK_MS)) {
        return;
    }

    struct promise_status status = {0};

    if (controller != NULL && !sim_is_daemon_hung(run->sim, run->instance[run->current].place)) {
        status = read_status(run, controller);
    }
    status.has_member = has_pool_member(run);
    promise_observe(audit->promise, &status);
    audit->observed_ms = now_ms;
    audit->news_ms = audit->has_news ? now_ms : audit->news_ms;
    audit->has_news = false;
    if (audit->reports != NULL && status.has_controller &&
        now_ms >= audit->reported_ms + REPORT_MS) {
        struct promise_report report = run->setup.reporter->read(
            audit->reports, controller, get_world(run), now_ms > audit->news_ms + QUIET_MS);

        audit->reported_ms = now_ms;
        promise_check_report(audit->promise, &report);
    }
}
