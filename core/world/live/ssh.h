/* OpenSSH's client as a transport: its argument list, its masters, its errors.
 *
 * For each node one master connection (ssh -M -N) is kept as a child of its own, so that
 * a command costs one round trip, no login and no process here (mux.h). It is a short cut, never a
 * must: while there is none, or it opens no session, a command connects by an ssh of its own, and
 * when that succeeds a master is started. A master whose user ran into a deadline gets no new
 * users, another takes its place, and it is killed when its last user has gone: a stuck master
 * can't hang later calls, a slow command can't end others.
 */
#ifndef BATON_WORLD_LIVE_SSH_H
#define BATON_WORLD_LIVE_SSH_H

#include "config/config.h"
#include "world/live/child.h"
#include "world/live/ssh_words.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ssh;
struct ssh_call;

#define SSH_MASTERS_MAX 64
#define SSH_FAILED      255  /* exit code by which ssh says that it failed itself */
#define SSH_AGAIN_MS    5000 /* at least, between two starts of a master */
#define SSH_PATIENCE_MS 1000 /* a call that is stopped earlier says nothing of its master */

/* Sockets of masters are in `directory`, or in one of our own under /tmp where its path
 * is too long for a socket (sun_path). `user`: NULL, or as whom root runs ssh, so that it has that
 * one's keys and known hosts. */
struct ssh *ssh_new(struct children *children, const char *directory, const char *user);
/* Ends all masters. */
void ssh_free(struct ssh *ssh);
/* No new users for any master: the configuration has changed. */
void ssh_forget(struct ssh *ssh);

/* A command on `node`: the words in `argv` quoted for its shell, which runs them by
 * `timeout`, where it has one: TERM at `term_ms`, KILL at `timeout_ms`, so that nothing is
 * left running there when the request has ended. With a `term_ms` of 0 it is run as it is: it ends
 * when its standard input does. On Windows `argv[0]` is the whole line, and the call has a
 * connection of its own. */
struct ssh_call *ssh_call_new(
    struct ssh *ssh, const struct config_node *node, const char *const *argv, int64_t term_ms,
    int64_t timeout_ms);
/* It logs in itself, though a connection may be open. To be said before the start. */
void ssh_call_alone(struct ssh_call *call);
/* It changes something. To be said before the start. */
void ssh_call_order(struct ssh_call *call, const struct ssh_order *order);
/* `commands`, each an argv, end with NULL. If the call's is one of them, a shell that knows them
 * all runs it, and stays for the next (shell.h). To be said after the order; it has no input. */
void ssh_call_prepared(struct ssh_call *call, const char *const *const *commands);
/* Run it. Of the setup are used: input, `until` (dialog.h: then it may be running already, and is
 * left running), limits, `done`, `heard`; all is copied but `until`. False with a
 * sentence in `why`. `done` may free the call, and is never called from within. */
bool ssh_call_start(
    struct ssh_call *call, const struct child_setup *setup, char *why, size_t why_size);
/* More input for a call with a connection of its own, which talks. False: it takes no more. */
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
