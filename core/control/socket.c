/* The UNIX socket and its clients: who they are, what is read, what is bounded. */
#include "control/client.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/listener.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <utlist.h>

/* A client that neither asks nor watches, or that does not read, is let go after this. */
static const struct timeval read_timeout = {120, 0};
static const struct timeval write_timeout = {30, 0};
static const struct timeval breath = {1, 0};

struct control_socket {
    struct control *control;
    struct evconnlistener *listener;
    struct event *breath; /* accepts again after descriptors ran out */
    struct visitor *visitors;
    int n_visitors;
    char *path;
    bool made;
    unsigned long long device, inode; /* of the socket file that was made */
};

/* One connection. */
struct visitor {
    struct control_client client; /* first, so that one is the other */
    struct control_socket *socket;
    struct bufferevent *stream;
    bool heard;  /* the peer has said all it wants to say */
    bool ending; /* read no more, close when all is sent */
    bool dropped;
    struct visitor *prev, *next;
};

/* ---- Clients -------------------------------------------------------------------------- */

static struct visitor *visitor_of(struct control_client *client)
{
    return (struct visitor *)client;
}

static void visitor_free(struct visitor *visitor)
{
    struct control_socket *socket = visitor->socket;

    control_client_fini(&visitor->client);
    bufferevent_free(visitor->stream);
    DL_DELETE(socket->visitors, visitor);
    socket->n_visitors--;
    free(visitor);
}

static void drop(struct visitor *visitor, const char *why)
{
    if (visitor->dropped) {
        return;
    }
    visitor->dropped = true;
    control_say(visitor->client.control, WORLD_WARNING, why);
    bufferevent_trigger_event(visitor->stream, BEV_EVENT_ERROR, BEV_TRIG_DEFER_CALLBACKS);
}

static void visitor_send(struct control_client *client, json_t *line)
{
    struct visitor *visitor = visitor_of(client);
    struct evbuffer *output = bufferevent_get_output(visitor->stream);
    char *text;

    if (visitor->dropped) {
        json_decref(line);
        return;
    }
    if (evbuffer_get_length(output) > CONTROL_UNSENT_MAX) {
        drop(visitor, "a client does not read what it asked for: dropped");
        json_decref(line);
        return;
    }
    if (client->id != NULL && !client->watching) {
        json_object_set(line, "id", client->id);
    }
    text = json_dumps(line, JSON_COMPACT);
    evbuffer_add(output, text, strlen(text));
    evbuffer_add(output, "\n", 1);
    free(text);
    json_decref(line);
    /* libevent does so itself, but where the kernel refused that is the last of it. */
    if (bufferevent_enable(visitor->stream, EV_WRITE) != 0) {
        drop(visitor, "a client can't be answered: dropped");
    }
}

static void visitor_next(struct control_client *client)
{
    bufferevent_trigger(
        visitor_of(client)->stream, EV_READ, BEV_TRIG_DEFER_CALLBACKS | BEV_TRIG_IGNORE_WATERMARKS);
}

/* Let go of a client that has had everything. */
static void finish_visitor(struct visitor *visitor)
{
    if (visitor->heard && !control_busy(&visitor->client)) {
        visitor->ending = true;
    }
    if (visitor->ending && evbuffer_get_length(bufferevent_get_output(visitor->stream)) == 0) {
        visitor_free(visitor);
    }
}

static void on_read(struct bufferevent *stream, void *arg)
{
    struct visitor *visitor = arg;
    struct control_client *client = &visitor->client;
    struct evbuffer *input = bufferevent_get_input(stream);
    size_t len;
    char *line;

    while (!visitor->ending && !control_busy(client) && !visitor->dropped &&
           (line = evbuffer_readln(input, &len, EVBUFFER_EOL_LF)) != NULL) {
        control_command(client, line, len);
        free(line);
    }
    if (!visitor->ending && !control_busy(client) &&
        evbuffer_get_length(input) >= CONTROL_LINE_MAX) {
        control_send_error(
            client, baton_err_name(BATON_LIMIT), "a request has at most 64 KiB; good bye");
        visitor->ending = true;
        bufferevent_disable(stream, EV_READ);
    }
    finish_visitor(visitor);
}

static void on_write(struct bufferevent *stream, void *arg)
{
    (void)stream;
    finish_visitor(arg);
}

static void on_event(struct bufferevent *stream, short what, void *arg)
{
    struct visitor *visitor = arg;

    if ((what & BEV_EVENT_TIMEOUT) != 0 && (what & BEV_EVENT_READING) != 0 &&
        (visitor->client.watching || control_busy(&visitor->client))) {
        bufferevent_enable(stream, EV_READ);
    } else if ((what & BEV_EVENT_EOF) != 0) {
        visitor->heard = true;
        on_read(stream, visitor);
    } else {
        visitor_free(visitor);
    }
}

/* Who is it? The kernel says, not the client. */
static bool identify(struct control_client *client, int fd)
{
    struct ucred peer;
    socklen_t len = sizeof peer;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0) {
        return false;
    }
    client->may_act = peer.uid == 0 || peer.uid == geteuid();
    if (peer.uid == 0) {
        snprintf(client->who, sizeof client->who, "root");
    } else {
        snprintf(client->who, sizeof client->who, "uid %u", (unsigned)peer.uid);
    }
    snprintf(client->via, sizeof client->via, "socket");
    return true;
}

static void turn_away(int fd)
{
    static const char text[] =
        "{\"ok\":false,\"error\":{\"code\":\"limit\",\"text\":\"too many clients at once; "
        "close one, or try again\"}}\n";
    ssize_t n = send(fd, text, sizeof text - 1, MSG_DONTWAIT | MSG_NOSIGNAL);

    (void)n;
    close(fd);
}

static void on_accept(
    struct evconnlistener *listener, evutil_socket_t fd, struct sockaddr *address, int len,
    void *arg)
{
    static const struct control_client_ops ops = {visitor_send, visitor_next};
    struct control_socket *socket = arg;
    struct visitor *visitor;

    (void)listener;
    (void)address;
    (void)len;
    visitor = calloc(1, sizeof *visitor);
    if (!identify(&visitor->client, fd)) {
        free(visitor);
        close(fd);
        return;
    }
    if (socket->n_visitors >=
        (visitor->client.may_act ? CONTROL_CLIENTS_MAX : CONTROL_LOOKERS_MAX)) {
        free(visitor);
        turn_away(fd);
        return;
    }
    visitor->socket = socket;
    visitor->stream =
        bufferevent_socket_new(socket->control->setup.base, fd, BEV_OPT_CLOSE_ON_FREE);
    control_client_init(&visitor->client, socket->control, &ops);
    DL_APPEND(socket->visitors, visitor);
    socket->n_visitors++;
    bufferevent_setcb(visitor->stream, on_read, on_write, on_event, visitor);
    bufferevent_setwatermark(visitor->stream, EV_READ, 0, CONTROL_LINE_MAX);
    bufferevent_set_timeouts(visitor->stream, &read_timeout, &write_timeout);
    if (bufferevent_enable(visitor->stream, EV_READ | EV_WRITE) != 0) {
        control_say(socket->control, WORLD_WARNING, "a client can't be heard: dropped");
        visitor_free(visitor);
    }
}

/* Descriptors ran out: the listening socket stays readable, so don't spin on it. */
static void on_accept_error(struct evconnlistener *listener, void *arg)
{
    struct control_socket *socket = arg;

    evconnlistener_disable(listener);
    evtimer_add(socket->breath, &breath);
    control_say(
        socket->control, WORLD_WARNING,
        "can't accept a client on the control socket; trying again in 1 s");
}

static void on_breath(evutil_socket_t fd, short what, void *arg)
{
    struct control_socket *socket = arg;

    (void)fd;
    (void)what;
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
            error, BATON_REFUSED, "%s: exists and is no socket; move it away or name another path",
            address->sun_path);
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

static enum baton_err open_socket(struct control_socket *to, int *out, struct baton_error *error)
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

static void remove_socket(const struct control_socket *socket)
{
    struct stat status;

    if (socket->made && lstat(socket->path, &status) == 0 && status.st_dev == socket->device &&
        status.st_ino == socket->inode) {
        unlink(socket->path);
    }
}

/* ---- The calls ------------------------------------------------------------------------ */

enum baton_err control_socket_new(
    struct control *control, const char *path, struct control_socket **out,
    struct baton_error *error)
{
    struct control_socket *socket = calloc(1, sizeof *socket);
    enum baton_err err;
    int fd = -1;

    socket->path = strdup(path);
    socket->control = control;
    err = open_socket(socket, &fd, error);
    if (err != BATON_OK) {
        control_socket_free(socket);
        return err;
    }
    socket->breath = evtimer_new(control->setup.base, on_breath, socket);
    socket->listener = evconnlistener_new(
        control->setup.base, on_accept, socket, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, 16,
        fd);
    if (socket->listener == NULL) {
        baton_fail(error, BATON_IO, "%s: can't listen: %s", path, strerror(errno));
        close(fd);
        control_socket_free(socket);
        return BATON_IO;
    }
    evconnlistener_set_error_cb(socket->listener, on_accept_error);
    *out = socket;
    return BATON_OK;
}

void control_socket_free(struct control_socket *socket)
{
    struct visitor *visitor, *next;

    if (socket == NULL) {
        return;
    }
    DL_FOREACH_SAFE(socket->visitors, visitor, next)
    {
        visitor_free(visitor);
    }
    if (socket->listener != NULL) {
        evconnlistener_free(socket->listener);
    }
    if (socket->breath != NULL) {
        event_free(socket->breath);
    }
    remove_socket(socket);
    free(socket->path);
    free(socket);
}
