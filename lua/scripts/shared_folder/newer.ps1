# Prints up to 200 files below $args[0] that are newer than those of the same names below $args[1], and differ from
# them. $args[2] is a top-level name that is skipped.
$share = ($args[0]).TrimEnd('\')
$own = ($args[1]).TrimEnd('\')
$skip = $args[2], 'System Volume Information', '$RECYCLE.BIN'
function Get-LongPath($path) {
    if ($path.StartsWith('\\')) {
        '\\?\UNC\' + $path.Substring(2)
    } else {
        "\\?\$path"
    }
}
if ([IO.Directory]::Exists("$(Get-LongPath $share)\")) {
    $share = Get-LongPath $share
    $own = Get-LongPath $own
}
$hash = New-Object Security.Cryptography.SHA256CryptoServiceProvider
function Get-FileSha256($path) {
    $stream = [IO.File]::Open($path, 'Open', 'Read', 'ReadWrite, Delete')
    try { [BitConverter]::ToString($hash.ComputeHash($stream)) } finally { $stream.Close() }
}
$folders = New-Object Collections.Queue
$folders.Enqueue('')
$count = 0
while ($folders.Count -gt 0) {
    $at = $folders.Dequeue()
    try {
        $inside = (New-Object IO.DirectoryInfo "$share\$at").GetFileSystemInfos()
    } catch [IO.DirectoryNotFoundException] {
        continue
    }
    foreach ($one in $inside) {
        $name = $at + $one.Name
        if ($skip -contains $name -or $name -like '.baton-*') { continue }
        if ($one -is [IO.DirectoryInfo]) {
            if ([IO.Directory]::Exists("$own\$name")) { $folders.Enqueue("$name\") }
        } elseif ([IO.File]::Exists("$own\$name") -and $one.LastWriteTimeUtc -gt [IO.File]::GetLastWriteTimeUtc("$own\$name")) {
            # A file that can't be read is in use, and counts as different.
            try {
                if ((Get-FileSha256 "$share\$name") -eq (Get-FileSha256 "$own\$name")) { continue }
            } catch [IO.IOException] { }
            $name
            $count += 1
            if ($count -ge 200) { exit 0 }
        }
    }
}
