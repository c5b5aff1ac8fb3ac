#include "mail_policy.h"

#include <stdio.h>
#include <stdlib.h>

static const char mail_lua[] =
    "local function command(name, effect, ...)\n"
    "  local words = { ... }\n"
    "  return action { name = name, effect = effect, run = function(node)\n"
    "    local r = node:exec { command = words, effect = effect, timeout = 2 }\n"
    "    if r.unknown then return nil, r.detail end\n"
    "    return r.ok, r.detail\n"
    "  end }\n"
    "end\n"
    "if param.colour then error('set name=\"colour\": no such setting', 0) end\n"
    "return policy {\n"
    "  probes = {\n"
    "    smtp = probe.smtp { port = 25, every = 1, timeout = 0.5, fall = 3, rise = 2, on = "
    "'holder' },\n"
    "    ssh = probe.tcp { port = 22, every = 1, timeout = 0.5, fall = 3, rise = 2 },\n"
    "    announced = probe.custom { every = 1, timeout = 0.5, fall = 3, rise = 2, run = "
    "function()\n"
    "      return true, 'fine'\n"
    "    end },\n"
    "  },\n"
    "  serving = function(node)\n"
    "    local r = node:exec { command = { 'ip', 'show' }, asks = 'address.up', timeout = 2 }\n"
    "    if r.unknown then return nil, r.detail end\n"
    "    return r.ok, r.detail\n"
    "  end,\n"
    "  fit = function(node)\n"
    "    if param.breaks and node.smtp.failed then error 'broken' end\n"
    "    return node.smtp.ok and node.ssh.ok\n"
    "  end,\n"
    "  transitions = {\n"
    "    { from = 'Standby', to = 'FailingOver', when = holder_unfit_for(2) },\n"
    "    { from = 'Standby', to = 'FailingBack', when = preferred_fit_for(30) },\n"
    "  },\n"
    "  stop = { command('address', 'address.delete', 'ip', 'del', 'it\\'s an\\n  address'),\n"
    "    command('postfix', 'service:postfix.stop', 'postfix', 'stop') },\n"
    "  start = { command('postfix', 'service:postfix.start', 'postfix', 'start'),\n"
    "    command('address', 'address.add', 'ip', 'add') },\n"
    "  fence = { hook 'fence' },\n"
    "  verify = { probe.smtp { port = 25, via = 'floating' } },\n"
    "  unconfirmed = param.unconfirmed or 'hold',\n"
    "  remedies = param.prays and { { attempts = 1000, within = 1,\n"
    "    when = function() return true, 'it can not hurt' end,\n"
    "    run = action { name = 'pray', run = function() return true end } } },\n"
    "  settle = 5,\n"
    "}\n";

static enum baton_err read_module(
    void *arg, const char *name, char **text, size_t *len, char *file, size_t file_size,
    struct baton_error *failed)
{
    FILE *f;
    long size;

    (void)arg;
    snprintf(file, file_size, "%s/lua/%s.lua", SOURCE_DIR, name);
    f = fopen(file, "rb");
    if (f == NULL) {
        return baton_fail(failed, BATON_NOT_FOUND, "%s: no such module", file);
    }
    fseek(f, 0, SEEK_END);
    size = ftell(f);
    rewind(f);
    *text = malloc((size_t)size + 1);
    *len = fread(*text, 1, (size_t)size, f);
    fclose(f);
    return BATON_OK;
}

enum baton_err mail_policy_load(
    void *arg, struct world *world, const struct scenario *loaded_for, struct site *of,
    struct policy **out, struct baton_error *failed)
{
    struct policy_source source = {
        .file = "mail.lua", .text = mail_lua, .len = sizeof mail_lua - 1, .read = read_module};

    (void)arg;
    (void)loaded_for;
    return policy_new(&source, of, NULL, world, out, failed);
}

struct site mail_site(const char *group, int n_nodes, bool among_peers)
{
    const char *transport = among_peers ? "peer" : "ssh";

    return (struct site){.group = group,
                         .self = among_peers ? "server01" : NULL,
                         .floating = "10.9.0.100/24",
                         .interface = "eth0",
                         .n_nodes = n_nodes,
                         .node = {
                             {"server01", "10.9.0.1", transport, 1, NULL, 0, 0},
                             {"server02", "10.9.0.2", transport, 2, NULL, 0, 0},
                             {"server03", "10.9.0.3", transport, 3, NULL, 0, 0}}};
}
