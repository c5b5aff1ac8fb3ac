/* Tests the parsing of scenario files, and that every error names its line. */
#include "sim/scenario/scenario.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct site site = {
    .group = "mail",
    .n_nodes = 2,
    .node =
        {{"server01", "10.9.0.1", "ssh", 1, NULL, 0, 0},
         {"server02", "10.9.0.2", "local", 2, NULL, 0, 0}},
};

static const struct site pool = {
    .group = "mail",
    .shared = true,
    .n_nodes = 2,
    .node =
        {{"server01", "10.9.0.1", "local", 1, NULL, 0, 0},
         {"server02", "10.9.0.2", "ssh", 2, NULL, 0, 0}},
};

static struct baton_error error;

static struct scenario *parse_for_site(const char *text, const struct site *of)
{
    struct scenario *scenario = NULL;

    memset(&error, 0, sizeof error);
    scenario_read("a.lua", text, strlen(text), of, &scenario, &error);
    return scenario;
}

static struct scenario *parse_scenario(const char *text)
{
    return parse_for_site(text, &site);
}

static struct scenario *parse_valid(const char *text)
{
    struct scenario *scenario = parse_scenario(text);

    ck_assert_msg(scenario != NULL, "%s", error.text);
    return scenario;
}

/* ---- Valid scenarios ---- */

TEST(scenario_events_are_parsed_in_order)
{
    struct scenario *s = parse_valid(
        "return scenario 'lunch' {\n"
        "  set { fence = 'hook', every = 2.5, sudo = true },\n"
        "  running { 'server02' },\n"
        "  at(60, crash 'server01', cut('client', 'server02', { one_way = true })),\n"
        "  at(step('start postfix', { on = 'server02', nth = 2, ends = true, after = 0.5 }),\n"
        "    kill_daemon { restart = 5, records = 'kept' }),\n"
        "  at(300.25, failover { to = 'server02', force = true, reason = 'drill' }),\n"
        "}\n");

    ck_assert_str_eq(s->name, "lunch");
    ck_assert_str_eq(s->file, "a.lua");
    ck_assert_int_eq(s->line, 1);
    ck_assert_int_eq(s->n_sets, 3);
    ck_assert_str_eq(s->set_name[0], "every");
    ck_assert_str_eq(s->set_value[0], "2.5");
    ck_assert_str_eq(s->set_value[2], "true");
    ck_assert_str_eq(s->set_name[2], "sudo");
    ck_assert(!s->serves[0] && s->serves[1]);
    ck_assert_int_eq(s->n_events, 4);
    ck_assert_int_eq(s->event[0].line, 4);
    ck_assert_int_eq(s->event[0].at_ms, 60000);
    ck_assert_int_eq(s->event[0].action.fault.kind, SIM_CRASH);
    ck_assert_int_eq(s->event[0].action.fault.place, SIM_NODE);
    ck_assert_int_eq(s->event[1].action.fault.place, SIM_CLIENT);
    ck_assert_int_eq(s->event[1].action.fault.other, SIM_NODE + 1);
    ck_assert(s->event[1].action.fault.one_way);
    ck_assert_int_eq(s->event[2].when, SCENARIO_STEP_ENDS);
    ck_assert_str_eq(s->event[2].step, "start postfix");
    ck_assert_int_eq(s->event[2].step_node, 1);
    ck_assert_int_eq(s->event[2].nth, 2);
    ck_assert_int_eq(s->event[2].at_ms, 500);
    ck_assert_int_eq(s->event[2].action.kind, SCENARIO_KILL);
    ck_assert_int_eq(s->event[2].action.restart_ms, 5000);
    ck_assert(s->event[2].action.keep_records);
    ck_assert_int_eq(s->event[3].at_ms, 300250);
    ck_assert_int_eq(s->event[3].action.command, GROUP_CMD_FAILOVER);
    ck_assert_int_eq(s->event[3].action.node, 1);
    ck_assert(s->event[3].action.force);
    ck_assert_str_eq(s->event[3].action.reason, "drill");
    ck_assert_int_eq(s->end_ms, 300250 + SCENARIO_TAIL_MS);
    scenario_free(s);
}

TEST(expectations_are_read_with_their_spans)
{
    struct scenario *s = parse_valid("return scenario 'x' {\n"
                                     "  expect.active('server02', { from = 75, to = 880 }),\n"
                                     "  expect.standby('server01', { by = 900 }),\n"
                                     "  expect.owner('nobody', { at = 0.5 }),\n"
                                     "  expect.serves 'server01',\n"
                                     "  expect.blocked('any', { to = 10 }),\n"
                                     "  expect.blocked 'unconfirmed',\n"
                                     "  expect.outage { at_most = 12.5 },\n"
                                     "  expect.moves { exactly = 1 },\n"
                                     "  expect.moves { at_least = 2 },\n"
                                     "  expect.never 'a fence',\n"
                                     "  expect.logged('gone', { from = 5 }),\n"
                                     "}\n");
    const struct scenario_expect *e = s->expect;

    ck_assert_int_eq(s->n_expects, 11);
    ck_assert_int_eq(e[0].state, FSM_ACTIVE);
    ck_assert_int_eq(e[0].node, 1);
    ck_assert_int_eq(e[0].from_ms, 75000);
    ck_assert_int_eq(e[0].to_ms, 880000);
    ck_assert_int_eq(e[0].by_ms, -1);
    ck_assert_int_eq(e[0].line, 2);
    ck_assert_int_eq(e[1].by_ms, 900000);
    ck_assert_int_eq(e[1].from_ms, -1);
    ck_assert_int_eq(e[2].node, GROUP_NOBODY);
    ck_assert_int_eq(e[2].from_ms, 500);
    ck_assert_int_eq(e[2].to_ms, 500);
    ck_assert_int_eq(e[3].kind, SCENARIO_EXPECT_SERVES);
    ck_assert_int_eq(e[4].blocked, SCENARIO_BLOCKED_ANY);
    ck_assert_int_eq(e[4].from_ms, 0);
    ck_assert_int_eq(e[5].blocked, GROUP_BLOCKED_UNCONFIRMED);
    ck_assert_int_eq(e[6].at_most_ms, 12500);
    ck_assert_int_eq(e[7].least, 1);
    ck_assert_int_eq(e[7].most, 1);
    ck_assert_int_eq(e[8].least, 2);
    ck_assert_int_eq(e[8].most, -1);
    ck_assert_int_eq(e[9].never, SCENARIO_NEVER_FENCE);
    ck_assert_str_eq(e[10].text, "gone");
    ck_assert_int_eq(s->end_ms, 900000 + SCENARIO_TAIL_MS);
    ck_assert_msg(s->serves[0] && !s->serves[1], "without `running` the preferred node serves");
    scenario_free(s);
}

TEST(scenario_can_use_loops_and_functions)
{
    struct scenario *s = parse_valid(
        "local function flap(from, times)\n"
        "  local list = {}\n"
        "  for i = 0, times - 1 do\n"
        "    list[#list + 1] = at(from + i * 10, crash_service('server01', 'postfix'))\n"
        "    list[#list + 1] = at(from + i * 10 + 5, recover_service 'server01')\n"
        "  end\n"
        "  return list\n"
        "end\n"
        "return scenario(('it flaps %d times'):format(3)) {\n"
        "  flap(60, 3),\n"
        "  at(100, lose_share(), lose_share 'server02', jump_clock('controller', -3600)),\n"
        "  ends(math.max(200, 150)),\n"
        "}\n");

    ck_assert_str_eq(s->name, "it flaps 3 times");
    ck_assert_int_eq(s->n_events, 9);
    ck_assert_int_eq(s->event[4].at_ms, 80000);
    ck_assert_int_eq(s->event[4].line, 4);
    ck_assert_str_eq(s->event[0].action.fault.what, "postfix");
    ck_assert_int_eq(s->event[6].action.fault.place, SIM_NOWHERE);
    ck_assert_int_eq(s->event[7].action.fault.place, SIM_NODE + 1);
    ck_assert_int_eq(s->event[8].action.fault.place, SIM_CONTROLLER);
    ck_assert_int_eq(s->event[8].action.fault.ms, -3600000);
    ck_assert_int_eq(s->end_ms, 200000);
    scenario_free(s);
}

TEST(every_fault_accepts_the_arguments_of_its_shape)
{
    static const char *const arguments[] = {
        [SIM_SHAPE_NONE] = "()",
        [SIM_SHAPE_NODE] = " 'server01'",
        [SIM_SHAPE_SERVICE] = "('server01', 'postfix')",
        [SIM_SHAPE_RESOURCE] = "('server01', 'address')",
        [SIM_SHAPE_LINK] = "('client', 'server01')",
        [SIM_SHAPE_LINK_VALUE] = "('client', 'server01', 0.5)",
        [SIM_SHAPE_SHARE] = "()",
        [SIM_SHAPE_CLOCK] = "('server01', 5)",
        [SIM_SHAPE_ACTION] = "('address.add', { on = 'server01', times = 2 })",
        [SIM_SHAPE_ACTION_TIME] = "('address.add', 5, { on = 'server01', times = 2 })",
        [SIM_SHAPE_TIME] = "(1.5)",
        [SIM_SHAPE_ADDRESS] = "()",
        [SIM_SHAPE_SERVICE_TIME] = "('server01', 45, 'postfix')",
        [SIM_SHAPE_NODE_TIME] = "('server01', 15)",
        [SIM_SHAPE_SERVICES] = "('server01', 'postfix', 'db')",
    };
    int i;

    for (i = 0; i < SIM_FAULTS; i++) {
        const struct sim_fault_definition *row = sim_fault_definition((enum sim_fault_kind)i);
        struct scenario *s;
        char text[200];

        snprintf(
            text, sizeof text, "return scenario 'x' { at(1, %s%s) }", row->name,
            arguments[row->shape]);
        s = parse_for_site(text, sim_fault_affects_etcd(row->kind) ? &pool : &site);
        ck_assert_msg(s != NULL, "%s", error.text);
        ck_assert_int_eq(s->event[0].action.fault.kind, i);
        if (row->shape == SIM_SHAPE_ACTION || row->shape == SIM_SHAPE_ACTION_TIME) {
            ck_assert_str_eq(s->event[0].action.fault.what, "address.add");
            ck_assert_int_eq(s->event[0].action.fault.place, SIM_NODE);
            ck_assert_int_eq(s->event[0].action.fault.times, 2);
        }
        scenario_free(s);
    }
}

TEST(times_are_formatted_without_trailing_zeros)
{
    char text[SCENARIO_TIME_MAX];

    ck_assert_str_eq(scenario_format_time(60000, text), "60 s");
    ck_assert_str_eq(scenario_format_time(60250, text), "60.25 s");
    ck_assert_str_eq(scenario_format_time(1, text), "0.001 s");
    ck_assert_str_eq(scenario_format_seconds(-500, text), "-0.5");
    ck_assert_str_eq(scenario_format_seconds(0, text), "0");
}

/* ---- Errors ---- */

#define SCENARIO_TEXT(list) "return scenario 'x' {\n" list "}\n"
#define NODES               "there are: server01, server02"

static const struct mistake {
    const char *text, *message;
} mistakes[] = {
    {SCENARIO_TEXT("at(60, crash 'server03'),\n"), "a.lua:2: there is no node 'server03'; " NODES},
    {SCENARIO_TEXT("at(5, failover { to = 'x' })\n"), "a.lua:2: there is no node 'x'; " NODES},
    {SCENARIO_TEXT("running { 'server09' }\n"), "a.lua:2: there is no node 'server09'; " NODES},
    {SCENARIO_TEXT("at(5, cut('controller', 'nowhere'))\n"),
     "a.lua:2: there is no place 'nowhere'; there are: controller, client, gateway, share, store, "
     "server01, server02"},
    {SCENARIO_TEXT("at(5, jump_clock('client', 5))\n"),
     "a.lua:2: there is no node 'client'; there are: controller, server01, server02"},
    {SCENARIO_TEXT("expect.activ 'server01',\n"),
     "a.lua:2: there is no expectation 'activ'; there are: active, blocked, degraded, "
     "failing_back, "
     "failing_over, logged, moves, never, not_logged, outage, owner, row, serves, "
     "standby"},
    {SCENARIO_TEXT("expect.never 'two node serve',\n"),
     "a.lua:2: there is no expect.never 'two node serve'; there are: two nodes serve, nobody "
     "serves, a move, a failover, a failback, a failed move, a fence, a block, a command, a broken "
     "promise"},
    {SCENARIO_TEXT("expect.blocked 'nope'\n"),
     "a.lua:2: there is no block reason 'nope'; there are: "
     "none, split-brain, unconfirmed, "
     "journal, frozen, epoch, ask, any"},
    {SCENARIO_TEXT("at(60, crash 'server01'),\nat(30, recover 'server01'),\n"),
     "a.lua:3: at(30) lies in the past: the line above is at 60 s"},
    {SCENARIO_TEXT("at(-5, crash 'server01')\n"),
     "a.lua:2: at(-5) lies in the past: a scenario begins at 0 s"},
    {SCENARIO_TEXT("at(0/0, crash 'server01')\n"), NULL}, /* the spelling of NaN varies */
    {SCENARIO_TEXT("expect.active('server01', { by = -1 })\n"),
     "a.lua:2: by(-1) lies in the past: a scenario begins at 0 s"},
    {SCENARIO_TEXT("at(1e12, crash 'server01')\n"),
     "a.lua:2: at(1e+12) is too late: a scenario must end within 3660 days"},
    {SCENARIO_TEXT("at(60000000, crash 'server01'),\nexpect.moves { exactly = 1 }\n"),
     "a.lua:2: 60000000 s is more than a day, and times are in seconds; if that is intended, write "
     "ends(60000060) too"},
    {SCENARIO_TEXT("at(60, crash 'server01'),\nexpect.active('server02', { by = 90000 })\n"),
     "a.lua:3: 90000 s is more than a day, and times are in seconds; if that is intended, write "
     "ends(90060) too"},
    {SCENARIO_TEXT("ends(math.huge)\n"),
     "a.lua:2: ends(inf) is too late: a scenario must end within 3660 days"},
    {SCENARIO_TEXT("at(50, crash 'server01'),\nends(20)\n"),
     "a.lua:3: ends(20) lies before at(50) of line 2"},
    {SCENARIO_TEXT("expect.active('server01', { by = 60 }),\nends(20)\n"),
     "a.lua:2: 60 s lies after the end of the scenario at 20 s"},
    {SCENARIO_TEXT("expect.active('server01', { from = 50, to = 20 })\n"),
     "a.lua:2: to = 20 lies before from = 50"},
    {SCENARIO_TEXT("expect.active('server01', { to = 50, by = 60 })\n"),
     "a.lua:2: a time range must be exactly one of { from =, to = }, { from =, by = } and { at = "
     "}"},
    {SCENARIO_TEXT("expect.active('server01', { from = 50, by = 20 })\n"),
     "a.lua:2: by = 20 lies before from = 50"},
    {SCENARIO_TEXT("expect.active('server01', { untill = 5 })\n"),
     "a.lua:2: this expectation has no option 'untill'; it has: at, by, from, to"},
    {SCENARIO_TEXT("expect.moves { exactly = 1, at_most = 2 }\n"),
     "a.lua:2: expect.moves: exactly can't be combined with at_least or at_most"},
    {SCENARIO_TEXT("expect.moves {}\n"),
     "a.lua:2: expect.moves needs a number: expect.moves { exactly = N }"},
    {SCENARIO_TEXT("expect.outage {}\n"),
     "a.lua:2: expect.outage needs a limit: expect.outage { at_most = SECONDS }"},
    {SCENARIO_TEXT("expect.logged {}\n"),
     "a.lua:2: expect.logged needs texts, in their order: expect.logged { \"one\", \"two\" }"},
    {SCENARIO_TEXT("expect.logged { 'one', 2 }\n"),
     "a.lua:2: expect.logged: text 2 of the list is not a line of text"},
    {SCENARIO_TEXT("expect.logged { 'one\\ntwo' }\n"),
     "a.lua:2: expect.logged: text 1 of the list is not a line of text"},
    {SCENARIO_TEXT("expect.logged { ('x'):rep(200), ('x'):rep(55) }\n"),
     "a.lua:2: expect.logged: these texts are longer than 256 bytes"},
    {SCENARIO_TEXT("at(5, kill_daemon { restart = 5, record = 'kept' })\n"),
     "a.lua:2: kill_daemon has no option 'record'; it has: restart, records, journal, edit, set"},
    {SCENARIO_TEXT("at(5, kill_daemon { records = 'burnt' })\n"),
     "a.lua:2: there is no records value 'burnt'; there are: kept, lost"},
    {SCENARIO_TEXT("at(5, cut('client', 'server01', { oneway = true }))\n"),
     "a.lua:2: cut has no option 'oneway'; it has: one_way"},
    {SCENARIO_TEXT("at(5, cut('client', 'client'))\n"),
     "a.lua:2: cut: a network link needs two different hosts"},
    {SCENARIO_TEXT("at(5, cut('server02', 'controller'))\n"),
     "a.lua:2: cut: the controller runs on that node, no link is between them"},
    {SCENARIO_TEXT("at(5, lossy('client', 'server01', 3))\n"),
     "a.lua:2: lossy: 3 is not between 0 and 1"},
    {SCENARIO_TEXT("at(5, action_fails 'addressadd')\n"),
     "a.lua:2: action_fails: 'addressadd' does not name an action; write RESOURCE.VERB: "
     "\"address.add\""},
    {SCENARIO_TEXT("at(5, crash('server01', 3))\n"),
     "a.lua:2: crash takes exactly 1 argument, not 2"},
    {SCENARIO_TEXT("at(5, veto(1))\n"), "a.lua:2: veto takes no argument: write veto()"},
    {SCENARIO_TEXT("at(5, crash(5))\n"), "a.lua:2: crash: a node must be a string, not a number"},
    {SCENARIO_TEXT("at(5, 'crash')\n"),
     "a.lua:2: at(…): its argument 2 must be a fault or a command, not a string"},
    {SCENARIO_TEXT("at(5)\n"), "a.lua:2: at(…) needs a time or a step, and at least one action"},
    {SCENARIO_TEXT("at('noon', crash 'server01')\n"),
     "a.lua:2: at takes a number of seconds or a duration like \"90s\" or \"10m\", not \"noon\""},
    {SCENARIO_TEXT("crash 'server01'\n"),
     "a.lua:2: this action has no time: put it into at(TIME, …)"},
    {SCENARIO_TEXT("step 'start postfix'\n"),
     "a.lua:2: this step has no action: put it into at(step(…), …)"},
    {SCENARIO_TEXT("ends(5),\nends(6)\n"), "a.lua:3: ends(…) is given twice"},
    {SCENARIO_TEXT("running {},\nrunning {}\n"), "a.lua:3: running { … } is given twice"},
    {SCENARIO_TEXT("set { a = {} }\n"),
     "a.lua:2: set: a must be a string, a number or a boolean, not a table"},
    {SCENARIO_TEXT("foo = 3\n"),
     "a.lua:1: a scenario's list can't have named entries: put 'foo' into set { … }"},
    {SCENARIO_TEXT("at(5, crash 'server01'), 'and so on'\n"),
     "a.lua:2: the item after this line is a string, not an action, expectation or setting"},
    {SCENARIO_TEXT("at(50 crash 'server01')\n"),
     "a.lua:2: a comma is missing before 'crash'; write a comma between items, or .. between "
     "texts. (Lua: ')' expected near 'crash')"},
    {SCENARIO_TEXT("error('my own')\n"), "a.lua:2: my own"},
    {SCENARIO_TEXT("format('%p', 'x')\n"), NULL},
    {SCENARIO_TEXT("('%p'):format('x')\n"),
     "a.lua:2: string.format: %p is not allowed in a scenario"},
    {"\nreturn 5\n",
     "a.lua:2: a scenario's file ends with `return scenario \"NAME\" { … }`, this one returns a "
     "number"},
    {"scenario 'x' {}\n",
     "a.lua:1: a scenario's file ends with `return scenario \"NAME\" { … }`, this one returns "
     "nothing"},
    {"return scenario 'x'\n",
     "a.lua:1: a scenario's file ends with `return scenario \"NAME\" { … }`, this one returns a "
     "scenario name without its { … }"},
    {"local a = scenario 'x'\nreturn scenario 'y' {}\n",
     "a.lua:2: a file has one scenario: the other is on line 1"},
    {"return scenario {}\n", "a.lua:1: scenario: its name must be a string, not a table"},
    {"\x1bLua", NULL},
    {"local x = 0\nwhile true do\n  x = x + 1\nend\n",
     "a.lua:3: the scenario file does not terminate: the limit is 5000000 Lua instructions"},
    {"local x = 'a'\nwhile true do x = x .. x end\n",
     "a.lua:2: the scenario file uses more than 32 MiB of memory"},
    {"local x = {}\nlocal y = ('x'):rep(1e9)\n",
     "a.lua:2: the scenario file uses more than 32 MiB of memory"},
};
#define MISTAKES (int)(sizeof mistakes / sizeof mistakes[0])

TEST_EACH(error_is_reported_with_its_line, MISTAKES)
{
    struct scenario *s = parse_scenario(mistakes[_i].text);

    ck_assert_msg(s == NULL, "this scenario was accepted:\n%s", mistakes[_i].text);
    if (mistakes[_i].message != NULL) {
        ck_assert_str_eq(error.text, mistakes[_i].message);
    } else {
        ck_assert_msg(strncmp(error.text, "a.lua:", 6) == 0, "%s", error.text);
    }
    ck_assert(error.code == BATON_INVALID || error.code == BATON_LIMIT);
}

static const char *const words[] = {
    "alert",
    "at",
    "confirm_stopped",
    "drill",
    "ends",
    "expect",
    "failback",
    "failover",
    "kill_daemon",
    "maintenance",
    "end_maintenance",
    "pause",
    "resume",
    "scenario",
    "running",
    "set",
    "start_daemon",
    "step",
    NULL,
};

TEST(an_unknown_word_lists_all_faults_and_words)
{
    int i;

    ck_assert_ptr_null(parse_scenario(SCENARIO_TEXT("at(60, crashh 'server01'),\n")));
    ck_assert_ptr_eq(
        strstr(error.text, "a.lua:2: there is no fault 'crashh'; there are: crash, "), error.text);
    for (i = 0; i < SIM_FAULTS; i++) {
        const char *name = sim_fault_definition((enum sim_fault_kind)i)->name;

        ck_assert_msg(strstr(error.text, name) != NULL, "%s is not in: %s", name, error.text);
    }
    for (i = 0; words[i] != NULL; i++) {
        ck_assert_msg(strstr(error.text, words[i]) != NULL, "no %s in: %s", words[i], error.text);
    }
}

/* The Lua environment contains every listed word, and no function that can escape the sandbox. */
TEST(scenario_cannot_escape_the_sandbox)
{
    static const char *const gone[] = {
        "os",     "io",    "debug", "require", "load",         "dofile",      "loadfile",
        "pcall",  "print", "pairs", "next",    "setmetatable", "coroutine",   "collectgarbage",
        "rawset", "_G",    "utf8",  "package", "math.random",  "string.dump", "string.find",
    };
    char text[200];
    size_t i;

    for (i = 0; i < sizeof gone / sizeof gone[0]; i++) {
        struct scenario *s;

        snprintf(
            text, sizeof text, "local x = %s\nif x then error('there', 0) end\nx = x + 1", gone[i]);
        s = parse_scenario(text);
        ck_assert_ptr_null(s);
        ck_assert_msg(
            strstr(error.text, ": there") == NULL || strstr(error.text, "there is no fault"),
            "%s: %s", gone[i], error.text);
    }
    for (i = 0; words[i] != NULL; i++) {
        snprintf(text, sizeof text, "error(type(%s), 0)", words[i]);
        ck_assert_ptr_null(parse_scenario(text));
        ck_assert_str_eq(
            error.text, strcmp(words[i], "expect") == 0 || strcmp(words[i], "alert") == 0
                            ? "a.lua:1: table"
                            : "a.lua:1: function");
    }
}

TEST(oversized_scenario_is_refused)
{
    ck_assert_ptr_null(parse_scenario("local list = {}\n"
                                      "for i = 1, 300 do list[i] = at(i, crash 'server01') end\n"
                                      "return scenario 'x' { list }\n"));
    ck_assert_str_eq(error.text, "a.lua:2: a scenario has at most 256 actions");
    ck_assert_ptr_null(parse_scenario("local list = {}\n"
                                      "for i = 1, 300 do list[i] = expect.serves 'server01' end\n"
                                      "return scenario 'x' { list }\n"));
    ck_assert_str_eq(error.text, "a.lua:2: a scenario has at most 128 expectations");
    ck_assert_ptr_null(parse_scenario("local list = {}\n"
                                      "list[1] = list\n"
                                      "return scenario 'x' { list }\n"));
    ck_assert_str_eq(error.text, "a.lua:3: lists are nested more than 16 deep");
}
