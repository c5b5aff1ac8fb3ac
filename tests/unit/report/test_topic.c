/* Tests how a topic passes from one controller of a group to the next. */
#include "base/text_json.h"
#include "report/message/internal.h"
#include "unit.h"

static struct topics first, second;

static void open_failure(struct topics *open, const char *server, int wall_ms)
{
    topic_join(open, TOPIC_FAILURE, server, "mail", "", wall_ms);
    topic_join(open, TOPIC_FAILURE, server, "web", "", wall_ms);
}

/* Expects one message with this subject, or none for "". */
static void expect_message(struct topics *topics, int64_t wall_ms, const char *subject)
{
    json_t *messages = topic_take_messages(topics, wall_ms);

    ck_assert_uint_le(json_array_size(messages), 1);
    ck_assert_str_eq(json_text_at(json_array_get(messages, 0), "subject"), subject);
    json_decref(messages);
}

static void hand_over(int64_t wall_ms)
{
    static const char *const groups[] = {"mail", "web"};

    for (int i = 0; i < COUNT(groups); i++) {
        json_t *exported = topic_export(&first, groups[i]);

        topic_forget_group(&first, groups[i]);
        topic_import(&second, groups[i], exported, wall_ms);
        json_decref(exported);
    }
    ck_assert_int_eq(first.count, 0);
}

static void mark_served(struct topics *open)
{
    struct entry *entry;

    EACH(entry, open->first->entries)
    {
        entry->now.is_served = true;
        entry->now.state = "up";
    }
}

static void tear_down(void)
{
    topic_clear(&first);
    topic_clear(&second);
}

FIXTURE(.tear_down = tear_down)

/* In the second round, the next controller has noticed the failure itself. */
TEST_EACH(the_next_controller_reports_only_the_end, 2)
{
    open_failure(&first, "server01", 0);
    if (_i == 1) {
        open_failure(&second, "", 59000);
    }
    expect_message(
        &first, 3000, "mail, web are in an unknown state: a failure on server01; check now");
    hand_over(60000);
    mark_served(&second);
    expect_message(&second, 65000, "");
    expect_message(
        &second, 75000, "mail, web are up: resolved: a failure on server01; no action needed");
}

TEST(the_next_controller_reports_what_the_first_has_not)
{
    open_failure(&first, "server01", 0);
    hand_over(1000);
    expect_message(
        &second, 3000, "mail, web are in an unknown state: a failure on server01; check now");
}

TEST(a_status_from_before_a_restart_resolves_nothing)
{
    open_failure(&first, "server01", 0);
    expect_message(
        &first, 3000, "mail, web are in an unknown state: a failure on server01; check now");
    mark_served(&first);

    json_t *saved = topic_save(&first);

    topic_restore(&second, saved);
    json_decref(saved);
    expect_message(
        &second, 60000, "mail, web are no longer monitored: removed after a failure; check today");
}

/* The format of version 3.1, for a failure that a message has reported. */
TEST(a_saved_incident_of_version_3_1_goes_on)
{
    json_t *saved = json_loads(
        "[{\"kind\":\"failure\",\"server\":\"server01\",\"began_ms\":1000,\"opened_ms\":2000,"
        "\"active_ms\":9000,\"announced\":true,\"worse\":false,\"told_urgency\":0,\"groups\":{"
        "\"mail\":"
        "{\"cause\":\"it broke\",\"actions\":[\"a restart\"],\"was_down\":true,\"outage_ms\":4000,"
        "\"unmeasured\":false,\"now\":{\"headline\":\"old\",\"served\":true}}}}]",
        0, NULL);

    topic_restore(&first, saved);
    mark_served(&first);

    json_t *messages = topic_take_messages(&first, 30000);
    const char *body = json_text_at(json_array_get(messages, 0), "why");

    ck_assert_ptr_nonnull(
        strstr(body, "Cause: it broke\n  Done so far:\n    a restart\n  Outage: about 4 s"));
    json_decref(messages);
    json_decref(saved);
}
