/* Rewrites path prefixes in a service's files, and preserves everything else byte for byte.
 *
 * The file is streamed in chunks of any size, in constant memory. Prefixes are matched in XML text,
 * CDATA and attribute values, and in JSON strings; never in comments, names or processing
 * instructions. A match covers whole names, ignoring slash style and, in Windows paths, case:
 * "E:\Mail" matches in "e:/mail/Domains", but not in "E:\Mail2" or "E:\Mail 2". The rest of the
 * path keeps its slashes, unless `to` uses only one kind, which is then used throughout. XML
 * references and JSON escapes are decoded for matching, and written where the replacement needs
 * them. Rewriting is idempotent: if `to` is below `from` or equal to it, paths that start with `to`
 * are unchanged.
 *
 * Encodings: UTF-8 with or without a BOM, UTF-16 with a BOM, US-ASCII, and the single-byte Windows,
 * ISO 8859 and DOS encodings if an XML declaration names them. Encoding, BOM, line endings and
 * comments are preserved.
 *
 * Errors, reported with the line number: a DOCTYPE (hence no custom or external entities),
 * malformed or truncated input, bytes that are invalid in the encoding, a `to` that the encoding
 * can't represent, and other encodings. This module does no I/O. */
#ifndef BATON_MIGRATE_REWRITE_REWRITE_H
#define BATON_MIGRATE_REWRITE_REWRITE_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct rewrite;

enum rewrite_format {
    REWRITE_AUTO = 0, /* XML if the first non-blank character is '<', else JSON */
    REWRITE_XML,
    REWRITE_JSON
};

struct rewrite_rule { /* replaces the path prefix `from` by `to`; the longest match wins */
    const char *from, *to;
};

struct rewrite_count {
    int64_t replaced, bytes_in, bytes_out;
    char sha256_in[65], sha256_out[65];
};

/* Receives output. If it returns false, rewrite_feed and rewrite_finish_input fail with BATON_IO.
 */
typedef bool rewrite_sink_fn(void *arg, const char *bytes, size_t len);

/* Creates a rewriter with a copy of the rules. An empty or non-UTF-8 rule is BATON_INVALID. */
enum baton_err rewrite_new(
    const struct rewrite_rule *rules, int n_rules, enum rewrite_format format,
    rewrite_sink_fn *sink, void *arg, struct rewrite **out, struct baton_error *error);
/* Feeds a chunk of input. An error is final; its text names the line, but not the file. */
enum baton_err rewrite_feed(
    struct rewrite *rewrite, const char *bytes, size_t len, struct baton_error *error);
enum baton_err rewrite_finish_input(
    struct rewrite *rewrite, struct rewrite_count *count, struct baton_error *error);
void rewrite_free(struct rewrite *rewrite);

#define REWRITE_DRIVE_MAX 512 /* bytes including the NUL; a longer path is truncated */

/* Receives an absolute Windows path ("D:\Mail\Domains") or Linux path, in UTF-8. */
typedef void rewrite_drive_fn(void *arg, const char *path);

/* Registers a callback for each absolute path that no rule matches. A rule from a path to itself
 * suppresses the report. Must be called before the first chunk is fed. */
void rewrite_set_unmatched_path_callback(
    struct rewrite *rewrite, bool linux_paths, rewrite_drive_fn *on_path, void *arg);

/* ---- failoverConfig.xml ------------------------------------------------------------------ */

struct failover_settings { /* contents of failoverConfig.xml; NULL: missing or unchanged */
    char *shared_system_files_path, *failover_ip_address;
    int is_enabled; /* 1: True, 0: False, -1: missing, or not to be changed */
};

/* Reads the settings of SmarterMail's failoverConfig.xml, at any depth and in any namespace. A
 * duplicate is an error. Strings are malloc'd. */
enum baton_err failover_config_read(
    const char *text, size_t len, struct failover_settings *out, struct baton_error *error);
void failover_config_fini(struct failover_settings *settings);

/* Stores in `*out` a malloc'd copy of `text` in which only the given settings are changed. A
 * missing setting is added at the end of the root element; an empty `text` yields a new file. */
enum baton_err failover_config_set_xml_values(
    const char *text, size_t len, const struct failover_settings *settings, char **out,
    size_t *out_len, struct baton_error *error);

#endif
