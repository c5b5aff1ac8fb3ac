/* All requests, as one table; and a request's way from its path to the function that answers it. */
#include "api/http/internal.h"

#include <event2/buffer.h>
#include <event2/keyvalq_struct.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>

enum role {
    ANYBODY,
    OBSERVER,
    OPERATOR,
    LOCAL /* An operator on the UNIX socket. A stolen token must not make more of its kind. */
};

#define GET   EVHTTP_REQ_GET
#define POST  EVHTTP_REQ_POST
#define GROUP "/v1/groups/{group}"
#define ORDER "reason by epoch" /* what every order for a group takes */

static const struct route {
    enum evhttp_cmd_type method;
    const char *path;
    enum role role;
    command_fn *run;
    const char *keys; /* of the query for GET, of the body for POST. NULL: `run` reads the body */
} routes[] = {
    {GET, "/healthz", ANYBODY, queries_health, NULL},
    {GET, "/metrics", OBSERVER, api_metrics, NULL},
    {GET, "/v1/openapi.json", ANYBODY, api_description, NULL},
    {GET, "/v1/whoami", OBSERVER, queries_whoami, NULL},
    {GET, "/v1/machine", OBSERVER, queries_machine, NULL},
    {GET, "/v1/groups", OBSERVER, queries_status, "group after limit"},
    {GET, GROUP, OBSERVER, queries_why, ""},
    {GET, GROUP "/check", OBSERVER, api_check, "format"},
    {GET, "/v1/history", OBSERVER, queries_history,
     "group node kind probe search since until after limit observations"},
    {GET, "/v1/events", OBSERVER, api_stream, "group observations"},
    {POST, GROUP "/failover", OPERATOR, actions_failover, "to force wait " ORDER},
    {POST, GROUP "/failback", OPERATOR, actions_failback, "wait " ORDER},
    {POST, GROUP "/drill", OPERATOR, actions_drill, "at cancel wait fence node dry_run " ORDER},
    {POST, GROUP "/pause", OPERATOR, actions_pause, "wait " ORDER},
    {POST, GROUP "/resume", OPERATOR, actions_resume, ORDER},
    {POST, GROUP "/confirm-stopped", OPERATOR, actions_confirm_stopped, "node " ORDER},
    {POST, GROUP "/maintenance", OPERATOR, actions_maintenance, "node until end wait " ORDER},
    {POST, GROUP "/announce", OPERATOR, actions_announce, ORDER},
    {POST, GROUP "/alerts", OPERATOR, control_alert, NULL},
    {POST, "/v1/reload", OPERATOR, actions_reload, "reason by"},
    {GET, "/v1/tokens", LOCAL, control_token_list, ""},
    {POST, "/v1/tokens", LOCAL, control_token_add, "name role expires_ms"},
    {POST, "/v1/tokens/remove", LOCAL, control_token_remove, "name"},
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

/* ---- Its path ----------------------------------------------------------------------------- */

static bool read_uri(struct way *way, char *path, size_t size)
{
    const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(way->request);
    const char *query = uri != NULL ? evhttp_uri_get_query(uri) : NULL;
    const char *given = uri != NULL ? evhttp_uri_get_path(uri) : NULL;

    snprintf(path, size, "%s", given != NULL && given[0] != '\0' ? given : "/");
    if (uri == NULL || (given != NULL && strlen(given) >= size) ||
        (query != NULL && evhttp_parse_query_str(query, &way->query) != 0)) {
        api_refuse(way->request, 400, "invalid", "the URL is malformed");
        return false;
    }
    return true;
}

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
        if ((routes[i].role == LOCAL && !way->person.local) ||
            !matches(routes[i].path, path, way->group, sizeof way->group)) {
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
            "too many wrong tokens from %s: wait some seconds, then send a valid one", from);
        return false;
    }
    if (way->login != API_KNOWN) {
        evhttp_add_header(headers, "WWW-Authenticate", "Bearer realm=\"baton\"");
        api_refuse(way->request, 401, "unauthorized", "%s", way->why);
        return false;
    }
    api_visit_known(api_visit_of(way->request));
    if (way->route->role >= OPERATOR && !way->person.may_act) {
        api_refuse(
            way->request, 403, "forbidden", "%s is an observer and may only read; %s",
            way->person.name,
            way->person.local ? "only root and the daemon's own user may act: use sudo"
                              : "an operator may act");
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
    if (way->person.local || api_rate_allows(way->api, name, false)) {
        return true;
    }
    evhttp_add_header(evhttp_request_get_output_headers(way->request), "Retry-After", "1");
    api_refuse(
        way->request, 429, "limit", "more than %d requests a second from %s: wait, and ask less",
        API_RATE, way->login == API_KNOWN ? way->person.name : from);
    return false;
}

/* ---- Its keys ----------------------------------------------------------------------------- */

static json_t *read_query(const struct way *way)
{
    json_t *given = json_object();
    const struct evkeyval *pair;

    TAILQ_FOREACH(pair, &way->query, next)
    {
        json_object_set_new_nocheck(given, pair->key, text_json(pair->value));
    }
    return given;
}

/* The body as an object of its own; NULL where it is none, and that has been said. */
static json_t *read_body(struct way *way)
{
    struct evbuffer *input = evhttp_request_get_input_buffer(way->request);
    size_t len = evbuffer_get_length(input);
    const char *type = api_header(way->request, "Content-Type");
    json_error_t where;
    json_t *body;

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
            way->request, 400, "invalid", "this is not JSON: line %d: %s", where.line, where.text);
    } else if (!json_is_object(body)) {
        api_refuse(
            way->request, 400, "invalid", "the body must be an object, like {\"reason\":\"…\"}");
        json_decref(body);
        return NULL;
    }
    return body;
}

/* May the order be given? False: that has been said. */
static bool check_order(struct way *way, const struct command *command)
{
    struct baton_error ignored;
    const struct controller *controller = control_find(way->api->control, way->group, &ignored);
    const struct group *group = controller != NULL ? controller_group(controller) : NULL;
    const char *reason = command->reason != NULL ? command->reason : "";

    if (way->route->keys != NULL && !way->person.local && reason[strspn(reason, " ")] == '\0') {
        api_refuse(
            way->request, 400, "invalid",
            "an action needs a \"reason\": it is what the next person reads in the history");
        return false;
    }
    if (group != NULL && command->epoch >= 0 && group->epoch != command->epoch) {
        api_refuse(
            way->request, 409, "refused",
            "%s has moved since you looked: its epoch is %lld, not %lld; look again, and decide "
            "again",
            group->name, (long long)group->epoch, (long long)command->epoch);
        return false;
    }
    return api_key_is_new(way->api, way->request);
}

static void take_request(struct way *way)
{
    const struct route *route = way->route;
    struct world *world = way->api->control->setup.world;
    bool posts = route->method == POST;
    struct baton_error error;
    struct command command;
    json_t *given;

    if (evbuffer_get_length(evhttp_request_get_input_buffer(way->request)) > API_BODY_MAX) {
        api_refuse(way->request, 413, "limit", "a request has at most 64 KiB");
        return;
    }
    given = route->keys == NULL ? json_object() : posts ? read_body(way) : read_query(way);
    if (given == NULL) {
        return;
    }
    if (command_read(given, !posts, route->keys, world->ops->wall_ms(world), &command, &error) !=
        BATON_OK) {
        api_refuse(way->request, 400, "invalid", "%s", error.text);
    } else if (!posts || check_order(way, &command)) {
        command.group = way->group[0] != '\0' ? way->group : command.group;
        api_call(way->api, way->request, &way->person, route->run, &command);
    }
    json_decref(given);
}

void api_route(struct evhttp_request *request, void *arg)
{
    struct way way = {.api = arg, .request = request};
    char path[512];

    TAILQ_INIT(&way.query);
    api_suspend_idle_timeout(request);
    if (pay(&way) && read_uri(&way, path, sizeof path) && !api_page(request, path)) {
        way.route = find_route(&way, path);
        if (way.route != NULL && let_in(&way)) {
            take_request(&way);
        }
    }
    evhttp_clear_headers(&way.query);
}
