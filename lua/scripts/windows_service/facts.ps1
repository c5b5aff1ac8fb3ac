# StartMode: Auto, Manual, Disabled. Get-Service has it only in newer versions.
# Follows find.ps1.
if (-not $service) { exit 0 }
if ($null -eq $service.Name) { throw 'the host has no Name of a service' }
Write-Output "name $($service.Name)"
Write-Output "start $($service.StartMode)"
Write-Output "account $($service.StartName)"
try {
    $account = New-Object Security.Principal.NTAccount $service.StartName
    Write-Output "sid $($account.Translate([Security.Principal.SecurityIdentifier]).Value)"
} catch { }
