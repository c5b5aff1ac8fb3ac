/* Parses and classifies the responses of etcd's HTTP gateway. */
#include "base/base64.h"
#include "base/text_json.h"
#include "live/etcd/gateway/etcd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* gRPC status codes (google.rpc.Code). */
enum {
    CODE_CANCELLED = 1,
    CODE_UNKNOWN = 2,
    CODE_INVALID = 3,
    CODE_DEADLINE = 4,
    CODE_NOT_FOUND = 5,
    CODE_DENIED = 7,
    CODE_EXHAUSTED = 8,
    CODE_PRECONDITION = 9,
    CODE_ABORTED = 10,
    CODE_INTERNAL = 13,
    CODE_UNAVAILABLE = 14,
    CODE_UNAUTHENTICATED = 16,
};

struct known {
    const char *part; /* substring of etcd's error (etcdserver/api/v3rpc/rpctypes/error.go) */
    enum etcd_meaning meaning;
    const char *hint; /* advice that is appended to etcd's error, or "" */
};

static const struct known known[] = {
    {"requested lease not found", ETCD_NO_LEASE, ""},
    {"lease already exists", ETCD_LEASE_THERE, ""},
    {"authentication is not enabled", ETCD_NO_USERS, ""},
    {"invalid auth token", ETCD_TOKEN, ""},
    {"revision of auth store is old", ETCD_TOKEN, ""},
    {"revision in header is old", ETCD_TOKEN, ""},
    {"user name is empty", ETCD_TOKEN,
     ": etcd requires a login; name a user and a password in <etcd>"},
    {"invalid user ID or password", ETCD_REFUSED, ": correct the user or the password in <etcd>"},
    {"CommonName of client", ETCD_REFUSED,
     ": if etcd has user logins, the certificate in <etcd> must have no common name (CN)"},
    {"permission denied", ETCD_REFUSED,
     ": give the user a role that may read and write all keys below the prefix"},
    {"database space exceeded", ETCD_REFUSED,
     ": compact and defragment etcd, then disarm its alarm (etcdctl alarm disarm)"},
    {"corrupt cluster", ETCD_REFUSED, ": etcd has raised an alarm; see etcdctl alarm list"},
};

/* Returns an integer field of an etcd response. etcd sends 64-bit numbers as strings and omits
 * zeros, so a missing field is 0. */
static int64_t get_int64(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    if (json_is_string(value)) {
        return strtoll(json_string_value(value), NULL, 10);
    }
    return json_is_integer(value) ? (int64_t)json_integer_value(value) : 0;
}

static enum etcd_meaning classify_grpc_code(int status, int64_t code)
{
    switch (code) {
    case CODE_UNAUTHENTICATED:
        return ETCD_TOKEN;
    case CODE_DENIED:
    case CODE_INVALID:
    case CODE_NOT_FOUND:
    case CODE_PRECONDITION:
        return ETCD_REFUSED;
    case CODE_CANCELLED:
    case CODE_UNKNOWN:
    case CODE_DEADLINE:
    case CODE_EXHAUSTED:
    case CODE_ABORTED:
    case CODE_INTERNAL:
    case CODE_UNAVAILABLE:
        return ETCD_LATER;
    default:
        if (status == 401) {
            return ETCD_TOKEN;
        }
        return status >= 500 ? ETCD_LATER : ETCD_ODD;
    }
}

/* Returns the message and gRPC code of an etcd error: {"error":"…","code":9}, in a stream
 * {"error":{"message":"…","grpc_code":9}}, and since etcd 3.6 {"message":"…","code":9}. */
static const char *extract_error(const json_t *answer, int64_t *code)
{
    const json_t *error = json_object_get(answer, "error");
    const json_t *from = json_is_object(error) ? error : answer;
    const json_t *message = json_object_get(from, "message");

    *code = get_int64(from, json_is_object(error) ? "grpc_code" : "code");
    if (*code == 0) {
        *code = get_int64(from, "code");
    }
    if (json_is_string(message)) {
        return json_string_value(message);
    }
    return json_is_string(error) ? json_string_value(error) : NULL;
}

/* Returns the length of an error message's first line, at most 250. */
static int first_line_length(const char *said)
{
    size_t len = strcspn(said, "\n");

    return len < 250 ? (int)len : 250;
}

/* Classifies an etcd error response. `plain` is the body if it is not JSON, as in errors of the
 * HTTP gateway itself. */
static enum etcd_meaning classify_error(
    int status, const json_t *answer, const char *plain, char *text, size_t size)
{
    int64_t code = 0;
    const char *error = extract_error(answer, &code), *said = error != NULL ? error : plain;

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strstr(said, known[i].part) != NULL) {
            snprintf(text, size, "%.*s%s", first_line_length(said), said, known[i].hint);
            return known[i].meaning;
        }
    }
    if (error == NULL) {
        snprintf(
            text, size,
            "HTTP status %d, and not an answer of etcd: is this the client URL of etcd?", status);
        return status >= 500 ? ETCD_LATER : ETCD_ODD;
    }
    snprintf(text, size, "%.*s", first_line_length(error), error);
    return classify_grpc_code(status, code);
}

enum etcd_meaning etcd_classify_response(int status, const char *body, char *text, size_t size)
{
    json_t *answer = json_loads(body, JSON_DISABLE_EOF_CHECK, NULL);
    enum etcd_meaning meaning = ETCD_GOOD;

    if (status != 200 || answer == NULL || json_object_get(answer, "error") != NULL) {
        meaning = classify_error(status, answer, answer == NULL ? body : "", text, size);
    }
    json_decref(answer);
    return meaning;
}

const char *etcd_choose_api(const char *body, char *text, size_t size)
{
    json_t *answer = json_loads(body, 0, NULL);
    const char *version = json_string_value(json_object_get(answer, "etcdserver"));
    const char *path = NULL;
    char *rest = NULL;
    long major = version != NULL ? strtol(version, &rest, 10) : 0;
    long minor = rest != NULL && *rest == '.' ? strtol(rest + 1, NULL, 10) : 0;

    if (rest == NULL || rest == version || *rest != '.') {
        snprintf(text, size, "the answer has no etcd version: is this the client URL of etcd?");
    } else if (major < 3 || (major == 3 && minor < 3)) {
        snprintf(text, size, "etcd %.32s is too old: 3.4 or newer is needed", version);
    } else {
        path = major == 3 && minor == 3 ? "/v3beta" : "/v3";
    }
    json_decref(answer);
    return path;
}

bool etcd_parse_token(const char *body, char token[ETCD_TOKEN_MAX])
{
    json_t *answer = json_loads(body, 0, NULL);
    const char *text = json_string_value(json_object_get(answer, "token"));
    bool good = text != NULL && text[0] != 0 && strlen(text) < ETCD_TOKEN_MAX &&
                strpbrk(text, "\r\n") == NULL;

    if (good) {
        snprintf(token, ETCD_TOKEN_MAX, "%s", text);
    }
    json_decref(answer);
    return good;
}

enum etcd_stream etcd_classify_watch(const char *line, size_t len)
{
    json_t *answer = json_loadb(line, len, 0, NULL);
    const json_t *result = json_object_get(answer, "result");
    enum etcd_stream kind = ETCD_STREAM_QUIET;

    if (get_int64(result, "compact_revision") != 0 ||
        json_array_size(json_object_get(result, "events")) > 0) {
        kind = ETCD_STREAM_NEWS;
    } else if (result == NULL || json_is_true(json_object_get(result, "canceled"))) {
        kind = ETCD_STREAM_OVER;
    }
    json_decref(answer);
    return kind;
}

/* ---- The answer to a call ------------------------------------------------------------------ */

static char *decode_base64_field(const json_t *kv, const char *field, size_t *len)
{
    const char *coded = json_string_value(json_object_get(kv, field));
    char *text = base64_decode(coded != NULL ? coded : "", len);

    *len = text != NULL ? *len : 0;
    return text != NULL ? text : calloc(1, 1);
}

static void parse_range(
    const char *prefix, const struct kv_call *call, const json_t *range, struct kv_answer *answer)
{
    const json_t *kv;
    size_t i, key_len, len;

    json_array_foreach(json_object_get(range, "kvs"), i, kv)
    {
        char *whole = decode_base64_field(kv, "key", &key_len),
             *text = decode_base64_field(kv, "value", &len);
        const char *key = key_len > strlen(prefix) ? whole + strlen(prefix) + 1 : "";
        struct kv_value *value = call->keys_only ? NULL : kv_value_from_text(text);

        kv_answer_add_pair(
            answer, kv_pair_new(key, value, get_int64(kv, "mod_revision"), get_int64(kv, "lease")));
        free(whole);
        free(text);
    }
}

/* Fills `answer` from etcd's JSON response. A lease renewal's response is nested in "result". */
static bool parse_result(
    const char *prefix, const struct kv_call *call, const json_t *json, struct kv_answer *answer)
{
    const json_t *said = call->kind == KV_KEEP_ALIVE ? json_object_get(json, "result") : json;
    const json_t *header = json_object_get(said, "header"), *response;
    size_t i;

    answer->revision = get_int64(header, "revision");
    answer->term = get_int64(header, "raft_term");
    answer->ttl_s = get_int64(said, "TTL");
    answer->done = json_is_true(json_object_get(said, "succeeded"));
    parse_range(prefix, call, said, answer);
    json_array_foreach(json_object_get(said, "responses"), i, response)
    {
        parse_range(prefix, call, json_object_get(response, "response_range"), answer);
    }
    return call->kind == KV_KEEP_ALIVE
               ? json_is_object(header) && answer->ttl_s <= INT32_MAX
               : answer->revision > 0 && answer->revision <= GROUP_NUMBER_MAX;
}

bool etcd_parse_response(
    const char *prefix, const struct kv_call *call, enum etcd_meaning meaning, const char *body,
    struct kv_answer *answer, char *why, size_t size)
{
    json_error_t error;
    json_t *json;
    bool good;

    answer->no_lease = meaning == ETCD_NO_LEASE;
    if (call->kind == KV_GRANT || call->kind == KV_REVOKE) {
        return true; /* ignore errors: a resent copy may have granted or revoked the lease */
    }
    if (meaning != ETCD_GOOD) {
        snprintf(why, size, "etcd answered about a different lease");
        return answer->no_lease && call->kind != KV_READ;
    }
    json = json_loads(body, JSON_DISABLE_EOF_CHECK, &error);
    good = parse_result(prefix, call, json, answer);
    snprintf(
        why, size, "etcd's response can't be read: %.100s",
        json == NULL ? error.text : "etcd's response has no header with a revision");
    json_decref(json);
    return good;
}
