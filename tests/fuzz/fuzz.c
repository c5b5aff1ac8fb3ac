#include "fuzz.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

void fuzz_fail(const char *file, int line, const char *what)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, what);
    abort();
}

char *fuzz_text(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);

    fuzz_assert(text != NULL);
    if (size > 0) {
        memcpy(text, data, size);
    }
    text[size] = '\0';
    return text;
}

const char *fuzz_file(const uint8_t *data, size_t size)
{
    int fd = memfd_create("input", MFD_CLOEXEC);
    size_t done = 0;

    fuzz_assert(fd >= 0 && fchmod(fd, 0600) == 0);
    while (done < size) {
        ssize_t some = write(fd, data + done, size - done);

        fuzz_assert(some > 0);
        done += (size_t)some;
    }
    fuzz_assert(dup3(fd, FUZZ_FD, O_CLOEXEC) == FUZZ_FD);
    close(fd);
    return FUZZ_FILE;
}

static char directory[64];

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *at)
{
    (void)status;
    (void)kind;
    (void)at;
    return remove(path);
}

static void remove_directory(void)
{
    nftw(directory, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

const char *fuzz_directory(void)
{
    const char *tmp = getenv("TMPDIR");

    if (directory[0] == '\0') {
        snprintf(directory, sizeof directory, "%.40s/fuzz-XXXXXX", tmp != NULL ? tmp : "/tmp");
        fuzz_assert(mkdtemp(directory) != NULL);
        atexit(remove_directory);
    }
    return directory;
}

bool fuzz_line(struct fuzz_bytes *rest, struct fuzz_bytes *line)
{
    const uint8_t *end = rest->size > 0 ? memchr(rest->data, '\n', rest->size) : NULL;

    if (rest->size == 0) {
        return false;
    }
    line->data = rest->data;
    line->size = end != NULL ? (size_t)(end - rest->data) : rest->size;
    rest->data += line->size + (end != NULL);
    rest->size -= line->size + (end != NULL);
    return true;
}
