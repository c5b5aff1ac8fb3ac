/* Private to core/live/journal: the queue between the loop and the worker.
 *
 * The loop's thread numbers what it is given (so that ids follow the order of the calls),
 * copies it and wakes the worker. The worker does job after job and hands each back through
 * a list and an eventfd. It sleeps without a time limit while nothing waits.
 */
#ifndef BATON_LIVE_JOURNAL_INTERNAL_H
#define BATON_LIVE_JOURNAL_INTERNAL_H

#include "live/journal/journal.h"
#include "live/journal/store.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#define WORKER_BATCH 512 /* observations that are written at once */

enum job_kind {
    JOB_RECORD = 0,
    JOB_HISTORY,
    JOB_RECALL
};

struct recall { /* on the stack of the one who waits */
    const struct site *site;
    struct group_memory *memory;
    bool done;
};

struct job {
    enum job_kind kind;
    struct job *prev, *next;
    enum baton_err err;
    struct baton_error error;
    void *arg;
    /* RECORD */
    journal_done_fn *recorded;
    int64_t seq;
    int count;
    struct store_record *record;
    /* HISTORY */
    journal_rows_fn *answered;
    struct journal_query query; /* its texts are owned */
    json_t *rows;
    /* RECALL */
    struct recall *recall;
};

struct batch {
    int count, size;
    struct store_observation *row;
};

struct journal {
    struct store *store; /* the worker's, while it runs */
    int lock;
    int64_t keep_ms;
    int wake_fd;                /* eventfd: something is done */
    struct event *wake, *later; /* the next answer from the history is due */
    pthread_t thread;
    pthread_mutex_t mutex; /* for what follows, up to `stop` */
    pthread_cond_t given, recalled, asked;
    struct job *jobs, *done, *reads;
    int n_jobs, n_reads;
    int n_answers; /* of `done`: those with rows */
    struct batch waiting;
    int64_t due_ms; /* when `waiting` is written */
    bool stop;
    char news[GROUP_TEXT_MAX]; /* for journal_news */
    /* The loop's. */
    int64_t last_id;
    int64_t ran_ms, boot_ms; /* of the last observation; see count_on */
    /* The worker's. */
    struct batch writing; /* swapped with `waiting`; kept while it can't be written */
    int64_t retry_ms, pruned_ms, newest_ran_ms, reported_ms;
    bool pruning;
    bool unsettled;         /* there are records that only the -wal has */
    _Atomic int64_t errors; /* writes that failed, for the loop too */
    /* The reader's. */
    pthread_t reader;
    bool reads_beside; /* it runs */
    atomic_bool hurry; /* it is to end */
    int64_t read_began_ms;
};

/* Milliseconds of the clock that the worker waits by. */
int64_t worker_now_ms(void);

/* A thread that takes no signal. */
enum baton_err worker_thread(
    pthread_t *thread, void *(*run)(void *), struct journal *j, struct baton_error *error);

enum baton_err worker_start(struct journal *j, struct baton_error *error);

/* Let the worker finish what was given, and end it. */
void worker_stop(struct journal *j);

/* Do the next thing; false where there is none. Records go first. Called with the mutex,
 * which is let go meanwhile; by the worker, or when it has ended. */
bool worker_work(struct journal *j);

/* See to it that the directory, its lock and the file are those that were opened, or make them
 * anew. Without the mutex; by the worker, or when it has ended. */
enum baton_err worker_restore(struct journal *j, struct baton_error *error);

/* Write all that is observed by now. Without the mutex; by the worker, or when it has
 * ended. */
void worker_flush(struct journal *j);

enum baton_err reader_start(struct journal *j, struct baton_error *error);
/* Answer what was given, in a hurry, and end. After the worker. */
void reader_stop(struct journal *j);
/* A question to the history: it will be handed back. By the worker, or when it has ended. */
void reader_give(struct journal *j, struct job *job);

/* The job is over: to the list of the done, and wake the loop. Without the mutex. */
void worker_hand_back(struct journal *j, struct job *job);

#endif
