/* Tests how an incident passes from one controller of a group to the next. */
#include "api/notify/incident.h"
#include "base/text_json.h"
#include "unit.h"

static json_t *first, *second;

static json_t *open_failure(const char *server, int wall_ms)
{
    return json_pack(
        "[{s:s,s:s,s:i,s:i,s:{s:{s:[]},s:{s:[]}}}]", "kind", "failure", "server", server,
        "opened_ms", wall_ms, "active_ms", wall_ms, "groups", "mail", "actions", "web", "actions");
}

/* Expects one message with this subject, or none for "". */
static void expect_message(json_t *incidents, int64_t wall_ms, const char *subject)
{
    json_t *messages = incident_take_messages(incidents, wall_ms);

    ck_assert_uint_le(json_array_size(messages), 1);
    ck_assert_str_eq(json_text_at(json_array_get(messages, 0), "subject"), subject);
    json_decref(messages);
}

static void hand_over(int64_t wall_ms)
{
    static const char *const groups[] = {"mail", "web"};

    for (int i = 0; i < COUNT(groups); i++) {
        json_t *exported = incident_export(first, groups[i]);

        incident_forget_group(first, groups[i]);
        incident_import(second, groups[i], exported, wall_ms);
        json_decref(exported);
    }
    ck_assert_uint_eq(json_array_size(first), 0);
}

static void mark_served(json_t *incidents)
{
    const char *name;
    json_t *entry;

    json_object_foreach(json_object_get(json_array_get(incidents, 0), "groups"), name, entry)
    {
        json_object_set_new(entry, "now", json_pack("{s:b}", "served", true));
    }
}

static void tear_down(void)
{
    json_decref(first);
    json_decref(second);
}

FIXTURE(.tear_down = tear_down)

/* In the second round, the next controller has noticed the failure itself. */
TEST_EACH(the_next_controller_reports_only_the_end, 2)
{
    first = open_failure("server01", 0);
    second = _i == 0 ? json_array() : open_failure("", 59000);
    expect_message(first, 3000, "mail, web: a failure on server01");
    hand_over(60000);
    mark_served(second);
    expect_message(second, 65000, "");
    expect_message(second, 75000, "mail, web: resolved: a failure on server01");
}

TEST(the_next_controller_reports_what_the_first_has_not)
{
    first = open_failure("server01", 0);
    second = json_array();
    hand_over(1000);
    expect_message(second, 3000, "mail, web: a failure on server01");
}

TEST(a_status_from_before_a_restart_resolves_nothing)
{
    first = open_failure("server01", 0);
    second = NULL;
    expect_message(first, 3000, "mail, web: a failure on server01");
    mark_served(first);
    incident_forget_statuses(first);
    expect_message(first, 60000, "mail, web: closed: a failure on server01");
}
