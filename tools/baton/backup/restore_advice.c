#include "backup.h"

#include "base/text.h"
#include "baton/secure/logins.h"
#include "system/descriptor.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool format_ip(const struct sockaddr *address, char text[NI_MAXHOST])
{
    return address != NULL && getnameinfo(
                                  address, sizeof(struct sockaddr_storage), text, NI_MAXHOST, NULL,
                                  0, NI_NUMERICHOST) == 0;
}

json_t *restore_list_addresses(void)
{
    json_t *own = json_object();
    struct ifaddrs *all = NULL;
    char text[NI_MAXHOST];

    getifaddrs(&all);
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        if (format_ip(one->ifa_addr, text)) {
            json_object_set_new(own, text, json_true());
        }
    }
    freeifaddrs(all);
    return own;
}

/* Finds the address from which this machine reaches the node. Sends nothing. */
static bool find_source(const struct config_node *node, char source[NI_MAXHOST])
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
    struct sockaddr_storage own;
    socklen_t size = sizeof own;
    struct addrinfo *peer;
    bool ok;
    int fd;

    if (getaddrinfo(node->address, "22", &hints, &peer) != 0) {
        return false;
    }
    fd = socket(peer->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ok = connect(fd, peer->ai_addr, peer->ai_addrlen) == 0 &&
         getsockname(fd, (struct sockaddr *)&own, &size) == 0 &&
         format_ip((struct sockaddr *)&own, source);
    descriptor_close(fd);
    freeaddrinfo(peer);
    return ok;
}

/* The other members of a pool keep their addresses. A single controller takes the old one's place.
 */
static void advise_on_address(
    struct backup *backup, const struct login *login, const char *source, bool is_pool)
{
    const struct config_node *node = login->node;
    const char *user =
        node->ssh.user != NULL && text_is_plain(node->ssh.user) ? node->ssh.user : "NAME";
    char *key = login->is_denied ? logins_read_public_key(node->ssh.identity, NULL) : NULL;

    if (key != NULL && !config_node_is_windows(node)) {
        backup_add_note(
            backup,
            "  This controller has a new address. To admit it, run as root on %s:\n"
            "    sed -i --follow-symlinks '\\|%s|s|from=\"%s|from=\"%s%s|' "
            "~%s/.ssh/authorized_keys",
            node->name, key, is_pool ? "" : "[^\"]*", source, is_pool ? "," : "", user);
    } else {
        backup_add_note(
            backup, "  This controller has a new address. %s and its firewall must admit %s.",
            node->name, source);
    }
    free(key);
}

static void try_logins(struct backup *backup, struct context *context)
{
    const json_t *old_addresses = json_object_get(backup->manifest, "addresses");
    struct logins logins = logins_list(context->config);
    char source[NI_MAXHOST];
    bool is_denied = false;

    logins_run(&logins, context, NULL);
    for (const struct login *login = logins.login; login < logins.login + logins.count; login++) {
        if (login->is_ok) {
            continue;
        }
        backup_add_note(backup, "Baton can't log in to %s: %s", login->node->name, login->detail);
        is_denied = is_denied || (login->is_denied && login->node->ssh.identity != NULL);
        if (find_source(login->node, source) && json_object_get(old_addresses, source) == NULL) {
            advise_on_address(backup, login, source, context->config->pool != NULL);
        }
    }
    if (is_denied) {
        backup_add_note(
            backup, "If the ssh key was replaced after this backup, restore a newer one. Or add "
                    "the restored key to each server's authorized_keys, and run: baton rotate-key");
    }
    free(logins.login);
}

static void check_links(struct backup *backup)
{
    const char *path;
    json_t *entry;

    json_object_foreach(json_object_get(backup->manifest, "entries"), path, entry)
    {
        if (json_bool_at(entry, "was_link")) {
            backup_add_note(backup, "%s was a link. The backup had a copy of its target.", path);
        } else if (access(path, F_OK) != 0) {
            backup_add_note(backup, "%s is a link to a file that this machine lacks.", path);
        }
    }
}

static bool has_address(const struct backup *backup, const char *address)
{
    return address == NULL || config_is_local_address(address) ||
           strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0 ||
           json_object_get(json_object_get(backup->manifest, "addresses"), address) == NULL;
}

bool restore_add_advice(struct backup *backup)
{
    struct baton_error error;
    struct context context;
    bool ok = context_init(&context, backup->config, &error) == BATON_OK ||
              backup_fail(
                  backup, error.code,
                  "the files are restored, but batond would refuse them on this machine:\n%.1800s",
                  error.text);

    if (ok) {
        check_links(backup);
        try_logins(backup, &context);
        if (!has_address(backup, context.config->api.address)) {
            backup_add_note(
                backup, "<api> listens on %s, which this machine lacks. Correct %s.",
                context.config->api.address, backup->config);
        }
        backup_add_note(
            backup, "Make sure that the old controller can't come back. Then %s",
            strcmp(backup->config, CONFIG_DEFAULT) == 0
                ? "run:\n    systemctl daemon-reload && systemctl enable --now batond"
                : "start batond.");
        backup_add_note(
            backup, "A group that has moved since the backup is left alone until you run: baton "
                    "resume GROUP");
    }
    context_fini(&context);
    return ok;
}
