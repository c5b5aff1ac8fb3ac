/* Another configuration for the same groups and nodes, without losing their state. */
#include "daemon/internal.h"
#include "daemon/loader.h"
#include "daemon/rehearse.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What a group gets; both NULL once it has got it. */
struct fresh {
    struct policy *policy;
    struct site *site;
};

static const struct config_group *reload_find_group(const struct config *config, const char *name)
{
    int i;

    for (i = 0; i < config->n_groups; i++) {
        if (config_is_ours(config, &config->group[i]) && strcmp(config->group[i].name, name) == 0) {
            return &config->group[i];
        }
    }
    return NULL;
}

static enum baton_err check_plans(const struct group *group, struct baton_error *error)
{
    int i;

    for (i = 0; i < GROUP_PLANS; i++) {
        if (group->plan[i].kind != GROUP_PLAN_NONE) {
            return baton_fail(
                error, BATON_REFUSED, "group %s: a %s is under way; reload when it is over",
                group->name, group_plan_name(group->plan[i].kind));
        }
    }
    return BATON_OK;
}

enum baton_err reload_may(const struct daemon *daemon, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    int i;

    if (daemon->shared != NULL) {
        return baton_fail(
            error, BATON_REFUSED,
            "with <controllers> a reload takes a restart, of one after the other: the others watch "
            "its groups meanwhile");
    }
    for (i = 0; i < daemon->n_groups && err == BATON_OK; i++) {
        err = check_plans(controller_group(daemon->controller[i]), error);
    }
    return err;
}

static bool same(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* A new policy removes the new address only: the old one would stay up for ever. */
static enum baton_err check_address(
    const struct config_group *wanted, const struct site *now, struct baton_error *error)
{
    if (now->floating == NULL ||
        (same(now->floating, wanted->floating) && same(now->interface, wanted->interface))) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_REFUSED,
        "%s:%d: group %s has another floating address or interface, and %s would stay up where it "
        "is: stop batond, remove that address from its node, start batond",
        wanted->file, wanted->line, wanted->name, now->floating);
}

static bool is_same_machine(const struct config_node *a, const struct config_node *b)
{
    return config_node_way(a) == config_node_way(b);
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

        if (node->confirmed_out || node->stranger ||
            is_same_machine(&was->node[i], &wanted->node[i])) {
            continue; /* a stranger's address was wrong */
        }
        if (node->serving == GROUP_YES) {
            return baton_fail(
                error, BATON_REFUSED,
                "%s:%d: %s is to be another machine, or reached in another way, and serves: the "
                "old one would go on. Move the service away first (baton failover %s), then reload",
                wanted->file, wanted->node[i].line, node->name, group->name);
        }
        return baton_fail(
            error, BATON_REFUSED,
            "%s:%d: %s is to be another machine, or reached in another way, and the old one may "
            "still serve. When it is switched off: baton confirm-out %s %s --reason \"how I "
            "know\"; then reload",
            wanted->file, wanted->node[i].line, node->name, group->name, node->name);
    }
    return BATON_OK;
}

static const char *param_of(const struct config_group *group, const char *name)
{
    int i;

    for (i = 0; i < group->n_params; i++) {
        if (strcmp(group->param[i].name, name) == 0) {
            return group->param[i].value;
        }
    }
    return NULL;
}

/* By other settings nobody would stop what runs now, nor see it. */
static enum baton_err check_controls(
    const struct config_group *wanted, const struct config_group *was,
    const struct controller *controller, struct baton_error *error)
{
    const struct policy_table *table = policy_table(controller_policy(controller));
    const struct group *group = controller_group(controller);
    int serves = GROUP_NOBODY, i;

    for (i = 0; i < group->n_nodes && !group->shadow; i++) {
        serves = group->node[i].serving == GROUP_YES ? i : serves;
    }
    for (i = 0; i < table->n_controls && serves != GROUP_NOBODY; i++) {
        const char *name = table->controls[i], *now = param_of(wanted, name),
                   *before = param_of(was, name);

        if (!same(now, before)) {
            return baton_fail(
                error, BATON_REFUSED,
                "%s:%d: group %s: \"%s\" is %s now and was %s, while %s serves: nobody would stop "
                "that, nor see it. First baton pause %s, and stop the service there; then reload, "
                "and baton resume %s",
                wanted->file, wanted->line, wanted->name, name, now != NULL ? now : "not set",
                before != NULL ? before : "not set", group->node[serves].name, wanted->name,
                wanted->name);
        }
    }
    return BATON_OK;
}

/* The group must have the same nodes in the same order, and nothing under way. */
static enum baton_err check_group(
    const struct config *config, const struct config_group *was,
    const struct controller *controller, const struct site *now, struct baton_error *error)
{
    const struct group *group = controller_group(controller);
    const struct config_group *wanted = reload_find_group(config, group->name);
    enum baton_err err;
    int i;

    if (wanted == NULL) {
        return baton_fail(
            error, BATON_REFUSED, "%s: group %s is gone; that takes a restart", config->file,
            group->name);
    }
    for (i = 0; i < group->n_nodes && i < wanted->n_nodes; i++) {
        if (strcmp(group->node[i].name, wanted->node[i].name) != 0 ||
            group->node[i].priority != wanted->node[i].priority) {
            break;
        }
    }
    if (i != group->n_nodes || i != wanted->n_nodes) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s:%d: the nodes of group %s, or their order, are others; that takes a restart",
            wanted->file, wanted->line, group->name);
    }
    err = check_address(wanted, now, error);
    if (err == BATON_OK) {
        err = check_machines(wanted, was, group, error);
    }
    if (err == BATON_OK) {
        err = check_controls(wanted, was, controller, error);
    }
    return err != BATON_OK ? err : check_plans(group, error);
}

static enum baton_err check_all(
    const struct daemon *daemon, const struct config *config, struct baton_error *error)
{
    const struct config *old = daemon->config->config;
    enum baton_err err = BATON_OK;
    int i;

    if (strcmp(old->state_directory, config->state_directory) != 0 ||
        strcmp(old->control_socket, config->control_socket) != 0 ||
        !same(old->user, config->user)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: another state directory, control socket or user takes a restart", config->file);
    }
    if (!batons_same(old->peers, config->peers)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s:%d: <peers> is another one (store, lease, guardian, failsafe, health or which "
            "node this is); "
            "that takes a restart: of one node after the other, each within its lease",
            config->file, config->peers != NULL ? config->peers->line : 1);
    }
    for (i = 0; i < config->n_groups; i++) {
        int j;

        for (j = 0; j < daemon->n_groups; j++) {
            if (strcmp(controller_group(daemon->controller[j])->name, config->group[i].name) == 0) {
                break;
            }
        }
        if (j == daemon->n_groups && config_is_ours(config, &config->group[i])) {
            return baton_fail(
                error, BATON_REFUSED, "%s:%d: group %s is new; that takes a restart",
                config->group[i].file, config->group[i].line, config->group[i].name);
        }
    }
    for (i = 0; i < daemon->n_groups && err == BATON_OK; i++) {
        const struct controller *controller = daemon->controller[i];

        err = check_group(
            config, reload_find_group(old, controller_group(controller)->name), controller,
            daemon->group[i]->site, error);
    }
    return err;
}

static enum baton_err load_policies(
    struct daemon *daemon, const struct config *config, struct fresh *fresh,
    struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    int i;

    for (i = 0; i < daemon->n_groups && err == BATON_OK; i++) {
        const char *name = controller_group(daemon->controller[i])->name;

        fresh[i].site = calloc(1, sizeof *fresh[i].site);
        err = loader_watched_group(
            config, reload_find_group(config, name), daemon->world, fresh[i].site, &fresh[i].policy,
            error);
    }
    return err;
}

/* Are these what was checked? An editor may have written in between. */
static enum baton_err check_digest(
    const struct daemon *daemon, const struct fresh *fresh, uint64_t digest,
    struct baton_error *error)
{
    uint64_t sum = 0;
    int i;

    for (i = 0; i < daemon->n_groups; i++) {
        sum += rehearsal_digest(fresh[i].policy, fresh[i].site);
    }
    if (sum != digest) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: the configuration or a policy has changed while it was checked; reload again",
            daemon->config->config->file);
    }
    return BATON_OK;
}

/* What was known of the old machine does not hold for the new one: it was seen out. */
static void take_machines(
    struct controller *controller, const struct config_group *was,
    const struct config_group *wanted)
{
    int i;

    for (i = 0; i < controller_group(controller)->n_nodes; i++) {
        controller_set_way(controller, i, config_node_way(&wanted->node[i]));
        if (controller_group(controller)->peers == NULL &&
            !controller_group(controller)->node[i].stranger &&
            !is_same_machine(&was->node[i], &wanted->node[i])) {
            controller_command(
                controller, GROUP_CMD_CONFIRM_OUT, i, false, "the reload",
                "the configuration names another machine, and the old one was seen stopped", NULL);
        }
    }
}

/* The new policies, one group after the other. What could refuse was asked before. */
static enum baton_err take_policies(
    struct daemon *daemon, struct daemon_config *config, struct fresh *fresh,
    struct baton_error *error)
{
    int i;

    for (i = 0; i < daemon->n_groups; i++) {
        struct daemon_group *group = daemon->group[i];
        enum baton_err err = controller_reload(group->controller, fresh[i].policy, error);

        if (err != BATON_OK) {
            return err;
        }
        take_machines(
            group->controller,
            reload_find_group(group->config->config, controller_group(group->controller)->name),
            reload_find_group(config->config, controller_group(group->controller)->name));
        free(group->site);
        group->site = fresh[i].site;
        fresh[i] = (struct fresh){NULL, NULL};
        daemon_config_drop(group->config);
        group->config = daemon_config_use(config);
        controller_ready_every(
            group->controller,
            reload_find_group(config->config, controller_group(group->controller)->name)
                ->ready_every_ms);
    }
    return BATON_OK;
}

enum baton_err reload_take(struct daemon *daemon, uint64_t digest, struct baton_error *error)
{
    struct fresh *fresh = calloc((size_t)daemon->n_groups + 1, sizeof *fresh);
    struct daemon_config *config = NULL;
    enum baton_err err;
    int i;

    err = daemon_config_load(&daemon->setup, &config, error);
    if (err == BATON_OK) {
        err = check_all(daemon, config->config, error);
    }
    if (err == BATON_OK) {
        err = load_policies(daemon, config->config, fresh, error);
    }
    if (err == BATON_OK) {
        err = check_digest(daemon, fresh, digest, error);
    }
    if (err == BATON_OK) {
        err = take_policies(daemon, config, fresh, error);
    }
    if (err == BATON_OK) {
        live_set_config(daemon->live, config->config);
        control_configure(daemon->control, &config->config->api);
        daemon_config_drop(daemon->config);
        daemon->config = daemon_config_use(config);
    }
    for (i = 0; i < daemon->n_groups; i++) {
        policy_free(fresh[i].policy);
        free(fresh[i].site);
    }
    free(fresh);
    daemon_config_drop(config);
    return err;
}
