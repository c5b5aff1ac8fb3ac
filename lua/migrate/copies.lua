--- Copies folders between a node's local disk and the share. It uses rsync on Linux, and robocopy on Windows.
-- Used by `baton init` and `baton migrate`.
--
-- An interrupted copy resumes when it is run again. Nothing is deleted or overwritten: files that were removed from the
-- source since the previous copy, and files that are replaced, are moved to .baton-replaced on the same disk. Files on
-- the target that did not come from the source are kept.
--
-- State files beside the data record the content of the previous copy (.baton-files, .baton-count). .baton-pair, on
-- both sides, proves that the source is the folder of the first copy, and not an empty mount point.
--
-- Besides `run` and `remove_state_files`, each backend has these functions:
--
--   describe_copy(node, copy)       describes the copy in one line, for a dry run
--   is_source_unchanged(node, copy) checks that the source has not changed since its final copy, the one with `last`;
--                                   the detail is the first changed file
--   measure_replaced_files(node, folder)
--                                   returns the number and size of the files in .baton-replaced; "" if there are none;
--                                   nil and why on an error
--   remove_replaced_files(node, folder)
--                                   removes the files in .baton-replaced

local linux_copies   = require "linux_copies"
local remote         = require "remote"
local windows_copies = require "windows_copies"

local copies = {}

---@class Copy
---@field from string
---@field to string
---@field skip? string[]   top-level names that are neither copied nor touched in `to`
---@field only? string[]   at the top level, copy only folders and files with these extensions
---@field last? boolean    the final copy, with no writer on the source: files changed since the first copy are compared
---   by content, then all by size, time, owner and mode, as far as the target stores them. If false, the source is in
---   use, and an unreadable file is left for a later copy
---@field back? boolean    the copy goes from the share to the server's local disk (default false)
---@field timeout number   seconds

---@class CopyResult
---@field changed boolean   a file changed or was in use during the copy
---@field aside? string     the number of replaced files that were moved to .baton-replaced
---@field folder? string    the folder to which replaced files were moved
---@field files? string     the number of files, after the final copy
---@field bytes? string     the total size of the files, after the final copy
---@field others? string    the number of files in `to` that did not come from the source

--- Returns the backend for the node's operating system.
function copies.get_backend(node)
    return remote.is_windows(node) and windows_copies or linux_copies
end

--- Runs the copy, and waits until it ends or times out.
function copies.run(node, copy)
    local done, copied = copies.get_backend(node).run(node, copy)
    if not done then
        return done, ("copy %s to %s: %s"):format(copy.from, copy.to, copied)
    end
    local summary = "copied"
    if copied.files then
        summary = ("%s files with %s bytes, the same on both sides"):format(copied.files, copied.bytes)
    elseif copied.changed then
        summary = "copied; some files changed meanwhile"
    end
    local words = { summary }
    if copied.aside then
        words[#words + 1] = ("%s replaced or deleted files are kept in %s"):format(copied.aside, copied.folder)
    end
    if (tonumber(copied.others) or 0) > 0 then
        words[#words + 1] = ("%s other files were already at the target: check the Spool folder, or mail is sent twice")
            :format(copied.others)
    end
    return true, table.concat(words, "; ")
end

--- Removes the state files, so that the next copy is a first copy again. The list of copied files is kept.
---@param node Node
---@param copy Copy
---@param share string  the share's path; nothing is removed if its lock file is missing, as when it is not mounted
---@return boolean? done
---@return string? why
function copies.remove_state(node, copy, share)
    -- Remove the target's state files first: after an interruption, those left only on the source do no harm.
    for _, folder in ipairs { copy.to, copy.from } do
        local done, why = remote.to_outcome(copies.get_backend(node).remove_state_files(node, folder, share), folder)
        if not done then
            return done, why
        end
    end
    return true, "the copied files are kept"
end

return copies
