/* What is true of a simulated node, and what it could do. The checks of the promises read this.
 * Nothing here depends on a daemon's beliefs. */
#pragma once

#include "sim/world/sim.h"

struct ability {
    /* The server, as seen from the controller that has the group. A bad link makes it neither. */
    bool is_reachable;  /* commands get there and back without a delay */
    bool is_silent;     /* it is off or frozen, or no packet gets there and back */
    bool has_share;     /* it can write to the share, or the group has none */
    bool lacks_gateway; /* it has its network, but no way to the gateway */

    /* The service as it is. */
    bool has_instance;  /* a resource that moves with the group is not stopped */
    bool has_exclusive; /* such a resource must not run on two nodes */
    bool hides_start;   /* a fault has kept every status check from showing such a resource run */
    bool has_defect;    /* a resource is down or misbehaves, other than by somebody's work on it */
    bool shows_defect;  /* a status check would show a resource as down */
    bool is_worked_on; /* somebody restarts or upgrades a resource, and a status check shows that */
    bool is_stopping;  /* that restart has not stopped it yet */
    bool is_upgraded;  /* a resource was told to stop, and a package manager is at work */
    bool has_job;      /* that, or a resource is starting or stopping */
    bool runs_outside; /* a service runs outside its unit */
    bool accepts;      /* a service with a port responds, if only with an error */
    bool hangs;        /* a service accepts connections, and does not respond */
    int failed;        /* index of the first service that is down or responds with errors; or -1 */
    bool lacks_optional;      /* an optional resource is down; the fields above ignore those */
    bool has_unfit_optional;  /* one has a fault that a restart would not cure at once */
    int64_t restarted_ms;     /* when the service manager ends the job of a restart by hand, or 0 */
    int64_t restart_began_ms; /* when the latest unfinished one has begun */
    int64_t up_ms;            /* when a service has last come up */

    /* What Baton could achieve there, also over a link that is only a little bad. */
    bool can_stop;     /* a stop would succeed, and could be confirmed */
    bool can_start;    /* after a stop and a start, clients would be served */
    bool has_services; /* the services that run on all nodes work */
    bool fails_probe;  /* a probe of the policy fails, whether or not the node answers */
    bool fails_check;  /* a readiness check fails */
    int64_t start_ms;  /* duration of the slowest start */
};

struct ability ability_assess(const struct sim *sim, int node);

/* True if packets get from one host to the other and back, without loss or delay. */
bool ability_is_link_clean(const struct sim *sim, int a, int b);

/* True if no fault affects the fence, or a command that may be part of one. */
bool ability_can_fence(const struct sim *sim);

/* True if the daemon at `place` is awake, has its network, can write its journal, and in a pool
 * reaches a quorum of etcd. */
bool ability_can_lead(const struct sim *sim, int place);
