/* A server for thousands of probes, on every loopback address of its network namespace:
 *
 *   bench_answer PORT EVERY_MS      SMTP on PORT, HTTP on PORT + 1, until SIGTERM
 *
 * At exit it prints "CONNECTIONS MEDIAN P99 MAX": the number of connections since the last SIGUSR1,
 * and their delays in ms. Each address and port should be probed every EVERY_MS; the delay is the
 * time by which the gap between two connections exceeds that. */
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
#include <time.h>
#include <unistd.h>

#define EVENTS   256
#define PLACES   (1u << 18) /* hash table slots; a power of two */
#define LATE_MAX 10000      /* histogram buckets of 0.1 ms */

static struct place {
    uint64_t key; /* 0: free */
    double last_ms;
} places[PLACES];
static double latest;
static long late[LATE_MAX + 1], n_late, n_connections;
static volatile sig_atomic_t stopping, reset_requested;

static double now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void on_signal(int signal_number)
{
    if (signal_number == SIGTERM) {
        stopping = 1;
    } else {
        reset_requested = 1;
    }
}

static void reset_statistics(void)
{
    reset_requested = 0;
    n_connections = n_late = 0;
    latest = 0;
    memset(late, 0, sizeof late);
}

static void record_connection(int fd, double every_ms)
{
    struct sockaddr_in at = {0};
    socklen_t len = sizeof at;
    double now = now_ms(), by;
    uint64_t key;
    unsigned i;

    n_connections++;
    if (getsockname(fd, (struct sockaddr *)&at, &len) != 0) {
        return;
    }
    key = (uint64_t)ntohl(at.sin_addr.s_addr) << 16 | ntohs(at.sin_port);
    for (i = (unsigned)(key * 0x9e3779b97f4a7c15u >> 46); places[i].key != key;
         i = (i + 1) % PLACES) {
        if (places[i].key == 0) {
            places[i] = (struct place){key, now};
            return;
        }
    }
    by = now - places[i].last_ms - every_ms;
    places[i].last_ms = now;
    latest = by > latest ? by : latest;
    late[by <= 0 ? 0 : by * 10 >= LATE_MAX ? LATE_MAX : (int)(by * 10)]++;
    n_late++;
}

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
        quits = strncasecmp(at, "QUIT", 4) == 0;
        used += snprintf(
            response + used, sizeof response - (size_t)used, "%s\r\n",
            quits                             ? "221 bye"
            : strncasecmp(at, "EHLO", 4) == 0 ? "250-server\r\n250 PIPELINING"
                                              : "250 ok");
    }
    send_text(fd, response);
    return !quits;
}

static void accept_all(int poll_fd, int listener, bool greets, double every_ms)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLRDHUP};

    for (;;) {
        struct sockaddr_in from;
        socklen_t len = sizeof from;
        int fd = accept4(listener, (struct sockaddr *)&from, &len, SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (fd < 0) {
            return;
        }
        record_connection(fd, every_ms);
        if (greets) {
            send_text(fd, "220 server ESMTP\r\n");
        }
        event.data.fd = fd;
        epoll_ctl(poll_fd, EPOLL_CTL_ADD, fd, &event);
    }
}

static double delay_percentile(double share)
{
    long sum = 0;
    int i;

    for (i = 0; i < LATE_MAX && (double)(sum += late[i]) < share * (double)n_late; i++) {
    }
    return i / 10.0;
}

int main(int argc, char **argv)
{
    int port = argc == 3 ? atoi(argv[1]) : 0, poll_fd, i, n;
    double every_ms = argc == 3 ? atof(argv[2]) : 0;
    struct epoll_event events[EVENTS], event = {.events = EPOLLIN};
    int listener[2];

    if (port <= 0) {
        fputs("usage: bench_answer PORT EVERY_MS\n", stderr);
        return 2;
    }
    poll_fd = epoll_create1(EPOLL_CLOEXEC);
    signal(SIGTERM, on_signal);
    signal(SIGUSR1, on_signal);
    signal(SIGPIPE, SIG_IGN);
    for (i = 0; i < 2; i++) {
        event.data.fd = listener[i] = listen_on(port + i);
        epoll_ctl(poll_fd, EPOLL_CTL_ADD, listener[i], &event);
    }
    while (!stopping) {
        n = epoll_wait(poll_fd, events, EVENTS, 1000);
        if (reset_requested) {
            reset_statistics();
        }
        for (i = 0; i < n; i++) {
            int fd = events[i].data.fd;

            if (fd == listener[0] || fd == listener[1]) {
                accept_all(poll_fd, fd, fd == listener[0], every_ms);
            } else if (!handle_request(fd)) {
                close(fd);
            }
        }
    }
    printf(
        "%ld %.1f %.1f %.0f\n", n_connections, delay_percentile(0.5), delay_percentile(0.99),
        latest);
    return 0;
}
