/* The reaper of a program: a process between it and us that loses nothing of what the program
 * starts. Whoever detaches himself (setsid, a double fork) becomes the reaper's child, and when
 * the program has ended, or is stopped, or we are gone, the reaper kills all that is left.
 *
 * Of a program that is `bound` and not `reaped` it kills what is left only when we are gone: what
 * the program has started when it ends is to stay.
 *
 * It is the head of the program's session and process group, ends as the program did (the same
 * exit code, the same signal), and is a fork of ours that never executes another program: so it
 * needs no file that could be missing. Between fork and end it allocates nothing and takes no
 * lock, as other threads may have held one.
 */
#ifndef BATON_SYSTEM_REAPER_H
#define BATON_SYSTEM_REAPER_H

#include "system/spawn.h"

/* `argv` and `env` are used instead of the program's. One that is reaped has no capability, unless
 * we are root and its `user` is NULL. Returns 0 or the error's number. */
int reaper_start(
    const char *const *argv, const char *const *env, const struct spawn_pipes *pipes,
    const struct program *program, pid_t *pid);

/* Have it kill everything now, and end. */
void reaper_stop(pid_t pid);

#endif
