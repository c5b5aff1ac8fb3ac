# Stops an application pool, and does not wait. Stop-WebAppPool throws if the pool is stopped or stopping.
# Follows pool.ps1.
if (@('Stopped', 'Stopping') -notcontains $state) { Stop-WebAppPool -Name $name }
