#include "config/snapshot.h"

#include "base/base64.h"
#include "base/text.h"
#include "config/read.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

struct snapshot *snapshot_new(void)
{
    struct snapshot *snapshot = malloc(sizeof *snapshot);

    *snapshot = (struct snapshot){.files = json_object(),
                                  .given = json_object(),
                                  .public = json_object(),
                                  .stamps = json_object()};
    return snapshot;
}

void snapshot_free(struct snapshot *snapshot)
{
    if (snapshot == NULL) {
        return;
    }
    json_decref(snapshot->files);
    json_decref(snapshot->given);
    json_decref(snapshot->public);
    json_decref(snapshot->stamps);
    free(snapshot->saved_in);
    free(snapshot);
}

/* ---- Files ---- */

char *snapshot_normalize_path(const char *path)
{
    char *whole = files_resolve_path("", path), *rest = whole, *name;
    size_t size = strlen(whole) + 2;
    char *normal = calloc(1, size);

    while ((name = strsep(&rest, "/")) != NULL) {
        size_t len = strlen(normal);

        if (strcmp(name, "..") == 0) {
            normal[len > 0 ? strrchr(normal, '/') - normal : 0] = '\0';
        } else if (name[0] != '\0' && strcmp(name, ".") != 0) {
            snprintf(normal + len, size - len, "/%s", name);
        }
    }
    free(whole);
    return normal;
}

static const json_t *find_given(const struct snapshot *snapshot, const char *path)
{
    char *key;
    const json_t *bytes;

    if (snapshot == NULL || json_object_size(snapshot->given) == 0) {
        return NULL;
    }
    key = snapshot_normalize_path(path);
    bytes = json_object_get(snapshot->given, key);
    free(key);
    return bytes;
}

void snapshot_give(struct snapshot *snapshot, const char *path, const char *text, size_t len)
{
    char *key = snapshot_normalize_path(path);

    json_object_set_new_nocheck(snapshot->given, key, json_stringn_nocheck(text, len));
    free(key);
}

bool snapshot_gives(const struct snapshot *snapshot, const char *path)
{
    return find_given(snapshot, path) != NULL;
}

bool snapshot_hides(const struct snapshot *snapshot, const char *path)
{
    return snapshot != NULL && (snapshot->saved_in != NULL || snapshot_gives(snapshot, path));
}

char *snapshot_find(const struct snapshot *snapshot, const char *path, size_t *len)
{
    const json_t *bytes = find_given(snapshot, path);

    if (bytes == NULL && snapshot != NULL) {
        char *key = files_resolve_path("", path);

        bytes = json_object_get(snapshot->files, key);
        free(key);
    }
    if (bytes == NULL) {
        return NULL;
    }
    *len = json_string_length(bytes);
    return memcpy(malloc(*len + 1), json_string_value(bytes), *len + 1);
}

void snapshot_add(struct snapshot *snapshot, const char *path, const char *text, size_t len)
{
    if (snapshot != NULL) {
        char *key = files_resolve_path("", path);

        json_object_set_new_nocheck(snapshot->files, key, json_stringn_nocheck(text, len));
        free(key);
    }
}

static const char *find_unlike(json_t *files, const json_t *others)
{
    const char *path;
    json_t *bytes;

    json_object_foreach(files, path, bytes)
    {
        if (!json_equal(bytes, json_object_get(others, path))) {
            return path;
        }
    }
    return NULL;
}

const char *snapshot_find_difference(const struct snapshot *one, const struct snapshot *other)
{
    const char *path = find_unlike(one->files, other->files);

    return path != NULL ? path : find_unlike(other->files, one->files);
}

const char *snapshot_hash(const struct snapshot *snapshot, char text[SNAPSHOT_HASH_SIZE])
{
    json_t *encoded = snapshot_encode(snapshot->files), *base64;
    unsigned long long sum = 0;
    const char *path;

    json_object_foreach(encoded, path, base64)
    {
        sum += text_hash(text_hash(TEXT_HASH, path), json_string_value(base64));
    }
    json_decref(encoded);
    snprintf(text, SNAPSHOT_HASH_SIZE, "%016llx", sum);
    return text;
}

json_t *snapshot_encode(json_t *files)
{
    json_t *encoded = json_object(), *bytes;
    const char *path;

    json_object_foreach(files, path, bytes)
    {
        char *text = base64_encode(json_string_value(bytes), json_string_length(bytes));

        json_object_set_new(encoded, path, json_string(text));
        free(text);
    }
    return encoded;
}

json_t *snapshot_decode(json_t *encoded)
{
    json_t *files = json_is_object(encoded) ? json_object() : NULL, *text;
    const char *path;

    json_object_foreach(encoded, path, text)
    {
        size_t len;
        char *bytes = json_is_string(text) ? base64_decode(json_string_value(text), &len) : NULL;

        if (bytes == NULL) {
            json_decref(files);
            return NULL;
        }
        json_object_set_new(files, path, json_stringn_nocheck(bytes, len));
        free(bytes);
    }
    return files;
}

/* ---- Changes on disk ---- */

/* Of the directories, only conf.d matters by its entries. */
static uint64_t read_stamp(const char *path)
{
    uint64_t hash = text_hash(TEXT_HASH, path);
    struct stat status;

    if (stat(path, &status) != 0) {
        return hash;
    }
    hash = hash_mix(hash_mix(hash_mix(hash, status.st_ino), status.st_mode), status.st_uid);
    if (S_ISDIR(status.st_mode) && fnmatch("*/conf.d", path, 0) != 0) {
        return hash_mix(hash, status.st_gid);
    }
    hash = hash_mix(hash_mix(hash, (uint64_t)status.st_size), (uint64_t)status.st_ctim.tv_sec);
    return hash_mix(hash, (uint64_t)status.st_ctim.tv_nsec);
}

void snapshot_watch(struct snapshot *snapshot, const char *path)
{
    char *key = snapshot != NULL ? files_resolve_path("", path) : NULL;

    while (key != NULL && key[0] == '/' && json_object_get(snapshot->stamps, key) == NULL) {
        json_object_set_new_nocheck(
            snapshot->stamps, key, json_integer((json_int_t)read_stamp(key)));
        *strrchr(key, '/') = '\0';
    }
    free(key);
}

static uint64_t sum_stamps(const struct snapshot *snapshot, bool reads)
{
    uint64_t sum = 0;
    const char *path;
    json_t *stamp;

    json_object_foreach(snapshot->stamps, path, stamp)
    {
        sum += reads ? read_stamp(path) : (uint64_t)json_integer_value(stamp);
    }
    return sum;
}

uint64_t snapshot_get_stamp(const struct snapshot *snapshot)
{
    return sum_stamps(snapshot, false);
}

uint64_t snapshot_read_stamp(const struct snapshot *snapshot)
{
    return sum_stamps(snapshot, true);
}
