/* Stores a fence's password or a receiver's URL in a file that only batond's user can read. */
#include "baton/wizard/new.h"

#include "base/text.h"
#include "baton/cli/context.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_free(const struct wizard *wizard, const struct new_secret *secret)
{
    const struct config *config = wizard->existing;
    char *path = text_format_alloc("%s/%s", wizard->folder, secret->file);
    bool has_file = access(path, F_OK) == 0;

    free(path);
    return !has_file && (config == NULL ||
                         names_find(NAMES_OF(config->secret, config->n_secrets), secret->name) < 0);
}

const char *new_plan_secret(
    struct wizard *wizard, const char *name, const char *suffix, const char *value)
{
    struct new_secret secret = {.value = value};

    snprintf(secret.name, sizeof secret.name, "%s", name);
    for (int number = 2;; number++) {
        snprintf(secret.file, sizeof secret.file, "%s%s.secret", secret.name, suffix);
        if (is_free(wizard, &secret)) {
            break;
        }
        snprintf(secret.name, sizeof secret.name, "%s-%d", name, number);
    }
    wizard->secret[wizard->n_secrets] = secret;
    return wizard->secret[wizard->n_secrets++].name;
}

void new_print_secrets_plan(const struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_secrets; i++) {
        fprintf(
            wizard->out, "  - keep a secret in %s/%s, which only batond can read\n", wizard->folder,
            wizard->secret[i].file);
    }
}

bool new_write_secrets(struct wizard *wizard, const char *folder)
{
    for (int i = 0; i < wizard->n_secrets; i++) {
        char *path = text_format_alloc("%s/%s", folder, wizard->secret[i].file);

        if (!new_write_private(wizard, path, wizard->secret[i].value)) {
            free(path);
            return false;
        }
        wizard->secret[i].written = path;
    }
    return true;
}

bool new_chown_to_batond(struct wizard *wizard, struct config *config, const char *path)
{
    struct passwd entry, *user = NULL;
    char buffer[4096];

    context_infer_user(config);
    if (config->user != NULL &&
        getpwnam_r(config->user, &entry, buffer, sizeof buffer, &user) != 0) {
        user = NULL;
    }
    return user == NULL || chown(path, user->pw_uid, user->pw_gid) == 0 ||
           new_fail(
               wizard, BATON_IO, "can't change the owner of %s to %s: %s", path, config->user,
               strerror(errno));
}

void new_remove_secrets(struct wizard *wizard)
{
    for (int i = 0; i < wizard->n_secrets && wizard->secret[i].written != NULL; i++) {
        unlink(wizard->secret[i].written);
        free(wizard->secret[i].written);
        wizard->secret[i].written = NULL;
    }
}
