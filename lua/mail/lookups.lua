--- The probe that tells a lost table server, such as SQL or LDAP, from a fault of Postfix. While Postfix can't look up
--- the SMTP probe's recipient, each node tries that with postmap. outside_causes.lua reads its value. It fails only
--- on a standby that alone had lost a table, until that table answers there. A cold standby says nothing about a table
--- whose server is on the node itself, because that may be stopped there by design.

local outside_causes = require "outside_causes"
local postfix_script = require "postfix_script"
local remote         = require "remote"
local standing       = require "standing"
local tables         = require "tables"

local lookups = {}

local LOOK_UP = postfix_script.FOR_INSTANCE .. script_file "mail/lookups.sh"

local NO_ANSWER = 5 -- an exit code of lookups.sh
local RETRY     = 15 -- seconds between the tries on such a standby
local VERDICT   = outside_causes.LOOKUPS

--- Seconds that lookups.try may take.
lookups.TIMEOUT = 10

---@class TableFault
---@field text string
---@field places string[]  the ports and paths at which the table's server may be on the node itself

local tried_at = {} -- by node
local returned_at = {} -- by node: when its tables last began to answer again

-- Returns true if the SMTP probe has not run since the node's tables have returned.
---@param list ResourceList
---@param name string  of the SMTP probe
---@param node Node
---@return boolean
local function awaits_smtp(list, name, node)
    if node[list.lookups].value >= VERDICT.fails then
        returned_at[node] = now()
    end
    return now() - node[name].seen_for - node[name].latency < (returned_at[node] or -math.huge)
end

--- Looks a recipient up on the node. Waits.
---@param config string  Postfix's configuration directory
---@param recipient? string
---@param node Node
---@return boolean has_answered  all tables
---@return TableFault? fault  if one is known not to
function lookups.try(config, recipient, node)
    local command = remote.shell(LOOK_UP, config, recipient or "postmaster",
        table.concat(tables.list_field(group.addresses, "ip"), " "))
    local result = node:exec { command = command, query = "mail.lookups", timeout = lookups.TIMEOUT }
    if result.code ~= NO_ANSWER then
        return result.ok
    end
    local fault = { places = {},
        text = ("the table %s does not answer %s"):format(result.out:match "[^\n]*":sub(1, 160), node.name) }
    for place in result.out:gmatch "\nlocal (%S+)" do
        table.insert(fault.places, place)
    end
    return false, fault
end

-- Waits.
---@param list ResourceList
---@param name string  of the SMTP probe
---@param postfix PostfixInstance
---@param node Node
---@return boolean, string, integer
local function try_tables(list, name, postfix, node)
    local active, lost = group.active_node, standing.get("subjects", "lookups", node)
    local is_due = active and outside_causes.may_lack_table(active[name])
    if not (is_due or lost) then
        return true, "Postfix reports no failed lookup", VERDICT.untried
    elseif not is_due and now() < (tried_at[node] or -math.huge) + RETRY then
        return node == active, lost, VERDICT.fails
    end
    tried_at[node] = now()
    local works_elsewhere = tables.find(group.nodes, function(other)
        return other ~= node and other[list.lookups].value == VERDICT.answered
    end)
    local has_answered, fault = lookups.try(postfix.config, list.probes[name].recipient, node)
    local is_stopped = postfix.is_moved and node ~= active
    local server = fault and not is_stopped and list.find_table_server(node, fault)
    if fault and fault.places[1] and is_stopped then
        standing.set("subjects", "lookups", node, nil)
        return true, "the server of Postfix's tables need not run on a standby", VERDICT.unknown
    elseif server then -- That unit's own probe is about to fail.
        return true, server.name .. " serves a table that does not answer", VERDICT.untried
    elseif has_answered then
        standing.set("subjects", "lookups", node, nil)
        local is_awaited = node == active and awaits_smtp(list, name, node)
        return true, "Postfix's tables answer", is_awaited and VERDICT.untried or VERDICT.answered
    elseif fault then
        local text = fault.text
        if works_elsewhere then
            standing.set("subjects", "lookups", node, text)
        end
        return node == active or not lost, text, works_elsewhere and VERDICT.fails_alone or VERDICT.fails
    elseif lost and node ~= active then
        return false, lost, VERDICT.fails
    end
    return true, "Baton can't try Postfix's tables", VERDICT.unknown
end

--- Returns the probe.
---@param list ResourceList
---@param name string  of the SMTP probe
---@param postfix PostfixInstance
---@return Probe
function lookups.make_probe(list, name, postfix)
    return probe.custom { every = list.settings.every, timeout = 2 * lookups.TIMEOUT + 1, warn_only = true, pure = true,
        run = function(node) return try_tables(list, name, postfix, node) end }
end

return lookups
