/* The protocol by which batond requests the runner to start a program.
 *
 * A call is one packet with four file descriptors: the program's stdin, stdout and stderr, and a
 * control socket (the link). batond may send RUNNER_TERM or RUNNER_STOP over the link, and receives
 * the exit status as a struct runner_end. If batond closes the link early, a `reaped` or `bound`
 * program is killed; any other program keeps running. */
#ifndef BATON_SYSTEM_RUNNER_PROTOCOL_H
#define BATON_SYSTEM_RUNNER_PROTOCOL_H

#include "system/spawn.h"

#include <stddef.h>
#include <stdint.h>

#define RUNNER_CALL_MAX ((size_t)160 * 1024) /* maximum size of a call packet in bytes */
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
    bool reaped, sweep, bound; /* same meaning as in struct program */
    const char *argv[SPAWN_ARGS_MAX + 1];
    const char *env[RUNNER_ENV_MAX + 1]; /* variables added to baton-runner's own environment */
};

struct runner_end {
    int32_t code;   /* exit code; -1 if the program was killed */
    int32_t signal; /* signal that killed the program; 0: none, or unknown */
};

/* Serialises a call into `buffer`; `env` may be NULL. Returns the length, or 0 if the call exceeds
 * `size` or has too many arguments or environment variables. */
size_t runner_serialize_request(
    const struct program *program, const char *const *env, char *buffer, size_t size);

/* Parses a call packet, and returns false if it is malformed. `call` points into `data`. */
bool runner_parse_request(const char *data, size_t len, struct runner_call *call);

#endif
