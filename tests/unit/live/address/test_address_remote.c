/* A node that is reached by ssh, and its addresses: sshd, ip and perl are real, in a network
 * namespace of the test's own. */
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

static const char *output(const char *command)
{
    static char text[8192];
    FILE *pipe = popen(command, "r"); /* NOLINT(bugprone-command-processor,cert-env33-c) */

    ck_assert_ptr_nonnull(pipe);
    text[fread(text, 1, sizeof text - 1, pipe)] = 0;
    pclose(pipe);
    return text;
}

static void up(void)
{
    fixture_prepare(&f);
    skipped = !netns_enter(true);
    if (!skipped) {
        output("ip link add va type veth peer name vb && ip link set va up && ip link set vb up");
        sshd_keys(&sshd, f.dir);
        sshd_begin(&sshd, "host");
        sshd_group(&sshd, &group);
        f.config.n_groups = 1;
        f.config.group = &group;
    }
    fixture_begin(&f);
}

static void down(void)
{
    answer_fini(&a);
    if (!skipped) {
        sshd_kill(&sshd);
    }
    fixture_down(&f);
}

static void ask_of(enum world_address_op op, const char *interface, const char *address)
{
    struct world_request request = {.kind = WORLD_ADDRESS, .group = "mail", .timeout_ms = 20000};

    request.u.address.op = op;
    request.u.address.node = "server01";
    request.u.address.interface = interface;
    request.u.address.address = address;
    fixture_ask(&f, &request, &a);
}

static void says(enum world_outcome outcome, const char *detail)
{
    ck_assert_str_eq(a.detail, detail);
    ck_assert_int_eq(a.outcome, outcome);
}

static bool has_master(void *arg)
{
    (void)arg;
    return fixture_has(&f, "ssh-1");
}

/* The first one connects by itself. */
static void look_until_master(void)
{
    ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
    says(WORLD_FAIL, "10.9.0.100 is not on server01");
    fixture_until(&f, has_master, NULL);
}

static void comes_and_goes(const char *full, const char *there)
{
    char plain[64], wanted[160];

    snprintf(plain, sizeof plain, "%.*s", (int)strcspn(full, "/"), full);
    ask_of(WORLD_ADDRESS_ADD, "va", full);
    snprintf(wanted, sizeof wanted, "%s is announced on va on server01", plain);
    says(WORLD_OK, wanted);
    ck_assert_ptr_nonnull(strstr(output("ip -o address show dev va"), there));
    ck_assert_ptr_null(strstr(output("ip -o address show dev va to fd00:9::100"), "tentative"));
    ask_of(WORLD_ADDRESS_ADD, "va", full); /* again */
    says(WORLD_OK, wanted);
    ask_of(WORLD_ADDRESS_PRESENT, "va", full);
    snprintf(wanted, sizeof wanted, "%s is on va on server01", plain);
    says(WORLD_OK, wanted);
    ask_of(WORLD_ADDRESS_DELETE, "va", full);
    snprintf(wanted, sizeof wanted, "%s is not on server01", plain);
    says(WORLD_OK, wanted);
    ck_assert_ptr_null(strstr(output("ip -o address show dev va"), there));
    ask_of(WORLD_ADDRESS_DELETE, "va", full);
    says(WORLD_OK, wanted);
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = sshd_missing)

TEST(an_address_comes_and_goes_and_each_may_be_asked_for_twice)
{
    if (skipped) {
        return;
    }
    comes_and_goes(FOUR, "inet " FOUR);
    look_until_master();
    comes_and_goes(FOUR, "inet " FOUR);
    comes_and_goes(SIX, "inet6 " SIX);
}

TEST(an_address_is_found_and_removed_wherever_it_is)
{
    if (skipped) {
        return;
    }
    output("ip address add 10.9.0.100/32 dev vb; ip address add 10.9.0.100/16 dev va; "
           "ip address add 10.9.0.10/24 dev va");
    ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ask_of(WORLD_ADDRESS_DELETE, "va", FOUR);
    says(WORLD_OK, "10.9.0.100 is not on server01");
    ck_assert_ptr_null(strstr(output("ip -o address show"), "10.9.0.100"));
    ck_assert_ptr_nonnull(strstr(output("ip -o address show"), "10.9.0.10/24"));
}

/* An ip that stays remembers the index of each name. */
TEST(an_interface_may_be_created_anew)
{
    if (skipped) {
        return;
    }
    comes_and_goes(FOUR, "inet " FOUR);
    output("ip link del va && ip link add va type veth peer name vb && ip link set va up");
    comes_and_goes(FOUR, "inet " FOUR);
}

TEST(what_ip_complains_of_is_said)
{
    if (skipped) {
        return;
    }
    ask_of(WORLD_ADDRESS_ADD, "nowhere0", FOUR);
    says(WORLD_FAIL, "10.9.0.100 is not on nowhere0 on server01: Cannot find device \"nowhere0\"");
}

TEST_EACH(no_word_of_the_policy_becomes_a_command, 4)
{
    static const char *const hostile[] = {
        "va; id", "va\nip link set va down", "", "a-very-long-name"};

    if (skipped) {
        return;
    }
    ask_of(WORLD_ADDRESS_ADD, hostile[_i], FOUR);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(a.detail, "is not a valid interface name"));
    ask_of(WORLD_ADDRESS_ADD, "va", "10.9.0.100/24 dev vb");
    says(WORLD_UNKNOWN, "\"10.9.0.100/24 dev vb\" is not an address");
}

TEST(a_node_that_is_gone_says_nothing_and_is_asked_again_later)
{
    if (skipped) {
        return;
    }
    look_until_master();
    ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
    sshd_kill(&sshd);
    ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    sshd_begin(&sshd, "host");
    ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
    says(WORLD_FAIL, "10.9.0.100 is not on server01");
}

TEST(a_node_that_hangs_in_mid_answer_is_given_up)
{
    struct world_request request = {.kind = WORLD_ADDRESS, .group = "mail", .timeout_ms = 1500};

    if (skipped) {
        return;
    }
    look_until_master();
    ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
    sshd_freeze(&sshd);
    request.u.address.op = WORLD_ADDRESS_PRESENT;
    request.u.address.node = "server01";
    request.u.address.interface = "va";
    request.u.address.address = FOUR;
    fixture_ask(&f, &request, &a);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    sshd_thaw(&sshd);
    ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
    says(WORLD_FAIL, "10.9.0.100 is not on server01");
}

/* Whoever says "not there" of one that is lets two servers serve. */
TEST(an_address_that_is_there_is_seen_each_time)
{
    int i;

    if (skipped) {
        return;
    }
    look_until_master();
    ask_of(WORLD_ADDRESS_ADD, "va", FOUR);
    for (i = 0; i < 500; i++) { /* while the table changes */
        ask_of(i % 2 == 0 ? WORLD_ADDRESS_ADD : WORLD_ADDRESS_DELETE, "vb", "10.9.0.7/24");
        ask_of(WORLD_ADDRESS_PRESENT, "va", FOUR);
        ck_assert_msg(a.outcome == WORLD_OK, "%d: %s", i, a.detail);
    }
}

/* Announcements only (RFC 5227, 2.3): the sender's and the target's address are the same. */
static bool has_heard(void *arg)
{
    unsigned char arp[64];

    return recv(*(int *)arg, arp, sizeof arp, 0) >= 28 && memcmp(arp + 14, arp + 24, 4) == 0;
}

TEST(neighbours_are_told)
{
    struct sockaddr_ll vb = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP)};
    int ear;

    if (skipped) {
        return;
    }
    ear = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    vb.sll_ifindex = (int)if_nametoindex("vb");
    ck_assert_int_eq(bind(ear, (struct sockaddr *)&vb, sizeof vb), 0);
    ask_of(WORLD_ADDRESS_ADD, "va", FOUR);
    fixture_until(&f, has_heard, &ear);
    fixture_until(&f, has_heard, &ear); /* the first may be lost */
    ask_of(WORLD_ADDRESS_ANNOUNCE, "va", FOUR);
    says(WORLD_OK, "10.9.0.100 is announced on va on server01");
    close(ear);
}

/* A move would stand still for as long as neighbours are told. */
TEST(nobody_waits_until_neighbours_have_been_told)
{
    if (skipped) {
        return;
    }
    ask_of(WORLD_ADDRESS_ADD, "va", FOUR);
    says(WORLD_OK, "10.9.0.100 is announced on va on server01");
    ck_assert_str_ne(output("pgrep --ns $$ --nslist net -f '^baton-announce'"), "");
}
