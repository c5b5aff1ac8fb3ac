--- Does the work that follows from a node's status: the self-fencing lease, the shutdown unit, on_gain and on_loss.

local node_hooks = require "node_hooks"
local resource   = require "resource"
local shutdown   = require "shutdown"
local watcher    = require "watcher"

local housekeeping = {}

--- Runs what is due after a status check. Waits.
---@param list ResourceList
---@param node Node
---@param status? NodeStatus  nil: the node has not answered
function housekeeping.run(list, node, status)
    if not status then
        return node_hooks.forget(node)
    end
    local seconds = resource.status_timeout / 2
    if list.self_fence and status.shows_watcher then
        list.self_fence:update_lease(node, status.began, status.grant, status.runs ~= false)
    elseif not list.self_fence and list:get_start_record().leases[node.name] then -- Self-fencing was turned off.
        deadline(seconds, watcher.disarm, list:get_start_record(), node, seconds)
    end
    -- Installing the shutdown unit in the start would lengthen the outage, and miss a service that was already running.
    -- A `baton restrict` dry run has no boot ID, but must send the command too.
    if status.boot == false or status.boot and status.runs and node.state == "Active"
        and not (list.self_fence and list.self_fence:is_arming(node)) then
        shutdown.prepare(list, node, status.boot, resource.status_timeout)
    end
    if list:is_status_current(node, status.began) then
        node_hooks.dispatch(list, node, status.runs == false and "loss" or node.owns_group and status.whole and "gain",
            seconds)
    end
end

return housekeeping
