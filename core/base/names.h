/* Things by their names: find one, list them all, and guess which one a mistyped name meant. */
#ifndef BATON_BASE_NAMES_H
#define BATON_BASE_NAMES_H

#include <stdbool.h>
#include <stddef.h>

/* An array of structs that have a member `name`, which is an array of char or a pointer. */
struct names {
    const void *first;
    size_t size, offset; /* of a struct; of the name in it */
    bool is_pointer;
    int count;
};

#define NAMES_OF(array, count)                                                                     \
    ((struct names){(array), sizeof(array)[0], offsetof(__typeof__((array)[0]), name),             \
                    _Generic(                                                                      \
                        &(array)[0].name,                                                          \
                        char **: true,                                                             \
                        char *const *: true,                                                       \
                        const char **: true,                                                       \
                        const char *const *: true,                                                 \
                        default: false),                                                           \
                    (count)})

/* The nodes of anything that has `node` and `n_nodes`: a site, a group, a configured group. */
#define NODES_OF(owner) NAMES_OF((owner)->node, (owner)->n_nodes)

/* The index of the one that has that name. -1 (GROUP_NOBODY) if none has, or `name` is NULL. */
int names_find(struct names names, const char *name);

/* "server01, server02", cut if it is too long. Returns `text`. */
const char *names_list(struct names names, char *text, size_t size);

/* One more for such a list in `text`. */
void names_append(char *text, size_t size, const char *name);

#define NEAR_WORD_MAX 64 /* of longer ones the beginning counts */
#define NEAR_TYPO     2  /* more letters off is another word */

/* How many letters have to be changed, put in or left out to make one word of the other. */
int near_distance(const char *one, const char *other);

#endif
