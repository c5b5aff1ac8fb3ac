#include "engine/policy/host.h"

#include "base/names.h"
#include "base/spelling.h"

#include <lauxlib.h>
#include <string.h>

#define ANSWER_MAX (1 << 20) /* most bytes of a command's output or an HTTP body */

static bool is_probe(lua_State *L)
{
    return host_get_policy(L)->limits.account >= HOST_PROBES;
}

static const char *get_bytes_field(lua_State *L, int index, const char *key, size_t *len)
{
    int type = lua_getfield(L, index, key);
    const char *value;

    if (type != LUA_TNIL && type != LUA_TSTRING) {
        host_raise_error(L, "%s must be a string, not a %s", key, lua_typename(L, type));
    }
    value = lua_tolstring(L, -1, len); /* NULL and length 0 for nil */
    lua_pop(L, 1);                     /* the table keeps the string alive */
    return value;
}

static const char *get_string_field(lua_State *L, int index, const char *key, const char *otherwise)
{
    size_t len;
    const char *value = get_bytes_field(L, index, key, &len);

    if (value != NULL && strlen(value) != len) {
        host_raise_error(L, "%s has a zero byte in it", key);
    }
    return value != NULL ? value : otherwise;
}

static const char *get_required_string(lua_State *L, int index, const char *key, const char *what)
{
    const char *value = get_string_field(L, index, key, NULL);

    if (value == NULL || value[0] == '\0') {
        host_raise_error(L, "%s must be given %s = \"…\"", what, key);
    }
    return value;
}

/* Describes the rejected value on top of the stack for an error message. Strings are marked, so
 * that "25" is not mistaken for a number. [-0, +1] MAY_THROW */
static const char *describe_value(lua_State *L)
{
    return lua_type(L, -1) == LUA_TSTRING
               ? lua_pushfstring(L, "the text \"%s\"", lua_tostring(L, -1))
               : sandbox_tostring(L, -1);
}

static int64_t get_integer_field(
    lua_State *L, int index, const char *key, int64_t otherwise, int64_t min, int64_t max)
{
    int64_t value = otherwise;
    int is_integer = 0, type = lua_getfield(L, index, key);

    if (type != LUA_TNIL) {
        value = type == LUA_TNUMBER ? lua_tointegerx(L, -1, &is_integer) : 0;
        if (!is_integer || value < min || value > max) {
            host_raise_error(
                L, "%s must be a whole number from %lld to %lld, not %s", key, (long long)min,
                (long long)max, describe_value(L));
        }
    }
    lua_pop(L, 1);
    return value;
}

static bool get_boolean_field(lua_State *L, int index, const char *key, bool otherwise)
{
    bool value = otherwise;
    int type = lua_getfield(L, index, key);

    if (type == LUA_TBOOLEAN) {
        value = lua_toboolean(L, -1);
    } else if (type != LUA_TNIL) {
        host_raise_error(L, "%s must be true or false, not a %s", key, lua_typename(L, type));
    }
    lua_pop(L, 1);
    return value;
}

static int parse_choice(lua_State *L, const char *key, const char *const *words, const char *value)
{
    int i = names_find_word(words, value);

    return i >= 0 ? i : host_raise_error(L, "%s = \"%s\": there is no such choice", key, value);
}

static int get_choice_field(
    lua_State *L, int index, const char *key, const char *const *words, int otherwise)
{
    const char *value = get_string_field(L, index, key, NULL);

    return value != NULL ? parse_choice(L, key, words, value) : otherwise;
}

static int64_t get_duration_field(lua_State *L, int index, const char *key, double otherwise)
{
    double seconds = otherwise;
    int type;

    lua_getfield(L, index, key);
    type = table_convert_duration(L, -1);
    if (type == LUA_TNUMBER) {
        seconds = lua_tonumber(L, -1);
    }
    if ((type != LUA_TNIL && type != LUA_TNUMBER) || !(seconds >= 0 && seconds <= 86400 * 7)) {
        host_raise_error(
            L, "%s must be " SPELLING_LUA_DURATION ", up to a week, not %s", key,
            describe_value(L));
    }
    lua_pop(L, 1);
    /* Return at least 1 ms: a loop of zero-length sleeps would never let time advance. */
    return seconds < 0.001 ? 1 : (int64_t)(seconds * 1000 + 0.5);
}

/* Allocates an array for an I/O request as Lua userdata, which the value at stack index `index` + 1
 * keeps from garbage collection. [-0, +0] MAY_THROW */
static void *allocate_array(lua_State *L, int index, size_t size)
{
    void *memory = lua_newuserdatauv(L, size, 1);

    lua_pushvalue(L, index + 1);
    lua_setiuservalue(L, -2, 1);
    lua_replace(L, index + 1);
    return memory;
}

/* Returns the Lua string at `index`. During loading it is protected from garbage collection. */
static const char *anchor_string(lua_State *L, int index)
{
    return host_get_policy(L)->loading ? table_anchor_string(L, index) : lua_tostring(L, index);
}

/* ---- Readers for each kind of request ---------------------------------------------------- */

static void read_tcp_request(lua_State *L, int index, struct world_request *request)
{
    request->timeout_ms = get_duration_field(L, index, "timeout", 5);
    request->response_timeout_ms = get_duration_field(L, index, "response_timeout", 0);
    request->u.tcp.host = get_required_string(L, index, "host", "tcp");
    request->u.tcp.port = (int)get_integer_field(L, index, "port", 0, 1, 65535);
    request->u.tcp.send = get_bytes_field(L, index, "send", &request->u.tcp.send_len);
    request->u.tcp.expect = get_string_field(L, index, "expect", NULL);
    if (request->u.tcp.port == 0) {
        host_raise_error(L, "tcp must be given port = 1 to 65535");
    }
}

static void read_ping_request(lua_State *L, int index, struct world_request *request)
{
    request->timeout_ms = get_duration_field(L, index, "timeout", 1);
    request->u.ping.host = get_required_string(L, index, "host", "ping");
}

static void read_mail_request(lua_State *L, int index, struct world_request *request)
{
    static const char *const protos[] = {"smtp", "imap", "pop3", NULL};
    static const char *const tls[] = {"none", "starttls", "tls", NULL};
    static const int ports[][3] = {{25, 25, 465}, {143, 143, 993}, {110, 110, 995}};

    request->timeout_ms = get_duration_field(L, index, "timeout", 5);
    request->response_timeout_ms = get_duration_field(L, index, "response_timeout", 0);
    request->u.mail.proto =
        (enum world_mail_proto)get_choice_field(L, index, "proto", protos, WORLD_SMTP);
    request->u.mail.tls = (enum world_tls)get_choice_field(L, index, "tls", tls, WORLD_PLAIN);
    request->u.mail.host = get_required_string(L, index, "host", "mail");
    request->u.mail.port = (int)get_integer_field(
        L, index, "port", ports[request->u.mail.proto][request->u.mail.tls], 1, 65535);
    request->u.mail.recipient = get_string_field(L, index, "recipient", NULL);
    request->u.mail.verify = get_boolean_field(L, index, "verify", false);
    request->u.mail.ca_file = get_string_field(L, index, "ca_file", NULL);
}

/* Reads the Lua table in field `key` as name-value pairs sorted by name. `*count` must be zero. */
static void read_pairs(
    lua_State *L, int index, const char *key, const struct world_pair **pairs, int *count)
{
    struct world_pair *pair;
    int n = 0, type = lua_getfield(L, index, key);

    if (type == LUA_TNIL) {
        lua_pop(L, 1);
        return;
    }
    if (type != LUA_TTABLE) {
        host_raise_error(L, "%s must be a table with string keys and string values", key);
    }
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) {
        if (lua_type(L, -2) != LUA_TSTRING || lua_type(L, -1) != LUA_TSTRING) {
            host_raise_error(L, "%s must be a table with string keys and string values", key);
        }
        if (strlen(lua_tostring(L, -1)) != lua_rawlen(L, -1)) {
            host_raise_error(L, "%s: %.64s has a zero byte in it", key, lua_tostring(L, -2));
        }
        n++;
    }
    pair = allocate_array(L, index, (size_t)(n + 1) * sizeof *pair);
    *pairs = pair;
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) {
        struct world_pair item = {.name = anchor_string(L, -2), .value = anchor_string(L, -1)};
        int at = (*count)++;

        for (; at > 0 && strcmp(pair[at - 1].name, item.name) > 0; at--) {
            pair[at] = pair[at - 1];
        }
        pair[at] = item;
    }
    lua_pop(L, 1);
}

static void read_http_request(lua_State *L, int index, struct world_request *request)
{
    request->timeout_ms = get_duration_field(L, index, "timeout", 10);
    request->response_timeout_ms = get_duration_field(L, index, "response_timeout", 0);
    request->u.http.method = get_string_field(L, index, "method", "GET");
    request->u.http.url = get_required_string(L, index, "url", "http");
    request->u.http.connect_to = get_string_field(L, index, "connect_to", NULL);
    request->u.http.body = get_bytes_field(L, index, "body", &request->u.http.body_len);
    request->u.http.expect = (int)get_integer_field(L, index, "expect", 0, 100, 599);
    request->u.http.match = get_string_field(L, index, "match", NULL);
    request->u.http.is_site = get_boolean_field(L, index, "is_site", false);
    request->u.http.verify = get_boolean_field(L, index, "verify", true);
    request->u.http.ca_file = get_string_field(L, index, "ca_file", NULL);
    request->u.http.secret = get_string_field(L, index, "secret", NULL);
    request->u.http.body_secret = get_string_field(L, index, "body_secret", NULL);
    request->u.http.effect = get_string_field(L, index, "effect", NULL);
    request->u.http.query = get_string_field(L, index, "query", NULL);
    request->u.http.body_max =
        (size_t)get_integer_field(L, index, "body_max", ANSWER_MAX, 0, ANSWER_MAX);
    read_pairs(L, index, "headers", &request->u.http.header, &request->u.http.n_headers);
}

static void read_argv(lua_State *L, int index, struct world_request *request)
{
    const char **argv;
    bool table = lua_getfield(L, index, "command") == LUA_TTABLE;
    lua_Integer count = table ? (lua_Integer)lua_rawlen(L, -1) : 0;

    if (count < 1) {
        host_raise_error(L, "exec must be given command = { \"program\", \"argument\", … }");
    }
    if (count > 1024) {
        host_raise_error(L, "exec: the command has more than 1024 arguments");
    }
    argv = allocate_array(L, index, (size_t)(count + 1) * sizeof *argv);
    for (lua_Integer i = 0; i < count; i++) {
        int type = lua_rawgeti(L, -1, i + 1);

        /* Store a number back into the table as a string, so that the string is not collected. */
        if (type == LUA_TNUMBER) {
            lua_tostring(L, -1);
            lua_pushvalue(L, -1);
            lua_rawseti(L, -3, i + 1);
        } else if (type != LUA_TSTRING) {
            host_raise_error(
                L, "exec: argument %d of the command is a %s", (int)i + 1, lua_typename(L, type));
        }
        argv[i] = anchor_string(L, -1);
        if (strlen(argv[i]) != lua_rawlen(L, -1)) {
            host_raise_error(
                L, "exec: argument %d of the command has a zero byte in it", (int)i + 1);
        }
        lua_pop(L, 1);
    }
    argv[count] = NULL;
    lua_pop(L, 1);
    request->u.exec.argv = argv;
}

/* Returns the name of the request's `node`, which is given as a name or a node object; or NULL. */
static const char *read_node_name(lua_State *L, int index)
{
    const struct site *site = host_get_policy(L)->site;
    int type = lua_getfield(L, index, "node"), node = GROUP_NOBODY;

    if (type == LUA_TSTRING) {
        node = names_find(NODES_OF(site), lua_tostring(L, -1));
    } else if (type != LUA_TNIL) {
        node = view_to_node(L, -1);
    }
    if (type != LUA_TNIL && node == GROUP_NOBODY) {
        host_raise_error(L, "there is no node \"%s\" in this group", sandbox_tostring(L, -1));
    }
    lua_pop(L, 1);
    return node != GROUP_NOBODY ? site->node[node].name : NULL;
}

/* Returns a request's option `host`, which must name a fencing device's <host>; NULL if not set. */
static const char *read_fence_host(lua_State *L, int index)
{
    const struct site *site = host_get_policy(L)->site;
    const char *name = get_string_field(L, index, "host", NULL);

    for (int i = 0; name != NULL && i < site->n_fences; i++) {
        if (names_find(NAMES_OF(site->fence[i].host, site->fence[i].n_hosts), name) >= 0) {
            return name;
        }
    }
    if (name != NULL) {
        host_raise_error(L, "no fence of this group has a <host> \"%s\"", name);
    }
    return NULL;
}

static void read_environment(
    lua_State *L, int index, const char *key, const struct world_pair **pairs, int *count)
{
    static const char letters[] = "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    read_pairs(L, index, key, pairs, count);
    for (int i = 0; i < *count; i++) {
        const char *name = (*pairs)[i].name;

        if (name[0] <= '9' || name[strspn(name, letters)] != '\0') {
            host_raise_error(
                L, "%s: \"%.64s\" is not a variable's name: use letters, digits and _", key, name);
        }
    }
}

static void read_exec_request(lua_State *L, int index, struct world_request *request)
{
    static const char *const tools[] = {"rsync", "robocopy", NULL};
    int tool = get_choice_field(L, index, "progress", tools, -1);

    request->timeout_ms = get_duration_field(L, index, "timeout", 10);
    request->u.exec.node = read_node_name(L, index);
    request->u.exec.host = read_fence_host(L, index);
    read_argv(L, index, request);
    read_environment(L, index, "env", &request->u.exec.env, &request->u.exec.n_env);
    read_environment(L, index, "secrets", &request->u.exec.secret, &request->u.exec.n_secrets);
    request->u.exec.input = get_bytes_field(L, index, "input", &request->u.exec.input_len);
    request->u.exec.output_max = (size_t)get_integer_field(
        L, index, "output_max", is_probe(L) ? ANSWER_MAX : 65536, 0, ANSWER_MAX);
    request->u.exec.effect = get_string_field(L, index, "effect", NULL);
    request->u.exec.query = get_string_field(L, index, "query", NULL);
    request->shared = get_boolean_field(L, index, "per_server", false);
    request->max_age_ms = get_duration_field(L, index, "max_age", 0) / 1000 * 1000; /* whole s */
    request->u.exec.summary = get_string_field(L, index, "summary", NULL);
    request->u.exec.fresh = get_boolean_field(L, index, "fresh", false);
    request->u.exec.urgent = get_boolean_field(L, index, "urgent", false);
    request->u.exec.share = get_boolean_field(L, index, "share", false);
    request->u.exec.housekeeping = get_boolean_field(L, index, "housekeeping", false);
    request->u.exec.confidential = get_boolean_field(L, index, "confidential", false);
    request->u.exec.progress = tool >= 0 ? tools[tool] : NULL;
}

static void read_address_request(lua_State *L, int index, struct world_request *request)
{
    static const char *const ops[] = {"add", "delete", "present", "announce", "unique", NULL};
    const struct site *site = host_get_policy(L)->site;

    request->timeout_ms = get_duration_field(L, index, "timeout", 5);
    request->u.address.op =
        (enum world_address_op)get_choice_field(L, index, "op", ops, WORLD_ADDRESS_PRESENT);
    request->u.address.node = read_node_name(L, index);
    request->u.address.interface =
        get_string_field(L, index, "interface", site->interface != NULL ? site->interface : "");
    request->shared = get_boolean_field(L, index, "per_server", false);
    request->u.address.label = get_string_field(L, index, "label", NULL);
    request->u.address.address = get_string_field(L, index, "address", site->floating);
    if (request->u.address.node == NULL) {
        host_raise_error(L, "an address request must name a node");
    }
    if (request->u.address.address == NULL) {
        host_raise_error(L, "address must be given address = \"…\"");
    }
}

static void read_hook_request(lua_State *L, int index, struct world_request *request)
{
    request->timeout_ms = get_duration_field(L, index, "timeout", 10);
    request->u.hook.event = get_required_string(L, index, "event", "hook");
    request->u.hook.wall_ms = host_get_policy(L)->world->ops->wall_ms(host_get_policy(L)->world);
    read_pairs(L, index, "facts", &request->u.hook.fact, &request->u.hook.n_facts);
    request->u.hook.is_test = get_boolean_field(L, index, "is_test", false);
    request->u.hook.json = get_string_field(L, index, "json", NULL);
}

static void read_ssh_request(lua_State *L, int index, struct world_request *request)
{
    request->timeout_ms = get_duration_field(L, index, "timeout", 1);
    request->response_timeout_ms = get_duration_field(L, index, "response_timeout", 0);
    request->u.ssh.node = read_node_name(L, index);
    if (request->u.ssh.node == NULL) {
        host_raise_error(L, "an ssh request must name a node");
    }
}

static const char *const kinds[] = {"sleep", "tcp",     "ping", "mail", "http",
                                    "exec",  "address", "hook", "ssh",  NULL};

enum world_kind request_parse_kind(lua_State *L, const char *name)
{
    return (enum world_kind)parse_choice(L, "kind", kinds, name);
}

void request_read(lua_State *L, enum world_kind kind, int node, struct world_request *request)
{
    static void (*const readers[])(lua_State *, int, struct world_request *) = {
        NULL,
        read_tcp_request,
        read_ping_request,
        read_mail_request,
        read_http_request,
        read_exec_request,
        read_address_request,
        read_hook_request,
        read_ssh_request,
    };
    int index = lua_gettop(L);

    if (lua_type(L, index) != LUA_TTABLE) {
        host_raise_error(
            L, "%s must be given a table { … }, not a %s", kinds[kind], luaL_typename(L, index));
    }
    luaL_checkstack(L, 8, NULL);
    table_check_no_metatable(L, index, kinds[kind]);
    lua_pushnil(L); /* stack slot that keeps the request's arrays from garbage collection */
    memset(request, 0, sizeof *request);
    request->group = host_get_policy(L)->site->group;
    request->kind = kind;
    if (kind == WORLD_SLEEP) {
        request->timeout_ms = get_duration_field(L, index, "timeout", 0);
    } else {
        readers[kind](L, index, request);
    }
    if (kind == WORLD_EXEC && node != GROUP_NOBODY) {
        request->u.exec.node = host_get_policy(L)->site->node[node].name;
    }
    if (kind == WORLD_EXEC && request->u.exec.node != NULL && request->u.exec.host != NULL) {
        host_raise_error(L, "a call of exec must name either a node or a host, not both");
    }
}

void request_push_result(lua_State *L, const struct world_result *result)
{
    luaL_checkstack(L, 3, NULL);
    lua_createtable(L, 0, 12);
    lua_pushboolean(L, result->outcome == WORLD_OK);
    lua_setfield(L, -2, "ok");
    lua_pushboolean(L, result->outcome == WORLD_FAIL);
    lua_setfield(L, -2, "failed");
    lua_pushboolean(L, result->outcome == WORLD_UNKNOWN);
    lua_setfield(L, -2, "unknown");
    lua_pushinteger(L, result->code);
    lua_setfield(L, -2, "code");
    lua_pushnumber(L, (lua_Number)result->latency_us / 1e6);
    lua_setfield(L, -2, "latency");
    table_set_string(L, "detail", result->detail);
    lua_pushlstring(L, result->out, result->out_len);
    lua_setfield(L, -2, "out");
    lua_pushlstring(L, result->err, result->err_len);
    lua_setfield(L, -2, "err");
    lua_pushboolean(L, result->truncated);
    lua_setfield(L, -2, "truncated");
    lua_pushboolean(L, result->terminated);
    lua_setfield(L, -2, "terminated");
    lua_pushboolean(L, result->denied);
    lua_setfield(L, -2, "denied");
    lua_pushboolean(L, result->refused);
    lua_setfield(L, -2, "refused");
    lua_pushboolean(L, result->unreachable);
    lua_setfield(L, -2, "unreachable");
    if (result->misfit || result->bad_body) {
        lua_pushboolean(L, true);
        lua_setfield(L, -2, result->misfit ? "misfit" : "bad_body");
    }
    if (result->programs_hash != 0) {
        lua_pushinteger(L, result->programs_hash);
        lua_setfield(L, -2, "programs_hash");
    }
    if (result->follows_machine) {
        lua_pushboolean(L, true);
        lua_setfield(L, -2, "follows_machine");
    }
}
