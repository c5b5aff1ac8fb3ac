/* A child for one thing each: so that this process keeps its memory as it is, whatever a run
 * does with the child's. */
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

void child_begin(pid_t parent)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) {
        _exit(1);
    }
    signal(SIGINT, SIG_IGN); /* the keys of its terminal are the parent's business */
    signal(SIGPIPE, SIG_IGN);
}

static enum baton_err end_of(pid_t pid, struct baton_error *error)
{
    int status = 0;

    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_BUG, "a child was ended: %s",
        WIFSIGNALED(status) ? strsignal(WTERMSIG(status))
                            : "it had no memory, or could not load the policy");
}

/* `job` in a child, which has the other end of a pipe open until it ends. What this process is
 * told meanwhile reaches it through the limit. */
static enum baton_err in_child(
    void (*job)(void *arg), void *arg, const struct explore_setup *setup, struct limit *limit,
    struct baton_error *error)
{
    pid_t parent = getpid(), pid;
    struct pollfd alive;
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return baton_fail(error, BATON_IO, "no pipe to a child: %s", strerror(errno));
    }
    pid = fork();
    if (pid == 0) {
        child_begin(parent);
        job(arg);
        _exit(0);
    }
    close(ends[1]);
    alive = (struct pollfd){.fd = ends[0], .events = POLLIN};
    while (pid > 0 && poll(&alive, 1, TICK_MS) <= 0) {
        time_limit_interrupted(limit, setup);
    }
    close(ends[0]);
    return pid < 0 ? baton_fail(error, BATON_IO, "can't fork: %s", strerror(errno))
                   : end_of(pid, error);
}

/* ---- What there is to try ----------------------------------------------------------------- */

struct scouted {
    struct menu menu; /* first: what the caller has is this */
    const struct explore_setup *setup;
    struct limit *limit;
    int64_t bound_ms;
    enum baton_err err;
    struct baton_error error;
};

static void scout_in_child(void *arg)
{
    struct scouted *scouted = arg;
    const struct explore_setup *setup = scouted->setup;
    struct player *player = calloc(1, sizeof *player);

    scouted->err = player_init(player, setup, INT64_MAX / 4, &scouted->error);
    player->limit = scouted->limit;
    if (scouted->err == BATON_OK) {
        bool more = true;

        player_begin(player, SEQUENCE_ONE);
        while (more && run_controller(player->run) == NULL) { /* a shared group is taken first */
            run_step(player->run, SCENARIO_TAIL_MS, &more, &scouted->error);
        }
        scouted->bound_ms = setup->bound_ms > 0
                                ? setup->bound_ms
                                : explore_bound_ms(
                                      policy_table(controller_policy(run_controller(player->run))),
                                      setup->run.peers);
        player->bound_ms = scouted->bound_ms;
        scouted->err = fault_list_fill(&scouted->menu, player, &scouted->error);
    }
}

enum baton_err child_scout(
    const struct explore_setup *setup, struct limit *limit, struct menu **menu, int64_t *bound_ms,
    struct baton_error *error)
{
    struct scouted *scouted = pages_new(sizeof *scouted, true);
    enum baton_err err;

    scouted->setup = setup;
    scouted->limit = limit;
    err = in_child(scout_in_child, scouted, setup, limit, error);
    if (err == BATON_OK && scouted->err != BATON_OK) {
        err = baton_fail(error, scouted->err, "%s", scouted->error.text);
    }
    if (err != BATON_OK) {
        pages_free(scouted, sizeof *scouted);
        return err;
    }
    *bound_ms = scouted->bound_ms;
    *menu = &scouted->menu;
    return BATON_OK;
}

void child_forget(struct menu *menu)
{
    pages_free((struct scouted *)(void *)menu, sizeof(struct scouted));
}

/* ---- What was found ----------------------------------------------------------------------- */

#define SCENARIO_TEXT_MAX (64 * 1024)
#define REPORT_MORE_MS    300 /* beyond the time, to shorten it */

struct written { /* by the child that writes the scenario */
    const struct work *work;
    struct unit_result *found;
    struct explore_failure failure;
    struct baton_error error;
    char text[SCENARIO_TEXT_MAX];
};

static void report_in_child(void *arg)
{
    struct written *written = arg;
    const struct work *work = written->work;
    struct unit_result *found = written->found;
    struct explore_failure *failure = &written->failure;
    struct player *player = calloc(1, sizeof *player);
    char *text;

    if (player_init(player, work->setup, work->bound_ms, &written->error) != BATON_OK) {
        _exit(1);
    }
    player->limit = work->limit;
    time_limit_extend(work->limit, REPORT_MORE_MS);
    failure->cut = !shrink(player, &found->sequence, &found->verdict);
    text = scenario_writer_write(player, &found->sequence, &found->verdict, found->seed);
    summary_write(
        run_sim(player->run), &found->sequence, &found->verdict, failure->summary,
        sizeof failure->summary);
    failure->kind = found->verdict.kind;
    memcpy(failure->text, found->verdict.text, sizeof failure->text);
    failure->faults = found->sequence.n;
    snprintf(written->text, sizeof written->text, "%s", text); /* one that is cut does not replay */
    failure->replays = scenario_writer_replays(player, text, &found->verdict, &written->error);
    failure->untried = !failure->replays && written->error.code == BATON_TIMEOUT;
}

enum baton_err child_report(
    const struct work *work, struct unit_result *found, struct explore_failure *failure,
    struct baton_error *error)
{
    struct written *written = pages_new(sizeof *written, true);
    enum baton_err err;

    written->work = work;
    written->found = found;
    err = in_child(report_in_child, written, work->setup, work->limit, error);
    if (err == BATON_OK) {
        *failure = written->failure;
        failure->seed = found->seed;
        failure->scenario = strdup(written->text);
    }
    pages_free(written, sizeof *written);
    return err;
}
