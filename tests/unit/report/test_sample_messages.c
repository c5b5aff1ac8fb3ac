/* Produces one of each message. To read them: BATON_MESSAGES=FILE tools/test --only sample_messages
 */
#include "api/notify/daemon_news.h"
#include "api/notify/delivery.h"
#include "base/text_json.h"
#include "fixtures/simulated/messages_fixture.h"
#include "report/status/problem.h"
#include "sim/world/sim.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void print_text(const char *text)
{
    const char *path = getenv("BATON_MESSAGES");
    FILE *file = path != NULL ? fopen(path, "a") : NULL;

    if (file != NULL) {
        fprintf(file, "Subject: [baton] %s\n\n----------------\n\n", text);
        fclose(file);
    }
}

static const struct messages_story stories[] = {
    /* clang-format off */
    {NULL, "at(60, crash_service 'server01')", 120, NULL},
    {NULL, "set { fence = 'hook' }, at(60, crash 'server01')", 150, NULL},
    {NULL, "at(60, crash 'server01'), at(200, confirm_stopped 'server01')", 260, NULL},
    {NULL, "at(60, slow_start('server01', 40), slow_start('server02', 40), crash_service 'server01')", 200, NULL},
    {NULL, "at(40, pause()), at(60, crash_service 'server01'), at(150, stop())", 200, NULL},
    {NULL, "at(60, slow_start('server01', 40), crash_service 'server01'), at(65, pause()), at(99, crash_service 'server01')", 200, NULL},
    {NULL, "at(60, crash 'server02'), at(200, recover 'server02')", 260, NULL},
    {NULL, "at(60, bring_up('server02', 'vsftpd.service'))", 120, NULL},
    {NULL, "at(60, failover()), at(100, failback()), at(140, restart()), at(180, stop())", 200, NULL},
    {NULL, "at(60, maintenance('server02', { reason = 'new disks' }))", 14500, NULL},
    {NULL, "at(60, slow_start('server02', 65), failover())", 200, NULL},
    {NULL, "at(60, veto(), failover())", 100, NULL},
    {NULL, "at(60, drill())", 100, NULL},
    {NULL, "at(60, refuse_start 'server02', drill())", 150, NULL},
    {NULL, "at(20, local_data()), at(120, shared_data())", 250, NULL},
    {NULL, "at(20, fail_check('server02', 'autostart')), at(120, pass_check('server02', 'autostart'))", 250, NULL},
    {NULL, "set { on_gain = 'update-dns' }, at(60, fail_hook('on_gain', 'nsupdate: REFUSED'), failover())", 120, NULL},
    {NULL, "at(60, fill_share())", 150, NULL},
    {NULL, "at(60, jump_clock('server01', 90))", 300, NULL},
    {NULL, "at(20, open_sessions()), at(60, overload())", 200, NULL},
    {NULL, "at(20, reload { edit = 'commands' })", 3700, NULL},
    /* clang-format on */
};

TEST_EACH(a_story_sends_a_message, COUNT(stories))
{
    json_t *texts = messages_play(&stories[_i]), *text;
    size_t i;

    ck_assert_uint_gt(json_array_size(texts), 0);
    json_array_foreach(texts, i, text)
    {
        print_text(strchr(json_string_value(text), ' ') + 1);
    }
    json_decref(texts);
}

static json_t *own_problems, *own_messages;

static void announce_own_problems(struct topics *topics, struct run *run, int second)
{
    static json_t *announced, *since;

    (void)topics;
    if (second == 1) {
        announced = json_object();
        since = json_object();
    } else if (second == 3650) {
        json_object_clear(own_problems);
    }
    daemon_news_announce(
        sim_daemon_world(run_get_sim(run), SIM_CONTROLLER), own_problems, announced, since,
        own_messages);
}

static void add_own_problem(
    const char *code, const char *subject, const char *severity, const char *cause,
    const char *advice)
{
    json_object_set_new(
        own_problems, subject,
        json_pack(
            "{s:s,s:s,s:s,s:s,s:s}", "code", code, "subject", subject, "severity", severity,
            "cause", cause, "advice", advice));
}

TEST(each_problem_of_the_daemon_has_two_messages)
{
    json_t *message;
    size_t i;

    own_problems = json_pack("{s:o}", "mail", problem_new_unguarded("mail", "migrate"));
    own_messages = json_pack("[o]", message_new_test(0));
    add_own_problem(
        DAEMON_NEWS_UNDELIVERED, "the-people-on-call-for-mail@operations.example.com", "warning",
        "A message could not be delivered: connection refused.", "Repair the receiver.");
    add_own_problem(
        "member-missing", "server03", "warning", "The controller server03 is missing.",
        "Start batond there.");
    add_own_problem("no-etcd", "server01", "critical", "server01 can't use etcd.", "Check etcd.");
    json_decref(messages_play(
        &(struct messages_story){NULL, "set { failback = false }", 3700, announce_own_problems}));
    ck_assert_uint_eq(json_array_size(own_messages), 1 + 2 * 4);
    json_array_foreach(own_messages, i, message)
    {
        json_t *text =
            json_sprintf("%s\n%s", json_text_at(message, "subject"), json_text_at(message, "why"));

        ck_assert_uint_le(strlen(json_text_at(message, "subject")), MESSAGE_SUBJECT_MAX);
        print_text(json_string_value(text));
        json_decref(text);
    }
}
