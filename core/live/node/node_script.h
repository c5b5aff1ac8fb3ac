/* The script that answers requests on a node: node.sh on Linux, node.ps1 on Windows. */
#ifndef BATON_LIVE_NODE_NODE_SCRIPT_H
#define BATON_LIVE_NODE_NODE_SCRIPT_H

#include <stdbool.h>
#include <stdint.h>

struct node_script {
    const char *name;                   /* of the interpreter, for messages */
    const char *command, *sudo_command; /* start the interpreter, which reads the script on stdin */
    char *(*format)(void);              /* the script as it is sent; the caller frees it */
    const char *(*advise)(int code);    /* what to do if it exits before it is ready */
    bool ends_stderr;                   /* an answer has an end mark on stderr too */
    bool leaks;                         /* a command that fails may leave files open */
    /* The limits for one login on one node. They follow from what a session costs there. */
    int sessions_max, starting_max; /* for requests that no move waits for */
    int urgent_max, idle_max;
    int idle_ms, spare_ms; /* until an unused session is closed: a pool's first, and any other */
    int64_t patience_ms; /* how long a request waits for a busy session before it gets a new one */
};

extern const struct node_script node_script_posix, node_script_windows;

/* The functions of node.sh without the call of its main, for a script that uses one of them. The
 * caller frees the text. */
char *node_script_functions(void);

#endif
