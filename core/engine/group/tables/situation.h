/* Derives the facts of the decision table, and the server that each row refers to, from a snapshot
 * of the group.
 *
 * The caller has already evaluated everything that depends on time or history: how long a server
 * has been silent, how many starts failed, and damping.
 *
 * The functions are pure. tests/decisions/situation.py mirrors these structs. */
#pragma once

#include "engine/group/rules.h"
#include "engine/group/tables/decision.h"

struct situation_server {
    bool seen;      /* the server answered the last status check, or answers a probe */
    bool runs;      /* all resources run, or are presumed to; a probe may still fail */
    bool in_grace;  /* the server has begun to fail, but not often enough in a row to count */
    bool unhealthy; /* the policy considers the server unhealthy */
    bool clear;
    bool fenceable;      /* the server is not seen, and is silent or has a failed instance */
    bool backs_off;      /* a start has failed, and the retry is not due yet */
    bool maintenance;    /* an operator has put the server into maintenance */
    bool lacks;          /* a requirement for starting the service is not met */
    int fails;           /* number of consecutive failed starts */
    bool stopped;        /* the last status check shows all resources as stopped */
    bool stop_backs_off; /* a stop has failed, and the retry is not due yet */
    bool newcomer;       /* the server runs the service unexpectedly, and no stop has begun yet */
    bool starting;       /* a resource is starting, within its timeout */
    bool upkeep;         /* the policy has proposed a remediation that may run on any node */
    bool ordered;        /* an operator has ordered a stop or a restart */
    bool drilled;        /* the server is the owner, and a fence drill is to fence it */
    bool forbidden;      /* no transition of the policy allows a move to the server */
    int rank; /* position, from 1, of the first transition that allows the move; 0: none */
};

struct situation {
    int n_servers; /* the servers are sorted by priority */
    struct situation_server server[GROUP_NODES_MAX];
    int owner;       /* the server that was last granted ownership */
    bool recorded;   /* a running server outranks the owner, if that is not seen */
    bool busy;       /* an operation is in progress */
    int busy_server; /* the server on which the operation runs */
    bool unsure, held;
    bool leaves;         /* a move to `target` is requested, even if the owner serves */
    int target;          /* target of the running or requested move */
    int worked;          /* the last server on which the service worked */
    int stuck;           /* a server on which a stop has recently failed */
    bool may_fence;      /* a fence is configured, and has not failed recently */
    bool repair;         /* the policy proposes to repair the owner, and has an attempt left */
    bool optional;       /* an optional resource of the owner is due for a start, or is starting */
    bool needs_approval; /* moving the service away from `home` needs an operator's approval */
    int home;            /* the server that was last Active */
};

/* The decision table's inputs, and the server (or GROUP_NOBODY) for each enum decision_server. */
struct situation_facts {
    unsigned set;
    int server[DECISION_SERVERS];
};

/* Computes `facts` from the snapshot `now`, and returns the matching row of the decision table. */
const struct decision_row *situation_find_decision(
    const struct situation *now, struct situation_facts *facts);
