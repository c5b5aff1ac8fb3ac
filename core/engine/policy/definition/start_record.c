/* C functions with which start_record.lua saves the commands that started the resources. */
#include "base/text.h"
#include "engine/policy/host.h"
#include "engine/record_line.h"

#include <lauxlib.h>

void policy_bind_start_record(struct policy *policy, struct policy_start_record *record)
{
    policy->start_record = record;
}

static int push_line(lua_State *L, enum record_line line)
{
    const struct policy_start_record *record = host_get_policy(L)->start_record;
    size_t len;
    const char *text = record_line_find(record != NULL ? record->data : NULL, line, &len);

    if (len > 0) {
        lua_pushlstring(L, text, len);
    } else {
        lua_pushnil(L);
    }
    return 1;
}

static int replace_line(lua_State *L, enum record_line line)
{
    struct policy_start_record *record = host_get_policy(L)->start_record;
    const char *text = luaL_checkstring(L, 1);

    if (record != NULL && record_line_replace(&record->data, line, text)) {
        record->changed = true;
        host_get_policy(L)->memo_generation++; /* Verdicts read the record. */
    }
    return 0;
}

/* Pushes the saved resource start commands as a string, or nil if none. [-0, +1] MAY_THROW */
static int read_start_record(lua_State *L)
{
    return push_line(L, RECORD_LINE_STATE);
}

/* Replaces the saved resource start commands with the string argument. [-0, +0] MAY_THROW */
static int write_start_record(lua_State *L)
{
    return replace_line(L, RECORD_LINE_STATE);
}

/* The same two functions for observations.lua. */
static int read_observations(lua_State *L)
{
    return push_line(L, RECORD_LINE_OBSERVATIONS);
}

static int write_observations(lua_State *L)
{
    return replace_line(L, RECORD_LINE_OBSERVATIONS);
}

/* Pushes whether the saved resource start commands have reached the journal. [-0, +1] */
static int is_start_record_durable(lua_State *L)
{
    const struct policy *policy = host_get_policy(L);
    const struct policy_start_record *record = policy->start_record;

    if (record != NULL && record->changed && record->on_awaited != NULL) {
        record->on_awaited(record->arg);
    }
    lua_pushboolean(
        L, record == NULL || (!record->changed && policy->group->recorded_seq >= record->seq));
    return 1;
}

/* Implements set_pending(text, has_other_address). [-0, +0] MAY_THROW */
static int set_pending(lua_State *L)
{
    struct policy *policy = host_get_policy(L);

    text_copy(policy->pending, sizeof policy->pending, luaL_checkstring(L, 1));
    text_repair_utf8(policy->pending);
    if (lua_toboolean(L, 2)) {
        policy->has_reached_address = false;
        probes_rebuild_floating(L);
    }
    return 0;
}

const char *policy_pending_change(const struct policy *policy)
{
    return policy->pending;
}

static int call_track_pending(lua_State *L)
{
    lua_rawgeti(L, LUA_REGISTRYINDEX, host_get_policy(L)->function_ref[HOST_TRACK_PENDING]);
    lua_call(L, 0, 0);
    return 0;
}

void policy_update_pending(struct policy *policy)
{
    limits_reset_budget(policy);
    (void)host_call_protected(
        policy, call_track_pending, NULL, NULL); /* A status check shows errors. */
}

/* Implements Lua's core.hash(text): pushes a non-negative hash of the text. [-0, +1] MAY_THROW */
static int hash(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)(text_hash(TEXT_HASH, luaL_checkstring(L, 1)) >> 1));
    return 1;
}

void start_record_register_functions(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"read_start_record", read_start_record},
        {"write_start_record", write_start_record},
        {"read_observations", read_observations},
        {"write_observations", write_observations},
        {"is_start_record_durable", is_start_record_durable},
        {"set_pending", set_pending},
        {"hash", hash},
        {NULL, NULL},
    };

    luaL_setfuncs(L, functions, 0);
}
