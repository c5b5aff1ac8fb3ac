/* A command on a node: it waits for a session of a master (ssh_pool.h), and runs there. */
#include "live/ssh/ssh_pool.h"

#include "base/text.h"
#include "live/request.h"
#include "live/ssh/mux.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SSH_WRAPPER_MAX 4096 /* bytes that ssh_line puts before a command */

struct ssh_call {
    struct ssh_waiter waiter; /* first: a struct ssh_waiter * is a struct ssh_call * */
    struct ssh_endpoint *endpoint;
    struct ssh_master *master; /* NULL: the command has not started */
    struct mux *mux;           /* the command has a session of its own */
    struct question *question; /* the command is a question to a program that runs there */
    struct shell *shell;       /* a shell that waits there runs the command */
    struct child_setup setup;
    char *input; /* owned */
    int64_t began_us, term_ms, timeout_ms;
    struct ssh_order order;
    char *name;       /* of the node */
    char *command;    /* its words, quoted; for Windows a line as it is */
    char *shell_line; /* NULL, or the command is number `which` of the shell that this starts */
    int which;
};

struct ssh_call *ssh_call_new(
    struct ssh *ssh, const struct config_node *node, const char *const *argv, int64_t term_ms,
    int64_t timeout_ms)
{
    struct ssh_call *call = calloc(1, sizeof *call);

    call->endpoint = ssh_endpoint_acquire(ssh, node);
    call->waiter.need = node->ssh.powershell ? SSH_NEED_CONNECTION : SSH_NEED_SESSION;
    call->began_us = live_now_us();
    call->term_ms = term_ms;
    call->timeout_ms = timeout_ms;
    call->name = strdup(node->name);
    call->command = node->ssh.powershell ? strdup(argv[0]) : ssh_quote(argv);
    return call;
}

void ssh_call_require_new_login(struct ssh_call *call)
{
    call->waiter.login_after_us = call->began_us;
}

void ssh_call_order(struct ssh_call *call, const struct ssh_order *order)
{
    call->order = *order;
}

static bool is_same_command(const struct ssh_call *call, const char *const *argv)
{
    char *command = ssh_quote(argv);
    bool same = strcmp(command, call->command) == 0;

    free(command);
    return same;
}

void ssh_call_prepared(struct ssh_call *call, const char *const *const *commands)
{
    while (commands[call->which] != NULL && !is_same_command(call, commands[call->which])) {
        call->which++;
    }
    if (commands[call->which] != NULL) {
        call->shell_line = ssh_shell_line(commands, call->order.of);
    }
}

/* The time spent waiting for a session is taken off: the command would run on after we have given
 * it up. */
static int64_t term_left_ms(const struct ssh_call *call)
{
    int64_t term_ms = call->term_ms - (live_now_us() - call->began_us) / 1000;

    return term_ms > 1 ? term_ms : 1;
}

static char *choice_of(const struct ssh_call *call)
{
    int64_t term_ms = term_left_ms(call);

    return ssh_shell_choice(
        call->which, term_ms, term_ms + call->timeout_ms - call->term_ms, &call->order);
}

/* For the node's shell, in a session of the call's own. A prepared command has the same line as in
 * a shell that waits, or a restricted key might not have learned it; its choice becomes the input.
 */
static char *line_of(struct ssh_call *call, struct child_setup *setup)
{
    int64_t term_ms = term_left_ms(call);

    if (call->endpoint->windows) {
        return strdup(call->command);
    }
    if (call->shell_line != NULL) {
        char *choice = choice_of(call);

        free(call->input);
        setup->input = call->input = text_format("0 %s", choice);
        setup->input_len = strlen(call->input);
        free(choice);
        return strdup(call->shell_line);
    }
    if (call->term_ms == 0) {
        return ssh_line(call->command, 0, 0, &call->order);
    }
    return ssh_line(
        call->command, term_ms, term_ms + call->timeout_ms - call->term_ms, &call->order);
}

void ssh_call_free(struct ssh_call *call, bool ended)
{
    if (call == NULL) {
        return;
    }
    coprocess_forget(call->question);
    shell_stop(call->shell);
    mux_stop(call->mux);
    if (call->master != NULL) {
        call->master->sessions -= call->mux != NULL;
        ssh_master_leave(call->master, call->began_us, ended);
    }
    ssh_endpoint_release(call->endpoint, &call->waiter);
    free(call->input);
    free(call->name);
    free(call->command);
    free(call->shell_line);
    free(call);
}

static void on_session_ended(void *arg, const struct child_result *result)
{
    struct ssh_call *call = arg;

    call->master->sessions -= call->mux != NULL;
    call->mux = NULL;
    call->question = NULL;
    call->shell = NULL;
    if (result->code != MUX_NOT_OPENED) {
        call->setup.done(call->setup.arg, result);
        return;
    }
    call->master->users--;
    ssh_master_refused(call->master);
    call->master = NULL;
    ssh_endpoint_enqueue(call->endpoint, &call->waiter);
}

static void on_login_failed(struct ssh_waiter *waiter, bool answered)
{
    struct ssh_call *call = (struct ssh_call *)waiter;
    const char *errors = call->endpoint->login.errors;
    struct child_result result = {
        .code = SSH_FAILED, .out = "", .err = errors, .err_len = strlen(errors)};

    (void)answered;
    call->setup.done(call->setup.arg, &result);
}

/* By a program that waits on the node, else in a session of its own. */
static bool start_on_master(struct ssh_waiter *waiter, struct ssh_master *master)
{
    struct ssh_call *call = (struct ssh_call *)waiter;
    struct event_base *base = children_base(call->endpoint->ssh->children);
    struct child_setup setup = call->setup;
    bool has_room = ssh_master_has_room(master), is_primary = ssh_master_is_primary(master);

    setup.done = on_session_ended;
    setup.arg = call;
    if (call->shell_line != NULL &&
        ((has_room && is_primary) || shells_have_idle(&master->shells, call->shell_line))) {
        char *choice = choice_of(call);

        call->shell =
            shell_run(&master->shells, base, master->path, call->shell_line, choice, &setup);
        free(choice);
    }
    if (call->shell == NULL && has_room) {
        char *line = line_of(call, &setup);

        if (setup.until != NULL && is_primary) {
            call->question = coprocess_ask(&master->dialogs, base, master->path, line, &setup);
        }
        if (call->question == NULL) {
            call->mux = mux_start(base, master->path, line, &setup);
            master->sessions += call->mux != NULL;
        }
        free(line);
    }
    if (call->shell != NULL || call->question != NULL || call->mux != NULL) {
        call->master = master;
    } else if (has_room) {
        ssh_master_refused(master);
    }
    return call->master != NULL;
}

/* Input for a session that has yet to be opened. */
static void append_input(struct ssh_call *call, const char *text, size_t len)
{
    if (len > 0) {
        call->setup.input = call->input = realloc(call->input, call->setup.input_len + len);
        memcpy(call->input + call->setup.input_len, text, len);
        call->setup.input_len += len;
    }
}

bool ssh_call_start(
    struct ssh_call *call, const struct child_setup *setup, char *why, size_t why_size)
{
    if (strlen(call->command) >= MUX_COMMAND_MAX - SSH_WRAPPER_MAX) {
        snprintf(
            why, why_size, "the command is longer than %d bytes: pass the data as its input",
            MUX_COMMAND_MAX - SSH_WRAPPER_MAX);
        return false;
    }
    call->setup = *setup;
    call->setup.input_len = 0;
    append_input(call, setup->input, setup->input_len);
    call->waiter.start = start_on_master;
    call->waiter.done = on_login_failed;
    ssh_endpoint_enqueue(call->endpoint, &call->waiter);
    return true;
}

bool ssh_call_feed(struct ssh_call *call, const char *text, size_t len)
{
    if (call->waiter.queued) {
        append_input(call, text, len);
        return true;
    }
    return call->mux != NULL && mux_say(call->mux, text, len);
}

void ssh_call_peek(const struct ssh_call *call, struct child_result *result)
{
    if (call->mux != NULL) {
        mux_peek(call->mux, result);
    } else if (call->shell != NULL) {
        shell_peek(call->shell, result);
    } else {
        *result = (struct child_result){.code = -1, .out = "", .err = ""};
    }
}

void ssh_call_explain(
    const struct ssh_call *call, const char *err, size_t err_len, char *text, size_t size)
{
    const struct ssh_endpoint *endpoint = call->endpoint;

    if (call->master != NULL) {
        ssh_explain(endpoint, call->name, err, err_len, text, size);
    } else {
        ssh_explain_login(
            endpoint, call->name, endpoint->login.failed_us < call->began_us, text, size);
    }
}
