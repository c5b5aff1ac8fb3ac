/* Announces to the neighbours of an interface that an IP address has moved to this host.
 *
 * IPv4 uses ARP announcements (RFC 5227, 2.3), IPv6 unsolicited neighbour advertisements with the
 * override flag (RFC 4861, 7.2.6). Both are repeated in the background at growing intervals,
 * because a frame may be lost or a switch may still be learning. The repeats stop if the address
 * is removed from the interface. */
#ifndef BATON_LIVE_ADDRESS_ANNOUNCE_H
#define BATON_LIVE_ADDRESS_ANNOUNCE_H

#include <event2/event.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

struct announcer; /* repeats the ARP and IPv6 announcements of moved IP addresses */

struct announcer *announcer_new(struct event_base *base);
void announcer_free(struct announcer *announcer);

/* Announces `address`, a local IPv4 or IPv6 address of interface `index`, and schedules the
 * repeats, restarting any that are pending. Returns false with a message in `why` if the first
 * packet could not be sent; the repeats are still sent, unless the interface lacks the address. */
bool announce_address(
    struct announcer *announcer, int index, const struct sockaddr_storage *address, char *why,
    size_t why_size);

/* Cancels the pending announcements of an address that is about to be removed. */
void announce_cancel(
    struct announcer *announcer, int index, const struct sockaddr_storage *address);

#endif
