/* Determines whether clients are served. The headline, the metrics, "down" and "up" all use this.
 *
 * The evidence about a node is its status, the state of each resource, and the probes of its
 * requirements and of the service. Missing, old or contradictory evidence gives SERVICE_IN_DOUBT. A
 * failure proves an outage only if the node still responds, because otherwise only the controller
 * may be cut off. A node gets the level of its worst evidence, and the group that of its best node.
 * No decision depends on this file. */
#include "base/date.h"
#include "base/text.h"
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

/* Records a problem of the service if it is the worst so far. Of equal ones the first is kept. */
__attribute__((format(printf, 3, 4))) static void add_finding(
    struct controller_service *service, enum controller_service_level level, const char *format,
    ...)
{
    if (level > service->level) {
        service->level = level;
        TEXT_FORMAT_ARGUMENTS(service->why, sizeof service->why, format);
        text_repair_utf8(service->why);
    }
}

bool service_has_probe(const struct group *g, int node, int probe)
{
    const struct group_probe_rules *rules = &g->rules.probe[probe];
    bool has_passed = (g->node[node].status.unproven_probes >> probe & 1) == 0;

    return rules->own || (rules->warms_up && rules->response_timeout_ms > 0 && has_passed);
}

bool service_is_client_probe(const struct group *g, int node, int probe)
{
    return service_has_probe(g, node, probe) && g->rules.probe[probe].response_timeout_ms > 0 &&
           !g->node[node].health.probe[probe].resting;
}

bool service_answers(const struct group *g, int node)
{
    bool passed = false;

    for (int i = 0; i < g->rules.n_probes; i++) {
        if (service_is_client_probe(g, node, i)) {
            if (g->node[node].health.probe[i].last != GROUP_OK) {
                return false;
            }
            passed = true;
        }
    }
    return passed;
}

int64_t service_probe_pending_ms(const struct controller *c, int node, int probe)
{
    const struct group_health *health = &c->group->node[node].health.probe[probe];
    int64_t ms = health->last == GROUP_OK
                     ? 0
                     : health->run * policy_definition(c->policy)->probe[probe].every_ms;

    if (c->n_slots > 0 && !schedule_get_slot(c, node, probe)->sessions.are_served) {
        const struct schedule_slot *slot = schedule_get_slot(c, node, probe);

        if (slot->witness != NULL && witness_is_regular(slot)) {
            ms += c->group->now_ms - slot->witness_ms;
        } else if (slot->sessions.has_failure) {
            ms += slot->sessions.failure.latency_us / 1000;
        } else if (slot->busy) {
            ms += c->group->now_ms - slot->began_ms;
        }
    }
    return ms;
}

/* Returns true while a write to the share may still complete; see slow_write.c. */
static bool is_share_only_slow(const struct controller *c, int node, int probe)
{
    const struct group_health *health = &c->group->node[node].health.probe[probe];
    /* A node's results are also reset while it serves, as when the controller's link returns. */
    bool is_served = c->outage.served_ms != 0 && !c->availability.down;
    bool has_worked = health->status == GROUP_UNKNOWN ? is_served : health->status == GROUP_OK;

    if (c->group->rules.probe[probe].role != GROUP_ROLE_SHARE || !has_worked || c->n_slots == 0 ||
        !c->group->node[node].status.is_current) {
        return false;
    }
    return health->last == GROUP_OK || schedule_get_slot(c, node, probe)->witness != NULL;
}

/* The service has worked without a probe that a reload has added, so that probe may be wrong. */
static bool is_untried_requirement(const struct controller *c, int probe)
{
    const struct group_probe_rules *rules = &c->group->rules.probe[probe];

    return rules->needed && rules->role == GROUP_ROLE_NONE && c->outage.served_ms != 0 &&
           !group_has_probe_passed(c->group, probe);
}

static void assess_probe(const struct controller *c, int probe, struct controller_service *service)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[service->node];
    const struct group_probe_rules *rules = &g->rules.probe[probe];
    const struct group_health *health = &n->health.probe[probe];
    const char *kind = rules->needed ? "requirement" : "probe";
    bool overdue = service_probe_pending_ms(c, service->node, probe) >= SERVICE_OVERDUE_MS;

    if (is_share_only_slow(c, service->node, probe)) {
        return;
    }
    if (health->status == GROUP_FAIL
            ? health->last != GROUP_OK
            : health->last == GROUP_FAIL && (health->status != GROUP_OK || overdue)) {
        /* If the policy keeps the node Active, it considers the failed probe unreliable. */
        bool counts = health->status == GROUP_FAIL && !is_untried_requirement(c, probe) &&
                      (rules->needed || n->fsm.state != FSM_ACTIVE);
        bool reached = !n->identity.stranger && n->contact.heard_ms >= health->since_ms &&
                       group_is_node_reachable(g, service->node);
        enum controller_service_level level = reached ? SERVICE_DOWN : SERVICE_UNREACHABLE;

        add_finding(
            service, counts ? level : SERVICE_IN_DOUBT, "On %s, the %s %s fails: %s", n->name, kind,
            rules->name, health->detail);
    } else if (health->last == GROUP_UNKNOWN && health->run > 0) {
        /* A broken login, to the node or to an API of the service, does not affect clients. */
        if (overdue && !(service_answers(g, service->node) &&
                         (rules->own || n->status.running == GROUP_UNSURE))) {
            add_finding(
                service, SERVICE_IN_DOUBT, "On %s, the %s %s can't be checked: %s", n->name, kind,
                rules->name, health->detail);
        }
    } else if (overdue || health->status == GROUP_FAIL) {
        add_finding(
            service, SERVICE_IN_DOUBT, "On %s, the %s %s %s", n->name, kind, rules->name,
            overdue ? "is slow or hangs" : "had failed, and has just passed again");
    }
}

static void assess_probes(
    const struct controller *c, bool requirements, struct controller_service *service)
{
    const struct group *g = c->group;

    for (int i = 0; i < g->rules.n_probes; i++) {
        if ((requirements ? g->rules.probe[i].needed : service_has_probe(g, service->node, i)) &&
            !g->node[service->node].health.probe[i].resting) {
            assess_probe(c, i, service);
        }
    }
}

/* Checks the probes that test the network paths, the node's own disk, resolver and logins, and
 * those that a start awaits. A failure is only a doubt: clients may use another path or an open
 * session, and the service may not need that disk. */
static void assess_access(const struct group *g, struct controller_service *service)
{
    const struct group_node *n = &g->node[service->node];

    for (int i = 0; i < g->rules.n_probes; i++) {
        const char *name = g->rules.probe[i].name;
        enum group_probe_role role = g->rules.probe[i].role;
        bool needs_pings = role == GROUP_ROLE_HEARTBEAT && !group_is_spared(g, service->node);
        bool is_needed = needs_pings || role == GROUP_ROLE_ANNOUNCE || role == GROUP_ROLE_CLIENTS ||
                         role == GROUP_ROLE_ADDRESS || role == GROUP_ROLE_DISK ||
                         role == GROUP_ROLE_ADMISSION || role == GROUP_ROLE_RESOLVER;
        bool has_failed = is_needed && n->health.probe[i].status == GROUP_FAIL;

        if ((has_failed || group_is_warming_up(g, service->node, i)) &&
            n->health.probe[i].last == GROUP_FAIL) {
            add_finding(
                service, SERVICE_IN_DOUBT, "On %s, the probe %s fails: %s", n->name, name,
                n->health.probe[i].detail);
        } else if (group_is_warming_up(g, service->node, i) && n->health.probe[i].seen_ms == 0) {
            add_finding(
                service, SERVICE_IN_DOUBT, "On %s, the probe %s has not run yet", n->name, name);
        }
    }
}

/* An address without a link serves nobody, whatever the policy makes of that. */
static void assess_links(const struct group *g, struct controller_service *service)
{
    const struct group_node *n = &g->node[service->node];

    for (int i = 0; i < g->rules.n_resources && n->status.running != GROUP_UNSURE; i++) {
        const struct group_resource_status *report = &n->status.resource[i].status;

        if (g->rules.resource[i].address && report->unready && !report->added) {
            add_finding(service, SERVICE_DOWN, "On %s, %s", n->name, report->detail);
        }
    }
}

static bool has_address(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->rules.resource[i].address &&
            g->node[node].status.resource[i].status.state == GROUP_RESOURCE_RUNNING) {
            return true;
        }
    }
    return false;
}

/* Returns true if clients may be served although this resource is not running. */
static bool may_serve_without(const struct group *g, int node, int resource)
{
    const struct group_node *n = &g->node[node];

    if (g->rules.resource[resource].address) {
        return has_address(g, node);
    }
    return n->status.listener[0] != '\0' ||
           (n->status.running == GROUP_YES && service_answers(g, node));
}

static void explain_resource(const struct controller *c, int i, struct controller_service *service)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[service->node];
    const struct group_start_failure *failure = controller_last_failed_start(c, service->node);
    const char *name = g->rules.resource[i].name;
    const char *detail = n->status.resource[i].status.detail;
    const char *colon = detail[0] != '\0' ? ": " : "";
    enum group_resource_state state = group_summarize_resource(g, service->node, i);
    enum controller_service_level level =
        n->status.running == GROUP_UNSURE || may_serve_without(g, service->node, i)
            ? SERVICE_IN_DOUBT
            : SERVICE_DOWN;
    char span[64], reason[GROUP_TEXT_MAX];

    condition_format_reason(g, service->node, i, reason, sizeof reason);
    if (state == GROUP_RESOURCE_UNKNOWN) {
        add_finding(
            service, SERVICE_IN_DOUBT, "On %s, the state of %s is unknown%s%s", n->name, name,
            colon, detail);
    } else if (state == GROUP_RESOURCE_WAITING) {
        add_finding(service, level, "On %s, %s", n->name, reason);
    } else if (state == GROUP_RESOURCE_STARTING || state == GROUP_RESOURCE_STOPPING) {
        add_finding(
            service, level, "On %s, %s has been %s for %s", n->name, name,
            group_resource_state_name(state),
            date_format_duration(
                (g->now_ms - n->status.resource[i].condition.since_ms) / 1000 * 1000, span,
                sizeof span));
    } else if (failure != NULL) {
        add_finding(
            service, level, "On %s, \"%s\" failed: %s", n->name, failure->step, failure->error);
    } else if (state == GROUP_RESOURCE_FAILED) {
        add_finding(service, level, "On %s, %s", n->name, reason);
    } else {
        add_finding(service, level, "On %s, %s is stopped", n->name, name);
    }
}

static bool has_other_working_port(const struct controller *c, int node, int probe)
{
    const struct policy_probe *list = policy_definition(c->policy)->probe;
    const struct group_node *n = &c->group->node[node];

    for (int i = 0; i < c->group->rules.n_probes; i++) {
        if (service_is_client_probe(c->group, node, i) && n->health.probe[i].last == GROUP_OK &&
            service_probe_pending_ms(c, node, i) < list[i].timeout_ms &&
            policy_probe_port(&list[i]) != policy_probe_port(&list[probe])) {
            return true;
        }
    }
    return false;
}

/* Returns a port that fails while clients can use another port of the service, or 0. */
static int find_failed_port(const struct controller *c, int node)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];

    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->rules.resource[i].address && !may_serve_without(g, node, i)) {
            return 0;
        }
    }
    for (int i = 0; i < g->rules.n_probes && n->status.running == GROUP_YES; i++) {
        const struct group_health *health = &n->health.probe[i];

        if (service_is_client_probe(g, node, i) &&
            (health->status != GROUP_OK || health->last != GROUP_OK) &&
            has_other_working_port(c, node, i)) {
            return policy_probe_port(&policy_definition(c->policy)->probe[i]);
        }
    }
    return 0;
}

/* Returns true if a probe of the service's ports has no result on the node. Without a status, only
 * an answer at the floating address shows that the node has that address. */
static bool is_unprobed(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    bool is_unseen = n->status.running == GROUP_UNSURE && !group_is_witnessed(g, node);

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &n->health.probe[i];
        bool is_regular = service_is_client_probe(g, node, i) && !g->rules.probe[i].seldom;
        bool shows_address = is_unseen && g->rules.probe[i].role == GROUP_ROLE_CLIENTS;

        if ((is_regular && health->seen_ms == 0) || (shows_address && health->last != GROUP_OK)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the resource runs and has passed its probes, although Baton's start command has
 * not returned. */
static bool has_started(const struct group_resource *r)
{
    return r->condition.reported == CONDITION_ROW_STARTED && r->history.start_ms == 0;
}

/* Returns a probe whose mail the node refuses, or did so before its present state, or -1. An outage
 * does not end while that may yet count as a failure. */
static int find_refusal(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &n->health.probe[i];
        bool is_undecided = health->last == GROUP_FAIL || health->seen_ms <= n->fsm.since_ms;
        bool is_refusal = health->reply == GROUP_REPLY_REFUSED ||
                          health->reply == GROUP_REPLY_NO_MAILBOX ||
                          health->reply == GROUP_REPLY_LOCAL_ERROR;

        if (service_is_client_probe(g, node, i) && is_refusal && is_undecided) {
            return i;
        }
    }
    return -1;
}

static void assess_node(const struct controller *c, int node, struct controller_service *service)
{
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];
    bool has_requirements;

    *service = (struct controller_service){.level = SERVICE_UP, .node = node};
    if (n->status.running == GROUP_UNSURE && group_node_is_clear(n)) {
        add_finding(service, SERVICE_DOWN, "%s is confirmed stopped", n->name);
    } else if (n->status.running == GROUP_UNSURE && !service_answers(g, node)) {
        if (n->fsm.state == FSM_ACTIVE || group_is_node_reachable(g, node)) {
            add_finding(
                service, SERVICE_IN_DOUBT, "The status of %s is unknown: %s", n->name,
                n->status.why);
        } else {
            add_finding(service, SERVICE_UNREACHABLE, "%s does not answer", n->name);
        }
    }
    if (group_is_witnessed(g, node) && !group_is_spared(g, node)) {
        add_finding(service, SERVICE_IN_DOUBT, "Only other nodes reach %s", n->name);
    }
    assess_links(g, service);
    assess_probes(c, true, service);
    has_requirements = service->level == SERVICE_UP;
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        enum group_resource_state state = group_summarize_resource(g, node, i);
        bool is_in_order = state == GROUP_RESOURCE_RUNNING || state == GROUP_RESOURCE_PENDING;

        if (!is_in_order && !has_started(&n->status.resource[i]) &&
            !g->rules.resource[i].optional) {
            explain_resource(c, i, service);
        }
    }
    assess_probes(c, false, service);
    if (has_requirements && service->level != SERVICE_UP) {
        service->failed_port = find_failed_port(c, node);
    }
    assess_access(g, service);
    /* The probes that showed an outage are reset when a silent server answers again. */
    if (c->availability.down && c->availability.server == node && is_unprobed(g, node)) {
        add_finding(service, SERVICE_IN_DOUBT, "On %s, the service has not answered yet", n->name);
    }
    int refusal = c->outage.last.is_open ? find_refusal(g, node) : -1;

    if (refusal >= 0) {
        add_finding(
            service, SERVICE_IN_DOUBT, "On %s, the mail server %s", n->name,
            n->health.probe[refusal].detail);
    }
    if (group_awaits_cure(g, node) && n->health.ok != GROUP_NO) {
        add_finding(
            service, SERVICE_IN_DOUBT, "%s is unrepaired: %s", n->name, n->standing.kept.why);
    }
}

void controller_assess_service(const struct controller *controller, struct controller_service *out)
{
    const struct group *g = controller->group;
    struct controller_service other;

    if (g->owner >= 0) {
        assess_node(controller, g->owner, out);
    } else {
        /* Without an owner, a paused group may still run on a node removed from the
         * configuration. */
        *out = (struct controller_service){g->wanted == GROUP_WANT_PAUSED ? SERVICE_UNREACHABLE
                                                                          : SERVICE_DOWN,
                                           GROUP_NOBODY, "There is no active node", 0};
    }
    /* An answer at the floating address may come from a node that was started by hand. */
    bool is_unseen = g->owner >= 0 && g->node[g->owner].status.running == GROUP_UNSURE;

    for (int i = 0; i < g->n_nodes && (out->level != SERVICE_UP || is_unseen); i++) {
        enum group_answer runs = g->node[i].status.running;

        if (i != g->owner && (runs == GROUP_YES || (runs == GROUP_UNSURE && g->owner < 0))) {
            bool may_answer = is_unseen && out->node == g->owner && has_address(g, i);

            assess_node(controller, i, &other);
            *out = other.level < out->level || may_answer ? other : *out;
        } else if (
            i != g->owner && runs == GROUP_UNSURE && out->level == SERVICE_DOWN &&
            (g->wanted == GROUP_WANT_PAUSED || !group_node_is_clear(&g->node[i]))) {
            out->level = SERVICE_UNREACHABLE; /* the service may have been started here by hand */
        }
    }
}
