/* The table of holds. The first row that applies to a request, and whose test is true, refuses it.
 */
#include "hold_tests.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

static constexpr uint8_t FAILOVERS = HOLD_FAILOVER | HOLD_LAST_RESORT;
static constexpr uint8_t PLANNED = HOLD_FAILBACK | HOLD_PLANNED;
static constexpr uint8_t AUTOMATIC = FAILOVERS | PLANNED;
static constexpr uint8_t MOVES = AUTOMATIC | HOLD_DRILL | HOLD_OPERATOR;
static constexpr uint8_t ALL = MOVES | HOLD_REPAIR;

static const char MOVE_NOW[] = "To move now: baton failover GROUP --to NODE";
static const char ACT_NOW[] = "To act now: baton restart GROUP, or baton failover GROUP";
static const char SEE_NODES[] = "To see the cause: baton status GROUP --details";

/* clang-format off */
static const struct hold_row rows[] = {
    [HOLD_NONE] = {""},
    [HOLD_SHADOW] = {"shadow", HOLD_RULE, ALL & ~HOLD_DRILL, hold_shadow, hold_repair_shadow,
        "batond runs in shadow mode", "Use your current failover tool"},
    [HOLD_STOPPED] = {"stopped", HOLD_RULE, ALL, hold_stopped, hold_stopped,
        "you have stopped the group", "To start it: baton start GROUP"},
    [HOLD_PAUSED] = {"paused", HOLD_RULE, ALL, hold_paused, hold_paused,
        "you have paused the group", "To go on: baton resume GROUP"},
    [HOLD_BLOCKED] = {"blocked", HOLD_SAFETY, ALL, hold_blocked, hold_blocked,
        "Baton has found two instances, a second controller, or a fault of its own",
        "To see what to do: baton status GROUP"},
    [HOLD_APPROVAL] = {"approval", HOLD_RULE, AUTOMATIC | HOLD_DRILL, hold_approval, nullptr,
        "a failover waits for your approval", "To approve it: baton failover GROUP"},
    [HOLD_SETTLING] = {"settling", HOLD_SAFETY, ALL, hold_settling, hold_settling,
        "batond does not know yet which server serves", "Wait a few seconds"},
    [HOLD_BUSY] = {"busy", HOLD_SAFETY, ALL, hold_busy, hold_repair_busy,
        "another operation is under way", "To follow it: baton status GROUP --watch"},
    [HOLD_GUARD] = {"guard", HOLD_RULE, FAILOVERS, nullptr, nullptr,
        "the policy allows no failover", MOVE_NOW},
    [HOLD_MAINTENANCE] = {"maintenance", HOLD_RULE, ALL, hold_maintenance, hold_maintenance,
        "the node is in maintenance", "To end it: baton maintenance GROUP NODE --end"},
    [HOLD_OTHER_MACHINE] = {"other_machine", HOLD_SAFETY, HOLD_REPAIR,
        nullptr, hold_repair_other_machine,
        "another machine may have the node's address", "To see what to do: baton status GROUP"},
    [HOLD_DATA] = {"data", HOLD_SAFETY, AUTOMATIC | HOLD_OPERATOR, hold_data, nullptr,
        "the target would lack the service's data",
        "To move without it: baton failover GROUP --to NODE --force --reason TEXT"},
    [HOLD_UNHEALTHY] = {"unhealthy", HOLD_RULE, MOVES, hold_unhealthy, nullptr,
        "the target is not healthy", SEE_NODES},
    [HOLD_COMMON_FAULT] = {"common_fault", HOLD_JUDGEMENT, AUTOMATIC | HOLD_REPAIR,
        hold_common_fault, hold_repair_common_fault,
        "the same check has failed on the other node", MOVE_NOW},
    [HOLD_ACTIVE_HEALTH] = {"active_health", HOLD_RULE, AUTOMATIC | HOLD_DRILL,
        hold_active_health, nullptr,
        "the active node is healthy in a failover, or unhealthy in planned work", MOVE_NOW},
    [HOLD_FORCED] = {"forced", HOLD_RULE, FAILOVERS, hold_forced, nullptr,
        "you have forced the service onto the unhealthy node", MOVE_NOW},
    [HOLD_UNREPAIRED] = {"unrepaired", HOLD_JUDGEMENT, AUTOMATIC | HOLD_DRILL,
        hold_unrepaired, nullptr,
        "the service works, and has failed on the target",
        "Repair NODE, and then run: baton failover GROUP --to NODE", .needs_service = true},
    [HOLD_PLANNED_PAUSE] = {"planned_pause", HOLD_JUDGEMENT, PLANNED, hold_planned_pause, nullptr,
        "the last planned move was not long ago, or has failed", MOVE_NOW, .needs_service = true},
    [HOLD_ALARM] = {"alarm", HOLD_RULE, PLANNED, hold_alarm, nullptr,
        "your monitoring reports the target as down", MOVE_NOW},
    [HOLD_ATTEMPTS] = {"attempts", HOLD_RULE, HOLD_REPAIR, nullptr, hold_repair_attempts,
        "the repair has had its attempts, or gets time to take effect", ACT_NOW},
    [HOLD_SAME_FAULT] = {"same_fault", HOLD_JUDGEMENT, AUTOMATIC | HOLD_REPAIR,
        hold_same_fault, hold_same_fault,
        "a service that listens has had its restart and its moves; the pause doubles from 90 seconds "
        "up to restarts_within", ACT_NOW},
    [HOLD_FREQUENT_MOVES] = {"frequent_moves", HOLD_JUDGEMENT, AUTOMATIC,
        hold_frequent_moves, nullptr,
        "the service works, and has failed over three times within a day", MOVE_NOW,
        .needs_service = true},
    [HOLD_FAILED_STARTS] = {"failed_starts", HOLD_JUDGEMENT, AUTOMATIC, hold_failed_starts, nullptr,
        "a start on the target has just failed; the pause doubles from 5 seconds up to two minutes",
        MOVE_NOW},
    [HOLD_NO_TOKEN] = {"no_token", HOLD_SAFETY, AUTOMATIC, hold_no_token, nullptr,
        "the target can't store its fencing token, and another standby can",
        "To see the cause: baton preflight GROUP"},
    [HOLD_UNSEEN_STOP] = {"unseen_stop", HOLD_SAFETY, MOVES, hold_unseen_stop, nullptr,
        "a status check has never seen its resource run",
        "Correct the resource's status command, and run: baton reload"},
    [HOLD_PAUSED_NEIGHBOUR] = {"paused_neighbour", HOLD_RULE, MOVES, hold_paused_neighbour, nullptr,
        "a fence would hit a paused group",
        "To fence anyway: baton failover GROUP --force --reason TEXT"},
    [HOLD_UNCONFIRMED] = {"unconfirmed", HOLD_SAFETY, ALL,
        hold_unconfirmed, hold_repair_unconfirmed,
        "another node is not confirmed stopped", "To see what to do: baton status GROUP"},
    [HOLD_UNREACHABLE] = {"unreachable", HOLD_SAFETY, ALL, hold_unreachable, nullptr,
        "Baton can't reach the node", SEE_NODES},
    [HOLD_SHARED_OUTAGE] = {"shared_outage", HOLD_JUDGEMENT, AUTOMATIC | HOLD_REPAIR,
        hold_recovery, nullptr,
        "the share is full, or a requirement fails on all nodes or did so within two minutes",
        "Repair what the nodes share"},
    [HOLD_REQUIREMENT] = {"requirement", HOLD_SAFETY, HOLD_REPAIR, nullptr, hold_repair_requirement,
        "a requirement fails on the node, or a resource is still starting", SEE_NODES},
    [HOLD_WAY_BACK] = {"way_back", HOLD_JUDGEMENT, HOLD_REPAIR, nullptr, hold_repair_way_back,
        "a move has just failed, and the service has worked on the old node", ACT_NOW},
    [HOLD_NO_PLAN] = {"no_plan", HOLD_SAFETY, ALL, hold_no_plan, hold_repair_no_plan,
        "the decision table has other work first",
        "To see that row: baton status GROUP --why"},
    [HOLD_STILL_ANSWERS] = {"still_answers", HOLD_RULE, HOLD_OPERATOR, hold_still_answers, nullptr,
        "the move would fence a server whose service answers another node",
        "To fence anyway: baton failover GROUP --to NODE --force --reason TEXT"},
    [HOLD_NOT_STANDBY] = {"not_standby", HOLD_RULE, AUTOMATIC | HOLD_OPERATOR,
        hold_not_standby, nullptr,
        "the target is not in the state Standby", SEE_NODES},
    [HOLD_REASON_TO_LEAVE] = {"reason_to_leave", HOLD_RULE, PLANNED, hold_reason_to_leave, nullptr,
        "the policy would move the service off the target again", MOVE_NOW, .vetoes = true},
    [HOLD_NOT_READY] = {"not_ready", HOLD_SAFETY, PLANNED | HOLD_DRILL | HOLD_OPERATOR,
        hold_not_ready, nullptr,
        "the service works, and only the target fails a readiness check",
        "To check again: baton preflight GROUP", .vetoes = true},
    [HOLD_UNCHECKED] = {"unchecked", HOLD_SAFETY, PLANNED, hold_unchecked, nullptr,
        "the readiness checks have not run yet", "Wait a few seconds", .vetoes = true},
    [HOLD_ETCD_FULL] = {"etcd_full", HOLD_SAFETY, AUTOMATIC, hold_etcd_full, nullptr,
        "the service works, and etcd could not record its move", "Compact etcd, and clear its alarm",
        .vetoes = true},
    [HOLD_SLOW_STORAGE] = {"slow_storage", HOLD_JUDGEMENT, PLANNED | HOLD_DRILL,
        hold_slow_storage, nullptr,
        "the target's disk or share is slow, and the active node's is not", MOVE_NOW,
        .needs_service = true},
    [HOLD_NO_LINK] = {"no_link", HOLD_JUDGEMENT, FAILOVERS | HOLD_REPAIR, nullptr, nullptr,
        "the node's link to the clients is down, or has only just returned",
        "Check the cable and the switch port of NODE"},
    [HOLD_FRESH_PROBE] = {"fresh_probe", HOLD_JUDGEMENT, FAILOVERS | HOLD_REPAIR, nullptr, nullptr,
        "the active node may have recovered", ACT_NOW},
    [HOLD_OUTSIDE_CAUSE] = {"outside_cause", HOLD_JUDGEMENT, AUTOMATIC | HOLD_REPAIR,
        nullptr, nullptr,
        "DNS, a lookup table, a milter, a firewall or a full disk explains the failure",
        "Remove that cause"},
    [HOLD_CLIENT_PATH] = {"client_path", HOLD_JUDGEMENT, FAILOVERS | HOLD_REPAIR, nullptr, nullptr,
        "only the floating address fails, or another machine has it", MOVE_NOW},
    [HOLD_CUT_OFF] = {"cut_off", HOLD_JUDGEMENT, AUTOMATIC, nullptr, nullptr,
        "the controller reaches neither the gateway nor a ping host", MOVE_NOW},
    [HOLD_UNAVAILABLE] = {"unavailable", HOLD_JUDGEMENT, HOLD_REPAIR, nullptr, nullptr,
        "the service says promptly that it is unavailable", ACT_NOW},
    [HOLD_OPEN_SESSIONS] = {"open_sessions", HOLD_JUDGEMENT, FAILOVERS | HOLD_REPAIR,
        nullptr, nullptr,
        "the service is full",
        "To end its sessions: baton restart GROUP", .needs_service = true},
    [HOLD_FEW_SESSIONS] = {"few_sessions", HOLD_JUDGEMENT, FAILOVERS | HOLD_REPAIR, nullptr, nullptr,
        "the service answers only its open sessions, which are too few to fill it", ACT_NOW},
};
/* clang-format on */
static_assert(countof(rows) == HOLDS);

static const struct {
    const char *name, *text;
} kinds[] = {
    {"failover", "a failover"},    {"last_resort", "a failover"}, {"failback", "a failback"},
    {"planned", "a planned move"}, {"drill", "a drill"},          {"operator", "your move"},
    {"repair", "a repair"},
};
static_assert(countof(kinds) == HOLD_KINDS);

const struct hold_row *holds_get_row(enum hold_name name)
{
    return &rows[name];
}

enum hold_name holds_parse_name(const char *name)
{
    int found = names_find(NAMES_OF(rows, HOLDS), name);

    return found < 0 ? HOLD_NONE : (enum hold_name)found;
}

const char *holds_class_name(enum hold_class class)
{
    static const char *const names[] = {
        [HOLD_SAFETY] = "safety", [HOLD_RULE] = "rule", [HOLD_JUDGEMENT] = "judgement"};

    return names[class];
}

const char *holds_kind_name(enum hold_kind kind)
{
    return kinds[__builtin_ctz(kind)].name;
}

const char *holds_kind_text(enum hold_kind kind)
{
    return kinds[__builtin_ctz(kind)].text;
}

enum hold_kind holds_transition_kind(const struct group_transition *transition)
{
    if (transition->on == FSM_PROMOTE) {
        return transition->from == FSM_DEGRADED ? HOLD_LAST_RESORT : HOLD_FAILOVER;
    }
    return transition->on == FSM_RECLAIM ? HOLD_FAILBACK : HOLD_PLANNED;
}

/* ---- Finding a hold ---- */

bool hold_because(struct hold_query *q, const char *format, ...)
{
    if (q->hold != nullptr) {
        TEXT_FORMAT_ARGUMENTS(q->hold->why, sizeof q->hold->why, format);
    }
    return true;
}

bool hold_until(struct hold_query *q, int64_t until_ms, const char *format, ...)
{
    if (q->g->now_ms >= until_ms) {
        return false;
    }
    q->until_ms = until_ms;
    if (q->hold != nullptr) {
        TEXT_FORMAT_ARGUMENTS(q->hold->why, sizeof q->hold->why, format);
    }
    return true;
}

static struct hold_query make_query(
    const struct group *g, const struct hold_request *request, struct hold *hold)
{
    return (struct hold_query){
        .g = g,
        .request = request,
        .node = request->node != GROUP_NOBODY ? &g->node[request->node] : nullptr,
        .hold = hold,
    };
}

static bool stands(struct hold_query *q, enum hold_name name)
{
    const struct hold_row *row = &rows[name];
    hold_test_fn *test = q->request->kind == HOLD_REPAIR ? row->repair : row->move;

    if (test == nullptr || (row->applies_to & q->request->kind) == 0 ||
        (q->request->only_vetoes && !row->vetoes) || group_is_hold_lifted(q->g, name)) {
        return false;
    }
    q->until_ms = GROUP_NEVER_MS;
    return test(q);
}

enum hold_name holds_find(
    const struct group *group, const struct hold_request *request, struct hold *hold)
{
    struct hold_query q = make_query(group, request, hold);
    enum hold_name name = HOLD_NONE + 1;

    while (name < HOLDS && !stands(&q, name)) {
        name++;
    }
    name = name < HOLDS ? name : HOLD_NONE;
    if (hold != nullptr) {
        hold->name = name;
    }
    if (hold != nullptr && name != HOLD_NONE) {
        hold->kind = request->kind;
        hold->node = request->node;
        hold->until_ms = q.until_ms;
        text_repair_utf8(hold->why);
    }
    return name;
}

uint64_t holds_list(const struct group *group, const struct hold_request *request, int64_t *end_ms)
{
    struct hold_query q = make_query(group, request, nullptr);
    uint64_t standing = 0;

    *end_ms = 0;
    for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
        if (stands(&q, name)) {
            standing |= UINT64_C(1) << name;
            *end_ms = q.until_ms > *end_ms ? q.until_ms : *end_ms;
        }
    }
    return standing;
}

enum baton_err holds_refuse(const struct hold *hold, struct baton_error *error)
{
    return baton_fail(error, BATON_REFUSED, "%s (hold %s)", hold->why, rows[hold->name].name);
}

enum baton_err holds_check(
    const struct group *group, const struct hold_request *request, struct baton_error *error)
{
    struct hold hold;

    return holds_find(group, request, &hold) == HOLD_NONE ? BATON_OK : holds_refuse(&hold, error);
}

void holds_format_advice(
    const struct group *group, const struct hold *hold, char *text, size_t size)
{
    struct text_buffer out = {text, size, 0};
    const char *advice = rows[hold->name].advice;

    if (advice == MOVE_NOW && hold->kind == HOLD_REPAIR) {
        advice = ACT_NOW;
    }
    while (*advice != '\0') {
        if (strncmp(advice, "GROUP", strlen("GROUP")) == 0) {
            text_append(&out, "%s", group->name);
            advice += strlen("GROUP");
        } else if (strncmp(advice, "NODE", strlen("NODE")) == 0 && hold->node != GROUP_NOBODY) {
            text_append(&out, "%s", group->node[hold->node].name);
            advice += strlen("NODE");
        } else {
            text_append(&out, "%c", *advice++);
        }
    }
}
