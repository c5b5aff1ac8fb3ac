/* The master connections to one sshd, and the queue of those who wait for one.
 *
 * sshd and fail2ban punish connections that end before authentication, and failed logins. So:
 *
 *  - Only this module connects. A login goes on when the request that caused it has timed out or
 *    was cancelled (PerSourcePenalties noauth; fail2ban's mode ddos).
 *  - An endpoint has one login in progress at most, however many groups wait (MaxStartups).
 *  - A login that reached sshd and failed is followed by a pause, in which requests fail with the
 *    same error (PerSourcePenalties authfail; fail2ban's maxretry).
 *  - When all sessions are in use, another master is opened and kept (MaxSessions).
 *
 * Waiters are served, and masters are freed, only from the endpoint's own event: no function here
 * calls a waiter back from within.
 *
 *   ssh_pool.c       the queue and the masters
 *   ssh_login.c      one login: its progress, its failure, the pause after that
 *   ssh_transport.c  channels, for the session layer
 *   ssh_probe.c      the request WORLD_SSH
 *   ssh_explain.c    error messages
 */
#ifndef BATON_LIVE_SSH_SSH_POOL_H
#define BATON_LIVE_SSH_SSH_POOL_H

#include "live/exec/child.h"
#include "live/ssh/ssh_command.h"

#include <uthash.h>

/* sun_path holds 107 bytes; ssh makes the socket under this name with ".", 16 random
 * characters behind it, and renames it. */
#define SSH_SOCKET_PATH_MAX 88
#define SSH_SETPRIV         "/usr/bin/setpriv"

struct ssh {
    struct children *children;
    char directory[SSH_SOCKET_PATH_MAX + 1]; /* "": no place for sockets */
    bool own_directory;
    char user[64], group[16]; /* who runs ssh; "": we */
    uid_t uid;
    char known_hosts[300]; /* where no configuration names any */
    int last_socket;
    struct ssh_endpoint *endpoints; /* by key */
};

/* How far a login has come, by ssh's own log. */
enum ssh_login_stage {
    SSH_LOGIN_STARTING = 0, /* ssh reads its configuration and resolves the name */
    SSH_LOGIN_CONNECTING,   /* no answer to the SYN yet */
    SSH_LOGIN_PROXYING,     /* a ProxyJump or ProxyCommand has not reached sshd yet */
    SSH_LOGIN_CONNECTED,    /* the node's kernel has accepted the connection */
    SSH_LOGIN_GREETED,      /* sshd has sent its version */
};

/* The login in progress, or else the last one. */
struct ssh_login {
    enum ssh_login_stage stage;
    char address[64]; /* to which ssh connected; "" behind a proxy */
    int port;
    char errors[2048]; /* ssh's standard error, without debug messages */
    char line[512];    /* the line of it that is being read */
    size_t line_len;
    int64_t failed_us; /* 0: it has not failed */
    int64_t pause_us;  /* no login for so long after failed_us */
    int refusals;      /* in a row */
    int64_t files;     /* a hash of the key's and known_hosts' change times when it began */
};

struct ssh_master {
    struct ssh_endpoint *endpoint;
    char path[SSH_SOCKET_PATH_MAX + 1];
    struct child *child;             /* NULL: has ended */
    struct mux_keepalive *keepalive; /* NULL: sshd has no session to spare for it */
    int unanswered;                  /* ticks for which a keepalive has been pending */
    int users;                       /* channels */
    int sessions_max;                /* with the keepalive; lowered when sshd refuses one */
    bool used;                       /* a channel was started on it */
    bool worked;                     /* a channel has received output on it */
    bool slow;                       /* the answer to a keepalive is overdue */
    bool retired;                    /* no new users */
    int64_t started_us, used_us;
    struct ssh_master *prev, *next;
};

/* An sshd together with the options by which ssh logs in there. */
struct ssh_endpoint {
    struct ssh *ssh;
    char *key;
    struct ssh_words words; /* ssh and its options */
    char *host, *known_hosts, *identity;
    int port;
    bool windows;
    bool probed;      /* one master is kept for the probes */
    bool one_session; /* MaxSessions is 1 */
    bool configured;  /* during a reload: the new configuration has it */
    int references;
    struct event *turn, *tick;
    struct ssh_master *masters;    /* logged in; the oldest first */
    struct ssh_master *connecting; /* NULL: no login is in progress */
    struct ssh_login login;
    struct ssh_waiter *waiters;
    UT_hash_handle hh;
};

enum ssh_need {
    SSH_NEED_SESSION = 0,
    SSH_NEED_CONNECTION, /* a master that nobody else uses, and that ends with the channel */
    SSH_NEED_ANSWER,     /* any sign of life from sshd */
};

/* A member of a channel or a probe. */
struct ssh_waiter {
    enum ssh_need need;
    int64_t login_after_us; /* only a master whose login began then or later will do */
    /* Start on this master. False: it has ended. Not for SSH_NEED_ANSWER. */
    bool (*start)(struct ssh_waiter *waiter, struct ssh_master *master);
    /* The wait is over without a start: sshd has `answered`, or the endpoint's login has failed.
     * May free the waiter. */
    void (*done)(struct ssh_waiter *waiter, bool answered);
    bool queued, due;
    struct ssh_waiter *prev, *next;
};

/* ---- ssh_pool.c ---- */

/* Members of ssh_transport: see transport.h. The state is a struct ssh. */
struct live;
void *ssh_create(struct live *live);
void ssh_reload(void *state, const struct config *config);
void ssh_destroy(void *state);
char *ssh_format_endpoint(const struct config_node *node);

/* The node's endpoint, with a reference that ssh_endpoint_release gives back. */
struct ssh_endpoint *ssh_endpoint_acquire(struct ssh *ssh, const struct config_node *node);
/* Also takes `waiter` off the queue, if it is there. */
void ssh_endpoint_release(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter);
void ssh_endpoint_enqueue(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter);
/* The answer to the keepalive is overdue. A new login shows whether the node is slow or gone, and
 * replaces the connection if only that is broken. */
void ssh_endpoint_suspect(struct ssh_endpoint *endpoint);

/* A channel no longer uses the master. */
void ssh_master_leave(struct ssh_master *master);
/* The master opened no session for a channel. */
void ssh_master_refused(struct ssh_master *master);

/* ---- ssh_login.c ---- */

/* Start ssh for `master`. `done` is called with `master` when ssh ends. False: ssh could not be
 * started, and the login's errors say why. */
bool ssh_login_start(struct ssh_master *master, child_done_fn *done);
/* The node has not answered the SYN for so long that a new attempt would find it sooner. sshd
 * knows nothing of this connection, so it may be given up. */
bool ssh_login_is_unanswered(const struct ssh_master *master);
/* Record the failure and choose the pause. `why`: NULL, or what ssh has not said itself. */
void ssh_login_fail(struct ssh_endpoint *endpoint, const char *why);
/* 0: a login may begin. */
int64_t ssh_login_pause_left_us(const struct ssh_endpoint *endpoint);

/* ---- ssh_explain.c ---- */

/* What `err`, ssh's standard error, means for the node of that name, and what to do. */
void ssh_explain(
    const struct ssh_endpoint *endpoint, const char *name, const char *err, size_t err_len,
    char *text, size_t size);
/* The same for the endpoint's last login. With `earlier`, the login failed before the request
 * began, and the text also says when the next one is due. */
void ssh_explain_login(
    const struct ssh_endpoint *endpoint, const char *name, bool earlier, char *text, size_t size);

#endif
