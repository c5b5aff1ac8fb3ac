/* The problems of the service itself: it is down, moving, or waiting for a person. */
#include "report/status/problem_internal.h"

#include "base/date.h"
#include "engine/controller/controller.h"

#define LONG_WAIT_MS 2000 /* a cause mentions only waits at least this long */

/* Adds to the cause the most recent failed start of this outage, on any node. */
static void add_last_failure(const json_t *group, struct problem *problem)
{
    const json_t *node, *last = NULL;
    int64_t age_ms = get_integer(group, "down_for_ms");
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *failure = json_object_get(node, "start_failure");

        if (json_is_object(failure) && get_integer(failure, "age_ms") <= age_ms) {
            age_ms = get_integer(failure, "age_ms");
            last = node;
        }
    }
    problem_add_start_failure(last, problem);
}

/* Adds to the cause the step that the group is waiting for, if the wait is long. */
static void describe_awaited_step(const json_t *group, struct problem *problem)
{
    const json_t *wait = json_object_get(group, "waiting");
    char span[64];

    if (get_integer(wait, "for_ms") < LONG_WAIT_MS) {
        return;
    }
    APPEND(
        problem->cause, "It has waited %s for \"%s\" on %s.",
        date_format_duration(get_integer(wait, "for_ms") / 1000 * 1000, span, sizeof span),
        get_string(wait, "what"), get_string(wait, "node"));
}

/* Names the policy's guard, or the guess of Baton's own, that keeps a move or a repair back. */
static bool add_refusal(const json_t *group, struct problem *problem)
{
    const json_t *hold = json_object_get(group, "hold");

    if (member_equals(hold, "name", "guard")) {
        APPEND(
            problem->cause, "The policy allows no move (hold guard): %s.", get_string(hold, "why"));
        APPEND(problem->advice, "To move it anyway: baton failover %s", get_string(group, "name"));
        return true;
    }
    if (member_equals(hold, "class", "judgement")) {
        APPEND(problem->cause, "T%s.", get_string(hold, "text") + 1);
        APPEND(problem->advice, "%s", get_string(hold, "advice"));
        return true;
    }
    return false;
}

/* ---- A blocked group ---- */

static const json_t *find_impaired_node(const json_t *group)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (problem_is_impaired(node)) {
            return node;
        }
    }
    return NULL;
}

static void describe_unconfirmed_stop(
    const json_t *group, const char *name, struct problem *problem)
{
    const json_t *node = find_item(group, "nodes", "name", name);
    bool stop_failed = get_string(node, "stop_error")[0] != '\0' && member_is_true(node, "answers");
    bool runs_unseen = member_equals(node, "status", "unknown") &&
                       member_is_true(node, "answers") && member_is_true(node, "owns_group") &&
                       member_equals(group, "serves", "yes");

    if (get_string(node, "listener")[0] != '\0' && !member_equals(node, "status", "unknown")) {
        APPEND(
            problem->cause, "On %s, %s and belongs to no resource that Baton manages.", name,
            get_string(node, "listener"));
        APPEND(
            problem->advice,
            "Stop that process. If it is another service, set shared-port=\"true\".");
        return;
    }
    if (has_text(node, "unseen_resource") && member_is_true(node, "answers")) {
        problem_describe_unseen(node, problem);
        return;
    }
    if (get_string(node, "paused_group")[0] != '\0') {
        APPEND(
            problem->cause, "%s is not fenced, because the paused group %s still answers there.",
            name, get_string(node, "paused_group"));
        APPEND(
            problem->advice, "To fence it anyway: baton failover %s --force --reason TEXT",
            get_string(group, "name"));
        return;
    }
    if (stop_failed) {
        APPEND(
            problem->cause, "Baton can't stop it on %s (%s).", name,
            get_string(node, "stop_error"));
    } else if (member_equals(node, "status", "running") || runs_unseen) {
        APPEND(problem->cause, "Baton can't stop it on %s.", name);
    } else if (member_is_true(node, "answers")) {
        APPEND(
            problem->cause, "Baton can't see whether the service runs on %s%s%s.", name,
            get_string(node, "status_why")[0] != '\0' ? ": " : "", get_string(node, "status_why"));
    } else {
        APPEND(problem->cause, "%s does not answer.", name);
    }
    if (get_string(group, "fence_error")[0] != '\0') {
        APPEND(problem->cause, "No fence has worked (%s).", get_string(group, "fence_error"));
    }
    if (!member_equals(group, "serves", "yes")) {
        if (problem_describe_local_data(group, problem)) {
            return;
        }
        problem_describe_standbys(group, problem);
    }
    if (runs_unseen) {
        APPEND(
            problem->advice, "Repair Baton's login to that server. To see how: baton preflight %s",
            get_string(group, "name"));
        return;
    }
    if (stop_failed || member_equals(node, "status", "running")) {
        APPEND(problem->advice, "Switch %s off.", name);
    } else if (member_is_true(node, "answers")) {
        APPEND(problem->advice, "Is it stopped on %s?", name);
    } else {
        APPEND(
            problem->advice,
            "%s may still be running, so Baton does not fail over. Check its power, or switch it "
            "off; silence is no proof. Is %s off?",
            name, name);
    }
    APPEND(
        problem->advice, "Then: baton confirm-stopped %s %s --reason \"how I know\"",
        get_string(group, "name"), name);
}

static void describe_block(const json_t *group, struct problem *problem)
{
    const json_t *blocked = json_object_get(group, "blocked");
    const json_t *cause =
        find_active_node(group) != NULL ? find_active_node(group) : find_impaired_node(group);
    const char *name = get_string(group, "name"), *node = get_string(blocked, "node");

    if (member_equals(blocked, "name", "unconfirmed") && node[0] != '\0') {
        describe_unconfirmed_stop(group, node, problem);
    } else if (member_equals(blocked, "name", "ask")) {
        const json_t *target = find_item(group, "nodes", "name", node);
        const char *force = member_equals(target, "healthy", "yes") ? "" : " --force --reason TEXT";

        if (cause != NULL) {
            problem_describe_node(group, cause, problem);
        }
        problem_describe_standbys(group, problem);
        APPEND(
            problem->advice, "Shall %s take over? Then: baton failover %s --to %s%s", node, name,
            node, force);
    } else if (member_equals(blocked, "name", "split-brain")) {
        APPEND(problem->cause, "Baton has no record of which is the active node.");
        APPEND(
            problem->advice,
            "Stop the service by hand on all servers but one; Baton adopts that one.");
    } else if (member_equals(blocked, "name", "epoch")) {
        APPEND(
            problem->cause, "The group can't fail over: a second batond may be running, or the "
                            "state is an old copy.");
        APPEND(
            problem->advice, "Is this the only batond, with the right state? Then: baton resume %s",
            name);
    } else if (member_equals(blocked, "name", "journal")) {
        APPEND(problem->cause, "The group can't fail over: %s.", get_string(blocked, "why"));
        APPEND(
            problem->advice, "Make room on the disk of the state directory; Baton then continues.");
    } else {
        APPEND(problem->cause, "The group can't fail over: %s.", get_string(blocked, "why"));
        APPEND(
            problem->advice,
            "This is a bug: keep the log and the journal, and report it. Then: baton resume %s",
            name);
    }
}

static void find_block(const json_t *group, json_t *problems)
{
    const json_t *blocked = json_object_get(group, "blocked");
    struct problem problem = {
        .code = "blocked",
        .subject = get_string(blocked, "node"),
        .item = get_string(blocked, "name"),
        .severity = PROBLEM_CRITICAL};
    bool awaits_takeover = has_text(blocked, "node");
    bool is_moot = awaits_takeover && member_is_true(group, "stopped");

    if (json_is_object(blocked) && !is_moot) {
        describe_block(group, &problem);
        problem_add(problems, &problem);
    }
}

/* ---- Moves ---- */

static bool is_planned_move(const json_t *move)
{
    return member_equals(move, "kind", "failback") || member_equals(move, "kind", "move");
}

/* Returns true if it has found a planned move or start that still excuses the outage. */
static bool find_planned_move(const json_t *group, json_t *problems)
{
    const json_t *move = json_object_get(group, "move");
    const char *target = get_string(move, "target");
    struct problem problem = {.code = "moving", .subject = target, .planned = true, .busy = true};
    bool starts = member_equals(move, "kind", "start");
    bool starts_or_restarts = starts || member_equals(move, "kind", "restore");
    bool is_ordered = starts_or_restarts && member_is_true(move, "by_operator");

    if (is_planned_move(move) && get_integer(group, "down_for_ms") < CONTROLLER_PLANNED_OUTAGE_MS) {
        APPEND(problem.effect, "is moving to %s", target);
        APPEND(problem.cause, "This is a planned move.");
    } else if (is_ordered && get_integer(move, "for_ms") < CONTROLLER_EXCUSED_MS) {
        APPEND(problem.effect, "is %s on %s", starts ? "starting" : "restarting", target);
        APPEND(problem.cause, "This is planned (%s).", get_string(move, "why"));
    } else {
        return false;
    }
    describe_awaited_step(group, &problem);
    problem_add(problems, &problem);
    return true;
}

static bool is_target_stopped(const json_t *group)
{
    const char *target = get_string(json_object_get(group, "move"), "target");

    return member_equals(find_item(group, "nodes", "name", target), "status", "stopped");
}

static void describe_eviction(const json_t *group, const char *target, struct problem *problem)
{
    if (is_target_stopped(group)) {
        APPEND(problem->cause, "Baton is making sure that the service has stopped on %s.", target);
    } else if (member_equals(group, "active_node", target)) {
        APPEND(problem->cause, "Baton is stopping it on %s.", target);
    } else {
        APPEND(problem->cause, "Baton is stopping it on %s, which is not the active node.", target);
    }
}

/* Finds a stop on another server than the one that serves. Returns true if there is one. */
static bool find_eviction(const json_t *group, json_t *problems)
{
    const json_t *move = json_object_get(group, "move");
    const char *target = get_string(move, "target");
    struct problem problem = {.code = "stop-pending", .subject = target, .busy = true};

    if (!member_equals(move, "kind", "evict") || !member_equals(group, "serves", "yes") ||
        member_equals(group, "active_node", target)) {
        return false;
    }
    if (!is_target_stopped(group)) {
        problem.code = "second-instance";
        problem.severity = PROBLEM_CRITICAL;
    }
    describe_eviction(group, target, &problem);
    describe_awaited_step(group, &problem);
    problem_add(problems, &problem);
    return true;
}

/* Describes what Baton does about a failure. Returns false if it does nothing of the kind. */
static bool describe_recovery(const json_t *group, struct problem *problem)
{
    const json_t *move = json_object_get(group, "move"), *owner = find_active_node(group);
    const char *target = get_string(move, "target");

    if (!json_is_object(move)) {
        return false;
    }
    if (member_equals(move, "kind", "start")) {
        APPEND(problem->cause, "Baton is starting it on %s.", target);
        add_last_failure(group, problem);
    } else if (is_planned_move(move) || member_equals(move, "kind", "failover")) {
        APPEND(problem->cause, "Baton is moving it to %s.", target);
        add_last_failure(group, problem);
    } else if (member_equals(move, "kind", "evict")) {
        describe_eviction(group, target, problem);
    } else if (member_equals(owner, "name", target) && !member_equals(owner, "state", "Active")) {
        problem_describe_node(group, owner, problem);
        APPEND(problem->cause, "Baton is repairing it there.");
        add_refusal(group, problem);
    } else {
        return false;
    }
    describe_awaited_step(group, problem);
    problem->busy = true;
    return true;
}

/* ---- Outages ---- */

/* Returns true if no server answers. The controller itself may then be cut off from the network. */
static bool is_isolated(const json_t *group)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (!member_equals(node, "status", "unknown") || member_is_true(node, "answers")) {
            return false;
        }
    }
    return i >= 2 && !member_equals(group, "serves", "yes");
}

static const json_t *find_node_in_maintenance(const json_t *group)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (has_text(node, "maintenance")) {
            return node;
        }
    }
    return NULL;
}

static void describe_failure(const json_t *group, struct problem *problem)
{
    const json_t *owner = find_active_node(group);
    bool is_run_by_hand = member_is_true(group, "paused") && member_equals(group, "serves", "yes");

    if (owner != NULL && !is_run_by_hand) {
        problem_describe_node(group, owner, problem);
    } else if (owner == NULL && member_equals(group, "serves", "unsure")) {
        APPEND(problem->cause, "%s.", get_string(group, "serves_why"));
    } else if (owner == NULL) {
        add_last_failure(group, problem);
    }
}

/* Describes why no other server takes over. */
static void describe_obstacle(const json_t *group, struct problem *problem)
{
    const json_t *absent = find_node_in_maintenance(group);
    const char *name = get_string(group, "name");

    if (member_is_true(group, "paused")) {
        problem_describe_pause(group, problem);
        return;
    }
    if (absent != NULL && find_item(group, "nodes", "state", "Standby") == NULL) {
        problem_describe_maintenance(absent, problem);
        return;
    }
    if (problem_describe_local_data(group, problem)) {
        return;
    }
    problem_describe_standbys(group, problem);
    if (!add_refusal(group, problem)) {
        APPEND(problem->advice, "To see what Baton waits for: baton status %s --why", name);
    }
}

static void find_failure(const json_t *group, json_t *problems)
{
    struct problem problem = {
        .code = json_object_get(group, "down_for_ms") != NULL ? "down" : "degraded",
        .subject = get_string(group, "active_node"),
        .severity = PROBLEM_CRITICAL,
    };
    bool has_failed = find_item(group, "nodes", "state", "Active") == NULL ||
                      member_equals(group, "serves", "no") ||
                      get_integer(group, "down_for_ms") >= CONTROLLER_EXCUSED_MS;
    bool evicts_other = find_eviction(group, problems);

    if (!evicts_other && describe_recovery(group, &problem)) {
        problem_add(problems, &problem);
    } else if (has_failed) {
        describe_failure(group, &problem);
        describe_obstacle(group, &problem);
        problem_add(problems, &problem);
    } else if (member_equals(group, "serves", "unsure")) {
        problem.code = "unproven";
        problem.severity = PROBLEM_WARNING;
        APPEND(problem.cause, "%s.", get_string(group, "serves_why"));
        APPEND(
            problem.advice, "To see what Baton waits for: baton status %s --why",
            get_string(group, "name"));
        problem_add(problems, &problem);
    }
}

void problem_find_outage(const json_t *group, json_t *problems)
{
    if (member_is_true(group, "stopped")) {
        find_block(group, problems);
    } else if (member_equals(group, "phase", "settling")) {
        struct problem problem = {.code = "checking", .effect = "is being checked"};

        APPEND(problem.cause, "batond does not know yet which node serves.");
        problem_add(problems, &problem);
        find_block(group, problems);
    } else if (is_isolated(group)) {
        struct problem problem = {
            .code = "down",
            .subject = get_string(group, "active_node"),
            .severity = PROBLEM_CRITICAL,
            .effect = "may be DOWN",
            .cause = "No server answers.",
            .advice =
                "Has the machine that runs batond lost its network? Check that, then the servers.",
        };

        problem_add(problems, &problem);
        find_block(group, problems);
    } else {
        find_block(group, problems);
        if (!problem_find_drill(group, problems) && !find_planned_move(group, problems)) {
            find_failure(group, problems);
        }
    }
}

/* ---- What happens next ---- */

static void describe_awaited_standby(const json_t *group, struct problem *next)
{
    const json_t *owner = find_active_node(group), *hold = json_object_get(group, "hold");
    bool holds_failover =
        member_equals(hold, "kind", "failover") || member_equals(hold, "kind", "last_resort");

    if (member_is_true(owner, "answers") && !member_equals(hold, "kind", "repair")) {
        APPEND(
            next->cause, "Baton restarts the service on %s as often as the policy allows.",
            get_string(owner, "name"));
    }
    if (member_equals(hold, "name", "guard")) {
        APPEND(next->cause, "It fails over only when the policy allows that, or a person does it.");
    } else if (holds_failover && has_text(hold, "until")) {
        APPEND(
            next->cause,
            "Unless the service recovers, Baton tries %s when the hold %s ends, in at most %s.",
            get_string(hold, "node"), get_string(hold, "name"), get_string(hold, "ends_in_text"));
    } else if (holds_failover && problem_has_standby(group)) {
        APPEND(
            next->cause, "Baton does not fail over while the hold %s stands.",
            get_string(hold, "name"));
    } else if (problem_has_standby(group)) {
        APPEND(next->cause, "Unless the service recovers, Baton fails over.");
    } else {
        APPEND(next->cause, "Baton starts the service on the first server that is ready for it.");
    }
}

json_t *problem_describe_next(const json_t *group)
{
    struct problem next = {0};
    bool is_busy = json_is_object(json_object_get(group, "move")) ||
                   member_is_true(json_object_get(group, "drill"), "interrupts");

    if (is_busy || json_object_get(group, "down_for_ms") == NULL ||
        member_equals(group, "phase", "settling") || member_is_true(group, "shadow")) {
        return json_null();
    }
    if (member_is_true(group, "stopped")) {
        APPEND(next.cause, "The service stays stopped until a person starts it.");
    } else if (member_is_true(group, "pause_pending")) {
        APPEND(next.cause, "Baton tries to bring the service back, and pauses within a minute.");
    } else if (member_is_true(group, "paused")) {
        APPEND(next.cause, "Baton does nothing until a person resumes the group.");
    } else if (json_is_object(json_object_get(group, "blocked"))) {
        APPEND(next.cause, "Baton waits for a person.");
    } else {
        describe_awaited_standby(group, &next);
    }
    return json_string(next.cause);
}
