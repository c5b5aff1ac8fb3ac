--- The resource kind for a service that is controlled by shell commands or by an init script. With systemd the service
--- runs in a transient unit, so that all its processes can be found. Without systemd or root, they are tagged instead.

local remote   = require "remote"
local resource = require "resource"

local commands = {}

local UNIT    = script_file "linux/cgroup.sh" .. "\n" .. script_file "commands/unit.sh" .. "\n"
local CONTROL = UNIT .. script_file "commands/tag.sh" .. "\n" .. script_file "systemd/journal.sh" .. "\n"

local START  = CONTROL .. script_file "commands/start.sh"
local STOP   = CONTROL .. script_file "commands/stop.sh"
local KILL   = CONTROL .. script_file "commands/kill.sh" .. "\n" .. script_file "commands/stop.sh"
local STATUS = remote.LIMIT .. UNIT .. script_file "commands/status.sh"

local function add_report(script)
    return ("%scontrol() (\n%s\n)\ncheck() {\n%s\n}\n%s"):format(remote.LIMIT .. CONTROL, script,
        script_file "commands/status.sh", script_file "commands/report.sh")
end

local REPORTING_START = add_report(script_file "commands/start.sh")
local REPORTING_STOP  = add_report(script_file "commands/stop.sh")

local GRANT  = script_file "permit/common.sh" .. '\ngrant_permit_of "$4" || exit 1\n'
local REVOKE = script_file "permit/common.sh" .. '\nrevoke_permit_of "$4"\n'
local INIT   = script_file "commands/init.sh" .. "\n"

local INIT_START = script_file "commands/init_start.sh" .. "\n" .. GRANT .. START

local START_GRACE = 30 -- seconds; a daemon may write its pid file after the start command has ended

local function summarize(line, command)
    return { command = command, summary = line }
end

local function make_scripts(unit, lines)
    return {
        start = remote.shell(REPORTING_START, unit, lines.start, lines.status),
        stop = remote.shell(REPORTING_STOP, unit, lines.stop, lines.status),
        kill = remote.shell(KILL, unit, lines.kill, lines.status),
        status = remote.shell(STATUS, unit, lines.status),
    }
end

local function make_init_scripts(unit, lines, init)
    local init_unit = init .. ".service"
    local for_unit = require("systemd").scripts
    return {
        start = remote.shell(INIT_START, init_unit, for_unit.status, unit, lines.start, lines.status, init),
        stop = remote.shell(REVOKE .. STOP, unit, lines.stop, lines.status, init),
        kill = remote.shell(INIT .. KILL, init_unit, for_unit.kill, unit, lines.kill, lines.status),
        status = remote.shell(INIT .. STATUS, init_unit, for_unit.status, unit, lines.status),
    }
end

--- Returns the name of a resource's transient unit, without ".service".
---@param name string  the name of the resource
---@return string
function commands.unit_name(name)
    return (("baton-%s-%s"):format(group.name, name):gsub("[^%w%-]", "_"))
end

--- Returns a resource that is controlled by commands for /bin/sh, or on Windows for PowerShell. `status` must exit with
--- 0 if the service runs, and with 3 if it does not. Raises an error if start, stop or status is missing.
---@param options { name: string, start: string, stop: string, status: string, kill?: string, init?: string }
---   also the options of resource.new. init: a script in /etc/init.d, instead of the commands
---@return Resource
function commands.new(options)
    resource.check_keys("commands.new", options, "name, start, stop, status, kill, init, …")
    local lines = { start = options.start, stop = options.stop, status = options.status }
    if options.init then
        local init = "service " .. remote.quote(options.init)
        -- LSB status codes 1 and 2 mean that the service is dead and has left a pid or lock file.
        lines = { start = init .. " start", stop = init .. " stop",
            kill = "[ -d /run/systemd/system ] || " .. init .. " stop", -- init.sh has stopped the unit already
            status = init .. " status; case $? in 0) ;; 1 | 2 | 3) exit 3 ;; *) exit 4 ;; esac" }
    end
    local name = options.name or options.init or group.name
    for _, key in ipairs { "start", "stop", "status" } do
        if type(lines[key]) ~= "string" then
            error(("commands %s: %s is missing; set it to a shell command"):format(name, key), 0)
        end
    end
    if remote.on_windows() and not options.init then
        local spec = require("windows_commands").make_commands(options)
        spec.kind = "commands"
        spec.name = name
        spec.system = "windows"
        spec.start_grace = START_GRACE
        return resource.new(spec, options)
    end
    local unit = commands.unit_name(name)
    lines.kill = options.kill or lines.kill or lines.stop
    local scripts
    if options.init then
        scripts = make_init_scripts(unit, lines, options.init)
    else
        scripts = make_scripts(unit, lines)
    end
    return resource.new({
        kind = "commands", name = name, system = "linux", unit = options.init, start_grace = START_GRACE,
        start = summarize(lines.start, scripts.start), stop = summarize(lines.stop, scripts.stop),
        kill = summarize(lines.kill, scripts.kill), status = scripts.status,
    }, options)
end
commands.new = require("origin").track("commands.new", commands.new)

--- Returns the resource of <commands name= start= stop= status= kill=/> or <commands name= init=/>.
---@param element table  an entry of group.resources
---@return Resource
function commands.from_xml(element)
    return commands.new(resource.read_attributes(element,
        { name = "string!", start = "string", stop = "string", status = "string", kill = "string", init = "string" }))
end

return commands
