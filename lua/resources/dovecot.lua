--- Dovecot, one instance of it, by its own commands.

local remote  = require "remote"
local service = require "service"

local dovecot = {}

local STATUS = script_file "dovecot/status.sh"
local STOP = script_file "dovecot/stop.sh"
local KILL = script_file "dovecot/kill.sh"
local START = script_file "dovecot/start.sh"

--- The instance that is configured in one file.
---@param options? { config?: string, unit?: string, deadline?: number, attempts?: integer }
---  config: its configuration file ("/etc/dovecot/dovecot.conf"). unit: the systemd unit that
---  starts and stops it, if systemd is to know of it; else `dovecot` and `doveadm stop` do.
---  deadline: seconds for one start or stop (30). attempts: of a start (1).
---@return Service
function dovecot.instance(options)
    options = options or {}
    local config = options.config or "/etc/dovecot/dovecot.conf"
    local spec = {
        name = "dovecot",
        start = remote.detached { "sh", "-c", START, "sh", config },
        stop = remote.shell(STOP, config),
        kill = remote.shell(KILL, config),
        status = remote.shell(STATUS, config),
        stopped = { [3] = true },
        deadline = options.deadline,
        attempts = options.attempts,
    }
    if options.unit then
        spec.unit = options.unit
        for _, verb in ipairs { "start", "stop", "restart" } do
            spec[verb] = remote.as_root { "systemctl", verb, "--", options.unit }
        end
    end
    return service.commands(spec)
end

return dovecot
