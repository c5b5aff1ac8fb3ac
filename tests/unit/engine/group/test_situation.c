/* From what is known of the servers to an order: every situation of two servers, and what must hold
 * of the servers themselves, whatever the facts between are called. */
#include "engine/group/decision/situation.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>

/* One server: seen and serving, with parts, stopped; unseen, and confirmed stopped before or not.
 */
static const struct situation_server kinds[] = {
    {.seen = true, .serves = true},
    {.seen = true, .serves = true, .badly = true},
    {.seen = true},
    {.seen = true, .wavers = true},
    {.seen = true, .clear = true, .wavers = true},
    {.seen = true, .clear = true},
    {.seen = true, .clear = true, .badly = true},
    {.clear = true},
    {.silent = false},
    {.silent = true},
};
#define KINDS   (int)(sizeof kinds / sizeof kinds[0])

#define SERVERS 2

static bool is_place(const struct situation_server *s)
{
    return s->seen && !s->rests && !s->maintenance && !s->lacks;
}

static const char *words(const struct situation *now, const struct decision_row *row)
{
    static char text[512];
    size_t used;
    int i;

    used = (size_t)snprintf(
        text, sizeof text, "row %d; active node %d, target %d, stuck %d, worked %d, leaves %d",
        row->id, now->owner, now->target, now->stuck, now->worked, now->leaves);
    for (i = 0; i < now->n_servers; i++) {
        const struct situation_server *s = &now->server[i];

        used += (size_t)snprintf(
            text + used, sizeof text - used, "; server %d:%s%s%s%s%s%s%s", i,
            s->seen ? " seen" : "", s->serves ? " serves" : "", s->badly ? " badly" : "",
            s->clear ? " out" : "", s->silent ? " silent" : "", s->rests ? " rests" : "",
            s->fails > 0 ? " failed" : "");
    }
    return text;
}

/* As ck_assert_msg, which takes too long for millions. */
static void hold(bool is_true, const struct situation *now, const struct decision_row *row)
{
    if (!is_true) {
        ck_abort_msg("%s", words(now, row));
    }
}

static bool all_others_out(const struct situation *now, int node)
{
    int i;

    for (i = 0; i < now->n_servers; i++) {
        if (i != node && !now->server[i].clear) {
            return false;
        }
    }
    return true;
}

static void hold_never_two(const struct situation *now, const struct decision_row *row, int node)
{
    bool starts = row->order == DECISION_START || row->order == DECISION_ADOPT ||
                  (row->order == DECISION_REPAIR && !now->server[node].serves);

    hold(!starts || all_others_out(now, node), now, row);
    hold(row->order != DECISION_START || is_place(&now->server[node]), now, row);
}

/* Somebody could be started, and nobody else can be serving. */
static void hold_never_none(const struct situation *now, const struct decision_row *row)
{
    bool waits = row->order == DECISION_WAIT || row->order == DECISION_NOTIFY;
    int i;

    if (!waits || now->busy || now->unsure || now->paused) {
        return;
    }
    for (i = 0; i < now->n_servers; i++) {
        if (now->server[i].seen && (now->server[i].serves || now->server[i].wavers)) {
            return;
        }
    }
    for (i = 0; i < now->n_servers; i++) {
        hold(!is_place(&now->server[i]) || !all_others_out(now, i), now, row);
    }
}

static void try_one(const struct situation *now)
{
    struct situation_facts facts;
    const struct decision_row *row;
    int node;

    situation_facts(now, &facts);
    row = decision_take(facts.set);
    node = facts.server[row->server];
    hold((row->server == DECISION_NOBODY) == (node == GROUP_NOBODY), now, row);
    hold_never_two(now, row, node);
    hold_never_none(now, row);
}

/* Counts through all values of what is known of the group itself. */
static void try_group(struct situation *now)
{
    int flags;

    for (now->owner = GROUP_NOBODY; now->owner < SERVERS; now->owner++) {
        for (now->target = GROUP_NOBODY; now->target < SERVERS; now->target++) {
            for (now->stuck = GROUP_NOBODY; now->stuck < SERVERS; now->stuck++) {
                for (flags = 0; flags < 128; flags++) {
                    now->busy = (flags & 3) == 1;
                    now->unsure = (flags & 3) == 2;
                    now->paused = (flags & 3) == 3;
                    now->leaves = (flags & 4) != 0;
                    now->may_fence = (flags & 8) != 0;
                    now->repair = (flags & 16) != 0;
                    now->recorded = (flags & 32) != 0;
                    now->worked = (flags & 64) != 0;
                    try_one(now);
                }
            }
        }
    }
}

TEST(every_situation_of_two_servers_keeps_both_promises)
{
    struct situation now;
    int i, j, rests;

    for (i = 0; i < KINDS; i++) {
        for (j = 0; j < KINDS; j++) {
            for (rests = 0; rests < 4; rests++) {
                memset(&now, 0, sizeof now);
                now.n_servers = SERVERS;
                now.server[0] = kinds[i];
                now.server[1] = kinds[j];
                now.server[0].rests = (rests & 1) != 0;
                now.server[1].rests = (rests & 2) != 0;
                now.server[0].fails = rests & 1;
                try_group(&now);
            }
        }
    }
}

/* ---- Which server ---- */

static const struct situation three = {
    .n_servers = 3,
    .server =
        {{.seen = true, .clear = true},
         {.seen = true, .clear = true},
         {.seen = true, .clear = true}},
    .owner = GROUP_NOBODY,
    .ordered = GROUP_NOBODY,
    .target = GROUP_NOBODY,
    .worked = GROUP_NOBODY,
    .stuck = GROUP_NOBODY,
};

static void gives(const struct situation *now, int row, int server)
{
    struct situation_facts facts;
    const struct decision_row *taken;

    situation_facts(now, &facts);
    taken = decision_take(facts.set);
    ck_assert_int_eq(taken->id, row);
    ck_assert_int_eq(facts.server[taken->server], server);
}

TEST(where_nobody_serves_the_best_place_is_started)
{
    struct situation now = three;

    gives(&now, 80, 0);
    now.worked = 1;
    gives(&now, 80, 1);
    now.server[1].fails = 1;
    gives(&now, 80, 0);
    now.server[0].badly = true; /* not healthy */
    gives(&now, 80, 2);
    now.target = 1;
    gives(&now, 80, 1);
    now.server[1].rests = now.server[2].lacks = true;
    gives(&now, 80, 0);
    now.server[0].maintenance = true;
    gives(&now, 50, GROUP_NOBODY);
}

TEST(a_owner_that_serves_is_left_only_if_somebody_wants_that)
{
    struct situation now = three;

    now.owner = 1;
    now.server[1] = kinds[0];
    gives(&now, 40, GROUP_NOBODY);
    now.target = 2;
    gives(&now, 40, GROUP_NOBODY);
    now.leaves = true;
    gives(&now, 46, 1);
    now.repair = true;
    gives(&now, 42, 1);
    now.repair = false;
    now.server[2].maintenance = true;
    gives(&now, 40, GROUP_NOBODY);
    now.target = 0;
    gives(&now, 46, 1);
    now.stuck = 1;
    gives(&now, 40, GROUP_NOBODY);
}

TEST(who_stands_in_the_way_is_fenced)
{
    struct situation now = three;

    now.owner = 0;
    now.server[0] = (struct situation_server){.silent = true};
    gives(&now, 62, 0);
    now.may_fence = true;
    gives(&now, 52, 0);
    now.busy = true; /* an order on it ends with it */
    now.ordered = 0;
    gives(&now, 52, 0);
    now.ordered = 1;
    gives(&now, 10, GROUP_NOBODY);
    now.busy = false;
    now.recorded = true; /* and another one runs: it was moved by hand */
    now.server[2] = kinds[0];
    gives(&now, 28, 0);
}
