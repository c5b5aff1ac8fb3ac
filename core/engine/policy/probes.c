#include "engine/policy/host.h"

#include <assert.h>
#include <ctype.h>
#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBES_STARTS_MAX 200 /* scripts and programs a second */
#define PROBES_KEYS_MAX   40

/* Its row of `kinds` in prelude.lua. [-0, +1] MAY_THROW */
static void push_kind(lua_State *L, int index)
{
    luaL_checkstack(L, 3, NULL);
    lua_rawgeti(L, LUA_REGISTRYINDEX, host_policy(L)->function_ref[HOST_KIND]);
    lua_pushvalue(L, index);
    lua_call(L, 1, 1);
    if (!lua_istable(L, -1)) {
        table_fail(L, index, "no such kind of probe");
    }
}

static void probes_check(lua_State *L, int index)
{
    char what[GROUP_NAME_MAX];
    const char *keys[PROBES_KEYS_MAX + 1] = {NULL};

    push_kind(L, index);
    lua_getfield(L, -1, "keys");
    for (int i = 0; lua_rawgeti(L, -1, i + 1) == LUA_TSTRING; i++) {
        assert(i < PROBES_KEYS_MAX);
        keys[i] = lua_tostring(L, -1); /* the row keeps it alive */
        lua_pop(L, 1);
    }
    lua_getfield(L, index, "kind");
    snprintf(what, sizeof what, "probe.%s", lua_tostring(L, -1));
    lua_pop(L, 4);
    table_keys(L, index, what, keys);
}

static void check_name(lua_State *L, int index, const char *name)
{
    size_t len = strlen(name);

    if (!islower((unsigned char)name[0]) || len >= GROUP_NAME_MAX ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != len) {
        table_fail(
            L, index, "probe \"%s\": a name is a small letter, then letters, digits or _", name);
    }
    lua_pushstring(L, name);
    if (view_has_name(L)) {
        table_fail(L, index, "a probe can't be called %s: nodes have a field of that name", name);
    }
    lua_pop(L, 1);
}

/* The requests of a plain probe, one for each node. False: it is scripted. [-0, +0] MAY_THROW */
static bool probes_requests(lua_State *L, int index, int64_t timeout_ms, struct world_request *into)
{
    struct policy *policy = host_policy(L);
    const char *file = NULL;

    limits_birth(L, index, &file, &policy->blame_line);
    for (int node = 0; node < policy->site->n_nodes; node++) {
        struct world_request *request = &into[node];
        enum world_kind kind;

        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->function_ref[HOST_REQUEST]);
        lua_pushvalue(L, index);
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->node_ref[node]);
        lua_call(L, 2, 1);
        if (lua_isnil(L, -1)) {
            lua_pop(L, 1);
            policy->blame_line = 0;
            return false;
        }
        luaL_checktype(L, -1, LUA_TTABLE);
        lua_getfield(L, -1, "kind");
        kind = request_kind(L, luaL_checkstring(L, -1));
        lua_pop(L, 1);
        request_read(L, kind, GROUP_NOBODY, request);
        request->timeout_ms = timeout_ms;
        luaL_ref(L, LUA_REGISTRYINDEX); /* it owns an array of the request */
        luaL_ref(L, LUA_REGISTRYINDEX); /* it owns the strings of the request */
    }
    policy->blame_line = 0;
    return true;
}

/* Does the probe at `index` change nothing that outlives it? [-0, +0] MAY_THROW */
static bool probes_pure(lua_State *L, int index)
{
    bool scripted = lua_getfield(L, index, "command") == LUA_TFUNCTION;

    lua_pop(L, 1);
    return table_bool(L, index, "pure", false) || !(scripted || probes_is(L, index, "script"));
}

bool probes_is(lua_State *L, int index, const char *trait)
{
    bool is;

    push_kind(L, index);
    lua_getfield(L, -1, trait);
    is = lua_toboolean(L, -1);
    lua_pop(L, 2);
    return is;
}

/* What is told counts at once: the monitoring system has had its own patience. */
static void read_external(lua_State *L, int index, int probe)
{
    struct policy *policy = host_policy(L);
    struct policy_probe *into = &policy->table.probe[probe];
    struct group_probe_rules *rules = &policy->table.rules.probe[probe];

    rules->external = probes_is(L, index, "external");
    if (rules->external) {
        into->expires_ms = table_ms(L, index, "expires", 24 * 3600, 1);
        into->every_ms = 1; /* all that is told is taken */
        rules->fall = rules->rise = 1;
    }
}

/* One that is made of the node itself, by a connection. */
static bool is_answered_by_node(const struct policy *policy, const struct policy_probe *probe)
{
    const struct world_request *request = &probe->request;
    const char *host = request->kind == WORLD_TCP    ? request->u.tcp.host
                       : request->kind == WORLD_MAIL ? request->u.mail.host
                                                     : NULL;

    return !probe->scripted && (request->kind == WORLD_SSH ||
                                (host != NULL && strcmp(host, policy->site->node[0].address) == 0));
}

static void read_probe(lua_State *L, int index, const char *name, int probe)
{
    static const char *const on[] = {"all", "active", "others", NULL};
    static const char *const via[] = {"node", "floating", NULL};
    struct policy *policy = host_policy(L);
    struct policy_probe *into = &policy->table.probe[probe];
    struct group_probe_rules *rules = &policy->table.rules.probe[probe];

    probes_check(L, index);
    snprintf(rules->name, sizeof rules->name, "%s", name);
    rules->fall = table_int(L, index, "fall", 3, 1, 1000);
    rules->rise = table_int(L, index, "rise", 2, 1, 1000);
    rules->on = (enum group_probe_on)table_word(L, index, "on", on, GROUP_ON_ALL);
    rules->heartbeat = probes_is(L, index, "heartbeat");
    into->every_ms = table_ms(L, index, "every", rules->heartbeat ? 0.1 : 2, 0.01);
    into->timeout_ms =
        table_ms(L, index, "timeout", rules->heartbeat ? (double)into->every_ms / 2000 : 1, 0.005);
    into->floating = table_word(L, index, "via", via, 0) == 1;
    tripwire_request_read(L, index, into);
    read_external(L, index, probe);
    if (into->floating && policy->site->floating == NULL) {
        table_fail(
            L, index, "probe %s: via = \"floating\", but the configuration has no floating address",
            name);
    }
    policy->probe_place[probe] = table_place(L, index);
    into->scripted = !probes_requests(
        L, index, into->timeout_ms, &policy->request[probe * policy->site->n_nodes]);
    client_endpoint_read(L, index);
    policy->pure_probes |= (uint32_t)probes_pure(L, index) << probe;
    if (!into->scripted) {
        into->request = policy->request[probe * policy->site->n_nodes];
    }
    rules->patience_ms = into->scripted ? 0 : into->request.patience_ms;
    rules->answers = is_answered_by_node(policy, into);
    lua_pushstring(L, name);
    view_add_probe(L, probe);
    lua_pop(L, 1);
    lua_pushvalue(L, index);
    policy->probe_ref[probe] = luaL_ref(L, LUA_REGISTRYINDEX);
    policy->table.rules.n_probes = probe + 1;
}

/* They are run, or started, by the loop that watches all the other groups, too. */
static void check_rate(lua_State *L, int index)
{
    const struct policy *policy = host_policy(L);
    double rate = 0;

    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        const struct policy_probe *probe = &policy->table.probe[i];
        const struct group_probe_rules *rules = &policy->table.rules.probe[i];
        int nodes = rules->on == GROUP_ON_OWNER ? 1 : policy->site->n_nodes;

        if (!rules->external && (probe->scripted || probe->request.kind == WORLD_EXEC)) {
            rate += nodes * 1000.0 / (double)probe->every_ms;
        }
    }
    if (rate > PROBES_STARTS_MAX) {
        table_fail(
            L, index,
            "its probes run %d scripts and programs a second; more than %d would hold up the other "
            "groups: raise their every",
            (int)rate, PROBES_STARTS_MAX);
    }
}

static int compare_names(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

void probes_read(lua_State *L, int index)
{
    struct policy *policy = host_policy(L);
    int type = lua_getfield(L, index, "probes"), at = lua_gettop(L), count = 0;
    const char *names[GROUP_PROBES_MAX];

    if (type == LUA_TNIL) {
        lua_pop(L, 1);
        return;
    }
    if (type != LUA_TTABLE) {
        table_fail(L, index, "probes wants a table { name = probe.tcp { … }, … }");
    }
    lua_newtable(L); /* a copy: nothing that the script does meanwhile can touch it */
    for (lua_pushnil(L); lua_next(L, at); lua_pop(L, 1)) {
        if (lua_type(L, -2) != LUA_TSTRING) {
            table_fail(L, at, "each probe wants a name: name = probe.tcp { … }");
        }
        if (count == GROUP_PROBES_MAX) {
            table_fail(L, at, "more than %d probes", GROUP_PROBES_MAX);
        }
        if (!table_is(L, -1, policy->probe_meta_ref)) {
            table_fail(
                L, at, "probe %s is a %s: make it with probe.tcp { … } and the like",
                lua_tostring(L, -2), luaL_typename(L, -1));
        }
        names[count++] = lua_tostring(L, -2); /* the copy keeps it alive */
        lua_pushvalue(L, -2);
        lua_pushvalue(L, -2);
        lua_rawset(L, at + 1);
    }
    qsort(names, (size_t)count, sizeof names[0], compare_names);
    for (int i = 0; i < count; i++) {
        lua_getfield(L, at + 1, names[i]);
        check_name(L, lua_gettop(L), names[i]);
        read_probe(L, lua_gettop(L), names[i], i);
        lua_pop(L, 1);
    }
    lua_pop(L, 2);
    check_rate(L, index);
}
