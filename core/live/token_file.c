/* What a node remembers of the last epoch that anybody granted: a small file there, read and
 * written by a script over the node's transport, like any command: of the shell, and on Windows of
 * PowerShell (token_file_windows.c).
 *
 * The script holds a lock, compares, writes a new file beside the old one, has it on the disk
 * and puts it in place. What is there and can't be understood is left as it is. */
#include "base/text.h"
#include "live/internal.h"
#include "live/windows/token_file_windows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FENCING_TOKEN_NEWER 3 /* how the script ends where the node knows better */
#define FENCING_TOKEN_UNTIL "over "

struct token_file {
    struct live_request head;
    uint64_t exec; /* the command's request; 0: none */
    char node[GROUP_NAME_MAX];
};

/* $1 is the directory, $2 the file. They are part of the command, and a restricted key may run just
 * that command (baton-security(7)): so what is read can't choose where something is written. Lines
 * "EPOCH TOKEN" are read, at most 18 decimal digits, which any shell can compare, and 16
 * hexadecimal ones; with epoch 0 the fencing token is only read, which runs no program. The answer
 * is "EPOCH TOKEN" or what is wrong, then "over CODE UPTIME". */
static const char script[] =
    "umask 077\n"
    "LC_ALL=C\n" /* in others there are more digits than ten */
    "mark=$1/$2\n"
    "is_mark() {\n"
    "    case $1 in '' | 0?* | *[!0-9]*) return 1 ;; esac\n"
    "    case $2 in *[!0-9a-f]*) return 1 ;; esac\n"
    "    [ ${#1} -le 18 ] && [ ${#2} -eq 16 ]\n"
    "}\n"
    "keep() {\n"
    "    is_mark \"$1\" \"$2\" || { echo 'that is not an epoch and a token'; exit 9; }\n"
    "    if [ \"$1\" = 0 ] && [ ! -e \"$mark\" ]; then\n"
    /* A token that this user may not see is not a missing token, which would mean another machine.
     */
    "        at=$mark\n"
    "        until [ -e \"$at\" ] || [ \"$at\" = \"${at%/*}\" ]; do at=${at%/*}; done\n"
    "        [ ! -d \"$at\" ] || [ -x \"$at\" ] || { echo \"$at: Permission denied\"; exit 9; }\n"
    "        echo 0 0; exit 0\n"
    "    fi\n"
    "    if [ \"$1\" != 0 ]; then\n"
    "        mkdir -p -- \"${mark%/*}\" && exec 8>\"$mark.lock\" && flock -w 2 8 || exit 9\n"
    "    fi\n"
    "    epoch=0 token=0\n"
    "    if [ -e \"$mark\" ]; then\n"
    "        read -r epoch token <\"$mark\" && is_mark \"$epoch\" \"$token\" ||\n"
    "            { echo \"$mark holds no mark\"; exit 9; }\n"
    "    fi\n"
    "    if [ \"$1\" = 0 ]; then echo \"$epoch $token\"; exit 0; fi\n"
    "    if [ \"$epoch\" -gt \"$1\" ] ||\n"
    "        { [ \"$epoch\" -eq \"$1\" ] && [ \"$token\" != \"$2\" ]; }; then\n"
    "        echo \"$epoch $token\"; exit 3\n"
    "    fi\n"
    "    if [ \"$epoch\" -ne \"$1\" ]; then\n"
    "        echo \"$1 $2\" >\"$mark.new\" && sync -- \"$mark.new\" &&\n"
    "            mv -f -- \"$mark.new\" \"$mark\" && sync -- \"${mark%/*}\" || exit 9\n"
    "    fi\n"
    "    echo \"$1 $2\"\n"
    "}\n"
    "while read -r epoch token; do\n"
    "    (keep \"$epoch\" \"$token\") 2>&1\n"
    "    code=$? up=\n"
    "    { read -r up rest </proc/uptime; } 2>/dev/null\n"
    "    echo \"over $code $up\"\n"
    "done\n";

/* Servers may be entered by a user that needs sudo for what root does, and the directory is root's.
 * $1 is the script above. */
static const char as_owner[] =
    "script=$1; shift\n"
    "[ -w \"$1\" ] || [ \"$(id -u)\" = 0 ] || ! sudo -n true 2>/dev/null ||\n"
    "    exec sudo -n sh -c \"$script\" sh \"$@\"\n"
    "eval \"$script\"\n";

static bool read_fencing_token(const char *text, struct world_fencing_token *file)
{
    int end = 0;

    /* NOLINTNEXTLINE(cert-err34-c): a number that is too large is no fencing token of ours */
    return sscanf(text, "%" SCNd64 " %" SCNx64 " %n", &file->epoch, &file->token, &end) == 2 &&
           text[end] == '\0' && file->epoch >= 0 && file->epoch <= GROUP_NUMBER_MAX;
}

/* How the script has ended, and in `text` what it said before. */
static int ended_with(
    struct token_file *file, const struct world_result *said, char *text, size_t size)
{
    char *end;
    int code;
    const char *over = said->out;

    while (over != NULL && strncmp(over, FENCING_TOKEN_UNTIL, strlen(FENCING_TOKEN_UNTIL)) != 0) {
        over = strchr(over, '\n');
        over = over != NULL ? over + 1 : NULL;
    }
    snprintf(text, size, "%.*s", over != NULL ? (int)(over - said->out) : (int)size, said->out);
    if (over == NULL) {
        return said->code;
    }
    code = (int)strtol(over + strlen(FENCING_TOKEN_UNTIL), &end, 10);
    live_heard_uptime(&file->head, file->node, (int64_t)(strtod(end, NULL) * 1000));
    return code;
}

static void on_token_file_ended(void *arg, uint64_t request, const struct world_result *said)
{
    struct token_file *file = arg;
    struct world_result result = {.outcome = WORLD_UNKNOWN};
    char text[GROUP_TEXT_MAX], out[GROUP_TEXT_MAX / 2], line[GROUP_TEXT_MAX / 2];

    (void)request;
    file->exec = 0;
    result.detail = text;
    result.code = ended_with(file, said, out, sizeof out);
    child_last_line(out, strlen(out), line, sizeof line);
    if (said->cut || (result.code != 0 && result.code != FENCING_TOKEN_NEWER) ||
        !read_fencing_token(out, &result.fencing_token)) {
        snprintf(
            text, sizeof text, "%s: the fencing token can't be kept: %s", file->node,
            said->cut || result.code == 0 ? "the file holds no valid fencing token"
            : line[0] != '\0'             ? line
                                          : said->detail);
    } else if (result.code == 0) {
        result.outcome = WORLD_OK;
        snprintf(text, sizeof text, "epoch %" PRId64, result.fencing_token.epoch);
    } else {
        result.outcome = WORLD_FAIL;
        snprintf(
            text, sizeof text, "%s was given epoch %" PRId64 " by somebody else", file->node,
            result.fencing_token.epoch);
    }
    live_request_end(&file->head, &result);
}

/* False: none are kept. */
static bool directory_of(
    struct live *live, const char *group, const char *node, char *out, size_t size)
{
    const struct config *config = live_config(live);
    const struct config_node *at = live_node(live, node);
    int index = names_find(NAMES_OF(config->group, config->n_groups), group);
    char *directory;

    if (index < 0 || at == NULL) {
        return false;
    }
    directory = config_token_directory(config, &config->group[index], at);
    snprintf(out, size, "%s", directory);
    free(directory);
    return out[0] != 0;
}

static void ask_shell(
    struct token_file *file, struct world_request *exec, const char *directory, const char *name,
    int64_t epoch, const char *token)
{
    const char *argv[] = {"sh", "-c", as_owner, "sh", script, directory, name, NULL};
    char line[64];

    snprintf(line, sizeof line, "%" PRId64 " %s\n", epoch, token);
    exec->u.exec.argv = argv;
    exec->u.exec.input = line;
    exec->u.exec.input_len = strlen(line);
    exec->u.exec.until = FENCING_TOKEN_UNTIL;
    file->exec = world_start(live_world(file->head.live), exec, on_token_file_ended, file);
}

static void ask_powershell(
    struct token_file *file, struct world_request *exec, const char *directory, const char *name,
    int64_t epoch, const char *token)
{
    char *input = text_format("%s\n%s\n%" PRId64 "\n%s", directory, name, epoch, token);
    const char *argv[] = {"powershell.exe", "-Command", token_file_windows_script, NULL};

    exec->u.exec.argv = argv;
    exec->u.exec.input = input;
    exec->u.exec.input_len = strlen(input);
    exec->u.exec.urgent = epoch != 0;
    file->exec = world_start(live_world(file->head.live), exec, on_token_file_ended, file);
    free(input);
}

static bool token_file_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct token_file *file = (struct token_file *)request;
    char directory[512];
    bool write = wanted->u.fencing_token.op != WORLD_FENCING_TOKEN_READ;
    const struct config_node *node = live_node(request->live, wanted->u.fencing_token.node);
    int64_t epoch = write ? wanted->u.fencing_token.epoch : 0;
    char name[GROUP_NAME_MAX * 2 + 8], token[24];
    struct world_request exec = {.kind = WORLD_EXEC, .timeout_ms = request->timeout_ms};

    if (!directory_of(
            request->live, wanted->group, wanted->u.fencing_token.node, directory,
            sizeof directory)) {
        snprintf(why, why_size, "group %s keeps no fencing tokens", wanted->group);
        return false;
    }
    snprintf(file->node, sizeof file->node, "%s", wanted->u.fencing_token.node);
    snprintf(
        name, sizeof name, "%s@%s%s", wanted->group, wanted->u.fencing_token.node,
        wanted->u.fencing_token.op == WORLD_FENCING_TOKEN_TRY ? "@try" : "");
    snprintf(token, sizeof token, "%016" PRIx64, wanted->u.fencing_token.token);
    exec.group = wanted->group;
    exec.u.exec.node = file->node;
    exec.u.exec.output_max = 1024;
    if (!config_node_is_windows(node)) {
        ask_shell(file, &exec, directory, name, epoch, token);
    } else {
        ask_powershell(file, &exec, directory, name, epoch, token);
    }
    return true;
}

static void token_file_stop(struct live_request *request)
{
    struct token_file *file = (struct token_file *)request;

    if (file->exec != 0) {
        world_cancel(live_world(request->live), file->exec);
    }
}

const struct live_kind live_kind_fencing_token = {
    .size = sizeof(struct token_file),
    .start = token_file_start,
    .stop = token_file_stop,
    .on_deadline = WORLD_UNKNOWN,
};
