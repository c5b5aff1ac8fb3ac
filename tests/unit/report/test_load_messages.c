/* Tests what the messages and the history say about a service that takes no new clients. */
#include "fixtures/simulated/messages_fixture.h"
#include "unit.h"

#include <string.h>

TEST(a_mail_server_that_greets_with_its_limit_raises_the_alarm)
{
    json_t *texts = messages_play(&(struct messages_story){
        "postfix-hot", "at(60, refuse_sessions(), overload())", 200, nullptr});

    messages_expect(
        texts, (const char *[]){"*new clients are REFUSED*is full*421 Too many*", nullptr});
    json_decref(texts);
}

static const struct {
    const char *events;
    int outage_s; /* from the hang until the repair, at least */
    bool is_full;
} hangs[] = {
    {"at(30, download_sessions()), at(120, hang_service 'server01')", 30, false},
    {"at(30, forked_sessions()), at(120, hang_service 'server01')", 105, false},
    {"at(30, download_sessions()), at(60, overload()), at(120, hang_service 'server01')", 70, true},
};

TEST_EACH(an_outage_includes_the_time_for_which_sessions_have_held_the_repair, COUNT(hangs))
{
    json_t *texts = messages_play(&(struct messages_story){"shop", hangs[_i].events, 300, nullptr});
    json_int_t outage_ms =
        json_integer_value(json_object_get(messages_get_incident(), "outage_ms"));
    bool names_limit = false;
    json_t *text;
    size_t i;

    json_array_foreach(texts, i, text)
    {
        names_limit |= strstr(json_string_value(text), "Raise its limit") != nullptr;
    }
    ck_assert_int_ge(outage_ms, 1000 * hangs[_i].outage_s);
    ck_assert_int_le(outage_ms, 120000);
    ck_assert_int_eq(names_limit, hangs[_i].is_full);
    json_decref(texts);
}
