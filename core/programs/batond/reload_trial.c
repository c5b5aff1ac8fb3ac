/* A reload is tried out first, in a child process: this very program checks the
 * configuration while the loop goes on. Only what passed is taken (reload.c).
 *
 * Reloads that are asked for while one is tried are tried together when it is over: the files
 * may have changed since it read them. */
#include "live/exec/child.h"
#include "programs/batond/internal.h"
#include "programs/batond/notify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define TRIAL_OUTPUT_MAX (1024 * 1024) /* holds a digest for each of 40,000 groups */
#define TRIAL_PATIENCE_S 60            /* the deadline for loading */
#define TRIAL_GROUP_S    5             /* added to the deadline for each group */
#define TRIAL_END_MS     500           /* to wait for the child when the daemon ends */
#define TRIAL_PATH_MAX   4096
#define TRIAL_WARNING    ": warning: "
#define TRIAL_PROGRAM    "batond: " /* before its own words on standard error */

struct trial_waiter {
    control_reloaded_fn *done;
    void *arg;
    struct trial_waiter *next;
};

struct reload_trial {
    struct daemon *daemon;
    struct children *children;
    struct child *child; /* NULL: none runs */
    struct event *deadline;
    struct trial_waiter *now, *then; /* who waits for this trial, and for the next one */
    bool again;                      /* another one was asked for meanwhile */
};

static void trial_begin(struct reload_trial *trial);

/* ---- Its end ------------------------------------------------------------------------- */

static void trial_answer(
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

/* `failed`: NULL where the new policies are in use. */
static void trial_end(
    struct reload_trial *trial, const struct baton_error *failed, const char *warnings)
{
    struct daemon *daemon = trial->daemon;

    if (failed == NULL) {
        daemon_log(daemon, WORLD_INFO, NULL, "reloaded %s", daemon->config->config->file);
    } else {
        daemon_log(
            daemon, WORLD_ALERT, NULL, "not reloaded, nothing has changed: %s", failed->text);
    }
    notify_send("READY=1");
    trial_answer(&trial->now, failed, warnings);
    trial->now = trial->then;
    trial->then = NULL;
    if (trial->again) {
        trial->again = false;
        trial_begin(trial);
    }
}

/* One line of what it said, without its newline; its end goes to `*next`. */
static bool take_line(const char **next, char *line, size_t size)
{
    size_t len = strcspn(*next, "\n");

    if (**next == '\0') {
        return false;
    }
    snprintf(line, size, "%.*s", (int)len, *next);
    *next += len + ((*next)[len] == '\n');
    return true;
}

static void trial_append(char *text, size_t size, const char *line)
{
    size_t used = strlen(text);

    snprintf(text + used, size - used, "%s%s", used > 0 ? "\n" : "", line);
}

/* What it wrote to standard error: warnings, and if it failed the reason. */
static void read_words(
    struct reload_trial *trial, const char *said, char *warnings, size_t size,
    struct baton_error *error)
{
    char line[BATON_ERROR_TEXT_MAX];

    error->text[0] = warnings[0] = '\0';
    while (take_line(&said, line, sizeof line)) {
        size_t skip =
            strncmp(line, TRIAL_PROGRAM, strlen(TRIAL_PROGRAM)) == 0 ? strlen(TRIAL_PROGRAM) : 0;

        if (strstr(line, TRIAL_WARNING) != NULL) {
            daemon_log(trial->daemon, WORLD_WARNING, NULL, "%s", line);
            trial_append(warnings, size, line);
        } else {
            trial_append(error->text, sizeof error->text, line + skip);
        }
    }
}

static void on_checked(void *arg, const struct child_result *result)
{
    struct reload_trial *trial = arg;
    struct baton_error error = {BATON_INVALID, ""};
    char warnings[BATON_ERROR_TEXT_MAX * 4];

    trial->child = NULL;
    evtimer_del(trial->deadline);
    read_words(trial, result->err, warnings, sizeof warnings, &error);
    if (result->code != 0) {
        if (error.text[0] == '\0' || result->code < 0) {
            char how[200];

            child_say(result, how, sizeof how);
            baton_fail(&error, BATON_IO, "the check of the new policies failed: %s", how);
        }
        trial_end(trial, &error, "");
        return;
    }
    if (reload_take(trial->daemon, result->out, &error) != BATON_OK) {
        trial_end(trial, &error, "");
        return;
    }
    trial_end(trial, NULL, warnings);
}

static void on_deadline(evutil_socket_t fd, short what, void *arg)
{
    struct reload_trial *trial = arg;
    struct baton_error error;

    (void)fd;
    (void)what;
    child_stop(trial->child);
    trial->child = NULL;
    baton_fail(
        &error, BATON_TIMEOUT, "the check of the new policies timed out after %d s",
        TRIAL_PATIENCE_S + TRIAL_GROUP_S * trial->daemon->config->config->n_groups);
    trial_end(trial, &error, "");
}

/* ---- Its beginning ------------------------------------------------------------------- */

/* The child starts in another folder. */
static bool full_path(const char *file, char *path, size_t size)
{
    char here[TRIAL_PATH_MAX];

    if (file[0] == '/') {
        return snprintf(path, size, "%s", file) < (int)size;
    }
    return getcwd(here, sizeof here) != NULL &&
           snprintf(path, size, "%s/%s", here, file) < (int)size;
}

static enum baton_err start_child(struct reload_trial *trial, struct baton_error *error)
{
    struct timeval patience = {
        TRIAL_PATIENCE_S + TRIAL_GROUP_S * trial->daemon->config->config->n_groups, 0};
    const char *file = trial->daemon->config->config->file;
    char config[TRIAL_PATH_MAX * 2], daemon[32], why[200];
    char node[GROUP_NAME_MAX + 8];
    /* This is the very program that runs, also where another one has been installed over it. Only
     * root may look for it in our /proc/PID, so it is handed over. */
    const char *argv[] = {"/proc/self/fd/0", "--config", config, "--check",
                          "--for-reload",    daemon,     node,   NULL};
    struct child_setup setup = {
        .program = {.argv = argv, .sweep = true},
        .input_file = "/proc/self/exe",
        .output_max = TRIAL_OUTPUT_MAX,
        .done = on_checked,
        .arg = trial,
    };

    snprintf(daemon, sizeof daemon, "%ld", (long)getpid());
    snprintf(
        node, sizeof node, "--node=%s",
        trial->daemon->setup.node != NULL ? trial->daemon->setup.node : "");
    argv[6] = trial->daemon->setup.node != NULL ? node : NULL;
    if (!full_path(file, config, sizeof config)) {
        return baton_fail(error, BATON_IO, "%s: can't determine its folder", file);
    }
    trial->child = child_start(trial->children, &setup, why, sizeof why);
    if (trial->child == NULL) {
        return baton_fail(error, BATON_IO, "can't check the new policies: %s", why);
    }
    evtimer_add(trial->deadline, &patience);
    return BATON_OK;
}

static void trial_begin(struct reload_trial *trial)
{
    struct baton_error error = {0};

    notify_reloading();
    /* What can't be taken need not be tried, and a handover wants the machine for itself. */
    if (reload_may(trial->daemon, &error) != BATON_OK || start_child(trial, &error) != BATON_OK) {
        trial_end(trial, &error, "");
    }
}

void daemon_reload(void *arg, control_reloaded_fn *done, void *done_arg)
{
    struct reload_trial *trial = ((struct daemon *)arg)->trial;
    struct trial_waiter **list = trial->child != NULL ? &trial->then : &trial->now, *waiter;

    if (done != NULL) {
        waiter = calloc(1, sizeof *waiter);
        waiter->done = done;
        waiter->arg = done_arg;
        LL_APPEND(*list, waiter);
    }
    if (trial->child != NULL) {
        trial->again = true;
    } else {
        trial_begin(trial);
    }
}

/* ---- Life ------------------------------------------------------------------------------ */

struct reload_trial *reload_trial_new(struct daemon *daemon)
{
    struct reload_trial *trial = calloc(1, sizeof *trial);

    trial->daemon = daemon;
    trial->children = children_new(daemon->base);
    trial->deadline = evtimer_new(daemon->base, on_deadline, trial);
    return trial;
}

void reload_trial_free(struct reload_trial *trial)
{
    struct baton_error error;

    if (trial == NULL) {
        return;
    }
    baton_fail(&error, BATON_REFUSED, "batond is exiting");
    trial_answer(&trial->now, &error, "");
    trial_answer(&trial->then, &error, "");
    event_free(trial->deadline);
    children_free(trial->children, TRIAL_END_MS);
    free(trial);
}
