/* Reading what a program writes to its terminal, from the master's side. */
#ifndef BATON_TESTS_TERMINAL_H
#define BATON_TESTS_TERMINAL_H

#include <errno.h>
#include <unistd.h>

/* As read(2), also of a pipe or a file; not above 0 only after the last byte.
 *
 * A terminal whose other side has closed says EIO. Linux looks for bytes first and at the other
 * side then, so it says EIO too early if the program writes and ends between the two. A read that
 * begins after the end has no such gap. */
static inline ssize_t terminal_read(int fd, char *into, size_t size)
{
    ssize_t n = read(fd, into, size);

    return n < 0 && errno == EIO ? read(fd, into, size) : n;
}

#endif
