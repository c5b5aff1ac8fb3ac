--- The Windows half of files.lua: each function makes one request and gives its result.
--
-- Bytes go as base64, which no code page changes.

local powershell = require "powershell"

-- Bytes that are read or written at once. The base64 of one piece must fit
-- what a request gives (1 MiB), and all that is made of it a policy's memory.
-- A piece is in memory some five times at once, in Base64 too, and the policy has 4 MiB in all.
local windows_files = { PIECE = 192 * 1024 }

local OUT_MAX = 1 << 20

local PIECE = script_file "windows_files/piece.ps1"

local LIST = [[
try { $list = [IO.Directory]::GetFiles($args[0]) } catch [IO.DirectoryNotFoundException] { exit 3 }
foreach ($file in $list) { Write-Output ([IO.Path]::GetFileName($file)) }]]

local function ps(node, timeout, script, ...)
    return powershell.run(node, { timeout = timeout, output_max = OUT_MAX }, script, ...)
end

--- The bytes from `at` on, and the size of the whole file.
function windows_files.piece(node, path, at)
    local result = powershell.run(node, { timeout = 120, output_max = OUT_MAX, confidential = true }, PIECE, path, at,
        windows_files.PIECE)
    local size, bytes = result.out:match "^%s*(%d+)%s*(%S*)"
    return result, size and from_base64(bytes), tonumber(size)
end

function windows_files.list(node, folder)
    local result, names = ps(node, 60, LIST, folder), {}
    for name in result.out:gmatch "[^\r\n]+" do
        names[#names + 1] = name
    end
    return result, names
end

return windows_files
