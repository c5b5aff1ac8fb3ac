/* Root opens a path that another user controls only with that user's rights.
 *
 * Whoever owns a folder can replace anything in it by a link, at any moment. No check of a name
 * helps against that, and libraries such as SQLite open files of their own. So root takes the
 * owner's identity for the access, and the kernel refuses all that the owner could not do.
 *
 * Every access of root to the state directory, and every file that a command writes, is between
 * owner_enter and owner_leave. For other users than root both do nothing.
 */
#ifndef BATON_SYSTEM_OWNER_H
#define BATON_SYSTEM_OWNER_H

#include "system/trust.h"

/* What owner_leave restores. All zero: there is nothing to restore. */
struct owner_saved {
    bool entered;
    gid_t gid;
    int n_groups;
    gid_t *group;
};

/* Give the calling thread the effective user and groups of trust_path_owner(path, whom), if there
 * is such a user. Start no program until owner_leave. False with errno: don't use the path. */
bool owner_enter(const char *path, enum trust_whom whom, struct owner_saved *saved);

/* Be root again. Keeps errno, and may be called after owner_enter has failed. */
void owner_leave(struct owner_saved *saved);

/* open(2) for reading, as the owner; with O_NONBLOCK, so that a FIFO does not block. */
int owner_open(const char *path);

#endif
