# Exits with 0 if the NLB node is started, and with 3 if it is stopped.
# Follows node.ps1 and state.ps1.
if ($state -eq 'Converged') { exit 0 }
if (@('Stopped', 'Suspended') -contains $state) { exit 3 }
throw "its NLB node is $state"
