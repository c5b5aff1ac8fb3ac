/* The administrator's files of one configuration, as they were read: the XML files, the policies
 * and their modules. Baton's own library and shipped policies are no part of it, because they must
 * match the program. Neither are keys and secrets.
 *
 * A snapshot may also be given files, which then take the place of those on disk: a candidate that
 * is not installed yet, or the last accepted configuration. Paths may be relative to the working
 * directory. The functions that look up, add or watch a file accept NULL for the snapshot. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct snapshot {
    json_t *files;    /* the bytes of each file that was used, by its absolute path */
    json_t *given;    /* the bytes that replace a file on disk, by its normalised path */
    json_t *public;   /* the bytes of each file for other programs, such as known_hosts */
    json_t *stamps;   /* what stat(2) said about each path that mattered, also a missing one */
    bool has_all_xml; /* the directory conf.d on disk does not count */
    char *saved_in;   /* not NULL: the files come from the copy in this state directory only */
    bool is_offline;  /* see config_load_offline */
};

struct snapshot *snapshot_new(void);
void snapshot_free(struct snapshot *snapshot);

/* Returns the malloc'd absolute path without ".", ".." and "//". Does not look at the disk. */
char *snapshot_normalize_path(const char *path);

void snapshot_give(struct snapshot *snapshot, const char *path, const char *text, size_t len);
/* Returns true if the file on disk does not count, because it is given or the snapshot is saved. */
bool snapshot_hides(const struct snapshot *snapshot, const char *path);
bool snapshot_gives(const struct snapshot *snapshot, const char *path);

/* Returns a malloc'd, NUL-terminated copy of a file that was given or added; or NULL. */
char *snapshot_find(const struct snapshot *snapshot, const char *path, size_t *len);
void snapshot_add(struct snapshot *snapshot, const char *path, const char *text, size_t len);

/* Notes the state of a path and its directories. Call it before reading the file. */
void snapshot_watch(struct snapshot *snapshot, const char *path);
/* Return a hash of the state of all watched paths: when they were noted, and now. */
uint64_t snapshot_get_stamp(const struct snapshot *snapshot);
uint64_t snapshot_read_stamp(const struct snapshot *snapshot);

/* Returns a borrowed path of a file that the two have not used alike, or NULL. */
const char *snapshot_find_difference(const struct snapshot *one, const struct snapshot *other);

/* Formats a hash of the files that were used into `text`, and returns that. */
#define SNAPSHOT_HASH_SIZE 17
const char *snapshot_hash(const struct snapshot *snapshot, char text[SNAPSHOT_HASH_SIZE]);

/* Convert an object with the bytes of files to a new one with their base64, and back. Decoding
 * returns NULL if `encoded` is anything else. */
json_t *snapshot_encode(json_t *files);
json_t *snapshot_decode(json_t *encoded);
