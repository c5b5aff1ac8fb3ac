--- The Linux half of file_edits.lua: each function makes one request and gives its result.
--
-- A link is followed: what is written takes the place of the file that it names.

local remote = require "remote"

local linux_file_edits = { PIECE = require("linux_files").PIECE }

local BACKUP, NONE = ".before-baton", ".not-before-baton"

-- The new file is as the old one is: owner, mode, and what else can be copied. Says its name.
local BEGIN = [[
path=$(readlink -f -- "$1") || path=$1
new=$(mktemp -- "$path.baton-XXXXXX") || exit 1
if [ -e "$path" ]; then
    { chown --reference="$path" -- "$new" 2>/dev/null || [ "$(id -u)" != 0 ]; } &&
        chmod --reference="$path" -- "$new" || { rm -f -- "$new" && exit 1; }
fi
printf %s "$new"]]
local APPEND = 'exec cat >>"$1"'
-- $2: the new file; $3: the sum that it must have; $4: that the old one must have still, or "".
-- Each state that the file was in is kept once, with $5 as its name's end; "": none is.
local FINISH = [[
set -e
path=$(readlink -f -- "$1") || path=$1
sum=$(sha256sum <"$2"); old=
[ ! -e "$path" ] || old=$(sha256sum <"$path")
if [ "${sum%% *}" != "$3" ]; then
    echo "what is read back is not what was written" >&2; exit 1
fi
if [ -n "$4" ] && [ "${old%% *}" != "$4" ]; then
    echo "it was changed meanwhile" >&2; exit 1
fi
sync -- "$2" 2>/dev/null || sync
keep=$path$5 n=1
while [ -n "$5" ] && [ -e "$keep" ] && ! cmp -s -- "$path" "$keep"; do
    n=$((n + 1)) && keep=$path$5-$n
done
if [ -z "$5" ]; then
    :
elif [ ! -e "$path" ]; then
    : >"$path$6"
elif [ ! -e "$keep" ]; then
    copy=$(mktemp -- "$path.baton-XXXXXX")
    cp -p -- "$path" "$copy" && mv -fT -- "$copy" "$keep"
fi
mv -fT -- "$2" "$path"
sync -- "${path%/*}/" 2>/dev/null || sync]]
local DROP = 'exec rm -f -- "$1"'
local RESTORE = [[
path=$(readlink -f -- "$1") || path=$1
if [ -e "$path$2" ]; then
    mv -fT -- "$path$2" "$path"
elif [ -e "$path$3" ]; then
    rm -f -- "$path" && rm -f -- "$path$3"
else
    exit 3
fi]]

local SETTLE = [[
path=$(readlink -f -- "$1") || path=$1
rm -f -- "$path$3"
[ -e "$path$2" ] || exit 0
n=2
while [ -e "$path$2-$n" ]; do n=$((n + 1)); done
exec mv -T -- "$path$2" "$path$2-$n"]]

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
