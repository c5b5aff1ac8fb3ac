/* What is wrong with a server, and which standbys are ready. */
#include "report/status/problem_internal.h"

#include <stdio.h>

#define STATUS_UNKNOWN_MS 3000   /* how long status checks may fail before a warning */
#define BOOT_MS           180000 /* how long a node that a drill has fenced may be away */

static const char *choose_separator(int names_left)
{
    if (names_left == 0) {
        return "";
    }
    return names_left == 1 ? " and " : ", ";
}

int problem_join_names(const json_t *list, const char *key, const char *word, char names[256])
{
    const json_t *item;
    int count = 0, written = 0;
    size_t i;

    json_array_foreach(list, i, item)
    {
        count += member_equals(item, key, word) && !member_is_true(item, "resting");
    }
    names[0] = '\0';
    json_array_foreach(list, i, item)
    {
        if (member_equals(item, key, word) && !member_is_true(item, "resting")) {
            written++;
            snprintf(
                names + strlen(names), 256 - strlen(names), "%s%s", get_string(item, "name"),
                choose_separator(count - written));
        }
    }
    return count;
}

bool problem_has_status_error(const json_t *node)
{
    return member_equals(node, "status", "unknown") &&
           get_integer(node, "status_for_ms") > STATUS_UNKNOWN_MS &&
           get_string(node, "status_why")[0] != '\0';
}

/* Returns true if a failed probe has not passed since. */
static bool has_failing_probe(const json_t *node)
{
    const json_t *probe;
    size_t i;

    json_array_foreach(json_object_get(node, "probes"), i, probe)
    {
        if (member_equals(probe, "status", "fail") && !member_equals(probe, "last", "ok") &&
            !member_is_true(probe, "resting")) {
            return true;
        }
    }
    return false;
}

bool problem_is_impaired(const json_t *node)
{
    if (member_is_true(node, "owns_group") || has_text(node, "maintenance")) {
        return false;
    }
    if (problem_has_status_error(node)) {
        return true;
    }
    /* Data that does not move is no fault of a standby. */
    return member_is_true(node, "lacks_data") ? has_failing_probe(node)
                                              : !member_equals(node, "state", "Standby");
}

bool problem_add_start_failure(const json_t *node, struct problem *problem)
{
    const json_t *failure = json_object_get(node, "start_failure");

    if (json_is_object(failure)) {
        APPEND(
            problem->cause, "On %s, \"%s\" failed: %s.", get_string(node, "name"),
            get_string(failure, "step"), get_string(failure, "error"));
    }
    return json_is_object(failure);
}

/* Ignores a result from before the node's status last changed, such as one from its downtime. */
static const json_t *find_unknown_probe(const json_t *node)
{
    const json_t *probe;
    size_t i;

    json_array_foreach(json_object_get(node, "probes"), i, probe)
    {
        if (member_equals(probe, "last", "unknown") && get_integer(probe, "run") > 0 &&
            get_integer(probe, "age_ms") <= get_integer(node, "status_for_ms") &&
            !member_is_true(probe, "resting")) {
            return probe;
        }
    }
    return NULL;
}

void problem_describe_node(const json_t *group, const json_t *node, struct problem *problem)
{
    const char *name = get_string(node, "name");
    char failed[256];
    int count = problem_join_names(json_object_get(node, "probes"), "status", "fail", failed);
    const json_t *probe = find_item(node, "probes", "name", failed);
    const json_t *unknown = find_unknown_probe(node);
    bool lacks_status = member_equals(node, "status", "unknown");
    bool is_degraded_by_status =
        lacks_status && member_equals(node, "state", "Degraded") && has_text(node, "status_why");

    if (member_is_true(node, "owns_group") && has_text(group, "serves_why")) {
        APPEND(problem->cause, "%s.", get_string(group, "serves_why"));
    } else if (lacks_status && count > 0 && !member_is_true(node, "answers")) {
        APPEND(problem->cause, "%s does not answer.", name);
    } else if (lacks_status && member_equals(node, "status_why", "fenced")) {
        APPEND(
            problem->cause, "%s was switched off or isolated (fenced), and is not back yet.", name);
    } else if (problem_has_status_error(node) || is_degraded_by_status) {
        APPEND(
            problem->cause, "Baton has no status of %s: %s.", name, get_string(node, "status_why"));
    } else if (count == 0 && problem_add_start_failure(node, problem)) {
        return;
    } else if (count > 0 && !has_failing_probe(node)) {
        APPEND(
            problem->cause, "On %s, %s%s had failed, and %s just passed again.", name,
            count == 1 ? "the probe " : "", failed, count == 1 ? "has" : "have");
    } else if (get_string(probe, "detail")[0] != '\0') {
        APPEND(
            problem->cause, "On %s, the probe %s fails: %s.", name, failed,
            get_string(probe, "detail"));
    } else if (count > 0) {
        APPEND(problem->cause, "On %s, %s %s.", name, failed, count == 1 ? "fails" : "fail");
    } else if (member_equals(node, "healthy", "no")) {
        APPEND(problem->cause, "%s is unhealthy: %s.", name, get_string(node, "health_why"));
    } else if (member_equals(node, "state", "Active")) { /* healthy, so an alert is the cause */
        APPEND(problem->cause, "Your monitoring system has raised an alarm about %s.", name);
    } else if (get_string(unknown, "detail")[0] != '\0') {
        APPEND(
            problem->cause, "On %s, the probe %s has no result: %s.", name,
            get_string(unknown, "name"), get_string(unknown, "detail"));
    } else {
        APPEND(problem->cause, "Baton is still checking %s.", name);
    }
}

/* ---- Standbys that are ready ---- */

/* The checks of the fence and of etcd are about Baton's means, not about the service. */
static bool concerns_all_standbys(const json_t *check)
{
    const char *name = get_string(check, "name");

    return !has_text(check, "node") && strcmp(name, "fence") != 0 && strstr(name, "etcd-") != name;
}

static enum problem_fitness rate_checks(const json_t *group, const char *server)
{
    const json_t *check;
    int count = 0, passed = 0, pending = 0;
    size_t i;

    EACH_CHECK(group, i, check)
    {
        bool is_own = member_equals(check, "node", server);
        bool applies = is_own || concerns_all_standbys(check);

        if (!applies || problem_is_advisory(check)) {
            continue;
        }
        if (member_equals(check, "outcome", "fail") || problem_is_blind_to_data(check)) {
            return PROBLEM_DOUBTFUL;
        }
        count += is_own;
        passed += is_own && member_equals(check, "outcome", "ok");
        pending += !has_text(check, "since");
    }
    if (pending > 0) {
        return PROBLEM_UNCHECKED;
    }
    return count > 0 && passed == 0 ? PROBLEM_DOUBTFUL : PROBLEM_READY;
}

enum problem_fitness problem_rate_standby(const json_t *group, const json_t *node)
{
    if (!member_equals(node, "state", "Standby") || member_equals(node, "healthy", "no")) {
        return PROBLEM_UNFIT;
    }
    if (!member_equals(node, "healthy", "yes") || member_equals(node, "status", "unknown")) {
        return PROBLEM_UNJUDGED;
    }
    return rate_checks(group, get_string(node, "name"));
}

json_t *problem_list_ready(const json_t *group)
{
    json_t *names = json_array(), *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (problem_rate_standby(group, node) == PROBLEM_READY) {
            json_array_append(names, json_object_get(node, "name"));
        }
    }
    return names;
}

/* Joins the names of the standbys from the fitness `least` on. */
static int join_standbys(const json_t *group, enum problem_fitness least, char names[256])
{
    json_t *standbys = json_array(), *node;
    int count;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (problem_rate_standby(group, node) >= least) {
            json_array_append(standbys, node);
        }
    }
    count = problem_join_names(standbys, "state", "Standby", names);
    json_decref(standbys);
    return count;
}

/* Returns true if a ready standby has passed a drill or has served. */
static bool has_tested_standby(const json_t *group)
{
    const json_t *check;
    int count = 0;
    size_t i;

    EACH_CHECK(group, i, check)
    {
        const json_t *node = find_item(group, "nodes", "name", get_string(check, "node"));

        if (member_equals(check, "name", "tested") &&
            problem_rate_standby(group, node) == PROBLEM_READY) {
            count++;
            if (problem_has_passed(check)) {
                return true;
            }
        }
    }
    return count == 0;
}

void problem_describe_standbys(const json_t *group, struct problem *problem)
{
    char ready[256], unchecked[256], doubtful[256];
    int n_ready = join_standbys(group, PROBLEM_READY, ready);
    int n_unchecked = join_standbys(group, PROBLEM_UNCHECKED, unchecked);
    int n_doubtful = join_standbys(group, PROBLEM_UNJUDGED, doubtful);

    if (n_ready > 0 && member_equals(group, "serves", "yes") && !has_tested_standby(group)) {
        APPEND(
            problem->cause, "%s %s ready, but untested (test: baton drill %s).", ready,
            n_ready == 1 ? "is" : "are", get_string(group, "name"));
    } else if (n_ready > 0) {
        APPEND(problem->cause, "%s %s ready.", ready, n_ready == 1 ? "is" : "are");
    } else if (n_unchecked > 0) {
        APPEND(
            problem->cause, "%s %s healthy, and still being checked.", unchecked,
            n_unchecked == 1 ? "is" : "are");
    } else if (n_doubtful > 0) {
        APPEND(
            problem->cause, "Baton can't tell whether %s %s ready.", doubtful,
            n_doubtful == 1 ? "is" : "are");
    } else {
        APPEND(
            problem->cause, "No %sserver is ready.",
            find_active_node(group) != NULL ? "other " : "");
    }
}

/* ---- Standbys that are lost ---- */

bool problem_has_standby(const json_t *group)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (problem_rate_standby(group, node) != PROBLEM_UNFIT && !problem_is_impaired(node)) {
            return true;
        }
    }
    return false;
}

/* Returns true if only the current move keeps the node from being a standby. */
static bool is_changing_role(const json_t *group, const json_t *node)
{
    const json_t *move = json_object_get(group, "move");
    const char *name = get_string(node, "name");
    bool takes_part = member_equals(move, "from", name) || member_equals(move, "target", name);

    return takes_part && !member_equals(node, "healthy", "no") && !problem_has_status_error(node);
}

/* Reads the probe of lua/fences/shut_fence.lua. Returns false if no fence is shut. */
static bool describe_shut_fence(const json_t *group, const json_t *node, struct problem *problem)
{
    const json_t *probe = find_item(node, "probes", "name", "fence_shut");
    const char *name = get_string(node, "name");

    if (!member_equals(probe, "role", "power") || !member_equals(probe, "status", "fail")) {
        return false;
    }
    APPEND(problem->cause, "%s is fenced, and %s.", name, get_string(probe, "detail"));
    APPEND(
        problem->advice,
        "Reset %s before anybody opens the fence. If it then stays shut, run: baton "
        "confirm-stopped %s %s --reset --reason TEXT",
        name, get_string(group, "name"), name);
    return true;
}

static void describe_impaired(const json_t *group, const json_t *node, struct problem *problem)
{
    if (describe_shut_fence(group, node, problem)) {
        return;
    }
    problem_describe_node(group, node, problem);
    if (member_is_true(node, "replaced")) {
        APPEND(
            problem->advice,
            "It can't take over. Was it reinstalled? Then: baton confirm-stopped %s %s --reason "
            "reinstalled",
            get_string(group, "name"), get_string(node, "name"));
    } else if (member_equals(node, "healthy", "no") || problem_has_status_error(node)) {
        APPEND(
            problem->advice, "Repair %s: until then it can't take over.", get_string(node, "name"));
    } else if (member_equals(node, "status_why", "fenced")) {
        APPEND(
            problem->advice, "Bring %s back, with a new boot: until then it can't take over.",
            get_string(node, "name"));
    }
}

/* The probes of an unrepaired standby pass only because the service is stopped there. */
static void describe_unrepaired(const json_t *group, const json_t *node, struct problem *problem)
{
    const char *name = get_string(node, "name"), *why = get_string(node, "unrepaired");
    size_t length = strlen(why);
    const char *end = length > 0 && why[length - 1] == '.' ? "" : ".";

    APPEND(problem->cause, "A failover may fail. %s is unrepaired: %s%s", name, why, end);
    APPEND(
        problem->advice,
        "Repair %s. Then move the service there, as a test: baton failover %s --to %s", name,
        get_string(group, "name"), name);
}

void problem_find_lost_standbys(const json_t *group, json_t *problems)
{
    const char *code = problem_has_standby(group) ? "standby-lost" : "no-standby";
    const json_t *node;
    size_t i;

    if (member_equals(group, "phase", "settling")) {
        return;
    }
    EACH_NODE(group, i, node)
    {
        struct problem problem = {.code = code, .subject = get_string(node, "name")};
        bool is_drilled =
            member_equals(json_object_get(group, "drill"), "fenced_node", problem.subject) &&
            get_integer(node, "for_ms") < BOOT_MS;

        if (member_is_true(node, "owns_group") || has_text(node, "maintenance") || is_drilled ||
            is_changing_role(group, node)) {
            continue;
        }
        if (problem_is_impaired(node)) {
            describe_impaired(group, node, &problem);
            problem_add(problems, &problem);
        } else if (has_text(node, "unrepaired")) {
            problem.item = "unrepaired";
            describe_unrepaired(group, node, &problem);
            problem_add(problems, &problem);
        }
    }
}
