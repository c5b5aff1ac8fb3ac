/* `baton new`: from nothing to a guarded service.
 *
 *   new.c            the order of things: the plan, the changes, the start
 *   new_questions.c  the questions, and what makes an answer wrong
 *   new_address.c    where the floating address belongs
 *   new_disk.c       which disk moves with the service
 *   new_fence.c      whether self-fencing is possible, and what is said about fences
 *   new_server.c     what is looked at and changed on a server
 *   new_ssh.c        host keys, logins and sudo, by OpenSSH's own programs
 *   new_winrm.c      the same on a Windows server, by WinRM
 *   new_windows.c    NLB clusters and SmarterMail
 *   new_config.c     the files on this machine
 *
 * Nothing is changed anywhere until the plan is accepted. If a step fails before the configuration
 * is in its place, new_undo takes the earlier steps back.
 */
#ifndef BATON_INSTALL_NEW_H
#define BATON_INSTALL_NEW_H

#include "baton/cli/baton.h"
#include "config/config.h"

#include <netinet/in.h>
#include <signal.h>

#define NEW_NONE        "none" /* The answer for no port, address, share or fence. */
#define NEW_WORD_SIZE   256
#define NEW_OUTPUT_SIZE 65536

enum new_shape {
    NEW_SHARE = 0, /* A service moves; its data, if any, are in a shared directory. */
    NEW_DISK,      /* A service moves, and a disk with it. */
    NEW_PROXY,     /* Only the address moves; the service runs on all servers. */
};

struct new_server {
    char host[NEW_WORD_SIZE]; /* As the administrator typed it. */
    char address[INET6_ADDRSTRLEN];
    char name[64];
    char *password; /* For sudo; NULL if none is needed. */
    json_t *facts;  /* What the server reported: a list of texts for each kind. */
    bool runs, enabled, has_address, has_disk, stopped;
    bool key_added, boot_changed; /* Changes that new_undo takes back. */
};

struct wizard {
    const struct args *args;
    FILE *out; /* For people: standard error with --json. */
    struct baton_error error;
    char folder[32];         /* Temporary: known hosts, and the sockets of ssh. */
    const char *file;        /* The configuration. */
    struct config *existing; /* NULL if the file is new. */
    char *password;          /* From --password-file, or typed for Windows; else NULL. */
    int askpass;             /* A program that gives ssh that password, or -1. */

    int n_servers;
    struct new_server server[SITE_NODES_MAX];
    struct new_server *owner; /* Where the service runs and stays; NULL if it runs nowhere. */
    char user[NEW_WORD_SIZE], unit[NEW_WORD_SIZE], group[64], share[NEW_WORD_SIZE];
    char floating[INET6_ADDRSTRLEN], interface[NEW_WORD_SIZE]; /* Empty without an address. */
    int prefix, port; /* Port 0: the unit's state is probed. */
    enum new_shape shape;
    char device[NEW_WORD_SIZE], directory[NEW_WORD_SIZE];
    bool share_mounted;
    bool has_fence; /* The one that suits the shape: see new_fence_kind. */

    bool on_windows, has_nlb;
    bool needs_set_up; /* Preflight has found that SmarterMail does not use the share yet. */
    char share_user[NEW_WORD_SIZE];
    char *share_password; /* NULL: the share is used with the servers' account. */

    char *password_file[2]; /* Windows: for the servers and for the share, once they are made. */
    char *key, *public_key, *known_hosts, *draft; /* Paths beside the configuration. */
    bool key_made, known_hosts_made;
};

/* Set by SIGINT, SIGTERM and SIGHUP. */
extern volatile sig_atomic_t new_stopped;

/* Functions that return false have put the reason into `wizard->error`. */
#define new_fail(wizard, code, ...) (baton_fail(&(wizard)->error, code, __VA_ARGS__), false)

/* Does the TCP port take a connection? If not, errno says why. */
bool new_connect(const char *address, int port, int timeout_s);

/* ---- new_questions.c ---- */

bool new_ask_all(struct wizard *wizard);
bool new_can_ask(const struct wizard *wizard);
/* Anything but "y" and "yes" is a no. Without a terminal the error names `flag`. */
bool new_ask_yes(struct wizard *wizard, const char *question, const char *flag);
/* malloc'd; NULL if the input ended. */
char *new_ask_password(struct wizard *wizard, const char *question);

/* ---- new_address.c ---- */

bool new_has_ip(const struct new_server *server, const char *ip);
bool new_take_address(struct wizard *wizard, const char *answer);

/* ---- new_disk.c ---- */

bool new_take_device(struct wizard *wizard, const char *answer);
bool new_take_directory(struct wizard *wizard, const char *answer);
/* What any server has reported of the device, or NULL. */
const char *new_disk_fact(const struct wizard *wizard, const char *kind);

/* ---- new_fence.c ---- */

/* The fence that needs no hardware: "arp" if only the address moves, else "self". */
const char *new_fence_kind(const struct wizard *wizard);
bool new_take_fence(struct wizard *wizard, const char *answer);
/* Prints advice, and offers that fence with its price if the servers can do it. If they can't and
 * --fence asks for it, that is an error. */
bool new_offer_fence(struct wizard *wizard, bool *offered);
/* Prints what the new group does if its active server does not answer. */
void new_print_fencing(const struct wizard *wizard);

/* ---- new_server.c ---- */

bool new_look_at_server(struct wizard *wizard, struct new_server *server);
bool new_look_at_unit(struct wizard *wizard, struct new_server *server, const char *unit);
bool new_look_at_address(struct wizard *wizard, struct new_server *server);
bool new_look_at_share(struct wizard *wizard, struct new_server *server, const char *path);
bool new_look_at_disk(struct wizard *wizard, struct new_server *server);
/* `script` has the watcher's own checks. */
bool new_look_at_fencing(struct wizard *wizard, struct new_server *server, const char *script);
/* What these six found, by its kind; NULL after the last. */
const char *new_fact(const struct new_server *server, const char *kind, size_t index);
bool new_has_fact(const struct new_server *server, const char *kind, const char *text);

bool new_add_key(struct wizard *wizard, struct new_server *server);
bool new_remove_key(struct wizard *wizard, struct new_server *server);
bool new_systemctl(struct wizard *wizard, struct new_server *server, const char *verb);

/* ---- new_ssh.c ---- */

struct new_output {
    char out[NEW_OUTPUT_SIZE];
    char complaint[512]; /* The last line of standard error. */
};

/* Run a program to its end. True if it ended with 0. It sets no error. */
bool new_run(const char *const *argv, const char *input, struct new_output *output);
/* The first line, malloc'd; NULL with an error that names `flag`. */
char *new_read_password_file(struct wizard *wizard, const char *flag, const char *path);
bool new_read_password(struct wizard *wizard);
bool new_trust_host(struct wizard *wizard, struct new_server *server);
bool new_log_in(struct wizard *wizard, struct new_server *server);
void new_log_out(struct wizard *wizard, struct new_server *server);
/* Run a function of new_server.sh as root, with $1 and $2. `what` completes "can't …" in the error.
 */
bool new_as_root(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output);
/* Log in as batond will. */
bool new_try_key(struct wizard *wizard, const struct new_server *server);

/* ---- new_winrm.c ---- */

/* Are the servers Windows servers? They are if the first one listens for WinRM. */
bool new_has_winrm(const struct wizard *wizard);
/* As new_as_root, with new_server.ps1. */
bool new_in_powershell(
    struct wizard *wizard, const struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output);
void new_print_winrm(
    const struct wizard *wizard, const struct new_server *server, const char *secret, FILE *out);

/* ---- new_windows.c ---- */

/* Sets `has_nlb` if the floating address is that of an NLB cluster. */
bool new_join_cluster(struct wizard *wizard);
void new_print_cluster(const struct wizard *wizard, FILE *out);
bool new_is_smartermail(const struct wizard *wizard);
/* Does smartermail-nlb.lua guard the service, instead of a list of resources? */
bool new_has_policy(const struct wizard *wizard);
/* Of the server that runs it, or of the first one; NULL if that has not reported it. */
const char *new_smartermail_fact(const struct wizard *wizard, const char *kind);
void new_print_smartermail(const struct wizard *wizard);
void new_print_policy(const struct wizard *wizard, FILE *out);
/* Says that `baton init` or `baton migrate` comes next. */
void new_print_set_up(const struct wizard *wizard);

/* ---- new_config.c ---- */

void new_print_escaped(FILE *out, const char *before, const char *text, const char *after);
/* Writes a new file that only its owner can read. */
bool new_write_secret(struct wizard *wizard, const char *path, const char *text);
bool new_read_existing(struct wizard *wizard);
void new_name_files(struct wizard *wizard);
void new_print_group(const struct wizard *wizard, FILE *out);
/* The key and the known hosts, or the passwords; and the draft: the whole configuration under
 * another name. */
bool new_write_files(struct wizard *wizard);
bool new_install_draft(struct wizard *wizard);
void new_remove_files(struct wizard *wizard);

#endif
