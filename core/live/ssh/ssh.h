/* OpenSSH's client as a transport: its argument list, its connections, its errors.
 *
 * Every command runs in a session of a master connection (ssh -M -N), so it costs one round trip,
 * no login and no process here (mux.h). All groups that reach a node with the same options share
 * the connections. Logins belong to no command, and keep within sshd's limits: see ssh_pool.h.
 */
#ifndef BATON_LIVE_SSH_SSH_H
#define BATON_LIVE_SSH_SSH_H

#include "config/config.h"
#include "live/exec/child.h"
#include "live/ssh/ssh_command.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ssh;
struct ssh_call;

#define SSH_FAILED 255 /* exit code by which ssh says that it failed itself */

/* Sockets of masters are in `directory`, or in one of our own under /tmp where its path
 * is too long for a socket (sun_path). `user`: NULL, or as whom root runs ssh, so that it has that
 * one's keys and known hosts. */
struct ssh *ssh_new(struct children *children, const char *directory, const char *user);
/* Ends all masters. Blocks for a few seconds at most, so that no login is cut short. */
void ssh_free(struct ssh *ssh);
/* The configuration has changed: later commands get new connections, and a login that was refused
 * is tried again at once. */
void ssh_forget(struct ssh *ssh);

/* A command on `node`: the words in `argv` quoted for its shell, which runs them by
 * `timeout`, where it has one: TERM at `term_ms`, KILL at `timeout_ms`, so that nothing is
 * left running there when the request has ended. With a `term_ms` of 0 it is run as it is: it ends
 * when its standard input does. On Windows `argv[0]` is the whole line, and the call has a
 * connection of its own, because only the end of the connection ends the process there. */
struct ssh_call *ssh_call_new(
    struct ssh *ssh, const struct config_node *node, const char *const *argv, int64_t term_ms,
    int64_t timeout_ms);
/* The call needs a login that begins after the call did. To be said before the start. */
void ssh_call_require_new_login(struct ssh_call *call);
/* It changes something. To be said before the start. */
void ssh_call_order(struct ssh_call *call, const struct ssh_order *order);
/* `commands`, each an argv, end with NULL. If the call's is one of them, a shell that knows them
 * all runs it, and stays for the next (shell.h). To be said after the order; it has no input. */
void ssh_call_prepared(struct ssh_call *call, const char *const *const *commands);
/* Run it as soon as a connection has a free session. Of the setup are used: input, `until`
 * (coprocess.h: then it may be running already, and is left running), limits, `done`, `heard`; all
 * is copied but `until`. False with a sentence in `why`. `done` may free the call, and is never
 * called from within. */
bool ssh_call_start(
    struct ssh_call *call, const struct child_setup *setup, char *why, size_t why_size);
/* More input for a call that talks. False: it takes no more. */
bool ssh_call_feed(struct ssh_call *call, const char *text, size_t len);
/* What it has said so far. */
void ssh_call_peek(const struct ssh_call *call, struct child_result *result);
/* `ended`: ssh came back with something else than SSH_FAILED; false: it failed, or is stopped
 * now. NULL is fine. */
void ssh_call_free(struct ssh_call *call, bool ended);

/* What ssh's own failure means, in a sentence that names the node and what to do. */
void ssh_call_explain(
    const struct ssh_call *call, const char *err, size_t err_len, char *text, size_t size);

#endif
