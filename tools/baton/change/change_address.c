/* Recognizes a server at a new address by its host key, for `baton replace` and `baton reload`. */
#include "change.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

/* Returns the line of `scanned`, which it modifies, whose key is in `known`; malloc'd, or NULL. */
static char *find_known_line(char *scanned, const char *known)
{
    char *rest;

    for (const char *line = strtok_r(scanned, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        const char *key = strrchr(line, ' ');

        if (line[0] != '#' && key != NULL && strstr(known, key) != NULL) {
            return strdup(line);
        }
    }
    return NULL;
}

/* Scans only the known types of key: a full scan would earn 5 s of penalties for each group. */
char *change_find_same_key(
    const struct config_node *node, const char *known_hosts, const char *old, const char *new)
{
    static const struct {
        const char *type, *in_line;
    } types[] = {{"ed25519", " ssh-ed25519 "}, {"ecdsa", " ecdsa-sha2-"}, {"rsa", " ssh-rsa "}};
    struct config_node was = *node;
    struct new_output known, scanned;
    int port = node->ssh.port != 0 ? node->ssh.port : 22;
    char *line = NULL;

    was.address = strdup(old);
    new_find_host_keys(&was, known_hosts, &known);
    free(was.address);
    for (size_t i = 0; line == NULL && i < sizeof types / sizeof types[0]; i++) {
        if (strstr(known.out, types[i].in_line) != NULL &&
            new_scan_host_keys(new, port, types[i].type, &scanned)) {
            line = find_known_line(scanned.out, known.out);
        }
    }
    return line;
}

/* A quick test, which fails for a hashed file. */
static bool lists_address(const char *known_hosts, const char *address)
{
    for (const char *at = known_hosts; (at = strstr(at, address)) != NULL; at++) {
        bool begins_name = at == known_hosts || strchr("\n,[", at[-1]) != NULL;

        if (begins_name && strchr(" ,]", at[strlen(address)]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns the address at which batond knows the node, or "". */
static const char *fetch_address(
    struct change *change, const struct config_group *group, const struct config_node *node)
{
    const json_t *status;

    if (change->status == NULL) {
        change->status = context_fetch_status(change->wizard.args, change->wanted, NULL);
    }
    status = json_find_item(json_object_get(change->status, "groups"), "name", group->name);
    return json_text_at(
        json_find_item(json_object_get(status, "nodes"), "name", node->name), "address");
}

static void copy_host_key(
    struct change *change, const struct config_group *group, const struct config_node *node)
{
    char *known_hosts = new_read_file(&change->wizard, node->ssh.known_hosts), *key = NULL;

    if (known_hosts != NULL && !lists_address(known_hosts, node->address)) {
        const char *old = fetch_address(change, group, node);

        if (old[0] != '\0' && strcmp(old, node->address) != 0) {
            key = change_find_same_key(node, known_hosts, old, node->address);
        }
    }
    if (key != NULL) {
        char *line = text_format_alloc("%s\n", key);

        change_write_host_key(change, node, line);
        free(line);
    }
    free(key);
    free(known_hosts);
}

void change_copy_host_keys(const struct args *args)
{
    struct change change = {.wizard.args = args, .saved = json_object()};

    if (config_load(CONFIG_DEFAULT, &change.wanted, &change.wizard.error) == BATON_OK) {
        for (int i = 0; i < change.wanted->n_groups; i++) {
            const struct config_group *group = &change.wanted->group[i];

            for (int k = 0; k < group->n_nodes; k++) {
                if (group->node[k].ssh.known_hosts != NULL && group->node[k].ssh.host == NULL) {
                    copy_host_key(&change, group, &group->node[k]);
                }
            }
        }
        config_free(change.wanted);
    }
    json_decref(change.status);
    json_decref(change.saved);
}
