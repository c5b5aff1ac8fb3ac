/* What people are told about the service: whether clients get an answer, the events "down" and
 * "up", the old and the new node of a move, and the last failed start of each node.
 *
 * No decision depends on this file, and nothing of it outlives a restart of batond. */
#include "base/date.h"
#include "base/memory.h"
#include "base/text.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

/* An interruption that Baton has planned is reported as "down" only if it lasts this long. */
#define PLANNED_OUTAGE_MS 10000
/* A probe waits much longer for a slow service, but after this time Baton does not say that it
 * runs. */
#define UNANSWERED_MS 6000

/* ---- Resources ---- */

static int find_resource(const struct group *g, int node, enum group_resource_state state)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->node[node].resource[i].status.state == state) {
            return i;
        }
    }
    return -1;
}

int controller_unsettled_resource(const struct group *group, int node)
{
    int i = find_resource(group, node, GROUP_RESOURCE_FAILED);

    i = i >= 0 ? i : find_resource(group, node, GROUP_RESOURCE_STARTING);
    return i >= 0 ? i : find_resource(group, node, GROUP_RESOURCE_STOPPING);
}

const char *controller_resource_detail(const struct controller *controller, int node, int resource)
{
    const struct group_member *member;

    if (controller_watches(controller, node)) {
        return controller->group->node[node].resource[resource].status.detail;
    }
    member = lease_keeper_member(controller, node);
    return member != NULL && resource == controller_unsettled_resource(controller->group, node)
               ? member->resource_detail
               : "";
}

const struct group_start_failure *controller_start_failure(
    const struct controller *controller, int node)
{
    const struct group_start_failure *failure = controller->availability.start_failure[node];

    if (!controller_watches(controller, node)) {
        const struct group_member *member = lease_keeper_member(controller, node);

        failure = member != NULL ? &member->start_failure : NULL;
    }
    return failure != NULL && failure->step[0] != '\0' ? failure : NULL;
}

/* ---- Do clients get an answer? ---- */

/* The first failed probe of the service itself (`own`) or of a requirement; -1 if there is none. */
static int find_failed_probe(const struct group *g, int node, bool own)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        if ((own ? g->rules.probe[i].own : g->rules.probe[i].needed) && !health->resting &&
            health->status == GROUP_FAIL) {
            return i;
        }
    }
    return -1;
}

static bool has_unanswered_probe(const struct controller *c, int node)
{
    for (int i = 0; i < c->n_slots; i++) {
        const struct schedule_slot *slot = &c->slot[i];

        if (slot->busy && slot->node == node && slot->probe != CONTROLLER_LOOK &&
            c->group->rules.probe[slot->probe].own &&
            c->group->rules.probe[slot->probe].patience_ms > 0 &&
            c->group->now_ms - slot->began_ms >= UNANSWERED_MS) {
            return true;
        }
    }
    return false;
}

/* For a node on which something of the group runs. */
static enum group_answer check_node(const struct controller *c, int node)
{
    const struct group *g = c->group;
    bool active = g->node[node].state == FSM_ACTIVE;
    bool seen_running =
        g->node[node].serving == GROUP_YES && find_resource(g, node, GROUP_RESOURCE_RUNNING) >= 0;

    if (find_failed_probe(g, node, false) >= 0 ||
        (!active && !seen_running && controller_start_failure(c, node) != NULL)) {
        return GROUP_NO;
    }
    if (g->node[node].serving == GROUP_YES) { /* otherwise the states of resources are old */
        if (find_resource(g, node, GROUP_RESOURCE_FAILED) >= 0 ||
            find_resource(g, node, GROUP_RESOURCE_STARTING) >= 0) {
            return GROUP_NO;
        }
        if (find_resource(g, node, GROUP_RESOURCE_STOPPING) >= 0 ||
            (seen_running && find_resource(g, node, GROUP_RESOURCE_STOPPED) >= 0)) {
            return GROUP_UNSURE;
        }
    }
    if (find_failed_probe(g, node, true) >= 0) {
        return active ? GROUP_UNSURE : GROUP_NO; /* the policy may know that the probe is wrong */
    }
    return has_unanswered_probe(c, node) ? GROUP_UNSURE : GROUP_YES;
}

/* `*server` is set if the answer is GROUP_YES. */
static enum group_answer find_server(const struct controller *c, int *server)
{
    const struct group *g = c->group;
    enum group_answer answer = group_serves(g), best = GROUP_NO;
    bool checked = false;

    for (int i = 0; i < g->n_nodes && answer != GROUP_NO; i++) {
        enum group_answer serving = g->node[i].serving, here;

        if (serving == GROUP_YES || (serving == GROUP_UNSURE && i == g->holder)) {
            here = check_node(c, i);
            checked = true;
            if (here == GROUP_YES && (best != GROUP_YES || i == g->holder)) {
                *server = i;
            }
            best = best == GROUP_YES || here == GROUP_NO ? best : here;
        }
    }
    return checked && best != GROUP_YES ? best : answer;
}

enum group_answer controller_serves(const struct controller *controller)
{
    int server;

    return find_server(controller, &server);
}

int64_t controller_served_ms(const struct controller *controller)
{
    return controller->availability.served_ms;
}

/* ---- The events "down" and "up" ---- */

static void format_cause(const struct controller *c, char *text, size_t size)
{
    const struct group *g = c->group;
    int node = g->holder >= 0 ? g->holder : c->availability.server, i;
    const struct group_start_failure *failure;
    const char *name = group_node_name(g, node);

    if (node < 0) {
        snprintf(text, size, "there is no active node");
    } else if ((failure = controller_start_failure(c, node)) != NULL) {
        snprintf(text, size, "%.60s failed on %.60s: %.120s", failure->step, name, failure->error);
    } else if (
        (i = find_failed_probe(g, node, false)) >= 0 ||
        (i = find_failed_probe(g, node, true)) >= 0) {
        snprintf(
            text, size, "the probe %.50s fails on %.50s: %s", g->rules.probe[i].name, name,
            g->node[node].health[i].detail);
    } else if ((i = controller_unsettled_resource(g, node)) >= 0) {
        snprintf(
            text, size, "%.50s on %.50s: %s, %s", g->rules.resource[i].name, name,
            group_resource_state_name(g->node[node].resource[i].status.state),
            controller_resource_detail(c, node, i));
    } else {
        snprintf(text, size, "the service is not running on %s", name);
    }
}

/* A peer that is not the active node can't tell a planned move from a failure. */
static bool may_be_planned(const struct controller *c)
{
    enum group_plan_kind kind = c->group->move.kind;

    return kind == GROUP_PLAN_FAILBACK || kind == GROUP_PLAN_MOVE || kind == GROUP_PLAN_START ||
           (!controller_watches_all(c) && !controller_watches(c, c->group->holder));
}

static void send_notice(struct controller *c, enum group_notice notice, int node, const char *text)
{
    struct group_record record = {
        .kind = GROUP_REC_NOTICE,
        .notice = notice,
        .node = node,
        .plan_kind = (int)c->group->move.kind};

    text_copy(record.text, sizeof record.text, text);
    controller_tell(c, &record);
}

/* is_over of hooks/lib/common.sh knows this text. */
static void report_stopped_instances(struct controller *c)
{
    for (int i = 0; i < c->group->n_nodes; i++) {
        const struct group_node *n = &c->group->node[i];
        char text[GROUP_TEXT_MAX];

        if (c->availability.unexpected[i] && group_is_clear(n) && n->serving != GROUP_YES) {
            snprintf(text, sizeof text, "%s: confirmed stopped", n->name);
            send_notice(c, GROUP_NOTICE_ROGUE, i, text);
            c->availability.unexpected[i] = false;
        }
    }
}

void availability_review(struct controller *c)
{
    struct availability *a = &c->availability;
    const struct group *g = c->group;
    int server = GROUP_NOBODY;
    enum group_answer serves = find_server(c, &server);
    char text[GROUP_TEXT_MAX], span[64];

    report_stopped_instances(c);
    if (a->serves == GROUP_YES) { /* until this event */
        a->served_ms = g->now_ms;
    }
    if (serves != GROUP_NO || a->serves != GROUP_NO) {
        a->failed_ms = g->now_ms;
    }
    a->serves = serves;
    if (serves == GROUP_YES && a->down) {
        a->down = false;
        snprintf(
            text, sizeof text, "clients are served by %s, after an outage of %s",
            group_node_name(g, server), date_span(g->now_ms - a->served_ms, span, sizeof span));
        send_notice(c, GROUP_NOTICE_UP, server, text);
    } else if (
        serves == GROUP_NO && !a->down && g->phase == GROUP_RUNNING && !g->shadow &&
        (!may_be_planned(c) || g->now_ms - a->failed_ms >= PLANNED_OUTAGE_MS)) {
        a->down = true;
        format_cause(c, text, sizeof text);
        send_notice(c, GROUP_NOTICE_DOWN, a->server, text);
    }
    if (server != GROUP_NOBODY && serves == GROUP_YES) {
        a->server = server;
    }
}

/* ---- Records ---- */

static void record_start(struct controller *c, const struct group_record *record)
{
    struct group_start_failure **failure = &c->availability.start_failure[record->node];

    if (record->outcome != (int)GROUP_OK) {
        *failure = memory_resize(*failure, sizeof **failure);
        memset(*failure, 0, sizeof **failure);
        (*failure)->wall_ms = c->world->ops->wall_ms(c->world);
        text_copy((*failure)->step, sizeof(*failure)->step, record->name);
        text_copy((*failure)->error, sizeof(*failure)->error, record->text);
    } else if (*failure != NULL && strcmp((*failure)->step, record->name) == 0) {
        (*failure)->step[0] = '\0';
    }
}

void availability_record(struct controller *c, const struct group_record *record)
{
    struct availability *a = &c->availability;
    enum group_plan_kind kind = (enum group_plan_kind)record->plan_kind;

    if (record->kind == GROUP_REC_PLAN_BEGIN &&
        (kind == GROUP_PLAN_FAILOVER || kind == GROUP_PLAN_FAILBACK || kind == GROUP_PLAN_MOVE ||
         kind == GROUP_PLAN_START)) {
        a->moved_from = record->from >= 0 ? record->from : a->server;
    } else if (
        record->kind == GROUP_REC_STEP_END && record->step_kind == GROUP_STEP_START &&
        record->node >= 0 && !c->group->shadow) {
        record_start(c, record);
    } else if (
        record->kind == GROUP_REC_TRANSITION && record->to == (int)FSM_ACTIVE &&
        a->start_failure[record->node] != NULL) {
        a->start_failure[record->node]->step[0] = '\0';
    }
}

void availability_nodes(
    const struct controller *c, const struct group_record *record, int *old_node, int *new_node)
{
    enum group_notice notice = record->notice;

    *old_node = *new_node = GROUP_NOBODY;
    if (record->kind == GROUP_REC_PLAN_BEGIN || notice == GROUP_NOTICE_FAILOVER ||
        notice == GROUP_NOTICE_FAILBACK || notice == GROUP_NOTICE_COMPLETED ||
        notice == GROUP_NOTICE_CANCELLED || notice == GROUP_NOTICE_FAILED) {
        *old_node = c->availability.moved_from;
        *new_node = record->node;
    } else if (notice == GROUP_NOTICE_DOWN || notice == GROUP_NOTICE_UP) {
        *old_node = c->availability.server;
        *new_node = notice == GROUP_NOTICE_UP ? record->node : GROUP_NOBODY;
    }
}

void availability_start(struct controller *c, const struct group_memory *memory)
{
    c->availability.server = memory->holder;
    c->availability.moved_from = GROUP_NOBODY;
    c->availability.served_ms = world_now_ms(c->world);
}

void availability_stop(struct controller *c)
{
    for (int i = 0; i < GROUP_NODES_MAX; i++) {
        memory_free(c->availability.start_failure[i]);
    }
}
