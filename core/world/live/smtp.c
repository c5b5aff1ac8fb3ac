/* SMTP without TLS (RFC 5321): greeting, EHLO, MAIL, RCPT, RSET, QUIT. mail.c does the rest by
 * libcurl, which takes nearly twice the processor time for the same. */
#include "world/live/dial.h"
#include "world/live/mail.h"
#include "world/live/tcp.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SMTP_HEARD_MAX 8192 /* of all lines */

enum stage {
    STAGE_GREETING,
    STAGE_EHLO,
    STAGE_HELO, /* of a server that refuses EHLO: 3.2 */
    STAGE_MAIL, /* from here on only "no room" counts against it */
    STAGE_RCPT,
    STAGE_RSET, /* from here on nothing does */
    STAGE_QUIT
};

struct smtp {
    struct live_request head;
    struct dial dial;
    enum stage stage;
    size_t heard; /* bytes */
    int code;
    int64_t latency_us;         /* up to the last answer that counts */
    char banner[MAIL_LINE_MAX]; /* the first line */
    char last[MAIL_LINE_MAX];   /* the last line */
    size_t line_len;
    char line[MAIL_LINE_MAX]; /* the one that comes */
};

static struct smtp *smtp_of(struct live_request *request)
{
    return (struct smtp *)request;
}

static void end_ok(struct smtp *smtp);

/* A dozen bytes have room in an empty socket buffer, if not at the first try. */
static void smtp_say(struct smtp *smtp, enum stage stage, const char *text)
{
    size_t left = strlen(text);

    smtp->stage = stage;
    for (int tries = 0; tries < 4 && left > 0; tries++) {
        ssize_t n = send(smtp->dial.fd, text, left, MSG_NOSIGNAL);

        if (n > 0) {
            text += n;
            left -= (size_t)n;
        } else if (errno != EAGAIN && errno != EINTR) {
            break;
        }
    }
    if (left > 0 && stage >= STAGE_RSET) { /* it has hung up, and answered all that counts */
        end_ok(smtp);
    } else if (left > 0) {
        live_request_say(
            &smtp->head, tcp_outcome(errno), smtp->code, "%s after \"%.200s\"", tcp_sentence(errno),
            smtp->last);
    }
}

static void say_hello(struct smtp *smtp, enum stage stage, const char *verb)
{
    static char name[65];
    char text[80];

    if (name[0] == 0 && gethostname(name, sizeof name - 1) != 0) {
        snprintf(name, sizeof name, "localhost");
    }
    snprintf(text, sizeof text, "%s %s\r\n", verb, name);
    smtp_say(smtp, stage, text);
}

static void end_ok(struct smtp *smtp)
{
    struct world_result result = {
        .outcome = WORLD_OK,
        .code = smtp->code,
        .latency_us = smtp->latency_us,
        .detail = smtp->banner,
    };

    live_request_end(&smtp->head, &result);
}

/* RFC 5321 4.2.3 and RFC 3463 X.3: the server has no room, or can't take mail now. Greylisting, a
 * login that is asked for and an unknown recipient are none of that. */
static bool has_no_room(const struct smtp *smtp)
{
    return smtp->code == 452 || (smtp->last[3] == ' ' && strncmp(smtp->last + 4, "4.3.", 4) == 0);
}

/* It talks; does it take mail? Nothing is sent. */
static void on_envelope(struct smtp *smtp)
{
    if (has_no_room(smtp)) {
        live_request_say(
            &smtp->head, WORLD_FAIL, smtp->code, "takes no mail: \"%.200s\"", smtp->last);
    } else if (smtp->stage == STAGE_MAIL && smtp->code == 250) {
        smtp_say(smtp, STAGE_RCPT, "RCPT TO:<postmaster>\r\n");
    } else if (smtp->stage == STAGE_RCPT) {
        smtp_say(smtp, STAGE_RSET, "RSET\r\n");
    } else {
        smtp_say(smtp, STAGE_QUIT, "QUIT\r\n");
    }
}

/* The last line of an answer is there. */
static void on_smtp_answer(struct smtp *smtp)
{
    static const int fine[] = {[STAGE_GREETING] = 220, [STAGE_EHLO] = 250, [STAGE_HELO] = 250};
    static const char *const what[] = {"banner", "EHLO answered", "HELO answered"};

    if (smtp->stage == STAGE_QUIT) {
        end_ok(smtp);
        return;
    }
    if (smtp->stage == STAGE_RSET) {
        smtp_say(smtp, STAGE_QUIT, "QUIT\r\n");
        return;
    }
    smtp->code = mail_reply_code(smtp->last);
    if (smtp->stage >= STAGE_MAIL) {
        on_envelope(smtp);
    } else if (smtp->code == fine[smtp->stage]) {
        if (smtp->stage == STAGE_GREETING) {
            say_hello(smtp, STAGE_EHLO, "EHLO");
        } else {
            smtp->latency_us = live_now_us() - smtp->head.began_us;
            smtp_say(smtp, STAGE_MAIL, "MAIL FROM:<>\r\n");
        }
    } else if (smtp->stage == STAGE_EHLO && smtp->code / 100 == 5) {
        say_hello(smtp, STAGE_HELO, "HELO");
    } else {
        live_request_say(
            &smtp->head, WORLD_FAIL, smtp->code, "%s \"%.200s\"", what[smtp->stage], smtp->last);
    }
}

/* Returns whether it was the last one of an answer. */
static bool keep_line(struct smtp *smtp)
{
    bool more = mail_reply_code(smtp->line) >= 0 && smtp->line[3] == '-';

    smtp->line_len = 0;
    if (smtp->stage < STAGE_RSET) {
        tcp_printable(smtp->line);
        memcpy(smtp->last, smtp->line, sizeof smtp->last);
        if (smtp->banner[0] == 0) {
            memcpy(smtp->banner, smtp->line, sizeof smtp->banner);
        }
    }
    return !more;
}

static void on_closed(struct smtp *smtp, const char *why)
{
    if (smtp->stage >= STAGE_MAIL) {
        end_ok(smtp);
    } else if (smtp->banner[0] == 0) {
        live_request_say(&smtp->head, WORLD_FAIL, -1, "%s without a banner", why);
    } else {
        live_request_say(
            &smtp->head, WORLD_FAIL, smtp->code, "%s after \"%.200s\"", why, smtp->last);
    }
}

/* An answer ends what was asked, so nothing that counts is behind it. */
static void on_ready(struct live_request *request)
{
    struct smtp *smtp = smtp_of(request);
    char heard[1024];
    ssize_t n = recv(smtp->dial.fd, heard, sizeof heard, 0);

    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    smtp->heard += n > 0 ? (size_t)n : 0;
    if (n <= 0 || smtp->heard > SMTP_HEARD_MAX) {
        on_closed(smtp, n < 0 ? tcp_sentence(errno) : n == 0 ? "closed" : "too much said");
        return;
    }
    for (ssize_t i = 0; i < n; i++) {
        if (heard[i] != '\n') {
            smtp->line[smtp->line_len] = heard[i];
            smtp->line_len += smtp->line_len < sizeof smtp->line - 1;
            continue;
        }
        smtp->line[smtp->line_len] = 0;
        if (keep_line(smtp)) {
            on_smtp_answer(smtp);
            return;
        }
    }
}

static bool smtp_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct smtp *smtp = smtp_of(request);

    smtp->code = -1;
    return dial_start(
        &smtp->dial, request, wanted->u.mail.host, wanted->u.mail.port, true, on_ready, why,
        why_size);
}

static void smtp_at_deadline(struct live_request *request, struct world_result *result)
{
    static char text[MAIL_LINE_MAX + 64];
    struct smtp *smtp = smtp_of(request);
    double seconds = (double)request->timeout_ms / 1000;

    result->code = smtp->code;
    result->detail = text;
    if (!dial_was_connected(&smtp->dial, result, text, sizeof text)) {
        return;
    }
    if (smtp->stage >= STAGE_RSET) { /* it has answered all that counts */
        result->outcome = WORLD_OK;
        result->latency_us = smtp->latency_us;
        snprintf(text, sizeof text, "%s (did not answer to the end)", smtp->banner);
    } else if (smtp->banner[0] != 0) {
        snprintf(
            text, sizeof text, "no more answer within %.6g s; last heard \"%.200s\"", seconds,
            smtp->last);
    } else {
        snprintf(text, sizeof text, "connected, but no banner within %.6g s", seconds);
    }
}

static bool smtp_is_connected(struct live_request *request)
{
    return dial_is_connected(&smtp_of(request)->dial);
}

static void smtp_stop(struct live_request *request)
{
    dial_end(&smtp_of(request)->dial, false);
}

const struct live_kind live_kind_smtp = {
    .name = "mail",
    .size = sizeof(struct smtp),
    .start = smtp_start,
    .stop = smtp_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = smtp_at_deadline,
    .is_connected = smtp_is_connected,
};
