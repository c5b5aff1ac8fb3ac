/* One request, read, and who answers it. The table in api/route.c names these functions. Each
 * answers at once, or leaves the client busy. */
#ifndef BATON_API_COMMAND_H
#define BATON_API_COMMAND_H

#include "api/client.h"

/* The request's keys, as far as they were given: in its path, its query or its body. */
struct command {
    const char *group, *to, *node, *reason, *by, *name, *role;
    const char *kind, *probe, *search, *at, *format;
    bool force, wait, observations, cancel, end, fence, dry_run;
    int64_t since_ms, until_ms, after, limit, expires_ms;
    int64_t epoch; /* what the caller saw when they decided; -1: not given */
};

/* Read the object `given` into `command`, whose texts then belong to `given`. `in_query`: all its
 * values are strings, whatever they stand for. `allowed`: the keys that the request takes, with
 * blanks between them. `wall_ms`: now, for times like "2h". BATON_INVALID names the key. */
enum baton_err command_read(
    json_t *given, bool in_query, const char *allowed, int64_t wall_ms, struct command *command,
    struct baton_error *error);

typedef void command_fn(struct control_client *client, const struct command *command);

command_fn queries_health, queries_whoami, queries_machine, queries_status, queries_why,
    queries_history;
command_fn actions_failover, actions_failback, actions_drill, actions_pause, actions_resume,
    actions_confirm_stopped;
command_fn actions_maintenance, actions_announce, actions_reload;
command_fn control_alert; /* reads the body itself, as alert_read.h does */
command_fn control_token_add, control_token_remove, control_token_list;

#endif
