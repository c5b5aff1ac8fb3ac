/* baton rewrite: replaces path prefixes in one local file.
 *
 * As in `baton migrate` on the servers, the output goes to a temporary file in the same directory,
 * is verified, and replaces the file atomically. The original is kept as FILE.before-baton. Memory
 * use does not depend on the file's size.
 *
 * The command may run as root in another user's directory. It therefore enters the directory once,
 * uses only relative names, and follows no symbolic link in it. */
#include "baton/cli/baton.h"
#include "progress.h"
#include "setup.h"

#include "base/text.h"
#include "migrate/rewrite/rewrite.h"
#include "migrate/rewrite/sha256.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define CHUNK_SIZE    (256 * 1024)
#define RULES_MAX     16
#define DRAW_EVERY_MS 200

struct job {
    const struct args *args;
    char *path;                      /* resolved path, for messages */
    char *name, *temporary, *backup; /* file, temporary file and backup, relative to the cwd */
    char *aside;                     /* name under which --undo keeps the rewritten file */
    char *extra_backup; /* numbered backup, if a first backup exists already; else NULL */
    int old, new;       /* file descriptors; -1 if closed */
    bool placed;        /* the new file has been renamed over the old one */
    struct stat old_stat;
    struct rewrite_count count;
    struct progress progress;
    int64_t drawn_ms;
    int failed_errno; /* error of a write to the temporary file; 0: none */
    char buffer[CHUNK_SIZE];
};

/* ---- Opening the file --------------------------------------------------------------------- */

static enum baton_err enter_directory(struct job *job, const char *file, struct baton_error *error)
{
    char *slash;

    job->path = realpath(file, NULL);
    if (job->path == NULL) {
        return baton_fail(error, BATON_IO, "%s: %s", file, strerror(errno));
    }
    slash = strrchr(job->path, '/');
    job->name = strdup(slash + 1);
    job->temporary = text_format_alloc("%s.baton-XXXXXX", job->name);
    job->backup = text_format_alloc("%s.before-baton", job->name);
    *slash = '\0';
    if (chdir(job->path[0] != '\0' ? job->path : "/") != 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->path, strerror(errno));
    }
    *slash = '/';
    return BATON_OK;
}

/* Calls fsync on the current directory, to make renames and links durable. */
static enum baton_err sync_directory(const struct job *job, struct baton_error *error)
{
    int fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && fsync(fd) == 0;
    int why = errno;

    if (fd >= 0) {
        close(fd);
    }
    return ok ? BATON_OK
              : baton_fail(
                    error, BATON_IO, "%s: can't sync its directory: %s", job->path, strerror(why));
}

/* Counts the hard links to the file that are backups left by an earlier run, which was killed. */
static nlink_t count_backups(const struct job *job)
{
    DIR *folder = opendir(".");
    size_t len = strlen(job->name);
    const struct dirent *one;
    nlink_t count = 0;

    while (folder != NULL && (one = readdir(folder)) != NULL) {
        const char *rest = one->d_name + len;

        count += one->d_ino == job->old_stat.st_ino && strncmp(one->d_name, job->name, len) == 0 &&
                 (strncmp(rest, ".before-baton", 13) == 0 || strncmp(rest, ".undone-", 8) == 0);
    }
    if (folder != NULL) {
        closedir(folder);
    }
    return count;
}

static enum baton_err open_input(struct job *job, struct baton_error *error)
{
    job->old = open(job->name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (job->old < 0 || fstat(job->old, &job->old_stat) != 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->path, strerror(errno));
    }
    if (!S_ISREG(job->old_stat.st_mode)) {
        return baton_fail(error, BATON_INVALID, "%s: not a regular file", job->path);
    }
    if (job->old_stat.st_nlink > 1 + count_backups(job)) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: the file has %ld hard links, and the other links would keep the old text: remove "
            "them, or copy the file",
            job->path, (long)job->old_stat.st_nlink);
    }
    return BATON_OK;
}

/* ---- Writing the new file ------------------------------------------------------------------ */

static bool write_chunk(void *arg, const char *bytes, size_t len)
{
    struct job *job = arg;

    if (job->new >= 0 && !save_write_all(job->new, bytes, len)) {
        job->failed_errno = errno;
        return false;
    }
    return true;
}

static enum baton_err create_temporary_file(struct job *job, struct baton_error *error)
{
    job->new = mkostemp(job->temporary, O_CLOEXEC);
    if (job->new < 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->path, strerror(errno));
    }
    if (fchown(job->new, job->old_stat.st_uid, job->old_stat.st_gid) != 0 ||
        fchmod(job->new, job->old_stat.st_mode & 07777) != 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->temporary, strerror(errno));
    }
    return BATON_OK;
}

static void draw_progress(struct job *job)
{
    int64_t now_ms = setup_now_ms();
    int rows, columns;
    char bar[512];

    if (job->args->json || !ansi_is_enabled() || now_ms - job->drawn_ms < DRAW_EVERY_MS) {
        return;
    }
    if (job->drawn_ms == 0) { /* no progress bar if the job ends within the first interval */
        job->drawn_ms = now_ms;
        return;
    }
    job->drawn_ms = now_ms;
    job->progress.percent = (int)(job->progress.bytes * 100 / (job->progress.bytes_total + 1));
    progress_update_rate(&job->progress, now_ms);
    wrap_terminal_size(&rows, &columns);
    progress_format_bar(&job->progress, now_ms, columns, bar, sizeof bar);
    printf("\r\033[K%s", bar);
    fflush(stdout);
}

static void clear_progress(const struct job *job)
{
    if (!job->args->json && ansi_is_enabled() && job->progress.percent >= 0) {
        printf("\r\033[K");
        fflush(stdout);
    }
}

static enum baton_err stream_through_rewriter(
    struct job *job, const struct rewrite_rule *rules, int n_rules, struct baton_error *error)
{
    struct baton_error wrong = {0};
    struct rewrite *rewrite = NULL;
    enum baton_err err =
        rewrite_new(rules, n_rules, REWRITE_AUTO, write_chunk, job, &rewrite, &wrong);
    ssize_t got = 1;

    progress_init(&job->progress, "rsync", setup_now_ms());
    job->progress.bytes_total = job->old_stat.st_size;
    while (err == BATON_OK && (got = read(job->old, job->buffer, sizeof job->buffer)) > 0) {
        err = rewrite_feed(rewrite, job->buffer, (size_t)got, &wrong);
        job->progress.bytes += got;
        draw_progress(job);
    }
    if (err == BATON_OK && got == 0) {
        err = rewrite_finish(rewrite, &job->count, &wrong);
    }
    clear_progress(job);
    rewrite_free(rewrite);
    if (got < 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->path, strerror(errno));
    }
    if (job->failed_errno != 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->temporary, strerror(job->failed_errno));
    }
    return err == BATON_OK ? err : baton_fail(error, err, "%s: %s", job->path, wrong.text);
}

/* ---- Replacing the old file ----------------------------------------------------------------- */

/* Syncs the new file, reads it back, and verifies its SHA-256 hash. */
static enum baton_err verify_written_file(struct job *job, struct baton_error *error)
{
    EVP_MD_CTX *sum;
    char text[sizeof job->count.sha256_out] = "";
    ssize_t got = -1;
    off_t at = 0;

    if (fsync(job->new) != 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->temporary, strerror(errno));
    }
    sum = sha256_new();
    while (sum != NULL && (got = pread(job->new, job->buffer, sizeof job->buffer, at)) > 0) {
        EVP_DigestUpdate(sum, job->buffer, (size_t)got);
        at += got;
    }
    if (got == 0) {
        sha256_finish(sum, text);
    }
    EVP_MD_CTX_free(sum);
    if (strcmp(text, job->count.sha256_out) != 0) {
        return baton_fail(
            error, BATON_IO,
            "%s: verification failed: the data read back differs from the data written",
            job->temporary);
    }
    return BATON_OK;
}

static enum baton_err check_file_unchanged(const struct job *job, struct baton_error *error)
{
    struct stat now;

    if (lstat(job->name, &now) != 0 || now.st_ino != job->old_stat.st_ino ||
        now.st_dev != job->old_stat.st_dev || now.st_size != job->old_stat.st_size ||
        now.st_mtim.tv_sec != job->old_stat.st_mtim.tv_sec ||
        now.st_mtim.tv_nsec != job->old_stat.st_mtim.tv_nsec) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s: the file was changed during the rewrite: stop the program that writes it, and try "
            "again",
            job->path);
    }
    return BATON_OK;
}

/* Makes a hard link to the old file as a backup. The first backup is the original and is never
 * replaced; later versions get numbered names. */
static enum baton_err make_backup(struct job *job, struct baton_error *error)
{
    struct stat original;
    int kept = link(job->name, job->backup), n;

    if (kept != 0 && errno == EEXIST && lstat(job->backup, &original) == 0 &&
        original.st_ino == job->old_stat.st_ino) {
        return BATON_OK;
    }
    for (n = 2; kept != 0 && errno == EEXIST && n < 1000; n++) {
        free(job->extra_backup);
        job->extra_backup = text_format_alloc("%s-%d", job->backup, n);
        kept = link(job->name, job->extra_backup);
    }
    return kept == 0 ? BATON_OK
                     : baton_fail(error, BATON_IO, "%s: %s", job->backup, strerror(errno));
}

static enum baton_err replace_file(struct job *job, struct baton_error *error)
{
    enum baton_err err = verify_written_file(job, error);

    if (err == BATON_OK) {
        err = check_file_unchanged(job, error);
    }
    if (err == BATON_OK) {
        err = make_backup(job, error);
    }
    if (err == BATON_OK && rename(job->temporary, job->name) != 0) {
        err = baton_fail(error, BATON_IO, "%s: %s", job->path, strerror(errno));
    }
    job->placed = err == BATON_OK;
    return job->placed ? sync_directory(job, error) : err;
}

static enum baton_err rewrite_file(struct job *job, struct baton_error *error)
{
    const struct args *args = job->args;
    struct rewrite_rule rules[RULES_MAX];
    int n_rules = args->n_args - 1, i;
    enum baton_err err;

    for (i = 0; i < n_rules; i++) {
        rules[i] = (struct rewrite_rule){args->arg[1 + i], args->to};
    }
    err = open_input(job, error);
    if (err == BATON_OK && !args->dry_run) {
        err = create_temporary_file(job, error);
    }
    if (err == BATON_OK) {
        err = stream_through_rewriter(job, rules, n_rules, error);
    }
    if (err == BATON_OK && !args->dry_run && job->count.replaced > 0) {
        err = replace_file(job, error);
    }
    if (job->new >= 0) {
        if (!job->placed) {
            unlink(job->temporary);
        }
        close(job->new);
    }
    if (job->old >= 0) {
        close(job->old);
    }
    return err;
}

/* ---- Undo ------------------------------------------------------------------------------------ */

static enum baton_err restore_original(struct job *job, struct baton_error *error)
{
    char date[32];
    time_t now = time(NULL);
    struct tm local;
    int kept = -1, n;

    if (access(job->backup, F_OK) != 0 && errno == ENOENT) {
        return baton_fail(
            error, BATON_NOT_FOUND, "%s: nothing to undo: the backup %s does not exist", job->path,
            job->backup);
    }
    localtime_r(&now, &local);
    strftime(date, sizeof date, "%Y-%m-%d-%H%M%S", &local);
    for (n = 1; n == 1 || (kept != 0 && errno == EEXIST && n < 100); n++) {
        free(job->aside);
        job->aside = n == 1 ? text_format_alloc("%s.undone-%s", job->name, date)
                            : text_format_alloc("%s.undone-%s-%d", job->name, date, n);
        kept = link(job->name, job->aside);
    }
    if (kept != 0 || rename(job->backup, job->name) != 0) {
        return baton_fail(error, BATON_IO, "%s: %s", job->path, strerror(errno));
    }
    return sync_directory(job, error);
}

/* ---- The command ----------------------------------------------------------------------------- */

static void print_result(const struct job *job)
{
    const struct args *args = job->args;
    const struct rewrite_count *count = &job->count;

    if (args->json) {
        json_t *object = json_pack(
            "{s:b,s:s,s:b,s:b}", "ok", true, "file", job->path, "dry_run", args->dry_run, "undone",
            args->undo);

        if (!args->undo) {
            json_object_set_new(object, "replaced", json_integer(count->replaced));
            json_object_set_new(object, "sha256_before", json_string(count->sha256_in));
            json_object_set_new(object, "sha256", json_string(count->sha256_out));
        }
        print_json_line(object);
        json_decref(object);
    } else if (args->undo) {
        printf(
            "%s: the original is restored; the replaced file is kept as %s\n", job->path,
            job->aside);
    } else if (count->replaced == 0) {
        printf("%s: nothing to rewrite\n", job->path);
    } else {
        printf(
            "%s: %lld path%s%s → %s\n", job->path, (long long)count->replaced,
            count->replaced == 1 ? "" : "s", args->dry_run ? " would become" : "", args->to);
        if (!args->dry_run) {
            printf(
                "The original is kept as %s; to restore it: baton rewrite --undo FILE\n",
                job->backup);
            if (job->extra_backup != NULL) {
                printf("The previous content is in %s\n", job->extra_backup);
            }
        }
    }
}

int command_rewrite(const struct args *args)
{
    struct job *job = calloc(1, sizeof *job);
    struct baton_error error = {0};
    enum baton_err err = BATON_OK;

    *job = (struct job){.args = args, .old = -1, .new = -1};
    if (args->undo != (args->n_args == 1) || args->undo != (args->to == NULL)) {
        free(job);
        return print_error(
            args, BATON_USAGE, "usage",
            "baton rewrite needs a file, the old paths, and --to with the new path; or --undo and "
            "a file");
    }
    err = enter_directory(job, args->arg[0], &error);
    if (err == BATON_OK) {
        err = args->undo ? restore_original(job, &error) : rewrite_file(job, &error);
    }
    if (err == BATON_OK) {
        print_result(job);
    } else {
        print_error(args, BATON_NO, baton_err_name(err), "%s", error.text);
    }
    free(job->path);
    free(job->temporary);
    free(job->backup);
    free(job->name);
    free(job->aside);
    free(job->extra_backup);
    free(job);
    return err == BATON_OK ? BATON_DONE : BATON_NO;
}
