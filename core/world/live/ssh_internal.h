/* What ssh.c, which runs the calls, shares with ssh_explain.c, which says why one has failed. */
#ifndef BATON_WORLD_LIVE_SSH_INTERNAL_H
#define BATON_WORLD_LIVE_SSH_INTERNAL_H

#include "world/live/dialog.h"
#include "world/live/shell.h"
#include "world/live/ssh.h"

/* sun_path holds 107 bytes; ssh makes the socket under this name with ".", 16 random
 * characters behind it, and renames it. */
#define SSH_SOCKET_PATH_MAX 88

struct master {
    struct ssh *ssh;
    char *key; /* the words that lead to the node: the same words, the same connection */
    char path[SSH_SOCKET_PATH_MAX + 1];
    struct child *child; /* NULL: has ended */
    struct dialogs dialogs;
    struct shells shells;
    int users;
    int sessions;       /* of calls that have one to themselves */
    bool retired;       /* no new users */
    int64_t ok_us;      /* a call by it succeeded last */
    int64_t started_us; /* it was started last, perhaps in vain */
    struct master *prev, *next;
};

struct ssh {
    struct children *children;
    char directory[SSH_SOCKET_PATH_MAX + 1]; /* "": no place for sockets */
    bool own_directory;
    char user[64], group[16]; /* who runs ssh; "": we */
    uid_t uid;
    char known_hosts[300]; /* where no configuration names any */
    int n_masters, last_socket;
    struct master *masters;
};

struct ssh_call {
    struct ssh *ssh;
    struct master *master;     /* NULL: there is no room for another */
    bool by_master;            /* else it connects by itself */
    struct mux *mux;           /* the command runs by the master connection */
    struct question *question; /* the command is a question to a program that runs there */
    struct shell *shell;       /* a shell that waits there runs the command */
    struct child *child;       /* the command has an ssh of its own */
    struct child_setup setup;
    char *input; /* owned */
    int64_t began_us, term_ms, timeout_ms;
    struct ssh_order order;
    bool windows;
    char *command;    /* its words, quoted; for Windows a line as it is */
    char *shell_line; /* NULL, or the command is number `which` of the shell that this starts */
    int which;
    char *name, *host, *known_hosts, *identity;
    int port;
    int n_way; /* the first words: what leads to the node, without its name */
    struct ssh_words words;
};

#endif
