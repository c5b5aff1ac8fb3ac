/* The world of a replay. Pauses end and records are written, in virtual time; nothing else can
 * be asked: what is observed comes from the history, past this world. A step that asks for
 * anything at all is answered "shadowed": whether it would look first is not recorded. */
#include "internal.h"

#include "base/memory.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <utlist.h>

#define ANSWER_MS 1

static struct clock *clock_of(struct world *world)
{
    return (struct clock *)world;
}

static int by_time(const struct clock_due *a, const struct clock_due *b)
{
    return a->at_ms > b->at_ms ? 1 : -1; /* one that is due with another comes after it */
}

static void replay_world_add(struct clock *clock, struct clock_due *due, int64_t at_ms)
{
    due->at_ms = at_ms;
    due->id = ++clock->last_id;
    DL_INSERT_INORDER(clock->due, due, by_time);
}

static void take_out(struct clock *clock, struct clock_due *due)
{
    DL_DELETE(clock->due, due);
    if (due->recorded != NULL) {
        due->recorded = NULL; /* one of clock->write */
    } else {
        memory_free(due);
    }
}

static uint64_t replay_world_start(
    struct world *world, const struct world_request *request, world_done_fn *done, void *arg)
{
    struct clock *clock = clock_of(world);
    bool sleep = request->kind == WORLD_SLEEP;
    struct clock_due *due = memory_zeroed(1, sizeof *due);

    replay_world_add(clock, due, clock->now_ms + (sleep ? request->timeout_ms : ANSWER_MS));
    due->done = done;
    due->arg = arg;
    due->slept = sleep;
    due->shadowed = !sleep && (request->acts || shadow_stops(request));
    if (due->shadowed) {
        shadow_say(request, due->text, sizeof due->text);
    } else if (!sleep) {
        snprintf(due->text, sizeof due->text, "not recorded");
    }
    return due->id;
}

static void replay_world_cancel(struct world *world, uint64_t request)
{
    struct clock *clock = clock_of(world);
    struct clock_due *due;

    DL_SEARCH_SCALAR(clock->due, due, id, request);
    if (due != NULL) {
        take_out(clock, due);
    }
}

static void replay_world_record(
    struct world *world, const char *group, const struct group *names,
    const struct group_record *records, int count, world_recorded_fn *done, void *arg)
{
    struct clock *clock = clock_of(world);
    struct clock_due *due = &clock->write[clock->write[0].recorded != NULL];

    (void)group;
    (void)names;
    assert(due->recorded == NULL);
    replay_world_add(clock, due, clock->now_ms);
    due->recorded = done;
    due->arg = arg;
    due->seq = count > 0 ? records[count - 1].seq : 0;
}

static int64_t replay_world_now_ms(struct world *world)
{
    return clock_of(world)->now_ms;
}

static uint64_t replay_world_random_number(struct world *world)
{
    struct clock *clock = clock_of(world);

    clock->random = clock->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return clock->random;
}

static void replay_world_observe(
    struct world *world, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail)
{
    (void)world;
    (void)group;
    (void)node;
    (void)probe;
    (void)outcome;
    (void)latency_us;
    (void)detail;
}

static void replay_world_log_line(struct world *world, const struct world_log *line)
{
    (void)world;
    (void)line;
}

void clock_begin(struct clock *clock)
{
    static const struct world_ops ops = {
        .now_ms = replay_world_now_ms,
        .wall_ms = replay_world_now_ms,
        .random = replay_world_random_number,
        .start = replay_world_start,
        .cancel = replay_world_cancel,
        .record = replay_world_record,
        .observe = replay_world_observe,
        .log = replay_world_log_line,
    };

    clock->world.ops = &ops;
    clock->random = 1;
}

int64_t clock_due_ms(const struct clock *clock)
{
    return clock->due == NULL ? GROUP_NEVER_MS : clock->due->at_ms;
}

void clock_take(struct clock *clock)
{
    struct clock_due due = *clock->due;

    take_out(clock, clock->due);
    clock->now_ms = due.at_ms > clock->now_ms ? due.at_ms : clock->now_ms;
    if (due.recorded != NULL) {
        due.recorded(due.arg, due.seq, NULL);
    } else {
        struct world_result result = {
            .outcome = due.slept ? WORLD_OK : WORLD_UNKNOWN,
            .code = -1,
            .detail = due.text,
            .out = "",
            .err = "",
            .shadowed = due.shadowed,
        };

        due.done(due.arg, due.id, &result);
    }
}

void clock_clear(struct clock *clock)
{
    while (clock->due != NULL) {
        struct clock_due due = *clock->due;

        take_out(clock, clock->due);
        if (due.recorded != NULL) {
            due.recorded(due.arg, due.seq, NULL);
        }
    }
}

/* ---- The beat of a probe --------------------------------------------------------------------- */

/* Which of the recorded observations the policy would have made: on the beat of its own probe,
 * or at once, as the controller does where something is urgent to know. */

/* A beat is a little early where the one before was late. */
static int64_t slack_ms(int64_t every_ms)
{
    return every_ms / 8;
}

/* That a tripwire tripped is not recorded. But the probe was asked out of turn then. */
static bool tripped(const struct replay *r, int node, int probe, int64_t began_ms)
{
    const struct replay_beat *beat = &r->beat[node][probe];
    const struct group *group = controller_group(r->controller);

    return replay_table(r)->probe[probe].tripwire && group->holder == node &&
           group->node[node].health[probe].last == GROUP_OK &&
           began_ms - beat->began_ms < beat->gap_ms - slack_ms(beat->gap_ms);
}

static bool is_due(struct replay_beat *beat, int64_t began_ms, int64_t every_ms)
{
    if (began_ms < beat->due_ms - slack_ms(every_ms)) {
        return false;
    }
    beat->due_ms = (began_ms - beat->due_ms >= every_ms ? began_ms : beat->due_ms) + every_ms;
    return true;
}

bool beat_asks(struct replay *r, int node, int probe, int64_t began_ms)
{
    struct replay_beat *beat = &r->beat[node][probe];
    bool due;

    beat->urgent = beat->urgent || tripped(r, node, probe, began_ms);
    beat->gap_ms = beat->began_ms != 0 ? began_ms - beat->began_ms : 0;
    beat->began_ms = began_ms;
    due = is_due(beat, began_ms, replay_table(r)->probe[probe].every_ms);
    return due || beat->urgent;
}

void beat_answered(struct replay *r, int node, int probe, enum group_outcome before)
{
    const struct group_rules *rules = &replay_table(r)->rules;
    const struct group_health *health = &controller_group(r->controller)->node[node].health[probe];
    int i;

    if (health->last != GROUP_FAIL || health->status == GROUP_FAIL) {
        r->beat[node][probe].urgent = false; /* it was not so, or it is known */
    }
    if (rules->probe[probe].heartbeat && before == GROUP_OK && health->last == GROUP_FAIL) {
        for (i = 0; i < rules->n_probes; i++) {
            r->beat[node][i].urgent = r->beat[node][i].urgent || i != probe;
        }
    }
}
