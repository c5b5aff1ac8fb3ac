#include "live/node/node_script.h"

#include "base/embed.h"
#include "base/text.h"
#include "live/ssh/ssh_command.h"

#include <stdlib.h>
#include <string.h>

#define CONSTRAINED 75 /* exit codes of node.ps1 */
#define TOO_OLD     76

EMBED_TEXT(node_sh, BATON_NODE_SH);
EMBED_TEXT(node_ps1, BATON_NODE_PS1);
EMBED_TEXT(reaper_pl, BATON_REAPER_PL);
EMBED_TEXT(neighbours_pl, BATON_NEIGHBOURS_PL);

static char *format_posix(void)
{
    char *neighbours = ssh_quote((const char *const[]){neighbours_pl, NULL});
    char *reaper = ssh_quote((const char *const[]){reaper_pl, NULL});
    char *text = text_format("neighbours=%s\nreaper=%s\n%s", neighbours, reaper, node_sh);

    free(neighbours);
    free(reaper);
    return text;
}

char *node_script_functions(void)
{
    char *text = format_posix();

    *(char *)memrchr(text, '\n', strlen(text) - 1) = '\0';
    return text;
}

/* `powershell -Command -` runs each line as it arrives, so the script is sent as a single line. The
 * top of node.ps1 has the rules that this needs. */
static char *format_windows(void)
{
    char *text = malloc(2 * strlen(node_ps1)), *at = text;
    size_t len;

    for (const char *line = node_ps1; *line != '\0'; line += len + 1) {
        line += strspn(line, " ");
        len = strcspn(line, "\n");
        if (len > 0 && line[0] != '#') {
            at = mempcpy(at, line, len);
            at = stpcpy(at, strchr("{(,", line[len - 1]) != NULL ? " " : "; ");
        }
    }
    memcpy(at, "\n", sizeof "\n");
    return text;
}

static const char *advise_posix(int code)
{
    (void)code;
    return "See what a node needs in baton-nodes(7)";
}

static const char *advise_windows(int code)
{
    if (code == TOO_OLD) {
        return "It is older than version 5.1: install the Windows Management Framework 5.1";
    }
    return code == CONSTRAINED
               ? "It is in constrained language mode: let AppLocker or WDAC allow the account's "
                 "scripts, see baton-smartermail(7)"
               : "Check that Defender and AppLocker allow it, see baton-smartermail(7)";
}

const struct node_script node_script_posix = {
    .name = "the shell",
    .command = "exec sh -s baton-node",
    .sudo_command = "exec sudo -n sh -s baton-node sudo \"$SSH_CONNECTION\"",
    .format = format_posix,
    .advise = advise_posix,
    .sessions_max = 256,
    .starting_max = 4,
    .urgent_max = 320,
    .idle_max = 32,
    /* A new session costs the node as much as 20 s of probes, and some checks run every 10 min. */
    .idle_ms = 900000,
    .spare_ms = 900000,
};

/* A PowerShell needs seconds to start. Older hosts allow a user five shells. */
const struct node_script node_script_windows = {
    .name = "PowerShell",
    .command = "powershell.exe -NoProfile -NonInteractive -Command -",
    .format = format_windows,
    .advise = advise_windows,
    .ends_stderr = true,
    .leaks = true,
    .sessions_max = 3,
    .starting_max = 1,
    .urgent_max = 8,
    .idle_max = 2,
    .idle_ms = 150000, /* less than WINRM_LOST_MS */
    .spare_ms = 60000,
    .patience_ms = 3000,
};
