/* The rows that the command tables of baton and baton-migrate share. */
#ifndef BATON_CLI_MIGRATE_COMMANDS_H
#define BATON_CLI_MIGRATE_COMMANDS_H

#include "commands.h"

#define SETUP_DESCRIPTION                                                                          \
    "Needs no batond, and refuses while one controls the group and is not paused.\n"               \
    "The policy defines the steps. Each finished step is recorded, so a run that was\n"            \
    "stopped can be continued. Exits with 1 if a step fails, or if it waits for a\n"               \
    "person and there is no terminal.\n"

#define COMMAND_INIT                                                                               \
    {"init",                                                                                       \
     "[GROUP]",                                                                                    \
     1,                                                                                            \
     1,                                                                                            \
     command_init,                                                                                 \
     "prepare the servers of a fresh installation, step by step",                                  \
     SETUP_DESCRIPTION,                                                                            \
     "  baton init mail --dry-run\n"                                                               \
     "  baton init mail\n"}

#define COMMAND_MIGRATE                                                                            \
    {"migrate",                                                                                    \
     "[GROUP]",                                                                                    \
     1,                                                                                            \
     1,                                                                                            \
     command_migrate,                                                                              \
     "bring an existing installation onto the share, step by step",                                \
     SETUP_DESCRIPTION                                                                             \
     "\n"                                                                                          \
     "No copy deletes anything: files that it replaced, or took off the share because\n"           \
     "the source no longer had them, are kept in .baton-replaced on the share.\n",                 \
     "  baton migrate mail --dry-run\n"                                                            \
     "  baton migrate mail --config /etc/baton/baton.xml\n"                                        \
     "  baton migrate mail --undo\n"}

#define COMMAND_REWRITE                                                                            \
    {"rewrite",                                                                                    \
     "FILE OLD... --to NEW [--dry-run] | FILE --undo",                                             \
     1,                                                                                            \
     17,                                                                                           \
     command_rewrite,                                                                              \
     "replace old paths with a new one, in one XML or JSON file",                                  \
     "Matches whole path components in XML text, attributes and JSON strings, with\n"              \
     "either slash, ignoring case. The rest of the file is unchanged. The new file is\n"           \
     "verified before it replaces the original, which is kept as\n"                                \
     "FILE.before-baton. Needs no batond.\n",                                                      \
     "  baton rewrite domainlist.xml 'C:\\SmarterMail' --to '\\\\NAS01\\SmarterMail'\n"            \
     "  baton rewrite domainlist.xml --undo\n"}

#endif
