/* Tests that each incident has its own row in the history, one message when it begins, and one when
 * it ends. */
#include "base/text_json.h"
#include "fixtures/simulated/messages_fixture.h"
#include "unit.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#define ALARM  "* @(up|DOWN): ?(recovered from |in spite of |drill FAILED: )a failure on *"
#define FENCE  "set { fence = 'hook' }, "
#define CHECKS "at(0, pass_check('server02', 'clock')), " /* turns the readiness checks on */
/* The simulated tracer starts, so that a drill at 40 s observes until 50 s. */
#define TRACED CHECKS "at(39, command_prints('LIMIT_FUNCTION', 'tracing')), "

static const char *get_text(const json_t *texts, size_t index)
{
    return json_string_value(json_array_get(texts, index));
}

static bool has_subject(const char *text, const char *pattern)
{
    char subject[128];

    snprintf(subject, sizeof subject, "%.*s", (int)strcspn(text, "\n"), text);
    return fnmatch(pattern, subject, FNM_EXTMATCH) == 0;
}

static const char *list_subjects(const json_t *texts)
{
    static char all[2000];

    all[0] = '\0';
    for (size_t i = 0; i < json_array_size(texts); i++) {
        const char *text = get_text(texts, i);

        snprintf(
            all + strlen(all), sizeof all - strlen(all), "\n%.*s", (int)strcspn(text, "\n"), text);
    }
    return all;
}

/* Returns the index of the first message from the second `since` on with such a subject, or -1. */
static int find_message(const json_t *texts, const char *pattern, int since)
{
    for (size_t i = 0; i < json_array_size(texts); i++) {
        if (atoi(get_text(texts, i)) >= since && has_subject(get_text(texts, i), pattern)) {
            return (int)i;
        }
    }
    return -1;
}

/* ---- The number of messages ---- */

static int read_demand(const char *text)
{
    static const char *const demands[] = {
        "*; wait, *", "*; check today", "*@(; check now|ACTION NEEDED*)"};

    for (int i = 0; i < COUNT(demands); i++) {
        if (has_subject(text, demands[i])) {
            return i;
        }
    }
    return -1;
}

static bool is_last_word(const char *text)
{
    return has_subject(text, "*@(resolved|is over| after |planned work: )*");
}

/* Returns the number of alarms, less those that change what the last one has demanded. */
static int count_beginnings(const json_t *texts)
{
    int count = 0;

    for (size_t i = 0; i < json_array_size(texts); i++) {
        const char *text = get_text(texts, i), *last = i > 0 ? get_text(texts, i - 1) : nullptr;
        bool continues = last != nullptr && !is_last_word(last);

        count += !is_last_word(text) && !(continues && read_demand(text) != read_demand(last));
    }
    return count;
}

/* Returns the number of ends, less those that only say that the rest is not urgent. */
static int count_ends(const json_t *texts)
{
    int count = 0;

    for (size_t i = 0; i < json_array_size(texts); i++) {
        const char *text = get_text(texts, i);
        bool is_last = i + 1 == json_array_size(texts);
        bool follows_urgent = i > 0 && has_subject(get_text(texts, i - 1), "*; check now");

        count += is_last_word(text) && (is_last || !follows_urgent);
    }
    return count;
}

/* `named` are texts that the messages must have, so that fewer messages hide nothing. */
static const struct {
    int beginnings, ends, end_s;
    const char *config, *events, *named[4];
} counted[] = {
    /* clang-format off */
    {1, 1, 400, "postfix-cold", FENCE CHECKS "at(60, crash 'server01'), at(200, recover 'server01')", {"lost power"}},
    {1, 1, 150, "postfix-cold", "at(60, crash_service('server01', 'postfix'))", {"was killed"}},
    {1, 1, 400, "postfix-cold", FENCE "at(60, refuse_start 'server02', crash 'server01'), at(300, recover 'server01')",
     {"check now"}},
    {1, 1, 300, nullptr, "at(60, crash 'server01'), at(200, confirm_stopped 'server01')", {"confirm-stopped"}},
    {1, 0, 400, "postfix-hot", "at(60, refuse_mail('server01', 'postfix'), refuse_mail('server02', 'postfix'))", {"451"}},
    {1, 1, 220, nullptr, "at(40, slow_start('server01', 60), slow_start('server02', 58), drill())", {"takes long"}},
    /* One cause fails several checks, of which the rotation runs one every few seconds. */
    {1, 1, 1000, nullptr, CHECKS
     "at(60, fail_check('server02', 'autostart'), fail_check('server02', 'same-ids'), fail_check('server01', 'firewall'),"
     "fail_check('server02', 'share-same')),"
     "at(750, pass_check('server02', 'autostart')), at(800, pass_check('server01', 'firewall')),"
     "at(850, pass_check('server02', 'same-ids'), pass_check('server02', 'share-same'))",
     {"check autostart", "check same-ids", "check share-same", "check firewall"}},
    {1, 1, 900, nullptr, CHECKS "at(60, fill_share(), fail_check('server02', 'share')), at(750, restore_share(), pass_check('server02', 'share'))",
     {"warns", "check share"}},
    /* Only its return shows that a warning flaps, so its first end has a message. */
    {2, 2, 700, nullptr,
     "at(60, fill_share()), at(100, restore_share()), at(160, fill_share()), at(200, restore_share()),"
     "at(260, fill_share()), at(300, restore_share()), at(390, fill_share()), at(430, restore_share())", {"warns"}},
    {2, 2, 600, nullptr,
     "at(60, crash 'server02'), at(100, recover 'server02'), at(160, crash 'server02'), at(200, recover 'server02'),"
     "at(260, crash 'server02'), at(300, recover 'server02')", {"does not answer"}},
    /* A set-up: the findings of the first round, and their repair in three reloads. */
    {1, 1, 400, nullptr,
     "at(0, fail_check('server02', 'same-ids'), fail_check('server01', 'autostart'), local_data()),"
     "at(100, shared_data(), reload()), at(170, pass_check('server01', 'autostart'), reload()),"
     "at(240, pass_check('server02', 'same-ids'), reload())", {"check same-ids", "check autostart", "does not move"}},
    /* Later checks miss the file that one has seen. */
    {1, 0, 1500, nullptr,
     "at(0, local_data(), shared_data(), command_prints('local_files', 'open 1 /var/lib/app/a')), at(60, command_prints('local_files', '')),"
     "at(700, command_prints('local_files', 'open 2 /var/lib/app/b')), at(800, command_prints('local_files', ''))",
     {"a question about its data", "is ready", "baton accept"}},
    /* An optional resource that is restarted with growing pauses. */
    {1, 1, 1300, "mail-site",
     "at(60, refuse_start('server01', 'nginx.service'), crash_service('server01', 'nginx.service')),"
     "at(250, allow_start_stop('server01', 'nginx.service'))", {"an optional resource has failed", "resolved: the warning"}},
    {1, 2, 1300, "mail-site",
     FENCE "at(60, refuse_start('server02', 'nginx.service'), crash 'server01'),"
     "at(300, allow_start_stop('server02', 'nginx.service'))", {"nginx.service is down", "resolved: the warning"}},
    /* A drill finds what the next round of checks would. */
    {1, 1, 250, nullptr, TRACED "at(39, fail_check('server02', 'same-ids')), at(40, drill()), at(150, pass_check('server02', 'same-ids'))",
     {"drill FAILED", "check same-ids"}},
    {1, 1, 250, nullptr, "at(40, drill()), at(44, crash 'server01'), at(150, recover 'server01')", {"does not answer"}},
    /* clang-format on */
};

TEST_EACH(an_incident_has_one_message_at_each_end, COUNT(counted))
{
    json_t *texts = messages_play(&(struct messages_story){counted[_i].config, counted[_i].events,
                                                           counted[_i].end_s, nullptr});
    char *all = json_dumps(texts, 0);

    ck_assert_msg(
        count_beginnings(texts) == counted[_i].beginnings && count_ends(texts) == counted[_i].ends,
        "%s", list_subjects(texts));
    for (int i = 0; i < COUNT(counted[_i].named) && counted[_i].named[i] != nullptr; i++) {
        ck_assert_msg(strstr(all, counted[_i].named[i]) != nullptr, "%s", counted[_i].named[i]);
    }
    free(all);
    json_decref(texts);
}

static void observe_at_40_s(struct topics *, struct run *run, int second)
{
    if (second == 40) {
        ck_assert_int_eq(
            controller_run_command(
                run_get_controller(run), GROUP_CMD_OBSERVE, GROUP_NOBODY, false, "root", nullptr,
                &(struct baton_error){}),
            BATON_OK);
    }
}

/* As in `baton new`, which asks about the finding. In the second round, nobody accepts it. */
TEST_EACH(the_finding_of_an_observation_waits_for_its_person, 2)
{
    const char *events = _i == 0 ? TRACED "at(39, local_data()), at(300, shared_data(), reload())"
                                 : TRACED "at(39, local_data())";
    json_t *texts = messages_play(&(struct messages_story){nullptr, events, 700, observe_at_40_s});

    messages_expect(
        texts, (const char *const[]){_i == 0 ? nullptr : "6[56]? *is not shared*", nullptr});
    json_decref(texts);
}

/* ---- Failures and planned work ---- */

static json_t *rows; /* of the history, by their id */

static void note_row(struct topics *, struct run *, int)
{
    const json_t *incident = messages_get_incident();
    char id[24];

    if (incident != nullptr) {
        snprintf(id, sizeof id, "%d", (int)json_int_at(incident, "id"));
        json_object_set_new(rows, id, json_deep_copy(incident));
    }
}

static int count_rows(const char *kind, const char *verdict, const char *cause)
{
    const char *id;
    json_t *row;
    int count = 0;

    json_object_foreach(rows, id, row)
    {
        count += strcmp(json_text_at(row, "kind"), kind) == 0 &&
                 fnmatch(verdict, json_text_at(row, "verdict"), 0) == 0 &&
                 fnmatch(cause, json_text_at(row, "cause"), 0) == 0;
    }
    return count;
}

static json_t *play_with_rows(const char *events, int end_s)
{
    json_decref(rows);
    rows = json_object();
    return messages_play(&(struct messages_story){nullptr, events, end_s, note_row});
}

/* Each has ended at `end_s`, with the service on `server`. `subject` is that of its last message.
 */
static const struct {
    int end_s;
    const char *server, *subject, *events;
} works[] = {
    /* clang-format off */
    {45, "server01", "*drill passed*", "at(40, drill())"},
    {56, "server01", "*drill passed*", TRACED "at(40, drill()), at(46, crash_service 'server01')"},
    {111, "server01", "*slow planned work*", TRACED "at(40, drill()), at(46, restart_service('server01', 55))"},
    {48, "server01", "*after a drill*|*resolved*", "at(40, drill()), at(42, crash_service 'server02')"},
    {41, "server02", "*work: failover*", "at(40, failover())"},
    {102, "server02", "*slow planned work*", "at(40, slow_start('server02', 60), failover())"},
    {41, "server01", "*work: failback*", "at(20, failover()), at(40, failback())"},
    {43, "server02", "*work: maintenance*", "at(40, maintenance 'server01'), at(42, end_maintenance 'server01')"},
    /* clang-format on */
};
static const char *const faults[][2] = {{"crash", "lost power"}, {"crash_service", "was killed"}};
static const int offsets[] = {1, 2, 4, 7, 13, 18, 60};

TEST_EACH(a_failure_after_planned_work_is_an_incident_of_its_own, COUNT(works) * COUNT(offsets))
{
    auto work = &works[_i / COUNT(offsets)];
    const char *const *fault = faults[(_i / COUNT(offsets) + _i % COUNT(offsets)) % COUNT(faults)];
    int at = work->end_s + offsets[_i % COUNT(offsets)];
    char events[512], pattern[128];

    snprintf(
        events, sizeof events, FENCE "%s, at(%d, slow_start('server02', 0), %s '%s')", work->events,
        at, fault[0], work->server);

    json_t *texts = play_with_rows(events, at + 60);

    snprintf(pattern, sizeof pattern, "*%s %s*", work->server, fault[1]);
    ck_assert_msg(count_rows("failure", "", pattern) == 1, "%s: %s", events, json_dumps(rows, 0));

    int alarm = find_message(texts, ALARM, at);

    ck_assert_msg(
        alarm >= 0 && atoi(get_text(texts, alarm)) <= at + 20, "%s:%s", events,
        list_subjects(texts));
    ck_assert_msg(strstr(get_text(texts, alarm), "drill") == nullptr, "%s", get_text(texts, alarm));
    snprintf(pattern, sizeof pattern, "* is up: @(%s)", work->subject);
    ck_assert_msg(find_message(texts, pattern, 0) >= 0, "%s:%s", events, list_subjects(texts));
    json_decref(texts);
}

static const struct {
    const char *verdict, *events;
} drills[] = {
    /* Its own restart needs a repair. */
    {"passed", TRACED "at(40, drill()), at(46, crash_service 'server01')"},
    {"passed", "at(30, crash_service 'server01'), at(40, drill())"},
    {"passed", "at(40, drill()), at(41, slow('controller', 'server01', 0.4))"},
    {"failed", "at(40, drill()), at(42, crash_service 'server02')"},
};

TEST_EACH(the_verdict_of_a_drill_is_that_of_its_row_and_message, COUNT(drills))
{
    json_t *texts = play_with_rows(drills[_i].events, 120);
    bool passes = strcmp(drills[_i].verdict, "passed") == 0;

    ck_assert_msg(
        count_rows(passes ? "planned" : "failure", drills[_i].verdict, "*") == 1, "%s",
        json_dumps(rows, 0));
    ck_assert_msg(
        (find_message(texts, "*planned work: drill passed*", 40) >= 0) == passes &&
            (find_message(texts, ALARM, 40) < 0) == passes,
        "%s", list_subjects(texts));
    json_decref(texts);
}

TEST(servers_have_an_hour_to_get_the_same_upgrade)
{
    json_t *texts = messages_play(&(struct messages_story){
        nullptr, CHECKS "at(60, fail_check('server02', 'same-software'))", 4500, nullptr});

    ck_assert_msg(json_array_size(texts) == 1, "%s", list_subjects(texts));
    ck_assert_msg(find_message(texts, "*at risk*", 3660) == 0, "%s", list_subjects(texts));
    json_decref(texts);
}
