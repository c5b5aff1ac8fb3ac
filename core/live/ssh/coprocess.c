#include "live/ssh/coprocess.h"

#include "live/ssh/mux.h"

#include <assert.h>
#include <event2/buffer.h>
#include <event2/event.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct question {
    struct evbuffer *said; /* of the answer */
    size_t said_max;
    const char *until;
    size_t column; /* of the line that is heard now: so much was compared with `until` */
    bool differs;  /* the line that is heard now is not `until` */
    bool answered, cut;
    child_done_fn *done; /* NULL: nobody waits for it any more */
    void *arg;
    struct question *prev, *next;
};

struct coprocess {
    struct coprocesses *dialogs;
    struct mux *mux;
    char *command;
    struct event *answered;
    struct question *questions; /* in the order in which they are answered */
    struct coprocess *prev, *next;
};

static void question_free(struct question *question)
{
    evbuffer_free(question->said);
    free(question);
}

static void dialog_free(struct coprocess *dialog)
{
    struct question *question, *next;

    mux_stop(dialog->mux);
    event_free(dialog->answered);
    DL_FOREACH_SAFE(dialog->questions, question, next)
    {
        question_free(question);
    }
    free(dialog->command);
    free(dialog);
}

/* ---- Answers --------------------------------------------------------------------------- */

/* It ends with 0. */
static const char *said(const struct question *question, size_t *len)
{
    const char *text;

    evbuffer_add(question->said, "", 1);
    text = (const char *)evbuffer_pullup(question->said, -1);
    *len = strlen(text);
    return text;
}

/* The first question is over: by its answer, or else by how the program has `ended`. `done` may end
 * the dialog. */
static void dialog_answer(struct coprocess *dialog, const struct child_result *ended)
{
    struct question *question = dialog->questions;
    struct child_result result = {.err = ""};

    if (!question->answered) {
        result = *ended;
    }
    DL_DELETE(dialog->questions, question);
    if (question->done != NULL) {
        result.cut = question->cut;
        result.out = said(question, &result.out_len);
        question->done(question->arg, &result);
    }
    question_free(question);
}

static void on_answered(evutil_socket_t fd, short what, void *arg)
{
    struct coprocess *dialog = arg;

    (void)fd;
    (void)what;
    if (dialog->questions->next != NULL && dialog->questions->next->answered) {
        event_active(dialog->answered, EV_TIMEOUT, 0); /* that one is next */
    }
    dialog_answer(dialog, NULL);
}

/* The program has ended, or its connection. */
static void on_dialog_ended(void *arg, const struct child_result *result)
{
    struct coprocess *dialog = arg;

    dialog->mux = NULL;
    DL_DELETE(dialog->dialogs->dialog, dialog); /* nobody asks it again */
    while (dialog->questions != NULL) {
        dialog_answer(dialog, result);
    }
    dialog_free(dialog);
}

/* A piece of a line. What is too much is not kept, but its end is still looked for: all that
 * follows is the answer to another question. */
static void hear(struct question *question, const char *piece, size_t len)
{
    size_t room = question->said_max - evbuffer_get_length(question->said), i;

    for (i = 0; i < len && question->until[question->column] != '\0'; i++) {
        question->differs = question->differs || piece[i] != question->until[question->column];
        question->column++;
    }
    question->cut = question->cut || len > room;
    if (!question->cut) {
        evbuffer_add(question->said, piece, len);
    }
}

/* Was that the line that ends an answer? */
static bool is_last_line(struct question *question)
{
    bool is_last = !question->differs && question->until[question->column] == '\0';

    question->column = 0;
    question->differs = false;
    return is_last;
}

static struct question *unanswered(const struct coprocess *dialog)
{
    struct question *question = dialog->questions;

    while (question != NULL && question->answered) {
        question = question->next;
    }
    return question;
}

/* From within the program's streams, which are still in use: what follows comes with the next turn
 * of the loop. */
static void on_heard(void *arg, const char *out, size_t len)
{
    struct coprocess *dialog = arg;

    while (len > 0) {
        struct question *question = unanswered(dialog);
        const char *end = memchr(out, '\n', len);
        size_t piece = end != NULL ? (size_t)(end - out) + 1 : len;

        if (question == NULL) {
            return; /* nobody has asked */
        }
        hear(question, out, piece);
        if (end != NULL && is_last_line(question)) {
            question->answered = true;
            event_active(dialog->answered, EV_TIMEOUT, 0);
        }
        out += piece;
        len -= piece;
    }
}

/* ---- Questions ------------------------------------------------------------------------- */

static struct coprocess *dialog_start(
    struct coprocesses *dialogs, struct event_base *base, const char *socket, const char *command,
    const struct child_setup *setup)
{
    struct coprocess *dialog = calloc(1, sizeof *dialog);
    struct child_setup program = *setup;

    dialog->dialogs = dialogs;
    dialog->command = strdup(command);
    dialog->answered = event_new(base, -1, 0, on_answered, dialog);
    program.output_max = 0; /* we keep it ourselves */
    program.talks = true;
    program.heard = on_heard;
    program.heard_arg = dialog;
    program.done = on_dialog_ended;
    program.arg = dialog;
    dialog->mux = mux_start(base, socket, command, &program);
    if (dialog->mux == NULL) {
        dialog_free(dialog);
        return NULL;
    }
    DL_APPEND(dialogs->dialog, dialog);
    return dialog;
}

int coprocess_count(const struct coprocesses *dialogs)
{
    const struct coprocess *dialog;
    int count;

    DL_COUNT(dialogs->dialog, dialog, count);
    return count;
}

/* A question was given up: all that is asked now would wait behind it. `forsaken`: nobody waits for
 * any other. */
static bool is_stuck(const struct coprocess *dialog, bool *forsaken)
{
    const struct question *question;
    bool stuck = false;

    *forsaken = true;
    DL_FOREACH(dialog->questions, question)
    {
        stuck = stuck || (question->done == NULL && !question->answered);
        *forsaken = *forsaken && question->done == NULL;
    }
    return stuck;
}

/* The program that is told the question now: one that runs, or a new one. */
static struct coprocess *dialog_tell(
    struct coprocesses *dialogs, struct event_base *base, const char *socket, const char *command,
    const struct child_setup *setup)
{
    struct coprocess *dialog, *next;
    bool forsaken;

    DL_FOREACH_SAFE(dialogs->dialog, dialog, next)
    {
        if (strcmp(dialog->command, command) != 0) {
            continue;
        }
        if (!is_stuck(dialog, &forsaken)) {
            return mux_say(dialog->mux, setup->input, setup->input_len) ? dialog : NULL;
        }
        if (forsaken) {
            DL_DELETE(dialogs->dialog, dialog);
            dialog_free(dialog);
        }
    }
    return coprocess_count(dialogs) < DIALOGS_MAX
               ? dialog_start(dialogs, base, socket, command, setup)
               : NULL;
}

struct question *coprocess_ask(
    struct coprocesses *dialogs, struct event_base *base, const char *socket, const char *command,
    const struct child_setup *setup)
{
    struct coprocess *dialog = dialog_tell(dialogs, base, socket, command, setup);
    struct question *question;

    if (dialog == NULL) {
        return NULL;
    }
    question = calloc(1, sizeof *question);
    question->said = evbuffer_new();
    question->said_max = setup->output_max;
    question->until = setup->until;
    question->done = setup->done;
    question->arg = setup->arg;
    DL_APPEND(dialog->questions, question);
    return question;
}

void coprocess_forget(struct question *question)
{
    if (question != NULL) {
        question->done = NULL;
    }
}

void coprocess_end_all(struct coprocesses *dialogs)
{
    struct coprocess *dialog, *next;

    DL_FOREACH_SAFE(dialogs->dialog, dialog, next)
    {
        DL_DELETE(dialogs->dialog, dialog);
        dialog_free(dialog);
    }
}
