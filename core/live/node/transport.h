/* A transport starts a program on a node and carries its stdin, stdout and stderr. Requests,
 * deadlines and operating systems are handled by the session layer (session.h).
 *
 * To add the transport NAME, add a row to CONFIG_TRANSPORTS in config/config.h, and define
 * NAME_transport in a new file. Initialise it by position, not by member name: the compiler then
 * reports a missing member, and the linker a missing definition. */
#pragma once

#include "config/config.h"

#include <stdbool.h>
#include <stddef.h>

struct live;

/* One program running on a node. The caller fills in the struct and keeps it until `close`. No
 * callback is called from within a function of the transport, or after `close`. */
struct channel {
    const char *command; /* command line; must work in every login shell */
    bool new_login;      /* do not reuse an open connection */
    /* Receives output; `stream` is 0 for stdout and 1 for stderr. Must not close the channel. */
    void (*on_data)(struct channel *channel, int stream, const char *data, size_t len);
    /* Called once at the end. If `error` is NULL, the program has exited with `code`. `unread`
     * means that the program certainly did not read all input. Must not close the channel. */
    void (*on_end)(struct channel *channel, int code, const char *error, bool unread);
    bool expects_data; /* output is awaited, so a transport that polls must poll */
    /* Set by the transport: */
    bool account_refused; /* before `on_end`: see WORLD_ACCOUNT_REFUSED */
    bool is_full;         /* before `on_end`: the node allows no further session */
    void *handle;
    bool denied; /* before `on_end`: the error is about credentials, not about the connection */
    const char *login; /* login method for messages: "by NTLM, encrypted, on port 5985" */
};

struct transport {
    /* Creates the transport's state, such as its connections. Called on first use. */
    void *(*create)(struct live *live);
    /* Applies a new configuration. Open channels and their connections must stay open. */
    void (*reload)(void *state, const struct config *config);
    /* Frees the state after all channels are closed. May block for a few seconds to log out. */
    void (*destroy)(void *state);
    /* Returns a malloc'd key that is equal for two nodes only if their address and login are. */
    char *(*format_endpoint)(const struct config_node *node);
    /* Starts the program, logging in first if necessary. Keeps no pointer to `node`. On failure,
     * returns false with the error in `why`, and `close` must not be called. */
    bool (*open)(
        void *state, const struct config_node *node, struct channel *channel, char *why,
        size_t why_size);
    /* Queues a copy of `data` for stdin, even during login. Returns false if stdin is closed. */
    bool (*write)(struct channel *channel, const char *data, size_t len);
    /* Closes stdin. `abandoned` means that a request that modifies the node is still unanswered. */
    void (*close)(struct channel *channel, bool abandoned);
};

#define TRANSPORT_DECLARE(ID, name) extern const struct transport name##_transport;
CONFIG_TRANSPORTS(TRANSPORT_DECLARE)
