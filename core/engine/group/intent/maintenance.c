/* Somebody works on a server: it is no target, nothing is started or repaired there, and all else
 * goes on. What would serve there beside the owner is stopped as ever.
 *
 * A maintenance ends by a command or at the time that was given. That time is one of the wall
 * clock, because the operator named it so, and because another batond may have to keep it. */
#include "base/date.h"
#include "engine/group/internal.h"
#include "engine/group/memory.h"

#define MAINTENANCE_LOOK_MS      60000 /* between two looks at the wall clock, which may be set */
#define MAINTENANCE_HOUR_MS      INT64_C(3600000)
#define MAINTENANCE_FORGOTTEN_MS (4 * MAINTENANCE_HOUR_MS) /* until the first reminder */
#define MAINTENANCE_AHEAD_MS     (366 * GROUP_DAY_MS)      /* an end is no later than this */

static bool is_asked_for(const struct group_node *n)
{
    return n->maintenance[0] != '\0' || n->leaving[0] != '\0';
}

/* Among peers the hooks run once: on the server itself, or on the owner while that server is
 * switched off. */
static bool is_ours_to_tell(const struct group *g, int node)
{
    return g->node[node].managed ||
           (g->owner != GROUP_NOBODY && g->node[g->owner].managed && !g->node[node].alive);
}

/* ---- Begin and end ---- */

static void record_begin(
    struct group *g, struct group_effects *fx, int node, const char *why, int64_t since_ms)
{
    struct group_node *n = &g->node[node];

    SET_TEXT(n->maintenance, why);
    n->maintenance_wall.since_ms = since_ms;
    effects_note(g, fx, node, GROUP_NOTE_MAINTENANCE, why)->value[0] = since_ms;
    n->leaving[0] = '\0';
}

static void record_until(
    struct group *g, struct group_effects *fx, int node, int64_t until_ms, const char *why)
{
    char text[GROUP_TEXT_MAX], at[DATE_SIZE];

    g->node[node].maintenance_wall.until_ms = until_ms;
    FORMAT_TEXT(text, "until %s: %s", date_text(until_ms, false, at), why);
    effects_note(g, fx, node, GROUP_NOTE_UNTIL, text)->value[0] = until_ms;
}

static void record_end(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    n->maintenance[0] = n->leaving[0] = '\0';
    n->maintenance_wall = (struct group_maintenance_wall){0};
    effects_note(g, fx, node, GROUP_NOTE_MAINTAINED, why);
}

static void tell_maintenance(struct group *g, struct group_effects *fx, int node, const char *why)
{
    const struct group_node *n = &g->node[node];
    int64_t until_ms = n->maintenance_wall.until_ms;
    char at[DATE_SIZE];
    struct group_record *notice = effects_notice(
        fx, GROUP_NOTICE_MAINTENANCE, node, "%s%s%s: %s", n->name, until_ms != 0 ? " until " : "",
        until_ms != 0 ? date_text(until_ms, false, at) : "", why);

    notice->value[0] = until_ms;
}

static void maintenance_begin(struct group *g, struct group_effects *fx, int node, const char *why)
{
    record_begin(g, fx, node, why, g->wall_ms);
    tell_maintenance(g, fx, node, g->node[node].maintenance);
    node_judge(g, node);
}

enum baton_err maintenance_admit(
    const struct group *g, int node, int64_t until_ms, struct baton_error *error)
{
    const struct group_node *n = &g->node[node];
    char at[DATE_SIZE];

    if (until_ms != 0 && (until_ms <= g->wall_ms || until_ms - g->wall_ms > MAINTENANCE_AHEAD_MS)) {
        return baton_fail(
            error, BATON_INVALID,
            "the maintenance can't end at %s: give a time in the future, within a year",
            date_text(until_ms, false, at));
    }
    if (until_ms == 0 && n->maintenance[0] != '\0') {
        return baton_fail(
            error, BATON_REFUSED, "%s is in maintenance already: %s", n->name, n->maintenance);
    }
    return BATON_OK;
}

void maintenance_ask(
    struct group *g, struct group_effects *fx, int node, int64_t until_ms, const char *why)
{
    struct group_node *n = &g->node[node];

    if (until_ms != 0) {
        record_until(g, fx, node, until_ms, why);
    }
    if (n->maintenance[0] != '\0') {
        tell_maintenance(g, fx, node, why);
    } else if (node != g->owner) {
        maintenance_begin(g, fx, node, why);
    } else { /* It is recorded now, so that no restart during the move forgets it. */
        SET_TEXT(n->leaving, why);
        effects_note(g, fx, node, GROUP_NOTE_LEAVING, why);
    }
}

/* It begins when another server serves, and not at all if the service stays or comes back. */
void maintenance_review(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];
    const struct group_node *owner = g->owner == GROUP_NOBODY ? NULL : &g->node[g->owner];
    char why[GROUP_TEXT_MAX];

    if (n->leaving[0] == '\0' || owner == NULL || g->intent.kind != GROUP_MOVE_NONE ||
        g->phase == GROUP_SETTLING) {
        return;
    }
    if (owner == n) {
        FORMAT_TEXT(
            why, "the maintenance of %s has not begun: no other server could take over", n->name);
        record_end(g, fx, node, why);
        effects_notice(fx, GROUP_NOTICE_NOTED, node, "%s", why);
    } else if (owner->state == FSM_ACTIVE && owner->running == GROUP_YES) {
        maintenance_begin(g, fx, node, n->leaving);
    }
}

enum baton_err maintenance_end(
    struct group *g, struct group_effects *fx, int node, const char *why, struct baton_error *error)
{
    struct group_node *n = &g->node[node];
    bool tell = n->maintenance[0] != '\0' && is_ours_to_tell(g, node);

    if (!is_asked_for(n)) {
        return baton_fail(error, BATON_REFUSED, "%s is not in maintenance", n->name);
    }
    record_end(g, fx, node, why);
    effects_notice(
        fx, tell ? GROUP_NOTICE_MAINTENANCE_END : GROUP_NOTICE_NOTED, node, "%s: %s", n->name, why);
    node_judge(g, node);
    return BATON_OK;
}

/* ---- As time passes ---- */

bool group_maintenance_forgotten(const struct group_node *node, int64_t wall_ms)
{
    return node->maintenance[0] != '\0' && node->maintenance_wall.until_ms == 0 &&
           wall_ms - node->maintenance_wall.since_ms >= MAINTENANCE_FORGOTTEN_MS;
}

/* How long until its end, or until its next reminder; GROUP_NEVER_MS: neither is ours to make. A
 * peer that is alive says by itself when its maintenance has ended. */
static int64_t due_in_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    const struct group_maintenance_wall *wall = &n->maintenance_wall;

    if (!is_asked_for(n) || n->alive) {
        return GROUP_NEVER_MS;
    }
    if (wall->until_ms != 0) {
        return wall->until_ms - g->wall_ms;
    }
    if (n->maintenance[0] == '\0' || !is_ours_to_tell(g, node)) {
        return GROUP_NEVER_MS;
    }
    return wall->reminded_ms != 0 ? wall->reminded_ms - g->wall_ms + GROUP_DAY_MS
                                  : wall->since_ms - g->wall_ms + MAINTENANCE_FORGOTTEN_MS;
}

static void remind(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];
    char text[GROUP_TEXT_MAX];

    FORMAT_TEXT(
        text,
        "%s is still in maintenance after %lld h and can't take over. If the work is done: baton "
        "maintenance %s %s --end",
        n->name, (long long)((g->wall_ms - n->maintenance_wall.since_ms) / MAINTENANCE_HOUR_MS),
        g->name, n->name);
    n->maintenance_wall.reminded_ms = g->wall_ms;
    effects_note(g, fx, node, GROUP_NOTE_REMINDED, text);
    effects_notice(fx, GROUP_NOTICE_MAINTENANCE_REMINDER, node, "%s", text);
}

void maintenance_follow_clock(struct group *g, struct group_effects *fx)
{
    for (int node = 0; node < g->n_nodes; node++) {
        int64_t until_ms = g->node[node].maintenance_wall.until_ms;
        char why[GROUP_TEXT_MAX], at[DATE_SIZE];

        if (due_in_ms(g, node) > 0) {
            continue;
        }
        if (until_ms == 0) {
            remind(g, fx, node);
        } else {
            FORMAT_TEXT(
                why, "end of maintenance as planned for %s", date_text(until_ms, false, at));
            maintenance_end(g, fx, node, why, NULL);
        }
    }
}

int64_t maintenance_wake_ms(const struct group *g)
{
    int64_t at_ms = GROUP_NEVER_MS;

    for (int node = 0; node < g->n_nodes; node++) {
        int64_t in_ms = due_in_ms(g, node);

        if (in_ms != GROUP_NEVER_MS) {
            in_ms = in_ms < MAINTENANCE_LOOK_MS ? in_ms : MAINTENANCE_LOOK_MS;
            at_ms = sooner_ms(g, at_ms, g->now_ms + in_ms);
        }
    }
    return at_ms;
}

/* ---- What others have kept ---- */

/* A journal or a store can hold any number. */
static int64_t plausible_ms(int64_t wall_ms, int64_t otherwise_ms)
{
    return wall_ms > 0 && wall_ms <= GROUP_NUMBER_MAX ? wall_ms : otherwise_ms;
}

void maintenance_recall(struct group *g, const struct group_memory *memory, int node)
{
    struct group_node *n = &g->node[node];
    const struct group_maintenance_wall *wall = &memory->maintenance_wall[node];

    text_copy(
        memory->leaving[node] ? n->leaving : n->maintenance, GROUP_TEXT_MAX,
        memory->maintenance[node]);
    if (is_asked_for(n)) {
        n->maintenance_wall = (struct group_maintenance_wall){
            plausible_ms(wall->since_ms, g->wall_ms), plausible_ms(wall->until_ms, 0),
            plausible_ms(wall->reminded_ms, 0)};
    }
}

void maintenance_mirror(
    struct group *g, struct group_effects *fx, int node, const struct group_member *member)
{
    struct group_node *n = &g->node[node];
    int64_t since_ms = plausible_ms(member->maintenance_since_ms, 1);
    int64_t until_ms = plausible_ms(member->maintenance_until_ms, 0);

    if (n->maintenance[0] != '\0' &&
        (member->maintenance[0] == '\0' || since_ms != n->maintenance_wall.since_ms)) {
        record_end(g, fx, node, "end of maintenance, as its own Baton says");
    }
    if (member->maintenance[0] == '\0') {
        return;
    }
    if (until_ms != n->maintenance_wall.until_ms) {
        record_until(g, fx, node, until_ms, member->maintenance);
    }
    if (n->maintenance[0] == '\0') {
        record_begin(g, fx, node, member->maintenance, since_ms);
    }
}
