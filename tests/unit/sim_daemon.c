#include "sim_daemon.h"

#include "config/config.h"
#include "mail_policy.h"

#include <fcntl.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define START_MS 90000 /* the groups have run so long before anybody asks */
#define BUSY_MS  3000  /* virtual time goes on so long after a command */
#define TURN_MS  20    /* of it, in each turn of the loop */

static void must(enum baton_err err, const struct baton_error *error)
{
    if (err != BATON_OK) {
        fprintf(stderr, "the simulated daemon: %s\n", error->text);
        abort();
    }
}

/* ---- Time ------------------------------------------------------------------------------------ */

static void run_until(struct run *run, int64_t until_ms)
{
    struct baton_error error;
    bool more = true;

    while (more) {
        must(run_step(run, until_ms, &more, &error), &error);
    }
}

void sim_daemon_pass(struct sim_daemon *daemon, int64_t ms)
{
    daemon->turns = true;
    run_until(daemon->mail, run_now_ms(daemon->mail) + ms);
    run_until(daemon->empty, run_now_ms(daemon->mail));
    daemon->turns = false;
}

static bool is_busy(const struct sim_daemon *daemon)
{
    return !daemon->holds && (run_now_ms(daemon->mail) < daemon->busy_until_ms ||
                              controller_is_busy(daemon->controller));
}

/* In the very next turn: how far virtual time has come must not depend on the real clock. */
static void turn_soon(struct sim_daemon *daemon)
{
    evtimer_add(daemon->turn, &(struct timeval){0});
}

static void on_turn(evutil_socket_t fd, short what, void *arg)
{
    struct sim_daemon *daemon = arg;

    (void)fd;
    (void)what;
    if (is_busy(daemon)) {
        sim_daemon_pass(daemon, TURN_MS);
        turn_soon(daemon);
    }
}

/* What happens while time stands still comes of a command. */
static void something_happens(struct sim_daemon *daemon)
{
    if (!daemon->turns) {
        daemon->busy_until_ms = run_now_ms(daemon->mail) + BUSY_MS;
        turn_soon(daemon);
    }
}

static void on_trace(void *arg, const struct sim_trace *trace)
{
    struct sim_daemon *daemon = arg;

    daemon->on_trace(daemon->on_trace_arg, trace);
    something_happens(daemon);
}

static void on_news(void *arg, const struct controller *controller, const struct group_record *news)
{
    struct sim_daemon *daemon = arg;

    if (daemon->control != NULL &&
        (controller == daemon->list[0] || controller == daemon->list[1])) {
        control_news(daemon->control, controller, news);
        something_happens(daemon);
    }
}

/* ---- The journal's answers, and the reload ------------------------------------------------- */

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
    struct sim_daemon *daemon = (struct sim_daemon *)journal;

    if (daemon->holds) {
        daemon->asked = done;
        daemon->asked_arg = arg;
    } else {
        answer(query, done, arg);
    }
}

static void end_reload(struct sim_daemon *daemon)
{
    control_reloaded_fn *done = daemon->reloaded;
    struct baton_error error = {0};

    daemon->reloaded = NULL;
    if (daemon->refuses_reload) {
        baton_fail(&error, BATON_INVALID, "mail.lua:3: unknown key \"prob\"");
    }
    done(
        daemon->reloaded_arg, daemon->refuses_reload ? &error : NULL,
        daemon->reloads == 2 ? "mail.lua:4: warning: fall = 1\nmail.lua:9: warning: odd\n" : "");
}

static void on_reload(void *arg, control_reloaded_fn *done, void *done_arg)
{
    struct sim_daemon *daemon = arg;

    daemon->reloads++;
    daemon->reloaded = done;
    daemon->reloaded_arg = done_arg;
    if (!daemon->holds) {
        end_reload(daemon);
    }
}

void sim_daemon_release(struct sim_daemon *daemon)
{
    journal_rows_fn *asked = daemon->asked;

    daemon->holds = false;
    daemon->asked = NULL;
    if (asked != NULL) {
        answer(&(struct journal_query){0}, asked, daemon->asked_arg);
    }
    if (daemon->reloaded != NULL) {
        end_reload(daemon);
    }
    turn_soon(daemon);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static struct run *begin_group(
    struct sim_daemon *daemon, int i, const char *name, bool among_peers, const char *story)
{
    struct run_setup setup = {
        .group = name,
        .site = &daemon->site[i],
        .peers = among_peers ? &daemon->peers : NULL,
        .load = mail_policy_load,
        .news = on_news,
        .news_arg = daemon,
        .seed = 1};
    struct baton_error error;
    struct run *run;
    char text[512];

    daemon->site[i] = mail_site(name, 2, among_peers);
    snprintf(text, sizeof text, "return scenario 'a story' { %s }", story);
    must(scenario_read(name, text, strlen(text), setup.site, &daemon->scenario[i], &error), &error);
    setup.scenario = daemon->scenario[i];
    must(run_new(&setup, &run, &error), &error);
    return run;
}

struct sim_daemon *sim_daemon_new(struct event_base *base, const struct sim_daemon_setup *setup)
{
    static const struct config_api without_tls;
    struct sim_daemon *daemon = calloc(1, sizeof *daemon);
    struct control_setup control = {
        .socket = setup->socket,
        .base = base,
        .journal = (struct journal *)daemon,
        .n_controllers = setup->alone ? 1 : 2,
        .controller = daemon->list,
        .reload = on_reload,
        .reload_arg = daemon,
        .api = setup->api != NULL ? setup->api : &without_tls,
        .state_directory = setup->directory != NULL ? setup->directory : "/nonexistent"};
    struct baton_error error;
    struct sim *sim;
    int place;

    daemon->peers = (struct run_peers){.times = lease_times_default(), .guardian = true};
    daemon->turn = evtimer_new(base, on_turn, daemon);
    daemon->mail = begin_group(
        daemon, 0, "mail", setup->peer != NULL, setup->story != NULL ? setup->story : "");
    daemon->empty = begin_group(daemon, 1, "empty", false, "at(0, crash 'server01')");
    sim_daemon_pass(daemon, START_MS);
    sim = run_sim(daemon->mail);
    place = setup->peer != NULL ? sim_find_place(sim, setup->peer) : SIM_CONTROLLER;
    daemon->controller = run_controller_at(daemon->mail, place >= SIM_NODE ? place - SIM_NODE : 0);
    daemon->list[0] = daemon->controller;
    daemon->list[1] = run_controller(daemon->empty);
    daemon->on_trace = sim->on_trace;
    daemon->on_trace_arg = sim->on_trace_arg;
    sim->on_trace = on_trace;
    sim->on_trace_arg = daemon;
    control.world = sim_instance_world(sim, place);
    must(control_new(&control, &daemon->control, &error), &error);
    return daemon;
}

/* As batond ends: what is due is still answered. */
void sim_daemon_free(struct sim_daemon *daemon)
{
    control_free(daemon->control);
    daemon->control = NULL;
    daemon->refuses_reload = true;
    sim_daemon_release(daemon);
    run_free(daemon->mail);
    run_free(daemon->empty);
    scenario_free(daemon->scenario[0]);
    scenario_free(daemon->scenario[1]);
    event_free(daemon->turn);
    free(daemon);
}

/* Another process can't count our turns, so each of its requests finds the last one done. */
static int serve_at_rest(struct event_base *base, struct sim_daemon *daemon)
{
    while (event_base_loop(base, EVLOOP_ONCE) == 0) {
        while (is_busy(daemon)) {
            sim_daemon_pass(daemon, TURN_MS);
        }
    }
    return 1;
}

pid_t sim_daemon_begin(const struct sim_daemon_setup *setup)
{
    int ready[2];
    char byte;
    pid_t pid = pipe2(ready, O_CLOEXEC) == 0 ? fork() : -1;

    if (pid == 0) {
        struct event_base *base = event_base_new();
        struct sim_daemon *daemon;

        prctl(PR_SET_PDEATHSIG, SIGKILL);
        daemon = sim_daemon_new(base, setup);
        _exit(write(ready[1], "r", 1) == 1 ? serve_at_rest(base, daemon) : 1);
    }
    if (pid < 0 || close(ready[1]) != 0 || read(ready[0], &byte, 1) != 1) {
        abort();
    }
    close(ready[0]);
    return pid;
}

void sim_daemon_end(pid_t daemon)
{
    kill(daemon, SIGKILL);
    waitpid(daemon, NULL, 0);
}

/* ---- What a test does to it ------------------------------------------------------------------ */

void sim_daemon_fault(struct sim_daemon *daemon, enum sim_fault_kind kind, int place)
{
    struct scenario_action action = {.fault = {.kind = kind, .place = place, .other = SIM_NOWHERE}};
    struct baton_error error;

    must(run_do(daemon->mail, &action, &error), &error);
}

bool sim_daemon_said(const struct sim_daemon *daemon, const char *part)
{
    const struct run_entry *entry;

    for (int i = 0, n = run_entries(daemon->mail, &entry); i < n; i++) {
        if (strstr(entry[i].text, part) != NULL) {
            return true;
        }
    }
    return false;
}

void sim_daemon_tell(struct sim_daemon *daemon, const char *text)
{
    struct group_record news = {
        .kind = GROUP_REC_OBSERVED, .name = "smtp", .from = GROUP_OK, .to = GROUP_FAIL};

    snprintf(news.text, sizeof news.text, "%s", text);
    control_news(daemon->control, daemon->controller, &news);
    news.kind = GROUP_REC_PROBE;
    control_news(daemon->control, daemon->controller, &news);
}

void sim_daemon_lose_mail(struct sim_daemon *daemon)
{
    daemon->list[0] = daemon->list[1];
    daemon->list[1] = NULL;
    control_removed(daemon->control, daemon->controller);
}

void sim_daemon_take_mail(struct sim_daemon *daemon)
{
    daemon->list[1] = daemon->controller;
    control_added(daemon->control, daemon->list);
}
