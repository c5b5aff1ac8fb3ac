# Stand-ins for the cmdlets that only Windows has, with the parameters of Microsoft's reference. A host is the directory
# $HOST_ROOT. Its one service is the real process of $HOST_ROOT/bin/service.
$root = $env:HOST_ROOT

function Start-Detached($line) { sh -c "setsid $line </dev/null >>`"`$HOST_ROOT/output`" 2>&1 &" }

function Get-ServicePid {
    try { $id = [int][IO.File]::ReadAllText("$root/service.pid") } catch { return 0 }
    if ([IO.File]::Exists("/proc/$id/status")) { $id } else { 0 }
}

function Get-CimInstance([string]$ClassName, [string]$Filter) {
    if ($ClassName -ne 'Win32_Service') { return }
    $id = Get-ServicePid
    [pscustomobject]@{ Name = 'Writer'; ProcessId = $id; State = $(if ($id) { 'Running' } else { 'Stopped' })
        StartMode = [IO.File]::ReadAllText("$root/start-mode").Trim(); PathName = 'C:\writer.exe'; ExitCode = 0 }
}

function Get-Service {
    [CmdletBinding()] param([string]$Name)
    [pscustomobject]@{ Status = $(if (Get-ServicePid) { 'Running' } else { 'Stopped' }) } |
        Add-Member -PassThru ScriptMethod Stop { /bin/kill (Get-ServicePid) } |
        Add-Member -PassThru ScriptMethod Start {
            Start-Detached service
            while (-not (Get-ServicePid)) { Start-Sleep -Milliseconds 20 }
        }
}

function Set-Service([string]$Name, [ValidateSet('Manual', 'Disabled')][string]$StartupType) {
    [IO.File]::WriteAllText("$root/start-mode", $StartupType)
}

# Errors: 53, the network path was not found; 1326, the password is wrong.
function New-PSDrive([string]$Name, [string]$PSProvider, [string]$Root, [pscredential]$Credential, [string]$Scope) {
    if (-not [IO.Directory]::Exists($Root)) { throw [ComponentModel.Win32Exception]::new(53, 'The network path was not found') }
    if ($Credential.GetNetworkCredential().Password -cne [IO.File]::ReadAllText("$env:HOST_ROOT/../share.secret").Trim()) {
        throw [ComponentModel.Win32Exception]::new(1326, 'The user name or password is incorrect')
    }
    [IO.File]::AppendAllText("$env:HOST_ROOT/logins", "$($Credential.UserName) $([Environment]::GetCommandLineArgs()[-1])`n")
}

function New-ScheduledTaskAction { [CmdletBinding()] param([string]$Execute, [string]$Argument)
    "$([IO.Path]::GetFileName($Execute)) $Argument"
}

function New-ScheduledTaskSettingsSet {
    [CmdletBinding()] param([ValidateRange(0, 10)][int]$Priority, [timespan]$ExecutionTimeLimit,
        [ValidateSet('Parallel', 'Queue', 'IgnoreNew')][string]$MultipleInstances,
        [switch]$AllowStartIfOnBatteries, [switch]$DontStopIfGoingOnBatteries)
}

# It has no -Trigger: a task that could start at boot is an error.
function Register-ScheduledTask {
    [CmdletBinding()] param([string]$TaskName, $Action, $Settings, [string]$User, [switch]$Force, [string]$Description)
    [IO.File]::WriteAllText("$root/tasks/$TaskName", $Action)
}

function Start-ScheduledTask { [CmdletBinding()] param([string]$TaskName)
    if (-not [IO.File]::Exists("$root/no-tasks")) { Start-Detached ([IO.File]::ReadAllText("$root/tasks/$TaskName")) }
}

function Unregister-ScheduledTask { [CmdletBinding(SupportsShouldProcess)] param([string]$TaskName)
    [IO.File]::Delete("$root/tasks/$TaskName")
}
