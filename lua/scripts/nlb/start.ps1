# Starts this computer's NLB node. A suspended node ignores a start; Resume-NlbClusterNode leaves it stopped.
# Follows node.ps1 and state.ps1.
if ($state -eq 'Suspended') { Resume-NlbClusterNode @cluster | Out-Null }
Start-NlbClusterNode @cluster | Out-Null
