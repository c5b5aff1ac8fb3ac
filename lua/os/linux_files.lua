--- The Linux half of files.lua: each function makes one request and gives its result.
--
-- Paths are arguments of constant scripts for sh, which run as the owner of what they work on
-- (remote.shell_at).

local remote = require "remote"

local linux_files = { PIECE = 256 * 1024 } -- bytes that are read or written at once

local OUT_MAX = 1 << 20

-- Its size in a line, then the bytes.
local PIECE = [[
[ -e "$1" ] || exit 3
stat -L -c %s -- "$1" && exec dd if="$1" bs=65536 skip="$2" count="$3" iflag=fullblock status=none]]
local LIST = [[
[ -d "$1" ] || exit 3
exec find "$1/" -mindepth 1 -maxdepth 1 -type f -printf '%f\0']]

local function sh(node, timeout, script, ...)
    return node:exec { command = remote.shell_at(script, ...), timeout = timeout, output_max = OUT_MAX }
end

--- The bytes from `at` on, and the size of the whole file.
function linux_files.piece(node, path, at)
    local result = sh(node, 120, PIECE, path, at // 65536, linux_files.PIECE // 65536)
    local size, first = result.out:match "^(%d+)\n()"
    return result, size and result.out:sub(first), tonumber(size)
end

function linux_files.list(node, folder)
    local result, names = sh(node, 60, LIST, folder), {}
    for name in result.out:gmatch "([^%z]+)%z" do
        names[#names + 1] = name
    end
    return result, names
end

return linux_files
