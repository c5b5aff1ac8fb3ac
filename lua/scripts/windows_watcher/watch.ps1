# The self-fencing watcher: kills the resources if the lease expires. Its loop never waits for the share or for WMI.
# Follows common.ps1 and share.ps1.
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'

# Creates a job that repeats the stop or kill of one resource until its status is "stopped". Each job has its own
# runspace, so one that hangs delays no other.
function New-Job($action, $status) { @{ Shell = [PowerShell]::Create(); Action = $action; Status = $status } }

function Start-Script($job, $phase, $script) {
    $job.Shell.Commands.Clear()
    $job.Shell.Streams.ClearStreams()
    $job.Phase = $phase
    # As in node.ps1, the error of a cmdlet ends the script, and a program's stderr does not.
    $text = "`$PSDefaultParameterValues = @{ '*:ErrorAction' = 'Stop' }; try {`n$script`n} catch { throw }"
    $job.Call = $job.Shell.AddScript($text, $true).BeginInvoke()
}

function Step-Job($job) {
    $isBusy = $job.Call -and (-not $job.Call.IsCompleted)
    if ($job.IsDone -or $isBusy) { return }
    $output = ''
    try {
        if ($job.Call) { $output = "$($job.Shell.EndInvoke($job.Call) | Select-Object -Last 1)" }
    } catch { }
    if ($job.Phase -eq 'action') {
        Start-Script $job 'status' $job.Status
    } elseif (($job.Phase -eq 'status') -and ($output -match '^stopped')) {
        $job.IsDone = $true
    } else {
        Start-Script $job 'action' $job.Action
    }
}

# Loads a changed stop list, and runs each status script once: loading its modules later would delay a kill by seconds.
function Update-StopList {
    $text = Read-State 'stop_list'
    if ($text -ceq $script:stopList) { return }
    $script:resources = @((ConvertFrom-Json $text).resources)
    $script:kills = @($resources | ForEach-Object { New-Job $_.kill $_.status })
    foreach ($job in $kills) { Start-Script $job 'load' $job.Status }
    $script:stopList = $text
}

function Start-RenewalProcess {
    $start = New-Object Diagnostics.ProcessStartInfo
    $start.FileName = [Diagnostics.Process]::GetCurrentProcess().MainModule.FileName
    $start.Arguments = "-NoProfile -NonInteractive -ExecutionPolicy RemoteSigned -File `"$scriptPath`" share"
    $start.UseShellExecute = $false
    [Diagnostics.Process]::Start($start)
}

# Makes node.ps1 refuse starts. node.ps1 records a request before it checks for the block, so a start is either refused,
# or its session is killed here.
function Block-Start {
    Write-State 'stopping' 'yes'
    Write-State 'barred' (Get-UptimeMs)
    $operations = [Microsoft.Win32.Registry]::LocalMachine.OpenSubKey('SOFTWARE\BatonOperations')
    if (-not $operations) { return }
    foreach ($scope in $operations.GetSubKeyNames() -like "$watcherName@*") {
        foreach ($entry in $operations.OpenSubKey($scope).GetValueNames() -notlike '* 0 0') {
            $session = Find-Process $entry.Substring($entry.IndexOf(' ') + 1)
            if ($session) {
                try { $session.Kill() } catch { }
            }
        }
    }
}

function Send-Heartbeat { Write-State 'good_until' ((Get-UptimeMs) + 1000 * [int](Read-State 'watchdog')) }

# Stops the resources one after the other until the time $killAt, and then kills all at once.
function Stop-Group($killAt) {
    try { Block-Start } catch { }
    foreach ($resource in $resources) {
        if ((Get-UptimeMs) -ge $killAt) { break }
        $job = New-Job $resource.stop $resource.status
        while ((-not $job.IsDone) -and ((Get-UptimeMs) -lt $killAt)) {
            Send-Heartbeat
            Step-Job $job
            Start-Sleep -Milliseconds 50
        }
    }
    while ($kills | Where-Object { -not $_.IsDone }) {
        Send-Heartbeat
        foreach ($job in $kills) { Step-Job $job }
        Start-Sleep -Milliseconds 50
    }
}

# Returns why the resources were stopped; nothing if the watcher was disarmed. The controller relies on the first lease
# only after it has seen the watcher, so a revocation comes later.
function Watch-Lease {
    $leaseMs = 1000 * [int](Read-State 'lease')
    $began = Get-UptimeMs
    $since = $began
    $renewal = $null
    while ($held = Read-State 'grant') {
        $now = Get-UptimeMs
        foreach ($source in 'controller', 'share') { $since = [Math]::Max($since, [int64](Read-State $source)) }
        if ($now -ge $since + $leaseMs) {
            Stop-Group $now
            return 'neither the controller nor the share has renewed the lease'
        }
        # After a short stall or outage, the controller replaces a revoked grant.
        if (((Read-State 'revoked') -eq $held) -and ($now -ge $since + 0.9 * $leaseMs)) {
            Stop-Group ($since + $leaseMs)
            return 'the controller has revoked the grant'
        }
        if (($held.Length -eq 16) -and ($now -gt $began + 60000)) { return }  # a trial that was abandoned
        Send-Heartbeat
        try { Update-StopList } catch { }
        try {
            if ((-not $renewal) -or $renewal.HasExited) { $renewal = Start-RenewalProcess }
        } catch { }
        Start-Sleep -Milliseconds 200
    }
}

if ($args -contains 'share') {
    Start-Renewal
    exit 0
}
if ((-not (Read-State 'grant')) -or (Find-Process (Read-State 'watcher'))) { exit 0 }
Update-StopList
Write-State 'watcher' "$PID $([Diagnostics.Process]::GetCurrentProcess().StartTime.ToFileTime())"
$reason = Watch-Lease
foreach ($name in 'password', 'grant') { Write-State $name '' }
if ($reason) {
    try {
        [Diagnostics.EventLog]::WriteEntry('Application', "Baton has stopped ${watcherName}: $reason", 'Warning')
    } catch { }
}
[Environment]::Exit(0)  # A runspace may still hang.
