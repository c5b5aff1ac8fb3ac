/* Asks for the servers, and logs in to them: as Baton if it knows them, else as the administrator.
 */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "live/secret.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>

static const struct config_node *find_node(const struct config_group *group, const char *host)
{
    for (const struct config_node *node = group->node; node < group->node + group->n_nodes;
         node++) {
        if (strcmp(node->name, host) == 0 || strcmp(node->address, host) == 0) {
            return node;
        }
    }
    return NULL;
}

const struct config_node *new_find_member(const struct config_group *group, const char *host)
{
    const struct config_node *node = find_node(group, host);
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;

    if (node != NULL || getaddrinfo(host, NULL, &hints, &found) != 0) {
        return node;
    }
    for (const struct addrinfo *at = found; at != NULL && node == NULL; at = at->ai_next) {
        char address[INET6_ADDRSTRLEN] = "";

        getnameinfo(at->ai_addr, at->ai_addrlen, address, sizeof address, NULL, 0, NI_NUMERICHOST);
        node = find_node(group, address);
    }
    freeaddrinfo(found);
    return node;
}

/* Returns a configured node with this name or address, or NULL. */
static const struct config_node *find_known_node(const struct wizard *wizard, const char *host)
{
    for (int i = 0; wizard->existing != NULL && i < wizard->existing->n_groups; i++) {
        const struct config_node *node = find_node(&wizard->existing->group[i], host);

        if (node != NULL) {
            return node;
        }
    }
    return NULL;
}

int new_resolve_host(const char *host, char address[INET6_ADDRSTRLEN])
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
    int err = getaddrinfo(host, NULL, &hints, &found);

    address[0] = '\0';
    if (err == 0) {
        getnameinfo(
            found->ai_addr, found->ai_addrlen, address, INET6_ADDRSTRLEN, NULL, 0, NI_NUMERICHOST);
        freeaddrinfo(found);
    }
    return err;
}

void new_list_members(struct wizard *wizard, const struct config_group *group)
{
    wizard->n_servers = group->n_nodes;
    for (int i = 0; i < group->n_nodes; i++) {
        const struct config_node *node = &group->node[i];
        struct new_server *server = &wizard->server[i];

        text_copy(server->name, sizeof server->name, node->name);
        text_copy(
            server->host, sizeof server->host,
            node->winrm.host != NULL ? node->winrm.host : node->address);
        text_copy(server->address, sizeof server->address, node->address);
        server->is_configured = true;
    }
}

bool new_add_server(struct wizard *wizard, const char *host)
{
    struct new_server *server = &wizard->server[wizard->n_servers];
    const struct config_node *known = find_known_node(wizard, host);
    int err;

    if (wizard->n_servers == SITE_NODES_MAX) {
        return new_fail(wizard, BATON_INVALID, "a group has %d servers at most", SITE_NODES_MAX);
    }
    if (!new_is_valid_name(host, NEW_ALNUM ".-_:", sizeof server->host)) {
        return new_fail(
            wizard, BATON_INVALID,
            "%s is not a host name or address; give the user name separately", host);
    }
    err = new_resolve_host(known != NULL ? known->address : host, server->address);
    if (err != 0) {
        return new_fail(
            wizard, BATON_INVALID, "%s: %s. Give the server's IP address", host, gai_strerror(err));
    }
    text_copy(server->host, sizeof server->host, host);
    server->is_configured = known != NULL;
    wizard->n_servers++;
    return true;
}

static bool set_servers(struct wizard *wizard, const char *answer)
{
    char *list = strdup(answer), *rest, *host = strtok_r(list, ", ", &rest);

    wizard->n_servers = 0;
    while (host != NULL && new_add_server(wizard, host)) {
        host = strtok_r(NULL, ", ", &rest);
    }
    free(list);
    return host == NULL &&
           (wizard->n_servers >= 2 ||
            new_fail(wizard, BATON_INVALID, "name two servers or more, like 10.9.0.1,10.9.0.2"));
}

bool new_check_user_name(struct wizard *wizard, const char *name)
{
    return (wizard->on_windows ? name[0] != '\0' && strlen(name) < NEW_WORD_SIZE
                               : new_is_valid_name(name, NEW_ALNUM ".-_@\\", NEW_WORD_SIZE)) ||
           new_fail(wizard, BATON_INVALID, "%s is not a user name", name);
}

static bool set_login_user(struct wizard *wizard, const char *answer)
{
    text_copy(wizard->user, sizeof wizard->user, answer);
    return new_check_user_name(wizard, answer);
}

/* Prompts for a password and returns it malloc'd. On failure, sets the error and returns NULL. */
char *new_require_password(struct wizard *wizard, const char *user, const char *flag)
{
    char question[2 * NEW_WORD_SIZE];

    if (new_can_prompt(wizard)) {
        return new_prompt_password(wizard, user, 0);
    }
    snprintf(question, sizeof question, "Password of %s?", user);
    new_require_option(wizard, question, flag);
    return NULL;
}

static bool prompt_login(struct wizard *wizard)
{
    const char *user = getenv("SUDO_USER") != NULL ? getenv("SUDO_USER") : "root";
    struct question login = {
        "Log in as whom (root, or a user with sudo)?",
        "--user",
        wizard->args->user,
        user,
        user,
        .set = set_login_user};

    if (wizard->on_windows) {
        login.text = "These are Windows servers. As which administrator shall Baton log in?";
        login.suggestion = login.fallback = NULL;
    }
    if (wizard->user[0] == '\0' && !new_get_answer(wizard, &login)) {
        return false;
    }
    if (wizard->on_windows && wizard->password == NULL) {
        wizard->password = new_require_password(wizard, wizard->user, "--password-file");
    }
    return !wizard->on_windows || wizard->password != NULL;
}

/* Uses the account of a configured Windows server, unless the administrator names one. */
static void reuse_account(struct wizard *wizard, const struct config_node *node)
{
    char password[SECRET_MAX + 1], why[256];

    if (node != NULL && node->winrm.secret != NULL && wizard->args->user == NULL &&
        wizard->password == NULL &&
        secret_read(wizard->existing, node->winrm.secret, password, why, sizeof why)) {
        text_copy(wizard->user, sizeof wizard->user, node->winrm.user);
        wizard->password = strdup(password);
        explicit_bzero(password, sizeof password);
    }
}

static bool log_in(
    struct wizard *wizard, struct new_server *server, const struct config_node *known)
{
    if (wizard->on_windows) {
        reuse_account(wizard, known != NULL ? known : wizard->model);
        if (!prompt_login(wizard)) {
            return false;
        }
        fprintf(
            wizard->out, "Inspecting %s, with the password of %s.\n", server->host, wizard->user);
        return true;
    }
    if (known != NULL && new_ssh_reuse_login(wizard, server, known, true)) {
        fprintf(wizard->out, "Baton knows %s, and its key works there.\n", known->name);
        return true;
    }
    if (wizard->model == NULL) {
        return prompt_login(wizard) && new_verify_host_key(wizard, server) &&
               new_ssh_log_in(wizard, server);
    }
    return new_verify_host_key(wizard, server) &&
           ((wizard->args->user == NULL &&
             new_ssh_reuse_login(wizard, server, wizard->model, false)) ||
            (prompt_login(wizard) && new_ssh_log_in(wizard, server)));
}

/* Logs in to a server, inspects it, and names the node after its host name. Hooks and fences act on
 * that name, so a typed one overrides the server's own. Cloned servers often share a host name, so
 * a duplicate gets a number. */
bool new_connect_server(struct wizard *wizard, struct new_server *server)
{
    const struct config_node *known = find_known_node(wizard, server->address);
    bool is_address = strcmp(server->host, server->address) == 0 || strchr(server->host, ':');
    char typed[NEW_WORD_SIZE];
    const char *name;

    server->facts = json_object();
    if (!log_in(wizard, server, known) ||
        !new_inspect_server(wizard, server, "list the services", "print_server_facts", "", "")) {
        return false;
    }
    snprintf(typed, sizeof typed, "%.*s", (int)strcspn(server->host, "."), server->host);
    name = is_address ? new_get_property(server, "name", 0) : typed;
    name = name != NULL && new_is_valid_name(name, NEW_ALNUM "-_", sizeof server->name - 4)
               ? name
               : "server";
    name = known != NULL ? known->name : name;
    text_copy(server->name, sizeof server->name, name);
    for (const struct new_server *other = wizard->server; other < server; other++) {
        if (new_server_has_ip(server, other->address) ||
            strcmp(server->address, other->address) == 0) {
            return new_fail(
                wizard, BATON_INVALID, "%s and %s are the same machine. Name each server once",
                other->host, server->host);
        }
        if (strcmp(other->name, name) == 0) {
            snprintf(
                server->name, sizeof server->name, "%s.%d", name,
                (int)(server - wizard->server) + 1);
        }
    }
    return true;
}

struct new_server *new_connect_member(struct wizard *wizard, const struct config_group *group)
{
    for (int i = 0; i < group->n_nodes; i++) {
        const struct config_node *node = &group->node[i];
        struct new_server *server = &wizard->server[wizard->n_servers];

        if (config_node_is_windows(node) || !new_add_server(wizard, node->address)) {
            continue;
        }
        server->facts = json_object();
        if (new_ssh_reuse_login(wizard, server, node, true)) {
            return server;
        }
    }
    return NULL;
}

bool new_prompt_servers(struct wizard *wizard)
{
    struct question servers = {
        "Which servers, the preferred one first?", "--servers", wizard->args->servers,
        .set = set_servers};
    const struct config_node *known;
    char names[SITE_NODES_MAX * (GROUP_NAME_MAX + 2)];
    bool ok;

    if (wizard->existing != NULL && wizard->existing->n_groups > 0) {
        const struct config_group *last = &wizard->existing->group[wizard->existing->n_groups - 1];

        servers.suggestion = servers.fallback = names_join(NODES_OF(last), names, sizeof names);
    }
    ok = new_get_answer(wizard, &servers);
    known = find_known_node(wizard, wizard->server->address);
    wizard->on_windows = known != NULL && known->transport == CONFIG_WINRM;
    ok = ok && (known != NULL || new_detect_winrm(wizard)) && new_check_installation(wizard);
    wizard->model = wizard->on_windows ? known : NULL;
    for (int i = 0; ok && i < wizard->n_servers; i++) {
        ok = new_connect_server(wizard, &wizard->server[i]);
    }
    return ok;
}
