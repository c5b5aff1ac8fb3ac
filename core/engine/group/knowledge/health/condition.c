/* The condition table, its deadlines, and the questions that other files ask about its results. */
#include "engine/group/knowledge/internal.h"

#define NO_REPORT    CONDITION_IF_NO_REPORT
#define ADDED        CONDITION_IF_ADDED
#define RUNNING      CONDITION_IF_RUNNING
#define OUTSIDE      CONDITION_IF_OUTSIDE
#define JOB          CONDITION_IF_JOB
#define LOOPING      CONDITION_IF_LOOPING
#define UPGRADE      CONDITION_IF_UPGRADE
#define DEAD         CONDITION_IF_DEAD
#define OUTAGE       CONDITION_IF_OUTAGE
#define STARTED      CONDITION_IF_STARTED
#define PROBE_FAILED CONDITION_IF_PROBE_FAILED

static const struct condition_row rows[] = {
    /* clang-format off */
    /* id                      name         needs              excludes      condition           when, until */
    { CONDITION_ROW_NO_REPORT, "no-report", NO_REPORT,         0,            CONDITION_UNKNOWN,  "there is no current report, so the probes decide", "the server is silent" },
    { CONDITION_ROW_ADDED,     "added",     ADDED,             PROBE_FAILED, CONDITION_PENDING,  "it is newly configured, and not started yet", NULL },
    { CONDITION_ROW_OUTSIDE,   "outside",   RUNNING | OUTSIDE, PROBE_FAILED, CONDITION_WORKING,  "it serves outside its unit, which causes a warning", NULL },
    { CONDITION_ROW_JOB,       "job",       JOB,               LOOPING,      CONDITION_WAITING,  "it has a job (Windows: a pending state), and is not looping", "the job's timeout" },
    { CONDITION_ROW_UPGRADE,   "upgrade",   UPGRADE,           RUNNING,      CONDITION_WAITING,  "its last job was a stop, and a package manager is at work", "upgrade_wait" },
    { CONDITION_ROW_CRASHED,   "crashed",   DEAD,              0,            CONDITION_FAILED,   "it has crashed, is looping, or has lost its processes", NULL },
    { CONDITION_ROW_OUTAGE,    "outage",    RUNNING | OUTAGE,  0,            CONDITION_WAITING,  "it runs, and all nodes have lost the share", "two minutes after the share's return; then the rows below" },
    { CONDITION_ROW_STARTED,   "started",   RUNNING | STARTED, 0,            CONDITION_STARTING, "it runs, and its probes have not passed since this start", "the start timeout; in a repair, restart_deadline" },
    { CONDITION_ROW_STOPPED,   "stopped",   0,                 RUNNING,      CONDITION_SUSPECT,  "it is not running", "`fall` reports" },
    { CONDITION_ROW_PROBE,     "probe",     PROBE_FAILED,      0,            CONDITION_FAILED,   "one of its probes has failed", NULL },
    { CONDITION_ROW_OK,        "ok",        0,                 0,            CONDITION_WORKING,  "no other row matches", NULL },
    /* clang-format on */
};

const struct condition_row *condition_rows(size_t *count)
{
    *count = sizeof rows / sizeof rows[0];
    return rows;
}

static const struct condition_row *find_row(unsigned facts)
{
    const struct condition_row *row = rows;

    while ((facts & row->needs) != row->needs || (facts & row->excludes) != 0) {
        row++;
    }
    return row;
}

/* Returns when the resource fails if its last report keeps matching the same row. */
static int64_t find_deadline_ms(const struct group *g, int node, int resource)
{
    const struct group_resource *r = &g->node[node].status.resource[resource];

    if (progress_is_starting(g, node, resource)) {
        return GROUP_NEVER_MS; /* The step has the same timeout, and reports the failure. */
    }
    switch (r->condition.reported) {
    case CONDITION_ROW_JOB:
        if (r->history.start_ms != 0) {
            return r->history.start_due_ms;
        }
        return r->condition.since_ms + timeout_job_ms(g, node, resource);
    case CONDITION_ROW_UPGRADE:
        if (r->status.state == GROUP_RESOURCE_STOPPING &&
            timeout_job_ms(g, node, resource) > g->rules.upgrade_wait_ms) {
            return r->condition.since_ms + timeout_job_ms(g, node, resource);
        }
        return r->condition.since_ms + g->rules.upgrade_wait_ms;
    case CONDITION_ROW_STARTED:
        return r->history.start_due_ms;
    case CONDITION_ROW_STOPPED:
        return r->history.down_reports >= g->rules.status_fall ? g->now_ms : GROUP_NEVER_MS;
    default:
        return GROUP_NEVER_MS;
    }
}

bool condition_judge(struct group *g, int node, int resource)
{
    struct condition_result *result = &g->node[node].status.resource[resource].condition;
    const struct condition_result before = *result;
    unsigned facts = condition_gather_facts(g, node, resource);
    const struct condition_row *reported = find_row(facts & ~(unsigned)NO_REPORT);

    result->reported = reported->id;
    if (result->reported != before.reported) {
        result->since_ms = g->now_ms;
    }
    if (condition_is_expected(g, node, resource)) {
        bool is_overdue;

        result->row = (facts & NO_REPORT) != 0 ? find_row(facts) : reported;
        result->due_ms = find_deadline_ms(g, node, resource);
        if (result->row->id == CONDITION_ROW_NO_REPORT) {
            is_overdue = node_is_silent_owner(g, node);
        } else {
            is_overdue = g->now_ms >= result->due_ms;
        }
        result->value = is_overdue ? CONDITION_FAILED : result->row->condition;
    } else {
        result->row = NULL;
        result->due_ms = GROUP_NEVER_MS;
        result->value = CONDITION_IDLE;
    }
    return result->value != before.value || result->row != before.row;
}

bool condition_is_in_place(const struct group *g, const struct group_resource *r)
{
    if (r->status.state == GROUP_RESOURCE_UNKNOWN) {
        return true;
    }
    switch (r->condition.reported) {
    case CONDITION_ROW_JOB:
    case CONDITION_ROW_UPGRADE:
    case CONDITION_ROW_CRASHED:
    case CONDITION_ROW_STOPPED:
        return false;
    case CONDITION_ROW_STARTED:
        return g->now_ms >= r->condition.due_ms; /* From then on, only its probes are at fault. */
    default:
        return true;
    }
}

bool condition_is_returning(const struct group_resource *r)
{
    if (r->condition.value == CONDITION_WAITING) {
        return r->condition.reported != CONDITION_ROW_OUTAGE;
    }
    return r->condition.value == CONDITION_STARTING;
}

int condition_find(const struct group *g, int node, enum condition condition)
{
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        if (g->node[node].status.resource[i].condition.value == condition &&
            !g->rules.resource[i].optional) {
            return i;
        }
    }
    return -1;
}

int condition_find_awaited(const struct group *g, int node)
{
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        bool is_awaited = condition_is_returning(&g->node[node].status.resource[i]) ||
                          condition_awaits_report(g, node, i);

        if (is_awaited && !g->rules.resource[i].optional) {
            return i;
        }
    }
    return -1;
}

enum group_resource_state group_summarize_resource(const struct group *g, int node, int resource)
{
    const struct group_resource *r = &g->node[node].status.resource[resource];
    enum group_resource_state state = r->status.state;

    switch (r->condition.reported) {
    case CONDITION_ROW_ADDED:
        return GROUP_RESOURCE_PENDING;
    case CONDITION_ROW_JOB:
    case CONDITION_ROW_UPGRADE:
        if (r->condition.value == CONDITION_WAITING && state != GROUP_RESOURCE_STARTING) {
            return GROUP_RESOURCE_WAITING;
        }
        return state == GROUP_RESOURCE_RUNNING ? GROUP_RESOURCE_STOPPING : state;
    case CONDITION_ROW_CRASHED:
        return state == GROUP_RESOURCE_STOPPED ? state : GROUP_RESOURCE_FAILED;
    case CONDITION_ROW_STARTED:
        return g->now_ms < r->condition.due_ms ? GROUP_RESOURCE_STARTING : GROUP_RESOURCE_FAILED;
    case CONDITION_ROW_PROBE:
        return condition_has_failing_probe(g, node, resource) ? GROUP_RESOURCE_FAILED : state;
    default:
        return state;
    }
}

int64_t condition_next_wakeup_ms(const struct group *g)
{
    int64_t at = GROUP_NEVER_MS;

    for (int node = 0; node < g->n_nodes; node++) {
        for (int i = 0; i < group_count_judged(&g->rules); i++) {
            const struct group_resource *r = &g->node[node].status.resource[i];

            at = earliest_future_ms(g, at, r->condition.due_ms);
            if (condition_awaits_report(g, node, i)) {
                at = earliest_future_ms(g, at, r->history.doubt_ms + GROUP_REPORT_MS);
            }
        }
    }
    return at;
}
