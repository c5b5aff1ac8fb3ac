/* Implements WORLD_SSH, which probes whether a node's sshd responds. The probe sends a keepalive on
 * the connection that commands use (mux_keepalive.h), or waits for the login that opens it.
 *
 * A node that refuses the login is alive, and must not be fenced as unreachable. During the
 * back-off before the next login, the probe therefore sends only a SYN, and resets the connection
 * before the handshake is complete (tcp_client.c). sshd does not see such a connection. */
#include "live/ssh/ssh_pool.h"

#include "live/node/session.h"
#include "live/probe/tcp_client.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct ssh_probe {
    struct live_request head;
    struct ssh_waiter waiter;
    struct ssh_endpoint *endpoint;
    struct event overdue;
    struct tcp_client client;
    char *name;    /* name of the node */
    char why[512]; /* error of the last failed login */
};

/* ssh errors that are local, and imply nothing about the node; see tcp_client_classify. */
static const char *const local_errors[] = {
    "Network is unreachable",
    "Cannot assign requested address",
    "Operation not permitted",
    "Permission denied",
};

static enum world_outcome classify_login_failure(const struct ssh_login *login)
{
    for (size_t i = 0; i < sizeof local_errors / sizeof local_errors[0]; i++) {
        if (strstr(login->errors, local_errors[i]) != NULL) {
            return WORLD_UNKNOWN;
        }
    }
    return login->stage == SSH_LOGIN_STARTING ? WORLD_UNKNOWN : WORLD_FAIL;
}

/* Reports success although the login failed, because sshd has answered. */
static void report_sshd_alive(struct live_request *request)
{
    const struct ssh_probe *probe = (const struct ssh_probe *)request;

    live_request_end_printf(request, WORLD_OK, -1, "sshd answers, but %s", probe->why);
}

static void on_result(struct ssh_waiter *waiter, bool answered)
{
    struct ssh_probe *probe =
        (struct ssh_probe *)((char *)waiter - offsetof(struct ssh_probe, waiter));
    const struct ssh_login *login = &probe->endpoint->login;
    bool earlier = login->failed_us < probe->head.began_us;

    if (answered) {
        live_request_end_printf(&probe->head, WORLD_OK, -1, "answered");
        return;
    }
    ssh_explain_login(probe->endpoint, probe->name, earlier, probe->why, sizeof probe->why);
    if (login->stage != SSH_LOGIN_GREETED) {
        struct world_result result = {
            .outcome = classify_login_failure(login),
            .code = -1,
            .detail = probe->why,
            .refused = strstr(login->errors, "Connection refused") != NULL};

        live_request_end(&probe->head, &result);
    } else if (login->address[0] != '\0') {
        tcp_client_connect(
            &probe->client, &probe->head, login->address, login->port, report_sshd_alive);
    } else if (!earlier) {
        report_sshd_alive(&probe->head);
    } else {
        live_request_end_printf(&probe->head, WORLD_UNKNOWN, -1, "%s", probe->why);
    }
}

static void on_keepalive_overdue(evutil_socket_t fd, short what, void *arg)
{
    const struct ssh_probe *probe = arg;

    (void)fd;
    (void)what;
    ssh_pool_mark_slow(probe->endpoint);
}

static bool ssh_probe_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct ssh_probe *probe = (struct ssh_probe *)request;
    const struct config_node *node =
        live_find_node(request->live, wanted->group, wanted->u.ssh.node);

    if (node != NULL && node->transport == CONFIG_LOCAL) {
        live_request_end_printf(
            request, WORLD_OK, -1, "the node is this machine: no login is needed");
        return true;
    }
    if (node == NULL || node->transport != CONFIG_SSH) {
        snprintf(why, why_size, "node %s has no <ssh> in the configuration", wanted->u.ssh.node);
        return false;
    }
    probe->name = strdup(node->name);
    probe->endpoint =
        ssh_pool_acquire(sessions_get_transport(request->live->sessions, CONFIG_SSH), node);
    probe->waiter = (struct ssh_waiter){.need = SSH_NEED_ANSWER, .done = on_result};
    ssh_pool_enqueue(probe->endpoint, &probe->waiter);
    event_assign(&probe->overdue, request->live->base, -1, 0, on_keepalive_overdue, probe);
    util_set_timer_us(&probe->overdue, request->timeout_ms * 1000 / 2);
    return true;
}

/* Returns true if the probe should wait for a slow login: the node has accepted the connection, or
 * ssh is still starting and no older connection has stopped responding. */
static bool is_logging_in(struct live_request *request)
{
    const struct ssh_probe *probe = (const struct ssh_probe *)request;
    enum ssh_login_stage stage = probe->endpoint->login.stage;

    return probe->endpoint->connecting != NULL &&
           (stage >= SSH_LOGIN_CONNECTED ||
            (stage == SSH_LOGIN_STARTING && probe->endpoint->masters == NULL));
}

static void on_timeout(struct live_request *request, struct world_result *result)
{
    static char text[64];

    snprintf(
        text, sizeof text, "%s within %.6g s",
        is_logging_in(request) ? "connected, but no login" : "no answer",
        (double)request->timeout_ms / 1000);
    result->detail = text;
}

static void ssh_probe_stop(struct live_request *request)
{
    struct ssh_probe *probe = (struct ssh_probe *)request;

    if (probe->endpoint != NULL) {
        event_del(&probe->overdue);
        tcp_client_close(&probe->client, true);
        ssh_pool_release(probe->endpoint, &probe->waiter);
        free(probe->name);
    }
}

const struct live_kind live_kind_ssh = {
    .size = sizeof(struct ssh_probe),
    .start = ssh_probe_start,
    .stop = ssh_probe_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = on_timeout,
    .is_connected = is_logging_in,
};
