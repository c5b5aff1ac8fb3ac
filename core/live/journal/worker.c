/* The journal's worker thread, which runs all jobs, writes probe results and deletes old ones. */
#include "internal.h"
#include "live/journal/directory.h"
#include "live/journal/replay_index.h"
#include "live/journal/seal.h"

#include <assert.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <utlist.h>

#define RETRY_MS    5000    /* delay before a failed write of probe results is retried */
#define PRUNE_MS    60000   /* interval between deletions of old probe results */
#define PRUNE_SLICE 200     /* rows deleted at a time, so that new writes wait only briefly */
#define WARN_MS     600000  /* interval between warnings about unwritten probe results */
#define INDEX_MS    3600000 /* shortest interval between updates of the replay's index */
#define INDEX_STEPS 10000   /* SQLite VM steps between two looks for more urgent work */
#define STACK_SIZE  (256 * 1024)

int64_t worker_now_ms(void)
{
    return util_read_clock_us(CLOCK_MONOTONIC) / 1000;
}

static void set_warning(struct journal *j, const char *text)
{
    pthread_mutex_lock(&j->mutex);
    snprintf(j->warning, sizeof j->warning, "%s", text);
    pthread_mutex_unlock(&j->mutex);
}

/* Locks the state directory again if the lock file was deleted, to keep other controllers out. */
static enum baton_err restore_lock(struct journal *j, struct baton_error *error)
{
    char file[PATH_MAX];
    struct stat st;
    int lock;
    enum baton_err err;

    if (fstat(j->lock, &st) != 0 || st.st_nlink > 0) {
        return BATON_OK;
    }
    snprintf(file, sizeof file, "%s", j->store->file);
    err = directory_lock(dirname(file), &lock, error);
    if (err == BATON_OK) {
        directory_unlock(j->lock);
        j->lock = lock;
    }
    return err;
}

enum baton_err worker_restore_files(struct journal *j, struct baton_error *error)
{
    struct baton_error notice;
    bool restored = false;
    enum baton_err err = restore_lock(j, error);

    if (err == BATON_OK) {
        err = store_restore(j->store, &restored, error);
    }
    if (restored) {
        j->needs_seal = true;
        baton_set_error(
            &notice, BATON_IO,
            "journal %s was deleted or replaced while batond was running: batond wrote a new one "
            "with all its records; any file that replaced it is kept beside it (.found)",
            j->store->file);
        set_warning(j, notice.text);
    }
    return err;
}

static void write_batch(struct journal *j)
{
    struct baton_error error = {0};
    enum baton_err err = worker_restore_files(j, &error);

    if (err == BATON_OK) {
        err = store_write_probes(j->store, j->writing.row, j->writing.count, &error);
    }
    if (err != BATON_OK) {
        j->retry_ms = worker_now_ms() + RETRY_MS;
        j->errors++;
        if (j->reported_ms == 0 || worker_now_ms() - j->reported_ms >= WARN_MS) {
            j->reported_ms = worker_now_ms();
            set_warning(j, error.text);
        }
        return;
    }
    j->newest_ran_ms = j->writing.row[j->writing.count - 1].ran_ms;
    j->writing.count = 0;
    j->retry_ms = 0;
    j->pruning = j->pruning || worker_now_ms() - j->pruned_ms >= PRUNE_MS;
}

void worker_flush_probes(struct journal *j)
{
    if (j->writing.count > 0) {
        write_batch(j);
    }
    if (j->writing.count > 0) {
        return; /* older probe results must be written first */
    }
    pthread_mutex_lock(&j->mutex);
    if (j->waiting.count > 0) {
        struct batch empty = j->writing;

        j->writing = j->waiting;
        j->waiting = empty;
    }
    pthread_mutex_unlock(&j->mutex);
    if (j->writing.count > 0) {
        write_batch(j);
    }
}

void worker_renew_seal(struct journal *j)
{
    if (j->needs_seal && seal_renew(j->store)) {
        j->needs_seal = false;
        j->needs_checkpoint = true;
    }
}

/* Deletes a limited number of old probe results, so that new writes are delayed only briefly. */
static void prune_probes(struct journal *j)
{
    int removed = 0;

    if (store_prune_probes(j->store, j->newest_ran_ms - j->keep_ms, PRUNE_SLICE, &removed, NULL) !=
            BATON_OK ||
        removed < PRUNE_SLICE) {
        j->pruning = false;
        j->pruned_ms = worker_now_ms();
    }
}

/* Runs a job and completes it, or passes a history query on to the reader thread. */
static void run_job(struct journal *j, struct job *job)
{
    switch (job->kind) {
    case JOB_RECORD:
        job->err = worker_restore_files(j, &job->error);
        if (job->err == BATON_OK) {
            job->err = store_write_records(j->store, job->record, job->count, &job->error);
        }
        j->errors += job->err != BATON_OK;
        j->needs_checkpoint = j->needs_seal = true;
        if (worker_now_ms() - j->indexed_ms >= INDEX_MS) {
            j->indexed_ms = 0;
        }
        break;
    case JOB_SPANS:
        job->err = worker_restore_files(j, &job->error);
        if (job->err == BATON_OK) {
            job->err = store_write_spans(j->store, job->span, job->n_spans, &job->error);
        }
        break;
    case JOB_HISTORY:
        if (store_query_has_probes(&job->query)) {
            worker_flush_probes(j);
        }
        reader_submit(j, job); /* the query sees all earlier writes */
        return;
    case JOB_RECALL:
        job->err = store_load_state(j->store, job->site, job->memory, &job->error);
        break;
    }
    worker_complete_job(j, job);
}

void worker_complete_job(struct journal *j, struct job *job)
{
    uint64_t one = 1;
    ssize_t written;

    pthread_mutex_lock(&j->mutex);
    if (job->kind == JOB_RECALL) {
        job->recalled = true;
        pthread_cond_broadcast(&j->recalled);
    } else {
        DL_APPEND(j->done, job);
        j->n_answers += job->rows != NULL;
    }
    pthread_mutex_unlock(&j->mutex);
    do {
        written = write(j->wake_fd, &one, sizeof one);
    } while (written < 0 && errno == EINTR);
    assert(written == sizeof one || errno == EAGAIN); /* EAGAIN: a wakeup is pending */
}

/* Returns when the queued probe results must be written; INT64_MAX if none. Needs the mutex. */
static int64_t flush_deadline_ms(const struct journal *j)
{
    if (j->writing.count > 0) {
        return j->retry_ms;
    }
    if (j->waiting.count == 0) {
        return INT64_MAX;
    }
    return j->waiting.count >= WORKER_BATCH ? 0 : j->due_ms;
}

/* Waits until a job is queued or probe results must be written. The caller holds the mutex. */
static void wait_for_work(struct journal *j)
{
    int64_t due_ms = flush_deadline_ms(j);
    struct timespec until = {due_ms / 1000, due_ms % 1000 * 1000000};

    if (due_ms == INT64_MAX) {
        pthread_cond_wait(&j->job_queued, &j->mutex);
    } else {
        pthread_cond_timedwait(&j->job_queued, &j->mutex, &until);
    }
}

static int has_urgent_work(void *arg)
{
    struct journal *j = arg;
    bool has_work;

    pthread_mutex_lock(&j->mutex);
    has_work = j->jobs != NULL || j->stop || flush_deadline_ms(j) <= worker_now_ms();
    pthread_mutex_unlock(&j->mutex);
    return has_work;
}

/* Any other work interrupts the update, which continues afterwards. If the update fails, queries
 * only take longer. */
static void update_index(struct journal *j)
{
    struct baton_error error;
    enum baton_err err;

    sqlite3_progress_handler(j->store->db, INDEX_STEPS, has_urgent_work, j);
    err = replay_index_update(j->store, &error);
    sqlite3_progress_handler(j->store->db, 0, NULL, NULL);
    if (err == BATON_OK || !has_urgent_work(j)) {
        j->indexed_ms = worker_now_ms();
    }
}

static bool has_grant(const struct job *job)
{
    for (int i = 0; job != NULL && job->kind == JOB_RECORD && i < job->count; i++) {
        if (strcmp(job->record[i].kind, group_record_kind_name(GROUP_REC_GRANT)) == 0) {
            return true;
        }
    }
    return false;
}

bool worker_step(struct journal *j)
{
    struct job *job = j->jobs;
    bool grants = has_grant(job);
    bool due = flush_deadline_ms(j) <= worker_now_ms();
    bool needs_index = j->indexed_ms == 0 && !j->stop;

    if (job != NULL) {
        DL_DELETE(j->jobs, job);
        j->n_jobs--;
    } else if (!due && !j->pruning && !j->needs_checkpoint && !needs_index) {
        return false;
    }
    pthread_mutex_unlock(&j->mutex);
    if (job != NULL) {
        run_job(j, job);
    }
    if (due) {
        worker_flush_probes(j);
    } else if (job == NULL && j->needs_checkpoint) {
        j->needs_checkpoint = false;
        store_checkpoint(j->store);
    } else if (job == NULL && j->pruning) {
        prune_probes(j);
    } else if (job == NULL) {
        update_index(j);
    }
    if (due || grants) { /* Not after each record, because a move waits for the next one. */
        worker_renew_seal(j);
    }
    pthread_mutex_lock(&j->mutex);
    return true;
}

static void *run_worker(void *arg)
{
    struct journal *j = arg;

    pthread_mutex_lock(&j->mutex);
    while (!j->stop || j->jobs != NULL) {
        if (!worker_step(j) && !j->stop) {
            wait_for_work(j);
        }
    }
    pthread_mutex_unlock(&j->mutex);
    return NULL;
}

enum baton_err worker_spawn(
    pthread_t *thread, void *(*run)(void *), struct journal *j, struct baton_error *error)
{
    int failed = util_start_thread(thread, STACK_SIZE, run, j);

    return failed == 0
               ? BATON_OK
               : baton_fail(
                     error, BATON_LIMIT, "journal: can't start a thread: %s", strerror(failed));
}

enum baton_err worker_start(struct journal *j, struct baton_error *error)
{
    return worker_spawn(&j->thread, run_worker, j, error);
}

void worker_stop(struct journal *j)
{
    pthread_mutex_lock(&j->mutex);
    j->stop = true;
    pthread_cond_signal(&j->job_queued);
    pthread_mutex_unlock(&j->mutex);
    pthread_join(j->thread, NULL);
}
