#include "dry_run/reporter.h"
#include "base/text_json.h"
#include "report/message/topic.h"
#include "report/status/monitor.h"

#include <stdlib.h>
#include <string.h>

#define QUIET_READS 12 /* while nothing happens, the status is built at one in so many reads */

struct reporter {
    struct topics topics; /* batond saves them, and a pool hands them over */
    struct recent *recent;
    int64_t incident_id, incident_ms; /* the incident that was read last, and the outage of that */
    int64_t metric_ms;                /* baton_outage_seconds_total at the last read */
    struct promise_report report;
    int reads;
};

static void *open_reporter(void)
{
    struct reporter *r = calloc(1, sizeof *r);

    r->recent = recent_new("");
    return r;
}

static void close_reporter(void *state)
{
    struct reporter *r = state;

    recent_free(r->recent);
    topic_clear(&r->topics);
    free(r);
}

/* Notes what a row of `baton history` and of the page has gained, and the nodes in its cause. */
static void read_incident(struct reporter *r, const struct group *g)
{
    const json_t *incident = recent_find_incident(r->recent, 0);
    bool is_failure = strcmp(json_text_at(incident, "kind"), "failure") == 0;
    bool is_same = json_int_at(incident, "id") == r->incident_id;
    bool is_news = !is_same || json_is_null(json_object_get(incident, "ended_ms"));

    for (int node = 0; node < g->n_nodes && is_failure && is_news; node++) {
        bool is_named = strstr(json_text_at(incident, "cause"), g->node[node].name) != NULL;

        r->report.named |= (unsigned)is_named << node;
    }
    r->report.incident_ms += json_int_at(incident, "outage_ms") - (is_same ? r->incident_ms : 0);
    r->incident_id = json_int_at(incident, "id");
    r->incident_ms = json_int_at(incident, "outage_ms");
}

static void update_history(
    struct reporter *r, const struct controller *controller, struct world *world)
{
    struct span ended;

    if (recent_update(r->recent, controller, world, &ended)) {
        bool is_outage = ended.state == SPAN_DOWN || ended.state == SPAN_UNREACHABLE;

        r->report.outage_ms += is_outage ? ended.ended_ms - ended.began_ms : 0;
    }
    read_incident(r, controller_group(controller));
}

static void add_row(void *state, const struct group *g, const struct group_record *record)
{
    struct reporter *r = state;

    recent_add_row(r->recent, g, record);
    read_incident(r, g);
}

static void add_record(
    void *state, const struct controller *controller, struct world *world,
    const struct group_record *record)
{
    struct reporter *r = state;

    update_history(r, controller, world);
    topic_add_record(&r->topics, controller, r->recent, record);
}

static void note_outage(void *state, const struct controller *controller, struct world *world)
{
    update_history(state, controller, world);
}

/* The page shows the headline, and the alert rules read the same problems as `baton check`. */
static void read_status(struct reporter *r, json_t *status)
{
    const char *state = json_text_at(json_object_get(status, "headline"), "state");
    json_t *answer = json_pack("{s:[O]}", "groups", status);
    enum headline_level level;

    free(monitor_format_check(answer, MONITOR_NAGIOS, &level));
    json_decref(answer);
    r->report.says_up = strncmp(state, "runs ", strlen("runs ")) == 0;
    r->report.says_down = strstr(state, "DOWN") != NULL;
    r->report.says_ok = level == HEADLINE_OK;
}

/* No message says when a server returns that a failure has left behind, so those don't count. */
static void read_losses(struct reporter *r, const struct group *g, const json_t *message)
{
    const char *subject = json_text_at(message, "subject"), *body = json_text_at(message, "why");
    const char *ended = strstr(body, "No longer true: ");
    bool warns = strstr(subject, " at risk") != nullptr || strstr(subject, " FAILED;") != nullptr ||
                 strstr(subject, " cancelled;") != nullptr;

    for (int node = 0; node < g->n_nodes; node++) {
        char advice[2 * GROUP_NAME_MAX];

        snprintf(advice, sizeof advice, "%s: until then it can't take over", g->node[node].name);
        if (warns && strstr(body, advice) != nullptr) {
            r->report.warned |= 1u << node;
        } else if (ended != nullptr && strstr(ended, g->node[node].name) != nullptr) {
            r->report.warned &= ~(1u << node);
        }
    }
}

static void read_messages(struct reporter *r, const struct group *g, struct world *world)
{
    json_t *messages = topic_take_messages(&r->topics, world->ops->wall_ms(world)), *message;
    size_t i;

    json_array_foreach(messages, i, message)
    {
        const char *subject = json_text_at(message, "subject");
        bool says_up = strstr(subject, " up: ") != NULL;
        bool ends_outage = strstr(subject, "resolved: a failure") != NULL ||
                           strstr(subject, "resolved: slow") != NULL ||
                           strstr(subject, " after ") != NULL;

        read_losses(r, g, message);
        if (strcmp(json_text_at(message, "phase"), "planned") != 0) {
            r->report.messages++;
            r->report.resolved |= ends_outage && says_up;
        }
    }
    json_decref(messages);
}

static struct promise_report read_report(
    void *state, const struct controller *controller, struct world *world, bool is_quiet)
{
    struct reporter *r = state;
    struct promise_report report;

    update_history(r, controller, world);
    if (!is_quiet || ++r->reads % QUIET_READS == 0) {
        json_t *status = topic_update(&r->topics, controller, r->recent, world, false);

        read_status(r, status);
        read_messages(r, controller_group(controller), world);
        json_decref(status);
    }
    report = r->report;
    report.metric_ms = controller_sum_outages(controller) - r->metric_ms;
    r->metric_ms = controller_sum_outages(controller);
    r->report = (struct promise_report){.says_up = report.says_up,
                                        .says_down = report.says_down,
                                        .says_ok = report.says_ok,
                                        .warned = report.warned};
    return report;
}

const struct run_reporter reporter_ops = {open_reporter, add_record,  note_outage,
                                          add_row,       read_report, close_reporter};
