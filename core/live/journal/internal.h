/* Private to core/live/journal: the job queue between the event loop and the worker thread.
 *
 * The event loop assigns ids (so that they follow the order of the calls), copies the data and
 * wakes the worker. The worker runs the jobs in order and returns each through a list and an
 * eventfd. It sleeps without a timeout while nothing is pending. */
#pragma once

#include "live/journal/journal.h"
#include "live/journal/store.h"
#include "live/util.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#define WORKER_BATCH 512 /* number of queued probe results that triggers a write */

enum job_kind {
    JOB_RECORD = 0,
    JOB_SPANS,
    JOB_HISTORY,
    JOB_RECALL
};

struct job {
    enum job_kind kind;
    struct job *prev, *next;
    enum baton_err err;
    struct baton_error error;
    void *arg;
    /* Fields of a job that writes journal records (JOB_RECORD). */
    journal_done_fn *on_recorded;
    int64_t seq;
    int count;
    struct store_record *record;
    /* Fields of a job that writes spans (JOB_SPANS). */
    int n_spans;
    struct span *span;
    /* Fields of a job that queries the history (JOB_HISTORY). */
    journal_rows_fn *on_rows;
    struct journal_query query; /* the job owns the query's strings */
    json_t *rows;
    /* Fields of a job that loads a group's saved state (JOB_RECALL). */
    const struct site *site;
    struct group_memory *memory;
    bool recalled; /* the job has completed */
};

struct batch {
    int count, size;
    struct store_observation *row;
};

struct journal {
    struct store *store; /* database connection; owned by the worker while it runs */
    int lock;
    int64_t keep_ms;
    int wake_fd; /* eventfd that signals a completed job */
    struct event *wake,
        *history_timer; /* read event of wake_fd; timer for the next history result */
    pthread_t thread;
    pthread_mutex_t mutex; /* protects the following fields, up to `warning` */
    pthread_cond_t job_queued, recalled, read_queued;
    struct job *jobs, *done, *reads;
    int n_jobs, n_reads;
    int n_answers; /* number of finished history queries not yet delivered */
    struct batch waiting;
    int64_t due_ms; /* time at which the queued probe results must be written */
    bool stop;
    char warning[GROUP_TEXT_MAX]; /* pending text for journal_pop_warning */
    /* Fields used by the event loop's thread. */
    int64_t last_id;
    int64_t ran_ms, boot_ms; /* batond's total run time; uptime at the last probe result */
    /* Fields used by the worker thread. */
    struct batch writing; /* probe results being written; kept if the write fails */
    int64_t retry_ms, pruned_ms, newest_ran_ms, reported_ms;
    int64_t indexed_ms; /* when the replay's index was last complete; 0: it needs an update */
    bool pruning;
    bool needs_seal;        /* a copy without the newest records would still fit the seal */
    bool needs_checkpoint;  /* some records are only in the -wal file */
    _Atomic int64_t errors; /* number of failed writes; also read by the event loop */
    /* Fields used by the reader thread. */
    pthread_t reader;
    bool reader_running;         /* the reader thread is running */
    atomic_bool reader_stopping; /* the reader thread must finish quickly and exit */
    int64_t read_began_ms;
};

/* Returns CLOCK_MONOTONIC in milliseconds, the clock of the worker's timeouts. */
int64_t worker_now_ms(void);

enum baton_err worker_spawn(
    pthread_t *thread, void *(*run)(void *), struct journal *j, struct baton_error *error);
enum baton_err worker_start(struct journal *j, struct baton_error *error);

/* Lets the journal's worker thread finish the queued jobs, and joins it. */
void worker_stop(struct journal *j);

/* Runs the next job or background task, jobs first; returns false if there is none. The caller is
 * the worker (any thread once it has exited) and holds the mutex, which is released meanwhile. */
bool worker_step(struct journal *j);

/* Recreates the state directory, its lock and the database if they were deleted or replaced. The
 * caller is the worker (any thread once it has exited) and must not hold the mutex. */
enum baton_err worker_restore_files(struct journal *j, struct baton_error *error);

/* Writes all queued probe results. The caller is the worker thread (any thread once it has exited)
 * and must not hold the mutex. */
void worker_flush_probes(struct journal *j);

/* Renews the seal if that is due. The caller is as for worker_flush_probes. */
void worker_renew_seal(struct journal *j);

enum baton_err reader_start(struct journal *j, struct baton_error *error);
/* Finishes the queued queries with a short timeout, and joins the reader. Call after
 * worker_stop. */
void reader_stop(struct journal *j);
/* Queues a history query for the journal's reader thread. While the worker thread runs, no other
 * thread may call this. */
void reader_submit(struct journal *j, struct job *job);

/* Moves a finished journal job to the list `done`, and wakes the event loop. The caller must not
 * hold the mutex. */
void worker_complete_job(struct journal *j, struct job *job);
