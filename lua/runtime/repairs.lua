--- Implements the built-in repairs of remediation.lua, and turns a policy's `remediation` into what the host reads.

local default_health = require "default_health"
local health         = require "health"
local remote         = require "remote"
local requirements   = require "requirements"
local resource       = require "resource"
local tables         = require "tables"

local repairs = {}

local MOUNT = script_file "resource/mount.sh"

local REFUSAL     = 400 -- a probe value from here up is the error code of a service that runs but refuses requests
local NOT_MOUNTED = 2   -- the value of probe.share if the share is not mounted
local HANG        = 5   -- seconds; a probe that takes this long to fail was waiting for a hung service
local LAST_RESORT = 30  -- seconds; after a failure this long, a usable standby would already have taken over

local NETWORK_ROLES = tables.to_set { "address", "announce", "clients", "gateway", "heartbeat", "neighbour" }

local function is_probe_failing(observed)
    return observed.failed and observed.last ~= "ok"
end

-- Returns why a restart can't work on the node, or nil. Uses the latest probe results, because the status of a probe
-- stays ok for a while after its server has died.
local function explain_futile_restart(list, node)
    if node.silent ~= false or node.running == nil then
        return node.name .. " can't be reached"
    end
    for _, name in ipairs(list.shared_requirements) do
        if node[name].failed or node[name].last == "failed" then
            return ("the requirement %s fails on %s"):format(name, node.name)
        end
    end
    return requirements.explain_full_share(list, node)
end

-- Returns why a resource does not work, or nil. The engine chooses the resources to restart.
local function explain_resource_fault(list, node)
    for i = 1, #list do
        local failed = {}
        for _, name in ipairs(list.probes_of[i]) do
            failed[#failed + 1] = is_probe_failing(node[name]) and list:has_ever_passed(name) and name or nil
        end
        failed = health.filter_conflict_failures(node, failed, list.address_conflict)
        if #failed > 0 and not list:is_resource_starting(node, i) then
            return ("%s failed: %s"):format(table.concat(failed, ", "), node[failed[1]].detail)
        end
    end
    local _, why = list:find_broken_resource(node, false)
    return why or not list.restores_addresses and select(2, list:find_broken_resource(node)) or nil
end

-- Returns a function that returns why the node is unhealthy apart from its resources and the network, or nil.
local function make_node_fault_finder(list)
    local list_faults, is_healthy = default_health.make_fault_finder(list), default_health.make(list)
    return function(node)
        if node.healthy ~= false then
            return nil
        end
        for _, name in ipairs(list_faults(node)) do
            local tests_network = NETWORK_ROLES[list.probes[name].role]
            local is_common = #group.nodes > 1 -- One node may notice a common failure a moment before the others.
                and not tables.find(group.nodes, function(other) return other[name].last ~= "failed" end)
            if not (tests_network or is_common) and is_probe_failing(node[name]) then
                return ("%s failed: %s"):format(name, node[name].detail)
            end
        end
        return list.has_own_health and node.running and is_healthy(node) and node.health_why or nil
    end
end

-- Returns a remediation that stops the active node's resources back to the first broken one, and starts them again.
local function restart(list, spec)
    local explain_node_fault = make_node_fault_finder(list)
    return {
        on = "active", attempts = spec.attempts, within = spec.within,
        when = spec.when or function(node)
            local why = explain_resource_fault(list, node) or explain_node_fault(node)
            local obstacle = why and explain_futile_restart(list, node)
            if obstacle then
                return false, ("%s, but %s"):format(why, obstacle)
            end
            return why ~= nil, why or "nothing to restart"
        end,
        name = "restart in place", run = "restart", deadline = spec.deadline,
    }
end

-- Returns a remediation that adds a lost floating address again, for example after a network restart on the node.
local function restore_address(list, spec)
    return {
        on = "active", attempts = spec.attempts or 2, within = spec.within or 600,
        when = function(node)
            local lost, why = list:find_broken_resource(node, true)
            lost = not list:find_broken_resource(node, false) and lost or nil
            return lost ~= nil, lost and "the address is lost: " .. why or "no address is lost"
        end,
        name = "put the floating address back", run = "restart",
    }
end

-- Returns a remediation that starts newly configured resources on the active node, without restarting the others.
local function start_added(list)
    local seconds = 0
    for _, r in ipairs(list) do
        seconds = math.max(seconds, r.start_timeout or resource.DEFAULT_TIMEOUT)
    end
    list.starts_added = true
    return {
        on = "active", attempts = 3, within = math.max(60, 3 * seconds),
        when = function(node)
            local i = list:find_added_resource(node)
            return i ~= nil, i and list[i].name .. " was added to the configuration" or "no resource was added"
        end,
        run = action {
            name = "start added resources", deadline = seconds,
            run = function(node)
                local done, why = true, nil
                while done and list:find_added_resource(node) do
                    done, why = list:start_resource(list:find_added_resource(node), node)
                end
                return done, why
            end,
        },
    }
end

-- Returns a remediation that mounts a share again on any node on which its probe finds it unmounted.
local function mount(name, path)
    return {
        on = "any", attempts = 1, within = 30, requirement = true,
        when = function(node)
            return is_probe_failing(node[name]) and node[name].value == NOT_MOUNTED and node.silent == false,
                node[name].detail
        end,
        run = action {
            name = "mount " .. name, effect = "share.mount", deadline = 25,
            run = function(node)
                local result = node:exec { command = remote.shell(MOUNT, path), timeout = 20 }
                return remote.to_outcome(result, "mount " .. path)
            end,
        },
    }
end

-- Services that run on every node -----------------------------------------------------------------------------

local function list_failing_services(node, services)
    local names = {}
    for name in pairs(services) do
        names[#names + 1] = is_probe_failing(node[name]) and name or nil
    end
    return names
end

-- Returns true if the service on every node refuses these probes with an error code.
local function is_refused_everywhere(names)
    for _, name in ipairs(names) do
        for _, node in ipairs(group.nodes) do
            if node[name].last ~= "failed" or node[name].value < REFUSAL then
                return false
            end
        end
    end
    return #group.nodes > 1
end

-- Returns true if the service runs on all nodes and its probe fails quickly on each: a restart would not help.
local function fails_everywhere(name, r)
    for _, node in ipairs(group.nodes) do
        if #group.nodes == 1 or node[name].last ~= "failed" or node[name].latency >= HANG then
            return false
        end
    end
    for _, node in ipairs(group.nodes) do
        if resource.status(r, node) ~= "running" then
            return false
        end
    end
    return true
end

-- Restarts a required service, unless its probe fails on all nodes alike.
local function restart_service(list, name, node)
    local r = list.services[name]
    if requirements.is_probe_misconfigured(list, name) and resource.status(r, node) == "running"
        or fails_everywhere(name, r) then
        return false, ("not restarted: %s runs, and the probe %s fails on all servers alike"):format(r.name, name)
    end
    local stopped, why = resource.stop(r, node)
    if stopped == false then
        stopped, why = resource.kill(r, node)
    end
    if not stopped then
        return stopped, ("stop %s: %s"):format(r.name, why)
    end
    local started, detail = resource.start(r, node)
    return started, started and detail or ("start %s: %s"):format(r.name, detail)
end

-- Reruns a service's failed port probe, since the cause may be gone. Skipped if the probe was slow: the service hangs.
local function recheck_port(list, name, node)
    return list.probes[name].port and node[name].latency < HANG and list.host.run_probe(list.probes[name], node)
end

local function restart_failed_services(list, node, restarts_all)
    local restarted = {}
    while true do -- Repeat, because more services' probes may fail during the restarts.
        local settled = true
        for name, r in pairs(list.services) do
            if not restarted[r] and (restarts_all or node[name].failed and not recheck_port(list, name, node)) then
                restarted[r] = true
                local done, why = restart_service(list, name, node)
                if not done then
                    return false, why
                end
            end
            settled = settled and not node[name].failed and node[name].last ~= "failed"
        end
        if settled then
            return true
        end
        sleep(0.1)
    end
end

-- Returns a remediation that restarts the required services (those in `requires`) whose probes fail.
local function restart_required(list, spec)
    -- If only addresses move, the required services are the service that a restart is meant for.
    local is_service = not spec.standby and not list:has_data_writer()
    local explain_node_fault = is_service and make_node_fault_finder(list)
    return {
        on = spec.standby and "any" or "active", attempts = spec.attempts, within = spec.within,
        requirement = true,
        when = is_service and spec.when or function(node)
            local names = node.owns_group == not spec.standby and list_failing_services(node, list.services) or {}
            if #names == 0 then
                local why = is_service and not explain_futile_restart(list, node) and explain_node_fault(node)
                return why and true or false, why or "nothing to restart"
            end
            local failed, obstacle = table.concat(names, ", "), explain_futile_restart(list, node)
            -- A hung service may be waiting for the file server; a restart would not help then.
            if not obstacle and node[names[1]].latency >= HANG then
                obstacle = requirements.find_outage(list, list.shared_requirements)
            end
            if is_refused_everywhere(names) then
                return false, failed .. " gets a refusal on all servers, so a restart would not help"
            elseif obstacle then
                return false, ("%s failed, but %s"):format(failed, obstacle)
            end
            return true, ("%s failed: %s"):format(failed, node[names[1]].detail)
        end,
        run = action {
            name = "restart in place", deadline = spec.deadline or list.restart_deadline or 30,
            run = function(node)
                local restarts_all = is_service and #list_failing_services(node, list.services) == 0
                    and (spec.when or explain_node_fault(node))
                return restart_failed_services(list, node, restarts_all)
            end,
        },
    }
end

-- Returns a remediation that starts stopped required services on the active node once a minute, as a last resort when
-- no standby has taken over. It leaves running services alone, because a probe may be wrong.
local function start_required(list)
    return {
        on = "active", attempts = 1, within = 60, requirement = true,
        when = function(node)
            for _, name in ipairs(list_failing_services(node, list.services)) do
                local seen = node[name]
                if seen.last == "failed" and seen.value < REFUSAL and seen.since_for >= LAST_RESORT then
                    return true, ("%s failed, and no other server took over: %s"):format(name, seen.detail)
                end
            end
            return false, "no required service has been failing long enough to be restarted"
        end,
        run = action {
            name = "start stopped services", deadline = list.restart_deadline or 30,
            run = function(node)
                for _, name in ipairs(list_failing_services(node, list.services)) do
                    if resource.status(list.services[name], node) == "stopped" then
                        local done, why = resource.start(list.services[name], node)
                        if not done then
                            return false, ("start %s: %s"):format(list.services[name].name, why)
                        end
                    end
                end
                return true
            end,
        },
    }
end

-- The list for the host ---------------------------------------------------------------------------------------

-- By built-in repair: a function that returns the remediations for this group.
local BUILTIN = {
    restart = function(list, given)
        local spec = tables.merge({ attempts = 1, within = 600, deadline = list.restart_deadline }, given)
        return spec.attempts == 0 and {} or tables.join({ next(list.services) and restart_required(list, spec) },
            { list:has_data_writer() and restart(list, spec) or nil })
    end,
    restore_addresses = function(list, spec)
        list.restores_addresses = true
        return { tables.find(list, function(r) return r.address end) and restore_address(list, spec) }
    end,
    mount_shares = function(list)
        local items = {}
        for _, name in ipairs(remote.on_windows() and {} or list.shared_requirements) do
            local p = list.probes[name]
            if p.kind == "share" and p.mounted ~= false then
                items[#items + 1] = mount(name, p.path or group.share)
            end
        end
        return items
    end,
    restart_standbys = function(list, spec)
        return { next(list.services)
            and restart_required(list, { standby = true, attempts = spec.attempts or 1, within = spec.within or 60 }) }
    end,
}

local function is_unhealthy(node)
    return node.healthy == false, node.health_why
end

--- Returns the remediations in the form that the host reads. Those of the runtime follow the policy's: they start what
--- is configured and stopped, and never restart or move anything.
---@param list ResourceList
---@param wanted Remediation[]  modified in place
---@return table[]
function repairs.build(list, wanted)
    local items = {}
    for _, item in ipairs(wanted) do
        items = tables.join(items, BUILTIN[item.builtin] and BUILTIN[item.builtin](list, item.spec) or { item })
    end
    items = tables.join(items, { next(list.services) and start_required(list) }, { start_added(list) })
    for _, item in ipairs(items) do
        item.when = item.when or is_unhealthy
        if type(item.when) == "function" and not item.requirement and list.required[1] then
            item.when = requirements.guard_repair(list, require("guards").all(item.when))
        end
    end
    return items
end

return repairs
