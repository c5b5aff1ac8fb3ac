# Removes the watcher, unless it has a newer grant than $args[1] or is stopping the resources.
# Follows common.ps1.
$grant = [int64]$args[1]
Invoke-Locked {
    $held = Get-Grant
    if (-not $held) {
        Remove-Watcher
    } elseif (([int64]$held -le $grant) -and (-not (Read-State 'stopping'))) {
        Remove-Watcher
    }
}
Write-Report
