--- A server's own disk: can it be written, in time?
--
-- A service whose disk is full or read-only goes on greeting its clients, and keeps nothing that they bring.

local remote = require "remote"

local disk = {}

local WRITE = script_file "disk/write.sh"

-- Seconds. The script gives up 3 s earlier, before it is ended from outside: that would tell nothing.
local TIMEOUT = 12

--- A probe of each Linux server: a small file is written, synced and removed. For `tolerated` of
--- fitness.needs, and in `shared` of guards.better_place: a disk that is full on all servers moves nothing.
---@param spec { path: string, every: number }  a folder that the login may write; seconds between two probes
---@return Probe
function disk.probe(spec)
    local command, env = remote.bounded(TIMEOUT - 3, WRITE, spec.path)
    return probe.exec {
        command = command, env = env, asks = "disk.ok",
        every = spec.every, timeout = TIMEOUT, fall = 2, rise = 1,
    }
end

return disk
