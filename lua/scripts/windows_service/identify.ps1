# Prints the status line of the port $args[1], with the flag "own" if the service's program listens there outside any
# service, and "other" if another service with another program does. If $args[2] is above 1, an own process is killed.
# Follows find.ps1.
$port = [int]$args[1]
$ids = @(Get-NetTCPConnection -State Listen | Where-Object { $_.LocalPort -eq $port } | ForEach-Object { $_.OwningProcess })
if ((-not $service) -or (-not $ids) -or ($ids -ne $ids[0])) { exit 0 }
$id = $ids[0]
$process = Get-CimInstance -ClassName Win32_Process -Filter "ProcessId=$id"
if (-not $process) { exit 0 }
$isSame = "$($service.PathName)".ToLower().Contains('\' + $process.Name.ToLower())
$owners = @(Get-CimInstance -ClassName Win32_Service -Filter "ProcessId=$id")
if ($owners) {
    if (-not $isSame) { "running other: the service $($owners[0].Name)" }
} elseif ($isSame) {
    if ([int]$args[2] -gt 1) { taskkill.exe '/F' '/T' '/PID' $id | Out-Null }
    "running own: pid $id ($($process.Name))"
}
