#include "programs/batond/guardian_check.h"

#include "system/guardian/protocol.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* It is not opened: that would set it going. */
static void check_watchdog(const struct config *config, guarded_found_fn *found, void *arg)
{
    const struct config_peers *peers = config->peers;
    char text[1024];

    if (peers->watchdog != NULL && access(peers->watchdog, F_OK) != 0) {
        snprintf(
            text, sizeof text,
            "<guardian>: watchdog %s: %s. Without it this node takes no baton: load its driver, or "
            "remove it here",
            peers->watchdog, strerror(errno));
        found(arg, config->file, peers->line, text);
    }
}

static bool is_there(const char *program)
{
    char path[GUARDIAN_TEXT_MAX + 32];
    int i;

    if (strchr(program, '/') != NULL) {
        return access(program, X_OK) == 0;
    }
    for (i = 0; guardian_folders[i] != NULL; i++) {
        snprintf(path, sizeof path, "%s%s", guardian_folders[i], program);
        if (access(path, X_OK) == 0) {
            return true;
        }
    }
    return false;
}

static void check_stops(const struct config_group *group, guarded_found_fn *found, void *arg)
{
    char text[1024];
    int i;

    for (i = 0; i < group->n_guardian; i++) {
        const char *program = group->guardian[i].argv[0];

        if (!is_there(program)) {
            snprintf(
                text, sizeof text,
                "<stop>: there is no program %s here: the guardian could not stop the service. "
                "Correct the name, or write its whole path",
                program);
            found(arg, group->file, group->guardian[i].line, text);
        }
    }
}

void guardian_check_commands(const struct config *config, guarded_found_fn *found, void *arg)
{
    int i;

    if (config->peers == NULL || !config->peers->guardian) {
        return;
    }
    check_watchdog(config, found, arg);
    for (i = 0; i < config->n_groups; i++) {
        if (config_is_ours(config, &config->group[i])) {
            check_stops(&config->group[i], found, arg);
        }
    }
}
