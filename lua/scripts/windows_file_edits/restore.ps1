# Undoes an edit. Arguments: the file, its backup, and the marker of a file that did not exist.
$path = $args[0]
$backup = $args[1]
$none = $args[2]
$found = ''
foreach ($one in @($backup, $none)) {
    try {
        [IO.File]::GetAttributes($one) | Out-Null
        if ($found -eq '') { $found = $one }
    } catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { }
}
if ($found -eq '') { exit 3 }
if ($found -eq $none) {
    [IO.File]::Delete($path)
    [IO.File]::Delete($none)
    exit 0
}
try {
    [IO.File]::Replace($backup, $path, [NullString]::Value)
} catch {
    if ([IO.File]::Exists($path)) { [IO.File]::Delete($path) }
    [IO.File]::Move($backup, $path)
}
