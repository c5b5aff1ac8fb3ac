#include "fake_daemon.h"

#include "config/config.h"

#include <check.h>
#include <fcntl.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

struct controller {
    struct fake *fake;
    struct group *group;
    struct event *turn;
    int at;
    bool break_it;
};

struct fake {
    struct world world;
    struct world_ops ops;
    struct control *control;
    struct event_base *base;
    struct controller mail, empty;
    struct controller *list[2];
    char last[512];
    int reloads;
    bool refuse_reload, hold_reload, hold_journal;
    int64_t later_ms;
    control_reloaded_fn *reloaded; /* what waits for it */
    void *reloaded_arg;
    journal_rows_fn *asked;
    void *asked_arg;
};

static struct fake *the_fake; /* the journal has no way to say whose it is */

/* ---- World ---------------------------------------------------------------------------- */

#define NOW_MS  INT64_C(5000000)
#define WALL_MS INT64_C(1764021600000) /* 2025-11-24T22:00:00Z */

static int64_t fake_now(struct world *world)
{
    (void)world;
    return NOW_MS + the_fake->later_ms;
}

static int64_t fake_wall(struct world *world)
{
    (void)world;
    return WALL_MS;
}

static void fake_log(struct world *world, const struct world_log *line)
{
    (void)world;
    (void)line;
}

/* ---- Controller, policy, journal ------------------------------------------------------ */

const struct group *controller_group(const struct controller *controller)
{
    return controller->group;
}

const struct policy *controller_policy(const struct controller *controller)
{
    (void)controller;
    return NULL;
}

struct policy_usage policy_usage(const struct policy *policy)
{
    struct policy_usage usage = {.memory = 100000, .memory_max = 4 << 20, .entries = 12};

    (void)policy;
    return usage;
}

const struct site *policy_of_site(const struct policy *policy)
{
    static const struct site site = {
        .group = "mail",
        .n_nodes = 2,
        .node = {
            {.name = "server01", .address = "10.9.0.1"},
            {.name = "server02", .address = "10.9.0.2"}}};

    (void)policy;
    return &site;
}

const char *policy_file(const struct policy *policy)
{
    (void)policy;
    return "mail.lua";
}

const struct readiness *controller_readiness(const struct controller *controller)
{
    (void)controller;
    return NULL;
}

static struct controller_drill drill = {.kept = {.outage_ms = {41, 38}}};

const struct controller_drill *controller_drill(const struct controller *controller)
{
    (void)controller;
    return &drill;
}

enum baton_err controller_announce(struct controller *controller, struct baton_error *error)
{
    (void)controller;
    (void)error;
    return BATON_OK;
}

enum baton_err controller_plan_drill(
    struct controller *controller, int64_t at_ms, const char *by, const char *reason,
    struct baton_error *error)
{
    if (drill.kept.at_ms != 0) {
        return baton_fail(error, BATON_REFUSED, "a drill is planned already");
    }
    (void)controller;
    drill.kept.at_ms = at_ms;
    snprintf(drill.kept.why, sizeof drill.kept.why, "by %s: %s", by, reason != NULL ? reason : "");
    return BATON_OK;
}

enum baton_err controller_cancel_drill(
    struct controller *controller, const char *by, const char *reason, struct baton_error *error)
{
    (void)controller;
    (void)by;
    (void)reason;
    (void)error;
    drill.kept.at_ms = 0;
    drill.kept.last_ms = WALL_MS - 3 * 86400000;
    drill.kept.done = true;
    return BATON_OK;
}

int controller_why(const struct controller *controller, struct controller_why *why, int max)
{
    if (controller->group->n_nodes < 2 || max < 1) {
        return 0;
    }
    memset(why, 0, sizeof *why);
    why->node = 1;
    why->from = FSM_STANDBY;
    why->to = FSM_FAILING_OVER;
    why->answer = GROUP_NO;
    why->again_ms = GROUP_NEVER_MS;
    snprintf(why->why, sizeof why->why, "the holder server01 is fit");
    return 1;
}

void controller_lease(const struct controller *controller, struct controller_lease *out)
{
    memset(out, 0, sizeof *out);
    if (controller->group->peers != NULL) {
        out->sent_ms = NOW_MS - 1100;
        out->renewals = 1204;
        out->failures = 2;
        out->guard_ms = NOW_MS + 8900;
        snprintf(out->store, sizeof out->store, "https://10.9.0.11:2379");
    }
}

static void tell(struct controller *c, struct group_record news, const char *text)
{
    snprintf(news.text, sizeof news.text, "%s", text != NULL ? text : "");
    control_news(c->fake->control, c, &news);
}

static void tell_step(struct controller *c, enum group_step_status status, const char *text)
{
    struct group_plan *plan = &c->group->plan[0];
    struct group_step_state *step = &plan->steps[plan->step];

    step->status = status;
    if (status == GROUP_STEP_RUNNING) {
        step->began_ms = NOW_MS - 120;
        step->attempt++;
    } else {
        step->ended_ms = NOW_MS;
    }
    tell(
        c,
        (struct group_record){.kind = GROUP_REC_STEP_BEGIN, .node = step->node, .step = plan->step},
        text);
}

static void finish(struct controller *c)
{
    struct group_plan *plan = &c->group->plan[0];
    enum group_notice notice = GROUP_NOTICE_COMPLETED;
    const char *text = "failover to server02 done in 240 ms, epoch 8";

    plan->kind = GROUP_PLAN_NONE;
    if (c->group->peers != NULL) { /* the rest is made by the target's own */
        fake_moved(c->fake, 1, 8, FSM_STANDBY);
        c->group->peers->mine = false;
        notice = GROUP_NOTICE_LEASE;
        text = "the baton is passed to server02, epoch 8: its own Baton starts it there";
    } else if (c->break_it) {
        notice = GROUP_NOTICE_CANCELLED;
        text = "failover to server02 cancelled: stop smtpd on server01 failed";
    } else {
        c->group->holder = 1;
        c->group->epoch = 8;
    }
    tell(c, (struct group_record){.kind = GROUP_REC_NOTICE, .notice = notice, .node = 1}, text);
}

static void on_turn(evutil_socket_t fd, short what, void *arg)
{
    static const struct timeval soon = {0, 1000};
    struct controller *c = arg;
    struct group_plan *plan = &c->group->plan[0];

    (void)fd;
    (void)what;
    if (c->at % 2 == 0) {
        tell_step(c, GROUP_STEP_RUNNING, "begins");
    } else if (c->break_it) {
        tell_step(c, GROUP_STEP_FAILED, "smtpd on server01: fail: exit code 1");
        finish(c);
        return;
    } else {
        tell_step(c, GROUP_STEP_DONE, "ok");
        if (plan->step == 2) {
            finish(c);
            return;
        }
        plan->steps[1].status = GROUP_STEP_DONE; /* the grant has no news of its own */
        plan->step = 2;
    }
    c->at++;
    evtimer_add(c->turn, &soon);
}

static void begin(struct controller *c)
{
    static const struct timeval soon = {0, 1000};
    struct group_plan *plan = &c->group->plan[0];

    plan->kind = GROUP_PLAN_MOVE;
    plan->id = 41;
    plan->from = 0;
    plan->target = 1;
    plan->began_ms = NOW_MS;
    plan->step = 0;
    plan->n_steps = 3;
    memset(plan->steps, 0, 3 * sizeof *plan->steps);
    plan->steps[0].kind = GROUP_STEP_STOP;
    plan->steps[1].kind = GROUP_STEP_GRANT;
    plan->steps[1].node = 1;
    plan->steps[2].kind = GROUP_STEP_START;
    plan->steps[2].node = 1;
    c->at = 0;
    evtimer_add(c->turn, &soon);
}

const char *controller_alerted_name(enum controller_alerted end)
{
    return end == CONTROLLER_ALERT_MOVES ? "moves" : "nothing";
}

void controller_alert(
    struct controller *controller, const struct controller_alert *alert,
    struct controller_alert_answer *answer)
{
    char *last = controller->fake->last;
    size_t size = sizeof controller->fake->last, len = strlen(last);

    len = strncmp(last, "alert", 5) == 0 ? len : 0;
    snprintf(
        last + len, size - len, "alert %s %s %s by %s: %s %s;", controller->group->name,
        alert->down ? "down" : "clear", group_node_name(controller->group, alert->node), alert->by,
        alert->name, alert->text);
    answer->end = alert->down ? CONTROLLER_ALERT_MOVES : CONTROLLER_ALERT_NOTHING;
    snprintf(answer->text, sizeof answer->text, "%s", alert->down ? "it moves" : "nothing to do");
}

/* The store's answer to a pause comes a moment later. */
static void on_put(evutil_socket_t fd, short what, void *arg)
{
    struct fake *fake = arg;
    bool refused = strstr(fake->last, ": refuse") != NULL;

    (void)fd;
    (void)what;
    fake_answer_forwarded(
        fake, refused, refused ? "the store does not answer" : "the store has it");
}

bool controller_awaits_store(const struct controller *controller, enum group_command command)
{
    return controller->group->peers != NULL && command == GROUP_CMD_PAUSE &&
           !controller->group->paused;
}

enum baton_err controller_strike_out(
    struct controller *controller, const char *server, const char *by, const char *reason,
    struct baton_error *error)
{
    return controller_command(
        controller, GROUP_CMD_CONFIRM_OUT, group_find_node(controller->group, server), false, by,
        reason, error);
}

enum baton_err controller_command(
    struct controller *controller, enum group_command command, int node, bool force, const char *by,
    const char *reason, struct baton_error *error)
{
    static const struct timeval soon = {0, 1000};

    snprintf(
        controller->fake->last, sizeof controller->fake->last, "%s %s %s%s by %s: %s",
        group_command_name(command), controller->group->name,
        group_node_name(controller->group, node), force ? " force" : "", by,
        reason == NULL ? "-" : reason);
    if (controller->group->peers != NULL && !controller->group->peers->mine) {
        if (command == GROUP_CMD_PAUSE) {
            event_base_once(
                controller->fake->base, -1, EV_TIMEOUT, on_put, controller->fake, &soon);
        }
        return BATON_OK; /* passed on */
    }
    if (command == GROUP_CMD_FAILOVER && node == 0) {
        return baton_fail(error, BATON_REFUSED, "server01 holds the baton already");
    }
    if (command == GROUP_CMD_PAUSE || command == GROUP_CMD_RESUME) {
        controller->group->paused = command == GROUP_CMD_PAUSE;
        controller->group->seq += controller->fake->hold_journal;
    }
    if (command == GROUP_CMD_FAILOVER || command == GROUP_CMD_FAILBACK) {
        controller->break_it = reason != NULL && strcmp(reason, "break") == 0;
        begin(controller);
    }
    return BATON_OK;
}

/* One row. What was asked for is in it, so that it can be seen to have come through. */
static void answer(const struct journal_query *query, journal_rows_fn *done, void *arg)
{
    json_t *rows = json_pack(
        "[{s:i,s:s,s:s,s:s,s:i,s:i,s:s,s:s*,s:s}]", "id", 1, "time", "2025-11-24T21:59:00.120Z",
        "group", "mail", "kind", query->kind != NULL ? query->kind : "grant", "epoch", 7, "plan",
        query->limit, "node", query->node != NULL ? query->node : "server01", "name", query->probe,
        "text", query->search != NULL ? query->search : "start-up: adopted");

    done(arg, rows, NULL);
}

int64_t journal_errors(const struct journal *journal)
{
    (void)journal;
    return 3;
}

void journal_history(
    struct journal *journal, const struct journal_query *query, journal_rows_fn *done, void *arg)
{
    (void)journal;
    if (the_fake->hold_journal) {
        the_fake->asked = done;
        the_fake->asked_arg = arg;
        return;
    }
    answer(query, done, arg);
}

static void end_reload(struct fake *fake)
{
    control_reloaded_fn *done = fake->reloaded;
    struct baton_error error = {0};

    fake->reloaded = NULL;
    if (fake->refuse_reload) {
        baton_fail(&error, BATON_INVALID, "mail.lua:3: unknown key \"prob\"");
    }
    done(
        fake->reloaded_arg, fake->refuse_reload ? &error : NULL,
        fake->reloads == 2 ? "mail.lua:4: warning: fall = 1\nmail.lua:9: warning: odd\n" : "");
}

static void on_reload(void *arg, control_reloaded_fn *done, void *done_arg)
{
    struct fake *fake = arg;

    fake->reloads++;
    fake->reloaded = done;
    fake->reloaded_arg = done_arg;
    if (!fake->hold_reload) {
        end_reload(fake);
    }
}

/* ---- Making --------------------------------------------------------------------------- */

static struct group *make_group(const char *name, bool shared)
{
    struct group_rules rules = {
        .n_probes = 1,
        .probe = {{.name = "smtp", .rise = 2, .fall = 3}},
        .look_deadline_ms = 1000,
        .look_fall = 2,
    };
    struct group_setup setup = {
        .site =
            &(struct site){
                .group = name,
                .n_nodes = 2,
                .node = {{.name = "server01", .priority = 1}, {.name = "server02", .priority = 2}}},
        .rules = &rules,
        .memory = {.holder = GROUP_NOBODY},
        .now_ms = NOW_MS - 60000,
        .peers = shared,
        .self = shared ? 1 : 0,
    };
    struct baton_error error = {0};
    struct group *group = NULL;
    int i;

    for (i = 0; i < GROUP_LISTS; i++) {
        rules.list[i].count = 1;
        snprintf(rules.list[i].action[0].name, GROUP_NAME_MAX, "smtpd");
        rules.list[i].action[0].deadline_ms = 1000;
        rules.list[i].action[0].attempts = 2;
    }
    if (group_new(&setup, &group, &error) != BATON_OK) {
        fprintf(stderr, "fake daemon: %s\n", error.text);
        abort();
    }
    return group;
}

static void dress_mail(struct group *group)
{
    group->phase = GROUP_RUNNING;
    group->holder = 0;
    group->epoch = 7;
    group->node[0].state = FSM_ACTIVE;
    group->node[1].state = FSM_STANDBY;
    group->node[0].fit = group->node[1].fit = GROUP_YES;
    group->node[0].serving = GROUP_YES;
    group->node[1].serving = GROUP_NO;
    snprintf(group->node[0].fit_why, GROUP_TEXT_MAX, "smtp ok");
    snprintf(group->node[1].fit_why, GROUP_TEXT_MAX, "smtp ok");
    group->node[0].health[0].status = GROUP_OK;
    group->node[0].health[0].seen_ms = NOW_MS - 400;
    /* A banner that is no UTF-8 must not break the answer. */
    snprintf(group->node[0].health[0].detail, GROUP_TEXT_MAX / 2, "220 \xff\xfe mail");
}

static void dress_empty(struct group *group)
{
    group->phase = GROUP_RUNNING;
    group->hold = GROUP_HOLD_UNCONFIRMED;
    group->hold_node = 0;
    group->hold_since_ms = NOW_MS - 90000;
    snprintf(group->hold_why, GROUP_TEXT_MAX, "server01 can't be confirmed out: ssh: no route");
    group->node[0].state = FSM_DEGRADED;
    group->node[1].state = FSM_STANDBY;
    group->node[0].fit = GROUP_UNSURE;
    group->node[1].fit = GROUP_YES;
}

struct fake *fake_new(struct event_base *base, const char *socket)
{
    static const struct config_api without_tls;

    return fake_new_with_api(base, socket, &without_tls, "/nonexistent");
}

struct fake *fake_new_with_api(
    struct event_base *base, const char *socket, const struct config_api *api,
    const char *directory)
{
    struct fake *fake = calloc(1, sizeof *fake);
    struct control_setup setup = {
        .socket = socket,
        .base = base,
        .reload = on_reload,
        .api = api,
        .state_directory = directory};
    struct baton_error error = {0};

    the_fake = fake;
    fake->ops.now_ms = fake_now;
    fake->ops.wall_ms = fake_wall;
    fake->ops.log = fake_log;
    fake->world.ops = &fake->ops;
    fake->base = base;
    fake->mail = (struct controller){.fake = fake, .group = make_group("mail", false)};
    fake->empty = (struct controller){.fake = fake, .group = make_group("empty", false)};
    fake->mail.turn = evtimer_new(base, on_turn, &fake->mail);
    dress_mail(fake->mail.group);
    dress_empty(fake->empty.group);
    fake->list[0] = &fake->mail;
    fake->list[1] = &fake->empty;
    setup.world = &fake->world;
    setup.n_controllers = 2;
    setup.controller = fake->list;
    setup.reload_arg = fake;
    if (control_new(&setup, &fake->control, &error) != BATON_OK) {
        fprintf(stderr, "fake daemon: %s\n", error.text);
        abort();
    }
    return fake;
}

void fake_free(struct fake *fake)
{
    control_free(fake->control);
    if (fake->asked != NULL) { /* as journal_close does: what is due is still answered */
        fake_answer(fake);
    }
    if (fake->reloaded != NULL) { /* as the daemon does at its end */
        end_reload(fake);
    }
    event_free(fake->mail.turn);
    group_free(fake->mail.group);
    group_free(fake->empty.group);
    free(fake);
}

struct control *fake_control(struct fake *fake)
{
    return fake->control;
}

struct world *fake_world(struct fake *fake)
{
    return &fake->world;
}

void fake_lose_mail(struct fake *fake)
{
    fake->list[0] = &fake->empty;
    fake->list[1] = NULL;
    control_removed(fake->control, &fake->mail);
}

void fake_take_mail(struct fake *fake)
{
    fake->list[1] = &fake->mail;
    control_added(fake->control);
}

void fake_tell(struct fake *fake, const char *text)
{
    tell(&fake->mail, (struct group_record){.kind = GROUP_REC_OBSERVED}, text);
    tell(
        &fake->mail,
        (struct group_record){
            .kind = GROUP_REC_PROBE, .name = "smtp", .from = GROUP_OK, .to = GROUP_FAIL},
        text);
}

const char *fake_last(const struct fake *fake)
{
    return fake->last;
}

int fake_reloads(const struct fake *fake)
{
    return fake->reloads;
}

void fake_refuse_reload(struct fake *fake)
{
    fake->refuse_reload = true;
}

void fake_share(struct fake *fake)
{
    struct group *group = make_group("mail", true);

    dress_mail(group);
    group->peers->has_snapshot = true;
    group->peers->holder = 0;
    group->peers->alive[0] = true;
    group->peers->hold[0] = GROUP_HOLD_UNCONFIRMED;
    group->peers->stop_at_ms = NOW_MS + 5900;
    group_free(fake->mail.group);
    fake->mail.group = group;
}

void fake_share_mine(struct fake *fake)
{
    fake_share(fake);
    fake->mail.group->peers->self = 0;
    fake->mail.group->peers->mine = true;
}

void fake_answer_forwarded(struct fake *fake, bool refused, const char *text)
{
    tell(
        &fake->mail,
        (struct group_record){
            .kind = GROUP_REC_ANSWER,
            .node = GROUP_NOBODY,
            .outcome = refused ? GROUP_FAIL : GROUP_OK},
        text);
}

void fake_moved(struct fake *fake, int holder, int64_t epoch, enum fsm_state state)
{
    struct group *group = fake->mail.group;

    group->holder = group->peers->holder = holder;
    group->epoch = epoch;
    group->node[holder].state = state;
    group->node[1 - holder].state = FSM_STANDBY;
}

void fake_wait_ms(struct fake *fake, int64_t ms)
{
    fake->later_ms += ms;
}

void fake_hold_reload(struct fake *fake)
{
    fake->hold_reload = true;
}

void fake_end_reload(struct fake *fake)
{
    end_reload(fake);
}

void fake_hold_journal(struct fake *fake)
{
    fake->hold_journal = true;
}

void fake_answer(struct fake *fake)
{
    journal_rows_fn *asked = fake->asked;

    fake->asked = NULL;
    answer(&(struct journal_query){0}, asked, fake->asked_arg);
}

void fake_recorded(struct fake *fake, const char *why_not)
{
    struct group *group = fake->mail.group;

    group->recorded_seq = why_not != NULL ? group->recorded_seq : group->seq;
    tell(
        &fake->mail,
        (struct group_record){
            .kind = GROUP_REC_WRITTEN,
            .node = GROUP_NOBODY,
            .outcome = why_not == NULL ? GROUP_OK : GROUP_FAIL},
        why_not);
}

/* ---- A process of its own ---------------------------------------------------------------- */

static void serve(int ready, const char *socket, bool shared)
{
    struct event_base *base = event_base_new();
    struct fake *fake;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    fake = fake_new(base, socket);
    if (shared) {
        fake_share(fake);
    }
    if (write(ready, "r", 1) == 1) {
        event_base_dispatch(base);
    }
    _exit(0);
}

pid_t fake_begin(const char *socket, bool shared)
{
    int ready[2];
    char byte;
    pid_t pid;

    ck_assert_int_eq(pipe2(ready, O_CLOEXEC), 0);
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        serve(ready[1], socket, shared);
    }
    close(ready[1]);
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    return pid;
}

void fake_end(pid_t fake)
{
    kill(fake, SIGKILL);
    waitpid(fake, NULL, 0);
}
