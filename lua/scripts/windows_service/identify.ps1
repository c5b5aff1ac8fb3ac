# Prints the status line of the port $args[1]. It has the flag "own" if a process of the service listens there, and
# "other" if no listener can be the service. Windows does not tell which files a process uses, so a listener of SYSTEM,
# an administrator or the service's account gets no flag. Follows find.ps1 and leftovers.ps1.
$port = [int]$args[1]

# Only services know the names LocalSystem and ".\USER".
function Get-ServiceSid {
    if ($service.StartName -eq 'LocalSystem') { return 'S-1-5-18' }
    $account = New-Object Security.Principal.NTAccount ($service.StartName -replace '^\.\\', "$env:COMPUTERNAME\")
    $account.Translate([Security.Principal.SecurityIdentifier]).Value
}

# True if the account is certainly neither SYSTEM nor an administrator. A domain account may be one through a domain
# group, which a remote login can't look up.
function Test-Unprivileged($sid) {
    $isBuiltIn = $sid -match '^S-1-5-(19|20|80-.+|82-.+)$'  # LocalService, NetworkService, NT SERVICE, IIS APPPOOL
    $localUsers = @(Get-LocalUser | ForEach-Object { $_.SID.Value })
    if ((-not $isBuiltIn) -and ($localUsers -notcontains $sid)) { return $false }
    $administrators = @(Get-LocalGroupMember -SID 'S-1-5-32-544' | ForEach-Object { $_.SID.Value })
    $administrators -notcontains $sid
}

function Test-Other($process) {
    try {
        $owner = Invoke-CimMethod -InputObject $process -MethodName GetOwnerSid
        if ($owner.ReturnValue -ne 0) { return $false }
        (Test-Unprivileged $owner.Sid) -and ($owner.Sid -ne (Get-ServiceSid))
    } catch {
        $false
    }
}

if (-not $service) { exit 0 }
$ownIds = @(Get-Leftover) + $service.ProcessId
$listeners = @(Get-NetTCPConnection -State Listen | Where-Object { $_.LocalPort -eq $port })
$unknown = $null
$other = $null
foreach ($id in $listeners | ForEach-Object { $_.OwningProcess } | Select-Object -Unique) {
    $process = Get-CimInstance -ClassName Win32_Process -Filter "ProcessId=$id"
    $detail = "pid $id ($($process.Name))"
    if ($ownIds -contains $id) { return "running own: $detail" }
    if (Test-Other $process) {
        $other = $detail
    } else {
        $unknown = $detail
    }
}
if ($unknown) {
    "running: $unknown"
} elseif ($other) {
    "running other: $other"
}
