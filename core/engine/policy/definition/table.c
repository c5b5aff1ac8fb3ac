#include "base/text.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#define STATUS_EVERY_MS 2000 /* default interval between status checks */

/* ---- Actions --------------------------------------------------------------------------------- */

static void read_action_name(
    lua_State *L, int index, const char *otherwise, int number, struct group_action_rules *rules)
{
    int type = lua_getfield(L, index, "name");

    if (type == LUA_TNIL) {
        snprintf(rules->name, sizeof rules->name, "%s-%d", otherwise, number);
    } else if (
        type != LUA_TSTRING || lua_rawlen(L, -1) == 0 || lua_rawlen(L, -1) >= GROUP_NAME_MAX) {
        table_raise_error(
            L, index, "the field name must be a string of 1 to %d bytes", GROUP_NAME_MAX - 1);
    } else {
        snprintf(rules->name, sizeof rules->name, "%s", lua_tostring(L, -1));
    }
    lua_pop(L, 1);
}

/* Reads an action's Lua table, and returns the change it declares ("address.add"), or NULL. */
static const char *read_action(
    lua_State *L, int index, const char *list, int number, struct group_action_rules *rules)
{
    static const char *const keys[] = {
        "name",     "run",           "status",          "effect",     "deadline",
        "attempts", "retry",         "is_off",          "powers_off", "follows_machine",
        "",         "is_fence_hook", "confirms_itself", "proof",      NULL,
    };
    bool has_run, has_status;
    const char *effect;
    int type;

    table_check_keys(L, index, "an action", keys);
    read_action_name(L, index, list, number, rules);
    rules->deadline_ms = table_get_duration_ms(L, index, "deadline", 10, 0.01);
    rules->attempts = table_get_int(L, index, "attempts", 1, 1, 1000);
    rules->retry_ms = table_get_duration_ms(L, index, "retry", 1, 0);
    /* fence_levels.lua replaces true by the switch's settings */
    lua_getfield(L, index, "powers_off");
    rules->power_switch = lua_toboolean(L, -1) ? text_hash(TEXT_HASH, lua_tostring(L, -1)) | 1 : 0;
    lua_pop(L, 1);
    rules->is_fence_hook = table_get_bool(L, index, "is_fence_hook", false);
    has_run = table_has_function(L, index, "run", "function(node)");
    has_status = table_has_function(L, index, "status", "function(node)");
    if (!has_run && !has_status) {
        table_raise_error(
            L, index, "action %s has neither a run nor a status function", rules->name);
    }
    type = lua_getfield(L, index, "effect");
    if (type != LUA_TNIL && type != LUA_TSTRING) {
        table_raise_error(
            L, index, "an action's field effect must be a string like \"service.stop\", not a %s",
            lua_typename(L, type));
    }
    effect = table_anchor_string(L, -1);
    lua_pop(L, 1);
    return effect;
}

static void read_fences(lua_State *L, int index)
{
    const char *name = "fence";
    struct policy *policy = host_get_policy(L);
    struct group_rules *rules = &policy->table.rules;
    int type = lua_getfield(L, index, name), at = lua_gettop(L);
    lua_Integer count;

    if (type == LUA_TNIL) {
        lua_pop(L, 1);
        return;
    }
    if (type != LUA_TTABLE || table_has_metatable(L, at, policy->action_meta_ref)) {
        table_raise_error(L, index, "%s must be a list { action, … }", name);
    }
    count = (lua_Integer)lua_rawlen(L, at);
    if (count > GROUP_ACTIONS_MAX) {
        table_raise_error(L, at, "%s has more than %d actions", name, GROUP_ACTIONS_MAX);
    }
    for (lua_pushnil(L); lua_next(L, at); lua_pop(L, 1)) {
        if (!lua_isinteger(L, -2) || lua_tointeger(L, -2) < 1 || lua_tointeger(L, -2) > count) {
            table_raise_error(L, at, "%s must be a list of actions without keys or gaps", name);
        }
    }
    for (int i = 0; i < count; i++) {
        int item_type = lua_rawgeti(L, at, i + 1), item = lua_gettop(L);

        if (!table_has_metatable(L, item, policy->action_meta_ref)) {
            table_raise_error(
                L, at, "%s: item %d is a %s, not an action", name, i + 1,
                lua_typename(L, item_type));
        }
        read_action(L, item, name, i + 1, &rules->fence[i]);
        policy->fence_ref[i] = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    rules->n_fences = (int)count;
    lua_pop(L, 1);
}

/* ---- Remediations and transitions --------------------------------------------------------- */

/* Stores the function in field `key` in the registry, and returns the reference. */
static int store_function(lua_State *L, int index, const char *key, const char *what)
{
    int type = lua_getfield(L, index, key);

    if (type == LUA_TNIL) {
        table_raise_error(L, index, "%s: %s must be a function, but is missing or nil", what, key);
    } else if (type != LUA_TFUNCTION) {
        table_raise_error(
            L, index, "%s: %s must be a function, not a %s", what, key, lua_typename(L, type));
    }
    return luaL_ref(L, LUA_REGISTRYINDEX);
}

/* Returns true if an action's `effect` ("address.add") starts a resource that may run only once. */
static bool starts_resource(const struct policy_table *table, const char *effect)
{
    const char *verb = strrchr(effect, '.');
    size_t len = verb != NULL ? (size_t)(verb - effect) : 0;

    if (len == 0 || strcmp(verb, ".stop") == 0 || strcmp(verb, ".kill") == 0 ||
        strcmp(verb, ".delete") == 0) {
        return false;
    }
    for (int i = 0; i < table->rules.n_resources; i++) {
        const char *sim_name = table->resource[i].sim_name;

        if (table->rules.resource[i].exclusive && strlen(sim_name) == len &&
            memcmp(sim_name, effect, len) == 0) {
            return true;
        }
    }
    return false;
}

static void read_remediation(lua_State *L, int index, int i)
{
    static const char *const keys[] = {"name",   "when",        "run",      "attempts",    "within",
                                       "on",     "requirement", "deadline", "last_resort", "",
                                       "pauses", "helps",       NULL};
    static const char *const on[] = {"active", "any", NULL};
    struct policy *policy = host_get_policy(L);
    struct group_remediation_rules *rules = &policy->table.rules.remediation[i];
    const char *effect;
    int type;

    table_check_keys(L, index, "a remediation", keys);
    policy->remediation_when_ref[i] = store_function(L, index, "when", "a remediation");
    policy->repair_helps_ref[i] = store_function(L, index, "helps", "a remediation");
    rules->attempts_max = table_get_int(L, index, "attempts", 2, 1, 1000);
    rules->last_resort = table_get_bool(L, index, "last_resort", false);
    rules->within_ms = table_get_duration_ms(L, index, "within", 60, 0.1);
    rules->on_any = table_get_choice(L, index, "on", on, 0) == 1;
    rules->requirement = table_get_bool(L, index, "requirement", false);
    rules->pauses = table_get_bool(L, index, "pauses", false);
    type = lua_getfield(L, index, "run");
    if (type == LUA_TSTRING && strcmp(lua_tostring(L, -1), "restart") == 0 && !rules->on_any) {
        rules->restarts = true;
        rules->action.deadline_ms = table_get_duration_ms(L, index, "deadline", 0, 0);
        policy->remediation_run_ref[i] = LUA_NOREF;
        read_action_name(L, index, "remediation", i + 1, &rules->action);
        lua_pop(L, 1);
        return;
    }
    if (type == LUA_TFUNCTION) { /* wrap a plain function in an action */
        lua_createtable(L, 0, 1);
        lua_insert(L, -2);
        lua_setfield(L, -2, "run");
        lua_getfield(L, index, "deadline");
        lua_setfield(L, -2, "deadline");
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->action_meta_ref);
        lua_setmetatable(L, -2);
        limits_copy_location(L, index, lua_gettop(L));
    } else if (!table_has_metatable(L, -1, policy->action_meta_ref)) {
        table_raise_error(
            L, index, "a remediation's field run must be an action or a function(node), not a %s",
            lua_typename(L, type));
    }
    effect = read_action(L, lua_gettop(L), "remediation", i + 1, &rules->action);
    policy->remediation_place[i] = limits_table_location(L, -1);
    lua_getfield(L, index, "name");
    if (!lua_isnil(L, -1)) {
        read_action_name(L, index, "remediation", i + 1, &rules->action);
    }
    lua_pop(L, 1);
    if (rules->on_any && effect != NULL && starts_resource(&policy->table, effect)) {
        table_raise_error(
            L, index,
            "remediation %s: %s starts a resource: on = \"any\" would do that on a standby and "
            "cause a split brain; write on = \"active\"",
            rules->action.name, effect);
    }
    policy->remediation_run_ref[i] = luaL_ref(L, LUA_REGISTRYINDEX);
}

static const char *read_state_name(lua_State *L, int index, const char *key)
{
    const char *name;

    if (lua_getfield(L, index, key) != LUA_TSTRING) {
        table_raise_error(L, index, "a transition must have %s = \"State\"", key);
    }
    name = lua_tostring(L, -1);
    lua_pop(L, 1);
    return name;
}

static void read_transition(lua_State *L, int index, int i)
{
    static const char *const keys[] = {
        "from",   "to",           "when",       "helps", "fallback",      "condition", "only_waits",
        "reason", "has_function", "is_builtin", "delay", "witness_delay", NULL};
    struct policy *policy = host_get_policy(L);
    struct group_transition *transition = &policy->table.rules.transition[i];
    struct host_location place = limits_table_location(L, index);
    const char *slash = strrchr(place.file, '/');
    const char *from, *to;
    struct baton_error error;

    table_check_keys(L, index, "a transition", keys);
    from = read_state_name(L, index, "from");
    to = read_state_name(L, index, "to");
    if (fsm_state_parse(from, &transition->from, &error) != BATON_OK ||
        fsm_state_parse(to, &transition->to, &error) != BATON_OK ||
        fsm_find_event(transition->from, transition->to, &transition->on, &error) != BATON_OK) {
        table_raise_error(L, index, "transition %s to %s: %s", from, to, error.text);
    }
    snprintf(
        transition->name, sizeof transition->name, "%s → %s, %.64s:%d", from, to,
        slash != NULL ? slash + 1 : place.file, place.line);
    lua_getfield(L, index, "condition");
    policy->table.transition[i] =
        (struct policy_transition){.file = place.file,
                                   .line = place.line,
                                   .condition = table_anchor_string(L, -1),
                                   .is_builtin = table_get_bool(L, index, "is_builtin", false)};
    policy->table.transition[i].delay_ms = table_get_duration_ms(L, index, "delay", 0, 0);
    policy->table.transition[i].witness_delay_ms =
        table_get_duration_ms(L, index, "witness_delay", 0, 0);
    transition->only_waits = table_get_bool(L, index, "only_waits", false);
    lua_pop(L, 1);
    policy->guard_ref[i] = store_function(L, index, "when", "a transition");
    if (transition->on == FSM_RELEASED) {
        policy->reason_ref[i] = store_function(L, index, "reason", "a transition");
        policy->table.transition[i].has_function = table_get_bool(L, index, "has_function", false);
    }
    policy->helps_ref[i] = store_function(L, index, "helps", "a transition");
    policy->fallback_ref[i] = transition->on == FSM_PROMOTE
                                  ? store_function(L, index, "fallback", "a transition")
                                  : LUA_NOREF;
}

static int read_list(
    lua_State *L, int index, const char *name, int max, void (*read)(lua_State *, int, int))
{
    int type = lua_getfield(L, index, name), at = lua_gettop(L), count;

    if (type == LUA_TNIL) {
        lua_pop(L, 1);
        return 0;
    }
    if (type != LUA_TTABLE) {
        table_raise_error(L, index, "%s must be a list { { … }, … }", name);
    }
    count = (int)lua_rawlen(L, at);
    if (count > max) {
        table_raise_error(L, at, "%s has more than %d rows", name, max);
    }
    for (lua_pushnil(L); lua_next(L, at); lua_pop(L, 1)) {
        if (!lua_isinteger(L, -2) || lua_type(L, -1) != LUA_TTABLE) {
            table_raise_error(L, at, "%s must be a list { { … }, … }", name);
        }
    }
    for (int i = 0; i < count; i++) {
        lua_rawgeti(L, at, i + 1);
        read(L, lua_gettop(L), i);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return count;
}

/* ---- The top-level table ------------------------------------------------------------------ */

static void read_settings(lua_State *L, int index)
{
    struct group_rules *rules = &host_get_policy(L)->table.rules;

    rules->self_fence = table_get_int(L, index, "self_fence", 0, 0, GROUP_ACTIONS_MAX);
    rules->drill_fence = table_get_int(L, index, "drill_fence", 0, 0, GROUP_ACTIONS_MAX);
    rules->settle_ms = table_get_duration_ms(L, index, "settle", 10, 0);
    rules->status_every_ms = table_get_duration_ms(L, index, "status_every", 2, 0.02);
    rules->status_deadline_ms = table_get_duration_ms(L, index, "status_deadline", 5, 0.01);
    rules->upgrade_wait_ms = table_get_duration_ms(L, index, "upgrade_wait", 0, 0);
    rules->start_attempts = table_get_int(L, index, "start_attempts", 1, 1, 1000);
    rules->status_fall = table_get_int(L, index, "status_fall", 3, 1, 100);
    rules->alert_failover = table_get_bool(L, index, "obeys_alerts", false);
    rules->alert_failback = rules->alert_failover;
}

static int require_probe(lua_State *L, int index, const char *name)
{
    const struct group_rules *rules = &host_get_policy(L)->table.rules;
    int i = names_find(NAMES_OF(rules->probe, rules->n_probes), name);

    if (i < 0) {
        return table_raise_error(
            L, index, "the probe %s can't be removed: a resource or requirement uses it", name);
    }
    return i;
}

/* Returns the set of the probes that assembly.lua lists under `key`. [-0, +0] MAY_THROW */
static uint32_t read_probe_set(lua_State *L, int index, const char *key)
{
    int type = lua_getfield(L, index, key), list = lua_gettop(L);
    uint32_t set = 0;

    for (int at = 1; type == LUA_TTABLE && lua_geti(L, list, at) != LUA_TNIL; at++) {
        const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "?";

        set |= 1U << require_probe(L, index, name);
        lua_pop(L, 1);
    }
    lua_settop(L, list - 1);
    return set;
}

static void flag_probe_roles(lua_State *L, int index)
{
    struct group_rules *rules = &host_get_policy(L)->table.rules;
    uint32_t own = read_probe_set(L, index, "own"), needed = read_probe_set(L, index, "needed");
    uint32_t custom = read_probe_set(L, index, "custom");

    for (int i = 0; i < rules->n_probes; i++) {
        rules->probe[i].own = own >> i & 1;
        rules->probe[i].needed = needed >> i & 1;
        rules->probe[i].custom = custom >> i & 1;
    }
}

static const char *read_place(lua_State *L, int index, const char *key)
{
    const char *place =
        lua_getfield(L, index, key) == LUA_TSTRING ? table_anchor_string(L, -1) : NULL;

    lua_pop(L, 1);
    return place;
}

static void flag_infrequent_probes(struct policy_table *table)
{
    int64_t status_ms = table->rules.status_every_ms > STATUS_EVERY_MS
                            ? table->rules.status_every_ms
                            : STATUS_EVERY_MS;

    for (int i = 0; i < table->rules.n_probes; i++) {
        table->rules.probe[i].seldom = table->probe[i].every_ms > 2 * status_ms;
    }
}

/* A probe of the policy tests the service if it runs where the service does, or has been given a
 * start period. */
static void flag_warming_probes(struct policy_table *table)
{
    bool runs_everywhere = group_has_hot_standby(&table->rules);

    for (int i = 0; i < table->rules.n_probes; i++) {
        struct group_probe_rules *rules = &table->rules.probe[i];
        bool is_on_node = rules->role == GROUP_ROLE_NONE && !rules->own && !rules->needed;
        bool follows_service =
            rules->on == GROUP_ON_OWNER || (rules->on == GROUP_ON_ALL && runs_everywhere);

        if (rules->warms_up) {
            rules->warms_up = !rules->only_warns;
        } else if (rules->custom && is_on_node && follows_service) {
            rules->warms_up = !table->probe[i].warn_only;
        }
    }
}

void table_read_policy(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    int index = lua_gettop(L), n_odd_times;
    int line = limits_table_location(L, index).line;

    luaL_checkstack(L, 32, NULL);
    policy->table_line = line > 0 ? line : 1;
    read_settings(L, index);
    replies_read_meanings(L, index);
    policy_holds_read(L, index);
    probes_read(L, index);
    resources_read(L, index);
    flag_probe_roles(L, index);
    read_fences(L, index);
    flag_infrequent_probes(&policy->table);
    if (lua_getfield(L, index, "health") != LUA_TNIL) {
        policy->health_ref = store_function(L, index, "health", "policy");
    }
    lua_pop(L, 1);
    policy->table.has_own_health = table_get_bool(L, index, "has_own_health", false);
    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        struct group_probe_rules *rules = &policy->table.rules.probe[i];

        policy->table.probe[i].warn_only |= rules->optional;
        rules->only_warns =
            rules->optional || (policy->table.probe[i].warn_only && !policy->table.has_own_health);
    }
    flag_warming_probes(&policy->table);
    policy->table.has_own_restart = table_get_bool(L, index, "has_own_restart", false);
    policy->table.asks_restart = table_get_bool(L, index, "asks_restart", false);
    policy->table.is_shipped = table_get_bool(L, index, "is_shipped", false);
    policy->table.fail_after_ms = table_get_duration_ms(L, index, "fail_after", 0, 0);
    policy->table.watches_service = table_get_bool(L, index, "watches_service", true);
    policy->table.health_at = read_place(L, index, "health_at");
    policy->table.remediation_at = read_place(L, index, "remediation_at");
    policy->table.rules.n_remediations =
        read_list(L, index, "remediation", GROUP_ACTIONS_MAX, read_remediation);
    policy->table.rules.n_transitions =
        read_list(L, index, "transitions", GROUP_TRANSITIONS_MAX, read_transition);
    n_odd_times = policy->n_odd_times;
    setup_read(L, index);
    /* Discard warnings about long durations: a setup step that copies data may take long. */
    policy->n_odd_times = n_odd_times;
}
