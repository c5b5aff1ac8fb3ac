/* Finds the beginning, the end and the cause of each outage. All reports take them from here, and
 * no decision depends on this file.
 *
 * Each source of evidence that sees the failure has last seen the service working at some time. The
 * outage has begun after the latest of these times, and before the first source saw it. */
#include "base/date.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define EXACT_MS     5000 /* with a less certain beginning, an outage is an upper bound */
#define LAST_WORD_MS 1000 /* a server that dies may answer after a failed request was sent */

/* A cause replaces one of a lower rank, because it would also explain that. */
enum rank {
    RANK_NONE,
    RANK_SLOW,
    RANK_START,
    RANK_UNHEALTHY,
    RANK_PROBE,
    RANK_JOB,
    RANK_RESOURCE,
    RANK_SILENCE,
    RANK_POWER,
    RANK_BOOT,
};

__attribute__((format(printf, 3, 4))) static void add_cause(
    struct controller *c, enum rank rank, const char *format, ...)
{
    struct outage_evidence *e = &c->outage.evidence;

    if ((int)rank > e->rank) {
        e->rank = (int)rank;
        TEXT_FORMAT_ARGUMENTS(e->cause, sizeof e->cause, format);
        text_repair_utf8(e->cause);
    }
}

/* ---- The beginning ---- */

static void add_source(struct outage_evidence *e, int64_t working_ms, int64_t failing_ms)
{
    if (e->failing_ms == 0 || failing_ms < e->failing_ms) {
        e->failing_ms = failing_ms;
    }
    if (working_ms > e->working_ms && working_ms <= e->failing_ms) {
        e->working_ms = working_ms;
    }
}

/* Returns when the probe's failed or overdue run was sent, or 0. */
static int64_t find_failed_run_ms(const struct controller *c, int node, int probe)
{
    const struct group *g = c->group;
    const struct group_health *health = &g->node[node].health.probe[probe];
    int64_t pending_ms = service_probe_pending_ms(c, node, probe);

    if (health->resting || !(g->rules.probe[probe].needed || service_has_probe(g, node, probe))) {
        return 0;
    }
    /* A full service passes while a run is waiting. */
    if (health->last == GROUP_FAIL) {
        return MAX(health->seen_ms - health->latency_us / 1000, health->passed_ms);
    }
    if (health->last == GROUP_OK && pending_ms >= SERVICE_OVERDUE_MS) {
        return MAX(g->now_ms - pending_ms, health->passed_ms);
    }
    return 0;
}

/* Returns the first resource that the node's last status does not show as working, or -1. */
static int find_down_resource(const struct group *g, int node)
{
    const struct group_node_status *status = &g->node[node].status;

    for (int i = 0; i < group_count_judged(&g->rules) && status->running != GROUP_UNSURE; i++) {
        const struct group_resource_status *report = &status->resource[i].status;
        bool has_no_link = g->rules.resource[i].address && report->unready;
        bool runs = report->state == GROUP_RESOURCE_RUNNING && !report->lost_processes;
        bool is_needed = !report->added && !g->rules.resource[i].optional;

        if (is_needed && report->state != GROUP_RESOURCE_UNKNOWN && (has_no_link || !runs)) {
            return i;
        }
    }
    return -1;
}

static bool runs_step(const struct group *g, int node, enum group_step_kind kind)
{
    const struct group_step_state *step = &g->operation.step;

    return g->operation.row != NULL && group_is_busy(g) && step->kind == kind &&
           step->node == node && step->status == GROUP_STEP_RUNNING;
}

/* Adds the sources that see a failure of the node now. Returns false if none does. */
static bool gather_evidence(struct controller *c, int node)
{
    struct outage_evidence *e = &c->outage.evidence;
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];
    bool has_failure = false;

    for (int i = 0; i < g->rules.n_probes && !group_is_witnessed(g, node); i++) {
        int64_t sent_ms = find_failed_run_ms(c, node, i);

        /* The probe of a full service passes for a while after the last answer in a session. */
        if (n->health.probe[i].passed_ms != 0 && c->n_slots > 0) {
            c->outage.passed_ms[i] =
                n->health.probe[i].passed_ms - schedule_get_slot(c, node, i)->sessions.silence_ms;
        }
        if (sent_ms != 0) {
            add_source(e, c->outage.passed_ms[i], sent_ms);
            has_failure = true;
        }
    }
    if (find_down_resource(g, node) >= 0) {
        add_source(e, c->outage.running_ms, n->status.seen_ms);
        has_failure = true;
    } else if (n->status.running == GROUP_YES) {
        c->outage.running_ms = n->status.seen_ms;
    }
    return has_failure;
}

/* Returns when all of a silent node's service has last answered a standby at the floating address,
 * which this controller does not reach. Returns 0 if that was not since the node fell silent. */
static int64_t find_witnessed_ms(const struct controller *c, int node)
{
    const struct group_node *n = &c->group->node[node];
    int64_t served_ms = 0;

    if (n->contact.silent == GROUP_NO || policy_has_reached_address(c->policy)) {
        return 0;
    }
    for (int i = 0; i < c->group->rules.n_probes; i++) {
        int64_t passed_ms = n->health.probe[i].passed_ms;

        if (service_is_client_probe(c->group, node, i) &&
            (served_ms == 0 || passed_ms < served_ms)) {
            served_ms = passed_ms;
        }
    }
    return served_ms > n->contact.since_ms ? served_ms : 0;
}

/* Notes when the service was last known to work, as the headline turns to "may be DOWN". */
static void track_doubt(struct controller *c, const struct controller_service *service)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[c->availability.server];

    if (service->level == SERVICE_UP) {
        c->outage.certain_ms = 0;
    } else if (c->outage.certain_ms == 0 && !c->outage.evidence.is_stopped) {
        int64_t witnessed_ms = find_witnessed_ms(c, c->availability.server);

        c->outage.certain_ms = witnessed_ms != 0 ? witnessed_ms : n->contact.heard_ms;
        for (int i = 0; i < g->rules.n_probes; i++) {
            const struct group_health *health = &n->health.probe[i];
            bool is_cause =
                health->since_ms == g->now_ms || g->rules.probe[i].role == GROUP_ROLE_RESOLVER;

            if (health->status == GROUP_FAIL && is_cause && health->passed_ms != 0) {
                c->outage.certain_ms = MIN(c->outage.certain_ms, health->passed_ms);
            }
        }
    }
}

/* A refusal may have passed the probe as a warning, so clients may have had it for long. */
static bool refuses_mail(const struct controller *c, int node)
{
    for (int i = 0; i < c->group->rules.n_probes; i++) {
        const struct group_health *health = &c->group->node[node].health.probe[i];
        bool is_mail = policy_definition(c->policy)->probe[i].request.kind == WORLD_MAIL;

        if (is_mail && health->last == GROUP_FAIL &&
            c->group->rules.reply[health->reply].is_error) {
            return true;
        }
    }
    return false;
}

static void date_beginning(struct controller *c, int node)
{
    struct outage_evidence *e = &c->outage.evidence;
    struct controller_outage *outage = &c->outage.last;
    const struct group_contact *contact = &c->group->node[node].contact;
    int64_t tripped_ms = c->outage.tripped_ms, certain_ms = c->outage.certain_ms;
    bool is_given_up =
        c->group->move.kind == GROUP_MOVE_FAILOVER || !group_is_node_reachable(c->group, node);

    if (find_witnessed_ms(c, node) != 0) {
        add_source(e, find_witnessed_ms(c, node), c->group->now_ms);
    } else if (contact->silent != GROUP_NO && contact->heard_ms <= contact->since_ms) {
        add_source(e, contact->heard_ms, contact->since_ms);
    }
    if (e->failing_ms == 0) {
        add_source(e, c->outage.running_ms, c->group->now_ms);
    }
    /* Of two tripwires, the second may close after the first one's probe has failed. */
    if (tripped_ms <= e->failing_ms + LAST_WORD_MS && tripped_ms > e->working_ms) {
        e->working_ms = e->failing_ms = tripped_ms < e->failing_ms ? tripped_ms : e->failing_ms;
    }
    /* Clients may have been without the service for all the time in which that was in doubt. */
    if (is_given_up && certain_ms != 0 && e->working_ms - certain_ms > EXACT_MS) {
        e->working_ms = certain_ms;
    }
    e->working_ms = MAX(e->working_ms, c->outage.served_ms);
    e->failing_ms = MAX(e->failing_ms, e->working_ms);
    if (refuses_mail(c, node)) {
        outage->bound = OUTAGE_AT_LEAST;
        outage->began_ms = e->failing_ms;
    } else if (e->failing_ms - e->working_ms > EXACT_MS) {
        outage->bound = OUTAGE_AT_MOST;
        outage->began_ms = e->working_ms;
    } else {
        outage->bound = OUTAGE_ABOUT;
        outage->began_ms = (e->working_ms + e->failing_ms) / 2;
    }
}

/* ---- The cause ---- */

static void blame_probe(struct controller *c, const struct group_node *n, int probe)
{
    const struct group_probe_rules *rules = &c->group->rules.probe[probe];
    const struct group_health *health = &n->health.probe[probe];
    const struct policy_probe *run = &policy_definition(c->policy)->probe[probe];
    bool has_hung = run->confirmable && health->latency_us / 1000 >= run->timeout_ms;

    if (rules->needed && !rules->own) {
        add_cause(c, RANK_PROBE, "%s on %s failed: %s", rules->name, n->name, health->detail);
    } else if (has_hung) {
        add_cause(
            c, RANK_PROBE, "the service on %s stopped answering on port %d", n->name,
            policy_probe_port(run));
    } else {
        add_cause(
            c, RANK_PROBE, "the service on %s failed the probe %s: %s", n->name, rules->name,
            health->detail);
    }
}

static void blame_resource(struct controller *c, const struct group_node *n, int resource)
{
    const struct group_resource_rules *rules = &c->group->rules.resource[resource];
    const struct group_resource *r = &n->status.resource[resource];
    const struct group_resource_status *report = &r->status;
    bool was_restarted = r->restart_ms[GROUP_CRASH_LOOP - 1] > c->outage.running_ms;
    bool has_ended = report->state == GROUP_RESOURCE_STOPPED && !report->stopped_by_job;
    const char *name = rules->name;

    if (rules->address && report->unready) {
        add_cause(c, RANK_RESOURCE, "%s lost its link to the clients: %s", n->name, report->detail);
    } else if (rules->address) {
        add_cause(c, RANK_RESOURCE, "%s lost the address %s", n->name, name);
    } else if (report->crashed || report->lost_processes || was_restarted || has_ended) {
        add_cause(c, RANK_RESOURCE, "%s on %s was killed or crashed", name, n->name);
    } else if (report->state == GROUP_RESOURCE_FAILED) {
        add_cause(c, RANK_RESOURCE, "%s on %s failed: %s", name, n->name, report->detail);
    } else if (report->package_lock) {
        add_cause(c, RANK_RESOURCE, "%s on %s was stopped for a package upgrade", name, n->name);
    } else {
        add_cause(c, RANK_JOB, "%s on %s was stopped or restarted, not by Baton", name, n->name);
    }
}

static void blame_silence(struct controller *c, const struct group_node *n)
{
    add_cause(c, RANK_SILENCE, "%s stopped answering: it lost power or its network", n->name);
}

/* Baton's own stop makes everything fail, so only a server's shutdown or death counts after it. */
static void find_cause(struct controller *c, int node)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];
    const struct outage_evidence *e = &c->outage.evidence;
    int resource = find_down_resource(g, node);
    bool has_booted = c->outage.boot != 0 && n->status.known_boot != c->outage.boot;
    bool has_died = n->contact.heard_ms <= e->failing_ms + LAST_WORD_MS;

    if (has_booted && (!e->is_stopped || e->rank >= RANK_SILENCE)) {
        add_cause(c, RANK_BOOT, "%s rebooted", n->name);
    } else if (n->status.shutting_down) {
        add_cause(c, RANK_POWER, "%s was shut down or rebooted", n->name);
    } else if (has_died && !group_is_node_reachable(g, node)) {
        blame_silence(c, n);
    }
    if (e->is_stopped) {
        return;
    }
    if (c->drill.state.phase == CONTROLLER_DRILL_OBSERVING) {
        add_cause(c, RANK_JOB, "a drill restarted the service on %s", n->name);
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (n->health.probe[i].last == GROUP_FAIL && find_failed_run_ms(c, node, i) != 0) {
            blame_probe(c, n, i);
        }
    }
    resource = resource >= 0 ? resource : condition_find(g, node, CONDITION_STARTING);
    if (resource >= 0) {
        blame_resource(c, n, resource);
    }
}

/* Explains why planned work, or the first start, has become an outage. */
static void blame_step(struct controller *c)
{
    const struct group *g = c->group;
    const struct group_step_state *step = &g->operation.step;
    int node = g->operation.row != NULL ? step->node : g->owner;
    const struct group_start_failure *failure =
        node >= 0 ? controller_last_failed_start(c, node) : NULL;
    int rank = c->outage.evidence.rank;
    char what[GROUP_TEXT_MAX];

    if (failure != NULL) {
        add_cause(
            c, RANK_START, "\"%s\" failed on %s: %s", failure->step, g->node[node].name,
            failure->error);
    } else if (g->operation.row != NULL) {
        group_format_step(g, step->kind, step->action, what, sizeof what);
        add_cause(c, RANK_SLOW, "\"%s\" took long on %s", what, g->node[node].name);
    }
    if (c->outage.evidence.rank != rank) {
        c->outage.last.node = node;
    }
}

/* Notes the failure's cause before Baton's own stop hides it. Returns false if nothing fails. */
static bool observe_node(struct controller *c, int node)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];
    struct outage_evidence *e = &c->outage.evidence;
    bool has_failure = gather_evidence(c, node);

    find_cause(c, node);
    if (!runs_step(g, node, GROUP_STEP_STOP) && !runs_step(g, node, GROUP_STEP_KILL) &&
        !runs_step(g, node, GROUP_STEP_FENCE)) {
        e->is_stopped |= runs_step(g, node, GROUP_STEP_REMEDIATION);
        return has_failure;
    }
    if (!e->is_stopped && n->health.ok == GROUP_NO && !g->move.by_operator) {
        add_cause(c, RANK_UNHEALTHY, "%s became unhealthy: %s", n->name, n->health.why);
    } else if (c->outage.outlasts_stop && !g->move.by_operator) {
        add_cause(c, RANK_UNHEALTHY, "the service on %s could not be stopped", n->name);
    }
    e->is_stopped = true;
    add_source(e, g->operation.step.began_ms, g->operation.step.began_ms);
    return true;
}

/* A move that ends although the owner has stopped the service has failed because of its target. */
static void blame_target(struct controller *c, const struct group_record *record)
{
    const struct group *g = c->group;
    int rank = c->outage.evidence.rank;

    if (c->outage.evidence.is_stopped && g->owner == c->availability.server &&
        g->node[g->owner].status.running == GROUP_NO) {
        add_cause(
            c, RANK_START, "the move to %s was cancelled: %s", g->node[record->node].name,
            record->text);
    }
    if (c->outage.evidence.rank != rank) {
        c->outage.last.node = record->node;
    }
}

void outage_handle_record(struct controller *c, const struct group_record *record)
{
    bool was_off = record->kind == GROUP_REC_STEP_END && record->step_kind == GROUP_STEP_POWER &&
                   record->outcome == GROUP_OK && c->outage.evidence.rank == RANK_SILENCE;

    if (was_off && record->node == c->availability.server) {
        add_cause(c, RANK_POWER, "%s lost power", c->group->node[record->node].name);
    }
    if (record->kind == GROUP_REC_MOVE_END && record->outcome == GROUP_FAIL &&
        group_move_changes_owner((enum group_move_kind)record->move_kind)) {
        blame_target(c, record);
    }
}

/* ---- The end ---- */

/* A port accepts connections until the last process of a dead service has ended. So during a stop,
 * a good answer takes more than a TCP handshake. */
static bool answers_since(const struct controller *c, int node, int64_t since_ms)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];
    int resource = find_down_resource(g, node);
    bool is_stopping =
        resource >= 0 && n->status.resource[resource].status.state == GROUP_RESOURCE_STOPPING;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct policy_probe *probe = &policy_definition(c->policy)->probe[i];
        bool is_handshake = probe->request.kind == WORLD_TCP && probe->request.u.tcp.expect == NULL;
        bool is_new = n->health.probe[i].passed_ms > since_ms;

        if (service_is_client_probe(g, node, i) && is_new && !(is_handshake && is_stopping)) {
            return service_answers(g, node);
        }
    }
    return false;
}

/* Behind a firewall, the nodes try only once a probe has timed out, so the first answer is late. */
static bool is_seen_late(const struct controller *c, int node)
{
    const struct group *g = c->group;

    for (int i = 0; i < g->rules.n_probes; i++) {
        if (service_is_client_probe(g, node, i) &&
            group_reply_is_witnessed(g->node[node].health.probe[i].reply)) {
            return g->now_ms - c->outage.last.began_ms > EXACT_MS;
        }
    }
    return false;
}

static void follow_outage(
    struct controller *c, const struct controller_service *service, bool is_overdue)
{
    struct controller_outage *outage = &c->outage.last;
    bool answers =
        service->level == SERVICE_UP || (service->level == SERVICE_IN_DOUBT &&
                                         answers_since(c, service->node, c->outage.opened_ms));

    if (c->outage.served_ms != 0) {
        observe_node(c, c->availability.server);
    }
    if (c->outage.evidence.rank >= RANK_UNHEALTHY) {
        outage->node = c->availability.server;
    } else if (is_overdue && c->outage.last.bound != OUTAGE_AT_LEAST) {
        blame_step(c);
    }
    memcpy(outage->cause, c->outage.evidence.cause, sizeof outage->cause);
    outage->is_proven |= service->level == SERVICE_DOWN;
    if (!answers) {
        outage->ended_ms = 0;
    } else if (outage->ended_ms == 0) {
        outage->ended_ms = c->group->now_ms;
        if (outage->bound == OUTAGE_ABOUT && is_seen_late(c, service->node)) {
            outage->bound = OUTAGE_AT_MOST;
        }
    }
}

int64_t controller_sum_outages(const struct controller *controller)
{
    const struct controller_outage *outage = &controller->outage.last;
    int64_t ended_ms = outage->ended_ms != 0 ? outage->ended_ms : world_now_ms(controller->world);

    if (!outage->is_open || !outage->is_proven) {
        return outage->earlier_ms;
    }
    return outage->earlier_ms + (ended_ms > outage->began_ms ? ended_ms - outage->began_ms : 1);
}

static void close_outage(struct controller *c)
{
    struct controller_outage *outage = &c->outage.last;

    if (outage->is_open && outage->ended_ms == 0) {
        outage->ended_ms = c->group->now_ms;
    }
    outage->earlier_ms = controller_sum_outages(c);
    outage->is_open = false;
    c->outage = (struct outage_tracker){.last = *outage};
}

/* A stop that hangs is no outage while clients are still answered. */
static void close_if_still_answered(struct controller *c, const struct controller_service *service)
{
    int64_t ended_ms = c->outage.last.ended_ms;

    if (ended_ms != 0 && c->group->now_ms - ended_ms > EXACT_MS && c->outage.evidence.is_stopped &&
        service->node == c->availability.server &&
        find_down_resource(c->group, service->node) >= 0) {
        close_outage(c);
        c->outage.served_ms = ended_ms;
        c->outage.evidence.is_stopped = c->outage.outlasts_stop = true;
    }
}

/* ---- Tracking ---- */

/* Returns true if clients have lost a service that was up. A crash or Baton's own stop is proof,
 * even if the service is back before a probe has run. */
static bool has_begun(const struct controller *c, const struct controller_service *service)
{
    int node = c->availability.server;
    int resource = find_down_resource(c->group, node);
    const struct group_node_status *status = &c->group->node[node].status;

    if (service->level != SERVICE_IN_DOUBT || resource < 0 || status->listener[0] != '\0') {
        return service->level >= SERVICE_UNREACHABLE;
    }
    if (c->outage.outlasts_stop) {
        return !service_answers(c->group, node);
    }
    return c->outage.evidence.is_stopped ||
           status->resource[resource].condition.value == CONDITION_FAILED;
}

static void open_outage(struct controller *c, const struct controller_service *service)
{
    struct controller_outage *outage = &c->outage.last;

    outage->is_open = true;
    outage->is_proven = service->level != SERVICE_UNREACHABLE;
    outage->ended_ms = 0;
    c->outage.opened_ms = c->group->now_ms;
}

static void watch_service(struct controller *c, const struct controller_service *service)
{
    int node = c->availability.server;
    bool is_sound = service->level == SERVICE_UP ||
                    (service->level == SERVICE_IN_DOUBT && service_answers(c->group, node));
    struct outage_evidence *e = &c->outage.evidence;

    track_doubt(c, service);
    c->outage.outlasts_stop &= service->level != SERVICE_UP;
    /* The outage of a stop begins after the last answer. */
    if (e->is_stopped &&
        answers_since(c, node, e->failing_ms + (c->outage.outlasts_stop ? 0 : EXACT_MS))) {
        e->working_ms = e->failing_ms = c->group->now_ms;
    }
    if (!observe_node(c, node) && is_sound) {
        *e = (struct outage_evidence){0};
        c->outage.boot = c->group->node[node].status.known_boot;
    } else if (has_begun(c, service)) {
        date_beginning(c, node);
        open_outage(c, service);
    }
}

/* The owner may have failed while no controller ran. */
static void blame_unwatched_failure(struct controller *c, const struct group_node *n)
{
    if (n->contact.silent == GROUP_YES) {
        blame_silence(c, n);
    } else if (!c->outage.follows_stop && n->status.running == GROUP_NO) {
        add_cause(c, RANK_UNHEALTHY, "the service was down on %s when batond started", n->name);
    }
}

void outage_update(struct controller *c, const struct controller_service *service, bool is_overdue)
{
    struct controller_outage *outage = &c->outage.last;
    const struct group *g = c->group;

    if (g->wanted == GROUP_WANT_STOPPED) {
        close_outage(c);
        outage->began_ms = g->now_ms;
        outage->bound = OUTAGE_ABOUT;
        c->outage.follows_stop = true;
        return;
    }
    if (c->outage.served_ms == 0 && c->availability.server >= 0) {
        blame_unwatched_failure(c, &g->node[c->availability.server]);
    }
    if (!outage->is_open && c->outage.served_ms != 0) {
        watch_service(c, service);
    } else if (!outage->is_open && is_overdue) {
        open_outage(c, service);
    }
    if (outage->is_open) {
        follow_outage(c, service, is_overdue);
        close_if_still_answered(c, service);
    }

    bool is_new =
        outage->is_open || c->outage.served_ms == 0 || service->node != c->availability.server;

    if (service->level == SERVICE_UP && is_new) {
        close_outage(c);
        c->outage.served_ms = g->now_ms;
    }
}

const struct controller_outage *controller_last_outage(const struct controller *controller)
{
    return &controller->outage.last;
}

const char *controller_format_outage(
    int64_t outage_ms, enum outage_bound bound, char *text, size_t size)
{
    static const char *const words[] = {
        [OUTAGE_AT_LEAST] = "at least ",
        [OUTAGE_ABOUT] = "about ",
        [OUTAGE_AT_MOST] = "up to ",
        [OUTAGE_PLAIN] = ""};
    char span[DATE_SIZE];

    if (outage_ms < 1000 && bound != OUTAGE_AT_LEAST) {
        snprintf(text, size, "less than 1 s");
        return text;
    }
    date_format_duration((outage_ms + 500) / 1000 * 1000, span, sizeof span);
    snprintf(text, size, "%s%s", words[bound], span);
    return text;
}
