#include "api/notify/daemon_news.h"

#include "api/pool/roster.h"
#include "base/text.h"
#include "report/message/message.h"
#include "report/status/problem_internal.h"

#include <stdlib.h>

#define DELAY_MS 30000 /* a restart of a member, or a reload of one after another, is shorter */
#define QUIET_MS 10000 /* without the problem, before its last message */

static char *format_subject(const json_t *problem, bool has_ended)
{
    const char *name = json_text_at(problem, "subject");
    bool is_undelivered = member_equals(problem, "code", DAEMON_NEWS_UNDELIVERED);
    bool is_refused = member_equals(problem, "code", DAEMON_NEWS_REFUSED);

    if (member_equals(problem, "code", "not-guarded")) {
        return text_format_alloc(
            has_ended ? "%s: resolved: the set-up is finished; no action needed"
                      : "%s has no failover yet: its set-up is unfinished; check today",
            name);
    }
    if (is_refused || member_equals(problem, "code", DAEMON_NEWS_EDITED)) {
        if (has_ended) {
            return text_format_alloc("batond: resolved: its files are in use; no action needed");
        }
        return text_format_alloc(
            "batond: an edit of the configuration is %s; check today",
            is_refused ? "refused" : "not loaded");
    }
    if (has_ended && is_undelivered) {
        return text_format_alloc("batond: resolved: messages reach %s; no action needed", name);
    }
    if (has_ended) {
        return text_format_alloc(
            "controllers: resolved: the warning%s%s; no action needed",
            name[0] != '\0' ? " about " : "", name);
    }
    if (is_undelivered) {
        return text_format_alloc("batond: messages do not reach %s; check today", name);
    }
    if (member_equals(problem, "severity", "critical")) {
        return text_format_alloc(
            "controllers: ACTION NEEDED: %s %s", name,
            member_equals(problem, "code", ROSTER_ETCD_FULL) ? "is full" : "has lost etcd");
    }
    return text_format_alloc(
        "controllers: a failover is at risk%s%s; check today",
        name[0] != '\0' ? " because of " : "", name);
}

static json_t *describe_problem(const json_t *problem, bool has_ended, int64_t wall_ms)
{
    const char *text = json_text_at(problem, "cause");
    char *subject = format_subject(problem, has_ended);
    char *body = has_ended ? text_format_alloc("No longer true: %s", text)
                           : text_format_alloc("%s\n%s", text, json_text_at(problem, "advice"));
    json_t *message = message_new(has_ended ? "end" : "begin", subject, body, "", wall_ms);

    free(subject);
    free(body);
    return message;
}

static int64_t get_delay_ms(const json_t *problem)
{
    return member_equals(problem, "code", "not-guarded") ? MESSAGE_REMINDER_MS : DELAY_MS;
}

void daemon_news_announce(
    struct world *world, json_t *current, json_t *announced, json_t *since, json_t *messages)
{
    json_t *all = json_copy(announced), *before = json_copy(since), *problem;
    int64_t now_ms = world_now_ms(world);
    const char *subject;

    json_object_update(all, current);
    json_object_clear(since);
    json_object_foreach(all, subject, problem)
    {
        bool has_ended = json_object_get(current, subject) == NULL;
        bool is_new = !member_equals(
            json_object_get(announced, subject), "code", json_text_at(problem, "code"));
        const json_t *began = json_object_get(before, subject);
        int64_t began_ms = began != NULL ? json_integer_value(began) : now_ms;

        if (!has_ended && !is_new) {
            continue;
        }
        if (now_ms - began_ms < (has_ended ? QUIET_MS : get_delay_ms(problem))) {
            json_object_set_new(since, subject, json_integer(began_ms));
            continue;
        }
        json_array_append_new(
            messages, describe_problem(problem, has_ended, world->ops->wall_ms(world)));
        if (has_ended) {
            json_object_del(announced, subject);
        } else {
            json_object_set(announced, subject, problem);
        }
    }
    json_decref(before);
    json_decref(all);
}
