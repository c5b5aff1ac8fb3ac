#include "story.h"

#include "bad_calls.h"

#include <check.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Seconds for each story and each way to go wrong. */
static double patience_s(void)
{
    return getenv("BATON_TEST_LONG") != NULL ? 300 : getenv("BATON_TEST_ALL") != NULL ? 3 : 1;
}

static const struct story *stories;

static struct tried {
    long calls[BAD_KINDS], points[BAD_KINDS], told[BAD_KINDS];
    bool skipped;
} *tried; /* shared with the tests, which are processes of their own */

/* Check notes each assertion that is passed, and ends the test where it can't. */
void __real__mark_point(const char *file, int line);
void __wrap__mark_point(const char *file, int line);
void __wrap__mark_point(const char *file, int line)
{
    bad_calls_spare(true);
    __real__mark_point(file, line);
    bad_calls_spare(false);
}

static double now_s(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static int descriptors(void)
{
    DIR *folder = opendir("/proc/self/fd");
    int n = 0;

    ck_assert_ptr_nonnull(folder);
    while (readdir(folder) != NULL) {
        n++;
    }
    closedir(folder);
    return n;
}

static long tell_well(const struct story *story, enum bad_kind kind, const char *when)
{
    struct baton_error error = {0};
    enum baton_err err;
    long calls;

    bad_calls(kind, 0);
    err = story->tell(&error);
    calls = bad_calls_end();
    ck_assert_msg(err == BATON_OK, "%s, %s: %s", story->name, when, error.text);
    return calls;
}

static void try_point(int s, enum bad_kind kind, long n)
{
    const struct story *story = &stories[s];
    struct baton_error error = {0};
    int before = descriptors(), left;
    enum baton_err err;
    bool silent, told;

    bad_calls(kind, n);
    err = story->tell(&error);
    bad_calls_end();
    left = descriptors() - before;
    silent = err != BATON_OK && error.text[0] == '\0';
    told = err == BATON_OK || kind != BAD_SHORT; /* which happens every day */
    if (left != 0 || silent || !told || getenv("BATON_STORY") != NULL) {
        fprintf(
            stderr, "%s:%s:%ld: %d \"%s\", %d descriptors left: ", story->name, bad_name(kind), n,
            err, error.text, left);
        bad_calls_print();
    }
    ck_assert_msg(!silent, "%s:%s:%ld: no word", story->name, bad_name(kind), n);
    ck_assert_msg(told, "%s:%s:%ld: %s", story->name, bad_name(kind), n, error.text);
    ck_assert_msg(
        left == 0, "%s:%s:%ld: %d descriptors are left behind", story->name, bad_name(kind), n,
        left);
    tried[s].told[kind] += err == BATON_OK;
}

/* "NAME", "NAME:KIND" or "NAME:KIND:N": is this story meant, and this kind, and which call (0:
 * each)? */
static bool is_wanted(const char *name, enum bad_kind kind, long *n)
{
    const char *only = getenv("BATON_STORY");
    size_t len = strlen(name), kind_len = strlen(bad_name(kind));

    *n = 0;
    if (only == NULL) {
        return true;
    }
    if (strncmp(only, name, len) != 0 || (only[len] != '\0' && only[len] != ':')) {
        return false;
    }
    if (only[len] == '\0') {
        return true;
    }
    only += len + 1;
    if (strncmp(only, bad_name(kind), kind_len) != 0) {
        return false;
    }
    *n = only[kind_len] == ':' ? atol(only + kind_len + 1) : 0;
    return true;
}

static void go_wrong(int s, enum bad_kind kind)
{
    const struct story *story = &stories[s];
    double whole_s = patience_s(), began_s = now_s(), all_s;
    long calls = tell_well(story, kind, "at first"), stride = 1, only;

    if (!is_wanted(story->name, kind, &only)) {
        return;
    }
    if (only > 0) {
        bad_calls_trace();
        try_point(s, kind, only);
        return;
    }
    all_s = (now_s() - began_s) * 2 * (double)calls;
    if (all_s > whole_s) {
        stride = 1 + (long)(all_s / whole_s);
    }
    tried[s].calls[kind] = calls;
    for (long n = 1; n <= calls; n += stride) {
        try_point(s, kind, n);
        tell_well(story, kind, "with all well again");
        tried[s].points[kind]++;
    }
}

static void tell_one(void *arg)
{
    int s = *(const int *)arg;

    stories[s].start();
    for (int i = 0; i < 2; i++) { /* what libraries open once and keep */
        tell_well(&stories[s], BAD_EINTR, "at first");
    }
    for (int kind = 0; kind < BAD_KINDS; kind++) {
        go_wrong(s, (enum bad_kind)kind);
    }
    stories[s].stop();
}

START_TEST(while_system_calls_go_wrong)
{
    int status = bad_calls_run(tell_one, &_i);

    if (status == -1) {
        tried[_i].skipped = true;
        return;
    }
    if (WIFSIGNALED(status)) {
        bad_calls_print();
        ck_abort_msg("%s: %s", stories[_i].name, strsignal(WTERMSIG(status)));
    }
    if (status != 0) {
        _exit(1); /* it has said why */
    }
}
END_TEST

static void print_tried(int count)
{
    for (int i = 0; i < count && !tried[i].skipped; i++) {
        printf("%s:", stories[i].name);
        for (int kind = 0; kind < BAD_KINDS; kind++) {
            printf(
                " %s %ld of %ld (%ld came through)%s", bad_name((enum bad_kind)kind),
                tried[i].points[kind], tried[i].calls[kind], tried[i].told[kind],
                kind < BAD_KINDS - 1 ? "," : "\n");
        }
    }
}

int stories_tell(const struct story *them, int count)
{
    Suite *suite = suite_create("while system calls go wrong");
    TCase *points = tcase_create("points");
    SRunner *runner = srunner_create(suite);
    size_t size;
    int failed;

    stories = them;
    size = sizeof *tried * (size_t)count;
    /* cppcheck-suppress invalidFunctionArg ; no file is behind it */
    tried = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (tried == MAP_FAILED) {
        perror("mmap");
        return EXIT_FAILURE;
    }
    tcase_set_timeout(points, getenv("BATON_TEST_LONG") != NULL ? 7200 : 900);
    tcase_add_loop_test(points, while_system_calls_go_wrong, 0, count);
    suite_add_tcase(suite, points);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    print_tried(count);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
