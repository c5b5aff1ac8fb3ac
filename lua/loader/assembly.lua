--- Assembles a policy and the configuration into the table that core/engine/policy/definition/table.c reads.

local assembled      = require "assembled"
local conditions     = require "conditions"
local default_health = require "default_health"
local fence_levels   = require "fence_levels"
local guard_text     = require "guard_text"
local guards         = require "guards"
local health         = require "health"
local holds          = require "holds"
local probe_list     = require "probe_list"
local repairs        = require "repairs"
local replies        = require "replies"
local resource       = require "resource"
local resource_list  = require "resource_list"
local resource_merge = require "resource_merge"
local setting_values = require "setting_values"
local tables         = require "tables"

local assembly = {}

local ADDRESS_TIMEOUT  = 10 -- seconds to add or remove an address
local HOOK_TIMEOUT     = 30 -- seconds for a start hook, as in builtin_objects.lua
local LAST_RESORT      = 30 -- seconds, as in default.lua
local WITNESS_DELAY    = 45 -- seconds, as in default.lua
local STATUS_RESOURCES = 4  -- `status_deadline` is for so many; a node checks one resource after the other

local function add_fences(list, spec)
    local fences = fence_levels.build_from_config(list)
    spec.fence = tables.join(fences)
    spec.checks = tables.join(spec.checks, fences.checks)
    spec.remediation = tables.join(spec.remediation, fences.remediation)
    tables.merge(list.probes, fences.probes)
    list.fence_probes = fences.probes
    list.has_fence = fences[1] ~= nil
    if list.listen_early then
        for _, node in ipairs(group.nodes) do
            list.host.set_early_work(node, "listen", true)
        end
    end
    for i, level in ipairs(fences) do
        if list.self_fence and level == list.self_fence.level then
            spec.self_fence = i
        end
        if level == fences.drill_level then
            spec.drill_fence = i
        end
    end
end

-- The engine passes the node that takes over to a guard. The guard of a planned move gets the active node instead.
local function for_active_node(guard)
    local checked = guards.all(guard)
    return function(_, view)
        if not view.active_node then
            return false, "nobody owns the group"
        end
        return checked(view.active_node, view)
    end
end

-- Adds to each transition its text, the runtime's checks, and the default policy's guard for the case of an error.
local function complete_transitions(list, transitions, only_if)
    local checks, delay = holds.make_move_checks(list), list.settings.fail_after
    for _, t in ipairs(transitions) do
        local reason = t.when
        t.when = conditions.apply(reason, t.only_if, only_if)
        t.helps = checks[t.to]
        t.condition = guard_text.format(t.when)
        if t.from == "Active" then
            t.reason = reason
            t.has_function = guard_text.has_own_function(reason)
            t.when = conditions.apply(for_active_node(conditions.apply(reason, t.only_if)), only_if)
        end
        t.name, t.only_if = nil, nil
        t.is_builtin = not guard_text.has_own_function(t.when)
        t.only_waits = t.to == "FailingOver" and guard_text.only_waits(t.when)
        t.delay = guard_text.find_delay(t.when, "_for$")
        t.witness_delay = guard_text.find_delay(t.when, "^witness_delay$")
        if t.from == "Standby" then
            t.fallback = guards.all(guards.active_unhealthy_for(delay), guards.witness_delay(WITNESS_DELAY))
        else
            t.fallback = guards.service_down_for(delay + LAST_RESORT)
        end
    end
    guard_text.finish()
end

-- Returns the path of a probed share in or below the directory, or nil.
local function find_share_below(list, directory)
    local prefix = directory .. "/"
    for _, p in pairs(list.probes) do
        if p.kind == "share" then
            local path = p.path or group.share
            if path and (path .. "/"):sub(1, #prefix) == prefix then
                return path
            end
        end
    end
    return nil
end

-- Raises an error if a resource mounts the share: a share must be mounted on every node, a resource on only one.
local function reject_share_mount(list)
    for _, r in ipairs(list) do
        local path = r.directory and find_share_below(list, r.directory)
        if path then
            error(("the share %s must be mounted on all nodes, but the resource %s mounts it on only one: remove"
                .. " the share or the resource"):format(path, r.name), 0)
        end
    end
end

local function apply_settings(spec, set, n_resources)
    spec.obeys_alerts = set.alerts == "command"
    spec.settle = set.settle
    spec.status_every = set.every
    spec.status_deadline = set.status_deadline * math.max(1, n_resources / STATUS_RESOURCES)
    spec.status_fall = set.fall
    spec.fail_after = set.fail_after
    spec.upgrade_wait = set.upgrade_wait
    spec.start_attempts = set.start_attempts
    -- Time out just before the engine's deadline for a status check.
    resource.configure { status_timeout = spec.status_deadline * 0.98 }
end

--- Completes a policy. Raises an error if it is invalid.
---@param spec table  the policy merged with its bases, by policy_loader.lua; modified in place
---@param host table  the functions that Baton provides to the runtime
---@return ResourceList
function assembly.complete(spec, host)
    local set = setting_values.values
    local list = resource_list.new(resource_merge.build(spec.resources, host.find_module), host)
    tables.merge(list, { own = {}, required = {}, shared_requirements = {}, shares = {}, services = {}, unproven = {},
        resource_probes = {}, optional_probes = {}, restart_deadline = set.restart_deadline, settings = set,
        has_own_health = spec.health ~= health.default })
    for _, r in ipairs(list) do
        local seconds = set.deadline
        if r.address and not seconds then
            seconds = ADDRESS_TIMEOUT
        end
        if r.start_hook and r.address and not set.deadline then
            r.start_timeout = r.start_timeout or seconds + HOOK_TIMEOUT
        end
        r.start_timeout = r.start_timeout or seconds
        r.stop_timeout = r.stop_timeout or seconds
    end
    resource.configure { get_status_proof = function() return list:get_start_record().status_proof end }
    add_fences(list, spec)
    probe_list.fill(list, spec)
    list:collect_judged()
    reject_share_mount(list)
    assembled.default_health = default_health.make(list)
    spec.remediation = repairs.build(list, spec.remediation)
    complete_transitions(list, spec.transitions, spec.only_if)
    apply_settings(spec, set, #list + #list.services)
    for name in pairs(spec.probes) do -- Reuse this table: error messages cite its source line.
        spec.probes[name] = nil
    end
    tables.merge(spec.probes, list.probes)
    spec.resources = { required = list.services, table.unpack(list) }
    spec.judged = list.judged
    spec.replies = replies.MEANINGS
    spec.own = list.own
    spec.has_own_health = list.has_own_health
    spec.has_own_restart = list.has_own_restart == true
    spec.asks_restart = list.asks_restart
    spec.needed = list.shared_requirements
    spec.custom = probe_list.find_custom(list)
    spec.watches_service = probe_list.watches_service(list)
    return list
end

return assembly
