/* Wraps libc's allocator so that the process exits when memory runs out. */
#include "base/memory.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

_Noreturn void memory_fail(size_t wanted)
{
    /* stderr is unbuffered, so fprintf needs no memory. */
    fprintf(
        stderr, "%s: out of memory (%zu bytes were needed), exiting. No recorded state is lost.\n",
        program_invocation_short_name, wanted);
    _Exit(MEMORY_EXIT);
}

#if !defined __SANITIZE_ADDRESS__ && !defined __SANITIZE_THREAD__

/* These definitions replace libc's, also for libraries and for libc itself; see "Replacing malloc"
 * in the glibc manual. glibc exports its own allocator under the __libc_ names. */
void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *block, size_t size);

void *malloc(size_t size)
{
    void *block = __libc_malloc(size);

    if (block == NULL) {
        memory_fail(size);
    }
    return block;
}

void *calloc(size_t count, size_t size)
{
    void *block = __libc_calloc(count, size);

    if (block == NULL) {
        memory_fail(size > 0 && count > SIZE_MAX / size ? SIZE_MAX : count * size);
    }
    return block;
}

void *realloc(void *block, size_t size)
{
    void *resized = __libc_realloc(block, size);

    if (resized == NULL && size > 0) {
        memory_fail(size);
    }
    return resized; /* NULL if `size` was 0, which frees the block */
}

#endif
