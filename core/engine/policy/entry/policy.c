#include "base/date.h"
#include "base/memory.h"
#include "engine/policy/host.h"

#include <assert.h>
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

/* The growth of a policy's memory that starts a collection of new objects, and a full one. */
#define GC_MINOR_PERCENT 2
#define GC_MAJOR_PERCENT 20

/* ---- Site, time and log primitives ------------------------------------------------------- */

static int core_now(lua_State *L)
{
    memo_mark_uncacheable(host_get_policy(L));
    lua_pushnumber(L, (lua_Number)world_now_ms(host_get_policy(L)->world) / 1000);
    return 1;
}

static int core_wall(lua_State *L)
{
    struct world *world = host_get_policy(L)->world;

    memo_mark_uncacheable(host_get_policy(L));
    lua_pushnumber(L, (lua_Number)world->ops->wall_ms(world) / 1000);
    return 1;
}

/* Like core_wall, for a verdict that can change only at a full minute. */
static int core_wall_by_minute(lua_State *L)
{
    struct policy *policy = host_get_policy(L);

    memo_record_read(policy, READ_WALL_MINUTE, 0, 0);
    lua_pushnumber(L, (lua_Number)policy->world->ops->wall_ms(policy->world) / 1000);
    return 1;
}

/* Implements math.random: random() in [0, 1), random(n) in 1…n, random(m, n) in m…n. */
static int core_random(lua_State *L)
{
    struct world *world = host_get_policy(L)->world;
    uint64_t bits = world->ops->random(world), span;
    lua_Integer low = 1, high;

    memo_mark_uncacheable(host_get_policy(L));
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

/* Implements Lua's core.log(level, text): writes one line to the daemon's log. */
static int core_log(lua_State *L)
{
    static const char *const levels[] = {"debug", "info", "warning", "alert", NULL};
    struct policy *policy = host_get_policy(L);
    struct world_log line = {.group = policy->site->group, .event = "policy"};

    line.level = (enum world_level)luaL_checkoption(L, 1, "info", levels);
    line.text = luaL_checkstring(L, 2);
    if (policy->current != NULL) {
        line.node = policy->site->node[policy->current->node].name;
    }
    limits_charge(L, HOST_LINE_COST + (lua_Integer)(lua_rawlen(L, 2) / LIMITS_BYTES));
    memo_mark_uncacheable(policy);
    policy->world->ops->log(policy->world, &line);
    return 0;
}

static int core_secret_exists(lua_State *L)
{
    const struct site *site = host_get_policy(L)->site;
    const char *name = luaL_checkstring(L, 1);
    bool exists = false;

    for (int i = 0; i < site->n_secrets; i++) {
        exists = exists || strcmp(site->secret[i], name) == 0;
    }
    lua_pushboolean(L, exists);
    return 1;
}

/* Pushes a Lua table with the group's shared storage and its policy parameters. */
static void push_site(lua_State *L)
{
    const struct site *site = host_get_policy(L)->site;

    lua_newtable(L);
    table_set_string(L, "share", site->share);
    table_set_string(L, "policy_file", host_get_policy(L)->file[1]);
    facts_push_elements(L, site->attribute, site->n_attributes);
    lua_setfield(L, -2, "attributes");
    facts_push_pairs(L, site->param, site->n_params);
    lua_setfield(L, -2, "params");
}

static int core_digest(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)(host_get_policy(L)->digest >> 1));
    return 1;
}

/* Implements core.where(value): "file:line" of a function, or during loading also of a table. */
static int core_where(lua_State *L)
{
    struct host_location place = limits_table_location(L, 1);
    lua_Debug ar;

    lua_settop(L, 1);
    if (lua_isfunction(L, 1) && lua_getinfo(L, ">S", &ar)) {
        place = (struct host_location){ar.source + 1, ar.linedefined};
    }
    lua_pushfstring(L, "%s:%d", place.file, place.line > 0 ? place.line : 1);
    return 1;
}

static int core_lacks_return(lua_State *L)
{
    lua_pushboolean(L, lua_isfunction(L, 1) && host_lacks_return(L, 1));
    return 1;
}

/* Implements core.set_code(text): stores the policy file without its comments and strings. */
static int core_set_code(lua_State *L)
{
    memory_replace_string(&host_get_policy(L)->code, luaL_checkstring(L, 1));
    return 0;
}

/* Implements core.warn(where, text) for the loader. `where` is "file:line" or a setting's name. */
static int core_warn(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    const struct site *site = policy->site;
    const char *where = luaL_checkstring(L, 1), *text = luaL_checkstring(L, 2);
    int setting = names_find(NAMES_OF(site->param, site->n_params), where);
    const struct site_origin *origin = setting_origin(site, setting);
    const char *colon = strrchr(where, ':');
    struct host_warning *warning;

    if (setting >= 0) {
        policy->table.idle_setting = site->param[setting].name;
    }
    if (policy->n_warnings == HOST_WARNINGS_MAX) {
        return 0;
    }
    policy->warning =
        memory_resize(policy->warning, (size_t)(policy->n_warnings + 1) * sizeof *warning);
    warning = &policy->warning[policy->n_warnings++];
    text_copy(warning->text, sizeof warning->text, text);
    if (setting < 0 && colon != NULL) {
        snprintf(warning->file, sizeof warning->file, "%.*s", (int)(colon - where), where);
        warning->line = (int)strtol(colon + 1, NULL, 10);
    } else {
        text_copy(
            warning->file, sizeof warning->file, origin != NULL ? origin->file : policy->file[1]);
        warning->line = origin != NULL ? origin->line : 1;
    }
    return 0;
}

/* Implements core.format_duration(seconds). [-0, +1] MAY_THROW */
static int format_duration(lua_State *L)
{
    lua_Number seconds = luaL_checknumber(L, 1);
    char text[DATE_SIZE];

    if (seconds > -1e12 && seconds < 1e12) {
        lua_pushstring(L, date_format_duration((int64_t)(seconds * 1000 + 0.5), text, sizeof text));
    } else {
        lua_pushliteral(L, "an unlimited time");
    }
    return 1;
}

static void register_functions(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"now", core_now},
        {"wall", core_wall},
        {"wall_by_minute", core_wall_by_minute},
        {"digest", core_digest},
        {"random", core_random},
        {"log", core_log},
        {"secret_exists", core_secret_exists},
        {"load", module_load_file},
        {"share_text", module_share_text},
        {"where", core_where},
        {"lacks_return", core_lacks_return},
        {"set_code", core_set_code},
        {"warn", core_warn},
        {"memo", setup_memo},
        {"to_base64", string_library_to_base64},
        {"from_base64", string_library_from_base64},
        {"format_duration", format_duration},
        {"note_seconds", time_units_note_seconds},
        {NULL, NULL},
    };

    luaL_setfuncs(L, functions, 0);
    push_site(L);
    lua_setfield(L, -2, "site");
    lua_rawgeti(L, LUA_REGISTRYINDEX, host_get_policy(L)->modules_ref);
    lua_setfield(L, -2, "modules");
}

/* ---- Loading --------------------------------------------------------------------------------- */

static int raise_undefined_global(lua_State *L)
{
    return host_raise_error(L, "undefined global variable \"%s\"", sandbox_tostring(L, 2));
}

static void run_prelude(lua_State *L)
{
    static const char *const names[HOST_FUNCTIONS] = {
        [POLICY_PROBE] = "probe",
        [POLICY_REFUSAL] = "refusal",
        [POLICY_SESSIONS] = "sessions",
        [POLICY_STATUS] = "resource_status",
        [POLICY_FENCE] = "act",
        [POLICY_FENCE_STATUS] = "status",
        [POLICY_EARLY_FENCE] = "early_fence",
        [POLICY_REMEDIATION] = "act",
        [POLICY_RESOURCE_START] = "resource_start",
        [POLICY_RESOURCE_STOP] = "resource_stop",
        [POLICY_RESOURCE_KILL] = "resource_kill",
        [POLICY_SYNC] = "sync",
        [POLICY_ARM] = "arm",
        [POLICY_DRAIN] = "drain",
        [POLICY_HOUSEKEEPING] = "housekeeping",
        [POLICY_SURVEY] = "survey",
        [POLICY_REMOVE] = "remove",
        [POLICY_CHECK] = "check",
        [POLICY_COLUMN] = "check",
        [POLICY_DRILL_OBSERVE] = "drill_observe",
        [POLICY_DRILL_VERIFY] = "drill_verify",
        [POLICY_STEP_STATUS] = "step_status",
        [POLICY_STEP_PLAN] = "step_plan",
        [POLICY_STEP_RUN] = "step_run",
        [POLICY_STEP_UNDO] = "step_undo",
        [HOST_REQUEST] = "request",
        [HOST_REPLIES] = "replies",
        [HOST_KIND] = "kind",
        [HOST_GENERIC] = "generic",
        [HOST_LOAD] = "load",
        [HOST_DEFAULT_HEALTH] = "default_health",
        [HOST_TRACK_PENDING] = "track_pending",
    };
    struct policy *policy = host_get_policy(L);

    module_load(L, "prelude", 0);
    lua_newtable(L);
    wait_register_functions(L);
    advice_register_functions(L);
    view_create_objects(L);
    table_register_functions(L);
    replies_register_functions(L);
    policy_holds_register_functions(L);
    start_record_register_functions(L);
    evidence_register_functions(L);
    sandbox_register_functions(L);
    register_functions(L);
    lua_call(L, 1, 1);
    luaL_checktype(L, -1, LUA_TTABLE);
    for (int i = 0; i < HOST_FUNCTIONS; i++) {
        if (lua_getfield(L, -1, names[i]) != LUA_TFUNCTION) {
            luaL_error(L, "prelude.lua does not export the function \"%s\"", names[i]);
        }
        policy->function_ref[i] = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    lua_pop(L, 1);
}

/* Runs the prelude and the policy file, and reads the result. Runs in a coroutine. MAY_THROW */
static int load_policy_file(lua_State *L)
{
    struct policy *policy = host_get_policy(L);

    lua_newtable(L);
    policy->modules_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    if (policy->source->declares) {
        lua_newtable(L);
        policy->declared_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    }
    lua_pushcfunction(L, module_require);
    lua_setglobal(L, "require");
    lua_pushcfunction(L, module_script_file);
    lua_setglobal(L, "script_file");
    run_prelude(L);
    if (policy->source->add_globals != NULL) {
        policy->source->add_globals(L);
    }
    lua_pushglobaltable(L);
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, raise_undefined_global);
    lua_setfield(L, -2, "__index");
    lua_setmetatable(L, -2);
    lua_pop(L, 1);

    lua_rawgeti(L, LUA_REGISTRYINDEX, policy->function_ref[HOST_LOAD]);
    lua_call(L, 0, 1);
    table_read_policy(L);
    return 0;
}

/* Creates the sandbox, the task table and the loading coroutine. [-0, +0] MAY_THROW */
static int init_state(lua_State *L)
{
    struct policy *policy = lua_touserdata(L, 1);

    sandbox_create_globals(L);
    lua_createtable(L, POLICY_TASKS_MAX + 1, 0);
    for (int i = 1; i <= POLICY_TASKS_MAX + 1; i++) {
        lua_pushboolean(L, 0);
        lua_rawseti(L, -2, i);
    }
    policy->tasks_ref = luaL_ref(L, LUA_REGISTRYINDEX);
    verdict_create_coroutine(L); /* this coroutine is first used to load the policy */
    lua_pushcfunction(policy->verdict_co, load_policy_file);
    return 0;
}

static void set_limits(struct policy *policy, const struct policy_limits *limits)
{
    size_t memory_max = limits != NULL ? limits->memory_max : 0;
    int instructions_max = limits != NULL ? limits->instructions_max : 0;

    policy->limits.is_short_lived = limits != NULL && limits->is_short_lived;
    policy->limits.memory_max = memory_max > 0 ? memory_max : POLICY_MEMORY_DEFAULT;
    policy->limits.instructions_max =
        instructions_max > 0 ? instructions_max : POLICY_INSTRUCTIONS_DEFAULT;
}

/* Handles a Lua panic, which is a bug: all script errors are caught earlier. */
static int on_lua_panic(lua_State *L)
{
    (void)L;
    assert(!"Lua error outside a protected call");
    return 0;
}

static enum baton_err load_policy(struct policy *policy, struct baton_error *error)
{
    struct run_failure failure = {.code = BATON_OK};
    int nresults;
    enum baton_err err;

    limits_reset_budget(policy);
    policy->loading = true;
    policy->L = lua_newstate(limits_alloc, policy);
    if (policy->L == NULL) {
        return baton_fail(
            error, BATON_LIMIT, "%s:1: the policy reached its memory cap of %zu bytes",
            policy->file[1], policy->limits.memory_max);
    }
    lua_atpanic(policy->L, on_lua_panic);
    *(struct policy **)lua_getextraspace(policy->L) = policy;
    limits_install_hook(policy->L);
    err = host_call_protected(policy, init_state, policy, error);
    if (err != BATON_OK) {
        return err;
    }
    if (host_resume(policy, policy->verdict_co, 0, &nresults, &failure) != RUN_DONE) {
        return baton_fail(error, failure.code, "%s", failure.text);
    }
    policy->loading = false;
    limits_install_hook(policy->L);
    verdict_release_coroutine(policy); /* drop the coroutine that loaded the policy: it is slow */
    if (policy->limits.is_short_lived) {
        lua_gc(policy->L, LUA_GCGEN, 0, 0); /* with Lua's defaults */
        return BATON_OK;
    }
    /* Most of the memory is code, which stays. The default collector would let it double. The
     * change of mode also frees the garbage from loading. */
    lua_gc(policy->L, LUA_GCGEN, GC_MINOR_PERCENT, GC_MAJOR_PERCENT);
    /* After a full collection that frees little, Lua waits for this growth instead. */
    lua_gc(policy->L, LUA_GCSETPAUSE, 100 + GC_MAJOR_PERCENT);
    policy->limits.collected = policy->limits.memory;
    return BATON_OK;
}

enum baton_err policy_new(
    const struct policy_source *source, const struct site *site, const struct policy_limits *limits,
    struct world *world, struct policy **out, struct baton_error *error)
{
    struct policy *policy = memory_calloc(1, sizeof *policy);
    struct baton_error wrong;
    enum baton_err err;

    assert(site->n_nodes > 0);
    assert(site->n_nodes <= GROUP_NODES_MAX);
    *out = NULL;
    module_allocate_name(policy);
    module_allocate_name(policy);
    policy->source = source;
    policy->site = site;
    policy->world = world;
    policy->health_ref = policy->declared_ref = LUA_NOREF;
    snprintf(policy->file[1], HOST_FILE_MAX, "%s", source->file);
    policy->text = memcpy(memory_calloc(1, source->len + 1), source->text, source->len);
    policy->len = source->len;
    policy->digest = TEXT_HASH;
    module_hash_source(policy, source->text, source->len);
    set_limits(policy, limits);
    policy->limits.uses_slabs = source->shares_code;
    err = load_policy(policy, error);
    policy->table.rules.ask = site->ask;
    if (err == BATON_OK && group_check_exclusive(&policy->table.rules, &wrong) != BATON_OK) {
        err = baton_fail(error, wrong.code, "%s: %s", source->file, wrong.text);
    }
    if (err == BATON_OK) {
        memo_init(policy);
    }
    policy->source = NULL;
    memory_free(policy->origins);
    policy->origins = NULL;
    policy->n_origins = policy->size_origins = 0;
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
    world_cancel(policy->world, policy->resume_timer);
    if (policy->L != NULL) {
        lua_close(policy->L);
    }
    errors_fini(policy);
    evidence_fini(policy);
    memo_fini(policy);
    for (int i = 0; i < policy->n_files; i++) {
        memory_free(policy->file[i]);
    }
    for (int i = 0; i < policy->n_shared; i++) {
        shared_code_release(policy->shared[i]);
    }
    memory_free(policy->mail_queue);
    memory_free(policy->shared);
    memory_free(policy->warning);
    memory_free(policy->code);
    memory_free(policy->unsaved);
    memory_free(policy->text);
    memory_free(policy->request);
    memory_free(policy->setup);
    memory_free(policy);
}

const struct policy_table *policy_definition(const struct policy *policy)
{
    return &policy->table;
}

const struct site *policy_site(const struct policy *policy)
{
    return policy->site;
}

const char *policy_file(const struct policy *policy)
{
    return policy->file[1];
}

int policy_definition_line(const struct policy *policy)
{
    return policy->table_line;
}

uint64_t policy_digest(const struct policy *policy)
{
    return policy->digest;
}

int64_t policy_max_move_ms(const struct policy_table *table)
{
    const int64_t address_ms = 10000, start_ms = 300000, stop_ms = 60000;
    const int64_t kill_ms = 10000, sync_ms = 30000;
    int64_t sum_ms = sync_ms;

    for (int i = 0; i < table->rules.n_resources; i++) {
        const struct group_resource_rules *r = &table->rules.resource[i];
        int64_t default_stop_ms = r->address ? address_ms : stop_ms;
        int64_t default_start_ms = r->address ? address_ms : start_ms;

        sum_ms += kill_ms + (r->stop_timeout_ms > 0 ? r->stop_timeout_ms : default_stop_ms);
        /* A start that times out is repeated with twice the time. */
        sum_ms += 3 * (r->start_timeout_ms > 0 ? r->start_timeout_ms : default_start_ms);
    }
    return sum_ms;
}

const char *policy_effect_name(const struct policy *policy, int index)
{
    const char *effect;

    if (policy->declared_ref == LUA_NOREF) {
        return NULL;
    }
    lua_rawgeti(policy->L, LUA_REGISTRYINDEX, policy->declared_ref);
    lua_rawgeti(policy->L, -1, index + 1);
    effect = lua_tostring(policy->L, -1); /* the list of effects keeps the string alive */
    lua_pop(policy->L, 2);
    return effect;
}

void policy_bind_group(struct policy *policy, const struct group *group)
{
    assert(group->n_nodes == policy->site->n_nodes);
    policy->group = group;
    policy->memo_generation++;
}

void policy_bind_servers(struct policy *policy, struct server_member *members)
{
    policy->member = members;
}

void policy_get_answers(const struct policy *policy, int node, struct group_answers *answers)
{
    *answers = (struct group_answers){.answered_ms = policy->answered_ms[node],
                                      .denied_ms = policy->denied_ms[node]};
}

struct policy_usage policy_get_usage(const struct policy *policy)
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
