--- A systemd unit, with the units that stop with it, trigger it or are triggered by it. Also a .mount or a .target.

local remote   = require "remote"
local resource = require "resource"

local systemd = {}

local STATE   = script_file "linux/cgroup.sh" .. "\n" .. script_file "systemd/state.sh" .. "\n"
local JOURNAL = script_file "systemd/journal.sh" .. "\n"

local START   = STATE .. JOURNAL .. script_file "systemd/start.sh"
local STOP    = STATE .. script_file "systemd/stop.sh"
local KILL    = STATE .. script_file "systemd/kill.sh"
local STATUS  = STATE .. script_file "systemd/status.sh"
local EXPLAIN = STATE .. JOURNAL .. script_file "systemd/explain.sh"

--- Scripts for the unit $1, for another kind whose processes are in a unit.
systemd.scripts = { status = STATUS, kill = KILL }

--- A unit: `systemd.unit { "postgresql@15-main", port = 5432 }`.
---@param options string|{ [1]: string, name?: string }  also the options of resource.new. name: as status shows it
---@return Resource
function systemd.unit(options)
    options = type(options) == "string" and { options } or options
    local unit = type(options) == "table" and options[1]
    if type(unit) ~= "string" then
        error('systemd.unit needs the name of a unit: systemd.unit { "postgresql.service" }', 2)
    end
    local mount = unit:match "^(.*)%.mount$"
    local directory = mount and "/" .. mount:gsub("%-", "/"):gsub("\\x(%x%x)", function(hex)
        return string.char(tonumber(hex, 16))
    end)
    return resource.new({
        kind = "unit", name = options.name or unit, system = "linux", unit = unit, disk = mount and true,
        directory = directory, status_is_proof = true,
        start = remote.shell(START, unit), stop = remote.shell(STOP, unit), kill = remote.shell(KILL, unit),
        status = remote.shell(STATUS, unit), explain = { command = remote.shell(EXPLAIN, unit), asks = "journal" },
    }, options)
end

--- <unit name=/>
---@return Resource
function systemd.from_xml(element)
    local options = resource.read_attributes(element, { name = "string!" })
    options[1] = options.name
    return systemd.unit(options)
end

return systemd
