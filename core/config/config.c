#include "config/config.h"
#include "base/text.h"
#include "config/read.h"
#include "config/snapshot.h"
#include "config/xml/schema.h"
#include "config/xml/xml.h"
#include "engine/world.h"

#include "base/spelling.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

/* The header of an allocation that a configuration owns. Its size keeps malloc's alignment. */
struct config_block {
    struct config_block *prev, *next;
};

void *config_realloc(struct config *config, void *block, size_t size)
{
    struct config_block *head = block != NULL ? (struct config_block *)block - 1 : NULL;

    if (head != NULL) {
        DL_DELETE(config->blocks, head);
    }
    /* cppcheck-suppress memleakOnRealloc ; a failed allocation ends the program */
    head = realloc(head, sizeof *head + size);
    DL_APPEND(config->blocks, head);
    return head + 1;
}

char *config_copy_text(struct config *config, const char *text)
{
    size_t size = text != NULL ? strlen(text) + 1 : 0;

    return text != NULL ? memcpy(config_realloc(config, NULL, size), text, size) : NULL;
}

char *config_adopt_text(struct config *config, char *text)
{
    char *copy = config_copy_text(config, text);

    free(text);
    return copy;
}

void config_free(struct config *config)
{
    if (config == NULL) {
        return;
    }
    snapshot_free(config->snapshot);
    while (config->blocks != NULL) {
        struct config_block *head = config->blocks;

        config->blocks = head->next;
        free(head);
    }
    free(config);
}

static struct config *create_default_config(const char *file)
{
    struct config *config = calloc(1, sizeof *config);

    config->file = config_copy_text(config, file);
    config->state_directory = config_copy_text(config, CONFIG_STATE_DIRECTORY);
    config->control_socket = config_copy_text(config, "/run/baton/control.sock");
    config->lua_directory = config_adopt_text(config, config_shipped_path("lua"));
    config->hooks_directory = config_copy_text(config, "/etc/baton/hooks");
    config->hooks_deadline_ms = 10000;
    config->log_level = WORLD_INFO;
    config->keep_ms = 7 * INT64_C(86400000);
    config->api.enabled = true;
    config->api.address = config_copy_text(config, "127.0.0.1");
    config->api.port = CONFIG_API_PORT;
    return config;
}

xmlDoc *config_parse_source(struct config *config, const char *file, struct report *report)
{
    xmlChar *text = NULL;
    xmlDoc *doc;
    int size;

    for (int i = 0; config->is_copy && i < config->n_sources; i++) {
        if (strcmp(config->source[i].file, file) == 0) {
            return xml_parse(config->source[i].text, strlen(config->source[i].text), file, report);
        }
    }
    doc = xml_parse_file(file, report);
    if (doc != NULL) {
        xmlDocDumpMemoryEnc(doc, &text, &size, "UTF-8");
        config->source = config_realloc(
            config, config->source, (size_t)(config->n_sources + 1) * sizeof config->source[0]);
        config->source[config->n_sources++] =
            (struct config_source){config_adopt_text(config, files_resolve_path("", file)),
                                   config_copy_text(config, (char *)text)};
        xmlFree(text);
    }
    return doc;
}

/* Nothing fails over when the only controller's machine dies, so any other node is preferred. */
static void rank_controller_last(struct config_group *group)
{
    int last = group->n_nodes - 1;

    for (int i = 0; i < last; i++) {
        struct config_node node = group->node[i];

        if (!config_node_is_windows(&node) && config_is_local_address(node.address)) {
            memmove(&group->node[i], &group->node[i + 1], (size_t)(last - i) * sizeof node);
            group->node[last] = node;
            return;
        }
    }
}

static enum baton_err load_config(
    struct config *config, bool for_daemon, const char *self, struct config **out,
    struct baton_error *error)
{
    struct report report = {.check_trust = for_daemon, .snapshot = config->snapshot};
    const char *file = config->file;
    xmlDoc *doc = config_parse_source(config, file, &report);
    enum baton_err err;

    *out = NULL;
    if (doc != NULL) {
        read_daemon_user(doc);
        /* Check the file's permissions: its contents decide what runs as root on every node. */
        files_check_permissions(TRUST_LOOSE, "this file", file, file, 0, &report);
        schema_check(doc, file, &report);
        read_config(doc, file, config, &report);
        config->hooks_directory =
            config_adopt_text(config, files_find_in_checkout(config, config->hooks_directory));
        controllers_identify_self(config, for_daemon, self, &report);
        check_config(config, &report);
        check_code_directories(config, &report);
        schema_validate(doc, file, &report);
    }
    xmlFreeDoc(doc);
    err = report_join_errors(&report, error);
    report_fini(&report);
    if (err != BATON_OK) {
        config_free(config);
        return err;
    }
    if (config->pool == NULL) {
        for (int i = 0; i < config->n_groups; i++) {
            rank_controller_last(&config->group[i]);
        }
    }
    *out = config;
    return BATON_OK;
}

enum baton_err config_load(const char *file, struct config **out, struct baton_error *error)
{
    return load_config(create_default_config(file), false, NULL, out, error);
}

enum baton_err config_load_for_daemon(
    const char *file, const char *self, struct config **out, struct baton_error *error)
{
    return config_load_snapshot(file, self, snapshot_new(), out, error);
}

enum baton_err config_load_snapshot(
    const char *file, const char *self, struct snapshot *snapshot, struct config **out,
    struct baton_error *error)
{
    struct config *config = create_default_config(file);

    config->snapshot = snapshot;
    return load_config(config, true, self, out, error);
}

enum baton_err config_load_offline(
    const char *file, struct snapshot *snapshot, struct config **out, struct baton_error *error)
{
    struct config *config = create_default_config(file);

    config->snapshot = snapshot != NULL ? snapshot : snapshot_new();
    config->snapshot->is_offline = true;
    return load_config(config, false, NULL, out, error);
}

enum baton_err config_load_copy(
    struct config_source *source, int count, struct config **out, struct baton_error *error)
{
    struct config *config = create_default_config(source[0].file);

    config->source = source;
    config->n_sources = count;
    config->is_copy = true;
    return load_config(config, true, NULL, out, error);
}

#define TRANSPORT_NAME(ID, name) #name,
const char *const config_transport_names[] = {CONFIG_TRANSPORTS(TRANSPORT_NAME)};

const struct config_group *config_find_group(const struct config *config, const char *name)
{
    int index = config != NULL ? names_find(NAMES_OF(config->group, config->n_groups), name) : -1;

    return index >= 0 ? &config->group[index] : NULL;
}

const struct config_node *config_find_node(const struct config_group *group, const char *name)
{
    int index = group != NULL ? names_find(NODES_OF(group), name) : -1;

    if (index >= 0) {
        return &group->node[index];
    }
    index = group != NULL ? names_find(NAMES_OF(group->host, group->n_hosts), name) : -1;
    return index >= 0 ? &group->host[index] : NULL;
}

bool config_node_uses_sudo(const struct config_group *group, const struct config_node *node)
{
    int index = names_find(NAMES_OF(group->param, group->n_params), "sudo");

    return index >= 0 && !spelling_is_false(group->param[index].value) &&
           config_node_supports_sudo(node);
}

bool config_uses_tokens(const struct config_group *group)
{
    return group->token_directory == NULL || group->token_directory[0] != '\0';
}

char *config_token_directory(
    const struct config *config, const struct config_group *group, const struct config_node *node)
{
    if (group->token_directory != NULL) {
        return strdup(group->token_directory);
    }
    if (node->transport == CONFIG_LOCAL) {
        return text_format_alloc("%s/fencing-tokens", config->state_directory);
    }
    /* Root writes the fencing tokens, so they are not below /var/lib/baton, which belongs to the
     * daemon's user on a node that has Baton installed, nor below ProgramData, where any user can
     * create them first. */
    return strdup(
        config_node_is_windows(node) ? "C:\\Program Files\\Baton\\fencing-tokens"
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

/* Loopback addresses don't count: a node at such an address is reached through a forwarded port. */
bool config_is_local_address(const char *text)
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
        const struct sockaddr_in *ipv4 = (const void *)each->ifa_addr;
        const struct sockaddr_in6 *ipv6 = (const void *)each->ifa_addr;

        if (each->ifa_addr != NULL && each->ifa_addr->sa_family == family) {
            found = family == AF_INET ? memcmp(&ipv4->sin_addr, &wanted, 4) == 0
                                      : memcmp(&ipv6->sin6_addr, &wanted, 16) == 0;
        }
    }
    freeifaddrs(all);
    return found;
}

/* Returns the name of the member that has the node's address or name, or NULL. */
static const char *find_member_on(const struct config_pool *pool, const struct config_node *node)
{
    for (int i = 0; pool != NULL && i < pool->n_members; i++) {
        const struct config_member *member = &pool->member[i];

        if (strcmp(member->address, node->address) == 0 || strcmp(member->name, node->name) == 0) {
            return member->name;
        }
    }
    return NULL;
}

void config_describe_group(
    const struct config *config, const struct config_group *group, struct site *site)
{
    memset(site, 0, sizeof *site);
    site->group = group->name;
    site->ask = group->ask;
    site->shared = config->pool != NULL;
    site->floating = group->floating;
    site->interface = group->interface;
    site->n_further = group->n_addresses > 0 ? group->n_addresses - 1 : 0;
    site->further = site->n_further > 0 ? group->address + 1 : NULL;
    site->n_resources = group->n_resources;
    site->resource = group->resource;
    site->n_attributes = group->n_attributes;
    site->attribute = group->attribute;
    site->n_requirements = group->n_requirements;
    site->requirement = group->requirement;
    site->n_fences = group->n_fences;
    site->fence = group->fence;
    site->share = group->share;
    site->gateway = group->gateway;
    site->n_ping_hosts = group->n_ping_hosts;
    for (int i = 0; i < group->n_ping_hosts; i++) {
        site->ping_host[i] = group->ping_host[i];
    }
    site->n_nodes = group->n_nodes;
    for (int i = 0; i < group->n_nodes; i++) {
        const struct config_node *node = &group->node[i];

        site->node[i].name = node->name;
        site->node[i].address = node->address;
        site->node[i].priority = node->priority;
        if (i > 0 && node->priority < node[-1].priority) { /* see rank_controller_last */
            site->node[i].priority = node[-1].priority + 1;
        }
        site->node[i].endpoint_hash = config_node_endpoint_hash(node);
        site->token_directory[i] = hash_token_directory(config, group, node);
        site->node[i].transport =
            node->ssh.powershell ? "ssh-powershell" : config_transport_names[node->transport];
        site->node[i].login_port =
            node->transport == CONFIG_WINRM ? winrm_get_port(node) : node->ssh.port;
        site->member[i] = find_member_on(config->pool, node);
        site->is_local[i] =
            node->transport == CONFIG_LOCAL ||
            (!config_node_is_windows(node) && config_is_local_address(node->address));
        site->is_controller[i] = site->is_local[i] && config->pool == NULL;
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
