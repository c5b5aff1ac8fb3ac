/* The real control socket and API over real controllers in the simulated world.
 *
 * Two groups with mail_policy.h, a minute and a half after their start: "mail", which server01
 * holds with epoch 1, and "empty", on hold because server01 is off. Virtual time stands still, but
 * for a few seconds after each command. Only the journal's answers and the reload are made up:
 * there is one row, which shows what was asked for, and the second reload has warnings.
 */
#ifndef BATON_TESTS_SIM_DAEMON_H
#define BATON_TESTS_SIM_DAEMON_H

#include "control/control.h"
#include "scenario/run.h"

#include <event2/event.h>
#include <sys/types.h>

struct sim_daemon_setup {
    const char *socket;
    const struct config_api *api; /* NULL: no https */
    const char *directory;        /* of its files */
    const char *peer;             /* "mail" has a Baton on every node, and this is that node's */
    const char *story;            /* of "mail", as in a scenario; NULL: nothing happens */
    bool alone;                   /* there is no group but "mail" */
};

struct sim_daemon {
    struct control *control;
    struct run *mail, *empty;
    int reloads;
    bool refuses_reload;
    bool holds; /* time, a reload and the journal's answer wait until sim_daemon_release */
    /* Its own: */
    struct site site[2];
    struct run_peers peers;
    struct scenario *scenario[2];
    struct controller *controller, *list[2];
    sim_trace_fn *on_trace;
    void *on_trace_arg;
    struct event *turn;
    bool turns;
    int64_t busy_until_ms;
    control_reloaded_fn *reloaded;
    journal_rows_fn *asked;
    void *reloaded_arg, *asked_arg;
};

/* Ends the process if that can't be. */
struct sim_daemon *sim_daemon_new(struct event_base *base, const struct sim_daemon_setup *setup);
void sim_daemon_free(struct sim_daemon *daemon);
/* The same as a process of its own, until sim_daemon_end. There those seconds pass at once, before
 * the next request is read. */
pid_t sim_daemon_begin(const struct sim_daemon_setup *setup);
void sim_daemon_end(pid_t daemon);

void sim_daemon_pass(struct sim_daemon *daemon, int64_t ms);
void sim_daemon_release(struct sim_daemon *daemon);
void sim_daemon_fault(struct sim_daemon *daemon, enum sim_fault_kind kind, int place);
/* Does a line of the timeline of "mail" have `part` in it? */
bool sim_daemon_said(const struct sim_daemon *daemon, const char *part);
/* A probe was made, of which no watcher hears, and changed its status, of which each does. */
void sim_daemon_tell(struct sim_daemon *daemon, const char *text);
/* "mail" is watched by another controller from now on; and by this one again. */
void sim_daemon_lose_mail(struct sim_daemon *daemon);
void sim_daemon_take_mail(struct sim_daemon *daemon);

#endif
