/* The subcommand definitions that the programs baton and baton-migrate share. */
#ifndef BATON_CLI_MIGRATE_COMMANDS_H
#define BATON_CLI_MIGRATE_COMMANDS_H

#include "commands.h"

#define SETUP_DESCRIPTION                                                                          \
    "Needs no batond. Refused while batond controls the group, unless it is paused.\n"             \
    "The policy defines the steps. Each finished step is recorded, so a run that was\n"            \
    "stopped can be continued. Exits with 1 if a step fails, or if it waits for a\n"               \
    "person and there is no terminal. After the last step it runs the checks of\n"                 \
    "`baton preflight`, and exits with 1 if they do not pass.\n"

#define COMMAND_INIT(run)                                                                          \
    {"init",                                                                                       \
     "[GROUP]",                                                                                    \
     1,                                                                                            \
     1,                                                                                            \
     run,                                                                                          \
     "prepare the servers of a fresh installation, step by step",                                  \
     SETUP_DESCRIPTION,                                                                            \
     "  baton init mail --dry-run\n"                                                               \
     "  baton init mail\n"}

#define COMMAND_MIGRATE(run)                                                                       \
    {"migrate",                                                                                    \
     "[GROUP]",                                                                                    \
     1,                                                                                            \
     1,                                                                                            \
     run,                                                                                          \
     "move an existing service's data to the share, step by step",                                 \
     SETUP_DESCRIPTION                                                                             \
     "\n"                                                                                          \
     "No copy deletes anything: files that it replaced, or took off the share because\n"           \
     "the source no longer had them, are kept in .baton-replaced on the share.\n",                 \
     "  baton migrate mail --dry-run\n"                                                            \
     "  baton migrate mail --config /etc/baton/baton.xml\n"                                        \
     "  baton migrate mail --undo\n"}

#endif
