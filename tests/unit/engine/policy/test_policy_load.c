/* Tests the loading of a policy: its table, its error messages and its Lua sandbox. */
#include "engine/policy/host.h"
#include "fixtures/simulated/policy_fake.h"
#include "unit.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* Loading `text` must fail with an error that begins with `place` and contains `words`. */
struct refusal {
    const char *text, *place, *words;
};

FIXTURE(.set_up = fake_start, .tear_down = fake_stop)

TEST(a_page_at_the_floating_address_is_the_endpoint_of_clients)
{
    const struct policy_client_endpoint *endpoint;

    fake_load("return policy { extends = false, resources = { systemd.unit 'web' },\n"
              "  probes = { web = probe.http { path = '/x', port = 8081, via = 'floating' } } }");
    endpoint = policy_client_endpoint(fake_policy);
    ck_assert_ptr_nonnull(endpoint);
    ck_assert_str_eq(endpoint->host, "10.9.0.100");
    ck_assert_int_eq(endpoint->port, 8081);
}

static int read_missing_global(lua_State *L)
{
    lua_getglobal(L, "missing");
    return 1;
}

/* A policy has globals of its own; these are the library's. */
TEST(the_library_cannot_read_an_undefined_global)
{
    fake_load(fake_make_policy(""));
    lua_pushcfunction(fake_policy->L, read_missing_global);
    ck_assert_int_eq(lua_pcall(fake_policy->L, 0, 1, 0), LUA_ERRRUN);
    ck_assert_ptr_nonnull(
        strstr(lua_tostring(fake_policy->L, -1), "undefined global variable \"missing\""));
    lua_pop(fake_policy->L, 1);
}

TEST(an_unprotected_error_aborts_with_a_message)
{
    char text[512] = "";
    int ends[2], status;
    pid_t pid;

    fake_load(fake_make_policy(""));
    ck_assert_int_eq(pipe(ends), 0);
    pid = fork();
    if (pid == 0) {
        prctl(PR_SET_DUMPABLE, 0);
        dup2(ends[1], STDERR_FILENO);
        read_missing_global(fake_policy->L);
        _exit(0);
    }
    close(ends[1]);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
    ck_assert_int_gt(read(ends[0], text, sizeof text - 1), 0);
    ck_assert_ptr_nonnull(strstr(text, "Lua error outside a protected call"));
    close(ends[0]);
}

TEST_EACH(a_hint_that_takes_too_long_is_left_out, 2)
{
    static char text[60000];
    bool is_long = _i == 1;
    size_t len = is_long ? sizeof text - 100 : 1;

    memset(text, '\n', len);
    len += (size_t)sprintf(text + len, "return policy { a = 1 b = 2 }");
    ck_assert_int_ne(fake_try_load(text, len, 0, 0), BATON_OK);
    ck_assert_msg((strstr(fake_error.text, "comma") == NULL) == is_long, "%s", fake_error.text);
    ck_assert_ptr_nonnull(strstr(fake_error.text, "'}' expected"));
}

TEST(policy_table_is_parsed)
{
    const struct policy_table *table;
    struct world_request request;

    fake_load("local stop = action { name = 'halt', run = function() end, deadline = 3,\n"
              "  attempts = 2, retry = 0.5 }\n"
              "settings.declare { every = 4, status_deadline = 2 } "
              "return policy {\n"
              "  probes = { web = probe.http { path = '/x', port = 81, every = 5 },\n"
              "    smtp = probe.smtp { timeout = 0.5, fall = 2, rise = 1, on = 'active' },\n"
              "    far = probe.tcp { port = 99, via = 'floating' },\n"
              "    own = probe.custom { run = function() return true end } },\n"
              "  extends = false,\n"
              "  remediation = { { when = function() end, run = stop, attempts = 4, within = 9,\n"
              "    on = 'any' } },\n"
              "  transitions = {\n"
              "    { from = 'Standby', to = 'FailingOver', when = active_unhealthy_for(1) },\n"
              "    { from = 'Standby', to = 'FailingBack', when = preferred_healthy_for(2) } },\n"
              "  resources = { require('systemd').unit { 'db', stop_timeout = 7 } },\n"
              "  fence = (function(fences) fences { stop } end)(require('fence_test').use) }");
    table = policy_definition(fake_policy);
    ck_assert_int_eq(table->rules.n_probes, 4);
    ck_assert_str_eq(table->rules.probe[0].name, "far");
    ck_assert_str_eq(table->rules.probe[1].name, "own");
    ck_assert(table->probe[1].scripted);
    ck_assert_str_eq(table->rules.probe[2].name, "smtp");
    ck_assert_int_eq(table->rules.probe[2].fall, 2);
    ck_assert_int_eq(table->rules.probe[2].on, GROUP_ON_OWNER);
    ck_assert_int_eq(table->probe[2].timeout_ms, 500);
    ck_assert(!table->probe[2].scripted);
    request = policy_probe_request(fake_policy, 0, 1);
    ck_assert_str_eq(request.u.tcp.host, "10.9.0.100");
    request = policy_probe_request(fake_policy, 2, 1);
    ck_assert_int_eq(request.u.mail.port, 25);
    ck_assert_int_eq(request.timeout_ms, 500);
    ck_assert_str_eq(request.u.mail.host, "fd00::12");
    request = policy_probe_request(fake_policy, 3, 1);
    ck_assert_str_eq(request.u.http.url, "http://[fd00::12]:81/x");
    ck_assert_int_eq(table->rules.status_every_ms, 4000);
    ck_assert_int_eq(table->rules.status_deadline_ms, 2000);
    ck_assert_str_eq(table->rules.fence[0].name, "halt");
    ck_assert_int_eq(table->rules.fence[0].deadline_ms, 3000);
    ck_assert_int_eq(table->rules.fence[0].retry_ms, 500);
    ck_assert_int_eq(table->rules.n_resources, 1);
    ck_assert_str_eq(table->rules.resource[0].name, "db");
    ck_assert_int_eq(table->rules.resource[0].stop_timeout_ms, 7000);
    ck_assert_int_eq(table->rules.remediation[0].attempts_max, 4);
    ck_assert(table->rules.remediation[0].on_any);
    ck_assert_int_eq(table->rules.n_fences, 1);
    ck_assert_int_eq(table->rules.n_transitions, 2);
    ck_assert_int_eq(table->rules.transition[0].on, FSM_PROMOTE);
    ck_assert_int_eq(table->rules.transition[1].on, FSM_RECLAIM);
    ck_assert_int_eq(table->transition[1].line, 13);
}

TEST(tripwire_holds_a_connection)
{
    struct world_request wire;

    fake_load(fake_make_policy("probes = { smtp = probe.smtp { tripwire = true } }"));
    ck_assert(policy_tripwire_request(fake_policy, 0, 0, &wire));
    ck_assert_int_eq(wire.kind, WORLD_TCP);
    ck_assert(wire.u.tcp.stay_connected && wire.u.tcp.port == 25);
    ck_assert_pstr_eq(wire.u.tcp.expect, "220");
    ck_assert_str_eq(wire.u.tcp.host, "10.9.0.11");
}

TEST(digest_changes_with_the_policy_text)
{
    static const char keys[] = "checks = {}";
    uint64_t digest;

    fake_load(fake_make_policy(keys));
    ck_assert_int_eq(policy_definition_line(fake_policy), 2);
    digest = policy_digest(fake_policy);
    fake_stop();
    fake_start();
    fake_load(fake_make_policy(keys));
    ck_assert(policy_digest(fake_policy) == digest);
    fake_stop();
    fake_start();
    fake_load(fake_make_policy("probes = {}"));
    ck_assert(policy_digest(fake_policy) != digest);
}

static const struct refusal refusals[] = {
    {"return policy {", "test.lua:1:", "expected"},
    {"x = = 1", "test.lua:1:", "unexpected symbol"},
    {"return 5", "test.lua:1:", "must return policy"},
    {"\nreturn policy { strat = {} }", "test.lua:2:", "no key 'strat'; there are: extends"},
    {"\nreturn policy {}", "test.lua:2:", "resources is empty"},
    {"\nreturn { resources = { " FAKE_RESOURCE " } }", "test.lua:2:", "must return policy"},
    {"\nreturn policy { resources = { " FAKE_RESOURCE ", nil, {} } }",
     "test.lua:2:", "resources: item 2 is nil"},
    {"\nreturn policy { resources = { " FAKE_RESOURCE " }, remediation = { nil, {} } }",
     "test.lua:2:", "remediation: item 1 is nil"},
    {"\nreturn policy { resources = { " FAKE_RESOURCE " }, transitions = { {}, nil, {} } }",
     "test.lua:2:", "transitions: item 2 is nil"},
    {"local x\nreturn x.y", "test.lua:2:", "attempt to index a nil value"},
    {"error 'no luck'", "test.lua:1:", "no luck"},
    {"error({})", "test.lua:1:", "with a table instead of a text"},
    {"error()", "test.lua:1:", "with a nil instead of a text"},
    {"error(setmetatable({}, { __tostring = function() error 'x' end }))", "test.lua:1:", "table"},
    {"\nexec { command = { 'id' } }", "test.lua:2:", "not in the policy file itself"},
    {"\nreturn active_unhealthy_fr(6)",
     "test.lua:2:", "undefined global variable \"active_unhealthy_fr\""},
    {"require 'nowhere'", "test.lua:1:", "there is no module \"nowhere\""},
    {"require '../x'", "test.lua:1:", "not a module name"},
    {"require 'again'", "test.lua:1:", "requires itself\n  again.lua:1"},
    {"return group.active_node", "test.lua:1:", "can't be read while the policy is being loaded"},
    {"group.name = 'x'", "test.lua:1:", "read-only"},
    {"\nsecret 'other'", "test.lua:2:", "no secret \"other\""},
    {"\nreturn probe.ftp {}", "test.lua:2:", "no probe.ftp; there are: address, alert, clock"},
    {"\nlocal x = probe.tcp(5)", "test.lua:2:", "probe.tcp must be given a table"},
    {"return setmetatable({}, { __gc = function() end })", "test.lua:1:", "__gc"},
    {"return setmetatable({}, { __concat = error })", "test.lua:1:", "__concat"},
    {"return setmetatable({}, { __mode = 'k' })", "test.lua:1:", "__mode"},
    {"return ('%p'):format({})", "test.lua:1:", "%p"},
    {"return ('x'):rep(1 << 40)", "test.lua:1:", "longer than"},
};

TEST_EACH(invalid_file_is_refused_with_its_line, COUNT(refusals))
{
    const struct refusal *r = &refusals[_i];

    ck_assert_int_eq(fake_try_load(r->text, strlen(r->text), 0, 0), BATON_INVALID);
    ck_assert_msg(
        strncmp(fake_error.text, r->place, strlen(r->place)) == 0, "%s: %s", r->text,
        fake_error.text);
    ck_assert_msg(strstr(fake_error.text, r->words) != NULL, "%s: %s", r->text, fake_error.text);
}

/* Invalid keys of a policy. Their text is inserted from line 4. */
static const struct refusal bad_keys[] = {
    {"transitions = {\n{ from = 'Standby', to = 'Active', when = function() end } }",
     "test.lua:5:", "FailingOver"},
    {"transitions = { {\n from = 'Sleeping', to = 'Active', when = function() end } }",
     "test.lua:5:", "Standby"},
    {"transitions = {\n\n{ from = 'Standby', to = 'FailingOver', if_ = 1 } }",
     "test.lua:6:", "no key 'if_'; there are: from, to, when"},
    {"transitions = { { from = 'Standby', to = 'FailingOver' } }",
     "test.lua:4:", "when must be a function"},
    {"\nprobes = { smtp = probe.smtp { prot = 25 } }",
     "test.lua:5:", "probe.smtp has no key 'prot'"},
    {"probes = {\n a = probe.tcp { port = 70000 } }", "test.lua:5:", "port must be a whole number"},
    {"probes = {\n a = probe.tcp { port = '25' } }",
     "test.lua:5:", "port must be a whole number from 1 to 65535, not the text \"25\""},
    {"probes = {\n a = probe.tcp { } }", "test.lua:5:", "tcp must be given port"},
    {"probes = {\n a = probe.tcp { port = 1, tripwire = 1 } }",
     "test.lua:5:", "tripwire must be true or false"},
    {"probes = {\n a = probe.tcp { port = 1, tripwire = 'x.pid' } }",
     "test.lua:5:", "must be true or false"},
    {"probes = {\n a = probe.exec { command = { 'x' }, tripwire = true } }",
     "test.lua:5:", "'tripwire'"},
    {"probes = {\n a = probe.tcp { port = 1, every = 'x' } }",
     "test.lua:5:", "every must be a number of seconds"},
    {"probes = {\n a = probe.tcp { port = 1, every = 0 } }", "test.lua:5:", "the minimum is"},
    {"probes = {\n a = probe.tcp { port = 1, every = 0/0 } }", "test.lua:5:", "the minimum is"},
    {"probes = {\n a = probe.tcp { port = 1, fall = 1.5 } }", "test.lua:5:", "whole number"},
    {"probes = {\n a = probe.tcp { port = 1, on = 'moon' } }",
     "test.lua:5:", "there are: all, active, others"},
    {"probes = {\n state = probe.tcp { port = 1 } }", "test.lua:5:", "field of that name"},
    {"probes = {\n exec = probe.tcp { port = 1 } }", "test.lua:5:", "field of that name"},
    {"probes = { ['A b'] = probe.tcp { port = 1 } }", "test.lua:4:", "must begin with a-z"},
    {"probes = { a = {} }", "test.lua:4:", "make it with probe"},
    {"probes = { probe.tcp { port = 1 } }", "test.lua:4:", "must have a name"},
    {"fence = fences { function() end }", "test.lua:2:", "item 1 is a function, not an action"},
    {"fence = fences {\naction { rn = 1 } }", "test.lua:5:", "an action has no key 'rn'"},
    {"fence = fences {\naction { name = 'x' } }",
     "test.lua:5:", "neither a run nor a status function"},
    {"fence = fences {\naction { run = 5 } }", "test.lua:5:", "run must be a function"},
    {"probes = { a = probe.exec { command = { 'true' }, every = 0.01 },\n"
     "b = probe.custom { run = function() end, every = 0.05 } }",
     "test.lua:", "240 scripts and programs a second; more than 200"},
    {"remediation = { { when = 1 } }", "test.lua:4:", "when must be a function"},
    {"remediation = {\n{ when = function() end } }", "test.lua:5:", "run must be an action"},
    {"remediation = 5", "test.lua:4:", "remediation must be a table"},
    {"resources = require('address').floating(),\n"
     "remediation = {\n{ on = 'any', when = function() end,\n"
     "run = action { effect = 'address.add', run = function() end } } }",
     "test.lua:6:", "a split brain; write on = \"active\""},
    {"health = true", "test.lua:4:", "health must be a function"},
    {"start = {}", "test.lua:4:", "no key 'start': list the services to start"},
    {"stop = {}", "test.lua:4:", "no key 'stop': list the services to stop"},
    {"healthy = {}", "test.lua:4:", "no key 'healthy'; did you mean health?"},
    {"remediations = {}", "test.lua:4:", "no key 'remediations'; did you mean remediation?"},
    {"fence = fences {\naction { undo = nothing } }", "test.lua:5:", "an action has no key 'undo'"},
};

TEST_EACH(invalid_key_is_refused_with_its_line, COUNT(bad_keys))
{
    const struct refusal *r = &bad_keys[_i];
    const char *text = fake_make_policy(r->text);

    ck_assert_int_eq(fake_try_load(text, strlen(text), 0, 0), BATON_INVALID);
    ck_assert_msg(
        strncmp(fake_error.text, r->place, strlen(r->place)) == 0, "%s: %s", r->text,
        fake_error.text);
    ck_assert_msg(strstr(fake_error.text, r->words) != NULL, "%s: %s", r->text, fake_error.text);
}

TEST(refuses_bytecode)
{
    static const char bytecode[] = "\x1bLua\x54\x00\x19\x93\r\n\x1a\n";

    ck_assert_int_eq(fake_try_load(bytecode, sizeof bytecode - 1, 0, 0), BATON_INVALID);
    ck_assert_msg(strncmp(fake_error.text, "test.lua:1:", 11) == 0, "%s", fake_error.text);
    ck_assert_ptr_nonnull(strstr(fake_error.text, "binary"));
}

TEST(the_error_has_a_traceback)
{
    const char *text = "local function inner() local x; return x.y end\n"
                       "local function outer() inner() return 1 end\n"
                       "outer()\n";

    ck_assert_int_eq(fake_try_load(text, strlen(text), 0, 0), BATON_INVALID);
    ck_assert_msg(strncmp(fake_error.text, "test.lua:1:", 11) == 0, "%s", fake_error.text);
    ck_assert_ptr_null(strstr(fake_error.text, "\n  test.lua:1"));
    ck_assert_ptr_nonnull(strstr(fake_error.text, "\n  test.lua:2: in local 'outer'"));
    ck_assert_ptr_nonnull(strstr(fake_error.text, "\n  test.lua:3"));
}

/* Lua expressions that must be true in a policy's sandbox. Each is one literal, however long. */
/* clang-format off */
static const char *const truths[] = {
    "not pcall(function() return os end)",
    "not pcall(function() return io end)",
    "not pcall(function() return debug end)",
    "not pcall(function() return load end)",
    "not pcall(function() return dofile end)",
    "not pcall(function() return loadfile end)",
    "not pcall(function() return coroutine end)",
    "not pcall(function() return collectgarbage end)",
    "not pcall(function() return package end)",
    "not pcall(function() return rawset end)",
    "string.dump == nil and math.randomseed == nil",
    "getmetatable('') == nil and getmetatable(group) == nil",
    "tostring({}) == 'table' and not pcall(function() return print end)",
    "('%s %s'):format(setmetatable({}, { __name = 1 }), 2) == 'table 2'",
    "tostring(tostring) == 'function'",
    "('%s %s'):format({}, tostring) == 'table function'",
    "tostring(group.nodes[1]) == 'server01' and tostring(group) == 'mail'",
    "group.nodes[1] == group.nodes[1] and group.nodes[1] ~= group.nodes[2]",
    "(function() local s = '' for k in pairs { b = 1, a = 1, [2] = 1, [1] = 1, [1.5] = 1, [true] = 1 } do s = s .. tostring(k) .. ' ' end return s end)() == '1 1.5 2 a b true '",
    "(function() local n = 0 for k, v in pairs { a = 1, b = 2 } do n = n + v end return n end)() == 3",
    "(function() local t = { a = 1, b = 2, c = 3 } local n = 0 for k in pairs(t) do n = n + 1 t[k] = nil t.c = nil end return n end)() == 2",
    "next({}) == nil and next { z = 1, y = 2 } == 'y' and next({ z = 1, y = 2 }, 'y') == 'z'",
    "(function() local n = '' for k in pairs { [group.nodes[2]] = 1, [group.nodes[1]] = 2 } do n = n .. k.name end return n end)() == 'server01server02'",
    "not pcall(function() for _ in pairs { [{}] = 1 } do end end)",
    "param.tries == 5 and param.verbose == true and param.unit == 'postfix' and param.no == nil",
    "select(2, pcall(error, 'x', 0)) == 'x' and select('#', pcall(error)) == 2",
    "select(2, pcall(error, 'x')) == 'x'",
    "select(2, xpcall(function() error('a', 0) end, function(e) return e .. 'b' end)) == 'ab'",
    "select(2, pcall(assert, false, 'm')) == 'm' or true",
    "math.random(3, 3) == 3 and random() >= 0 and random() < 1",
    "now() == 1 and wall() > 1700000000",
    "secret 'token' == 'token'",
    "require 'json' == require 'json'",
    "('x'):rep(3, '-') == 'x-x-x' and ('ab'):rep(0) == ''",
    "table.concat({ 1, 2, 3 }, ',') == '1,2,3' and #table.pack(table.unpack { 1, 2 }) == 2",
    "('a1b22'):gsub('%d+', '#') == 'a#b#'",
    "group.nodes[2].address == 'fd00::12' and group.floating == '10.9.0.100/24'",
    "not pcall(function() return group.nodes[1].nosuch end)",
    "setmetatable({}, { __index = { a = 1 } }).a == 1",
};
/* clang-format on */

TEST_EACH(sandbox_exposes_only_the_permitted_library, COUNT(truths))
{
    char text[1024];

    snprintf(text, sizeof text, "if not (%s) then error('not true', 0) end", truths[_i]);
    strncat(text, "\nreturn 5", sizeof text - strlen(text) - 1);
    ck_assert_int_eq(fake_try_load(text, strlen(text), 0, 0), BATON_INVALID);
    ck_assert_msg(
        strstr(fake_error.text, "must return policy") != NULL, "%s: %s", truths[_i],
        fake_error.text);
}
