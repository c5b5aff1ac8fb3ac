#include "report/status/status_json.h"

#include "base/date.h"
#include "report/status/headline.h"
#include "report/status/probe_text.h"

#include <string.h>

json_t *status_json_lines(const char *text)
{
    json_t *lines = json_array();

    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        char line[BATON_ERROR_TEXT_MAX];

        snprintf(line, sizeof line, "%.*s", (int)len, text);
        json_array_append_new(lines, text_to_json(line));
        text += len + (text[len] == '\n');
    }
    return lines;
}

json_t *status_json_time(int64_t wall_ms)
{
    char text[DATE_SIZE];

    return json_string(date_format(wall_ms, true, text));
}

json_t *status_json_optional_time(int64_t wall_ms)
{
    return wall_ms != 0 ? status_json_time(wall_ms) : json_null();
}

json_t *status_json_duration(int64_t ms)
{
    char text[DATE_SIZE];

    return json_string(date_format_duration(ms, text, sizeof text));
}

json_t *status_json_text(const char *text)
{
    return text[0] != '\0' ? text_to_json(text) : json_null();
}

json_t *status_json_node(const struct group *group, int node)
{
    return node >= 0 ? text_to_json(group_node_name(group, node)) : json_null();
}

static void set_member(json_t *object, const char *key, json_t *value)
{
    json_object_set_new(object, key, value);
}

static void set_string(json_t *object, const char *key, const char *text)
{
    set_member(object, key, text_to_json(text));
}

static void set_integer(json_t *object, const char *key, int64_t value)
{
    set_member(object, key, json_integer((json_int_t)value));
}

/* Sets a key that ends in "_ms", and its words under the key that ends in "_text". */
static void set_duration(json_t *object, const char *key, int64_t ms)
{
    char text_key[32];

    snprintf(text_key, sizeof text_key, "%.*stext", (int)(strlen(key) - strlen("ms")), key);
    set_integer(object, key, ms);
    set_member(object, text_key, status_json_duration(ms));
}

static void set_boolean(json_t *object, const char *key, bool value)
{
    set_member(object, key, json_boolean(value));
}

static void set_node(json_t *object, const char *key, const struct group *group, int node)
{
    set_member(object, key, status_json_node(group, node));
}

/* The clocks, read once per response so that all its times are consistent. */
struct moment {
    int64_t now_ms, wall_ms;
};

static struct moment read_clocks(struct world *world)
{
    return (struct moment){world->ops->now_ms(world), world->ops->wall_ms(world)};
}

static int64_t compute_age_ms(const struct moment *moment, int64_t then_ms)
{
    return then_ms < moment->now_ms ? moment->now_ms - then_ms : 0;
}

/* An alarm and the probes of a fence have no result where there is nothing to report. */
static bool needs_result(const struct group_probe_rules *rules)
{
    return rules->role != GROUP_ROLE_ALERT && rules->role != GROUP_ROLE_WATCHER &&
           rules->role != GROUP_ROLE_LEASE && rules->role != GROUP_ROLE_POWER &&
           rules->role != GROUP_ROLE_FENCE;
}

/* Returns true if an HTTP probe passes only by a redirect, which it neither follows nor expects. */
static bool gets_redirect(
    const struct controller *controller, const struct group_health *health, int index)
{
    const struct policy_table *table = policy_definition(controller_policy(controller));

    return health->reply == GROUP_REPLY_REDIRECT && health->last == GROUP_OK &&
           table->rules.probe[index].role == GROUP_ROLE_NONE &&
           !table->probe[index].request.u.http.is_site;
}

static json_t *probe_to_json(
    const struct moment *moment, const struct group_rules *group_rules, int index,
    const struct group_health *health)
{
    const struct group_probe_rules *rules = &group_rules->probe[index];
    bool warns = group_probe_warns(group_rules, health);
    json_t *probe = json_object();

    set_string(probe, "name", rules->name);
    set_string(probe, "role", policy_role_name(rules->role));
    set_string(probe, "status", group_outcome_name(health->status));
    set_string(probe, "last", group_outcome_name(health->last));
    set_boolean(probe, "resting", health->resting);
    set_string(probe, "reply", group_reply_names[health->reply]);
    if (warns) {
        set_boolean(probe, "warning", true);
    }
    if (health->reply == GROUP_REPLY_CROWDED || (warns && health->reply == GROUP_REPLY_FULL)) {
        set_boolean(probe, "full", true);
    } else if (
        warns &&
        (health->reply == GROUP_REPLY_UNAVAILABLE || health->reply == GROUP_REPLY_MISFIT)) {
        set_boolean(probe, group_reply_names[health->reply], true);
    }
    if (health->since_ms != 0) {
        set_integer(probe, "for_ms", compute_age_ms(moment, health->since_ms));
    }
    set_string(probe, "detail", health->detail);
    if (needs_result(rules) && health->last == GROUP_UNKNOWN && health->run >= rules->fall) {
        set_boolean(probe, "inconclusive", true);
    }
    set_integer(probe, "run", health->run);
    if (health->seen_ms != 0) {
        set_integer(probe, "age_ms", compute_age_ms(moment, health->seen_ms));
    }
    set_integer(probe, "latency_us", health->latency_us);
    set_member(probe, "latency_text", status_json_duration((health->latency_us + 999) / 1000));
    set_member(probe, "value", json_real(health->value));
    return probe;
}

static void add_maintenance_keys(json_t *object, const struct group_node *node, int64_t wall_ms)
{
    int64_t since_ms = node->maintenance.wall.since_ms, until_ms = node->maintenance.wall.until_ms;

    if (node->maintenance.why[0] == '\0') {
        set_member(object, "maintenance", json_null());
        return;
    }
    set_string(object, "maintenance", node->maintenance.why);
    set_member(object, "maintenance_since", status_json_time(since_ms));
    set_integer(object, "maintenance_for_ms", wall_ms > since_ms ? wall_ms - since_ms : 0);
    set_member(object, "maintenance_until", status_json_optional_time(until_ms));
    set_boolean(object, "maintenance_forgotten", group_is_maintenance_overlong(node, wall_ms));
    if (until_ms != 0) {
        set_integer(object, "maintenance_left_ms", until_ms > wall_ms ? until_ms - wall_ms : 0);
    }
}

static json_t *optional_to_json(const struct moment *moment, const struct group_resource *resource)
{
    const struct group_optional *optional = &resource->optional;
    json_t *object = json_object();

    if (optional->why[0] != '\0') {
        set_string(object, "failure", optional->why);
    }
    if (optional->works_ms == 0 && optional->next_ms > moment->now_ms) {
        set_duration(object, "next_try_in_ms", optional->next_ms - moment->now_ms);
    }
    if (resource->status.unready) {
        set_member(object, "unstartable", json_true());
    }
    return object;
}

/* Returns the node's resources or required services from index `first` up to `end`. */
static json_t *resources_to_json(
    const struct moment *moment, const struct controller *controller, int node, int first, int end)
{
    const struct policy_table *table = policy_definition(controller_policy(controller));
    const struct group *group = controller_group(controller);
    const struct group_rules *rules = &group->rules;
    json_t *array = json_array();
    char reason[GROUP_TEXT_MAX];

    for (int i = first; i < end; i++) {
        const struct group_resource *resource = &group->node[node].status.resource[i];
        bool known = resource->status.state != GROUP_RESOURCE_UNKNOWN;
        json_t *object = json_object();

        set_string(object, "name", rules->resource[i].name);
        set_string(object, "kind", rules->resource[i].kind);
        set_string(
            object, "state", group_resource_state_name(group_summarize_resource(group, node, i)));
        set_string(object, "condition", condition_name(resource->condition.value));
        set_string(
            object, "reason", condition_format_reason(group, node, i, reason, sizeof reason));
        if (known) {
            set_duration(object, "for_ms", compute_age_ms(moment, resource->condition.since_ms));
        }
        set_string(object, "detail", resource->status.detail);
        if (table->resource[i].unit != NULL) {
            set_string(object, "unit", table->resource[i].unit);
        }
        if (resource->status.added && resource->status.crashed) {
            set_member(object, "never_worked", json_true());
        }
        if (rules->resource[i].optional) {
            set_member(object, "optional", optional_to_json(moment, resource));
        }
        if (resource->status.outside && resource->status.state != GROUP_RESOURCE_STOPPED) {
            set_member(object, "outside", json_true());
        }
        json_array_append_new(array, object);
    }
    return array;
}

static json_t *start_failure_to_json(
    const struct moment *moment, const struct group_start_failure *failure)
{
    json_t *object;

    if (failure == NULL) {
        return json_null();
    }
    object = json_object();
    set_string(object, "step", failure->step);
    set_string(object, "error", failure->error);
    set_member(object, "time", status_json_time(failure->wall_ms));
    set_integer(
        object, "age_ms",
        moment->wall_ms > failure->wall_ms ? moment->wall_ms - failure->wall_ms : 0);
    return object;
}

static json_t *awaited_step_to_json(
    const struct moment *moment, const struct controller *controller)
{
    struct node_view_wait wait;
    json_t *object;

    if (!node_view_find_wait(controller, &wait)) {
        return json_null();
    }
    object = json_object();
    set_string(object, "what", wait.what);
    set_node(object, "node", controller_group(controller), wait.node);
    set_duration(object, "for_ms", compute_age_ms(moment, wait.since_ms));
    if (wait.due_ms != GROUP_NEVER_MS && wait.due_ms > moment->now_ms) {
        set_duration(object, "due_in_ms", wait.due_ms - moment->now_ms);
    }
    set_string(object, "detail", wait.detail);
    return object;
}

static json_t *mail_queue_to_json(const struct policy_mail_queue *queue)
{
    json_t *object = json_object();

    if (queue->count >= 0) {
        set_integer(object, "count", queue->count);
        set_integer(object, "blocked", queue->blocked);
        set_string(object, "reason", queue->reason);
        set_string(object, "directory", queue->directory);
        set_member(object, "time", status_json_time(queue->seen_wall_ms));
        set_boolean(object, "shared", queue->is_shared);
        set_boolean(object, "stopped", queue->is_stopped);
        set_boolean(object, "was_active", queue->was_active);
    }
    return object;
}

static json_t *node_to_json(
    const struct moment *moment, const struct controller *controller, int index)
{
    const struct site *site = policy_site(controller_policy(controller));
    const struct group *group = controller_group(controller);
    struct group_node copy;
    const struct group_node *node = node_view_get(controller, index, &copy);
    const struct policy_mail_queue *queue =
        policy_get_mail_queue(controller_policy(controller), index);
    json_t *object = json_object(), *probes = json_array();

    set_string(object, "name", node->name);
    set_string(object, "address", site->node[index].address);
    set_integer(object, "priority", node->priority);
    set_string(object, "state", fsm_state_name(node->fsm.state));
    set_member(
        object, "since",
        status_json_time(moment->wall_ms - compute_age_ms(moment, node->fsm.since_ms)));
    set_duration(object, "for_ms", compute_age_ms(moment, node->fsm.since_ms));
    set_string(object, "state_why", node->fsm.why);
    set_boolean(object, "owns_group", group->owner == index);
    set_boolean(object, "is_controller", site->is_controller[index]);
    set_string(object, "healthy", group_answer_name(node->health.ok));
    set_integer(object, "health_for_ms", compute_age_ms(moment, node->health.since_ms));
    set_string(object, "health_why", node->health.why);
    add_maintenance_keys(object, node, moment->wall_ms);
    set_string(object, "status", node_view_running_name(node->status.running));
    set_string(object, "status_why", node->status.why);
    if (node->status.seen_ms != 0) {
        set_integer(object, "status_age_ms", compute_age_ms(moment, node->status.seen_ms));
        set_integer(object, "status_for_ms", compute_age_ms(moment, node->status.since_ms));
    }
    set_member(
        object, "resources",
        resources_to_json(moment, controller, index, 0, group->rules.n_resources));
    set_member(
        object, "required",
        resources_to_json(
            moment, controller, index, group->rules.n_resources,
            group_count_judged(&group->rules)));
    set_member(
        object, "start_failure",
        start_failure_to_json(moment, controller_last_failed_start(controller, index)));
    set_member(
        object, "stop_error",
        node->failures.stops > 0 ? text_to_json(node->failures.stop_error) : json_null());
    set_member(
        object, "unrepaired",
        group_is_unrepaired(group, index) ? text_to_json(node->standing.kept.why) : json_null());
    set_member(object, "listener", status_json_text(node->status.listener));
    if (node->status.unseen_resource[0] != '\0') {
        set_member(object, "unseen_resource", text_to_json(node->status.unseen_resource));
    }
    if (group_lacks_data(group, index)) {
        set_boolean(object, "lacks_data", true);
    }
    if (queue != NULL) {
        set_member(object, "mail_queue", mail_queue_to_json(queue));
    }
    set_boolean(object, "answers", group_is_node_reachable(group, index));
    if (group_find_paused_neighbour(group, index) != NULL) {
        json_object_set_new(
            object, "paused_group", json_string(group_find_paused_neighbour(group, index)));
    }
    set_boolean(object, "clear", group_node_is_clear(node));
    set_member(object, "boot_id", status_json_text(node->status.boot_id));
    set_boolean(object, "replaced", node->identity.stranger);
    for (int i = 0; i < group->rules.n_probes; i++) {
        const struct policy_table *table = policy_definition(controller_policy(controller));
        json_t *probe = probe_to_json(moment, &group->rules, i, &node->health.probe[i]);

        set_member(probe, "tests", probe_text_to_json(controller_policy(controller), i));
        if (table->probe[i].warn_only) {
            set_boolean(probe, "warn_only", true);
        }
        if (table->rules.probe[i].optional) {
            set_boolean(probe, "optional", true);
        }
        if (index == group->owner && gets_redirect(controller, &node->health.probe[i], i)) {
            set_boolean(probe, "redirected", true);
        }
        json_array_append_new(probes, probe);
    }
    set_member(object, "probes", probes);
    return object;
}

/* Adds the JSON keys that describe a step of a move, both in the status and in events. */
static void add_step_keys(
    json_t *object, const struct moment *moment, const struct group *group,
    const struct group_step_state *step)
{
    set_string(object, "what", group_step_name(step->kind));
    set_string(object, "status", group_step_status_name(step->status));
    set_node(object, "node", group, step->node);
    set_string(object, "action", group_step_action_name(group, step->kind, step->action));
    set_integer(object, "attempt", step->attempt);
    set_integer(object, "attempts", group_step_max_attempts(group, step->kind, step->action));
    if (step->status >= GROUP_STEP_DONE && step->ended_ms >= step->began_ms) {
        set_duration(object, "took_ms", step->ended_ms - step->began_ms);
    } else if (step->status == GROUP_STEP_RUNNING) {
        set_duration(object, "took_ms", compute_age_ms(moment, step->began_ms));
    }
}

static json_t *step_to_json(
    const struct moment *moment, const struct group *group, const struct group_step_state *step)
{
    json_t *object = json_object();
    bool is_unfinished = step->status == GROUP_STEP_RUNNING || step->status == GROUP_STEP_RESTING;

    add_step_keys(object, moment, group, step);
    if (is_unfinished && step->due_ms > moment->now_ms && step->due_ms != GROUP_NEVER_MS) {
        set_integer(object, "due_in_ms", step->due_ms - moment->now_ms);
    }
    set_string(object, "detail", step->detail);
    return object;
}

static json_t *steps_to_json(
    const struct moment *moment, const struct group *group, const struct group_move *move)
{
    json_t *steps = json_array();

    for (int i = 0; i < move->n_steps; i++) {
        json_array_append_new(steps, step_to_json(moment, group, &move->steps[i]));
    }
    return steps;
}

static json_t *move_to_json(
    const struct moment *moment, const struct group *group, const struct group_move *move)
{
    json_t *object = json_object();

    set_integer(object, "id", move->id);
    set_string(object, "kind", group_move_kind_name(move->kind));
    set_node(object, "from", group, move->from);
    set_node(object, "target", group, move->target);
    set_integer(object, "epoch", group->epoch);
    set_boolean(object, "granted", move->granted);
    set_boolean(object, "by_operator", move->by_operator);
    set_duration(object, "for_ms", compute_age_ms(moment, move->began_ms));
    set_string(object, "why", move->why);
    set_member(object, "steps", steps_to_json(moment, group, move));
    return object;
}

/* The group keeps the steps of a move that has ended, until the next move or reload. */
static json_t *last_move_to_json(const struct moment *moment, const struct group *group)
{
    const struct group_move *move = &group->move;

    if (move->kind != GROUP_MOVE_NONE || move->n_steps == 0) {
        return json_null();
    }
    return json_pack(
        "{s:I,s:o,s:o,s:o,s:o}", "id", (json_int_t)move->id, "from",
        status_json_node(group, move->from), "target", status_json_node(group, move->target), "why",
        text_to_json(move->why), "steps", steps_to_json(moment, group, move));
}

static json_t *blocked_to_json(const struct moment *moment, const struct group *group)
{
    json_t *blocked;

    if (group->blocked == GROUP_BLOCKED_NONE) {
        return json_null();
    }
    blocked = json_object();
    set_string(blocked, "name", group_blocked_name(group->blocked));
    set_string(blocked, "why", group->blocked_why);
    if (group->blocked == GROUP_BLOCKED_UNCONFIRMED || group->blocked == GROUP_BLOCKED_ASK) {
        set_node(blocked, "node", group, group->blocked_node);
    }
    set_member(
        blocked, "since",
        status_json_time(moment->wall_ms - compute_age_ms(moment, group->blocked_since_ms)));
    set_duration(blocked, "for_ms", compute_age_ms(moment, group->blocked_since_ms));
    return blocked;
}

/* Returns the last move that a group in shadow mode would have made, or JSON null. */
static json_t *shadow_move_to_json(const struct moment *moment, const struct group *group)
{
    const struct group_would *would = group->would;
    json_t *object;

    if (would->kind == GROUP_MOVE_NONE) {
        return json_null();
    }
    object = json_object();
    set_string(object, "kind", group_move_kind_name(would->kind));
    set_node(object, "from", group, would->from);
    set_node(object, "target", group, would->target);
    set_member(
        object, "time", status_json_time(moment->wall_ms - compute_age_ms(moment, would->at_ms)));
    set_integer(object, "for_ms", compute_age_ms(moment, would->at_ms));
    set_string(object, "why", would->why);
    set_string(object, "text", would->text);
    set_string(object, "ended", would->end);
    return object;
}

static json_t *failovers_to_json(const struct moment *moment, const struct group *group)
{
    json_t *moves = json_object();
    int64_t damped_ms = group_earliest_move_ms(group);

    set_integer(moves, "count", group_count_recent_failovers(group));
    set_integer(moves, "damped_ms", damped_ms > moment->now_ms ? damped_ms - moment->now_ms : 0);
    return moves;
}

static json_t *failback_to_json(const struct moment *moment, const struct controller *controller)
{
    int64_t at_ms;
    int node = controller_find_failback(controller, &at_ms);

    if (node == GROUP_NOBODY || at_ms <= moment->now_ms) {
        return json_null();
    }
    return json_pack(
        "{s:o,s:o,s:I,s:o}", "node", status_json_node(controller_group(controller), node), "at",
        status_json_time(moment->wall_ms + at_ms - moment->now_ms), "in_ms",
        (json_int_t)(at_ms - moment->now_ms), "in_text",
        status_json_duration(at_ms - moment->now_ms));
}

static json_t *data_to_json(const struct controller *controller)
{
    const struct policy *policy = controller_policy(controller);
    const char *finding = policy_data_finding(policy, GROUP_NOBODY);
    enum group_answer observed = controller_is_observed(controller);

    for (int i = 0; finding[0] == '\0' && i < controller_group(controller)->n_nodes; i++) {
        finding = policy_data_finding(policy, i);
    }
    return json_pack(
        "{s:o,s:o}", "observed",
        observed == GROUP_UNSURE ? json_null() : json_boolean(observed == GROUP_YES), "finding",
        status_json_text(finding));
}

static json_t *hold_to_json(
    const struct moment *moment, const struct controller *controller, const struct hold *hold)
{
    const struct group *group = controller_group(controller);
    const struct hold_row *row = holds_get_row(hold->name);
    char text[CONTROLLER_HOLD_TEXT_MAX];

    if (hold->name == HOLD_NONE) {
        return json_null();
    }

    json_t *object = json_object();

    set_string(object, "name", row->name);
    set_string(object, "class", holds_class_name(row->class));
    set_string(object, "kind", holds_kind_name(hold->kind));
    set_node(object, "node", group, hold->node);
    set_string(object, "why", hold->why);
    if (hold->until_ms != GROUP_NEVER_MS && hold->until_ms > moment->now_ms) {
        set_member(
            object, "until", status_json_time(moment->wall_ms + hold->until_ms - moment->now_ms));
        set_duration(object, "ends_in_ms", hold->until_ms - moment->now_ms);
    }
    controller_format_hold(controller, hold, moment->now_ms, text);
    set_string(object, "text", text);
    holds_format_advice(group, hold, text, sizeof text);
    set_string(object, "advice", text);
    return object;
}

/* Describes the hold of a failback or planned move that does not end by itself. */
static json_t *held_move_to_json(const struct hold *hold)
{
    bool is_listed = hold->name == HOLD_NOT_READY || hold->name == HOLD_SLOW_STORAGE ||
                     hold->name == HOLD_OUTSIDE_CAUSE;

    if (!is_listed || (hold->kind != HOLD_FAILBACK && hold->kind != HOLD_PLANNED)) {
        return json_null();
    }
    return json_sprintf(
        "A %s waits, because %s (hold %s)",
        hold->kind == HOLD_FAILBACK ? "failback" : "planned move", hold->why,
        holds_get_row(hold->name)->name);
}

static json_t *policy_to_json(const struct controller *controller, const struct hold *hold)
{
    const struct policy *policy = controller_policy(controller);
    const char *error = policy_current_error(policy);
    char text[2 * GROUP_TEXT_MAX];
    struct policy_usage usage = policy_get_usage(policy);
    json_t *object = json_object();

    set_string(object, "file", policy_file(policy));
    if (error != NULL) {
        snprintf(text, sizeof text, "%.*s", (int)strcspn(error, "\n"), error);
        set_string(object, "error", text);
    }
    if (hold->name == HOLD_GUARD) {
        set_string(object, "refusal", hold->why);
    }
    set_boolean(object, "watches_service", policy_definition(policy)->watches_service);
    if (policy_definition(policy)->idle_setting != NULL) {
        set_string(object, "idle_setting", policy_definition(policy)->idle_setting);
    }
    if (policy_pending_change(policy)[0] != '\0') {
        set_string(object, "pending_change", policy_pending_change(policy));
    }
    set_integer(object, "memory", (int64_t)usage.memory);
    set_integer(object, "memory_max", (int64_t)usage.memory_max);
    set_integer(object, "entries", usage.entries);
    set_integer(object, "instructions", usage.instructions);
    set_integer(object, "tasks", usage.tasks);
    return object;
}

#define WHY_MAX (GROUP_NODES_MAX * GROUP_TRANSITIONS_MAX)

static json_t *reasons_to_json(const struct controller *controller)
{
    static struct group_verdict list[WHY_MAX]; /* too large for the stack; single-threaded */
    const struct group *group = controller_group(controller);
    json_t *array = json_array();
    int n = controller_get_verdicts(controller, list, WHY_MAX);

    for (int i = 0; i < n && i < WHY_MAX; i++) {
        const struct group_verdict *why = &list[i];

        if (why->from == FSM_ACTIVE && group->owner == GROUP_NOBODY) {
            continue;
        }
        json_t *object = json_object();

        set_node(object, "node", group, why->from == FSM_ACTIVE ? group->owner : why->node);
        set_string(object, "from", fsm_state_name(why->from));
        set_string(object, "to", fsm_state_name(why->to));
        set_string(object, "wants", group_answer_name(why->answer));
        set_string(object, "reason", why->why);
        if (why->again_ms != GROUP_NEVER_MS) {
            set_duration(
                object, "again_in_ms",
                why->again_ms > group->now_ms ? why->again_ms - group->now_ms : 0);
        }
        if (why->hold.name != HOLD_NONE) {
            set_string(object, "hold", holds_get_row(why->hold.name)->name);
        }
        if (why->hold.name != HOLD_NONE && why->answer == GROUP_YES) {
            set_string(object, "illegal", why->hold.why);
        }
        json_array_append_new(array, object);
    }
    return array;
}

static json_t *decision_to_json(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    const struct decision_row *row = group_current_decision(group);
    bool impaired = row->operation == DECISION_WAIT && (row->needs & DECISION_RUNS) != 0 &&
                    group->owner != GROUP_NOBODY &&
                    group->node[group->owner].fsm.state == FSM_DEGRADED;
    json_t *object = json_object();

    set_integer(object, "row", row->id);
    set_string(object, "operation", decision_operation_name(row->operation));
    set_string(
        object, "why",
        impaired ? "the service is impaired, and no other node is better: Baton tries to repair "
                   "it in place"
                 : row->why);
    return object;
}

static json_t *addresses_to_json(const struct site *site)
{
    json_t *array = json_array();

    for (int i = 0; i < site_count_floating_ips(site); i++) {
        json_array_append_new(array, text_to_json(site_get_floating_ip(site, i).ip));
    }
    return array;
}

json_t *status_json_alerts(const struct group *group)
{
    const struct group_alerts *a = &group->alerts;
    json_t *firing = json_array(), *last = json_null();

    for (int i = 0; i < a->count; i++) {
        const struct group_alert *alert = &a->alert[i];

        json_array_append_new(
            firing, json_pack(
                        "{s:o,s:o,s:o,s:I}", "node", status_json_node(group, alert->node), "name",
                        text_to_json(alert->name), "by", text_to_json(alert->by), "for_ms",
                        (json_int_t)(group->now_ms - alert->began_ms)));
    }
    if (a->heard_ms != 0) {
        last = json_pack(
            "{s:o,s:o,s:I}", "text", text_to_json(a->summary), "result", text_to_json(a->done),
            "for_ms", (json_int_t)(group->now_ms - a->heard_ms));
    }
    return json_pack(
        "{s:s,s:s,s:o,s:o,s:o}", "down", group->rules.alert_failover ? "failover" : "nothing",
        "clear", group->rules.alert_failback ? "failback" : "nothing", "firing", firing, "wanted",
        a->wants == GROUP_MOVE_NONE ? json_null() : json_string(group_move_kind_name(a->wants)),
        "last", last);
}

struct hook_listing {
    const struct group *group;
    json_t *array;
};

static void add_failed_hook(void *arg, const struct controller_failed_hook *hook)
{
    const struct hook_listing *listing = arg;
    json_t *object = json_object();

    set_string(object, "name", hook->name);
    set_node(object, "node", listing->group, hook->node);
    set_string(object, "error", hook->error);
    set_boolean(object, "retried", hook->is_retried);
    set_boolean(object, "running", hook->is_running);
    json_array_append_new(listing->array, object);
}

json_t *status_json_group(const struct controller *controller, struct world *world)
{
    const struct site *site = policy_site(controller_policy(controller));
    const struct group *group = controller_group(controller);
    struct moment moment = read_clocks(world);
    json_t *object = json_object(), *nodes = json_array();
    struct hook_listing hooks = {group, json_array()};
    struct controller_service service;

    set_string(object, "name", group->name);
    set_member(object, "addresses", addresses_to_json(site));
    set_string(object, "phase", group->phase == GROUP_SETTLING ? "settling" : "running");
    set_node(object, "active_node", group, group->owner);
    set_integer(object, "epoch", group->epoch);
    controller_assess_service(controller, &service);
    set_string(object, "serves", group_answer_name(node_view_is_serving(controller)));
    set_node(object, "served_by", group, service.level == SERVICE_UP ? service.node : GROUP_NOBODY);
    set_string(object, "serves_why", service.why);
    set_boolean(object, "partial", service.failed_port != 0);
    if (service.failed_port != 0) {
        set_integer(object, "failed_port", service.failed_port);
    }
    if (service.level >= SERVICE_UNREACHABLE) {
        const struct controller_outage *outage = controller_last_outage(controller);

        set_integer(object, "down_for_ms", compute_age_ms(&moment, outage->began_ms));
        set_boolean(object, "down_at_most", outage->bound == OUTAGE_AT_MOST);
    }
    set_boolean(object, "shadow", group->shadow);
    if (group->shadow) {
        set_member(object, "would", shadow_move_to_json(&moment, group));
    }
    set_string(object, "wanted", group_wanted_name(group->wanted));
    set_boolean(object, "paused", group->wanted == GROUP_WANT_PAUSED);
    set_boolean(object, "stopped", group->wanted == GROUP_WANT_STOPPED);
    set_boolean(object, "has_fence", group->rules.n_fences > 0);
    set_member(object, "data", data_to_json(controller));
    set_boolean(object, "pause_imposed", group->is_pause_imposed);
    set_boolean(object, "pause_pending", group_is_pause_pending(group));

    struct hold hold;

    if (!controller_find_hold(controller, &hold)) {
        hold.name = HOLD_NONE;
    }
    set_member(object, "hold", hold_to_json(&moment, controller, &hold));
    set_member(object, "move_waits", held_move_to_json(&hold));
    set_member(object, "failback", failback_to_json(&moment, controller));
    if (group->wanted == GROUP_WANT_PAUSED) {
        set_string(object, "paused_why", group->wanted_why);
    } else if (group->wanted == GROUP_WANT_STOPPED) {
        set_string(object, "stopped_why", group->wanted_why);
    }
    set_member(object, "blocked", blocked_to_json(&moment, group));
    if (group->fence_fails > 0) {
        set_string(object, "fence_error", group->fence_error);
    }
    set_member(object, "moves", failovers_to_json(&moment, group));
    set_member(object, "alerts", status_json_alerts(group));
    for (int i = 0; i < group->n_nodes; i++) {
        json_array_append_new(nodes, node_to_json(&moment, controller, i));
    }
    set_member(object, "nodes", nodes);
    set_member(
        object, "move",
        group->move.kind != GROUP_MOVE_NONE ? move_to_json(&moment, group, &group->move)
                                            : json_null());
    set_member(object, "last_move", last_move_to_json(&moment, group));
    set_member(object, "waiting", awaited_step_to_json(&moment, controller));
    set_member(object, "policy", policy_to_json(controller, &hold));
    set_member(
        object, "readiness",
        controller_readiness(controller) != NULL
            ? status_json_readiness(controller_readiness(controller), group, world)
            : json_null());
    controller_list_failed_hooks(controller, add_failed_hook, &hooks);
    set_member(object, "failed_hooks", hooks.array);
    set_member(object, "drill", status_json_drill(controller, world));
    set_member(object, "decision", decision_to_json(controller));
    set_member(object, "why", reasons_to_json(controller));
    headline_complete_status(object);
    return object;
}

static json_t *create_event(
    const char *event, const struct controller *controller, const struct moment *moment)
{
    json_t *object = json_object();

    set_string(object, "event", event);
    set_string(object, "group", controller_group(controller)->name);
    set_member(object, "time", status_json_time(moment->wall_ms));
    return object;
}

json_t *status_json_move_start(
    const struct controller *controller, struct world *world, const struct group_move *move)
{
    const struct group *group = controller_group(controller);
    struct moment moment = read_clocks(world);
    json_t *object = create_event("move", controller, &moment);

    set_integer(object, "move_id", move->id);
    set_string(object, "kind", group_move_kind_name(move->kind));
    set_node(object, "from", group, move->from);
    set_node(object, "target", group, move->target);
    set_integer(object, "steps", move->n_steps);
    return object;
}

static void add_step_event(
    json_t *object, const struct moment *moment, const struct group *group,
    const struct group_record *record)
{
    const struct group_move *move = &group->move;

    set_integer(object, "move_id", move->id);
    if (move->kind != GROUP_MOVE_NONE) { /* the last step's end arrives after the move has ended */
        set_string(object, "kind", group_move_kind_name(move->kind));
    }
    set_integer(object, "step", record->step);
    set_integer(object, "steps", move->n_steps);
    if (record->step >= 0 && record->step < move->n_steps) {
        add_step_keys(object, moment, group, &move->steps[record->step]);
    }
    if (record->kind == GROUP_REC_STEP_END) {
        set_string(object, "detail", record->text);
    }
}

static const char *get_event_name(const struct group_record *record)
{
    if (group_record_is_notice(record)) {
        return "notice";
    }
    return group_record_is_step(record) ? "step" : "status";
}

json_t *status_json_event(
    const struct controller *controller, struct world *world, const struct group_record *record)
{
    char text[CONTROLLER_RECORD_TEXT_MAX];
    const struct group *group = controller_group(controller);
    struct moment moment = read_clocks(world);
    json_t *object = create_event(get_event_name(record), controller, &moment);

    if (group_record_is_step(record)) {
        add_step_event(object, &moment, group, record);
    } else {
        set_node(object, "node", group, record->node);
    }
    if (group_record_is_notice(record)) {
        set_string(object, "notice", group_notice_name(record->notice));
    }
    set_string(object, "text", controller_format_record(group, record, text));
    return object;
}

/* ---- Readiness ------------------------------------------------------------------------------- */

/* Converts a monotonic time to a wall-clock time in RFC 3339. */
static json_t *time_to_json(struct world *world, int64_t then_ms)
{
    return status_json_time(world->ops->wall_ms(world) - (world_now_ms(world) - then_ms));
}

static json_t *check_to_json(
    const struct readiness_item *item, const struct group *group, struct world *world)
{
    json_t *object = json_object();

    set_string(object, "name", item->name);
    set_string(object, "title", item->title);
    set_node(object, "node", group, item->node);
    set_string(object, "outcome", group_outcome_name(item->outcome));
    set_string(object, "detail", item->asked ? item->detail : "not asked yet");
    if (item->skipped) {
        set_boolean(object, "skipped", true);
    }
    if (item->is_question) {
        set_boolean(object, "question", true);
    }
    set_member(object, "advice", status_json_text(item->advice));
    set_member(object, "since", item->asked ? time_to_json(world, item->since_ms) : json_null());
    if (item->asked) {
        set_integer(object, "for_ms", world_now_ms(world) - item->since_ms);
        set_integer(object, "age_ms", world_now_ms(world) - item->at_ms);
    }
    return object;
}

json_t *status_json_readiness(
    const struct readiness *readiness, const struct group *group, struct world *world)
{
    struct readiness_summary sum = readiness_summary(readiness);
    json_t *object = json_object(), *checks = json_array();
    int64_t at_ms = 0;

    for (int i = 0; i < sum.count; i++) {
        const struct readiness_item *item = readiness_get_item(readiness, i);

        if (item->asked && item->at_ms > at_ms) {
            at_ms = item->at_ms;
        }
        json_array_append_new(checks, check_to_json(item, group, world));
    }
    set_boolean(object, "ok", sum.ok == sum.count);
    set_member(object, "at", sum.asked > 0 ? time_to_json(world, at_ms) : json_null());
    set_member(object, "checks", checks);
    return object;
}
