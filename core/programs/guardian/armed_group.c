/* What is armed, and stopping it when its time has come. */
#include "programs/guardian/internal.h"
#include "system/guardian/address.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <syslog.h>

#define GUARDED_ADDRESS_MS 100 /* of the budget, kept for the address */

struct guarded_group *armed_group_find(struct guardian *g, const char *name)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (strcmp(g->guarded[i].setup.group, name) == 0) {
            return &g->guarded[i];
        }
    }
    return NULL;
}

static bool is_quiet(const struct guarded_group *guarded)
{
    return guarded->state == GUARDIAN_DISARMED || guarded->state == GUARDIAN_FIRED;
}

bool armed_group_any_armed(const struct guardian *g)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (!is_quiet(&g->guarded[i])) {
            return true;
        }
    }
    return false;
}

bool armed_group_any_firing(const struct guardian *g)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (g->guarded[i].state == GUARDIAN_FIRING) {
            return true;
        }
    }
    return false;
}

/* ---- Requests ------------------------------------------------------------------------- */

/* A free place, or that of a group which the present daemon does not have any more. */
static struct guarded_group *guarded_new(struct guardian *g)
{
    if (g->n_guarded < GUARDIAN_GROUPS_MAX) {
        return &g->guarded[g->n_guarded++];
    }
    for (int i = 0; i < g->n_guarded; i++) {
        if (g->guarded[i].connection != g->connection && is_quiet(&g->guarded[i])) {
            return &g->guarded[i];
        }
    }
    return NULL;
}

const char *armed_group_setup(struct guardian *g, const struct guardian_request *request)
{
    struct guarded_group *guarded = armed_group_find(g, request->group);

    if (guarded == NULL) {
        guarded = guarded_new(g);
        if (guarded == NULL) {
            return "too many groups for one guardian";
        }
        *guarded = (struct guarded_group){.state = GUARDIAN_DISARMED};
    } else if (guarded->state == GUARDIAN_FIRING) {
        return "it is stopping the service with the earlier settings; try again later";
    }
    guarded->setup = *request;
    guarded->connection = g->connection;
    return NULL;
}

/* The same addresses; without one, the same commands. */
static bool guards_the_same(const struct guardian_request *a, const struct guardian_request *b)
{
    if (a->path[0] != 0 || b->path[0] != 0) {
        return strcmp(a->path, b->path) == 0 &&
               memcmp(a->further, b->further, sizeof a->further) == 0;
    }
    return a->n_commands == b->n_commands &&
           memcmp(a->command, b->command, (size_t)a->n_commands * sizeof a->command[0]) == 0;
}

/* A group that was renamed holds its baton under the new name now. The lease of the old name is not
 * renewed any more, and that is no reason to stop the service. */
static void release_old_name(struct guardian *g, const struct guarded_group *guarded)
{
    for (int i = 0; i < g->n_guarded; i++) {
        struct guarded_group *old = &g->guarded[i];

        if (old->connection != g->connection && old->state == GUARDIAN_ARMED && old != guarded &&
            guards_the_same(&old->setup, &guarded->setup)) {
            old->state = GUARDIAN_DISARMED;
        }
    }
}

const char *armed_group_arm(
    struct guardian *g, const struct guardian_request *request, int64_t now_ms)
{
    struct guarded_group *guarded = armed_group_find(g, request->group);

    if (guarded == NULL) {
        return "it has no stop commands for this group";
    }
    if (guarded->state == GUARDIAN_FIRING) {
        return "too late: it is stopping the service";
    }
    guarded->state = GUARDIAN_ARMED;
    guarded->until_ms = request->until_ms;
    guarded->epoch = request->epoch;
    guarded->fired_ms = guarded->over_ms = 0;
    if (request->epoch > 0) {
        release_old_name(g, guarded);
    }
    return request->until_ms <= now_ms ? "too late: it stops the service now" : NULL;
}

const char *armed_group_disarm(struct guardian *g, const struct guardian_request *request)
{
    struct guarded_group *guarded = armed_group_find(g, request->group);

    if (guarded == NULL) {
        return "it does not know this group";
    }
    if (guarded->state == GUARDIAN_FIRING) {
        return "too late: it is stopping the service";
    }
    if (guarded->state != GUARDIAN_FIRED) { /* that it did so remains to be asked for */
        guarded->state = GUARDIAN_DISARMED;
    }
    return NULL;
}

/* ---- Stopping it ---------------------------------------------------------------------- */

static void take_address(
    struct guardian *g, struct guarded_group *guarded, const char *address, const char *interface)
{
    const char *name = guarded->setup.group;
    bool removed = false;
    int failed;

    if (address[0] == 0) {
        return;
    }
    failed = address_remove(address, interface, &removed);
    if (failed != 0) {
        guarded->n_failed++;
        logger_write(
            g, guarded->setup.group, LOG_ALERT, "group %s: %s can't be removed from %s: %s", name,
            address, interface, strerrordesc_np(failed));
    } else {
        logger_write(
            g, guarded->setup.group, LOG_ALERT, "group %s: %s %s %s", name, address,
            removed ? "removed from" : "was not on", interface);
    }
}

static void guarded_finish(struct guardian *g, struct guarded_group *guarded, int64_t now_ms)
{
    int left = guarded->setup.n_commands - guarded->command;

    if (left > 0) {
        guarded->n_failed += left;
        logger_write(
            g, guarded->setup.group, LOG_ALERT, "group %s: no time is left for %d of %d commands",
            guarded->setup.group, left, guarded->setup.n_commands);
    }
    take_address(g, guarded, guarded->setup.path, guarded->setup.interface);
    for (int i = 0; i < GUARDIAN_FURTHER_MAX; i++) {
        take_address(g, guarded, guarded->setup.further[i].ip, guarded->setup.further[i].interface);
    }
    guarded->over_ms = now_ms;
    if (guarded->n_failed == 0) {
        guarded->state = GUARDIAN_FIRED;
        logger_write(
            g, guarded->setup.group, LOG_ALERT,
            "group %s: the service is stopped, after %" PRId64 " ms", guarded->setup.group,
            now_ms - guarded->fired_ms);
        return;
    }
    guarded->state = GUARDIAN_FAILED;
    guarded->again_ms = now_ms + GUARDIAN_AGAIN_MS;
    logger_write(
        g, guarded->setup.group, LOG_ALERT,
        "group %s: %d of its stops failed, the service may still run; next try in %d s%s",
        guarded->setup.group, guarded->n_failed, GUARDIAN_AGAIN_MS / 1000,
        g->watchdog.fd >= 0 ? ", and the hardware watchdog is not fed until it succeeds" : "");
}

/* Start the next command that can be started, or finish. */
static void guarded_go_on(struct guardian *g, struct guarded_group *guarded, int64_t now_ms)
{
    while (guarded->command < guarded->setup.n_commands && now_ms < guarded->budget_due_ms) {
        const struct guardian_command *command = &guarded->setup.command[guarded->command];
        int64_t left_ms = guarded->budget_due_ms - now_ms;
        int64_t share_ms = left_ms / (guarded->setup.n_commands - guarded->command);

        if (command->deadline_ms > 0) {
            share_ms = command->deadline_ms < left_ms ? command->deadline_ms : left_ms;
        }
        guarded->pid = stop_command_run(g, guarded, command);
        if (guarded->pid > 0) {
            guarded->began_ms = now_ms;
            guarded->command_due_ms = now_ms + share_ms;
            return;
        }
        guarded->pid = 0;
        guarded->n_failed++;
        logger_write(
            g, guarded->setup.group, LOG_ALERT, "group %s: %.200s can't be started: %s",
            guarded->setup.group, command->text, strerrordesc_np(errno));
        guarded->command++;
    }
    guarded_finish(g, guarded, now_ms);
}

static void fire(struct guardian *g, struct guarded_group *guarded, int64_t now_ms)
{
    int64_t budget_ms = guarded->setup.budget_ms;
    int64_t kept_ms = budget_ms / 10 < GUARDED_ADDRESS_MS ? budget_ms / 10 : GUARDED_ADDRESS_MS;

    if (guarded->state == GUARDIAN_ARMED) {
        guarded->fired_ms = now_ms;
        logger_write(
            g, guarded->setup.group, LOG_ALERT,
            "group %s: batond has been silent for longer than its lease allows (epoch %" PRId64
            ", %" PRId64 " ms past), so the guardian stops the service",
            guarded->setup.group, guarded->epoch, now_ms - guarded->until_ms);
    }
    guarded->state = GUARDIAN_FIRING;
    guarded->n_failed = 0;
    guarded->command = 0;
    guarded->budget_due_ms = now_ms + budget_ms - kept_ms;
    guarded_go_on(g, guarded, now_ms);
}

int64_t armed_group_due_ms(const struct guarded_group *guarded)
{
    switch (guarded->state) {
    case GUARDIAN_ARMED:
        return guarded->until_ms;
    case GUARDIAN_FIRING:
        return guarded->command_due_ms;
    case GUARDIAN_FAILED:
        return guarded->again_ms;
    default:
        return GUARDIAN_NEVER_MS;
    }
}

void armed_group_tick(struct guardian *g, struct guarded_group *guarded, int64_t now_ms)
{
    if (now_ms < armed_group_due_ms(guarded)) {
        return;
    }
    if (guarded->state != GUARDIAN_FIRING) {
        fire(g, guarded, now_ms);
        return;
    }
    /* Not waited for: one that hangs in the kernel does not die by this. */
    kill(-guarded->pid, SIGKILL);
    guarded->pid = 0;
    guarded->n_failed++;
    logger_write(
        g, guarded->setup.group, LOG_ALERT, "group %s: %.200s was killed after %" PRId64 " ms",
        guarded->setup.group, guarded->setup.command[guarded->command].text,
        now_ms - guarded->began_ms);
    guarded->command++;
    guarded_go_on(g, guarded, now_ms);
}

static void guarded_ended(
    struct guardian *g, struct guarded_group *guarded, int status, int64_t now_ms)
{
    const char *text = guarded->setup.command[guarded->command].text;
    int64_t took_ms = now_ms - guarded->began_ms;

    guarded->pid = 0;
    guarded->n_failed += status != 0;
    if (WIFSIGNALED(status)) {
        logger_write(
            g, guarded->setup.group, LOG_ALERT,
            "group %s: %.200s died of signal %d after %" PRId64 " ms", guarded->setup.group, text,
            WTERMSIG(status), took_ms);
    } else {
        logger_write(
            g, guarded->setup.group, LOG_ALERT,
            "group %s: %.200s ended with %d after %" PRId64 " ms", guarded->setup.group, text,
            WEXITSTATUS(status), took_ms);
    }
    guarded->command++;
    guarded_go_on(g, guarded, now_ms);
}

void armed_group_reaped(struct guardian *g, pid_t pid, int status, int64_t now_ms)
{
    for (int i = 0; i < g->n_guarded; i++) {
        if (g->guarded[i].state == GUARDIAN_FIRING && g->guarded[i].pid == pid) {
            guarded_ended(g, &g->guarded[i], status, now_ms);
            return;
        }
    }
}
