#include "fixtures/live_fixture.h"
#include "fixtures/live_server.h"
#include "unit.h"

#include "live/probe/tcp_client.h"
#include "live/request.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/dns.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

static struct fixture f;
static struct answer a;
static struct server server;

static const struct server_script smtp = {.banner = "220 mail.test ESMTP ready\r\n"};
static const struct server_script busy = {.banner = "554 no service here\r\n"};
static const struct server_script mute = {.banner = NULL};
static const struct server_script hung_up = {.banner = NULL, .then = SERVER_CLOSE};
static const struct server_script cut = {.banner = "220 ma", .then = SERVER_CLOSE};

static const struct server_script no_line = {.banner = "220 mail.test"};
static const struct server_script half = {.banner = "22"};
static const struct server_script rude = {.banner = "554 \x1b[2J\xff\xfe no\r\n"};

static void up(void)
{
    fixture_up(&f);
}

static void down(void)
{
    server_down(&server);
    answer_fini(&a);
    fixture_turn(&f);
    fixture_down(&f);
}

static void ask(const char *host, int port, const char *expect, int64_t timeout_ms)
{
    struct world_request request = {.kind = WORLD_TCP, .timeout_ms = timeout_ms};

    request.u.tcp.host = host;
    request.u.tcp.port = port;
    request.u.tcp.expect = expect;
    fixture_ask(&f, &request, &a);
}

static void says(enum world_outcome outcome, const char *detail)
{
    ck_assert_str_eq(a.detail, detail);
    ck_assert_int_eq(a.outcome, outcome);
    ck_assert_int_eq(a.code, -1);
}

FIXTURE(.set_up = up, .tear_down = down)

TEST(a_listening_port_is_ok)
{
    server_up(&server, f.base, &mute);
    ask("127.0.0.1", server.port, NULL, 5000);
    says(WORLD_OK, "connected");
    ck_assert_int_gt(a.latency_us, 0);
}

TEST(a_request_needs_an_answer_and_any_will_do)
{
    static const struct server_script loading = {.line = {{"PING", "-LOADING try later\r\n", 0}}};
    struct world_request request = {.kind = WORLD_TCP, .timeout_ms = 5000};

    server_up(&server, f.base, &loading);
    request.u.tcp.host = "127.0.0.1";
    request.u.tcp.port = server.port;
    request.u.tcp.send = "PING\r\n";
    request.u.tcp.send_len = 6;
    fixture_ask(&f, &request, &a);
    says(WORLD_OK, "connected, banner \"-LOADING try later\"");
    request.u.tcp.send = "HANG\r\n";
    request.timeout_ms = 200;
    fixture_ask(&f, &request, &a);
    says(WORLD_FAIL, "connected, but no banner within 0.2 s");
}

TEST(a_limit_of_connections_is_no_failure)
{
    static const struct server_script full = {.banner = "421 Too many connections\r\n"};

    server_up(&server, f.base, &full);
    ask("127.0.0.1", server.port, "220", 5000);
    says(WORLD_OK, "connected, banner \"421 Too many connections\"");
}

static bool has_so_many_descriptors(void *arg)
{
    return descriptors_open() == *(int *)arg;
}

/* Each takes the socket of the one before. */
TEST(nothing_of_a_probe_stays_for_the_next)
{
    struct server other = {0};
    int open_before;

    server_up(&server, f.base, &smtp);
    server_up(&other, f.base, &busy);
    open_before = descriptors_open();
    for (int i = 0; i < 3; i++) {
        ask("127.0.0.1", server.port, NULL, 5000);
        says(WORLD_OK, "connected");
        ask("127.0.0.1", 1, NULL, 5000);
        says(WORLD_FAIL, "connection refused");
        ask("127.0.0.1", server.port, "220", 5000);
        ck_assert_int_eq(a.outcome, WORLD_OK);
        ask("127.0.0.1", other.port, "220", 5000);
        says(WORLD_FAIL, "banner \"554 no service here\" instead of \"220\"");
    }
    fixture_until(&f, has_so_many_descriptors, &open_before); /* and none is kept for long */
    server_down(&other);
}

TEST(the_service_does_not_hear_of_who_only_connects)
{
    server_up(&server, f.base, &smtp);
    ask("127.0.0.1", server.port, NULL, 5000);
    says(WORLD_OK, "connected");
    ask("127.0.0.1", server.port, "220", 5000);
    ck_assert_int_eq(a.outcome, WORLD_OK);
    ck_assert_int_eq(server.n_connections, 1);
}

TEST(an_ipv6_address_is_asked_likewise)
{
    if (!netns_enter(true)) {
        return;
    }
    server_up_six(&server, f.base, &mute);
    ask("::1", server.port, NULL, 5000);
    says(WORLD_OK, "connected");
    ask("::1%lo", server.port, NULL, 5000);
    says(WORLD_OK, "connected");
}

static void ping(const char *host, int64_t timeout_ms)
{
    struct world_request request = {.kind = WORLD_PING, .timeout_ms = timeout_ms};

    request.u.ping.host = host;
    fixture_ask(&f, &request, &a);
}

static void write_to(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");

    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(text, file), 0);
    ck_assert_int_eq(fclose(file), 0);
}

/* By a ping socket where the kernel allows that, and by a raw one. */
TEST_EACH(a_host_that_is_there_answers_a_ping, 2)
{
    if (!netns_enter(true)) {
        return;
    }
    write_to("/proc/sys/net/ipv4/ping_group_range", _i == 0 ? "0 65535" : "1 0");
    ping("127.0.0.1", 5000);
    says(WORLD_OK, "answered");
    ping("::1", 5000);
    says(WORLD_OK, "answered");
    write_to("/proc/sys/net/ipv4/icmp_echo_ignore_all", "1");
    ping("127.0.0.1", 50);
    says(WORLD_FAIL, "no answer within 0.05 s");
    ping("10.9.8.7", 50);
    says(WORLD_UNKNOWN, "this host has no route there");
    ping("server01", 50);
    says(WORLD_UNKNOWN, "a ping needs an address, not \"server01\"");
}

TEST(a_closed_port_has_failed)
{
    ask("127.0.0.1", port_closed(), NULL, 5000);
    says(WORLD_FAIL, "connection refused");
    ck_assert(a.refused); /* a ping host that refuses is there */
}

/* What the other end did is a failure; what this host could not do says nothing of the other. */
TEST(each_error_of_the_network_is_told_from_ours)
{
    static const struct {
        int error;
        enum world_outcome outcome;
        const char *sentence;
    } errors[] = {
        {ECONNRESET, WORLD_FAIL, "connection reset"},
        {ECONNABORTED, WORLD_FAIL, "connection reset"},
        {EPIPE, WORLD_FAIL, "connection reset"},
        {ETIMEDOUT, WORLD_FAIL, "no answer, connection timed out"},
        {EHOSTUNREACH, WORLD_FAIL, "host unreachable"},
        {EHOSTDOWN, WORLD_FAIL, "host unreachable"},
        {ENETUNREACH, WORLD_UNKNOWN, "this host has no route there"},
        {ENFILE, WORLD_UNKNOWN, "this host has no file descriptor left"},
        {EADDRNOTAVAIL, WORLD_UNKNOWN, "this host has no local address or port left for it"},
        {EPERM, WORLD_UNKNOWN, "this host's own firewall forbids it"},
        {EACCES, WORLD_UNKNOWN, "this host's own firewall forbids it"},
        {ENOBUFS, WORLD_UNKNOWN, "this host could not ask: No buffer space available"},
    };

    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        ck_assert_int_eq(tcp_client_outcome(errors[i].error), errors[i].outcome);
        ck_assert_str_eq(tcp_client_sentence(errors[i].error), errors[i].sentence);
    }
}

TEST(the_right_banner_is_ok)
{
    server_up(&server, f.base, &smtp);
    ask("127.0.0.1", server.port, "220", 5000);
    says(WORLD_OK, "connected, banner \"220 mail.test ESMTP ready\"");
}

TEST(another_banner_has_failed_and_is_quoted)
{
    server_up(&server, f.base, &busy);
    ask("127.0.0.1", server.port, "220", 5000);
    says(WORLD_FAIL, "banner \"554 no service here\" instead of \"220\"");
}

TEST(no_banner_in_time_has_failed)
{
    server_up(&server, f.base, &mute);
    ask("127.0.0.1", server.port, "220", 1000);
    says(WORLD_FAIL, "connected, but no banner within 1 s");
}

TEST(a_connection_closed_without_a_banner_has_failed)
{
    server_up(&server, f.base, &hung_up);
    ask("127.0.0.1", server.port, "220", 5000);
    says(WORLD_FAIL, "closed without a banner");
}

TEST(a_banner_that_ends_with_the_connection_is_judged_as_it_stands)
{
    server_up(&server, f.base, &cut);
    ask("127.0.0.1", server.port, "220 mail", 5000);
    says(WORLD_FAIL, "banner \"220 ma\" instead of \"220 mail\"");
}

TEST(a_banner_without_a_line_break_is_judged_as_soon_as_it_can_be)
{
    server_up(&server, f.base, &no_line);
    ask("127.0.0.1", server.port, "220", 5000);
    says(WORLD_OK, "connected, banner \"220 mail.test\"");
    server_down(&server);
    server_up(&server, f.base, &half);
    ask("127.0.0.1", server.port, "220", 1000);
    says(WORLD_FAIL, "only \"22\" of a banner within 1 s");
}

TEST(what_is_not_printable_does_not_get_into_the_sentence)
{
    server_up(&server, f.base, &rude);
    ask("127.0.0.1", server.port, "220", 5000);
    says(WORLD_FAIL, "banner \"554 ?[2J?? no\" instead of \"220\"");
}

/* A listener whose queue is full drops what comes: nobody answers. */
TEST(silence_until_the_deadline_has_failed)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0), queued[4], i;

    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(listener, 0), 0);
    getsockname(listener, (struct sockaddr *)&address, &len);
    for (i = 0; i < 4; i++) {
        queued[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
        (void)connect(queued[i], (struct sockaddr *)&address, sizeof address);
    }
    ask("127.0.0.1", ntohs(address.sin_port), NULL, 150);
    says(WORLD_FAIL, "no answer within 0.15 s");
    for (i = 0; i < 4; i++) {
        close(queued[i]);
    }
    close(listener);
}

TEST(no_route_of_our_own_is_unknown)
{
    if (!netns_enter(false)) {
        return;
    }
    ask("192.0.2.1", 25, NULL, 5000);
    says(WORLD_UNKNOWN, "this host has no route there");
}

TEST(no_descriptor_left_is_unknown)
{
    struct rlimit before, none;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    none = before;
    none.rlim_cur = 0;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
    ask("127.0.0.1", 25, NULL, 5000);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
    says(WORLD_UNKNOWN, "this host has no file descriptor left");
}

TEST(a_port_that_is_none_is_unknown)
{
    ask("127.0.0.1", 65536, NULL, 5000);
    says(WORLD_UNKNOWN, "no host, or port 65536 is invalid");
}

TEST(names_are_resolved_and_each_address_is_tried)
{
    struct evdns_server_port *dns = dns_up(f.base, f.world);

    server_up(&server, f.base, &smtp);
    ask("mail.test", server.port, "220", 5000);
    says(WORLD_OK, "connected, banner \"220 mail.test ESMTP ready\"");
    ask("many.test", server.port, "220", 5000);
    says(WORLD_OK, "connected, banner \"220 mail.test ESMTP ready\"");
    ask("mail.test", port_closed(), NULL, 5000);
    says(WORLD_FAIL, "connection refused");
    evdns_close_server_port(dns);
}

/* refused.test has 127.0.0.1 and an IPv6 address that this host has no route to. */
TEST(an_address_that_refuses_outweighs_one_that_can_not_be_asked)
{
    struct evdns_server_port *dns;

    if (!netns_enter(true)) {
        return;
    }
    dns = dns_up(f.base, f.world);
    ask("refused.test", port_closed(), NULL, 5000);
    says(WORLD_FAIL, "connection refused");
    evdns_close_server_port(dns);
}

TEST(a_name_that_does_not_exist_is_unknown)
{
    struct evdns_server_port *dns = dns_up(f.base, f.world);

    ask("none.test", 25, NULL, 5000);
    ck_assert_int_eq(a.outcome, WORLD_UNKNOWN);
    ck_assert_msg(
        strstr(a.detail, "name none.test not resolved: ") == a.detail, "says: %s", a.detail);
    evdns_close_server_port(dns);
}

TEST(a_name_that_is_not_resolved_in_time_is_unknown)
{
    struct evdns_server_port *dns = dns_up(f.base, f.world);

    ask("silent.test", 25, NULL, 100);
    says(WORLD_UNKNOWN, "name not resolved within 0.1 s");
    evdns_close_server_port(dns);
}

/* In a namespace of our own, or what is there would be hidden from the whole machine. */
static void put_over(const char *name, const char *file)
{
    char path[128];

    snprintf(path, sizeof path, "%s/%s", f.dir, name);
    ck_assert_int_eq(mount(path, file, NULL, MS_BIND, NULL), 0);
}

TEST(names_are_looked_up_as_the_machine_has_them_now)
{
    struct sockaddr_in server_now = {0};
    char text[INET_ADDRSTRLEN];
    struct evdns_base *dns;

    if (!netns_enter(true)) {
        return;
    }
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
        printf(
            "skipped: no mounts of its own can be made here, as in a chroot into a plain folder\n");
        return;
    }
    fixture_file(&f, "hosts", 0644, "127.0.0.1 one.test\n");
    fixture_file(&f, "resolv.conf", 0644, "nameserver 192.0.2.1\n");
    put_over("hosts", "/etc/hosts");
    put_over("resolv.conf", "/etc/resolv.conf");
    ask("one.test", port_closed(), NULL, 5000);
    says(WORLD_FAIL, "connection refused");
    fixture_file(&f, "hosts", 0644, "127.0.0.1 another.test\n");
    fixture_file(&f, "resolv.conf", 0644, "nameserver 192.0.2.200\n");
    ask("another.test", port_closed(), NULL, 5000);
    says(WORLD_FAIL, "connection refused");
    dns = live_dns((struct live *)f.world);
    ck_assert_int_eq(evdns_base_count_nameservers(dns), 1);
    evdns_base_get_nameserver_addr(dns, 0, (struct sockaddr *)&server_now, sizeof server_now);
    ck_assert_str_eq(inet_ntop(AF_INET, &server_now.sin_addr, text, sizeof text), "192.0.2.200");
    ck_assert_int_eq(umount("/etc/hosts"), 0);
    ck_assert_int_eq(umount("/etc/resolv.conf"), 0);
}

TEST(a_cancelled_probe_closes_its_connection_and_is_not_answered)
{
    struct world_request request = {.kind = WORLD_TCP, .timeout_ms = 5000};
    uint64_t id;

    server_up(&server, f.base, &mute);
    request.u.tcp.host = "127.0.0.1";
    request.u.tcp.port = server.port;
    request.u.tcp.expect = "+PONG";
    id = world_start(f.world, &request, answer_keep, &a);
    fixture_turn(&f);
    ck_assert_int_eq(server.n_connections, 1);
    world_cancel(f.world, id);
    fixture_turn(&f);
    ck_assert_int_eq(server.n_closed, 1);
    ck_assert_int_eq(a.count, 0);
}

static struct world_request hold(int port, int64_t timeout_ms)
{
    struct world_request request = {.kind = WORLD_TCP, .timeout_ms = timeout_ms};

    request.u.tcp.host = "127.0.0.1";
    request.u.tcp.port = port;
    request.u.tcp.hold = true;
    return request;
}

static bool has_connection(void *arg)
{
    (void)arg;
    return server.n_connections == 1;
}

TEST(a_connection_that_is_held_ends_when_the_other_end_lets_go)
{
    struct world_request request;

    server_up(&server, f.base, &smtp); /* what it says is no end */
    request = hold(server.port, 60000);
    ck_assert_uint_ne(world_start(f.world, &request, answer_keep, &a), 0);
    fixture_until(&f, has_connection, NULL);
    fixture_turn(&f);
    ck_assert_int_eq(a.count, 0);
    server_down(&server);
    fixture_wait(&f, &a);
    ck_assert_int_eq(a.outcome, WORLD_FAIL);
    ck_assert_str_eq(a.detail, "the other end closed the connection");
}

/* How long nothing may be said on the one that this process has to `port`; 0: for ever. */
static int silence_s(int port)
{
    for (int fd = 0; fd < 256; fd++) {
        struct sockaddr_in to;
        socklen_t len = sizeof to, one = sizeof(int);
        int on = 0, idle = 0;

        if (getpeername(fd, (struct sockaddr *)&to, &len) == 0 && to.sin_family == AF_INET &&
            ntohs(to.sin_port) == port) {
            getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, &one);
            getsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, &one);
            return on ? idle : 0;
        }
    }
    return -1;
}

TEST(a_connection_that_is_held_is_not_forgotten_by_a_firewall)
{
    struct world_request request;

    server_up(&server, f.base, &mute);
    request = hold(server.port, 60000);
    ck_assert_uint_ne(world_start(f.world, &request, answer_keep, &a), 0);
    fixture_until(&f, has_connection, NULL);
    ck_assert_int_eq(silence_s(server.port), 30);
}

TEST(a_connection_that_is_held_until_the_deadline_is_ok)
{
    struct world_request request;

    server_up(&server, f.base, &mute);
    request = hold(server.port, 100);
    fixture_ask(&f, &request, &a);
    says(WORLD_OK, "still connected after 0.1 s");
    request = hold(port_closed(), 5000);
    fixture_ask(&f, &request, &a);
    says(WORLD_FAIL, "connection refused");
}
