# Replaces a file by a new one, after it has checked the sums of both.
# Replace keeps the access rights and attributes of the file that is there; where a share can't do
# it, two moves do. It can fail between its own two, too: then the old file has the backup's name.
# Moves would get past the mark on a file that is read-only, and nobody would know.
# Each state that the file was in is kept once.
$path = $args[0]
$new = $args[1]
$sum = $args[2]
$old = $args[3]
$backup = $args[4]
$none = $args[5]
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
[IO.File]::Delete($aside)
