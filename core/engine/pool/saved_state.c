/* Encodes and decodes, as JSON, the group state that a pool controller saves for its successor. */
#include "base/memory.h"
#include "base/text_json.h"
#include "engine/record_line.h"
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define SAVED_STATE_VERSION 2

static json_t *node_to_json(const struct site *group, int node)
{
    return node >= 0 && node < group->n_nodes ? text_to_json(group->node[node].name) : json_null();
}

static json_t *open_move_to_json(const struct group_open_move *open, const struct site *group)
{
    if (open->kind == GROUP_MOVE_NONE) {
        return json_null();
    }
    return json_pack(
        "{s:I, s:s, s:o, s:b}", "id", (json_int_t)open->id, "kind",
        group_move_kind_name((enum group_move_kind)open->kind), "target",
        node_to_json(group, open->target), "by_operator", (int)open->by_operator);
}

static json_t *timestamps_to_json(const int64_t *time, int count)
{
    json_t *all = json_array();

    for (int i = 0; i < count; i++) {
        json_array_append_new(all, json_integer((json_int_t)time[i]));
    }
    return all;
}

/* Encodes the times of alarms by node name; an alarm about the service has the key "". */
static json_t *alarm_times_to_json(const int64_t *time, const struct site *group)
{
    json_t *all = json_object();

    for (int i = 0; i < group->n_nodes; i++) {
        if (time[i] > 0) {
            json_object_set_new(all, group->node[i].name, json_integer((json_int_t)time[i]));
        }
    }
    if (time[GROUP_NODES_MAX] > 0) {
        json_object_set_new(all, "", json_integer((json_int_t)time[GROUP_NODES_MAX]));
    }
    return all;
}

static json_t *drills_to_json(const struct group_drills *drills)
{
    return json_pack(
        "{s:I, s:o, s:b, s:I, s:b, s:[I, I], s:o}", "at", (json_int_t)drills->at_ms, "why",
        text_to_json(drills->why), "open", (int)drills->open, "last", (json_int_t)drills->last_ms,
        "done", (int)drills->done, "outage", (json_int_t)drills->outage_ms[0],
        (json_int_t)drills->outage_ms[1], "text", text_to_json(drills->last));
}

static json_t *maintenance_to_json(const struct group_maintenance_wall *wall)
{
    return json_pack(
        "{s:I, s:I, s:I}", "since", (json_int_t)wall->since_ms, "until", (json_int_t)wall->until_ms,
        "reminded", (json_int_t)wall->reminded_ms);
}

static json_t *failed_start_to_json(const struct group_start_failure *failure)
{
    if (failure->step[0] == '\0') {
        return NULL;
    }
    return json_pack(
        "{s:o, s:o, s:I}", "step", text_to_json(failure->step), "error",
        text_to_json(failure->error), "time", (json_int_t)failure->wall_ms);
}

static json_t *unrepaired_to_json(const struct group_failure *failure)
{
    if (!failure->unrepaired) {
        return NULL;
    }
    return json_pack(
        "{s:o, s:I, s:b, s:I}", "why", text_to_json(failure->why), "check",
        (json_int_t)failure->check, "retried", (int)failure->retried, "passed_epoch",
        (json_int_t)failure->passed_epoch);
}

static json_t *tries_to_json(const struct group_tries *tries, const struct site *group)
{
    json_t *nodes = json_array();

    for (int i = 0; i < group->n_nodes; i++) {
        if (tries->has_had[i]) {
            json_array_append_new(nodes, node_to_json(group, i));
        }
    }
    return json_pack(
        "{s:I, s:I, s:i, s:i, s:o}", "time", (json_int_t)tries->wall_ms, "probes",
        (json_int_t)tries->probes, "restarts", tries->restarts, "pauses", tries->pauses, "nodes",
        nodes);
}

/* Encodes per server: if it may run the service, maintenance, fencing token, last failed start. */
static json_t *servers_to_json(const struct group_memory *memory, const struct site *group)
{
    json_t *all = json_object();

    for (int i = 0; i < group->n_nodes; i++) {
        json_object_set_new(
            all, group->node[i].name,
            json_pack(
                "{s:i, s:o, s:b, s:I, s:b, s:I, s:I, s:o, s:o*, s:o*}", "belief",
                (int)memory->belief[i], "maintenance", text_to_json(memory->maintenance[i]),
                "leaving", (int)memory->leaving[i], "scope", (json_int_t)memory->belief_scope[i],
                "has_token", (int)memory->has_token[i], "token_endpoint",
                (json_int_t)memory->token_endpoint[i], "token_directory",
                (json_int_t)memory->token_directory[i], "maintenance_times",
                maintenance_to_json(&memory->maintenance_wall[i]), "start_failure",
                failed_start_to_json(&memory->start_failure[i]), "unrepaired",
                unrepaired_to_json(&memory->failure[i])));
        if (memory->work_wall_ms[i] != 0) {
            json_object_set_new(
                json_object_get(all, group->node[i].name), "work",
                json_integer((json_int_t)memory->work_wall_ms[i]));
        }
    }
    return all;
}

static json_t *failed_hooks_to_json(const struct group_memory *memory, const struct site *group)
{
    json_t *all = json_array();

    for (int i = 0; i < memory->n_failed_hooks; i++) {
        const struct group_failed_hook *hook = &memory->failed_hook[i];

        json_array_append_new(
            all, json_pack(
                     "{s:o, s:o, s:b, s:o, s:s, s:I}", "name", text_to_json(hook->name), "error",
                     text_to_json(hook->error), "retried", hook->state == GROUP_HOOK_RETRIED,
                     "node", node_to_json(group, hook->node), "move",
                     group_move_kind_name((enum group_move_kind)hook->move_kind), "epoch",
                     (json_int_t)hook->epoch));
    }
    return all;
}

/* The observations travel in a field of their own. During an upgrade, a member of version 4.0 may
 * take the group over. It reads them only there, and without them would move a service off its
 * data.
 */
static void add_start_record(json_t *object, const char *record)
{
    size_t len;
    const char *observations = record_line_find(record, RECORD_LINE_OBSERVATIONS, &len);
    char *rest = NULL;

    if (len > 0) {
        json_object_set_new(object, "observations", json_sprintf("%.*s", (int)len, observations));
    }
    memory_replace_string(&rest, record);
    record_line_replace(&rest, RECORD_LINE_OBSERVATIONS, "");
    json_object_set_new(object, "start_record", text_to_json(rest));
    memory_free(rest);
}

char *saved_state_format(const struct group_memory *memory, const struct site *group)
{
    json_t *object = json_pack(
        "{s:i, s:I, s:I, s:I, s:o, s:o, s:b, s:o, s:o, s:o, s:I, s:o, s:o, s:o, s:o}", "version",
        SAVED_STATE_VERSION, "seq", (json_int_t)memory->seq_max, "move_id",
        (json_int_t)memory->move_id_max, "epoch", (json_int_t)memory->epoch, "token",
        json_sprintf("%016" PRIx64, memory->token), "owner", node_to_json(group, memory->owner),
        "paused", memory->wanted == GROUP_WANT_PAUSED, "paused_why",
        text_to_json(memory->wanted_why), "open", open_move_to_json(&memory->open, group), "moves",
        timestamps_to_json(memory->move_wall_ms, memory->n_moves), "granted",
        (json_int_t)memory->granted_wall_ms, "alerts",
        alarm_times_to_json(memory->alert_wall_ms, group), "drills",
        drills_to_json(&memory->drills), "forced",
        node_to_json(group, memory->forced ? memory->forced_node : GROUP_NOBODY), "servers",
        servers_to_json(memory, group));
    size_t len;
    char *text;

    if (memory->wanted == GROUP_WANT_STOPPED) {
        json_object_set_new(object, "stopped", json_true());
    }
    if (memory->has_owner_failed) {
        json_object_set_new(object, "owner_failed", json_true());
    }
    if (memory->last_move.took_ms > 0) {
        json_object_set_new(object, "move_ms", json_integer((json_int_t)memory->last_move.took_ms));
    }
    if (memory->n_planned > 0) {
        json_object_set_new(
            object, "planned_moves",
            timestamps_to_json(memory->planned_wall_ms, memory->n_planned));
    }
    if (memory->tries.wall_ms != 0) {
        json_object_set_new(object, "tries", tries_to_json(&memory->tries, group));
    }
    if (memory->n_failed_hooks > 0) {
        json_object_set_new(object, "failed_hooks", failed_hooks_to_json(memory, group));
    }
    if (memory->start_record != NULL) {
        add_start_record(object, memory->start_record);
    }
    len = json_dumpb(object, NULL, 0, JSON_COMPACT);
    text = memory_calloc(len + 1, 1);
    json_dumpb(object, text, len, JSON_COMPACT);
    json_decref(object);
    return text;
}

static void copy_string_field(char *to, size_t size, const json_t *object, const char *key)
{
    snprintf(to, size, "%s", json_text_at(object, key));
}

static struct group_open_move open_move_from_json(const json_t *open, const struct site *group)
{
    return (struct group_open_move){
        (int)group_parse_move_kind(json_string_value(json_object_get(open, "kind"))),
        json_int_at(open, "id"),
        names_find(NODES_OF(group), json_string_value(json_object_get(open, "target"))),
        json_is_true(json_object_get(open, "by_operator"))};
}

/* Returns the number of moves. */
static int moves_from_json(const json_t *list, int64_t wall_ms[GROUP_MOVES_MAX])
{
    size_t count = 0;

    for (; count < json_array_size(list) && count < GROUP_MOVES_MAX; count++) {
        wall_ms[count] = json_integer_value(json_array_get(list, count));
    }
    return (int)count;
}

static void times_from_json(
    const json_t *object, const struct site *group, struct group_memory *memory)
{
    json_t *alarms = json_object_get(object, "alerts"), *one;
    const char *name;

    memory->last_move.took_ms = json_int_at(object, "move_ms");
    memory->n_moves = moves_from_json(json_object_get(object, "moves"), memory->move_wall_ms);
    memory->n_planned =
        moves_from_json(json_object_get(object, "planned_moves"), memory->planned_wall_ms);
    json_object_foreach(alarms, name, one)
    {
        int node = name[0] == '\0' ? GROUP_NODES_MAX : names_find(NODES_OF(group), name);

        if (node != GROUP_NOBODY) {
            memory->alert_wall_ms[node] = (int64_t)json_integer_value(one);
        }
    }
}

static enum group_belief belief_from_json(const json_t *server)
{
    int64_t belief = json_int_at(server, "belief");

    return belief >= 0 && belief <= GROUP_CLEAR ? (enum group_belief)belief : GROUP_MAY_RUN;
}

static void unrepaired_from_json(const json_t *object, struct group_failure *failure)
{
    copy_string_field(failure->why, sizeof failure->why, object, "why");
    failure->unrepaired = failure->why[0] != '\0';
    failure->check = (uint32_t)json_int_at(object, "check");
    failure->retried = json_is_true(json_object_get(object, "retried"));
    failure->passed_epoch = json_int_at(object, "passed_epoch");
}

static void tries_from_json(
    const json_t *object, const struct site *group, struct group_tries *tries)
{
    const json_t *nodes = json_object_get(object, "nodes");

    tries->wall_ms = json_int_at(object, "time");
    tries->probes = json_int_at(object, "probes");
    tries->restarts = (int)json_int_at(object, "restarts");
    tries->pauses = (int)json_int_at(object, "pauses");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        int node = names_find(NODES_OF(group), json_string_value(json_array_get(nodes, i)));

        if (node != GROUP_NOBODY) {
            tries->has_had[node] = true;
        }
    }
}

static void servers_from_json(json_t *object, const struct site *group, struct group_memory *memory)
{
    const char *name;
    json_t *value;

    json_object_foreach(object, name, value)
    {
        int node = names_find(NODES_OF(group), name);
        const json_t *times = json_object_get(value, "maintenance_times");
        const json_t *failure = json_object_get(value, "start_failure");

        if (node != GROUP_NOBODY) {
            copy_string_field(memory->maintenance[node], GROUP_TEXT_MAX, value, "maintenance");
            memory->maintenance_wall[node] = (struct group_maintenance_wall){
                json_int_at(times, "since"), json_int_at(times, "until"),
                json_int_at(times, "reminded")};
            copy_string_field(memory->start_failure[node].step, GROUP_NAME_MAX, failure, "step");
            copy_string_field(memory->start_failure[node].error, GROUP_TEXT_MAX, failure, "error");
            memory->start_failure[node].wall_ms = json_int_at(failure, "time");
            unrepaired_from_json(json_object_get(value, "unrepaired"), &memory->failure[node]);
            memory->work_wall_ms[node] = json_int_at(value, "work");
            memory->leaving[node] = json_is_true(json_object_get(value, "leaving"));
            memory->belief[node] = belief_from_json(value);
            memory->belief_scope[node] = (uint32_t)json_int_at(value, "scope");
            memory->token_endpoint[node] = (uint32_t)json_int_at(value, "token_endpoint");
            memory->token_directory[node] = (uint32_t)json_int_at(value, "token_directory");
            memory->has_token[node] = json_is_true(json_object_get(value, "has_token"));
        }
    }
}

static void drills_from_json(const json_t *object, struct group_drills *drills)
{
    const json_t *outage = json_object_get(object, "outage");

    drills->at_ms = json_int_at(object, "at");
    copy_string_field(drills->why, sizeof drills->why, object, "why");
    drills->open = json_is_true(json_object_get(object, "open"));
    drills->last_ms = json_int_at(object, "last");
    drills->done = json_is_true(json_object_get(object, "done"));
    drills->outage_ms[0] = (int64_t)json_integer_value(json_array_get(outage, 0));
    drills->outage_ms[1] = (int64_t)json_integer_value(json_array_get(outage, 1));
    copy_string_field(drills->last, sizeof drills->last, object, "text");
}

static void failed_hooks_from_json(
    const json_t *list, const struct site *group, struct group_memory *memory)
{
    for (size_t i = 0; i < json_array_size(list) && i < GROUP_FAILED_HOOKS_MAX; i++) {
        const json_t *item = json_array_get(list, i);
        struct group_failed_hook *hook = &memory->failed_hook[memory->n_failed_hooks++];

        copy_string_field(hook->name, sizeof hook->name, item, "name");
        copy_string_field(hook->error, sizeof hook->error, item, "error");
        hook->state = json_bool_at(item, "retried") ? GROUP_HOOK_RETRIED : GROUP_HOOK_FAILED;
        hook->node = names_find(NODES_OF(group), json_text_at(item, "node"));
        hook->move_kind = (int)group_parse_move_kind(json_text_at(item, "move"));
        hook->epoch = json_int_at(item, "epoch");
    }
}

static bool is_counter_in_range(int64_t value)
{
    return value >= 0 && value <= GROUP_NUMBER_MAX;
}

void saved_state_parse(const char *text, const struct site *group, struct group_memory *memory)
{
    json_error_t error;
    json_auto_t *object = json_loads(text, JSON_REJECT_DUPLICATES, &error);
    const char *owner = json_string_value(json_object_get(object, "owner"));
    const char *token = json_string_value(json_object_get(object, "token"));

    group_memory_init(memory);
    memory->seq_max = json_int_at(object, "seq");
    memory->move_id_max = json_int_at(object, "move_id");
    memory->epoch = json_int_at(object, "epoch");
    if (json_int_at(object, "version") != SAVED_STATE_VERSION ||
        !is_counter_in_range(memory->seq_max) || !is_counter_in_range(memory->move_id_max) ||
        !is_counter_in_range(memory->epoch)) {
        group_memory_init(memory);
        memory->wanted = GROUP_WANT_PAUSED;
        snprintf(
            memory->wanted_why, sizeof memory->wanted_why,
            "the group state that another controller saved in etcd can't be read: %.100s",
            object == NULL ? error.text
                           : "the saved state has another format version, or is damaged");
        return;
    }
    memory->token = token != NULL ? strtoull(token, NULL, 16) : 0;
    memory->owner = names_find(NODES_OF(group), owner);
    memory->has_owner_failed = json_is_true(json_object_get(object, "owner_failed"));
    if (json_is_true(json_object_get(object, "stopped"))) {
        memory->wanted = GROUP_WANT_STOPPED;
    } else if (json_is_true(json_object_get(object, "paused"))) {
        memory->wanted = GROUP_WANT_PAUSED;
    }
    copy_string_field(memory->wanted_why, sizeof memory->wanted_why, object, "paused_why");
    memory->granted_wall_ms = json_int_at(object, "granted");
    memory->forced_node =
        names_find(NODES_OF(group), json_string_value(json_object_get(object, "forced")));
    memory->forced = memory->forced_node != GROUP_NOBODY;
    memory->open = open_move_from_json(json_object_get(object, "open"), group);
    memory_replace_string(
        &memory->start_record, json_string_value(json_object_get(object, "start_record")));
    record_line_replace(
        &memory->start_record, RECORD_LINE_OBSERVATIONS, json_text_at(object, "observations"));
    times_from_json(object, group, memory);
    servers_from_json(json_object_get(object, "servers"), group, memory);
    tries_from_json(json_object_get(object, "tries"), group, &memory->tries);
    drills_from_json(json_object_get(object, "drills"), &memory->drills);
    failed_hooks_from_json(json_object_get(object, "failed_hooks"), group, memory);
    if (owner != NULL && memory->owner == GROUP_NOBODY) {
        if (memory->wanted == GROUP_WANT_RUNNING) {
            memory->wanted = GROUP_WANT_PAUSED;
        }
        snprintf(
            memory->wanted_why, sizeof memory->wanted_why,
            "%.64s was the active node, but this configuration has no such node: make sure that it "
            "does not serve",
            owner);
    }
}
