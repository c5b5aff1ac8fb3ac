/* Transport to the local node: runs the node script as a child process. */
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

static char *local_format_key(const struct config_node *node)
{
    (void)node;
    return strdup("");
}

static void on_stdout(void *arg, const char *data, size_t len)
{
    struct channel *channel = arg;

    channel->on_data(channel, 0, data, len);
}

static void on_stderr(void *arg, const char *data, size_t len)
{
    struct channel *channel = arg;

    channel->on_data(channel, 1, data, len);
}

static void on_exited(void *arg, const struct child_result *result)
{
    struct channel *channel = arg;

    channel->handle = NULL;
    channel->on_end(
        channel, result->signal != 0 ? 128 + result->signal : result->code, NULL, false);
}

static bool local_open(
    void *state, const struct config_node *node, struct channel *channel, char *why,
    size_t why_size)
{
    struct live *live = state;
    const char *socket = live->config->control_socket;
    const char *slash = socket != NULL ? strrchr(socket, '/') : NULL;
    char *runtime = text_format_alloc(
        "BATON_RUNTIME=%.*s", slash != NULL ? (int)(slash - socket) : 0,
        slash != NULL ? socket : "");
    struct child_setup setup = {
        .program.argv =
            (const char *const[]){"/usr/bin/env", runtime, "sh", "-c", channel->command, NULL},
        .keep_stdin = true,
        .done = on_exited,
        .arg = channel,
        .on_stdout = on_stdout,
        .on_stderr = on_stderr,
        .output_arg = channel,
    };

    (void)node;
    channel->login = "on this machine";
    channel->handle = child_start(live->children, &setup, why, why_size);
    free(runtime);
    return channel->handle != NULL;
}

static bool local_write(struct channel *channel, const char *data, size_t len)
{
    return child_write_stdin(channel->handle, data, len);
}

/* Closes the stdin of the local node's helper script without killing the script, which must first
 * terminate the command that it is running. */
static void local_close(struct channel *channel, bool abandoned)
{
    (void)abandoned;
    child_detach(channel->handle);
}

const struct transport local_transport = {
    local_create, local_reload, local_destroy, local_format_key,
    local_open,   local_write,  local_close,
};
