/* `baton backup` and `baton restore`.
 *
 *   backup.c          chooses the files of a controller, and copies them to the stage
 *   archive.c         packs the stage with tar, and unpacks and checks an archive
 *   files.c           paths, and access to files in directories that batond's user controls
 *   restore.c         installs the files of the stage
 *   restore_advice.c  finds out what is left to do on the new controller
 *
 * A backup is a tar file, compressed by gzip. Its first member is the manifest, a JSON object whose
 * "entries" describe each directory, link and file by its path. The other members are the files, in
 * that order. tar only ever reads or writes the stream, so no member can create a file. */
#pragma once

#include "base/error.h"
#include "baton/cli/baton.h"

#include <limits.h>
#include <signal.h>
#include <sys/stat.h>

#define BACKUP_FORMAT    1
#define BACKUP_MANIFEST  "baton-backup.json"
#define BACKUP_ASIDE     ".before-restore-" /* begins the name of a folder with replaced files */
#define BACKUP_HOOKS_SSH "/var/lib/baton-hooks/.ssh"
#define BACKUP_SUM_SIZE  65 /* of a SHA-256 in hex */

struct backup {
    const struct args *args;
    const char *file;   /* the archive */
    struct stat status; /* of the archive; zero if it does not exist */
    char *config;       /* absolute path of the configuration */
    char *folder;       /* its directory */
    char *stage;        /* private directory with a copy of each file, under its path */
    json_t *manifest;
    json_t *notes; /* sentences for the user */
    sigset_t old_mask;
    struct baton_error error;
};

/* Stores an error and evaluates to false. All functions with a `struct backup` fail this way. */
#define backup_fail(backup, code, ...) (baton_set_error(&(backup)->error, code, __VA_ARGS__), false)

/* ---- files.c ---- */

/* Creates the stage, and holds the signals that end a program. backup_finish must follow. */
bool backup_init(struct backup *backup, const struct args *args);
/* Deletes the stage, which has secrets, and then lets signals through. Idempotent. */
void backup_remove_stage(struct backup *backup);
/* Prints the error, or else `summary`, and then the notes. Frees all. Returns the exit code. */
int backup_finish(struct backup *backup, bool ok, const char *summary);
void backup_add_note(struct backup *backup, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Fails with "can't VERB PATH" and errno. */
bool backup_fail_errno(struct backup *backup, const char *verb, const char *path);

/* Returns true for an absolute path in UTF-8 without ".", "..", "//" and control characters. */
bool backup_is_clean_path(const char *path);
/* Returns true if `path` is `folder`, or below it. */
bool backup_is_within(const char *path, const char *folder);
/* Returns true for a directory that is not only Baton's, such as /etc or a home directory. */
bool backup_is_shared_folder(const char *folder);
/* These return malloc'd paths. The first is clean if the file's directory exists. */
char *backup_make_absolute(const char *path);
char *backup_get_parent(const char *path);

/* <grp.h> clashes with the engine's struct group. The first returns "" for an unknown group, in a
 * static buffer, and the second false. */
const char *backup_get_group_name(gid_t gid);
bool backup_find_group(const char *name, gid_t *gid);

/* Returns true if no other user can have made or can replace the link `name`. */
bool backup_is_trusted_link(int directory, const char *name);
/* Opens a clean path, following only trusted links. Returns -1 and sets errno on failure. */
int backup_open_directory(const char *path, bool creates);
int backup_open_parent(const char *path, bool creates);
/* Creates the stage's copy of `path`, and opens it for writing. */
int backup_create_staged(const struct backup *backup, const char *path);
/* Copies up to `max` bytes, or only reads them if `to` is -1. Returns their number, or -1. */
int64_t backup_copy(int from, int to, int64_t max, char sum[BACKUP_SUM_SIZE]);

/* ---- archive.c ---- */

/* Replaces the archive in one step. It is on disk on return. */
bool archive_write(struct backup *backup);
/* Returns true if the open file begins like a backup. */
bool archive_is_backup(int archive);
/* Sets the manifest and fills the stage, if the whole archive is intact and well-formed. */
bool archive_read(struct backup *backup);

/* ---- restore_advice.c ---- */

/* Returns this machine's addresses, as the keys of an object. */
json_t *restore_list_addresses(void);
/* Loads the restored configuration, tries each login, and adds notes. */
bool restore_add_advice(struct backup *backup);
