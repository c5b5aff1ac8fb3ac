--- The Windows backend of copies.lua. PowerShell compares both sides, and robocopy copies the missing files.
--
-- Files that differ from the source, or were removed from it, are first moved aside on the target, so robocopy never
-- has to overwrite a file. A list of the source's files later identifies the files on the target that came from it.
--
-- Scripts on Windows can read a file's write and creation times, but nothing like ctime. So a change that restores the
-- old time and size is not detected; the mail service makes no such change. Links to other folders are followed,
-- because a domain may be on another disk that way.

local powershell    = require "powershell"
local remote        = require "remote"
local shared_folder = require "shared_folder"
local tables        = require "tables"

local windows_copies = {}

local OUTPUT_MAX = 65536

-- The switches of robocopy. Data, attributes and times are copied; access rights are inherited on the target. With /XC,
-- /XN and /XO no existing file is overwritten. Lists are joined with '|', which no Windows file name contains.
local SWITCHES = "/COPY:DAT|/DCOPY:T|/R:2|/W:2|/MT:16|/XC|/XN|/XO|/BYTES|/NDL|/NJH|/NJS|/NC"

-- Unreadable system folders in the root of a drive.
local SYSTEM = { "System Volume Information", "$RECYCLE.BIN" }

local COPY = script_file "windows_copies/copy.ps1"

-- Returns the path with backslashes, and none at its end: "C:\SmarterMail", "E:".
local function normalize_path(path)
    return (path:gsub("/", "\\"):gsub("\\+$", ""))
end

-- Formats a path for robocopy. Only a drive's root ends with a backslash: in quotes it would escape the closing one.
local function to_robocopy_path(path)
    if path:find "^%a:$" then
        return path .. "\\"
    end
    return path
end

-- Returns the path with the prefix that lifts the limit of 260 characters.
local function to_long_path(path)
    if path:find "^\\\\" then
        return "\\\\?\\UNC\\" .. path:sub(3)
    end
    return "\\\\?\\" .. path
end

local function format_yes_no(wanted)
    return wanted and "yes" or "no"
end

local function format_items(list, format)
    local words = {}
    for i, word in ipairs(list) do
        words[i] = format:format(word)
    end
    return words
end

local function format_skipped_names(copy)
    return table.concat(tables.join(SYSTEM, copy.skip or {}), "|")
end

local function format_extensions(copy)
    return table.concat(format_items(copy.only or {}, ".%s"), "|")
end

-- Returns the copy script and its arguments.
local function make_copy_command(copy)
    local from = normalize_path(copy.from)
    local to = normalize_path(copy.to)
    local at_top = { to_robocopy_path(from), to_robocopy_path(to), table.unpack(format_items(copy.only or {}, "*.%s")) }
    return COPY, from, to_long_path(from), to, to_long_path(to), format_yes_no(copy.back), format_yes_no(copy.last),
        format_skipped_names(copy), format_extensions(copy), table.concat(at_top, "|"), SWITCHES
end

function windows_copies.describe_copy(node, copy)
    return ("%s: robocopy %s %s"):format(node.name, to_robocopy_path(normalize_path(copy.from)),
        to_robocopy_path(normalize_path(copy.to)))
end

function windows_copies.run(node, copy)
    local result = powershell.run(node, { timeout = copy.timeout, progress = "robocopy", output_max = OUTPUT_MAX },
        make_copy_command(copy))
    if not result.ok then
        return remote.to_outcome(result, ""), remote.format_error(result)
    end
    local copied = { changed = result.err:find "@left " ~= nil }
    copied.aside, copied.folder = result.err:match "@aside (%d+) ([^\r\n]+)"
    copied.files, copied.bytes, copied.others = result.err:match "@proof (%d+) (%d+) %d+ (%d+)"
    return true, copied
end

local CHANGED = script_file "windows_copies/changed.ps1"

function windows_copies.is_source_unchanged(node, copy)
    local from = normalize_path(copy.from)
    local on_share = normalize_path(copy.back and copy.from or copy.to)
    local result = powershell.run(node, { timeout = 600 }, CHANGED, from, to_long_path(from), on_share,
        format_skipped_names(copy), format_extensions(copy))
    return remote.to_yes_no(result, { [3] = true },
        { yes = "nothing has changed", no = result.out:match "[^\r\n]+" or "all" })
end

local RESET_STATE = [[
[IO.File]::GetAttributes([IO.Path]::Combine($args[0], $args[1])) | Out-Null # fails if the share is unreachable
foreach ($name in @('.baton-pair', '.baton-count', '.baton-proof', '.baton-copied')) {
    try { [IO.File]::Delete([IO.Path]::Combine($args[2], $name)) } catch [IO.DirectoryNotFoundException] { }
}]]

function windows_copies.remove_state_files(node, folder, share)
    return powershell.run(node, { timeout = 60 }, RESET_STATE, share, shared_folder.LOCK_FILE, folder)
end

local REPLACED = script_file "windows_copies/replaced.ps1"

-- Measures the backups of replaced files, or removes them if `is_removed`.
local function process_replaced_files(node, folder, is_removed, timeout)
    local path = normalize_path(folder) .. "\\.baton-replaced"
    return powershell.run(node, { timeout = timeout }, REPLACED, path, to_long_path(path), format_yes_no(is_removed))
end

function windows_copies.measure_replaced_files(node, folder)
    local result = process_replaced_files(node, folder, false, 600)
    if result.failed and result.code == 3 then
        return ""
    end
    local summary = result.ok and result.out:match "[^\r\n]+"
    if not summary then
        return nil, remote.format_error(result)
    end
    return summary
end

function windows_copies.remove_replaced_files(node, folder)
    local result = process_replaced_files(node, folder, true, 86400)
    return remote.to_outcome(result, "remove " .. normalize_path(folder) .. "\\.baton-replaced")
end

return windows_copies
