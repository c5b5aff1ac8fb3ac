/* The transport to the node on which this process runs: a child process. */
#include "base/text.h"
#include "live/exec/child.h"
#include "live/node/transport.h"
#include "live/request.h"

#include <stdlib.h>
#include <string.h>

static void *local_create(struct live *live)
{
    return live;
}

static void local_reload(void *live, const struct config *config)
{
    (void)live;
    (void)config;
}

static void local_destroy(void *live)
{
    (void)live;
}

static char *local_format_endpoint(const struct config_node *node)
{
    (void)node;
    return strdup("");
}

static void on_local_stdout(void *arg, const char *data, size_t len)
{
    struct channel *channel = arg;

    channel->on_data(channel, 0, data, len);
}

static void on_local_stderr(void *arg, const char *data, size_t len)
{
    struct channel *channel = arg;

    channel->on_data(channel, 1, data, len);
}

static void on_local_exit(void *arg, const struct child_result *result)
{
    struct channel *channel = arg;

    channel->handle = NULL;
    channel->on_end(
        channel, result->signal != 0 ? 128 + result->signal : result->code, NULL, false);
}

static bool local_open(
    void *live, const struct config_node *node, struct channel *channel, char *why, size_t why_size)
{
    const char *socket = live_config(live)->control_socket;
    const char *slash = socket != NULL ? strrchr(socket, '/') : NULL;
    char *runtime = text_format(
        "BATON_RUNTIME=%.*s", slash != NULL ? (int)(slash - socket) : 0,
        slash != NULL ? socket : "");
    struct child_setup setup = {
        .program.argv =
            (const char *const[]){"/usr/bin/env", runtime, "sh", "-c", channel->command, NULL},
        .talks = true,
        .done = on_local_exit,
        .arg = channel,
        .heard = on_local_stdout,
        .heard_errors = on_local_stderr,
        .heard_arg = channel,
    };

    (void)node;
    channel->login = "on this machine";
    channel->handle = child_start(live_children(live), &setup, why, why_size);
    free(runtime);
    return channel->handle != NULL;
}

static bool local_write(struct channel *channel, const char *data, size_t len)
{
    return child_write(channel->handle, data, len);
}

/* The program is not killed, because it must first end the command that it runs. */
static void local_close(struct channel *channel, bool abandoned)
{
    (void)abandoned;
    child_release(channel->handle);
}

const struct transport local_transport = {
    local_create, local_reload, local_destroy, local_format_endpoint,
    local_open,   local_write,  local_close,
};
