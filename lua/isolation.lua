--- Isolation: is the controller itself the one that is cut off?
--
-- A controller that sees nobody should not conclude that everybody is dead. The probe pings the
-- gateway of the configuration from the controller, and where that is silent or missing asks the
-- ping hosts (TCP); the guard lets nothing move while none of them answers.
--
--   probes      = { uplink = isolation.probe { every = 2 }, … }
--   transitions = { { …, when = all(active_unhealthy_for(6), isolation.not_isolated "uplink") } }

local powershell = require "powershell"
local remote     = require "remote"

local isolation = {}

-- No answer. A server without the program says nothing of its network.
local SILENT = { [1] = true }

-- https://learn.microsoft.com/powershell/module/microsoft.powershell.management/test-connection
local REACHED = [[
$there = Test-Connection -ComputerName $args[0] -Count 1 -Quiet
if (-not $there) { exit 1 }]]

local function split(ping_host)
    local host, port = ping_host:match("^%[(.+)%]:(%d+)$")
    if not host then
        host, port = ping_host:match("^([^:]+):(%d+)$")
    end
    return host, tonumber(port)
end

-- Who is asked, with a function each that says whether it answers; made once for a timeout.
local function make_targets(timeout)
    local names, jobs, gateway = {}, {}, nil
    if group.gateway then
        timeout = #group.ping_hosts > 0 and timeout / 2 or timeout -- the others come after it
        gateway = { name = "gateway " .. group.gateway, echo = { host = group.gateway, timeout = timeout } }
    end
    for _, ping_host in ipairs(group.ping_hosts) do
        local host, port = split(ping_host)
        local connect = { host = host, port = port, timeout = timeout }
        names[#names + 1] = "ping host " .. ping_host
        jobs[#jobs + 1] = function()
            local result = tcp(connect)
            -- A refusal is an answer: somebody is there.
            return result.ok or result.refused
        end
    end
    return { gateway = gateway, names = names, jobs = jobs }
end

local function status(asked)
    local gateway = asked.gateway
    if gateway and ping(gateway.echo).ok then
        return true, "answer from " .. gateway.name
    elseif not gateway and #asked.names == 0 then
        return true, "no gateway or ping host is configured to ask"
    end
    local heard, answers = {}, { parallel(table.unpack(asked.jobs)) }
    for i, name in ipairs(asked.names) do
        if answers[i] then
            heard[#heard + 1] = name
        end
    end
    if #heard > 0 then
        table.sort(heard)
        return true, "answer from " .. table.concat(heard, ", ")
    end
    local silent = table.move(asked.names, 1, #asked.names, gateway and 2 or 1, { gateway and gateway.name })
    return false, "no answer from " .. table.concat(silent, ", ")
end

--- Ask the gateway, then all ping hosts at once. True if one answers, false if none does.
---@param timeout number  seconds
---@return boolean
---@return string detail
function isolation.status(timeout)
    return status(make_targets(timeout))
end

--- The probe. It runs once, beside the active node's probes, not for each node. `fall` is 1
--- by default: it must notice a cut before the probes of the nodes do.
---@param spec? { every?: number, timeout?: number, fall?: integer, rise?: integer, on?: string }
function isolation.probe(spec)
    spec = spec or {}
    local timeout = spec.timeout or 1
    -- A little less than the probe's own time, or silence would end as "unknown".
    local asked = make_targets(timeout * 0.8)
    return probe.custom {
        every = spec.every or 2,
        timeout = timeout,
        fall = spec.fall or 1,
        rise = spec.rise or 1,
        on = spec.on or "active",
        pure = true,
        run = function()
            return status(asked)
        end,
    }
end

--- The other way round: does each server reach the gateway itself? Its clients may come by another network
--- than the controller, and only the server sees that their network is down. For `tolerated` of
--- fitness.needs: a gateway that answers no server counts against none of them.
---@param spec { every: number, timeout: number }  seconds
---@return Probe
function isolation.gateway_probe(spec)
    local words = { yes = "it reaches " .. group.gateway, no = "it does not reach gateway " .. group.gateway }
    return probe.custom {
        every = spec.every, timeout = spec.timeout, fall = 2, rise = 1, pure = true,
        run = function(node)
            local fields = { timeout = spec.timeout, asks = "gateway.up" }
            if remote.is_windows(node) then
                return remote.answer(powershell.run(node, fields, REACHED, group.gateway), SILENT, words)
            end
            fields.command = { "ping", "-c", "1", "-W", tostring(math.ceil(spec.timeout / 2)), group.gateway }
            return remote.answer(node:exec(fields), SILENT, words)
        end,
    }
end

-- What was seen of a server while the controller was cut off says nothing about that server. So
-- of its probes that have failed, one must have failed again, by a look that began since.
local function seen_since(active_node, failed, uplink)
    local stale, better
    for _, name in ipairs(failed) do
        local seen = active_node[name]
        if seen.last ~= "failed" then
            better = name
        elseif seen.seen_for + seen.latency <= uplink.since_for then
            return true
        else
            stale = name
        end
    end
    if stale then
        return false, ("the controller may have been cut off until %d s ago: waiting for a new %s probe")
            :format(math.floor(uplink.since_for), stale)
    elseif better then
        return false, ("%s may be well again: the last %s probe did not fail"):format(active_node.name, better)
    end
    return true
end

--- False while the probe of that name says that neither gateway nor ping host answers, and then
--- until the active node has been probed again. A heartbeat (probe.ping) fails sooner than a cut may
--- be noticed: if one is named, gateway or ping host must have answered since it began to fail.
---@param name? string  of the probe in `probes`; "uplink" if missing
---@param heartbeat? { probe: string, fails_in: number }  seconds from its first failure to the last
---@return Guard
function isolation.not_isolated(name, heartbeat)
    name = name or "uplink"
    if group.peers then
        -- Who is cut off can't keep its lease, and is the worse place: no reason to keep the service there.
        return function() return true, "each node looks after itself" end
    end
    local nodes -- asked for once: each time makes a new table
    return function(_, view)
        nodes = nodes or view.nodes
        local active_node = view.active_node
        for i = 1, #nodes do
            local node = nodes[i]
            local uplink = node[name]
            if uplink.failed then
                return false, "the controller may be the one that is cut off: " .. uplink.detail
            end
            local failed = node == active_node and uplink.status == "ok" and node.failed_probes
            if failed and #failed > 0 then
                local fresh, why = seen_since(node, failed, uplink)
                if not fresh then
                    return false, why
                end
                local beat = heartbeat and node[heartbeat.probe]
                if beat and beat.failed and uplink.seen_for > beat.since_for + heartbeat.fails_in then
                    return false, node.name .. " is silent, but the controller may be cut off: waiting for " .. name
                end
            end
        end
        return true, "the controller is not cut off"
    end
end

return isolation
