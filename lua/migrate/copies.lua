--- Copies of whole folders on a node, between its disk and the share: rsync on Linux, robocopy on Windows.
-- For `baton init` and `baton migrate`.
--
-- A copy that was stopped goes on when it is made again. Nothing is deleted and nothing overwritten: what the
-- source had at the copy before and has no more, and what is replaced, is moved to .baton-replaced on the same
-- disk. What somebody else has on the target stays.
--
-- Marks beside the data tell what both had last (.baton-files, .baton-count), and that the source is the
-- folder of the first copy and not the one below a mount that is gone (.baton-pair, on both sides).

local cross_platform           = require "cross_platform"
local linux_copies   = require "linux_copies"
local windows_copies = require "windows_copies"

local copies = {}

---@class Copy
---@field from string
---@field to string
---@field skip? string[]   names at the top of the source that are not copied, nor touched in `to`
---@field only? string[]   at the top of the source only folders, and files with these endings
---@field last? boolean    nobody writes the source any more: what changed since the first copy is compared by
---   its content, and then all of it by size, time, owner and mode, as far as the target keeps them (false: the
---   source is in use, and a file that can't be read now is left for a later copy)
---@field back? boolean    from the share to the server's own disk (false)
---@field timeout? number  seconds (a week)

---@class Copied
---@field changed boolean   something changed, or was in use, while it was copied
---@field aside? string     how many files were moved aside
---@field folder? string    the folder they were moved to
---@field files? string     after the last copy: how many files there are
---@field bytes? string     their total size
---@field compared? string  how many were compared by content
---@field others? string    how many files in `to` did not come from the source

local WEEK = 7 * 86400 - 60

local function of(node)
    return cross_platform.is_windows(node) and windows_copies or linux_copies
end

--- What would be done, for a plan.
---@param node Node
---@param copy Copy
---@return string
function copies.line(node, copy)
    return of(node).line(node, copy)
end

--- Make the copy. Waits, for as long as it takes.
---@param node Node
---@param copy Copy
---@return boolean? done
---@return string why
function copies.run(node, copy)
    copy.timeout = copy.timeout or WEEK
    local done, copied = of(node).run(node, copy)
    if not done then
        return done, ("copy %s to %s: %s"):format(copy.from, copy.to, copied)
    end
    local words = { copied.files and ("%s files with %s bytes, the same on both sides"):format(copied.files,
        copied.bytes) or copied.changed and "copied; some files changed meanwhile" or "copied" }
    if copied.aside then
        words[#words + 1] = ("%s replaced or deleted files are kept in %s"):format(copied.aside, copied.folder)
    end
    if (tonumber(copied.others) or 0) > 0 then
        words[#words + 1] = ("%s other files were already there: check the Spool folder, or mail is sent twice")
            :format(copied.others)
    end
    return true, table.concat(words, "; ")
end

--- Has nothing changed in the source since the end of its last copy, the one with `last`? Waits.
---@param node Node
---@param copy Copy
---@return boolean? so
---@return string detail  what has changed
function copies.is_unchanged(node, copy)
    return of(node).is_unchanged(node, copy)
end

--- Make the next copy a first copy again; the list of the last copy is kept. Waits.
---@param node Node
---@param copy Copy
---@param share string  must be signed; otherwise it is only the bare mount point, and nothing is done
---@return boolean? done
---@return string? why
function copies.forget(node, copy, share)
    return of(node).forget(node, copy, share)
end

--- Remove what copies have moved aside in a folder. Waits.
---@param node Node
---@param folder string
---@return boolean? done
---@return string? why
function copies.clean(node, folder)
    return of(node).clean(node, folder)
end

--- What copies have moved aside in a folder: nil and why; "": nothing. Waits.
---@param node Node
---@param folder string
---@return string? words
---@return string? why
function copies.replaced(node, folder)
    return of(node).replaced(node, folder)
end

return copies
