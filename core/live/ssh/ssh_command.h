/* The command line of OpenSSH's client: how it gets to a node, and what the node's shell is told.
 */
#ifndef BATON_LIVE_SSH_SSH_COMMAND_H
#define BATON_LIVE_SSH_SSH_COMMAND_H

#include "config/config.h"

#include <stdbool.h>
#include <stdint.h>

#define SSH_WORDS_MAX 64
#define SSH_ORDER_MAX (2 * GROUP_NAME_MAX + 2)

struct ssh_words { /* zeroed: there are none */
    int count;
    char *word[SSH_WORDS_MAX + 1]; /* owned; ends with NULL */
};

void ssh_words_add(struct ssh_words *words, const char *word);
void ssh_words_option(struct ssh_words *words, const char *option); /* "-o" and the option */
/* What leads to the node, without its name. The command line wins over any ssh_config. */
void ssh_words_way(struct ssh_words *words, const struct config_node *node);
void ssh_words_free(struct ssh_words *words);

/* argv as one line for a shell: each word in single quotes. malloc'd. */
char *ssh_quote(const char *const *argv);
struct ssh_order {   /* zeroed: a look */
    int64_t last_ms; /* nothing of it is done after that uptime of the server; 0: not known */
    int64_t number;  /* it rises; 0: none */
    bool starts;     /* it is not carried out where a newer one was heard */
    bool asks;       /* it is a look that belongs to the order */
    char of[SSH_ORDER_MAX]; /* "mail@server01": newer and older ones are of the same */
};

/* The line that runs `command`, which is quoted; the times are those of ssh_call_new. Likewise. */
char *ssh_line(
    const char *command, int64_t term_ms, int64_t timeout_ms, const struct ssh_order *order);

/* The line that starts a shell which knows these commands, each an argv, and ends with its input.
 * It reads lines of a number, a blank and a choice. After each command it writes "\nNUMBER CODE\n"
 * to both streams; after the number 0 it ends as the command does. `of`: as in ssh_order. malloc'd.
 */
char *ssh_shell_line(const char *const *const *commands, const char *of);
/* Such a choice: the command of that index, with the times of ssh_call_new. Likewise. */
char *ssh_shell_choice(
    int which, int64_t term_ms, int64_t timeout_ms, const struct ssh_order *order);

/* For a shell that has read `up` from /proc/uptime ("84.07"): in milliseconds. */
#define SSH_UPTIME_MS "(${up%.*} * 1000 + 1${up#*.}0 - 1000)"
#define SSH_LATE      "the order came too late, and was not carried out"
#define SSH_OLD       "a newer order was here before: this one was not carried out"

/* A function for a shell, with an order's number, the process that carries it out, and 1 where it
 * starts something, else 0. $memo names who it is for. It fails where a newer one was heard, and
 * ends each command of an older one that still runs, known by its environment: numbers of processes
 * come again. What was heard is kept in memory, so that no disk is waited for, and no longer than
 * until the server is off. */
#define SSH_NEWEST                                                                                 \
    "newest() { "                                                                                  \
    "at=/run; [ -w $at ] || at=$XDG_RUNTIME_DIR; at=$at/baton-$memo; "                             \
    "read -r heard runner <\"$at\" || heard=0; "                                                   \
    "if [ \"$heard\" -gt $1 ]; then [ $3 = 0 ]; return; fi; "                                      \
    "export BATON_ORDER=$1; "                                                                      \
    "if [ \"$heard\" = $1 ]; then echo \"$1 $2\" >>\"$at\"; return 0; fi; "                        \
    "while read -r heard runner; do [ -d \"/proc/$runner\" ] && "                                  \
    "grep -qa \"BATON_ORDER=$heard\" \"/proc/$runner/environ\" && kill $runner; done <\"$at\"; "   \
    "echo \"$1 $2\" >\"$at\"; return 0; } 2>/dev/null; "

#endif
