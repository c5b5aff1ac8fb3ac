/* A floating address on a node that is reached by ssh: iproute2's `ip` does it there.
 *
 * One `ip` is left running on the node and reads its commands line by line: a look or a change
 * costs a round trip, and no process. neighbours.pl waits beside it and announces the address.
 */
#include "live/address/neighbours.h"
#include "live/exec/child.h"
#include "live/request.h"
#include "live/ssh/ssh_command.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FAR_UNTIL    "1: lo: " /* what `ip` says of the last thing that it is asked each time */
#define FAR_NO       "no-" /* with the name of a missing tool: an interface that does not exist */
#define FAR_TIME     FAR_NO "time"
#define FAR_OLD      FAR_NO "more"
#define FAR_TOOL     FAR_NO "announcer"
#define FAR_SAYS_MAX 65536

/* $1 is the address with its length, $2 the interface, $3 who orders are for, $4 neighbours.pl.
 * They are part of the command, and a restricted key may run just that command (baton-security(7)):
 * so what is read can only choose one of five verbs, and has the numbers of its ssh_order. With
 * words of its own for `ip` it could change any network setting, and run any program. An answer
 * ends with what `ip` says of lo.
 *
 * The announcer waits for lines on fd 4, and checks before each packet that the address is there.
 * It leaves our streams by `exec`: dash keeps them open for a function's own >/dev/null, and an ssh
 * of this call's own waits until they are closed. Habets's arping needs -S, which the others
 * refuse. That a tool is missing is said by `ip`, too, which complains of an interface of that
 * name: a second writer would get between its words. An `ip` that knows no -batch is run for each
 * line.
 *
 * address.c gives the reasons for nodad and preferred_lft, guardian/address.h for `promote`. */
static const char program[] =
    "command -v ip >/dev/null || { echo 'ip (iproute2) is not installed' >&2; exit 127; }\n"
    "exec 2>&1\n"
    "set -f\n" SSH_NEWEST "\n"
    "full=$1 address=${1%/*} interface=$2 memo=$3 neighbours=$4 tool=arping flags=\n"
    "case $address in *:*) tool=ndptool flags=' nodad preferred_lft 0' ;; esac\n"
    "show() { printf 'address show to %s\\nlink show dev lo\\n' \"$address\"; }\n"
    "is_there() { [ -n \"$(ip -o address show dev \"$interface\" to \"$address\")\" ]; }\n"
    "by_arping() {\n"
    "    arping -q -U -S \"$address\" -c 1 -w 1 -I \"$interface\" \"$address\" &\n"
    "    arping -q -U -c 1 -w 1 -I \"$interface\" \"$address\" &\n"
    "}\n"
    "by_ndptool() { ndptool -t na -U -i \"$interface\" -T \"$address\" send; }\n"
    "announcer() {\n"
    "    exec >/dev/null 2>&1 5>&-\n"
    "    perl -e \"$neighbours\" announce \"$interface\" \"$address\"\n"
    "    while read -r line; do\n" /* without perl; a line may come before the address */
    "        for gap in 0.05 0.2 1 3 0; do ! is_there || by_$tool; sleep $gap; done </dev/null &\n"
    "    done\n"
    "}\n"
    "announce() {\n"
    "    { command -v perl || command -v $tool; } >/dev/null || echo 'link show dev " FAR_TOOL "'\n"
    "    echo >&4\n"
    "    show\n"
    "}\n"
    "promote() {\n"
    "    sysctl=/proc/sys/net/ipv4/conf/${1%%:*}/promote_secondaries\n"
    "    read -r value <\"$sysctl\" && [ \"$value\" = 1 ] || echo 1 >\"$sysctl\" ||\n"
    "        perl -e \"$neighbours\" promote \"$1\" </dev/null\n"
    "} 2>/dev/null\n"
    "delete() { [ $tool != arping ] || promote \"$2\"; echo \"address del $1 dev $2\"; }\n"
    "delete_found() {\n" /* on whichever interface, with whichever length */
    "    ip -o address show to \"$address\" | while read -r number name family found more; do\n"
    "        delete \"$found\" \"${name%%@*}\"\n"
    "    done\n"
    "}\n"
    "exec 5>&1\n"
    "{ exec 4>&1 >&5 5>&-\n"
    "while read -r verb last number starts; do\n"
    "    case $last:$number:$starts in\n"
    "    *[!0-9:]* | :* | *: | *::* | 0[0-9]* | *:0[0-9]*) verb= last=0 number=0 ;;\n"
    "    esac\n"
    "    if [ \"$last\" != 0 ] && read -r up rest </proc/uptime &&\n"
    "        [ $((last - " SSH_UPTIME_MS ")) -le 0 ]; then\n"
    "        echo 'link show dev " FAR_TIME "'\n"
    "        verb=show\n"
    "    elif [ \"$number\" != 0 ] && ! newest $number 0 $starts; then\n"
    "        echo 'link show dev " FAR_OLD "'\n"
    "        verb=show\n"
    "    fi\n"
    "    case $verb in\n"
    "    add) echo \"address add $full dev $interface$flags\"; announce ;;\n"
    "    announce) announce ;;\n"
    "    delete) delete \"$full\" \"$interface\"; show ;;\n"
    "    delete-found) delete_found; show ;;\n"
    "    show) show ;;\n"
    "    esac\n"
    "done | if ip -force -batch /dev/null >/dev/null 2>&1; then ip -force -o -batch -\n"
    "else while read -r words; do ip -o $words; done; fi\n"
    "} | announcer\n";

struct far {
    struct live_request head;
    uint64_t exec; /* the question's request; 0: none */
    enum world_address_op op;
    bool sudo;
    bool again; /* the second question: what was found is removed */
    struct ssh_order order;
    char node[GROUP_NAME_MAX], interface[IF_NAMESIZE];
    char full[INET6_ADDRSTRLEN + 8], address[INET6_ADDRSTRLEN]; /* with and without a length */
};

struct found {
    bool there;
    char interface[IF_NAMESIZE]; /* the first of them */
    char complaint[256];         /* "": none */
    const char *note;            /* NULL: none */
    bool whole;                  /* the answer has its end */
};

/* ---- Answers --------------------------------------------------------------------------- */

/* It is as it was to be. */
static bool is_harmless(const char *complaint)
{
    static const char *const words[] = {
        "already assigned", "File exists", "Address not found", "Cannot assign requested address",
        "Command failed", /* which line it was */
    };
    size_t i;

    for (i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strstr(complaint, words[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* "3: eth0    inet 10.9.0.100/24 scope global …", or what `ip` complains of. */
static void read_line(struct found *found, const char *line, size_t len)
{
    char copy[512], name[64], family[8];

    snprintf(copy, sizeof copy, "%.*s", (int)(len < sizeof copy ? len : sizeof copy - 1), line);
    if (strncmp(copy, FAR_UNTIL, strlen(FAR_UNTIL)) == 0) {
        found->whole = true;
    } else if (
        sscanf(copy, "%*d: %63s %7s", name, family) == 2 && strncmp(family, "inet", 4) == 0) {
        if (!found->there) {
            name[strcspn(name, "@")] = '\0'; /* its peer */
            snprintf(found->interface, sizeof found->interface, "%.*s", IF_NAMESIZE - 1, name);
            found->there = true;
        }
    } else if (strstr(copy, FAR_TOOL) != NULL) {
        found->note = "perl is not installed: neighbours notice the move late";
    } else if (strstr(copy, FAR_TIME) != NULL) {
        snprintf(found->complaint, sizeof found->complaint, "%s", SSH_LATE);
    } else if (strstr(copy, FAR_OLD) != NULL) {
        snprintf(found->complaint, sizeof found->complaint, "%s", SSH_OLD);
    } else if (!is_harmless(copy) && found->complaint[0] == '\0') {
        child_last_line(line, len, found->complaint, sizeof found->complaint);
    }
}

static void read_answer(struct found *found, const char *text)
{
    *found = (struct found){.there = false};
    while (*text != '\0' && !found->whole) {
        size_t len = strcspn(text, "\n");

        read_line(found, text, len);
        text += len + (text[len] == '\n');
    }
}

/* ---- Questions ------------------------------------------------------------------------- */

static void on_said(void *arg, uint64_t request, const struct world_result *result);

static void far_address_ask(struct far *far, const char *verb)
{
    const char *argv[] = {"sudo", "-n",      "sh",           "-c",          program,
                          "sh",   far->full, far->interface, far->order.of, neighbours_perl,
                          NULL};
    struct world_request exec = {.kind = WORLD_EXEC, .timeout_ms = far->head.timeout_ms};
    char line[96];

    snprintf(
        line, sizeof line, "%s %lld %lld %d\n", verb, (long long)far->order.last_ms,
        (long long)far->order.number, far->order.starts);
    exec.u.exec.node = far->node;
    exec.u.exec.argv = far->sudo ? argv : argv + 2;
    exec.u.exec.input = line;
    exec.u.exec.input_len = strlen(line);
    exec.u.exec.until = FAR_UNTIL;
    exec.u.exec.output_max = FAR_SAYS_MAX;
    far->exec = world_start(live_world(far->head.live), &exec, on_said, far);
}

/* Neighbours are told in the same breath: nobody reaches the address before. IPv6 without duplicate
 * detection: every other node is confirmed out, and the address must not be tentative for a second.
 */
static const char *verb_of(enum world_address_op op)
{
    switch (op) {
    case WORLD_ADDRESS_ADD:
        return "add";
    case WORLD_ADDRESS_DELETE:
        return "delete";
    case WORLD_ADDRESS_ANNOUNCE:
        return "announce";
    case WORLD_ADDRESS_PRESENT:
    case WORLD_ADDRESS_UNIQUE:
        break;
    }
    return "show";
}

/* ---- What follows ---------------------------------------------------------------------- */

static void far_address_end(struct far *far, const struct found *found)
{
    struct live_request *head = &far->head;
    bool there = found->there, complains = found->complaint[0] != '\0';
    const char *on = found->interface;

    switch (far->op) {
    case WORLD_ADDRESS_ADD:
    case WORLD_ADDRESS_ANNOUNCE:
        if (!there || complains) {
            live_request_say(
                head, WORLD_FAIL, -1, "%s is not on %s on %s%s%s", far->address, far->interface,
                far->node, complains ? ": " : "", found->complaint);
            return;
        }
        live_request_say(
            head, WORLD_OK, -1, "%s is announced on %s on %s%s%s", far->address, on, far->node,
            found->note != NULL ? ": " : "", found->note != NULL ? found->note : "");
        return;
    case WORLD_ADDRESS_DELETE:
        live_request_say(
            head,
            there       ? WORLD_FAIL
            : complains ? WORLD_UNKNOWN
                        : WORLD_OK,
            -1, "%s is %s on %s%s%s", far->address, there ? "still" : "not", far->node,
            complains ? ": " : "", found->complaint);
        return;
    case WORLD_ADDRESS_PRESENT:
        live_request_say(
            head,
            there       ? WORLD_OK
            : complains ? WORLD_UNKNOWN
                        : WORLD_FAIL,
            -1, "%s is %s%s on %s%s%s", far->address, there ? "on " : "not", on, far->node,
            complains ? ": " : "", found->complaint);
        return;
    case WORLD_ADDRESS_UNIQUE: /* address_conflict.c */
        abort();
    }
}

static void on_said(void *arg, uint64_t request, const struct world_result *result)
{
    struct far *far = arg;
    struct found found;

    (void)request;
    far->exec = 0;
    read_answer(&found, result->out);
    if (strcmp(found.complaint, SSH_OLD) == 0) {
        live_order_refused(far->head.live);
    }
    if (!found.whole) {
        live_request_say(&far->head, WORLD_UNKNOWN, result->code, "%s", result->detail);
    } else if (
        far->op == WORLD_ADDRESS_DELETE && !far->again &&
        (found.there || found.complaint[0] != '\0')) {
        /* It is there otherwise than it was to be: on another interface, with another length. Or it
         * is not, and `ip` complained: then this only looks again. */
        far->again = true;
        far_address_ask(far, "delete-found");
    } else {
        far_address_end(far, &found);
    }
}

/* ---- Begin and stop ---------------------------------------------------------------------- */

/* "10.0.0.9/24" in two pieces; what is no address is not given to a shell. */
static bool read_address(struct far *far, const char *text)
{
    size_t len = strcspn(text, "/");
    unsigned char binary[sizeof(struct in6_addr)];

    if (len >= sizeof far->address || strlen(text) >= sizeof far->full ||
        strspn(text + len, "/0123456789") != strlen(text + len)) {
        return false;
    }
    memcpy(far->address, text, len);
    memcpy(far->full, text, strlen(text));
    return inet_pton(
               strchr(far->address, ':') != NULL ? AF_INET6 : AF_INET, far->address, binary) == 1;
}

static bool read_interface(struct far *far, const char *name)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:";

    if (name[0] == '\0' || strlen(name) >= sizeof far->interface ||
        strspn(name, plain) != strlen(name)) {
        return false;
    }
    memcpy(far->interface, name, strlen(name));
    return true;
}

static bool far_address_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct far *far = (struct far *)request;
    const char *address = wanted->u.address.address, *interface = wanted->u.address.interface;

    if (address == NULL || !read_address(far, address)) {
        snprintf(why, why_size, "\"%.100s\" is not an address", address != NULL ? address : "");
        return false;
    }
    if (interface == NULL || !read_interface(far, interface)) {
        snprintf(
            why, why_size, "\"%.100s\" is not a valid interface name",
            interface != NULL ? interface : "");
        return false;
    }
    snprintf(far->node, sizeof far->node, "%s", wanted->u.address.node);
    far->op = wanted->u.address.op;
    far->sudo = wanted->u.address.sudo;
    live_order(request, wanted, far->node, &far->order);
    far_address_ask(far, verb_of(far->op));
    return true;
}

static void far_address_stop(struct live_request *request)
{
    const struct far *far = (struct far *)request;

    if (far->exec != 0) {
        world_cancel(live_world(request->live), far->exec);
    }
}

const struct live_kind live_kind_address_far = {
    .size = sizeof(struct far),
    .start = far_address_start,
    .stop = far_address_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
};
