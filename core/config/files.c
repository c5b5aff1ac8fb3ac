/* Resolves the paths in the configuration, and checks the files' owners and permissions. */
#include "config/read.h"

#include "base/bom.h"
#include "base/text.h"
#include "config/xml/xml.h"
#include "system/input/text_file.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

bool files_check_permissions(
    enum trust_rule rule, const char *what, const char *path, const char *file, int line,
    struct report *report)
{
    char why[PATH_MAX * 2 + 200];
    bool good;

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

void files_check_text(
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

char *files_find_policy(const char *file, const char *policy, int line, struct report *report)
{
    char *own = files_resolve_path(file, policy), *shipped;

    if (access(own, F_OK) != 0 && policy[0] != '/') {
        char *directory = config_shipped_path("policies");

        shipped = text_format_alloc("%s/%s", directory, policy);
        free(directory);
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
