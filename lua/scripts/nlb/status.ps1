# Prints the status line of an NLB node.
# Follows node.ps1 and state.ps1.
if ($state -eq 'Converged') { "running: $state" }
elseif (@('Stopped', 'Suspended') -contains $state) { "stopped: $state" }
elseif ($state -eq 'Converging') { "starting: $state" }
elseif ($state -eq 'Draining') { "stopping: $state" }
elseif ($state -eq 'Misconfigured') { "failed: $state" }
else { throw "Windows reports an unknown NodeStatusCode of an NLB node: $state" }
