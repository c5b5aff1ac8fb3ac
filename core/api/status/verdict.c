/* Builds the headline of a group's status: its effect on the service, the cause, and what to do. */
#include "api/status/verdict_internal.h"

#include "base/date.h"
#include "base/text.h"
#include "engine/controller/controller.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LONG_WAIT_MS 2000 /* the status headline mentions only waits at least this long */

void verdict_append(char *text, size_t size, const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;

    if (used > 0 && used + 1 < size) {
        text[used++] = ' ';
    }
    va_start(args, format);
    vsnprintf(text + used, size - used, format, args);
    va_end(args);
    text_repair_utf8(text);
}

/* Formats the names of the elements whose `key` equals `word` as "a, b and c". Returns their
 * count. */
static int join_names(const json_t *list, const char *key, const char *word, char names[256])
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
                written == count       ? ""
                : written == count - 1 ? " and "
                                       : ", ");
        }
    }
    return count;
}

/* ---- The state of the service ---------------------------------------------------------------- */

/* Returns true if the same resource runs on two nodes. An address on one node and a service on
 * another do not count as two instances. */
static bool is_split_brain(const json_t *group)
{
    int running[GROUP_RESOURCES_MAX] = {0};
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *resources = json_object_get(node, "resources");

        for (size_t r = 0; r < json_array_size(resources) && r < GROUP_RESOURCES_MAX; r++) {
            if (member_equals(json_array_get(resources, r), "state", "running") &&
                ++running[r] > 1) {
                return true;
            }
        }
    }
    return false;
}

static void describe_service(const json_t *group, struct verdict *verdict)
{
    const json_t *nodes = json_object_get(group, "nodes");
    int64_t down_ms = get_integer(group, "down_for_ms");
    char names[256], span[64];
    int running = join_names(nodes, "status", "running", names);

    if (running > 1 && is_split_brain(group)) {
        APPEND(verdict->state, "runs TWICE, on %s", names);
    } else if (member_equals(group, "serves", "yes")) {
        APPEND(verdict->state, "runs on %s", get_string(group, "served_by"));
    } else if (member_is_true(group, "partial")) {
        APPEND(verdict->state, "works only in part");
    } else {
        APPEND(verdict->state, "%s DOWN", member_equals(group, "serves", "no") ? "is" : "may be");
        if (down_ms >= 1000) {
            APPEND(
                verdict->state, "for %s",
                date_format_duration(down_ms / 1000 * 1000, span, sizeof span));
        }
    }
}

void verdict_set_state(struct verdict *verdict, const char *state)
{
    snprintf(verdict->state, sizeof verdict->state, "%s", state);
}

/* ---- Causes ---------------------------------------------------------------------------------- */

bool verdict_add_start_failure(const json_t *node, struct verdict *verdict)
{
    const json_t *failure = json_object_get(node, "start_failure");

    if (json_is_object(failure)) {
        APPEND(
            verdict->text, "On %s, \"%s\" failed: %s.", get_string(node, "name"),
            get_string(failure, "step"), get_string(failure, "error"));
    }
    return json_is_object(failure);
}

/* Adds to the status headline the most recent failed start of this outage, on any node. */
static void add_last_failure(const json_t *group, struct verdict *verdict)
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
    verdict_add_start_failure(last, verdict);
}

/* Adds to the status headline the step that the group is waiting for, if the wait is long. */
static void describe_awaited_step(const json_t *group, struct verdict *verdict)
{
    const json_t *wait = json_object_get(group, "waiting");
    char span[64];

    if (get_integer(wait, "for_ms") < LONG_WAIT_MS) {
        return;
    }
    APPEND(
        verdict->text, "It has waited %s for \"%s\" on %s.",
        date_format_duration(get_integer(wait, "for_ms") / 1000 * 1000, span, sizeof span),
        get_string(wait, "what"), get_string(wait, "node"));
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

static void describe_node_problem(const json_t *group, const json_t *node, struct verdict *verdict)
{
    const char *name = get_string(node, "name");
    char failed[256];
    int count = join_names(json_object_get(node, "probes"), "status", "fail", failed);
    const json_t *probe = find_item(node, "probes", "name", failed);
    const json_t *unknown = find_unknown_probe(node);

    if (json_is_false(json_object_get(node, "alive"))) {
        APPEND(verdict->text, "batond on %s is not reporting.", name);
    } else if (member_is_true(node, "owns_group") && get_string(group, "serves_why")[0] != '\0') {
        APPEND(verdict->text, "%s.", get_string(group, "serves_why"));
    } else if (
        member_equals(node, "status", "unknown") && count > 0 && !member_is_true(node, "answers")) {
        APPEND(verdict->text, "%s does not answer.", name);
    } else if (
        verdict_has_status_error(node) ||
        (member_equals(node, "status", "unknown") && member_equals(node, "state", "Degraded") &&
         get_string(node, "status_why")[0] != '\0')) {
        APPEND(
            verdict->text, "Baton has no status of %s: %s.", name, get_string(node, "status_why"));
    } else if (count == 0 && verdict_add_start_failure(node, verdict)) {
        return;
    } else if (member_equals(probe, "last", "ok")) {
        APPEND(
            verdict->text, "On %s, the probe %s had failed, and has just passed again.", name,
            failed);
    } else if (get_string(probe, "detail")[0] != '\0') {
        APPEND(
            verdict->text, "On %s, the probe %s fails: %s.", name, failed,
            get_string(probe, "detail"));
    } else if (count > 0) {
        APPEND(verdict->text, "On %s, %s %s.", name, failed, count == 1 ? "fails" : "fail");
    } else if (member_equals(node, "healthy", "no")) {
        APPEND(verdict->text, "%s is unhealthy: %s.", name, get_string(node, "health_why"));
    } else if (member_equals(node, "state", "Active")) { /* healthy, so an alert is the cause */
        APPEND(verdict->text, "Your monitoring system has raised an alarm about %s.", name);
    } else if (get_string(unknown, "detail")[0] != '\0') {
        APPEND(
            verdict->text, "On %s, the probe %s has no result: %s.", name,
            get_string(unknown, "name"), get_string(unknown, "detail"));
    } else {
        APPEND(verdict->text, "Baton is still checking %s.", name);
    }
}

/* Joins the names of the standbys that are ready, or of those that may be, and returns their count.
 * A healthy standby whose status check or a readiness check fails only may be ready. */
static int join_ready_standbys(const json_t *group, bool certainly, char names[256])
{
    json_t *standbys = json_array(), *node;
    int count;
    size_t i;

    EACH_NODE(group, i, node)
    {
        bool ready = member_equals(node, "healthy", "yes") &&
                     !member_equals(node, "status", "unknown") &&
                     verdict_find_failed_check(group, get_string(node, "name")) == NULL;

        if (ready == certainly && !member_equals(node, "healthy", "no")) {
            json_array_append(standbys, node);
        }
    }
    count = join_names(standbys, "state", "Standby", names);
    json_decref(standbys);
    return count;
}

static void describe_standbys(const json_t *group, struct verdict *verdict)
{
    char ready[256], unsure[256];
    int n_ready = join_ready_standbys(group, true, ready);
    int n_unsure = join_ready_standbys(group, false, unsure);

    if (n_ready > 0) {
        APPEND(verdict->text, "%s %s ready.", ready, n_ready == 1 ? "is" : "are");
    } else if (n_unsure > 0) {
        APPEND(
            verdict->text, "Baton can't tell whether %s %s ready.", unsure,
            n_unsure == 1 ? "is" : "are");
    } else {
        APPEND(
            verdict->text, "No %sserver is ready.",
            find_active_node(group) != NULL ? "other " : "");
    }
}

/* Returns true for a node that should be a standby, and can't take over. */
static bool is_impaired(const json_t *node)
{
    return !member_is_true(node, "owns_group") && get_string(node, "maintenance")[0] == '\0' &&
           (!member_equals(node, "state", "Standby") || verdict_has_status_error(node));
}

static const json_t *find_impaired_node(const json_t *group)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (is_impaired(node)) {
            return node;
        }
    }
    return NULL;
}

static void describe_unconfirmed_stop(
    const json_t *group, const char *name, struct verdict *verdict)
{
    const json_t *node = find_item(group, "nodes", "name", name);
    bool stop_failed = get_string(node, "stop_error")[0] != '\0' && member_is_true(node, "answers");
    bool runs_unseen = member_equals(node, "status", "unknown") &&
                       member_is_true(node, "answers") && member_is_true(node, "owns_group") &&
                       member_equals(group, "serves", "yes");

    if (get_string(node, "listener")[0] != '\0' && !member_equals(node, "status", "unknown")) {
        APPEND(
            verdict->text, "On %s, %s and belongs to no resource that Baton manages.", name,
            get_string(node, "listener"));
        APPEND(
            verdict->advice,
            "Stop that process. If it is another service, set shared-port=\"true\".");
        return;
    }
    if (get_string(node, "paused_group")[0] != '\0') {
        APPEND(
            verdict->text, "%s is not fenced, because the paused group %s still answers there.",
            name, get_string(node, "paused_group"));
        APPEND(
            verdict->advice, "To fence it anyway: baton failover %s --force --reason TEXT",
            get_string(group, "name"));
        return;
    }
    if (stop_failed) {
        APPEND(
            verdict->text, "Baton can't stop it on %s (%s).", name, get_string(node, "stop_error"));
    } else if (member_equals(node, "status", "running") || runs_unseen) {
        APPEND(verdict->text, "Baton can't stop it on %s.", name);
    } else if (member_is_true(node, "answers")) {
        APPEND(
            verdict->text, "Baton can't see whether the service runs on %s%s%s.", name,
            get_string(node, "status_why")[0] != '\0' ? ": " : "", get_string(node, "status_why"));
    } else {
        APPEND(verdict->text, "%s does not answer.", name);
    }
    if (!member_equals(group, "serves", "yes")) {
        describe_standbys(group, verdict);
    }
    if (runs_unseen) {
        APPEND(
            verdict->advice, "Repair Baton's login to that server. To see how: baton preflight %s",
            get_string(group, "name"));
    } else {
        APPEND(
            verdict->advice,
            stop_failed || member_equals(node, "status", "running") ? "Switch %s off."
            : member_is_true(node, "answers")                       ? "Is it stopped on %s?"
                                                                    : "Is %s off?",
            name);
        APPEND(
            verdict->advice, "Then: baton confirm-stopped %s %s --reason \"how I know\"",
            get_string(group, "name"), name);
    }
}

/* Reports that no server answers. The controller itself may then be cut off from the network. */
static bool report_unreachable(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (!member_equals(node, "status", "unknown") || member_is_true(node, "answers")) {
            return false;
        }
    }
    if (i < 2 || member_equals(group, "serves", "yes") ||
        member_equals(group, "phase", "settling")) {
        return false;
    }
    verdict->level = VERDICT_CRITICAL;
    verdict_set_state(verdict, "may be DOWN");
    APPEND(verdict->text, "No server answers.");
    APPEND(
        verdict->advice,
        "Has the machine that runs batond lost its network? Check that, then the servers.");
    return true;
}

static bool report_blocked(const json_t *group, struct verdict *verdict)
{
    const json_t *blocked = json_object_get(group, "blocked");
    const json_t *cause =
        find_active_node(group) != NULL ? find_active_node(group) : find_impaired_node(group);
    const char *name = get_string(group, "name"), *node = get_string(blocked, "node");

    if (!json_is_object(blocked)) {
        return false;
    }
    verdict->level = VERDICT_CRITICAL;
    if (member_equals(blocked, "name", "unconfirmed") && node[0] != '\0') {
        describe_unconfirmed_stop(group, node, verdict);
    } else if (member_equals(blocked, "name", "ask")) {
        if (cause != NULL) {
            describe_node_problem(group, cause, verdict);
        }
        describe_standbys(group, verdict);
        APPEND(
            verdict->advice, "Shall %s take over? Then: baton failover %s --to %s%s", node, name,
            node,
            member_equals(find_item(group, "nodes", "name", node), "healthy", "yes")
                ? ""
                : " --force --reason TEXT");
    } else if (member_equals(blocked, "name", "split-brain")) {
        APPEND(verdict->text, "Baton has no record of which is the active node.");
        APPEND(
            verdict->advice,
            "Stop the service by hand on all servers but one; Baton adopts that one.");
    } else if (member_equals(blocked, "name", "epoch")) {
        APPEND(
            verdict->text, "The group can't fail over: a second batond may be running, or the "
                           "state is an old copy.");
        APPEND(
            verdict->advice, "Is this the only batond, with the right state? Then: baton resume %s",
            name);
    } else if (member_equals(blocked, "name", "journal")) {
        APPEND(verdict->text, "The group can't fail over: %s.", get_string(blocked, "why"));
        APPEND(
            verdict->advice, "Make room on the disk of the state directory; Baton then continues.");
    } else {
        APPEND(verdict->text, "The group can't fail over: %s.", get_string(blocked, "why"));
        APPEND(
            verdict->advice,
            "This is a bug: keep the log and the journal, and report it. Then: baton resume %s",
            name);
    }
    return true;
}

static bool report_starting(const json_t *group, struct verdict *verdict)
{
    if (!member_equals(group, "phase", "settling")) {
        return false;
    }
    verdict->level = VERDICT_UNKNOWN;
    verdict_set_state(verdict, "is being checked");
    APPEND(verdict->text, "batond does not know yet which node serves.");
    return true;
}

/* Names the guard that keeps a healthy standby from taking over, if there is one. */
static bool add_refusal(const json_t *group, struct verdict *verdict)
{
    const char *refusal = get_string(json_object_get(group, "policy"), "refusal");

    if (refusal[0] != '\0') {
        APPEND(verdict->text, "The policy allows no move: %s.", refusal);
        APPEND(verdict->advice, "To move it anyway: baton failover %s", get_string(group, "name"));
    }
    return refusal[0] != '\0';
}

static bool report_policy_error(const json_t *group, struct verdict *verdict)
{
    const char *error = get_string(json_object_get(group, "policy"), "error");

    if (error[0] != '\0') {
        verdict->level = VERDICT_WARNING;
        APPEND(verdict->text, "The policy has an error: %s.", error);
        APPEND(verdict->advice, "Correct the policy. Then: baton reload");
    }
    return error[0] != '\0';
}

static bool report_move(const json_t *group, struct verdict *verdict)
{
    const json_t *move = json_object_get(group, "move");
    bool planned = member_equals(move, "kind", "failback") || member_equals(move, "kind", "move");
    const char *target = get_string(move, "target");

    if (!json_is_object(move)) {
        return false;
    }
    if (planned && get_integer(group, "down_for_ms") < CONTROLLER_PLANNED_OUTAGE_MS) {
        verdict->level = VERDICT_WARNING;
        snprintf(verdict->state, sizeof verdict->state, "is moving to %s", target);
        APPEND(verdict->text, "This is a planned move.");
    } else if (
        member_is_true(move, "by_operator") &&
        (member_equals(move, "kind", "start") || member_equals(move, "kind", "restore"))) {
        verdict->level = VERDICT_WARNING;
        snprintf(
            verdict->state, sizeof verdict->state, "is %s on %s",
            member_equals(move, "kind", "start") ? "starting" : "restarting", target);
        APPEND(verdict->text, "This is planned (%s).", get_string(move, "why"));
    } else if (
        planned || member_equals(move, "kind", "failover") ||
        member_equals(move, "kind", "start")) {
        verdict->level = VERDICT_CRITICAL;
        APPEND(
            verdict->text, "Baton is %s %s.",
            member_equals(move, "kind", "start") ? "starting it on" : "moving it to", target);
        add_last_failure(group, verdict);
    } else if (member_equals(move, "kind", "evict")) {
        bool stopped =
            member_equals(find_item(group, "nodes", "name", target), "status", "stopped");

        verdict->level =
            stopped && member_equals(group, "serves", "yes") ? VERDICT_WARNING : VERDICT_CRITICAL;
        APPEND(
            verdict->text, "Baton is %s on %s%s.",
            stopped ? "making sure that the service has stopped" : "stopping it", target,
            stopped || member_equals(group, "active_node", target)
                ? ""
                : ", which is not the active node");
    } else if (
        member_equals(group, "active_node", target) &&
        !member_equals(find_active_node(group), "state", "Active")) {
        verdict->level = VERDICT_CRITICAL;
        describe_node_problem(group, find_active_node(group), verdict);
        APPEND(verdict->text, "Baton is repairing it there.");
        add_refusal(group, verdict);
    } else {
        return false;
    }
    describe_awaited_step(group, verdict);
    verdict->busy = true;
    return true;
}

static bool report_service_down(const json_t *group, struct verdict *verdict)
{
    const json_t *owner = find_active_node(group);

    if (find_item(group, "nodes", "state", "Active") != NULL &&
        !member_equals(group, "serves", "no")) {
        return false;
    }
    verdict->level = VERDICT_CRITICAL;
    if (owner != NULL &&
        (!member_is_true(group, "paused") || !member_equals(group, "serves", "yes"))) {
        describe_node_problem(group, owner, verdict);
    } else if (owner == NULL && member_equals(group, "serves", "unsure")) {
        APPEND(verdict->text, "%s.", get_string(group, "serves_why"));
    } else if (owner == NULL) {
        add_last_failure(group, verdict);
    }
    if (verdict_report_paused(group, verdict) ||
        (find_item(group, "nodes", "state", "Standby") == NULL &&
         verdict_report_maintenance(group, verdict))) {
        return true;
    }
    describe_standbys(group, verdict);
    if (add_refusal(group, verdict)) {
        return true;
    }
    if (find_item(group, "nodes", "blocked", "ask") != NULL) {
        APPEND(
            verdict->advice, "Shall another server take over? Then: baton failover %s",
            get_string(group, "name"));
    } else {
        APPEND(
            verdict->advice, "To see what Baton waits for: baton status %s --why",
            get_string(group, "name"));
    }
    return true;
}

/* Reports that the owner is still Active, but it is not proven that clients are served. */
static bool report_unproven(const json_t *group, struct verdict *verdict)
{
    if (!member_equals(group, "serves", "unsure")) {
        return false;
    }
    verdict->level = VERDICT_WARNING;
    APPEND(verdict->text, "%s.", get_string(group, "serves_why"));
    APPEND(
        verdict->advice, "To see what Baton waits for: baton status %s --why",
        get_string(group, "name"));
    return true;
}

static void describe_impaired(const json_t *group, const json_t *node, struct verdict *verdict)
{
    verdict->level = VERDICT_WARNING;
    describe_node_problem(group, node, verdict);
    if (json_is_false(json_object_get(node, "alive"))) {
        APPEND(
            verdict->advice, "Is %s on? There: systemctl status batond", get_string(node, "name"));
    } else if (member_is_true(node, "replaced")) {
        APPEND(
            verdict->advice,
            "It can't take over. Was it reinstalled? Then: baton confirm-stopped %s %s --reason "
            "reinstalled",
            get_string(group, "name"), get_string(node, "name"));
    } else if (member_equals(node, "healthy", "no") || verdict_has_status_error(node)) {
        APPEND(
            verdict->advice, "Repair %s: until then it can't take over.", get_string(node, "name"));
    }
}

static bool report_impaired_standby(const json_t *group, struct verdict *verdict)
{
    const json_t *node = find_impaired_node(group);

    if (node != NULL) {
        describe_impaired(group, node, verdict);
    }
    return node != NULL;
}

/* Adds the verdict to `risks`, unless it is empty or its server has one already. Clears it. */
static void add_risk(json_t *risks, const char *server, struct verdict *verdict)
{
    if (verdict->text[0] != '\0' && json_object_get(risks, server) == NULL) {
        json_object_set_new(
            risks, server,
            json_sprintf(
                "%s%s%s", verdict->text, verdict->advice[0] != '\0' ? " " : "", verdict->advice));
    }
    memset(verdict, 0, sizeof *verdict);
}

json_t *verdict_list_risks(const json_t *group)
{
    json_t *risks = json_object();
    struct verdict verdict = {0};
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (is_impaired(node)) {
            describe_impaired(group, node, &verdict);
            add_risk(risks, get_string(node, "name"), &verdict);
        }
    }
    if (!report_policy_error(group, &verdict)) {
        verdict_warn_probe(group, &verdict);
        verdict_warn_advisory(group, &verdict);
    }
    add_risk(risks, "", &verdict);
    if (verdict_warn_risk(group, &verdict) &&
        get_string(find_item(group, "nodes", "name", verdict.server), "maintenance")[0] == '\0') {
        add_risk(
            risks, verdict.server[0] != '\0' ? verdict.server : get_string(group, "name"),
            &verdict);
    }
    return risks;
}

/* In a pool, the group has no controller, or that controller can't be asked. */
static void describe_unknown(const json_t *group, struct verdict *verdict)
{
    verdict->level = VERDICT_UNKNOWN;
    APPEND(verdict->state, "is in an UNKNOWN state");
    APPEND(verdict->text, "The service may still run, but %s.", get_string(group, "unknown_why"));
}

static void describe_awaiting(const json_t *group, struct verdict *verdict)
{
    const char *awaits = get_string(group, "awaits");

    verdict->level = VERDICT_WARNING;
    APPEND(verdict->state, "is NOT GUARDED yet");
    APPEND(verdict->text, "Its data is not on the share, so Baton starts and moves nothing.");
    if (strcmp(awaits, "copy") == 0) {
        APPEND(
            verdict->advice,
            "Move the data, remove awaits=\"copy\" from the <group>, and run: baton reload");
    } else {
        APPEND(verdict->advice, "Next: baton %s %s", awaits, get_string(group, "name"));
    }
}

void verdict_compute(const json_t *group, struct verdict *verdict)
{
    /* The checks that produce the status headline, most severe first; the first match is used. */
    static bool (*const checks[])(const json_t *, struct verdict *) = {
        verdict_report_stopped,
        report_unreachable,
        report_blocked,
        report_starting,
        report_move,
        report_service_down,
        verdict_report_paused,
        report_unproven,
        report_impaired_standby,
        verdict_report_maintenance,
        report_policy_error,
        verdict_warn_risk,
    };
    size_t i = 0;

    memset(verdict, 0, sizeof *verdict);
    if (json_object_get(group, "awaits") != NULL) {
        describe_awaiting(group, verdict);
        return;
    }
    if (json_object_get(group, "unknown_why") != NULL) {
        describe_unknown(group, verdict);
        return;
    }
    describe_service(group, verdict);
    while (i < sizeof checks / sizeof checks[0] && !checks[i](group, verdict)) {
        i++;
    }
    if (verdict->level == VERDICT_OK && member_is_true(group, "shadow")) {
        APPEND(verdict->text, "This batond runs in shadow mode, and moves nothing.");
    } else if (verdict->level == VERDICT_OK) {
        describe_standbys(group, verdict);
    }
    verdict_add_failback(group, verdict);
    verdict_warn_colocation(group, verdict);
    verdict_warn_probe(group, verdict);
    verdict_warn_advisory(group, verdict);
}

char *verdict_format_headline(const json_t *group, const struct verdict *verdict, bool with_advice)
{
    bool advises = with_advice && verdict->advice[0] != '\0';

    return text_format_alloc(
        "%s %s. %s%s%s", get_string(group, "name"), verdict->state, verdict->text,
        advises ? " " : "", advises ? verdict->advice : "");
}
