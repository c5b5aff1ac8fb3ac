/* Linked into a program of tests: changes one row of the machine's table before they run.
 *
 * FSM_MUTANT=N says which change; N counts through the rows, and for each through: the row is gone;
 * it leads elsewhere; a fact that it needs, or that bars it, counts no more. What was changed is
 * printed first. Ends with GONE where there is no such change.
 */
#include "engine/fsm/fsm.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define GONE    100
#define FORGETS (2 + 2 * FSM_FACTS) /* changes of one row, if it had all facts */

/* In the place of Check's function: the first test that notices is enough. */
void __wrap__ck_assert_failed(void);

void __wrap__ck_assert_failed(void)
{
    _exit(EXIT_FAILURE);
}

static struct fsm_row *writable(const struct fsm_row *row)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE), at = (uintptr_t)row;
    uintptr_t from = at / page * page, to = (at + sizeof *row + page - 1) / page * page;

    if (mprotect((void *)from, to - from, PROT_READ | PROT_WRITE) != 0) {
        perror("the machine's table can't be changed");
        exit(GONE + 1);
    }
    return (struct fsm_row *)at;
}

/* Is there a change `how` of this row? */
static int exists(const struct fsm_row *row, unsigned how)
{
    return how < 2 || (how < 2 + FSM_FACTS ? (row->needs >> (how - 2)) & 1
                                           : (row->bars >> (how - 2 - FSM_FACTS)) & 1);
}

static void change(const struct fsm_row *was, unsigned how)
{
    struct fsm_row *row = writable(was);

    printf("row %d ", row->id);
    if (how == 0) {
        row->from = 0;
        printf("is gone\n");
    } else if (how == 1) {
        row->to = row->to == FSM_DEGRADED ? FSM_STANDBY : FSM_DEGRADED;
        printf("leads to %s\n", fsm_state_name(row->to));
    } else {
        unsigned bit = 1u << (how - 2) % FSM_FACTS;

        *(how < 2 + FSM_FACTS ? &row->needs : &row->bars) &= ~bit;
        printf(
            "%s \"%s\"\n", how < 2 + FSM_FACTS ? "needs no more" : "is not barred by",
            fsm_fact_name((enum fsm_fact)bit));
    }
    fflush(stdout);
}

__attribute__((constructor)) static void mutate(void)
{
    const char *wanted = getenv("FSM_MUTANT");
    const struct fsm_row *rows;
    size_t count, i;
    long n = wanted != NULL ? strtol(wanted, NULL, 10) : -1;

    rows = fsm_rows(&count);
    for (i = 0; n >= 0 && i < count * FORGETS; i++) {
        if (exists(&rows[i / FORGETS], i % FORGETS) && n-- == 0) {
            change(&rows[i / FORGETS], i % FORGETS);
            return;
        }
    }
    if (wanted != NULL) {
        exit(GONE);
    }
}
