/* A program on a Windows node by WS-Management, on the loop (core/live/windows/wsman says what is
 * asked).
 *
 * Each program has a shell and a connection of its own. The connection logs in by Kerberos or NTLM,
 * and over http all messages are encrypted by that login; over https Basic is possible, too. A
 * shell that is closed is deleted behind the caller's back, and what runs in it ends with it. If
 * the host can't be reached for that, it deletes the shell itself after WINRM_LOST_MS.
 *
 * An order that was given up never goes on beside what comes after it: its packets are not sent
 * again, and nothing else is asked of the host before its shell is deleted or forgotten.
 */
#ifndef BATON_LIVE_WINDOWS_WINRM_H
#define BATON_LIVE_WINDOWS_WINRM_H

#include "config/config.h"
#include "live/exec/child.h"

#include <stdbool.h>
#include <stddef.h>

struct live;
struct winrm;
struct winrm_shell;

#define WINRM_LOST_MS 180000 /* until the host deletes an unused shell by itself */

struct winrm *winrm_new(struct live *live);
/* All shells must be closed. Deletes them, for `patience_ms` at most. NULL is fine. */
void winrm_free(struct winrm *winrm, int patience_ms);
/* The configuration has changed: new shells go by the new one. NULL is fine. */
void winrm_forget(struct winrm *winrm);

/* None of these is called from within a function of this header. */
struct winrm_listener {
    child_heard_fn *heard, *heard_errors; /* may not close the shell */
    /* It is over, and the shell is to be closed. `why` NULL: the program has ended with `code`.
     * `unread`: it did not get all of what it was told last. */
    void (*ended)(void *arg, int code, const char *why, bool unread);
    void *arg;
};

/* Start `line`, which cmd.exe gets. */
struct winrm_shell *winrm_shell_open(
    struct winrm *winrm, const struct config_node *node, const char *line,
    const struct winrm_listener *listener);
/* Send this to its standard input, and then fetch what it says, until winrm_shell_rest. */
void winrm_shell_say(struct winrm_shell *shell, const char *text, size_t len);
/* It has answered. To be called by `heard` or `heard_errors`. */
void winrm_shell_rest(struct winrm_shell *shell);
/* How it has logged in: "by NTLM, encrypted, on port 5985". Lasts as long as the shell. */
const char *winrm_shell_login(const struct winrm_shell *shell);
/* The listener hears no more. `given_up`: an order may still run in it. NULL is fine. */
void winrm_shell_close(struct winrm_shell *shell, bool given_up);

#endif
