/* What commands there are: names, arguments, help. main.c reads the arguments by it. */
#ifndef BATON_CLI_COMMANDS_H
#define BATON_CLI_COMMANDS_H

#include "options.h"

#include <stddef.h>

struct command {
    const char *name;
    const char *arguments; /* and the options that are required or depend on each other */
    int words_min, words_max;
    int (*run)(const struct args *args);
    const char *about;       /* one line */
    const char *description; /* may be NULL */
    const char *examples;
};

/* baton and baton-migrate each define these. */
extern const char commands_program[];
extern const struct command commands[];
extern const size_t n_commands;

bool command_of_group(const struct command *command); /* is its first argument a GROUP? */

/* complete.c: print what may stand in the place of the last of `words`, those behind "baton": a
 * line each, a tab, what it is. A line ":files" or ":directories" leaves it to the shell. */
int command_complete(const struct args *args, int n, char **words);
/* The command that was meant by a mistyped one; NULL: none is near. */
const char *command_nearest(const char *word);

#endif
