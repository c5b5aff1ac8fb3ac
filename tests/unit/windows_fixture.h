/* The Windows hosts of tests/windows on loopback, as a process of its own, and a live world whose
 * group "mail" has them as server01 and server02. */
#ifndef WINDOWS_FIXTURE_H
#define WINDOWS_FIXTURE_H

#include "live_fixture.h"
#include "sshd_fixture.h"

#define WINDOWS_PASSWORD "pa \"ss"
#define WINDOWS_SHARE    "\\\\NAS01\\SmarterMail"

enum windows_way {
    WINDOWS_HTTP = 0, /* as Enable-PSRemoting leaves it */
    WINDOWS_BASIC,    /* over https */
    WINDOWS_SSH,      /* server01 only */
    WINDOWS_PWSH,     /* by ssh to a real PowerShell on this machine; no model is asked */
};

struct windows {
    struct fixture f;
    struct answer a; /* of the last windows_ask */
    struct config_group group;
    struct config_secret secret[2]; /* "windows" and "share": DIR/password, DIR/share */
    char secret_file[2][128], ca[128], fingerprint[65];
    struct sshd sshd;
    int keep; /* the lab's standard input: it ends with us */
    int https[2], http[2], ssh, control;
    int kdc_keep, kdc_port;
};

/* The account is "baton". With `domain` there is a KDC of the realm LAB.TEST (tests/windows/kdc).
 */
void windows_up(struct windows *w, enum windows_way way, bool domain);
/* `tidy`: fails if a shell is left on server01. */
void windows_down(struct windows *w, bool tidy);
/* How many of the ways, from the first on, can be tried here. Says what is left out. */
int windows_ways(enum windows_way last);
/* Another world, as another program would have it. */
void windows_start_anew(struct windows *w);
/* The configuration has been changed. */
void windows_reload(struct windows *w);

/* Run a Lua chunk there: what it returns, as text, until the next call. */
const char *windows_lua(struct windows *w, const char *chunk);
/* Run the loop until the chunk returns this. */
void windows_until(struct windows *w, const char *chunk, const char *text);

/* A question to server01. */
struct world_request windows_request(const char *const *argv, int64_t timeout_ms);
/* Run a script on server01; what came of it is in `a`. */
void windows_ask(struct windows *w, const char *script);

#define WINDOWS_SCRIPT(script) ((const char *const[]){"powershell.exe", "-Command", script, NULL})

/* `a` has this outcome, and its sentence has these words. */
#define WINDOWS_EXPECT(a, wanted, words)                                                           \
    ck_assert_msg(                                                                                 \
        (a).outcome == (wanted) && strstr((a).detail, words) != NULL, "outcome %d: %s",            \
        (int)(a).outcome, (a).detail)

#endif
