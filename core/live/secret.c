#include "live/secret.h"

#include "system/owner.h"
#include "system/trust.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/pkcs12.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REDACT_MIN 6 /* shortest partial secret that is redacted, in bytes */

static const char *find_file(const struct config *config, const char *name)
{
    for (int i = 0; config != NULL && i < config->n_secrets; i++) {
        if (strcmp(config->secret[i].name, name) == 0) {
            return config->secret[i].file;
        }
    }
    return NULL;
}

static bool is_file_safe(int fd, const char *name, const char *file, char *why, size_t why_size)
{
    struct stat info;

    if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) {
        snprintf(why, why_size, "secret %.64s: %.200s is not a regular file", name, file);
        return false;
    }
    if (!trust_accepts_uid(info.st_uid)) {
        snprintf(
            why, why_size, "secret %.64s: %.200s belongs to user %u; chown it to root", name, file,
            (unsigned)info.st_uid);
        return false;
    }
    if ((info.st_mode & (trust_is_credential(file) ? 037 : 077)) != 0) {
        snprintf(
            why, why_size,
            "secret %.64s: %.200s is accessible to other users (mode %04o); chmod 600", name, file,
            (unsigned)info.st_mode & 07777);
        return false;
    }
    return true;
}

/* Converts UTF-16 `bytes` (without the byte order mark) to UTF-8 in `out`. */
static void decode_utf16(unsigned char *bytes, size_t len, bool little_endian, char *out)
{
    char *text;

    len -= len % 2;
    for (size_t i = 0; little_endian && i < len; i += 2) {
        unsigned char low = bytes[i];

        bytes[i] = bytes[i + 1];
        bytes[i + 1] = low;
    }
    text = len > 0 ? OPENSSL_uni2utf8(bytes, (int)len) : NULL;
    snprintf(out, SECRET_MAX + 1, "%s", text != NULL ? text : "");
    OPENSSL_clear_free(text, text != NULL ? strlen(text) : 0);
}

bool secret_read_line(int fd, char out[SECRET_MAX + 1])
{
    unsigned char bytes[SECRET_MAX + 1] = {0};
    ssize_t len = read(fd, bytes, SECRET_MAX);

    if (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0) {
        decode_utf16(bytes + 2, (size_t)len - 2, bytes[0] == 0xff, out);
    } else {
        snprintf(out, SECRET_MAX + 1, "%s", bytes + (memcmp(bytes, "\xef\xbb\xbf", 3) ? 0 : 3));
    }
    explicit_bzero(bytes, sizeof bytes);
    out[strcspn(out, "\r\n")] = 0;
    return out[0] != 0;
}

bool secret_read(
    const struct config *config, const char *name, char out[SECRET_MAX + 1], char *why,
    size_t why_size)
{
    const char *file = find_file(config, name);
    int fd = file != NULL ? owner_open_file(file) : -1;
    bool good = false;

    if (file == NULL) {
        snprintf(why, why_size, "no secret %.64s in the configuration", name);
        return false;
    }
    if (fd < 0) {
        snprintf(why, why_size, "secret %.64s: %.200s: %s", name, file, strerror(errno));
        return false;
    }
    if (!is_file_safe(fd, name, file, why, why_size)) {
        goto out;
    }
    good = secret_read_line(fd, out);
    if (!good) {
        snprintf(why, why_size, "secret %.64s: %.200s has no text in its first line", name, file);
    }
out:
    close(fd);
    return good;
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
