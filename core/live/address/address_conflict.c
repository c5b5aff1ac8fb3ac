/* Implements WORLD_ADDRESS_UNIQUE, which checks whether another machine uses an IP address.
 *
 * The local node sends an ARP probe (RFC 5227, 2.1.1) or a neighbour solicitation (RFC 4861, 7.2.2)
 * and listens for a second. On other nodes node.sh does the same. Only a reply from a foreign MAC
 * address is a conflict; every error is WORLD_UNKNOWN. */
#include "live/request.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CONFLICT_LISTEN_S 1
#define CONFLICT_MAC_TEXT 17 /* length of a MAC address as text: "02:00:00:00:00:01" */

struct conflict {
    struct live_request head;
    char text[INET6_ADDRSTRLEN];
    int family;
    unsigned char ip[sizeof(struct in6_addr)];
    int fd;                /* raw ARP or ICMPv6 socket; -1: not open */
    struct ifaddrs *links; /* network interfaces of the local node */
    struct event *readable, *timer;
};

/* An IPv6 neighbour solicitation or advertisement; both have the same layout. */
struct ndp_message {
    struct nd_neighbor_solicit head;
    struct nd_opt_hdr option;
    unsigned char mac[ETH_ALEN];
};

static void report_no_conflict(struct conflict *conflict)
{
    live_request_end_printf(
        &conflict->head, WORLD_OK, -1, "no other machine answers for %s", conflict->text);
}

static void report_conflict(struct conflict *conflict, const char *mac)
{
    char detail[128];
    struct world_result result = {
        .outcome = WORLD_FAIL,
        .code = -1,
        .detail = detail,
        .out = mac,
        .out_len = CONFLICT_MAC_TEXT,
    };

    snprintf(detail, sizeof detail, "%.*s answers for %s", CONFLICT_MAC_TEXT, mac, conflict->text);
    live_request_end(&conflict->head, &result);
}

/* Returns the Ethernet interface that has `index` or `mac` (which may be NULL), or NULL. */
static const struct sockaddr_ll *find_interface(
    const struct conflict *conflict, int index, const unsigned char *mac)
{
    for (const struct ifaddrs *each = conflict->links; each != NULL; each = each->ifa_next) {
        const struct sockaddr_ll *link = (const struct sockaddr_ll *)each->ifa_addr;

        if (link != NULL && link->sll_family == AF_PACKET && link->sll_hatype == ARPHRD_ETHER &&
            (link->sll_ifindex == index ||
             (mac != NULL && memcmp(link->sll_addr, mac, ETH_ALEN) == 0))) {
            return link;
        }
    }
    return NULL;
}

static bool send_arp_probe(struct conflict *conflict, const struct sockaddr_ll *link)
{
    struct sockaddr_ll to = *link;
    struct ether_arp arp = {
        .ea_hdr = {
            htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof arp.arp_tpa,
            htons(ARPOP_REQUEST)}};

    memcpy(arp.arp_sha, link->sll_addr, ETH_ALEN);
    memcpy(arp.arp_tpa, conflict->ip, sizeof arp.arp_tpa);
    to.sll_protocol = htons(ETH_P_ARP);
    memset(to.sll_addr, 0xff, ETH_ALEN);
    conflict->fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    return conflict->fd >= 0 && bind(conflict->fd, (struct sockaddr *)&to, sizeof to) == 0 &&
           sendto(conflict->fd, &arp, sizeof arp, 0, (struct sockaddr *)&to, sizeof to) > 0;
}

static bool send_neighbour_solicitation(struct conflict *conflict, const struct sockaddr_ll *link)
{
    struct sockaddr_in6 to = {
        .sin6_family = AF_INET6, .sin6_scope_id = (uint32_t)link->sll_ifindex};
    struct ndp_message message = {
        .head.nd_ns_type = ND_NEIGHBOR_SOLICIT, .option = {ND_OPT_SOURCE_LINKADDR, 1}};
    char name[IF_NAMESIZE] = "";
    int hops = 255; /* receivers drop any other hop limit (RFC 4861, 7.1.1) */
    int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);

    conflict->fd = fd;
    memcpy(&message.head.nd_ns_target, conflict->ip, sizeof conflict->ip);
    memcpy(message.mac, link->sll_addr, ETH_ALEN);
    inet_pton(AF_INET6, "ff02::1:ff00:0", &to.sin6_addr); /* solicited-node multicast group */
    memcpy(to.sin6_addr.s6_addr + 13, conflict->ip + 13, 3);
    return fd >= 0 && if_indextoname(to.sin6_scope_id, name) != NULL &&
           setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, name, sizeof name) == 0 &&
           setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops) == 0 &&
           sendto(fd, &message, sizeof message, 0, (struct sockaddr *)&to, sizeof to) > 0;
}

/* Reads one packet. Returns true, and the sender's `mac`, if it is a reply for the probed IP. */
static bool read_reply(const struct conflict *conflict, unsigned char mac[ETH_ALEN])
{
    struct ether_arp arp = {0};
    struct ndp_message ndp = {0};
    bool is_reply;

    if (conflict->family == AF_INET) {
        is_reply = recv(conflict->fd, &arp, sizeof arp, 0) == (ssize_t)sizeof arp &&
                   arp.arp_op == htons(ARPOP_REPLY) &&
                   memcmp(arp.arp_spa, conflict->ip, sizeof arp.arp_spa) == 0;
    } else {
        is_reply = recv(conflict->fd, &ndp, sizeof ndp, 0) == (ssize_t)sizeof ndp &&
                   ndp.head.nd_ns_type == ND_NEIGHBOR_ADVERT &&
                   ndp.option.nd_opt_type == ND_OPT_TARGET_LINKADDR &&
                   memcmp(&ndp.head.nd_ns_target, conflict->ip, sizeof conflict->ip) == 0;
    }
    memcpy(mac, conflict->family == AF_INET ? arp.arp_sha : ndp.mac, ETH_ALEN);
    return is_reply;
}

/* Handles a reply or the timeout. Replies from the node's own interfaces are ignored; they arrive
 * by multicast loopback, or if two interfaces are on one network. */
static void on_socket_event(evutil_socket_t fd, short what, void *arg)
{
    struct conflict *conflict = arg;
    unsigned char m[ETH_ALEN];
    char mac[CONFLICT_MAC_TEXT + 1];

    (void)fd;
    if ((what & EV_TIMEOUT) != 0) {
        report_no_conflict(conflict);
    } else if (read_reply(conflict, m) && find_interface(conflict, 0, m) == NULL) {
        snprintf(
            mac, sizeof mac, "%02x:%02x:%02x:%02x:%02x:%02x", m[0], m[1], m[2], m[3], m[4], m[5]);
        report_conflict(conflict, mac);
    }
}

static bool has_carrier(const struct conflict *conflict, const char *interface)
{
    for (const struct ifaddrs *link = conflict->links; link != NULL; link = link->ifa_next) {
        if (strcmp(link->ifa_name, interface) == 0) {
            return (link->ifa_flags & IFF_RUNNING) != 0;
        }
    }
    return true; /* An alias such as eth0:1 has no link entry of its own. */
}

static bool start_probe(
    struct conflict *conflict, const char *interface, char *why, size_t why_size)
{
    struct event_base *base = conflict->head.live->base;
    const struct sockaddr_ll *link = NULL;

    if (getifaddrs(&conflict->links) == 0) {
        link = find_interface(conflict, (int)if_nametoindex(interface), NULL);
    }
    if (link == NULL) {
        snprintf(why, why_size, "this host has no Ethernet interface %.100s", interface);
        return false;
    }
    if (!has_carrier(conflict, interface)) {
        snprintf(
            why, why_size, "can't check for an address conflict on %s: it has no carrier",
            interface);
        return false;
    }
    if (!(conflict->family == AF_INET ? send_arp_probe
                                      : send_neighbour_solicitation)(conflict, link)) {
        snprintf(
            why, why_size, "can't check for an address conflict on %s: %s", interface,
            strerror(errno));
        return false;
    }
    conflict->readable =
        event_new(base, conflict->fd, EV_READ | EV_PERSIST, on_socket_event, conflict);
    conflict->timer = evtimer_new(base, on_socket_event, conflict);
    event_add(conflict->readable, NULL);
    event_add(conflict->timer, &(struct timeval){CONFLICT_LISTEN_S, 0});
    return true;
}

static bool conflict_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct conflict *conflict = (struct conflict *)request;
    const char *address = wanted->u.address.address;

    conflict->fd = -1;
    snprintf(conflict->text, sizeof conflict->text, "%.*s", (int)strcspn(address, "/"), address);
    conflict->family = strchr(conflict->text, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(conflict->family, conflict->text, conflict->ip) != 1) {
        snprintf(why, why_size, "\"%.100s\" is not an address", address);
        return false;
    }
    return start_probe(conflict, wanted->u.address.interface, why, why_size);
}

static void conflict_stop(struct live_request *request)
{
    struct conflict *conflict = (struct conflict *)request;

    if (conflict->readable != NULL) {
        event_free(conflict->readable);
        event_free(conflict->timer);
    }
    if (conflict->fd >= 0) {
        close(conflict->fd);
    }
    if (conflict->links != NULL) {
        freeifaddrs(conflict->links);
    }
}

const struct live_kind live_kind_address_conflict = {
    .size = sizeof(struct conflict),
    .start = conflict_start,
    .stop = conflict_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
};
