/* Copies the tables of lua/policy/replies.lua into C, so that a probe runs without Lua, and judges
 * the result of a probe's request by them. Lua calls the same function. */
#include "base/names.h"
#include "base/text.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <limits.h>
#include <stdckdint.h>
#include <string.h>

static const char REPLIES_TYPE[] = "replies";

struct reply_row {
    int from, to;
    enum group_reply reply;
    bool needs_pass, needs_failure; /* of the request */
    bool needs_refusal;
    int within_ms;   /* 0: after any time */
    char phrase[24]; /* a part of a mail server's last line, in any case */
};

struct policy_replies {
    int count;
    struct reply_row row[] __attribute__((counted_by(count)));
};

/* ---- Judging ---- */

static bool matches(const struct reply_row *row, const struct world_result *result)
{
    bool has_passed = result->outcome == WORLD_OK;
    bool is_other_end = has_passed ? row->needs_failure : row->needs_pass;
    bool is_late = row->within_ms > 0 && result->latency_us >= row->within_ms * INT64_C(1000);

    if (result->code < row->from || result->code > row->to || is_other_end || is_late ||
        (row->needs_refusal && !result->refused)) {
        return false;
    }
    return row->phrase[0] == '\0' || strcasestr(result->out, row->phrase) != nullptr;
}

static enum group_reply find_reply(
    const struct policy_replies *replies, const struct world_result *result)
{
    if (result->outcome == WORLD_UNKNOWN) {
        return GROUP_REPLY_NONE;
    }
    if (result->misfit) {
        return GROUP_REPLY_MISFIT;
    }
    for (int i = 0; i < replies->count; i++) {
        if (matches(&replies->row[i], result)) {
            enum group_reply reply = replies->row[i].reply;
            bool needs_body = reply == GROUP_REPLY_OK || reply == GROUP_REPLY_REDIRECT;

            return needs_body && result->bad_body ? GROUP_REPLY_ERROR : reply;
        }
    }
    if (result->outcome == WORLD_OK) {
        return GROUP_REPLY_OK;
    }
    if (result->refused) {
        return GROUP_REPLY_CLOSED;
    }
    return result->code > 0 ? GROUP_REPLY_FAILED : GROUP_REPLY_NONE;
}

struct policy_result policy_judge_reply(
    const struct policy *policy, const struct policy_replies *replies,
    const struct world_result *result)
{
    enum group_reply reply = find_reply(replies, result);
    /* The exit code 1 is a generic failure. */
    bool shows_code = reply != GROUP_REPLY_OK && reply != GROUP_REPLY_NONE && result->code > 1;
    struct policy_result judged = {
        .outcome = GROUP_OK,
        .reply = reply,
        .latency_us = result->latency_us,
        .value = shows_code ? result->code : 0,
        .lacks_value = result->outcome == WORLD_UNKNOWN,
        .detail = result->detail,
    };

    if (policy->table.rules.reply[reply].outcome == GROUP_REPLY_AS_ENDED) {
        judged.outcome = (enum group_outcome)result->outcome;
    } else if (policy->table.rules.reply[reply].outcome == GROUP_REPLY_FAILS) {
        judged.outcome = GROUP_FAIL;
    }
    return judged;
}

/* ---- Reading the tables ---- */

/* [-0, +0] MAY_THROW */
static struct reply_row read_row(lua_State *L, int index)
{
    static const char *const ends[] = {"any", "passed", "failed", nullptr};
    int end = table_get_choice(L, index, "request", ends, 0);
    struct reply_row row = {
        .from = table_get_int(L, index, "from", 0, 0, INT_MAX),
        .to = table_get_int(L, index, "to", 0, 0, INT_MAX),
        .reply = (enum group_reply)table_get_choice(L, index, "reply", group_reply_names, 0),
        .needs_pass = end == 1,
        .needs_failure = end == 2,
        .needs_refusal = table_get_bool(L, index, "refused", false),
        .within_ms = 1000 * table_get_int(L, index, "within", 0, 0, 3600),
    };

    if (lua_getfield(L, index, "text") == LUA_TSTRING) {
        text_copy(row.phrase, sizeof row.phrase, lua_tostring(L, -1));
    }
    lua_pop(L, 1);
    return row;
}

/* core.compile_replies(rows) [-0, +1] MAY_THROW */
static int compile_replies(lua_State *L)
{
    struct policy_replies *replies;
    size_t size;
    int count;

    luaL_checktype(L, 1, LUA_TTABLE);
    if (ckd_add(&count, lua_rawlen(L, 1), 0) || ckd_mul(&size, count, sizeof replies->row[0]) ||
        ckd_add(&size, size, sizeof *replies)) {
        return luaL_error(L, "too many replies");
    }
    replies = lua_newuserdatauv(L, size, 0);
    replies->count = count;
    for (int i = 0; i < count; i++) {
        lua_rawgeti(L, 1, i + 1);
        replies->row[i] = read_row(L, lua_gettop(L));
        lua_pop(L, 1);
    }
    luaL_newmetatable(L, REPLIES_TYPE);
    lua_setmetatable(L, -2);
    return 1;
}

/* core.judge_reply(compiled, result): returns true, false or nil, and the reply's name.
 * [-0, +2] MAY_THROW */
static int judge_reply(lua_State *L)
{
    const struct policy_replies *replies = luaL_checkudata(L, 1, REPLIES_TYPE);
    struct world_result result = {.outcome = WORLD_UNKNOWN};

    luaL_checktype(L, 2, LUA_TTABLE);
    if (table_get_bool(L, 2, "ok", false)) {
        result.outcome = WORLD_OK;
    } else if (table_get_bool(L, 2, "failed", false)) {
        result.outcome = WORLD_FAIL;
    }
    result.code = table_get_int(L, 2, "code", -1, INT_MIN, INT_MAX);
    result.refused = table_get_bool(L, 2, "refused", false);
    result.misfit = table_get_bool(L, 2, "misfit", false);
    result.bad_body = table_get_bool(L, 2, "bad_body", false);
    lua_getfield(L, 2, "latency");
    result.latency_us = (int64_t)(lua_tonumber(L, -1) * 1e6);
    result.out = lua_getfield(L, 2, "out") == LUA_TSTRING ? lua_tostring(L, -1) : "";

    struct policy_result judged = policy_judge_reply(host_get_policy(L), replies, &result);

    if (judged.outcome == GROUP_UNKNOWN) {
        lua_pushnil(L);
    } else {
        lua_pushboolean(L, judged.outcome == GROUP_OK);
    }
    lua_pushstring(L, group_reply_names[judged.reply]);
    return 2;
}

void replies_register_functions(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"compile_replies", compile_replies},
        {"judge_reply", judge_reply},
        {},
    };

    luaL_setfuncs(L, functions, 0);
}

const struct policy_replies *replies_read_probe(lua_State *L, int index)
{
    const struct policy_replies *replies;

    lua_rawgeti(L, LUA_REGISTRYINDEX, host_get_policy(L)->function_ref[HOST_REPLIES]);
    lua_pushvalue(L, index);
    lua_call(L, 1, 2);
    if (lua_isnil(L, -2)) {
        table_raise_error(L, index, "%s", lua_tostring(L, -1));
    }
    lua_pop(L, 1);
    replies = luaL_checkudata(L, -1, REPLIES_TYPE);
    luaL_ref(L, LUA_REGISTRYINDEX); /* keeps them from garbage collection */
    return replies;
}

void replies_read_meanings(lua_State *L, int index)
{
    static const char *const outcomes[] = {"as_ended", "pass", "warn", "fail", nullptr};
    struct group_rules *rules = &host_get_policy(L)->table.rules;

    lua_getfield(L, index, "replies");
    for (int i = 0; i < GROUP_REPLIES; i++) {
        if (!lua_istable(L, -1) || lua_getfield(L, -1, group_reply_names[i]) != LUA_TTABLE) {
            table_raise_error(L, index, "replies.lua lacks the reply %s", group_reply_names[i]);
        }

        int row = lua_gettop(L);

        rules->reply[i] = (struct group_reply_rules){
            .outcome = (enum group_reply_outcome)table_get_choice(L, row, "outcome", outcomes, 0),
            .is_error = table_get_bool(L, row, "error", false),
            .asks_witness = table_get_bool(L, row, "witness", false),
            .asks_sessions = table_get_bool(L, row, "sessions", false),
            .asks_peers = table_get_bool(L, row, "peers", false),
            .asks_write = table_get_bool(L, row, "write", false),
        };
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}
