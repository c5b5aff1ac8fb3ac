/* The control socket and the API answer. */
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

/* The daemon's part, while the test asks. */
static void turn(void)
{
    bad_calls_spare(false);
    event_base_loop(base, EVLOOP_NONBLOCK);
    bad_calls_spare(true);
}

/* An answer, or the end of the connection: never silence. */
static enum baton_err ask(const char *request, struct baton_error *error)
{
    static char answer[1 << 18];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t used = 0;
    ssize_t n = 1;
    int fd;

    bad_calls_spare(true);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s/control.sock", folder);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
    ck_assert_int_eq(write(fd, request, strlen(request)), (ssize_t)strlen(request));
    for (int i = 0; n != 0 && (used < 2 || memcmp(answer + used - 2, "}\n", 2) != 0); i++) {
        if (i == 1000) {
            bad_calls_print();
            ck_abort_msg("no answer to %s", request);
        }
        turn();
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
    for (int i = 0; i < 5; i++) { /* it sees that */
        turn();
    }
    bad_calls_spare(false);
    answer[used] = '\0';
    if (strstr(answer, "\r\n\r\n{\"ok\":true") != NULL) {
        return BATON_OK;
    }
    return baton_fail(error, BATON_IO, "%s", used > 0 ? answer : "the connection was closed");
}

static enum baton_err tell_control(struct baton_error *error)
{
    enum baton_err err = ask("GET /v1/groups HTTP/1.0\r\n\r\n", error);

    if (err == BATON_OK) {
        err = ask("GET /v1/history?group=mail HTTP/1.0\r\n\r\n", error);
    }
    return err != BATON_OK ? err
                           : ask("POST /v1/groups/mail/announce HTTP/1.0\r\nContent-Length: 2\r\n"
                                 "Content-Type: application/json\r\n\r\n{}",
                                 error);
}

/* ---- A request by HTTPS, of a client that is a process of its own ---------------------------- */

#define PATIENCE_S 60

static struct config_api config;
static int order, result; /* pipes to the client, and back */
static pid_t client;

/* The status of the answer; 0: the connection was closed, -1: nothing came. */
static int get(SSL_CTX *tls, const char *token)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET,
        .sin_port = htons((uint16_t)config.port),
        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct timeval patience = {.tv_sec = PATIENCE_S};
    int fd = socket(AF_INET, SOCK_STREAM, 0), status = 0;
    char text[4096];
    SSL *ssl = SSL_new(tls);
    int n = -1;

    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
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

static void be_client(int orders, int results, const char *token)
{
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    char byte;

    signal(SIGPIPE, SIG_IGN);
    while (read(orders, &byte, 1) == 1) {
        int status = get(tls, token);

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

    for (int i = 0; i < ERR_NUM_ERRORS; i++) { /* the room for each and its text is kept */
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
        be_client(there[0], back[1], token);
    }
    close(there[0]);
    close(back[1]);
    order = there[1];
    result = back[0];
    ck_assert_int_eq(fcntl(result, F_SETFL, O_NONBLOCK), 0);
}

static void stop_api(void)
{
    static const char *const files[] = {"api.crt", "api.key", TOKENS_FILE};
    char file[128];

    close(order);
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

static enum baton_err tell_api(struct baton_error *error)
{
    int status = 0;
    ssize_t n;

    bad_calls_spare(true);
    sim_daemon_pass(batond, 1000); /* one address may ask only so often */
    ck_assert_int_eq(write(order, "x", 1), 1);
    while ((n = read(result, &status, sizeof status)) != (ssize_t)sizeof status) {
        ck_assert_msg(n != 0, "the client is gone");
        turn();
        usleep(100);
    }
    for (int i = 0; i < 20; i++) { /* it sees that the client is gone */
        turn();
    }
    bad_calls_spare(false);
    ERR_clear_error(); /* which OpenSSL keeps */
    if (status < 0) {
        bad_calls_print();
    }
    ck_assert_msg(status >= 0, "no answer within %d s", PATIENCE_S);
    return status == 200 ? BATON_OK : baton_fail(error, BATON_IO, "status %d", status);
}

int main(void)
{
    static const struct story stories[] = {
        {"control", start_control, stop_control, tell_control},
        {"api", start_api, stop_api, tell_api},
    };

    return stories_tell(stories, 2);
}
