/* A shell and its one program: Create, Command, then Send and Receive in turns, Signal and Delete.
 */
#include "live/request.h"
#include "live/windows/winrm_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define OPERATION_MS 20000 /* the host answers by then, if only that there is no output yet */
#define TIDY_MS      5000  /* the same for Signal and Delete */

struct winrm_shell {
    struct winrm_host *host;
    struct winrm_link *link;
    struct winrm_listener listener;
    char *line;
    char id[WSMAN_ID_MAX], command[WSMAN_ID_MAX]; /* "": there is none */
    char *input;
    size_t input_len, sent;
    enum wsman_action action; /* of the last message */
    bool busy;                /* that has no answer yet */
    bool listens, has_spoken, ended;
    bool doomed; /* see fail_waiting */
    bool closed, given_up;
    struct event *lost; /* of a closed one: when the host has forgotten it */
    struct winrm_shell *prev, *next;
};

static void shell_advance(struct winrm_shell *shell);

static void drop_input(struct winrm_shell *shell)
{
    if (shell->input != NULL) {
        explicit_bzero(shell->input, shell->input_len);
    }
    free(shell->input);
    shell->input = NULL;
    shell->input_len = shell->sent = 0;
}

static void shell_free(struct winrm_shell *shell)
{
    DL_DELETE(shell->host->shells, shell);
    winrm_link_free(shell->link);
    event_free(shell->lost);
    drop_input(shell);
    free(shell->line);
    free(shell);
}

static void shell_ask(struct winrm_shell *shell, enum wsman_action action)
{
    size_t left = shell->input_len - shell->sent;
    struct wsman_ask ask = {
        .action = action,
        .timeout_ms = shell->closed ? TIDY_MS : OPERATION_MS,
        .shell = action != WSMAN_CREATE ? shell->id : NULL,
        .command = shell->command,
        .idle_ms = WINRM_LOST_MS,
        .line = shell->line,
    };

    if (action == WSMAN_SEND) {
        ask.input = shell->input + shell->sent;
        ask.input_len = left < WSMAN_INPUT_MAX ? left : WSMAN_INPUT_MAX;
        shell->sent += ask.input_len;
    }
    shell->action = action;
    shell->busy = true;
    winrm_link_ask(shell->link, &ask);
}

/* ---- The end --------------------------------------------------------------------------------- */

static void shell_end(struct winrm_shell *shell, int code, const char *why, bool unread)
{
    char text[2 * WINRM_WHY_MAX];

    snprintf(text, sizeof text, "winrm: %s: %s", shell->host->name, why != NULL ? why : "");
    shell->ended = true;
    shell->listener.ended(shell->listener.arg, code, why != NULL ? text : NULL, unread);
}

static bool wants_to_ask(const struct winrm_shell *shell)
{
    return !shell->closed && !shell->ended && !shell->busy && shell->listens;
}

static void shell_forget(struct winrm_shell *shell)
{
    struct winrm_host *host = shell->host;

    shell_free(shell);
    DL_FOREACH(host->shells, shell)
    {
        if (wants_to_ask(shell)) {
            shell_advance(shell);
        }
    }
}

static void on_shell_lost(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    shell_forget(arg);
}

/* Those that waited for a shell to be deleted fail for the same reason. Each may close others. */
static void fail_waiting(struct winrm_host *host, const char *reason)
{
    struct winrm_shell *shell;
    char why[2 * WINRM_WHY_MAX];

    snprintf(why, sizeof why, "%s", reason);
    DL_FOREACH(host->shells, shell)
    {
        shell->doomed = wants_to_ask(shell);
    }
    do {
        DL_SEARCH_SCALAR(host->shells, shell, doomed, true);
        if (shell != NULL) {
            shell->doomed = false;
            if (wants_to_ask(shell)) {
                shell_end(shell, -1, why, false);
            }
        }
    } while (shell != NULL);
}

/* A shell that can't be deleted now is tried again when the host is asked the next time. */
static void on_tidied(struct winrm_shell *shell, const struct wsman_answer *answer, const char *why)
{
    if (answer == NULL && shell->id[0] != '\0') {
        if (shell->given_up) {
            fail_waiting(shell->host, why);
        }
    } else if (shell->action == WSMAN_DELETE || shell->id[0] == '\0') {
        shell_forget(shell);
    } else {
        shell_ask(shell, WSMAN_DELETE);
    }
}

static void shell_tidy(struct winrm_shell *shell)
{
    bool signals = shell->command[0] != '\0' && shell->action < WSMAN_SIGNAL;

    shell_ask(shell, signals ? WSMAN_SIGNAL : WSMAN_DELETE);
}

/* A shell that is being made is waited for: nobody knows its id before. */
void winrm_shell_close(struct winrm_shell *shell, bool given_up)
{
    if (shell == NULL) {
        return;
    }
    shell->closed = true;
    shell->given_up = given_up;
    event_add(shell->lost, &(struct timeval){WINRM_LOST_MS / 1000, 0});
    if (shell->id[0] != '\0') {
        winrm_link_cancel(shell->link);
        shell_tidy(shell);
    } else if (!shell->busy) {
        shell_free(shell);
    }
}

void winrm_shells_delete(struct winrm_host *host)
{
    struct winrm_shell *shell;

    DL_FOREACH(host->shells, shell)
    {
        bool stuck = host->winrm->ending && winrm_link_sleeps(shell->link);

        if (shell->closed && shell->id[0] != '\0' && (!shell->busy || stuck)) {
            winrm_link_cancel(shell->link);
            shell_tidy(shell);
        }
    }
}

void winrm_shells_free(struct winrm_host *host)
{
    while (host->shells != NULL) {
        shell_free(host->shells);
    }
}

/* ---- At work --------------------------------------------------------------------------------- */

/* A virtual machine that was suspended in the middle of a start goes on with it when nobody reckons
 * with that any more. */
static bool order_may_go_on(const struct winrm_host *host)
{
    const struct winrm_shell *shell;

    DL_SEARCH_SCALAR(host->shells, shell, given_up, true);
    return shell != NULL;
}

static void shell_advance(struct winrm_shell *shell)
{
    bool has_input = shell->sent < shell->input_len;

    if (shell->busy || !shell->listens) {
        return;
    }
    if (has_input && order_may_go_on(shell->host)) {
        winrm_shells_delete(shell->host);
    } else if (shell->id[0] == '\0') {
        shell_ask(shell, WSMAN_CREATE);
    } else if (shell->command[0] == '\0') {
        shell_ask(shell, WSMAN_COMMAND);
    } else if (has_input) {
        shell_ask(shell, WSMAN_SEND);
    } else {
        drop_input(shell);
        shell_ask(shell, WSMAN_RECEIVE);
    }
}

static void on_fault(struct winrm_shell *shell, const struct wsman_answer *answer)
{
    bool gone = answer->fault == WSMAN_FAULT_GONE;
    char why[WINRM_WHY_MAX];

    if (gone && shell->action == WSMAN_SEND && !shell->has_spoken) {
        drop_input(shell); /* It could not start, and its errors say why. */
        shell_advance(shell);
        return;
    }
    snprintf(
        why, sizeof why, "%.240s%s", answer->why,
        gone ? ". Was the server, or WinRM, restarted? See its event log" : "");
    shell_end(shell, -1, why, gone && shell->action == WSMAN_SEND);
}

static void on_received(struct winrm_shell *shell, const struct wsman_answer *answer)
{
    const struct winrm_listener *listener = &shell->listener;

    shell->has_spoken = true;
    if (answer->out.len > 0) {
        listener->heard(listener->arg, answer->out.text, answer->out.len);
    }
    if (answer->err.len > 0) {
        listener->heard_errors(listener->arg, answer->err.text, answer->err.len);
    }
    if (answer->done) {
        shell_end(shell, answer->has_exit ? (int)answer->exit_code : -1, NULL, false);
    } else {
        shell_advance(shell);
    }
}

static void on_shell_answered(void *arg, const struct wsman_answer *answer, const char *why)
{
    struct winrm_shell *shell = arg;
    bool good = answer != NULL && !answer->faulty;

    shell->busy = false;
    if (good && shell->action == WSMAN_CREATE) {
        snprintf(shell->id, sizeof shell->id, "%s", answer->shell);
    } else if (good && shell->action == WSMAN_COMMAND) {
        snprintf(shell->command, sizeof shell->command, "%s", answer->command);
    }
    if (shell->closed) {
        on_tidied(shell, answer, why);
    } else if (answer == NULL) {
        shell_end(shell, -1, why, false);
    } else if (shell->action == WSMAN_RECEIVE && (good || answer->fault == WSMAN_FAULT_AGAIN)) {
        on_received(shell, answer);
    } else if (!good) {
        on_fault(shell, answer);
    } else {
        shell_advance(shell);
    }
}

struct winrm_shell *winrm_shell_open(
    struct winrm *winrm, const struct config_node *node, const char *line,
    const struct winrm_listener *listener)
{
    struct winrm_shell *shell = calloc(1, sizeof *shell);

    shell->host = winrm_host_of(winrm, node);
    shell->link = winrm_link_new(shell->host, on_shell_answered, shell);
    shell->lost = event_new(live_base(winrm->live), -1, 0, on_shell_lost, shell);
    shell->listener = *listener;
    shell->line = strdup(line);
    DL_APPEND(shell->host->shells, shell);
    return shell;
}

void winrm_shell_say(struct winrm_shell *shell, const char *text, size_t len)
{
    shell->input = malloc(len);
    memcpy(shell->input, text, len);
    shell->input_len = len;
    shell->listens = true;
    winrm_shells_delete(shell->host);
    shell_advance(shell);
}

void winrm_shell_rest(struct winrm_shell *shell)
{
    shell->listens = false;
}

const char *winrm_shell_login(const struct winrm_shell *shell)
{
    return winrm_link_login(shell->link);
}
