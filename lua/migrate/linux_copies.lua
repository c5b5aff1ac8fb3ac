--- The Linux half of copies.lua: rsync, of exactly the files that `find` has listed.
--
-- The list tells afterwards what is ours on the target. What is no longer in the source goes from there, and
-- what somebody else has there stays. What goes, or is replaced, is moved to .baton-replaced/DATE.
--
-- Nothing is done as root in a folder of the mail service's: where all files are its own, and all folders on the
-- target, it copies them itself.

local remote        = require "remote"
local shared_folder = require "shared_folder"

local linux_copies = {}

local KEPT = 65536

local STATE = script_file "linux_copies/state.sh" .. "\n"
local AS_OWNER = STATE .. script_file "linux_copies/as_owner.sh"
local COPY = STATE .. script_file "linux_copies/copy.sh"

local function pattern(name)
    return "./" .. name:gsub("[%[%]%*%?\\]", "\\%0")
end

-- What `find` leaves out.
local function filters(copy)
    local words = {}
    for _, name in ipairs(copy.skip or {}) do
        table.move({ "-path", pattern(name), "-prune", "-o" }, 1, 4, #words + 1, words)
    end
    if copy.only then
        table.move({ "!", "-path", "./*/*", "-type", "f" }, 1, 5, #words + 1, words)
        for _, ending in ipairs(copy.only) do
            table.move({ "!", "-iname", "*." .. ending }, 1, 3, #words + 1, words)
        end
        words[#words + 1] = "-o"
    end
    return words
end

-- The first thing that went wrong; rsync's last line says only that something did.
local function first_complaint(result)
    local line = ("\n" .. (result.err or "")):match "\nrsync: ([^\r\n]+)"
    if line and line:find "Permission denied" then
        line = line .. "; is a folder there read-only for its owner? Then on both sides: chmod u+w FOLDER"
    end
    return line and not result.unknown and line or remote.complaint(result)
end

-- Where a file became shorter while it was read, rsync reads it once more, but says 23 all the same.
local function only_changed(result)
    if result.cut or not result.failed or result.code ~= 23 then
        return false
    end
    local shorter = false
    for line in (result.err or ""):gmatch "[^\r\n]+" do
        if line:find '^rsync: %[sender%] read errors mapping ".*": .* %(61%)$' then -- ENODATA
            shorter = true
        elseif not (line:find "^rsync error: some files/attrs were not transferred " or line:find "^rsync warning: "
            or line:find "^file has vanished: "
            or line:find "^WARNING: .* failed verification %-%- update discarded ") then
            return false
        end
    end
    return shorter
end

---@param node Node
---@param copy Copy
---@return string
function linux_copies.line(node, copy)
    return ("%s: rsync %s/ %s/"):format(node.name, copy.from:gsub("/+$", ""), copy.to:gsub("/+$", ""))
end

---@param node Node
---@param copy Copy
---@return boolean? done
---@return string|Copied result
function linux_copies.run(node, copy)
    local from, to = copy.from:gsub("/+$", ""), copy.to:gsub("/+$", "")
    local result = node:exec {
        command = remote.shell(AS_OWNER, COPY, from, to, copy.back and from or to,
            from .. (copy.back and "/.baton-proof" or "/.baton-pair"), copy.last and "last" or "live",
            table.unpack(filters(copy))),
        progress = "rsync", timeout = copy.timeout, output_max = KEPT,
    }
    if copy.last or not only_changed(result) then
        if not result.ok then
            return remote.done(result, ""), first_complaint(result)
        end
    end
    local copied = { changed = not result.ok }
    copied.aside, copied.folder = result.err:match "@aside (%d+) ([^\n]+)"
    copied.files, copied.bytes, copied.compared, copied.others = result.err:match "@proof (%d+) (%d+) (%d+) (%d+)"
    return true, copied
end

local CHANGED = script_file "linux_copies/changed.sh"

---@param node Node
---@param copy Copy
---@return boolean?
---@return string detail
function linux_copies.is_unchanged(node, copy)
    local command = remote.shell_at(CHANGED, copy.from, copy.back and copy.from or copy.to,
        table.unpack(filters(copy)))
    local result = node:exec { command = command, timeout = 600 }
    return remote.answer(result, { [3] = true },
        { yes = "nothing is new there", no = result.out:match "[^\n]+" or "all" })
end

-- In that order: where the share is unmounted between the two lines, its marks are gone all the same.
local FORGET = [[
cd -- "$1" 2>/dev/null; gone=$?
[ -e "$2" ] || { echo "$2 is gone. Is the share mounted?" >&2; exit 1; }
[ $gone != 0 ] || exec rm -f .baton-pair .baton-count .baton-proof .baton-copied .baton-disks]]

--- Remove the marks: the next copy is a first copy, but the list of the last copy is kept.
---@param node Node
---@param copy Copy
---@param share string
---@return boolean? done
---@return string? why
function linux_copies.forget(node, copy, share)
    local sign = share .. "/" .. shared_folder.SIGN
    for _, folder in ipairs { copy.to, copy.from } do -- the share first: the source's mark alone begins anew
        local result = node:exec { command = remote.shell_at(FORGET, folder, sign), timeout = 60 }
        local done, why = remote.done(result, folder)
        if not done then
            return done, why
        end
    end
    return true, "what was copied stays"
end

local REPLACED = [[
cd -- "$1/.baton-replaced" 2>/dev/null || exit 3
echo "$(find . ! -type d -print0 | tr -dc '\0' | wc -c) files, $(du -sh . | cut -f1)"]]

---@param node Node
---@param folder string
---@return string? words
---@return string? why
function linux_copies.replaced(node, folder)
    local result = node:exec { command = remote.shell(REPLACED, folder), timeout = 600 }
    if result.failed and result.code == 3 then
        return ""
    end
    return result.ok and result.out:match "[^\n]+" or nil, remote.complaint(result)
end

---@param node Node
---@param folder string
---@return boolean? done
---@return string? why
function linux_copies.clean(node, folder)
    local result = node:exec { command = remote.shell('exec rm -rf --one-file-system -- "$1/.baton-replaced"', folder),
        timeout = 86400 }
    return remote.done(result, "remove " .. folder .. "/.baton-replaced")
end

return linux_copies
