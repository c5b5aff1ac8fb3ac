--- Remediation: what is tried on a node before anything moves.
--
-- Each function returns an item for `remediation` of a policy. The item is a function of the group's resources,
-- which the policy calls when it is complete.

local health       = require "health"
local remote       = require "remote"
local requirements = require "requirements"
local resource     = require "resource"

local remediation = {}

local MOUNT = script_file "resource/mount.sh"

local REFUSAL     = 400 -- from this value of a probe on, the service runs and refuses its work with that code
local NOT_MOUNTED = 2   -- the value of probe.share then
local HANG        = 5   -- seconds; a probe that fails later has waited for a service that hangs
local LAST_RESORT = 30  -- seconds; a node that could take over has done so by then

local function is_failing(observed)
    return observed.failed and observed.last ~= "ok"
end

-- The last observation counts: a server that has just died is reachable until the probe has failed often enough.
local function find_obstacle(list, node)
    local login = list.login and node[list.login]
    if login and not (login.ok and login.last == "ok") then
        return ("%s can't be reached (%s)"):format(node.name, list.login)
    end
    for _, name in ipairs(list.shared_requirements) do
        if node[name].failed or node[name].last == "failed" then
            return ("the requirement %s fails on %s"):format(name, node.name)
        end
    end
end

local function find_first_broken(list, node)
    local broken, why = list:find_broken(node, false)
    for i = 1, broken or #list do
        local failed = {}
        for _, name in ipairs(list.probes_of[i]) do
            failed[#failed + 1] = is_failing(node[name]) and list:has_passed(name) and name or nil
        end
        failed = health.unexplained(node, failed, list.taken)
        if #failed > 0 and not list:is_starting(node, i) then
            return i, ("%s failed: %s"):format(table.concat(failed, ", "), node[failed[1]].detail)
        end
    end
    return broken, why
end

--- Repair the active node: stop in reverse order back to the first broken resource, and start from there.
---@param spec? { attempts?: integer, within?: number, deadline?: number }  so many restarts (1) within so many
---  seconds (600); then the node may be given up. deadline: seconds for each start; the resource's timeout if missing
function remediation.restart(spec)
    spec = spec or {}
    return function(list)
        return {
            on = "active", attempts = spec.attempts or 1, within = spec.within or 600,
            when = function(node)
                local first, why = find_first_broken(list, node)
                local obstacle = first and find_obstacle(list, node)
                if obstacle then
                    return false, ("%s, but %s"):format(why, obstacle)
                end
                return first ~= nil, why or "nothing to restart"
            end,
            name = "restart in place", run = "restart", deadline = spec.deadline or list.restart_deadline,
        }
    end
end

--- Put a lost address back on the active node, without a restart: a restart of the network removes it.
---@param spec? { attempts?: integer, within?: number }  so many (2) within so many seconds (600)
function remediation.put_address_back(spec)
    spec = spec or {}
    return function(list)
        return {
            on = "active", attempts = spec.attempts or 2, within = spec.within or 600,
            when = function(node)
                local lost, why = list:find_broken(node, true)
                lost = not list:find_broken(node, false) and lost or nil
                return lost ~= nil, lost and "the address is lost: " .. why or "no address is lost"
            end,
            name = "put the floating address back", run = "restart",
        }
    end
end

--- Start the resources that an edit has added, on the active node. Nothing else is restarted for them.
function remediation.start_added()
    return function(list)
        local seconds = 0
        for _, r in ipairs(list) do
            seconds = math.max(seconds, r.start_timeout or resource.DEFAULT_TIMEOUT)
        end
        list.starts_added = true
        return {
            on = "active", attempts = 3, within = math.max(60, 3 * seconds),
            when = function(node)
                local i = list:find_added(node)
                return i ~= nil, i and list[i].name .. " was added to the configuration" or "nothing was added"
            end,
            run = action {
                name = "start what was added", deadline = seconds,
                run = function(node)
                    local done, why = true, nil
                    while done and list:find_added(node) do
                        done, why = list:start(list:find_added(node), node)
                    end
                    return done, why
                end,
            },
        }
    end
end

--- Mount a share again, on any node on which its probe fails. It must be in /etc/fstab.
---@param name string  of the probe
---@param path string
function remediation.mount(name, path)
    return function(list)
        return {
            on = "any", attempts = 1, within = 30, requirement = true,
            when = function(node)
                local login = list.login and node[list.login]
                return is_failing(node[name]) and node[name].value == NOT_MOUNTED and (not login or login.ok),
                    node[name].detail
            end,
            run = action {
                name = "mount " .. name, effect = "share.mount", deadline = 25,
                run = function(node)
                    local result = node:exec { command = remote.shell(MOUNT, path), timeout = 20 }
                    return remote.done(result, "mount " .. path)
                end,
            },
        }
    end
end

-- Services that run on every node -----------------------------------------------------------------------------

local function failing_services(node, services)
    local names = {}
    for name in pairs(services) do
        names[#names + 1] = is_failing(node[name]) and name or nil
    end
    return names
end

-- Every node answers these probes with the code of a refusal.
local function all_refuse(names)
    for _, name in ipairs(names) do
        for _, node in ipairs(group.nodes) do
            if node[name].last ~= "failed" or node[name].value < REFUSAL then
                return false
            end
        end
    end
    return #group.nodes > 1
end

-- The service runs and fails at once on all nodes alike: a restart does not remove the cause.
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

local function restart_service(list, name, node)
    local r = list.services[name]
    if requirements.is_doubtful(list, name) and resource.status(r, node) == "running"
        or fails_everywhere(name, r) then
        return false, ("not restarted: %s runs, and %s fails on all servers alike"):format(r.name, name)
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

-- The cause, such as a full disk, may be gone. To ask a service that hangs would take too long.
local function passes_again(list, name, node)
    return list.probes[name].port and node[name].latency < HANG and list.host.ask(list.probes[name], node)
end

local function restart_failed_services(list, node)
    local restarted = {}
    while true do -- Probes do not all fail at the same moment.
        local settled = true
        for name, r in pairs(list.services) do
            if node[name].failed and not restarted[r] and not passes_again(list, name, node) then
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

--- Restart the required services whose probes fail.
---@param spec { attempts: integer, within: number, standby?: boolean }  standby: on the standbys, not the active node
function remediation.restart_required(spec)
    return function(list)
        return {
            on = spec.standby and "any" or "active", attempts = spec.attempts, within = spec.within,
            requirement = true,
            when = function(node)
                local names = node.owns_group == not spec.standby and failing_services(node, list.services) or {}
                if #names == 0 then
                    return false, "nothing to restart"
                end
                local failed, obstacle = table.concat(names, ", "), find_obstacle(list, node)
                if not obstacle and node[names[1]].latency >= HANG then -- It may still wait for the file server.
                    obstacle = requirements.find_outage(list, list.shared_requirements)
                end
                if all_refuse(names) then
                    return false, failed .. " is refused on all servers alike"
                elseif obstacle then
                    return false, ("%s failed, but %s"):format(failed, obstacle)
                end
                return true, ("%s failed: %s"):format(failed, node[names[1]].detail)
            end,
            run = action {
                name = "restart in place", deadline = list.restart_deadline or 30,
                run = function(node) return restart_failed_services(list, node) end,
            },
        }
    end
end

--- Start the required services that are stopped on the active node, once a minute: if its restarts are used up
--- and no other node has taken over, it is the only one left. What runs is left alone, for a probe may be wrong.
function remediation.start_required()
    return function(list)
        return {
            on = "active", attempts = 1, within = 60, requirement = true,
            when = function(node)
                for _, name in ipairs(failing_services(node, list.services)) do
                    local seen = node[name]
                    if seen.last == "failed" and seen.value < REFUSAL and seen.since_for >= LAST_RESORT then
                        return true, ("%s failed, and no other server took over: %s"):format(name, seen.detail)
                    end
                end
                return false, "nothing has failed for long"
            end,
            run = action {
                name = "start what is stopped", deadline = list.restart_deadline or 30,
                run = function(node)
                    for _, name in ipairs(failing_services(node, list.services)) do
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
end

return remediation
