#include "system/privileges.h"

#include <cap-ng.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define RIGHTS_PRIORITY 50 /* of the guardian, see its main.c */
#define RIGHTS_BIT(cap) (1U << (cap))

static const unsigned kept[] = {CAP_NET_ADMIN, CAP_NET_RAW};
#define KEPT (sizeof kept / sizeof kept[0])

/* ---- Capabilities of a thread, without a library: also after a fork ---------------------- */

static bool get(struct __user_cap_data_struct data[2])
{
    struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3, 0};

    return syscall(SYS_capget, &head, data) == 0;
}

static bool set(const struct __user_cap_data_struct data[2])
{
    struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3, 0};

    return syscall(SYS_capset, &head, data) == 0;
}

void privileges_lend(bool lend)
{
    struct __user_cap_data_struct data[2];

    /* Root's programs have all of root's rights in any case. */
    if (geteuid() == 0 || !get(data)) {
        return;
    }
    data[0].inheritable = lend ? data[0].permitted : 0;
    data[1].inheritable = 0;
    set(data); /* what is no more inheritable is not ambient either */
    for (size_t i = 0; i < KEPT && lend; i++) {
        if ((data[0].permitted & RIGHTS_BIT(kept[i])) != 0) {
            prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, kept[i], 0, 0);
        }
    }
}

bool privileges_renounce(const struct rights_user *user)
{
    const struct __user_cap_data_struct none[2] = {{0}};

    /* ping has its own in its file, and does not even start where it can't have it. */
    for (int cap = 0; prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++) {
        if (cap != CAP_NET_RAW) {
            prctl(PR_CAPBSET_DROP, cap, 0, 0, 0); /* root only; others can't gain any */
        }
    }
    /* The bare calls: those of the library stop all threads, of which a fork has one. */
    if (user != NULL && (syscall(SYS_setgroups, user->n_groups, user->group) != 0 ||
                         syscall(SYS_setresgid, user->gid, user->gid, user->gid) != 0 ||
                         syscall(SYS_setresuid, user->uid, user->uid, user->uid) != 0)) {
        return false;
    }
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    return set(none);
}

/* ---- Another user ------------------------------------------------------------------------ */

/* What the guardian asks for when it starts, and could not get later. */
static void allow_guardian(void)
{
    const struct rlimit all = {RLIM_INFINITY, RLIM_INFINITY};
    const struct rlimit priority = {RIGHTS_PRIORITY, RIGHTS_PRIORITY};

    setrlimit(RLIMIT_MEMLOCK, &all);
    setrlimit(RLIMIT_RTPRIO, &priority);
}

/* The least that we may set later is the least that root has set. */
static void set_oom(const char *value)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    if (fd >= 0) {
        if (write(fd, value, strlen(value)) < 0) {
            errno = 0; /* the guardian says so, where it matters */
        }
        close(fd);
    }
}

static enum baton_err change(const struct passwd *user, struct baton_error *error)
{
    int failed = capng_get_caps_process();

    for (int cap = 0; cap <= CAP_LAST_CAP; cap++) {
        if (cap != (int)kept[0] && cap != (int)kept[1]) {
            capng_update(
                CAPNG_DROP,
                CAPNG_EFFECTIVE | CAPNG_PERMITTED | CAPNG_INHERITABLE | CAPNG_BOUNDING_SET,
                (unsigned)cap);
        }
    }
    if (failed == 0) {
        failed = capng_apply(CAPNG_SELECT_BOUNDS);
    }
    if (failed == 0) {
        failed = capng_change_id((int)user->pw_uid, (int)user->pw_gid, CAPNG_INIT_SUPP_GRP);
    }
    if (failed != 0 || geteuid() != user->pw_uid || getuid() != user->pw_uid ||
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
        return baton_fail(
            error, BATON_REFUSED, "can't become the user %s: %s (step %d)", user->pw_name,
            strerror(errno), failed);
    }
    return BATON_OK;
}

enum baton_err privileges_become(const char *user, bool guarded, struct baton_error *error)
{
    char buffer[4096];
    struct passwd entry, *found = NULL;
    enum baton_err err;

    if (getpwnam_r(user, &entry, buffer, sizeof buffer, &found) != 0 || found == NULL) {
        return baton_fail(
            error, BATON_INVALID, "there is no user %s: make it, or name another", user);
    }
    if (entry.pw_uid == geteuid()) {
        return BATON_OK;
    }
    if (geteuid() != 0) {
        return baton_fail(
            error, BATON_REFUSED,
            "only root can become the user %s: start batond as root or as that user", user);
    }
    if (guarded) {
        allow_guardian();
        set_oom("-1000");
    }
    err = change(found, error);
    if (guarded) {
        set_oom("0");
    }
    if (err == BATON_OK) {
        setenv("HOME", entry.pw_dir, 1);
    }
    return err;
}

/* ---- For good ---------------------------------------------------------------------------- */

void privileges_settle(void)
{
    struct rlimit core;

    if (getrlimit(RLIMIT_CORE, &core) == 0) {
        core.rlim_cur = 0; /* a service that we start may set its own again */
        setrlimit(RLIMIT_CORE, &core);
    }
    privileges_lend(false);
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); /* last: the kernel resets it with other rights */
}

void privileges_format(char *text, size_t size)
{
    struct __user_cap_data_struct data[2] = {{0}};
    char buffer[4096], rights[64] = "";
    struct passwd entry, *found = NULL;

    get(data);
    if (getpwuid_r(geteuid(), &entry, buffer, sizeof buffer, &found) != 0) {
        found = NULL;
    }
    for (size_t i = 0; i < KEPT; i++) {
        if ((data[0].permitted & RIGHTS_BIT(kept[i])) != 0) {
            size_t used = strlen(rights);

            snprintf(
                rights + used, sizeof rights - used, "%s%s", used > 0 ? ", " : "",
                capng_capability_to_name(kept[i]));
        }
    }
    snprintf(
        text, size, "runs as %s (user %u) with %s; system calls are %s",
        found != NULL ? found->pw_name : "?", (unsigned)geteuid(),
        geteuid() == 0      ? "all rights of root"
        : rights[0] != '\0' ? rights
                            : "no capabilities",
        prctl(PR_GET_SECCOMP, 0, 0, 0, 0) == 2 ? "filtered" : "not filtered");
}
