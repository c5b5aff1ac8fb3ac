/* The primitives of lua/start_record.lua. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <string.h>

void policy_bind_start_record(struct policy *policy, struct policy_start_record *record)
{
    policy->start_record = record;
}

/* extend_time_budget(): a record of 96 resources takes longer than a policy may. [-0, +0] */
static int extend_time_budget(lua_State *L)
{
    host_policy(L)->limits.saves = true;
    return 0;
}

/* read_start_record() → text or nil. [-0, +1] MAY_THROW */
static int read_start_record(lua_State *L)
{
    const struct policy_start_record *record = host_policy(L)->start_record;

    lua_pushstring(L, record != NULL ? record->data : NULL);
    return 1;
}

/* write_start_record(text). [-0, +0] MAY_THROW */
static int write_start_record(lua_State *L)
{
    struct policy_start_record *record = host_policy(L)->start_record;
    const char *text = luaL_checkstring(L, 1);

    if (strlen(text) > POLICY_START_RECORD_MAX) {
        return run_blame(
            L, "the commands of the resources take more than %d bytes: put long scripts into files",
            POLICY_START_RECORD_MAX);
    }
    if (record != NULL && (record->data == NULL || strcmp(record->data, text) != 0)) {
        memory_set_text(&record->data, text);
        record->changed = true;
    }
    return 0;
}

/* [-0, +1] */
static int is_start_record_durable(lua_State *L)
{
    const struct policy *policy = host_policy(L);
    const struct policy_start_record *record = policy->start_record;

    if (record != NULL && record->changed && record->on_awaited != NULL) {
        record->on_awaited(record->arg);
    }
    lua_pushboolean(
        L, record == NULL || (!record->changed && policy->group->recorded_seq >= record->seq));
    return 1;
}

/* ssh_user(node) → as in struct site. [-0, +1] MAY_THROW */
static int push_ssh_user(lua_State *L)
{
    int node = view_node(L, 1);

    luaL_argcheck(L, node != GROUP_NOBODY, 1, "not a node");
    lua_pushstring(L, host_policy(L)->site->ssh_user[node]);
    return 1;
}

/* operation_on(node) → "start", "fence" and so on, or nil; and whether it is a fence drill.
 * [-0, +2] MAY_THROW */
static int push_operation(lua_State *L)
{
    const struct group_operation *operation = &host_policy(L)->group->operation;

    lua_pushstring(
        L, operation->row != NULL && operation->node == view_node(L, 1)
               ? decision_operation_name(operation->row->order)
               : NULL);
    lua_pushboolean(L, operation->row != NULL && operation->row->needs == DECISION_DRILL);
    return 2;
}

/* hash(text) → integer. [-0, +1] MAY_THROW */
static int push_hash(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)(text_hash(TEXT_HASH, luaL_checkstring(L, 1)) >> 1));
    return 1;
}

void start_record_register(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"extend_time_budget", extend_time_budget},
        {"read_start_record", read_start_record},
        {"write_start_record", write_start_record},
        {"is_start_record_durable", is_start_record_durable},
        {"ssh_user", push_ssh_user},
        {"operation_on", push_operation},
        {"hash", push_hash},
        {NULL, NULL},
    };

    luaL_setfuncs(L, functions, 0);
}
