# Copies a folder to or from the share. Each round compares both sides, folder by folder, and then repairs the
# differences; the final copy ends with a round that finds none. A Hashtable's keys hide its properties of the same
# name, so all keys here are paths: "\Domains\a.test".
#
# .baton-files-now stays open as a lock, because a copy continues for some minutes after its baton was killed. The files
# that an interrupted copy has listed there also count as copied by Baton.
$from = $args[0]
$source = $args[1]
$to = $args[2]
$target = $args[3]
$is_back = $args[4] -eq 'yes'
$is_last = $args[5] -eq 'yes'
$skip = ($args[6]).Split('|')
$endings = ($args[7]).Split('|')
$at_top = ($args[8]).Split('|')
$switches = ($args[9]).Split('|')
if (-not [IO.Directory]::Exists("$source\")) { $source = $from }
if (-not [IO.Directory]::Exists("$target\")) { $target = $to }
$share = $to
$kept = $target
$other = $source
if ($is_back) {
    $share = $from
    $kept = $source
    $other = $target
}
trap {
    foreach ($open in $lines, $list, $before, $foreign_list) {
        if ($open) {
            try { $open.Close() } catch { }
        }
    }
    break
}

# ---- Verify that the source is the folder of the first copy ----
$mark = ''
try { $mark = [IO.File]::ReadAllText("$kept\.baton-pair") } catch [IO.FileNotFoundException] { }
if ($mark -eq '') {
    # An existing pair file is kept: a share that is only briefly unreachable has a matching one.
    try { $mark = [IO.File]::ReadAllText("$other\.baton-pair") } catch [IO.FileNotFoundException] { }
    if ($mark -eq '') {
        $mark = [Guid]::NewGuid().ToString()
        [IO.File]::Delete("$other\.baton-pair")
        [IO.File]::WriteAllText("$other\.baton-pair", $mark)
    }
    [IO.File]::Delete("$kept\.baton-anew")
    [IO.File]::WriteAllText("$kept\.baton-anew", '')
    [IO.File]::Delete("$kept\.baton-pair")
    [IO.File]::WriteAllText("$kept\.baton-pair", $mark)
}
# Files of an earlier migration may differ despite equal size and time, so compare by content until a copy completes.
$is_anew = [IO.File]::Exists("$kept\.baton-anew")
$is_unsure = $false
$must_be_pair = {
    foreach ($folder in @($source, $target)) {
        $found_mark = ''
        try {
            $found_mark = [IO.File]::ReadAllText("$folder\.baton-pair")
        } catch [IO.FileNotFoundException], [IO.DirectoryNotFoundException] { }
        if ($found_mark -cne $mark) {
            throw "$from is not the folder of the first copy: its file .baton-pair is missing. Is its disk attached?"
        }
    }
}
& $must_be_pair
$two_seconds = 20000000 # in ticks; the coarsest precision of file times
$reference = $source + '\.baton-pair'
if ($is_back) { $reference = $source + '\.baton-proof' }
$since = [IO.File]::GetLastWriteTimeUtc($reference).Ticks - $two_seconds

# ---- Find the excluded files, and the precision of the target's file times ----
$probe = '.baton-' + [Guid]::NewGuid().ToString()
$time = [IO.File]::GetLastWriteTimeUtc("$source\.baton-pair")
[IO.File]::WriteAllText("$target\$probe", '')
[IO.File]::SetLastWriteTimeUtc("$target\$probe", $time)
$left_out = New-Object Collections.Hashtable ([StringComparer]::OrdinalIgnoreCase)
foreach ($name in $skip) { $left_out["\$name"] = $true }
if ($is_back -and [IO.File]::Exists("$kept\.baton-others")) {
    # A copy back skips foreign files that predate the first copy, and all in foreign top-level folders.
    foreach ($path in [IO.File]::ReadLines("$kept\.baton-others")) {
        $name = $path.TrimEnd('\')
        if ($name -eq $path -or $name.LastIndexOf('\') -eq 0) { $left_out[$name] = $true }
    }
}
$tolerance = 0
foreach ($folder in @($source, $target)) {
    foreach ($one in (New-Object IO.DirectoryInfo "$folder\").GetFileSystemInfos()) {
        $is_other = $endings[0] -ne '' -and $one -is [IO.FileInfo] -and $endings -notcontains $one.Extension
        if ($is_other) { $left_out['\' + $one.Name] = $true }
        if ($one.Name -eq $probe) { $tolerance = [Math]::Abs($one.LastWriteTimeUtc.Ticks - $time.Ticks) }
    }
}
[IO.File]::Delete("$target\$probe")
if ($tolerance -gt $two_seconds) {
    $tolerance = [int64]::MaxValue
} elseif ($tolerance -gt 0) {
    $tolerance = $two_seconds
}

# ---- Open the file lists of the previous copy and of this one ----
$list = $null
$tries = 0
while ($list -eq $null) {
    try {
        $list = [IO.File]::Open("$kept\.baton-files-now", 'OpenOrCreate', 'ReadWrite', 'None')
    } catch [IO.IOException] {
        $is_open = $_.Exception.GetBaseException().HResult -eq -2147024864 # ERROR_SHARING_VIOLATION
        if ($is_open -and $tries -ge 240) { throw "another copy between $from and $to is still running" }
        if (-not $is_open) { throw }
        $tries += 1
        Start-Sleep -Seconds 1
    }
}
$before = [IO.File]::Open("$kept\.baton-files", 'Append', 'Write', 'None')
$list.CopyTo($before)
$before.Close()
$list.SetLength(0)
$lines = New-Object IO.StreamWriter $list
$lines.WriteLine('') # the list of an interrupted copy may end in the middle of a line

$there = New-Object Collections.Hashtable ([StringComparer]::OrdinalIgnoreCase)
$extra = New-Object Collections.Hashtable ([StringComparer]::OrdinalIgnoreCase)
$equal = New-Object Collections.Hashtable ([StringComparer]::OrdinalIgnoreCase)
$tops = New-Object Collections.Hashtable ([StringComparer]::OrdinalIgnoreCase)
$folders = New-Object Collections.Queue
$aside = New-Object Collections.Queue
$gone = New-Object Collections.Stack
$hash = New-Object Security.Cryptography.SHA256CryptoServiceProvider
$in_the_way = New-Object Collections.Hashtable ([StringComparer]::OrdinalIgnoreCase)
$date = [DateTime]::UtcNow.ToString('s').Replace('T', '-').Replace(':', '')
$replaced = ".baton-replaced\$date"
$round = 0
$moved = 0
$total = 0
$left = ''
while ($true) {
    $round += 1
    $began = [DateTime]::UtcNow.Ticks
    $count = 0
    $files = 0
    $bytes = 0
    $compared = 0
    $others = 0
    $wrong = 0
    $names = ''
    $extra.Clear()
    $tops.Clear()
    $gone.Clear()

    # ---- Compare both sides ----
    $folders.Enqueue('')
    while ($folders.Count -gt 0) {
        $at = $folders.Dequeue()
        $there.Clear()
        $here = @()
        try {
            if (-not $in_the_way[$at]) {
                foreach ($one in (New-Object IO.DirectoryInfo "$target$at\").GetFileSystemInfos()) {
                    $there[$at + '\' + $one.Name] = $one
                }
            }
        } catch [IO.DirectoryNotFoundException] { }
        try {
            $here = (New-Object IO.DirectoryInfo "$source$at\").GetFileSystemInfos()
        } catch [IO.DirectoryNotFoundException] { }
        foreach ($one in $here) {
            $path = $at + '\' + $one.Name
            $is_state_file = $at -eq '' -and $one.Name -like '.baton-*'
            if ($is_state_file -or $left_out[$path]) { continue }
            $copy = $there[$path]
            $there.Remove($path)
            $count += 1
            $is_folder = $one -is [IO.DirectoryInfo]
            $is_same = $copy -ne $null -and $is_folder -eq ($copy -is [IO.DirectoryInfo])
            if ($is_folder) {
                $folders.Enqueue($path)
                $in_the_way[$path] = $copy -is [IO.FileInfo]
                if ($round -eq 1) { $lines.WriteLine($path + '\') }
            } else {
                if ($round -eq 1) { $lines.WriteLine($path) }
                $files += 1
                $bytes += $one.Length
                $is_same = $is_same -and $copy.Length -eq $one.Length -and
                    [Math]::Abs($copy.LastWriteTimeUtc.Ticks - $one.LastWriteTimeUtc.Ticks) -le $tolerance
                # A file that was changed again in the moment in which it was copied has its old size and time.
                $is_new = $one.LastWriteTimeUtc.Ticks -ge $since -or $one.CreationTimeUtc.Ticks -ge $since
                $may_have_changed = $is_last -and $is_new
                if ($is_anew -or $may_have_changed) {
                    $compared += 1
                    if ($is_same -and -not $equal[$path]) {
                        $sums = @()
                        try {
                            foreach ($file in @("$source$path", "$target$path")) {
                                $stream = [IO.File]::Open($file, 'Open', 'Read', 'Read')
                                try {
                                    $sums += [BitConverter]::ToString($hash.ComputeHash($stream))
                                } finally {
                                    $stream.Close()
                                }
                            }
                            $is_same = $sums[0] -eq $sums[1]
                            $equal[$path] = $is_same
                        } catch [IO.IOException] { # the file is in use; the next copy compares it again
                            if ($is_last) { throw }
                            $is_unsure = $true
                        }
                    }
                }
            }
            if ($is_same) { continue }
            if ($copy -is [IO.DirectoryInfo]) {
                $aside.Enqueue($path + '\')
            } elseif ($copy -ne $null) {
                $aside.Enqueue($path)
            }
            if ($wrong -lt 3) { $names += " $path" }
            $wrong += 1
            if (-not $is_folder) { $total += $one.Length }
            $top = $path.Split('\')[1]
            if ($at -eq '' -and -not $is_folder) { $top = '' }
            $tops["\$top"] = $true
        }
        foreach ($copy in $there.Values) {
            $path = $at + '\' + $copy.Name
            $is_state_file = $at -eq '' -and $copy.Name -like '.baton-*'
            if ($is_state_file -or $left_out[$path]) { continue }
            if ($copy -is [IO.DirectoryInfo]) {
                $folders.Enqueue($path)
                $path += '\'
            } else {
                $others += 1
            }
            $extra[$path] = $true
        }
    }
    & $must_be_pair
    if ($round -eq 1) {
        $lines.Flush()
        $previous_count = 0
        try {
            $previous_count = [int64][IO.File]::ReadAllText("$kept\.baton-count")
        } catch [IO.FileNotFoundException] { }
        if ($count * 10 -lt $previous_count * 9) {
            throw "$from holds $count files and folders, and held $previous_count at the last copy. Is all of it there? " +
                "If so, run this and try again: del `"$share\.baton-count`""
        }
    }
    if ($extra.Count -gt 0) {
        foreach ($path in [IO.File]::ReadLines("$kept\.baton-files")) {
            if (-not $extra[$path]) { continue }
            $extra.Remove($path)
            if ($path.Substring($path.Length - 1) -eq '\') {
                $gone.Push($path)
            } else {
                $aside.Enqueue($path)
                $others -= 1
            }
        }
    }
    $must_list_foreign_files = $is_anew -or -not [IO.File]::Exists("$kept\.baton-others")
    if ($round -eq 1 -and -not $is_back -and $must_list_foreign_files) {
        [IO.File]::Delete("$kept\.baton-others")
        $file = [IO.File]::Open("$kept\.baton-others", 'OpenOrCreate', 'ReadWrite', 'None')
        $foreign_list = New-Object IO.StreamWriter $file
        foreach ($path in $extra.Keys) {
            $is_folder = $path.EndsWith('\')
            if (-not $is_folder -or [IO.Directory]::GetFileSystemEntries("$target$path").Length -gt 0) {
                $foreign_list.WriteLine($path)
            }
        }
        $foreign_list.Close()
    }
    if ($wrong + $aside.Count -eq 0) { break }
    if ($round -gt 3) { throw "the copy is not the same as its source:$names" }

    # ---- Move differing files aside, and copy the missing ones ----
    foreach ($path in $aside) {
        $new = "$target\$replaced$path".TrimEnd('\')
        if ($round -gt 1) { $new += ".$round" }
        [IO.Directory]::CreateDirectory($new.Substring(0, $new.LastIndexOf('\'))) | Out-Null
        try {
            if ($path.Substring($path.Length - 1) -ne '\') {
                [IO.File]::Move("$target$path", $new)
            } else {
                [IO.Directory]::Move("$target$path".TrimEnd('\'), $new)
            }
            $moved += 1
        } catch [IO.IOException] { # a file that is in use is left for the next copy
            if ($is_last) { throw }
            $left = $_.Exception.GetBaseException().Message
        }
    }
    $aside.Clear()
    while ($gone.Count -gt 0) {
        $path = $target + $gone.Pop().TrimEnd('\')
        try { [IO.Directory]::Delete($path) } catch { } # fails if the folder has foreign files
    }
    Write-Output "total $wrong $total"
    foreach ($top in $tops.Keys) {
        $words = @("$from$top", "$to$top", '/E') + $switches
        if ($top -eq '\') { $words = $at_top + $switches + @('/XF', '.baton-*') + $skip }
        $line = ''
        $why = ''
        $is_fatal = $is_last
        # In every language an error line has its number in hex ("2026/11/25 12:00:00 ERROR 32 (0x00000020) Copying File
        # C:\..."), and the next line has the message. While the service runs, files vanish (2, 3) or are in use (32,
        # 33); the final copy handles them.
        robocopy.exe $words | ForEach-Object {
            if ($line -ne '') {
                $why = "$line $_"
                $line = ''
            }
            $hex = $_.IndexOf(' (0x')
            if ($hex -ge 0 -and $_.Length -ge $hex + 13 -and -not $_.Contains("`t")) {
                $line = $_
                $number = $_.Substring($hex + 4, 8)
                if (@('00000002', '00000003', '00000020', '00000021') -notcontains $number) { $is_fatal = $true }
            }
            $_
        }
        if ($LASTEXITCODE -ge 8) {
            if ($is_fatal -or $LASTEXITCODE -ge 16 -or $why -eq '') {
                throw "robocopy ended with ${LASTEXITCODE}: $why"
            }
            $left = $why
        }
    }
    if (-not $is_last) { break }
}
& $must_be_pair
$lines.Close()
[IO.File]::Delete("$kept\.baton-files")
[IO.File]::Move("$kept\.baton-files-now", "$kept\.baton-files")
[IO.File]::WriteAllText("$kept\.baton-count", "$count")
if (-not $is_unsure) { [IO.File]::Delete("$kept\.baton-anew") }
if (-not $is_back -and [IO.File]::Exists("$kept\.baton-others")) { # files now in the source are not foreign
    $extra.Clear()
    foreach ($path in [IO.File]::ReadLines("$kept\.baton-others")) { $extra[$path] = $true }
    $foreign_count = $extra.Count
    foreach ($path in [IO.File]::ReadLines("$kept\.baton-files")) { $extra.Remove($path) }
    if ($extra.Count -lt $foreign_count) {
        [IO.File]::WriteAllText("$kept\.baton-others", (@($extra.Keys) -join "`r`n"))
    }
}

# ---- Report the result ----
if ($moved -gt 0) { [Console]::Error.WriteLine("@aside $moved $to\$replaced") }
if ($left -ne '') { [Console]::Error.WriteLine("@left $left") }
if ($is_last) {
    [IO.File]::Delete("$kept\.baton-copied")
    [IO.File]::WriteAllText("$kept\.baton-copied", [string]$began)
    [IO.File]::Delete("$target\.baton-proof")
    $proof = "${date}: $files files with $bytes bytes were copied from $from and verified; " +
        "$compared that had changed since the first copy were compared by content."
    [IO.File]::WriteAllText("$target\.baton-proof", $proof)
    [Console]::Error.WriteLine("@proof $files $bytes $compared $others")
}
exit 0
