/* Gathers the input of the condition table from reports, probes and Baton's own steps. No other
 * file writes a resource's history. */
#include "engine/group/knowledge/internal.h"

/* A start runs all probes of its resource. One that is seldom run is awaited only for this long. */
static constexpr int64_t FIRST_RUN_MS = 15'000;
/* A busy server may miss status checks for this long without ending a wait for its resource. */
static constexpr int64_t MISSED_REPORTS_MS = 30'000;

static bool is_required(const struct group *g, int resource)
{
    return resource >= g->rules.n_resources;
}

bool condition_is_expected(const struct group *g, int node, int resource)
{
    if (is_required(g, resource)) {
        return true;
    }
    return node == g->owner && !group_node_is_clear(&g->node[node]);
}

static bool has_current_report(const struct group *g, int node)
{
    return g->node[node].status.is_current && !group_is_silent(g, node);
}

/* ---- Probes ---- */

/* Returns the results of a probe that judges the resource on the node, or NULL for other probes. */
static const struct group_health *get_probe(
    const struct group *g, int node, int resource, int probe)
{
    const struct group_node *n = &g->node[node];
    uint32_t probes = g->rules.resource[resource].probes & ~n->status.unproven_probes;

    if ((probes >> probe & 1) == 0 || n->health.probe[probe].resting) {
        return NULL;
    }
    return &n->health.probe[probe];
}

static bool has_run_since(const struct group_health *health, int64_t since_ms)
{
    return health->seen_ms - health->latency_us / 1000 >= since_ms;
}

int condition_find_failed_probe(const struct group *g, int node, int resource)
{
    int64_t verified_ms = g->node[node].status.resource[resource].history.verified_ms;

    for (uint32_t left = g->rules.resource[resource].probes; left != 0; left &= left - 1) {
        int i = __builtin_ctz(left);
        const struct group_health *health = get_probe(g, node, resource, i);

        if (health != NULL && health->status == GROUP_FAIL) {
            bool has_failed_again =
                health->last == GROUP_FAIL && has_run_since(health, verified_ms);

            if (health->since_ms > verified_ms || has_failed_again) {
                return i;
            }
        }
    }
    return -1;
}

bool condition_has_failed_since(const struct group *g, int node, int resource, int64_t since_ms)
{
    for (uint32_t left = g->rules.resource[resource].probes; left != 0; left &= left - 1) {
        const struct group_health *health = get_probe(g, node, resource, __builtin_ctz(left));

        if (health != NULL && health->last == GROUP_FAIL && has_run_since(health, since_ms)) {
            return true;
        }
    }
    return false;
}

bool condition_has_failing_probe(const struct group *g, int node, int resource)
{
    return condition_has_failed_since(g, node, resource, INT64_MIN);
}

/* Returns true if the resource has answered a request that was sent at `since_ms` or later. */
static bool has_answered_since(const struct group *g, int node, int resource, int64_t since_ms)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = get_probe(g, node, resource, i);
        bool has_passed = health != NULL && health->last == GROUP_OK;

        if (has_passed && !g->rules.probe[i].only_connects && has_run_since(health, since_ms)) {
            return true;
        }
    }
    return false;
}

bool condition_awaits_backend(const struct group *g, int node, int resource)
{
    int probe = condition_find_failed_probe(g, node, resource);

    if (probe < 0 || g->rules.probe[probe].response_timeout_ms == 0) {
        return false;
    }

    const struct group_health *health = &g->node[node].health.probe[probe];
    int64_t took_ms = health->latency_us / 1000;

    if (took_ms >= g->rules.probe[probe].response_timeout_ms) {
        return has_answered_since(g, node, resource, health->seen_ms - took_ms);
    }
    return health->reply == GROUP_REPLY_NO_BACKEND;
}

int condition_find_awaited_probe(const struct group *g, int node, int resource)
{
    int64_t start_ms = g->node[node].status.resource[resource].history.start_ms;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = get_probe(g, node, resource, i);

        if (health != NULL) {
            bool fails = health->status == GROUP_FAIL || health->last == GROUP_FAIL;
            bool is_soon = !g->rules.probe[i].seldom || g->now_ms < start_ms + FIRST_RUN_MS;
            bool is_due = is_soon && !has_run_since(health, start_ms);

            if (fails || is_due) {
                return i;
            }
        }
    }
    return -1;
}

uint32_t condition_list_due_probes(const struct group *g, int node, int resource)
{
    const struct condition_result *result = &g->node[node].status.resource[resource].condition;
    bool is_new = result->value == CONDITION_STARTING && result->since_ms == g->now_ms;
    uint32_t probes = 0;

    for (int i = 0; is_new && !progress_is_starting(g, node, resource) && i < g->rules.n_probes;
         i++) {
        if (get_probe(g, node, resource, i) != NULL && g->rules.probe[i].role != GROUP_ROLE_ALERT) {
            probes |= UINT32_C(1) << i;
        }
    }
    return probes;
}

bool condition_awaits_report(const struct group *g, int node, int resource)
{
    int64_t doubt_ms = g->node[node].status.resource[resource].history.doubt_ms;
    bool is_on_its_way = doubt_ms != 0 && g->now_ms < doubt_ms + GROUP_REPORT_MS;

    return is_on_its_way && has_current_report(g, node) &&
           condition_find_failed_probe(g, node, resource) >= 0;
}

void condition_track_probe(struct group *g, struct group_effects *fx, int node, int probe)
{
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        struct group_resource *r = &g->node[node].status.resource[i];

        if (r->condition.value == CONDITION_WORKING && get_probe(g, node, i, probe) != NULL) {
            r->history.doubt_ms = g->now_ms;
            effects_add_status_check(fx, node);
        }
    }
}

/* ---- Reports and steps ---- */

static void begin_start(struct group *g, int node, int resource)
{
    struct condition_history *history = &g->node[node].status.resource[resource].history;

    history->start_ms = g->now_ms;
    history->follows = false;
    if (g->now_ms < history->repair_due_ms) {
        history->start_due_ms = history->repair_due_ms;
    } else {
        history->start_due_ms = g->now_ms + timeout_start_ms(g, node, resource);
    }
}

static bool shows_start(
    const struct group_resource_status *old, const struct group_resource_status *report)
{
    bool was_down = old->state != GROUP_RESOURCE_RUNNING && old->state != GROUP_RESOURCE_UNKNOWN;
    bool are_numbered = old->start_id != 0 && report->start_id != 0;
    bool is_other_run = are_numbered && old->start_id != report->start_id;

    if (report->state == GROUP_RESOURCE_RUNNING) {
        return was_down || is_other_run;
    }
    return report->state == GROUP_RESOURCE_STARTING;
}

void condition_track_report(
    struct group *g, int node, int resource, const struct group_resource_status *report,
    bool has_booted)
{
    struct group_resource *r = &g->node[node].status.resource[resource];
    bool is_stopping = report->state == GROUP_RESOURCE_STOPPING && !report->crashed;
    /* The probes have seen a node return before this report did. */
    bool is_back = has_booted && report->state == GROUP_RESOURCE_RUNNING &&
                   !condition_has_failing_probe(g, node, resource);
    bool is_first = r->status.state == GROUP_RESOURCE_UNKNOWN;
    bool may_be_new =
        is_first && report->state == GROUP_RESOURCE_RUNNING && work_is_inherited(g, node, resource);

    r->history.was_stopped = r->status.stopped_by_job;
    r->history.outlasted_start = false;
    /* A crash before the probes pass keeps the deadline, so that a slow crash loop fails too. */
    if (report->state == GROUP_RESOURCE_STOPPED || is_stopping || report->stopped_by_job ||
        has_booted) {
        r->history.start_ms = 0;
    }
    if (r->history.start_ms == 0 && (shows_start(&r->status, report) || may_be_new) && !is_back) {
        begin_start(g, node, resource);
    }
    if (report->state == GROUP_RESOURCE_RUNNING && !report->job) {
        r->history.taken_down = false;
    } else if (has_booted || !condition_is_expected(g, node, resource)) {
        r->history.taken_down = true;
    }
    if (g->node[node].status.evidence_ms >= r->history.doubt_ms) {
        r->history.doubt_ms = 0;
    }
}

/* Returns true if a failed probe confirms that the resource is down, and nobody has stopped it. */
static bool is_loss_confirmed(const struct group *g, int node, int resource)
{
    return !g->node[node].status.resource[resource].status.stopped_by_job &&
           condition_find_failed_probe(g, node, resource) >= 0;
}

/* One report counts per interval, so that extra checks don't shorten the time for somebody's stop
 * and start. A confirmed loss gets its reports without a delay. */
bool condition_count_report(struct group *g, int node, int resource)
{
    struct group_resource *r = &g->node[node].status.resource[resource];
    struct condition_history *history = &r->history;
    int64_t every_ms = g->rules.status_every_ms;
    bool is_in_operation = history->taken_down && progress_is_on_node(g, node);
    bool is_confirmed;

    if (r->condition.reported != CONDITION_ROW_STOPPED || r->condition.value == CONDITION_IDLE) {
        history->down_reports = 0;
    }
    if (r->condition.value != CONDITION_SUSPECT || is_in_operation) {
        return false;
    }
    if (history->down_reports == 0) {
        history->down_ms = g->now_ms;
    }
    is_confirmed = is_loss_confirmed(g, node, resource);
    if (is_confirmed ||
        g->now_ms >= history->down_ms + history->down_reports * every_ms - every_ms / 4) {
        history->down_reports++;
    }
    return is_confirmed && history->down_reports < g->rules.status_fall;
}

void condition_track_step(struct group *g, int node, int resource, enum group_resource_state state)
{
    struct group_resource *r = &g->node[node].status.resource[resource];
    struct condition_history *history = &r->history;

    *history = (struct condition_history){.taken_down = state != GROUP_RESOURCE_RUNNING};
    if (state == GROUP_RESOURCE_RUNNING) {
        history->verified_ms = g->now_ms;
    } else if (state != GROUP_RESOURCE_STOPPED) { /* A failed start gets no second wait. */
        history->start_ms = history->start_due_ms = g->now_ms;
        history->down_reports = g->rules.status_fall;
        history->outlasted_start =
            state == GROUP_RESOURCE_STARTING && r->status.state == GROUP_RESOURCE_RUNNING;
    }
}

static void track_operation(struct group *g, int node, int resource)
{
    struct group_resource *r = &g->node[node].status.resource[resource];
    const struct group_step_state *step = &g->operation.step;
    int64_t restart_ms = g->rules.resource[resource].restart_deadline_ms;

    if (step->kind == GROUP_STEP_STOP && !is_required(g, resource)) {
        r->history.taken_down = true; /* systemd may stop other units along with the step's. */
    } else if (step->kind == GROUP_STEP_REMEDIATION && r->condition.value == CONDITION_FAILED) {
        r->history.taken_down = true;
        r->history.repair_due_ms = g->operation.began_ms + restart_ms;
    }
}

/* Returns true if a resource that this one may depend on is being restarted. */
static bool follows_restart(const struct group *g, int node, int resource)
{
    bool is_essential = resource < group_count_essential(&g->rules);

    for (int i = 0; i < resource && is_essential; i++) {
        if (!g->rules.resource[i].address &&
            condition_is_returning(&g->node[node].status.resource[i])) {
            return true;
        }
    }
    return false;
}

void condition_update_history(struct group *g, int node, int resource)
{
    struct group_resource *r = &g->node[node].status.resource[resource];

    if (progress_is_on_node(g, node)) {
        track_operation(g, node, resource);
    }
    if (r->status.state != GROUP_RESOURCE_RUNNING) {
        return;
    }
    if (condition_has_failing_probe(g, node, resource) && follows_restart(g, node, resource)) {
        bool has_own_start =
            r->history.start_ms != 0 && !r->history.follows && g->now_ms < r->history.start_due_ms;

        begin_start(g, node, resource);
        r->history.follows = !has_own_start;
    } else if (r->history.start_ms != 0 && condition_find_awaited_probe(g, node, resource) < 0) {
        r->history.start_ms = r->history.repair_due_ms = 0;
        if (!g->rules.resource[resource].optional) {
            start_period_begin(g, node);
        }
    } else if (r->history.follows && condition_find(g, node, CONDITION_FAILED) >= 0) {
        r->history.start_due_ms = r->history.start_ms; /* The awaited restart has failed. */
    }
}

/* ---- The facts ---- */

static unsigned fact_if(enum condition_fact fact, bool is_true)
{
    return is_true ? (unsigned)fact : 0;
}

/* Returns true if whoever has stopped the resource may be about to start it again. */
static bool may_return(const struct group *g, int node, int resource)
{
    const struct group_node_status *status = &g->node[node].status;
    bool is_moving = !is_required(g, resource) && g->intent.kind != GROUP_MOVE_NONE;

    return !status->resource[resource].history.taken_down && !status->shutting_down && !is_moving;
}

/* A restart loads its server, so that a status check may time out. The last report then still
 * explains why the probes fail. */
static bool is_wait_unbroken(const struct group *g, int node, int resource)
{
    const struct group_node_status *status = &g->node[node].status;
    const struct group_resource *r = &status->resource[resource];
    bool is_recent = g->now_ms < status->since_ms + MISSED_REPORTS_MS;

    return !status->is_current && is_recent && condition_is_returning(r) &&
           g->node[node].contact.silent == GROUP_NO && !progress_touches_node(g, node);
}

unsigned condition_gather_facts(const struct group *g, int node, int resource)
{
    const struct group_resource *r = &g->node[node].status.resource[resource];
    const struct group_resource_status *report = &r->status;
    bool is_known = has_current_report(g, node) && report->state != GROUP_RESOURCE_UNKNOWN;
    bool is_looping = belief_is_crash_loop(g, node, resource);
    bool is_excused = may_return(g, node, resource);
    /* A job that is only queued, or concerns a minor part, leaves the service working. */
    bool serves =
        report->state == GROUP_RESOURCE_RUNNING && !condition_has_failing_probe(g, node, resource);
    bool is_stopping = report->state == GROUP_RESOURCE_STOPPING && report->job && !report->crashed;
    bool is_upgraded =
        (report->stopped_by_job || is_stopping) && report->package_lock && is_excused;
    bool has_job = report->job && is_excused && !serves && !(is_stopping && is_upgraded);
    bool is_started = r->history.start_ms != 0 || progress_is_starting(g, node, resource);
    unsigned facts = 0;

    facts |= fact_if(CONDITION_IF_NO_REPORT, !is_known && !is_wait_unbroken(g, node, resource));
    facts |= fact_if(CONDITION_IF_NO_REPORT, condition_awaits_report(g, node, resource));
    facts |= fact_if(CONDITION_IF_ADDED, report->added);
    facts |= fact_if(CONDITION_IF_RUNNING, report->state == GROUP_RESOURCE_RUNNING);
    facts |= fact_if(CONDITION_IF_OUTSIDE, report->outside);
    facts |= fact_if(CONDITION_IF_JOB, has_job || report->state == GROUP_RESOURCE_STARTING);
    facts |= fact_if(CONDITION_IF_LOOPING, is_looping);
    facts |= fact_if(CONDITION_IF_UPGRADE, is_upgraded);
    facts |= fact_if(CONDITION_IF_DEAD, report->crashed || report->lost_processes || is_looping);
    if (condition_is_expected(g, node, resource)) {
        facts |= fact_if(CONDITION_IF_OUTAGE, group_is_recovering(g));
        facts |= fact_if(CONDITION_IF_STARTED, is_started);
        facts |=
            fact_if(CONDITION_IF_PROBE_FAILED, condition_find_failed_probe(g, node, resource) >= 0);
    }
    return facts;
}
