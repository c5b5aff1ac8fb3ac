#include "base/text_json.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

json_t *text_to_json(const char *text)
{
    json_t *string = json_string(text);
    char *copy;

    if (string == NULL) { /* `text` is not valid UTF-8 */
        copy = strdup(text);
        text_repair_utf8(copy);
        string = json_string(copy);
        free(copy);
    }
    return string;
}
