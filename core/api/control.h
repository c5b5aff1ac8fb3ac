/* The control API: turns administrators' requests into calls of the controllers and the journal,
 * and returns the results as JSON.
 *
 * Requests are HTTP, on the UNIX socket and over TLS (http/api.h). `routes` in http/route.c lists
 * them, and http/openapi.json describes each request and its response.
 *
 * The response to a reload is sent once the new configuration has been checked, some seconds later.
 *
 * The response to pause, resume, confirm-stopped, maintenance and a scheduled drill is sent once
 * the command is in the journal, and so survives a restart of batond.
 *
 * With "wait":true, the response to a move is sent when the move has ended: {"ok":true,"move_id",
 * "active_node","epoch","took_ms","text"} if it completed, otherwise {"ok":false,…}. A drill has
 * "drill" instead of "move_id". A client that accepts application/x-ndjson also gets progress
 * lines:
 *   {"event":"move","group","move_id","kind","from","target","steps","time"}
 *   {"event":"step","group","move_id","kind","step","steps","what","node","action","status",
 *    "attempt","attempts","took_ms","text","time"}       on start, retry and end
 *   {"event":"notice","group","node","notice","text","time"}
 */
#pragma once

#include "base/error.h"
#include "engine/controller/controller.h"
#include "live/journal/journal.h"

#define CONTROL_CLIENTS_MAX 64   /* maximum connections to the UNIX socket */
#define CONTROL_READERS_MAX 56   /* maximum socket connections for read-only users */
#define CONTROL_ROWS_MAX    5000 /* maximum history entries in one API response */

struct config_api;
struct control;
struct event_base;
struct roster;

/* Callback for the end of a reload. `failed` is the error, or NULL if the new configuration is in
 * effect. `warnings` has one warning per line, or is "". Both are valid only during the call. */
typedef void control_reloaded_fn(void *arg, const struct baton_error *failed, const char *warnings);

/* A request for a dry run; see check/dry_run/dry_run.h. */
struct control_dry_run {
    char group[GROUP_NAME_MAX]; /* "": the dry run of a reload */
    json_t *events;
    json_t *candidate; /* for a reload: {"files","main"} of POST /v1/validate, decoded; or NULL */
    bool is_command, all, html, force;
    int64_t seed;
};

/* Callback for the end of a dry run. It owns `report`, which is NULL if `failed` is not. */
typedef void control_dry_run_fn(void *arg, json_t *report, const struct baton_error *failed);

struct control_setup {
    const char *socket; /* path of the UNIX socket; copied; a missing directory is created */
    struct event_base *base;
    struct world *world; /* I/O interface that provides the clocks and the log */
    struct journal *journal;
    int n_controllers;
    struct controller *const *controller; /* borrowed array; see control_add_controller */
    const struct roster *roster;          /* the controllers that share the groups, or NULL */
    /* Reloads the configuration and policies, like SIGHUP. Calls `done` exactly once, possibly
     * before it returns, and with an error if the daemon stops first. */
    void (*reload)(void *arg, bool force, control_reloaded_fn *done, void *done_arg);
    /* Returns true if the last configuration reload skipped group number `index`. May be NULL. */
    bool (*reload_was_skipped)(void *arg, int index);
    /* Brings the availability in the journal up to date. May be NULL. */
    void (*save_uptime)(void *arg);
    /* Starts a dry run, and steals its events. Calls `done` as `reload` does. */
    void (*dry_run)(
        void *arg, const struct control_dry_run *request, control_dry_run_fn *done, void *done_arg);
    /* Ends the wait after refused logins, and drops cached results of checks. May be NULL. */
    void (*retry_logins)(void *arg);
    /* Returns the current configuration. May be NULL. */
    const struct config *(*get_config)(void *arg);
    /* Returns a new array with the daemon's own problems, worst first. May be NULL. */
    json_t *(*list_problems)(void *arg);
    /* Queues a test message for each receiver, to be tried until it is delivered. May be NULL. */
    void (*queue_test_message)(void *arg);
    void *reload_arg;             /* `arg` of the functions above */
    const struct config_api *api; /* <api> settings; borrowed until control_reload */
    const char *state_directory;  /* holds the API's certificate and tokens */
};

/* Creates the control API and starts listening. A stale socket file is replaced. Returns
 * BATON_REFUSED if another daemon listens on the path or the path is not a socket, and BATON_IO if
 * the socket can't be created. The file has mode 0660, so its group has read access to the API. */
enum baton_err control_new(
    const struct control_setup *setup, struct control **out, struct baton_error *error);

/* Closes all connections, and removes the socket file unless it has been replaced. The results of
 * pending journal queries are discarded when they arrive. */
void control_free(struct control *control);

/* Registers a new group's controller with the API. `all` is the array of all controllers, possibly
 * reallocated, and its last element is the new one. */
void control_add_controller(struct control *control, struct controller *const *all);
/* Unregisters a controller that was removed from the array but is not yet freed. Clients that wait
 * for its group get an error. */
void control_remove_controller(struct control *control, const struct controller *controller);

/* Returns true if the client of the last reload has announced that it cleans the group's nodes. */
bool control_is_removing(const struct control *control, const char *group);

/* Applies the <api> configuration after a reload, and rereads the API tokens. */
void control_reload(struct control *control, const struct config_api *api);

/* Passes a group's event record on to the metrics, the event streams and the waiting clients. */
void control_dispatch(
    struct control *control, const struct controller *controller,
    const struct group_record *record);

/* Returns the group's one-line status summary (see headline.h). The caller frees it. */
char *control_format_headline(const struct controller *controller, struct world *world);
