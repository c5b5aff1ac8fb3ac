--- Does the work that follows from a node's status: Baton's files, the permit, and node_hooks.lua. The controller runs
--- it as a task of its own, after the engine has got that status.
---
--- A run that neither waits nor reads the clock is not repeated until the report, or a fact that it has read, changes.

local autostart    = require "autostart"
local node_hooks   = require "node_hooks"
local permit       = require "permit"
local resource     = require "resource"
local same_data    = require "same_data"
local session_peak = require "session_peak"
local shutdown     = require "shutdown"
local watcher_base = require "watcher_base"

local housekeeping = {}

local NOTE_EVERY = 5 -- seconds between two searches for the note of a shutdown

local read_at = {} -- by node: the time of the next search
local inbox = {}   -- by node: the `status` for the next run, and whether it was `periodic`
for _, node in ipairs(group.nodes) do
    inbox[node] = {}
end

local function is_idle(list, node)
    local is_target = node.state == "FailingOver" or node.state == "FailingBack"
    local operation = list.host.operation_on(node)
    return not is_target and (not operation or operation == "optional")
end

local function read_shutdown_notes(list, node)
    for _, other in ipairs(group.nodes) do
        local is_missing = other ~= node and other.running == nil and not other.clear
        if is_missing and now() >= (read_at[other] or 0) then
            local began = now()
            local boot = shutdown.read_note(node, other)
            read_at[other] = began + NOTE_EVERY
            if boot then
                list.host.report_shutdown(other, boot)
            end
        end
    end
end

-- Not every report of a shutdown proves the stop: it may show one of Baton's own stop commands, or arrive too late.
local function acknowledge_shutdown(list, node, seconds)
    local needs_proof = not node.clear and not group.paused
    if not needs_proof and is_idle(list, node) then
        shutdown.acknowledge(node, seconds)
    end
end

local function track_autostart(list, node)
    if not list.power_on and list.host.is_switched_on_by_others(node) then
        autostart.track(list, node)
    end
end

local function disarm_unused_watcher(list, node, seconds)
    local record = list:get_start_record()
    local is_released = group.paused and is_idle(list, node)
    local is_unused = is_released or not list.self_fence
    if is_unused and record.leases:get(node) then
        deadline(seconds, watcher_base.disarm, record, node, seconds)
    end
end

local function run_node_hook(list, node, status, seconds)
    if status.runs == false then
        local is_standby = list.settings.on_standby and (group.stopped or not node.owns_group)
        node_hooks.dispatch(list, node, { loss = true, standby = is_standby }, seconds)
    elseif node.owns_group and status.whole then
        node_hooks.dispatch(list, node, { gain = true }, seconds)
    end
end

--- Tells the other groups on the node's server whether it may be switched on after a fence.
---@param list ResourceList
---@param node Node
function housekeeping.share_power_state(list, node)
    list.host.keep_off(node, list.stays_off or autostart.explain_risk(list, node), list.power_on ~= nil)
end

--- Accepts a status for the next run. Only the record of the self-fencing lease is updated at once, because a fence
--- must never rely on a watcher that this status shows to be gone. Sends nothing.
---@param list ResourceList
---@param node Node
---@param status? NodeStatus  nil: the node has not answered
---@param periodic? boolean  no decision waits for the status
function housekeeping.submit(list, node, status, periodic)
    local entry = inbox[node]
    entry.status = status
    entry.periodic = periodic
    if not status then
        node_hooks.forget(node)
    elseif list.self_fence and status.shows_watcher then
        list.self_fence:update_lease(node, status.began, status.report.grant, status.runs ~= false)
    end
end

--- Runs what is due after the last submitted status. Waits.
---@param list ResourceList
---@param node Node
function housekeeping.run(list, node)
    local status, periodic = inbox[node].status, inbox[node].periodic
    if not status then
        return
    end
    local seconds = resource.status_timeout / 2
    list:get_start_record().status_proof:flush()
    disarm_unused_watcher(list, node, seconds)
    if list:is_status_current(node, status.began) then
        run_node_hook(list, node, status, seconds)
    end
    if is_idle(list, node) and list:is_status_current(node, status.began) then
        permit.update(list, node, status, resource.status_timeout, periodic)
    end
    if status.shutdown then
        acknowledge_shutdown(list, node, seconds)
    end
    local is_settled = status.whole or not node.owns_group
    local is_routine = periodic and is_settled
    local is_quiet = is_routine or group.paused
    if is_quiet and not list.host.operation_on(node) then
        track_autostart(list, node)
        read_shutdown_notes(list, node)
        same_data.track(list, node, status.boot)
    end
    session_peak.track(list, node, status)
end

return housekeeping
