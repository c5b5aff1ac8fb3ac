/* One PowerShell on a node, by WinRM or by ssh: its two streams, taken apart at the marks. */
#include "live/windows/powershell_internal.h"

#include "base/text.h"
#include "live/request.h"
#include "live/ssh/ssh.h"
#include "live/windows/powershell_text.h"
#include "live/windows/winrm.h"
#include "live/windows/wsman/wsman.h"

#include <event2/buffer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_SAYS_MAX 8192 /* bytes of each stream that are kept of a start */
#define MARK_LINE_MAX  64
#define CONSTRAINED    5 /* how the loop ends in constrained language mode */

enum part { /* of a stream, for one request */
    PART_BEFORE = 0,
    PART_ANSWER,
    PART_AFTER,
};

struct powershell_process {
    char *node;
    struct winrm_shell *shell; /* one of these two */
    struct ssh_call *call;
    char mark[POWERSHELL_MARK_MAX];
    struct evbuffer *unread[2];
    enum part part[2];
    bool ready; /* it has been so once */
    struct powershell_said start, *said;
    struct event *tell;
    bool answered, over;
    struct powershell_end end;
    char why[512];
    powershell_end_fn *done;
    void *arg;
};

/* ---- What it says ---------------------------------------------------------------------------- */

void powershell_said_decode(struct powershell_said *said)
{
    char *plain = said->stream[1].text != NULL
                      ? wsman_clixml_text(said->stream[1].text, said->stream[1].len)
                      : NULL;

    if (plain != NULL) {
        free(said->stream[1].text);
        said->stream[1].text = plain;
        said->stream[1].len = strlen(plain);
    }
}

void powershell_said_fini(struct powershell_said *said)
{
    for (int i = 0; i < 2; i++) {
        free(said->stream[i].text);
        said->stream[i].text = NULL;
        said->stream[i].len = 0;
    }
}

static void keep_said(struct powershell_said *said, int i, const char *text, size_t len)
{
    size_t had = said->stream[i].len, room = said->max[i] > had ? said->max[i] - had : 0;
    size_t kept = len < room ? len : room;

    said->cut = said->cut || kept < len;
    if (kept > 0) {
        said->stream[i].text = realloc(said->stream[i].text, had + kept + 1);
        memcpy(said->stream[i].text + had, text, kept);
        said->stream[i].len += kept;
        said->stream[i].text[had + kept] = '\0';
    }
    if (i == 0 && said->heard != NULL) {
        said->heard(said->heard_arg, text, len);
    }
}

/* How many bytes are certainly no part of a mark. */
static size_t before_mark(const char *text, size_t len, const char *mark)
{
    for (const char *at = text; (at = memchr(at, mark[0], len - (size_t)(at - text))) != NULL;
         at++) {
        size_t left = len - (size_t)(at - text);

        if (memcmp(at, mark, left < strlen(mark) ? left : strlen(mark)) == 0 &&
            (left < MARK_LINE_MAX || memchr(at, '\n', MARK_LINE_MAX) != NULL)) {
            return (size_t)(at - text);
        }
    }
    return len;
}

static void on_mark(struct powershell_process *process, int i, const char *word)
{
    if (word[0] == 'b') {
        process->part[i] = PART_ANSWER;
        process->end.begun = true;
    } else if (process->part[i] == PART_ANSWER) {
        process->part[i] = PART_AFTER;
        process->end.code = (int)strtol(word, NULL, 10);
        process->answered = process->part[1 - i] == PART_AFTER;
    }
    if (process->answered) {
        if (process->shell != NULL) {
            winrm_shell_rest(process->shell);
        }
        event_active(process->tell, EV_TIMEOUT, 0);
    }
}

static void process_heard(
    struct powershell_process *process, int i, const char *more, size_t more_len)
{
    struct evbuffer *unread = process->unread[i];
    size_t len;

    evbuffer_add(unread, more, more_len);
    while ((len = evbuffer_get_length(unread)) > 0) {
        const char *text = (const char *)evbuffer_pullup(unread, -1), *end;
        size_t plain = before_mark(text, len, process->mark);

        if (plain > 0 && process->part[i] == PART_ANSWER && process->said != NULL) {
            keep_said(process->said, i, text, plain);
        }
        end = memchr(text + plain, '\n', len - plain);
        if (end == NULL) {
            evbuffer_drain(unread, plain);
            return;
        }
        on_mark(process, i, text + plain + strlen(process->mark));
        evbuffer_drain(unread, (size_t)(end + 1 - text));
    }
}

static void on_process_output(void *arg, const char *text, size_t len)
{
    process_heard(arg, 0, text, len);
}

static void on_process_errors(void *arg, const char *text, size_t len)
{
    process_heard(arg, 1, text, len);
}

/* ---- Its end --------------------------------------------------------------------------------- */

/* An answer and the end may come at once. Then the answer is told first: it may close the process.
 */
static void on_process_tell(evutil_socket_t fd, short what, void *arg)
{
    struct powershell_process *process = arg;
    struct powershell_end end = process->end;
    char why[sizeof process->why];

    (void)fd;
    (void)what;
    snprintf(why, sizeof why, "%s", process->why);
    end.why = process->answered ? NULL : why;
    if (process->answered) {
        process->answered = false;
        process->ready = true;
        process->said = NULL;
        process->end.begun = false;
        process->end.not_begun = true;
        if (process->over) {
            event_active(process->tell, EV_TIMEOUT, 0);
        }
    }
    process->done(process->arg, &end);
}

static void say_exit(struct powershell_process *process, int code)
{
    const struct powershell_said *start = &process->start;
    char line[200] = "";

    powershell_said_decode(&process->start);
    if (start->stream[1].text != NULL) {
        child_last_line(start->stream[1].text, start->stream[1].len, line, sizeof line);
    }
    if (process->ready) {
        snprintf(
            process->why, sizeof process->why,
            "PowerShell on %s ended in the middle of a script, with %d; see its event log",
            process->node, code);
    } else if (code == CONSTRAINED && line[0] == '\0') {
        snprintf(
            process->why, sizeof process->why,
            "PowerShell on %s is in constrained language mode: let AppLocker or WDAC allow the "
            "account's scripts, see baton-smartermail(7)",
            process->node);
    } else {
        snprintf(
            process->why, sizeof process->why,
            "PowerShell does not start on %s: exit %d%s%.100s%s Check that Defender and AppLocker "
            "allow "
            "it, see baton-smartermail(7)",
            process->node, code, line[0] != '\0' ? ": " : "", line,
            line[0] != '\0' && line[strlen(line) - 1] == '.' ? "" : ".");
    }
}

static void process_over(void *arg, int code, const char *why, bool unread)
{
    struct powershell_process *process = arg;

    process->over = true;
    process->end.not_begun = !process->end.begun && (unread || why == NULL);
    if (why != NULL) {
        snprintf(process->why, sizeof process->why, "%s", why);
    } else {
        say_exit(process, code);
    }
    event_active(process->tell, EV_TIMEOUT, 0);
}

static void on_ssh_ended(void *arg, const struct child_result *result)
{
    struct powershell_process *process = arg;
    char why[512];

    if (result->code != SSH_FAILED && result->code >= 0) {
        process_over(process, result->code, NULL, false);
    } else if (process->ready) {
        snprintf(
            why, sizeof why,
            "ssh: %s: connection broken. Was the server restarted? See its event log",
            process->node);
        process_over(process, -1, why, false);
    } else {
        ssh_call_explain(process->call, result->err, result->err_len, why, sizeof why);
        process_over(process, -1, why, false);
    }
}

/* ---- For its jobs ---------------------------------------------------------------------------- */

static void open_by_ssh(
    struct powershell_process *process, struct live *live, const struct config_node *node,
    const char *loop)
{
    struct child_setup setup = {
        .input = loop,
        .input_len = strlen(loop),
        .talks = true,
        .errors_min = START_SAYS_MAX,
        .done = on_ssh_ended,
        .arg = process,
        .heard = on_process_output,
        .heard_errors = on_process_errors,
        .heard_arg = process,
    };
    char why[256];

    process->call =
        ssh_call_new(live_ssh(live), node, (const char *const[]){POWERSHELL_LINE, NULL}, 0, 0);
    ssh_call_require_new_login(process->call);
    if (!ssh_call_start(process->call, &setup, why, sizeof why)) {
        process_over(process, -1, why, true);
    }
}

struct powershell_process *powershell_process_open(
    struct live *live, const struct config_node *node, powershell_end_fn *done, void *arg)
{
    struct powershell_process *process = calloc(1, sizeof *process);
    struct winrm_listener listener = {on_process_output, on_process_errors, process_over, process};
    struct world *world = live_world(live);
    char *loop = powershell_text_loop(world->ops->random(world), process->mark);

    process->node = strdup(node->name);
    process->done = done;
    process->arg = arg;
    process->tell = event_new(live_base(live), -1, 0, on_process_tell, process);
    process->said = &process->start;
    for (int i = 0; i < 2; i++) {
        process->unread[i] = evbuffer_new();
        process->part[i] = PART_ANSWER;
        process->start.max[i] = START_SAYS_MAX;
    }
    if (node->transport == CONFIG_WINRM) {
        process->shell = winrm_shell_open(live_winrm(live), node, POWERSHELL_LINE, &listener);
        winrm_shell_say(process->shell, loop, strlen(loop));
    } else {
        open_by_ssh(process, live, node, loop);
    }
    free(loop);
    return process;
}

void powershell_process_ask(
    struct powershell_process *process, const char *request, size_t len,
    struct powershell_said *said)
{
    process->said = said;
    if (process->over) {
        return; /* That is told in a moment. */
    }
    process->part[0] = process->part[1] = PART_BEFORE;
    process->end = (struct powershell_end){0};
    if (process->shell != NULL) {
        winrm_shell_say(process->shell, request, len);
    } else if (!ssh_call_feed(process->call, request, len)) {
        process_over(process, -1, "ssh takes no more input", true);
    }
}

void powershell_process_deafen(struct powershell_process *process)
{
    process->said = NULL;
}

const char *powershell_process_login(const struct powershell_process *process)
{
    return process->shell != NULL ? winrm_shell_login(process->shell) : "by ssh";
}

void powershell_process_close(struct powershell_process *process, bool given_up)
{
    winrm_shell_close(process->shell, given_up);
    ssh_call_free(process->call, false);
    event_free(process->tell);
    evbuffer_free(process->unread[0]);
    evbuffer_free(process->unread[1]);
    powershell_said_fini(&process->start);
    free(process->node);
    free(process);
}
