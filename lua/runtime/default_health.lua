--- Implements health.default: a node is healthy if its requirements and probes pass, and on the active node also its
--- resources work.

local floating_ip  = require "floating_ip"
local health       = require "health"
local requirements = require "requirements"
local tables       = require "tables"

local default_health = {}

-- Returns the tolerated probes: those that count against a node only if they have failed, and not on all nodes.
local function list_tolerated_probes(list)
    local other, tolerated = { [list.login or ""] = true }, {}
    for _, name in ipairs(tables.join(list.own, list.required)) do
        other[name] = true
    end
    for name, p in pairs(list.probes) do
        tolerated[#tolerated + 1] = not other[name] and not p.warn_only and p.role ~= "uplink" and name or nil
    end
    return tolerated
end

-- Returns true if a failure of this noncritical probe may make the active node unhealthy.
local function affects_health(list, node, name)
    local p = list.probes[name]
    if p.role == "clock" or floating_ip.is_address_probe(p) and list:lacks_address(node) then
        return false
    end
    return not list.unproven[name] or list:has_ever_passed(name)
end

--- Returns the health function.
---@param list ResourceList
---@return Health
function default_health.make(list)
    local tolerated, login = list_tolerated_probes(list), { list.login }
    local shared = list.shared_requirements
    return function(node)
        local required = {}
        requirements.find_outage(list)
        for _, name in ipairs(list.required) do
            required[#required + 1] = not requirements.is_probe_misconfigured(list, name) and name or nil
        end
        if not node.owns_group then
            local unready = list:explain_unstartable_resource(node)
            if unready then
                return false, unready
            end
            return health.needs(tables.merge(tables.join(login, required),
                { shared = shared, tolerated = tolerated }))(node)
        end
        local spec, starting = tables.merge(tables.join(required), { shared = shared, tolerated = {} }), nil
        for i, r in ipairs(list) do
            starting = starting or list:is_resource_starting(node, i) and r.name .. " is starting" or nil
            for _, name in ipairs(list:is_resource_starting(node, i) and {} or list.probes_of[i]) do
                local remote_probe = list.probes[name].kind ~= "exec" and list.probes[name].kind ~= "custom"
                -- Exec and custom probes need ssh, so they may have no result.
                local into = remote_probe and spec or spec.tolerated
                local counts = list:has_ever_passed(name) or not node[name].failed
                into[#into + 1] = counts and name or nil
            end
        end
        for _, name in ipairs(tolerated) do
            spec.tolerated[#spec.tolerated + 1] = affects_health(list, node, name) and name or nil
        end
        local healthy, why = health.needs(spec)(node)
        local _, broken = list:find_broken_resource(node)
        if broken and (node.state == "Active" or node.state == "Degraded") then
            return false, healthy == false and why .. "; " .. broken or broken
        elseif healthy and starting then
            return nil, starting
        end
        return healthy, why
    end
end

--- Returns a function that names the failed probes of the node itself that make the active node unhealthy.
---@param list ResourceList
---@return fun(node: Node): string[]
function default_health.make_fault_finder(list)
    local is_tolerated = tables.to_set(list_tolerated_probes(list))
    return function(node)
        local names = {}
        for _, name in ipairs(node.failed_probes) do
            local counts = is_tolerated[name] and affects_health(list, node, name)
            names[#names + 1] = counts and not health.failed_everywhere(name) and name or nil
        end
        return names
    end
end

return default_health
