/* What is counted: from the controllers' news, and as time passes. */
#include "api/metrics/metrics_internal.h"
#include "api/status/node_view.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

const int64_t metrics_latency_us[METRICS_LATENCIES] = {
    1000, 3000, 10000, 30000, 100000, 300000, 1000000, 3000000, 10000000, 30000000};
const int64_t metrics_duration_ms[METRICS_DURATIONS] = {500,   1000,  2000,  5000,   10000,
                                                        20000, 30000, 60000, 120000, 300000};
const enum group_move_kind metrics_kinds[METRICS_KINDS] = {
    GROUP_MOVE_FAILOVER, GROUP_MOVE_FAILBACK, GROUP_MOVE_MANUAL, GROUP_MOVE_START};

struct metrics *metrics_new(
    struct world *world, struct controller *const *controller, int n_controllers)
{
    struct metrics *metrics = calloc(1, sizeof *metrics);
    int i;

    metrics->world = world;
    metrics->began_wall_ms = world->ops->wall_ms(world);
    for (i = 0; i < n_controllers; i++) {
        metrics_add(metrics, controller[i]);
    }
    return metrics;
}

void metrics_add(struct metrics *metrics, const struct controller *controller)
{
    struct metrics_group *m = calloc(1, sizeof *m);

    m->controller = controller;
    m->number = ++metrics->last_number;
    m->moving = -1;
    m->counted_ms = world_now_ms(metrics->world);
    HASH_ADD_PTR(metrics->groups, controller, m);
}

static void forget(struct metrics *metrics, struct metrics_group *m)
{
    HASH_DEL(metrics->groups, m);
    free(m->probe);
    free(m);
}

void metrics_remove(struct metrics *metrics, const struct controller *controller)
{
    struct metrics_group *gone;

    HASH_FIND_PTR(metrics->groups, &controller, gone);
    if (gone != NULL) {
        forget(metrics, gone);
    }
}

void metrics_free(struct metrics *metrics)
{
    struct metrics_group *m, *next;

    if (metrics == NULL) {
        return;
    }
    HASH_ITER(hh, metrics->groups, m, next)
    {
        forget(metrics, m);
    }
    free(metrics);
}

/* ---- Probes, which a reload may change ---------------------------------------------------- */

static bool fits(const struct metrics_group *m, const struct group *group)
{
    int i;

    if (m->n_probes != group->rules.n_probes) {
        return false;
    }
    for (i = 0; i < m->n_probes; i++) {
        if (strcmp(m->probe[i].name, group->rules.probe[i].name) != 0) {
            return false;
        }
    }
    return true;
}

static void take_over(
    struct metrics_probe *probe, const char *name, const struct metrics_group *m, int node)
{
    int i;

    for (i = 0; i < m->n_probes; i++) {
        if (strcmp(m->probe[node * m->n_probes + i].name, name) == 0) {
            *probe = m->probe[node * m->n_probes + i];
            return;
        }
    }
    memcpy(probe->name, name, sizeof probe->name);
}

/* What was counted of a probe that keeps its name is kept. */
static void metrics_follow(struct metrics_group *m, const struct group *group)
{
    int n_probes = group->rules.n_probes, node, i;
    struct metrics_probe *probe = calloc((size_t)(group->n_nodes * n_probes) + 1, sizeof probe[0]);

    for (node = 0; node < group->n_nodes; node++) {
        for (i = 0; i < n_probes; i++) {
            take_over(&probe[node * n_probes + i], group->rules.probe[i].name, m, node);
        }
    }
    free(m->probe);
    m->probe = probe;
    m->n_probes = n_probes;
}

static int slot_of(const int64_t *bound, int n, int64_t value)
{
    int i = 0;

    while (i < n && value > bound[i]) {
        i++;
    }
    return i;
}

static void observed(
    struct metrics_group *m, const struct group *group, const struct group_record *news)
{
    const struct group_health *health = &group->node[news->node].health[news->probe];
    struct metrics_probe *probe;

    if (news->probe >= m->n_probes ||
        strcmp(m->probe[news->probe].name, group->rules.probe[news->probe].name) != 0) {
        metrics_follow(m, group);
    }
    probe = &m->probe[news->node * m->n_probes + news->probe];
    probe->outcomes[health->last]++;
    if (health->last != GROUP_UNKNOWN) {
        probe->latencies[slot_of(metrics_latency_us, METRICS_LATENCIES, health->latency_us)]++;
        probe->latency_us += health->latency_us;
    }
}

/* ---- Handovers ------------------------------------------------------------------------------ */

static void metrics_ended(struct metrics_group *m, enum group_notice notice, int64_t now_ms)
{
    struct metrics_moves *moves;
    int64_t took_ms = now_ms - m->began_ms;

    if (m->moving < 0) {
        return;
    }
    moves = &m->moves[m->moving];
    moves->ends[notice - GROUP_NOTICE_COMPLETED]++;
    if (notice == GROUP_NOTICE_COMPLETED) {
        moves->durations[slot_of(metrics_duration_ms, METRICS_DURATIONS, took_ms)]++;
        moves->duration_ms += took_ms;
    }
    m->moving = -1;
}

/* The next one may have begun when the end of the one before is told: then this one is told too. */
static void follow_plan(struct metrics_group *m, const struct group *group)
{
    int i;

    for (i = 0; i < METRICS_KINDS; i++) {
        if (group->move.kind == metrics_kinds[i]) {
            m->moving = i;
            m->began_ms = group->move.began_ms;
        }
    }
}

static void noticed(struct metrics_group *m, const struct group_record *news, int64_t now_ms)
{
    assert(news->notice < METRICS_NOTICES);
    m->notices[news->notice]++;
    if (news->notice == GROUP_NOTICE_COMPLETED || news->notice == GROUP_NOTICE_CANCELLED ||
        news->notice == GROUP_NOTICE_FAILED) {
        metrics_ended(m, news->notice, now_ms);
    }
}

/* ---- The outage ----------------------------------------------------------------------------- */

static bool is_out(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    struct controller_sight sight;
    struct group_node copy;
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        if (node_view_node(controller, i, &copy)->state == FSM_ACTIVE) {
            return node_view_serves(controller) == GROUP_NO;
        }
    }
    controller_sight(controller, &sight);
    return group->phase == GROUP_RUNNING && !sight.blind;
}

/* What was so until now counts; what is so now counts from now on. */
static void count_outage(struct metrics_group *m, int64_t now_ms)
{
    if (m->out) {
        m->out_ms += now_ms - m->counted_ms;
    }
    m->counted_ms = now_ms;
    m->out = is_out(m->controller);
}

/* ---- The calls ------------------------------------------------------------------------------ */

void metrics_review(struct metrics *metrics, struct metrics_group *m)
{
    const struct group *group = controller_group(m->controller);

    count_outage(m, world_now_ms(metrics->world));
    if (!fits(m, group)) {
        metrics_follow(m, group);
    }
}

void metrics_news(
    struct metrics *metrics, const struct controller *controller, const struct group_record *news)
{
    const struct group *group = controller_group(controller);
    struct metrics_group *m;
    int64_t now_ms;

    HASH_FIND_PTR(metrics->groups, &controller, m);
    if (m == NULL) {
        return; /* it is being made */
    }
    if (news->kind == GROUP_REC_OBSERVED) {
        observed(m, group, news);
        return;
    }
    now_ms = world_now_ms(metrics->world);
    count_outage(m, now_ms);
    if (group_record_is_notice(news)) {
        noticed(m, news, now_ms);
    }
    follow_plan(m, group);
}
