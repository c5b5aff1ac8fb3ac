/* Files that the configuration names: where they are, and whether they can be trusted. */
#include "config/read.h"

#include "base/text.h"
#include "system/trust.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Absolute in any case: a daemon may change its working directory. */
char *files_resolve(const char *file, const char *path)
{
    const char *slash = strrchr(file, '/');
    int folder = slash != NULL ? (int)(slash - file) + 1 : 0;
    char *here, *whole = trust_credential(path);

    if (whole != NULL) {
        return whole;
    }
    if (path[0] == '/') {
        return strdup(path);
    }
    here = file[0] != '/' ? getcwd(NULL, 0) : NULL; /* NULL also where it was removed */
    whole = text_format(
        "%s%s%.*s%s", here != NULL ? here : "", here != NULL ? "/" : "", folder, file, path);
    free(here);
    return whole;
}

bool files_check(
    enum files_rule rule, const char *what, const char *path, const char *file, int line,
    struct report *report)
{
    static const enum trust_rule rules[] = {
        [FILES_READABLE] = TRUST_FILE,
        [FILES_TRUSTED] = TRUST_FILE,
        [FILES_SECRET] = TRUST_SECRET,
        [FILES_FOLDER] = TRUST_FOLDER,
    };
    char why[PATH_MAX * 2 + 200];
    bool good;

    if (trust_is_credential(path)) {
        /* Only the service has them, and systemd has seen to who may read them. */
        if (!trust_has_credentials()) {
            return true;
        }
        rule = FILES_TRUSTED;
    }
    if (access(path, R_OK) != 0) {
        report_add(
            report, errno == ENOENT ? BATON_NOT_FOUND : BATON_INVALID, file, line,
            "%s %s: %s; check the name and who may read it", what, path, strerror(errno));
        return false;
    }
    if (report->acts) {
        good = trust_path(path, rules[rule], why, sizeof why);
    } else {
        good =
            trust_file(path, rule == FILES_READABLE ? TRUST_LOOSE : rules[rule], why, sizeof why);
    }
    if (!good) {
        report_add(report, BATON_INVALID, file, line, "%s: %s", what, why);
    }
    return good;
}

char *files_policy(const char *file, const char *policy, int line, struct report *report)
{
    char *own = files_resolve(file, policy), *shipped;

    if (access(own, F_OK) != 0 && policy[0] != '/') {
        shipped = text_format("%s/policies/%s", BATON_DATA_DIR, policy);
        if (access(shipped, F_OK) != 0) {
            report_add(
                report, BATON_NOT_FOUND, file, line,
                "<policy>: there is no %s, and none is shipped as %s: correct file=\"%s\"", own,
                shipped, policy);
            free(shipped);
            return own;
        }
        free(own);
        own = shipped;
    }
    files_check(FILES_READABLE, "<policy>: file", own, file, line, report);
    return own;
}
