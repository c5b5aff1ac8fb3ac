#include "lab.h"

#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <getopt.h>
#include <lauxlib.h>
#include <lualib.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define HOSTS_MAX 5
#define TICK_US   50000

static struct lab lab;
static struct host hosts[HOSTS_MAX];
static int n_hosts;

static void die(const char *what)
{
    fprintf(stderr, "windows_lab: %s\n", what);
    exit(1);
}

/* ---- Lua ------------------------------------------------------------------------------------ */

bool lab_call(lua_State *L, const char *name, int nargs, int nresults)
{
    lua_getfield(L, LUA_REGISTRYINDEX, "lab");
    lua_getfield(L, -1, name);
    lua_remove(L, -2);
    lua_insert(L, -(nargs + 1));
    return lua_pcall(L, nargs, nresults, 0) == LUA_OK;
}

void lab_must_call(lua_State *L, const char *name, int nargs, int nresults)
{
    if (!lab_call(L, name, nargs, nresults)) {
        die(lua_tostring(L, -1));
    }
}

void lab_notify(const struct host *host, const char *name, const char *text)
{
    lua_pushstring(lab.L, host->name);
    lua_pushstring(lab.L, text);
    lab_must_call(lab.L, name, 2, 0);
}

static struct host *ensure_host(const char *name)
{
    for (int i = 0; i < n_hosts; i++) {
        if (strcmp(hosts[i].name, name) == 0) {
            return &hosts[i];
        }
    }
    if (n_hosts == HOSTS_MAX) {
        die("too many hosts");
    }
    snprintf(hosts[n_hosts].name, sizeof hosts[n_hosts].name, "%s", name);
    hosts[n_hosts].lab = &lab;
    lab_notify(&hosts[n_hosts], "add_host", "");
    return &hosts[n_hosts++];
}

/* lab_ticks(): returns the time since 1970, in units of 100 ns */
static int lab_ticks(lua_State *L)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    lua_pushinteger(L, (lua_Integer)now.tv_sec * 10000000 + now.tv_nsec / 100);
    return 1;
}

/* lab_counts(host): returns the numbers of the host's open shells and commands */
static int lab_counts(lua_State *L)
{
    wsman_push_counts(L, ensure_host(luaL_checkstring(L, 1)));
    return 1;
}

/* lab_lose(host): closes the host's shells and sessions, as a restart does */
static int lab_lose(lua_State *L)
{
    struct host *host = ensure_host(luaL_checkstring(L, 1));

    wsman_close_all(host);
    ssh_close_all(host);
    return 0;
}

/* lab_kill(pid): kills a process and its children */
static int lab_kill(lua_State *L)
{
    kill(-(pid_t)luaL_checkinteger(L, 1), SIGKILL);
    return 0;
}

/* lab_start_task(host, line) */
static int lab_start_task(lua_State *L)
{
    process_start_task(ensure_host(luaL_checkstring(L, 1)), luaL_checkstring(L, 2));
    return 0;
}

/* lab_set_port("ADDRESS:PORT", is_open): opens or closes a client port; returns true on success */
static int lab_set_port(lua_State *L)
{
    lua_pushboolean(L, clients_set_port(&lab, luaL_checkstring(L, 1), lua_toboolean(L, 2)));
    return 1;
}

static void load_lua(void)
{
    lua_State *L = luaL_newstate();
    char path[512];

    lua_gc(L, LUA_GCGEN, 0, 0);
    luaL_openlibs(L);
    lua_register(L, "lab_counts", lab_counts);
    lua_register(L, "lab_lose", lab_lose);
    lua_register(L, "lab_ticks", lab_ticks);
    lua_register(L, "lab_unbase64", bytes_from_base64);
    lua_register(L, "lab_sha256", bytes_sha256);
    lua_register(L, "lab_kill", lab_kill);
    lua_register(L, "lab_start_task", lab_start_task);
    lua_register(L, "lab_set_port", lab_set_port);
    lab.L = L;
    snprintf(path, sizeof path, "%s/?.lua", WINDOWS_DIR);
    lua_getglobal(L, "package");
    lua_pushstring(L, path);
    lua_setfield(L, -2, "path");
    lua_settop(L, 0);
    snprintf(path, sizeof path, "%s/lab.lua", WINDOWS_DIR);
    if (luaL_dofile(L, path) != LUA_OK) {
        die(lua_tostring(L, -1));
    }
    lua_pushvalue(L, -1);
    lua_setfield(L, LUA_REGISTRYINDEX, "lab");
    lua_setglobal(L, "lab");
}

/* ---- Listeners ------------------------------------------------------------------------------- */

static struct bufferevent *create_tls_bufferevent(struct event_base *base, void *arg)
{
    return bufferevent_openssl_socket_new(
        base, -1, SSL_new(arg), BUFFEREVENT_SSL_ACCEPTING,
        BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
}

static SSL_CTX *create_tls_context(const char *cert, const char *key)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());

    if (context == NULL || SSL_CTX_use_certificate_chain_file(context, cert) != 1 ||
        SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) != 1) {
        die(ERR_error_string(ERR_get_error(), NULL));
    }
    return context;
}

/* Listens at "ADDRESS:PORT", and prints "NAME ADDRESS PORT" with the port that was bound. */
static struct evhttp *listen_on(const char *name, const char *place, SSL_CTX *tls, int *port)
{
    struct evhttp *http = evhttp_new(lab.base);
    /* NOLINTNEXTLINE(*NonNullParamChecker): getopt provides a required argument */
    const char *colon = strrchr(place, ':');
    struct evhttp_bound_socket *bound;
    struct sockaddr_in address = {0};
    socklen_t len = sizeof address;
    char ip[64] = "", text[64];
    int yes = 1;

    if (colon == NULL) {
        die("an endpoint must be ADDRESS:PORT");
    }
    snprintf(ip, sizeof ip, "%.*s", (int)(colon - place), place);
    bound = evhttp_bind_socket_with_handle(http, ip, (ev_uint16_t)strtol(colon + 1, NULL, 10));
    if (bound == NULL ||
        getsockname(evhttp_bound_socket_get_fd(bound), (struct sockaddr *)&address, &len) != 0) {
        perror(place);
        exit(1);
    }
    /* Accepted sockets inherit TCP_NODELAY. Without it each response would wait 40 ms for the ACK
     * of its header. */
    setsockopt(
        evhttp_bound_socket_get_fd(bound), IPPROTO_TCP, TCP_NODELAY, &yes, (socklen_t)sizeof yes);
    if (tls != NULL) {
        evhttp_set_bevcb(http, create_tls_bufferevent, tls);
    }
    evhttp_set_allowed_methods(http, EVHTTP_REQ_POST);
    evhttp_set_max_body_size(http, 16 << 20);
    evutil_inet_ntop(AF_INET, &address.sin_addr, text, (ev_uint32_t)sizeof text);
    *port = ntohs(address.sin_port);
    printf("%s %s %d\n", name, text, *port);
    return http;
}

/* ---- The control port: runs a Lua chunk with `lab` in scope ---------------------------------- */

static void on_control(struct evhttp_request *request, void *arg)
{
    struct evbuffer *body = evhttp_request_get_input_buffer(request), *out = evbuffer_new();
    size_t len = evbuffer_get_length(body);
    lua_State *L = lab.L;
    bool good =
        luaL_loadbuffer(L, (const char *)evbuffer_pullup(body, -1), len, "=control") == LUA_OK &&
        lua_pcall(L, 0, 1, 0) == LUA_OK;
    const char *text = luaL_tolstring(L, -1, &len);

    (void)arg;
    evbuffer_add(out, text, len);
    evbuffer_add(out, "\n", 1);
    lua_settop(L, 0);
    lab_must_call(L, "tick", 0, 0);
    evhttp_send_reply(request, good ? 200 : 500, good ? "OK" : "Error", out);
    evbuffer_free(out);
}

/* ---- Main ------------------------------------------------------------------------------------ */

static void on_shutdown(evutil_socket_t fd, short what, void *arg)
{
    char byte;

    (void)arg;
    if ((what & EV_SIGNAL) != 0 || read(fd, &byte, 1) <= 0) {
        event_base_loopbreak(lab.base);
    }
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    (void)arg;
    lab_must_call(lab.L, "tick", 0, 0);
}

static char *read_password(const char *file)
{
    static char password[128];
    FILE *in = fopen(file, "r");

    if (in == NULL || fgets(password, sizeof password, in) == NULL) {
        die("no password file");
    }
    fclose(in);
    password[strcspn(password, "\r\n")] = '\0';
    return password;
}

/* Opens a listener for --host or --http NAME=ADDRESS:PORT (WinRM over https or http), or for --ssh
 * NAME. Prints "NAME", "NAME/http" or "NAME/ssh", with address and port. */
static void open_endpoint(int option, char *text, SSL_CTX *tls)
{
    char *place = text, *name = strsep(&place, "="), label[80];
    struct host *host = ensure_host(name);
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t len = sizeof address;
    struct evconnlistener *listener;
    int port;

    if ((place == NULL && option != 's') || (option == 'h' && tls == NULL)) {
        die("an endpoint must be NAME=ADDRESS:PORT, and --host needs --cert and --key");
    }
    if (option != 's') {
        snprintf(label, sizeof label, "%s%s", name, option == 'h' ? "" : "/http");
        evhttp_set_gencb(
            listen_on(label, place, option == 'h' ? tls : NULL, &port), wsman_request, host);
        return;
    }
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    listener = evconnlistener_new_bind(
        lab.base, ssh_accept, host, LEV_OPT_CLOSE_ON_EXEC, -1, (struct sockaddr *)&address,
        sizeof address);
    getsockname(evconnlistener_get_fd(listener), (struct sockaddr *)&address, &len);
    printf("%s/ssh 127.0.0.1 %d\n", name, ntohs(address.sin_port));
}

/* Opens the control port, at which tests and the stand-ins call the model. */
static void open_control(const char *place)
{
    int port;

    evhttp_set_gencb(listen_on("control", place, NULL, &port), on_control, NULL);
    lua_pushinteger(lab.L, port);
    lua_pushstring(lab.L, PWSH);
    lua_pushstring(lab.L, STAND_INS);
    lab_must_call(lab.L, "set_up", 3, 0);
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"cert", required_argument, NULL, 'c'},  {"key", required_argument, NULL, 'k'},
        {"user", required_argument, NULL, 'u'},  {"password-file", required_argument, NULL, 'p'},
        {"host", required_argument, NULL, 'h'},  {"control", required_argument, NULL, 'C'},
        {"http", required_argument, NULL, 'P'},  {"ssh", required_argument, NULL, 's'},
        {"shell", required_argument, NULL, 'S'}, {NULL, 0, NULL, 0},
    };
    const char *cert = NULL, *key = NULL, *control = "127.0.0.1:0";
    char *endpoint[3 * HOSTS_MAX];
    int kind[3 * HOSTS_MAX], n_endpoints = 0;
    SSL_CTX *tls;
    int option;

    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        switch (option) {
        case 'c':
            cert = optarg;
            break;
        case 'k':
            key = optarg;
            break;
        case 'u':
            lab.user = optarg;
            break;
        case 'p':
            lab.password = read_password(optarg);
            break;
        case 'h':
        case 'P':
        case 's':
            if (n_endpoints == 3 * HOSTS_MAX) {
                die("too many endpoints");
            }
            kind[n_endpoints] = option;
            endpoint[n_endpoints++] = optarg;
            break;
        case 'S':
            return ssh_shell(optarg);
        case 'C':
            control = optarg;
            break;
        default:
            die("see main.c for the options");
        }
    }
    signal(SIGPIPE, SIG_IGN);
    load_lua();
    if (lab.user == NULL || lab.password == NULL) {
        die("--user and --password-file are needed");
    }
    negotiate_init(&lab);
    lab.base = event_base_new();
    tls = cert != NULL && key != NULL ? create_tls_context(cert, key) : NULL;
    for (int i = 0; i < n_endpoints; i++) {
        open_endpoint(kind[i], endpoint[i], tls);
    }
    open_control(control);
    event_add(event_new(lab.base, -1, EV_PERSIST, on_tick, NULL), &(struct timeval){0, TICK_US});
    event_add(event_new(lab.base, STDIN_FILENO, EV_READ | EV_PERSIST, on_shutdown, NULL), NULL);
    event_add(event_new(lab.base, SIGTERM, EV_SIGNAL, on_shutdown, NULL), NULL);
    printf("ready\n");
    fflush(stdout);
    event_base_dispatch(lab.base);
    lab_must_call(lab.L, "tear_down", 0, 0);
    return 0;
}
