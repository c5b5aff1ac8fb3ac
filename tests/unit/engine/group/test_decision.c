/* The table of decisions: one row for each set of facts that can be, and what the rows promise. */
#include "engine/group/decision/decision.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>

#define ALL (1u << DECISION_FACTS)

/* What may run the service beside the owner, or come to run it. */
#define RIVALS (DECISION_OTHER | DECISION_HIDDEN | DECISION_BUSY | DECISION_UNSURE)

/* The sets without a fact that has a row of its own. test_situation.c checks when those are true.
 */
#define GENERAL ((unsigned)DECISION_UNPROVEN)

static const char *words(unsigned facts)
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

TEST(one_row_for_each_set_of_facts)
{
    const struct decision_row *rows;
    unsigned facts, possible = 0;
    size_t count, i;

    rows = decision_rows(&count);
    for (facts = 0; facts < ALL; facts++) {
        const struct decision_row *match = NULL;
        int matches = 0;

        if (!decision_possible(facts)) {
            continue;
        }
        possible++;
        for (i = 0; i < count; i++) {
            if ((facts & rows[i].needs) == rows[i].needs && (facts & rows[i].bars) == 0) {
                match = &rows[i];
                matches++;
            }
        }
        ck_assert_msg(matches == 1, "%d rows for:%s", matches, words(facts));
        ck_assert_ptr_eq(decision_take(facts), match);
    }
    ck_assert_uint_eq(possible, 8 * 1712);
}

/* Nothing may be started where the owner can't be told to be stopped, or is no longer the only
 * one. */
static bool may_start(const struct decision_row *row, unsigned facts)
{
    return (facts & RIVALS) == 0 && (row->server == DECISION_OWNER ? (facts & DECISION_UNSEEN) == 0
                                                                   : (facts & DECISION_CLEAR) != 0);
}

TEST(never_two)
{
    unsigned facts;

    for (facts = 0; facts < GENERAL; facts++) {
        const struct decision_row *row = decision_possible(facts) ? decision_take(facts) : NULL;

        if (row == NULL) {
            continue;
        }
        ck_assert_msg(
            row->order != DECISION_START || may_start(row, facts),
            "row %d starts it while another may serve:%s", row->id, words(facts));
        /* A repair starts what it finds stopped. */
        ck_assert_msg(
            row->order != DECISION_REPAIR || (facts & DECISION_SERVES) != 0 ||
                (facts & RIVALS) == 0,
            "row %d starts what another may run:%s", row->id, words(facts));
        ck_assert_msg(
            row->order != DECISION_ADOPT || ((facts & DECISION_CLEAR) != 0 &&
                                             (facts & (DECISION_OTHERS | DECISION_HIDDEN)) == 0),
            "row %d adopts one while another may serve:%s", row->id, words(facts));
    }
}

TEST(never_none)
{
    const unsigned stands = DECISION_ASK | DECISION_SERVES | DECISION_PAUSED | DECISION_OTHER |
                            DECISION_BUSY | DECISION_UNSURE;
    unsigned facts;

    for (facts = 0; facts < GENERAL; facts++) {
        bool unseen = (facts & (DECISION_HIDDEN | DECISION_UNSEEN)) != 0;
        const struct decision_row *row;

        if (!decision_possible(facts) || (facts & DECISION_READY) == 0 || (facts & stands) != 0 ||
            (unseen && (facts & DECISION_FENCEABLE) == 0)) {
            continue;
        }
        row = decision_take(facts);
        ck_assert_msg(
            row->order != DECISION_WAIT && row->order != DECISION_NOTIFY,
            "row %d waits while a server could serve:%s", row->id, words(facts));
    }
}

TEST(no_failover_is_begun_without_a_yes)
{
    for (unsigned facts = 0; facts < GENERAL; facts++) {
        if (decision_possible(facts) && (facts & (DECISION_ASK | DECISION_OTHER)) == DECISION_ASK) {
            const struct decision_row *row = decision_take(facts);

            ck_assert_msg(
                row->order == DECISION_WAIT || row->order == DECISION_NOTIFY ||
                    row->order == DECISION_REPAIR,
                "row %d acts unasked:%s", row->id, words(facts));
        }
    }
}

TEST(a_server_that_serves_is_left_only_for_a_reason)
{
    unsigned facts;

    for (facts = 0; facts < ALL; facts++) {
        const struct decision_row *row;

        if (!decision_possible(facts) || (facts & DECISION_SERVES) == 0) {
            continue;
        }
        row = decision_take(facts);
        ck_assert_msg(
            row->server != DECISION_OWNER ||
                ((facts & (DECISION_AWAY | DECISION_REPAIRABLE)) != 0 &&
                 (facts & DECISION_PAUSED) == 0),
            "row %d touches a server that serves:%s", row->id, words(facts));
    }
}

TEST(each_row_comes_up_and_is_printed)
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
        for (facts = 0; !decision_possible(facts) || decision_take(facts) != &rows[i]; facts++) {
            ck_assert_msg(facts < ALL, "row %d never comes up", rows[i].id);
        }
        ck_assert(i == 0 || rows[i].id > rows[i - 1].id);
        snprintf(
            line, sizeof line, "\n%3d  %-6s %s", rows[i].id, decision_operation_name(rows[i].order),
            decision_server_name(rows[i].server));
        ck_assert_msg(strstr(text, line) != NULL, "not printed: %s", line + 1);
    }
    for (at = text; *at != '\0'; at += length + 1) {
        length = strcspn(at, "\n");
        ck_assert_msg(length <= 80, "more than 80 columns: %.*s", (int)length, at);
        ck_assert_msg(
            length == 0 || at[length - 1] != ' ', "ends with a blank: %.*s", (int)length, at);
    }
}

/* The headings of the printed table say what bars all rows below them: it is left out there. */
TEST(what_the_headings_say_is_true)
{
    const unsigned known = DECISION_BUSY | DECISION_UNSURE;
    const unsigned alone = known | DECISION_PAUSED | DECISION_OTHER;
    const struct decision_row *rows;
    size_t count, i;

    rows = decision_rows(&count);
    for (i = 0; i < count; i++) {
        ck_assert(rows[i].id < 20 || (rows[i].bars & known) == known);
        ck_assert(rows[i].id < 40 || (rows[i].bars & alone) == alone);
    }
}
