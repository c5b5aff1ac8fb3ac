# Prints a file's size, and a piece of it in base64. Arguments: the file, an offset, a length. The file may be open
# elsewhere. File.Exists is not used, because it also returns false for an unreachable share or denied access.
try {
    $stream = [IO.File]::Open($args[0], 'Open', 'Read', 'ReadWrite, Delete')
} catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] {
    exit 3
}
try {
    Write-Output $stream.Length
    $stream.Position = [int64]$args[1]
    $bytes = New-Object byte[] ([int]$args[2])
    $count = $stream.Read($bytes, 0, $bytes.Length)
} finally {
    $stream.Close()
}
Write-Output ([Convert]::ToBase64String($bytes, 0, $count))
