/* Lists the hook events, scans and checks hook directories, and looks up the hook user. */
#include "live/exec/hooks.h"

#include "base/names.h"
#include "base/text.h"
#include "system/descriptor.h"
#include "system/script.h"
#include "system/trust.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum baton_err hooks_find_user(
    const char *name, bool has_runner, struct hooks_user *user, struct baton_error *error)
{
    bool can_switch_user = has_runner || geteuid() == 0;
    const char *wanted = name != NULL ? name : HOOKS_USER;
    char buffer[4096];
    struct passwd entry, *found = NULL;

    *user = (struct hooks_user){.uid = geteuid()};
    if (name == NULL && !can_switch_user) {
        return BATON_OK;
    }
    if (getpwnam_r(wanted, &entry, buffer, sizeof buffer, &found) != 0 || found == NULL) {
        if (name == NULL) {
            return BATON_OK;
        }
        snprintf(user->problem, sizeof user->problem, "there is no user %s to run hooks", name);
        return baton_fail(
            error, BATON_INVALID,
            "%s; create the user, or correct <hooks user=\"…\"/> in the configuration",
            user->problem);
    }
    snprintf(user->name, sizeof user->name, "%s", wanted);
    user->gid = entry.pw_gid;
    snprintf(user->home, sizeof user->home, "%s", entry.pw_dir);
    user->other = entry.pw_uid != geteuid();
    user->uid = entry.pw_uid;
    user->n_groups = HOOKS_GROUPS_MAX;
    if (getgrouplist(wanted, entry.pw_gid, user->group, &user->n_groups) < 0) {
        user->n_groups = HOOKS_GROUPS_MAX;
    }
    if (user->other && !can_switch_user) {
        snprintf(
            user->problem, sizeof user->problem,
            "hooks run as another user (%s) only if root starts batond", name);
        return baton_fail(error, BATON_INVALID, "%s", user->problem);
    }
    return BATON_OK;
}

/* Returns true if the name marks a disabled hook or a leftover of an editor or package manager. */
static bool is_disabled_name(const char *name)
{
    static const char *const ends[] = {"~",     ".bak", ".orig", ".rej",     ".old",
                                       ".save", ".swp", ".tmp",  ".disabled"};
    size_t len = strlen(name);

    if (name[0] == '.' || name[0] == '#' || strstr(name, ".dpkg-") != NULL ||
        strstr(name, ".ucf-") != NULL || strstr(name, ".rpm") != NULL) {
        return true;
    }
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        size_t end = strlen(ends[i]);

        if (len >= end && strcmp(name + len - end, ends[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true, and fills `why`, if anyone but root or the daemon's user could modify the path. */
static bool is_path_untrusted(const char *path, enum trust_rule rule, char why[HOOKS_WHY_MAX])
{
    static const char prefix[] = "refused: ";

    memcpy(why, prefix, sizeof prefix);
    if (trust_check_path(path, rule, why + strlen(prefix), HOOKS_WHY_MAX - strlen(prefix))) {
        why[0] = '\0';
    }
    return why[0] != '\0';
}

/* Returns true, and fills `why`, if the interpreter that the file names would not run it. */
static bool is_script_broken(const char *path, char why[HOOKS_WHY_MAX])
{
    char interpreter[SCRIPT_HEAD_MAX];
    const char *fault = script_find_fault(path, interpreter);

    /* After EACCES, the user who runs hooks may still reach the interpreter. */
    if (interpreter[0] == '/' && access(interpreter, F_OK) != 0 && errno == ENOENT) {
        text_repair_utf8(interpreter);
        snprintf(why, HOOKS_WHY_MAX, "its interpreter %s is missing", interpreter);
    } else if (fault != NULL) {
        snprintf(why, HOOKS_WHY_MAX, "%s", fault);
    }
    return why[0] != '\0';
}

static void add_file(struct hooks_folder *folder, const char *folder_path, const char *name)
{
    struct hooks_file file = {.state = HOOKS_ON};
    char path[PATH_MAX];
    struct stat info;

    snprintf(path, sizeof path, "%s/%s", folder_path, name);
    if (stat(path, &info) != 0) {
        file.state = HOOKS_REFUSED;
        snprintf(
            file.why, sizeof file.why, "refused: the link's target is missing or inaccessible");
    } else if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        return;
    } else if (!S_ISREG(info.st_mode)) {
        file.state = HOOKS_OFF;
        snprintf(file.why, sizeof file.why, "skipped: not a regular file");
    } else if ((info.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) == 0) {
        file.state = HOOKS_NOT_RUN;
        snprintf(file.why, sizeof file.why, "not executable; use chmod +x to enable the hook");
    } else if (is_path_untrusted(path, TRUST_FILE, file.why)) {
        file.state = HOOKS_REFUSED;
    } else if (is_script_broken(path, file.why)) {
        file.state = HOOKS_BROKEN;
    }
    if (is_disabled_name(name)) {
        file.state = HOOKS_OFF;
        snprintf(file.why, sizeof file.why, "skipped: the name marks it as disabled, or a backup");
    }
    file.name = strdup(name);
    folder->file = realloc(folder->file, (size_t)(folder->n + 1) * sizeof file);
    folder->file[folder->n++] = file;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct hooks_file *)a)->name, ((const struct hooks_file *)b)->name);
}

void hooks_scan_directory(const char *path, struct hooks_folder *folder)
{
    const struct dirent *entry;
    DIR *directory;

    *folder = (struct hooks_folder){0};
    directory = opendir(path);
    if (directory == NULL) {
        folder->error = errno;
    } else {
        is_path_untrusted(path, TRUST_DIRECTORY, folder->refused);
        while (folder->n <= HOOKS_FILES_MAX && (entry = readdir(directory)) != NULL) {
            add_file(folder, path, entry->d_name);
        }
        if (folder->n > HOOKS_FILES_MAX) {
            snprintf(
                folder->refused, sizeof folder->refused,
                "refused: the directory has more than %d files; remove those that are not hooks",
                HOOKS_FILES_MAX);
        }
        closedir(directory);
    }
    if (folder->n > 1) {
        qsort(folder->file, (size_t)folder->n, sizeof folder->file[0], compare_names);
    }
}

void hooks_folder_fini(struct hooks_folder *folder)
{
    for (int i = 0; i < folder->n; i++) {
        free(folder->file[i].name);
    }
    free(folder->file);
    *folder = (struct hooks_folder){0};
}

static void read_beginning(const char *path, char *text, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t got = fd >= 0 ? descriptor_read_all(fd, text, size - 1) : -1;

    descriptor_close(fd);
    text[got > 0 ? got : 0] = '\0';
}

bool hooks_has_line(const char *directory, const char *name, const char *line)
{
    char path[4096], text[4096], wanted[128];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    read_beginning(path, text, sizeof text);
    snprintf(wanted, sizeof wanted, "\n%s\n", line);
    return strstr(text, wanted) != NULL;
}

uint64_t hooks_hash(uint64_t hash, const char *directory, const char *name)
{
    char path[4096], text[32768];
    struct stat status;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    read_beginning(path, text, sizeof text);
    if (stat(path, &status) == 0 && (size_t)status.st_size != strlen(text)) {
        hash = hash_mix(hash_mix(hash, (uint64_t)status.st_size), (uint64_t)status.st_mtime);
    }
    return text_hash(hash_mix(hash, TEXT_HASH), text);
}

/* The authoritative list of events, printed by `baton hooks`. baton-events(7) documents them. */

const struct hooks_event hooks_events[] = {
    {"down", "clients get no answer from the service, or Baton can't reach it or its node",
     HOOKS_NOTIFY},
    {"up", "clients get an answer again after a down event", HOOKS_NOTIFY},
    {"before-move", "a planned move is about to stop the service; hooks may veto it", HOOKS_VETO},
    {"before-stop", "Baton is about to stop or restart the service, and waits for the hooks",
     HOOKS_NOTIFY},
    {"failover", "an automatic or manual failover begins, or a stopped service is started",
     HOOKS_NOTIFY},
    {"failback", "a move back to the preferred node begins", HOOKS_NOTIFY},
    {"completed", "a move has completed: all resources are running", HOOKS_NOTIFY},
    {"cancelled", "a move ended without changing the active node", HOOKS_NOTIFY},
    {"failed", "a move failed after the active node changed", HOOKS_NOTIFY},
    {"move-end", "a move has ended, whatever its result", HOOKS_NOTIFY},
    {"remediation", "a repair or a restart on the same node begins, succeeds or fails",
     HOOKS_NOTIFY},
    {"unexpected-instance", "the service runs on a second node, or that instance has ended",
     HOOKS_NOTIFY},
    {"blocked", "fencing failed, or the group is blocked until an operator decides", HOOKS_NOTIFY},
    {"paused", "an operator paused or stopped the group", HOOKS_NOTIFY},
    {"resumed", "an operator resumed or started the group, or it is no longer blocked",
     HOOKS_NOTIFY},
    {"adopted", "a node became active without a start, as it ran the service or was active before",
     HOOKS_NOTIFY},
    {"unready", "a readiness check does not pass", HOOKS_NOTIFY},
    {"ready", "all readiness checks pass again", HOOKS_NOTIFY},
    {"drilled", "a drill succeeded; BATON_WHY has the downtime for clients", HOOKS_NOTIFY},
    {"drill-failed", "a drill was skipped or did not finish", HOOKS_NOTIFY},
    {"maintenance", "a server's maintenance begins, or its end time changes", HOOKS_NOTIFY},
    {"maintenance-end", "a server's maintenance has ended, by command or as scheduled",
     HOOKS_NOTIFY},
    {"maintenance-reminder", "a maintenance without an end time has lasted 4 h; repeats daily",
     HOOKS_NOTIFY},
    {"transition", "any node changes its state; this event is frequent", HOOKS_NOTIFY},
    {"stale", "a probe or command answered too late, or batond was stalled", HOOKS_NOTIFY},
    {"fence", "power off a node; exit 0 confirms that it is off", HOOKS_CONFIRM},
    {"fence-status", "check whether a node is powered off; exit 0 confirms that it is",
     HOOKS_CONFIRM},
};
const size_t hooks_n_events = sizeof hooks_events / sizeof hooks_events[0];

enum hook_role hooks_event_kind(const char *event)
{
    int index = names_find(NAMES_OF(hooks_events, (int)hooks_n_events), event);

    /* A policy's own event must fail if no hook exists. */
    return index >= 0 ? hooks_events[index].role : HOOKS_CONFIRM;
}
