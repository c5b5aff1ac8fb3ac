/* A request to the API, as it comes out of TLS. The target shows an operator's token in its second
 * line, so that what is behind the door is reached too. */
#include "api/http/internal.h"
#include "api/tokens.h"
#include "fixtures/simulated/sim_daemon.h"
#include "fuzz.h"

#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define QUIET_TURNS 20 /* of the loop without a word: then nothing more is coming */

static char token[TOKEN_TEXT_SIZE];
static struct config_api config = {.enabled = true}; /* on a port that the system chooses */
static struct event_base *base;
static struct sim_daemon *batond; /* one for all inputs: TLS takes its time to begin */
static SSL_CTX *tls;

static void end(void)
{
    sim_daemon_free(batond);
    event_base_loop(base, EVLOOP_NONBLOCK);
    event_base_free(base);
    SSL_CTX_free(tls);
}

static void begin(void)
{
    static char address[] = "127.0.0.1";
    struct baton_error error;
    char path[96];

    snprintf(path, sizeof path, "%s/control", fuzz_directory());
    config.address = address;
    tls = SSL_CTX_new(TLS_client_method());
    base = event_base_new();
    batond = sim_daemon_new(
        base,
        &(struct sim_daemon_setup){.socket = path, .api = &config, .directory = fuzz_directory()});
    fuzz_must(tokens_add(batond->control->tokens, "fuzz", true, 1, 0, token, &error) == BATON_OK);
    atexit(end);
}

static struct bufferevent *dial(void)
{
    const struct api *api = batond->control->api;
    struct bufferevent *stream = bufferevent_openssl_socket_new(
        base, -1, SSL_new(tls), BUFFEREVENT_SSL_CONNECTING, BEV_OPT_CLOSE_ON_FREE);
    struct sockaddr_in address;
    socklen_t len = sizeof address;

    fuzz_must(api->bound != NULL);
    getsockname(evhttp_bound_socket_get_fd(api->bound), (struct sockaddr *)&address, &len);
    bufferevent_enable(stream, EV_READ | EV_WRITE);
    fuzz_must(bufferevent_socket_connect(stream, (struct sockaddr *)&address, (int)len) == 0);
    return stream;
}

/* The first line, the token, the rest. */
static void say(struct bufferevent *stream, const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data, size}, line;

    if (fuzz_line(&rest, &line)) {
        bufferevent_write(stream, line.data, line.size);
        evbuffer_add_printf(
            bufferevent_get_output(stream), "\nAuthorization: Bearer %s\r\n", token);
        bufferevent_write(stream, rest.data, rest.size);
    }
}

/* Turns the loop until nothing more is heard. */
static void listen_to(struct bufferevent *stream)
{
    size_t heard = 0, now;

    for (int quiet = 0; quiet < QUIET_TURNS; quiet = now != heard ? 0 : quiet + 1) {
        heard = evbuffer_get_length(bufferevent_get_input(stream));
        event_base_loop(base, EVLOOP_NONBLOCK);
        now = evbuffer_get_length(bufferevent_get_input(stream));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bufferevent *stream;

    if (base == NULL) {
        begin();
    }
    sim_daemon_pass(batond, 10000); /* nobody asks too often */
    stream = dial();
    say(stream, data, size);
    listen_to(stream);
    bufferevent_free(stream);
    for (int i = 0; i < QUIET_TURNS / 4; i++) {
        event_base_loop(base, EVLOOP_NONBLOCK);
    }
    return 0;
}
