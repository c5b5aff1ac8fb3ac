/* Tests the journal when its process is killed at a random instant, and when the disk is full. */
#include "fixtures/journal_fixture.h"
#include "live/journal/journal.h"
#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define KILLS 30

static struct bench bench;

static void setup(void)
{
    bench_start(&bench);
}

static void teardown(void)
{
    bench_end(&bench);
}

static const struct site nodes = {
    .group = "mail", .n_nodes = 2, .node = {{.name = "server01"}, {.name = "server02"}}};

/* ---- kill -9 ---- */

/* Recalls the state and then writes moves forever, like a controller. Each move takes three writes:
 * the begin, the grant, and a note together with the end. Sends each acknowledged sequence number
 * to the pipe. */
static void write_until_killed(int pipe_fd)
{
    struct group_memory m = {0};
    int64_t move_id;

    bench_open(&bench);
    ck_assert_int_eq(journal_load_state(bench.journal, &nodes, &m, NULL), BATON_OK);
    bench.seq = m.seq_max;
    for (move_id = m.move_id_max + 1;; move_id++) {
        static const enum group_record_kind kinds[] = {
            GROUP_REC_MOVE_BEGIN, GROUP_REC_GRANT, GROUP_REC_NOTE, GROUP_REC_MOVE_END};
        struct group_record r[4];
        int i, at = 0;

        for (i = 0; i < 4; i++) {
            r[i] = bench_new_record(&bench, kinds[i]);
            r[i].move_id = move_id;
            r[i].move_kind = GROUP_MOVE_FAILOVER;
            r[i].node = r[i].to = (int)(move_id % 2);
            r[i].epoch = move_id;
        }
        while (at < 4) {
            int count = at == 2 ? 2 : 1;

            ck_assert_int_eq(bench_write(&bench, r + at, count), BATON_OK);
            at += count;
            if (write(pipe_fd, &r[at - 1].seq, sizeof r[0].seq) != sizeof r[0].seq) {
                _exit(1);
            }
        }
    }
}

/* Forks a writer and kills it `moment_us` after `acks` acknowledgements. Returns the last sequence
 * number that was acknowledged. */
static int64_t kill_writer(int acks, long moment_us)
{
    struct timespec moment = {0, moment_us * 1000};
    int64_t seq = 0;
    int fd[2], status;
    pid_t child;

    ck_assert_int_eq(pipe(fd), 0);
    child = fork();
    if (child == 0) {
        close(fd[0]);
        write_until_killed(fd[1]);
        _exit(1);
    }
    close(fd[1]);
    while (acks-- > 0) {
        ck_assert_int_eq(read(fd[0], &seq, sizeof seq), sizeof seq);
    }
    nanosleep(&moment, NULL); /* only varies the instant of the kill */
    kill(child, SIGKILL);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_msg(WIFSIGNALED(status), "the writer ended by itself: %d", status);
    while (read(fd[0], &seq, sizeof seq) == sizeof seq) {
    }
    close(fd[0]);
    return seq;
}

/* Asserts that no acknowledged record is missing and no write is partial. Returns the number of
 * records. */
static int64_t check_rows(int64_t acked)
{
    struct baton_error error = {0};
    json_t *rows =
        journal_read_history(bench.file, &(struct journal_query){.limit = 100000}, &error);
    const char *kind = "";
    json_t *row;
    size_t i;

    ck_assert_msg(rows != NULL, "%s", error.text);
    json_array_foreach(rows, i, row)
    {
        const char *before = kind;

        kind = json_string_value(json_object_get(row, "kind"));
        ck_assert_msg(
            strcmp(before, "note") != 0 || strcmp(kind, "move-end") == 0,
            "half a call was kept: %s after %s", kind, before);
    }
    ck_assert_str_ne(kind, "note");
    ck_assert_msg(
        (int64_t)json_array_size(rows) >= acked, "%zu records are there, %lld were acknowledged",
        json_array_size(rows), (long long)acked);
    json_decref(rows);
    return (int64_t)i;
}

static void check_memory(int64_t records)
{
    json_t *rows = journal_read_history(bench.file, &(struct journal_query){.limit = 1}, NULL);
    json_t *last = json_array_get(rows, 0);
    const char *kind = json_string_value(json_object_get(last, "kind"));
    int64_t move_id = json_integer_value(json_object_get(last, "move_id"));
    struct group_memory m = {0};

    bench_open(&bench);
    ck_assert_int_eq(journal_load_state(bench.journal, &nodes, &m, NULL), BATON_OK);
    bench_close(&bench);
    ck_assert_msg(m.seq_max == records, "a gap in the numbers");
    if (last != NULL) {
        bool granted = strcmp(kind, "move-begin") != 0;

        ck_assert_int_eq(m.move_id_max, move_id);
        if (granted) { /* otherwise the epoch is from an earlier move, if any was granted */
            ck_assert_int_eq(m.epoch, move_id);
            ck_assert_int_eq(m.owner, move_id % 2);
        }
        if (strcmp(kind, "move-end") != 0) {
            ck_assert(m.open.kind != GROUP_MOVE_NONE);
            ck_assert_int_eq(m.open.id, move_id);
            ck_assert_int_eq(m.epoch == move_id, granted);
        }
    }
    json_decref(rows);
}

FIXTURE(.set_up = setup, .tear_down = teardown)

TEST(acknowledged_records_survive_a_kill_at_any_instant)
{
    const char *given = getenv("BATON_SEED");
    unsigned seed =
        (unsigned)(given != NULL ? strtoul(given, NULL, 10) : (unsigned long)time(NULL));
    int64_t acked = 0, records = 0;
    int i;

    printf("kills: BATON_SEED=%u\n", seed);
    srandom(seed);
    for (i = 0; i < KILLS; i++) {
        int64_t now = kill_writer(i == 0 ? 0 : (int)(random() % 12), random() % 6000);

        acked = now > acked ? now : acked;
        if (access(bench.file, F_OK) != 0) {
            ck_assert_int_eq(acked, 0); /* killed before the file was created */
            continue;
        }
        records = check_rows(acked);
        check_memory(records);
    }
    ck_assert_int_gt(records, KILLS);
}

/* ---- A full disk ---- */

/* Mounts a 1 MiB tmpfs on the journal's directory, in a private mount namespace. */
static bool mount_small_tmpfs(void)
{
    if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", bench.directory, "tmpfs", 0, "size=1m,mode=0700") != 0) {
        printf("skipped: a full disk needs root and a mount namespace: %s\n", strerror(errno));
        return false;
    }
    return true;
}

static void fill_disk(const char *file)
{
    static char block[4096];
    int fd = open(file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    while (write(fd, block, sizeof block) > 0) {
    }
    ck_assert_int_eq(errno, ENOSPC);
    close(fd);
}

/* Writes records until the disk is full. Returns the number that were acknowledged. */
static int64_t write_until_full(void)
{
    int64_t acked = 0;
    int i;

    for (i = 0; i < 2000; i++) {
        struct group_record r = bench_new_record(&bench, GROUP_REC_NOTE);

        snprintf(r.text, sizeof r.text, "%0200d", i);
        if (bench_write(&bench, &r, 1) != BATON_OK) {
            bench.seq--; /* the sequence number is reused later */
            return acked;
        }
        acked = r.seq;
    }
    ck_abort_msg("2000 records fitted on a full disk");
    return acked;
}

TEST(full_disk_is_reported_and_writing_resumes_with_space)
{
    struct group_record r;
    struct group_memory m = {0};
    char ballast[600];
    int64_t acked;

    if (!mount_small_tmpfs()) {
        return;
    }
    snprintf(ballast, sizeof ballast, "%s/ballast", bench.directory);
    bench_open(&bench);
    fill_disk(ballast);
    acked = write_until_full();
    ck_assert_int_eq(bench.failed.code, BATON_IO);
    ck_assert_msg(
        strstr(bench.failed.text, bench.file) != NULL &&
            strstr(bench.failed.text, "no space left") != NULL &&
            strstr(bench.failed.text, "free some") != NULL,
        "%s", bench.failed.text);
    journal_write_probe(
        bench.journal, "mail", "server01", "smtp", GROUP_OK, 1, "", 1, BENCH_WALL_MS);
    r = bench_new_record(&bench, GROUP_REC_GRANT);
    r.epoch = 9;
    r.node = 1;
    ck_assert_int_eq(bench_write(&bench, &r, 1), BATON_IO);
    ck_assert_int_eq(unlink(ballast), 0);
    ck_assert_msg(bench_write(&bench, &r, 1) == BATON_OK, "%s", bench.failed.text);
    ck_assert_int_eq(r.seq, acked + 1);
    bench_reopen(&bench);
    ck_assert_int_eq(journal_load_state(bench.journal, &nodes, &m, NULL), BATON_OK);
    ck_assert_int_eq(m.seq_max, acked + 1);
    ck_assert_int_eq(m.epoch, 9);
    ck_assert_uint_eq(
        json_array_size(bench_query_history(&bench, &(struct journal_query){.limit = 5000})),
        (size_t)acked + 1);
    json_decref(bench.rows);
    bench_close(&bench);
    umount(bench.directory);
}

TEST(on_a_full_disk_a_new_journal_is_refused_and_nothing_is_left)
{
    struct journal_setup full = {bench.directory, bench.base, 1000};
    struct baton_error error = {0};
    char ballast[600];

    if (!mount_small_tmpfs()) {
        return;
    }
    snprintf(ballast, sizeof ballast, "%s/ballast", bench.directory);
    fill_disk(ballast);
    ck_assert_int_eq(journal_open(&full, &bench.journal, &error), BATON_IO);
    ck_assert_msg(strstr(error.text, "no space left") != NULL, "%s", error.text);
    ck_assert_int_eq(access(bench.file, F_OK), -1);
    ck_assert_int_eq(unlink(ballast), 0);
    bench_open(&bench);
    bench_close(&bench);
    umount(bench.directory);
}
