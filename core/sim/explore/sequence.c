/* Fault sequences: the actions of one run, each with its time. */
#include "internal.h"

#include <assert.h>
#include <string.h>

int sequence_add(
    struct sequence *sequence, int64_t at_ms, const struct scenario_action *action, bool repair)
{
    int i = sequence->n;

    if (sequence->n == SEQUENCE_ACTIONS_MAX) {
        return -1;
    }
    for (; i > 0 && sequence->step[i - 1].at_ms > at_ms; i--) {
        sequence->step[i] = sequence->step[i - 1];
    }
    sequence->step[i].at_ms = at_ms;
    sequence->step[i].repair = repair;
    sequence->step[i].action = *action;
    sequence->n++;
    return i;
}

void sequence_remove(struct sequence *sequence, int index)
{
    assert(index >= 0 && index < sequence->n);
    sequence->n--;
    memmove(
        &sequence->step[index], &sequence->step[index + 1],
        (size_t)(sequence->n - index) * sizeof sequence->step[0]);
}
