/* Formats the report of one resource, as the status script of its kind prints it. The fields are
 * described in status_request.lua. tests/live/simulator/reports.sh compares them with real ones. */
#include "internal.h"

#include <string.h>

/* period of a crash loop; the service runs for a third of each period */
#define LOOP_MS 3000
/* the start and stop timeout that a simulated OCF agent declares: Baton's default */
#define AGENT_TIMEOUT_S 300

struct report {
    const char *state, *detail;
    bool runs, job;
    int64_t restarts;
};

enum sim_script report_find_script(const char *kind)
{
    static const char *const kinds[] = {
        [SIM_SCRIPT_UNIT] = "unit",         [SIM_SCRIPT_CONTAINER] = "container",
        [SIM_SCRIPT_WINDOWS] = "service",   [SIM_SCRIPT_OCF] = "ocf",
        [SIM_SCRIPT_COMMANDS] = "commands",
    };
    int script = 0;

    if (strcmp(kind, "compose") == 0) {
        return SIM_SCRIPT_CONTAINER;
    }
    while (script < SIM_SCRIPT_OTHER && strcmp(kinds[script], kind) != 0) {
        script++;
    }
    return (enum sim_script)script;
}

bool report_shows_jobs(const struct sim_resource *resource)
{
    return resource->script == SIM_SCRIPT_UNIT || resource->script == SIM_SCRIPT_CONTAINER ||
           resource->script == SIM_SCRIPT_WINDOWS;
}

bool report_shows_ending(const struct sim *sim, int node, const struct sim_resource *resource)
{
    return resource->script != SIM_SCRIPT_UNIT || sim->node[node].has_permit ||
           !sim_is_resource_movable(sim, resource->name);
}

/* Returns the job that the service manager shows. A person's restart is one job in the model: the
 * stop, the start, and then the time in which the active service has not opened its port yet. */
static enum sim_job find_shown_job(const struct sim *sim, const struct sim_resource *resource)
{
    if (resource->restarted_ms == 0) {
        return resource->job;
    }
    if (sim->now_ms >= resource->restarted_ms) {
        return SIM_JOB_NONE;
    }
    return sim->now_ms < resource->restarted_ms - resource->start_ms ? SIM_JOB_STOPPING
                                                                     : SIM_JOB_STARTING;
}

static struct report read_state(const struct sim *sim, const struct sim_resource *resource)
{
    int64_t loop_ms = sim->now_ms - resource->job_ms;
    bool runs_in_unit = resource->up && !resource->outside;

    switch (find_shown_job(sim, resource)) {
    case SIM_JOB_QUEUED:
        return (struct report){"starting", "a start job is queued", .job = true};
    case SIM_JOB_STARTING:
        return (struct report){"starting", "activating", .job = true};
    case SIM_JOB_STOPPING:
        return (struct report){"stopping", "deactivating", .job = true};
    case SIM_JOB_LOOPING:
        if (loop_ms % LOOP_MS >= LOOP_MS * 2 / 3) {
            return (struct report){"running", "active", .runs = true,
                                   .restarts = loop_ms / LOOP_MS};
        }
        return (struct report){"starting", "activating (auto-restart)", .job = true,
                               .restarts = loop_ms / LOOP_MS};
    case SIM_JOB_NONE:
        break;
    }
    if (resource->orphaned) {
        return (struct report){"failed", .detail = "processes remain without an active unit"};
    }
    if (runs_in_unit || resource->restarted_ms != 0) {
        return (struct report){"running", "active", .runs = true};
    }
    if (resource->ending == SIM_ENDING_UNNOTICED && resource->script == SIM_SCRIPT_UNIT) {
        return (struct report){"failed lost_processes",
                               .detail = "active (exited), but its processes have ended"};
    }
    return (struct report){"stopped", .detail = "inactive"};
}

static void append_flag(struct text_buffer *out, const char *name, bool is_set)
{
    if (is_set) {
        text_append(out, " %s", name);
    }
}

static void append_unit_watch(
    struct text_buffer *out, const struct sim_resource *resource, int pid, bool runs)
{
    const char *unit = fingerprint_unit_name(resource);

    text_append(out, " watch=%d", runs ? pid : 0);
    if (strpbrk(unit, ": ") != NULL) {
        text_append(out, " units");
    } else if (runs) {
        text_append(out, " unit=%s up=%s", unit, unit);
    } else {
        text_append(out, " unit=%s", unit);
    }
}

/* Appends the fields that systemd, a container runtime or Windows provides. */
static void append_manager_fields(
    struct text_buffer *out, const struct sim *sim, int node, const struct sim_resource *resource,
    const struct report *report)
{
    const struct sim_node *at = &sim->node[node];
    bool is_stopped = strcmp(report->state, "stopped") == 0;
    bool has_ended = !report->runs && !report->job && report_shows_ending(sim, node, resource);
    bool is_locked = at->packages_locked || at->upgrade_ms > sim->now_ms;
    bool is_unready = is_stopped && resource->uninstalled;
    bool is_idle = is_stopped && !is_unready && !(has_ended && is_locked);
    /* Only systemd's journal tells a stop job from another clean exit. */
    bool seems_stop = resource->ending == SIM_ENDING_CLEAN && resource->script != SIM_SCRIPT_UNIT;
    int pid = fingerprint_pid(at, resource);

    append_flag(out, "unready", is_unready);
    if (has_ended) {
        append_flag(out, "crashed", resource->ending == SIM_ENDING_CRASH);
        append_flag(out, "stopped_by_job", resource->ending == SIM_ENDING_STOP || seems_stop);
    }
    if (has_ended || strcmp(report->state, "stopping") == 0) {
        append_flag(out, "package_lock", is_locked);
    }
    text_append(out, " restarts=%lld", (long long)report->restarts);
    if (report->runs) {
        text_append(out, " started=%lld", (long long)resource->invocation + report->restarts);
    }
    if (resource->script == SIM_SCRIPT_WINDOWS) {
        text_append(out, " start_type=%d", at->has_permit ? 3 : 4); /* Manual, Disabled */
    } else if (resource->script == SIM_SCRIPT_CONTAINER && report->runs) {
        text_append(out, " watch=%d expires=10", pid);
    } else if (resource->script == SIM_SCRIPT_UNIT && (report->runs || is_idle)) {
        append_unit_watch(out, resource, pid, report->runs);
    }
}

/* An OCF agent can't tell why a resource has ended, so any end but its own stop is a crash. */
static void append_agent_fields(
    struct text_buffer *out, const struct sim_node *at, const struct sim_resource *resource,
    const struct report *report)
{
    bool has_crashed = resource->ending != SIM_ENDING_NONE && resource->ending != SIM_ENDING_STOP;
    bool is_idle = sim_is_resource_stopped(resource) && !has_crashed;

    append_flag(out, "crashed", has_crashed);
    append_flag(out, "unstarted", is_idle && resource->uninstalled);
    text_append(out, " start_timeout=%d stop_timeout=%d age=0", AGENT_TIMEOUT_S, AGENT_TIMEOUT_S);
    if (report->runs) {
        text_append(out, " watch=%d expires=10", fingerprint_pid(at, resource));
    } else if (is_idle) {
        text_append(out, " watch=1 expires=60");
    }
}

void report_append(
    struct text_buffer *out, const struct sim *sim, int node, const struct sim_resource *resource)
{
    struct report report = read_state(sim, resource);
    bool asks_service =
        resource->script == SIM_SCRIPT_OCF || resource->script == SIM_SCRIPT_COMMANDS;

    if (resource->status_hangs && asks_service) {
        report =
            (struct report){"failed timed_out", .detail = "the status command does not answer"};
    }
    text_append(out, "%s", report.state);
    if (sim->node[node].system == SIM_WINDOWS && sim->node[node].lacks_carrier &&
        sim_is_address_resource(resource->name)) {
        text_append(out, " unready: the link of WAN is down"); /* as windows/link.ps1 */
        return;
    }
    append_flag(out, "job", report.job);
    if (report_shows_jobs(resource)) {
        append_manager_fields(out, sim, node, resource, &report);
    } else if (resource->script == SIM_SCRIPT_OCF && !report.job) {
        append_agent_fields(out, &sim->node[node], resource, &report);
    } else if (report.restarts > 0) {
        text_append(out, " restarts=%lld", (long long)report.restarts);
    }
    text_append(out, ": %s", report.detail);
}
