#include "live/ssh/ssh_command.h"

#include "base/text.h"

#include <assert.h>
#include <event2/buffer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SSH_TEXT_MAX 512

/* The only two characters that mean something within single quotes and after them. */
char *ssh_quote(const char *const *argv)
{
    size_t size = 1;
    char *line, *at;
    const char *c;
    int i;

    for (i = 0; argv[i] != NULL; i++) {
        size += 3;
        for (c = argv[i]; *c != 0; c++) {
            size += *c == '\'' ? 4 : 1;
        }
    }
    line = at = malloc(size);
    for (i = 0; argv[i] != NULL; i++) {
        if (i > 0) {
            *at++ = ' ';
        }
        /* cppcheck-suppress uninitdata ; this is where it is written */
        *at++ = '\'';
        for (c = argv[i]; *c != 0; c++) {
            if (*c == '\'') {
                at = stpcpy(at, "'\\''");
            } else {
                *at++ = *c;
            }
        }
        *at++ = '\'';
    }
    *at = 0;
    return line;
}

void ssh_words_add(struct ssh_words *words, const char *word)
{
    assert(words->count < SSH_WORDS_MAX);
    words->word[words->count++] = strdup(word);
}

void ssh_words_option(struct ssh_words *words, const char *option)
{
    ssh_words_add(words, "-o");
    ssh_words_add(words, option);
}

/* A file as the value of an option: ssh splits values at blanks and expands "%". */
static void add_file(struct ssh_words *words, const char *option, const char *file)
{
    char text[SSH_TEXT_MAX * 2];
    size_t n = (size_t)snprintf(text, sizeof text, "%s=\"", option);

    for (; *file != 0 && n + 4 < sizeof text; file++) {
        if (*file == '%') {
            text[n++] = '%';
        } else if (*file == '"' || *file == '\\') {
            text[n++] = '\\';
        }
        text[n++] = *file;
    }
    text[n++] = '"';
    text[n] = 0;
    ssh_words_option(words, text);
}

/* What leads to the node. The command line wins over any ssh_config. */
void ssh_words_way(struct ssh_words *words, const struct config_node *node)
{
    static const char *const always[] = {
        "BatchMode=yes",         "StrictHostKeyChecking=yes",
        "ServerAliveInterval=2", "ServerAliveCountMax=3",
        "LogLevel=ERROR",        "ForwardAgent=no",
        "ForwardX11=no",         "ClearAllForwardings=yes",
        "PermitLocalCommand=no", "UpdateHostKeys=no",
        "RequestTTY=no",         "RemoteCommand=none",
        "EscapeChar=none",       "ControlPersist=no",
        "ConnectTimeout=30", /* also the wait for the version of an sshd that is overloaded */
    };
    char port[32];
    size_t i;

    for (i = 0; i < sizeof always / sizeof always[0]; i++) {
        ssh_words_option(words, always[i]);
    }
    if (node->ssh.config != NULL) {
        ssh_words_add(words, "-F");
        ssh_words_add(words, node->ssh.config);
    }
    if (node->ssh.identity != NULL) {
        add_file(words, "IdentityFile", node->ssh.identity);
        ssh_words_option(words, "IdentitiesOnly=yes");
    }
    if (node->ssh.known_hosts != NULL) {
        add_file(words, "UserKnownHostsFile", node->ssh.known_hosts);
        ssh_words_option(words, "GlobalKnownHostsFile=/dev/null");
    }
    if (node->ssh.port > 0) {
        snprintf(port, sizeof port, "%d", node->ssh.port);
        ssh_words_add(words, "-p");
        ssh_words_add(words, port);
    }
    if (node->ssh.user != NULL) {
        ssh_words_add(words, "-l");
        ssh_words_add(words, node->ssh.user);
    }
}

/* Becomes the command "$@", in the process $self. $last is the last moment, of the server's uptime:
 * a packet may be lost, and sent again by the kernel when another server has been started long
 * since. $run is until SIGTERM, $more from there to SIGKILL, in milliseconds; the others are an
 * ssh_order's. */
#define IN_TIME                                                                                    \
    "if [ $last != 0 ] && read -r up rest </proc/uptime; then "                                    \
    "left=$((last - more - " SSH_UPTIME_MS ")); "                                                  \
    "[ $left -gt 0 ] || { echo \"" SSH_LATE "\" >&2; exit 126; }; "                                \
    "[ $left -ge $run ] || run=$left; fi; "                                                        \
    "[ $number = 0 ] || newest $number $self $starts || { echo \"" SSH_OLD "\" >&2; exit 126; }; " \
    "command -v timeout >/dev/null 2>&1 || exec \"$@\"; "                                          \
    "part=$((run % 1000 + 1000)) rest=$((more % 1000 + 1000)); "                                   \
    "exec timeout -k $((more / 1000)).${rest#1} $((run / 1000)).${part#1} \"$@\""

/* All that differs each time is a number and a word of its own: the script is the same, which a
 * restricted key may learn (baton-security(7)). */
static const char in_time[] =
    SSH_NEWEST "last=$1 run=$2 more=$3 number=$4 starts=$5 memo=$6 self=$$; shift 6; " IN_TIME;

char *ssh_line(
    const char *command, int64_t term_ms, int64_t timeout_ms, const struct ssh_order *order)
{
    char last[24], run[24], more[24], number[24];
    const char *shell[] = {"sh",      "-c",   in_time,
                           "sh",      last,   run,
                           more,      number, order->starts ? "1" : "0",
                           order->of, NULL},
               *none[] = {NULL};
    char *head, *line;

    snprintf(last, sizeof last, "%lld", (long long)order->last_ms);
    snprintf(run, sizeof run, "%lld", (long long)term_ms);
    snprintf(more, sizeof more, "%lld", (long long)(timeout_ms - term_ms));
    snprintf(number, sizeof number, "%lld", (long long)order->number);
    head = ssh_quote(term_ms > 0 ? shell : none);
    line = text_format("exec %s %s", head, command);
    free(head);
    return line;
}

/* The commands are a part of the line, which a restricted key learns. What the shell reads can only
 * choose one of them, and is all numbers: a word would be evaluated in the sums. This goes on where
 * ssh_shell_line has listed them.
 *
 * What starts something has pipes of its own, whose end is waited for, as in a session. A daemon
 * that kept the shell's would seem well started, and die when the connection ends. */
static const char shell_loop[] =
    "*) exit 126 ;; esac; read -r self rest </proc/self/stat || self=0; " IN_TIME "; }; "
    "unset BATON_SHELL; " SSH_NEWEST
    "while read -r tag which last run more number starts piped; do "
    "case :$tag:$which:$last:$run:$more:$number:$starts:$piped: in "
    "*[!0-9:]* | *::* | *:*:*:*:*:*:*:*:*:*:* | *:0[0-9]*) exit 126 ;; esac; "
    "[ $tag != 0 ] || carry_out </dev/null; "
    "if [ $piped = 0 ]; then (carry_out); code=$?; else { code=$( { { "
    "{ (carry_out) 3>&- 4>&- 5>&-; echo $? >&5; } 2>&1 >&3 | cat >&2; "
    "} 3>&1 | cat >&4; } 5>&1 ); } 4>&1; fi </dev/null; "
    "printf '\\n%s %s\\n' $tag $code; printf '\\n%s %s\\n' $tag $code >&2; "
    "done";

/* The script is in the environment and not among the arguments: `pgrep -f` would find the service's
 * name there, and `pkill -f` would end the shell. */
char *ssh_shell_line(const char *const *const *commands, const char *of)
{
    const char *words[] = {"env", NULL, "sh", "-c", "eval \"$BATON_SHELL\"", NULL};
    struct evbuffer *script = evbuffer_new();
    char *quoted = ssh_quote((const char *[]){of, NULL}), *line;

    evbuffer_add_printf(script, "BATON_SHELL=memo=%s; carry_out() { case $which in ", quoted);
    free(quoted);
    for (int i = 0; commands[i] != NULL; i++) {
        quoted = ssh_quote(commands[i]);
        evbuffer_add_printf(script, "%d) set -- %s ;; ", i, quoted);
        free(quoted);
    }
    evbuffer_add(script, shell_loop, sizeof shell_loop);
    words[1] = (const char *)evbuffer_pullup(script, -1);
    quoted = ssh_quote(words);
    line = text_format("exec %s", quoted);
    free(quoted);
    evbuffer_free(script);
    return line;
}

char *ssh_shell_choice(
    int which, int64_t term_ms, int64_t timeout_ms, const struct ssh_order *order)
{
    return text_format(
        "%d %lld %lld %lld %lld %d %d\n", which, (long long)order->last_ms, (long long)term_ms,
        (long long)(timeout_ms - term_ms), (long long)order->number, order->starts,
        order->starts && !order->asks);
}

void ssh_words_free(struct ssh_words *words)
{
    int i;

    for (i = 0; i < words->count; i++) {
        free(words->word[i]);
    }
}
