/* A server for thousands of probes, on every loopback address of its network namespace:
 *
 *   bench_answer PORT      SMTP on PORT, HTTP on PORT + 1, until it is killed */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define EVENTS 256

static int listen_on(int port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), yes = 1;

    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        bind(fd, (struct sockaddr *)&at, sizeof at) != 0 || listen(fd, 4096) != 0) {
        perror("bench_answer: can't listen");
        exit(1);
    }
    return fd;
}

static void send_text(int fd, const char *text)
{
    (void)!write(fd, text, strlen(text));
}

/* Reads and answers a request. Returns true if the connection stays open. SMTP commands may be
 * pipelined (RFC 2920), as Postfix, Exim and Exchange allow. */
static bool handle_request(int fd)
{
    char line[1024], response[1024] = "", *rest;
    ssize_t len = read(fd, line, sizeof line - 1);
    bool quits = false;
    int used = 0;

    if (len <= 0) {
        return len < 0 && errno == EAGAIN;
    }
    line[len] = '\0';
    if (strstr(line, "HTTP/1.") != NULL) {
        send_text(fd, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok");
        return false;
    }
    for (char *at = strtok_r(line, "\r\n", &rest); at != NULL && used < 900;
         at = strtok_r(NULL, "\r\n", &rest)) {
        const char *reply = "250 ok";

        quits = strncasecmp(at, "QUIT", 4) == 0;
        if (quits) {
            reply = "221 bye";
        } else if (strncasecmp(at, "EHLO", 4) == 0) {
            reply = "250-server\r\n250 PIPELINING";
        }
        used += snprintf(response + used, sizeof response - (size_t)used, "%s\r\n", reply);
    }
    send_text(fd, response);
    return !quits;
}

static void accept_all(int poll_fd, int listener, bool greets)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLRDHUP};

    for (;;) {
        struct sockaddr_in from;
        socklen_t len = sizeof from;
        int fd = accept4(listener, (struct sockaddr *)&from, &len, SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (fd < 0) {
            return;
        }
        if (greets) {
            send_text(fd, "220 server ESMTP\r\n");
        }
        event.data.fd = fd;
        epoll_ctl(poll_fd, EPOLL_CTL_ADD, fd, &event);
    }
}

int main(int argc, char **argv)
{
    int port = argc == 2 ? atoi(argv[1]) : 0;
    int poll_fd, i, n;
    struct epoll_event events[EVENTS], event = {.events = EPOLLIN};
    int listener[2];

    if (port <= 0) {
        fputs("usage: bench_answer PORT\n", stderr);
        return 2;
    }
    poll_fd = epoll_create1(EPOLL_CLOEXEC);
    signal(SIGPIPE, SIG_IGN);
    for (i = 0; i < 2; i++) {
        event.data.fd = listener[i] = listen_on(port + i);
        epoll_ctl(poll_fd, EPOLL_CTL_ADD, listener[i], &event);
    }
    for (;;) {
        n = epoll_wait(poll_fd, events, EVENTS, -1);
        for (i = 0; i < n; i++) {
            int fd = events[i].data.fd;

            if (fd == listener[0] || fd == listener[1]) {
                accept_all(poll_fd, fd, fd == listener[0]);
            } else if (!handle_request(fd)) {
                close(fd);
            }
        }
    }
}
