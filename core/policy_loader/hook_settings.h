/* Checks the settings file of a hook that uses load_settings of hooks/lib/common.sh, by the same
 * rules. The hook is not run, so root may check it. The function blocks. */
#pragma once

#include "config/config.h"

/* Checks the settings of the hook `name` in `folder`. Returns BATON_NOT_FOUND if they are for a
 * group that `config` lacks, and another error with file and line if the hook would refuse them.
 * Returns BATON_OK also for any other hook, and for settings that this user can't read. */
enum baton_err hook_settings_check(
    const struct config *config, const char *folder, const char *name, struct baton_error *mistake);
