/* What depends on the controller's place: the order of the servers, and what the plan warns of. */
#include "new.h"

bool new_is_in_pool(const struct wizard *wizard)
{
    return wizard->existing != NULL && wizard->existing->pool != NULL;
}

/* Returns the server on which the only controller runs, or NULL. */
static const struct new_server *find_controller(const struct wizard *wizard)
{
    if (wizard->on_windows || new_is_in_pool(wizard)) {
        return NULL;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        if (config_is_local_address(wizard->server[i].address)) {
            return &wizard->server[i];
        }
    }
    return NULL;
}

const struct new_server *new_get_ranked_server(const struct wizard *wizard, int rank)
{
    const struct new_server *controller = find_controller(wizard);
    const struct new_server *server = &wizard->server[rank];

    if (controller == NULL || server < controller) {
        return server;
    }
    return rank == wizard->n_servers - 1 ? controller : server + 1;
}

void new_print_dependence(const struct wizard *wizard)
{
    const struct new_server *controller = find_controller(wizard);
    FILE *out = wizard->out;

    fprintf(
        out, "%s, %s needs %s for:\n",
        new_is_smartermail(wizard) ? "Once its data is on the share" : "From now on", wizard->group,
        new_is_in_pool(wizard) ? "etcd and a member of the pool" : "batond on this machine");
    fprintf(out, "  - every failover, and every repair by Baton\n");
    if (wizard->shape == NEW_PROXY) {
        fprintf(
            out, "  - its address AFTER A REBOOT: no server adds %s by itself\n", wizard->floating);
    } else {
        fprintf(out, "  - its START AFTER A REBOOT: no server starts %s by itself\n", wizard->unit);
    }
    if (wizard->has_fence && wizard->shape != NEW_PROXY) {
        fprintf(out, "  - keeping the active server from fencing itself while the share is down\n");
    }
    fprintf(out, "Otherwise, a running service continues without the controller.\n");
    if (controller != NULL) {
        fprintf(
            out,
            "%s is the controller's own machine: if it dies, nothing fails over. It is therefore "
            "ranked last.\n",
            controller->name);
    }
    if (wizard->existing == NULL || wizard->existing->heartbeat == NULL) {
        fprintf(out, "To learn of a dead controller, see \"The heartbeat\" in baton-hooks(7).\n");
    }
    fputc('\n', out);
}
