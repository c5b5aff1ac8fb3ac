/* A story that fails, made shorter and rounder as long as it fails in the same way. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

#define TRIES_MAX 600

struct shrinking {
    struct player *player;
    struct sequence *sequence; /* the best so far */
    struct verdict *verdict;
    struct sequence trial, played;
    int tries;
    bool cut; /* the time ended */
};

/* Where it counts what comes after the repairs, they are made again by the rule: without them
 * anything fails. */
static void forget_repairs(struct sequence *sequence)
{
    while (sequence->repaired_ms >= 0 && sequence->n > 0 &&
           sequence->step[sequence->n - 1].repair &&
           sequence->step[sequence->n - 1].at_ms >= sequence->repaired_ms) {
        sequence->n--;
    }
    sequence->repaired_ms = -1;
}

/* Does the trial fail like the best one? Then it is the best one. */
static bool better(struct shrinking *s)
{
    struct verdict verdict;

    s->cut = s->cut || time_limit_is_over(s->player->limit);
    if (s->cut || s->tries++ >= TRIES_MAX) {
        return false;
    }
    s->played = s->trial;
    if (s->verdict->kind == EXPLORE_NOT_SERVED || s->verdict->kind == EXPLORE_LIVELOCK) {
        forget_repairs(&s->played);
    }
    player_play(s->player, &s->played, &verdict);
    s->cut = verdict.end == PLAY_CUT;
    if (verdict.end != PLAY_FAILED || verdict.kind != s->verdict->kind) {
        return false;
    }
    *s->sequence = s->played; /* what was left out or added while it was played counts */
    *s->verdict = verdict;
    return true;
}

/* What comes after the failure has no part in it. */
static void cut_tail(struct sequence *sequence)
{
    while (sequence->n > 0 && sequence->step[sequence->n - 1].at_ms > sequence->end_ms) {
        sequence->n--;
    }
    if (sequence->repaired_ms > sequence->end_ms) {
        sequence->repaired_ms = -1;
    }
}

static bool leave_out(struct shrinking *s)
{
    bool any = false;
    int i;

    for (i = s->sequence->n - 1; i >= 0; i--) {
        if (i >= s->sequence->n) {
            continue;
        }
        s->trial = *s->sequence;
        sequence_remove(&s->trial, i);
        any = better(s) || any;
    }
    if (s->sequence->start != SEQUENCE_ONE) {
        s->trial = *s->sequence;
        s->trial.start = SEQUENCE_ONE;
        any = better(s) || any;
    }
    return any;
}

/* The story with its step `index` at another time, and the repairs in their place. */
static bool move_to(struct shrinking *s, int index, int64_t at_ms)
{
    struct sequence *trial = &s->trial;
    int64_t least = index > 0 ? s->sequence->step[index - 1].at_ms : 0;
    int64_t most = index + 1 < s->sequence->n ? s->sequence->step[index + 1].at_ms : INT64_MAX;

    if (at_ms < least || at_ms > most || at_ms == s->sequence->step[index].at_ms) {
        return false;
    }
    *trial = *s->sequence;
    trial->step[index].at_ms = at_ms;
    if (trial->repaired_ms >= 0 && trial->repaired_ms < at_ms) {
        trial->repaired_ms = at_ms;
    }
    return better(s);
}

static void round_times(struct shrinking *s)
{
    static const int64_t grains[] = {10000, 5000, 1000, 500, 100};
    size_t g;
    int i;

    for (i = 0; i < s->sequence->n; i++) {
        for (g = 0; g < sizeof grains / sizeof grains[0]; g++) {
            int64_t at = s->sequence->step[i].at_ms, grain = grains[g];

            if (at % grain == 0 || move_to(s, i, at / grain * grain) ||
                move_to(s, i, (at / grain + 1) * grain)) {
                break;
            }
        }
    }
}

/* All of it so much earlier. */
static void begin_earlier(struct shrinking *s)
{
    int64_t by = s->sequence->n > 0 ? s->sequence->step[0].at_ms / 1000 * 1000 : 0;
    int i;

    for (; by >= 1000; by = by / 2000 * 1000) {
        s->trial = *s->sequence;
        if (by > s->trial.step[0].at_ms) {
            continue;
        }
        for (i = 0; i < s->trial.n; i++) {
            s->trial.step[i].at_ms -= by;
        }
        s->trial.repaired_ms -= s->trial.repaired_ms >= 0 ? by : 0;
        if (better(s)) {
            return;
        }
    }
}

bool shrink(struct player *player, struct sequence *sequence, struct verdict *verdict)
{
    struct shrinking *s = calloc(1, sizeof *s);
    struct seen *own = player->own;
    const struct seen *seen = player->seen;
    bool cut;

    player->own = NULL; /* every try goes to its end */
    player->seen = NULL;
    s->player = player;
    s->sequence = sequence;
    s->verdict = verdict;
    cut_tail(sequence);
    s->trial = *sequence;
    if (better(s)) { /* as it was found; now with the repairs in it */
        while (leave_out(s) && s->tries < TRIES_MAX) {
            cut_tail(sequence);
        }
        begin_earlier(s);
        round_times(s);
        cut_tail(sequence);
    }
    player->own = own;
    player->seen = seen;
    cut = s->cut;
    free(s);
    return !cut;
}
