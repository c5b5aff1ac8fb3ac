/* Builds the command line of the OpenSSH client. */
#pragma once

#include "config/config.h"

#define SSH_ARGS_MAX 64
#define SSH_FAILED   255 /* exit code with which ssh reports its own failure */

/* What sshd sends in place of its version when it drops a connection, and what that means. */
#define SSH_DROP_NOTICE "Not allowed at this time"
#define SSH_DROP_REASON "sshd locks the controller out for now (PerSourcePenalties or MaxStartups)"

struct ssh_args { /* argument vector; empty if zeroed */
    int count;
    char *arg[SSH_ARGS_MAX + 1]; /* malloc'd strings; NULL-terminated */
};

void ssh_args_add(struct ssh_args *args, const char *arg);
void ssh_args_add_option(struct ssh_args *args, const char *option); /* adds "-o" and `option` */
/* Adds the node's login options, but not its host name. The options override any ssh_config. */
void ssh_args_add_login(struct ssh_args *args, const struct config_node *node);
void ssh_args_free(struct ssh_args *args);

/* Joins argv into a malloc'd shell command line, with each argument in single quotes. */
char *ssh_quote_argv(const char *const *argv);
