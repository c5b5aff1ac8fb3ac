/* From whoever started it to who it is to be: before the first thread, file of its own or child. */
#include "base/text.h"
#include "live/exec/runner_link.h"
#include "programs/batond/internal.h"
#include "system/owner.h"
#include "system/privileges.h"
#include "system/syscall_filter.h"

#include <errno.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Folders that are missing are made here, as in /run and /var/lib only root can. */
static void make_folder(const char *path, mode_t mode, const struct passwd *owner)
{
    char *copy = strdup(path);
    struct owner_saved saved;

    if (access(path, F_OK) != 0) {
        make_folder(dirname(copy), 0755, owner);
        /* Where that fails, who needs the folder says so. */
        if (owner_enter(path, TRUST_PEOPLE, &saved) && mkdir(path, mode) == 0 &&
            chmod(path, mode) == 0 && chown(path, owner->pw_uid, owner->pw_gid) != 0) {
            errno = 0;
        }
        owner_leave(&saved);
    }
    free(copy);
}

static void make_folders(const struct config *config)
{
    char buffer[4096], *socket = strdup(config->control_socket);
    struct passwd entry, *owner = NULL;

    if (getpwnam_r(config->user, &entry, buffer, sizeof buffer, &owner) == 0 && owner != NULL) {
        make_folder(config->state_directory, 0700, owner);
        make_folder(dirname(socket), 0755, owner);
    }
    free(socket);
}

/* What an earlier daemon has left as root. */
static enum baton_err check_state(const struct config *config, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    char *journal = text_format("%s/" JOURNAL_FILE, config->state_directory);

    if (access(config->state_directory, W_OK) != 0 ||
        (access(journal, W_OK) != 0 && errno != ENOENT)) {
        err = baton_fail(
            error, BATON_REFUSED, "the user %s can't write in %s: chown -R %s: %s", config->user,
            config->state_directory, config->user, config->state_directory);
    }
    free(journal);
    return err;
}

/* Hooks that are to run as a third user are run by who is left behind as that one. */
static enum baton_err leave_runner(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    struct hooks_user user;
    enum baton_err err = hooks_user_find(config->hooks_user, false, &user, error);

    if (err != BATON_OK || !user.other || strcmp(user.name, config->user) == 0) {
        return err;
    }
    return runner_launch(&user, &daemon->runner, error);
}

static enum baton_err leave_root(struct daemon *daemon, struct baton_error *error)
{
    const struct config *config = daemon->config->config;
    enum baton_err err;

    make_folders(config);
    err = leave_runner(daemon, error);
    if (err == BATON_OK) {
        err = privileges_become(config->user, config->peers != NULL, error);
    }
    if (err == BATON_OK) {
        err = check_state(config, error);
    }
    if (err == BATON_OK) {
        daemon_config_drop(daemon->config);
        daemon->config = NULL;
        err = daemon_config_load(&daemon->setup, &daemon->config, error);
    }
    return err;
}

static enum baton_err check_owner(
    const struct config *config, const char *path, const char *folder, struct baton_error *error)
{
    uid_t uid = trust_path_owner(path, TRUST_NO_USER);
    struct passwd entry, *found = NULL;
    char buffer[4096], name[64];

    if (uid == 0) {
        return BATON_OK;
    }
    snprintf(name, sizeof name, "%u", (unsigned)uid);
    if (getpwuid_r(uid, &entry, buffer, sizeof buffer, &found) == 0 && found != NULL) {
        snprintf(name, sizeof name, "%s", entry.pw_name);
    }
    return baton_fail(
        error, BATON_REFUSED,
        "%s: batond would write as root in %s, which the user %s controls. Add <daemon "
        "user=\"%s\"/>, or name a folder that belongs to root",
        config->file, folder, name, name);
}

/* Making a socket follows no link, so only the way to its folder must be root's. */
static enum baton_err check_socket_owner(
    const struct config *config, const char *socket, struct baton_error *error)
{
    char *copy = strdup(socket), *folder = dirname(copy);
    enum baton_err err = check_owner(config, folder, folder, error);

    free(copy);
    return err;
}

/* A daemon that stays root, its guardian and its steps must not work in another user's folders. */
static enum baton_err check_root_folders(const struct config *config, struct baton_error *error)
{
    char *journal = text_format("%s/" JOURNAL_FILE, config->state_directory);
    enum baton_err err = check_owner(config, journal, config->state_directory, error);

    free(journal);
    if (err == BATON_OK) {
        err = check_socket_owner(config, config->control_socket, error);
    }
    if (err == BATON_OK && config->peers != NULL) {
        err = check_socket_owner(config, config->peers->guardian_socket, error);
    }
    return err;
}

enum baton_err drop_root(struct daemon *daemon, struct baton_error *error)
{
    const char *user = daemon->config->config->user;
    enum baton_err err = BATON_OK;

    if (user != NULL) {
        err = geteuid() == 0 ? leave_root(daemon, error) : privileges_become(user, false, error);
    }
    if (err == BATON_OK) {
        err = check_root_folders(daemon->config->config, error);
    }
    if (err == BATON_OK) {
        privileges_settle();
        syscall_filter_load(daemon->unfiltered, sizeof daemon->unfiltered);
    }
    return err;
}

void drop_root_log(struct daemon *daemon)
{
    char text[256];

    privileges_format(text, sizeof text);
    daemon_log(
        daemon, WORLD_INFO, NULL, "%s%s", text,
        geteuid() == 0 ? "; <daemon user=\"…\"/> in the configuration drops root's rights" : "");
    if (daemon->unfiltered[0] != '\0') {
        daemon_log(daemon, WORLD_WARNING, NULL, "%s", daemon->unfiltered);
    }
}
