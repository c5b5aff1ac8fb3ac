/* Alarms of monitoring systems outside. "Down" and "all clear" are words, not commands of an
 * operator who accepts a risk. Where the policy's rules take them for more than a note, they open a
 * request: the policy's guards see it (`node.wanted`), and a move that they propose then is refused
 * or carried out as any other: never while paused or on hold, never to a node that is not healthy.
 * The request is gone when it was granted, when the alarm is over, when somebody else has the
 * baton, and after a while.
 *
 * Monitoring systems repeat themselves, and are late. So an alarm counts for the node that it was
 * about when it began: once the baton has moved since, it says nothing any more of who has it now.
 * One that names no node counts only when it changes from clear to down, and not in the first
 * minutes after a move: then it speaks of what that move has mended. */
#include "base/memory.h"
#include "engine/group/internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* For "%.*s": what follows a '#' tells apart alarms of one title, and is not for people. */
#define TITLE(name) (int)strcspn(name, "#"), name

#define LATE_MS     (5 * 60 * INT64_C(1000)) /* monitoring systems need so long to notice */

/* ---- Those that stand ---- */

static void forget(struct group_alerts *a, int i)
{
    a->count--;
    memmove(&a->alert[i], &a->alert[i + 1], sizeof a->alert[0] * (size_t)(a->count - i));
}

/* Room for one more: none that stands is forgotten for it. */
static bool alert_make_room(struct group_alerts *a)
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

/* A lost all-clear must not silence all alarms to come. */
static void forget_old(struct group *g)
{
    for (int i = g->alerts.count - 1; i >= 0; i--) {
        if (g->now_ms - g->alerts.alert[i].heard_ms >= GROUP_ALERT_MS) {
            forget(&g->alerts, i);
        }
    }
}

/* Did it begin when another one had the baton, or may have? */
static bool is_stale(const struct group *g, int64_t began_ms, bool named)
{
    return g->moved_ms != INT64_MIN && began_ms <= g->moved_ms + (named ? 0 : LATE_MS);
}

static bool has_name(const struct group_alert *alert, const char *name)
{
    return strncmp(alert->name, name, sizeof alert->name - 1) == 0;
}

/* One without a name, as after a restart, may be any of its node. */
static struct group_alert *alert_find(struct group_alerts *a, const struct group_event *ev)
{
    struct group_alert *found = NULL;

    for (int i = 0; i < a->count; i++) {
        struct group_alert *alert = &a->alert[i];

        if (alert->node == ev->u.alert.node &&
            (has_name(alert, ev->u.alert.name) || (found == NULL && alert->name[0] == '\0'))) {
            found = alert;
        }
    }
    return found;
}

const struct group_alert *group_alert_of(const struct group *group, int node)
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

/* The alarm as it stands from now on. One without a name of its node speaks of who had the baton
 * when it began, where that is known. */
static struct group_alert stand(struct group *g, const struct group_event *ev, bool *repeated)
{
    struct group_alerts *a = &g->alerts;
    struct group_alert *known = alert_find(a, ev),
                       alert = known != NULL ? *known : (struct group_alert){0};
    int64_t since_ms = ev->u.alert.since_ms < g->now_ms ? ev->u.alert.since_ms : g->now_ms;

    /* It began anew where it says so: the all-clear in between was lost. */
    *repeated = known != NULL && (since_ms == INT64_MIN || since_ms <= known->heard_ms);
    if (!*repeated) {
        alert.node = ev->u.alert.node;
        alert.began_ms = since_ms == INT64_MIN ? g->now_ms : since_ms;
        alert.about = alert.node != GROUP_NOBODY           ? alert.node
                      : is_stale(g, alert.began_ms, false) ? GROUP_NOBODY
                                                           : g->owner;
    }
    SET_TEXT(alert.name, ev->u.alert.name);
    SET_TEXT(alert.by, ev->u.alert.by);
    alert.heard_ms = g->now_ms;
    if (known != NULL) {
        *known = alert;
    } else if (alert_make_room(a)) {
        a->alert[a->count++] = alert;
    } else {
        a->more = alert;
        SET_TEXT(a->more.name, "further alarms (too many to list)");
    }
    return alert;
}

/* An all-clear ends the alarm of its name; without a name all of that node, and without a node too
 * simply all. Returns how many it ended. */
static int clear(struct group *g, const struct group_event *ev)
{
    struct group_alerts *a = &g->alerts;
    const char *name = ev->u.alert.name;
    int i, ended = 0;

    for (i = a->count - 1; i >= 0; i--) {
        const struct group_alert *alert = &a->alert[i];
        bool named = name[0] == '\0' || alert->name[0] == '\0' || has_name(alert, name);

        if (named && (alert->node == ev->u.alert.node ||
                      (ev->u.alert.node == GROUP_NOBODY && name[0] == '\0'))) {
            forget(a, i);
            ended++;
        }
    }
    if (ev->u.alert.node == GROUP_NOBODY && name[0] == '\0') {
        a->more.name[0] = '\0';
    }
    return ended;
}

/* What the journal remembers: which nodes, since when. */
void alert_recall(struct group *g, const struct group_setup *setup)
{
    for (int i = 0; i <= GROUP_NODES_MAX; i++) {
        int64_t wall_ms = setup->memory.alert_wall_ms[i];
        int64_t at_ms = group_recalled_ms(setup, wall_ms);
        int node = i < GROUP_NODES_MAX ? i : GROUP_NOBODY;

        if (node < g->n_nodes && wall_ms > 0 && g->now_ms - at_ms < GROUP_ALERT_MS &&
            alert_make_room(&g->alerts)) {
            g->alerts.alert[g->alerts.count++] = (struct group_alert){.node = node,
                                                                      .about = node,
                                                                      .by = "the history",
                                                                      .began_ms = at_ms,
                                                                      .heard_ms = at_ms};
        }
    }
}

/* The names of notes, as alert_recall needs them after a restart. */
static const char *note_name(const struct group *g, const struct group_event *ev)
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

enum group_answer group_alert_noted(const char *name, bool *all)
{
    *all = strcmp(name, "all-clear") == 0;
    return strcmp(name, "alert") == 0                 ? GROUP_YES
           : *all || strcmp(name, "alert-clear") == 0 ? GROUP_NO
                                                      : GROUP_UNSURE;
}

/* ---- What they want ---- */

void alert_drop(struct group *g)
{
    g->alerts.wants = GROUP_MOVE_NONE;
}

bool group_wanted(const struct group *group, int node, enum fsm_event event)
{
    const struct group_alerts *a = &group->alerts;

    if (a->wants == GROUP_MOVE_NONE || group->now_ms >= a->wants_until_ms ||
        group->owner == GROUP_NOBODY || node == group->owner ||
        group_alert_of(group, node) != NULL) {
        return false;
    }
    if (event == FSM_PROMOTE) {
        return a->wants == GROUP_MOVE_FAILOVER && a->wants_node == group->owner;
    }
    return a->wants == GROUP_MOVE_FAILBACK &&
           (a->wants_node == GROUP_NOBODY || a->wants_node == node) &&
           group->node[node].priority < group->node[group->owner].priority;
}

/* Where alarms can take the baton away, it is not given back to a node of which one still stands.
 */
enum baton_err alert_may_reclaim(const struct group *g, int node, struct baton_error *error)
{
    const struct group_alert *alert = group_alert_of(g, node);

    if (!g->rules.alert_failover || alert == NULL) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_REFUSED, "%s is down, says %s%s%.*s: the all-clear has not come yet",
        g->node[node].name, alert->by, alert->name[0] != '\0' ? ", " : "", TITLE(alert->name));
}

__attribute__((format(printf, 3, 4))) static void alert_answer(
    struct group_alert_answer *to, enum group_alert_end end, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(to->text, sizeof to->text, format, args);
    va_end(args);
    to->end = end;
}

static void want(
    struct group *g, struct group_alert_answer *to, enum group_move_kind kind, int node)
{
    struct baton_error error = {BATON_OK, ""};

    alert_drop(g);
    if (g->paused) {
        alert_answer(to, GROUP_ALERT_REFUSED, "the group is paused: %.200s", g->paused_why);
    } else if (g->blocked != GROUP_BLOCKED_NONE) {
        alert_answer(
            to, GROUP_ALERT_REFUSED, "the group is on hold (%s): %.180s",
            group_blocked_name(g->blocked), g->blocked_why);
    } else if (g->ownership->decides(g, GROUP_NOBODY, &error) != BATON_OK) {
        alert_answer(to, GROUP_ALERT_NOTHING, "%.150s: send alarms to all Batons", error.text);
    } else {
        g->alerts.wants = kind;
        g->alerts.wants_node = node;
        g->alerts.wants_until_ms = g->now_ms + GROUP_WANTED_MS;
        SET_TEXT(g->alerts.why, g->alerts.said);
        alert_answer(to, GROUP_ALERT_WANTED, "a %s is wanted", group_move_name(kind));
    }
}

static void down(
    struct group *g, const struct group_alert *alert, bool repeated, struct group_alert_answer *to)
{
    const char *owner = group_node_name(g, g->owner);

    if (!g->rules.alert_failover) {
        alert_answer(to, GROUP_ALERT_NOTED, "the policy does not let alarms move the service");
    } else if (g->owner == GROUP_NOBODY) {
        alert_answer(
            to, GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move away");
    } else if (alert->node != GROUP_NOBODY && alert->node != g->owner) {
        alert_answer(
            to, GROUP_ALERT_NOTHING, "%s owns the group: there is nothing to move away from %s",
            owner, group_node_name(g, alert->node));
    } else if (g->intent.kind == GROUP_MOVE_FAILOVER && g->intent.target != g->owner) {
        alert_answer(to, GROUP_ALERT_NOTHING, "a failover away from %s is under way", owner);
    } else if (is_stale(g, alert->began_ms, alert->node != GROUP_NOBODY)) {
        alert_answer(
            to, GROUP_ALERT_NOTHING, "it is about the time before the last move, to %s", owner);
    } else if (alert->node == GROUP_NOBODY && repeated) {
        alert_answer(
            to, GROUP_ALERT_NOTHING,
            "it is a repeat: an alarm that names no server counts once, until the all-clear");
    } else {
        want(g, to, GROUP_MOVE_FAILOVER, g->owner);
    }
}

static void all_clear(struct group *g, const struct group_event *ev, struct group_alert_answer *to)
{
    int node = ev->u.alert.node, about = node != GROUP_NOBODY ? node : 0;
    const struct group_alert *stands = node != GROUP_NOBODY ? group_alert_of(g, node) : NULL;
    bool old = ev->u.alert.since_ms != INT64_MIN && is_stale(g, ev->u.alert.since_ms, true);

    if (g->alerts.wants == GROUP_MOVE_FAILOVER && group_alert_of(g, g->alerts.wants_node) == NULL) {
        alert_drop(g);
    }
    if (!g->rules.alert_failback) {
        alert_answer(
            to, GROUP_ALERT_NOTED, "the policy does not let an all-clear move the service");
    } else if (g->owner == GROUP_NOBODY) {
        alert_answer(
            to, GROUP_ALERT_NOTHING, "nobody owns the group: there is nothing to move back");
    } else if (g->node[about].priority >= g->node[g->owner].priority) {
        alert_answer(
            to, GROUP_ALERT_NOTHING, "%s owns the group, and %s is %spreferred over it",
            group_node_name(g, g->owner), about == g->owner ? "none" : g->node[about].name,
            about == g->owner ? "" : "not ");
    } else if (stands != NULL) {
        alert_answer(
            to, GROUP_ALERT_NOTHING, "another alarm of %s is still open: %.*s", g->node[about].name,
            TITLE(stands->name[0] != '\0' ? stands->name : stands->by));
    } else if (old) {
        alert_answer(
            to, GROUP_ALERT_NOTHING, "it is about the time before the last move, to %s",
            group_node_name(g, g->owner));
    } else {
        want(g, to, GROUP_MOVE_FAILBACK, node);
    }
}

/* ---- In ---- */

static void put_into_words(struct group *g, const struct group_event *ev)
{
    const char *name = ev->u.alert.name, *text = ev->u.alert.text;
    bool service = ev->u.alert.node == GROUP_NOBODY;

    FORMAT_TEXT(
        g->alerts.said, "%s%s, says %.80s%s%.*s%s%.80s",
        service && !ev->u.alert.down ? ""
        : service                    ? "the service"
                                     : g->node[ev->u.alert.node].name,
        ev->u.alert.down ? " is down"
        : service        ? "all clear"
                         : " is well again",
        ev->u.alert.by, name[0] != '\0' ? ": " : "", TITLE(name), text[0] != '\0' ? ": " : "",
        text);
}

void alert_take(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    struct group_alert_answer *to = ev->u.alert.answer;
    char text[GROUP_TEXT_MAX];

    memset(to, 0, sizeof *to);
    forget_old(g);
    put_into_words(g, ev);
    if (ev->u.alert.down) {
        bool repeated;
        struct group_alert alert = stand(g, ev, &repeated);

        to->changed = !repeated;
        to->about = alert.about;
        down(g, &alert, repeated, to);
    } else {
        to->changed = clear(g, ev) > 0;
        to->about = ev->u.alert.node;
        all_clear(g, ev, to);
    }
    SET_TEXT(g->alerts.done, to->text);
    g->alerts.heard_ms = g->now_ms;
    if (!to->changed && to->end != GROUP_ALERT_WANTED) {
        return; /* said again and again, it would fill the history */
    }
    FORMAT_TEXT(text, "%.165s; %.85s", g->alerts.said, to->text);
    effects_note(g, fx, ev->u.alert.node, note_name(g, ev), text);
    effects_notice(fx, GROUP_NOTICE_ALERT, ev->u.alert.node, "%s", text);
}

/* ---- What follows ---- */

void alert_moved(struct group *g)
{
    if (g->owner == GROUP_NOBODY || g->owner == g->moved_to) {
        return;
    }
    if (g->moved_to != GROUP_NOBODY) { /* else it had it before we looked */
        g->moved_ms = g->now_ms;
    }
    g->moved_to = g->owner;
    alert_drop(g);
}

void alert_review(struct group *g, struct group_effects *fx)
{
    char text[GROUP_TEXT_MAX];

    if (g->alerts.wants == GROUP_MOVE_NONE || g->now_ms < g->alerts.wants_until_ms) {
        return;
    }
    FORMAT_TEXT(
        text, "the alarm led to no %s within %d min: %.200s", group_move_name(g->alerts.wants),
        (int)(GROUP_WANTED_MS / 60000), g->alerts.why);
    alert_drop(g);
    effects_note(g, fx, GROUP_NOBODY, "alert-over", text);
    effects_notice(fx, GROUP_NOTICE_ALERT, GROUP_NOBODY, "%s", text);
}

int64_t alert_wake_ms(const struct group *g)
{
    return g->alerts.wants != GROUP_MOVE_NONE ? g->alerts.wants_until_ms : GROUP_NEVER_MS;
}
