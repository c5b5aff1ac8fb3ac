--- What the host loads first: the names that policies and modules see.
--
-- The host runs this file once in the policy's own closed environment, with the table of
-- its primitives as the argument, and takes from it the functions that carry out probes,
-- looks and actions.

local core = ...

-- The group -----------------------------------------------------------------------------

group = core.group
param = {}
for name, value in pairs(core.site.params) do
    if value == "true" or value == "false" then
        param[name] = value == "true"
    else
        param[name] = tonumber(value) or value
    end
end

-- Calls that wait -------------------------------------------------------------------------

function sleep(seconds)
    core.wait("sleep", { timeout = seconds })
end

function exec(fields)
    return core.wait("exec", fields)
end

function http(fields)
    return core.wait("http", fields)
end

function tcp(fields)
    return core.wait("tcp", fields)
end

function ping(fields)
    return core.wait("ping", fields)
end

function ssh(fields)
    return core.wait("ssh", fields)
end

function mail(fields)
    return core.wait("mail", fields)
end

--- Add, delete, announce the floating address on a node, or ask whether it is there.
function address(fields)
    return core.wait("address", fields)
end

core.method("exec", function(node, fields)
    return core.wait("exec", fields, node)
end)

parallel, deadline = core.parallel, core.deadline
now, wall, random = core.now, core.wall, core.random

function log(level, text)
    if text == nil then
        level, text = "info", level
    end
    core.log(level, tostring(text))
end

function secret(name)
    if not core.secret_exists(name) then
        error(("the configuration has no secret %q"):format(name), 2)
    end
    return name
end

-- What a script may answer: true, false or nil with a reason, or the result of a request.
local function answer(value, detail, measured)
    if type(value) == "table" and value.ok ~= nil then
        if value.ok then
            return true, value.detail
        elseif value.failed then
            return false, value.detail
        end
        return nil, value.detail
    end
    if value ~= nil and type(value) ~= "boolean" then
        core.raise(("an answer is true, false, nil or a result, not a %s"):format(type(value)))
    end
    if detail ~= nil and type(detail) ~= "string" then
        detail = tostring(detail)
    end
    return value, detail, measured
end

--- Run `run` until it succeeds: does not raise and does not return false (or nil with a
--- reason). The last try decides.
function retry(spec)
    local attempts, pause = spec.attempts or 3, spec.pause or 1
    for i = 1, attempts do
        local broken = false
        local results = table.pack(xpcall(spec.run, function(why)
            broken = not core.deliberate()
            return why
        end))
        if not results[1] and broken then
            core.raise(results[2])
        elseif not results[1] and i == attempts then
            error(results[2], 0)
        end
        local value = results[2]
        local failed = value == false or value == nil and results[3] ~= nil
            or type(value) == "table" and value.ok == false
        if results[1] and (not failed or i == attempts) then
            return table.unpack(results, 2, results.n)
        end
        sleep(pause)
    end
end

-- Objects -----------------------------------------------------------------------------------

function action(fields)
    return core.make("action", nil, fields)
end

function check(fields)
    return core.make("check", nil, fields)
end

function step(fields)
    return core.make("step", nil, fields)
end

migrating = false -- baton-migrate sets it
to_base64, from_base64 = core.to_base64, core.from_base64

local function all_addresses()
    local list = {}
    for i, one in ipairs(group.addresses) do
        list[i] = one.cidr
    end
    return table.concat(list, " ")
end

--- The administrator's own programs in hooks/EVENT.d, as an action. It fails when one of
--- them says no, or none could say.
function hook(event)
    local function run(name, node, timeout)
        local facts = {
            GROUP = group.name, EVENT = name, NODE = node.name, ADDRESS = node.address,
            STATE = node.state, EPOCH = tostring(group.epoch),
            ACTIVE_NODE = group.active_node and group.active_node.name or "",
            FLOATING = group.floating or "", INTERFACE = group.interface or "",
            FLOATING_ALL = all_addresses(), SHARE = group.share or "",
        }
        return core.wait("hook", { event = name, facts = facts, timeout = timeout })
    end
    return action {
        name = "hook " .. event,
        deadline = 30,
        run = function(node) return run(event, node, 30) end,
        -- Many a fence cuts the power whatever it is asked: its status is an event of its own.
        is_off = event == "fence" and function(node) return run("fence-status", node, 3) end or nil,
    }
end

-- Probes --------------------------------------------------------------------------------------

local function host_of(p, node)
    if p.via == "floating" then
        return core.site.floating_host
    end
    return p.host or node.address
end

local function url_of(p, host)
    local scheme = p.scheme or "http"
    if host:find(":", 1, true) then
        host = "[" .. host .. "]"
    end
    local port = p.port and (":%d"):format(p.port) or ""
    return ("%s://%s%s%s"):format(scheme, host, port, p.path or "/")
end

local share_script = script_file "probe/share.sh"

local remote = require "remote"
local is_windows = remote.is_windows

-- Loaded if a node is a Windows one, and only then.
local function windows()
    return require "windows"
end

local function tcp_request(p, node)
    return {
        kind = "tcp", host = host_of(p, node), port = p.port, send = p.send, expect = p.expect,
        greeting = not p.send and p.expect or nil, timeout = p.timeout or 1, patience = p.patience,
    }
end

local function ping_request(p, node)
    return { kind = "ping", host = host_of(p, node), timeout = p.timeout or (p.every or 0.1) / 2 }
end

local function ssh_request(p, node)
    return { kind = "ssh", node = node.name, timeout = p.timeout or 1, patience = p.patience }
end

local function http_request(p, node)
    local host = host_of(p, node)
    return {
        kind = "http", method = p.method, url = p.url or url_of(p, host),
        connect_to = p.url and host or nil, expect = p.expect, match = p.match,
        verify = p.verify, ca_file = p.ca_file, headers = p.headers, secret = p.secret,
        timeout = p.timeout or 1, patience = p.patience,
    }
end

local function exec_request(p, node)
    if type(p.command) == "function" then
        return nil
    end
    return {
        kind = "exec", command = p.command, input = p.input, env = p.env, secrets = p.secrets, asks = p.asks,
        node = p.where ~= "controller" and node.name or nil, timeout = p.timeout or 1,
    }
end

local several = #group.addresses > 1

-- Several addresses take a request each, which the module floating_ip makes.
local function asks_several(p)
    return several and p.kind == "address" and not p.address
end

local function address_probe(p, node)
    return require("floating_ip").has_all(node, p.interface)
end

local function address_request(p, node)
    if not (p.address or group.floating) or not (p.interface or group.interface) then
        error("probe.address wants a floating address and its interface, or both in the configuration", 0)
    end
    if asks_several(p) then
        return nil
    end
    return {
        kind = "address", op = "present", node = node.name, address = p.address, interface = p.interface,
        timeout = p.timeout or 1,
    }
end

local function share_request(p, node)
    local path = p.path or core.site.share
    if not path then
        error("probe.share wants path = \"…\", or a share in the configuration", 0)
    end
    if is_windows(node) then
        local request = windows().share_request(path, p.timeout or 1)
        request.kind, request.node = "exec", node.name
        return request
    end
    local mounted = p.mounted == false and "no" or "yes"
    local command, env = remote.bounded((p.timeout or 1) * 0.8, share_script, path, mounted)
    return {
        kind = "exec", node = node.name, asks = "share.ok", timeout = p.timeout or 1,
        command = remote.as_root(command), env = env,
    }
end

-- How far a node's clock is ahead of the controller's, and how sure that is.
local function clock_offset(node, timeout)
    local before = wall()
    local there, why
    if is_windows(node) then
        there, why = windows().clock(node, timeout)
    else
        local result = core.wait("exec", { command = { "date", "+%s.%N" }, asks = "clock", timeout = timeout }, node)
        there, why = result.ok and tonumber(result.out:match("^%s*([%d.]+)")), result.detail
    end
    local after = wall()
    if not there then
        return nil, why
    end
    return there - (before + after) / 2, (after - before) / 2
end

-- A node's clock is wrong when it disagrees with the controller's and with that of another
-- node (or no other node answers): one wrong clock out of three is found.
local function clock_probe(p, node)
    local max, timeout = p.max_skew or 2, (p.timeout or 1) * 0.9
    local other
    for _, candidate in ipairs(group.nodes) do
        if candidate ~= node and candidate.transport ~= "peer" and not other then
            other = candidate
        end
    end
    local mine, sure, theirs, sure_of_theirs
    parallel(function()
        mine, sure = clock_offset(node, timeout)
    end, other and function()
        theirs, sure_of_theirs = clock_offset(other, timeout)
    end or function() end)
    if not mine then
        return nil, "can't ask for the time: " .. tostring(sure)
    end
    local words = ("%+.3f s against the controller"):format(mine)
    local off = math.abs(mine) - sure > max
    if theirs then
        words = words .. (", %+.3f s against %s"):format(mine - theirs, other.name)
        if off and math.abs(mine - theirs) - sure - sure_of_theirs <= max then
            off = false
            words = words .. "; the controller's own clock is off"
        end
    end
    return not off, words, mine
end

local function exec_probe(p, node)
    return answer(core.wait("exec", {
        command = p.command(node), input = p.input, env = p.env, secrets = p.secrets, asks = p.asks,
        node = p.where ~= "controller" and node or nil, timeout = p.timeout or 1,
    }))
end

local function custom_probe(p, node)
    return answer(p.run(node))
end

local function takes(...)
    return { "kind", "every", "timeout", "fall", "rise", "on", "via", ... }
end

local function mail_kind(proto, greeting)
    return {
        keys = takes("patience", "port", "tls", "verify", "ca_file", "host", "tripwire"), patient = true,
        request = function(p, node)
            return {
                kind = "mail", proto = proto, host = host_of(p, node), port = p.port, tls = p.tls,
                verify = p.verify, ca_file = p.ca_file, timeout = p.timeout or 1, patience = p.patience,
                greeting = p.tls ~= "tls" and greeting or nil,
            }
        end,
    }
end

-- The kinds of probe: a new one is a row here. The host reads these fields by name (core/engine/policy/probes.c).
--
--   keys       what its table may have
--   request    (probe, node) → what is asked, made once and repeated without Lua; nil: `run` asks. Its `greeting`
--              is what the service says unasked: a drill waits for that, else for the connection alone
--   run        (probe, node) → true, false or nil, a detail, a value. May wait
--   script     `run` runs the policy's own code, which may have a memory
--   patient    a service that has taken the connection may answer late
--   command    it has no connection that a tripwire could hold
--   heartbeat  it says whether the server is there at all
--   external   Baton does not make it: a monitoring system says it
local kinds = {
    tcp     = { keys = takes("patience", "port", "send", "expect", "host", "tripwire"), request = tcp_request,
                patient = true },
    ping    = { keys = takes "host", request = ping_request, heartbeat = true },
    ssh     = { keys = takes "patience", request = ssh_request, patient = true },
    smtp    = mail_kind("smtp", "220"),
    imap    = mail_kind("imap", "* "),
    pop3    = mail_kind("pop3", "+OK"),
    http    = { keys = takes("patience", "path", "port", "scheme", "url", "expect", "match", "verify", "ca_file",
                "headers", "secret", "method", "host"), request = http_request, patient = true },
    exec    = { keys = takes("command", "where", "asks", "input", "env", "secrets", "tripwire"),
                request = exec_request, run = exec_probe, command = true },
    address = { keys = takes("address", "interface"), request = address_request, run = address_probe },
    share   = { keys = takes("path", "mounted"), request = share_request },
    clock   = { keys = takes "max_skew", run = clock_probe },
    custom  = { keys = takes("run", "pure"), run = custom_probe, script = true },
    alert   = { keys = { "kind", "expires", "on" }, external = true },
}

-- Mail programs and browsers wait for half a minute and longer: a slow answer is no dead service.
local PATIENCE = 30

probe = {}
local kind_names = {}
for name, kind in pairs(kinds) do
    kind_names[#kind_names + 1] = name
    probe[name] = function(fields)
        if kind.patient and type(fields) == "table" then
            fields.patience = fields.patience or PATIENCE
        end
        return core.make("probe", name, fields)
    end
end
setmetatable(probe, {
    __index = function(_, name)
        error(("there is no probe.%s; there are: %s"):format(tostring(name), table.concat(kind_names, ", ")), 2)
    end,
})

local function request_of(p, node)
    local make = kinds[p.kind].request
    return make and make(p, node)
end

local function run_probe(p, node)
    return kinds[p.kind].run(p, node)
end

local function ask(p, node)
    local wanted = request_of(p, node)
    if wanted then
        return answer(core.wait(wanted.kind, wanted))
    end
    return run_probe(p, node)
end

-- Actions ---------------------------------------------------------------------------------------

-- An action is safe to run twice: it is skipped if its `status` sees the goal, and otherwise polled until then.
-- The task's deadline ends the polling.
local function act(a, node)
    local status = a.status
    if status then
        local there, why, unasked = status(node)
        if type(there) == "table" then
            unasked = there.unknown
        end
        there, why = answer(there, why)
        if there == true then
            return true, "already done"
        elseif there == nil and unasked then
            return nil, why -- who can't be asked what is can't be told what to do
        end
    end
    local detail
    if a.run then
        local value, why = a.run(node)
        if value == nil and why ~= nil then
            return nil, why -- the node could not even be asked
        end
        if value == nil then
            value = true
        end
        local done, said = answer(value, why)
        if not done then
            return false, said or "it failed without saying why"
        end
        detail = said
    end
    while status do
        local there, why = answer(status(node))
        if there == true then
            return true, why or detail
        end
        core.note("waits: " .. (why or (there == nil and "can't say" or "not done yet")))
        sleep(0.2)
    end
    return true, detail
end

-- Resources -------------------------------------------------------------------------------------

local resources -- the policy's ResourceList

local POLICY_KEYS = { "resources", "requires", "probes", "warn_only", "health", "remediation", "transitions", "fence",
    "alerts", "settings", "defaults", "settle", "status_every", "status_deadline", "status_fall", "checks",
    "cluster", "init", "migrate", "clean" }

-- What to write instead of a key that a policy does not have.
local ADVICE = {
    start    = "list what is started in resources",
    stop     = "list what is stopped in resources",
    serving  = "each item of resources has its own status",
    verify   = "give the resource a port or a probe, which its start waits for",
    own      = "give these probes to their resource",
    needed   = "list these probes in requires",
    controls = "list what is started in resources",
    healthy  = "write health",
    remediations = "write remediation",
}

local function check_keys(spec)
    local known = {}
    for _, key in ipairs(POLICY_KEYS) do
        known[key] = true
    end
    for key in pairs(spec) do
        if ADVICE[key] then
            core.refuse(spec, ("policy has no key '%s': %s; see baton-policy(7)"):format(key, ADVICE[key]))
        elseif not known[key] then
            core.refuse(spec, ("policy has no key '%s'; there are: %s"):format(key, table.concat(POLICY_KEYS, ", ")))
        end
    end
end

local record_host = {} -- the primitives of start_record.lua
for name in ("read_start_record write_start_record is_start_record_durable ssh_user hash digest changed note"
    .. " operation_on extend_time_budget"):gmatch "%S+" do
    record_host[name] = core[name]
end

function policy(fields)
    local spec = core.make("policy", nil, fields)
    check_keys(spec)
    require("resource").note = core.note
    local ok, list = pcall(require("defaults").complete, spec,
        { ask = ask, changed = core.changed, record = record_host })
    if not ok and type(list) == "string" and not list:find "^[^:]+:%d+: " then
        core.refuse(spec, list)
    elseif not ok then
        error(list, 0)
    end
    resources = list
    spec.completed = true
    return spec
end

-- Set-up ----------------------------------------------------------------------------------------

-- The node that it is for; none where it is for the group.
local function its(item, node, otherwise)
    if (item.on or otherwise) ~= "group" then
        return node
    end
end

local function its_step(s, node)
    return its(s, node, "group")
end

local function step_answer(value, detail, more)
    local result, words = answer(value, detail)
    return result, words, more ~= nil and tostring(more) or nil
end

local function run_check(c, node)
    local result, words, advice = step_answer(c.run(its(c, node, "each")))
    return result, words, advice or result ~= true and c.advice or nil
end

local function plan_step(s, node)
    local lines = s.plan(its_step(s, node))
    if type(lines) ~= "table" then
        core.raise(("plan of step %s wants a list of lines, not a %s"):format(s.name, type(lines)))
    end
    return true, nil, table.concat(lines, "\n")
end

-- A step of no return value has done what it should.
local function run_step(s, node)
    local value, detail, memo = s.run(its_step(s, node), core.memo(s, its_step(s, node)))
    if value == nil and detail == nil then
        value = true
    end
    return step_answer(value, detail, memo)
end

local function undo_step(s, node)
    local value, detail = s.undo(its_step(s, node), core.memo(s, its_step(s, node)))
    if value == nil and detail == nil then
        value = true
    end
    return step_answer(value, detail)
end

-- What else policies see without `require` --------------------------------------------------------

math.random = core.random
require("duration").note = core.note_seconds
for _, module in ipairs { "guards", "damping" } do
    for name, value in pairs(require(module)) do
        _G[name] = value
    end
end

-- Modules are loaded now or never.
for _, node in ipairs(group.nodes) do
    if is_windows(node) then
        require "windows"
    end
end

-- What the host calls -------------------------------------------------------------------------------

return {
    kind = function(p)
        return kinds[p.kind]
    end,
    request = request_of,
    probe = run_probe,
    resource_status = function(index, node) return resources:status(node, index == 2) end,
    resource_start = function(i, node, seconds) return resources:start(i, node, seconds) end,
    resource_stop = function(i, node, seconds) return resources:stop(i, node, seconds) end,
    resource_kill = function(i, node, seconds) return resources:kill(i, node, seconds) end,
    stop_list = function(node) return resources:stop_list(node) end,
    sync = function(_, node, seconds) return resources:sync(node, seconds) end,
        arm = function(_, node) return resources.self_fence:prepare_start(node) end,
    act = act,
    status = function(a, node)
        local status = a.is_off or a.status
        if not status then
            return nil, "this fence can't say whether the server is off"
        end
        return answer(status(node))
    end,
    check = run_check,
    step_status = function(s, node)
        return step_answer(s.status(its_step(s, node), core.memo(s, its_step(s, node))))
    end,
    step_plan = plan_step,
    step_run = run_step,
    step_undo = undo_step,
    generic = function(spec)
        return require("preflight").checks(spec,
            { clock = clock_probe, ask = ask, digest = core.digest(), list = resources })
    end,
}
