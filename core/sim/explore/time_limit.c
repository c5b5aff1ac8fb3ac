/* Ends a search at its deadline or on an interrupt. All processes check the limit before each run
 * and each event, so they stop promptly. */
#include "internal.h"

#include <time.h>

#define RUN_MORE_MS 250 /* CPU time that a simulation may use after the search's deadline */

enum {
    REASON_UNSET = 0,
    REASON_WRITING,
    REASON_SET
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

bool time_limit_poll_interrupt(struct limit *limit, const struct explore_setup *setup)
{
    if (setup->stop != NULL && *setup->stop) {
        atomic_store(&limit->interrupted, true);
    }
    return atomic_load(&limit->interrupted);
}

bool time_limit_is_reached(const struct limit *limit)
{
    return limit != NULL && (atomic_load_explicit(&limit->interrupted, memory_order_relaxed) ||
                             (limit->at_ms > 0 && worker_pool_now_ms() >= limit->at_ms));
}

int64_t time_limit_cpu_ms(void)
{
    struct timespec used;

    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return (int64_t)used.tv_sec * 1000 + used.tv_nsec / 1000000;
}

bool time_limit_must_abort(const struct limit *limit, int64_t began_ms)
{
    return time_limit_is_reached(limit) &&
           (atomic_load_explicit(&limit->interrupted, memory_order_relaxed) ||
            time_limit_cpu_ms() - began_ms >= RUN_MORE_MS);
}

void time_limit_set_reason(struct limit *limit, const char *text)
{
    int unset = REASON_UNSET;

    if (atomic_compare_exchange_strong(&limit->reason_state, &unset, REASON_WRITING)) {
        snprintf(limit->text, sizeof limit->text, "%s", text);
        atomic_store(&limit->reason_state, REASON_SET);
    }
}

const char *time_limit_get_reason(const struct limit *limit)
{
    return atomic_load(&limit->reason_state) == REASON_SET ? limit->text : "";
}
