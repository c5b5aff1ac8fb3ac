/* Tracks the service's availability for reports: the events "down" and "up", the old and the new
 * node of a move, and the last failed start on each node. No decision depends on this file. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/controller/internal.h"
#include "engine/group/memory.h"

#include <stdio.h>
#include <string.h>

const struct group_start_failure *controller_last_failed_start(
    const struct controller *controller, int node)
{
    const struct group_start_failure *failure = &controller->availability.start_failure[node];

    return failure->step[0] != '\0' ? failure : NULL;
}

/* Returns true if a planned move may have caused the outage. */
static bool may_be_planned_outage(const struct controller *c)
{
    enum group_move_kind kind = c->group->move.kind;

    return kind == GROUP_MOVE_FAILBACK || kind == GROUP_MOVE_MANUAL || kind == GROUP_MOVE_START;
}

static void send_event(struct controller *c, enum group_notice notice, int node, const char *text)
{
    struct group_record record = {
        .kind = GROUP_REC_NOTICE,
        .notice = notice,
        .node = node,
        .move_kind = (int)c->group->move.kind};

    text_copy(record.text, sizeof record.text, text);
    emit_record(c, &record);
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

void availability_report_guard(struct controller *c, const char *why)
{
    const struct group *g = c->group;
    char text[3 * GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text,
        "the service is down; `baton failover %s` overrides the policy, which %s: %s", g->name,
        group_is_failover_certain(g) ? "still waits" : "allows no move", why);
    shorten_to_record(text);
    send_event(c, GROUP_NOTICE_BLOCKED, g->owner, text);
}

bool controller_is_down(const struct controller *controller)
{
    return controller->availability.down;
}

static void report_up(struct controller *c, int node)
{
    int64_t outage_ms = controller_sum_outages(c) - c->availability.reported_ms;
    char text[GROUP_TEXT_MAX], span[64] = "";

    if (outage_ms > 0) {
        controller_format_outage(outage_ms, c->outage.last.bound, span, sizeof span);
    }
    snprintf(
        text, sizeof text, "clients are served by %s%s%s", group_node_name(c->group, node),
        outage_ms > 0 ? ", after an outage of " : "", span);
    send_event(c, GROUP_NOTICE_UP, node, text);
}

bool controller_is_drill_interrupting(const struct controller *controller)
{
    const struct group *g = controller->group;
    const struct drill *d = &controller->drill;

    if (d->state.phase == CONTROLLER_DRILL_OBSERVING) {
        return g->move.kind == GROUP_MOVE_NONE && g->owner == d->state.home &&
               g->node[g->owner].fsm.state == FSM_ACTIVE;
    }
    return d->state.phase != CONTROLLER_DRILL_NONE && g->move.kind == GROUP_MOVE_MANUAL &&
           g->move.id == d->move_id;
}

/* Returns true if an operator has stopped the service, or has just begun to start, restart
 * or drill it. */
static bool is_down_on_purpose(const struct controller *c)
{
    const struct group *g = c->group;
    bool starts = g->move.kind == GROUP_MOVE_START || g->move.kind == GROUP_MOVE_RESTORE;
    bool is_recent = g->now_ms - c->availability.failed_ms < CONTROLLER_EXCUSED_MS;

    if (g->wanted == GROUP_WANT_STOPPED) {
        return true;
    }
    return is_recent && ((starts && g->move.by_operator) || controller_is_drill_interrupting(c));
}

void availability_update(struct controller *c)
{
    struct availability *a = &c->availability;
    const struct group *g = c->group;
    struct controller_service service;

    notify_standby_stopped(c);
    controller_assess_service(c, &service);
    if (service.level < SERVICE_UNREACHABLE || a->level < SERVICE_UNREACHABLE ||
        g->wanted == GROUP_WANT_STOPPED) {
        a->failed_ms = g->now_ms;
    }
    a->level = service.level;

    bool is_excused =
        is_down_on_purpose(c) ||
        (may_be_planned_outage(c) && g->now_ms - a->failed_ms < CONTROLLER_PLANNED_OUTAGE_MS);
    bool is_down = service.level >= SERVICE_UNREACHABLE && g->phase == GROUP_RUNNING && !is_excused;

    bool had_outage = c->outage.last.is_open;

    outage_update(c, &service, is_down);
    if (c->outage.last.is_open != had_outage && c->on_outage != NULL) {
        c->on_outage(c->record_arg, c);
    }
    if (service.level == SERVICE_UP && a->down) {
        a->down = false;
        report_up(c, service.node);
    } else if (is_down && !a->down && !g->shadow) {
        const char *cause = c->outage.last.cause;

        a->down = true;
        a->reported_ms = c->outage.last.earlier_ms;
        send_event(c, GROUP_NOTICE_DOWN, a->server, cause[0] != '\0' ? cause : service.why);
    }
    if (service.level == SERVICE_UP) {
        a->server = service.node;
        a->start_failure[service.node].step[0] = '\0';
    }
}

void availability_handle_record(struct controller *c, const struct group_record *record)
{
    struct availability *a = &c->availability;
    enum group_move_kind kind = (enum group_move_kind)record->move_kind;

    outage_handle_record(c, record);
    if (!c->group->shadow) {
        group_memory_time_move(&a->last_move, record, c->world->ops->wall_ms(c->world));
    }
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

void availability_init(struct controller *c, const struct group_memory *memory, int n_nodes)
{
    size_t size = (size_t)n_nodes * sizeof memory->start_failure[0];

    c->availability.start_failure = memcpy(memory_calloc(1, size), memory->start_failure, size);
    c->availability.last_move = memory->last_move;
    c->availability.level = SERVICE_IN_DOUBT;
    c->availability.server = memory->owner;
    c->availability.moved_from = GROUP_NOBODY;
    c->outage.last.began_ms = world_now_ms(c->world);
}
