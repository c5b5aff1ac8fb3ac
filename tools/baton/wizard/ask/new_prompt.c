/* Gets the answer to a question from its option, its default or the terminal. */
#include "baton/wizard/new.h"

#include "base/names.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

bool new_can_prompt(const struct wizard *wizard)
{
    return !wizard->args->json && isatty(STDIN_FILENO) == 1;
}

/* Waits for input. Signals are unblocked only inside ppoll, so that none is missed. */
static bool wait_for_input(void)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    sigset_t all, before;
    bool typed;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    typed = !new_interrupted && ppoll(&input, 1, NULL, &before) > 0;
    sigprocmask(SIG_SETMASK, &before, NULL);
    return typed;
}

static bool read_answer(struct wizard *wizard, char *line, size_t size)
{
    ssize_t got;

    fflush(wizard->out);
    got = wait_for_input() ? read(STDIN_FILENO, line, size - 1) : -1;
    if (got <= 0) {
        fputc('\n', wizard->out);
        return new_fail(wizard, BATON_REFUSED, "the input ended before the question was answered");
    }
    line[got] = '\0';
    line[strcspn(line, "\r\n")] = '\0';
    return true;
}

bool new_require_option(struct wizard *wizard, const char *question, const char *flag)
{
    return new_fail(
        wizard, BATON_INVALID, "%s Answer with %s, or run the command on a terminal", question,
        flag);
}

bool new_confirm(
    struct wizard *wizard, const char *question, const char *flag,
    void (*explain)(const struct wizard *wizard))
{
    char line[NEW_WORD_SIZE];

    if (!new_can_prompt(wizard)) {
        return new_require_option(wizard, question, flag);
    }
    for (;;) {
        fprintf(wizard->out, "%s [y/N%s] ", question, explain != NULL ? ", or ? for details" : "");
        if (!read_answer(wizard, line, sizeof line)) {
            return false;
        }
        if (explain == NULL || strcmp(line, "?") != 0) {
            break;
        }
        explain(wizard);
    }
    return strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0 ||
           new_fail(wizard, BATON_REFUSED, "the answer was no");
}

bool new_propose(struct wizard *wizard, const char *question, bool proposal, bool *answer)
{
    char line[NEW_WORD_SIZE];

    for (;;) {
        fprintf(wizard->out, "%s (yes or no)? [%s] ", question, proposal ? "yes" : "no");
        if (!read_answer(wizard, line, sizeof line)) {
            return false;
        }
        bool is_yes = strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0;
        bool is_no = strcasecmp(line, "n") == 0 || strcasecmp(line, "no") == 0;

        if (is_yes || is_no || line[0] == '\0') {
            *answer = is_yes || (proposal && !is_no);
            return true;
        }
    }
}

bool new_prompt_yes_no(struct wizard *wizard, const char *question, const char *flag)
{
    return new_confirm(wizard, question, flag, NULL);
}

char *new_prompt_hidden(struct wizard *wizard, const char *prompt)
{
    struct termios before, hidden;
    char line[1024];
    bool ok;

    tcgetattr(STDIN_FILENO, &before);
    hidden = before;
    hidden.c_lflag = (hidden.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
    tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    fprintf(wizard->out, "%s: ", prompt);
    ok = read_answer(wizard, line, sizeof line);
    tcsetattr(STDIN_FILENO, TCSANOW, &before);
    return ok ? strdup(line) : NULL;
}

char *new_prompt_password(struct wizard *wizard, const char *account, int first)
{
    char hosts[SITE_NODES_MAX * (NEW_WORD_SIZE + 2)] = "", *prompt, *password;

    for (int i = first; i < wizard->n_servers; i++) {
        names_append(hosts, sizeof hosts, wizard->server[i].host);
    }
    prompt = text_format_alloc("Password of %s (will be sent to %s)", account, hosts);
    password = new_prompt_hidden(wizard, prompt);
    free(prompt);
    return password;
}

static bool is_unattended(const struct wizard *wizard)
{
    return wizard->args->yes || !new_can_prompt(wizard);
}

bool new_discard_option(struct wizard *wizard)
{
    if (is_unattended(wizard)) {
        return false;
    }
    fprintf(wizard->out, "%s\n", wizard->error.text);
    return true;
}

/* Gets the answer from the option, the default or a prompt; prompts after an invalid one. */
bool new_get_answer(struct wizard *wizard, const struct question *question)
{
    const char *suggestion = question->suggestion;
    char line[4096];

    if (question->given != NULL) {
        if (question->set(wizard, question->given)) {
            return true;
        }
        if (!new_discard_option(wizard)) {
            return false;
        }
        suggestion = NULL; /* Callers check a suggestion only if no option is given. */
    }
    if (question->fallback != NULL && is_unattended(wizard)) {
        return question->set(wizard, question->fallback);
    }
    if (!new_can_prompt(wizard)) {
        return new_require_option(wizard, question->text, question->flag);
    }
    if (question->is_in_table && wizard->takes_proposals && suggestion != nullptr) {
        wizard->n_taken++;
        if (question->set(wizard, suggestion)) {
            return true;
        }
        fprintf(wizard->out, "%s\n", wizard->error.text);
    }
    for (;;) {
        char *answer;
        size_t len;

        fprintf(wizard->out, "%s ", question->text);
        if (suggestion != NULL) {
            fprintf(wizard->out, "[%s] ", suggestion);
        }
        if (!read_answer(wizard, line, sizeof line)) {
            return false;
        }
        answer = line + strspn(line, " ");
        for (len = strlen(answer); len > 0 && answer[len - 1] == ' '; len--) {
            answer[len - 1] = '\0';
        }
        if (len == 0 && suggestion == NULL) {
            continue;
        }
        if (question->set(wizard, len > 0 ? answer : suggestion)) {
            return true;
        }
        fprintf(wizard->out, "%s\n", wizard->error.text);
    }
}

bool new_settle_dispute(
    struct wizard *wizard, const struct question *question, const char *unit, const char *kind,
    const char *subject)
{
    struct question open = *question;
    char advice[NEW_WORD_SIZE];

    open.fallback = NULL;
    open.is_in_table = false;
    if (question->given == NULL) {
        snprintf(advice, sizeof advice, "Answer with %s", question->flag);
        if (!new_can_prompt(wizard)) {
            return new_fail_dispute(wizard, unit, kind, subject, advice);
        }
        new_fail_dispute(wizard, unit, kind, subject, "Check which is right");
        fprintf(wizard->out, "warning: %s.\n", wizard->error.text);
    }
    return new_get_answer(wizard, &open);
}

/* Checks the length and characters of a name. The first must be a letter or digit, so that no
 * program mistakes the name for an option. */
bool new_is_valid_name(const char *text, const char *allowed, size_t size)
{
    return text[0] != '\0' && strchr(NEW_ALNUM, text[0]) != NULL && strlen(text) < size &&
           text[strspn(text, allowed)] == '\0';
}
