/* The problems that endanger the next failover. */
#include "report/status/problem_internal.h"

#include "base/date.h"
#include "engine/controller/readiness.h"

static void find_policy_error(const json_t *group, json_t *problems)
{
    const json_t *policy = json_object_get(group, "policy");
    struct problem problem = {.code = "policy-error"};

    if (has_text(policy, "error")) {
        APPEND(problem.cause, "The policy has an error: %s.", get_string(policy, "error"));
        APPEND(problem.advice, "Correct the policy. Then: baton reload");
        problem_add(problems, &problem);
    }
}

/* A group may move only an address on purpose. A <set> without effect suggests an accident. */
static void find_unwatched_service(const json_t *group, json_t *problems)
{
    const json_t *policy = json_object_get(group, "policy");
    struct problem problem = {.code = "no-service", .severity = PROBLEM_ADVICE};

    if (!json_is_false(json_object_get(policy, "watches_service"))) {
        return;
    }
    APPEND(problem.cause, "Nothing watches a service: if one dies, Baton does not notice.");
    if (has_text(policy, "idle_setting")) {
        problem.severity = PROBLEM_WARNING;
        APPEND(problem.cause, "The setting %s has no effect.", get_string(policy, "idle_setting"));
        APPEND(
            problem.advice, "Add `extends` to %s, or remove the <set>; see baton-policy-guide(7).",
            get_string(policy, "file"));
    } else {
        APPEND(problem.advice, "To watch one, add a <unit> or a <require> to the group.");
    }
    problem_add(problems, &problem);
}

static void find_pending_change(const json_t *group, json_t *problems)
{
    const char *change = get_string(json_object_get(group, "policy"), "pending_change");
    struct problem problem = {.code = "change-pending", .planned = true};

    if (change[0] != '\0') {
        APPEND(problem.cause, PROBLEM_PENDING_CAUSE, change);
        APPEND(problem.advice, PROBLEM_PENDING_ADVICE, get_string(group, "name"));
        problem_add(problems, &problem);
    }
}

static void find_failed_hooks(const json_t *group, json_t *problems)
{
    const json_t *hook;
    size_t i;

    json_array_foreach(json_object_get(group, "failed_hooks"), i, hook)
    {
        struct problem problem = {
            .code = "hook-failed",
            .subject = get_string(hook, "node"),
            .item = get_string(hook, "name")};

        if (has_text(hook, "node")) {
            APPEND(
                problem.cause, "On %s, the hook %s has failed: %s.", problem.subject, problem.item,
                get_string(hook, "error"));
        } else {
            APPEND(problem.cause, "The hook %s.", get_string(hook, "error"));
        }
        APPEND(
            problem.advice, "%s: baton hooks retry %s %s",
            member_is_true(hook, "retried")
                ? "Baton keeps trying. To try now"
                : "Correct the hook, at once if clients depend on it. Then run it again",
            get_string(group, "name"), problem.item);
        problem_add(problems, &problem);
    }
}

/* ---- Servers ---- */

/* Finds an active node whose probes pass but whose status check fails: a move could not confirm
 * that the service is stopped there. */
static void find_unknown_status(const json_t *group, const json_t *node, json_t *problems)
{
    struct problem problem = {.code = "status-unknown", .subject = get_string(node, "name")};

    if (member_equals(node, "state", "Active") && problem_has_status_error(node)) {
        APPEND(
            problem.cause,
            "Baton can't restart or stop the service, because it has no status of %s: %s.",
            problem.subject, get_string(node, "status_why"));
        APPEND(problem.advice, "To see why: baton preflight %s", get_string(group, "name"));
        problem_add(problems, &problem);
    }
}

/* Reads the probes of lua/fences/fence_self.lua. */
static void find_unarmed_fence(const json_t *group, const json_t *node, json_t *problems)
{
    const json_t *watcher = find_item(node, "probes", "role", "watcher");
    const json_t *lease = find_item(node, "probes", "role", "lease");
    struct problem problem = {.code = "self-fencing", .subject = get_string(node, "name")};

    if (lease == NULL || problem_has_status_error(node)) {
        return;
    }
    if (member_equals(watcher, "status", "fail")) {
        APPEND(
            problem.cause, "Self-fencing is not armed on %s: %s.", problem.subject,
            get_string(watcher, "detail"));
    } else if (member_equals(lease, "status", "fail")) {
        APPEND(problem.cause, "On %s, %s.", problem.subject, get_string(lease, "detail"));
    } else {
        return;
    }
    APPEND(problem.advice, "To see what to do: baton preflight %s", get_string(group, "name"));
    problem_add(problems, &problem);
}

/* Reads the probe of lua/fences/fence_proof.lua. */
static void find_blind_fence(const json_t *node, json_t *problems)
{
    const json_t *probe = find_item(node, "probes", "role", "fence");
    struct problem problem = {.code = "fence-blind", .subject = get_string(node, "name")};

    if (member_equals(probe, "status", "fail")) {
        APPEND(
            problem.cause, "A failover from %s may fail: %s.", problem.subject,
            get_string(probe, "detail"));
        APPEND(
            problem.advice,
            "The fence controls another machine, or misreads its status. Correct it, and run: "
            "baton reload");
        problem_add(problems, &problem);
    }
}

void problem_describe_unseen(const json_t *node, struct problem *problem)
{
    APPEND(
        problem->cause,
        "Baton has started %s on %s, but its status check has never seen it run or fail. It may "
        "run all the same, so Baton starts nothing elsewhere.",
        get_string(node, "unseen_resource"), get_string(node, "name"));
    APPEND(
        problem->advice,
        "Correct that check, or what ends the service. To use another server instead, see \"A "
        "status check that sees nothing\" in baton-failures(7).");
}

/* A block of the group says the same, unless the group is stopped. */
static void find_unseen_resource(const json_t *group, const json_t *node, json_t *problems)
{
    struct problem problem = {.code = "status-blind", .subject = get_string(node, "name")};
    bool blocks = member_equals(json_object_get(group, "blocked"), "node", problem.subject) &&
                  !member_is_true(group, "stopped");

    if (has_text(node, "unseen_resource") && !blocks) {
        problem_describe_unseen(node, &problem);
        problem_add(problems, &problem);
    }
}

static void find_outside_instances(const json_t *group, const json_t *node, json_t *problems)
{
    const json_t *resource;
    size_t i;

    json_array_foreach(json_object_get(node, "resources"), i, resource)
    {
        if (member_is_true(node, "owns_group") && member_is_true(resource, "outside")) {
            struct problem problem = {
                .code = "outside-unit",
                .subject = get_string(node, "name"),
                .item = get_string(resource, "name")};

            APPEND(
                problem.cause, "On %s, %s runs outside its unit.", problem.subject, problem.item);
            APPEND(
                problem.advice, "To restart it in its unit: baton restart %s",
                get_string(group, "name"));
            problem_add(problems, &problem);
        }
    }
}

static void find_failed_additions(const json_t *group, const json_t *node, json_t *problems)
{
    const json_t *resource;
    size_t i;

    json_array_foreach(json_object_get(node, "resources"), i, resource)
    {
        if (member_is_true(node, "owns_group") && member_is_true(resource, "never_worked")) {
            struct problem problem = {
                .code = "added-resource", .item = get_string(resource, "name")};

            APPEND(
                problem.cause, "The new resource %s does not start on %s: %s.", problem.item,
                get_string(node, "name"), get_string(resource, "detail"));
            APPEND(
                problem.advice, "Repair it, or remove it from the group %s. Then: baton reload",
                get_string(group, "name"));
            problem_add(problems, &problem);
        }
    }
}

/* A failover would skip a standby whose health is unknown. */
static void find_unknown_health(const json_t *group, const json_t *node, json_t *problems)
{
    struct problem problem = {.code = "health-unknown", .subject = get_string(node, "name")};
    bool is_standby = member_equals(node, "state", "Standby") && !problem_is_impaired(node);

    if (is_standby && member_equals(node, "healthy", "unsure")) {
        APPEND(
            problem.cause, "Baton can't tell whether %s could take over: %s.", problem.subject,
            get_string(node, "health_why"));
        APPEND(problem.advice, "To see why: baton preflight %s", get_string(group, "name"));
        problem_add(problems, &problem);
    }
}

/* Returns true if the probe had no result although its node answered at that time. */
static bool is_broken(const json_t *node, const json_t *probe)
{
    return member_is_true(probe, "inconclusive") && !member_is_true(probe, "resting") &&
           !member_equals(node, "status", "unknown") &&
           get_integer(probe, "age_ms") + get_integer(probe, "latency_us") / 1000 <
               get_integer(node, "status_for_ms");
}

/* Returns true for a probe that many sites can't run, and whose faults other probes find later. */
static bool is_auxiliary(const json_t *probe)
{
    return member_equals(probe, "role", "heartbeat") || member_equals(probe, "role", "neighbour") ||
           member_equals(probe, "role", "admission") || member_equals(probe, "role", "queues") ||
           member_equals(probe, "role", "resolver") || member_equals(probe, "role", "lookups");
}

/* The probes of a fence have problems of their own, and a silent server fails all probes. */
static bool has_tolerated_failure(const json_t *node, const json_t *probe, const json_t *problems)
{
    const json_t *namesake = json_find_item(problems, "item", get_string(probe, "name"));
    bool is_said = problem_is_about_load(node, probe) || member_equals(namesake, "code", "clock") ||
                   member_equals(namesake, "code", "mail-blocked");
    bool is_of_fence =
        member_equals(probe, "role", "fence") || member_equals(probe, "role", "watcher") ||
        member_equals(probe, "role", "lease") || member_equals(probe, "role", "power");

    return member_is_true(probe, "warn_only") && !member_is_true(probe, "optional") &&
           member_equals(probe, "status", "fail") && !member_is_true(probe, "resting") &&
           !is_of_fence && !is_said && !member_equals(node, "status", "unknown");
}

/* Finds probes that warn, and those that would never notice a fault, as with a mistyped command. */
static void find_probe_problems(const json_t *node, json_t *problems)
{
    const json_t *probe;
    size_t i;

    json_array_foreach(json_object_get(node, "probes"), i, probe)
    {
        struct problem problem = {
            .subject = get_string(node, "name"), .item = get_string(probe, "name")};
        const char *detail = get_string(probe, "detail");

        if (is_broken(node, probe)) {
            problem.code = "probe-broken";
            APPEND(
                problem.cause, "On %s, the probe %s has no result, and so tests nothing%s%s.",
                problem.subject, problem.item, detail[0] != '\0' ? ": " : "", detail);
            if (!member_equals(probe, "role", "none")) {
                APPEND(problem.cause, "Baton can't see whether %s.", get_string(probe, "tests"));
            }
            problem.severity = is_auxiliary(probe) ? PROBLEM_ADVICE : PROBLEM_WARNING;
            APPEND(problem.advice, "Correct the probe, or provide what it needs.");
            problem_add(problems, &problem);
        } else if (member_is_true(probe, "misfit")) {
            problem.code = "probe-warning";
            APPEND(
                problem.cause,
                "On %s, the probe %s no longer fits the site, and may miss its failure: %s.",
                problem.subject, problem.item, detail);
            APPEND(
                problem.advice, "Set page= in the configuration to the URL that clients use, such "
                                "as page=\"https://NAME/\", and run: baton reload");
            problem_add(problems, &problem);
        } else if (member_is_true(probe, "redirected")) {
            problem.code = "probe-warning";
            problem.severity = PROBLEM_ADVICE;
            APPEND(
                problem.cause,
                "The probe %s gets only a redirect, and can't see what is behind it.",
                problem.item);
            APPEND(problem.advice, "Name the redirect's target as its page, and run: baton reload");
            problem_add(problems, &problem);
        } else if (member_is_true(probe, "warning") && !problem_is_about_load(node, probe)) {
            problem.code = "probe-warning";
            problem.refuses_clients =
                member_is_true(node, "owns_group") && (member_equals(probe, "reply", "refused") ||
                                                       member_equals(probe, "reply", "deferred") ||
                                                       member_equals(probe, "reply", "no_mailbox"));
            APPEND(
                problem.cause, "On %s, the probe %s warns: %s.", problem.subject, problem.item,
                detail);
            APPEND(problem.advice, "Remove the cause: Baton will not repair this.");
            problem_add(problems, &problem);
        } else if (has_tolerated_failure(node, probe, problems)) {
            problem.code = "probe-failed";
            APPEND(
                problem.cause, "On %s, the probe %s fails: %s.", problem.subject, problem.item,
                detail);
            APPEND(problem.advice, "Remove the cause: Baton will not repair this.");
            problem_add(problems, &problem);
        }
    }
}

static void find_colocation(const json_t *group, json_t *problems)
{
    const json_t *owner = find_active_node(group);
    struct problem problem = {
        .code = "on-controller", .subject = get_string(owner, "name"), .planned = true};
    bool could_move =
        json_array_size(json_object_get(group, "nodes")) > 1 && !member_is_true(group, "shadow");

    if (could_move && member_is_true(owner, "is_controller") &&
        member_equals(owner, "state", "Active")) {
        APPEND(
            problem.cause, "%s is the controller's own machine: if it dies, nothing fails over.",
            problem.subject);
        APPEND(
            problem.advice, "To move the service away: baton failover %s",
            get_string(group, "name"));
        problem_add(problems, &problem);
    }
}

/* ---- Periodic checks ---- */

bool problem_is_about_optional(const json_t *check)
{
    const char *name = get_string(check, "name");

    return strstr(name, READINESS_OPTIONAL) == name;
}

bool problem_is_advisory(const json_t *check)
{
    return member_equals(check, "name", "certificates") || member_equals(check, "name", "clock") ||
           member_equals(check, "name", "drill") || member_equals(check, "name", "dependents") ||
           member_equals(check, "name", "programs") || problem_is_about_optional(check);
}

bool problem_has_passed(const json_t *check)
{
    return member_equals(check, "outcome", "ok") && !member_is_true(check, "skipped");
}

static void describe_check(const json_t *check, struct problem *problem)
{
    const char *name = get_string(check, "name"), *detail = get_string(check, "detail");
    const char *on = has_text(check, "node") ? " on " : "";
    char age[64];

    if (member_equals(check, "name", "drill")) {
        problem->code = "drill-due";
        problem->severity = PROBLEM_ADVICE;
        APPEND(problem->cause, "No planned move was tested recently (%s).", detail);
    } else if (member_equals(check, "outcome", "unknown") || member_is_true(check, "skipped")) {
        problem->code = "check-unknown";
        problem->severity = PROBLEM_ADVICE;
        APPEND(
            problem->cause, "The check %s has no result%s%s: %s.", name, on, problem->subject,
            detail);
    } else if (member_equals(check, "name", "clock")) {
        problem->code = "clock";
        APPEND(problem->cause, "The clock of %s is off: %s.", problem->subject, detail);
    } else if (member_equals(check, "name", "programs")) {
        problem->code = "program-missing";
        APPEND(problem->cause, "A program is missing: %s.", detail);
    } else if (problem_is_about_optional(check)) {
        problem->code = "check-failed";
        APPEND(
            problem->cause, "An optional resource may not work after a move. Found%s%s: %s.", on,
            problem->subject, detail);
    } else if (member_equals(check, "name", "certificates")) {
        problem->code = "certificate";
        APPEND(problem->cause, "A certificate needs attention: %s.", detail);
    } else {
        problem->code = "check-failed";
        date_format_duration(get_integer(check, "age_ms") / 1000 * 1000, age, sizeof age);
        APPEND(
            problem->cause, "A failover may fail. Found%s%s: %s (check %s, %s ago).", on,
            problem->subject, detail, name, age);
    }
}

static bool has_found_dependents(const json_t *check)
{
    return member_equals(check, "name", "dependents") && member_equals(check, "outcome", "fail");
}

static void find_dependent_units(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "dependent-units"};
    const json_t *check;
    size_t i;

    EACH_CHECK(group, i, check)
    {
        if (has_found_dependents(check)) {
            APPEND(problem.cause, "%s.", get_string(check, "detail"));
            APPEND(problem.advice, "To do: %s", get_string(check, "advice"));
            problem_add(problems, &problem);
            return;
        }
    }
}

static void find_unpassed_checks(const json_t *group, json_t *problems)
{
    const json_t *check;
    size_t i;

    EACH_CHECK(group, i, check)
    {
        bool is_said_elsewhere =
            has_found_dependents(check) || problem_has_local_data(group, check) ||
            problem_is_active_finding(group, check) || member_equals(check, "name", "tested") ||
            member_equals(check, "name", READINESS_OBSERVED);
        const json_t *node = find_item(group, "nodes", "name", get_string(check, "node"));
        bool is_of_silent_node = member_equals(check, "outcome", "unknown") &&
                                 json_is_false(json_object_get(node, "answers"));

        if (problem_has_passed(check) || !has_text(check, "since") || is_said_elsewhere ||
            is_of_silent_node) {
            continue;
        }
        struct problem problem = {
            .subject = get_string(check, "node"), .item = get_string(check, "name")};

        problem.planned = has_text(node, "maintenance");
        describe_check(check, &problem);
        if (problem_is_advisory(check) && has_text(check, "advice")) {
            APPEND(problem.advice, "To do: %s", get_string(check, "advice"));
        } else {
            APPEND(
                problem.advice, "To see what to do: baton preflight %s", get_string(group, "name"));
        }
        problem_add(problems, &problem);
    }
}

static void find_missing_fence(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "no-fence", .severity = PROBLEM_ADVICE};

    if (json_is_false(json_object_get(group, "has_fence")) && !member_is_true(group, "shadow")) {
        APPEND(problem.cause, "There is no fence: a dead server needs a person.");
        APPEND(problem.advice, "For a failover without a person, add one with baton add --fence.");
        problem_add(problems, &problem);
    }
}

static bool is_in_use(const json_t *node)
{
    return member_is_true(node, "owns_group") || !has_text(node, "maintenance");
}

void problem_find_risks(const json_t *group, json_t *problems)
{
    const json_t *node;
    size_t i;

    find_policy_error(group, problems);
    find_failed_hooks(group, problems);
    EACH_NODE(group, i, node)
    {
        if (is_in_use(node)) {
            find_unknown_status(group, node, problems);
            find_unarmed_fence(group, node, problems);
            find_blind_fence(node, problems);
            find_unseen_resource(group, node, problems);
            find_outside_instances(group, node, problems);
            find_failed_additions(group, node, problems);
            find_unknown_health(group, node, problems);
        }
    }
    problem_find_unobserved(group, problems);
    find_unpassed_checks(group, problems);
    EACH_NODE(group, i, node)
    {
        if (is_in_use(node)) {
            find_probe_problems(node, problems);
        }
    }
    find_colocation(group, problems);
    find_unwatched_service(group, problems);
    find_pending_change(group, problems);
    find_dependent_units(group, problems); /* last, so that it takes no other's headline */
    find_missing_fence(group, problems);
}
