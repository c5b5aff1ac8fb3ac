#include "api/tokens.h"

#include "base/names.h"
#include "base/text.h"
#include "system/json_file.h"
#include "system/replace.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX         "baton_"
#define RANDOM_BYTES   20
#define FILE_BYTES_MAX ((size_t)256 * 1024) /* size limit of the API token file */

struct tokens {
    char *file;
    struct baton_error load_error; /* error from the last read of the token file */
    int count;
    struct token token[TOKENS_MAX];
};

static const char *const roles[] = {"observer", "operator"};

static void encode_hex(const unsigned char *bytes, size_t len, char *text)
{
    for (size_t i = 0; i < len; i++) {
        snprintf(text + 2 * i, 3, "%02x", bytes[i]);
    }
}

static bool decode_hex(const char *text, unsigned char *bytes, size_t len)
{
    size_t got;

    return OPENSSL_hexstr2buf_ex(bytes, len, &got, text, '\0') == 1 && got == len;
}

static bool hash_token(const char *text, unsigned char out[32])
{
    return EVP_Digest(text, strlen(text), out, NULL, EVP_sha256(), NULL) == 1;
}

static json_t *token_to_json(const struct token *token)
{
    char hex[65];

    encode_hex(token->hash, sizeof token->hash, hex);
    return json_pack(
        "{s:s,s:s,s:I,s:I,s:s}", "name", token->name, "role", roles[token->may_act], "created_ms",
        (json_int_t)token->created_ms, "expires_ms", (json_int_t)token->expires_ms, "sha256", hex);
}

static bool parse_token(json_t *object, struct token *token)
{
    const char *name, *role, *hex;
    json_int_t created_ms, expires_ms;

    if (json_unpack(
            object, "{s:s,s:s,s:I,s:I,s:s}", "name", &name, "role", &role, "created_ms",
            &created_ms, "expires_ms", &expires_ms, "sha256", &hex) != 0 ||
        strlen(name) >= sizeof token->name || !decode_hex(hex, token->hash, sizeof token->hash)) {
        return false;
    }
    snprintf(token->name, sizeof token->name, "%s", name);
    token->may_act = strcmp(role, roles[1]) == 0;
    token->created_ms = created_ms;
    token->expires_ms = expires_ms;
    return token->may_act || strcmp(role, roles[0]) == 0;
}

static enum baton_err check_loaded(const struct tokens *tokens, struct baton_error *error)
{
    return tokens->load_error.code == BATON_OK
               ? BATON_OK
               : baton_fail(error, tokens->load_error.code, "%s", tokens->load_error.text);
}

static enum baton_err read_token_file(struct tokens *tokens, struct baton_error *error)
{
    int fd = open(tokens->file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    enum baton_err err = BATON_OK;
    json_error_t where;
    struct stat status;
    json_t *list, *one;
    size_t i;

    if (fd < 0) {
        return errno == ENOENT
                   ? BATON_OK
                   : baton_fail(error, BATON_IO, "%s: %s", tokens->file, strerror(errno));
    }
    if (fstat(fd, &status) != 0 || (status.st_uid != 0 && status.st_uid != geteuid()) ||
        (status.st_mode & 022) != 0) {
        close(fd);
        return baton_fail(
            error, BATON_INVALID,
            "%s: users other than batond's may write it, so no token is accepted: chown and chmod "
            "600 it, and reload",
            tokens->file);
    }
    list = json_file_read(fd, FILE_BYTES_MAX, &where);
    close(fd);
    json_array_foreach(list, i, one)
    {
        if (tokens->count == TOKENS_MAX || !parse_token(one, &tokens->token[tokens->count])) {
            err = BATON_INVALID;
            break;
        }
        tokens->count++;
    }
    if (!json_is_array(list) || err != BATON_OK) {
        tokens->count = 0;
        err = baton_fail(
            error, BATON_INVALID,
            "%s: %s, so no token is accepted: remove the file, reload, and create new tokens with "
            "baton token add",
            tokens->file, list == NULL ? where.text : "the file is not a JSON list of API tokens");
    }
    json_decref(list);
    return err;
}

enum baton_err tokens_reload(struct tokens *tokens, struct baton_error *error)
{
    tokens->count = 0;
    tokens->load_error = (struct baton_error){0};
    (void)read_token_file(tokens, &tokens->load_error);
    return check_loaded(tokens, error);
}

static enum baton_err write_token_file(const struct tokens *tokens, struct baton_error *error)
{
    json_t *list = json_array();
    char *text;
    enum baton_err err = BATON_OK;
    enum replace_result result;

    for (int i = 0; i < tokens->count; i++) {
        json_array_append_new(list, token_to_json(&tokens->token[i]));
    }
    text = json_dumps(list, JSON_INDENT(2));
    json_decref(list);
    result = replace_file(tokens->file, text, strlen(text), (struct replace_options){.mode = 0600});
    if (result == REPLACE_FAILED) {
        err = baton_fail(
            error, BATON_IO, "%s: can't write it: %s; nothing has changed", tokens->file,
            strerror(errno));
    } else if (result == REPLACE_UNSYNCED) {
        err = baton_fail(
            error, BATON_IO, "%s is changed, but may not be on the disk yet: %s", tokens->file,
            strerror(errno));
    }
    free(text);
    return err;
}

enum baton_err tokens_open(const char *directory, struct tokens **out, struct baton_error *error)
{
    struct tokens *tokens = calloc(1, sizeof *tokens);

    *out = tokens;
    tokens->file = text_format_alloc("%s/" TOKENS_FILE, directory);
    return tokens_reload(tokens, error);
}

void tokens_free(struct tokens *tokens)
{
    if (tokens != NULL) {
        free(tokens->file);
        free(tokens);
    }
}

const struct token *tokens_find(
    const struct tokens *tokens, const char *text, int64_t wall_ms, bool *expired)
{
    unsigned char wanted[32];
    const struct token *found = NULL;

    *expired = false;
    if (!hash_token(text, wanted)) {
        return NULL;
    }
    for (int i = 0; i < tokens->count; i++) {
        if (CRYPTO_memcmp(tokens->token[i].hash, wanted, sizeof wanted) == 0) {
            found = &tokens->token[i];
        }
    }
    if (found != NULL && found->expires_ms != 0 && found->expires_ms <= wall_ms) {
        *expired = true;
        return NULL;
    }
    return found;
}

static bool is_valid_name(const char *name)
{
    size_t i;

    for (i = 0; name[i] != '\0'; i++) {
        if (!isalnum((unsigned char)name[i]) && strchr("._-@", name[i]) == NULL) {
            return false;
        }
    }
    return i > 0 && i < TOKEN_NAME_MAX;
}

enum baton_err tokens_add(
    struct tokens *tokens, const char *name, bool may_act, int64_t wall_ms, int64_t expires_ms,
    char text[TOKEN_TEXT_SIZE], struct baton_error *error)
{
    struct token *token = &tokens->token[tokens->count];
    unsigned char bytes[RANDOM_BYTES];

    if (check_loaded(tokens, error) != BATON_OK) {
        return tokens->load_error.code;
    }
    if (!is_valid_name(name)) {
        return baton_fail(
            error, BATON_INVALID,
            "\"%.64s\" is not a valid token name: letters, digits and . _ - @, %d at most", name,
            TOKEN_NAME_MAX - 1);
    }
    if (names_find(NAMES_OF(tokens->token, tokens->count), name) >= 0) {
        return baton_fail(
            error, BATON_REFUSED,
            "there is a token \"%s\" already, which has expired or has another role or expiry; "
            "remove it first, or choose another name",
            name);
    }
    if (tokens->count == TOKENS_MAX) {
        return baton_fail(
            error, BATON_LIMIT, "there are %d tokens, and no room for more: remove some",
            TOKENS_MAX);
    }
    if (RAND_bytes(bytes, sizeof bytes) != 1) {
        return baton_fail(
            error, BATON_IO, "OpenSSL can't generate random bytes for the token; try again");
    }
    encode_hex(bytes, sizeof bytes, text + snprintf(text, TOKEN_TEXT_SIZE, PREFIX));
    memset(token, 0, sizeof *token);
    snprintf(token->name, sizeof token->name, "%s", name);
    token->may_act = may_act;
    token->created_ms = wall_ms;
    token->expires_ms = expires_ms;
    if (!hash_token(text, token->hash)) {
        return baton_fail(error, BATON_IO, "OpenSSL can't hash the token with SHA-256");
    }
    tokens->count++;
    if (write_token_file(tokens, error) != BATON_OK) {
        tokens->count--;
        return BATON_IO;
    }
    return BATON_OK;
}

enum baton_err tokens_remove(struct tokens *tokens, const char *name, struct baton_error *error)
{
    int at = names_find(NAMES_OF(tokens->token, tokens->count), name);
    struct token removed;

    if (check_loaded(tokens, error) != BATON_OK) {
        return tokens->load_error.code;
    }
    if (at < 0) {
        return baton_fail(
            error, BATON_NOT_FOUND, "no token \"%.64s\"; baton token list shows all tokens", name);
    }
    removed = tokens->token[at];
    tokens->token[at] = tokens->token[--tokens->count];
    if (write_token_file(tokens, error) != BATON_OK) {
        tokens->token[tokens->count++] = tokens->token[at];
        tokens->token[at] = removed;
        return BATON_IO;
    }
    return BATON_OK;
}

bool tokens_has_form(const char *text)
{
    size_t len = strcspn(text, "\n");

    return len == strlen(PREFIX) + (size_t)2 * RANDOM_BYTES && strlen(text) <= len + 1 &&
           strncmp(text, PREFIX, strlen(PREFIX)) == 0;
}

int tokens_count(const struct tokens *tokens)
{
    return tokens->count;
}

const struct token *tokens_get(const struct tokens *tokens, int index)
{
    return &tokens->token[index];
}
