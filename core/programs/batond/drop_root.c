/* Switches to the configured user and drops privileges, before any thread or child is created. */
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

/* Creates a missing directory and its parents for `owner`; in /run and /var/lib only root can. */
static void make_directory_tree(const char *path, mode_t mode, const struct passwd *owner)
{
    char *copy = strdup(path);
    struct owner_saved saved;

    if (access(path, F_OK) != 0) {
        make_directory_tree(dirname(copy), 0755, owner);
        /* A failure to create a directory is reported later, by the code that uses it. */
        if (owner_impersonate(path, &saved) && mkdir(path, mode) == 0 && chmod(path, mode) == 0 &&
            chown(path, owner->pw_uid, owner->pw_gid) != 0) {
            errno = 0;
        }
        owner_restore(&saved);
    }
    free(copy);
}

static void make_directories(const struct config *config)
{
    char buffer[4096], *socket = strdup(config->control_socket);
    struct passwd entry, *owner = NULL;

    if (getpwnam_r(config->user, &entry, buffer, sizeof buffer, &owner) == 0 && owner != NULL) {
        make_directory_tree(config->state_directory, 0700, owner);
        make_directory_tree(dirname(socket), 0755, owner);
    }
    free(socket);
}

/* Checks that the state directory and the journal are writable; an earlier daemon may have created
 * them as root. */
static enum baton_err check_writable(const struct config *config, struct baton_error *error)
{
    enum baton_err err = BATON_OK;
    char *journal = text_format_alloc("%s/" JOURNAL_FILE, config->state_directory);

    if (access(config->state_directory, W_OK) != 0 ||
        (access(journal, W_OK) != 0 && errno != ENOENT)) {
        err = baton_fail(
            error, BATON_REFUSED, "the user %s can't write in %s; run: chown -R %s: %s",
            config->user, config->state_directory, config->user, config->state_directory);
    }
    free(journal);
    return err;
}

/* Starts baton-runner, while still root, if hooks are to run as another user than the daemon. */
static enum baton_err start_hook_runner(
    struct daemon *daemon, const struct config *config, struct baton_error *error)
{
    struct hooks_user user;
    enum baton_err err = hooks_find_user(config->hooks_user, false, &user, error);

    if (err != BATON_OK || !user.other || strcmp(user.name, config->user) == 0) {
        return err;
    }
    return runner_link_fork(&user, &daemon->process.runner, error);
}

enum baton_err become_user(
    struct daemon *daemon, const struct config *config, struct baton_error *error)
{
    enum baton_err err;

    make_directories(config);
    err = daemon->process.runner == 0 ? start_hook_runner(daemon, config, error) : BATON_OK;
    if (err == BATON_OK) {
        err = privileges_switch_user(config->user, error);
    }
    return err == BATON_OK ? check_writable(config, error) : err;
}

static enum baton_err switch_from_root(struct daemon *daemon, struct baton_error *error)
{
    enum baton_err err = become_user(daemon, daemon->config->config, error);

    if (err == BATON_OK) {
        daemon_config_unref(daemon->config);
        daemon->config = NULL;
        err = daemon_config_load(&daemon->setup, &daemon->config, error);
    }
    return err;
}

static enum baton_err check_root_owns(
    const struct config *config, const char *path, const char *directory, struct baton_error *error)
{
    uid_t uid = trust_find_untrusted_owner(path);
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
        "user=\"%s\"/>, or choose a directory that belongs to root",
        config->file, directory, name, name);
}

/* Checks that root controls the socket's directory. The socket itself needs no check, because
 * bind() does not follow a symlink. */
static enum baton_err check_socket_directory(
    const struct config *config, const char *socket, struct baton_error *error)
{
    char *copy = strdup(socket), *directory = dirname(copy);
    enum baton_err err = check_root_owns(config, directory, directory, error);

    free(copy);
    return err;
}

/* If the daemon stays root, refuses state and socket directories that another user controls,
 * because the daemon writes there. */
static enum baton_err check_directories(const struct config *config, struct baton_error *error)
{
    char *journal = text_format_alloc("%s/" JOURNAL_FILE, config->state_directory);
    enum baton_err err = check_root_owns(config, journal, config->state_directory, error);

    free(journal);
    if (err == BATON_OK) {
        err = check_socket_directory(config, config->control_socket, error);
    }
    return err;
}

enum baton_err confine_process(struct daemon *daemon, struct baton_error *error)
{
    struct daemon_process *process = &daemon->process;
    /* NOLINTNEXTLINE(*NullDereference): switch_from_root has loaded it again */
    enum baton_err err = check_directories(daemon->config->config, error);

    if (err == BATON_OK && !process->is_confined) {
        privileges_harden();
        syscall_filter_load(process->filter_error, sizeof process->filter_error);
        process->is_confined = true;
    }
    return err;
}

enum baton_err drop_root(struct daemon *daemon, struct baton_error *error)
{
    const char *user = daemon->config->config->user;
    enum baton_err err = BATON_OK;

    if (user != NULL) {
        err =
            geteuid() == 0 ? switch_from_root(daemon, error) : privileges_switch_user(user, error);
    }
    return err == BATON_OK ? confine_process(daemon, error) : err;
}

void log_privileges(struct daemon *daemon)
{
    char text[256];

    privileges_describe(text, sizeof text);
    daemon_log(
        daemon, WORLD_INFO, NULL, "%s%s", text,
        geteuid() == 0 ? "; to drop root privileges, add <daemon user=\"…\"/> to the configuration"
                       : "");
    if (daemon->process.filter_error[0] != '\0') {
        daemon_log(daemon, WORLD_WARNING, NULL, "%s", daemon->process.filter_error);
    }
}
