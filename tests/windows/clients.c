/* The TCP ports at which clients reach the hosts' services. clients.lua decides which are open, and
 * computes their responses. */
#include "lab.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <lauxlib.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct port {
    struct lab *lab;
    char place[64]; /* "127.0.0.100:25" */
    struct evconnlistener *listener;
    struct client *clients;
    struct port *next;
};

struct client {
    struct port *port;
    struct bufferevent *bev;
    struct client *prev, *next;
};

static struct port *ports;

static void client_free(struct client *client)
{
    DL_DELETE(client->port->clients, client);
    bufferevent_free(client->bev);
    free(client);
}

static void on_client_gone(struct bufferevent *bev, short what, void *arg)
{
    (void)bev;
    (void)what;
    client_free(arg);
}

static void on_answers_sent(struct bufferevent *bev, void *arg)
{
    (void)bev;
    client_free(arg);
}

/* Also called without input, for the greeting. */
static void on_client_input(struct bufferevent *bev, void *arg)
{
    struct client *client = arg;
    struct evbuffer *in = bufferevent_get_input(bev);
    lua_State *L = client->port->lab->L;
    size_t len = evbuffer_get_length(in);

    lua_pushstring(L, client->port->place);
    lua_pushlstring(L, len > 0 ? (const char *)evbuffer_pullup(in, -1) : "", len);
    evbuffer_drain(in, len);
    lab_must_call(L, "answer_client", 2, 2);
    bufferevent_write(bev, lua_tostring(L, -2), lua_rawlen(L, -2));
    if (lua_toboolean(L, -1)) {
        bufferevent_setcb(bev, NULL, on_answers_sent, on_client_gone, client);
    }
    lua_pop(L, 2);
}

static void on_client(
    struct evconnlistener *listener, int fd, struct sockaddr *from, int len, void *arg)
{
    struct client *client = calloc(1, sizeof *client);

    (void)from;
    (void)len;
    client->port = arg;
    client->bev =
        bufferevent_socket_new(evconnlistener_get_base(listener), fd, BEV_OPT_CLOSE_ON_FREE);
    DL_APPEND(client->port->clients, client);
    bufferevent_setcb(client->bev, on_client_input, NULL, on_client_gone, client);
    bufferevent_enable(client->bev, EV_READ);
    on_client_input(client->bev, client);
}

static void port_close(struct port *port)
{
    struct client *client, *next;

    DL_FOREACH_SAFE(port->clients, client, next)
    {
        client_free(client);
    }
    evconnlistener_free(port->listener);
    port->listener = NULL;
}

bool clients_set_port(struct lab *lab, const char *place, bool is_open)
{
    struct sockaddr_storage address;
    int len = sizeof address;
    struct port *port = ports;

    while (port != NULL && strcmp(port->place, place) != 0) {
        port = port->next;
    }
    if (port == NULL) {
        port = calloc(1, sizeof *port);
        port->lab = lab;
        snprintf(port->place, sizeof port->place, "%s", place);
        LL_PREPEND(ports, port);
    }
    if (!is_open && port->listener != NULL) {
        port_close(port);
    } else if (is_open && evutil_parse_sockaddr_port(place, (void *)&address, &len) == 0) {
        port->listener = evconnlistener_new_bind(
            lab->base, on_client, port, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_REUSEABLE, -1,
            (struct sockaddr *)&address, len);
    }
    return is_open == (port->listener != NULL);
}
