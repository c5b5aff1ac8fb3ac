/* A shell that waits on a node, with the commands that a policy has prepared (ssh_shell_line). To
 * run one costs a round trip, and no session. It runs one at a time: nothing waits behind a slow
 * start. */
#ifndef BATON_LIVE_SSH_SHELL_H
#define BATON_LIVE_SSH_SHELL_H

#include "live/exec/child.h"

struct shell;

/* By one master. Each has a session, of which some are to be left for other commands. */
#define SHELLS_MAX 3

struct shells { /* zeroed: there are none */
    struct shell *shell;
};

int shells_count(const struct shells *shells);
/* Does one that `line` has started wait for a command? */
bool shells_have_idle(const struct shells *shells, const char *line);
/* All are ended. None may be busy. */
void shells_end(struct shells *shells);

/* Say `choice` (ssh_shell_choice) to an idle shell that `line` has started, or start one by the
 * master at `socket`. Of the setup are used: limits, `done`. The result is as of mux_start. NULL:
 * there are too many, or the master can't be asked. */
struct shell *shell_run(
    struct shells *shells, struct event_base *base, const char *socket, const char *line,
    const char *choice, const struct child_setup *setup);
/* What the command has said so far. */
void shell_peek(struct shell *shell, struct child_result *result);
/* Nobody waits for the command any more: the shell's session ends, and `done` isn't called. What it
 * has started on the node goes on. NULL is fine. */
void shell_stop(struct shell *shell);

#endif
