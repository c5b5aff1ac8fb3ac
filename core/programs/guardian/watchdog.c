/* The hardware watchdog, which resets the machine if the guardian can't stop the service.
 *
 * The daemon assumes that a service which is armed until U has been stopped or reset by
 *
 *     limit = U + max(the guardian's time budget, the watchdog's timeout T)
 *
 * A device that was fed at time F resets the machine at F + T. So it is fed at F only if F + T <=
 * limit for each group that is armed, is being stopped, or could not be stopped. A guardian that is
 * stuck or killed does not feed at all, and its last F was within that bound. Stopped and disarmed
 * groups impose no limit.
 *
 * The device is fed every T/3, and once more just before the bound, so that a stop gets its whole
 * time budget before the reset. */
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

#define WATCHDOG_EARLY_MS 20 /* margin between the last watchdog keepalive and its deadline */

/* Returns the latest time at which the watchdog may still be fed. */
static int64_t feed_deadline_ms(const struct guardian *g)
{
    int64_t last_ms = GUARDIAN_NEVER_MS;

    for (int i = 0; i < g->n_guarded; i++) {
        const struct guarded_group *guarded = &g->guarded[i];
        int64_t grace_ms = guarded->budget_ms > g->watchdog.configured_ms
                               ? guarded->budget_ms
                               : g->watchdog.configured_ms;
        bool sets_limit = guarded->state == GUARDIAN_ARMED || guarded->state == GUARDIAN_FIRING ||
                          guarded->state == GUARDIAN_FAILED;
        int64_t group_last_ms = guarded->until_ms + grace_ms - g->watchdog.timeout_ms;

        if (sets_limit && group_last_ms < last_ms) {
            last_ms = group_last_ms;
        }
    }
    return last_ms;
}

int64_t watchdog_next_feed_ms(const struct guardian *g, int64_t now_ms)
{
    int64_t last_ms = feed_deadline_ms(g);
    int64_t next_ms = g->watchdog.fed_ms + g->watchdog.timeout_ms / 3;

    if (g->watchdog.fd < 0 || now_ms > last_ms) {
        return GUARDIAN_NEVER_MS;
    }
    if (last_ms - WATCHDOG_EARLY_MS < next_ms && g->watchdog.fed_ms < last_ms - WATCHDOG_EARLY_MS) {
        return last_ms - WATCHDOG_EARLY_MS;
    }
    return next_ms <= last_ms ? next_ms : GUARDIAN_NEVER_MS;
}

void watchdog_feed(struct guardian *g, int64_t now_ms)
{
    if (now_ms < watchdog_next_feed_ms(g, now_ms)) {
        return;
    }
    g->watchdog.fed_ms = now_ms;
    if (write(g->watchdog.fd, "\n", 1) == 1) {
        g->watchdog.reported = false;
    } else if (!g->watchdog.reported) {
        g->watchdog.reported = true;
        guardian_log(
            g, LOG_ALERT, "can't write a keepalive to the watchdog %s: %s", g->watchdog.path,
            strerrordesc_np(errno));
    }
}

void watchdog_close(struct guardian *g)
{
    if (g->watchdog.fd < 0) {
        return;
    }
    if (!armed_group_any_armed(g) && write(g->watchdog.fd, "V", 1) != 1) {
        guardian_log(
            g, LOG_ALERT, "the watchdog %s can't be disarmed: %s", g->watchdog.path,
            strerrordesc_np(errno));
    }
    close(g->watchdog.fd);
    g->watchdog = (struct watchdog){.fd = -1};
}

/* Sets the timeout of a real device, in whole seconds. Returns false if the device does not support
 * a timeout as short as the configured one. */
static bool set_device_timeout(struct watchdog *watchdog)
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

    /* Check before open(), because opening the device starts its countdown. */
    if (stat(path, &info) == 0 && S_ISCHR(info.st_mode) && !kernel_in_initial_namespaces()) {
        return KERNEL_SHARED_TEXT "; remove watchdog= from <guardian>";
    }
    fd = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno == EBUSY
                   ? "another program has the watchdog open (systemd's RuntimeWatchdogSec?)"
                   : "the watchdog can't be opened";
    }
    g->watchdog =
        (struct watchdog){.fd = fd, .configured_ms = timeout_ms, .timeout_ms = timeout_ms};
    snprintf(g->watchdog.path, sizeof g->watchdog.path, "%s", path);
    if (fstat(fd, &info) != 0 || (S_ISCHR(info.st_mode) && !set_device_timeout(&g->watchdog))) {
        if (write(fd, "V", 1) == 1) { /* open() started the countdown; disable it again */
            errno = 0;
        }
        close(fd);
        g->watchdog = (struct watchdog){.fd = -1};
        return "the watchdog does not support the configured timeout; choose one that the device "
               "supports";
    }
    return NULL;
}

/* Changes the watchdog's timeout without closing the device, so that protection has no gap. */
static const char *watchdog_change_timeout(struct guardian *g, int64_t timeout_ms)
{
    struct watchdog before = g->watchdog;
    struct stat info;

    g->watchdog.configured_ms = g->watchdog.timeout_ms = timeout_ms;
    if (fstat(g->watchdog.fd, &info) == 0 &&
        (!S_ISCHR(info.st_mode) || set_device_timeout(&g->watchdog))) {
        return NULL;
    }
    g->watchdog = before;
    set_device_timeout(&g->watchdog);
    return "the watchdog does not support the new timeout, and keeps the previous one";
}

const char *watchdog_configure(
    struct guardian *g, const char *path, int64_t timeout_ms, int64_t now_ms)
{
    const char *failed = NULL;

    if (g->watchdog.fd >= 0 && strcmp(path, g->watchdog.path) == 0) {
        return timeout_ms != g->watchdog.configured_ms ? watchdog_change_timeout(g, timeout_ms)
                                                       : NULL;
    }
    if (g->watchdog.fd >= 0 && armed_group_any_armed(g)) {
        return "the watchdog device can't be changed while baton-guardian supervises a service";
    }
    watchdog_close(g);
    if (path[0] != 0) {
        failed = watchdog_open(g, path, timeout_ms);
    }
    if (g->watchdog.fd >= 0) {
        guardian_log(
            g, LOG_NOTICE,
            "the watchdog %s is enabled; it resets the machine if not fed for %" PRId64 " ms", path,
            g->watchdog.timeout_ms);
        watchdog_feed(g, now_ms);
    }
    return failed;
}
