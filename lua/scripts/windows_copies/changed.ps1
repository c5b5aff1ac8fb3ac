# Prints the first file or folder of the source that was written since the final copy, and exits with 3. Adding or
# removing an entry updates its folder's time. Times in the future are ignored.
$from = $args[0]
$source = $args[1]
$to = $args[2]
$skip = ($args[3]).Split('|')
$endings = ($args[4]).Split('|')
if (-not [IO.Directory]::Exists("$source\")) { $source = $from }
if (-not [IO.File]::Exists("$to\.baton-copied")) { exit 3 }
$since = [int64][IO.File]::ReadAllText("$to\.baton-copied")
$now = [DateTime]::UtcNow.Ticks
$folders = New-Object Collections.Queue
$folders.Enqueue('')
while ($folders.Count -gt 0) {
    $at = $folders.Dequeue()
    foreach ($one in (New-Object IO.DirectoryInfo "$source$at\").GetFileSystemInfos()) {
        $is_folder = $one -is [IO.DirectoryInfo]
        if ($at -eq '') {
            $has_other_ending = $endings[0] -ne '' -and -not $is_folder -and $endings -notcontains $one.Extension
            if ($has_other_ending -or $skip -contains $one.Name -or $one.Name -like '.baton-*') { continue }
        }
        $written = $one.LastWriteTimeUtc.Ticks
        if ($written -gt $since -and $written -le $now) {
            Write-Output ($at + '\' + $one.Name)
            exit 3
        }
        if ($is_folder) { $folders.Enqueue($at + '\' + $one.Name) }
    }
}
