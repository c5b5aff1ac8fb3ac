/* The journal's API on the event loop: queues jobs for the worker and delivers their results. */
#include "live/journal/journal.h"

#include "engine/group/memory.h"
#include "internal.h"
#include "live/journal/directory.h"
#include "live/journal/seal.h"
#include "system/descriptor.h"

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

#define JOBS_MAX         1024  /* maximum queued jobs; further ones are refused */
#define OBSERVATIONS_MAX 4096  /* maximum queued probe results; newer ones are dropped */
#define BATCH_DELAY_MS   10000 /* delay for batching probe results into one write */
#define RECORD_MS        1000  /* a journal record makes queued probe results due in this time */
#define CLOSE_ROUNDS     16    /* limit on rounds of jobs that callbacks queue during close */
#define HISTORY_ROW_US   20    /* pause between history query results, per row delivered */
#define QUERY_TEXTS      5     /* number of string fields in struct journal_query */

static const char **get_query_field(struct journal_query *query, int i)
{
    const char **const text[QUERY_TEXTS] = {
        &query->group, &query->node, &query->kind, &query->probe, &query->search};

    return text[i];
}

static void job_free(struct job *job)
{
    for (int i = 0; i < job->count; i++) {
        free(job->record[i].start_record);
    }
    free(job->record);
    free(job->span);
    for (int i = 0; i < QUERY_TEXTS; i++) {
        free((char *)(uintptr_t)*get_query_field(&job->query, i));
    }
    json_decref(job->rows);
    free(job);
}

/* ---- Completion callbacks, on the event loop ---- */

/* Removes and returns the journal's next completed job, or NULL. Record writes come before history
 * queries, because a failover waits for its records. */
static struct job *pop_completed_job(struct journal *j, bool history)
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
        pthread_cond_signal(&j->read_queued);
    }
    pthread_mutex_unlock(&j->mutex);
    return job;
}

/* Calls the job's callback, and frees the job. */
static void deliver_job(struct job *job)
{
    const struct baton_error *failed = job->err != BATON_OK ? &job->error : NULL;

    if (job->kind == JOB_RECORD && job->on_recorded != NULL) {
        job->on_recorded(job->arg, job->seq, failed);
    } else if (job->kind == JOB_HISTORY) {
        json_t *rows = job->rows;

        job->rows = NULL;
        job->on_rows(job->arg, rows, failed);
    }
    job_free(job);
}

static void deliver_jobs(struct journal *j)
{
    struct job *job;

    while ((job = pop_completed_job(j, true)) != NULL) {
        deliver_job(job);
    }
}

/* Delivers one history result, then pauses in proportion to its size. Serialising and encrypting
 * thousands of rows is slow, and must not take most of the event loop's time. */
static void deliver_history(struct journal *j)
{
    struct job *job =
        event_pending(j->history_timer, EV_TIMEOUT, NULL) ? NULL : pop_completed_job(j, true);
    struct timeval delay = {0};

    if (job != NULL) {
        delay.tv_usec = (suseconds_t)json_array_size(job->rows) * HISTORY_ROW_US;
        deliver_job(job);
        event_add(j->history_timer, &delay);
    }
}

static void on_wakeup(evutil_socket_t fd, short what, void *arg)
{
    struct journal *j = arg;
    struct job *job;
    uint64_t count;

    if ((what & EV_READ) != 0 && read(fd, &count, sizeof count) != sizeof count) {
        return;
    }
    while ((job = pop_completed_job(j, false)) != NULL) {
        deliver_job(job);
    }
    deliver_history(j);
}

/* ---- Open and close ---- */

static enum baton_err create_wakeup(
    struct journal *j, struct event_base *base, struct baton_error *error)
{
    j->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    j->wake = event_new(base, j->wake_fd, EV_READ | EV_PERSIST, on_wakeup, j);
    j->history_timer = evtimer_new(base, on_wakeup, j);
    if (j->wake_fd < 0 || event_add(j->wake, NULL) != 0) {
        return baton_fail(
            error, BATON_IO, "journal: can't set up the eventfd for its worker thread: %s",
            strerror(errno));
    }
    return BATON_OK;
}

static void journal_free(struct journal *j)
{
    if (j->wake != NULL) {
        event_free(j->wake);
        event_free(j->history_timer);
    }
    descriptor_close(j->wake_fd);
    store_close(j->store);
    if (j->lock >= 0) {
        directory_unlock(j->lock);
    }
    free(j->waiting.row);
    free(j->writing.row);
    pthread_cond_destroy(&j->job_queued);
    pthread_cond_destroy(&j->recalled);
    pthread_cond_destroy(&j->read_queued);
    pthread_mutex_destroy(&j->mutex);
    free(j);
}

static struct journal *journal_new(void)
{
    struct journal *j = calloc(1, sizeof *j);
    pthread_condattr_t attr;

    j->lock = j->wake_fd = -1;
    j->pruned_ms = INT64_MIN / 2; /* delete old probe results after the first write */
    j->boot_ms = INT64_MAX;       /* the first probe result adds no run time */
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_mutex_init(&j->mutex, NULL);
    pthread_cond_init(&j->job_queued, &attr);
    pthread_cond_init(&j->recalled, &attr);
    pthread_cond_init(&j->read_queued, &attr);
    pthread_condattr_destroy(&attr);
    return j;
}

static enum baton_err check_seal(struct journal *j, struct baton_error *error)
{
    bool is_restored;
    enum baton_err err = seal_check(j->store, &is_restored, error);

    if (err == BATON_OK && is_restored) {
        snprintf(
            j->warning, sizeof j->warning,
            "the journal was restored or copied, so it proves nothing about the nodes: each must "
            "answer, be fenced or be confirmed stopped before a service starts");
    }
    if (err == BATON_OK) { /* A copy may have been made while batond was down. */
        j->needs_seal = true;
        worker_renew_seal(j);
    }
    return err;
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
        err = check_seal(j, error);
    }
    if (err == BATON_OK) {
        err = store_read_last_id(j->store, &j->last_id, error);
    }
    if (err == BATON_OK) {
        err = store_read_run_time(j->store, &j->ran_ms, error);
    }
    if (err == BATON_OK) {
        err = create_wakeup(j, setup->base, error);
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

void journal_close(struct journal *j)
{
    if (j == NULL) {
        return;
    }
    worker_stop(j);
    reader_stop(j);
    for (int round = 0; round < CLOSE_ROUNDS && (j->done != NULL || j->jobs != NULL); round++) {
        deliver_jobs(j);
        pthread_mutex_lock(&j->mutex);
        while (j->jobs != NULL) {
            worker_step(j);
        }
        pthread_mutex_unlock(&j->mutex);
    }
    (void)worker_restore_files(j, NULL);
    worker_flush_probes(j);
    worker_renew_seal(j);
    while (j->done != NULL) {
        job_free(pop_completed_job(j, true));
    }
    journal_free(j);
}

/* ---- Submitting jobs ---- */

/* Queues a job for the worker. If the queue is full, the job completes at once with an error. */
static void queue_job(struct journal *j, struct job *job)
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
        pthread_cond_signal(&j->job_queued);
    }
    pthread_mutex_unlock(&j->mutex);
    if (full) {
        job->err = baton_fail(
            &job->error, BATON_LIMIT,
            "journal: %d jobs are already waiting: the disk is too slow or hangs; check its load",
            JOBS_MAX);
        worker_complete_job(j, job);
    }
}

static void copy_text(char *to, size_t size, const char *text)
{
    snprintf(to, size, "%s", text != NULL ? text : "");
}

static const char *get_outcome_name(const struct group_record *record)
{
    bool ends = record->kind == GROUP_REC_STEP_END || record->kind == GROUP_REC_MOVE_END;

    return ends ? group_outcome_name((enum group_outcome)record->outcome) : NULL;
}

/* Stores a record's source and target (nodes or states) as names, because indexes are valid only
 * for this process and configuration. */
static void copy_transition(
    struct store_record *to, const struct group *group, const struct group_record *record)
{
    to->row = record->row;
    if (record->kind == GROUP_REC_TRANSITION) {
        copy_text(to->from, sizeof to->from, fsm_state_name((enum fsm_state)record->from));
        copy_text(to->to, sizeof to->to, fsm_state_name((enum fsm_state)record->to));
    } else if (record->kind == GROUP_REC_MOVE_BEGIN) {
        if (record->from != GROUP_NOBODY) {
            copy_text(to->from, sizeof to->from, group_node_name(group, record->from));
        }
        if (record->to != GROUP_NOBODY) {
            copy_text(to->to, sizeof to->to, group_node_name(group, record->to));
        }
    }
}

static void record_to_row(
    struct store_record *to, const char *name, const struct group *group,
    const struct group_record *record)
{
    copy_text(to->group, sizeof to->group, name);
    to->seq = record->seq;
    to->start_record = util_strdup(record->start_record);
    to->removes_group = group_memory_is_removal(record);
    to->epoch = record->epoch;
    to->move_id = record->move_id;
    to->kind = group_record_kind_name(record->kind);
    if (record->move_kind != GROUP_MOVE_NONE) {
        to->move_kind = group_move_kind_name((enum group_move_kind)record->move_kind);
    }
    to->outcome = get_outcome_name(record);
    to->step = record->step;
    to->attempt = record->attempt;
    if (record->node != GROUP_NOBODY) {
        copy_text(to->node, sizeof to->node, group_node_name(group, record->node));
    }
    copy_transition(to, group, record);
    copy_text(to->name, sizeof to->name, record->name);
    copy_text(to->text, sizeof to->text, record->text);
    for (int i = 0; i < 2; i++) {
        bool zero_counts = record->kind == GROUP_REC_DRILL || record->kind == GROUP_REC_BELIEF;

        to->value[i] = zero_counts || record->value[i] > 0 ? record->value[i] : -1;
    }
}

void journal_write_records(
    struct journal *journal, const char *name, const struct group *group,
    const struct group_record *records, int count, int64_t boot_ms, int64_t wall_ms,
    journal_done_fn *done, void *arg)
{
    struct job *job = calloc(1, sizeof *job);

    assert(count > 0);
    job->record = calloc((size_t)count, sizeof job->record[0]);
    for (int i = 0; i < count; i++) {
        record_to_row(&job->record[i], name, group, &records[i]);
        job->record[i].id = ++journal->last_id;
        job->record[i].boot_ms = boot_ms;
        job->record[i].wall_ms = wall_ms;
    }
    job->kind = JOB_RECORD;
    job->count = count;
    job->seq = records[count - 1].seq;
    job->on_recorded = done;
    job->arg = arg;
    queue_job(journal, job);
}

void journal_write_spans(struct journal *journal, const struct span *span, int count)
{
    struct job *job = calloc(1, sizeof *job);

    job->kind = JOB_SPANS;
    job->span = calloc((size_t)count + 1, sizeof *span);
    for (int i = 0; i < count; i++) {
        if (span[i].state != SPAN_UNKNOWN) {
            job->span[job->n_spans++] = span[i];
        }
    }
    if (job->n_spans == 0) {
        job_free(job);
        return;
    }
    queue_job(journal, job);
}

void journal_query_history(
    struct journal *journal, const struct journal_query *query, journal_rows_fn *done, void *arg)
{
    struct job *job = calloc(1, sizeof *job);

    job->query = *query;
    for (int i = 0; i < QUERY_TEXTS; i++) {
        const char **text = get_query_field(&job->query, i);

        *text = util_strdup(*text);
    }
    job->kind = JOB_HISTORY;
    job->on_rows = done;
    job->arg = arg;
    queue_job(journal, job);
}

enum baton_err journal_load_state(
    struct journal *journal, const struct site *site, struct group_memory *memory,
    struct baton_error *error)
{
    struct job *job = calloc(1, sizeof *job);
    enum baton_err err;

    job->kind = JOB_RECALL;
    job->site = site;
    job->memory = memory;
    queue_job(journal, job);
    pthread_mutex_lock(&journal->mutex);
    while (!job->recalled) {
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

static struct store_observation *append_probe_row(struct journal *j)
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

/* Updates and returns batond's total run time since the journal was created. Probe results expire
 * by run time, because a wall clock that is briefly wrong by years would remove them all. */
static int64_t update_run_time(struct journal *j, int64_t boot_ms)
{
    j->ran_ms += boot_ms > j->boot_ms ? boot_ms - j->boot_ms : 0;
    j->boot_ms = boot_ms;
    return j->ran_ms;
}

int64_t journal_error_count(const struct journal *j)
{
    return j->errors;
}

bool journal_pop_warning(struct journal *j, char *text, size_t size)
{
    bool any;

    pthread_mutex_lock(&j->mutex);
    any = j->warning[0] != '\0';
    copy_text(text, size, j->warning);
    j->warning[0] = '\0';
    pthread_mutex_unlock(&j->mutex);
    return any;
}

void journal_write_probe(
    struct journal *journal, const char *group, const char *node, const char *probe,
    enum group_outcome outcome, int64_t latency_us, const char *detail, int64_t boot_ms,
    int64_t wall_ms)
{
    struct store_observation *o;
    int count;

    pthread_mutex_lock(&journal->mutex);
    o = append_probe_row(journal);
    count = journal->waiting.count;
    if (o != NULL) {
        o->id = ++journal->last_id;
        o->wall_ms = wall_ms;
        o->ran_ms = update_run_time(journal, boot_ms);
        o->latency_us = latency_us;
        o->outcome = group_outcome_name(outcome);
        copy_text(o->group, sizeof o->group, group);
        copy_text(o->node, sizeof o->node, node);
        copy_text(o->probe, sizeof o->probe, probe);
        copy_text(o->detail, sizeof o->detail, detail);
        if (count == 1) {
            journal->due_ms = worker_now_ms() + BATCH_DELAY_MS;
        }
        if (count == 1 || count == WORKER_BATCH) {
            pthread_cond_signal(&journal->job_queued);
        }
    }
    pthread_mutex_unlock(&journal->mutex);
}
