/* Memory. There is some, or the process ends.
 *
 * Nobody here or in a library goes on without memory that he wanted: malloc, calloc and realloc of
 * a program that has this file never give NULL for it, nor does what stands on them (strdup,
 * asprintf, event_new, json_object …). They say so on standard error and end the process, as `kill
 * -9` does at any moment. So whatever comes from outside has a bound before memory is asked for it.
 * Programs that are built with a sanitizer have its allocator, which does the same.
 *
 * The pure parts (group, policy, controller, simulated world) ask by the functions below. Theirs
 * comes from libc, too, but where somebody lays all of it into one region (`memory_use`): then what
 * these parts know is what the region holds, and copying the region's used bytes away and back
 * takes everything back to that moment. The explorer does so to try what might come next again and
 * again. One region a process, and no threads while it is in use.
 *
 * A region is never enlarged: when it is full, the process ends as well.
 */
#ifndef BATON_BASE_MEMORY_H
#define BATON_BASE_MEMORY_H

#include <stddef.h>

/* The exit code of a process that got no memory: EX_OSERR of sysexits.h. */
#define MEMORY_EXIT 71

/* There is no memory for so many bytes: say so and end the process. */
_Noreturn void memory_end(size_t wanted);

/* `count` times `size` bytes, all zero. Freed with memory_free. */
void *memory_zeroed(size_t count, size_t size);

/* As realloc: `block` may be NULL. */
void *memory_resize(void *block, size_t size);

/* Replaces `*text`, which is NULL or from these functions, by a copy of `value`. A `value` of NULL
 * changes nothing. */
void memory_set_text(char **text, const char *value);

/* NULL is fine. A block goes back to where it came from, whatever is in use now. */
void memory_free(void *block);

/* From now on take memory from `region`, `size` bytes at an address that is a multiple of
 * 16; it is the caller's and must outlive what is made in it. NULL: from libc again. The
 * same region with `size` 0 goes on where it was. */
void memory_use(void *region, size_t size);

/* How many bytes of the region, from its start, hold all that is known. */
size_t memory_used(const void *region);

#endif
