/* Copies a policy's resources, and the result of a status check, from Lua into C. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#define SECONDS_MAX 1e7

/* Returns the bit set of the probes that the list at `index` names. [-0, +0] */
static uint32_t read_probe_names(lua_State *L, int index)
{
    const struct group_rules *rules = &host_get_policy(L)->table.rules;
    int count = lua_istable(L, index) ? (int)lua_rawlen(L, index) : 0;
    uint32_t set = 0;

    for (int at = 1; at <= count; at++) {
        const char *name = lua_rawgeti(L, index, at) == LUA_TSTRING ? lua_tostring(L, -1) : "";

        for (int i = 0; i < rules->n_probes; i++) {
            set |= (uint32_t)(strcmp(rules->probe[i].name, name) == 0) << i;
        }
        lua_pop(L, 1);
    }
    return set;
}

/* Copies the required string field `key` of a resource into `text`. [-0, +0] MAY_THROW */
static void read_string_field(lua_State *L, int index, const char *key, char *text, size_t size)
{
    if (lua_getfield(L, index, key) != LUA_TSTRING || lua_rawlen(L, -1) >= size) {
        table_raise_error(
            L, index, "the %s of a resource must be a text of at most %zu bytes", key, size - 1);
    }
    snprintf(text, size, "%s", lua_tostring(L, -1));
    lua_pop(L, 1);
}

/* Copies the Lua resource table at `index` into the policy's resource `i`. [-0, +0] MAY_THROW */
static void read_resource(lua_State *L, int index, int i)
{
    struct policy_table *table = &host_get_policy(L)->table;
    struct group_resource_rules *rules = &table->rules.resource[i];

    read_string_field(L, index, "name", rules->name, sizeof rules->name);
    read_string_field(L, index, "kind", rules->kind, sizeof rules->kind);
    rules->start_timeout_ms = table_get_duration_ms(L, index, "start_timeout", 0, 0);
    rules->stop_timeout_ms = table_get_duration_ms(L, index, "stop_timeout", 0, 0);
    rules->restart_deadline_ms = table_get_duration_ms(L, index, "restart_deadline", 0, 0);
    lua_getfield(L, index, "probe_names");
    rules->probes = read_probe_names(L, -1);
    lua_pop(L, 1);
    rules->is_probed = table_get_bool(L, index, "is_probed", false);
    rules->address = table_get_bool(L, index, "address", false);
    rules->disk = table_get_bool(L, index, "disk", false);
    rules->exclusive = table_get_bool(L, index, "exclusive", true);
    rules->optional = table_get_bool(L, index, "optional", false);
    for (int probe = 0; rules->optional && probe < table->rules.n_probes; probe++) {
        table->rules.probe[probe].optional |= rules->probes >> probe & 1;
    }
    rules->stops_first = table_get_bool(L, index, "stops_first", false);
    table->resource[i].port = table_get_int(L, index, "port", 0, 0, 65535);
    lua_getfield(L, index, "start_hook");
    table->resource[i].start_hook = table_anchor_string(L, -1);
    lua_pop(L, 1);
    lua_getfield(L, index, "unit");
    table->resource[i].unit = table_anchor_string(L, -1);
    lua_pop(L, 1);
    if (lua_getfield(L, index, "sim_name") != LUA_TSTRING) {
        table_raise_error(L, index, "the field `sim_name` of a resource must be a text");
    }
    table->resource[i].sim_name = table_anchor_string(L, -1);
    lua_pop(L, 1);
}

void resources_read(lua_State *L, int index)
{
    struct group_rules *rules = &host_get_policy(L)->table.rules;
    int type = lua_getfield(L, index, "judged"), at = lua_gettop(L);
    int count = type == LUA_TTABLE ? (int)lua_rawlen(L, at) : 0;

    if (count == 0 || count > GROUP_RESOURCES_MAX) {
        table_raise_error(
            L, index, "a group needs 1 to %d resources and required services", GROUP_RESOURCES_MAX);
    }
    for (int i = 0; i < count; i++) {
        if (lua_rawgeti(L, at, i + 1) != LUA_TTABLE) {
            table_raise_error(L, index, "resources: item %d is not a resource", i + 1);
        }
        read_resource(L, at + 1, i);
        rules->n_required += table_get_bool(L, at + 1, "is_required", false);
        lua_pop(L, 1);
    }
    rules->n_resources = count - rules->n_required;
    lua_pop(L, 1);
}

/* ---- Reports. These functions run outside a protected call, so they must not allocate, as a
 * lookup by name would. Each reads the value on top of the stack. [-0, +0] ---- */

static void read_text(lua_State *L, char *text, size_t size)
{
    text_copy(text, size, lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "");
    text_replace_controls(text, "");
}

/* Returns 0 unless the value is a number from 0 to `max`. */
static double read_number(lua_State *L, double max)
{
    double number = lua_type(L, -1) == LUA_TNUMBER ? lua_tonumber(L, -1) : 0;

    return number >= 0 && number <= max ? number : 0;
}

static enum group_resource_state read_state(lua_State *L)
{
    char name[GROUP_NAME_MAX];

    read_text(L, name, sizeof name);
    for (enum group_resource_state state = 0; state <= GROUP_RESOURCE_FAILED; state++) {
        if (strcmp(name, group_resource_state_name(state)) == 0) {
            return state;
        }
    }
    return GROUP_RESOURCE_UNKNOWN;
}

static void read_resource_flag(lua_State *L, const char *key, struct group_resource_status *report)
{
    const struct {
        const char *key;
        bool *value;
    } flags[] = {
        {"added", &report->added},
        {"job", &report->job},
        {"stopped_by_job", &report->stopped_by_job},
        {"package_lock", &report->package_lock},
        {"crashed", &report->crashed},
        {"lost_processes", &report->lost_processes},
        {"unready", &report->unready},
        {"outside", &report->outside},
    };

    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (strcmp(key, flags[i].key) == 0) {
            *flags[i].value = lua_toboolean(L, -1);
        }
    }
}

static void read_resource_field(lua_State *L, const char *key, struct group_resource_status *report)
{
    if (strcmp(key, "state") == 0) {
        report->state = read_state(L);
    } else if (strcmp(key, "detail") == 0) {
        read_text(L, report->detail, sizeof report->detail);
    } else if (strcmp(key, "restarts") == 0) {
        report->restarts = (int)read_number(L, 1e9);
    } else if (strcmp(key, "started") == 0) {
        report->start_id = (int64_t)read_number(L, 9e18) + 1;
    } else if (strcmp(key, "start_timeout") == 0) {
        report->start_timeout_ms = (int64_t)(read_number(L, SECONDS_MAX) * 1000);
    } else if (strcmp(key, "stop_timeout") == 0) {
        report->stop_timeout_ms = (int64_t)(read_number(L, SECONDS_MAX) * 1000);
    } else {
        read_resource_flag(L, key, report);
    }
}

static void read_resource_report(lua_State *L, struct group_resource_status *report)
{
    *report = (struct group_resource_status){.state = GROUP_RESOURCE_UNKNOWN};
    if (!lua_istable(L, -1)) {
        return;
    }
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) {
        if (lua_type(L, -2) == LUA_TSTRING) {
            read_resource_field(L, lua_tostring(L, -2), report);
        }
    }
}

static void read_node_field(lua_State *L, const char *key, struct group_status *status)
{
    if (strcmp(key, "boot") == 0) {
        read_text(L, status->boot, sizeof status->boot);
    } else if (strcmp(key, "listener") == 0) {
        read_text(L, status->listener, sizeof status->listener);
    } else if (strcmp(key, "unseen_resource") == 0) {
        read_text(L, status->unseen_resource, sizeof status->unseen_resource);
    } else if (strcmp(key, "shutdown") == 0) {
        status->stopped_at_shutdown = lua_toboolean(L, -1);
    } else if (strcmp(key, "has_share") == 0) {
        status->has_share = lua_toboolean(L, -1);
    } else if (strcmp(key, "has_other_data") == 0) {
        status->has_other_data = lua_toboolean(L, -1);
    } else if (strcmp(key, "age") == 0) {
        status->age_ms = (int64_t)(read_number(L, SECONDS_MAX) * 1000);
    } else if (strcmp(key, "unproven_probes") == 0) {
        status->unproven_probes = read_probe_names(L, -1);
    }
}

static void read_report(lua_State *L, int index, struct group_status *status, char **event_words)
{
    memset(status, 0, offsetof(struct group_status, resource));
    for (lua_pushnil(L); lua_next(L, index); lua_pop(L, 1)) {
        const char *key = lua_type(L, -2) == LUA_TSTRING ? lua_tostring(L, -2) : "";

        if (strcmp(key, "event_words") == 0 && lua_type(L, -1) == LUA_TSTRING) {
            memory_replace_string(event_words, lua_tostring(L, -1));
        } else {
            read_node_field(L, key, status);
        }
    }
    for (int i = 0; i < group_count_judged(&host_get_policy(L)->table.rules); i++) {
        lua_rawgeti(L, index, i + 1);
        read_resource_report(L, &status->resource[i]);
        lua_pop(L, 1);
    }
}

bool resources_parse_status(lua_State *L, int index, int node, struct group_status *status)
{
    struct policy *policy = host_get_policy(L);
    struct host_report *last = &policy->report[node];
    size_t count = (size_t)group_count_judged(&policy->table.rules);
    size_t size = offsetof(struct group_status, resource) + count * sizeof status->resource[0];
    lua_Integer serial = lua_tointeger(L, index + 1);

    if (lua_type(L, index) != LUA_TTABLE || !lua_checkstack(L, 3)) {
        return false;
    }
    if (last->parsed != NULL && last->serial == serial) {
        memcpy(status, last->parsed, size);
        return true;
    }
    read_report(L, index, status, &last->event_words);
    last->serial = serial;
    last->parsed = memcpy(memory_resize(last->parsed, size), status, size);
    last->housekeeping.valid = false;
    return true;
}

const char *policy_get_event_words(const struct policy *policy, int node)
{
    const char *words = policy->report[node].event_words;

    return words != NULL ? words : "";
}
