# A service that hangs in its stop has a process all the same.
# Follows find.ps1.
if (-not $service) { exit 0 }
if ($null -eq $service.ProcessId) { throw 'the host has no ProcessId of a service' }
if ($service.ProcessId -gt 0) { Stop-Process -Id $service.ProcessId -Force }
