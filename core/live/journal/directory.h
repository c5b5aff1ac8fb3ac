/* The state directory and its lock: one controller at a time. */
#ifndef BATON_LIVE_JOURNAL_DIRECTORY_H
#define BATON_LIVE_JOURNAL_DIRECTORY_H

#include "base/error.h"

/* Make the directory where it isn't there (mode 0700), check that it is healthy, and lock it
 * with flock. On BATON_OK `*fd` is the lock; directory_unlock ends it. BATON_REFUSED, with
 * the process number where it is known, while somebody else has it; if that process has ended,
 * only after 5 s of waiting for the lock. */
enum baton_err directory_lock(const char *path, int *fd, struct baton_error *error);
void directory_unlock(int fd);

#endif
