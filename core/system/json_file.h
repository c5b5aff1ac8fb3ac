/* Files of JSON that somebody else may have written. */
#ifndef BATON_SYSTEM_JSON_FILE_H
#define BATON_SYSTEM_JSON_FILE_H

#include <jansson.h>
#include <stddef.h>

/* What is in an open file. NULL with the reason in `why`, also where the file has more than `max`
 * bytes: then it is not read. */
json_t *json_file_read(int fd, size_t max, json_error_t *why);

#endif
