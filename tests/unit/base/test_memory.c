/* Tests the region allocator, and that a copy of the region restores all allocations. */
#include "base/memory.h"
#include "unit.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define REGION ((size_t)1 << 20)

static void *region;

static void set_up(void)
{
    region = aligned_alloc(16, REGION);
    ck_assert_ptr_nonnull(region);
    memory_select_arena(region, REGION);
}

static void tear_down(void)
{
    memory_select_arena(NULL, 0);
    free(region);
}

static int is_in_region(const void *block)
{
    return (const char *)block > (const char *)region &&
           (const char *)block < (const char *)region + REGION;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(blocks_of_all_sizes_are_aligned_and_do_not_overlap)
{
    unsigned char *block[200];

    for (size_t i = 0; i < 200; i++) {
        block[i] = memory_calloc(1, i * 17);
        ck_assert(is_in_region(block[i]));
        ck_assert_uint_eq((uintptr_t)block[i] % 16, 0);
        memset(block[i], (int)i, i * 17);
    }
    for (size_t i = 0; i < 200; i++) {
        for (size_t k = 0; k < i * 17; k++) {
            ck_assert_uint_eq(block[i][k], i);
        }
    }
}

TEST(a_freed_block_is_used_again_and_is_zero)
{
    char *first = memory_calloc(3, 100), *second;
    size_t used = memory_arena_used(region);

    memset(first, 'x', 300);
    memory_free(first);
    second = memory_calloc(1, 296);
    ck_assert_ptr_eq(first, second);
    ck_assert_int_eq(second[295], 0);
    ck_assert_uint_eq(memory_arena_used(region), used);
}

TEST(resized_block_keeps_its_contents)
{
    char *block = NULL;

    for (size_t size = 1; size < 100000; size = size * 3 / 2 + 1) {
        block = memory_resize(block, size);
        ck_assert(is_in_region(block));
        block[size - 1] = 'z';
        block[0] = 'a';
    }
    ck_assert_int_eq(block[0], 'a');
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .exit_status = MEMORY_EXIT)

TEST(a_full_region_ends_the_process)
{
    memory_calloc(1, REGION);
}

TEST(size_overflow_ends_the_process)
{
    memory_calloc(SIZE_MAX / 2, 4);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(copy_of_the_used_bytes_restores_the_region)
{
    char *word = memory_calloc(1, 32);
    size_t used;
    void *copy;

    strcpy(word, "before");
    used = memory_arena_used(region);
    copy = malloc(used);
    memcpy(copy, region, used);
    strcpy(word, "after");
    ck_assert_ptr_nonnull(memory_calloc(1, 5000));
    memcpy(region, copy, used);
    free(copy);
    ck_assert_str_eq(word, "before");
    ck_assert_uint_eq(memory_arena_used(region), used);
}

TEST(block_is_freed_to_its_own_allocator)
{
    char *ours = memory_calloc(1, 10), *theirs;

    memory_select_arena(NULL, 0);
    theirs = memory_calloc(1, 10);
    ck_assert(!is_in_region(theirs));
    memory_free(ours);
    memory_select_arena(region, 0);
    memory_free(theirs);
    ck_assert_ptr_eq(memory_calloc(1, 10), ours);
}
