/* The hardware watchdog: what resets the machine where the guardian can't stop the service.
 *
 * The daemon reckons that a service which is armed until U is gone, one way or the other, by
 *
 *     over = U + the longer one of the guardian's budget and the watchdog's time T
 *
 * A device that was fed at F resets the machine at F + T. So it is fed at F only while
 * F + T <= over for each group that is armed, is being stopped, or could not be stopped. A guardian
 * that is stuck or killed does not feed at all, and its last F was within that bound. A group that
 * was stopped or is disarmed binds nothing.
 *
 * Fed each third of T, and once more just before the bound, so that a stop has all of its
 * budget before the machine goes.
 */
#include "programs/guardian/internal.h"
#include "system/guardian/kernel.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#define WATCHDOG_EARLY_MS 20 /* before the bound */

int64_t watchdog_last_ms(const struct guardian *g)
{
    int64_t last_ms = GUARDIAN_NEVER_MS;

    for (int i = 0; i < g->n_guarded; i++) {
        const struct guarded_group *guarded = &g->guarded[i];
        int64_t grace_ms = guarded->budget_ms > g->watchdog.configured_ms
                               ? guarded->budget_ms
                               : g->watchdog.configured_ms;
        bool binds = guarded->state == GUARDIAN_ARMED || guarded->state == GUARDIAN_FIRING ||
                     guarded->state == GUARDIAN_FAILED;
        int64_t last_of_it_ms = guarded->until_ms + grace_ms - g->watchdog.timeout_ms;

        if (binds && last_of_it_ms < last_ms) {
            last_ms = last_of_it_ms;
        }
    }
    return last_ms;
}

int64_t watchdog_due_ms(const struct guardian *g, int64_t now_ms)
{
    int64_t last_ms = watchdog_last_ms(g);
    int64_t next_ms = g->watchdog.fed_ms + g->watchdog.timeout_ms / 3;

    if (g->watchdog.fd < 0 || now_ms > last_ms) {
        return GUARDIAN_NEVER_MS;
    }
    if (last_ms - WATCHDOG_EARLY_MS < next_ms && g->watchdog.fed_ms < last_ms - WATCHDOG_EARLY_MS) {
        return last_ms - WATCHDOG_EARLY_MS;
    }
    return next_ms <= last_ms ? next_ms : GUARDIAN_NEVER_MS;
}

void watchdog_tick(struct guardian *g, int64_t now_ms)
{
    if (now_ms < watchdog_due_ms(g, now_ms)) {
        return;
    }
    g->watchdog.fed_ms = now_ms;
    if (write(g->watchdog.fd, "\n", 1) == 1) {
        g->watchdog.reported = false;
    } else if (!g->watchdog.reported) {
        g->watchdog.reported = true;
        say(g, LOG_ALERT, "the watchdog %s can't be fed: %s", g->watchdog.path,
            strerrordesc_np(errno));
    }
}

void watchdog_close(struct guardian *g)
{
    if (g->watchdog.fd < 0) {
        return;
    }
    if (!armed_group_any_armed(g) && write(g->watchdog.fd, "V", 1) != 1) {
        say(g, LOG_ALERT, "the watchdog %s can't be disarmed: %s", g->watchdog.path,
            strerrordesc_np(errno));
    }
    close(g->watchdog.fd);
    g->watchdog = (struct watchdog){.fd = -1};
}

/* A real device; false: it does not take so short a time. Its own is whole seconds. */
static bool set_device_time(struct watchdog *watchdog)
{
    int seconds = (int)(watchdog->configured_ms / 1000);

    if (ioctl(watchdog->fd, WDIOC_SETTIMEOUT, &seconds) != 0 &&
        ioctl(watchdog->fd, WDIOC_GETTIMEOUT, &seconds) != 0) {
        return false;
    }
    watchdog->timeout_ms = (int64_t)seconds * 1000;
    return seconds > 0 && watchdog->timeout_ms <= watchdog->configured_ms;
}

static const char *watchdog_open(struct guardian *g, const char *path, int64_t timeout_ms)
{
    struct stat info;
    int fd;

    /* Before open(), which starts the device. */
    if (stat(path, &info) == 0 && S_ISCHR(info.st_mode) && !kernel_is_own()) {
        return KERNEL_SHARED_TEXT "; remove watchdog= from <guardian>";
    }
    fd = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno == EBUSY ? "another program has the watchdog (systemd's RuntimeWatchdogSec?)"
                              : "the watchdog can't be opened";
    }
    g->watchdog =
        (struct watchdog){.fd = fd, .configured_ms = timeout_ms, .timeout_ms = timeout_ms};
    snprintf(g->watchdog.path, sizeof g->watchdog.path, "%s", path);
    if (fstat(fd, &info) != 0 || (S_ISCHR(info.st_mode) && !set_device_time(&g->watchdog))) {
        if (write(fd, "V", 1) == 1) { /* opening it has set it going, and nobody reckons with it */
            errno = 0;
        }
        close(fd);
        g->watchdog = (struct watchdog){.fd = -1};
        return "the watchdog can't be set to that time; give it one that the device has";
    }
    return NULL;
}

/* Another time for the one that is open: no gap in which none is there. */
static const char *watchdog_change(struct guardian *g, int64_t timeout_ms)
{
    struct watchdog before = g->watchdog;
    struct stat info;

    g->watchdog.configured_ms = g->watchdog.timeout_ms = timeout_ms;
    if (fstat(g->watchdog.fd, &info) == 0 &&
        (!S_ISCHR(info.st_mode) || set_device_time(&g->watchdog))) {
        return NULL;
    }
    g->watchdog = before;
    set_device_time(&g->watchdog);
    return "the watchdog can't be set to that time, it keeps the one that it had";
}

const char *watchdog_set(struct guardian *g, const char *path, int64_t timeout_ms, int64_t now_ms)
{
    const char *failed = NULL;

    if (g->watchdog.fd >= 0 && strcmp(path, g->watchdog.path) == 0) {
        return timeout_ms != g->watchdog.configured_ms ? watchdog_change(g, timeout_ms) : NULL;
    }
    if (g->watchdog.fd >= 0 && armed_group_any_armed(g)) {
        return "a group is armed: the watchdog can only be changed while no group is armed";
    }
    watchdog_close(g);
    if (path[0] != 0) {
        failed = watchdog_open(g, path, timeout_ms);
    }
    if (g->watchdog.fd >= 0) {
        say(g, LOG_NOTICE, "the watchdog %s is fed, it resets the machine after %" PRId64 " ms",
            path, g->watchdog.timeout_ms);
        watchdog_tick(g, now_ms);
    }
    return failed;
}
