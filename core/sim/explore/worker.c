/* Processes: each has a region of memory of its own for its runs. They are told through a
 * pipe that there is work, take the next unit from a number that they share, and write what
 * came of it into another pipe. */
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define JOBS_MAX 256

struct pool_mode { /* between the parent and all workers */
    atomic_llong next, last, runs;
    struct unit_trial trial[JOBS_MAX];
};

struct hand { /* a worker, as the parent knows it */
    pid_t pid;
    int orders, answers;
    char *bytes; /* of an answer that is not all there yet */
    size_t n_bytes, size;
    bool busy;
};

struct worker_pool {
    const struct work *work;
    struct pool_mode *shared;
    int n;
    struct hand hand[];
};

struct parcel {   /* heads an answer */
    int64_t unit; /* -1: there is no more for this worker */
    size_t len;   /* of what follows */
};

int64_t worker_pool_now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- In the worker ---------------------------------------------------------------------- */

static void worker_put(int fd, const void *bytes, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, bytes, len);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            _exit(1); /* the parent is gone */
        }
        bytes = (const char *)bytes + n;
        len -= (size_t)n;
    }
}

static void send_result(int fd, int64_t unit, struct unit_result *result)
{
    struct parcel parcel = {unit, sizeof *result};
    int i;

    parcel.len += (size_t)result->n_keys * sizeof result->key[0];
    for (i = 0; i < result->n_leaves; i++) {
        parcel.len += sizeof result->leaf[0];
        parcel.len += (size_t)result->leaf[i].n_places * sizeof result->leaf[i].place_ms[0];
    }
    worker_put(fd, &parcel, sizeof parcel);
    worker_put(fd, result, sizeof *result);
    worker_put(fd, result->key, (size_t)result->n_keys * sizeof result->key[0]);
    worker_put(fd, result->leaf, (size_t)result->n_leaves * sizeof result->leaf[0]);
    for (i = 0; i < result->n_leaves; i++) {
        worker_put(
            fd, result->leaf[i].place_ms,
            (size_t)result->leaf[i].n_places * sizeof result->leaf[i].place_ms[0]);
    }
}

static void work_on(struct worker_pool *worker_pool, int number, int orders, int answers)
{
    struct unit_place *place = calloc(1, sizeof *place);
    const struct work *work = worker_pool->work;
    struct baton_error error;
    struct parcel end = {-1, 0};
    char order;

    if (player_init(&place->player, work->setup, work->bound_ms, &error) != BATON_OK) {
        _exit(1);
    }
    place->player.limit = work->limit;
    place->work = work;
    place->sequence = calloc(1, sizeof *place->sequence);
    place->runs = &worker_pool->shared->runs;
    place->trial = &worker_pool->shared->trial[number];
    if (work->stem != NULL && !work->setup->unpruned) {
        place->player.seen = work->seen;
        place->player.own = visited_new();
    }
    while (read(orders, &order, 1) == 1) {
        for (;;) {
            int64_t unit = atomic_fetch_add(&worker_pool->shared->next, 1);
            struct unit_result result = {0};

            if (unit >= atomic_load(&worker_pool->shared->last)) {
                break;
            }
            work_unit_run(place, unit, &result);
            send_result(answers, unit, &result);
            work_unit_result_fini(&result);
        }
        worker_put(answers, &end, sizeof end);
    }
    _exit(0);
}

/* ---- In the parent ------------------------------------------------------------------------ */

static bool start_hand(struct worker_pool *worker_pool, struct hand *hand)
{
    int orders[2], answers[2];
    pid_t parent = getpid();

    if (pipe2(orders, O_CLOEXEC) != 0) {
        return false;
    }
    if (pipe2(answers, O_CLOEXEC) != 0) {
        close(orders[0]);
        close(orders[1]);
        return false;
    }
    hand->pid = fork();
    if (hand->pid == 0) {
        child_begin(parent);
        close(orders[1]);
        close(answers[0]);
        work_on(worker_pool, (int)(hand - worker_pool->hand), orders[0], answers[1]);
    }
    close(orders[0]);
    close(answers[1]);
    if (hand->pid < 0) {
        close(orders[1]);
        close(answers[0]);
        return false;
    }
    hand->orders = orders[1];
    hand->answers = answers[0];
    return true;
}

enum baton_err worker_pool_new(
    const struct work *work, struct worker_pool **out, struct baton_error *error)
{
    int jobs = work->jobs;
    struct worker_pool *worker_pool;
    int i;

    jobs = jobs > JOBS_MAX ? JOBS_MAX : jobs;
    jobs = jobs > work->n_units ? (int)work->n_units : jobs;
    worker_pool = calloc(1, sizeof *worker_pool + (size_t)jobs * sizeof worker_pool->hand[0]);
    worker_pool->work = work;
    worker_pool->shared = pages_new(sizeof *worker_pool->shared, true);
    for (i = 0; i < jobs; i++) {
        if (!start_hand(worker_pool, &worker_pool->hand[worker_pool->n])) {
            break;
        }
        worker_pool->n++;
    }
    if (worker_pool->n == 0 && jobs > 0) {
        worker_pool_free(worker_pool);
        return baton_fail(error, BATON_IO, "no worker can be started: %s", strerror(errno));
    }
    *out = worker_pool;
    return BATON_OK;
}

void worker_pool_free(struct worker_pool *worker_pool)
{
    int i;

    if (worker_pool == NULL) {
        return;
    }
    for (i = 0; i < worker_pool->n; i++) {
        if (worker_pool->hand[i].pid > 0) {
            kill(worker_pool->hand[i].pid, SIGKILL);
            waitpid(worker_pool->hand[i].pid, NULL, 0);
        }
        close(worker_pool->hand[i].orders);
        close(worker_pool->hand[i].answers);
        free(worker_pool->hand[i].bytes);
    }
    pages_free(worker_pool->shared, sizeof *worker_pool->shared);
    free(worker_pool);
}

static void take_bytes(void *to, const char **from, size_t len)
{
    if (len > 0) {
        memcpy(to, *from, len);
    }
    *from += len;
}

/* An answer that is complete becomes a result. */
static void unpack(const char *bytes, struct unit_result *result)
{
    size_t len;
    int i;

    take_bytes(result, &bytes, sizeof *result);
    result->key = NULL;
    result->leaf = NULL;
    len = (size_t)result->n_keys * sizeof result->key[0];
    result->key = malloc(len + 1);
    take_bytes(result->key, &bytes, len);
    len = (size_t)result->n_leaves * sizeof result->leaf[0];
    result->leaf = calloc(1, len + 1);
    take_bytes(result->leaf, &bytes, len);
    for (i = 0; i < result->n_leaves; i++) {
        struct leaf *leaf = &result->leaf[i];

        len = (size_t)leaf->n_places * sizeof leaf->place_ms[0];
        leaf->place_ms = malloc(len + 1);
        take_bytes(leaf->place_ms, &bytes, len);
    }
}

/* Read what is there. False where the worker has ended. */
static bool hear(struct hand *hand)
{
    ssize_t n;

    if (hand->size - hand->n_bytes < 65536) {
        hand->size = hand->size * 2 + 131072;
        hand->bytes = realloc(hand->bytes, hand->size);
    }
    n = read(hand->answers, hand->bytes + hand->n_bytes, hand->size - hand->n_bytes);
    if (n < 0) {
        return errno == EINTR;
    }
    hand->n_bytes += (size_t)n;
    return n > 0;
}

/* Take all answers that are complete. Returns how many units. */
static int take_answers(struct hand *hand, int64_t first, struct unit_result *results)
{
    struct parcel parcel;
    size_t at = 0;
    int units = 0;

    while (hand->n_bytes - at >= sizeof parcel) {
        memcpy(&parcel, hand->bytes + at, sizeof parcel);
        if (hand->n_bytes - at - sizeof parcel < parcel.len) {
            break;
        }
        if (parcel.unit < 0) {
            hand->busy = false;
        } else {
            unpack(hand->bytes + at + sizeof parcel, &results[parcel.unit - first]);
            units++;
        }
        at += sizeof parcel + parcel.len;
    }
    memmove(hand->bytes, hand->bytes + at, hand->n_bytes - at);
    hand->n_bytes -= at;
    return units;
}

/* "crash at 12.3 s", or the seed that does it again. */
static void say_trial(
    const struct worker_pool *worker_pool, const struct hand *hand, char *text, size_t size)
{
    struct unit_trial *trial = &worker_pool->shared->trial[hand - worker_pool->hand];
    const struct scenario_action *action =
        &worker_pool->work->menu->item[atomic_load(&trial->item)].action;
    double at_s = (double)atomic_load(&trial->at_ms) / 1000;

    if (worker_pool->work->stem == NULL) {
        snprintf(text, size, "--seeds 1 --seed %lld", (long long)atomic_load(&trial->seed));
    } else if (action->kind == SCENARIO_FAULT) {
        snprintf(text, size, "%s at %.3f s", sim_fault_row(action->fault.kind)->name, at_s);
    } else {
        snprintf(
            text, size, "%s at %.3f s",
            action->kind == SCENARIO_COMMAND  ? group_command_name(action->command)
            : action->kind == SCENARIO_RELOAD ? "reload"
            : action->second                  ? "second_group"
                                              : "kill_daemon",
            at_s);
    }
}

static enum baton_err died(
    const struct worker_pool *worker_pool, struct hand *hand, struct baton_error *error)
{
    char trial[GROUP_TEXT_MAX];
    int status = 0;

    kill(hand->pid, SIGKILL);
    waitpid(hand->pid, &status, 0);
    hand->pid = 0; /* it may be another one's from now on */
    if (WIFSIGNALED(status) && WTERMSIG(status) != SIGKILL) {
        say_trial(worker_pool, hand, trial, sizeof trial);
        return baton_fail(
            error, BATON_BUG, "a worker was ended by a signal: %s; it tried %s",
            strsignal(WTERMSIG(status)), trial);
    }
    return baton_fail(
        error, BATON_IO, "a worker ended: it had no memory, or could not load the policy");
}

static int busy_hands(const struct worker_pool *worker_pool, struct pollfd *fds)
{
    int n = 0, i;

    for (i = 0; i < worker_pool->n; i++) {
        fds[i] = (struct pollfd){
            .fd = worker_pool->hand[i].busy ? worker_pool->hand[i].answers : -1, .events = POLLIN};
        n += worker_pool->hand[i].busy;
    }
    return n;
}

enum baton_err worker_pool_do(
    struct worker_pool *worker_pool, int64_t first, int64_t last, struct unit_result *results,
    worker_pool_tick_fn *tick, void *arg, struct baton_error *error)
{
    struct pollfd fds[JOBS_MAX];
    int64_t units = first;
    int i;

    atomic_store(&worker_pool->shared->next, first);
    atomic_store(&worker_pool->shared->last, last);
    for (i = 0; i < worker_pool->n; i++) {
        worker_pool->hand[i].busy = write(worker_pool->hand[i].orders, "g", 1) == 1;
    }
    while (busy_hands(worker_pool, fds) > 0) {
        int n = poll(fds, (nfds_t)worker_pool->n, TICK_MS);

        for (i = 0; i < worker_pool->n && n > 0; i++) {
            if (fds[i].revents == 0) {
                continue;
            }
            if (!hear(&worker_pool->hand[i])) {
                return died(worker_pool, &worker_pool->hand[i], error);
            }
            units += take_answers(&worker_pool->hand[i], first, results);
        }
        if (!tick(arg, atomic_load(&worker_pool->shared->runs), units)) {
            return BATON_REFUSED;
        }
    }
    /* A worker may have made runs after the last look at their number, and have ended. */
    return tick(arg, atomic_load(&worker_pool->shared->runs), units) ? BATON_OK : BATON_REFUSED;
}
