#include "system/json_file.h"

#include <stdio.h>
#include <sys/stat.h>

json_t *json_file_read(int fd, size_t max, json_error_t *why)
{
    struct stat status;

    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode) || (size_t)status.st_size > max) {
        *why = (json_error_t){.line = -1};
        snprintf(why->text, sizeof why->text, "not a regular file, or larger than %zu bytes", max);
        return NULL;
    }
    return json_loadfd(fd, 0, why);
}
