#include "policy_loader/hook_settings.h"

#include "base/names.h"
#include "base/text.h"
#include "config/xml/value.h"
#include "system/input/text_file.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define SCRIPT_MAX   65536
#define SETTINGS_MAX 32768
#define CALL         "\nload_settings "
#define SPACES       " \t\r\v\f"

struct settings {
    char path[PATH_MAX];
    char keys[512]; /* patterns, each after a space */
    const char *group;
    int line, group_line;
};

/* Copies the arguments of the hook's call of load_settings. Returns false if it has none. */
static bool find_keys(const char *hook, struct settings *settings)
{
    struct text_file_options options = {.max = SCRIPT_MAX, .as_owner = true};
    char *script = text_file_load(hook, options, NULL), *rest = NULL;
    char *call = script != NULL ? strstr(script, CALL) : NULL;

    if (call != NULL) {
        call += strlen(CALL);
        call[strcspn(call, "\n")] = '\0';
        /* Only the shell knows the keys in a variable, or on a further line. */
        char *key = strpbrk(call, "$\\\"#;&|") == NULL ? strtok_r(call, " '", &rest) : NULL;

        for (; key != NULL; key = strtok_r(NULL, " '", &rest)) {
            text_join(settings->keys, sizeof settings->keys, "", " %s", key);
        }
    }
    free(script);
    return settings->keys[0] != '\0';
}

static void find_path(const char *name, struct settings *settings)
{
    bool is_notify = fnmatch("*notify-mail", name, 0) == 0 ||
                     fnmatch("*notify-webhook", name, 0) == 0 ||
                     fnmatch("*notify-prtg", name, 0) == 0;
    const char *chosen = getenv(is_notify ? "BATON_NOTIFY_CONF" : "BATON_HOOK_CONF");

    name += fnmatch("[0-9][0-9]-*", name, 0) == 0 ? strlen("50-") : 0;
    if (chosen != NULL) {
        snprintf(settings->path, sizeof settings->path, "%s", chosen);
    } else {
        snprintf(
            settings->path, sizeof settings->path, "/etc/baton/%s.conf",
            is_notify ? "notify" : name);
    }
}

static char *trim(char *text)
{
    size_t len;

    text += strspn(text, SPACES);
    for (len = strlen(text); len > 0 && strchr(SPACES, text[len - 1]) != NULL; len--) {
        text[len - 1] = '\0';
    }
    return text;
}

static bool is_known(const struct settings *settings, const char *key)
{
    char patterns[sizeof settings->keys], *rest = patterns;

    memcpy(patterns, settings->keys, sizeof patterns);
    for (const char *pattern; (pattern = strsep(&rest, " ")) != NULL;) {
        if (pattern[0] != '\0' && fnmatch(pattern, key, 0) == 0) {
            return true;
        }
    }
    return false;
}

/* A long key is not shown, because it may be a secret that was pasted into the wrong file. */
static char *describe_unknown(const struct settings *settings, const char *key)
{
    const char *expected;
    bool is_shown = strlen(key) < 24 && value_is_name(key, &expected);

    return text_format_alloc(
        "unknown key%s%s; the keys are: group%s", is_shown ? " " : "", is_shown ? key : "",
        settings->keys);
}

/* Returns the mistake in a line, which the caller frees; or NULL. */
static char *check_line(struct settings *settings, char *line)
{
    char *value = trim(line);
    const char *key, *expected;

    /* In a file with CR line ends, a comment would hide all settings after it. */
    if (strchr(value, '\r') != NULL) {
        return strdup("the line contains a carriage return; save the file with LF or CRLF");
    }
    if (value[0] == '\0' || value[0] == '#') {
        return NULL;
    }
    key = trim(strsep(&value, "="));
    if (value == NULL) {
        return strdup("the line is neither \"key = value\" nor a comment that begins with #");
    }
    if (strcmp(key, "group") != 0) {
        return is_known(settings, key) ? NULL : describe_unknown(settings, key);
    }
    if (settings->group != NULL) {
        return strdup("group is set twice; link the hook under another name for each group");
    }
    settings->group = trim(value);
    settings->group_line = settings->line;
    return value_is_name(settings->group, &expected)
               ? NULL
               : strdup("group must be the name of one group; for all groups, remove the line");
}

static void check_lines(
    const struct config *config, struct settings *settings, char *rest, struct baton_error *mistake)
{
    char *wrong = NULL;

    while (wrong == NULL && rest != NULL) {
        settings->line++;
        wrong = check_line(settings, strsep(&rest, "\n"));
    }
    if (wrong != NULL) {
        baton_set_error(mistake, BATON_INVALID, "%s:%d: %s", settings->path, settings->line, wrong);
    } else if (
        settings->group != NULL &&
        names_find(NAMES_OF(config->group, config->n_groups), settings->group) < 0) {
        baton_set_error(
            mistake, BATON_NOT_FOUND, "%s:%d: there is no group %s, so the hook never acts",
            settings->path, settings->group_line, settings->group);
    }
    free(wrong);
}

enum baton_err hook_settings_check(
    const struct config *config, const char *folder, const char *name, struct baton_error *mistake)
{
    struct text_file_options options = {.max = SETTINGS_MAX, .as_owner = true};
    struct settings settings = {0};
    struct text_file file;
    char hook[PATH_MAX];
    enum baton_err err;

    *mistake = (struct baton_error){0};
    snprintf(hook, sizeof hook, "%s/%s", folder, name);
    if (!find_keys(hook, &settings)) {
        return BATON_OK;
    }
    find_path(name, &settings);
    err = text_file_read(settings.path, options, &file);
    if (err == BATON_OK) {
        check_lines(config, &settings, file.text, mistake);
    } else if (err == BATON_INVALID || err == BATON_LIMIT) {
        baton_set_error(mistake, err, "%s: %s", settings.path, file.why);
    }
    text_file_wipe(&file);
    return mistake->code;
}
