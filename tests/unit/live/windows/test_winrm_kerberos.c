/* The winrm transport with Kerberos: a KDC of its own, modelled Windows hosts that take its
 * tickets. */
#include "fixtures/windows_fixture.h"
#include "unit.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static struct windows w;
static char keytab[128];

static void up(void)
{
    windows_up(&w, WINDOWS_HTTP, true);
    snprintf(keytab, sizeof keytab, "%s/baton.keytab", w.f.dir);
    for (int i = 0; i < 2; i++) {
        w.group.node[i].winrm.user = (char *)"baton@LAB.TEST";
        w.group.node[i].winrm.keytab = keytab;
        w.group.node[i].winrm.host = (char *)(i == 0 ? "server01.lan" : "server02.lan");
    }
}

static void down(void)
{
    windows_down(&w, true);
}

static void enter(const char *node)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), 25000);

    request.u.exec.node = node;
    request.u.exec.fresh = true;
    fixture_ask(&w.f, &request, &w.a);
}

static bool kdc_is_gone(void *arg)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool gone;

    (void)arg;
    address.sin_port = htons((uint16_t)w.kdc_port);
    gone = connect(fd, (struct sockaddr *)&address, sizeof address) != 0;
    close(fd);
    return gone;
}

static void until_kdc_is_gone(void)
{
    dup2(0, w.kdc_keep); /* closes the pipe, keeps its number */
    fixture_until(&w.f, kdc_is_gone, NULL);
}

static void by_password(const char *account)
{
    for (int i = 0; i < 2; i++) {
        w.group.node[i].winrm.user = (char *)(uintptr_t)account;
        w.group.node[i].winrm.keytab = NULL;
    }
    windows_reload(&w);
}

/* ---- Logging in ------------------------------------------------------------------------------ */

static const char *kdc_missing(void)
{
    return access("/usr/sbin/krb5kdc", X_OK) != 0 || access("/usr/sbin/kadmin.local", X_OK) != 0
               ? "there is no krb5kdc, or no kadmin.local (tools/packages)"
               : windows_missing();
}

FIXTURE(.set_up = up, .tear_down = down, .obstacle = kdc_missing)

TEST(a_keytab_logs_in)
{
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
    enter("server02");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
}

static const char *const users[] = {"baton@LAB.TEST", "baton@lab.test", "baton"};

/* The domain knows server01 by its full name, and server02 by its short one. */
TEST_EACH(user_and_password_are_enough, 3)
{
    by_password(users[_i]);
    w.group.node[0].winrm.host = w.group.node[1].winrm.host = NULL;
    enter("server02");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, _i < 2 ? "by Kerberos" : "by NTLM");
}

TEST(kerberos_works_under_the_scheme_negotiate)
{
    windows_lua(&w, "lab.server01.faults.only_negotiate = true");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
}

TEST(kerberos_works_over_https)
{
    w.group.node[0].winrm.port = w.https[0];
    w.group.node[0].winrm.ca_file = w.ca;
    w.group.node[0].winrm.scheme = CONFIG_HTTPS;
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, in TLS");
}

/* ---- What goes wrong ------------------------------------------------------------------------- */

TEST(a_wrong_password_is_tried_once_and_not_by_ntlm)
{
    const char *log;

    by_password("baton@LAB.TEST");
    fixture_file(&w.f, "password", 0600, "other\n");
    for (int i = 0; i < 4; i++) {
        enter("server01");
        WINDOWS_EXPECT(
            w.a, WORLD_UNKNOWN, "server01: no Kerberos ticket of baton@LAB.TEST: wrong password");
        windows_start_anew(&w);
    }
    log = strstr(fixture_text(&w.f, "kdc.log"), "PREAUTH_FAILED");
    ck_assert_ptr_nonnull(log);
    ck_assert_ptr_null(strstr(log + 1, "PREAUTH_FAILED"));
    ck_assert_str_eq(windows_lua(&w, "return #lab.refusals"), "0");
    fixture_file(&w.f, "password", 0600, WINDOWS_PASSWORD "\n");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos");
}

TEST(an_unknown_account_is_said)
{
    by_password("nobody@LAB.TEST");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "no such account");
}

TEST(a_keytab_of_others_is_said)
{
    snprintf(keytab, sizeof keytab, "%s/hosts.keytab", w.f.dir);
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "the keytab has no key of this account");
}

TEST(a_host_that_the_domain_does_not_know_harms_no_other)
{
    w.group.node[0].winrm.host = (char *)"server09.lan";
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "the domain has no such host");
    enter("server02");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

TEST(a_host_that_takes_no_ticket_is_said)
{
    windows_lua(&w, "lab.server01.faults.denied = true");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "the Kerberos ticket of baton@LAB.TEST is refused");
    windows_lua(&w, "lab.server01.faults.denied = nil");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

TEST(clocks_apart_are_said_and_a_password_gets_in_by_ntlm)
{
    windows_lua(&w, "lab.server01.faults.skewed = -630");
    enter("server01");
    WINDOWS_EXPECT(
        w.a, WORLD_UNKNOWN,
        "server01: its clock is 10 min off, too much for Kerberos. There: w32tm");
    by_password("baton@lab.test");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM");
    WINDOWS_EXPECT(w.a, WORLD_OK, "its clock is 10 min off");
}

TEST(without_a_kdc_only_a_password_gets_in)
{
    until_kdc_is_gone();
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "no KDC answers");
    by_password("baton@lab.test");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM");
}

/* Tickets are old at once here; those that are there are good for hours yet. */
TEST(a_kdc_that_goes_down_takes_no_ticket_away)
{
    enter("server01");
    until_kdc_is_gone();
    for (int i = 0; i < 3; i++) {
        windows_reload(&w);
        enter("server01");
        WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos");
    }
}

static void change_realm(const char *words)
{
    char command[512];

    snprintf(
        command, sizeof command,
        "KRB5_KDC_PROFILE=%s/kdc.conf /usr/sbin/kadmin.local -r LAB.TEST %s >/dev/null 2>&1",
        w.f.dir, words);
    ck_assert_int_eq(system(command), 0); /* NOLINT(cert-env33-c): this test's own KDC */
}

static bool has_expired(void *arg)
{
    return time(NULL) > *(time_t *)arg + 3;
}

TEST_EACH(an_expired_ticket_is_replaced_or_said, 2)
{
    time_t got;

    change_realm("modprinc -maxlife 3s baton");
    enter("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos");
    got = time(NULL);
    fixture_until(&w.f, has_expired, &got);
    if (_i == 1) {
        until_kdc_is_gone();
    }
    enter("server01");
    WINDOWS_EXPECT(
        w.a, _i == 0 ? WORLD_OK : WORLD_UNKNOWN, _i == 0 ? "by Kerberos" : "no KDC answers");
}
