/* Marks: what a node remembers of the last epoch, by its shell. */
#include "fixtures/live_fixture.h"
#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct fixture f;
static struct config_group group;
static char directory[96];

static struct {
    bool ended;
    enum world_outcome outcome;
    struct world_fencing_token fencing_token;
    char detail[512];
} a;

static void up(void)
{
    fixture_prepare(&f);
    snprintf(directory, sizeof directory, "%s/marks", f.dir);
    memset(&group, 0, sizeof group);
    group.name = (char *)"mail";
    group.marks = directory;
    group.n_nodes = 1;
    group.node[0].name = (char *)"server01";
    group.node[0].address = (char *)"127.0.0.1";
    group.node[0].transport = CONFIG_LOCAL;
    f.config.n_groups = 1;
    f.config.group = &group;
    fixture_begin(&f);
}

static void down(void)
{
    fixture_down(&f);
}

static void keep(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    a.ended = true;
    a.outcome = result->outcome;
    a.fencing_token = result->fencing_token;
    snprintf(a.detail, sizeof a.detail, "%s", result->detail);
}

static bool has_ended(void *arg)
{
    (void)arg;
    return a.ended;
}

static void ask(enum world_fencing_token_op op, const char *name, int64_t epoch, uint64_t token)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 10000, .group = name};

    memset(&a, 0, sizeof a);
    request.u.fencing_token.op = op;
    request.u.fencing_token.node = "server01";
    request.u.fencing_token.epoch = epoch;
    request.u.fencing_token.token = token;
    world_start(f.world, &request, keep, NULL);
    fixture_until(&f, has_ended, NULL);
}

static void expect(enum world_outcome outcome, int64_t epoch, uint64_t token)
{
    ck_assert_msg(
        a.outcome == outcome && a.fencing_token.epoch == epoch && a.fencing_token.token == token,
        "outcome %d, epoch %" PRId64 ", token %" PRIx64 ": %s", (int)a.outcome,
        a.fencing_token.epoch, a.fencing_token.token, a.detail);
}

FIXTURE(.set_up = up, .tear_down = down)

TEST(a_node_that_was_never_marked_has_epoch_0)
{
    ask(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    expect(WORLD_OK, 0, 0);
    ck_assert(!fixture_has(&f, "marks")); /* reading leaves nothing behind */
}

TEST(a_mark_is_read_as_it_was_written)
{
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xfedcba9876543210);
    expect(WORLD_OK, 7, 0xfedcba9876543210);
    ask(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    expect(WORLD_OK, 7, 0xfedcba9876543210);
    ck_assert_str_eq(fixture_text(&f, "marks/mail@server01"), "7 fedcba9876543210\n");
}

TEST(the_same_again_is_fine_and_a_newer_epoch_takes_its_place)
{
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xa);
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xa);
    expect(WORLD_OK, 7, 0xa);
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    expect(WORLD_OK, 9, 0xb);
}

TEST(an_older_epoch_is_refused_and_told_what_is_there)
{
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xa);
    expect(WORLD_FAIL, 9, 0xb);
    ck_assert_str_eq(a.detail, "server01 was given epoch 9 by somebody else");
    ask(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    expect(WORLD_OK, 9, 0xb);
}

TEST(the_same_epoch_with_another_token_is_refused)
{
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xc);
    expect(WORLD_FAIL, 9, 0xb);
}

TEST(what_is_no_mark_is_left_as_it_is_and_says_nothing)
{
    char path[128], longest[3000] = "";

    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 9, 0xb);
    snprintf(path, sizeof path, "%s/mail@server01", directory);
    fixture_file(&f, "marks/mail@server01", 0600, "9223372036854775807 a\n");
    ask(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN); /* no epoch could come after it */
    fixture_file(&f, "marks/mail@server01", 0600, "x7 a\n");
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "marks/mail@server01 holds no mark"));
    ck_assert_str_eq(fixture_text(&f, "marks/mail@server01"), "x7 a\n");
    memset(longest, 'a', sizeof longest - 2);
    longest[sizeof longest - 2] = '\n';
    memcpy(longest, "10 ", 3);
    fixture_file(&f, "marks/mail@server01", 0600, longest);
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    fixture_file(&f, "marks/mail@server01", 0600, "");
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 10, 0xc);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
}

TEST(a_directory_that_can_t_be_made_says_nothing)
{
    fixture_file(&f, "marks", 0600, "in the way");
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 1, 0xa);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ask(WORLD_FENCING_TOKEN_WRITE, "other", 1, 0xa);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "group other keeps no fencing tokens");
}

/* As after a change of the ssh user. Root may enter any directory, so it asks as somebody else. */
TEST(a_token_that_the_user_may_not_see_is_not_missing)
{
    bool root = geteuid() == 0;

    if (!root && system("sudo -n true 2>/dev/null") ==
                     0) { /* NOLINT(bugprone-command-processor,cert-env33-c) */
        puts("skipped: with sudo this user sees every token");
        return;
    }
    ask(WORLD_FENCING_TOKEN_WRITE, "mail", 7, 0xa);
    ck_assert_int_eq(chmod(directory, 0), 0);
    ck_assert(!root || setresuid(65534, 65534, 0) == 0);
    ask(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    ck_assert(!root || setresuid(0, 0, 0) == 0);
    ck_assert_int_eq(chmod(directory, 0700), 0);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, ": Permission denied"));
}

static int64_t won;
static int ended;

static void race_ends(void *arg, uint64_t request, const struct world_result *result)
{
    (void)arg;
    (void)request;
    ended++;
    won += result->outcome == WORLD_OK;
}

static bool all_ended(void *arg)
{
    (void)arg;
    return ended == 8;
}

TEST(of_several_that_mark_one_epoch_exactly_one_wins)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 20000, .group = "mail"};
    int i;

    won = ended = 0;
    request.u.fencing_token.op = WORLD_FENCING_TOKEN_WRITE;
    request.u.fencing_token.node = "server01";
    request.u.fencing_token.epoch = 3;
    for (i = 0; i < 8; i++) {
        request.u.fencing_token.token = (uint64_t)i + 1;
        world_start(f.world, &request, race_ends, NULL);
    }
    fixture_until(&f, all_ended, NULL);
    ck_assert_int_eq(won, 1);
}

TEST(a_world_ends_while_a_mark_is_asked_for)
{
    struct world_request request = {
        .kind = WORLD_FENCING_TOKEN, .timeout_ms = 20000, .group = "mail"};

    request.u.fencing_token.node = "server01";
    world_start(f.world, &request, keep, NULL);
    live_free(f.world);
    f.world = NULL;
}

/* A key can be allowed just the commands that Baton sends (baton-security(7)). Who has it runs
 * them, and gives them any input. */
static const char *learned[8];

/* The command that asks for a mark, word by word. */
static void learn(void)
{
    static char words[8192];
    char path[1024], script[256];
    const char *word = words;
    FILE *file;
    size_t len;
    int n;

    snprintf(
        script, sizeof script,
        "#!/bin/sh\nprintf '%%s\\0' /bin/sh \"$@\" >%s/words\nexec /bin/sh \"$@\"\n", f.dir);
    fixture_file(&f, "sh", 0755, script);
    snprintf(path, sizeof path, "%s:%s", f.dir, getenv("PATH"));
    setenv("PATH", path, 1);
    ask(WORLD_FENCING_TOKEN_READ, "mail", 0, 0);
    expect(WORLD_OK, 0, 0);
    snprintf(path, sizeof path, "%s/words", f.dir);
    file = fopen(path, "re");
    ck_assert_ptr_nonnull(file);
    len = fread(words, 1, sizeof words, file);
    fclose(file);
    ck_assert_uint_lt(len, sizeof words);
    for (n = 0; word < words + len; word += strlen(word) + 1) {
        ck_assert_int_lt(n, 7);
        learned[n++] = word;
    }
    learned[n] = NULL;
}

/* With the fixture's folder for each "@". */
static void tell(const char *line, struct answer *said)
{
    struct world_request request = {.kind = WORLD_EXEC, .timeout_ms = 10000};
    char input[512] = "";
    size_t len = 0;

    for (; *line != '\0'; line++) {
        ck_assert_uint_lt(len, sizeof input - sizeof f.dir);
        len += (size_t)snprintf(
            input + len, sizeof input - len, "%.*s", *line == '@' ? (int)sizeof f.dir : 1,
            *line == '@' ? f.dir : line);
    }
    request.u.exec.argv = learned;
    request.u.exec.input = input;
    request.u.exec.input_len = len;
    request.u.exec.output_max = 4096;
    fixture_ask(&f, &request, said);
}

/* Each end of an answer has the server's uptime, too: without it. */
static const char *without_uptime(char *out)
{
    char *end = out;

    while ((end = strstr(end, "over ")) != NULL) {
        char *up = end + strlen("over 0"), *rest = up + strcspn(up, "\n");

        ck_assert_msg(strtod(up, NULL) > 0, "no uptime: %s", out);
        memmove(up, rest, strlen(rest) + 1);
        end = up;
    }
    return out;
}

TEST(what_is_told_to_the_command_names_no_file_and_is_written_nowhere)
{
    static const char *const hostile[] = {
        "5 *\\t*\\t*\\t*\\tnobody\\ttrue evil @\n",
        "5 aaaaaaaaaaaaaaaa evil @\n",
        "5 aaaaaaaaaaaaaaaa ../evil @/marks\n",
        "5 ../evil\n",
        "../evil aaaaaaaaaaaaaaaa\n",
        "5 $(touch${IFS}@/evil)\n",
        "$(touch${IFS}@/evil) aaaaaaaaaaaaaaaa\n",
        "`touch\t@/evil` aaaaaaaaaaaaaaaa\n",
        "5;touch\t@/evil\n",
        "a[$(touch\t@/evil)] aaaaaaaaaaaaaaaa\n",
        "9999999999999999999 aaaaaaaaaaaaaaaa\n",
        "99999999999999999999999999999999999999999999 aaaaaaaaaaaaaaaa\n",
        "-5 aaaaaaaaaaaaaaaa\n",
        "05 aaaaaaaaaaaaaaaa\n",
        "5 aaaaaaaaaaaaaaa\n",
        "5 aaaaaaaaaaaaaaaaa\n",
        "5 AAAAAAAAAAAAAAAA\n",
        "5 aaaaaaaaaaaaaaaa more @\n",
        "5\n",
        "\n",
    };
    struct answer said = {0};
    size_t i;

    learn();
    for (i = 0; i < sizeof hostile / sizeof hostile[0]; i++) {
        tell(hostile[i], &said);
        ck_assert_msg(!fixture_has(&f, "evil"), "it wrote what it was told: %s", hostile[i]);
        ck_assert_msg(!fixture_has(&f, "marks"), "it took that for a mark: %s", hostile[i]);
        ck_assert_str_eq(without_uptime(said.out), "that is not an epoch and a token\nover 9\n");
    }
    tell("x\n5 aaaaaaaaaaaaaaaa\n", &said); /* and goes on */
    ck_assert_str_eq(
        without_uptime(said.out),
        "that is not an epoch and a token\nover 9\n5 aaaaaaaaaaaaaaaa\nover 0\n");
    ck_assert_str_eq(fixture_text(&f, "marks/mail@server01"), "5 aaaaaaaaaaaaaaaa\n");
    answer_fini(&said);
}
