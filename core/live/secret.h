/* A configured secret, read when it is needed and forgotten after.
 *
 * Its file must be a regular one, belong to root or to the daemon's own user, and be closed
 * to everyone else. The sentence of a refusal names the secret and its file, never its
 * content.
 */
#ifndef BATON_LIVE_SECRET_H
#define BATON_LIVE_SECRET_H

#include "config/config.h"
#include "engine/world.h"

#include <stdbool.h>
#include <stddef.h>

#define SECRET_MAX 4096

/* The first line of the file, terminated. The caller wipes `out` with explicit_bzero. */
bool secret_read(
    const struct config *config, const char *name, char out[SECRET_MAX + 1], char *why,
    size_t why_size);

/* Read the first line of an open file, as UTF-8. Editors of Windows begin a file with a byte order
 * mark, and PowerShell writes UTF-16. False if the line is empty. */
bool secret_read_line(int fd, char out[SECRET_MAX + 1]);

/* Who was told a secret may repeat it, in an error or on a page for developers, and what he says
 * goes to logs and the history: put stars in its place. */
void secret_blot(char *text, size_t len, const char *secret);

/* The values of the secrets of a request WORLD_EXEC, up to a NULL. NULL: `why` has the error. */
char **secrets_read(
    const struct config *config, const struct world_request *request, char *why, size_t why_size);
/* secret_blot for each of them. NULL is fine. */
void secrets_blot(char *const *secrets, char *text, size_t len);
/* Overwrites and frees them. NULL is fine. */
void secrets_free(char **secrets);

#endif
