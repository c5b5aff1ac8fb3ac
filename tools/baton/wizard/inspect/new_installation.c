/* Checks that batond can run on this machine, before `baton new` logs in to a server. */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "baton/cli/context.h"
#include "system/trust.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define FREE_BYTES_MIN ((uint64_t)1 << 20)
#define STATE_DEFAULT  "/var/lib/baton"
#define REINSTALL      "Install the package batond again"

static bool is_installed(const char *program)
{
    struct new_output output;

    return new_run_program(
        (const char *[]){"/bin/sh", "-c", "command -v \"$0\"", program, NULL}, NULL, &output);
}

static bool check_ssh(struct wizard *wizard)
{
    static const char *const programs[] = {"ssh", "ssh-keygen", "ssh-keyscan", NULL};

    for (int i = 0; !wizard->on_windows && programs[i] != NULL; i++) {
        if (!is_installed(programs[i])) {
            return new_fail(
                wizard, BATON_REFUSED, "the controller has no %s. Install the OpenSSH client",
                programs[i]);
        }
    }
    return true;
}

/* A directory that is missing will be created in its parent. */
static bool check_space(struct wizard *wizard, const char *directory)
{
    struct statvfs disk;
    char path[4 * NEW_WORD_SIZE];

    text_copy(path, sizeof path, directory);
    while (statvfs(path, &disk) != 0) {
        char *slash = strrchr(path, '/');

        if (errno != ENOENT || slash == NULL || slash[1] == '\0') {
            return new_fail(wizard, BATON_IO, "%s can't be used: %s", directory, strerror(errno));
        }
        slash[slash == path] = '\0';
    }
    if ((disk.f_flag & ST_RDONLY) != 0) {
        return new_fail(
            wizard, BATON_REFUSED, "%s is on a read-only file system. Mount it for writing",
            directory);
    }
    return (uint64_t)disk.f_bavail * disk.f_frsize >= FREE_BYTES_MIN || disk.f_blocks == 0 ||
           new_fail(wizard, BATON_REFUSED, "the disk of %s is full. Free some space", directory);
}

static bool check_library(struct wizard *wizard)
{
    struct context trial;
    bool ok = new_open_trial(wizard, "", NULL, &trial);
    struct baton_error cause = wizard->error;

    new_close_trial(wizard, &trial);
    return ok ||
           new_fail(wizard, BATON_REFUSED, "the controller can't load a policy: %s", cause.text);
}

static bool read_property(
    struct wizard *wizard, const char *unit, const char *name, struct new_output *output)
{
    const char *const argv[] = {"systemctl", "show", "--value", "-p", name, unit, NULL};

    if (!new_run_program(argv, NULL, output)) {
        return new_fail(wizard, BATON_IO, "can't inspect %s: %s", unit, output->last_error);
    }
    output->out[strcspn(output->out, "\n")] = '\0';
    return true;
}

static bool check_loaded(struct wizard *wizard, const char *unit)
{
    struct new_output state;

    if (!read_property(wizard, unit, "LoadState", &state)) {
        return false;
    }
    if (text_equals(state.out, "masked")) {
        return new_fail(
            wizard, BATON_REFUSED, "%s is masked on the controller. Run: systemctl unmask %s", unit,
            unit);
    }
    return text_equals(state.out, "loaded") ||
           new_fail(
               wizard, BATON_REFUSED,
               "the controller has no usable unit %s (%.64s). Install the package batond, or run: "
               "systemctl daemon-reload",
               unit, state.out);
}

/* Runs `PROGRAM FIRST [SECOND]` as the user. Only root can test another user's rights. */
static bool run_as(
    const char *user, const char *program, const char *first, const char *second,
    struct new_output *output)
{
    const struct passwd *entry = getpwnam(user);
    char group[16];
    const char *const argv[] = {"setpriv",       "--reuid", user,  "--regid", group,
                                "--init-groups", program,   first, second,    NULL};

    snprintf(group, sizeof group, "%u", entry != NULL ? (unsigned)entry->pw_gid : 0);
    return new_run_program(geteuid() == 0 ? argv : argv + 6, NULL, output);
}

/* Finds the user and the program of a service, and fails unless that user can execute it. */
static bool check_service(
    struct wizard *wizard, const char *unit, char user[NEW_WORD_SIZE], char program[NEW_WORD_SIZE])
{
    struct new_output output;

    if (!check_loaded(wizard, unit) || !read_property(wizard, unit, "User", &output)) {
        return false;
    }
    text_copy(user, NEW_WORD_SIZE, output.out[0] != '\0' ? output.out : "root");
    if (getpwnam(user) == NULL) {
        return new_fail(
            wizard, BATON_REFUSED,
            "the controller has no user %s, which %s needs. Run: systemd-sysusers && "
            "systemd-tmpfiles --create",
            user, unit);
    }
    if (!read_property(wizard, unit, "ExecStart", &output)) {
        return false;
    }
    if (sscanf(output.out, "{ path=%255s", program) != 1) {
        return new_fail(wizard, BATON_REFUSED, "%s has no ExecStart. " REINSTALL, unit);
    }
    return run_as(user, "test", "-x", program, &output) ||
           new_fail(
               wizard, BATON_REFUSED, "the user %s can't execute %s, the program of %s. " REINSTALL,
               user, program, unit);
}

static bool check_version(struct wizard *wizard, const char *user, const char *program)
{
    struct new_output output;

    if (!text_equals(strrchr(program, '/'), "/batond")) {
        return true; /* The administrator starts batond through another program. */
    }
    if (!run_as(user, program, "--version", NULL, &output)) {
        return new_fail(
            wizard, BATON_REFUSED, "%s does not run: %s. " REINSTALL, program, output.last_error);
    }
    return text_equals(output.out, "batond " BATON_VERSION "\n") ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s is not of version " BATON_VERSION ", as this command is. " REINSTALL, program);
}

/* The keys and passwords go to the owner of the state directory. */
static bool check_directories(struct wizard *wizard, const char *user, const char *state)
{
    struct new_output output;
    struct stat status;

    if (!run_as(user, "test", "-x", wizard->folder, &output)) {
        return new_fail(
            wizard, BATON_REFUSED, "batond's user %s can't enter %s. Run: chmod 755 %s", user,
            wizard->folder, wizard->folder);
    }
    if (wizard->existing != NULL && !run_as(user, "test", "-r", wizard->file, &output)) {
        return new_fail(
            wizard, BATON_REFUSED, "batond's user %s can't read %s. Run: chmod 644 %s", user,
            wizard->file, wizard->file);
    }
    if (text_equals(user, "root")) {
        return true;
    }
    return (stat(state, &status) == 0 && S_ISDIR(status.st_mode) &&
            status.st_uid == getpwnam(user)->pw_uid && (status.st_mode & S_IWUSR) != 0) ||
           new_fail(
               wizard, BATON_REFUSED,
               "batond's user %s has no directory %s of its own. Run: install -d -m 700 -o %s %s",
               user, state, user, state);
}

static bool check_units(struct wizard *wizard, const char *state)
{
    char user[NEW_WORD_SIZE], program[NEW_WORD_SIZE];

    return check_service(wizard, "batond.service", user, program) &&
           check_version(wizard, user, program) && check_directories(wizard, user, state) &&
           check_loaded(wizard, "baton-runner.socket") &&
           check_service(wizard, "baton-runner.service", user, program);
}

static bool check_daemon(struct wizard *wizard)
{
    const char *state =
        wizard->existing != NULL ? wizard->existing->state_directory : STATE_DEFAULT;
    bool is_default =
        text_equals(wizard->file, CONFIG_DEFAULT) || is_same_file(wizard->file, CONFIG_DEFAULT);
    bool has_systemd = access("/run/systemd/system", F_OK) == 0;

    if (!check_space(wizard, wizard->folder)) {
        return false;
    }
    if (client_can_connect(new_make_daemon_args(wizard).socket)) {
        return true;
    }
    if (is_default && !has_systemd && !is_installed("batond")) {
        return new_fail(
            wizard, BATON_REFUSED, "the controller has no batond. Install the package batond");
    }
    if (!is_default || !has_systemd) {
        fprintf(
            wizard->out,
            "warning: batond does not run, and %s. After this command, start it yourself: batond "
            "--config %s\n",
            is_default ? "the controller has no systemd" : "batond.service reads another file",
            wizard->file);
        return true;
    }
    return check_units(wizard, state) && check_space(wizard, state);
}

bool new_check_installation(struct wizard *wizard)
{
    if (!check_ssh(wizard) || !check_library(wizard)) {
        return false;
    }
    if (check_daemon(wizard)) {
        return true;
    }
    if (wizard->args->dry_run) {
        fprintf(wizard->out, "warning: %s\n", wizard->error.text);
    }
    return wizard->args->dry_run;
}
