/* Recognises a journal that was put back from a copy, which may be older than what has happened on
 * the nodes.
 *
 * The journal stores when an empty file beside it, the seal, was created. No program can copy that,
 * and the seal is replaced at each start, with each grant, and soon after any other record. So an
 * outdated copy of the journal or of its directory fits no seal. Two names are used in turn, so
 * that the journal fits at every instant of a renewal. Version 3.3 has no seal: its journal is a
 * copy if the file is younger than its records.
 *
 * A snapshot of the whole file system keeps both files as they were, and is not recognised. Nor are
 * files that were moved away and back. A `touch` of the seal counts as a restore. A chown or chmod
 * does so only on a file system without birth times. */
#pragma once

#include "live/journal/store.h"

/* Marks the journal as restored if it does not fit its seal, and then sets `*is_restored`. */
enum baton_err seal_check(struct store *store, bool *is_restored, struct baton_error *error);

/* Replaces the seal. After a failure, the journal still fits the old one. */
bool seal_renew(struct store *store);

/* Gets the highest row id at the last restore; 0 if the journal was never restored. */
enum baton_err seal_read_restored_id(struct store *store, int64_t *id, struct baton_error *error);

/* Checks the journal `file`, which nobody else may have open, and makes it fit no seal. */
enum baton_err seal_break(const char *file, struct baton_error *error);
