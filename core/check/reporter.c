#include "check/reporter.h"
#include "api/notify/incident.h"
#include "base/text_json.h"
#include "live/journal/incidents/span_tracker.h"

#include <stdlib.h>
#include <string.h>

#define QUIET_READS 12 /* while nothing happens, the status is built at one in so many reads */

struct reporter {
    json_t *incidents; /* batond saves them, and a pool hands them over */
    struct span_tracker uptime;
    struct promise_report report;
    int reads;
};

static void *open_reporter(void)
{
    struct reporter *r = calloc(1, sizeof *r);

    r->incidents = json_array();
    return r;
}

static void close_reporter(void *state)
{
    struct reporter *r = state;

    json_decref(r->incidents);
    free(r);
}

static void update_history(
    struct reporter *r, const struct controller *controller, struct world *world,
    const struct group_record *record)
{
    struct span ended;

    if (span_tracker_update(&r->uptime, controller, world, record, &ended) &&
        (ended.state == SPAN_DOWN || ended.state == SPAN_UNREACHABLE)) {
        r->report.outage_ms += ended.ended_ms - ended.began_ms;
    }
}

static void add_record(
    void *state, const struct controller *controller, struct world *world,
    const struct group_record *record)
{
    struct reporter *r = state;

    incident_add_record(r->incidents, controller, record, world->ops->wall_ms(world));
    update_history(r, controller, world, record);
}

static void read_messages(
    struct reporter *r, const struct controller *controller, struct world *world)
{
    json_t *messages, *message;
    size_t i;

    incident_update(r->incidents, controller, world, false);
    messages = incident_take_messages(r->incidents, world->ops->wall_ms(world));
    json_array_foreach(messages, i, message)
    {
        const char *subject = json_text_at(message, "subject");

        if (strstr(subject, ": planned work") == NULL) {
            r->report.messages++;
            r->report.resolved |= strstr(subject, ": resolved: a failure") != NULL;
        }
    }
    json_decref(messages);
}

static struct promise_report read_report(
    void *state, const struct controller *controller, struct world *world, bool is_quiet)
{
    struct reporter *r = state;
    struct controller_service service;
    struct promise_report report;

    update_history(r, controller, world, NULL);
    if (!is_quiet || ++r->reads % QUIET_READS == 0) {
        read_messages(r, controller, world);
    }
    controller_assess_service(controller, &service);
    report = r->report;
    report.says_down = service.level >= SERVICE_UNREACHABLE;
    r->report = (struct promise_report){0};
    return report;
}

const struct run_reporter reporter_ops = {open_reporter, add_record, read_report, close_reporter};
