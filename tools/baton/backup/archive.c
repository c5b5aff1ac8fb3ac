#include "backup.h"

#include "base/text.h"
#include "system/descriptor.h"
#include "system/input/text_file.h"
#include "system/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define MANIFEST_MAX (INT64_C(16) << 20) /* bytes */
#define NAMES_MAX    MANIFEST_MAX

struct tar {
    pid_t pid;
    int output; /* its stdout */
    int errors; /* a memfd with its stderr */
    char error[256];
};

/* Starts tar with the file `input`, from its beginning, as stdin. tar_finish must follow. */
static void tar_start(struct tar *tar, const char *const *argv, int input)
{
    posix_spawn_file_actions_t actions;
    int ends[2] = {-1, -1}, failure;

    *tar = (struct tar){.pid = -1, .errors = memfd_create("errors", MFD_CLOEXEC)};
    failure = pipe2(ends, O_CLOEXEC) != 0 || lseek(input, 0, SEEK_SET) != 0 ? errno : 0;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, tar->errors, STDERR_FILENO);
    if (failure == 0) {
        failure = posix_spawnp(
            &tar->pid, argv[0], &actions, NULL, (char *const *)argv,
            (char *const *)spawn_default_environment());
    }
    if (failure != 0) {
        dprintf(tar->errors, "can't run tar: %s", strerror(failure));
    }
    posix_spawn_file_actions_destroy(&actions);
    descriptor_close(ends[1]);
    tar->output = ends[0];
}

/* Returns true if tar has succeeded, and all its output has been read. */
static bool tar_finish(struct tar *tar)
{
    char byte, text[sizeof tar->error] = "";
    bool is_at_end = read(tar->output, &byte, 1) == 0;
    int status = -1;

    descriptor_close(tar->output);
    if (tar->pid > 0) {
        waitpid(tar->pid, &status, 0);
    }
    if (pread(tar->errors, text, sizeof text - 1, 0) > 0) {
        sscanf(text, " %255[^\n]", tar->error);
    }
    descriptor_close(tar->errors);
    return is_at_end && status == 0;
}

static bool is_file(const json_t *entry)
{
    return strcmp(json_text_at(entry, "type"), "file") == 0;
}

/* Returns a memfd with the names of the members, one on each line. */
static int list_members(const struct backup *backup)
{
    int names = memfd_create("names", MFD_CLOEXEC);
    const char *path;
    json_t *entry;

    dprintf(names, "%s\n", BACKUP_MANIFEST);
    json_object_foreach(json_object_get(backup->manifest, "entries"), path, entry)
    {
        if (is_file(entry)) {
            dprintf(names, "%s\n", path + 1);
        }
    }
    lseek(names, 0, SEEK_SET);
    return names;
}

static bool refuse(struct backup *backup, const char *why, const char *detail)
{
    return backup_fail(
        backup, BATON_INVALID, "%s is damaged, or is no backup of Baton: %s%s", backup->file, why,
        detail);
}

/* A path through a link would lead anywhere. */
static bool has_only_directories_above(const json_t *entries, const char *path)
{
    for (const char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        char *above = strndup(path, (size_t)(end - path));
        const json_t *entry = json_object_get(entries, above);

        free(above);
        if (entry != NULL && strcmp(json_text_at(entry, "type"), "directory") != 0) {
            return false;
        }
    }
    return true;
}

static bool is_valid_entry(const json_t *entries, const char *path, const json_t *entry)
{
    const char *type = json_text_at(entry, "type");
    bool is_link = strcmp(type, "link") == 0 && json_text_at(entry, "target")[0] != '\0';
    bool is_known = is_file(entry) || is_link || strcmp(type, "directory") == 0;

    return is_known && backup_is_clean_path(path) && has_only_directories_above(entries, path) &&
           json_int_at(entry, "size") >= 0 && (json_int_at(entry, "mode") & ~0777) == 0;
}

static bool check_manifest(struct backup *backup)
{
    json_t *entries = json_object_get(backup->manifest, "entries"), *entry;
    const char *path;

    if (json_int_at(backup->manifest, "format") != BACKUP_FORMAT) {
        return backup_fail(
            backup, BATON_INVALID, "%s has another format. Restore it with Baton %.20s",
            backup->file, json_text_at(backup->manifest, "version"));
    }
    if (!is_file(json_object_get(entries, json_text_at(backup->manifest, "config"))) ||
        !backup_is_clean_path(json_text_at(backup->manifest, "state"))) {
        return refuse(backup, "it has no configuration, or no state directory", "");
    }
    json_object_foreach(entries, path, entry)
    {
        if (!is_valid_entry(entries, path, entry)) {
            return refuse(backup, "it has an invalid entry for ", path);
        }
    }
    return true;
}

/* ---- Writing ---- */

static bool pack_stage(struct backup *backup, int archive)
{
    const char *const argv[] = {
        "tar",
        "--create",
        "--gzip",
        "--file=-",
        "--directory",
        backup->stage,
        "--no-unquote",
        "--verbatim-files-from",
        "--files-from=-",
        NULL};
    int manifest = backup_create_staged(backup, "/" BACKUP_MANIFEST), names;
    bool ok = manifest >= 0 && json_dumpfd(backup->manifest, manifest, JSON_INDENT(1)) == 0;
    char sum[BACKUP_SUM_SIZE];
    struct tar tar;

    descriptor_close(manifest);
    if (!ok) {
        return backup_fail_errno(backup, "write to", backup->stage);
    }
    if (!check_manifest(backup)) {
        return false;
    }
    names = list_members(backup);
    tar_start(&tar, argv, names);
    ok = (backup_copy(tar.output, archive, INT64_MAX, sum) >= 0 && fsync(archive) == 0) ||
         backup_fail_errno(backup, "write", backup->file);
    if (!tar_finish(&tar) && ok) {
        ok = backup_fail(backup, BATON_IO, "can't write %s: %s", backup->file, tar.error);
    }
    close(names);
    return ok;
}

bool archive_write(struct backup *backup)
{
    char *path = backup_make_absolute(backup->file);
    char *temporary = text_format_alloc(".baton-backup-%ld", (long)getpid());
    int directory = path[0] == '/' ? backup_open_parent(path, false) : -1;
    int fd = directory < 0
                 ? -1
                 : openat(directory, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool ok = fd >= 0 ? pack_stage(backup, fd) : backup_fail_errno(backup, "create", backup->file);

    if (ok && (renameat(directory, temporary, directory, strrchr(path, '/') + 1) != 0 ||
               fsync(directory) != 0)) {
        ok = backup_fail_errno(backup, "write", backup->file);
    }
    if (!ok && fd >= 0) {
        unlinkat(directory, temporary, 0);
    }
    descriptor_close(fd);
    descriptor_close(directory);
    free(temporary);
    free(path);
    return ok;
}

/* ---- Reading ---- */

/* Returns the manifest and its size, or NULL. */
static json_t *read_manifest(int archive, int64_t *size, struct tar *tar)
{
    const char *const argv[] = {"tar",         "--extract",    "--gzip",        "--file=-",
                                "--to-stdout", "--occurrence", BACKUP_MANIFEST, NULL};
    int text = memfd_create("manifest", MFD_CLOEXEC);
    char sum[BACKUP_SUM_SIZE];
    struct text_file file;
    json_t *manifest;

    tar_start(tar, argv, archive);
    *size = backup_copy(tar->output, text, MANIFEST_MAX, sum);
    tar_finish(tar);
    lseek(text, 0, SEEK_SET);
    (void)text_file_read_fd(
        text, (struct text_file_options){.max = MANIFEST_MAX, .form = TEXT_FILE_BYTES}, &file);
    manifest = json_loadb(file.text, file.len, JSON_REJECT_DUPLICATES, NULL);
    free(file.text);
    close(text);
    return manifest;
}

bool archive_is_backup(int archive)
{
    struct tar tar;
    int64_t size;
    json_t *manifest = read_manifest(archive, &size, &tar);
    bool is_backup = json_int_at(manifest, "format") > 0;

    json_decref(manifest);
    return is_backup;
}

static bool check_space(struct backup *backup)
{
    struct statvfs disk = {0};
    const char *path;
    double size = 0;
    json_t *entry;

    json_object_foreach(json_object_get(backup->manifest, "entries"), path, entry)
    {
        size += (double)json_int_at(entry, "size");
    }
    statvfs(backup->stage, &disk);
    return size < (double)disk.f_bavail * (double)disk.f_frsize ||
           backup_fail(
               backup, BATON_LIMIT, "%s needs %.0f MB in %s. Name a larger directory in TMPDIR",
               backup->file, size / 1e6, backup->stage);
}

/* This also reads the archive to its end, where gzip has its checksum. */
static bool check_members(struct backup *backup, int archive)
{
    const char *const argv[] = {"tar", "--list", "--gzip", "--file=-", "--quoting-style=literal",
                                NULL};
    char wanted[BACKUP_SUM_SIZE] = "", found[BACKUP_SUM_SIZE] = "";
    int names = list_members(backup);
    struct tar tar;
    bool ok;

    tar_start(&tar, argv, archive);
    ok = backup_copy(names, -1, NAMES_MAX, wanted) > 0 &&
         backup_copy(tar.output, -1, NAMES_MAX, found) > 0;
    close(names);
    if (!tar_finish(&tar)) {
        return refuse(backup, "", tar.error);
    }
    return (ok && strcmp(wanted, found) == 0) ||
           refuse(backup, "its files are not those that its manifest lists", "");
}

static bool unpack_file(struct backup *backup, int from, const char *path, const json_t *entry)
{
    char sum[BACKUP_SUM_SIZE];
    int to = backup_create_staged(backup, path);
    bool ok = (to >= 0 && backup_copy(from, to, json_int_at(entry, "size"), sum) >= 0) ||
              backup_fail_errno(backup, "write to", backup->stage);

    descriptor_close(to);
    return ok && (strcmp(sum, json_text_at(entry, "sha256")) == 0 ||
                  refuse(backup, "the checksum is wrong for ", path));
}

static bool unpack_files(struct backup *backup, int archive, int64_t manifest_size)
{
    const char *const argv[] = {"tar", "--extract", "--gzip", "--file=-", "--to-stdout", NULL};
    char sum[BACKUP_SUM_SIZE];
    const char *path;
    struct tar tar;
    json_t *entry;
    bool ok = true;

    tar_start(&tar, argv, archive);
    backup_copy(tar.output, -1, manifest_size, sum);
    json_object_foreach(json_object_get(backup->manifest, "entries"), path, entry)
    {
        ok = ok && (!is_file(entry) || unpack_file(backup, tar.output, path, entry));
    }
    if (!tar_finish(&tar) && ok) {
        return refuse(backup, "it has more than its manifest lists. ", tar.error);
    }
    return ok;
}

bool archive_read(struct backup *backup)
{
    int archive = open(backup->file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int64_t size = 0;
    struct tar tar = {0};
    bool ok;

    if (archive < 0) {
        return backup_fail_errno(backup, "read", backup->file);
    }
    if (S_ISREG(backup->status.st_mode)) {
        backup->manifest = read_manifest(archive, &size, &tar);
    }
    ok = json_is_object(backup->manifest) || refuse(backup, "it has no manifest. ", tar.error);
    ok = ok && check_manifest(backup) && check_space(backup) && check_members(backup, archive) &&
         unpack_files(backup, archive, size);
    close(archive);
    return ok;
}
