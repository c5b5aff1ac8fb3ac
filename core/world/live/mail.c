#include "world/live/mail.h"

#include "world/live/curl.h"
#include "world/live/request.h"
#include "world/live/tcp.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/event_struct.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* libcurl's mail protocols make a session without a login where no user is given: connect,
 * TLS or STARTTLS, greeting, EHLO or CAPABILITY or CAPA. CURLOPT_CONNECT_ONLY ends there and
 * leaves the connection to us, for the last words.
 *
 * It is not left to libcurl to say QUIT: it does so while it closes a connection, and waits
 * there for the answer, on our loop, for up to two minutes where the server hangs. A
 * CONNECT_ONLY connection it just closes. */

#define MAIL_REPLY_MAX 8192 /* of all lines that our farewell brings */

/* IMAP and POP3 refuse a client without a number (RFC 9051 7.1.5, RFC 1939 3). Such a refusal gets
 * the one that SMTP has for it, so that a policy tells all three from a service that is dead. */
#define MAIL_NOT_AVAILABLE 421

struct words {
    const char *scheme, *scheme_tls;
    const char *bye;
    const char *refusal; /* how the line begins; NULL: with a reply code */
};

static const struct words words_of[] = {
    [WORLD_SMTP] = {"smtp", "smtps", "QUIT\r\n", NULL},
    [WORLD_IMAP] = {"imap", "imaps", "BATON LOGOUT\r\n", "* BYE"},
    [WORLD_POP3] = {"pop3", "pop3s", "QUIT\r\n", "-ERR"},
};

struct mail {
    struct live_request head;
    struct curl_transfer transfer;
    enum world_mail_proto proto;
    struct event event; /* on libcurl's socket, once that is ours */
    bool leaving;       /* all that was asked is answered */
    struct evbuffer *in;
    size_t read; /* bytes since the greeting */
    int n_lines; /* of the greeting */
    int code;
    int64_t latency_us;         /* up to the end of the greeting */
    char banner[MAIL_LINE_MAX]; /* the first line */
    char last[MAIL_LINE_MAX];   /* the last line */
};

static struct mail *mail_of(struct live_request *request)
{
    return (struct mail *)request;
}

/* ---- What the server says -------------------------------------------------------------- */

int mail_reply_code(const char *line)
{
    char *end;
    long code = strtol(line, &end, 10);

    return code >= 200 && code <= 599 && end == line + 3 ? (int)code : -1;
}

static void keep_line(struct mail *mail, const char *line, size_t len)
{
    const char *refusal = words_of[mail->proto].refusal;

    len = len < MAIL_LINE_MAX ? len : MAIL_LINE_MAX - 1;
    memcpy(mail->last, line, len);
    mail->last[len] = 0;
    tcp_printable(mail->last);
    if (mail->n_lines++ == 0) {
        memcpy(mail->banner, mail->last, sizeof mail->banner);
    }
    if (refusal == NULL) {
        mail->code = mail_reply_code(mail->last);
    } else if (strncmp(mail->banner, refusal, strlen(refusal)) == 0) {
        mail->code = MAIL_NOT_AVAILABLE;
    }
}

/* CURLOPT_HEADERFUNCTION: one line each, up to the end of the greeting. */
static size_t on_greeting(char *line, size_t one, size_t len, void *arg)
{
    keep_line(arg, line, len);
    return one * len;
}

static void end_ok(struct mail *mail)
{
    char text[MAIL_LINE_MAX];
    struct world_result result = {
        .outcome = WORLD_OK,
        .code = mail->code,
        .latency_us = mail->latency_us,
        .detail = text,
    };

    snprintf(text, sizeof text, "%.300s", mail->banner);
    live_request_end(&mail->head, &result);
}

/* ---- The farewell, on the connection that libcurl made ----------------------------------- */

static bool mail_say(struct mail *mail, const char *line)
{
    size_t left = strlen(line), sent = 0;
    CURLcode code = CURLE_OK;

    /* A dozen bytes have room in an empty socket buffer, if not at the first try. */
    for (int tries = 0; tries < 4 && left > 0 && (code == CURLE_OK || code == CURLE_AGAIN);
         tries++) {
        code = curl_easy_send(mail->transfer.easy, line, left, &sent);
        line += sent;
        left -= sent;
        sent = 0;
    }
    return left == 0;
}

/* Up to the last line of its answer, or whatever else ends it. */
static void on_mail_socket(evutil_socket_t fd, short what, void *arg)
{
    struct mail *mail = arg;
    char data[1024], *line;
    size_t len = 0, line_len;
    CURLcode code = curl_easy_recv(mail->transfer.easy, data, sizeof data, &len);
    bool over = (code == CURLE_OK && len == 0) || (code != CURLE_OK && code != CURLE_AGAIN);

    (void)fd;
    (void)what;
    mail->read += len;
    evbuffer_add(mail->in, data, len);
    over = over || mail->read > MAIL_REPLY_MAX;
    while (!over && (line = evbuffer_readln(mail->in, &line_len, EVBUFFER_EOL_CRLF)) != NULL) {
        over = strncmp(line, "* ", 2) != 0; /* IMAP says BYE before it says OK */
        free(line);
    }
    if (over) {
        end_ok(mail);
    } else if (len > 0) {
        event_active(&mail->event, EV_READ, 0); /* more may be here or within TLS */
    }
}

static void on_greeted(struct mail *mail)
{
    curl_socket_t fd = CURL_SOCKET_BAD;

    mail->in = evbuffer_new();
    curl_easy_getinfo(mail->transfer.easy, CURLINFO_ACTIVESOCKET, &fd);
    if (fd == CURL_SOCKET_BAD) {
        live_request_say(&mail->head, WORLD_FAIL, mail->code, "closed after the greeting");
        return;
    }
    event_assign(
        &mail->event, live_base(mail->head.live), fd, EV_READ | EV_PERSIST, on_mail_socket, mail);
    if (event_add(&mail->event, NULL) != 0) {
        live_request_say(&mail->head, WORLD_UNKNOWN, mail->code, "%s", tcp_sentence(errno));
        return;
    }
    mail->leaving = true;
    mail->latency_us = live_now_us() - mail->head.began_us;
    if (!mail_say(mail, words_of[mail->proto].bye)) {
        end_ok(mail);
    }
}

/* ---- The greeting, by libcurl ------------------------------------------------------------ */

static void end_failed(struct mail *mail, CURLcode code)
{
    char why[320], text[MAIL_LINE_MAX];
    enum world_outcome outcome = curl_transfer_judge(&mail->transfer, code, why, sizeof why);

    if (mail->n_lines == 0 || outcome == WORLD_UNKNOWN) {
        snprintf(text, sizeof text, "%s", why);
    } else if (mail->n_lines == 1 && code == CURLE_WEIRD_SERVER_REPLY) {
        snprintf(text, sizeof text, "banner \"%.200s\"", mail->last);
    } else {
        snprintf(text, sizeof text, "%.200s; last heard \"%.200s\"", why, mail->last);
    }
    live_request_say(&mail->head, outcome, mail->code, "%s", text);
}

static void on_mail_done(struct curl_transfer *transfer, CURLcode code)
{
    struct mail *mail = (struct mail *)((char *)transfer - offsetof(struct mail, transfer));

    if (code == CURLE_OK) {
        on_greeted(mail);
    } else {
        end_failed(mail, code);
    }
}

static bool mail_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct mail *mail = mail_of(request);
    const struct words *words = &words_of[wanted->u.mail.proto];
    const char *host = wanted->u.mail.host;
    int port = wanted->u.mail.port;
    bool six = host != NULL && strchr(host, ':') != NULL;
    char url[320];
    CURL *easy;

    mail->proto = wanted->u.mail.proto;
    mail->code = -1;
    if (host == NULL || strlen(host) > 255 || strpbrk(host, "/@?# \r\n") != NULL || port <= 0 ||
        port > 65535) {
        snprintf(why, why_size, "no host, or port %d is none", port);
        return false;
    }
    if (!curl_transfer_init(&mail->transfer, request->live, on_mail_done, why, why_size)) {
        return false;
    }
    easy = mail->transfer.easy;
    snprintf(
        url, sizeof url, "%s://%s%s%s:%d/",
        wanted->u.mail.tls == WORLD_TLS ? words->scheme_tls : words->scheme, six ? "[" : "", host,
        six ? "]" : "", port);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_transfer_keep_open(&mail->transfer);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_greeting);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, mail);
    curl_easy_setopt(
        easy, CURLOPT_USE_SSL,
        (long)(wanted->u.mail.tls == WORLD_STARTTLS ? CURLUSESSL_ALL : CURLUSESSL_NONE));
    curl_transfer_trust(&mail->transfer, wanted->u.mail.verify, wanted->u.mail.ca_file);
    return curl_transfer_run(&mail->transfer, host, port, false, why, why_size);
}

static void mail_at_deadline(struct live_request *request, struct world_result *result)
{
    static char text[320];
    struct mail *mail = mail_of(request);
    double seconds = (double)request->timeout_ms / 1000;
    curl_off_t connected_us = 0;

    curl_easy_getinfo(mail->transfer.easy, CURLINFO_CONNECT_TIME_T, &connected_us);
    result->code = mail->code;
    result->detail = text;
    if (mail->leaving) { /* it has answered all that was asked */
        result->outcome = WORLD_OK;
        result->latency_us = mail->latency_us;
        snprintf(text, sizeof text, "%.200s (did not answer to the end)", mail->banner);
    } else if (curl_transfer_resolving(&mail->transfer)) {
        result->outcome = WORLD_UNKNOWN;
        snprintf(text, sizeof text, "name not resolved within %.6g s", seconds);
    } else if (mail->n_lines > 0) {
        snprintf(
            text, sizeof text, "no more answer within %.6g s; last heard \"%.200s\"", seconds,
            mail->last);
    } else if (connected_us > 0) {
        snprintf(text, sizeof text, "connected, but no banner within %.6g s", seconds);
    } else {
        snprintf(text, sizeof text, "no answer within %.6g s", seconds);
    }
}

static bool mail_is_connected(struct live_request *request)
{
    return curl_transfer_is_connected(&mail_of(request)->transfer);
}

static void mail_stop(struct live_request *request)
{
    struct mail *mail = mail_of(request);

    if (mail->leaving) {
        event_del(&mail->event);
    }
    curl_transfer_fini(&mail->transfer);
    if (mail->in != NULL) {
        evbuffer_free(mail->in);
    }
}

const struct live_kind live_kind_mail = {
    .name = "mail",
    .size = sizeof(struct mail),
    .start = mail_start,
    .stop = mail_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = mail_at_deadline,
    .is_connected = mail_is_connected,
};
