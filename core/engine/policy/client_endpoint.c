/* Where the clients of a service come: the floating address, and a port that a probe asks there. */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void front_take(struct policy_client_endpoint *front, const char *host, size_t len, int port)
{
    if (len < sizeof front->host) {
        snprintf(front->host, sizeof front->host, "%.*s", (int)len, host);
        front->port = port;
    }
}

/* "https://[fd00::9]:8443/x". The URL may name a host that is not the one to connect to. */
static void take_url(struct policy_client_endpoint *front, const char *url, const char *connect_to)
{
    const char *host = strstr(url, "://"), *end;
    int port = strncmp(url, "https:", 6) == 0 ? 443 : 80;
    size_t len;

    if (host == NULL) {
        return;
    }
    host += 3;
    if (*host == '[') {
        host++;
        len = strcspn(host, "]");
        end = host + len + (host[len] == ']');
    } else {
        len = strcspn(host, ":/?#");
        end = host + len;
    }
    if (*end == ':') {
        port = (int)strtol(end + 1, NULL, 10);
    }
    if (connect_to != NULL) {
        front_take(front, connect_to, strlen(connect_to), port);
    } else {
        front_take(front, host, len, port);
    }
}

void client_endpoint_read(lua_State *L, int index)
{
    struct policy *policy = host_policy(L);
    struct policy_client_endpoint *front = &policy->front;
    struct world_request request;
    const char *via, *file = NULL;
    int top = lua_gettop(L), line = policy->blame_line;

    lua_getfield(L, index, "via");
    via = lua_tostring(L, -1);
    if (front->port == 0 && via != NULL && strcmp(via, "floating") == 0 &&
        policy->site->floating != NULL) {
        limits_birth(L, index, &file, &policy->blame_line);
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->function_ref[HOST_REQUEST]);
        lua_pushvalue(L, index);
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->node_ref[0]);
        lua_call(L, 2, 1);
        if (lua_istable(L, -1)) { /* else it is scripted */
            lua_getfield(L, -1, "kind");
            request.kind = request_kind(L, luaL_checkstring(L, -1));
            lua_getfield(L, -2, "greeting");
            snprintf(front->expect, sizeof front->expect, "%s", luaL_optstring(L, -1, ""));
            lua_pop(L, 2);
            request_read(L, request.kind, GROUP_NOBODY, &request);
            if (request.kind == WORLD_TCP) {
                front_take(
                    front, request.u.tcp.host, strlen(request.u.tcp.host), request.u.tcp.port);
            } else if (request.kind == WORLD_MAIL) {
                front_take(
                    front, request.u.mail.host, strlen(request.u.mail.host), request.u.mail.port);
            } else if (request.kind == WORLD_HTTP) {
                take_url(front, request.u.http.url, request.u.http.connect_to);
            }
        }
    }
    policy->blame_line = line;
    lua_settop(L, top);
}

const struct policy_client_endpoint *policy_client_endpoint(const struct policy *policy)
{
    return policy->front.port != 0 ? &policy->front : NULL;
}
