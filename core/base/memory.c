#include "base/memory.h"

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* Block sizes are rounded up to size classes: multiples of 16 up to 512 bytes, then four classes
 * per doubling. Each class has a free list. */

#define STEP    16
#define SMALL   512
#define CLASSES (SMALL / STEP + 4 * 32)

struct head {
    uint32_t class;
    uint32_t unused[3];
};

struct free_block {
    struct free_block *next;
};

/* Allocator state. It is stored at the start of the region, so that a snapshot includes it. */
struct arena {
    size_t size, used;
    struct free_block *free_list[CLASSES];
};

static struct arena *arena; /* the most recently selected region; NULL: none yet */
static bool in_use;

static size_t find_size_class(size_t size, size_t *rounded)
{
    size_t base = SMALL, class = SMALL / STEP;
    size_t step;

    if (size <= SMALL) {
        class = size == 0 ? 0 : (size - 1) / STEP;
        *rounded = (class + 1) * STEP;
        return class;
    }
    while (size > base * 2) {
        base *= 2;
        class += 4;
    }
    step = (size - base + base / 4 - 1) / (base / 4);
    *rounded = base + step * (base / 4);
    return class + step - 1;
}

static bool is_in_arena(const void *block)
{
    return arena != NULL && (const char *)block >= (const char *)arena &&
           (const char *)block < (const char *)arena + arena->size;
}

static void *allocate_from_arena(size_t size)
{
    size_t rounded, class;
    struct head *head;

    if (size > arena->size) {
        memory_fail(size);
    }
    class = find_size_class(size, &rounded);
    if (arena->free_list[class] != NULL) {
        void *block = arena->free_list[class];

        arena->free_list[class] = arena->free_list[class]->next;
        return block;
    }
    if (arena->size - arena->used < rounded + sizeof *head) {
        memory_fail(size);
    }
    head = (struct head *)((char *)arena + arena->used);
    head->class = (uint32_t)class;
    arena->used += rounded + sizeof *head;
    return head + 1;
}

static size_t block_capacity(const void *block)
{
    size_t class = ((const struct head *)block - 1)->class;
    size_t over = class - SMALL / STEP;

    if (class < SMALL / STEP) {
        return (class + 1) * STEP;
    }
    return ((size_t)SMALL << (over / 4)) / 4 * (4 + over % 4 + 1);
}

void *memory_calloc(size_t count, size_t size)
{
    void *block;

    if (!in_use) {
        return calloc(count, size);
    }
    if (size != 0 && count > SIZE_MAX / size) {
        memory_fail(SIZE_MAX);
    }
    block = allocate_from_arena(count * size);
    return memset(block, 0, count * size);
}

void *memory_resize(void *block, size_t size)
{
    void *resized;

    if (block == NULL ? !in_use : !is_in_arena(block)) {
        return realloc(block, size);
    }
    if (block != NULL && size <= block_capacity(block)) {
        return block;
    }
    resized = allocate_from_arena(size);
    if (block != NULL) {
        memcpy(resized, block, block_capacity(block));
        memory_free(block);
    }
    return resized;
}

void memory_free(void *block)
{
    struct free_block *freed = block;
    size_t class;

    if (!is_in_arena(block)) {
        free(block);
        return;
    }
    class = ((struct head *)block - 1)->class;
    freed->next = arena->free_list[class];
    arena->free_list[class] = freed;
}

void memory_select_arena(void *region, size_t size)
{
    in_use = region != NULL;
    if (region == NULL) {
        return;
    }
    assert((uintptr_t)region % STEP == 0);
    arena = region;
    if (size > 0) {
        assert(size > sizeof *arena);
        memset(arena, 0, sizeof *arena);
        arena->size = size;
        arena->used = (sizeof *arena + STEP - 1) / STEP * STEP;
    }
}

size_t memory_arena_used(const void *region)
{
    return ((const struct arena *)region)->used;
}

void memory_replace_string(char **text, const char *value)
{
    if (value != NULL) {
        size_t size = strlen(value) + 1;

        memory_free(*text);
        *text = memcpy(memory_resize(NULL, size), value, size);
    }
}
