#include "base/memory.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#define STEP_MAX  500 /* instructions between two calls of the hook */
#define STEP_SLOW 20  /* instructions between two calls of the hook if they are slow */

/* One instruction can go through all of a text, and that takes 7 ns a byte where they are zeros:
 * Lua compares from one to the next. So the hook comes the sooner the longer the texts are that
 * live. */
#define LONG_TEXT  ((size_t)4 << 10)
#define STEP_BYTES ((size_t)256 << 10) /* at most, between two calls */

/* Some instructions work long: two texts of a megabyte are compared in one. So besides the
 * instructions the processor's time is watched, where the world can tell it: after PATIENCE_MS by
 * the clock, which costs next to nothing to ask, the time that the script itself uses is counted.
 * What a single look sees is counted up to GLANCE_NS only: more was the machine, standing still.
 * Whatever makes a large block is looked at at once. */
#define PATIENCE_MS     10
#define GLANCE_NS       (8 * 1000000)
#define HOLD_NS         (10 * 1000000)
#define HOLD_SAVING_NS  (200 * 1000000)
#define HOLD_LOADING_NS ((int64_t)1000 * 1000000)
#define LOADING_GLANCE  256 /* instructions; they are counted one by one then */
#define LARGE_BLOCK     ((size_t)64 << 10)

/* Who broke a limit rests so many times as long as that took. */
#define REST_TIMES  20
#define REST_MAX_MS 1000

static bool room_for_birth(struct policy *policy)
{
    int size = policy->size_births == 0 ? 256 : policy->size_births * 2;

    if (policy->n_births < policy->size_births) {
        return true;
    }
    if (size > HOST_BIRTHS_MAX) {
        return false;
    }
    policy->births = memory_resize(policy->births, (size_t)size * sizeof policy->births[0]);
    policy->size_births = size;
    return true;
}

/* While a policy is loaded, every table is noted with the line that makes it, so that an
 * error in `{ from = "Standby", to = "Active" }` can name that line. Lua tells the
 * allocator what kind of object a new block is for. */
static void note_birth(struct policy *policy, const void *table)
{
    lua_Debug ar = {.source = ""};
    struct host_birth *birth;
    int level;

    if (!policy->loading || policy->running == NULL || !room_for_birth(policy)) {
        return;
    }
    for (level = 0; lua_getstack(policy->running, level, &ar); level++) {
        lua_getinfo(policy->running, "Sl", &ar);
        if (ar.currentline > 0) {
            break;
        }
        ar.source = "";
    }
    for (int i = 0; i < policy->n_files; i++) {
        if (ar.source[0] == '@' && strcmp(ar.source + 1, policy->file[i]) == 0) {
            birth = &policy->births[policy->n_births++];
            *birth = (struct host_birth){
                .table = table, .file = i, .line = ar.currentline, .pending = level == 0};
            return;
        }
    }
}

/* Lua gives the instruction that makes a table the line of the word before its brace; the
 * next instruction is on the line of its first field. */
static void settle_births(struct policy *policy, lua_State *L, lua_Debug *ar)
{
    for (int i = policy->n_births - 1; i >= 0 && policy->births[i].pending; i--) {
        lua_getinfo(L, "l", ar);
        policy->births[i].line = ar->currentline;
        policy->births[i].pending = false;
    }
}

/* Lua finds integer keys that differ by the right number all in one place, and moves them one by
 * one past each other when a table grows: 17 ms at this many, four times that at twice as many. */
#define KEYS_MAX  8192
#define KEY_BYTES 24 /* of a slot for a key, see Node in Lua's lobject.h */

/* The buffers in which functions of C build a text can be as large; in a script's own instructions
 * it is a table. */
static bool is_crowd(lua_State *running, size_t wanted)
{
    size_t slots = wanted / KEY_BYTES;
    lua_Debug ar;

    return slots > KEYS_MAX && slots * KEY_BYTES == wanted && (slots & (slots - 1)) == 0 &&
           running != NULL && lua_getstack(running, 0, &ar) && lua_getinfo(running, "S", &ar) &&
           *ar.what != 'C';
}

static void find_longest(struct host_limits *limits)
{
    limits->longest = 0;
    for (int i = 0; i < limits->n_texts; i++) {
        if (limits->text[i].size > limits->longest) {
            limits->longest = limits->text[i].size;
        }
    }
}

static void text_lives(struct host_limits *limits, const void *block, size_t size)
{
    if (limits->n_texts == limits->size_texts) {
        limits->size_texts = limits->size_texts == 0 ? 8 : 2 * limits->size_texts;
        limits->text =
            memory_resize(limits->text, (size_t)limits->size_texts * sizeof limits->text[0]);
    }
    limits->text[limits->n_texts++] = (struct host_text){block, size};
    limits->longest = size > limits->longest ? size : limits->longest;
}

static void text_dies(struct host_limits *limits, const void *block)
{
    int i;

    for (i = 0; i < limits->n_texts && limits->text[i].block != block; i++) {
    }
    if (i < limits->n_texts) {
        limits->text[i] = limits->text[--limits->n_texts];
        find_longest(limits);
    }
}

static bool may_have(struct host_limits *limits, bool is_string, size_t old, size_t wanted)
{
    limits->crowded = false;
    return limits->memory - old + wanted <= limits->memory_max &&
           limits->churn + (wanted - old) <= limits->churn_max &&
           (!is_string || wanted <= HOST_STRING_MAX);
}

static void count_instructions(lua_State *L, lua_Debug *ar);

void *limits_alloc(void *arg, void *block, size_t old_size, size_t new_size)
{
    struct policy *policy = arg;
    struct host_limits *limits = &policy->limits;
    size_t old = block != NULL ? old_size : 0;
    bool is_text = block == NULL && old_size == LUA_TSTRING;
    void *made;

    if (new_size == 0) {
        if (old >= LONG_TEXT && limits->n_texts > 0) {
            text_dies(limits, block);
        }
        memory_free(block);
        limits->memory -= old;
        return NULL;
    }
    if (new_size > old) {
        if (!may_have(limits, is_text, old, new_size)) {
            return NULL;
        }
        if (block == NULL && old_size == 0 && is_crowd(policy->running, new_size)) {
            limits->crowded = true;
            return NULL;
        }
        limits->churn += new_size - old;
    }
    made = memory_resize(block, new_size);
    if (is_text && new_size >= LONG_TEXT) {
        text_lives(limits, made, new_size);
    }
    limits->memory = limits->memory - old + new_size;
    if ((new_size >= LARGE_BLOCK || (is_text && new_size >= LONG_TEXT)) &&
        policy->running != NULL && !policy->loading) {
        lua_sethook(
            policy->running, count_instructions, LUA_MASKCOUNT,
            1); /* which is made for signals, too */
    }
    if (block == NULL && old_size == LUA_TTABLE) {
        note_birth(policy, made);
    }
    return made;
}

/* Leave the coroutine for good. An error would be caught by each pcall on the way, and there can be
 * thousands, each of which looks through the whole stack; a yield leaves all of them at once. Where
 * none is possible C's own stack limits how many there are. Within the hook a yield returns, and
 * takes place after it. [-0, +0] MAY_THROW */
static int leave(lua_State *L)
{
    if (lua_isyieldable(L)) {
        return lua_yield(L, 0);
    }
    lua_pushliteral(L, "limit reached");
    return lua_error(L);
}

/* [-0, +0] MAY_THROW, always does but in the hook */
static int break_off(lua_State *L)
{
    struct policy *policy = host_policy(L);
    struct host_limits *limits = &policy->limits;
    char where[HOST_FILE_MAX + 16];

    if (!limits->broken) {
        limits->broken = true;
        run_where(L, false, where, sizeof where);
        snprintf(
            limits->why, sizeof limits->why, "%s: used up its budget of %d instructions", where,
            limits->instructions_max);
    }
    return leave(L);
}

/* Has the script held everybody up? [-0, +0] MAY_THROW */
static void look_at_clock(lua_State *L)
{
    struct policy *policy = host_policy(L);
    struct host_limits *limits = &policy->limits;
    int64_t now_ms = world_now_ms(policy->world), now_ns;

    if (now_ms - limits->began_ms < PATIENCE_MS || now_ms == limits->seen_ms) {
        return;
    }
    limits->seen_ms = now_ms;
    if (!limits->slow) {
        limits->slow = true;
        limits->seen_ns = world_meter_ns(policy->world);
        return;
    }
    now_ns = world_meter_ns(policy->world);
    limits->slow_ns += now_ns - limits->seen_ns < GLANCE_NS ? now_ns - limits->seen_ns : GLANCE_NS;
    limits->seen_ns = now_ns;
    if (limits->slow_ns > (policy->loading ? HOLD_LOADING_NS
                           : limits->saves ? HOLD_SAVING_NS
                                           : HOLD_NS) &&
        !limits->broken) {
        char where[HOST_FILE_MAX + 16];

        limits->broken = true;
        run_where(L, false, where, sizeof where);
        snprintf(
            limits->why, sizeof limits->why,
            "%s: used up its budget of time with few but slow instructions", where);
    }
}

void limits_pace(lua_State *L)
{
    const struct host_limits *limits = &host_policy(L)->limits;
    int step = limits->slow && limits->step > STEP_SLOW ? STEP_SLOW : limits->step;
    int long_step = limits->longest > 0 ? (int)(STEP_BYTES / limits->longest) : step;

    step = long_step < step ? long_step : step;
    step = step < 1 ? 1 : step;

    if (lua_gethookcount(L) != step) {
        lua_sethook(L, count_instructions, LUA_MASKCOUNT, step);
    }
}

static void count_instructions(lua_State *L, lua_Debug *ar)
{
    struct policy *policy = host_policy(L);
    struct host_limits *limits = &policy->limits;
    int step = lua_gethookcount(L);

    if (policy->loading) {
        settle_births(policy, L, ar);
    }
    limits->left -= step;
    limits->instructions += step;
    if (!policy->loading || limits->left % LOADING_GLANCE == 0) {
        look_at_clock(L);
    }
    limits_pace(L);
    if (limits->left < 0 || limits->broken) {
        break_off(L);
    }
}

void limits_watch(lua_State *L)
{
    struct policy *policy = host_policy(L);
    struct host_limits *limits = &policy->limits;

    limits->step = limits->instructions_max / 8;
    if (limits->step > STEP_MAX) {
        limits->step = STEP_MAX;
    }
    if (limits->step < 1 || policy->loading) {
        limits->step = 1; /* every instruction, see settle_births */
    }
    lua_sethook(L, count_instructions, LUA_MASKCOUNT, limits->step);
}

void limits_refill(struct policy *policy)
{
    struct host_limits *limits = &policy->limits;

    limits->left = limits->instructions_max;
    limits->churn = 0;
    limits->broken = false;
    limits->slow = false;
    limits->slow_ns = 0;
    limits->saves = false;
    limits->began_ms = world_now_ms(policy->world);
    limits->entries++;
}

void limits_charge(lua_State *L, lua_Integer n)
{
    struct host_limits *limits = &host_policy(L)->limits;

    look_at_clock(L);
    if (n > limits->left || limits->broken) {
        break_off(L);
    }
    if (n > 0) {
        limits->left -= n;
    }
}

void limits_charge_texts(lua_State *L)
{
    size_t len = 0;

    for (int i = lua_gettop(L); i > 0; i--) {
        len += lua_type(L, i) == LUA_TSTRING ? lua_rawlen(L, i) : 0;
    }
    limits_charge(L, (lua_Integer)(len / LIMITS_BYTES));
}

int64_t limits_rest_until_ms(const struct policy *policy)
{
    const struct host_limits *limits = &policy->limits;
    int64_t now_ms = world_now_ms(policy->world), took_ms = now_ms - limits->began_ms;

    if (!limits->broken) {
        return now_ms;
    }
    return now_ms + (took_ms < REST_MAX_MS / REST_TIMES ? took_ms * REST_TIMES : REST_MAX_MS);
}

void limits_say_cap(const struct host_limits *limits, char *text, size_t size)
{
    if (limits->crowded) {
        snprintf(text, size, "a table has more than %d keys besides its list", KEYS_MAX);
    } else {
        snprintf(text, size, "reached its memory cap of %zu bytes", limits->memory_max);
    }
}

void limits_rethrow(lua_State *L, int status)
{
    struct policy *policy = host_policy(L);
    struct host_limits *limits = &policy->limits;
    char where[HOST_FILE_MAX + 16], cap[80];

    if (status == LUA_ERRMEM && !limits->broken) {
        limits->broken = true;
        run_where(L, false, where, sizeof where);
        limits_say_cap(limits, cap, sizeof cap);
        snprintf(limits->why, sizeof limits->why, "%s: %s", where, cap);
    }
    if (limits->broken) {
        leave(L);
    }
}

static const struct host_birth *find_birth(const struct policy *policy, const void *table)
{
    /* The newest first: an address may have been used before. */
    for (int i = policy->n_births - 1; i >= 0; i--) {
        if (policy->births[i].table == table) {
            return &policy->births[i];
        }
    }
    return NULL;
}

bool limits_birth(lua_State *L, int index, const char **file, int *line)
{
    struct policy *policy = host_policy(L);
    const struct host_birth *birth = find_birth(policy, lua_topointer(L, index));

    if (birth == NULL) {
        return false;
    }
    *file = policy->file[birth->file];
    *line = birth->line;
    return true;
}

void limits_adopt(lua_State *L, int index, int copy)
{
    struct policy *policy = host_policy(L);
    const struct host_birth *birth = find_birth(policy, lua_topointer(L, index));

    if (birth != NULL) {
        struct host_birth adopted = *birth; /* making room moves it */

        adopted.table = lua_topointer(L, copy);
        if (room_for_birth(policy)) {
            policy->births[policy->n_births++] = adopted;
        }
    }
}
