/* What a lease means, once: a world in front of another one. It takes the requests WORLD_LEASE and
 * WORLD_POOL, and makes of each a short dialogue of WORLD_STORE calls (engine/lease/kv.h) with the
 * world behind it, which has etcd or a simulated store. All else goes through.
 *
 * Keys of a group with a batond on every node, below GROUP/:
 *
 *   baton        who holds it, bound to the lease of the owner's batond
 *   epoch        of the last grant; put in the same transaction as the baton, never deleted
 *   member/NAME  what the batond of NAME publishes, bound to its lease
 *   pause        put, never deleted, so that its revision only rises
 *   wish         a command that was forwarded; its revision is its id
 *   answer       to the last forwarded command that was carried out or refused
 *
 * The configuration that all of them must share (agreement.c):
 *
 *   .agreed/CLAIM        as it was agreed last
 *   .offered/GROUP/NAME  as the batond of NAME has it, bound to its lease; or "struck out"
 *
 * Controllers that share groups (pool.c), below pool/:
 *
 *   controller/NAME   one that is there, bound to its lease; its value tells its groups from others
 *   group/GROUP/has   the name of the one that has the group, bound to its lease
 *   group/GROUP/kept  what that one keeps of it; never deleted, so that its revision only rises:
 *                     by it a change that arrives late is known, and not made
 */
#ifndef BATON_ENGINE_LEASE_PROTOCOL_CLIENT_H
#define BATON_ENGINE_LEASE_PROTOCOL_CLIENT_H

#include "engine/world.h"

struct lease_client;

/* `behind` is borrowed. `self` names the node or the controller that asks. `machine` differs from
 * one machine to another and with each boot, 0: not known. A lease is taken up only by the machine
 * that made it. */
struct lease_client *lease_client_new(struct world *behind, const char *self, uint32_t machine);
/* What is still under way is cancelled. NULL is fine. */
void lease_client_free(struct lease_client *client);
struct world *lease_client_world(struct lease_client *client);

/* The group that WORLD_LEASE is about, before the first such request and after each reload; all is
 * copied. `service` is what its policy controls. All peers must have these alike. */
void lease_client_describe(
    struct lease_client *client, const struct site *site, const struct lease_times *times,
    const char *service);

/* For the explorer: `hash` with all that the client knows and does. Numbers of leases and revisions
 * are drawn or rise for ever, so `names` gives each a number that says only what it stands for. */
struct lease_names {
    uint64_t (*lease)(const void *arg, int64_t lease);
    uint64_t (*revision)(const void *arg, int64_t revision);
    const void *arg;
};
uint64_t lease_client_digest(
    const struct lease_client *client, const struct lease_names *names, uint64_t hash);

#endif
