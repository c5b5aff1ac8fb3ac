/* Models OpenSSH on a host: a real sshd runs `windows_lab --shell`, which forwards the command line
 * to the host's cmd.exe.
 *
 * The shell sends the NUL-terminated command line, and then stdin. The host sends frames: a letter
 * ('o'utput, 'e'rrors, e'x'it), the length or the exit code in four bytes, and the data. As on
 * Windows, the command ends with the connection. */
#include "lab.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define SSH_FAILED 255
#define PIECE_MAX  65536

struct session {
    struct host *host;
    struct bufferevent *bev;
    struct process *process; /* NULL until the command line has arrived */
    struct session *prev, *next;
};

static struct session *sessions;

static void session_free(struct session *session)
{
    DL_DELETE(sessions, session);
    process_stop(session->process);
    bufferevent_free(session->bev);
    free(session);
}

static void send_frame(struct session *session, char kind, uint32_t number, const char *bytes)
{
    bufferevent_write(session->bev, &kind, 1);
    bufferevent_write(session->bev, &number, 4);
    bufferevent_write(session->bev, bytes, bytes != NULL ? number : 0);
}

static void on_process_event(void *arg)
{
    struct session *session = arg;
    long long code;
    size_t len;
    char *text;

    for (int stream = 0; stream < 2; stream++) {
        while ((text = process_read_output(session->process, stream, PIECE_MAX, &len)) != NULL) {
            send_frame(session, "oe"[stream], (uint32_t)len, text);
            free(text);
        }
    }
    if (process_ended(session->process, &code)) {
        send_frame(session, 'x', (uint32_t)code, NULL);
    }
}

static void on_session_input(struct bufferevent *bev, void *arg)
{
    struct session *session = arg;
    struct evbuffer *in = bufferevent_get_input(bev);
    const char *text = (const char *)evbuffer_pullup(in, -1);
    size_t len = evbuffer_get_length(in), line = 0;

    if (session->process == NULL && memchr(text, 0, len) == NULL) {
        return;
    }
    if (session->process == NULL) {
        session->process = process_start(session->host, text, "key", on_process_event, session);
        line = strlen(text) + 1;
    }
    process_input(session->process, text + line, len - line, false);
    evbuffer_drain(in, len);
}

static void on_session_closed(struct bufferevent *bev, short what, void *arg)
{
    (void)bev;
    (void)what;
    session_free(arg);
}

void ssh_accept(struct evconnlistener *listener, int fd, struct sockaddr *from, int len, void *host)
{
    struct session *session = calloc(1, sizeof *session);
    char text[16];

    (void)from;
    (void)len;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    session->host = host;
    session->bev =
        bufferevent_socket_new(evconnlistener_get_base(listener), fd, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(session->bev, on_session_input, NULL, on_session_closed, session);
    bufferevent_enable(session->bev, EV_READ);
    DL_APPEND(sessions, session);
    if (wsman_has_fault(host, "down", text, sizeof text)) {
        session_free(session);
    }
}

void ssh_close_all(struct host *host)
{
    struct session *session, *next;

    DL_FOREACH_SAFE(sessions, session, next)
    {
        if (session->host == host) {
            session_free(session);
        }
    }
}

int ssh_count(const struct host *host)
{
    const struct session *session;
    int count = 0;

    DL_FOREACH(sessions, session)
    {
        count += session->host == host;
    }
    return count;
}

/* ---- The shell ------------------------------------------------------------------------------- */

static bool write_all(int fd, const char *bytes, size_t len)
{
    for (ssize_t put; len > 0; bytes += put, len -= (size_t)put) {
        if ((put = write(fd, bytes, len)) <= 0) {
            return false;
        }
    }
    return true;
}

/* Baton closes stdin only when it disconnects, so EOF ends the session. */
int ssh_shell(const char *place)
{
    static char bytes[PIECE_MAX];
    const char *line = getenv("SSH_ORIGINAL_COMMAND");
    struct sockaddr_in address;
    int fd = socket(AF_INET, SOCK_STREAM, 0), len = sizeof address;
    struct pollfd both[] = {{STDIN_FILENO, POLLIN, 0}, {fd, POLLIN, 0}};
    bool good = line != NULL &&
                evutil_parse_sockaddr_port(place, (struct sockaddr *)&address, &len) == 0 &&
                connect(fd, (struct sockaddr *)&address, sizeof address) == 0 &&
                write_all(fd, line, strlen(line) + 1);

    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    while (good && poll(both, 2, -1) > 0) {
        uint32_t number;
        ssize_t got;
        char kind;

        if (both[1].revents == 0) {
            got = read(STDIN_FILENO, bytes, sizeof bytes);
            good = got > 0 && write_all(fd, bytes, (size_t)got);
            continue;
        }
        good = recv(fd, &kind, 1, MSG_WAITALL) == 1 && recv(fd, &number, 4, MSG_WAITALL) == 4;
        if (good && kind == 'x') {
            return number < SSH_FAILED ? (int)number : 1;
        }
        good = good && recv(fd, bytes, number, MSG_WAITALL) == (ssize_t)number &&
               write_all(kind == 'o' ? STDOUT_FILENO : STDERR_FILENO, bytes, number);
    }
    return SSH_FAILED;
}
