/* What a node can find out about the filters in front of its services. */
#include "base/memory.h"
#include "base/text.h"
#include "sim/world/internal.h"

#include <stdlib.h>
#include <string.h>

static const char CONTROLLER[] = "192.0.2.250";

bool firewall_drops_nodes(const struct sim *sim, int node)
{
    return sim->node[node].is_firewalled || sim->node[node].filters_baton;
}

void firewall_list_rules(const struct sim *sim, struct event *event)
{
    const struct sim_node *at = &sim->node[event->node];
    char text[1024];
    struct text_buffer out = {text, sizeof text, 0};

    text_append(&out, "controller %s\n", CONTROLLER);
    if (at->is_firewalled) {
        text_append(
            &out, "nft table inet filter {\nnft type filter hook input priority 0; policy drop;\n"
                  "nft }\n");
    }
    if (at->bans_baton) {
        text_append(&out, "ban fail2ban %s\n", CONTROLLER);
        for (int i = 0; i < sim->n_nodes; i++) {
            text_append(&out, "ban fail2ban %s\n", sim->node[i].address);
        }
    }
    memory_replace_string(&event->payload->out, text);
}

void firewall_await_client(const struct sim *sim, struct event *event)
{
    const struct sim_sessions *sessions = &sim->sessions;
    bool has_clients = sessions->are_open && sessions->node == event->node;
    bool arrives = has_clients && !sessions->are_idle && !sim->node[event->node].is_firewalled;

    event->late_ms +=
        1000 * (arrives ? 1 : strtol(strchr(event->payload->action, ':') + 1, nullptr, 10));
    memory_replace_string(&event->payload->out, arrives ? "arrived\n" : "");
}
