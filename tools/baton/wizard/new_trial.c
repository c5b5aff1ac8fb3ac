/* Loads a new element into a temporary configuration, to try it before anything is changed. */
#include "new.h"

#include "base/text.h"
#include "baton/cli/context.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONFIG_FILE "%s/trial.xml"
#define SECRET_FILE "%s/trial.secret"

/* These elements decide as which user a program runs, and with which library. */
static void print_environment(const struct config *config, FILE *out)
{
    new_print_escaped(out, "<state directory=\"", config->state_directory, "\"/>");
    new_print_escaped(out, "<lua directory=\"", config->lua_directory, "\"/>");
    if (config->user != NULL) {
        new_print_escaped(out, "<daemon user=\"", config->user, "\"/>");
    }
    if (config->hooks_user != NULL) {
        new_print_escaped(out, "<hooks user=\"", config->hooks_user, "\"/>");
    }
}

bool new_write_trial(
    struct wizard *wizard, const char *xml, const char *secret, char file[NEW_WORD_SIZE])
{
    char *secret_file = text_format_alloc(SECRET_FILE, wizard->temp_dir), *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    bool ok;

    snprintf(file, NEW_WORD_SIZE, CONFIG_FILE, wizard->temp_dir);
    fputs("<baton>", out);
    if (wizard->existing != NULL) {
        print_environment(wizard->existing, out);
    }
    if (secret != NULL) {
        fprintf(out, "<secret name=\"" NEW_TRIAL "\" file=\"%s\"/>", secret_file);
    }
    fputs(xml, out);
    if (strstr(xml, "<group") != xml) { /* A configuration needs a group. */
        fputs(
            "<group name=\"" NEW_TRIAL "\"><resources><unit name=\"none.service\"/></resources>"
            "<node name=\"controller\" address=\"127.0.0.1\"><local/></node></group>",
            out);
    }
    fputs("</baton>", out);
    fclose(out);
    ok = (secret == NULL || new_write_private(wizard, secret_file, secret)) &&
         new_write_private(wizard, file, text);
    free(text);
    free(secret_file);
    return ok;
}

void new_remove_trial(struct wizard *wizard)
{
    char path[NEW_WORD_SIZE], *text = wizard->error.text;
    const char *rest;

    snprintf(path, sizeof path, SECRET_FILE, wizard->temp_dir);
    unlink(path);
    snprintf(path, sizeof path, CONFIG_FILE, wizard->temp_dir);
    unlink(path);
    if (strstr(text, path) == text) {
        rest = text + strlen(path);
        rest += strspn(rest, ":0123456789");
        rest += strspn(rest, " ");
        memmove(text, rest, strlen(rest) + 1);
    }
}

bool new_open_trial(
    struct wizard *wizard, const char *xml, const char *secret, struct context *trial)
{
    char file[NEW_WORD_SIZE];

    *trial = (struct context){0};
    return new_write_trial(wizard, xml, secret, file) &&
           context_load(trial, file, NEW_TRIAL, &wizard->error) == BATON_OK;
}

void new_close_trial(struct wizard *wizard, struct context *trial)
{
    new_interrupted |= trial->stopped;
    context_fini(trial);
    new_remove_trial(wizard);
}
