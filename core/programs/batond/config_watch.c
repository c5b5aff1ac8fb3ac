/* Keeps the last accepted configuration saved, and reports files that differ from it.
 *
 * The event loop only calls stat(2). After a change, a child process loads the files as a start
 * would, and compares them with those in use. */
#include "api/notify/daemon_news.h"
#include "base/text.h"
#include "base/text_json.h"
#include "config/snapshot.h"
#include "programs/batond/accepted.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define SCAN_S         5     /* also the least time that an edit has for its reload */
#define PROBLEM_SCAN_S 1     /* so that a correction ends the problem soon */
#define RECHECK_MS     30000 /* refused files may be corrected in a path that is not watched */

struct config_watch {
    struct daemon *daemon;
    struct event *timer;
    json_t *problem;    /* NULL if the files are those in use */
    char *refusal;      /* why a start or reload has failed with the present files, or NULL */
    bool hides_failure; /* that is the reason of `refusal` */
    uint64_t stamp;     /* of the files at the last scan */
    int64_t due_ms;     /* of the next comparison; INT64_MAX: none */
    bool is_comparing;
    bool is_outdated; /* the running comparison began before a reload */
    bool is_saved;
};

/* ---- The problem ---- */

static void set_problem(struct config_watch *watch, const char *code, char *cause, char *advice)
{
    json_decref(watch->problem);
    watch->problem = NULL;
    if (code != NULL) {
        watch->problem = json_pack(
            "{s:s,s:o,s:s,s:o,s:o}", "code", code, "subject",
            text_to_json(watch->daemon->config->config->source[0].file), "severity", "warning",
            "cause", text_to_json(cause), "advice", text_to_json(advice));
    }
    free(cause);
    free(advice);
}

static void report_refusal(struct config_watch *watch, const char *why)
{
    set_problem(
        watch, DAEMON_NEWS_REFUSED,
        text_format_alloc(
            "batond uses the last accepted configuration, because it refuses the files: %.*s.",
            (int)strcspn(why, "\n"), why),
        strdup("Correct the files. To check them: baton reload --dry-run. Then: baton reload"));
}

static void report_edit(struct config_watch *watch, const char *file)
{
    set_problem(
        watch, DAEMON_NEWS_EDITED,
        text_format_alloc("%s has changed, but batond has not been reloaded.", file),
        strdup("To see what would change: baton reload --dry-run. To apply it: baton reload"));
}

static void set_refusal(struct config_watch *watch, const char *why)
{
    free(watch->refusal);
    watch->refusal = why != NULL ? strdup(why) : NULL;
    watch->hides_failure = false;
}

json_t *config_watch_get_problem(const struct config_watch *watch)
{
    return watch->problem;
}

/* ---- Comparing ---- */

/* Runs in the child, which frees nothing. Returns {"refusal"}, {"file","hash"}, or {"hash"}. */
static json_t *compare_files(struct daemon *daemon)
{
    struct daemon_config *files;
    struct baton_error error;
    const char *file;

    if (daemon_config_load(&daemon->setup, &files, &error) != BATON_OK ||
        check_all_policies(files->config, &error) != BATON_OK) {
        return json_pack("{s:o}", "refusal", text_to_json(error.text));
    }
    file = snapshot_find_difference(files->config->snapshot, daemon->config->config->snapshot);
    return json_pack(
        "{s:o*,s:s}", "file", file != NULL ? text_to_json(file) : NULL, "hash",
        snapshot_hash(files->config->snapshot, (char[SNAPSHOT_HASH_SIZE]){0}));
}

static void apply_comparison(struct config_watch *watch, const json_t *result)
{
    if (json_object_get(result, "refusal") != NULL) {
        set_refusal(watch, NULL);
        report_refusal(watch, json_text_at(result, "refusal"));
    } else if (json_object_get(result, "file") == NULL) {
        set_refusal(watch, NULL);
        set_problem(watch, NULL, NULL, NULL);
    } else if (watch->refusal != NULL) {
        report_refusal(watch, watch->refusal);
        if (watch->hides_failure) {
            accepted_mark_refusal(
                watch->daemon->config->config->state_directory, json_text_at(result, "hash"),
                watch->refusal);
        }
    } else {
        report_edit(watch, json_text_at(result, "file"));
    }
}

static void on_compared(void *arg, json_t *result, const struct baton_error *failed)
{
    struct config_watch *watch = arg;

    watch->is_comparing = false;
    if (failed == NULL && !watch->is_outdated) {
        apply_comparison(watch, result);
    }
    if (watch->due_ms == INT64_MAX && (failed != NULL || json_object_get(result, "refusal"))) {
        watch->due_ms = world_now_ms(watch->daemon->live) + RECHECK_MS;
    }
    json_decref(result);
}

static void compare_if_due(struct config_watch *watch)
{
    bool is_busy = watch->is_comparing || reload_trial_is_busy(watch->daemon->trial);

    if (!is_busy && world_now_ms(watch->daemon->live) >= watch->due_ms) {
        watch->due_ms = INT64_MAX;
        watch->is_comparing = true;
        watch->is_outdated = false;
        daemon_run_in_child(watch->daemon, compare_files, on_compared, watch);
    }
}

/* ---- Scanning ---- */

static void save_copy(struct config_watch *watch)
{
    struct daemon *daemon = watch->daemon;
    const struct config *config = daemon->config->config;
    bool was_saved = watch->is_saved;

    watch->is_saved = accepted_save(config, release_is_sole_controller(daemon));
    if (was_saved && !watch->is_saved) {
        daemon_log(
            daemon, WORLD_WARNING, NULL,
            "can't save the accepted configuration in %s: %s; trying again",
            config->state_directory, strerror(errno));
    }
}

static void schedule_scan(struct config_watch *watch)
{
    event_add(watch->timer, &(struct timeval){watch->problem != NULL ? PROBLEM_SCAN_S : SCAN_S, 0});
}

static void scan(struct config_watch *watch)
{
    const struct config *config = watch->daemon->config->config;
    uint64_t stamp = snapshot_read_stamp(config->snapshot);
    int64_t due_ms =
        world_now_ms(watch->daemon->live) + (watch->problem != NULL ? 0 : SCAN_S * 500);

    if (stamp != watch->stamp) {
        watch->stamp = stamp;
        watch->due_ms = due_ms < watch->due_ms ? due_ms : watch->due_ms;
        set_refusal(watch, NULL);
    }
    compare_if_due(watch);
    if (!watch->is_saved || !accepted_exists(config->state_directory)) {
        save_copy(watch);
    }
    schedule_scan(watch);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    scan(arg);
}

static void begin_watching(struct config_watch *watch)
{
    watch->stamp = snapshot_get_stamp(watch->daemon->config->config->snapshot);
    watch->due_ms = INT64_MAX;
    watch->is_outdated = true;
    set_refusal(watch, NULL);
    set_problem(watch, NULL, NULL, NULL);
    save_copy(watch);
}

void config_watch_accept(struct config_watch *watch)
{
    begin_watching(watch);
    accepted_mark_refusal(watch->daemon->config->config->state_directory, NULL, NULL);
}

void config_watch_refuse(struct config_watch *watch, const char *why, bool hides_failure)
{
    watch->stamp = snapshot_read_stamp(watch->daemon->config->config->snapshot);
    watch->due_ms = 0;
    set_refusal(watch, why);
    watch->hides_failure = hides_failure;
    compare_if_due(watch);
    event_add(watch->timer, &(struct timeval){PROBLEM_SCAN_S, 0});
}

struct config_watch *config_watch_new(struct daemon *daemon, const char *refusal)
{
    struct config_watch *watch = malloc(sizeof *watch);

    *watch = (struct config_watch){.daemon = daemon, .is_saved = true};
    watch->timer = evtimer_new(daemon->base, on_timer, watch);
    if (refusal == NULL) {
        config_watch_accept(watch);
    } else {
        begin_watching(watch);
        set_refusal(watch, refusal);
        report_refusal(watch, refusal);
        watch->due_ms = 0;
    }
    schedule_scan(watch);
    return watch;
}

void config_watch_free(struct config_watch *watch)
{
    if (watch != NULL) {
        event_free(watch->timer);
        json_decref(watch->problem);
        free(watch->refusal);
        free(watch);
    }
}
