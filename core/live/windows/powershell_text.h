/* What a PowerShell on a node is told. This only makes text.
 *
 * It is started with POWERSHELL_LINE, which every shell passes on as it is, and gets one line: a
 * loop. That reads a head of 64 bytes, "run MILLISECONDS SCRIPT INPUT PASSWORD" with the lengths of
 * the three, then those and a line feed; so a request that is cut off never runs. It writes "MARK
 * begin" to both of its streams, runs the script, and writes "MARK CODE". The first "MARK 0" says
 * that it is ready. After the milliseconds it kills itself, and it ends with its input. */
#ifndef BATON_LIVE_WINDOWS_POWERSHELL_TEXT_H
#define BATON_LIVE_WINDOWS_POWERSHELL_TEXT_H

#include "base/error.h"
#include "live/ssh/ssh_command.h"

#define POWERSHELL_LINE     "powershell.exe -NoProfile -NonInteractive -Command -"
#define POWERSHELL_MARK_MAX 24

/* Exit codes of Baton's own. Bit 29 is set, as in no code of Windows itself. */
#define POWERSHELL_LATE          536871001 /* the order came after its last moment */
#define POWERSHELL_OLD           536871002 /* a newer order was there before */
#define POWERSHELL_SHARE_DENIED  536871003 /* the share wants a login, and there is none */
#define POWERSHELL_SHARE_REFUSED 536871004 /* the share has refused its user and password */

/* Seconds since boot, in PowerShell. TickCount wraps after 25 days, and the date can be set. */
#define POWERSHELL_UPTIME                                                                          \
    "([Diagnostics.Stopwatch]::GetTimestamp() / [Diagnostics.Stopwatch]::Frequency)"

/* The loop, with its line feed, and the mark that it writes, with a blank behind it. malloc'd. */
char *powershell_text_loop(uint64_t random, char mark[POWERSHELL_MARK_MAX]);

struct powershell_script {
    const char *const *argv;
    const struct ssh_order *order;
    bool acts;
    const char *share, *share_user; /* NULL: it does not use the share; has no login there */
};

/* Is it { "powershell.exe", "-Command", SCRIPT }? */
bool powershell_text_is_script(const char *const *argv);
/* The command with what comes before it: the check of its order, the login at the share. malloc'd.
 * Fails as wsman_line does. */
enum baton_err powershell_text_script(
    const struct powershell_script *script, char **out, struct baton_error *error);
/* What the loop reads. `kill_ms` -1: never. malloc'd; it holds the password. */
char *powershell_text_request(
    const char *script, const char *input, size_t input_len, const char *password, int64_t kill_ms,
    size_t *len);

#endif
