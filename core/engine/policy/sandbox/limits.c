#include "base/memory.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

#define STEP_MAX  500 /* most instructions between two calls of the count hook */
#define STEP_SLOW 20  /* instructions between two calls of the count hook in a slow Lua call */

/* One instruction can scan a whole string, at up to 7 ns a byte (Lua compares zero bytes one at a
 * time). So the count hook runs more often while long strings are allocated. */
#define LONG_TEXT  ((size_t)4 << 10)
#define STEP_BYTES ((size_t)256 << 10) /* most string bytes scanned between two hook calls */

/* Some instructions are slow, such as comparing two 1 MB strings, so CPU time is limited too if it
 * can be measured. Measuring begins after CPU_CHECK_AFTER_MS by the cheaper clock. One sample
 * counts for at most SAMPLE_MAX_NS, because more means that the machine stalled. A large allocation
 * triggers a check at once.
 *
 * Exceeding a limit blocks the group, so a slow or busy machine must not cause it. Modules need
 * milliseconds for some calls, such as quoting long scripts, and have a much higher limit than the
 * code in the policy's own file. */
#define CPU_CHECK_AFTER_MS 10
#define SAMPLE_MAX_NS      (8 * 1000000)
#define CPU_MAX_OWN_NS     (10 * 1000000)
#define CPU_MAX_NS         (200 * 1000000)
#define CPU_MAX_LOADING_NS ((int64_t)1000 * 1000000)
#define LOADING_CHECK_STEP 256 /* instructions between two time checks during loading */
#define LARGE_BLOCK        ((size_t)64 << 10)

/* A policy that exceeded a limit is paused for this multiple of the time that it used. */
#define BACKOFF_FACTOR 20
#define BACKOFF_MAX_MS 1000

static bool grow_origins(struct policy *policy)
{
    int size = policy->size_origins == 0 ? 256 : policy->size_origins * 2;

    if (policy->n_origins < policy->size_origins) {
        return true;
    }
    if (size > HOST_ORIGINS_MAX) {
        return false;
    }
    policy->origins = memory_resize(policy->origins, (size_t)size * sizeof policy->origins[0]);
    policy->size_origins = size;
    return true;
}

/* Records the line that creates a table during loading, so that an error in the table can name that
 * line. The allocator can do this because Lua passes it the type of each new object. */
static void record_origin(struct policy *policy, const void *table)
{
    lua_Debug ar = {.source = ""};
    struct host_table_origin *origin;
    int level;

    if (!policy->loading || policy->running == NULL || !grow_origins(policy)) {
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
            origin = &policy->origins[policy->n_origins++];
            *origin = (struct host_table_origin){
                .table = table, .place = {policy->file[i], ar.currentline}, .pending = level == 0};
            return;
        }
    }
}

/* Corrects the lines of new tables. Lua attributes the instruction that creates a table to the
 * token before the brace, but the next instruction to the line of the first field. */
static void correct_origins(struct policy *policy, lua_State *L, lua_Debug *ar)
{
    for (int i = policy->n_origins - 1; i >= 0 && policy->origins[i].pending; i--) {
        lua_getinfo(L, "l", ar);
        policy->origins[i].place.line = ar->currentline;
        policy->origins[i].pending = false;
    }
}

/* Limit on a table's hash keys. Integer keys can be chosen to collide, which makes a rehash
 * quadratic: 17 ms for this many keys. */
#define KEYS_MAX  8192
#define KEY_BYTES 24 /* size of a hash slot: see Node in Lua's lobject.h */

/* Returns true if the allocation is a table's hash part with more than KEYS_MAX slots. String
 * buffers of C functions can have the same size, so only allocations by Lua code count. */
static bool is_table_too_large(lua_State *running, size_t wanted)
{
    size_t slots = wanted / KEY_BYTES;
    lua_Debug ar;

    return slots > KEYS_MAX && slots * KEY_BYTES == wanted && (slots & (slots - 1)) == 0 &&
           running != NULL && lua_getstack(running, 0, &ar) && lua_getinfo(running, "S", &ar) &&
           *ar.what != 'C';
}

static void update_longest_string(struct host_limits *limits)
{
    limits->longest = 0;
    for (int i = 0; i < limits->n_texts; i++) {
        if (limits->text[i].size > limits->longest) {
            limits->longest = limits->text[i].size;
        }
    }
}

static void track_long_string(struct host_limits *limits, const void *block, size_t size)
{
    if (limits->n_texts == limits->size_texts) {
        limits->size_texts = limits->size_texts == 0 ? 8 : 2 * limits->size_texts;
        limits->text =
            memory_resize(limits->text, (size_t)limits->size_texts * sizeof limits->text[0]);
    }
    limits->text[limits->n_texts++] = (struct host_text){block, size};
    limits->longest = size > limits->longest ? size : limits->longest;
}

static void untrack_long_string(struct host_limits *limits, const void *block)
{
    int i;

    for (i = 0; i < limits->n_texts && limits->text[i].block != block; i++) {
    }
    if (i < limits->n_texts) {
        limits->text[i] = limits->text[--limits->n_texts];
        update_longest_string(limits);
    }
}

static bool is_allocation_allowed(
    struct host_limits *limits, bool is_string, size_t old, size_t wanted)
{
    limits->too_many_keys = false;
    return limits->memory - old + wanted <= limits->memory_max &&
           limits->churn + (wanted - old) <= limits->churn_max &&
           (!is_string || wanted <= HOST_STRING_MAX);
}

static void on_count_hook(lua_State *L, lua_Debug *ar);

void *limits_alloc(void *arg, void *block, size_t old_size, size_t new_size)
{
    struct policy *policy = arg;
    struct host_limits *limits = &policy->limits;
    size_t old = block != NULL ? old_size : 0;
    bool is_text = block == NULL && old_size == LUA_TSTRING;
    void *made;

    if (new_size == 0) {
        if (old >= LONG_TEXT && limits->n_texts > 0) {
            untrack_long_string(limits, block);
        }
        memory_free(block);
        limits->memory -= old;
        return NULL;
    }
    if (new_size > old) {
        if (!is_allocation_allowed(limits, is_text, old, new_size)) {
            return NULL;
        }
        if (block == NULL && old_size == 0 && is_table_too_large(policy->running, new_size)) {
            limits->too_many_keys = true;
            return NULL;
        }
        limits->churn += new_size - old;
    }
    made = memory_resize(block, new_size);
    if (is_text && new_size >= LONG_TEXT) {
        track_long_string(limits, made, new_size);
    }
    limits->memory = limits->memory - old + new_size;
    if ((new_size >= LARGE_BLOCK || (is_text && new_size >= LONG_TEXT)) &&
        policy->running != NULL && !policy->loading) {
        lua_sethook(
            policy->running, on_count_hook, LUA_MASKCOUNT,
            1); /* lua_sethook is safe in the allocator: it is even async-signal-safe */
    }
    if (block == NULL && old_size == LUA_TTABLE) {
        record_origin(policy, made);
    }
    return made;
}

/* Abandons the coroutine, by a yield if possible. An error would be caught by every enclosing
 * pcall; there can be thousands, and each scans the whole stack. If no yield is possible, the C
 * stack limits their number. Inside the hook, lua_yield returns and takes effect after the hook.
 * [-0, +0] MAY_THROW */
static int abort_coroutine(lua_State *L)
{
    if (lua_isyieldable(L)) {
        return lua_yield(L, 0);
    }
    lua_pushliteral(L, "limit reached");
    return lua_error(L);
}

/* Records the first limit that the current Lua call has exceeded, and where. [-0, +0] */
static void mark_exceeded(lua_State *L, const char *why)
{
    struct host_limits *limits = &host_get_policy(L)->limits;
    char where[HOST_FILE_MAX + 16];

    if (!limits->broken) {
        limits->broken = true;
        host_format_location(L, false, where, sizeof where);
        snprintf(limits->why, sizeof limits->why, "%s: %s", where, why);
    }
}

/* Aborts a script that has exceeded its budget. [-0, +0] MAY_THROW; returns only in the hook */
static int abort_script(lua_State *L)
{
    char why[80];

    snprintf(
        why, sizeof why, "the policy used up its budget of %d instructions",
        host_get_policy(L)->limits.instructions_max);
    mark_exceeded(L, why);
    return abort_coroutine(L);
}

/* Returns true if the innermost Lua function outside the prelude belongs to a module. [-0, +0] */
static bool is_module_running(lua_State *L)
{
    const struct policy *policy = host_get_policy(L);
    lua_Debug ar;

    for (int level = 0; lua_getstack(L, level, &ar) && lua_getinfo(L, "S", &ar); level++) {
        if (ar.source[0] == '@' && strcmp(ar.source + 1, policy->file[0]) != 0) {
            return strcmp(ar.source + 1, policy->file[1]) != 0;
        }
    }
    return false;
}

/* Marks the current Lua call as over its limit if it has used too much CPU time. [-0, +0] */
static void check_cpu_time(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    struct host_limits *limits = &policy->limits;
    int64_t now_ms = world_now_ms(policy->world), now_ns, sample_ns;

    if (now_ms - limits->began_ms < CPU_CHECK_AFTER_MS || now_ms == limits->seen_ms) {
        return;
    }
    limits->seen_ms = now_ms;
    if (!limits->slow) {
        limits->slow = true;
        limits->seen_ns = world_cpu_time_ns(policy->world);
        return;
    }
    now_ns = world_cpu_time_ns(policy->world);
    sample_ns = now_ns - limits->seen_ns < SAMPLE_MAX_NS ? now_ns - limits->seen_ns : SAMPLE_MAX_NS;
    limits->seen_ns = now_ns;
    limits->slow_ns += sample_ns;
    limits->own_ns += policy->loading || is_module_running(L) ? 0 : sample_ns;
    if (limits->own_ns > CPU_MAX_OWN_NS ||
        limits->slow_ns > (policy->loading ? CPU_MAX_LOADING_NS : CPU_MAX_NS)) {
        mark_exceeded(
            L, "the policy used up its budget of CPU time with few but slow instructions");
    }
}

void limits_adjust_hook(lua_State *L)
{
    const struct host_limits *limits = &host_get_policy(L)->limits;
    int step = limits->slow && limits->step > STEP_SLOW ? STEP_SLOW : limits->step;
    int long_step = limits->longest > 0 ? (int)(STEP_BYTES / limits->longest) : step;

    step = long_step < step ? long_step : step;
    step = step < 1 ? 1 : step;

    if (lua_gethookcount(L) != step) {
        lua_sethook(L, on_count_hook, LUA_MASKCOUNT, step);
    }
}

static void on_count_hook(lua_State *L, lua_Debug *ar)
{
    struct policy *policy = host_get_policy(L);
    struct host_limits *limits = &policy->limits;
    int step = lua_gethookcount(L);

    if (policy->loading) {
        correct_origins(policy, L, ar);
    }
    limits->left -= step;
    limits->instructions += step;
    if (!policy->loading || limits->left % LOADING_CHECK_STEP == 0) {
        check_cpu_time(L);
    }
    limits_adjust_hook(L);
    if (limits->left < 0 || limits->broken) {
        abort_script(L);
    }
}

void limits_install_hook(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    struct host_limits *limits = &policy->limits;

    limits->step = limits->instructions_max / 8;
    if (limits->step > STEP_MAX) {
        limits->step = STEP_MAX;
    }
    if (limits->step < 1 || policy->loading) {
        limits->step = 1; /* hook every instruction, to find the source lines of new tables */
    }
    lua_sethook(L, on_count_hook, LUA_MASKCOUNT, limits->step);
}

void limits_reset_budget(struct policy *policy)
{
    struct host_limits *limits = &policy->limits;

    limits->left = limits->instructions_max;
    limits->churn = 0;
    limits->broken = false;
    limits->slow = false;
    limits->slow_ns = limits->own_ns = 0;
    limits->began_ms = world_now_ms(policy->world);
    limits->entries++;
}

void limits_charge(lua_State *L, lua_Integer n)
{
    struct host_limits *limits = &host_get_policy(L)->limits;

    check_cpu_time(L);
    if (n > limits->left || limits->broken) {
        abort_script(L);
    }
    if (n > 0) {
        limits->left -= n;
    }
}

void limits_charge_strings(lua_State *L)
{
    size_t len = 0;

    for (int i = lua_gettop(L); i > 0; i--) {
        len += lua_type(L, i) == LUA_TSTRING ? lua_rawlen(L, i) : 0;
    }
    limits_charge(L, (lua_Integer)(len / LIMITS_BYTES));
}

int64_t limits_backoff_until_ms(const struct policy *policy)
{
    const struct host_limits *limits = &policy->limits;
    int64_t now_ms = world_now_ms(policy->world), took_ms = now_ms - limits->began_ms;

    if (!limits->broken) {
        return now_ms;
    }
    return now_ms +
           (took_ms < BACKOFF_MAX_MS / BACKOFF_FACTOR ? took_ms * BACKOFF_FACTOR : BACKOFF_MAX_MS);
}

void limits_format_memory_error(const struct host_limits *limits, char *text, size_t size)
{
    if (limits->too_many_keys) {
        snprintf(text, size, "a table has more than %d keys outside its array part", KEYS_MAX);
    } else {
        snprintf(text, size, "the policy reached its memory cap of %zu bytes", limits->memory_max);
    }
}

void limits_rethrow(lua_State *L, int status)
{
    const struct host_limits *limits = &host_get_policy(L)->limits;
    char cap[80];

    if (status == LUA_ERRMEM) {
        limits_format_memory_error(limits, cap, sizeof cap);
        mark_exceeded(L, cap);
    }
    if (limits->broken) {
        abort_coroutine(L);
    }
}

static const struct host_table_origin *find_origin(const struct policy *policy, const void *table)
{
    /* Search the newest first, because the address of a freed table may have been reused. */
    for (int i = policy->n_origins - 1; i >= 0; i--) {
        if (policy->origins[i].table == table) {
            return &policy->origins[i];
        }
    }
    return NULL;
}

struct host_location limits_table_location(lua_State *L, int index)
{
    const struct policy *policy = host_get_policy(L);
    const struct host_table_origin *origin = find_origin(policy, lua_topointer(L, index));

    return origin != NULL ? origin->place : (struct host_location){policy->file[1], 0};
}

void limits_copy_location(lua_State *L, int index, int copy)
{
    struct policy *policy = host_get_policy(L);
    const struct host_table_origin *origin = find_origin(policy, lua_topointer(L, index));

    if (origin != NULL) {
        struct host_table_origin copied = *origin; /* copied, because growing the array moves it */

        copied.table = lua_topointer(L, copy);
        if (grow_origins(policy)) {
            policy->origins[policy->n_origins++] = copied;
        }
    }
}
