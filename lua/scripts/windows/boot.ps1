# Prints the status line of the node. The start time of the System process identifies a boot; unlike LastBootUpTime,
# it does not change when the clock is set.
"running: $([Diagnostics.Process]::GetProcessById(4).StartTime.ToFileTime())"
