--- Defines the globals of the library. A policy sees them through policy_loader.lua.
--
-- The policy host runs this file once in the policy's sandbox, before the policy, and passes the table of its C
-- primitives as the argument. The file returns the functions by which the host runs probes, status checks and actions.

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

sleep = core.keep_caller(function(seconds)
    core.wait("sleep", { timeout = seconds })
end)

local remote = require "remote"

-- Returns the arguments of a command. A string is a line for the shell of the node, or of the controller.
local function to_arguments(command, node)
    if type(command) ~= "string" then
        return command
    end
    return node and remote.command_line(command) or { "sh", "-c", command }
end

local function to_exec_request(fields, node)
    if type(fields) == "table" and not getmetatable(fields) and type(fields.command) == "string" then
        fields = require("tables").merge({}, fields)
        fields.command = to_arguments(fields.command, node or fields.node)
    end
    return fields
end

exec = core.keep_caller(function(fields)
    return core.wait("exec", to_exec_request(fields))
end)

for _, kind in ipairs { "http", "tcp", "ping", "ssh", "mail", "address" } do
    _G[kind] = core.keep_caller(function(fields)
        return core.wait(kind, fields)
    end)
end

core.method("exec", core.keep_caller(function(node, fields)
    return core.wait("exec", to_exec_request(fields, node), node)
end))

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

local function reject_result(f, text)
    core.reject_result(core.where(f) .. ": " .. text)
end

-- Normalises a script's result to true, false or nil, a detail and a value. Also accepts the result of a request.
local function normalise_script_result(value, detail, measured)
    if type(value) == "table" and value.ok ~= nil then
        if value.ok then
            return true, value.detail
        elseif value.failed then
            return false, value.detail
        end
        return nil, value.detail
    end
    if value ~= nil and type(value) ~= "boolean" then
        core.reject_result(("a script must return true, false, nil or the result of a request, not a %s")
            :format(type(value)))
    end
    if detail ~= nil and type(detail) ~= "string" then
        detail = tostring(detail)
    end
    return value, detail, measured
end

--- Calls `spec.run` until it neither raises an error nor returns false (or nil with a reason), at most `spec.attempts`
--- times. The result of the last attempt is returned.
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

migrating = false -- set to true by baton-migrate
to_base64, from_base64 = core.to_base64, core.from_base64

--- Returns an action that runs the administrator's programs in hooks/EVENT.d. The action fails if a program fails, or
--- if no program gives a result.
function hook(event)
    local function run_hook_programs(name, node, timeout)
        local facts = {
            GROUP = group.name, EVENT = name, NODE = node.name, ADDRESS = node.address,
            STATE = node.state, EPOCH = tostring(group.epoch),
            ACTIVE_NODE = group.active_node and group.active_node.name or "",
            FLOATING = group.floating or "", INTERFACE = group.interface or "",
            FLOATING_ALL = table.concat(require("tables").list_field(group.addresses, "cidr"), " "),
            SHARE = group.share or "",
        }
        return core.wait("hook", { event = name, facts = facts, timeout = timeout })
    end
    return action {
        name = "hook " .. event,
        deadline = 30,
        run = function(node) return run_hook_programs(event, node, 30) end,
        powers_off = event == "fence",
        -- Many fence scripts cut the power whatever their arguments, so the status query is a separate event.
        is_off = event == "fence" and function(node) return run_hook_programs("fence-status", node, 3) end or nil,
    }
end

-- Probes --------------------------------------------------------------------------------------

local function get_probe_host(p, node)
    if p.via == "floating" then
        return core.site.floating_host
    end
    return p.host or node.address
end

local function build_probe_url(p, host)
    local scheme = p.scheme or "http"
    if host:find(":", 1, true) then
        host = "[" .. host .. "]"
    end
    local port = p.port and (":%d"):format(p.port) or ""
    return ("%s://%s%s%s"):format(scheme, host, port, p.path or "/")
end

local share_script = script_file "linux/share_users.sh" .. "\n" .. script_file "probe/share.sh"

local is_windows = remote.is_windows

local function build_tcp_request(p, node)
    return {
        kind = "tcp", host = get_probe_host(p, node), port = p.port, send = p.send, expect = p.expect,
        greeting = not p.send and p.expect or nil, timeout = p.timeout or 1, response_timeout = p.response_timeout,
    }
end

local function build_ping_request(p, node)
    return { kind = "ping", host = get_probe_host(p, node), timeout = p.timeout or (p.every or 0.1) / 2 }
end

local function build_ssh_request(p, node)
    return { kind = "ssh", node = node.name, timeout = p.timeout or 1, response_timeout = p.response_timeout }
end

local function build_http_request(p, node)
    local host = get_probe_host(p, node)
    return {
        kind = "http", method = p.method, url = p.url or build_probe_url(p, host),
        connect_to = p.url and host or nil, expect = p.expect, match = p.match,
        verify = p.verify, ca_file = p.ca_file, headers = p.headers, secret = p.secret,
        timeout = p.timeout or 1, response_timeout = p.response_timeout,
    }
end

local function build_exec_request(p, node)
    if type(p.command) == "function" then
        return nil
    end
    return {
        kind = "exec", command = to_arguments(p.command, p.where ~= "controller"),
        input = p.input, env = p.env, secrets = p.secrets, query = p.query, per_server = p.per_server,
        node = p.where ~= "controller" and node.name or nil, timeout = p.timeout or 1,
    }
end

local several = #group.addresses > 1

local function run_address_probe(p, node)
    return require("floating_ip").has_addresses(node, p.interface)
end

local function build_address_request(p, node)
    if not (p.address or group.floating) or not (p.interface or group.interface) then
        error("probe.address needs a floating address and its interface, as options or in the configuration", 0)
    end
    if several and not p.address then
        return nil -- run_address_probe makes a request for each floating address
    end
    return {
        kind = "address", op = "present", node = node.name, address = p.address, interface = p.interface,
        timeout = p.timeout or 1,
    }
end

local function build_share_request(p, node)
    local path = p.path or core.site.share
    if not path then
        error("probe.share needs the option path = \"…\", or a share in the configuration", 0)
    end
    if is_windows(node) then
        local request = require("windows").share_request(path, p.timeout or 1)
        request.kind, request.node, request.per_server = "exec", node.name, true
        return request
    end
    local mounted = p.mounted == false and "no" or "yes"
    local command, env = remote.shell_with_timeout((p.timeout or 1) * 0.8, share_script, path, mounted)
    return {
        kind = "exec", node = node.name, query = "share.ok", timeout = p.timeout or 1,
        command = remote.as_root(command), env = env, per_server = true,
    }
end

-- Returns how many seconds the node's clock is ahead of the controller's, and the uncertainty; or nil and an error.
local function measure_clock_offset(node, timeout)
    local before = wall()
    local node_time, why
    if is_windows(node) then
        node_time, why = require("windows").read_clock(node, timeout)
    else
        local result = node:exec { command = { "date", "+%s.%N" }, query = "clock", timeout = timeout,
            per_server = true }
        node_time, why = result.ok and tonumber(result.out:match("^%s*([%d.]+)")), result.detail
    end
    local after = wall()
    if not node_time then
        return nil, why
    end
    return node_time - (before + after) / 2, (after - before) / 2
end

-- Fails if the node's clock disagrees with the controller's, and also with another node's if one answers. This
-- identifies the one wrong clock out of three.
local function run_clock_probe(p, node)
    local max, timeout = p.max_skew or 2, (p.timeout or 1) * 0.9
    local other
    for _, candidate in ipairs(group.nodes) do
        if candidate ~= node and not other then
            other = candidate
        end
    end
    local mine, margin, theirs, their_margin
    parallel(function()
        mine, margin = measure_clock_offset(node, timeout)
    end, other and function()
        theirs, their_margin = measure_clock_offset(other, timeout)
    end or function() end)
    if not mine then
        return nil, "can't read the node's clock: " .. tostring(margin)
    end
    local text = ("%+.3f s relative to the controller"):format(mine)
    local off = math.abs(mine) - margin > max
    if theirs then
        text = text .. (", %+.3f s relative to %s"):format(mine - theirs, other.name)
        if off and math.abs(mine - theirs) - margin - their_margin <= max then
            off = false
            text = text .. "; the controller's own clock is wrong"
        end
    end
    return not off, text, mine
end

local function run_exec_probe(p, node)
    return normalise_script_result(core.wait("exec", {
        command = to_arguments(p.command(node), p.where ~= "controller"),
        input = p.input, env = p.env, secrets = p.secrets, query = p.query, per_server = p.per_server,
        node = p.where ~= "controller" and node or nil, timeout = p.timeout or 1,
    }))
end

local function run_custom_probe(p, node)
    local value, detail, measured = p.run(node)
    if value == nil and core.lacks_return(p.run) or type(value) == "string" or type(value) == "number" then
        reject_result(p.run, ("a probe must return true, false, nil or the result of a request, not %s")
            :format(value and "a " .. type(value) or "nothing"))
    end
    return normalise_script_result(value, detail, measured)
end

local function make_probe_keys(...)
    return { "kind", "role", "tests", "every", "timeout", "fall", "rise", "on", "via", "warn_only", ... }
end

local function define_mail_probe(proto, greeting)
    return {
        keys = make_probe_keys("response_timeout", "port", "tls", "verify", "ca_file", "host", "tripwire"),
            patient = true,
        request = function(p, node)
            return {
                kind = "mail", proto = proto, host = get_probe_host(p, node), port = p.port, tls = p.tls,
                verify = p.verify, ca_file = p.ca_file, timeout = p.timeout or 1, response_timeout = p.response_timeout,
                greeting = p.tls ~= "tls" and greeting or nil,
            }
        end,
    }
end

-- The kinds of probe; add a row for a new kind. core/engine/policy/probes.c reads these fields by name.
--
--   keys       the keys that the probe's table may have
--   request    (probe, node) → a request that is built once and repeated without Lua; nil: `run` is used. Its
--              `greeting` is the service's banner; `baton drill` waits for it, or else only for a connection
--   run        (probe, node) → true, false or nil, a detail, a value. May wait
--   script     `run` calls the policy's own code, which may keep state
--   patient    a service that has accepted the connection may answer late
--   command    the probe runs a command, so it can't keep an idle connection open to detect a crash
--   warning    an exit code that is only a warning. A full share, for example, is full for all nodes
--   frequent   the probe runs ten times a second by default
--   role       what the probe means to the runtime and the engine; see enum group_probe_role
local kinds = {
    tcp     = { keys = make_probe_keys("response_timeout", "port", "send", "expect", "host", "tripwire"),
                request = build_tcp_request, patient = true },
    ping    = { keys = make_probe_keys "host", request = build_ping_request, frequent = true, role = "heartbeat" },
    ssh     = { keys = make_probe_keys "response_timeout", request = build_ssh_request, patient = true,
                role = "login" },
    smtp    = define_mail_probe("smtp", "220"),
    imap    = define_mail_probe("imap", "* "),
    pop3    = define_mail_probe("pop3", "+OK"),
    http    = { keys = make_probe_keys("response_timeout", "path", "port", "scheme", "url", "expect", "match",
        "verify", "ca_file", "headers", "secret", "method", "host"), request = build_http_request, patient = true },
    exec    = { keys = make_probe_keys("command", "where", "query", "input", "env", "secrets", "per_server"),
                request = build_exec_request, run = run_exec_probe },
    address = { keys = make_probe_keys("address", "interface"), request = build_address_request,
        run = run_address_probe },
    share   = { keys = make_probe_keys("path", "mounted"), request = build_share_request, warning = remote.NO_SPACE,
                role = "share" },
    clock   = { keys = make_probe_keys "max_skew", run = run_clock_probe, role = "clock" },
    custom  = { keys = make_probe_keys("run", "pure"), run = run_custom_probe, script = true },
    alert   = { keys = { "kind", "role", "expires", "on", "warn_only" }, role = "alert" },
}

-- Seconds to wait for a slow answer. Mail clients and browsers wait at least as long, so the service still works.
local RESPONSE_TIMEOUT = 30

probe = {}
local kind_names = {}
for name, kind in pairs(kinds) do
    kind_names[#kind_names + 1] = name
    probe[name] = function(fields)
        if kind.patient and type(fields) == "table" then
            fields.response_timeout = fields.response_timeout or RESPONSE_TIMEOUT
        end
        local p = core.make("probe", name, fields)
        if p.role ~= nil and fields.kind == nil then
            core.raise_here(("probe.%s has no key 'role': a probe's constructor gives it its role"):format(name))
        end
        p.role = kind.role
        if p.host or p.via == "floating" then
            p.role = nil -- The probe does not test the node itself.
        end
        return p
    end
end
for name in pairs(require "probes") do
    kind_names[#kind_names + 1] = name
    probe[name] = function(fields)
        require("resource").check_keys("probe." .. name, fields,
            "every, timeout, fall, rise, on, warn_only" .. (({ disk = ", path", neighbour = ", port" })[name] or ""))
        return core.make("probe", name, fields)
    end
end
setmetatable(probe, {
    __index = function(_, name)
        core.raise_here(("there is no probe.%s; there are: %s"):format(tostring(name), table.concat(kind_names, ", ")))
    end,
})

local function build_probe_request(p, node)
    local make = kinds[p.kind].request
    return make and make(p, node)
end

local resources -- the policy's ResourceList

-- For a probe that connects to a port, the host calls this if it gets no connection.
local function run_lua_probe(p, node)
    if kinds[p.kind].patient then
        return require("witness").confirm(resources, p, build_probe_request(p, node), node)
    end
    return kinds[p.kind].run(p, node)
end

-- The fourth result is true if the connection was rejected.
local function run_probe_once(p, node)
    local wanted = build_probe_request(p, node)
    if wanted then
        local result = core.wait(wanted.kind, wanted)
        local ok, detail = normalise_script_result(result)
        return ok, detail, nil, result.refused or result.unreachable
    end
    return run_lua_probe(p, node)
end

-- Actions ---------------------------------------------------------------------------------------

-- Runs an action idempotently. The action is skipped if its `status` is already true; otherwise `status` is polled
-- after `run`, until it is true or the task's deadline passes.
local function run_action(a, node)
    local status = a.status
    if status then
        local reached, why, unreachable = status(node)
        if type(reached) == "table" then
            unreachable = reached.unknown
        end
        reached, why = normalise_script_result(reached, why)
        if reached == true then
            return true, "already done"
        elseif reached == nil and unreachable then
            return nil, why -- the node is unreachable, so do not try the action
        end
    end
    local detail
    if a.run then
        local value, why = a.run(node)
        if value == nil and why ~= nil then
            return nil, why
        end
        if value == nil then
            value = true
        end
        local done, run_detail = normalise_script_result(value, why)
        if not done then
            return false, run_detail or "the action failed without giving a reason"
        end
        detail = run_detail
    end
    while status do
        local reached, why = normalise_script_result(status(node))
        if reached == true then
            return true, why or detail
        end
        core.note("waiting: " .. (why or (reached == nil and "status unknown" or "not done yet")))
        sleep(0.2)
    end
    return true, detail
end

-- Resources -------------------------------------------------------------------------------------

local record_host = {} -- the C primitives of start_record.c
for _, name in ipairs { "read_start_record", "write_start_record", "is_start_record_durable", "hash",
    "digest", "changed", "note" } do
    record_host[name] = core[name]
end

local function load_policy()
    local policy_loader, resource = require "policy_loader", require "resource"
    resource.set_wait_reason, resource.reject_result = core.note, reject_result
    resource.count_invented = core.count_invented
    require "housekeeping"
    require "removal"
    require "witness"
    require "json" -- A function of the policy may require it later.
    return policy_loader.load(core, function(spec)
        resources = require("assembly").complete(spec, { run_probe = run_probe_once, isolate = core.isolate,
            changed = core.changed, record = record_host, find_module = policy_loader.find_module,
            operation_on = core.operation_on, report_sighting = core.report_sighting,
            report_recovery = core.report_recovery, report_shutdown = core.report_shutdown,
            probe_stub = core.probe_stub, confirm_probe = run_lua_probe, keep_off = core.keep_off,
            other_groups_on = core.other_groups_on, has_busy_server = core.has_busy_server })
        return resources
    end)
end

-- Returns the node's status for the engine, after the housekeeping that depends on it. Waits.
local function check_node(node, periodic)
    require("requirements").find_outage(resources)
    require("housekeeping").share_power_state(resources, node)
    local status, why = resources:fetch_node_status(node, periodic)
    require("housekeeping").run(resources, node, status, periodic)
    core.report_sighting(node, 0)
    if not status then
        return nil, why
    end
    return status.runs, status.detail, status.fraction, status.flat
end

-- Set-up ----------------------------------------------------------------------------------------

-- Returns the node argument for a preflight check or set-up step: `node`, or nil if it runs once for the group.
local function get_node_argument(item, node, otherwise)
    if (item.on or otherwise or "group") ~= "group" then
        return node
    end
end

local function normalise_step_result(value, detail, more)
    local result, text = normalise_script_result(value, detail)
    return result, text, more ~= nil and tostring(more) or nil
end

local function run_check(c, node)
    local result, text, advice = normalise_step_result(c.run(get_node_argument(c, node, "each")))
    return result, text, advice or result ~= true and c.advice or nil
end

local function describe_step(s, node)
    local lines = s.plan(get_node_argument(s, node))
    if type(lines) ~= "table" then
        core.reject_result(("the plan function of step %s must return a list of lines, not a %s")
            :format(s.name, type(lines)))
    end
    return true, nil, table.concat(lines, "\n")
end

-- Runs a step of `baton init` or `baton migrate`. A step that returns nothing has succeeded.
local function run_step(s, node)
    local value, detail, memo = s.run(get_node_argument(s, node), core.memo(s, get_node_argument(s, node)))
    if value == nil and detail == nil then
        value = true
    end
    return normalise_step_result(value, detail, memo)
end

local function undo_step(s, node)
    local value, detail = s.undo(get_node_argument(s, node), core.memo(s, get_node_argument(s, node)))
    if value == nil and detail == nil then
        value = true
    end
    return normalise_step_result(value, detail)
end

-- Other globals that policies can use without `require` -------------------------------------------

math.random = core.random
require("duration").record_argument = core.note_seconds

-- `require` can load a module only while the policy is being loaded, so load `windows` now if a node needs it.
for _, node in ipairs(group.nodes) do
    if is_windows(node) then
        require "windows"
        require "windows_commands"
    end
end

-- Functions that the policy host calls --------------------------------------------------------------

return {
    load = load_policy,
    default_health = require("health").default,
    kind = function(p)
        return kinds[p.kind]
    end,
    request = build_probe_request,
    probe = run_lua_probe,
    resource_status = function(index, node) return check_node(node, index == 2) end,
    resource_start = function(i, node, seconds) return resources:start_resource(i, node, seconds) end,
    resource_stop = function(i, node, seconds) return resources:stop_resource(i, node, seconds) end,
    resource_kill = function(i, node, seconds) return resources:kill_resource(i, node, seconds) end,
    sync = function(_, node, seconds) return resources:finish_stop(node, seconds) end,
    arm = function(_, node) return resources.self_fence:arm_before_start(node) end,
    survey = function(_, node, seconds) return require("removal").survey(resources, node, seconds) end,
    remove = function(index, node, seconds) return require("removal").clean(resources, node, index == 2, seconds) end,
    act = run_action,
    status = function(a, node)
        local status = a.is_off or a.status
        if not status then
            return nil, "this fence can't report whether the server is off"
        end
        return normalise_script_result(status(node))
    end,
    check = run_check,
    step_status = function(s, node)
        return normalise_step_result(s.status(get_node_argument(s, node), core.memo(s, get_node_argument(s, node))))
    end,
    step_plan = describe_step,
    step_run = run_step,
    step_undo = undo_step,
    generic = function(spec)
        return require("preflight").make_checks(spec,
            { clock = run_clock_probe, run_probe = run_probe_once, list = resources })
    end,
}
