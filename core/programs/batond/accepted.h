/* The copy of the last accepted configuration, from which batond starts if it can't start from the
 * files.
 *
 * The copy is in the state directory, so the daemon's user can write it. Therefore only a process
 * of the user who owns the copy reads it, and root reads only one that nobody else can replace.
 *
 * Broken files don't say where the state directory is, nor which user root must become. Unless both
 * are the defaults, a "start note" beside the configuration file says so. Root writes and trusts
 * only its own, before it drops its privileges. */
#pragma once

#include "config/config.h"

#include <jansson.h>

/* Saves the snapshot of a configuration. `guards`: a later start must release the nodes of the
 * groups that it lacks. Returns false and sets errno on failure, which keeps the old copy. */
bool accepted_save(const struct config *config, bool guards);
bool accepted_exists(const char *state_directory);
void accepted_remove(const char *state_directory);

/* Returns the copy as {"file","groups","files","public"}, or NULL. Without a copy, the error is
 * BATON_NOT_FOUND. */
json_t *accepted_read(const char *state_directory, struct baton_error *error);
/* Loads the configuration in a copy. `node`: see config_load_for_daemon. */
enum baton_err accepted_load(
    const json_t *copy, const char *state_directory, const char *node, struct config **out,
    struct baton_error *error);

/* Reads what version 3.3 has saved instead, which serves only to release removed groups. */
json_t *accepted_read_old(const char *state_directory);

/* A start makes none of a reload's comparisons. So a reload that refuses an edit because it would
 * hide a failure saves the snapshot_hash of the files, which accepted_check_refusal refuses too.
 * A NULL `why` removes that mark. */
void accepted_mark_refusal(const char *state_directory, const char *hash, const char *why);
enum baton_err accepted_check_refusal(const struct config *config, struct baton_error *error);

/* Returns the start note of a configuration file: {"file","state_directory"}, and "user",
 * "hooks_user" and "control_socket" if root must become a user. Without a note, the defaults. */
json_t *start_note_read(const char *config_file);
/* Returns the note that suits a configuration. */
json_t *start_note_new(const struct config *config, bool is_started_by_root);
/* Returns false if there is no place for the note that this user may write and would trust. */
bool start_note_save(const json_t *note);
