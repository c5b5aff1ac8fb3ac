#include "live/secret.h"

#include "system/input/text_file.h"
#include "system/trust.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SECRET_FILE_MAX ((size_t)1 << 20)
#define REDACT_MIN      6 /* shortest partial secret that is redacted, in bytes */

static const char *find_file(const struct config *config, const char *name)
{
    for (int i = 0; config != NULL && i < config->n_secrets; i++) {
        if (strcmp(config->secret[i].name, name) == 0) {
            return config->secret[i].file;
        }
    }
    return NULL;
}

static bool is_file_safe(const char *file, const struct stat *info, struct baton_error *error)
{
    if (!trust_accepts_uid(info->st_uid)) {
        baton_set_error(
            error, BATON_INVALID, "%.200s belongs to user %u; chown it to root", file,
            (unsigned)info->st_uid);
        return false;
    }
    if ((info->st_mode & (trust_is_credential(file) ? 037 : 077)) != 0) {
        baton_set_error(
            error, BATON_INVALID, "%.200s is accessible to other users (mode %04o); chmod 600",
            file, (unsigned)info->st_mode & 07777);
        return false;
    }
    return true;
}

static bool read_first_line(
    const char *path, bool is_stored, char out[SECRET_MAX + 1], struct baton_error *error)
{
    struct text_file_options options = {
        .max = SECRET_FILE_MAX, .as_owner = true, .allows_pipe = !is_stored};
    struct text_file file;
    enum baton_err err = text_file_read(path, options, &file);
    size_t len = err == BATON_OK ? strcspn(file.text, "\r\n") : 0;

    if (err != BATON_OK) {
        baton_set_error(error, err, "%.200s: %s", path, file.why);
    } else if (is_stored && !is_file_safe(path, &file.status, error)) {
        err = BATON_INVALID;
    } else if (len == 0) {
        err = baton_fail(error, BATON_INVALID, "%.200s has no text in its first line", path);
    } else if (len > SECRET_MAX) {
        err = baton_fail(
            error, BATON_LIMIT, "%.200s has more than %d bytes in its first line", path,
            SECRET_MAX);
    } else {
        memcpy(out, file.text, len);
        out[len] = '\0';
    }
    text_file_wipe(&file);
    return err == BATON_OK;
}

bool secret_read_line(const char *path, char out[SECRET_MAX + 1], struct baton_error *error)
{
    return read_first_line(path, false, out, error);
}

bool secret_read(
    const struct config *config, const char *name, char out[SECRET_MAX + 1], char *why,
    size_t why_size)
{
    const char *file = find_file(config, name);
    struct baton_error error;

    if (file == NULL) {
        snprintf(why, why_size, "no secret %.64s in the configuration", name);
        return false;
    }
    if (!read_first_line(file, true, out, &error)) {
        snprintf(why, why_size, "secret %.64s: %.400s", name, error.text);
        return false;
    }
    return true;
}

void secret_redact(char *text, size_t len, const char *secret)
{
    size_t size = strlen(secret);
    char *at = text;

    while (size > 0 && text != NULL &&
           (at = memmem(at, len - (size_t)(at - text), secret, size)) != NULL) {
        memset(at, '*', size);
        at += size;
    }
    /* A truncated text may begin or end in the middle of the secret. */
    for (size = size < len ? size : len; text != NULL && size >= REDACT_MIN; size--) {
        if (memcmp(text, secret + strlen(secret) - size, size) == 0) {
            memset(text, '*', size);
        }
        if (memcmp(text + len - size, secret, size) == 0) {
            memset(text + len - size, '*', size);
        }
    }
}

char **secrets_read(
    const struct config *config, const struct world_request *request, char *why, size_t why_size)
{
    char **secrets = calloc((size_t)request->u.exec.n_secrets + 1, sizeof *secrets);

    for (int i = 0; i < request->u.exec.n_secrets; i++) {
        secrets[i] = calloc(1, SECRET_MAX + 2);
        if (!secret_read(config, request->u.exec.secret[i].value, secrets[i], why, why_size)) {
            secrets_free(secrets);
            return NULL;
        }
    }
    return secrets;
}

void secrets_redact(char *const *secrets, char *text, size_t len)
{
    for (int i = 0; secrets != NULL && secrets[i] != NULL; i++) {
        secret_redact(text, len, secrets[i]);
    }
}

void secrets_free(char **secrets)
{
    for (int i = 0; secrets != NULL && secrets[i] != NULL; i++) {
        explicit_bzero(secrets[i], strlen(secrets[i]));
        free(secrets[i]);
    }
    free(secrets);
}
