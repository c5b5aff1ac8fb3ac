# Functions for the scripts that change the state of a self-fencing watcher.
# Follows state.ps1 and windows/private_folder.ps1.

$folder = Get-PrivateFolder 'watchers'
$scriptPath = [IO.Path]::Combine($folder, "watcher-$watcherName.ps1")
$taskName = "Baton watcher $watcherName"

# Writes a value to the watcher's registry key; an empty value deletes it.
function Write-State($name, $value) {
    $key = [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey($keyName, $true)
    if (-not $key) { return }
    try {
        if ("$value") {
            $key.SetValue($name, "$value")
        } else {
            $key.DeleteValue($name, $false)
        }
    } finally {
        $key.Close()
    }
}

# Prints "none", or "armed|stopping GRANT STAMP AGE". AGE is the seconds since the share has renewed the lease.
function Write-Report {
    $held = Get-Grant
    if (-not $held) { return 'none' }
    $word = 'armed'
    if (Read-State 'stopping') { $word = 'stopping' }
    $renewed = [int64](Read-State 'share')
    $now = Get-UptimeMs
    "$word $held $now $([Math]::Floor(($now - $renewed) / 1000))"
}

# Runs the script block while no other request arms or disarms. The watcher itself never waits for this lock.
function Invoke-Locked($block) {
    New-PrivateFolder $folder
    $lockDeadline = (Get-UptimeMs) + 10000
    $lock = $null
    while (-not $lock) {
        try {
            $lock = [IO.File]::Create("$scriptPath.lock", 1, [IO.FileOptions]::DeleteOnClose)
        } catch {
            if ((Get-UptimeMs) -gt $lockDeadline) { throw }
            Start-Sleep -Milliseconds 100
        }
    }
    try { & $block } finally { $lock.Dispose() }
}

# Kills the watcher, even if it hangs. The process that renews the lease on the share then exits by itself.
function Stop-Watcher {
    foreach ($name in 'grant', 'password') { Write-State $name '' }
    $process = Find-Process (Read-State 'watcher')
    if ($process) {
        try {
            $process.Kill()
        } catch {
            if (-not $process.HasExited) { throw }
        }
    }
    foreach ($name in 'watcher', 'revoked', 'error', 'stopping') { Write-State $name '' }
}

function Remove-Watcher {
    Stop-Watcher
    if ([IO.File]::Exists($scriptPath)) {
        Unregister-ScheduledTask -TaskName $taskName -Confirm:$false -ErrorAction SilentlyContinue
        [IO.File]::Delete($scriptPath)
    }
}

# Passes the grant and the stop list to a running watcher, unless the grant is older. Returns false if none runs.
function Update-Watcher($grant, $stopList) {
    $held = Get-Grant
    if ($held -and ([int64]$grant -ge [int64]$held)) {
        Write-State 'stop_list' $stopList
        Write-State 'grant' $grant
    }
    [bool]$held
}
