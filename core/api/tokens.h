/* Who may come in by the API: names, roles, and the SHA-256 of each one's token.
 *
 * A token is 160 random bits, so its plain SHA-256 gives nothing away to who reads the file. The
 * token itself is said once, when it is made. The file is in the state directory, for its owner
 * only, and is replaced as a whole.
 */
#ifndef BATON_API_TOKENS_H
#define BATON_API_TOKENS_H

#include "base/error.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define TOKENS_FILE     "api-tokens.json"
#define TOKENS_MAX      256
#define TOKEN_NAME_MAX  64
#define TOKEN_TEXT_SIZE 48 /* "baton_", 40 digits, the end */

struct token {
    char name[TOKEN_NAME_MAX];
    bool may_act;                /* operator; else observer */
    int64_t made_ms, expires_ms; /* wall; 0: never */
    unsigned char hash[32];
};

struct tokens;

/* Without the file there are none. BATON_INVALID where it can't be understood, or others may write
 * it: better nobody than anybody. */
enum baton_err tokens_open(const char *directory, struct tokens **out, struct baton_error *error);
/* The file anew. Until it can be used nothing is written over it. */
enum baton_err tokens_read(struct tokens *tokens, struct baton_error *error);
void tokens_free(struct tokens *tokens); /* NULL is fine */

/* Whose is it? NULL: nobody's. `*expired`: it was somebody's. Valid until the next change. */
const struct token *tokens_find(
    const struct tokens *tokens, const char *text, int64_t wall_ms, bool *expired);

/* A new one; `text` is what its owner shows from now on. Durable when it returns BATON_OK, else
 * nothing has changed. BATON_REFUSED: the name is taken. */
enum baton_err tokens_add(
    struct tokens *tokens, const char *name, bool may_act, int64_t wall_ms, int64_t expires_ms,
    char text[TOKEN_TEXT_SIZE], struct baton_error *error);
enum baton_err tokens_remove(struct tokens *tokens, const char *name, struct baton_error *error);

int tokens_count(const struct tokens *tokens);
const struct token *tokens_at(const struct tokens *tokens, int index);

#endif
