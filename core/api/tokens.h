/* Stores the API's access tokens: the name, role and SHA-256 hash of each.
 *
 * A token is 160 random bits, so its unsalted hash reveals nothing to a reader of the file. The
 * token itself is shown only once, when it is created. The file is in the state directory, has mode
 * 0600, and is replaced atomically. */
#pragma once

#include "base/error.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define TOKENS_FILE     "api-tokens.json"
#define TOKENS_MAX      256
#define TOKEN_NAME_MAX  64
#define TOKEN_TEXT_SIZE 48 /* "baton_", 40 hex digits and a NUL */

struct token {
    char name[TOKEN_NAME_MAX];
    bool may_act;                   /* true: operator role; false: observer */
    int64_t created_ms, expires_ms; /* wall-clock times; expires_ms 0: never expires */
    unsigned char hash[32];
};

struct tokens;

/* Loads the token file; a missing file means no tokens. If the file is malformed or writable by
 * other users, returns BATON_INVALID and accepts no token. */
enum baton_err tokens_open(const char *directory, struct tokens **out, struct baton_error *error);
/* Rereads the token file. After an error, tokens can't be added or removed until a read
 * succeeds. */
enum baton_err tokens_reload(struct tokens *tokens, struct baton_error *error);
void tokens_free(struct tokens *tokens); /* accepts NULL */

/* Returns the API token whose secret is `text`, valid until the tokens change. Returns NULL if the
 * token is unknown or has expired; `*expired` distinguishes the two. */
const struct token *tokens_find(
    const struct tokens *tokens, const char *text, int64_t wall_ms, bool *expired);

/* Creates a token and writes its secret to `text`. On BATON_OK the token is on disk; otherwise
 * nothing has changed. Returns BATON_REFUSED if the name is in use. */
enum baton_err tokens_add(
    struct tokens *tokens, const char *name, bool may_act, int64_t wall_ms, int64_t expires_ms,
    char text[TOKEN_TEXT_SIZE], struct baton_error *error);
enum baton_err tokens_remove(struct tokens *tokens, const char *name, struct baton_error *error);

/* Returns true if `text` is one line with the form of a token, valid or not. */
bool tokens_has_form(const char *text);

int tokens_count(const struct tokens *tokens);
const struct token *tokens_get(const struct tokens *tokens, int index);
