# Starts an application pool. Start-WebAppPool throws if the pool is started, or has not finished its stop.
# Follows pool.ps1.
while ($state -eq 'Stopping') {
    Start-Sleep -Milliseconds 200
    $state = "$((Get-WebAppPoolState -Name $name).Value)"
}
if (@('Started', 'Starting') -notcontains $state) { Start-WebAppPool -Name $name }
