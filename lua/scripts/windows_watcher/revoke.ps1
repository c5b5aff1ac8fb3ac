# Revokes another node's grants on the share. The arguments are "revoke" or "confirm", that node's directory, the number
# of this attempt, which is above all grants, and the grants that the node may hold, without separators.
$verb = $args[0]
$directory = $args[1]
$attempt = $args[2]
$grants = @([regex]::Matches($args[3], ".{$($attempt.Length)}") | ForEach-Object { $_.Value })

# Tests that a directory exists by creating a file in it. The SMB client would answer a plain test from its cache.
function Test-OnServer($path) {
    $file = [IO.Path]::Combine($path, "$([Guid]::NewGuid())")
    try {
        [IO.File]::Create($file, 1, [IO.FileOptions]::DeleteOnClose).Dispose()
        $true
    } catch {
        $false
    }
}

# Replaces the directory `alive` by a file, the tombstone; retries because the watcher may be creating directories in
# it. An existing tombstone is written to, so that the answer comes from the file server.
function Revoke-Grant($path) {
    $alive = [IO.Path]::Combine($path, 'alive')
    $null = [IO.Directory]::CreateDirectory($path)
    foreach ($try in 1..20) {
        try { [IO.Directory]::Delete($alive, $true) } catch { }
        try {
            $file = [IO.File]::Open($alive, 'OpenOrCreate', 'Write', 'ReadWrite')
            try {
                $file.WriteByte(10)
                $file.Flush($true)
            } finally {
                $file.Dispose()
            }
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
    # A crash of the file server may have lost the removal, in which case the attempt's marker is lost too.
    foreach ($grant in $grants) {
        $path = [IO.Path]::Combine($directory, $grant)
        if (-not (Test-OnServer ([IO.Path]::Combine($path, "attempt-$attempt")))) { exit 3 }
        if (-not [IO.File]::Exists([IO.Path]::Combine($path, 'alive'))) { exit 3 }
    }
    # The attempt may come from a journal that was restored from a backup, and predate a grant. A trial has a shorter
    # number, which says nothing about real grants.
    foreach ($path in [IO.Directory]::GetDirectories($directory)) {
        $name = [IO.Path]::GetFileName($path)
        if (($name -match '^\d{17}$') -and ($attempt.Length -eq 17) -and ([int64]$name -gt [int64]$attempt)) { exit 3 }
    }
} else {
    # Also revoke older grants on the share: a journal that was restored from a backup may lack some.
    foreach ($path in [IO.Directory]::GetDirectories($directory)) {
        $name = [IO.Path]::GetFileName($path)
        if (($name -match '^\d{17}$') -and ([int64]$name -lt [int64]$attempt)) { $grants += $name }
    }
    foreach ($grant in $grants | Select-Object -Unique) { Revoke-Grant ([IO.Path]::Combine($directory, $grant)) }
}
"done $attempt"
