/* The init process of a lab server that has no namespaces of its own (see level-loopback). As a
 * child subreaper it inherits all orphaned descendants, including daemons, so it can power the
 * server off by killing its children until none is left. While the server is on, this process holds
 * a lock on FILE, and FILE contains its PID. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define OFF_SECONDS 10 /* timeout for processes that are stuck in the kernel */

static int report_error(const char *what)
{
    fprintf(stderr, "loopback_init: %s: %s\n", what, strerror(errno));
    return 1;
}

static pid_t read_parent_pid(const char *pid)
{
    char path[64], text[512];
    snprintf(path, sizeof path, "/proc/%.20s/stat", pid);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return 0; /* the process has exited */
    }
    size_t len = fread(text, 1, sizeof text - 1, file);
    fclose(file);
    text[len] = '\0';
    int parent = 0;
    const char *name_end = strrchr(text, ')'); /* the process name may contain ')' */
    if (name_end != NULL) {
        sscanf(name_end, ") %*c %d", &parent);
    }
    return parent;
}

static int kill_children(void)
{
    DIR *proc = opendir("/proc");
    if (proc == NULL) {
        return -1;
    }
    int killed = 0;
    for (struct dirent *entry; (entry = readdir(proc)) != NULL;) {
        pid_t pid = atoi(entry->d_name);
        if (pid > 0 && read_parent_pid(entry->d_name) == getpid() && kill(pid, SIGKILL) == 0) {
            killed++;
        }
    }
    closedir(proc);
    return killed;
}

/* Kills children until waitpid() reports ECHILD, which means that no descendant is left. */
static int kill_descendants(void)
{
    for (;;) {
        int killed = kill_children();
        if (killed < 0) {
            return report_error("/proc");
        }
        do {
            if (waitpid(-1, NULL, 0) < 0 && errno == ECHILD) {
                return 0;
            }
        } while (--killed > 0);
    }
}

static int run_server(const char *path, char **command)
{
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    if (fd < 0 || fcntl(fd, F_SETLK, &lock) != 0) {
        return report_error(path);
    }
    dprintf(fd, "%d\n", getpid());
    sigset_t signals, before;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGCHLD);
    sigprocmask(SIG_BLOCK, &signals, &before);
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) {
        return report_error("prctl");
    }
    pid_t child = fork();
    if (child < 0) {
        return report_error("fork");
    }
    if (child == 0) {
        sigprocmask(SIG_SETMASK, &before, NULL);
        execvp(command[0], command);
        _exit(report_error(command[0]));
    }
    pid_t ended = 0;
    while (ended >= 0) { /* -1: no child is left */
        int signal;
        sigwait(&signals, &signal);
        if (signal == SIGTERM && kill_descendants() != 0) {
            return 1;
        }
        while ((ended = waitpid(-1, NULL, WNOHANG)) > 0) {
            ;
        }
    }
    return ftruncate(fd, 0) == 0 ? 0 : report_error(path);
}

/* Sends SIGTERM to the process that holds the lock, and waits until the lock is released. */
static int terminate_lock_owner(int fd, const char *path)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    if (fcntl(fd, F_GETLK, &lock) != 0) {
        return report_error(path);
    }
    if (lock.l_type == F_UNLCK) {
        return 0;
    }
    if (lock.l_pid <= 0 || (kill(lock.l_pid, SIGTERM) != 0 && errno != ESRCH)) {
        return report_error("the server's first process");
    }
    alarm(OFF_SECONDS);
    lock.l_type = F_WRLCK;
    return fcntl(fd, F_SETLKW, &lock) == 0 ? 0 : report_error(path);
}

static int power_off_server(const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    int result;

    if (fd < 0) {
        return errno == ENOENT ? 0 : report_error(path); /* the server was never started */
    }
    result = terminate_lock_owner(fd, path);
    close(fd);
    return result;
}

int main(int argc, char **argv)
{
    if (argc > 3 && strcmp(argv[1], "run") == 0) {
        return run_server(argv[2], argv + 3);
    }
    if (argc == 3 && strcmp(argv[1], "off") == 0) {
        return power_off_server(argv[2]);
    }
    fputs("usage: loopback_init run FILE COMMAND... | off FILE\n", stderr);
    return 2;
}
