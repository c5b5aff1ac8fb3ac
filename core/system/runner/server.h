/* The runner: starts programs for batond as the user that it is itself. */
#ifndef BATON_SYSTEM_RUNNER_SERVER_H
#define BATON_SYSTEM_RUNNER_SERVER_H

#include "base/error.h"

#include <stdbool.h>

/* Take calls by `fd`: a connection to one daemon, until that is gone; or where it `listens`, those
 * of all that connect, for good. */
enum baton_err runner_serve(int fd, bool listens, struct baton_error *error);

#endif
