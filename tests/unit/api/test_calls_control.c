/* Tests that the control socket and the HTTPS API respond while allocations and system calls
 * fail. */
#include "api/http/internal.h"
#include "api/tokens.h"
#include "fixtures/bad_calls.h"
#include "fixtures/simulated/sim_daemon.h"
#include "fixtures/syscall_faults.h"
#include "fixtures/temporary.h"

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static char folder[64];
static struct event_base *base;
static struct sim_daemon *batond;

static void start_control(void)
{
    char path[100];

    snprintf(folder, sizeof folder, "%s/baton-oom-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/control.sock", folder);
    base = event_base_new();
    batond = sim_daemon_new(base, &(struct sim_daemon_setup){.socket = path});
}

static void stop_control(void)
{
    sim_daemon_free(batond);
    event_base_free(base);
    rmdir(folder);
}

/* Runs one iteration of the daemon's event loop with fault injection enabled. */
static void run_loop_once(void)
{
    bad_calls_suspend(false);
    event_base_loop(base, EVLOOP_NONBLOCK);
    bad_calls_suspend(true);
}

/* Sends a request on the control socket. Fails if the daemon neither responds nor closes. */
static enum baton_err send_request(const char *request, struct baton_error *error)
{
    static char answer[1 << 18];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t used = 0;
    ssize_t n = 1;
    int fd;

    bad_calls_suspend(true);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s/control.sock", folder);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
    ck_assert_int_eq(write(fd, request, strlen(request)), (ssize_t)strlen(request));
    for (int i = 0; n != 0 && (used < 2 || memcmp(answer + used - 2, "}\n", 2) != 0); i++) {
        if (i == 1000) {
            bad_calls_print_last();
            ck_abort_msg("no answer to %s", request);
        }
        run_loop_once();
        n = read(fd, answer + used, sizeof answer - used - 1);
        used += n > 0 ? (size_t)n : 0;
        if (n < 0 && errno == ECONNRESET) {
            n = 0;
        } else if (n < 0) {
            ck_assert_int_eq(errno, EAGAIN);
            usleep(i > 20 ? 1000 : 0);
        }
    }
    close(fd);
    for (int i = 0; i < 5; i++) { /* lets the daemon notice the close */
        run_loop_once();
    }
    bad_calls_suspend(false);
    answer[used] = '\0';
    if (strstr(answer, "\r\n\r\n{\"ok\":true") != NULL) {
        return BATON_OK;
    }
    return baton_fail(error, BATON_IO, "%s", used > 0 ? answer : "the connection was closed");
}

static enum baton_err run_control_requests(struct baton_error *error)
{
    enum baton_err err = send_request("GET /v1/groups HTTP/1.0\r\n\r\n", error);

    if (err == BATON_OK) {
        err = send_request("GET /v1/history?group=mail HTTP/1.0\r\n\r\n", error);
    }
    return err != BATON_OK ? err
                           : send_request(
                                 "POST /v1/groups/mail/announce HTTP/1.0\r\nContent-Length: 2\r\n"
                                 "Content-Type: application/json\r\n\r\n{}",
                                 error);
}

/* ---- HTTPS request from a client in a child process ---- */

#define TIMEOUT_S 60

static struct config_api config;
static int trigger_fd, result; /* pipes to and from the client */
static pid_t client;

/* Returns the HTTP status, 0 if the connection was closed, or -1 on timeout. */
static int send_https_get(SSL_CTX *tls, const char *token)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET,
        .sin_port = htons((uint16_t)config.port),
        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct timeval timeout = {.tv_sec = TIMEOUT_S};
    int fd = socket(AF_INET, SOCK_STREAM, 0), status = 0;
    char text[4096];
    SSL *ssl = SSL_new(tls);
    int n = -1;

    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    SSL_set_fd(ssl, fd);
    errno = 0;
    if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0 && SSL_connect(ssl) == 1) {
        n = snprintf(
            text, sizeof text,
            "GET /v1/groups HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
            "Authorization: Bearer %s\r\n\r\n",
            token);
        SSL_write(ssl, text, n);
        n = SSL_read(ssl, text, sizeof text - 1);
    }
    text[n > 0 ? n : 0] = '\0';
    sscanf(text, "HTTP/1.1 %d", &status);
    if (n <= 0 && errno == EAGAIN) {
        status = -1;
    }
    while (n > 0) {
        n = SSL_read(ssl, text, sizeof text);
    }
    SSL_free(ssl);
    close(fd);
    return status;
}

static void run_client(int triggers, int results, const char *token)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    char byte;

    signal(SIGPIPE, SIG_IGN);
    while (read(triggers, &byte, 1) == 1) {
        int status = send_https_get(tls, token);

        errno = 0;
        if (write(results, &status, sizeof status) != (ssize_t)sizeof status) {
            break;
        }
    }
    _exit(0);
}

static void start_api(void)
{
    char path[100], token[TOKEN_TEXT_SIZE];
    int there[2], back[2];
    struct baton_error error;

    for (int i = 0; i < ERR_NUM_ERRORS; i++) { /* preallocates OpenSSL's error queue */
        ERR_raise_data(ERR_LIB_USER, ERR_R_MALLOC_FAILURE, "%s", "a text");
    }
    snprintf(folder, sizeof folder, "%s/baton-oom-XXXXXX", temporary());
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/control.sock", folder);
    config = (struct config_api){.enabled = true,
                                 .address = (char *)(uintptr_t)"127.0.0.1",
                                 .port = 12000 + getpid() % 20000};
    base = event_base_new();
    batond = sim_daemon_new(
        base, &(struct sim_daemon_setup){.socket = path, .api = &config, .directory = folder});
    ck_assert_int_eq(
        tokens_add(batond->control->tokens, "otto", false, 1, 0, token, &error), BATON_OK);
    ck_assert_int_eq(pipe(there), 0);
    ck_assert_int_eq(pipe(back), 0);
    client = fork();
    if (client == 0) {
        close(there[1]);
        run_client(there[0], back[1], token);
    }
    close(there[0]);
    close(back[1]);
    trigger_fd = there[1];
    result = back[0];
    ck_assert_int_eq(fcntl(result, F_SETFL, O_NONBLOCK), 0);
}

static void stop_api(void)
{
    static const char *const files[] = {"api.crt", "api.key", TOKENS_FILE};
    char file[128];

    close(trigger_fd);
    close(result);
    waitpid(client, NULL, 0);
    sim_daemon_free(batond);
    event_base_loop(base, EVLOOP_NONBLOCK);
    event_base_free(base);
    for (int i = 0; i < 3; i++) {
        snprintf(file, sizeof file, "%s/%s", folder, files[i]);
        unlink(file);
    }
    rmdir(folder);
}

static enum baton_err run_api_request(struct baton_error *error)
{
    int status = 0;
    ssize_t n;

    bad_calls_suspend(true);
    sim_daemon_advance(batond, 1000); /* avoids the per-address rate limit */
    ck_assert_int_eq(write(trigger_fd, "x", 1), 1);
    while ((n = read(result, &status, sizeof status)) != (ssize_t)sizeof status) {
        ck_assert_msg(n != 0, "the client is gone");
        run_loop_once();
        usleep(100);
    }
    for (int i = 0; i < 20; i++) { /* lets the daemon notice the disconnect */
        run_loop_once();
    }
    bad_calls_suspend(false);
    ERR_clear_error(); /* OpenSSL keeps errors queued */
    if (status < 0) {
        bad_calls_print_last();
    }
    ck_assert_msg(status >= 0, "no answer within %d s", TIMEOUT_S);
    return status == 200 ? BATON_OK : baton_fail(error, BATON_IO, "status %d", status);
}

int main(void)
{
    static const struct fault_scenario scenarios[] = {
        {"control", start_control, stop_control, run_control_requests},
        {"api", start_api, stop_api, run_api_request},
    };

    return run_fault_scenarios(scenarios, 2);
}
