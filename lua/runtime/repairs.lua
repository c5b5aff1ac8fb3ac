--- Implements the built-in repairs of remediation.lua, and turns a policy's `remediation` into what the host reads.

local conditions      = require "conditions"
local default_health  = require "default_health"
local futility        = require "futility"
local holds           = require "holds"
local remote          = require "remote"
local replies         = require "replies"
local resource        = require "resource"
local resource_steps  = require "resource_steps"
local service_repairs = require "service_repairs"
local share_mount     = require "share_mount"
local tables          = require "tables"

local repairs = {}

local PROOF_WAIT  = 12 -- seconds until the status checks have seen an added resource work
local LAST_RESORT = 60 -- seconds after a failover was due; by then it is not going to come

-- Describes the probes that a failed resource still fails, or returns nil.
local function explain_failed_probes(list, node, i)
    local failed = {}
    for _, name in ipairs(list.probes_of[i]) do
        local may_be_cured = not replies.MEANINGS[node[name].reply].lasts
        if may_be_cured and node[name].last ~= "ok" and not node[name].ok and list:has_ever_passed(name) then
            table.insert(failed, name)
        end
    end
    failed = futility.drop_conflict_failures(list, node, failed)
    if #failed == 0 then
        return nil
    end
    return ("%s failed: %s"):format(table.concat(failed, ", "), node[failed[1]].detail)
end

-- Returns why a resource needs a restart, or nil. The engine chooses the resources to restart.
local function explain_resource_fault(list, node)
    for i, r in ipairs(list) do
        local has_own_repair = r.address and list.restores_addresses and list:is_broken(node, i)
        local why = not has_own_repair and list:explain_restart(node, i, explain_failed_probes)
        if why then
            return why
        end
    end
    return nil
end

-- Returns a remediation that restarts the active node's first broken resource, and the later ones that need it.
local function make_restart(list, spec)
    local explain_own_fault = default_health.make_fault_finder(list)
    local function is_due(node)
        local why = explain_resource_fault(list, node) or explain_own_fault(node)
        if not why then
            return false, "nothing to restart"
        end
        return true, why
    end
    return {
        on = "active", attempts = spec.attempts, within = spec.within, when = spec.when or is_due,
        name = "restart in place", run = "restart", deadline = spec.deadline, helps = not spec.when and holds.RESTART,
    }
end

-- Returns a remediation that adds a lost floating address again, for example after a network restart on the node.
local function make_address_repair(list, spec)
    local function is_due(node)
        local lost, why = list:find_broken_resource(node, true)
        if lost and not list:find_broken_resource(node, false) then
            return true, "the address is lost: " .. why
        end
        return false, "no address is lost"
    end
    return {
        on = "active", attempts = spec.attempts or 2, within = spec.within or 600, when = is_due,
        name = "put the floating address back", run = "restart",
    }
end

-- Returns the index of the first newly configured resource from `first` on that can now be started, or nil.
local function find_added(list, node, first)
    local record = list:get_start_record()
    for i = first, list.essential do
        local is_added = list.added[node][i] or record.new:contains(list[i].name)
        local is_pending = list:get_condition(node, i) == "pending" and is_added
        local awaits_move = record.old[node] and not record.old[node]:is_recorded(i)
        if is_pending and not awaits_move and not list:find_conflicting_node(node, i) then
            return i
        end
    end
    return nil
end

local function has_failed_resource(list, node)
    for i, r in ipairs(list.judged) do
        if not r.optional and list:get_condition(node, i) == "failed" then
            return true
        end
    end
    return false
end

-- A resource that has failed before may crash again in a moment, so its start counts only once it has worked. Waits.
local function start_added(list, i, node, seconds)
    for _, name in ipairs(list.shares) do -- The engine looks at the storage only for its own starts.
        local has_share, why = list.host.run_probe(list.probes[name], node)
        if not has_share then
            return has_share, why
        end
    end
    local record = list:get_start_record()
    local done, why = resource_steps.start(list, i, node, seconds)
    local ends = now() + PROOF_WAIT
    while done and record.new:get_failure(i) do
        if now() >= ends then
            return false, record.new:get_failure(i)
        end
        sleep(1)
    end
    return done, why
end

-- Returns a remediation that starts newly configured resources on the active node, without restarting the others.
local function make_added_start(list)
    local seconds = 0
    for _, r in ipairs(list) do
        seconds = math.max(seconds, r.start_timeout or resource.DEFAULT_TIMEOUT)
    end
    local function is_due(node)
        local i = find_added(list, node, 1)
        if i and not has_failed_resource(list, node) then
            return true, list[i].name .. " was added to the configuration"
        end
        return false, "no resource was added"
    end
    local function run(node)
        local done = true
        local why
        local i = find_added(list, node, 1)
        while done and i do
            done, why = start_added(list, i, node, seconds)
            i = find_added(list, node, i + 1)
        end
        return done, why
    end
    return {
        on = "active", attempts = 3, within = math.max(60, 3 * (seconds + PROOF_WAIT)), when = is_due,
        run = action { name = "start added resources", deadline = seconds + PROOF_WAIT, run = run },
    }
end

-- By built-in repair: a function that appends the remediations for this group to `items`.
local BUILTIN = {}

-- Holds a restart back until a failed resource has waited for a move in vain.
local function make_last_resort(list, restart)
    local is_due, delay = restart.when, list.settings.fail_after + LAST_RESORT
    restart.attempts, restart.last_resort = 1, true
    function restart.when(node, ...)
        if node.healthy ~= false or not has_failed_resource(list, node) then
            return false, "nothing to restart"
        elseif node.health_for < delay then
            return false, "a move comes before a restart", delay - node.health_for
        end
        return is_due(node, ...)
    end
end

function BUILTIN.restart(list, given, items)
    local spec = tables.merge({ attempts = 1, within = 600, deadline = list.restart_deadline }, given)
    local first = #items + 1
    if next(list.services) then
        list.restarts_services = spec.attempts > 0
        table.insert(items, service_repairs.make_restart(list, spec))
    end
    if tables.find(list, function(r) return not (r.address or r.optional) end) then
        table.insert(items, make_restart(list, spec))
    end
    if spec.attempts == 0 then
        for i = first, #items do
            make_last_resort(list, items[i])
        end
    end
end

function BUILTIN.restore_addresses(list, spec, items)
    list.restores_addresses = true
    if tables.find(list, function(r) return r.address end) then
        table.insert(items, make_address_repair(list, spec))
    end
end

function BUILTIN.mount_shares(list, _, items)
    for _, name in ipairs(list.shares) do
        if list.probes[name].mounted ~= false and not remote.on_windows() then
            table.insert(items, share_mount.make_repair(list, name))
        end
    end
end

function BUILTIN.restart_standbys(list, given, items)
    if next(list.services) then
        local spec = tables.merge({ standby = true, attempts = #list.judged - #list, within = 60 }, given)
        table.insert(items, service_repairs.make_restart(list, spec))
    end
end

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
        local first = #items + 1
        local only_if = item.only_if
        item.only_if = nil
        if item.builtin == "restart" and (next(only_if or {}) or item.spec.when) then
            list.has_own_restart = true
            list.asks_restart = item.spec.when ~= nil
        end
        if BUILTIN[item.builtin] then
            BUILTIN[item.builtin](list, item.spec, items)
        else
            table.insert(items, item)
        end
        local has_own_reason = not item.builtin or item.spec.when ~= nil
        for i = first, #items do
            items[i].pauses = has_own_reason and not item.requirement
            items[i].when = conditions.apply(items[i].when or is_unhealthy, only_if)
        end
    end
    if next(list.services) then
        table.insert(items, service_repairs.make_last_resort(list))
    end
    table.insert(items, make_added_start(list))
    for _, item in ipairs(items) do
        local tests = tables.join(holds.SESSIONS, item.helps or {})
        if list.required[1] and not item.requirement then
            tests = tables.join(tests, holds.REPAIR)
        end
        item.helps = holds.make_repair_check(list, tests)
    end
    return items
end

return repairs
