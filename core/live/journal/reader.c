/* The reader: a thread of its own for questions to the history, with a connection of its own. A
 * search may go through millions of observations, and no record of a move waits for that. */
#include "internal.h"

#include <utlist.h>

#define READS_MAX 128   /* questions that wait; more are refused */
#define ROWS_MAX  4     /* answers that wait for the loop, of up to some 15 MB each */
#define HURRY_MS  200   /* at the end no answer takes longer */
#define LOOK_EACH 10000 /* steps of SQLite's machine between two looks at the time: some 100 us */

static int is_late(void *arg)
{
    struct journal *j = arg;
    int64_t ms = worker_now_ms() - j->read_began_ms;

    return ms >= JOURNAL_READ_MS || (ms >= HURRY_MS && atomic_load(&j->hurry));
}

static void journal_reader_answer(struct journal *j, struct store **store, struct job *job)
{
    if (job->err == BATON_OK && *store == NULL) {
        job->err = store_open_read(j->store->file, store, &job->error);
        if (job->err == BATON_OK) {
            sqlite3_progress_handler((*store)->db, LOOK_EACH, is_late, j);
        }
    }
    if (job->err == BATON_OK) {
        j->read_began_ms = worker_now_ms();
        job->err = store_history(*store, &job->query, &job->rows, &job->error);
    }
    worker_hand_back(j, job);
}

/* The connection is kept only while there is something to read: its pages are memory. So are rows:
 * as long as the loop has not taken those that were read, no more are. */
static void *reader(void *arg)
{
    struct journal *j = arg;
    struct store *store = NULL;

    pthread_mutex_lock(&j->mutex);
    while (j->reads != NULL || !atomic_load(&j->hurry)) {
        bool full = j->n_answers >= ROWS_MAX, hurry = atomic_load(&j->hurry);
        struct job *job = j->reads;

        if (job != NULL && (!full || hurry)) {
            DL_DELETE(j->reads, job);
            j->n_reads--;
            job->err =
                full ? baton_fail(&job->error, BATON_REFUSED, "journal: it is closing") : BATON_OK;
            pthread_mutex_unlock(&j->mutex);
            journal_reader_answer(j, &store, job);
            pthread_mutex_lock(&j->mutex);
        } else if (store != NULL) {
            pthread_mutex_unlock(&j->mutex);
            store_close(store);
            store = NULL;
            pthread_mutex_lock(&j->mutex);
        } else {
            pthread_cond_wait(&j->asked, &j->mutex);
        }
    }
    pthread_mutex_unlock(&j->mutex);
    store_close(store);
    return NULL;
}

enum baton_err reader_start(struct journal *j, struct baton_error *error)
{
    enum baton_err err = worker_thread(&j->reader, reader, j, error);

    j->reads_beside = err == BATON_OK;
    return err;
}

void reader_stop(struct journal *j)
{
    pthread_mutex_lock(&j->mutex);
    atomic_store(&j->hurry, true);
    pthread_cond_signal(&j->asked);
    pthread_mutex_unlock(&j->mutex);
    pthread_join(j->reader, NULL);
    j->reads_beside = false;
}

void reader_give(struct journal *j, struct job *job)
{
    bool full;

    if (!j->reads_beside) { /* it has ended, and so has the worker */
        job->err = store_history(j->store, &job->query, &job->rows, &job->error);
        worker_hand_back(j, job);
        return;
    }
    pthread_mutex_lock(&j->mutex);
    full = j->n_reads >= READS_MAX;
    if (!full) {
        DL_APPEND(j->reads, job);
        j->n_reads++;
        pthread_cond_signal(&j->asked);
    }
    pthread_mutex_unlock(&j->mutex);
    if (full) {
        job->err = baton_fail(
            &job->error, BATON_LIMIT,
            "journal: %d history queries are already waiting; try again in a moment", READS_MAX);
        worker_hand_back(j, job);
    }
}
