/* The ssh transport: runs each program in a session of a shared ssh connection (ssh_pool.h). */
#include "live/node/transport.h"
#include "live/ssh/mux.h"
#include "live/ssh/ssh_pool.h"

#include "live/request.h"

#include <stdio.h>
#include <stdlib.h>

struct ssh_channel {
    struct ssh_waiter waiter; /* must be first, so that pointers can be cast */
    struct channel *channel;
    struct ssh_endpoint *endpoint;
    struct ssh_master *master; /* ssh connection; NULL while the program is not running */
    struct mux *mux;
    char *input; /* stdin data buffered until an ssh connection is available */
    size_t input_len;
    int64_t opened_us;
    char node[GROUP_NAME_MAX];
};

static void on_stdout(void *arg, const char *data, size_t len)
{
    struct ssh_channel *ssh = arg;

    ssh->master->worked = true;
    ssh->channel->on_data(ssh->channel, 0, data, len);
}

static void on_stderr(void *arg, const char *data, size_t len)
{
    struct ssh_channel *ssh = arg;

    ssh->channel->on_data(ssh->channel, 1, data, len);
}

static void on_exited(void *arg, const struct child_result *result)
{
    struct ssh_channel *ssh = arg;
    struct ssh_master *master = ssh->master;
    char error[512];

    ssh->mux = NULL;
    ssh->master = NULL;
    ssh_pool_release_master(master);
    if (result->code == MUX_NOT_OPENED) {
        ssh_pool_handle_refusal(master);
        ssh_pool_enqueue(ssh->endpoint, &ssh->waiter);
        return;
    }
    ssh_explain_error(ssh->endpoint, ssh->node, result->err, result->err_len, error, sizeof error);
    ssh->channel->on_end(
        ssh->channel, result->code, result->code == SSH_FAILED ? error : NULL, false);
}

static void on_login_failed(struct ssh_waiter *waiter, bool answered)
{
    struct ssh_channel *ssh = (struct ssh_channel *)waiter;
    bool earlier = ssh->endpoint->login.failed_us < ssh->opened_us;
    char error[1024];

    (void)answered;
    ssh_explain_login(ssh->endpoint, ssh->node, earlier, error, sizeof error);
    ssh->channel->denied = ssh_login_was_refused(&ssh->endpoint->login);
    ssh->channel->on_end(ssh->channel, -1, error, true);
}

static bool start_command(struct ssh_waiter *waiter, struct ssh_master *master)
{
    struct ssh_channel *ssh = (struct ssh_channel *)waiter;
    struct child_setup setup = {
        .input = ssh->input,
        .input_len = ssh->input_len,
        .keep_stdin = true,
        .done = on_exited,
        .arg = ssh,
        .on_stdout = on_stdout,
        .on_stderr = on_stderr,
        .output_arg = ssh,
    };

    ssh->mux = mux_open_session(
        ssh->endpoint->ssh->live->base, master->path, ssh->channel->command, &setup);
    if (ssh->mux == NULL) {
        ssh_pool_handle_refusal(master);
        return false;
    }
    ssh->master = master;
    return true;
}

/* On Windows each program gets its own ssh connection, because only a disconnect ends it. */
static bool ssh_open(
    void *state, const struct config_node *node, struct channel *channel, char *why, size_t size)
{
    struct ssh_channel *ssh = channel->handle = calloc(1, sizeof *ssh);

    (void)why;
    (void)size;
    channel->login = "by ssh";
    ssh->channel = channel;
    ssh->opened_us = live_uptime_us();
    snprintf(ssh->node, sizeof ssh->node, "%s", node->name);
    ssh->waiter = (struct ssh_waiter){
        .need = node->ssh.powershell ? SSH_NEED_CONNECTION : SSH_NEED_SESSION,
        .login_after_us = channel->new_login ? ssh->opened_us : 0,
        .start = start_command,
        .done = on_login_failed,
    };
    ssh->endpoint = ssh_pool_acquire(state, node);
    ssh_pool_enqueue(ssh->endpoint, &ssh->waiter);
    return true;
}

static bool ssh_write(struct channel *channel, const char *data, size_t len)
{
    struct ssh_channel *ssh = channel->handle;

    if (!ssh->waiter.queued) {
        return ssh->mux != NULL && mux_write_stdin(ssh->mux, data, len);
    }
    util_append_bytes(&ssh->input, &ssh->input_len, data, len);
    return true;
}

static void ssh_close(struct channel *channel, bool abandoned)
{
    struct ssh_channel *ssh = channel->handle;

    (void)abandoned;
    mux_close_session(ssh->mux);
    if (ssh->master != NULL) {
        ssh_pool_release_master(ssh->master);
    }
    ssh_pool_release(ssh->endpoint, &ssh->waiter);
    free(ssh->input);
    free(ssh);
}

const struct transport ssh_transport = {
    ssh_pool_new, ssh_pool_reload, ssh_pool_free, ssh_pool_format_key,
    ssh_open,     ssh_write,       ssh_close,
};
