/* Fuzzes the HTTPS API. The input is a plaintext request. An operator's token is inserted as its
 * second line, so that the code behind the authentication is reached too. */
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

#define QUIET_TURNS 20 /* loop iterations without data that end a response */

static char token[TOKEN_TEXT_SIZE];
static struct config_api config = {.enabled = true}; /* on a port that the system chooses */
static struct event_base *base;
static struct sim_daemon *batond; /* shared by all inputs: TLS setup is slow */
static SSL_CTX *tls;

static void free_daemon(void)
{
    sim_daemon_free(batond);
    event_base_loop(base, EVLOOP_NONBLOCK);
    event_base_free(base);
    SSL_CTX_free(tls);
}

static void start_daemon(void)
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
    fuzz_assert(tokens_add(batond->control->tokens, "fuzz", true, 1, 0, token, &error) == BATON_OK);
    atexit(free_daemon);
}

static struct bufferevent *connect_to_api(void)
{
    const struct api *api = batond->control->api;
    struct bufferevent *stream = bufferevent_openssl_socket_new(
        base, -1, SSL_new(tls), BUFFEREVENT_SSL_CONNECTING, BEV_OPT_CLOSE_ON_FREE);
    struct sockaddr_in address;
    socklen_t len = sizeof address;

    fuzz_assert(api->bound != NULL);
    getsockname(evhttp_bound_socket_get_fd(api->bound), (struct sockaddr *)&address, &len);
    bufferevent_enable(stream, EV_READ | EV_WRITE);
    fuzz_assert(bufferevent_socket_connect(stream, (struct sockaddr *)&address, (int)len) == 0);
    return stream;
}

/* Sends the input's first line, an Authorization header, and the rest. */
static void send_request(struct bufferevent *stream, const uint8_t *data, size_t size)
{
    struct fuzz_bytes rest = {data, size}, line;

    if (fuzz_line(&rest, &line)) {
        bufferevent_write(stream, line.data, line.size);
        evbuffer_add_printf(
            bufferevent_get_output(stream), "\nAuthorization: Bearer %s\r\n", token);
        bufferevent_write(stream, rest.data, rest.size);
    }
}

/* Runs the event loop until no more data arrives. */
static void wait_for_response(struct bufferevent *stream)
{
    size_t received = 0, now;

    for (int quiet = 0; quiet < QUIET_TURNS; quiet = now != received ? 0 : quiet + 1) {
        received = evbuffer_get_length(bufferevent_get_input(stream));
        event_base_loop(base, EVLOOP_NONBLOCK);
        now = evbuffer_get_length(bufferevent_get_input(stream));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bufferevent *stream;

    if (base == NULL) {
        start_daemon();
    }
    sim_daemon_advance(batond, 10000); /* resets the rate limit */
    stream = connect_to_api();
    send_request(stream, data, size);
    wait_for_response(stream);
    bufferevent_free(stream);
    for (int i = 0; i < QUIET_TURNS / 4; i++) {
        event_base_loop(base, EVLOOP_NONBLOCK);
    }
    return 0;
}
