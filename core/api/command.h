/* The parsed parameters of a request, and the handlers that the table in http/route.c refers to. A
 * handler either responds at once, or leaves the client waiting. */
#pragma once

#include "api/client.h"

/* Parameters from the path, query string or body of an API request. Missing ones are NULL or 0. */
struct command {
    const char *group, *to, *node, *reason, *by, *name, *role;
    const char *kind, *probe, *search, *at, *format, *removes, *config, *main;
    const char *body, *content_type; /* for a handler that parses the body itself */
    bool force, wait, observations, cancel, end, fence, observe, reset, dry_run, all, html;
    json_t *events; /* a list of strings */
    json_t *files;  /* an object */
    int64_t since_ms, until_ms, after, limit, expires_ms, seed, id;
    int64_t epoch; /* the epoch that the caller expects the group to have; -1 if not given */
};

/* Parses the JSON object `given` into `command`, whose strings then point into `given`. If
 * `in_query` is set, all values are strings and are converted. `allowed` lists the accepted keys,
 * separated by spaces. `wall_ms` is the base of relative times. BATON_INVALID names the bad key. */
enum baton_err command_parse(
    json_t *given, bool in_query, const char *allowed, int64_t wall_ms, struct command *command,
    struct baton_error *error);

typedef void command_fn(struct control_client *client, const struct command *command);

command_fn queries_liveness, queries_whoami, queries_machine, queries_groups, queries_status,
    queries_history, queries_incidents;
command_fn actions_failover, actions_failback, actions_drill, actions_pause, actions_resume,
    actions_confirm_stopped;
command_fn actions_maintenance, actions_announce, actions_reload, actions_preflight;
command_fn actions_test_message;
command_fn actions_stop, actions_start, actions_restart, actions_retry_hook;
command_fn control_simulate, control_validate;
command_fn control_receive_alerts; /* parses the request body itself; see alert_read.h */
command_fn control_token_add, control_token_remove, control_token_list;

/* Respond with the dry run of a reload, and of a move or maintenance, or with its refusal. */
void control_dry_run_reload(struct control_client *client, bool force);
void control_dry_run_command(
    struct control_client *client, struct controller *controller,
    const struct group_event *command);
