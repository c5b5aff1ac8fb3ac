#include "base/memory.h"
#include "engine/policy/host.h"

#include <assert.h>
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

/* ---- Primitives of site, time and log ---------------------------------------------------- */

static int now(lua_State *L)
{
    memo_never(host_policy(L));
    lua_pushnumber(L, (lua_Number)world_now_ms(host_policy(L)->world) / 1000);
    return 1;
}

static int wall(lua_State *L)
{
    struct world *world = host_policy(L)->world;

    memo_never(host_policy(L));
    lua_pushnumber(L, (lua_Number)world->ops->wall_ms(world) / 1000);
    return 1;
}

/* random() in [0, 1), random(n) in 1…n, random(m, n) in m…n, as math.random. */
static int host_random_number(lua_State *L)
{
    struct world *world = host_policy(L)->world;
    uint64_t bits = world->ops->random(world), span;
    lua_Integer low = 1, high;

    memo_never(host_policy(L));
    switch (lua_gettop(L)) {
    case 0:
        lua_pushnumber(L, (lua_Number)(bits >> 11) / 9007199254740992.0); /* 2^53 */
        return 1;
    case 1:
        high = luaL_checkinteger(L, 1);
        break;
    default:
        low = luaL_checkinteger(L, 1);
        high = luaL_checkinteger(L, 2);
    }
    luaL_argcheck(L, low <= high, lua_gettop(L), "interval is empty");
    span = (uint64_t)high - (uint64_t)low + 1;
    bits = (uint64_t)low + (span != 0 ? bits % span : bits);
    lua_pushinteger(L, (lua_Integer)bits);
    return 1;
}

/* log(level, text) */
static int write_log(lua_State *L)
{
    static const char *const levels[] = {"debug", "info", "warning", "alert", NULL};
    struct policy *policy = host_policy(L);
    struct world_log line = {.group = policy->site->group, .event = "policy"};

    line.level = (enum world_level)luaL_checkoption(L, 1, "info", levels);
    line.text = luaL_checkstring(L, 2);
    if (policy->current != NULL) {
        line.node = policy->site->node[policy->current->node].name;
    }
    limits_charge(L, HOST_LINE_COST + (lua_Integer)(lua_rawlen(L, 2) / LIMITS_BYTES));
    memo_never(policy);
    policy->world->ops->log(policy->world, &line);
    return 0;
}

static int secret_exists(lua_State *L)
{
    const struct site *site = host_policy(L)->site;
    const char *name = luaL_checkstring(L, 1);
    bool exists = false;

    for (int i = 0; i < site->n_secrets; i++) {
        exists = exists || strcmp(site->secret[i], name) == 0;
    }
    lua_pushboolean(L, exists);
    return 1;
}

static void host_set_text(lua_State *L, const char *key, const char *value)
{
    lua_pushstring(L, value);
    lua_setfield(L, -2, key);
}

/* core.site; the rest of the site is in the views of group and nodes. */
static void push_site(lua_State *L)
{
    const struct policy *policy = host_policy(L);
    const struct site *site = policy->site;

    lua_newtable(L);
    host_set_text(L, "group", site->group);
    host_set_text(L, "floating", site->floating);
    host_set_text(L, "floating_host", policy->floating[0] != '\0' ? policy->floating : NULL);
    host_set_text(L, "interface", site->interface);
    host_set_text(L, "share", site->share);
    host_set_text(L, "gateway", site->gateway);
    lua_createtable(L, 0, site->n_params);
    for (int i = 0; i < site->n_params; i++) {
        host_set_text(L, site->param[i].name, site->param[i].value);
    }
    lua_setfield(L, -2, "params");
    lua_createtable(L, site->n_nodes, 0);
    for (int i = 0; i < site->n_nodes; i++) {
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->node_ref[i]);
        lua_rawseti(L, -2, i + 1);
    }
    lua_setfield(L, -2, "nodes");
}

static int push_digest(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)(host_policy(L)->digest >> 1));
    return 1;
}

/* A pure task has changed what verdicts read after all. */
static int invalidate_verdicts(lua_State *L)
{
    host_policy(L)->memo_age++;
    return 0;
}

void policy_register(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"now", now},
        {"changed", invalidate_verdicts},
        {"wall", wall},
        {"digest", push_digest},
        {"random", host_random_number},
        {"log", write_log},
        {"secret_exists", secret_exists},
        {NULL, NULL},
    };

    luaL_setfuncs(L, functions, 0);
    push_site(L);
    lua_setfield(L, -2, "site");
}

/* ---- Loading --------------------------------------------------------------------------------- */

static int no_such_global(lua_State *L)
{
    return run_blame(L, "there is no \"%s\" here", sandbox_tostring(L, 2));
}

static void run_prelude(lua_State *L)
{
    static const char *const names[HOST_FUNCTIONS] = {
        [HOST_REQUEST] = "request",
        [HOST_KIND] = "kind",
        [HOST_PROBE] = "probe",
        [HOST_ACT] = "act",
        [HOST_STATUS] = "status",
        [HOST_CHECK] = "check",
        [HOST_STEP_STATUS] = "step_status",
        [HOST_STEP_PLAN] = "step_plan",
        [HOST_STEP_RUN] = "step_run",
        [HOST_STEP_UNDO] = "step_undo",
        [HOST_GENERIC] = "generic",
        [HOST_RESOURCE_STATUS] = "resource_status",
        [HOST_RESOURCE_START] = "resource_start",
        [HOST_RESOURCE_STOP] = "resource_stop",
        [HOST_RESOURCE_KILL] = "resource_kill",
        [HOST_STOP_LIST] = "stop_list",
        [HOST_SYNC] = "sync",
        [HOST_ARM] = "arm",
    };
    struct policy *policy = host_policy(L);

    module_load(L, "prelude", 0);
    lua_newtable(L);
    wait_register(L);
    view_register(L);
    table_register(L);
    setup_register(L);
    start_record_register(L);
    bytes_register(L);
    time_units_register(L);
    sandbox_register(L);
    policy_register(L);
    lua_call(L, 1, 1);
    luaL_checktype(L, -1, LUA_TTABLE);
    for (int i = 0; i < HOST_FUNCTIONS; i++) {
        if (lua_getfield(L, -1, names[i]) != LUA_TFUNCTION) {
            luaL_error(L, "prelude gives no function \"%s\"", names[i]);
        }
        policy->function_ref[i] = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    lua_pop(L, 1);
}

/* Lua's message on the top says only "syntax error" if an expression stands as a statement, as in
 * `function(node) node.smtp.ok end`. [-1, +1] MAY_THROW */
static void hint_at_return(lua_State *L)
{
    static const char *const signs[] = {
        "syntax error near", "symbol near 'not'",  "symbol near 'and'",
        "symbol near 'or'",  "symbol near 'true'", "symbol near 'false'",
    };
    const char *message = lua_tostring(L, -1);

    for (size_t i = 0; message != NULL && i < sizeof signs / sizeof signs[0]; i++) {
        if (strstr(message, signs[i]) != NULL) {
            lua_pushliteral(
                L, "; is a return missing? If a value stands alone on this line or the "
                   "one before, write return in front of it");
            lua_concat(L, 2);
            return;
        }
    }
}

/* The whole load, as the one function of a coroutine. MAY_THROW */
static int host_load(lua_State *L)
{
    struct policy *policy = host_policy(L);
    int status;

    lua_newtable(L);
    policy->modules_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    if (policy->source->declares) {
        lua_newtable(L);
        policy->declared_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    lua_pushcfunction(L, module_require);
    lua_setglobal(L, "require");
    lua_pushcfunction(L, module_read_script);
    lua_setglobal(L, "script_file");
    run_prelude(L);
    if (policy->source->add_globals != NULL) {
        policy->source->add_globals(L);
    }
    lua_pushglobaltable(L);
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, no_such_global);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
    lua_pop(L, 1);

    status = module_compile(L, 1, policy->source->text, policy->source->len);
    if (status != LUA_OK) {
        limits_rethrow(L, status);
        hint_at_return(L);
        return lua_error(L);
    }
    lua_call(L, 0, 1);
    table_read(L);
    return 0;
}

/* [-0, +0] MAY_THROW */
static int set_up(lua_State *L)
{
    struct policy *policy = lua_touserdata(L, 1);
    lua_State *co;

    sandbox_open(L);
    lua_createtable(L, POLICY_TASKS_MAX + 1, 0);
    for (int i = 1; i <= POLICY_TASKS_MAX + 1; i++) {
        lua_pushboolean(L, 0);
        lua_rawseti(L, -2, i);
    }
    policy->tasks_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    co = lua_newthread(L);
    lua_pushcfunction(co, host_load);
    policy->verdict_co = co; /* for the time of loading */
    lua_rawgeti(L, LUA_REGISTRYINDEX, policy->tasks_ref);
    lua_insert(L, -2);
    lua_rawseti(L, -2, POLICY_TASKS_MAX + 1);
    return 0;
}

static void set_floating(struct policy *policy)
{
    const char *floating = policy->site->floating;

    if (floating != NULL) {
        snprintf(
            policy->floating, sizeof policy->floating, "%.*s", (int)strcspn(floating, "/"),
            floating);
    }
}

static void set_limits(struct policy *policy, const struct policy_limits *limits)
{
    size_t memory_max = limits != NULL ? limits->memory_max : 0;
    int instructions_max = limits != NULL ? limits->instructions_max : 0;

    policy->limits.memory_max = memory_max > 0 ? memory_max : POLICY_MEMORY_DEFAULT;
    policy->limits.instructions_max =
        instructions_max > 0 ? instructions_max : POLICY_INSTRUCTIONS_DEFAULT;
    policy->limits.churn_max = policy->limits.memory_max * 16;
}

/* Every error of a script is caught before it gets here. */
static int panic(lua_State *L)
{
    (void)L;
    assert(!"an error left Lua unprotected");
    return 0;
}

static enum baton_err host_start(struct policy *policy, struct baton_error *error)
{
    struct run_failure failure = {.code = BATON_OK};
    int nresults;
    enum baton_err err;

    limits_refill(policy);
    policy->loading = true;
    policy->L = lua_newstate(limits_alloc, policy);
    if (policy->L == NULL) {
        return baton_fail(
            error, BATON_LIMIT, "%s:1: reached its memory cap of %zu bytes", policy->file[1],
            policy->limits.memory_max);
    }
    lua_atpanic(policy->L, panic);
    *(struct policy **)lua_getextraspace(policy->L) = policy;
    limits_watch(policy->L);
    err = run_protected(policy, set_up, policy, error);
    if (err != BATON_OK) {
        return err;
    }
    if (run_enter(policy, policy->verdict_co, 0, &nresults, &failure) != RUN_DONE) {
        return baton_fail(error, failure.code, "%s", failure.text);
    }
    policy->loading = false;
    limits_watch(policy->L);
    verdict_drop(policy); /* it was made to load, and is watched at every instruction */
    lua_gc(policy->L, LUA_GCCOLLECT, 0); /* what loading left behind */
    return BATON_OK;
}

/* There was room for as many probes as there may be. */
static void trim_requests(struct policy *policy)
{
    size_t count = (size_t)(policy->table.rules.n_probes * policy->site->n_nodes) + 1;

    policy->request = memory_resize(policy->request, count * sizeof policy->request[0]);
}

enum baton_err policy_new(
    const struct policy_source *source, const struct site *site, const struct policy_limits *limits,
    struct world *world, struct policy **out, struct baton_error *error)
{
    struct policy *policy = memory_zeroed(1, sizeof *policy);
    struct baton_error wrong;
    enum baton_err err;

    assert(site->n_nodes > 0);
    assert(site->n_nodes <= GROUP_NODES_MAX);
    *out = NULL;
    policy->request =
        memory_zeroed(GROUP_PROBES_MAX * (size_t)site->n_nodes, sizeof policy->request[0]);
    module_add_file(policy);
    module_add_file(policy);
    policy->source = source;
    policy->site = site;
    policy->world = world;
    policy->health_ref = policy->declared_ref = LUA_NOREF;
    snprintf(policy->file[1], HOST_FILE_MAX, "%s", source->file);
    policy->digest = 0xcbf29ce484222325u;
    module_digest(policy, source->text, source->len);
    set_floating(policy);
    set_limits(policy, limits);
    err = host_start(policy, error);
    policy->table.rules.ask = site->ask;
    if (err == BATON_OK && group_check_rules(&policy->table.rules, &wrong) != BATON_OK) {
        err = baton_fail(error, wrong.code, "%s: %s", source->file, wrong.text);
    }
    if (err == BATON_OK) {
        memo_start(policy);
        trim_requests(policy);
    }
    policy->source = NULL;
    memory_free(policy->births);
    policy->births = NULL;
    policy->n_births = policy->size_births = 0;
    policy->loading = false;
    if (err != BATON_OK) {
        policy_free(policy);
        return err;
    }
    *out = policy;
    return BATON_OK;
}

void policy_free(struct policy *policy)
{
    if (policy == NULL) {
        return;
    }
    assert(policy->running == NULL);
    for (int i = 0; i < POLICY_TASKS_MAX; i++) {
        struct policy_task *task = policy->task[i];

        if (task != NULL && task->used && task->parent == NULL) {
            task_free(task);
        }
    }
    assert(policy->n_tasks == 0);
    if (policy->rest != 0) {
        world_cancel(policy->world, policy->rest);
    }
    if (policy->L != NULL) {
        lua_close(policy->L);
    }
    memory_free(policy->limits.text);
    memo_stop(policy);
    for (int i = 0; i < policy->n_files; i++) {
        memory_free(policy->file[i]);
    }
    memory_free(policy->request);
    memory_free(policy->setup);
    memory_free(policy);
}

const struct policy_table *policy_table(const struct policy *policy)
{
    return &policy->table;
}

const struct site *policy_of_site(const struct policy *policy)
{
    return policy->site;
}

const char *policy_file(const struct policy *policy)
{
    return policy->file[1];
}

int policy_line(const struct policy *policy)
{
    return policy->table_line;
}

uint64_t policy_digest(const struct policy *policy)
{
    return policy->digest;
}

int64_t policy_move_ms(const struct policy_table *table)
{
    const int64_t address_ms = 10000, start_ms = 300000, stop_ms = 60000;
    const int64_t kill_ms = 10000, sync_ms = 30000;
    int64_t sum_ms = sync_ms;

    for (int i = 0; i < table->rules.n_resources; i++) {
        const struct group_resource_rules *r = &table->rules.resource[i];
        bool address = table->rules.resource[i].address;

        sum_ms += kill_ms + (r->stop_timeout_ms > 0 ? r->stop_timeout_ms
                             : address              ? address_ms
                                                    : stop_ms);
        /* A start that times out is repeated with twice the time. */
        sum_ms += 3 * (r->start_timeout_ms > 0 ? r->start_timeout_ms
                       : address               ? address_ms
                                               : start_ms);
    }
    return sum_ms;
}

const char *policy_declared(const struct policy *policy, int index)
{
    const char *effect;

    if (policy->declared_ref == LUA_NOREF) {
        return NULL;
    }
    lua_rawgeti(policy->L, LUA_REGISTRYINDEX, policy->declared_ref);
    lua_rawgeti(policy->L, -1, index + 1);
    effect = lua_tostring(policy->L, -1); /* the table keeps it */
    lua_pop(policy->L, 2);
    return effect;
}

void policy_bind(struct policy *policy, const struct group *group)
{
    assert(group->n_nodes == policy->site->n_nodes);
    policy->group = group;
    policy->memo_age++;
}

struct world_request policy_probe_request(const struct policy *policy, int probe, int node)
{
    assert(probe >= 0 && probe < policy->table.rules.n_probes);
    assert(node >= 0 && node < policy->site->n_nodes);
    assert(!policy->table.probe[probe].scripted);
    return policy->request[probe * policy->site->n_nodes + node];
}

struct policy_usage policy_usage(const struct policy *policy)
{
    return (struct policy_usage){
        .memory = policy->limits.memory,
        .memory_max = policy->limits.memory_max,
        .entries = policy->limits.entries,
        .instructions = policy->limits.instructions,
        .ran_ns = policy->limits.ran_ns,
        .tasks = policy->n_tasks,
    };
}
