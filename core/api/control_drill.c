/* Drills: planned for a time, taken back, and what they look like in JSON. One that is made at once
 * is ordered like any move. */
#include "api/client.h"
#include "api/datetime.h"

#include <stdio.h>

void control_plan_drill(
    struct control_client *client, struct controller *controller, const char *at, const char *by,
    const char *reason)
{
    struct world *world = client->control->setup.world;
    struct baton_error error = {0};
    int64_t at_ms;

    if (at == NULL) {
        controller_cancel_drill(controller, by, reason, &error);
    } else if (datetime_ahead(at, world->ops->wall_ms(world), &at_ms, &error) == BATON_OK) {
        controller_plan_drill(controller, at_ms, by, reason, &error);
    }
    if (error.code != BATON_OK) {
        control_send_failed(client, &error);
        return;
    }
    control_wait_record(
        client, controller, json_pack("{s:o}", "drill", control_json_drill(controller, world)));
}

static json_t *planned_json(const struct group_drills *kept, int64_t wall_ms)
{
    if (kept->at_ms == 0) {
        return json_null();
    }
    return json_pack(
        "{s:o,s:I,s:o}", "at", control_json_time(kept->at_ms), "in_ms",
        (json_int_t)(kept->at_ms > wall_ms ? kept->at_ms - wall_ms : 0), "why",
        text_json(kept->why));
}

static json_t *outage_json(int64_t outage_ms)
{
    return outage_ms >= 0 ? json_integer((json_int_t)outage_ms) : json_null();
}

static json_t *last_json(const struct group_drills *kept, int64_t wall_ms)
{
    if (kept->last_ms == 0) {
        return json_null();
    }
    return json_pack(
        "{s:o,s:I,s:b,s:o,s:o,s:o}", "time", control_json_time(kept->last_ms), "for_ms",
        (json_int_t)(wall_ms > kept->last_ms ? wall_ms - kept->last_ms : 0), "ok", kept->done,
        "there_ms", outage_json(kept->outage_ms[0]), "back_ms", outage_json(kept->outage_ms[1]),
        "text", text_json(kept->last));
}

json_t *control_json_drill(const struct controller *controller, struct world *world)
{
    static const char *const phases[] = {
        [CONTROLLER_DRILL_NONE] = "none",   [CONTROLLER_DRILL_CHECKING] = "checking",
        [CONTROLLER_DRILL_THERE] = "there", [CONTROLLER_DRILL_STAYS] = "stays",
        [CONTROLLER_DRILL_BACK] = "back",
    };
    const struct controller_drill *drill = controller_drill(controller);
    int64_t wall_ms = world->ops->wall_ms(world);

    return json_pack(
        "{s:s,s:o,s:o}", "phase", phases[drill->phase], "planned",
        planned_json(&drill->kept, wall_ms), "last", last_json(&drill->kept, wall_ms));
}
