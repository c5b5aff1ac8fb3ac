/* The framing between Baton and its script on a node (node.sh, node.ps1). No I/O.
 *
 * A request is text. LENGTH has 8 digits, and counts all bytes that follow it:
 *
 *     LENGTH ID VERB SCOPE OPERATION CHANGES STARTS DEADLINE TIMEOUT GRACE INPUT-LENGTH
 *     KEY VALUE            any number of fields
 *     +MORE                continues the value after a line feed
 *     end
 *     INPUT                in base64, without a line feed
 *
 * An answer is raw output between marks. A mark begins anywhere and ends with a line feed:
 *
 *     #baton:ID out        what follows on this stream is the command's stdout,
 *     #baton:ID err        its stderr,
 *     #baton:ID off        or noise, as is all before the first mark
 *     #baton:ID end STATUS CODE UPTIME NEWEST
 *
 * ID is random, so neither a login script nor an earlier command can write a mark. When the script
 * has started, it sends an end mark with the ID 0 and FRAME_PROTOCOL as its code.
 */
#ifndef BATON_LIVE_NODE_FRAME_H
#define BATON_LIVE_NODE_FRAME_H

#include "engine/world.h"

#define FRAME_PROTOCOL   1
#define FRAME_MARK_MAX   128 /* bytes of a mark */
#define FRAME_SCOPE_MAX  (2 * GROUP_NAME_MAX)
#define FRAME_NUMBER_MAX INT64_C(999999999999999999) /* which every shell can compare */

struct frame_request {
    int64_t id;
    const char *verb;            /* "run", "address" or "token" */
    char scope[FRAME_SCOPE_MAX]; /* "GROUP@NODE": operation numbers count within it */
    int64_t operation;           /* 0: the request belongs to none */
    bool changes;                /* a newer operation ends the request */
    bool starts;                 /* the request is refused after a newer operation */
    int64_t deadline_ms;         /* of the node's uptime */
    int64_t timeout_ms;          /* from the arrival on; the earlier of the two counts */
    int64_t grace_ms;            /* a command gets SIGTERM so long before that */
    char *fields, *input;        /* NULL: none. Owned; the input is in base64 */
};

void frame_add_field(struct frame_request *request, const char *key, const char *value);
/* The request's text, which may hold secrets. Free it with frame_wipe. */
char *frame_format(const struct frame_request *request);
/* Overwrites and frees a text. NULL is fine. */
void frame_wipe(char *text);

enum frame_status {
    FRAME_EXITED = 0,
    FRAME_TIMEOUT,       /* the command was terminated at its deadline */
    FRAME_LATE,          /* not run: the deadline had passed */
    FRAME_SUPERSEDED,    /* not run: the node has seen a newer operation */
    FRAME_BLOCKED,       /* a process of this or an older operation can't be ended */
    FRAME_FORBIDDEN,     /* not run: a restricted key does not allow it */
    FRAME_SHARE_DENIED,  /* Windows, not run: the share needs a login */
    FRAME_SHARE_REFUSED, /* Windows, not run: the share has refused the login */
};

struct frame_output {
    char *text; /* NULL, or terminated */
    size_t len, max;
};

/* The parser of one answer. It keeps the first `max` bytes of stdout, the last `max` of stderr, and
 * at most one unfinished mark for each stream. */
struct frame_answer {
    struct frame_output out, err;
    bool cut;
    world_heard_fn *on_stdout; /* NULL, or gets all of stdout as it arrives */
    void *arg;
    size_t noise_len;
    bool begun; /* a mark has arrived */
    /* From the end mark on the first stream: */
    enum frame_status status;
    int code;
    int64_t uptime_ms;
    int64_t newest; /* the highest operation number of the scope; 0: not read */

    char prefix[32];
    struct frame_stream {
        struct frame_output *target; /* NULL: noise */
        char mark[FRAME_MARK_MAX];
        size_t mark_len;
        bool ended;
    } stream[2];
};

/* Frees the texts of the last answer, if any, and expects that to the request `id`. With the id 0,
 * both streams are kept from their first byte on, because they tell why a script does not start. */
void frame_expect(struct frame_answer *answer, int64_t id, size_t out_max, size_t err_max);
void frame_parse(struct frame_answer *answer, int stream, const char *data, size_t len);
void frame_answer_fini(struct frame_answer *answer);

#endif
