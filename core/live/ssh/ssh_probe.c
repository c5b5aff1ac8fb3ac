/* WORLD_SSH: does a node's sshd answer? It is asked on the connection that the commands use
 * (mux_keepalive.h), or by the login that opens that connection.
 *
 * A node that refuses the login is alive, and must not be fenced as a silent one. During the pause
 * before the next login, the probe therefore sends only a SYN, and resets the connection before the
 * handshake is complete (tcp_client.c). sshd does not see such a connection. */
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
    struct tcp_client dial;
    char *name;    /* of the node */
    char why[512]; /* the last login failed */
};

/* ssh's words for errors that say nothing about the node; compare tcp_client_outcome. */
static const char *const local_errors[] = {
    "Network is unreachable",
    "Cannot assign requested address",
    "Operation not permitted",
    "Permission denied",
};

static enum world_outcome outcome_of_failure(const struct ssh_login *login)
{
    for (size_t i = 0; i < sizeof local_errors / sizeof local_errors[0]; i++) {
        if (strstr(login->errors, local_errors[i]) != NULL) {
            return WORLD_UNKNOWN;
        }
    }
    return login->stage == SSH_LOGIN_STARTING ? WORLD_UNKNOWN : WORLD_FAIL;
}

static void pass_without_login(struct live_request *request)
{
    const struct ssh_probe *probe = (const struct ssh_probe *)request;

    live_request_say(request, WORLD_OK, -1, "sshd answers, but %s", probe->why);
}

static void on_wait_over(struct ssh_waiter *waiter, bool answered)
{
    struct ssh_probe *probe =
        (struct ssh_probe *)((char *)waiter - offsetof(struct ssh_probe, waiter));
    const struct ssh_login *login = &probe->endpoint->login;
    bool earlier = login->failed_us < probe->head.began_us;

    if (answered) {
        live_request_say(&probe->head, WORLD_OK, -1, "answered");
        return;
    }
    ssh_explain_login(probe->endpoint, probe->name, earlier, probe->why, sizeof probe->why);
    if (login->stage != SSH_LOGIN_GREETED) {
        struct world_result result = {
            .outcome = outcome_of_failure(login),
            .code = -1,
            .detail = probe->why,
            .refused = strstr(login->errors, "Connection refused") != NULL};

        live_request_end(&probe->head, &result);
    } else if (login->address[0] != '\0') {
        tcp_client_start(
            &probe->dial, &probe->head, login->address, login->port, pass_without_login);
    } else if (!earlier) {
        pass_without_login(&probe->head);
    } else {
        live_request_say(&probe->head, WORLD_UNKNOWN, -1, "%s", probe->why);
    }
}

static void on_overdue(evutil_socket_t fd, short what, void *arg)
{
    const struct ssh_probe *probe = arg;

    (void)fd;
    (void)what;
    ssh_endpoint_suspect(probe->endpoint);
}

static bool ssh_probe_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct ssh_probe *probe = (struct ssh_probe *)request;
    const struct config_node *node = live_node(request->live, wanted->group, wanted->u.ssh.node);
    int64_t half_us = request->timeout_ms * 500;

    if (node != NULL && node->transport == CONFIG_LOCAL) {
        live_request_say(request, WORLD_OK, -1, "this machine: no login is needed");
        return true;
    }
    if (node == NULL || node->transport != CONFIG_SSH) {
        snprintf(why, why_size, "node %s has no <ssh> in the configuration", wanted->u.ssh.node);
        return false;
    }
    probe->name = strdup(node->name);
    probe->endpoint = ssh_endpoint_acquire(
        sessions_transport_state(live_sessions(request->live), CONFIG_SSH), node);
    probe->waiter = (struct ssh_waiter){.need = SSH_NEED_ANSWER, .done = on_wait_over};
    ssh_endpoint_enqueue(probe->endpoint, &probe->waiter);
    event_assign(&probe->overdue, live_base(request->live), -1, 0, on_overdue, probe);
    event_add(&probe->overdue, &(struct timeval){half_us / 1000000, half_us % 1000000});
    return true;
}

/* The probe waits for a slow login if the node has accepted the connection, or if ssh is still
 * starting and no older connection has fallen silent. */
static bool ssh_probe_is_connected(struct live_request *request)
{
    const struct ssh_probe *probe = (const struct ssh_probe *)request;
    enum ssh_login_stage stage = probe->endpoint->login.stage;

    return probe->endpoint->connecting != NULL &&
           (stage >= SSH_LOGIN_CONNECTED ||
            (stage == SSH_LOGIN_STARTING && probe->endpoint->masters == NULL));
}

static void ssh_probe_at_deadline(struct live_request *request, struct world_result *result)
{
    static char text[64];

    snprintf(
        text, sizeof text, "%s within %.6g s",
        ssh_probe_is_connected(request) ? "connected, but no login" : "no answer",
        (double)request->timeout_ms / 1000);
    result->detail = text;
}

static void ssh_probe_stop(struct live_request *request)
{
    struct ssh_probe *probe = (struct ssh_probe *)request;

    if (probe->endpoint != NULL) {
        event_del(&probe->overdue);
        tcp_client_end(&probe->dial, true);
        ssh_endpoint_release(probe->endpoint, &probe->waiter);
        free(probe->name);
    }
}

const struct live_kind live_kind_ssh = {
    .size = sizeof(struct ssh_probe),
    .start = ssh_probe_start,
    .stop = ssh_probe_stop,
    .on_deadline = WORLD_FAIL,
    .observes = true,
    .at_deadline = ssh_probe_at_deadline,
    .is_connected = ssh_probe_is_connected,
};
