#include "engine/policy/host.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#define LOOK_EVERY_MS 2000 /* unless the policy says how often it is asked who serves */

/* ---- Actions --------------------------------------------------------------------------------- */

static void read_name(
    lua_State *L, int index, const char *otherwise, int number, struct group_action_rules *rules)
{
    int type = lua_getfield(L, index, "name");

    if (type == LUA_TNIL) {
        snprintf(rules->name, sizeof rules->name, "%s-%d", otherwise, number);
    } else if (
        type != LUA_TSTRING || lua_rawlen(L, -1) == 0 || lua_rawlen(L, -1) >= GROUP_NAME_MAX) {
        table_fail(L, index, "name wants a text of 1 to %d bytes", GROUP_NAME_MAX - 1);
    } else {
        snprintf(rules->name, sizeof rules->name, "%s", lua_tostring(L, -1));
    }
    lua_pop(L, 1);
}

static bool has_function(lua_State *L, int index, const char *key)
{
    int type = lua_getfield(L, index, key);

    if (type != LUA_TNIL && type != LUA_TFUNCTION) {
        table_fail(L, index, "%s wants a function(node), not a %s", key, lua_typename(L, type));
    }
    lua_pop(L, 1);
    return type == LUA_TFUNCTION;
}

/* The action at `index`. */
static void read_action(
    lua_State *L, int index, const char *list, int number, struct group_action_rules *rules,
    struct host_action *action)
{
    static const char *const keys[] = {
        "name",     "run",   "status", "effect",       "deadline",
        "attempts", "retry", "is_off", "clients_only", NULL,
    };
    bool has_run, has_status;
    int type;

    table_keys(L, index, "an action", keys);
    read_name(L, index, list, number, rules);
    rules->deadline_ms = table_ms(L, index, "deadline", 10, 0.01);
    rules->attempts = table_int(L, index, "attempts", 1, 1, 1000);
    rules->retry_ms = table_ms(L, index, "retry", 1, 0);
    lua_getfield(L, index, "clients_only");
    rules->clients_only = lua_toboolean(L, -1);
    lua_pop(L, 1);
    action->place = table_place(L, index);
    has_run = has_function(L, index, "run");
    has_status = has_function(L, index, "status");
    if (!has_run && !has_status) {
        table_fail(L, index, "action %s has neither run nor status", rules->name);
    }
    type = lua_getfield(L, index, "effect");
    if (type != LUA_TNIL && type != LUA_TSTRING) {
        table_fail(
            L, index, "effect wants a text like \"service.stop\", not a %s", lua_typename(L, type));
    }
    action->effect = table_anchor(L, -1);
    lua_pop(L, 1);
}

static void read_fences(lua_State *L, int index)
{
    const char *name = "fence";
    struct policy *policy = host_policy(L);
    struct group_rules *rules = &policy->table.rules;
    int type = lua_getfield(L, index, name), at = lua_gettop(L);
    lua_Integer count;

    if (type == LUA_TNIL) {
        lua_pop(L, 1);
        return;
    }
    if (type != LUA_TTABLE || table_is(L, at, policy->action_meta_ref)) {
        table_fail(L, index, "%s wants a list { action, … }", name);
    }
    count = (lua_Integer)lua_rawlen(L, at);
    if (count > GROUP_ACTIONS_MAX) {
        table_fail(L, at, "%s has more than %d actions", name, GROUP_ACTIONS_MAX);
    }
    for (lua_pushnil(L); lua_next(L, at); lua_pop(L, 1)) {
        if (!lua_isinteger(L, -2) || lua_tointeger(L, -2) < 1 || lua_tointeger(L, -2) > count) {
            table_fail(L, at, "%s wants a list of actions without keys or gaps", name);
        }
    }
    for (int i = 0; i < count; i++) {
        int item_type = lua_rawgeti(L, at, i + 1), item = lua_gettop(L);

        if (!table_is(L, item, policy->action_meta_ref)) {
            table_fail(
                L, at, "%s: item %d is a %s, not an action", name, i + 1,
                lua_typename(L, item_type));
        }
        read_action(L, item, name, i + 1, &rules->fence[i], &(struct host_action){0});
        policy->fence_ref[i] = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    rules->n_fences = (int)count;
    lua_pop(L, 1);
}

/* ---- Remediations and transitions
 * ---------------------------------------------------------------- */

/* The function in field `key`, into the registry. */
static int keep_function(lua_State *L, int index, const char *key, const char *what)
{
    int type = lua_getfield(L, index, key);

    if (type != LUA_TFUNCTION) {
        table_fail(L, index, "%s: %s wants a function, not a %s", what, key, lua_typename(L, type));
    }
    return luaL_ref(L, LUA_REGISTRYINDEX);
}

/* Does this effect, such as "address.add", bring up an exclusive resource? */
static bool starts_resource(const struct policy_table *table, const char *effect)
{
    const char *verb = strrchr(effect, '.');
    size_t len = verb != NULL ? (size_t)(verb - effect) : 0;

    if (len == 0 || strcmp(verb, ".stop") == 0 || strcmp(verb, ".kill") == 0 ||
        strcmp(verb, ".delete") == 0) {
        return false;
    }
    for (int i = 0; i < table->rules.n_resources; i++) {
        const char *thing = table->resource[i].thing;

        if (table->rules.resource[i].exclusive && strlen(thing) == len &&
            memcmp(thing, effect, len) == 0) {
            return true;
        }
    }
    return false;
}

/* A remediation for any node may not start a resource: two would serve. */
static void refuse_start(lua_State *L, int index, const char *name, const char *effect)
{
    if (starts_resource(&host_policy(L)->table, effect)) {
        table_fail(
            L, index,
            "remediation %s: %s starts a resource: on = \"any\" would do that on a standby, "
            "and two would serve; say on = \"active\"",
            name, effect);
    }
}

static void read_remediation(lua_State *L, int index, int i)
{
    static const char *const keys[] = {"name", "when",        "run",      "attempts", "within",
                                       "on",   "requirement", "deadline", NULL};
    static const char *const on[] = {"active", "any", NULL};
    struct policy *policy = host_policy(L);
    struct group_remediation_rules *rules = &policy->table.rules.remediation[i];
    int type;

    table_keys(L, index, "a remediation", keys);
    policy->remediation_when_ref[i] = keep_function(L, index, "when", "a remediation");
    rules->attempts_max = table_int(L, index, "attempts", 2, 1, 1000);
    rules->within_ms = table_ms(L, index, "within", 60, 0.1);
    rules->on_any = table_word(L, index, "on", on, 0) == 1;
    rules->requirement = table_bool(L, index, "requirement", false);
    type = lua_getfield(L, index, "run");
    if (type == LUA_TSTRING && strcmp(lua_tostring(L, -1), "restart") == 0 && !rules->on_any) {
        rules->restarts = true;
        rules->action.deadline_ms = table_ms(L, index, "deadline", 0, 0);
        policy->remediation_run_ref[i] = LUA_NOREF;
        read_name(L, index, "remediation", i + 1, &rules->action);
        lua_pop(L, 1);
        return;
    }
    if (type == LUA_TFUNCTION) { /* a bare function is an action of its own */
        lua_createtable(L, 0, 1);
        lua_insert(L, -2);
        lua_setfield(L, -2, "run");
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->action_meta_ref);
        lua_setmetatable(L, -2);
        limits_adopt(L, index, lua_gettop(L));
    } else if (!table_is(L, -1, policy->action_meta_ref)) {
        table_fail(
            L, index, "a remediation: run wants an action or a function(node), not a %s",
            lua_typename(L, type));
    }
    read_action(
        L, lua_gettop(L), "remediation", i + 1, &rules->action, &policy->remediation_action[i]);
    lua_getfield(L, index, "name");
    if (!lua_isnil(L, -1)) {
        read_name(L, index, "remediation", i + 1, &rules->action);
    }
    lua_pop(L, 1);
    if (rules->on_any && policy->remediation_action[i].effect != NULL) {
        refuse_start(L, index, rules->action.name, policy->remediation_action[i].effect);
    }
    policy->remediation_run_ref[i] = luaL_ref(L, LUA_REGISTRYINDEX);
}

static const char *state_field(lua_State *L, int index, const char *key)
{
    const char *name;

    if (lua_getfield(L, index, key) != LUA_TSTRING) {
        table_fail(L, index, "a transition wants %s = \"State\"", key);
    }
    name = lua_tostring(L, -1);
    lua_pop(L, 1);
    return name;
}

static void read_transition(lua_State *L, int index, int i)
{
    static const char *const keys[] = {"from", "to", "when", NULL};
    struct policy *policy = host_policy(L);
    struct policy_transition *transition = &policy->table.transition[i];
    const char *from, *to, *file = NULL;
    struct baton_error error;

    table_keys(L, index, "a transition", keys);
    from = state_field(L, index, "from");
    to = state_field(L, index, "to");
    if (fsm_state_parse(from, &transition->from, &error) != BATON_OK ||
        fsm_state_parse(to, &transition->to, &error) != BATON_OK ||
        fsm_policy_event(transition->from, transition->to, &transition->on, &error) != BATON_OK) {
        table_fail(L, index, "transition %s to %s: %s", from, to, error.text);
    }
    limits_birth(L, index, &file, &transition->line);
    policy->guard_ref[i] = keep_function(L, index, "when", "a transition");
}

static int read_rows(
    lua_State *L, int index, const char *name, int max, void (*read)(lua_State *, int, int))
{
    int type = lua_getfield(L, index, name), at = lua_gettop(L), count;

    if (type == LUA_TNIL) {
        lua_pop(L, 1);
        return 0;
    }
    if (type != LUA_TTABLE) {
        table_fail(L, index, "%s wants a list { { … }, … }", name);
    }
    count = (int)lua_rawlen(L, at);
    if (count > max) {
        table_fail(L, at, "%s has more than %d rows", name, max);
    }
    for (lua_pushnil(L); lua_next(L, at); lua_pop(L, 1)) {
        if (!lua_isinteger(L, -2) || lua_type(L, -1) != LUA_TTABLE) {
            table_fail(L, at, "%s wants a list { { … }, … }", name);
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

/* ---- The whole ------------------------------------------------------------------------------- */

static void read_scalars(lua_State *L, int index)
{
    struct group_rules *rules = &host_policy(L)->table.rules;

    rules->self_fence = table_int(L, index, "self_fence", 0, 0, GROUP_ACTIONS_MAX);
    rules->drill_fence = table_int(L, index, "drill_fence", 0, 0, GROUP_ACTIONS_MAX);
    rules->stateless = table_bool(L, index, "stateless", false);
    rules->settle_ms = table_ms(L, index, "settle", 10, 0);
    host_policy(L)->table.status_every_ms = table_ms(L, index, "status_every", 2, 0.02);
    rules->status_deadline_ms = table_ms(L, index, "status_deadline", 5, 0.01);
    rules->start_attempts = table_int(L, index, "start_attempts", 1, 1, 1000);
    rules->status_fall = table_int(L, index, "status_fall", 3, 1, 100);
}

static int probe_named(lua_State *L, int index, const char *name)
{
    const struct group_rules *rules = &host_policy(L)->table.rules;
    int i;

    for (i = 0; i < rules->n_probes; i++) {
        if (strcmp(rules->probe[i].name, name) == 0) {
            return i;
        }
    }
    return table_fail(
        L, index, "the probe %s can't be removed: a resource or requirement uses it", name);
}

/* lua/defaults.lua lists the probes that ask the service itself in `own`, and those of shared
 * requirements in `needed`. */
static void read_marks(lua_State *L, int index)
{
    static const char *const keys[] = {"own", "needed"};
    struct group_rules *rules = &host_policy(L)->table.rules;
    int key, at;

    for (key = 0; key < 2; key++) {
        int type = lua_getfield(L, index, keys[key]), list = lua_gettop(L);

        for (at = 1; type == LUA_TTABLE && lua_geti(L, list, at) != LUA_TNIL; at++) {
            const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "?";
            struct group_probe_rules *probe = &rules->probe[probe_named(L, index, name)];

            *(key == 0 ? &probe->own : &probe->needed) = true;
            lua_pop(L, 1);
        }
        lua_settop(L, list - 1);
    }
}

/* alerts = { down = "failover", clear = "failback" }: what an alarm from outside may want. */
static void read_alerts(lua_State *L, int index)
{
    static const char *const keys[] = {"down", "clear", NULL};
    static const char *const down[] = {"nothing", "failover", NULL};
    static const char *const clear[] = {"nothing", "failback", NULL};
    struct group_rules *rules = &host_policy(L)->table.rules;
    int type = lua_getfield(L, index, "alerts"), at = lua_gettop(L);

    if (type != LUA_TNIL && type != LUA_TTABLE) {
        table_fail(
            L, index,
            "alerts wants a table { down = \"failover\", clear = \"failback\" }, not a %s",
            lua_typename(L, type));
    }
    if (type == LUA_TTABLE) {
        table_keys(L, at, "alerts", keys);
        rules->alert_failover = table_word(L, at, "down", down, 0) == 1;
        rules->alert_failback = table_word(L, at, "clear", clear, 0) == 1;
    }
    lua_pop(L, 1);
}

static void find_seldom_probes(struct policy_table *table)
{
    int64_t look_ms =
        table->status_every_ms > LOOK_EVERY_MS ? table->status_every_ms : LOOK_EVERY_MS;

    for (int i = 0; i < table->rules.n_probes; i++) {
        table->rules.probe[i].seldom = table->probe[i].every_ms > 2 * look_ms;
    }
}

void table_read(lua_State *L)
{
    struct policy *policy = host_policy(L);
    int index = lua_gettop(L), n_odd_times;
    const char *file = policy->file[1];

    luaL_checkstack(L, 32, NULL);
    if (lua_type(L, index) != LUA_TTABLE) {
        table_fail(
            L, index, "the file must return policy { … }, not a %s", luaL_typename(L, index));
    }
    policy->table_line = 1;
    limits_birth(L, index, &file, &policy->table_line);
    table_plain(L, index, "policy");
    if (!table_bool(L, index, "completed", false)) { /* by policy() of lua/prelude.lua */
        table_fail(L, index, "the file must return policy { … }, not a plain table");
    }
    read_scalars(L, index);
    read_alerts(L, index);
    probes_read(L, index);
    resources_read(L, index);
    read_marks(L, index);
    read_fences(L, index);
    find_seldom_probes(&policy->table);
    if (lua_getfield(L, index, "health") == LUA_TNIL) {
        lua_pop(L, 1);
    } else {
        lua_pop(L, 1);
        policy->health_ref = keep_function(L, index, "health", "policy");
    }
    policy->table.rules.n_remediations =
        read_rows(L, index, "remediation", GROUP_ACTIONS_MAX, read_remediation);
    policy->table.n_transitions =
        read_rows(L, index, "transitions", POLICY_TRANSITIONS_MAX, read_transition);
    n_odd_times = policy->n_odd_times;
    setup_read(L, index);
    policy->n_odd_times = n_odd_times; /* A step that copies data may take any time. */
}
