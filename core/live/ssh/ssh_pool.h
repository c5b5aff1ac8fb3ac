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
 *   ssh_pool.c     the queue and the masters
 *   ssh_login.c    one login: its progress, its failure, the pause after that
 *   ssh.c          commands
 *   ssh_probe.c    the request WORLD_SSH
 *   ssh_explain.c  error messages
 */
#ifndef BATON_LIVE_SSH_SSH_POOL_H
#define BATON_LIVE_SSH_SSH_POOL_H

#include "live/ssh/coprocess.h"
#include "live/ssh/shell.h"
#include "live/ssh/ssh.h"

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
    struct mux_keepalive *keepalive; /* NULL: the endpoint's probes use another master */
    struct coprocesses dialogs;
    struct shells shells;
    int users;
    int sessions;     /* of calls that have one to themselves */
    int sessions_max; /* with dialogs, shells and keepalive; lowered when sshd refuses one */
    bool used;        /* a call was started on it */
    bool worked;      /* a call on it has ended well */
    bool slow;        /* the answer to a keepalive is overdue */
    bool retired;     /* no new users */
    int64_t started_us, used_us;
    int64_t ok_us; /* the last answer of any kind */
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
    bool probed; /* one master is to have a keepalive channel */
    int references;
    struct event *turn;
    struct ssh_master *masters;    /* logged in; the oldest first */
    struct ssh_master *connecting; /* NULL: no login is in progress */
    struct ssh_login login;
    struct ssh_waiter *waiters;
    UT_hash_handle hh;
};

enum ssh_need {
    SSH_NEED_SESSION = 0,
    SSH_NEED_CONNECTION, /* a master that nobody else uses, and that ends with the call */
    SSH_NEED_ANSWER,     /* any sign of life from sshd */
};

/* A member of a call or a probe. */
struct ssh_waiter {
    enum ssh_need need;
    int64_t login_after_us; /* only a master whose login began then or later will do */
    /* Start on this master. False: it has no free session. Not for SSH_NEED_ANSWER. */
    bool (*start)(struct ssh_waiter *waiter, struct ssh_master *master);
    /* The wait is over without a start: sshd has `answered`, or the endpoint's login has failed.
     * May free the waiter. */
    void (*done)(struct ssh_waiter *waiter, bool answered);
    bool queued, due;
    struct ssh_waiter *prev, *next;
};

/* ---- ssh_pool.c ---- */

/* The node's endpoint, with a reference that ssh_endpoint_release gives back. */
struct ssh_endpoint *ssh_endpoint_acquire(struct ssh *ssh, const struct config_node *node);
/* Also takes `waiter` off the queue, if it is there. */
void ssh_endpoint_release(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter);
void ssh_endpoint_enqueue(struct ssh_endpoint *endpoint, struct ssh_waiter *waiter);
/* The answer to the keepalive is overdue. A new login shows whether the node is slow or gone, and
 * replaces the connection if only that is broken. */
void ssh_endpoint_suspect(struct ssh_endpoint *endpoint);

bool ssh_master_has_room(const struct ssh_master *master);
/* May dialogs and shells keep sessions of this master? Only one master has them, or they would use
 * up every new one. */
bool ssh_master_is_primary(const struct ssh_master *master);
/* A call that began at `began_us` no longer uses the master. `ended`: as of ssh_call_free. */
void ssh_master_leave(struct ssh_master *master, int64_t began_us, bool ended);
/* The master opened no session for a call. */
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
