--- Folders on a share while data are brought there: made, marked, put aside. For steps of a set-up.
--
-- .baton-share on the share, which no copy touches, says who brings data there, and since when. So nobody else
-- does at the same time, from another monitor; and the empty folder below a mount that is gone has none.

local cross_platform       = require "cross_platform"
local powershell = require "powershell"
local remote     = require "remote"

local shared_folder = {}

local SIGN = ".baton-share"
local IN_USE = ".baton-in-use"
shared_folder.SIGN, shared_folder.IN_USE = SIGN, IN_USE
-- $0: the group. Two groups of one monitor may name the same share by mistake, and two people may have a record each.
local WHO = [[id=$(cat /etc/machine-id 2>/dev/null || uname -n):$(echo "$BATON_RECORD" | cksum | cut -d' ' -f1)
echo "$id/$0 $(id -un) on $(uname -n) for $0, $(date +'%F %R, run %s%N')"]]

-- $3: who; "": it is signed already. Only a file that can be written anew shows that more can be: on a full disk
-- it would be there, and empty.
local SIGN_IT = [[
f=$(mktemp -- "$1/.baton-XXXXXX") || exit 1
echo "${3:-somebody}" >"$f" && chmod 644 -- "$f" || { rm -f -- "$f" && exit 1; }
[ -z "$3" ] || mv -nT -- "$f" "$1/$2"
rm -f -- "$f"]]
local WIN_SIGN_IT = script_file "shared_folder/sign_it.ps1"

local SIGNED_BY = '[ -e "$1/$2" ] || exit 3; exec head -n 1 -- "$1/$2"'
-- Exists says no, too, where a share is out of reach: that must be an error.
local WIN_SIGNED_BY = [[
try { Write-Output ([IO.File]::ReadAllText([IO.Path]::Combine($args[0], $args[1]))) }
catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { exit 3 }]]
local UNSIGN = 'exec rm -f -- "$1/$2"'
local WIN_UNSIGN = "[IO.File]::Delete([IO.Path]::Combine($args[0], $args[1]))"

local NOTE = [[
cd -- "$1" || exit 1
[ -s "$2" ] || { date -u +%FT%TZ >"$2.new" && mv -fT -- "$2.new" "$2"; }]]
local WIN_NOTE = [[
$note = [IO.Path]::Combine($args[0], $args[1])
if (-not [IO.File]::Exists($note)) { [IO.File]::WriteAllText($note, [DateTime]::UtcNow.ToString('s') + 'Z') }]]

local IS_FOLDER = '[ -d "$1" ] || exit 3; [ ! -d "$2" ] || [ "$(stat -c %u "$1")" = "$(stat -Lc %u "$2")" ] || exit 3'
local WIN_IS_FOLDER = [[
$folder = $args[0]
try { [IO.File]::GetAttributes($folder) | Out-Null }
catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { exit 3 }
if (-not [IO.Directory]::Exists($folder)) { throw "$folder is no folder" }]]

local MAKE = script_file "shared_folder/make.sh"
local WIN_MAKE = script_file "shared_folder/make.ps1"

-- Only where nothing is in it.
local DROP = 'rmdir -- "$1" 2>/dev/null; [ ! -d "$1" ] || exit 3'
local WIN_DROP = script_file "shared_folder/drop.ps1"

local HAS_FILES = '[ -d "$1" ] && [ -n "$(find "$1/" -mindepth 1 -maxdepth 1 ! -name ".*" -print -quit)" ] || exit 3'
local WIN_HAS_FILES = [[
try { $inside = @([IO.Directory]::GetFileSystemEntries($args[0])) }
catch [IO.DirectoryNotFoundException] { exit 3 }
foreach ($one in $inside) { if (-not [IO.Path]::GetFileName($one).StartsWith('.')) { exit 0 } }
exit 3]]

local LACKS = script_file "shared_folder/lacks.sh"
local WIN_LACKS = script_file "shared_folder/lacks.ps1"

-- As cross_platform.run and cross_platform.ask, but on Linux as the owner of the folder.
local function run(node, timeout, linux, windows, folder, ...)
    if cross_platform.is_windows(node) then
        return powershell.run(node, { timeout = timeout }, windows, folder, ...)
    end
    return node:exec { command = remote.shell_at(linux, folder, ...), timeout = timeout }
end

local function ask(node, linux, windows, words, ...)
    return remote.answer(run(node, 60, linux, windows, ...), { [3] = true }, words)
end

-- This machine, the user, and since when; nil and why.
local me
local function who()
    if not me then
        local result = exec { command = { "sh", "-c", WHO, group.name }, timeout = 10 }
        if not result.ok then
            return nil, remote.complaint(result)
        end
        me = result.out:match "[^\n]+"
    end
    return me
end

--- Is it the share that this machine has signed, and not the bare mount point? Waits.
---@param node Node
---@param share string
---@return boolean? so  nil: it can't be found out, or somebody else has signed it
---@return string detail
---@return boolean? others  somebody else has
function shared_folder.is_signed(node, share)
    local mine, why = who()
    if not mine then
        return nil, why
    end
    local result = run(node, 60, SIGNED_BY, WIN_SIGNED_BY, share, SIGN)
    if cross_platform.is_no(result) then
        return false, ("%s on %s is not the share that it was: %s is gone from it. Is it mounted?"):format(share,
            node.name, SIGN)
    elseif not result.ok then
        return nil, "can't say: " .. remote.complaint(result)
    end
    local whose = result.out:match "^%S*"
    if whose ~= mine:match "^%S*" then
        return nil, ("%s is migrating data to %s, since %s. If that has ended, remove %s there to take over"):format(
            result.out:match "^%S* ([^,\r\n]*)" or "somebody else", share,
            result.out:match ", ([^,\r\n]*)" or "some time", SIGN), true
    end
    return true, "it is the share"
end

--- Does no other server see another signature than this one? An earlier run may have left one on the share,
--- or in the folder below its mount: then each looks signed. A server that can't say is ignored. Waits.
---@param node Node
---@param share string
---@return boolean so
---@return string? why
function shared_folder.is_common(node, share)
    local here = run(node, 60, SIGNED_BY, WIN_SIGNED_BY, share, SIGN)
    for _, other in ipairs(here.ok and group.nodes or {}) do
        local there = other.name ~= node.name and run(other, 15, SIGNED_BY, WIN_SIGNED_BY, share, SIGN)
        if there and there.ok and there.out ~= here.out then
            return false, ("%s is not the same folder on %s and on %s: is the share mounted on both?"):format(share,
                node.name, other.name)
        end
    end
    return true
end

--- Sign the share, from the first node. From all others: do they see that, and can they write there? Waits.
---@param node Node
---@param share string
---@param first Node
---@return boolean? done
---@return string? why
function shared_folder.sign(node, share, first)
    local is_first = node.name == first.name
    local so, why = shared_folder.is_signed(node, share)
    if so == nil then
        return so, why
    elseif not so and not is_first then
        return false, ("%s does not see what %s wrote to %s: is it the same share, and mounted?"):format(node.name,
            first.name, share)
    end
    local done, failed = remote.done(run(node, 50, SIGN_IT, WIN_SIGN_IT, share, SIGN, is_first and who() or ""),
        ("%s: write to %s"):format(node.name, share))
    if not done then
        return done, failed
    elseif so then
        return shared_folder.is_common(node, share)
    end
    return shared_folder.is_signed(node, share) -- two may have begun at once
end

--- Have copies left their list there? A bare mount point has none. Waits.
---@param node Node
---@param folder string
---@return boolean? so
---@return string detail
function shared_folder.knows_copies(node, folder)
    return remote.answer(run(node, 60, SIGNED_BY, WIN_SIGNED_BY, folder, ".baton-files"), { [3] = true },
        { yes = "copies were made to it", no = "no copy was made to it" })
end

--- Take this machine's signature away. Waits.
---@param node Node
---@param share string
---@return boolean? done
---@return string? why
function shared_folder.unsign(node, share)
    local so, why, others = shared_folder.is_signed(node, share)
    if so == false or others then
        return true, others and "another machine's signature is kept" or "it is gone"
    elseif not so then
        return so, why
    end
    return remote.done(run(node, 60, UNSIGN, WIN_UNSIGN, share, SIGN), "write to " .. share)
end

--- Does the folder exist, on Linux with the same owner as `like`? Waits.
---@param node Node
---@param folder string
---@param like string
---@return boolean?
---@return string detail
function shared_folder.is_there(node, folder, like)
    local words = { yes = folder .. " is there", no = "it is missing, or has another owner" }
    return cross_platform.ask(node, IS_FOLDER, WIN_IS_FOLDER, words, folder, like)
end

--- Make it: on Linux with owner and mode of `like`; on Windows the accounts in `grant`, with commas between,
--- may write it. Waits.
---@param node Node
---@param folder string
---@param rights { like: string, grant?: string }
---@return boolean? done
---@return string? why
function shared_folder.make(node, folder, rights)
    local result = cross_platform.run(node, 100, MAKE, WIN_MAKE, folder,
        cross_platform.is_windows(node) and (rights.grant or "") or rights.like)
    return remote.done(result, "make " .. folder)
end

--- Remove the folder if it is empty; else it stays. Waits.
---@param node Node
---@param folder string
---@return boolean? done
---@return string? why
function shared_folder.drop(node, folder)
    local result = run(node, 60, DROP, WIN_DROP, folder)
    if cross_platform.is_no(result) then
        return true, "it is not empty, and stays"
    end
    return remote.done(result, "remove " .. folder)
end

local WAITS = script_file "shared_folder/waits.sh"
local WIN_WAITS = script_file "shared_folder/waits.ps1"

--- Is the queue free of mail from before the migration? Waits.
---@param node Node
---@param share string
---@param queue string  the folder's name at the top of the share
---@return boolean? so
---@return string detail  the first of it
function shared_folder.nothing_waits(node, share, queue)
    local result = run(node, 120, WAITS, WIN_WAITS, share, queue)
    return remote.answer(result, { [3] = true }, { yes = "no old mail waits there",
        no = result.out:match "[^\r\n]+" or "something" })
end

--- Note on the share that the service uses it, with the date. One that is there stays. Waits.
---@param node Node
---@param folder string
---@return boolean? done
---@return string? why
function shared_folder.note_use(node, folder)
    return remote.done(run(node, 60, NOTE, WIN_NOTE, folder, IN_USE), "write to " .. folder)
end

--- Take that note away. Waits.
---@param node Node
---@param folder string
---@return boolean? done
---@return string? why
function shared_folder.forget_use(node, folder)
    return remote.done(run(node, 60, UNSIGN, WIN_UNSIGN, folder, IN_USE), "write to " .. folder)
end

--- Has the service used it? Waits.
---@param node Node
---@param folder string
---@return boolean? so
---@return string detail  since when
function shared_folder.was_used(node, folder)
    local result = run(node, 60, SIGNED_BY, WIN_SIGNED_BY, folder, IN_USE)
    if cross_platform.is_no(result) then
        return false, "it was not in use"
    elseif not result.ok then
        return nil, "can't say: " .. remote.complaint(result)
    end
    return true, result.out:match "[^\r\n]+" or "some time"
end

--- The first thing in another folder, or in a folder in it, that the share lacks; "": none. Waits.
---@param node Node
---@param share string
---@param other string
---@return string? name  nil: it can't be found out
---@return string? why
function shared_folder.lacks(node, share, other)
    local result = cross_platform.run(node, 300, LACKS, WIN_LACKS, share, other)
    return result.ok and (result.out:match "[^\r\n]+" or "") or nil, remote.complaint(result)
end

local NEWER = script_file "shared_folder/newer.sh"
local WIN_NEWER = script_file "shared_folder/newer.ps1"

--- The files below `folder` that a copy from `own` would replace by older ones: at most 200 relative paths. Waits.
---@param node Node
---@param folder string
---@param own string
---@param skip string  a folder at the top that is not copied, or ""
---@return string[]? names
---@return string? why
function shared_folder.find_newer(node, folder, own, skip)
    local result, names = cross_platform.run(node, 7000, NEWER, WIN_NEWER, folder, own, skip), {}
    for name in result.out:gmatch "[^\r\n]+" do
        names[#names + 1] = name
    end
    return result.ok and names or nil, remote.complaint(result)
end

--- Does the folder hold anything except Baton's marks? Waits.
---@param node Node
---@param folder string
---@param words { yes: string, no: string }
---@return boolean?
---@return string detail
function shared_folder.has_files(node, folder, words)
    return ask(node, HAS_FILES, WIN_HAS_FILES, words, folder)
end

return shared_folder
