# Replaces the worker processes of a started application pool. The old ones finish their requests meanwhile.
# Follows pool.ps1.
if ($state -eq 'Started') { Restart-WebAppPool -Name $name }
