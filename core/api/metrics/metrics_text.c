/* Each metric: its name, its type, what it says, and where its value stands. */
#include "api/metrics/metrics_internal.h"
#include "api/status/node_view.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

enum level { /* a metric has one series, or more, for each of these */
    DAEMON = 0,
    GROUP,
    NODE,
    PROBE,
};

struct place { /* where the writing is */
    struct metrics_page *page;
    const char *name;
    const struct metrics_facts *facts;
    const struct metrics_group *m;
    const struct controller *controller;
    const struct group *group;
    int node, probe;
    const struct group_node *shown; /* That node, as node_view_node has it. */
    int64_t now_ms;
    struct metrics_labels labels;
};

static void one(struct place *place, int64_t value)
{
    exposition_value(place->page, place->name, &place->labels, value, 1);
}

static void format_seconds(struct place *place, int64_t ms)
{
    exposition_value(place->page, place->name, &place->labels, ms, 1000);
}

static void with(struct place *place, const char *label, const char *text, int64_t value)
{
    exposition_one(place->page, place->name, &place->labels, label, text, value);
}

/* ---- batond --------------------------------------------------------------------------------- */

static void build(struct place *place)
{
    with(place, "version", place->facts->version, 1);
}

static void clients(struct place *place)
{
    with(place, "door", "socket", place->facts->socket_clients);
    with(place, "door", "api", place->facts->api_clients);
}

static void journal_errors(struct place *place)
{
    one(place, place->facts->journal_errors);
}

static void lease(struct place *place)
{
    if (place->facts->shares) {
        one(place, place->facts->proven);
    }
}

/* ---- Groups --------------------------------------------------------------------------------- */

static void active(struct place *place)
{
    struct controller_sight sight;
    int64_t count = 0;
    int i;

    controller_sight(place->controller, &sight);
    if (sight.blind) {
        return;
    }
    for (i = 0; i < place->group->n_nodes; i++) {
        struct group_node copy;

        count += node_view_node(place->controller, i, &copy)->state == FSM_ACTIVE;
    }
    one(place, count > 0 && node_view_serves(place->controller) != GROUP_NO);
}

static void outage(struct place *place)
{
    format_seconds(place, place->m->out_ms);
}

static void settling(struct place *place)
{
    one(place, place->group->phase == GROUP_SETTLING);
}

static void epoch(struct place *place)
{
    one(place, place->group->epoch);
}

static void paused(struct place *place)
{
    one(place, place->group->paused);
}

static void shadow(struct place *place)
{
    one(place, place->group->shadow);
}

static void blocked(struct place *place)
{
    int i;

    for (i = GROUP_BLOCKED_NONE + 1; i < GROUP_BLOCKED_REASONS; i++) {
        with(
            place, "reason", group_blocked_name((enum group_blocked)i),
            (int)place->group->blocked == i);
    }
}

static void waiting(struct place *place)
{
    struct node_view_wait wait;

    if (node_view_wait(place->controller, &wait)) {
        exposition_label(&place->labels, "node", group_node_name(place->group, wait.node));
        exposition_label(&place->labels, "what", wait.what);
        format_seconds(place, place->now_ms - wait.since_ms);
    }
}

static void moves(struct place *place)
{
    one(place, group_moves(place->group));
}

static void moving(struct place *place)
{
    one(place, place->m->moving >= 0);
}

static void handovers(struct place *place)
{
    static const char *const ends[METRICS_ENDS] = {"completed", "cancelled", "failed"};
    size_t len = place->labels.len;
    int kind, end;

    for (kind = 0; kind < METRICS_KINDS; kind++) {
        exposition_label(&place->labels, "kind", group_move_name(metrics_kinds[kind]));
        for (end = 0; end < METRICS_ENDS; end++) {
            with(place, "end", ends[end], place->m->moves[kind].ends[end]);
        }
        place->labels.len = len;
    }
}

static void durations(struct place *place)
{
    size_t len = place->labels.len;
    int kind;

    for (kind = 0; kind < METRICS_KINDS; kind++) {
        const struct metrics_moves *m = &place->m->moves[kind];

        exposition_label(&place->labels, "kind", group_move_name(metrics_kinds[kind]));
        exposition_histogram(
            place->page, place->name, &place->labels, metrics_duration_ms, m->durations,
            METRICS_DURATIONS, m->duration_ms, 1000);
        place->labels.len = len;
    }
}

static void notices(struct place *place)
{
    int i;

    for (i = 0; i < METRICS_NOTICES; i++) {
        with(place, "notice", group_notice_name((enum group_notice)i), place->m->notices[i]);
    }
}

static void checks(struct place *place)
{
    const struct readiness *readiness = controller_readiness(place->controller);
    struct readiness_sum sum;

    if (readiness != NULL) {
        sum = readiness_sum(readiness);
        with(place, "outcome", "ok", sum.ok);
        with(place, "outcome", "fail", sum.fail);
        with(place, "outcome", "unknown", sum.count - sum.ok - sum.fail);
    }
}

static void certificate_expiry(struct place *place)
{
    const struct readiness *readiness = controller_readiness(place->controller);
    int64_t ends_ms = readiness != NULL ? readiness_sum(readiness).ends_ms : 0;

    if (ends_ms != 0) {
        one(place, ends_ms / 1000);
    }
}

/* ---- Policies ------------------------------------------------------------------------------- */

static void lua_time(struct place *place)
{
    struct policy_usage usage = policy_usage(controller_policy(place->controller));

    exposition_value(place->page, place->name, &place->labels, usage.ran_ns, 1000000000);
}

static void lua_entries(struct place *place)
{
    one(place, policy_usage(controller_policy(place->controller)).entries);
}

static void lua_instructions(struct place *place)
{
    one(place, policy_usage(controller_policy(place->controller)).instructions);
}

static void lua_memory(struct place *place)
{
    one(place, (int64_t)policy_usage(controller_policy(place->controller)).memory);
}

static void lua_memory_max(struct place *place)
{
    one(place, (int64_t)policy_usage(controller_policy(place->controller)).memory_max);
}

/* ---- Among peers ---------------------------------------------------------------------------- */

static void lease_margin(struct place *place)
{
    const struct group_peers *peers = place->group->peers;

    if (peers != NULL) {
        format_seconds(
            place, peers->stop_at_ms > place->now_ms ? peers->stop_at_ms - place->now_ms : 0);
    }
}

static void lease_renewals(struct place *place)
{
    struct controller_lease lease;

    if (place->group->peers != NULL) {
        controller_lease(place->controller, &lease);
        with(place, "outcome", "ok", lease.renewals);
        with(place, "outcome", "fail", lease.failures);
    }
}

static void guardian(struct place *place)
{
    struct controller_lease lease;

    if (place->group->peers != NULL) {
        controller_lease(place->controller, &lease);
        one(place, lease.guard_ms > place->now_ms);
    }
}

static void failsafe(struct place *place)
{
    if (place->group->peers != NULL) {
        one(place, group_serves_by_consent(place->group));
    }
}

static void alive(struct place *place)
{
    if (place->group->peers != NULL) {
        one(place, node_view_alive(place->controller, place->node));
    }
}

static void stale(struct place *place)
{
    struct controller_sight sight;

    if (place->group->peers != NULL) {
        controller_sight(place->controller, &sight);
        format_seconds(place, sight.stale_ms);
    }
}

/* ---- Nodes and probes ----------------------------------------------------------------------- */

static void state(struct place *place)
{
    int i;

    for (i = 0; i < FSM_STATES; i++) {
        with(place, "state", fsm_state_name((enum fsm_state)i), (int)place->shown->state == i);
    }
}

static void owner(struct place *place)
{
    one(place, place->group->owner == place->node);
}

static const enum group_answer answers[] = {GROUP_YES, GROUP_NO, GROUP_UNSURE};

static void healthy(struct place *place)
{
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        with(place, "healthy", group_answer_name(answers[i]), place->shown->healthy == answers[i]);
    }
}

static void node_status(struct place *place)
{
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        with(place, "status", node_view_status(answers[i]), place->shown->running == answers[i]);
    }
}

static void maintenance(struct place *place)
{
    one(place, place->group->node[place->node].maintenance[0] != '\0');
}

static void maintenance_until(struct place *place)
{
    const struct group_node *node = &place->group->node[place->node];

    if (node->maintenance[0] != '\0' && node->maintenance_wall.until_ms != 0) {
        format_seconds(place, node->maintenance_wall.until_ms);
    }
}

static void maintenance_forgotten(struct place *place)
{
    one(place,
        group_maintenance_forgotten(&place->group->node[place->node], place->group->wall_ms));
}

static void label_resource(struct place *place, int i)
{
    exposition_label(&place->labels, "resource", place->group->rules.resource[i].name);
    exposition_label(&place->labels, "kind", place->group->rules.resource[i].kind);
}

static void resource_state(struct place *place)
{
    size_t len = place->labels.len;

    for (int i = 0; i < place->group->rules.n_resources; i++) {
        label_resource(place, i);
        for (int each = GROUP_RESOURCE_UNKNOWN; each <= GROUP_RESOURCE_PENDING; each++) {
            with(
                place, "state", group_resource_state_name((enum group_resource_state)each),
                (int)place->shown->resource[i].shown == each);
        }
        place->labels.len = len;
    }
}

static void resource_age(struct place *place)
{
    size_t len = place->labels.len;

    for (int i = 0; i < place->group->rules.n_resources; i++) {
        if (place->shown->resource[i].status.state != GROUP_RESOURCE_UNKNOWN) {
            label_resource(place, i);
            format_seconds(place, place->now_ms - place->shown->resource[i].since_ms);
            place->labels.len = len;
        }
    }
}

/* Each value of a label is a time series of its own. So the error is cut short, and "#" replaces
 * what differs between two attempts: times, and numbers of four or more digits, such as PIDs. */
static void format_error_label(const char *error, char *label, size_t size)
{
    size_t used = 0;

    while (*error != '\0' && used + 1 < size) {
        size_t digits = strspn(error, "0123456789");
        bool is_time = digits == 2 && error[2] == ':' && strspn(error, "0123456789:") >= 8;

        if (digits >= 4 || is_time) {
            label[used++] = '#';
            error += is_time ? 8 : digits;
        } else {
            label[used++] = *error++;
        }
    }
    label[used] = '\0';
    text_mend(label);
}

static void start_failure(struct place *place)
{
    const struct group_start_failure *failure =
        controller_start_failure(place->controller, place->node);
    char error[120 + 1];

    if (failure != NULL) {
        format_error_label(failure->error, error, sizeof error);
        exposition_label(&place->labels, "step", failure->step);
        exposition_label(&place->labels, "error", error);
        format_seconds(place, failure->wall_ms);
    }
}

static const enum group_outcome outcomes[] = {GROUP_OK, GROUP_FAIL, GROUP_UNKNOWN};

static void status(struct place *place)
{
    const struct group_health *health = &place->shown->health[place->probe];
    size_t i;

    for (i = 0; i < sizeof outcomes / sizeof outcomes[0]; i++) {
        with(
            place, "status", group_outcome_name(outcomes[i]),
            !health->resting && health->status == outcomes[i]);
    }
}

static const struct metrics_probe *counted(const struct place *place)
{
    return &place->m->probe[place->node * place->m->n_probes + place->probe];
}

static void observations(struct place *place)
{
    size_t i;

    for (i = 0; i < sizeof outcomes / sizeof outcomes[0]; i++) {
        with(
            place, "outcome", group_outcome_name(outcomes[i]),
            counted(place)->outcomes[outcomes[i]]);
    }
}

static void latencies(struct place *place)
{
    const struct metrics_probe *probe = counted(place);

    exposition_histogram(
        place->page, place->name, &place->labels, metrics_latency_us, probe->latencies,
        METRICS_LATENCIES, probe->latency_us, 1000000);
}

/* ---- All of them ---------------------------------------------------------------------------- */

static const struct metric {
    const char *name;
    enum level level;
    const char *type;
    void (*write)(struct place *place);
    const char *help;
} all[] = {
    {"baton_build_info", DAEMON, "gauge", build, "Always 1; the version of batond is a label."},
    {"baton_clients", DAEMON, "gauge", clients,
     "Connections to the control socket and to the API."},
    {"baton_journal_errors_total", DAEMON, "counter", journal_errors,
     "Writes to the journal that failed; they are tried again."},
    {"baton_controller_lease", DAEMON, "gauge", lease,
     "With controllers: 1 while this one watches its share of the groups, 0 while it can't reach "
     "the store, and watches none."},

    {"baton_group_active", GROUP, "gauge", active,
     "1 while a node of the group is Active; 0 if none is, or if clients get no answer. "
     "Absent while this peer can't see whether the active node serves."},
    {"baton_outage_seconds_total", GROUP, "counter", outage,
     "Time in which no node of the group was Active: the service was down, impaired or being "
     "moved. Time in which batond did not run, or had just started and did not know yet, is not "
     "counted."},
    {"baton_group_settling", GROUP, "gauge", settling,
     "1 while batond, just started, finds out who serves."},
    {"baton_group_epoch", GROUP, "gauge", epoch,
     "Number of the last grant of the baton; it only rises."},
    {"baton_group_paused", GROUP, "gauge", paused, "1 while an operator has paused the group."},
    {"baton_group_blocked", GROUP, "gauge", blocked,
     "1 for the reason why the group is blocked: it makes no move until somebody decides. All 0: "
     "it is not blocked."},
    {"baton_group_waiting_seconds", GROUP, "gauge", waiting,
     "How long the group has waited for the running step, or for a resource to start or stop. "
     "Absent if it waits for nothing."},
    {"baton_group_shadow", GROUP, "gauge", shadow,
     "1 if batond only watches and says what it would do."},
    {"baton_group_moves", GROUP, "gauge", moves,
     "Unplanned moves within the last day that no operator wanted."},
    {"baton_group_checks", GROUP, "gauge", checks,
     "Readiness checks by their last outcome. They check what a move would need."},
    {"baton_certificate_expiry_timestamp_seconds", GROUP, "gauge", certificate_expiry,
     "Earliest expiry of the certificates that the group depends on, in seconds since 1970."},
    {"baton_handover_running", GROUP, "gauge", moving, "1 while the baton is being moved."},
    {"baton_handovers_total", GROUP, "counter", handovers,
     "Handovers that ended, by how they ended."},
    {"baton_handover_duration_seconds", GROUP, "histogram", durations,
     "How long completed handovers took, from the decision until all resources ran."},
    {"baton_notices_total", GROUP, "counter", notices,
     "Notices to administrators, by kind; each kind has hooks of that name."},

    {"baton_node_state", NODE, "gauge", state, "1 for the state that the node is in."},
    {"baton_node_owns_group", NODE, "gauge", owner, "1 for the active node, which owns the group."},
    {"baton_node_healthy", NODE, "gauge", healthy,
     "1 for what the policy says: may this node serve?"},
    {"baton_node_status", NODE, "gauge", node_status,
     "1 for the result of the last status check: running, stopped or unknown."},
    {"baton_node_maintenance", NODE, "gauge", maintenance,
     "1 while an operator has taken the node out for maintenance."},
    {"baton_node_maintenance_end_timestamp_seconds", NODE, "gauge", maintenance_until,
     "When the maintenance of the node ends by itself; absent if no end was given."},
    {"baton_node_maintenance_forgotten", NODE, "gauge", maintenance_forgotten,
     "1 if the maintenance of the node has lasted 4 h or more, and has no end."},

    {"baton_resource_state", NODE, "gauge", resource_state,
     "1 for the state of the resource on the node. It keeps its last state while the node does not "
     "answer."},
    {"baton_resource_state_seconds", NODE, "gauge", resource_age,
     "How long the resource has been in its state on the node."},
    {"baton_start_failure_timestamp_seconds", NODE, "gauge", start_failure,
     "When the last start on the node failed, with its error as a label. Absent once a start has "
     "succeeded there."},
    {"baton_probe_status", PROBE, "gauge", status,
     "1 for the probe's status after rise and fall; all 0: it is not made on this node now."},
    {"baton_probe_observations_total", PROBE, "counter", observations,
     "Observations by outcome; unknown: it could not be made."},
    {"baton_probe_latency_seconds", PROBE, "histogram", latencies,
     "How long the probe took, if it was ok or failed."},

    {"baton_lease_margin_seconds", GROUP, "gauge", lease_margin,
     "How long this node may still serve if its lease is not renewed again; 0: it may not."},
    {"baton_lease_renewals_total", GROUP, "counter", lease_renewals,
     "Renewals of this node's lease in the store, by outcome."},
    {"baton_guardian_armed", GROUP, "gauge", guardian,
     "1 while the guardian would stop the service here if batond did not go on."},
    {"baton_failsafe", GROUP, "gauge", failsafe,
     "1 while this node serves without the store, because all others consent."},
    {"baton_peers_stale_seconds", GROUP, "gauge", stale,
     "If etcd is unreachable: the age of the last news of the other nodes. Otherwise 0."},
    {"baton_peer_alive", NODE, "gauge", alive, "1 if the node's own Baton is reporting."},

    {"baton_lua_seconds_total", GROUP, "counter", lua_time,
     "Processor time in the Lua code of the group's policy since it was loaded, from a sample."},
    {"baton_lua_entries_total", GROUP, "counter", lua_entries,
     "How often the policy's Lua code was entered, since it was loaded."},
    {"baton_lua_instructions_total", GROUP, "counter", lua_instructions,
     "Instructions of Lua that the policy has run, roughly, since it was loaded."},
    {"baton_lua_memory_bytes", GROUP, "gauge", lua_memory, "Memory that the policy has now."},
    {"baton_lua_memory_max_bytes", GROUP, "gauge", lua_memory_max,
     "Memory that the policy may have; one that wants more is stopped, and its group is blocked."},
};

static void write_node(const struct metric *metric, struct place *place)
{
    size_t len = place->labels.len, node_len;

    exposition_label(&place->labels, "node", place->shown->name);
    node_len = place->labels.len;
    if (metric->level == NODE) {
        metric->write(place);
    } else {
        for (place->probe = 0; place->probe < place->m->n_probes; place->probe++) {
            exposition_label(&place->labels, "probe", place->group->rules.probe[place->probe].name);
            metric->write(place);
            place->labels.len = node_len;
        }
    }
    place->labels.len = len;
}

/* What was counted is brought up to now: since the piece before, a policy may have been loaded. */
static void write_group(
    const struct metric *metric, struct place *place, struct metrics *metrics,
    struct metrics_group *m)
{
    metrics_review(metrics, m);
    place->m = m;
    place->controller = m->controller;
    place->group = controller_group(m->controller);
    place->labels.len = 0;
    exposition_label(&place->labels, "group", place->group->name);
    if (metric->level == GROUP) {
        metric->write(place);
        return;
    }
    for (place->node = 0; place->node < place->group->n_nodes; place->node++) {
        struct group_node copy;

        place->shown = node_view_node(m->controller, place->node, &copy);
        write_node(metric, place);
        place->shown = NULL;
    }
}

/* One metric of all groups behind number `after`, or of as many as make a page of `want` bytes.
 * Returns the number of the last one; 0: there are no more. */
static int32_t write_metric(
    const struct metric *metric, struct place *place, struct metrics *metrics, int32_t after,
    size_t want)
{
    struct metrics_group *m;

    place->name = metric->name;
    place->labels.len = 0;
    if (after == 0) {
        exposition_head(place->page, metric->name, metric->type, metric->help);
    }
    if (metric->level == DAEMON) {
        metric->write(place);
        return 0;
    }
    for (m = metrics->groups; m != NULL; m = m->hh.next) {
        if (m->number > after) {
            write_group(metric, place, metrics, m);
            if (place->page->len >= want) {
                return m->number;
            }
        }
    }
    return 0;
}

char *metrics_text(
    struct metrics *metrics, const struct metrics_facts *facts, size_t want, int64_t *at,
    size_t *len)
{
    static const size_t count = sizeof all / sizeof all[0];
    struct metrics_page page = {0};
    struct place place = {.page = &page, .facts = facts, .now_ms = world_now_ms(metrics->world)};
    size_t i = (size_t)(*at >> 32); /* the metric, and the group after which it goes on */
    int32_t after = (int32_t)*at;

    while (i < count && page.len < want) {
        after = write_metric(&all[i], &place, metrics, after, want);
        i += after == 0;
    }
    if (i == count) {
        process_write(&page, metrics->began_wall_ms);
    }
    *at = i == count ? 0 : ((int64_t)i << 32) + after;
    *len = page.len;
    return page.text;
}
