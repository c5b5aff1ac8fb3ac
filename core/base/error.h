/* Error codes and error messages.
 *
 * A function that can fail returns `enum baton_err`, and may describe the failure in the caller's
 * `struct baton_error` (which may be NULL). The message states what went wrong, where (file and
 * line, node and step) and what to do. Only the function that handles an error logs it; a function
 * that passes the error on does not. */
#pragma once

#include <stdarg.h>

enum [[nodiscard]] baton_err {
    BATON_OK = 0,
    BATON_REFUSED,   /* the request is valid, but not allowed in the current state */
    BATON_INVALID,   /* invalid configuration, policy or request */
    BATON_NOT_FOUND, /* the group, node or file does not exist */
    BATON_ELSEWHERE, /* the group exists, but another controller manages it */
    BATON_IO,        /* a disk, the network or a child process failed */
    BATON_TIMEOUT,   /* a deadline passed */
    BATON_LIMIT,     /* a limit was reached: memory, instruction budget, queue length */
    BATON_BUG,       /* an internal invariant was violated */
    BATON_ALREADY,   /* the requested state exists, so nothing was done; a success for users */
};

#define BATON_ERROR_TEXT_MAX 2048

struct baton_error {
    enum baton_err code;
    char text[BATON_ERROR_TEXT_MAX]; /* NUL-terminated message; empty if nothing failed */
};

/* Fills `error` (may be NULL) and returns `code`, so that a failing function can end in `return
 * baton_fail(error, BATON_INVALID, "%s:%d: …", file, line)`. Truncates a long message. */
enum baton_err baton_fail(struct baton_error *error, enum baton_err code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Like baton_fail, for a caller that does not return the code. */
#define baton_set_error(...) ((void)baton_fail(__VA_ARGS__))

/* Shows clang's analyzer, which sees one file at a time, that baton_fail returns `code`. */
#ifdef __clang_analyzer__
#define baton_fail(error, code, ...) ((void)(baton_fail)(error, code, __VA_ARGS__), (code))
#endif

/* Returns the error code's name for logs and JSON: "refused", "invalid", … Never NULL. */
const char *baton_err_name(enum baton_err code);
