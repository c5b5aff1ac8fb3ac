/* What the bodies of calls are made of. 64-bit numbers are strings in the gateway's JSON, keys and
 * values base64. */
#include "base/base64.h"
#include "internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

json_t *call_number(int64_t value)
{
    return json_sprintf("%" PRId64, value);
}

json_t *call_bytes(const char *data, size_t len)
{
    char *text = base64_encode(data, len);
    json_t *string = json_string(text);

    free(text);
    return string;
}

json_t *call_is(json_t *name, const char *what, const char *field, int64_t value)
{
    return json_pack("{s:o, s:s, s:o}", "key", name, "target", what, field, call_number(value));
}

json_t *call_is_text(json_t *name, const char *value)
{
    return json_pack(
        "{s:o, s:s, s:o}", "key", name, "target", "VALUE", "value",
        call_bytes(value, strlen(value)));
}

json_t *call_put(json_t *name, const char *text, int64_t lease)
{
    return json_pack(
        "{s:{s:o, s:o, s:o}}", "request_put", "key", name, "value", call_bytes(text, strlen(text)),
        "lease", call_number(lease));
}

json_t *call_delete(json_t *name)
{
    return json_pack("{s:{s:o}}", "request_delete_range", "key", name);
}

char *call_body(json_t *object)
{
    char *text = json_dumps(object, JSON_COMPACT);

    json_decref(object);
    return text;
}

char *call_text(const json_t *object, const char *field)
{
    const char *coded = json_string_value(json_object_get(object, field));
    size_t len;
    char *text = base64_decode(coded != NULL ? coded : "", &len);

    return text != NULL ? text : calloc(1, 1);
}
