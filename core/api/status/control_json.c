/* Groups, moves, policies and news as JSON. The names are described in client.h. */
#include "api/client.h"
#include "api/status/verdict.h"
#include "base/date.h"

#include <string.h>

json_t *control_json_lines(const char *text)
{
    json_t *lines = json_array();

    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        char line[BATON_ERROR_TEXT_MAX];

        snprintf(line, sizeof line, "%.*s", (int)len, text);
        json_array_append_new(lines, text_json(line));
        text += len + (text[len] == '\n');
    }
    return lines;
}

json_t *control_json_time(int64_t wall_ms)
{
    char text[DATE_SIZE];

    return json_string(date_text(wall_ms, true, text));
}

static int set(json_t *object, const char *key, json_t *value)
{
    return json_object_set_new(object, key, value);
}

static void set_status_text(json_t *object, const char *key, const char *text)
{
    set(object, key, text_json(text));
}

static void set_int(json_t *object, const char *key, int64_t value)
{
    set(object, key, json_integer((json_int_t)value));
}

static void set_bool(json_t *object, const char *key, bool value)
{
    set(object, key, json_boolean(value));
}

static void set_node(json_t *object, const char *key, const struct group *group, int node)
{
    if (node < 0) {
        set(object, key, json_null());
    } else {
        set_status_text(object, key, group_node_name(group, node));
    }
}

/* The clocks of one answer, so that all of it speaks of the same moment. */
struct moment {
    int64_t now_ms, wall_ms;
};

static struct moment moment_now(struct world *world)
{
    struct moment moment = {world->ops->now_ms(world), world->ops->wall_ms(world)};

    return moment;
}

static int64_t ago_ms(const struct moment *moment, int64_t then_ms)
{
    return then_ms < moment->now_ms ? moment->now_ms - then_ms : 0;
}

/* `own`: this batond runs the probe. Another peer does not report each observation. */
static json_t *probe_json(
    const struct moment *moment, const struct group_probe_rules *rules,
    const struct group_health *health, bool own)
{
    json_t *probe = json_object();

    set_status_text(probe, "name", rules->name);
    set_status_text(probe, "status", group_outcome_name(health->status));
    set_status_text(probe, "last", group_outcome_name(health->last));
    set_bool(probe, "resting", health->resting);
    if (health->since_ms != 0) {
        set_int(probe, "for_ms", ago_ms(moment, health->since_ms));
    }
    set_status_text(probe, "detail", own || health->last != GROUP_OK ? health->detail : "");
    if (!own) {
        return probe;
    }
    set_int(probe, "run", health->run);
    if (health->seen_ms != 0) {
        set_int(probe, "age_ms", ago_ms(moment, health->seen_ms));
    }
    set_int(probe, "latency_us", health->latency_us);
    set(probe, "value", json_real(health->value));
    return probe;
}

static void maintenance_fill(json_t *object, const struct group_node *node, int64_t wall_ms)
{
    int64_t since_ms = node->maintenance_wall.since_ms, until_ms = node->maintenance_wall.until_ms;

    if (node->maintenance[0] == '\0') {
        set(object, "maintenance", json_null());
        return;
    }
    set_status_text(object, "maintenance", node->maintenance);
    set(object, "maintenance_since", control_json_time(since_ms));
    set_int(object, "maintenance_for_ms", wall_ms > since_ms ? wall_ms - since_ms : 0);
    set(object, "maintenance_until", until_ms != 0 ? control_json_time(until_ms) : json_null());
    set_bool(object, "maintenance_forgotten", group_maintenance_forgotten(node, wall_ms));
    if (until_ms != 0) {
        set_int(object, "maintenance_left_ms", until_ms > wall_ms ? until_ms - wall_ms : 0);
    }
}

static json_t *resources_json(
    const struct moment *moment, const struct controller *controller, int index,
    const struct group_node *node)
{
    const struct group_rules *rules = &controller_group(controller)->rules;
    json_t *array = json_array();

    for (int i = 0; i < rules->n_resources; i++) {
        const struct group_resource *resource = &node->resource[i];
        bool known = resource->status.state != GROUP_RESOURCE_UNKNOWN;
        json_t *object = json_object();

        set_status_text(object, "name", rules->resource[i].name);
        set_status_text(object, "kind", rules->resource[i].kind);
        set_status_text(object, "state", group_resource_state_name(resource->shown));
        if (known) {
            set_int(object, "for_ms", ago_ms(moment, resource->since_ms));
        }
        set_status_text(
            object, "detail",
            known ? controller_resource_detail(controller, index, i) : resource->status.detail);
        json_array_append_new(array, object);
    }
    return array;
}

static json_t *start_failure_json(
    const struct moment *moment, const struct group_start_failure *failure)
{
    json_t *object;

    if (failure == NULL) {
        return json_null();
    }
    object = json_object();
    set_status_text(object, "step", failure->step);
    set_status_text(object, "error", failure->error);
    set(object, "time", control_json_time(failure->wall_ms));
    set_int(
        object, "age_ms",
        moment->wall_ms > failure->wall_ms ? moment->wall_ms - failure->wall_ms : 0);
    return object;
}

static json_t *waiting_json(const struct moment *moment, const struct controller *controller)
{
    struct node_view_wait wait;
    json_t *object;

    if (!node_view_wait(controller, &wait)) {
        return json_null();
    }
    object = json_object();
    set_status_text(object, "what", wait.what);
    set_node(object, "node", controller_group(controller), wait.node);
    set_int(object, "for_ms", ago_ms(moment, wait.since_ms));
    if (wait.due_ms != GROUP_NEVER_MS && wait.due_ms > moment->now_ms) {
        set_int(object, "due_in_ms", wait.due_ms - moment->now_ms);
    }
    set_status_text(object, "detail", wait.detail);
    return object;
}

static json_t *node_status_json(
    const struct moment *moment, const struct controller *controller, int index)
{
    const struct group *group = controller_group(controller);
    struct group_node copy;
    const struct group_node *node = node_view_node(controller, index, &copy);
    json_t *object = json_object(), *probes = json_array();
    int i;

    set_status_text(object, "name", node->name);
    set_status_text(
        object, "address", policy_of_site(controller_policy(controller))->node[index].address);
    set_int(object, "priority", node->priority);
    set_status_text(object, "state", fsm_state_name(node->state));
    set(object, "since", control_json_time(moment->wall_ms - ago_ms(moment, node->state_since_ms)));
    set_int(object, "for_ms", ago_ms(moment, node->state_since_ms));
    set_status_text(object, "state_why", node->state_why);
    set_bool(object, "owns_group", group->owner == index);
    set_bool(
        object, "is_controller",
        policy_of_site(controller_policy(controller))->is_controller[index]);
    set_status_text(object, "healthy", group_answer_name(node->healthy));
    set_int(object, "health_for_ms", ago_ms(moment, node->health_since_ms));
    set_status_text(object, "health_why", node->health_why);
    maintenance_fill(object, node, moment->wall_ms);
    set_status_text(object, "status", node_view_status(node->running));
    set_status_text(object, "status_why", node->status_why);
    if (node->running_seen_ms != 0) {
        set_int(object, "status_age_ms", ago_ms(moment, node->running_seen_ms));
        set_int(object, "status_for_ms", ago_ms(moment, node->status_since_ms));
    }
    set(object, "resources", resources_json(moment, controller, index, node));
    set(object, "start_failure",
        start_failure_json(moment, controller_start_failure(controller, index)));
    set(object, "stop_error", node->stop_fails > 0 ? text_json(node->stop_error) : json_null());
    set(object, "listener", node->listener[0] != '\0' ? text_json(node->listener) : json_null());
    set_bool(object, "answers", group_node_answers(group, index));
    set_bool(object, "clear", group_is_clear(node));
    if (group->peers != NULL) {
        set_bool(object, "alive", node_view_alive(controller, index));
        if (group->peers->blocked[index] != GROUP_BLOCKED_NONE) {
            set_status_text(
                object, "blocked",
                group_blocked_name((enum group_blocked)group->peers->blocked[index]));
        }
    }
    for (i = 0; i < group->rules.n_probes; i++) {
        json_array_append_new(
            probes, probe_json(
                        moment, &group->rules.probe[i], &node->health[i],
                        group->peers == NULL || group->peers->self == index));
    }
    set(object, "probes", probes);
    return object;
}

/* The keys that a step has in a status and in news alike. */
static void step_fill(
    json_t *object, const struct moment *moment, const struct group *group,
    const struct group_step_state *step)
{
    set_status_text(object, "what", group_step_name(step->kind));
    set_status_text(object, "status", group_step_status_name(step->status));
    set_node(object, "node", group, step->node);
    set_status_text(object, "action", group_step_subject(group, step->kind, step->action));
    set_int(object, "attempt", step->attempt);
    set_int(object, "attempts", group_step_attempts(group, step->kind, step->action));
    if (step->status >= GROUP_STEP_DONE && step->ended_ms >= step->began_ms) {
        set_int(object, "took_ms", step->ended_ms - step->began_ms);
    } else if (step->status == GROUP_STEP_RUNNING) {
        set_int(object, "took_ms", ago_ms(moment, step->began_ms));
    }
}

static json_t *step_json(
    const struct moment *moment, const struct group *group, const struct group_step_state *step)
{
    json_t *object = json_object();

    step_fill(object, moment, group, step);
    if ((step->status == GROUP_STEP_RUNNING || step->status == GROUP_STEP_RESTING) &&
        step->due_ms > moment->now_ms && step->due_ms != GROUP_NEVER_MS) {
        set_int(object, "due_in_ms", step->due_ms - moment->now_ms);
    }
    set_status_text(object, "detail", step->detail);
    return object;
}

static json_t *move_json(
    const struct moment *moment, const struct group *group, const struct group_move *move)
{
    json_t *object = json_object(), *steps = json_array();
    int i;

    set_int(object, "id", move->id);
    set_status_text(object, "kind", group_move_name(move->kind));
    set_node(object, "from", group, move->from);
    set_node(object, "target", group, move->target);
    set_int(object, "epoch", group->epoch);
    set_bool(object, "granted", move->granted);
    set_bool(object, "by_operator", move->by_operator);
    set_int(object, "for_ms", ago_ms(moment, move->began_ms));
    set_status_text(object, "why", move->why);
    for (i = 0; i < move->n_steps; i++) {
        json_array_append_new(steps, step_json(moment, group, &move->steps[i]));
    }
    set(object, "steps", steps);
    return object;
}

static json_t *hold_json(const struct moment *moment, const struct group *group)
{
    json_t *blocked;

    if (group->blocked == GROUP_BLOCKED_NONE) {
        return json_null();
    }
    blocked = json_object();
    set_status_text(blocked, "name", group_blocked_name(group->blocked));
    set_status_text(blocked, "why", group->blocked_why);
    if (group->blocked == GROUP_BLOCKED_UNCONFIRMED || group->blocked == GROUP_BLOCKED_ASK) {
        set_node(blocked, "node", group, group->blocked_node);
    }
    set(blocked, "since",
        control_json_time(moment->wall_ms - ago_ms(moment, group->blocked_since_ms)));
    set_int(blocked, "for_ms", ago_ms(moment, group->blocked_since_ms));
    return blocked;
}

/* What a shadow would have done last. */
static json_t *would_json(const struct moment *moment, const struct group *group)
{
    const struct group_would *would = group->would;
    json_t *object;

    if (would->kind == GROUP_MOVE_NONE) {
        return json_null();
    }
    object = json_object();
    set_status_text(object, "kind", group_move_name(would->kind));
    set_node(object, "from", group, would->from);
    set_node(object, "target", group, would->target);
    set(object, "time", control_json_time(moment->wall_ms - ago_ms(moment, would->at_ms)));
    set_int(object, "for_ms", ago_ms(moment, would->at_ms));
    set_status_text(object, "why", would->why);
    set_status_text(object, "text", would->text);
    set_status_text(object, "ended", would->end);
    return object;
}

static json_t *moves_json(const struct moment *moment, const struct group *group)
{
    json_t *moves = json_object();
    int64_t kept_ms = group_kept_ms(group);

    set_int(moves, "count", group_moves(group));
    set_int(moves, "kept_ms", kept_ms > moment->now_ms ? kept_ms - moment->now_ms : 0);
    return moves;
}

static json_t *policy_json(const struct policy *policy)
{
    struct policy_usage usage = policy_usage(policy);
    json_t *object = json_object();

    set_status_text(object, "file", policy_file(policy));
    set_int(object, "memory", (int64_t)usage.memory);
    set_int(object, "memory_max", (int64_t)usage.memory_max);
    set_int(object, "entries", usage.entries);
    set_int(object, "instructions", usage.instructions);
    set_int(object, "tasks", usage.tasks);
    return object;
}

/* The group's own reasons rest on what the store said last. If that misleads, this reason is shown
 * in their place. Otherwise it is NULL. */
static const char *reason_without_etcd(const struct controller *controller)
{
    struct controller_sight sight;

    controller_sight(controller, &sight);
    if (sight.failsafe_owner != GROUP_NOBODY) {
        return "the active node can't reach etcd, and keeps the baton by failsafe";
    }
    return sight.stale_ms > 0
               ? "etcd is unreachable, so this node can neither take the baton nor pass it on"
               : NULL;
}

#define WHY_MAX (GROUP_NODES_MAX * POLICY_TRANSITIONS_MAX)

json_t *control_json_why(const struct controller *controller)
{
    static struct controller_why list[WHY_MAX]; /* one thread; too large for a stack */
    const struct group *group = controller_group(controller);
    const char *instead = reason_without_etcd(controller);
    json_t *array = json_array();
    int i, n = controller_why(controller, list, WHY_MAX);

    for (i = 0; i < n && i < WHY_MAX; i++) {
        const struct controller_why *why = &list[i];
        json_t *object = json_object();

        set_node(object, "node", group, why->node);
        set_status_text(object, "from", fsm_state_name(why->from));
        set_status_text(object, "to", fsm_state_name(why->to));
        set_status_text(object, "wants", group_answer_name(why->answer));
        set_status_text(object, "reason", instead != NULL ? instead : why->why);
        if (why->again_ms != GROUP_NEVER_MS) {
            set_int(
                object, "again_in_ms",
                why->again_ms > group->now_ms ? why->again_ms - group->now_ms : 0);
        }
        if (why->legal[0] != '\0' && instead == NULL) {
            set_status_text(object, "illegal", why->legal);
        }
        json_array_append_new(array, object);
    }
    return array;
}

static json_t *decision_json(const struct controller *controller)
{
    const struct group *group = controller_group(controller);
    const struct decision_row *row = group_decision(group);
    const char *instead = reason_without_etcd(controller);
    bool badly = row->order == DECISION_WAIT && (row->needs & DECISION_SERVES) != 0 &&
                 group->owner != GROUP_NOBODY && group->node[group->owner].state == FSM_DEGRADED;
    json_t *object = json_object();

    set_int(object, "row", row->id);
    set_status_text(object, "operation", decision_operation_name(row->order));
    set_status_text(
        object, "why",
        instead != NULL ? instead
        : badly ? "the service is impaired, and no other node is better: Baton repairs what it can "
                  "reach"
                : row->why);
    return object;
}

static json_t *addresses_json(const struct site *site)
{
    json_t *array = json_array();

    for (int i = 0; i < site_n_addresses(site); i++) {
        json_array_append_new(array, text_json(site_address(site, i).ip));
    }
    return array;
}

json_t *control_json_group(const struct controller *controller, struct world *world)
{
    const struct site *site = policy_of_site(controller_policy(controller));
    const struct group *group = controller_group(controller);
    struct moment moment = moment_now(world);
    json_t *object = json_object(), *nodes = json_array();
    struct controller_service service;
    int i;

    set_status_text(object, "name", group->name);
    set(object, "addresses", addresses_json(site));
    set_status_text(object, "phase", group->phase == GROUP_SETTLING ? "settling" : "running");
    set_node(object, "active_node", group, group->owner);
    set_int(object, "epoch", group->epoch);
    node_view_service(controller, &service);
    set_status_text(object, "serves", group_answer_name(node_view_serves(controller)));
    set_node(object, "served_by", group, service.level == SERVICE_UP ? service.node : GROUP_NOBODY);
    set_status_text(object, "serves_why", service.why);
    if (service.level >= SERVICE_UNREACHABLE) {
        set_int(object, "down_for_ms", ago_ms(&moment, controller_served_ms(controller)));
    }
    set_bool(object, "shadow", group->shadow);
    if (group->shadow) {
        set(object, "would", would_json(&moment, group));
    }
    set_bool(object, "paused", group->paused);
    if (group->paused) {
        set_status_text(object, "paused_why", group->paused_why);
    }
    set(object, "blocked", hold_json(&moment, group));
    set(object, "moves", moves_json(&moment, group));
    set(object, "alerts", control_json_alerts(group));
    set(object, "peers", control_json_peers(controller, world));
    for (i = 0; i < group->n_nodes; i++) {
        json_array_append_new(nodes, node_status_json(&moment, controller, i));
    }
    set(object, "nodes", nodes);
    set(object, "move",
        group->move.kind != GROUP_MOVE_NONE ? move_json(&moment, group, &group->move)
                                            : json_null());
    set(object, "waiting", waiting_json(&moment, controller));
    set(object, "policy", policy_json(controller_policy(controller)));
    set(object, "readiness",
        controller_readiness(controller) != NULL
            ? control_json_readiness(controller_readiness(controller), group, world)
            : json_null());
    set(object, "drill", control_json_drill(controller, world));
    set(object, "decision", decision_json(controller));
    set(object, "why", control_json_why(controller));
    set(object, "headline", verdict_json(object));
    return object;
}

char *control_headline(const struct controller *controller, struct world *world)
{
    json_t *group = control_json_group(controller, world);
    struct verdict verdict;
    char *headline;

    verdict_judge(group, &verdict);
    headline = verdict_headline(group, &verdict, true);
    json_decref(group);
    return headline;
}

static json_t *event_json(
    const char *event, const struct controller *controller, const struct moment *moment)
{
    json_t *object = json_object();

    set_status_text(object, "event", event);
    set_status_text(object, "group", controller_group(controller)->name);
    set(object, "time", control_json_time(moment->wall_ms));
    return object;
}

json_t *control_json_plan_event(
    const struct controller *controller, struct world *world, const struct group_move *plan)
{
    const struct group *group = controller_group(controller);
    struct moment moment = moment_now(world);
    json_t *object = event_json("plan", controller, &moment);

    set_int(object, "plan", plan->id);
    set_status_text(object, "kind", group_move_name(plan->kind));
    set_node(object, "from", group, plan->from);
    set_node(object, "target", group, plan->target);
    set_int(object, "steps", plan->n_steps);
    return object;
}

static void step_news_fill(
    json_t *object, const struct moment *moment, const struct group *group,
    const struct group_record *news)
{
    const struct group_move *plan = &group->move;

    set_int(object, "plan", plan->id);
    if (plan->kind != GROUP_MOVE_NONE) { /* its last step's end is told after it is over */
        set_status_text(object, "kind", group_move_name(plan->kind));
    }
    set_int(object, "step", news->step);
    set_int(object, "steps", plan->n_steps);
    if (news->step >= 0 && news->step < plan->n_steps) {
        step_fill(object, moment, group, &plan->steps[news->step]);
    }
    if (news->kind == GROUP_REC_STEP_END) {
        set_status_text(object, "detail", news->text);
    }
}

json_t *control_json_news(
    const struct controller *controller, struct world *world, const struct group_record *news)
{
    const char *name = group_record_is_notice(news)    ? "notice"
                       : group_record_is_step(news)    ? "step"
                       : news->kind == GROUP_REC_PROBE ? "status"
                                                       : "answer";
    char text[CONTROLLER_WORDS_MAX];
    const struct group *group = controller_group(controller);
    struct moment moment = moment_now(world);
    json_t *object = event_json(name, controller, &moment);

    if (group_record_is_step(news)) {
        step_news_fill(object, &moment, group, news);
    } else {
        set_node(object, "node", group, news->node);
    }
    if (group_record_is_notice(news)) {
        set_status_text(object, "notice", group_notice_name(news->notice));
    }
    if (news->kind == GROUP_REC_ANSWER) {
        set_bool(object, "refused", news->outcome == GROUP_FAIL);
    }
    set_status_text(object, "text", controller_words(group, news, text));
    return object;
}

/* ---- Readiness ------------------------------------------------------------------------------- */

/* The checks as JSON. The names are described in client.h. */

static json_t *time_of(struct world *world, int64_t then_ms)
{
    return control_json_time(world->ops->wall_ms(world) - (world_now_ms(world) - then_ms));
}

static json_t *item_json(
    const struct readiness_item *item, const struct group *group, struct world *world)
{
    json_t *object = json_object();

    json_object_set_new(object, "name", text_json(item->name));
    json_object_set_new(object, "title", text_json(item->title));
    json_object_set_new(
        object, "node",
        item->node == GROUP_NOBODY ? json_null() : text_json(group_node_name(group, item->node)));
    json_object_set_new(object, "outcome", json_string(group_outcome_name(item->outcome)));
    json_object_set_new(object, "detail", text_json(item->asked ? item->detail : "not asked yet"));
    json_object_set_new(
        object, "advice", item->advice[0] != '\0' ? text_json(item->advice) : json_null());
    json_object_set_new(
        object, "since", item->asked ? time_of(world, item->since_ms) : json_null());
    if (item->asked) {
        json_object_set_new(
            object, "for_ms", json_integer((json_int_t)(world_now_ms(world) - item->since_ms)));
        set_int(object, "age_ms", world_now_ms(world) - item->at_ms);
    }
    return object;
}

json_t *control_json_readiness(
    const struct readiness *readiness, const struct group *group, struct world *world)
{
    struct readiness_sum sum = readiness_sum(readiness);
    json_t *object = json_object(), *checks = json_array();
    int64_t at_ms = 0;
    int i;

    for (i = 0; i < sum.count; i++) {
        const struct readiness_item *item = readiness_item(readiness, i);

        at_ms = item->asked && item->at_ms > at_ms ? item->at_ms : at_ms;
        json_array_append_new(checks, item_json(item, group, world));
    }
    json_object_set_new(object, "ok", json_boolean(sum.ok == sum.count));
    json_object_set_new(object, "at", sum.asked > 0 ? time_of(world, at_ms) : json_null());
    json_object_set_new(object, "checks", checks);
    return object;
}
