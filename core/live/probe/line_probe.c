/* Probes for TCP, SMTP, IMAP and POP3, each driven by a table of commands and expected replies. No
 * probe logs in.
 *
 * Without TLS the probe uses tcp_client.h, because libcurl takes nearly twice the CPU time. With
 * TLS, libcurl connects, greets and verifies the certificate, and the table does the rest. If
 * libcurl sent the QUIT, it would block the event loop for up to two minutes on a hung server. It
 * closes a CONNECT_ONLY connection without QUIT. */
#include "engine/known_ports.h"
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

#define LINE_MAX_BYTES    512  /* RFC 5321, 4.5.3.1.5 */
#define ADDRESS_MAX_BYTES 254  /* RFC 5321, 4.5.3.1.3 */
#define REPLIES_MAX_BYTES 8192 /* maximum total size of all replies */

/* IMAP and POP3 reject a client without a reply code (RFC 9051 7.1.5, RFC 1939 3). Such a rejection
 * is reported with SMTP's code, so that a policy can distinguish it from a dead service. */
#define NOT_AVAILABLE 421
#define FIRST_REFUSAL 400 /* RFC 5321, 4.2.1 */

/* ---- Protocol tables ---- */

enum step_kind {
    REQUIRED,      /* Any reply but the expected one fails the probe. */
    STORAGE_CHECK, /* Only a timeout or an "insufficient storage" reply fails the probe. */
    CLOSING        /* This final protocol step, such as QUIT, can't fail the probe. */
};

/* One protocol step. Replies are matched by their last line's prefix; '|' separates options. */
struct step {
    enum step_kind step_kind;
    const char *what;   /* start of the failure message, such as "EHLO answered" */
    const char *send;   /* command, or NULL; "%" is the HELO name or the recipient */
    const char *expect; /* expected reply; NULL to use the request's own */
    int next;           /* index of the protocol step after the expected reply; 0: none */
    const char *other;  /* alternative reply that leads to step `other_next`, or NULL */
    int other_next;
    /* Prefix of a reply's last line; NULL: the reply ends at the first line without "NNN-". */
    const char *ends;
};

static const struct step tcp_steps[] = {{REQUIRED, "banner", NULL, NULL, 0, NULL, 0, NULL}};

static const struct step smtp_steps[] = {
    [0] = {REQUIRED, "banner", NULL, "220", 1, NULL, 0, NULL},
    [1] = {REQUIRED, "EHLO answered", "EHLO %", "250", 3, "5", 2, NULL}, /* RFC 5321, 3.2 */
    [2] = {REQUIRED, "HELO answered", "HELO %", "250", 3, NULL, 0, NULL},
    [3] = {STORAGE_CHECK, NULL, "MAIL FROM:<>", "250", 4, "", 6, NULL},
    [4] = {STORAGE_CHECK, NULL, "RCPT TO:<%>", "", 5, NULL, 0, NULL},
    [5] = {CLOSING, NULL, "RSET", "", 6, NULL, 0, NULL},
    [6] = {CLOSING, NULL, "QUIT", "", 0, NULL, 0, NULL},
    /* Sends the SMTP commands of steps 3 to 6 at once, if the server supports pipelining (RFC
     * 2920). */
    [7] =
        {STORAGE_CHECK, NULL, "MAIL FROM:<>\r\nRCPT TO:<%>\r\nRSET\r\nQUIT", "", 8, NULL, 0, NULL},
    [8] = {STORAGE_CHECK, NULL, NULL, "", 9, NULL, 0, NULL},
    [9] = {CLOSING, NULL, NULL, "", 10, NULL, 0, NULL},
    [10] = {CLOSING, NULL, NULL, "", 0, NULL, 0, NULL},
};

#define SMTP_EHLO      (&smtp_steps[1])
#define SMTP_PIPELINED 7

static const struct step imap_steps[] = {
    [0] = {REQUIRED, "banner", NULL, "* OK|* PREAUTH", 1, NULL, 0, NULL},
    [1] = {REQUIRED, NULL, "BATON CAPABILITY", "", 2, NULL, 0, "BATON "},
    [2] = {CLOSING, NULL, "BATON LOGOUT", "", 0, NULL, 0, "BATON "},
};

static const struct step pop3_steps[] = {
    [0] = {REQUIRED, "banner", NULL, "+OK", 1, NULL, 0, NULL},
    [1] = {REQUIRED, NULL, "CAPA", "", 2, NULL, 0, ".|-ERR"},
    [2] = {CLOSING, NULL, "QUIT", "", 0, NULL, 0, NULL},
};

static const struct protocol {
    const struct step *steps;
    const char *scheme;  /* URL scheme for libcurl */
    int greeted;         /* index of the first protocol step after libcurl's TLS setup */
    const char *refusal; /* prefix of a rejecting banner; NULL if the protocol has reply codes */
} protocols[] = {
    [WORLD_SMTP] = {smtp_steps, "smtp", 3, NULL},
    [WORLD_IMAP] = {imap_steps, "imap", 2, "* BYE"},
    [WORLD_POP3] = {pop3_steps, "pop3", 2, "-ERR"},
};

struct probe {
    struct live_request head;
    const struct protocol *protocol; /* NULL for a plain TCP probe */
    const struct step *steps, *step;
    char *expect;     /* expected TCP banner; NULL if connecting is enough */
    char unsent[128]; /* payload of a TCP probe, until it is sent */
    size_t unsent_len;
    struct tcp_client client;      /* connection without TLS */
    struct curl_transfer transfer; /* connection with TLS */
    struct event readable;         /* watches libcurl's socket after the greeting */
    size_t received;               /* total bytes received */
    bool pipelines;                /* the server supports PIPELINING */
    bool quit_answered;            /* QUIT or LOGOUT was answered, so a TCP reset is harmless */
    struct smtp_state smtp;        /* always tracked: a TCP probe may reach an SMTP server */
    char greeting[32];             /* first bytes received without TLS */
    int code;
    int64_t latency_us;          /* time until the last required reply */
    char banner[LINE_MAX_BYTES]; /* first line received */
    char last[LINE_MAX_BYTES];   /* last reply line before the logout commands */
    char recipient[ADDRESS_MAX_BYTES + 1];
    size_t line_len;
    char line[LINE_MAX_BYTES]; /* line being received */
};

static bool uses_tls(const struct probe *probe)
{
    return probe->transfer.easy != NULL;
}

static bool expects_smtp(const struct probe *probe)
{
    return probe->steps == smtp_steps ||
           (probe->expect != NULL && strncmp(probe->expect, "220", strlen("220")) == 0);
}

/* ---- Reply lines ---- */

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

/* Returns the SMTP reply code of a line (RFC 5321, 4.2), or -1 if it has none. */
static int parse_reply_code(const char *line)
{
    char *end;
    long code = strtol(line, &end, 10);

    return code >= 200 && code <= 599 && end == line + 3 ? (int)code : -1;
}

/* Returns true if the server is out of storage or can't accept mail now (RFC 5321 4.2.3, RFC 3463
 * X.3). Greylisting, a demand for a login, a full mailbox and an unknown recipient do not count. */
static bool is_storage_error(const struct probe *probe)
{
    const char *reply = probe->last;
    bool is_greylisted =
        strcasestr(reply, "greylist") != NULL || strcasestr(reply, "graylist") != NULL;

    /* Postfix's postscreen greylists with 450 4.3.2. */
    if (probe->code < 0 || is_greylisted || begins_with_any(reply, "450 4.3.2|452 4.2.|452 4.7.")) {
        return false;
    }
    return probe->code == 452 || begins_with_any(reply + 3, " 4.3.");
}

/* Returns true if the banner reports a connection limit, or a policy against this client (RFC 3463,
 * X.7) such as Postfix's smtpd_client_connection_rate_limit. Such a server works, and a restart or
 * a failover would only disturb the other clients. */
static bool is_rate_limited(const char *banner)
{
    return strncmp(banner, "421 4.7.", strlen("421 4.7.")) == 0 ||
           (parse_reply_code(banner) == 421 &&
            (strcasestr(banner, "too many") != NULL || strcasestr(banner, "busy") != NULL));
}

/* Returns true if a refusal may apply to this client alone, or to one mailbox: greylisting, a rate
 * limit, an access rule, or a demand for a login (RFC 5321 4.2.2, RFC 4954 6, RFC 3463 X.2). */
static bool is_client_limit(const char *reply)
{
    static const char *const phrases[] = {"greylist",     "graylist",       "too many",
                                          "too much",     "rate limit",     "client host",
                                          "helo command", "sender address", ": access denied"};

    for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++) {
        if (strcasestr(reply, phrases[i]) != NULL) {
            return true;
        }
    }
    return is_rate_limited(reply) || begins_with_any(reply, "450|452|530") ||
           begins_with_any(reply + 3, " 4.2.| 5.2.");
}

static void save_reply_line(struct probe *probe, const char *line, size_t len)
{
    len = len < sizeof probe->last ? len : sizeof probe->last - 1;
    memcpy(probe->last, line, len);
    probe->last[len] = 0;
    tcp_client_sanitize(probe->last);
    if (probe->banner[0] == 0) {
        memcpy(probe->banner, probe->last, len + 1);
    }
}

static void save_reply_code(struct probe *probe)
{
    if (probe->protocol->refusal == NULL) {
        probe->code = parse_reply_code(probe->last);
    } else if (begins_with_any(probe->banner, probe->protocol->refusal)) {
        probe->code = NOT_AVAILABLE;
    }
}

/* ---- Running the protocol ---- */

/* Adds to a result that passes whether the SMTP server has refused the mail. */
static void describe_refusal(const struct probe *probe, struct world_result *result)
{
    static char text[LINE_MAX_BYTES];

    if (probe->code >= FIRST_REFUSAL) {
        result->refused = !is_client_limit(probe->last);
        result->detail = text;
        snprintf(
            text, sizeof text, "takes no mail%s: \"%.200s\"",
            result->refused ? "" : " from the controller", probe->last);
    }
}

static void report_success(struct probe *probe)
{
    struct world_result result = {
        .outcome = WORLD_OK,
        .code = probe->code,
        .latency_us = probe->latency_us,
        .detail = probe->banner,
        .out = probe->last,
        .out_len = strlen(probe->last),
    };

    describe_refusal(probe, &result);
    live_request_end(&probe->head, &result);
}

static void report_wrong_reply(struct probe *probe)
{
    char text[LINE_MAX_BYTES];
    struct world_result result = {
        .outcome = WORLD_FAIL,
        .code = probe->code,
        .detail = text,
        .out = probe->last,
        .out_len = strlen(probe->last),
    };

    snprintf(text, sizeof text, "%s \"%.200s\"", probe->step->what, probe->last);
    live_request_end(&probe->head, &result);
}

static void report_closed(struct probe *probe, const char *how)
{
    if (probe->step->step_kind != REQUIRED) {
        report_success(probe);
    } else if (probe->banner[0] == 0) {
        char detail[192];

        snprintf(detail, sizeof detail, "%s without a banner", how);
        live_request_end(
            &probe->head, &(struct world_result){.outcome = WORLD_FAIL,
                                                 .code = -1,
                                                 .detail = detail,
                                                 .hung_up = probe->received == 0});
    } else {
        live_request_end_printf(
            &probe->head, WORLD_FAIL, probe->code, "%s after \"%.200s\"", how, probe->last);
    }
}

/* Sends or receives like send(2) and recv(2), through TLS if the probe uses it. */
static ssize_t transfer_bytes(struct probe *probe, bool sends, char *bytes, size_t len)
{
    CURLcode code;

    if (!uses_tls(probe)) {
        ssize_t n = sends ? send(probe->client.fd, bytes, len, MSG_NOSIGNAL)
                          : recv(probe->client.fd, bytes, len, 0);

        if (n > 0) {
            (sends ? smtp_count_commands : smtp_count_replies)(&probe->smtp, bytes, (size_t)n);
        }
        if (n > 0 && !sends && probe->greeting[0] == 0) {
            snprintf(probe->greeting, sizeof probe->greeting, "%.*s", (int)n, bytes);
        }
        return n;
    }
    code = sends ? curl_easy_send(probe->transfer.easy, bytes, len, &len)
                 : curl_easy_recv(probe->transfer.easy, bytes, len, &len);
    errno = code == CURLE_AGAIN ? EAGAIN : ECONNRESET;
    return code == CURLE_OK ? (ssize_t)len : -1;
}

/* Returns the name for EHLO: an address literal (RFC 5321, 4.1.3). A host name that is not fully
 * qualified or not in the DNS would fail common HELO restrictions. */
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

    getsockname(probe->client.fd, &own.any, &len);
    inet_ntop(
        own.any.sa_family,
        probe->client.six ? (const void *)&own.six.sin6_addr : (const void *)&own.four.sin_addr,
        text, sizeof text);
    snprintf(name, sizeof name, "[%s%s]", probe->client.six ? "IPv6:" : "", text);
    return name;
}

/* Writes a step's command with its argument, and returns the length. */
static size_t format_command(
    const struct probe *probe, const struct step *step, char text[LINE_MAX_BYTES])
{
    const char *mark = strchr(step->send, '%'), *argument;

    if (mark == NULL) {
        return (size_t)snprintf(text, LINE_MAX_BYTES, "%s\r\n", step->send);
    }
    argument = step->step_kind == STORAGE_CHECK ? probe->recipient : format_helo_name(probe);
    return (size_t)snprintf(
        text, LINE_MAX_BYTES, "%.*s%s%s\r\n", (int)(mark - step->send), step->send, argument,
        mark + 1);
}

/* Sends a step's command, which fits into the socket buffer but may take several writes. */
static void send_command(struct probe *probe, int number)
{
    const struct step *step = &probe->steps[number];
    char text[LINE_MAX_BYTES], *at = text;
    size_t left = format_command(probe, step, text);

    if (probe->step->step_kind == REQUIRED) {
        probe->latency_us = live_uptime_us() - probe->head.began_us;
    }
    probe->step = step;
    for (int tries = 0; tries < 4 && left > 0; tries++) {
        ssize_t n = transfer_bytes(probe, true, at, left);

        if (n > 0) {
            at += n;
            left -= (size_t)n;
        } else if (errno != EAGAIN && errno != EINTR) {
            break;
        }
    }
    if (left > 0 && (step->step_kind == CLOSING || tcp_client_classify(errno) == WORLD_FAIL)) {
        report_closed(probe, tcp_client_strerror(errno));
    } else if (left > 0) {
        tcp_client_fail_request(&probe->head, errno);
    }
}

static void evaluate_banner(struct probe *probe)
{
    save_reply_line(probe, probe->line, probe->line_len);
    if (known_ports_is_full(probe->line) || (expects_smtp(probe) && is_rate_limited(probe->line))) {
        live_request_end_printf(
            &probe->head, WORLD_OK, WORLD_FULL,
            "the service is full, and refuses new clients: \"%.200s\"", probe->last);
    } else if (strncmp(probe->line, probe->expect, strlen(probe->expect)) == 0) {
        live_request_end_printf(
            &probe->head, WORLD_OK, -1, "connected, banner \"%.200s\"", probe->last);
    } else {
        live_request_end_printf(
            &probe->head, WORLD_FAIL, -1, "banner \"%.200s\" instead of \"%.100s\"", probe->last,
            probe->expect);
    }
}

/* Evaluates a reply whose last line is in probe->line. Returns true if another pipelined reply is
 * expected; otherwise the probe may have been freed. */
static bool handle_reply(struct probe *probe)
{
    const struct step *step = probe->step;
    bool expected = begins_with_any(probe->line, step->expect);
    int usual_next = step == SMTP_EHLO && probe->pipelines ? SMTP_PIPELINED : step->next;
    int next = expected ? usual_next : step->other_next;

    if (step->step_kind != CLOSING) {
        save_reply_code(probe);
    }
    if (step->step_kind == STORAGE_CHECK && is_storage_error(probe)) {
        live_request_end_printf(
            &probe->head, WORLD_FAIL, probe->code, "takes no mail: \"%.200s\"", probe->last);
    } else if (step == smtp_steps && is_rate_limited(probe->line)) {
        report_success(probe);
    } else if (step == &smtp_steps[SMTP_PIPELINED] && probe->code >= FIRST_REFUSAL) {
        report_success(probe); /* The reply to RCPT would only say that MAIL is missing. */
    } else if (expected && next == 0) {
        probe->quit_answered = true;
        report_success(probe);
    } else if (expected && probe->steps[next].send == NULL) {
        probe->step = &probe->steps[next];
        return true;
    } else if (expected || begins_with_any(probe->line, step->other)) {
        send_command(probe, next);
    } else {
        report_wrong_reply(probe);
    }
    return false;
}

/* Handles one line. Returns true if reading must stop; the probe may then have been freed. */
static bool handle_line(struct probe *probe)
{
    const struct step *step = probe->step;

    if (probe->protocol == NULL) {
        evaluate_banner(probe);
        return true;
    }
    if (step->step_kind != CLOSING) {
        save_reply_line(probe, probe->line, probe->line_len);
    }
    if (step == SMTP_EHLO && probe->line_len > 4 &&
        strcasecmp(probe->last + 4, "PIPELINING") == 0) {
        probe->pipelines = true;
    }
    probe->line_len = 0;
    if (step->ends != NULL ? !begins_with_any(probe->line, step->ends)
                           : parse_reply_code(probe->line) >= 0 && probe->line[3] == '-') {
        return false;
    }
    return !handle_reply(probe);
}

/* Returns true if a plain TCP probe has its banner, which need not end with a line break. */
static bool is_banner_complete(const struct probe *probe, bool closed)
{
    return probe->protocol == NULL && probe->line_len > 0 &&
           (closed || probe->line_len == sizeof probe->line - 1 ||
            strchr(probe->line, '\r') != NULL ||
            strncmp(probe->line, probe->expect, strlen(probe->expect)) == 0);
}

/* Reads reply lines. Bytes after the last expected reply can't be replies, and are dropped. */
static void read_replies(struct probe *probe)
{
    char received[1024];
    ssize_t n = transfer_bytes(probe, false, received, sizeof received);

    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (n > 0 && uses_tls(probe)) {
        event_active(&probe->readable, EV_READ, 0); /* TLS may have more data buffered */
    }
    probe->received += n > 0 ? (size_t)n : 0;
    for (ssize_t i = 0; i < n && probe->received <= REPLIES_MAX_BYTES; i++) {
        if (received[i] != '\n' && probe->line_len < sizeof probe->line - 1) {
            probe->line[probe->line_len++] = received[i];
        }
        probe->line[probe->line_len] = 0;
        if (received[i] == '\n' && handle_line(probe)) {
            return;
        }
    }
    if (is_banner_complete(probe, n == 0)) {
        evaluate_banner(probe);
    } else if (n < 0) {
        report_closed(probe, tcp_client_strerror(errno));
    } else if (n == 0) {
        report_closed(probe, "closed");
    } else if (probe->received > REPLIES_MAX_BYTES) {
        report_closed(probe, "the server's answer is too long");
    }
}

/* ---- Without TLS ------------------------------------------------------------------------ */

/* Discards data on a long-lived connection, and fails the probe when the server closes it. */
static void discard_input(struct probe *probe)
{
    ssize_t n = transfer_bytes(probe, false, probe->line, sizeof probe->line);

    if (n == 0) {
        live_request_end_printf(
            &probe->head, WORLD_FAIL, -1, "the other end closed the connection");
    } else if (n < 0 && errno != EAGAIN && errno != EINTR) {
        tcp_client_fail_request(&probe->head, errno);
    }
}

static void on_tcp_ready(struct live_request *request)
{
    struct probe *probe = (struct probe *)request;

    if (probe->client.long_lived) {
        discard_input(probe);
    } else if (probe->unsent_len > 0) { /* The payload fits into the empty socket buffer. */
        size_t len = probe->unsent_len;

        probe->unsent_len = 0;
        if (transfer_bytes(probe, true, probe->unsent, len) < 0) {
            tcp_client_fail_request(request, errno);
        }
    } else if (probe->client.receives) {
        read_replies(probe);
    } else {
        live_request_end_printf(request, WORLD_OK, -1, "connected");
    }
}

/* ---- With TLS --------------------------------------------------------------------------- */

/* Receives each line of the server's greeting (CURLOPT_HEADERFUNCTION). */
static size_t on_greeting_line(char *line, size_t one, size_t len, void *arg)
{
    struct probe *probe = arg;

    save_reply_line(probe, line, len);
    save_reply_code(probe);
    return one * len;
}

static void on_tls_readable(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    read_replies(arg);
}

static void report_tls_error(struct probe *probe, CURLcode code)
{
    char why[320];
    enum world_outcome outcome = curl_transfer_classify(&probe->transfer, code, why, sizeof why);
    long error = 0;

    curl_easy_getinfo(probe->transfer.easy, CURLINFO_OS_ERRNO, &error);
    if (code == CURLE_COULDNT_CONNECT && tcp_client_is_unreachable((int)error)) {
        tcp_client_fail_request(&probe->head, (int)error);
    } else if (is_rate_limited(probe->banner)) {
        report_success(probe);
    } else if (probe->banner[0] == 0 || outcome == WORLD_UNKNOWN) {
        live_request_end_printf(&probe->head, outcome, probe->code, "%s", why);
    } else if (code == CURLE_WEIRD_SERVER_REPLY && strcmp(probe->last, probe->banner) == 0) {
        live_request_end_printf(
            &probe->head, outcome, probe->code, "banner \"%.200s\"", probe->last);
    } else {
        live_request_end_printf(
            &probe->head, outcome, probe->code, "%.200s; last answer \"%.200s\"", why, probe->last);
    }
}

static void on_tls_done(struct curl_transfer *transfer, CURLcode code)
{
    struct probe *probe = (struct probe *)((char *)transfer - offsetof(struct probe, transfer));
    curl_socket_t fd = CURL_SOCKET_BAD;

    if (code != CURLE_OK) {
        report_tls_error(probe, code);
        return;
    }
    curl_easy_getinfo(transfer->easy, CURLINFO_ACTIVESOCKET, &fd);
    if (fd == CURL_SOCKET_BAD) {
        report_closed(probe, "closed");
        return;
    }
    event_assign(
        &probe->readable, probe->head.live->base, fd, EV_READ | EV_PERSIST, on_tls_readable, probe);
    if (event_add(&probe->readable, NULL) != 0) {
        tcp_client_fail_request(&probe->head, errno);
    } else {
        send_command(probe, probe->protocol->greeted);
    }
}

static bool start_tls(
    struct probe *probe, const struct world_request *wanted, char *why, size_t why_size)
{
    const char *host = wanted->u.mail.host;
    bool six = strchr(host, ':') != NULL;
    char url[320];
    CURL *easy;

    curl_transfer_init(&probe->transfer, probe->head.live, on_tls_done);
    easy = probe->transfer.easy;
    snprintf(
        url, sizeof url, "%s%s://%s%s%s:%d/", probe->protocol->scheme,
        wanted->u.mail.tls == WORLD_TLS ? "s" : "", six ? "[" : "", host, six ? "]" : "",
        wanted->u.mail.port);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_transfer_keep_open(&probe->transfer);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_greeting_line);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, probe);
    curl_easy_setopt(easy, CURLOPT_USE_SSL, (long)CURLUSESSL_ALL);
    curl_transfer_set_verify(&probe->transfer, wanted->u.mail.verify, wanted->u.mail.ca_file);
    return curl_transfer_start(&probe->transfer, host, wanted->u.mail.port, false, why, why_size);
}

/* ---- The request ------------------------------------------------------------------------ */

static bool set_recipient(struct probe *probe, const char *wanted)
{
    const char *recipient = wanted != NULL ? wanted : "postmaster";

    snprintf(probe->recipient, sizeof probe->recipient, "%s", recipient);
    return strlen(recipient) <= ADDRESS_MAX_BYTES && strpbrk(recipient, "<> \r\n") == NULL;
}

static bool probe_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct probe *probe = (struct probe *)request;
    bool mail = wanted->kind == WORLD_MAIL;
    const char *host = mail ? wanted->u.mail.host : wanted->u.tcp.host;
    int port = mail ? wanted->u.mail.port : wanted->u.tcp.port;

    probe->code = -1;
    probe->protocol = mail ? &protocols[wanted->u.mail.proto] : NULL;
    probe->step = probe->steps = mail ? probe->protocol->steps : tcp_steps;
    if (host == NULL || strlen(host) > 255 || strpbrk(host, "/@?# \r\n") != NULL || port <= 0 ||
        port > 65535) {
        snprintf(
            why, why_size, "the probe's host is missing or invalid, or port %d is invalid", port);
        return false;
    }
    if (mail && !set_recipient(probe, wanted->u.mail.recipient)) {
        snprintf(why, why_size, "the probe's recipient is not a mail address");
        return false;
    }
    if (mail && wanted->u.mail.tls != WORLD_PLAIN) {
        return start_tls(probe, wanted, why, why_size);
    }
    probe->client.long_lived = !mail && wanted->u.tcp.stay_connected;
    if (!mail && wanted->u.tcp.expect != NULL && wanted->u.tcp.expect[0] != 0) {
        probe->expect = strdup(wanted->u.tcp.expect);
    }
    if (!mail && wanted->u.tcp.send_len > sizeof probe->unsent) {
        snprintf(why, why_size, "a TCP probe can send at most %zu bytes", sizeof probe->unsent);
        return false;
    } else if (!mail && wanted->u.tcp.send_len > 0) {
        probe->client.sends = true;
        probe->unsent_len = wanted->u.tcp.send_len;
        memcpy(probe->unsent, wanted->u.tcp.send, probe->unsent_len);
        probe->expect = probe->expect != NULL ? probe->expect : strdup("");
    }
    probe->client.receives = mail || probe->client.long_lived || probe->expect != NULL;
    tcp_client_connect(&probe->client, request, host, port, on_tcp_ready);
    return true;
}

static bool probe_is_connected(struct live_request *request)
{
    struct probe *probe = (struct probe *)request;

    return uses_tls(probe) ? curl_transfer_is_connected(&probe->transfer)
                           : probe->client.open && tcp_client_monitor(probe->client.fd);
}

static void on_timeout(struct live_request *request, struct world_result *result)
{
    static char text[LINE_MAX_BYTES + 64];
    struct probe *probe = (struct probe *)request;
    double seconds = (double)request->timeout_ms / 1000;

    result->code = probe->code;
    result->detail = text;
    if (probe->step->step_kind == CLOSING) {
        result->outcome = WORLD_OK;
        result->latency_us = probe->latency_us;
        snprintf(text, sizeof text, "%s (no reply to the closing commands)", probe->banner);
        describe_refusal(probe, result);
    } else if (probe->banner[0] != 0) {
        snprintf(
            text, sizeof text, "no further reply within %.6g s; last answer \"%.200s\"", seconds,
            probe->last);
    } else if (uses_tls(probe) ? probe->transfer.resolve != NULL : !probe->client.open) {
        result->outcome = WORLD_UNKNOWN;
        snprintf(text, sizeof text, "name not resolved within %.6g s", seconds);
    } else if (!probe_is_connected(request)) {
        snprintf(text, sizeof text, "no answer within %.6g s", seconds);
    } else if (probe->client.long_lived) {
        result->outcome = WORLD_OK;
        snprintf(text, sizeof text, "still connected after %.6g s", seconds);
    } else if (probe->line_len > 0) {
        tcp_client_sanitize(probe->line);
        snprintf(
            text, sizeof text, "incomplete banner \"%.60s\" after %.6g s", probe->line, seconds);
    } else {
        snprintf(text, sizeof text, "connected, but no banner within %.6g s", seconds);
    }
}

/* Sends the command that ends the session, if its protocol has one, and awaits no reply. Returns
 * true if it has sent one. */
static bool send_goodbye(struct probe *probe, const char *greeting)
{
    bool is_at_goodbye = probe->step->step_kind == CLOSING && probe->step->next == 0;
    char text[LINE_MAX_BYTES];
    int len;

    if (is_at_goodbye || probe->client.sends) {
        return false;
    }
    len = snprintf(text, sizeof text, "%s", known_ports_goodbye(greeting));
    return len > 0 && transfer_bytes(probe, true, text, (size_t)len) > 0;
}

static void close_plain(struct probe *probe)
{
    /* Avoid a TCP reset after sending a request, because the server would log it. */
    bool resets = (probe->protocol == NULL && !probe->client.sends) || probe->quit_answered;

    if (probe->client.open && probe->greeting[0] == 0) {
        /* On a busy controller, even a probe that only connects may have been greeted. */
        transfer_bytes(probe, false, probe->line, sizeof probe->line);
    }
    if (!probe->quit_answered && (expects_smtp(probe) || probe->smtp.greeted)) {
        smtp_quit_start(
            probe->head.live->smtp_quits, tcp_client_detach(&probe->client), &probe->smtp);
    } else if (probe->client.open && send_goodbye(probe, probe->greeting)) {
        resets = false;
    }
    tcp_client_close(&probe->client, resets);
}

static void probe_stop(struct live_request *request)
{
    struct probe *probe = (struct probe *)request;

    if (event_initialized(&probe->readable)) {
        event_del(&probe->readable);
        /* Postfix would take TLS's closure alert behind a QUIT for a lost connection. */
        if (send_goodbye(probe, probe->banner)) {
            shutdown(event_get_fd(&probe->readable), SHUT_WR);
        }
    }
    if (!uses_tls(probe)) {
        close_plain(probe);
    }
    curl_transfer_fini(&probe->transfer);
    free(probe->expect);
}

const struct live_kind live_kind_probe = {
    .size = sizeof(struct probe),
    .start = probe_start,
    .stop = probe_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = on_timeout,
    .is_connected = probe_is_connected,
};
