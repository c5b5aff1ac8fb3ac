/* Checks a new configuration before a reload: batond runs itself with --check in a child process
 * while the event loop continues. If a group has changed, a second child runs reload_inspect. Only
 * a configuration that passes both is applied (reload.c).
 *
 * The children keep the daemon's priority, because on a busy machine a lower one would make them
 * time out. Only one runs at a time, so the event loop still gets an equal share of the CPU.
 *
 * Reload requests that arrive during a check share one further check afterwards, because the files
 * may have changed since the child read them. */
#include "base/text.h"
#include "base/text_json.h"
#include "live/exec/child.h"
#include "live/util.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include <utlist.h>

#define TRIAL_OUTPUT_MAX  (8 << 20) /* limit of the check's output; enough for 40,000 groups */
#define TRIAL_TIMEOUT_S   60        /* base timeout of the configuration check */
#define TRIAL_GROUP_S     5         /* added to the configuration check's timeout per group */
#define TRIAL_END_MS      500       /* time to wait for the child at shutdown */
#define TRIAL_DIGESTS_MAX 65536     /* the groups whose digests do not fit are linted again */
#define TRIAL_PATH_MAX    4096
#define TRIAL_WARNING     ": warning: "
#define TRIAL_PROGRAM     "batond: " /* prefix of the child's error messages */

struct trial_waiter {
    control_reloaded_fn *done;
    void *arg;
    struct trial_waiter *next;
};

struct reload_trial {
    struct daemon *daemon;
    struct children *children;
    struct child *child; /* NULL if no check is running */
    struct event *deadline;
    struct trial_waiter *waiters,
        *next_waiters; /* reload requests that wait for this configuration check and the next */
    bool pending;      /* another reload was requested during the check */
    bool force, next_force; /* a request for this check, or for the next, has --force */
    bool hides_failure;     /* reload_inspect has refused the edit */
    char *checked;          /* the check's output, while reload_inspect runs; otherwise NULL */
    char warnings[BATON_ERROR_TEXT_MAX * 4];
};

static void start_check(struct reload_trial *trial);

/* ---- Finishing a check ---- */

static void answer_requests(
    struct trial_waiter **list, const struct baton_error *failed, const char *warnings)
{
    struct trial_waiter *waiter, *next;

    LL_FOREACH_SAFE(*list, waiter, next)
    {
        LL_DELETE(*list, waiter);
        waiter->done(waiter->arg, failed, warnings);
        free(waiter);
    }
}

/* Logs and reports the result of a reload (`failed` is NULL on success), and starts the next check
 * if one was requested. */
static void finish_reload(struct reload_trial *trial, const struct baton_error *failed)
{
    struct daemon *daemon = trial->daemon;

    if (failed == NULL) {
        daemon_log(daemon, WORLD_INFO, NULL, "reloaded %s", daemon->config->config->file);
    } else {
        daemon_log(
            daemon, WORLD_ALERT, NULL, "not reloaded, nothing has changed: %s", failed->text);
        config_watch_refuse(daemon->watch, failed->text, trial->hides_failure);
    }
    trial->hides_failure = false;
    sd_notify(0, "READY=1");
    answer_requests(&trial->waiters, failed, failed == NULL ? trial->warnings : "");
    trial->waiters = trial->next_waiters;
    trial->next_waiters = NULL;
    trial->force = trial->next_force;
    trial->next_force = false;
    if (trial->pending) {
        trial->pending = false;
        start_check(trial);
    }
}

/* Copies the line at `*next` without its newline, and advances `*next`. False at the end. */
static bool read_line(const char **next, char *line, size_t size)
{
    size_t len = strcspn(*next, "\n");

    if (**next == '\0') {
        return false;
    }
    snprintf(line, size, "%.*s", (int)len, *next);
    *next += len + ((*next)[len] == '\n');
    return true;
}

static void add_warning(struct reload_trial *trial, const char *line)
{
    daemon_log(trial->daemon, WORLD_WARNING, NULL, "%s", line);
    text_join(trial->warnings, sizeof trial->warnings, "\n", "%s", line);
}

/* Splits the child's stderr into warnings and the error message. */
static void parse_stderr(struct reload_trial *trial, const char *output, struct baton_error *error)
{
    char line[BATON_ERROR_TEXT_MAX];

    error->text[0] = trial->warnings[0] = '\0';
    while (read_line(&output, line, sizeof line)) {
        size_t skip =
            strncmp(line, TRIAL_PROGRAM, strlen(TRIAL_PROGRAM)) == 0 ? strlen(TRIAL_PROGRAM) : 0;

        if (strstr(line, TRIAL_WARNING) != NULL) {
            add_warning(trial, line);
        } else {
            text_join(error->text, sizeof error->text, "\n", "%s", line + skip);
        }
    }
}

static void on_inspected(void *arg, json_t *inspection, const struct baton_error *failed)
{
    struct reload_trial *trial = arg;
    struct baton_error error = {0};

    trial->daemon->machines = json_object_get(inspection, "machines");
    if (failed != NULL) {
        baton_set_error(&error, failed->code, "can't inspect the edit: %s", failed->text);
    } else if (json_object_get(inspection, "refusal") != NULL) {
        baton_set_error(&error, BATON_REFUSED, "%s", json_text_at(inspection, "refusal"));
        trial->hides_failure = true;
    } else if (reload_apply(trial->daemon, trial->checked, &error) == BATON_OK) {
        error.code = BATON_OK;
    }
    if (json_object_get(inspection, "warning") != NULL) {
        add_warning(trial, json_text_at(inspection, "warning"));
    }
    trial->daemon->machines = NULL;
    json_decref(inspection);
    free(trial->checked);
    trial->checked = NULL;
    finish_reload(trial, error.code != BATON_OK ? &error : NULL);
}

/* In a pool, a group of another member may have changed. */
static bool may_change_group(const struct daemon *daemon, const char *checked)
{
    for (int i = 0; i < daemon->n_groups; i++) {
        if (!check_has_digest(checked, controller_policy(daemon->controller[i]))) {
            return true;
        }
    }
    return daemon->shared != NULL;
}

static void on_check_exited(void *arg, const struct child_result *result)
{
    struct reload_trial *trial = arg;
    struct baton_error error = {BATON_INVALID, ""};

    trial->child = NULL;
    evtimer_del(trial->deadline);
    parse_stderr(trial, result->err, &error);
    if (result->code != 0) {
        if (error.text[0] == '\0' || result->code < 0) {
            char how[200];

            child_format_exit(result, how, sizeof how);
            baton_set_error(&error, BATON_IO, "the check of the new policies failed: %s", how);
        }
        finish_reload(trial, &error);
        return;
    }
    trial->checked = strdup(result->out);
    if (may_change_group(trial->daemon, trial->checked)) {
        daemon_inspect_reload(trial->daemon, trial->checked, trial->force, on_inspected, trial);
    } else {
        on_inspected(trial, NULL, NULL);
    }
}

static void on_check_timeout(evutil_socket_t fd, short what, void *arg)
{
    struct reload_trial *trial = arg;
    struct baton_error error;

    (void)fd;
    (void)what;
    child_kill(trial->child);
    trial->child = NULL;
    baton_set_error(
        &error, BATON_TIMEOUT, "the check of the new policies timed out after %d s",
        TRIAL_TIMEOUT_S + TRIAL_GROUP_S * trial->daemon->config->config->n_groups);
    finish_reload(trial, &error);
}

/* ---- Starting a check ---- */

/* Makes `file` absolute, because the child starts in another working directory. */
static bool make_absolute_path(const char *file, char *path, size_t size)
{
    char here[TRIAL_PATH_MAX];

    if (file[0] == '/') {
        return snprintf(path, size, "%s", file) < (int)size;
    }
    return getcwd(here, sizeof here) != NULL &&
           snprintf(path, size, "%s/%s", here, file) < (int)size;
}

/* Formats the value of --for-reload: the daemon's PID, and the digests of its groups. */
static void describe_daemon(const struct daemon *daemon, struct text_buffer *out)
{
    text_append(out, "%ld ", (long)getpid());
    for (int i = 0; i < daemon->n_groups; i++) {
        text_append(
            out, CHECK_DIGEST,
            (unsigned long long)loader_hash(
                controller_policy(daemon->controller[i]), daemon->group[i]->site));
    }
}

static enum baton_err spawn_check(struct reload_trial *trial, struct baton_error *error)
{
    struct timeval timeout = {
        TRIAL_TIMEOUT_S + TRIAL_GROUP_S * trial->daemon->config->config->n_groups, 0};
    const char *file = trial->daemon->config->config->file;
    char config[TRIAL_PATH_MAX * 2], daemon[TRIAL_DIGESTS_MAX], why[200];
    char node[GROUP_NAME_MAX + 8];
    /* Run the daemon's own executable, even if an upgrade has replaced the file. Only root may open
     * the daemon's /proc/PID/exe, so the executable is passed as stdin. */
    const char *argv[] = {"/proc/self/fd/0", "--config", config, "--check",
                          "--for-reload",    daemon,     node,   NULL};
    struct child_setup setup = {
        .program = {.argv = argv, .sweep = true},
        .input_file = "/proc/self/exe",
        .output_max = TRIAL_OUTPUT_MAX,
        .done = on_check_exited,
        .arg = trial,
    };

    describe_daemon(trial->daemon, &(struct text_buffer){.text = daemon, .size = sizeof daemon});
    snprintf(
        node, sizeof node, "--node=%s",
        trial->daemon->setup.node != NULL ? trial->daemon->setup.node : "");
    argv[6] = trial->daemon->setup.node != NULL ? node : NULL;
    if (!make_absolute_path(file, config, sizeof config)) {
        return baton_fail(error, BATON_IO, "%s: can't determine the absolute path", file);
    }
    trial->child = child_start(trial->children, &setup, why, sizeof why);
    if (trial->child == NULL) {
        return baton_fail(error, BATON_IO, "can't check the new policies: %s", why);
    }
    evtimer_add(trial->deadline, &timeout);
    return BATON_OK;
}

enum baton_err reload_require_idle(const struct daemon *daemon, struct baton_error *error)
{
    enum baton_err err = BATON_OK;

    for (int i = 0; i < daemon->n_groups && err == BATON_OK; i++) {
        err = group_check_reload(controller_group(daemon->controller[i]), error);
    }
    return err;
}

static void start_check(struct reload_trial *trial)
{
    struct baton_error error = {0};

    sd_notifyf(
        0, "RELOADING=1\nMONOTONIC_USEC=%lld", (long long)util_read_clock_us(CLOCK_MONOTONIC));
    /* Skip the check if the reload would be refused anyway; a running move also needs the CPU. */
    if (reload_require_idle(trial->daemon, &error) != BATON_OK ||
        spawn_check(trial, &error) != BATON_OK) {
        finish_reload(trial, &error);
    }
}

bool reload_trial_is_busy(const struct reload_trial *trial)
{
    return trial->child != NULL || trial->checked != NULL;
}

void daemon_reload(void *arg, bool force, control_reloaded_fn *done, void *done_arg)
{
    struct reload_trial *trial = ((struct daemon *)arg)->trial;
    bool is_busy = reload_trial_is_busy(trial);
    struct trial_waiter **list = is_busy ? &trial->next_waiters : &trial->waiters, *waiter;

    if (done != NULL) {
        waiter = calloc(1, sizeof *waiter);
        waiter->done = done;
        waiter->arg = done_arg;
        LL_APPEND(*list, waiter);
    }
    if (is_busy) {
        trial->pending = true;
        trial->next_force = trial->next_force || force;
    } else {
        trial->force = force;
        start_check(trial);
    }
}

/* ---- Creation and destruction ---- */

struct reload_trial *reload_trial_new(struct daemon *daemon)
{
    struct reload_trial *trial = calloc(1, sizeof *trial);

    trial->daemon = daemon;
    trial->children = children_new(daemon->base);
    trial->deadline = evtimer_new(daemon->base, on_check_timeout, trial);
    return trial;
}

void reload_trial_free(struct reload_trial *trial)
{
    struct baton_error error;

    if (trial == NULL) {
        return;
    }
    baton_set_error(&error, BATON_REFUSED, "batond is exiting");
    answer_requests(&trial->waiters, &error, "");
    answer_requests(&trial->next_waiters, &error, "");
    trial->pending = false;
    daemon_cancel_inspection(trial->daemon);
    event_free(trial->deadline);
    children_free(trial->children, TRIAL_END_MS);
    free(trial);
}
