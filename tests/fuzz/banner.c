/* What a server says to a probe. The first letter chooses the probe: t(cp), s(mtp), i(map), p(op3),
 * h(ttp); a large one of the mail protocols wants STARTTLS. The rest is what is said, in parts with
 * a zero between them: each comes when the probe has spoken or waits, and then the server hangs up.
 */
#include "fuzz.h"
#include "live/live.h"

#include <event2/event.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define QUIET_TURNS 4 /* of the loop without a word: the probe waits */

static struct event_base *base;
static struct world *world;
static struct config config;
static int listener, port;
static bool answered;

static void end(void)
{
    live_free(world);
    event_base_free(base);
    close(listener);
}

static void begin(void)
{
    static char nowhere[] = "/nonexistent";
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct live_setup setup = {.config = &config};
    socklen_t len = sizeof address;
    struct baton_error error;

    config.state_directory = config.hooks_directory = nowhere;
    config.log_level = WORLD_ALERT;
    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    fuzz_must(bind(listener, (struct sockaddr *)&address, sizeof address) == 0);
    fuzz_must(listen(listener, 8) == 0);
    getsockname(listener, (struct sockaddr *)&address, &len);
    port = ntohs(address.sin_port);
    base = event_base_new();
    setup.base = base;
    fuzz_must(live_new(&setup, &world, &error) == BATON_OK);
    atexit(end);
}

/* It goes into logs, JSON and terminals. */
static void on_done(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    for (const char *at = result->detail; *at != '\0'; at++) {
        fuzz_must((unsigned char)*at >= ' ' && *at != 0x7f);
    }
    answered = true;
}

static void ask(int letter)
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

/* One more part; false: that was the last. */
static bool say(int fd, struct fuzz_bytes *rest)
{
    const uint8_t *zero = rest->size > 0 ? memchr(rest->data, 0, rest->size) : NULL;
    size_t len = zero != NULL ? (size_t)(zero - rest->data) : rest->size;

    send(fd, rest->data, len, MSG_NOSIGNAL);
    rest->data += len + (zero != NULL);
    rest->size -= len + (zero != NULL);
    return rest->size > 0;
}

static void probe(const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data + (size > 0), size - (size > 0)};
    int fd = -1, quiet = QUIET_TURNS; /* the server speaks first */
    char heard[4096];

    ask(size > 0 ? data[0] : 't');
    while (!answered) {
        event_base_loop(base, EVLOOP_NONBLOCK);
        fd = fd >= 0 ? fd : accept(listener, NULL, NULL);
        if (fd < 0) {
            continue;
        }
        quiet = recv(fd, heard, sizeof heard, MSG_DONTWAIT) > 0 ? QUIET_TURNS : quiet + 1;
        if (quiet >= QUIET_TURNS) {
            quiet = 0;
            if (!say(fd, &rest)) {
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
        begin();
    }
    probe((const uint8_t *)well, sizeof well - 1); /* what it leaves behind meets the next one */
    probe(data, size);
    return 0;
}
