#include "logins.h"

#include "base/text.h"
#include "baton/wizard/new.h"

#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 20000

static bool is_same_text(const char *one, const char *other)
{
    return one == other || text_equals(one, other);
}

static bool is_listed(const struct logins *logins, const struct config_node *node)
{
    for (int i = 0; i < logins->count; i++) {
        const struct config_node *other = logins->login[i].node;

        if (config_node_endpoint_hash(node) == config_node_endpoint_hash(other) &&
            is_same_text(node->address, other->address) &&
            is_same_text(node->ssh.user, other->ssh.user) &&
            is_same_text(node->ssh.identity, other->ssh.identity) &&
            is_same_text(node->ssh.config, other->ssh.config) &&
            is_same_text(node->winrm.user, other->winrm.user)) {
            return true;
        }
    }
    return false;
}

struct logins logins_list(struct config *config)
{
    struct logins logins = {0};

    for (struct config_group *group = config->group; group < config->group + config->n_groups;
         group++) {
        for (int i = 0; i < group->n_nodes + group->n_hosts; i++) {
            struct config_node *node =
                i < group->n_nodes ? &group->node[i] : &group->host[i - group->n_nodes];

            if (node->transport != CONFIG_LOCAL && !is_listed(&logins, node)) {
                logins.login =
                    realloc(logins.login, (size_t)(logins.count + 1) * sizeof *logins.login);
                logins.login[logins.count++] = (struct login){.group = group, .node = node};
            }
        }
    }
    return logins;
}

static void on_done(void *arg, uint64_t request, const struct world_result *result)
{
    struct login *login = arg;

    (void)request;
    login->has_ended = true;
    login->is_ok = result->outcome == WORLD_OK;
    login->is_denied = result->denied;
    text_copy(login->detail, sizeof login->detail, result->detail);
    text_replace_controls(login->detail, "");
}

static uint64_t start_command(struct login *login, struct context *context, const char *const *argv)
{
    static const char *const on_linux[] = {"true", NULL};
    static const char *const on_windows[] = {"powershell.exe", "-Command", "exit 0", NULL};
    const struct config_group *group = login->group;
    struct world_request request = {
        .kind = WORLD_EXEC, .timeout_ms = TIMEOUT_MS, .group = group->name};

    if (names_find(NODES_OF(group), login->node->name) >= 0) {
        request.u.exec.node = login->node->name;
    } else {
        request.u.exec.host = login->node->name;
    }
    request.u.exec.argv = argv;
    if (argv == NULL) {
        request.u.exec.argv = config_node_is_windows(login->node) ? on_windows : on_linux;
    }
    request.u.exec.output_max = 4096;
    return world_start(context->world, &request, on_done, login);
}

void logins_run(struct logins *logins, struct context *context, const char *const *argv)
{
    uint64_t *request = calloc((size_t)logins->count + 1, sizeof *request);

    for (int i = 0; i < logins->count; i++) {
        if (!logins->login[i].is_skipped) {
            request[i] = start_command(&logins->login[i], context, argv);
        }
    }
    for (int i = 0; i < logins->count; i++) {
        struct login *login = &logins->login[i];

        while (!login->is_skipped && !login->has_ended && !context->stopped) {
            context_poll(context);
        }
        if (!login->is_skipped && !login->has_ended) {
            world_cancel(context->world, request[i]);
            text_copy(login->detail, sizeof login->detail, "interrupted");
        }
    }
    free(request);
}

char *logins_read_public_key(const char *file, struct baton_error *error)
{
    struct wizard *wizard = calloc(1, sizeof *wizard);
    char *key = file != NULL ? new_read_public_key(wizard, file) : NULL;
    char *space = key != NULL ? strchr(key, ' ') : NULL;

    if (space != NULL) {
        space[1 + strcspn(space + 1, " ")] = '\0';
    } else if (error != NULL) {
        *error = wizard->error;
    }
    free(wizard);
    return key;
}
