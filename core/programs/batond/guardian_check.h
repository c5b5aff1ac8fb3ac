/* What the guardian will need on this machine when it has to stop a group: said by the check of a
 * configuration, because else nobody finds out before that. Opens and starts nothing. */
#ifndef BATON_PROGRAMS_BATOND_GUARDIAN_CHECK_H
#define BATON_PROGRAMS_BATOND_GUARDIAN_CHECK_H

#include "config/config.h"

typedef void guarded_found_fn(void *arg, const char *file, int line, const char *text);

/* Tells `found` of each thing that is missing. */
void guardian_check_commands(const struct config *config, guarded_found_fn *found, void *arg);

#endif
