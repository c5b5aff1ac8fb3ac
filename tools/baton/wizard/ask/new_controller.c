/* What depends on the controller's place: the order of the servers, and what the plan warns of. */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "live/curl.h"
#include "live/secret.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#define SERVER_SETTING "mail_server = "

bool new_is_in_pool(const struct wizard *wizard)
{
    return wizard->existing != NULL && wizard->existing->pool != NULL;
}

/* Returns the server on which the only controller runs, or NULL. */
static const struct new_server *find_controller(const struct wizard *wizard)
{
    if (wizard->on_windows || new_is_in_pool(wizard)) {
        return NULL;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        if (config_is_local_address(wizard->server[i].address)) {
            return &wizard->server[i];
        }
    }
    return NULL;
}

const struct new_server *new_get_ranked_server(const struct wizard *wizard, int rank)
{
    const struct new_server *controller = find_controller(wizard);
    const struct new_server *server = &wizard->server[rank];

    if (controller == NULL || server < controller) {
        return server;
    }
    return rank == wizard->n_servers - 1 ? controller : server + 1;
}

void new_print_dependence(const struct wizard *wizard)
{
    const struct new_server *controller = find_controller(wizard);
    FILE *out = wizard->out;

    fprintf(
        out, "%s, %s needs %s for:\n",
        new_is_smartermail(wizard) ? "Once its data is on the share" : "From now on", wizard->group,
        new_is_in_pool(wizard) ? "etcd and a member of the pool" : "batond on this machine");
    fprintf(out, "  - every failover, and every repair by Baton\n");
    if (wizard->shape == NEW_PROXY) {
        fprintf(
            out, "  - its address AFTER A REBOOT: no server adds %s by itself\n", wizard->floating);
    } else {
        fprintf(
            out, "  - its START AFTER A REBOOT: no server starts %s by itself\n",
            new_name_units(wizard));
    }
    if (wizard->has_fence && wizard->shape != NEW_PROXY) {
        fprintf(out, "  - keeping the active server from fencing itself while the share is down\n");
    }
    fprintf(out, "Otherwise, a running service continues without the controller.\n");
    if (controller != NULL) {
        fprintf(
            out,
            "%s is the controller's own machine: if it dies, nothing fails over. It is therefore "
            "ranked last.\n",
            controller->name);
    }
    fputc('\n', out);
}

/* ---- Alarms that would go through what they are about ---- */

static bool is_this_machine(const char *ip)
{
    return strstr(ip, "127.") == ip || strcmp(ip, "::1") == 0 || config_is_local_address(ip);
}

/* Returns the floating address or the server's name if `ip` belongs to the new group, or NULL. */
static const char *find_owner_of(const struct wizard *wizard, const char *ip)
{
    bool is_local = is_this_machine(ip);

    if (strcmp(ip, wizard->floating) == 0) {
        return wizard->floating;
    }
    for (int i = 0; i < wizard->n_servers; i++) {
        const struct new_server *server = &wizard->server[i];

        if (strcmp(ip, server->address) == 0 || new_server_has_ip(server, ip) ||
            (is_local && config_is_local_address(server->address))) {
            return server->name;
        }
    }
    return NULL;
}

/* Returns what `host` is in the new group, or NULL. Sets `is_local` for this machine. */
static const char *identify_host(const struct wizard *wizard, const char *host, bool *is_local)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all;
    const char *found = NULL;
    char ip[NI_MAXHOST];

    for (int i = 0; i < wizard->n_units; i++) {
        struct url_origin site;

        if (curl_parse_origin(wizard->units[i].page, 0, &site) &&
            strcasecmp(site.host, host) == 0) {
            return "the guarded site";
        }
    }
    if (getaddrinfo(host, NULL, &hints, &all) != 0) {
        return NULL;
    }
    for (const struct addrinfo *one = all; one != NULL && found == NULL; one = one->ai_next) {
        if (getnameinfo(one->ai_addr, one->ai_addrlen, ip, sizeof ip, NULL, 0, NI_NUMERICHOST) ==
            0) {
            found = find_owner_of(wizard, ip);
            *is_local |= is_this_machine(ip);
        }
    }
    freeaddrinfo(all);
    return found;
}

/* Stores the host to which this machine's Postfix sends all mail. Returns false if it has none. */
static bool find_relay(char host[NEW_WORD_SIZE])
{
    struct new_output output;

    return new_run_program((const char *[]){"postconf", "-hx", "relayhost", NULL}, NULL, &output) &&
           (sscanf(output.out, "[%255[^]]", host) == 1 ||
            sscanf(output.out, "%255[^:, \n]", host) == 1);
}

/* `target` is a URL, or a mail server like relay:25. Only its host is printed, because a webhook's
 * URL is a password. */
static void check_route(const struct wizard *wizard, const char *target)
{
    char *url = text_format_alloc("%s%s", strstr(target, "://") != NULL ? "" : "smtp://", target);
    struct url_origin origin;
    const char *found = NULL;
    bool is_local = false;

    if (curl_parse_origin(url, 0, &origin)) {
        found = identify_host(wizard, origin.host, &is_local);
    }
    if (found == NULL && is_local && strstr(url, "smtp") == url && find_relay(origin.host)) {
        found = identify_host(wizard, origin.host, &is_local);
    }
    if (found != NULL) {
        fprintf(
            wizard->out,
            "warning: the alarms would go through the guarded service itself: %s is %s. When that "
            "fails, no message about it arrives.\n"
            "  do this: use a mail server or webhook that does not depend on these servers; see "
            "<notify> in baton-hooks(7)\n\n",
            origin.host, strcmp(found, wizard->floating) == 0 ? "the floating address" : found);
    }
    free(url);
}

static void check_receiver(const struct wizard *wizard, const struct config_receiver *receiver)
{
    char target[SECRET_MAX + 1], why[NEW_WORD_SIZE];
    const char *server = strstr(receiver->settings, SERVER_SETTING);

    if (server != NULL) {
        server += strlen(SERVER_SETTING);
        snprintf(target, sizeof target, "%.*s", (int)strcspn(server, "\n"), server);
    } else if (!secret_read(wizard->existing, receiver->target, target, why, sizeof why)) {
        text_copy(target, sizeof target, receiver->target);
    }
    check_route(wizard, target);
}

void new_check_alarms(const struct wizard *wizard)
{
    if (wizard->notify[0] != '\0') {
        check_route(wizard, new_has_webhook(wizard) ? wizard->notify : wizard->mail_server);
    }
    for (int i = 0; wizard->existing != NULL && i < wizard->existing->n_receivers; i++) {
        check_receiver(wizard, &wizard->existing->receiver[i]);
    }
}
