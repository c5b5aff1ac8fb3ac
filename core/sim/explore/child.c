/* Runs single jobs in child processes, so that simulated runs can't affect the memory of the parent
 * process. */
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

void child_exit_with_parent(pid_t parent)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) {
        _exit(1);
    }
    signal(SIGINT, SIG_IGN); /* the parent handles Ctrl-C */
    signal(SIGPIPE, SIG_IGN);
}

static enum baton_err wait_for_child(pid_t pid, struct baton_error *error)
{
    int status = 0;

    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_BUG, "a child process of the fault simulation failed: %s",
        WIFSIGNALED(status) ? strsignal(WTERMSIG(status))
                            : "the process ran out of memory, or could not load the policy");
}

/* Runs `job` in a child process and waits for it; EOF on a pipe signals its exit. An interrupt is
 * passed on to the child through the shared `limit`. */
static enum baton_err run_in_child(
    void (*job)(void *arg), void *arg, const struct explore_setup *setup, struct limit *limit,
    struct baton_error *error)
{
    pid_t parent = getpid(), pid;
    struct pollfd alive;
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return baton_fail(
            error, BATON_IO, "can't create a pipe to a child process: %s", strerror(errno));
    }
    pid = fork();
    if (pid == 0) {
        child_exit_with_parent(parent);
        job(arg);
        _exit(0);
    }
    close(ends[1]);
    alive = (struct pollfd){.fd = ends[0], .events = POLLIN};
    while (pid > 0 && poll(&alive, 1, TICK_MS) <= 0) {
        time_limit_poll_interrupt(limit, setup);
    }
    close(ends[0]);
    return pid < 0 ? baton_fail(error, BATON_IO, "can't fork: %s", strerror(errno))
                   : wait_for_child(pid, error);
}

/* ---- Building the fault list -------------------------------------------------------------- */

struct list_job {
    struct fault_list fault_list; /* must be first: the caller gets a pointer to this member */
    const struct explore_setup *setup;
    struct limit *limit;
    int64_t bound_ms;
    enum baton_err err;
    struct baton_error error;
};

static void build_fault_list(void *arg)
{
    struct list_job *list_job = arg;
    const struct explore_setup *setup = list_job->setup;
    struct player *player = calloc(1, sizeof *player);

    list_job->err = player_init(player, setup, INT64_MAX / 4, &list_job->error);
    player->limit = list_job->limit;
    if (list_job->err == BATON_OK) {
        bool more = true;

        player_reset(player, SEQUENCE_ONE);
        /* simulate until one of the pooled controllers has acquired the group */
        while (more && run_get_controller(player->run) == NULL) {
            (void)run_next_event(player->run, SCENARIO_TAIL_MS, &more, &list_job->error);
        }
        list_job->bound_ms = setup->bound_ms > 0
                                 ? setup->bound_ms
                                 : explore_allowed_recovery_ms(policy_definition(
                                       controller_policy(run_get_controller(player->run))));
        player->bound_ms = list_job->bound_ms;
        list_job->err = fault_list_generate(&list_job->fault_list, player, &list_job->error);
    }
}

enum baton_err child_build_fault_list(
    const struct explore_setup *setup, struct limit *limit, struct fault_list **fault_list,
    int64_t *bound_ms, struct baton_error *error)
{
    struct list_job *list_job = pages_new(sizeof *list_job, true);
    enum baton_err err;

    list_job->setup = setup;
    list_job->limit = limit;
    err = run_in_child(build_fault_list, list_job, setup, limit, error);
    if (err == BATON_OK && list_job->err != BATON_OK) {
        err = baton_fail(error, list_job->err, "%s", list_job->error.text);
    }
    if (err != BATON_OK) {
        pages_free(list_job, sizeof *list_job);
        return err;
    }
    *bound_ms = list_job->bound_ms;
    *fault_list = &list_job->fault_list;
    return BATON_OK;
}

void child_free_fault_list(struct fault_list *fault_list)
{
    pages_free((struct list_job *)(void *)fault_list, sizeof(struct list_job));
}

/* ---- Reporting a failure ------------------------------------------------------------------ */

#define SCENARIO_TEXT_MAX (64 * 1024)
#define REPORT_MORE_MS    300 /* time allowed beyond the search's limit, to shrink a failure */

struct report_job { /* shared with the child process that writes the failing scenario */
    const struct work *work;
    struct unit_result *found;
    struct explore_failure failure;
    struct baton_error error;
    char text[SCENARIO_TEXT_MAX];
};

static void report_failure(void *arg)
{
    struct report_job *report_job = arg;
    const struct work *work = report_job->work;
    struct unit_result *found = report_job->found;
    struct explore_failure *failure = &report_job->failure;
    struct player *player = calloc(1, sizeof *player);
    char *text;

    if (player_init(player, work->setup, work->bound_ms, &report_job->error) != BATON_OK) {
        _exit(1);
    }
    player->limit = work->limit;
    work->limit->at_ms += work->limit->at_ms > 0 ? REPORT_MORE_MS : 0;
    failure->cut = !shrink_sequence(player, &found->sequence, &found->verdict);
    text = scenario_writer_format(player, &found->sequence, &found->verdict, found->seed);
    summary_describe_failure(
        run_get_sim(player->run), &found->sequence, &found->verdict, failure->summary,
        sizeof failure->summary);
    failure->kind = found->verdict.kind;
    memcpy(failure->text, found->verdict.text, sizeof failure->text);
    failure->faults = found->sequence.n;
    /* a truncated scenario won't replay */
    snprintf(report_job->text, sizeof report_job->text, "%s", text);
    failure->replays = scenario_writer_verify(player, text, &found->verdict, &report_job->error);
    failure->untried = !failure->replays && report_job->error.code == BATON_TIMEOUT;
}

enum baton_err child_report_failure(
    const struct work *work, struct unit_result *found, struct explore_failure *failure,
    struct baton_error *error)
{
    struct report_job *report_job = pages_new(sizeof *report_job, true);
    enum baton_err err;

    report_job->work = work;
    report_job->found = found;
    err = run_in_child(report_failure, report_job, work->setup, work->limit, error);
    if (err == BATON_OK) {
        *failure = report_job->failure;
        failure->seed = found->seed;
        failure->scenario = strdup(report_job->text);
    }
    pages_free(report_job, sizeof *report_job);
    return err;
}
