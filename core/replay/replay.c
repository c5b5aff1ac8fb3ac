#include "base/memory.h"
#include "group/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

#define LOOKS_MORE 2 /* of a look, more than are needed to believe it */
#define WHY_MAX    (GROUP_NODES_MAX * POLICY_TRANSITIONS_MAX)

/* ---- What the new one decides ----------------------------------------------------------- */

static void take_decision(struct replay *r, const struct group *group)
{
    const struct group_would *would = group->would;
    struct replay_decision *d;

    /* A service that is on its way is no holder that does not serve. */
    if (would->at_ms > r->then.handover_from_ms + REPLAY_SAME_MS &&
        would->at_ms <= r->then.handover_to_ms) {
        return;
    }
    d = compare_add(r, &r->new);
    d->wall_ms = would->at_ms;
    d->kind = would->kind;
    d->from = would->from;
    d->target = would->target;
    memcpy(d->why, would->why, sizeof d->why);
    memcpy(d->other, r->then.paused[0] != '\0' ? r->then.paused : r->then.hold, sizeof d->other);
}

static void on_news(void *arg, const struct controller *controller, const struct group_record *news)
{
    struct replay *r = arg;
    const struct group *group = controller_group(controller);

    if (!group_record_is_notice(news)) {
        return;
    }
    if (news->notice == GROUP_NOTICE_SHADOWED) {
        take_decision(r, group);
    } else if (
        news->notice == GROUP_NOTICE_HOLD && group->hold == GROUP_HOLD_POLICY &&
        r->sum.broken[0] == '\0') {
        memcpy(r->sum.broken, group->hold_why, sizeof r->sum.broken);
        r->sum.broken_ms = r->clock.now_ms;
    }
}

/* ---- A controller, and another one after a gap ------------------------------------------ */

static void replay_remember(const struct replay *r, struct group_memory *memory)
{
    const struct group *group = controller_group(r->controller);

    memory->epoch = group->epoch;
    memory->holder = group->holder;
    memory->plan_id_max = group->plan_id;
    memory->seq_max = group->seq;
    memory->paused = group->paused;
}

static void take_rhythm(struct replay *r)
{
    const struct policy_table *table = replay_table(r);
    int i;

    r->slowest_ms = table->look_every_ms;
    for (i = 0; i < table->rules.n_probes; i++) {
        if (table->probe[i].every_ms > r->slowest_ms) {
            r->slowest_ms = table->probe[i].every_ms;
        }
    }
}

static enum baton_err replay_begin(struct replay *r, struct baton_error *error)
{
    struct controller_setup setup = {

        .memory = {.holder = GROUP_NOBODY},
        .world = &r->clock.world,
        .shadow = true,
        .fed = true,
        .news = on_news,
        .news_arg = r,
    };
    enum baton_err err;

    if (r->controller != NULL) {
        replay_remember(r, &setup.memory);
        controller_free(r->controller);
        r->controller = NULL;
        clock_clear(&r->clock);
    }
    memset(r->beat, 0, sizeof r->beat);
    memset(r->look, 0, sizeof r->look);
    err = r->setup.load(r->setup.load_arg, &r->clock.world, &setup.policy, error);
    if (err != BATON_OK) {
        return err;
    }
    err = controller_new(&setup, &r->controller, error);
    if (err != BATON_OK) {
        policy_free(setup.policy);
        return err;
    }
    take_rhythm(r);
    return BATON_OK;
}

enum baton_err replay_new(
    const struct replay_setup *setup, struct replay **out, struct baton_error *error)
{
    struct replay *r = memory_zeroed(1, sizeof *r);
    enum baton_err err;

    *out = NULL;
    r->setup = *setup;
    clock_begin(&r->clock);
    err = replay_begin(r, error);
    if (err != BATON_OK) {
        replay_free(r);
        return err;
    }
    *out = r;
    return BATON_OK;
}

void replay_free(struct replay *replay)
{
    if (replay == NULL) {
        return;
    }
    controller_free(replay->controller);
    clock_clear(&replay->clock);
    memory_free(replay->row);
    memory_free(replay);
}

const struct policy_table *replay_table(const struct replay *replay)
{
    return policy_table(controller_policy(replay->controller));
}

/* ---- Time ------------------------------------------------------------------------------- */

static void feed_look(struct replay *r, int node)
{
    struct replay_look *look = &r->look[node];
    const struct group_node *n = &controller_group(r->controller)->node[node];
    const struct policy_table *table = replay_table(r);

    look->next_ms = GROUP_NEVER_MS;
    controller_looked(r->controller, node, look->serving, look->detail);
    if (n->serving_run < table->rules.look_fall + LOOKS_MORE) {
        look->next_ms = r->clock.now_ms + table->look_every_ms;
    }
}

static int next_look(const struct replay *r, int64_t *at_ms)
{
    int i, next = GROUP_NOBODY;

    *at_ms = GROUP_NEVER_MS;
    for (i = 0; i < r->setup.site->n_nodes; i++) {
        if (r->look[i].known && r->look[i].next_ms < *at_ms) {
            *at_ms = r->look[i].next_ms;
            next = i;
        }
    }
    return next;
}

static void advance(struct replay *r, int64_t to_ms)
{
    int64_t look_ms;
    int node;

    while (node = next_look(r, &look_ms), look_ms <= to_ms || clock_due_ms(&r->clock) <= to_ms) {
        if (clock_due_ms(&r->clock) <= look_ms) {
            clock_take(&r->clock);
        } else {
            r->clock.now_ms = look_ms > r->clock.now_ms ? look_ms : r->clock.now_ms;
            feed_look(r, node);
        }
    }
    r->clock.now_ms = to_ms > r->clock.now_ms ? to_ms : r->clock.now_ms;
}

static void command(struct replay *r, enum group_command what, int node, const char *text)
{
    struct baton_error error; /* it is so already */

    controller_command(r->controller, what, node, false, "the history", text, &error);
}

/* The first controller. A pause may be older than the first observation that is kept. */
static enum baton_err begin_at(struct replay *r, int64_t wall_ms, struct baton_error *error)
{
    enum baton_err err;

    r->clock.now_ms = wall_ms;
    r->seen_ms = wall_ms;
    err = replay_begin(r, error);
    if (err == BATON_OK && r->then.paused[0] != '\0') {
        command(r, GROUP_CMD_PAUSE, GROUP_NOBODY, r->then.paused);
    }
    return err;
}

/* Is it now in the part that is compared? */
static bool counts(const struct replay *r)
{
    return r->clock.now_ms >= r->setup.from_ms;
}

/* Let time go on to what comes now; begin anew where nothing was recorded for too long. */
static enum baton_err come_to(struct replay *r, int64_t wall_ms, struct baton_error *error)
{
    int64_t gap_ms = 3 * r->slowest_ms > REPLAY_GAP_MS ? 3 * r->slowest_ms : REPLAY_GAP_MS;
    enum baton_err err;

    if (r->seen_ms == 0) { /* the clock begins with the history */
        return begin_at(r, wall_ms, error);
    }
    if (wall_ms - r->seen_ms <= gap_ms) {
        advance(r, wall_ms);
        return BATON_OK;
    }
    advance(r, r->seen_ms + r->slowest_ms);
    r->clock.now_ms = wall_ms;
    r->seen_ms = wall_ms;
    r->sum.gaps += counts(r);
    err = replay_begin(r, error);
    return err;
}

/* ---- In ----------------------------------------------------------------------------------- */

static int find_probe(const struct replay *r, const char *name)
{
    const struct group_rules *rules = &replay_table(r)->rules;
    int i;

    for (i = 0; i < rules->n_probes; i++) {
        if (strcmp(rules->probe[i].name, name) == 0) {
            return i;
        }
    }
    return GROUP_NOBODY;
}

static void take_look(struct replay *r, const struct replay_observation *o)
{
    struct replay_look *look = &r->look[o->node];

    look->known = true;
    look->serving = o->outcome == GROUP_OK     ? GROUP_YES
                    : o->outcome == GROUP_FAIL ? GROUP_NO
                                               : GROUP_UNSURE;
    look->recorded_ms = r->clock.now_ms;
    snprintf(look->detail, sizeof look->detail, "%s", o->detail);
    r->sum.observations += counts(r);
    feed_look(r, o->node);
}

static void take_probe(struct replay *r, const struct replay_observation *o)
{
    int probe = find_probe(r, o->probe);
    int64_t began_ms = r->clock.now_ms - o->latency_us / 1000;
    enum group_outcome before;

    if (probe == GROUP_NOBODY) {
        r->sum.strange += counts(r);
        return;
    }
    if (!beat_asks(r, o->node, probe, began_ms)) {
        r->sum.left_out += counts(r);
        return;
    }
    r->sum.observations += counts(r);
    before = controller_group(r->controller)->node[o->node].health[probe].last;
    controller_observed(
        r->controller, &(struct controller_observation){
                           .node = o->node,
                           .probe = probe,
                           .outcome = o->outcome,
                           .latency_us = o->latency_us,
                           .detail = o->detail,
                       });
    beat_answered(r, o->node, probe, before);
}

enum baton_err replay_observed(
    struct replay *replay, const struct replay_observation *observation, struct baton_error *error)
{
    enum baton_err err = come_to(replay, observation->wall_ms, error);

    if (err != BATON_OK) {
        return err;
    }
    if (observation->wall_ms > replay->seen_ms) {
        replay->seen_ms = observation->wall_ms;
    }
    if (strcmp(observation->probe, CONTROLLER_SERVING) == 0) {
        take_look(replay, observation);
    } else {
        take_probe(replay, observation);
    }
    return BATON_OK;
}

/* What did the new one say, at this moment, to what the old one decided? */
static void ask_new(const struct replay *r, struct replay_decision *d)
{
    struct controller_why why[WHY_MAX];
    enum fsm_state to = d->kind == GROUP_PLAN_FAILBACK ? FSM_FAILING_BACK : FSM_FAILING_OVER;
    int i, n = controller_why(r->controller, why, WHY_MAX);

    for (i = 0; i < n && i < WHY_MAX; i++) {
        if (why[i].node == d->target && why[i].to == to) {
            snprintf(
                d->other, sizeof d->other, "%s%s%s", why[i].why,
                why[i].legal[0] != '\0' ? "; " : "", why[i].legal);
            return;
        }
    }
}

static bool moves(enum group_plan_kind kind)
{
    return kind == GROUP_PLAN_FAILOVER || kind == GROUP_PLAN_FAILBACK || kind == GROUP_PLAN_MOVE ||
           kind == GROUP_PLAN_START;
}

static void old_decided(struct replay *r, const struct group_record *record, int64_t wall_ms)
{
    enum group_plan_kind kind = (enum group_plan_kind)record->plan_kind;
    struct replay_decision *d;

    if (kind == GROUP_PLAN_NONE || kind == GROUP_PLAN_EVICT || record->node == GROUP_NOBODY) {
        return; /* a rogue is stopped whatever the policy says */
    }
    d = compare_add(r, &r->old);
    d->wall_ms = wall_ms;
    d->kind = kind;
    d->from = record->from;
    d->target = record->node;
    d->by_operator = kind == GROUP_PLAN_MOVE;
    snprintf(d->why, sizeof d->why, "%s", record->text);
    if (moves(kind)) {
        ask_new(r, d);
    }
}

/* An operator's failover is known by its grant, which is that of a move. */
static void old_granted(struct replay *r, const struct group_record *record)
{
    if (r->old.count > 0 && record->plan_kind == GROUP_PLAN_MOVE) {
        r->old.decision[r->old.count - 1].by_operator = true;
    }
}

/* A note may be of an alarm from outside: the new policy may take for more what the old one only
 * wrote down. */
static void follow_note(struct replay *r, const struct group_record *record)
{
    bool all;
    const char *name = record->name;
    enum group_answer stands = group_alert_noted(name, &all);
    struct controller_alert alert = {
        .down = stands == GROUP_YES,
        .node = record->node,
        .by = "the history",
        .name = "",
        .text = ""};
    struct controller_alert_answer answer;

    if (strcmp(name, GROUP_NOTE_MAINTENANCE) == 0) {
        command(r, GROUP_CMD_MAINTENANCE, record->node, record->text);
    } else if (strcmp(name, GROUP_NOTE_MAINTAINED) == 0) {
        command(r, GROUP_CMD_MAINTAINED, record->node, record->text);
    } else if (stands != GROUP_UNSURE) {
        controller_alert(r->controller, &alert, &answer);
    }
}

/* What was the old one kept from? */
static void follow_hold(struct replay *r, const struct group_record *record)
{
    if (record->kind == GROUP_REC_PAUSE) {
        snprintf(r->then.paused, sizeof r->then.paused, "the group was paused: %s", record->text);
    } else if (record->kind == GROUP_REC_RESUME) {
        r->then.paused[0] = '\0';
    } else if (record->kind == GROUP_REC_HOLD) {
        snprintf(r->then.hold, sizeof r->then.hold, "the group was on hold: %s", record->text);
    } else if (record->kind == GROUP_REC_NOTE && strcmp(record->name, GROUP_NOTE_HOLD_OVER) == 0) {
        r->then.hold[0] = '\0';
    }
}

static void follow_look(struct replay *r, int node, enum group_answer serving)
{
    struct replay_look *look = &r->look[node];

    look->known = true;
    look->serving = serving;
    snprintf(look->detail, sizeof look->detail, "the service was moved");
    feed_look(r, node);
}

/* The old one knew who serves when its move was done, and went on from there at once. The target
 * comes first: there is no moment at which nobody serves. */
static void follow_move(struct replay *r, int target)
{
    int i;

    follow_look(r, target, GROUP_YES);
    for (i = 0; i < r->setup.site->n_nodes; i++) {
        if (i != target && r->look[i].serving == GROUP_YES) {
            follow_look(r, i, GROUP_NO);
        }
    }
    r->then.handover_to_ms = r->clock.now_ms - 1;
}

/* What was commanded, what was under way? */
static void follow_record(struct replay *r, const struct group_record *record, int64_t wall_ms)
{
    bool move = moves((enum group_plan_kind)record->plan_kind);
    int i;

    if (record->kind == GROUP_REC_PAUSE) {
        command(r, GROUP_CMD_PAUSE, GROUP_NOBODY, record->text);
    } else if (record->kind == GROUP_REC_RESUME) {
        command(r, GROUP_CMD_RESUME, GROUP_NOBODY, record->text);
        for (i = 0; i < r->setup.site->n_nodes; i++) {
            r->look[i].next_ms = r->clock.now_ms; /* it looks afresh */
        }
    } else if (record->kind == GROUP_REC_NOTE) {
        follow_note(r, record);
    } else if (record->kind == GROUP_REC_PLAN_BEGIN && move) {
        r->then.handover_from_ms = wall_ms;
        r->then.handover_to_ms = GROUP_NEVER_MS;
    } else if (record->kind == GROUP_REC_PLAN_END && move) {
        /* Where it failed, the old holder still is the holder here until the next look. */
        r->then.handover_to_ms = wall_ms + replay_table(r)->look_every_ms;
        if (record->outcome == GROUP_OK && record->node != GROUP_NOBODY) {
            follow_move(r, record->node);
        }
    }
}

void replay_recorded(struct replay *replay, const struct group_record *record, int64_t wall_ms)
{
    if (replay->seen_ms == 0) { /* before anything was observed there is nothing to decide from */
        follow_hold(replay, record);
        return;
    }
    /* The decision of this moment, first: both may follow from the same observation. */
    if (wall_ms - replay->seen_ms <= replay->slowest_ms) {
        advance(replay, wall_ms);
    }
    if (record->kind == GROUP_REC_PLAN_BEGIN) {
        old_decided(replay, record, wall_ms);
    } else if (record->kind == GROUP_REC_GRANT) {
        old_granted(replay, record);
    }
    follow_hold(replay, record);
    follow_record(replay, record, wall_ms);
}

enum baton_err replay_end(struct replay *replay, struct baton_error *error)
{
    if (replay->seen_ms != 0) {
        advance(replay, replay->seen_ms + replay->slowest_ms);
    }
    if (replay->old.full || replay->new.full) {
        return baton_fail(
            error, BATON_LIMIT,
            "there are more than %d decisions, too many to compare: choose an earlier end with "
            "--until",
            REPLAY_DECISIONS_MAX);
    }
    compare_all(replay);
    return BATON_OK;
}

/* ---- Out ---------------------------------------------------------------------------------- */

int replay_rows(const struct replay *replay, const struct replay_row **rows)
{
    *rows = replay->row;
    return replay->n_rows;
}

struct replay_sum replay_sum(const struct replay *replay)
{
    return replay->sum;
}
