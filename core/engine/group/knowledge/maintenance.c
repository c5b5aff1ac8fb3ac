/* Maintenance mode. A server in maintenance is not a target of moves, and nothing is started or
 * repaired on it. An unexpected instance on that server is still stopped.
 *
 * Maintenance ends by a command or at a given time. That is a wall clock time, because the operator
 * specified it so, and because another batond may have to apply it. */
#include "base/date.h"
#include "engine/group/memory.h"
#include "internal.h"

#define MAINTENANCE_POLL_MS      60000 /* interval for rereading the wall clock, which may jump */
#define MAINTENANCE_HOUR_MS      INT64_C(3600000)
#define MAINTENANCE_FORGOTTEN_MS (4 * MAINTENANCE_HOUR_MS) /* delay of the first reminder */
#define MAINTENANCE_AHEAD_MS     (366 * GROUP_DAY_MS)      /* maximum length of a maintenance */

static bool is_requested(const struct group_node *n)
{
    return n->maintenance.why[0] != '\0' || n->maintenance.leaving[0] != '\0';
}

static void record_begin(
    struct group *g, struct group_effects *fx, int node, const char *why, int64_t since_ms)
{
    struct group_node *n = &g->node[node];

    SET_TEXT(n->maintenance.why, why);
    n->maintenance.wall.since_ms = since_ms;
    effects_add_note(g, fx, node, GROUP_NOTE_MAINTENANCE, why)->value[0] = since_ms;
    n->maintenance.leaving[0] = '\0';
}

static void record_deadline(
    struct group *g, struct group_effects *fx, int node, int64_t until_ms, const char *why)
{
    char text[GROUP_TEXT_MAX], at[DATE_SIZE];

    g->node[node].maintenance.wall.until_ms = until_ms;
    FORMAT_TEXT(text, "until %s: %s", date_format(until_ms, false, at), why);
    effects_add_note(g, fx, node, GROUP_NOTE_UNTIL, text)->value[0] = until_ms;
}

static void record_end(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    n->maintenance.why[0] = n->maintenance.leaving[0] = '\0';
    n->maintenance.wall = (struct group_maintenance_wall){0};
    effects_add_note(g, fx, node, GROUP_NOTE_MAINTAINED, why);
}

static void announce_maintenance(
    struct group *g, struct group_effects *fx, int node, const char *why)
{
    const struct group_node *n = &g->node[node];
    int64_t until_ms = n->maintenance.wall.until_ms;
    char at[DATE_SIZE];
    struct group_record *notice = effects_add_notice(
        fx, GROUP_NOTICE_MAINTENANCE, node, "%s%s%s: %s", n->name, until_ms != 0 ? " until " : "",
        until_ms != 0 ? date_format(until_ms, false, at) : "", why);

    notice->value[0] = until_ms;
}

static void enter_maintenance(struct group *g, struct group_effects *fx, int node, const char *why)
{
    if (g->wanted == GROUP_WANT_PAUSED) { /* The service may have been moved here by hand. */
        belief_apply(g, fx, node, EVIDENCE_PAUSE_ENDED);
    }
    record_begin(g, fx, node, why, g->wall_ms);
    announce_maintenance(g, fx, node, g->node[node].maintenance.why);
    node_update_health(g, node);
}

enum baton_err maintenance_check_request(
    const struct group *g, int node, int64_t until_ms, struct baton_error *error)
{
    const struct group_node *n = &g->node[node];
    int64_t end_ms = n->maintenance.wall.until_ms;
    bool has_new_end = until_ms != 0 && until_ms != end_ms;
    char at[DATE_SIZE];
    bool is_out_of_range = until_ms <= g->wall_ms || until_ms - g->wall_ms > MAINTENANCE_AHEAD_MS;

    if (until_ms != 0 && is_out_of_range) {
        return baton_fail(
            error, BATON_INVALID,
            "the maintenance can't end at %s: give a time in the future, within a year",
            date_format(until_ms, false, at));
    }
    if (n->maintenance.why[0] == '\0' || has_new_end) {
        return BATON_OK;
    }
    if (end_ms != 0) {
        return baton_fail(
            error, BATON_ALREADY, "%s is in maintenance already, until %s: %s", n->name,
            date_format(end_ms, false, at), n->maintenance.why);
    }
    return baton_fail(
        error, BATON_ALREADY, "%s is in maintenance already: %s", n->name, n->maintenance.why);
}

void maintenance_request(
    struct group *g, struct group_effects *fx, int node, int64_t until_ms, const char *why)
{
    struct group_node *n = &g->node[node];

    if (until_ms != 0) {
        record_deadline(g, fx, node, until_ms, why);
    }
    if (n->maintenance.why[0] != '\0') {
        announce_maintenance(g, fx, node, why);
    } else if (node != g->owner) {
        enter_maintenance(g, fx, node, why);
    } else { /* Journal the maintenance request now, to survive a restart during the move. */
        SET_TEXT(n->maintenance.leaving, why);
        effects_add_note(g, fx, node, GROUP_NOTE_LEAVING, why);
    }
}

/* Begins the requested maintenance of a former owner once another server serves. Cancels it if the
 * service stays on the node or returns to it. */
void maintenance_resolve_request(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];
    const struct group_node *owner = g->owner == GROUP_NOBODY ? NULL : &g->node[g->owner];
    char why[GROUP_TEXT_MAX];

    if (n->maintenance.leaving[0] == '\0' || owner == NULL || g->intent.kind != GROUP_MOVE_NONE ||
        g->phase == GROUP_SETTLING) {
        return;
    }
    if (owner == n) {
        FORMAT_TEXT(
            why, "the maintenance of %s has not begun: no other server could take over", n->name);
        record_end(g, fx, node, why);
        effects_add_notice(fx, GROUP_NOTICE_NOTED, node, "%s", why);
    } else if (owner->fsm.state == FSM_ACTIVE && owner->status.running == GROUP_YES) {
        enter_maintenance(g, fx, node, n->maintenance.leaving);
    }
}

enum baton_err maintenance_end(
    struct group *g, struct group_effects *fx, int node, const char *why, struct baton_error *error)
{
    struct group_node *n = &g->node[node];
    bool announce = n->maintenance.why[0] != '\0';

    if (!is_requested(n)) {
        return baton_fail(error, BATON_ALREADY, "%s is not in maintenance", n->name);
    }
    record_end(g, fx, node, why);
    effects_add_notice(
        fx, announce ? GROUP_NOTICE_MAINTENANCE_END : GROUP_NOTICE_NOTED, node, "%s: %s", n->name,
        why);
    node_update_health(g, node);
    return BATON_OK;
}

bool group_is_maintenance_overlong(const struct group_node *node, int64_t wall_ms)
{
    return node->maintenance.why[0] != '\0' && node->maintenance.wall.until_ms == 0 &&
           wall_ms - node->maintenance.wall.since_ms >= MAINTENANCE_FORGOTTEN_MS;
}

/* Returns the time until the maintenance ends or the next reminder is due, or GROUP_NEVER_MS. */
static int64_t timer_delay_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    const struct group_maintenance_wall *wall = &n->maintenance.wall;

    if (!is_requested(n)) {
        return GROUP_NEVER_MS;
    }
    if (wall->until_ms != 0) {
        return wall->until_ms - g->wall_ms;
    }
    if (n->maintenance.why[0] == '\0') {
        return GROUP_NEVER_MS;
    }
    return wall->reminded_ms != 0 ? wall->reminded_ms - g->wall_ms + GROUP_DAY_MS
                                  : wall->since_ms - g->wall_ms + MAINTENANCE_FORGOTTEN_MS;
}

static void send_reminder(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];
    char text[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        text,
        "%s is still in maintenance after %s and can't take over. If the work is done: baton "
        "maintenance %s --end",
        n->name,
        DURATION(
            (g->wall_ms - n->maintenance.wall.since_ms) / MAINTENANCE_HOUR_MS *
            MAINTENANCE_HOUR_MS),
        n->name);
    n->maintenance.wall.reminded_ms = g->wall_ms;
    effects_add_note(g, fx, node, GROUP_NOTE_REMINDED, text);
    effects_add_notice(fx, GROUP_NOTICE_MAINTENANCE_REMINDER, node, "%s", text);
}

void maintenance_advance(struct group *g, struct group_effects *fx)
{
    for (int node = 0; node < g->n_nodes; node++) {
        int64_t until_ms = g->node[node].maintenance.wall.until_ms;
        char why[GROUP_TEXT_MAX], at[DATE_SIZE];

        if (timer_delay_ms(g, node) > 0) {
            continue;
        }
        if (until_ms == 0) {
            send_reminder(g, fx, node);
        } else {
            FORMAT_TEXT(
                why, "the node's maintenance has reached its planned end time, %s",
                date_format(until_ms, false, at));
            (void)maintenance_end(g, fx, node, why, NULL);
        }
    }
}

int64_t maintenance_next_wakeup_ms(const struct group *g)
{
    int64_t at_ms = GROUP_NEVER_MS;

    for (int node = 0; node < g->n_nodes; node++) {
        int64_t in_ms = timer_delay_ms(g, node);

        if (in_ms != GROUP_NEVER_MS) {
            in_ms = in_ms < MAINTENANCE_POLL_MS ? in_ms : MAINTENANCE_POLL_MS;
            at_ms = earliest_future_ms(g, at_ms, g->now_ms + in_ms);
        }
    }
    return at_ms;
}

/* Returns `wall_ms`, or `otherwise_ms` if that stored time is out of range. */
static int64_t sanitise_wall_ms(int64_t wall_ms, int64_t otherwise_ms)
{
    return wall_ms > 0 && wall_ms <= GROUP_NUMBER_MAX ? wall_ms : otherwise_ms;
}

void maintenance_restore(struct group *g, const struct group_memory *memory, int node)
{
    struct group_node *n = &g->node[node];
    const struct group_maintenance_wall *wall = &memory->maintenance_wall[node];

    text_copy(
        memory->leaving[node] ? n->maintenance.leaving : n->maintenance.why, GROUP_TEXT_MAX,
        memory->maintenance[node]);
    if (is_requested(n)) {
        n->maintenance.wall = (struct group_maintenance_wall){
            sanitise_wall_ms(wall->since_ms, g->wall_ms), sanitise_wall_ms(wall->until_ms, 0),
            sanitise_wall_ms(wall->reminded_ms, 0)};
    }
}
