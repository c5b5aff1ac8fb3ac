#include "system/socket_activation.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FIRST_GIVEN 3 /* SD_LISTEN_FDS_START */

int socket_activation_fd(void)
{
    const char *pid = getenv("LISTEN_PID"), *n = getenv("LISTEN_FDS");
    bool ours =
        pid != NULL && n != NULL && strcmp(n, "1") == 0 && strtol(pid, NULL, 10) == (long)getpid();

    return ours && fcntl(FIRST_GIVEN, F_SETFD, FD_CLOEXEC) == 0 ? FIRST_GIVEN : -1;
}
