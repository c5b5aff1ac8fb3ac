/* The guardian's log. A separate process writes it, so the guardian never blocks on a disk. */
#include "base/date.h"
#include "programs/guardian/internal.h"
#include "system/journald.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#define LOG_LINE_MAX      512
#define LOGGER_RESTART_MS 1000 /* minimum interval between starts of the logger */

/* One log line for the logger process. The unused end of `text` is not sent. */
struct log_packet {
    int priority;
    char group[GUARDIAN_NAME_MAX];
    char text[LOG_LINE_MAX];
};

/* ---- The logger process ---- */

/* Appends a line to the log file, which is reopened each time in case it was rotated. */
static void write_file(const char *path, pid_t pid, const char *text)
{
    char line[LOG_LINE_MAX + 128], when[DATE_SIZE];
    int fd = path != NULL ? open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640) : 2, len;
    struct timespec now;

    if (fd < 0) {
        return;
    }
    clock_gettime(CLOCK_REALTIME, &now);
    date_format(now.tv_sec * INT64_C(1000) + now.tv_nsec / 1000000, true, when);
    len = snprintf(line, sizeof line, "%s baton-guardian[%d]: %s\n", when, (int)pid, text);
    if (write(fd, line, (size_t)len) != len) {
        errno = 0; /* a logging error can't be reported anywhere */
    }
    if (path != NULL) {
        close(fd);
    }
}

static void write_syslog(pid_t pid, int priority, const char *text)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX, .sun_path = "/dev/log"};
    char line[LOG_LINE_MAX + 64];
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), len;

    if (fd < 0) {
        return;
    }
    len = snprintf(
        line, sizeof line, "<%d>baton-guardian[%d]: %s", LOG_DAEMON | priority, (int)pid, text);
    sendto(fd, line, (size_t)len, MSG_NOSIGNAL, (struct sockaddr *)&to, sizeof to);
    close(fd);
}

static void run_logger(int from, const char *path, pid_t pid)
{
    struct log_packet packet;
    struct journald_line line = {
        .message = packet.text, .group = packet.group, .event = "guardian"};
    bool in_journal = journald_is_stream(STDERR_FILENO);
    ssize_t n;

    for (;;) {
        n = recv(from, &packet, sizeof packet, 0);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) { /* EOF: the guardian has exited */
            _exit(0);
        }
        /* Skip stderr if it goes to the systemd journal, which would get the line twice. */
        if (path != NULL || getenv("JOURNAL_STREAM") == NULL) {
            write_file(path, pid, packet.text);
        }
        line.priority = packet.priority;
        if (!in_journal || !journald_send(&line)) {
            write_syslog(pid, packet.priority, packet.text);
        }
    }
}

bool logger_start(struct guardian *g)
{
    pid_t guardian = getpid();
    int pair[2];

    g->logger_ms = guardian_now_ms();
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0) {
        return false;
    }
    g->logger = fork();
    if (g->logger < 0) {
        g->logger = 0;
        close(pair[0]);
        close(pair[1]);
        return false;
    }
    if (g->logger == 0) {
        sigset_t all;

        sigfillset(&all); /* the logger exits only at EOF, so no line is lost */
        sigprocmask(SIG_SETMASK, &all, NULL);
        dup2(pair[1], 3);
        close_range(4, ~0U, 0);
        run_logger(3, g->log_path, guardian);
    }
    close(pair[1]);
    g->log = pair[0];
    return true;
}

void logger_close(struct guardian *g)
{
    close(g->log);
    g->log = -1;
    g->logger = 0;
}

/* ---- The guardian process ---- */

void logger_write(struct guardian *g, const char *group, int priority, const char *format, ...)
{
    struct log_packet packet = {.priority = priority};
    va_list args;
    size_t len;

    snprintf(packet.group, sizeof packet.group, "%s", group);
    va_start(args, format);
    vsnprintf(packet.text, sizeof packet.text, format, args);
    va_end(args);
    len = strlen(packet.text);
    /* Replace control characters, so that a group name can't forge a log line. */
    for (size_t i = 0; i < len; i++) {
        if ((unsigned char)packet.text[i] < ' ' || packet.text[i] == 127) {
            packet.text[i] = '?';
        }
    }
    if (g->logger == 0 && guardian_now_ms() - g->logger_ms >= LOGGER_RESTART_MS) {
        logger_start(g);
    }
    send(g->log, &packet, offsetof(struct log_packet, text) + len + 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}
