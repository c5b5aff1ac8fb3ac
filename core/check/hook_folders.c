#include "check/hook_folders.h"

#include "base/names.h"
#include "base/text.h"
#include "check/loader.h"
#include "live/exec/hooks.h"

#include <dirent.h>
#include <limits.h>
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
