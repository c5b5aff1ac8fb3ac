/* Allocator wrappers linked into a test build of the guardian. Any allocation after startup aborts
 * the process, which fails the tests. */
#include "programs/guardian/internal.h"

#include <stdlib.h>

void *__libc_malloc(size_t size);
void *__libc_realloc(void *block, size_t size);
void *__libc_calloc(size_t count, size_t size);

static bool started;

void guardian_on_started(void)
{
    started = true;
}

static void check_allocation(void)
{
    if (started) {
        abort();
    }
}

void *malloc(size_t size)
{
    check_allocation();
    return __libc_malloc(size);
}

void *calloc(size_t count, size_t size)
{
    check_allocation();
    return __libc_calloc(count, size);
}

void *realloc(void *block, size_t size)
{
    check_allocation();
    return __libc_realloc(block, size);
}
