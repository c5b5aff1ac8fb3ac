#include "system/journald.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define JOURNALD_FIELDS 7

bool journald_is_stream(int fd)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat status;
    char own[48];

    if (stream == NULL || fstat(fd, &status) != 0) {
        return false;
    }
    snprintf(own, sizeof own, "%ju:%ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
    return strcmp(stream, own) == 0;
}

static void append_iovec(struct msghdr *datagram, const char *text, size_t len)
{
    datagram->msg_iov[datagram->msg_iovlen++] = (struct iovec){(void *)(uintptr_t)text, len};
}

/* Appends a field unless `value` is empty. Cuts it at a newline, which could forge a field. */
static void add_field(struct msghdr *datagram, const char *name, const char *value)
{
    if (value != NULL && value[0] != '\0') {
        append_iovec(datagram, name, strlen(name));
        append_iovec(datagram, value, strcspn(value, "\n"));
        append_iovec(datagram, "\n", 1);
    }
}

bool journald_send(const struct journald_line *line)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX, .sun_path = "/run/systemd/journal/socket"};
    struct iovec piece[3 * JOURNALD_FIELDS];
    struct msghdr datagram = {.msg_name = &to, .msg_namelen = sizeof to, .msg_iov = piece};
    const char priority[] = {(char)('0' + line->priority), '\0'};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool sent;

    if (fd < 0) {
        return false;
    }
    add_field(&datagram, "MESSAGE=", line->message);
    add_field(&datagram, "PRIORITY=", priority);
    add_field(&datagram, "SYSLOG_FACILITY=", "3"); /* the syslog facility "daemon" */
    add_field(&datagram, "SYSLOG_IDENTIFIER=", program_invocation_short_name);
    add_field(&datagram, "BATON_GROUP=", line->group);
    add_field(&datagram, "BATON_NODE=", line->node);
    add_field(&datagram, "BATON_EVENT=", line->event);
    sent = sendmsg(fd, &datagram, MSG_NOSIGNAL) >= 0;
    close(fd);
    return sent;
}
