# Renews the lease of the grant $args[1], or of an older one, from the stamp $args[2], which an earlier report has
# printed. So a request that arrives late extends nothing.
# Follows common.ps1.
$stamp = [int64]$args[2] - $stampBase
$held = Get-Grant
if ($held -and ([int64]$held -le [int64]$args[1]) -and ($stamp -le (Get-UptimeMs))) { Write-State 'controller' $stamp }
Write-Report
