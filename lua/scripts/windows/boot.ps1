# Prints the status line of the node. The start time of the System process identifies a boot; unlike LastBootUpTime,
# it does not change when the clock is set.
# Follows windows_watcher/state.ps1.
$flags = ''
$grant = Get-Grant
if ($grant) { $flags = " grant=$grant" }
"running$($flags): $([Diagnostics.Process]::GetProcessById(4).StartTime.ToFileTime())"
