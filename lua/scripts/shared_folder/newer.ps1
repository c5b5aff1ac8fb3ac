# As newer.sh.
$share = ($args[0]).TrimEnd('\'); $own = ($args[1]).TrimEnd('\'); $skip = $args[2], 'System Volume Information', '$RECYCLE.BIN'
function Get-LongPath($path) { if ($path.StartsWith('\\')) { '\\?\UNC\' + $path.Substring(2) } else { "\\?\$path" } }
if ([IO.Directory]::Exists("$(Get-LongPath $share)\")) { $share = Get-LongPath $share; $own = Get-LongPath $own }
$hash = New-Object Security.Cryptography.SHA256CryptoServiceProvider
function Get-Sum($path) {
    $stream = [IO.File]::Open($path, 'Open', 'Read', 'ReadWrite, Delete')
    try { [BitConverter]::ToString($hash.ComputeHash($stream)) } finally { $stream.Close() }
}
$folders = New-Object Collections.Queue
$folders.Enqueue(''); $count = 0
while ($folders.Count -gt 0) {
    $at = $folders.Dequeue()
    try { $inside = (New-Object IO.DirectoryInfo "$share\$at").GetFileSystemInfos() }
    catch [IO.DirectoryNotFoundException] { continue }
    foreach ($one in $inside) {
        $name = $at + $one.Name
        if ($skip -contains $name -or $name -like '.baton-*') { continue }
        if ($one -is [IO.DirectoryInfo]) {
            if ([IO.Directory]::Exists("$own\$name")) { $folders.Enqueue("$name\") }
        } elseif ([IO.File]::Exists("$own\$name") -and $one.LastWriteTimeUtc -gt [IO.File]::GetLastWriteTimeUtc("$own\$name")) {
            # A file that can't be read is in use.
            try { if ((Get-Sum "$share\$name") -eq (Get-Sum "$own\$name")) { continue } } catch [IO.IOException] { }
            $name
            if (++$count -ge 200) { exit 0 }
        }
    }
}
