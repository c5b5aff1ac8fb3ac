/* Builds the JSON requests for etcd, with 64-bit numbers as strings and keys in base64. */
#include "base/base64.h"
#include "base/text.h"
#include "internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static json_t *int64_to_json_string(int64_t value)
{
    return json_sprintf("%" PRId64, value);
}

/* Returns `text` as a base64 JSON string, and frees `text`. */
static json_t *text_to_base64_json(char *text)
{
    char *coded = base64_encode(text, strlen(text));
    json_t *string = json_string(coded);

    free(coded);
    free(text);
    return string;
}

/* Serialises the JSON `object` into a malloc'd string, and releases `object`. */
static char *serialize_and_free_json(json_t *object)
{
    char *text = json_dumps(object, JSON_COMPACT);

    json_decref(object);
    return text;
}

/* Builds etcd's {"key":…} selector. A prefix query adds a "range_end" in which the final '/' is
 * replaced by '0', the next ASCII character. */
static json_t *build_etcd_key_range(const char *prefix, const struct kv_step *step)
{
    json_t *keys = json_pack(
        "{s:o}", "key", text_to_base64_json(text_format_alloc("%s/%s", prefix, step->key)));

    if (step->op == KV_GET_ALL || step->op == KV_ELSE_GET_ALL) {
        json_object_set_new(
            keys, "range_end",
            text_to_base64_json(
                text_format_alloc("%s/%.*s0", prefix, (int)strlen(step->key) - 1, step->key)));
    }
    return keys;
}

/* Moves `fields` into the JSON object `keys`, and returns `keys`. */
static json_t *merge_json_objects(json_t *keys, json_t *fields)
{
    json_object_update_new(keys, fields);
    return keys;
}

/* Returns the JSON fields of one comparison in an etcd transaction, except for the key that it
 * tests. */
static json_t *build_etcd_txn_condition(const struct kv_step *step)
{
    switch (step->op) {
    case KV_IF_ABSENT:
        return json_pack("{s:s, s:s}", "target", "CREATE", "create_revision", "0");
    case KV_IF_REVISION:
        return json_pack(
            "{s:s, s:o}", "target", "MOD", "mod_revision", int64_to_json_string(step->number));
    case KV_IF_UNCHANGED:
        return json_pack(
            "{s:s, s:o, s:s}", "target", "MOD", "mod_revision",
            int64_to_json_string(step->number + 1), "result", "LESS");
    case KV_IF_LEASE:
        return json_pack(
            "{s:s, s:o}", "target", "LEASE", "lease", int64_to_json_string(step->number));
    default:
        return json_pack(
            "{s:s, s:o}", "target", "VALUE", "value",
            text_to_base64_json(etcd_serialize_value(step->value)));
    }
}

static json_t *build_etcd_txn_operation(json_t *keys, const struct kv_step *step)
{
    if (step->op == KV_PUT) {
        json_object_set_new(keys, "value", text_to_base64_json(etcd_serialize_value(step->value)));
    } else if (step->op == KV_REBIND) {
        json_object_set_new(keys, "ignore_value", json_true());
    } else {
        return json_pack(
            "{s:o}", step->op == KV_DELETE ? "request_delete_range" : "request_range", keys);
    }
    json_object_set_new(keys, "lease", int64_to_json_string(step->number));
    return json_pack("{s:o}", "request_put", keys);
}

static json_t *build_etcd_transaction(const char *prefix, const struct kv_call *call)
{
    json_t *compare = json_array(), *success = json_array(), *failure = json_array();

    for (int i = 0; i < call->n_steps; i++) {
        const struct kv_step *step = &call->step[i];
        json_t *keys = build_etcd_key_range(prefix, step);

        if (step->op <= KV_IF_TEXT) {
            json_array_append_new(
                compare, merge_json_objects(keys, build_etcd_txn_condition(step)));
        } else {
            json_array_append_new(
                step->op == KV_ELSE_GET_ALL ? failure : success,
                build_etcd_txn_operation(keys, step));
        }
    }
    return json_pack("{s:o, s:o, s:o}", "compare", compare, "success", success, "failure", failure);
}

char *etcd_build_request(const char *prefix, const struct kv_call *call, const char **path)
{
    switch (call->kind) {
    case KV_READ:
        *path = "/kv/range";
        return serialize_and_free_json(merge_json_objects(
            build_etcd_key_range(prefix, call->step),
            json_pack("{s:b}", "keys_only", (int)call->keys_only)));
    case KV_TRANSACTION:
        *path = "/kv/txn";
        return serialize_and_free_json(build_etcd_transaction(prefix, call));
    case KV_WATCH:
        *path = "/watch";
        return serialize_and_free_json(json_pack(
            "{s:o}", "create_request",
            merge_json_objects(
                build_etcd_key_range(prefix, call->step),
                json_pack(
                    "{s:o}", "start_revision", int64_to_json_string(call->step->number + 1)))));
    case KV_GRANT:
        *path = "/lease/grant";
        return serialize_and_free_json(json_pack(
            "{s:o, s:o}", "ID", int64_to_json_string(call->lease), "TTL",
            int64_to_json_string((call->ttl_ms + 999) / 1000)));
    default:
        *path = call->kind == KV_KEEP_ALIVE ? "/lease/keepalive" : "/lease/revoke";
        return serialize_and_free_json(json_pack("{s:o}", "ID", int64_to_json_string(call->lease)));
    }
}

char *etcd_build_login_body(const char *user, const char *password)
{
    return serialize_and_free_json(json_pack(
        "{s:o, s:o}", "name", text_to_json_string(user), "password",
        text_to_json_string(password)));
}
