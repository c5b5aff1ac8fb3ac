/* The guardian's own parts. Protocol.h says what it is for.
 *
 * One thread, one loop. After the start it allocates only the stop list of a new group, and never
 * waits for a disk, a child or the daemon: a line of its log goes to a process of its own that may
 * wait, a command is forked (a vfork would hold it until a disk that hangs has given the program),
 * sockets don't block. The clock is CLOCK_BOOTTIME in ms: a machine that slept has let its leases
 * run out.
 */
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

/* One group that is watched over. */
struct guarded_group {
    char name[GUARDIAN_NAME_MAX];
    char *stop_list; /* STOP_LIST_MAX bytes; never freed */
    int64_t budget_ms;
    unsigned connection; /* the connection by which the stop list came */
    enum guardian_state state;
    int64_t until_ms, epoch;
    int64_t fired_ms, over_ms;
    int64_t again_ms; /* FAILED */
    /* While it fires: */
    enum stop_stage stage;
    pid_t pid;        /* the stage's process and process group */
    int errors;       /* a memfd with the stage's stderr; -1: none */
    int64_t began_ms; /* of this attempt */
    bool address_remains;
};

struct watchdog { /* the hardware watchdog */
    int fd;       /* -1: none */
    char path[GUARDIAN_PATH_MAX];
    int64_t configured_ms; /* what the daemon reckons with */
    int64_t timeout_ms;    /* what the device does; not more */
    int64_t fed_ms;        /* last */
    bool reported;         /* that it can't be fed */
};

struct guardian {
    uint64_t instance;
    const char *socket_path;
    bool activated; /* the service manager has made the socket, and keeps it */
    int lock, listener, daemon, timer, signals, null, log; /* descriptors; -1: none */
    unsigned connection;                                   /* counts them */
    pid_t logger;                                          /* 0: it has died */
    const char *log_path;
    int64_t logger_ms;    /* when it was started last */
    bool leaving;         /* asked to end: as soon as nothing is armed */
    bool restarting;      /* asked to restart, and has not forked yet */
    int restart_listener; /* of an interim guardian (restart.c); else -1 */
    int successor;        /* has got the state, and not acknowledged it yet; -1: none */
    struct watchdog watchdog;
    int n_guarded;
    struct guarded_group guarded[GUARDIAN_GROUPS_MAX];
};

int64_t guardian_now_ms(void); /* CLOCK_BOOTTIME */

/* ---- armed_group.c: what is armed, and stopping it ---- */

struct guarded_group *armed_group_find(struct guardian *g, const char *name);
/* Adds a disarmed group with an empty stop list. NULL: there is no room, or no memory. */
struct guarded_group *armed_group_add(struct guardian *g, const char *name);
/* These carry out a request that was checked. NULL, or why not. `stop_list` may be NULL. */
const char *armed_group_arm(
    struct guardian *g, const struct guardian_request *request, const char *stop_list,
    int64_t now_ms);
const char *armed_group_disarm(struct guardian *g, const struct guardian_request *request);
/* When armed_group_tick wants to be called next. */
int64_t armed_group_due_ms(const struct guarded_group *guarded);
void armed_group_tick(struct guardian *g, struct guarded_group *guarded, int64_t now_ms);
/* A child has ended; one that is nobody's (any more) is fine. */
void armed_group_reaped(struct guardian *g, pid_t pid, int status, int64_t now_ms);
/* Is there anything that the guardian must stay for? */
bool armed_group_any_armed(const struct guardian *g);
/* Does a stop command run? Only this process can wait for it. */
bool armed_group_any_firing(const struct guardian *g);

/* ---- restart.c: no armed group is unguarded during a restart ---- */

/* Fork, and exit. Returns in the child, the interim guardian; or in the caller if that failed. */
void restart_fork(struct guardian *g);
/* `restart_listener` is readable: send the state to the successor. */
void restart_accept(struct guardian *g);
/* `successor` is readable. Does not return if the successor has taken over. */
void restart_read_acknowledgement(struct guardian *g);
void restart_close(struct guardian *g);
/* Keeps the groups for the next guardian, in case this one is killed. */
void restart_save(struct guardian *g);
/* At the start: load the saved groups, or the state of an interim guardian. Blocks while that runs
 * a stop command. False: it goes on guarding, and this process must exit. */
bool restart_take_over(struct guardian *g);

/* ---- stop_command.c ---- */

/* Start a stage of the stop list in a process group of its own, as any process of root: default
 * signals, normal priority, killable for want of memory, stderr to `errors`. -1 with errno. Doesn't
 * block. */
pid_t stop_command_run(struct guardian *g, const struct guarded_group *guarded, const char *stage);

/* ---- watchdog.c: the hardware watchdog ---- */

/* `path` "": none any more. NULL, or why not: then it is as before, or there is none. */
const char *watchdog_set(struct guardian *g, const char *path, int64_t timeout_ms, int64_t now_ms);
/* The last moment at which it may be fed. */
int64_t watchdog_last_ms(const struct guardian *g);
int64_t watchdog_due_ms(const struct guardian *g, int64_t now_ms);
void watchdog_tick(struct guardian *g, int64_t now_ms);
/* At the end: with the magic close where nothing is armed. */
void watchdog_close(struct guardian *g);

/* ---- logger.c: the log ---- */

/* Starts the process that writes: to g->log_path (NULL: stderr) and to syslog. False with errno. */
bool logger_start(struct guardian *g);
/* It has died, and is started again by the next line. */
void logger_died(struct guardian *g);
/* One line; `priority` as syslog's. Never blocks: where the log can't keep up, it is lost. */
void logger_write(struct guardian *g, const char *group, int priority, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* The same for a line that is about no group. */
#define say(g, ...) logger_write(g, "", __VA_ARGS__)

/* ---- loop.c ---- */

/* Until it may end. */
void guardian_loop(struct guardian *g);
/* Is the other end of this connection root or our own user? Logs it if not. */
bool guardian_trusts(struct guardian *g, int fd);

/* main.c: lock the memory and take real-time priority. A fork inherits neither. */
void guardian_become_realtime(struct guardian *g);

/* main.c: nothing is allocated from here on. Tests replace it, to see that this is true. */
void guardian_started(void);

#endif
