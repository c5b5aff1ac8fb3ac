--- The Windows half of file_edits.lua: each function makes one request and gives its result.

local powershell = require "powershell"

local windows_file_edits = { PIECE = require("windows_files").PIECE }

local BACKUP, NONE = ".before-baton", ".not-before-baton"

-- Nobody knows the new file's name before, and none that is there is taken. Says how it ends.
local BEGIN = [[
$end = '.baton-' + [Guid]::NewGuid().ToString()
[IO.File]::Open($args[0] + $end, 'CreateNew', 'Write', 'None').Close()
Write-Output $end]]

local APPEND = script_file "windows_file_edits/append.ps1"
local FINISH = script_file "windows_file_edits/finish.ps1"

local DROP = "[IO.File]::Delete($args[0])"

local RESTORE = script_file "windows_file_edits/restore.ps1"
local SETTLE = script_file "windows_file_edits/settle.ps1"

local function ps(node, timeout, script, ...)
    return powershell.run(node, { timeout = timeout }, script, ...)
end

--- The second result is the new file, for the functions below.
function windows_file_edits.begin(node, path)
    local result = ps(node, 60, BEGIN, path)
    return result, path .. (result.out:match "%S+" or "")
end

function windows_file_edits.append(node, new, bytes)
    return powershell.run(node, { input = to_base64(bytes), timeout = 120, confidential = true }, APPEND, new)
end

function windows_file_edits.finish(node, path, new, sum, old, copied)
    return ps(node, 3600, FINISH, path, new, sum, old or "", copied and "" or path .. BACKUP, path .. NONE)
end

function windows_file_edits.drop(node, new)
    return ps(node, 60, DROP, new)
end

function windows_file_edits.restore(node, path)
    return ps(node, 60, RESTORE, path, path .. BACKUP, path .. NONE)
end

function windows_file_edits.settle(node, path)
    return ps(node, 60, SETTLE, path .. BACKUP, path .. NONE)
end

return windows_file_edits
