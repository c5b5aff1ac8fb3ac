/* Converts the XML document to a struct config. Continues after an error, to find all errors. */
#include "config/read.h"

#include "base/text.h"
#include "config/xml/attribute.h"
#include "config/xml/value.h"
#include "config/xml/xml.h"

#include <stdlib.h>
#include <string.h>

#define INSTRUCTIONS_MIN 1000
#define INSTRUCTIONS_MAX 1000000000
#define GROUPS_MAX       40000
#define SECRETS_MAX      64
#define PARAMS_MAX       64
#define HOSTS_MAX        64

/* ---- Nodes ---- */

static void read_ssh(const struct reader *r, const xmlNode *node, struct config_node *to)
{
    to->ssh.user = attribute_get_validated(r, node, "user", value_is_user_name);
    to->ssh.port = (int)attribute_get_number(r, node, "port", 1, 65535, 0);
    to->ssh.identity = attribute_get_trusted_path(r, node, "identity", TRUST_SECRET);
    to->ssh.known_hosts = attribute_get_trusted_path(r, node, "known-hosts", TRUST_FILE);
    to->ssh.config = attribute_get_trusted_path(r, node, "config", TRUST_FILE);
    to->ssh.host = attribute_get_validated(r, node, "host", value_is_host);
    to->ssh.powershell =
        attribute_get_choice(node, "shell", (const char *const[]){"sh", "powershell"}, 2) == 1;
}

static void read_node(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    struct config_node *to;
    const xmlNode *child = NULL;
    int transports = 0;

    if (group->n_nodes == GROUP_NODES_MAX) {
        report_add_error(
            r->report, BATON_LIMIT, r->file, xml_line(node),
            "the group has more than %d <node> elements: remove some", GROUP_NODES_MAX);
        return;
    }
    to = &group->node[group->n_nodes++];
    to->line = xml_line(node);
    to->name = attribute_get_validated(r, node, "name", value_is_name);
    to->address = attribute_get_validated(r, node, "address", value_is_unicast);
    to->priority = (int)attribute_get_number(r, node, "priority", 1, 1000, 0);
    while ((child = xml_next_child(node, child, NULL)) != NULL) {
        for (int i = 0; i < CONFIG_TRANSPORT_COUNT; i++) {
            if (xml_is_element(child, config_transport_names[i])) {
                to->transport = (enum config_transport)i;
                transports++;
            }
        }
        if (xml_is_element(child, "ssh")) {
            read_ssh(r, child, to);
        } else if (xml_is_element(child, "winrm")) {
            winrm_read_config(r, child, to);
        } else if (xml_is_element(child, "attribute")) {
            resources_read_attribute(r, child, to->name, group);
        }
    }
    if (transports != 1) {
        report_add_error(
            r->report, BATON_INVALID, r->file, to->line,
            "<node> \"%s\" needs exactly one transport, <ssh/>, <winrm/> or <local/>, and has %s",
            to->name != NULL ? to->name : "?", transports == 0 ? "none" : "more than one");
    }
}

/* ---- Fences ---- */

static void read_fence_host(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    struct config_node *to,
        *more = attribute_grow_array(r, node, group->host, group->n_hosts, HOSTS_MAX, sizeof *more);
    const xmlNode *child = NULL;

    if (more == NULL) {
        return;
    }
    group->host = more;
    to = &group->host[group->n_hosts++];
    to->line = xml_line(node);
    to->name = attribute_get_validated(r, node, "name", value_is_name);
    to->address = attribute_get_validated(r, node, "address", value_is_unicast);
    to->transport = CONFIG_WINRM;
    while ((child = xml_next_child(node, child, "winrm")) != NULL) {
        winrm_read_config(r, child, to);
    }
}

static void read_fence(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    const xmlNode *child = NULL;

    resources_read_element(r, node, &group->fence, &group->n_fences);
    while ((child = xml_next_child(node, child, "host")) != NULL) {
        read_fence_host(r, child, group);
    }
}

/* ---- Groups ---- */

static void read_ping_host(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *address = attribute_get_validated(r, node, "address", value_is_unicast);
    int port = (int)attribute_get_number(r, node, "port", 1, 65535, 0);

    if (group->n_ping_hosts == SITE_PING_HOSTS_MAX) {
        report_add_error(
            r->report, BATON_LIMIT, r->file, xml_line(node),
            "the group has more than %d <ping-host> elements: remove some", SITE_PING_HOSTS_MAX);
    } else if (address != NULL && port != 0) {
        group->ping_host[group->n_ping_hosts++] = config_adopt_text(
            r->config,
            text_format_alloc(strchr(address, ':') != NULL ? "[%s]:%d" : "%s:%d", address, port));
    }
}

static void read_setting(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    struct world_pair *pair,
        *more = attribute_grow_array(
            r, node, group->param, group->n_params, PARAMS_MAX, sizeof group->param[0]);

    if (more == NULL) {
        return;
    }
    group->param = more;
    group->origin = attribute_grow_array(
        r, node, group->origin, group->n_params, PARAMS_MAX, sizeof group->origin[0]);
    pair = &group->param[group->n_params++];
    pair->name = attribute_get_validated(r, node, "name", value_is_identifier);
    pair->value = attribute_get_raw(r, node, "value"); /* an empty value is valid here */
    group->origin[group->n_params - 1] =
        (struct site_origin){pair->value, group->file, xml_line(node)};
    if (pair->name != NULL && strcmp(pair->name, "fence") == 0) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "<set>: a fence is not a setting: put <fence kind=\"…\"/> into the group; see "
            "baton-fencing(7)");
    }
    for (int i = 0; pair->name != NULL && i < group->n_params - 1; i++) {
        struct world_pair *earlier = &group->param[i];

        if (earlier->name == NULL || strcmp(earlier->name, pair->name) != 0) {
            continue;
        }
        if (strcmp(pair->name, "accepted") == 0 && earlier->value != NULL && pair->value != NULL) {
            /* The wizard writes this list, and the advice of a check says to add to it. */
            earlier->value = config_adopt_text(
                r->config, text_format_alloc("%s,%s", earlier->value, pair->value));
            group->origin[i].value = earlier->value;
            group->n_params--;
        } else {
            report_add_error(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<set>: \"%s\" is set twice: keep one", pair->name);
        }
    }
}

static void read_policy(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *file = attribute_get_text(r, node, "file");
    const xmlNode *child = NULL;

    if (file != NULL) {
        file = config_adopt_text(r->config, files_find_in_checkout(r->config, file));
        group->policy_file = config_adopt_text(
            r->config, files_find_policy(r->file, file, xml_line(node), r->report));
    }
    group->memory_max = attribute_get_memory(r, node);
    group->instructions_max =
        (int)attribute_get_number(r, node, "instructions", INSTRUCTIONS_MIN, INSTRUCTIONS_MAX, 0);
    while ((child = xml_next_child(node, child, "set")) != NULL) {
        read_setting(r, child, group);
    }
}

static void read_share(const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *path = attribute_get_text(r, node, "path");

    if (path != NULL && path[0] != '/' && strncmp(path, "\\\\", 2) != 0) {
        attribute_report_invalid(
            r, node, "path", path,
            "an absolute path on the nodes, like /srv/mail or \\\\NAS\\mail");
    }
    attribute_override(&group->share, path);
    attribute_override(&group->share_user, attribute_get_text(r, node, "user"));
    attribute_override(
        &group->share_secret, attribute_get_validated(r, node, "password", value_is_name));
}

/* Reads SmarterMail's failoverConfig.xml. The group's own settings take precedence, but a floating
 * address that contradicts the file is an error. */
static void read_smartermail(
    const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *file = attribute_get_path(r, node, "failover-config");
    struct config_failover failover;
    const char *ip, *first;

    if (file == NULL || !smartermail_read_config(file, &failover, r->report)) {
        return;
    }
    ip = failover.failover_ip_address;
    group->enabled = group->enabled && failover.is_enabled;
    first = ip != NULL ? resources_set_default_ip(r, node, group, ip) : NULL;
    if (first != NULL && !value_is_same_address(ip, first)) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node),
            "group \"%s\": <address> says %s, but FailoverIPAddress in %s says %s: %s",
            group->name != NULL ? group->name : "?", first, file, ip,
            group->n_addresses > 1 ? "name that address first" : "make them equal");
    }
    if (group->share == NULL && failover.shared_system_files_path != NULL) {
        group->share =
            config_adopt_text(r->config, smartermail_share_path(failover.shared_system_files_path));
    }
    smartermail_fini(&failover);
}

static void read_fencing_tokens(
    const struct reader *r, const xmlNode *node, struct config_group *group)
{
    char *directory = attribute_get_flag(node, "keep", true)
                          ? attribute_get_text(r, node, "directory")
                          : config_copy_text(r->config, "");

    if (directory != NULL && directory[0] != 0 && directory[0] != '/' &&
        strncmp(directory + 1, ":\\", 2) != 0) {
        attribute_report_invalid(
            r, node, "directory", directory,
            "an absolute path on the nodes, like /var/lib/fencing-tokens or "
            "C:\\Program Files\\fencing-tokens");
    }
    attribute_override(&group->token_directory, directory);
}

static void read_group_child(
    const struct reader *r, const xmlNode *node, struct config_group *group)
{
    if (xml_is_element(node, "resources")) {
        resources_read_config(r, node, group);
    } else if (xml_is_element(node, "require")) {
        resources_read_element(r, node, &group->requirement, &group->n_requirements);
    } else if (xml_is_element(node, "fence")) {
        read_fence(r, node, group);
    } else if (xml_is_element(node, "share")) {
        read_share(r, node, group);
    } else if (xml_is_element(node, "fencing-tokens")) {
        read_fencing_tokens(r, node, group);
    } else if (xml_is_element(node, "readiness")) {
        attribute_get_duration(r, node, "every", &group->ready_every_ms);
        group->ready_every_ms =
            attribute_get_flag(node, "enabled", true) ? group->ready_every_ms : 0;
    } else if (xml_is_element(node, "gateway")) {
        attribute_override(
            &group->gateway, attribute_get_validated(r, node, "address", value_is_unicast));
    } else if (xml_is_element(node, "ping-host")) {
        read_ping_host(r, node, group);
    } else if (xml_is_element(node, "policy")) {
        read_policy(r, node, group);
    } else if (xml_is_element(node, "node")) {
        read_node(r, node, group);
    }
}

static int compare_by_priority(const void *a, const void *b)
{
    const struct config_node *x = a, *y = b;

    return x->priority != y->priority ? x->priority - y->priority : x->line - y->line;
}

void config_sort_by_priority(struct config_group *group)
{
    qsort(group->node, (size_t)group->n_nodes, sizeof group->node[0], compare_by_priority);
}

/* Sorts the nodes by priority. Without priorities, the file order is the order of preference. */
static void sort_nodes(const struct reader *r, struct config_group *group)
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
            report_add_error(
                r->report, BATON_INVALID, r->file, node->line,
                "this <node> has no priority, but another one has: give one to all or to none");
        }
    }
    config_sort_by_priority(group);
}

static void read_group(const struct reader *r, const xmlNode *node)
{
    struct config *config = r->config;
    struct config_group *group,
        *more = attribute_grow_array(
            r, node, config->group, config->n_groups, GROUPS_MAX, sizeof config->group[0]);
    const xmlNode *child = NULL;

    if (more == NULL) {
        return;
    }
    config->group = more;
    group = &config->group[config->n_groups++];
    group->file = config_copy_text(config, r->file);
    group->text_hash = xml_hash_element(text_hash(TEXT_HASH, r->file), node);
    group->content_hash = xml_hash_content(node);
    group->line = xml_line(node);
    group->awaits = attribute_get_text(r, node, "awaits");
    group->enabled = group->awaits == NULL;
    group->ready_every_ms = CONFIG_READY_MS;
    group->name = attribute_get_validated(r, node, "name", value_is_name);
    group->ask =
        attribute_get_choice(node, "failover", (const char *const[]){"auto", "ask"}, 2) == 1;
    while ((child = xml_next_child(node, child, NULL)) != NULL) {
        read_group_child(r, child, group);
    }
    while ((child = xml_next_child(node, child, "smartermail")) != NULL) {
        read_smartermail(r, child, group);
    }
    resources_list_addresses(config, group);
    sort_nodes(r, group);
}

/* ---- Top-level elements ---- */

static void read_secret(const struct reader *r, const xmlNode *node)
{
    struct config *config = r->config;
    struct config_secret *secret,
        *more = attribute_grow_array(
            r, node, config->secret, config->n_secrets, SECRETS_MAX, sizeof config->secret[0]);

    if (more == NULL) {
        return;
    }
    config->secret = more;
    secret = &config->secret[config->n_secrets++];
    secret->name = attribute_get_validated(r, node, "name", value_is_name);
    secret->file = attribute_get_trusted_path(r, node, "file", TRUST_SECRET);
    for (int i = 0; i < config->n_secrets - 1; i++) {
        if (secret->name != NULL && config->secret[i].name != NULL &&
            strcmp(config->secret[i].name, secret->name) == 0) {
            report_add_error(
                r->report, BATON_INVALID, r->file, xml_line(node),
                "<secret>: two secrets are named \"%s\": rename one", secret->name);
        }
    }
}

static void read_log(const xmlNode *node, struct config *config)
{
    static const char *const to[] = {"stderr", "syslog", "journald"};
    static const char *const levels[] = {"debug", "info", "warning", "alert"};
    int word = attribute_get_choice(node, "to", to, 3);

    config->log_to = word >= 0 ? (enum config_log_to)word : config->log_to;
    word = attribute_get_choice(node, "level", levels, 4);
    config->log_level = word >= 0 ? word : config->log_level;
}

static void read_root_child(const struct reader *r, const xmlNode *node)
{
    struct config *config = r->config;

    if (xml_is_element(node, "daemon")) {
        attribute_override(
            &config->user, attribute_get_validated(r, node, "user", value_is_user_name));
    } else if (xml_is_element(node, "state")) {
        attribute_override(&config->state_directory, attribute_get_path(r, node, "directory"));
        attribute_get_duration(r, node, "keep", &config->keep_ms);
    } else if (xml_is_element(node, "control")) {
        attribute_override(&config->control_socket, attribute_get_path(r, node, "socket"));
    } else if (xml_is_element(node, "api")) {
        api_read_config(r, node);
    } else if (xml_is_element(node, "notify")) {
        notify_read_config(r, node);
    } else if (xml_is_element(node, "log")) {
        read_log(node, config);
    } else if (xml_is_element(node, "lua")) {
        attribute_override(
            &config->lua_directory,
            attribute_get_trusted_path(r, node, "directory", TRUST_DIRECTORY));
    } else if (xml_is_element(node, "hooks")) {
        attribute_override(
            &config->hooks_directory,
            attribute_get_trusted_path(r, node, "directory", TRUST_DIRECTORY));
        attribute_override(
            &config->hooks_user, attribute_get_validated(r, node, "user", value_is_user_name));
        attribute_get_duration(r, node, "deadline", &config->hooks_deadline_ms);
        config->api.admits_hooks = attribute_get_raw(r, node, "role") != NULL;
        config->api.hooks_user = config->hooks_user;
    } else if (xml_is_element(node, "secret")) {
        read_secret(r, node);
    } else if (xml_is_element(node, "controllers")) {
        controllers_read_config(r, node);
    } else if (xml_is_element(node, "group")) {
        read_group(r, node);
    }
}

void read_daemon_user(const xmlDoc *doc)
{
    const xmlNode *root = xmlDocGetRootElement((xmlDoc *)(uintptr_t)doc), *node = NULL;

    while ((node = xml_next_child(root, node, "daemon")) != NULL) {
        char *user = xml_copy_attribute(node, "user");

        if (user != NULL) {
            trust_set_service_user(user);
        }
        free(user);
    }
}

void read_included_document(
    const xmlDoc *doc, const char *file, struct config *config, struct report *report)
{
    const xmlNode *root = xmlDocGetRootElement((xmlDoc *)(uintptr_t)doc), *node = NULL;
    const struct reader r = {file, config, report};

    if (xml_is_element(root, "group")) {
        read_group(&r, root);
        return;
    }
    while ((node = xml_next_child(root, node, NULL)) != NULL) {
        if (xml_is_element(node, "group") || xml_is_element(node, "secret")) {
            read_root_child(&r, node);
        } else {
            report_add_error(
                report, BATON_INVALID, file, xml_line(node),
                "a file in conf.d holds only <group> and <secret>: move <%s> to %s", node->name,
                config->file);
        }
    }
}

/* Gives a group without <policy> the default policy, which is installed beside the Lua library.
 * Runs last, because <lua> may follow the groups in the file. */
static void set_default_policy(
    struct config *config, struct config_group *group, struct report *report)
{
    char *path;

    if (group->policy_file != NULL || report->count > 0) {
        return;
    }
    if (group->n_resources == 0) {
        report_add_error(
            report, BATON_INVALID, group->file, group->line,
            "group \"%s\" has nothing to run: add <resources>, or a <policy file=> that names them",
            group->name);
        return;
    }
    path = text_format_alloc("%s/../policies/default.lua", config->lua_directory);
    group->policy_file = config_adopt_text(config, realpath(path, NULL));
    free(path);
    if (group->policy_file == NULL) {
        group->policy_file = config_adopt_text(config, config_shipped_path("policies/default.lua"));
    } else {
        files_check_permissions(
            TRUST_LOOSE, "the default policy", group->policy_file, group->file, group->line,
            report);
    }
}

void read_config(const xmlDoc *doc, const char *file, struct config *config, struct report *report)
{
    const xmlNode *root = xmlDocGetRootElement((xmlDoc *)(uintptr_t)doc), *node = NULL;
    const struct reader r = {file, config, report};

    if (xml_is_element(root, "group")) {
        report_add_error(
            report, BATON_INVALID, file, xml_line(root),
            "the outermost element is <group>, not <baton>: put this file into conf.d, and pass "
            "the main configuration file instead");
        return;
    }
    while ((node = xml_next_child(root, node, NULL)) != NULL) {
        read_root_child(&r, node);
    }
    conf_d_read(config, report);
    for (int i = 0; i < config->n_groups; i++) {
        set_default_policy(config, &config->group[i], report);
    }
    config->secret_name =
        config_realloc(config, NULL, (size_t)config->n_secrets * sizeof config->secret_name[0]);
    for (int i = 0; i < config->n_secrets; i++) {
        config->secret_name[i] = config->secret[i].name;
    }
}
