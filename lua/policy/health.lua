--- Builds a policy's `health` function, which decides whether a node may serve, from a list of probes.
---
--- All probes are evaluated, so that the reason lists every problem, and an unknown probe never hides a failed one.

local assembled = require "assembled"
local futility  = require "futility"
local tables    = require "tables"

local health = {}

local function describe_probe_problem(name, observed)
    local status = observed.failed and "failed" or "is unknown"
    if observed.run == 0 then
        return name .. " was not probed yet"
    elseif observed.last ~= observed.status then
        local lately = { ok = "passed", failed = "failed", unknown = "had no result" }
        local count = observed.run == 1 and "once" or observed.run .. " times"
        return ("%s needs more probe results: it %s %s"):format(name, lately[observed.last] or observed.last, count)
    end
    local text = ("%s %s %d times"):format(name, status, observed.run)
    if observed.detail == "" then
        return text
    end
    return text .. ": " .. observed.detail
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
        local failures, doubts = {}, {}
        for _, name in ipairs(spec) do
            local observed = node[name]
            if observed.failed then
                table.insert(failures, describe_probe_problem(name, observed))
                local common = shared[name] and futility.explain_common_failure(name)
                if common then
                    table.insert(failures, common)
                end
            elseif not observed.ok then
                table.insert(doubts, describe_probe_problem(name, observed))
            end
        end
        for _, name in ipairs(node.failed_probes) do
            if tolerated[name] and not futility.has_failed_everywhere(name) then
                table.insert(failures, describe_probe_problem(name, node[name]))
            end
        end
        if #failures > 0 then
            return false, table.concat(failures, "; ")
        elseif #doubts > 0 then
            return nil, table.concat(doubts, "; ")
        end
        return true
    end
end

return health
