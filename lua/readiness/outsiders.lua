--- The checks of the units outside the group: none may write to the share, and each that the service uses on its own
--- server must run on the standby too. They look at the same facts as `baton new`.

local advice_text   = require "advice_text"
local assembled     = require "assembled"
local data_findings = require "data_findings"
local findings      = require "findings"
local remote        = require "remote"
local shared_text   = require "shared_text"
local standing      = require "standing"
local tables        = require "tables"
local unit_scripts  = require "unit_scripts"

local outsiders = {}

local FIND = shared_text.new(script_file "permit/common.sh" .. "\n" .. script_file "readiness/processes.sh" .. "\n"
    .. script_file "readiness/outsiders.sh")

local NO_ROOT   = 3  -- an exit code of outsiders.sh
local TIMEOUT   = 60 -- seconds for one run of it
local NAMED_MAX = 3  -- units in one result; the status cuts longer texts off
local KEPT_MAX  = 20 -- units in one node's finding

--- A unit outside the group that the service uses.
---@class UsedUnit
---@field unit string
---@field user string  the resource that uses it, directly or through other units
---@field place string  its port or path
---@field group? string  another group that has it

-- Waits.
---@param node Node
---@param resources Resource[]
---@param action string  a function of outsiders.sh
---@param ... string
---@return Result
local function inspect(node, resources, action, ...)
    local own = {}
    for _, r in ipairs(resources) do
        table.insert(own, r.unit or r.port or "")
    end
    local script = shared_text.join(unit_scripts.READ_SERVICE, unit_scripts.LINKS, FIND)
    return node:exec { command = remote.shell(script, action, table.concat(own, " "), ...), timeout = TIMEOUT }
end

---@param result Result
---@return "skipped"?, string
local function explain_failure(result)
    if result.code == NO_ROOT then
        return "skipped", "Baton's login may not see the processes of other users"
    end
    return remote.to_unknown(result)
end

---@param units string[]
---@return Advice
local function advise_adding(units)
    local options = {}
    for i, unit in ipairs(units) do
        options[i] = { "--unit %s", unit }
    end
    return { "baton add %s %s", group.name, advice_text.join(options, " ") }
end

-- ---- The share ---------------------------------------------------------------------------------

-- A service that another group requires on all servers has no mark there. Waits.
---@param list ResourceList
---@param node Node
---@param unit string
---@return boolean
local function may_belong_to_hot_group(list, node, unit)
    if list.host.other_groups_on(node) == 0 then
        return false
    end
    return not tables.find(group.nodes, function(other)
        return other ~= node and not other.silent and inspect(other, {}, "print_absent", unit).out ~= ""
    end)
end

-- Most looks miss a unit that writes now and then, so it is asked about for as long as it runs outside a group.
---@param list ResourceList
---@return boolean|string|nil, string?, Advice?, string[]?
local function check_share(list)
    local failure
    for _, node in ipairs(group.nodes) do
        local earlier = table.concat(standing.get("subjects", "share-users", node) or {}, " ")
        local result = not node.silent and inspect(node, list.judged, "print_writers", group.share, earlier)
        local units = {}
        for unit in (result and result.ok and result.out or ""):gmatch "%S+" do
            if #units < NAMED_MAX and not (findings.is_accepted(unit) or may_belong_to_hot_group(list, node, unit)) then
                table.insert(units, unit)
            end
        end
        if result and result.ok then
            standing.set("subjects", "share-users", node, units[1] and units or nil)
        end
        if units[1] then
            local text = ("%s on %s writes to the share, but is in no group: Baton neither stops nor moves it")
                :format(table.concat(units, ", "), node.name)
            local advice = { "if it belongs to the service: %s", advise_adding(units) }
            return data_findings.report("outsider", text, advice, units)
        elseif result and not result.ok then
            failure = result
        end
    end
    if failure then
        return explain_failure(failure)
    elseif assembled.find_active_node().silent then
        return nil, "the active node does not answer"
    end
    return true, "no other service writes to " .. group.share
end

--- Returns the check `share-users`.
---@param list ResourceList
---@return Check
function outsiders.make_share_check(list)
    return check { name = "share-users", title = "only units of a group write to the share", on = "group",
        timeout = (TIMEOUT + 10) * #group.nodes, run = function() return check_share(list) end }
end

-- ---- What the service uses ---------------------------------------------------------------------

-- Returns the units outside the group that the resources use, the nearest first, and whether all was read.
---@param output string  of print_uses
---@param resources Resource[]
---@return UsedUnit[], boolean
local function parse_uses(output, resources)
    local user_of, is_own, groups, used = {}, {}, {}, {}
    local is_wanted = tables.to_set(tables.list_field(resources, "unit"))
    for member, unit in output:gmatch "member (%S+)=(%S+)" do
        is_own[member] = true
        user_of[member] = is_wanted[unit] and unit or user_of[member]
    end
    for unit, name in output:gmatch "grouped (%S+) (%S+)" do
        groups[unit] = name
    end
    for user, unit, place in output:gmatch "uses (%S+) (%S+) (%S+)" do
        if user_of[user] and not (user_of[unit] or is_own[unit]) and #used < KEPT_MAX then
            user_of[unit] = user_of[user]
            table.insert(used, { unit = unit, user = user_of[user], place = place, group = groups[unit] })
        end
    end
    local is_complete = true
    for unit in output:gmatch "unread (%S+)" do
        is_complete = is_complete and not user_of[unit]
    end
    return used, is_complete
end

---@param list ResourceList
---@param unit string
---@return boolean
local function is_settled(list, unit)
    local function has_unit(r) return r.unit == unit or r.unit == unit:gsub("%.service$", "") end
    return findings.is_accepted(unit) or tables.find(list.judged, has_unit) ~= nil
end

---@param lacking UsedUnit[]
---@param node Node
---@return string, Advice
local function describe_lack(lacking, node)
    local first = lacking[1]
    local units = { table.unpack(tables.list_field(lacking, "unit"), 1, math.min(#lacking, NAMED_MAX)) }
    local advice = { "to move it with the service: %s. If each server can have its own, enable and start it on %s",
        advise_adding(units), node.name }
    if first.group then
        advice = { "the group %s moves it by itself: take it out there, and run: %s", first.group,
            advise_adding(units) }
    end
    local text = ("%s lacks %s, which %s uses on its own server (%s), and which is not in the group")
        :format(node.name, first.unit, first.user, first.place:gsub("^%d+$", "port %0"):sub(1, 80))
    if #lacking > 1 then
        text = ("%s; likewise %s"):format(text, table.concat(units, ", ", 2))
    end
    return text, findings.extend_advice(advice, units)
end

-- Only a running unit shows that it is used. So a node keeps its finding when it takes over, and while the active node
-- is away.
---@param name string  of the check
---@param list ResourceList
---@param resources Resource[]
---@param node Node
---@return boolean|"skipped"|nil, string?, Advice?
local function check_uses(name, list, resources, node)
    local active, used = assembled.find_active_node(), standing.get("subjects", name, node) or {}
    local is_complete, failure = true, nil
    if node ~= active then
        local result = inspect(active, list.judged, "print_uses")
        if result.ok and not result.truncated then
            used, is_complete = parse_uses(result.out, resources)
        else
            failure = result
        end
    end
    local open, lacking = {}, {}
    for _, one in ipairs(used) do
        if not is_settled(list, one.unit) then
            table.insert(open, one)
        end
    end
    local result = open[1] and inspect(node, {}, "print_absent", table.unpack(tables.list_field(open, "unit")))
    if result and not result.ok then
        return explain_failure(result)
    end
    for _, one in ipairs(open) do
        if (" " .. result.out:gsub("\n", " ")):find(" " .. one.unit .. " ", 1, true) then
            table.insert(lacking, one)
        end
    end
    standing.set("subjects", name, node, lacking[1] and lacking or nil)
    if lacking[1] then
        return false, describe_lack(lacking, node)
    elseif failure and not used[1] then
        return explain_failure(failure)
    elseif not is_complete then
        return "skipped", "the service's configuration is too large to read it all"
    elseif node == active then
        return true, "the other servers are compared with this one"
    end
    return true, open[1] and "it runs what the service uses" or "the service uses no unit outside the group"
end

--- Returns the check that a standby would have all that these resources use on their server.
---@param name string
---@param list ResourceList
---@param resources Resource[]
---@return Check
function outsiders.make_use_check(name, list, resources)
    return check { name = name, title = "the server has all that the service uses", timeout = 2 * TIMEOUT + 30,
        run = function(node) return check_uses(name, list, resources, node) end }
end

return outsiders
