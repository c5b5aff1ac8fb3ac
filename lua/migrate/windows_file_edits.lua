--- The Windows half of file_edits.lua: each function makes one request and gives its result.

local powershell = require "powershell"

local windows_file_edits = { PIECE = require("windows_files").PIECE }

local BACKUP, NONE = ".before-baton", ".not-before-baton"

-- Nobody knows the new file's name before, and none that is there is taken. Says how it ends.
local BEGIN = [[
$end = '.baton-' + [Guid]::NewGuid().ToString()
[IO.File]::Open(%s + $end, 'CreateNew', 'Write', 'None').Close()
Write-Output $end]]

-- The bytes come on standard input.
local APPEND = [[
$bytes = [Convert]::FromBase64String([Console]::In.ReadToEnd())
$stream = [IO.File]::OpenWrite(%s)
$stream.Position = $stream.Length
$stream.Write($bytes, 0, $bytes.Length)
$stream.Close()]]

-- Replace keeps the access rights and attributes of the file that is there; where a share can't do
-- it, two moves do. It can fail between its own two, too: then the old file has the backup's name.
-- Moves would get past the mark on a file that is read-only, and nobody would know.
-- Each state that the file was in is kept once.
local FINISH = [[
$path = %s
$new = %s
$sum = %s
$old = %s
$backup = %s
$none = %s
if ((Get-FileHash -LiteralPath $new -Algorithm SHA256).Hash -ne $sum) {
    throw 'what is read back is not what was written'
}
$stream = [IO.File]::Open($new, 'Open', 'ReadWrite', 'None')
$stream.Flush($true)
$stream.Close()
$is_there = $true
try {
    if (([int][IO.File]::GetAttributes($path) -band 1) -ne 0) { throw 'it is read-only' }
} catch [IO.FileNotFoundException] { $is_there = $false }
if (-not $is_there) {
    if ($old -ne '') { throw 'it went away meanwhile' }
    [IO.File]::Open($none, 'OpenOrCreate', 'Write', 'None').Close()
    [IO.File]::Move($new, $path)
    exit 0
}
$is = (Get-FileHash -LiteralPath $path -Algorithm SHA256).Hash
if ($old -ne '' -and $is -ne $old) { throw 'it was changed meanwhile' }
$aside = $new + '-old'
$keep = $backup
if ($backup -eq '') { $keep = $aside }
$n = 1
while ([IO.File]::Exists($keep)) {
    if ((Get-FileHash -LiteralPath $keep -Algorithm SHA256).Hash -eq $is) { $keep = $aside } else {
        $n += 1
        $keep = "$backup-$n"
    }
}
try { [IO.File]::Replace($new, $path, $keep) } catch {
    if ([IO.File]::Exists($path)) { [IO.File]::Move($path, $keep) }
    try { [IO.File]::Move($new, $path) } catch {
        [IO.File]::Move($keep, $path)
        throw
    }
}
[IO.File]::Delete($aside)]]

local DROP = "[IO.File]::Delete(%s)"

local RESTORE = [[
$path = %s
$backup = %s
$none = %s
$was = ''
foreach ($one in @($backup, $none)) {
    try { [IO.File]::GetAttributes($one) | Out-Null; if ($was -eq '') { $was = $one } }
    catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { }
}
if ($was -eq '') { exit 3 }
if ($was -eq $none) {
    [IO.File]::Delete($path)
    [IO.File]::Delete($none)
    exit 0
}
try { [IO.File]::Replace($backup, $path, [NullString]::Value) } catch {
    if ([IO.File]::Exists($path)) { [IO.File]::Delete($path) }
    [IO.File]::Move($backup, $path)
}]]

local SETTLE = [[
$backup = %s
$none = %s
[IO.File]::Delete($none)
if (-not [IO.File]::Exists($backup)) { exit 0 }
$n = 2
while ([IO.File]::Exists("$backup-$n")) { $n += 1 }
[IO.File]::Move($backup, "$backup-$n")]]

local function ps(node, timeout, script, ...)
    return powershell.run(node, { timeout = timeout }, script, ...)
end

--- The second result is the new file, for the functions below.
function windows_file_edits.begin(node, path)
    local result = ps(node, 60, BEGIN, path)
    return result, path .. (result.out:match "%S+" or "")
end

function windows_file_edits.append(node, new, bytes)
    return powershell.run(node, { input = to_base64(bytes), timeout = 120, confidential = true }, APPEND, new)
end

function windows_file_edits.finish(node, path, new, sum, old, copied)
    return ps(node, 3600, FINISH, path, new, sum, old or "", copied and "" or path .. BACKUP, path .. NONE)
end

function windows_file_edits.drop(node, new)
    return ps(node, 60, DROP, new)
end

function windows_file_edits.restore(node, path)
    return ps(node, 60, RESTORE, path, path .. BACKUP, path .. NONE)
end

function windows_file_edits.settle(node, path)
    return ps(node, 60, SETTLE, path .. BACKUP, path .. NONE)
end

return windows_file_edits
