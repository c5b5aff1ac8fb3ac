/* Reads a scenario file: runs it in a sandboxed Lua state with the functions of language.lua, and
 * copies the result into C. Any function here that takes a lua_State may raise a Lua error. */
#include "base/embed.h"
#include "base/memory.h"
#include "base/text.h"
#include "engine/policy/sandbox/hint.h"
#include "sim/scenario/scenario.h"

#include "base/spelling.h"

#include <assert.h>
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
#include <stddef.h>
#include <string.h>

#define MEMORY_MAX       ((size_t)32 << 20) /* bytes */
#define INSTRUCTIONS_MAX 5000000
#define HOOK_STEP        1000 /* Lua instructions between two checks of the instruction limit */
#define CHUNK_NAME       "\1" /* placeholder for the file name, which Lua would truncate */

EMBED_TEXT(scenario_language, BATON_SCENARIO_LANGUAGE);

struct reader {
    const char *file, *text;
    size_t len;
    const struct site *site;
    lua_State *L;
    struct scenario *scenario;
    size_t memory;
    int memory_line, instructions;
};

/* ---- Limits ---------------------------------------------------------------------------- */

static struct reader *get_reader(lua_State *L)
{
    void *arg = NULL;

    lua_getallocf(L, &arg);
    return arg;
}

/* Returns the line of the scenario file that is executing; 0 if there is none. */
static int current_line(lua_State *L)
{
    lua_Debug ar;

    for (int level = 0; lua_getstack(L, level, &ar); level++) {
        lua_getinfo(L, "Sl", &ar);
        if (ar.currentline > 0 && strcmp(ar.source, "=" CHUNK_NAME) == 0) {
            return ar.currentline;
        }
    }
    return 0;
}

/* Implements lua_Alloc, with a limit of MEMORY_MAX bytes. */
static void *allocate(void *arg, void *block, size_t old_size, size_t new_size)
{
    struct reader *reader = arg;
    size_t old = block != NULL ? old_size : 0;

    if (new_size == 0) {
        memory_free(block);
        reader->memory -= old;
        return NULL;
    }
    if (new_size > old && reader->memory - old + new_size > MEMORY_MAX) {
        reader->memory_line = reader->L != NULL ? current_line(reader->L) : 0;
        return NULL;
    }
    reader->memory = reader->memory - old + new_size;
    return memory_resize(block, new_size);
}

static void enforce_instruction_limit(lua_State *L, lua_Debug *ar)
{
    (void)ar;
    get_reader(L)->instructions += HOOK_STEP;
    if (get_reader(L)->instructions > INSTRUCTIONS_MAX) {
        lua_pushfstring(
            L,
            CHUNK_NAME
            ":%d: the scenario file does not terminate: the limit is %d Lua instructions",
            current_line(L), INSTRUCTIONS_MAX);
        lua_error(L);
    }
}

/* ---- The `host` table that language.lua receives ----------------------------------------- */

static int language_line(lua_State *L)
{
    lua_pushinteger(L, current_line(L));
    return 1;
}

/* Implements host.parse_duration(text): returns the seconds, or nil. [-0, +1] MAY_THROW */
static int language_parse_duration(lua_State *L)
{
    int64_t ms;

    if (spelling_parse_duration(luaL_checkstring(L, 1), &ms)) {
        lua_pushnumber(L, (lua_Number)ms / 1000);
    } else {
        lua_pushnil(L);
    }
    return 1;
}

static int call_upvalue(lua_State *L)
{
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, lua_gettop(L) - 1, 1);
    return 1;
}

/* Wraps a Lua function in a C closure, so that a tail call to it keeps the caller's line number. */
static int language_wrap(lua_State *L)
{
    lua_pushcclosure(L, call_upvalue, 1);
    return 1;
}

/* Stores a value in the table on top of the stack: under `name`, or appended if `name` is NULL. */
#define STORE(push, name, value) (push(L, value), store_value(L, name))

/* Pops a value into the table below it: as field `name`, or as the next item if that is NULL. */
static void store_value(lua_State *L, const char *name)
{
    if (name != NULL) {
        lua_setfield(L, -2, name);
    } else {
        lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
    }
}

/* Stores a list of `count` values under `name`. `value` is an expression of the index i. */
#define STORE_LIST(push, name, count, value)                                                       \
    do {                                                                                           \
        lua_newtable(L);                                                                           \
        for (int i = 0; i < (int)(count); i++) {                                                   \
            STORE(push, NULL, value);                                                              \
        }                                                                                          \
        store_value(L, name);                                                                      \
    } while (0)

/* Pushes a table that describes one kind of fault. [-0, +1] */
static void push_fault_definition(lua_State *L, const struct sim_fault_definition *row)
{
    lua_newtable(L);
    STORE(lua_pushstring, "name", row->name);
    STORE(lua_pushinteger, "shape", row->shape);
    STORE(lua_pushboolean, "in_ms", row->in_ms);
    STORE(lua_pushnumber, "least", row->least);
    STORE(lua_pushnumber, "most", row->most);
    STORE(lua_pushboolean, "of_store", sim_fault_affects_etcd(row->kind));
    STORE(lua_pushboolean, "of_controller", sim_fault_takes_controller(row->kind));
}

/* Pushes the table of limits, names and callbacks that language.lua needs. [-0, +1] */
static void push_definitions(lua_State *L, const struct site *site)
{
    lua_newtable(L);
    STORE(lua_pushstring, "file", CHUNK_NAME);
    STORE(lua_pushcfunction, "line", language_line);
    STORE(lua_pushcfunction, "parse_duration", language_parse_duration);
    STORE(lua_pushcfunction, "wrap", language_wrap);
    STORE(lua_pushboolean, "shared", site->shared);
    STORE(lua_pushinteger, "name_size", GROUP_NAME_MAX);
    STORE(lua_pushinteger, "text_size", GROUP_TEXT_MAX);
    STORE(lua_pushinteger, "what_size", SIM_NAME_MAX);
    STORE(lua_pushinteger, "events_max", SCENARIO_EVENTS_MAX);
    STORE(lua_pushinteger, "expects_max", SCENARIO_EXPECTS_MAX);
    STORE(lua_pushinteger, "settings_size", SCENARIO_SETTINGS_MAX);
    STORE(lua_pushinteger, "stubs_max", SIM_STUBS_MAX);
    STORE(lua_pushinteger, "sets_max", SCENARIO_SETS_MAX);
    STORE(lua_pushinteger, "end_max_ms", SCENARIO_END_MAX_MS);
    STORE(lua_pushinteger, "near_max_ms", SCENARIO_NEAR_MAX_MS);
    STORE(lua_pushinteger, "tail_ms", SCENARIO_TAIL_MS);
    STORE_LIST(lua_pushstring, "nodes", site->n_nodes, site->node[i].name);
    STORE_LIST(lua_pushboolean, "is_local", site->n_nodes, i == site_find_controller(site));
    STORE_LIST(lua_pushstring, "places", SIM_NODE, sim_place_name[i]);
    STORE_LIST(lua_pushstring, "nevers", SCENARIO_NEVERS, scenario_never[i]);
    STORE_LIST(
        lua_pushstring, "blocked_reasons", GROUP_BLOCKED_REASONS,
        group_blocked_name((enum group_blocked)i));
    STORE_LIST(
        lua_pushstring, "commands", GROUP_CMD_RELOAD, group_command_name((enum group_command)i));
    STORE_LIST(
        push_fault_definition, "faults", SIM_FAULTS, sim_fault_definition((enum sim_fault_kind)i));
    lua_newtable(L);
    STORE(lua_pushinteger, "active", FSM_ACTIVE);
    STORE(lua_pushinteger, "standby", FSM_STANDBY);
    STORE(lua_pushinteger, "degraded", FSM_DEGRADED);
    STORE(lua_pushinteger, "failing_over", FSM_FAILING_OVER);
    STORE(lua_pushinteger, "failing_back", FSM_FAILING_BACK);
    store_value(L, "states");
}

/* ---- Copying the result into C ---------------------------------------------------------- */

/* Copies the field `member` of the table on top of the stack; nil gives 0, false or "". */
#define READ(to, member, convert)                                                                  \
    (lua_getfield(L, -1, #member), (to)->member = convert(L, -1), lua_pop(L, 1))
#define READ_INT(to, member) READ(to, member, (__typeof__((to)->member))lua_tointeger)
#define READ_TEXT(to, member)                                                                      \
    (lua_getfield(L, -1, #member),                                                                 \
     text_copy((to)->member, sizeof(to)->member, luaL_optstring(L, -1, "")), lua_pop(L, 1))

/* Returns a copy of the string field `name` of the table on top of the stack. [-0, +0] */
static char *read_string_field(lua_State *L, const char *name)
{
    size_t len;
    const char *text = (lua_getfield(L, -1, name), lua_tolstring(L, -1, &len));
    char *copy = memcpy(memory_calloc(len + 1, 1), text, len);

    lua_pop(L, 1);
    return copy;
}

static void read_fault(lua_State *L, struct sim_fault *fault)
{
    READ_INT(fault, kind);
    READ_INT(fault, place);
    READ_INT(fault, other);
    READ(fault, one_way, lua_toboolean);
    READ_TEXT(fault, what);
    READ_TEXT(fault, needed);
    READ_INT(fault, times);
    READ_INT(fault, ms);
    READ(fault, value, lua_tonumber);
}

static void read_action(lua_State *L, struct scenario_action *action)
{
    READ_INT(action, kind);
    READ_INT(action, stub);
    READ_INT(action, restart_ms);
    READ(action, keep_records, lua_toboolean);
    READ_INT(action, journal);
    READ_INT(action, command);
    READ_INT(action, assumption);
    READ_INT(action, at);
    READ_INT(action, node);
    READ(action, force, lua_toboolean);
    READ_INT(action, ends_ms);
    READ_TEXT(action, reason);
    READ(action, down, lua_toboolean);
    READ_TEXT(action, name);
    READ_INT(action, since_ms);
    READ_INT(action, edit);
    READ_TEXT(action, settings);
    READ(action, second, lua_toboolean);
    lua_getfield(L, -1, "fault");
    read_fault(L, &action->fault);
    lua_pop(L, 1);
}

static void read_event(lua_State *L, struct scenario *scenario)
{
    struct scenario_event *event = &scenario->event[scenario->n_events++];

    READ_INT(event, line);
    READ_INT(event, when);
    READ_INT(event, at_ms);
    READ_TEXT(event, step);
    READ_INT(event, step_node);
    READ_INT(event, nth);
    lua_getfield(L, -1, "action");
    read_action(L, &event->action);
    lua_pop(L, 1);
}

static void read_expectation(lua_State *L, struct scenario *scenario)
{
    struct scenario_expect *expect = &scenario->expect[scenario->n_expects++];

    READ_INT(expect, line);
    READ_INT(expect, kind);
    READ_INT(expect, state);
    READ_INT(expect, node);
    READ_INT(expect, blocked);
    READ_INT(expect, never);
    READ_INT(expect, row);
    READ_INT(expect, from_ms);
    READ_INT(expect, to_ms);
    READ_INT(expect, by_ms);
    READ_INT(expect, at_most_ms);
    READ_INT(expect, least);
    READ_INT(expect, most);
    READ_TEXT(expect, text);
}

static void read_setting(lua_State *L, struct scenario *scenario)
{
    int i = scenario->n_sets++;

    scenario->set_name[i] = read_string_field(L, "name");
    scenario->set_value[i] = read_string_field(L, "value");
    lua_getfield(L, -1, "line");
    scenario->set_line[i] = (int)lua_tointeger(L, -1);
    lua_pop(L, 1);
}

static void read_stub(lua_State *L, struct scenario *scenario)
{
    struct sim_stub *stub = &scenario->stub[scenario->n_stubs++];

    READ_INT(stub, kind);
    READ_INT(stub, node);
    READ_INT(stub, code);
    stub->match = read_string_field(L, "match");
    stub->out = read_string_field(L, "out");
}

/* Reads the time of `begins`. */
static void read_beginning(lua_State *L, struct scenario *scenario)
{
    if (lua_getfield(L, -1, "begins") == LUA_TTABLE) {
        READ_INT(&scenario->begins, tm_year);
        READ_INT(&scenario->begins, tm_mon);
        READ_INT(&scenario->begins, tm_mday);
        READ_INT(&scenario->begins, tm_hour);
        READ_INT(&scenario->begins, tm_min);
        READ_INT(&scenario->begins, tm_sec);
    }
    lua_pop(L, 1);
}

static void read_serving_node(lua_State *L, struct scenario *scenario)
{
    scenario->serves[lua_tointeger(L, -1)] = true;
}

/* Calls `read_item` for each item of the list `name`. Returns false if it is missing. [-0, +0] */
static bool read_list(
    lua_State *L, const char *name, void (*read_item)(lua_State *, struct scenario *),
    struct scenario *scenario)
{
    bool found = lua_getfield(L, -1, name) == LUA_TTABLE;

    for (lua_Integer i = 1; found && i <= (lua_Integer)lua_rawlen(L, -1); i++) {
        lua_rawgeti(L, -1, i);
        read_item(L, scenario);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return found;
}

static void read_scenario(lua_State *L, struct reader *reader)
{
    struct scenario *scenario = reader->scenario = memory_calloc(1, sizeof *scenario);

    STORE(lua_pushstring, "file", reader->file);
    scenario->file = read_string_field(L, "file");
    scenario->name = read_string_field(L, "name");
    READ_INT(scenario, line);
    READ_INT(scenario, present_ms);
    READ_INT(scenario, end_ms);
    read_beginning(L, scenario);
    read_list(L, "stubs", read_stub, scenario);
    read_list(L, "events", read_event, scenario);
    read_list(L, "expects", read_expectation, scenario);
    read_list(L, "sets", read_setting, scenario);
    if (!read_list(L, "running", read_serving_node, scenario)) {
        scenario->serves[0] = true; /* by default, the preferred node serves at the start */
    }
}

/* ---- Reading ---------------------------------------------------------------------------- */

static int count_lines(const struct reader *reader)
{
    int line = 1;

    for (size_t i = 0; i + 1 < reader->len; i++) {
        line += reader->text[i] == '\n';
    }
    return line;
}

static void load_chunk(lua_State *L, const char *text, size_t len, const char *name)
{
    if (luaL_loadbufferx(L, text, len, name, "t") != LUA_OK) {
        hint_explain_syntax_error(L, text, len);
        lua_error(L);
    }
}

static int run_scenario_file(lua_State *L)
{
    struct reader *reader = get_reader(L);

    luaL_requiref(L, LUA_GNAME, luaopen_base, 1);
    luaL_requiref(L, LUA_MATHLIBNAME, luaopen_math, 1);
    luaL_requiref(L, LUA_TABLIBNAME, luaopen_table, 1);
    luaL_requiref(L, LUA_STRLIBNAME, luaopen_string, 1);
    lua_settop(L, 0);
    load_chunk(L, scenario_language, strlen(scenario_language), "=language.lua");
    push_definitions(L, reader->site);
    lua_call(L, 1, 2); /* returns the sandbox environment and check_scenario */
    load_chunk(L, reader->text, reader->len, "=" CHUNK_NAME);
    lua_pushvalue(L, 1);
    lua_setupvalue(L, -2, 1); /* _ENV */
    lua_sethook(L, enforce_instruction_limit, LUA_MASKCOUNT, HOOK_STEP);
    lua_call(L, 0, 1);
    lua_sethook(L, NULL, 0, 0);
    lua_pushinteger(L, count_lines(reader));
    lua_call(L, 2, 1);
    read_scenario(L, reader);
    return 0;
}

/* Converts the Lua error on the stack into an error that begins with the scenario's file name. */
static enum baton_err report_lua_error(struct reader *reader, int status, struct baton_error *error)
{
    const char *message = lua_isstring(reader->L, -1) ? lua_tostring(reader->L, -1)
                                                      : "the error value is not a string";

    if (status == LUA_ERRMEM) {
        return baton_fail(
            error, BATON_LIMIT, "%s:%d: the scenario file uses more than %zu MiB of memory",
            reader->file, reader->memory_line, MEMORY_MAX >> 20);
    }
    if (message[0] == CHUNK_NAME[0]) {
        return baton_fail(
            error, reader->instructions > INSTRUCTIONS_MAX ? BATON_LIMIT : BATON_INVALID, "%s%s",
            reader->file, message + 1);
    }
    return baton_fail(
        error, BATON_INVALID, "%s:%d: %s", reader->file, count_lines(reader), message);
}

enum baton_err scenario_read(
    const char *file, const char *text, size_t len, const struct site *site, struct scenario **out,
    struct baton_error *error)
{
    struct reader reader = {.file = file, .site = site, .len = len};
    enum baton_err err = BATON_OK;
    int status;

    reader.text = text;
    reader.L = lua_newstate(allocate, &reader);
    assert(reader.L != NULL); /* a new state takes far less than MEMORY_MAX */
    lua_pushcfunction(reader.L, run_scenario_file);
    status = lua_pcall(reader.L, 0, 0, 0);
    if (status != LUA_OK) {
        err = report_lua_error(&reader, status, error);
        scenario_free(reader.scenario);
    }
    lua_close(reader.L);
    *out = err == BATON_OK ? reader.scenario : NULL;
    return err;
}
