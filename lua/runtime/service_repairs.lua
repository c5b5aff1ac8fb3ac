--- Implements the repairs of required services, which run on every node.

local default_health = require "default_health"
local futility       = require "futility"
local holds          = require "holds"
local replies        = require "replies"
local resource       = require "resource"
local start_probes   = require "start_probes"
local tables         = require "tables"

local service_repairs = {}

local LAST_RESORT = 30 -- seconds; after a failure this long, a usable standby would already have taken over

local function start_service(list, i, node)
    local r = list.judged[i].original
    local done, why = resource.start(r, node, nil, start_probes.make_poller(list, i, node))
    list:invalidate_status(node)
    if not done then
        return false, ("start %s: %s"):format(r.name, why)
    end
    return true
end

local function find_failing_probe(list, i, node)
    return tables.find(list.judged[i].probe_names, function(name) return node[name].last == "failed" end)
end

-- A hung service, or what a crashed one has left, may not react to its stop either. The kill and the start must still
-- fit into the restart's deadline.
local function restart_service(list, i, node)
    local r = list.judged[i].original
    local failing = find_failing_probe(list, i, node)
    local stopped = r
    local hangs = failing and node[failing].latency >= replies.HANG
    if hangs or list:get_state(node, i) == "failed" then
        stopped = tables.fill({ stop_timeout = r.stop_timeout or list.judged[i].restart_deadline / 3 }, r)
    end
    local done, why = resource.stop(stopped, node)
    if done == false then
        done, why = resource.kill(r, node)
    end
    if not done then
        return false, ("stop %s: %s"):format(r.name, why)
    end
    return start_service(list, i, node)
end

-- Describes a failing probe that a restart may cure. Otherwise returns nil, and the hold of that restart.
local function explain_failed_probe(list, node, i)
    local name = find_failing_probe(list, i, node)
    if not name or replies.MEANINGS[node[name].reply].lasts then
        return nil
    end
    local obstacle, hold = futility.explain_service_restart(list, node, i, name)
    if obstacle and not list.host.is_hold_lifted(hold) then
        return nil, { name = hold, why = obstacle }
    end
    return ("%s failed: %s"):format(name, node[name].detail)
end

-- Returns the index of the first service that needs a restart and is not in the set `skipped`, and the reason.
-- Otherwise returns nil, and the reason and name of a hold, if one keeps a restart back.
local function find_restart(list, node, skipped)
    local held
    for i = #list + 1, #list.judged do
        local why, hold = list:explain_restart(node, i, explain_failed_probe)
        if why and not skipped[i] then
            return i, why
        end
        held = held or hold
    end
    return nil, held and held.why, held and held.name
end

---@param list ResourceList
---@param node Node
---@return string? why, nil seconds, string? name
local function explain_hold(list, node)
    local i, why, name = find_restart(list, node, {})
    return not i and why or nil, nil, name
end

-- Runs the failed port probe of a running service again, since the cause may be gone. A probe that was slow to fail is
-- not repeated, because the service hangs. Waits.
local function has_recovered(list, i, node)
    if list:is_broken(node, i) then
        return false
    end
    local name = find_failing_probe(list, i, node)
    local is_quick = name and list.probes[name].port and node[name].latency < replies.HANG
    if not is_quick then
        return false
    end
    local passed, _, _, reply = list.host.run_probe(list.probes[name], node)
    return passed and reply ~= "refused" and reply ~= "unavailable"
end

-- More services may fail during the restarts. Each is restarted once.
local function restart_failed(list, node)
    local handled = {}
    local i = find_restart(list, node, handled)
    while i do
        handled[i] = true
        if not has_recovered(list, i, node) then
            local done, why = restart_service(list, i, node)
            if not done then
                return false, why
            end
        end
        i = find_restart(list, node, handled)
    end
    return true
end

local function restart_all(list, node)
    for i = #list + 1, #list.judged do
        local done, why = restart_service(list, i, node)
        if not done then
            return false, why
        end
    end
    return true
end

--- Stops the required services that run on the node, calls `run`, and starts them again. Waits.
---@param list ResourceList
---@param node Node
---@param run fun(): boolean?, string?  is not called after a failed stop
---@return boolean? done  the results of `run`
---@return string? why
function service_repairs.run_while_stopped(list, node, run)
    local stopped, done, why = {}, true, nil
    for i = #list + 1, #list.judged do
        local r = list.judged[i].original
        local is_login = r.unit and r.unit:find "^sshd?%f[%W]"
        if done and r.stop and not is_login and list:get_state(node, i) == "running" then
            table.insert(stopped, i)
            done, why = resource.stop(r, node)
        end
    end
    if done then
        done, why = run()
    end
    for _, i in ipairs(stopped) do
        start_service(list, i, node) -- After a failure, the service's own repair takes over.
    end
    return done, why
end

local function get_deadline(list)
    return list.judged[#list + 1].restart_deadline
end

--- Returns a remediation that restarts the failed required services. The list must have such services.
---@param list ResourceList
---@param spec { attempts: integer, within: number, deadline?: number, when?: function, standby?: boolean }
---@return table
function service_repairs.make_restart(list, spec)
    -- In a group that moves only addresses, a failure of the policy's own checks restarts the required services.
    local is_service = not spec.standby and not list:has_data_writer()
    local explain_own_fault = default_health.make_fault_finder(list)
    local function is_due(node)
        local is_for_owner = not spec.standby
        if node.owns_group ~= is_for_owner then
            return false, "nothing to restart"
        end
        local _, why = find_restart(list, node, {})
        if is_service and not why then
            why = explain_own_fault(node)
        end
        return why ~= nil, why or "nothing to restart"
    end
    local function run(node)
        local has_other_cause = spec.when or explain_own_fault(node)
        if is_service and has_other_cause and not find_restart(list, node, {}) then
            return restart_all(list, node)
        end
        return restart_failed(list, node)
    end
    local when, tests = is_due, tables.join({ { false, explain_hold } }, holds.RESTART)
    if is_service and spec.when then
        when, tests = spec.when, {}
    end
    return {
        on = spec.standby and "any" or "active", attempts = spec.attempts, within = spec.within, requirement = true,
        when = when, helps = tests,
        run = action { name = "restart in place", deadline = spec.deadline or get_deadline(list), run = run },
    }
end

local function list_broken(list, node)
    local indexes = {}
    for i = #list + 1, #list.judged do
        if list:is_broken(node, i) and list:get_state(node, i) ~= "running" then
            table.insert(indexes, i)
        end
    end
    return indexes
end

--- Returns a remediation that starts stopped required services on the active node once a minute, as a last resort when
--- no standby has taken over. It leaves running services alone, because a probe may be wrong.
---@param list ResourceList
---@return table
function service_repairs.make_last_resort(list)
    local function is_due(node)
        local i = list_broken(list, node)[1]
        if i and node.healthy == false and node.health_for >= LAST_RESORT then
            return true, "no other server took over, and " .. list:explain_condition(node, i)
        end
        return false, "no required service has been failing long enough to be restarted"
    end
    local function run(node)
        for _, i in ipairs(list_broken(list, node)) do
            local done, why = start_service(list, i, node)
            if not done then
                return false, why
            end
        end
        return true
    end
    return {
        on = "active", attempts = 1, within = 60, requirement = true, when = is_due,
        run = action { name = "start stopped services", deadline = get_deadline(list), run = run },
    }
end

--- Restarts the required service that does not answer at an address that the node has just got. Some programs listen
--- only on the addresses that existed at their start. Does nothing if the policy has no restart. Waits.
---@param list ResourceList
---@param node Node
---@return boolean restarted
function service_repairs.restart_for_address(list, node)
    local clients = list.probes[list.clients]
    local function has_clients_port(name)
        return list.probes[name].kind == clients.kind and list.probes[name].port == clients.port
    end
    for i = #list + 1, #list.judged do
        local r = list.judged[i]
        local is_working = list:get_condition(node, i) == "working"
        if list.restarts_services and is_working and tables.find(r.probe_names, has_clients_port) then
            log(("restarting %s on %s: it does not answer at the floating address"):format(r.name, node.name))
            return (restart_service(list, i, node))
        end
    end
    return false
end

return service_repairs
