/* The stop list: how the guardian stops the resources of one group. See lua/os/stop_list.lua.
 *
 * A stop list is a text that begins with header lines, in the order in which resources stop:
 *
 *   #resource NAME             a resource, with its name in the simulator
 *   #disk NAME                 a disk resource, with its name in the simulator
 *   #address CIDR INTERFACE    the guardian removes this address itself
 *   #share PATH                the resources write to this share
 *   #ports COUNT               number of ports on which a remaining listener fails the stop
 *
 * The rest is a script for /bin/sh, or empty if the group has only addresses. Its argument is
 * "stop", "kill" or "sync", and it exits with 0 if the result is proven.
 *
 * No function here allocates memory. */
#ifndef BATON_BASE_STOP_LIST_H
#define BATON_BASE_STOP_LIST_H

#include <stdbool.h>

#define STOP_LIST_MAX      (96 * 1024) /* bytes with the NUL; exec() allows 128 KiB per argument */
#define STOP_LIST_RETRY_MS 3000 /* interval between the guardian's attempts to stop a group */

struct stop_list_line {
    char key[16], value[96]; /* longer keys and values are truncated */
};

/* Parses the stop script's header line at `*at` and advances `*at`; false after the last one. */
bool stop_list_read_header(const char **at, struct stop_list_line *line);

/* Returns true if the guardian's stop commands `list` have a header line with `key`. */
bool stop_list_has_key(const char *list, const char *key);

/* Returns a pointer to the shell script that follows the header of `list`. */
const char *stop_list_script(const char *list);

#endif
