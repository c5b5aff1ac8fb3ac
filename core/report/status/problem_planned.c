/* The problems that an operator has asked for: a stop, a pause, maintenance, a drill. */
#include "report/status/problem_internal.h"

#include "base/date.h"
#include "engine/controller/controller.h"

static void find_failed_stop(const json_t *group, const json_t *node, json_t *problems)
{
    const char *name = get_string(node, "name");
    const char *key = problem_has_status_error(node) ? "status_why" : "stop_error";
    struct problem problem = {
        .code = "stop-failed", .subject = name, .effect = "is not confirmed stopped"};

    if (member_is_true(node, "clear") || !has_text(node, key)) {
        return;
    }
    APPEND(problem.cause, "This is planned (%s).", get_string(group, "stopped_why"));
    APPEND(problem.cause, "Baton can't stop it on %s: %s.", name, get_string(node, key));
    APPEND(problem.advice, "Repair %s; Baton keeps trying.", name);
    problem_add(problems, &problem);
}

/* Appends on which nodes a required service runs, or may run. Returns false if it is stopped on
 * all of them. A failed service may still have processes. */
static bool describe_required(const json_t *group, size_t index, struct problem *problem)
{
    json_t *places = json_array();
    const json_t *node, *service = NULL;
    char names[256];
    size_t i, count;

    EACH_NODE(group, i, node)
    {
        service = json_array_get(json_object_get(node, "required"), index);
        if (!member_equals(service, "state", "stopped")) {
            const char *state = member_equals(service, "state", "running") ? "running" : "unknown";

            json_array_append_new(
                places, json_pack("{s:s,s:s}", "name", get_string(node, "name"), "state", state));
        }
    }
    if (problem_join_names(places, "state", "running", names) > 0) {
        APPEND(problem->cause, "%s still runs on %s.", get_string(service, "name"), names);
    }
    if (problem_join_names(places, "state", "unknown", names) > 0) {
        APPEND(problem->cause, "%s may still run on %s.", get_string(service, "name"), names);
    }
    count = json_array_size(places);
    json_decref(places);
    return count > 0;
}

/* Baton does not stop required services, such as the daemons of a hot pair. */
static void describe_remaining(const json_t *group, struct problem *problem)
{
    const json_t *first_node = json_array_get(json_object_get(group, "nodes"), 0), *service;
    char units[256] = "";
    size_t i;

    json_array_foreach(json_object_get(first_node, "required"), i, service)
    {
        if (!describe_required(group, i, problem)) {
            continue;
        }
        if (member_equals(service, "kind", "unit")) {
            APPEND(units, "%s", get_string(service, "unit"));
        } else {
            APPEND(problem->advice, "To stop %s too, do so by hand.", get_string(service, "name"));
        }
    }
    if (units[0] != '\0') {
        APPEND(problem->advice, "To stop what still runs, use `systemctl stop %s` there.", units);
    }
}

/* A start of the address fails while the service that must answer there is stopped. */
static void advise_start(const json_t *group, struct problem *problem)
{
    const char *first = "";
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (find_item(node, "required", "state", "stopped") != NULL) {
            first = ", start its required services on each server, and then";
        }
    }
    APPEND(
        problem->advice, "To start the group%s: baton start %s", first, get_string(group, "name"));
}

void problem_find_stop(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "stopped", .planned = true};
    const json_t *node;
    size_t i;

    if (!member_is_true(group, "stopped")) {
        return;
    }
    /* A stop in progress on one node is listed before a failed stop on another. */
    EACH_NODE(group, i, node)
    {
        bool has_error = problem_has_status_error(node) || has_text(node, "stop_error");

        problem.busy |= !member_is_true(node, "clear") && !has_error;
    }
    APPEND(problem.effect, "%s", problem.busy ? "is being stopped" : "is stopped");
    APPEND(problem.cause, "This is planned (%s).", get_string(group, "stopped_why"));
    describe_remaining(group, &problem);
    advise_start(group, &problem);
    if (problem.busy) {
        problem_add(problems, &problem);
    }
    EACH_NODE(group, i, node)
    {
        find_failed_stop(group, node, problems);
    }
    if (!problem.busy) {
        problem_add(problems, &problem);
    }
}

void problem_describe_pause(const json_t *group, struct problem *problem)
{
    const char *why = get_string(group, "paused_why"), *name = get_string(group, "name");

    if (member_is_true(group, "pause_pending")) {
        APPEND(
            problem->cause, "Baton will pause (%s), but first finishes its move or repair.", why);
        APPEND(problem->advice, "To withdraw the pause: baton resume %s", name);
        return;
    }
    APPEND(
        problem->cause, "Baton is paused (%s), so it will not restart or move the service.", why);
    if (member_equals(group, "serves", "yes")) {
        APPEND(problem->advice, "When the work is done: baton resume %s", name);
    } else {
        APPEND(
            problem->advice, "Unless somebody is working on it, end the pause: baton resume %s",
            name);
    }
}

void problem_find_pause(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "paused", .planned = !member_is_true(group, "pause_imposed")};

    if (member_is_true(group, "paused")) {
        problem_describe_pause(group, &problem);
        problem_add(problems, &problem);
    }
}

bool problem_find_drill(const json_t *group, json_t *problems)
{
    const json_t *drill = json_object_get(group, "drill"), *move = json_object_get(group, "move");
    const json_t *running = find_item(drill, "steps", "status", "running");
    struct problem problem = {.code = "drill", .planned = true, .busy = true};
    bool excuses = member_is_true(drill, "interrupts") &&
                   get_integer(group, "down_for_ms") < CONTROLLER_EXCUSED_MS;

    if (running == NULL) {
        return false;
    }
    if (excuses && json_is_object(move)) {
        APPEND(problem.effect, "is moving to %s", get_string(move, "target"));
    } else if (excuses && !member_equals(group, "serves", "yes")) {
        APPEND(problem.effect, "is restarting on %s", get_string(group, "active_node"));
    }
    APPEND(
        problem.cause, "A planned drill is under way, at the step: %s.",
        get_string(running, "text"));
    problem_add(problems, &problem);
    return excuses;
}

void problem_describe_maintenance(const json_t *node, struct problem *problem)
{
    const char *name = get_string(node, "name");
    char span[64];

    if (has_text(node, "maintenance_until")) {
        date_format_duration(
            get_integer(node, "maintenance_left_ms") / 1000 * 1000, span, sizeof span);
        APPEND(problem->cause, "%s is in maintenance for another %s.", name, span);
    } else if (member_is_true(node, "maintenance_forgotten")) {
        date_format_duration(
            get_integer(node, "maintenance_for_ms") / 3600000 * 3600000, span, sizeof span);
        APPEND(
            problem->cause,
            "%s has been in maintenance for %s: somebody may have forgotten to end the "
            "maintenance.",
            name, span);
    } else {
        APPEND(problem->cause, "%s is in maintenance.", name);
    }
    APPEND(problem->advice, "When the work is done: baton maintenance %s --end", name);
}

void problem_find_maintenance(const json_t *group, json_t *problems)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        struct problem problem = {
            .code = "maintenance", .subject = get_string(node, "name"), .planned = true};

        if (has_text(node, "maintenance")) {
            problem_describe_maintenance(node, &problem);
            if (!member_is_true(node, "owns_group") && !problem_has_standby(group)) {
                APPEND(problem.cause, "There is no standby.");
            }
            problem_add(problems, &problem);
        }
    }
}
