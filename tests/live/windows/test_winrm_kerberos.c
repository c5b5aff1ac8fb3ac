/* Tests the winrm transport with Kerberos, using a private KDC and simulated Windows hosts that
 * accept its tickets. */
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

static void set_up(void)
{
    windows_set_up(&w, WINDOWS_HTTP, true);
    snprintf(keytab, sizeof keytab, "%s/baton.keytab", w.f.dir);
    for (int i = 0; i < 2; i++) {
        w.group.node[i].winrm.user = (char *)"baton@LAB.TEST";
        w.group.node[i].winrm.keytab = keytab;
        w.group.node[i].winrm.host = (char *)(i == 0 ? "server01.lan" : "server02.lan");
    }
}

static void tear_down(void)
{
    windows_tear_down(&w, true);
}

static void log_in(const char *node)
{
    struct world_request request = windows_request(WINDOWS_SCRIPT("exit 0"), 25000);

    request.u.exec.node = node;
    request.u.exec.fresh = true;
    fixture_run_request(&w.f, &request, &w.a);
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

static void stop_kdc(void)
{
    dup2(0, w.kdc_keep); /* closes the pipe, keeps its number */
    fixture_run_until(&w.f, kdc_is_gone, NULL);
}

static void use_password(const char *account)
{
    for (int i = 0; i < 2; i++) {
        w.group.node[i].winrm.user = (char *)(uintptr_t)account;
        w.group.node[i].winrm.keytab = NULL;
    }
    windows_reload(&w);
}

/* ---- Logging in ------------------------------------------------------------------------------ */

static const char *kdc_skip_reason(void)
{
    return access("/usr/sbin/krb5kdc", X_OK) != 0 || access("/usr/sbin/kadmin.local", X_OK) != 0
               ? "there is no krb5kdc, or no kadmin.local (tools/packages)"
               : windows_skip_reason();
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .obstacle = kdc_skip_reason)

TEST(a_keytab_logs_in)
{
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
    log_in("server02");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
}

static const char *const users[] = {"baton@LAB.TEST", "baton@lab.test", "baton"};

/* The domain knows server01 by its full name, and server02 by its short one. */
TEST_EACH(user_and_password_are_enough, 3)
{
    use_password(users[_i]);
    w.group.node[0].winrm.host = w.group.node[1].winrm.host = NULL;
    log_in("server02");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, _i < 2 ? "by Kerberos" : "by NTLM");
}

TEST(kerberos_works_under_the_scheme_negotiate)
{
    windows_run_lua(&w, "lab.server01.faults.only_negotiate = true");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, encrypted");
}

TEST(kerberos_works_over_https)
{
    w.group.node[0].winrm.port = w.https[0];
    w.group.node[0].winrm.ca_file = w.ca;
    w.group.node[0].winrm.scheme = CONFIG_HTTPS;
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos, in TLS");
}

/* ---- Errors ---------------------------------------------------------------------------------- */

TEST(a_wrong_password_is_tried_once_and_not_by_ntlm)
{
    const char *log;

    use_password("baton@LAB.TEST");
    fixture_write_file(&w.f, "password", 0600, "other\n");
    for (int i = 0; i < 4; i++) {
        log_in("server01");
        WINDOWS_EXPECT(
            w.a, WORLD_UNKNOWN, "server01: no Kerberos ticket for baton@LAB.TEST: wrong password");
        windows_recreate_world(&w);
    }
    log = strstr(fixture_read_file(&w.f, "kdc.log"), "PREAUTH_FAILED");
    ck_assert_ptr_nonnull(log);
    ck_assert_ptr_null(strstr(log + 1, "PREAUTH_FAILED"));
    ck_assert_str_eq(windows_run_lua(&w, "return #lab.refusals"), "0");
    fixture_write_file(&w.f, "password", 0600, WINDOWS_PASSWORD "\n");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos");
}

TEST(unknown_account_is_reported)
{
    use_password("nobody@LAB.TEST");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "no such account");
}

TEST(keytab_of_another_account_is_reported)
{
    snprintf(keytab, sizeof keytab, "%s/hosts.keytab", w.f.dir);
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "the keytab has no key for this account");
}

TEST(host_unknown_to_the_domain_does_not_affect_others)
{
    w.group.node[0].winrm.host = (char *)"server09.lan";
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "the domain has no such host");
    log_in("server02");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

TEST(refused_ticket_is_reported)
{
    windows_run_lua(&w, "lab.server01.faults.denied = true");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "the Kerberos ticket of baton@LAB.TEST is refused");
    windows_run_lua(&w, "lab.server01.faults.denied = nil");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "");
}

TEST(clock_skew_is_reported_and_a_password_falls_back_to_ntlm)
{
    windows_run_lua(&w, "lab.server01.faults.skewed = -630");
    log_in("server01");
    WINDOWS_EXPECT(
        w.a, WORLD_UNKNOWN,
        "server01: the server's clock is 10 min off, too much for Kerberos. On the server: w32tm");
    use_password("baton@lab.test");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM");
    WINDOWS_EXPECT(w.a, WORLD_OK, "the server's clock is 10 min off");
}

TEST(without_a_kdc_only_a_password_login_works)
{
    stop_kdc();
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_UNKNOWN, "no KDC answers");
    use_password("baton@lab.test");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by NTLM");
}

/* In this build each login tries to renew its ticket, but the cached ticket is valid for hours. */
TEST(cached_ticket_is_used_while_the_kdc_is_down)
{
    log_in("server01");
    stop_kdc();
    for (int i = 0; i < 3; i++) {
        windows_reload(&w);
        log_in("server01");
        WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos");
    }
}

static void run_kadmin(const char *words)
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

TEST_EACH(expired_ticket_is_renewed_or_reported, 2)
{
    time_t got;

    run_kadmin("modprinc -maxlife 3s baton");
    log_in("server01");
    WINDOWS_EXPECT(w.a, WORLD_OK, "by Kerberos");
    got = time(NULL);
    fixture_run_until(&w.f, has_expired, &got);
    if (_i == 1) {
        stop_kdc();
    }
    log_in("server01");
    WINDOWS_EXPECT(
        w.a, _i == 0 ? WORLD_OK : WORLD_UNKNOWN, _i == 0 ? "by Kerberos" : "no KDC answers");
}
