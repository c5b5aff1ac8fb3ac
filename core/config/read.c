/* From the document to struct config. Reads on after an error, so that all are found. */
#include "config/read.h"

#include "base/text.h"
#include "config/api.h"
#include "config/controllers.h"
#include "config/peers.h"
#include "config/resources.h"
#include "config/winrm.h"
#include "config/xml/attribute.h"
#include "config/xml/value.h"
#include "config/xml/xml.h"
#include "engine/world.h"
#include "system/trust.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INSTRUCTIONS_MIN 1000
#define INSTRUCTIONS_MAX 1000000000
#define GROUPS_MAX       40000
#define SECRETS_MAX      64
#define PARAMS_MAX       64
#define HOSTS_MAX        64

/* ---- A node ---- */

static void read_ssh(const struct reader *r, const xmlNode *node, struct config_node *to)
{
    attribute_replace(&to->ssh.user, attribute_checked(r, node, "user", value_user));
    to->ssh.port = (int)attribute_number(r, node, "port", 1, 65535, 0);
    attribute_replace(&to->ssh.identity, attribute_file(r, node, "identity", FILES_SECRET));
    attribute_replace(&to->ssh.known_hosts, attribute_file(r, node, "known-hosts", FILES_TRUSTED));
    attribute_replace(&to->ssh.config, attribute_file(r, node, "config", FILES_TRUSTED));
    attribute_replace(&to->ssh.host, attribute_checked(r, node, "host", value_host));
    to->ssh.powershell =
        attribute_word(node, "shell", (const char *const[]){"sh", "powershell"}, 2) == 1;
}

static void read_node(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    struct config_node *to;
    const xmlNode *child;
    int transports = 0;

    if (group->n_nodes == GROUP_NODES_MAX) {
        report_add(
            r->report, BATON_LIMIT, r->file, xml_line(node), "more than %d <node>: remove some",
            GROUP_NODES_MAX);
        return;
    }
    to = &group->node[group->n_nodes++];
    to->line = xml_line(node);
    to->name = attribute_checked(r, node, "name", value_name);
    to->address = attribute_checked(r, node, "address", value_address);
    to->priority = (int)attribute_number(r, node, "priority", 1, 1000, 0);
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        for (int i = 0; i < CONFIG_PEER; i++) {
            if (attribute_element_is(child, config_transport_names[i])) {
                to->transport = (enum config_transport)i;
                transports++;
            }
        }
        if (attribute_element_is(child, "ssh")) {
            read_ssh(r, child, to);
        } else if (attribute_element_is(child, "winrm")) {
            winrm_read(r, child, to);
        }
    }
    if (r->peers) {
        to->transport = CONFIG_PEER;
    }
    if (r->peers && transports > 0) {
        report_add(
            r->report, BATON_INVALID, r->file, to->line,
            "<node> \"%s\": with <peers> only its own Baton acts there: remove <ssh/>, <winrm/> "
            "and <local/>",
            to->name != NULL ? to->name : "?");
    } else if (!r->peers && transports != 1) {
        report_add(
            r->report, BATON_INVALID, r->file, to->line,
            "<node> \"%s\" needs one way to reach it, <ssh/>, <winrm/> or <local/>, and has %s",
            to->name != NULL ? to->name : "?", transports == 0 ? "none" : "more than one");
    }
}

/* ---- A fence ---- */

static void read_host(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    struct config_node *to,
        *more = attribute_room(r, node, group->host, group->n_hosts, HOSTS_MAX, sizeof *more);

    if (more == NULL) {
        return;
    }
    group->host = more;
    to = &group->host[group->n_hosts++];
    to->line = xml_line(node);
    to->name = attribute_checked(r, node, "name", value_name);
    to->address = attribute_checked(r, node, "address", value_address);
    to->transport = CONFIG_WINRM;
    for (const xmlNode *child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "winrm")) {
            winrm_read(r, child, to);
        }
    }
}

static void read_fence(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    resources_read_element(r, node, &group->fence, &group->n_fences);
    for (const xmlNode *child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "host")) {
            read_host(r, child, group);
        }
    }
}

/* ---- A group ---- */

static void read_ping_host(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *address = attribute_checked(r, node, "address", value_address);
    int port = (int)attribute_number(r, node, "port", 1, 65535, 0);

    if (group->n_ping_hosts == SITE_PING_HOSTS_MAX) {
        report_add(
            r->report, BATON_LIMIT, r->file, xml_line(node),
            "more than %d <ping-host>: remove some", SITE_PING_HOSTS_MAX);
    } else if (address != NULL && port != 0) {
        group->ping_host[group->n_ping_hosts++] =
            text_format(strchr(address, ':') != NULL ? "[%s]:%d" : "%s:%d", address, port);
    }
    free(address);
}

static void read_set(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    struct world_pair *pair,
        *more = attribute_room(
            r, node, group->param, group->n_params, PARAMS_MAX, sizeof group->param[0]);
    char *value;
    int i;

    if (more == NULL) {
        return;
    }
    group->param = more;
    group->origin = attribute_room(
        r, node, group->origin, group->n_params, PARAMS_MAX, sizeof group->origin[0]);
    pair = &group->param[group->n_params++];
    pair->name = attribute_checked(r, node, "name", value_word);
    value = xml_attribute(node, "value"); /* an empty one means something to a policy */
    pair->value = value;
    group->origin[group->n_params - 1] =
        (struct site_origin){value, text_format("%s", r->file), xml_line(node)};
    if (pair->name != NULL && strcmp(pair->name, "fence") == 0) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<set>: a fence is not a setting: put <fence kind=\"…\"/> into the group; see "
            "baton-fencing(7)");
    }
    for (i = 0; i < group->n_params - 1; i++) {
        if (pair->name != NULL && group->param[i].name != NULL &&
            strcmp(group->param[i].name, pair->name) == 0) {
            report_add(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<set>: \"%s\" is set twice: keep one", pair->name);
        }
    }
}

static void read_policy(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *file = attribute_text(r, node, "file");
    const xmlNode *child;

    if (file != NULL) {
        attribute_replace(
            &group->policy_file, files_policy(r->file, file, xml_line(node), r->report));
        free(file);
    }
    group->memory_max = attribute_memory(r, node);
    group->instructions_max =
        (int)attribute_number(r, node, "instructions", INSTRUCTIONS_MIN, INSTRUCTIONS_MAX, 0);
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "set")) {
            read_set(r, child, group);
        }
    }
}

static void read_share(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *path = attribute_text(r, node, "path");

    if (path != NULL && path[0] != '/' && strncmp(path, "\\\\", 2) != 0) {
        attribute_report_wrong(
            r, node, "path", path,
            "an absolute path on the nodes, like /srv/mail or \\\\NAS\\mail");
    }
    attribute_replace(&group->share, path);
    attribute_replace(&group->share_user, attribute_text(r, node, "user"));
    attribute_replace(&group->share_secret, attribute_checked(r, node, "password", value_name));
}

/* What the group says itself comes first; where both say something else, nobody knows
 * which is meant. */
static void read_smartermail(
    const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *file = attribute_path(r, node, "failover-config");
    struct config_failover failover;
    const char *ip, *first;

    if (file == NULL || !smartermail_read(file, &failover, r->report)) {
        free(file);
        return;
    }
    ip = failover.failover_ip_address;
    group->enabled = failover.is_enabled;
    first = ip != NULL ? resources_default_address(r, node, group, ip) : NULL;
    if (first != NULL && !value_same_address(ip, first)) {
        report_add(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "group \"%s\": <address> says %s, but FailoverIPAddress in %s says %s: %s",
            group->name != NULL ? group->name : "?", first, file, ip,
            group->n_addresses > 1 ? "name that address first" : "make them equal");
    }
    if (group->share == NULL && failover.shared_system_files_path != NULL) {
        group->share = smartermail_share(failover.shared_system_files_path);
    }
    smartermail_fini(&failover);
    free(file);
}

static void read_fencing_tokens(
    const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *directory =
        attribute_flag(node, "keep", true) ? attribute_text(r, node, "directory") : strdup("");

    if (directory != NULL && directory[0] != 0 && directory[0] != '/' &&
        strncmp(directory + 1, ":\\", 2) != 0) {
        attribute_report_wrong(
            r, node, "directory", directory,
            "an absolute path on the nodes, like /var/lib/fencing-tokens or "
            "C:\\Baton\\fencing-tokens");
    }
    attribute_replace(&group->token_directory, directory);
}

static void read_group_child(
    const struct reader *r, const xmlNode *node, struct config_group *group)
{
    if (attribute_element_is(node, "resources")) {
        resources_parse(r, node, group);
    } else if (attribute_element_is(node, "require")) {
        resources_read_element(r, node, &group->requirement, &group->n_requirements);
    } else if (attribute_element_is(node, "fence")) {
        read_fence(r, node, group);
    } else if (attribute_element_is(node, "share")) {
        read_share(r, node, group);
    } else if (attribute_element_is(node, "fencing-tokens")) {
        read_fencing_tokens(r, node, group);
    } else if (attribute_element_is(node, "readiness")) {
        attribute_duration(r, node, "every", &group->ready_every_ms);
        group->ready_every_ms = attribute_flag(node, "enabled", true) ? group->ready_every_ms : 0;
    } else if (attribute_element_is(node, "gateway")) {
        attribute_replace(&group->gateway, attribute_checked(r, node, "address", value_address));
    } else if (attribute_element_is(node, "ping-host")) {
        read_ping_host(r, node, group);
    } else if (attribute_element_is(node, "policy")) {
        read_policy(r, node, group);
    } else if (attribute_element_is(node, "node")) {
        read_node(r, node, group);
    }
}

static int by_priority(const void *a, const void *b)
{
    const struct config_node *x = a, *y = b;

    return x->priority != y->priority ? x->priority - y->priority : x->line - y->line;
}

/* Without priorities, the order of the file is the order of preference. */
static void settle_priorities(const struct reader *r, struct config_group *group)
{
    int given = 0;

    for (int i = 0; i < group->n_nodes; i++) {
        given += group->node[i].priority != 0;
    }
    for (int i = 0; i < group->n_nodes; i++) {
        struct config_node *node = &group->node[i];

        if (given == 0) {
            node->priority = i + 1;
        } else if (node->priority == 0 && r->report->count == 0) {
            report_add(
                r->report, BATON_INVALID, r->file, node->line,
                "this <node> has no priority, but another one has: give one to all or to none");
        }
    }
    qsort(group->node, (size_t)group->n_nodes, sizeof group->node[0], by_priority);
}

static void read_group(const struct reader *r, const xmlNode *node)
{
    struct config *config = r->config;
    struct config_group *group,
        *more = attribute_room(
            r, node, config->group, config->n_groups, GROUPS_MAX, sizeof config->group[0]);
    const xmlNode *child;

    if (more == NULL) {
        return;
    }
    config->group = more;
    group = &config->group[config->n_groups++];
    group->file = strdup(r->file);
    group->text_hash = xml_hash(text_hash(TEXT_HASH, r->file), node);
    group->line = xml_line(node);
    group->enabled = true;
    group->ready_every_ms = CONFIG_READY_MS;
    group->name = attribute_checked(r, node, "name", value_name);
    group->ask = attribute_word(node, "failover", (const char *const[]){"auto", "ask"}, 2) == 1;
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        read_group_child(r, child, group);
    }
    for (child = attribute_next_element(node->children); child != NULL;
         child = attribute_next_element(child->next)) {
        if (attribute_element_is(child, "smartermail")) {
            read_smartermail(r, child, group);
        }
    }
    resources_list_addresses(group);
    settle_priorities(r, group);
}

/* ---- The whole ---- */

static void read_secret(const struct reader *r, const xmlNode *node)
{
    struct config *config = r->config;
    struct config_secret *secret,
        *more = attribute_room(
            r, node, config->secret, config->n_secrets, SECRETS_MAX, sizeof config->secret[0]);
    int i;

    if (more == NULL) {
        return;
    }
    config->secret = more;
    secret = &config->secret[config->n_secrets++];
    secret->name = attribute_checked(r, node, "name", value_name);
    secret->file = attribute_file(r, node, "file", FILES_SECRET);
    for (i = 0; i < config->n_secrets - 1; i++) {
        if (secret->name != NULL && config->secret[i].name != NULL &&
            strcmp(config->secret[i].name, secret->name) == 0) {
            report_add(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<secret>: two are named \"%s\": rename one", secret->name);
        }
    }
}

static void read_log(const xmlNode *node, struct config *config)
{
    static const char *const to[] = {"stderr", "syslog", "journald"};
    static const char *const levels[] = {"debug", "info", "warning", "alert"};
    int word = attribute_word(node, "to", to, 3);

    config->log_to = word >= 0 ? (enum config_log_to)word : config->log_to;
    word = attribute_word(node, "level", levels, 4);
    config->log_level = word >= 0 ? word : config->log_level;
}

static void read_child(const struct reader *r, const xmlNode *node)
{
    struct config *config = r->config;

    if (attribute_element_is(node, "daemon")) {
        attribute_replace(&config->user, attribute_checked(r, node, "user", value_user));
    } else if (attribute_element_is(node, "state")) {
        attribute_replace(&config->state_directory, attribute_path(r, node, "directory"));
        attribute_duration(r, node, "keep", &config->keep_ms);
    } else if (attribute_element_is(node, "control")) {
        attribute_replace(&config->control_socket, attribute_path(r, node, "socket"));
    } else if (attribute_element_is(node, "api")) {
        api_read(r, node);
    } else if (attribute_element_is(node, "log")) {
        read_log(node, config);
    } else if (attribute_element_is(node, "lua")) {
        attribute_replace(
            &config->lua_directory, attribute_file(r, node, "directory", FILES_FOLDER));
    } else if (attribute_element_is(node, "hooks")) {
        attribute_replace(
            &config->hooks_directory, attribute_file(r, node, "directory", FILES_FOLDER));
        attribute_replace(&config->hooks_user, attribute_checked(r, node, "user", value_user));
        attribute_duration(r, node, "deadline", &config->hooks_deadline_ms);
    } else if (attribute_element_is(node, "secret")) {
        read_secret(r, node);
    } else if (attribute_element_is(node, "peers")) {
        peers_read(r, node);
    } else if (attribute_element_is(node, "controllers")) {
        controllers_read(r, node);
    } else if (attribute_element_is(node, "group")) {
        read_group(r, node);
    }
}

void read_user(const xmlDoc *doc)
{
    const xmlNode *node =
        attribute_next_element(xmlDocGetRootElement((xmlDoc *)(uintptr_t)doc)->children);

    for (; node != NULL; node = attribute_next_element(node->next)) {
        char *user = attribute_element_is(node, "daemon") ? xml_attribute(node, "user") : NULL;

        if (user != NULL) {
            trust_also(user);
        }
        free(user);
    }
}

static bool has_peers(const xmlNode *root)
{
    const xmlNode *node = attribute_next_element(root->children);

    while (node != NULL && !attribute_element_is(node, "peers")) {
        node = attribute_next_element(node->next);
    }
    return node != NULL;
}

void read_part(const xmlDoc *doc, const char *file, struct config *config, struct report *report)
{
    const xmlNode *root = xmlDocGetRootElement((xmlDoc *)(uintptr_t)doc), *node;
    const struct reader r = {file, config, report, config->peers != NULL};

    if (attribute_element_is(root, "group")) {
        read_group(&r, root);
        return;
    }
    for (node = attribute_next_element(root->children); node != NULL;
         node = attribute_next_element(node->next)) {
        if (attribute_element_is(node, "group") || attribute_element_is(node, "secret")) {
            read_child(&r, node);
        } else {
            report_add(
                report, BATON_INVALID, file, xml_line(node),
                "a file in conf.d holds only <group> and <secret>: move <%s> to %s", node->name,
                config->file);
        }
    }
}

/* The default policy is installed beside the Lua library, which <lua> may name after the groups. */
static void settle_policy(
    const struct config *config, struct config_group *group, struct report *report)
{
    char *beside;

    if (group->policy_file != NULL || report->count > 0) {
        return;
    }
    if (group->n_resources == 0) {
        report_add(
            report, BATON_INVALID, group->file, group->line,
            "group \"%s\" has nothing to run: add <resources>, or a <policy file=> that names them",
            group->name);
        return;
    }
    beside = text_format("%s/../policies/default.lua", config->lua_directory);
    group->policy_file = realpath(beside, NULL);
    free(beside);
    if (group->policy_file == NULL) {
        group->policy_file = strdup(BATON_DATA_DIR "/policies/default.lua");
    } else {
        files_check(
            FILES_READABLE, "the default policy", group->policy_file, group->file, group->line,
            report);
    }
}

void read_config(const xmlDoc *doc, const char *file, struct config *config, struct report *report)
{
    const xmlNode *root = xmlDocGetRootElement((xmlDoc *)(uintptr_t)doc), *node;
    const struct reader r = {file, config, report, has_peers(root)};
    int i;

    if (attribute_element_is(root, "group")) {
        report_add(
            report, BATON_INVALID, file, xml_line(root),
            "the outermost element is <group>, not <baton>: put this file into conf.d, and name "
            "the configuration beside that folder");
        return;
    }
    for (node = attribute_next_element(root->children); node != NULL;
         node = attribute_next_element(node->next)) {
        read_child(&r, node);
    }
    conf_d_read(config, report);
    if (config->n_groups == 0 && report->count == 0) {
        report_add(
            report, BATON_INVALID, file, xml_line(root),
            "<baton> needs a <group>: add it here, or as a file in conf.d");
    }
    for (i = 0; i < config->n_groups; i++) {
        settle_policy(config, &config->group[i], report);
    }
    config->secret_name = calloc((size_t)config->n_secrets + 1, sizeof config->secret_name[0]);
    for (i = 0; i < config->n_secrets; i++) {
        config->secret_name[i] = config->secret[i].name;
    }
}
