/* The command line of OpenSSH's client. */
#ifndef BATON_LIVE_SSH_SSH_COMMAND_H
#define BATON_LIVE_SSH_SSH_COMMAND_H

#include "config/config.h"

#define SSH_WORDS_MAX 64
#define SSH_FAILED    255 /* the exit code by which ssh reports its own failure */

struct ssh_words { /* zeroed: there are none */
    int count;
    char *word[SSH_WORDS_MAX + 1]; /* owned; ends with NULL */
};

void ssh_words_add(struct ssh_words *words, const char *word);
void ssh_words_option(struct ssh_words *words, const char *option); /* "-o" and the option */
/* What leads to the node, without its name. The command line wins over any ssh_config. */
void ssh_words_add_login(struct ssh_words *words, const struct config_node *node);
void ssh_words_free(struct ssh_words *words);

/* argv as one line for a shell: each word in single quotes. malloc'd. */
char *ssh_quote(const char *const *argv);

#endif
