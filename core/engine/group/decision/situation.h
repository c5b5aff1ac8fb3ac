/* What is known of a group at a moment, and what follows from it: the facts of the table of
 * decisions, and which server each of its orders means.
 *
 * The caller has done all that needs time or memory: how long a server is silent, how often a start
 * there failed, how long an owner is not left again. Here it is put together.
 *
 * Pure, like decision.h. tests/decisions/situation.py has the same structs.
 */
#ifndef BATON_ENGINE_GROUP_SITUATION_H
#define BATON_ENGINE_GROUP_SITUATION_H

#include "engine/group/decision/decision.h"
#include "engine/group/rules.h"

struct situation_server {
    bool seen;   /* it answered the last look, or answers a probe */
    bool serves; /* all parts are up there, and clients are answered */
    bool wavers; /* it has begun to answer badly, but too few times in a row to count */
    bool badly;  /* the policy finds it unhealthy */
    bool clear;
    bool silent;      /* it has answered nothing for so long that it may be fenced */
    bool rests;       /* starts there failed, and the next one is not due yet */
    bool maintenance; /* an operator has taken it out for maintenance */
    bool lacks;       /* something is missing there that the policy needs for a start */
    int fails;        /* starts in a row that failed */
    bool stopped;     /* its status shows all resources as stopped */
    bool stop_rests;  /* a stop has failed, and the next one is not due yet */
    bool newcomer;    /* it runs an unexpected instance for which no stop has begun yet */
    bool starting;    /* a resource is starting, within its timeout */
    bool upkeep;      /* the policy has a remediation for it that may run on any node */
    bool lease_free, lease_unused; /* see the facts of these names */
    bool drilled; /* it owns the group, and an operator wants it fenced in place of a stop */
};

struct situation {
    int n_servers; /* in order of priority */
    struct situation_server server[GROUP_NODES_MAX];
    int owner;      /* was granted the baton last */
    bool elsewhere; /* somebody may own the group who is none of these servers */
    bool recorded;  /* the owner is known from the journal only, and was not seen since the start */
    bool busy;      /* an order is under way */
    int ordered;    /* the server that carries out the order */
    bool unsure, paused;
    bool leaves;    /* an operator or the policy wants the service at `target`, though it serves */
    int target;     /* of the move that is under way or asked for */
    int worked;     /* was the last one to serve well */
    int stuck;      /* was asked to stop a moment ago, and did not */
    bool may_fence; /* the policy has a fence that did not fail a moment ago */
    bool repair;    /* the policy wants to repair the owner, and has an attempt left */
    bool asks;      /* only a person takes the service away from `home` */
    int home;       /* served last */
};

/* The facts now, and the one server that each name of the table means, or GROUP_NOBODY. */
struct situation_facts {
    unsigned set;
    int server[DECISION_SERVERS];
};

/* Returns the row that the facts select. */
const struct decision_row *situation_facts(
    const struct situation *now, struct situation_facts *facts);

#endif
