/* Runs one program in a WinRM shell: Create, Command, alternating Send and Receive, Signal,
 * Delete. */
#include "live/request.h"
#include "live/windows/winrm_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define OPERATION_MS 20000 /* OperationTimeout: the host responds by then, even without output */
#define CLEANUP_MS   5000  /* OperationTimeout for Signal and Delete */

struct winrm_shell {
    struct winrm_host *host;
    struct winrm_link *link;
    struct channel *channel; /* invalid once the shell is closed */
    char *line;
    char id[WSMAN_ID_MAX], command[WSMAN_ID_MAX]; /* shell and command IDs; "" if none yet */
    char *input;
    size_t input_len, sent;
    enum wsman_action action; /* action of the last message */
    bool busy;                /* the last message is still unanswered */
    bool has_received, ended;
    bool closed, abandoned;
    struct event *expiry_timer; /* fires when the host has expired the closed shell */
    struct winrm_shell *prev, *next;
};

static void advance_shell(struct winrm_shell *shell);

static void discard_stdin(struct winrm_shell *shell)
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
    event_free(shell->expiry_timer);
    discard_stdin(shell);
    free(shell->line);
    free(shell);
}

static void send_message(struct winrm_shell *shell, enum wsman_action action)
{
    size_t left = shell->input_len - shell->sent;
    struct wsman_message message = {
        .action = action,
        .timeout_ms = shell->closed ? CLEANUP_MS : OPERATION_MS,
        .shell = action != WSMAN_CREATE ? shell->id : NULL,
        .command = shell->command,
        .idle_ms = WINRM_SHELL_IDLE_MS,
        .line = shell->line,
    };

    if (action == WSMAN_SEND) {
        message.input = shell->input + shell->sent;
        message.input_len = left < WSMAN_INPUT_MAX ? left : WSMAN_INPUT_MAX;
        shell->sent += message.input_len;
    }
    shell->action = action;
    shell->busy = true;
    winrm_link_send(shell->link, &message);
}

static void report_end(struct winrm_shell *shell, int code, const char *why, bool unread)
{
    char text[2 * WINRM_WHY_MAX];

    snprintf(text, sizeof text, "winrm: %s: %s", shell->host->name, why != NULL ? why : "");
    shell->ended = true;
    if (winrm_link_is_account_refused(shell->link)) {
        shell->channel->account_refused = true;
    }
    shell->channel->on_end(shell->channel, code, why != NULL ? text : NULL, unread);
}

static bool is_waiting(const struct winrm_shell *shell)
{
    return !shell->closed && !shell->ended && !shell->busy && shell->channel->expects_data;
}

static void remove_shell(struct winrm_shell *shell)
{
    struct winrm_host *host = shell->host;

    shell_free(shell);
    DL_FOREACH(host->shells, shell)
    {
        if (is_waiting(shell)) {
            advance_shell(shell);
        }
    }
}

static void on_expired(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    remove_shell(arg);
}

/* Fails the WinRM shells that wait for an earlier shell's deletion, which failed with `why`. */
static void fail_waiting_shells(struct winrm_host *host, const char *why)
{
    struct winrm_shell *shell;

    DL_FOREACH(host->shells, shell)
    {
        if (is_waiting(shell)) {
            report_end(shell, -1, why, false);
        }
    }
}

/* Continues deleting a closed shell. A failure is retried with the next request to the host. */
static void continue_deletion(
    struct winrm_shell *shell, const struct wsman_response *answer, const char *why)
{
    if (answer == NULL && shell->id[0] != '\0') {
        if (shell->abandoned) {
            fail_waiting_shells(shell->host, why);
        }
    } else if (shell->action == WSMAN_DELETE || shell->id[0] == '\0') {
        remove_shell(shell);
    } else {
        send_message(shell, WSMAN_DELETE);
    }
}

/* Terminates the shell's command first, if there is one; otherwise deletes the shell. */
static void request_deletion(struct winrm_shell *shell)
{
    bool signals = shell->command[0] != '\0' && shell->action < WSMAN_SIGNAL;

    send_message(shell, signals ? WSMAN_SIGNAL : WSMAN_DELETE);
}

/* Closes a WinRM shell. If its Create request is pending, it is deleted once its ID has arrived. */
void winrm_shell_close(struct channel *channel, bool abandoned)
{
    struct winrm_shell *shell = channel->handle;

    shell->closed = true;
    shell->abandoned = abandoned;
    event_add(shell->expiry_timer, &(struct timeval){WINRM_SHELL_IDLE_MS / 1000, 0});
    if (shell->id[0] != '\0') {
        winrm_link_cancel(shell->link);
        request_deletion(shell);
    } else if (!shell->busy) {
        shell_free(shell);
    }
}

void winrm_shell_delete_closed(struct winrm_host *host)
{
    struct winrm_shell *shell;

    DL_FOREACH(host->shells, shell)
    {
        bool stuck = host->winrm->ending && winrm_link_has_timer(shell->link);

        if (shell->closed && shell->id[0] != '\0' && (!shell->busy || stuck)) {
            winrm_link_cancel(shell->link);
            request_deletion(shell);
        }
    }
}

void winrm_shell_free_all(struct winrm_host *host)
{
    while (host->shells != NULL) {
        shell_free(host->shells);
    }
}

/* Returns true if a shell on the host was closed during a modifying command. It must be deleted
 * first, or a virtual machine that was suspended during a start would later continue that start. */
static bool has_abandoned_shell(const struct winrm_host *host)
{
    const struct winrm_shell *shell;

    DL_SEARCH_SCALAR(host->shells, shell, abandoned, true);
    return shell != NULL;
}

static void advance_shell(struct winrm_shell *shell)
{
    bool has_input = shell->sent < shell->input_len;

    if (shell->busy || !shell->channel->expects_data) {
        return;
    }
    if (has_input && has_abandoned_shell(shell->host)) {
        winrm_shell_delete_closed(shell->host);
    } else if (shell->id[0] == '\0') {
        send_message(shell, WSMAN_CREATE);
    } else if (shell->command[0] == '\0') {
        send_message(shell, WSMAN_COMMAND);
    } else if (has_input) {
        send_message(shell, WSMAN_SEND);
    } else {
        discard_stdin(shell);
        send_message(shell, WSMAN_RECEIVE);
    }
}

static void handle_fault(struct winrm_shell *shell, const struct wsman_response *answer)
{
    bool gone = answer->fault == WSMAN_FAULT_GONE;
    char why[WINRM_WHY_MAX];

    shell->channel->account_refused = answer->fault == WSMAN_FAULT_DENIED;
    shell->channel->is_full = answer->fault == WSMAN_FAULT_FULL;
    if (gone && shell->action == WSMAN_SEND && !shell->has_received) {
        discard_stdin(shell); /* The program failed to start; its stderr has the reason. */
        advance_shell(shell);
        return;
    }
    snprintf(
        why, sizeof why, "%.240s%s", answer->why,
        gone ? ". Was the server, or WinRM, restarted? See its event log" : "");
    shell->channel->denied = shell->action == WSMAN_CREATE;
    report_end(shell, -1, why, gone && shell->action == WSMAN_SEND);
}

static void handle_output(struct winrm_shell *shell, const struct wsman_response *answer)
{
    struct channel *channel = shell->channel;

    shell->has_received = true;
    if (answer->out.len > 0) {
        channel->on_data(channel, 0, answer->out.text, answer->out.len);
    }
    if (answer->err.len > 0) {
        channel->on_data(channel, 1, answer->err.text, answer->err.len);
    }
    if (answer->done) {
        report_end(shell, answer->has_exit ? (int)answer->exit_code : -1, NULL, false);
    } else {
        advance_shell(shell);
    }
}

static void on_response(void *arg, const struct wsman_response *answer, const char *why)
{
    struct winrm_shell *shell = arg;
    bool ok = answer != NULL && !answer->faulty;

    shell->busy = false;
    if (ok && shell->action == WSMAN_CREATE) {
        snprintf(shell->id, sizeof shell->id, "%s", answer->shell);
    } else if (ok && shell->action == WSMAN_COMMAND) {
        snprintf(shell->command, sizeof shell->command, "%s", answer->command);
    }
    if (shell->closed) {
        continue_deletion(shell, answer, why);
    } else if (answer == NULL) {
        shell->channel->denied = !winrm_link_is_unanswered(shell->link);
        report_end(shell, -1, why, false);
    } else if (shell->action == WSMAN_RECEIVE && (ok || answer->fault == WSMAN_FAULT_AGAIN)) {
        handle_output(shell, answer);
    } else if (!ok) {
        handle_fault(shell, answer);
    } else {
        advance_shell(shell);
    }
}

bool winrm_shell_open(
    void *state, const struct config_node *node, struct channel *channel, char *why, size_t size)
{
    struct winrm *winrm = state;
    struct winrm_shell *shell = channel->handle = calloc(1, sizeof *shell);

    (void)why;
    (void)size;
    shell->host = winrm_get_host(winrm, node);
    shell->link = winrm_link_new(shell->host, on_response, shell);
    shell->expiry_timer = event_new(winrm->live->base, -1, 0, on_expired, shell);
    shell->channel = channel;
    shell->line = strdup(channel->command);
    channel->login = winrm_link_describe_login(shell->link);
    DL_APPEND(shell->host->shells, shell);
    return true;
}

bool winrm_shell_write(struct channel *channel, const char *data, size_t len)
{
    struct winrm_shell *shell = channel->handle;

    shell->input = memcpy(malloc(len), data, len);
    shell->input_len = len;
    winrm_shell_delete_closed(shell->host);
    advance_shell(shell);
    return true;
}
