#include "base/stop_list.h"

#include <string.h>

/* Copies `from` up to the first delimiter in `ends`, and returns the delimiter's position. */
static const char *copy_field(const char *from, const char *ends, char *to, size_t size)
{
    size_t len = strcspn(from, ends), kept = len < size ? len : size - 1;

    memcpy(to, from, kept);
    to[kept] = '\0';
    return from + len;
}

bool stop_list_read_header(const char **at, struct stop_list_line *line)
{
    const char *end;

    if (**at != '#') {
        return false;
    }
    end = copy_field(*at + 1, " \n", line->key, sizeof line->key);
    end = copy_field(end + (*end == ' '), "\n", line->value, sizeof line->value);
    *at = end + (*end == '\n');
    return true;
}

bool stop_list_has_key(const char *list, const char *key)
{
    struct stop_list_line line;

    while (stop_list_read_header(&list, &line)) {
        if (strcmp(line.key, key) == 0) {
            return true;
        }
    }
    return false;
}

const char *stop_list_script(const char *list)
{
    struct stop_list_line line;

    while (stop_list_read_header(&list, &line)) {
    }
    return list;
}
