# Renews the lease of the grant $args[1] from the stamp $args[2], which an earlier report has printed. So a request that
# arrives late extends nothing.
# Follows common.ps1.
$stamp = [int64]$args[2] - $stampBase
if (((Get-Grant) -eq $args[1]) -and ($stamp -le (Get-UptimeMs))) { Write-State 'controller' $stamp }
Write-Report
