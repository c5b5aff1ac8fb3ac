/* The one reader of whole files: configuration, policies, scenarios, secrets and Baton's own state.
 *
 * Text is UTF-8. Any other encoding is refused with its cause, and never guessed. The functions
 * block. They leave no copy of the content in memory, so the file may be a secret. */
#pragma once

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

enum text_file_form {
    TEXT_FILE_CLEAN,    /* without a byte order mark, and with LF in place of CRLF */
    TEXT_FILE_VERBATIM, /* as on disk: for a file that Baton edits, or that another program reads */
    TEXT_FILE_BYTES,    /* as on disk, and unchecked: for a library that decodes the file itself */
};

struct text_file_options {
    size_t max; /* in bytes; a larger regular file is refused without being read */
    enum text_file_form form;
    bool as_owner;    /* open the file with the rights of its owner; see system/owner.h */
    bool allows_pipe; /* also accept a pipe or a device, and wait for its end */
};

struct text_file {
    char *text; /* ends with a NUL; NULL after a failure. The caller frees it with free(). */
    size_t len;
    struct stat status;
    char why[160]; /* cause of a failure, to follow the path: "is not a regular file" */
};

/* Reads a file into `out`. Fails with BATON_NOT_FOUND, BATON_IO, BATON_LIMIT, or BATON_INVALID if
 * the file is not regular or not text. */
enum baton_err text_file_read(
    const char *path, struct text_file_options options, struct text_file *out);

/* Like text_file_read, for a file that the caller has opened, and closes. */
enum baton_err text_file_read_fd(int fd, struct text_file_options options, struct text_file *out);

/* Like text_file_read, but returns only the text; or NULL, with "PATH: cause" in `error`. */
char *text_file_load(const char *path, struct text_file_options options, struct baton_error *error);

/* Overwrites the text of a secret file, and frees it. */
void text_file_wipe(struct text_file *file);
