#include "decision.h"

#include <assert.h>

#define BUSY       DECISION_BUSY
#define UNSURE     DECISION_UNSURE
#define PAUSED     DECISION_PAUSED
#define SERVES     DECISION_SERVES
#define PART       DECISION_PARTIAL
#define OUT        DECISION_CLEAR
#define UNSEEN     DECISION_UNSEEN
#define OTHER      DECISION_OTHER
#define OTHERS     DECISION_OTHERS
#define HIDDEN     DECISION_HIDDEN
#define READY      DECISION_READY
#define AWAY       DECISION_AWAY
#define REPAIRABLE DECISION_REPAIRABLE
#define FENCEABLE  DECISION_FENCEABLE
#define ASK        DECISION_ASK

/* From row 20 on an order is given only where none is under way and everybody was asked; from row
 * 40 on only where nobody has the group in hand and nothing runs beside the owner. */
#define OWN_ROW                                                                                    \
    (DECISION_UNPROVEN | DECISION_FAILED_STOP | DECISION_STARTING | DECISION_UPKEEP |              \
     DECISION_LEASE_FREE | DECISION_LEASE_UNUSED | DECISION_DRILL)
#define KNOWN (BUSY | UNSURE | OWN_ROW)
#define ALONE (KNOWN | PAUSED | OTHER)

/* The whole truth. Numbers are stable and leave gaps (tests/unit/engine/group/test_decision.c tries
 * every set of facts). */
static const struct decision_row rows[] = {
    /* clang-format off */
    /* id  needs                    bars                                            order             server               why */
    { 10, BUSY,                     0,                                              DECISION_WAIT,   DECISION_NOBODY,     "one order at a time: the one under way must end or time out first" },
    { 12, UNSURE,                   BUSY,                                           DECISION_WAIT,   DECISION_NOBODY,     "all servers are asked before anything is done" },
    { 13, DECISION_LEASE_FREE,      BUSY | UNSURE,                                  DECISION_ADOPT,  DECISION_THAT_ONE,   "the lease has expired and nobody else has taken it, so the active node takes it again" },
    { 14, DECISION_LEASE_UNUSED,    BUSY | UNSURE,                                  DECISION_RELEASE, DECISION_THAT_ONE,   "this node has stopped the service and still has the lease, so it gives the lease back" },
    { 15, DECISION_UNPROVEN,        BUSY | UNSURE,                                  DECISION_STOP,   DECISION_THAT_ONE,   "the service was on this node and is not seen any more; a stop proves that nothing is left" },
    { 16, DECISION_FAILED_STOP,     BUSY | UNSURE,                                  DECISION_NOTIFY,   DECISION_THAT_ONE,   "a stop has failed; Baton tries it again every 30 s" },
    { 17, DECISION_STARTING,        BUSY | UNSURE,                                  DECISION_WAIT,   DECISION_THAT_ONE,   "a resource is starting; Baton waits until its timeout" },
    { 18, DECISION_UPKEEP,          BUSY | UNSURE,                                  DECISION_REPAIR, DECISION_THAT_ONE,   "nothing else is to be done, so Baton repairs what this node needs to serve" },
    { 19, DECISION_DRILL,           BUSY | UNSURE,                                  DECISION_FENCE,  DECISION_THAT_ONE,   "an operator tests the fence, so Baton fences the active node and does not stop it" },
    { 20, SERVES | OTHER,           KNOWN | FENCEABLE,                              DECISION_STOP,   DECISION_OTHER_ONE,  "the service also runs on another server; Baton stops it there, even in a pause" },
    { 21, OTHER | FENCEABLE,        KNOWN | OUT,                                    DECISION_FENCE,  DECISION_IN_THE_WAY, "the service may run twice, and Baton can't see or stop one of the servers" },
    { 22, UNSEEN | OTHER,           KNOWN | PAUSED | FENCEABLE,                     DECISION_STOP,   DECISION_OTHER_ONE,  "the active node may still serve, so Baton stops the service on the other server" },
    { 24, PART | OTHER,             KNOWN | PAUSED | AWAY | FENCEABLE,              DECISION_STOP,   DECISION_OTHER_ONE,  "the active node is about to serve, so Baton stops the service on the other server" },
    { 25, PART | OTHER | AWAY,      KNOWN | PAUSED | FENCEABLE,                     DECISION_STOP,   DECISION_OWNER,     "another server is a better choice, so Baton stops the active node" },
    { 26, OUT | OTHER,              KNOWN | OTHERS | HIDDEN,                        DECISION_ADOPT,  DECISION_OTHER_ONE,  "only this server runs the service, so Baton adopts it" },
    { 27, OUT | OTHER | OTHERS,     KNOWN,                                          DECISION_NOTIFY,   DECISION_OTHER_ONE,  "several servers run the service; you decide which one stays" },
    { 28, OUT | OTHER | HIDDEN,     KNOWN | OTHERS,                                 DECISION_NOTIFY,   DECISION_HIDDEN_ONE, "one server runs the service and an unreachable one may too; you must confirm that one stopped" },
    { 30, PAUSED,                   KNOWN | OTHER,                                  DECISION_WAIT,   DECISION_NOBODY,     "paused: Baton only watches" },
    { 32, PAUSED | OTHER,           KNOWN | SERVES | OUT,                           DECISION_WAIT,   DECISION_NOBODY,     "paused: somebody is moving the service by hand" },
    { 40, SERVES,                   ALONE | REPAIRABLE | AWAY,                      DECISION_WAIT,   DECISION_NOBODY,     "the service runs, and there is no reason to move it" },
    { 42, SERVES | REPAIRABLE,      ALONE,                                          DECISION_REPAIR, DECISION_OWNER,     "the service runs badly; Baton first tries to repair it where it is" },
    { 44, SERVES | AWAY | HIDDEN,   ALONE | REPAIRABLE,                             DECISION_NOTIFY,   DECISION_HIDDEN_ONE, "the service stays: an unreachable server may run it too, so none can take over" },
    { 45, SERVES | ASK,             ALONE | REPAIRABLE | HIDDEN,                    DECISION_NOTIFY,   DECISION_NEXT,       "a failover is due, and waits for your yes" },
    { 46, SERVES | AWAY,            ALONE | REPAIRABLE | HIDDEN | FENCEABLE | ASK,  DECISION_STOP,   DECISION_OWNER,     "the service is to move, so Baton stops the active node" },
    { 48, SERVES | AWAY | FENCEABLE, ALONE | REPAIRABLE | HIDDEN | ASK,             DECISION_FENCE,  DECISION_IN_THE_WAY, "the service runs badly and can't be stopped; a fence lets another server take over" },
    { 50, 0,                        ALONE | SERVES | READY,                         DECISION_WAIT,   DECISION_NOBODY,     "nobody is seen to serve, and each server failed to start recently, can't be reached or is in maintenance" },
    { 52, READY | FENCEABLE,        ALONE | SERVES | ASK,                           DECISION_FENCE,  DECISION_IN_THE_WAY, "a server is unreachable or can't be stopped; a fence lets another one take over" },
    { 53, FENCEABLE | ASK,          ALONE | SERVES,                                 DECISION_NOTIFY,   DECISION_NEXT,       "a fence and a failover are due, and wait for your yes" },
    { 54, READY | HIDDEN,           ALONE | SERVES | FENCEABLE,                     DECISION_NOTIFY,   DECISION_HIDDEN_ONE, "an unreachable server may run the service; it must answer again, or you confirm it stopped" },
    { 62, UNSEEN | READY,           ALONE | HIDDEN | FENCEABLE,                     DECISION_NOTIFY,   DECISION_OWNER,     "the active node may still serve; it must answer again, or you confirm it stopped" },
    { 68, PART | READY | REPAIRABLE, ALONE | HIDDEN | FENCEABLE,                    DECISION_REPAIR, DECISION_OWNER,     "the service is down; Baton first tries to repair it where it is" },
    { 70, PART | READY,             ALONE | HIDDEN | AWAY | FENCEABLE | REPAIRABLE, DECISION_START,  DECISION_OWNER,     "the active node does not serve, so Baton starts what is missing there" },
    { 72, PART | READY | AWAY,      ALONE | HIDDEN | FENCEABLE | REPAIRABLE | ASK,  DECISION_STOP,   DECISION_OWNER,     "another server is next; Baton first stops the active node" },
    { 74, ASK,                      ALONE | SERVES | UNSEEN | HIDDEN | FENCEABLE | REPAIRABLE, DECISION_NOTIFY, DECISION_NEXT, "nobody serves, and a failover waits for your yes" },
    { 80, OUT | READY,              ALONE | HIDDEN | ASK,                           DECISION_START,  DECISION_NEXT,       "nobody serves or can be serving, so Baton starts the next server" },
    /* clang-format on */
};

#define N_ROWS (sizeof rows / sizeof rows[0])

static const struct {
    const char *name, *meaning;
} facts[DECISION_FACTS] = {
    {"busy", "an order is under way: it has neither reported its end nor timed out"},
    {"unsure", "not every server has answered or timed out yet since the start, a resume or a "
               "sleep of this machine; or another controller grants"},
    {"paused", "an operator has paused the group, or the journal can't be written"},
    {"serves", "the active node serves: all parts are up, and clients are answered"},
    {"partial", "the active node is seen, but neither serves nor is confirmed stopped"},
    {"clear", "the active node is confirmed stopped, or there is none"},
    {"unseen", "the active node can't be seen, and is not confirmed stopped"},
    {"other", "another server than the active node is seen, and is not confirmed stopped"},
    {"others", "two or more other servers are seen, and are not confirmed stopped"},
    {"hidden", "another server than the active node can't be seen, and is not confirmed stopped"},
    {"ready", "some server is the best place for the service now: the next one"},
    {"away", "the next one is not the active node"},
    {"repair",
     "the active node serves badly or not at all, and the policy has a repair left for it"},
    {"fence", "the server in the way, unseen or not to be stopped, may be fenced now, and another "
              "one could serve then"},
    {"ask", "the group has failover=\"ask\", the next server is not the one that served last, and "
            "no person has said yes"},
    {"unproven", "a node that is not to serve shows all resources as stopped, but is not clear"},
    {"failed-stop", "the node that is to be stopped failed to stop a moment ago"},
    {"starting", "a resource of the active node is starting, and its timeout has not passed"},
    {"upkeep", "the policy has a remediation that may run on any node, and no other row acts"},
    {"lease-free", "among peers: this node may still serve, but the lease is free"},
    {"lease-unused", "among peers: this node has a lease that it has given up"},
    {"drill", "a fence drill moves the service, and the active node would be stopped next"},
};

static const char *const order_names[DECISION_OPERATIONS] = {
    [DECISION_WAIT] = "wait",   [DECISION_NOTIFY] = "notify",   [DECISION_ADOPT] = "adopt",
    [DECISION_STOP] = "stop",   [DECISION_START] = "start",     [DECISION_REPAIR] = "repair",
    [DECISION_FENCE] = "fence", [DECISION_RELEASE] = "release",
};

static const char *const server_names[DECISION_SERVERS] = {
    [DECISION_NOBODY] = "",
    [DECISION_OWNER] = "owner",
    [DECISION_NEXT] = "next",
    [DECISION_OTHER_ONE] = "other",
    [DECISION_HIDDEN_ONE] = "hidden",
    [DECISION_IN_THE_WAY] = "in the way",
    [DECISION_THAT_ONE] = "that node",
};

const struct decision_row *decision_rows(size_t *count)
{
    *count = N_ROWS;
    return rows;
}

static bool is_one_bit(unsigned set)
{
    return set != 0 && (set & (set - 1)) == 0;
}

bool decision_possible(unsigned set)
{
    return is_one_bit(set & (SERVES | PART | OUT | UNSEEN)) &&
           ((set & OWN_ROW) == 0 || is_one_bit(set & OWN_ROW)) &&
           ((set & OTHERS) == 0 || (set & OTHER) != 0) &&
           ((set & AWAY) == 0 || (set & READY) != 0) && ((set & ASK) == 0 || (set & AWAY) != 0) &&
           ((set & REPAIRABLE) == 0 || (set & (SERVES | PART)) != 0) &&
           ((set & FENCEABLE) == 0 || (set & PAUSED) == 0) &&
           /* Where the owner is out and nobody else may run, nobody is in the way. */
           ((set & FENCEABLE) == 0 || (set & OUT) == 0 || (set & (OTHER | HIDDEN)) != 0);
}

const struct decision_row *decision_take(unsigned set)
{
    size_t i = 0;

    assert(decision_possible(set));
    while ((set & rows[i].needs) != rows[i].needs || (set & rows[i].bars) != 0) {
        i++;
        assert(i < N_ROWS);
    }
    return &rows[i];
}

static unsigned index_of(enum decision_fact fact)
{
    assert(is_one_bit((unsigned)fact) && fact < 1 << DECISION_FACTS);
    return (unsigned)__builtin_ctz(fact);
}

const char *decision_fact_name(enum decision_fact fact)
{
    return facts[index_of(fact)].name;
}

const char *decision_fact_meaning(enum decision_fact fact)
{
    return facts[index_of(fact)].meaning;
}

const char *decision_operation_name(enum decision_operation order)
{
    return order_names[order];
}

const char *decision_server_name(enum decision_server server)
{
    return server_names[server];
}
