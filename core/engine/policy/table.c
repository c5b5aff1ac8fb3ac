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
        "name",     "run",      "look",  "look_before", "look_after", "effect",
        "deadline", "attempts", "retry", "undo",        "status",     NULL,
    };
    const struct policy *policy = host_policy(L);
    bool before, after;
    int type;

    table_keys(L, index, "an action", keys);
    read_name(L, index, list, number, rules);
    rules->deadline_ms = table_ms(L, index, "deadline", 10, 0.01);
    rules->attempts = table_int(L, index, "attempts", 1, 1, 1000);
    rules->retry_ms = table_ms(L, index, "retry", 1, 0);
    action->place = table_place(L, index);
    action->has_run = has_function(L, index, "run");
    action->has_look = has_function(L, index, "look");
    if (!action->has_run && !action->has_look) {
        table_fail(L, index, "action %s has neither run nor look", rules->name);
    }
    before = lua_getfield(L, index, "look_before") != LUA_TFUNCTION &&
             table_bool(L, index, "look_before", true);
    lua_pop(L, 1);
    after = table_bool(L, index, "look_after", true);
    if (!(before && after) && !action->has_run) {
        table_fail(L, index, "action %s has no run, so it needs a look", rules->name);
    }
    type = lua_getfield(L, index, "effect");
    if (type != LUA_TNIL && type != LUA_TSTRING) {
        table_fail(
            L, index, "effect wants a text like \"service.stop\", not a %s", lua_typename(L, type));
    }
    action->effect = table_anchor(L, -1);
    lua_pop(L, 1);
    type = lua_getfield(L, index, "undo");
    rules->has_undo = type != LUA_TNIL;
    if (rules->has_undo && !table_is(L, -1, policy->action_meta_ref)) {
        table_fail(L, index, "undo wants an action { … }, not a %s", lua_typename(L, type));
    }
    lua_pop(L, 1);
}

/* A probe in `verify` is made once for each attempt. */
static void read_verify_probe(lua_State *L, int index, int number, struct group_action_rules *rules)
{
    int64_t waits_ms;

    probes_check(L, index);
    if (probes_is(L, index, "external")) {
        table_fail(L, index, "probe.alert only receives alarms: put it in probes, not in verify");
    }
    lua_getfield(L, index, "kind");
    read_name(L, index, lua_tostring(L, -1), number, rules);
    lua_pop(L, 1);
    if (lua_getfield(L, index, "excused_by") != LUA_TNIL &&
        (!table_is(L, -1, host_policy(L)->probe_meta_ref) ||
         probes_is(L, lua_gettop(L), "external"))) {
        table_fail(L, index, "excused_by wants a probe that Baton runs itself: probes.NAME");
    }
    lua_pop(L, 1);
    rules->attempts = table_int(L, index, "attempts", 5, 1, 1000);
    rules->retry_ms = table_ms(L, index, "retry", 1, 0);
    rules->patience_ms = table_ms(L, index, "patience", 0, 0);
    /* A little longer than the probe itself, so that its own words are heard. */
    waits_ms = table_ms(L, index, "timeout", 1, 0.01) + rules->patience_ms;
    rules->deadline_ms = table_ms(L, index, "deadline", (double)waits_ms / 1000 + 0.5, 0.01);
    client_endpoint_read(L, index);
}

static void read_list(lua_State *L, int index, enum group_list list, const char *name)
{
    struct policy *policy = host_policy(L);
    struct group_list_rules *rules = &policy->table.rules.list[list];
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

        if (table_is(L, item, policy->action_meta_ref)) {
            read_action(L, item, name, i + 1, &rules->action[i], &policy->list_action[list][i]);
        } else if (list == GROUP_LIST_VERIFY && table_is(L, item, policy->probe_meta_ref)) {
            read_verify_probe(L, item, i + 1, &rules->action[i]);
        } else {
            table_fail(
                L, at, "%s: item %d is a %s, not an action%s", name, i + 1,
                lua_typename(L, item_type), list == GROUP_LIST_VERIFY ? " or probe" : "");
        }
        policy->list_ref[list][i] = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    rules->count = (int)count;
    lua_pop(L, 1);
}

/* ---- Remedies and transitions ---------------------------------------------------------------- */

/* The function in field `key`, into the registry. */
static int keep_function(lua_State *L, int index, const char *key, const char *what)
{
    int type = lua_getfield(L, index, key);

    if (type != LUA_TFUNCTION) {
        table_fail(L, index, "%s: %s wants a function, not a %s", what, key, lua_typename(L, type));
    }
    return luaL_ref(L, LUA_REGISTRYINDEX);
}

size_t table_thing_len(const char *effect)
{
    const char *dot = strrchr(effect, '.');

    return dot != NULL ? (size_t)(dot - effect) : strlen(effect);
}

const char *table_same_thing(const struct policy *policy, enum group_list list, const char *effect)
{
    size_t len = table_thing_len(effect);
    int i;

    for (i = 0; i < policy->table.rules.list[list].count; i++) {
        const char *other = policy->list_action[list][i].effect;

        if (other != NULL && table_thing_len(other) == len && memcmp(other, effect, len) == 0) {
            return other;
        }
    }
    return NULL;
}

/* On a node without the baton a remedy may not bring up what a start does: two would serve. */
static void refuse_start(lua_State *L, int index, const char *name, const char *effect)
{
    const struct policy *policy = host_policy(L);
    const char *stopped = table_same_thing(policy, GROUP_LIST_STOP, effect);

    if (table_same_thing(policy, GROUP_LIST_START, effect) != NULL &&
        (stopped == NULL || strcmp(stopped, effect) != 0)) {
        table_fail(
            L, index,
            "remedy %s: %s brings up what start does: on = \"any\" would do that without the "
            "baton, and two would serve; say on = \"holder\"",
            name, effect);
    }
}

static void read_remedy(lua_State *L, int index, int i)
{
    static const char *const keys[] = {"name", "when", "run", "attempts", "within", "on", NULL};
    static const char *const on[] = {"holder", "any", NULL};
    struct policy *policy = host_policy(L);
    struct group_remedy_rules *rules = &policy->table.rules.remedy[i];
    int type;

    table_keys(L, index, "a remedy", keys);
    policy->remedy_when_ref[i] = keep_function(L, index, "when", "a remedy");
    rules->attempts_max = table_int(L, index, "attempts", 2, 1, 1000);
    rules->within_ms = table_ms(L, index, "within", 60, 0.1);
    rules->on_any = table_word(L, index, "on", on, 0) == 1;
    type = lua_getfield(L, index, "run");
    if (type == LUA_TFUNCTION) { /* a bare function is an action of its own */
        lua_createtable(L, 0, 1);
        lua_insert(L, -2);
        lua_setfield(L, -2, "run");
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->action_meta_ref);
        lua_setmetatable(L, -2);
        limits_adopt(L, index, lua_gettop(L));
    } else if (!table_is(L, -1, policy->action_meta_ref)) {
        table_fail(
            L, index, "a remedy: run wants an action or a function(node), not a %s",
            lua_typename(L, type));
    }
    read_action(L, lua_gettop(L), "remedy", i + 1, &rules->action, &policy->remedy_action[i]);
    lua_getfield(L, index, "name");
    if (!lua_isnil(L, -1)) {
        read_name(L, index, "remedy", i + 1, &rules->action);
    }
    lua_pop(L, 1);
    if (rules->on_any && policy->remedy_action[i].effect != NULL) {
        refuse_start(L, index, rules->action.name, policy->remedy_action[i].effect);
    }
    policy->remedy_run_ref[i] = luaL_ref(L, LUA_REGISTRYINDEX);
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
    static const char *const unconfirmed[] = {"hold", "fence", NULL};
    struct group_rules *rules = &host_policy(L)->table.rules;

    rules->fence_unconfirmed = table_word(L, index, "unconfirmed", unconfirmed, 0) == 1;
    rules->settle_ms = table_ms(L, index, "settle", 10, 0);
    rules->look_fall = table_int(L, index, "look_fall", 3, 1, 100);
}

static int probe_named(lua_State *L, int index, const char *key, const char *name)
{
    const struct group_rules *rules = &host_policy(L)->table.rules;
    int i;

    for (i = 0; i < rules->n_probes; i++) {
        if (strcmp(rules->probe[i].name, name) == 0) {
            return i;
        }
    }
    return table_fail(L, index, "%s names \"%s\", and there is no such probe", key, name);
}

/* own = { "smtp" }: what asks the service itself. needed = { "share" }: without it no start makes
 * sense. */
static void read_marks(lua_State *L, int index)
{
    static const char *const keys[] = {"own", "needed"};
    struct group_rules *rules = &host_policy(L)->table.rules;
    int key, at;

    for (key = 0; key < 2; key++) {
        int type = lua_getfield(L, index, keys[key]), list = lua_gettop(L);

        if (type != LUA_TNIL && type != LUA_TTABLE) {
            table_fail(
                L, index, "%s wants a list of probes' names, not a %s", keys[key],
                lua_typename(L, type));
        }
        for (at = 0; key == 1 && type == LUA_TTABLE && at < rules->n_probes; at++) {
            rules->probe[at].needed = false; /* it was the share */
        }
        for (at = 1; type == LUA_TTABLE && lua_geti(L, list, at) != LUA_TNIL; at++) {
            const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "?";
            struct group_probe_rules *probe = &rules->probe[probe_named(L, index, keys[key], name)];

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

/* Looks that need no script. Of the address only: others say "failed" where nobody answers in time,
 * and that is no "no" here. */
static void read_look(lua_State *L, int index)
{
    struct policy *policy = host_policy(L);

    policy->plain_look =
        probes_is(L, index, "look") &&
        probes_requests(L, index, policy->table.rules.look_deadline_ms, policy->look);
}

/* How it is seen whether a node serves: a function, a probe, or the looks of the start
 * actions. */
static void find_seldom_probes(struct policy_table *table)
{
    int64_t look_ms = table->look_every_ms > LOOK_EVERY_MS ? table->look_every_ms : LOOK_EVERY_MS;

    for (int i = 0; i < table->rules.n_probes; i++) {
        table->rules.probe[i].seldom = table->probe[i].every_ms > 2 * look_ms;
    }
}

static void read_serving(lua_State *L, int index)
{
    struct policy *policy = host_policy(L);
    struct policy_table *table = &policy->table;
    int type = lua_getfield(L, index, "serving"), at = lua_gettop(L);
    double timeout = 5;

    table->look_every_ms = LOOK_EVERY_MS;
    if (table_is(L, at, policy->probe_meta_ref)) {
        /* Over the network a server that can't be reached looks like one that does not serve, and
         * that would confirm it out. */
        if (!probes_is(L, at, "on_node")) {
            table_fail(
                L, index,
                "serving wants to ask the node itself, by probe.exec, probe.address or a function: "
                "one that is only silent may serve all the same");
        }
        table->look_every_ms = table_ms(L, at, "every", 2, 0.02);
        timeout = (double)table_ms(L, at, "timeout", 5, 0.01) / 1000;
        policy->pure_serving = probes_pure(L, at);
    } else if (type == LUA_TNIL) {
        bool looks = false;

        lua_pop(L, 1);
        lua_getfield(L, index, "start");
        for (int i = 0; i < table->rules.list[GROUP_LIST_START].count; i++) {
            lua_rawgeti(L, at, i + 1);
            looks = lua_getfield(L, -1, "look") != LUA_TNIL || looks;
            lua_pop(L, 2);
        }
        if (!looks) {
            table_fail(
                L, index,
                "serving is missing: a function(node) or probe that says whether a node serves "
                "(or give a start action a look)");
        }
    } else if (type != LUA_TFUNCTION) {
        table_fail(
            L, index, "serving wants a function(node) or a probe, not a %s", lua_typename(L, type));
    }
    table->rules.look_deadline_ms = table_ms(L, index, "look_deadline", timeout, 0.01);
    if (table_is(L, at, policy->probe_meta_ref)) {
        read_look(L, at);
    }
    policy->serving_ref = luaL_ref(L, LUA_REGISTRYINDEX);
}

static void read_controls(lua_State *L, int index)
{
    struct policy_table *table = &host_policy(L)->table;
    int at, i, count;

    lua_getfield(L, index, "controls");
    at = lua_gettop(L);
    count = lua_istable(L, at) ? (int)lua_rawlen(L, at) : 0;
    if ((!lua_istable(L, at) && !lua_isnil(L, at)) || count > POLICY_CONTROLS_MAX) {
        table_fail(
            L, index, "controls wants a list of at most %d names of settings", POLICY_CONTROLS_MAX);
    }
    for (i = 0; i < count; i++) {
        if (lua_rawgeti(L, at, i + 1) != LUA_TSTRING ||
            strlen(lua_tostring(L, -1)) >= GROUP_NAME_MAX) {
            table_fail(L, index, "controls: item %d is not the name of a setting", i + 1);
        }
        snprintf(table->controls[i], GROUP_NAME_MAX, "%s", lua_tostring(L, -1));
        lua_pop(L, 1);
    }
    table->n_controls = count;
    lua_pop(L, 1);
}

void table_read(lua_State *L)
{
    static const char *const keys[] = {
        "probes",    "serving", "fit",     "remedies",    "transitions", "stop",
        "start",     "fence",   "verify",  "unconfirmed", "settle",      "look_deadline",
        "look_fall", "checks",  "cluster", "init",        "migrate",     "clean",
        "alerts",    "own",     "needed",  "controls",    "resources",   NULL,
    };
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
    table_keys(L, index, "policy", keys);
    read_scalars(L, index);
    read_alerts(L, index);
    probes_read(L, index);
    resources_read(L, index);
    read_marks(L, index);
    read_controls(L, index);
    read_list(L, index, GROUP_LIST_STOP, "stop");
    read_list(L, index, GROUP_LIST_START, "start");
    read_list(L, index, GROUP_LIST_FENCE, "fence");
    read_list(L, index, GROUP_LIST_VERIFY, "verify");
    if (policy->table.rules.list[GROUP_LIST_START].count == 0 ||
        policy->table.rules.list[GROUP_LIST_STOP].count == 0) {
        table_fail(L, index, "start and stop each want at least one action");
    }
    read_serving(L, index);
    find_seldom_probes(&policy->table);
    if (lua_getfield(L, index, "fit") == LUA_TNIL) {
        lua_pop(L, 1);
    } else {
        lua_pop(L, 1);
        policy->fit_ref = keep_function(L, index, "fit", "policy");
    }
    policy->table.rules.n_remedies =
        read_rows(L, index, "remedies", GROUP_ACTIONS_MAX, read_remedy);
    policy->table.n_transitions =
        read_rows(L, index, "transitions", POLICY_TRANSITIONS_MAX, read_transition);
    n_odd_times = policy->n_odd_times;
    setup_read(L, index);
    policy->n_odd_times = n_odd_times; /* A step that copies data may take any time. */
}
