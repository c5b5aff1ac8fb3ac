/* The transport ssh: a channel waits for a session of a master (ssh_pool.h), and runs there. */
#include "live/node/transport.h"
#include "live/ssh/mux.h"
#include "live/ssh/ssh_pool.h"

#include "live/request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct ssh_channel {
    struct ssh_waiter waiter; /* first: a struct ssh_waiter * is a struct ssh_channel * */
    struct channel *channel;
    struct ssh_endpoint *endpoint;
    struct ssh_master *master; /* NULL: the program does not run */
    struct mux *mux;
    char *input; /* what was written while the channel waited */
    size_t input_len;
    int64_t opened_us;
    char node[GROUP_NAME_MAX];
};

static void on_ssh_stdout(void *arg, const char *data, size_t len)
{
    struct ssh_channel *ssh = arg;

    ssh->master->worked = true;
    ssh->channel->on_data(ssh->channel, 0, data, len);
}

static void on_ssh_stderr(void *arg, const char *data, size_t len)
{
    struct ssh_channel *ssh = arg;

    ssh->channel->on_data(ssh->channel, 1, data, len);
}

static void on_ssh_exit(void *arg, const struct child_result *result)
{
    struct ssh_channel *ssh = arg;
    struct ssh_master *master = ssh->master;
    char error[512];

    ssh->mux = NULL;
    ssh->master = NULL;
    ssh_master_leave(master);
    if (result->code == MUX_NOT_OPENED) {
        ssh_master_refused(master);
        ssh_endpoint_enqueue(ssh->endpoint, &ssh->waiter);
        return;
    }
    ssh_explain(ssh->endpoint, ssh->node, result->err, result->err_len, error, sizeof error);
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
    ssh->channel->on_end(ssh->channel, -1, error, true);
}

static bool start_on_master(struct ssh_waiter *waiter, struct ssh_master *master)
{
    struct ssh_channel *ssh = (struct ssh_channel *)waiter;
    struct child_setup setup = {
        .input = ssh->input,
        .input_len = ssh->input_len,
        .talks = true,
        .done = on_ssh_exit,
        .arg = ssh,
        .heard = on_ssh_stdout,
        .heard_errors = on_ssh_stderr,
        .heard_arg = ssh,
    };

    ssh->mux = mux_start(
        children_base(ssh->endpoint->ssh->children), master->path, ssh->channel->command, &setup);
    if (ssh->mux == NULL) {
        ssh_master_refused(master);
        return false;
    }
    ssh->master = master;
    return true;
}

/* On Windows only the end of the connection ends the program, so it gets one of its own. */
static bool ssh_open(
    void *state, const struct config_node *node, struct channel *channel, char *why, size_t size)
{
    struct ssh_channel *ssh = channel->handle = calloc(1, sizeof *ssh);

    (void)why;
    (void)size;
    channel->login = "by ssh";
    ssh->channel = channel;
    ssh->opened_us = live_now_us();
    snprintf(ssh->node, sizeof ssh->node, "%s", node->name);
    ssh->waiter = (struct ssh_waiter){
        .need = node->ssh.powershell ? SSH_NEED_CONNECTION : SSH_NEED_SESSION,
        .login_after_us = channel->new_login ? ssh->opened_us : 0,
        .start = start_on_master,
        .done = on_login_failed,
    };
    ssh->endpoint = ssh_endpoint_acquire(state, node);
    ssh_endpoint_enqueue(ssh->endpoint, &ssh->waiter);
    return true;
}

static bool ssh_write(struct channel *channel, const char *data, size_t len)
{
    struct ssh_channel *ssh = channel->handle;

    if (!ssh->waiter.queued) {
        return ssh->mux != NULL && mux_write_stdin(ssh->mux, data, len);
    }
    ssh->input = realloc(ssh->input, ssh->input_len + len);
    memcpy(ssh->input + ssh->input_len, data, len);
    ssh->input_len += len;
    return true;
}

static void ssh_close(struct channel *channel, bool abandoned)
{
    struct ssh_channel *ssh = channel->handle;

    (void)abandoned;
    mux_stop(ssh->mux);
    if (ssh->master != NULL) {
        ssh_master_leave(ssh->master);
    }
    ssh_endpoint_release(ssh->endpoint, &ssh->waiter);
    free(ssh->input);
    free(ssh);
}

const struct transport ssh_transport = {
    ssh_create, ssh_reload, ssh_destroy, ssh_format_endpoint, ssh_open, ssh_write, ssh_close,
};
