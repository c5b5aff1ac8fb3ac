/* What can't happen unless Baton has a bug is made to happen here: each invariant is seen broken,
 * and nothing that the broken step wanted to run is run. And what a policy can't lay down. */
#include "engine/group/internal.h"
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
    fixture_normal(&s, 2); /* server01 holds epoch 1 */
    fx.count = 0;
}

static void teardown(void)
{
    fixture_end(&s);
}

static struct group_effect *wanted(enum group_effect_kind kind)
{
    struct group_effect *effect = &fx.effect[fx.count++];

    memset(effect, 0, sizeof *effect);
    effect->kind = kind;
    return effect;
}

static struct group_effect *wants_run(enum group_step_kind kind, int node)
{
    struct group_effect *effect = wanted(GROUP_DO_RUN);

    effect->u.run.kind = kind;
    effect->u.run.node = node;
    effect->u.run.ref.epoch = s.group->epoch;
    return effect;
}

static struct group_record *wants_record(enum group_record_kind kind, int node)
{
    struct group_record *record = &wanted(GROUP_DO_RECORD)->u.record;

    record->kind = kind;
    record->node = node;
    record->epoch = s.group->epoch + 1;
    return record;
}

static void breaks(int number, const char *text)
{
    char why[GROUP_TEXT_MAX];
    int i;

    check_invariants(s.group, &fx, 0);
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

TEST(nothing_wrong_is_found_where_nothing_is_wrong)
{
    wants_run(GROUP_STEP_STOP, 1);
    wants_record(GROUP_REC_GRANT, 0);
    check_invariants(s.group, &fx, 0);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(fx.count, 2);
}

TEST(a_owner_that_is_standby)
{
    wants_run(GROUP_STEP_STOP, 1);
    wants_record(GROUP_REC_NOTE, 1);
    s.group->node[0].state = FSM_STANDBY;
    breaks(1, "a node is Standby with the baton");
    ck_assert_int_eq(fx.effect[0].kind, GROUP_DO_RECORD); /* the evidence is kept */
}

TEST(a_node_that_takes_over_by_itself)
{
    s.group->node[1].state = FSM_FAILING_OVER;
    breaks(4, "a node takes over and no handover to it runs");
}

TEST(an_epoch_that_goes_back)
{
    s.group->checked_epoch = 9;
    breaks(3, "the epoch went back");
}

TEST(a_start_without_the_baton)
{
    wants_run(GROUP_STEP_START, 1);
    breaks(2, "a start step runs on a node without the current epoch");
}

TEST(a_start_with_an_old_epoch)
{
    wants_run(GROUP_STEP_START, 0)->u.run.ref.epoch = s.group->epoch - 1;
    breaks(2, "a start step runs on a node without the current epoch");
}

TEST(a_step_before_its_record)
{
    wants_run(GROUP_STEP_REMEDIATION, 0)->u.run.ref.seq = s.group->recorded_seq + 1;
    breaks(5, "a step runs before its record is durable");
}

TEST_EACH(a_grant_of_the_same_epoch_also_after_a_restart, 2)
{
    if (_i == 1) {
        fixture_boot(&s);
    }
    wants_record(GROUP_REC_GRANT, 0)->epoch = s.group->epoch;
    breaks(3, "a grant does not raise the epoch");
}

TEST_EACH(a_start_on_a_clear_node_or_beside_one_that_is_not, 2)
{
    s.group->node[_i].belief = _i == 0 ? GROUP_CLEAR : GROUP_MAY_RUN;
    wants_run(GROUP_STEP_START, 0);
    breaks(1, "a start step runs while its node is clear, or another one is not");
}

TEST(a_move_of_a_paused_group)
{
    s.group->paused = true;
    wants_record(GROUP_REC_MOVE_BEGIN, 1)->move_kind = GROUP_MOVE_FAILOVER;
    breaks(6, "a paused group moves");
}

TEST(a_grant_in_shadow)
{
    s.group->shadow = true;
    wants_record(GROUP_REC_GRANT, 1)->move_id = 3;
    breaks(2, "a group in shadow grants the baton");
    s.group->shadow = false;
}

/* ---- at the edges ---- */

TEST(an_edge_that_the_machine_has_not)
{
    node_transit(s.group, &fx, 1, FSM_COMPLETED, 0, "a bug");
    ck_assert_int_eq(s.group->node[1].state, FSM_STANDBY);
    ck_assert_int_eq(fx.count, 0);
}

TEST(a_bug_at_the_start_starts_nothing)
{
    fixture_end(&s);
    fixture_begin(&s, 2);
    s.node[0].verdict = GROUP_UNSURE;
    fixture_boot(&s);
    fixture_pass(&s, 9000);
    s.group->node[1].state = FSM_FAILING_BACK;
    s.group->node[0].verdict = s.group->node[0].healthy = GROUP_YES;
    decide(s.group, &fx);
    ck_assert_int_eq(s.group->phase, GROUP_SETTLING);
    fixture_pass(&s, 2000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_FROZEN);
    ck_assert(fixture_stopped(&s, 0) && fixture_stopped(&s, 1));
}

TEST(a_start_ends_the_hold_that_stood_against_it)
{
    fixture_end(&s);
    fixture_begin(&s, 2);
    fixture_boot(&s);
    fixture_pass(&s, 9000);
    s.group->blocked = GROUP_BLOCKED_SPLIT_BRAIN;
    fixture_pass(&s, 4000);
    ck_assert_int_eq(s.group->blocked, GROUP_BLOCKED_NONE);
    ck_assert_int_eq(s.group->owner, 0);
}

TEST(no_grant_while_a_third_node_is_not_out)
{
    fixture_end(&s);
    fixture_begin(&s, 3);
    fixture_set_running(&s, 0, true);
    fixture_boot(&s);
    fixture_pass(&s, 3000);
    fixture_verdict(&s, 0, GROUP_NO, "smtp failed 3/3");
    fixture_propose(&s, 1, FSM_PROMOTE, "unhealthy", NULL);
    s.status_every_ms = 3600000;
    s.group->node[2].belief = GROUP_MAY_RUN;
    s.group->node[2].running = GROUP_UNSURE;
    fixture_pass(&s, 5000);
    ck_assert(strstr(s.trace, "server03 is not confirmed stopped") != NULL);
    ck_assert_int_ne(s.group->owner, 1);
}

TEST(a_promise_where_there_is_no_store)
{
    struct group_event ev = {.kind = GROUP_EV_CONSENT};
    struct baton_error error;

    ck_assert_int_eq(fixture_feed(&s, &ev, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "there is no lease store");
}

TEST(probes_rest_where_the_policy_says_so)
{
    s.group->rules.probe[0].on = GROUP_ON_ALL;
    ck_assert(!group_probe_rests(s.group, 0, 0) && !group_probe_rests(s.group, 1, 0));
    s.group->rules.probe[0].on = GROUP_ON_OWNER;
    ck_assert(!group_probe_rests(s.group, 0, 0) && group_probe_rests(s.group, 1, 0));
    s.group->rules.probe[0].on = GROUP_ON_OTHERS;
    ck_assert(group_probe_rests(s.group, 0, 0) && !group_probe_rests(s.group, 1, 0));
}

TEST(the_oldest_move_makes_room)
{
    int i;

    for (i = 0; i < GROUP_MOVES_MAX + 5; i++) {
        s.group->now_ms++;
        blocked_count_move(s.group);
    }
    ck_assert_int_eq(s.group->n_moves, GROUP_MOVES_MAX);
    ck_assert_int_eq(s.group->move_ms[GROUP_MOVES_MAX - 1], s.group->now_ms);
    ck_assert_int_eq(s.group->move_ms[0], s.group->now_ms - GROUP_MOVES_MAX + 1);
}

TEST(what_is_only_told_is_kept_and_moves_nothing)
{
    struct group_event ev = {.kind = GROUP_EV_READINESS};

    ev.u.readiness.node = 1;
    ev.u.readiness.why = "the share is not mounted";
    s.trace[0] = '\0';
    fixture_feed(&s, &ev, NULL);
    ev.u.readiness.ready = true;
    ev.u.readiness.why = "all is ready";
    fixture_feed(&s, &ev, NULL);
    ev = (struct group_event){.kind = GROUP_EV_DRILL};
    ev.u.drill.node = 1;
    ev.u.drill.what = GROUP_DRILL_DONE;
    ev.u.drill.text = "to server02 and back";
    fixture_feed(&s, &ev, NULL);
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

/* ---- the fold of the records ---- */

static struct group_memory memory;

static void remember(enum group_record_kind kind, int64_t move_id, const char *name)
{
    struct group_record record = {.kind = kind, .seq = memory.seq_max + 1, .move_id = move_id};

    record.move_kind = GROUP_MOVE_FAILOVER;
    record.epoch = memory.epoch + 1;
    snprintf(record.name, sizeof record.name, "%s", name);
    group_memory_take(&memory, &record, 1000 * record.seq);
    group_memory_take(&memory, &record, 0); /* the same again is nothing new */
}

TEST(only_the_newest_of_many_plans_and_moves_are_remembered)
{
    int i;

    group_memory_init(&memory);
    for (i = 1; i <= GROUP_MOVES_MAX + 1; i++) {
        remember(GROUP_REC_MOVE_BEGIN, i, "");
        remember(GROUP_REC_GRANT, 0, "");
    }
    ck_assert_int_eq(memory.n_moves, GROUP_MOVES_MAX);
    remember(GROUP_REC_MOVE_END, i - 2, "");
    ck_assert(memory.open.id == i - 1);
    remember(GROUP_REC_GRANT, i - 1, "");
    remember(GROUP_REC_PAUSE, 0, "");
    ck_assert(memory.paused && memory.owner == 0);
    remember(GROUP_REC_RELEASE, 0, "");
    remember(GROUP_REC_RESUME, 0, "");
    ck_assert(!memory.paused && memory.owner == GROUP_NOBODY);
    remember(GROUP_REC_NOTE, 0, GROUP_NOTE_MOVES);
    ck_assert_int_eq(memory.n_moves, 0);
}

TEST(alarms_and_drills_are_remembered)
{
    group_memory_init(&memory);
    remember(GROUP_REC_NOTE, 0, "alert");
    remember(GROUP_REC_NOTE, 0, "readiness");
    remember(GROUP_REC_DRILL, 0, "began");
    ck_assert_int_eq(memory.alert_wall_ms[0], 1000);
    ck_assert(memory.drills.open && memory.owner == GROUP_NOBODY);
    remember(GROUP_REC_NOTE, 0, "all-clear");
    ck_assert_int_eq(memory.alert_wall_ms[0], 0);
}

TEST(moves_of_the_last_day_count_after_a_restart)
{
    s.now_ms += 2 * GROUP_DAY_MS;
    s.memory.n_moves = 3;
    s.memory.move_wall_ms[0] = s.now_ms - GROUP_DAY_MS;
    s.memory.move_wall_ms[1] = s.now_ms - 5000;
    s.memory.move_wall_ms[2] = s.now_ms + 5000; /* the clock was set back since */
    fixture_boot(&s);
    ck_assert_int_eq(group_moves(s.group), 2);
    ck_assert_int_eq(s.group->move_ms[0], s.now_ms - 5000);
    ck_assert_int_eq(s.group->move_ms[1], s.now_ms - 1);
}

TEST(a_drill_is_remembered_with_its_outage)
{
    static const int64_t planned[2] = {INT64_C(1791590400000), -1}, outage[2] = {120, 80};
    static const int64_t none[2] = {-1, -1};
    struct group_drills drills = {0};

    group_drill_take(&drills, GROUP_DRILL_PLANNED, planned, "2026-10-10T00:00:00Z by root", 1);
    ck_assert_int_eq(drills.at_ms, planned[0]);
    ck_assert_str_eq(drills.why, "by root");
    group_drill_take(&drills, GROUP_DRILL_BEGAN, none, "", 2);
    ck_assert(drills.open && drills.at_ms == 0);
    group_drill_take(&drills, GROUP_DRILL_DONE, outage, "to server02 and back", 3);
    ck_assert(!drills.open && drills.done && drills.last_ms == 3);
    ck_assert_int_eq(drills.outage_ms[0], 120);
    ck_assert_int_eq(drills.outage_ms[1], 80);
    group_drill_take(&drills, GROUP_DRILL_FAILED, none, "it did not come back", 4);
    ck_assert(!drills.done);
    ck_assert_int_eq(drills.outage_ms[0], -1);
}

/* ---- rules ---- */

static void refused(const struct group_rules *rules, const char *why)
{
    struct baton_error error = {0};

    ck_assert_int_eq(group_check_rules(rules, &error), BATON_INVALID);
    ck_assert_msg(strstr(error.text, why) != NULL, "\"%s\" instead of \"%s\"", error.text, why);
}

TEST(rules_that_no_group_can_work_by)
{
    struct group_rules rules = s.rules;

    rules.resource[0].exclusive = rules.resource[1].exclusive = false;
    refused(&rules, "the group has no resource that runs on only one node");
}

TEST(names_of_what_is_and_of_what_is_not)
{
    char text[GROUP_TEXT_MAX];
    int kind;

    ck_assert_int_eq(group_find_node(s.group, "server02"), 1);
    ck_assert_int_eq(group_find_node(s.group, "server03"), GROUP_NOBODY);
    ck_assert_str_eq(group_step_status_name(GROUP_STEP_RESTING), "resting");
    ck_assert_str_eq(group_outcome_name(GROUP_FAIL), "fail");
    ck_assert_str_eq(group_answer_name(GROUP_NO), "no");
    ck_assert_str_eq(group_answer_name((enum group_answer)7), "?");
    ck_assert_int_eq(group_move_named("failback"), GROUP_MOVE_FAILBACK);
    ck_assert_int_eq(group_move_named("holiday"), GROUP_MOVE_NONE);
    ck_assert_int_eq(group_move_named(NULL), GROUP_MOVE_NONE);
    ck_assert_str_eq(group_step_words(s.group, GROUP_STEP_GRANT, -1, text, sizeof text), "grant");
    strcpy(s.group->rules.resource[0].name, "start mail");
    ck_assert_str_eq(
        group_step_words(s.group, GROUP_STEP_START, 0, text, sizeof text), "start mail");
    for (kind = GROUP_REC_TRANSITION; kind <= GROUP_REC_NOTE; kind++) {
        enum group_record_kind read;

        ck_assert(group_record_named(group_record_name(kind), &read) && (int)read == kind);
        ck_assert(!group_record_named("holiday", &read));
    }
    ck_assert_str_eq(fsm_fact_name(FSM_OWNS_GROUP), "it owns the group");
    ck_assert_str_eq(fsm_fact_name(FSM_OWNS_GROUP | FSM_IDLE), "no single fact");
}

TEST(a_new_group_has_judged_no_node)
{
    struct site site = fixture_site(2);
    struct group_setup two = {.site = &site, .rules = &s.rules, .now_ms = 70, .wall_ms = 900};
    struct group *g;

    g = group_new(&two);
    ck_assert(g->wall_ms == 900 && g->node[1].state_since_ms == 70);
    ck_assert_str_eq(g->node[1].health_why, "not judged yet");
    ck_assert_str_eq(g->node[1].verdict_why, "not judged yet");
    group_free(g);
}
