# Runs on a standby. $args[0] is "revoke" or "confirm", $args[1] the other node's directory on the share, and $args[2]
# the number of this attempt, which is above that of each grant. $args[3] has the grants that the node may hold, without
# separators.
$verb = $args[0]; $directory = $args[1]; $attempt = $args[2]
$grants = @([regex]::Matches($args[3], ".{$($attempt.Length)}") | ForEach-Object { $_.Value })

# The SMB client caches what exists and what does not. Only the file server can create a file, and it creates no parent.
function Test-OnServer($path) {
    $file = [IO.Path]::Combine($path, "$([Guid]::NewGuid())")
    try { [IO.File]::Create($file, 1, [IO.FileOptions]::DeleteOnClose).Dispose(); $true } catch { $false }
}

# Replaces the directory `alive` by a file. The watcher may create directories meanwhile. A tombstone that exists is
# written to, so that the answer is the file server's.
function Revoke-Grant($path) {
    $alive = [IO.Path]::Combine($path, 'alive')
    $null = [IO.Directory]::CreateDirectory($path)
    foreach ($try in 1..20) {
        try { [IO.Directory]::Delete($alive, $true) } catch { }
        try {
            $file = [IO.File]::Open($alive, 'OpenOrCreate', 'Write', 'ReadWrite')
            try { $file.WriteByte(10); $file.Flush($true) } finally { $file.Dispose() }
            break
        } catch {
            if ($try -eq 20) { throw }
            Start-Sleep -Milliseconds 500
        }
    }
    $null = [IO.Directory]::CreateDirectory([IO.Path]::Combine($path, "attempt-$attempt"))
}

if (-not ($grants | Where-Object { Test-OnServer ([IO.Path]::Combine($directory, $_)) })) {
    throw "the grant is not in ${directory}: can all nodes write to the same share?"
}
if ($verb -eq 'confirm') {
    # A file server that has crashed may have forgotten the removal, and then also the marker.
    foreach ($grant in $grants) {
        $path = [IO.Path]::Combine($directory, $grant)
        if (-not (Test-OnServer ([IO.Path]::Combine($path, "attempt-$attempt")))) { exit 3 }
        if (-not [IO.File]::Exists([IO.Path]::Combine($path, 'alive'))) { exit 3 }
    }
} else {
    # A journal that was restored from a backup does not know all grants.
    foreach ($path in [IO.Directory]::GetDirectories($directory)) {
        $name = [IO.Path]::GetFileName($path)
        if (($name -match '^\d{17}$') -and ([int64]$name -lt [int64]$attempt)) { $grants += $name }
    }
    foreach ($grant in $grants | Select-Object -Unique) { Revoke-Grant ([IO.Path]::Combine($directory, $grant)) }
}
"done $attempt"
