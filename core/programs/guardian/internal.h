/* Internal declarations of the guardian. system/guardian/protocol.h describes its purpose.
 *
 * The guardian has one thread and one loop. After startup it allocates only the stop list of a new
 * group, and never blocks on a disk, a child or the daemon: a separate process writes the log,
 * commands are started with fork (vfork would block while exec reads a hung disk), and sockets are
 * non-blocking. Times are CLOCK_BOOTTIME in ms, because leases also expire while the machine is
 * suspended. */
#ifndef BATON_PROGRAMS_GUARDIAN_INTERNAL_H
#define BATON_PROGRAMS_GUARDIAN_INTERNAL_H

#include "system/guardian/protocol.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define GUARDIAN_NEVER_MS INT64_MAX

struct guardian;

enum stop_stage {
    STAGE_STOP,
    STAGE_KILL,
    STAGE_SYNC,
};

/* A group whose service the guardian stops if the deadline is not extended. */
struct guarded_group {
    char name[GUARDIAN_NAME_MAX];
    char *stop_list; /* the group's stop commands; STOP_LIST_MAX bytes, never freed */
    int64_t budget_ms;
    unsigned connection; /* ID of the daemon connection that sent the stop commands */
    enum guardian_state state;
    int64_t until_ms, epoch;
    int64_t fired_ms, finished_ms;
    int64_t retry_ms; /* when to retry a failed stop of the service */
    /* The following fields are valid while the guardian is stopping the service (state FIRING). */
    enum stop_stage stage;
    pid_t pid;        /* PID and process group of the running stop command */
    int errors;       /* a memfd with the stop command's stderr; -1: none */
    int64_t began_ms; /* start time of the current stop attempt */
    bool address_remains;
};

struct watchdog { /* state of the hardware watchdog */
    int fd;       /* the open device; -1: none */
    char path[GUARDIAN_PATH_MAX];
    int64_t configured_ms; /* the watchdog timeout that batond has requested */
    int64_t timeout_ms;    /* actual timeout of the device; at most configured_ms */
    int64_t fed_ms;        /* time of the last keepalive write */
    bool reported;         /* a failed keepalive write was already logged */
};

struct guardian {
    uint64_t instance;
    const char *socket_path;
    bool activated; /* socket activation: the service manager owns the socket */
    int lock, listener, daemon, timer, signals, null, log; /* descriptors; -1: none */
    unsigned connection; /* number of daemon connections so far; the ID of the current connection */
    pid_t logger;        /* PID of the logger process; 0: not running */
    const char *log_path;
    int64_t logger_ms;    /* time of the logger's last start */
    bool exiting;         /* exit as soon as no group is armed */
    bool restarting;      /* the guardian was asked to restart, and has not forked yet */
    int restart_listener; /* where the new guardian connects during a restart; else -1 */
    int successor;        /* connection to the new guardian during a restart; -1: none */
    struct watchdog watchdog;
    int n_guarded;
    struct guarded_group guarded[GUARDIAN_GROUPS_MAX];
};

int64_t guardian_now_ms(void); /* Returns CLOCK_BOOTTIME in ms. */

/* ---- armed_group.c: arming groups and running their stop lists ---- */

struct guarded_group *armed_group_find(struct guardian *g, const char *name);
/* Adds a disarmed group without stop commands. Returns NULL if the table or memory is full. */
struct guarded_group *armed_group_add(struct guardian *g, const char *name);
/* Arm or disarm the forced stop of a group's service, for batond. Return NULL or an error. */
const char *armed_group_arm(
    struct guardian *g, const struct guardian_request *request, const char *stop_list,
    int64_t now_ms);
const char *armed_group_disarm(struct guardian *g, const struct guardian_request *request);
/* Returns the time at which armed_group_enforce must be called next. */
int64_t armed_group_deadline_ms(const struct guarded_group *guarded);
void armed_group_enforce(struct guardian *g, struct guarded_group *guarded, int64_t now_ms);
/* Continues stopping the service after a stop command has exited. An unknown PID is ignored. */
void armed_group_on_exit(struct guardian *g, pid_t pid, int status, int64_t now_ms);
/* True if any group is armed, stopping or failed to stop; the guardian must not exit then. */
bool armed_group_any_armed(const struct guardian *g);
/* True if a stop command is running. Only this process, its parent, can wait for it. */
bool armed_group_any_stopping(const struct guardian *g);

/* ---- restart.c: restarts the guardian without leaving an armed group unguarded ---- */

/* Begins a guardian restart: the parent exits, and a forked child guards in the meantime. */
void restart_begin(struct guardian *g);
/* During a restart, accepts the new guardian's connection and sends it the state. */
void restart_accept(struct guardian *g);
/* During a restart, reads the new guardian's acknowledgement, and exits if it has taken over. */
void restart_finish(struct guardian *g);
void restart_close(struct guardian *g);
/* Saves the groups to a file, for the next guardian in case this process is killed. */
void restart_save_state(struct guardian *g);
/* Loads the saved groups, or the state of an interim guardian, at startup. Blocks while the interim
 * guardian runs a stop command. Returns false if the interim guardian stays in charge; this process
 * must then exit. */
bool restart_load_state(struct guardian *g);

/* ---- stop_command.c ---- */

/* Starts a group's stop, kill or sync command in a new process group, with default signal handling,
 * priority and OOM score, and with stderr redirected to guarded->errors. Does not block. Returns
 * the PID, or -1 with errno. */
pid_t stop_command_spawn(
    struct guardian *g, const struct guarded_group *guarded, const char *stage);

/* ---- watchdog.c: the hardware watchdog ---- */

/* Opens, reconfigures or (if `path` is "") closes the watchdog. Returns NULL or an error message;
 * after an error the previous watchdog is unchanged, or none is open. */
const char *watchdog_configure(
    struct guardian *g, const char *path, int64_t timeout_ms, int64_t now_ms);
int64_t watchdog_next_feed_ms(const struct guardian *g, int64_t now_ms);
void watchdog_feed(struct guardian *g, int64_t now_ms); /* does nothing until a feed is due */
/* Closes the watchdog device; if no group is armed, disables it first ("magic close"). */
void watchdog_close(struct guardian *g);

/* ---- logger.c: the log ---- */

/* Starts the logger process, which writes to g->log_path (NULL: stderr) and to syslog. Returns
 * false with errno on failure. */
bool logger_start(struct guardian *g);
/* Closes the socket to a logger that has exited. The next log line starts a new logger. */
void logger_close(struct guardian *g);
/* Logs one line with a syslog priority. Never blocks: the line is dropped if the logger lags. */
void logger_write(struct guardian *g, const char *group, int priority, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Logs a line that concerns no particular group. */
#define guardian_log(g, ...) logger_write(g, "", __VA_ARGS__)

/* ---- loop.c ---- */

/* Runs the event loop until an exit was requested and no group is armed. */
void guardian_run_loop(struct guardian *g);
/* True if the socket's peer is root or the guardian's own user. Logs a warning otherwise. */
bool guardian_trusts_client(struct guardian *g, int fd);

/* Locks the memory and sets real-time priority (main.c). A forked child inherits neither. */
void guardian_become_realtime(struct guardian *g);

/* Called when startup is complete (main.c). Tests override this function to verify that nothing is
 * allocated afterwards. */
void guardian_on_started(void);

#endif
