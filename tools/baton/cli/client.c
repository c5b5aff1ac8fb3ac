/* Requests to batond: HTTP on its UNIX socket. */
#include "baton.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define ANSWER_MS      10000
#define GROUPS_AT_ONCE 50
#define UNTAKEN_MAX    (64 << 20) /* bytes: 5000 rows of the history are some 3 MiB */

struct client {
    int fd;             /* libcurl's; -1: it has none */
    const char *socket; /* borrowed from the arguments */
    struct ucred batond;
    CURLM *multi;
    CURL *easy;
    struct curl_slist *headers;
    bool running;
    CURLcode end; /* of the last request */
    char *text;   /* what has come and was not taken yet */
    size_t used;
};

static int unreachable(const struct args *args, int why)
{
    const char *what = strerror(why);

    if (why == EACCES) {
        return print_error(
            args, BATON_UNREACHABLE, "unreachable",
            "may not use %s: run it as root (sudo baton …), or join the socket's group for read "
            "access",
            args->socket);
    }
    return print_error(
        args, BATON_UNREACHABLE, "unreachable",
        "can't reach batond at %s: %s.\n"
        "Is it running?        systemctl status batond\n"
        "Another socket?       baton --socket PATH …, or set BATON_SOCKET\n"
        "With <peers>, the guardian stops the service on this server within seconds, and another "
        "server takes over. Without <peers>, the service is not touched.",
        args->socket, why == ENOENT ? "there is no such socket" : what);
}

/* ---- The connection --------------------------------------------------------------------- */

/* False with errno. libcurl would not say why there is no connection, nor who is at its end. */
static bool knock(const char *path, struct ucred *peer)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    socklen_t size = sizeof *peer;
    int fd, why;
    bool there;

    if (strlen(path) >= sizeof address.sun_path) {
        errno = ENAMETOOLONG;
        return false;
    }
    memcpy(address.sun_path, path, strlen(path));
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    there = fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
            getsockopt(fd, SOL_SOCKET, SO_PEERCRED, peer, &size) == 0;
    why = errno;
    if (fd >= 0) {
        close(fd);
    }
    errno = why;
    return there;
}

bool client_listens(const char *path)
{
    struct ucred peer;

    return knock(path, &peer);
}

static size_t keep_bytes(char *data, size_t one, size_t len, void *arg)
{
    struct client *client = arg;

    if (client->used + len > UNTAKEN_MAX) {
        return CURL_WRITEFUNC_ERROR;
    }
    client->text = realloc(client->text, client->used + len + 1);
    memcpy(client->text + client->used, data, len);
    client->used += len;
    return one * len;
}

static int on_socket_made(void *arg, curl_socket_t fd, curlsocktype purpose)
{
    (void)purpose;
    ((struct client *)arg)->fd = fd;
    return CURL_SOCKOPT_OK;
}

/* A daemon that turns this client away answers before it is asked. libcurl does not read then. */
static int close_socket(void *arg, curl_socket_t fd)
{
    struct client *client = arg;
    char unread[512];
    ssize_t len = recv(fd, unread, sizeof unread, MSG_DONTWAIT);

    if (len > 0 && client->used == 0) {
        keep_bytes(unread, 1, (size_t)len, client);
    }
    client->fd = -1;
    return close(fd);
}

/* NULL with errno. */
static struct client *client_new(const char *socket)
{
    struct client *client;
    struct ucred peer;

    if (!knock(socket, &peer)) {
        return NULL;
    }
    client = calloc(1, sizeof *client);
    client->fd = -1;
    client->socket = socket;
    client->batond = peer;
    client->multi = curl_multi_init();
    client->easy = curl_easy_init();
    client->headers = curl_slist_append(NULL, "Accept: application/x-ndjson, */*");
    curl_slist_append(client->headers, "Content-Type: application/json");
    curl_easy_setopt(client->easy, CURLOPT_HTTPHEADER, client->headers);
    curl_easy_setopt(client->easy, CURLOPT_UNIX_SOCKET_PATH, socket);
    curl_easy_setopt(client->easy, CURLOPT_PROXY, "");
    curl_easy_setopt(client->easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(client->easy, CURLOPT_SOCKOPTFUNCTION, on_socket_made);
    curl_easy_setopt(client->easy, CURLOPT_SOCKOPTDATA, client);
    curl_easy_setopt(client->easy, CURLOPT_CLOSESOCKETFUNCTION, close_socket);
    curl_easy_setopt(client->easy, CURLOPT_CLOSESOCKETDATA, client);
    curl_easy_setopt(client->easy, CURLOPT_WRITEFUNCTION, keep_bytes);
    curl_easy_setopt(client->easy, CURLOPT_WRITEDATA, client);
    return client;
}

struct client *client_open(const struct args *args)
{
    struct client *client = client_new(args->socket);
    int why = errno;

    if (client == NULL) {
        unreachable(args, why);
    }
    errno = why;
    return client;
}

void client_close(struct client *client)
{
    if (client != NULL) {
        curl_easy_cleanup(client->easy);
        curl_multi_cleanup(client->multi);
        curl_slist_free_all(client->headers);
        free(client->text);
        free(client);
    }
}

int client_fd(const struct client *client)
{
    return client->fd;
}

uid_t client_uid(const struct client *client)
{
    return client->batond.uid;
}

/* ---- A request -------------------------------------------------------------------------- */

json_t *client_request(const char *route, const char *group)
{
    return json_pack(
        "{s:s,s:o*}", "route", route, "group", group != NULL ? text_json(group) : NULL);
}

json_t *client_status(const char *group)
{
    json_t *request = client_request("GET /v1/groups", group);

    json_object_set_new(request, "limit", json_integer(GROUPS_AT_ONCE));
    return request;
}

static void print_escaped(FILE *url, const json_t *value)
{
    char *text = json_is_string(value) ? strdup(json_string_value(value))
                                       : json_dumps(value, JSON_ENCODE_ANY);
    char *escaped = curl_easy_escape(NULL, text, 0);

    fputs(escaped, url);
    curl_free(escaped);
    free(text);
}

/* Takes out of `keys` what has become part of the URL. */
static char *make_url(json_t *keys, bool posts)
{
    const char *path = strchr(text_at(keys, "route"), '/'), *hole = strstr(path, "{group}"), *name;
    char *text, mark = '?';
    size_t len;
    FILE *url = open_memstream(&text, &len);
    json_t *value;

    fprintf(url, "http://batond%.*s", hole != NULL ? (int)(hole - path) : (int)strlen(path), path);
    if (hole != NULL) {
        print_escaped(url, json_object_get(keys, "group"));
        fputs(hole + strlen("{group}"), url);
        json_object_del(keys, "group");
    }
    json_object_del(keys, "route");
    json_object_foreach(posts ? NULL : keys, name, value)
    {
        fprintf(url, "%c%s=", mark, name);
        print_escaped(url, value);
        mark = '&';
    }
    fclose(url);
    return text;
}

static void carry_on(struct client *client)
{
    int running, left;
    const CURLMsg *message;

    curl_multi_perform(client->multi, &running);
    message = curl_multi_info_read(client->multi, &left);
    if (message != NULL) {
        client->end = message->data.result;
        client->running = false;
    }
}

void client_send(struct client *client, json_t *request)
{
    json_t *keys = json_copy(request);
    bool posts = strncmp(text_at(keys, "route"), "POST", 4) == 0;
    char *url = make_url(keys, posts), *body = json_dumps(keys, JSON_COMPACT);

    curl_multi_remove_handle(client->multi, client->easy);
    curl_easy_setopt(client->easy, CURLOPT_URL, url);
    curl_easy_setopt(client->easy, CURLOPT_HTTPGET, 1L);
    if (posts) {
        curl_easy_setopt(client->easy, CURLOPT_COPYPOSTFIELDS, body);
    }
    curl_multi_add_handle(client->multi, client->easy);
    client->running = true;
    client->used = 0;
    carry_on(client);
    free(body);
    free(url);
    json_decref(keys);
    json_decref(request);
}

/* ---- Its answer ------------------------------------------------------------------------- */

static json_t *failure(const char *code, const char *text)
{
    return json_pack("{s:b,s:{s:s,s:s}}", "ok", 0, "error", "code", code, "text", text);
}

/* A line of JSON, or of server-sent events; their first one says that the request is accepted. */
static json_t *read_line(const char *line, size_t len)
{
    size_t skip = len > 6 && strncmp(line, "data: ", 6) == 0 ? 6 : 0;

    if (len > 7 && strncmp(line, "retry: ", 7) == 0) {
        return json_pack("{s:b}", "ok", 1);
    }
    return line[skip] == '{' ? json_loadb(line + skip, len - skip, 0, NULL) : NULL;
}

/* The next of all that has come; NULL if there is none. Plain text is taken whole or not at all. */
static json_t *take_line(struct client *client)
{
    const char *type = NULL;
    json_t *json = NULL;
    char *end;

    curl_easy_getinfo(client->easy, CURLINFO_CONTENT_TYPE, &type);
    if (type != NULL && strncmp(type, "text/plain", 10) == 0) {
        if (!client->running && client->end == CURLE_OK && client->used > 0) {
            json = json_pack("{s:b,s:s%}", "ok", 1, "text", client->text, client->used);
            client->used = 0;
        }
        return json;
    }
    while (json == NULL && client->used > 0 &&
           (end = memchr(client->text, '\n', client->used)) != NULL) {
        size_t len = (size_t)(end - client->text);

        json = read_line(client->text, len);
        client->used -= len + 1;
        memmove(client->text, end + 1, client->used);
    }
    return json;
}

/* If the request has ended in a way that has words of its own: these, once. */
static json_t *take_failure(struct client *client)
{
    CURLcode end = client->end;

    client->end = CURLE_GOT_NOTHING;
    return end == CURLE_WRITE_ERROR
               ? failure("limit", "the answer is larger than 64 MiB: is this batond's socket?")
               : NULL;
}

static int64_t steady_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

json_t *client_next(struct client *client, int timeout_ms, bool *gone)
{
    int64_t end_ms = steady_ms() + timeout_ms;
    json_t *line;
    bool waited = false;

    *gone = false;
    while ((line = take_line(client)) == NULL && client->running) {
        int64_t left_ms = timeout_ms == CLIENT_FOR_EVER ? 1000 : end_ms - steady_ms();

        if (left_ms <= 0 && waited) {
            return NULL;
        }
        curl_multi_poll(client->multi, NULL, 0, left_ms > 0 ? (int)left_ms : 0, NULL);
        carry_on(client);
        waited = true;
    }
    line = line != NULL ? line : take_failure(client);
    *gone = line == NULL;
    return line;
}

int client_refused(const struct args *args, const json_t *answer)
{
    const json_t *error = json_object_get(answer, "error");

    if (args->json) {
        print_json_line(answer);
    } else {
        fprintf(stderr, "baton: %s: %s\n", text_at(error, "code"), text_at(error, "text"));
        if (strcmp(text_at(error, "code"), "refused") == 0 && args->of_group && args->n_words > 0) {
            fprintf(stderr, "For the state, and what to do: baton why %s\n", args->word[0]);
        }
    }
    return strcmp(text_at(error, "code"), "unreachable") == 0 ? BATON_UNREACHABLE : BATON_NO;
}

/* A process that is exiting may still accept a connection, so the test is a whole request. */
static bool has_batond_ended(const struct client *client)
{
    struct client *second = client_new(client->socket);
    bool ended = true;

    if (second == NULL) {
        return errno == ENOENT || errno == ECONNREFUSED;
    }
    if (second->batond.pid == client->batond.pid) {
        json_decref(client_say(second, client_request("GET /healthz", NULL), ANSWER_MS, &ended));
    }
    client_close(second);
    return ended;
}

int client_disconnected(const struct args *args, const struct client *client, const char *if_ended)
{
    const char *group = args->of_group ? args_group(args) : NULL;

    if (has_batond_ended(client)) {
        return print_error(args, BATON_UNREACHABLE, "unreachable", "batond has ended%s", if_ended);
    }
    return print_error(
        args, BATON_UNREACHABLE, "unreachable",
        "the connection to batond was closed, but batond still runs, and what has begun goes on. "
        "See: baton status%s%s",
        group != NULL ? " " : "", group != NULL ? group : "");
}

int client_silent(const struct args *args, const struct client *client, bool gone)
{
    if (gone) {
        return client_disconnected(args, client, " before it answered; see: journalctl -u batond");
    }
    return print_error(
        args, BATON_UNREACHABLE, "unreachable",
        "batond at the socket does not answer in time; see: journalctl -u batond");
}

json_t *client_say(struct client *client, json_t *request, int timeout_ms, bool *gone)
{
    json_t *whole = NULL, *groups = NULL;
    json_int_t after;

    do {
        json_t *answer;

        client_send(client, json_incref(request));
        answer = client_next(client, timeout_ms, gone);
        after = json_integer_value(json_object_get(answer, "after"));
        json_object_set_new(request, "after", json_integer(after));
        if (groups != NULL && bool_at(answer, "ok")) {
            json_array_extend(groups, json_object_get(answer, "groups"));
            json_decref(answer);
        } else {
            json_decref(whole);
            whole = answer;
            groups = json_object_get(answer, "groups");
        }
    } while (after != 0 && groups != NULL);
    json_decref(request);
    if (groups != NULL) {
        json_object_del(whole, "after");
    }
    return whole;
}

json_t *client_ask(const struct args *args, json_t *request, int *code)
{
    return client_ask_within(args, request, ANSWER_MS, code);
}

json_t *client_ask_within(const struct args *args, json_t *request, int timeout_ms, int *code)
{
    struct client *client = client_open(args);
    json_t *answer = NULL;
    bool gone = true;

    if (client == NULL) {
        json_decref(request);
        *code = BATON_UNREACHABLE;
        return NULL;
    }
    answer = client_say(client, request, timeout_ms, &gone);
    if (answer == NULL) {
        *code = client_silent(args, client, gone);
        client_close(client);
        return NULL;
    }
    client_close(client);
    if (!bool_at(answer, "ok")) {
        *code = client_refused(args, answer);
        json_decref(answer);
        return NULL;
    }
    *code = BATON_DONE;
    return answer;
}
