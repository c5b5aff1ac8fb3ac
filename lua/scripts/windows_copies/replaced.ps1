# Counts the files below .baton-replaced, and removes them if $args[2] is "yes". Links to folders are not followed.
$top = $args[0]
$long = $args[1]
$is_removed = $args[2] -eq 'yes'
if (-not [IO.Directory]::Exists($long)) { $long = $top }
try {
    [IO.File]::GetAttributes($long) | Out-Null
} catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] {
    exit 3
}
$count = 0
$bytes = 0
$folders = New-Object Collections.Queue
$empty = New-Object Collections.Stack
$folders.Enqueue((New-Object IO.DirectoryInfo $long))
while ($folders.Count -gt 0) {
    $folder = $folders.Dequeue()
    $empty.Push($folder)
    $is_link = ([int]$folder.Attributes -band 1024) -ne 0 # FILE_ATTRIBUTE_REPARSE_POINT
    if ($is_link) { continue }
    foreach ($one in $folder.GetFileSystemInfos()) {
        if ($one -is [IO.DirectoryInfo]) {
            $folders.Enqueue($one)
            continue
        }
        $count += 1
        $bytes += $one.Length
        if ($is_removed) {
            $one.Attributes = 'Normal' # a read-only file can't be deleted
            $one.Delete()
        }
    }
}
if ($is_removed) {
    foreach ($folder in $empty) {
        $folder.Attributes = 'Normal'
        $folder.Delete()
    }
}
Write-Output "$count files, $([int64]($bytes / 1000000)) MB"
