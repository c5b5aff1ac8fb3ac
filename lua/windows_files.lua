--- The Windows half of files.lua: each function makes one request and gives its result.
--
-- Bytes go as base64, which no code page changes.

local powershell = require "powershell"

-- Bytes that are read or written at once. The base64 of one piece must fit
-- what a request gives (1 MiB), and all that is made of it a policy's memory.
-- A piece is in memory some five times at once, in Base64 too, and the policy has 4 MiB in all.
local windows_files = { PIECE = 192 * 1024 }

local OUT_MAX = 1 << 20
local BACKUP, NONE = ".before-baton", ".not-before-baton"

-- File.Exists and Directory.Exists say no, too, where a share is out of reach or may not be entered:
-- what is not there is known by what else says so. Others may have open what is only read.
local PIECE = [[
try { $stream = [IO.File]::Open(%s, 'Open', 'Read', 'ReadWrite, Delete') }
catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { exit 3 }
Write-Output $stream.Length
$stream.Position = [int64]%s
$bytes = New-Object byte[] ([int]%s)
$count = $stream.Read($bytes, 0, $bytes.Length)
$stream.Close()
Write-Output ([Convert]::ToBase64String($bytes, 0, $count))]]

local LIST = [[
try { $list = [IO.Directory]::GetFiles(%s) } catch [IO.DirectoryNotFoundException] { exit 3 }
foreach ($file in $list) { Write-Output ([IO.Path]::GetFileName($file)) }]]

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
    return powershell.run(node, { timeout = timeout, output_max = OUT_MAX }, script, ...)
end

--- The bytes from `at` on, and the size of the whole file.
function windows_files.piece(node, path, at)
    local result = powershell.run(node, { timeout = 120, output_max = OUT_MAX, confidential = true }, PIECE, path, at,
        windows_files.PIECE)
    local size, bytes = result.out:match "^%s*(%d+)%s*(%S*)"
    return result, size and from_base64(bytes), tonumber(size)
end

function windows_files.list(node, folder)
    local result, names = ps(node, 60, LIST, folder), {}
    for name in result.out:gmatch "[^\r\n]+" do
        names[#names + 1] = name
    end
    return result, names
end

--- The second result is the new file, for the functions below.
function windows_files.begin(node, path)
    local result = ps(node, 60, BEGIN, path)
    return result, path .. (result.out:match "%S+" or "")
end

function windows_files.append(node, new, bytes)
    return powershell.run(node, { input = to_base64(bytes), timeout = 120, confidential = true }, APPEND, new)
end

function windows_files.finish(node, path, new, sum, old, copied)
    return ps(node, 3600, FINISH, path, new, sum, old or "", copied and "" or path .. BACKUP, path .. NONE)
end

function windows_files.drop(node, new)
    return ps(node, 60, DROP, new)
end

function windows_files.restore(node, path)
    return ps(node, 60, RESTORE, path, path .. BACKUP, path .. NONE)
end

function windows_files.settle(node, path)
    return ps(node, 60, SETTLE, path .. BACKUP, path .. NONE)
end

return windows_files
