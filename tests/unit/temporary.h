/* Where a test puts its files: whoever runs the tests removes what one that was killed has left
 * there. */
#ifndef BATON_TESTS_TEMPORARY_H
#define BATON_TESTS_TEMPORARY_H

#include <ftw.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static inline const char *temporary(void)
{
    const char *folder = getenv("TMPDIR");

    return folder != NULL && folder[0] != '\0' ? folder : "/tmp";
}

static inline int temporary_remove_one(
    const char *path, const struct stat *status, int kind, struct FTW *where)
{
    (void)status;
    (void)kind;
    (void)where;
    return remove(path);
}

/* Removes a folder with all in it. A process that is just ending may still add or remove a file
 * there, so it is tried again, for 10 s. */
static inline bool temporary_remove(const char *folder)
{
    for (int tries = 0; tries < 1000; tries++) {
        if (nftw(folder, temporary_remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0) {
            return true;
        }
        usleep(10000);
    }
    return false;
}

#endif
