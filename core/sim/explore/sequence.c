/* What happens in one run: actions, each with its moment. */
#include "internal.h"

#include <assert.h>
#include <string.h>

bool sequence_add(
    struct sequence *sequence, int64_t at_ms, const struct scenario_action *action, bool repair)
{
    int i = sequence->n;

    if (sequence->n == SEQUENCE_ACTIONS_MAX) {
        return false;
    }
    for (; i > 0 && sequence->step[i - 1].at_ms > at_ms; i--) {
        sequence->step[i] = sequence->step[i - 1];
    }
    sequence->step[i].at_ms = at_ms;
    sequence->step[i].repair = repair;
    sequence->step[i].action = *action;
    sequence->n++;
    return true;
}

void sequence_remove(struct sequence *sequence, int index)
{
    assert(index >= 0 && index < sequence->n);
    sequence->n--;
    memmove(
        &sequence->step[index], &sequence->step[index + 1],
        (size_t)(sequence->n - index) * sizeof sequence->step[0]);
}

/* ---- Random ones ------------------------------------------------------------------------- */

/* splitmix64 (Steele, Lea, Flood: Fast splittable pseudorandom number generators). */
static uint64_t sequence_draw(uint64_t *state)
{
    uint64_t z = *state += UINT64_C(0x9e3779b97f4a7c15);

    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

static double draw_unit(uint64_t *state)
{
    return (double)(sequence_draw(state) >> 11) / 9007199254740992.0;
}

void sequence_random(const struct menu *menu, uint64_t seed, struct sequence *sequence)
{
    uint64_t state = seed;
    int n = 1 + (int)(sequence_draw(&state) % 6), i, kind = (int)(sequence_draw(&state) % 8);

    memset(sequence, 0, sizeof *sequence);
    sequence->repaired_ms = -1;
    sequence->start = kind < SEQUENCE_STARTS && kind > 0 ? (enum sequence_start)kind : SEQUENCE_ONE;
    for (i = 0; i < n; i++) {
        struct scenario_action action, lift;
        int64_t at_ms = (int64_t)(draw_unit(&state) * 60000);
        int64_t lasts_ms = (int64_t)(draw_unit(&state) * draw_unit(&state) * 60000);

        action = menu->item[sequence_draw(&state) % (uint64_t)menu->n].action;
        fault_list_vary(&action, draw_unit(&state));
        sequence_add(sequence, at_ms, &action, false);
        /* Half of them end before the rest does. */
        if (sequence_draw(&state) % 2 == 0 && fault_list_lift(&action, &lift)) {
            sequence_add(sequence, at_ms + lasts_ms, &lift, true);
        }
    }
}
