/* Runs history queries on a separate thread with its own SQLite connection. A search may scan
 * millions of probe results, and must not delay the journal writes of a failover. */
#include "internal.h"

#include <utlist.h>

#define READS_MAX   128   /* maximum queued queries; further ones are refused */
#define RESULTS_MAX 4     /* maximum undelivered results, of up to about 15 MB each */
#define CLOSING_MS  200   /* query timeout while the journal is closing */
#define CHECK_STEPS 10000 /* SQLite VM steps between timeout checks; about 100 us */

static int has_timed_out(void *arg)
{
    struct journal *j = arg;
    int64_t ms = worker_now_ms() - j->read_began_ms;

    return ms >= JOURNAL_READ_MS || (ms >= CLOSING_MS && atomic_load(&j->reader_stopping));
}

static void run_query(struct journal *j, struct store **store, struct job *job)
{
    if (job->err == BATON_OK && *store == NULL) {
        job->err = store_open_read_only(j->store->file, store, &job->error);
        if (job->err == BATON_OK) {
            sqlite3_progress_handler((*store)->db, CHECK_STEPS, has_timed_out, j);
        }
    }
    if (job->err == BATON_OK) {
        j->read_began_ms = worker_now_ms();
        job->err = store_query_history(*store, &job->query, &job->rows, &job->error);
    }
    worker_complete_job(j, job);
}

/* Runs queued queries until the journal closes. To save memory, closes the connection when idle,
 * and pauses while RESULTS_MAX results wait for the event loop. */
static void *run_reader(void *arg)
{
    struct journal *j = arg;
    struct store *store = NULL;

    pthread_mutex_lock(&j->mutex);
    while (j->reads != NULL || !atomic_load(&j->reader_stopping)) {
        bool full = j->n_answers >= RESULTS_MAX, reader_stopping = atomic_load(&j->reader_stopping);
        struct job *job = j->reads;

        if (job != NULL && (!full || reader_stopping)) {
            DL_DELETE(j->reads, job);
            j->n_reads--;
            job->err = full ? baton_fail(
                                  &job->error, BATON_REFUSED,
                                  "can't read the history: the journal is closing")
                            : BATON_OK;
            pthread_mutex_unlock(&j->mutex);
            run_query(j, &store, job);
            pthread_mutex_lock(&j->mutex);
        } else if (store != NULL) {
            pthread_mutex_unlock(&j->mutex);
            store_close(store);
            store = NULL;
            pthread_mutex_lock(&j->mutex);
        } else {
            pthread_cond_wait(&j->read_queued, &j->mutex);
        }
    }
    pthread_mutex_unlock(&j->mutex);
    store_close(store);
    return NULL;
}

enum baton_err reader_start(struct journal *j, struct baton_error *error)
{
    enum baton_err err = worker_spawn(&j->reader, run_reader, j, error);

    j->reader_running = err == BATON_OK;
    return err;
}

void reader_stop(struct journal *j)
{
    pthread_mutex_lock(&j->mutex);
    atomic_store(&j->reader_stopping, true);
    pthread_cond_signal(&j->read_queued);
    pthread_mutex_unlock(&j->mutex);
    pthread_join(j->reader, NULL);
    j->reader_running = false;
}

void reader_submit(struct journal *j, struct job *job)
{
    bool full;

    if (!j->reader_running) { /* the reader and the worker have exited; run the query here */
        job->err = store_query_history(j->store, &job->query, &job->rows, &job->error);
        worker_complete_job(j, job);
        return;
    }
    pthread_mutex_lock(&j->mutex);
    full = j->n_reads >= READS_MAX;
    if (!full) {
        DL_APPEND(j->reads, job);
        j->n_reads++;
        pthread_cond_signal(&j->read_queued);
    }
    pthread_mutex_unlock(&j->mutex);
    if (full) {
        job->err = baton_fail(
            &job->error, BATON_LIMIT,
            "journal: %d history queries are already waiting; try again in a moment", READS_MAX);
        worker_complete_job(j, job);
    }
}
