/* The commands of baton-migrate. Its main function and its options are those of baton. */
#include "baton/cli/migrate_commands.h"

const char commands_program[] = "baton-migrate";
const struct command commands[] = {COMMAND_INIT, COMMAND_MIGRATE, COMMAND_REWRITE};
const size_t n_commands = sizeof commands / sizeof commands[0];
