--- Preflight checks that compare each server with the one where the service is known to work; see reference.lua.

local findings     = require "findings"
local reference    = require "reference"
local remote       = require "remote"
local tables       = require "tables"
local unit_scripts = require "unit_scripts"

local comparison = {}

local SOFTWARE = script_file "readiness/software.sh"

-- Returns a function that waits for a script, and returns { KIND = { NAME = VALUE } }; `uses` is a set of "KIND NAME".
local function make_fetcher(script, ...)
    local command = remote.shell(script, ...)
    return function(node)
        local result = node:exec { command = command, timeout = 25, output_max = 1 << 20 }
        if not result.ok then
            return nil, ("can't inspect %s: %s"):format(node.name, remote.format_error(result))
        elseif result.truncated then
            return nil, ("can't inspect %s: its answer is too long"):format(node.name)
        end
        local facts = { user = {}, group = {}, uses = {}, package = {}, program = {}, unit = {} }
        for kind, name, value in result.out:gmatch "(%l+) (%S+) ([^\n]+)" do
            if kind == "uses" then
                facts.uses[name .. " " .. value] = value
            elseif facts[kind] then
                facts[kind][name] = value
            end
        end
        return facts
    end
end

-- Returns the commands that give a user or group (`kind`) the ID `id`. `own_id` is nil if the account is missing.
local function advise_on_account(kind, name, id, own_id)
    local option = kind == "user" and "u" or "g"
    if not own_id then
        return { "%sadd -%s %s %s", kind, option, id, name }
    end
    return { "%smod -%s %s %s, then correct the owner of what this lists: find / -xdev -%sid %s",
        kind, option, id, name, option, own_id }
end

local function compare_accounts(own, wanted, node, active)
    for _, kind in ipairs { "user", "group" } do
        for name, id in pairs(wanted[kind]) do
            local own_id = own[kind][name]
            if wanted.uses[kind .. " " .. name] and own_id ~= id then
                local here = own_id and "ID " .. own_id or "is missing"
                local problem = ("the %s %s has ID %s on %s, but %s here, so the service could not use its data")
                    :format(kind, name, id, active.name, here)
                return problem, { "on %s: %s", node.name, advise_on_account(kind, name, id, own_id) }
            end
        end
    end
end

local function compare_software(own, wanted, node, active)
    local same_version = { "install the same version on %s and %s", node.name, active.name }
    for name, version in pairs(wanted.package) do
        if own.package[name] and own.package[name] ~= version then
            return ("%s has version %s here, but %s on %s"):format(name, own.package[name], version, active.name),
                same_version
        end
    end
    for name, sum in pairs(wanted.unit) do
        if own.unit[name] ~= sum then
            return ("the files of the unit %s differ from those on %s"):format(name, active.name),
                { "compare on both: systemctl cat %s. Put what must differ into an accepted EnvironmentFile", name }
        end
    end
    for path, sum in pairs(wanted.program) do
        if own.program[path] and own.program[path] ~= sum then
            return ("the program %s differs from that on %s"):format(path, active.name), same_version
        end
    end
end

-- `fetch` returns the facts of a node, or nil and an error. `compare` returns the first difference, and advice.
local function make_check(item, fetch, compare)
    local comparer = {}
    function comparer.compare(node, model)
        local wanted, why = fetch(model)
        local own
        if wanted then
            own, why = fetch(node)
        end
        if not own then
            return { detail = why }
        end
        local difference, advice = compare(own, wanted, node, model)
        return { is_equal = not difference, detail = difference or "as on " .. model.name, advice = advice,
            snapshot = wanted }
    end
    function comparer.matches(node, wanted)
        local own = fetch(node)
        return own ~= nil and not compare(own, wanted, node, node)
    end
    function item.run(node)
        return reference.compare(item.name, comparer, node)
    end
    item.timeout = 120
    return check(item)
end

--- Returns the units of the service. With a hot standby no unit moves, so the required units are returned.
---@param resources Resource[]
---@return string[]
function comparison.list_units(resources)
    local units = {}
    local function add_unit(r)
        if r.unit and not r.disk and not tables.contains(units, r.unit) then
            table.insert(units, r.unit)
        end
    end
    for _, r in ipairs(resources) do
        add_unit(r)
    end
    if not units[1] then
        for _, r in pairs(resources.required or {}) do
            add_unit(r)
        end
    end
    return units
end

--- Returns the versions and checksums of the service's units on a node, or nil and an error. Waits.
---@param units string[]
---@param node Node
---@return table?, string?
function comparison.fetch_software(units, node)
    if remote.is_windows(node) or not units[1] then
        return {}
    end
    return make_fetcher(SOFTWARE, table.unpack(units))(node)
end

--- Returns the checks of a group's resources.
---@param resources Resource[]
---@param are_optional? boolean  compare only the optional ones, instead of only the others
---@return Check[]
function comparison.make_checks(resources, are_optional)
    local prefix, units = are_optional and findings.OPTIONAL or "", {}
    for _, unit in ipairs(comparison.list_units(resources)) do
        local is_optional = tables.find(resources, function(r) return r.unit == unit and r.optional end) ~= nil
        if is_optional == (are_optional == true) then
            table.insert(units, unit)
        end
    end
    local directories = tables.join({ group.share }, tables.list_field(resources, "directory"))
    if #group.nodes < 2 or (are_optional and not units[1]) then
        return {}
    elseif remote.on_windows() then
        local checks = {}
        for i, one in ipairs(require("windows_comparison").list_topics(resources)) do
            checks[i] = make_check({ name = one.name, title = one.title }, one.fetch, one.compare)
        end
        return checks
    elseif not units[1] then
        return {}
    end
    local checks = {
        make_check({ name = prefix .. "same-software", title = "version and unit files are as on the active node" },
            make_fetcher(SOFTWARE, table.unpack(units)), compare_software),
    }
    if directories[1] then
        local item = { name = prefix .. "same-ids", title = "user and group IDs are as on the active node" }
        local script = remote.LIMIT .. tostring(unit_scripts.READ_SERVICE) .. "\n"
            .. script_file "readiness/accounts.sh"
        local fetch = make_fetcher(script, table.concat(units, " "), table.unpack(directories))
        table.insert(checks, make_check(item, fetch, compare_accounts))
    end
    return checks
end

return comparison
