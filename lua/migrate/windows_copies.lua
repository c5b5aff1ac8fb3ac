--- The Windows half of copies.lua: PowerShell looks at both sides, robocopy copies what is missing.
--
-- What the source has otherwise, or no more, is moved aside on the target first, so robocopy finds nothing to
-- overwrite, and is told not to. A list of what the source has tells afterwards what is ours on the target.
--
-- Windows tells scripts when a file was written and created, but not when it was changed, as ctime does: who
-- writes a file and sets its old time again, with the same size, is not seen. The mail service does not.
-- Links to other folders are followed: a domain may lie on another disk that way.

local powershell    = require "powershell"
local remote        = require "remote"
local shared_folder = require "shared_folder"

local windows_copies = {}

local KEPT = 65536

-- Copied are data, attributes and times; who may read it is the target's business. /XC, /XN, /XO: no file that
-- is there is written, whatever it is. Lists come as one text: no name on Windows has a '|'.
local SWITCHES = "/COPY:DAT|/DCOPY:T|/R:2|/W:2|/MT:16|/XC|/XN|/XO|/BYTES|/NDL|/NJH|/NJS|/NC"

-- At the top of a drive; nobody can read them.
local SYSTEM = { "System Volume Information", "$RECYCLE.BIN" }

local COPY = script_file "windows_copies/copy.ps1"

-- Without a backslash at its end: "C:\SmarterMail", "E:".
local function bare(path)
    return (path:gsub("/", "\\"):gsub("\\+$", ""))
end

-- As robocopy takes it. A backslash at the end of a word would take the quote behind it for its own; the top of a
-- drive needs one, and no quotes.
local function whole(path)
    return path:find "^%a:$" and path .. "\\" or path
end

local function long(path)
    return path:find "^\\\\" and "\\\\?\\UNC\\" .. path:sub(3) or "\\\\?\\" .. path
end

local function yes(wanted)
    return wanted and "yes" or "no"
end

local function with(list, format)
    local words = {}
    for i, word in ipairs(list) do
        words[i] = format:format(word)
    end
    return words
end

local function script_of(copy)
    local from, to, skip = bare(copy.from), bare(copy.to), { table.unpack(SYSTEM) }
    table.move(copy.skip or {}, 1, #(copy.skip or {}), #skip + 1, skip)
    local at_top = { whole(from), whole(to), table.unpack(with(copy.only or {}, "*.%s")) }
    return COPY, from, long(from), to, long(to), yes(copy.back), yes(copy.last), table.concat(skip, "|"),
        table.concat(with(copy.only or {}, ".%s"), "|"), table.concat(at_top, "|"), SWITCHES
end

---@param node Node
---@param copy Copy
---@return string
function windows_copies.line(node, copy)
    return ("%s: robocopy %s %s"):format(node.name, whole(bare(copy.from)), whole(bare(copy.to)))
end

---@param node Node
---@param copy Copy
---@return boolean? done
---@return string|Copied result
function windows_copies.run(node, copy)
    local result = powershell.run(node, { timeout = copy.timeout, progress = "robocopy", output_max = KEPT },
        script_of(copy))
    if not result.ok then
        return remote.done(result, ""), remote.complaint(result)
    end
    local copied = { changed = result.err:find "@left " ~= nil }
    copied.aside, copied.folder = result.err:match "@aside (%d+) ([^\r\n]+)"
    copied.files, copied.bytes, copied.compared, copied.others = result.err:match "@proof (%d+) (%d+) (%d+) (%d+)"
    return true, copied
end

local CHANGED = script_file "windows_copies/changed.ps1"

---@param node Node
---@param copy Copy
---@return boolean?
---@return string detail
function windows_copies.is_unchanged(node, copy)
    local _, from, long_from, to, _, _, _, skip, endings = script_of(copy)
    local result = powershell.run(node, { timeout = 600 }, CHANGED, from, long_from, copy.back and from or to, skip,
        endings)
    return remote.answer(result, { [3] = true },
        { yes = "nothing is new there", no = result.out:match "[^\r\n]+" or "all" })
end

local FORGET = [[
[IO.File]::GetAttributes([IO.Path]::Combine($args[0], $args[1])) | Out-Null # fails where the share is gone
foreach ($name in @('.baton-pair', '.baton-count', '.baton-proof', '.baton-copied')) {
    try { [IO.File]::Delete([IO.Path]::Combine($args[2], $name)) } catch [IO.DirectoryNotFoundException] { }
}]]

--- Remove the marks: the next copy is a first copy, but the list of the last copy is kept.
---@param node Node
---@param copy Copy
---@param share string
---@return boolean? done
---@return string? why
function windows_copies.forget(node, copy, share)
    for _, folder in ipairs { copy.to, copy.from } do -- the share first: the source's mark alone begins anew
        local done, why = remote.done(powershell.run(node, { timeout = 60 }, FORGET, share, shared_folder.SIGN, folder),
            folder)
        if not done then
            return done, why
        end
    end
    return true, "what was copied stays"
end

local REPLACED = script_file "windows_copies/replaced.ps1"

local function look_at_replaced(node, folder, is_removed, timeout)
    local path = bare(folder) .. "\\.baton-replaced"
    return powershell.run(node, { timeout = timeout }, REPLACED, path, long(path), yes(is_removed))
end

---@param node Node
---@param folder string
---@return string? words
---@return string? why
function windows_copies.replaced(node, folder)
    local result = look_at_replaced(node, folder, false, 600)
    if result.failed and result.code == 3 then
        return ""
    end
    return result.ok and result.out:match "[^\r\n]+" or nil, remote.complaint(result)
end

---@param node Node
---@param folder string
---@return boolean? done
---@return string? why
function windows_copies.clean(node, folder)
    local result = look_at_replaced(node, folder, true, 86400)
    return remote.done(result, "remove " .. bare(folder) .. "\\.baton-replaced")
end

return windows_copies
