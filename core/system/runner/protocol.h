/* What batond asks the runner for: one program.
 *
 * A call is one packet with four descriptors: what the program reads, its output, its errors, and a
 * link of its own. By that the daemon asks it to end (RUNNER_TERM, RUNNER_STOP), and hears in a
 * struct runner_end how it did. Where the daemon is gone before, one that is reaped or bound is
 * stopped; another goes on.
 */
#ifndef BATON_SYSTEM_RUNNER_PROTOCOL_H
#define BATON_SYSTEM_RUNNER_PROTOCOL_H

#include "system/spawn.h"

#include <stddef.h>
#include <stdint.h>

#define RUNNER_CALL_MAX ((size_t)160 * 1024) /* bytes of a call */
#define RUNNER_ENV_MAX  64

#define RUNNER_TERM     't'
#define RUNNER_STOP     'k'

enum runner_descriptor {
    RUNNER_IN = 0,
    RUNNER_OUT,
    RUNNER_ERR,
    RUNNER_LINK,
    RUNNER_DESCRIPTORS
};

struct runner_call {
    bool reaped, sweep, bound; /* as in struct program */
    const char *argv[SPAWN_WORDS_MAX + 1];
    const char *env[RUNNER_ENV_MAX + 1]; /* besides the runner's own */
};

struct runner_end {
    int32_t code;   /* -1: it was killed */
    int32_t signal; /* that killed it; 0: nobody saw its end */
};

/* How many bytes it are; 0: more than `size`, or too many words. `env` may be NULL. */
size_t runner_call_write(
    const struct program *program, const char *const *env, char *buffer, size_t size);

/* False: not a call. The words are where `data` is. */
bool runner_call_read(const char *data, size_t len, struct runner_call *call);

#endif
