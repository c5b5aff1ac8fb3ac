/* The files that must be the same on all servers, and the data that stays on each. */
#include "baton/wizard/new.h"

#include <string.h>

bool new_choose_same_files(struct wizard *wizard)
{
    const char *given = wizard->args->same_files;

    if (given == NULL || strcmp(given, NEW_NONE) == 0) {
        return true;
    }
    wizard->same_files = given;
    return (!wizard->on_windows && given[0] == '/') ||
           new_fail(
               wizard, BATON_INVALID,
               "--same-files takes paths of Linux servers, such as /etc/bind,/etc/hosts, "
               "or " NEW_NONE);
}

bool new_keeps_data_local(const struct wizard *wizard)
{
    return wizard->shape != NEW_DISK && wizard->share[0] == '\0';
}

void new_print_files_plan(const struct wizard *wizard)
{
    if (wizard->same_files != NULL) {
        fprintf(wizard->out, "  - warn if %s differs between the servers\n", wizard->same_files);
    }
    if (wizard->accepted[0] != '\0') {
        fprintf(wizard->out, "  - LEAVE the data in %s behind at each move\n", wizard->accepted);
    }
    if (new_keeps_data_local(wizard)) {
        fprintf(
            wizard->out,
            "  - copy no data: without a share, each server keeps its own data\n"
            "    (a job like rsync --delete would erase what a failed server had not yet sent)\n"
            "  - switch the automatic failback off: it would take clients away from the data that "
            "they\n"
            "    have written since a failover. Copy that data first, then run: baton failback\n");
    }
}
