/* Which port of a node is whose: where only one of several services is down, the others answer. */
#include "internal.h"

#include <string.h>

#define SERVICE   "service:"
#define PORTS_MAX 7

struct known_service {
    const char *name;
    int port[PORTS_MAX]; /* 0: no more */
};

/* The ports of their own default configuration. What listens where it is told to, as a proxy does,
 * is not here. */
static const struct known_service services[] = {
    {"postfix", {25, 465, 587}},
    {"exim", {25, 465, 587}},
    {"exim4", {25, 465, 587}},
    {"sendmail", {25, 465, 587}},
    {"dovecot", {110, 143, 993, 995, 4190}},
    {"cyrus", {110, 143, 993, 995, 4190}},
    {"cyrus-imapd", {110, 143, 993, 995, 4190}},
    {"nginx", {80, 443}},
    {"apache2", {80, 443}},
    {"httpd", {80, 443}},
    {"lighttpd", {80, 443}},
    {"caddy", {80, 443}},
    {"named", {53}},
    {"bind9", {53}},
    {"unbound", {53}},
    {"dnsmasq", {53}},
    {"mariadb", {3306}},
    {"mysql", {3306}},
    {"mysqld", {3306}},
    {"postgresql", {5432}},
    {"redis", {6379}},
    {"redis-server", {6379}},
    {"slapd", {389, 636}},
    {"MailService", {25, 110, 143, 465, 587, 993, 995}},
    {"pool-SmarterMail", {80, 443}},
};

/* "service:postfix@-.service" is known as "postfix". */
static bool is_named(const char *thing, const char *name)
{
    size_t len = strlen(name);

    if (strncmp(thing, SERVICE, strlen(SERVICE)) != 0) {
        return false;
    }
    thing += strlen(SERVICE);
    return strncmp(thing, name, len) == 0 && strchr("@.", thing[len]) != NULL;
}

static bool is_known_for(const struct sim *sim, const char *thing, int port)
{
    size_t i;
    int j;

    for (j = 0; j < sim->inside->n_resources; j++) {
        const struct sim_resource *resource = &sim->inside->resource[j];

        if (resource->port == port && strcmp(resource->thing, thing) == 0) {
            return true;
        }
    }
    for (i = 0; i < sizeof services / sizeof services[0]; i++) {
        for (j = 0; j < PORTS_MAX && is_named(thing, services[i].name); j++) {
            if (services[i].port[j] == port) {
                return true;
            }
        }
    }
    return false;
}

/* Has the node a service that is known for this port, by what is there or by what the policy acts
 * on? */
static bool has_owner(const struct sim *sim, const struct sim_node *node, int port)
{
    char name[SIM_NAME_MAX];
    const char *thing;
    int i;

    for (i = 0; i < node->n_things; i++) {
        if (is_known_for(sim, node->thing[i].name, port)) {
            return true;
        }
    }
    for (i = 0; (thing = fault_targets_thing(sim, i, name)) != NULL; i++) {
        if (is_known_for(sim, thing, port)) {
            return true;
        }
    }
    return false;
}

/* Is it this service that is missed at the port? One without a name is all of them. */
static bool is_missed(
    const struct sim *sim, const struct sim_node *node, const char *thing, int port)
{
    return strcmp(thing, "service") == 0 || is_known_for(sim, thing, port) ||
           !has_owner(sim, node, port);
}

bool ports_are_ill(const struct sim *sim, int node, int port, bool *slow)
{
    const struct sim_node *at = &sim->node[node];
    bool broken = at->disk_full;
    int i;

    *slow = false;
    for (i = 0; i < at->n_things; i++) {
        const struct sim_thing *thing = &at->thing[i];

        if ((thing->slow || thing->broken) && model_is_service(thing->name) &&
            is_missed(sim, at, thing->name, port)) {
            *slow |= thing->slow;
            broken |= thing->broken;
        }
    }
    return broken;
}

enum event_end ports_answer(const struct sim *sim, int node, int port, bool patient)
{
    const struct sim_node *at = &sim->node[node];
    enum event_end end = END_ANSWERED;
    int i;

    for (i = 0; i < at->n_things; i++) {
        const struct sim_thing *thing = &at->thing[i];

        if (!model_is_service(thing->name) || (thing->up && (!thing->hung || patient)) ||
            edit_model_is_spare(at, thing) || !is_missed(sim, at, thing->name, port)) {
            continue;
        }
        if (!thing->up) {
            return END_REFUSED;
        }
        end = END_SILENT;
    }
    return end;
}

const struct sim_thing *ports_listener(const struct sim *sim, int node, int port)
{
    const struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_things; i++) {
        const struct sim_thing *thing = &at->thing[i];

        if (thing->up && model_is_service(thing->name) && is_missed(sim, at, thing->name, port)) {
            return thing;
        }
    }
    return NULL;
}
