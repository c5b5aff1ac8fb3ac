/* Tests the group's invariant checks by simulating bugs: each broken invariant must freeze the
 * group and drop all pending steps. Also tests journal replay and the validation of rules. */
#include "engine/group/entry/internal.h"
#include "engine/group/memory.h"
#include "fixtures/simulated/fixture_site.h"
#include "fixtures/simulated/group_fixture.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct group_fixture s;
static struct group_effects fx;

static void setup(void)
{
    fixture_set_up_active(&s, 2); /* server01 is the owner, with epoch 1 */
    fx.count = 0;
}

static void teardown(void)
{
    fixture_end(&s);
}

static struct group_effect *add_effect(enum group_effect_kind kind)
{
    struct group_effect *effect = &fx.effect[fx.count++];

    memset(effect, 0, sizeof *effect);
    effect->kind = kind;
    return effect;
}

static struct group_effect *add_run_effect(enum group_step_kind kind, int node)
{
    struct group_effect *effect = add_effect(GROUP_DO_RUN);

    effect->u.run.kind = kind;
    effect->u.run.node = node;
    effect->u.run.ref.epoch = s.group->epoch;
    return effect;
}

static struct group_record *add_record_effect(enum group_record_kind kind, int node)
{
    struct group_record *record = &add_effect(GROUP_DO_RECORD)->u.record;

    record->kind = kind;
    record->node = node;
    record->epoch = s.group->epoch + 1;
    return record;
}

static void assert_invariant_broken(int number, const char *text)
{
    char why[GROUP_TEXT_MAX];
    int i;

    group_check_invariants(s.group, &fx, 0);
    snprintf(why, sizeof why, "invariant %d is broken: %s.", number, text);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_FROZEN);
    ck_assert_msg(
        strncmp(s.group->blocked_why, why, strlen(why)) == 0, "\"%s\" instead of \"%s\"",
        s.group->blocked_why, why);
    for (i = 0; i < fx.count; i++) {
        ck_assert_int_ne(fx.effect[i].kind, GROUP_DO_RUN);
    }
}

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(valid_effects_break_no_invariant)
{
    add_run_effect(GROUP_STEP_STOP, 1);
    add_record_effect(GROUP_REC_GRANT, 0);
    group_check_invariants(s.group, &fx, 0);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(fx.count, 2);
}

TEST(owner_in_standby_breaks_an_invariant)
{
    add_run_effect(GROUP_STEP_STOP, 1);
    add_record_effect(GROUP_REC_NOTE, 1);
    s.group->node[0].fsm.state = FSM_STANDBY;
    assert_invariant_broken(1, "a Standby node must not own the group");
    ck_assert_int_eq(fx.effect[0].kind, GROUP_DO_RECORD); /* the journal record is kept */
}

TEST(takeover_without_a_move_breaks_an_invariant)
{
    s.group->node[1].fsm.state = FSM_FAILING_OVER;
    assert_invariant_broken(4, "a node may take over only while a move to it is in progress");
}

TEST(decreasing_epoch_breaks_an_invariant)
{
    s.group->checked_epoch = 9;
    assert_invariant_broken(3, "the epoch has decreased");
}

TEST(start_without_ownership_breaks_an_invariant)
{
    add_run_effect(GROUP_STEP_START, 1);
    assert_invariant_broken(
        2, "only the group's owner, with the current epoch, may start the service");
}

TEST(start_with_an_old_epoch_breaks_an_invariant)
{
    add_run_effect(GROUP_STEP_START, 0)->u.run.ref.epoch = s.group->epoch - 1;
    assert_invariant_broken(
        2, "only the group's owner, with the current epoch, may start the service");
}

TEST(step_before_its_record_breaks_an_invariant)
{
    add_run_effect(GROUP_STEP_REMEDIATION, 0)->u.run.ref.seq = s.group->recorded_seq + 1;
    assert_invariant_broken(5, "a step must not run before its journal record is on disk");
}

TEST_EACH(grant_of_the_same_epoch_breaks_an_invariant_also_after_a_restart, 2)
{
    if (_i == 1) {
        fixture_boot(&s);
    }
    add_record_effect(GROUP_REC_GRANT, 0)->epoch = s.group->epoch;
    assert_invariant_broken(3, "each grant of ownership must raise the group's epoch number");
}

TEST_EACH(start_on_a_clear_node_or_beside_an_unclear_one_breaks_an_invariant, 2)
{
    s.group->node[_i].status.belief = _i == 0 ? GROUP_CLEAR : GROUP_MAY_RUN;
    add_run_effect(GROUP_STEP_START, 0);
    assert_invariant_broken(
        1, "a start requires that its node, and no other, is marked as possibly running");
}

TEST(move_in_a_pause_breaks_an_invariant)
{
    s.group->wanted = GROUP_WANT_PAUSED;
    add_record_effect(GROUP_REC_MOVE_BEGIN, 1)->move_kind = GROUP_MOVE_FAILOVER;
    assert_invariant_broken(6, "a move must not begin while the group is paused or stopped");
}

TEST(grant_in_shadow_mode_breaks_an_invariant)
{
    s.group->shadow = true;
    add_record_effect(GROUP_REC_GRANT, 1)->move_id = 3;
    assert_invariant_broken(2, "shadow mode (observe only) must not grant ownership of the group");
    s.group->shadow = false;
}

/* ---- edge cases ---- */

TEST(move_that_starts_on_a_node_in_another_state_breaks_an_invariant)
{
    s.group->intent = (struct group_intent){.kind = GROUP_MOVE_FAILOVER};
    fx.effect[fx.count++] = (struct group_effect){
        GROUP_DO_RUN, .u.run = {.ref.epoch = s.group->epoch, .kind = GROUP_STEP_START}};
    assert_invariant_broken(9, "a move may start the service only on a node that is taking over");
}

TEST(event_without_a_row_breaks_an_invariant)
{
    node_apply_transition(s.group, &fx, 1, FSM_COMPLETED, "a bug");
    ck_assert_int_eq(s.group->node[1].fsm.state, FSM_STANDBY);
    assert_invariant_broken(9, "state Standby has no transition for the event \"completed\"");
}

TEST(broken_invariant_at_startup_starts_nothing)
{
    fixture_end(&s);
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE;
    fixture_boot(&s);
    fixture_advance(&s, 9000);
    s.group->node[1].fsm.state = FSM_FAILING_BACK;
    s.group->node[0].health.verdict = s.group->node[0].health.ok = GROUP_YES;
    decide_run(s.group, &fx);
    ck_assert_int_eq(s.group->phase, GROUP_SETTLING);
    fixture_advance(&s, 2000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_FROZEN);
    ck_assert(fixture_is_stopped(&s, 0) && fixture_is_stopped(&s, 1));
}

TEST(start_ends_an_obsolete_block)
{
    fixture_end(&s);
    fixture_begin(&s, 2);
    fixture_boot(&s);
    fixture_advance(&s, 9000);
    s.group->blocked = GROUP_BLOCKED_SPLIT_BRAIN;
    fixture_advance(&s, 4000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->owner, 0);
}

TEST(no_grant_while_a_third_node_is_not_clear)
{
    fixture_end(&s);
    fixture_begin(&s, 3);
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_advance(&s, 3000);
    fixture_set_health(&s, 0, GROUP_NO, "smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    s.status_every_ms = 3600000;
    s.group->node[2].status.belief = GROUP_MAY_RUN;
    s.group->node[2].status.running = GROUP_UNSURE;
    fixture_advance(&s, 5000);
    ck_assert(strstr(s.trace, "server03 is not confirmed stopped") != NULL);
    ck_assert_int_ne(s.group->owner, 1);
}

TEST(probes_are_inactive_on_the_nodes_that_the_policy_excludes)
{
    s.group->rules.probe[0].on = GROUP_ON_ALL;
    ck_assert(!group_is_probe_inactive(s.group, 0, 0) && !group_is_probe_inactive(s.group, 1, 0));
    s.group->rules.probe[0].on = GROUP_ON_OWNER;
    ck_assert(!group_is_probe_inactive(s.group, 0, 0) && group_is_probe_inactive(s.group, 1, 0));
    s.group->rules.probe[0].on = GROUP_ON_OTHERS;
    ck_assert(group_is_probe_inactive(s.group, 0, 0) && !group_is_probe_inactive(s.group, 1, 0));
}

TEST(full_move_history_drops_the_oldest_move)
{
    int i;

    for (i = 0; i < GROUP_MOVES_MAX + 5; i++) {
        s.group->now_ms++;
        owner_append_time(s.group->move_ms, &s.group->n_moves, s.group->now_ms);
    }
    ck_assert_int_eq(s.group->n_moves, GROUP_MOVES_MAX);
    ck_assert_int_eq(s.group->move_ms[GROUP_MOVES_MAX - 1], s.group->now_ms);
    ck_assert_int_eq(s.group->move_ms[0], s.group->now_ms - GROUP_MOVES_MAX + 1);
}

TEST(informational_events_are_reported_and_move_nothing)
{
    struct group_event ev = {.kind = GROUP_EV_READINESS};

    ev.u.readiness.node = 1;
    ev.u.readiness.why = "the share is not mounted";
    s.trace[0] = '\0';
    fixture_send_event(&s, &ev, NULL);
    ev.u.readiness.ready = true;
    ev.u.readiness.why = "all is ready";
    fixture_send_event(&s, &ev, NULL);
    ev = (struct group_event){.kind = GROUP_EV_DRILL};
    ev.u.drill.node = 1;
    ev.u.drill.what = GROUP_DRILL_DONE;
    ev.u.drill.text = "to server02 and back";
    fixture_send_event(&s, &ev, NULL);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_RELOAD, GROUP_NOBODY, false, "new", NULL), BATON_OK);
    ck_assert_int_eq(
        fixture_command(&s, GROUP_CMD_DRILL, GROUP_NOBODY, false, "x", NULL), BATON_INVALID);
    fixture_expect(
        &s, "[unready] the share is not mounted\n"
            "[ready] all is ready\n"
            "[drilled] to server02 and back\n"
            "[noted] reload by root: new\n");
}

/* ---- journal replay ---- */

static struct group_memory memory;

static void replay_record(enum group_record_kind kind, int64_t move_id, const char *name)
{
    struct group_record record = {.kind = kind, .seq = memory.seq_max + 1, .move_id = move_id};

    record.move_kind = GROUP_MOVE_FAILOVER;
    record.epoch = memory.epoch + 1;
    snprintf(record.name, sizeof record.name, "%s", name);
    group_memory_replay(&memory, &record, 1000 * record.seq);
    group_memory_replay(&memory, &record, 0); /* applying a record twice has no effect */
}

TEST(replay_keeps_only_the_newest_moves)
{
    int i;

    group_memory_init(&memory);
    for (i = 1; i <= GROUP_MOVES_MAX + 1; i++) {
        replay_record(GROUP_REC_MOVE_BEGIN, i, "");
        replay_record(GROUP_REC_GRANT, 0, "");
    }
    ck_assert_int_eq(memory.n_moves, GROUP_MOVES_MAX);
    replay_record(GROUP_REC_MOVE_END, i - 2, "");
    ck_assert(memory.open.id == i - 1);
    replay_record(GROUP_REC_GRANT, i - 1, "");
    replay_record(GROUP_REC_PAUSE, 0, "");
    ck_assert(memory.wanted == GROUP_WANT_PAUSED && memory.owner == 0);
    replay_record(GROUP_REC_RELEASE, 0, "");
    replay_record(GROUP_REC_RESUME, 0, "");
    ck_assert(memory.wanted != GROUP_WANT_PAUSED && memory.owner == GROUP_NOBODY);
    replay_record(GROUP_REC_NOTE, 0, GROUP_NOTE_MOVES);
    ck_assert_int_eq(memory.n_moves, 0);
}

TEST(alarms_and_drills_are_remembered)
{
    group_memory_init(&memory);
    replay_record(GROUP_REC_NOTE, 0, "alert");
    replay_record(GROUP_REC_NOTE, 0, "readiness");
    replay_record(GROUP_REC_DRILL, 0, "began");
    ck_assert_int_eq(memory.alert_wall_ms[0], 1000);
    ck_assert(memory.drills.open && memory.owner == GROUP_NOBODY);
    replay_record(GROUP_REC_NOTE, 0, "all-clear");
    ck_assert_int_eq(memory.alert_wall_ms[0], 0);
}

TEST(moves_of_the_last_day_count_after_a_restart)
{
    s.now_ms += 2 * GROUP_DAY_MS;
    s.memory.n_moves = 3;
    s.memory.move_wall_ms[0] = s.now_ms - GROUP_DAY_MS;
    s.memory.move_wall_ms[1] = s.now_ms - 5000;
    s.memory.move_wall_ms[2] = s.now_ms + 5000; /* the clock has been set back */
    fixture_boot(&s);
    ck_assert_int_eq(group_count_recent_failovers(s.group), 2);
    ck_assert_int_eq(s.group->move_ms[0], s.now_ms - 5000);
    ck_assert_int_eq(s.group->move_ms[1], s.now_ms - 1);
}

TEST(a_drill_is_remembered_with_its_outage)
{
    static const int64_t planned[2] = {INT64_C(1791590400000), -1}, outage[2] = {120, 80};
    static const int64_t none[2] = {-1, -1};
    struct group_drills drills = {0};

    group_apply_drill_record(
        &drills, GROUP_DRILL_PLANNED, planned, "2026-10-10T00:00:00Z by root", 1);
    ck_assert_int_eq(drills.at_ms, planned[0]);
    ck_assert_str_eq(drills.why, "by root");
    group_apply_drill_record(&drills, GROUP_DRILL_BEGAN, none, "", 2);
    ck_assert(drills.open && drills.at_ms == 0);
    group_apply_drill_record(&drills, GROUP_DRILL_DONE, outage, "to server02 and back", 3);
    ck_assert(!drills.open && drills.done && drills.last_ms == 3);
    ck_assert_int_eq(drills.outage_ms[0], 120);
    ck_assert_int_eq(drills.outage_ms[1], 80);
    group_apply_drill_record(&drills, GROUP_DRILL_FAILED, none, "it did not come back", 4);
    ck_assert(!drills.done);
    ck_assert_int_eq(drills.outage_ms[0], -1);
}

/* ---- rules ---- */

static void assert_rules_refused(const struct group_rules *rules, const char *why)
{
    struct baton_error error = {0};

    ck_assert_int_eq(group_check_exclusive(rules, &error), BATON_INVALID);
    ck_assert_msg(strstr(error.text, why) != NULL, "\"%s\" instead of \"%s\"", error.text, why);
}

TEST(rules_without_an_exclusive_resource_are_refused)
{
    struct group_rules rules = s.rules;

    rules.resource[0].exclusive = rules.resource[1].exclusive = false;
    assert_rules_refused(&rules, "the group has no resource that runs on only one node");
}

TEST(names_are_formatted_and_parsed_including_unknown_ones)
{
    char text[GROUP_TEXT_MAX];
    int kind;

    ck_assert_int_eq(group_find_node(s.group, "server02"), 1);
    ck_assert_int_eq(group_find_node(s.group, "server03"), GROUP_NOBODY);
    ck_assert_str_eq(group_step_status_name(GROUP_STEP_RESTING), "resting");
    ck_assert_str_eq(group_outcome_name(GROUP_FAIL), "fail");
    ck_assert_str_eq(group_answer_name(GROUP_NO), "no");
    ck_assert_str_eq(group_answer_name((enum group_answer)7), "?");
    ck_assert_int_eq(group_parse_move_kind("failback"), GROUP_MOVE_FAILBACK);
    ck_assert_int_eq(group_parse_move_kind("holiday"), GROUP_MOVE_NONE);
    ck_assert_int_eq(group_parse_move_kind(NULL), GROUP_MOVE_NONE);
    ck_assert_str_eq(group_format_step(s.group, GROUP_STEP_GRANT, -1, text, sizeof text), "grant");
    strcpy(s.group->rules.resource[0].name, "start mail");
    ck_assert_str_eq(
        group_format_step(s.group, GROUP_STEP_START, 0, text, sizeof text), "start mail");
    for (kind = GROUP_REC_TRANSITION; kind <= GROUP_REC_NOTE; kind++) {
        enum group_record_kind read;

        ck_assert(
            group_parse_record_kind(group_record_kind_name(kind), &read) && (int)read == kind);
        ck_assert(!group_parse_record_kind("holiday", &read));
    }
    ck_assert_str_eq(fsm_describe_condition(FSM_OWNS_GROUP), "if the node owns the group");
    ck_assert_str_eq(fsm_describe_condition(FSM_OWNS_GROUP | FSM_IDLE), "no single fact");
}

TEST(new_group_has_evaluated_the_health_of_no_node)
{
    struct site site = fixture_site(2);
    struct group_setup two = {.site = &site, .rules = &s.rules, .now_ms = 70, .wall_ms = 900};
    struct group *g;

    g = group_new(&two);
    ck_assert(g->wall_ms == 900 && g->node[1].fsm.since_ms == 70);
    ck_assert_str_eq(g->node[1].health.why, "health not evaluated yet");
    ck_assert_str_eq(g->node[1].health.verdict_why, "health not evaluated yet");
    group_free(g);
}
