/* Programs that speak ARP and IPv6 neighbour discovery on a node that is reached by ssh.
 *
 * They use perl, which every Debian and Ubuntu system has. Only without it do they fall back on
 * arping, ndptool and ndisc6. Three programs are called arping (iputils, BusyBox, Thomas Habets's),
 * and their options and exit codes differ, so no exit code of arping is ever interpreted.
 */
#ifndef BATON_LIVE_ADDRESS_NEIGHBOURS_H
#define BATON_LIVE_ADDRESS_NEIGHBOURS_H

#define NEIGHBOURS_TAKEN 3 /* an exit code of the script below; sudo and sh never use it */

/* The text of neighbours.pl. */
extern const char neighbours_perl[];

/* A shell script for root: $1 is an address, $2 an interface. It takes one or two seconds. If
 * another machine answers for the address, the script prints that machine's MAC address and exits
 * with NEIGHBOURS_TAKEN. Exit code 0: no other machine answered. Any other: it could not ask. The
 * caller frees the text. */
char *neighbours_conflict_script(void);

#endif
