/* The way to the runner (core/programs/runner), which starts hooks and the programs of policies as
 * another user, where the daemon is not root. For child.c, but for the first three. */
#ifndef BATON_LIVE_EXEC_RUNNER_LINK_H
#define BATON_LIVE_EXEC_RUNNER_LINK_H

#include "base/error.h"
#include "live/exec/hooks.h"
#include "system/runner/protocol.h"

struct runner_link;

/* For root that is about to become somebody else: start a runner of our own, as `user`. The
 * connection to it is in `out`. */
enum baton_err runner_launch(const struct hooks_user *user, int *out, struct baton_error *error);

/* By `fd`, which is the link's own then; or, where that is 0, by the service manager's `socket`,
 * which must last. NULL: there is neither. */
struct runner_link *runner_link_new(int fd, const char *socket);
void runner_link_free(struct runner_link *link);

/* Have a program started. The descriptor by which its end is told, or -1 with a sentence. */
int runner_start(
    struct runner_link *link, const struct program *program, const struct spawn_pipes *pipes,
    char *why, size_t why_size);

/* RUNNER_TERM or RUNNER_STOP. */
void runner_tell(int program, char word);

/* Has it ended? As spawn_ended; where the runner is gone `info` is zero. */
bool runner_ended(int program, siginfo_t *info);

#endif
