/* Builds the line of authorized_keys that admits Baton's key only from the controllers.
 *
 * A missing address locks a controller out, perhaps only after a move. So the list has every
 * address from which a controller may come. Sets of addresses are the keys of JSON objects. */
#include "baton/wizard/new.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

static bool format_address(const struct sockaddr *address, char text[NI_MAXHOST])
{
    if (address == NULL || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) {
        return false;
    }
    return getnameinfo(
               address, sizeof(struct sockaddr_in6), text, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) ==
           0;
}

/* Returns this machine's addresses, each with its interface. Leaves out link-local ones. */
static json_t *list_own_addresses(void)
{
    json_t *own = json_object();
    struct ifaddrs *all;
    char text[NI_MAXHOST];

    if (getifaddrs(&all) != 0) {
        return own;
    }
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        if (format_address(one->ifa_addr, text) && strchr(text, '%') == NULL) {
            size_t len = strcspn(one->ifa_name, ":"); /* without the label */

            json_object_set_new(own, text, json_stringn_nocheck(one->ifa_name, len));
        }
    }
    freeifaddrs(all);
    return own;
}

/* Adds the addresses on the interface of `client`, which may itself be a floating address. */
static void add_interface(json_t *sources, json_t *own, const char *client)
{
    const char *address;
    json_t *interface;

    json_object_foreach(own, address, interface)
    {
        if (json_equal(interface, json_object_get(own, client))) {
            json_object_set_new(sources, address, json_true());
        }
    }
}

/* Resolves the host, because sshd by default compares only addresses. */
static bool add_host(struct wizard *wizard, json_t *sources, const char *host)
{
    struct addrinfo *all;
    char text[NI_MAXHOST];
    int failed = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &all);

    if (failed != 0) {
        return new_fail(
            wizard, BATON_IO, "the controller %s can't be resolved: %s. Correct its <member>", host,
            gai_strerror(failed));
    }
    for (const struct addrinfo *one = all; one != NULL; one = one->ai_next) {
        if (format_address(one->ai_addr, text)) {
            json_object_set_new(sources, text, json_true());
        }
    }
    freeaddrinfo(all);
    return true;
}

static bool add_members(struct wizard *wizard, json_t *sources)
{
    const struct config_pool *pool = wizard->existing != NULL ? wizard->existing->pool : NULL;

    if (pool == NULL) {
        return true;
    }
    if (pool->n_members == 0) {
        return new_fail(
            wizard, BATON_INVALID,
            "%s:%d: Baton's key must admit all controllers, but their addresses are unknown. Add "
            "<member name=\"…\" address=\"…\"/> for each to <controllers>",
            wizard->file, pool->line);
    }
    for (int i = 0; i < pool->n_members; i++) {
        if (!add_host(wizard, sources, pool->member[i].address)) {
            return false;
        }
    }
    return true;
}

static bool is_controller_a_node(const struct wizard *wizard, const json_t *sources)
{
    const struct config *config = wizard->existing;

    for (int i = 0; i < wizard->n_servers; i++) {
        if (json_object_get(sources, wizard->server[i].address) != NULL) {
            return true;
        }
    }
    for (int i = 0; config != NULL && i < config->n_groups; i++) {
        for (int node = 0; node < config->group[i].n_nodes; node++) {
            if (json_object_get(sources, config->group[i].node[node].address) != NULL) {
                return true;
            }
        }
    }
    return false;
}

/* While a controller holds a floating address, its kernel may choose that as the source. */
static void add_floating(const struct wizard *wizard, json_t *sources)
{
    const struct config *config = wizard->existing;

    if (wizard->floating[0] != '\0') {
        json_object_set_new(sources, wizard->floating, json_true());
    }
    for (int i = 0; config != NULL && i < config->n_groups; i++) {
        for (int k = 0; k < config->group[i].n_addresses; k++) {
            const char *cidr = config->group[i].address[k].ip;
            char ip[INET6_ADDRSTRLEN];

            snprintf(ip, sizeof ip, "%.*s", (int)strcspn(cidr, "/"), cidr);
            json_object_set_new(sources, ip, json_true());
        }
    }
}

static bool find_sources(struct wizard *wizard, const struct new_server *server, json_t *sources)
{
    char client[INET6_ADDRSTRLEN];
    json_t *own;

    if (!new_ssh_find_client(wizard, server, client)) {
        return false;
    }
    json_object_set_new(sources, client, json_true());
    own = list_own_addresses();
    add_interface(sources, own, client);
    json_decref(own);
    if (!add_members(wizard, sources)) {
        return false;
    }
    if (is_controller_a_node(wizard, sources)) {
        add_floating(wizard, sources);
    }
    return true;
}

/* The option "restrict" disables terminals and forwarding, which Baton does not need. */
static char *format_line(json_t *sources, const char *public_key)
{
    const char *separator = "";
    char *line;
    size_t len;
    FILE *out = open_memstream(&line, &len);

    fputs("restrict,from=\"", out);
    for (void *at = json_object_iter(sources); at != NULL;
         at = json_object_iter_next(sources, at)) {
        fprintf(out, "%s%s", separator, json_object_iter_key(at));
        separator = ",";
    }
    fprintf(out, "\" %s", public_key);
    fclose(out);
    return line;
}

char *new_read_public_key(struct wizard *wizard, const char *key)
{
    const char *const argv[] = {"ssh-keygen", "-y", "-P", "", "-f", "/dev/stdin", NULL};
    char *text = new_read_file(wizard, key);
    struct new_output output;
    bool ok;

    if (text == NULL) {
        return NULL;
    }
    ok = new_run_program(argv, text, &output);
    explicit_bzero(text, strlen(text));
    free(text);
    if (!ok) {
        baton_set_error(
            &wizard->error, BATON_IO, "the ssh key %s can't be read: %s", key, output.last_error);
        return NULL;
    }
    return strndup(output.out, strcspn(output.out, "\n"));
}

char *new_format_authorized_key(
    struct wizard *wizard, const struct new_server *server, const char *key)
{
    char *public_key = new_read_public_key(wizard, key);
    json_t *sources = json_object();
    char *line = NULL;

    if (public_key != NULL && find_sources(wizard, server, sources)) {
        line = format_line(sources, public_key);
    }
    json_decref(sources);
    free(public_key);
    return line;
}
