/* The holds: every reason why Baton does not begin a move or a repair that somebody wants.
 * decision/holds.c has their table. */
#pragma once

#include "engine/group/rules.h"

/* In the order in which the engine tests them. */
enum hold_name : uint8_t {
    HOLD_NONE = 0,
    HOLD_SHADOW,
    HOLD_STOPPED,
    HOLD_PAUSED,
    HOLD_BLOCKED,
    HOLD_APPROVAL,
    HOLD_SETTLING,
    HOLD_BUSY,
    HOLD_GUARD,
    HOLD_MAINTENANCE,
    HOLD_OTHER_MACHINE,
    HOLD_DATA,
    HOLD_UNHEALTHY,
    HOLD_COMMON_FAULT,
    HOLD_ACTIVE_HEALTH,
    HOLD_FORCED,
    HOLD_UNREPAIRED,
    HOLD_PLANNED_PAUSE,
    HOLD_ALARM,
    HOLD_ATTEMPTS,
    HOLD_SAME_FAULT,
    HOLD_FREQUENT_MOVES,
    HOLD_FAILED_STARTS,
    HOLD_NO_TOKEN,
    HOLD_UNSEEN_STOP,
    HOLD_PAUSED_NEIGHBOUR,
    HOLD_UNCONFIRMED,
    HOLD_UNREACHABLE,
    HOLD_SHARED_OUTAGE,
    HOLD_REQUIREMENT,
    HOLD_WAY_BACK,
    HOLD_NO_PLAN,
    HOLD_STILL_ANSWERS,
    HOLD_NOT_STANDBY,
    HOLD_REASON_TO_LEAVE,
    HOLD_NOT_READY,
    HOLD_UNCHECKED,
    HOLD_ETCD_FULL,
    HOLD_SLOW_STORAGE,
    HOLD_NO_LINK,
    HOLD_FRESH_PROBE,
    HOLD_OUTSIDE_CAUSE,
    HOLD_CLIENT_PATH,
    HOLD_CUT_OFF,
    HOLD_UNAVAILABLE,
    HOLD_OPEN_SESSIONS,
    HOLD_FEW_SESSIONS,
    HOLDS
};
static_assert(HOLDS <= 64, "a set of holds is a uint64_t");

/* What somebody wants to begin. The values are bits. */
enum hold_kind : uint8_t {
    HOLD_FAILOVER = 1 << 0,
    HOLD_LAST_RESORT = 1 << 1,
    HOLD_FAILBACK = 1 << 2,
    HOLD_PLANNED = 1 << 3,
    HOLD_DRILL = 1 << 4,
    HOLD_OPERATOR = 1 << 5,
    HOLD_REPAIR = 1 << 6,
};
constexpr int HOLD_KINDS = 7;

enum hold_class : uint8_t {
    HOLD_SAFETY,    /* protects "never two" or the data */
    HOLD_RULE,      /* follows an operator, the configuration, or the policy's own conditions */
    HOLD_JUDGEMENT, /* a guess that the action would not help; only these can be lifted */
};

struct hold_query;
typedef bool hold_test_fn(struct hold_query *query);

struct hold_row {
    const char *name;
    enum hold_class class;
    uint8_t applies_to; /* a set of enum hold_kind */
    /* nullptr: the engine has no test. lua/runtime/holds.lua has further tests, and the controller
     * those of HOLD_GUARD and HOLD_OPEN_SESSIONS. */
    hold_test_fn *move, *repair;
    const char *meaning;
    const char *advice; /* GROUP and NODE stand for the names */
    bool needs_service; /* it stands only while clients are served, and so has no time */
    bool vetoes;        /* the policy's guard then counts as false */
};

struct hold_request {
    enum hold_kind kind;
    int node; /* the target of a move, or the node to repair. GROUP_NOBODY tests only the group */
    int transition, remediation; /* of an automatic move; of a repair */
    bool only_vetoes;
    bool is_queued;      /* the repair is in the group's `repair` */
    bool lacks_target;   /* no node is fit for an operator's move */
    bool forced, fences; /* as in struct group_intent */
    bool interrupts;     /* an operator's move may end the running operation */
    bool is_scheduled;   /* nobody watches the drill */
    /* What only the controller can find out: */
    const char *reason_to_leave; /* the policy has or may have one for the target; or nullptr */
    const char *failed_check;    /* a readiness check stands against the target; or nullptr */
    bool is_unchecked;           /* the readiness checks have not run yet */
    bool is_etcd_full;
};

struct hold {
    enum hold_name name; /* HOLD_NONE: nothing holds, and the other members are not set */
    enum hold_kind kind;
    int node;
    int64_t until_ms; /* when it ends by itself; GROUP_NEVER_MS: only when its cause does */
    char why[2 * GROUP_TEXT_MAX];
};

struct group;

const struct hold_row *holds_get_row(enum hold_name name);
/* Returns HOLD_NONE for an unknown name. */
enum hold_name holds_parse_name(const char *name);
const char *holds_class_name(enum hold_class class);
/* Returns "failover", "last_resort" and so on, or the same for people: "a failover". */
const char *holds_kind_name(enum hold_kind kind);
const char *holds_kind_text(enum hold_kind kind);
enum hold_kind holds_transition_kind(const struct group_transition *transition);

/* Returns the first hold that stands against the request, and describes it in `hold`, which may be
 * nullptr. Changes nothing. */
enum hold_name holds_find(
    const struct group *group, const struct hold_request *request, struct hold *hold);
/* Like holds_find, but returns BATON_REFUSED with the hold's name and reason. */
enum baton_err holds_check(
    const struct group *group, const struct hold_request *request, struct baton_error *error);
enum baton_err holds_refuse(const struct hold *hold, struct baton_error *error);
/* Returns the bit set of all holds that stand, and in `end_ms` when the last one ends, or 0. */
uint64_t holds_list(const struct group *group, const struct hold_request *request, int64_t *end_ms);

void holds_format_advice(
    const struct group *group, const struct hold *hold, char *text, size_t size);
/* Formats the table. Returns the length of the whole text, as snprintf does. */
size_t holds_print_text(char *buffer, size_t size);
