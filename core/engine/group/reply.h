/* What the result of a probe says about the service. lua/policy/replies.lua has the codes that
 * stand for each reply, and the outcome of each; no other code knows those numbers. */
#pragma once

#include <stdint.h>

enum group_reply : uint8_t {
    GROUP_REPLY_NONE = 0,
    GROUP_REPLY_CLOSED,
    GROUP_REPLY_FAILED,
    GROUP_REPLY_OK,
    GROUP_REPLY_REDIRECT,
    GROUP_REPLY_LIMITED,
    GROUP_REPLY_WARNING,
    GROUP_REPLY_FULL,
    GROUP_REPLY_NO_SPACE,
    GROUP_REPLY_MISFIT,
    GROUP_REPLY_NO_MAILBOX,
    GROUP_REPLY_UNAVAILABLE,
    GROUP_REPLY_DEFERRED,
    GROUP_REPLY_REFUSED,
    GROUP_REPLY_BUSY,
    GROUP_REPLY_STALLED,
    GROUP_REPLY_ERROR,
    GROUP_REPLY_NO_BACKEND,
    GROUP_REPLY_NO_STORAGE,
    GROUP_REPLY_LOCAL_ERROR,
    GROUP_REPLY_SLOW,
    GROUP_REPLY_UNMOUNTED,
    GROUP_REPLY_STALE,
    GROUP_REPLY_READ_ONLY,
    GROUP_REPLY_CROWDED,
    GROUP_REPLY_WITNESSED,
    GROUP_REPLY_SERVES_CLIENTS,
    GROUP_REPLIES
};

/* The names of the replies in Lua and JSON. The list ends with nullptr. */
extern const char *const group_reply_names[GROUP_REPLIES + 1];

/* What a reply means. A second opinion may still change the outcome. */
struct group_reply_rules {
    enum group_reply_outcome : uint8_t {
        GROUP_REPLY_AS_ENDED = 0, /* the request has failed, or could not be made */
        GROUP_REPLY_PASSES,
        GROUP_REPLY_WARNS,
        GROUP_REPLY_FAILS,
    } outcome;
    bool is_error; /* the service has turned the request down, so it accepts connections */
    bool asks_witness, asks_sessions, asks_peers, asks_write;
};

/* Returns true if the answer has come to another node, and not to the controller. */
static inline bool group_reply_is_witnessed(enum group_reply reply)
{
    return reply == GROUP_REPLY_WITNESSED || reply == GROUP_REPLY_SERVES_CLIENTS;
}
