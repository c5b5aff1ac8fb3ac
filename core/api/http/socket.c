/* Creates the UNIX control socket, and limits the number of its connections. */
#include "api/http/internal.h"
#include "system/trust.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/listener.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/xattr.h>
#include <unistd.h>

#define ACL_ATTRIBUTE "system.posix_acl_access"

struct api_socket {
    struct api *api;
    struct evhttp *http;
    struct evconnlistener *listener; /* owned by `http` */
    /* The newest connection, not yet counted: evhttp sets its descriptor only after
     * create_bufferevent has returned. */
    struct bufferevent *newest;
    struct event *count;
    char *path;
    unsigned long long device, inode; /* identify the socket file that this daemon created */
};

static bool has_room(const struct api *api, int fd)
{
    struct api_caller caller;

    if (api_identify_peer(api, fd, &caller) && caller.may_act) {
        return api_conn_count_local(api, false) < CONTROL_CLIENTS_MAX;
    }
    return api_conn_count_local(api, true) < CONTROL_READERS_MAX;
}

/* Returns the evhttp connection of a bufferevent, or NULL if evhttp has freed it. Before the first
 * request, libevent 2.1 exposes the connection only as the argument of the callbacks. */
static struct evhttp_connection *get_connection(struct bufferevent *stream)
{
    void *connection = NULL;

    bufferevent_getcb(stream, NULL, NULL, NULL, &connection);
    assert(connection == NULL || evhttp_connection_get_bufferevent(connection) == stream);
    return connection;
}

/* Admits the newest connection, or rejects it if there are too many clients. */
static void admit_connection(struct api_socket *socket)
{
    static const char busy[] =
        "HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\n\r\n"
        "{\"ok\":false,\"error\":{\"code\":\"limit\",\"text\":\"too many clients at "
        "once; close one, or try again\"}}\n";
    struct evhttp_connection *connection =
        socket->newest != NULL ? get_connection(socket->newest) : NULL;

    if (connection != NULL) {
        int fd = bufferevent_getfd(socket->newest);

        /* Enable reading again: evhttp already tried, but ignores a failure to register the
         * event. */
        if (has_room(socket->api, fd) && bufferevent_enable(socket->newest, EV_READ) == 0) {
            api_conn_register_local(socket->api, connection);
        } else {
            bufferevent_disable(socket->newest, EV_READ);
            /* Too many clients: send the 429 directly and shut down; evhttp then sees EOF. */
            (void)send(fd, busy, strlen(busy), MSG_DONTWAIT | MSG_NOSIGNAL);
            shutdown(fd, SHUT_RDWR);
            bufferevent_trigger_event(socket->newest, BEV_EVENT_READING | BEV_EVENT_EOF, 0);
        }
    }
    if (socket->newest != NULL) {
        bufferevent_decref(socket->newest);
        socket->newest = NULL;
    }
}

static void on_admit(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    admit_connection(arg);
    api_socket_enable_listener(arg);
}

static struct bufferevent *create_bufferevent(struct event_base *base, void *arg)
{
    struct api_socket *socket = arg;
    struct bufferevent *stream = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);

    admit_connection(socket);
    bufferevent_incref(stream);
    socket->newest = stream;
    /* Accept one connection per loop iteration. libevent would accept for as long as a flood lasts,
     * and close the rejected connections only afterwards. */
    evconnlistener_disable(socket->listener);
    event_active(socket->count, EV_TIMEOUT, 0);
    return stream;
}

void api_socket_enable_listener(struct api_socket *socket)
{
    evconnlistener_enable(socket->listener);
}

/* Creates the socket's directory, but not its parents. */
static enum baton_err make_socket_directory(const char *socket_path, struct baton_error *error)
{
    char directory[sizeof((struct sockaddr_un *)0)->sun_path];
    char *slash;

    snprintf(directory, sizeof directory, "%s", socket_path);
    slash = strrchr(directory, '/');
    if (slash == NULL || slash == directory) {
        return BATON_OK;
    }
    *slash = '\0';
    if (mkdir(directory, 0755) == 0) {
        /* The daemon's umask is stricter, but read-only users must be able to reach the socket. */
        if (chmod(directory, 0755) != 0) {
            return baton_fail(error, BATON_IO, "%s: %s", directory, strerror(errno));
        }
    } else if (errno != EEXIST) {
        return baton_fail(
            error, BATON_IO, "%s: can't make this directory for the control socket: %s", directory,
            strerror(errno));
    }
    return BATON_OK;
}

/* Removes a stale socket file. Fails if the path is not a socket, or a daemon listens on it. */
static enum baton_err remove_stale_socket(
    const struct sockaddr_un *address, struct baton_error *error)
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
        return baton_fail(error, BATON_IO, "can't create a socket: %s", strerror(errno));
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

static enum baton_err bind_unix_socket(struct api_socket *to, int *out, struct baton_error *error)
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
    err = make_socket_directory(to->path, error);
    if (err == BATON_OK) {
        err = remove_stale_socket(&address, error);
    }
    if (err != BATON_OK) {
        return err;
    }
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return baton_fail(error, BATON_IO, "can't create a socket: %s", strerror(errno));
    }
    mask = umask(0117); /* creates the file with mode 0660 atomically */
    bound = bind(fd, (struct sockaddr *)&address, sizeof address);
    umask(mask);
    if (bound != 0 || lstat(to->path, &status) != 0) {
        baton_set_error(
            error, BATON_IO, "%s: can't make the control socket: %s", to->path, strerror(errno));
        close(fd);
        return BATON_IO;
    }
    to->device = status.st_dev;
    to->inode = status.st_ino;
    *out = fd;
    return BATON_OK;
}

enum baton_err api_socket_open(struct api *api, const char *path, struct baton_error *error)
{
    struct api_socket *socket = api->socket = calloc(1, sizeof *socket);
    struct event_base *base = api->control->setup.base;
    int fd = -1;

    socket->api = api;
    socket->path = strdup(path);
    socket->http = api_create_server(api);
    socket->count = event_new(base, -1, 0, on_admit, socket);
    if (bind_unix_socket(socket, &fd, error) != BATON_OK) {
        return error->code;
    }
    socket->listener = evconnlistener_new(
        base, NULL, NULL, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, SOMAXCONN, fd);
    if (socket->listener == NULL) {
        baton_set_error(error, BATON_IO, "%s: can't listen: %s", path, strerror(errno));
        close(fd);
        return BATON_IO;
    }
    evhttp_set_bevcb(socket->http, create_bufferevent, socket);
    evhttp_bind_listener(socket->http, socket->listener);
    evconnlistener_set_error_cb(socket->listener, api_on_accept_error);
    return BATON_OK;
}

/* Adds read and write access for `uid` to the mode 0660; see acl(5). 0 adds none. */
static bool set_acl(const char *path, uid_t uid)
{
    const uint16_t access = htole16(ACL_READ | ACL_WRITE);
    const uint32_t nobody = (uint32_t)ACL_UNDEFINED_ID;
    const struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entry[5];
    } acl = {
        {htole32(POSIX_ACL_XATTR_VERSION)},
        {{htole16(ACL_USER_OBJ), access, nobody},
         {htole16(ACL_USER), access, htole32(uid)},
         {htole16(ACL_GROUP_OBJ), access, nobody},
         {htole16(ACL_MASK), access, nobody},
         {htole16(ACL_OTHER), 0, nobody}}};

    if (uid == 0) {
        return lremovexattr(path, ACL_ATTRIBUTE) == 0;
    }
    return lsetxattr(path, ACL_ATTRIBUTE, &acl, sizeof acl, 0) == 0;
}

void api_socket_admit_hooks(struct api *api)
{
    const char *name = api->config->hooks_user != NULL ? api->config->hooks_user : HOOKS_USER;
    struct passwd entry, *user = NULL;
    char buffer[4096];

    if (api->config->admits_hooks && getpwnam_r(name, &entry, buffer, sizeof buffer, &user) != 0) {
        user = NULL;
    }

    uid_t uid = user != NULL && user->pw_uid != geteuid() ? user->pw_uid : 0;

    if (uid != api->hooks_uid && !set_acl(api->socket->path, uid) && uid != 0) {
        control_log(
            api->control, WORLD_WARNING, "%s: can't admit the user %s, who runs hooks: %s",
            api->socket->path, name, strerror(errno));
    }
    api->hooks_uid = uid;
}

void api_socket_free(struct api_socket *socket)
{
    struct stat status;

    if (socket == NULL) {
        return;
    }
    admit_connection(socket);
    evhttp_free(socket->http);
    event_free(socket->count);
    if (lstat(socket->path, &status) == 0 && status.st_dev == socket->device &&
        status.st_ino == socket->inode) {
        unlink(socket->path);
    }
    free(socket->path);
    free(socket);
}
