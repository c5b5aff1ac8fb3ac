/* Crosses every hold that the engine tests with every kind of action. The holds that only Lua tests
 * are in tests/policy/holds.lua. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdcountof.h>
#include <string.h>

static constexpr int PLANNED_TRANSITION = 3;
static constexpr int64_t LATER_MS = 60000;

static struct group_fixture s;
static struct hold_request request;
static struct group *g;

static void set_unhealthy(int node)
{
    g->node[node].health.ok = GROUP_NO;
    g->node[node].fsm.state = FSM_DEGRADED;
}

static void report_shadow_moves()
{
    g->shadow = true;
    g->node[1].would.moves = g->node[0].would.remediations = ~0u;
}

static void stop()
{
    g->wanted = GROUP_WANT_STOPPED;
}

static void pause_group()
{
    g->wanted = GROUP_WANT_PAUSED;
}

static void block()
{
    g->blocked = GROUP_BLOCKED_SPLIT_BRAIN;
}

static void await_approval()
{
    g->blocked = GROUP_BLOCKED_ASK;
}

static void settle()
{
    g->phase = GROUP_SETTLING;
}

static void begin_move()
{
    g->intent = (struct group_intent){.kind = GROUP_MOVE_MANUAL, .target = 2};
}

static void begin_maintenance()
{
    strcpy(g->node[request.node].maintenance.why, "new disks");
}

static void replace_machine()
{
    g->node[request.node].identity.stranger = true;
}

static void find_local_data()
{
    g->local_data = 1;
    set_unhealthy(1);
}

static void fail_target()
{
    set_unhealthy(1);
}

static void fail_everywhere()
{
    strcpy(g->node[1].standing.kept.why, "the page fails");
    g->moved_ms = g->now_ms;
    set_unhealthy(0);
}

static void invert_owner_health()
{
    if (request.kind == HOLD_FAILBACK) {
        g->owner = GROUP_NOBODY;
    } else if (request.kind != HOLD_FAILOVER && request.kind != HOLD_LAST_RESORT) {
        set_unhealthy(0);
    }
}

static void force_owner()
{
    g->forced = 0;
}

static void leave_unrepaired()
{
    g->node[1].standing.kept.unrepaired = request.is_scheduled = true;
    g->node[0].failures.left_for = 1u << 1;
}

static void fail_planned_move()
{
    g->failback_after_ms = g->planned.after_ms = g->now_ms + LATER_MS;
}

static void raise_alarm()
{
    struct group_alert_answer answer;
    struct group_event event = {
        .kind = GROUP_EV_ALERT,
        .u.alert = {.down = true, .node = 1, .name = "", .by = "a", .text = "", .answer = &answer}};

    event.u.alert.since_ms = INT64_MIN;
    g->rules.alert_failover = true;
    fixture_send_event(&s, &event, nullptr);
}

static void use_attempts()
{
    g->node[0].failures.next_repair_ms[FIXTURE_RESTART] = g->now_ms + LATER_MS;
}

static void use_tries()
{
    g->brake = (struct group_brake){.tried = 3, .restarts = 9, .next_ms = g->now_ms + LATER_MS};
    set_unhealthy(0);
}

static void fail_over_often()
{
    for (g->n_moves = 0; g->n_moves < 3; g->n_moves++) {
        g->move_ms[g->n_moves] = g->moved_ms = g->now_ms;
    }
}

static void fail_start()
{
    g->node[1].failures.starts = 1;
    g->node[1].failures.start_backoff_ms = g->now_ms + LATER_MS;
}

static void lose_token()
{
    g->node[1].identity.forgetful = true;
}

static void blind_status()
{
    strcpy(g->node[0].status.unseen_resource, "mail");
}

static void lose(int node)
{
    g->rules.n_fences = 0;
    s.node[node].up = false;
    fixture_advance(&s, LATER_MS);
}

static void lose_owner()
{
    lose(0);
}

static void lose_target()
{
    lose(1);
}

static void lose_owner_beside_paused_group()
{
    lose(0);
    g->rules.n_fences = 1;
    g->node[0].contact.server.witnessed_ms = g->now_ms;
    strcpy(g->node[0].contact.server.paused, "web");
}

static void lose_witnessed_owner()
{
    lose(0);
    g->rules.n_fences = 1;
    g->node[0].contact.server.witnessed_ms = g->now_ms;
}

static void recover_from_outage()
{
    g->recovery_ms = g->now_ms + LATER_MS;
}

static void shut_down()
{
    g->node[request.node].status.shutting_down = true;
}

static void fail_move()
{
    g->home = 1;
    g->node[0].standing.suspected = true;
    g->node[0].standing.failed_ms = g->now_ms;
}

static void block_decisions()
{
    g->blocked = GROUP_BLOCKED_FROZEN;
}

static void leave_standby()
{
    g->node[1].fsm.state = FSM_FAILING_BACK;
}

static void find_obstacles()
{
    request.reason_to_leave = request.failed_check = "a reason";
    request.is_unchecked = request.is_etcd_full = true;
}

static void slow_target()
{
    g->rules.n_probes = 1;
    g->node[1].health.probe[0].reply = GROUP_REPLY_SLOW;
}

/* The kinds that each hold refuses: Failover, Last resort, failBack, Planned, Drill, Operator,
 * Repair. A small letter stands for a kind that a test in Lua covers. */
static const struct {
    const char *kinds;
    void (*cause)();
} expected[] = {
    [HOLD_NONE] = {".......", nullptr},
    [HOLD_SHADOW] = {"FLBP.OR", report_shadow_moves},
    [HOLD_STOPPED] = {"FLBPDOR", stop},
    [HOLD_PAUSED] = {"FLBPDOR", pause_group},
    [HOLD_BLOCKED] = {"FLBPDOR", block},
    [HOLD_APPROVAL] = {"FLBPD..", await_approval},
    [HOLD_SETTLING] = {"FLBPDOR", settle},
    [HOLD_BUSY] = {"FLBPDOR", begin_move},
    [HOLD_GUARD] = {"fl.....", nullptr},
    [HOLD_MAINTENANCE] = {"FLBPDOR", begin_maintenance},
    [HOLD_OTHER_MACHINE] = {"......R", replace_machine},
    [HOLD_DATA] = {"FLBP.O.", find_local_data},
    [HOLD_UNHEALTHY] = {"FLBPDO.", fail_target},
    [HOLD_COMMON_FAULT] = {"FLBP..R", fail_everywhere},
    [HOLD_ACTIVE_HEALTH] = {"FLBPD..", invert_owner_health},
    [HOLD_FORCED] = {"FL.....", force_owner},
    [HOLD_UNREPAIRED] = {"FLBPD..", leave_unrepaired},
    [HOLD_PLANNED_PAUSE] = {"..BP...", fail_planned_move},
    [HOLD_ALARM] = {"..BP...", raise_alarm},
    [HOLD_ATTEMPTS] = {"......R", use_attempts},
    [HOLD_SAME_FAULT] = {"FLBP..R", use_tries},
    [HOLD_FREQUENT_MOVES] = {"FLBP...", fail_over_often},
    [HOLD_FAILED_STARTS] = {"FLBP...", fail_start},
    [HOLD_NO_TOKEN] = {"FLBP...", lose_token},
    [HOLD_UNSEEN_STOP] = {"FLBPDO.", blind_status},
    [HOLD_PAUSED_NEIGHBOUR] = {"FLBPDO.", lose_owner_beside_paused_group},
    [HOLD_UNCONFIRMED] = {"FLBPDOr", lose_owner},
    [HOLD_UNREACHABLE] = {"FLBPDOr", lose_target},
    [HOLD_SHARED_OUTAGE] = {"FLBP..r", recover_from_outage},
    [HOLD_REQUIREMENT] = {"......R", shut_down},
    [HOLD_WAY_BACK] = {"......R", fail_move},
    [HOLD_NO_PLAN] = {"FLBPDOR", block_decisions},
    [HOLD_STILL_ANSWERS] = {".....O.", lose_witnessed_owner},
    [HOLD_NOT_STANDBY] = {"FLBP.O.", leave_standby},
    [HOLD_REASON_TO_LEAVE] = {"..BP...", find_obstacles},
    [HOLD_NOT_READY] = {"..BPDO.", find_obstacles},
    [HOLD_UNCHECKED] = {"..BP...", find_obstacles},
    [HOLD_ETCD_FULL] = {"FLBP...", find_obstacles},
    [HOLD_SLOW_STORAGE] = {"..BPD..", slow_target},
    [HOLD_NO_LINK] = {"fl....r", nullptr},
    [HOLD_FRESH_PROBE] = {"fl....r", nullptr},
    [HOLD_OUTSIDE_CAUSE] = {"flbp..r", nullptr},
    [HOLD_CLIENT_PATH] = {"fl....r", nullptr},
    [HOLD_CUT_OFF] = {"flbp...", nullptr},
    [HOLD_UNAVAILABLE] = {"......r", nullptr},
    [HOLD_OPEN_SESSIONS] = {"fl....r", nullptr},
    [HOLD_FEW_SESSIONS] = {"fl....r", nullptr},
};
static_assert(countof(expected) == HOLDS);

/* server01 serves. A move goes to server02, and a repair restarts server01. */
static void set_up(int kind)
{
    static const int transitions[HOLD_KINDS] = {
        FIXTURE_FAILOVER, FIXTURE_LAST_RESORT, FIXTURE_FAILBACK, PLANNED_TRANSITION};

    fixture_set_up_active(&s, 3);
    g = s.group;
    g->rules.transition[PLANNED_TRANSITION] =
        (struct group_transition){.from = FSM_ACTIVE, .to = FSM_STANDBY, .on = FSM_RELEASED};
    request = (struct hold_request){
        .kind = (enum hold_kind)(1 << kind),
        .node = 1 << kind == HOLD_REPAIR ? 0 : 1,
        .transition = transitions[kind],
        .remediation = FIXTURE_RESTART,
        .is_queued = true,
    };
}

static bool stands(enum hold_name name)
{
    int64_t end_ms;

    if (request.kind == HOLD_REPAIR) {
        g->repair = (struct group_repair){"a fault", 0, FIXTURE_RESTART};
    }

    bool is_listed = (holds_list(g, &request, &end_ms) >> name & 1) != 0;

    g->repair.why = nullptr;
    return is_listed;
}

static void check_cell(enum hold_name name, int kind)
{
    const struct hold_row *row = holds_get_row(name);
    char letter = expected[name].kinds[kind];
    bool is_refused = letter >= 'A' && letter <= 'Z';
    const char *kind_name = holds_kind_name((enum hold_kind)(1 << kind));

    ck_assert_msg(
        (row->applies_to >> kind & 1) == (letter != '.'), "the row %s, %s", row->name, kind_name);
    if (expected[name].cause == nullptr || (letter != '.' && !is_refused)) {
        return;
    }
    set_up(kind);
    expected[name].cause();
    ck_assert_msg(stands(name) == is_refused, "%s against %s", row->name, kind_name);
    g->rules.dropped_holds = g->lifted_holds = UINT64_MAX;
    ck_assert_msg(
        stands(name) == (is_refused && row->class != HOLD_JUDGEMENT),
        "%s against %s, with all holds lifted", row->name, kind_name);
    fixture_end(&s);
}

TEST(each_hold_refuses_its_kinds_and_only_a_judgement_can_be_lifted)
{
    for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
        for (int kind = 0; kind < HOLD_KINDS; kind++) {
            check_cell(name, kind);
        }
    }
}

TEST(nothing_holds_a_healthy_group_but_the_health_of_its_active_node)
{
    for (int kind = 0; kind < HOLD_KINDS; kind++) {
        set_up(kind);
        for (enum hold_name name = HOLD_NONE + 1; name < HOLDS; name++) {
            bool needs_fault = request.kind == HOLD_FAILOVER || request.kind == HOLD_LAST_RESORT;
            bool is_preferred = request.kind != HOLD_FAILBACK; /* server02 is not */

            if (name != HOLD_NOT_STANDBY || is_preferred) {
                ck_assert_msg(
                    stands(name) == (needs_fault && name == HOLD_ACTIVE_HEALTH) ||
                        (needs_fault && name == HOLD_NOT_STANDBY),
                    "%s against %s", holds_get_row(name)->name, holds_kind_name(request.kind));
            }
        }
        fixture_end(&s);
    }
}

TEST(a_hold_says_why_and_until_when)
{
    struct baton_error error;
    struct hold hold;
    char advice[GROUP_TEXT_MAX];

    set_up(3);
    fail_planned_move();
    ck_assert_int_eq(holds_find(g, &request, &hold), HOLD_PLANNED_PAUSE);
    ck_assert_int_eq(hold.until_ms, g->now_ms + LATER_MS);
    holds_format_advice(g, &hold, advice, sizeof advice);
    ck_assert_str_eq(advice, "To move now: baton failover mail --to server02");
    ck_assert_int_eq(holds_check(g, &request, &error), BATON_REFUSED);
    ck_contains(error.text, "at the earliest (hold planned_pause)");
    fixture_end(&s);
}
