#include "system/socket_activation.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FIRST_LISTEN_FD 3 /* SD_LISTEN_FDS_START in systemd's sd-daemon.h */

int socket_activation_fd(void)
{
    const char *pid = getenv("LISTEN_PID"), *n = getenv("LISTEN_FDS");
    bool ours =
        pid != NULL && n != NULL && strcmp(n, "1") == 0 && strtol(pid, NULL, 10) == (long)getpid();

    return ours && fcntl(FIRST_LISTEN_FD, F_SETFD, FD_CLOEXEC) == 0 ? FIRST_LISTEN_FD : -1;
}
