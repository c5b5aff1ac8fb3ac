/* Calls as the gateway takes them. 64-bit numbers are strings in its JSON, keys and values base64.
 */
#include "base/base64.h"
#include "base/text.h"
#include "internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static json_t *number_json(int64_t value)
{
    return json_sprintf("%" PRId64, value);
}

/* Frees `text`. */
static json_t *bytes_json(char *text)
{
    char *coded = base64_encode(text, strlen(text));
    json_t *string = json_string(coded);

    free(coded);
    free(text);
    return string;
}

/* Takes the reference. */
static char *body_of(json_t *object)
{
    char *text = json_dumps(object, JSON_COMPACT);

    json_decref(object);
    return text;
}

/* {"key":…}, for all keys below a step's with "range_end": '0' follows '/'. */
static json_t *keys_json(const char *prefix, const struct kv_step *step)
{
    json_t *keys = json_pack("{s:o}", "key", bytes_json(text_format("%s/%s", prefix, step->key)));

    if (step->op == KV_GET_ALL || step->op == KV_ELSE_GET_ALL) {
        json_object_set_new(
            keys, "range_end",
            bytes_json(text_format("%s/%.*s0", prefix, (int)strlen(step->key) - 1, step->key)));
    }
    return keys;
}

/* `keys` with these fields too. */
static json_t *joined(json_t *keys, json_t *fields)
{
    json_object_update_new(keys, fields);
    return keys;
}

static json_t *condition_json(json_t *key, const struct kv_step *step)
{
    switch (step->op) {
    case KV_IF_ABSENT:
        return joined(key, json_pack("{s:s, s:s}", "target", "CREATE", "create_revision", "0"));
    case KV_IF_REVISION:
        return joined(
            key,
            json_pack("{s:s, s:o}", "target", "MOD", "mod_revision", number_json(step->number)));
    case KV_IF_UNCHANGED:
        return joined(
            key, json_pack(
                     "{s:s, s:o, s:s}", "target", "MOD", "mod_revision",
                     number_json(step->number + 1), "result", "LESS"));
    case KV_IF_LEASE:
        return joined(
            key, json_pack("{s:s, s:o}", "target", "LEASE", "lease", number_json(step->number)));
    default:
        return joined(
            key,
            json_pack(
                "{s:s, s:o}", "target", "VALUE", "value", bytes_json(value_write(step->value))));
    }
}

static json_t *change_json(json_t *keys, const struct kv_step *step)
{
    if (step->op == KV_PUT) {
        json_object_set_new(keys, "value", bytes_json(value_write(step->value)));
    } else if (step->op == KV_REBIND) {
        json_object_set_new(keys, "ignore_value", json_true());
    } else {
        return json_pack(
            "{s:o}", step->op == KV_DELETE ? "request_delete_range" : "request_range", keys);
    }
    json_object_set_new(keys, "lease", number_json(step->number));
    return json_pack("{s:o}", "request_put", keys);
}

static json_t *transaction_json(const char *prefix, const struct kv_call *call)
{
    json_t *compare = json_array(), *success = json_array(), *failure = json_array();

    for (int i = 0; i < call->n_steps; i++) {
        const struct kv_step *step = &call->step[i];

        if (step->op <= KV_IF_TEXT) {
            json_array_append_new(compare, condition_json(keys_json(prefix, step), step));
        } else {
            json_array_append_new(
                step->op == KV_ELSE_GET_ALL ? failure : success,
                change_json(keys_json(prefix, step), step));
        }
    }
    return json_pack("{s:o, s:o, s:o}", "compare", compare, "success", success, "failure", failure);
}

char *etcd_ask(const char *prefix, const struct kv_call *call, const char **path)
{
    switch (call->kind) {
    case KV_READ:
        *path = "/kv/range";
        return body_of(joined(
            keys_json(prefix, call->step), json_pack("{s:b}", "keys_only", (int)call->keys_only)));
    case KV_TRANSACTION:
        *path = "/kv/txn";
        return body_of(transaction_json(prefix, call));
    case KV_WATCH:
        *path = "/watch";
        return body_of(json_pack(
            "{s:o}", "create_request",
            joined(
                keys_json(prefix, call->step),
                json_pack("{s:o}", "start_revision", number_json(call->step->number + 1)))));
    case KV_GRANT:
        *path = "/lease/grant";
        return body_of(json_pack(
            "{s:o, s:o}", "ID", number_json(call->lease), "TTL",
            number_json((call->ttl_ms + 999) / 1000)));
    default:
        *path = call->kind == KV_KEEP_ALIVE ? "/lease/keepalive" : "/lease/revoke";
        return body_of(json_pack("{s:o}", "ID", number_json(call->lease)));
    }
}

char *etcd_ask_token(const char *user, const char *password)
{
    return body_of(
        json_pack("{s:o, s:o}", "name", text_json(user), "password", text_json(password)));
}
