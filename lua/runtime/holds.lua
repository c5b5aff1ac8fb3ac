--- The tests of the holds that need the policy's probes. core/engine/group/decision/holds.c has the table of all holds.
--- A hold never causes a move. These don't apply when the active node is known to be unable to serve, as after a failed
--- start.

local floating_ip    = require "floating_ip"
local futility       = require "futility"
local isolation      = require "isolation"
local outside_causes = require "outside_causes"
local sessions       = require "sessions"
local tables         = require "tables"

local holds = {}

--- The name of a hold, and a function that returns why it stands, and the seconds until it ends by itself. A function
--- that tests several holds has no name, and returns that third.
---@alias HoldTest { [1]: string|false, [2]: HoldFinder }
---@alias HoldFinder fun(list: ResourceList, node: Node, other: any): string?, number?, string?

-- Returns a function like a guard, whose fourth result is the name of the first hold that stands.
---@param list ResourceList
---@param tests HoldTest[]
---@return function
local function make_check(list, tests)
    return function(node, view)
        for _, test in ipairs(tests) do
            local name = test[1]
            if not (name and list.host.is_hold_lifted(name)) then
                local why, seconds, found = test[2](list, node, view)
                if why then
                    return false, why, seconds, name or found
                end
            end
        end
        return true
    end
end

-- Moves -------------------------------------------------------------------------------------------------------

-- Returns the tests of a failover from an active node that answers.
---@param list ResourceList
---@return HoldTest[]
local function list_failover_tests(list)
    local probes = { shared = tables.join(list.shared_requirements), client_path = {} }
    for name, p in pairs(list.probes) do
        if p.role == "gateway" or p.role == "disk" or (p.role == "resolver" and p.on ~= "active") then
            table.insert(probes.shared, name)
        elseif floating_ip.is_address_probe(p) then
            probes.client_path[name] = true
        end
    end
    local function if_answering(explain)
        return function(_, target, view)
            local active = view.active_node
            if active and not active.silent then
                return explain(list, active, target, probes)
            end
            return nil
        end
    end
    return {
        { "no_link", if_answering(futility.explain_target_link) },
        { "fresh_probe", if_answering(futility.explain_recovered) },
        { "few_sessions", if_answering(sessions.explain_few) },
        { "outside_cause", if_answering(sessions.explain_full_database) },
        { "outside_cause", if_answering(futility.explain_shared_cause) },
        { "common_fault", if_answering(futility.explain_common_fault) },
        { "client_path", if_answering(futility.explain_client_path) },
    }
end

---@param list ResourceList
---@param target Node
---@param view Group
---@return string?, number?
local function explain_outage(list, target, view)
    if view.active_node then
        return futility.explain_move(list, view.active_node, target)
    end
    return nil
end

-- Explains that a service which runs on all nodes fails on all of them.
---@param list ResourceList
---@param _ Node
---@param view Group
---@return string?, number?
local function explain_common_service(list, _, view)
    if view.active_node and next(list.services) then
        return futility.find_outage(list, tables.list_keys(list.services))
    end
    return nil
end

-- Delays a failover until a status check has shown whether the active node is silent. A stop would reach a node that is
-- only stalled, and without a fence its lost response would leave no node serving.
---@return string?
local function explain_undecided_silence()
    local active = group.active_node
    if active and active.running and active.silent == nil then
        return ("the login to %s fails: waiting for its status check"):format(active.name)
    end
    return nil
end

---@param list ResourceList
---@return HoldTest[]
local function list_isolation_tests(list)
    if not list.uplink then
        return {}
    end
    local heartbeat
    if list.heartbeat then
        local every = list.probes[list.heartbeat].every or 0
        heartbeat = { probe = list.heartbeat, fails_in = (list.settings.fall - 1) * every }
    end
    local not_isolated = isolation.not_isolated(list.uplink, heartbeat)
    return { { "cut_off", function(_, target, view)
        local is_connected, why = not_isolated(target, view)
        if is_connected then
            return nil
        end
        return why
    end } }
end

--- Returns the check of a move for the states FailingOver, FailingBack and Standby.
---@param list ResourceList
---@return table<string, function>
function holds.make_move_checks(list)
    local common = tables.join({ { "shared_outage", explain_outage }, { "common_fault", explain_common_service } },
        list_isolation_tests(list))
    local planned = make_check(list, tables.join(common, { { "outside_cause", outside_causes.explain_target } }))
    local failover = tables.join(list_failover_tests(list), common, { { "fresh_probe", explain_undecided_silence } })
    return { FailingOver = make_check(list, failover), FailingBack = planned, Standby = planned }
end

-- Repairs -----------------------------------------------------------------------------------------------------

-- A resource that does not run needs its restart, whatever else is wrong.
---@param explain fun(list: ResourceList, node: Node): string?
---@return fun(list: ResourceList, node: Node): string?
local function unless_broken(explain)
    return function(list, node)
        if list:find_broken_resource(node) then
            return nil
        end
        return (explain(list, node))
    end
end

---@param explain function
---@return function
local function if_active(explain)
    return function(list, node)
        if node.owns_group then
            return explain(list, node)
        end
        return nil
    end
end

--- The tests of a restart whose condition is Baton's own.
---@type HoldTest[]
holds.RESTART = {
    { "unreachable", futility.explain_silence },
    { "requirement", futility.explain_shared_requirement },
    { "shared_outage", function(list, node) return futility.explain_full_share(list, node) end },
    { "no_link", unless_broken(futility.explain_lost_link) },
    { "outside_cause", unless_broken(futility.explain_full_disk) },
    { "fresh_probe", unless_broken(futility.explain_lost_contact) },
    { "unavailable", unless_broken(futility.explain_unavailable) },
    { "outside_cause", unless_broken(futility.explain_outside_cause) },
}

--- The tests of every repair of the active node's resources.
---@type HoldTest[]
holds.REPAIR = {
    { "requirement", if_active(futility.explain_any_requirement) },
    { "shared_outage", if_active(futility.explain_recovery) },
}

--- The tests of every repair.
---@type HoldTest[]
holds.SESSIONS = { { "few_sessions", if_active(sessions.explain_few) } }

holds.make_repair_check = make_check

return holds
