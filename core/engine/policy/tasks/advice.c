/* The primitives of lua/util/advice_text.lua, which keeps a server's text out of advice.
 *
 * A check may cut an answer up before it puts a part into its advice. So the host records which
 * pairs of adjacent bytes the answers had. That takes constant space, however long they are. */
#include "engine/policy/host.h"

#include "base/memory.h"
#include "base/text.h"

#include <lauxlib.h>
#include <string.h>

/* A byte followed by 0 stands for that byte in any place. */
struct advice_pairs {
    uint8_t bits[256][256 / 8];
};

static void add_pair(struct advice_pairs *pairs, unsigned char first, unsigned char second)
{
    pairs->bits[first][second / 8] |= (uint8_t)(1 << second % 8);
}

static bool has_pair(const struct advice_pairs *pairs, unsigned char first, unsigned char second)
{
    return (pairs->bits[first][second / 8] & 1 << second % 8) != 0;
}

static void add_text(struct advice_pairs *pairs, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        add_pair(pairs, (unsigned char)text[i], 0);
        if (i > 0) {
            add_pair(pairs, (unsigned char)text[i - 1], (unsigned char)text[i]);
        }
    }
}

void advice_record_answer(struct policy_task *task, const struct world_result *result)
{
    struct policy_task *root = task_find_root(task);

    if (root->entry != POLICY_CHECK) {
        return;
    }
    if (root->answered == NULL) {
        root->answered = memory_calloc(1, sizeof *root->answered);
    }
    add_text(root->answered, result->out, result->out_len);
    add_text(root->answered, result->err, result->err_len);
    add_text(root->answered, result->detail, strlen(result->detail));
}

/* Implements core.is_plain(word). MAY_THROW */
static int core_is_plain(lua_State *L)
{
    size_t len;
    const char *word = luaL_checklstring(L, 1, &len);

    lua_pushboolean(L, strlen(word) == len && text_is_plain(word));
    return 1;
}

/* Returns true if the byte `at` of the word is special, and an answer had it with a neighbour. */
static bool is_repeated(const struct advice_pairs *pairs, const char *word, size_t at)
{
    const unsigned char *c = (const unsigned char *)word + at;
    bool follows = at > 0 && has_pair(pairs, c[-1], c[0]);
    bool has_next = c[1] != '\0' || at == 0;

    if (text_is_plain((const char[]){'a', word[at], 'a', '\0'})) {
        return false;
    }
    return follows || (has_next && has_pair(pairs, c[0], c[1]));
}

/* Implements core.repeats_answer(word): whether the running check has read a special character of
 * the word in an answer. MAY_THROW */
static int core_repeats_answer(lua_State *L)
{
    struct policy_task *task = host_get_policy(L)->current;
    const struct advice_pairs *pairs = task != NULL ? task_find_root(task)->answered : NULL;
    const char *word = luaL_checkstring(L, 1);
    bool repeats = false;

    for (size_t i = 0; pairs != NULL && word[i] != '\0'; i++) {
        repeats = repeats || is_repeated(pairs, word, i);
    }
    lua_pushboolean(L, repeats);
    return 1;
}

void advice_register_functions(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"is_plain", core_is_plain},
        {"repeats_answer", core_repeats_answer},
        {NULL, NULL},
    };

    luaL_setfuncs(L, functions, 0);
}
