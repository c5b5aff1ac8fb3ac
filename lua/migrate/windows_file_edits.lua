--- The Windows backend of file_edits.lua. Each function sends one request and returns its result.

local powershell = require "powershell"

local windows_file_edits = {}

local BACKUP, NONE = ".before-baton", ".not-before-baton"

-- Creates a file with an unpredictable name, never an existing one, and prints the suffix of that name.
local BEGIN = [[
$end = '.baton-' + [Guid]::NewGuid().ToString()
[IO.File]::Open($args[0] + $end, 'CreateNew', 'Write', 'None').Close()
Write-Output $end]]

local APPEND = script_file "windows_file_edits/append.ps1"
local FINISH = script_file "windows_file_edits/finish.ps1"

local DROP = "[IO.File]::Delete($args[0])"

local RESTORE = script_file "windows_file_edits/restore.ps1"
local SETTLE = script_file "windows_file_edits/settle.ps1"

local function run_powershell(node, timeout, script, ...)
    return powershell.run(node, { timeout = timeout }, script, ...)
end

--- Creates an empty temporary file beside `path`. Returns the result and the temporary file's path.
function windows_file_edits.create_temp_file(node, path)
    local result = run_powershell(node, 60, BEGIN, path)
    return result, path .. (result.out:match "%S+" or "")
end

function windows_file_edits.append(node, new, bytes)
    return powershell.run(node, { input = to_base64(bytes), timeout = 120, confidential = true }, APPEND, new)
end

function windows_file_edits.replace_file(node, path, new, sum, old, copied)
    local backup = copied and "" or path .. BACKUP
    return run_powershell(node, 3600, FINISH, path, new, sum, old or "", backup, path .. NONE)
end

function windows_file_edits.remove_file(node, new)
    return run_powershell(node, 60, DROP, new)
end

function windows_file_edits.restore_backup(node, path)
    return run_powershell(node, 60, RESTORE, path, path .. BACKUP, path .. NONE)
end

function windows_file_edits.archive_backup(node, path)
    return run_powershell(node, 60, SETTLE, path .. BACKUP, path .. NONE)
end

return windows_file_edits
