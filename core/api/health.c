#include "api/health.h"

#include "api/client.h"

#include <errno.h>
#include <event2/event.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CALLERS_MAX 64   /* connection limit; a new connection evicts the oldest */
#define REQUEST_MAX 2048 /* bytes of an HTTP request that are read; the rest is ignored */

static const struct timeval each_second = {1, 0};
static const struct timeval request_timeout = {5, 0};

struct caller {
    struct health *health;
    struct event *readable; /* read event of the connection; NULL if this struct is unused */
    size_t used;
    char request[REQUEST_MAX];
};

struct health {
    struct control *control;
    char where[80];         /* listen address: "10.9.0.1:7401", "[::]:7401" */
    struct event *listener; /* NULL until the socket is listening */
    struct event *tick;
    bool warned;
    unsigned next;
    struct caller caller[CALLERS_MAX];
};

static void close_event(struct event **event)
{
    if (*event != NULL) {
        int fd = event_get_fd(*event);

        event_free(*event);
        close(fd);
        *event = NULL;
    }
}

/* Returns true if this node serves the group that the request's path names. Any HTTP method is
 * accepted, because HAProxy uses OPTIONS by default. */
static bool is_served_here(const struct control *control, const char *request)
{
    const struct control_setup *setup = &control->setup;
    const char *path = request + strcspn(request, " \n");
    size_t len;

    if (strncmp(path, " /", 2) != 0) {
        return false;
    }
    path += 2;
    len = strcspn(path, " ?\r\n");
    for (int i = 0; i < setup->n_controllers; i++) {
        const struct group *group = controller_group(setup->controller[i]);

        if (len == 0 ? setup->n_controllers == 1
                     : len == strlen(group->name) && memcmp(path, group->name, len) == 0) {
            return group_is_serving_locally(group, world_now_ms(setup->world));
        }
    }
    return false;
}

static void send_response(const struct caller *caller, int fd)
{
    char answer[128];
    int len = snprintf(
        answer, sizeof answer,
        "HTTP/1.1 %s\r\nContent-Length: 0\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n",
        is_served_here(caller->health->control, caller->request) ? "200 OK"
                                                                 : "503 Service Unavailable");

    /* The response fits into a new socket's send buffer. An error means that the client has
     * gone. */
    (void)send(fd, answer, (size_t)len, MSG_NOSIGNAL);
}

/* Responds only after the end of the headers: closing with unread bytes would reset the
 * connection. */
static void on_readable(evutil_socket_t fd, short what, void *arg)
{
    struct caller *caller = arg;
    ssize_t n = (what & EV_READ) != 0
                    ? read(fd, caller->request + caller->used, REQUEST_MAX - 1 - caller->used)
                    : 0;

    if (n > 0) {
        caller->used += (size_t)n;
        caller->request[caller->used] = '\0';
        if (caller->used < REQUEST_MAX - 1 && strstr(caller->request, "\n\r\n") == NULL &&
            strstr(caller->request, "\n\n") == NULL) {
            return;
        }
        send_response(caller, fd);
    }
    close_event(&caller->readable);
}

/* Accepts one connection per loop iteration, so that a flood can't delay a lease renewal. */
static void on_accept(evutil_socket_t listener, short what, void *arg)
{
    struct health *health = arg;
    /* cppcheck-suppress nullPointer ; accept4 allows NULL for the address */
    int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    struct caller *caller;

    (void)what;
    if (fd < 0) {
        /* Avoid a busy loop on a persistent error; the timer re-enables the listener. */
        if (errno != EAGAIN && errno != ECONNABORTED) {
            event_del(health->listener);
        }
        return;
    }
    caller = &health->caller[health->next++ % CALLERS_MAX];
    close_event(&caller->readable);
    caller->health = health;
    caller->used = 0;
    caller->readable =
        event_new(health->control->setup.base, fd, EV_READ | EV_PERSIST, on_readable, caller);
    event_add(caller->readable, &request_timeout);
}

/* Opens a listening socket on `where`. Returns the descriptor, or -1 with errno set. */
static int open_listener(const char *where)
{
    struct sockaddr_storage address = {0};
    int len = sizeof address, fd, why;

    evutil_parse_sockaddr_port(where, (struct sockaddr *)&address, &len);
    fd = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || (evutil_make_listen_socket_reuseable(fd) == 0 &&
                   bind(fd, (struct sockaddr *)&address, (socklen_t)len) == 0 &&
                   listen(fd, SOMAXCONN) == 0)) {
        return fd;
    }
    why = errno;
    close(fd);
    errno = why;
    return -1;
}

static void ensure_listener(struct health *health)
{
    if (health->listener == NULL) {
        int fd = open_listener(health->where);

        if (fd < 0) {
            if (!health->warned) {
                control_log(
                    health->control, WORLD_ALERT,
                    "the health address can't listen on %s: %s. Load balancers send no client to "
                    "this server. Free the port, or correct <health>; trying again each second",
                    health->where, strerror(errno));
            }
            health->warned = true;
            return;
        }
        control_log(
            health->control, WORLD_INFO, "the health endpoint for load balancers listens on %s",
            health->where);
        health->listener =
            event_new(health->control->setup.base, fd, EV_READ | EV_PERSIST, on_accept, health);
    }
    event_add(health->listener, NULL);
}

static void on_retry(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    ensure_listener(arg);
}

struct health *health_new(struct control *control, const char *address, int port)
{
    struct health *health = calloc(1, sizeof *health);

    health->control = control;
    snprintf(
        health->where, sizeof health->where, strchr(address, ':') != NULL ? "[%s]:%d" : "%s:%d",
        address, port);
    health->tick = event_new(control->setup.base, -1, EV_PERSIST, on_retry, health);
    event_add(health->tick, &each_second);
    ensure_listener(health);
    return health;
}

void health_free(struct health *health)
{
    if (health == NULL) {
        return;
    }
    for (int i = 0; i < CALLERS_MAX; i++) {
        close_event(&health->caller[i].readable);
    }
    close_event(&health->listener);
    event_free(health->tick);
    free(health);
}
