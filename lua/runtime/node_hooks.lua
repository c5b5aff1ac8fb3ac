--- Implements the settings on_gain, on_loss and on_standby. These shell commands run on a node whose role has changed.
---
--- Status checks trigger these hooks, not the steps of a move. So they also run after an adoption, after a stop by
--- self-fencing, and on a node that becomes reachable again. The node records which hook ran last, and its result.

local remote = require "remote"
local tables = require "tables"

local node_hooks = {}

local RUN = remote.LIMIT .. script_file "node_hook/run.sh"

local EVENTS = { "gain", "loss", "standby" }
local STILL_RUNS = 4 -- an exit code of the script
local PATIENCE = 130 -- seconds; a hook is killed after a minute, and may first wait for another one

local function make_command(list, node, event, again)
    local line = list.settings["on_" .. event] or ""
    local addresses = table.concat(tables.list_field(group.addresses, "cidr"), " ")
    local active = group.active_node and group.active_node.name or ""
    if remote.is_windows(node) then
        local variables = { BATON_GROUP = group.name, BATON_NODE = node.name, BATON_FLOATING_ALL = addresses,
            BATON_ACTIVE_NODE = active, BATON_EVENT = event }
        return require("windows_commands").make_hook(event, line, variables, again, list:get_boot(node))
    end
    return remote.shell(RUN, group.name, event, line, again and "again" or "once", "BATON_GROUP=" .. group.name,
        "BATON_NODE=" .. node.name, "BATON_FLOATING_ALL=" .. addresses, "BATON_ACTIVE_NODE=" .. active)
end

local asked_at = {} -- by node and event: when the node was first asked, or true once its result is known
local has_new_address = {} -- by node: Baton has added an address since on_gain

local function run_hook(list, node, event, asked, timeout)
    local name = "on_" .. event
    local again = list.host.take_hook_retry(node, name)
    if event == "gain" and has_new_address[node] then
        has_new_address[node] = nil
        again = true
    end
    if asked[event] == true and not again then
        return
    elseif again or not asked[event] then
        asked[event] = now()
    end
    local line = list.settings[name]
    local result = node:exec { command = make_command(list, node, event, again), timeout = timeout, effect = name,
        housekeeping = true, summary = line and ("%s  # %s"):format(line, name) }
    local still_runs = result.code == STILL_RUNS and now() < asked[event] + PATIENCE
    if result.unknown or still_runs then
        return
    end
    asked[event] = true
    local why = result.failed and remote.format_error(result) or nil
    list.host.report_hook(node, name, why)
    if why then
        log("warning", ("%s: %s"):format(node.name, why))
    end
end

--- Makes the next status check ask the node which hook is due: it may have rebooted.
function node_hooks.forget(node)
    asked_at[node] = nil
end

--- Makes on_gain run again after an address was added. The kernel has deleted the routes that used that address, and no
--- status check may have seen it missing.
function node_hooks.repeat_gain(node)
    has_new_address[node] = true
end

--- Runs the hooks that are due after a status check, and reports their results. Waits, but not for a slow hook.
---@param list ResourceList
---@param node Node
---@param applies { gain?: boolean, loss?: boolean, standby?: boolean }  the events that fit the node's state
---@param timeout number  seconds
function node_hooks.dispatch(list, node, applies, timeout)
    local set = list.settings
    if not (set.on_gain or set.on_loss or set.on_standby) then
        return
    end
    local asked = asked_at[node] or {}
    asked_at[node] = asked
    for _, event in ipairs(EVENTS) do
        if not applies[event] then
            asked[event] = nil
            list.host.report_hook(node, "on_" .. event, nil)
        end
    end
    for _, event in ipairs(EVENTS) do
        if applies[event] then
            run_hook(list, node, event, asked, timeout)
        end
    end
end

return node_hooks
