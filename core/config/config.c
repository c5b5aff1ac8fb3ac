#include "config/config.h"
#include "base/text.h"

#include "base/text.h"
#include "config/api.h"
#include "config/controllers.h"
#include "config/peers.h"
#include "config/read.h"
#include "config/resources.h"
#include "config/winrm.h"
#include "config/xml/schema.h"
#include "config/xml/xml.h"
#include "engine/world.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>

static struct config *with_defaults(const char *file)
{
    struct config *config = calloc(1, sizeof *config);

    config->file = strdup(file);
    config->state_directory = strdup("/var/lib/baton");
    config->control_socket = strdup("/run/baton/control.sock");
    config->lua_directory = strdup(BATON_DATA_DIR "/lua");
    config->hooks_directory = strdup("/etc/baton/hooks");
    config->hooks_deadline_ms = 10000;
    config->log_level = WORLD_INFO;
    config->keep_ms = 7 * INT64_C(86400000);
    api_defaults(&config->api);
    return config;
}

/* If the configuration doesn't say so, the unit of batond does; else it lies where the journal is.
 */
static void place_guardian(struct config *config)
{
    struct config_peers *peers = config->peers;
    const char *unit = getenv("BATON_GUARDIAN_SOCKET");

    if (peers != NULL && peers->guardian_socket == NULL) {
        peers->guardian_socket =
            unit != NULL ? strdup(unit) : text_format("%s/guardian.sock", config->state_directory);
    }
}

static enum baton_err load_config_file(
    const char *file, bool here, const char *self, struct config **out, struct baton_error *error)
{
    struct report report = {.acts = here};
    struct config *config = with_defaults(file);
    xmlDoc *doc = xml_read(file, &report);
    enum baton_err err;

    *out = NULL;
    if (doc != NULL) {
        read_user(doc);
        /* Who can write it decides what runs as root on every node. */
        files_check(FILES_READABLE, "this file", file, file, 0, &report);
        schema_explain(doc, file, &report);
        read_config(doc, file, config, &report);
        place_guardian(config);
        peers_settle(config, here, self, &report);
        controllers_settle(config, here, self, &report);
        check_config(config, &report);
        check_defaults(config, &report);
        schema_validate(doc, file, &report);
    }
    xmlFreeDoc(doc);
    err = report_end(&report, error);
    report_fini(&report);
    if (err != BATON_OK) {
        config_free(config);
        return err;
    }
    *out = config;
    return BATON_OK;
}

enum baton_err config_load(const char *file, struct config **out, struct baton_error *error)
{
    return load_config_file(file, false, NULL, out, error);
}

enum baton_err config_load_as(
    const char *file, const char *self, struct config **out, struct baton_error *error)
{
    return load_config_file(file, true, self, out, error);
}

static void node_fini(struct config_node *node)
{
    free(node->name);
    free(node->address);
    free(node->ssh.user);
    free(node->ssh.identity);
    free(node->ssh.known_hosts);
    free(node->ssh.config);
    free(node->ssh.host);
    winrm_fini(node);
}

static void group_fini(struct config_group *group)
{
    int i;

    for (i = 0; i < group->n_nodes; i++) {
        node_fini(&group->node[i]);
    }
    for (i = 0; i < group->n_hosts; i++) {
        node_fini(&group->host[i]);
    }
    free(group->host);
    resources_free(group);
    for (i = 0; i < group->n_ping_hosts; i++) {
        free(group->ping_host[i]);
    }
    for (i = 0; i < group->n_params; i++) {
        free((char *)(uintptr_t)group->param[i].name);
        free((char *)(uintptr_t)group->param[i].value);
        free(group->origin[i].file);
    }
    free(group->origin);
    free(group->param);
    free(group->name);
    free(group->file);
    free(group->share);
    free(group->share_user);
    free(group->share_secret);
    free(group->token_directory);
    free(group->gateway);
    free(group->policy_file);
}

void config_free(struct config *config)
{
    int i;

    if (config == NULL) {
        return;
    }
    for (i = 0; i < config->n_groups; i++) {
        group_fini(&config->group[i]);
    }
    for (i = 0; i < config->n_secrets; i++) {
        free(config->secret[i].name);
        free(config->secret[i].file);
    }
    peers_free(config->peers);
    controllers_free(config->pool);
    api_fini(&config->api);
    free(config->group);
    free(config->secret);
    free(config->secret_name);
    free(config->file);
    free(config->state_directory);
    free(config->control_socket);
    free(config->lua_directory);
    free(config->hooks_directory);
    free(config->hooks_user);
    free(config->user);
    free(config);
}

#define TRANSPORT_NAME(ID, name) #name,
const char *const config_transport_names[] = {CONFIG_TRANSPORTS(TRANSPORT_NAME) "peer"};

const struct config_group *config_find_group(const struct config *config, const char *name)
{
    int index = config != NULL && name != NULL
                    ? names_find(NAMES_OF(config->group, config->n_groups), name)
                    : -1;

    return index >= 0 ? &config->group[index] : NULL;
}

const struct config_node *config_find_node(const struct config_group *group, const char *name)
{
    int index = group != NULL && name != NULL ? names_find(NODES_OF(group), name) : -1;

    if (index >= 0) {
        return &group->node[index];
    }
    index = group != NULL && name != NULL ? names_find(NAMES_OF(group->host, group->n_hosts), name)
                                          : -1;
    return index >= 0 ? &group->host[index] : NULL;
}

bool config_uses_sudo(const struct config_group *group, const struct config_node *node)
{
    int index = names_find(NAMES_OF(group->param, group->n_params), "sudo");

    return index >= 0 && strcmp(group->param[index].value, "false") != 0 &&
           config_node_can_sudo(node);
}

bool config_is_ours(const struct config *config, const struct config_group *group)
{
    return group->enabled && (config->peers == NULL || group->self != GROUP_NOBODY);
}

bool config_keeps_tokens(const struct config *config, const struct config_group *group)
{
    return config->peers == NULL &&
           (group->token_directory == NULL || group->token_directory[0] != '\0');
}

char *config_token_directory(
    const struct config *config, const struct config_group *group, const struct config_node *node)
{
    if (group->token_directory != NULL) {
        return strdup(group->token_directory);
    }
    if (node->transport == CONFIG_LOCAL) {
        return text_format("%s/fencing-tokens", config->state_directory);
    }
    /* Root writes it, so it is not below /var/lib/baton, which belongs to the daemon's user on a
     * node that has Baton installed. */
    return strdup(
        config_node_is_windows(node) ? "C:\\ProgramData\\Baton\\fencing-tokens"
                                     : "/var/lib/baton-fencing-tokens");
}

static uint32_t hash_token_directory(
    const struct config *config, const struct config_group *group, const struct config_node *node)
{
    char *directory = config_token_directory(config, group, node);
    uint64_t hash = text_hash(TEXT_HASH, directory);

    free(directory);
    return (uint32_t)(hash ^ hash >> 32);
}

/* A node at a loopback address is reached through a forwarded port, so that does not count. */
bool config_is_own_address(const char *text)
{
    struct ifaddrs *all = NULL;
    struct in6_addr wanted;
    int family = text != NULL && strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    bool found = false;

    if (text == NULL || strncmp(text, "127.", 4) == 0 || strcmp(text, "::1") == 0 ||
        inet_pton(family, text, &wanted) != 1 || getifaddrs(&all) != 0) {
        return false;
    }
    for (const struct ifaddrs *each = all; each != NULL && !found; each = each->ifa_next) {
        const void *own = each->ifa_addr;

        if (own != NULL && each->ifa_addr->sa_family == family) {
            found = family == AF_INET ? memcmp(
                                            &((const struct sockaddr_in *)own)->sin_addr, &wanted,
                                            sizeof(struct in_addr)) == 0
                                      : memcmp(
                                            &((const struct sockaddr_in6 *)own)->sin6_addr, &wanted,
                                            sizeof wanted) == 0;
        }
    }
    freeifaddrs(all);
    return found;
}

void config_site(const struct config *config, const struct config_group *group, struct site *site)
{
    int i;

    memset(site, 0, sizeof *site);
    site->group = group->name;
    if (config->peers != NULL && group->n_nodes > 0) {
        site->self = group->node[group->self != GROUP_NOBODY ? group->self : 0].name;
    }
    site->ask = group->ask;
    site->shared = config->pool != NULL;
    site->floating = group->floating;
    site->interface = group->interface;
    site->n_further = group->n_addresses > 0 ? group->n_addresses - 1 : 0;
    site->further = group->address + 1;
    site->n_resources = group->n_resources;
    site->resource = group->resource;
    site->n_requirements = group->n_requirements;
    site->requirement = group->requirement;
    site->n_fences = group->n_fences;
    site->fence = group->fence;
    site->share = group->share;
    site->gateway = group->gateway;
    site->n_ping_hosts = group->n_ping_hosts;
    for (i = 0; i < group->n_ping_hosts; i++) {
        site->ping_host[i] = group->ping_host[i];
    }
    site->n_nodes = group->n_nodes;
    for (i = 0; i < group->n_nodes; i++) {
        const struct config_node *node = &group->node[i];

        site->node[i].name = node->name;
        site->node[i].address = node->address;
        site->node[i].priority = node->priority;
        site->node[i].way = config_node_endpoint_hash(node);
        site->token_directory[i] = hash_token_directory(config, group, node);
        site->node[i].transport =
            node->ssh.powershell ? "ssh-powershell" : config_transport_names[node->transport];
        site->node[i].login_port =
            node->transport == CONFIG_WINRM ? winrm_port(node) : node->ssh.port;
        site->is_controller[i] =
            config->peers == NULL && config->pool == NULL &&
            (node->transport == CONFIG_LOCAL ||
             (!config_node_is_windows(node) && config_is_own_address(node->address)));
        site->node[i].identity = node->transport == CONFIG_SSH ? node->ssh.identity : NULL;
        if (node->transport == CONFIG_SSH && !node->ssh.powershell) {
            site->ssh_user[i] = node->ssh.user != NULL ? node->ssh.user : "";
        }
    }
    site->n_params = group->n_params;
    site->param = group->param;
    site->n_origins = group->n_params;
    site->origin = group->origin;
    site->n_secrets = config->n_secrets;
    site->secret = config->secret_name;
}

uint32_t config_node_endpoint_hash(const struct config_node *node)
{
    uint64_t hash = text_hash(TEXT_HASH + (uint64_t)node->transport, node->address);

    hash = text_hash(hash * 65537 + (uint64_t)node->ssh.port, node->ssh.host);
    hash = text_hash(hash * 65537 + (uint64_t)node->winrm.port, node->winrm.host);
    return (uint32_t)(hash ^ hash >> 32);
}
