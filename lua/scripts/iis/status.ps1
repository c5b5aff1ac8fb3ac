# Prints the status line of an application pool.
# Follows pool.ps1.
if ($state -eq 'Started') {
    "running: $state"
} elseif ($state -eq 'Starting') {
    "starting job: $state"
} elseif ($state -eq 'Stopping') {
    "stopping job: $state"
} elseif ($state -eq 'Stopped') {
    "stopped: $state"
} else {
    "failed: IIS reports the state $state"
}
