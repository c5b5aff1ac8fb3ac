/* From a path, its query and a JSON body to the request that the control socket would have got. */
#include "control/api/internal.h"
#include "control/machine.h"
#include "control/page/page.h"
#include "control/when.h"

#include <event2/buffer.h>
#include <event2/keyvalq_struct.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>

enum role {
    ANYBODY,
    OBSERVER,
    OPERATOR
};

/* One request on its way. */
struct way {
    struct api *api;
    struct evhttp_request *request;
    const struct route *route;
    enum api_login login;
    struct api_person person;
    char why[256];              /* nobody knows who asks */
    char group[GROUP_NAME_MAX]; /* what stood for {group} in the path; "": none */
    struct evkeyvalq query;
};

typedef void way_fn(struct way *way);

struct route {
    enum evhttp_cmd_type method;
    const char *path;
    enum role role;
    way_fn *take;
    const char *verb; /* of the control socket, for the two that `take` most */
};

static const char *header(const struct way *way, const char *name)
{
    return evhttp_find_header(evhttp_request_get_input_headers(way->request), name);
}

static int64_t wall_of(const struct way *way)
{
    struct world *world = way->api->control->setup.world;

    return world->ops->wall_ms(world);
}

/* ---- Looking ---------------------------------------------------------------------------- */

static const struct parameter {
    const char *name, *key; /* in the query, in the request */
    enum {
        TEXT,
        NUMBER,
        FLAG,
        TIME
    } kind;
} parameters[] = {
    {"group", "group", TEXT},    {"node", "node", TEXT},
    {"kind", "kind", TEXT},      {"search", "search", TEXT},
    {"probe", "probe", TEXT},    {"since", "since_ms", TIME},
    {"until", "until_ms", TIME}, {"after", "after", NUMBER},
    {"limit", "limit", NUMBER},  {"observations", "observations", FLAG},
    {"format", "format", TEXT},
};

static json_t *read_value(
    const struct way *way, const struct parameter *parameter, const char *text)
{
    int64_t wall_ms;
    char *end;
    long long number = strtoll(text, &end, 10);
    bool is_number = end != text && *end == '\0';

    switch (parameter->kind) {
    case TEXT:
        return json_string(text);
    case FLAG:
        return strcmp(text, "true") == 0    ? json_true()
               : strcmp(text, "false") == 0 ? json_false()
                                            : NULL;
    case TIME:
        if (!is_number && when_ago(text, wall_of(way), &wall_ms, NULL) == BATON_OK) {
            return json_integer((json_int_t)wall_ms);
        }
        return is_number ? json_integer(number) : NULL;
    default:
        return is_number && number >= 0 ? json_integer(number) : NULL;
    }
}

static bool read_parameter(struct way *way, const struct evkeyval *pair, json_t *wanted)
{
    static const char *const kinds[] = {
        "text", "a whole number from 0 on", "true or false",
        "a time, like 2026-11-24T21:59:00Z, or ms"};
    size_t i;

    for (i = 0; i < sizeof parameters / sizeof parameters[0]; i++) {
        const struct parameter *parameter = &parameters[i];

        if (strcmp(parameter->name, pair->key) == 0) {
            json_t *value = read_value(way, parameter, pair->value);

            if (value == NULL) {
                api_refuse(
                    way->request, 400, "invalid", "%s=%.100s: must be %s", pair->key, pair->value,
                    kinds[parameter->kind]);
                return false;
            }
            json_object_set_new(wanted, parameter->key, value);
            return true;
        }
    }
    api_refuse(
        way->request, 400, "invalid", "there is no parameter \"%.64s\"; see /v1/openapi.json",
        pair->key);
    return false;
}

/* The query's parameters as an object; NULL where one is wrong, and that has been said. */
static json_t *read_query(struct way *way)
{
    json_t *wanted = json_object();
    const struct evkeyval *pair;

    TAILQ_FOREACH(pair, &way->query, next)
    {
        if (!read_parameter(way, pair, wanted)) {
            json_decref(wanted);
            return NULL;
        }
    }
    return wanted;
}

/* What is wanted of which group says the path, and nothing else. False: that has been said. */
static bool name_verb(struct way *way, json_t *wanted)
{
    if (json_object_get(wanted, "do") != NULL || json_object_get(wanted, "id") != NULL ||
        (way->group[0] != '\0' && json_object_get(wanted, "group") != NULL)) {
        api_refuse(
            way->request, 400, "invalid",
            "the path says what is wanted, and of which group: leave out \"do\", \"id\" and "
            "\"group\"");
        return false;
    }
    json_object_set_new(wanted, "do", json_string(way->route->verb));
    if (way->group[0] != '\0') {
        json_object_set_new(wanted, "group", text_json(way->group));
    }
    return true;
}

/* GET: the query's parameters are the request's keys. */
static void look(struct way *way)
{
    json_t *wanted = read_query(way);

    if (wanted != NULL && name_verb(way, wanted)) {
        api_call(way->api, way->request, &way->person, json_incref(wanted));
    }
    json_decref(wanted);
}

static void events(struct way *way)
{
    json_t *wanted = read_query(way);
    const char *after = header(way, "Last-Event-ID");

    if (wanted == NULL) {
        return;
    }
    if (evhttp_request_get_command(way->request) == EVHTTP_REQ_HEAD) { /* it would never end */
        api_answer_bytes(way->request, 200, "text/event-stream", "", 0);
    } else {
        api_stream(
            way->api, way->request, json_string_value(json_object_get(wanted, "group")),
            json_is_true(json_object_get(wanted, "observations")),
            after != NULL ? strtoll(after, NULL, 10) : 0);
    }
    json_decref(wanted);
}

static void metrics(struct way *way)
{
    api_metrics(way->api, way->request);
}

static void route_check(struct way *way)
{
    json_t *wanted = read_query(way);

    if (wanted != NULL) {
        api_check(
            way->api, way->request, way->group,
            json_string_value(json_object_get(wanted, "format")));
        json_decref(wanted);
    }
}

static void whoami(struct way *way)
{
    api_answer(
        way->request, 0,
        json_pack(
            "{s:b,s:s,s:s,s:s,s:o}", "ok", 1, "name", way->person.name, "role",
            way->person.may_act ? "operator" : "observer", "version", BATON_VERSION, "time",
            control_json_time(wall_of(way))));
}

static void machine(struct way *way)
{
    api_answer(way->request, 0, json_pack("{s:b,s:o}", "ok", 1, "machine", control_json_machine()));
}

static void healthz(struct way *way)
{
    api_answer(way->request, 0, json_pack("{s:b}", "ok", 1));
}

static void openapi(struct way *way)
{
    size_t len;
    const char *text = api_description(&len);

    api_answer_bytes(way->request, 200, "application/json", text, len);
}

/* ---- Acting ----------------------------------------------------------------------------- */

/* The body as an object of its own; NULL where it is none, and that has been said. */
static json_t *read_body(struct way *way)
{
    struct evbuffer *input = evhttp_request_get_input_buffer(way->request);
    size_t len = evbuffer_get_length(input);
    const char *type = header(way, "Content-Type");
    json_error_t where;
    json_t *body;

    if (len > API_BODY_MAX) {
        api_refuse(way->request, 413, "limit", "a request has at most 64 KiB");
        return NULL;
    }
    if (type == NULL || strncasecmp(type, "application/json", 16) != 0) {
        api_refuse(
            way->request, 415, "invalid",
            "Content-Type must be application/json, with a body like {\"reason\":\"…\"}");
        return NULL;
    }
    if (len == 0) {
        api_refuse(
            way->request, 400, "invalid", "there is no body; it must be like {\"reason\":\"…\"}");
        return NULL;
    }
    body =
        json_loadb((const char *)evbuffer_pullup(input, -1), len, JSON_REJECT_DUPLICATES, &where);
    if (body == NULL) {
        api_refuse(
            way->request, 400, "invalid", "this is no JSON: line %d: %s", where.line, where.text);
    } else if (!json_is_object(body)) {
        api_refuse(
            way->request, 400, "invalid", "the body must be an object, like {\"reason\":\"…\"}");
        json_decref(body);
        return NULL;
    }
    return body;
}

/* What the caller saw when they decided. */
static bool check_epoch(struct way *way, json_t *body)
{
    const struct control_setup *setup = &way->api->control->setup;
    json_t *epoch = json_object_get(body, "epoch");
    bool good = true;
    int i;

    if (epoch == NULL) {
        return true;
    }
    if (!json_is_integer(epoch)) {
        api_refuse(way->request, 400, "invalid", "\"epoch\" must be a whole number");
        return false;
    }
    for (i = 0; i < setup->n_controllers; i++) {
        const struct group *group = controller_group(setup->controller[i]);

        if (strcmp(group->name, way->group) == 0 && group->epoch != json_integer_value(epoch)) {
            api_refuse(
                way->request, 409, "refused",
                "%s has moved since you looked: its epoch is %lld, not %lld; look again, and "
                "decide again",
                group->name, (long long)group->epoch, (long long)json_integer_value(epoch));
            good = false;
        }
    }
    json_object_del(body, "epoch");
    return good;
}

/* POST: the body's keys are the request's. */
static void act(struct way *way)
{
    json_t *body = read_body(way), *reason;

    if (body == NULL) {
        return;
    }
    reason = json_object_get(body, "reason");
    if (!json_is_string(reason) ||
        strspn(json_string_value(reason), " \t\r\n") == json_string_length(reason)) {
        api_refuse(
            way->request, 400, "invalid",
            "an action needs a \"reason\": it is what the next person reads in the history");
    } else if (
        check_epoch(way, body) && name_verb(way, body) && api_key_is_new(way->api, way->request)) {
        api_call(way->api, way->request, &way->person, json_incref(body));
    }
    json_decref(body);
}

/* What a monitoring system sends goes on as it came: control/alert_read.h knows their ways. */
static void alerts(struct way *way)
{
    struct evbuffer *input = evhttp_request_get_input_buffer(way->request);
    size_t len = evbuffer_get_length(input);
    const char *type = header(way, "Content-Type");
    char *body;

    if (len > API_BODY_MAX) {
        api_refuse(way->request, 413, "limit", "a request has at most 64 KiB");
    } else if (api_key_is_new(way->api, way->request)) {
        body = calloc(1, len + 1);
        evbuffer_copyout(input, body, len);
        api_call(
            way->api, way->request, &way->person,
            json_pack(
                "{s:s,s:o,s:o,s:o}", "do", way->route->verb, "group", text_json(way->group), "type",
                text_json(type != NULL ? type : ""), "body", text_json(body)));
        free(body);
    }
}

/* ---- The table -------------------------------------------------------------------------- */

static const struct route routes[] = {
    {EVHTTP_REQ_GET, "/healthz", ANYBODY, healthz, NULL},
    {EVHTTP_REQ_GET, "/metrics", OBSERVER, metrics, NULL},
    {EVHTTP_REQ_GET, "/v1/openapi.json", ANYBODY, openapi, NULL},
    {EVHTTP_REQ_GET, "/v1/whoami", OBSERVER, whoami, NULL},
    {EVHTTP_REQ_GET, "/v1/machine", OBSERVER, machine, NULL},
    {EVHTTP_REQ_GET, "/v1/groups", OBSERVER, look, "status"},
    {EVHTTP_REQ_GET, "/v1/groups/{group}", OBSERVER, look, "why"},
    {EVHTTP_REQ_GET, "/v1/groups/{group}/check", OBSERVER, route_check, NULL},
    {EVHTTP_REQ_GET, "/v1/history", OBSERVER, look, "history"},
    {EVHTTP_REQ_GET, "/v1/events", OBSERVER, events, NULL},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/failover", OPERATOR, act, "failover"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/failback", OPERATOR, act, "failback"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/drill", OPERATOR, act, "drill"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/pause", OPERATOR, act, "pause"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/resume", OPERATOR, act, "resume"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/confirm-out", OPERATOR, act, "confirm-out"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/maintenance", OPERATOR, act, "maintenance"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/announce", OPERATOR, act, "announce"},
    {EVHTTP_REQ_POST, "/v1/groups/{group}/alerts", OPERATOR, alerts, "alert"},
    {EVHTTP_REQ_POST, "/v1/reload", OPERATOR, act, "reload"},
};

/* Does the path lead here? {group} is one part of it, and goes to `group`. */
static bool matches(const char *pattern, const char *path, char *group, size_t size)
{
    const char *hole = strstr(pattern, "{group}"), *rest;
    size_t before = hole != NULL ? (size_t)(hole - pattern) : 0, len, plain_len;
    char *name, *plain;

    if (hole == NULL) {
        return strcmp(pattern, path) == 0;
    }
    len = strncmp(path, pattern, before) == 0 ? strcspn(path + before, "/") : 0;
    rest = hole + strlen("{group}");
    if (len == 0 || len >= 3 * size || strcmp(path + before + len, rest) != 0) {
        return false;
    }
    name = strndup(path + before, len);
    plain = evhttp_uridecode(name, 0, &plain_len);
    /* One with a zero in it would look like another. */
    snprintf(group, size, "%s", strlen(plain) == plain_len ? plain : "");
    free(plain);
    free(name);
    return group[0] != '\0';
}

/* The route; NULL where there is none, and that has been said. */
static const struct route *find_route(struct way *way, const char *path)
{
    enum evhttp_cmd_type method = evhttp_request_get_command(way->request);
    const struct route *other = NULL;
    size_t i;

    for (i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        if (!matches(routes[i].path, path, way->group, sizeof way->group)) {
            continue;
        }
        if (routes[i].method == method ||
            (method == EVHTTP_REQ_HEAD && routes[i].method == EVHTTP_REQ_GET)) {
            return &routes[i];
        }
        other = &routes[i];
    }
    if (other == NULL) {
        api_refuse(
            way->request, 404, "not-found", "there is nothing at %.200s; see /v1/openapi.json",
            path);
        return NULL;
    }
    evhttp_add_header(
        evhttp_request_get_output_headers(way->request), "Allow",
        other->method == EVHTTP_REQ_GET ? "GET, HEAD" : "POST");
    api_refuse(
        way->request, 405, "invalid", "%s takes only %s", other->path,
        other->method == EVHTTP_REQ_GET ? "GET" : "POST");
    return NULL;
}

/* ---- Who may ---------------------------------------------------------------------------- */

static bool let_in(struct way *way)
{
    struct evkeyvalq *headers = evhttp_request_get_output_headers(way->request);
    const char *from = api_from(way->request);

    if (way->route->role == ANYBODY) {
        return true;
    }
    if (way->login == API_WRONG && !api_rate_allows(way->api, from, true)) {
        evhttp_add_header(headers, "Retry-After", "1");
        api_refuse(
            way->request, 429, "limit",
            "too many wrong tokens from %s: wait some seconds, then show a right one", from);
        return false;
    }
    if (way->login != API_KNOWN) {
        evhttp_add_header(headers, "WWW-Authenticate", "Bearer realm=\"baton\"");
        api_refuse(way->request, 401, "unauthorized", "%s", way->why);
        return false;
    }
    api_visit_known(api_visit_of(way->request));
    if (way->route->role == OPERATOR && !way->person.may_act) {
        api_refuse(
            way->request, 403, "forbidden", "%s is an observer and may look; an operator may act",
            way->person.name);
        return false;
    }
    if (way->route->role == OPERATOR && api_is_foreign(way->request)) {
        api_refuse(
            way->request, 403, "forbidden",
            "another site's page made your browser ask for this: refused");
        return false;
    }
    return true;
}

/* Has whoever asks not asked too often? */
static bool pay(struct way *way)
{
    const char *from = api_from(way->request);
    char name[API_RATE_KEY];

    way->login = api_login(way->api, way->request, &way->person, way->why, sizeof way->why);
    snprintf(
        name, sizeof name, "%s%s", way->login == API_KNOWN ? "person " : "",
        way->login == API_KNOWN ? way->person.name : from);
    if (api_rate_allows(way->api, name, false)) {
        return true;
    }
    evhttp_add_header(evhttp_request_get_output_headers(way->request), "Retry-After", "1");
    api_refuse(
        way->request, 429, "limit", "more than %d requests a second from %s: wait, and ask less",
        API_RATE, way->login == API_KNOWN ? way->person.name : from);
    return false;
}

static bool read_uri(struct way *way, char *path, size_t size)
{
    const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(way->request);
    const char *query = uri != NULL ? evhttp_uri_get_query(uri) : NULL;
    const char *given = uri != NULL ? evhttp_uri_get_path(uri) : NULL;

    snprintf(path, size, "%s", given != NULL && given[0] != '\0' ? given : "/");
    if (uri == NULL || (given != NULL && strlen(given) >= size) ||
        (query != NULL && evhttp_parse_query_str(query, &way->query) != 0)) {
        api_refuse(way->request, 400, "invalid", "this is no address that can be read");
        return false;
    }
    return true;
}

void api_route(struct evhttp_request *request, void *arg)
{
    struct way way = {.api = arg, .request = request};
    char path[512];

    TAILQ_INIT(&way.query);
    api_visit_asked(api_visit_of(request));
    if (pay(&way) && read_uri(&way, path, sizeof path) && !api_page(request, path)) {
        way.route = find_route(&way, path);
        if (way.route != NULL && let_in(&way)) {
            way.route->take(&way);
        }
    }
    evhttp_clear_headers(&way.query);
}
