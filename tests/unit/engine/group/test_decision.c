/* Tests the decision table: each possible set of facts selects a row, and no row causes a
 * split brain or a needless outage. */
#include "engine/group/tables/decision.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>

#define ALL (1u << DECISION_FACTS)

/* Facts which mean that a node other than the owner runs the service, or may start it. */
#define RIVALS (DECISION_OTHER | DECISION_HIDDEN | DECISION_BUSY | DECISION_UNSURE)

/* Upper bound of the fact sets in which no fact has a dedicated row. test_situation.c checks when
 * the other facts are true. */
#define GENERAL ((unsigned)DECISION_UNPROVEN)

static const char *format_facts(unsigned facts)
{
    static char text[256];
    size_t used = 0;
    unsigned fact;

    text[0] = '\0';
    for (fact = 1; fact < ALL; fact <<= 1) {
        if ((facts & fact) != 0) {
            used += (size_t)snprintf(
                text + used, sizeof text - used, " %s",
                decision_fact_name((enum decision_fact)fact));
        }
    }
    return text;
}

TEST(general_rows_do_not_overlap)
{
    const struct decision_row *rows;
    unsigned facts, possible = 0;
    size_t count, i;

    rows = decision_rows(&count);
    for (facts = 0; facts < GENERAL; facts++) {
        const struct decision_row *match = NULL;
        int matches = 0;

        if (!decision_is_possible(facts)) {
            continue;
        }
        possible++;
        for (i = 0; i < count; i++) {
            if ((facts & rows[i].needs) == rows[i].needs && (facts & rows[i].excludes) == 0) {
                match = &rows[i];
                matches++;
            }
        }
        ck_assert_msg(matches == 1, "%d rows for:%s", matches, format_facts(facts));
        ck_assert_ptr_eq(decision_find_row(facts), match);
    }
    ck_assert_uint_eq(possible, 1712);
}

TEST(a_failed_stop_replaces_only_a_stop_and_upkeep_only_a_wait)
{
    for (unsigned facts = 0; facts < GENERAL; facts++) {
        if (decision_is_possible(facts)) {
            const struct decision_row *row = decision_find_row(facts);
            bool is_idle = row->id >= 20 && !decision_begins_operation(row);

            ck_assert_int_eq(
                decision_find_row(facts | DECISION_FAILED_STOP)->id,
                row->operation == DECISION_STOP ? 16 : row->id);
            ck_assert_int_eq(
                decision_find_row(facts | DECISION_UPKEEP)->id, is_idle ? 18 : row->id);
            ck_assert_int_eq(
                decision_find_row(facts | DECISION_DRILL)->id,
                row->id == 46 || row->id == 72 ? 19 : row->id);
        }
    }
}

/* Returns true if a start is safe: no other node may run the service, and either the row starts the
 * owner and that is reachable, or all nodes are clear. */
static bool may_start(const struct decision_row *row, unsigned facts)
{
    return (facts & RIVALS) == 0 && (row->server == DECISION_OWNER ? (facts & DECISION_UNSEEN) == 0
                                                                   : (facts & DECISION_CLEAR) != 0);
}

TEST(no_row_causes_a_split_brain)
{
    unsigned facts;

    for (facts = 0; facts < GENERAL; facts++) {
        const struct decision_row *row =
            decision_is_possible(facts) ? decision_find_row(facts) : NULL;

        if (row == NULL) {
            continue;
        }
        ck_assert_msg(
            row->operation != DECISION_START || may_start(row, facts),
            "row %d starts the service while another node may serve:%s", row->id,
            format_facts(facts));
        /* A repair starts the resources that it finds stopped. */
        ck_assert_msg(
            row->operation != DECISION_REPAIR || (facts & DECISION_RUNS) != 0 ||
                (facts & RIVALS) == 0,
            "row %d repairs a service that another node may run:%s", row->id, format_facts(facts));
        ck_assert_msg(
            row->operation != DECISION_ADOPT ||
                ((facts & DECISION_CLEAR) != 0 &&
                 (facts & (DECISION_OTHERS | DECISION_HIDDEN)) == 0),
            "row %d adopts a node while another may serve:%s", row->id, format_facts(facts));
    }
}

TEST(no_row_waits_while_a_node_could_serve)
{
    const unsigned stands = DECISION_ASK | DECISION_RUNS | DECISION_HELD | DECISION_OTHER |
                            DECISION_BUSY | DECISION_UNSURE;
    unsigned facts;

    for (facts = 0; facts < GENERAL; facts++) {
        bool unseen = (facts & (DECISION_HIDDEN | DECISION_UNSEEN)) != 0;
        const struct decision_row *row;

        if (!decision_is_possible(facts) || (facts & DECISION_READY) == 0 ||
            (facts & stands) != 0 || (unseen && (facts & DECISION_FENCEABLE) == 0)) {
            continue;
        }
        row = decision_find_row(facts);
        ck_assert_msg(
            row->operation != DECISION_WAIT && row->operation != DECISION_NOTIFY,
            "row %d waits while a server could serve:%s", row->id, format_facts(facts));
    }
}

TEST(no_failover_begins_without_approval)
{
    for (unsigned facts = 0; facts < GENERAL; facts++) {
        if (decision_is_possible(facts) &&
            (facts & (DECISION_ASK | DECISION_OTHER)) == DECISION_ASK) {
            const struct decision_row *row = decision_find_row(facts);

            ck_assert_msg(
                row->operation == DECISION_WAIT || row->operation == DECISION_NOTIFY ||
                    row->operation == DECISION_REPAIR,
                "row %d acts without the operator's approval:%s", row->id, format_facts(facts));
        }
    }
}

TEST(serving_owner_is_touched_only_for_a_move_a_repair_or_an_order)
{
    unsigned facts;

    for (facts = 0; facts < ALL; facts++) {
        const struct decision_row *row;

        if (!decision_is_possible(facts)) {
            continue;
        }
        row = decision_find_row(facts); /* asserts that a row matches */
        if (row->operation == DECISION_START_OPTIONAL) {
            ck_assert_uint_eq(facts & (RIVALS | DECISION_HELD | DECISION_RUNS), DECISION_RUNS);
        } else if (
            (facts & DECISION_RUNS) != 0 && row->server == DECISION_OWNER &&
            decision_begins_operation(row) && (facts & DECISION_ORDERED) == 0 &&
            ((facts & (DECISION_AWAY | DECISION_REPAIRABLE)) == 0 ||
             (facts & DECISION_HELD) != 0)) {
            ck_abort_msg("row %d touches a server that serves:%s", row->id, format_facts(facts));
        }
    }
}

TEST(each_row_is_reachable_and_is_printed)
{
    char text[16384], line[32];
    const struct decision_row *rows;
    size_t count, i, length;
    const char *at;
    unsigned facts;

    ck_assert_uint_lt(length = decision_print_text(text, sizeof text), sizeof text);
    ck_assert_uint_eq(length, decision_print_text(NULL, 0));
    rows = decision_rows(&count);
    for (i = 0; i < count; i++) {
        for (facts = rows[i].needs;
             !decision_is_possible(facts) || decision_find_row(facts) != &rows[i]; facts++) {
            ck_assert_msg(facts < ALL, "row %d is never selected", rows[i].id);
        }
        snprintf(
            line, sizeof line, "\n%3d  %-6s %s", rows[i].id,
            decision_operation_name(rows[i].operation), decision_server_name(rows[i].server));
        ck_assert_msg(strstr(text, line) != NULL, "not printed: %s", line + 1);
    }
    for (at = text; *at != '\0'; at += length + 1) {
        length = strcspn(at, "\n");
        ck_assert_msg(length <= 80, "more than 80 columns: %.*s", (int)length, at);
        ck_assert_msg(
            length == 0 || at[length - 1] != ' ', "ends with a blank: %.*s", (int)length, at);
    }
}

/* The printed table omits a barring fact from the rows if their heading states it. */
TEST(table_headings_hold_for_all_rows_below_them)
{
    const unsigned known = DECISION_BUSY | DECISION_UNSURE;
    const struct decision_row *rows;
    size_t count, i;

    rows = decision_rows(&count);
    for (i = 0; i < count; i++) {
        ck_assert(rows[i].id < 13 || (rows[i].excludes & known) == known);
    }
}
