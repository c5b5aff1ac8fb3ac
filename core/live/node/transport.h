/* A transport starts a program on a node and carries its three streams. It knows nothing of
 * requests, deadlines or operating systems: those belong to the session layer (session.h).
 *
 * To add the transport NAME, add a row to CONFIG_TRANSPORTS in config/config.h, and define
 * NAME_transport in a new file. Initialise it by position, not by member name: the compiler then
 * reports a missing member, and the linker a missing definition.
 */
#ifndef BATON_LIVE_NODE_TRANSPORT_H
#define BATON_LIVE_NODE_TRANSPORT_H

#include "config/config.h"

#include <stdbool.h>
#include <stddef.h>

struct live;

/* One running program. The caller fills it in, and keeps it until `close`. No callback is called
 * from within a function of the transport, or after `close`. */
struct channel {
    const char *command; /* a line that every login shell reads alike */
    bool new_login;      /* do not use a connection that is open already */
    /* `stream` is 0 for stdout and 1 for stderr. Must not close the channel. */
    void (*on_data)(struct channel *channel, int stream, const char *data, size_t len);
    /* Called once. If `error` is NULL, the program has exited with `code`. `unread`: the program
     * has certainly not read all that was written. Must not close the channel. */
    void (*on_end)(struct channel *channel, int code, const char *error, bool unread);
    bool expects_data; /* kept up to date by the caller, for a transport that polls */
    /* Set by the transport: */
    void *handle;
    const char *login; /* for people: "by NTLM, encrypted, on port 5985" */
};

struct transport {
    /* The transport's state, such as its connections. Called when it is first needed. */
    void *(*create)(struct live *live);
    /* The configuration has changed. Open channels and their connections must stay. */
    void (*reload)(void *state, const struct config *config);
    /* All channels are closed. May block for a few seconds, to log out. */
    void (*destroy)(void *state);
    /* A text that is equal for two nodes only if address and login are. The caller frees it. */
    char *(*format_endpoint)(const struct config_node *node);
    /* Starts the program, after a login if need be. Copies what it keeps of `node`. False: `why`
     * has the error, and `close` is not due. */
    bool (*open)(
        void *state, const struct config_node *node, struct channel *channel, char *why,
        size_t why_size);
    /* Queues a copy of `data` for stdin, also during the login. False: stdin is closed. */
    bool (*write)(struct channel *channel, const char *data, size_t len);
    /* Closes stdin. `abandoned`: a request that changes something has not been answered. */
    void (*close)(struct channel *channel, bool abandoned);
};

#define TRANSPORT_DECLARE(ID, name) extern const struct transport name##_transport;
CONFIG_TRANSPORTS(TRANSPORT_DECLARE)

#endif
