--- Implements health.default: a node is healthy if its requirements and probes pass, and its resources work. The
--- engine's condition table judges the resources.

local floating_ip = require "floating_ip"
local futility    = require "futility"
local health      = require "health"
local tables      = require "tables"

local default_health = {}

local IS_UNDECIDED = tables.to_set { "waiting", "starting", "suspect" }

-- Returns the probes of the node itself. Such a probe makes a node unhealthy if it fails there, but not on all nodes.
local function list_node_probes(list)
    local has_other_use = tables.to_set(tables.join(list.own, list.optional_probes, list.required, { list.login }))
    local names = {}
    for name, p in pairs(list.probes) do
        if not has_other_use[name] and not p.warn_only and p.role ~= "uplink" then
            table.insert(names, name)
        end
    end
    return names
end

-- Returns true if a failure of this probe of the node may make it unhealthy.
local function affects_health(list, node, name)
    local p = list.probes[name]
    if not node.owns_group then
        return true
    elseif p.role == "clock" then
        return false
    elseif p.role == "heartbeat" and node[name].failed and node.witnessed_for then
        return false -- The engine decides whether the other node's word outweighs the silence.
    elseif p.role == "carrier" then -- Its long `rise` only holds moves back.
        return node[name].last ~= "ok"
    elseif floating_ip.is_address_probe(p) and list:lacks_address(node) then
        return false
    end
    return not list.unproven[name] or list:has_ever_passed(name)
end

-- Adds a resource's probes to `spec`, the argument of health.needs. A failed probe is left out if it is not trusted, or
-- if the engine judges the resource to be working.
local function add_resource_probes(list, node, r, is_working, spec)
    for _, name in ipairs(r.probe_names) do
        local kind = list.probes[name].kind
        local needs_login = kind == "exec" or kind == "custom" -- Such a probe may have no result.
        local may_fail = list:is_probe_trusted(name) and not is_working
        if may_fail or not node[name].failed then
            local is_optional = needs_login and not r.is_required
            table.insert(is_optional and spec.tolerated or spec, name)
        end
    end
end

-- Adds the probes of the resources to `spec`. Returns the index of a failed resource, and of an undecided one.
local function add_resources(list, node, spec)
    local is_settled = node.state == "Active" or node.state == "Degraded"
    local failed, undecided
    for i, r in ipairs(list.judged) do
        local condition, row = list:get_condition(node, i)
        if r.optional then
            condition = "idle"
        elseif IS_UNDECIDED[condition] and row ~= "outage" then
            undecided = undecided or i
        elseif r.is_required or node.owns_group then
            add_resource_probes(list, node, r, condition == "working" or condition == "pending", spec)
        end
        local is_due = is_settled or r.is_required
        if condition == "failed" and row ~= "no-report" and is_due then
            failed = failed or i
        end
    end
    return failed, undecided
end

-- Returns what a drill is restarting on a node that gives no status, or nil.
---@param list ResourceList
---@param node Node
---@return string?
local function find_unseen_restart(list, node)
    local restart = list.drill_restart
    if not restart or restart.node ~= node then
        return nil
    elseif node.running == nil and now() < restart.ends then
        return restart.name
    end
    return nil
end

local function judge_node(list, node_probes, node)
    local spec = { shared = list.shared_requirements, tolerated = {} }
    futility.find_outage(list)
    if not node.owns_group then
        local obstacle = list:explain_unstartable_resource(node)
        if obstacle then
            return false, obstacle
        end
        spec[1] = list.login
    end
    for _, name in ipairs(list.shared_requirements) do
        table.insert(spec, name)
    end
    local failed, undecided = add_resources(list, node, spec)
    for _, name in ipairs(node_probes) do
        if affects_health(list, node, name) then
            table.insert(spec.tolerated, name)
        end
    end
    local healthy, why = health.needs(spec)(node)
    local restarted = healthy == false and find_unseen_restart(list, node)
    if restarted then
        return nil, "a drill restarts " .. restarted
    elseif failed and healthy ~= false then
        return false, list:explain_condition(node, failed)
    elseif failed and list:is_broken(node, failed) then
        return false, why .. "; " .. list:explain_condition(node, failed)
    elseif undecided and healthy then
        return nil, list:explain_condition(node, undecided)
    end
    return healthy, why
end

--- Returns the health function.
---@param list ResourceList
---@return Health
function default_health.make(list)
    local node_probes = list_node_probes(list)
    return function(node) return judge_node(list, node_probes, node) end
end

--- Returns a function that tells why the policy's own probes or `health` find the active node unhealthy, or returns
--- nil. A restart may cure that, unlike a fault of the disk, the clock or the network.
---@param list ResourceList
---@return fun(node: Node): string?
function default_health.make_fault_finder(list)
    local node_probes = list_node_probes(list)
    return function(node)
        if node.healthy ~= false then
            return nil
        end
        local has_machine_fault = false
        for _, name in ipairs(node.failed_probes) do
            local role = list.probes[name].role
            local counts = tables.contains(node_probes, name) and affects_health(list, node, name)
            if role and role ~= "alert" then
                has_machine_fault = true
            elseif counts and node[name].last ~= "ok" and not futility.is_failing_everywhere(name) then
                return ("%s failed: %s"):format(name, node[name].detail)
            end
        end
        if list.has_own_health and node.running and not has_machine_fault and judge_node(list, node_probes, node) then
            return node.health_why
        end
        return nil
    end
end

return default_health
