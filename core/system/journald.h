/* Log lines with fields, so that `journalctl BATON_GROUP=mail` finds them.
 *
 * This is systemd's "Native Journal Protocol": one datagram a line. It uses libc alone and
 * allocates nothing, because the guardian may do no more.
 */
#ifndef BATON_SYSTEM_JOURNALD_H
#define BATON_SYSTEM_JOURNALD_H

#include <stdbool.h>

struct journald_line {
    int priority; /* as syslog's */
    const char *message;
    const char *group, *node, *event; /* NULL or "": the field is left out */
};

/* Did systemd connect this file descriptor to the journal? See JOURNAL_STREAM in systemd.exec(5).
 */
bool journald_is_behind(int fd);

/* Each text ends at its first newline. Blocks while journald does; false if it can't be reached. */
bool journald_send(const struct journald_line *line);

#endif
