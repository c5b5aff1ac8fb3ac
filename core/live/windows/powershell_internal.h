/* What powershell.c, which hands jobs to processes, and powershell_process.c share. */
#ifndef BATON_LIVE_WINDOWS_POWERSHELL_INTERNAL_H
#define BATON_LIVE_WINDOWS_POWERSHELL_INTERNAL_H

#include "config/config.h"
#include "engine/world.h"

struct live;
struct powershell_process;

/* What a process has said to one request, up to `max` bytes of each stream. */
struct powershell_said {
    struct {
        char *text; /* NULL: nothing */
        size_t len;
    } stream[2];
    size_t max[2];
    bool cut;
    world_heard_fn *heard; /* NULL, or told of all standard output as it comes */
    void *heard_arg;
};

struct powershell_end {
    const char *why; /* NULL: the script has ended with `code`, and the process is ready for the
                        next; else it is over, and is to be closed */
    int code;
    bool begun;     /* the script was seen to begin */
    bool not_begun; /* it certainly never does */
};

/* Called from the loop, when the process is ready, has run a script, or is over. */
typedef void powershell_end_fn(void *arg, const struct powershell_end *end);

struct powershell_process *powershell_process_open(
    struct live *live, const struct config_node *node, powershell_end_fn *done, void *arg);
/* It must be ready. `said` must last until the end, or until powershell_process_deafen. */
void powershell_process_ask(
    struct powershell_process *process, const char *request, size_t len,
    struct powershell_said *said);
/* Throw away what it says from now on. */
void powershell_process_deafen(struct powershell_process *process);
/* "by NTLM, encrypted, on port 5985" */
const char *powershell_process_login(const struct powershell_process *process);
/* `given_up`: an order may still run in it. */
void powershell_process_close(struct powershell_process *process, bool given_up);

/* Replace CLIXML on its standard error by the messages in it. */
void powershell_said_decode(struct powershell_said *said);
void powershell_said_fini(struct powershell_said *said);

#endif
