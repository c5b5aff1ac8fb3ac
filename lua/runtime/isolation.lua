--- Detects whether the controller itself is cut off from the network.
---
--- A controller that reaches no node must not conclude that all nodes are dead. The probe pings the configured gateway
--- from the controller; if that fails or there is none, it connects to the ping hosts by TCP. The guard prevents moves
--- while none of them answers.

local remote = require "remote"

local isolation = {}

local ANSWER_WAIT = 10 -- seconds that a silent server gets to answer after the controller's network has returned

-- The exit code of ping for "no reply". Other codes, as for a missing program, leave the result unknown.
local NO_REPLY = { [1] = true }

-- https://learn.microsoft.com/powershell/module/microsoft.powershell.management/test-connection
local WINDOWS_PING = [[
$there = Test-Connection -ComputerName $args[0] -Count 1 -Quiet
if (-not $there) { exit 1 }]]

local function split_host_port(ping_host)
    local host, port = ping_host:match("^%[(.+)%]:(%d+)$")
    if not host then
        host, port = ping_host:match("^([^:]+):(%d+)$")
    end
    return host, tonumber(port)
end

-- Returns the ping request for the gateway, and a function for each ping host that returns whether it answers.
local function prepare_pings(timeout)
    local names, jobs = {}, {}
    local gateway
    if group.gateway then
        if #group.ping_hosts > 0 then
            timeout = timeout / 2 -- leave time for the ping hosts
        end
        gateway = { name = "gateway " .. group.gateway, echo = { host = group.gateway, timeout = timeout } }
    end
    for _, ping_host in ipairs(group.ping_hosts) do
        local host, port = split_host_port(ping_host)
        local connect = { host = host, port = port, timeout = timeout }
        names[#names + 1] = "ping host " .. ping_host
        jobs[#jobs + 1] = function()
            local result = tcp(connect)
            -- A refused connection proves that the host is reachable.
            return result.ok or result.refused
        end
    end
    return { gateway = gateway, names = names, jobs = jobs }
end

-- Pings the gateway and, if that fails, connects to all ping hosts. Returns true if any answers, or none is configured.
local function ping_targets(targets)
    local gateway = targets.gateway
    if gateway and ping(gateway.echo).ok then
        return true, "answer from " .. gateway.name
    elseif not gateway and #targets.names == 0 then
        return true, "no gateway or ping host is configured"
    end
    local answers = { parallel(table.unpack(targets.jobs)) }
    local reached = {}
    for i, name in ipairs(targets.names) do
        if answers[i] then
            reached[#reached + 1] = name
        end
    end
    if #reached > 0 then
        table.sort(reached)
        return true, "answer from " .. table.concat(reached, ", ")
    end
    local tried = { table.unpack(targets.names) }
    if gateway then
        table.insert(tried, 1, gateway.name)
    end
    return false, "no answer from " .. table.concat(tried, ", ")
end

--- Returns a probe of the controller's network. By default it runs once per interval, as a probe of the active node,
--- and `fall` is 1, so that it detects a network failure before the probes of the nodes do.
---@param spec? { every?: number, timeout?: number, fall?: integer, rise?: integer, on?: string }
---   defaults: every = 2, timeout = 1 (seconds), fall = 1, rise = 1, on = "active"
---@return Probe
function isolation.probe(spec)
    spec = spec or {}
    local timeout = spec.timeout or 1
    -- Use less than the probe's timeout, or a missing reply would give "unknown" instead of "failed".
    local targets = prepare_pings(timeout * 0.8)
    return probe.custom {
        every = spec.every or 2,
        timeout = timeout,
        fall = spec.fall or 1,
        rise = spec.rise or 1,
        on = spec.on or "active",
        pure = true,
        run = function()
            return ping_targets(targets)
        end,
    }
end

--- Returns a probe that pings the gateway from each server. Clients may use another network than the controller, and
--- only the server can detect its failure.
---@param spec { every: number, timeout: number }  seconds
---@return Probe
function isolation.gateway_probe(spec)
    local words = { yes = "reply from gateway " .. group.gateway, no = "no reply from gateway " .. group.gateway }
    return probe.custom {
        every = spec.every, timeout = spec.timeout, fall = 2, rise = 1, pure = true,
        run = function(node)
            local fields = { timeout = spec.timeout, query = "gateway.up", per_server = true }
            if remote.is_windows(node) then
                local result = require("powershell").run(node, fields, WINDOWS_PING, group.gateway)
                return remote.to_yes_no(result, NO_REPLY, words)
            end
            fields.command = { "ping", "-c", "1", "-W", tostring(math.ceil(spec.timeout / 2)), group.gateway }
            return remote.to_yes_no(node:exec(fields), NO_REPLY, words)
        end,
    }
end

-- Returns true if a failed probe of the active node has failed again in a run that began after the controller's network
-- came back. Results from the time when the controller was cut off prove nothing.
local function has_failed_again(active_node, failed, uplink)
    local stale, recovered
    for _, name in ipairs(failed) do
        local seen = active_node[name]
        if seen.last ~= "failed" then
            recovered = name
        elseif seen.seen_for + seen.latency <= uplink.since_for then
            return true
        else
            stale = name
        end
    end
    if stale then
        return false, ("the controller may have been cut off until %d s ago: waiting for a new %s probe")
            :format(math.floor(uplink.since_for), stale)
    elseif recovered then
        return false, ("%s may have recovered: the last %s probe did not fail"):format(active_node.name, recovered)
    end
    return true
end

-- Returns true if the failures of the active node date from a time at which the controller's network worked.
local function are_failures_credible(active_node, name, heartbeat)
    local uplink = active_node[name]
    local failed = active_node.failed_probes
    if uplink.status ~= "ok" then
        return true
    elseif #failed == 0 then
        -- A probe passes if another node reaches the service, but the server counts as silent until it answers Baton.
        if active_node.silent and uplink.since_for < ANSWER_WAIT then
            return false, ("the controller may have been cut off: waiting for %s to answer"):format(active_node.name)
        end
        return true
    end
    local is_fresh, why = has_failed_again(active_node, failed, uplink)
    if not is_fresh then
        return false, why
    end
    if heartbeat and active_node[heartbeat.probe].failed then
        local lost_for = active_node[heartbeat.probe].since_for + heartbeat.fails_in
        if uplink.seen_for > lost_for then
            return false, ("%s does not answer, but the controller may be cut off: waiting for %s")
                :format(active_node.name, name)
        end
    end
    return true
end

--- Returns a guard that is false while neither the gateway nor a ping host answers, and afterwards until the active
--- node has been probed again. A heartbeat (probe.ping) can fail before the isolation is detected, so with `heartbeat`
--- the gateway or a ping host must also have answered since the heartbeat began to fail.
---@param name? string  the name of the isolation.probe in `probes` (default: "uplink")
---@param heartbeat? { probe: string, fails_in: number }  the ping probe's name, and the seconds that it takes to fail
---@return Guard
function isolation.not_isolated(name, heartbeat)
    name = name or "uplink"
    local nodes -- cached, because each read of view.nodes allocates a table
    return function(_, view)
        nodes = nodes or view.nodes
        for _, node in ipairs(nodes) do
            if node[name].failed then
                return false, "the controller may be the one that is cut off: " .. node[name].detail
            end
        end
        if view.active_node then
            local is_credible, why = are_failures_credible(view.active_node, name, heartbeat)
            if not is_credible then
                return false, why
            end
        end
        return true, "the controller is not cut off"
    end
end

return isolation
