/* Reads and checks <peers>: etcd, the lease, the guardian, and the name of the local node. */
#include "config/xml/attribute.h"

#include "config/xml/value.h"
#include "config/xml/xml.h"
#include "system/guardian/protocol.h"

#include <string.h>
#include <sys/un.h>
#include <unistd.h>

/* ---- Reading the elements --------------------------------------------------------------- */

static void read_lease(const struct reader *r, const xmlNode *node)
{
    struct lease_times *times = &r->config->peers->times;

    attribute_get_duration(r, node, "ttl", &times->ttl_ms);
    attribute_get_duration(r, node, "renew", &times->renew_ms);
    attribute_get_duration(r, node, "stop", &times->stop_ms);
    attribute_get_duration(r, node, "guardian", &times->guardian_ms);
    attribute_get_duration(r, node, "margin", &times->margin_ms);
}

static void read_guardian(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers = r->config->peers;

    peers->guardian = attribute_get_flag(node, "enabled", true);
    attribute_override(&peers->guardian_socket, attribute_get_path(r, node, "socket"));
    attribute_override(&peers->watchdog, attribute_get_path(r, node, "watchdog"));
    attribute_get_duration(r, node, "watchdog-timeout", &peers->times.watchdog_ms);
    if (peers->watchdog != NULL &&
        xmlHasProp((xmlNode *)(uintptr_t)node, (const xmlChar *)"watchdog-timeout") == NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian>: the timeout of the watchdog %s is missing: add watchdog-timeout, like "
            "\"5s\"; the ttl of the lease must cover it",
            peers->watchdog);
    } else if (peers->watchdog == NULL && peers->times.watchdog_ms > 0) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian> has a watchdog-timeout but no watchdog: name its device, like "
            "/dev/watchdog");
    } else if (peers->times.watchdog_ms % 1000 != 0) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian>: watchdog-timeout must be a whole number of seconds, not %lld ms",
            (long long)peers->times.watchdog_ms);
    }
    if (!peers->guardian && peers->watchdog != NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<guardian>: only baton-guardian feeds the hardware watchdog: enable the guardian, or "
            "remove the "
            "watchdog");
    }
}

static void read_failsafe(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers = r->config->peers;

    peers->failsafe = true;
    peers->failsafe_port =
        (int)attribute_get_number(r, node, "port", 1, 65535, peers->failsafe_port);
    peers->failsafe_ca = attribute_get_trusted_path(r, node, "ca", TRUST_FILE);
    peers->failsafe_certificate = attribute_get_trusted_path(r, node, "certificate", TRUST_FILE);
    peers->failsafe_key = attribute_get_trusted_path(r, node, "key", TRUST_SECRET);
}

static void read_health(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers = r->config->peers;

    peers->health_address = config_copy_text(r->config, "0.0.0.0");
    attribute_override(
        &peers->health_address,
        attribute_get_validated(r, node, "address", value_is_listen_address));
    peers->health_port = (int)attribute_get_number(r, node, "port", 1, 65535, 7401);
}

void peers_read_config(const struct reader *r, const xmlNode *node)
{
    struct config_peers *peers;
    const xmlNode *child = NULL, *lease = NULL;
    struct baton_error error;

    if (r->config->peers != NULL) { /* duplicate element; the schema check reports it */
        return;
    }
    r->config->peers = peers = config_realloc(r->config, NULL, sizeof *peers);
    *peers = (struct config_peers){.line = xml_line(node), .guardian = true, .failsafe_port = 7400};
    peers->self = attribute_get_validated(r, node, "self", value_is_name);
    peers->times = lease_times_default();
    while ((child = xml_next_child(node, child, NULL)) != NULL) {
        if (xml_is_element(child, "etcd")) {
            etcd_read_config(r, child, &peers->etcd);
        } else if (xml_is_element(child, "lease")) {
            lease = child;
            read_lease(r, child);
        } else if (xml_is_element(child, "guardian")) {
            read_guardian(r, child);
        } else if (xml_is_element(child, "failsafe")) {
            read_failsafe(r, child);
        } else if (xml_is_element(child, "health")) {
            read_health(r, child);
        }
    }
    if (lease_check_times(&peers->times, &error) != BATON_OK) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(lease != NULL ? lease : node),
            "<lease>: %s", error.text);
    }
}

/* ---- Checks across elements ------------------------------------------------------------- */

void peers_check_config(const struct config *config, struct report *report)
{
    size_t socket_max = sizeof((struct sockaddr_un *)NULL)->sun_path - 1;
    const struct config_peers *peers = config->peers;

    if (peers == NULL) {
        return;
    }
    if (peers->guardian_socket != NULL && strlen(peers->guardian_socket) > socket_max) {
        report_add_error(
            report, BATON_INVALID, config->file, peers->line,
            "<guardian>: socket %s is longer than %zu characters, the limit for a UNIX socket: "
            "name a shorter path with socket=",
            peers->guardian_socket, socket_max);
    }
    if (peers->health_address != NULL &&
        ((peers->failsafe && peers->health_port == peers->failsafe_port) ||
         (config->api.enabled && peers->health_port == config->api.port))) {
        report_add_error(
            report, BATON_INVALID, config->file, peers->line,
            "<health>: %s uses port %d already: choose another port",
            peers->health_port == config->api.port ? "<api>" : "<failsafe>", peers->health_port);
    }
    etcd_check_secret(config, &peers->etcd, report);
    if (peers->guardian && config->n_groups > GUARDIAN_GROUPS_MAX) {
        report_add_error(
            report, BATON_LIMIT, config->file, peers->line,
            "baton-guardian can supervise at most %d groups, but %d are configured: remove some",
            GUARDIAN_GROUPS_MAX, config->n_groups);
    }
}

/* ---- Identifying the local node --------------------------------------------------------- */

static bool is_node_name(const struct config *config, const char *name)
{
    int i;

    for (i = 0; i < config->n_groups; i++) {
        if (names_find(NODES_OF(&config->group[i]), name) != GROUP_NOBODY) {
            return true;
        }
    }
    return false;
}

/* Returns the host name, without its domain unless a node has the full name. */
static char *get_host_name(struct config *config)
{
    char name[256] = "";
    size_t len;

    if (gethostname(name, sizeof name - 1) != 0 || name[0] == '\0') {
        return NULL;
    }
    len = strcspn(name, ".");
    if (!is_node_name(config, name) && name[len] == '.') {
        name[len] = '\0';
    }
    return config_copy_text(config, name);
}

static const char *format_node_names(const struct config *config, char *text, size_t size)
{
    int i, j;

    text[0] = '\0';
    for (i = 0; i < config->n_groups; i++) {
        for (j = 0; j < config->group[i].n_nodes && strlen(text) + 1 < size; j++) {
            const char *name = config->group[i].node[j].name;
            const struct config earlier_groups = {.n_groups = i, .group = config->group};

            if (name != NULL && !is_node_name(&earlier_groups, name)) {
                names_append(text, size, name);
            }
        }
    }
    return text;
}

void peers_identify_self(
    struct config *config, bool for_daemon, const char *self, struct report *report)
{
    struct config_peers *peers = config->peers;
    const char *from = self != NULL ? "--node" : "self=";
    char text[512];
    int i;

    for (i = 0; i < config->n_groups; i++) {
        config->group[i].self = GROUP_NOBODY;
    }
    if (peers == NULL && config->pool == NULL && self != NULL) {
        report_add_error(
            report, BATON_INVALID, config->file, 0,
            "there is no <peers> and no <controllers>, so --node has no meaning: leave out --node "
            "%s",
            self);
    }
    if (peers == NULL) {
        return;
    }
    if (!for_daemon || self != NULL) {
        peers->self = config_copy_text(config, self);
    }
    if (!for_daemon) {
        return;
    }
    if (peers->self == NULL) {
        from = "the host name";
        peers->self = get_host_name(config);
    }
    if (peers->self == NULL || !is_node_name(config, peers->self)) {
        report_add_error(
            report, BATON_INVALID, config->file, peers->line,
            "<peers>: can't identify the local node: %s %s is not among the nodes (%s): set "
            "self=\"NODE\" here, or run batond --node NODE",
            from, peers->self != NULL ? peers->self : "?",
            format_node_names(config, text, sizeof text));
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
