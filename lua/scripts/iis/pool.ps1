# Sets $name and $state. IIS names the states in English on every Windows.
Import-Module WebAdministration
$name = $args[0]
$pool = Get-WebAppPoolState -Name $name
if ($null -eq $pool.Value) { throw 'Windows reports no Value of an application pool''s state' }
$state = "$($pool.Value)"
