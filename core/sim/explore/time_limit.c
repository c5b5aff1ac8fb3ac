/* When a search ends: after its time, or when it is told to. All its processes ask for it before
 * each run and at each event, so nothing goes on for long after it. */
#include "internal.h"

#include <time.h>

#define RUN_MORE_MS                                                                                \
    250 /* of the processor, for a run that is under way: nearly all need far less */

enum {
    UNSAID = 0,
    BEING_SAID,
    SAID
};

struct limit *time_limit_new(const struct explore_setup *setup)
{
    struct limit *limit = pages_new(sizeof *limit, true);

    if (setup->time_ms > 0) {
        limit->at_ms = worker_pool_now_ms() + setup->time_ms;
    }
    return limit;
}

void time_limit_free(struct limit *limit)
{
    pages_free(limit, sizeof *limit);
}

bool time_limit_interrupted(struct limit *limit, const struct explore_setup *setup)
{
    if (setup->stop != NULL && *setup->stop) {
        atomic_store(&limit->interrupted, true);
    }
    return atomic_load(&limit->interrupted);
}

bool time_limit_is_over(const struct limit *limit)
{
    return limit != NULL && (atomic_load_explicit(&limit->interrupted, memory_order_relaxed) ||
                             (limit->at_ms > 0 && worker_pool_now_ms() >= limit->at_ms));
}

int64_t time_limit_used_ms(void)
{
    struct timespec used;

    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return (int64_t)used.tv_sec * 1000 + used.tv_nsec / 1000000;
}

bool time_limit_cuts(const struct limit *limit, int64_t began_ms)
{
    return time_limit_is_over(limit) &&
           (atomic_load_explicit(&limit->interrupted, memory_order_relaxed) ||
            time_limit_used_ms() - began_ms >= RUN_MORE_MS);
}

void time_limit_extend(struct limit *limit, int64_t by_ms)
{
    limit->at_ms += limit->at_ms > 0 ? by_ms : 0;
}

void time_limit_blame(struct limit *limit, const char *text)
{
    int unsaid = UNSAID;

    if (atomic_compare_exchange_strong(&limit->blame, &unsaid, BEING_SAID)) {
        snprintf(limit->text, sizeof limit->text, "%s", text);
        atomic_store(&limit->blame, SAID);
    }
}

const char *time_limit_blamed(const struct limit *limit)
{
    return atomic_load(&limit->blame) == SAID ? limit->text : "";
}
