/* libc's allocator, which never gives NULL for want of memory: it ends the process instead. */
#include "base/memory.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

_Noreturn void memory_end(size_t wanted)
{
    /* Standard error has no buffer, so this needs no memory. */
    fprintf(
        stderr, "%s: out of memory (%zu bytes were needed), exiting. Nothing recorded is lost.\n",
        program_invocation_short_name, wanted);
    _Exit(MEMORY_EXIT);
}

#ifdef __has_feature
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define HAS_SANITIZER 1
#endif
#elif defined __SANITIZE_ADDRESS__ || defined __SANITIZE_THREAD__
#define HAS_SANITIZER 1
#endif

#ifndef HAS_SANITIZER

/* The program's own stand before libc's, for libraries and for libc itself: "Replacing malloc" in
 * the manual of glibc, which gives its own under these names. */
void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *block, size_t size);

void *malloc(size_t size)
{
    void *block = __libc_malloc(size);

    if (block == NULL) {
        memory_end(size);
    }
    return block;
}

void *calloc(size_t count, size_t size)
{
    void *block = __libc_calloc(count, size);

    if (block == NULL) {
        memory_end(size > 0 && count > SIZE_MAX / size ? SIZE_MAX : count * size);
    }
    return block;
}

void *realloc(void *block, size_t size)
{
    void *made = __libc_realloc(block, size);

    if (made == NULL && size > 0) {
        memory_end(size);
    }
    return made; /* NULL: it was freed */
}

#endif
