/* Root keeps each file's owner, so it can't act as the owner of a directory. Instead it opens one
 * name at a time, and follows no link that another user may have planted. */
#include "backup.h"

#include "base/text.h"
#include "system/descriptor.h"
#include "system/trust.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <grp.h>
#include <libgen.h>
#include <openssl/evp.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool backup_init(struct backup *backup, const struct args *args)
{
    const char *temporary = getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/var/tmp";
    char *pattern = text_format_alloc("%s/baton-backup-XXXXXX", temporary);
    sigset_t held;

    *backup = (struct backup){.args = args, .file = args->arg[0], .notes = json_array()};
    backup->config = backup_make_absolute(args->config != NULL ? args->config : CONFIG_DEFAULT);
    backup->folder = backup_get_parent(backup->config);
    stat(backup->file, &backup->status);
    sigemptyset(&held);
    sigaddset(&held, SIGINT);
    sigaddset(&held, SIGTERM);
    sigaddset(&held, SIGHUP);
    sigprocmask(SIG_BLOCK, &held, &backup->old_mask);
    backup->stage = mkdtemp(pattern) != NULL ? realpath(pattern, NULL) : NULL;
    if (backup->stage == NULL) {
        backup_fail_errno(backup, "create a directory in", temporary);
    }
    free(pattern);
    return backup->stage != NULL;
}

static int remove_staged(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status, (void)type, (void)place;
    return remove(path);
}

void backup_remove_stage(struct backup *backup)
{
    if (backup->stage != NULL) {
        nftw(backup->stage, remove_staged, 8, FTW_DEPTH | FTW_PHYS);
    }
    free(backup->stage);
    backup->stage = NULL;
    sigprocmask(SIG_SETMASK, &backup->old_mask, NULL);
}

int backup_finish(struct backup *backup, bool ok, const char *summary)
{
    const struct args *args = backup->args;
    const json_t *note;
    size_t i;

    backup_remove_stage(backup);
    if (!ok) {
        text_replace_controls(backup->error.text, "\n");
        print_error(args, BATON_NO, baton_err_name(backup->error.code), "%s", backup->error.text);
    } else if (args->json) {
        print_owned_json(json_pack(
            "{s:b,s:o,s:O}", "ok", 1, "file", text_to_json(backup->file), "notes", backup->notes));
    } else {
        puts(summary);
        json_array_foreach(backup->notes, i, note)
        {
            puts(json_string_value(note));
        }
    }
    json_decref(backup->notes);
    json_decref(backup->manifest);
    free(backup->folder);
    free(backup->config);
    return ok ? BATON_DONE : BATON_NO;
}

void backup_add_note(struct backup *backup, const char *format, ...)
{
    char text[BATON_ERROR_TEXT_MAX];

    TEXT_FORMAT_ARGUMENTS(text, sizeof text, format);
    text_replace_controls(text, "\n");
    json_array_append_new(backup->notes, text_to_json(text));
}

bool backup_fail_errno(struct backup *backup, const char *verb, const char *path)
{
    return backup_fail(
        backup, BATON_IO, "can't %s %s: %s%s", verb, path, strerror(errno),
        errno == EACCES && geteuid() != 0 ? ". Run this command as root" : "");
}

bool backup_is_clean_path(const char *path)
{
    char *text = text_format_alloc("%s/", path);
    bool is_clean = path[0] == '/' && strlen(path) < PATH_MAX / 2 && strstr(text, "//") == NULL &&
                    strstr(text, "/./") == NULL && strstr(text, "/../") == NULL;

    text_repair_utf8(text);
    text_replace_controls(text, "");
    is_clean = is_clean && strncmp(text, path, strlen(path)) == 0;
    free(text);
    return is_clean;
}

bool backup_is_within(const char *path, const char *folder)
{
    size_t len = strlen(folder);

    return strncmp(path, folder, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

bool backup_is_shared_folder(const char *folder)
{
    static const char *const shared[] = {"/", "/etc", "/usr/local/etc", "/opt", "/srv", "/tmp"};
    struct stat status;
    const struct passwd *owner = stat(folder, &status) == 0 ? getpwuid(status.st_uid) : NULL;
    bool is_shared = owner != NULL && strcmp(owner->pw_dir, folder) == 0;

    for (size_t i = 0; i < sizeof shared / sizeof shared[0]; i++) {
        is_shared = is_shared || strcmp(folder, shared[i]) == 0;
    }
    return is_shared;
}

char *backup_get_parent(const char *path)
{
    char *copy = strdup(path), *parent = strdup(dirname(copy));

    free(copy);
    return parent;
}

char *backup_make_absolute(const char *path)
{
    char *parent = backup_get_parent(path);
    char *real = backup_is_clean_path(path) ? NULL : realpath(parent, NULL);
    char *copy = strdup(path), *absolute = copy;

    if (real != NULL) {
        absolute = text_format_alloc("%s/%s", real[1] != '\0' ? real : "", basename(copy));
        free(copy);
    }
    free(real);
    free(parent);
    return absolute;
}

const char *backup_get_group_name(gid_t gid)
{
    const struct group *group = getgrgid(gid);

    return group != NULL ? group->gr_name : "";
}

bool backup_find_group(const char *name, gid_t *gid)
{
    const struct group *group = getgrnam(name);

    *gid = group != NULL ? group->gr_gid : 0;
    return group != NULL;
}

static bool is_trusted_owner(const struct stat *status)
{
    return status->st_uid == geteuid() || trust_is_administrator(status->st_uid);
}

bool backup_is_trusted_link(int directory, const char *name)
{
    struct stat parent, link;

    return fstat(directory, &parent) == 0 && is_trusted_owner(&parent) &&
           fstatat(directory, name, &link, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(link.st_mode) &&
           is_trusted_owner(&link);
}

int backup_open_directory(const char *path, bool creates)
{
    char *copy = strdup(path), *rest = NULL;
    int fd = open("/", O_PATH | O_CLOEXEC), failure;

    for (const char *name = strtok_r(copy, "/", &rest); name != NULL && fd >= 0;
         name = strtok_r(NULL, "/", &rest)) {
        int parent = fd, follow = backup_is_trusted_link(parent, name) ? 0 : O_NOFOLLOW;

        fd = openat(parent, name, O_PATH | O_DIRECTORY | O_CLOEXEC | follow);
        if (fd < 0 && errno == ENOENT && creates && mkdirat(parent, name, 0755) == 0) {
            fd = openat(parent, name, O_PATH | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
        }
        failure = errno;
        close(parent);
        errno = failure;
    }
    free(copy);
    if (fd >= 0) {
        int found = fd;

        fd = openat(found, ".", O_RDONLY | O_CLOEXEC);
        failure = errno;
        close(found);
        errno = failure;
    }
    return fd;
}

int backup_open_parent(const char *path, bool creates)
{
    char *parent = backup_get_parent(path);
    int fd = backup_open_directory(parent, creates);

    free(parent);
    return fd;
}

int backup_create_staged(const struct backup *backup, const char *path)
{
    char *staged = text_format_alloc("%s%s", backup->stage, path);
    int parent = backup_open_parent(staged, true);
    int fd = parent < 0 ? -1 : open(staged, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    descriptor_close(parent);
    free(staged);
    return fd;
}

int64_t backup_copy(int from, int to, int64_t max, char sum[BACKUP_SUM_SIZE])
{
    EVP_MD_CTX *hash = EVP_MD_CTX_new();
    unsigned char digest[EVP_MAX_MD_SIZE];
    char block[65536];
    int64_t count = 0;
    ssize_t n = 1;
    bool ok = EVP_DigestInit(hash, EVP_sha256()) == 1;

    while (ok && n > 0 && count < max) {
        n = read(
            from, block,
            max - count < (int64_t)sizeof block ? (size_t)(max - count) : sizeof block);
        ok = n >= 0 && EVP_DigestUpdate(hash, block, (size_t)n) == 1 &&
             (to < 0 || descriptor_write_all(to, block, (size_t)n));
        count += n;
    }
    ok = ok && EVP_DigestFinal(hash, digest, NULL) == 1;
    for (size_t i = 0; ok && i < BACKUP_SUM_SIZE / 2; i++) {
        snprintf(sum + 2 * i, 3, "%02x", digest[i]);
    }
    EVP_MD_CTX_free(hash);
    return ok ? count : -1;
}
