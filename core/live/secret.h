/* Reads configured secrets on demand, and redacts them from output. Secrets are not cached.
 *
 * A secret's file must be a regular file, belong to root or the daemon's user, and be inaccessible
 * to all other users. Error messages name the secret and its file, never the content. */
#pragma once

#include "config/config.h"
#include "engine/world.h"

#include <stdbool.h>
#include <stddef.h>

#define SECRET_MAX 4096

/* Reads the first line of the secret's file. The caller must wipe `out` with explicit_bzero. */
bool secret_read(
    const struct config *config, const char *name, char out[SECRET_MAX + 1], char *why,
    size_t why_size);

/* Reads the first line of a file or pipe that a command line names, whatever its permissions. */
bool secret_read_line(const char *path, char out[SECRET_MAX + 1], struct baton_error *error);

/* Overwrites each occurrence of `secret` in `text` with asterisks. A server or program may echo a
 * secret in an error or a debug page, which would then reach the log and the history. */
void secret_redact(char *text, size_t len, const char *secret);

/* Returns the secrets of a WORLD_EXEC request, NULL-terminated; or NULL with an error in `why`. */
char **secrets_read(
    const struct config *config, const struct world_request *request, char *why, size_t why_size);
/* Calls secret_redact for each of `secrets`, which may be NULL. */
void secrets_redact(char *const *secrets, char *text, size_t len);
/* Wipes and frees a NULL-terminated array of strings. Accepts NULL. */
void secrets_free(char **secrets);
