/* Implements WORLD_PROCESS, which waits for a local process to exit. A pidfd reports the exit
 * immediately, and is not affected by PID reuse. */
#include "live/request.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

struct process {
    struct live_request head;
    struct event *event;
    int fd;
};

/* Returns the PID in `file`, or 0 with an error message in `why`. */
static pid_t read_pid_file(const char *file, char *why, size_t why_size)
{
    int fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char text[32] = "";
    ssize_t got = fd >= 0 ? read(fd, text, sizeof text - 1) : -1;
    long pid = got > 0 ? strtol(text, NULL, 10) : 0;

    if (got < 0) {
        snprintf(why, why_size, "pid file %.200s: %s", file, strerror(errno));
    } else if (pid <= 0 || pid != (pid_t)pid) {
        snprintf(why, why_size, "pid file %.200s contains no valid PID", file);
        pid = 0;
    }
    if (fd >= 0) {
        close(fd);
    }
    return (pid_t)pid;
}

static void on_exited(evutil_socket_t fd, short what, void *arg)
{
    struct process *process = arg;

    (void)fd;
    (void)what;
    live_request_end_printf(&process->head, WORLD_FAIL, -1, "the process has ended");
}

static bool watch_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct process *process = (struct process *)request;
    pid_t pid = read_pid_file(wanted->u.process.pid_file, why, why_size);

    process->fd = -1;
    if (pid == 0) {
        return false;
    }
    process->fd = pidfd_open(pid, 0);
    if (process->fd < 0 && errno == ESRCH) {
        live_request_end_printf(request, WORLD_FAIL, -1, "there is no process %d", (int)pid);
        return true;
    }
    if (process->fd < 0) {
        snprintf(why, why_size, "process %d can't be watched: %s", (int)pid, strerror(errno));
        return false;
    }
    process->event = event_new(request->live->base, process->fd, EV_READ, on_exited, process);
    if (event_add(process->event, NULL) != 0) {
        snprintf(why, why_size, "process %d can't be watched: %s", (int)pid, strerror(errno));
        return false;
    }
    return true;
}

static void watch_stop(struct live_request *request)
{
    struct process *process = (struct process *)request;

    if (process->event != NULL) {
        event_free(process->event);
    }
    if (process->fd >= 0) {
        close(process->fd);
    }
}

const struct live_kind live_kind_process = {
    .size = sizeof(struct process),
    .start = watch_start,
    .stop = watch_stop,
    .on_deadline = WORLD_OK,
    .observes = true,
};
