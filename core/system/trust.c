#include "system/trust.h"

#include "base/text.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PREFIX "credential:"

/* systemd's own place, for those who look from outside the service. */
static const char *folder(void)
{
    const char *named = getenv("CREDENTIALS_DIRECTORY");

    return named != NULL && named[0] == '/' ? named : "/run/credentials/batond.service";
}

static char service_user[64] = BATON_USER;

void trust_also(const char *user)
{
    snprintf(service_user, sizeof service_user, "%s", user);
}

bool trust_owner(uid_t uid)
{
    char buffer[4096];
    struct passwd entry, *found = NULL;

    if (uid == 0 || uid == geteuid()) {
        return true;
    }
    return geteuid() == 0 && getpwnam_r(service_user, &entry, buffer, sizeof buffer, &found) == 0 &&
           found != NULL && entry.pw_uid == uid;
}

/* ---- Who may write it ---------------------------------------------------------------- */

static bool refuse_path(
    const char *path, const struct stat *st, const char *what, const char *how, char *why,
    size_t size)
{
    snprintf(
        why, size, "%s %s (mode %04o): %s %s", path, what, (unsigned)st->st_mode & 07777, how,
        path);
    return false;
}

static bool is_owned(const char *path, const struct stat *st, char *why, size_t size)
{
    if (!trust_owner(st->st_uid)) {
        snprintf(
            why, size,
            "%s belongs to user %u, neither root nor the daemon's user: chown -h root %s", path,
            (unsigned)st->st_uid, path);
        return false;
    }
    return true;
}

/* `others`: the bits that nobody else may have. */
static bool is_closed(
    const char *path, const struct stat *st, mode_t others, char *why, size_t size)
{
    mode_t open = st->st_mode & others;

    if ((open & S_IWOTH) != 0) {
        return refuse_path(
            path, st, "can be written by everybody",
            (st->st_mode & S_IWGRP) != 0 ? "chmod go-w" : "chmod o-w", why, size);
    }
    if ((open & S_IWGRP) != 0) {
        return refuse_path(path, st, "can be written by its group", "chmod g-w", why, size);
    }
    return open == 0 ||
           refuse_path(path, st, "can be read by others than its owner", "chmod 600", why, size);
}

static bool is_good(
    const char *path, const struct stat *st, enum trust_rule rule, char *why, size_t size)
{
    if (rule == TRUST_FOLDER ? !S_ISDIR(st->st_mode) : !S_ISREG(st->st_mode)) {
        snprintf(
            why, size, "%s is not a %s: name another", path,
            rule == TRUST_FOLDER ? "folder" : "regular file");
        return false;
    }
    if (rule == TRUST_LOOSE) {
        return is_closed(path, st, S_IWOTH, why, size);
    }
    return is_owned(path, st, why, size) &&
           is_closed(path, st, rule == TRUST_SECRET ? 077 : 022, why, size);
}

bool trust_file(const char *path, enum trust_rule rule, char *why, size_t size)
{
    struct stat st;

    if (stat(path, &st) != 0) {
        snprintf(why, size, "%s: %s", path, strerror(errno));
        return false;
    }
    return is_good(path, &st, rule, why, size);
}

static bool is_good_way(const char *path, const struct stat *st, char *why, size_t size)
{
    return is_owned(path, st, why, size) &&
           ((st->st_mode & S_ISVTX) != 0 || is_closed(path, st, 022, why, size));
}

/* ---- The way to it ------------------------------------------------------------------- */

#define LINKS_MAX 40

struct way {
    char done[PATH_MAX], left[PATH_MAX]; /* "/etc" has been looked at, "baton/baton.xml" not yet */
    int links;
};

/* Take the next name off `left` and put it behind `done`; false: there is none, or no room. */
static bool trust_step(struct way *way)
{
    char *name = way->left + strspn(way->left, "/");
    size_t len = strcspn(name, "/"), used = strlen(way->done);

    if (len == 0 || used + 1 + len >= sizeof way->done) {
        return false;
    }
    if (len == 2 && strncmp(name, "..", 2) == 0) { /* `done` has no link in it */
        char *slash = strrchr(way->done, '/');

        if (slash != NULL) {
            *slash = '\0';
        }
    } else if (len != 1 || name[0] != '.') {
        way->done[used] = '/';
        memcpy(way->done + used + 1, name, len);
        way->done[used + 1 + len] = '\0';
    }
    memmove(way->left, name + len, strlen(name + len) + 1);
    return true;
}

/* Go on where the link at the end of `done` leads to. */
static bool trust_follow(struct way *way)
{
    char to[PATH_MAX], left[PATH_MAX];
    ssize_t len = readlink(way->done, to, sizeof to - 1);

    if (len <= 0 || ++way->links > LINKS_MAX) {
        errno = len <= 0 ? errno : ELOOP;
        return false;
    }
    to[len] = '\0';
    if (snprintf(left, sizeof left, "%s/%s", to, way->left) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return false;
    }
    memcpy(way->left, left, sizeof left);
    if (to[0] == '/') {
        way->done[0] = '\0';
    } else {
        *strrchr(way->done, '/') = '\0';
    }
    return true;
}

static bool trust_begin(const char *path, struct way *way)
{
    char here[PATH_MAX] = "";

    *way = (struct way){.links = 0};
    if (path[0] != '/' && getcwd(here, sizeof here) == NULL) {
        return false;
    }
    errno = ENAMETOOLONG;
    return snprintf(way->left, sizeof way->left, "%s/%s", here, path) < PATH_MAX;
}

bool trust_path(const char *path, enum trust_rule rule, char *why, size_t size)
{
    struct way way;
    struct stat st;
    bool good = trust_begin(path, &way) && lstat("/", &st) == 0;

    if (good && !is_good_way("/", &st, why, size)) {
        return false;
    }
    while (good && trust_step(&way)) {
        const char *at = way.done[0] != '\0' ? way.done : "/";
        bool last = way.left[strspn(way.left, "/")] == '\0';

        if (lstat(at, &st) != 0) {
            good = false;
        } else if (S_ISLNK(st.st_mode)) {
            if (!is_owned(at, &st, why, size)) {
                return false;
            }
            good = trust_follow(&way);
        } else if (last) {
            return is_good(at, &st, rule, why, size);
        } else if (!is_good_way(at, &st, why, size)) {
            return false;
        }
    }
    snprintf(why, size, "%s: %s", path, strerror(good ? ENAMETOOLONG : errno));
    return false;
}

/* ---- Who can redirect it ------------------------------------------------------------- */

#define FIRST_PERSON 1000 /* UID_MIN and UID_MAX of login.defs(5) */
#define LAST_PERSON  60000

static bool is_distrusted(uid_t uid, enum trust_whom whom)
{
    const char *sudo = getenv("SUDO_UID");

    if (uid == 0 || (sudo != NULL && strtoul(sudo, NULL, 10) == uid)) {
        return false;
    }
    return whom == TRUST_NO_USER || uid < FIRST_PERSON || uid > LAST_PERSON || trust_owner(uid);
}

uid_t trust_path_owner(const char *path, enum trust_whom whom)
{
    struct way way;
    struct stat st;

    /* In a user namespace, "/" belongs to an unmapped user, and root has no special rights. */
    if (geteuid() != 0 || !trust_begin(path, &way) || lstat("/", &st) != 0 || st.st_uid != 0) {
        return 0;
    }
    while (trust_step(&way)) {
        bool last = way.left[strspn(way.left, "/")] == '\0';
        bool in_public_folder = S_ISDIR(st.st_mode) && (st.st_mode & S_IWOTH) != 0;

        if (lstat(way.done[0] != '\0' ? way.done : "/", &st) != 0) {
            break;
        }
        if ((!last || in_public_folder || S_ISLNK(st.st_mode)) && is_distrusted(st.st_uid, whom)) {
            return st.st_uid;
        }
        if (S_ISLNK(st.st_mode) && !trust_follow(&way)) {
            break;
        }
    }
    return 0;
}

/* ---- Credentials --------------------------------------------------------------------- */

char *trust_credential(const char *name)
{
    return strncmp(name, PREFIX, strlen(PREFIX)) == 0
               ? text_format("%s/%s", folder(), name + strlen(PREFIX))
               : NULL;
}

bool trust_is_credential(const char *path)
{
    size_t len = strlen(folder());

    return strncmp(path, folder(), len) == 0 && path[len] == '/' &&
           strchr(path + len + 1, '/') == NULL;
}

bool trust_has_credentials(void)
{
    return getenv("CREDENTIALS_DIRECTORY") != NULL;
}
