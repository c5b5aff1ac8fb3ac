/* The stop list: how the guardian stops the resources of one group. See lua/os/stop_list.lua.
 *
 * It is a text that begins with header lines, in the order of a stop:
 *
 *   #resource THING            a resource, by the simulator's name for it
 *   #disk THING                the same for a disk
 *   #address CIDR INTERFACE    the guardian removes this address itself
 *   #share PATH                the resources write to this share
 *   #ports COUNT               a listener on one of so many ports makes the stop fail
 *
 * The rest is a script for /bin/sh, or empty if the group has only addresses. Its argument is
 * "stop", "kill" or "sync", and it exits with 0 if the result is proven.
 *
 * No function here allocates memory. */
#ifndef BATON_BASE_STOP_LIST_H
#define BATON_BASE_STOP_LIST_H

#include <stdbool.h>

#define STOP_LIST_MAX      (96 * 1024) /* bytes with the final 0; exec() takes 128 KiB a string */
#define STOP_LIST_RETRY_MS 3000        /* between two attempts of the guardian */

struct stop_list_line {
    char key[16], value[96]; /* truncated if they are longer */
};

/* Reads the header line at `*at` and advances `*at`. False: `*at` is the script. */
bool stop_list_read_line(const char **at, struct stop_list_line *line);

/* True if the header has a line with that key. */
bool stop_list_has(const char *list, const char *key);

/* Returns the script, which is a part of `list`. */
const char *stop_list_script(const char *list);

#endif
