#include "programs/batond/accepted.h"

#include "base/text.h"
#include "base/text_json.h"
#include "config/snapshot.h"
#include "programs/batond/check.h"
#include "system/input/text_file.h"
#include "system/replace.h"
#include "system/trust.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COPY_FILE    "accepted.json"
#define OLD_FILE     "last-config.json"
#define REFUSAL_FILE "refused.json"
#define COPY_MAX     ((size_t)256 << 20)
#define NOTE_PLACES  2

/* Reads a file that only this process's user, or root, can have written. */
static json_t *read_own_file(const char *path, struct baton_error *error)
{
    struct text_file file;
    char why[1000];
    json_t *json = NULL;

    if (access(path, F_OK) != 0) {
        baton_set_error(error, BATON_NOT_FOUND, "%s: %s", path, strerror(errno));
        return NULL;
    }
    /* `why` would advise root to make the file its own. */
    if (trust_find_untrusted_owner(path) != 0 ||
        !trust_check_path(path, TRUST_FILE, why, sizeof why)) {
        baton_set_error(error, BATON_REFUSED, "%s: another user could have written it", path);
        return NULL;
    }
    if (text_file_read(path, (struct text_file_options){.max = COPY_MAX}, &file) != BATON_OK) {
        baton_set_error(error, BATON_IO, "%s: %s", path, file.why);
    } else if (file.status.st_uid != geteuid()) {
        baton_set_error(error, BATON_REFUSED, "%s: belongs to another user", path);
    } else if ((json = json_loadb(file.text, file.len, 0, NULL)) == NULL) {
        baton_set_error(error, BATON_INVALID, "%s: is damaged", path);
    }
    free(file.text);
    return json;
}

/* An unchanged file is not written, so that a start takes no space from a full disk. */
static bool save_own_file(const char *path, const json_t *json)
{
    struct replace_options options = {.mode = 0600, .skips_sync = true};
    json_t *old = read_own_file(path, NULL);
    char *text = json_dumps(json, 0);
    bool is_saved =
        json_equal(old, json) ||
        (text != NULL && replace_file(path, text, strlen(text), options) == REPLACE_DONE);

    json_decref(old);
    free(text);
    return is_saved;
}

/* ---- The copy ---- */

static const char *format_path(const char *state_directory, const char *name, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/%s", state_directory, name);
    return path;
}

bool accepted_save(const struct config *config, bool guards)
{
    char path[PATH_MAX];
    json_t *groups = json_array(), *copy;
    bool is_saved;

    for (int i = 0; i < config->n_groups && guards; i++) {
        if (config->group[i].enabled) {
            json_array_append_new(groups, json_string(config->group[i].name));
        }
    }
    copy = json_pack(
        "{s:o,s:o,s:o,s:o}", "file", text_to_json(config->source[0].file), "groups", groups,
        "files", snapshot_encode(config->snapshot->files), "public",
        snapshot_encode(config->snapshot->public));
    is_saved = save_own_file(format_path(config->state_directory, COPY_FILE, path), copy);
    if (is_saved) {
        unlink(format_path(config->state_directory, OLD_FILE, path));
    }
    json_decref(copy);
    return is_saved;
}

bool accepted_exists(const char *state_directory)
{
    return access(format_path(state_directory, COPY_FILE, (char[PATH_MAX]){0}), F_OK) == 0;
}

void accepted_remove(const char *state_directory)
{
    unlink(format_path(state_directory, COPY_FILE, (char[PATH_MAX]){0}));
}

json_t *accepted_read(const char *state_directory, struct baton_error *error)
{
    return read_own_file(format_path(state_directory, COPY_FILE, (char[PATH_MAX]){0}), error);
}

json_t *accepted_read_old(const char *state_directory)
{
    json_t *copy = read_own_file(format_path(state_directory, OLD_FILE, (char[PATH_MAX]){0}), NULL);
    json_t *files = json_object(), *source;
    const char *path, *text;
    size_t i;

    json_array_foreach(json_object_get(copy, "sources"), i, source)
    {
        if (json_unpack(source, "[s,s]", &path, &text) == 0) {
            json_object_update_missing_new(copy, json_pack("{s:s}", "file", path));
            json_object_set_new(files, path, json_string(text));
        }
    }
    json_object_set_new(copy, "files", snapshot_encode(files));
    json_decref(files);
    return copy;
}

enum baton_err accepted_load(
    const json_t *copy, const char *state_directory, const char *node, struct config **out,
    struct baton_error *error)
{
    json_t *files = snapshot_decode(json_object_get(copy, "files")), *bytes;
    json_t *public = snapshot_decode(json_object_get(copy, "public"));
    struct snapshot *snapshot = snapshot_new();
    const char *path;

    json_object_foreach(files, path, bytes)
    {
        snapshot_give(snapshot, path, json_string_value(bytes), json_string_length(bytes));
    }
    json_object_update(snapshot->public, public);
    json_decref(files);
    json_decref(public);
    snapshot->has_all_xml = true;
    if (json_object_get(copy, "sources") == NULL) { /* An old copy has no policies. */
        snapshot->saved_in = strdup(state_directory);
    }
    return config_load_snapshot(json_text_at(copy, "file"), node, snapshot, out, error);
}

/* ---- Files that a reload has refused ---- */

void accepted_mark_refusal(const char *state_directory, const char *hash, const char *why)
{
    char path[PATH_MAX];

    format_path(state_directory, REFUSAL_FILE, path);
    if (why == NULL) {
        unlink(path);
        return;
    }
    json_t *mark = json_pack("{s:s,s:o}", "hash", hash, "why", text_to_json(why));

    save_own_file(path, mark);
    json_decref(mark);
}

enum baton_err accepted_check_refusal(const struct config *config, struct baton_error *error)
{
    char path[PATH_MAX], hash[SNAPSHOT_HASH_SIZE];
    json_t *mark = read_own_file(format_path(config->state_directory, REFUSAL_FILE, path), NULL);
    bool is_marked = mark != NULL && accepted_exists(config->state_directory);
    enum baton_err err = is_marked ? check_all_policies(config, error) : BATON_OK;

    if (is_marked && err == BATON_OK &&
        strcmp(snapshot_hash(config->snapshot, hash), json_text_at(mark, "hash")) == 0) {
        err = baton_fail(error, BATON_REFUSED, "%s", json_text_at(mark, "why"));
    }
    json_decref(mark);
    return err;
}

/* ---- The start note ---- */

/* The second place is for a user who may not write beside the configuration. */
static const char *format_note_path(const char *file, int place, char path[PATH_MAX])
{
    const char *name = strrchr(file, '/') + 1;

    if (place == 0) {
        snprintf(path, PATH_MAX, "%.*s.%s.start", (int)(name - file), file, name);
    } else {
        snprintf(path, PATH_MAX, CONFIG_STATE_DIRECTORY "/.%s.start", name);
    }
    return path;
}

static json_t *make_note(const char *config_file, const char *state_directory)
{
    char *file = snapshot_normalize_path(config_file);
    json_t *note = json_pack(
        "{s:o,s:o}", "file", text_to_json(file[0] != '\0' ? file : "/"), "state_directory",
        text_to_json(state_directory));

    free(file);
    return note;
}

json_t *start_note_read(const char *config_file)
{
    json_t *defaults = make_note(config_file, CONFIG_STATE_DIRECTORY);
    const char *file = json_text_at(defaults, "file");

    for (int place = 0; place < NOTE_PLACES; place++) {
        json_t *note = read_own_file(format_note_path(file, place, (char[PATH_MAX]){0}), NULL);

        if (strcmp(json_text_at(note, "file"), file) == 0) {
            json_decref(defaults);
            return note;
        }
        json_decref(note);
    }
    return defaults;
}

json_t *start_note_new(const struct config *config, bool is_started_by_root)
{
    json_t *note = make_note(config->file, config->state_directory);

    if (is_started_by_root && config->user != NULL) {
        json_object_update_new(
            note, json_pack(
                      "{s:s,s:s*,s:o}", "user", config->user, "hooks_user", config->hooks_user,
                      "control_socket", text_to_json(config->control_socket)));
    }
    return note;
}

bool start_note_save(const json_t *note)
{
    for (int place = 0; place < NOTE_PLACES; place++) {
        char path[PATH_MAX];

        format_note_path(json_text_at(note, "file"), place, path);
        if (trust_find_untrusted_owner(path) == 0 && save_own_file(path, note)) {
            return true;
        }
    }
    return false;
}
