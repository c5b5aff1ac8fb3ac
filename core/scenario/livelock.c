/* Does the policy come to rest? One that goes on acting although the scenario lets nothing happen
 * would do so for ever. */
#include "internal.h"

#include <stdio.h>

/* Counted anew after each action of the scenario, and after so long. A remedy that does not help is
 * tried once a minute: no policy that means well comes near. */
#define LIVELOCK_MS       600000
#define LIVELOCK_REMEDIES 100

void livelock_reset(struct run *run)
{
    run->livelock.from_ms = run->sim->now_ms;
    run->livelock.remedies = 0;
}

void livelock_remedy(struct run *run, const struct group *group, const struct group_plan *plan)
{
    struct livelock *livelock = &run->livelock;
    char time[SCENARIO_TIME_MAX];

    if (run->sim->now_ms - livelock->from_ms >= LIVELOCK_MS) {
        livelock_reset(run);
    }
    if (++livelock->remedies >= LIVELOCK_REMEDIES && livelock->at_ms < 0) { /* told once */
        livelock->at_ms = run->sim->now_ms;
        snprintf(
            livelock->text, sizeof livelock->text,
            "it tried %d remedies in %s without a new fault, the last time to %.64s on %.64s "
            "because %.300s",
            livelock->remedies, scenario_time(run->sim->now_ms - livelock->from_ms, time),
            group->rules.remedy[plan->steps[0].action].action.name,
            run_node_name(run, plan->target), plan->why);
    }
}
