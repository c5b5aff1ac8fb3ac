/* Arms and disarms groups, and stops a group's service when its deadline passes: removes the
 * floating addresses, runs the stop command, runs the kill command if the stop fails or has used a
 * third of the time budget, and syncs the shared storage. Until all of this has succeeded, the
 * hardware watchdog counts down to a reset (watchdog.c). */
#include "programs/guardian/internal.h"
#include "system/guardian/address.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <syslog.h>
#include <unistd.h>

/* Time by which a stop attempt may exceed its budget, because a late kill is better than none. */
#define OVERTIME_MS       3000
#define RETRY_OVERTIME_MS 30000 /* OVERTIME_MS for retries; longer, for overloaded machines */

static const char *const stage_names[] = {
    [STAGE_STOP] = "stop", [STAGE_KILL] = "kill", [STAGE_SYNC] = "sync"};

struct guarded_group *armed_group_find(struct guardian *g, const char *name)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (strcmp(g->guarded[i].name, name) == 0) {
            return &g->guarded[i];
        }
    }
    return NULL;
}

static bool is_idle(const struct guarded_group *guarded)
{
    return guarded->state == GUARDIAN_DISARMED || guarded->state == GUARDIAN_FIRED;
}

bool armed_group_any_armed(const struct guardian *g)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (!is_idle(&g->guarded[i])) {
            return true;
        }
    }
    return false;
}

bool armed_group_any_stopping(const struct guardian *g)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (g->guarded[i].state == GUARDIAN_FIRING) {
            return true;
        }
    }
    return false;
}

/* ---- Requests ------------------------------------------------------------------------- */

/* Returns an unused entry of the group table, or else that of a disarmed group; NULL if none. */
static struct guarded_group *find_free_entry(struct guardian *g)
{
    if (g->n_guarded < GUARDIAN_GROUPS_MAX) {
        char *memory =
            /* cppcheck-suppress invalidFunctionArg ; an anonymous mapping has no descriptor */
            mmap(NULL, STOP_LIST_MAX, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

        if (memory != MAP_FAILED) {
            g->guarded[g->n_guarded].stop_list = memory;
            return &g->guarded[g->n_guarded++];
        }
    }
    for (int i = 0; i < g->n_guarded; i++) {
        if (is_idle(&g->guarded[i])) {
            return &g->guarded[i];
        }
    }
    return NULL;
}

struct guarded_group *armed_group_add(struct guardian *g, const char *name)
{
    struct guarded_group *guarded = find_free_entry(g);

    if (guarded != NULL) {
        *guarded =
            (struct guarded_group){.stop_list = guarded->stop_list, .state = GUARDIAN_DISARMED};
        guarded->stop_list[0] = 0;
        snprintf(guarded->name, sizeof guarded->name, "%s", name);
    }
    return guarded;
}

/* Disarms the previous name of a renamed group, recognized by identical stop commands. The old
 * name's lease is no longer renewed, and its expiry must not stop resources that the group now owns
 * under the new name. */
static void disarm_old_name(struct guardian *g, const struct guarded_group *guarded)
{
    for (int i = 0; i < g->n_guarded; i++) {
        struct guarded_group *old = &g->guarded[i];

        if (old->connection != g->connection && old->state == GUARDIAN_ARMED && old != guarded &&
            strcmp(old->stop_list, guarded->stop_list) == 0) {
            old->state = GUARDIAN_DISARMED;
        }
    }
}

const char *armed_group_arm(
    struct guardian *g, const struct guardian_request *request, const char *stop_list,
    int64_t now_ms)
{
    struct guarded_group *guarded = armed_group_find(g, request->group);

    if (guarded == NULL && stop_list == NULL) {
        return "baton-guardian was not given the commands that stop this group's service";
    }
    guarded = guarded != NULL ? guarded : armed_group_add(g, request->group);
    if (guarded == NULL) {
        return "baton-guardian can't supervise another group: its limit is reached, or memory ran "
               "out";
    }
    if (guarded->state == GUARDIAN_FIRING) {
        return "too late: the guardian is already stopping the service";
    }
    if (stop_list != NULL) {
        memcpy(guarded->stop_list, stop_list, strlen(stop_list) + 1);
        guarded->budget_ms = request->budget_ms;
        guarded->connection = g->connection;
    }
    guarded->state = GUARDIAN_ARMED;
    guarded->until_ms = request->until_ms;
    guarded->epoch = request->epoch;
    guarded->fired_ms = guarded->finished_ms = 0;
    if (request->epoch > 0) {
        disarm_old_name(g, guarded);
    }
    return request->until_ms <= now_ms
               ? "too late: the deadline has passed, so the guardian stops the service now"
               : NULL;
}

const char *armed_group_disarm(struct guardian *g, const struct guardian_request *request)
{
    struct guarded_group *guarded = armed_group_find(g, request->group);

    if (guarded == NULL) {
        return NULL;
    }
    if (guarded->state == GUARDIAN_FIRING) {
        return "too late: the guardian is already stopping the service";
    }
    if (guarded->state != GUARDIAN_FIRED) { /* the daemon must still learn of a forced stop */
        guarded->state = GUARDIAN_DISARMED;
    }
    return NULL;
}

/* ---- Running the stop list ---- */

#define log_alert(g, guarded, format, ...)                                                         \
    logger_write(g, (guarded)->name, LOG_ALERT, "group %s: " format, (guarded)->name, __VA_ARGS__)

static void remove_addresses(struct guardian *g, struct guarded_group *guarded)
{
    struct stop_list_line line;

    guarded->address_remains = false;
    for (const char *at = guarded->stop_list; stop_list_read_header(&at, &line);) {
        const char *interface;
        bool removed = false;
        int failed;

        if (strcmp(line.key, "address") != 0) {
            continue;
        }
        interface = guardian_split_address(line.value);
        failed = address_remove(line.value, interface, &removed);
        if (failed != 0) {
            guarded->address_remains = true;
            log_alert(
                g, guarded, "%s can't be removed from %s: %s", line.value, interface,
                strerrordesc_np(failed));
        } else {
            log_alert(
                g, guarded, "%s %s %s", line.value, removed ? "removed from" : "was not on",
                interface);
        }
    }
}

static void finish_stop(
    struct guardian *g, struct guarded_group *guarded, bool stopped, int64_t now_ms)
{
    guarded->finished_ms = now_ms;
    if (stopped && !guarded->address_remains) {
        guarded->state = GUARDIAN_FIRED;
        log_alert(
            g, guarded, "the service is stopped, after %" PRId64 " ms%s",
            now_ms - guarded->fired_ms,
            now_ms - guarded->fired_ms > guarded->budget_ms
                ? "; the stop took longer than the guardian= attribute of <lease> allows"
                : "");
        return;
    }
    guarded->state = GUARDIAN_FAILED;
    guarded->retry_ms = now_ms + STOP_LIST_RETRY_MS;
    log_alert(
        g, guarded, "the service may still run or write; next try in %d s%s",
        STOP_LIST_RETRY_MS / 1000,
        g->watchdog.fd >= 0 ? ", and the hardware watchdog is not fed until it succeeds" : "");
}

/* Logs the outcome of a stop command with the start of its stderr, and closes the stderr file. */
static void log_outcome(struct guardian *g, struct guarded_group *guarded, const char *outcome)
{
    char errors[256] = "";

    if (guarded->errors >= 0) {
        ssize_t n = pread(guarded->errors, errors, sizeof errors - 1, 0);

        for (ssize_t i = 0; i < n; i++) {
            if ((unsigned char)errors[i] < ' ') {
                errors[i] = ' ';
            }
        }
        close(guarded->errors);
    }
    log_alert(
        g, guarded, "%s: %s%s%s", stage_names[guarded->stage], outcome, errors[0] != 0 ? ": " : "",
        errors);
}

static void start_command(
    struct guardian *g, struct guarded_group *guarded, enum stop_stage stage, int64_t now_ms)
{
    guarded->stage = stage;
    guarded->errors = memfd_create("stderr", MFD_CLOEXEC);
    guarded->pid = stop_command_spawn(g, guarded, stage_names[stage]);
    if (guarded->pid < 0) {
        log_outcome(g, guarded, strerrordesc_np(errno));
        finish_stop(g, guarded, false, now_ms);
    }
}

static void advance_stop(
    struct guardian *g, struct guarded_group *guarded, bool succeeded, int64_t now_ms)
{
    if (!succeeded && guarded->stage == STAGE_STOP) {
        start_command(g, guarded, STAGE_KILL, now_ms);
    } else if (
        succeeded && guarded->stage != STAGE_SYNC &&
        stop_list_has_key(guarded->stop_list, "share")) {
        start_command(g, guarded, STAGE_SYNC, now_ms);
    } else {
        finish_stop(g, guarded, succeeded, now_ms);
    }
}

static void begin_stop(struct guardian *g, struct guarded_group *guarded, int64_t now_ms)
{
    if (guarded->state == GUARDIAN_ARMED) {
        guarded->fired_ms = now_ms;
        log_alert(
            g, guarded,
            "the lease was not renewed in time (epoch %" PRId64 ", %" PRId64
            " ms overdue), so the guardian stops the service",
            guarded->epoch, now_ms - guarded->until_ms);
    }
    guarded->state = GUARDIAN_FIRING;
    guarded->began_ms = now_ms;
    remove_addresses(g, guarded);
    if (stop_list_script(guarded->stop_list)[0] == 0) {
        finish_stop(g, guarded, true, now_ms);
    } else {
        start_command(g, guarded, STAGE_STOP, now_ms);
    }
}

int64_t armed_group_deadline_ms(const struct guarded_group *guarded)
{
    switch (guarded->state) {
    case GUARDIAN_ARMED:
        return guarded->until_ms;
    case GUARDIAN_FIRING:
        if (guarded->stage == STAGE_STOP) {
            return guarded->began_ms + guarded->budget_ms / 3;
        }
        return guarded->began_ms + guarded->budget_ms +
               (guarded->began_ms == guarded->fired_ms ? OVERTIME_MS : RETRY_OVERTIME_MS);
    case GUARDIAN_FAILED:
        return guarded->retry_ms;
    default:
        return GUARDIAN_NEVER_MS;
    }
}

void armed_group_enforce(struct guardian *g, struct guarded_group *guarded, int64_t now_ms)
{
    if (now_ms < armed_group_deadline_ms(guarded)) {
        return;
    }
    if (guarded->state != GUARDIAN_FIRING) {
        begin_stop(g, guarded, now_ms);
        return;
    }
    /* Don't wait for the process: SIGKILL does not end one that hangs in the kernel. */
    kill(-guarded->pid, SIGKILL);
    log_outcome(g, guarded, "timed out");
    advance_stop(g, guarded, false, now_ms);
}

void armed_group_on_exit(struct guardian *g, pid_t pid, int status, int64_t now_ms)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (g->guarded[i].state == GUARDIAN_FIRING && g->guarded[i].pid == pid) {
            log_outcome(g, &g->guarded[i], status == 0 ? "done" : "failed");
            advance_stop(g, &g->guarded[i], status == 0, now_ms);
            return;
        }
    }
}
