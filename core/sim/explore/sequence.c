/* Fault sequences: the actions of one run, each with its time. */
#include "internal.h"

#include <assert.h>
#include <string.h>

void sequence_add(
    struct sequence *sequence, int64_t at_ms, const struct scenario_action *action, bool repair)
{
    int i = sequence->n;

    if (sequence->n == SEQUENCE_ACTIONS_MAX) {
        return;
    }
    for (; i > 0 && sequence->step[i - 1].at_ms > at_ms; i--) {
        sequence->step[i] = sequence->step[i - 1];
    }
    sequence->step[i].at_ms = at_ms;
    sequence->step[i].repair = repair;
    sequence->step[i].action = *action;
    sequence->n++;
}

void sequence_remove(struct sequence *sequence, int index)
{
    assert(index >= 0 && index < sequence->n);
    sequence->n--;
    memmove(
        &sequence->step[index], &sequence->step[index + 1],
        (size_t)(sequence->n - index) * sizeof sequence->step[0]);
}

/* ---- Random sequences -------------------------------------------------------------------- */

static double random_fraction(uint64_t *state)
{
    return (double)(sim_random(state) >> 11) / 9007199254740992.0;
}

void sequence_generate(
    const struct fault_list *fault_list, uint64_t seed, struct sequence *sequence)
{
    uint64_t state = seed;
    int n = 1 + (int)(sim_random(&state) % 6), i, kind = (int)(sim_random(&state) % 8);

    memset(sequence, 0, sizeof *sequence);
    sequence->repaired_ms = -1;
    sequence->start = kind < SEQUENCE_STARTS && kind > 0 ? (enum sequence_start)kind : SEQUENCE_ONE;
    for (i = 0; i < n; i++) {
        struct scenario_action action, undo;
        int64_t at_ms = (int64_t)(random_fraction(&state) * 60000);
        int64_t lasts_ms = (int64_t)(random_fraction(&state) * random_fraction(&state) * 60000);

        action = fault_list->item[sim_random(&state) % (uint64_t)fault_list->n].action;
        fault_list_randomise(&action, random_fraction(&state));
        sequence_add(sequence, at_ms, &action, false);
        /* A random half of the faults is undone early, before the final repair of all faults. */
        if (sim_random(&state) % 2 == 0 && fault_list_get_undo(&action, &undo)) {
            sequence_add(sequence, at_ms + lasts_ms, &undo, true);
        }
    }
}
