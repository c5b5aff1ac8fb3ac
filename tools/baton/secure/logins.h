/* Runs one command on each server of a configuration, side by side, logged in as batond would be.
 */
#pragma once

#include "baton/cli/context.h"

struct login {
    const struct config_group *group;
    struct config_node *node; /* a node, or the host of a fence */
    bool is_skipped;
    bool has_ended, is_ok;
    bool is_denied; /* the server has answered, and refused the login */
    char detail[512];
};

struct logins {
    int count;
    struct login *login; /* malloc'd */
};

/* Lists the logins by ssh and WinRM, each once, however many groups use it. */
struct logins logins_list(struct config *config);

/* Runs `argv` on those that are not skipped, or with NULL only logs in. Waits. */
void logins_run(struct logins *logins, struct context *context, const char *const *argv);

/* Returns "TYPE KEY" for the file of a private key, malloc'd. Returns NULL on failure, or for NULL.
 */
char *logins_read_public_key(const char *file, struct baton_error *error);
