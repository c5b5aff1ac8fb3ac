/* Builds the output of a status check: one numbered line for each item of "status:ITEM,ITEM", as
 * the scripts of resource.lua print them. An item is "RESOURCE|KIND", "port:25" or "node". */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_MAX_BYTES (2 * SIM_NAME_MAX + 160)

static void format_port_status(struct sim *sim, int node, int port, char *text, size_t size)
{
    const struct sim_resource *resource = ports_find_listener(sim, node, port);

    if (resource == NULL) {
        snprintf(
            text, size, "%s",
            sim->node[node].ports_occupied ? "running: a process" : "stopped: nobody listens");
        return;
    }
    model_ensure_resource(sim, node, resource->name)->port_checked = true;
    if (resource->outside) {
        snprintf(
            text, size, "running: pid 4711 (%s)",
            resource->name + strcspn(resource->name, ":") + 1);
    } else {
        snprintf(text, size, "running: %s", resource->name);
    }
}

/* Returns the resource that a status check names. If the name matches several, as "address" may,
 * the first one that is not stopped represents all. */
static struct sim_resource *find_resource(struct sim *sim, int node, const char *item)
{
    struct sim_node *at = &sim->node[node];
    struct sim_resource *found = NULL;

    for (int i = 0; i < at->n_resources; i++) {
        if (model_resource_matches(item, at->resource[i].name) &&
            (found == NULL || sim_is_resource_stopped(found))) {
            found = &at->resource[i];
        }
    }
    if (found == NULL) {
        found = model_ensure_resource(sim, node, item);
        availability_refresh(sim, SERVE_BY_COMMAND);
    }
    return found;
}

/* Removes the suffix "|KIND" from `item`, and returns that kind's script. */
static enum sim_script strip_kind(char *item)
{
    char *bar = strrchr(item, '|');

    if (bar == NULL) {
        return SIM_SCRIPT_OTHER;
    }
    *bar = '\0';
    return report_find_script(bar + 1);
}

/* Without a service manager, a job or a crash is only what Baton's script knows of its own start.
 */
static bool shows_resource(const struct sim_resource *resource, const char *line)
{
    if (strstr(line, " job") != NULL || strstr(line, " crashed") != NULL) {
        return report_shows_jobs(resource);
    }
    return strncmp(line, "stopped", strlen("stopped")) != 0 && !resource->status_hangs;
}

static void format_line(struct sim *sim, struct event *event, char *item, char *text, size_t size)
{
    struct sim_node *at = &sim->node[event->node];
    enum sim_script script = strip_kind(item);
    int version = edit_model_strip_version(item);
    const struct sim_resource *seen = NULL;
    struct sim_resource *resource;

    item[SIM_NAME_MAX - 1] = '\0'; /* The model truncates longer names. */
    if (strncmp(item, "port:", 5) == 0) {
        int port = (int)strtol(item + 5, NULL, 10);

        format_port_status(sim, event->node, port, text, size);
        seen = ports_find_listener(sim, event->node, port);
    } else if (strcmp(item, "node") == 0) {
        char grant[32] = "";

        if (at->watcher.grant != 0) {
            snprintf(grant, sizeof grant, " grant=%lld", (long long)at->watcher.grant);
        } else {
            watcher_mark_seen_disarmed(sim, event->node);
        }
        snprintf(
            text, size, "%s%s stamp=0%s%s%s: boot-%d",
            at->stopped_at_shutdown ? "stopped" : "running", grant, at->has_permit ? " permit" : "",
            at->lacks_files ? " incomplete" : "", at->reloaded ? " reloaded" : "", at->boots);
    } else if ((resource = find_resource(sim, event->node, item)) == NULL) {
        snprintf(text, size, "unknown: the simulated node has too many resources");
    } else if (resource->status_is_blind || edit_model_version_differs(resource, version)) {
        snprintf(text, size, "stopped: inactive");
    } else {
        resource->script = script;
        if (script == SIM_SCRIPT_OCF && resource->job == SIM_JOB_LOOPING) {
            /* No service manager restarts what an agent has started. */
            model_end_resource(sim, event->node, resource, SIM_ENDING_CRASH);
        }
        report_append(&(struct text_buffer){text, size, 0}, sim, event->node, resource);
        resource->was_shown |= shows_resource(resource, text);
        /* Only a port check reveals a service that runs outside its systemd unit. */
        seen = resource->outside ? NULL : resource;
    }
    if (seen != NULL && seen->manual == SIM_MANUAL_UNSEEN) {
        event->payload->reported[(seen - at->resource) / 8] |=
            (uint8_t)(1u << (seen - at->resource) % 8);
    }
}

void status_identify_listener(struct sim *sim, struct event *event, const char *name)
{
    /* "port" stands for a resource that was removed from the configuration. */
    const struct sim_resource *resource =
        strcmp(name, "port") == 0 ? NULL : find_resource(sim, event->node, name);

    if (resource != NULL && (resource->outside || sim->node[event->node].ports_occupied)) {
        memory_replace_string(
            &event->payload->out,
            resource->outside ? "running own: pid 4711" : "running other: pid 4712");
    }
}

void status_read_note(const struct sim *sim, struct event *event, int node)
{
    char boot[32];

    if (sim->node[node].noted_boot > 0 && model_is_share_usable(sim, event->node)) {
        snprintf(boot, sizeof boot, "boot-%d", sim->node[node].noted_boot - 1);
        memory_replace_string(&event->payload->out, boot);
    }
}

void status_build_output(struct sim *sim, struct event *event)
{
    const char *items = event->payload->text;
    size_t size = LINE_MAX_BYTES, used = 0;
    char *out;

    for (const char *comma = items; (comma = strchr(comma, ',')) != NULL; comma++) {
        size += LINE_MAX_BYTES;
    }
    out = event->payload->out = memory_calloc(1, size);
    for (int number = 1; *items != '\0'; number++) {
        size_t len = strcspn(items, ",");
        char item[2 * SIM_NAME_MAX], line[LINE_MAX_BYTES - 16];

        snprintf(item, sizeof item, "%.*s", (int)len, items);
        format_line(sim, event, item, line, sizeof line);
        used += (size_t)snprintf(out + used, size - used, "%d %s\n", number, line);
        items += len + (items[len] == ',');
    }
}
