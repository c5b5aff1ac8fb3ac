/* A command by the control socket of an OpenSSH master (ssh -M), without a process of our own: what
 * `ssh -S SOCKET` does, in the words of OpenSSH's PROTOCOL.mux, version 4. */
#ifndef BATON_LIVE_SSH_MUX_H
#define BATON_LIVE_SSH_MUX_H

#include "live/exec/child.h"

struct mux;

#define MUX_NOT_OPENED (-2) /* as `code` of a result: the master opened no session, nothing ran */

/* `command` is a line for the node's shell. Of the setup are used: input, `talks`, limits, `done`,
 * `heard`. A session that is lost ends with the code 255, as ssh does. So does one for which
 * a system call fails on this machine, with that error as its stderr. NULL if the master has ended.
 */
struct mux *mux_start(
    struct event_base *base, const char *socket, const char *command,
    const struct child_setup *setup);
/* More for the standard input of one that talks. False: that is closed, or too much waits already.
 */
bool mux_write_stdin(struct mux *mux, const char *text, size_t len);
/* The session ends, `done` isn't called; what it has started on the node goes on. NULL is fine. */
void mux_stop(struct mux *mux);

/* ---- For mux_keepalive.c ---- */

struct evbuffer;

/* A non-blocking connection to a master's socket, or -1. */
int mux_connect(const char *socket);
/* Append a uint32, a string (RFC 4251, 5), or the first message of a connection. */
void mux_put(struct evbuffer *packet, uint32_t number);
void mux_put_text(struct evbuffer *packet, const char *text);
void mux_put_hello(struct evbuffer *packet);

#endif
