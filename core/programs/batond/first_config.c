/* Gives a starting daemon its configuration and its user: from the files, or else from the last
 * accepted copy. accepted.h explains whom batond trusts. */
#include "base/text_json.h"
#include "config/snapshot.h"
#include "programs/batond/accepted.h"
#include "programs/batond/check.h"
#include "programs/batond/internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static bool is_note_outdated(const struct daemon *daemon)
{
    json_t *note = start_note_new(daemon->config->config, daemon->process.is_started_by_root);
    bool is_outdated = !daemon->setup.shadow && !json_equal(note, daemon->process.note);

    json_decref(note);
    return is_outdated;
}

void first_config_save_note(struct daemon *daemon)
{
    const struct config *config = daemon->config->config;

    if (!is_note_outdated(daemon)) {
        return;
    }
    json_decref(daemon->process.note);
    daemon->process.note = start_note_new(config, daemon->process.is_started_by_root);
    if (!start_note_save(daemon->process.note)) {
        fprintf(
            stderr,
            "%s: warning: batond can write its start note neither beside this file nor "
            "in " CONFIG_STATE_DIRECTORY ", so it can't start while the file is broken\n",
            config->file);
    }
}

/* Root can't return from another user, so a child finds out first whether that user could start. */
static enum baton_err try_new_user(struct daemon *daemon, struct baton_error *error)
{
    struct baton_error *result =
        /* cppcheck-suppress invalidFunctionArg ; an anonymous mapping has no file descriptor */
        mmap(NULL, sizeof *result, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    pid_t child = result != MAP_FAILED ? fork() : -1;
    int status = -1;

    if (child == 0) {
        bool is_good = drop_root(daemon, result) == BATON_OK &&
                       check_all_policies(daemon->config->config, result) == BATON_OK;

        _exit(is_good ? 0 : 1);
    }
    if (child < 0) {
        baton_set_error(error, BATON_IO, "can't try the configured user: %s", strerror(errno));
    } else if (waitpid(child, &status, 0) != child || status != 0) {
        baton_set_error(error, BATON_REFUSED, "%.*s", (int)sizeof result->text - 1, result->text);
    }
    if (result != MAP_FAILED) {
        munmap(result, sizeof *result);
    }
    return status == 0 ? BATON_OK : error->code;
}

enum baton_err first_config_from_files(struct daemon *daemon, struct baton_error *error)
{
    enum baton_err err = daemon_config_load(&daemon->setup, &daemon->config, error);

    if (err != BATON_OK) {
        return err;
    }
    if (geteuid() == 0 && daemon->config->config->user != NULL && is_note_outdated(daemon)) {
        const char *old_directory = json_text_at(daemon->process.note, "state_directory");

        if (accepted_exists(old_directory) && try_new_user(daemon, error) != BATON_OK) {
            return error->code;
        }
        first_config_save_note(daemon);
    }
    return drop_root(daemon, error);
}

static char *get_member(const json_t *note, const char *key)
{
    return (char *)json_string_value(json_object_get(note, key));
}

static bool is_copy_of(const json_t *copy, const char *file)
{
    char *saved = snapshot_normalize_path(json_text_at(copy, "file"));
    bool is_same = strcmp(saved, file) == 0;

    free(saved);
    return is_same;
}

enum baton_err first_config_from_copy(struct daemon *daemon, struct baton_error *error)
{
    const json_t *note = daemon->process.note;
    const char *directory = json_text_at(note, "state_directory");
    const struct config noted = {
        .user = get_member(note, "user"),
        .hooks_user = get_member(note, "hooks_user"),
        .state_directory = get_member(note, "state_directory"),
        .control_socket = get_member(note, "control_socket")};
    struct config *config = NULL;
    enum baton_err err = accepted_exists(directory) ? BATON_OK : BATON_NOT_FOUND;
    json_t *copy;

    if (err == BATON_OK && geteuid() == 0 && noted.user != NULL) {
        err = become_user(daemon, &noted, error);
    }
    if (err != BATON_OK) {
        return err;
    }
    copy = accepted_read(directory, error);
    if (copy == NULL) {
        return error->code;
    }
    err = is_copy_of(copy, json_text_at(note, "file"))
              ? accepted_load(copy, directory, daemon->setup.node, &config, error)
              : BATON_NOT_FOUND;
    json_decref(copy);
    if (err != BATON_OK) {
        return err;
    }
    config->state_directory = config_copy_text(config, directory);
    daemon->config = daemon_config_new(config);
    return confine_process(daemon, error);
}
