/* What one element alone can't say. */
#include "config/read.h"

#include "config/controllers.h"
#include "config/peers.h"
#include "config/winrm.h"
#include "config/xml/value.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

static bool equal(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

static bool same_address(const char *a, const char *b)
{
    return a != NULL && b != NULL && value_same_address(a, b);
}

/* The group's floating address that is `ip`, with any prefix length; NULL if it has none such. */
static const struct site_address *find_address(const struct config_group *group, const char *ip)
{
    for (int i = 0; i < group->n_addresses; i++) {
        if (same_address(group->address[i].ip, ip)) {
            return &group->address[i];
        }
    }
    return NULL;
}

static void check_pair(
    const struct config_group *group, const struct config_node *a, const struct config_node *b,
    struct report *report)
{
    int line = a->line > b->line ? a->line : b->line;

    if (equal(a->name, b->name)) {
        report_add(
            report, BATON_INVALID, group->file, line,
            "group \"%s\": two nodes are named \"%s\": rename one", group->name, a->name);
    }
    if (a->priority != 0 && a->priority == b->priority) {
        report_add(
            report, BATON_INVALID, group->file, line,
            "group \"%s\": two nodes have priority %d: which one is preferred? Give each its own",
            group->name, a->priority);
    }
    if (same_address(a->address, b->address)) {
        report_add(
            report, BATON_INVALID, group->file, line,
            "group \"%s\": two nodes have the address %s: correct one", group->name, a->address);
    }
}

/* Who is asked "is it me who is cut off?" must answer also when a node does not. */
static void check_asked(
    const struct config_group *group, const char *element, const char *address,
    struct report *report)
{
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        if (same_address(group->node[i].address, address)) {
            report_add(
                report, BATON_INVALID, group->file, group->node[i].line,
                "<%s> has the address %s of node \"%s\", which is silent when that node fails: "
                "name a router, or a machine that is not a node",
                element, address, group->node[i].name != NULL ? group->node[i].name : "?");
        }
    }
    if (find_address(group, address) != NULL) {
        report_add(
            report, BATON_INVALID, group->file, group->line,
            "group \"%s\": <%s> has the floating address %s, which is silent when a node fails: "
            "name a router, or a machine that is not a node",
            group->name != NULL ? group->name : "?", element, address);
    }
}

static void check_all_asked(const struct config_group *group, struct report *report)
{
    int i;

    check_asked(group, "gateway", group->gateway, report);
    for (i = 0; i < group->n_ping_hosts; i++) {
        const char *ping_host = group->ping_host[i]; /* ADDRESS:PORT or [ADDRESS]:PORT */
        bool six = ping_host[0] == '[';
        char address[64];

        snprintf(
            address, sizeof address, "%.*s", (int)strcspn(ping_host + six, six ? "]" : ":"),
            ping_host + six);
        check_asked(group, "ping-host", address, report);
    }
}

/* Where all nodes are on one machine, as in a test, clients may be there too. */
static void check_loopback(
    const struct config_group *group, const struct site_address *address, struct report *report)
{
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        if (address->ip != NULL && group->node[i].address != NULL &&
            value_on_loopback(address->ip) && !value_on_loopback(group->node[i].address)) {
            report_add(
                report, BATON_INVALID, group->file, address->line,
                "group \"%s\": no client can reach the floating address %s: choose an address in "
                "the nodes' network",
                group->name != NULL ? group->name : "?", address->ip);
            return;
        }
    }
}

static void check_addresses(const struct config_group *group, struct report *report)
{
    const char *name = group->name != NULL ? group->name : "?";

    for (int i = 0; i < group->n_addresses; i++) {
        const struct site_address *address = &group->address[i];
        const struct site_address *first = find_address(group, address->ip);

        /* A value that was refused is missing here too: that has been said. */
        if (address->ip == NULL && report->count == 0) {
            report_add(
                report, BATON_INVALID, group->file, address->line,
                "group \"%s\": <address> has %sno ip: add it", name,
                address->interface != NULL ? "an interface but " : "");
        }
        if ((address->interface == NULL) != (group->interface == NULL) && report->count == 0) {
            report_add(
                report, BATON_INVALID, group->file,
                address->interface == NULL ? address->line : group->address[0].line,
                "group \"%s\": this <address> has no interface, but another one has: add it", name);
        }
        if (first != NULL && first != address) {
            report_add(
                report, BATON_INVALID, group->file, address->line,
                "group \"%s\" has the floating address %s twice: remove one", name, address->ip);
        }
        check_loopback(group, address, report);
    }
}

/* Requests find a node or a host by its name. */
static void check_hosts(const struct config_group *group, struct report *report)
{
    for (int i = 0; i < group->n_hosts; i++) {
        const struct config_node *host = &group->host[i];
        bool taken = false;

        for (int j = 0; j < i; j++) {
            taken = taken || equal(group->host[j].name, host->name);
        }
        for (int j = 0; j < group->n_nodes; j++) {
            taken = taken || equal(group->node[j].name, host->name);
        }
        if (taken) {
            report_add(
                report, BATON_INVALID, group->file, host->line,
                "<host> \"%s\": a node or another host of the group has this name: rename one",
                host->name);
        }
    }
}

static void check_group(const struct config_group *group, struct report *report)
{
    int i, j, locals = 0;

    check_addresses(group, report);
    check_all_asked(group, report);
    check_hosts(group, report);
    for (i = 0; i < group->n_nodes; i++) {
        const struct config_node *node = &group->node[i];

        for (j = 0; j < i; j++) {
            check_pair(group, &group->node[j], node, report);
        }
        if (find_address(group, node->address) != NULL) {
            report_add(
                report, BATON_INVALID, group->file, node->line,
                "node \"%s\" has the floating address %s as its own: a node needs an address that "
                "stays with it",
                node->name != NULL ? node->name : "?", node->address);
        }
        locals += node->transport == CONFIG_LOCAL;
        if (node->transport == CONFIG_LOCAL && locals == 2) {
            report_add(
                report, BATON_INVALID, group->file, node->line,
                "group \"%s\": two nodes are <local/>: this machine can be only one of them",
                group->name != NULL ? group->name : "?");
        }
    }
}

/* A server that is in two groups is one server: its name leads to one address, one way. */
static void check_same_node(
    const struct config_group *a, const struct config_group *b, struct report *report)
{
    int i, j;

    for (i = 0; i < a->n_nodes; i++) {
        for (j = 0; j < b->n_nodes; j++) {
            const struct config_node *one = &a->node[i], *two = &b->node[j];

            if (equal(one->name, two->name) && one->address != NULL && two->address != NULL &&
                (!same_address(one->address, two->address) || one->transport != two->transport)) {
                report_add(
                    report, BATON_INVALID, b->file, two->line,
                    "node \"%s\" is a different server in group \"%s\" (%s:%d): give it the same "
                    "address and the same way to reach it in both",
                    two->name, a->name != NULL ? a->name : "?", a->file, one->line);
            }
        }
    }
}

/* To systemd, "db" and "db.service" are one unit. Either name may be NULL. */
static bool is_same_service(const char *a, const char *b)
{
    if (a == NULL || b == NULL) {
        return false;
    }
    while (*a != '\0' && *a == *b) {
        a++, b++;
    }
    return (*a == '\0' || equal(a, ".service")) && (*b == '\0' || equal(b, ".service"));
}

static bool has_resource(const struct config_group *group, const struct site_element *element)
{
    for (int i = 0; i < group->n_resources; i++) {
        if (equal(group->resource[i].tag, element->tag) &&
            is_same_service(
                site_attribute(&group->resource[i], "name"), site_attribute(element, "name"))) {
            return true;
        }
    }
    return false;
}

static const char *find_common_node(const struct config_group *a, const struct config_group *b)
{
    for (int i = 0; i < a->n_nodes; i++) {
        for (int j = 0; j < b->n_nodes; j++) {
            if (equal(a->node[i].name, b->node[j].name)) {
                return a->node[i].name;
            }
        }
    }
    return NULL;
}

static const char *param_of(const struct config_group *group, const char *name)
{
    for (int i = 0; i < group->n_params; i++) {
        if (equal(group->param[i].name, name)) {
            return group->param[i].value;
        }
    }
    return NULL;
}

/* A service that both groups name, in <resources> or in the setting of smartermail-linux.lua. */
static const char *find_common_service(const struct config_group *a, const struct config_group *b)
{
    const char *unit = param_of(b, "unit");

    for (int i = 0; i < b->n_resources; i++) {
        if (has_resource(a, &b->resource[i])) {
            return site_attribute(&b->resource[i], "name");
        }
    }
    return is_same_service(param_of(a, "unit"), unit) ? unit : NULL;
}

/* One group would stop what the other one has started. */
static void check_same_service(
    const struct config_group *a, const struct config_group *b, struct report *report)
{
    const char *service = find_common_service(a, b);
    const char *node = service != NULL ? find_common_node(a, b) : NULL;

    if (node != NULL) {
        report_add(
            report, BATON_INVALID, b->file, b->line,
            "groups \"%s\" and \"%s\" both control %s on %s, and one would stop what the other "
            "has started: keep one of them",
            a->name != NULL ? a->name : "?", b->name != NULL ? b->name : "?", service, node);
    }
}

static void check_same_address(
    const struct config_group *a, const struct config_group *b, struct report *report)
{
    for (int i = 0; i < b->n_addresses; i++) {
        if (find_address(a, b->address[i].ip) != NULL) {
            report_add(
                report, BATON_INVALID, b->file, b->address[i].line,
                "two groups have the floating address %s: each needs its own; the other is at "
                "%s:%d",
                b->address[i].ip, a->file, a->line);
        }
    }
}

static void check_groups(const struct config *config, struct report *report)
{
    int i, j;

    for (i = 0; i < config->n_groups; i++) {
        const struct config_group *group = &config->group[i];

        check_group(group, report);
        for (j = 0; j < i; j++) {
            if (equal(config->group[j].name, group->name)) {
                report_add(
                    report, BATON_INVALID, group->file, group->line,
                    "two groups are named \"%s\": rename one; the other is at %s:%d", group->name,
                    config->group[j].file, config->group[j].line);
            }
            check_same_address(&config->group[j], group, report);
            check_same_node(&config->group[j], group, report);
            check_same_service(&config->group[j], group, report);
        }
    }
}

static bool user_exists(const char *name)
{
    struct passwd entry, *found = NULL;
    char buffer[4096];

    return getpwnam_r(name, &entry, buffer, sizeof buffer, &found) != 0 || found != NULL;
}

void check_defaults(const struct config *config, struct report *report)
{
    const char *const folder[] = {config->lua_directory, config->hooks_directory};

    for (int i = 0; i < 2 && report->acts && report->count == 0; i++) {
        if (access(folder[i], F_OK) == 0) {
            files_check(
                FILES_FOLDER, i == 0 ? "<lua>: directory" : "<hooks>: directory", folder[i],
                config->file, 0, report);
        }
    }
}

void check_config(const struct config *config, struct report *report)
{
    size_t socket_max = sizeof((struct sockaddr_un *)NULL)->sun_path - 1;

    if (strlen(config->control_socket) > socket_max) {
        report_add(
            report, BATON_INVALID, config->file, 0,
            "<control>: socket %s is longer than %zu characters, the limit for a UNIX socket: "
            "choose a shorter path",
            config->control_socket, socket_max);
    }
    if (config->user != NULL && !user_exists(config->user)) {
        report_add(
            report, BATON_INVALID, config->file, 0,
            "<daemon>: there is no user \"%s\": make it, or name another", config->user);
    }
    if (config->hooks_user != NULL && !user_exists(config->hooks_user)) {
        report_add(
            report, BATON_INVALID, config->file, 0,
            "<hooks>: there is no user \"%s\": make it, or name another", config->hooks_user);
    }
    check_groups(config, report);
    winrm_check(config, report);
    peers_check(config, report);
    controllers_check(config, report);
}
