#include "fixtures/live_fixture.h"
#include "unit.h"

#include "engine/group/group.h"
#include "live/exec/hooks.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct fixture f;
static struct answer a;

static void up(void)
{
    umask(022);
    fixture_up(&f);
}

static void down(void)
{
    answer_fini(&a);
    fixture_down(&f);
}

static void folder(const char *event)
{
    char path[192];

    snprintf(path, sizeof path, "%s/%s.d", f.hooks, event);
    ck_assert_int_eq(mkdir(path, 0755), 0);
}

/* A hook that runs `script` in the fixture's folder. */
static void hook(const char *event, const char *name, const char *script)
{
    char path[128], text[1024];

    snprintf(path, sizeof path, "hooks/%s.d/%s", event, name);
    snprintf(text, sizeof text, "#!/bin/sh\ncd %s\n%s\n", f.dir, script);
    fixture_file(&f, path, 0755, text);
}

static void ring_within(const char *event, int64_t timeout_ms)
{
    const struct world_pair facts[] = {
        {"EVENT", event}, {"GROUP", "mail"}, {"NODE", "server02"}, {"WHY", "two\nlines \"x\""}};
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = timeout_ms};

    request.u.hook.event = event;
    request.u.hook.wall_ms = 1767225661500;
    request.u.hook.fact = facts;
    request.u.hook.n_facts = 4;
    fixture_ask(&f, &request, &a);
}

static void ring(const char *event)
{
    ring_within(event, 20000);
}

FIXTURE(.set_up = up, .tear_down = down)

TEST(programs_run_in_the_order_of_their_names)
{
    folder("blocked");
    hook("blocked", "20-b", "echo b >>order");
    hook("blocked", "10-a", "sleep 0.1; echo a >>order");
    hook("blocked", "9-z", "echo z >>order");
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(a.detail, "3 hooks of blocked ran");
    ck_assert_str_eq(fixture_text(&f, "order"), "a\nb\nz\n");
}

TEST(facts_are_in_the_environment)
{
    folder("blocked");
    hook("blocked", "10-a", "env | grep ^BATON_ | sort; printf '%s' \"$BATON_WHY\" >why");
    ring("blocked");
    ck_assert_ptr_nonnull(
        strstr(a.out, "BATON_EVENT=blocked\nBATON_GROUP=mail\nBATON_NODE=server02\n"));
    ck_assert_ptr_nonnull(strstr(a.out, "BATON_TIME=2026-01-01T00:01:01Z\n"));
    ck_assert_str_eq(fixture_text(&f, "why"), "two\nlines \"x\"");
}

TEST(facts_are_json_on_standard_input)
{
    json_t *facts;

    folder("blocked");
    hook("blocked", "10-a", "cat");
    hook("blocked", "20-b", "cat >again");
    ring("blocked");
    facts = json_loads(a.out, 0, NULL);
    ck_assert_ptr_nonnull(facts);
    ck_assert_str_eq(json_string_value(json_object_get(facts, "event")), "blocked");
    ck_assert_str_eq(json_string_value(json_object_get(facts, "group")), "mail");
    ck_assert_str_eq(json_string_value(json_object_get(facts, "time")), "2026-01-01T00:01:01Z");
    ck_assert_str_eq(json_string_value(json_object_get(facts, "why")), "two\nlines \"x\"");
    json_decref(facts);
    ck_assert_str_eq(fixture_text(&f, "again"), a.out);
}

TEST(json_of_the_caller_is_passed_as_it_is)
{
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = 20000};

    folder("blocked");
    hook("blocked", "10-a", "cat");
    request.u.hook.event = "blocked";
    request.u.hook.json = "{\"a\": 1}";
    fixture_ask(&f, &request, &a);
    ck_assert_str_eq(a.out, "{\"a\": 1}");
}

TEST(a_veto_stops_what_comes_after_it)
{
    folder("before-move");
    hook("before-move", "10-yes", "exit 0");
    hook("before-move", "20-no", "echo 'backup is running' >&2; exit 7");
    hook("before-move", "30-after", "touch after");
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_int_eq(a.code, 7);
    ck_assert_str_eq(a.detail, "20-no: exit 7: backup is running");
    ck_assert(!fixture_has(&f, "after"));
}

TEST(a_hook_of_another_group_proves_nothing_and_denies_nothing)
{
    folder("fence");
    hook("fence", "10-other", "exit 199");
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "no hook is for this group"));
    hook("fence", "20-mine", "exit 0");
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(a.detail, "1 hooks of fence ran");
    hook("fence", "30-no", "exit 1");
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
}

TEST(a_hook_of_another_group_is_no_veto)
{
    folder("before-move");
    hook("before-move", "10-other", "exit 199");
    hook("before-move", "20-after", "touch after");
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert(fixture_has(&f, "after"));
}

TEST(a_notice_reaches_all_even_where_one_fails)
{
    folder("failover");
    hook("failover", "10-mail", "exit 1");
    hook("failover", "20-web", "touch web");
    ring("failover");
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_str_eq(a.detail, "10-mail: exit 1");
    ck_assert(fixture_has(&f, "web"));
}

TEST(one_that_hangs_is_killed_and_leaves_time_for_the_others)
{
    folder("failover");
    hook("failover", "10-hangs", "trap '' TERM; while :; do sleep 600; done");
    hook("failover", "20-web", "touch web");
    ring_within("failover", 8000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "10-hangs: timed out after "));
    ck_assert_ptr_nonnull(strstr(a.detail, " s, killed"));
    ck_assert_ptr_null(strstr(a.detail, "20-web"));
    ck_assert(fixture_has(&f, "web"));
}

TEST(a_veto_that_hangs_is_no_yes_beside_one_that_says_yes)
{
    folder("before-move");
    hook("before-move", "10-yes", "exit 0");
    hook("before-move", "20-hangs", "sleep 600");
    hook("before-move", "30-after", "touch after");
    ring_within("before-move", 5000); /* of which the first has its part, on a busy machine, too */
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "20-hangs: timed out after"));
    ck_assert(!fixture_has(&f, "after"));
}

TEST(a_flood_of_output_is_cut)
{
    folder("blocked");
    hook("blocked", "10-flood", "head -c 5000000 /dev/zero | tr '\\0' x");
    ring("blocked");
    ck_assert_uint_le(a.out_len, HOOKS_OUTPUT_MAX);
    ck_assert_uint_ge(a.out_len, HOOKS_OUTPUT_MAX - 1);
    ck_assert(a.cut);
    hook("blocked", "10-flood", "yes >&2");
    ring_within("blocked", 500);
    ck_assert_uint_le(a.err_len, HOOKS_OUTPUT_MAX);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
}

static bool is_gone(void *arg)
{
    return process_is_gone(*(const long *)arg);
}

TEST(what_a_hook_leaves_behind_is_killed)
{
    long pid;

    folder("blocked");
    hook("blocked", "10-forks", "sleep 600 & echo $!");
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_OK);
    pid = strtol(a.out, NULL, 10);
    ck_assert_int_gt(pid, 1);
    fixture_until(&f, is_gone, &pid);
}

/* Writes its number to `pid`, and hangs, out of the reach of its parent's group and session. */
#define DETACHED                                                                                   \
    "setsid -f sh -c 'trap \"\" TERM HUP; echo $$ >pid.new; mv pid.new pid; "                      \
    "exec sleep 600' >/dev/null 2>&1 </dev/null; until [ -s pid ]; do sleep 0.01; done; "

TEST(what_detaches_itself_is_killed_too)
{
    long pid;

    folder("fence");
    hook("fence", "10-daemon", DETACHED "exit 0");
    ring("fence");
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    pid = strtol(fixture_text(&f, "pid"), NULL, 10);
    ck_assert_int_gt(pid, 1);
    ck_assert(process_is_gone(pid));
}

TEST(what_detaches_itself_is_killed_at_the_deadline)
{
    long pid;

    folder("blocked");
    hook(
        "blocked", "10-daemon",
        DETACHED "exec >&- 2>&-; trap '' TERM; while :; do sleep 600; done");
    hook("blocked", "20-web", "touch web");
    f.config.hooks_deadline_ms = 1000;
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert(fixture_has(&f, "web"));
    pid = strtol(fixture_text(&f, "pid"), NULL, 10);
    ck_assert_int_gt(pid, 1);
    fixture_until(&f, is_gone, &pid);
}

TEST(many_that_detach_themselves_are_all_killed)
{
    const char *at;
    long pid;
    int n = 0;

    folder("blocked");
    hook(
        "blocked", "10-many",
        "for i in $(seq 20); do setsid -f sh -c 'echo $$ >>pids; sleep 600 & sleep 600' "
        ">/dev/null; "
        "done; until [ $(wc -l <pids) = 20 ]; do sleep 0.01; done");
    ring("blocked");
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    for (at = fixture_text(&f, "pids"); *at != '\0'; at = strchr(at, '\n') + 1, n++) {
        pid = strtol(at, NULL, 10);
        ck_assert_int_gt(pid, 1);
        ck_assert(process_is_gone(pid));
    }
    ck_assert_int_eq(n, 20);
}

TEST(one_that_stops_or_kills_its_whole_group_is_over)
{
    folder("blocked");
    hook("blocked", "10-stops", "kill -STOP 0; touch ran");
    hook("blocked", "20-kills", "kill -KILL 0; touch ran");
    hook("blocked", "30-asks", "trap 'touch asked; exit 0' TERM; kill -TERM 0; exit 1");
    f.config.hooks_deadline_ms = 1000;
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "10-stops: timed out after 1 s, killed"));
    ck_assert_ptr_nonnull(strstr(a.detail, "20-kills: killed by signal 9"));
    ck_assert(fixture_has(&f, "asked"));
    ck_assert(!fixture_has(&f, "ran"));
}

struct heard {
    int n;
    bool said[4];
    int code[4];
    char text[256];
};

static void on_program(void *arg, const struct world_hook_end *end)
{
    struct heard *heard = arg;
    size_t len = strlen(heard->text);

    ck_assert_int_lt(heard->n, 4);
    heard->said[heard->n] = end->said;
    heard->code[heard->n++] = end->code;
    snprintf(
        heard->text + len, sizeof heard->text - len, "%s|%s|%s|%s\n", end->name, end->detail,
        end->out, end->err);
}

TEST(who_wants_is_told_of_each_program)
{
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = 20000};
    struct heard heard = {0};

    folder("blocked");
    hook("blocked", "10-a", "printf hello");
    hook("blocked", "20-b", "printf 'no route' >&2; exit 75");
    hook("blocked", "30-c", "sleep 600");
    f.config.hooks_deadline_ms = 1000;
    request.u.hook.event = "blocked";
    request.u.hook.ended = on_program;
    request.u.hook.ended_arg = &heard;
    fixture_ask(&f, &request, &a);
    ck_assert_int_eq(heard.n, 3);
    ck_assert(heard.said[0] && heard.said[1] && !heard.said[2]);
    ck_assert_int_eq(heard.code[1], 75);
    ck_assert_str_eq(
        heard.text, "10-a||hello|\n20-b|exit 75: no route||no route\n30-c|timed out after 1 s||\n");
}

TEST(the_table_has_every_notice_and_what_is_asked)
{
    size_t i;
    int notice, notices = 0;

    for (i = 0; i < hooks_n_events; i++) {
        for (notice = 0; notice < GROUP_NOTICES; notice++) {
            notices += strcmp(hooks_events[i].name, group_notice_name(notice)) == 0;
        }
    }
    ck_assert_int_eq(notices, GROUP_NOTICES);
    ck_assert_uint_eq(hooks_n_events, GROUP_NOTICES + 3);
    ck_assert_int_eq(hooks_role("blocked"), HOOKS_NOTIFY);
    ck_assert_int_eq(hooks_role("before-move"), HOOKS_ASKED);
    ck_assert_int_eq(hooks_role("fence"), HOOKS_PROVE);
    ck_assert_int_eq(hooks_role("of-a-policy"), HOOKS_PROVE);
}

TEST(a_link_that_leads_nowhere_is_no_silent_yes)
{
    char path[192];

    folder("before-move");
    snprintf(path, sizeof path, "%s/before-move.d/10-veto", f.hooks);
    ck_assert_int_eq(symlink("../lib/veto", path), 0);
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "10-veto: refused: it leads to no file");
    hook("before-move", "20-yes", "touch ran");
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert(!fixture_has(&f, "ran"));
}

TEST(death_by_a_signal_says_nothing)
{
    folder("before-move");
    hook("before-move", "10-dies", "kill -KILL $$");
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "10-dies: killed by signal 9 (Killed)");
}

TEST(a_hook_whose_interpreter_is_missing_is_no_yes)
{
    folder("before-move");
    fixture_file(&f, "hooks/before-move.d/10-x", 0755, "#!/no/such/interpreter\n");
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(
        a.detail, "10-x: can't be run: its interpreter /no/such/interpreter is missing");
    fixture_file(&f, "hooks/before-move.d/10-x", 0755, "#!/bin/sh\r\nexit 0\r\n");
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "it has Windows line endings"));
}

TEST(backups_and_files_that_are_not_programs_are_left_alone)
{
    folder("blocked");
    hook("blocked", "10-a", "touch ran-a");
    hook("blocked", "10-a~", "touch ran");
    hook("blocked", "10-a.bak", "touch ran");
    hook("blocked", "10-a.dpkg-old", "touch ran");
    hook("blocked", ".10-a.swp", "touch ran");
    fixture_file(&f, "hooks/blocked.d/README", 0644, "touch ran\n");
    folder("blocked.d/sub");
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_str_eq(a.detail, "1 hooks of blocked ran");
    ck_assert(fixture_has(&f, "ran-a"));
    ck_assert(!fixture_has(&f, "ran"));
}

TEST(a_hook_that_others_may_write_is_refused)
{
    char path[192];

    folder("blocked");
    hook("blocked", "10-open", "touch ran");
    snprintf(path, sizeof path, "%s/blocked.d/10-open", f.hooks);
    ck_assert_int_eq(chmod(path, 0757), 0);
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_msg(
        strstr(a.detail, "10-open: refused: /") != NULL &&
            strstr(a.detail, "can be written by everybody (mode 0757): chmod o-w /") != NULL,
        "%s", a.detail);
    ck_assert(!fixture_has(&f, "ran"));
}

TEST(a_folder_that_others_may_write_is_refused_whole)
{
    char path[192];

    folder("blocked");
    hook("blocked", "10-a", "touch ran");
    snprintf(path, sizeof path, "%s/blocked.d", f.hooks);
    ck_assert_int_eq(chmod(path, 0777), 0);
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert(!fixture_has(&f, "ran"));
}

TEST(a_folder_with_too_many_files_is_refused_whole)
{
    char name[64];

    folder("blocked");
    hook("blocked", "10-a", "touch ran");
    for (int i = 0; i < HOOKS_FILES_MAX; i++) {
        snprintf(name, sizeof name, "hooks/blocked.d/note-%d", i);
        fixture_file(&f, name, 0644, "");
    }
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_msg(strstr(a.detail, "holds more than 1024 files") != NULL, "%s", a.detail);
    ck_assert(!fixture_has(&f, "ran"));
}

TEST(no_hooks_are_fine_for_notices_and_before_a_move)
{
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ring("unexpected-instance");
    ck_assert_int_eq(a.outcome, WORLD_OK);
}

TEST(a_fence_without_hooks_is_no_success)
{
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "fence.d: there is no hook to run"));
    folder("fence");
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    hook("fence", "10-power", "kill -KILL $$");
    hook("fence", "20-tell", "exit 0");
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    hook("fence", "10-power", "exit 0");
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_OK);
}

TEST(the_configured_deadline_is_for_notices_the_policy_has_its_own)
{
    folder("blocked");
    folder("fence");
    hook("blocked", "10-slow", "sleep 1; exit 0");
    hook("fence", "10-slow", "sleep 1; exit 0");
    f.config.hooks_deadline_ms = 200;
    ring("blocked");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ring("fence");
    ck_assert_int_eq(a.outcome, WORLD_OK);
}

TEST(an_event_is_a_name_and_no_path)
{
    ring("../etc");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ring("");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ring("..");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
}

static bool has_pid(void *arg)
{
    (void)arg;
    return fixture_has(&f, "pid");
}

TEST(a_cancel_ends_the_run)
{
    struct world_request request = {.kind = WORLD_HOOK, .timeout_ms = 600000};
    uint64_t id;
    long pid;

    folder("blocked");
    hook("blocked", "10-a", "echo $$ >pid.new; mv pid.new pid; sleep 600");
    hook("blocked", "20-b", "touch ran");
    request.u.hook.event = "blocked";
    id = world_start(f.world, &request, answer_keep, &a);
    fixture_until(&f, has_pid, NULL);
    pid = strtol(fixture_text(&f, "pid"), NULL, 10);
    world_cancel(f.world, id);
    fixture_until(&f, is_gone, &pid);
    ck_assert_int_eq(a.count, 0);
    ck_assert(!fixture_has(&f, "ran"));
}

TEST(hooks_run_as_the_configured_user)
{
    struct config other = f.config;

    if (geteuid() != 0) {
        puts("skipped: only root can run hooks as another user");
        return;
    }
    ck_assert_int_eq(chmod(f.dir, 0755), 0);
    folder("blocked");
    hook("blocked", "10-who", "id -un; echo $HOME $USER; id -G");
    other.hooks_user = (char[]){"nobody"};
    live_set_config(f.world, &other);
    ring("blocked");
    ck_assert_msg(a.outcome == WORLD_OK, "%s", a.detail);
    ck_assert_str_eq(a.out, "nobody\n/nonexistent nobody\n65534\n");
    live_set_config(f.world, &f.config);
}

TEST(a_user_that_does_not_exist_is_said)
{
    struct config other = f.config;
    struct hooks_user user;
    struct baton_error error;

    ck_assert_int_eq(hooks_user_find("no-such-user", false, &user, &error), BATON_INVALID);
    ck_assert_ptr_nonnull(strstr(error.text, "there is no user no-such-user to run hooks"));
    folder("before-move");
    hook("before-move", "10-a", "touch ran");
    other.log_level = WORLD_ALERT + 1;
    other.hooks_user = (char[]){"no-such-user"};
    live_set_config(f.world, &other);
    ring("before-move");
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_str_eq(a.detail, "there is no user no-such-user to run hooks");
    ck_assert(!fixture_has(&f, "ran"));
    live_set_config(f.world, &f.config);
}
