/* Windows hosts, and the life of the transport. */
#include "live/windows/winrm_internal.h"

#include "live/request.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

static char *winrm_copy(const char *text)
{
    return text != NULL ? strdup(text) : NULL;
}

static void host_free(struct winrm_host *host)
{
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

/* Old ones go when nobody uses them any more. */
static void sweep(struct winrm *winrm)
{
    struct winrm_host *host, *next;

    DL_FOREACH_SAFE(winrm->hosts, host, next)
    {
        if (host->old && host->shells == NULL) {
            DL_DELETE(winrm->hosts, host);
            host_free(host);
        }
    }
}

struct winrm_host *winrm_host_of(struct winrm *winrm, const struct config_node *node)
{
    struct winrm_host *host;

    DL_FOREACH(winrm->hosts, host)
    {
        if (!host->old && strcmp(host->name, node->name) == 0) {
            return host;
        }
    }
    host = host_new(winrm, node);
    sweep(winrm);
    return host;
}

struct winrm *winrm_new(struct live *live)
{
    struct winrm *winrm = calloc(1, sizeof *winrm);

    winrm->live = live;
    return winrm;
}

void winrm_forget(struct winrm *winrm)
{
    struct winrm_host *host;

    if (winrm == NULL) {
        return;
    }
    DL_FOREACH(winrm->hosts, host)
    {
        host->old = true;
    }
}

void winrm_free(struct winrm *winrm, int patience_ms)
{
    int64_t end_us = live_now_us() + (int64_t)patience_ms * 1000;
    struct winrm_host *host, *next;

    if (winrm == NULL) {
        return;
    }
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
