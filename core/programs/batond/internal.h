/* Internal declarations of batond. daemon.c handles startup and shutdown, groups.c adds and removes
 * groups, pool_mode.c handles <controllers>, reload_trial.c checks a new configuration before
 * reload.c applies it, and reload_check.c and reload_inspect.c find the changes that a reload must
 * refuse. */
#pragma once

#include "api/control.h"
#include "api/pool/roster.h"
#include "config/config.h"
#include "dry_run/dry_run.h"
#include "engine/controller/controller.h"
#include "engine/server.h"
#include "live/journal/journal.h"
#include "live/live.h"
#include "policy_loader/loader.h"
#include "readiness/certificate_expiry.h"
#include "readiness/etcd_health.h"
#include "report/history/recent.h"

#include <event2/event.h>

#define DAEMON_SIGNALS 3 /* SIGTERM, SIGINT and SIGHUP */

struct daemon_setup { /* the strings are borrowed */
    const char *config_file;
    const char *node; /* name of this controller in a pool; NULL: see config_load_for_daemon */
    bool shadow;
    bool release;            /* only release the nodes of all groups, and exit */
    const json_t *candidate; /* only in a dry run: files that replace those on disk, or NULL */
};

/* A reference-counted configuration. The I/O layer and the groups' policies point into it. */
struct daemon_config {
    struct config *config;
    struct loader_cache cache;
    int refcount;
};

struct daemon_group {
    struct daemon *daemon;
    struct controller *controller;
    struct daemon_config *config; /* configuration that the group's policy points into */
    struct site *site;            /* the group's nodes and settings, which its policy points into */
    bool skipped;                 /* the last reload skipped this group */
    struct recent *recent;
};

/* What outlasts a failed attempt to start. */
struct daemon_process {
    bool is_started_by_root;
    bool is_confined; /* see confine_process */
    json_t *note;     /* see start_note_read */
    int runner;       /* connection to baton-runner, which runs hooks as another user; 0: none */
    char filter_error[160]; /* error of syscall_filter_load; empty on success */
};

struct daemon {
    struct event_base *base;
    struct daemon_config *config; /* current configuration; the I/O layer points into it */
    struct journal *journal;
    struct world *live;
    struct world *world; /* the I/O interface: real, or wrapped for shadow or pool mode */
    struct daemon_setup setup;
    struct servers servers;
    int n_groups;
    struct daemon_group **group;
    struct controller **controller; /* the groups' controllers, as an array for the control API */
    struct pool_mode *shared;       /* controller pool; NULL without <controllers> */
    struct pool *pool;              /* the pool that `shared` manages, or NULL */
    struct pool_presence *presence; /* NULL without a pool */
    struct control *control;
    struct notifier *notifier;
    struct heartbeat *heartbeat;
    struct expiry *expiry;           /* certificate expiry check for `config` */
    struct etcd_health *etcd_health; /* NULL if etcd is not configured */
    struct event *signal[DAEMON_SIGNALS];
    struct event *watchdog;
    struct event *uptime_timer;
    struct reload_trial *trial;
    struct dry_run_job *dry_runs;
    const json_t *machines; /* during a reload, "machines" of reload_inspect; otherwise NULL */
    struct config_watch *watch;
    struct daemon_process process;
};

/* Starts the daemon, runs its event loop until a signal ends it, and frees the daemon. */
enum baton_err daemon_run(const struct daemon_setup *setup, struct baton_error *error);

/* daemon_config_ref adds a reference and returns its argument. daemon_config_unref releases a
 * reference and frees the configuration with the last one; it accepts NULL. */
struct daemon_config *daemon_config_new(struct config *config); /* takes over `config` */
struct daemon_config *daemon_config_ref(struct daemon_config *config);
void daemon_config_unref(struct daemon_config *config);
enum baton_err daemon_config_load(
    const struct daemon_setup *setup, struct daemon_config **out, struct baton_error *error);

void daemon_log(
    struct daemon *daemon, enum world_level level, const char *group, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* ---- groups.c ---- */

/* Starts monitoring all configured groups, or joins the pool of controllers that shares them. */
enum baton_err daemon_start_groups(struct daemon *daemon, struct baton_error *error);

/* A group's policy, and the group's nodes and settings that the policy points into. */
struct daemon_policy {
    struct policy *policy;
    struct site *site;
};

/* Loads a group's policy and settings. The caller must free both, also on error, unless a
 * controller has taken them over and set the pointers to NULL. */
enum baton_err daemon_policy_load(
    struct daemon *daemon, struct daemon_config *config, const struct config_group *group,
    struct daemon_policy *loaded, struct baton_error *error);
void daemon_policy_fini(struct daemon_policy *loaded);

/* Loads a group's policy and starts monitoring the group, with the saved state `memory`. */
enum baton_err daemon_add_group(
    struct daemon *daemon, const struct config_group *group, const struct group_memory *memory,
    struct baton_error *error);
/* Like daemon_add_group, but with a policy that is already loaded. */
void daemon_attach_group(
    struct daemon *daemon, const struct config_group *group, const struct group_memory *memory,
    struct daemon_policy *loaded);
/* Returns the index of a group that this daemon monitors, or -1. */
int daemon_find_group(const struct daemon *daemon, const char *name);
/* Stops monitoring a group. The group's service is left as it is. */
void daemon_remove_group(struct daemon *daemon, int index);
/* Reads a group's saved state from the journal. */
enum baton_err daemon_load_state(
    struct daemon *daemon, const struct config_group *group, struct group_memory *memory,
    struct baton_error *error);

/* ---- pool_mode.c: groups shared with other controllers ---- */

void pool_mode_new(struct daemon *daemon);
/* Frees the controller pool's state; call it after closing the journal. Accepts NULL. */
void pool_mode_free(struct pool_mode *shared);
/* Updates the controller pool's groups after a reload; `config` must contain all the old groups. */
void pool_mode_reload(struct pool_mode *shared, const struct config *config);
/* Releases all groups to the other controllers, and then ends the event loop. */
void pool_mode_shut_down(struct pool_mode *shared);

/* ---- pool_spare.c: whether this member could take over the groups of the others ---- */

/* Uses the daemon's current configuration. */
struct pool_spare *pool_spare_new(struct daemon *daemon, const struct roster *roster);
void pool_spare_free(struct pool_spare *spare);
/* Collects the results of a trial, or begins the next. To be called about once a second. */
void pool_spare_advance(struct pool_spare *spare);
/* Returns a borrowed string "GROUP: reason", or NULL if nothing has failed. */
json_t *pool_spare_finding(const struct pool_spare *spare);

/* ---- pool_presence.c: what the members of a pool know about each other ---- */

/* Returns NULL if the daemon is in no pool. The next two functions accept NULL. */
struct pool_presence *pool_presence_new(struct daemon *daemon);
void pool_presence_free(struct pool_presence *presence);
const struct roster *pool_presence_roster(const struct pool_presence *presence);
/* Switches to the daemon's current configuration. */
void pool_presence_reload(struct pool_presence *presence);

/* ---- notifier.c: the messages of <notify> ---- */

struct notifier *notifier_new(struct daemon *daemon);
void notifier_free(struct notifier *n); /* accepts NULL, as does the next function */
void notifier_add_record(
    struct notifier *n, const struct controller *controller, const struct recent *recent,
    const struct group_record *record);
/* Returns a new array with a problem for each receiver whose last delivery has failed. */
json_t *notifier_list_problems(const struct notifier *n);
void notifier_queue_test(struct notifier *n);
void notifier_remove_group(struct notifier *n, const char *group);

/* ---- uptime.c: the availability in the history ---- */

#define UPTIME_SAVE_S SPAN_TRACKER_S /* interval at which the daemon calls uptime_save */

/* Journals the change of the service's state that the record may have brought. */
void uptime_add_record(struct daemon_group *group, const struct group_record *record);
void uptime_note_outage(void *group, const struct controller *controller);
/* Journals that these groups have been watched until now. */
void uptime_save(struct daemon *daemon, struct daemon_group *const *group, int count);

/* ---- heartbeat.c ---- */

/* Starts the timer that sends the heartbeat of the current configuration, if that has one. */
struct heartbeat *heartbeat_new(struct daemon *daemon);
void heartbeat_free(struct heartbeat *heartbeat); /* accepts NULL */

/* ---- first_config.c ---- */

/* Both set the daemon's configuration, and drop root's privileges. Without a copy of this
 * configuration, the second returns BATON_NOT_FOUND and may leave `error` alone. */
enum baton_err first_config_from_files(struct daemon *daemon, struct baton_error *error);
enum baton_err first_config_from_copy(struct daemon *daemon, struct baton_error *error);
/* Updates the start note, if the daemon's configuration needs another. */
void first_config_save_note(struct daemon *daemon);

/* ---- config_watch.c ---- */

/* Saves the daemon's configuration as accepted. `refusal` is why the start from the files has
 * failed, or NULL. */
struct config_watch *config_watch_new(struct daemon *daemon, const char *refusal);
/* Accepts NULL. Call it after daemon_cancel_dry_runs. */
void config_watch_free(struct config_watch *watch);
/* To be called after a reload has replaced the daemon's configuration, and after one has failed. */
void config_watch_accept(struct config_watch *watch);
void config_watch_refuse(struct config_watch *watch, const char *why, bool hides_failure);
/* Returns the borrowed problem of files that are not those in use, or NULL. */
json_t *config_watch_get_problem(const struct config_watch *watch);

/* ---- drop_root.c ---- */

/* Switches to the configured user, if any, and rereads the configuration as that user; then drops
 * all unneeded privileges. Must be called before any thread is started. */
enum baton_err drop_root(struct daemon *daemon, struct baton_error *error);
/* The two halves of drop_root, which read no configuration. The first is only for root, and uses
 * the users, the state directory and the socket of `config`. */
enum baton_err become_user(
    struct daemon *daemon, const struct config *config, struct baton_error *error);
enum baton_err confine_process(struct daemon *daemon, struct baton_error *error);
void log_privileges(struct daemon *daemon);

/* ---- reload_trial.c ---- */

struct reload_trial; /* checks a new configuration in a child process */

struct reload_trial *reload_trial_new(struct daemon *daemon);
/* Stops the process that checks a new configuration, and fails waiting reloads. Accepts NULL. */
void reload_trial_free(struct reload_trial *trial);
bool reload_trial_is_busy(const struct reload_trial *trial); /* a reload is being checked */

/* Checks the configuration in a child process, applies it if the check passes, and logs the result.
 * `arg` is the daemon; `done` may be NULL, see control.h. */
void daemon_reload(void *arg, bool force, control_reloaded_fn *done, void *done_arg);

/* Returns BATON_REFUSED while a move or another operation of any group is in progress. */
enum baton_err reload_require_idle(const struct daemon *daemon, struct baton_error *error);

/* ---- dry_run.c, reload_preview.c ---- */

/* Implements `dry_run` of control_setup. */
void daemon_dry_run(
    void *arg, const struct control_dry_run *request, control_dry_run_fn *done, void *done_arg);
/* Runs reload_inspect in a child process, and calls `done` as daemon_dry_run does. Borrows
 * `checked` until then. */
void daemon_inspect_reload(
    struct daemon *daemon, const char *checked, bool force, control_dry_run_fn *done, void *arg);
/* Ends that process, if there is one, and calls its `done` with an error. */
void daemon_cancel_inspection(struct daemon *daemon);
/* Calls `run` in a child process, and `done` with its result. */
void daemon_run_in_child(
    struct daemon *daemon, json_t *(*run)(struct daemon *daemon), control_dry_run_fn *done,
    void *arg);
/* Ends the dry runs in progress. Call it after closing the journal. */
void daemon_cancel_dry_runs(struct daemon *daemon);
enum baton_err daemon_open_simulation(
    struct daemon_config *config, const char *group, struct simulation **out,
    struct baton_error *error);
/* Returns what a reload would change, or NULL with its refusal. Blocks. */
json_t *reload_preview(
    struct daemon *daemon, const struct dry_run *dry_run, bool force, struct baton_error *error);

/* ---- reload_inspect.c ---- */

/* Inspects the groups whose CHECK_DIGEST line is not in `checked`. Blocks. Returns an object with:
 *
 *   machines   for each new endpoint of a node, {"boot"} or {"error"}
 *   refusal    the failures that would go unnoticed; missing if there are none, or with `force`
 *   warning    why those could not be found; may be missing */
json_t *reload_inspect(
    struct daemon *daemon, struct daemon_config *config, const char *checked, bool force);

/* Returns what reload_inspect has found at the node's new endpoint, or NULL. */
const json_t *reload_find_machine(const json_t *machines, const struct config_node *node);

/* ---- reload.c ---- */

/* Returns true if the group of a new configuration is new or changed for this daemon. May set
 * `error` to the refusal of the reload. Uses no I/O of the daemon. */
bool reload_changes_group(
    const struct daemon *daemon, struct daemon_config *config, const struct config_group *wanted,
    struct baton_error *error);
bool reload_is_group_well(const struct group *group);

/* Loads and applies the configuration and policies, all or nothing. `checked` has a CHECK_DIGEST
 * line for each checked group; the reload fails if the files have changed since. */
enum baton_err reload_apply(struct daemon *daemon, const char *checked, struct baton_error *error);
/* True if the last reload skipped the group at `index` as unchanged. Called by the control API. */
bool reload_was_skipped(void *daemon, int index);

/* ---- reload_check.c ---- */

/* Returns the named group, or NULL if the configuration has no such group for this daemon. */
const struct config_group *reload_find_group(const struct config *config, const char *name);
const struct config_node *reload_find_node(const struct config_group *group, const char *name);
/* Returns true if the group has the same nodes, in the same order. */
bool reload_keeps_nodes(const struct config_group *was, const struct config_group *wanted);
/* Returns true if `now` is known to name the machine of `node`, whose configuration is `was`. */
bool reload_keeps_machine(
    const struct daemon *daemon, const struct group_node *node, const struct config_node *was,
    const struct config_node *now);
/* Returns BATON_REFUSED if `config` must not replace the configuration in use. */
enum baton_err reload_check_changes(
    const struct daemon *daemon, const struct config *config, struct baton_error *error);

/* Refuses a reload that points a node at another machine, for a group monitored elsewhere. */
enum baton_err reload_check_machines(
    const struct config_group *wanted, const struct config_group *was, struct baton_error *error);

/* ---- release.c. The daemon must have no groups while it releases some. ---- */

/* False in shadow mode, and in a pool, which may go on guarding a group without this daemon. */
bool release_is_sole_controller(const struct daemon *daemon);
/* Releases the nodes of the configured groups that `kept`, which may be NULL, lacks. Blocks. */
void release_groups(struct daemon *daemon, const struct config *kept);
/* Does the same for the groups that only the last accepted configuration has. Releases nothing if
 * a policy of the daemon's configuration is refused. */
enum baton_err release_removed_groups(struct daemon *daemon, struct baton_error *error);
/* Logs what remains on the nodes that a group loses with a reload. */
void release_log_nodes(
    struct daemon *daemon, const struct config_group *was, const struct config_group *wanted);
