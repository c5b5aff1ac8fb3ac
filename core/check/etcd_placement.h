/* On which nodes of a group do the members of etcd run?
 *
 * A failover needs etcd. If a node takes etcd's majority with it when it dies, no other node can
 * take over from it, and a service that runs elsewhere stops, too.
 */
#ifndef BATON_CHECK_ETCD_PLACEMENT_H
#define BATON_CHECK_ETCD_PLACEMENT_H

#include "config/config.h"
#include "sim/scenario/run.h"

#define PLACEMENT_ADDRESSES_MAX 512

struct addrinfo;

/* Writes the addresses of a host name, as etcd_placement_format_addresses does; "" if none is
 * known. */
typedef void placement_resolve_fn(
    void *arg, const char *name, char addresses[PLACEMENT_ADDRESSES_MAX]);

struct placement {
    const struct site *site;
    bool peers;                    /* each node runs a batond, and has a loopback of its own */
    placement_resolve_fn *resolve; /* never called for an address */
    void *arg;
};

/* Numeric addresses, each with a blank before and after it. */
void etcd_placement_format_addresses(
    const struct addrinfo *found, char addresses[PLACEMENT_ADDRESSES_MAX]);

/* Does the host of `url` mean whichever machine uses the URL? */
bool etcd_placement_is_loopback(const char *url);
/* The node with the name `host`, also if that has a domain; GROUP_NOBODY: none. */
int etcd_placement_node_named(const struct placement *placement, const char *host);
/* The node on which `url` is, by its name or by an address; GROUP_NOBODY: none. Every address of
 * this machine counts for the site's `self`. */
int etcd_placement_node_of(const struct placement *placement, const char *url);

/* Takes each endpoint for one member. Among peers a loopback endpoint is one member on each node
 * that has no other. */
struct run_store etcd_placement_of_endpoints(
    const struct placement *placement, int n_endpoints, const char *const *endpoint);

/* The first node without which `store` has no majority, if `n_down` members that are on no node are
 * down as well; GROUP_NOBODY: there is no such node. */
int etcd_placement_critical_node(const struct run_store *store, int n_down);

/* etcd_placement_of_endpoints for a configuration; all zero if that has no etcd. etcd is not asked.
 * Blocks while names are resolved. */
struct run_store etcd_placement_of_config(
    const struct config *config, const struct config_group *group);
/* Prints a warning to stderr if `store`, from etcd_placement_of_config, has a critical node. */
void etcd_placement_warn(
    const struct config *config, const struct config_group *group, const struct run_store *store);

#endif
