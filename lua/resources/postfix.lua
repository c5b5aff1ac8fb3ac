--- Postfix, one instance of it, by its own commands.
--
-- `postfix status` ends with 1 both when it is stopped and when it could not find out. And it takes the
-- master daemon's lock to see whether that is free, so of two who ask at once one is told that it runs.
-- So the lock is asked for here, and where it is not free the master must be alive, too.

local remote  = require "remote"
local service = require "service"

local postfix = {}

-- 0: it runs, 3: it is stopped, 9: that can't be told.
local LOOK = [[
look() {
    { read -r queue; read -r daemons; } <<END
$(postconf -c "$1" -h queue_directory daemon_directory 2>/dev/null)
END
    [ -x "$daemons/master" ] || return 9
    "$daemons/master" -c "$1" -t >/dev/null 2>&1 && return 3
    pid=$(tr -cd 0-9 2>/dev/null <"$queue/pid/master.pid")
    [ -n "$pid" ] && [ -d "/proc/$pid" ] || return 9
}
look "$1"
]]
local STATUS = LOOK .. "exit $?"

-- What is dead already is fine; what can't be stopped in order is aborted.
local STOP = LOOK .. [[
[ $? -ne 3 ] || exit 0
postfix -c "$1" stop || postfix -c "$1" abort]]

-- `postfix abort` signals the master and its children at once; what is left of the master is killed.
local KILL = LOOK .. [[
[ $? -ne 3 ] || exit 0
postfix -c "$1" abort
[ -z "$pid" ] || kill -s KILL "-$pid" 2>/dev/null || kill -s KILL "$pid" 2>/dev/null
exit 0]]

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
