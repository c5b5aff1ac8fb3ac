/* Implements Idempotency-Key (draft-ietf-httpapi-idempotency-key-header): a repeated request is not
 * executed again. Recent keys are stored in a file, because a client that got no response when
 * batond stopped will retry after the restart. */
#include "api/http/internal.h"

#include "system/descriptor.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEYS 256 /* number of idempotency keys that are remembered */

struct key {
    int64_t number; /* sequence number; the newest idempotency key has the highest */
    char id[API_KEY_MAX + 1];
};

struct api_keys {
    char file[PATH_MAX];
    int fd; /* the file of idempotency keys; -1 until it exists */
    int64_t last;
    struct key key[KEYS];
};

struct api_keys *idempotency_new(const char *directory)
{
    struct api_keys *keys = calloc(1, sizeof *keys);

    snprintf(keys->file, sizeof keys->file, "%s/api.keys", directory);
    keys->fd = open(keys->file, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (keys->fd >= 0 && pread(keys->fd, keys->key, sizeof keys->key, 0) < 0) {
        memset(keys->key, 0, sizeof keys->key);
    }
    for (int i = 0; i < KEYS; i++) {
        keys->key[i].id[API_KEY_MAX] = '\0';
        keys->last = keys->key[i].number > keys->last ? keys->key[i].number : keys->last;
    }
    return keys;
}

void idempotency_free(struct api_keys *keys)
{
    descriptor_close(keys->fd);
    free(keys);
}

/* Writes an idempotency key to its file. If that fails, the key is lost at the next restart. */
static void save_key(struct api_keys *keys, const struct key *key)
{
    ssize_t written;

    if (keys->fd < 0) {
        keys->fd = open(keys->file, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    }
    written = pwrite(keys->fd, key, sizeof *key, (key - keys->key) * (off_t)sizeof *key);
    (void)written;
}

static struct key *find_key(struct api_keys *keys, const char *text)
{
    for (int i = 0; i < KEYS; i++) {
        if (strcmp(keys->key[i].id, text) == 0) {
            return &keys->key[i];
        }
    }
    return NULL;
}

static struct key *find_oldest_key(struct api_keys *keys)
{
    struct key *found = &keys->key[0];

    for (int i = 1; i < KEYS; i++) {
        found = keys->key[i].number < found->number ? &keys->key[i] : found;
    }
    return found;
}

bool idempotency_admit(struct control_client *client, const char *text)
{
    struct api *api = client->control->api;
    struct baton_error error;
    struct key *key;

    if (text == NULL) {
        return true;
    }
    if (text[0] == '\0' || strlen(text) > API_KEY_MAX) {
        baton_set_error(
            &error, BATON_INVALID, "an Idempotency-Key must have 1 to %d characters", API_KEY_MAX);
        control_send_failure(client, &error);
        return false;
    }
    if (find_key(api->keys, text) != NULL) {
        control_send_error(
            client, BATON_REFUSED,
            "replayed: a request with this Idempotency-Key was already received, and is not "
            "executed again");
        return false;
    }
    key = find_oldest_key(api->keys);
    memset(key, 0, sizeof *key);
    key->number = ++api->keys->last;
    snprintf(key->id, sizeof key->id, "%s", text);
    snprintf(client->key, sizeof client->key, "%s", text);
    save_key(api->keys, key);
    return true;
}

void idempotency_forget(struct control_client *client)
{
    struct api *api = client->control->api;
    struct key *key = client->key[0] != '\0' ? find_key(api->keys, client->key) : NULL;

    if (key != NULL) {
        memset(key, 0, sizeof *key);
        save_key(api->keys, key);
    }
}
