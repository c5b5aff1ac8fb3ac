/* Generates stories. A story draws a few kinds of event, as in swarm testing (Groce et al., 2012).
 * Each kind has a few episodes, which begin and end at random, last or flap, on one node or on all.
 * Half of them begin shortly after another event, because that is when states overlap. */
#include "base/text.h"
#include "internal.h"

#include <assert.h>
#include <math.h>
#include <string.h>

#define HOUR_MS     INT64_C(3600000)
#define FIRST_MS    30000  /* the probes have passed by then */
#define BRIEF_MS    3000   /* the shortest episode of most stories */
#define LASTING_MS  300000 /* and of every third one, in which states pile up */
#define KINDS_MAX   6
#define COMMON_ODDS 6 /* an everyday event is drawn this many times as often as another */

struct story {
    const struct fault_list *list;
    struct sequence *sequence;
    int n_nodes, episode;
    uint64_t random;
    int64_t shortest_ms;
};

static int draw(struct story *s, int count)
{
    assert(count > 0);
    return (int)(sim_random(&s->random) % (uint64_t)count);
}

/* Draws a duration of which each order of magnitude is equally likely. */
static int64_t draw_ms(struct story *s, int64_t least_ms, int64_t most_ms)
{
    double ms = (double)least_ms * pow((double)most_ms / (double)least_ms, draw(s, 1000) / 1000.0);

    return (int64_t)ms / 100 * 100;
}

static bool is_same_kind(const struct scenario_action *a, const struct scenario_action *b)
{
    bool is_same_link = (a->fault.other == SIM_GATEWAY) == (b->fault.other == SIM_GATEWAY);

    return a->kind == b->kind && a->fault.kind == b->fault.kind && a->command == b->command &&
           a->edit == b->edit && a->second == b->second && is_same_link;
}

static bool is_common(const struct scenario_action *action)
{
    if (action->second || action->edit == SCENARIO_EDIT_COMMANDS ||
        action->edit == SCENARIO_EDIT_NAMES) {
        return false;
    }
    if (action->kind != SCENARIO_FAULT) {
        return true;
    }
    switch (action->fault.kind) {
    case SIM_CRASH:
    case SIM_HANG:
    case SIM_SHUT_DOWN:
    case SIM_UNPLUG:
    case SIM_LOSE_CARRIER:
    case SIM_CUT:
    case SIM_LOSE_SHARE:
    case SIM_SLOW_DISK:
    case SIM_CRASH_SERVICE:
    case SIM_HANG_SERVICE:
    case SIM_JAM_SERVICE:
    case SIM_BREAK_SERVICE:
    case SIM_LOSE_BACKEND:
    case SIM_REFUSE_START:
    case SIM_SLOW_START:
    case SIM_RESTART_SERVICE:
    case SIM_UPGRADE_SERVICE:
    case SIM_OVERLOAD:
        return true;
    default:
        return false;
    }
}

/* Draws an action of the kind of `like`, and counts the actions of that kind. */
static struct scenario_action draw_like(
    struct story *s, const struct scenario_action *like, int *count)
{
    const struct scenario_action *drawn = like;

    *count = 0;
    for (int i = 0; i < s->list->n_story; i++) {
        const struct fault_item *item = &s->list->item[i];

        if (!item->is_undo && is_same_kind(&item->action, like) && draw(s, ++*count) == 0) {
            drawn = &item->action;
        }
    }
    return *drawn;
}

/* Draws a kind, regardless of the number of its actions. */
static const struct scenario_action *draw_kind(struct story *s)
{
    for (;;) {
        const struct fault_item *item = &s->list->item[draw(s, s->list->n_story)];
        int count;

        draw_like(s, &item->action, &count);
        if (!item->is_undo && draw(s, count * (is_common(&item->action) ? 1 : COMMON_ODDS)) == 0) {
            return &item->action;
        }
    }
}

static int64_t draw_beginning(struct story *s)
{
    const struct sequence *sequence = s->sequence;

    if (sequence->n > 0 && draw(s, 2) == 0) {
        int64_t other_ms = sequence->step[draw(s, sequence->n)].at_ms;

        return other_ms + draw_ms(s, 500, 300000);
    }
    return FIRST_MS + 100 * (int64_t)draw(s, (int)(sequence->end_ms * 3 / 4 / 100));
}

static void add_step(struct story *s, int64_t at_ms, const struct scenario_action *action)
{
    int index = at_ms < s->sequence->end_ms ? sequence_add(s->sequence, at_ms, action, false) : -1;

    if (index >= 0) {
        s->sequence->step[index].episode = s->episode;
    }
}

/* Adds an action, and after `lasts_ms` its opposite, if it has one. Every second maintenance
 * ends by itself instead. */
static void add_period(
    struct story *s, int64_t at_ms, int64_t lasts_ms, const struct scenario_action *action)
{
    struct scenario_action begin = *action, undo;
    bool is_maintenance =
        action->kind == SCENARIO_COMMAND && action->command == GROUP_CMD_MAINTENANCE;
    bool is_timed = is_maintenance && s->episode % 2 == 1;

    begin.ends_ms = is_timed ? at_ms + lasts_ms : -1;
    add_step(s, at_ms, &begin);
    if (!is_timed && fault_list_get_undo(action, &undo)) {
        add_step(s, at_ms + lasts_ms, &undo);
    }
}

/* The same on every node, where it ends at slightly different times. */
static void add_on_all(
    struct story *s, int64_t at_ms, int64_t lasts_ms, struct scenario_action action)
{
    int *place = action.fault.place >= SIM_NODE ? &action.fault.place : &action.fault.other;
    int64_t skew_ms = draw(s, 2) == 0 ? 10000 : HOUR_MS;

    for (int i = 0; i < s->n_nodes; i++) {
        *place = SIM_NODE + i;
        add_period(s, at_ms, lasts_ms + draw_ms(s, 500, skew_ms), &action);
    }
}

static struct scenario_action make_fault(enum sim_fault_kind kind, int place)
{
    struct scenario_action action;

    fault_list_init_action(&action, SCENARIO_FAULT)->fault.kind = kind;
    action.fault.place = place;
    return action;
}

/* A person rescues the service only when the controller and another node are gone. */
static void add_rescue(struct story *s, int64_t at_ms, const struct scenario_action *rescue)
{
    struct scenario_action absence = make_fault(SIM_UNPLUG, SIM_CONTROLLER);
    struct scenario_action crash =
        make_fault(SIM_CRASH, SIM_NODE + (rescue->fault.place == SIM_NODE));
    int64_t waits_ms = draw_ms(s, 10000, 300000), away_ms = waits_ms + draw_ms(s, 2000, 300000);

    if (draw(s, 3) == 0) {
        fault_list_init_action(&absence, SCENARIO_KILL)->restart_ms = away_ms;
    }
    add_period(s, at_ms, away_ms, &absence);
    add_period(s, at_ms, waits_ms + draw_ms(s, 10000, HOUR_MS), &crash);
    add_step(s, at_ms + waits_ms, rescue);
}

/* A resource has no faults before it is added, and a new one often can't start. */
static void add_resource(struct story *s, int64_t at_ms, const struct scenario_action *reload)
{
    static const enum sim_fault_kind kinds[] = {
        SIM_REFUSE_START, SIM_UNINSTALL_SERVICE, SIM_CRASH_LOOP, SIM_SLOW_START};
    struct scenario_action refusal =
        make_fault(kinds[draw(s, sizeof kinds / sizeof kinds[0])], SIM_NODE);

    add_step(s, at_ms, reload);
    if (draw(s, 2) == 0) {
        refusal.fault.ms = refusal.fault.kind == SIM_SLOW_START ? HOUR_MS : 0;
        text_copy(refusal.fault.what, sizeof refusal.fault.what, SCENARIO_ADDED);
        add_on_all(s, at_ms, draw_ms(s, 10000, HOUR_MS), refusal);
    }
}

/* Adds what often happens while `action` lasts. A server is silent during its maintenance, and a
 * service is stopped in a pause. A fault of the start or stop shows only when the service fails, or
 * when it leaves a node that has lost its gateway. One of the fence shows when a server hangs. */
static void add_companion(
    struct story *s, int64_t at_ms, int64_t lasts_ms, const struct scenario_action *action)
{
    bool is_command = action->kind == SCENARIO_COMMAND;
    bool is_latent = action->kind == SCENARIO_FAULT &&
                     sim_fault_definition(action->fault.kind)->lifted_by == SIM_ALLOW_START_STOP;
    bool loses_gateway = action->fault.other == SIM_GATEWAY && action->fault.place >= SIM_NODE;
    struct scenario_action companion;
    int count;

    if (loses_gateway) {
        companion = make_fault(SIM_REFUSE_START, SIM_NODE + (action->fault.place == SIM_NODE));
        add_period(s, at_ms, lasts_ms, &companion);
    }
    at_ms += draw_ms(s, 500, lasts_ms / 2);
    if (is_command && action->command == GROUP_CMD_MAINTENANCE) {
        companion = make_fault(SIM_HANG, SIM_NODE + action->node);
        add_period(s, at_ms, draw_ms(s, lasts_ms / 2, 2 * lasts_ms), &companion);
    } else if (is_command && action->command == GROUP_CMD_PAUSE) {
        companion = make_fault(SIM_TERMINATE_SERVICE, SIM_NODE);
        companion = draw_like(s, &companion, &count);
        if (count > 0) {
            add_step(s, at_ms, &companion);
        }
    } else if (action->kind == SCENARIO_FAULT && action->fault.kind == SIM_FENCE_FAILS) {
        companion = make_fault(SIM_HANG, SIM_NODE + draw(s, s->n_nodes));
        add_period(s, at_ms, lasts_ms + draw_ms(s, LASTING_MS, HOUR_MS), &companion);
    } else if (is_latent) {
        companion = *action;
        companion.fault.kind = SIM_CRASH_SERVICE;
        companion.fault.ms = 0;
        add_step(s, at_ms, &companion);
    }
}

static void add_episode(struct story *s, struct scenario_action action)
{
    bool is_fault = action.kind == SCENARIO_FAULT;
    bool has_one_node = (action.fault.place >= SIM_NODE) != (action.fault.other >= SIM_NODE);
    bool on_all = is_fault && has_one_node && draw(s, 4) == 0;
    int times = draw(s, 6) == 0 ? 2 + draw(s, 4) : 1;
    int64_t shortest_ms = times > 1 ? BRIEF_MS : s->shortest_ms;
    int64_t longest_ms = times > 1 ? LASTING_MS : 2 * s->sequence->end_ms;
    int64_t at_ms = draw_beginning(s);

    s->episode++;
    fault_list_randomise(&action, draw(s, 1000) / 1000.0);
    if (is_fault && action.fault.kind == SIM_RESCUE) {
        add_rescue(s, at_ms, &action);
        return;
    }
    if (action.edit == SCENARIO_EDIT_ADD) {
        add_resource(s, at_ms, &action);
        return;
    }
    for (int i = 0; i < times; i++) {
        int64_t lasts_ms = draw_ms(s, shortest_ms, longest_ms);

        if (on_all) {
            add_on_all(s, at_ms, lasts_ms, action);
        } else {
            add_period(s, at_ms, lasts_ms, &action);
        }
        if (draw(s, 2) == 0) {
            add_companion(s, at_ms, lasts_ms, &action);
        }
        at_ms += lasts_ms + draw_ms(s, BRIEF_MS, 900000);
    }
}

/* A standby is often away for a long time, and so when something else happens. */
static void add_absence(struct story *s)
{
    struct scenario_action crash = make_fault(SIM_CRASH, SIM_NODE + s->n_nodes - 1);
    int64_t at_ms = s->sequence->step[draw(s, s->sequence->n)].at_ms - draw_ms(s, 500, LASTING_MS);

    s->episode++;
    add_period(s, sim_max_ms(at_ms, FIRST_MS), draw_ms(s, LASTING_MS, HOUR_MS), &crash);
}

/* All nodes and the file server lose power, perhaps with the controller, and return in any order.
 */
static void add_power_cut(struct story *s)
{
    struct scenario_action loss = make_fault(SIM_LOSE_SHARE, SIM_NOWHERE), kill;
    int64_t at_ms = draw_beginning(s);

    s->episode++;
    add_period(s, at_ms, draw_ms(s, BRIEF_MS, LASTING_MS), &loss);
    for (int i = 0; i < s->n_nodes; i++) {
        struct scenario_action crash = make_fault(SIM_CRASH, SIM_NODE + i);

        add_period(s, at_ms, draw_ms(s, BRIEF_MS, LASTING_MS), &crash);
    }
    if (draw(s, 2) == 0) {
        fault_list_init_action(&kill, SCENARIO_KILL)->restart_ms = draw_ms(s, BRIEF_MS, LASTING_MS);
        add_step(s, at_ms, &kill);
    }
}

void story_generate(
    const struct fault_list *fault_list, const struct site *site, uint64_t seed,
    struct sequence *sequence)
{
    struct story s = {fault_list, sequence, site->n_nodes,
                      0,          seed,     seed % 3 == 0 ? LASTING_MS : BRIEF_MS};
    bool is_long = seed % 10 == 0;

    memset(sequence, 0, sizeof *sequence);
    sequence->lasts = SEQUENCE_STORY;
    sequence->repaired_ms = -1;
    sequence->end_ms = is_long ? 6 * HOUR_MS : HOUR_MS;
    for (int kinds = 2 + draw(&s, KINDS_MAX - 1); kinds > 0; kinds--) {
        const struct scenario_action *kind = draw_kind(&s);
        int count;

        for (int episodes = 1 + draw(&s, is_long ? 8 : 4); episodes > 0; episodes--) {
            add_episode(&s, draw_like(&s, kind, &count));
        }
    }
    if (seed % 4 == 2 && sequence->n > 0) {
        add_absence(&s);
    }
    if (seed % 4 == 1 && site->share != NULL) {
        add_power_cut(&s);
    }
}
