/* Fuzzes the probes with a server's responses. The first byte selects the probe: t(cp), s(mtp),
 * i(map), p(op3) or h(ttp); upper case selects STARTTLS for the mail protocols. The rest is a list
 * of NUL-separated responses. Each is sent when the probe has written or is waiting, and then the
 * server closes the connection. */
#include "fuzz.h"
#include "live/live.h"

#include <event2/event.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define QUIET_TURNS 4 /* idle loop iterations before the next response */

static struct event_base *base;
static struct world *world;
static struct config config;
static int listener, port;
static bool answered;

static void free_world(void)
{
    live_free(world);
    event_base_free(base);
    close(listener);
}

static void init_world(void)
{
    static char nowhere[] = "/nonexistent";
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct live_setup setup = {.config = &config};
    socklen_t len = sizeof address;
    struct baton_error error;

    config.state_directory = config.hooks_directory = nowhere;
    config.log_level = WORLD_ALERT;
    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    fuzz_assert(bind(listener, (struct sockaddr *)&address, sizeof address) == 0);
    fuzz_assert(listen(listener, 8) == 0);
    getsockname(listener, (struct sockaddr *)&address, &len);
    port = ntohs(address.sin_port);
    base = event_base_new();
    setup.base = base;
    fuzz_assert(live_new(&setup, &world, &error) == BATON_OK);
    atexit(free_world);
}

/* Checks that the detail has no control characters, since it goes to logs, JSON and terminals. */
static void on_done(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    for (const char *at = result->detail; *at != '\0'; at++) {
        fuzz_assert((unsigned char)*at >= ' ' && *at != 0x7f);
    }
    answered = true;
}

static void start_probe(int letter)
{
    static const char mail[] = "sip";
    struct world_request request = {.kind = WORLD_TCP, .timeout_ms = 60000};
    const char *known = strchr(mail, letter | 0x20);
    char url[64];

    answered = false;
    if (letter == 'h') {
        snprintf(url, sizeof url, "http://127.0.0.1:%d/", port);
        request.kind = WORLD_HTTP;
        request.u.http.url = url;
        request.u.http.match = "well";
    } else if (letter != '\0' && known != NULL) {
        request.kind = WORLD_MAIL;
        request.u.mail.proto = (enum world_mail_proto)(known - mail);
        request.u.mail.tls = letter < 'a' ? WORLD_STARTTLS : WORLD_PLAIN;
        request.u.mail.host = "127.0.0.1";
        request.u.mail.port = port;
    } else {
        request.u.tcp.host = "127.0.0.1";
        request.u.tcp.port = port;
        request.u.tcp.expect = "220 ";
    }
    world_start(world, &request, on_done, NULL);
}

/* Sends the next response. Returns false if it was the last one. */
static bool send_response(int fd, struct fuzz_bytes *rest)
{
    const uint8_t *zero = rest->size > 0 ? memchr(rest->data, 0, rest->size) : NULL;
    size_t len = zero != NULL ? (size_t)(zero - rest->data) : rest->size;

    send(fd, rest->data, len, MSG_NOSIGNAL);
    rest->data += len + (zero != NULL);
    rest->size -= len + (zero != NULL);
    return rest->size > 0;
}

static void run_probe(const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data + (size > 0), size - (size > 0)};
    int fd = -1, quiet = QUIET_TURNS; /* the server sends first */
    char received[4096];

    start_probe(size > 0 ? data[0] : 't');
    while (!answered) {
        event_base_loop(base, EVLOOP_NONBLOCK);
        fd = fd >= 0 ? fd : accept(listener, NULL, NULL);
        if (fd < 0) {
            continue;
        }
        quiet = recv(fd, received, sizeof received, MSG_DONTWAIT) > 0 ? QUIET_TURNS : quiet + 1;
        if (quiet >= QUIET_TURNS) {
            quiet = 0;
            if (!send_response(fd, &rest)) {
                shutdown(fd, SHUT_WR);
            }
        }
    }
    close(fd);
    event_base_loop(base, EVLOOP_NONBLOCK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char well[] = "hHTTP/1.1 200 OK\r\nDate: now\r\n\r\nwell";

    if (base == NULL) {
        init_world();
    }
    /* leftover state must not affect the next probe */
    run_probe((const uint8_t *)well, sizeof well - 1);
    run_probe(data, size);
    return 0;
}
