/* The problems of a service that turns clients away, and that Baton leaves alone. */
#include "report/status/problem_internal.h"

#include <string.h>

/* Returns the node's first probe that has the flag, or NULL. */
static const json_t *find_probe(const json_t *node, const char *flag)
{
    const json_t *probe;
    size_t i;

    json_array_foreach(json_object_get(node, "probes"), i, probe)
    {
        if (member_is_true(probe, flag) && !member_is_true(probe, "resting")) {
            return probe;
        }
    }
    return NULL;
}

bool problem_is_about_load(const json_t *node, const json_t *probe)
{
    if (member_equals(probe, "role", "queues")) {
        return find_probe(node, "full") != NULL;
    }
    if (member_equals(probe, "reply", "full")) {
        return member_is_true(node, "owns_group");
    }
    return member_is_true(probe, "full") || member_is_true(probe, "unavailable");
}

static void describe_full(struct problem *problem, const json_t *probe)
{
    const char *detail = get_string(probe, "detail"), *words = strchr(detail, '"');

    if (!member_equals(probe, "reply", "full")) {
        APPEND(problem->cause, "The service is full: on %s, %s.", problem->subject, detail);
    } else if (words != nullptr) {
        APPEND(
            problem->cause, "The service is full: on %s, it tells the probe %s %s.",
            problem->subject, get_string(probe, "name"), words);
    } else {
        APPEND(
            problem->cause, "The service is full: on %s, the probe %s reports: %s.",
            problem->subject, get_string(probe, "name"), detail);
    }
}

void problem_find_load(const json_t *group, json_t *problems)
{
    const json_t *node = find_active_node(group);
    const json_t *full = find_probe(node, "full"), *unavailable = find_probe(node, "unavailable");
    const char *name = get_string(group, "name");
    struct problem problem = {.subject = get_string(node, "name"), .refuses_clients = true};

    if (full != NULL) {
        problem.code = "full";
        describe_full(&problem, full);
        APPEND(
            problem.cause, "Baton does not restart it, as that would end its sessions%s.",
            member_equals(full, "reply", "crowded") ? " (hold open_sessions)" : "");
        APPEND(
            problem.advice,
            "Raise its limit, or find the clients that fill it. To end all sessions: baton restart "
            "%s",
            name);
    } else if (unavailable != NULL) {
        problem.code = "unavailable";
        APPEND(
            problem.cause,
            "The service on %s says that it is unavailable: %s. Baton does not restart it.",
            problem.subject, get_string(unavailable, "detail"));
        APPEND(problem.advice, "If that is not intended: baton restart %s", name);
    } else {
        return;
    }
    problem_add(problems, &problem);
}
