--- Implements the settings on_gain and on_loss. These shell commands run on a node that has gained or lost the group.
---
--- Status checks trigger these hooks, not the steps of a move. So they also run after an adoption, after a stop by
--- self-fencing, and on a node that becomes reachable again. The node records which hook ran last.

local remote = require "remote"
local tables = require "tables"

local node_hooks = {}

local RUN = script_file "node_hook/run.sh"

local function make_command(set, node, event)
    local addresses = table.concat(tables.list_field(group.addresses, "cidr"), " ")
    if remote.is_windows(node) then
        return require("windows_commands").make_hook(event, set["on_" .. event] or "",
            { BATON_GROUP = group.name, BATON_NODE = node.name, BATON_FLOATING_ALL = addresses, BATON_EVENT = event })
    end
    return remote.shell(RUN, group.name, event, set.on_gain or "", set.on_loss or "",
        "BATON_GROUP=" .. group.name, "BATON_NODE=" .. node.name, "BATON_FLOATING_ALL=" .. addresses)
end

local function run_hook(set, node, event, timeout)
    local request = { command = make_command(set, node, event), timeout = timeout }
    if event == "none" then
        request.query = "validation"
    else
        request.effect = "on_" .. event
        request.housekeeping = true
        if set[request.effect] then
            request.summary = ("%s  # %s"):format(set[request.effect], request.effect)
        end
    end
    return node:exec(request)
end

local last_event = {} -- by node: the hook that the node is known to have run last

--- Makes the next status check ask the node which hook is due: it may have rebooted.
function node_hooks.forget(node)
    last_event[node] = nil
end

--- Runs the hook that is due after a status check, if any, and logs a failure. Waits, but not for a slow hook.
---@param list ResourceList
---@param node Node
---@param event "gain"|"loss"  gain: the node owns the group and all resources run; loss: no resource runs
---@param timeout number  seconds
function node_hooks.dispatch(list, node, event, timeout)
    local set = list.settings
    local has_hooks = set.on_gain or set.on_loss
    if has_hooks and event ~= last_event[node] then
        last_event[node] = nil -- Clear the cached name of the last hook first: the request may be cancelled.
        local result = run_hook(set, node, event, timeout)
        if not result.unknown then
            last_event[node] = event
        end
        if result.failed then
            log("warning", ("%s: %s"):format(node.name, remote.format_error(result)))
        end
    end
end

--- Returns the check that shows a failed hook in `baton status`.
---@param set table  the policy's settings
---@return Check? check  nil if neither on_gain nor on_loss is set
function node_hooks.make_check(set)
    if not (set.on_gain or set.on_loss) then
        return nil
    end
    return check { name = "node-hooks", title = "the last on_gain or on_loss hook command succeeded",
        advice = "correct the command, and run it on the node by hand. This check passes after the next move",
        run = function(node) return remote.to_outcome(run_hook(set, node, "none", 20)) end }
end

return node_hooks
