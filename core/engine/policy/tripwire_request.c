/* Builds tripwires: requests that fail as soon as a probed service exits. A tripwire watches the
 * process in a pid file if the node is the local machine, and otherwise holds a connection open. */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <string.h>

void tripwire_read_option(lua_State *L, int index, struct policy_probe *into)
{
    int type = lua_getfield(L, index, "tripwire");

    if (type == LUA_TSTRING) {
        into->pid_file = table_anchor_string(L, -1);
        if (into->pid_file[0] != '/') {
            table_raise_error(
                L, index,
                "the probe option tripwire must be true or the absolute path of a pid file, not "
                "\"%s\"",
                into->pid_file);
        }
    } else if (type != LUA_TNIL && type != LUA_TBOOLEAN) {
        table_raise_error(
            L, index,
            "the probe option tripwire must be true or the absolute path of a pid file, not a %s",
            lua_typename(L, type));
    } else if (lua_toboolean(L, -1) && probes_type_has_flag(L, index, "command")) {
        table_raise_error(
            L, index,
            "a command probe has no connection to watch: its option tripwire must be the path of a "
            "pid file");
    }
    into->tripwire = lua_toboolean(L, -1);
    lua_pop(L, 1);
}

/* Builds a request that waits for a process to exit. Only the simulator uses `port` and `query`. */
static struct world_request make_process_watch(
    const struct policy_probe *probe, const struct world_request *probed)
{
    struct world_request wire = {.kind = WORLD_PROCESS};

    wire.u.process.pid_file = probe->pid_file;
    wire.u.process.query = world_request_query(probed);
    wire.u.process.port = probed->kind == WORLD_MAIL  ? probed->u.mail.port
                          : probed->kind == WORLD_TCP ? probed->u.tcp.port
                                                      : 0;
    return wire;
}

bool policy_tripwire_request(
    const struct policy *policy, int probe, int node, struct world_request *request)
{
    const struct policy_probe *of = &policy->table.probe[probe];
    const char *transport = policy->site->node[node].transport;
    struct world_request probed = {.kind = WORLD_EXEC};

    if (!of->scripted) {
        probed = policy_probe_request(policy, probe, node);
    }
    if (of->pid_file != NULL && transport != NULL && strcmp(transport, "local") == 0) {
        *request = make_process_watch(of, &probed);
    } else if (probed.kind == WORLD_TCP || probed.kind == WORLD_MAIL) {
        bool mail = probed.kind == WORLD_MAIL;

        *request = (struct world_request){.kind = WORLD_TCP, .u.tcp.stay_connected = true};
        request->u.tcp.host = mail ? probed.u.mail.host : probed.u.tcp.host;
        request->u.tcp.port = mail ? probed.u.mail.port : probed.u.tcp.port;
        /* Mark an SMTP connection by its expected greeting, so that it is closed with QUIT. */
        if (mail ? probed.u.mail.proto == WORLD_SMTP && probed.u.mail.tls != WORLD_TLS
                 : probed.u.tcp.expect != NULL && strncmp(probed.u.tcp.expect, "220", 3) == 0) {
            request->u.tcp.expect = "220";
        }
    } else {
        return false;
    }
    request->group = probed.group;
    return true;
}
