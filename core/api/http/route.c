/* The table of all API requests, and the code that authorises a request and calls its handler. */
#include "api/http/internal.h"
#include "api/pool/forward.h"
#include "api/status/collect.h"
#include "base/bom.h"
#include "base/text.h"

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
    /* Access level: only an operator on the UNIX socket, so that a stolen API token can't create
     * more tokens. */
    LOCAL
};

#define GET         EVHTTP_REQ_GET
#define POST        EVHTTP_REQ_POST
#define GROUP       "/v1/groups/{group}"
#define COMMON_KEYS "reason by epoch" /* parameters that every group command accepts */

static const struct route {
    enum evhttp_cmd_type method;
    const char *path;
    enum role role;
    command_fn *run;
    /* Accepted parameter names of the query (GET) or body (POST). NULL if the handler parses the
     * body itself. */
    const char *keys;
} routes[] = {
    {GET, "/healthz", ANYBODY, queries_liveness, NULL},
    {GET, "/metrics", OBSERVER, api_serve_metrics, NULL},
    {GET, "/v1/openapi.json", ANYBODY, api_serve_openapi, NULL},
    {GET, "/v1/whoami", OBSERVER, queries_whoami, NULL},
    {GET, "/v1/machine", OBSERVER, queries_machine, NULL},
    {GET, "/v1/groups", OBSERVER, queries_groups, "group after limit"},
    {GET, GROUP, OBSERVER, queries_status, ""},
    {GET, GROUP "/check", OBSERVER, api_serve_check, "format"},
    {GET, "/v1/history", OBSERVER, queries_history,
     "group node kind probe search since until after limit observations"},
    {GET, "/v1/incidents", OBSERVER, queries_incidents, "since until limit"},
    {GET, GROUP "/incidents", OBSERVER, queries_incidents, "since until limit"},
    {GET, GROUP "/incidents/{id}", OBSERVER, queries_incidents, "id"},
    {GET, "/v1/events", OBSERVER, api_serve_events, "group observations"},
    {POST, GROUP "/failover", OPERATOR, actions_failover, "to force wait dry_run " COMMON_KEYS},
    {POST, GROUP "/failback", OPERATOR, actions_failback, "wait dry_run " COMMON_KEYS},
    {POST, GROUP "/drill", OPERATOR, actions_drill,
     "at cancel wait observe fence node dry_run " COMMON_KEYS},
    {POST, GROUP "/pause", OPERATOR, actions_pause, "wait " COMMON_KEYS},
    {POST, GROUP "/resume", OPERATOR, actions_resume, COMMON_KEYS},
    {POST, GROUP "/stop", OPERATOR, actions_stop, COMMON_KEYS},
    {POST, GROUP "/start", OPERATOR, actions_start, COMMON_KEYS},
    {POST, GROUP "/restart", OPERATOR, actions_restart, COMMON_KEYS},
    {POST, GROUP "/preflight", OPERATOR, actions_preflight, COMMON_KEYS},
    {POST, GROUP "/confirm-stopped", OPERATOR, actions_confirm_stopped,
     "node force reset " COMMON_KEYS},
    {POST, GROUP "/maintenance", OPERATOR, actions_maintenance,
     "node until end wait dry_run " COMMON_KEYS},
    {POST, GROUP "/announce", OPERATOR, actions_announce, COMMON_KEYS},
    {POST, GROUP "/retry-hook", OPERATOR, actions_retry_hook, "name " COMMON_KEYS},
    {POST, GROUP "/alerts", OPERATOR, control_receive_alerts, NULL},
    {POST, "/v1/reload", OPERATOR, actions_reload, "reason by dry_run force removes"},
    /* The response has the commands of the resources, which an observer may not read. */
    {POST, "/v1/simulate", OPERATOR, control_simulate, "group events all html seed"},
    /* The files make batond run ssh with their options, and name files that it reads. */
    {POST, "/v1/validate", LOCAL, control_validate, "files main config force"},
    {POST, "/v1/test-message", LOCAL, actions_test_message, ""},
    {GET, "/v1/tokens", LOCAL, control_token_list, ""},
    {POST, "/v1/tokens", LOCAL, control_token_add, "name role expires_ms"},
    {POST, "/v1/tokens/remove", LOCAL, control_token_remove, "name"},
};

/* State of one request during routing. */
struct routing {
    struct api *api;
    struct evhttp_request *request;
    const struct route *route;
    enum api_login login;
    struct api_caller caller;
    char why[256];              /* error message if authentication failed */
    char group[GROUP_NAME_MAX]; /* value of {group} in the path, or "" */
    struct evkeyvalq query;
    char *body; /* for a handler that parses it itself; otherwise NULL */
};

/* ---- Path matching ------------------------------------------------------------------------- */

static bool parse_uri(struct routing *routing, char *path, size_t size)
{
    const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(routing->request);
    const char *query = uri != NULL ? evhttp_uri_get_query(uri) : NULL;
    const char *given = uri != NULL ? evhttp_uri_get_path(uri) : NULL;

    snprintf(path, size, "%s", given != NULL && given[0] != '\0' ? given : "/");
    if (uri == NULL || (given != NULL && strlen(given) >= size) ||
        (query != NULL && evhttp_parse_query_str(query, &routing->query) != 0)) {
        api_send_error(routing->request, 400, "invalid", "the URL is malformed");
        return false;
    }
    return true;
}

/* Compares the ends of a pattern and a path. A final {id} matches a positive number. */
static bool match_end(const char *pattern, const char *path)
{
    size_t len = strcspn(pattern, "{");

    if (pattern[len] == '\0') {
        return strcmp(pattern, path) == 0;
    }
    if (strncmp(pattern, path, len) != 0) {
        return false;
    }
    return path[len] >= '1' && path[len + strspn(path + len, "0123456789")] == '\0';
}

/* Returns true if `path` matches `pattern`. The segment for {group} is decoded into `group`. */
static bool match_path(const char *pattern, const char *path, char *group, size_t size)
{
    const char *hole = strstr(pattern, "{group}"), *rest;
    size_t before = hole != NULL ? (size_t)(hole - pattern) : 0, len, plain_len;
    char *name, *plain;

    if (hole == NULL) {
        return strcmp(pattern, path) == 0;
    }
    len = strncmp(path, pattern, before) == 0 ? strcspn(path + before, "/") : 0;
    rest = hole + strlen("{group}");
    if (len == 0 || len >= 3 * size || !match_end(rest, path + before + len)) {
        return false;
    }
    name = strndup(path + before, len);
    plain = evhttp_uridecode(name, 0, &plain_len);
    /* Reject a name with an embedded NUL, which would be mistaken for another name. */
    snprintf(group, size, "%s", strlen(plain) == plain_len ? plain : "");
    free(plain);
    free(name);
    return group[0] != '\0';
}

/* Returns the route for the path and method. If there is none, sends an error and returns NULL. */
static const struct route *find_route(struct routing *routing, const char *path)
{
    enum evhttp_cmd_type method = evhttp_request_get_command(routing->request);
    bool is_local = routing->caller.local && !routing->caller.is_hook;
    const struct route *other = NULL;

    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        if ((routes[i].role == LOCAL && !is_local) ||
            !match_path(routes[i].path, path, routing->group, sizeof routing->group)) {
            continue;
        }
        if (routes[i].method == method ||
            (method == EVHTTP_REQ_HEAD && routes[i].method == EVHTTP_REQ_GET)) {
            return &routes[i];
        }
        other = &routes[i];
    }
    if (other == NULL) {
        api_send_error(
            routing->request, 404, "not-found", "there is nothing at %.200s; see /v1/openapi.json",
            path);
        return NULL;
    }
    evhttp_add_header(
        evhttp_request_get_output_headers(routing->request), "Allow",
        other->method == EVHTTP_REQ_GET ? "GET, HEAD" : "POST");
    api_send_error(
        routing->request, 405, "invalid", "%s takes only %s", other->path,
        other->method == EVHTTP_REQ_GET ? "GET" : "POST");
    return NULL;
}

/* ---- Authorisation ----------------------------------------------------------------------- */

static bool authorize_request(struct routing *routing)
{
    struct evkeyvalq *headers = evhttp_request_get_output_headers(routing->request);
    const char *from = api_client_address(routing->request);

    if (routing->route->role == ANYBODY) {
        return true;
    }
    if (routing->login == API_BAD_CREDENTIALS && !api_check_rate_limit(routing->api, from, true)) {
        evhttp_add_header(headers, "Retry-After", "1");
        api_send_error(
            routing->request, 429, "limit",
            "too many wrong tokens from %s: wait some seconds, then send a valid one", from);
        return false;
    }
    if (routing->login != API_AUTHENTICATED) {
        evhttp_add_header(headers, "WWW-Authenticate", "Bearer realm=\"baton\"");
        api_send_error(routing->request, 401, "unauthorized", "%s", routing->why);
        return false;
    }
    api_conn_set_authenticated(routing->request);
    if (routing->route->role >= OPERATOR && !routing->caller.may_act) {
        api_send_error(
            routing->request, 403, "forbidden", "%s has the role observer and may only read; %s",
            routing->caller.name,
            routing->caller.local
                ? "only root and the daemon's own user may send commands: use sudo"
                : "this request needs the role operator");
        return false;
    }
    if (routing->route->role == OPERATOR && api_is_cross_site(routing->request)) {
        api_send_error(
            routing->request, 403, "forbidden",
            "cross-site request refused: another site's page made your browser send it");
        return false;
    }
    return true;
}

/* Authenticates the caller and applies the rate limit. If exceeded, sends 429 and returns false. */
static bool admit_caller(struct routing *routing)
{
    const char *from = api_client_address(routing->request);
    char name[API_RATE_KEY];

    routing->login = api_authenticate(
        routing->api, routing->request, &routing->caller, routing->why, sizeof routing->why);
    snprintf(
        name, sizeof name, "%s%s", routing->login == API_AUTHENTICATED ? "person " : "",
        routing->login == API_AUTHENTICATED ? routing->caller.name : from);
    if (routing->caller.local || api_check_rate_limit(routing->api, name, false)) {
        return true;
    }
    evhttp_add_header(evhttp_request_get_output_headers(routing->request), "Retry-After", "1");
    api_send_error(
        routing->request, 429, "limit",
        "more than %d requests a second from %s: wait, and send fewer", API_RATE,
        routing->login == API_AUTHENTICATED ? routing->caller.name : from);
    return false;
}

/* ---- Parameters ---------------------------------------------------------------------------- */

static json_t *parse_query(const struct routing *routing)
{
    json_t *given = json_object();
    const struct evkeyval *pair;

    TAILQ_FOREACH(pair, &routing->query, next)
    {
        json_object_set_new_nocheck(given, pair->key, text_to_json(pair->value));
    }
    return given;
}

/* Parses the body as a JSON object. On error, sends the response and returns NULL. */
static json_t *parse_body(struct routing *routing)
{
    struct evbuffer *input = evhttp_request_get_input_buffer(routing->request);
    size_t len = evbuffer_get_length(input);
    const char *type = api_get_header(routing->request, "Content-Type");
    json_error_t where;
    json_t *body;

    if (type == NULL || strncasecmp(type, "application/json", 16) != 0) {
        api_send_error(
            routing->request, 415, "invalid",
            "Content-Type must be application/json, with a body like {\"reason\":\"…\"}");
        return NULL;
    }
    if (len == 0) {
        api_send_error(
            routing->request, 400, "invalid",
            "there is no body; it must be like {\"reason\":\"…\"}");
        return NULL;
    }

    const char *text = bom_skip((const char *)evbuffer_pullup(input, -1), &len);

    body = json_loadb(text, len, JSON_REJECT_DUPLICATES, &where);
    if (body == NULL) {
        api_send_error(
            routing->request, 400, "invalid", "this is not JSON: line %d: %s", where.line,
            where.text);
    } else if (!json_is_object(body)) {
        api_send_error(
            routing->request, 400, "invalid",
            "the body must be an object, like {\"reason\":\"…\"}");
        json_decref(body);
        return NULL;
    }
    return body;
}

/* ---- Handlers ------------------------------------------------------------------------------ */

/* Returns true if, in a pool, the controller of the request's group must run the handler. */
static bool is_forwardable(const struct route *route)
{
    return (route->role == OPERATOR && route->run != actions_reload) ||
           route->run == queries_history || route->run == queries_incidents;
}

static bool has_effect(const struct route *route, const struct command *command)
{
    return route->method == POST && !command->dry_run && route->run != control_simulate &&
           route->run != control_validate;
}

static bool lacks_reason(const struct routing *routing, const struct command *command)
{
    const char *reason = command->reason != NULL ? command->reason : "";

    return has_effect(routing->route, command) && routing->route->keys != NULL &&
           !routing->caller.local && reason[strspn(reason, " ")] == '\0';
}

/* Checks a command's epoch and Idempotency-Key. On error, responds and returns false. */
static bool admit_command(
    struct control_client *client, const struct route *route, const struct command *command,
    const char *key)
{
    const struct controller *controller =
        command->epoch >= 0 ? control_find_group(client->control, command->group, NULL) : NULL;
    const struct group *group = controller != NULL ? controller_group(controller) : NULL;
    struct baton_error error;

    if (group != NULL && group->epoch != command->epoch) {
        baton_set_error(
            &error, BATON_REFUSED,
            "%s has moved since you read its status: its epoch is %lld, not %lld; check the "
            "status, and decide again",
            group->name, (long long)group->epoch, (long long)command->epoch);
        control_send_failure(client, &error);
        return false;
    }
    return !has_effect(route, command) || idempotency_admit(client, key);
}

static json_t *optional_text_to_json(const char *text)
{
    return text != NULL ? text_to_json(text) : json_null();
}

/* Runs the handler here, or on the member of the pool that runs the group. */
static void run_handler(struct routing *routing, const struct command *command, json_t *given)
{
    const struct route *route = routing->route;
    const char *key = api_get_header(routing->request, "Idempotency-Key");
    struct control_client *client =
        api_open_client(routing->api, routing->request, &routing->caller);

    if (!admit_command(client, route, command, key)) {
        control_release_client(client);
        return;
    }
    if (is_forwardable(route) && forward_is_needed(client->control, command->group)) {
        json_t *request = json_pack("{s:s,s:O}", "path", route->path, "parameters", given);

        json_object_set_new(request, "key", optional_text_to_json(key));
        json_object_set_new(request, "body", optional_text_to_json(command->body));
        json_object_set_new(request, "content_type", optional_text_to_json(command->content_type));
        forward_request(client, command->group, request, route->method == POST);
    } else {
        route->run(client, command);
    }
    control_release_client(client);
}

void api_route_forwarded(struct control_client *client, json_t *request)
{
    struct world *world = client->control->setup.world;
    const struct route *route = NULL;
    struct baton_error error;
    struct command command;

    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        if (is_forwardable(&routes[i]) &&
            strcmp(routes[i].path, json_text_at(request, "path")) == 0) {
            route = &routes[i];
        }
    }
    if (route == NULL) {
        control_send_error(
            client, BATON_NOT_FOUND,
            "the group's controller does not know this request: upgrade it");
        return;
    }
    if (command_parse(
            json_object_get(request, "parameters"), route->method != POST,
            route->keys != NULL ? route->keys : "", world->ops->wall_ms(world), &command,
            &error) != BATON_OK) {
        control_send_failure(client, &error);
        return;
    }
    command.group = json_text_at(request, "group");
    command.body = json_text_at(request, "body");
    command.content_type = json_string_value(json_object_get(request, "content_type"));
    if (admit_command(
            client, route, &command, json_string_value(json_object_get(request, "key")))) {
        route->run(client, &command);
    }
}

/* Adds what is not among the parameters: the group of the path, and an unparsed body. */
static void complete_command(struct routing *routing, struct command *command)
{
    struct evbuffer *input = evhttp_request_get_input_buffer(routing->request);

    if (routing->route->run == control_simulate && command->group == NULL) {
        json_t *names = collect_list_groups(routing->api->control);

        if (json_array_size(names) == 1) {
            text_copy(
                routing->group, sizeof routing->group, json_string_value(json_array_get(names, 0)));
        }
        json_decref(names);
    }
    if (routing->group[0] != '\0') {
        command->group = routing->group;
    }
    if (routing->route->method == POST && routing->route->keys == NULL) {
        size_t len = evbuffer_get_length(input);

        routing->body = calloc(1, len + 1);
        evbuffer_copyout(input, routing->body, len);
        command->body = routing->body;
        command->content_type = api_get_header(routing->request, "Content-Type");
    }
}

static void dispatch_request(struct routing *routing)
{
    const struct route *route = routing->route;
    struct world *world = routing->api->control->setup.world;
    bool posts = route->method == POST;
    struct baton_error error;
    struct command command;
    json_t *given;

    if (evbuffer_get_length(evhttp_request_get_input_buffer(routing->request)) > API_BODY_MAX) {
        api_send_error(
            routing->request, 413, "limit", "the request body is too large: the limit is 64 KiB");
        return;
    }
    if (route->keys == NULL) {
        given = json_object();
    } else {
        given = posts ? parse_body(routing) : parse_query(routing);
    }
    if (given == NULL) {
        return;
    }
    if (command_parse(given, !posts, route->keys, world->ops->wall_ms(world), &command, &error) !=
        BATON_OK) {
        api_send_error(routing->request, 400, "invalid", "%s", error.text);
    } else if (lacks_reason(routing, &command)) {
        api_send_error(
            routing->request, 400, "invalid",
            "an action needs a \"reason\", which is recorded in the history");
    } else {
        complete_command(routing, &command);
        run_handler(routing, &command, given);
    }
    json_decref(given);
}

void api_route_request(struct evhttp_request *request, void *arg)
{
    struct routing routing = {.api = arg, .request = request};
    char path[512];

    TAILQ_INIT(&routing.query);
    api_suspend_timeout(request);
    if (admit_caller(&routing) && parse_uri(&routing, path, sizeof path) &&
        !api_serve_page(request, path)) {
        routing.route = find_route(&routing, path);
        if (routing.route != NULL && authorize_request(&routing)) {
            if (strstr(routing.route->path, "{id}") != NULL) {
                evhttp_add_header(&routing.query, "id", strrchr(path, '/') + 1);
            }
            dispatch_request(&routing);
        }
    }
    evhttp_clear_headers(&routing.query);
    free(routing.body);
}
