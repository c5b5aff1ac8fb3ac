/* Probes that talk in lines: TCP, SMTP, IMAP and POP3. Each is a table of what is sent and what is
 * expected, and nothing is logged in to.
 *
 * Without TLS the connection is our own (tcp_client.h): libcurl takes nearly twice the processor
 * time. With TLS libcurl connects, greets and checks the certificate, and the table goes on from
 * there. It is not left to libcurl to say QUIT: it would wait for the answer on our loop, for up to
 * two minutes if the server hangs. A CONNECT_ONLY connection it just closes. */
#include "live/curl.h"
#include "live/probe/smtp_quit.h"
#include "live/probe/tcp_client.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#define LINE_MAX_BYTES  512  /* RFC 5321, 4.5.3.1.5 */
#define HEARD_MAX_BYTES 8192 /* of all lines */

/* IMAP and POP3 refuse a client without a number (RFC 9051 7.1.5, RFC 1939 3). Such a refusal gets
 * the one that SMTP has for it, so that a policy tells all three from a service that is dead. */
#define NOT_AVAILABLE 421

/* ---- The tables ------------------------------------------------------------------------- */

enum weight {
    REQUIRED,  /* Anything but the expected answer fails the probe. */
    ROOM_ONLY, /* Only silence, or an answer that says "no room", fails it. */
    FAREWELL   /* Nothing does. */
};

/* Answers are told by how their last line begins; '|' stands between alternatives. */
struct row {
    enum weight weight;
    const char *what;   /* "banner", "EHLO answered": for the sentence if it fails */
    const char *send;   /* NULL: nothing. A blank at its end: our name follows. */
    const char *expect; /* NULL: what the request says */
    int next;           /* the row that follows that; 0: none */
    const char *other;  /* NULL, or another answer, which row `instead` follows */
    int instead;
    const char *ends; /* the last line of the answer; NULL: the first that is not like "250-" */
};

static const struct row tcp_rows[] = {{REQUIRED, "banner", NULL, NULL, 0, NULL, 0, NULL}};

static const struct row smtp_rows[] = {
    [0] = {REQUIRED, "banner", NULL, "220", 1, NULL, 0, NULL},
    [1] = {REQUIRED, "EHLO answered", "EHLO ", "250", 3, "5", 2, NULL}, /* RFC 5321, 3.2 */
    [2] = {REQUIRED, "HELO answered", "HELO ", "250", 3, NULL, 0, NULL},
    [3] = {ROOM_ONLY, NULL, "MAIL FROM:<>", "250", 4, "", 6, NULL},
    [4] = {ROOM_ONLY, NULL, "RCPT TO:<postmaster>", "", 5, NULL, 0, NULL},
    [5] = {FAREWELL, NULL, "RSET", "", 6, NULL, 0, NULL},
    [6] = {FAREWELL, NULL, "QUIT", "", 0, NULL, 0, NULL},
    /* From 3 on, in one round trip instead of four, if the server offers it (RFC 2920). */
    [7] =
        {ROOM_ONLY, NULL, "MAIL FROM:<>\r\nRCPT TO:<postmaster>\r\nRSET\r\nQUIT", "", 8, NULL, 0,
         NULL},
    [8] = {ROOM_ONLY, NULL, NULL, "", 9, NULL, 0, NULL},
    [9] = {FAREWELL, NULL, NULL, "", 10, NULL, 0, NULL},
    [10] = {FAREWELL, NULL, NULL, "", 0, NULL, 0, NULL},
};

#define SMTP_EHLO      (&smtp_rows[1])
#define SMTP_PIPELINED 7

static const struct row imap_rows[] = {
    [0] = {REQUIRED, "banner", NULL, "* OK|* PREAUTH", 1, NULL, 0, NULL},
    [1] = {REQUIRED, NULL, "BATON CAPABILITY", "", 2, NULL, 0, "BATON "},
    [2] = {FAREWELL, NULL, "BATON LOGOUT", "", 0, NULL, 0, "BATON "},
};

static const struct row pop3_rows[] = {
    [0] = {REQUIRED, "banner", NULL, "+OK", 1, NULL, 0, NULL},
    [1] = {REQUIRED, NULL, "CAPA", "", 2, NULL, 0, ".|-ERR"},
    [2] = {FAREWELL, NULL, "QUIT", "", 0, NULL, 0, NULL},
};

static const struct protocol {
    const struct row *rows;
    const char *scheme;  /* libcurl's name for it */
    int greeted;         /* the first row that libcurl leaves to us */
    const char *refusal; /* how a banner begins that turns us away; NULL: it has reply codes */
} protocols[] = {
    [WORLD_SMTP] = {smtp_rows, "smtp", 3, NULL},
    [WORLD_IMAP] = {imap_rows, "imap", 2, "* BYE"},
    [WORLD_POP3] = {pop3_rows, "pop3", 2, "-ERR"},
};

struct probe {
    struct live_request head;
    const struct protocol *protocol; /* NULL: TCP */
    const struct row *rows, *row;
    char *expect;     /* TCP; NULL: a connection is enough */
    char unsent[128]; /* TCP: the request, until it is sent */
    size_t unsent_len;
    struct tcp_client dial;        /* without TLS */
    struct curl_transfer transfer; /* with it */
    struct event readable;         /* on libcurl's socket, once that is ours */
    size_t heard;                  /* bytes */
    bool pipelines;                /* the server has offered that */
    bool parted;                   /* it has answered the last command: a reset harms nothing */
    struct smtp_state smtp;        /* of any connection: a TCP probe may meet an SMTP server, too */
    int code;
    int64_t latency_us;          /* up to the last answer that is required */
    char banner[LINE_MAX_BYTES]; /* the first line */
    char last[LINE_MAX_BYTES];   /* the last line that counts */
    size_t line_len;
    char line[LINE_MAX_BYTES]; /* the one that comes */
};

static struct probe *probe_of(struct live_request *request)
{
    return (struct probe *)request;
}

static bool has_tls(const struct probe *probe)
{
    return probe->transfer.easy != NULL;
}

static bool expects_smtp(const struct probe *probe)
{
    return probe->rows == smtp_rows ||
           (probe->expect != NULL && strncmp(probe->expect, "220", strlen("220")) == 0);
}

/* ---- Lines ------------------------------------------------------------------------------ */

static bool begins_with_any(const char *line, const char *beginnings)
{
    for (const char *at = beginnings; at != NULL;) {
        size_t len = strcspn(at, "|");

        if (strncmp(line, at, len) == 0) {
            return true;
        }
        at = at[len] == '|' ? at + len + 1 : NULL;
    }
    return false;
}

/* RFC 5321, 4.2. -1: it has none. */
static int reply_code(const char *line)
{
    char *end;
    long code = strtol(line, &end, 10);

    return code >= 200 && code <= 599 && end == line + 3 ? (int)code : -1;
}

/* RFC 5321 4.2.3 and RFC 3463 X.3: the server has no room, or can't take mail now. Greylisting, a
 * login that is asked for and an unknown recipient are none of that. */
static bool has_no_room(const struct probe *probe)
{
    return probe->code == 452 || (probe->code >= 0 && strncmp(probe->last + 3, " 4.3.", 5) == 0);
}

/* RFC 3463, X.7: a rule about this client, such as Postfix's smtpd_client_connection_rate_limit.
 * Or a limit of connections. The server works, and a restart or a failover would only disturb the
 * other clients. */
static bool is_rate_limited(const char *banner)
{
    return strncmp(banner, "421 4.7.", strlen("421 4.7.")) == 0 ||
           (reply_code(banner) == 421 &&
            (strcasestr(banner, "too many") != NULL || strcasestr(banner, "busy") != NULL));
}

static void keep_line(struct probe *probe, const char *line, size_t len)
{
    len = len < sizeof probe->last ? len : sizeof probe->last - 1;
    memcpy(probe->last, line, len);
    probe->last[len] = 0;
    tcp_client_printable(probe->last);
    if (probe->banner[0] == 0) {
        memcpy(probe->banner, probe->last, len + 1);
    }
}

static void keep_code(struct probe *probe)
{
    if (probe->protocol->refusal == NULL) {
        probe->code = reply_code(probe->last);
    } else if (begins_with_any(probe->banner, probe->protocol->refusal)) {
        probe->code = NOT_AVAILABLE;
    }
}

/* ---- The dialogue ----------------------------------------------------------------------- */

static void probe_passes(struct probe *probe)
{
    struct world_result result = {
        .outcome = WORLD_OK,
        .code = probe->code,
        .latency_us = probe->latency_us,
        .detail = probe->banner,
    };

    live_request_end(&probe->head, &result);
}

static void on_closed(struct probe *probe, const char *how)
{
    if (probe->row->weight != REQUIRED) {
        probe_passes(probe);
    } else if (probe->banner[0] == 0) {
        live_request_say(&probe->head, WORLD_FAIL, -1, "%s without a banner", how);
    } else {
        live_request_say(
            &probe->head, WORLD_FAIL, probe->code, "%s after \"%.200s\"", how, probe->last);
    }
}

/* As send and recv do, also within TLS. */
static ssize_t transfer_bytes(struct probe *probe, bool sends, char *bytes, size_t len)
{
    CURLcode code;

    if (!has_tls(probe)) {
        ssize_t n = sends ? send(probe->dial.fd, bytes, len, MSG_NOSIGNAL)
                          : recv(probe->dial.fd, bytes, len, 0);

        if (n > 0) {
            (sends ? smtp_state_sent : smtp_state_received)(&probe->smtp, bytes, (size_t)n);
        }
        return n;
    }
    code = sends ? curl_easy_send(probe->transfer.easy, bytes, len, &len)
                 : curl_easy_recv(probe->transfer.easy, bytes, len, &len);
    errno = code == CURLE_AGAIN ? EAGAIN : ECONNRESET;
    return code == CURLE_OK ? (ssize_t)len : -1;
}

/* Our name for EHLO: an address literal (RFC 5321, 4.1.3). A host name that is not fully qualified
 * or not in the DNS would fail common HELO restrictions. */
static const char *format_helo_name(const struct probe *probe)
{
    static char name[INET6_ADDRSTRLEN + sizeof "[IPv6:]"];
    char text[INET6_ADDRSTRLEN] = "";
    union {
        struct sockaddr any;
        struct sockaddr_in four;
        struct sockaddr_in6 six;
    } own = {.six = {0}};
    socklen_t len = sizeof own;

    getsockname(probe->dial.fd, &own.any, &len);
    inet_ntop(
        own.any.sa_family,
        probe->dial.six ? (const void *)&own.six.sin6_addr : (const void *)&own.four.sin_addr, text,
        sizeof text);
    snprintf(name, sizeof name, "[%s%s]", probe->dial.six ? "IPv6:" : "", text);
    return name;
}

/* A line has room in an empty socket buffer, if not at the first try. */
static void begin_row(struct probe *probe, int number)
{
    const struct row *row = &probe->rows[number];
    char text[96], *at = text, *end = stpcpy(text, row->send);
    size_t left =
        (size_t)(stpcpy(stpcpy(end, end[-1] == ' ' ? format_helo_name(probe) : ""), "\r\n") - text);

    if (probe->row->weight == REQUIRED) {
        probe->latency_us = live_now_us() - probe->head.began_us;
    }
    probe->row = row;
    for (int tries = 0; tries < 4 && left > 0; tries++) {
        ssize_t n = transfer_bytes(probe, true, at, left);

        if (n > 0) {
            at += n;
            left -= (size_t)n;
        } else if (errno != EAGAIN && errno != EINTR) {
            break;
        }
    }
    if (left > 0 && (row->weight == FAREWELL || tcp_client_outcome(errno) == WORLD_FAIL)) {
        on_closed(probe, tcp_client_sentence(errno));
    } else if (left > 0) {
        tcp_client_end_by_error(&probe->head, errno);
    }
}

static void judge_tcp_banner(struct probe *probe)
{
    keep_line(probe, probe->line, probe->line_len);
    if (strncmp(probe->line, probe->expect, strlen(probe->expect)) == 0 ||
        (expects_smtp(probe) && is_rate_limited(probe->line))) {
        live_request_say(&probe->head, WORLD_OK, -1, "connected, banner \"%.200s\"", probe->last);
    } else {
        live_request_say(
            &probe->head, WORLD_FAIL, -1, "banner \"%.200s\" instead of \"%.100s\"", probe->last,
            probe->expect);
    }
}

/* `line` is the last one of an answer. True if the next one is on its way already; else the probe
 * may be gone. */
static bool judge_answer(struct probe *probe)
{
    const struct row *row = probe->row;
    bool expected = begins_with_any(probe->line, row->expect);
    int next = !expected                              ? row->instead
               : row == SMTP_EHLO && probe->pipelines ? SMTP_PIPELINED
                                                      : row->next;

    if (row->weight != FAREWELL) {
        keep_code(probe);
    }
    if (row->weight == ROOM_ONLY && has_no_room(probe)) {
        live_request_say(
            &probe->head, WORLD_FAIL, probe->code, "takes no mail: \"%.200s\"", probe->last);
    } else if (row == smtp_rows && is_rate_limited(probe->line)) {
        probe_passes(probe);
    } else if (expected && next == 0) {
        probe->parted = true;
        probe_passes(probe);
    } else if (expected && probe->rows[next].send == NULL) {
        probe->row = &probe->rows[next];
        return true;
    } else if (expected || begins_with_any(probe->line, row->other)) {
        begin_row(probe, next);
    } else {
        live_request_say(
            &probe->head, WORLD_FAIL, probe->code, "%s \"%.200s\"", row->what, probe->last);
    }
    return false;
}

/* True if nothing more is to be heard for now: the probe has gone on then, and may be gone. */
static bool line_has_come(struct probe *probe)
{
    const struct row *row = probe->row;

    if (probe->protocol == NULL) {
        judge_tcp_banner(probe);
        return true;
    }
    if (row->weight != FAREWELL) {
        keep_line(probe, probe->line, probe->line_len);
    }
    if (row == SMTP_EHLO && probe->line_len > 4 && strcasecmp(probe->last + 4, "PIPELINING") == 0) {
        probe->pipelines = true;
    }
    probe->line_len = 0;
    if (row->ends != NULL ? !begins_with_any(probe->line, row->ends)
                          : reply_code(probe->line) >= 0 && probe->line[3] == '-') {
        return false;
    }
    return !judge_answer(probe);
}

/* A TCP probe knows nothing of the protocol, whose banner may have no line break. */
static bool has_tcp_banner(const struct probe *probe, bool closed)
{
    return probe->protocol == NULL && probe->line_len > 0 &&
           (closed || probe->line_len == sizeof probe->line - 1 ||
            strchr(probe->line, '\r') != NULL ||
            strncmp(probe->line, probe->expect, strlen(probe->expect)) == 0);
}

/* Nothing is sent before all answers have ended, so nothing that counts is behind the last. */
static void probe_read(struct probe *probe)
{
    char heard[1024];
    ssize_t n = transfer_bytes(probe, false, heard, sizeof heard);

    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (n > 0 && has_tls(probe)) {
        event_active(&probe->readable, EV_READ, 0); /* TLS may have more than it gave */
    }
    probe->heard += n > 0 ? (size_t)n : 0;
    for (ssize_t i = 0; i < n && probe->heard <= HEARD_MAX_BYTES; i++) {
        if (heard[i] != '\n' && probe->line_len < sizeof probe->line - 1) {
            probe->line[probe->line_len++] = heard[i];
        }
        probe->line[probe->line_len] = 0;
        if (heard[i] == '\n' && line_has_come(probe)) {
            return;
        }
    }
    if (has_tcp_banner(probe, n == 0)) {
        judge_tcp_banner(probe);
    } else if (n <= 0 || probe->heard > HEARD_MAX_BYTES) {
        on_closed(
            probe, n < 0    ? tcp_client_sentence(errno)
                   : n == 0 ? "closed"
                            : "the answer is too long");
    }
}

/* ---- Without TLS ------------------------------------------------------------------------ */

/* Whatever it says, until it lets go. */
static void read_while_held(struct probe *probe)
{
    ssize_t n = transfer_bytes(probe, false, probe->line, sizeof probe->line);

    if (n == 0) {
        live_request_say(&probe->head, WORLD_FAIL, -1, "the other end closed the connection");
    } else if (n < 0 && errno != EAGAIN && errno != EINTR) {
        tcp_client_end_by_error(&probe->head, errno);
    }
}

static void on_dial_ready(struct live_request *request)
{
    struct probe *probe = probe_of(request);

    if (probe->dial.lasts) {
        read_while_held(probe);
    } else if (probe->unsent_len > 0) { /* An empty socket buffer has room for it. */
        size_t len = probe->unsent_len;

        probe->unsent_len = 0;
        if (transfer_bytes(probe, true, probe->unsent, len) < 0) {
            tcp_client_end_by_error(request, errno);
        }
    } else if (probe->dial.hears) {
        probe_read(probe);
    } else {
        live_request_say(request, WORLD_OK, -1, "connected");
    }
}

/* ---- With TLS --------------------------------------------------------------------------- */

/* CURLOPT_HEADERFUNCTION: one line each, up to the end of the greeting. */
static size_t on_greeting(char *line, size_t one, size_t len, void *arg)
{
    struct probe *probe = arg;

    keep_line(probe, line, len);
    keep_code(probe);
    return one * len;
}

static void on_readable(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    probe_read(arg);
}

static void greeting_fails(struct probe *probe, CURLcode code)
{
    char why[320];
    enum world_outcome outcome = curl_transfer_judge(&probe->transfer, code, why, sizeof why);

    if (is_rate_limited(probe->banner)) {
        probe_passes(probe);
    } else if (probe->banner[0] == 0 || outcome == WORLD_UNKNOWN) {
        live_request_say(&probe->head, outcome, probe->code, "%s", why);
    } else if (code == CURLE_WEIRD_SERVER_REPLY && strcmp(probe->last, probe->banner) == 0) {
        live_request_say(&probe->head, outcome, probe->code, "banner \"%.200s\"", probe->last);
    } else {
        live_request_say(
            &probe->head, outcome, probe->code, "%.200s; last answer \"%.200s\"", why, probe->last);
    }
}

static void on_greeted(struct curl_transfer *transfer, CURLcode code)
{
    struct probe *probe = (struct probe *)((char *)transfer - offsetof(struct probe, transfer));
    curl_socket_t fd = CURL_SOCKET_BAD;

    if (code != CURLE_OK) {
        greeting_fails(probe, code);
        return;
    }
    curl_easy_getinfo(transfer->easy, CURLINFO_ACTIVESOCKET, &fd);
    if (fd == CURL_SOCKET_BAD) {
        on_closed(probe, "closed");
        return;
    }
    event_assign(
        &probe->readable, live_base(probe->head.live), fd, EV_READ | EV_PERSIST, on_readable,
        probe);
    if (event_add(&probe->readable, NULL) != 0) {
        tcp_client_end_by_error(&probe->head, errno);
    } else {
        begin_row(probe, probe->protocol->greeted);
    }
}

static bool start_with_tls(
    struct probe *probe, const struct world_request *wanted, char *why, size_t why_size)
{
    const char *host = wanted->u.mail.host;
    bool six = strchr(host, ':') != NULL;
    char url[320];
    CURL *easy;

    if (!curl_transfer_init(&probe->transfer, probe->head.live, on_greeted, why, why_size)) {
        return false;
    }
    easy = probe->transfer.easy;
    snprintf(
        url, sizeof url, "%s%s://%s%s%s:%d/", probe->protocol->scheme,
        wanted->u.mail.tls == WORLD_TLS ? "s" : "", six ? "[" : "", host, six ? "]" : "",
        wanted->u.mail.port);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_transfer_keep_open(&probe->transfer);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_greeting);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, probe);
    curl_easy_setopt(easy, CURLOPT_USE_SSL, (long)CURLUSESSL_ALL);
    curl_transfer_trust(&probe->transfer, wanted->u.mail.verify, wanted->u.mail.ca_file);
    return curl_transfer_run(&probe->transfer, host, wanted->u.mail.port, false, why, why_size);
}

/* ---- The request ------------------------------------------------------------------------ */

static bool probe_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct probe *probe = probe_of(request);
    bool mail = wanted->kind == WORLD_MAIL;
    const char *host = mail ? wanted->u.mail.host : wanted->u.tcp.host;
    int port = mail ? wanted->u.mail.port : wanted->u.tcp.port;

    probe->code = -1;
    probe->protocol = mail ? &protocols[wanted->u.mail.proto] : NULL;
    probe->row = probe->rows = mail ? probe->protocol->rows : tcp_rows;
    if (host == NULL || strlen(host) > 255 || strpbrk(host, "/@?# \r\n") != NULL || port <= 0 ||
        port > 65535) {
        snprintf(why, why_size, "no host, or port %d is invalid", port);
        return false;
    }
    if (mail && wanted->u.mail.tls != WORLD_PLAIN) {
        return start_with_tls(probe, wanted, why, why_size);
    }
    probe->dial.lasts = !mail && wanted->u.tcp.hold;
    if (!mail && wanted->u.tcp.expect != NULL && wanted->u.tcp.expect[0] != 0) {
        probe->expect = strdup(wanted->u.tcp.expect);
    }
    if (!mail && wanted->u.tcp.send_len > sizeof probe->unsent) {
        snprintf(why, why_size, "a TCP probe can send at most %zu bytes", sizeof probe->unsent);
        return false;
    } else if (!mail && wanted->u.tcp.send_len > 0) {
        probe->dial.sends = true;
        probe->unsent_len = wanted->u.tcp.send_len;
        memcpy(probe->unsent, wanted->u.tcp.send, probe->unsent_len);
        probe->expect = probe->expect != NULL ? probe->expect : strdup("");
    }
    probe->dial.hears = mail || probe->dial.lasts || probe->expect != NULL;
    tcp_client_start(&probe->dial, request, host, port, on_dial_ready);
    return true;
}

static bool probe_is_connected(struct live_request *request)
{
    struct probe *probe = probe_of(request);

    return has_tls(probe) ? curl_transfer_is_connected(&probe->transfer)
                          : tcp_client_is_connected(&probe->dial);
}

static void probe_at_deadline(struct live_request *request, struct world_result *result)
{
    static char text[LINE_MAX_BYTES + 64];
    struct probe *probe = probe_of(request);
    double seconds = (double)request->timeout_ms / 1000;

    result->code = probe->code;
    result->detail = text;
    if (probe->row->weight == FAREWELL) {
        result->outcome = WORLD_OK;
        result->latency_us = probe->latency_us;
        snprintf(text, sizeof text, "%s (did not answer to the end)", probe->banner);
    } else if (probe->banner[0] != 0) {
        snprintf(
            text, sizeof text, "no more answer within %.6g s; last answer \"%.200s\"", seconds,
            probe->last);
    } else if (has_tls(probe) ? curl_transfer_resolving(&probe->transfer) : !probe->dial.open) {
        result->outcome = WORLD_UNKNOWN;
        snprintf(text, sizeof text, "name not resolved within %.6g s", seconds);
    } else if (!probe_is_connected(request)) {
        snprintf(text, sizeof text, "no answer within %.6g s", seconds);
    } else if (probe->dial.lasts) {
        result->outcome = WORLD_OK;
        snprintf(text, sizeof text, "still connected after %.6g s", seconds);
    } else if (probe->line_len > 0) {
        tcp_client_printable(probe->line);
        snprintf(
            text, sizeof text, "only \"%.60s\" of a banner within %.6g s", probe->line, seconds);
    } else {
        snprintf(text, sizeof text, "connected, but no banner within %.6g s", seconds);
    }
}

static void probe_stop(struct live_request *request)
{
    struct probe *probe = probe_of(request);

    if (event_initialized(&probe->readable)) {
        event_del(&probe->readable);
    }
    curl_transfer_fini(&probe->transfer);
    if (!probe->parted && (expects_smtp(probe) || probe->smtp.greeted)) {
        smtp_quit(live_smtp_quits(request->live), tcp_client_detach(&probe->dial), &probe->smtp);
    }
    /* A server that has got a request would log a reset. */
    tcp_client_end(&probe->dial, (probe->protocol == NULL && !probe->dial.sends) || probe->parted);
    free(probe->expect);
}

const struct live_kind live_kind_probe = {
    .size = sizeof(struct probe),
    .start = probe_start,
    .stop = probe_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = probe_at_deadline,
    .is_connected = probe_is_connected,
};
