/* Writes the output files of commands atomically. */
#include "baton.h"

#include "system/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

bool save_write_all(int fd, const char *text, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, text, len);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return false;
        }
        text += n;
        len -= (size_t)n;
    }
    return true;
}

/* Returns the mode of an existing file, or for a new file 0666 minus the umask. */
static mode_t choose_file_mode(const char *path)
{
    struct stat status;
    mode_t mask;

    if (stat(path, &status) == 0) {
        return status.st_mode & 0777;
    }
    mask = umask(0);
    umask(mask);
    return 0666 & ~mask;
}

static bool write_atomically(const char *file, const char *text, size_t len)
{
    char path[PATH_MAX], temporary[PATH_MAX + 16];
    struct stat status;
    bool ok, regular;
    int fd;

    if (realpath(file, path) == NULL) { /* follow a symlink, so that its target is replaced */
        snprintf(path, sizeof path, "%s", file);
    }
    regular = stat(path, &status) != 0 || S_ISREG(status.st_mode);
    snprintf(temporary, sizeof temporary, "%s.XXXXXX", path);
    fd = regular ? mkostemp(temporary, O_CLOEXEC) : open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    ok = save_write_all(fd, text, len) && (!regular || fchmod(fd, choose_file_mode(path)) == 0);
    ok = close(fd) == 0 && ok;
    if (regular && (!ok || rename(temporary, path) != 0)) {
        int why = errno;

        unlink(temporary);
        errno = why;
        return false;
    }
    return ok;
}

bool save_file(const char *file, const char *text, size_t len)
{
    struct owner_saved saved;
    bool ok =
        owner_impersonate(file, TRUST_LOGIN_USERS, &saved) && write_atomically(file, text, len);

    owner_restore(&saved);
    return ok;
}

bool is_same_file(const char *file, const char *other)
{
    struct stat one, two;

    return stat(file, &one) == 0 && stat(other, &two) == 0 && S_ISREG(one.st_mode) &&
           one.st_dev == two.st_dev && one.st_ino == two.st_ino;
}
