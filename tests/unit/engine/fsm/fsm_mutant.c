/* Mutation testing: linked into a test program, this file changes one row of the state machine's
 * table before the tests run.
 *
 * FSM_MUTANT=N selects the mutation. For each row in turn these are: remove the row, change its
 * target state, and drop one of its required or barring facts. The mutation is printed first. The
 * program exits with NO_SUCH_MUTANT if N is out of range. */
#include "engine/fsm/fsm.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define NO_SUCH_MUTANT    100
#define MUTATIONS_PER_ROW (2 + 2 * FSM_FACTS) /* upper bound */

/* Replaces Check's failure handler to exit at the first failed assertion. */
void __wrap__ck_assert_failed(void);

void __wrap__ck_assert_failed(void)
{
    _exit(EXIT_FAILURE);
}

static struct fsm_row *make_row_writable(const struct fsm_row *row)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE), at = (uintptr_t)row;
    uintptr_t from = at / page * page, to = (at + sizeof *row + page - 1) / page * page;

    if (mprotect((void *)from, to - from, PROT_READ | PROT_WRITE) != 0) {
        perror("can't make the state machine's table writable");
        exit(NO_SUCH_MUTANT + 1);
    }
    return (struct fsm_row *)at;
}

/* Returns non-zero if mutation number `how` applies to this row. */
static int has_mutation(const struct fsm_row *row, unsigned how)
{
    return how < 2 || (how < 2 + FSM_FACTS ? (row->needs >> (how - 2)) & 1
                                           : (row->excludes >> (how - 2 - FSM_FACTS)) & 1);
}

static void mutate_row(const struct fsm_row *was, unsigned how)
{
    struct fsm_row *row = make_row_writable(was);

    printf("row %d ", row->id);
    if (how == 0) {
        row->from = 0;
        printf("is gone\n");
    } else if (how == 1) {
        row->to = row->to == FSM_DEGRADED ? FSM_STANDBY : FSM_DEGRADED;
        printf("leads to %s\n", fsm_state_name(row->to));
    } else {
        unsigned bit = 1u << (how - 2) % FSM_FACTS;

        *(how < 2 + FSM_FACTS ? &row->needs : &row->excludes) &= ~bit;
        printf(
            "%s \"%s\"\n", how < 2 + FSM_FACTS ? "needs no more" : "is not barred by",
            fsm_describe_condition((enum fsm_fact)bit));
    }
    fflush(stdout);
}

__attribute__((constructor)) static void apply_selected_mutation(void)
{
    const char *wanted = getenv("FSM_MUTANT");
    const struct fsm_row *rows;
    size_t count, i;
    long n = wanted != NULL ? strtol(wanted, NULL, 10) : -1;

    rows = fsm_rows(&count);
    for (i = 0; n >= 0 && i < count * MUTATIONS_PER_ROW; i++) {
        if (has_mutation(&rows[i / MUTATIONS_PER_ROW], i % MUTATIONS_PER_ROW) && n-- == 0) {
            mutate_row(&rows[i / MUTATIONS_PER_ROW], i % MUTATIONS_PER_ROW);
            return;
        }
    }
    if (wanted != NULL) {
        exit(NO_SUCH_MUTANT);
    }
}
