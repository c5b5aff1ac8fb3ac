#include "policy_loader/hook_folders.h"

#include "base/names.h"
#include "base/text.h"
#include "live/exec/hooks.h"
#include "policy_loader/hook_settings.h"
#include "policy_loader/loader.h"
#include "system/input/text_file.h"

#include <dirent.h>
#include <fnmatch.h>
#include <jansson.h>
#include <limits.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool has_hooks(const char *path)
{
    struct hooks_folder folder;
    bool found = false;

    hooks_scan_directory(path, &folder);
    for (int i = 0; i < folder.n; i++) {
        found = found || folder.file[i].state != HOOKS_OFF;
    }
    hooks_folder_fini(&folder);
    return found;
}

/* Returns the built-in event that `name` is, or is a typo of; or NULL. */
static const char *find_similar_event(const char *name)
{
    const char *best = NULL;
    int least = NAMES_TYPO_DISTANCE + 1;

    for (size_t i = 0; i < hooks_n_events; i++) {
        int distance = names_edit_distance(name, hooks_events[i].name);

        if (distance < least) {
            least = distance;
            best = hooks_events[i].name;
        }
    }
    return best;
}

/* Loads a policy into the cache. Returns true if the event is a resource's start hook. */
static bool configures_event(const struct loader_options *options, const char *event)
{
    struct policy *policy = NULL;
    struct baton_error ignored;
    bool found = false;

    if (loader_load_policy(options, &policy, &ignored) == BATON_OK) {
        const struct policy_table *table = policy_definition(policy);

        for (int i = 0; i < table->rules.n_resources; i++) {
            const char *start_hook = table->resource[i].start_hook;

            found = found || (start_hook != NULL && strcmp(start_hook, event) == 0);
        }
    }
    policy_free(policy);
    return found;
}

/* A policy may call `hook` only in a repair, so the name in its text has to count as a use. */
static bool is_policy_event(const struct config *config, const char *policy_file, const char *event)
{
    struct loader_cache cache = {0};
    bool found = false;

    for (int i = 0; i < config->n_groups && !found; i++) {
        struct site site;
        struct loader_options options =
            loader_make_options(config, &config->group[i], loader_stub_world(), &site);

        options.cache = &cache;
        options.check_trust = false;
        options.checks = false;
        found = configures_event(&options, event);
        if (!found && policy_file != NULL) {
            options.file = policy_file;
            found = configures_event(&options, event);
        }
        found = found || loader_has_string(&cache, event);
    }
    loader_clear_cache(&cache);
    return found;
}

/* Returns the warning for an entry of the hook directory, which the caller frees; or NULL. */
static char *check_folder(const struct config *config, const char *policy_file, const char *name)
{
    char path[PATH_MAX], event[NAME_MAX + 1];
    int len = (int)strlen(name);
    bool has_suffix = len > 2 && strcmp(name + len - 2, ".d") == 0;

    snprintf(path, sizeof path, "%s/%s", config->hooks_directory, name);
    snprintf(event, sizeof event, "%.*s", has_suffix ? len - 2 : len, name);
    const char *similar = find_similar_event(event);
    bool is_built_in = similar != NULL && strcmp(similar, event) == 0;
    bool is_suspect = has_suffix ? !is_built_in : is_built_in; /* "lib" is no hook folder. */

    if (name[0] == '.' || !is_suspect || !has_hooks(path)) {
        return NULL;
    }
    if (has_suffix && is_policy_event(config, policy_file, event)) {
        return NULL;
    }
    if (similar != NULL) {
        return text_format_alloc(
            "no event has the folder %s, so its hooks never run; rename it to %s.d", path, similar);
    }
    return text_format_alloc(
        "no event has the folder %s, so its hooks never run; see baton-events(7)", path);
}

int hook_folders_find_stray(
    const struct config *config, const char *policy_file, hook_folders_found_fn *found, void *arg)
{
    struct dirent **entry = NULL;
    int n = scandir(config->hooks_directory, &entry, NULL, alphasort), count = 0;

    for (int i = 0; i < n; i++) {
        char *text = check_folder(config, policy_file, entry[i]->d_name);

        if (text != NULL) {
            found(arg, entry[i]->d_name, text);
            count++;
        }
        free(text);
        free(entry[i]);
    }
    free(entry);
    return count;
}

/* ---- Hooks that can't be run ---- */

static int report_broken(const char *path, hook_folders_mistake_fn *found, void *arg)
{
    struct hooks_folder folder;
    int count = 0;

    hooks_scan_directory(path, &folder);
    for (int i = 0; i < folder.n; i++) {
        if (folder.file[i].state == HOOKS_BROKEN) {
            char *file = text_format_alloc("%s/%s", path, folder.file[i].name);
            char *text = text_format_alloc("the hook can't be run: %s", folder.file[i].why);

            found(arg, file, 1, text);
            count++;
            free(text);
            free(file);
        }
    }
    hooks_folder_fini(&folder);
    return count;
}

int hook_folders_find_broken(const char *directory, hook_folders_mistake_fn *found, void *arg)
{
    struct dirent **entry = NULL;
    int n = scandir(directory, &entry, NULL, alphasort), count = 0;

    for (int i = 0; i < n; i++) {
        char path[PATH_MAX];

        if (fnmatch("*.d", entry[i]->d_name, FNM_PERIOD) == 0) {
            snprintf(path, sizeof path, "%s/%s", directory, entry[i]->d_name);
            count += report_broken(path, found, arg);
        }
        free(entry[i]);
    }
    free(entry);
    return count;
}

/* ---- The settings of the supplied hooks ---- */

struct settings_search {
    const struct config *config;
    json_t *reported; /* the mistakes as keys, because a hook is linked into many folders */
    hook_folders_settings_fn *found;
    void *arg;
};

static void report_settings(struct settings_search *search, const char *path)
{
    struct hooks_folder folder;

    hooks_scan_directory(path, &folder);
    for (int i = 0; i < folder.n; i++) {
        struct baton_error mistake;

        if (folder.file[i].state == HOOKS_ON &&
            hook_settings_check(search->config, path, folder.file[i].name, &mistake) != BATON_OK &&
            json_object_get(search->reported, mistake.text) == NULL) {
            json_object_set_new_nocheck(search->reported, mistake.text, json_true());
            search->found(search->arg, &mistake);
        }
    }
    hooks_folder_fini(&folder);
}

void hook_folders_check_settings(
    const struct config *config, hook_folders_settings_fn *found, void *arg)
{
    struct settings_search search = {config, json_object(), found, arg};
    struct dirent **entry = NULL;
    int n = scandir(config->hooks_directory, &entry, NULL, alphasort);

    for (int i = 0; i < n; i++) {
        char path[PATH_MAX];

        if (fnmatch("*.d", entry[i]->d_name, FNM_PERIOD) == 0) {
            snprintf(path, sizeof path, "%s/%s", config->hooks_directory, entry[i]->d_name);
            report_settings(&search, path);
        }
        free(entry[i]);
    }
    free(entry);
    json_decref(search.reported);
}

/* ---- The variables in a shell script ---- */

#define SCRIPT_MAX 65536

/* As in baton-events(7). */
#define VARIABLES                                                                                  \
    "EVENT|GROUP|EPOCH|TIME|NODE|ADDRESS|ACTIVE_NODE|OLD_NODE|NEW_NODE|MOVE|RESULT|BLOCKED|FROM|"  \
    "TO|UNTIL|WHY|HEADLINE|TEST|STATE|FLOATING|FLOATING_ALL|INTERFACE|SHARE"
#define MOVES   "failover|failback|move|start|restore|remediation|evict"
#define RESULTS "completed|cancelled|failed"

/* A use of a variable; and the plain word, if `[` compares the variable with one. */
#define USE "\\$\\{?(BATON_[A-Z0-9_]+)\\}?(\"? [!=]?= [\"']?([a-z-]+)[\"']? +])?"

static bool matches(const char *text, const char *pattern)
{
    regex_t regex;
    bool found = false;

    if (regcomp(&regex, pattern, REG_EXTENDED | REG_NEWLINE | REG_NOSUB) == 0) {
        found = regexec(&regex, text, 0, NULL, 0) == 0;
        regfree(&regex);
    }
    return found;
}

/* Returns the warning for a use of a variable, which the caller frees; or NULL. */
static char *check_use(const char *script, const char *name, const char *value)
{
    const char *values = strcmp(name, "BATON_MOVE") == 0 ? MOVES : RESULTS;
    char pattern[256];

    /* The script may set the variable itself, give it a default, or read another file. */
    snprintf(
        pattern, sizeof pattern, "(^|[^${])%s|%s:?[-=+]|(^|[;&| \t])(\\.|source) ", name, name);
    if (!matches(name, "^BATON_(" VARIABLES ")$") && !matches(script, pattern)) {
        return text_format_alloc("no hook gets the variable %s; see baton-events(7)", name);
    }
    snprintf(pattern, sizeof pattern, "^(%s)?$", values);
    if (matches(name, "^BATON_(MOVE|RESULT)$") && !matches(value, pattern)) {
        return text_format_alloc("%s is never \"%s\"; its values are %s", name, value, values);
    }
    return NULL;
}

static void copy_part(const char *text, regmatch_t part, char *copy, size_t size)
{
    snprintf(copy, size, "%.*s", part.rm_eo - part.rm_so, part.rm_so < 0 ? "" : text + part.rm_so);
}

static int check_script(const char *path, hook_folders_mistake_fn *found, void *arg)
{
    char *script = text_file_load(path, (struct text_file_options){.max = SCRIPT_MAX}, NULL);
    char name[64], value[64];
    int line = 1, count = 0;
    regmatch_t part[5];
    regex_t token; /* a comment, the end of a line, or a use */

    if (script == NULL || !matches(script, "^#!.*[/ ](ba|da)?sh( |$)") ||
        regcomp(&token, "(^|[ \t])#.*|\n|" USE, REG_EXTENDED | REG_NEWLINE) != 0) {
        free(script);
        return 0;
    }
    for (const char *at = script; regexec(&token, at, 5, part, 0) == 0; at += part[0].rm_eo) {
        line += at[part[0].rm_so] == '\n';
        copy_part(at, part[2], name, sizeof name);
        copy_part(at, part[4], value, sizeof value);
        char *text = name[0] != '\0' ? check_use(script, name, value) : NULL;

        if (text != NULL) {
            found(arg, path, line, text);
            count++;
        }
        free(text);
    }
    regfree(&token);
    free(script);
    return count;
}

int hook_folders_find_mistakes(const char *directory, hook_folders_mistake_fn *found, void *arg)
{
    int count = 0;

    for (size_t i = 0; i < hooks_n_events; i++) {
        struct hooks_folder folder;
        char path[PATH_MAX];

        snprintf(path, sizeof path, "%s/%s.d", directory, hooks_events[i].name);
        hooks_scan_directory(path, &folder);
        for (int k = 0; k < folder.n; k++) {
            char *file = text_format_alloc("%s/%s", path, folder.file[k].name);

            count += folder.file[k].state == HOOKS_ON ? check_script(file, found, arg) : 0;
            free(file);
        }
        hooks_folder_fini(&folder);
    }
    return count;
}
