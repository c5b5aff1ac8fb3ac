/* A program that is left running on a node and asked again and again, so that what it costs to
 * start it is paid once. It has a session of the node's ssh master (mux.h), reads questions, and
 * ends each answer with a line that begins as agreed. Questions need not wait for one another. */
#ifndef BATON_LIVE_SSH_COPROCESS_H
#define BATON_LIVE_SSH_COPROCESS_H

#include "live/exec/child.h"

struct coprocess;
struct question;

/* By one master. Each group has two on a node (address_remote.c, token_file.c). With more than two
 * groups there, further questions start a program each, so that sessions are left for commands; see
 * ssh.c.
 */
#define DIALOGS_MAX 4

struct coprocesses { /* zeroed: there are none */
    struct coprocess *dialog;
};

/* Ask the program that `command`, a line for the node's shell, has started; or start it now. Of the
 * setup are used: `input`, the question; `until`, which must last; limits, `done`. An answer ends
 * with the code 0; otherwise the program has ended, or was never started (MUX_NOT_OPENED). NULL:
 * there are too many, or the master can't be asked. */
struct question *coprocess_ask(
    struct coprocesses *dialogs, struct event_base *base, const char *socket, const char *command,
    const struct child_setup *setup);
/* How many programs run: each has a session. */
int coprocess_count(const struct coprocesses *dialogs);
/* Nobody waits for the answer any more. Until it comes, another program is asked. NULL is fine. */
void coprocess_forget(struct question *question);
/* All programs are ended. Nobody may wait for an answer. */
void coprocess_end_all(struct coprocesses *dialogs);

#endif
