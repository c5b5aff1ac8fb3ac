#include "backup.h"

#include "api/tokens.h"
#include "base/text.h"
#include "baton/cli/context.h"
#include "live/journal/seal.h"
#include "system/descriptor.h"
#include "system/trust.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define ENTRIES_MAX   20000
#define HOOKS_DEFAULT "/etc/baton/hooks"

/* What is kept of the state directory, besides the journal. The rest belongs to this machine, like
 * a local node's fencing tokens, or must not come back outdated, like the queue of messages.
 * "setup" has the records of `baton migrate`. With the last two, batond starts although a policy
 * was broken at the time of the backup. */
static const char *const state_names[] = {
    TOKENS_FILE, CONFIG_API_CERTIFICATE, "api.key",      ".ssh",
    "setup",     "refused.json",         "accepted.json"};

/* These belong to the systemd units, which run only the default configuration. */
static const char *const unit_paths[] = {
    BACKUP_HOOKS_SSH, "/etc/systemd/system/batond.service.d",
    "/etc/systemd/system/baton-runner.service.d"};

static bool add_path(struct backup *backup, const char *path, bool is_optional);

/* Returns the new entry, which the manifest owns. Owners are stored by name. */
static json_t *add_entry(
    struct backup *backup, const char *path, const char *type, const struct stat *status)
{
    char *user = context_user_name(status->st_uid);
    json_t *entry = json_pack(
        "{s:s,s:i,s:o,s:o}", "type", type, "mode", (int)(status->st_mode & 0777), "user",
        text_to_json(user != NULL ? user : ""), "group",
        text_to_json(backup_get_group_name(status->st_gid)));

    json_object_set_new(json_object_get(backup->manifest, "entries"), path, entry);
    free(user);
    return entry;
}

static bool add_file(struct backup *backup, int fd, const char *path, const struct stat *status)
{
    char sum[BACKUP_SUM_SIZE];
    int copy = backup_create_staged(backup, path);
    int64_t size = copy >= 0 ? backup_copy(fd, copy, INT64_MAX, sum) : -1;
    bool ok = size >= 0 || backup_fail_errno(backup, "make a temporary copy of", path);

    descriptor_close(copy);
    if (ok) {
        json_t *entry = add_entry(backup, path, "file", status);

        json_object_set_new(entry, "size", json_integer(size));
        json_object_set_new(entry, "sha256", json_string(sum));
    }
    return ok;
}

static bool is_wanted_name(const char *name)
{
    return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
           strncmp(name, BACKUP_ASIDE, strlen(BACKUP_ASIDE)) != 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): backup_is_clean_path limits the depth. */
static bool add_directory(struct backup *backup, int fd, const char *path)
{
    struct dirent **name;
    int count = scandirat(fd, ".", &name, NULL, alphasort);
    bool ok = count >= 0 || backup_fail_errno(backup, "list", path);

    for (int i = 0; i < count; i++) {
        char *child = text_format_alloc("%s/%s", path, name[i]->d_name);

        ok = ok && (!is_wanted_name(name[i]->d_name) || add_path(backup, child, true));
        free(child);
        free(name[i]);
    }
    if (count >= 0) {
        free((void *)name);
    }
    return ok;
}

/* Returns true if the resolved path comes with Baton or with another package. */
static bool is_installed(const struct backup *backup, const char *real)
{
    return backup_is_within(real, json_text_at(backup->manifest, "shipped")) ||
           (backup_is_within(real, "/usr") && !backup_is_within(real, "/usr/local"));
}

/* A new machine would lack the target of most links, so the backup has that in the link's place. */
static bool follows_link(const struct backup *backup, int parent, const char *path)
{
    char *real = realpath(path, NULL), *folder = realpath(backup->folder, NULL);
    bool follows = backup_is_trusted_link(parent, strrchr(path, '/') + 1) && real != NULL &&
                   folder != NULL && !is_installed(backup, real) && !backup_is_within(real, "/dev");

    follows = follows && (!backup_is_within(real, folder) || strcmp(path, backup->folder) == 0);
    free(folder);
    free(real);
    return follows;
}

static bool add_link(struct backup *backup, int parent, const char *path, const struct stat *status)
{
    char target[PATH_MAX] = "";

    if (readlinkat(parent, strrchr(path, '/') + 1, target, sizeof target - 1) < 0) {
        return backup_fail_errno(backup, "read", path);
    }
    json_object_set_new(add_entry(backup, path, "link", status), "target", text_to_json(target));
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static bool add_content(struct backup *backup, int parent, const char *path, bool is_link)
{
    int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY | (is_link ? 0 : O_NOFOLLOW);
    int fd = openat(parent, strrchr(path, '/') + 1, flags);
    struct stat status = {0};
    bool ok = (fd >= 0 && fstat(fd, &status) == 0) || backup_fail_errno(backup, "read", path);
    bool is_archive =
        status.st_dev == backup->status.st_dev && status.st_ino == backup->status.st_ino;

    if (ok && S_ISDIR(status.st_mode)) {
        add_entry(backup, path, "directory", &status);
        ok = strcmp(path, json_text_at(backup->manifest, "state")) == 0 ||
             add_directory(backup, fd, path);
    } else if (ok && S_ISREG(status.st_mode) && !is_archive) {
        ok = add_file(backup, fd, path, &status);
    }
    if (ok && is_link) {
        json_object_set_new(
            json_object_get(json_object_get(backup->manifest, "entries"), path), "was_link",
            json_true());
    }
    descriptor_close(fd);
    return ok;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static bool add_path(struct backup *backup, const char *path, bool is_optional)
{
    const json_t *entries = json_object_get(backup->manifest, "entries");
    struct stat status;
    bool ok = true;
    int parent;

    if (!backup_is_clean_path(path)) {
        return backup_fail(
            backup, BATON_INVALID, "%.300s has too long or too odd a name: rename or delete it",
            path);
    }
    if (json_object_size(entries) >= ENTRIES_MAX) {
        return backup_fail(
            backup, BATON_LIMIT,
            "there are over %d files, such as %s. Move out what Baton does not use", ENTRIES_MAX,
            path);
    }
    if (json_object_get(entries, path) != NULL) {
        return true;
    }
    parent = backup_open_parent(path, false);
    if (parent < 0 || fstatat(parent, strrchr(path, '/') + 1, &status, AT_SYMLINK_NOFOLLOW) != 0) {
        ok = (is_optional && errno == ENOENT) || backup_fail_errno(backup, "read", path);
    } else if (S_ISLNK(status.st_mode) && !follows_link(backup, parent, path)) {
        ok = add_link(backup, parent, path, &status);
    } else if (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || S_ISLNK(status.st_mode)) {
        ok = add_content(backup, parent, path, S_ISLNK(status.st_mode));
    }
    descriptor_close(parent);
    return ok;
}

/* Adds a path that the configuration names, which may be NULL, unless the backup has it already. */
static bool add_named(struct backup *backup, const char *named)
{
    char *real = named != NULL ? realpath(named, NULL) : NULL, *path, *folder;
    bool ok;

    if (real == NULL || is_installed(backup, real) || trust_is_credential(named)) {
        free(real);
        return true;
    }
    path = backup_make_absolute(named);
    folder = realpath(backup->folder, NULL);
    ok = json_object_get(json_object_get(backup->manifest, "entries"), backup->folder) != NULL &&
         folder != NULL && backup_is_within(real, folder) &&
         backup_is_within(path, backup->folder) &&
         !backup_is_within(path, json_text_at(backup->manifest, "state"));
    ok = ok || add_path(backup, path, false);
    free(folder);
    free(path);
    free(real);
    return ok;
}

/* Adds the files beside `path` whose names end with `suffix`. */
static bool add_siblings(struct backup *backup, const char *path, const char *suffix)
{
    char *folder = backup_get_parent(path), *pattern = text_format_alloc("%s/*%s", folder, suffix);
    glob_t found = {0};
    bool ok = true;

    glob(pattern, 0, NULL, &found);
    for (size_t i = 0; ok && i < found.gl_pathc; i++) {
        ok = add_named(backup, found.gl_pathv[i]);
    }
    globfree(&found);
    free(pattern);
    free(folder);
    return ok;
}

static bool add_group(struct backup *backup, const struct config_group *group)
{
    const char *policy = group->policy_file; /* It may require the modules beside it. */
    bool ok = policy == NULL || (add_named(backup, policy) && add_siblings(backup, policy, ".lua"));

    for (int i = 0; ok && i < group->n_nodes + group->n_hosts; i++) {
        const struct config_node *node =
            i < group->n_nodes ? &group->node[i] : &group->host[i - group->n_nodes];

        ok = add_named(backup, node->ssh.identity) && add_named(backup, node->ssh.known_hosts) &&
             add_named(backup, node->ssh.config) && add_named(backup, node->winrm.keytab) &&
             add_named(backup, node->winrm.ca_file);
    }
    return ok;
}

static bool add_configuration(struct backup *backup, const struct config *config)
{
    const struct config_etcd no_etcd = {0};
    const struct config_etcd *etcd = config->pool != NULL ? &config->pool->etcd : &no_etcd;
    const char *const named[] = {
        config->hooks_directory, config->lua_directory, config->api.certificate, config->api.key,
        config->api.client_ca,   etcd->ca_file,         etcd->certificate_file,  etcd->key_file};
    bool ok = backup_is_shared_folder(backup->folder) || add_path(backup, backup->folder, false);

    for (int i = 0; ok && i < config->n_sources; i++) {
        ok = add_named(backup, config->source[i].file);
    }
    for (size_t i = 0; ok && i < sizeof named / sizeof named[0]; i++) {
        ok = add_named(backup, named[i]);
    }
    if (ok && strcmp(config->hooks_directory, HOOKS_DEFAULT) == 0) { /* the hooks' settings */
        ok = add_siblings(backup, HOOKS_DEFAULT, ".conf");
    }
    for (int i = 0; ok && i < config->n_groups; i++) {
        ok = add_group(backup, &config->group[i]);
    }
    for (int i = 0; ok && i < config->n_secrets; i++) {
        ok = add_named(backup, config->secret[i].file);
        if (trust_is_credential(config->secret[i].file)) {
            backup_add_note(
                backup,
                "The secret %s is a systemd credential. The backup has it only if its file is in "
                "%s.",
                config->secret[i].name, backup->folder);
        }
    }
    for (size_t i = 0; ok && i < sizeof unit_paths / sizeof unit_paths[0]; i++) {
        ok = strcmp(backup->config, CONFIG_DEFAULT) != 0 || add_path(backup, unit_paths[i], true);
    }
    return ok;
}

static bool add_journal(struct backup *backup, const char *path)
{
    char *copy = text_format_alloc("%s%s", backup->stage, path), sum[BACKUP_SUM_SIZE];
    struct stat status;
    int64_t size;
    json_t *entry;
    int fd = -1;
    bool ok;

    if (stat(path, &status) != 0) {
        free(copy);
        return errno == ENOENT || backup_fail_errno(backup, "read", path);
    }
    descriptor_close(backup_create_staged(backup, path));
    ok = store_save_copy(path, copy, &backup->error) == BATON_OK &&
         seal_break(copy, &backup->error) == BATON_OK;
    fd = ok ? open(copy, O_RDONLY | O_CLOEXEC) : -1;
    size = ok ? backup_copy(fd, -1, INT64_MAX, sum) : 0;
    ok = ok && (size > 0 || backup_fail_errno(backup, "read", copy));
    if (ok) {
        status.st_mode = 0600;
        entry = add_entry(backup, path, "file", &status);
        json_object_set_new(entry, "size", json_integer(size));
        json_object_set_new(entry, "sha256", json_string(sum));
    }
    descriptor_close(fd);
    free(copy);
    return ok;
}

static bool add_state(struct backup *backup)
{
    const char *state = json_text_at(backup->manifest, "state");
    char *path = text_format_alloc("%s/" JOURNAL_FILE, state);
    bool ok = add_path(backup, state, true) && add_journal(backup, path);

    for (size_t i = 0; ok && i < sizeof state_names / sizeof state_names[0]; i++) {
        free(path);
        path = text_format_alloc("%s/%s", state, state_names[i]);
        ok = add_path(backup, path, true);
    }
    free(path);
    return ok;
}

static bool begin_manifest(struct backup *backup, const struct config *config)
{
    char *state = backup_make_absolute(config->state_directory), *shipped = config_shipped_path("");
    char host[HOST_NAME_MAX + 1] = "";
    bool ok = !backup_is_within(backup->folder, state) ||
              backup_fail(
                  backup, BATON_INVALID,
                  "the configuration is in the state directory %s. Move it to /etc/baton", state);

    shipped[strlen(shipped) - 1] = '\0';
    gethostname(host, sizeof host - 1);
    backup->manifest = json_pack(
        "{s:i,s:s,s:I,s:o,s:o,s:o,s:o,s:o,s:{}}", "format", BACKUP_FORMAT, "version", BATON_VERSION,
        "wall_ms", (json_int_t)time(NULL) * 1000, "host", text_to_json(host), "addresses",
        restore_list_addresses(), "config", text_to_json(backup->config), "state",
        text_to_json(state), "shipped", text_to_json(shipped), "entries");
    if (config->pool != NULL) {
        backup_add_note(
            backup, "A pool keeps what is stopped, paused or in maintenance in etcd. Back that up "
                    "too; see baton-pool(7).");
    }
    free(shipped);
    free(state);
    return ok;
}

static bool may_replace_archive(struct backup *backup)
{
    struct stat status;
    bool may_replace;
    int fd;

    if (strcmp(backup->file, "-") == 0) {
        return backup_fail(
            backup, BATON_REFUSED, "a backup can't go to standard output. Name a file");
    }
    if (lstat(backup->file, &status) != 0) {
        return true;
    }
    fd = S_ISREG(status.st_mode) ? open(backup->file, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    may_replace = fd >= 0 && (status.st_size == 0 || archive_is_backup(fd));
    descriptor_close(fd);
    return may_replace ||
           backup_fail(
               backup, BATON_REFUSED, "%s exists, and is no backup of Baton. Name another file",
               backup->file);
}

static bool load_config(struct backup *backup, struct config **config)
{
    struct baton_error error;

    return config_load(backup->config, config, &error) == BATON_OK ||
           backup_fail(
               backup, error.code, "no backup was made, because of the configuration:\n%.1800s",
               error.text);
}

int command_backup(const struct args *args)
{
    char summary[PATH_MAX + 128];
    struct config *config = NULL;
    struct backup backup;
    bool ok = backup_init(&backup, args) && may_replace_archive(&backup) &&
              load_config(&backup, &config) && begin_manifest(&backup, config) &&
              add_configuration(&backup, config) && add_state(&backup) && archive_write(&backup);

    config_free(config);
    snprintf(
        summary, sizeof summary,
        "Wrote %s. It has Baton's keys and passwords: keep it private, and on another machine.",
        backup.file);
    return backup_finish(&backup, ok, summary);
}
