/* Finds hook folders that no event has, so that their programs never run, and mistakes in the hooks
 * of the other folders. The functions block. */
#pragma once

#include "config/config.h"

/* `folder` is a name such as "before_move.d", and `text` a complete warning. */
typedef void hook_folders_found_fn(void *arg, const char *folder, const char *text);

/* Calls `found` for each folder with hooks whose event neither Baton nor a policy has, and returns
 * their number. `policy_file` is a further policy that may name an event, or NULL. */
int hook_folders_find_stray(
    const struct config *config, const char *policy_file, hook_folders_found_fn *found, void *arg);

typedef void hook_folders_mistake_fn(void *arg, const char *file, int line, const char *text);

/* Calls `found` for each variable or value in a shell script that Baton never gives a hook, and
 * returns their number. */
int hook_folders_find_mistakes(const char *directory, hook_folders_mistake_fn *found, void *arg);

/* Calls `found` for each hook that Baton refuses for its encoding or its #! line, and returns their
 * number. */
int hook_folders_find_broken(const char *directory, hook_folders_mistake_fn *found, void *arg);

typedef void hook_folders_settings_fn(void *arg, const struct baton_error *mistake);

/* Calls `found` once for each result of hook_settings_check for an enabled hook. */
void hook_folders_check_settings(
    const struct config *config, hook_folders_settings_fn *found, void *arg);
