/* Runs each dry run in a forked copy of the daemon, so that it sees the state and the policies that
 * are in use, and does not delay the event loop. The copy first closes all descriptors: it has no
 * session to a node, no runner of hooks, and no journal. It writes its response to a pipe. */
#include "base/text_json.h"
#include "programs/batond/internal.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utlist.h>

#define JOBS_MAX    4
#define NICE        5 /* JOBS_MAX dry runs together get little more CPU than the event loop */
#define TIMEOUT_S   120
#define GROUP_S     5 /* added to the timeout of a reload's dry run, for each group */
#define RESPONSE_FD 3

struct dry_run_job {
    struct daemon *daemon;
    struct control_dry_run request;
    const char *checked; /* not NULL: the job is part of a real reload; see reload_inspect */
    json_t *(*run)(struct daemon *daemon); /* not NULL: the job is only this function */
    control_dry_run_fn *done;
    void *arg;
    pid_t pid; /* 0 while the journal is read */
    struct bufferevent *pipe;
    struct dry_run_job *next;
};

/* ---- The child ---- */

enum baton_err daemon_open_simulation(
    struct daemon_config *config, const char *group, struct simulation **out,
    struct baton_error *error)
{
    return simulation_open_group(
        config->config, config_find_group(config->config, group), &config->cache, out, error);
}

/* The process ends after this, and frees nothing. */
static json_t *simulate(
    const struct dry_run_job *job, const json_t *steps, struct baton_error *error)
{
    const struct control_dry_run *request = &job->request;
    struct daemon *daemon = job->daemon;
    int index = daemon_find_group(daemon, request->group);
    struct dry_run dry_run = {
        .events = request->events,
        .steps = steps,
        .wall_ms = daemon->world->ops->wall_ms(daemon->world),
        .seed = request->seed != 0 ? (uint64_t)request->seed : 1,
        .awaits_failback = !request->is_command,
        .all_queries = request->all,
        .html = request->html,
    };

    if (job->run != NULL) {
        return job->run(daemon);
    }
    if (job->checked != NULL) {
        struct daemon_config *config;

        return daemon_config_load(&daemon->setup, &config, error) == BATON_OK
                   ? reload_inspect(daemon, config, job->checked, request->force)
                   : NULL;
    }
    if (request->group[0] == '\0') {
        daemon->setup.candidate = request->candidate;
        return reload_preview(daemon, &dry_run, request->force, error);
    }
    if (index < 0) {
        baton_set_error(
            error, BATON_ELSEWHERE, "this batond no longer has the group %s", request->group);
        return NULL;
    }
    dry_run.live = daemon->controller[index];
    if (daemon_open_simulation(
            daemon->group[index]->config, request->group, &dry_run.simulation, error) != BATON_OK) {
        return NULL;
    }
    return dry_run_play(&dry_run, error);
}

static _Noreturn void run_child(const struct dry_run_job *job, const json_t *steps, int pipe)
{
    struct baton_error error = {0};
    json_t *response;
    FILE *out;

    dup2(pipe, RESPONSE_FD);
    closefrom(RESPONSE_FD + 1);
    dup2(memfd_create("stdout", 0), STDOUT_FILENO);
    dup2(memfd_create("stderr", 0), STDERR_FILENO); /* reload_preview reads the warnings back. */
    for (int i = 0; i < DAEMON_SIGNALS; i++) {
        signal(event_get_signal(job->daemon->signal[i]), SIG_DFL);
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_NAME, "baton-dry-run");
    if (job->checked == NULL) {
        setpriority(PRIO_PROCESS, 0, NICE);
    }
    alarm(
        TIMEOUT_S +
        (job->request.group[0] == '\0' ? GROUP_S * (unsigned)job->daemon->n_groups : 0));
    response = simulate(job, steps, &error);
    if (response == NULL) {
        response = json_pack("{s:i,s:o}", "code", error.code, "error", text_to_json(error.text));
    }
    out = fdopen(RESPONSE_FD, "w");
    _exit(json_dumpf(response, out, JSON_COMPACT) == 0 && fflush(out) == 0 ? 0 : 1);
}

/* ---- The daemon ---- */

static void finish_job(struct dry_run_job *job, json_t *report, const struct baton_error *failed)
{
    if (job->pid > 0) {
        kill(job->pid, SIGKILL);
        waitpid(job->pid, NULL, 0);
    }
    if (job->pipe != NULL) {
        bufferevent_free(job->pipe);
    }
    LL_DELETE(job->daemon->dry_runs, job);
    job->done(job->arg, report, failed);
    json_decref(job->request.events);
    json_decref(job->request.candidate);
    free(job);
}

static void on_pipe_closed(struct bufferevent *pipe, short what, void *arg)
{
    struct evbuffer *input = bufferevent_get_input(pipe);
    json_t *response =
        json_loadb((char *)evbuffer_pullup(input, -1), evbuffer_get_length(input), 0, NULL);
    struct baton_error error = {
        BATON_LIMIT, "the dry run has crashed or timed out; the real group is not affected"};

    (void)what;
    if (json_object_get(response, "error") != NULL) {
        baton_set_error(
            &error, (enum baton_err)json_int_at(response, "code"), "%s",
            json_text_at(response, "error"));
        json_decref(response);
        response = NULL;
    }
    finish_job(arg, response, response == NULL ? &error : NULL);
}

static bool start_child(struct dry_run_job *job, const json_t *steps)
{
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    job->pid = fork();
    if (job->pid == 0) {
        run_child(job, steps, ends[1]);
    }
    close(ends[1]);
    evutil_make_socket_nonblocking(ends[0]);
    job->pipe = bufferevent_socket_new(job->daemon->base, ends[0], BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(job->pipe, NULL, NULL, on_pipe_closed, job);
    bufferevent_enable(job->pipe, EV_READ);
    return job->pid > 0;
}

static void on_steps_read(void *arg, json_t *steps, const struct baton_error *failed)
{
    struct baton_error error;

    (void)failed; /* The report then says that no time was measured. */
    if (!start_child(arg, steps)) {
        baton_set_error(&error, BATON_IO, "can't start the dry run: %s", strerror(errno));
        finish_job(arg, NULL, &error);
    }
    json_decref(steps);
}

void daemon_dry_run(
    void *arg, const struct control_dry_run *request, control_dry_run_fn *done, void *done_arg)
{
    struct journal_query query = {
        .group = request->group[0] != '\0' ? request->group : NULL, .kind = "step-begin,step-end"};
    static const struct baton_error too_many = {
        BATON_LIMIT, "too many dry runs are in progress: try again"};
    struct daemon *daemon = arg;
    struct dry_run_job *job;
    int count;

    /* The oldest gives way: its client has probably given up. */
    LL_COUNT(daemon->dry_runs, job, count);
    if (count >= JOBS_MAX && daemon->dry_runs->pid > 0 && daemon->dry_runs->checked == NULL) {
        finish_job(daemon->dry_runs, NULL, &too_many);
        count--;
    }
    job = malloc(sizeof *job);
    *job =
        (struct dry_run_job){.daemon = daemon, .request = *request, .done = done, .arg = done_arg};
    LL_APPEND(daemon->dry_runs, job);
    if (count >= JOBS_MAX) {
        finish_job(job, NULL, &too_many);
    } else {
        journal_query_history(daemon->journal, &query, on_steps_read, job);
    }
}

void daemon_inspect_reload(
    struct daemon *daemon, const char *checked, bool force, control_dry_run_fn *done, void *arg)
{
    struct dry_run_job *job = malloc(sizeof *job);

    *job = (struct dry_run_job){
        .daemon = daemon, .request.force = force, .checked = checked, .done = done, .arg = arg};
    LL_APPEND(daemon->dry_runs, job);
    on_steps_read(job, NULL, NULL);
}

void daemon_run_in_child(
    struct daemon *daemon, json_t *(*run)(struct daemon *daemon), control_dry_run_fn *done,
    void *arg)
{
    struct dry_run_job *job = malloc(sizeof *job);

    *job = (struct dry_run_job){.daemon = daemon, .run = run, .done = done, .arg = arg};
    LL_APPEND(daemon->dry_runs, job);
    on_steps_read(job, NULL, NULL);
}

void daemon_cancel_inspection(struct daemon *daemon)
{
    struct dry_run_job *job = daemon->dry_runs;

    while (job != NULL && job->checked == NULL) {
        job = job->next;
    }
    if (job != NULL) {
        finish_job(job, NULL, &(struct baton_error){BATON_REFUSED, "batond is exiting"});
    }
}

void daemon_cancel_dry_runs(struct daemon *daemon)
{
    struct dry_run_job *job, *next;

    LL_FOREACH_SAFE(daemon->dry_runs, job, next)
    {
        finish_job(job, NULL, &(struct baton_error){BATON_REFUSED, "batond is exiting"});
    }
}
