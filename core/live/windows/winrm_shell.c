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
    struct channel *channel; /* gone when the shell is closed */
    char *line;
    char id[WSMAN_ID_MAX], command[WSMAN_ID_MAX]; /* "": there is none */
    char *input;
    size_t input_len, sent;
    enum wsman_action action; /* of the last message */
    bool busy;                /* that has no answer yet */
    bool has_spoken, ended;
    bool closed, abandoned;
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
    shell->channel->on_end(shell->channel, code, why != NULL ? text : NULL, unread);
}

static bool wants_to_ask(const struct winrm_shell *shell)
{
    return !shell->closed && !shell->ended && !shell->busy && shell->channel->expects_data;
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

/* Those that waited for a shell to be deleted fail for the same reason. */
static void fail_waiting(struct winrm_host *host, const char *why)
{
    struct winrm_shell *shell;

    DL_FOREACH(host->shells, shell)
    {
        if (wants_to_ask(shell)) {
            shell_end(shell, -1, why, false);
        }
    }
}

/* A shell that can't be deleted now is tried again when the host is asked the next time. */
static void on_tidied(struct winrm_shell *shell, const struct wsman_answer *answer, const char *why)
{
    if (answer == NULL && shell->id[0] != '\0') {
        if (shell->abandoned) {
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
void winrm_shell_close(struct channel *channel, bool abandoned)
{
    struct winrm_shell *shell = channel->handle;

    shell->closed = true;
    shell->abandoned = abandoned;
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
static bool has_abandoned_shell(const struct winrm_host *host)
{
    const struct winrm_shell *shell;

    DL_SEARCH_SCALAR(host->shells, shell, abandoned, true);
    return shell != NULL;
}

static void shell_advance(struct winrm_shell *shell)
{
    bool has_input = shell->sent < shell->input_len;

    if (shell->busy || !shell->channel->expects_data) {
        return;
    }
    if (has_input && has_abandoned_shell(shell->host)) {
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
    struct channel *channel = shell->channel;

    shell->has_spoken = true;
    if (answer->out.len > 0) {
        channel->on_data(channel, 0, answer->out.text, answer->out.len);
    }
    if (answer->err.len > 0) {
        channel->on_data(channel, 1, answer->err.text, answer->err.len);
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

bool winrm_shell_open(
    void *state, const struct config_node *node, struct channel *channel, char *why, size_t size)
{
    struct winrm *winrm = state;
    struct winrm_shell *shell = channel->handle = calloc(1, sizeof *shell);

    (void)why;
    (void)size;
    shell->host = winrm_host_of(winrm, node);
    shell->link = winrm_link_new(shell->host, on_shell_answered, shell);
    shell->lost = event_new(live_base(winrm->live), -1, 0, on_shell_lost, shell);
    shell->channel = channel;
    shell->line = strdup(channel->command);
    channel->login = winrm_link_login(shell->link);
    DL_APPEND(shell->host->shells, shell);
    return true;
}

bool winrm_shell_write(struct channel *channel, const char *data, size_t len)
{
    struct winrm_shell *shell = channel->handle;

    shell->input = memcpy(malloc(len), data, len);
    shell->input_len = len;
    winrm_shells_delete(shell->host);
    shell_advance(shell);
    return true;
}
