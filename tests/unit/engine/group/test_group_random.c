/* Random stories of a group: faults, lies, hands, kills, an eager policy and an operator, in
 * virtual time. At every instant the group must be sound; and when the faults are over,
 * exactly one node serves before long.
 *
 * Each story is made from its seed alone. A failure names it: BATON_SEED=n runs only that
 * one, BATON_STORIES=n runs so many. */
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STORIES     3000
#define ACTIONS_MAX 40
#define BOUND_MS    200000 /* to one node serving, once nothing is wrong any more */
#define STEADY_MS   10000  /* for so long that node has to go on serving */

static struct group_fixture s;
static uint64_t seed, state;
static int64_t epoch_seen;

/* splitmix64 */
static uint64_t roll(void)
{
    uint64_t z = state += 0x9e3779b97f4a7c15u;

    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return z ^ (z >> 31);
}

static int below(int n)
{
    return (int)(roll() % (uint64_t)n);
}

static bool chance(int percent)
{
    return below(100) < percent;
}

static void give_up(const char *what)
{
    const struct group *g = s.group;
    int i;

    fixture_trace(
        &s, "active node %s, hold %s, paused %d, move %s, row %d\n", group_node_name(g, g->owner),
        group_blocked_name(g->blocked), g->paused, group_move_name(g->move.kind),
        group_decision(g)->id);
    for (i = 0; i < g->n_nodes; i++) {
        const struct group_node *n = &g->node[i];

        fixture_trace(
            &s, "%s %s: serves %d, seen %s %d times, fit %s, clear %d\n", n->name,
            fsm_state_name(n->state), fixture_serves(&s, i), group_answer_name(n->running),
            n->status_run, group_answer_name(n->healthy), group_is_clear(n));
    }
    puts(s.trace); /* longer than a message may be */
    fflush(stdout);
    ck_abort_msg(
        "%s\nrun it again with BATON_SEED=%llu test_group_random", what, (unsigned long long)seed);
}

static void check_now(void)
{
    const struct group *g = s.group;
    int i, taking = 0;

    for (i = 0; i < g->n_nodes; i++) {
        taking += g->node[i].state == FSM_FAILING_OVER || g->node[i].state == FSM_FAILING_BACK;
    }
    if (taking > 1) {
        give_up("two nodes take over at once");
    }
    if (g->blocked == GROUP_BLOCKED_FROZEN) {
        give_up(g->blocked_why);
    }
    if (s.spins) {
        give_up("steps are begun and cancelled without end");
    }
    if (s.made_two > 0) {
        give_up("a resource was started while another node could write");
    }
    if (s.memory.epoch < epoch_seen) {
        give_up("the epoch went back");
    }
    epoch_seen = s.memory.epoch;
}

static void pass(int64_t ms)
{
    int64_t until = s.now_ms + ms;

    while (s.now_ms < until && !s.dead) {
        fixture_pass(&s, 50);
        check_now();
    }
}

static void boot(void)
{
    s.now_ms += 50 + 50 * below(200);
    fixture_trace(&s, "-- boots at %lld\n", (long long)s.now_ms);
    fixture_boot(&s);
    s.looked_ms = s.now_ms - s.status_every_ms;
    check_now();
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
    int i = below(COUNT(faults));

    *faults[i].on = !*faults[i].on;
    fixture_trace(&s, "-- server%02d: %s: %d\n", node + 1, faults[i].name, *faults[i].on);
}

static void node_fault(int node)
{
    static const char *const names[] = {"is cut off",   "loses its power", "reboots",
                                        "shuts down",   "starts slowly",   "queues a start",
                                        "has restarts", "has a listener",  "has another fence"};
    struct fixture_node *n = &s.node[node];
    int fault = below(2 * COUNT(names));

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
        n->start_ms = 1000 * below(30);
        break;
    case 5:
        n->start_lost_ms = 1000 * below(60);
        break;
    case 6:
        n->resource[0].restarts += 1 + below(3);
        break;
    case 7:
        n->listener = "pid 7 listens on port 25";
        break;
    case 8:
        n->fence_outcome = (enum group_outcome)below(3);
        break;
    default:
        toggle_fault(node);
        return;
    }
    fixture_trace(&s, "-- server%02d %s\n", node + 1, names[fault]);
}

static void well(int node)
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

/* The service, or one resource, changes its state without Baton. */
static void by_hand(int node)
{
    int resource = below(s.rules.n_resources);
    enum group_resource_state to = (enum group_resource_state)(GROUP_RESOURCE_STOPPED + below(5));

    if (s.node[node].off || s.node[node].stopped_at_shutdown) {
        return;
    }
    if (chance(50)) {
        fixture_set_running(&s, node, fixture_stopped(&s, node));
        fixture_trace(&s, "-- server%02d serves: %d\n", node + 1, fixture_serves(&s, node));
    } else {
        fixture_set_resource(&s, node, resource, to);
        fixture_trace(
            &s, "-- server%02d: %s is %s\n", node + 1, s.rules.resource[resource].name,
            group_resource_state_name(to));
    }
}

static void observe(int node)
{
    int probe = below(s.rules.n_probes);
    enum group_outcome outcome = (enum group_outcome)below(3);

    fixture_trace(
        &s, "-- server%02d: probe %d: %s\n", node + 1, probe, group_outcome_name(outcome));
    fixture_observe(&s, node, probe, outcome, 3);
}

static void pass_probes(void)
{
    for (int i = 0; i < s.n_nodes; i++) {
        fixture_observe(&s, i, 0, GROUP_OK, 2);
    }
}

static void propose_move(int node)
{
    enum fsm_event on = chance(60) ? FSM_PROMOTE : FSM_RECLAIM;

    fixture_propose(&s, node, on, "an eager policy", NULL);
}

static void command(int node)
{
    enum group_command what = (enum group_command)below(GROUP_CMD_MAINTAINED + 1);
    bool force = chance(20);

    if (what == GROUP_CMD_CONFIRM_STOPPED && (!s.node[node].off || s.node[node].up)) {
        return; /* nobody confirms what is not true */
    }
    if (what == GROUP_CMD_PAUSE && chance(60)) {
        what = GROUP_CMD_RESUME;
    }
    fixture_trace(&s, "-- %s server%02d\n", group_command_name(what), node + 1);
    fixture_command(&s, what, chance(70) ? node : GROUP_NOBODY, force, "a reason", NULL);
}

static void pace(void)
{
    static const int64_t looks[] = {0, 0, 100, 700, 2500}, writes[] = {0, 0, 50, 400};
    static const int64_t late[] = {0, 0, 200, 11000}, steps[] = {50, 100, 100, 2000};

    s.look_ms = looks[below(5)];
    s.write_ms = writes[below(4)];
    s.late_ms = late[below(4)];
    s.step_ms = steps[below(4)];
}

static void reload(void)
{
    s.rules.status_fall = 1 + below(3);
    if (group_set_rules(s.group, &s.rules, NULL) == BATON_OK) {
        fixture_trace(&s, "-- other rules: %d looks\n", s.rules.status_fall);
    }
}

static void act(void)
{
    static const enum group_answer verdicts[] = {GROUP_YES, GROUP_YES, GROUP_NO, GROUP_UNSURE};
    int node = below(s.group->n_nodes);
    int what = below(100);

    if (what < 16) {
        node_fault(node);
    } else if (what < 27) {
        well(node);
    } else if (what < 34) {
        by_hand(node);
    } else if (what < 40) {
        observe(node);
    } else if (what < 53) {
        fixture_verdict(&s, node, verdicts[below(4)], "a verdict");
    } else if (what < 68) {
        propose_move(node);
    } else if (what < 80) {
        command(node);
    } else if (what < 85) {
        s.journal_full = !s.journal_full;
        fixture_trace(&s, "-- journal %s\n", s.journal_full ? "full" : "free");
    } else if (what < 90) {
        s.die_at_record = s.group->seq + 1 + below(12);
    } else if (what < 93) {
        pace();
    } else if (what < 97) {
        fixture_remediation(&s, node, below(s.rules.n_remediations), NULL);
    } else if (what < 98) {
        reload();
    } else {
        s.veto = !s.veto;
    }
}

/* ---- the end ---- */

/* Nothing is wrong any more, and somebody looks after what only a human can decide. */
static void heal(void)
{
    int i;

    fixture_trace(&s, "-- all faults are over at %lld\n", (long long)s.now_ms);
    s.journal_full = s.veto = false;
    s.die_at_record = 0;
    s.look_ms = s.write_ms = s.late_ms = 0;
    s.step_ms = 100;
    for (i = 0; i < s.group->n_nodes; i++) {
        well(i);
        s.node[i].fence_outcome = GROUP_OK;
        fixture_verdict(&s, i, GROUP_YES, "all well");
    }
    if (s.dead) {
        boot();
    }
}

static void operate(void)
{
    bool first = true;
    int i;

    if (s.group->paused) {
        fixture_command(&s, GROUP_CMD_RESUME, GROUP_NOBODY, false, NULL, NULL);
    }
    for (i = 0; i < s.group->n_nodes && s.group->blocked == GROUP_BLOCKED_SPLIT_BRAIN; i++) {
        if (!first) {
            fixture_set_running(&s, i, false);
        }
        first = first && fixture_stopped(&s, i);
    }
}

static void sane_policy(void)
{
    const struct group *g = s.group;
    int i;

    if (g->owner != GROUP_NOBODY && g->node[g->owner].healthy != GROUP_NO) {
        return;
    }
    for (i = 0; i < g->n_nodes; i++) {
        if (g->node[i].state == FSM_STANDBY && g->node[i].healthy == GROUP_YES) {
            fixture_propose(&s, i, FSM_PROMOTE, "the active node is not healthy", NULL);
            return;
        }
    }
}

static bool all_is_well(void)
{
    const struct group *g = s.group;
    int i, running = 0;

    for (i = 0; i < g->n_nodes; i++) {
        running += !fixture_stopped(&s, i);
    }
    return running == 1 && g->owner != GROUP_NOBODY && fixture_serves(&s, g->owner) &&
           g->node[g->owner].state == FSM_ACTIVE && g->blocked == GROUP_BLOCKED_NONE &&
           !g->paused && !group_is_busy(g);
}

static void must_recover(void)
{
    int64_t until = s.now_ms + BOUND_MS;
    int64_t well_since = GROUP_NEVER_MS;

    while (s.now_ms < until) {
        int i;

        pass(500);
        for (i = 0; i < s.group->n_nodes; i++) {
            s.node[i].up = true; /* what was fenced is switched on again */
            fixture_command(&s, GROUP_CMD_MAINTAINED, i, false, NULL, NULL);
            fixture_verdict(&s, i, GROUP_YES, "all well");
        }
        if (!all_is_well()) {
            well_since = GROUP_NEVER_MS;
        } else if (well_since == GROUP_NEVER_MS) {
            well_since = s.now_ms;
        } else if (s.now_ms - well_since >= STEADY_MS) {
            return;
        }
        pass_probes();
        operate();
        sane_policy();
    }
    give_up("nothing is wrong any more, and still not exactly one node serves");
}

static void tell(uint64_t number)
{
    int i, n_nodes, n_actions;

    seed = state = number;
    epoch_seen = 0;
    n_nodes = 2 + below(2);
    fixture_begin(&s, n_nodes);
    s.steps_in_trace = true;
    s.rules.n_fences = chance(50);
    s.has_share = chance(50);
    s.rules.n_resources = 1 + below(3);
    s.rules.resource[2] =
        (struct group_resource_rules){"web", "unit", 10000, 10000, .exclusive = chance(70)};
    s.rules.resource[0].stops_first = chance(10);
    s.rules.probe[0].needed = chance(20);
    s.rules.probe[0].heartbeat = chance(30);
    s.rules.probe[1].own = s.rules.probe[1].answers = chance(50);
    pace();
    i = below(n_nodes + 1);
    if (i < n_nodes) {
        fixture_set_running(&s, i, true);
    }
    fixture_boot(&s);
    pass_probes();
    if (chance(80)) {
        pass(15000);
    }
    n_actions = 1 + below(ACTIONS_MAX);
    for (i = 0; i < n_actions; i++) {
        act();
        check_now();
        pass(chance(30) ? 0 : chance(70) ? 50 * below(40) : 50 * below(400));
        if (s.dead) {
            boot();
        }
    }
    heal();
    must_recover();
    group_free(s.group);
    s.group = NULL;
}

FIXTURE(.timeout_s = 4 * 3600)

TEST(whatever_happens_one_node_serves_and_never_two)
{
    const char *only = getenv("BATON_SEED"), *count = getenv("BATON_STORIES");
    uint64_t number, last = count != NULL ? strtoull(count, NULL, 10) : STORIES;

    if (only != NULL) {
        tell(strtoull(only, NULL, 10));
        return;
    }
    for (number = 1; number <= last; number++) {
        tell(number);
    }
}
