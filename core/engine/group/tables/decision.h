/* The decision table, which selects the next operation of a group (decision.c).
 *
 * The state machine (fsm.h) restricts one server. This table controls the group, and gives two
 * guarantees:
 *
 *   never two    Nothing is started while another server may still run the service.
 *   never none   While no server is or may be serving, and some server could serve, the group
 *                keeps trying. Only moves away from a serving server are rate-limited. With
 *                failover="ask" an operator decides whether another server is tried.
 *
 * There is no multi-step plan that could be left half done. One operation runs to its end, and then
 * the table is consulted again with the current facts; a move takes several lookups. The first
 * row that matches decides.
 *
 * The functions are pure: no I/O, no allocation, no clock and no internal state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* The inputs of the decision table; decision_fact_meaning describes each. The owner is the server
 * last made active. Exactly one of RUNS, PARTIAL, CLEAR and UNSEEN describes the owner. */
enum decision_fact {
    DECISION_BUSY = 1 << 0,
    DECISION_UNSURE = 1 << 1,
    DECISION_HELD = 1 << 2,
    DECISION_RUNS = 1 << 3,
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
    DECISION_UNPROVEN = 1 << 15,
    DECISION_FAILED_STOP = 1 << 16,
    DECISION_STARTING = 1 << 17,
    DECISION_UPKEEP = 1 << 18,
    DECISION_DRILL = 1 << 19,
    DECISION_ORDERED = 1 << 20,
    DECISION_OPTIONAL = 1 << 21,
};
#define DECISION_FACTS 22

enum decision_operation {
    DECISION_WAIT = 0,
    DECISION_NOTIFY, /* wait, and notify an operator of what is needed */
    DECISION_ADOPT,  /* make the server the owner, without starting or stopping anything */
    DECISION_STOP,
    DECISION_START, /* start the resources, first making the server the owner if needed */
    DECISION_REPAIR,
    DECISION_FENCE,
    DECISION_START_OPTIONAL, /* start or restart one optional resource, beside a working service */
};
#define DECISION_OPERATIONS 8

enum decision_server {
    DECISION_NOBODY = 0,
    DECISION_OWNER,
    DECISION_NEXT,         /* the best server for the service now */
    DECISION_OTHER_ONE,    /* the first other server that is reachable and may run the service */
    DECISION_HIDDEN_ONE,   /* the first other server that is unreachable and may run it */
    DECISION_IN_THE_WAY,   /* the server to fence if DECISION_FENCEABLE is true */
    DECISION_TO_STOP,      /* the server that has to stop next, if any has to */
    DECISION_UNPROVEN_ONE, /* the first server for which DECISION_UNPROVEN is true */
    DECISION_TO_REPAIR,    /* the server of DECISION_UPKEEP */
    DECISION_ORDERED_ONE,  /* the first server for which DECISION_ORDERED is true */
};
#define DECISION_SERVERS 10

struct decision_row {
    int id;                   /* stable row number, used by the history, tests and manual */
    unsigned needs, excludes; /* inputs that must be true, and false, for this decision */
    enum decision_operation operation;
    enum decision_server server;
    const char *why; /* one-sentence reason that is shown to users */
};

static inline bool decision_begins_operation(const struct decision_row *row)
{
    return row->operation != DECISION_WAIT && row->operation != DECISION_NOTIFY;
}

const struct decision_row *decision_rows(size_t *count);

bool decision_is_possible(unsigned facts);

/* Returns the first row that matches `facts` (see decision_is_possible). */
const struct decision_row *decision_find_row(unsigned facts);

/* Return the display texts of facts, operations and servers, such as "busy". Never NULL. */
const char *decision_fact_name(enum decision_fact fact);
const char *decision_fact_meaning(enum decision_fact fact);
const char *decision_operation_name(enum decision_operation operation);
const char *decision_server_name(enum decision_server server); /* "" for DECISION_NOBODY */

/* Formats the decision table as text of at most 80 columns. Like snprintf, writes at most `size`
 * bytes and returns the length needed. */
size_t decision_print_text(char *buffer, size_t size);

struct text_buffer;
/* Appends `text` word-wrapped, with all lines beginning at column `indent`. */
void decision_append_wrapped(struct text_buffer *out, int indent, const char *text);
