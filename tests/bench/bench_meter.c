/* A service that sends its name, and a client that measures outages by connecting continuously.
 *
 *   bench_meter serve NAME PORT        sends "220 NAME" on each connection, and keeps it open
 *                                      until the client closes it, as a mail server does
 *   bench_meter watch HOST PORT MS     connects every MS milliseconds, and prints a line for each
 *                                      response: its CLOCK_MONOTONIC time in ms, and the name
 *
 * Both are single-threaded and non-blocking. A connection without a response is closed after a
 * second, and does not delay the others. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define CONNECTIONS_MAX 1024
#define TIMEOUT_MS      1000.0

static double now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static int fail(const char *what)
{
    fprintf(stderr, "bench_meter: %s: %s\n", what, strerror(errno));
    return 1;
}

static struct pollfd connections[CONNECTIONS_MAX];
static double began[CONNECTIONS_MAX];
static int n_connections;

/* Closes a connection with a TCP reset, since TIME_WAIT would use up all local ports. */
static void close_connection(int i)
{
    struct linger none = {1, 0};

    setsockopt(connections[i].fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
    close(connections[i].fd);
    n_connections--;
    connections[i] = connections[n_connections];
    began[i] = began[n_connections];
}

static bool add_connection(int fd, double now)
{
    if (n_connections == CONNECTIONS_MAX) {
        return false;
    }
    connections[n_connections] = (struct pollfd){.fd = fd, .events = POLLIN};
    began[n_connections++] = now;
    return true;
}

static int serve(const char *name, int port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
    char line[128];
    int len = snprintf(line, sizeof line, "220 %s\r\n", name);

    if (listener < 0 || setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        bind(listener, (struct sockaddr *)&at, sizeof at) != 0 || listen(listener, 1024) != 0) {
        return fail("can't listen");
    }
    connections[0] = (struct pollfd){.fd = listener, .events = POLLIN};
    n_connections = 1;
    for (;;) {
        int i;

        if (poll(connections, (nfds_t)n_connections, -1) < 0 && errno != EINTR) {
            return fail("can't wait");
        }
        for (i = n_connections - 1; i > 0; i--) {
            if (connections[i].revents != 0 && read(connections[i].fd, line + len, 1) <= 0) {
                close_connection(i);
            }
        }
        if ((connections[0].revents & POLLIN) != 0) {
            struct sockaddr_in from;
            socklen_t from_len = sizeof from;
            int fd = accept4(listener, (struct sockaddr *)&from, &from_len, SOCK_CLOEXEC);

            if (fd < 0) {
                continue;
            }
            if (write(fd, line, (size_t)len) != len || !add_connection(fd, 0)) {
                close(fd);
            }
        }
    }
}

static void open_connection(const struct sockaddr_in *host, double now)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    bool is_connecting;

    if (fd < 0) {
        return;
    }
    is_connecting =
        connect(fd, (const struct sockaddr *)host, sizeof *host) == 0 || errno == EINPROGRESS;
    if (!is_connecting || !add_connection(fd, now)) {
        close(fd);
    }
}

/* Prints the server's greeting, if there is one, and closes the connection. */
static void read_greeting(int i)
{
    char line[128];
    ssize_t len = read(connections[i].fd, line, sizeof line - 1);

    if (len > 4) {
        line[len] = '\0';
        line[strcspn(line, "\r\n")] = '\0';
        printf("%.3f %s\n", now_ms(), line + 4);
        fflush(stdout);
    }
    close_connection(i);
}

static int watch(const char *name, int port, double every)
{
    struct sockaddr_in host = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    double next = now_ms();

    if (inet_pton(AF_INET, name, &host.sin_addr) != 1) {
        fprintf(stderr, "bench_meter: %s is not an IP address\n", name);
        return 2;
    }
    for (;;) {
        double now = now_ms(), rest = next > now ? next - now : 0;
        struct timespec wait = {0, (long)(rest * 1e6)};
        int i;

        ppoll(connections, (nfds_t)n_connections, &wait, NULL);
        for (i = n_connections - 1; i >= 0; i--) {
            if (connections[i].revents != 0) {
                read_greeting(i);
            } else if (now - began[i] > TIMEOUT_MS) {
                close_connection(i);
            }
        }
        now = now_ms();
        if (now >= next) {
            open_connection(&host, now);
            next += every;
            next = next < now ? now : next; /* missed intervals are skipped */
        }
    }
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "serve") == 0) {
        return serve(argv[2], atoi(argv[3]));
    }
    if (argc == 5 && strcmp(argv[1], "watch") == 0 && atof(argv[4]) >= 1) {
        return watch(argv[2], atoi(argv[3]), atof(argv[4]));
    }
    fputs("usage: bench_meter serve NAME PORT | watch HOST PORT MILLISECONDS\n", stderr);
    return 2;
}
