# Gives the running watcher the grant $args[1], and the stop list on standard input. That works without the share.
# Exits with 4 if no watcher runs.
# Follows common.ps1.
$grant = $args[1]
$stopList = [Console]::In.ReadToEnd()
if (-not (Invoke-Locked { Update-Watcher $grant $stopList })) { exit 4 }
Write-Report
