/* Windows hosts, and the life of the transport. */
#include "live/windows/winrm_internal.h"

#include "base/text.h"
#include "live/request.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define LOGOUT_MS 2000 /* at the end, to delete all shells */

static char *winrm_copy(const char *text)
{
    return text != NULL ? strdup(text) : NULL;
}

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
    host->alias = winrm_copy(node->winrm.host);
    host->user = strdup(node->winrm.user);
    host->secret = winrm_copy(node->winrm.secret);
    host->keytab = winrm_copy(node->winrm.keytab);
    host->ca_file = winrm_copy(node->winrm.ca_file);
    host->fingerprint = winrm_copy(node->winrm.fingerprint);
    host->auth = node->winrm.auth;
    host->scheme = node->winrm.scheme;
    host->port = node->winrm.port;
    DL_APPEND(winrm->hosts, host);
    return host;
}

static char *winrm_format_endpoint(const struct config_node *node)
{
    const char *texts[] = {
        node->winrm.host, node->winrm.secret, node->winrm.keytab, node->winrm.ca_file,
        node->winrm.fingerprint};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        texts[i] = texts[i] != NULL ? texts[i] : "";
    }
    return text_format(
        "%s %s %d %d %d %s\n%s\n%s\n%s\n%s\n%s", node->name, node->address, node->winrm.port,
        (int)node->winrm.scheme, (int)node->winrm.auth, node->winrm.user, texts[0], texts[1],
        texts[2], texts[3], texts[4]);
}

struct winrm_host *winrm_host_of(struct winrm *winrm, const struct config_node *node)
{
    char *endpoint = winrm_format_endpoint(node);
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

static void *winrm_create(struct live *live)
{
    struct winrm *winrm = calloc(1, sizeof *winrm);

    winrm->live = live;
    return winrm;
}

/* Forgets the hosts that have no shell, with the scheme and addresses that were found for them. */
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

static void winrm_destroy(void *state)
{
    struct winrm *winrm = state;
    int64_t end_us = live_now_us() + (int64_t)LOGOUT_MS * 1000;
    struct winrm_host *host, *next;

    winrm->ending = true;
    DL_FOREACH(winrm->hosts, host)
    {
        winrm_shells_delete(host);
    }
    while (winrm->requests > 0 && live_now_us() < end_us) {
        live_curl_turn(live_curl(winrm->live), 50);
    }
    DL_FOREACH_SAFE(winrm->hosts, host, next)
    {
        winrm_shells_free(host);
        DL_DELETE(winrm->hosts, host);
        host_free(host);
    }
    winrm_tickets_free(winrm);
    free(winrm);
}

const struct transport winrm_transport = {
    winrm_create,     winrm_reload,      winrm_destroy,     winrm_format_endpoint,
    winrm_shell_open, winrm_shell_write, winrm_shell_close,
};
