/* Collects all errors in a configuration, each with its file and line. */
#pragma once

#include "base/error.h"

#include <stdbool.h>

#define REPORT_MAX 20 /* further errors are counted, but not stored */

struct report_item {
    char *file, *text;
    int line, order, rank; /* sort keys of an error: its line, insertion order and file's rank */
};

struct report {
    struct report_item item[REPORT_MAX];
    int count, more;
    enum baton_err code; /* code of the first error */
    /* True if a daemon will use the configuration: its files' parent directories are checked
     * too. */
    bool check_trust;
    struct snapshot *snapshot; /* that of the configuration, or NULL */
    void *checked_files;       /* their paths, for tsearch(3) */
};

/* Adds an error, shown as "file:line: text"; a line of 0 is omitted. */
void report_add_error(
    struct report *report, enum baton_err code, const char *file, int line, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* Returns true the first time that it gets `path`, as thousands of nodes may name one file. */
bool report_add_checked_file(struct report *report, const char *path);

/* Joins as many errors as fit into `error`, sorted by location. Returns BATON_OK if none. */
enum baton_err report_join_errors(struct report *report, struct baton_error *error);

/* Frees the errors, whether or not report_join_errors was called. */
void report_fini(struct report *report);
