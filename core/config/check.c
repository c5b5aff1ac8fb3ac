/* Checks the configuration for conflicts between elements, such as duplicate names or addresses. */
#include "config/read.h"

#include "base/text.h"
#include "config/xml/value.h"

#include <jansson.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

static bool is_same_address(const char *a, const char *b)
{
    return a != NULL && b != NULL && value_is_same_address(a, b);
}

/* Returns the group's floating address that equals `ip`, ignoring the prefix length, or NULL. */
static const struct site_floating_ip *find_floating_address(
    const struct config_group *group, const char *ip)
{
    for (int i = 0; i < group->n_addresses; i++) {
        if (is_same_address(group->address[i].ip, ip)) {
            return &group->address[i];
        }
    }
    return NULL;
}

static void check_node_pair(
    const struct config_group *group, const struct config_node *a, const struct config_node *b,
    struct report *report)
{
    int line = a->line > b->line ? a->line : b->line;

    if (text_equals(a->name, b->name)) {
        report_add_error(
            report, BATON_INVALID, group->file, line,
            "group \"%s\": two nodes are named \"%s\": rename one", group->name, a->name);
    }
    if (a->priority != 0 && a->priority == b->priority) {
        report_add_error(
            report, BATON_INVALID, group->file, line,
            "group \"%s\": two nodes have priority %d: give each node a different priority",
            group->name, a->priority);
    }
    if (is_same_address(a->address, b->address)) {
        report_add_error(
            report, BATON_INVALID, group->file, line,
            "group \"%s\": two nodes have the address %s: correct one", group->name, a->address);
    }
}

/* Rejects a gateway or ping host at a node's address or a floating address. These hosts are used to
 * detect network isolation, so they must still answer when a node fails. */
static void check_ping_target(
    const struct config_group *group, const char *element, const char *address,
    struct report *report)
{
    for (int i = 0; i < group->n_nodes; i++) {
        if (is_same_address(group->node[i].address, address)) {
            report_add_error(
                report, BATON_INVALID, group->file, group->node[i].line,
                "<%s> has the address %s of node \"%s\", which stops answering when that node "
                "fails: name a router, or a machine that is not a node",
                element, address, group->node[i].name != NULL ? group->node[i].name : "?");
        }
    }
    if (find_floating_address(group, address) != NULL) {
        report_add_error(
            report, BATON_INVALID, group->file, group->line,
            "group \"%s\": <%s> has the floating address %s, which stops answering when a node "
            "fails: name a router, or a machine that is not a node",
            group->name != NULL ? group->name : "?", element, address);
    }
}

static void check_ping_targets(const struct config_group *group, struct report *report)
{
    check_ping_target(group, "gateway", group->gateway, report);
    for (int i = 0; i < group->n_ping_hosts; i++) {
        const char *ping_host = group->ping_host[i]; /* ADDRESS:PORT or [ADDRESS]:PORT */
        bool is_ipv6 = ping_host[0] == '[';
        char address[64];

        snprintf(
            address, sizeof address, "%.*s", (int)strcspn(ping_host + is_ipv6, is_ipv6 ? "]" : ":"),
            ping_host + is_ipv6);
        check_ping_target(group, "ping-host", address, report);
    }
}

/* Rejects a floating address on loopback, unless all nodes are on loopback too, as in tests. */
static void check_loopback(
    const struct config_group *group, const struct site_floating_ip *address, struct report *report)
{
    for (int i = 0; i < group->n_nodes; i++) {
        if (address->ip != NULL && group->node[i].address != NULL &&
            value_is_loopback(address->ip) && !value_is_loopback(group->node[i].address)) {
            report_add_error(
                report, BATON_INVALID, group->file, address->line,
                "group \"%s\": no client can reach the floating address %s: choose an address in "
                "the nodes' network",
                group->name != NULL ? group->name : "?", address->ip);
            return;
        }
    }
}

static void check_floating_addresses(const struct config_group *group, struct report *report)
{
    const char *name = group->name != NULL ? group->name : "?";

    for (int i = 0; i < group->n_addresses; i++) {
        const struct site_floating_ip *address = &group->address[i];
        const struct site_floating_ip *first = find_floating_address(group, address->ip);

        /* A malformed ip= is also NULL here; its error exists already, so add no second one. */
        if (address->ip == NULL && report->count == 0) {
            report_add_error(
                report, BATON_INVALID, group->file, address->line,
                "group \"%s\": <address> has %sno ip: add it", name,
                address->interface != NULL ? "an interface but " : "");
        }
        if (first != NULL && first != address) {
            report_add_error(
                report, BATON_INVALID, group->file, address->line,
                "group \"%s\" has the floating address %s twice: remove one", name, address->ip);
        }
        check_loopback(group, address, report);
    }
}

/* Checks that fence hosts have unique names, because requests address nodes and hosts by name. */
static void check_fence_hosts(const struct config_group *group, struct report *report)
{
    for (int i = 0; i < group->n_hosts; i++) {
        const struct config_node *host = &group->host[i];

        if (names_find(NAMES_OF(group->host, i), host->name) >= 0 ||
            names_find(NODES_OF(group), host->name) >= 0) {
            report_add_error(
                report, BATON_INVALID, group->file, host->line,
                "<host> \"%s\": a node or another host of the group has this name: rename one",
                host->name);
        }
    }
}

static void check_group(const struct config_group *group, struct report *report)
{
    int locals = 0;

    check_floating_addresses(group, report);
    check_ping_targets(group, report);
    check_fence_hosts(group, report);
    for (int i = 0; i < group->n_nodes; i++) {
        const struct config_node *node = &group->node[i];

        for (int j = 0; j < i; j++) {
            check_node_pair(group, &group->node[j], node, report);
        }
        if (find_floating_address(group, node->address) != NULL) {
            report_add_error(
                report, BATON_INVALID, group->file, node->line,
                "node \"%s\" has the floating address %s as its own: give the node a permanent "
                "address",
                node->name != NULL ? node->name : "?", node->address);
        }
        locals += node->transport == CONFIG_LOCAL;
        if (node->transport == CONFIG_LOCAL && locals == 2) {
            report_add_error(
                report, BATON_INVALID, group->file, node->line,
                "group \"%s\": two nodes are <local/>: this machine can be only one of them",
                group->name != NULL ? group->name : "?");
        }
    }
}

/* Checks that a node name used in two groups has the same address and transport in both. */
static void check_shared_nodes(
    const struct config_group *a, const struct config_group *b, struct report *report)
{
    for (int i = 0; i < a->n_nodes; i++) {
        for (int j = 0; j < b->n_nodes; j++) {
            const struct config_node *one = &a->node[i], *two = &b->node[j];

            if (text_equals(one->name, two->name) && one->address != NULL && two->address != NULL &&
                (!is_same_address(one->address, two->address) ||
                 one->transport != two->transport)) {
                report_add_error(
                    report, BATON_INVALID, b->file, two->line,
                    "node \"%s\" is a different server in group \"%s\" (%s:%d): give it the same "
                    "address and transport in both groups",
                    two->name, a->name != NULL ? a->name : "?", a->file, one->line);
            }
        }
    }
}

/* Compares two unit names as systemd does: "db" equals "db.service". Returns false for NULL. */
static bool is_same_unit(const char *a, const char *b)
{
    if (a == NULL || b == NULL) {
        return false;
    }
    while (*a != '\0' && *a == *b) {
        a++, b++;
    }
    return (*a == '\0' || text_equals(a, ".service")) && (*b == '\0' || text_equals(b, ".service"));
}

static bool group_has_resource(const struct config_group *group, const struct site_element *element)
{
    for (int i = 0; i < group->n_resources; i++) {
        if (text_equals(group->resource[i].tag, element->tag) &&
            is_same_unit(
                site_element_attribute(&group->resource[i], "name"),
                site_element_attribute(element, "name"))) {
            return true;
        }
    }
    return false;
}

static const char *find_shared_node(const struct config_group *a, const struct config_group *b)
{
    for (int i = 0; i < a->n_nodes; i++) {
        if (names_find(NODES_OF(b), a->node[i].name) >= 0) {
            return a->node[i].name;
        }
    }
    return NULL;
}

static const char *get_setting(const struct config_group *group, const char *name)
{
    int index = names_find(NAMES_OF(group->param, group->n_params), name);

    return index >= 0 ? group->param[index].value : NULL;
}

/* Returns a service that both groups name in <resources> or in the setting "unit", or NULL. */
static const char *find_shared_service(const struct config_group *a, const struct config_group *b)
{
    const char *unit = get_setting(b, "unit");

    for (int i = 0; i < b->n_resources; i++) {
        if (group_has_resource(a, &b->resource[i])) {
            return site_element_attribute(&b->resource[i], "name");
        }
    }
    return is_same_unit(get_setting(a, "unit"), unit) ? unit : NULL;
}

/* Rejects two groups that control one service on the same node: they would stop each other. */
static void check_shared_services(
    const struct config_group *a, const struct config_group *b, struct report *report)
{
    const char *service = find_shared_service(a, b);
    const char *node = service != NULL ? find_shared_node(a, b) : NULL;

    if (node != NULL) {
        report_add_error(
            report, BATON_INVALID, b->file, b->line,
            "groups \"%s\" and \"%s\" both control %s on %s, and one would stop what the other "
            "has started: keep one of them",
            a->name != NULL ? a->name : "?", b->name != NULL ? b->name : "?", service, node);
    }
}

static void check_shared_addresses(
    const struct config_group *a, const struct config_group *b, struct report *report)
{
    for (int i = 0; i < b->n_addresses; i++) {
        if (find_floating_address(a, b->address[i].ip) != NULL) {
            report_add_error(
                report, BATON_INVALID, b->file, b->address[i].line,
                "two groups have the floating address %s: each needs its own; the other is at "
                "%s:%d",
                b->address[i].ip, a->file, a->line);
        }
    }
}

static void check_group_pair(
    const struct config_group *a, const struct config_group *b, struct report *report)
{
    if (text_equals(a->name, b->name)) {
        report_add_error(
            report, BATON_INVALID, b->file, b->line,
            "two groups are named \"%s\": rename one; the other is at %s:%d", b->name, a->file,
            a->line);
    }
    check_shared_addresses(a, b, report);
    check_shared_nodes(a, b, report);
    check_shared_services(a, b, report);
}

/* Two groups can conflict only over a name, an address, a node, or a service on a node. So a group
 * is compared only with the first group that has claimed each of these. */
struct claims {
    const struct config *config;
    struct report *report;
    json_t *first; /* the index of that group, by what it has claimed */
    int *compared; /* for each group, 1 + the last group that it was compared with */
    int group;
};

/* Frees `what`. */
static void claim(struct claims *claims, char *what)
{
    const json_t *found = json_object_get(claims->first, what);
    int first = found != NULL ? (int)json_integer_value(found) : claims->group;

    if (found == NULL) {
        json_object_set_new_nocheck(claims->first, what, json_integer(first));
    }
    if (first != claims->group && claims->compared[first] != claims->group + 1) {
        claims->compared[first] = claims->group + 1;
        check_group_pair(
            &claims->config->group[first], &claims->config->group[claims->group], claims->report);
    }
    free(what);
}

static void claim_service(
    struct claims *claims, const char *node, const char *tag, const char *name)
{
    if (name != NULL) {
        const char *suffix = strrchr(name, '.');
        size_t len = text_equals(suffix, ".service") ? (size_t)(suffix - name) : strlen(name);

        claim(claims, text_format_alloc("service %s %s %.*s", node, tag, (int)len, name));
    }
}

static void claim_node(struct claims *claims, const struct config_group *group, const char *node)
{
    claim(claims, text_format_alloc("node %s", node));
    claim_service(claims, node, "set", get_setting(group, "unit"));
    for (int i = 0; i < group->n_resources; i++) {
        const struct site_element *resource = &group->resource[i];

        claim_service(claims, node, resource->tag, site_element_attribute(resource, "name"));
    }
}

static void check_groups(const struct config *config, struct report *report)
{
    struct claims claims = {
        config, report, json_object(), calloc((size_t)config->n_groups + 1, sizeof(int)), 0};

    for (; claims.group < config->n_groups; claims.group++) {
        const struct config_group *group = &config->group[claims.group];

        check_group(group, report);
        if (group->name != NULL) {
            claim(&claims, text_format_alloc("group %s", group->name));
        }
        for (int i = 0; i < group->n_addresses; i++) {
            char ip[INET6_ADDRSTRLEN];

            if (group->address[i].ip != NULL && value_format_address(group->address[i].ip, ip)) {
                claim(&claims, text_format_alloc("address %s", ip));
            }
        }
        for (int i = 0; i < group->n_nodes; i++) {
            if (group->node[i].name != NULL) {
                claim_node(&claims, group, group->node[i].name);
            }
        }
    }
    free(claims.compared);
    json_decref(claims.first);
}

static bool user_exists(const char *name)
{
    struct passwd entry, *found = NULL;
    char buffer[4096];

    return getpwnam_r(name, &entry, buffer, sizeof buffer, &found) != 0 || found != NULL;
}

void check_code_directories(const struct config *config, struct report *report)
{
    const char *const folder[] = {config->lua_directory, config->hooks_directory};

    for (int i = 0; i < 2 && report->check_trust && report->count == 0; i++) {
        if (access(folder[i], F_OK) == 0) {
            files_check_permissions(
                TRUST_DIRECTORY, i == 0 ? "<lua>: directory" : "<hooks>: directory", folder[i],
                config->file, 0, report);
        }
    }
}

void check_config(const struct config *config, struct report *report)
{
    size_t socket_max = sizeof((struct sockaddr_un *)NULL)->sun_path - 1;

    if (strlen(config->control_socket) > socket_max) {
        report_add_error(
            report, BATON_INVALID, config->file, 0,
            "<control>: socket %s is longer than %zu characters, the limit for a UNIX socket: "
            "choose a shorter path",
            config->control_socket, socket_max);
    }
    if (config->user != NULL && !files_is_offline(report) && !user_exists(config->user)) {
        report_add_error(
            report, BATON_INVALID, config->file, 0,
            "<daemon>: there is no user \"%s\": create that user, or name another one",
            config->user);
    }
    if (config->hooks_user != NULL && !files_is_offline(report) &&
        !user_exists(config->hooks_user)) {
        report_add_error(
            report, BATON_INVALID, config->file, 0,
            "<hooks>: there is no user \"%s\": create that user, or name another one",
            config->hooks_user);
    }
    check_groups(config, report);
    winrm_check_logins(config, report);
    notify_check_secrets(config, report);
    controllers_check_config(config, report);
}
