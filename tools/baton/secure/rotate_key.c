/* baton rotate-key: replaces Baton's ssh keys.
 *
 * The file KEY, which batond reads at each login, always has a key that all its servers admit. The
 * files beside it say how far a rotation has come, so that the same command continues it:
 *
 *   KEY.rotate-new   the new key, until every server has admitted it. It is then renamed to KEY.
 *   KEY.rotate-old   the old key, until every server has refused it */
#include "logins.h"

#include "base/embed.h"
#include "base/text.h"
#include "baton/backup/backup.h"
#include "baton/wizard/new.h"
#include "system/descriptor.h"
#include "system/input/text_file.h"
#include "system/owner.h"
#include "system/replace.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define FILE_MAX 65536 /* of a key or an ssh_config */

EMBED_TEXT(rotate_key_sh, BATON_ROTATE_KEY_SH);

struct rotation {
    const struct args *args;
    FILE *out;
    struct config *config;
    bool is_interrupted;
    json_t *keys; /* by path: why that key can't be rotated, or "" */
    struct baton_error error;
};

struct key {
    const char *file;
    char next[PATH_MAX + 16], old[PATH_MAX + 16], public[PATH_MAX + 16];
};

struct step {
    const char *identity; /* the key to log in with; NULL: as batond does */
    const char *const *argv;
    bool expects_refusal;
};

#define rotation_fail(rotation, ...)                                                               \
    (baton_set_error(&(rotation)->error, BATON_IO, __VA_ARGS__), false)

/* ---- Files ---- */

static struct key name_files(const char *file)
{
    struct key key = {.file = file};

    snprintf(key.next, sizeof key.next, "%s.rotate-new", file);
    snprintf(key.old, sizeof key.old, "%s.rotate-old", file);
    snprintf(key.public, sizeof key.public, "%s.pub", file);
    return key;
}

static char *read_text(const char *file, struct baton_error *error)
{
    struct text_file_options options = {
        .max = FILE_MAX, .form = TEXT_FILE_VERBATIM, .as_owner = true};

    return text_file_load(file, options, error);
}

/* Gives the file the owner and the mode of the key. */
static bool write_text(
    struct rotation *rotation, const struct key *key, const char *file, const char *text)
{
    struct owner_saved saved;
    struct stat like;
    bool ok = owner_impersonate(file, &saved) && stat(key->file, &like) == 0 &&
              replace_file(file, text, strlen(text), (struct replace_options){.like = &like}) ==
                  REPLACE_DONE;

    owner_restore(&saved);
    return ok || rotation_fail(rotation, "can't write %s: %s", file, strerror(errno));
}

static bool copy_key(
    struct rotation *rotation, const struct key *key, const char *from, const char *to)
{
    char *text = read_text(from, &rotation->error);
    bool ok = text != NULL && write_text(rotation, key, to, text);

    if (text != NULL) {
        explicit_bzero(text, strlen(text));
    }
    free(text);
    return ok;
}

static bool create_next_key(struct rotation *rotation, const struct key *key)
{
    char folder[] = "/tmp/baton-key-XXXXXX", file[sizeof folder + 8];
    const char *const argv[] = {"ssh-keygen", "-qted25519", "-N", "", "-Cbaton", "-f", file, NULL};
    struct new_output output;
    bool ok;

    if (mkdtemp(folder) == NULL) {
        return rotation_fail(rotation, "can't create a directory in /tmp: %s", strerror(errno));
    }
    snprintf(file, sizeof file, "%s/key", folder);
    ok = new_run_program(argv, NULL, &output)
             ? copy_key(rotation, key, file, key->next)
             : rotation_fail(rotation, "can't create a key: %s", output.last_error);
    unlink(file);
    snprintf(file, sizeof file, "%s/key.pub", folder);
    unlink(file);
    rmdir(folder);
    return ok;
}

/* ---- Which keys ---- */

/* Returns the malloc'd path of a file in the .ssh of batond's user. */
static char *find_default_file(const struct config *config, const char *name)
{
    const struct passwd *user = config->user != NULL ? getpwnam(config->user) : getpwuid(geteuid());

    return text_format_alloc("%s/.ssh/%s", user != NULL ? user->pw_dir : "", name);
}

/* Returns the malloc'd path of the key with which batond logs in. */
static char *find_key(const struct config *config, const struct config_node *node)
{
    char *named = node->ssh.identity != NULL ? strdup(node->ssh.identity)
                                             : find_default_file(config, "id_ed25519");
    char *real = realpath(named, NULL);

    if (real == NULL) {
        return named;
    }
    free(named);
    return real;
}

static bool is_in_folder(const char *file, const char *folder)
{
    char *real = realpath(folder, NULL);
    bool is_within = real != NULL && backup_is_within(file, real);

    free(real);
    return is_within;
}

/* Returns why the node's key must not be replaced, or "". */
static const char *find_objection(
    const struct rotation *rotation, const struct config_node *node, const char *file)
{
    const struct config *config = rotation->config;
    char *path = backup_make_absolute(config->file), *folder = backup_get_parent(path);
    char *ssh_config =
        node->ssh.config != NULL ? strdup(node->ssh.config) : find_default_file(config, "config");
    char *text = read_text(ssh_config, NULL);
    bool is_own = (is_in_folder(file, folder) && !backup_is_shared_folder(folder)) ||
                  is_in_folder(file, config->state_directory);
    bool has_jump_host = text != NULL && strcasestr(text, "Proxy") != NULL;
    bool may_use_key =
        node->ssh.identity == NULL || (text != NULL && strstr(text, basename(file)) != NULL);

    free(text);
    free(ssh_config);
    free(folder);
    free(path);
    if (!is_own || access(file, F_OK) != 0) {
        return "it is not a file in Baton's directories, so others may need it. Give Baton a key "
               "of its own";
    }
    if (has_jump_host && may_use_key) {
        return "a jump host may need it. Give the jump host a key of its own";
    }
    return "";
}

static void list_keys(struct rotation *rotation)
{
    struct logins logins = logins_list(rotation->config);

    for (const struct login *login = logins.login; login < logins.login + logins.count; login++) {
        char *file = find_key(rotation->config, login->node);

        if (login->node->transport == CONFIG_SSH && json_text_at(rotation->keys, file)[0] == '\0') {
            json_object_set_new_nocheck(
                rotation->keys, file, json_string(find_objection(rotation, login->node, file)));
        }
        free(file);
    }
    free(logins.login);
}

/* ---- Steps on the servers ---- */

/* Runs the step on each server of the key, and prints those where it fails. */
static bool run_step(struct rotation *rotation, const struct key *key, const struct step *step)
{
    struct logins logins = {0};
    struct context context;
    bool ok = context_init(&context, rotation->args->config, &rotation->error) == BATON_OK;

    if (ok) {
        logins = logins_list(context.config);
    }
    for (struct login *login = logins.login; login < logins.login + logins.count; login++) {
        char *file = find_key(context.config, login->node);

        login->is_skipped = login->node->transport != CONFIG_SSH || strcmp(file, key->file) != 0 ||
                            (step->argv != NULL && config_node_is_windows(login->node));
        free(file);
    }
    /* The list names one of the nodes that log in alike, and only that one is used. */
    for (int i = 0; step->identity != NULL && i < logins.count; i++) {
        logins.login[i].node->ssh.identity = config_copy_text(context.config, step->identity);
    }
    logins_run(&logins, &context, step->argv);
    for (const struct login *login = logins.login; login < logins.login + logins.count; login++) {
        if (!login->is_skipped && !(step->expects_refusal ? login->is_denied : login->is_ok)) {
            fprintf(
                rotation->out, "%s: %s\n", login->node->name,
                login->is_ok ? "still admits the old key" : login->detail);
            ok = false;
        }
    }
    rotation->is_interrupted |= context.stopped;
    free(logins.login);
    context_fini(&context);
    return ok;
}

/* The result does not matter: a person may have done it, and only a login proves it. */
static void edit_servers(
    struct rotation *rotation, const struct key *key, const char *verb, const char *old,
    const char *new)
{
    const char *const argv[] = {"sh", "-c", rotate_key_sh, "sh", verb, old, new, NULL};

    run_step(rotation, key, &(struct step){.argv = argv});
}

static bool prove(struct rotation *rotation, const struct key *key, const struct step *step)
{
    return !rotation->is_interrupted && run_step(rotation, key, step);
}

/* ---- The rotation ---- */

static bool install_next_key(struct rotation *rotation, const struct key *key, const char *current)
{
    bool ok = access(key->next, F_OK) == 0 || create_next_key(rotation, key);
    char *next = ok ? logins_read_public_key(key->next, &rotation->error) : NULL;

    if (next == NULL) {
        return false;
    }
    edit_servers(rotation, key, "add", current, next);
    ok = prove(rotation, key, &(struct step){.identity = key->next}) ||
         rotation_fail(
             rotation,
             "not every server has admitted the new key, so Baton keeps using the old %s. Repeat "
             "the command when all servers answer. On Windows, or where the key is not in "
             "~/.ssh/authorized_keys, first add this key yourself:\n%s",
             key->file, next);
    free(next);
    return ok;
}

/* ssh offers KEY.pub if that exists, so it must not outlive its key. */
static bool switch_key(struct rotation *rotation, const struct key *key)
{
    char *current = logins_read_public_key(key->file, &rotation->error);
    char *old = logins_read_public_key(key->old, NULL);
    bool has_switched = current != NULL && old != NULL && strcmp(current, old) != 0;
    bool ok = current != NULL;

    if (ok && !has_switched) {
        ok = install_next_key(rotation, key, current) &&
             copy_key(rotation, key, key->file, key->old);
        if (ok && ((owner_unlink(key->public) != 0 && errno != ENOENT) ||
                   owner_rename(key->next, key->file) != 0)) {
            ok = rotation_fail(rotation, "can't replace %s: %s", key->file, strerror(errno));
        }
    }
    free(old);
    free(current);
    return ok;
}

/* This also makes the switch durable, because it syncs the directory. */
static bool write_public_key(struct rotation *rotation, const struct key *key)
{
    char *current = logins_read_public_key(key->file, &rotation->error);
    char *line = current != NULL ? text_format_alloc("%s baton\n", current) : NULL;
    bool ok = line != NULL && write_text(rotation, key, key->public, line);

    if (ok) {
        fprintf(rotation->out, "Baton uses a new key in %s.\n", key->file);
    }
    free(line);
    free(current);
    return ok;
}

static bool is_unused(struct rotation *rotation, const char *old)
{
    const char *file;
    json_t *objection;

    json_object_foreach(rotation->keys, file, objection)
    {
        char *key = logins_read_public_key(file, NULL);
        bool is_used = text_equals(key, old);

        free(key);
        if (is_used) {
            return rotation_fail(
                rotation, "the old key stays on the servers, because %s is a copy of it", file);
        }
    }
    return true;
}

static bool retire_key(struct rotation *rotation, const struct key *key)
{
    char *old = logins_read_public_key(key->old, &rotation->error);
    char *current = logins_read_public_key(key->file, &rotation->error);
    bool ok = old != NULL && current != NULL && is_unused(rotation, old);

    if (ok) {
        edit_servers(rotation, key, "remove", old, current);
        /* A changed host key is a refusal too, so the new key must work as well. */
        ok =
            (prove(rotation, key, &(struct step){0}) &&
             prove(rotation, key, &(struct step){.identity = key->old, .expects_refusal = true})) ||
            rotation_fail(
                rotation,
                "not every server has refused the old key. Repeat the command when all servers "
                "answer. On Windows, or where the key is not in ~/.ssh/authorized_keys, first "
                "delete this key yourself:\n%s",
                old);
    }
    ok = ok && (owner_unlink(key->old) == 0 ||
                rotation_fail(rotation, "can't delete %s: %s", key->old, strerror(errno)));
    if (ok) {
        fprintf(rotation->out, "Its servers refuse the old key.\n");
    }
    free(current);
    free(old);
    return ok;
}

static bool rotate_keys(struct rotation *rotation)
{
    bool waits_for_pool = rotation->config->pool != NULL && !rotation->args->force;
    const char *file;
    json_t *objection;
    struct key key;

    json_object_foreach(rotation->keys, file, objection)
    {
        key = name_files(file);
        if (json_string_length(objection) > 0) {
            continue;
        }
        /* --force vouches only for a key that was switched before, and could be copied since. */
        waits_for_pool |= rotation->config->pool != NULL && access(key.old, F_OK) != 0;
        if (!switch_key(rotation, &key) || !write_public_key(rotation, &key)) {
            return false;
        }
    }
    json_object_foreach(rotation->keys, file, objection)
    {
        key = name_files(file);
        if (json_string_length(objection) > 0) {
            continue;
        }
        if (waits_for_pool) {
            return rotation_fail(
                rotation, "the other controllers still need the old key. Copy each new key and its "
                          ".pub to them. Then remove the old one with: baton rotate-key --force");
        }
        if (!retire_key(rotation, &key)) {
            return false;
        }
    }
    json_object_foreach(rotation->keys, file, objection)
    {
        if (json_string_length(objection) > 0) {
            return rotation_fail(
                rotation, "%s is not replaced: %s", file, json_string_value(objection));
        }
    }
    return json_object_size(rotation->keys) > 0 ||
           rotation_fail(rotation, "no server is reached by ssh");
}

int command_rotate_key(const struct args *args)
{
    struct rotation rotation = {
        .args = args, .out = args->json ? stderr : stdout, .keys = json_object()};
    const char *file = args->config != NULL ? args->config : CONFIG_DEFAULT;
    char *folder = backup_get_parent(file);
    int lock = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = config_load(file, &rotation.config, &rotation.error) == BATON_OK &&
              (flock(lock, LOCK_EX | LOCK_NB) == 0 ||
               rotation_fail(&rotation, "another baton rotate-key is running"));

    if (ok) {
        context_infer_user(rotation.config);
        list_keys(&rotation);
        ok = rotate_keys(&rotation);
    }
    fflush(rotation.out);
    if (!ok) {
        print_error(args, BATON_NO, baton_err_name(rotation.error.code), "%s", rotation.error.text);
    } else if (args->json) {
        print_owned_json(json_pack("{s:b}", "ok", 1));
    } else {
        puts("Earlier backups have the old key. Make a new one with: baton backup FILE");
    }
    config_free(rotation.config);
    json_decref(rotation.keys);
    descriptor_close(lock);
    free(folder);
    return ok ? BATON_DONE : BATON_NO;
}
