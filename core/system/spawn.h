/* A program's start, by pipes and posix_spawn, and its end: for the daemon, and for the runner,
 * which does the same as another user. */
#ifndef BATON_SYSTEM_SPAWN_H
#define BATON_SYSTEM_SPAWN_H

#include "system/privileges.h"

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define SPAWN_WORDS_MAX       256 /* in a command */
#define SPAWN_ENVIRONMENT_MAX 8   /* entries of spawn_environment, with its NULL */

#define SPAWN_PATH            "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct program {
    const char *const *argv; /* argv[0]: a path, or a name looked for in SPAWN_PATH */
    const char *const *env;  /* ends with NULL; NULL: spawn_environment's */
    bool sweep;              /* when it has ended, kill what it left in its process group */
    bool reaped; /* when it has ended, kill all that it started, wherever that went: reaper.h */
    bool bound;  /* when we are gone it and its process group are killed, and not before */
    const struct rights_user *user; /* NULL, or who runs it, of one that is reaped */
    bool lends;                     /* it gets our capabilities, see rights.h */
};

struct spawn_pipes { /* [0] is read, [1] written; -1: none */
    int in[2], out[2], err[2];
};

/* All are closed on exec and above 2; our ends don't block. Unless `file` is NULL in[0] is that
 * file, to be read. False with errno; spawn_pipes_close in any case. */
bool spawn_pipes_make(struct spawn_pipes *pipes, const char *file);
void spawn_pipes_close(struct spawn_pipes *pipes);

/* Where a program of Baton's own is: as the environment's `variable` says, else beside this one,
 * else where it is `installed`. */
void spawn_find(
    const char *name, const char *variable, const char *installed, char *path, size_t size);

/* Has it ended? If so it is reaped, and with `sweep` its group killed first: as long as it is a
 * zombie nobody else can have its number. Where somebody else has reaped it `info` is zero. */
bool spawn_ended(pid_t pid, bool sweep, siginfo_t *info);

/* Kill it and its process group, also where it has not come to make that yet. What it starts just
 * then ends with spawn_ended's `sweep`. Not for one that is reaped. */
void spawn_kill(pid_t pid);

/* The environment of a program by default: PATH, HOME, LANG and, where set, TZ,
 * CREDENTIALS_DIRECTORY and BATON_RECORD. */
const char *const *spawn_environment(void);

/* Returns 0 or the error's number. */
int spawn_program(const struct program *program, const struct spawn_pipes *pipes, pid_t *pid);

#endif
