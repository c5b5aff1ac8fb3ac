/* The words of a command for cmd.exe, and the faults of a host in words. */
#include "live/windows/wsman/wsman.h"

#include <stdlib.h>
#include <string.h>

/* Within quotes cmd.exe leaves these alone, outside it doesn't. */
static const char quoted[] = " \t&|<>()^!,;=@'`~+";

static bool has_hazard(const char *word)
{
    for (; *word != '\0'; word++) {
        if (*word == '"' || *word == '%' || (unsigned char)*word < 32) {
            return true;
        }
    }
    return false;
}

/* A backslash before the closing quote would take its meaning away. */
static size_t put_word(char *to, const char *word)
{
    size_t len = strlen(word), at = 0, i = len;
    bool quote = len == 0 || strpbrk(word, quoted) != NULL;

    if (quote) {
        to[at++] = '"';
    }
    memcpy(to + at, word, len); /* NOLINT(bugprone-not-null-terminated-result) */
    at += len;
    for (; quote && i > 0 && word[i - 1] == '\\'; i--) {
        to[at++] = '\\';
    }
    if (quote) {
        to[at++] = '"';
    }
    return at;
}

enum baton_err wsman_line(const char *const *argv, char **out, struct baton_error *error)
{
    size_t size = 1, at = 0;
    char *line;

    *out = NULL;
    for (int i = 0; argv[i] != NULL; i++) {
        if (has_hazard(argv[i])) {
            return baton_fail(
                error, BATON_INVALID,
                "word %d of the command has a \", %% or control character in it, which cmd.exe "
                "would change: send it as a PowerShell script, or on standard input",
                i + 1);
        }
        size += 2 * strlen(argv[i]) + 3;
    }
    line = malloc(size);
    for (int i = 0; argv[i] != NULL; i++) {
        if (i > 0) {
            line[at++] = ' ';
        }
        at += put_word(line + at, argv[i]);
    }
    line[at] = '\0';
    if (at > WSMAN_LINE_MAX) {
        free(line);
        return baton_fail(
            error, BATON_LIMIT,
            "a command line of %zu bytes, and Windows takes %d: send the script on standard input",
            at, WSMAN_LINE_MAX);
    }
    *out = line;
    return BATON_OK;
}

/* ---- Faults ---------------------------------------------------------------------------------- */

/* Faults of a Windows host: codes of winerror.h and wsmerror.h. */

#define NO_ADMINISTRATOR                                                                           \
    "access denied: the account is not an administrator. There: Add-LocalGroupMember -SID "        \
    "S-1-5-32-544 -Member ACCOUNT"

static const struct {
    uint32_t code;
    enum wsman_fault kind;
    const char *words;
} faults[] = {
    {5, WSMAN_FAULT_OTHER, NO_ADMINISTRATOR},
    {2147942405u, WSMAN_FAULT_OTHER, NO_ADMINISTRATOR},
    {995, WSMAN_FAULT_OTHER, "the command was ended before it finished"},
    {1115, WSMAN_FAULT_OTHER, "the host is shutting down"},
    {1726, WSMAN_FAULT_OTHER,
     "the remote procedure call failed: the WinRM service there has ended"},
    {2147943515u, WSMAN_FAULT_OTHER, "the host is shutting down"},
    {2147942606u, WSMAN_FAULT_OTHER,
     "the command line is too long: send the script on standard input"},
    {2150858793u, WSMAN_FAULT_AGAIN, "no output yet"},
    {232, WSMAN_FAULT_GONE, "PowerShell has ended there"},
    {2147942632u, WSMAN_FAULT_GONE, "PowerShell has ended there"},
    {2150858843u, WSMAN_FAULT_GONE, "the shell is not there (any more)"},
    {2150858816u, WSMAN_FAULT_GONE, "the resource is not there"},
    {2147943418u, WSMAN_FAULT_GONE, "the shell was deleted while the command ran"},
    {2150859173u, WSMAN_FAULT_FULL,
     "too many shells are open there: close some, or raise MaxShellsPerUser (winrm set "
     "winrm/config/winrs)"},
    {2150859174u, WSMAN_FAULT_FULL,
     "too many commands run there: raise MaxConcurrentOperationsPerUser (winrm set "
     "winrm/config/service)"},
    {2150859071u, WSMAN_FAULT_FULL, "too many users have a shell there"},
    {2150858770u, WSMAN_FAULT_OTHER, "the host can't be reached, or WinRM is not set up there"},
    {2150858778u, WSMAN_FAULT_OTHER, "the host rejects the request as invalid"},
};
#define N_FAULTS (sizeof faults / sizeof faults[0])

const char *wsman_fault_words(uint32_t code)
{
    for (size_t i = 0; i < N_FAULTS; i++) {
        if (faults[i].code == code) {
            return faults[i].words;
        }
    }
    return NULL;
}

enum wsman_fault wsman_fault_kind(uint32_t code)
{
    for (size_t i = 0; i < N_FAULTS; i++) {
        if (faults[i].code == code) {
            return faults[i].kind;
        }
    }
    return WSMAN_FAULT_OTHER;
}
