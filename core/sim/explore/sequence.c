/* What happens in one run: actions, each with its moment. */
#include "internal.h"

#include <assert.h>
#include <string.h>

bool sequence_add(
    struct story *story, int64_t at_ms, const struct scenario_action *action, bool repair)
{
    int i = story->n;

    if (story->n == STORY_ACTIONS_MAX) {
        return false;
    }
    for (; i > 0 && story->step[i - 1].at_ms > at_ms; i--) {
        story->step[i] = story->step[i - 1];
    }
    story->step[i].at_ms = at_ms;
    story->step[i].repair = repair;
    story->step[i].action = *action;
    story->n++;
    return true;
}

void sequence_remove(struct story *story, int index)
{
    assert(index >= 0 && index < story->n);
    story->n--;
    memmove(
        &story->step[index], &story->step[index + 1],
        (size_t)(story->n - index) * sizeof story->step[0]);
}

/* ---- Random ones ------------------------------------------------------------------------- */

/* splitmix64 (Steele, Lea, Flood: Fast splittable pseudorandom number generators). */
static uint64_t story_draw(uint64_t *state)
{
    uint64_t z = *state += UINT64_C(0x9e3779b97f4a7c15);

    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

static double draw_unit(uint64_t *state)
{
    return (double)(story_draw(state) >> 11) / 9007199254740992.0;
}

void sequence_random(const struct menu *menu, uint64_t seed, struct story *story)
{
    uint64_t state = seed;
    int n = 1 + (int)(story_draw(&state) % 6), i, kind = (int)(story_draw(&state) % 8);

    memset(story, 0, sizeof *story);
    story->repaired_ms = -1;
    story->start = kind < STORY_STARTS && kind > 0 ? (enum story_start)kind : STORY_ONE;
    for (i = 0; i < n; i++) {
        struct scenario_action action, lift;
        int64_t at_ms = (int64_t)(draw_unit(&state) * 60000);
        int64_t lasts_ms = (int64_t)(draw_unit(&state) * draw_unit(&state) * 60000);

        action = menu->item[story_draw(&state) % (uint64_t)menu->n].action;
        fault_list_vary(&action, draw_unit(&state));
        sequence_add(story, at_ms, &action, false);
        /* Half of them end before the rest does. */
        if (story_draw(&state) % 2 == 0 && fault_list_lift(&action, &lift)) {
            sequence_add(story, at_ms + lasts_ms, &lift, true);
        }
    }
}
