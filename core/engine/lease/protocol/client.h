/* The lease protocol, implemented as a world that wraps another world. It translates each
 * WORLD_LEASE and WORLD_POOL request into a sequence of WORLD_STORE calls (engine/lease/kv.h) to
 * etcd or a simulated store, and forwards all other requests.
 *
 * Keys of a group in peer mode, below GROUP/:
 *
 *   owner        the owner key: names the active node, and is bound to that node's lease
 *   epoch        epoch of the last grant; written together with the owner key, never deleted
 *   member/NAME  the state that node NAME publishes, bound to its lease
 *   pause        whether the group is paused; never deleted, so that its revision only rises
 *   command      a forwarded command; its revision is its id
 *   answer       the result of the last forwarded command
 *
 * The configuration that all peers must share (agreement.c):
 *
 *   .agreed/CLAIM        the last agreed configuration
 *   .offered/GROUP/NAME  the configuration of node NAME, bound to its lease; or "removed"
 *
 * Controllers that share groups (pool.c), below pool/:
 *
 *   controller/NAME         a running controller, bound to its lease; holds a hash of its groups
 *   group/GROUP/controller  the name of the controller that has the group, bound to its lease
 *   group/GROUP/state       the group's saved state; never deleted, so that its revision only
 *                           rises and a delayed write is rejected */
#ifndef BATON_ENGINE_LEASE_PROTOCOL_CLIENT_H
#define BATON_ENGINE_LEASE_PROTOCOL_CLIENT_H

#include "engine/world.h"

struct lease_client;

/* Creates a lease client on top of the borrowed I/O interface `behind`. `self` names this node or
 * controller. `machine` identifies this machine and boot (0: unknown); only the machine that
 * created a lease may reuse it. */
struct lease_client *lease_client_new(struct world *behind, const char *self, uint32_t machine);
/* Cancels all pending requests and frees the client. Accepts NULL. */
void lease_client_free(struct lease_client *client);
struct world *lease_client_world(struct lease_client *client);

/* Sets the group for WORLD_LEASE requests; call it before the first request and after each reload.
 * `service` lists the policy's resources. The arguments are copied, and must match on all peers. */
void lease_client_configure(
    struct lease_client *client, const struct site *site, const struct lease_times *times,
    const char *service);

/* Callbacks with which the simulator hashes the lease client's state. They map random lease ids and
 * ever-growing etcd revisions to canonical numbers, so that equivalent states hash alike. */
struct lease_names {
    uint64_t (*lease)(const void *arg, int64_t lease);
    uint64_t (*revision)(const void *arg, int64_t revision);
    const void *arg;
};
uint64_t lease_client_hash(
    const struct lease_client *client, const struct lease_names *names, uint64_t hash);

#endif
