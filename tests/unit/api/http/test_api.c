/* Tests the HTTPS API with simulated groups and a virtual clock: rate and connection limits,
 * timeouts, tokens and certificates. tests/live/api/api.sh tests the content of the responses. */
#include "api/http/internal.h"
#include "api/tokens.h"
#include "engine/world_proxy.h"
#include "fixtures/simulated/sim_daemon.h"
#include "fixtures/temporary.h"
#include "system/tls.h"
#include "unit.h"

#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

static struct event_base *base;
static struct sim_daemon *batond;
static struct config_api config;
static SSL_CTX *tls;
static char folder[64], path[100];

static void set_up(void)
{
    signal(SIGPIPE, SIG_IGN); /* a client may still write after the server has closed */
    snprintf(folder, sizeof folder, "%s/baton-api-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/control.sock", folder);
    /* A port derived from the pid, below the ephemeral port range. */
    config = (struct config_api){.enabled = true,
                                 .address = (char *)(uintptr_t)"127.0.0.1",
                                 .port = 12000 + getpid() % 20000};
    base = event_base_new();
    batond = sim_daemon_new(
        base, &(struct sim_daemon_setup){.socket = path, .api = &config, .directory = folder});
    tls = SSL_CTX_new(TLS_client_method());
}

static void tear_down(void)
{
    static const char *const files[] = {"api.crt", "api.key", TOKENS_FILE};
    char file[128];
    size_t i;

    sim_daemon_free(batond);
    SSL_CTX_free(tls);
    event_base_loop(base, EVLOOP_NONBLOCK);
    event_base_free(base);
    for (i = 0; i < sizeof files / sizeof files[0]; i++) {
        snprintf(file, sizeof file, "%s/%s", folder, files[i]);
        unlink(file);
    }
    ck_assert_msg(rmdir(folder) == 0, "something is left in %s", folder);
}

/* ---- A client ----------------------------------------------------------------------------- */

static struct bufferevent *last_stream; /* the most recently used connection */
static bool ended;                      /* last_stream has been closed */

static void on_stream_event(struct bufferevent *stream, short what, void *arg)
{
    (void)arg;
    ended = ended || (stream == last_stream && (what & (BEV_EVENT_EOF | BEV_EVENT_ERROR)) != 0);
}

static struct bufferevent *connect_tls(void)
{
    struct bufferevent *stream = bufferevent_openssl_socket_new(
        base, -1, SSL_new(tls), BUFFEREVENT_SSL_CONNECTING, BEV_OPT_CLOSE_ON_FREE);

    last_stream = stream;
    ended = false;
    bufferevent_setcb(stream, NULL, NULL, on_stream_event, NULL);
    bufferevent_enable(stream, EV_READ | EV_WRITE);
    ck_assert_int_eq(
        bufferevent_socket_connect_hostname(stream, NULL, AF_INET, "127.0.0.1", config.port), 0);
    return stream;
}

/* The last response, stored by send_request(). Connections are kept alive. */
static char text[8192];

static int send_request(
    const char *method, struct bufferevent *stream, const char *what, const char *token)
{
    struct evbuffer *input = bufferevent_get_input(stream);
    size_t wanted = 0, len;
    int status = 0;

    last_stream = stream;
    evbuffer_add_printf(
        bufferevent_get_output(stream), "%s %s HTTP/1.1\r\nHost: x\r\n%s%s%s\r\n", method, what,
        token[0] != '\0' ? "Authorization: Bearer " : "", token, token[0] != '\0' ? "\r\n" : "");
    while (!ended) {
        const char *head, *body, *length;

        len = (size_t)evbuffer_copyout(input, text, sizeof text - 1);
        text[len] = '\0';
        head = text;
        body = strstr(head, "\r\n\r\n");
        length = strcasestr(head, "Content-Length: ");
        if (body != NULL) {
            status = atoi(head + strlen("HTTP/1.1 "));
            wanted = (size_t)(body + 4 - head) + (length != NULL ? (size_t)atoi(length + 16) : 0);
            if (len >= wanted) {
                evbuffer_drain(input, wanted);
                return status;
            }
        }
        event_base_loop(base, EVLOOP_ONCE);
    }
    return 0;
}

static int send_get(struct bufferevent *stream, const char *what, const char *token)
{
    return send_request("GET", stream, what, token);
}

static const char *make_token(const char *name)
{
    static char token[TOKEN_TEXT_SIZE];
    struct baton_error error;

    ck_assert_int_eq(
        tokens_add(batond->control->tokens, name, false, 1, 0, token, &error), BATON_OK);
    return token;
}

/* ---- Limits and timeouts ---- */

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(requests_are_rate_limited_per_address)
{
    struct bufferevent *stream = connect_tls();
    int i;

    for (i = 0; i < API_BURST; i++) {
        ck_assert_int_eq(send_get(stream, "/healthz", ""), 200);
    }
    ck_assert_int_eq(send_get(stream, "/healthz", ""), 429);
    ck_assert_ptr_nonnull(strstr(text, "Retry-After: 1"));
    sim_daemon_advance(batond, 1000);
    for (i = 0; i < API_RATE; i++) {
        ck_assert_int_eq(send_get(stream, "/healthz", ""), 200);
    }
    ck_assert_int_eq(send_get(stream, "/healthz", ""), 429);
    bufferevent_free(stream);
}

TEST(failed_logins_are_throttled)
{
    struct bufferevent *stream = connect_tls();
    int i;

    for (i = 0; i < API_FAILED_BURST; i++) {
        ck_assert_int_eq(send_get(stream, "/v1/whoami", "baton_0"), 401);
    }
    ck_assert_int_eq(send_get(stream, "/v1/whoami", "baton_0"), 429);
    ck_assert_ptr_nonnull(strstr(text, "Retry-After: 1"));
    sim_daemon_advance(batond, 2000);
    ck_assert_int_eq(send_get(stream, "/v1/whoami", "baton_0"), 401);
    bufferevent_free(stream);
}

TEST(anonymous_requests_do_not_throttle_a_valid_token)
{
    struct bufferevent *stream = connect_tls();
    char token[TOKEN_TEXT_SIZE];
    int i;

    snprintf(token, sizeof token, "%s", make_token("otto"));
    for (i = 0; i < API_BURST; i++) {
        ck_assert_int_eq(
            send_get(stream, "/v1/whoami", i % 2 == 0 ? "baton_0" : ""),
            i < 2 * API_FAILED_BURST || i % 2 == 1 ? 401 : 429);
    }
    ck_assert_int_eq(send_get(stream, "/healthz", ""), 429);
    ck_assert_int_eq(send_get(stream, "/v1/whoami", token), 200);
    bufferevent_free(stream);
}

/* Applies to authenticated clients too: an idle connection must not lock out new clients. */
LONG_TEST(idle_connection_is_evicted_at_the_connection_limit)
{
    struct bufferevent *idle[API_CONNECTIONS_MAX], *late;
    const char *token = make_token("otto");
    int i;

    for (i = 0; i < API_CONNECTIONS_MAX; i++) {
        idle[i] = connect_tls();
        ck_assert_int_eq(send_get(idle[i], "/v1/whoami", token), 200);
        sim_daemon_advance(batond, 10);
    }
    sim_daemon_advance(batond, API_CROWDED_MS + 1);
    late = connect_tls();
    ck_assert_int_eq(send_get(late, "/v1/whoami", token), 200);
    bufferevent_free(late);
    for (i = 0; i < API_CONNECTIONS_MAX; i++) {
        bufferevent_free(idle[i]);
    }
}

TEST(event_streams_are_limited)
{
    struct bufferevent *streams[API_STREAMS_MAX], *late;
    const char *token = make_token("otto");
    int i;

    for (i = 0; i < API_STREAMS_MAX; i++) {
        streams[i] = connect_tls();
        ck_assert_int_eq(send_get(streams[i], "/v1/events", token), 200);
        sim_daemon_advance(batond, 100);
    }
    late = connect_tls();
    ck_assert_int_eq(send_get(late, "/v1/events", token), 429);
    ck_assert_int_eq(send_get(late, "/v1/whoami", token), 200);
    bufferevent_free(late);
    for (i = 0; i < API_STREAMS_MAX; i++) {
        bufferevent_free(streams[i]);
    }
}

/* Runs the event loop until the stream has received `words`; fails if the stream ends first. */
static void wait_for_text(struct bufferevent *stream, const char *words)
{
    size_t len = 0;

    do {
        event_base_loop(base, EVLOOP_ONCE);
        len = (size_t)evbuffer_copyout(bufferevent_get_input(stream), text, sizeof text - 1);
        text[len] = '\0';
    } while (strstr(text, words) == NULL && !ended && len < sizeof text - 1);
    ck_assert_msg(strstr(text, words) != NULL, "not received: %s\n%s", words, text);
}

TEST(event_stream_includes_observations_on_request)
{
    const char *token = make_token("otto");
    struct bufferevent *all = connect_tls(), *one = connect_tls();

    ck_assert_int_eq(send_get(all, "/v1/events?observations=true", token), 200);
    ck_assert_int_eq(send_get(one, "/v1/events?observations=true&group=mail", token), 200);
    control_dispatch(
        batond->control, batond->controller,
        &(struct group_record){.kind = GROUP_REC_WRITTEN}); /* not an observation */
    sim_daemon_emit_probe(batond, "smtp ok");
    wait_for_text(all, "event: observation");
    wait_for_text(one, "event: observation");
    ck_assert_ptr_nonnull(strstr(text, "\"latency_us\":"));
    ck_assert_ptr_null(strstr(strstr(text, "event: observation") + 1, "event: observation"));
    bufferevent_free(all);
    bufferevent_free(one);
}

TEST(group_stream_ends_when_another_controller_takes_the_group)
{
    const char *token = make_token("otto");
    struct bufferevent *all = connect_tls(), *one = connect_tls();

    ck_assert_int_eq(send_get(all, "/v1/events?observations=true", token), 200);
    ck_assert_int_eq(send_get(one, "/v1/events?observations=true&group=mail", token), 200);
    sim_daemon_emit_probe(batond, "smtp ok");
    wait_for_text(one, "event: observation");
    sim_daemon_remove_mail(batond);
    wait_for_text(one, "\r\n0\r\n\r\n"); /* the final chunk */
    bufferevent_free(one);
    one = connect_tls();
    ck_assert_int_eq(send_get(one, "/v1/groups/mail", token), 404);
    sim_daemon_add_mail(batond);
    wait_for_text(all, "{\"group\":\"mail\"");
    ck_assert_int_eq(send_get(one, "/v1/groups/mail", token), 200);
    sim_daemon_emit_probe(batond, "smtp ok again");
    wait_for_text(all, "smtp ok again");
    bufferevent_free(all);
    bufferevent_free(one);
}

TEST(stream_ends_when_its_token_is_removed)
{
    struct bufferevent *stream = connect_tls();
    const char *token = make_token("otto");
    struct baton_error error;

    ck_assert_int_eq(send_get(stream, "/v1/events?observations=true", token), 200);
    sim_daemon_emit_probe(batond, "said before");
    wait_for_text(stream, "said before");
    ck_assert_int_eq(tokens_remove(batond->control->tokens, "otto", &error), BATON_OK);
    sim_daemon_emit_probe(batond, "said behind its back");
    wait_for_text(stream, "\r\n0\r\n\r\n"); /* the final chunk */
    ck_assert_ptr_null(strstr(text, "said behind its back"));
    bufferevent_free(stream);
}

TEST(head_request_does_not_open_an_event_stream)
{
    struct bufferevent *stream = connect_tls();
    const char *token = make_token("otto");

    ck_assert_int_eq(send_request("HEAD", stream, "/v1/events", token), 200);
    ck_assert_ptr_nonnull(strstr(text, "Content-Type: text/event-stream"));
    ck_assert_int_eq(send_get(stream, "/v1/whoami", token), 200);
    bufferevent_free(stream);
}

/* Returns the next chunk of a response (RFC 9112, 7.1), or NULL after the last chunk. */
static char *next_chunk(struct evbuffer *input)
{
    struct evbuffer_ptr end;
    size_t len;
    char *line, *chunk;

    while (evbuffer_search_eol(input, NULL, NULL, EVBUFFER_EOL_CRLF_STRICT).pos < 0) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    line = evbuffer_readln(input, NULL, EVBUFFER_EOL_CRLF_STRICT);
    len = strtoul(line, NULL, 16);
    free(line);
    while (evbuffer_get_length(input) < len + 2) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    chunk = calloc(1, len + 1);
    evbuffer_remove(input, chunk, len);
    end = evbuffer_search_eol(input, NULL, NULL, EVBUFFER_EOL_CRLF_STRICT);
    ck_assert_int_eq(end.pos, 0);
    evbuffer_drain(input, 2);
    if (len == 0) {
        free(chunk);
        return NULL;
    }
    return chunk;
}

/* Formatting the metrics of a thousand groups at once would block batond for too long. */
TEST(metrics_are_sent_in_chunks)
{
    struct bufferevent *stream = connect_tls();
    const char *token = make_token("otto");
    char *chunk, *last = NULL;
    int count = 0;

    ck_assert_int_eq(send_get(stream, "/metrics", token), 200);
    while ((chunk = next_chunk(bufferevent_get_input(stream))) != NULL) {
        count++;
        ck_assert_int_eq(strstr(chunk, "# HELP baton_build_info") == chunk, count == 1);
        free(last);
        last = chunk;
    }
    ck_assert_int_gt(count, 1);
    ck_assert_ptr_nonnull(strstr(last, "\nprocess_max_fds "));
    free(last);
    ck_assert_int_eq(send_request("HEAD", stream, "/metrics", token), 200);
    ck_assert_int_eq(send_get(stream, "/v1/whoami", token), 200);
    bufferevent_free(stream);
}

TEST(idle_connection_is_closed)
{
    struct bufferevent *stream = connect_tls();

    ck_assert_int_eq(send_get(stream, "/healthz", ""), 200);
    sim_daemon_advance(batond, API_IDLE_MS + 1);
    while (!ended) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    bufferevent_free(stream);
}

/* Offset added to the clocks of libevent and the API. The groups' clock is unaffected. */
static time_t skipped_s;

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's are reserved */
int clock_gettime(clockid_t clock, struct timespec *now)
{
    int failed = (int)syscall(SYS_clock_gettime, clock, now);

    now->tv_sec += clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE ? skipped_s : 0;
    return failed;
}

static struct world_proxy api_world;

static int64_t api_now_ms(struct world *world)
{
    (void)world;
    return world_now_ms(api_world.behind) + skipped_s * 1000;
}

static void skip_idle_time(void)
{
    skipped_s += API_IDLE_MS / 1000 + 1;
    event_base_loop(base, EVLOOP_NONBLOCK);
}

static struct bufferevent *connect_socket(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    last_stream = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    ended = false;
    bufferevent_setcb(last_stream, NULL, NULL, on_stream_event, NULL);
    bufferevent_enable(last_stream, EV_READ | EV_WRITE);
    ck_assert_int_eq(
        bufferevent_socket_connect(last_stream, (struct sockaddr *)&address, sizeof address), 0);
    return last_stream;
}

static const struct {
    struct bufferevent *(*connect)(void);
    const char *accept;
} waiters[] = {
    {connect_tls, "application/json"},
    {connect_tls, "application/x-ndjson"},
    {connect_socket, "application/json"},
    {connect_socket, "application/x-ndjson"},
};

TEST_EACH(a_client_that_waits_for_a_slow_move_is_not_idle, COUNT(waiters))
{
    static const char body[] = "{\"wait\":true,\"reason\":\"test\"}";
    struct bufferevent *stream = waiters[_i].connect();
    struct evbuffer *input = bufferevent_get_input(stream);
    char token[TOKEN_TEXT_SIZE];
    struct baton_error error;

    ck_assert_int_eq(
        tokens_add(batond->control->tokens, "otto", true, 1, 0, token, &error), BATON_OK);
    world_proxy_init(&api_world, batond->control->setup.world);
    api_world.ops.now_ms = api_now_ms;
    batond->control->setup.world = &api_world.world;
    batond->paused = true;
    evbuffer_add_printf(
        bufferevent_get_output(stream),
        "POST /v1/groups/mail/failover HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n"
        "Accept: %s\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
        token, waiters[_i].accept, strlen(body), body);
    while (batond->control->clients == NULL && evbuffer_get_length(input) == 0) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    event_base_loop(base, EVLOOP_NONBLOCK);
    skip_idle_time();
    sim_daemon_release(batond);
    while (!ended && evbuffer_search(input, "\"active_node\":\"server02\"", 24, NULL).pos < 0) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    ck_assert_msg(!ended, "the connection was closed before the move had ended");

    skip_idle_time(); /* after the move the client is idle */
    while (!ended) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    bufferevent_free(stream);
}

static struct bufferevent *(*const listeners[])(void) = {connect_tls, connect_socket};

static void wait_for_close(struct bufferevent *stream)
{
    time_t until = time(NULL) + 5;

    while (!ended && time(NULL) < until) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    ck_assert_msg(ended, "the connection is still open");
    bufferevent_free(stream);
}

#define CHUNKED "POST /healthz HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"

static const struct {
    const char *start, *repeated;
    size_t times;
} floods[] = {
    {CHUNKED, "0", API_INPUT_MAX + 1},
    {CHUNKED, "\r\n", API_PIECES_MAX},
    {CHUNKED, "1\r\nx\r\n", API_PIECES_MAX},
    {"GET /healthz HTTP/1.1\r\n", "a:\r\n", API_PIECES_MAX},
};

TEST_EACH(excessive_input_closes_the_connection, 2 * COUNT(floods))
{
    struct bufferevent *stream = listeners[_i % 2]();
    struct evbuffer *output = bufferevent_get_output(stream);

    batond->paused = true; /* no timeout expires */
    evbuffer_add_printf(output, "%s", floods[_i / 2].start);
    for (size_t i = 0; i < floods[_i / 2].times; i++) {
        evbuffer_add_printf(output, "%s", floods[_i / 2].repeated);
    }
    wait_for_close(stream);
}

TEST_EACH(input_during_an_event_stream_is_limited, COUNT(listeners))
{
    struct bufferevent *stream = listeners[_i]();

    ck_assert_int_eq(send_get(stream, "/v1/events", make_token("otto")), 200);
    evbuffer_add_printf(bufferevent_get_output(stream), "%*s", (int)API_INPUT_MAX + 1, "");
    wait_for_close(stream);
}

TEST_EACH(a_request_with_a_hundred_headers_and_the_largest_body_is_answered, COUNT(listeners))
{
    struct bufferevent *stream = listeners[_i]();
    struct evbuffer *output = bufferevent_get_output(stream);

    evbuffer_add_printf(output, "GET /healthz HTTP/1.1\r\n");
    for (int i = 0; i < 100; i++) {
        evbuffer_add_printf(output, "X-%d: %0100d\r\n", i, 0);
    }
    evbuffer_add_printf(output, "Content-Length: %d\r\n\r\n%*s", API_BODY_MAX, API_BODY_MAX, "");
    wait_for_text(stream, "200 OK");
    bufferevent_free(stream);
}

TEST_EACH(dripping_bytes_does_not_extend_the_deadline, COUNT(listeners))
{
    struct bufferevent *stream = listeners[_i]();

    ck_assert_int_eq(send_get(stream, "/v1/whoami", make_token("otto")), 200);
    for (int i = 0; i <= 10; i++) {
        bufferevent_write(stream, "G", 1);
        event_base_loop(base, EVLOOP_NONBLOCK);
        sim_daemon_advance(batond, API_IDLE_MS / 10);
    }
    wait_for_close(stream);
}

LONG_TEST(anonymous_requests_do_not_keep_a_place_at_the_connection_limit)
{
    struct bufferevent *busy = connect_tls(), *others[API_CONNECTIONS_MAX - 1];

    batond->paused = true;
    ck_assert_int_eq(send_get(busy, "/healthz", ""), 200);
    sim_daemon_advance(batond, API_CROWDED_MS);
    ck_assert_int_eq(send_get(busy, "/healthz", ""), 200);
    for (int i = 0; i < API_CONNECTIONS_MAX - 1; i++) {
        event_base_loop(base, EVLOOP_NONBLOCK);
        others[i] = connect_tls();
    }
    last_stream = busy;
    wait_for_close(busy);
    for (int i = 0; i < API_CONNECTIONS_MAX - 1; i++) {
        bufferevent_free(others[i]);
    }
}

TEST_EACH(a_reload_warns_if_the_api_cannot_use_its_settings, 2)
{
    struct bufferevent *stream = connect_socket();

    if (_i == 0) {
        config.certificate = config.key = path; /* a socket, not a PEM file */
    } else {
        config.address = (char *)(uintptr_t)"192.0.2.1"; /* not a local address */
    }
    control_reload(batond->control, &config);
    evbuffer_add_printf(
        bufferevent_get_output(stream),
        "POST /v1/reload HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n"
        "Connection: close\r\nContent-Length: 2\r\n\r\n{}");
    while (!ended) {
        event_base_loop(base, EVLOOP_ONCE);
    }
    text[bufferevent_read(stream, text, sizeof text - 1)] = '\0';
    ck_assert_msg(strstr(text, "warning: <api> is not in effect: ") != NULL, "%s", text);
    bufferevent_free(stream);
}

TEST(response_to_head_has_no_body)
{
    struct bufferevent *stream = connect_tls();

    ck_assert_int_eq(send_request("HEAD", stream, "/healthz", ""), 200);
    ck_assert_int_eq(send_request("HEAD", stream, "/v1/whoami", ""), 401);
    ck_assert_int_eq(send_get(stream, "/healthz", ""), 200);
    ck_assert_ptr_nonnull(strstr(text, "{\"ok\":true}"));
    bufferevent_free(stream);
}

/* PRTG inserts the sensor's message in whatever encoding the sensor uses. */
TEST(alarm_with_invalid_utf8_is_parsed_completely)
{
    struct bufferevent *stream = connect_tls();
    char token[TOKEN_TEXT_SIZE], message[1500], request[2000];
    struct baton_error error;

    ck_assert_int_eq(
        tokens_add(batond->control->tokens, "prtg", true, 1, 0, token, &error), BATON_OK);
    memset(message, 0xe4, sizeof message - 1);
    message[sizeof message - 1] = '\0';
    snprintf(
        request, sizeof request, "%s\r\nContent-Length: %zu\r\n\r\nmessage=%s&status=Down", token,
        strlen("message=&status=Down") + strlen(message), message);
    ck_assert_msg(
        send_request("POST", stream, "/v1/groups/mail/alerts", request) == 200, "%s", text);
    ck_assert_ptr_nonnull(strstr(text, "\"status\":\"down\""));
    bufferevent_free(stream);
}

/* ---- Token, key and certificate files ---- */

TEST(token_is_rejected_after_its_expiry_time)
{
    struct tokens *tokens = batond->control->tokens;
    char token[TOKEN_TEXT_SIZE];
    struct baton_error error;
    bool expired;

    ck_assert_int_eq(tokens_add(tokens, "guest", true, 1000, 5000, token, &error), BATON_OK);
    ck_assert_ptr_nonnull(tokens_find(tokens, token, 4999, &expired));
    ck_assert_ptr_null(tokens_find(tokens, token, 5000, &expired));
    ck_assert(expired);
}

/* By default OpenSSL prompts on the terminal, which would block the daemon. */
TEST(encrypted_key_is_refused_without_a_passphrase_prompt)
{
    char certificate[128], plain[128], locked[128], why[256];
    const struct tls_files files = {certificate, locked, NULL};
    FILE *from, *to;
    EVP_PKEY *key;

    snprintf(certificate, sizeof certificate, "%s/api.crt", folder);
    snprintf(plain, sizeof plain, "%s/api.key", folder);
    snprintf(locked, sizeof locked, "%s/locked.key", folder);
    from = fopen(plain, "re");
    to = fopen(locked, "we");
    ck_assert(from != NULL && to != NULL);
    key = PEM_read_PrivateKey(from, NULL, NULL, NULL);
    ck_assert_int_eq(
        PEM_write_PrivateKey(
            to, key, EVP_aes_128_cbc(), (const unsigned char *)"secret", 6, NULL, NULL),
        1);
    EVP_PKEY_free(key);
    fclose(from);
    fclose(to);
    ck_assert_ptr_null(tls_create_server(&files, why, sizeof why));
    ck_assert_msg(strstr(why, "locked.key has a passphrase") != NULL, "%s", why);
    unlink(locked);
}

TEST(tokens_survive_a_restart_unless_the_file_is_world_writable)
{
    struct tokens *tokens;
    struct baton_error error;
    char file[128], token[TOKEN_TEXT_SIZE];
    bool expired;

    snprintf(token, sizeof token, "%s", make_token("otto"));
    ck_assert_int_eq(tokens_open(folder, &tokens, &error), BATON_OK);
    ck_assert_str_eq(tokens_find(tokens, token, 1, &expired)->name, "otto");
    tokens_free(tokens);

    snprintf(file, sizeof file, "%s/" TOKENS_FILE, folder);
    ck_assert_int_eq(chmod(file, 0666), 0);
    ck_assert_int_eq(tokens_open(folder, &tokens, &error), BATON_INVALID);
    ck_assert_ptr_nonnull(strstr(error.text, "chmod 600"));
    ck_assert_ptr_null(tokens_find(tokens, token, 1, &expired));
    tokens_free(tokens);
}

TEST(unsafe_token_file_is_preserved_and_works_after_chmod_and_reload)
{
    struct control *control = batond->control;
    struct baton_error error;
    char file[128], token[TOKEN_TEXT_SIZE], other[TOKEN_TEXT_SIZE];
    bool expired;

    snprintf(token, sizeof token, "%s", make_token("otto"));
    snprintf(file, sizeof file, "%s/" TOKENS_FILE, folder);
    ck_assert_int_eq(chmod(file, 0666), 0);
    control_reload(control, &config);
    ck_assert_ptr_null(tokens_find(control->tokens, token, 1, &expired));
    ck_assert_int_eq(
        tokens_add(control->tokens, "anna", false, 1, 0, other, &error), BATON_INVALID);
    ck_assert_ptr_nonnull(strstr(error.text, "chmod 600 it, and reload"));
    ck_assert_int_eq(tokens_remove(control->tokens, "otto", &error), BATON_INVALID);
    ck_assert_int_eq(chmod(file, 0600), 0);
    control_reload(control, &config);
    ck_assert_str_eq(tokens_find(control->tokens, token, 1, &expired)->name, "otto");
}

static const char *const malformed_token_files[] = {
    "{}",
    "[{\"name\": 7}]",
    "[{\"name\": \"otto\", \"role\": \"king\", \"hash\": \"00\"}]",
    "[{\"name\": \"otto\", \"role\": \"observer\", \"hash\": \"xy\"}]",
    "[",
};

TEST_EACH(malformed_token_file_is_reported_and_grants_no_access, COUNT(malformed_token_files))
{
    struct tokens *tokens;
    struct baton_error error = {0};
    char file[128], token[TOKEN_TEXT_SIZE];
    bool expired;
    FILE *to;

    snprintf(token, sizeof token, "%s", make_token("otto"));
    snprintf(file, sizeof file, "%s/" TOKENS_FILE, folder);
    to = fopen(file, "we");
    ck_assert_ptr_nonnull(to);
    fputs(malformed_token_files[_i], to);
    fclose(to);
    ck_assert_int_ne(tokens_open(folder, &tokens, &error), BATON_OK);
    ck_assert_ptr_nonnull(strstr(error.text, TOKENS_FILE));
    ck_assert_ptr_null(tokens_find(tokens, token, 1, &expired));
    tokens_free(tokens);
}

TEST(token_name_must_be_unique_and_valid)
{
    struct tokens *tokens = batond->control->tokens;
    char token[TOKEN_TEXT_SIZE];
    struct baton_error error;

    make_token("otto");
    ck_assert_int_eq(tokens_add(tokens, "otto", true, 1, 0, token, &error), BATON_REFUSED);
    ck_assert_int_eq(tokens_add(tokens, "", true, 1, 0, token, &error), BATON_INVALID);
    ck_assert_int_eq(tokens_add(tokens, "a b", true, 1, 0, token, &error), BATON_INVALID);
    ck_assert_int_eq(tokens_remove(tokens, "anna", &error), BATON_NOT_FOUND);
    ck_assert_int_eq(tokens_remove(tokens, "otto", &error), BATON_OK);
    ck_assert_int_eq(tokens_count(tokens), 0);
}

TEST(generated_key_has_mode_0600)
{
    struct stat status;
    char file[128];

    snprintf(file, sizeof file, "%s/api.key", folder);
    ck_assert_int_eq(stat(file, &status), 0);
    ck_assert_int_eq(status.st_mode & 0777, 0600);
}

/* A client that trusts the certificate may connect by any name or address of the host. */
TEST(generated_certificate_covers_the_host_name_and_addresses)
{
    char file[128], name[256];
    struct ifaddrs *all, *one;
    X509 *certificate;
    FILE *from;

    snprintf(file, sizeof file, "%s/api.crt", folder);
    from = fopen(file, "r");
    ck_assert_ptr_nonnull(from);
    certificate = PEM_read_X509(from, NULL, NULL, NULL);
    fclose(from);
    ck_assert_int_eq(gethostname(name, sizeof name), 0);
    ck_assert_int_eq(X509_check_host(certificate, name, 0, 0, NULL), 1);
    ck_assert_int_eq(getifaddrs(&all), 0);
    for (one = all; one != NULL; one = one->ifa_next) {
        if (one->ifa_addr != NULL && one->ifa_addr->sa_family == AF_INET) {
            getnameinfo(
                one->ifa_addr, sizeof(struct sockaddr_in), name, sizeof name, NULL, 0,
                NI_NUMERICHOST);
            ck_assert_msg(
                X509_check_ip_asc(certificate, name, 0) == 1, "the certificate is not valid for %s",
                name);
        }
    }
    freeifaddrs(all);
    X509_free(certificate);
}
