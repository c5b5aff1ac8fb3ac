#include "system/input/text_file.h"

#include "base/bom.h"
#include "base/text.h"
#include "system/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KIB ((size_t)1024)
#define MIB (KIB * KIB)

void text_file_wipe(struct text_file *file)
{
    if (file->text != NULL) {
        explicit_bzero(file->text, file->len);
    }
    free(file->text);
    file->text = NULL;
    file->len = 0;
}

__attribute__((format(printf, 2, 3))) static void refuse(
    struct text_file *file, const char *format, ...)
{
    TEXT_FORMAT_ARGUMENTS(file->why, sizeof file->why, format);
    text_file_wipe(file);
}

static enum baton_err refuse_errno(struct text_file *file)
{
    int error = errno;

    refuse(file, "can't be read: %s", strerror(error));
    return error == ENOENT ? BATON_NOT_FOUND : BATON_IO;
}

static enum baton_err refuse_size(struct text_file *file, size_t max)
{
    if (max % MIB == 0) {
        refuse(file, "is larger than %zu MiB; is it the right file?", max / MIB);
    } else {
        refuse(file, "is larger than %zu bytes; is it the right file?", max);
    }
    return BATON_LIMIT;
}

/* Tries one byte more than expected, to detect a file that is growing or a pipe with too much. */
static enum baton_err read_bytes(int fd, size_t max, struct text_file *file)
{
    bool is_regular = S_ISREG(file->status.st_mode);
    size_t expected = is_regular ? (size_t)file->status.st_size : max;

    if (expected > max) {
        return refuse_size(file, max);
    }
    file->text = malloc(expected + 1);
    while (file->len <= expected) {
        ssize_t got = read(fd, file->text + file->len, expected + 1 - file->len);

        if (got == 0) {
            file->text[file->len] = '\0';
            return BATON_OK;
        }
        if (got < 0) {
            return refuse_errno(file);
        }
        file->len += (size_t)got;
    }
    if (!is_regular) {
        return refuse_size(file, max);
    }
    refuse(file, "has changed while it was read");
    return BATON_IO;
}

static int count_lines(const char *text, const char *end)
{
    int line = 1;

    for (; text < end; text++) {
        line += *text == '\n';
    }
    return line;
}

static enum baton_err check_utf8(struct text_file *file)
{
    char *rest = file->text, decoded[16 * KIB];
    size_t left = file->len, result;
    iconv_t decoder;

    /* NUL is valid UTF-8, but would end the text. UTF-16 has one in each ASCII character. */
    if (strlen(file->text) != file->len) {
        refuse(file, "is UTF-16, or not text; save it as UTF-8");
        return BATON_INVALID;
    }
    decoder = iconv_open("WCHAR_T", "UTF-8");
    if ((intptr_t)decoder == -1) {
        return refuse_errno(file);
    }
    do {
        char *end = decoded;
        size_t room = sizeof decoded;

        result = iconv(decoder, &rest, &left, &end, &room);
    } while (result == (size_t)-1 && errno == E2BIG);
    iconv_close(decoder);
    explicit_bzero(decoded, sizeof decoded);
    if (left > 0) {
        refuse(file, "line %d is not UTF-8; save the file as UTF-8", count_lines(file->text, rest));
        return BATON_INVALID;
    }
    return BATON_OK;
}

static void clean_text(struct text_file *file)
{
    size_t old_len = file->len;
    char *to = file->text;

    for (const char *from = bom_skip(file->text, &file->len); *from != '\0'; from++) {
        if (from[0] != '\r' || from[1] != '\n') {
            *to++ = *from;
        }
    }
    file->len = (size_t)(to - file->text);
    explicit_bzero(to, old_len - file->len);
}

enum baton_err text_file_read_fd(int fd, struct text_file_options options, struct text_file *out)
{
    enum baton_err err;

    *out = (struct text_file){0};
    if (fd < 0 || fstat(fd, &out->status) != 0) {
        return refuse_errno(out);
    }
    if (S_ISDIR(out->status.st_mode)) {
        refuse(out, "is a directory, not a regular file");
        return BATON_INVALID;
    }
    if (!S_ISREG(out->status.st_mode) && !options.allows_pipe) {
        refuse(out, "is not a regular file");
        return BATON_INVALID;
    }
    err = read_bytes(fd, options.max, out);
    if (err == BATON_OK && options.form != TEXT_FILE_BYTES) {
        err = check_utf8(out);
    }
    if (err == BATON_OK && options.form == TEXT_FILE_CLEAN) {
        clean_text(out);
    }
    return err;
}

enum baton_err text_file_read(
    const char *path, struct text_file_options options, struct text_file *out)
{
    /* Without O_NONBLOCK, opening a FIFO waits for its writer. */
    int flags = O_RDONLY | O_CLOEXEC | O_NOCTTY | (options.allows_pipe ? 0 : O_NONBLOCK);
    struct owner_saved saved = {0};
    int fd = !options.as_owner || owner_impersonate(path, &saved) ? open(path, flags) : -1;
    enum baton_err err;

    owner_restore(&saved);
    err = text_file_read_fd(fd, options, out);
    if (fd >= 0) {
        close(fd);
    }
    return err;
}

char *text_file_load(const char *path, struct text_file_options options, struct baton_error *error)
{
    struct text_file file;
    enum baton_err err = text_file_read(path, options, &file);

    if (err != BATON_OK) {
        baton_set_error(error, err, "%s: %s", path, file.why);
    }
    return file.text;
}
