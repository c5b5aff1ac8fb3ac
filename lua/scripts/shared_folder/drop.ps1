# Removes the folder $args[0]. Exits with 3 if it is not empty.
$folder = $args[0]
try {
    $inside = @([IO.Directory]::GetFileSystemEntries($folder))
} catch [IO.DirectoryNotFoundException] {
    exit 0
}
if ($inside.Count -gt 0) { exit 3 }
[IO.Directory]::Delete($folder)
