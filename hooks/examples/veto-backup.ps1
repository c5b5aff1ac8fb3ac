#!/usr/bin/env pwsh
# Vetoes planned moves during the nightly backup. The last output is the reason that `baton status --why` shows.
#
#   install -D veto-backup.ps1 /etc/baton/hooks/before-move.d/20-veto-backup.ps1
$ErrorActionPreference = 'Stop'
$from, $until = 1, 3   # hours in UTC

$hour = ([DateTimeOffset]$env:BATON_TIME).UtcDateTime.Hour
if ($hour -ge $from -and $hour -lt $until) {
    Write-Output "the backup of $env:BATON_GROUP runs until ${until}:00 UTC"
    exit 1
}
