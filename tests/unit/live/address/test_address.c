/* Tests floating addresses on the local node. The test process and an idle child, the neighbour,
 * each have their own network namespace. A veth pair, va and vb, joins them. */
#include "fixtures/live_fixture.h"
#include "fixtures/live_server.h"
#include "unit.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define FOUR      "10.9.0.100/24"
#define SIX       "fd00:9::100/64"
#define OTHER_MAC "02:00:00:00:00:01"

static struct fixture f;
static struct answer a;
static bool skipped;
static pid_t neighbour;
static int neighbour_fd;

static int run_shell(const char *format, ...) __attribute__((format(printf, 1, 2)));
static const char *read_command_output(const char *format, ...)
    __attribute__((format(printf, 1, 2)));

static int run_shell(const char *format, ...)
{
    char command[512];
    va_list args;

    va_start(args, format);
    vsnprintf(command, sizeof command, format, args);
    va_end(args);
    return system(command); /* NOLINT(bugprone-command-processor,cert-env33-c) */
}

static const char *read_command_output(const char *format, ...)
{
    static char text[4096];
    char command[512];
    va_list args;
    FILE *pipe;

    va_start(args, format);
    vsnprintf(command, sizeof command, format, args);
    va_end(args);
    pipe = popen(command, "r"); /* NOLINT(bugprone-command-processor,cert-env33-c) */
    ck_assert_ptr_nonnull(pipe);
    text[fread(text, 1, sizeof text - 1, pipe)] = 0;
    pclose(pipe);
    return text;
}

/* Forks a process that keeps a network namespace alive until `neighbour_fd` is closed. */
static void start_neighbour(void)
{
    int ready[2], keep_alive[2];
    char byte;

    ck_assert_int_eq(pipe2(ready, O_CLOEXEC), 0);
    ck_assert_int_eq(pipe2(keep_alive, O_CLOEXEC), 0);
    neighbour = fork();
    ck_assert_int_ge(neighbour, 0);
    if (neighbour == 0) {
        close(keep_alive[1]);
        if (unshare(CLONE_NEWNET) == 0 && write(ready[1], "x", 1) == 1) {
            byte = 0;
            while (read(keep_alive[0], &byte, 1) > 0) {
            }
        }
        _exit(0);
    }
    close(ready[1]);
    close(keep_alive[0]);
    neighbour_fd = keep_alive[1];
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
}

static void set_up(void)
{
    fixture_prepare(&f);
    skipped = !netns_enter(true);
    if (!skipped) {
        start_neighbour();
        ck_assert_int_eq(run_shell("echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind"), 0);
        ck_assert_int_eq(
            run_shell("ip link add va type veth peer name vb netns %d", (int)neighbour), 0);
        ck_assert_int_eq(run_shell("ip link set va up"), 0);
        ck_assert_int_eq(
            run_shell(
                "nsenter -t %d -n sh -c 'ip link set vb up; ip addr add 10.9.0.1/24 dev vb; "
                "ip addr add fd00:9::1/64 dev vb nodad'",
                (int)neighbour),
            0);
    }
    fixture_begin(&f);
}

static void tear_down(void)
{
    answer_fini(&a);
    if (!skipped) {
        close(neighbour_fd);
        waitpid(neighbour, NULL, 0);
    }
    fixture_tear_down(&f);
}

static struct world_request make_request(
    enum world_address_op op, const char *interface, const char *address)
{
    struct world_request request = {.kind = WORLD_ADDRESS, .group = "mail", .timeout_ms = 10000};

    request.u.address.op = op;
    request.u.address.interface = interface;
    request.u.address.address = address;
    return request;
}

static void run_request(enum world_address_op op, const char *address)
{
    struct world_request request = make_request(op, "va", address);

    fixture_run_request(&f, &request, &a);
}

static void expect_result(enum world_outcome outcome, const char *detail)
{
    ck_assert_str_eq(a.detail, detail);
    ck_assert_int_eq(a.outcome, outcome);
}

static bool has_address(const char *address)
{
    return strstr(read_command_output("ip -o addr show dev va"), address) != NULL;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down)

TEST(ipv4_add_and_delete_are_idempotent)
{
    if (skipped) {
        return;
    }
    run_request(WORLD_ADDRESS_PRESENT, FOUR);
    expect_result(WORLD_FAIL, "10.9.0.100 is not on va");
    run_request(WORLD_ADDRESS_ADD, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 added on va");
    ck_assert(has_address("inet " FOUR));
    run_request(WORLD_ADDRESS_ADD, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 was already configured on va");
    run_request(WORLD_ADDRESS_PRESENT, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 is on va");
    run_request(WORLD_ADDRESS_DELETE, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 removed from va");
    ck_assert(!has_address("10.9.0.100"));
    run_request(WORLD_ADDRESS_DELETE, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 was not on va");
}

TEST(ipv6_address_is_usable_at_once_and_can_be_deleted)
{
    if (skipped) {
        return;
    }
    run_request(WORLD_ADDRESS_ADD, SIX);
    expect_result(WORLD_OK, "fd00:9::100 added on va");
    ck_assert(has_address("inet6 " SIX));
    ck_assert_ptr_null(strstr(read_command_output("ip -o addr show dev va to " SIX), "tentative"));
    run_request(WORLD_ADDRESS_ADD, SIX);
    expect_result(WORLD_OK, "fd00:9::100 was already configured on va");
    run_request(WORLD_ADDRESS_PRESENT, SIX);
    expect_result(WORLD_OK, "fd00:9::100 is on va");
    run_request(WORLD_ADDRESS_DELETE, SIX);
    expect_result(WORLD_OK, "fd00:9::100 removed from va");
    ck_assert(!has_address("fd00:9::100"));
}

TEST(an_address_is_found_and_removed_whatever_its_prefix_length)
{
    if (skipped) {
        return;
    }
    run_shell("ip addr add 10.9.0.100/32 dev va; ip addr add 10.9.0.100/16 dev va");
    run_request(WORLD_ADDRESS_PRESENT, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 is on va");
    run_request(WORLD_ADDRESS_DELETE, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 removed from va");
    ck_assert(!has_address("10.9.0.100"));
}

TEST(only_the_address_asked_for_is_removed)
{
    if (skipped) {
        return;
    }
    run_shell("ip addr add 10.9.0.7/24 dev va");
    run_request(WORLD_ADDRESS_ADD, FOUR);
    run_request(WORLD_ADDRESS_DELETE, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 removed from va");
    ck_assert(has_address("10.9.0.7/24"));
}

TEST(an_address_among_very_many_is_found)
{
    if (skipped) {
        return;
    }
    run_shell("seq 1 250 | sed 's|.*|addr add 10.8.1.&/16 dev va\\naddr add 10.8.2.&/16 dev va|' | "
              "ip -batch -");
    run_request(WORLD_ADDRESS_PRESENT, "10.8.2.250/16");
    expect_result(WORLD_OK, "10.8.2.250 is on va");
    run_request(WORLD_ADDRESS_PRESENT, "10.8.3.1/16");
    expect_result(WORLD_FAIL, "10.8.3.1 is not on va");
}

TEST(invalid_address_request_is_unknown)
{
    struct config_group group = {.name = (char *)"mail", .n_nodes = 1};
    struct world_request request = make_request(WORLD_ADDRESS_PRESENT, "lo", "127.0.0.1/8");

    group.node[0].name = (char *)"server01";
    group.node[0].transport = CONFIG_WINRM;
    f.config.group = &group;
    f.config.n_groups = 1;
    request.u.address.node = "server01";
    fixture_run_request(&f, &request, &a);
    expect_result(
        WORLD_UNKNOWN,
        "node server01 is a Windows server: its address must be managed by a command");
    group.node[0].transport = CONFIG_LOCAL;
    fixture_run_request(&f, &request, &a);
    expect_result(WORLD_OK, "127.0.0.1 is on lo");
    request.u.address.node = "server02";
    fixture_run_request(&f, &request, &a);
    expect_result(WORLD_UNKNOWN, "the configuration has no node server02 in this group");
    request = make_request(WORLD_ADDRESS_DELETE, "nowhere0", FOUR);
    fixture_run_request(&f, &request, &a);
    expect_result(WORLD_UNKNOWN, "this host has no interface nowhere0");
    request = make_request(WORLD_ADDRESS_ADD, "lo", "10.9.0.300/24");
    fixture_run_request(&f, &request, &a);
    expect_result(WORLD_UNKNOWN, "\"10.9.0.300/24\" is not an address");
    fixture_poll_loop(&f);
    f.config.n_groups = 0;
}

TEST(adding_an_address_without_permission_fails)
{
    if (skipped) {
        return;
    }
    ck_assert_int_eq(seteuid(65534), 0);
    run_request(WORLD_ADDRESS_ADD, FOUR);
    ck_assert_int_eq(seteuid(0), 0);
    expect_result(
        WORLD_FAIL, "10.9.0.100 could not be added on va: Operation not permitted "
                    "(needs CAP_NET_ADMIN)");
}

TEST(an_address_that_is_not_there_is_not_announced)
{
    if (skipped) {
        return;
    }
    run_request(WORLD_ADDRESS_ANNOUNCE, FOUR);
    expect_result(WORLD_FAIL, "10.9.0.100 is not on va");
}

/* ---- Announcements to neighbours --------------------------------------------------------- */

struct wanted {
    const char *address;
    char mac[32];
};

static bool neighbour_has_mac(void *arg)
{
    const struct wanted *wanted = arg;

    return strstr(
               read_command_output(
                   "nsenter -t %d -n ip neigh show %s dev vb", (int)neighbour, wanted->address),
               wanted->mac) != NULL;
}

static struct wanted make_expected_entry(const char *address)
{
    struct wanted wanted = {.address = address};

    snprintf(
        wanted.mac, sizeof wanted.mac, "%s",
        read_command_output(
            "ip -o link show dev va | sed 's/.*link.ether \\([^ ]*\\).*/\\1/' | tr -d '\\n'"));
    ck_assert_uint_eq(strlen(wanted.mac), 17);
    return wanted;
}

static void set_wrong_neighbour_entry(const char *address)
{
    ck_assert_int_eq(
        run_shell(
            "nsenter -t %d -n ip neigh replace %s lladdr " OTHER_MAC " nud reachable dev vb",
            (int)neighbour, address),
        0);
}

TEST(neighbours_learn_an_ipv4_address_by_arp)
{
    struct wanted wanted;

    if (skipped) {
        return;
    }
    wanted = make_expected_entry("10.9.0.100");
    set_wrong_neighbour_entry("10.9.0.100");
    run_request(WORLD_ADDRESS_ADD, FOUR);
    fixture_run_until(&f, neighbour_has_mac, &wanted);
    set_wrong_neighbour_entry("10.9.0.100");
    run_request(WORLD_ADDRESS_ANNOUNCE, FOUR);
    expect_result(WORLD_OK, "10.9.0.100 announced on va");
    fixture_run_until(&f, neighbour_has_mac, &wanted);
}

TEST(neighbours_learn_an_ipv6_address_by_advertisement)
{
    struct wanted wanted;

    if (skipped) {
        return;
    }
    wanted = make_expected_entry("fd00:9::100");
    set_wrong_neighbour_entry("fd00:9::100");
    run_request(WORLD_ADDRESS_ADD, SIX);
    fixture_run_until(&f, neighbour_has_mac, &wanted);
    set_wrong_neighbour_entry("fd00:9::100");
    run_request(WORLD_ADDRESS_ANNOUNCE, SIX);
    expect_result(WORLD_OK, "fd00:9::100 announced on va");
    fixture_run_until(&f, neighbour_has_mac, &wanted);
}

struct capture { /* ARP capture in the neighbour's namespace */
    int fd, received, wanted;
};

static void start_arp_capture(struct capture *capture)
{
    char path[64];
    int own = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC), there;

    snprintf(path, sizeof path, "/proc/%d/ns/net", (int)neighbour);
    there = open(path, O_RDONLY | O_CLOEXEC);
    ck_assert_int_eq(setns(there, CLONE_NEWNET), 0);
    capture->fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, htons(ETH_P_ARP));
    ck_assert_int_eq(setns(own, CLONE_NEWNET), 0);
    ck_assert_int_ge(capture->fd, 0);
    close(own);
    close(there);
}

/* Counts ARP announcements, whose sender and target addresses are equal (RFC 5227, 2.3). Returns
 * true once enough have arrived. */
static bool has_enough_announcements(void *arg)
{
    struct capture *capture = arg;
    unsigned char arp[64];
    ssize_t len;

    for (;;) {
        len = recv(capture->fd, arp, sizeof arp, 0);
        if (len < 28) {
            break;
        }
        capture->received += arp[7] == 1 && memcmp(arp + 14, arp + 24, 4) == 0;
    }
    return capture->received >= capture->wanted;
}

static void sleep_ms(int64_t ms)
{
    struct world_request request = {.kind = WORLD_SLEEP, .timeout_ms = ms};

    fixture_run_request(&f, &request, &a);
}

TEST(an_address_is_announced_several_times)
{
    struct capture capture = {.wanted = 3};

    if (skipped) {
        return;
    }
    start_arp_capture(&capture);
    run_request(WORLD_ADDRESS_ADD, FOUR);
    fixture_run_until(&f, has_enough_announcements, &capture);
    close(capture.fd);
}

TEST(a_removed_address_is_not_announced_any_more)
{
    struct capture capture = {.wanted = 1};

    if (skipped) {
        return;
    }
    start_arp_capture(&capture);
    run_request(WORLD_ADDRESS_ADD, FOUR);
    run_request(WORLD_ADDRESS_DELETE, FOUR);
    sleep_ms(150);
    has_enough_announcements(&capture);
    ck_assert_int_eq(capture.received, 1);
    close(capture.fd);
}

TEST(an_address_that_somebody_else_removed_is_not_announced_any_more)
{
    struct capture capture = {.wanted = 1};

    if (skipped) {
        return;
    }
    start_arp_capture(&capture);
    run_request(WORLD_ADDRESS_ADD, FOUR);
    run_shell("ip addr del " FOUR " dev va");
    sleep_ms(150);
    has_enough_announcements(&capture);
    ck_assert_int_eq(capture.received, 1);
    close(capture.fd);
}
