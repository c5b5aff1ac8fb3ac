/* Reads JSON files that may be untrusted, and writes those of the daemon's state. */
#pragma once

#include <jansson.h>
#include <stddef.h>

/* Parses the open file `fd` as JSON. Returns NULL and fills `why` on failure. A file that is not
 * regular or has more than `max` bytes is refused without being read. */
json_t *json_file_read(int fd, size_t max, json_error_t *why);

/* Returns what json_file_save has written to `path`, or NULL. */
json_t *json_file_load(const char *path);

/* Replaces `path` by a private file with `json`, without waiting for the disk. A failure keeps the
 * old file. It is not reported, because the journal reports a full disk. */
void json_file_save(const char *path, const json_t *json);
