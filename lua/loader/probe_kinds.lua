--- The basic kinds of probe, such as `probe.tcp`: their keys, roles and requests. probes.lua builds on them.

local floating_ip   = require "floating_ip"
local mail_address  = require "mail_address"
local remote        = require "remote"
local replies       = require "replies"
local script_values = require "script_values"

local probe_kinds = {}

local core -- the host's primitives

local function get_probe_host(p, node)
    if p.via == "floating" then
        return floating_ip.in_use[1].ip
    end
    return p.host or node.address
end

local function build_probe_url(p, host)
    local scheme = p.scheme or "http"
    if host:find(":", 1, true) then
        host = "[" .. host .. "]"
    end
    if p.port then
        host = ("%s:%d"):format(host, p.port)
    end
    return ("%s://%s%s"):format(scheme, host, p.path or "/")
end

--- Returns true if a path or URL is the page `/` of a site.
---@param page string
---@return boolean
function probe_kinds.is_root(page)
    return page == "/" or page:find "^https?://[^/?]+/?$" ~= nil
end

-- Removes comment lines, blank lines and indentation, which would cost the node time in each run of a frequent probe.
local function compact_script(script)
    local lines = {}
    for line in script:gmatch "[^\n ][^\n]*" do
        if not line:find "^# " then
            table.insert(lines, line .. "\n")
        end
    end
    return table.concat(lines)
end

local share_script = compact_script(script_file "linux/mounts.sh" .. "\n" .. script_file "linux/share_users.sh" .. "\n"
    .. script_file "probe/share.sh")

local function build_tcp_request(p, node)
    local request = {
        kind = "tcp", host = get_probe_host(p, node), port = p.port, send = p.send, expect = p.expect,
        timeout = p.timeout or 1, response_timeout = p.response_timeout,
    }
    if not p.send then
        request.greeting = p.expect
    end
    return request
end

local function build_ping_request(p, node)
    local every = p.every or 0.1
    return { kind = "ping", host = get_probe_host(p, node), timeout = p.timeout or every / 2 }
end

local function build_ssh_request(p, node)
    return { kind = "ssh", node = node.name, timeout = p.timeout or 1, response_timeout = p.response_timeout }
end

-- The changes that a policy has made to the probe of a `page` may give it the meaning of any other probe.
local function is_site_probe(p)
    local has_own_request = p.method or p.headers or p.secret
    local has_own_verdict = p.expect or p.match or p.verify ~= false
    if not p.site or has_own_request or has_own_verdict then
        return false
    end
    return probe_kinds.is_root(p.url or p.path or "/")
end

local function build_http_request(p, node)
    local host = get_probe_host(p, node)
    return {
        kind = "http", method = p.method, url = p.url or build_probe_url(p, host),
        connect_to = p.url and host, expect = p.expect, match = p.match, is_site = is_site_probe(p),
        verify = p.verify, ca_file = p.ca_file, headers = p.headers, secret = p.secret,
        timeout = p.timeout or 1, response_timeout = p.response_timeout,
    }
end

local function build_command_request(p, node, command)
    local request = {
        kind = "exec", input = p.input, env = p.env, secrets = p.secrets, query = p.query, per_server = p.per_server,
        timeout = p.timeout or 1,
    }
    if p.where ~= "controller" then
        request.node = node.name
    end
    if type(command) == "string" then
        request.summary = command
    end
    request.command = script_values.to_arguments(command, request.node)
    return request
end

local function build_exec_request(p, node)
    if type(p.command) == "function" then
        return nil
    end
    return build_command_request(p, node, p.command)
end

local has_several_addresses = #group.addresses > 1

local function run_address_probe(p, node)
    return floating_ip.has_addresses(node, p.interface)
end

local function build_address_request(p, node)
    if not (p.address or group.floating) then
        error("probe.address needs a floating address, as an option or in the configuration", 0)
    end
    if has_several_addresses and not p.address then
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
    elseif p.mounted ~= nil and type(p.mounted) ~= "boolean" then
        error("probe.share: mounted must be true or false, not a " .. type(p.mounted), 0)
    end
    if remote.is_windows(node) then
        local request = require("windows").share_request(path, p.timeout or 1)
        request.kind = "exec"
        request.node = node.name
        request.per_server = true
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
    if remote.is_windows(node) then
        node_time, why = require("windows").read_clock(node, timeout)
    else
        local result = node:exec { command = { "date", "+%s.%N" }, query = "clock", timeout = timeout,
            per_server = true }
        node_time = result.ok and tonumber(result.out:match("^%s*([%d.]+)"))
        why = result.detail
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
    local max = p.max_skew or 2
    local timeout = (p.timeout or 1) * 0.9
    local other
    for _, candidate in ipairs(group.nodes) do
        if candidate ~= node and not other then
            other = candidate
        end
    end
    local mine, margin, theirs, their_margin
    parallel(function()
        mine, margin = measure_clock_offset(node, timeout)
    end, function()
        if other then
            theirs, their_margin = measure_clock_offset(other, timeout)
        end
    end)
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
    local request = build_command_request(p, node, p.command(node))
    local result = core.wait("exec", request)
    local ok, reply = replies.judge(p, request, result)
    return ok, result.detail, nil, reply
end

local function run_custom_probe(p, node)
    local value, detail, measured, reply = p.run(node)
    if value == true and type(detail) == "string" then
        return true, detail, measured, reply == "warning" and reply or nil
    end
    local rule = "a probe must return true, false, nil or the result of a request"
    if value == nil and core.lacks_return(p.run) then
        script_values.reject_result(p.run, rule .. ", not nothing")
    elseif type(value) == "string" or type(value) == "number" then
        script_values.reject_result(p.run, rule .. ", not a " .. type(value))
    end
    return script_values.normalise(value, detail, measured)
end

local function make_probe_keys(...)
    return { "every", "timeout", "fall", "rise", "on", "via", "warn_only", "start_period", ... }
end

local function define_mail_probe(proto, greeting, ...)
    return {
        keys = make_probe_keys("response_timeout", "port", "tls", "verify", "ca_file", "host", "tripwire",
            "quiet_every", "replies", ...),
        patient = true,
        request = function(p, node)
            return {
                kind = "mail", proto = proto, host = get_probe_host(p, node), port = p.port, tls = p.tls,
                verify = p.verify, ca_file = p.ca_file, timeout = p.timeout or 1, response_timeout = p.response_timeout,
                greeting = p.tls ~= "tls" and greeting or nil,
                recipient = mail_address.complete(p.recipient, get_probe_host(p, node)),
            }
        end,
    }
end

-- The kinds of probe; add a row for a new kind. core/engine/policy/definition/probes.c reads these fields by name.
--
--   keys       the keys that the probe's table may have
--   request    (probe, node) → a request that is built once and repeated without Lua; nil: `run` is used. Its
--              `greeting` is the service's banner; `baton drill` waits for it, or else only for a connection
--   run        (probe, node) → true, false or nil, a detail, a value, a reply. May wait
--   script     `run` calls the policy's own code, which may keep state
--   patient    a service that has accepted the connection may answer late
--   frequent   the probe runs ten times a second by default
--   role       what the probe means to the runtime and the engine; see enum group_probe_role
local kinds = {
    tcp     = { keys = make_probe_keys("response_timeout", "port", "send", "expect", "host", "tripwire",
        "quiet_every"), request = build_tcp_request, patient = true },
    ping    = { keys = make_probe_keys "host", request = build_ping_request, frequent = true, role = "heartbeat" },
    ssh     = { keys = make_probe_keys "response_timeout", request = build_ssh_request, patient = true,
                role = "login" },
    smtp    = define_mail_probe("smtp", "220", "recipient"),
    imap    = define_mail_probe("imap", "* "),
    pop3    = define_mail_probe("pop3", "+OK"),
    http    = { keys = make_probe_keys("response_timeout", "path", "port", "scheme", "url", "expect", "match",
        "verify", "ca_file", "headers", "secret", "method", "host", "site", "replies"), request = build_http_request,
        patient = true },
    exec    = { keys = make_probe_keys("command", "where", "query", "input", "env", "secrets", "per_server", "replies"),
                request = build_exec_request, run = run_exec_probe },
    address = { keys = make_probe_keys("address", "interface"), request = build_address_request,
        run = run_address_probe },
    share   = { keys = make_probe_keys("path", "mounted"), request = build_share_request, role = "share" },
    clock   = { keys = make_probe_keys "max_skew", run = run_clock_probe, role = "clock" },
    custom  = { keys = make_probe_keys("run", "pure", "quiet_every"), run = run_custom_probe, script = true },
    alert   = { keys = { "expires", "on", "warn_only" }, role = "alert" },
}

--- Passes the host's primitives to this module, and returns the kinds by name.
function probe_kinds.bind(primitives)
    core = primitives
    return kinds
end

return probe_kinds
