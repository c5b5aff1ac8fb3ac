/* What tells at once that the service has ended that a probe asks: the process of its pid file,
 * where the node is the machine that asks; else a connection that is held open. */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <string.h>

void tripwire_request_read(lua_State *L, int index, struct policy_probe *into)
{
    int type = lua_getfield(L, index, "tripwire");

    if (type == LUA_TSTRING) {
        into->pid_file = table_anchor(L, -1);
        if (into->pid_file[0] != '/') {
            table_fail(
                L, index, "tripwire wants true or the path of a pid file, not \"%s\"",
                into->pid_file);
        }
    } else if (type != LUA_TNIL && type != LUA_TBOOLEAN) {
        table_fail(
            L, index, "tripwire wants true or the path of a pid file, not a %s",
            lua_typename(L, type));
    } else if (lua_toboolean(L, -1) && probes_is(L, index, "command")) {
        table_fail(L, index, "a command has no connection: tripwire wants the path of a pid file");
    }
    into->tripwire = lua_toboolean(L, -1);
    lua_pop(L, 1);
}

/* What the probe asks is for the simulated world, which knows no pid file. */
static struct world_request process(
    const struct policy_probe *probe, const struct world_request *asked)
{
    struct world_request wire = {.kind = WORLD_PROCESS};

    wire.u.process.pid_file = probe->pid_file;
    wire.u.process.asks = world_asks(asked);
    wire.u.process.port = asked->kind == WORLD_MAIL  ? asked->u.mail.port
                          : asked->kind == WORLD_TCP ? asked->u.tcp.port
                                                     : 0;
    return wire;
}

bool policy_tripwire_request(
    const struct policy *policy, int probe, int node, struct world_request *request)
{
    const struct policy_probe *of = &policy->table.probe[probe];
    const char *transport = policy->site->node[node].transport;
    struct world_request asked = {.kind = WORLD_EXEC};

    if (!of->scripted) {
        asked = policy_probe_request(policy, probe, node);
    }
    if (of->pid_file != NULL && transport != NULL && strcmp(transport, "local") == 0) {
        *request = process(of, &asked);
    } else if (asked.kind == WORLD_TCP || asked.kind == WORLD_MAIL) {
        bool mail = asked.kind == WORLD_MAIL;

        *request = (struct world_request){.kind = WORLD_TCP, .u.tcp.hold = true};
        request->u.tcp.host = mail ? asked.u.mail.host : asked.u.tcp.host;
        request->u.tcp.port = mail ? asked.u.mail.port : asked.u.tcp.port;
        /* An SMTP session must end with QUIT, also if it is released before the greeting. */
        if (mail ? asked.u.mail.proto == WORLD_SMTP && asked.u.mail.tls != WORLD_TLS
                 : asked.u.tcp.expect != NULL && strncmp(asked.u.tcp.expect, "220", 3) == 0) {
            request->u.tcp.expect = "220";
        }
    } else {
        return false;
    }
    request->group = asked.group;
    return true;
}
