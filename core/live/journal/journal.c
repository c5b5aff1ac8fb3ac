/* The journal's calls: taking jobs, handing back what is done, on the loop. */
#include "live/journal/journal.h"

#include "internal.h"
#include "live/journal/directory.h"

#include <assert.h>
#include <errno.h>
#include <event2/event.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utlist.h>

#define JOBS_MAX         1024  /* that wait; more are refused */
#define OBSERVATIONS_MAX 4096  /* that wait; newer ones are dropped */
#define QUIET_MS         10000 /* observations wait so long to be written together */
#define RECORD_MS        1000 /* observations that led to a record are written this long after it */
#define CLOSE_ROUNDS     16   /* completions of the end may give more, so many times over */
#define HISTORY_ROW_US   20   /* after an answer the next one waits so long for each of its rows */
#define QUERY_TEXTS      5    /* of a question to the history */

static const char **query_text(struct journal_query *query, int i)
{
    const char **const text[QUERY_TEXTS] = {
        &query->group, &query->node, &query->kind, &query->probe, &query->search};

    return text[i];
}

static void job_free(struct job *job)
{
    int i;

    for (i = 0; i < job->count; i++) {
        free(job->record[i].start_record);
    }
    free(job->record);
    for (i = 0; i < QUERY_TEXTS; i++) {
        free((char *)(uintptr_t)*query_text(&job->query, i));
    }
    json_decref(job->rows);
    free(job);
}

/* ---- Completions, on the loop ---- */

/* The next one that is done: records first, moves wait for them. */
static struct job *take_done(struct journal *j, bool history)
{
    struct job *job;

    pthread_mutex_lock(&j->mutex);
    DL_SEARCH_SCALAR(j->done, job, kind, JOB_RECORD);
    if (job == NULL && history) {
        job = j->done;
    }
    if (job != NULL) {
        DL_DELETE(j->done, job);
    }
    if (job != NULL && job->rows != NULL) {
        j->n_answers--;
        pthread_cond_signal(&j->asked);
    }
    pthread_mutex_unlock(&j->mutex);
    return job;
}

static void deliver(struct job *job)
{
    const struct baton_error *failed = job->err != BATON_OK ? &job->error : NULL;

    if (job->kind == JOB_RECORD && job->recorded != NULL) {
        job->recorded(job->arg, job->seq, failed);
    } else if (job->kind == JOB_HISTORY) {
        json_t *rows = job->rows;

        job->rows = NULL;
        job->answered(job->arg, rows, failed);
    }
    job_free(job);
}

static void deliver_all(struct journal *j)
{
    struct job *job;

    while ((job = take_done(j, true)) != NULL) {
        deliver(job);
    }
}

/* Thousands of rows keep the loop busy until they are text, and encrypted. However many ask for
 * them, it has most of its time for everything else. */
static void deliver_history(struct journal *j)
{
    struct job *job = event_pending(j->later, EV_TIMEOUT, NULL) ? NULL : take_done(j, true);
    struct timeval rest = {0};

    if (job != NULL) {
        rest.tv_usec = (suseconds_t)json_array_size(job->rows) * HISTORY_ROW_US;
        deliver(job);
        event_add(j->later, &rest);
    }
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
    struct journal *j = arg;
    struct job *job;
    uint64_t count;

    if ((what & EV_READ) != 0 && read(fd, &count, sizeof count) != sizeof count) {
        return;
    }
    while ((job = take_done(j, false)) != NULL) {
        deliver(job);
    }
    deliver_history(j);
}

/* ---- Open and close ---- */

static enum baton_err journal_listen_on(
    struct journal *j, struct event_base *base, struct baton_error *error)
{
    j->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    j->wake = event_new(base, j->wake_fd, EV_READ | EV_PERSIST, on_wake, j);
    j->later = evtimer_new(base, on_wake, j);
    if (j->wake_fd < 0 || event_add(j->wake, NULL) != 0) {
        return baton_fail(
            error, BATON_IO, "journal: its thread can't wake the loop: %s", strerror(errno));
    }
    return BATON_OK;
}

static void journal_free(struct journal *j)
{
    if (j->wake != NULL) {
        event_free(j->wake);
    }
    if (j->later != NULL) {
        event_free(j->later);
    }
    if (j->wake_fd >= 0) {
        close(j->wake_fd);
    }
    store_close(j->store);
    if (j->lock >= 0) {
        directory_unlock(j->lock);
    }
    free(j->waiting.row);
    free(j->writing.row);
    pthread_cond_destroy(&j->given);
    pthread_cond_destroy(&j->recalled);
    pthread_cond_destroy(&j->asked);
    pthread_mutex_destroy(&j->mutex);
    free(j);
}

static struct journal *journal_new(void)
{
    struct journal *j = calloc(1, sizeof *j);
    pthread_condattr_t attr;

    j->lock = j->wake_fd = -1;
    j->pruned_ms = INT64_MIN / 2; /* the first batch brings the first look */
    j->boot_ms = INT64_MAX;       /* the first observation counts no time */
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_mutex_init(&j->mutex, NULL);
    pthread_cond_init(&j->given, &attr);
    pthread_cond_init(&j->recalled, &attr);
    pthread_cond_init(&j->asked, &attr);
    pthread_condattr_destroy(&attr);
    return j;
}

enum baton_err journal_open(
    const struct journal_setup *setup, struct journal **out, struct baton_error *error)
{
    struct journal *j = journal_new();
    char file[PATH_MAX];
    enum baton_err err;

    j->keep_ms = setup->keep_ms;
    err = directory_lock(setup->directory, &j->lock, error);
    if (err == BATON_OK) {
        snprintf(file, sizeof file, "%s/%s", setup->directory, JOURNAL_FILE);
        err = store_open(file, &j->store, error);
    }
    if (err == BATON_OK) {
        err = store_last_id(j->store, &j->last_id, error);
    }
    if (err == BATON_OK) {
        err = store_last_ran(j->store, &j->ran_ms, error);
    }
    if (err == BATON_OK) {
        err = journal_listen_on(j, setup->base, error);
    }
    if (err == BATON_OK) {
        err = reader_start(j, error);
    }
    if (err == BATON_OK) {
        err = worker_start(j, error);
        if (err != BATON_OK) {
            reader_stop(j);
        }
    }
    if (err != BATON_OK) {
        journal_free(j);
        return err;
    }
    *out = j;
    return BATON_OK;
}

void journal_close(struct journal *journal)
{
    struct journal *j = journal;
    int round;

    if (j == NULL) {
        return;
    }
    worker_stop(j);
    reader_stop(j);
    for (round = 0; round < CLOSE_ROUNDS && (j->done != NULL || j->jobs != NULL); round++) {
        deliver_all(j);
        pthread_mutex_lock(&j->mutex);
        while (j->jobs != NULL) {
            worker_work(j);
        }
        pthread_mutex_unlock(&j->mutex);
    }
    worker_restore(j, NULL);
    worker_flush(j);
    while (j->done != NULL) {
        struct job *job = take_done(j, true);

        job_free(job);
    }
    journal_free(j);
}

/* ---- Giving jobs ---- */

/* A job that can't be taken is answered all the same, at once. */
static void journal_give(struct journal *j, struct job *job)
{
    int64_t soon_ms = worker_now_ms() + RECORD_MS;
    bool full;

    pthread_mutex_lock(&j->mutex);
    full = j->n_jobs >= JOBS_MAX;
    if (!full) {
        DL_APPEND(j->jobs, job);
        j->n_jobs++;
        if (job->kind == JOB_RECORD && j->due_ms > soon_ms) {
            j->due_ms = soon_ms;
        }
        pthread_cond_signal(&j->given);
    }
    pthread_mutex_unlock(&j->mutex);
    if (full) {
        job->err = baton_fail(
            &job->error, BATON_LIMIT,
            "journal: %d jobs are already waiting: the disk is too slow or hangs; look at its load",
            JOBS_MAX);
        worker_hand_back(j, job);
    }
}

static void journal_copy(char *to, size_t size, const char *text)
{
    snprintf(to, size, "%s", text != NULL ? text : "");
}

static const char *outcome_of_record(const struct group_record *record)
{
    bool ends = record->kind == GROUP_REC_STEP_END || record->kind == GROUP_REC_MOVE_END;

    return ends ? group_outcome_name((enum group_outcome)record->outcome) : NULL;
}

/* Numbers mean something to this process and this configuration only: keep names. */
static void name_ends(
    struct store_record *to, const struct group *group, const struct group_record *record)
{
    to->row = record->row;
    if (record->kind == GROUP_REC_TRANSITION) {
        journal_copy(to->from, sizeof to->from, fsm_state_name((enum fsm_state)record->from));
        journal_copy(to->to, sizeof to->to, fsm_state_name((enum fsm_state)record->to));
    } else if (record->kind == GROUP_REC_MOVE_BEGIN) {
        if (record->from != GROUP_NOBODY) {
            journal_copy(to->from, sizeof to->from, group_node_name(group, record->from));
        }
        if (record->to != GROUP_NOBODY) {
            journal_copy(to->to, sizeof to->to, group_node_name(group, record->to));
        }
    }
}

static void fill_record(
    struct store_record *to, const char *name, const struct group *group,
    const struct group_record *record)
{
    journal_copy(to->group, sizeof to->group, name);
    to->seq = record->seq;
    to->start_record = record->start_record != NULL ? strdup(record->start_record) : NULL;
    to->epoch = record->epoch;
    to->plan = record->move_id;
    to->kind = group_record_name(record->kind);
    if (record->move_kind != GROUP_MOVE_NONE) {
        to->move_kind = group_move_name((enum group_move_kind)record->move_kind);
    }
    to->outcome = outcome_of_record(record);
    to->step = record->step;
    to->attempt = record->attempt;
    if (record->node != GROUP_NOBODY) {
        journal_copy(to->node, sizeof to->node, group_node_name(group, record->node));
    }
    name_ends(to, group, record);
    journal_copy(to->name, sizeof to->name, record->name);
    journal_copy(to->text, sizeof to->text, record->text);
    for (int i = 0; i < 2; i++) {
        bool zero_counts = record->kind == GROUP_REC_DRILL || record->kind == GROUP_REC_BELIEF;

        to->value[i] = zero_counts || record->value[i] > 0 ? record->value[i] : -1;
    }
}

void journal_record(
    struct journal *journal, const char *name, const struct group *group,
    const struct group_record *records, int count, int64_t boot_ms, int64_t wall_ms,
    journal_done_fn *done, void *arg)
{
    struct job *job = calloc(1, sizeof *job);
    int i;

    assert(count > 0);
    job->record = calloc((size_t)count, sizeof job->record[0]);
    for (i = 0; i < count; i++) {
        fill_record(&job->record[i], name, group, &records[i]);
        job->record[i].id = ++journal->last_id;
        job->record[i].boot_ms = boot_ms;
        job->record[i].wall_ms = wall_ms;
    }
    job->kind = JOB_RECORD;
    job->count = count;
    job->seq = records[count - 1].seq;
    job->recorded = done;
    job->arg = arg;
    journal_give(journal, job);
}

void journal_history(
    struct journal *journal, const struct journal_query *query, journal_rows_fn *done, void *arg)
{
    struct job *job = calloc(1, sizeof *job);
    int i;

    job->query = *query;
    for (i = 0; i < QUERY_TEXTS; i++) {
        const char **text = query_text(&job->query, i);

        *text = *text != NULL ? strdup(*text) : NULL;
    }
    job->kind = JOB_HISTORY;
    job->answered = done;
    job->arg = arg;
    journal_give(journal, job);
}

enum baton_err journal_recall(
    struct journal *journal, const struct site *site, struct group_memory *memory,
    struct baton_error *error)
{
    struct recall recall = {site, memory, false};
    struct job *job = calloc(1, sizeof *job);
    enum baton_err err;

    job->kind = JOB_RECALL;
    job->recall = &recall;
    journal_give(journal, job);
    pthread_mutex_lock(&journal->mutex);
    while (!recall.done) {
        pthread_cond_wait(&journal->recalled, &journal->mutex);
    }
    pthread_mutex_unlock(&journal->mutex);
    err = job->err;
    if (err != BATON_OK && error != NULL) {
        *error = job->error;
    }
    job_free(job);
    return err;
}

/* ---- Observations ---- */

static struct store_observation *next_observation(struct journal *j)
{
    struct batch *b = &j->waiting;

    if (b->count == b->size) {
        if (b->size == OBSERVATIONS_MAX) {
            return NULL;
        }
        b->size = b->size == 0 ? 32 : b->size * 2;
        b->row = realloc(b->row, (size_t)b->size * sizeof b->row[0]);
    }
    return &b->row[b->count++];
}

/* How long batond has run since the journal was made. Observations are as old as that says: the
 * wall clock may be wrong by years for a moment, and would have them all removed. */
static int64_t count_on(struct journal *j, int64_t boot_ms)
{
    j->ran_ms += boot_ms > j->boot_ms ? boot_ms - j->boot_ms : 0;
    j->boot_ms = boot_ms;
    return j->ran_ms;
}

int64_t journal_errors(const struct journal *j)
{
    return j->errors;
}

bool journal_news(struct journal *j, char *text, size_t size)
{
    bool any;

    pthread_mutex_lock(&j->mutex);
    any = j->news[0] != '\0';
    journal_copy(text, size, j->news);
    j->news[0] = '\0';
    pthread_mutex_unlock(&j->mutex);
    return any;
}

void journal_observe(
    struct journal *journal, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail, int64_t boot_ms,
    int64_t wall_ms)
{
    struct store_observation *o;
    int count;

    pthread_mutex_lock(&journal->mutex);
    o = next_observation(journal);
    count = journal->waiting.count;
    if (o != NULL) {
        o->id = ++journal->last_id;
        o->wall_ms = wall_ms;
        o->ran_ms = count_on(journal, boot_ms);
        o->latency_us = latency_us;
        o->outcome = group_outcome_name(outcome);
        journal_copy(o->group, sizeof o->group, group);
        journal_copy(o->node, sizeof o->node, node);
        journal_copy(o->probe, sizeof o->probe, probe);
        journal_copy(o->detail, sizeof o->detail, detail);
        if (count == 1) {
            journal->due_ms = worker_now_ms() + QUIET_MS;
        }
        if (count == 1 || count == WORKER_BATCH) {
            pthread_cond_signal(&journal->given);
        }
    }
    pthread_mutex_unlock(&journal->mutex);
}
