--- The Linux half of file_edits.lua: each function makes one request and gives its result.
--
-- A link is followed: what is written takes the place of the file that it names.

local remote = require "remote"

local linux_file_edits = { PIECE = require("linux_files").PIECE }

local BACKUP, NONE = ".before-baton", ".not-before-baton"

local BEGIN = script_file "linux_file_edits/begin.sh"
local APPEND = 'exec cat >>"$1"'
local FINISH = script_file "linux_file_edits/finish.sh"
local DROP = 'exec rm -f -- "$1"'
local RESTORE = script_file "linux_file_edits/restore.sh"
local SETTLE = script_file "linux_file_edits/settle.sh"

local function sh(node, timeout, script, ...)
    return node:exec { command = remote.shell_at(script, ...), timeout = timeout }
end

--- The second result is the new file, for the functions below.
function linux_file_edits.begin(node, path)
    local result = sh(node, 30, BEGIN, path)
    return result, result.out
end

function linux_file_edits.append(node, new, bytes)
    return node:exec { command = remote.shell_at(APPEND, new), input = bytes, timeout = 120 }
end

function linux_file_edits.finish(node, path, new, sum, old, copied)
    return sh(node, 3600, FINISH, path, new, sum, old or "", copied and "" or BACKUP, NONE)
end

function linux_file_edits.drop(node, new)
    return sh(node, 30, DROP, new)
end

function linux_file_edits.restore(node, path)
    return sh(node, 60, RESTORE, path, BACKUP, NONE)
end

function linux_file_edits.settle(node, path)
    return sh(node, 60, SETTLE, path, BACKUP, NONE)
end

return linux_file_edits
