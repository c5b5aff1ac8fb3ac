/* What one controller leaves to the next: the words of its records. */
#include "base/memory.h"
#include "base/text_json.h"
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEPT_VERSION 2

/* ---- To the store -------------------------------------------------------------------------- */

static json_t *node_name_json(const struct site *group, int node)
{
    return node >= 0 && node < group->n_nodes ? text_json(group->node[node].name) : json_null();
}

static json_t *open_json(const struct group_open_move *open, const struct site *group)
{
    if (open->kind == GROUP_MOVE_NONE) {
        return json_null();
    }
    return json_pack(
        "{s:I, s:s, s:o, s:b}", "id", (json_int_t)open->id, "kind",
        group_move_name((enum group_move_kind)open->kind), "taker",
        node_name_json(group, open->target), "by_operator", (int)open->by_operator);
}

static json_t *times_json(const int64_t *time, int count)
{
    json_t *all = json_array();
    int i;

    for (i = 0; i < count; i++) {
        json_array_append_new(all, json_integer((json_int_t)time[i]));
    }
    return all;
}

/* By node. */
static json_t *nodes_json(const int64_t *time, const struct site *group)
{
    json_t *all = json_object();
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        if (time[i] > 0) {
            json_object_set_new(all, group->node[i].name, json_integer((json_int_t)time[i]));
        }
    }
    return all;
}

/* The service's own is the one without a name. */
static json_t *alerts_json(const struct group_memory *memory, const struct site *group)
{
    json_t *all = nodes_json(memory->alert_wall_ms, group);

    if (memory->alert_wall_ms[GROUP_NODES_MAX] > 0) {
        json_object_set_new(
            all, "", json_integer((json_int_t)memory->alert_wall_ms[GROUP_NODES_MAX]));
    }
    return all;
}

static json_t *drills_json(const struct group_drills *drills)
{
    return json_pack(
        "{s:I, s:o, s:b, s:I, s:b, s:[I, I], s:o}", "at", (json_int_t)drills->at_ms, "why",
        text_json(drills->why), "open", (int)drills->open, "last", (json_int_t)drills->last_ms,
        "done", (int)drills->done, "outage", (json_int_t)drills->outage_ms[0],
        (json_int_t)drills->outage_ms[1], "text", text_json(drills->last));
}

static json_t *maintenance_json(const struct group_maintenance_wall *wall)
{
    return json_pack(
        "{s:I, s:I, s:I}", "since", (json_int_t)wall->since_ms, "until", (json_int_t)wall->until_ms,
        "reminded", (json_int_t)wall->reminded_ms);
}

static json_t *failed_start_json(const struct group_start_failure *failure)
{
    if (failure->step[0] == '\0') {
        return NULL;
    }
    return json_pack(
        "{s:o, s:o, s:I}", "step", text_json(failure->step), "error", text_json(failure->error),
        "time", (json_int_t)failure->wall_ms);
}

/* What was said or begun of each server, and is not over. */
static json_t *servers_json(const struct group_memory *memory, const struct site *group)
{
    json_t *all = json_object();
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        json_object_set_new(
            all, group->node[i].name,
            json_pack(
                "{s:i, s:o, s:b, s:I, s:b, s:I, s:I, s:o, s:o*}", "belief", (int)memory->belief[i],
                "maintenance", text_json(memory->maintenance[i]), "leaving",
                (int)memory->leaving[i], "scope", (json_int_t)memory->belief_scope[i], "told",
                (int)memory->has_token[i], "token_endpoint", (json_int_t)memory->token_endpoint[i],
                "token_directory", (json_int_t)memory->token_directory[i], "maintenance_times",
                maintenance_json(&memory->maintenance_wall[i]), "start_failure",
                failed_start_json(&memory->start_failure[i])));
    }
    return all;
}

char *saved_state_write(const struct group_memory *memory, const struct site *group)
{
    json_t *object = json_pack(
        "{s:i, s:I, s:I, s:I, s:o, s:o, s:b, s:o, s:o, s:o, s:I, s:o, s:o, s:o, s:o}", "version",
        KEPT_VERSION, "seq", (json_int_t)memory->seq_max, "plan", (json_int_t)memory->move_id_max,
        "epoch", (json_int_t)memory->epoch, "token", json_sprintf("%016" PRIx64, memory->token),
        "owner", node_name_json(group, memory->owner), "paused", (int)memory->paused, "paused_why",
        text_json(memory->paused_why), "open", open_json(&memory->open, group), "moves",
        times_json(memory->move_wall_ms, memory->n_moves), "granted",
        (json_int_t)memory->granted_wall_ms, "alerts", alerts_json(memory, group), "drills",
        drills_json(&memory->drills), "forced",
        node_name_json(group, memory->forced ? memory->forced_node : GROUP_NOBODY), "servers",
        servers_json(memory, group));
    size_t len;
    char *text;

    if (memory->start_record != NULL) {
        json_object_set_new(object, "start_record", text_json(memory->start_record));
    }
    len = json_dumpb(object, NULL, 0, JSON_COMPACT);
    text = memory_zeroed(len + 1, 1);
    json_dumpb(object, text, len, JSON_COMPACT);
    json_decref(object);
    return text;
}

/* ---- From the store ------------------------------------------------------------------------ */

static int64_t number(const json_t *object, const char *key)
{
    return (int64_t)json_integer_value(json_object_get(object, key));
}

static void kept_copy(char *to, size_t size, const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    snprintf(to, size, "%s", text != NULL ? text : "");
}

static struct group_open_move read_open(const json_t *open, const struct site *group)
{
    return (struct group_open_move){
        (int)group_move_named(json_string_value(json_object_get(open, "kind"))), number(open, "id"),
        names_find(NODES_OF(group), json_string_value(json_object_get(open, "taker"))),
        json_is_true(json_object_get(open, "by_operator"))};
}

static void read_nodes(json_t *object, const struct site *group, int64_t *time, int count)
{
    const char *name;
    json_t *value;

    json_object_foreach(object, name, value)
    {
        int node = name[0] == '\0' ? GROUP_NODES_MAX : names_find(NODES_OF(group), name);

        if (node != GROUP_NOBODY && node < count) {
            time[node] = (int64_t)json_integer_value(value);
        }
    }
}

static void read_times(const json_t *object, const struct site *group, struct group_memory *memory)
{
    const json_t *moves = json_object_get(object, "moves"), *one;
    size_t i;

    json_array_foreach(moves, i, one)
    {
        if (i < GROUP_MOVES_MAX) {
            memory->move_wall_ms[memory->n_moves++] = (int64_t)json_integer_value(one);
        }
    }
    read_nodes(
        json_object_get(object, "alerts"), group, memory->alert_wall_ms, GROUP_NODES_MAX + 1);
}

static enum group_belief read_belief(const json_t *server)
{
    int64_t belief = number(server, "belief");

    return belief >= 0 && belief <= GROUP_CLEAR ? (enum group_belief)belief : GROUP_MAY_RUN;
}

static void read_servers(json_t *object, const struct site *group, struct group_memory *memory)
{
    const char *name;
    json_t *value;

    json_object_foreach(object, name, value)
    {
        int node = names_find(NODES_OF(group), name);
        const json_t *times = json_object_get(value, "maintenance_times");
        const json_t *failure = json_object_get(value, "start_failure");

        if (node != GROUP_NOBODY) {
            kept_copy(memory->maintenance[node], GROUP_TEXT_MAX, value, "maintenance");
            memory->maintenance_wall[node] = (struct group_maintenance_wall){
                number(times, "since"), number(times, "until"), number(times, "reminded")};
            kept_copy(memory->start_failure[node].step, GROUP_NAME_MAX, failure, "step");
            kept_copy(memory->start_failure[node].error, GROUP_TEXT_MAX, failure, "error");
            memory->start_failure[node].wall_ms = number(failure, "time");
            memory->leaving[node] = json_is_true(json_object_get(value, "leaving"));
            memory->belief[node] = read_belief(value);
            memory->belief_scope[node] = (uint32_t)number(value, "scope");
            memory->token_endpoint[node] =
                (uint32_t)json_integer_value(json_object_get(value, "token_endpoint"));
            memory->token_directory[node] = (uint32_t)number(value, "token_directory");
            memory->has_token[node] = json_is_true(json_object_get(value, "told"));
        }
    }
}

static void read_drills(const json_t *object, struct group_drills *drills)
{
    const json_t *outage = json_object_get(object, "outage");

    drills->at_ms = number(object, "at");
    kept_copy(drills->why, sizeof drills->why, object, "why");
    drills->open = json_is_true(json_object_get(object, "open"));
    drills->last_ms = number(object, "last");
    drills->done = json_is_true(json_object_get(object, "done"));
    drills->outage_ms[0] = (int64_t)json_integer_value(json_array_get(outage, 0));
    drills->outage_ms[1] = (int64_t)json_integer_value(json_array_get(outage, 1));
    kept_copy(drills->last, sizeof drills->last, object, "text");
}

static bool is_counted(int64_t value)
{
    return value >= 0 && value <= GROUP_NUMBER_MAX;
}

void saved_state_read(const char *text, const struct site *group, struct group_memory *memory)
{
    json_error_t error;
    json_t *object = json_loads(text, JSON_REJECT_DUPLICATES, &error);
    const char *owner = json_string_value(json_object_get(object, "owner"));
    const char *token = json_string_value(json_object_get(object, "token"));

    group_memory_init(memory);
    memory->seq_max = number(object, "seq");
    memory->move_id_max = number(object, "plan");
    memory->epoch = number(object, "epoch");
    if (number(object, "version") != KEPT_VERSION || !is_counted(memory->seq_max) ||
        !is_counted(memory->move_id_max) || !is_counted(memory->epoch)) {
        group_memory_init(memory);
        memory->paused = true;
        snprintf(
            memory->paused_why, sizeof memory->paused_why,
            "what another controller kept of this group can't be read: %.100s",
            object == NULL ? error.text : "it is of another version, or damaged");
        json_decref(object);
        return;
    }
    memory->token = token != NULL ? strtoull(token, NULL, 16) : 0;
    memory->owner = names_find(NODES_OF(group), owner);
    memory->paused = json_is_true(json_object_get(object, "paused"));
    kept_copy(memory->paused_why, sizeof memory->paused_why, object, "paused_why");
    memory->granted_wall_ms = number(object, "granted");
    memory->forced_node =
        names_find(NODES_OF(group), json_string_value(json_object_get(object, "forced")));
    memory->forced = memory->forced_node != GROUP_NOBODY;
    memory->open = read_open(json_object_get(object, "open"), group);
    memory_set_text(
        &memory->start_record, json_string_value(json_object_get(object, "start_record")));
    read_times(object, group, memory);
    read_servers(json_object_get(object, "servers"), group, memory);
    read_drills(json_object_get(object, "drills"), &memory->drills);
    if (owner != NULL && memory->owner == GROUP_NOBODY) {
        memory->paused = true;
        snprintf(
            memory->paused_why, sizeof memory->paused_why,
            "%.64s had the baton, and this configuration has no such node: make sure that it does "
            "not serve",
            owner);
    }
    json_decref(object);
}
