--- A server's own disk: can it be written, in time?
--
-- A service whose disk is full or read-only goes on greeting its clients, and keeps nothing that they bring.

local disk = {}

-- $1: the folder, $2: seconds. A disk that hangs holds for ever who writes to it, so that one has no part of
-- the output, whose end is waited for.
local WRITE = [[
timeout -s KILL "$2" sh -c '
case $(stat -f -c "%b %a" -- "$1" </dev/null 2>/dev/null) in
[1-9]*" 0") echo "$1: no space is left, except for root" >&2; exit 1 ;;
esac
f=$(mktemp -- "$1/.baton-XXXXXX" </dev/null 2>&1) || { echo "$f" >&2; exit 1; }
said=$(dd if=/dev/zero of="$f" bs=4096 count=1 conv=fsync status=none </dev/null 2>&1)
code=$?
rm -f -- "$f" </dev/null >/dev/null 2>&1
[ $code -eq 0 ] || { echo "$said" >&2; exit 1; }
' sh "$1"
code=$?
[ $code -ne 137 ] || echo "$1 hangs: no answer within $2 s" >&2
exit $code
]]

-- Seconds. The script gives up 3 s earlier, before it is ended from outside: that would tell nothing.
local TIMEOUT = 12

--- A probe of each Linux server: a small file is written, synced and removed. For `tolerated` of
--- fitness.needs, and in `shared` of guards.better_place: a disk that is full on all servers moves nothing.
---@param spec { path: string, every: number }  a folder that the login may write; seconds between two probes
---@return Probe
function disk.probe(spec)
    return probe.exec {
        command = { "sh", "-c", WRITE, "sh", spec.path, tostring(TIMEOUT - 3) }, asks = "disk.ok",
        every = spec.every, timeout = TIMEOUT, fall = 2, rise = 1,
    }
end

return disk
