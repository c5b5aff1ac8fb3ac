/* Tests the sandbox's Lua pattern matching against the manual, stock Lua and the budget. */
#include "engine/policy/host.h"
#include "unit.h"

#include <lauxlib.h>
#include <lualib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PAIRS       (200000 / ONE_IN) /* random pairs of pattern and subject */
#define SUBJECT_MAX 14                /* bytes */
#define PATTERN_MAX 10                /* pieces */
#define PIECE_MAX   6                 /* bytes */
#define ROUNDS_MAX  40                /* iterations of one gmatch */

static struct policy policy; /* has only the fields that limits_charge needs */
static struct world world;
static lua_State *L;

static int64_t now_ms(struct world *still)
{
    (void)still;
    return 0;
}

/* Creates a Lua state with two string libraries: `string` has the sandbox's pattern functions, and
 * `stock` has Lua's own. */
static void open_state(void)
{
    static const struct world_ops ops = {.now_ms = now_ms};

    memset(&policy, 0, sizeof policy);
    world.ops = &ops;
    policy.world = &world;
    policy.limits.left = INT64_MAX;
    policy.limits.instructions_max = 1000;
    L = luaL_newstate();
    ck_assert_ptr_nonnull(L);
    *(struct policy **)lua_getextraspace(L) = &policy;
    luaL_openlibs(L);
    ck_assert_int_eq(
        luaL_dostring(L, "stock = {} for k, v in pairs(string) do stock[k] = v end"), LUA_OK);
    lua_getglobal(L, "string");
    string_match_install(L);
    lua_pop(L, 1);
}

static void close_state(void)
{
    lua_close(L);
}

/* ---- Behaviour specified by the Lua manual ----------------------------------------------- */

/* Expressions and their expected values, in Lua notation. */
static const struct {
    const char *expression, *gives;
} cases[] = {
    /* find */
    {"('hello'):find('l')", "3,3"},
    {"('hello'):find('l', 4)", "4,4"},
    {"('hello'):find('l', -1)", "nil"},
    {"('hello'):find('', 6)", "6,5"},
    {"('hello'):find('', 7)", "nil"},
    {"('hello'):find('h', -99)", "1,1"},
    {"('a.b'):find('.', 2, true)", "2,2"},
    {"('a+b'):find('a+b')", "nil"},
    {"('a+b'):find('a+b', 1, true)", "1,3"},
    {"('key = value'):find('(%w+)%s*=%s*(%w+)')", "1,11,'key','value'"},
    {"('a\\0b'):find('\\0')", "2,2"},
    {"('a\\0b'):find('\\0b')", "2,3"},
    {"('a)'):find(')')", "2,2"},
    {"string.find(1234, 23)", "2,3"},
    /* classes and sets */
    {"('a1 _'):match('^%a%d%s%p$')", "'a1 _'"},
    {"('aA0f'):match('^%l%u%x%w$')", "'aA0f'"},
    {"('\\1 !'):match('^%c%G%g$') == '\\1 !'", "true"},
    {"('\\xe4'):match('%a')", "nil"},
    {"('\\xe4'):match('%A') ~= nil", "true"},
    {"('%'):match('%%')", "'%'"},
    {"('x]y'):match('[]]')", "']'"},
    {"('x]y'):match('[^]x]')", "'y'"},
    {"('a-z'):match('[a-]+')", "'a-'"},
    {"('b'):match('[a-c]')", "'b'"},
    {"('^'):match('[x^]')", "'^'"},
    {"('b]'):match('[%]]')", "']'"},
    {"('ab12_'):match('[%a%d]+')", "'ab12'"},
    {"('ab12_'):match('[^%d]+')", "'ab'"},
    /* repetition */
    {"('aaab'):match('a*')", "'aaa'"},
    {"('aaab'):match('a-b')", "'aaab'"},
    {"('aaab'):match('a-')", "''"},
    {"('b'):match('a*b')", "'b'"},
    {"('b'):match('a+b')", "nil"},
    {"('ab'):match('a?b')", "'ab'"},
    {"('aaa'):match('a?a?a?aaa')", "'aaa'"},
    {"('xaay'):match('a+a')", "'aa'"},
    {"('/* a */ b */'):match('/%*.-%*/')", "'/* a */'"},
    {"('/* a */ b */'):match('/%*.*%*/')", "'/* a */ b */'"},
    {"('a*'):match('^*')", "nil"},
    {"('*a'):match('^*')", "'*'"},
    /* anchors */
    {"('ab'):match('^b')", "nil"},
    {"('ab'):match('^b', 2)", "'b'"},
    {"('ab'):match('a$')", "nil"},
    {"('a$b'):match('a$b')", "'a$b'"},
    {"('a^b'):match('a^b')", "'a^b'"},
    {"('  x y '):match('^%s*(.-)%s*$')", "'x y'"},
    /* captures */
    {"('abc'):match('()b()')", "2,3"},
    {"('abcd'):match('(a(b)(c))d')", "'abc','b','c'"},
    {"('abab'):match('(ab)%1')", "'ab'"},
    {"('abba'):match('(a)(b)%2%1')", "'a','b'"},
    {"('\"it\\'s\"'):match('([\"\\']).-%1')", "'\"'"},
    {"('x'):match('()%1')", "nil"},
    {"('aXb'):match('((a)(X))(b)')", "'aX','a','X','b'"},
    /* captures come from the successful path, after backtracking */
    {"('aab'):match('(a*)(a)b')", "'a','a'"},
    {"('aab'):match('(a-)(a*)b')", "'','aa'"},
    {"('aabab'):match('^(a+)b(a*)%1b$')", "nil"},
    {"('aabaaab'):match('^(a+)b(a*)%1b$')", "'aa','a'"},
    /* balance and frontier */
    {"('f(a(b)c)d)'):match('%b()')", "'(a(b)c)'"},
    {"('(()'):match('%b()')", "'()'"},
    {"('(('):match('%b()')", "nil"},
    {"('xaax'):match('%bxx')", "'xaax'"},
    {"('THE (quick) fox'):find('%f[%a]%a+%f[%A]', 5)", "6,10"},
    {"('abc'):find('%f[%z]')", "4,3"},
    {"('abc'):find('%f[%a]', 2)", "nil"},
    /* gmatch */
    {"all(('one two'):gmatch('%a+'))", "'one','two'"},
    {"all(('a=1, b=2'):gmatch('(%w)=(%w)'))", "'a','1','b','2'"},
    {"all(('abc'):gmatch('()'))", "1,2,3,4"},
    {"all(('abc'):gmatch('b*'))", "'','b',''"},
    {"all(('xyz'):gmatch('%a', 2))", "'y','z'"},
    {"all(('xyz'):gmatch('%a', -1))", "'z'"},
    {"all(('xyz'):gmatch('%a*', 9))", ""},
    {"all(('a^a'):gmatch('^a'))", "'^a'"},
    /* gsub */
    {"('hello'):gsub('l', 'L')", "'heLLo',2"},
    {"('hello'):gsub('l', 'L', 1)", "'heLlo',1"},
    {"('hello'):gsub('l', 'L', 0)", "'hello',0"},
    {"('hello'):gsub('', '-')", "'-h-e-l-l-o-',6"},
    {"('abc'):gsub('%w', '%0%0')", "'aabbcc',3"},
    {"('abc def'):gsub('(%w+) (%w+)', '%2 %1')", "'def abc',1"},
    {"('abc'):gsub('b', '%1%%')", "'ab%c',1"},
    {"('abc'):gsub('()', '%1')", "'1a2b3c4',4"},
    {"('abc'):gsub('b*', 'x')", "'xaxcx',3"},
    {"('aaa'):gsub('^a', 'b')", "'baa',1"},
    {"('$a $b'):gsub('%$(%w)', {a = 1, b = false})", "'1 $b',2"},
    {"('$a $b'):gsub('%$%w', {['$b'] = 'x'})", "'$a x',2"},
    {"('abc'):gsub('%w', function(c) if c ~= 'b' then return c .. c end end)", "'aabcc',3"},
    {"('ab'):gsub('(a)(b)', function(...) return select('#', ...) end)", "'2',1"},
    {"('ab'):gsub('a', function(c) return (c:gsub('a', 'b')) end)", "'bb',1"},
    {"('a'):gsub('a', setmetatable({}, {__index = function(_, k) return k .. k end}))", "'aa',1"},
    {"(('x'):rep(3000)):gsub('x', 'yy') == ('y'):rep(6000)", "true"},
    /* a malformed pattern raises an error only when the match reaches the bad part */
    {"('x'):match('a%')", "nil"},
    {"('x'):match('a[')", "nil"},
    {"('x'):gsub('x', '(', 0)", "'x',0"},
    {"('a'):gsub('(a', 'x')", "'x',1"},
    {"select('#', ('x'):match(('()'):rep(32)))", "32"},
};

static const struct {
    const char *expression, *words;
} errors[] = {
    {"('a'):match('a%')", "malformed pattern (ends with '%')"},
    {"('a'):match('[a')", "malformed pattern (missing ']')"},
    {"('a'):match('[]')", "malformed pattern (missing ']')"},
    {"('a'):match('[a%]')", "malformed pattern (missing ']')"},
    {"('a'):match('[a%')", "malformed pattern (missing ']')"},
    {"('a'):match('%b(')", "malformed pattern (missing arguments to '%b')"},
    {"('a'):match('%fa')", "missing '[' after '%f' in pattern"},
    {"('a'):match('%f[a')", "malformed pattern (missing ']')"},
    {"('a'):match('%1')", "invalid capture index %1"},
    {"('a'):match('(a%1)')", "invalid capture index %1"},
    {"('a'):match('%0')", "invalid capture index %0"},
    {"('a'):match('(a')", "unfinished capture"},
    {"('a'):find('(a')", "unfinished capture"},
    {"('a'):gmatch('(a')()", "unfinished capture"},
    {"('a'):gsub('(a', '%1')", "unfinished capture"},
    {"('a'):gsub('(a', {})", "unfinished capture"},
    {"('a'):match('a)')", "invalid pattern capture"},
    {"('a'):match(('('):rep(33))", "too many captures"},
    {"('a'):gsub('a', '%2')", "invalid capture index %2 in replacement string"},
    {"('a'):gsub('a', '%x')", "invalid use of '%' in replacement string"},
    {"('a'):gsub('a', 'x%')", "invalid use of '%' in replacement string"},
    {"('a'):gsub('a', {a = {}})", "invalid replacement value (a table)"},
    {"('a'):gsub('a', function() return true end)", "invalid replacement value (a boolean)"},
    {"('a'):gsub('a', function() error('mine', 0) end)", "mine"},
    {"('a'):gsub('a', true)", "string/function/table expected, got boolean"},
    {"('a'):gsub('a')", "string/function/table expected, got no value"},
    {"('a'):gsub('a', 'b', 'c')", "number expected, got string"},
    {"('a'):match()", "string expected, got no value"},
    {"('a'):find('a', {})", "number expected, got table"},
    {"string.gmatch(nil, 'a')", "string expected, got nil"},
    {"coroutine.wrap(function() ('a'):gsub('a', coroutine.yield) end)()",
     "attempt to yield across a C-call boundary"},
};

/* Evaluates an expression, and pushes its values in Lua notation or its error. Returns false on an
 * error. */
static bool evaluate_expression(const char *expression)
{
    static const char frame[] =
        "local function all(f) local t = {} local function more(x, ...)\n"
        "if x == nil then return end for _, v in ipairs { x, ... } do t[#t + 1] = v end\n"
        "return more(f()) end more(f()) return table.unpack(t) end\n"
        "local t = table.pack(%s)\n"
        "for i = 1, t.n do t[i] = type(t[i]) == 'string' and (#t[i] > 99 and #t[i] or\n"
        "\"'\" .. t[i] .. \"'\") or tostring(t[i]) end return table.concat(t, ',')";
    char text[2048];

    ck_assert_int_lt(snprintf(text, sizeof text, frame, expression), (int)sizeof text);
    lua_settop(L, 0);
    ck_assert_msg(luaL_loadstring(L, text) == LUA_OK, "%s", lua_tostring(L, -1));
    return lua_pcall(L, 0, 1, 0) == LUA_OK;
}

FIXTURE(.set_up = open_state, .tear_down = close_state)

TEST_EACH(patterns_do_what_the_manual_says, COUNT(cases))
{
    ck_assert_msg(
        evaluate_expression(cases[_i].expression), "%s: %s", cases[_i].expression,
        lua_tostring(L, -1));
    ck_assert_msg(
        strcmp(lua_tostring(L, -1), cases[_i].gives) == 0, "%s gives %s", cases[_i].expression,
        lua_tostring(L, -1));
}

TEST_EACH(invalid_patterns_and_arguments_raise_errors, COUNT(errors))
{
    ck_assert_msg(
        !evaluate_expression(errors[_i].expression), "%s gives %s", errors[_i].expression,
        lua_tostring(L, -1));
    ck_assert_msg(
        strstr(lua_tostring(L, -1), errors[_i].words) != NULL, "%s: %s", errors[_i].expression,
        lua_tostring(L, -1));
}

/* ---- Comparison with stock Lua ------------------------------------------------------------ */

struct match_trial {
    char subject[SUBJECT_MAX], pattern[PATTERN_MAX * PIECE_MAX], replacement[4 * PIECE_MAX];
    size_t subject_len, pattern_len, replacement_len;
    int replace_by; /* LUA_TSTRING, LUA_TTABLE or LUA_TFUNCTION */
    lua_Integer init, max;
};

struct piece {
    const char *text;
    size_t len;
};

#define PIECE(text) {text, sizeof(text) - 1}

static const struct piece bytes[] = {
    PIECE("a"), PIECE("b"), PIECE("a"),  PIECE("b"), PIECE("("), PIECE(")"), PIECE("["), PIECE("]"),
    PIECE("%"), PIECE("-"), PIECE("\0"), PIECE("1"), PIECE(" "), PIECE("^"), PIECE("$"),
};

static const struct piece pieces[] = {
    PIECE("a"),      PIECE("b"),     PIECE("."),      PIECE("%"),      PIECE("["),
    PIECE("]"),      PIECE("^"),     PIECE("$"),      PIECE("*"),      PIECE("+"),
    PIECE("-"),      PIECE("?"),     PIECE("("),      PIECE(")"),      PIECE("1"),
    PIECE("\0"),     PIECE("a*"),    PIECE(".-"),     PIECE("b+"),     PIECE("(.-)"),
    PIECE("(a*)"),   PIECE("(.)"),   PIECE("()"),     PIECE("%a"),     PIECE("%A"),
    PIECE("%D"),     PIECE("%s"),    PIECE("%w+"),    PIECE("%p"),     PIECE("%z"),
    PIECE("%b()"),   PIECE("%bab"),  PIECE("%baa"),   PIECE("%f[%a]"), PIECE("%f[^a]"),
    PIECE("%f["),    PIECE("%1"),    PIECE("%2"),     PIECE("%0"),     PIECE("[ab]"),
    PIECE("[^a]"),   PIECE("[a-b]"), PIECE("[%a-]*"), PIECE("[]a]"),   PIECE("[a-%]"),
    PIECE("[^%s]-"), PIECE("%%"),    PIECE("%["),     PIECE("a?"),     PIECE("[--b]"),
};

static const struct piece words[] = {
    PIECE("x"), PIECE("%0"), PIECE("%1"), PIECE("%2"), PIECE("%%"), PIECE("%"), PIECE("\0"),
};

static int random_below(int n)
{
    return (int)(random() % n);
}

static size_t fill_randomly(char *text, const struct piece *from, int n_from, int n)
{
    size_t len = 0;

    while (n-- > 0) {
        const struct piece *piece = &from[random_below(n_from)];

        memcpy(text + len, piece->text, piece->len);
        len += piece->len;
    }
    return len;
}

static struct match_trial generate_trial(void)
{
    static const int types[] = {LUA_TSTRING, LUA_TSTRING, LUA_TTABLE, LUA_TFUNCTION};
    struct match_trial trial = {.replace_by = types[random_below(COUNT(types))]};

    trial.subject_len =
        fill_randomly(trial.subject, bytes, COUNT(bytes), random_below(SUBJECT_MAX + 1));
    trial.pattern_len =
        fill_randomly(trial.pattern, pieces, COUNT(pieces), random_below(PATTERN_MAX + 1));
    trial.replacement_len = fill_randomly(trial.replacement, words, COUNT(words), random_below(5));
    trial.init = random_below(4) > 0 ? 1 : random_below(2 * SUBJECT_MAX) - SUBJECT_MAX;
    trial.max = random_below(4) > 0 ? SUBJECT_MAX + 1 : random_below(4) - 1;
    return trial;
}

/* Replaces the iterator on top of the Lua stack with all its results. [-1, +all] */
static bool drain_iterator(void)
{
    int iterator = lua_gettop(L);

    for (int i = 0; i < ROUNDS_MAX; i++) {
        int top = lua_gettop(L);

        luaL_checkstack(L, 40, NULL);
        lua_pushvalue(L, iterator);
        if (lua_pcall(L, 0, LUA_MULTRET, 0) != LUA_OK) {
            return false;
        }
        if (lua_gettop(L) == top || lua_isnil(L, top + 1)) {
            lua_settop(L, top);
            break;
        }
    }
    lua_remove(L, iterator);
    return true;
}

/* Calls library.function on the trial. Pushes the results, or pushes the error and returns
 * false. */
static bool call_string_function(
    const char *library, const char *function, const struct match_trial *trial)
{
    int n = 3;

    lua_getglobal(L, library);
    lua_getfield(L, -1, function);
    lua_remove(L, -2);
    lua_pushlstring(L, trial->subject, trial->subject_len);
    lua_pushlstring(L, trial->pattern, trial->pattern_len);
    if (strcmp(function, "gsub") != 0) {
        lua_pushinteger(L, trial->init);
    } else {
        if (trial->replace_by == LUA_TSTRING) {
            lua_pushlstring(L, trial->replacement, trial->replacement_len);
        } else {
            lua_getglobal(L, trial->replace_by == LUA_TTABLE ? "replacements" : "replace");
        }
        lua_pushinteger(L, trial->max);
        n = 4;
    }
    if (lua_pcall(L, n, LUA_MULTRET, 0) != LUA_OK) {
        return false;
    }
    return strcmp(function, "gmatch") != 0 || drain_iterator();
}

/* Returns `text` with zero bytes escaped, in one of four rotating static buffers. */
static const char *escape_zero_bytes(const char *text, size_t len)
{
    static char buffer[4][4 * PATTERN_MAX * PIECE_MAX];
    static int next;
    char *out = buffer[next++ % 4];
    size_t at = 0;

    for (size_t i = 0; i < len; i++) {
        at += (size_t)snprintf(out + at, 4, text[i] == '\0' ? "\\0" : "%c", text[i]);
    }
    out[at] = '\0';
    return out;
}

static bool are_values_equal(int a, int b, int n)
{
    for (int i = 0; i < n; i++) {
        if (lua_type(L, a + i) != lua_type(L, b + i) || !lua_rawequal(L, a + i, b + i)) {
            return false;
        }
    }
    return true;
}

/* Asserts that both libraries fail, or return the same values. Returns true if they returned a
 * non-nil result. */
static bool compare_with_stock_lua(const char *function, const struct match_trial *trial)
{
    bool stock, ours, found;
    int n;

    lua_settop(L, 0);
    stock = call_string_function("stock", function, trial);
    n = lua_gettop(L);
    ours = call_string_function("string", function, trial);
    ck_assert_msg(
        stock == ours && (!stock || (lua_gettop(L) == 2 * n && are_values_equal(1, n + 1, n))),
        "%s('%s', '%s'), from %lld, by a %s '%s', %lld times: %s, stock Lua: %s", function,
        escape_zero_bytes(trial->subject, trial->subject_len),
        escape_zero_bytes(trial->pattern, trial->pattern_len), (long long)trial->init,
        lua_typename(L, trial->replace_by),
        escape_zero_bytes(trial->replacement, trial->replacement_len), (long long)trial->max,
        ours ? "other values" : lua_tostring(L, -1), stock ? "no error" : lua_tostring(L, n));
    found = stock && n > 0 && !lua_isnil(L, 1);
    return found;
}

TEST(random_patterns_do_what_stock_lua_does)
{
    static const char *const functions[] = {"find", "match", "gmatch", "gsub"};
    const char *given = getenv("BATON_SEED");
    unsigned seed =
        (unsigned)(given != NULL ? strtoul(given, NULL, 10) : (unsigned long)time(NULL));
    int found[4] = {0};

    printf("patterns: BATON_SEED=%u\n", seed);
    fflush(stdout);
    srandom(seed);
    ck_assert_int_eq(
        luaL_dostring(
            L, "replacements = { a = 'A', b = false, ab = 7, [1] = '1', [''] = 'e' }\n"
               "function replace(x, ...) if x == 'b' then return nil end\n"
               "return table.concat({ x, ... }, ',') end"),
        LUA_OK);
    for (int i = 0; i < PAIRS; i++) {
        struct match_trial trial = generate_trial();

        policy.limits.left = INT64_MAX;
        for (int f = 0; f < COUNT(functions); f++) {
            found[f] += compare_with_stock_lua(functions[f], &trial);
        }
    }
    for (int f = 0; f < COUNT(functions); f++) { /* the trials must also include matches */
        ck_assert_msg(found[f] > PAIRS / 10, "%s found only %d times", functions[f], found[f]);
    }
}

/* ---- Steps, memory, C's stack -------------------------------------------------------------- */

static const char *const endless[] = {
    "s:find(('.-'):rep(30) .. 'b')",
    "s:match(('a*'):rep(30) .. 'b')",
    "s:match(('a?'):rep(5000) .. ('a'):rep(5000) .. 'b')",
    "s:match(('(a+)'):rep(20) .. '%1%2%3b')",
    "s:gsub(('.-'):rep(30) .. 'b', '')",
    "s:gmatch(('a-'):rep(30) .. 'b')()",
    "pcall(s.find, s, ('.-'):rep(30) .. 'b'), s:find('a')",
    "(('('):rep(60000)):gsub('%b()', '')",
    "s:gsub('', function() return (s:gsub('a', '%0%0')) end)",
};

TEST_EACH(endless_match_uses_up_the_budget, COUNT(endless))
{
    char text[256];

    policy.limits.left = 1000000;
    snprintf(text, sizeof text, "local s = ('a'):rep(5000) return %s", endless[_i]);
    ck_assert_msg(luaL_dostring(L, text) != LUA_OK, "%s ends", endless[_i]);
    ck_assert_str_eq(lua_tostring(L, -1), "limit reached");
    ck_assert(policy.limits.broken);
}

/* Each byte that the matcher examines is charged to the budget. */
TEST(matching_steps_are_charged_to_the_budget)
{
    policy.limits.left = 10000000;
    ck_assert_int_eq(luaL_dostring(L, "assert(not ('a'):rep(1000):find('a*b'))"), LUA_OK);
    ck_assert_int_lt(policy.limits.left, 10000000 - 1000 * 1000 / 8);
    policy.limits.left = 1000000;
    ck_assert_int_eq(luaL_dostring(L, "assert(('a'):rep(1000):find('^a*$'))"), LUA_OK);
    ck_assert_int_lt(policy.limits.left, 1000000 - 1000 / 8);
    ck_assert_int_gt(policy.limits.left, 1000000 - 300);
}

/* Memory use depends neither on the length of the subject nor on the amount of backtracking. */
TEST(a_match_needs_memory_for_its_pattern_only)
{
    int before, after;

    ck_assert_int_eq(
        luaL_dostring(L, "s = ('ab'):rep(400000) p = '^(.-)(.*)(.-)b' .. ('a?'):rep(2000) .. '$'"),
        LUA_OK);
    ck_assert_int_eq(
        luaL_loadstring(L, "assert(s:find('^.-.-.*.-()$'))\nassert(s:find(p) == 1)"), LUA_OK);
    lua_gc(L, LUA_GCCOLLECT);
    lua_gc(L, LUA_GCSTOP);
    before = lua_gc(L, LUA_GCCOUNT);
    ck_assert_msg(lua_pcall(L, 0, 0, 0) == LUA_OK, "%s", lua_tostring(L, -1));
    after = lua_gc(L, LUA_GCCOUNT);
    ck_assert_int_lt(after - before, 2000); /* KiB; the captures use 800 */
}
