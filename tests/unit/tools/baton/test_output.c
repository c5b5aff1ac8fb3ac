/* Tests baton's output, above all its advice, for every state of a group. A stub batond returns one
 * canned response to `status` (in a pipe and on a terminal), `why`, and `check` for Nagios and
 * PRTG. */
#include "fixtures/cli_fixture.h"
#include "unit.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static pid_t daemon_pid;
static char out[1 << 17]; /* accumulated output, without escape sequences */
static size_t used;

/* ---- Group states: JSON fragments (with ' for ") and the expected output ---- */

#define SERVER01                                                                                   \
    "{'name':'server01','state':'Active','owns_group':true,'for_ms':60000,'healthy':'yes',"        \
    "'status':'running','probes':[{'name':'smtp','status':'ok'}]}"
#define SERVER02                                                                                   \
    "{'name':'server02','state':'Standby','for_ms':3000,'healthy':'yes','status':'stopped',"       \
    "'probes':[{'name':'smtp','resting':true}]}"
#define UNSEEN(for_ms)                                                                             \
    "'active_node':'server01','nodes':[" SERVER01                                                  \
    ",{'name':'server02','state':'Standby','healthy':'yes',"                                       \
    "'status':'unknown','status_why':'sudo: no tty','status_for_ms':" for_ms "}]"
#define UNSURE                                                                                     \
    "{'name':'server03','state':'Standby','healthy':'unsure','health_why':'login refused'}"
#define UNCHECKED        "{'name':'server03','state':'Unknown','status':'unknown'}"
#define HEALTHY          "'active_node':'server01','nodes':[" SERVER01 "," SERVER02 "]"
#define BLOCKED_BY(name) HEALTHY ",'blocked':{'name':'" name "','why':'the reason','for_ms':5000}"
#define CHECK(outcome, detail)                                                                     \
    "{'name':'share','title':'the share is there','outcome':'" outcome                             \
    "','since':'x','for_ms':2000,"                                                                 \
    "'age_ms':1500,"                                                                               \
    "'node':'server02','detail':'" detail "'}"
#define STEP(status, more)                                                                         \
    "{'what':'start','action':'postfix','node':'server02','status':'" status "','attempts':3" more \
    "}"
#define DOWN "'serves':'no','down_for_ms':10400,"
#define DEAD(more)                                                                                 \
    "{'name':'server01','state':'Degraded','owns_group':true,'healthy':'no','status':'unknown'"    \
    "," more ",'probes':[{'name':'smtp','status':'fail'},{'name':'imap','status':'unknown'}]}"
#define WAITS(blocked, node, more)                                                                 \
    DOWN "'active_node':'server01','blocked':{'name':'" blocked "','node':'" node                  \
         "','for_ms':5000},'nodes':[" DEAD(more) "," SERVER02 "]"
#define WITH_POSTFIX(state, postfix, more)                                                         \
    "'active_node':'a','nodes':[{'name':'a','state':'" state                                       \
    "','owns_group':true,'status':'running','resources':[{'name':'10.0.0.9','state':'running'},{'" \
    "name':'postfix','for_ms':45000," postfix "}]" more                                            \
    "},{'name':'b','status':'unknown','resources':[{'state':'stopped'},{'state':'stopped'}]}]"

static const struct {
    const char *group, *expected[6];
} cases[] = {
    {HEALTHY,
     {"mail runs on server01. server02 is ready. Nothing to do.\n", "* server01", "1 ok", "resting",
      "OK - mail runs on server01. server02 is ready. |", "epoch 7"}},
    {"'active_node':'','phase':'settling','nodes':[]",
     {"UNKNOWN - mail is being checked. batond does not know yet which node serves",
      "the policy has not been evaluated yet"}},
    {DOWN "'active_node':'','nodes':[" SERVER02 "]",
     {"CRITICAL - mail is DOWN for 10 s. server02 is ready. To see what Baton waits for"}},
    {DOWN "'active_node':'server01','nodes':[" DEAD("'answers':true") "]",
     {"smtp fail, imap unknown",
      "mail is DOWN for 10 s. On server01, smtp fails. No other server is ready.\n",
      "baton status mail --why"}},
    {"'served_by':'a','active_node':'a','nodes':[{'name':'a','state':'Degraded','owns_group':true,'"
     "status':"
     "'running','probes':[{'name':'announced','status':'fail','detail':'3A:28 has 10.0.0.9, "
     "too'}]}]",
     {"CRITICAL - mail runs on a. On a, the probe announced fails: 3A:28 has 10.0.0.9, too. No "}},
    {DOWN WITH_POSTFIX(
         "FailingOver",
         "'state':'starting','detail':'activating','reason':'postfix is starting: activating'",
         "") ",'move':{'kind':'failover','target':'a'},'waiting':{'what':'start "
             "postfix','node':'a','for_ms':45000,'due_in_ms':15000}",
     {"Baton is moving it to a. It has waited 45 s for \"start postfix\" on a.",
      "starting for 45 s  was stopped", "on a, postfix is starting: activating",
      "waiting  start postfix on a, for 45 s; timeout in 15 s"}},
    {DOWN "'nodes':[{'name':'a','status':'unknown','clear':true,'resources':[{'name':'postfix',"
          "'state':'running'}]}]",
     {"postfix   confirmed stopped"}},
    {DOWN WITH_POSTFIX(
         "Degraded", "'state':'stopped'",
         ",'start_failure':{'step':'start postfix','error':'bad main.cf','age_ms':3000}"),
     {"mail is DOWN for 10 s. On a, \"start postfix\" failed: bad main.cf.",
      "\"start postfix\" failed on a 3 s ago: bad main.cf"}},
    {DOWN "'serves_why':'On a, postfix has failed: crash loop'," WITH_POSTFIX(
         "Active", "'state':'failed','detail':'crash loop'", ",'listener':'pid 7 (smtpd)'"),
     {"CRITICAL - mail is DOWN for 10 s. On a, postfix has failed: crash loop.",
      "unexpected listener on a: pid 7 (smtpd)"}},
    {DOWN WITH_POSTFIX(
         "Active", "'state':'running'",
         ",'probes':[{'name':'share','status':'fail','detail':'it hangs'}]"),
     {"CRITICAL - mail is DOWN for 10 s. On a, the probe share fails: it hangs."}},
    {"'serves':'unsure','serves_why':'On a, postfix is stopped'," WITH_POSTFIX(
         "Active", "'state':'stopped'", ""),
     {"WARNING - mail may be DOWN. On a, postfix is stopped."}},
    {HEALTHY ",'move':{'kind':'evict','target':'server02'}",
     {"WARNING - mail runs on server01. Baton is making sure that the service has stopped on "
      "server02.",
      "evict on server02"}},
    {HEALTHY ",'move':{'kind':'evict','target':'server01'}", {"Baton is stopping it on server01."}},
    {WAITS("unconfirmed", "server01", "'status':'stopped','listener':'smtpd listens on port 25'"),
     {"On server01, smtpd listens on port 25 and belongs to no resource that Baton manages.\nStop "
      "that process."}},
    {UNSEEN("60001"),
     {"\n  the status check of server02 failed: sudo: no tty\n", "WARNING",
      "Baton has no status of server02: sudo: no tty."}},
    {UNSEEN("2000"),
     {"\n  the status check of server02 failed: sudo: no tty\n", "OK - ",
      "Baton can't tell whether server02 is ready."}},
    {"'active_node':'server01','nodes':[" SERVER01 "," UNSURE "]",
     {"WARNING - mail runs on server01. Baton can't tell whether server03 could take over: login "
      "refused. To see why: baton preflight mail"}},
    {DOWN "'active_node':'','nodes':[" UNSURE "]",
     {"mail is DOWN for 10 s. Baton can't tell whether server03 is ready.\n"}},
    {DOWN "'active_node':'','nodes':[" UNSURE "," SERVER02 "]",
     {"mail is DOWN for 10 s. server02 is ready.\n"}},

    {"'active_node':'','blocked':{'name':'split-brain'},'nodes':["
     "{'name':'a','status':'running','resources':[{'name':'db','state':'running'}]},"
     "{'name':'b','status':'running','resources':[{'name':'db','state':'running'}]}]",
     {"CRITICAL - mail runs TWICE, on a and b.",
      "\nStop the service by hand on all servers but one"}},
    {WAITS("unconfirmed", "server01", "'answers':false"),
     {"mail is DOWN for 10 s. server01 does not answer. server02 is ready.\n"
      "server01 may still be running, so Baton does not fail over. Check its power, or switch it "
      "off; silence is no proof. "
      "Is server01 off? Then: baton confirm-stopped mail server01 --reason \"how I know\"\n",
      "CRITICAL - mail is DOWN for 10 s. server01 does not answer. server02 is ready. server01 may",
      "\"text\":\"mail is DOWN for 10 s. server01 does not answer.",
      "BLOCKED (unconfirmed) for 5 s"}},
    {"'fence_error':'no route'," WAITS("unconfirmed", "server01", "'answers':false"),
     {"server01 does not answer. No fence has worked (no route). server02 is ready.\n"}},
    {WAITS("unconfirmed", "server01", "'answers':true"),
     {"Baton can't see whether the service runs on server01.",
      "\nIs it stopped on server01? Then: baton confirm-stopped"}},
    {"'served_by':'a','active_node':'a','blocked':{'name':'unconfirmed','node':'a'},'nodes':[{'"
     "name'"
     ":'a',"
     "'state':'Active','owns_group':true,'status':'unknown','answers':true}]",
     {"mail runs on a. Baton can't stop it on a.\nRepair Baton's login to that server. To see how: "
      "baton "
      "preflight mail\n"}},
    {DOWN
     "'active_node':'server01','nodes':[" DEAD("'answers':false") ",{'name':'server02','status':"
                                                                  "'unknown','answers':false}]",
     {"CRITICAL - mail may be DOWN. No server answers. Has the machine that runs batond lost its "
      "network?"}},
    {DOWN "'active_node':'server01','nodes':[" DEAD(
         "'answers':false") ",{'name':'server02','state':"
                            "'Degraded','maintenance':'disks'}]",
     {"mail is DOWN for 10 s. server01 does not answer. server02 is in maintenance.\nWhen the work "
      "is done: baton maintenance server02 --end\n",
      "CRITICAL"}},
    {DOWN "'paused':true,'paused_why':'disks','active_node':'server01','nodes':[" DEAD(
         "'answers':true") "]",
     {"mail is DOWN for 10 s. On server01, smtp fails. Baton is paused"}},
    {"'blocked':{'name':'ask','node':'server02'},'nodes':[" SERVER02 "," UNCHECKED "]",
     {"Baton is still checking server03. server02 is ready.\nShall server02 take over?"}},
    {WAITS("unconfirmed", "server01", "'status':'running'"),
     {"Baton can't stop it on server01.", "\nSwitch server01 off. Then: baton confirm-stopped"}},
    {WAITS("ask", "server02", "'answers':true"),
     {"On server01, smtp fails. server02 is ready.\n"
      "Shall server02 take over? Then: baton failover mail --to server02\n"}},
    {HEALTHY ",'policy':{'file':'mail.lua','error':'mail.lua:3: oops'}",
     {"mail.lua:3: oops", "baton reload"}},
    {BLOCKED_BY("epoch"),
     {"The group can't fail over: a second batond may be running, or the state is an old copy.\nIs "
      "this "
      "the only batond, with the right state? Then: baton resume mail\n"}},
    {BLOCKED_BY("journal"),
     {"The group can't fail over: the reason.\nMake room on the disk of the state directory"}},
    {BLOCKED_BY("frozen"), {"This is a bug: keep the log and the journal"}},
    {HEALTHY ",'paused':true,'paused_why':'new disks'",
     {"mail runs on server01. Baton is paused (new disks), so it will not restart or move the "
      "service.\n",
      "When the work is done: baton resume mail", "WARNING"}},
    {"'served_by':'b','paused':true,'active_node':'a','nodes':[{'name':'a','status':'stopped'},{'"
     "name':'b','status'"
     ":'running'}"
     "]",
     {"mail runs on b. Baton is paused"}},
    {BLOCKED_BY("epoch") ",'paused':true,'paused_why':'new disks'",
     {"warning   Baton is paused (new disks), so it will not restart or move the service.\n        "
      "  When the work is done:",
      " // Also: Baton is paused"}},

    {HEALTHY ",'move':{'kind':'failover','from':'server01','target':'server02','for_ms':1500,'why':"
             "'smtp failed','steps':[" STEP("ok", ",'took_ms':20") "," STEP(
                 "failed", ",'detail':'exit 1'") "," STEP("running", ",'attempt':2") "]}",
     {"failover from server01 to server02 for 1.5 s", "step 3: start postfix on server02",
      "attempt 2 of 3", "why: smtp failed", "on server02: exit 1",
      "Baton is moving it to server02."}},
    {HEALTHY
     ",'why':[{'node':'server02','to':'FailingOver','reason':'server01 is healthy','again_in_ms':"
     "4000,'illegal':'the active node is not out'}]",
     {"why the service does not move", "no failover to server02: server01 is healthy",
      "checked again in 4 s", "not allowed now: the active node is not out"}},
    {HEALTHY ",'moves':{'count':2,'damped_ms':240000}",
     {"2 unplanned moves within a day: no automatic move away from a working node for 4 min"}},

    {HEALTHY ",'readiness':{'checks':[" CHECK("ok", "") "]}",
     {"server02 is ready.", "  1 of 1 periodic checks passed"}},
    {HEALTHY
     ",'readiness':{'checks':[" CHECK("ok", "") ",{'node':'server02','outcome':'unknown'}]}",
     {"OK - mail runs on server01. server02 is healthy, and still being checked.",
      "1 not run yet"}},
    {HEALTHY ",'readiness':{'checks':[" CHECK("unknown", "no answer") "]}",
     {"can't tell whether server02 is ready", "has no result on server02: no answer."}},
    {HEALTHY ",'readiness':{'checks':[" CHECK("unknown", "") "," CHECK("fail", "not mounted") "]}",
     {"0 of 2 periodic checks passed", "To see what to do: baton preflight mail",
      "A failover may fail. Found on server02: not mounted (check share, 1 s ago)."}},

    {"'active_node':'server01','nodes':[" SERVER01
     ",{'name':'server02','state':'Degraded','healthy':'no',"
     "'maintenance':'disks','maintenance_for_ms':18000000,'maintenance_forgotten':true}]",
     {"MAINTENANCE  server02 for 5 h", "baton maintenance server02 --end",
      "WARNING - mail runs on server01. server02 has been in maintenance for 5 h: somebody may "
      "have "
      "forgotten to end the maintenance."}},

    {HEALTHY ",'readiness':{'checks':[{'name':'drill','outcome':'fail','since':'x'}]}",
     {"OK - mail runs on server01. server02 is ready. |", "advice    No planned move was tested"}},
    {UNSEEN("60001") ",'readiness':{'checks':[" CHECK("fail", "not mounted") "]}",
     {"server01. Baton has no status of server02", "warning   A failover may fail."}},

    {"'active_node':'server01','nodes':[" SERVER01
     ",{'name':'server02','state':'Degraded','healthy':'no','maintenance':'disks'}]",
     {"server02 is in maintenance. There is no standby."}},

    {HEALTHY ",'shadow':true",
     {"SHADOW  takes no action; batond would not have moved", "This batond runs in shadow mode"}},
    {HEALTHY ",'shadow':true,'would':{'for_ms':2000,'text':'would fail over','ended':'the fence'}",
     {"2 s ago it would fail over", "skipped: the fence"}},
    {HEALTHY ",'alerts':{'last':{'for_ms':2000,'text':'PRTG: down','result':'noted'},'firing':[1],"
             "'wanted':'server02'}",
     {"alarm  2 s ago: PRTG: down; noted; the policy has not acted on it yet"}},
    {HEALTHY ",'drill':{'steps':[{'text':'Move to server02','status':'running'}]}",
     {"drill  under way: Move to server02", "mail runs on server01. A planned drill is under way"}},
    {HEALTHY
     ",'drill':{'planned':{'at':'2026-11-24T03:00:00Z','in_ms':60000,'why':'monthly'},'last':"
     "{'ok':true,'for_ms':1000,'text':'moved and back'}}",
     {"drill planned for 2026-11-24 03:00:00, in 1 min, monthly",
      "last drill passed, 1 s ago: moved and back"}},
    {HEALTHY ",'drill':{'last':{'ok':false,'text':'server02 was not healthy'}}",
     {"last drill FAILED", "server02 was not healthy"}},

};

/* ---- Other commands: batond's response lines and the expected output ---- */

#define EXAMPLE SOURCE_DIR "/tests/scenario/config/generic-unit.xml"
#define ROW(kind, more)                                                                            \
    "{'id':1,'wall_ms':1700000000123,'group':'mail','node':'server01','kind':'" kind "'," more "}"
#define ROWS                                                                                                                                                                                   \
    "{'ok':true,'rows':[" ROW("step", "'step':'stop','name':'smtp','attempt':2,'outcome':'fail','text':'asked'") "," ROW("move-begin", "'move_kind':'failover','text':'smtp failed'") "," ROW( \
        "move-end",                                                                                                                                                                            \
        "'move_kind':'failover','outcome':'done','text':'in 2 s'") "," ROW("transition", "'from':'Active','to':'Degraded'") "," ROW("grant", "'epoch':8,'name':'5f0e'") "]}\n"
#define PROMOTE_ROW                                                                                \
    ROW("transition", "'name':'promote','from':'Standby','to':'FailingOver','text':'it is "        \
                      "silent'")
#define BEGIN_ROW ROW("move-begin", "'move_kind':'failover','text':'it is silent'")
#define FENCE_ROW ROW("step-end", "'name':'fence-status: hook fence','outcome':'ok'")
#define INCIDENT  "{'ok':true,'incident':{'steps':[" PROMOTE_ROW "," BEGIN_ROW "," FENCE_ROW "]}}\n"
#define ENDS      "ends\n" /* in a response: batond then exits instead of only closing */
#define MOVE                                                                                       \
    "{'event':'move','kind':'failover','group':'mail','from':'server01','target':'server02'}\n"    \
    "{'event':'forwarded','group':'mail','owner':'server02'}\n"                                    \
    "{'event':'answer','text':'server02 would'}\n"                                                 \
    "{'event':'step','step':0,'steps':2,'status':'running','what':'stop','node':'server01'}\n"     \
    "{'event':'step','step':0,'steps':2,'status':'failed','what':'stop','node':'server01','"       \
    "attempt':2,"                                                                                  \
    "'attempts':3,'took_ms':5,'detail':'exit 1'}\n"                                                \
    "{'notice':'completed','text':'all of it'}\n"

#define NO_TIME(option) option ": there is no such date or time; give "

static const struct {
    const char *command, *answer;
    int columns; /* terminal width; 0 for a pipe */
    const char *expected[6];
} commands[] = {
    {"history mail --events",
     ROWS,
     110,
     {"11-14 22:13:20  server01  stop smtp (attempt 2) fail: asked", "failover begins: smtp failed",
      "failover done: in 2 s", "Active -> Degraded", "server01  becomes the active server"}},
    {"history mail 4",
     INCIDENT,
     0,
     {"Standby -> FailingOver\n", "failover begins: it is silent\n",
      "is off already (fence hook)\n"}},
    {"history mail --follow",
     ROWS,
     0,
     {"2023-11-14 22:13:20.123  mail", "batond has ended; the service keeps running"}},
    {"history mail --format csv", ROWS, 0, {"server01,stop,2,smtp,,,,fail,,asked"}},
    {"status mail --watch",
     "{'ok':true}\n{'event':'probe','time':'noon','group':'mail','node':'server01','text':'smtp "
     "fail'}\n"
     "{'event':'notice','notice':'blocked','time':'noon','group':'mail','text':'no fence'}\n",
     0,
     {"noon mail probe server01: smtp fail", "noon mail blocked: no fence", "batond still runs"}},
    {"status mail --watch",
     "{'ok':true}\n" ENDS,
     0,
     {"batond has ended; the service keeps running"}},
    {"status mail", "", 0, {"batond still runs"}},
    {"status mail", ENDS, 0, {"batond has ended before it answered"}},
    {"failover mail --wait",
     MOVE ENDS,
     200,
     {"batond has ended before the command was complete. A move that was under way is resumed"}},
    {"failover mail --wait",
     MOVE,
     200,
     {"batond still runs, and any operation in progress continues. See: baton status mail"}},
    {"pause mail",
     "{'ok':false,'error':{'code':'refused','text':'the store does not answer'}}\n",
     1,
     {"the store does not answer"}},
    {"token list",
     "{'ok':true,'api':{'listens':true,'address':'::1','port':7443,'certificate':'/"
     "none'},'tokens':["
     "{'name':'ann','role':'operator','created':'2026-01-02T03:04:05Z'}]}\n",
     0,
     {"Web page and API: https://[::1]:7443", "ann", "operator", "2026-01-02", "never"}},
    {"token list",
     "{'ok':true,'api':{},'tokens':[]}\n",
     0,
     {"No API and no web page", "There are no tokens. To create one: baton token add"}},
    {"token add ann --role operator --expires 90d",
     "{'ok':true,'token':'t0k'}\n",
     200,
     {"t0k", "it is not shown again. It gives ann operator access"}},
    {"hooks --config " EXAMPLE,
     "",
     80,
     {"blocked       fencing failed, or the group is blocked",
      "reach it or\r\n              its node"}},
    {"complete failover --config " EXAMPLE " l", "", 0, {"licences"}},
    {"complete failover --config=" EXAMPLE " licences --to s", "", 0, {"server01", "server02"}},
    {"complete status -- m",
     "{'ok':true,'groups':[{'name':'mail'},{'name':'main'}]}\n",
     0,
     {"mail", "main"}},
    {"complete hooks test bl", "", 0, {"blocked"}},
    {"complete simulate --lua /t", "", 0, {":directories"}},
    {"complete history mail --format = c", "", 0, {"csv"}},
    {"complete history mail --format=c", "", 0, {"csv"}},
    {"stauts", "", 0, {"did you mean: baton status"}},
    {"--json stauts", "", 0, {"{\"ok\":false,\"error\":{\"code\":\"usage\""}},
    {"token", "", 0, {"usage: baton token COMMAND", "token add ", "token remove "}},
    {"policy --help", "", 0, {"policy check "}},
    {"token lst", "", 0, {"no command \"token lst\"; did you mean: baton token list"}},
    {"token frobnicate", "", 0, {"see: baton token --help"}},
    {"help token add", "", 0, {"usage: baton token add NAME"}},
    {"status --wach", "", 0, {"--wach: there is no such option"}},
    {"status --watch=no", "", 0, {"--watch=no: the option takes no value"}},
    {"history mail x", "", 0, {"\"x\" is no ID"}},
    {"history mail 3 --follow", "", 0, {"the other options are for --events"}},
    {"history --since", "", 0, {"--since: the option needs a value"}},
    {"history --since 1h --until 2h", "", 0, {"--since 1h is later than --until 2h"}},
    {"token add ann", "", 0, {"--role is required: observer can only read"}},
    {"token add ann --role observer --expires 2020-01-01", "", 0, {"must be in the future"}},
    {"token add ann --role observer --expires 2027-02-30",
     "",
     0,
     {NO_TIME("--expires 2027-02-30") "90d"}},
    {"drill mail --at 2027-02-30", "", 0, {NO_TIME("--at 2027-02-30"), "give 03:00, +2h or 20"}},
    {"history --since 2026-02-30", "", 0, {NO_TIME("--since 2026-02-30"), "give how long ago"}},
    {"history --until 2026-04-31T00:00", "", 0, {NO_TIME("--until 2026-04-31T00:00")}},
};

/* ---- A stub batond with one canned response ---- */

#define HTTP_OK "HTTP/1.0 200 OK\r\n\r\n"

static void serve_response(int listener, const char *answer)
{
    char request[4096];

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) {
        int fd = accept(listener, NULL, NULL);
        ssize_t len = read(fd, request, sizeof request);
        bool health = len > 0 && memmem(request, (size_t)len, "/healthz", 8) != NULL;
        const char *text = health ? HTTP_OK "{\"ok\":true}\n" : answer;

        /* The stub also exits on the follow-up request of `history --follow`. */
        if ((health && strstr(answer, ENDS) != NULL) ||
            (len > 0 && (memmem(request, (size_t)len, "after=", 6) != NULL ||
                         write(fd, text, strlen(text)) < 0))) {
            _exit(1);
        }
        close(fd);
    }
}

static void start_stub_daemon(const char *head, const char *text)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char answer[8192], *quote;

    snprintf(answer, sizeof answer, "%s%s", head, text);
    while ((quote = strchr(answer, '\'')) != NULL) {
        *quote = '"';
    }
    snprintf(address.sun_path, sizeof address.sun_path, "%s", cli_path("control.sock"));
    ck_assert_int_eq(bind(listener, (const struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(listener, 8), 0);
    daemon_pid = fork();
    ck_assert_int_ge(daemon_pid, 0);
    if (daemon_pid == 0) {
        serve_response(listener, answer);
    }
    close(listener);
}

static void set_up(void)
{
    cli_set_up();
    used = 0;
}

static void tear_down(void)
{
    kill(daemon_pid, SIGKILL);
    waitpid(daemon_pid, NULL, 0);
    cli_tear_down();
}

/* ---- Tests ---- */

/* Runs `baton WORDS…` on a terminal of width `columns`, or in a pipe if 0, and appends the output
 * to `out` without escape sequences. */
static void run_baton(int columns, const char *words)
{
    bool escape = false;
    const char *at;

    if (columns > 0) {
        cli_run_on_tty(columns, words);
    } else {
        cli_run(words);
    }
    ck_assert_msg(cli_code < 4, "baton %s: %d", words, cli_code);
    for (at = cli_out; *at != '\0' && used + 1 < sizeof out; at++) {
        if (*at == '\033') {
            escape = true;
        } else if (!escape) {
            out[used++] = *at;
        } else if (isalpha((unsigned char)*at)) { /* a letter ends any escape sequence */
            escape = false;
        }
    }
    out[used] = '\0';
}

static void assert_output(const char *const *expected)
{
    int i;

    for (i = 0; i < 6 && expected[i] != NULL; i++) {
        ck_assert_msg(strstr(out, expected[i]) != NULL, "output lacks: %s\n%s", expected[i], out);
    }
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST_EACH(each_state_is_shown_with_advice, COUNT(cases))
{
    const char *group = cases[_i].group;
    char answer[8192];

    snprintf(
        answer, sizeof answer,
        "{'ok':true,'groups':[{'name':'mail','epoch':7,'serves':'yes','served_by':'server01',%s}],"
        "'group':{'name':'mail','epoch':7,'serves':'yes','served_by':'server01',%s}}"
        "\n",
        group, group);
    start_stub_daemon(HTTP_OK, answer);
    run_baton(0, "status mail");
    run_baton(0, "status mail --details");
    run_baton(400, "status mail --details");
    run_baton(0, "status mail --why");
    run_baton(0, "check mail");
    run_baton(0, "check mail --format prtg");
    assert_output(cases[_i].expected);
}

TEST_EACH(each_response_is_rendered_as_text, COUNT(commands))
{
    start_stub_daemon(HTTP_OK, commands[_i].answer);
    run_baton(commands[_i].columns, commands[_i].command);
    assert_output(commands[_i].expected);
}

TEST(only_group_commands_suggest_baton_status)
{
    start_stub_daemon(HTTP_OK, "{'ok':false,'error':{'code':'refused','text':'not now'}}\n");
    run_baton(0, "token add ann --role observer");
    ck_assert_str_eq(out, "baton: refused: not now\n");
    run_baton(0, "pause mail");
    ck_assert_ptr_nonnull(strstr(out, "state and advice: baton status mail\n"));
}
