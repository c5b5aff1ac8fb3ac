--- The check for units outside the group that depend on its units. systemd stops them with the service, or the permit
--- bars them, and nothing starts them again.

local advice_text  = require "advice_text"
local permit       = require "permit"
local remote       = require "remote"
local shared_text  = require "shared_text"
local tables       = require "tables"
local unit_scripts = require "unit_scripts"

local dependents = {}

local FIND = shared_text.new(script_file "permit/common.sh" .. "\n" .. script_file "readiness/dependents.sh")

local NAMES_MAX = 10 -- of one result; the status cuts longer texts off
local NAMES_MAX_BYTES = 190

-- Where a line goes. systemd refuses to start a socket whose service runs.
local PLACES = {
    { name = "socket", text = "to <resources>, before the service, which then restarts once:",
        line = '<unit name="%s"/>' },
    { name = "resource", text = "to the end of <resources>:", line = '<unit name="%s"/>' },
    { name = "requirement", text = "to the <group>:", line = '<require unit="%s"/>' },
}

-- Returns the group's units, and the set of those that run on all nodes.
local function list_units(resources)
    local units, is_required = {}, {}
    for _, r in ipairs(resources) do
        if permit.is_unit(r) then
            table.insert(units, r.unit)
        end
    end
    for _, r in pairs(resources.required or {}) do
        if permit.is_unit(r) then
            table.insert(units, r.unit)
            is_required[r.unit] = true
        end
    end
    return units, is_required
end

-- Returns the dependents in the nodes' outputs of dependents.sh, each once, as a list of { unit, place }.
local function parse_outputs(outputs, is_required)
    local found, is_listed = {}, {}
    for _, node in ipairs(group.nodes) do
        for unit, parent in (outputs[node.name] or ""):gmatch "(%S+) (%S+)" do
            local place = "resource"
            if is_required[parent] then
                place = "requirement"
            elseif unit:find "%.socket$" then
                place = "socket"
            end
            if not is_listed[unit] then
                table.insert(found, { unit = unit, place = place })
                is_listed[unit] = true
            end
        end
    end
    return found
end

local function make_advice(found)
    local parts = {}
    for _, place in ipairs(PLACES) do
        local lines = {}
        for _, one in ipairs(found) do
            if one.place == place.name then
                table.insert(lines, { place.line, one.unit })
            end
        end
        if #lines > 0 then
            table.insert(parts, { place.text .. " %s", advice_text.join(lines, " ") })
        end
    end
    return { "add %s Then: baton reload", advice_text.join(parts, " and ") }
end

-- Returns the detail and the advice of the failed check.
local function describe(found)
    local shown = { found[1] }
    local names = found[1].unit
    for i = 2, math.min(#found, NAMES_MAX) do
        local longer = names .. ", " .. found[i].unit
        if #longer > NAMES_MAX_BYTES then
            break
        end
        shown[i] = found[i]
        names = longer
    end
    if #shown < #found then
        names = ("%s and %d more"):format(names, #found - #shown)
    end
    return ("Baton leaves %s stopped after a restart or a move"):format(names), make_advice(shown)
end

--- Returns the check, or nil if the group has no units. It has one result for all nodes, since one edit corrects them.
---@param resources Resource[]
---@return Check?
function dependents.make_check(resources)
    local units, is_required = list_units(resources)
    if #units == 0 then
        return nil
    end
    local outputs = {} -- by node name; a node that does not answer keeps its last one
    local function run()
        local script = shared_text.join("[ -d /run/systemd/system ] || exit 0\n", unit_scripts.READ_SERVICE, FIND)
        local command = remote.shell(script, group.name, table.unpack(units))
        local failure
        for _, node in ipairs(group.nodes) do
            local result = node:exec { command = command, timeout = 20 }
            if result.ok then
                outputs[node.name] = result.out
            else
                failure = result
            end
        end
        if #tables.list_keys(outputs) == 0 then
            return remote.to_unknown(failure)
        end
        local found = parse_outputs(outputs, is_required)
        if #found > 0 then
            return false, describe(found)
        end
        return true
    end
    return check { name = "dependents", title = "units that stop with the service also start with it", on = "group",
        timeout = 25 * #group.nodes, run = run }
end

return dependents
