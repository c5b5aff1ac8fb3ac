/* A scenario's file, read: it runs in a closed Lua state with the words of language.lua, and what
 * comes of it is copied into C. All that takes a lua_State here may throw. */
#include "base/bom.h"
#include "base/embed.h"
#include "base/memory.h"
#include "base/text.h"
#include "sim/scenario/scenario.h"

#include <assert.h>
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
#include <stddef.h>
#include <string.h>

#define MEMORY_MAX       ((size_t)32 << 20) /* bytes */
#define INSTRUCTIONS_MAX 5000000
#define HOOK_STEP        1000 /* instructions between two looks at the budget */
#define STORY            "\1" /* the file's name within Lua, which would cut a long one */

EMBED_TEXT(scenario_language, BATON_SCENARIO_LANGUAGE);

struct reading {
    const char *file, *text;
    size_t len;
    const struct site *site;
    lua_State *L;
    struct scenario *scenario;
    size_t memory;
    int memory_line, instructions;
};

/* ---- Limits ---------------------------------------------------------------------------- */

static struct reading *reading_of(lua_State *L)
{
    void *arg = NULL;

    lua_getallocf(L, &arg);
    return arg;
}

/* The line of the story that runs now; 0: none. */
static int story_line(lua_State *L)
{
    lua_Debug ar;

    for (int level = 0; lua_getstack(L, level, &ar); level++) {
        lua_getinfo(L, "Sl", &ar);
        if (ar.currentline > 0 && strcmp(ar.source, "=" STORY) == 0) {
            return ar.currentline;
        }
    }
    return 0;
}

static void *allocate_for_story(void *arg, void *block, size_t old_size, size_t new_size)
{
    struct reading *reading = arg;
    size_t old = block != NULL ? old_size : 0;

    if (new_size == 0) {
        memory_free(block);
        reading->memory -= old;
        return NULL;
    }
    if (new_size > old && reading->memory - old + new_size > MEMORY_MAX) {
        reading->memory_line = reading->L != NULL ? story_line(reading->L) : 0;
        return NULL;
    }
    reading->memory = reading->memory - old + new_size;
    return memory_resize(block, new_size);
}

static void count_story_instructions(lua_State *L, lua_Debug *ar)
{
    (void)ar;
    reading_of(L)->instructions += HOOK_STEP;
    if (reading_of(L)->instructions > INSTRUCTIONS_MAX) {
        lua_pushfstring(
            L, STORY ":%d: this does not end: a scenario may run %d instructions", story_line(L),
            INSTRUCTIONS_MAX);
        lua_error(L);
    }
}

/* ---- What the language is told ------------------------------------------------------------ */

static int push_line(lua_State *L)
{
    lua_pushinteger(L, story_line(L));
    return 1;
}

static int call_word(lua_State *L)
{
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, lua_gettop(L) - 1, 1);
    return 1;
}

/* A function of Lua as one of C: after `return WORD(…)` the line of that would be forgotten. */
static int make_word(lua_State *L)
{
    lua_pushcclosure(L, call_word, 1);
    return 1;
}

/* Into the table on the top: a field, or with NULL the next of the list. */
#define PUT(push, name, value) (push(L, value), put_top(L, name))

static void put_top(lua_State *L, const char *name)
{
    if (name != NULL) {
        lua_setfield(L, -2, name);
    } else {
        lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
    }
}

/* A list of `count` values, each `value` of i. */
#define PUT_LIST(push, name, count, value)                                                         \
    do {                                                                                           \
        lua_newtable(L);                                                                           \
        for (int i = 0; i < (int)(count); i++) {                                                   \
            PUT(push, NULL, value);                                                                \
        }                                                                                          \
        put_top(L, name);                                                                          \
    } while (0)

/* [-0, +1] */
static void push_fault(lua_State *L, const struct sim_fault_row *row)
{
    lua_newtable(L);
    PUT(lua_pushstring, "name", row->name);
    PUT(lua_pushinteger, "shape", row->shape);
    PUT(lua_pushboolean, "in_ms", row->in_ms);
    PUT(lua_pushnumber, "least", row->least);
    PUT(lua_pushnumber, "most", row->most);
    PUT(lua_pushboolean, "wants_peers", sim_fault_wants_peers(row->kind));
    PUT(lua_pushboolean, "of_store", sim_fault_is_of_store(row->kind));
    PUT(lua_pushboolean, "of_controller", row->kind == SIM_HANG || row->kind == SIM_RECOVER);
}

/* [-0, +1] */
static void push_host(lua_State *L, const struct site *site)
{
    lua_newtable(L);
    PUT(lua_pushstring, "file", STORY);
    PUT(lua_pushcfunction, "line", push_line);
    PUT(lua_pushcfunction, "word", make_word);
    PUT(lua_pushboolean, "peers", site->self != NULL);
    PUT(lua_pushboolean, "shared", site->shared);
    PUT(lua_pushinteger, "name_size", GROUP_NAME_MAX);
    PUT(lua_pushinteger, "text_size", GROUP_TEXT_MAX);
    PUT(lua_pushinteger, "what_size", SIM_NAME_MAX);
    PUT(lua_pushinteger, "events_max", SCENARIO_EVENTS_MAX);
    PUT(lua_pushinteger, "expects_max", SCENARIO_EXPECTS_MAX);
    PUT(lua_pushinteger, "settings_size", SCENARIO_SETTINGS_MAX);
    PUT(lua_pushinteger, "sets_max", SCENARIO_SETS_MAX);
    PUT(lua_pushinteger, "end_max_ms", SCENARIO_END_MAX_MS);
    PUT(lua_pushinteger, "near_max_ms", SCENARIO_NEAR_MAX_MS);
    PUT(lua_pushinteger, "tail_ms", SCENARIO_TAIL_MS);
    PUT_LIST(lua_pushstring, "nodes", site->n_nodes, site->node[i].name);
    PUT_LIST(
        lua_pushboolean, "is_local", site->n_nodes,
        site->is_controller[i] || strcmp(site->node[i].transport, "local") == 0);
    PUT_LIST(lua_pushstring, "places", SIM_NODE, scenario_place_name[i]);
    PUT_LIST(lua_pushstring, "nevers", SCENARIO_NEVERS, scenario_never[i]);
    PUT_LIST(
        lua_pushstring, "blocked_reasons", GROUP_BLOCKED_REASONS,
        group_blocked_name((enum group_blocked)i));
    PUT_LIST(
        lua_pushstring, "commands", GROUP_CMD_RELOAD, group_command_name((enum group_command)i));
    PUT_LIST(push_fault, "faults", SIM_FAULTS, sim_fault_row((enum sim_fault_kind)i));
    lua_newtable(L);
    PUT(lua_pushinteger, "active", FSM_ACTIVE);
    PUT(lua_pushinteger, "standby", FSM_STANDBY);
    PUT(lua_pushinteger, "degraded", FSM_DEGRADED);
    PUT(lua_pushinteger, "failing_over", FSM_FAILING_OVER);
    PUT(lua_pushinteger, "failing_back", FSM_FAILING_BACK);
    put_top(L, "states");
}

/* ---- What comes of it ------------------------------------------------------------------- */

/* A field of the table on the top, which has the name of the member. Not there: 0, false or "". */
#define TAKE(to, member, convert)                                                                  \
    (lua_getfield(L, -1, #member), (to)->member = convert(L, -1), lua_pop(L, 1))
#define TAKE_INT(to, member) TAKE(to, member, (__typeof__((to)->member))lua_tointeger)
#define TAKE_TEXT(to, member)                                                                      \
    (lua_getfield(L, -1, #member),                                                                 \
     text_copy((to)->member, sizeof(to)->member, luaL_optstring(L, -1, "")), lua_pop(L, 1))

/* [-0, +0] */
static char *take_string(lua_State *L, const char *name)
{
    size_t len;
    const char *text = (lua_getfield(L, -1, name), lua_tolstring(L, -1, &len));
    char *copy = memcpy(memory_zeroed(len + 1, 1), text, len);

    lua_pop(L, 1);
    return copy;
}

static void take_fault(lua_State *L, struct sim_fault *fault)
{
    TAKE_INT(fault, kind);
    TAKE_INT(fault, place);
    TAKE_INT(fault, other);
    TAKE(fault, one_way, lua_toboolean);
    TAKE_TEXT(fault, what);
    TAKE_INT(fault, times);
    TAKE_INT(fault, ms);
    TAKE(fault, value, lua_tonumber);
}

static void take_action(lua_State *L, struct scenario_action *action)
{
    TAKE_INT(action, kind);
    TAKE_INT(action, restart_ms);
    TAKE(action, keep_records, lua_toboolean);
    TAKE_INT(action, command);
    TAKE_INT(action, at);
    TAKE_INT(action, node);
    TAKE(action, force, lua_toboolean);
    TAKE_INT(action, ends_ms);
    TAKE_TEXT(action, reason);
    TAKE(action, down, lua_toboolean);
    TAKE_TEXT(action, name);
    TAKE_INT(action, since_ms);
    TAKE_INT(action, edit);
    TAKE_TEXT(action, settings);
    TAKE(action, second, lua_toboolean);
    lua_getfield(L, -1, "fault");
    take_fault(L, &action->fault);
    lua_pop(L, 1);
}

static void take_event(lua_State *L, struct scenario *scenario)
{
    struct scenario_event *event = &scenario->event[scenario->n_events++];

    TAKE_INT(event, line);
    TAKE_INT(event, when);
    TAKE_INT(event, at_ms);
    TAKE_TEXT(event, step);
    TAKE_INT(event, step_node);
    TAKE_INT(event, nth);
    lua_getfield(L, -1, "action");
    take_action(L, &event->action);
    lua_pop(L, 1);
}

static void take_expectation(lua_State *L, struct scenario *scenario)
{
    struct scenario_expect *expect = &scenario->expect[scenario->n_expects++];

    TAKE_INT(expect, line);
    TAKE_INT(expect, kind);
    TAKE_INT(expect, state);
    TAKE_INT(expect, node);
    TAKE_INT(expect, blocked);
    TAKE_INT(expect, never);
    TAKE_INT(expect, row);
    TAKE_INT(expect, from_ms);
    TAKE_INT(expect, to_ms);
    TAKE_INT(expect, by_ms);
    TAKE_INT(expect, at_most_ms);
    TAKE_INT(expect, least);
    TAKE_INT(expect, most);
    TAKE_TEXT(expect, text);
}

static void take_set(lua_State *L, struct scenario *scenario)
{
    int i = scenario->n_sets++;

    scenario->set_name[i] = take_string(L, "name");
    scenario->set_value[i] = take_string(L, "value");
    lua_getfield(L, -1, "line");
    scenario->set_line[i] = (int)lua_tointeger(L, -1);
    lua_pop(L, 1);
}

static void take_server(lua_State *L, struct scenario *scenario)
{
    scenario->serves[lua_tointeger(L, -1)] = true;
}

/* [-0, +0] False if there is no such list. */
static bool take_each(
    lua_State *L, const char *name, void (*take)(lua_State *, struct scenario *),
    struct scenario *scenario)
{
    bool there = lua_getfield(L, -1, name) == LUA_TTABLE;

    for (lua_Integer i = 1; there && i <= (lua_Integer)lua_rawlen(L, -1); i++) {
        lua_rawgeti(L, -1, i);
        take(L, scenario);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return there;
}

static void take_scenario(lua_State *L, struct reading *reading)
{
    struct scenario *scenario = reading->scenario = memory_zeroed(1, sizeof *scenario);

    PUT(lua_pushstring, "file", reading->file);
    scenario->file = take_string(L, "file");
    scenario->name = take_string(L, "name");
    TAKE_INT(scenario, line);
    TAKE_INT(scenario, end_ms);
    take_each(L, "events", take_event, scenario);
    take_each(L, "expects", take_expectation, scenario);
    take_each(L, "sets", take_set, scenario);
    scenario->running_given = take_each(L, "running", take_server, scenario);
    scenario->serves[0] = scenario->serves[0] || !scenario->running_given; /* the preferred node */
}

/* ---- Reading ---------------------------------------------------------------------------- */

static int last_line(const struct reading *reading)
{
    int line = 1;

    for (size_t i = 0; i + 1 < reading->len; i++) {
        line += reading->text[i] == '\n';
    }
    return line;
}

static void load_chunk(lua_State *L, const char *text, size_t len, const char *name)
{
    if (luaL_loadbufferx(L, text, len, name, "t") != LUA_OK) {
        lua_error(L);
    }
}

static int read_story(lua_State *L)
{
    struct reading *reading = reading_of(L);

    luaL_requiref(L, LUA_GNAME, luaopen_base, 1);
    luaL_requiref(L, LUA_MATHLIBNAME, luaopen_math, 1);
    luaL_requiref(L, LUA_TABLIBNAME, luaopen_table, 1);
    luaL_requiref(L, LUA_STRLIBNAME, luaopen_string, 1);
    lua_settop(L, 0);
    load_chunk(L, scenario_language, strlen(scenario_language), "=language.lua");
    push_host(L, reading->site);
    lua_call(L, 1, 2); /* the environment, finish */
    load_chunk(L, reading->text, reading->len, "=" STORY);
    lua_pushvalue(L, 1);
    lua_setupvalue(L, -2, 1); /* _ENV */
    lua_sethook(L, count_story_instructions, LUA_MASKCOUNT, HOOK_STEP);
    lua_call(L, 0, 1);
    lua_sethook(L, NULL, 0, 0);
    lua_pushinteger(L, last_line(reading));
    lua_call(L, 2, 1);
    take_scenario(L, reading);
    return 0;
}

/* What Lua has to say, with the file's own name in front. */
static enum baton_err reading_failed(struct reading *reading, int status, struct baton_error *error)
{
    const char *said = lua_isstring(reading->L, -1) ? lua_tostring(reading->L, -1) : "is broken";

    if (status == LUA_ERRMEM) {
        return baton_fail(
            error, BATON_LIMIT, "%s:%d: takes more than %zu MiB of memory", reading->file,
            reading->memory_line, MEMORY_MAX >> 20);
    }
    if (said[0] == STORY[0]) {
        return baton_fail(
            error, reading->instructions > INSTRUCTIONS_MAX ? BATON_LIMIT : BATON_INVALID, "%s%s",
            reading->file, said + 1);
    }
    return baton_fail(error, BATON_INVALID, "%s:%d: %s", reading->file, last_line(reading), said);
}

enum baton_err scenario_read(
    const char *file, const char *text, size_t len, const struct site *site, struct scenario **out,
    struct baton_error *error)
{
    struct reading reading = {.file = file, .site = site, .len = len};
    enum baton_err err = BATON_OK;
    int status;

    reading.text = bom_skip(text, &reading.len);
    reading.L = lua_newstate(allocate_for_story, &reading);
    assert(reading.L != NULL); /* a new state takes far less than MEMORY_MAX */
    lua_pushcfunction(reading.L, read_story);
    status = lua_pcall(reading.L, 0, 0, 0);
    if (status != LUA_OK) {
        err = reading_failed(&reading, status, error);
        scenario_free(reading.scenario);
    }
    lua_close(reading.L);
    *out = err == BATON_OK ? reading.scenario : NULL;
    return err;
}
