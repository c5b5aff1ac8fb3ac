/* Idempotency-Key (draft-ietf-httpapi-idempotency-key-header): a request that comes again is not
 * made again. The last ones are in a file, so that it is the same after a restart: who had no
 * answer as batond ended asks once more. */
#include "api/http/internal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEYS 256 /* so many are remembered */

struct key {
    int64_t number; /* the larger, the newer */
    char id[API_KEY_MAX + 1];
};

struct api_keys {
    char file[PATH_MAX];
    int fd; /* -1: there is none yet */
    int64_t last;
    struct key key[KEYS];
};

struct api_keys *api_keys_new(const char *directory)
{
    struct api_keys *keys = calloc(1, sizeof *keys);
    int i;

    snprintf(keys->file, sizeof keys->file, "%s/api.keys", directory);
    keys->fd = open(keys->file, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (keys->fd >= 0 && pread(keys->fd, keys->key, sizeof keys->key, 0) < 0) {
        memset(keys->key, 0, sizeof keys->key);
    }
    for (i = 0; i < KEYS; i++) {
        keys->key[i].id[API_KEY_MAX] = '\0';
        keys->last = keys->key[i].number > keys->last ? keys->key[i].number : keys->last;
    }
    return keys;
}

void api_keys_free(struct api_keys *keys)
{
    if (keys->fd >= 0) {
        close(keys->fd);
    }
    free(keys);
}

/* Where it can't be written it counts until the next start. */
static void keep_api_key(struct api_keys *keys, const struct key *key)
{
    ssize_t written;

    if (keys->fd < 0) {
        keys->fd = open(keys->file, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    }
    written = pwrite(keys->fd, key, sizeof *key, (key - keys->key) * (off_t)sizeof *key);
    (void)written;
}

static const char *key_of(struct evhttp_request *request)
{
    return api_header(request, "Idempotency-Key");
}

static struct key *find_api_key(struct api_keys *keys, const char *text)
{
    int i;

    for (i = 0; i < KEYS; i++) {
        if (strcmp(keys->key[i].id, text) == 0) {
            return &keys->key[i];
        }
    }
    return NULL;
}

static struct key *oldest(struct api_keys *keys)
{
    struct key *found = &keys->key[0];
    int i;

    for (i = 1; i < KEYS; i++) {
        found = keys->key[i].number < found->number ? &keys->key[i] : found;
    }
    return found;
}

bool api_key_is_new(struct api *api, struct evhttp_request *request)
{
    const char *text = key_of(request);
    struct key *key;

    if (text == NULL) {
        return true;
    }
    if (text[0] == '\0' || strlen(text) > API_KEY_MAX) {
        api_refuse(
            request, 400, "invalid", "an Idempotency-Key has 1 to %d characters", API_KEY_MAX);
        return false;
    }
    if (find_api_key(api->keys, text) != NULL) {
        api_refuse(
            request, 409, "refused",
            "replayed: a request with this Idempotency-Key has come before, and is not made again");
        return false;
    }
    key = oldest(api->keys);
    memset(key, 0, sizeof *key);
    key->number = ++api->keys->last;
    snprintf(key->id, sizeof key->id, "%s", text);
    keep_api_key(api->keys, key);
    return true;
}

void api_key_forget(struct api *api, struct evhttp_request *request)
{
    const char *text = key_of(request);
    struct key *key = text != NULL ? find_api_key(api->keys, text) : NULL;

    if (key != NULL) {
        memset(key, 0, sizeof *key);
        keep_api_key(api->keys, key);
    }
}
