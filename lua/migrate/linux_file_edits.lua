--- The Linux backend of file_edits.lua. Each function sends one request and returns its result.
--
-- Symbolic links are followed: the new content replaces the link's target. All scripts run as the owner of the edited
-- file's path, and never of the temporary file's: that user can forge the temporary file's name.

local remote = require "remote"

local linux_file_edits = {}

local BACKUP, NONE = ".before-baton", ".not-before-baton"

local BEGIN = script_file "linux_file_edits/begin.sh"
local APPEND = 'exec cat >>"$1"'
local FINISH = script_file "linux_file_edits/finish.sh"
local DROP = 'exec rm -f -- "$1"'
local RESTORE = script_file "linux_file_edits/restore.sh"
local SETTLE = script_file "linux_file_edits/settle.sh"

local function run_as_owner(node, timeout, script, ...)
    return node:exec { command = remote.shell_as_owner(script, ...), timeout = timeout }
end

--- Creates an empty temporary file beside `path`. Returns the result and the temporary file's path.
function linux_file_edits.create_temp_file(node, path)
    local result = run_as_owner(node, 30, BEGIN, path)
    return result, result.out
end

function linux_file_edits.append(node, new, bytes, path)
    return node:exec { command = remote.shell_as_owner_of(path, APPEND, new), input = bytes, timeout = 120 }
end

function linux_file_edits.replace_file(node, path, new, sum, old, copied)
    local backup_suffix = copied and "" or BACKUP
    return run_as_owner(node, 3600, FINISH, path, new, sum, old or "", backup_suffix, NONE)
end

function linux_file_edits.remove_file(node, new, path)
    return node:exec { command = remote.shell_as_owner_of(path, DROP, new), timeout = 30 }
end

function linux_file_edits.restore_backup(node, path)
    return run_as_owner(node, 60, RESTORE, path, BACKUP, NONE)
end

function linux_file_edits.archive_backup(node, path)
    return run_as_owner(node, 60, SETTLE, path, BACKUP, NONE)
end

return linux_file_edits
