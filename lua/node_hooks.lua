--- The settings on_gain and on_loss: lines for /bin/sh that run on the node that has gained or lost the group.
--
-- They follow from status checks, not from the steps of a move. So they also run after an adoption, after a stop by
-- the guardian, and on a node that comes back from a cut. The node remembers which one has run last.

local remote = require "remote"

local node_hooks = {}

local RUN    = script_file "node_hook/run.sh"
local EVENTS = { none = 0, gain = 1, loss = 2 }

local function send(set, node, event, timeout)
    local addresses = {}
    for i, place in ipairs(group.addresses) do
        addresses[i] = place.cidr
    end
    return node:exec { timeout = timeout, asks = event == "none" and "validation" or nil,
        effect = event ~= "none" and "on_" .. event or nil, housekeeping = event ~= "none" or nil,
        command = remote.shell(RUN, group.name, remote.variable(EVENTS[event]), set.on_gain or "", set.on_loss or "",
            "BATON_GROUP=" .. group.name, "BATON_NODE=" .. node.name,
            "BATON_FLOATING_ALL=" .. table.concat(addresses, " ")) }
end

--- Run the hook that is due after a status check, if any. Waits, but not for a slow hook.
---@param list ResourceList
---@param node Node
---@param event "gain"|"loss"|false|nil  gain: the node owns the group, and all resources run. loss: none does
---@param timeout number  seconds
function node_hooks.notify(list, node, event, timeout)
    local set, seen = list.settings, list.seen[node]
    if (set.on_gain or set.on_loss) and event and event ~= seen.hook_event then
        seen.hook_event = nil -- The status check may reach its deadline meanwhile.
        local result = send(set, node, event, timeout)
        seen.hook_event = not result.unknown and event or nil
        if result.failed then
            log("warning", ("%s: %s"):format(node.name, remote.complaint(result)))
        end
    end
end

--- The check that shows a failed hook in `baton status`; nil if the group has no such hooks.
---@param set table  the settings
---@return Check?
function node_hooks.check(set)
    if not (set.on_gain or set.on_loss) then
        return nil
    elseif remote.is_windows(group.nodes[1]) then
        error("the settings on_gain and on_loss are lines for /bin/sh, and need Linux nodes", 0)
    end
    return check { name = "node-hooks", title = "the last on_gain or on_loss has succeeded",
        advice = "correct the command, and run it there by hand. This check passes after the next move",
        run = function(node) return remote.done(send(set, node, "none", 20)) end }
end

return node_hooks
