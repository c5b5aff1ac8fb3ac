#include "live/windows/lockout.h"

#include "base/text.h"
#include "system/owner.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define ENTRIES_MAX     128
#define TRIES_OF_SERVER 2
#define LOCK_WAITS      20 /* of a millisecond; a process that is stopped may hold the lock for ever */

struct entry {
    struct lockout_try try;
    int64_t refused; /* 0: it is under way */
};

struct lockout {
    char *directory, *advice;
    bool unsaved; /* the entries here are newer than the file */
    int count;
    struct entry entry[ENTRIES_MAX];
    uint64_t accepted[ENTRIES_MAX]; /* account and server of this process's good logins; 0: free */
};

struct lockout *lockout_new(const char *directory)
{
    struct lockout *lockout = calloc(1, sizeof *lockout);

    lockout->directory = strdup(directory != NULL ? directory : "");
    lockout->advice = text_format(
        "It was not tried again; to try it now: rm %s/" LOCKOUT_FILE, lockout->directory);
    return lockout;
}

void lockout_free(struct lockout *lockout)
{
    if (lockout != NULL) {
        free(lockout->directory);
        free(lockout->advice);
        free(lockout);
    }
}

const char *lockout_advice(const struct lockout *lockout, bool remembered)
{
    return remembered ? lockout->advice : "Baton tries a refused password twice in 30 min";
}

/* Only 16 bits of the password's hash are kept: enough to see that it is a new one, too few to find
 * it. */
struct lockout_try lockout_try(
    enum lockout_stage stage, const char *user, const char *password, const char *server,
    int64_t wall_ms)
{
    uint64_t account = hash_mix(TEXT_HASH, stage);

    for (; *user != '\0'; user++) {
        account = hash_mix(account, (uint64_t)tolower((unsigned char)*user));
    }
    return (struct lockout_try){
        .account = (uint32_t)(account << 16 | hash_mix(text_hash(account, password), 0) >> 48),
        .server = (uint32_t)text_hash(TEXT_HASH, server),
        .at_ms = wall_ms};
}

/* ---- The file -------------------------------------------------------------------------------- */

/* The directory, locked; -1: it can't be opened. */
static int lockout_load(struct lockout *lockout)
{
    int directory = open(lockout->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC), fd;
    ssize_t len;

    for (int i = 0; directory >= 0 && flock(directory, LOCK_EX | LOCK_NB) != 0 && i < LOCK_WAITS;
         i++) {
        usleep(1000);
    }
    if (directory < 0 || lockout->unsaved) {
        return directory;
    }
    fd = openat(directory, LOCKOUT_FILE, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    len = fd >= 0 ? read(fd, lockout->entry, sizeof lockout->entry) : 0;
    lockout->count = len > 0 ? (int)((size_t)len / sizeof lockout->entry[0]) : 0;
    if (fd >= 0) {
        close(fd);
    }
    return directory;
}

/* Root may write it while batond runs as the owner of the directory. */
static void lockout_save(struct lockout *lockout, int directory)
{
    size_t len = (size_t)lockout->count * sizeof lockout->entry[0];
    struct stat owner;
    int fd;

    lockout->unsaved = lockout->count > 0;
    if (directory < 0) {
        return;
    }
    unlinkat(directory, LOCKOUT_FILE, 0);
    fd = len > 0 ? openat(directory, LOCKOUT_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)
                 : -1;
    if (fd >= 0) {
        lockout->unsaved = write(fd, lockout->entry, len) != (ssize_t)len ||
                           (geteuid() == 0 && (fstat(directory, &owner) != 0 ||
                                               fchown(fd, owner.st_uid, owner.st_gid) != 0));
        close(fd);
    }
    close(directory);
}

/* ---- The rule -------------------------------------------------------------------------------- */

static void add_entry(struct lockout *lockout, const struct lockout_try *try, bool refused)
{
    if (lockout->count == ENTRIES_MAX) {
        memmove(lockout->entry, lockout->entry + 1, --lockout->count * sizeof lockout->entry[0]);
    }
    lockout->entry[lockout->count++] = (struct entry){*try, refused};
}

/* An entry from the future is of a clock that was set back since. */
static bool still_counts(const struct entry *entry, int64_t now_ms)
{
    return entry->try.at_ms < now_ms + LOCKOUT_ANSWER_MS &&
           entry->try.at_ms > now_ms - (entry->refused ? LOCKOUT_WINDOW_MS : LOCKOUT_ANSWER_MS);
}

static uint64_t key_of(const struct lockout_try *try)
{
    return (uint64_t)try->account << 32 | try->server;
}

/* The place of `key` among the good logins, or the last place. */
static int place_of(const struct lockout *lockout, uint64_t key)
{
    int i = 0;

    while (i < ENTRIES_MAX - 1 && lockout->accepted[i] != key) {
        i++;
    }
    return i;
}

static bool was_accepted(const struct lockout *lockout, const struct lockout_try *try)
{
    return lockout->accepted[place_of(lockout, key_of(try))] == key_of(try);
}

static enum lockout_verdict verdict_on(const struct lockout *lockout, const struct lockout_try *try)
{
    int tries = 0, refusals = 0, refusals_here = 0;
    bool busy_here = false, just_refused = false;

    for (int i = 0; i < lockout->count; i++) {
        const struct entry *entry = &lockout->entry[i];

        if (entry->try.account != try->account) {
            continue;
        }
        tries++;
        refusals += entry->refused != 0;
        if (entry->try.server == try->server && entry->refused) {
            refusals_here++;
            just_refused = just_refused || entry->try.at_ms > try->at_ms - LOCKOUT_AGAIN_MS;
        } else if (entry->try.server == try->server) {
            busy_here = true;
        }
    }
    if (refusals_here == 0 && was_accepted(lockout, try)) {
        tries -= refusals;
        refusals = 0;
    }
    if (just_refused || refusals_here >= TRIES_OF_SERVER || refusals >= LOCKOUT_TRIES) {
        return LOCKOUT_NO;
    }
    return busy_here || tries >= LOCKOUT_TRIES ? LOCKOUT_WAIT : LOCKOUT_GO;
}

/* If root can't become the owner of the directory, it keeps the entries in memory. */
static bool enter_directory(const struct lockout *lockout, struct owner_saved *saved)
{
    char file[PATH_MAX];

    snprintf(file, sizeof file, "%s/" LOCKOUT_FILE, lockout->directory);
    return owner_enter(file, TRUST_NO_USER, saved);
}

enum lockout_verdict lockout_begin(struct lockout *lockout, const struct lockout_try *try)
{
    struct owner_saved saved;
    int directory = enter_directory(lockout, &saved) ? lockout_load(lockout) : -1, kept = 0;
    enum lockout_verdict verdict;

    for (int i = 0; i < lockout->count; i++) {
        if (still_counts(&lockout->entry[i], try->at_ms)) {
            lockout->entry[kept++] = lockout->entry[i];
        }
    }
    lockout->count = kept;
    verdict = verdict_on(lockout, try);
    if (verdict == LOCKOUT_GO) {
        add_entry(lockout, try, false);
        lockout_save(lockout, directory);
    } else if (directory >= 0) {
        close(directory);
    }
    owner_leave(&saved);
    return verdict;
}

void lockout_end(struct lockout *lockout, const struct lockout_try *try, enum lockout_answer answer)
{
    struct owner_saved saved;
    bool usable = enter_directory(lockout, &saved);
    int directory, kept = 0;

    if (answer == LOCKOUT_ACCEPTED && !was_accepted(lockout, try)) {
        lockout->accepted[place_of(lockout, 0)] = key_of(try);
    } else if (answer == LOCKOUT_REFUSED) {
        lockout->accepted[place_of(lockout, key_of(try))] = 0;
    }
    if (usable && answer == LOCKOUT_REFUSED) {
        mkdir(lockout->directory, 0700); /* before batond's first start there is none */
    }
    directory = usable ? lockout_load(lockout) : -1;
    for (int i = 0; i < lockout->count; i++) {
        const struct entry *entry = &lockout->entry[i];
        bool here = entry->try.account == try->account && entry->try.server == try->server;
        bool this_try = !entry->refused && entry->try.at_ms == try->at_ms;

        if (!here || (!this_try && answer != LOCKOUT_ACCEPTED)) {
            lockout->entry[kept++] = *entry;
        }
    }
    lockout->count = kept;
    if (answer == LOCKOUT_REFUSED) {
        add_entry(lockout, try, true);
    }
    lockout_save(lockout, directory);
    owner_leave(&saved);
}
