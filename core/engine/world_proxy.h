/* A world in front of another one: what it does not do itself goes through.
 *
 * Its struct begins with a struct world_proxy. It takes all operations as they are here, and then
 * puts its own in the place of some. */
#ifndef BATON_ENGINE_WORLD_PROXY_H
#define BATON_ENGINE_WORLD_PROXY_H

#include "engine/world.h"

struct world_proxy {
    struct world world; /* first: a struct world * is a struct world_proxy * */
    struct world *behind;
    struct world_ops ops;
};

/* `behind` is borrowed and must outlive it. */
void world_proxy_init(struct world_proxy *front, struct world *behind);

#endif
