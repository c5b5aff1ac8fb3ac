--- Postfix, as the distribution's unit or as an instance with a configuration of its own.
--
-- `postfix status` ends with 1 both when it is stopped and when it could not find out. And it takes the
-- master daemon's lock to see whether that is free, so of two who ask at once one is told that it runs.
-- So the lock is asked for here, and where it is not free the master must be alive, too.

local commands = require "commands"
local remote   = require "remote"
local resource = require "resource"
local systemd  = require "systemd"

local postfix = {}

local LOOK = script_file "postfix/status.sh" .. "\n"
local START = 'postfix -c "$1" start'
local STATUS = LOOK .. "exit $?"
local STOP = LOOK .. script_file "postfix/stop.sh"
local KILL = LOOK .. script_file "postfix/kill.sh"

--- Postfix as a resource or a requirement.
---@param options? { config?: string }  also the options of resource.new. config: the configuration directory of an
---  instance that systemd does not know; without it, postfix.service
---@return Resource
function postfix.instance(options)
    local config = options and options.config
    if not config then
        return resource.new(systemd.unit { "postfix.service", name = "postfix" }, options)
    end
    local argument = "set -- " .. commands.quote(config) .. "\n"
    return resource.new(commands.new { name = "postfix", start = argument .. START, stop = argument .. STOP,
        kill = argument .. KILL, status = argument .. STATUS }, options)
end

--- A probe that fails if the master process is dead. An smtpd that survives its master keeps the port open, and an SMTP
--- probe can't tell that from a busy server. The node is asked only while the SMTP probe is overdue.
---@param spec { smtp: string, overdue: number, config?: string }  smtp: the name of the SMTP probe. overdue: seconds
---  since its last result
---@return Probe
function postfix.master_probe(spec)
    local request = { command = remote.shell(STATUS, spec.config or "/etc/postfix"), timeout = 3,
        asks = "service:postfix.running" }
    return probe.custom { on = "active", timeout = 4, fall = 2, rise = 1, pure = true, run = function(node)
        local smtp = node[spec.smtp]
        if smtp.status == "ok" and smtp.seen_for > spec.overdue and node:exec(request).code == 3 then
            return false, "the master process of Postfix is dead"
        end
        return true, "no sign of a dead master process"
    end }
end

return postfix
