--- Delays a move that a guard allows, while the evidence for it is stale or the move would not help. These checks
--- never cause a move. They don't apply when the active node is known to be unable to serve, as after a failed start.

local floating_ip  = require "floating_ip"
local guards       = require "guards"
local health       = require "health"
local isolation    = require "isolation"
local requirements = require "requirements"
local tables       = require "tables"

local move_checks = {}

-- Returns false and why if the probe has failed on the active node, and has not passed on the target `node` since.
local function check_target_probe(node, active_node, name)
    local on_active = active_node[name]
    if not on_active.failed then
        return true
    end
    local on_target = node[name]
    if on_target.failed then
        return false, ("%s failed on %s too: a move would not help"):format(name, node.name)
    end
    if on_target.unknown then
        return false, ("%s failed on %s, and that probe has no result on %s"):format(name, active_node.name, node.name)
    end
    if on_target.seen_for > on_active.since_for or on_target.last ~= "ok" then
        return false, ("%s failed on %s: waiting for a new probe from %s"):format(name, active_node.name, node.name)
    end
    return true
end

--- Returns a guard that is false if a move would not fix the active node's failure.
---
--- A failed `shared` probe checks something that all nodes use, such as the share or the time. It justifies a move only
--- after it has passed again on the target, because one node may notice a common failure a moment before the other. A
--- failed `own` probe always justifies a move, unless it has just failed on the target too.
---
--- Failures of only `client_path` probes, which connect as clients do, justify no move: another machine may have the
--- floating address. `conflict` names further probes of that address, which are ignored during such a conflict.
---@param spec { shared: string[], own: string[], client_path?: string[], conflict?: AddressConflict }  probe names
---@return Guard
function move_checks.would_help(spec)
    local shared, own, is_client_path = spec.shared, spec.own, tables.to_set(spec.client_path or {})
    return function(node, group)
        local active_node = group.active_node
        if active_node == nil then
            return true, "nobody owns the group"
        elseif active_node.silent then
            return true, active_node.name .. " is silent"
        end
        local failed, ignored = health.filter_conflict_failures(active_node, active_node.failed_probes, spec.conflict)
        if ignored and #failed == 0 then
            return false, ignored
        end
        if #failed > 0 then
            local fault = tables.find(own, function(name) return tables.contains(failed, name) end)
            -- The probe has just begun to fail on the move's target too: refuse. If it keeps failing, `health` takes
            -- over.
            if fault and node[fault].ok and node[fault].last == "failed" then
                return false, ("%s failed on %s too: a move would not help"):format(fault, node.name)
            end
            if fault then
                return true, ("%s failed on %s itself"):format(fault, active_node.name)
            end
            for _, name in ipairs(shared) do
                local better, why = check_target_probe(node, active_node, name)
                -- A shared probe that fails on both nodes does not prevent the move if the target is still healthy, and
                -- another probe has failed on the active node.
                if not better and not (#failed > 1 and node.healthy and node[name].failed) then
                    return false, why
                end
            end
        end
        if #failed > 0 and not tables.find(failed, function(name) return not is_client_path[name] end) then
            return false, ("only the clients' path to %s fails, and a move would not help"):format(active_node.name)
        end
        return true, node.name .. " is at least as healthy as " .. active_node.name
    end
end

-- A guard that delays a failover until a status check has shown whether the active node is silent. A stop would reach
-- a node that is only stalled, and without a fence its lost response would leave no node serving.
local function is_silence_decided(_, view)
    local active = view.active_node
    if active and active.running and active.silent == nil then
        return false, ("the login to %s fails: waiting for its status check"):format(active.name)
    end
    return true
end

local function make_isolation_guard(list)
    if not list.uplink then
        return function() return true end
    end
    local heartbeat
    if list.heartbeat then
        local every = list.probes[list.heartbeat].every or 0
        heartbeat = { probe = list.heartbeat, fails_in = (list.settings.fall - 1) * every }
    end
    return isolation.not_isolated(list.uplink, heartbeat)
end

--- Returns the check of a move, which is like a guard, for the states FailingOver and FailingBack.
---@param list ResourceList
---@return table<string, Guard>
function move_checks.make(list)
    local shared, client_path = tables.join(list.shared_requirements), {}
    for name, p in pairs(list.probes) do
        if p.role == "gateway" or p.role == "disk" then
            table.insert(shared, name)
        elseif floating_ip.is_address_probe(p) then
            table.insert(client_path, name)
        end
    end
    local would_help = move_checks.would_help { shared = shared, own = list.own, client_path = client_path,
        conflict = list.address_conflict }
    local function would_move_help(node, view)
        local active_node = view.active_node
        local _, broken = list:find_broken_resource(active_node or node)
        local helps, why = would_help(node, view)
        for _, name in ipairs(active_node and broken and not helps and shared or {}) do
            broken = not active_node[name].failed and broken or nil
        end
        return helps or broken ~= nil, not helps and broken or why
    end
    local not_isolated = make_isolation_guard(list)
    local no_outage = requirements.make_outage_guard(list)
    return {
        FailingOver = guards.all(would_move_help, no_outage, not_isolated, is_silence_decided),
        FailingBack = guards.all(no_outage, not_isolated),
    }
end

return move_checks
