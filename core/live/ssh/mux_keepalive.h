/* A round trip to sshd on a master's connection, without a command.
 *
 * In its proxy mode (PROTOCOL.mux, 7) a master passes on messages of the connection protocol
 * (RFC 4254). This module opens a session channel, starts nothing in it, and sends channel requests
 * named keepalive@openssh.com, which any server must answer. So the check starts no process on the
 * node, writes nothing to its log, and works with any shell and any restriction of the key. It
 * counts as one of sshd's MaxSessions. */
#ifndef BATON_LIVE_SSH_MUX_KEEPALIVE_H
#define BATON_LIVE_SSH_MUX_KEEPALIVE_H

#include <stdbool.h>

struct event_base;
struct mux_keepalive;

/* `answered`: the channel was opened, or a request was answered. Otherwise the channel is closed,
 * and this is the last call. May free the keepalive. */
typedef void mux_keepalive_fn(void *arg, bool answered);

/* Open the channel. NULL: the master at `socket` can't be reached. */
struct mux_keepalive *mux_keepalive_new(
    struct event_base *base, const char *socket, mux_keepalive_fn *heard, void *arg);
/* Only together with the master: OpenSSH exits if a channel is left half open. NULL is fine. */
void mux_keepalive_free(struct mux_keepalive *keepalive);

/* Send a request, unless an answer is still pending. */
void mux_keepalive_send(struct mux_keepalive *keepalive);
bool mux_keepalive_is_pending(const struct mux_keepalive *keepalive);

#endif
