/* Tests floating addresses on a node that is reached by ssh. Uses the real sshd, ip and perl in a
 * private network namespace. */
#include "fixtures/live_fixture.h"
#include "fixtures/live_server.h"
#include "fixtures/sshd_fixture.h"
#include "unit.h"

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define FOUR "10.9.0.100/24"
#define SIX  "fd00:9::100/64"

static struct fixture f;
static struct answer a;
static struct sshd sshd;
static struct config_group group;
static bool skipped;

static const char *read_command_output(const char *command)
{
    static char text[8192];
    FILE *pipe = popen(command, "r"); /* NOLINT(bugprone-command-processor,cert-env33-c) */

    ck_assert_ptr_nonnull(pipe);
    text[fread(text, 1, sizeof text - 1, pipe)] = 0;
    pclose(pipe);
    return text;
}

static void set_up(void)
{
    fixture_prepare(&f);
    skipped = !netns_enter(true);
    if (!skipped) {
        read_command_output(
            "ip link add va type veth peer name vb && ip link set va up && ip link set vb up");
        sshd_create_keys(&sshd, f.dir);
        sshd_begin(&sshd, "host");
        sshd_init_group(&sshd, &group);
        f.config.n_groups = 1;
        f.config.group = &group;
    }
    fixture_begin(&f);
}

static void tear_down(void)
{
    answer_fini(&a);
    if (!skipped) {
        sshd_kill(&sshd);
    }
    fixture_tear_down(&f);
}

static void run_request(enum world_address_op op, const char *interface, const char *address)
{
    struct world_request request = {.kind = WORLD_ADDRESS, .group = "mail", .timeout_ms = 20000};

    request.u.address.op = op;
    request.u.address.node = "server01";
    request.u.address.interface = interface;
    request.u.address.address = address;
    fixture_run_request(&f, &request, &a);
}

static void expect_result(enum world_outcome outcome, const char *detail)
{
    ck_assert_str_eq(a.detail, detail);
    ck_assert_int_eq(a.outcome, outcome);
}

static bool has_ssh_master(void *arg)
{
    (void)arg;
    return fixture_has_file(&f, "ssh-1");
}

/* Waits for the ssh master connection. The first request uses a connection of its own. */
static void wait_for_ssh_master(void)
{
    run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
    expect_result(WORLD_FAIL, "10.9.0.100 is not on server01");
    fixture_run_until(&f, has_ssh_master, NULL);
}

static void check_address_cycle(const char *full, const char *there)
{
    char plain[64], wanted[160];

    snprintf(plain, sizeof plain, "%.*s", (int)strcspn(full, "/"), full);
    run_request(WORLD_ADDRESS_ADD, "va", full);
    snprintf(wanted, sizeof wanted, "%s is announced on va on server01", plain);
    expect_result(WORLD_OK, wanted);
    ck_assert_ptr_nonnull(strstr(read_command_output("ip -o address show dev va"), there));
    ck_assert_ptr_null(
        strstr(read_command_output("ip -o address show dev va to fd00:9::100"), "tentative"));
    run_request(WORLD_ADDRESS_ADD, "va", full); /* again */
    expect_result(WORLD_OK, wanted);
    run_request(WORLD_ADDRESS_PRESENT, "va", full);
    snprintf(wanted, sizeof wanted, "%s is on va on server01", plain);
    expect_result(WORLD_OK, wanted);
    run_request(WORLD_ADDRESS_DELETE, "va", full);
    snprintf(wanted, sizeof wanted, "%s is not on server01", plain);
    expect_result(WORLD_OK, wanted);
    ck_assert_ptr_null(strstr(read_command_output("ip -o address show dev va"), there));
    run_request(WORLD_ADDRESS_DELETE, "va", full);
    expect_result(WORLD_OK, wanted);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .obstacle = sshd_skip_reason)

TEST(add_and_delete_are_idempotent)
{
    if (skipped) {
        return;
    }
    check_address_cycle(FOUR, "inet " FOUR);
    wait_for_ssh_master();
    check_address_cycle(FOUR, "inet " FOUR);
    check_address_cycle(SIX, "inet6 " SIX);
}

TEST(an_address_is_found_and_removed_wherever_it_is)
{
    if (skipped) {
        return;
    }
    read_command_output("ip address add 10.9.0.100/32 dev vb; ip address add 10.9.0.100/16 dev va; "
                        "ip address add 10.9.0.10/24 dev va");
    run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    run_request(WORLD_ADDRESS_DELETE, "va", FOUR);
    expect_result(WORLD_OK, "10.9.0.100 is not on server01");
    ck_assert_ptr_null(strstr(read_command_output("ip -o address show"), "10.9.0.100"));
    ck_assert_ptr_nonnull(strstr(read_command_output("ip -o address show"), "10.9.0.10/24"));
}

/* A long-running ip process would cache the index of each interface name. */
TEST(an_interface_may_be_created_anew)
{
    if (skipped) {
        return;
    }
    check_address_cycle(FOUR, "inet " FOUR);
    read_command_output(
        "ip link del va && ip link add va type veth peer name vb && ip link set va up");
    check_address_cycle(FOUR, "inet " FOUR);
}

TEST(error_from_ip_is_reported)
{
    if (skipped) {
        return;
    }
    run_request(WORLD_ADDRESS_ADD, "nowhere0", FOUR);
    expect_result(
        WORLD_FAIL, "10.9.0.100 is not on nowhere0 on server01: Cannot find device \"nowhere0\"");
}

TEST_EACH(policy_arguments_cannot_inject_commands, 4)
{
    static const char *const hostile[] = {
        "va; id", "va\nip link set va down", " ", "a-very-long-name"};

    if (skipped) {
        return;
    }
    run_request(WORLD_ADDRESS_ADD, hostile[_i], FOUR);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "is not a valid interface name"));
    run_request(WORLD_ADDRESS_ADD, "va", "10.9.0.100/24 dev vb");
    expect_result(WORLD_UNKNOWN, "\"10.9.0.100/24 dev vb\" is not an address");
}

TEST(unreachable_node_is_unknown_and_reconnects_later)
{
    if (skipped) {
        return;
    }
    wait_for_ssh_master();
    run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
    sshd_kill(&sshd);
    run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    sshd_begin(&sshd, "host");
    run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
    expect_result(WORLD_FAIL, "10.9.0.100 is not on server01");
}

TEST(request_to_a_hung_node_times_out)
{
    struct world_request request = {.kind = WORLD_ADDRESS, .group = "mail", .timeout_ms = 1500};

    if (skipped) {
        return;
    }
    wait_for_ssh_master();
    run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
    sshd_freeze(&sshd);
    request.u.address.op = WORLD_ADDRESS_PRESENT;
    request.u.address.node = "server01";
    request.u.address.interface = "va";
    request.u.address.address = FOUR;
    fixture_run_request(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    sshd_thaw(&sshd);
    run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
    expect_result(WORLD_FAIL, "10.9.0.100 is not on server01");
}

/* Reporting a present address as absent could cause a split brain. */
TEST(present_address_is_always_found)
{
    int i;

    if (skipped) {
        return;
    }
    wait_for_ssh_master();
    run_request(WORLD_ADDRESS_ADD, "va", FOUR);
    for (i = 0; i < 500; i++) { /* while the kernel's address table changes */
        run_request(i % 2 == 0 ? WORLD_ADDRESS_ADD : WORLD_ADDRESS_DELETE, "vb", "10.9.0.7/24");
        run_request(WORLD_ADDRESS_PRESENT, "va", FOUR);
        ck_assert_msg(a.outcome == WORLD_OK, "%d: %s", i, a.detail);
    }
}

/* Returns true for an ARP announcement, whose sender and target addresses are equal (RFC 5227,
 * 2.3). */
static bool has_arp_announcement(void *arg)
{
    unsigned char arp[64];

    return recv(*(int *)arg, arp, sizeof arp, 0) >= 28 && memcmp(arp + 14, arp + 24, 4) == 0;
}

TEST(address_is_announced_by_arp)
{
    struct sockaddr_ll vb = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP)};
    int capture;

    if (skipped) {
        return;
    }
    capture = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    vb.sll_ifindex = (int)if_nametoindex("vb");
    ck_assert_int_eq(bind(capture, (struct sockaddr *)&vb, sizeof vb), 0);
    run_request(WORLD_ADDRESS_ADD, "va", FOUR);
    fixture_run_until(&f, has_arp_announcement, &capture);
    fixture_run_until(&f, has_arp_announcement, &capture); /* the first may be lost */
    run_request(WORLD_ADDRESS_ANNOUNCE, "va", FOUR);
    expect_result(WORLD_OK, "10.9.0.100 is announced on va on server01");
    close(capture);
}

/* Waiting for the announcements would delay every move. */
TEST(add_does_not_wait_for_the_announcements)
{
    if (skipped) {
        return;
    }
    run_request(WORLD_ADDRESS_ADD, "va", FOUR);
    expect_result(WORLD_OK, "10.9.0.100 is announced on va on server01");
    ck_assert_str_ne(read_command_output("pgrep --ns $$ --nslist net -f '^baton-announce'"), "");
}
