/* Tracks the service's availability for reports: the events "down" and "up", the old and the new
 * node of a move, and the last failed start on each node. No decision depends on this file. */
#include "base/date.h"
#include "base/memory.h"
#include "base/text.h"
#include "engine/group/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

const struct group_start_failure *controller_last_failed_start(
    const struct controller *controller, int node)
{
    const struct group_start_failure *failure = &controller->availability.start_failure[node];

    return failure->step[0] != '\0' ? failure : NULL;
}

int64_t controller_last_served_ms(const struct controller *controller)
{
    return controller->availability.served_ms;
}

/* Returns true if a planned move may have caused the outage. */
static bool may_be_planned_outage(const struct controller *c)
{
    enum group_move_kind kind = c->group->move.kind;

    return kind == GROUP_MOVE_FAILBACK || kind == GROUP_MOVE_MANUAL || kind == GROUP_MOVE_START;
}

static struct group_record make_event(
    const struct controller *c, enum group_notice notice, int node)
{
    return (struct group_record){.kind = GROUP_REC_NOTICE,
                                 .notice = notice,
                                 .node = node,
                                 .move_kind = (int)c->group->move.kind};
}

static void send_event(struct controller *c, enum group_notice notice, int node, const char *text)
{
    struct group_record record = make_event(c, notice, node);

    text_copy(record.text, sizeof record.text, text);
    controller_emit(c, &record);
}

/* Notifies that a service instance on a standby has stopped. hooks/lib/common.sh matches the
 * text. */
static void notify_standby_stopped(struct controller *c)
{
    for (int i = 0; i < c->group->n_nodes; i++) {
        const struct group_node *n = &c->group->node[i];
        char text[GROUP_TEXT_MAX];

        if (c->availability.unexpected[i] && group_node_is_clear(n) &&
            n->status.running != GROUP_YES) {
            snprintf(text, sizeof text, "%s: confirmed stopped", n->name);
            send_event(c, GROUP_NOTICE_UNEXPECTED, i, text);
            c->availability.unexpected[i] = false;
        }
    }
}

/* Ends a text that is too long for a record after a whole word, with an ellipsis. */
static void shorten_to_record(char *text)
{
    size_t end = GROUP_TEXT_MAX - sizeof "…";

    if (strlen(text) < GROUP_TEXT_MAX) {
        return;
    }
    while (end > 0 && text[end] != ' ') {
        end--;
    }
    memcpy(text + end, "…", sizeof "…");
}

/* Raises an alarm, once in an outage, if the policy keeps forbidding the move that would end it. */
static void report_refusal(struct controller *c)
{
    const struct group *g = c->group;
    char why[GROUP_TEXT_MAX], text[2 * GROUP_TEXT_MAX];

    if (g->down_since_ms > g->now_ms - CONTROLLER_REFUSAL_MS) {
        c->refusal_reported = false;
    } else if (
        !c->refusal_reported && !g->shadow && controller_explain_refusal(c, why, sizeof why)) {
        c->refusal_reported = true;
        snprintf(
            text, sizeof text,
            "the service is down; `baton failover %s` overrides the policy, which %s: %s", g->name,
            group_is_failover_certain(g) ? "still waits" : "allows no move", why);
        shorten_to_record(text);
        send_event(c, GROUP_NOTICE_BLOCKED, g->owner, text);
    }
}

bool controller_is_down(const struct controller *controller)
{
    return controller->availability.down;
}

const char *controller_format_outage(int64_t outage_ms, char *text, size_t size)
{
    char span[DATE_SIZE];

    snprintf(
        text, size, "%s %s", outage_ms < 1000 ? "less than" : "about",
        date_format_duration(
            outage_ms < 1000 ? 1000 : (outage_ms + 500) / 1000 * 1000, span, sizeof span));
    return text;
}

/* Notes the node's last good answer. An old result of a probe does not prove service up to now. */
static void track_answer(struct controller *c, int node)
{
    int64_t answer_ms = service_last_answer_ms(c->group, &c->group->node[node]);

    if (answer_ms > c->availability.served_ms) {
        c->availability.served_ms = answer_ms;
    }
}

/* An outage begins at the last good answer before the first failed probe was sent. Returns true if
 * a probe fails. */
static bool track_failure(struct controller *c, int node)
{
    struct availability *a = &c->availability;
    const struct group *g = c->group;
    const struct group_node *n = &g->node[node];

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct policy_probe *probe = &policy_definition(c->policy)->probe[i];
        const struct group_health *health = &n->health.probe[i];
        int64_t sent_ms = health->seen_ms - health->latency_us / 1000;

        if ((g->rules.probe[i].own || g->rules.probe[i].needed) && health->last == GROUP_FAIL &&
            !health->resting) {
            if (!a->is_failing) {
                a->served_ms = sent_ms < a->served_ms ? sent_ms : a->served_ms;
                a->is_measured = a->is_measured && probe->confirmable;
                a->failing_ms = sent_ms;
            }
            a->is_failing = true;
            return true;
        }
    }
    return false;
}

static void track_beginning(struct controller *c, const struct controller_service *service)
{
    struct availability *a = &c->availability;
    const struct group *g = c->group;

    if (track_failure(c, a->server)) {
        return;
    }
    if (service->level == SERVICE_UP) {
        a->is_failing = a->is_proven = false;
        a->is_measured = a->server != GROUP_NOBODY && service_answers(g, &g->node[a->server]);
    }
    if (!a->is_failing) {
        track_answer(c, a->server);
    }
}

/* A server that dies has served until its last answer to anything. With probes that run seldom,
 * that is much later than their last pass. */
static void track_death(struct controller *c)
{
    struct availability *a = &c->availability;

    if (a->server == GROUP_NOBODY || !a->is_failing || !group_is_silent(c->group, a->server)) {
        return;
    }

    int64_t answered_ms = c->group->node[a->server].contact.answered_ms;

    if (answered_ms > a->served_ms && answered_ms <= a->failing_ms) {
        a->served_ms = answered_ms;
    }
}

static bool is_stopping(const struct group *g, int node)
{
    for (int i = 0; i < group_count_judged(&g->rules); i++) {
        if (g->node[node].status.resource[i].status.state == GROUP_RESOURCE_STOPPING) {
            return true;
        }
    }
    return false;
}

/* A port accepts connections until the last process of a dead service has ended. So during a stop,
 * a good answer takes more than a TCP handshake. */
static bool answers_well(const struct controller *c, int node)
{
    const struct group *g = c->group;
    bool reads_reply = false;

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct policy_probe *probe = &policy_definition(c->policy)->probe[i];
        bool is_handshake = probe->request.kind == WORLD_TCP && probe->request.u.tcp.expect == NULL;

        if (g->rules.probe[i].own && probe->confirmable && !is_handshake) {
            reads_reply = true;
        }
    }
    if (!reads_reply && is_stopping(g, node)) {
        return false;
    }
    return service_answers(g, &g->node[node]);
}

static void track_outage(struct controller *c, const struct controller_service *service)
{
    struct availability *a = &c->availability;
    const struct group *g = c->group;
    bool is_up = service->level == SERVICE_UP;
    bool answers_in_doubt = service->level == SERVICE_IN_DOUBT && answers_well(c, service->node);

    if (g->wanted == GROUP_WANT_STOPPED) {
        a->served_ms = g->now_ms;
        a->is_measured = false;
    } else if (a->level == SERVICE_UP) {
        track_beginning(c, service);
    } else if (answers_in_doubt && !a->down && !a->is_failing && !track_failure(c, service->node)) {
        track_answer(c, service->node);
    }
    track_death(c);
    a->is_proven = a->is_proven || service->level == SERVICE_DOWN;
    if (!is_up && !answers_in_doubt) {
        a->answered_ms = 0;
    } else if (a->answered_ms == 0) {
        a->answered_ms = g->now_ms;
    }
}

static void report_up(struct controller *c, int node)
{
    const struct availability *a = &c->availability;
    struct group_record record = make_event(c, GROUP_NOTICE_UP, node);
    char span[64] = "";

    if (a->is_measured && a->is_proven) {
        record.value[0] = a->answered_ms - a->served_ms + 1;
        controller_format_outage(record.value[0], span, sizeof span);
    }
    snprintf(
        record.text, sizeof record.text, "clients are served by %s%s%s",
        group_node_name(c->group, node), span[0] != '\0' ? ", after an outage of " : "", span);
    controller_emit(c, &record);
}

/* Returns true if an operator has stopped the service, or has just begun to start or restart it. */
static bool is_down_on_purpose(const struct controller *c)
{
    const struct group *g = c->group;
    bool starts = g->move.kind == GROUP_MOVE_START || g->move.kind == GROUP_MOVE_RESTORE;
    bool is_recent = g->now_ms - c->availability.failed_ms < CONTROLLER_EXCUSED_MS;

    if (g->wanted == GROUP_WANT_STOPPED) {
        return true;
    }
    return starts && g->move.by_operator && is_recent;
}

void availability_update(struct controller *c)
{
    struct availability *a = &c->availability;
    const struct group *g = c->group;
    struct controller_service service;

    notify_standby_stopped(c);
    controller_assess_service(c, &service);
    track_outage(c, &service);
    if (service.level < SERVICE_UNREACHABLE || a->level < SERVICE_UNREACHABLE ||
        g->wanted == GROUP_WANT_STOPPED) {
        a->failed_ms = g->now_ms;
    }
    a->level = service.level;
    if (service.level == SERVICE_UP && a->down) {
        a->down = false;
        report_up(c, service.node);
    } else if (
        service.level >= SERVICE_UNREACHABLE && !a->down && g->phase == GROUP_RUNNING &&
        !g->shadow && !is_down_on_purpose(c) &&
        (!may_be_planned_outage(c) || g->now_ms - a->failed_ms >= CONTROLLER_PLANNED_OUTAGE_MS)) {
        a->down = true;
        send_event(c, GROUP_NOTICE_DOWN, a->server, service.why);
    }
    if (service.level == SERVICE_UP) {
        a->server = service.node;
        a->start_failure[service.node].step[0] = '\0';
    }
    report_refusal(c);
}

void availability_handle_record(struct controller *c, const struct group_record *record)
{
    struct availability *a = &c->availability;
    enum group_move_kind kind = (enum group_move_kind)record->move_kind;

    if (record->kind == GROUP_REC_MOVE_BEGIN &&
        (kind == GROUP_MOVE_FAILOVER || kind == GROUP_MOVE_FAILBACK || kind == GROUP_MOVE_MANUAL ||
         kind == GROUP_MOVE_START)) {
        a->moved_from = record->from >= 0 ? record->from : a->server;
    } else if (
        (record->kind == GROUP_REC_STEP_END || record->kind == GROUP_REC_TRANSITION) &&
        record->node >= 0 && !c->group->shadow) {
        group_memory_track_start(
            &a->start_failure[record->node], record, c->world->ops->wall_ms(c->world));
    }
}

void availability_get_nodes(
    const struct controller *c, const struct group_record *record, int *old_node, int *new_node)
{
    enum group_notice notice = record->notice;

    *old_node = *new_node = GROUP_NOBODY;
    if (record->kind == GROUP_REC_MOVE_BEGIN || notice == GROUP_NOTICE_FAILOVER ||
        notice == GROUP_NOTICE_FAILBACK || notice == GROUP_NOTICE_COMPLETED ||
        notice == GROUP_NOTICE_CANCELLED || notice == GROUP_NOTICE_FAILED) {
        *old_node = c->availability.moved_from;
        *new_node = record->node;
    } else if (notice == GROUP_NOTICE_DOWN || notice == GROUP_NOTICE_UP) {
        *old_node = c->availability.server;
        *new_node = notice == GROUP_NOTICE_UP ? record->node : GROUP_NOBODY;
    }
}

void availability_init(struct controller *c, const struct group_memory *memory, int n_nodes)
{
    size_t size = (size_t)n_nodes * sizeof memory->start_failure[0];

    c->availability.start_failure = memcpy(memory_calloc(1, size), memory->start_failure, size);
    c->availability.level = SERVICE_IN_DOUBT;
    c->availability.server = memory->owner;
    c->availability.moved_from = GROUP_NOBODY;
    c->availability.served_ms = world_now_ms(c->world);
}
