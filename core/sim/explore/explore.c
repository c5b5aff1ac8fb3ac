#include "sim/explore/explore.h"

#include "internal.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NOBODY_SERVES_MS 120000 /* at most, apart from the time that a stop and a start take */
#define BATCH            32     /* units between two times that all learn what all have seen */

struct list {
    struct stem *stem;
    int64_t n, size;
};

struct search {
    const struct explore_setup *setup;
    struct explore_result *result;
    struct work work;
    struct menu *menu;
    struct seen *seen;
    struct limit *limit;
    struct list cost[EXPLORE_FAULTS_MAX + 1]; /* stems by how many faults they have */
    int64_t began_ms, level_ms;
    int64_t runs_before; /* of this pool */
};

const char *explore_failure_name(enum explore_failure_kind kind)
{
    static const char *const names[] = {
        [EXPLORE_SPLIT_BRAIN] = "split-brain", [EXPLORE_UNSAFE_START] = "unsafe-start",
        [EXPLORE_FROZEN] = "frozen",           [EXPLORE_NOT_SERVED] = "not-served",
        [EXPLORE_LIVELOCK] = "restless",       [EXPLORE_LOST_DATA] = "lost-data",
        [EXPLORE_BROKEN] = "broken",           [EXPLORE_FAILED_MOVE] = "failed-move",
        [EXPLORE_BLOCKED] = "blocked",
    };

    return names[kind];
}

/* ---- The bound ---------------------------------------------------------------------------- */

int64_t explore_bound_ms(const struct policy_table *table, const struct run_peers *peers)
{
    return NOBODY_SERVES_MS + policy_move_ms(table) + (peers != NULL ? 2 * peers->times.ttl_ms : 0);
}

/* ---- Stems ---------------------------------------------------------------------------------- */

static void list_add(struct list *list, const struct stem *stem)
{
    if (list->n == list->size) {
        list->size = list->size == 0 ? 64 : list->size * 2;
        list->stem = realloc(list->stem, sizeof list->stem[0] * (size_t)list->size);
    }
    list->stem[list->n++] = *stem;
}

static void list_free(struct list *list)
{
    int64_t i;

    for (i = 0; i < list->n; i++) {
        free(list->stem[i].place_ms);
    }
    free(list->stem);
    memset(list, 0, sizeof *list);
}

static int cost_of(const struct stem *stem)
{
    return stem->n + (stem->start != SEQUENCE_ONE);
}

/* What a unit found on its way is where the next level begins. */
static void take_leaves(struct search *search, const struct stem *from, struct unit_result *result)
{
    int i;

    for (i = 0; i < result->n_leaves; i++) {
        struct leaf *leaf = &result->leaf[i];
        struct stem stem = *from;
        int cost;

        if (leaf->item >= 0) {
            stem.step[stem.n].at_ms = leaf->at_ms;
            stem.step[stem.n].repaired_ms = leaf->repaired_ms;
            stem.step[stem.n++].item = leaf->item;
        }
        stem.n_places = leaf->n_places;
        stem.place_ms = leaf->place_ms;
        cost = cost_of(&stem);
        if (cost >= search->setup->faults) {
            continue;
        }
        list_add(&search->cost[cost], &stem);
        leaf->place_ms = NULL; /* now the stem's */
    }
}

/* ---- Progress -------------------------------------------------------------------------------- */

static bool tick(void *arg, int64_t runs, int64_t units)
{
    struct search *search = arg;
    const struct explore_setup *setup = search->setup;
    struct explore_progress *done = &search->result->done;
    int64_t now = worker_pool_now_ms();
    double level_s = (double)(now - search->level_ms) / 1000;
    double all_s = (double)(now - search->began_ms) / 1000;

    done->runs = search->runs_before + runs;
    done->tasks_done = units;
    done->runs_a_second = all_s > 0 ? (double)done->runs / all_s : 0;
    done->left_s = units > 0 ? level_s * (double)(done->tasks - units) / (double)units : 0;
    if (setup->progress != NULL) {
        setup->progress(setup->progress_arg, done);
    }
    return !time_limit_interrupted(search->limit, setup);
}

/* ---- A level --------------------------------------------------------------------------------- */

/* The results of a batch, in the order of the units. False where the search is over. Where the
 * time ended in one unit, a later one may have found something before. */
static bool take_results(
    struct search *search, int64_t first, int64_t n, struct unit_result *results,
    struct unit_result *found)
{
    struct explore_result *all = search->result;
    bool more = true;
    int64_t i;
    int k;

    for (i = 0; i < n; i++) {
        struct unit_result *result = &results[i];

        all->waits += result->waits;
        all->points += result->points;
        all->done.pruned += result->pruned;
        for (k = 0; k < result->n_keys; k++) {
            visited_add(search->seen, result->key[k].key, result->key[k].takes_ms);
        }
        if (search->work.stem != NULL) {
            take_leaves(search, &search->work.stem[first + i], result);
        }
        if (result->failed || result->broken) {
            *found = *result;
            found->key = NULL;
            found->leaf = NULL;
            found->n_leaves = found->n_keys = 0;
            return false;
        }
        more = more && !result->stopped;
    }
    all->complete = all->complete && more;
    all->done.states = visited_count(search->seen);
    return more;
}

/* All units of search->work. `found` is set where one failed. */
static enum baton_err run_level(
    struct search *search, struct unit_result *found, struct baton_error *error)
{
    struct work *work = &search->work;
    struct unit_result *results = calloc(BATCH, sizeof *results);
    struct worker_pool *worker_pool = NULL;
    enum baton_err err;
    int64_t first = 0, i;
    bool more = true;

    search->level_ms = worker_pool_now_ms();
    search->runs_before = search->result->done.runs;
    search->result->done.tasks = work->n_units;
    search->result->done.tasks_done = 0;
    err = worker_pool_new(work, &worker_pool, error);
    while (err == BATON_OK && more && first < work->n_units) {
        int64_t n = work->n_units - first < BATCH ? work->n_units - first : BATCH;

        err = worker_pool_do(worker_pool, first, first + n, results, tick, search, error);
        if (err == BATON_OK || err == BATON_REFUSED) {
            more = take_results(search, first, n, results, found);
        }
        for (i = 0; i < n; i++) {
            work_unit_result_fini(&results[i]);
        }
        first += n;
    }
    if (err == BATON_REFUSED) {
        search->result->interrupted = true;
        search->result->complete = false;
        err = BATON_OK;
    }
    if (err == BATON_OK && first < work->n_units) {
        search->result->complete = false;
    }
    tick(search, worker_pool == NULL ? 0 : search->result->done.runs - search->runs_before, first);
    worker_pool_free(worker_pool);
    free(results);
    return err;
}

static bool is_over(const struct search *search, const struct unit_result *found)
{
    return found->failed || found->broken || search->result->interrupted ||
           !search->result->complete;
}

static enum baton_err run_levels(
    struct search *search, struct unit_result *found, struct baton_error *error)
{
    const struct explore_setup *setup = search->setup;
    struct stem bare[SEQUENCE_STARTS] = {
        {.start = SEQUENCE_ONE}, {.start = SEQUENCE_NONE}, {.start = SEQUENCE_TWO}};
    enum baton_err err;
    int level;

    search->work.stem = bare;
    search->work.n_units = setup->faults == 0             ? 1 /* the others are faults */
                           : setup->run.site->n_nodes > 1 ? SEQUENCE_STARTS
                                                          : SEQUENCE_STARTS - 1;
    search->work.bare = search->work.places = true;
    err = run_level(search, found, error);
    search->work.bare = false;
    for (level = 1; level <= setup->faults && err == BATON_OK && !is_over(search, found); level++) {
        struct list *stems = &search->cost[level - 1];

        search->result->done.level = level;
        search->work.stem = stems->stem;
        search->work.n_units = stems->n;
        search->work.places = level < setup->faults;
        err = run_level(search, found, error);
        list_free(stems);
    }
    search->work.stem = NULL;
    return err;
}

static enum baton_err run_seeds(
    struct search *search, struct unit_result *found, struct baton_error *error)
{
    search->result->done.level = 0;
    search->result->done.random = true;
    search->work.stem = NULL;
    search->work.n_units = (search->setup->seeds + UNIT_SEEDS - 1) / UNIT_SEEDS;
    return run_level(search, found, error);
}

/* ---- All of it ------------------------------------------------------------------------------- */

static void explore_prepare(struct search *search, const struct explore_setup *setup)
{
    search->setup = setup;
    search->began_ms = worker_pool_now_ms();
    search->seen = visited_new();
    search->limit = time_limit_new(setup);
    search->work.setup = setup;
    search->work.seen = search->seen;
    search->work.limit = search->limit;
    search->work.jobs = setup->jobs;
    if (setup->jobs <= 0) {
        long cores = sysconf(_SC_NPROCESSORS_ONLN);

        search->work.jobs = cores > 0 ? (int)cores : 1;
    }
}

static enum baton_err report(
    struct search *search, struct unit_result *found, struct baton_error *error)
{
    if (found->broken) {
        return baton_fail(error, BATON_BUG, "a run could not be played: %s", found->verdict.text);
    }
    search->result->failed = found->failed;
    return found->failed ? child_report(&search->work, found, &search->result->failure, error)
                         : BATON_OK;
}

/* How it ended, whatever was under way then. */
static void sum_up(const struct search *search)
{
    struct explore_result *result = search->result;

    result->took_ms = worker_pool_now_ms() - search->began_ms;
    result->interrupted = time_limit_interrupted(search->limit, search->setup);
    result->complete = result->complete && !result->interrupted;
    snprintf(
        result->endless, sizeof result->endless, "%s",
        result->failed ? "" : time_limit_blamed(search->limit));
}

enum baton_err explore(
    const struct explore_setup *setup, struct explore_result *result, struct baton_error *error)
{
    struct search search = {0};
    struct unit_result *found = calloc(1, sizeof *found);
    enum baton_err err;
    int i;

    memset(result, 0, sizeof *result);
    result->complete = true;
    search.result = result;
    explore_prepare(&search, setup);
    err = child_scout(setup, search.limit, &search.menu, &search.work.bound_ms, error);
    if (err != BATON_OK) {
        goto out;
    }
    result->omits_unkillable = !explore_tries_unkillable(setup);
    result->bound_ms = search.work.bound_ms;
    search.work.menu = search.menu;
    err = run_levels(&search, found, error);
    if (err == BATON_OK && !is_over(&search, found) && setup->seeds > 0) {
        err = run_seeds(&search, found, error);
    }
    if (err == BATON_OK) {
        err = report(&search, found, error);
    }
out:
    sum_up(&search);
    for (i = 0; i <= EXPLORE_FAULTS_MAX; i++) {
        list_free(&search.cost[i]);
    }
    child_forget(search.menu);
    visited_free(search.seen);
    time_limit_free(search.limit);
    free(found);
    return err;
}

void explore_result_fini(struct explore_result *result)
{
    free(result->failure.scenario);
    memset(result, 0, sizeof *result);
}
