/* Runs a group through random scenarios in virtual time: faults, false stop results, manual
 * changes, kills of batond, an eager policy and operator commands. The safety checks must hold at
 * every instant, and soon after the last fault exactly one node must serve.
 *
 * Each scenario is derived from its seed, which a failure prints. BATON_SEED=n runs only that
 * scenario, and BATON_RANDOM_RUNS=n sets the number of scenarios. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCENARIOS   3000
#define ACTIONS_MAX 40
#define BOUND_MS    200000 /* limit for the recovery after the last fault */
#define STEADY_MS   10000  /* how long the recovered node must keep serving */

static struct group_fixture s;
static uint64_t seed, state;
static int64_t epoch_seen;

/* Returns the next pseudo-random number (splitmix64). */
static uint64_t next_random(void)
{
    uint64_t z = state += 0x9e3779b97f4a7c15u;

    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return z ^ (z >> 31);
}

static int random_below(int n)
{
    return (int)(next_random() % (uint64_t)n);
}

static bool random_chance(int percent)
{
    return random_below(100) < percent;
}

static void abort_with_trace(const char *what)
{
    const struct group *g = s.group;
    int i;

    fixture_trace(
        &s, "active node %s, blocked %s, paused %d, move %s, row %d\n",
        group_node_name(g, g->owner), group_blocked_name(g->blocked), (int)g->wanted,
        group_move_kind_name(g->move.kind), group_current_decision(g)->id);
    for (i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        fixture_trace(
            &s, "%s %s: serves %d, seen %s %d times, healthy %s, clear %d\n", n->name,
            fsm_state_name(n->fsm.state), fixture_is_running(&s, i),
            group_answer_name(n->status.running), n->status.run, group_answer_name(n->health.ok),
            group_node_is_clear(n));
    }
    puts(s.trace); /* the trace is too long for a Check message */
    fflush(stdout);
    ck_abort_msg(
        "%s\nrun it again with BATON_SEED=%llu test_group_random", what, (unsigned long long)seed);
}

static void check_safety(void)
{
    const struct group *g = s.group;
    int i, taking = 0;

    for (i = 0; i < g->n_nodes; i++) {
        taking +=
            g->node[i].fsm.state == FSM_FAILING_OVER || g->node[i].fsm.state == FSM_FAILING_BACK;
    }
    if (taking > 1) {
        abort_with_trace("two nodes take over at once");
    }
    if (g->blocked == GROUP_BLOCKED_FROZEN) {
        abort_with_trace(g->blocked_why);
    }
    if (s.spins) {
        abort_with_trace("steps are begun and cancelled without end");
    }
    if (s.unsafe_starts > 0) {
        abort_with_trace("a resource was started while another node could write");
    }
    if (s.memory.epoch < epoch_seen) {
        abort_with_trace("the epoch has decreased");
    }
    epoch_seen = s.memory.epoch;
}

static void advance_time(int64_t ms)
{
    int64_t until = s.now_ms + ms;

    while (s.now_ms < until && !s.dead) {
        fixture_advance(&s, 50);
        check_safety();
    }
}

static void restart_group(void)
{
    s.now_ms += 50 + 50 * random_below(200);
    fixture_trace(&s, "-- boots at %lld\n", (long long)s.now_ms);
    fixture_boot(&s);
    s.checked_ms = s.now_ms - s.status_every_ms;
    check_safety();
}

static void toggle_fault(int node)
{
    struct fixture_node *n = &s.node[node];
    const struct {
        bool *on;
        const char *name;
    } faults[] = {
        {&n->stop_fails, "stop fails"},        {&n->stop_lies, "stop lies"},
        {&n->stop_hangs, "stop hangs"},        {&n->start_fails, "start fails"},
        {&n->start_hangs, "start hangs"},      {&n->sync_fails, "sync fails"},
        {&n->answer_lost, "answers are lost"}, {&n->up, "answers"},
    };
    int i = random_below(COUNT(faults));

    *faults[i].on = !*faults[i].on;
    fixture_trace(&s, "-- server%02d: %s: %d\n", node + 1, faults[i].name, *faults[i].on);
}

static void inject_node_fault(int node)
{
    static const char *const names[] = {"is cut off",   "loses its power", "reboots",
                                        "shuts down",   "starts slowly",   "queues a start",
                                        "has restarts", "has a listener",  "has another fence"};
    struct fixture_node *n = &s.node[node];
    int fault = random_below(2 * COUNT(names));

    switch (fault) {
    case 0:
        n->up = false;
        break;
    case 1:
    case 2:
        fixture_power_off(&s, node);
        n->up = fault == 2;
        break;
    case 3:
        fixture_set_running(&s, node, false);
        n->dirty = false;
        n->stopped_at_shutdown = true;
        break;
    case 4:
        n->start_ms = 1000 * random_below(30);
        break;
    case 5:
        n->start_lost_ms = 1000 * random_below(60);
        break;
    case 6:
        n->resource[0].restarts += 1 + random_below(3);
        break;
    case 7:
        n->listener = "pid 7 listens on port 25";
        break;
    case 8:
        n->fence_outcome = (enum group_outcome)random_below(3);
        break;
    default:
        toggle_fault(node);
        return;
    }
    fixture_trace(&s, "-- server%02d %s\n", node + 1, names[fault]);
}

static void remove_node_faults(int node)
{
    struct fixture_node *n = &s.node[node];

    n->stop_fails = n->stop_lies = n->start_fails = n->start_hangs = false;
    n->answer_lost = n->stop_hangs = n->sync_fails = false;
    n->start_ms = n->start_lost_ms = 0;
    n->listener = NULL;
    if (n->stopped_at_shutdown) {
        fixture_power_off(&s, node);
    }
    n->up = true;
    fixture_trace(&s, "-- server%02d is well\n", node + 1);
}

/* Changes the state of the service, or of one resource, without Baton. */
static void change_service_manually(int node)
{
    int resource = random_below(s.rules.n_resources);
    enum group_resource_state to =
        (enum group_resource_state)(GROUP_RESOURCE_STOPPED + random_below(5));

    if (s.node[node].off || s.node[node].stopped_at_shutdown) {
        return;
    }
    if (random_chance(50)) {
        fixture_set_running(&s, node, fixture_is_stopped(&s, node));
        fixture_trace(&s, "-- server%02d serves: %d\n", node + 1, fixture_is_running(&s, node));
    } else {
        fixture_set_resource(&s, node, resource, to);
        fixture_trace(
            &s, "-- server%02d: %s is %s\n", node + 1, s.rules.resource[resource].name,
            group_resource_state_name(to));
    }
}

static void report_random_probe(int node)
{
    int probe = random_below(s.rules.n_probes);
    enum group_outcome outcome = (enum group_outcome)random_below(3);

    fixture_trace(
        &s, "-- server%02d: probe %d: %s\n", node + 1, probe, group_outcome_name(outcome));
    fixture_report_probe(&s, node, probe, outcome, 3);
}

static void pass_probes(void)
{
    for (int i = 0; i < s.n_nodes; i++) {
        fixture_report_probe(&s, i, 0, GROUP_OK, 2);
        if (group_awaits_cure(s.group, i)) {
            fixture_report_probe(&s, i, 1, GROUP_OK, 2);
        }
    }
}

static void propose_move(int node)
{
    enum fsm_event on = random_chance(60) ? FSM_PROMOTE : FSM_RECLAIM;

    fixture_propose(&s, node, on, "an eager policy", NULL);
}

static void run_random_command(int node)
{
    enum group_command what = (enum group_command)random_below(GROUP_CMD_MAINTAINED + 1);
    bool force = random_chance(20);

    if (what == GROUP_CMD_CONFIRM_STOPPED && (!s.node[node].off || s.node[node].up)) {
        return; /* the operator never confirms falsely */
    }
    if (what == GROUP_CMD_PAUSE && random_chance(60)) {
        what = GROUP_CMD_RESUME;
    }
    fixture_trace(&s, "-- %s server%02d\n", group_command_name(what), node + 1);
    fixture_command(&s, what, random_chance(70) ? node : GROUP_NOBODY, force, "a reason", NULL);
}

static void randomise_latencies(void)
{
    static const int64_t checks[] = {0, 0, 100, 700, 2500}, writes[] = {0, 0, 50, 400};
    static const int64_t late[] = {0, 0, 200, 11000}, steps[] = {50, 100, 100, 2000};

    s.status_check_ms = checks[random_below(5)];
    s.write_ms = writes[random_below(4)];
    s.late_ms = late[random_below(4)];
    s.step_ms = steps[random_below(4)];
}

static void reload_random_rules(void)
{
    s.rules.status_fall = 1 + random_below(3);
    if (group_set_rules(s.group, &s.rules, NULL) == BATON_OK) {
        fixture_trace(&s, "-- other rules: %d looks\n", s.rules.status_fall);
    }
}

static void apply_random_action(void)
{
    static const enum group_answer verdicts[] = {GROUP_YES, GROUP_YES, GROUP_NO, GROUP_UNSURE};
    int node = random_below(s.group->n_nodes);
    int what = random_below(100);

    if (what < 16) {
        inject_node_fault(node);
    } else if (what < 27) {
        remove_node_faults(node);
    } else if (what < 34) {
        change_service_manually(node);
    } else if (what < 40) {
        report_random_probe(node);
    } else if (what < 53) {
        fixture_set_health(&s, node, verdicts[random_below(4)], "a verdict");
    } else if (what < 68) {
        propose_move(node);
    } else if (what < 80) {
        run_random_command(node);
    } else if (what < 85) {
        s.journal_full = !s.journal_full;
        fixture_trace(&s, "-- journal %s\n", s.journal_full ? "full" : "free");
    } else if (what < 90) {
        s.die_at_record = s.group->seq + 1 + random_below(12);
    } else if (what < 93) {
        randomise_latencies();
    } else if (what < 97) {
        fixture_remediate(&s, node, random_below(s.rules.n_remediations), NULL);
    } else if (what < 98) {
        reload_random_rules();
    } else {
        s.veto = !s.veto;
    }
}

/* ---- recovery ---- */

/* Removes all faults, and restarts the group if it was killed. */
static void remove_all_faults(void)
{
    int i;

    fixture_trace(&s, "-- all faults are over at %lld\n", (long long)s.now_ms);
    s.journal_full = s.veto = false;
    s.die_at_record = 0;
    s.status_check_ms = s.write_ms = s.late_ms = 0;
    s.step_ms = 100;
    for (i = 0; i < s.group->n_nodes; i++) {
        remove_node_faults(i);
        s.node[i].fence_outcome = GROUP_OK;
        fixture_set_health(&s, i, GROUP_YES, "all well");
    }
    if (s.dead) {
        restart_group();
    }
}

static void intervene_as_operator(void)
{
    bool first = true;
    int i;

    if (s.group->wanted == GROUP_WANT_PAUSED) {
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    }
    for (i = 0; i < s.group->n_nodes && s.group->blocked == GROUP_BLOCKED_SPLIT_BRAIN; i++) {
        if (!first) {
            fixture_set_running(&s, i, false);
        }
        first = first && fixture_is_stopped(&s, i);
    }
}

static void act_as_policy(void)
{
    const struct group *g = s.group;
    int i;

    if (g->owner != GROUP_NOBODY && g->node[g->owner].health.ok != GROUP_NO) {
        return;
    }
    for (i = 0; i < g->n_nodes; i++) {
        if (g->node[i].fsm.state == FSM_STANDBY && g->node[i].health.ok == GROUP_YES) {
            fixture_propose(&s, i, FSM_PROMOTE, "the active node is not healthy", NULL);
            return;
        }
    }
}

static bool has_recovered(void)
{
    const struct group *g = s.group;
    int i, running = 0;

    for (i = 0; i < g->n_nodes; i++) {
        running += !fixture_is_stopped(&s, i);
    }
    return running == 1 && g->owner != GROUP_NOBODY && fixture_is_running(&s, g->owner) &&
           g->node[g->owner].fsm.state == FSM_ACTIVE && g->blocked == GROUP_BLOCKED_NONE &&
           g->wanted != GROUP_WANT_PAUSED && !group_is_busy(g);
}

static void assert_recovery(void)
{
    int64_t until = s.now_ms + BOUND_MS;
    int64_t well_since = GROUP_NEVER_MS;

    while (s.now_ms < until) {
        int i;

        advance_time(500);
        for (i = 0; i < s.group->n_nodes; i++) {
            s.node[i].up = true; /* powers fenced nodes on again */
            fixture_command(&s, GROUP_CMD_MAINTAINED, i, false, NULL, NULL);
            fixture_set_health(&s, i, GROUP_YES, "all well");
        }
        if (!has_recovered()) {
            well_since = GROUP_NEVER_MS;
        } else if (well_since == GROUP_NEVER_MS) {
            well_since = s.now_ms;
        } else if (s.now_ms - well_since >= STEADY_MS) {
            return;
        }
        pass_probes();
        intervene_as_operator();
        act_as_policy();
    }
    abort_with_trace(
        "all faults are removed, but the group did not settle on exactly one serving node");
}

static void run_random_scenario(uint64_t number)
{
    int i, n_nodes, n_actions;

    seed = state = number;
    epoch_seen = 0;
    n_nodes = 2 + random_below(2);
    fixture_begin(&s, n_nodes);
    s.steps_in_trace = true;
    s.rules.n_fences = random_chance(50);
    s.has_share = random_chance(50);
    s.rules.n_resources = 1 + random_below(3);
    s.rules.resource[2] =
        (struct group_resource_rules){"web", "unit", 10000, 10000, .exclusive = random_chance(70)};
    s.rules.resource[0].stops_first = random_chance(10);
    s.rules.probe[0].needed = random_chance(20);
    s.rules.probe[0].role = random_chance(30) ? GROUP_ROLE_HEARTBEAT : GROUP_ROLE_NONE;
    s.rules.probe[1].own = s.rules.probe[1].answers = random_chance(50);
    randomise_latencies();
    i = random_below(n_nodes + 1);
    if (i < n_nodes) {
        fixture_set_running(&s, i, true);
    }
    fixture_boot(&s);
    pass_probes();
    if (random_chance(80)) {
        advance_time(15000);
    }
    n_actions = 1 + random_below(ACTIONS_MAX);
    for (i = 0; i < n_actions; i++) {
        apply_random_action();
        check_safety();
        advance_time(
            random_chance(30)   ? 0
            : random_chance(70) ? 50 * random_below(40)
                                : 50 * random_below(400));
        if (s.dead) {
            restart_group();
        }
    }
    remove_all_faults();
    assert_recovery();
    group_free(s.group);
    s.group = NULL;
}

FIXTURE(.timeout_s = 4 * 3600)

TEST(random_scenarios_never_split_the_brain_and_end_with_one_node_serving)
{
    const char *only = getenv("BATON_SEED"), *count = getenv("BATON_RANDOM_RUNS");
    uint64_t number, last = count != NULL ? strtoull(count, NULL, 10) : SCENARIOS;

    if (only != NULL) {
        run_random_scenario(strtoull(only, NULL, 10));
        return;
    }
    for (number = 1; number <= last; number++) {
        run_random_scenario(number);
    }
}
