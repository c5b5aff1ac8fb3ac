/* Warnings in a group's status summary: the service runs, but its next failover is at risk. */
#include "api/status/verdict_internal.h"

#include "base/date.h"

#define STATUS_UNKNOWN_MS 3000 /* how long status checks may fail before a warning */

bool verdict_has_status_error(const json_t *node)
{
    return member_equals(node, "status", "unknown") &&
           get_integer(node, "status_for_ms") > STATUS_UNKNOWN_MS &&
           get_string(node, "status_why")[0] != '\0';
}

/* The failure of these checks needs attention, but does not keep a standby from taking over. */
static bool is_advisory(const json_t *check)
{
    return member_equals(check, "name", "certificates") || member_equals(check, "name", "clock");
}

const json_t *verdict_find_failed_check(const json_t *group, const char *server)
{
    const json_t *check;
    size_t i;

    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        if (member_equals(check, "outcome", "fail") && !is_advisory(check) &&
            (server == NULL || member_equals(check, "node", server))) {
            return check;
        }
    }
    return NULL;
}

static void warn_about(const char *server, struct verdict *verdict)
{
    verdict->level = VERDICT_WARNING;
    verdict->server = server;
}

/* Reports a node whose probes pass but whose status check fails: a move could not confirm that the
 * service is stopped on that node. */
static bool warn_unknown_status(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (verdict_has_status_error(node)) {
            warn_about(get_string(node, "name"), verdict);
            APPEND(
                verdict->text,
                "Baton can't restart or stop the service, because it has no status of %s: %s.",
                get_string(node, "name"), get_string(node, "status_why"));
            APPEND(verdict->advice, "To see why: baton preflight %s", get_string(group, "name"));
            return true;
        }
    }
    return false;
}

/* Reports a problem with self-fencing, from the probes of lua/fences/fence_self.lua. */
static bool warn_self_fencing(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *watcher = find_item(node, "probes", "role", "watcher");
        const json_t *lease = find_item(node, "probes", "role", "lease");

        if (lease != NULL && member_equals(watcher, "status", "fail")) {
            APPEND(
                verdict->text, "Self-fencing is not armed on %s: %s.", get_string(node, "name"),
                get_string(watcher, "detail"));
        } else if (member_equals(lease, "status", "fail")) {
            APPEND(
                verdict->text, "On %s, %s.", get_string(node, "name"), get_string(lease, "detail"));
        } else {
            continue;
        }
        warn_about(get_string(node, "name"), verdict);
        APPEND(verdict->advice, "To see what to do: baton preflight %s", get_string(group, "name"));
        return true;
    }
    return false;
}

static bool warn_readiness(const json_t *group, struct verdict *verdict)
{
    const json_t *check = verdict_find_failed_check(group, NULL);
    char age[64];

    if (check == NULL) {
        return false;
    }
    warn_about(get_string(check, "node"), verdict);
    verdict->topic = VERDICT_READINESS;
    APPEND(
        verdict->text, "A failover may fail. The check \"%s\" failed%s%s %s ago: %s.",
        get_string(check, "title"), verdict->server[0] != '\0' ? " on " : "", verdict->server,
        date_format_duration(get_integer(check, "age_ms") / 1000 * 1000, age, sizeof age),
        get_string(check, "detail"));
    APPEND(verdict->advice, "To see what to do: baton preflight %s", get_string(group, "name"));
    return true;
}

/* Reports a standby whose health is unknown, because a failover would skip it. */
static bool warn_unknown_health(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (member_equals(node, "state", "Standby") && member_equals(node, "healthy", "unsure")) {
            warn_about(get_string(node, "name"), verdict);
            APPEND(
                verdict->text, "Baton can't tell whether %s could take over: %s.",
                get_string(node, "name"), get_string(node, "health_why"));
            APPEND(verdict->advice, "To see why: baton preflight %s", get_string(group, "name"));
            return true;
        }
    }
    return false;
}

/* Reports an unrepaired standby. Its probes pass only because the service is stopped there. */
static bool warn_unrepaired(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        const char *name = get_string(node, "name"), *why = get_string(node, "unrepaired");

        if (why[0] != '\0' && !member_is_true(node, "owns_group")) {
            const char *end = why[strlen(why) - 1] == '.' ? "" : ".";

            warn_about(name, verdict);
            verdict->topic = VERDICT_FAILED_START;
            APPEND(verdict->text, "A failover may fail. %s is unrepaired: %s%s", name, why, end);
            APPEND(
                verdict->advice, "Repair %s. Then try it: baton failover %s --to %s", name,
                get_string(group, "name"), name);
            return true;
        }
    }
    return false;
}

/* Returns true if the probe had no result although its node answered at that time. */
static bool is_broken(const json_t *node, const json_t *probe)
{
    return member_is_true(probe, "inconclusive") && !member_is_true(probe, "resting") &&
           !member_equals(node, "status", "unknown") &&
           get_integer(probe, "age_ms") + get_integer(probe, "latency_us") / 1000 <
               get_integer(node, "status_for_ms");
}

/* Reports a probe that would never notice a fault, such as one with a mistyped command. An error
 * of the policy, which may be that probe's, is reported first. */
static bool warn_broken_probe(const json_t *group, struct verdict *verdict)
{
    const json_t *node, *probe;
    size_t i, k;

    if (get_string(json_object_get(group, "policy"), "error")[0] != '\0') {
        return false;
    }
    EACH_NODE(group, i, node)
    {
        json_array_foreach(json_object_get(node, "probes"), k, probe)
        {
            const char *detail = get_string(probe, "detail");

            if (is_broken(node, probe)) {
                warn_about(get_string(node, "name"), verdict);
                APPEND(
                    verdict->text, "On %s, the probe %s has no result, and so tests nothing%s%s.",
                    get_string(node, "name"), get_string(probe, "name"),
                    detail[0] != '\0' ? ": " : "", detail);
                APPEND(verdict->advice, "Correct the probe, or provide what it needs.");
                return true;
            }
        }
    }
    return false;
}

static bool warn_outside_instance(const json_t *group, struct verdict *verdict)
{
    const json_t *owner = find_active_node(group), *resource;
    size_t i;

    json_array_foreach(json_object_get(owner, "resources"), i, resource)
    {
        if (member_is_true(resource, "outside")) {
            verdict->level = VERDICT_WARNING;
            APPEND(
                verdict->text, "On %s, %s runs outside its unit.", get_string(owner, "name"),
                get_string(resource, "name"));
            APPEND(
                verdict->advice, "To restart it in its unit: baton restart %s",
                get_string(group, "name"));
            return true;
        }
    }
    return false;
}

bool verdict_warn_risk(const json_t *group, struct verdict *verdict)
{
    return warn_unknown_status(group, verdict) || warn_self_fencing(group, verdict) ||
           warn_outside_instance(group, verdict) || warn_unrepaired(group, verdict) ||
           warn_readiness(group, verdict) || warn_unknown_health(group, verdict) ||
           warn_broken_probe(group, verdict);
}

/* The warning that the service runs on the controller's machine is appended to other warnings,
 * because its usual cause, a dead primary, is a warning too. */
void verdict_warn_colocation(const json_t *group, struct verdict *verdict)
{
    const json_t *owner = find_active_node(group);

    if (!member_is_true(owner, "is_controller") ||
        json_array_size(json_object_get(group, "nodes")) < 2 || verdict->busy ||
        verdict->level == VERDICT_CRITICAL || member_is_true(group, "shadow")) {
        return;
    }
    APPEND(
        verdict->text, "%s is the controller's own machine: if it dies, nothing fails over.",
        get_string(owner, "name"));
    if (verdict->level == VERDICT_OK) {
        verdict->level = VERDICT_WARNING;
        APPEND(
            verdict->advice, "To move the service away: baton failover %s",
            get_string(group, "name"));
    }
}

/* A probe's warning is appended to any headline: a full share may be the cause of an outage. */
void verdict_warn_probe(const json_t *group, struct verdict *verdict)
{
    const json_t *node, *probe;
    size_t i, k;

    EACH_NODE(group, i, node)
    {
        json_array_foreach(json_object_get(node, "probes"), k, probe)
        {
            if (member_is_true(probe, "warning")) {
                verdict->level = verdict->level == VERDICT_OK ? VERDICT_WARNING : verdict->level;
                APPEND(
                    verdict->text, "On %s, the probe %s warns: %s.", get_string(node, "name"),
                    get_string(probe, "name"), get_string(probe, "detail"));
                verdict->busy = false;
                if (verdict->advice[0] == '\0') {
                    APPEND(verdict->advice, "Remove the cause: a move would not help.");
                }
                return;
            }
        }
    }
}

static const json_t *find_failed_advisory(const json_t *group)
{
    const json_t *check;
    size_t i;

    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        if (is_advisory(check) && member_equals(check, "outcome", "fail")) {
            return check;
        }
    }
    return NULL;
}

/* This warning is appended to any other headline: a pause may last for weeks and must not hide it,
 * and an expired certificate or a wrong clock may be the cause of an outage. */
void verdict_warn_advisory(const json_t *group, struct verdict *verdict)
{
    const json_t *check = find_failed_advisory(group);

    if (check == NULL) {
        return;
    }
    if (verdict->level == VERDICT_OK) {
        verdict->level = VERDICT_WARNING;
        verdict->topic = VERDICT_READINESS;
    }
    if (member_equals(check, "name", "clock")) {
        APPEND(
            verdict->text, "Also, the clock of %s is off: %s.", get_string(check, "node"),
            get_string(check, "detail"));
    } else {
        APPEND(verdict->text, "Also, %s.", get_string(check, "detail"));
    }
    if (verdict->advice[0] == '\0' && get_string(check, "advice")[0] != '\0') {
        APPEND(verdict->advice, "To do: %s", get_string(check, "advice"));
    }
}
