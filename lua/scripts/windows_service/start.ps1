# Starts a service. Unlike Start-Service, Start() does not wait for "Running", and its exception has the real error.
# Follows find.ps1.
if (-not $service) { throw "the host has no service $name" }
if ($service.StartMode -ne 'Manual') { Set-Service -Name $name -StartupType Manual }
if (@('Running', 'Start Pending') -notcontains $service.State) { (Get-Service -Name $name).Start() }
