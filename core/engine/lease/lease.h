/* Group ownership as a leased key: the timing of a lease, and a snapshot of the store.
 *
 * In peer mode batond runs on every node, and acts only on its own node. The key-value store has
 * one owner key for each group. That key names the owner and the epoch, and is bound to the lease
 * of the owner's batond. A node whose lease expires loses the group.
 *
 * The owner stops by itself before any other node can start. Its deadlines count from just before
 * it sent the last successful renewal, on a clock that runs during suspend (CLOCK_BOOTTIME):
 *
 *     sent                                                        sent + ttl
 *      |---------- serves ----------|- stop -|- guardian -|- margin -|
 *                                   |        |            from here on nothing may serve
 *                                   |        lease_guardian_deadline_ms: forced stop
 *                                   lease_stop_deadline_ms: the daemon begins to stop
 *
 * The store counts from the arrival of the renewal, so the lease expires later there. The margin
 * covers clock drift during one ttl, and scheduling delays. Two renewals must fit in before the
 * stop, so that one may be lost.
 *
 * This module does no I/O and reads no clock; the store is reached through engine/world.h. */
#ifndef BATON_ENGINE_LEASE_LEASE_H
#define BATON_ENGINE_LEASE_LEASE_H

#include "base/error.h"
#include "engine/group/group.h"

#define LEASE_DRIFT_PPM 500 /* assumed maximum drift between two nodes' clocks, in ppm */

struct lease_times {
    int64_t ttl_ms;      /* TTL of the lease in etcd; whole seconds, 2 s to 1 h */
    int64_t renew_ms;    /* interval between lease renewals */
    int64_t stop_ms;     /* time that the daemon gets to stop the service */
    int64_t guardian_ms; /* time that the guardian gets to stop the service after the daemon */
    int64_t watchdog_ms; /* hardware watchdog timeout; 0: no watchdog */
    int64_t margin_ms;
};

/* Returns the defaults: ttl 10 s, renew 2 s, stop 3 s, guardian 1.5 s, margin 1 s. */
struct lease_times lease_times_default(void);

/* Checks that the ttl covers two renewals, the stop, the longer of guardian_ms and watchdog_ms, and
 * the margin. Otherwise returns BATON_INVALID with a message that shows the sum. */
enum baton_err lease_check_times(const struct lease_times *times, struct baton_error *error);

/* Return when batond or the guardian must stop the service, given the last renewal's send time. */
int64_t lease_stop_deadline_ms(const struct lease_times *times, int64_t sent_ms);
int64_t lease_guardian_deadline_ms(const struct lease_times *times, int64_t sent_ms);
/* Inverses of lease_stop_deadline_ms and lease_guardian_deadline_ms: return the time at which the
 * renewal for the given deadline was sent. */
int64_t lease_renewal_from_stop(const struct lease_times *times, int64_t stop_at_ms);
int64_t lease_renewal_from_guardian(const struct lease_times *times, int64_t guard_at_ms);

/* Returns how long this node must not take over after it has let a peer serve without etcd for
 * `consent_ms`: that time plus the maximum clock drift. */
int64_t lease_takeover_ban_ms(int64_t consent_ms);

/* An operator's command that one node has received, and forwards through etcd to another node. */
struct forwarded_command {
    int64_t id; /* the etcd revision at which the command was written; 0: no command */
    enum group_command command; /* FAILOVER, FAILBACK, MAINTENANCE or MAINTAINED */
    int node;                   /* target node, or GROUP_NOBODY */
    bool force;
    int64_t until_wall_ms; /* wall-clock time at which a node's maintenance ends */
    char by[GROUP_NAME_MAX], reason[GROUP_TEXT_MAX];
};

/* The result of an operator's command that was forwarded through etcd to another node. */
struct lease_answer {
    int64_t id; /* id of the forwarded command; 0: no result yet */
    bool refused;
    char text[GROUP_TEXT_MAX];
};

/* The complete state of a group in etcd, read at one revision. */
struct store_snapshot {
    int64_t revision;
    int64_t epoch;      /* counts the changes of the group's owner; 0: never owned */
    int owner;          /* index of the owning node, GROUP_NOBODY or GROUP_UNKNOWN_OWNER */
    bool mine;          /* etcd's owner key is bound to this daemon's lease */
    int64_t granted_at; /* etcd revision at which the owner got the group */
    /* How the owner got the group: FAILOVER, FAILBACK, MOVE, START; RESTORE: it already served. */
    enum group_move_kind how;
    bool passed; /* the previous owner transferred ownership in one transaction */
    char why[GROUP_TEXT_MAX];
    bool paused, stopped;
    char paused_why[GROUP_TEXT_MAX];
    struct forwarded_command forwarded;
    struct lease_answer answer;
    char left_out[GROUP_TEXT_MAX]; /* etcd keys that can't be parsed, and why; "": none */
    const struct group_member
        *member[GROUP_NODES_MAX]; /* state published by each node; NULL: it has no live lease */
};

#endif
