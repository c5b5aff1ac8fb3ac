/* The WinRM transport's state and its list of hosts. */
#include "live/windows/winrm_internal.h"

#include "base/text.h"
#include "live/request.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define LOGOUT_MS 2000 /* at shutdown: timeout for deleting all shells */

static void free_winrm_host(struct winrm_host *host)
{
    free(host->endpoint);
    free(host->name);
    free(host->address);
    free(host->addresses);
    free(host->alias);
    free(host->user);
    free(host->secret);
    free(host->keytab);
    free(host->ca_file);
    free(host->fingerprint);
    free(host);
}

static struct winrm_host *create_winrm_host_from_config(
    struct winrm *winrm, const struct config_node *node)
{
    struct winrm_host *host = calloc(1, sizeof *host);

    host->winrm = winrm;
    host->name = strdup(node->name);
    host->address = strdup(node->address);
    host->alias = util_strdup_or_null(node->winrm.host);
    host->user = strdup(node->winrm.user);
    host->secret = util_strdup_or_null(node->winrm.secret);
    host->keytab = util_strdup_or_null(node->winrm.keytab);
    host->ca_file = util_strdup_or_null(node->winrm.ca_file);
    host->fingerprint = util_strdup_or_null(node->winrm.fingerprint);
    host->auth = node->winrm.auth;
    host->scheme = node->winrm.scheme;
    host->port = node->winrm.port;
    DL_APPEND(winrm->hosts, host);
    return host;
}

static char *winrm_format_connection_key(const struct config_node *node)
{
    const char *texts[] = {
        node->winrm.host, node->winrm.secret, node->winrm.keytab, node->winrm.ca_file,
        node->winrm.fingerprint};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        texts[i] = texts[i] != NULL ? texts[i] : "";
    }
    return text_format_alloc(
        "%s %s %d %d %d %s\n%s\n%s\n%s\n%s\n%s", node->name, node->address, node->winrm.port,
        (int)node->winrm.scheme, (int)node->winrm.auth, node->winrm.user, texts[0], texts[1],
        texts[2], texts[3], texts[4]);
}

struct winrm_host *winrm_find_or_create_host(struct winrm *winrm, const struct config_node *node)
{
    char *endpoint = winrm_format_connection_key(node);
    struct winrm_host *host;

    DL_FOREACH(winrm->hosts, host)
    {
        if (strcmp(host->endpoint, endpoint) == 0) {
            free(endpoint);
            return host;
        }
    }
    host = create_winrm_host_from_config(winrm, node);
    host->endpoint = endpoint;
    return host;
}

static void *winrm_create_transport_state(struct live *live)
{
    struct winrm *winrm = calloc(1, sizeof *winrm);

    winrm->live = live;
    return winrm;
}

/* Frees the WinRM hosts that have no open shell, with their cached URL scheme and addresses. */
static void winrm_free_unused_hosts(void *state, const struct config *config)
{
    struct winrm *winrm = state;
    struct winrm_host *host, *next;

    (void)config;
    DL_FOREACH_SAFE(winrm->hosts, host, next)
    {
        if (host->shells == NULL) {
            DL_DELETE(winrm->hosts, host);
            free_winrm_host(host);
        }
    }
}

static void winrm_delete_shells_and_free_state(void *state)
{
    struct winrm *winrm = state;
    int64_t end_us = live_uptime_us() + (int64_t)LOGOUT_MS * 1000;
    struct winrm_host *host, *next;

    winrm->ending = true;
    DL_FOREACH(winrm->hosts, host)
    {
        winrm_delete_closed_remote_shells(host);
    }
    while (winrm->requests > 0 && live_uptime_us() < end_us) {
        live_curl_poll_transfers_once(winrm->live->curl, 50);
    }
    DL_FOREACH_SAFE(winrm->hosts, host, next)
    {
        winrm_free_all_shells_of_host(host);
        DL_DELETE(winrm->hosts, host);
        free_winrm_host(host);
    }
    winrm_free_cached_tickets(winrm);
    free(winrm);
}

const struct transport winrm_transport = {
    winrm_create_transport_state,
    winrm_free_unused_hosts,
    winrm_delete_shells_and_free_state,
    winrm_format_connection_key,
    winrm_shell_open,
    winrm_shell_write_stdin,
    winrm_shell_close,
};
