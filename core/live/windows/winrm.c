/* The WinRM transport's state and its list of hosts. */
#include "live/windows/winrm_internal.h"

#include "base/text.h"
#include "live/request.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define LOGOUT_MS 2000 /* at shutdown: timeout for deleting all shells */

static void host_free(struct winrm_host *host)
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

static struct winrm_host *host_new(struct winrm *winrm, const struct config_node *node)
{
    struct winrm_host *host = calloc(1, sizeof *host);

    host->winrm = winrm;
    host->name = strdup(node->name);
    host->address = strdup(node->address);
    host->alias = util_strdup(node->winrm.host);
    host->user = strdup(node->winrm.user);
    host->secret = util_strdup(node->winrm.secret);
    host->keytab = util_strdup(node->winrm.keytab);
    host->ca_file = util_strdup(node->winrm.ca_file);
    host->fingerprint = util_strdup(node->winrm.fingerprint);
    host->auth = node->winrm.auth;
    host->scheme = node->winrm.scheme;
    host->port = node->winrm.port;
    host->may_upgrade = host->scheme == CONFIG_EITHER && host->port == 0;
    DL_APPEND(winrm->hosts, host);
    return host;
}

static char *winrm_format_key(const struct config_node *node)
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

struct winrm_host *winrm_get_host(struct winrm *winrm, const struct config_node *node)
{
    char *endpoint = winrm_format_key(node);
    struct winrm_host *host;

    DL_FOREACH(winrm->hosts, host)
    {
        if (strcmp(host->endpoint, endpoint) == 0) {
            free(endpoint);
            return host;
        }
    }
    host = host_new(winrm, node);
    host->endpoint = endpoint;
    return host;
}

static void *winrm_new(struct live *live)
{
    struct winrm *winrm = calloc(1, sizeof *winrm);

    winrm->live = live;
    return winrm;
}

/* Frees the WinRM hosts that have no open shell, with their cached URL scheme and addresses. */
static void winrm_reload(void *state, const struct config *config)
{
    struct winrm *winrm = state;
    struct winrm_host *host, *next;

    (void)config;
    DL_FOREACH_SAFE(winrm->hosts, host, next)
    {
        if (host->shells == NULL) {
            DL_DELETE(winrm->hosts, host);
            host_free(host);
        }
    }
}

static void winrm_free(void *state)
{
    struct winrm *winrm = state;
    int64_t end_us = live_uptime_us() + (int64_t)LOGOUT_MS * 1000;
    struct winrm_host *host, *next;

    winrm->ending = true;
    DL_FOREACH(winrm->hosts, host)
    {
        winrm_shell_delete_closed(host);
    }
    while (winrm->requests > 0 && live_uptime_us() < end_us) {
        live_curl_poll(winrm->live->curl, 50);
    }
    DL_FOREACH_SAFE(winrm->hosts, host, next)
    {
        winrm_shell_free_all(host);
        DL_DELETE(winrm->hosts, host);
        host_free(host);
    }
    winrm_ticket_free_all(winrm);
    free(winrm);
}

const struct transport winrm_transport = {
    winrm_new,        winrm_reload,      winrm_free,        winrm_format_key,
    winrm_shell_open, winrm_shell_write, winrm_shell_close,
};
