--- The resource kind for a systemd unit, also a .mount or a .target. The resource includes the units that stop with
--- that unit, trigger it or are triggered by it.

local remote       = require "remote"
local resource     = require "resource"
local unit_scripts = require "unit_scripts"

local systemd = {}

local SERVICE  = tostring(unit_scripts.READ_SERVICE)
local REPORT   = SERVICE .. script_file "systemd/report.sh" .. "\n"
local PERMIT   = script_file "permit/common.sh" .. "\n"
local JOURNAL  = script_file "systemd/journal.sh" .. "\n"
local STOP_JOB = script_file "systemd/stop_job.sh" .. "\n"
local SOCKETS  = script_file "linux/sockets.sh" .. "\n"
local PACKAGES = script_file "linux/packages.sh" .. "\n"

local START   = REPORT .. PERMIT .. JOURNAL .. script_file "systemd/start.sh"
local STOP    = REPORT .. PERMIT .. STOP_JOB .. SOCKETS .. script_file "systemd/stop.sh"
local KILL    = SERVICE .. PERMIT .. STOP_JOB .. script_file "systemd/kill.sh"
local STATUS  = REPORT .. PERMIT .. PACKAGES .. script_file "systemd/status.sh"
local EXPLAIN = SERVICE .. JOURNAL .. script_file "systemd/explain.sh"

--- The status and kill scripts for the unit $1, for other resource kinds whose processes run in a unit.
systemd.scripts = { status = STATUS, kill = KILL }

local function decode_hex(digits)
    return string.char(tonumber(digits, 16))
end

-- Returns the mount point that the name of a .mount unit encodes (see systemd-escape(1)), or nil for another unit.
local function find_mount_point(unit)
    local escaped = unit:match "^(.*)%.mount$"
    if not escaped then
        return nil
    end
    local path = escaped:gsub("%-", "/")
    return "/" .. path:gsub("\\x(%x%x)", decode_hex)
end

--- Returns the resource for a unit: `systemd.unit { "postgresql@15-main", port = 5432 }`.
---@param options string|{ [1]: string, name?: string }  the unit, and the options of resource.new. name: the resource's
---   name in the status (default: the unit)
---@return Resource
function systemd.unit(options)
    if type(options) == "string" then
        options = { options }
    end
    local unit = type(options) == "table" and options[1]
    if type(unit) ~= "string" then
        error('systemd.unit needs the name of a unit: systemd.unit { "postgresql.service" }', 0)
    end
    resource.check_keys("systemd.unit", options, "name, …")
    local directory = find_mount_point(unit)
    local is_disk -- nil, not false, for other units: the start record compares this field
    if directory then
        is_disk = true
    end
    local function make_command(verb, script)
        return { command = remote.shell(script, unit), summary = ("systemctl %s %s"):format(verb, unit) }
    end
    return resource.new({
        kind = "unit", name = options.name or unit, system = "linux", unit = unit, disk = is_disk,
        directory = directory, status_is_proof = true,
        start = make_command("start", START), stop = make_command("stop", STOP), kill = make_command("kill", KILL),
        status = remote.shell(STATUS, unit), explain = { command = remote.shell(EXPLAIN, unit), query = "journal" },
    }, options)
end
systemd.unit = require("origin").track("systemd.unit", systemd.unit)

--- Returns the resource of <unit name=/>.
---@param element table  an entry of group.resources
---@return Resource
function systemd.from_xml(element)
    local options = resource.read_attributes(element, { name = "string!" })
    options[1] = options.name
    return systemd.unit(options)
end

return systemd
