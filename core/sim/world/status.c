/* The answer to a status check: one numbered line for each item of "status:ITEM,ITEM", as the
 * scripts of lua/resource.lua print them. An item is a thing, "port:25" or "node". */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_MAX_BYTES (SIM_NAME_MAX + 96)
#define LOOP_MS        3000 /* a service in a crash loop runs for a third of this, again and again */

static void format_port(struct sim *sim, int node, int port, char *text, size_t size)
{
    const struct sim_thing *thing = ports_listener(sim, node, port);

    if (thing == NULL) {
        snprintf(text, size, "stopped: nobody listens");
        return;
    }
    model_thing(sim, node, thing->name)->port_checked = true;
    if (thing->outside) {
        snprintf(text, size, "running: pid 4711 (%s)", thing->name + strcspn(thing->name, ":") + 1);
    } else {
        snprintf(text, size, "running: %s", thing->name);
    }
}

static void format_thing(
    const struct sim *sim, const struct sim_thing *thing, char *text, size_t size)
{
    static const char *const jobs[] = {
        [SIM_JOB_QUEUED] = "starting: a start job is queued",
        [SIM_JOB_STARTING] = "starting: activating",
        [SIM_JOB_STOPPING] = "stopping: deactivating",
    };
    int64_t loop_ms = sim->now_ms - thing->job_ms;
    bool runs = loop_ms % LOOP_MS >= LOOP_MS * 2 / 3;

    if (thing->job == SIM_JOB_LOOPING) {
        snprintf(
            text, size, "%s restarts=%lld: %s", runs ? "running" : "starting",
            (long long)(loop_ms / LOOP_MS), runs ? "active" : "activating (auto-restart)");
    } else if (thing->job != SIM_JOB_NONE) {
        snprintf(text, size, "%s", jobs[thing->job]);
    } else if (thing->orphaned) {
        snprintf(text, size, "failed: processes remain without an active unit");
    } else if (thing->up && !thing->outside) {
        snprintf(text, size, "running: active");
    } else {
        snprintf(text, size, "stopped: inactive");
    }
}

/* "address" may stand for several things. The first one that is not stopped answers for all. */
static const struct sim_thing *find_item(struct sim *sim, int node, const char *item)
{
    const struct sim_node *at = &sim->node[node];
    const struct sim_thing *found = NULL;

    for (int i = 0; i < at->n_things; i++) {
        if (model_means(item, at->thing[i].name) && (found == NULL || sim_is_stopped(found))) {
            found = &at->thing[i];
        }
    }
    if (found == NULL) {
        found = model_thing(sim, node, item);
        availability_count(sim, SERVE_BY_COMMAND);
    }
    return found;
}

static void format_item(struct sim *sim, struct event *event, char *item, char *text, size_t size)
{
    struct sim_node *at = &sim->node[event->node];
    int version = edit_model_cut_version(item);
    const struct sim_thing *thing, *seen = NULL;

    if (strncmp(item, "port:", 5) == 0) {
        int port = (int)strtol(item + 5, NULL, 10);

        format_port(sim, event->node, port, text, size);
        seen = ports_listener(sim, event->node, port);
    } else if (strcmp(item, "node") == 0) {
        char grant[32] = "";

        if (at->watcher.grant != 0) {
            snprintf(grant, sizeof grant, " grant=%lld", (long long)at->watcher.grant);
        } else {
            watcher_report_none(sim, event->node);
        }
        snprintf(
            text, size, "%s%s: boot-%d", at->stopped_at_shutdown ? "stopped" : "running", grant,
            at->boots);
        lifecycle_fetch_proof(sim, event->node);
    } else if ((thing = find_item(sim, event->node, item)) == NULL) {
        snprintf(text, size, "unknown: the simulated node has too many things");
    } else if (edit_model_hides(thing, version)) {
        snprintf(text, size, "stopped: inactive");
    } else {
        format_thing(sim, thing, text, size);
        seen = thing->outside ? NULL : thing; /* only a port shows that */
    }
    if (seen != NULL && seen->hand == SIM_HAND_UNSEEN) {
        event->more->reported[(seen - at->thing) / 8] |= (uint8_t)(1u << (seen - at->thing) % 8);
    }
}

void status_answer(struct sim *sim, struct event *event)
{
    const char *items = event->more->text;
    size_t size = LINE_MAX_BYTES, used = 0;
    char *out;

    for (const char *comma = items; (comma = strchr(comma, ',')) != NULL; comma++) {
        size += LINE_MAX_BYTES;
    }
    out = event->more->out = memory_zeroed(1, size);
    for (int number = 1; *items != '\0'; number++) {
        size_t len = strcspn(items, ",");
        char item[SIM_NAME_MAX], line[LINE_MAX_BYTES - 16];

        snprintf(item, sizeof item, "%.*s", (int)len, items);
        format_item(sim, event, item, line, sizeof line);
        used += (size_t)snprintf(out + used, size - used, "%d %s\n", number, line);
        items += len + (items[len] == ',');
    }
}
