#include "live/ssh/shell.h"

#include "base/text.h"
#include "live/ssh/mux.h"
#include "live/ssh/ssh.h"

#include <event2/buffer.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define END_MAX       32  /* bytes of what ends an answer: "\nTAG CODE\n" */
#define SHELL_SIGNALS 128 /* a shell adds it to the signal that has killed a command */

struct answer { /* on one stream */
    struct evbuffer *kept;
    struct evbuffer *unsure; /* the last bytes, which may be the beginning of its end */
    size_t max;
    bool whole;
};

struct shell {
    struct shells *shells;
    struct mux *mux;
    char *line;
    struct event *answered;
    struct answer out, err;
    char end[END_MAX]; /* "\nTAG ": no command can know it */
    int code;
    bool cut;
    child_done_fn *done; /* NULL: it is idle */
    void *arg;
    struct shell *prev, *next;
};

/* ---- Answers --------------------------------------------------------------------------- */

static void answer_begin(struct answer *answer, size_t max)
{
    evbuffer_drain(answer->kept, SIZE_MAX);
    evbuffer_drain(answer->unsure, SIZE_MAX);
    answer->max = max;
    answer->whole = false;
}

/* So many of the unsure bytes are the command's. */
static void answer_keep(struct shell *shell, struct answer *answer, size_t len)
{
    size_t room = answer->max - evbuffer_get_length(answer->kept);

    shell->cut = shell->cut || len > room;
    evbuffer_remove_buffer(answer->unsure, answer->kept, len < room ? len : room);
    evbuffer_drain(answer->unsure, len < room ? 0 : len - room);
}

static void answer_hear(struct shell *shell, struct answer *answer, const char *text, size_t len)
{
    struct evbuffer_ptr end;
    char last[END_MAX] = "";

    if (shell->done == NULL || answer->whole) {
        return; /* It comes from something that an earlier command has left running. */
    }
    evbuffer_add(answer->unsure, text, len);
    len = evbuffer_get_length(answer->unsure);
    end = evbuffer_search(answer->unsure, shell->end, strlen(shell->end), NULL);
    answer_keep(shell, answer, end.pos >= 0 ? (size_t)end.pos : len > END_MAX ? len - END_MAX : 0);
    evbuffer_copyout(answer->unsure, last, sizeof last - 1);
    if (end.pos >= 0 && strchr(last + 1, '\n') != NULL) {
        answer->whole = true;
        shell->code = (int)strtol(last + strlen(shell->end), NULL, 10);
        evbuffer_drain(answer->unsure, SIZE_MAX);
    }
    if (shell->out.whole && shell->err.whole) {
        event_active(shell->answered, EV_TIMEOUT, 0); /* not while its streams are in use */
    }
}

static void on_shell_output(void *arg, const char *text, size_t len)
{
    struct shell *shell = arg;

    answer_hear(shell, &shell->out, text, len);
}

static void on_shell_errors(void *arg, const char *text, size_t len)
{
    struct shell *shell = arg;

    answer_hear(shell, &shell->err, text, len);
}

/* Nothing is added to it after this. */
static const char *answer_text(struct shell *shell, struct answer *answer, size_t *len)
{
    answer_keep(shell, answer, evbuffer_get_length(answer->unsure));
    answer->whole = true;
    *len = evbuffer_get_length(answer->kept);
    evbuffer_add(answer->kept, "", 1);
    return (const char *)evbuffer_pullup(answer->kept, -1);
}

void shell_peek(struct shell *shell, struct child_result *result)
{
    *result = (struct child_result){.code = -1};
    result->out = answer_text(shell, &shell->out, &result->out_len);
    result->err = answer_text(shell, &shell->err, &result->err_len);
    result->cut = shell->cut;
}

/* `done` may ask this shell again, or end it: it gets texts that last. */
static void shell_tell(struct shell *shell, int code)
{
    child_done_fn *done = shell->done;
    struct evbuffer *out = shell->out.kept, *err = shell->err.kept;
    struct child_result result;

    shell_peek(shell, &result);
    shell->out.kept = evbuffer_new();
    shell->err.kept = evbuffer_new();
    shell->done = NULL;
    /* By these two an order is ended. Any other number may be the command's own word. */
    if (code == SHELL_SIGNALS + SIGTERM || code == SHELL_SIGNALS + SIGKILL) {
        result.signal = code - SHELL_SIGNALS;
    }
    result.code = result.signal != 0 ? -1 : code;
    done(shell->arg, &result);
    evbuffer_free(out);
    evbuffer_free(err);
}

static void on_shell_answered(evutil_socket_t fd, short what, void *arg)
{
    struct shell *shell = arg;

    (void)fd;
    (void)what;
    shell_tell(shell, shell->code);
}

/* ---- Life -------------------------------------------------------------------------------- */

static void shell_free(struct shell *shell)
{
    mux_stop(shell->mux);
    event_free(shell->answered);
    evbuffer_free(shell->out.kept);
    evbuffer_free(shell->out.unsure);
    evbuffer_free(shell->err.kept);
    evbuffer_free(shell->err.unsure);
    free(shell->line);
    free(shell);
}

/* How the shell has ended says nothing of a command, unless it was never run itself. */
static void on_shell_ended(void *arg, const struct child_result *result)
{
    struct shell *shell = arg;
    bool never_run = result->code == MUX_NOT_OPENED || CHILD_CODE_NOT_RUN(result->code);

    shell->mux = NULL;
    DL_DELETE(shell->shells->shell, shell);
    if (shell->done != NULL && shell->out.whole && shell->err.whole) {
        shell_tell(shell, shell->code);
    } else if (shell->done != NULL) {
        shell_tell(shell, never_run ? result->code : SSH_FAILED);
    }
    shell_free(shell);
}

static struct shell *shell_start(
    struct shells *shells, struct event_base *base, const char *socket, const char *line,
    const char *input)
{
    struct shell *shell = calloc(1, sizeof *shell);
    struct child_setup setup = {
        .input = input,
        .input_len = strlen(input),
        .talks = true,
        .heard = on_shell_output,
        .heard_errors = on_shell_errors,
        .heard_arg = shell,
        .done = on_shell_ended,
        .arg = shell,
    };

    shell->shells = shells;
    shell->line = strdup(line);
    shell->answered = event_new(base, -1, 0, on_shell_answered, shell);
    shell->out = (struct answer){.kept = evbuffer_new(), .unsure = evbuffer_new()};
    shell->err = (struct answer){.kept = evbuffer_new(), .unsure = evbuffer_new()};
    shell->mux = mux_start(base, socket, line, &setup);
    if (shell->mux == NULL) {
        shell_free(shell);
        return NULL;
    }
    DL_APPEND(shells->shell, shell);
    return shell;
}

static struct shell *shell_idle(const struct shells *shells, const char *line)
{
    struct shell *shell = shells->shell;

    while (shell != NULL && (shell->done != NULL || strcmp(shell->line, line) != 0)) {
        shell = shell->next;
    }
    return shell;
}

bool shells_have_idle(const struct shells *shells, const char *line)
{
    return shell_idle(shells, line) != NULL;
}

int shells_count(const struct shells *shells)
{
    const struct shell *shell;
    int count;

    DL_COUNT(shells->shell, shell, count);
    return count;
}

struct shell *shell_run(
    struct shells *shells, struct event_base *base, const char *socket, const char *line,
    const char *choice, const struct child_setup *setup)
{
    struct shell *shell = shell_idle(shells, line);
    unsigned long long tag;
    char *input;

    evutil_secure_rng_get_bytes(&tag, sizeof tag);
    tag |= 1; /* 0 would end it */
    input = text_format("%llu %s", tag, choice);
    if (shell != NULL) {
        shell = mux_say(shell->mux, input, strlen(input)) ? shell : NULL;
    } else if (shells_count(shells) < SHELLS_MAX) {
        shell = shell_start(shells, base, socket, line, input);
    }
    free(input);
    if (shell != NULL) {
        snprintf(shell->end, sizeof shell->end, "\n%llu ", tag);
        answer_begin(&shell->out, setup->output_max);
        answer_begin(
            &shell->err,
            setup->output_max > setup->errors_min ? setup->output_max : setup->errors_min);
        shell->cut = false;
        shell->done = setup->done;
        shell->arg = setup->arg;
    }
    return shell;
}

void shell_stop(struct shell *shell)
{
    if (shell != NULL) {
        DL_DELETE(shell->shells->shell, shell);
        shell_free(shell);
    }
}

void shells_end(struct shells *shells)
{
    while (shells->shell != NULL) {
        shell_stop(shells->shell);
    }
}
