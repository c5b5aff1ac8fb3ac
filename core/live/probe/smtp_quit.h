/* Ends SMTP sessions with QUIT, in the background.
 *
 * Postfix logs a client that just closes as "lost connection", and one that sends before the last
 * reply as "improper command pipelining" or PREGREET. fail2ban bans for each of these. So a probe
 * that ends early (a failure, a reload, a tripwire that is released, a check of the banner only)
 * hands its socket to this module. */
#ifndef BATON_LIVE_PROBE_SMTP_QUIT_H
#define BATON_LIVE_PROBE_SMTP_QUIT_H

#include <stdbool.h>
#include <stddef.h>

struct event_base;
struct smtp_quits;

/* Whose turn it is in a session. Zeroed: a new connection. */
struct smtp_state {
    int commands, replies; /* the greeting is the first reply */
    bool quit_sent;
    bool greeted;  /* the first line began with 220 */
    size_t column; /* in the line that is being received */
    char head[4];  /* of that line */
};

/* Count what went over the connection. Commands are sent as whole lines. */
void smtp_state_sent(struct smtp_state *state, const char *bytes, size_t len);
void smtp_state_received(struct smtp_state *state, const char *bytes, size_t len);

struct smtp_quits *smtp_quits_new(struct event_base *base);
/* Ends the sessions that are still open, and blocks for up to `patience_ms` to do so. NULL is fine.
 */
void smtp_quits_free(struct smtp_quits *quits, int patience_ms);

/* Take `fd`, wait for the replies that are due, send QUIT, and close after the reply to that, or
 * after a few seconds. An `fd` of -1 is fine. */
void smtp_quit(struct smtp_quits *quits, int fd, const struct smtp_state *state);

#endif
