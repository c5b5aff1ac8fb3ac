/* Tests that the seccomp filter denies new namespaces but allows programs and threads. */
#include "system/syscall_filter.h"
#include "unit.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define NOBODY 65534

static void load_filter(void)
{
    char why[256];

    if (geteuid() == 0) {
        ck_assert_int_eq(setresuid(NOBODY, NOBODY, NOBODY), 0);
    }
    ck_assert_msg(syscall_filter_load(why, sizeof why), "%s", why);
}

static const int namespaces[] = {CLONE_NEWNS,   CLONE_NEWCGROUP, CLONE_NEWUTS, CLONE_NEWIPC,
                                 CLONE_NEWUSER, CLONE_NEWPID,    CLONE_NEWNET};

TEST_EACH(no_namespace_can_be_made, COUNT(namespaces))
{
    long pid;

    load_filter();
    ck_assert_int_eq(unshare(namespaces[_i]), -1);
    ck_assert_int_eq(errno, EPERM);
    pid = syscall(SYS_clone, CLONE_NEWUSER | namespaces[_i] | SIGCHLD, 0, 0, 0, 0);
    if (pid == 0) {
        _exit(0);
    }
    ck_assert_int_eq(pid, -1);
    ck_assert_int_eq(errno, EPERM);
    ck_assert_int_eq(syscall(SYS_clone3, NULL, 0), -1);
    ck_assert_int_eq(errno, ENOSYS);
}

static void *run_thread(void *arg)
{
    return arg;
}

TEST(programs_and_threads_start)
{
    char name[] = "true", *argv[] = {name, NULL};
    int status = -1;
    pthread_t thread;
    void *back = NULL;
    pid_t pid;

    load_filter();
    ck_assert_int_eq(posix_spawnp(&pid, name, NULL, NULL, argv, NULL), 0);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
    ck_assert_int_eq(pthread_create(&thread, NULL, run_thread, name), 0);
    ck_assert_int_eq(pthread_join(thread, &back), 0);
    ck_assert_ptr_eq(back, name);
}
