/* `baton new`: a wizard that sets up failover for a service.
 *
 *   new.c            the main sequence: the plan, the changes, the start of batond
 *   new_wizard.c     setup, errors and requests to batond; also for change.h
 *   new_existing.c   compares the options with a group that exists already
 *   new_observe.c    has batond observe the service's files, and judges the result
 *   new_local_data.c asks whether the service can do without the data that stays on its server
 *   new_trial.c      tries a new element in a temporary configuration
 *   connect/         logs in to the servers, and gives Baton an account and a key there
 *   inspect/         finds out what the servers have and run, and validates what they report
 *   ask/             proposes answers, asks the questions, and validates the answers
 *   fence/           chooses the fences, and tries a power fence
 *   write/           changes this machine and the servers, and undoes the changes
 *   scripts/         the functions that run on a server
 *
 * Nothing is changed anywhere until the plan is accepted. If a step fails before the configuration
 * is installed, undo_changes reverts the earlier steps. */
#pragma once

#include "base/text.h"
#include "baton/cli/baton.h"
#include "config/config.h"

#include <netinet/in.h>
#include <signal.h>

#define NEW_NONE        "none" /* The answer that means no port, address, share or fence. */
#define NEW_UNTOUCHED   "Nothing was changed."
#define NEW_OWN_ACCOUNT "baton-login" /* keys.sh creates and deletes it. */
#define NEW_WORD_SIZE   256
#define NEW_UNITS_MAX   16
#define NEW_MAIL_POLICY "postfix-floating-ip"
#define NEW_NLB_POLICY  "smartermail-nlb"
#define NEW_OUTPUT_SIZE 65536
#define NEW_TRIAL       "trial" /* the name of a trial's group and secret */

struct context;

enum new_shape {
    NEW_SHARE = 0, /* The service moves between servers; its data are on a file share. */
    NEW_DISK,      /* A service moves together with its disk. */
    NEW_PROXY,     /* Only the floating IP moves; the service runs on all servers. */
};

struct new_unit_state {
    bool runs, is_complete; /* Some of its parts run; all of them do. */
    bool enabled;
};

/* A systemd unit or a Windows service. */
struct new_unit {
    char name[NEW_WORD_SIZE];
    struct new_unit_state on[SITE_NODES_MAX]; /* in the order of the wizard's servers */
    int port;                                 /* 0: only the unit's state is probed */
    const char *greeting;                     /* how the port's first line begins, or NULL */
    char page[NEW_WORD_SIZE];                 /* the path or URL to probe; empty if none */
    char address[INET6_ADDRSTRLEN];           /* where the first instance listens */
    const char *listen; /* that attribute; NULL: the unit is probed at the server's address */
    struct new_server *page_tester; /* requests the page; NULL: this machine does */
    char reason[2 * NEW_WORD_SIZE]; /* why it belongs to the service; empty if it was named */
    bool uses[NEW_UNITS_MAX];       /* the units that it connects to, also through others */
    int used_port;                  /* to which another unit connects, or 0 */
    bool is_optional, writes_storage;
    bool is_port_chosen, speaks_http, can_test_page, page_redirects;
};

struct new_server {
    char host[NEW_WORD_SIZE]; /* Host name or address, as the administrator typed it. */
    char address[INET6_ADDRSTRLEN];
    char name[64];
    const struct config_node *login; /* A configured login that works; NULL: the administrator's. */
    char *password;                  /* The sudo password; NULL if none is needed. */
    json_t *facts; /* Properties found by inspecting the server: name -> list of strings. */
    char boot_units[4 * NEW_WORD_SIZE]; /* the units whose start at boot is changed */
    int n_running;                      /* how many of the named units run */
    int n_companions;                   /* how many of the other units run */
    bool runs_all;                      /* no unit needs a start */
    char interface[NEW_WORD_SIZE];      /* the one for the floating address */
    bool joins_nlb;                     /* it is not in the NLB cluster yet */
    bool runs, enabled, has_address, has_disk, stopped;
    bool boot_changed;  /* Autostart was changed. */
    bool has_known_key; /* Its host key is trusted already. */
    bool is_configured; /* It is a node of a configured group. */

    const char *account;     /* Linux: the user as whom batond will log in. */
    char *undo;              /* Linux: the script that undoes the changes so far, or NULL. */
    bool has_unknown_change; /* A change has not reported its undo. */
};

/* A power fence; see fence/power.h. */
struct new_power {
    const char *kind;         /* of the <fence>; NULL: there is none */
    char name[NEW_WORD_SIZE]; /* the agent, or else the kind */
    json_t *settings;         /* strings, by NAME or NODE/NAME */
    json_t *earlier;          /* the settings of a fence that has failed its trial, or NULL */
    const char *asked;        /* the setting that the current question is about */
    bool is_complete;
    char *password;     /* NULL: none */
    const char *secret; /* the name of the password's <secret> */
};

struct new_secret {
    char name[64], file[80]; /* The file is in the configuration's directory. */
    const char *value;
    char *written; /* the file's path, while it exists */
};

struct wizard {
    const struct args *args;
    FILE *out; /* Stream for messages: stdout, or stderr with --json. */
    struct baton_error error;
    char temp_dir[32];       /* Temporary directory for known_hosts and ssh sockets. */
    char temp_hosts[48];     /* Path of the known_hosts file in `temp_dir`. */
    const char *file;        /* Path of the configuration file. */
    char *folder;            /* Directory of the configuration file. */
    struct config *existing; /* The current configuration; NULL if the file is new. */
    char *password;          /* Login password, from --password-file or a prompt; or NULL. */
    int password_from;       /* Index of the first server that may get `password`. */
    bool lets_ssh_ask;       /* ssh itself prompts, such as for the passphrase of a key. */
    json_t *printed;         /* The findings that were printed, as keys. */
    int askpass;             /* memfd of the SSH_ASKPASS script, or -1. */

    const struct config_node *model; /* A node whose kind of login the servers get, or NULL. */
    int n_servers;
    struct new_server server[SITE_NODES_MAX];
    struct new_server *owner; /* Server that stays active; NULL if the service runs nowhere. */
    char user[NEW_WORD_SIZE], group[64], share[NEW_WORD_SIZE];
    char floating[INET6_ADDRSTRLEN], interface[NEW_WORD_SIZE]; /* Floating IP; empty if none. */
    int prefix;
    struct new_unit units[NEW_UNITS_MAX]; /* The `n_named` named units, then their companions. */
    int n_units, n_named;
    bool takes_proposals; /* A table follows, so the questions with `is_in_table` are not asked. */
    int n_taken;          /* how many proposals were taken that way */
    bool is_mail_site;    /* The servers show Postfix and Dovecot, and a share in use. */
    struct new_unit *asked;                   /* The unit that the current question is about. */
    char unit[NEW_UNITS_MAX * NEW_WORD_SIZE]; /* The names of all units, separated by commas. */
    bool has_mail_policy;                     /* With a hot standby, the shape is NEW_PROXY. */
    enum new_shape shape;
    char device[NEW_WORD_SIZE], directory[NEW_WORD_SIZE];
    const char *same_files;       /* That setting, or NULL. */
    char accepted[NEW_WORD_SIZE]; /* That setting; empty if none. */
    char recipient[200];          /* That setting; empty if none. */
    bool share_mounted;
    bool shares_queue; /* Postfix's queue is to move to the share or disk. */
    bool is_ready;     /* The new group runs, and has a ready standby. */
    bool has_fence;    /* The new group gets self-fencing or ARP fencing. */

    char notify[4 * NEW_WORD_SIZE], mail_server[NEW_WORD_SIZE]; /* Empty: no new <notify>. */
    const char *webhook_secret;

    struct new_power power;
    struct new_secret secret[2]; /* of the fence and the webhook */
    int n_secrets;

    bool on_windows, has_nlb;
    bool needs_setup; /* Preflight found that SmarterMail does not use the share yet. */
    char share_user[NEW_WORD_SIZE];
    char *share_password; /* File share's password; NULL if it uses the servers' account. */

    char *password_file[2]; /* Windows: paths of the servers' and the share's password files. */
    char *key, *public_key, *known_hosts, *draft; /* Paths in the configuration's directory. */
    char *policy;                                 /* Likewise. */
    bool policy_made, key_made, known_hosts_made;
    char *old_known_hosts; /* The text that was replaced in that file, or NULL. */
};

/* Set to 1 when a signal such as SIGINT or SIGTERM interrupts `baton new`. */
extern volatile sig_atomic_t new_interrupted;

/* Stores an error in `wizard->error` and evaluates to false. All wizard functions fail this way. */
#define new_fail(wizard, code, ...) (baton_set_error(&(wizard)->error, code, __VA_ARGS__), false)

/* Prints the preflight checks that did not pass, and returns how many of them prevent the setup. */
int new_report_checks(struct wizard *wizard, const json_t *checks);
/* Waits until the group is healthy, has batond observe it if needed, and asks about its local data.
 * Replaces `*status`. */
bool new_await_observation(struct wizard *wizard, const struct args *args, json_t **status);
/* Names the drill, with a power fence that of the fence, and offers it. Returns the exit code. */
int new_offer_drill(struct wizard *wizard);

/* ---- new_local_data.c ---- */

/* Sets `accepted`. `owner` must be set. */
bool new_prompt_caches(struct wizard *wizard);
/* Takes the group's status. Asks about each place of local data that it names, and lists those that
 * the service can do without in the setting `accepted`. Sets `has_accepted` if batond has reloaded.
 */
bool new_settle_local_data(
    struct wizard *wizard, const struct args *args, const json_t *group, bool *has_accepted);

/* ---- new_trial.c ---- */

/* Writes a configuration of `xml`: a <group>, or other children of <baton>. `secret` may be NULL.
 * new_remove_trial must follow, also after a failure. */
bool new_write_trial(
    struct wizard *wizard, const char *xml, const char *secret, char file[NEW_WORD_SIZE]);
/* Also removes the file's name from the wizard's error. */
void new_remove_trial(struct wizard *wizard);
/* Like those two, but the configuration is also loaded. */
bool new_open_trial(
    struct wizard *wizard, const char *xml, const char *secret, struct context *trial);
void new_close_trial(struct wizard *wizard, struct context *trial);

/* ---- new_wizard.c ---- */

/* new_wizard_fini must follow, also after a failure. */
bool new_wizard_init(struct wizard *wizard, const struct args *args);
void new_wizard_fini(struct wizard *wizard);
/* Prints the wizard's error, then `left`, which describes the changes that were not undone. Returns
 * the exit code, as does the next function. */
int new_report_failure(const struct wizard *wizard, const char *left);
int new_end_dry_run(const struct wizard *wizard);
/* On a terminal, these show and erase one line that says what the wizard waits for. */
void new_show_progress(const struct wizard *wizard, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void new_end_progress(const struct wizard *wizard);
/* Returns the options with the socket of the configuration's batond, and without arguments. */
struct args new_make_daemon_args(const struct wizard *wizard);
/* Sends a request to batond, frees it, and waits for the result. `what` begins the error. */
bool new_request(struct wizard *wizard, const struct args *args, json_t *request, const char *what);

/* ---- new_existing.c ---- */

/* Returns the configured group that the command line means, by its name or its service; or NULL. */
const struct config_group *new_find_existing(struct wizard *wizard);
/* Succeeds if the group agrees with all given options, is guarded, is not down, and passes
 * new_check_data. Changes nothing. Prints the result, and returns the exit code. */
int new_confirm_existing(struct wizard *wizard, const struct config_group *group);
/* Lists the units of --unit that the group lacks. If it has all, compares --port and --page. */
void new_find_missing_units(
    struct wizard *wizard, const struct config_group *group, char missing[ARGS_LIST_SIZE],
    struct text_buffer *differences);

/* ---- new_observe.c ---- */

void new_print_observation_plan(const struct wizard *wizard, const struct new_server *active);
/* Restarts the service in place. Also fails for a mere difference of a standby, so
 * new_check_data judges the result. */
bool new_observe(struct wizard *wizard, const struct args *args);
/* These take the group's status. The second fails if a finding about data is open, or a wanted
 * observation is missing or incomplete. */
bool new_needs_observation(const struct wizard *wizard, const json_t *group);
bool new_check_data(struct wizard *wizard, const json_t *group);

/* ---- connect/new_login.c, ask/new_questions.c ---- */

/* Returns the group's node with this name, address or host name, or NULL. */
const struct config_node *new_find_member(const struct config_group *group, const char *host);
/* Returns the first of the group's servers that admits Baton's key, or NULL. */
struct new_server *new_connect_member(struct wizard *wizard, const struct config_group *group);
/* Makes the group's nodes the wizard's servers, and logs in to none. */
void new_list_members(struct wizard *wizard, const struct config_group *group);
/* Returns the result of getaddrinfo. */
int new_resolve_host(const char *host, char address[INET6_ADDRSTRLEN]);
bool new_add_server(struct wizard *wizard, const char *host);
bool new_connect_server(struct wizard *wizard, struct new_server *server);
bool new_check_user_name(struct wizard *wizard, const char *name);
char *new_require_password(struct wizard *wizard, const char *user, const char *flag);
bool new_prompt_servers(struct wizard *wizard);
bool new_prompt_all(struct wizard *wizard);

/* ---- ask/new_prompt.c ---- */

#define NEW_ALNUM "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

struct question {
    const char *text, *flag;
    const char *given;      /* The value of the option, or NULL. */
    const char *suggestion; /* The default if only Enter is pressed, or NULL. */
    const char *fallback;   /* The default with --yes or without a terminal; NULL: none. */
    bool (*set)(struct wizard *wizard, const char *answer);
    bool is_in_table; /* The suggestion is what the servers show, and the table has the answer. */
};

/* Call it when an option's value has failed. Returns true, and prints that error, if a person can
 * answer the option's question instead. */
bool new_discard_option(struct wizard *wizard);
bool new_get_answer(struct wizard *wizard, const struct question *question);
/* Like that, for a proposal that the servers' facts of this `kind` do not support. Only the option
 * or a person may answer. The other arguments are those of new_fail_dispute. */
bool new_settle_dispute(
    struct wizard *wizard, const struct question *question, const char *unit, const char *kind,
    const char *subject);
/* Fails with an error that says which option answers the question. */
bool new_require_option(struct wizard *wizard, const char *question, const char *flag);
bool new_is_valid_name(const char *text, const char *allowed, size_t size);
bool new_can_prompt(const struct wizard *wizard);
/* Asks a yes/no question that has a proposal. Fails if the input ends. */
bool new_propose(struct wizard *wizard, const char *question, bool proposal, bool *answer);
/* Asks a yes/no question. Without a terminal, fails with an error that suggests option `flag`. */
bool new_prompt_yes_no(struct wizard *wizard, const char *question, const char *flag);
/* Like that, but the answer "?" calls `explain`, and repeats the question. */
bool new_confirm(
    struct wizard *wizard, const char *question, const char *flag,
    void (*explain)(const struct wizard *wizard));
/* Prompts without echo for the password of `account`, and names the servers that get it: those from
 * index `first` on. Returns it malloc'd, or NULL at EOF. */
char *new_prompt_password(struct wizard *wizard, const char *account, int first);
char *new_prompt_hidden(struct wizard *wizard, const char *prompt);

/* ---- ask/new_units.c ---- */

/* Inspects a list of units on all servers, and makes them the named units of the service. */
bool new_set_units(struct wizard *wizard, const char *answer);
/* Likewise, but they follow the named ones. The list may be NEW_NONE. */
bool new_set_companions(struct wizard *wizard, const char *answer);
/* Returns the service's unit that has this name, also without ".service", or includes it; or NULL.
 */
struct new_unit *new_find_unit(struct wizard *wizard, const char *name);
/* Returns the name of the configured group that manages the unit on any of the servers, or NULL. */
const char *new_find_any_group(const struct wizard *wizard, const char *unit);
bool new_prompt_mail_policy(struct wizard *wizard);
/* Sets each server's `runs`, `runs_all`, `n_running`, `enabled` and `boot_units` for the whole
 * service. The shape must be final. */
void new_sum_up_units(struct wizard *wizard);
/* Returns the name of the configured group that manages the unit on the server, or NULL. */
const char *new_find_unit_group(
    const struct wizard *wizard, const struct new_server *server, const char *unit);
/* Returns the mail policy's default port for the unit, or 0 if that policy lacks the unit. */
int new_get_mail_port(const char *unit);
/* Returns the port on which the mail policy can probe that unit, or 0. */
int new_choose_mail_port(const struct wizard *wizard, const struct new_unit *unit);
bool new_is_sshd(const char *unit);
bool new_is_in_mail_policy(const struct wizard *wizard, const struct new_unit *unit);

/* ---- inspect/new_site.c ---- */

/* Returns a new object with the units that belong to the service besides the named ones, or NULL.
 * Each has a "reason", and may be "optional". "confirmed" says that all servers have set it up. */
json_t *new_find_site(struct wizard *wizard);
/* Returns true if a server's print_site_facts says so. */
bool new_uses_unit(const struct wizard *wizard, const char *user, const char *unit);
/* Sets `uses`, `used_port` and `writes_storage` of the units. Follows new_find_site. */
void new_link_units(struct wizard *wizard);
/* Sets `share` to the only directory that all servers mount and an unguarded service uses, or to
 * "". */
bool new_find_used_share(struct wizard *wizard, char share[NEW_WORD_SIZE]);

/* ---- ask/new_members.c ---- */

/* Proposes the other units of the service, and which of them are optional. */
bool new_prompt_companions(struct wizard *wizard);
/* Makes the listed units optional, and no others. The list may be NEW_NONE. */
bool new_set_optional(struct wizard *wizard, const char *answer);
/* Returns a unit in start order, from 0. */
const struct new_unit *new_get_ordered_unit(const struct wizard *wizard, int rank);
/* Returns the names of the units for a sentence, or a phrase if they are many. */
const char *new_name_units(const struct wizard *wizard);
/* Prints the units and the storage. */
void new_print_table(struct wizard *wizard);

/* ---- ask/new_probes.c ---- */

/* Returns whether the TCP port accepts a connection; sets errno if not. */
bool new_can_connect(const char *address, int port, int timeout_s);
/* Returns whether the TCP port's server begins with that text. */
bool new_greets_with(const char *address, int port, const char *greeting);
/* Asks for each unit's port, and for a page if one of them speaks HTTP. */
bool new_prompt_probes(struct wizard *wizard);
/* Completes the probes, once the floating address is known. */
bool new_settle_probes(struct wizard *wizard);
void new_print_unnoticed(const struct wizard *wizard);
/* Says which UDP ports a client should try at the floating address. */
void new_print_udp_tests(const struct wizard *wizard);

/* ---- inspect/new_listen.c ---- */

/* Returns the first server that runs the unit, or NULL. */
const struct new_server *new_find_instance(
    const struct wizard *wizard, const struct new_unit *unit);
/* Finds the address at which the unit serves a port: that of its first instance, the floating one,
 * or any other that it has bound. */
void new_find_listener(
    const struct wizard *wizard, const struct new_unit *unit, int port,
    char address[INET6_ADDRSTRLEN]);
bool new_is_at_floating(const struct wizard *wizard, const char *address);
/* True if only its own server reaches the `address` of the running unit. */
bool new_is_on_loopback(const struct wizard *wizard, const struct new_unit *unit);
/* Sets the unit's `listen`. The floating address must be known. */
bool new_choose_listen(struct wizard *wizard, struct new_unit *unit);
/* Fails if the controller can't reach a port that it would probe at the server's address. */
bool new_check_ports(struct wizard *wizard, const struct new_server *server);

/* ---- ask/new_page.c ---- */

bool new_is_https_port(int port);
/* Asks for a page if a unit speaks HTTP. Proposes only one that passes now. */
bool new_prompt_page(struct wizard *wizard);

/* ---- write/new_policy.c ---- */

/* Returns the name of the shipped policy that the new group's policy extends. */
const char *new_choose_base(const struct wizard *wizard);
/* These return the text of that file, and a free path for it; both malloc'd. */
char *new_format_policy(const char *base);
char *new_choose_policy_path(const struct wizard *wizard);
bool new_is_unedited_policy(const char *path);
/* Returns true if the group's policy is the shipped policy `name`, or extends it directly. */
bool new_has_policy(const struct config_group *group, const char *name);

/* ---- inspect/new_mail.c ---- */

/* If the service has Postfix, fails unless its mailboxes are shared. Finds the servers that would
 * bounce mail which they can't store. Changes nothing. */
bool new_check_mail(struct wizard *wizard);
/* These concern only those servers. The change can be undone. */
void new_print_mail_plan(const struct wizard *wizard);
bool new_set_soft_bounce(struct wizard *wizard, struct new_server *server);

/* ---- write/new_queue.c ---- */

/* Sets `shares_queue`, or warns that a queue must stay on its server. Changes nothing. */
bool new_check_queue(struct wizard *wizard);
void new_print_queue_plan(const struct wizard *wizard);
/* The service must be stopped on the standbys. Stops it on the active server too. Can be undone. */
bool new_share_queue(struct wizard *wizard);

/* ---- ask/new_recipient.c ---- */

/* Sets `recipient` from the option, from what new_check_mail has found, or by a question. */
bool new_choose_recipient(struct wizard *wizard);

/* ---- ask/new_same_files.c ---- */

/* Sets `same_files` from the option. */
bool new_choose_same_files(struct wizard *wizard);
/* Returns true without shared storage: whatever the service writes, a move leaves it behind. */
bool new_keeps_data_local(const struct wizard *wizard);
void new_print_files_plan(const struct wizard *wizard);

/* ---- ask/new_address.c ---- */

bool new_server_has_ip(const struct new_server *server, const char *ip);
/* Returns the name of the configured group that has this floating address, or NULL. */
const char *new_find_address_group(const struct wizard *wizard, const char *address);
bool new_set_address(struct wizard *wizard, const char *answer);
/* Fails unless a plain floating address has the same interface on all Windows servers. */
bool new_check_interfaces(struct wizard *wizard);

/* ---- ask/new_disk.c ---- */

bool new_set_disk(struct wizard *wizard, const char *answer);
bool new_set_mount_point(struct wizard *wizard, const char *answer);

/* ---- fence/ ---- */

/* Returns the fence that needs no hardware: "arp" if only the address moves, else "self". */
const char *new_choose_fence(const struct wizard *wizard);
bool new_is_fence_given(const struct args *args, const char *kind);
/* Sets `has_fence` and `power` from --fence and its options. The servers must have their names. */
bool new_read_fence_options(struct wizard *wizard);
/* Completes and tries the power fence, if any. After a failure, a person may try again. */
bool new_settle_power(struct wizard *wizard);
bool new_prompt_fences(struct wizard *wizard);
/* The group must have its name. */
void new_plan_power_secret(struct wizard *wizard);
void new_print_power_plan(const struct wizard *wizard);
/* Prints what the new group does if its active server does not answer. */
void new_summarize_fencing(const struct wizard *wizard);
/* Prints the <fence> without a final newline. `secret` names the password, or is NULL. */
void new_print_power(
    const struct wizard *wizard, const char *secret, const char *indent, FILE *out);
/* Returns the index of the group's fence of the same kind and agent, or -1. */
int new_find_power(const struct wizard *wizard, const struct config_group *group);
/* Appends a line for each setting that differs from those of that fence. */
void new_compare_power(
    const struct wizard *wizard, const struct config_group *group, struct text_buffer *differences);
/* Takes the group's status, and fails if batond can't use the fence with this index. */
bool new_check_power(struct wizard *wizard, const json_t *group, int index);

/* ---- ask/new_receiver.c ---- */

/* Sets `notify`. An answer that begins with a slash is a file with that value. */
bool new_set_receiver(struct wizard *wizard, const char *answer);
/* Gets the mail server, or plans the webhook's secret. */
bool new_complete_receiver(struct wizard *wizard);
bool new_prompt_receiver(struct wizard *wizard);
bool new_has_webhook(const struct wizard *wizard);
/* Returns true if the existing configuration has this receiver. */
bool new_has_receiver(const struct wizard *wizard);
/* Prints the <notify> without a final newline. `secret` names a webhook's URL. */
void new_print_receiver(const struct wizard *wizard, const char *secret, FILE *out);
/* Sends a test message to the new receiver alone. */
bool new_try_receiver(struct wizard *wizard);

/* ---- inspect/new_installation.c ---- */

/* Fails if this machine lacks something that the wizard or batond needs. Needs `on_windows`. */
bool new_check_installation(struct wizard *wizard);

/* ---- write/new_service.c ---- */

/* These bring the units into the state in which Baton takes them over. `owner` must be set. */
bool new_check_service_ports(struct wizard *wizard);
void new_print_boot_plan(const struct wizard *wizard);
void new_print_service_plan(const struct wizard *wizard);
bool new_set_autostart(struct wizard *wizard, struct new_server *server);
bool new_stop_standbys(struct wizard *wizard);
bool new_start_service(struct wizard *wizard);
/* Undoes the changes on all servers. Prints those that remain, and then returns false. */
bool new_restore_servers(struct wizard *wizard);

/* ---- write/new_secret.c ---- */

/* Chooses a free name that begins with `name`, and the file NAME SUFFIX.secret. Returns the name.
 * Borrows `value`. */
const char *new_plan_secret(
    struct wizard *wizard, const char *name, const char *suffix, const char *value);
void new_print_secrets_plan(const struct wizard *wizard);
bool new_write_secrets(struct wizard *wizard, const char *folder);
void new_remove_secrets(struct wizard *wizard);
/* Gives a file to the user of that configuration's batond. */
bool new_chown_to_batond(struct wizard *wizard, struct config *config, const char *path);

/* ---- ask/new_controller.c ---- */

/* Returns true if the existing configuration has <controllers>. */
bool new_is_in_pool(const struct wizard *wizard);
/* Returns a server by preference, from 0: as they were given, but the only controller's last. */
const struct new_server *new_get_ranked_server(const struct wizard *wizard, int rank);
/* Prints what the new group can't do without the controller. */
void new_print_dependence(const struct wizard *wizard);
/* Warns of each mail server or webhook for messages that depends on the new group's servers. */
void new_check_alarms(const struct wizard *wizard);

/* ---- write/new_pool.c ---- */

/* In a pool, fails unless this machine's member is the only one that runs. */
bool new_check_pool(struct wizard *wizard);
/* In a pool, waits up to a minute until this machine's member has acquired all groups. */
void new_await_groups(const struct wizard *wizard);
/* Restarts batond, because a member's reload can't change nodes or remove a group. */
bool new_restart_member(struct wizard *wizard);
/* In a pool, prints the commands that bring the other members back. */
void new_print_pool_steps(const struct wizard *wizard);

/* ---- inspect/new_server.c ---- */

/* Runs an inspection function of the server's script, and passes its report to new_store_facts; an
 * empty one if it fails. The arguments are those of new_ssh_run. */
bool new_inspect_server(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second);
/* Returns value number `index` of a property found by inspecting the server; NULL after the
 * last. */
const char *new_get_property(const struct new_server *server, const char *kind, size_t index);
/* Finds a server property value that begins with `prefix` and `separator`; returns its rest. */
const char *new_find_property(
    const struct new_server *server, const char *kind, const char *prefix, char separator);
bool new_has_property(const struct new_server *server, const char *kind, const char *text);

/* Sets the server's `runs` and `enabled`. Fails if it lacks the unit or service. */
bool new_inspect_unit(struct wizard *wizard, struct new_server *server, const char *unit);
bool new_control_units(
    struct wizard *wizard, struct new_server *server, const char *verb, const char *units);
bool new_control_service(struct wizard *wizard, struct new_server *server, const char *verb);

/* ---- inspect/new_copies.c ---- */

/* Returns true if a server shows that the unit copies its data between its instances. */
bool new_is_replicated(struct wizard *wizard, const char *unit);
/* Fails if a unit that would be stopped on the standbys replicates itself. The shape is final. */
bool new_check_replication(struct wizard *wizard);
/* Fails unless all servers see what one writes to the device. `may_mount` requires that no other
 * machine can use the device. */
bool new_check_shared_disk(struct wizard *wizard, const char *device, bool may_mount);

/* ---- inspect/new_facts.c ---- */

/* A fact is a line "NAME FIELD…" in the report of an inspection function. */
struct new_fact_kind {
    const char *function, *name;
    bool (*field[4])(const char *text); /* Ends with NULL. The last gets the rest of the line. */
};

/* These end with a row of zeros. */
extern const struct new_fact_kind new_linux_facts[], new_windows_facts[];

/* Replaces the server's facts of this function by the valid ones in `report`. Fails for an invalid
 * folder of SmarterMail, because a missing folder would mean that there is no mail. */
bool new_store_facts(
    struct wizard *wizard, struct new_server *server, const char *function, const char *report);

/* ---- inspect/new_agreement.c ---- */

/* How well the servers support a value. A server's word may reach another server or the
 * configuration only if all agree, or the administrator confirms it. Where only the active server
 * can know a value, and the value can do no harm, it need only be unopposed. */
enum new_support {
    NEW_UNREPORTED,
    NEW_REPORTED,  /* by some server, but another reports only other values */
    NEW_UNOPPOSED, /* by all servers that report any value */
    NEW_AGREED,    /* by all servers */
};

/* These take the facts "KIND UNIT VALUE", or "KIND VALUE" if `unit` is NULL. A list is a new object
 * whose keys are the values. */
enum new_support new_rate_fact(
    const struct wizard *wizard, const char *unit, const char *kind, const char *value);
json_t *new_list_facts(
    const struct wizard *wizard, const char *unit, const char *kind, enum new_support least);
/* Joins the values with commas, frees them, and returns their number. */
size_t new_join_facts(json_t *values, char *list, size_t size);
/* Fails with an error that quotes each server's values. `subject` says what they are. */
bool new_fail_dispute(
    struct wizard *wizard, const char *unit, const char *kind, const char *subject,
    const char *advice);

/* Returns true if new_find_property succeeds for each server. */
bool new_is_on_all(
    const struct wizard *wizard, const char *kind, const char *prefix, char separator);
/* Returns the value of a kind that has only one, or NULL if no value has that support. */
const char *new_get_fact(const struct wizard *wizard, const char *kind, enum new_support least);
/* Fails like new_fail_dispute if a server reports that kind, but no value has that support. */
bool new_check_fact(
    struct wizard *wizard, const char *kind, enum new_support least, const char *subject,
    const char *advice);

/* ---- connect/new_account.c ---- */

/* Fails if the account does not exist, or if sshd's settings keep it out. */
bool new_is_admitted(struct wizard *wizard, struct new_server *server, const char *account);
/* Fails unless the account becomes root without a password. */
bool new_has_free_sudo(struct wizard *wizard, struct new_server *server, const char *account);
/* These set `account`, of one server or of all. They change nothing there. */
bool new_choose_account(struct wizard *wizard, struct new_server *server);
bool new_choose_accounts(struct wizard *wizard);
/* Returns true if some server's account is not root. */
bool new_needs_sudo(const struct wizard *wizard);
void new_print_account_plan(const struct wizard *wizard, const char *servers, const char *account);
/* Prints that once for all servers with the same account. */
void new_print_accounts_plan(const struct wizard *wizard);
/* Lets the private key in the file `key` log in. Creates NEW_OWN_ACCOUNT if that is named. */
bool new_authorize_key(
    struct wizard *wizard, struct new_server *server, const char *key, const char *account);
/* Installs and tests the new group's key. Must be the server's first change: if root is refused,
 * it undoes them all, chooses another account and writes the draft again. */
bool new_install_login(struct wizard *wizard, struct new_server *server);

/* ---- write/new_undo.c ---- */

/* Begins a step that no signal interrupts, because a server would continue it during the undo. ssh
 * inherits that. Returns false if a signal has arrived so far. On Windows, nothing is held. */
bool new_hold_signals(const struct wizard *wizard);
void new_release_signals(void);
/* Like new_ssh_run, and records the undo that the function prints, also if it fails. */
bool new_change_server(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second);
/* Records the undo for the files that the group's preflight will leave. `account` may be NULL. */
bool new_expect_preflight(
    struct wizard *wizard, struct new_server *server, const char *account, const char *group);
/* Undoes the recorded changes. Fails if one may remain. Signals stay held. */
bool new_undo_server(struct wizard *wizard, struct new_server *server);

/* ---- connect/new_authorized_key.c ---- */

/* Returns "TYPE KEY COMMENT" for the file of a private key, malloc'd; or NULL. */
char *new_read_public_key(struct wizard *wizard, const char *key);
/* Returns the line for the server's authorized_keys, malloc'd; or NULL. */
char *new_format_authorized_key(
    struct wizard *wizard, const struct new_server *server, const char *key);

/* ---- connect/new_ssh.c ---- */

struct new_output {
    char out[NEW_OUTPUT_SIZE];
    char last_error[512]; /* The last line of stderr. */
    bool is_cut_off;      /* ssh has lost its connection, or was killed. */
    bool is_dropped;      /* ssh-keyscan says that sshd has closed the connection. */
    bool is_locked_out;   /* sshd still drops each connection; see new_ssh_await_admission. */
    bool account_refused; /* The server has refused the login. */
    bool takes_password;  /* sshd has named that method in its refusal. */
    bool lacks_password;  /* sudo or sudo-rs has got none, or a wrong one. */
};

/* Runs a program and returns whether it exited with 0. Does not set the wizard's error. */
bool new_run_program(const char *const *argv, const char *input, struct new_output *output);
/* Returns a password file's first line, malloc'd, or NULL with an error naming option `flag`. */
char *new_read_password(struct wizard *wizard, const char *flag, const char *path);
bool new_prepare_askpass(struct wizard *wizard);
int new_ssh_get_port(const struct wizard *wizard);
/* Call it after a connection has failed. Waits while sshd locks this machine out, and returns
 * true if that has ended. If it lasts, `failure` gets `is_locked_out` and the reason. */
bool new_ssh_await_admission(
    const struct wizard *wizard, const struct new_server *server, int port,
    struct new_output *failure);
bool new_ssh_log_in(struct wizard *wizard, struct new_server *server);
/* Logs in with the user and key of a configured node, and sets the server's `login` if that works.
 * If the server `is_known`, its host key must be that of the node. */
bool new_ssh_reuse_login(
    struct wizard *wizard, struct new_server *server, const struct config_node *node,
    bool is_known);
void new_ssh_log_out(struct wizard *wizard, struct new_server *server);
/* Runs a function of new_server.sh as root on the server, with two arguments. On failure, the error
 * reads "can't WHAT on HOST". */
bool new_ssh_run(
    struct wizard *wizard, struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output);
/* Asks the server from which address this machine's login comes. */
bool new_ssh_find_client(
    struct wizard *wizard, const struct new_server *server, char address[INET6_ADDRSTRLEN]);
/* Checks that the server's account can log in with Baton's key, as batond will. */
bool new_ssh_test_key(struct wizard *wizard, const struct new_server *server);

/* ---- connect/new_host_key.c ---- */

/* Runs ssh-keyscan for one type of key. sshd penalises each scan. */
bool new_scan_host_keys(const char *address, int port, const char *type, struct new_output *lines);
/* Also verifies the keys of the later servers that are new, so that one question covers all. */
bool new_verify_host_key(struct wizard *wizard, struct new_server *server);
/* Appends a line to the wizard's temporary known_hosts. */
bool new_add_known_host(struct wizard *wizard, const char *line);
/* Finds the node's lines in the text of a known_hosts file, which may be NULL. */
void new_find_host_keys(
    const struct config_node *node, const char *known_hosts, struct new_output *lines);

/* ---- connect/new_winrm.c ---- */

/* Sets `on_windows` if the first server listens for WinRM. Fails if it listens for ssh too. */
bool new_detect_winrm(struct wizard *wizard);
/* Like new_ssh_run, but runs a function of new_server.ps1 on a Windows server. */
bool new_run_powershell(
    struct wizard *wizard, const struct new_server *server, const char *what, const char *function,
    const char *first, const char *second, struct new_output *output);
void new_print_winrm(
    const struct wizard *wizard, const struct new_server *server, const char *secret, FILE *out);

/* ---- inspect/new_windows.c ---- */

/* Sets `has_nlb` if the floating address belongs to a Windows Network Load Balancing cluster. */
void new_detect_nlb(struct wizard *wizard);
/* Fails unless all servers have the addresses of the cluster that new_print_nlb prints. */
bool new_check_nlb_addresses(struct wizard *wizard);
void new_print_nlb(const struct wizard *wizard, FILE *out);
/* Returns whether the group uses the policy smartermail-nlb.lua instead of a resource list. */
bool new_is_smartermail(const struct wizard *wizard);
/* Prints what was found. Fails unless SmarterMail is installed in the same way on all servers. */
bool new_review_smartermail(struct wizard *wizard);
void new_print_smartermail(const struct wizard *wizard, FILE *out);
/* Prints that the next step is `baton init` or `baton migrate`. */
void new_suggest_setup(const struct wizard *wizard);
/* Returns the attribute `awaits` for a group that needs a setup. */
const char *new_choose_setup(const struct wizard *wizard);
/* Returns true if a failed check need not pass before `baton init` or `baton migrate`. */
bool new_is_due_later(const struct wizard *wizard, const char *check, const char *node);
/* If the group needs a setup, lets the server with the data start the service at boot. */
bool new_restore_autostart(struct wizard *wizard);

/* ---- write/new_nlb.c ---- */

/* Offers a cluster for the floating address, or plans to complete one. Sets `joins_nlb`. */
bool new_prompt_nlb(struct wizard *wizard);
void new_print_nlb_plan(const struct wizard *wizard);
/* Carries out that plan. A failure leaves what was done, and the next `baton new` continues. */
bool new_set_up_nlb(struct wizard *wizard);

/* ---- write/new_config.c ---- */

void new_print_escaped(FILE *out, const char *before, const char *text, const char *after);
/* Adds an entry to the setting `accepted` in the malloc'd text of the group's file. Returns false
 * if the group is not found there. */
bool new_add_accepted(char **text, const char *group, const char *entry);
/* Writes a new file that only its owner can read. */
bool new_write_private(struct wizard *wizard, const char *path, const char *text);
/* Returns the file's contents, malloc'd. On failure, sets the error and returns NULL. */
char *new_read_file(struct wizard *wizard, const char *path);
/* Returns true if some Linux server does not have a key of Baton yet. */
bool new_needs_key(const struct wizard *wizard);
bool new_load_config(struct wizard *wizard);
void new_build_paths(struct wizard *wizard);
/* Prints a line for each unit, which begins with `before`. */
void new_print_units(const struct wizard *wizard, FILE *out, const char *before);
void new_print_group(const struct wizard *wizard, FILE *out);
/* Writes the policy, the ssh key and known hosts or the passwords, and the draft: the complete new
 * configuration under a temporary name. */
bool new_write_files(struct wizard *wizard);
bool new_write_draft(struct wizard *wizard);
bool new_commit_config(struct wizard *wizard);
/* Undoes new_write_files. */
bool new_remove_files(struct wizard *wizard);
