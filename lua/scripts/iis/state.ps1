# Exits with 0 if the pool is started, with 3 if it is stopped, and else with 5.
# Follows pool.ps1.
Write-Output $state
if ($state -eq 'Started') { exit 0 }
if ($state -eq 'Stopped') { exit 3 }
[Console]::Error.WriteLine("the pool is $state")
exit 5
