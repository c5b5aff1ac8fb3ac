# Replaces a file by a new one, after checking the hashes of both. Each distinct old version is saved once.
# File.Replace keeps the access rights and attributes of the existing file; if a share does not support it, two moves
# are used. Replace can fail halfway, leaving the old file under the backup's name. A read-only file is refused
# explicitly, because the moves would silently replace it.
$path = $args[0]
$new = $args[1]
$sum = $args[2]
$old = $args[3]
$backup = $args[4]
$none = $args[5]
if ((Get-FileHash -LiteralPath $new -Algorithm SHA256).Hash -ne $sum) {
    throw 'the written file has a wrong checksum'
}
$stream = [IO.File]::Open($new, 'Open', 'ReadWrite', 'None')
try { $stream.Flush($true) } finally { $stream.Close() }
$exists = $true
try {
    if (([int][IO.File]::GetAttributes($path) -band 1) -ne 0) { throw 'the file is read-only' }
} catch [IO.FileNotFoundException] {
    $exists = $false
}
if (-not $exists) {
    if ($old -ne '') { throw 'the file was removed by another program' }
    [IO.File]::Open($none, 'OpenOrCreate', 'Write', 'None').Close()
    [IO.File]::Move($new, $path)
    exit 0
}
$current = (Get-FileHash -LiteralPath $path -Algorithm SHA256).Hash
if ($old -ne '' -and $current -ne $old) { throw 'the file was changed by another program' }
$aside = $new + '-old'
$keep = $backup
if ($backup -eq '') { $keep = $aside }
$n = 1
while ([IO.File]::Exists($keep)) {
    if ((Get-FileHash -LiteralPath $keep -Algorithm SHA256).Hash -eq $current) {
        $keep = $aside
    } else {
        $n += 1
        $keep = "$backup-$n"
    }
}
try {
    [IO.File]::Replace($new, $path, $keep)
} catch {
    if ([IO.File]::Exists($path)) { [IO.File]::Move($path, $keep) }
    try {
        [IO.File]::Move($new, $path)
    } catch {
        [IO.File]::Move($keep, $path)
        throw
    }
}
[IO.File]::Delete($aside)
