/* Creates, checks and locks the state directory. */
#include "live/journal/directory.h"

#include "system/trust.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define CIFS_MAGIC 0xff534d42u
#define SMB2_MAGIC 0xfe534d42u
#define LOCK_TRIES 500 /* attempts to lock the directory, 10 ms apart */

/* Returns true for NFS and SMB. SQLite's WAL needs shared memory, which they do not provide, and a
 * share may be unavailable exactly when a move must be recorded. */
static bool is_network_filesystem(const char *path)
{
    struct statfs fs;
    unsigned type;

    if (statfs(path, &fs) != 0) {
        return false;
    }
    type = (unsigned)fs.f_type;
    return type == NFS_SUPER_MAGIC || type == SMB_SUPER_MAGIC || type == CIFS_MAGIC ||
           type == SMB2_MAGIC;
}

static enum baton_err ensure_directory(const char *path, struct baton_error *error)
{
    struct stat st;
    char why[1000];

    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        return baton_fail(
            error, BATON_IO,
            "can't create state directory %s: %s; create it, or configure another directory", path,
            strerror(errno));
    }
    if (stat(path, &st) != 0) {
        return baton_fail(error, BATON_IO, "state directory %s: %s", path, strerror(errno));
    }
    if (!trust_check_path(path, TRUST_DIRECTORY, why, sizeof why)) {
        return baton_fail(error, BATON_INVALID, "state directory: %s", why);
    }
    if (is_network_filesystem(path)) {
        return baton_fail(
            error, BATON_INVALID,
            "state directory %s is on a network file system: it must be on a local disk", path);
    }
    return BATON_OK;
}

static long read_lock_owner(int fd)
{
    char text[32] = "";
    ssize_t got = pread(fd, text, sizeof text - 1, 0);

    return got > 0 ? strtol(text, NULL, 10) : 0;
}

static bool is_owner_alive(int fd)
{
    long pid = read_lock_owner(fd);

    return pid > 0 && (kill((pid_t)pid, 0) == 0 || errno == EPERM);
}

/* Locks the file and returns 0 or an errno. Retries if the lock's owner has exited: a child shares
 * its parent's lock between fork and exec, so the lock can briefly outlive a controller. */
static int acquire_lock(int fd)
{
    for (int tries = 1; flock(fd, LOCK_EX | LOCK_NB) != 0; tries++) {
        int failed = errno;

        if (failed != EWOULDBLOCK || is_owner_alive(fd) || tries == LOCK_TRIES) {
            return failed;
        }
        usleep(10000);
    }
    return 0;
}

static enum baton_err report_in_use(const char *path, int fd, struct baton_error *error)
{
    char who[48] = "another process";
    long pid = read_lock_owner(fd);

    if (pid > 0) {
        snprintf(who, sizeof who, "process %ld", pid);
    }
    return baton_fail(
        error, BATON_REFUSED,
        "state directory %s is in use by %s: only one controller may use it; stop that process "
        "first, or configure another directory",
        path, who);
}

enum baton_err directory_lock(const char *path, int *fd, struct baton_error *error)
{
    char file[PATH_MAX], pid[32];
    enum baton_err err = ensure_directory(path, error);
    int lock, len, failed;

    if (err != BATON_OK) {
        return err;
    }
    if (snprintf(file, sizeof file, "%s/lock", path) >= PATH_MAX - 32) {
        return baton_fail(
            error, BATON_INVALID, "state directory %.200s…: the name is too long", path);
    }
    lock = open(file, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (lock < 0) {
        return baton_fail(
            error, BATON_IO, "lock %s can't be opened: %s; it must be a file that batond may write",
            file, strerror(errno));
    }
    failed = acquire_lock(lock);
    if (failed != 0) {
        err = failed == EWOULDBLOCK
                  ? report_in_use(path, lock, error)
                  : baton_fail(error, BATON_IO, "lock %s: %s", file, strerror(failed));
        close(lock);
        return err;
    }
    len = snprintf(pid, sizeof pid, "%ld\n", (long)getpid());
    if (ftruncate(lock, 0) != 0 || pwrite(lock, pid, (size_t)len, 0) != len) {
        errno = 0; /* on a full disk the lock still works; only the PID is missing */
    }
    *fd = lock;
    return BATON_OK;
}

void directory_unlock(int fd)
{
    if (ftruncate(fd, 0) != 0) {
        errno = 0; /* a stale PID in an unlocked file is harmless */
    }
    close(fd);
}
