--- Fitness: may this node serve?
--
-- `needs` makes the usual `health` from a list of probes. Every one is read, whatever the
-- others say, so that the reason names all that is wrong, and so that a probe that is only
-- unknown never hides one that has failed.

local health = {}

local function describe(name, observed)
    local status = observed.failed and "failed" or "is unknown"
    if observed.run == 0 then
        return name .. " was not probed yet"
    elseif observed.last ~= observed.status then
        local lately = { ok = "passed", failed = "failed", unknown = "had no result" }
        return ("%s is not certain yet: it %s %s"):format(name, lately[observed.last] or observed.last,
            observed.run == 1 and "once" or observed.run .. " times")
    end
    local detail = observed.detail
    return ("%s %s %d times%s"):format(name, status, observed.run, detail ~= "" and ": " .. detail or "")
end

--- True if the probe has failed on every node on which it runs, and there is more
--- than one.
---@param name string
---@return boolean
function health.failed_everywhere(name)
    local asked = 0
    for _, node in ipairs(group.nodes) do
        local observed = node[name]
        if not observed.resting then
            asked = asked + 1
            if not observed.failed then
                return false
            end
        end
    end
    return asked > 1
end

-- Seconds. A probe that took longer has waited for a service that hangs. To wait for the next such one, each time
-- that the address was in doubt for a moment, might never end.
local CONNECTS_IN = 4

---@class Taken
---@field probe string       the one that fails while another machine has the floating address
---@field explains string[]  the probes that ask at that address

-- Why the probes that ask at the address say nothing of the active node: another machine has it, or had it when they
-- were made. nil: they count.
local function misled(active_node, taken)
    local thief, old = active_node[taken.probe], nil
    if thief.failed or thief.last == "failed" then
        return thief.detail
    end
    -- One look that saw the other machine is too few for the probe to have failed.
    local gone_for = thief.run == 1 and thief.seen_for or thief.since_for
    for _, name in ipairs(taken.explains) do
        local seen = active_node[name]
        if seen.failed and seen.last == "failed"
            and seen.seen_for + math.min(seen.latency, CONNECTS_IN) <= gone_for then
            return nil
        end
        old = old or seen.failed and name or nil
    end
    return thief.ok and old and ("%s failed while %s did: waiting for a new probe"):format(old, taken.probe) or nil
end

--- The active node's failed probes, except those explained by another machine having the floating address.
---@param active_node Node
---@param failed string[]
---@param taken? Taken
---@return string[] failed
---@return string? why    why some were left out
function health.unexplained(active_node, failed, taken)
    local why = taken and misled(active_node, taken)
    if not why then
        return failed
    end
    local explained, rest = { [taken.probe] = true }, {}
    for _, name in ipairs(taken.explains) do
        explained[name] = true
    end
    for _, name in ipairs(failed) do
        if not explained[name] then
            rest[#rest + 1] = name
        end
    end
    return rest, why
end

--- A function for `health`: true when all probes in the list are ok, false when one has failed,
--- nil (can't say) when one is unknown and none has failed.
---
--- shared: probes in the list that look at something all nodes share. If one has failed
--- on every node, the reason says that there is no better place.
---
--- tolerated: probes that count only when they have failed on some nodes and not on others:
--- unknown, or failed on every node alike (the controller's own clock is wrong), they do not
--- count against a node.
---@param spec { [integer]: string, shared?: string[], tolerated?: string[] }
---@return fun(node: Node): boolean?, string?
function health.needs(spec)
    local shared, tolerated = {}, {}
    for _, name in ipairs(spec.shared or {}) do
        shared[name] = true
    end
    for _, name in ipairs(spec.tolerated or {}) do
        tolerated[name] = true
    end
    return function(node)
        local failed, unknown -- while all is well no table is made
        for i = 1, #spec do
            local name = spec[i]
            local observed = node[name]
            if not observed.ok then
                failed, unknown = failed or {}, unknown or {}
                local list = observed.failed and failed or unknown
                list[#list + 1] = describe(name, observed)
                if observed.failed and shared[name] and health.failed_everywhere(name) then
                    list[#list] = list[#list] .. ("; %s failed on all nodes: there is no better place"):format(name)
                end
            end
        end
        for _, name in ipairs(node.failed_probes) do
            if tolerated[name] and not health.failed_everywhere(name) then
                failed, unknown = failed or {}, unknown or {}
                failed[#failed + 1] = describe(name, node[name])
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
