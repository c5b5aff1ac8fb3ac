/* What the files of core/replay know of one another; nobody else includes it.
 *
 *   replay.c   feeding a controller in shadow with a history
 *   clock.c    its world: a virtual clock, and the beat of each probe
 *   compare.c  decisions side by side
 */
#ifndef BATON_REPLAY_INTERNAL_H
#define BATON_REPLAY_INTERNAL_H

#include "replay/replay.h"
#include "world/shadow/shadow.h"

struct clock_due {
    int64_t at_ms;
    uint64_t id;
    world_done_fn *done; /* of a request; else NULL */
    world_recorded_fn *recorded;
    void *arg;
    int64_t seq;
    bool slept, shadowed;
    char text[SHADOW_TEXT_MAX];
    struct clock_due *prev, *next;
};

struct clock {
    struct world world; /* first: a struct world * is a struct clock * */
    int64_t now_ms;
    uint64_t last_id, random;
    struct clock_due *due;     /* in order */
    struct clock_due write[2]; /* a controller has one under way, and one more as it ends */
};

/* The last look at a node that is recorded. */
struct replay_look {
    bool known;
    enum group_answer serving;
    int64_t recorded_ms, next_ms;
    char detail[GROUP_TEXT_MAX / 2];
};

/* Of one probe on one node. */
struct replay_beat {
    int64_t due_ms;           /* the policy asks again */
    bool urgent;              /* it asks without a pause until it knows */
    int64_t began_ms, gap_ms; /* the last that is recorded, and how long after the one before */
};

struct replay_list {
    struct replay_decision decision[REPLAY_DECISIONS_MAX];
    int count;
    bool full; /* there were more */
};

struct replay {
    struct clock clock;
    struct replay_setup setup;
    struct controller *controller;
    struct replay_beat beat[GROUP_NODES_MAX][GROUP_PROBES_MAX];
    struct replay_look look[GROUP_NODES_MAX];
    int64_t slowest_ms; /* between two beats of the policy's slowest probe */
    int64_t seen_ms;    /* of the last observation; 0: none yet */
    struct {            /* what the history says of the old one, now */
        char paused[GROUP_TEXT_MAX], hold[GROUP_TEXT_MAX];
        int64_t handover_from_ms, handover_to_ms; /* the last one; without an end, GROUP_NEVER_MS */
    } then;
    struct replay_list old, new;
    struct replay_row *row;
    int n_rows;
    struct replay_sum sum;
};

/* clock.c */
void clock_begin(struct clock *clock);
int64_t clock_due_ms(const struct clock *clock);
void clock_take(struct clock *clock);  /* what is due next */
void clock_clear(struct clock *clock); /* answers records, forgets the rest */

/* clock.c: the beat of a probe */
bool beat_asks(struct replay *r, int node, int probe, int64_t began_ms); /* what is recorded next */
void beat_answered(struct replay *r, int node, int probe, enum group_outcome before);

/* compare.c */
struct replay_decision *compare_add(struct replay *r, struct replay_list *list);
void compare_all(struct replay *r);

#endif
