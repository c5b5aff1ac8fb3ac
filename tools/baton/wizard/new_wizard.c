/* What `baton new` shares with `baton add`, `replace` and `remove`: setup, errors and requests. */
#include "new.h"

#include "base/text.h"
#include "system/descriptor.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PROGRESS_SIZE 76     /* fits a line of a terminal */
#define REQUEST_MS    900000 /* longer than the check of a reload, or one step of a move */

volatile sig_atomic_t new_interrupted;

static void on_stop_signal(int signal)
{
    (void)signal;
    new_interrupted = 1;
}

/* Installs handlers without SA_RESTART, so that a signal interrupts a prompt or a child process. */
static void install_signal_handlers(void)
{
    struct sigaction action = {.sa_handler = on_stop_signal};

    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    sigaction(SIGPIPE, &action, NULL);
}

bool new_wizard_init(struct wizard *wizard, const struct args *args)
{
    *wizard = (struct wizard){
        .args = args,
        .out = args->json ? stderr : stdout,
        .file = args->config != NULL ? args->config : CONFIG_DEFAULT,
        .temp_dir = "/tmp/baton-new-XXXXXX",
        .askpass = -1,
        .printed = json_object(),
    };
    if (mkdtemp(wizard->temp_dir) == NULL) {
        return new_fail(wizard, BATON_IO, "can't create a directory in /tmp: %s", strerror(errno));
    }
    snprintf(wizard->temp_hosts, sizeof wizard->temp_hosts, "%s/known_hosts", wizard->temp_dir);
    setvbuf(stdout, NULL, _IOLBF, 0);
    install_signal_handlers();
    return true;
}

void new_wizard_fini(struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_servers; i++) {
        new_ssh_log_out(wizard, &wizard->server[i]);
        json_decref(wizard->server[i].facts);
        free(wizard->server[i].password);
        free(wizard->server[i].undo);
    }
    unlink(wizard->temp_hosts);
    rmdir(wizard->temp_dir);
    descriptor_close(wizard->askpass);
    json_decref(wizard->printed);
    config_free(wizard->existing);
    free(wizard->folder);
    free(wizard->password);
    free(wizard->share_password);
    free(wizard->password_file[0]);
    free(wizard->password_file[1]);
    free(wizard->key);
    free(wizard->public_key);
    free(wizard->known_hosts);
    free(wizard->old_known_hosts);
    free(wizard->draft);
    free(wizard->policy);
    for (int i = 0; i < wizard->n_secrets; i++) {
        free(wizard->secret[i].written);
    }
    json_decref(wizard->power.settings);
    json_decref(wizard->power.earlier);
    free(wizard->power.password);
}

static bool shows_progress(const struct wizard *wizard)
{
    return wizard->out == stdout && stdout_is_tty();
}

void new_show_progress(const struct wizard *wizard, const char *format, ...)
{
    char text[PROGRESS_SIZE];

    if (!shows_progress(wizard)) {
        return;
    }
    TEXT_FORMAT_ARGUMENTS(text, sizeof text, format);
    if (ansi_is_enabled()) {
        printf("\r\033[K%s▸%s %s", ansi_status_colour("running"), ansi_reset(), text);
    } else {
        printf("\r%-*s", PROGRESS_SIZE, text);
    }
    fflush(stdout);
}

void new_end_progress(const struct wizard *wizard)
{
    if (!shows_progress(wizard)) {
        return;
    }
    if (ansi_is_enabled()) {
        printf("\r\033[K");
    } else {
        printf("\r%*s\r", PROGRESS_SIZE, "");
    }
    fflush(stdout);
}

int new_report_failure(const struct wizard *wizard, const char *left)
{
    if (new_interrupted) {
        return print_error(wizard->args, BATON_INTERRUPTED, "stopped", "interrupted. %s", left);
    }
    return print_error(
        wizard->args, wizard->error.code == BATON_INVALID ? BATON_USAGE : BATON_NO,
        baton_err_name(wizard->error.code), "%s\n%s", wizard->error.text, left);
}

int new_end_dry_run(const struct wizard *wizard)
{
    fprintf(wizard->out, NEW_UNTOUCHED "\n");
    if (wizard->args->json) {
        printf("{\"ok\":true,\"dry_run\":true}\n");
    }
    return BATON_DONE;
}

struct args new_make_daemon_args(const struct wizard *wizard)
{
    struct args args = *wizard->args;

    args.n_args = 0;
    if (wizard->existing != NULL && strcmp(args.socket, SOCKET_DEFAULT) == 0) {
        args.socket = wizard->existing->control_socket;
    }
    return args;
}

static void show_step(const struct wizard *wizard, const json_t *line)
{
    char name[PROGRESS_SIZE];

    if (text_equals(json_text_at(line, "event"), "step")) {
        new_show_progress(
            wizard, "waiting for batond: %s", format_step_name(line, name, sizeof name));
    } else if (text_equals(json_text_at(line, "event"), "waiting")) {
        new_show_progress(wizard, "%s", json_text_at(line, "text"));
    }
}

/* A signal does not end the wait, because the caller must know the result in order to undo it. */
bool new_request(struct wizard *wizard, const struct args *args, json_t *request, const char *what)
{
    struct client *client = client_open(args);
    int64_t heard_ms = client_now_ms();
    json_t *answer = NULL;
    bool gone = client == NULL, ok;

    if (gone) {
        json_decref(request);
    } else {
        client_send(client, request);
    }
    new_show_progress(wizard, "waiting for batond");
    while (json_object_get(answer, "ok") == NULL && (answer != NULL || !gone) &&
           client_now_ms() - heard_ms < REQUEST_MS) {
        json_decref(answer);
        answer = client_receive(client, REQUEST_MS, &gone);
        show_step(wizard, answer);
        heard_ms = answer != NULL ? client_now_ms() : heard_ms;
    }
    new_end_progress(wizard);
    ok = json_bool_at(answer, "ok") ||
         new_fail(
             wizard, BATON_REFUSED, "%s: %s", what,
             answer != NULL ? json_text_at(json_object_get(answer, "error"), "text")
                            : "batond does not answer");
    json_decref(answer);
    client_close(client);
    return ok;
}
