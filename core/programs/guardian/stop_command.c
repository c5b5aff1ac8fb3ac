/* A stage of the stop list as a child. */
#include "programs/guardian/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The guardian is not to be killed for want of memory; what it runs may be. */
static void become_killable(void)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    if (fd >= 0) {
        if (write(fd, "0", 1) != 1) {
            errno = 0; /* it stays as it is */
        }
        close(fd);
    }
}

/* The script is not an argument, where `pkill -f` in a stop command would match it. */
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
    /* Before exec, which a dead disk may hold for ever: none must keep the socket and its lock. */
    close_range(3, ~0U, 0);
    become_killable();
}

pid_t stop_command_run(struct guardian *g, const struct guarded_group *guarded, const char *stage)
{
    pid_t pid = fork();

    if (pid == 0) {
        prepare_child(g->null, guarded->errors >= 0 ? guarded->errors : g->null);
        exec_script(guarded, stage);
        _exit(127);
    }
    if (pid > 0) {
        setpgid(pid, pid); /* whoever of the two is first */
    }
    return pid;
}
