--- Builds a policy's `health` function, which decides whether a node may serve, from a list of probes.
---
--- All probes are evaluated, so that the reason lists every problem, and an unknown probe never hides a failed one.

local assembled = require "assembled"
local tables    = require "tables"

local health = {}

local function describe_probe_problem(name, observed)
    local status = observed.failed and "failed" or "is unknown"
    if observed.run == 0 then
        return name .. " was not probed yet"
    elseif observed.last ~= observed.status then
        local lately = { ok = "passed", failed = "failed", unknown = "had no result" }
        return ("%s needs more probe results: it %s %s"):format(name, lately[observed.last] or observed.last,
            observed.run == 1 and "once" or observed.run .. " times")
    end
    local detail = observed.detail
    return ("%s %s %d times%s"):format(name, status, observed.run, detail ~= "" and ": " .. detail or "")
end

--- Returns true if the probe runs on more than one node, and has failed on all of them.
---@param name string  the probe's name
---@return boolean
function health.failed_everywhere(name)
    local probed = 0
    for _, node in ipairs(group.nodes) do
        local observed = node[name]
        if not observed.resting then
            probed = probed + 1
            if not observed.failed then
                return false
            end
        end
    end
    return probed > 1
end

-- Upper bound in seconds for a probe to connect; a slower probe was waiting for a hung service. Without this bound,
-- repeated brief address conflicts could invalidate every slow probe result.
local CONNECT_TIME_MAX = 4

---@class AddressConflict
---@field probe string       the probe that fails while another machine has the floating address
---@field explains string[]  the probes that connect to the floating address

-- Returns a reason to ignore the probes of the floating address: another machine has the address, or had it when they
-- ran. Returns nil if their results are valid.
local function explain_address_conflict(active_node, conflict)
    local detector, old = active_node[conflict.probe], nil
    if detector.failed or detector.last == "failed" then
        return detector.detail
    end
    -- A single failed conflict probe does not change its status, so take the conflict's end from the latest result.
    local gone_for = detector.run == 1 and detector.seen_for or detector.since_for
    for _, name in ipairs(conflict.explains) do
        local seen = active_node[name]
        if seen.failed and seen.last == "failed"
            and seen.seen_for + math.min(seen.latency, CONNECT_TIME_MAX) <= gone_for then
            return nil
        end
        old = old or seen.failed and name or nil
    end
    return detector.ok and old
        and ("%s failed during an address conflict (%s): waiting for a new probe"):format(old, conflict.probe) or nil
end

--- Returns the active node's failed probes, without those that failed because another machine has the floating address.
---@param active_node Node
---@param failed string[]  probe names
---@param conflict? AddressConflict
---@return string[] failed
---@return string? why  the reason why some failed probes were left out of the result
function health.filter_conflict_failures(active_node, failed, conflict)
    local why = conflict and explain_address_conflict(active_node, conflict)
    if not why then
        return failed
    end
    local explained, rest = tables.to_set(conflict.explains), {}
    explained[conflict.probe] = true
    for _, name in ipairs(failed) do
        if not explained[name] then
            rest[#rest + 1] = name
        end
    end
    return rest, why
end

--- The default `health` function. A node is healthy if its requirements pass, no probe has failed, and on the active
--- node all resources work. A probe of a node does not count if it only warns, or has failed on all nodes.
---@param node Node
---@return boolean? healthy
---@return string? why
function health.default(node)
    return assembled.default_health(node)
end

--- Returns a `health` function that is true if all listed probes are ok, false if any has failed, and otherwise nil.
---
--- `shared` names listed probes that check something that all nodes use. If such a probe has failed on every node, the
--- reason states that a move would not help.
---
--- `tolerated` names probes that count against a node only if they have failed on some nodes but not on all. They are
--- ignored if unknown, or if they fail everywhere, for example because the controller's own clock is wrong.
---@param spec { [integer]: string, shared?: string[], tolerated?: string[] }  probe names
---@return fun(node: Node): boolean?, string?
function health.needs(spec)
    local shared, tolerated = tables.to_set(spec.shared or {}), tables.to_set(spec.tolerated or {})
    return function(node)
        local failed, unknown -- lists of probe names, allocated only if a probe is not ok
        for i = 1, #spec do
            local name = spec[i]
            local observed = node[name]
            if not observed.ok then
                failed, unknown = failed or {}, unknown or {}
                local list = observed.failed and failed or unknown
                list[#list + 1] = describe_probe_problem(name, observed)
                if observed.failed and shared[name] and health.failed_everywhere(name) then
                    list[#list] = list[#list] .. ("; %s failed on all nodes: a move would not help"):format(name)
                end
            end
        end
        for _, name in ipairs(node.failed_probes) do
            if tolerated[name] and not health.failed_everywhere(name) then
                failed, unknown = failed or {}, unknown or {}
                failed[#failed + 1] = describe_probe_problem(name, node[name])
            end
        end
        if not failed then
            return true
        elseif #failed == 0 then
            return nil, table.concat(unknown, "; ")
        end
        return false, table.concat(failed, "; ")
    end
end

return health
