/* The UNIX socket: its file, and how many may be connected to it. */
#include "api/http/internal.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/listener.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

struct api_socket {
    struct evhttp *http;
    struct evconnlistener *listener; /* of `http` */
    /* The last connection. evhttp gives it its descriptor after `on_client`: then it is counted. */
    struct bufferevent *newest;
    struct event *count;
    /* evhttp does not say when it closes one, so each is known again by its inode. */
    struct connection {
        int fd;
        ino_t inode; /* 0: there has been none */
    } connection[CONTROL_CLIENTS_MAX];
    char *path;
    bool made;
    unsigned long long device, inode; /* of the socket file that was made */
};

/* ---- Clients -------------------------------------------------------------------------- */

static bool is_open(const struct connection *connection)
{
    struct pollfd hung_up = {.fd = connection->fd};
    struct stat status;

    return connection->inode != 0 && fstat(connection->fd, &status) == 0 &&
           S_ISSOCK(status.st_mode) && status.st_ino == connection->inode &&
           poll(&hung_up, 1, 0) == 0;
}

int api_socket_clients(const struct api_socket *socket)
{
    int count = 0;

    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        count += is_open(&socket->connection[i]);
    }
    return count;
}

/* Past evhttp, which then finds the connection at its end. */
static void turn_away(int fd, const char *text)
{
    ssize_t n = send(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);

    (void)n;
    shutdown(fd, SHUT_RDWR);
}

static void count_newest(struct api_socket *socket)
{
    int fd = socket->newest != NULL ? bufferevent_getfd(socket->newest) : -1, place = 0;
    struct api_person person;
    struct stat status;

    if (fd >= 0 && fstat(fd, &status) == 0 && api_login_local(fd, &person)) {
        int room = person.may_act ? CONTROL_CLIENTS_MAX : CONTROL_LOOKERS_MAX;

        while (place < room && is_open(&socket->connection[place])) {
            place++;
        }
        /* evhttp has asked for that, too, but does not notice if the kernel refuses. */
        if (place < room && bufferevent_enable(socket->newest, EV_READ) == 0) {
            socket->connection[place] = (struct connection){fd, status.st_ino};
        } else {
            bufferevent_disable(socket->newest, EV_READ);
            turn_away(
                fd, "HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\n\r\n"
                    "{\"ok\":false,\"error\":{\"code\":\"limit\",\"text\":\"too many clients at "
                    "once; close one, or try again\"}}\n");
            bufferevent_trigger_event(socket->newest, BEV_EVENT_READING | BEV_EVENT_EOF, 0);
        }
    }
    if (socket->newest != NULL) {
        bufferevent_decref(socket->newest);
        socket->newest = NULL;
    }
}

static void on_count(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    count_newest(arg);
}

static struct bufferevent *on_client(struct event_base *base, void *arg)
{
    struct api_socket *socket = arg;
    struct bufferevent *stream = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);

    count_newest(socket);
    bufferevent_incref(stream);
    socket->newest = stream;
    event_active(socket->count, EV_TIMEOUT, 0);
    return stream;
}

void api_socket_tick(struct api_socket *socket)
{
    evconnlistener_enable(socket->listener);
}

/* ---- The socket file ------------------------------------------------------------------ */

/* Make the folder that the socket lies in; only its last part. */
static enum baton_err make_folder(const char *socket_path, struct baton_error *error)
{
    char folder[sizeof((struct sockaddr_un *)0)->sun_path];
    char *slash;

    snprintf(folder, sizeof folder, "%s", socket_path);
    slash = strrchr(folder, '/');
    if (slash == NULL || slash == folder) {
        return BATON_OK;
    }
    *slash = '\0';
    if (mkdir(folder, 0755) == 0) {
        /* The daemon's umask is stricter; who may look must be able to get here. */
        if (chmod(folder, 0755) != 0) {
            return baton_fail(error, BATON_IO, "%s: %s", folder, strerror(errno));
        }
        return BATON_OK;
    }
    if (errno != EEXIST) {
        return baton_fail(
            error, BATON_IO, "%s: can't make this folder for the control socket: %s", folder,
            strerror(errno));
    }
    return BATON_OK;
}

/* Out of the way with a socket file that nobody answers on, and with nothing else. */
static enum baton_err clear_path(const struct sockaddr_un *address, struct baton_error *error)
{
    struct stat status;
    int fd, failed;

    if (lstat(address->sun_path, &status) != 0) {
        return BATON_OK;
    }
    if (!S_ISSOCK(status.st_mode)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: exists and is not a socket; move it away or name another path", address->sun_path);
    }
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return baton_fail(error, BATON_IO, "no socket: %s", strerror(errno));
    }
    failed = connect(fd, (const struct sockaddr *)address, sizeof *address) == 0 ? 0 : errno;
    close(fd);
    if (failed != ECONNREFUSED) {
        return baton_fail(
            error, BATON_REFUSED, "%s: another daemon answers on it; stop that one first",
            address->sun_path);
    }
    if (unlink(address->sun_path) != 0 && errno != ENOENT) {
        return baton_fail(
            error, BATON_IO, "%s: can't remove the stale socket: %s", address->sun_path,
            strerror(errno));
    }
    return BATON_OK;
}

static enum baton_err open_socket(struct api_socket *to, int *out, struct baton_error *error)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat status;
    enum baton_err err;
    mode_t mask;
    int fd, bound;

    if (strlen(to->path) >= sizeof address.sun_path) {
        return baton_fail(
            error, BATON_INVALID, "%s: a socket's path has at most %zu bytes", to->path,
            sizeof address.sun_path - 1);
    }
    snprintf(address.sun_path, sizeof address.sun_path, "%s", to->path);
    err = make_folder(to->path, error);
    if (err == BATON_OK) {
        err = clear_path(&address, error);
    }
    if (err != BATON_OK) {
        return err;
    }
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return baton_fail(error, BATON_IO, "no socket: %s", strerror(errno));
    }
    mask = umask(0117); /* 0660 from its first moment */
    bound = bind(fd, (struct sockaddr *)&address, sizeof address);
    umask(mask);
    if (bound != 0 || lstat(to->path, &status) != 0) {
        baton_fail(
            error, BATON_IO, "%s: can't make the control socket: %s", to->path, strerror(errno));
        close(fd);
        return BATON_IO;
    }
    to->made = true;
    to->device = status.st_dev;
    to->inode = status.st_ino;
    *out = fd;
    return BATON_OK;
}

static void remove_socket(const struct api_socket *socket)
{
    struct stat status;

    if (socket->made && lstat(socket->path, &status) == 0 && status.st_dev == socket->device &&
        status.st_ino == socket->inode) {
        unlink(socket->path);
    }
}

/* ---- The calls ------------------------------------------------------------------------ */

enum baton_err api_socket_open(struct api *api, const char *path, struct baton_error *error)
{
    struct api_socket *socket = api->socket = calloc(1, sizeof *socket);
    struct event_base *base = api->control->setup.base;
    int fd = -1;

    socket->path = strdup(path);
    socket->http = api_server_new(api);
    socket->count = event_new(base, -1, 0, on_count, socket);
    if (open_socket(socket, &fd, error) != BATON_OK) {
        return error->code;
    }
    socket->listener =
        evconnlistener_new(base, NULL, NULL, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, 16, fd);
    if (socket->listener == NULL) {
        baton_fail(error, BATON_IO, "%s: can't listen: %s", path, strerror(errno));
        close(fd);
        return BATON_IO;
    }
    evhttp_set_bevcb(socket->http, on_client, socket);
    evhttp_bind_listener(socket->http, socket->listener);
    evconnlistener_set_error_cb(socket->listener, api_listener_rests);
    return BATON_OK;
}

void api_socket_free(struct api_socket *socket)
{
    if (socket == NULL) {
        return;
    }
    count_newest(socket);
    evhttp_free(socket->http);
    event_free(socket->count);
    remove_socket(socket);
    free(socket->path);
    free(socket);
}
