# Prints a file's size, and a part of it in base64. Arguments: the file, an offset, a length.
# File.Exists and Directory.Exists say no, too, where a share is out of reach or may not be entered:
# what is not there is known by what else says so. Others may have open what is only read.
try { $stream = [IO.File]::Open($args[0], 'Open', 'Read', 'ReadWrite, Delete') }
catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { exit 3 }
Write-Output $stream.Length
$stream.Position = [int64]$args[1]
$bytes = New-Object byte[] ([int]$args[2])
$count = $stream.Read($bytes, 0, $bytes.Length)
$stream.Close()
Write-Output ([Convert]::ToBase64String($bytes, 0, $count))
