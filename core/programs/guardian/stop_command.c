/* Runs one of the guardian's commands for stopping a service (stop, kill or sync) in a child. */
#include "programs/guardian/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Resets oom_score_adj, so that a stop command does not inherit the guardian's OOM protection. */
static void reset_oom_score(void)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    if (fd >= 0) {
        if (write(fd, "0", 1) != 1) {
            errno = 0; /* on failure the inherited OOM score stays */
        }
        close(fd);
    }
}

/* Executes the stop script. The script is passed in the environment, because `pkill -f` in a stop
 * command would match it on the command line. */
static void exec_script(const struct guarded_group *guarded, const char *stage)
{
    char group[sizeof "BATON_GROUP=" + GUARDIAN_NAME_MAX], epoch[64];
    char script[sizeof "BATON_SCRIPT=" + STOP_LIST_MAX];
    char path[] = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    char language[] = "LANG=C.UTF-8";
    char *const env[] = {path, language, group, epoch, script, NULL};

    snprintf(group, sizeof group, "BATON_GROUP=%s", guarded->name);
    snprintf(epoch, sizeof epoch, "BATON_EPOCH=%" PRId64, guarded->epoch);
    snprintf(script, sizeof script, "BATON_SCRIPT=%s", stop_list_script(guarded->stop_list));
    execle(
        "/bin/sh", "sh", "-c", "eval \"unset BATON_SCRIPT; $BATON_SCRIPT\"", "sh", stage,
        (char *)NULL, env);
}

static void prepare_child(int null, int errors)
{
    sigset_t none;

    setpgid(0, 0);
    for (int number = 1; number < NSIG; number++) {
        signal(number, SIG_DFL);
    }
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (dup2(null, 0) != 0 || dup2(null, 1) != 1 || dup2(errors, 2) != 2 || chdir("/") != 0) {
        _exit(127);
    }
    /* Close the socket and lock file now, because exec may block forever on a failed disk. */
    close_range(3, ~0U, 0);
    reset_oom_score();
}

pid_t stop_command_spawn(struct guardian *g, const struct guarded_group *guarded, const char *stage)
{
    pid_t pid = fork();

    if (pid == 0) {
        prepare_child(g->null, guarded->errors >= 0 ? guarded->errors : g->null);
        exec_script(guarded, stage);
        _exit(127);
    }
    if (pid > 0) {
        setpgid(pid, pid); /* the child does the same; either process may run first */
    }
    return pid;
}
