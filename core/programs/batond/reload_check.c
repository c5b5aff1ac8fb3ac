/* What a reload refuses: changes after which a service might run on unseen, or that take a restart.
 */
#include "programs/batond/internal.h"

#include <stdlib.h>
#include <string.h>

const struct config_group *reload_find_group(const struct config *config, const char *name)
{
    int i;

    for (i = 0; i < config->n_groups; i++) {
        if (config_is_ours(config, &config->group[i]) && strcmp(config->group[i].name, name) == 0) {
            return &config->group[i];
        }
    }
    return NULL;
}

enum baton_err reload_may(const struct daemon *daemon, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    int i;

    for (i = 0; i < daemon->n_groups && err == BATON_OK; i++) {
        err = group_may_reload(controller_group(daemon->controller[i]), error);
    }
    return err;
}

static bool same(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool is_same_machine(const struct config_node *a, const struct config_node *b)
{
    return config_node_endpoint_hash(a) == config_node_endpoint_hash(b);
}

/* Nobody would look at the old machine any more, and a server that serves there would go on. Among
 * peers each Baton looks after its own. */
static enum baton_err check_machines(
    const struct config_group *wanted, const struct config_group *was, const struct group *group,
    struct baton_error *error)
{
    int i;

    for (i = 0; i < group->n_nodes && group->peers == NULL && !group->shadow; i++) {
        const struct group_node *node = &group->node[i];

        if (group_is_clear(node) || node->stranger ||
            is_same_machine(&was->node[i], &wanted->node[i])) {
            continue; /* a stranger's address was wrong */
        }
        if (node->running == GROUP_YES) {
            return baton_fail(
                error, BATON_REFUSED,
                "%s:%d: %s now names another machine or another way to reach it, but the old one "
                "serves and would keep running. Move the service away first (baton failover %s), "
                "then reload",
                wanted->file, wanted->node[i].line, node->name, group->name);
        }
        return baton_fail(
            error, BATON_REFUSED,
            "%s:%d: %s now names another machine or another way to reach it, and the old one may "
            "still serve. When it is switched off: baton confirm-stopped %s %s --reason \"how I "
            "know\"; then reload",
            wanted->file, wanted->node[i].line, node->name, group->name, node->name);
    }
    return BATON_OK;
}

static bool moves_token(
    const struct config *config, const struct config_group *wanted, const struct config_group *was,
    int node)
{
    char *now = config_token_directory(config, wanted, &wanted->node[node]);
    char *before = config_token_directory(config, was, &was->node[node]);
    bool moves = config->peers == NULL && strcmp(now, before) != 0;

    free(now);
    free(before);
    return moves;
}

/* A node without its fencing token counts as another machine. If another machine is meant, with
 * another default directory, check_machines decides. */
static enum baton_err check_tokens(
    const struct config *config, const struct config_group *wanted, const struct config_group *was,
    struct baton_error *error)
{
    for (int i = 0; i < wanted->n_nodes; i++) {
        if (moves_token(config, wanted, was, i) &&
            (is_same_machine(&was->node[i], &wanted->node[i]) ||
             !same(wanted->token_directory, was->token_directory))) {
            return baton_fail(
                error, BATON_REFUSED,
                "%s:%d: group %s: the place of the fencing token on %s has changed "
                "(<fencing-tokens>); that "
                "takes a restart, which leaves the service where it is",
                wanted->file, wanted->line, wanted->name, wanted->node[i].name);
        }
    }
    return BATON_OK;
}

enum baton_err reload_check_elsewhere(
    const struct config_group *wanted, const struct config_group *was, struct baton_error *error)
{
    const char *changed = NULL;
    int i;

    for (i = 0; i < wanted->n_nodes; i++) {
        changed = is_same_machine(&was->node[i], &wanted->node[i]) ? changed : wanted->node[i].name;
    }
    if (changed == NULL) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_REFUSED,
        "%s:%d: group %s: \"%s\" has changed, and this controller can't see whether the old one "
        "still serves. Reload the controller that watches the group first (baton status %s names "
        "it); then restart this one",
        wanted->file, wanted->line, wanted->name, changed, wanted->name);
}

/* The group must have the same nodes in the same order, and nothing under way. */
static enum baton_err check_group(
    const struct daemon *daemon, const struct config *config, const struct config_group *was,
    struct baton_error *error)
{
    const struct config_group *wanted = reload_find_group(config, was->name);
    int index = daemon_find_group(daemon, was->name), i;
    const struct controller *controller;
    enum baton_err err;

    if (wanted == NULL) {
        return baton_fail(
            error, BATON_REFUSED, "%s: group %s is gone; that takes a restart", was->file,
            was->name);
    }
    for (i = 0; i < was->n_nodes && i < wanted->n_nodes; i++) {
        if (strcmp(was->node[i].name, wanted->node[i].name) != 0 ||
            was->node[i].priority != wanted->node[i].priority) {
            break;
        }
    }
    if (i != was->n_nodes || i != wanted->n_nodes) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s:%d: the nodes of group %s, or their order, have changed; that takes a restart",
            wanted->file, wanted->line, was->name);
    }
    err = check_tokens(config, wanted, was, error);
    if (err != BATON_OK || index < 0) {
        return err;
    }
    controller = daemon->controller[index];
    err = check_machines(wanted, was, controller_group(controller), error);
    return err != BATON_OK ? err : group_may_reload(controller_group(controller), error);
}

/* The first changed setting that batond applies only when it starts, or NULL. */
static const char *find_startup_setting(const struct daemon *daemon, const struct config *config)
{
    const struct config *old = daemon->config->config;
    const struct {
        const char *name;
        bool same;
    } settings[] = {
        {"<daemon user>", same(old->user, config->user)},
        {"<state directory>", same(old->state_directory, config->state_directory)},
        {"<state keep>", old->keep_ms == config->keep_ms},
        {"<control socket>", same(old->control_socket, config->control_socket)},
        {"<log to>", old->log_to == config->log_to},
        {"<hooks user>", live_can_run_hooks_as(daemon->live, config->hooks_user)},
    };

    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        if (!settings[i].same) {
            return settings[i].name;
        }
    }
    return NULL;
}

enum baton_err reload_check(
    const struct daemon *daemon, const struct config *config, struct baton_error *error)
{
    const struct config *old = daemon->config->config;
    const char *setting = find_startup_setting(daemon, config);
    enum baton_err err = BATON_OK;
    int i;

    if (setting != NULL) {
        return baton_fail(
            error, BATON_REFUSED, "%s: %s has changed; that takes a restart", config->file,
            setting);
    }
    if (!peer_mode_same(old->peers, config->peers)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s:%d: <peers> has changed (store, lease, guardian, failsafe, health or which node "
            "this is); that takes a restart of one node after the other, each within its lease",
            config->file, config->peers != NULL ? config->peers->line : 1);
    }
    if (!peer_mode_same_pool(old->pool, config->pool)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s:%d: <controllers> has changed; that takes a restart, of one controller after the "
            "other",
            config->file, config->pool != NULL ? config->pool->line : 1);
    }
    for (i = 0; i < old->n_groups && err == BATON_OK; i++) {
        if (config_is_ours(old, &old->group[i])) {
            err = check_group(daemon, config, &old->group[i], error);
        }
    }
    return err;
}
