# Reads the state of the watcher $args[0]. It is in a volatile registry key, so a reboot clears it. Times are uptimes in
# milliseconds.
#
#   grant       the number of the grant. The watcher exits when it is removed
#   watcher     "PID START" of the watcher's process
#   good_until  the watcher counts as hung after that time
#   controller  the last timestamp that the controller has echoed
#   share       the time just before the last directory was created on the share
#   revoked     the grant whose tombstone was found
#   stopping    the watcher has stopped the resources, or is doing so; node.ps1 refuses starts
#   barred      when that stop began; node.ps1 refuses starts that were sent earlier
$watcherName = $args[0]
$keyName = 'SOFTWARE\BatonWatcher.' + $watcherName

function Read-State($name) { [Microsoft.Win32.Registry]::GetValue(('HKEY_LOCAL_MACHINE\' + $keyName), $name, $null) }

function Get-UptimeMs { [int64](1000 * ([Diagnostics.Stopwatch]::GetTimestamp() / [Diagnostics.Stopwatch]::Frequency)) }

# Returns the process that "PID START" names, if it still runs. Windows soon reuses a PID.
function Find-Process($identity) {
    try {
        $parts = $identity.Split(' ')
        $process = [Diagnostics.Process]::GetProcessById($parts[0])
        $distance = [Math]::Abs($process.StartTime.ToFileTime() - [int64]$parts[1])
        if (($distance -lt 1000000) -and (-not $process.HasExited)) { $process }
    } catch { }
}

# Returns the grant, but only while the watcher is alive, because nothing else enforces the end of the lease.
function Get-Grant {
    $held = Read-State 'grant'
    if (-not $held) { return }
    if (((Get-UptimeMs) -le [int64](Read-State 'good_until')) -and (Find-Process (Read-State 'watcher'))) { $held }
}
