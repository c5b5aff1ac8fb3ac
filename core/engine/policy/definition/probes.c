#include "base/memory.h"
#include "engine/policy/host.h"

#include <assert.h>
#include <ctype.h>
#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBES_STARTS_MAX 200 /* scripts and programs that probes may start each second */
#define PROBES_KEYS_MAX   40

static const char *const role_names[GROUP_ROLES + 1] = {
    [GROUP_ROLE_NONE] = "none",           [GROUP_ROLE_LOGIN] = "login",
    [GROUP_ROLE_HEARTBEAT] = "heartbeat", [GROUP_ROLE_UPLINK] = "uplink",
    [GROUP_ROLE_GATEWAY] = "gateway",     [GROUP_ROLE_DISK] = "disk",
    [GROUP_ROLE_CLOCK] = "clock",         [GROUP_ROLE_SHARE] = "share",
    [GROUP_ROLE_ANNOUNCE] = "announce",   [GROUP_ROLE_NEIGHBOUR] = "neighbour",
    [GROUP_ROLE_ADDRESS] = "address",     [GROUP_ROLE_CLIENTS] = "clients",
    [GROUP_ROLE_ALERT] = "alert",         [GROUP_ROLE_WATCHER] = "watcher",
    [GROUP_ROLE_LEASE] = "lease",         [GROUP_ROLE_POWER] = "power",
    [GROUP_ROLE_ADMISSION] = "admission", [GROUP_ROLE_CARRIER] = "carrier",
    [GROUP_ROLE_QUEUES] = "queues",       [GROUP_ROLE_FENCE] = "fence",
    [GROUP_ROLE_MAIL] = "mail_queue",     [GROUP_ROLE_RESOLVER] = "resolver",
    [GROUP_ROLE_LOOKUPS] = "lookups",
};

const char *policy_role_name(enum group_probe_role role)
{
    return role_names[role];
}

/* Pushes the definition of the probe's type from `kinds` in probe_kinds.lua. [-0, +1] MAY_THROW */
static void push_probe_type(lua_State *L, int index)
{
    luaL_checkstack(L, 3, NULL);
    lua_rawgeti(L, LUA_REGISTRYINDEX, host_get_policy(L)->function_ref[HOST_KIND]);
    lua_pushvalue(L, index);
    lua_call(L, 1, 1);
    if (!lua_istable(L, -1)) {
        table_raise_error(L, index, "no such kind of probe");
    }
}

static void check_probe_keys(lua_State *L, int index)
{
    static const char *const unlisted[] = {
        "", "kind", "role", "tests", "warning_code", "is_local", "must_answer", NULL};
    char what[GROUP_NAME_MAX];
    const char *keys[PROBES_KEYS_MAX + sizeof unlisted / sizeof unlisted[0]];
    int count = 0;

    push_probe_type(L, index);
    lua_getfield(L, -1, "keys");
    while (lua_rawgeti(L, -1, count + 1) == LUA_TSTRING) {
        assert(count < PROBES_KEYS_MAX);
        keys[count++] = lua_tostring(L, -1); /* the Lua table keeps the string alive */
        lua_pop(L, 1);
    }
    memcpy(&keys[count], unlisted, sizeof unlisted);
    lua_getfield(L, index, "kind");
    snprintf(what, sizeof what, "probe.%s", lua_tostring(L, -1));
    lua_pop(L, 4);
    table_check_keys(L, index, what, keys);
}

static void check_probe_name(lua_State *L, int index, const char *name)
{
    size_t len = strlen(name);

    if (!islower((unsigned char)name[0]) || len >= GROUP_NAME_MAX ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != len) {
        table_raise_error(
            L, index, "probe \"%s\": a name must begin with a-z, and contain only a-z, 0-9 and _",
            name);
    }
    lua_pushstring(L, name);
    if (view_node_has_field(L)) {
        table_raise_error(
            L, index, "a probe can't be called %s: nodes have a field of that name", name);
    }
    lua_pop(L, 1);
}

/* Builds a probe's request for each node. Returns false if it is scripted. [-0, +0] MAY_THROW */
static bool build_requests(lua_State *L, int index, int probe)
{
    struct policy *policy = host_get_policy(L);
    int n_nodes = policy->site->n_nodes;

    policy->blame_line = policy->probe_place[probe].line;
    for (int node = 0; node < n_nodes; node++) {
        struct world_request *request = &policy->request[probe * n_nodes + node];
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
        kind = request_parse_kind(L, luaL_checkstring(L, -1));
        lua_pop(L, 1);
        request_read(L, kind, GROUP_NOBODY, request);
        request->timeout_ms = policy->table.probe[probe].timeout_ms;
        if (node == 0 && policy->table.probe[probe].floating && policy->endpoint.port == 0) {
            client_endpoint_read(L, -2, request);
        }
        luaL_ref(L, LUA_REGISTRYINDEX); /* keep the request's arrays from garbage collection */
        luaL_ref(L, LUA_REGISTRYINDEX); /* likewise the table with the request's strings */
    }
    policy->blame_line = 0;
    policy->table.probe[probe].request = policy->request[probe * n_nodes];
    return true;
}

void probes_rebuild_floating(lua_State *L)
{
    struct policy *policy = host_get_policy(L);

    luaL_checkstack(L, 8, NULL);
    policy->endpoint.port = 0;
    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        if (policy->table.probe[i].floating) {
            lua_rawgeti(L, LUA_REGISTRYINDEX, policy->probe_ref[i]);
            build_requests(L, lua_gettop(L), i);
            lua_pop(L, 1);
        }
    }
}

/* Returns the flag `trait` of the type of the probe at stack index `index`. [-0, +0] MAY_THROW */
static bool type_has_flag(lua_State *L, int index, const char *trait)
{
    bool is;

    push_probe_type(L, index);
    lua_getfield(L, -1, trait);
    is = lua_toboolean(L, -1);
    lua_pop(L, 2);
    return is;
}

/* Returns true if the probe at `index` changes no Lua state. [-0, +0] MAY_THROW */
static bool is_stateless(lua_State *L, int index)
{
    bool scripted = lua_getfield(L, index, "command") == LUA_TFUNCTION;

    lua_pop(L, 1);
    return table_get_bool(L, index, "pure", false) ||
           !(scripted || type_has_flag(L, index, "script"));
}

/* Reads the settings of a probe fed by an external monitor, whose every report counts at once. */
static void read_external_probe(lua_State *L, int index, int probe)
{
    struct policy *policy = host_get_policy(L);
    struct policy_probe *into = &policy->table.probe[probe];
    struct group_probe_rules *rules = &policy->table.rules.probe[probe];

    if (rules->role == GROUP_ROLE_ALERT) {
        into->expires_ms = table_get_duration_ms(L, index, "expires", 24 * 3600, 1);
        into->every_ms = 1; /* no minimum interval between external reports */
        rules->fall = rules->rise = 1;
    }
}

/* Returns true if the HTTP request connects to `address`. */
static bool has_host(const struct world_request *request, const char *address)
{
    const char *host = strstr(request->u.http.url, "://");

    if (request->u.http.connect_to != NULL) {
        return strcmp(request->u.http.connect_to, address) == 0;
    }
    if (host == NULL) {
        return false;
    }
    host += host[3] == '[' ? 4 : 3;
    return strncmp(host, address, strlen(address)) == 0 &&
           strchr("]:/?", host[strlen(address)]) != NULL;
}

/* Returns true if the probe connects to the node's own address. */
static bool uses_node_address(const struct policy *policy, const struct policy_probe *probe)
{
    const struct world_request *request = &probe->request;
    const char *host = NULL;

    if (request->kind == WORLD_TCP) {
        host = request->u.tcp.host;
    } else if (request->kind == WORLD_MAIL) {
        host = request->u.mail.host;
    }
    if (!probe->scripted && request->kind == WORLD_HTTP) {
        return has_host(request, policy->site->node[0].address);
    }
    return !probe->scripted && (request->kind == WORLD_SSH ||
                                (host != NULL && strcmp(host, policy->site->node[0].address) == 0));
}

static void read_start_period(lua_State *L, int index, int probe)
{
    struct policy_table *table = &host_get_policy(L)->table;
    struct group_probe_rules *rules = &table->rules.probe[probe];
    int64_t two_runs_ms = 2 * table->probe[probe].every_ms;

    rules->warms_up = lua_getfield(L, index, "start_period") != LUA_TNIL;
    table->probe[probe].has_period = rules->warms_up;
    lua_pop(L, 1);
    if (rules->warms_up) {
        rules->start_period_ms = table_get_duration_ms(L, index, "start_period", 0, 0);
    } else {
        rules->start_period_ms =
            two_runs_ms > GROUP_START_PERIOD_MS ? two_runs_ms : GROUP_START_PERIOD_MS;
    }
}

static void read_probe(lua_State *L, int index, const char *name, int probe)
{
    static const char *const on[] = {"all", "active", "others", NULL};
    static const char *const via[] = {"node", "floating", NULL};
    struct policy *policy = host_get_policy(L);
    struct policy_probe *into = &policy->table.probe[probe];
    struct group_probe_rules *rules = &policy->table.rules.probe[probe];
    bool is_frequent = type_has_flag(L, index, "frequent");

    check_probe_keys(L, index);
    into->tripwire = table_get_bool(L, index, "tripwire", false);
    snprintf(rules->name, sizeof rules->name, "%s", name);
    rules->fall = table_get_int(L, index, "fall", 3, 1, 1000);
    rules->rise = table_get_int(L, index, "rise", 2, 1, 1000);
    rules->on = (enum group_probe_on)table_get_choice(L, index, "on", on, GROUP_ON_ALL);
    into->warn_only = table_get_bool(L, index, "warn_only", false);
    rules->role =
        (enum group_probe_role)table_get_choice(L, index, "role", role_names, GROUP_ROLE_NONE);
    if (lua_getfield(L, index, "tests") == LUA_TSTRING) {
        snprintf(into->tests, sizeof into->tests, "%s", lua_tostring(L, -1));
    }
    lua_pop(L, 1);
    into->every_ms = table_get_duration_ms(L, index, "every", is_frequent ? 0.1 : 2, 0.01);
    into->quiet_every_ms = table_get_duration_ms(L, index, "quiet_every", 0, 0);
    into->timeout_ms = table_get_duration_ms(
        L, index, "timeout", is_frequent ? (double)into->every_ms / 2000 : 1, 0.005);
    read_start_period(L, index, probe);
    into->floating = table_get_choice(L, index, "via", via, 0) == 1;
    read_external_probe(L, index, probe);
    if (into->floating && policy->site->floating == NULL) {
        table_raise_error(
            L, index, "probe %s: via = \"floating\", but the configuration has no floating address",
            name);
    }
    policy->probe_place[probe] = limits_table_location(L, index);
    policy->request = memory_resize(
        policy->request, (size_t)((probe + 1) * policy->site->n_nodes) * sizeof policy->request[0]);
    into->scripted = !build_requests(L, index, probe);
    policy->pure_probes |= (uint32_t)is_stateless(L, index) << probe;
    rules->response_timeout_ms = into->scripted ? 0 : into->request.response_timeout_ms;
    into->replies = replies_read_probe(L, index);
    into->must_answer = table_get_bool(L, index, "must_answer", false);
    into->confirmable = rules->response_timeout_ms > 0 && into->request.kind != WORLD_SSH;
    rules->answers = uses_node_address(policy, into);
    rules->only_connects = !into->scripted && into->request.kind == WORLD_TCP &&
                           into->request.u.tcp.send == NULL && into->request.u.tcp.expect == NULL;
    lua_pushstring(L, name);
    view_add_probe(L, probe);
    lua_pop(L, 1);
    lua_pushvalue(L, index);
    policy->probe_ref[probe] = luaL_ref(L, LUA_REGISTRYINDEX);
    policy->table.rules.n_probes = probe + 1;
}

/* Limits how many scripts and programs the probes start, since all groups share one event loop. */
static void check_script_rate(lua_State *L, int index)
{
    const struct policy *policy = host_get_policy(L);
    double rate = 0;

    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        const struct policy_probe *probe = &policy->table.probe[i];
        const struct group_probe_rules *rules = &policy->table.rules.probe[i];
        int nodes = rules->on == GROUP_ON_OWNER ? 1 : policy->site->n_nodes;

        if (rules->role != GROUP_ROLE_ALERT &&
            (probe->scripted || probe->request.kind == WORLD_EXEC)) {
            rate += nodes * 1000.0 / (double)probe->every_ms;
        }
    }
    if (rate > PROBES_STARTS_MAX) {
        table_raise_error(
            L, index,
            "the policy's probes run %d scripts and programs a second; more than %d would delay "
            "the other groups: raise their `every`",
            (int)rate, PROBES_STARTS_MAX);
    }
}

static int compare_names(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

void probes_read(lua_State *L, int index)
{
    struct policy *policy = host_get_policy(L);
    int type = lua_getfield(L, index, "probes"), at = lua_gettop(L), count = 0;
    const char *names[GROUP_PROBES_MAX];

    if (type == LUA_TNIL) {
        lua_pop(L, 1);
        return;
    }
    if (type != LUA_TTABLE) {
        table_raise_error(L, index, "probes must be a table { name = probe.tcp { … }, … }");
    }
    lua_newtable(L); /* work on a copy, which the script can't modify meanwhile */
    for (lua_pushnil(L); lua_next(L, at); lua_pop(L, 1)) {
        if (lua_type(L, -2) != LUA_TSTRING) {
            table_raise_error(L, at, "each probe must have a name: name = probe.tcp { … }");
        }
        if (count == GROUP_PROBES_MAX) {
            table_raise_error(L, at, "more than %d probes", GROUP_PROBES_MAX);
        }
        if (!table_has_metatable(L, -1, policy->probe_meta_ref)) {
            table_raise_error(
                L, at, "probe %s is a %s: make it with probe.tcp { … } and the like",
                lua_tostring(L, -2), luaL_typename(L, -1));
        }
        names[count++] = lua_tostring(L, -2); /* the copy keeps the string alive */
        lua_pushvalue(L, -2);
        lua_pushvalue(L, -2);
        lua_rawset(L, at + 1);
    }
    qsort(names, (size_t)count, sizeof names[0], compare_names);
    for (int i = 0; i < count; i++) {
        lua_getfield(L, at + 1, names[i]);
        check_probe_name(L, lua_gettop(L), names[i]);
        read_probe(L, lua_gettop(L), names[i], i);
        lua_pop(L, 1);
    }
    lua_pop(L, 2);
    check_script_rate(L, index);
}

int policy_probe_port(const struct policy_probe *probe)
{
    const struct world_request *request = &probe->request;
    const char *host, *colon;

    if (probe->scripted) {
        return 0;
    }
    if (request->kind == WORLD_TCP) {
        return request->u.tcp.port;
    }
    if (request->kind == WORLD_MAIL) {
        return request->u.mail.port;
    }
    if (request->kind != WORLD_HTTP) {
        return 0;
    }
    host = strstr(request->u.http.url, "//");
    host = host != NULL ? host + 2 : request->u.http.url;
    colon = host + (host[0] == '[' ? strcspn(host, "]") : 0);
    colon += strcspn(colon, ":/");
    if (*colon == ':') {
        return (int)strtol(colon + 1, NULL, 10);
    }
    return strncmp(request->u.http.url, "https", 5) == 0 ? 443 : 80;
}

struct world_request policy_probe_request(const struct policy *policy, int probe, int node)
{
    assert(probe >= 0 && probe < policy->table.rules.n_probes);
    assert(node >= 0 && node < policy->site->n_nodes);
    assert(!policy->table.probe[probe].scripted);
    return policy->request[probe * policy->site->n_nodes + node];
}
