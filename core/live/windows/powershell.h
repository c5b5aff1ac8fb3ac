/* Commands on Windows nodes, by a PowerShell that stays there, over WinRM or ssh. It reads scripts
 * on its standard input, as text, and runs one after the other (powershell_text.h).
 *
 * A node has one, and more only while that is busy: an order never waits behind a question, and a
 * question for a third of its time at most. A PowerShell is replaced if it dies or is late, after
 * an order that failed, and after an hour. */
#ifndef BATON_LIVE_WINDOWS_POWERSHELL_H
#define BATON_LIVE_WINDOWS_POWERSHELL_H

#include "config/config.h"
#include "engine/world.h"
#include "live/ssh/ssh_command.h"

struct live;
struct powershells;
struct powershell_job;

/* `result` is valid during the call. */
typedef void powershell_done_fn(void *arg, const struct world_result *result);

struct powershells *powershells_new(struct live *live);
/* All jobs must be stopped. NULL is fine. */
void powershells_free(struct powershells *all);
/* The configuration has changed: those that run get no new jobs. NULL is fine. */
void powershells_forget(struct powershells *all);

/* Carry out `wanted`, of the kind WORLD_EXEC. The command { "powershell.exe", "-Command", SCRIPT }
 * is run by the PowerShell itself, any other by cmd.exe. `done` is called once, never from within,
 * and not after powershell_stop. NULL, with the sentence, if it can't even be tried. */
struct powershell_job *powershell_start(
    struct powershells *all, const struct world_request *wanted, const struct ssh_order *order,
    powershell_done_fn *done, void *arg, char *why, size_t why_size);
/* Put what it has said so far into `result`. */
void powershell_peek(struct powershell_job *job, struct world_result *result);
/* NULL is fine. After `done` it is due, too. */
void powershell_stop(struct powershell_job *job);

#endif
