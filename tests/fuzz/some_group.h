/* A group of two, server01 and server02, for what was read to be told to. */
#ifndef FUZZ_SOME_GROUP_H
#define FUZZ_SOME_GROUP_H

#include "engine/group/group.h"

/* With a Baton on every node, or with one for all. Never NULL; group_free it. */
struct group *some_group(const struct group_memory *memory, bool peers);
/* A millisecond later; it may refuse. */
void some_group_step(struct group *group, struct group_event *event);

#endif
