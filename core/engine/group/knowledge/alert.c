/* Handles alarms ("down") and all-clears from external monitoring systems. They are not operator
 * commands. If the policy allows, they open a request that its guards can see
 * (`node.requested_move`). A move that a guard then proposes is checked like any other: never while
 * the group is paused or blocked, and never to an unhealthy node. The request ends when it is
 * accepted, the alarm is cleared, the owner changes, or GROUP_WANTED_MS has passed.
 *
 * Monitoring systems repeat alarms and send them late. An alarm therefore applies to the node that
 * it concerned when it began, and not to a later owner. An alarm that names no node counts only
 * when it changes from clear to down. It is ignored in the first minutes after a move, because it
 * probably describes the outage that the move has ended. */
#include "base/memory.h"
#include "base/text.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

/* Expands to the arguments for "%.*s" that print an alarm's name without its '#' suffix. */
#define TITLE(name) (int)strcspn(name, "#"), name

#define LATE_MS     (5 * 60 * INT64_C(1000)) /* assumed detection delay of monitoring systems */

static void remove_alert(struct group_alerts *a, int i)
{
    a->count--;
    memmove(&a->alert[i], &a->alert[i + 1], sizeof a->alert[0] * (size_t)(a->count - i));
}

/* Grows the list for one more alarm. Returns false at the limit; open alarms are never evicted. */
static bool grow_alert_list(struct group_alerts *a)
{
    int room = a->room == 0 ? 4 : 2 * a->room;

    if (a->count < a->room) {
        return true;
    }
    if (room > GROUP_ALERTS_MAX) {
        return false;
    }
    a->alert = memory_resize(a->alert, sizeof a->alert[0] * (size_t)room);
    a->room = room;
    return true;
}

/* Removes alarms not repeated for a day, so that a lost all-clear can't mask new alarms. */
static void remove_expired_alerts(struct group *g)
{
    for (int i = g->alerts.count - 1; i >= 0; i--) {
        if (g->now_ms - g->alerts.alert[i].heard_ms >= GROUP_ALERT_MS) {
            remove_alert(&g->alerts, i);
        }
    }
}

/* Returns true if the alarm began, or may have begun, before the last change of owner. */
static bool predates_last_move(const struct group *g, int64_t began_ms, bool named)
{
    return g->moved_ms != INT64_MIN && began_ms <= g->moved_ms + (named ? 0 : LATE_MS);
}

static bool has_name(const struct group_alert *alert, const char *name)
{
    return strncmp(alert->name, name, sizeof alert->name - 1) == 0;
}

/* Finds the open alarm that the event names. An alarm restored from the journal matches by node. */
static struct group_alert *find_alert(struct group_alerts *a, const struct group_event *ev)
{
    struct group_alert *found = NULL;

    for (int i = 0; i < a->count; i++) {
        struct group_alert *alert = &a->alert[i];
        bool is_fallback = found == NULL && alert->name[0] == '\0';

        if (alert->node == ev->u.alert.node && (has_name(alert, ev->u.alert.name) || is_fallback)) {
            found = alert;
        }
    }
    return found;
}

const struct group_alert *group_find_open_alert(const struct group *group, int node)
{
    const struct group_alert *alert;

    for (int i = 0; i < group->alerts.count; i++) {
        alert = &group->alerts.alert[i];
        if (alert->about == node && group->now_ms - alert->heard_ms < GROUP_ALERT_MS) {
            return alert;
        }
    }
    alert = &group->alerts.more;
    return alert->name[0] != '\0' && group->now_ms - alert->heard_ms < GROUP_ALERT_MS ? alert
                                                                                      : NULL;
}

/* Adds or refreshes the event's alarm, and returns it. An alarm that names no node applies to the
 * node that owned the group when the alarm began, if that is known. */
static struct group_alert open_alert(struct group *g, const struct group_event *ev, bool *repeated)
{
    struct group_alerts *a = &g->alerts;
    struct group_alert *known = find_alert(a, ev),
                       alert = known != NULL ? *known : (struct group_alert){0};
    int64_t since_ms = ev->u.alert.since_ms < g->now_ms ? ev->u.alert.since_ms : g->now_ms;

    /* A later start time makes this a new alarm: the all-clear in between was lost. */
    *repeated = known != NULL && since_ms <= known->heard_ms;
    if (!*repeated) {
        alert.node = ev->u.alert.node;
        alert.began_ms = since_ms == INT64_MIN ? g->now_ms : since_ms;
        alert.about = alert.node;
        if (alert.node == GROUP_NOBODY && !predates_last_move(g, alert.began_ms, false)) {
            alert.about = g->owner;
        }
    }
    SET_TEXT(alert.name, ev->u.alert.name);
    SET_TEXT(alert.by, ev->u.alert.by);
    alert.heard_ms = g->now_ms;
    if (known != NULL) {
        *known = alert;
    } else if (grow_alert_list(a)) {
        a->alert[a->count++] = alert;
    } else {
        a->more = alert;
        SET_TEXT(a->more.name, "further alarms (too many to list)");
    }
    return alert;
}

/* Closes the alarm that an all-clear names. Without a name, closes all alarms of the node; without
 * a node too, closes all alarms. Returns the number of closed alarms. */
static int close_alerts(struct group *g, const struct group_event *ev)
{
    struct group_alerts *a = &g->alerts;
    const char *name = ev->u.alert.name;
    bool closes_all = ev->u.alert.node == GROUP_NOBODY && name[0] == '\0';
    int ended = 0;

    for (int i = a->count - 1; i >= 0; i--) {
        const struct group_alert *alert = &a->alert[i];
        bool named = name[0] == '\0' || alert->name[0] == '\0' || has_name(alert, name);

        if (closes_all || (named && alert->node == ev->u.alert.node)) {
            remove_alert(a, i);
            ended++;
        }
    }
    if (closes_all) {
        a->more.name[0] = '\0';
    }
    return ended;
}

/* Restores the open alarms after a restart. The journal has only their nodes and times. */
void alert_restore(struct group *g, const struct group_setup *setup)
{
    for (int i = 0; i <= GROUP_NODES_MAX; i++) {
        int64_t wall_ms = setup->memory.alert_wall_ms[i];
        int64_t at_ms = to_monotonic_ms(setup, wall_ms);
        int node = i < GROUP_NODES_MAX ? i : GROUP_NOBODY;

        if (node < g->n_nodes && wall_ms > 0 && g->now_ms - at_ms < GROUP_ALERT_MS &&
            grow_alert_list(&g->alerts)) {
            g->alerts.alert[g->alerts.count++] = (struct group_alert){.node = node,
                                                                      .about = node,
                                                                      .by = "the history",
                                                                      .began_ms = at_ms,
                                                                      .heard_ms = at_ms};
        }
    }
}

/* Returns the name of the event's journal note, from which alarms are restored at a restart. */
static const char *choose_note_name(const struct group *g, const struct group_event *ev)
{
    if (!ev->u.alert.down && ev->u.alert.node == GROUP_NOBODY && ev->u.alert.name[0] == '\0') {
        return "all-clear";
    }
    for (int i = 0; i < g->alerts.count; i++) {
        if (g->alerts.alert[i].node == ev->u.alert.node) {
            return "alert";
        }
    }
    return "alert-clear";
}

enum group_answer group_parse_alert_note(const char *name, bool *all)
{
    *all = strcmp(name, "all-clear") == 0;
    if (strcmp(name, "alert") == 0) {
        return GROUP_YES;
    }
    if (*all || strcmp(name, "alert-clear") == 0) {
        return GROUP_NO;
    }
    return GROUP_UNSURE;
}

void alert_cancel_move(struct group *g)
{
    g->alerts.wants = GROUP_MOVE_NONE;
}

bool group_alert_requests_move(const struct group *group, int node, enum fsm_event event)
{
    const struct group_alerts *a = &group->alerts;
    bool is_requested = a->wants != GROUP_MOVE_NONE && group->now_ms < a->wants_until_ms;
    bool has_other_owner = group->owner != GROUP_NOBODY && group->owner != node;

    if (!is_requested || !has_other_owner || group_find_open_alert(group, node) != NULL) {
        return false;
    }
    if (event == FSM_PROMOTE) {
        return a->wants == GROUP_MOVE_FAILOVER && a->wants_node == group->owner;
    }

    bool is_meant = a->wants_node == GROUP_NOBODY || a->wants_node == node;
    bool is_preferred = group->node[node].priority < group->node[group->owner].priority;

    return a->wants == GROUP_MOVE_FAILBACK && is_meant && is_preferred;
}

__attribute__((format(printf, 3, 4))) static void set_alert_answer(
    struct group_alert_answer *to, enum group_alert_end end, const char *format, ...)
{
    TEXT_FORMAT_ARGUMENTS(to->text, sizeof to->text, format);
    to->end = end;
}

static void request_move(
    struct group *g, struct group_alert_answer *to, enum group_move_kind kind, int node)
{
    alert_cancel_move(g);
    if (g->wanted != GROUP_WANT_RUNNING) {
        set_alert_answer(
            to, GROUP_ALERT_REFUSED, "the group is %s: %.200s", group_wanted_name(g->wanted),
            g->wanted_why);
    } else if (g->blocked != GROUP_BLOCKED_NONE) {
        set_alert_answer(
            to, GROUP_ALERT_REFUSED, "the group is blocked (%s): %.180s",
            group_blocked_name(g->blocked), g->blocked_why);
    } else {
        g->alerts.wants = kind;
        g->alerts.wants_node = node;
        g->alerts.wants_until_ms = g->now_ms + GROUP_WANTED_MS;
        SET_TEXT(g->alerts.why, g->alerts.summary);
        set_alert_answer(to, GROUP_ALERT_WANTED, "a %s is requested", group_move_kind_name(kind));
    }
}

/* Requests a failover if the alarm calls for one. `to` receives the answer. */
static void request_failover(
    struct group *g, const struct group_alert *alert, bool repeated, struct group_alert_answer *to)
{
    const char *owner = group_node_name(g, g->owner);

    if (!g->rules.alert_failover) {
        set_alert_answer(to, GROUP_ALERT_NOTED, "the policy does not let alarms move the service");
    } else if (g->owner == GROUP_NOBODY) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move away");
    } else if (alert->node != GROUP_NOBODY && alert->node != g->owner) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING, "%s owns the group: there is nothing to move away from %s",
            owner, group_node_name(g, alert->node));
    } else if (g->intent.kind == GROUP_MOVE_FAILOVER && g->intent.target != g->owner) {
        set_alert_answer(to, GROUP_ALERT_NOTHING, "a failover away from %s is under way", owner);
    } else if (predates_last_move(g, alert->began_ms, alert->node != GROUP_NOBODY)) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING, "the alarm dates from before the last move, to %s", owner);
    } else if (alert->node == GROUP_NOBODY && repeated) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING,
            "the alarm is a repeat: an alarm that names no server causes only one failover until "
            "it is cleared");
    } else {
        request_move(g, to, GROUP_MOVE_FAILOVER, g->owner);
    }
}

/* Requests a failback if the all-clear calls for one. `to` receives the answer. */
static void request_failback(
    struct group *g, const struct group_event *ev, struct group_alert_answer *to)
{
    int node = ev->u.alert.node, about = node != GROUP_NOBODY ? node : 0;
    const struct group_alert *remaining =
        node != GROUP_NOBODY ? group_find_open_alert(g, node) : NULL;
    bool old =
        ev->u.alert.since_ms != INT64_MIN && predates_last_move(g, ev->u.alert.since_ms, true);

    if (g->alerts.wants == GROUP_MOVE_FAILOVER &&
        group_find_open_alert(g, g->alerts.wants_node) == NULL) {
        alert_cancel_move(g);
    }
    if (!g->rules.alert_failback) {
        set_alert_answer(
            to, GROUP_ALERT_NOTED, "the policy does not let an all-clear move the service");
    } else if (g->owner == GROUP_NOBODY) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move back");
    } else if (g->node[about].priority >= g->node[g->owner].priority) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING, "%s owns the group, and %s is %spreferred over it",
            group_node_name(g, g->owner), about == g->owner ? "none" : g->node[about].name,
            about == g->owner ? "" : "not ");
    } else if (remaining != NULL) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING, "another alarm of %s is still open: %.*s", g->node[about].name,
            TITLE(remaining->name[0] != '\0' ? remaining->name : remaining->by));
    } else if (old) {
        set_alert_answer(
            to, GROUP_ALERT_NOTHING, "the all-clear dates from before the last move, to %s",
            group_node_name(g, g->owner));
    } else {
        request_move(g, to, GROUP_MOVE_FAILBACK, node);
    }
}

static void format_summary(struct group *g, const struct group_event *ev)
{
    const char *name = ev->u.alert.name, *text = ev->u.alert.text;
    bool service = ev->u.alert.node == GROUP_NOBODY;
    const char *subject = service ? "the service" : g->node[ev->u.alert.node].name;
    const char *state = ev->u.alert.down ? " is down" : " is up again";

    if (service && !ev->u.alert.down) {
        subject = "";
        state = "all clear";
    }
    FORMAT_TEXT(
        g->alerts.summary, "%s%s, says %.80s%s%.*s%s%.80s", subject, state, ev->u.alert.by,
        name[0] != '\0' ? ": " : "", TITLE(name), text[0] != '\0' ? ": " : "", text);
}

void alert_handle_event(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    struct group_alert_answer *to = ev->u.alert.answer;
    char text[GROUP_TEXT_MAX];

    memset(to, 0, sizeof *to);
    remove_expired_alerts(g);
    format_summary(g, ev);
    if (ev->u.alert.down) {
        bool repeated;
        struct group_alert alert = open_alert(g, ev, &repeated);

        to->changed = !repeated;
        to->about = alert.about;
        request_failover(g, &alert, repeated, to);
    } else {
        to->changed = close_alerts(g, ev) > 0;
        to->about = ev->u.alert.node;
        request_failback(g, ev, to);
    }
    SET_TEXT(g->alerts.done, to->text);
    g->alerts.heard_ms = g->now_ms;
    if (!to->changed && to->end != GROUP_ALERT_WANTED) {
        return; /* Repeated alarms are not recorded, since they would fill the history. */
    }
    FORMAT_TEXT(text, "%.165s; %.85s", g->alerts.summary, to->text);
    effects_add_note(g, fx, ev->u.alert.node, choose_note_name(g, ev), text);
    effects_add_notice(fx, GROUP_NOTICE_ALERT, ev->u.alert.node, "%s", text);
}

void alert_track_owner(struct group *g)
{
    if (g->owner == GROUP_NOBODY || g->owner == g->moved_to) {
        return;
    }
    if (g->moved_to != GROUP_NOBODY) { /* The first owner seen was not the result of a move. */
        g->moved_ms = g->now_ms;
    }
    g->moved_to = g->owner;
    alert_cancel_move(g);
}

void alert_expire_move(struct group *g, struct group_effects *fx)
{
    char text[GROUP_TEXT_MAX];

    if (g->alerts.wants == GROUP_MOVE_NONE || g->now_ms < g->alerts.wants_until_ms) {
        return;
    }
    FORMAT_TEXT(
        text, "the alarm led to no %s within %d min: %.200s", group_move_kind_name(g->alerts.wants),
        (int)(GROUP_WANTED_MS / 60000), g->alerts.why);
    alert_cancel_move(g);
    effects_add_note(g, fx, GROUP_NOBODY, "alert-end", text);
    effects_add_notice(fx, GROUP_NOTICE_ALERT, GROUP_NOBODY, "%s", text);
}

int64_t alert_next_wakeup_ms(const struct group *g)
{
    return g->alerts.wants != GROUP_MOVE_NONE ? g->alerts.wants_until_ms : GROUP_NEVER_MS;
}
