/* Resolves the paths in the configuration, and checks the files' owners and permissions. */
#include "config/read.h"

#include "base/bom.h"
#include "base/text.h"
#include "config/snapshot.h"
#include "config/xml/xml.h"
#include "system/input/text_file.h"
#include "system/replace.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define INSTALLED "/etc/baton/"

/* The resolved path is always absolute, because a daemon may change its working directory. */
char *files_resolve_path(const char *file, const char *path)
{
    const char *slash = strrchr(file, '/');
    int folder = slash != NULL ? (int)(slash - file) + 1 : 0;
    char *cwd, *whole = trust_credential_path(path);

    if (whole != NULL) {
        return whole;
    }
    if (path[0] == '/') {
        return strdup(path);
    }
    cwd = file[0] != '/' ? getcwd(NULL, 0) : NULL; /* getcwd fails if the directory was removed */
    whole = text_format_alloc(
        "%s%s%.*s%s", cwd != NULL ? cwd : "", cwd != NULL ? "/" : "", folder, file, path);
    free(cwd);
    return whole;
}

bool files_is_offline(const struct report *report)
{
    return report->snapshot != NULL && report->snapshot->is_offline;
}

bool files_check_permissions(
    enum trust_rule rule, const char *what, const char *path, const char *file, int line,
    struct report *report)
{
    char why[PATH_MAX * 2 + 200];
    bool good;

    snapshot_watch(report->snapshot, path);
    if (snapshot_hides(report->snapshot, path) ||
        (files_is_offline(report) && rule != TRUST_LOOSE)) {
        return true;
    }
    if (trust_is_credential(path)) {
        /* systemd credentials exist only inside the service, and systemd protects them. */
        if (!trust_has_credentials()) {
            return true;
        }
        rule = TRUST_FILE;
    }
    if (access(path, R_OK) != 0) {
        report_add_error(
            report, errno == ENOENT ? BATON_NOT_FOUND : BATON_INVALID, file, line,
            "%s %s: %s; check the path and its permissions", what, path, strerror(errno));
        return false;
    }
    if (report->check_trust) {
        good = trust_check_path(path, rule == TRUST_LOOSE ? TRUST_FILE : rule, why, sizeof why);
    } else {
        good = trust_check_file(path, rule, why, sizeof why);
    }
    if (!good) {
        report_add_error(report, BATON_INVALID, file, line, "%s: %s", what, why);
    }
    return good;
}

/* ssh reads its files itself, and would only report an unknown host or a refused login. */
static const char *find_ssh_fault(const char *content, size_t len)
{
    static const char key_start[] = "-----BEGIN OPENSSH PRIVATE KEY-----";

    if (bom_skip(content, &len) != content) {
        return "begins with a byte order mark (BOM), which ssh can't read; save it as UTF-8 "
               "without BOM";
    }
    if (strncmp(content, key_start, strlen(key_start)) != 0) {
        return NULL;
    }
    if (strchr(content, '\r') != NULL) {
        return "has Windows line endings (CRLF), which ssh can't read; save it with LF";
    }
    return content[len - 1] != '\n' ? "has no newline at its end, which ssh needs; add one" : NULL;
}

/* Reports a file whose reader could not use its encoding. A file that can't be opened is left to
 * files_check_permissions. */
static void check_text(
    const struct reader *r, const xmlNode *node, const char *what, const char *path)
{
    struct text_file_options options = {
        .max = XML_SIZE_MAX, .form = TEXT_FILE_VERBATIM, .as_owner = true};
    struct text_file file;
    const char *fault = NULL;
    enum baton_err err;

    if (r->config->is_copy || !report_add_checked_file(r->report, path)) {
        return;
    }
    err = text_file_read(path, options, &file);
    if (err == BATON_OK && xml_is_element(node, "ssh")) {
        fault = find_ssh_fault(file.text, file.len);
    } else if ((err == BATON_INVALID || err == BATON_LIMIT) && S_ISREG(file.status.st_mode)) {
        fault = file.why;
    }
    if (fault != NULL) {
        report_add_error(
            r->report, BATON_INVALID, r->file, xml_line(node), "%s %s: %s", what, path, fault);
    }
    text_file_wipe(&file);
}

static void check_named_file(
    const struct reader *r, const xmlNode *node, const char *name, enum trust_rule rule,
    const char *path)
{
    char what[80];

    snprintf(what, sizeof what, "<%s>: %s", node->name, name);
    files_check_permissions(rule, what, path, r->file, xml_line(node), r->report);
    if (strcmp(name, "keytab") != 0) { /* the only binary file */
        check_text(r, node, what, path);
    }
}

static void keep_public_file(struct snapshot *snapshot, const char *path)
{
    struct text_file_options options = {
        .max = XML_SIZE_MAX, .form = TEXT_FILE_BYTES, .as_owner = true};
    struct text_file file;

    if (json_object_get(snapshot->public, path) == NULL &&
        text_file_read(path, options, &file) == BATON_OK) {
        json_object_set_new_nocheck(
            snapshot->public, path, json_stringn_nocheck(file.text, file.len));
        free(file.text);
    }
}

/* Puts the saved content of a public file into the state directory, and returns that path. If the
 * write fails, the file's reader reports the missing file. */
static char *restore_public_file(struct config *config, const char *path)
{
    const json_t *bytes = json_object_get(config->snapshot->public, path);
    char *restored = text_format_alloc(
        "%s/accepted-%016llx", config->snapshot->saved_in,
        (unsigned long long)text_hash(TEXT_HASH, path));

    if (bytes != NULL) {
        replace_file(
            restored, json_string_value(bytes), json_string_length(bytes),
            (struct replace_options){.mode = 0600, .skips_sync = true});
    }
    return config_adopt_text(config, restored);
}

/* A saved configuration does not fail for a key or secret, which is checked again at each use. But
 * ssh and OpenSSL would use a public file that others can write. */
char *files_use_named(
    const struct reader *r, const xmlNode *node, const char *name, enum trust_rule rule, char *path)
{
    struct snapshot *snapshot = r->report->snapshot;
    bool is_public = rule == TRUST_FILE && !trust_is_credential(path);

    if (files_is_offline(r->report)) {
        return path;
    }
    if (snapshot == NULL || snapshot->saved_in == NULL) {
        check_named_file(r, node, name, rule, path);
        if (is_public && snapshot != NULL && r->report->count == 0) {
            keep_public_file(snapshot, path);
        }
        return path;
    }
    snapshot_watch(snapshot, path);
    if (is_public) {
        struct report trial = {.check_trust = true};

        check_named_file(&(struct reader){r->file, r->config, &trial}, node, name, rule, path);
        path = trial.code == BATON_OK ? path : restore_public_file(r->config, path);
        report_fini(&trial);
    }
    return path;
}

char *files_find_in_checkout(const struct config *config, const char *path)
{
    bool is_offline = config->snapshot != NULL && config->snapshot->is_offline;

    if (is_offline && strncmp(path, INSTALLED, strlen(INSTALLED)) == 0) {
        char *beside = files_resolve_path(config->file, path + strlen(INSTALLED));

        if (access(beside, F_OK) == 0) {
            return beside;
        }
        free(beside);
    }
    return strdup(path);
}

char *config_shipped_path(const char *name)
{
    char self[PATH_MAX] = "", *link, *source, *path;

    /* CMake links baton-lua beside each program in the build folder to lua/ of the source tree. */
    link = text_format_alloc(
        "%s/baton-lua/..",
        readlink("/proc/self/exe", self, sizeof self - 1) > 0 ? dirname(self) : "");
    source = realpath(link, NULL);
    path = text_format_alloc("%s/%s", source != NULL ? source : BATON_DATA_DIR, name);
    free(source);
    free(link);
    return path;
}

static bool has_file(const struct snapshot *snapshot, const char *path)
{
    return snapshot_hides(snapshot, path) ? snapshot_gives(snapshot, path)
                                          : access(path, F_OK) == 0;
}

char *files_find_policy(const char *file, const char *policy, int line, struct report *report)
{
    char *own = files_resolve_path(file, policy), *shipped;

    snapshot_watch(report->snapshot, own);
    if (!has_file(report->snapshot, own) && policy[0] != '/') {
        char *directory = config_shipped_path("policies");

        shipped = text_format_alloc("%s/%s", directory, policy);
        free(directory);
        if (access(shipped, F_OK) != 0 && snapshot_hides(report->snapshot, own)) {
            free(shipped); /* A copy has no policy of a group that is not enabled. */
            return own;
        }
        if (access(shipped, F_OK) != 0) {
            report_add_error(
                report, BATON_NOT_FOUND, file, line,
                "<policy>: there is no %s, and no shipped policy %s: correct file=\"%s\"", own,
                shipped, policy);
            free(shipped);
            return own;
        }
        free(own);
        own = shipped;
    }
    files_check_permissions(TRUST_LOOSE, "<policy>: file", own, file, line, report);
    return own;
}
