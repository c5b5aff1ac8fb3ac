#include "system/runner/protocol.h"

#include <string.h>

struct head {
    uint32_t version;
    uint16_t n_argv, n_env;
    uint8_t reaped, sweep, bound;
};

#define VERSION 1

/* Behind what is there; 0: there is no room. */
static size_t add_words(const char *const *words, size_t used, char *buffer, size_t size)
{
    for (; *words != NULL; words++) {
        size_t len = strlen(*words) + 1;

        if (len > size - used) {
            return 0;
        }
        memcpy(buffer + used, *words, len);
        used += len;
    }
    return used;
}

static uint16_t count_words(const char *const *words)
{
    uint16_t n = 0;

    while (n < UINT16_MAX && words[n] != NULL) {
        n++;
    }
    return n;
}

size_t runner_call_write(
    const struct program *program, const char *const *env, char *buffer, size_t size)
{
    static const char *const none[] = {NULL};
    const char *const *more = env != NULL ? env : none;
    struct head head = {VERSION,           count_words(program->argv),
                        count_words(more), program->reaped,
                        program->sweep,    program->bound};
    size_t used = sizeof head;

    if (size < sizeof head || head.n_argv > SPAWN_WORDS_MAX || head.n_env > RUNNER_ENV_MAX) {
        return 0;
    }
    memcpy(buffer, &head, sizeof head);
    used = add_words(program->argv, used, buffer, size);
    return used > 0 ? add_words(more, used, buffer, size) : 0;
}

/* Where the next word begins; NULL: this one does not end. */
static const char *take_words(const char *at, const char *end, const char **words, int n)
{
    int i;

    for (i = 0; i < n; i++) {
        const char *zero = at < end ? memchr(at, 0, (size_t)(end - at)) : NULL;

        if (zero == NULL) {
            return NULL;
        }
        words[i] = at;
        at = zero + 1;
    }
    words[n] = NULL;
    return at;
}

bool runner_call_read(const char *data, size_t len, struct runner_call *call)
{
    const char *at = data + sizeof(struct head), *end = data + len;
    struct head head;

    if (len < sizeof head) {
        return false;
    }
    memcpy(&head, data, sizeof head);
    if (head.version != VERSION || head.n_argv == 0 || head.n_argv > SPAWN_WORDS_MAX ||
        head.n_env > RUNNER_ENV_MAX) {
        return false;
    }
    call->reaped = head.reaped != 0;
    call->sweep = head.sweep != 0;
    call->bound = head.bound != 0;
    at = take_words(at, end, call->argv, head.n_argv);
    at = at != NULL ? take_words(at, end, call->env, head.n_env) : NULL;
    return at == end;
}
