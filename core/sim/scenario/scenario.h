/* A scenario: the actions to inject into a simulated world, and the expected results.
 *
 * A scenario is a Lua file that calls the functions of language.lua. The file runs once, in a
 * sandbox with an instruction budget, and its result is copied into C. Every error has a file and
 * a line: an unknown function, node or expectation, times out of order, or an end that is too late.
 *
 *     return scenario "the primary dies at lunch" {
 *       set { fence = "hook" },               -- overrides the configuration's <set>
 *       running { "server01" },               -- at the start; {} for none; two are allowed
 *       at(60,  crash "server01"),
 *       at(step("start postfix", { on = "server02" }), kill_daemon { restart = 5 }),
 *       at(300, recover "server01"),
 *       expect.active("server02", { from = 75, to = 880 }),
 *       expect.outage { at_most = 12 },
 *       expect.never "two nodes serve",
 *       ends(900),
 *     }
 */
#pragma once

#include "base/error.h"
#include "engine/fsm/fsm.h"
#include "engine/group/group.h"
#include "engine/policy/policy.h"
#include "sim/world/sim.h"

#define SCENARIO_EVENTS_MAX   256
#define SCENARIO_EXPECTS_MAX  128
#define SCENARIO_SETS_MAX     32
#define SCENARIO_SETTINGS_MAX 256 /* bytes of settings in one simulated configuration edit */
#define SCENARIO_END_MAX_MS   (10 * 366 * 24 * 3600 * INT64_C(1000))
#define SCENARIO_TAIL_MS      60000 /* default run time after a scenario's last event */
#define SCENARIO_NEAR_MAX_MS  (24 * 3600 * INT64_C(1000)) /* a longer scenario must call ends() */

enum scenario_action_kind {
    SCENARIO_FAULT = 0,
    SCENARIO_KILL,    /* kill -9 of the daemon: kill_daemon { restart = 5, records = "kept" } */
    SCENARIO_START,   /* start_daemon() */
    SCENARIO_COMMAND, /* failover { to =, force =, reason = }, failback(), pause { reason = },
                         resume(), confirm_stopped("server01", { reason = }),
                         maintenance("server01", { reason = }), end_maintenance "server01" */
    /* alert.down("server01", { name =, text =, since = }), alert.clear(…): an alert from an
     * external monitoring system */
    SCENARIO_ALERT,
    SCENARIO_RELOAD, /* reload { edit = "names", set = { … } } */
    SCENARIO_JOIN,   /* start a second group on node `fault.place`: second_group "server02" */
    SCENARIO_STUB,   /* fail_probe, pass_probe, command_prints, url_answers, fail_hook … */
    SCENARIO_ASSUME, /* assume.attempt("server01", "restart in place", 60): `node`, `name`,
                        `since_ms` */
    SCENARIO_KEEP,   /* keep("build", 9100): `name`, and in `reason` the value as JSON */
};

enum scenario_edit { /* what a configuration edit changes in all resources except addresses */
    SCENARIO_EDIT_NONE = 0,
    SCENARIO_EDIT_COMMANDS,
    SCENARIO_EDIT_NAMES, /* the edit changes the resources' names and commands */
    SCENARIO_EDIT_ADD,   /* it changes none, and appends the service SCENARIO_ADDED */
};
extern const char *const scenario_edit[SCENARIO_EDIT_ADD + 1];
#define SCENARIO_ADDED "added.service"

enum scenario_journal { /* what happens to the journal of a killed daemon */
    SCENARIO_JOURNAL_KEPT = 0,
    SCENARIO_JOURNAL_SAVED,    /* a backup is made */
    SCENARIO_JOURNAL_RESTORED, /* the last backup replaces it; without one, the journal is lost */
};

struct scenario_action {
    enum scenario_action_kind kind;
    struct sim_fault fault; /* the fault to inject, for SCENARIO_FAULT */
    int stub;               /* index into scenario.stub, for SCENARIO_STUB */
    int64_t restart_ms;     /* delay until a killed daemon restarts; -1: no restart */
    bool keep_records;      /* a killed daemon's pending journal writes succeed */
    enum scenario_journal journal;
    enum group_command command;
    enum group_assumption_kind assumption;
    /* The pooled controller to kill or start: 0 or 1. GROUP_NOBODY: the one that has the group. */
    int at;
    int node; /* node that an operator's command is about, or GROUP_NOBODY */
    bool force;
    int64_t ends_ms;                      /* when a node's maintenance mode expires; -1: never */
    char reason[GROUP_TEXT_MAX];          /* reason of an operator's command, or text of an alert */
    bool down;                            /* the alert is an alarm, not an all-clear */
    char name[GROUP_NAME_MAX];            /* name of the monitoring alert, or "" */
    int64_t since_ms;                     /* when the monitoring alert began; -1: not given */
    enum scenario_edit edit;              /* configuration edit to apply before a kill or reload */
    char settings[SCENARIO_SETTINGS_MAX]; /* policy settings to edit, as "NAME\nVALUE\n" pairs */
    bool second;                          /* the action affects only the second simulated group */
};

enum scenario_when_kind {
    SCENARIO_AT = 0,
    SCENARIO_STEP_BEGINS, /* when a failover step begins: step("start postfix", { nth = 2 }) */
    SCENARIO_STEP_ENDS,   /* when a failover step ends: step("start postfix", { ends = true }) */
};

struct scenario_event {
    int line;
    enum scenario_when_kind when;
    int64_t at_ms; /* time of the event, or its delay after the failover step that it waits for */
    /* the awaited failover step: its name as in the timeline ("stop postfix", "grant"), or only its
     * kind ("stop") or its action */
    char step[GROUP_NAME_MAX];
    int step_node; /* node of the awaited failover step; GROUP_NOBODY: any */
    int nth;       /* which occurrence of the awaited failover step, from 1 */
    struct scenario_action action;
};

enum scenario_expect_kind {
    SCENARIO_EXPECT_STATE = 0, /* expect.active("n", {…}), expect.standby and so on */
    SCENARIO_EXPECT_OWNER,     /* expect.owner("n" or "nobody", {…}) */
    SCENARIO_EXPECT_SERVES,    /* expect.serves("n" or "nobody", {…}): only this node serves */
    SCENARIO_EXPECT_BLOCKED,   /* expect.blocked("unconfirmed" …, "none" or "any", {…}) */
    SCENARIO_EXPECT_OUTAGE,    /* limit of the longest outage: expect.outage { at_most = 12 } */
    /* expect.moves { exactly = 1 } or at_most, at_least: the number of changes of the owner after
     * start-up */
    SCENARIO_EXPECT_MOVES,
    SCENARIO_EXPECT_NEVER, /* expect.never "two nodes serve", "nobody serves", "a move",
                              "a failover", "a failback", "a failed move", "a fence", "a block",
                              "a command" */
    /* expect.logged("text"[, {from,to,by}]): a substring of a timeline entry; or { "one", "two" }:
     * several, in this order */
    SCENARIO_EXPECT_LOGGED,
    SCENARIO_EXPECT_NOT_LOGGED, /* expect.not_logged("text"[, {from,to}]) */
    SCENARIO_EXPECT_ROW,        /* expect.row(21): the engine's decision table uses row 21 */
};

enum scenario_never {
    SCENARIO_NEVER_SPLIT_BRAIN = 0,
    SCENARIO_NEVER_NOBODY, /* no node serves, after the client was first served */
    SCENARIO_NEVER_MOVE,
    SCENARIO_NEVER_FAILOVER,
    SCENARIO_NEVER_FAILBACK,
    SCENARIO_NEVER_FAILED, /* a failover or failback that was rolled back on its target node */
    SCENARIO_NEVER_FENCE,
    SCENARIO_NEVER_BLOCKED,
    SCENARIO_NEVER_COMMAND, /* a command that changes state */
    SCENARIO_NEVER_PROMISE, /* a check of sim/promise fails */
};
#define SCENARIO_NEVERS 10
extern const char *const scenario_never[SCENARIO_NEVERS]; /* "two nodes serve" … */

#define SCENARIO_BLOCKED_ANY (-1) /* expect.blocked "any": blocked for whatever reason */

/* An expectation. Its time range is { from =, to = }: throughout; { by = }: at some time up to
 * then; or { at = }: at that instant. Without a range, a state is checked at the end. */
struct scenario_expect {
    int line;
    enum scenario_expect_kind kind;
    enum fsm_state state;
    int node;    /* index of the expected node, or GROUP_NOBODY */
    int blocked; /* enum group_blocked, or SCENARIO_BLOCKED_ANY */
    enum scenario_never never;
    int row;
    int64_t from_ms, to_ms, by_ms; /* time range; -1: not given; one instant: from = to */
    int64_t at_most_ms;
    int least, most;           /* bounds of expect.moves; -1: no bound */
    char text[GROUP_TEXT_MAX]; /* event of expect.never, or texts of expect.logged, one per line */
};

struct scenario {
    char *file, *name;
    int line; /* line of the call to scenario() */
    int n_sets;
    char *set_name[SCENARIO_SETS_MAX], *set_value[SCENARIO_SETS_MAX];
    int set_line[SCENARIO_SETS_MAX];
    bool serves[GROUP_NODES_MAX]; /* nodes that serve at the start; by default the first */
    int n_events;
    struct scenario_event event[SCENARIO_EVENTS_MAX];
    int n_expects;
    struct scenario_expect expect[SCENARIO_EXPECTS_MAX];
    int n_stubs;
    struct sim_stub stub[SIM_STUBS_MAX];
    struct {
        int tm_year, tm_mon, tm_mday, tm_hour, tm_min, tm_sec;
    } begins; /* local time, as in struct tm; all 0 if the scenario has none */
    int64_t
        wall_ms; /* `begins`, converted by the caller, who knows the time zone; 0: the default */
    /* The time of the assumptions, or 0. What precedes it only sets the scene: the policy does not
     * act, and reports leave it out. */
    int64_t present_ms;
    int64_t end_ms;
};

/* Parses a scenario for the nodes of `site`. `file` is used only in messages. Returns BATON_INVALID
 * or BATON_LIMIT with an error of the form "file:line: problem". */
enum baton_err scenario_read(
    const char *file, const char *text, size_t len, const struct site *site, struct scenario **out,
    struct baton_error *error);
void scenario_free(struct scenario *scenario);

/* Format a time in seconds without trailing zeros, as "60.25" and "60.25 s". Both return `text`,
 * which must have SCENARIO_TIME_MAX bytes. */
#define SCENARIO_TIME_MAX 32
const char *scenario_format_seconds(int64_t ms, char *text);
const char *scenario_format_time(int64_t ms, char *text);
