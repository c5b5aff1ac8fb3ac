--- A probe that checks whether a server's local disk is writable.
---
--- A service with a full or read-only disk still accepts connections, but can't store its clients' data.

local remote = require "remote"

local disk = {}

local WRITE = script_file "disk/write.sh"

-- Timeout of the disk probe in seconds. Its script gives up 3 s earlier, because a killed script gives no result.
local TIMEOUT = 12

--- Returns a probe that writes, syncs and removes a small file on each Linux server. List it in `tolerated` of
--- health.needs and in `shared` of guards.move_would_help, so that a full disk on all servers causes no move.
---@param spec { path: string, every: number }  a directory that the login user can write; the interval in seconds
---@return Probe
function disk.probe(spec)
    local command, env = remote.shell_with_timeout(TIMEOUT - 3, WRITE, spec.path)
    return probe.exec {
        command = command, env = env, query = "disk.ok",
        every = spec.every, timeout = TIMEOUT, fall = 2, rise = 1,
    }
end

return disk
