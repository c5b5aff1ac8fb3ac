# 0: it runs. 3: it is stopped. 5: it is on its way, and there is no answer yet. ServiceControllerStatus has 4 for
# Running and 1 for Stopped.
$service = Get-Service -Name $args[0]
if ($null -eq $service.Status) { throw 'the host has no Status of a service' }
Write-Output "$($service.Status)"
if ([int]$service.Status -eq 4) { exit 0 }
if ([int]$service.Status -eq 1) { exit 3 }
[Console]::Error.WriteLine("the service is $($service.Status)")
exit 5
