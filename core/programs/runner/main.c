/* baton-runner: runs hooks and the programs of policies for a batond that is not root, so that they
 * are another user's than the daemon's keys, secrets and journal.
 *
 * It is given a connection to the daemon, as its standard input, by a batond that is about to leave
 * root; or a socket by the service manager, see system/socket_activation.h. It has no option.
 */
#include "system/privileges.h"
#include "system/runner/server.h"
#include "system/socket_activation.h"
#include "system/syscall_filter.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int runner_fail(const char *what)
{
    fprintf(stderr, "baton-runner: %s\n", what);
    return EXIT_FAILURE;
}

int main(void)
{
    struct baton_error error;
    int given = socket_activation_fd();
    char why[160];

    if (geteuid() == 0) {
        return runner_fail("it runs programs without privileges, so don't start it as root");
    }
    privileges_settle();
    if (!syscall_filter_load(why, sizeof why)) {
        runner_fail(why);
    }
    if (runner_serve(given >= 0 ? given : STDIN_FILENO, given >= 0, &error) != BATON_OK) {
        return runner_fail(error.text);
    }
    return EXIT_SUCCESS;
}
