/* What a group does next: one table of data (decision.c).
 *
 * The machine (fsm.h) says what one server may do. This table says what the group does, and keeps
 * two promises:
 *
 *   never two    nothing is started while another server may still run the service
 *   never none   while nobody serves, nobody else can be serving and some server could serve,
 *                the group keeps trying; only leaving a server that serves is limited, and
 *                with failover="ask" a person decides whether another server is tried
 *
 * It holds no plan of many steps that could be left half done. One order is given, its end is
 * awaited, and the table is asked again with what is known then: a move is what comes of asking it
 * three times. The facts are as of this moment. Exactly one row matches each set of them.
 *
 * Pure: no I/O, no allocation, no clock, no state of its own.
 */
#ifndef BATON_ENGINE_GROUP_DECISION_H
#define BATON_ENGINE_GROUP_DECISION_H

#include <stdbool.h>
#include <stddef.h>

/* Each in one sentence: decision_fact_meaning. The owner is the server that was granted the baton
 * last. SERVES, PART, OUT and UNSEEN say how it is: exactly one of them is true. */
enum decision_fact {
    DECISION_BUSY = 1 << 0,
    DECISION_UNSURE = 1 << 1,
    DECISION_PAUSED = 1 << 2,
    DECISION_SERVES = 1 << 3,
    DECISION_PARTIAL = 1 << 4,
    DECISION_CLEAR = 1 << 5,
    DECISION_UNSEEN = 1 << 6,
    DECISION_OTHER = 1 << 7,
    DECISION_OTHERS = 1 << 8,
    DECISION_HIDDEN = 1 << 9,
    DECISION_READY = 1 << 10,
    DECISION_AWAY = 1 << 11,
    DECISION_REPAIRABLE = 1 << 12,
    DECISION_FENCEABLE = 1 << 13,
    DECISION_ASK = 1 << 14,
    /* At most one of these is true, and it has a row of its own. */
    DECISION_UNPROVEN = 1 << 15,
    DECISION_FAILED_STOP = 1 << 16,
    DECISION_STARTING = 1 << 17,
    DECISION_UPKEEP = 1 << 18,
    DECISION_LEASE_FREE = 1 << 19,
    DECISION_LEASE_UNUSED = 1 << 20,
    DECISION_DRILL = 1 << 21,
};
#define DECISION_FACTS 22

enum decision_operation {
    DECISION_WAIT = 0,
    DECISION_NOTIFY, /* wait, and tell a person what is needed */
    DECISION_ADOPT,  /* it is the owner from now on; nothing is touched */
    DECISION_STOP,
    DECISION_START, /* on another server than the owner: the grant comes first */
    DECISION_REPAIR,
    DECISION_FENCE,
    DECISION_RELEASE, /* give the lease back */
};
#define DECISION_OPERATIONS 8

enum decision_server {
    DECISION_NOBODY = 0,
    DECISION_OWNER,
    DECISION_NEXT,       /* the best place for the service now */
    DECISION_OTHER_ONE,  /* of DECISION_OTHER, the first */
    DECISION_HIDDEN_ONE, /* of DECISION_HIDDEN, the first */
    DECISION_IN_THE_WAY, /* of DECISION_FENCEABLE */
    DECISION_THAT_ONE,   /* of a fact that has a row of its own */
};
#define DECISION_SERVERS 7

struct decision_row {
    int id;               /* stable: history, tests and manual name rows by it */
    unsigned needs, bars; /* facts that must be true, and false */
    enum decision_operation order;
    enum decision_server server;
    const char *why; /* one sentence, for people */
};

/* Does the row begin an operation? */
static inline bool decision_acts(const struct decision_row *row)
{
    return row->order != DECISION_WAIT && row->order != DECISION_NOTIFY;
}

/* The table itself, in the order of the numbers. */
const struct decision_row *decision_rows(size_t *count);

/* Can these facts be true together? */
bool decision_possible(unsigned facts);

/* The one row that matches. The facts are possible ones. */
const struct decision_row *decision_take(unsigned facts);

/* "busy", "start", "the owner". Never NULL. */
const char *decision_fact_name(enum decision_fact fact);
const char *decision_fact_meaning(enum decision_fact fact);
const char *decision_operation_name(enum decision_operation order);
const char *decision_server_name(enum decision_server server); /* "": nobody */

/* The table for people, in lines of 80 columns at most. As snprintf: returns the length needed,
 * writes at most `size`. */
size_t decision_print_text(char *buffer, size_t size);

#endif
