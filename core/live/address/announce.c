#include "live/address/announce.h"

#include "live/util.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/event_struct.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utlist.h>

static const int repeat_delays_ms[] = {50, 200, 1000, 3000};

#define ANNOUNCE_REPEATS ((int)(sizeof repeat_delays_ms / sizeof repeat_delays_ms[0]))

struct announcement {
    struct announcer *announcer;
    int index;
    struct sockaddr_storage address;
    int sent; /* number of times that the ARP or IPv6 announcement was repeated */
    struct event timer;
    struct announcement *prev, *next;
};

struct announcer {
    struct event_base *base;
    int packet_fd; /* packet socket, kept open because closing takes 10 ms; -1: none yet */
    struct announcement *running;
};

static bool is_same_address(const struct sockaddr *a, const struct sockaddr_storage *b)
{
    if (a->sa_family != b->ss_family) {
        return false;
    }
    if (a->sa_family == AF_INET) {
        return ((const struct sockaddr_in *)a)->sin_addr.s_addr ==
               ((const struct sockaddr_in *)b)->sin_addr.s_addr;
    }
    return IN6_ARE_ADDR_EQUAL(
        &((const struct sockaddr_in6 *)a)->sin6_addr, &((const struct sockaddr_in6 *)b)->sin6_addr);
}

/* Returns true if the interface has the address. bind() is no test: ip_nonlocal_bind defeats it. */
static bool interface_has_address(int index, const struct sockaddr_storage *address)
{
    struct ifaddrs *all;
    bool found = false;

    if (getifaddrs(&all) != 0) {
        return false;
    }
    for (const struct ifaddrs *each = all; each != NULL && !found; each = each->ifa_next) {
        found = each->ifa_addr != NULL && is_same_address(each->ifa_addr, address) &&
                if_nametoindex(each->ifa_name) == (unsigned)index;
    }
    freeifaddrs(all);
    return found;
}

static bool get_mac_address(int fd, int index, unsigned char out[ETH_ALEN])
{
    struct ifreq request = {0};

    if (if_indextoname((unsigned)index, request.ifr_name) == NULL ||
        ioctl(fd, SIOCGIFHWADDR, &request) != 0) {
        return false;
    }
    if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER) {
        errno = EPROTOTYPE;
        return false;
    }
    memcpy(out, request.ifr_hwaddr.sa_data, ETH_ALEN);
    return true;
}

/* Sends an ARP announcement: a request with equal sender and target addresses (RFC 5227, 2.3). */
static bool send_gratuitous_arp(
    struct announcer *announcer, int index, const struct sockaddr_in *address)
{
    struct sockaddr_ll to = {
        .sll_family = AF_PACKET,
        .sll_protocol = htons(ETH_P_ARP),
        .sll_ifindex = index,
        .sll_hatype = ARPHRD_ETHER,
        .sll_halen = ETH_ALEN,
        .sll_addr = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff},
    };
    struct ether_arp arp = {
        .ea_hdr =
            {
                .ar_hrd = htons(ARPHRD_ETHER),
                .ar_pro = htons(ETH_P_IP),
                .ar_hln = ETH_ALEN,
                .ar_pln = sizeof address->sin_addr,
                .ar_op = htons(ARPOP_REQUEST),
            },
    };

    if (announcer->packet_fd < 0) { /* Protocol 0 makes the socket send-only. */
        announcer->packet_fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    }
    if (announcer->packet_fd < 0 || !get_mac_address(announcer->packet_fd, index, arp.arp_sha)) {
        return false;
    }
    memcpy(arp.arp_spa, &address->sin_addr, sizeof arp.arp_spa);
    memcpy(arp.arp_tpa, &address->sin_addr, sizeof arp.arp_tpa);
    return sendto(announcer->packet_fd, &arp, sizeof arp, 0, (struct sockaddr *)&to, sizeof to) ==
           (ssize_t)sizeof arp;
}

/* Returns true if the interface forwards IPv6. A router that advertises itself without the router
 * flag is dropped from its neighbours' list of default routers (RFC 4861, 7.2.5). */
static bool is_ipv6_forwarding(int index)
{
    char path[96], name[IF_NAMESIZE];
    FILE *file;
    int value;

    if (if_indextoname((unsigned)index, name) == NULL) {
        return false;
    }
    snprintf(path, sizeof path, "/proc/sys/net/ipv6/conf/%s/forwarding", name);
    file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    value = fgetc(file);
    fclose(file);
    return value != EOF && value != '0';
}

static bool configure_icmp6_socket(int fd, int index, const struct in6_addr *address)
{
    struct sockaddr_in6 from = {.sin6_family = AF_INET6, .sin6_addr = *address};
    struct icmp6_filter nothing;
    int hops = 255; /* receivers drop any other hop limit (RFC 4861, 7.1.2) */

    ICMP6_FILTER_SETBLOCKALL(&nothing);
    return setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &nothing, sizeof nothing) == 0 &&
           setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops) == 0 &&
           setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &index, sizeof index) == 0 &&
           bind(fd, (struct sockaddr *)&from, sizeof from) == 0;
}

static bool send_neighbour_advertisement(int index, const struct sockaddr_in6 *address)
{
    struct {
        struct nd_neighbor_advert advert;
        struct nd_opt_hdr option;
        unsigned char mac[ETH_ALEN];
    } message = {
        .advert.nd_na_type = ND_NEIGHBOR_ADVERT,
        .advert.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE,
        .advert.nd_na_target = address->sin6_addr,
        .option = {.nd_opt_type = ND_OPT_TARGET_LINKADDR, .nd_opt_len = 1},
    };
    struct sockaddr_in6 all_nodes = {.sin6_family = AF_INET6, .sin6_scope_id = (uint32_t)index};
    int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
    bool sent = false;

    if (fd < 0) {
        return false;
    }
    inet_pton(AF_INET6, "ff02::1", &all_nodes.sin6_addr);
    if (is_ipv6_forwarding(index)) {
        message.advert.nd_na_flags_reserved |= ND_NA_FLAG_ROUTER;
    }
    if (get_mac_address(fd, index, message.mac) &&
        configure_icmp6_socket(fd, index, &address->sin6_addr)) {
        sent = sendto(
                   fd, &message, sizeof message, 0, (struct sockaddr *)&all_nodes,
                   sizeof all_nodes) == (ssize_t)sizeof message;
    }
    close(fd);
    return sent;
}

static bool send_announcement(
    struct announcer *announcer, int index, const struct sockaddr_storage *address)
{
    return address->ss_family == AF_INET
               ? send_gratuitous_arp(announcer, index, (const struct sockaddr_in *)address)
               : send_neighbour_advertisement(index, (const struct sockaddr_in6 *)address);
}

static void announcement_free(struct announcement *announcement)
{
    event_del(&announcement->timer);
    DL_DELETE(announcement->announcer->running, announcement);
    free(announcement);
}

static void repeat_announcement(evutil_socket_t fd, short what, void *arg)
{
    struct announcement *announcement = arg;

    (void)fd;
    (void)what;
    if (!interface_has_address(announcement->index, &announcement->address)) {
        announcement_free(announcement);
        return;
    }
    send_announcement(announcement->announcer, announcement->index, &announcement->address);
    if (++announcement->sent == ANNOUNCE_REPEATS) {
        announcement_free(announcement);
    } else {
        util_set_timer_ms(&announcement->timer, repeat_delays_ms[announcement->sent]);
    }
}

static struct announcement *find_announcement(
    struct announcer *announcer, int index, const struct sockaddr_storage *address)
{
    struct announcement *each;

    DL_FOREACH(announcer->running, each)
    {
        if (each->index == index &&
            is_same_address((const struct sockaddr *)&each->address, address)) {
            return each;
        }
    }
    return NULL;
}

bool announce_address(
    struct announcer *announcer, int index, const struct sockaddr_storage *address, char *why,
    size_t why_size)
{
    struct announcement *announcement = find_announcement(announcer, index, address);
    bool sent;

    if (!interface_has_address(index, address)) {
        snprintf(why, why_size, "the address is not on this host");
        return false;
    }
    sent = send_announcement(announcer, index, address);
    if (!sent) {
        snprintf(
            why, why_size, "not announced: %s",
            errno == EPROTOTYPE ? "the interface is not Ethernet" : strerror(errno));
    }
    if (announcement == NULL) {
        announcement = calloc(1, sizeof *announcement);
        announcement->announcer = announcer;
        announcement->index = index;
        announcement->address = *address;
        event_assign(
            &announcement->timer, announcer->base, -1, 0, repeat_announcement, announcement);
        DL_APPEND(announcer->running, announcement);
    }
    announcement->sent = 0;
    util_set_timer_ms(&announcement->timer, repeat_delays_ms[announcement->sent]);
    return sent;
}

void announce_cancel(struct announcer *announcer, int index, const struct sockaddr_storage *address)
{
    struct announcement *announcement = find_announcement(announcer, index, address);

    if (announcement != NULL) {
        announcement_free(announcement);
    }
}

struct announcer *announcer_new(struct event_base *base)
{
    struct announcer *announcer = calloc(1, sizeof *announcer);

    announcer->base = base;
    announcer->packet_fd = -1;
    return announcer;
}

void announcer_free(struct announcer *announcer)
{
    struct announcement *each, *next;

    if (announcer == NULL) {
        return;
    }
    DL_FOREACH_SAFE(announcer->running, each, next)
    {
        announcement_free(each);
    }
    if (announcer->packet_fd >= 0) {
        close(announcer->packet_fd);
    }
    free(announcer);
}
