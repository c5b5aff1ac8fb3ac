/* Tests the node state machine: its allowed and refused transitions, and its printed forms. */
#include "engine/fsm/fsm.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FACTS_ALL (1u << FSM_FACTS)

TEST(one_row_at_most_for_each_state_event_and_facts)
{
    const struct fsm_row *rows;
    size_t count, i;
    int state, event;
    unsigned facts;

    rows = fsm_rows(&count);
    for (state = 0; state < FSM_STATES; state++) {
        for (event = 0; event < FSM_EVENTS; event++) {
            for (facts = 0; facts < FACTS_ALL; facts++) {
                int matches = 0;

                for (i = 0; i < count; i++) {
                    matches += (rows[i].from & FSM_BIT(state)) != 0 && (int)rows[i].on == event &&
                               (facts & rows[i].needs) == rows[i].needs &&
                               (facts & rows[i].excludes) == 0;
                }
                ck_assert_msg(
                    matches <= 1, "%d rows for %s on %s under facts %#x", matches,
                    fsm_state_name(state), fsm_event_name(event), facts);
            }
        }
    }
}

TEST(rows_are_numbered_in_rising_order_and_say_why)
{
    const struct fsm_row *rows;
    size_t count, i;

    rows = fsm_rows(&count);
    for (i = 0; i < count; i++) {
        ck_assert(i == 0 || rows[i].id > rows[i - 1].id);
        ck_assert(strlen(rows[i].why) > 10);
        ck_assert_msg(
            (rows[i].needs & rows[i].excludes) == 0, "row %d can never be taken", rows[i].id);
    }
}

TEST(every_state_is_reached_from_unknown)
{
    const struct fsm_row *rows;
    unsigned reached = FSM_BIT(FSM_UNKNOWN), before = 0;
    size_t count, i;

    rows = fsm_rows(&count);
    while (reached != before) {
        before = reached;
        for (i = 0; i < count; i++) {
            reached |= (rows[i].from & reached) != 0 ? FSM_BIT(rows[i].to) : 0;
        }
    }
    ck_assert_uint_eq(reached, (1u << FSM_STATES) - 1);
}

TEST(node_is_never_active_without_ownership)
{
    const struct fsm_row *rows;
    size_t count, i;

    rows = fsm_rows(&count);
    for (i = 0; i < count; i++) {
        ck_assert_msg(
            rows[i].to != FSM_ACTIVE || (rows[i].needs & FSM_OWNS_GROUP) != 0,
            "row %d makes a node Active without ownership", rows[i].id);
        ck_assert_msg(
            rows[i].to != FSM_STANDBY || (rows[i].needs & FSM_OWNS_GROUP) == 0,
            "row %d makes an active node Standby", rows[i].id);
    }
}

/* Short names of the facts, in bit order. */
static const char *const facts_short[FSM_FACTS] = {
    "owns-group", "idle",     "owner-gone", "preferred", "reachable",
    "out",        "verified", "forced",     "back",      "planned"};

static size_t add_facts(char *text, size_t size, size_t used, char sign, unsigned facts)
{
    int i;

    for (i = 0; i < FSM_FACTS; i++) {
        if ((facts & (1u << i)) != 0) {
            used += (size_t)snprintf(text + used, size - used, " %c%s", sign, facts_short[i]);
        }
    }
    return used;
}

/* The expected transitions, with their required (+) and barring (-) facts. A change to the table
 * must be repeated here deliberately. */
static const char golden[] =
    "10 Unknown healthy Standby -owns-group\n"
    "12 Unknown unhealthy Degraded -owns-group\n"
    "14 Unknown adopted Active +owns-group +verified\n"
    "16 Unknown adopted Degraded +owns-group -verified\n"
    "18 Unknown resumed FailingOver +owns-group -back\n"
    "20 Unknown resumed FailingBack +owns-group +back\n"
    "22 Unknown promote FailingOver +idle +forced\n"
    "30 Standby unhealthy Degraded\n"
    "32 Standby promote FailingOver +idle +owner-gone -planned\n"
    "33 Standby promote FailingOver +idle +planned\n"
    "34 Standby reclaim FailingBack +idle +preferred +reachable -owns-group\n"
    "40 Active unhealthy Degraded +owns-group\n"
    "42 Active released Standby +out -owns-group\n"
    "44 Active lost Degraded -owns-group\n"
    "50 Degraded healthy Standby -owns-group\n"
    "52 Degraded recovered Active +owns-group +verified\n"
    "54 Degraded released Degraded +out -owns-group\n"
    "56 Degraded lost Degraded -owns-group\n"
    "58 Degraded promote FailingOver +idle +forced\n"
    "59 Unknown promote FailingOver +idle +owner-gone -forced\n"
    "59 Degraded promote FailingOver +idle +owner-gone -forced\n"
    "60 FailingOver completed Active +owns-group +verified\n"
    "60 FailingBack completed Active +owns-group +verified\n"
    "62 FailingOver cancelled Standby -owns-group\n"
    "62 FailingBack cancelled Standby -owns-group\n"
    "66 FailingOver failed Degraded +owns-group\n"
    "66 FailingBack failed Degraded +owns-group\n"
    "68 FailingOver lost Degraded -owns-group\n"
    "68 FailingBack lost Degraded -owns-group\n"
    "70 Standby forgotten Unknown +idle\n"
    "70 Active forgotten Unknown +idle\n"
    "70 Degraded forgotten Unknown +idle\n";

TEST(table_matches_the_golden_list)
{
    char text[8192] = "";
    const struct fsm_row *rows;
    size_t count, i, used = 0;
    int state;

    rows = fsm_rows(&count);
    for (i = 0; i < count; i++) {
        for (state = 0; state < FSM_STATES; state++) {
            if ((rows[i].from & FSM_BIT(state)) != 0) {
                used += (size_t)snprintf(
                    text + used, sizeof text - used, "%d %s %s %s", rows[i].id,
                    fsm_state_name(state), fsm_event_name(rows[i].on), fsm_state_name(rows[i].to));
                used = add_facts(text, sizeof text, used, '+', rows[i].needs);
                used = add_facts(text, sizeof text, used, '-', rows[i].excludes);
                used += (size_t)snprintf(text + used, sizeof text - used, "\n");
            }
        }
    }
    ck_assert_str_eq(text, golden);
}

/* Each row must match with exactly its required facts, and must not match if one of them is missing
 * or a barring fact is present. */
TEST(each_precondition_of_each_row_counts)
{
    const struct fsm_row *rows, *taken;
    size_t count, i;
    unsigned bit;

    rows = fsm_rows(&count);
    for (i = 0; i < count; i++) {
        enum fsm_state from = FSM_UNKNOWN;

        while ((rows[i].from & FSM_BIT(from)) == 0) {
            from++;
        }
        ck_assert_int_eq(
            fsm_find_transition(from, rows[i].on, rows[i].needs, &taken, NULL), BATON_OK);
        ck_assert_int_eq(taken->id, rows[i].id);
        for (bit = 1; bit < FACTS_ALL; bit <<= 1) {
            if ((rows[i].needs & bit) != 0) {
                enum baton_err err =
                    fsm_find_transition(from, rows[i].on, rows[i].needs & ~bit, &taken, NULL);

                ck_assert(err == BATON_REFUSED || taken->id != rows[i].id);
            }
            if ((rows[i].excludes & bit) != 0) {
                enum baton_err err =
                    fsm_find_transition(from, rows[i].on, rows[i].needs | bit, &taken, NULL);

                ck_assert(err == BATON_REFUSED || taken->id != rows[i].id);
            }
        }
    }
}

TEST(a_refusal_names_states_and_what_is_missing)
{
    const struct fsm_row *taken;
    struct baton_error error;

    ck_assert_int_eq(
        fsm_find_transition(FSM_STANDBY, FSM_PROMOTE, FSM_IDLE, &taken, &error), BATON_REFUSED);
    ck_assert_str_eq(
        error.text,
        "Standby → FailingOver on \"promote\" is allowed only if the active node has failed or "
        "there is none");
    ck_assert_int_eq(
        fsm_find_transition(FSM_STANDBY, FSM_COMPLETED, 0, &taken, &error), BATON_REFUSED);
    ck_assert_str_eq(error.text, "state Standby has no transition for the event \"completed\"");
}

TEST(policy_may_request_only_four_transitions)
{
    enum fsm_event event;
    struct baton_error error;
    int from, to;

    for (from = 0; from < FSM_STATES; from++) {
        for (to = 0; to < FSM_STATES; to++) {
            enum baton_err err = fsm_find_event(from, to, &event, &error);
            int allowed =
                (from == FSM_STANDBY && (to == FSM_FAILING_OVER || to == FSM_FAILING_BACK)) ||
                (from == FSM_DEGRADED && to == FSM_FAILING_OVER) ||
                (from == FSM_ACTIVE && to == FSM_STANDBY);

            ck_assert_int_eq(err, allowed ? BATON_OK : BATON_REFUSED);
        }
    }
    fsm_find_event(FSM_ACTIVE, FSM_FAILING_BACK, &event, &error);
    ck_assert_str_eq(
        error.text,
        "Active → FailingBack is not a transition of the state machine; a policy can ask for "
        "Standby → FailingOver, Degraded → FailingOver, Standby → FailingBack and Active → "
        "Standby");
}

TEST(state_names_round_trip)
{
    enum fsm_state state;
    struct baton_error error;
    int i;

    for (i = FSM_STANDBY; i < FSM_STATES; i++) {
        ck_assert_int_eq(fsm_state_parse(fsm_state_name(i), &state, &error), BATON_OK);
        ck_assert_int_eq(state, i);
    }
    ck_assert_int_eq(fsm_state_parse("standby", &state, &error), BATON_NOT_FOUND);
    ck_assert(strstr(error.text, "Standby, Active, Degraded") != NULL);
}

TEST(text_and_graph_name_every_row)
{
    char text[16384], dot[16384];
    const struct fsm_row *rows;
    size_t count, i;

    ck_assert_uint_lt(fsm_print_text(text, sizeof text), sizeof text);
    ck_assert_uint_lt(fsm_print_dot(dot, sizeof dot), sizeof dot);
    rows = fsm_rows(&count);
    for (i = 0; i < count; i++) {
        ck_assert_msg(strstr(text, rows[i].why) != NULL, "row %d is not in the text", rows[i].id);
        ck_assert_msg(strstr(dot, rows[i].why) != NULL, "row %d is not in the graph", rows[i].id);
    }
    ck_assert_uint_eq(fsm_print_text(NULL, 0), strlen(text));
}
