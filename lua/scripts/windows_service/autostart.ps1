# Exits with 3 if the service starts at boot. Follows find.ps1.
if (-not $service) { exit 0 }
if ($null -eq $service.StartMode) { throw 'Windows reports no StartMode of a service' }
if ("$($service.StartMode)" -eq 'Auto') { exit 3 }
