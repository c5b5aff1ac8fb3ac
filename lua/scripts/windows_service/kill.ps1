# Kills the processes of a service, with their children. Windows treats that as a crash, so the service is disabled
# first, or its recovery action would restart it.
# Follows find.ps1 and leftovers.ps1.
if (-not $service) { exit 0 }
Set-Service -Name $name -StartupType Disabled
$ids = @(Get-Leftover)
$id = $service.ProcessId
if ($null -eq $id) { throw 'Windows reports no ProcessId of a service' }
if ($ids) {
    $twins = @(Get-CimInstance -ClassName Win32_Service -Filter "State='Stopped'" |
            Where-Object { ($_.Name -ne $name) -and ($_.PathName -eq $service.PathName) })
    if ($twins -and ($id -eq 0)) {
        throw "process $ids is not killed, because it may belong to the service $($twins.Name)"
    }
    if ($twins) { $ids = @() }
}
if ($id -gt 0) {
    $tenants = @(Get-CimInstance -ClassName Win32_Service -Filter "ProcessId=$id")
    if ($tenants.Count -gt 1) { throw "process $id is not killed, because it runs several services: $($tenants.Name)" }
    $ids = @($id) + $ids
}
# taskkill fails for a process that has just ended. The status check that follows decides.
foreach ($id in $ids) {
    try { taskkill.exe '/F' '/T' '/PID' $id | Out-Null } catch { }
}
