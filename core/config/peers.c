/* A Baton on every node: the store, the lease, the guardian, and which node this one is. */
#include "config/peers.h"
#include "config/etcd.h"

#include "config/xml/value.h"
#include "config/xml/xml.h"
#include "system/guardian/protocol.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

/* ---- Times, guardian, failsafe ---------------------------------------------------------- */

static void read_lease(const struct reader *r, const xmlNode *node)
{
    struct lease_times *times = &r->config->peers->times;

    attribute_duration(r, node, "ttl", &times->ttl_ms);
    attribute_duration(r, node, "renew", &times->renew_ms);
    attribute_duration(r, node, "stop", &times->stop_ms);
    attribute_duration(r, node, "guardian", &times->guardian_ms);
    attribute_duration(r, node, "margin", &times->margin_ms);
}

static void read_own_guardian(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers = r->config->peers;

    peers->guardian = attribute_flag(node, "enabled", true);
    attribute_replace(&peers->guardian_socket, attribute_path(r, node, "socket"));
    attribute_replace(&peers->watchdog, attribute_path(r, node, "watchdog"));
    attribute_duration(r, node, "watchdog-timeout", &peers->times.watchdog_ms);
    if (peers->watchdog != NULL &&
        xmlHasProp((xmlNode *)(uintptr_t)node, (const xmlChar *)"watchdog-timeout") == NULL) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian>: after how long does %s reset the machine? Add watchdog-timeout, like "
            "\"5s\"; the ttl of the lease must cover it",
            peers->watchdog);
    } else if (peers->watchdog == NULL && peers->times.watchdog_ms > 0) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian> has a watchdog-timeout but no watchdog: name its device, like "
            "/dev/watchdog");
    } else if (peers->times.watchdog_ms % 1000 != 0) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian>: a watchdog counts whole seconds: watchdog-timeout can't be %lld ms",
            (long long)peers->times.watchdog_ms);
    }
    if (!peers->guardian && peers->watchdog != NULL) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian>: only the guardian feeds the watchdog: enable the guardian, or remove the "
            "watchdog");
    }
}

static void read_failsafe(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers = r->config->peers;

    peers->failsafe = true;
    peers->failsafe_port = (int)attribute_number(r, node, "port", 1, 65535, peers->failsafe_port);
    attribute_replace(&peers->failsafe_ca, attribute_file(r, node, "ca", FILES_TRUSTED));
    attribute_replace(
        &peers->failsafe_certificate, attribute_file(r, node, "certificate", FILES_TRUSTED));
    attribute_replace(&peers->failsafe_key, attribute_file(r, node, "key", FILES_SECRET));
}

static void read_health(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers = r->config->peers;

    attribute_replace(&peers->health_address, strdup("0.0.0.0"));
    attribute_replace(&peers->health_address, attribute_checked(r, node, "address", value_listen));
    peers->health_port = (int)attribute_number(r, node, "port", 1, 65535, 7401);
}

void peers_read(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers;
    const xmlNode *child, *lease = NULL;
    struct baton_error error;

    if (r->config->peers != NULL) { /* twice: the schema tells */
        return;
    }
    r->config->peers = peers = calloc(1, sizeof *peers);
    peers->line = xml_line(node);
    peers->self = attribute_checked(r, node, "self", value_name);
    peers->times = lease_times_default();
    peers->guardian = true;
    peers->failsafe_port = 7400;
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "etcd")) {
            etcd_read(r, child, &peers->etcd);
        } else if (attribute_element_is(child, "lease")) {
            lease = child;
            read_lease(r, child);
        } else if (attribute_element_is(child, "guardian")) {
            read_own_guardian(r, child);
        } else if (attribute_element_is(child, "failsafe")) {
            read_failsafe(r, child);
        } else if (attribute_element_is(child, "health")) {
            read_health(r, child);
        }
    }
    if (lease_check_times(&peers->times, &error) != BATON_OK) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(lease != NULL ? lease : node),
            "<lease>: %s", error.text);
    }
}

/* ---- Together --------------------------------------------------------------------------- */

void peers_check(const struct config *config, struct report *report)
{
    size_t socket_max = sizeof((struct sockaddr_un *)NULL)->sun_path - 1;
    const struct config_peers *peers = config->peers;

    if (peers == NULL) {
        return;
    }
    if (peers->guardian_socket != NULL && strlen(peers->guardian_socket) > socket_max) {
        report_add(
            report, BATON_INVALID, config->file, peers->line,
            "<guardian>: socket %s is longer than %zu characters, the limit for a UNIX socket: "
            "name a shorter path with socket=",
            peers->guardian_socket, socket_max);
    }
    if (peers->health_address != NULL &&
        ((peers->failsafe && peers->health_port == peers->failsafe_port) ||
         (config->api.enabled && peers->health_port == config->api.port))) {
        report_add(
            report, BATON_INVALID, config->file, peers->line,
            "<health>: %s uses port %d already: choose another port",
            peers->health_port == config->api.port ? "<api>" : "<failsafe>", peers->health_port);
    }
    etcd_check(config, &peers->etcd, report);
    if (peers->guardian && config->n_groups > GUARDIAN_GROUPS_MAX) {
        report_add(
            report, BATON_LIMIT, config->file, peers->line,
            "a guardian has at most %d groups, and here are %d: remove some", GUARDIAN_GROUPS_MAX,
            config->n_groups);
    }
}

/* ---- Which node is this one? ------------------------------------------------------------ */

static bool is_known(const struct config *config, const char *name)
{
    int i;

    for (i = 0; i < config->n_groups; i++) {
        if (names_find(NODES_OF(&config->group[i]), name) != GROUP_NOBODY) {
            return true;
        }
    }
    return false;
}

/* The machine's name, or its first label where only that is a node's. */
static char *host_name(const struct config *config)
{
    char name[256] = "";
    size_t len;

    if (gethostname(name, sizeof name - 1) != 0 || name[0] == '\0') {
        return NULL;
    }
    len = strcspn(name, ".");
    if (!is_known(config, name) && name[len] == '.') {
        name[len] = '\0';
    }
    return strdup(name);
}

static const char *list_nodes(const struct config *config, char *text, size_t size)
{
    size_t used = 0;
    int i, j;

    text[0] = '\0';
    for (i = 0; i < config->n_groups; i++) {
        for (j = 0; j < config->group[i].n_nodes && used < size; j++) {
            const char *name = config->group[i].node[j].name;
            const struct config one_less = {.n_groups = i, .group = config->group};

            if (name != NULL && !is_known(&one_less, name)) {
                used +=
                    (size_t)snprintf(text + used, size - used, "%s%s", used > 0 ? ", " : "", name);
            }
        }
    }
    return text;
}

void peers_settle(struct config *config, bool here, const char *self, struct report *report)
{
    struct config_peers *peers = config->peers;
    const char *from = self != NULL ? "--node" : "self=";
    char text[512];
    int i;

    for (i = 0; i < config->n_groups; i++) {
        config->group[i].self = GROUP_NOBODY;
    }
    if (peers == NULL && config->pool == NULL && self != NULL) {
        report_add(
            report, BATON_INVALID, config->file, 0,
            "there is no <peers> and no <controllers>, so --node has no meaning: leave out --node "
            "%s",
            self);
    }
    if (peers == NULL) {
        return;
    }
    if (!here || self != NULL) {
        free(peers->self);
        peers->self = self != NULL ? strdup(self) : NULL;
    }
    if (!here) {
        return;
    }
    if (peers->self == NULL) {
        from = "the name of this machine,";
        peers->self = host_name(config);
    }
    if (peers->self == NULL || !is_known(config, peers->self)) {
        report_add(
            report, BATON_INVALID, config->file, peers->line,
            "<peers>: which node is this one? %s %s is none of them (%s): set self=\"NODE\" here, "
            "or batond --node NODE",
            from, peers->self != NULL ? peers->self : "?", list_nodes(config, text, sizeof text));
        return;
    }
    for (i = 0; i < config->n_groups; i++) {
        struct config_group *group = &config->group[i];

        group->self = names_find(NODES_OF(group), peers->self);
        if (group->self != GROUP_NOBODY) {
            group->node[group->self].transport = CONFIG_LOCAL;
        }
    }
}

void peers_free(struct config_peers *peers)
{
    if (peers == NULL) {
        return;
    }
    etcd_fini(&peers->etcd);
    free(peers->self);
    free(peers->guardian_socket);
    free(peers->watchdog);
    free(peers->failsafe_ca);
    free(peers->failsafe_certificate);
    free(peers->failsafe_key);
    free(peers->health_address);
    free(peers);
}
