/* Tests the failsafe requests between peers with two worlds on one event loop: server01 is the
 * client and server02 the server. Also tests untrusted and misbehaving clients. */
#include "fixtures/live_fixture.h"
#include "fixtures/live_server.h"
#include "live/peers/peer.h"
#include "unit.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static struct fixture f; /* the world of server01 */
static struct world *remote;
static struct config remote_config;
static struct config_peers local_peers, remote_peers;
static struct config_group group;
static char name[3][16] = {"server01", "server02", "server03"}, mail[] = "mail";
static char local[] = "127.0.0.1";
static char file[16][96];

struct incoming { /* result of a WORLD_PEER_LISTEN request */
    int count;
    enum world_outcome outcome;
    struct world_question question;
    char owner[GROUP_NAME_MAX], detail[256];
};

/* ---- Helpers ----------------------------------------------------------------------------- */

static void run_shell(const char *format, const char *arg, const char *other)
{
    char command[1024];

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    snprintf(command, sizeof command, format, f.dir, arg, other);
#pragma GCC diagnostic pop
    ck_assert_int_eq(system(command), 0); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

static char *make_path(const char *what, const char *ending)
{
    static int turn;
    char *path = file[turn++ % 16];

    snprintf(path, sizeof file[0], "%s/%s.%s", f.dir, what, ending);
    return path;
}

static void make_ca(const char *ca)
{
    run_shell(
        "cd %s && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days "
        "2 "
        "-subj /CN=%s -keyout %s.key -out ca.tmp 2>/dev/null",
        ca, ca);
    run_shell("cd %s && mv ca.tmp %s.pem # %s", ca, "");
}

static void make_certificate(const char *who, const char *ca)
{
    char subject[64];

    snprintf(subject, sizeof subject, "%s", who);
    run_shell(
        "cd %s && openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
        "-subj /CN=%s -keyout %s.key -out request.tmp 2>/dev/null",
        subject, who);
    run_shell(
        "cd %s && openssl x509 -req -in request.tmp -CA %s.pem -CAkey %s.key -CAcreateserial "
        "-days 2 -out certificate.tmp 2>/dev/null",
        ca, ca);
    run_shell("cd %s && mv certificate.tmp %s.pem # %s", who, "");
}

static void use_certificate(struct config_peers *peers, const char *who, const char *ca)
{
    peers->failsafe_ca = make_path(ca, "pem");
    peers->failsafe_certificate = make_path(who, "pem");
    peers->failsafe_key = make_path(who, "key");
}

static void start_remote_world(void)
{
    struct live_setup setup = {.base = f.base, .config = &remote_config};
    struct baton_error error;

    ck_assert_msg(live_new(&setup, &remote, &error) == BATON_OK, "%s", error.text);
}

static void setup(void)
{
    fixture_prepare(&f);
    f.config.log_level = WORLD_ALERT + 1;
    make_ca("ca");
    make_certificate("server01", "ca");
    make_certificate("server02", "ca");
    group = (struct config_group){.name = mail, .n_nodes = 2};
    for (int i = 0; i < 2; i++) {
        group.node[i].name = name[i];
        group.node[i].address = local;
    }
    local_peers = (struct config_peers){
        .self = name[0], .failsafe = true, .failsafe_port = reserve_closed_port()};
    remote_peers = local_peers;
    remote_peers.self = name[1];
    use_certificate(&local_peers, "server01", "ca");
    use_certificate(&remote_peers, "server02", "ca");
    f.config.n_groups = 1;
    f.config.group = &group;
    f.config.peers = &local_peers;
    remote_config = f.config;
    remote_config.peers = &remote_peers;
    fixture_begin(&f);
    start_remote_world();
}

static void teardown(void)
{
    live_free(remote);
    fixture_tear_down(&f);
}

static void store_incoming(void *arg, uint64_t request, const struct world_result *result)
{
    struct incoming *incoming = arg;

    (void)request;
    incoming->count++;
    incoming->outcome = result->outcome;
    snprintf(incoming->detail, sizeof incoming->detail, "%s", result->detail);
    if (result->question != NULL) {
        incoming->question = *result->question;
        snprintf(incoming->owner, sizeof incoming->owner, "%s", result->question->owner);
    }
}

static uint64_t start_listening(struct incoming *incoming, int timeout_ms)
{
    struct world_request request = {.kind = WORLD_PEER, .timeout_ms = timeout_ms, .group = "mail"};

    memset(incoming, 0, sizeof *incoming);
    request.u.peer.op = WORLD_PEER_LISTEN;
    return world_start(remote, &request, store_incoming, incoming);
}

static bool has_incoming(void *arg)
{
    return ((struct incoming *)arg)->count > 0;
}

static void send_answer(uint64_t ticket, bool yes, const char *why, struct answer *answer)
{
    struct world_request request = {.kind = WORLD_PEER, .timeout_ms = 1000, .group = "mail"};

    memset(answer, 0, sizeof *answer);
    request.u.peer.op = WORLD_PEER_ANSWER;
    request.u.peer.ticket = ticket;
    request.u.peer.yes = yes;
    request.u.peer.why = why;
    world_start(remote, &request, answer_store, answer);
    fixture_wait(&f, answer);
    answer_fini(answer);
}

static void start_request_to(
    const char *of, const char *owner, const char *to_group, int64_t epoch, struct answer *answer)
{
    struct world_request request = {.kind = WORLD_PEER, .timeout_ms = 20000, .group = to_group};

    memset(answer, 0, sizeof *answer);
    request.u.peer.op = WORLD_PEER_ASK;
    request.u.peer.node = of;
    request.u.peer.owner = owner;
    request.u.peer.epoch = epoch;
    request.u.peer.consent_ms = 10000;
    world_start(f.world, &request, answer_store, answer);
}

static void start_request(int64_t epoch, struct answer *answer)
{
    start_request_to("server02", "server01", "mail", epoch, answer);
}

/* Sends a request, answers it with `yes`, and checks the result on both sides. */
static void check_round_trip(bool yes)
{
    struct answer answer, done;
    struct incoming incoming;

    start_listening(&incoming, 20000);
    start_request(5, &answer);
    fixture_run_until(&f, has_incoming, &incoming);
    ck_assert_int_eq(incoming.outcome, WORLD_OK);
    ck_assert_str_eq(incoming.owner, "server01");
    ck_assert_int_eq(incoming.question.epoch, 5);
    ck_assert_int_eq(incoming.question.consent_ms, 10000);
    send_answer(incoming.question.ticket, yes, "because", &done);
    ck_assert_int_eq(done.outcome, WORLD_OK);
    fixture_wait(&f, &answer);
    ck_assert_msg(answer.outcome == (yes ? WORLD_OK : WORLD_FAIL), "%s", answer.detail);
    ck_assert_str_eq(
        answer.detail, yes ? "server02 answered yes: because" : "server02 answered no: because");
    answer_fini(&answer);
}

/* Sends a request and asserts that it fails with this HTTP status (-1: no response) without
 * reaching the listener. */
static void expect_request_rejected(
    const char *owner, const char *to_group, int status, const char *words)
{
    struct answer answer;
    struct incoming incoming;
    uint64_t waits = start_listening(&incoming, 20000);

    start_request_to("server02", owner, to_group, 5, &answer);
    fixture_wait(&f, &answer);
    ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    ck_assert_msg(answer.code == status, "%d: %s", answer.code, answer.detail);
    ck_assert_msg(strstr(answer.detail, words) != NULL, "%s", answer.detail);
    ck_assert_int_eq(incoming.count, 0);
    world_cancel(remote, waits);
    answer_fini(&answer);
}

/* ---- Requests and answers ------------------------------------------------------------------ */

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(consent_and_refusal_reach_the_requester)
{
    check_round_trip(true);
    check_round_trip(false);
}

TEST(request_waits_briefly_for_a_listener)
{
    struct answer answer, done;
    struct incoming incoming;

    world_cancel(remote, start_listening(&incoming, 20000)); /* opens the listening socket */
    start_request(5, &answer);
    for (int i = 0; i < 50; i++) {
        event_base_loop(f.base, EVLOOP_ONCE | EVLOOP_NONBLOCK);
    }
    start_listening(&incoming, 20000);
    fixture_run_until(&f, has_incoming, &incoming);
    send_answer(incoming.question.ticket, true, "late but well", &done);
    fixture_wait(&f, &answer);
    ck_assert_int_eq(answer.outcome, WORLD_OK);
    answer_fini(&answer);
}

TEST(unanswered_request_gets_status_503)
{
    struct answer answer, done;
    struct incoming incoming;

    world_cancel(remote, start_listening(&incoming, 20000));
    start_request(5, &answer);
    fixture_wait(&f, &answer);
    ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    ck_assert_int_eq(answer.code, 503);
    answer_fini(&answer);
    start_listening(&incoming, 20000);
    start_request(5, &answer);
    fixture_wait(&f, &answer);
    ck_assert_int_eq(answer.code, 503);
    answer_fini(&answer);
    ck_assert_int_eq(incoming.count, 1);
    send_answer(incoming.question.ticket, true, "too late", &done);
    ck_assert_int_eq(done.outcome, WORLD_FAIL);
}

TEST(concurrent_requests_get_their_own_answers)
{
    struct answer answer[2], done;
    struct incoming incoming[2];

    start_listening(&incoming[0], 20000);
    start_listening(&incoming[1], 20000);
    start_request(1, &answer[0]);
    start_request(2, &answer[1]);
    fixture_run_until(&f, has_incoming, &incoming[0]);
    fixture_run_until(&f, has_incoming, &incoming[1]);
    ck_assert_int_ne(incoming[0].question.epoch, incoming[1].question.epoch);
    for (int i = 0; i < 2; i++) {
        send_answer(incoming[i].question.ticket, incoming[i].question.epoch == 1, "", &done);
    }
    fixture_wait(&f, &answer[0]);
    fixture_wait(&f, &answer[1]);
    ck_assert_int_eq(answer[0].outcome, WORLD_OK);
    ck_assert_int_eq(answer[1].outcome, WORLD_FAIL);
    answer_fini(&answer[0]);
    answer_fini(&answer[1]);
}

TEST(a_listener_ends_at_its_deadline)
{
    struct incoming incoming;

    start_listening(&incoming, 50);
    fixture_run_until(&f, has_incoming, &incoming);
    ck_assert_int_eq(incoming.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(incoming.detail, "timed out after"));
}

TEST(closed_peer_port_is_unknown)
{
    struct answer answer;

    start_request(5, &answer);
    fixture_wait(&f, &answer);
    ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(answer.detail, "server02: connection refused"));
    answer_fini(&answer);
}

TEST(oversized_answer_is_unknown)
{
    static char text[PEER_BYTES_MAX + 200];
    const struct server_script script = {.tls = true, .line = {{"POST ", text, SERVER_CONTINUE}}};
    struct server server = {
        .certificate = make_path("server02", "pem"), .key = make_path("server02", "key")};
    struct answer answer;

    snprintf(
        text, sizeof text, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%0*d", PEER_BYTES_MAX + 1,
        PEER_BYTES_MAX + 1, 0);
    server_start(&server, f.base, &script);
    local_peers.failsafe_port = server.port;
    start_request(5, &answer);
    fixture_wait(&f, &answer);
    ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(answer.detail, "server02: the HTTP response exceeds the size limit");
    answer_fini(&answer);
    server_stop(&server);
}

TEST(port_in_use_is_reported_and_retried)
{
    struct sockaddr_in6 to = {
        .sin6_family = AF_INET6, .sin6_port = htons((uint16_t)remote_peers.failsafe_port)};
    int fd = socket(AF_INET6, SOCK_STREAM, 0);
    struct incoming incoming;

    evutil_make_listen_socket_reuseable(fd);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&to, sizeof to), 0);
    ck_assert_int_eq(listen(fd, 1), 0);
    start_listening(&incoming, 50);
    fixture_run_until(&f, has_incoming, &incoming);
    ck_assert_int_eq(incoming.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(incoming.detail, "Address already in use"));
    close(fd);
    check_round_trip(true);
}

/* ---- Authentication ------------------------------------------------------------------------ */

TEST(unknown_group_gets_status_404)
{
    static struct config_group only_here;

    only_here = group;
    only_here.name = (char *)"files";
    f.config.group = &only_here;
    expect_request_rejected("server01", "files", 404, "no such group");
}

TEST(owner_must_match_the_client_certificate)
{
    expect_request_rejected("server02", "mail", 403, "does not belong to the active node");
    expect_request_rejected("server03", "mail", 403, "does not belong to the active node");
}

TEST(the_owner_must_be_another_node_of_the_group)
{
    make_certificate("server03", "ca");
    use_certificate(&local_peers, "server03", "ca");
    expect_request_rejected("server03", "mail", 403, "not another node");
    use_certificate(&local_peers, "server02", "ca");
    expect_request_rejected("server02", "mail", 403, "not another node");
}

TEST(client_certificate_of_another_ca_is_rejected)
{
    make_ca("other");
    make_certificate("server01", "other");
    expect_request_rejected("server01", "mail", -1, "server02: ");
}

TEST(server_certificate_of_another_ca_is_rejected)
{
    make_ca("other");
    use_certificate(&local_peers, "server01", "other");
    expect_request_rejected("server01", "mail", -1, "certificate refused");
}

TEST(server_certificate_with_another_name_is_rejected)
{
    make_certificate("server03", "ca");
    use_certificate(&remote_peers, "server03", "ca");
    expect_request_rejected("server01", "mail", -1, "certificate refused");
}

/* Runs curl with extra arguments. The output is the HTTP status and curl's exit code. */
static void run_curl(const char *more, struct answer *answer)
{
    char script[1024];

    snprintf(
        script, sizeof script,
        "cd %s && curl -s -m 20 --cacert ca.pem -o said -w '%%{http_code}' --connect-to "
        "::127.0.0.1:%d %s; echo \" $?\"",
        f.dir, remote_peers.failsafe_port, more);
    memset(answer, 0, sizeof *answer);
    fixture_run_shell(&f, script, 25000, answer);
}

static void expect_curl_output(const char *more, const char *wanted)
{
    struct answer answer;

    run_curl(more, &answer);
    ck_assert_msg(strcmp(answer.out, wanted) == 0, "%s: %s", more, answer.out);
    answer_fini(&answer);
}

#define AS_SERVER01 "--cert server01.pem --key server01.key "
#define QUESTION    "-d '{\"owner\":\"server01\",\"epoch\":1,\"consent_ms\":1}' "
#define URL         "https://server02/v1/peer/mail "

/* A daemon must never prompt for a passphrase, even if stdin would supply it. */
TEST(key_with_a_passphrase_is_rejected)
{
    int typed[2];

    run_shell(
        "cd %s && openssl ec -aes128 -passout pass:secret -in %s.key -out locked.tmp 2>/dev/null "
        "&& "
        "mv locked.tmp %s.key",
        "server01", "server01");
    ck_assert_int_eq(pipe(typed), 0);
    ck_assert_int_eq(write(typed[1], "secret\n", 7), 7);
    close(typed[1]);
    ck_assert_int_eq(dup2(typed[0], STDIN_FILENO), STDIN_FILENO);
    close(typed[0]);
    expect_request_rejected("server01", "mail", -1, "key");
}

TEST(client_without_a_certificate_is_rejected)
{
    struct answer answer;
    struct incoming incoming;
    uint64_t waits = start_listening(&incoming, 60000);

    run_curl(QUESTION URL, &answer);
    ck_assert_msg(strncmp(answer.out, "000 ", 4) == 0 && answer.out[4] != '0', "%s", answer.out);
    answer_fini(&answer);
    run_curl("-X POST -d x http://server02/v1/peer/mail", &answer); /* no TLS */
    ck_assert_msg(strncmp(answer.out, "000 ", 4) == 0 && answer.out[4] != '0', "%s", answer.out);
    answer_fini(&answer);
    ck_assert_int_eq(incoming.count, 0);
    world_cancel(remote, waits);
    check_round_trip(true);
}

TEST(malformed_http_request_is_refused)
{
    struct incoming incoming;
    uint64_t waits = start_listening(&incoming, 60000);

    expect_curl_output(AS_SERVER01 URL, "404 0\n"); /* GET */
    expect_curl_output(AS_SERVER01 "-d nonsense " URL, "400 0\n");
    expect_curl_output(AS_SERVER01 "-d '{}' " URL, "400 0\n");
    expect_curl_output(AS_SERVER01 QUESTION "https://server02/v1/other", "404 0\n");
    expect_curl_output(AS_SERVER01 QUESTION "-H 'Transfer-Encoding: chunked' " URL, "400 0\n");
    expect_curl_output(AS_SERVER01 "-d \"$(head -c 5000 /dev/zero | tr '\\0' x)\" " URL, "413 0\n");
    expect_curl_output(
        AS_SERVER01 QUESTION "-H \"X: $(head -c 5000 /dev/zero | tr '\\0' x)\" " URL, "413 0\n");
    ck_assert_int_eq(incoming.count, 0);
    world_cancel(remote, waits);
    check_round_trip(true);
}

/* ---- Denial of service ---------------------------------------------------------------------- */

static int connect_to_peer(void)
{
    struct sockaddr_in to = {
        .sin_family = AF_INET,
        .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
        .sin_port = htons((uint16_t)remote_peers.failsafe_port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

static bool is_closed(void *arg)
{
    char byte;
    ssize_t n = recv(*(int *)arg, &byte, 1, MSG_DONTWAIT);

    return n == 0 || (n < 0 && errno != EAGAIN);
}

TEST(idle_connections_time_out_and_are_limited_per_address)
{
    int fd[PEER_PER_ADDRESS_MAX], more;
    struct incoming incoming;
    uint64_t waits = start_listening(&incoming, 60000);

    for (int i = 0; i < PEER_PER_ADDRESS_MAX; i++) {
        fd[i] = connect_to_peer();
    }
    fixture_poll_loop(&f);
    more = connect_to_peer();
    fixture_run_until(&f, is_closed, &more);
    ck_assert(!is_closed(&fd[0]));
    for (int i = 0; i < PEER_PER_ADDRESS_MAX; i++) {
        fixture_run_until(&f, is_closed, &fd[i]);
        close(fd[i]);
    }
    close(more);
    world_cancel(remote, waits);
    check_round_trip(true);
}

TEST(client_that_never_ends_its_headers_is_disconnected)
{
    struct incoming incoming;
    uint64_t waits = start_listening(&incoming, 60000);

    /* Sends one header line every 0.5 s over TLS, without end. */
    fixture_write_file(
        &f, "slow", 0755,
        "#!/bin/sh\ncd \"$(dirname \"$0\")\"\n"
        "{ printf 'POST /v1/peer/mail HTTP/1.1\\r\\n'; while printf 'X: y\\r\\n'; do sleep 0.5; "
        "done; } |\n"
        "openssl s_client -quiet -connect 127.0.0.1:$1 -CAfile ca.pem -cert server01.pem "
        "-key server01.key 2>/dev/null\n"
        "echo over\n");
    {
        struct answer answer = {0};
        char script[128];

        snprintf(script, sizeof script, "exec %s/slow %d", f.dir, remote_peers.failsafe_port);
        fixture_run_shell(&f, script, 25000, &answer);
        ck_assert_msg(strstr(answer.out, "over") != NULL, "%s", answer.detail);
        answer_fini(&answer);
    }
    ck_assert_int_eq(incoming.count, 0);
    world_cancel(remote, waits);
    check_round_trip(true);
}

TEST(world_can_be_freed_during_an_incoming_request)
{
    struct answer answer;
    struct incoming incoming;

    start_listening(&incoming, 20000);
    start_request(5, &answer);
    fixture_run_until(&f, has_incoming, &incoming);
    live_free(remote);
    fixture_wait(&f, &answer);
    ck_assert_int_eq(answer.outcome, WORLD_UNKNOWN);
    answer_fini(&answer);
    start_remote_world();
    check_round_trip(true);
    live_set_config(remote, &remote_config); /* reopens the listening socket */
    check_round_trip(true);
}

/* ---- The parser ---------------------------------------------------------------------------- */

static int parse_request(const char *text)
{
    struct peer_request request;
    size_t len = strlen(text);
    char *exactly = malloc(len > 0 ? len : 1); /* exact size, so that ASan detects over-reads */
    int status;

    ck_assert_ptr_nonnull(exactly);
    for (size_t i = 0; i < len; i++) {
        exactly[i] = text[i];
    }
    status = peer_parse_request(exactly, len, &request);
    free(exactly);
    return status;
}

#define HEAD "POST /v1/peer/mail HTTP/1.1\r\n"
#define BODY "{\"owner\":\"s\",\"epoch\":1,\"consent_ms\":1}"

FIXTURE()

TEST(parser_accepts_only_a_valid_peer_request)
{
    ck_assert_int_eq(parse_request(HEAD "Content-Length: 38\r\n\r\n" BODY), 200);
    ck_assert_int_eq(parse_request(HEAD "content-length:38 \r\nX: y\r\n\r\n" BODY), 200);
    ck_assert_int_eq(parse_request(HEAD "Content-Length: 39\r\n\r\n" BODY), 0);
    ck_assert_int_eq(parse_request(HEAD "Content-Length: 38\r\n"), 0);
    ck_assert_int_eq(parse_request(""), 0);
    ck_assert_int_eq(parse_request(HEAD "\r\n" BODY), 411);
    ck_assert_int_eq(parse_request(HEAD "Content-Length: -1\r\n\r\n"), 400);
    ck_assert_int_eq(parse_request(HEAD "Content-Length: 99999999999\r\n\r\n"), 400);
    ck_assert_int_eq(
        parse_request(HEAD "Content-Length: 38\r\nContent-Length: 38\r\n\r\n" BODY), 400);
    ck_assert_int_eq(parse_request(HEAD "Content-Length: 5000\r\n\r\n"), 413);
    ck_assert_int_eq(parse_request("GET /v1/peer/mail HTTP/1.1\r\n\r\n"), 404);
    ck_assert_int_eq(parse_request("POST /v1/peer/ HTTP/1.1\r\n\r\n"), 404);
    ck_assert_int_eq(parse_request("POST /v1/peer/mail HTTP/2\r\n\r\n"), 400);
    ck_assert_int_eq(parse_request("\r\n\r\n"), 400);
    ck_assert_int_eq(parse_request(HEAD "Content-Length: 2\r\n\r\n{}"), 400);
    ck_assert_int_eq(
        parse_request(HEAD
                      "Content-Length: 39\r\n\r\n{\"owner\":\"s\",\"epoch\":-1,\"consent_ms\":1}"),
        400);
    ck_assert_int_eq(
        parse_request(HEAD
                      "Content-Length: 38\r\n\r\n{\"owner\":\"s\",\"epoch\":1,\"consent_ms\":0}"),
        400);
}

TEST(noise_is_parsed_without_reading_beyond_it)
{
    static const char good[] = HEAD "Content-Length: 38\r\n\r\n" BODY;
    uint64_t state = 88172645463325252ULL;

    for (int i = 0; i < 100000; i++) {
        struct peer_request request;
        size_t len = sizeof good - 1;
        char text[sizeof good], *exactly;

        memcpy(text, good, sizeof good);
        for (int n = 0; n < 3; n++) {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            text[state % len] = (char)(state >> 32);
        }
        len -= state >> 60;
        exactly = malloc(len);
        ck_assert_ptr_nonnull(exactly);
        memcpy(exactly, text, len);
        peer_parse_request(exactly, len, &request);
        free(exactly);
    }
}
