--- A service with commands of its own, or an init script. With systemd it runs in a transient unit, so that none of
--- its processes is overlooked. Without systemd or root, its processes are tagged instead.

local remote   = require "remote"
local resource = require "resource"

local commands = {}

local UNIT    = script_file "linux/cgroup.sh" .. "\n" .. script_file "commands/unit.sh" .. "\n"
local CONTROL = UNIT .. script_file "commands/tag.sh" .. "\n" .. script_file "systemd/journal.sh" .. "\n"

local START  = CONTROL .. script_file "commands/start.sh"
local STOP   = CONTROL .. script_file "commands/stop.sh"
local KILL   = CONTROL .. script_file "commands/kill.sh" .. "\n" .. script_file "commands/stop.sh"
local STATUS = UNIT .. script_file "commands/status.sh"

local INIT = script_file "commands/init.sh" .. "\n"

local START_GRACE = 30 -- seconds; a daemon may write its pid file after the start command has ended

--- A word for a line of /bin/sh that stands for exactly this text.
---@param text string
---@return string
function commands.quote(text)
    return "'" .. text:gsub("'", "'\\''") .. "'"
end

--- The name of the transient unit of a resource, without ".service".
---@param name string  of the resource
---@return string
function commands.unit_name(name)
    return (("baton-%s-%s"):format(group.name, name):gsub("[^%w%-]", "_"))
end

--- A service from lines for /bin/sh. `status` exits with 0 if it runs, and with 3 if it does not.
---@param options { name: string, start: string, stop: string, status: string, kill?: string, init?: string }
---  also the options of resource.new. init: a script of /etc/init.d, instead of the lines
---@return Resource
function commands.new(options)
    local lines = { start = options.start, stop = options.stop, status = options.status }
    if options.init then
        local init = "service " .. commands.quote(options.init)
        -- LSB: 1 and 2 say that it is dead and has left a file behind.
        lines = { start = init .. " start", stop = init .. " stop",
            kill = "[ -d /run/systemd/system ] || " .. init .. " stop", -- init.sh has stopped the unit already
            status = init .. " status; case $? in 0) ;; 1 | 2 | 3) exit 3 ;; *) exit 4 ;; esac" }
    end
    local name = options.name or options.init or group.name
    for _, key in ipairs { "start", "stop", "status" } do
        if type(lines[key]) ~= "string" then
            error(("commands %s: %s is missing; it is a line for /bin/sh"):format(name, key), 0)
        end
    end
    local unit = commands.unit_name(name)
    local function with_init_unit(verb, script, ...)
        if options.init then
            return remote.shell(INIT .. script, options.init .. ".service", require("systemd").scripts[verb], ...)
        end
        return remote.shell(script, ...)
    end
    return resource.new({
        kind = "commands", name = name, system = "linux", unit = options.init, start_grace = START_GRACE,
        start = remote.shell(START, unit, lines.start, lines.status),
        stop = remote.shell(STOP, unit, lines.stop, lines.status),
        kill = with_init_unit("kill", KILL, unit, options.kill or lines.kill or lines.stop, lines.status),
        status = with_init_unit("status", STATUS, unit, lines.status),
    }, options)
end

--- <commands name= start= stop= status= kill=/> or <commands name= init=/>
---@return Resource
function commands.from_xml(element)
    return commands.new(resource.read_attributes(element,
        { name = "string!", start = "string", stop = "string", status = "string", kill = "string", init = "string" }))
end

return commands
