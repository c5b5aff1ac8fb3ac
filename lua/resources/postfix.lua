--- Postfix, one instance of it, by its own commands.
--
-- `postfix status` ends with 1 both when it is stopped and when it could not find out. And it takes the
-- master daemon's lock to see whether that is free, so of two who ask at once one is told that it runs.
-- So the lock is asked for here, and where it is not free the master must be alive, too.

local remote  = require "remote"
local service = require "service"

local postfix = {}

local LOOK = script_file "postfix/look.sh" .. "\n"
local STATUS = LOOK .. "exit $?"
local STOP = LOOK .. script_file "postfix/stop.sh"
local KILL = LOOK .. script_file "postfix/kill.sh"

--- The instance that is configured in one directory.
---@param options? { config?: string, unit?: string, deadline?: number, attempts?: integer }
---  config: its configuration directory ("/etc/postfix"). unit: the systemd unit that starts
---  and stops it, if systemd is to know of it; else `postfix start` and `postfix stop` do.
---  deadline: seconds for one start or stop (30). attempts: of a start (1).
---@return Service
function postfix.instance(options)
    options = options or {}
    local config = options.config or "/etc/postfix"
    local spec = {
        name = "postfix",
        start = remote.detached { "postfix", "-c", config, "start" },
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

return postfix
