/* Unit tests that register themselves with Check. unit.c has the main function.
 *
 *     FIXTURE(.set_up = open_journal, .tear_down = close_journal)
 *
 *     TEST(a_record_survives_a_restart)
 *     {
 *         ck_assert(…);
 *     }
 *
 * Each test runs in a process of its own. CK_RUN_CASE=NAME in the environment runs only that test.
 */
#ifndef BATON_TESTS_UNIT_H
#define BATON_TESTS_UNIT_H

#include <check.h>
#include <stdbool.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

/* How tests are run. Every member may be left out. */
struct unit_fixture {
    void (*set_up)(void), (*tear_down)(void); /* before and after each test, in its process */
    const char *(*obstacle)(void);            /* why the tests can't run here, or NULL */
    int timeout_s;                            /* default: 300 */
    int exit_status;                          /* with which the test's process must end */
    bool wide;                                /* too slow for the build with sanitizers */
};

/* Applies to the tests below it, up to the next FIXTURE. */
#define FIXTURE(...) UNIT_AT_START(__COUNTER__, unit_use((struct unit_fixture){__VA_ARGS__}))

#define TEST(name)   TEST_EACH(name, 1)

/* Runs `count` times, with _i from 0 to count - 1. `count` need not be a constant, and may be 0. */
#define TEST_EACH(name, count)                                                                     \
    static void name(int _i);                                                                      \
    TEST_AGAIN(name, count)                                                                        \
    static void name(int _i __attribute__((unused)))

/* Runs a test that is declared above once more, with the present fixture. */
#define TEST_AGAIN(name, count)                                                                    \
    UNIT_AT_START(__COUNTER__, unit_add(&(TTest){#name, name, __FILE__, __LINE__}, count))

/* The priority makes the constructors run in the order of the file. */
#define UNIT_AT_START(number, call) UNIT_CONSTRUCTOR(number, call)
#define UNIT_CONSTRUCTOR(number, call)                                                             \
    __attribute__((constructor(1000 + (number)))) static void unit_start_##number(void)            \
    {                                                                                              \
        call;                                                                                      \
    }

void unit_use(struct unit_fixture next);
void unit_add(const TTest *test, int count);

#endif
