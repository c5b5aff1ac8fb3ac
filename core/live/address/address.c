#include "system/guardian/address.h"
#include "live/address/announce.h"
#include "live/request.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/event_struct.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/route/addr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDRESS_FOUND_MAX 8 /* the same address with other prefix lengths */

/* Every operation looks first: what is there, whatever its prefix length. An address that
 * someone added as /32 is an address that serves, and deleting it as /24 would not find it. */
enum stage {
    STAGE_LOOK,
    STAGE_DEPRECATE,
    STAGE_ACT
};

struct address {
    struct live_request head;
    enum world_address_op op;
    enum stage stage;
    int index;
    int family, prefix_len;
    struct sockaddr_storage where;
    char text[INET6_ADDRSTRLEN];
    char interface[IF_NAMESIZE], label[IF_NAMESIZE];
    struct nl_sock *socket;
    struct event event;
    bool listening;
    bool over; /* of this exchange: the kernel has said all */
    int error; /* errno of the kernel's answer */
    int n_found;
    int found_len[ADDRESS_FOUND_MAX];
    unsigned found_flags[ADDRESS_FOUND_MAX];
    uint32_t found_valid_s; /* the valid lifetime of an IPv6 address */
    int n_deleted;
};

static struct address *address_of(struct live_request *request)
{
    return (struct address *)request;
}

/* ---- What libnl calls ----------------------------------------------------------------- */

static int on_finish(struct nl_msg *message, void *arg)
{
    (void)message;
    ((struct address *)arg)->over = true;
    return NL_OK;
}

static int on_error(struct sockaddr_nl *from, struct nlmsgerr *error, void *arg)
{
    struct address *address = arg;

    (void)from;
    address->over = true;
    address->error = -error->error;
    return NL_STOP;
}

static void on_object(struct nl_object *object, void *arg)
{
    struct address *address = arg;
    struct rtnl_addr *each = (struct rtnl_addr *)object;
    struct nl_addr *local = rtnl_addr_get_local(each);
    const void *wanted = address->family == AF_INET
                             ? (const void *)&((struct sockaddr_in *)&address->where)->sin_addr
                             : (const void *)&((struct sockaddr_in6 *)&address->where)->sin6_addr;

    if (local == NULL || rtnl_addr_get_ifindex(each) != address->index ||
        nl_addr_get_family(local) != address->family ||
        memcmp(nl_addr_get_binary_addr(local), wanted, nl_addr_get_len(local)) != 0 ||
        address->n_found == ADDRESS_FOUND_MAX) {
        return;
    }
    address->found_len[address->n_found] = rtnl_addr_get_prefixlen(each);
    address->found_flags[address->n_found] = rtnl_addr_get_flags(each);
    address->found_valid_s = rtnl_addr_get_valid_lifetime(each);
    address->n_found++;
}

static int on_message(struct nl_msg *message, void *arg)
{
    nl_msg_parse(message, on_object, arg);
    return NL_OK;
}

/* ---- One exchange with the kernel ----------------------------------------------------- */

static void send_message(struct address *address, struct nl_msg *message)
{
    int sent;

    address->over = false;
    address->error = 0;
    sent = nl_send_auto(address->socket, message);
    nlmsg_free(message);
    if (sent < 0) {
        address->over = true;
        address->error = EIO;
    }
}

static void ask_look(struct address *address)
{
    struct nl_msg *message = nlmsg_alloc_simple(RTM_GETADDR, NLM_F_DUMP);
    struct ifaddrmsg body = {.ifa_family = (unsigned char)address->family};

    address->stage = STAGE_LOOK;
    address->n_found = 0;
    nlmsg_append(message, &body, sizeof body, NLMSG_ALIGNTO);
    send_message(address, message);
}

static struct rtnl_addr *address_object(const struct address *address, int prefix_len)
{
    const struct sockaddr_in *in = (const struct sockaddr_in *)&address->where;
    const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&address->where;
    struct nl_addr *local = address->family == AF_INET
                                ? nl_addr_build(AF_INET, &in->sin_addr, sizeof in->sin_addr)
                                : nl_addr_build(AF_INET6, &in6->sin6_addr, sizeof in6->sin6_addr);
    struct rtnl_addr *object = rtnl_addr_alloc();

    rtnl_addr_set_local(object, local);
    nl_addr_put(local);
    rtnl_addr_set_ifindex(object, address->index);
    rtnl_addr_set_prefixlen(object, prefix_len);
    if (address->label[0] != '\0') {
        rtnl_addr_set_label(object, address->label);
    }
    if (address->family == AF_INET6) {
        /* The old owner is proven out before this one starts, and duplicate address
         * detection would keep the address unusable for a second or more. */
        rtnl_addr_set_flags(object, IFA_F_NODAD);
        /* Linux prefers the newest address as the source of outgoing connections, unless it is
         * deprecated (RFC 6724, 5, rule 3). A deprecated address still accepts connections. */
        rtnl_addr_set_preferred_lifetime(object, 0);
        rtnl_addr_set_valid_lifetime(object, UINT32_MAX);
    }
    return object;
}

static void ask_act(struct address *address, int prefix_len)
{
    struct rtnl_addr *object = address_object(address, prefix_len);
    struct nl_msg *message = NULL;

    address->stage = STAGE_ACT;
    if (address->op == WORLD_ADDRESS_DELETE) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)&address->where;
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&address->where;

        address_reset_connections(
            address->family, address->family == AF_INET ? (const unsigned char *)&in->sin_addr
                                                        : in6->sin6_addr.s6_addr);
    }
    if (address->op == WORLD_ADDRESS_DELETE && address->family == AF_INET) {
        address_promote_secondaries((unsigned)address->index);
    }
    if ((address->op == WORLD_ADDRESS_ADD
             ? rtnl_addr_build_add_request(object, NLM_F_CREATE | NLM_F_EXCL, &message)
             : rtnl_addr_build_delete_request(object, 0, &message)) != 0) {
        address->over = true;
        address->error = EINVAL;
    } else {
        nlmsg_hdr(message)->nlmsg_flags |= NLM_F_ACK;
        send_message(address, message);
    }
    rtnl_addr_put(object);
}

/* Deprecates an IPv6 address that somebody else has added. NLM_F_REPLACE would add the address
 * again if it was removed a moment ago, and then two nodes might have it. An invalid prefix length
 * prevents that: the kernel checks the length when it adds, and ignores it when it changes. */
static void request_deprecation(struct address *address)
{
    struct rtnl_addr *object = address_object(address, address->found_len[0]);
    struct nl_msg *message = NULL;

    address->stage = STAGE_DEPRECATE;
    rtnl_addr_set_flags(object, address->found_flags[0]);
    rtnl_addr_set_valid_lifetime(object, address->found_valid_s);
    if (rtnl_addr_build_add_request(object, NLM_F_REPLACE, &message) == 0) {
        ((struct ifaddrmsg *)nlmsg_data(nlmsg_hdr(message)))->ifa_prefixlen = UINT8_MAX;
        nlmsg_hdr(message)->nlmsg_flags |= NLM_F_ACK;
        send_message(address, message);
    }
    rtnl_addr_put(object);
}

/* ---- What the answers mean ------------------------------------------------------------ */

static void end_error(struct address *address)
{
    const char *verb = address->stage == STAGE_LOOK          ? "looked for"
                       : address->op == WORLD_ADDRESS_DELETE ? "removed"
                                                             : "added";

    live_request_say(
        &address->head, address->stage == STAGE_LOOK ? WORLD_UNKNOWN : WORLD_FAIL, -1,
        "%s could not be %s on %s: %s%s", address->text, verb, address->interface,
        strerror(address->error), address->error == EPERM ? " (needs CAP_NET_ADMIN)" : "");
}

static bool usable(const struct address *address)
{
    for (int i = 0; i < address->n_found; i++) {
        if ((address->found_flags[i] & IFA_F_DADFAILED) == 0) {
            return true;
        }
    }
    return false;
}

static void end_announced(struct address *address)
{
    const char *what = address->op == WORLD_ADDRESS_ANNOUNCE                ? "announced"
                       : address->stage == STAGE_ACT && address->error == 0 ? "added"
                                                                            : "was there already";
    char why[160] = "not announced: another host has it (dadfailed)";
    bool sent =
        (address->n_found == 0 || usable(address)) &&
        announce(
            live_announcer(address->head.live), address->index, &address->where, why, sizeof why);
    bool only = address->op == WORLD_ADDRESS_ANNOUNCE;

    live_request_say(
        &address->head, sent || !only ? WORLD_OK : WORLD_FAIL, -1, "%s %s on %s%s%s", address->text,
        what, address->interface, sent ? "" : ", but ", sent ? "" : why);
}

static void end_present(struct address *address)
{
    if (address->n_found == 0) {
        live_request_say(
            &address->head, WORLD_FAIL, -1, "%s is not on %s", address->text, address->interface);
    } else {
        live_request_say(
            &address->head, WORLD_OK, -1, "%s is on %s%s", address->text, address->interface,
            usable(address) ? "" : ", unusable: another host has it (dadfailed)");
    }
}

static void end_absent(struct address *address)
{
    if (address->n_found != 0) { /* only after a fresh look */
        live_request_say(
            &address->head, WORLD_FAIL, -1, "%s is still on %s", address->text, address->interface);
    } else {
        live_request_say(
            &address->head, WORLD_OK, -1, "%s %s %s", address->text,
            address->n_deleted > 0 ? "removed from" : "was not on", address->interface);
    }
}

/* These three return true where another exchange has begun; false: the request has ended. */
static bool keep_and_announce(struct address *address)
{
    if (address->family == AF_INET6 && usable(address) &&
        (address->found_flags[0] & IFA_F_DEPRECATED) == 0) {
        request_deprecation(address);
        return true;
    }
    end_announced(address);
    return false;
}

static bool after_look(struct address *address)
{
    if (address->error != 0) {
        end_error(address);
        return false;
    }
    switch (address->op) {
    case WORLD_ADDRESS_ADD:
        if (!usable(address)) {
            ask_act(address, address->prefix_len);
            return true;
        }
        return keep_and_announce(address);
    case WORLD_ADDRESS_DELETE:
        if (address->n_found > 0 && address->n_deleted < ADDRESS_FOUND_MAX) {
            ask_act(address, address->found_len[0]);
            return true;
        }
        end_absent(address);
        break;
    case WORLD_ADDRESS_PRESENT:
        end_present(address);
        break;
    case WORLD_ADDRESS_ANNOUNCE:
        if (address->n_found > 0) {
            return keep_and_announce(address);
        }
        end_present(address);
        break;
    case WORLD_ADDRESS_UNIQUE: /* address_conflict.c */
        abort();
    }
    return false;
}

static bool after_act(struct address *address)
{
    bool fine = address->error == 0 || address->stage == STAGE_DEPRECATE ||
                (address->op == WORLD_ADDRESS_ADD && address->error == EEXIST) ||
                (address->op == WORLD_ADDRESS_DELETE && address->error == EADDRNOTAVAIL);

    if (!fine) {
        end_error(address);
    } else if (address->op != WORLD_ADDRESS_DELETE) {
        end_announced(address);
    } else {
        address->n_deleted++;
        ask_look(address);
        return true;
    }
    return false;
}

/* The kernel answers within sendmsg, so its answer is there already but for long lists:
 * those come as the socket becomes readable. */
static void advance(struct address *address)
{
    bool more = true;

    while (more) {
        int received = address->over ? 0 : nl_recvmsgs_default(address->socket);

        if (received == -NLE_AGAIN) {
            return;
        }
        if (received < 0 && !address->over) {
            address->over = true;
            address->error = received == -NLE_DUMP_INTR ? EAGAIN : EIO;
        }
        if (address->over) {
            more = address->stage == STAGE_LOOK ? after_look(address) : after_act(address);
        }
    }
}

static void on_local_address_socket(evutil_socket_t fd, short what, void *arg)
{
    struct address *address = arg;

    (void)fd;
    (void)what;
    if (!address->head.ended) {
        advance(address);
    }
}

/* ---- Begin and stop ------------------------------------------------------------------- */

/* "10.0.0.9/24"; without a length, that of a host. */
static bool parse(struct address *address, const char *text)
{
    struct nl_addr *parsed = NULL;

    if (nl_addr_parse(text, AF_UNSPEC, &parsed) != 0) {
        return false;
    }
    address->family = nl_addr_get_family(parsed);
    address->prefix_len = (int)nl_addr_get_prefixlen(parsed);
    if (address->family == AF_INET) {
        struct sockaddr_in *in = (struct sockaddr_in *)&address->where;

        in->sin_family = AF_INET;
        memcpy(&in->sin_addr, nl_addr_get_binary_addr(parsed), sizeof in->sin_addr);
        inet_ntop(AF_INET, &in->sin_addr, address->text, sizeof address->text);
    } else if (address->family == AF_INET6) {
        struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&address->where;

        in6->sin6_family = AF_INET6;
        memcpy(&in6->sin6_addr, nl_addr_get_binary_addr(parsed), sizeof in6->sin6_addr);
        inet_ntop(AF_INET6, &in6->sin6_addr, address->text, sizeof address->text);
    }
    nl_addr_put(parsed);
    return address->family == AF_INET || address->family == AF_INET6;
}

static bool connect_kernel(struct address *address)
{
    struct nl_sock *sock = address->socket = nl_socket_alloc();

    nl_socket_disable_auto_ack(sock);
    if (nl_connect(sock, NETLINK_ROUTE) != 0 || nl_socket_set_nonblocking(sock) != 0) {
        return false;
    }
    nl_socket_modify_cb(sock, NL_CB_VALID, NL_CB_CUSTOM, on_message, address);
    nl_socket_modify_cb(sock, NL_CB_FINISH, NL_CB_CUSTOM, on_finish, address);
    nl_socket_modify_cb(sock, NL_CB_ACK, NL_CB_CUSTOM, on_finish, address);
    nl_socket_modify_err_cb(sock, NL_CB_CUSTOM, on_error, address);
    event_assign(
        &address->event, live_base(address->head.live), nl_socket_get_fd(sock),
        EV_READ | EV_PERSIST, on_local_address_socket, address);
    address->listening = event_add(&address->event, NULL) == 0;
    return address->listening;
}

static bool local_address_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct address *address = address_of(request);
    const char *interface = wanted->u.address.interface;
    const char *text = wanted->u.address.address;

    if (text == NULL || !parse(address, text)) {
        snprintf(why, why_size, "\"%.100s\" is not an address", text != NULL ? text : "");
        return false;
    }
    address->index = interface != NULL ? (int)if_nametoindex(interface) : 0;
    if (address->index == 0) {
        bool none = interface == NULL || errno == ENODEV;

        snprintf(
            why, why_size, "this host has no interface %.100s%s%s",
            interface != NULL ? interface : "",
            none ? "" : ", or the lookup failed: ", none ? "" : strerror(errno));
        return false;
    }
    snprintf(address->interface, sizeof address->interface, "%s", interface);
    address->op = wanted->u.address.op;
    if (address->op == WORLD_ADDRESS_ADD && wanted->u.address.label != NULL) {
        snprintf(address->label, sizeof address->label, "%s", wanted->u.address.label);
    }
    if (!connect_kernel(address)) {
        snprintf(why, why_size, "no netlink socket: %s", strerror(errno));
        return false;
    }
    if (address->op == WORLD_ADDRESS_DELETE) {
        announce_stop(live_announcer(request->live), address->index, &address->where);
    }
    ask_look(address);
    advance(address);
    return true;
}

static void local_address_stop(struct live_request *request)
{
    struct address *address = address_of(request);

    if (address->listening) {
        event_del(&address->event);
    }
    if (address->socket != NULL) {
        nl_socket_free(address->socket);
    }
}

const struct live_kind live_kind_address = {
    .size = sizeof(struct address),
    .start = local_address_start,
    .stop = local_address_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
};
