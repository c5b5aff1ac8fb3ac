#include "decision.h"

#include <assert.h>

#define BUSY        DECISION_BUSY
#define UNSURE      DECISION_UNSURE
#define HELD        DECISION_HELD
#define RUNS        DECISION_RUNS
#define PARTIAL     DECISION_PARTIAL
#define CLEAR       DECISION_CLEAR
#define UNSEEN      DECISION_UNSEEN
#define OTHER       DECISION_OTHER
#define OTHERS      DECISION_OTHERS
#define HIDDEN      DECISION_HIDDEN
#define READY       DECISION_READY
#define AWAY        DECISION_AWAY
#define REPAIRABLE  DECISION_REPAIRABLE
#define FENCEABLE   DECISION_FENCEABLE
#define ASK         DECISION_ASK
#define UNPROVEN    DECISION_UNPROVEN
#define FAILED_STOP DECISION_FAILED_STOP
#define STARTING    DECISION_STARTING
#define UPKEEP      DECISION_UPKEEP
#define DRILL       DECISION_DRILL
#define ORDERED     DECISION_ORDERED
#define OPTIONAL    DECISION_OPTIONAL

/* Most rows apply only if no operation runs and all servers were checked (KNOWN); many only if also
 * the group is not held and no other server runs the service (ALONE). */
#define KNOWN (BUSY | UNSURE)
#define ALONE (KNOWN | HELD | OTHER)

/* The decision table. Row numbers are stable and have gaps. test_decision.c checks that a row
 * matches every possible set of facts. */
static const struct decision_row rows[] = {
    /* clang-format off */
    /* id needs                         excludes                                                        operation         server                 why */
    /* Before anything else. */
    { 10, BUSY,                         0,                                                              DECISION_WAIT,    DECISION_NOBODY,       "one operation at a time: the current one must end or time out first" },
    { 12, UNSURE,                       BUSY,                                                           DECISION_WAIT,    DECISION_NOBODY,       "Baton checks the status of all servers before it acts" },
    /* An operation is due. */
    { 15, UNPROVEN,                     KNOWN,                                                          DECISION_STOP,    DECISION_UNPROVEN_ONE, "the service ran on this node and now appears stopped; Baton runs a stop to make sure" },
    { 31, ORDERED | HELD,               KNOWN,                                                          DECISION_STOP,    DECISION_ORDERED_ONE,  "an operator has stopped the group, so Baton stops the service" },
    { 41, ORDERED | READY,              ALONE | CLEAR | UNSEEN | HIDDEN | AWAY,                         DECISION_START,   DECISION_OWNER,        "an operator restarts the service on the active node" },
    { 19, DRILL | AWAY,                 ALONE | CLEAR | UNSEEN | HIDDEN | FENCEABLE | REPAIRABLE | ASK, DECISION_FENCE,   DECISION_OWNER,        "an operator is testing fencing, so Baton fences the active node instead of stopping it" },
    { 17, STARTING,                     ALONE,                                                          DECISION_WAIT,    DECISION_OWNER,        "a resource is starting; Baton waits until its timeout" },
    { 20, RUNS | OTHER,                 KNOWN | FENCEABLE | FAILED_STOP,                                DECISION_STOP,    DECISION_OTHER_ONE,    "the service also runs on another server; Baton stops it there, even in a pause" },
    { 21, OTHER | FENCEABLE,            KNOWN | CLEAR,                                                  DECISION_FENCE,   DECISION_IN_THE_WAY,   "the service may be running on two servers, and Baton can't reach or stop one of them" },
    { 22, UNSEEN | OTHER,               KNOWN | HELD | FENCEABLE | FAILED_STOP,                         DECISION_STOP,    DECISION_OTHER_ONE,    "the active node might still serve, so Baton stops the service on the other server" },
    { 24, PARTIAL | OTHER,              KNOWN | HELD | AWAY | FENCEABLE | FAILED_STOP,                  DECISION_STOP,    DECISION_OTHER_ONE,    "the active node is about to serve, so Baton stops the service on the other server" },
    { 25, PARTIAL | OTHER | AWAY,       KNOWN | HELD | FENCEABLE | FAILED_STOP,                         DECISION_STOP,    DECISION_OWNER,        "another server is a better choice, so Baton stops the active node" },
    { 26, CLEAR | OTHER,                KNOWN | OTHERS | HIDDEN,                                        DECISION_ADOPT,   DECISION_OTHER_ONE,    "only this server runs the service, so Baton adopts it" },
    { 42, RUNS | REPAIRABLE,            ALONE,                                                          DECISION_REPAIR,  DECISION_OWNER,        "the service is unhealthy; Baton first tries to repair it on the active node" },
    { 46, RUNS | AWAY,                  ALONE | REPAIRABLE | HIDDEN | FENCEABLE | ASK | FAILED_STOP,    DECISION_STOP,    DECISION_OWNER,        "the service is to move, so Baton stops the active node" },
    { 48, RUNS | FENCEABLE,             ALONE | REPAIRABLE | ASK,                                       DECISION_FENCE,   DECISION_IN_THE_WAY,   "the service is unhealthy, and a server can't be reached or stopped; a fence allows a restart or a move" },
    { 52, READY | FENCEABLE,            ALONE | RUNS | ASK,                                             DECISION_FENCE,   DECISION_IN_THE_WAY,   "a server is unreachable or can't be stopped; a fence lets another one take over" },
    { 68, PARTIAL | READY | REPAIRABLE, ALONE | HIDDEN | FENCEABLE,                                     DECISION_REPAIR,  DECISION_OWNER,        "the service is down; Baton first tries to repair it on the active node" },
    { 70, PARTIAL | READY,              ALONE | HIDDEN | AWAY | FENCEABLE | REPAIRABLE,                 DECISION_START,   DECISION_OWNER,        "the active node does not serve, so Baton starts its missing resources" },
    { 72, PARTIAL | READY | AWAY,       ALONE | HIDDEN | FENCEABLE | REPAIRABLE | ASK | FAILED_STOP,    DECISION_STOP,    DECISION_OWNER,        "another server is to take over; Baton first stops the active node" },
    { 80, CLEAR | READY,                ALONE | HIDDEN | ASK,                                           DECISION_START,   DECISION_NEXT,         "no server is active, so Baton activates the best one" },
    /* No operation on the service is due. */
    { 18, UPKEEP,                       KNOWN,                                                          DECISION_REPAIR,  DECISION_TO_REPAIR,    "no other operation is due, so Baton runs the policy's remediation on this node" },
    { 43, RUNS | OPTIONAL,              ALONE | HIDDEN | AWAY | FENCEABLE,                              DECISION_START_OPTIONAL, DECISION_OWNER, "the service runs, so Baton starts an optional resource" },
    { 27, CLEAR | OTHER | OTHERS,       KNOWN,                                                          DECISION_NOTIFY,  DECISION_OTHER_ONE,    "several servers run the service; you decide which one stays" },
    { 28, CLEAR | OTHER | HIDDEN,       KNOWN | OTHERS,                                                 DECISION_NOTIFY,  DECISION_HIDDEN_ONE,   "one server runs the service and an unreachable one might too; confirm that the latter is stopped" },
    { 30, HELD,                         KNOWN | OTHER,                                                  DECISION_WAIT,    DECISION_NOBODY,       "paused or stopped: Baton starts and moves nothing" },
    { 32, HELD | OTHER,                 KNOWN | RUNS | CLEAR,                                           DECISION_WAIT,    DECISION_NOBODY,       "paused: somebody is moving the service by hand" },
    { 40, RUNS,                         ALONE | REPAIRABLE | AWAY | FENCEABLE,                          DECISION_WAIT,    DECISION_NOBODY,       "the service runs, and there is no reason to move it" },
    { 44, RUNS | AWAY | HIDDEN,         ALONE | REPAIRABLE | FENCEABLE,                                 DECISION_NOTIFY,  DECISION_HIDDEN_ONE,   "the service is not moved, because an unreachable server may be running it too" },
    { 45, RUNS | ASK,                   ALONE | REPAIRABLE | HIDDEN | FENCEABLE,                        DECISION_NOTIFY,  DECISION_NEXT,         "a failover is due, and needs your approval" },
    { 47, RUNS | FENCEABLE | ASK,       ALONE | REPAIRABLE,                                             DECISION_NOTIFY,  DECISION_NEXT,         "a fence and a failover are due, and need your approval" },
    { 50, 0,                            ALONE | RUNS | READY,                                           DECISION_WAIT,    DECISION_NOBODY,       "no server is seen serving, and each one failed to start recently, can't be reached or is in maintenance" },
    { 53, FENCEABLE | ASK,              ALONE | RUNS,                                                   DECISION_NOTIFY,  DECISION_NEXT,         "a fence and a failover are due, and need your approval" },
    { 54, READY | HIDDEN,               ALONE | RUNS | FENCEABLE,                                       DECISION_NOTIFY,  DECISION_HIDDEN_ONE,   "an unreachable server might run the service; it must answer again, or you confirm it stopped" },
    { 62, UNSEEN | READY,               ALONE | HIDDEN | FENCEABLE,                                     DECISION_NOTIFY,  DECISION_OWNER,        "the active node might still serve; it must answer again, or you confirm it stopped" },
    { 74, ASK,                          ALONE | RUNS | UNSEEN | HIDDEN | FENCEABLE | REPAIRABLE,        DECISION_NOTIFY,  DECISION_NEXT,         "the service is down, and a failover needs your approval" },
    { 16, FAILED_STOP,                  KNOWN,                                                          DECISION_NOTIFY,  DECISION_TO_STOP,      "a stop has failed; Baton tries it again every 30 s" },
    /* clang-format on */
};

#define N_ROWS (sizeof rows / sizeof rows[0])

static const struct {
    const char *name, *meaning;
} facts[DECISION_FACTS] = {
    {"busy", "an operation is in progress: it has neither ended nor timed out"},
    {"unsure", "some server has neither answered nor timed out since start-up, a resume, a "
               "suspension of this machine, or a silence of all servers; or a second controller "
               "was detected"},
    {"held", "an operator has paused or stopped the group, or the journal can't be written"},
    {"runs",
     "all resources run on the active node, even if a probe fails; or Baton still presumes so"},
    {"partial", "the active node is reachable, lacks a resource, and is not confirmed stopped"},
    {"clear", "the active node is confirmed stopped, or there is none"},
    {"unseen", "the active node is unreachable, and is not confirmed stopped"},
    {"other", "a server other than the active node is reachable, and is not confirmed stopped"},
    {"others",
     "two or more servers other than the active node are reachable, and are not confirmed stopped"},
    {"hidden", "a server other than the active node is unreachable, and is not confirmed stopped"},
    {"ready", "some server can run the service now; the best such server is called \"next\""},
    {"away", "the best server for the service (\"next\") is not the active node"},
    {"repair", "the service is unhealthy or down on the active node, and the policy has a repair "
               "attempt left"},
    {"fence", "a server that is unreachable or can't be stopped may be fenced now, and another "
              "server could then take over"},
    {"ask", "the group has failover=\"ask\", the best server is not the one that served last, and "
            "no operator has approved the failover"},
    {"unproven",
     "a node that should not serve shows all resources as stopped, but is not confirmed stopped"},
    {"failed-stop", "the node that is to be stopped has recently failed to stop"},
    {"starting", "a resource of the active node is starting, and its timeout has not passed"},
    {"upkeep", "the policy proposes a remediation that may run on any node"},
    {"drill", "a fencing test (drill) is moving the service from the active node"},
    {"ordered", "an operator has ordered a stop or a restart, and a reachable server is not "
                "confirmed stopped"},
    {"optional", "the service works, and an optional resource is due for a start or a restart"},
};

static const char *const operation_names[DECISION_OPERATIONS] = {
    [DECISION_WAIT] = "wait",   [DECISION_NOTIFY] = "notify",
    [DECISION_ADOPT] = "adopt", [DECISION_STOP] = "stop",
    [DECISION_START] = "start", [DECISION_REPAIR] = "repair",
    [DECISION_FENCE] = "fence", [DECISION_START_OPTIONAL] = "optional",
};

static const char *const server_names[DECISION_SERVERS] = {
    [DECISION_NOBODY] = "",
    [DECISION_OWNER] = "owner",
    [DECISION_NEXT] = "next",
    [DECISION_OTHER_ONE] = "other",
    [DECISION_HIDDEN_ONE] = "hidden",
    [DECISION_IN_THE_WAY] = "in the way",
    [DECISION_TO_STOP] = "to stop",
    [DECISION_UNPROVEN_ONE] = "unproven",
    [DECISION_TO_REPAIR] = "to repair",
    [DECISION_ORDERED_ONE] = "ordered",
};

const struct decision_row *decision_rows(size_t *count)
{
    *count = N_ROWS;
    return rows;
}

static bool has_single_bit(unsigned set)
{
    return set != 0 && (set & (set - 1)) == 0;
}

/* Returns true unless `set` has a fact of `premise` and none of `consequence`. */
static bool implies(unsigned set, unsigned premise, unsigned consequence)
{
    return (set & premise) == 0 || (set & consequence) != 0;
}

bool decision_is_possible(unsigned set)
{
    bool are_all_clear = (set & CLEAR) != 0 && (set & (OTHER | HIDDEN)) == 0;
    bool forbids_fence = (set & HELD) != 0 || are_all_clear;

    if ((set & FENCEABLE) != 0 && forbids_fence) {
        return false;
    }
    return has_single_bit(set & (RUNS | PARTIAL | CLEAR | UNSEEN)) && implies(set, OTHERS, OTHER) &&
           implies(set, AWAY, READY) && implies(set, ASK, AWAY) &&
           implies(set, REPAIRABLE, RUNS | PARTIAL);
}

const struct decision_row *decision_find_row(unsigned set)
{
    size_t i = 0;

    assert(decision_is_possible(set));
    while ((set & rows[i].needs) != rows[i].needs || (set & rows[i].excludes) != 0) {
        i++;
        assert(i < N_ROWS);
    }
    return &rows[i];
}

static unsigned fact_index(enum decision_fact fact)
{
    assert(has_single_bit((unsigned)fact) && fact < 1 << DECISION_FACTS);
    return (unsigned)__builtin_ctz(fact);
}

const char *decision_fact_name(enum decision_fact fact)
{
    return facts[fact_index(fact)].name;
}

const char *decision_fact_meaning(enum decision_fact fact)
{
    return facts[fact_index(fact)].meaning;
}

const char *decision_operation_name(enum decision_operation operation)
{
    return operation_names[operation];
}

const char *decision_server_name(enum decision_server server)
{
    return server_names[server];
}
